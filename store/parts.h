/*
 * Records the parts of split CAR files. A *part* is an uploaded CAR file after which Kubo has still
 * lacked blocks of its root. Kubo pins the blocks of a part by its *guard* (http/rest/add_car.h)
 * until the part ends, which cluster/pins/split_cars.h decides.
 *
 * The holds of a version of files/ also become guards, if an import displaces that version before a
 * holder has it (content/overlay/version.h).
 *
 * Invariant: a guard enters the unpin queue when its last part ends.
 *
 * The rows are not replicated, and survive imports and resets. Any thread may read; only the writer
 * thread writes.
 */
#pragma once

#include "store/store.h"
#include "types/cid.h"
#include "util/buf.h"

#define PART_HASH_BYTES 16

struct part {
	struct cid root, guard;
	int64_t uploaded_ns; /* a Unix time */
};

/* A cursor. The parts of one root are adjacent. A zeroed cursor is before the first part. */
struct part_place {
	uint8_t root[PART_HASH_BYTES], guard[PART_HASH_BYTES];
};

/* Stores @part. Returns 0 or -errno. */
int parts_put(struct store_txn *txn, const struct part *part);

/* Returns 0 if @guard belongs to a part, -ENOENT if not, or another -errno. */
int parts_find_guard(const struct store_txn *txn, const struct cid *guard);

/* Advances @place to the next part that can be decoded, and reads it. Returns 0, -ENOENT at the
 * end, or another -errno. */
int parts_next(const struct store_txn *txn, struct part_place *place, struct part *ret);

/* Like parts_next, but leaves @place behind all parts of that root. */
int parts_next_root(const struct store_txn *txn, struct part_place *place, struct part *ret);

/* Ends all parts of @root. Appends a struct cid to @ended_guards, unless that is NULL, for each
 * guard that has entered the unpin queue. Returns 0 or -errno. */
int parts_end(struct store_txn *txn, const struct cid *root, struct buf *ended_guards);
