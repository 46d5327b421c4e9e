/*
 * Publishes the metrics of this peer on the topic monitor.metrics. Loop's thread.
 *
 * A ping is published every monitor_ping_interval and valid for twice that time. Free space (or
 * the repository size), queue length, tags and, where its section is configured, the number of
 * pins are published twice per metric_ttl. A failed publication is retried after half of the usual
 * interval. Unknown values are not published.
 *
 * Source: ipfs-cluster 1.1.6 informer/{disk,pinqueue,tags,numpin}, cluster.go; "Metrics" in
 * docs/formats.md.
 */
#pragma once

#include <uv.h>

#include "cluster/context/cluster_config.h"
#include "types/metric.h"
#include "types/status.h"

struct informer;

/* Supplies the values, and publishes them. Loop's thread. */
struct informer_source {
	/* Bytes used and allowed in Kubo, as of its last answer. False: unknown. */
	bool (*repo)(void *arg, uint64_t *ret_size, uint64_t *ret_max);
	/* Asks Kubo for these values again; informer_publish_disk is called when they arrive. */
	void (*ask_repo)(void *arg);
	uint64_t (*count)(void *arg, enum status status); /* pins of this peer in this state */
	/* Appends the JSON value of a ping:
	 * {"peer_name":..,"ipfs_id":..,"ipfs_folders":..,"ipfs_addresses":[..]}. After an error the
	 * ping has no value. */
	int (*ping)(void *arg, struct buf *out);
	/* Publishes @m to the other peers, and stores it in our own monitor. */
	int (*publish)(void *arg, const struct metric *m);
	void *arg;
};

/* @cfg and @icfg must outlive the informer; @source is copied. -ENOMEM. */
int informer_new(uv_loop_t *loop, const struct cluster_config *cfg,
		 const struct informer_config *icfg, const struct peerid *self,
		 const struct informer_source *source, struct informer **ret, struct err *e);
/* Publishes all metrics, and starts their timers. */
void informer_start(struct informer *i);
/* Kubo has new values: publishes its space and the ping, which both contain some. */
void informer_publish_disk(struct informer *i);
/* Publishes the ping before its time. */
void informer_publish_ping(struct informer *i);
/* Counts events in Kubo: a pin, a garbage collection or a transfer of blocks has started or
 * finished. Every @interval-th event (informer_trigger_interval; 0: never) publishes all metrics
 * but the ping; free space follows when Kubo has answered. Source: ipfshttp.go,
 * updateInformerMetric. */
void informer_trigger(struct informer *i, int32_t interval);
/* When a ping that any peer sends now expires: in two monitor_ping_intervals. Unix time. */
int64_t informer_ping_end_ns(const struct cluster_config *cfg);
void informer_close(struct informer *i, void (*closed)(void *arg), void *arg);
