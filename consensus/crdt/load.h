/*
 * Applies imports and large batches (long lists of pins and unpins) in crdt mode. A loader collects
 * the imported pins on disk, while a thread of its own encodes them as a chain of blocks, each of
 * which links to the previous one.
 *
 * The import method CONSENSUS_REPLACE makes that chain the whole history. CONSENSUS_UPDATE instead
 * applies the differences between the import and the pinset. CONSENSUS_MERGE does the same, but
 * removes no pins. These two methods, and large batches, extend the existing history:
 * 1. The changes are written to a file.
 * 2. A progress mark (struct bulk_mark) is set in the store.
 * 3. The changes in the file are applied as ordinary deltas (the contents of blocks, see delta.h),
 *    in transactions of bounded size. Each transaction advances the mark.
 *
 * A failure before the mark is set changes nothing. A later failure returns -EINPROGRESS, and the
 * rest is applied by a retry or by the next start.
 *
 * A struct bulk holds the collected pins (store/bulk.h), and is sealed once all pins have been
 * added. A job is a function that the writer thread runs, and that opens its own transactions
 * (store_submit_job). The caller owns a loader or a chain, and uses it from one thread at a time.
 */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "types/cid.h"

/* Creates a loader. *others_known tells whether other trusted peers exist. The loader reads this
 * flag when the import is committed, to choose the default method:
 * - false: CONSENSUS_REPLACE.
 * - true: CONSENSUS_UPDATE, because merging the history of other peers would undo a replacement.
 * @others_known is NULL, or must outlive the loader. Returns 0 or -ENOMEM. */
int crdt_load_new(struct store *store, const atomic_bool *others_known,
		  struct consensus_loader **ret);

/* ---- applying differences: load_update.c ---- */

/* Compares the sealed @bulk with the pinset. Sets load->counts to the numbers of pins that the
 * import would add, change and remove. load->used must already hold the import method. Any thread
 * that may block can call it. Returns 0 or -errno. */
int crdt_load_compare(struct store *store, struct bulk *bulk, struct consensus_load *load);

/* Imports the sealed @bulk by applying its differences from the pinset as deltas. Call it from a
 * job on the writer thread. Returns 0, -EINPROGRESS if crdt_load_resume has to finish the import,
 * or another -errno if nothing was imported. */
int crdt_load_update(struct store *store, struct bulk *bulk, struct consensus_load *load,
		     struct err *e);

/* Applies a large batch, whose changes @many produces. Once one change is applied, all others will
 * be applied too, possibly after this call. Call it from a job on the writer thread. Returns 0,
 * -EINPROGRESS if crdt_load_resume has to finish the batch, or another -errno if no change was
 * applied. */
int crdt_load_many(struct store *store, const struct consensus_many *many, struct err *e);

/* Finishes the import or large batch that a failure or a crash interrupted, if there is one. Call
 * it from a job on the writer thread. Returns 0 or -errno. */
int crdt_load_resume(struct store *store);

/* ---- chains of blocks ---- */

/* Encodes imported pins as a chain of blocks, holding one block in memory. It ends each block where
 * ipfs-cluster-service does, so that the same dump gives the same head (the CID of the last block).
 * See "Import" in docs/formats.md. */
struct chain;

/* Receives each finished block, from height 1 upwards. @data is valid until the callback returns.
 * Returns 0 or -errno. */
typedef int (*chain_block_fn)(void *arg, const struct cid *cid, const void *data, size_t len,
			      uint64_t height);

/* Creates an empty chain that passes its blocks to @fn. Returns 0 or -ENOMEM. */
int chain_new(chain_block_fn fn, void *arg, struct chain **ret);

/* Frees the chain, and discards its unfinished block. Accepts NULL. */
void chain_free(struct chain *chain);

/* Adds the CID @pin with the protobuf @value to the chain. Sets *ret_block to the index (from 0) of
 * the block that contains the pin; the height of that block is its index plus one. Returns 0 or
 * -errno. */
int chain_add(struct chain *chain, const struct cid *pin, const void *value, size_t len,
	      uint64_t *ret_block);

/* Finishes the last block, and sets *ret_head and *ret_height to its CID and height. If no pin was
 * added, the CID is undefined (length 0) and the height is 0. Returns 0 or -errno. */
int chain_finish(struct chain *chain, struct cid *ret_head, uint64_t *ret_height);
