/* Assertions of the invariants that guard the pinset. Include after cmocka.h. */
#pragma once

#include "cluster/import/import.h"
#include "cluster/safety/removal_limit.h"

/* Fails the test if @limit violates one of its invariants. */
static inline void assert_limit_invariants(struct removal_limit *limit)
{
	const char *violation = removal_limit_check_invariants(limit);

	if (violation)
		fail_msg("removal limit, invariant %s", violation);
}

/* Fails the test if @import violates one of its invariants. */
static inline void assert_import_invariants(const struct import *import)
{
	const char *violation = import_check_invariants(import);

	if (violation)
		fail_msg("import, invariant %s", violation);
}

/* Calls import_feed, checks the invariants, and returns the result of the call. */
static inline int checked_feed(struct import *import, const void *p, size_t n, struct err *e)
{
	int r = import_feed(import, p, n, e);

	assert_import_invariants(import);
	return r;
}

/* Calls import_finish, checks the invariants, and returns the result of the call. */
static inline int checked_finish(struct import *import, struct err *e)
{
	int r = import_finish(import, e);

	assert_import_invariants(import);
	return r;
}

/* Checks and frees the import of a request that has ended, if it has one. */
static inline void check_ended_import(struct cluster_request *rq)
{
	struct import *import = cluster_import_take(rq);

	if (import)
		assert_import_invariants(import);
	import_free(import);
}
