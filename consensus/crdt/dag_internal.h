/*
 * The state that these files share: dag.c requests single blocks, dag_walk.c requests runs,
 * dag_merge.c merges the blocks and reports the changed pins, and dag_progress.c counts them. The
 * loop thread owns the state and calls these functions; the comments name the exceptions.
 */
#pragma once

#include <pthread.h>

#include "consensus/crdt/dag.h"
#include "consensus/crdt/fetch.h"

/* A pin that a merge has changed or removed, to be reported after the commit. @serial is the number
 * of the row that the pin has or had in the store. */
struct dag_change {
	struct cid cid;
	uint64_t serial;
	bool removed;
};

/* The states of a walk (dag_walk.c). It repeats READY, ASKING and TAKING, and ends in READY. */
enum dag_walk_state {
	DAG_WALK_NONE,   /* no walk is under way, and no fetch is in FETCH_DEFERRED */
	DAG_WALK_READY,  /* the next request is due */
	DAG_WALK_ASKING, /* a request is in flight */
	DAG_WALK_TAKING, /* a run has arrived, and its blocks wait for room in the merge queue */
};

struct dag_walk {
	enum dag_walk_state state;
	struct peerid peer;   /* the peer that is asked */
	uint64_t position;    /* height of the last block taken from a run; at first UINT64_MAX */
	uint64_t n_requests;  /* requests of this walk so far */
	bool names_requested; /* the last request also named the blocks in FETCH_REQUESTED */
	/* The monotonic time of the last request, and how long its answer took. */
	int64_t asked_ms, took_ms;
	/* The last run. It was read up to the offset @at, and had @used bytes of awaited blocks. */
	struct buf run;
	size_t at, used;
	bool is_complete; /* the transfer of @run has not failed */
	/* @pause is the number of blocks that bitswap must deliver before the next walk. It began
	 * as @last_pause, which is 0 after a useful run. */
	unsigned pause, last_pause;
};

/* How far this peer has followed the links, since the last moment at which none was missing. */
struct dag_descent {
	uint64_t n_blocks; /* linked blocks that have arrived */
	uint64_t position; /* height of the last of these */
	uint64_t base;     /* height at which the links are expected to reach merged blocks */
	bool has_base;
};

struct dag {
	struct store *store;
	const struct consensus_events *events;
	const struct crdt_net *net;
	struct fetches fetches;
	/* The store gives each block a number, and lists the missing blocks in the order of these
	 * numbers. dag.c walks through that list to request the blocks. @place is the number at
	 * which the last walk stopped, and the next walk continues after it. */
	uint64_t place;
	/* The store's generation (store_info.generation) changes when the whole pinset is replaced
	 * or deleted. This is the generation in which the blocks were requested. dag_restart
	 * cancels the requests if the store's generation differs from it. */
	uint64_t generation;
	/* The heads of the most recent announcement by any peer, which dag_restart fetches
	 * again. */
	struct cid *last;
	size_t n_last;
	struct dag_walk walk;
	struct dag_descent descent;

	/* The work that merges received blocks in one transaction on the store's writer thread.
	 * While @batch runs, that thread owns the fields from @culprit to @flood. */
	struct store_batch batch;
	bool busy;             /* @batch is submitted and has not completed */
	struct fetch *culprit; /* the block that made @batch fail, or NULL */
	struct dag_change changes[DAG_PART];
	size_t n_changes;
	/* The lines of JSON that describe the changes of @batch for the audit log. */
	struct buf record;
	/* True if too many pins changed to report each one. It stays set until
	 * consensus_events.all_changed is called, which can be several batches later. */
	bool flood;
	/* The value of @flood before @batch began. If @batch fails, @flood is reset to it. */
	bool flood_before;
	int64_t reported_ms; /* monotonic time of the last call of all_changed */
	bool full;           /* the last batch failed, for example on a full disk */
	int64_t again_ms;    /* monotonic time from which a failed batch may be retried */
	int64_t share_ms;    /* monotonic time until which batches are short (DAG_SHARE_MS) */

	uv_timer_t timer; /* periodically expires requests and retries failed work */
	bool closing;
	void (*closed)(void *arg);
	void *closed_arg;

	pthread_mutex_t lock; /* guards @state, which any thread may read */
	struct consensus_sync state;
};

/* Requests as many missing blocks as the limits allow, and starts merging the received ones. */
void dag_refill(struct dag *dag);

/* Copies the awaited block @fetch, whose height is @height, queues it to be merged, and records
 * the missing blocks that it links to. May free @fetch. */
void dag_take(struct dag *dag, struct fetch *fetch, const uint8_t *bytes, size_t n,
	      uint64_t height);

/* Returns true if a run is to bring a missing link of a block at @height. Begins a walk if there is
 * none and a peer can be asked. @hint is a peer that may have the linked block, or NULL. */
bool dag_walk_covers(struct dag *dag, const struct peerid *hint, uint64_t height);

/* Queues the awaited blocks of the last run to be merged, as far as the limits allow. */
void dag_walk_take(struct dag *dag);

/* Requests the next run if one is due, or ends the walk if no block is left. Returns false if the
 * request could not be sent; bitswap must then fetch the blocks. */
bool dag_walk_ask(struct dag *dag);

/* Logs that the block @fetch is malformed for the reason @why, and moves it to the state FETCH_BAD,
 * so that it is not requested again. */
void dag_bad(struct dag *dag, struct fetch *fetch, const struct err *why);

/* Updates the progress in dag->state, and recounts the missing blocks. @merged is the number of
 * blocks that were just merged. @failed is the number that were just found to be malformed. */
void dag_count(struct dag *dag, unsigned merged, unsigned failed);

/* Starts the asynchronous freeing of @dag, if dag_close was called and dag->batch is not running.
 * Otherwise does nothing. */
void dag_idle(struct dag *dag);

/* Submits a batch that merges received blocks. Does nothing while a batch is running, during the
 * delay after a failure, or after dag_close. */
void dag_merge(struct dag *dag);
