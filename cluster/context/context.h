/*
 * The peer: what its features and requests have in common. Private to cluster/.
 */
#pragma once

#include <pthread.h>

#include "cluster/context/log_events.h"
#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "consensus/consensus.h"
#include "consensus/crdt_config.h"
#include "util/rate.h"

/* What carries out the requests of one verb. */
struct request_handler {
	void (*start)(struct cluster_request *rq); /* loop's thread; ends with request_end */
	/* -EAGAIN: it has to wait; 0: it can start; other errors end it. NULL: it always can. */
	int (*ready)(struct cluster_request *rq);
};

/* The running requests. Loop's thread. */
struct request_queue {
	const struct request_handler *handlers; /* by verb, see cluster.c */
	void (*idle)(struct cluster *c);        /* while closing: nothing is running */
	struct list held;   /* requests that wait for the end of an import or a large batch */
	bool starting_held; /* request_start_held is running */
	unsigned running;   /* requests that have not ended, and other work (work_begin) */
};

struct cluster {
	struct cluster_options opt;
	struct cluster_events events;
	struct consensus *consensus;
	struct tracker *tracker; /* NULL if offline */
	/* These are NULL if offline, and before cluster_join: */
	struct host *host;
	struct rpc_server *rpc;
	struct members *members;
	struct monitor *monitor;

	struct journal *audit, *events_log;
	struct backups *backups;
	/* Removals by users of this peer; those by other members, without a limit, for dumps. */
	struct removal_limit *removal_limit, *removals_by_others;
	struct surveys *surveys;    /* questions to other members */
	struct list kubo_asks;      /* struct kubo_ask */
	struct rate stranger_lines; /* limits log lines about peers that are not trusted by name */
	bool dump_failed;           /* the last dump to backups/ failed; reset each second */
	uint64_t rescue_ms;         /* when to dump the pins of a replaced store; 0: it is not */

	struct request_queue requests;
	atomic_int large_changes; /* running imports and large batches: other changes wait */
	uint64_t invalidations;   /* how often any pin may have changed, see pinset_invalidate */
	bool closing;
	bool ended;           /* nothing can start any more */
	pthread_mutex_t lock; /* for what other threads than the loop's read of the features */

	/* Features. Each struct is private to the module of that name. */
	struct balance *balance;
	struct complete *complete;
	struct expiry *expiry;
	struct folder_copies *folder_copies;
	struct go_peers *go_peers;
	struct handover *handover;
	struct imports *imports;
	struct last_copy *last_copy;
	struct latest *latest;
	struct links *links;
	struct newcomer *newcomer;
	struct newcomer_steps *newcomer_steps;
	struct peer_adds *peer_adds;
	struct peer_names *peer_names;
	struct privacy *privacy;
	struct removed_parts *removed_parts; /* change.c */
	struct repins *repins;
	struct seen *seen;
	struct space *space;
	struct splits *splits;
	struct sweep *sweep;
	struct trust *trust;
	struct unshared *unshared;
	struct uploads *uploads;
};

/* A call to Kubo that a request waits for; it is cancelled when the peer shuts down. */
struct kubo_ask {
	struct list item; /* in cluster.kubo_asks */
	struct kubo_call *call;
};

/* The peer does not close between these calls. */
void work_begin(struct cluster *c);
void work_end(struct cluster *c);

/* Members of the peerset, or none where the engine has no peerset. Any thread. */
size_t cluster_peerset(const struct cluster *c, struct peerid *ret, size_t max);
/* Whether this peer is in raft mode and belongs to no cluster. Any thread. */
bool cluster_is_blank(const struct cluster *c);
/* Whether @peer shares the work on pins: in raft a member, in crdt a trusted peer. Any thread. */
bool cluster_is_participant(const struct cluster *c, const struct peerid *peer);
/* How many other trusted peers have a known address, also before they connect. Loop's thread. */
size_t cluster_known_others(const struct cluster *c);
/* Reads the pin of @cid into the initialised @ret, whose texts are not valid. -ENOENT: there is
 * none.
 */
int cluster_read_pin(const struct cluster *c, const struct cid *cid, struct pin *ret);
/* Pins that are made from now on have this serial or a higher one. 0: the store cannot be read. */
uint64_t cluster_next_serial(struct cluster *c);
