/*
 * Read access for the mount to the state of other peers: members, metrics, alerts, the network,
 * and how far this peer lags behind them. Part of cluster/cluster.h. Any thread. Offline there are
 * no results.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "cluster/members/link_state.h"
#include "cluster/members/monitor.h"
#include "consensus/consensus.h"
#include "net/gossip/gossip.h"
#include "net/host/host.h"
#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

#define OWN_AGENT "pinfs/" /* the agent of a pinfs begins with it */

struct member { /* valid during the call */
	struct peerid peer;
	bool alive, connected, trusted;
	bool present;      /* in the peerset, even if it is down; without a peerset: alive */
	uint64_t rtt_ms;   /* 0: unknown */
	const char *agent; /* "": unknown */
	const void *id;    /* its last ID, encoded, for rpc_id_json_of */
	size_t id_len;
	int64_t id_ns;     /* Unix time at which that ID arrived */
	const char *error; /* why the last ID request failed; "": it did not */
};

/* Whether it is known that the member runs no pinfs. */
static inline bool member_runs_another(const struct member *m)
{
	return m->agent[0] && strncmp(m->agent, OWN_AGENT, strlen(OWN_AGENT)) != 0;
}

/* Calls @fn for each peer that is alive or connected, without this one, ordered by the bytes of the
 * IDs, until it returns false. A lock is held: @fn must not call this header. */
void cluster_each_member(const struct cluster *c,
			 bool (*fn)(void *arg, const struct member *member), void *arg);
/* The same for one peer. False: it is unknown. */
bool cluster_find_member(const struct cluster *c, const struct peerid *peer,
			 void (*fn)(void *arg, const struct member *member), void *arg);

#define CLUSTER_NAMED_MAX 4 /* peers that a message in health/problems names */
#define CLUSTER_ANNOUNCE_MAX 512

/* As of the last update, at most a few seconds ago. */
struct cluster_network {
	size_t announced; /* addresses of this peer that others can dial */
	/* Other trusted peers that are configured, or of which an address is known. */
	size_t trusted_known;
	size_t trusted_connected; /* of these */
	size_t connected;
	int64_t other_secret_ns; /* when a peer last connected with another secret; 0: never */
	/* crdt: since when trusted peers are connected, but none to our topic; 0: one is. */
	int64_t unheard_ns;
	struct host_counts host;
	struct gossip_counts gossip;
	/* Identities that two peers use at once; and members with unsupported transports only. */
	struct peerid cloned[CLUSTER_NAMED_MAX], unspoken[CLUSTER_NAMED_MAX];
	size_t n_cloned, n_unspoken;
	/* If this peer is behind NAT: the value that announce_multiaddress should have, a JSON
	 * list of its public and private addresses. "": it is not. */
	char behind_nat[CLUSTER_ANNOUNCE_MAX];
};
/* False: this peer is offline. */
bool cluster_network(const struct cluster *c, struct cluster_network *ret);
/* A trusted peer whose address is known, and to which there is no connection. */
struct cluster_unreached {
	struct peerid peer;
	char place[LINK_PLACE_MAX]; /* This is its host and port. */
};
/* Appends them as of the last update, except for removed peers. -ENOMEM. */
int cluster_list_unreached(const struct cluster *c, struct buf *out);
/* Calls @fn for the metrics with this name as monitor_each does; expired ones only with @any. */
void cluster_each_metric(const struct cluster *c, const char *name, bool any,
			 bool (*fn)(void *arg, const struct metric *metric), void *arg);
/* Calls @fn with the latest metric of this name and peer, valid or not. False: there is none. */
bool cluster_find_metric(const struct cluster *c, const char *name, const struct peerid *peer,
			 void (*fn)(void *arg, const struct metric *metric), void *arg);
/* Until when @peer has announced to be down for maintenance; 0: it has not. */
int64_t cluster_away_until(const struct cluster *c, const struct peerid *peer);
void cluster_each_metric_name(const struct cluster *c, bool (*fn)(void *arg, const char *name),
			      void *arg);
/* Newest first. */
void cluster_each_alert(const struct cluster *c,
			bool (*fn)(void *arg, const struct monitor_alert *a), void *arg);

/* The heads that a peer announced last. *ret_in_step: all are in our history. False: none. */
bool cluster_heads_of(const struct cluster *c, const struct peerid *peer,
		      struct consensus_heads *ret, bool *ret_in_step);
/* False: the consensus is not crdt, or this peer is offline. */
bool cluster_sync(const struct cluster *c, struct consensus_sync *ret);

/* Appends one line for each problem with a member of the peerset, or in crdt mode with trust. */
int cluster_member_problems(struct cluster *c, struct buf *out);

/* Private to cluster/: something begins or has ended that this peer publishes of Kubo. */
void kubo_activity_changed(struct cluster *c);
