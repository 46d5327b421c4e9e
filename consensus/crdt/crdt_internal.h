/*
 * The state of the crdt engine, shared by crdt.c, which executes local operations, and crdt_net.c,
 * which handles what other peers send. With the setting crdt.batching, a local pin or unpin is
 * first pending: it is stored, but in no block that other peers could fetch (pending.h). To cut
 * means to write the pending operations to a block.
 *
 * The loop thread owns the state. While a batch runs, the writer thread uses the fields from @group
 * to @pending_after.
 */
#pragma once

#include <stdatomic.h>

#include "consensus/crdt/announce.h"
#include "consensus/crdt/crdt.h"
#include "consensus/crdt/dag.h"
#include "util/container.h"

struct crdt {
	struct consensus base;
	struct store *store;
	const struct crdt_config *cfg;
	const struct consensus_events *events;
	/* The operations that wait for the next batch, oldest first. */
	struct consensus_op *queue, **queue_tail;
	/* Expires when the oldest pending operation reaches crdt.batching.max_batch_age. */
	uv_timer_t cut_timer;
	bool cut_due; /* the next batch must write the pending operations to a block */
	/* Timer for retrying an import or a large batch that is only partly applied. */
	uv_timer_t resume_timer;
	unsigned resume_ms; /* current delay of @resume_timer; 0 after a success */
	bool resume_due;    /* the partly applied import must be resumed before any operation */

	/* The engine's work for the writer thread. Only one batch is submitted at a time. */
	struct store_batch batch;
	bool busy;                  /* @batch is submitted and has not completed */
	struct consensus_op *group; /* the list of operations in @batch */
	bool cut;                   /* @batch must write the pending operations to a block */
	bool new_heads;             /* @batch has created a block, which must be announced */
	/* Writing the pending operations to a block has changed the pinset. That can happen if
	 * another peer changed one of their pins while they were pending. */
	bool cut_changed;
	uint64_t pending_after; /* number of operations that are still pending after @batch */

	/* The network. @net, @dag and @announce are NULL until crdt_attach. */
	const struct crdt_net *net;
	struct dag *dag;
	struct announce *announce;
	uv_timer_t repair_timer; /* periodically requests unavailable blocks again */
	struct heard heard;
	/* Other trusted peers exist, so by default an import keeps the history instead of replacing
	 * it (crdt_note_others). */
	atomic_bool others_known;

	void (*closed)(void *arg);
	void *closed_arg;
	/* @closing is set by consensus_ops.close. @ending is set once the queue has drained; from
	 * then on, the engine ignores the network. */
	bool closing, ending;
	unsigned open_timers; /* timers that must close before the engine is freed */
};

/* Returns the crdt engine that embeds @base. */
static inline struct crdt *crdt_of(struct consensus *base)
{
	return container_of(base, struct crdt, base);
}
