/*
 * Queries are the requests (context/request.h) that fetch the statuses of pins from the other
 * members. Their result is a struct cluster_replies, which cluster/shown.h combines with the
 * statuses of this peer. Any thread may call these functions, but two threads must not use the same
 * query or the same replies at once.
 */
#pragma once

#include "cluster/context/request.h"
#include "types/status.h"

/* The statuses that the other members have reported, by CID. */
struct cluster_replies;
struct rpc_pin_info;

/* A request with the verb CLUSTER_STATUSES or CLUSTER_RECOVER_ALL. */
struct cluster_query {
	struct cluster_request rq;
	/* The result, which the query owns, or NULL after a failure. */
	struct cluster_replies *replies;
	bool counts_copies; /* The query comes from cluster_query_copies. */
};

/* ---- constructors. They return NULL if memory is short ---- */

/* Creates a query for @n_cids pins. The returned request has an array of that length,
 * rq->statuses.cids, which the caller must fill with their CIDs. */
struct cluster_request *cluster_query_pins(size_t n_cids);

/* Creates a query for one pin. With @includes_absent_holders, peers that should hold the pin but
 * are down are reported with an error. */
struct cluster_request *cluster_query_pin(const struct cid *cid, bool includes_absent_holders);

/* Creates a query for the pins with certain statuses. @filter has the bit (1 << status) for each
 * wanted status. 0 selects all pins. */
struct cluster_request *cluster_query_filtered(uint32_t filter);

/* Creates a query for the pins that have failed, are queued, or are being pinned. The filter lacks
 * unexpectedly_unpinned, for which a Go peer would read all pins of its Kubo. */
static inline struct cluster_request *cluster_query_unfinished(void)
{
	return cluster_query_filtered(status_bit(STATUS_PIN_ERROR) | status_bit(STATUS_PIN_QUEUED) |
				      status_bit(STATUS_PINNING));
}

/* Creates a query by whose replies the copies of any pin can be counted. It asks for the unfinished
 * pins, and makes a spot check (spot_check.h) for the others. */
struct cluster_request *cluster_query_copies(void);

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

/* Finds the member that has done the most bytes among those that report a step (rpc_copy.step) for
 * @cid. Returns false if there is none. @ret points into @replies. */
bool cluster_replies_progress(struct cluster_replies *replies, const struct cid *cid,
			      struct rpc_pin_info *ret);

/* Returns false if the call to any member has failed. Members that refuse to answer because they do
 * not trust this peer are ignored. */
bool cluster_replies_complete(const struct cluster_replies *replies);

/*
 * Iterates over the CIDs in @replies that the caller has not looked up yet. To look up a CID means
 * to pass @replies to a function that reads the statuses of that pin, such as cluster_holders or
 * cluster_copies (cluster/shown.h).
 *
 * For example, to list all failed pins, the caller first looks up each pin that has failed on this
 * peer. This function then yields the pins that have failed only on other members. It can yield a
 * CID once for each member that reported it.
 *
 * @replies must come from a query with a non-zero filter, or from CLUSTER_RECOVER_ALL. The cursor
 * @at starts at 0. Returns 0 with the next CID in *ret, or -ENOENT at the end.
 */
int cluster_replies_next(struct cluster_replies *replies, size_t *at, struct cid *ret);
