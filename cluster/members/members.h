/*
 * The members of the cluster as this peer sees them: which of them are alive, by their metrics;
 * the last ID that each has sent; and the connections to them, which are restored when they break.
 * Publishes this peer's own metrics. Loop's thread unless stated otherwise.
 *
 * Source: ipfs-cluster 1.1.6 cluster.go, monitor/pubsubmon; "Metrics" in docs/formats.md.
 */
#pragma once

#include "cluster/context/cluster_config.h"
#include "cluster/members/monitor.h"
#include "cluster/members/net_state.h"
#include "cluster/members/others.h"
#include "cluster/tracker/tracker.h"
#include "consensus/consensus.h"
#include "consensus/crdt_config.h"
#include "net/gossip/pubsub.h"
#include "net/host/host.h"
#include "net/rpc/gorpc.h"
#include "store/store.h"
#include "types/rpc_types.h"
#include "util/clock.h"

#define MEMBERS_TOPIC "monitor.metrics"
#define MEMBERS_MAX 512      /* entries, of members and other connected peers */
#define MEMBERS_ASK_MS 30000 /* interval between two ID requests to one member */
/* Minimum interval between two ID requests to any members, on average. An answer lists all
 * members, so without it the traffic of a peer would grow with the square of their number. */
#define MEMBERS_ASK_PACE_MS 3000
/* How long a ping may be late while its peer sends data. */
#define MEMBERS_LATE_NS (60 * NS_PER_S)
#define MEMBERS_SEARCH_ASKS 3 /* members that are asked for the addresses of missing ones */
/* First interval between two such searches; doubled up to MEMBERS_ASK_MS. */
#define MEMBERS_SEARCH_MS 2000
#define MEMBERS_SEARCH_PACE_MS 100 /* per member: lower limit of that interval */
/* Delay of the first ID request to a peer that is not a pinfs. */
#define MEMBERS_FIRST_ASK_MS 3000
#define MEMBERS_ID_MAX (256u << 10) /* bytes of an ID; longer ones are ignored */
#define MEMBERS_ANSWER_MS 15000     /* timeout of an ID request, as in the reference */

struct members;

struct members_events {
	void (*alive)(void *arg, const struct peerid *peer, bool alive);
	void (*alert)(void *arg, const struct monitor_alert *a);
	/* A peer has connected; valid during the call. */
	void (*connected)(void *arg, const struct peerid *peer, const char *agent);
	/* @id: a peer has answered an ID request; valid during the call. @gone: that
	 * peer is neither alive nor connected any more. */
	void (*id)(void *arg, const struct rpc_id *id);
	void (*gone)(void *arg, const struct peerid *peer);
	/* A peer that is trusted or connected has sent a valid ping. */
	void (*ping)(void *arg, const struct metric *ping);
	/* This function adds the last keys to a ping of this peer. */
	int (*add_to_ping)(void *arg, json_t *ping);
	void *arg;
};

struct members_options {
	uv_loop_t *loop;
	const struct cluster_config *config;
	const struct informer_config *informer;
	const struct monitor_config *monitor;
	const struct crdt_config *crdt;
	struct peerid self;
	struct host *host;
	struct pubsub *pubsub;
	struct gorpc *rpc;
	struct tracker *tracker;
	struct store *store;
	struct consensus *consensus;
	struct members_events events;
};

/* Subscribes to the topic and starts to publish. */
int members_new(const struct members_options *opt, struct members **ret, struct err *e);
/* Must be called before the host, the pubsub and the rpc are closed. */
void members_close(struct members *m, void (*closed)(void *arg), void *arg);

struct monitor *members_monitor(struct members *m);

/* Publishes a metric of this peer to all connected peers, and to each that connects while it is
 * valid. @m: the struct members. */
int members_publish(void *m, const struct metric *metric);
/* Publishes free space in Kubo now. */
void members_publish_disk(struct members *m);
/* Publishes the ping now. */
void members_publish_ping(struct members *m);

/* See informer_trigger. */
void members_kubo_worked(struct members *m, int32_t interval);

/* ---- for the mount; any thread ---- */

/* See cluster_each_member and cluster_find_member. */
void members_each(struct members *m, bool (*fn)(void *arg, const struct member *member), void *arg);
bool members_find(struct members *m, const struct peerid *peer,
		  void (*fn)(void *arg, const struct member *member), void *arg);
/* Addresses and counters of the network. */
struct net_state *members_net(struct members *m);
