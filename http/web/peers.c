/* The members of the cluster for the web page, including members that are down. In crdt mode, which
 * has no peerset, a peer is listed if it has allocations or was up recently. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/journal/journal.h"
#include "cluster/members/link_view.h"
#include "cluster/members/members_json.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "cluster/members/seen.h"
#include "cluster/members/space.h"
#include "cluster/replicas/replicas.h"
#include "http/internal.h"
#include "http/web/web.h"
#include "ipfs/kubo.h"
#include "types/status_fault.h"
#include "util/clock.h"
#include "util/rfc3339.h"

#define LATELY_S (7 * 24 * 3600)
#define STEP_BYTES (128u << 10) /* bytes of the log that one turn reads */
#define ANSWER_MS 1000          /* timeout of the query for the space in the members' Kubos */

struct web_peers {
	uint64_t start, next; /* positions in the log */
	json_t *known;        /* maps IDs to the entries of peers that are not listed yet */
	json_t *removed; /* its keys are the IDs of the peers that were removed, and not up since */
	json_t *list;    /* the reply */
	char text[STEP_BYTES];
};

static void web_peers_free(void *arg)
{
	struct web_peers *peers = arg;

	json_decref(peers->known);
	json_decref(peers->removed);
	json_decref(peers->list);
	free(peers);
}

/* Returns the entry of a peer, which is new if the peer was unknown. */
static json_t *web_peer(struct web_peers *peers, const char *id)
{
	json_t *j = json_object_get(peers->known, id);

	if (j)
		return j;
	j = json_pack("{s:s,s:s,s:b,s:s,s:b,s:s,s:s,s:[],s:n,s:n}", "id", id, "name", "", "self", 0,
		      "version", "", "up", 0, "since", "", "error", "", "connected", "used",
		      "total");
	json_object_set_new(peers->known, id, j);
	return j;
}

/* ---- the members ---- */

static void web_note_state(void *arg, const struct member *member)
{
	json_object_set_new(arg, "up", json_boolean(member->alive));
	json_object_set_new(arg, "other_program", json_boolean(member_runs_another(member)));
}

/* Returns the member's own error, or else the error of its Kubo, unless that Kubo has answered
 * since. */
static json_t *web_error_of(const json_t *member, bool kubo_answers)
{
	json_t *error = json_object_get(member, "error");

	return json_string_length(error) > 0 || kubo_answers
		   ? error
		   : json_object_get(json_object_get(member, "ipfs"), "error");
}

static void web_add_member(struct cluster *cluster, struct web_peers *peers,
			   const struct link_view *links, const struct peerid *peer)
{
	bool self = peerid_equal(peer, &cluster_options(cluster)->self);
	json_t *member = cluster_member_json(cluster, peer), *j;
	struct cluster_space space;
	char full[RFC3339_LEN];

	j = web_peer(peers, peerid_text(peer).s);
	json_object_set_new(j, "up", json_boolean(self));
	cluster_find_member(cluster, peer, web_note_state, j);
	if (json_string_length(json_object_get(member, "peername")) > 0)
		json_object_set(j, "name", json_object_get(member, "peername"));
	json_object_set(j, "version", json_object_get(member, "version"));
	json_object_set_new(j, "self", json_boolean(self));
	if (json_is_true(json_object_get(j, "up"))) {
		json_t *error = web_error_of(member, json_is_integer(json_object_get(j, "used")));
		const enum status_fault fault =
		    status_fault(json_string_value(error), json_string_length(error));

		json_object_set_new(j, "since", json_string(""));
		json_object_set(j, "error", error);
		json_object_set_new(j, "failing",
				    json_boolean(fault != FAULT_NONE && fault != FAULT_NOT_ASKED));
		json_object_set_new(
		    j, "connected",
		    link_view_connected(links, peer, json_object_get(member, "cluster_peers")));
	}
	cluster_space_of(cluster, peer, &space);
	if (space.full_s > 0 && rfc3339_format(space.full_s, full) == 0)
		json_object_set_new(j, "full", json_stringn(full, sizeof(full)));
	json_array_append(peers->list, j);
	json_object_del(peers->known, peerid_text(peer).s);
	json_decref(member);
}

