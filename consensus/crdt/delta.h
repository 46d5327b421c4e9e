/*
 * Encodes and decodes deltas and the blocks that carry them: each change is one dag-pb node that
 * links to all heads of its time and has the protobuf of a delta as data. No I/O; any thread.
 * Source: "Blocks and deltas" in docs/crdt.md; vectors/cluster-deltas.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "util/buf.h"
#include "util/err.h"

/* Bytes; the reference starts a new batch when a delta exceeds this. */
#define DELTA_BATCH_MAX (1u << 20)
#define BLOCK_BYTES_MAX (2u << 20) /* bytes; bitswap cannot transfer larger blocks */
#define BLOCK_LINKS_MAX 16384
#define DELTA_NONCE_BYTES_MAX 12 /* with its tag */

struct delta_entry {
	/* "/" + base32 of a CID, or any other text that a peer wrote; not terminated. */
	const char *key;
	size_t key_len;
	const char *id; /* of a tombstone: "/" + base32 of a block's multihash; NULL in elements */
	size_t id_len;
	const uint8_t *value; /* of an element: the pin as protobuf; NULL in tombstones */
	size_t value_len;
};

struct delta {
	struct delta_entry *elements;
	size_t n_elements;
	struct delta_entry *tombstones;
	size_t n_tombstones;
	uint64_t priority; /* height of the block */
	/* Unless it is 0, it is written to make the block differ from others with the same change.
	 * Readers ignore it. */
	uint64_t nonce;
};

/* Encoded size of one entry within a delta, including tag and length. */
size_t delta_entry_size(const struct delta_entry *en);

/* The entries of a delta that is being created. Zero-initialised. */
struct delta_draft {
	struct delta_part *parts; /* private, as is text */
	size_t n;
	struct buf text;
	size_t size; /* sum of delta_entry_size; the reference compares it with DELTA_BATCH_MAX */
};

/* Adds an element of @pin with the value @p, or a tombstone with the id @p. */
int delta_draft_add(struct delta_draft *d, const struct cid *pin, bool tombstone, const void *p,
		    size_t n);
/* The entries in the order in which they were added; they point into the draft. The caller frees
 * ret->elements, which also has the tombstones. */
int delta_draft_read(const struct delta_draft *d, uint64_t priority, struct delta *ret);
void delta_draft_reset(struct delta_draft *d); /* empties the draft, but keeps its memory */
void delta_draft_deinit(struct delta_draft *d);

/* Appends a block: first the links, ordered by the bytes of their CIDs (sorts @links in place),
 * then the delta. -EFBIG above BLOCK_BYTES_MAX. */
int block_encode(const struct delta *d, struct cid *links, size_t n_links, struct buf *out);

/* Computes the CID of a block's bytes (v1, dag-pb, sha2-256). */
void block_cid(const uint8_t *p, size_t n, struct cid *ret);

struct block {
	struct delta delta; /* entries point into this block's memory, not into the input */
	struct cid *links;
	size_t n_links;
	size_t memory_bytes; /* bytes allocated */
	void *memory;        /* private */
};

/* Returns -EBADMSG with a reason for each malformed node or delta, including keys and ids that are
 * not UTF-8, and -EFBIG above a limit. On success the caller owns @ret (block_clear). Allocates at
 * most a small multiple of @n. */
int block_decode(const uint8_t *p, size_t n, struct block *ret, struct err *e);
void block_clear(struct block *b);

/* Calls @fn for each link, without allocating. Returns the same errors for a malformed node,
 * possibly after some of its links; does not decode the delta. */
typedef void (*block_link_fn)(void *arg, const struct cid *link);
int block_links(const uint8_t *p, size_t n, block_link_fn fn, void *arg, struct err *e);

/* Calls @fn for each value of a key in a block that was decoded successfully before, in order and
 * without allocating. Stops when @fn fails. */
typedef int (*block_value_fn)(void *arg, const uint8_t *value, size_t len);
int block_values(const uint8_t *p, size_t n, const char *key, size_t key_len, block_value_fn fn,
		 void *arg);

/* Appends the id of a block's elements: "/" + upper-case base32 of its multihash. */
int block_element_id(const struct cid *block, struct buf *out);
/* Appends the key of a pin: "/" + upper-case base32 of the CID's bytes. */
int delta_pin_key(const struct cid *pin, struct buf *out);
