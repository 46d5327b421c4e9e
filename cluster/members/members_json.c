/* The members as the mount and the HTTP interfaces show them: IDs, connections, metrics and alerts.
 * Source: ipfs-cluster 1.1.6 connect_graph.go, api/types.go. */
#include "cluster/members/members_json.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/link_view.h"
#include "cluster/members/members.h"
#include "cluster/members/others.h"
#include "cluster/members/peer_names.h"
#include "net/connection/traffic.h"
#include "net/rpc/gorpc.h"
#include "tracker/kubo.h"
#include "types/rpc_types.h"
#include "types/status_fault.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

static json_t *shown_part(const char *text, size_t n)
{
	char *clean = malloc(3 * n + 1); /* U+FFFD has three bytes */
	json_t *j = clean ? json_stringn(clean, utf8_clean(text, n, clean, 3 * n)) : NULL;

	free(clean);
	return j;
}

json_t *shown_text(const char *text)
{
	return shown_part(text, strlen(text));
}

json_t *shown_lines(const char *lines)
{
	json_t *list = json_array();

	while (*lines) {
		const char *end = strchrnul(lines, '\n');

		if (end > lines)
			json_array_append_new(list, json_stringn(lines, (size_t)(end - lines)));
		lines = *end ? end + 1 : end;
	}
	return list;
}

/* Lists the members, or without a peerset the live ones, at most as many as other peers accept. */
static int list_members(const struct cluster *cluster, struct peerid **ret, size_t *ret_n)
{
	int r;

	if (!cluster_has_peerset(cluster) && cluster->members) {
		r = monitor_members(members_monitor(cluster->members),
				    cluster->opt.crdt->peerset_metric, &cluster->opt.self,
				    clock_now_ns(), ret, ret_n);
		if (r == 0 && *ret_n > RPC_LIST_MAX)
			*ret_n = RPC_LIST_MAX;
		return r;
	}
	*ret = calloc(CONSENSUS_PEERS_MAX, sizeof(**ret));
	if (!*ret)
		return -ENOMEM;
	*ret_n = cluster_peerset(cluster, *ret, CONSENSUS_PEERS_MAX);
	if (*ret_n == 0)
		(*ret)[(*ret_n)++] = cluster->opt.self;
	return 0;
}

/* Lists without entries are encoded as such, not as nil. */
static const struct multiaddr *addresses_in(const struct buf *buf, size_t *ret_n)
{
	static const struct multiaddr nowhere;

	*ret_n = buf->len / sizeof(struct multiaddr);
	return buf->len > 0 ? (const void *)buf->data : &nowhere;
}

int cluster_self_id(const struct cluster *cluster, struct buf *out)
{
	struct buf own = BUF_INIT(0), others = BUF_INIT(0);
	const char *name = cluster->opt.config->peername;
	struct tracker_kubo kubo = { .asked = !cluster->tracker, .error = "offline" };
	struct multiaddr *ipfs = NULL;
	struct peerid *members = NULL;
	struct rpc_id id = { .peer = cluster->opt.self,
			     .version = rpc_text(PINFS_VERSION),
			     .rpc_protocol = rpc_text(GORPC_PROTOCOL),
			     .peername = rpc_text(name ? name : "") };
	int r = list_members(cluster, &members, &id.n_cluster_peers);

	if (r == 0 && cluster->members)
		r = net_state_addresses(members_net(cluster->members), &own, &others);
	if (cluster->tracker)
		tracker_kubo(cluster->tracker, &kubo);
	tracker_kubo_peer(&kubo, &id.ipfs.peer);
	if (r == 0)
		r = tracker_kubo_addresses(&kubo, false, KUBO_ADDRESSES_MAX, &ipfs,
					   &id.ipfs.n_addresses);
	id.ipfs.addresses = ipfs;
	if (!kubo.asked)
		id.ipfs.error = rpc_text(STATUS_KUBO_NOT_ASKED);
	else if (!kubo.up)
		id.ipfs.error = rpc_text(kubo.error);
	id.addresses = addresses_in(&own, &id.n_addresses);
	id.cluster_peers = members;
	id.cluster_peers_addresses = addresses_in(&others, &id.n_cluster_peers_addresses);
	if (r == 0)
		r = rpc_id_encode(&id, out);
	buf_deinit(&own);
	buf_deinit(&others);
	free(members);
	free(ipfs);
	return r;
}

json_t *cluster_id_json(const struct cluster *cluster)
{
	struct buf id = BUF_INIT(0);
	json_t *j = cluster_self_id(cluster, &id) == 0 ? rpc_id_json_of(id.data, id.len) : NULL;

	buf_deinit(&id);
	return j;
}

/* ---- the graph ---- */

