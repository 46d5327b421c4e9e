#include "tests/lib/unit.h"

#include "util/backoff.h"

TEST(a_pause_doubles_until_it_reaches_its_limit)
{
	static const int64_t lengths_ms[] = { 300, 600, 1200, 2000, 2000 };
	struct backoff backoff = { 0 };

	for (size_t i = 0; i < sizeof(lengths_ms) / sizeof(lengths_ms[0]); i++) {
		const int64_t now_ms = backoff.until_ms + 7;

		backoff_extend(&backoff, now_ms, 300, 2000);
		assert_int_equal(now_ms + lengths_ms[i], backoff.until_ms);
	}
}

TEST(the_limit_applies_to_the_first_pause_too)
{
	assert_int_equal(2000, backoff_next_ms(0, 5000, 2000));
}
