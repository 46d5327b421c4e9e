/*
 * The tables of the CRDT: blocks, heads, elements, tombstones and pending operations.
 *
 * Terms:
 * - A block contains a delta, which is a set of pins and unpins, and links to earlier blocks. Each
 *   block has a local number, which can be assigned before the block's bytes arrive. To merge a
 *   block means to apply its delta to the pinset.
 * - The height orders the blocks: a new block is higher than all blocks to which it links.
 * - A head is a merged block to which no other merged block links.
 * - An element records that a block has set a value for a key, which is normally a pinned CID. A
 *   tombstone records that this element was removed.
 * - Each key also has a local number (pinset.h). The functions below take that number as @kid.
 * - The wanted list contains the blocks that still have to be merged. When the peer merges a block,
 *   it adds to the list each linked block that is not merged yet. A block is also in the list
 *   during its own merge, which can take several transactions. So if a block's bytes are stored and
 *   the block is not in the list, its merge is complete.
 * - A pending operation is a local pin or unpin that is not in a block yet, because the setting
 *   crdt.batching collects several of them for one block.
 *
 * Any thread may read; only the writer thread writes. See "Store" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"

/*
 * The ID by which a block is found in the store. The first byte tells which hash function was used.
 * The other 32 bytes are:
 * - the digest in the block's CID, if the CID uses sha2-256, as it normally does;
 * - the BLAKE2b hash of the CID's multihash, if the CID uses another hash function.
 *
 * In a delta, a tombstone contains a string, not a CID, to say which block has set the removed
 * element. Normally the string encodes that block's multihash, and yields the same ID as the
 * block's CID. For a string in an unknown format, the 32 bytes are the BLAKE2b hash of the string.
 */
struct block_id {
	uint8_t bytes[33];
};

/* What the store knows about a block. */
struct block_row {
	/* The local number of the block, and its height in the DAG (0 until its bytes are
	 * stored). */
	uint64_t number, height;
	bool stored; /* the bytes of the block are in the store */
	bool merged; /* the block has been applied to the pinset completely */
	/* The CID of the block. Its length is 0 if the block's ID is not a sha2-256 digest. */
	struct cid cid;
	/* The bytes of the block, valid until the transaction ends or makes its next change. */
	const uint8_t *data;
	size_t len;
};

/* Computes the ID of the block with the CID @block. */
void block_id_of_cid(const struct cid *block, struct block_id *ret);

/* Computes the ID of the block to which a tombstone refers. @id is the text of that reference, with
 * @n bytes. It is normally "/" and the base32 of the block's multihash, but any text is
 * accepted. */
void block_id_of_text(const char *id, size_t n, struct block_id *ret);

/* Reads the block with the ID @id, even if its bytes have not arrived. Returns 0, or -ENOENT if the
 * ID is unknown. */
int blocks_find(const struct store_txn *txn, const struct block_id *id, struct block_row *ret);

/* Reads the block with the number @number, even if its bytes have not arrived. Returns 0, or
 * -ENOENT if the number is unknown. */
int blocks_row(const struct store_txn *txn, uint64_t number, struct block_row *ret);

/* Reads the block @cid, whether it is merged or not. Returns 0, or -ENOENT if its bytes are not
 * stored. */
int blocks_get(const struct store_txn *txn, const struct cid *cid, struct block_row *ret);

/* Sets *ret to the number of the block @id, and assigns a number if the block has none. Returns 0
 * or -errno. */
int blocks_number(struct store_txn *txn, const struct block_id *id, uint64_t *ret);

/* Stores a block unless its bytes are stored already, and sets *ret_number to its number. Does not
 * merge the block (apply it to the pinset). Returns 0 or -errno.
 *
 * The store reports a stored block as merged unless the block is in the wanted list. So in @txn,
 * the caller must either merge the block completely, or add it to that list with wanted_put. */
int blocks_put(struct store_txn *txn, const struct cid *cid, const uint8_t *data, size_t len,
	       uint64_t height, uint64_t *ret_number);

