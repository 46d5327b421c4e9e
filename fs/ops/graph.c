/*
 * health/graph.json and graph.dot: which members are connected, according to the latest answer
 * and ping of each. Connections between Kubo nodes are not included. Source: ConnectGraph of
 * ipfs-cluster 1.1.6 (connect_graph.go); ipfs-cluster-ctl's graph.go.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/members/members_json.h"
#include "fs/ops/views.h"
#include "types/rpc_types.h"
#include "util/quote.h"

static int render_graph_json(struct call *call, uint64_t ino, struct buf *out,
			     int64_t *ret_mtime_ns)
{
	return text_json_new(out, cluster_graph_json(call->fs->cluster));
}
TEXT_OPS(graph_json);

/* ---- the graph for Graphviz ---- */

/* Graphviz refuses a text of more than 16384 bytes, and entities are up to ten times as long. */
#define LABEL_BYTES 1024

static const char *text_in(const json_t *object, const char *key)
{
	const char *s = json_string_value(json_object_get(object, key));

	return s ? s : "";
}

/* Shortens an ID to "12*abcdef". The ID of a Kubo node comes from another peer and may be any
 * text. */
static void shorten(const char *id, char out[16])
{
	size_t n = strlen(id);

	for (size_t i = 0; i < n; i++)
		if (!isalnum((unsigned char)id[i])) {
			snprintf(out, 16, "invalid ID");
			return;
		}
	if (n < 8)
		snprintf(out, 16, "%s", id);
	else
		snprintf(out, 16, "%.2s*%.6s", id, id + n - 6);
}

static const char *entity_of(char c)
{
	switch (c) {
	case '<':
		return "&lt;";
	case '>':
		return "&gt;";
	case '&':
		return "&amp;";
	case '"':
		return "&quot;";
	case '\\':
		/* A plain backslash would escape a quote. Graphviz replaces escapes such as \N
		 * after it has decoded the entities, so the backslash is doubled, too. */
		return "&#92;&#92;";
	default:
		return NULL;
	}
}

/* Appends text that is safe within a label's tags and within quotes. XML has no control
 * characters, so they are quoted first. A long text is cut. */
static int add_label(struct buf *out, const char *s)
{
	char line[LABEL_BYTES];
	size_t n = quote_line(s, strlen(s), line, sizeof(line));
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *entity = entity_of(line[i]);

		r = entity ? buf_str(out, entity) : buf_byte(out, (uint8_t)line[i]);
	}
	return r;
}

/* Names and IDs come from other peers and are escaped. */
static int add_node(struct buf *out, const char *kind, size_t number, const char *name,
		    const char *id, const char *style)
{
	char small[16];
	int r = buf_printf(out, "%s%zu [label=< <B> ", kind, number);

	if (r < 0)
		return r;
	r = add_label(out, name);
	if (r < 0)
		return r;
	r = buf_str(out, " </B> <BR/> <B> ");
	if (r < 0)
		return r;
	shorten(id, small);
	r = add_label(out, small);
	if (r < 0)
		return r;
	r = buf_str(out, " </B> > group=\"");
	if (r < 0)
		return r;
	r = add_label(out, id);
	if (r < 0)
		return r;
	return buf_printf(out,
			  "\" colorscheme=\"x11\" fontname=\"Arial\" style=\"filled\" "
			  "fontcolor=\"black\" %s ]\n",
			  style);
}

/* Sets *ret to the position of @key, which is the number of its node. Returns false if @object
 * lacks the key. */
static bool number_of(json_t *object, const char *key, size_t *ret)
{
	const char *k;
	json_t *value;

	*ret = 0;
	json_object_foreach (object, k, value) {
		if (strcmp(k, key) == 0)
			return true;
		++*ret;
	}
	return false;
}

static int add_cluster_nodes(json_t *graph, struct buf *out)
{
	json_t *names = json_object_get(graph, "id_to_peername"), *links;
	json_t *trust = json_object_get(graph, "cluster_trust_links");
	const char *id, *self = text_in(graph, "cluster_id");
	size_t i = 0;
	int r = buf_str(out, "digraph cluster {\n/* The nodes of the connectivity graph */\n"
			     "/* The cluster-service peers */\nsubgraph {\nrank=\"min\"\n");

	json_object_foreach (json_object_get(graph, "cluster_links"), id, links) {
		const char *style = "color=\"darkorange3\" shape=\"box3d\"";

		if (strcmp(id, self) == 0)
			style = "color=\"orange\" peripheries=\"2\" shape=\"box3d\"";
		else if (json_is_true(json_object_get(trust, id)))
			style = "color=\"orange\" shape=\"box3d\"";
		if (r == 0)
			r = add_node(out, "C", i++, text_in(names, id), id, style);
	}
	return r < 0 ? r : buf_str(out, "}\n");
}

/* Adds the known Kubo nodes, and then an error node for each peer whose Kubo is unknown. */
static int add_ipfs_nodes(json_t *graph, struct buf *out)
{
	json_t *ipfs = json_object_get(graph, "ipfs_links"), *links;
	size_t i = 0;
	const char *id;
	int r = buf_str(out, "/* The ipfs peers */\nsubgraph {\nrank=\"max\"\n");

	json_object_foreach (ipfs, id, links)
		if (r == 0)
			r = add_node(out, "I", i++, "IPFS", id,
				     "color=\"turquoise3\" shape=\"cylinder\"");
	json_object_foreach (json_object_get(graph, "cluster_links"), id, links)
		if (r == 0 && !json_object_get(json_object_get(graph, "cluster_to_ipfs"), id))
			r = add_node(out, "I", i++, "IPFS", "Errored",
				     "color=\"firebrick1\" shape=\"cylinder\"");
	return r < 0 ? r : buf_str(out, "}\n");
}

static int add_cluster_edges(json_t *graph, struct buf *out)
{
	json_t *all = json_object_get(graph, "cluster_links"), *links, *peer;
	size_t from = 0, to, i;
	const char *id;
	int r = buf_str(out, "/* The connections among cluster-service peers */\n");

	json_object_foreach (all, id, links) {
		json_array_foreach (links, i, peer)
			if (r == 0 && number_of(all, json_string_value(peer), &to))
				r = buf_printf(out, "C%zu -> C%zu\n", from, to);
		from++;
	}
	return r;
}

static int add_ipfs_edges(json_t *graph, struct buf *out)
{
	json_t *to_ipfs = json_object_get(graph, "cluster_to_ipfs"), *links;
	json_t *ipfs = json_object_get(graph, "ipfs_links");
	size_t from = 0, to, missing = json_object_size(ipfs);
	const char *id;
	int r =
	    buf_str(out, "/* The connections between cluster peers and their ipfs daemons */\n");

	json_object_foreach (json_object_get(graph, "cluster_links"), id, links) {
		if (r == 0 && number_of(ipfs, text_in(to_ipfs, id), &to))
			r = buf_printf(out, "C%zu -> I%zu\n", from, to);
		else if (r == 0)
			r = buf_printf(out, "C%zu -> I%zu [style=\"dotted\"]\n", from, missing++);
		from++;
	}
	return r < 0 ? r : buf_str(out, "}\n");
}

static int render_graph_dot(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	json_t *graph = cluster_graph_json(call->fs->cluster);
	int r = graph ? add_cluster_nodes(graph, out) : -ENOMEM;

	if (r == 0)
		r = add_ipfs_nodes(graph, out);
	if (r == 0)
		r = add_cluster_edges(graph, out);
	if (r == 0)
		r = add_ipfs_edges(graph, out);
	json_decref(graph);
	return r;
}
TEXT_OPS(graph_dot);
