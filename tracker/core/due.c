#include "tracker/core/due.h"

#include "tracker/tracker_internal.h"

void due_set(struct tracker *tracker, enum due request)
{
	atomic_fetch_or(&tracker->due.requests, 1u << request);
}

bool due_has(const struct tracker *tracker, enum due request)
{
	return atomic_load(&tracker->due.requests) & 1u << request;
}

bool due_clear(struct tracker *tracker, enum due request)
{
	return atomic_fetch_and(&tracker->due.requests, ~(1u << request)) & 1u << request;
}

void due_set_filled(struct tracker *tracker, const struct cid *cid)
{
	if (cid)
		cid_copy(&tracker->due.filled, cid);
	else
		tracker->due.filled.len = 0;
}
