/*
 * Takes over the CRDT history that ipfs-cluster-service has left on this disk. It merges any number
 * of blocks, in any order, in groups of bounded size. Blocks that are merged already are skipped,
 * so the work can be repeated after a crash.
 *
 * Call the functions before the crdt engine runs. They open their own transactions, so call them
 * from a job: a callback that the store's writer thread runs outside a transaction
 * (store_submit_job). The caller owns the struct merge_many.
 */
#pragma once

#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"
#include "util/err.h"

struct merge_many;

/* Creates the state for merging blocks into @store. Returns 0 or -ENOMEM. */
int merge_many_new(struct store *store, struct merge_many **ret);

/* Adds a copy of a block to the current group, and merges the group if it is full. An invalid block
 * is skipped with a warning. Returns 1 if the block was added, 0 if it is invalid or was merged
 * before, or -errno. */
int merge_many_add(struct merge_many *many, const uint8_t *bytes, size_t n, struct err *e);

/* Restores a pin from the pinset of ipfs-cluster-service. The history on disk may lack the block
 * that added the pin, and merging the blocks alone would then lose the pin. The function pins @cid
 * with the protobuf @value, unless the store already records a pin or an unpin of @cid. Call it
 * only after all blocks are merged. Returns 1 if it added the pin, 0 if the store already had such
 * a record, or -errno. */
int merge_many_pin(struct merge_many *many, const struct cid *cid, const void *value, size_t n,
		   struct err *e);

/* Commits the remaining blocks and pins. Returns 0 if everything that was added is durable, or
 * -errno. */
int merge_many_finish(struct merge_many *many, struct err *e);

/* Frees @many, and discards the blocks and pins that are not committed. Accepts NULL. */
void merge_many_free(struct merge_many *many);