struct graph {
	const struct cluster *cluster;
	char self[PEERID_TEXT_MAX];
	bool self_done;
	json_t *names, *ipfs_links, *links, *trust, *to_ipfs;
};

static bool add_own_link(void *arg, const struct member *member)
{
	if (member->alive && member->connected)
		json_array_append_new(arg, json_string(peerid_text(&member->peer).s));
	return true;
}

static void add_ipfs(struct graph *graph, const char *id, const char *ipfs)
{
	if (!ipfs[0])
		return;
	json_object_set_new(graph->to_ipfs, id, shown_text(ipfs));
	json_object_set_new(graph->ipfs_links, ipfs, json_array());
}

/* The links of this peer were added before: the members must not be walked twice at once. */
static void add_self(struct graph *graph)
{
	struct tracker_kubo kubo = { 0 };

	graph->self_done = true;
	json_object_set_new(graph->trust, graph->self, json_true());
	json_object_set_new(graph->names, graph->self,
			    shown_text(graph->cluster->opt.config->peername
					   ? graph->cluster->opt.config->peername
					   : ""));
	if (graph->cluster->tracker && (tracker_kubo(graph->cluster->tracker, &kubo), kubo.up))
		add_ipfs(graph, graph->self, kubo.id);
}

static const char *text_in(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static void graph_add_member(void *arg, const struct member *member)
{
	struct graph *graph = arg;
	char id[PEERID_TEXT_MAX];
	const json_t *ipfs;
	json_t *said;

	peerid_format(&member->peer, id);
	if (!graph->self_done && strcmp(graph->self, id) < 0)
		add_self(graph);
	if (!member->alive)
		return;
	said = member->error[0] ? NULL : rpc_id_json_of(member->id, member->id_len);
	json_object_set_new(graph->trust, id, json_boolean(member->trusted));
	json_object_set_new(graph->links, id, json_array());
	if (!said)
		return;
	json_object_set(graph->links, id, json_object_get(said, "cluster_peers"));
	json_object_set_new(graph->names, id, shown_text(text_in(said, "peername")));
	ipfs = json_object_get(said, "ipfs");
	if (!text_in(ipfs, "error")[0])
		add_ipfs(graph, id, text_in(ipfs, "id"));
	json_decref(said);
}

static bool graph_note_peer(void *arg, const struct member *member)
{
	return buf_append(arg, &member->peer, sizeof(member->peer)) == 0;
}

/* One member at a time: decoding all answers at once would block the loop. */
static void graph_add_members(struct graph *graph)
{
	struct buf peers = BUF_INIT(0);

	cluster_each_member(graph->cluster, graph_note_peer, &peers);
	for (size_t at = 0; at < peers.len; at += sizeof(struct peerid))
		cluster_find_member(graph->cluster, (const struct peerid *)(peers.data + at),
				    graph_add_member, graph);
	buf_deinit(&peers);
}

/* An ID lists the members that are alive, even if its sender hears them only through others.
 * Such a member cannot be asked for its own ID, but its ping has its name. */
static void graph_complete_member(struct graph *graph, const struct link_view *view, const char *id)
{
	char name[PEER_NAME_MAX];
	struct peerid member;
	json_t *links, *peer;
	size_t i;

	if (peerid_parse(id, strlen(id), &member, NULL) < 0)
		return;
	links = link_view_connected(view, &member, json_object_get(graph->links, id));
	json_array_foreach (links, i, peer)
		if (strcmp(json_string_value(peer), id) == 0)
			json_array_remove(links, i--);
	json_object_set_new(graph->links, id, links);
	if (json_object_get(graph->names, id))
		return;
	cluster_peer_name(graph->cluster, &member, name);
	if (name[0])
		json_object_set_new(graph->names, id, shown_text(name));
}

json_t *cluster_graph_json(const struct cluster *cluster)
{
	struct graph graph = { .cluster = cluster,
			       .names = json_object(),
			       .ipfs_links = json_object(),
			       .links = json_object(),
			       .trust = json_object(),
			       .to_ipfs = json_object() };
	json_t *own = json_array(), *links;
	struct link_view view;
	const char *id;

	peerid_format(&cluster->opt.self, graph.self);
	cluster_each_member(cluster, add_own_link, own);
	json_object_set_new(graph.links, graph.self, own);
	graph_add_members(&graph);
	if (!graph.self_done)
		add_self(&graph);
	link_view_init(&view, cluster);
	json_object_foreach (graph.links, id, links)
		graph_complete_member(&graph, &view, id);
	link_view_deinit(&view);
	return json_pack("{s:s,s:o,s:o,s:o,s:o,s:o}", "cluster_id", graph.self, "id_to_peername",
			 graph.names, "ipfs_links", graph.ipfs_links, "cluster_links", graph.links,
			 "cluster_trust_links", graph.trust, "cluster_to_ipfs", graph.to_ipfs);
}

/* ---- traffic ---- */

json_t *cluster_bandwidth_json(void)
{
	struct traffic traffic[TRAFFIC_PROTOCOLS_MAX];
	size_t n = traffic_read(traffic);
	json_t *all = json_object();

	for (size_t i = 0; i < n; i++)
		json_object_set_new(all, traffic[i].protocol,
				    json_pack("{s:I,s:I,s:f,s:f}", "total_in",
					      (json_int_t)traffic[i].in, "total_out",
					      (json_int_t)traffic[i].out, "rate_in",
					      traffic[i].in_rate, "rate_out", traffic[i].out_rate));
	return all;
}

/* ---- one metric ---- */

json_t *cluster_metric_json(const struct metric *metric)
{
	return json_pack(
	    "{s:o,s:s,s:o,s:I,s:b,s:I,s:b,s:I}", "name", shown_part(metric->name, metric->name_len),
	    "peer", peerid_text(&metric->peer).s, "value",
	    shown_part(metric->value, metric->value_len), "expire", (json_int_t)metric->expire_ns,
	    "valid", metric->valid, "weight", (json_int_t)metric->weight, "partitionable",
	    metric->partitionable, "received_at", (json_int_t)metric->received_ns);
}

/* ---- alerts ---- */

struct alerts {
	json_t *list;
	int64_t newest_ns;
};

static bool metrics_add_alert(void *arg, const struct monitor_alert *alert)
{
	struct alerts *alerts = arg;
	const struct metric metric = { .name = alert->name,
				       .name_len = strlen(alert->name),
				       .value = "",
				       .peer = alert->peer,
				       .expire_ns = alert->expire_ns,
				       .valid = true };
	json_t *j = cluster_metric_json(&metric);
	struct buf time = BUF_INIT(0);

	if (rfc3339_format_ns(&time, alert->triggered_ns) == 0)
		json_object_set_new(j, "triggered_at",
				    json_stringn((const char *)time.data, time.len));
	buf_deinit(&time);
	if (alert->triggered_ns > alerts->newest_ns)
		alerts->newest_ns = alert->triggered_ns;
	return json_array_append_new(alerts->list, j) == 0;
}

/* Value and weight come from the latest metric, unless it is newer than the alert. */
struct filling {
	json_t *alert;
	json_int_t expire;
};

static void fill_from(void *arg, const struct metric *metric)
{
	static const char *const keys[] = { "value", "weight", "partitionable", "received_at" };
	struct filling *filling = arg;
	json_t *j;

	if (metric->expire_ns != filling->expire)
		return;
	j = cluster_metric_json(metric);
	for (size_t i = 0; i < 4; i++)
		json_object_set(filling->alert, keys[i], json_object_get(j, keys[i]));
	json_decref(j);
}

static void fill_alert(const struct cluster *cluster, json_t *alert)
{
	const char *name = json_string_value(json_object_get(alert, "name"));
	const char *text = json_string_value(json_object_get(alert, "peer"));
	struct filling filling = { .alert = alert,
				   .expire = json_integer_value(json_object_get(alert, "expire")) };
	struct peerid peer;

	if (name && text && peerid_parse(text, strlen(text), &peer, NULL) == 0)
		cluster_find_metric(cluster, name, &peer, fill_from, &filling);
}

json_t *cluster_alerts_json(const struct cluster *cluster, int64_t *ret_newest_ns)
{
	struct alerts alerts = { .list = json_array() };
	json_t *alert;
	size_t i;

	cluster_each_alert(cluster, metrics_add_alert, &alerts);
	json_array_foreach (alerts.list, i, alert)
		fill_alert(cluster, alert);
	*ret_newest_ns = alerts.newest_ns;
	return alerts.list;
}

/* ---- the members ---- */

static void shown_take_member(void *arg, const struct member *member)
{
	json_t **ret = arg, *j = rpc_id_json_of(member->id, member->id_len);

	if (!j)
		j = rpc_id_json(&(struct rpc_id){
		    .peer = member->peer,
		    .error = rpc_text(member->error[0] ? "" : STATUS_PEER_NOT_ASKED) });
	if (!member->connected) /* its last ID, and member->error, can be old */
		json_object_set_new(j, "error", json_string("not connected"));
	else if (member->error[0])
		json_object_set_new(j, "error", shown_text(member->error));
	*ret = j;
}

json_t *cluster_member_json(const struct cluster *cluster, const struct peerid *peer)
{
	json_t *j = NULL;

	if (peerid_equal(peer, &cluster->opt.self))
		return cluster_id_json(cluster);
	cluster_find_member(cluster, peer, shown_take_member, &j);
	return j;
}
