#include "tests/lib/unit.h"

#include <errno.h>

#include "util/container.h"
#include "util/timer.h"

TEST(a_timer_has_its_usual_duration_unless_a_test_sets_it)
{
	assert_int_equal(0, timer_init(NULL, NULL));
	assert_int_equal(2000, timer_ms("quiet", 2000));
	assert_int_equal(0, timer_init("quiet=1h,pin_retry=1m30s,quiet=100ms", NULL));
	assert_int_equal(100, timer_ms("quiet", 2000));
	assert_int_equal(90000, timer_ms("pin_retry", 10000));
	assert_int_equal(7, timer_ms("pin", 7));
}

TEST(an_invalid_setting_is_refused)
{
	static const char *const settings[] = { "quiet",    "quiet=",         "quiet=5",
						"quiet=0s", "quiet=1s,,a=1s", "=1s" };

	for (size_t i = 0; i < ARRAY_LEN(settings); i++)
		assert_int_equal(-EINVAL, timer_init(settings[i], NULL));
}
