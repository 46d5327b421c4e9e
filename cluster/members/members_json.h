/*
 * Renders this peer, the members and their connections as JSON, for the mount and the HTTP
 * interfaces. An ID document is a peer's description of itself: its name, its addresses, its Kubo
 * node and the members that it knows. Any thread may call these functions. Each returned json_t is
 * a new reference that the caller owns, or NULL if out of memory.
 */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "types/metric.h"
#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

/* Returns this peer's ID document as `ipfs-cluster-ctl id` shows it. Its JSON key "cluster_peers"
 * lists all members. Source: type ID of ipfs-cluster 1.1.6 (api/types.go). */
json_t *cluster_id_json(const struct cluster *cluster);

/* Appends this peer's ID document to @out, encoded as the answer to an ID request of another peer.
 * The addresses in it can be a few seconds old. Returns 0 or a negative errno. */
int cluster_self_id(const struct cluster *cluster, struct buf *out);

/* Returns the latest ID document of @peer, in the form of cluster_id_json, or NULL if the peer is
 * unknown. */
json_t *cluster_member_json(const struct cluster *cluster, const struct peerid *peer);

/* Returns the graph of the connections between the members, according to their ID documents and
 * pings. The connections between their Kubo nodes are left out. For a graph that includes those,
 * post a CLUSTER_GRAPH request instead. */
json_t *cluster_graph_json(const struct cluster *cluster);

/* Returns the bytes exchanged with other peers for each protocol, in total and per second. */
json_t *cluster_bandwidth_json(void);

/* Returns @metric as a JSON object. */
json_t *cluster_metric_json(const struct metric *metric);

/* Returns the list of alerts about expired metrics, newest first. *ret_newest_ns gets the Unix time
 * of the newest alert, or 0. */
json_t *cluster_alerts_json(const struct cluster *cluster, int64_t *ret_newest_ns);

/* Returns the untrusted text @text as a JSON string. Bytes that are not UTF-8 are replaced. */
json_t *shown_text(const char *text);

/* Returns a JSON list with one string for each non-empty line of @lines. */
json_t *shown_lines(const char *lines);