/* ---- what is known about the peers ---- */

static bool web_note_member(void *arg, const struct member *member)
{
	return !member->present || buf_append(arg, &member->peer, sizeof(member->peer)) == 0;
}

static void web_note_space(struct web_peers *peers, const char *id, json_int_t used,
			   json_int_t total)
{
	json_t *j = web_peer(peers, id);

	json_object_set_new(j, "used", json_integer(used));
	if (total < (json_int_t)KUBO_NO_LIMIT)
		json_object_set_new(j, "total", json_integer(total));
}

static bool web_note_maintenance(void *arg, const struct metric *metric)
{
	char end[RFC3339_LEN];

	if (!metric->stranger && rfc3339_format(metric->expire_ns / NS_PER_S, end) == 0)
		json_object_set_new(web_peer(arg, peerid_text(&metric->peer).s), "maintenance",
				    json_stringn(end, sizeof(end)));
	return true;
}

/* Adds the start of the member's last complete scrub, or "" if it has had none. The pings of other
 * programs and of earlier releases lack that time. */
static bool web_note_check(void *arg, const struct metric *metric)
{
	const struct web_peers *peers = arg;
	json_t *ping = json_loadb(metric->value, metric->value_len, 0, NULL);
	const json_t *checked = json_object_get(ping, "checked");
	const json_int_t checked_s = json_integer_value(checked);
	char time[RFC3339_LEN];

	if (json_is_integer(checked))
		json_object_set_new(json_object_get(peers->known, peerid_text(&metric->peer).s),
				    "checked",
				    checked_s > 0 && rfc3339_format(checked_s, time) == 0
					? json_stringn(time, sizeof(time))
					: json_string(""));
	json_decref(ping);
	return true;
}

/* Adds the members that are down. The event log can lack them, since it has only a week. */
static void web_note_absent(struct cluster *cluster, struct web_peers *peers)
{
	struct buf down = BUF_INIT(0);

	seen_members(cluster, NULL, &down);
	for (size_t at = 0; at < down.len; at += sizeof(struct peerid)) {
		const struct peerid *id = (const void *)(down.data + at);
		json_t *peer = web_peer(peers, peerid_text(id).s);
		char name[PEER_NAME_MAX], time[RFC3339_LEN];

		cluster_peer_name(cluster, id, name);
		if (json_string_length(json_object_get(peer, "name")) == 0)
			json_object_set_new(peer, "name", shown_text(name));
		if (json_string_length(json_object_get(peer, "since")) == 0 &&
		    rfc3339_format(seen_last_s(cluster, id), time) == 0)
			json_object_set_new(peer, "since", json_stringn(time, sizeof(time)));
	}
	buf_deinit(&down);
}

