/* This peer, the members and their connections as JSON. Part of cluster/cluster.h. Any thread. */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "types/metric.h"
#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

/* This peer as `ipfs-cluster-ctl id` shows it, with all members in cluster_peers. Returns a new
 * reference; NULL: out of memory. Source: type ID of ipfs-cluster 1.1.6 (api/types.go). */
json_t *cluster_id_json(const struct cluster *c);
/* The same as other peers get it, encoded; with the addresses of members as of the last moments. */
int cluster_self_id(const struct cluster *c, struct buf *out);
/* Errors of a member, and of this peer's Kubo, before the first answer. */
#define SHOWN_NOT_ASKED "it has not answered yet"
#define SHOWN_KUBO_NOT_ASKED "Kubo has not answered yet"
/* The same for a member, from its latest answer. NULL: not a member. */
json_t *cluster_member_json(const struct cluster *c, const struct peerid *peer);
/* The connections between the members, by their answers and pings. CLUSTER_GRAPH adds their Kubos.
 */
json_t *cluster_graph_json(const struct cluster *c);
/* The bytes on connections to other peers by protocol, in total and per second. */
json_t *cluster_bandwidth_json(void);
json_t *cluster_metric_json(const struct metric *m);
/* Expired metrics, newest first. */
json_t *cluster_alerts_json(const struct cluster *c, int64_t *ret_newest_ns);
/* Converts text from outside; bytes that are not UTF-8 are replaced. */
json_t *shown_text(const char *s);
/* Converts lines of text to a JSON list. */
json_t *shown_lines(const char *lines);
