/*
 * Applies imports and large batches (long lists of pins and unpins) in crdt mode.
 *
 * A loader collects the pins of an import on disk, in a struct bulk (store/bulk.h). After the last
 * pin, the loader seals the bulk, which makes it ready to be compared and imported. While the pins
 * arrive, the loader's background thread encodes them as a chain: a series of blocks, each of which
 * links to the previous one.
 *
 * An import uses one of three methods:
 * - CONSENSUS_REPLACE replaces the whole history of blocks with the chain.
 * - CONSENSUS_UPDATE does not use the chain. It applies the differences between the imported pins
 *   and the pinset.
 * - CONSENSUS_MERGE works like CONSENSUS_UPDATE, but removes no pins.
 *
 * The last two methods, and large batches, extend the existing history in three steps:
 * 1. Write the changes to a file.
 * 2. Create a progress record (struct bulk_progress) in the store.
 * 3. Apply the changes in the file as ordinary deltas (the contents of blocks, see delta.h), in
 *    transactions of bounded size. Each transaction updates the progress record.
 *
 * A failure before the progress record exists changes nothing. After a later failure, the import or
 * batch returns -EINPROGRESS. crdt_load_resume then applies the remaining changes, either in a
 * retry or when the peer starts again.
 *
 * Some functions below must be called from a job. A job is a callback that the store's writer
 * thread runs outside a transaction, so that it can open its own (store_submit_job). The caller
 * owns a loader or a chain, and uses it from one thread at a time.
 */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "types/cid.h"

/* Creates a loader. *others_known tells whether other trusted peers exist. If the caller chooses no
 * import method, the loader reads this flag when it carries out the import, and uses:
 * - CONSENSUS_REPLACE if the flag is false, or if @others_known is NULL.
 * - CONSENSUS_UPDATE if the flag is true. The other peers still have the old history, and this peer
 *   would merge their blocks again, which would undo a replacement.
 * The flag must outlive the loader. Returns 0 or -ENOMEM. */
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

/* Applies a large batch. The callback many->next supplies the changes. Once one change is applied,
 * all others will be applied too, possibly after this call. Call it from a job on the writer
 * thread. Returns 0, -EINPROGRESS if crdt_load_resume has to finish the batch, or another -errno if
 * no change was applied. */
int crdt_load_many(struct store *store, const struct consensus_many *many, struct err *e);

/* Finishes the import or large batch that a failure or a crash interrupted, if there is one. Call
 * it from a job on the writer thread. Returns 0 or -errno. */
int crdt_load_resume(struct store *store);

/* ---- chains of blocks ---- */

/* Encodes imported pins as a chain of blocks, holding one block in memory. It ends each block where
 * ipfs-cluster-service does, so that the same dump gives the same head (the CID of the last block).
 * See "Import" in docs/dev/formats.md. */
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
