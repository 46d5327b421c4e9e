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

/* Creates a query for @n_cids pins. The caller then writes their CIDs to the array statuses.cids of
 * the returned request. */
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

/* Returns the query that embeds @rq, which must come from one of the constructors above. */
static inline struct cluster_query *cluster_query_of(struct cluster_request *rq)
{
	return (struct cluster_query *)(void *)rq;
}

/* Returns the replies of a query that has ended, or NULL. The caller becomes their owner. */
struct cluster_replies *cluster_query_take(struct cluster_request *rq);

/* Frees @replies, which may be NULL. */
void cluster_replies_free(struct cluster_replies *replies);

/* Returns false if the call to any member has failed. Members that refuse to answer because they do
 * not trust this peer are ignored. */
bool cluster_replies_complete(const struct cluster_replies *replies);

/*
 * Iterates over the pins that only other members have reported, and stores the next CID in *ret.
 * @replies must come from a query with a non-zero filter, or from CLUSTER_RECOVER_ALL. The cursor
 * @at starts at 0.
 *
 * The caller first looks up this peer's own pins in @replies, for example with cluster_holders or
 * cluster_copies. The iteration skips all CIDs that were looked up. Any other CID can appear once
 * for each member that reported it. Returns 0, or -ENOENT at the end.
 */
int cluster_replies_next(struct cluster_replies *replies, size_t *at, struct cid *ret);