/* Returns a new block number, for a block that this peer is still building and whose CID is
 * therefore unknown. */
uint64_t blocks_reserve(struct store_txn *txn);

/* Stores a block under a @number from blocks_reserve. Returns 0 or -errno. */
int blocks_put_reserved(struct store_txn *txn, uint64_t number, const struct cid *cid,
			const uint8_t *data, size_t len, uint64_t height);

/* Advances *after to the next higher block number that is a head, and reads its height. Start with
 * 0. Returns 0, or -ENOENT after the last head. */
int heads_next(const struct store_txn *txn, uint64_t *after, uint64_t *ret_height);

/* Adds the block @number to the heads. Returns 0 or -errno. */
int heads_put(struct store_txn *txn, uint64_t number, uint64_t height);

/* Removes the block @number from the heads, if it is one. Returns 0 or -errno. */
int heads_del(struct store_txn *txn, uint64_t number);

/* Sets *ret to the number of heads. Returns 0 or -errno. */
int heads_count(const struct store_txn *txn, uint64_t *ret);

/*
 * Adds the block @number to the wanted list. Returns 0 or -errno.
 *
 * Pass true as @linked if a merged block links to the block @number. The list stores this flag, and
 * a later call with false does not clear it. At the end of the block's merge, wanted_del returns
 * the flag. If the flag is set, the caller must not make the block a head.
 */
int wanted_put(struct store_txn *txn, uint64_t number, bool linked);

/* Removes the block @number from the wanted list. Returns 1 if a merged block links to it, 0 if
 * none does or the block was not listed, or -errno. */
int wanted_del(struct store_txn *txn, uint64_t number);

/* Advances *after to the next higher block number in the wanted list. Start with 0. Returns 0, or
 * -ENOENT at the end. */
int wanted_next(const struct store_txn *txn, uint64_t *after);

/* Sets *ret to the number of blocks in the wanted list. Returns 0 or -errno. */
int wanted_count(const struct store_txn *txn, uint64_t *ret);

/* Records that a block has an element for the key @kid. @block is the block's local number. Returns
 * 0 or -errno. */
int elements_add(struct store_txn *txn, uint64_t kid, uint64_t block);

/* Deletes a block's element for the key @kid, if there is one. @block is the block's local number.
 * Adds no tombstone. Returns 0 or -errno. */
int elements_del(struct store_txn *txn, uint64_t kid, uint64_t block);

/* Adds a tombstone for an element. The key @kid and the block number @block identify the element.
 * The element need not have arrived yet. Returns 0 or -errno. */
int tombstones_add(struct store_txn *txn, uint64_t kid, uint64_t block);

/* Returns 1 if @block has an element for the key @kid, 0 if not, or -errno. */
int elements_has(const struct store_txn *txn, uint64_t kid, uint64_t block);

/* Returns 1 if there is a tombstone for the element of @block for the key @kid, 0 if not, or
 * -errno. */
int tombstones_has(const struct store_txn *txn, uint64_t kid, uint64_t block);

/* Advances *after to the number of the next block that has an element for the key @kid. Start with
 * 0. Returns 0, or -ENOENT at the end. */
int elements_next(const struct store_txn *txn, uint64_t kid, uint64_t *after);

/* Advances *after to the number of the next block that has an element without a tombstone for the
 * key @kid. Start with 0. Returns 0, or -ENOENT at the end. */
int living_next(const struct store_txn *txn, uint64_t kid, uint64_t *after);

/* Reads the first pending operation whose sequence number is above @after. An operation is pending
 * while it waits to be written to a block (crdt.batching). Returns 0, or -ENOENT at the end. */
int pending_next(const struct store_txn *txn, uint64_t after, uint64_t *ret_seq, const void **ret,
		 size_t *ret_len);

/* Appends the encoded operation at @data to the pending operations. Returns 0 or -errno. */
int pending_add(struct store_txn *txn, const void *data, size_t n);

/* Deletes all pending operations. Returns 0 or -errno. */
int pending_clear(struct store_txn *txn);
