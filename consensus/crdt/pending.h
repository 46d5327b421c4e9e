/*
 * Implements the setting crdt.batching. A pending operation is a pin or unpin that is durable and
 * visible on this peer, but has not been written to a block for other peers yet. Pending operations
 * keep their order.
 *
 * The functions run on the writer thread, in the caller's transaction.
 */
#pragma once

#include "consensus/consensus.h"
#include "store/store.h"

/* Applies @change to the local pinset, and stores it as a pending operation. Sets change->serial to
 * the number of the pin's row in the store. If @change unpins a CID that is not pinned, the
 * function skips it and sets change->applied to false. Otherwise it sets change->applied to true.
 * Returns 0 or -errno. */
int pending_apply(struct store_txn *txn, struct consensus_change *change);

/* Writes the last pending operation of each CID to new blocks, and empties the list of pending
 * operations. Returns 0 or -errno. */
int pending_cut(struct store_txn *txn);
