/*
 * Encodes and decodes the deltas and blocks of the CRDT.
 *
 * Terms:
 * - A delta is a set of changes of the pinset. Each of its entries is an element or a tombstone.
 * - An element sets the value of a key, which pins a CID. A tombstone removes an earlier element.
 * - The heads are the latest blocks of the history.
 * - A block is a dag-pb node whose data is the protobuf of one delta. A new block links to the
 *   current heads.
 *
 * The functions do no I/O, and any thread may call them. The caller owns all structs. See "Blocks
 * and deltas" in docs/dev/crdt.md, and tests/vectors/cluster-deltas.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "util/buf.h"
#include "util/err.h"

/* Once the entries of a delta exceed this many bytes, the engine puts further entries into a new
 * delta. ipfs-cluster-service uses the same limit. */
#define DELTA_BATCH_MAX (1u << 20)

/* Maximum size of a block. Bitswap cannot transfer larger blocks. */
#define BLOCK_BYTES_MAX (2u << 20)

/* Maximum number of links in a block. */
#define BLOCK_LINKS_MAX 16384

/* Maximum encoded size of delta.nonce, including its protobuf tag. */
#define DELTA_NONCE_BYTES_MAX 12

/* An element or a tombstone. It does not own its strings, which are not terminated. */
struct delta_entry {
	/* The key is normally "/" and the base32 of the pinned CID, but a peer can write any
	 * text. */
	const char *key;
	size_t key_len;
	/* In a tombstone, the ID (block_element_id) of the block that contains the element to
	 * remove. NULL in an element. */
	const char *id;
	size_t id_len;
	/* In an element, the pin as protobuf. NULL in a tombstone. */
	const uint8_t *value;
	size_t value_len;
};

/* The changes that one block contains. */
struct delta {
	struct delta_entry *elements;
	size_t n_elements;
	struct delta_entry *tombstones;
	size_t n_tombstones;
	/* The height of the block in the DAG, starting at 1 for a block without links. If several
	 * deltas set the same key, the value from the delta with the highest priority wins. */
	uint64_t priority;
	/*
	 * A number that makes the block's CID differ from that of an otherwise identical block. A
	 * nonce of 0 is not encoded, and block_decode ignores an encoded nonce.
	 *
	 * An import or a large batch sets a nonce when it adds blocks to the history. Without a
	 * nonce, this could happen:
	 * 1. A peer without heads imports a dump, which creates a block.
	 * 2. The cluster unpins these pins. The tombstones refer to the block by its hash.
	 * 3. The peer deletes its history and imports the dump again, which creates the same block.
	 * 4. The old tombstones match that block, and remove the newly imported pins.
	 */
	uint64_t nonce;
};

/* Returns the encoded size of @entry within a delta, including its protobuf tag and length. */
size_t delta_entry_size(const struct delta_entry *entry);

/* Collects copies of the entries for a new delta. A zeroed struct is an empty draft. */
struct delta_draft {
	struct delta_part *parts; /* private: the position of each entry in @text */
	size_t n;                 /* number of entries */
	struct buf text;          /* private: the keys, values and IDs of the entries */
	size_t size; /* encoded bytes of all entries, to be compared with DELTA_BATCH_MAX */
};

/* Adds an entry for the CID @pin to @draft. Returns 0 or -errno.
 * - If @tombstone is false, the entry is an element. The @n bytes at @value are the pin as
 *   protobuf.
 * - If @tombstone is true, the entry is a tombstone. The @n bytes at @value are the ID of the block
 *   that contains the element to remove (delta_entry.id). */
int delta_draft_add(struct delta_draft *draft, const struct cid *pin, bool tombstone,
		    const void *value, size_t n);

/* Fills *ret with a delta that has @priority and the entries of @draft. Elements and tombstones
 * each keep the order in which they were added. The keys, values and IDs of the entries point into
 * @draft. The arrays ret->elements and ret->tombstones share one allocation, so the caller frees
 * only ret->elements. Returns 0 or -ENOMEM. */
int delta_draft_read(const struct delta_draft *draft, uint64_t priority, struct delta *ret);

/* Empties the draft, but keeps its memory for reuse. */
void delta_draft_reset(struct delta_draft *draft);

/* Frees the memory of the draft and leaves it empty. */
void delta_draft_deinit(struct delta_draft *draft);

/* Appends a block with @links and @delta to @out. Sorts @links in place by their bytes. Returns 0,
 * -EFBIG if the block exceeds BLOCK_BYTES_MAX or BLOCK_LINKS_MAX, or -ENOMEM. */
int block_encode(const struct delta *delta, struct cid *links, size_t n_links, struct buf *out);

/* Computes the CID of a block's bytes (v1, dag-pb, sha2-256). */
void block_cid(const uint8_t *bytes, size_t n, struct cid *ret);

/* A decoded block. It owns its entries and links, and does not point into the encoded bytes. */
struct block {
	struct delta delta;
	struct cid *links;
	size_t n_links;
	size_t memory_bytes; /* bytes allocated for the decoded block */
	void *memory;        /* private: the allocations that block_clear frees */
};

/* Decodes a block into *ret, which the caller frees with block_clear. Allocates at most a small
 * multiple of @n. Returns 0, -EBADMSG if the block is malformed or has a key or ID that is not
 * UTF-8, -EFBIG if it exceeds a limit, or -ENOMEM. */
int block_decode(const uint8_t *bytes, size_t n, struct block *ret, struct err *e);

/* Frees the memory of a decoded block. */
void block_clear(struct block *block);

/* Receives one link of a block. @link is valid until the callback returns. */
typedef void (*block_link_fn)(void *arg, const struct cid *link);

/* Calls @fn for each link of the encoded block at @bytes, without allocating memory or decoding the
 * delta. Returns 0, -EBADMSG if the dag-pb node is malformed, or -EFBIG if it exceeds a limit. @fn
 * may have been called before an error is found. */
int block_links(const uint8_t *bytes, size_t n, block_link_fn fn, void *arg, struct err *e);

/* Returns the height (delta.priority) of the encoded block at @bytes, without allocating memory.
 * Returns 0 if the dag-pb node or the outer fields of its delta are malformed. */
uint64_t block_height(const uint8_t *bytes, size_t n);

/* Receives one value from block_values. Returns 0 to continue, or -errno to stop. */
typedef int (*block_value_fn)(void *arg, const uint8_t *value, size_t len);

/* Searches the encoded block at @bytes for elements with @key, and calls @fn with their values, in
 * order. There can be several, because a delta may repeat a key. The block must be known to be
 * valid. Allocates no memory. Returns 0, or the first nonzero result of @fn. */
int block_values(const uint8_t *bytes, size_t n, const char *key, size_t key_len, block_value_fn fn,
		 void *arg);

/* Appends the ID of @block to @out. Tombstones use this ID to refer to the block's elements. The ID
 * is "/" followed by the upper-case base32 of the block's multihash. Returns 0 or -errno. */
int block_element_id(const struct cid *block, struct buf *out);

/* Converts the CID @pin to its key in deltas, and appends the key to @out. The key is "/" followed
 * by the upper-case base32 of the CID's bytes. Returns 0 or -errno. */
int delta_pin_key(const struct cid *pin, struct buf *out);
