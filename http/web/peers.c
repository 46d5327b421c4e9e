/* The machines of the web page: the peers of peers/list, with what the page shows about each. */
#include "cluster/context/options.h"
#include "cluster/members/link_view.h"
#include "cluster/members/members_json.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "cluster/members/roster.h"
#include "cluster/members/seen.h"
#include "cluster/members/space.h"
#include "cluster/replicas/replicas.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "types/status_fault.h"
#include "util/clock.h"

/* Sets @key to the time, unless that is 0. */
static void set_known_time(json_t *entry, const char *key, int64_t unix_s)
{
	if (unix_s > 0)
		files_set_time(entry, key, unix_s);
}

static void note_program(void *entry, const struct member *member)
{
	json_object_set_new(entry, "other_program", json_boolean(member_runs_another(member)));
}

/* Adds the start of the member's last complete scrub, or "" if it has had none. The pings of
 * ipfs-cluster-service lack that time. */
static void note_check(void *entry, const struct metric *metric)
{
	json_t *ping = json_loadb(metric->value, metric->value_len, 0, NULL);
	const json_t *checked = json_object_get(ping, "checked");

	if (json_is_integer(checked)) {
		json_object_set_new(entry, "checked", json_string(""));
		set_known_time(entry, "checked", json_integer_value(checked));
	}
	json_decref(ping);
}

/* Adds the member's own error, or else the error of its Kubo. */
static void add_error(json_t *entry, const json_t *member)
{
	json_t *error = json_object_get(member, "error");
	enum status_fault fault;

	if (json_string_length(error) == 0)
		error = json_object_get(json_object_get(member, "ipfs"), "error");
	fault = status_fault(json_string_value(error), json_string_length(error));
	json_object_set(entry, "error", error);
	json_object_set_new(entry, "failing",
			    json_boolean(fault != FAULT_NONE && fault != FAULT_NOT_ASKED));
}

static void add_space(struct cluster *cluster, const struct peerid *peer, json_t *entry)
{
	const int64_t free_bytes = roster_free_bytes(cluster, peer);
	struct cluster_space space;

	json_object_set_new(entry, "free", free_bytes < 0 ? json_null() : json_integer(free_bytes));
	cluster_space_of(cluster, peer, &space);
	set_known_time(entry, "full", space.full_s);
}

/* Adds the number of pins that are allocated to @peer, if it is down and has any. */
static void add_allocated(struct cluster *cluster, const struct peerid *peer, json_t *entry)
{
	struct cluster_replicas found;

	if (!cluster_replicas(cluster, &found))
		return;
	for (size_t i = 0; i < found.n_down; i++)
		if (peerid_equal(&found.down[i].peer, peer))
			json_object_set_new(entry, "allocated",
					    json_integer((json_int_t)found.down[i].pins));
}

static json_t *describe_peer(struct cluster *cluster, const struct link_view *links,
			     const struct peerid *peer)
{
	const bool is_up = seen_is_up(cluster, peer);
	json_t *member = cluster_member_json(cluster, peer), *entry;
	char name[PEER_NAME_MAX];

	cluster_peer_name(cluster, peer, name);
	entry =
	    json_pack("{ss,so,sb,sb,ss,ss,ss,s[]}", "id", peerid_text(peer).s, "name",
		      shown_text(name), "self", peerid_equal(peer, &cluster_options(cluster)->self),
		      "up", is_up, "version", "", "since", "", "error", "", "connected");
	json_object_set(entry, "version", json_object_get(member, "version"));
	cluster_find_member(cluster, peer, note_program, entry);
	cluster_find_metric(cluster, MONITOR_PING, peer, note_check, entry);
	set_known_time(entry, "maintenance", cluster_away_until(cluster, peer) / NS_PER_S);
	add_space(cluster, peer, entry);
	add_allocated(cluster, peer, entry);
	if (is_up) {
		add_error(entry, member);
		json_object_set_new(
		    entry, "connected",
		    link_view_connected(links, peer, json_object_get(member, "cluster_peers")));
	} else {
		set_known_time(entry, "since", seen_last_s(cluster, peer));
	}
	json_decref(member);
	return entry;
}

void web_get_peers(struct http_request *rq)
{
	struct buf peers = BUF_INIT(0);
	json_t *list = json_array();
	struct link_view links;
	int r = roster_list(rq->cluster, &peers);

	link_view_init(&links, rq->cluster);
	for (size_t at = 0; r == 0 && at < peers.len; at += sizeof(struct peerid))
		r = json_array_append_new(
		    list, describe_peer(rq->cluster, &links, (const void *)(peers.data + at)));
	http_reply_value(rq, r == 0 ? json_incref(list) : NULL);
	link_view_deinit(&links);
	json_decref(list);
	buf_deinit(&peers);
}
