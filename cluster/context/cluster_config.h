/*
 * The settings of the peer in service.json: the section "cluster", and the sections of tracker,
 * allocator, monitor and informers. The fields are named after their keys, which the manual in
 * docs/man/ explains. Times are in milliseconds.
 *
 * daemon/config/config.c fills and frees these structs. They do not change while the peer runs, so
 * any thread may read them.
 *
 * Source: ipfs-cluster 1.1.6 cluster_config.go and the config.go of each component.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tracker/config.h"
#include "types/multiaddr.h"
#include "util/conf.h"

/* An array of multiaddresses. The configuration parser fills it as a struct conf_list
 * (util/conf.h), so both structs must have the same layout. */
struct multiaddrs {
	struct multiaddr *v;
	size_t n;
};

/* An array of strings. It must also have the layout of struct conf_list. */
struct names {
	char **v;
	size_t n;
};

/* The settings of the gossipsub protocol. */
struct pubsub_config {
	int64_t heartbeat_interval_ms;
	/* Multiplies the default number of neighbours to which a peer forwards messages. */
	int32_t d_factor;
	int32_t history_gossip;
	int32_t history_length;
	bool flood_publish;
};

/* Limits on connections: above @high_water, the least used ones are closed until @low_water remain.
 * Connections younger than @grace_period_ms stay open. */
struct connmgr_config {
	int32_t high_water;
	int32_t low_water;
	int64_t grace_period_ms;
};

/* The section "cluster" of service.json. */
struct cluster_config {
	char *peername;
	uint8_t secret[32];
	bool has_secret; /* Whether a cluster secret is configured in @secret. */
	bool leave_on_shutdown;
	struct multiaddrs listen;
	struct multiaddrs announce;    /* Addresses that the peer advertises in place of its own. */
	struct multiaddrs no_announce; /* Addresses that the peer never advertises. */
	struct connmgr_config connmgr;
	struct pubsub_config pubsub;
	int64_t dial_peer_timeout_ms;
	/* How often expired pins and pins with too few live copies are checked again. */
	int64_t state_sync_interval_ms;
	/* How often the pinset is compared with Kubo's pins, and failed pins are retried. */
	int64_t pin_recover_interval_ms;
	int32_t replication_factor_min;
	int32_t replication_factor_max;
	int64_t monitor_ping_interval_ms;
	int64_t mdns_interval_ms; /* The interval of mDNS discovery. 0 disables mDNS. */
	bool pin_only_on_trusted_peers;
	bool pin_only_on_untrusted_peers;
	bool disable_repinning;
	bool follower_mode;
	/* The file with the addresses of peers. "" selects the file peerstore in the configuration
	 * folder. */
	char *peerstore_file;
	struct multiaddrs peer_addresses;
};

/* The section "allocator.balanced" of service.json. */
struct allocator_config {
	/* The names of the metrics by which peers are chosen for a pin. */
	struct names allocate_by;
};

/* The section "monitor.pubsubmon" of service.json. */
struct monitor_config {
	int64_t check_interval_ms;
};

/* The section "informer" of service.json, which configures the metrics that this peer publishes.
 * Each *_ttl_ms is the time for which a published value stays valid. */
struct informer_config {
	int64_t disk_ttl_ms;
	char *disk_metric; /* The disk metric to publish: "freespace" or "reposize". */
	int64_t pinqueue_ttl_ms;
	/* When peers are ranked for a new pin, the length of their pin queue is divided by this
	 * number, so that queues of similar length rank equally. With 0, it is not divided. */
	int32_t pinqueue_bucket_size;
	int64_t tags_ttl_ms;
	struct conf_map tags;
	/* The lifetime of the metric for the number of pins, or 0 if that metric is not
	 * configured. */
	int64_t numpin_ttl_ms;
};
