/*
 * CLUSTER_STATUSES: asks the other members for the status of all their pins, or the holders of
 * some pins for the status of these. CLUSTER_RECOVER_ALL: every member, including this one, retries
 * its failed pins and reports them. Source: ipfs-cluster 1.1.6 cluster.go, StatusAll and
 * RecoverAll.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/no_copies.h"
#include "cluster/members/survey.h"
#include "cluster/rpc/query.h"
#include "cluster/rpc/replies.h"
#include "cluster/rpc/requests.h"
#include "cluster/rpc/rpc_internal.h"

#define ANSWER_MEMORY_MAX (256u << 10)
#define ANSWER_MS 60000 /* Timeout for a peer to list all of its pins. */
/* Maximum number of CIDs that are queried concurrently. A member accepts only GORPC_CALLS_MAX calls
 * from one peer, and other requests need some of them. */
#define PINS_AT_ONCE 16

struct replies_ask {
	struct cluster_request *rq;
	struct statuses_args wanted; /* The selected pins. It is zero for CLUSTER_RECOVER_ALL. */
	struct cluster_replies *replies;
	struct buf peers; /* struct peerid: this peer is the first one */
	int status;
	struct tracker_recovery recovery; /* Retries this peer's failed pins. */

	/* The remaining fields are used only by a query for given CIDs. */
	size_t next, open; /* Index of the next CID to query, and number of pending queries. */
	bool starting;
};

static void hand_over(struct replies_ask *ask, int status)
{
	struct cluster_request *rq = ask->rq;

	if (status == 0)
		cluster_query_of(rq)->replies = ask->replies;
	else
		cluster_replies_free(ask->replies);
	buf_deinit(&ask->peers);
	free(ask);
	request_end(rq, status);
}

static void sort_rows(uv_work_t *w) /* Runs in the thread pool. */
{
	replies_sort(((struct replies_ask *)w->data)->replies);
}

static void on_sorted(uv_work_t *w, int status)
{
	hand_over(w->data, status);
}

static void finish(struct replies_ask *ask, int status)
{
	uv_work_t *work = &ask->rq->work;

	if (status == 0 && ask->wanted.n_cids == 0) {
		work->data = ask;
		status = uv_queue_work(ask->rq->cluster->opt.loop, work, sort_rows, on_sorted);
		if (status == 0)
			return;
	} else if (status == 0) { /* A query by CID has few enough rows to sort on the loop. */
		replies_sort(ask->replies);
	}
	hand_over(ask, status);
}

/* ---- the other members ---- */

static void on_value(void *arg, struct survey_peer *p, const uint8_t *data, size_t n)
{
	struct bump bump = { .left = ANSWER_MEMORY_MAX };
	struct replies_ask *ask = arg;
	struct rpc_pin_info info;
	struct err e = { 0 };
	int r = replies_knows(ask->replies, &p->peer)
		    ? rpc_pin_info_decode_state(data, n, &bump, &info, &e)
		    : rpc_pin_info_decode(data, n, &bump, &info, &e);

	if (r == 0)
		r = replies_add(ask->replies, &p->peer, &info);
	if (r < 0)
		replies_fail(ask->replies, &p->peer, e.code ? e.msg : strerror(-r));
	bump_free_all(bump.chunks);
}

static void note_ends(struct replies_ask *ask, const struct survey_peer *peers, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (peers[i].end == SURVEY_FAILED)
			replies_fail(ask->replies, &peers[i].peer, peers[i].error);
		else if (peers[i].end == SURVEY_FORBIDDEN)
			replies_drop(ask->replies, &peers[i].peer);
}

static void on_done(void *arg, struct survey_peer *peers, size_t n)
{
	note_ends(arg, peers, n);
	finish(arg, 0);
}

static void ask_others(struct replies_ask *ask)
{
	bool recovers = ask->rq->verb == CLUSTER_RECOVER_ALL;
	struct survey_call call = { .service = recovers ? "Cluster" : "PinTracker",
				    .method = recovers ? "RecoverAllLocal" : "StatusAll",
				    .ms = ANSWER_MS,
				    .value = on_value,
				    .done = on_done,
				    .arg = ask };
	int r = recovers ? 0 : rpc_filter_encode(ask->wanted.filter, &call.argument);

	if (r == 0)
		r = buf_append(&call.peers, ask->peers.data + sizeof(struct peerid),
			       ask->peers.len - sizeof(struct peerid));
	r = survey_start(ask->rq->cluster->surveys, &call, r);
	if (r < 0)
		finish(ask, r);
}

/* ---- queries by CID: only the holders of each pin need to be called ---- */

/* Adds the peers to which the queried pin is allocated, but that are down or no longer members. The
 * calls to them fail, so they are listed with an error. */
static int add_holders(struct replies_ask *ask)
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = cluster_read_pin(ask->rq->cluster, &ask->wanted.cids[0], &pin);
	for (size_t i = 0; r == 0 && i < pin.n_allocations; i++)
		if (!peerid_is_among((const void *)ask->peers.data,
				     ask->peers.len / sizeof(struct peerid), &pin.allocations[i]))
			r = buf_append(&ask->peers, &pin.allocations[i], sizeof(struct peerid));
	pin_deinit(&pin);
	return r == -ENOENT ? 0 : r;
}

static void on_pin_done(void *arg, struct survey_peer *peers, size_t n);

