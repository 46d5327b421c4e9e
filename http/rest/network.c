/* /peers, /health/..., /monitor/metrics and /ipfs/gc: the members and their state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/cluster_config.h"
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/members_json.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "cluster/replicas/balance.h"
#include "cluster/safety/dismissals.h"
#include "http/internal.h"
#include "http/rest/rest.h"
#include "util/container.h"
#include "util/spelling.h"

#define ALLOWANCE_MAX 1000000000000000000 /* as in state/allow */

/* ---- /peers ---- */

static bool add_peer(void *arg, const struct member *member)
{
	return !member->present || buf_append(arg, &member->peer, sizeof(member->peer)) == 0;
}

/* Removes an empty ID of Kubo, which clients cannot parse. */
static json_t *without_empty_id(json_t *peer)
{
	json_t *ipfs = json_object_get(peer, "ipfs");

	if (json_string_length(json_object_get(ipfs, "id")) == 0)
		json_object_del(ipfs, "id");
	return peer;
}

void rest_get_peers(struct http_request *rq)
{
	const struct peerid *self = &cluster_options(rq->cluster)->self;
	struct buf peers = BUF_INIT(0), body = BUF_INIT(0);
	int r = buf_append(&peers, self, sizeof(*self));

	if (r == 0)
		cluster_each_member(rq->cluster, add_peer, &peers);
	for (size_t at = 0; r == 0 && at < peers.len; at += sizeof(*self)) {
		json_t *j = cluster_member_json(rq->cluster, (const void *)(peers.data + at));

		if (j) /* otherwise, the peer has left meanwhile */
			r = http_write_json(&body, without_empty_id(j));
	}
	buf_deinit(&peers);
	http_reply_result(rq, r, &body, NULL);
}

void rest_get_id(struct http_request *rq)
{
	http_reply_value(rq, without_empty_id(cluster_id_json(rq->cluster)));
}

static void on_removed(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0)
		http_fail_with(rq, status, &peer_rq->error);
	else if (!cluster_has_peerset(rq->cluster))
		http_fail(rq, 500, "%s consensus component cannot remove peers",
			  cluster_consensus_name(rq->cluster));
	else
		http_reply_empty(rq, 204);
}

/* In crdt mode, which has no list of members, the pins of the peer are reallocated if that is
 * enabled. The reply is an error in any case, as in the reference. */
void rest_delete_peer(struct http_request *rq)
{
	const struct cluster_config *cfg = cluster_options(rq->cluster)->config;
	struct err e = { 0 };
	struct peerid peer;

	if (cluster_resolve_peer(rq->cluster, rq->vars[0], strlen(rq->vars[0]), PEER_UNIQUE, &peer,
				 &e) < 0) {
		http_fail(rq, 400, "error decoding Peer ID: %s", e.msg);
		return;
	}
	if (!cluster_has_peerset(rq->cluster) && cfg->disable_repinning) {
		on_removed(rq, NULL, 0);
		return;
	}
	http_ask(rq, cluster_request_peer_remove(peerid_text(&peer).s), on_removed);
}

static void note_presence(void *arg, const struct member *member)
{
	*(bool *)arg = member->present;
}

static void add_self(const struct cluster *cluster, json_t *peer)
{
	json_t *list = json_object_get(peer, "cluster_peers"), *one;
	char self[PEERID_TEXT_MAX];
	size_t i;

	peerid_format(&cluster_options(cluster)->self, self);
	json_array_foreach (list, i, one)
		if (strcmp(json_string_value(one), self) == 0)
			return;
	json_array_append_new(list, json_string(self));
}

/* Takes ownership of @peer, which is the peer's ID object, or NULL if there is none. */
static void reply_added(struct http_request *rq, json_t *peer)
{
	const char *error = json_string_value(json_object_get(peer, "error"));

	if (!peer || !error || *error) {
		http_fail(rq, 500, "could not get the ID of the peer: %s",
			  error && *error ? error : "it sent none");
		json_decref(peer);
		return;
	}
	add_self(rq->cluster, peer);
	http_reply_value(rq, without_empty_id(peer));
}

static void on_added(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0)
		http_fail(rq, 500,
			  "%s. A peer that cannot be added from here joins with --bootstrap and "
			  "the address of this peer",
			  peer_rq->error.code ? peer_rq->error.msg : strerror(-status));
	else
		reply_added(rq, json_loadb((const char *)peer_rq->answer.data, peer_rq->answer.len,
					   0, NULL));
}

/* In raft mode, the peer joins this cluster. In crdt mode, nothing changes, because peers are
 * members as soon as they are connected; the reply is the ID of a member. */
