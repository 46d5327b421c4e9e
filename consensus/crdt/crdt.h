/*
 * The crdt engine implements consensus/consensus.h with a Merkle-CRDT (docs/dev/crdt.md). It writes
 * pins and unpins as deltas, which are sets of changes that other peers fetch and merge. Operations
 * that are queued together share one transaction and one delta.
 *
 * The engine runs on the loop thread. Its creator ends it with consensus_ops.close.
 */
#pragma once

#include "consensus/consensus.h"
#include "consensus/crdt_config.h"

/* Creates the engine, and resumes the work that the previous process left unfinished. That work can
 * be an import, or pins and unpins whose delta was delayed by the setting crdt.batching. The engine
 * is not connected to the network until crdt_attach (crdt_net.h) is called. @store, @cfg and
 * @events must outlive the engine. Returns 0 or -errno. */
int crdt_new(struct store *store, uv_loop_t *loop, const struct crdt_config *cfg,
	     const struct consensus_events *events, struct consensus **ret, struct err *e);