static void web_on_spaces(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	const struct peerid *self = &cluster_options(rq->cluster)->self;
	json_t *spaces =
		   json_loadb((const char *)peer_rq->answer.data, peer_rq->answer.len, 0, NULL),
	       *space;
	struct web_peers *peers = rq->arg;
	struct buf members = BUF_INIT(0);
	struct cluster_replicas found;
	struct link_view links;
	json_int_t used, total;
	const char *id;
	json_t *lost;

	json_object_foreach (json_object_get(spaces, "peers"), id, space)
		web_note_space(peers, id, json_integer_value(json_object_get(space, "used")),
			       json_integer_value(json_object_get(space, "total")));
	json_decref(spaces);
	if (web_own_space(rq, &used, &total))
		web_note_space(peers, peerid_text(self).s, used, total);
	for (size_t i = 0; cluster_replicas(rq->cluster, &found) && i < found.n_down; i++)
		json_object_set_new(web_peer(peers, peerid_text(&found.down[i].peer).s),
				    "allocated", json_integer((json_int_t)found.down[i].pins));
	web_note_absent(rq->cluster, peers);
	cluster_each_metric(rq->cluster, MONITOR_AWAY, false, web_note_maintenance, peers);
	if (buf_append(&members, self, sizeof(*self)) == 0)
		cluster_each_member(rq->cluster, web_note_member, &members);
	for (size_t at = 0; at < members.len; at += sizeof(*self))
		web_peer(peers, peerid_text((const void *)(members.data + at)).s);
	cluster_each_metric(rq->cluster, MONITOR_PING, true, web_note_check, peers);
	link_view_init(&links, rq->cluster);
	for (size_t at = 0; at < members.len; at += sizeof(*self))
		web_add_member(rq->cluster, peers, &links, (const void *)(members.data + at));
	link_view_deinit(&links);
	buf_deinit(&members);
	json_object_foreach (peers->known, id, lost)
		if (!cluster_has_peerset(rq->cluster) && !json_object_get(peers->removed, id))
			json_array_append(peers->list, lost);
	http_reply_value(rq, json_incref(peers->list));
}

/* Applies the event in the JSON object at the start of @text. */
static void web_take_event(struct web_peers *peers, const char *text, size_t n)
{
	json_t *j = json_loadb(text, n, JSON_DISABLE_EOF_CHECK, NULL), *peer;
	const char *time, *event, *id, *name = NULL;
	int64_t at;

	if (j &&
	    json_unpack(j, "{s:s,s:s,s:s,s?s}", "time", &time, "event", &event, "peer", &id,
			"peername", &name) == 0 &&
	    rfc3339_parse(time, strlen(time), &at) == 0 && at >= clock_now_s() - LATELY_S) {
		if (strcmp(event, "peer_removed") == 0)
			json_object_set_new(peers->removed, id, json_true());
		else if (strcmp(event, "peer_up") == 0)
			json_object_del(peers->removed, id);
		peer = web_peer(peers, id);
		if (name)
			json_object_set_new(peer, "name", json_string(name));
		json_object_set_new(peer, "since",
				    json_string(strcmp(event, "peer_down") == 0 ? time : ""));
	}
	json_decref(j);
}

static void web_read_events(struct http_request *rq)
{
	static const char key[] = "\"event\":\"peer_";
	struct journal *log = cluster_events_log(rq->cluster);
	struct web_peers *peers = rq->arg;
	ssize_t n =
	    journal_read(log, peers->start, peers->next - peers->start, peers->text, STEP_BYTES);
	const char *end = n > 0 ? memrchr(peers->text, '\n', (size_t)n) : NULL, *at = peers->text,
		   *line;
	struct cluster_request *peer_rq;

	while (end && (at = memmem(at, (size_t)(end - at), key, strlen(key)))) {
		line = memrchr(peers->text, '{', (size_t)(at - peers->text));
		if (line)
			web_take_event(peers, line, (size_t)(end - line));
		at += strlen(key);
	}
	if (end) {
		peers->next += (uint64_t)(end + 1 - peers->text);
		http_next_turn(rq, web_read_events);
		return;
	}
	peer_rq = cluster_request_new(CLUSTER_REPO_STAT);
	if (peer_rq)
		peer_rq->repo_stat.timeout_ms = ANSWER_MS;
	http_ask(rq, peer_rq, web_on_spaces);
}

void web_get_peers(struct http_request *rq)
{
	struct web_peers *peers = http_arg_new(rq, sizeof(*peers), web_peers_free);
	uint64_t end;
	int64_t mtime_ns;

	if (!peers)
		return;
	peers->known = json_object();
	peers->removed = json_object();
	peers->list = json_array();
	journal_range(cluster_events_log(rq->cluster), &peers->start, &end, &mtime_ns);
	peers->next = peers->start;
	web_read_events(rq);
}