static int ask_for_pin(struct replies_ask *ask, const struct cid *cid)
{
	const struct peerid *peers = (const void *)ask->peers.data;
	struct survey_call call = { "PinTracker", "Status", .done = on_pin_done, .arg = ask };
	struct pin pin;
	bool pinned;
	int r;

	pin_init(&pin);
	r = cluster_read_pin(ask->rq->cluster, cid, &pin);
	pinned = r == 0;
	if (r == -ENOENT)
		r = 0;
	for (size_t i = 1; r == 0 && i < ask->peers.len / sizeof(*peers); i++)
		if (pinned && cluster_is_holder(ask->rq->cluster, &pin, &peers[i]))
			r = buf_append(&call.peers, &peers[i], sizeof(*peers));
		else
			r = replies_assume(ask->replies, &peers[i], cid,
					   pinned ? STATUS_REMOTE : STATUS_UNPINNED);
	pin_deinit(&pin);
	if (call.peers.len == 0)
		return r;
	if (r == 0)
		r = rpc_cid_encode(cid, &call.argument);
	ask->open++;
	r = survey_start(ask->rq->cluster->surveys, &call, r);
	ask->open -= r < 0;
	return r;
}

static void ask_for_pins(struct replies_ask *ask)
{
	if (ask->starting) /* Re-entered by a call that ended at once. */
		return;
	ask->starting = true;
	while (ask->status == 0 && ask->next < ask->wanted.n_cids && ask->open < PINS_AT_ONCE) {
		int r = ask_for_pin(ask, &ask->wanted.cids[ask->next]);

		if (r == -EAGAIN && ask->open > 0)
			break; /* Too many surveys are running; on_pin_done retries. */
		ask->next++;
		ask->status = r;
	}
	ask->starting = false;
	if (ask->open == 0)
		finish(ask, ask->status);
}

static void on_pin_done(void *arg, struct survey_peer *peers, size_t n)
{
	struct replies_ask *ask = arg;

	for (size_t i = 0; i < n; i++)
		if (peers[i].end == SURVEY_ANSWERED)
			on_value(ask, &peers[i], peers[i].answer.data, peers[i].answer.len);
	note_ends(ask, peers, n);
	ask->open--;
	ask_for_pins(ask);
}

/* ---- this peer's statuses, which only CLUSTER_RECOVER_ALL adds to the replies ---- */

static int add_own(struct replies_ask *ask, const struct store_txn *t)
{
	struct cluster *c = ask->rq->cluster;
	struct rpc_pin_info info;
	struct status_walk walk;
	int r = status_walk_init(&walk, c, RPC_STATUS_FAILED);

	while (r >= 0 && (r = status_walk_next(&walk, t, &info)) >= 0) {
		if (r == 0)
			continue;
		rpc_status_recovered(&info);
		r = replies_add(ask->replies, &c->opt.self, &info);
	}
	rpc_status_deinit(&walk.status);
	return r == -ENOENT ? 0 : r;
}

static void list_own(uv_work_t *w) /* Runs in the thread pool. */
{
	struct replies_ask *ask = w->data;
	struct store_txn *t;

	ask->status = store_read(ask->rq->cluster->opt.store, &t);
	if (ask->status < 0)
		return;
	ask->status = add_own(ask, t);
	store_read_end(t);
}

static void on_recovered(struct tracker_recovery *r, int status)
{
	struct replies_ask *ask = container_of(r, struct replies_ask, recovery);

	if (status < 0)
		finish(ask, status);
	else
		ask_others(ask);
}

static void on_listed(uv_work_t *w, int status)
{
	struct replies_ask *ask = w->data;

	ask->recovery.done = on_recovered;
	if (status == 0)
		status = ask->status;
	if (status == 0)
		status = tracker_recover_all(ask->rq->cluster->tracker, &ask->recovery);
	if (status < 0)
		finish(ask, status);
}

static bool add_name(void *arg, const struct metric *m)
{
	struct replies_ask *ask = arg;
	json_t *ping = json_loadb(m->value, m->value_len, 0, NULL);

	replies_name(ask->replies, &m->peer, ping);
	json_decref(ping);
	return true;
}

static void note_no_copies(struct replies_ask *ask)
{
	const struct peerid *peers = (const void *)ask->peers.data;

	for (size_t i = 0; i < ask->peers.len / sizeof(*peers); i++)
		if (cluster_holds_no_copies(ask->rq->cluster, &peers[i]))
			replies_no_copies(ask->replies, &peers[i]);
}

void replies_ask_start(struct cluster_request *rq)
{
	struct replies_ask *ask = calloc(1, sizeof(*ask));
	bool recovers = rq->verb == CLUSTER_RECOVER_ALL;
	struct cluster *c = rq->cluster;
	int r;

	if (!ask) {
		request_end(rq, -ENOMEM);
		return;
	}
	ask->rq = rq;
	if (!recovers)
		ask->wanted = rq->statuses;
	r = buf_append(&ask->peers, &c->opt.self, sizeof(c->opt.self));
	if (!(recovers && rq->recover_all.local_only))
		ask_add_members(c, &ask->peers);
	if (r == 0 && ask->wanted.includes_absent_holders && ask->wanted.n_cids == 1)
		r = add_holders(ask);
	if (r == 0)
		r = replies_new((const void *)ask->peers.data,
				ask->peers.len / sizeof(struct peerid), &c->opt.self,
				recovers || ask->wanted.filter != 0 ||
				    ask->wanted.includes_absent_holders,
				c->opt.data_folder, &ask->replies);
	if (r < 0) {
		finish(ask, r);
		return;
	}
	note_no_copies(ask);
	if (c->monitor)
		monitor_each(c->monitor, MONITOR_PING, clock_now_ns(), add_name, ask);
	if (ask->wanted.n_cids > 0) {
		ask_for_pins(ask);
	} else if (recovers && c->tracker) {
		rq->work.data = ask;
		r = uv_queue_work(c->opt.loop, &rq->work, list_own, on_listed);
		if (r < 0)
			finish(ask, r);
	} else {
		ask_others(ask);
	}
}