void rest_post_peer(struct http_request *rq)
{
	const char *id = http_query_given(&rq->query, "peer_id", "");
	struct peerid peer;
	struct err e = { 0 };
	bool present;

	if (cluster_resolve_peer(rq->cluster, id, strlen(id), PEER_PREFER_UP, &peer, &e) < 0) {
		http_fail(rq, 400, "error decoding peer_id: %s", e.msg);
		return;
	}
	present = peerid_equal(&peer, &cluster_options(rq->cluster)->self);
	if (!present && cluster_has_peerset(rq->cluster)) {
		http_ask(rq, cluster_request_for_peer(CLUSTER_PEER_INVITE, &peer), on_added);
		return;
	}
	cluster_find_member(rq->cluster, &peer, note_presence, &present);
	if (present)
		reply_added(rq, cluster_member_json(rq->cluster, &peer));
	else
		http_fail(rq, 500,
			  "the peer is not connected, or not in the cluster: let it join with "
			  "--bootstrap and the address of this peer");
}

/* ---- /health ---- */

void rest_get_bandwidth(struct http_request *rq)
{
	http_reply_value(rq, cluster_bandwidth_json());
}

void rest_get_graph(struct http_request *rq)
{
	http_ask(rq, cluster_request_new(CLUSTER_GRAPH), http_reply_answer);
}

void rest_get_alerts(struct http_request *rq)
{
	int64_t newest_ns;

	http_reply_value(rq, cluster_alerts_json(rq->cluster, &newest_ns));
}

/* ---- /monitor/metrics ---- */

static bool add_metric(void *arg, const struct metric *metric)
{
	return json_array_append_new(arg, cluster_metric_json(metric)) == 0;
}

void rest_get_metric(struct http_request *rq)
{
	json_t *list = json_array();

	cluster_each_metric(rq->cluster, rq->vars[0], false, add_metric, list);
	http_reply_value(rq, list);
}

static bool add_name(void *arg, const char *name)
{
	return json_array_append_new(arg, shown_text(name)) == 0;
}

void rest_get_metric_names(struct http_request *rq)
{
	json_t *list = json_array();

	cluster_each_metric_name(rq->cluster, add_name, list);
	http_reply_value(rq, list);
}

/* ---- /ipfs/gc ---- */

void rest_post_gc(struct http_request *rq)
{
	struct cluster_request *peer_rq = cluster_request_new(CLUSTER_GC_ALL);

	if (peer_rq)
		peer_rq->gc_all = (struct gc_all_args){ .local_only = rest_is_local(rq),
							.ends_records = http_may_end_records(rq) };
	http_ask(rq, peer_rq, http_reply_answer);
}

/* ---- equivalents of state/allow, health/dismiss, and the commands in peers/ ---- */

static void on_started(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status == -EINVAL)
		http_fail(rq, 400, "%s", peer_rq->error.msg);
	else if (status < 0)
		http_fail_with(rq, status, &peer_rq->error);
	else
		http_reply_empty(rq, 204);
}

void rest_post_order(struct http_request *rq)
{
	const char *order = rq->vars[0], *argument = rq->vars[1];

	if (strcmp(order, "maintenance") == 0)
		http_ask(rq, cluster_request_maintenance(argument), on_started);
	else if (strcmp(order, "remove") == 0)
		http_ask(rq, cluster_request_peer_remove(argument), on_started);
	else
		http_ask(rq, cluster_request_balance(argument), on_started);
}

void rest_post_dismissal(struct http_request *rq)
{
	const struct http_front_options *opt = &rq->front->opt;
	struct problems problems = { .n = 0 };
	struct cluster_request *peer_rq;
	struct err e = { 0 };

	opt->health(opt->arg, NULL, &problems);
	peer_rq = dismissals_request(&problems, rq->vars[0], &e);
	problems_deinit(&problems);
	if (peer_rq)
		http_ask(rq, peer_rq, on_started);
	else if (e.code == -EINVAL || e.code == -ENOENT)
		http_fail(rq, e.code == -EINVAL ? 400 : 404, "%s", e.msg);
	else
		http_fail_with(rq, e.code, &e);
}

void rest_post_repin(struct http_request *rq)
{
	http_ask(rq, cluster_request_new(CLUSTER_REPIN), on_started);
}

void rest_get_balance(struct http_request *rq)
{
	struct cluster_balance b;

	cluster_balance(rq->cluster, &b);
	http_reply_value(
	    rq, json_pack("{s:b,s:I}", "running", b.running, "bytes", (json_int_t)b.bytes));
}

void rest_post_allowance(struct http_request *rq)
{
	bool negative;
	uint64_t n;

	if (spelled_integer(rq->vars[0], strlen(rq->vars[0]), &negative, &n) < 0 || negative ||
	    n > ALLOWANCE_MAX) {
		http_fail(rq, 400, "write how many pins may be removed, such as /state/allow/100");
		return;
	}
	http_ask(rq, cluster_request_allow(n), on_started);
}

/* ---- the program itself ---- */

void rest_get_version(struct http_request *rq)
{
	http_reply_value(rq, json_pack("{s:s}", "version", PINFS_VERSION));
}
