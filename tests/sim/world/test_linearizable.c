/* Tests that the checker of raft's histories accepts and rejects the right ones. */
#include "tests/lib/unit.h"

#include "tests/sim/world/linearizable.h"
#include "util/container.h"

#define PINS(name, call, answer)                                                                   \
	{                                                                                          \
		name, ANYTHING, name, call, answer                                                 \
	}
#define READS(name, call, answer)                                                                  \
	{                                                                                          \
		0, name, name, call, answer                                                        \
	}

TEST(a_read_during_a_change_may_see_either_value)
{
	const struct access history[] = { PINS(1, 1, 2), PINS(2, 3, 8), READS(1, 4, 5),
					  READS(2, 6, 7) };

	assert_null(linearizable_find_violation(history, ARRAY_LEN(history)));
}

TEST(a_read_after_an_answered_change_must_not_see_the_old_value)
{
	const struct access history[] = { PINS(1, 1, 2), PINS(2, 3, 4), READS(1, 5, 6) };

	assert_ptr_equal(&history[2], linearizable_find_violation(history, ARRAY_LEN(history)));
}

TEST(an_unanswered_change_may_take_effect_late_but_only_once)
{
	const struct access history[] = { PINS(1, 1, UNANSWERED), PINS(2, 2, 3), READS(1, 4, 5),
					  PINS(3, 6, 7), READS(1, 8, 9) };

	assert_null(linearizable_find_violation(history, 4));
	assert_ptr_equal(&history[4], linearizable_find_violation(history, ARRAY_LEN(history)));
}

TEST(one_pin_cannot_be_removed_twice)
{
	const struct access history[] = { PINS(1, 1, 2),
					  { 2, ANY_PIN, NO_PIN, 3, 6 },
					  { 3, ANY_PIN, NO_PIN, 4, 5 } };

	assert_non_null(linearizable_find_violation(history, ARRAY_LEN(history)));
}
