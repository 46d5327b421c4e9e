/*
 * Lists the holes of this peer's copies (store/holes.h) and of its remote damage, for
 * status/damaged. For a damaged pin without a partial copy, as in a store of release 0.2.0, the
 * stored error text names the first bad block.
 *
 * The module has no state. Any thread may call it.
 */
#pragma once

#include "store/remote_damage.h"
#include "types/pin.h"
#include "util/buf.h"

/* What a partial copy belongs to, in the order of status/damaged. */
enum damaged_role {
	DAMAGED_PRESENT, /* a present version of files/ */
	DAMAGED_OTHER,   /* a pin that was not made in files/ */
	DAMAGED_EARLIER, /* an earlier version, a record or a last version */
	DAMAGED_UNUSED,  /* This peer no longer keeps the copy, or it is whole. */
};

/* Calls @each for the partial copies with @role. Returns 0, the first other result of @each, or
 * -errno. */
int damaged_each_copy(const struct store_txn *txn, enum damaged_role role,
		      int (*each)(void *arg, const struct partial_copy *copy), void *arg);

/* Reads the pin @cid into the empty @ret. Returns false unless only other peers hold it. */
bool damaged_read_remote_pin(const struct store_txn *txn, const struct cid *cid, struct pin *ret);

/* Works like damaged_each_copy for the present versions whose holes are known only on other
 * members. */
int damaged_each_heard(const struct store_txn *txn,
		       int (*each)(void *arg, const struct damage_report_copy *copy,
				   struct hole_list holes),
		       void *arg);

/* Returns whether the pin @cid has holes in this peer's copy, or else on other members. */
bool damaged_has_pin(const struct store_txn *txn, const struct cid *cid);

/* Returns whether the pin @serial is a version with a partial copy, which losses.h reports. */
bool damaged_is_version(const struct store_txn *txn, uint64_t serial);

/* Appends a line "PIN BLOCK PATH" for each hole. The path is escaped, and is "." for the root of
 * the pin, or if it is unknown. Returns 0 or -errno. */
int damaged_write_lines(const struct store_txn *txn, struct buf *out);

/* Appends the line of status/damaged for the pin @cid, whose error text of @n bytes is @error.
 * Appends nothing if the text names no block. Returns 0 or an error of @out. */
int damaged_write_stored(const struct cid *cid, const char *error, size_t n, struct buf *out);
