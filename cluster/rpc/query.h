/*
 * Queries are the requests (context/request.h) that fetch the statuses of pins from the other
 * members. Their result is a struct cluster_replies, which cluster/shown.h combines with the
 * statuses of this peer. Any thread may call these functions, one at a time for each object.
 */
#pragma once

#include "cluster/context/request.h"

/* The statuses that the other members have reported, by CID. */
struct cluster_replies;

/* A request with the verb CLUSTER_STATUSES or CLUSTER_RECOVER_ALL. */
struct cluster_query {
	struct cluster_request rq;
	/* The result, which the query owns, or NULL after a failure. */
	struct cluster_replies *replies;
};

/* ---- constructors. They return NULL if memory is short ---- */

/* Creates a query for @n_cids pins, whose CIDs the caller then writes to statuses.cids. */
struct cluster_request *cluster_query_pins(size_t n_cids);

/* Creates a query for one pin. With @includes_absent_holders, peers that should hold the pin but
 * are down are reported with an error. */
struct cluster_request *cluster_query_pin(const struct cid *cid, bool includes_absent_holders);

/* Creates a query for all pins whose status is in @filter, a set of status_bit values. 0 selects
 * all pins. */
struct cluster_request *cluster_query_filtered(uint32_t filter);

/* Creates a query that makes all members, or only this peer, retry their failed pins. */
struct cluster_request *cluster_query_recover_all(bool local_only);

/* ---- results ---- */

/* Returns the query that begins with @rq, which must come from one of the constructors above. */
static inline struct cluster_query *cluster_query_of(struct cluster_request *rq)
{
	return (struct cluster_query *)(void *)rq;
}

/* Returns the replies of a query that has ended, or NULL. The caller becomes their owner. */
struct cluster_replies *cluster_query_take(struct cluster_request *rq);

/* Frees @replies, which may be NULL. */
void cluster_replies_free(struct cluster_replies *replies);

/* Returns whether no call to a member has failed. A member that refuses to answer because it does
 * not trust this peer is no failure. */
bool cluster_replies_complete(const struct cluster_replies *replies);

/* Reads the next CID in the replies to a query with a non-zero filter, or to CLUSTER_RECOVER_ALL.
 * The cursor @at starts at 0. The function serves to list the pins that only other members have
 * reported, so it skips CIDs that the caller has already looked up in @replies, for example with
 * cluster_holders or cluster_copies. Any other CID can appear once for each member that reported
 * it. Returns 0, or -ENOENT at the end. */
int cluster_replies_next(struct cluster_replies *replies, size_t *at, struct cid *ret);
