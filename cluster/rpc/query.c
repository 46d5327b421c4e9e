#include "cluster/rpc/query.h"

#include <stdlib.h>

static void free_query(struct cluster_request *rq)
{
	cluster_replies_free(cluster_query_of(rq)->replies);
}

static struct cluster_request *query_new(enum cluster_verb verb)
{
	static const struct request_kind kind = { .free = free_query };
	struct cluster_query *query = calloc(1, sizeof(*query));

	if (!query)
		return NULL;
	query->rq.verb = verb;
	query->rq.kind = &kind;
	return &query->rq;
}

struct cluster_request *cluster_query_pins(size_t n_cids)
{
	struct cluster_request *rq = query_new(CLUSTER_STATUSES);

	if (!rq || n_cids == 0)
		return rq;
	rq->statuses.cids = calloc(n_cids, sizeof(*rq->statuses.cids));
	if (!rq->statuses.cids) {
		cluster_request_free(rq);
		return NULL;
	}
	rq->statuses.n_cids = n_cids;
	return rq;
}

struct cluster_request *cluster_query_pin(const struct cid *cid, bool includes_absent_holders)
{
	struct cluster_request *rq = cluster_query_pins(1);

	if (!rq)
		return NULL;
	cid_copy(&rq->statuses.cids[0], cid);
	rq->statuses.includes_absent_holders = includes_absent_holders;
	return rq;
}

struct cluster_request *cluster_query_filtered(uint32_t filter)
{
	struct cluster_request *rq = query_new(CLUSTER_STATUSES);

	if (rq)
		rq->statuses.filter = filter;
	return rq;
}

struct cluster_request *cluster_query_copies(void)
{
	struct cluster_request *rq = cluster_query_unfinished();

	if (rq)
		cluster_query_of(rq)->counts_copies = true;
	return rq;
}

struct cluster_request *cluster_query_recover_all(bool local_only)
{
	struct cluster_request *rq = query_new(CLUSTER_RECOVER_ALL);

	if (rq)
		rq->recover_all.local_only = local_only;
	return rq;
}

struct cluster_replies *cluster_query_take(struct cluster_request *rq)
{
	struct cluster_query *query = cluster_query_of(rq);
	struct cluster_replies *ret = query->replies;

	query->replies = NULL;
	return ret;
}
