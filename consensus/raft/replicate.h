/*
 * Replicates a load, which is an import or a large batch of pins and unpins, through the raft log:
 * 1. A first entry opens the load. An open load blocks other changes (open_load.c).
 * 2. The caller's callback replication.decide compares the load with the current pinset, and may
 *    refuse the load.
 * 3. The load's changes are proposed as a series of entries, called parts.
 * 4. A commit entry applies all parts to the pinset.
 *
 * replicate_load runs on the worker thread (entries/worker.h). The caller owns replication.spool.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>

#include "consensus/raft/entries/load_spool.h"
#include "util/err.h"

struct raft_node;

/* The arguments of replicate_load. */
struct replication {
	/* The temporary file with the load's changes, split into log entries (the parts). */
	struct load_spool *spool;
	/* True if @spool holds a new pinset that replaces the current one. False if @spool holds
	 * changes to the current pinset. */
	bool replace;
	const atomic_bool *abort; /* An optional flag that another thread sets to cancel. */
	/* Checks the load against the current pinset, and fills @spool if the load's changes depend
	 * on the pinset. Returns 1 to replicate the load, 0 if there is nothing to do, or -errno to
	 * refuse the load.
	 *
	 * replicate_load calls @decide after step 1, so other changes are already blocked. It
	 * calls @decide again if the pinset has changed since the previous call. That can happen
	 * when a change of leader loses one of the load's entries: replicate_load then aborts the
	 * load and starts again at step 1, and other changes can be committed between the abort and
	 * the new start. */
	int (*decide)(void *arg, struct err *e);
	void *arg;
};

/* Replicates a load, and blocks until this peer has applied it. Returns 0 or -errno. After
 * -ETIMEDOUT, the load may still be committed. After -ECANCELED (aborted) or -EHOSTUNREACH (no
 * stable leader), nothing was changed. */
int replicate_load(struct raft_node *node, const struct replication *how, struct err *e);
