/*
 * The state of the crdt engine, shared by crdt.c, which executes local operations, and crdt_net.c,
 * which handles what other peers send.
 *
 * With the setting crdt.batching, a local pin or unpin is first pending: it is stored, but in no
 * block that other peers could fetch (pending.h). To cut means to write the pending operations to a
 * block.
 *
 * The loop thread owns the state. A batch is a piece of work that the engine submits to the store's
 * writer thread. Despite the name, batches do not depend on the setting crdt.batching. While a
 * batch runs, the writer thread uses the fields from @group to @pending_after.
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
	/* A crash or a failure can leave an import, or a long list of changes, partly applied
	 * (load.h). If resuming that work fails, this timer starts the next attempt. */
	uv_timer_t resume_timer;
	unsigned resume_ms; /* current delay of @resume_timer; 0 after a success */
	/* True if the engine must resume a partly applied import or list of changes before it takes
	 * the next operation from @queue. */
	bool resume_due;

	/* The engine's work for the writer thread. Only one batch is submitted at a time. */
	struct store_batch batch;
	bool busy;                  /* @batch is submitted and has not completed */
	struct consensus_op *group; /* the list of operations in @batch */
	bool cut;                   /* @batch must write the pending operations to a block */
	bool new_heads;             /* @batch has created a block, which must be announced */
	/* True if the cut in @batch has changed the pinset. A cut normally changes nothing, because
	 * pending operations are already in the pinset. It can change the pinset if another peer
	 * changed a pin while a local operation on the same pin was pending. */
	bool cut_changed;
	uint64_t pending_after; /* number of operations that are still pending after @batch */

	/* The network. @net, @dag and @announce are NULL until crdt_attach. */
	const struct crdt_net *net;
	struct dag *dag;
	struct announce *announce;
	/* Periodically repeats the requests for blocks that no peer has provided. */
	uv_timer_t repair_timer;
	struct heard heard;
	/* True once the engine knows that another trusted peer exists (crdt_note_others). This flag
	 * chooses the method of an import whose caller has not chosen one:
	 * - false: the imported pins start a new history of blocks.
	 * - true: the import adds blocks to the existing history. */
	atomic_bool others_known;

	void (*closed)(void *arg);
	void *closed_arg;
	/* @closing is set by consensus_ops.close. @ending is set afterwards, when all operations in
	 * @queue have completed. From then on, the engine ignores the network. */
	bool closing, ending;
	unsigned open_timers; /* timers that must close before the engine is freed */
};

/* Returns the crdt engine that embeds @base. */
static inline struct crdt *crdt_of(struct consensus *base)
{
	return container_of(base, struct crdt, base);
}
