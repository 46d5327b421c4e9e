/* Assertions of the invariants that guard the pinset. Include after cmocka.h. */
#pragma once

#include "cluster/safety/removal_limit.h"

/* Fails the test if @limit violates one of its invariants. */
static inline void assert_limit_invariants(struct removal_limit *limit)
{
	const char *violation = removal_limit_check_invariants(limit);

	if (violation)
		fail_msg("removal limit, invariant %s", violation);
}
