/*
 * Writes and parses the messages of Bitswap 1.2. It works field by field, so a message needs no
 * memory beyond its own bytes.
 *
 * The functions keep no state, and any thread may call them. The caller owns all buffers.
 *
 * Source: libp2p specs, bitswap; tests/vectors/bitswap.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "util/buf.h"
#include "util/err.h"

#define BITSWAP_DIGEST 32 /* The size in bytes of a sha2-256 digest, the only supported hash. */
#define BITSWAP_BLOCK_HEAD_MAX 64 /* Maximum bytes that bitswap_put_block_head appends. */

/* An entry of a wantlist: the request for one block. */
struct bitswap_entry {
	struct cid cid;
	int32_t priority;
	/* @cancel withdraws the request. @want_have only asks whether the receiver has the block.
	 * @send_dont_have asks for an answer even if the block is missing. */
	bool cancel, want_have, send_dont_have;
};

/* ---- writing ---- */

/* Appends an encoded entry to @wantlist. Returns 0, or -errno if the buffer cannot grow. */
int bitswap_put_entry(struct buf *wantlist, const struct bitswap_entry *entry);

/* Begins a message with the entries in @wantlist, which may be empty. If @full is true, they
 * replace all entries that were sent before. Returns 0, or -errno if the buffer cannot grow. */
int bitswap_put_wantlist(struct buf *message, const struct buf *wantlist, bool full);

/* Appends the header of a block to @message. The caller then appends the block's @n bytes. Returns
 * 0, -EINVAL if the CID has no valid multihash, or -errno if the buffer cannot grow. */
int bitswap_put_block_head(struct buf *message, const struct cid *cid, size_t n);

/* Appends an answer to @message that says whether the sender has the block @cid (HAVE) or lacks it
 * (DONT_HAVE). Returns 0, or -errno if the buffer cannot grow. */
int bitswap_put_presence(struct buf *message, const struct cid *cid, bool have);

/* ---- reading ---- */

/* Callbacks that receive the parts of a message in order. Each callback may be NULL. */
struct bitswap_visitor {
	/* Called before the entries of a wantlist that replaces the sender's previous wantlist. */
	void (*full)(void *arg);
	void (*entry)(void *arg, const struct bitswap_entry *parsed);
	/* Receives a block, with the CID that was computed from its data. */
	void (*block)(void *arg, const struct cid *cid, const uint8_t *data, size_t n);
	/* Receives a HAVE or DONT_HAVE answer. */
	void (*presence)(void *arg, const struct cid *cid, bool have);
	void *arg;
};

/*
 * Parses a message, and passes its parts to @visitor. Skips these parts:
 *  - CIDs longer than BITSWAP_CID_MAX.
 *  - CIDs with the identity hash, which contain their data.
 *  - Blocks that exceed BITSWAP_BLOCK_MAX or have an unsupported hash.
 * Returns 0, or -EBADMSG for invalid protobuf, a missing CID or an invalid CID prefix. (Each block
 * comes with such a prefix, which is its CID without the digest.) If the result is -EBADMSG, no
 * callback has run.
 */
int bitswap_read(const uint8_t *data, size_t n, const struct bitswap_visitor *visitor,
		 struct err *e);
