/*
 * The informer publishes the metrics of this peer, which are named values with an expiry time. It
 * uses the pubsub topic "monitor.metrics". All functions run on the loop's thread. The caller owns
 * the informer until informer_close.
 *
 * Settings in service.json determine how often each metric is published:
 * - The ping, which shows that the peer is alive: every monitor_ping_interval. A ping is valid for
 *   twice that time.
 * - Free space (or the repository size), queue length and tags: twice per metric_ttl, which is the
 *   time for which the metric is valid.
 * - The number of pins: also twice per metric_ttl, but only if service.json has a section for that
 *   metric.
 *
 * Tags and the queue length say nothing about health, and rarely change. While informer_set_lasting
 * allows it, they are *lasting*: an unchanged value is repeated only every INFORMER_REPEAT_MS, and
 * is valid for twice that time plus its metric_ttl. That never applies with another metric_ttl than
 * the default, or to the kind of metric that defines the peerset.
 *
 * A failed publication is retried after half of the usual interval. Unknown values are not
 * published.
 *
 * Source: ipfs-cluster 1.1.6 informer/{disk,pinqueue,tags,numpin}, cluster.go; "Metrics" in
 * docs/dev/formats.md.
 */
#pragma once

#include <uv.h>

#include "cluster/context/cluster_config.h"
#include "types/metric.h"
#include "types/status.h"

/* The interval at which an unchanged lasting metric is repeated. */
#define INFORMER_REPEAT_MS (5 * 60 * 1000)
/* The default metric_ttl of tags and of the queue length. Generated configurations spell it out, so
 * only another value shows that a user has chosen it. */
#define INFORMER_DEFAULT_TTL_MS 30000

struct informer;
struct pace;

/* The callbacks through which the informer gets the values of its metrics, and publishes them. They
 * run on the loop's thread. */
struct informer_source {
	/* Reports the size of Kubo's repository and its limit in bytes, as of Kubo's last answer.
	 * The disk metric (free space or repository size) is computed from these values. Returns
	 * false to suppress that metric, for example because the values are unknown. */
	bool (*repo)(void *arg, uint64_t *ret_size, uint64_t *ret_max);
	/* Asks Kubo for the size of its repository again. The owner of the informer calls
	 * informer_publish_disk when the answer arrives. */
	void (*ask_repo)(void *arg);
	/* Returns the number of pins that have @status on this peer. */
	uint64_t (*count)(void *arg, enum status status);
	/* Appends the JSON value of a ping:
	 * {"peer_name":..,"ipfs_id":..,"ipfs_folders":..,"ipfs_addresses":[..]}. If the callback
	 * returns a negative errno, the ping is still published, with an empty value. */
	int (*ping)(void *arg, struct buf *out);
	/* Publishes @metric to the other peers, and stores it in this peer's own table of metrics
	 * (monitor.h). */
	int (*publish)(void *arg, const struct metric *metric);
	void *arg;
	const struct pace *pace; /* It aligns the timers of a resting peer, and may be NULL. */
	/* The name of the metric whose expiry takes a peer out of the cluster. It is borrowed. */
	const char *peerset_metric;
};

/* Creates an informer, which publishes nothing before informer_start. @cfg and @icfg must outlive
 * it; @source is copied. Returns 0 or -ENOMEM. */
int informer_new(uv_loop_t *loop, const struct cluster_config *cfg,
		 const struct informer_config *icfg, const struct peerid *self,
		 const struct informer_source *source, struct informer **ret, struct err *e);

/* Publishes all metrics, and starts their timers. */
void informer_start(struct informer *informer);

/* Publishes the disk metric and the ping at once. Both contain values from Kubo, so this is called
 * when Kubo has reported new ones. */
void informer_publish_disk(struct informer *informer);

/* Publishes the ping at once, without waiting for its timer. */
void informer_publish_ping(struct informer *informer);

/* Allows or forbids lasting metrics, which are forbidden at first. Forbidding them replaces the
 * published ones at once by metrics with the configured lifetime. */
void informer_set_lasting(struct informer *informer, bool is_allowed);

/* Counts one event in Kubo: the start or end of a pin, a garbage collection or a transfer of
 * blocks. Such events make the metrics stale, so every @interval-th event publishes all metrics
 * early, except for the ping. The disk metric is first requested from Kubo, and published when Kubo
 * answers. @interval is the setting informer_trigger_interval, where 0 means never. Source:
 * ipfshttp.go, updateInformerMetric. */
void informer_trigger(struct informer *informer, int32_t interval);

/* Returns the Unix time at which a ping that is sent now expires: in two monitor_ping_intervals. */
int64_t informer_ping_end_ns(const struct cluster_config *cfg);

/* Stops publishing. In a later turn of the loop, frees the informer and calls @closed. */
void informer_close(struct informer *informer, void (*closed)(void *arg), void *arg);
