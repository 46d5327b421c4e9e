/*
 * The state that dag.c, which requests blocks, shares with dag_merge.c, which merges them and
 * reports the changed pins. The loop thread owns the state and calls these functions; the comments
 * name the exceptions.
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

	uv_timer_t timer; /* periodically expires requests and retries failed work */
	bool closing;
	void (*closed)(void *arg);
	void *closed_arg;

	pthread_mutex_t lock; /* guards @state, which any thread may read */
	struct consensus_sync state;
};

/* Requests as many missing blocks as the limits allow, and starts merging the received ones. */
void dag_refill(struct dag *dag);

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
