/*
 * The state of one round (reconcile.h), and its batches over the lists of the store. reconcile.c
 * owns the round, and decides the order of its steps. The functions run on the writer's thread.
 */
#pragma once

#include "tracker/reconcile/restore_pins.h"

struct page;

/* The steps of a round, in their order. */
enum step {
	STEP_PREEMPTED,         /* Retries the pins that wait for a turn; only on request. */
	STEP_ERRORS,            /* Retries failed pins. */
	STEP_MISSING,           /* Queues pins that Kubo has lost. */
	STEP_UNPINS,            /* Retries failed unpins. */
	STEP_UNWANTED,          /* Queues pinned pins that this peer is not to hold. */
	STEP_WANTED,            /* Queues remote pins that this peer is to hold. */
	STEP_CLASSIFY,          /* Makes queued pins remote or sharded. */
	STEP_LS_RECURSIVE,      /* Lists Kubo's recursive pins. */
	STEP_LS_DIRECT,         /* Lists Kubo's direct pins. */
	STEP_RESTORE,           /* Restores the pins that Kubo has lost. */
	STEP_COMPARE,           /* Finds pinned pins that Kubo has not listed. */
	STEP_COMPARE_HANDOVERS, /* Finds handover copies that Kubo has not listed. */
	STEP_OLD_HANDOVERS,     /* Converts the handover copies of older releases. */
	STEP_END
};

struct round {
	struct tracker *tracker;
	enum step step;
	int64_t began_ns, began_ms; /* The start, as Unix time and as monotonic time. */
	uint64_t epoch;             /* The epoch in which the round began. */
	struct bloom *seen;         /* The CIDs that pin/ls has listed. */
	struct page *page;          /* The page that is being filled, or NULL. */
	unsigned n_pages;           /* The pages that the writer has not processed yet. */
	size_t bytes;               /* The memory that those pages use. */
	int64_t ls_ns;              /* The Unix time at which the last pin/ls began. */
	bool dropped;               /* Listed CIDs were dropped for lack of memory. */
	bool failed;                /* A pin/ls, or the batch of a page, has failed. */
	bool listed;                /* Both pin/ls calls were complete. */
	bool busy;       /* The batch of a step, a pin/ls or the restoration is running. */
	bool restart;    /* A new epoch began before pin/ls, so the round begins again. */
	bool retries;    /* Failed pins and unpins are retried before they are due. */
	bool adapts;     /* The round includes STEP_UNWANTED or STEP_WANTED. */
	bool only_reads; /* The batches of steps get a read transaction. */
	struct kubo_call *call;
	struct restoration restoration;
	/* The request of tracker_recover_all, which runs only three steps. NULL in a full round. */
	struct tracker_recovery *recovery;

	/* One batch runs at a time. It has a cursor in a list, and the pins that it changed. */
	struct store_batch batch;
	struct pin pin;            /* A scratch buffer for the writer's thread. */
	struct status_place place; /* Unpins and handover copies use only the serial. */
	uint64_t changed[TRACKER_PAGE];
	unsigned n_changed;
};

/* Processes the next rows of the present step. @batch is round.batch. Returns 1 if the step needs
 * another batch, 0 if it is complete, or -errno. */
int round_run_step(struct store_txn *txn, struct store_batch *batch);

/* Does the same as a job with a read transaction, if round.only_reads is set. It fails if a row
 * needs a change, and the cursor then stays. */
int round_read_step(struct store_txn *none, struct store_batch *batch);

/* Returns whether @status is newer than Kubo's answer from the Unix time @said_ns. A time in the
 * future comes from a wrong clock, and does not count. */
bool round_status_is_newer(const struct status_row *status, int64_t said_ns);
