/*
 * Saves copies of pins before they are removed, so that a later dump of the pinset can still
 * include them. A dump is the pinset as text.
 *
 * The mass-removal limit (cluster/safety/removal_limit.h) protects the pinset from a mistaken rm.
 * It uses this module to save the pins that a user removes in quick succession. If the user removes
 * too many, pinfs writes a dump that still contains the removed pins, as a backup. For a few pins,
 * copies are cheaper than holding a snapshot of the whole store.
 *
 * The caller owns the struct removed, and uses it from one thread at a time.
 */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"

#define REMOVED_MAX 100          /* maximum number of saved pins */
#define REMOVED_BYTES (1u << 20) /* maximum total size of the encoded pins */

struct removed_pin;

/* A set of saved pins. A zeroed struct is an empty set. */
struct removed {
	struct removed_pin *v;    /* the saved pins, in the order of the dump */
	size_t n, bytes;          /* number of saved pins, and total size of their values */
	struct store_info before; /* the store's counters before the first removal */
};

/* Looks up the pin of @cid in @txn, and adds a copy of that pin to @removed. Returns 1 if the pin
 * was saved or @cid is not pinned, 0 if the set is full, or -ENOMEM. */
int removed_add(struct removed *removed, const struct store_txn *txn, const struct cid *cid);

/* Frees the saved pins and leaves an empty set. */
void removed_clear(struct removed *removed);

/* The size and the time of the dump that removed_write would write. */
struct removed_dump {
	uint64_t bytes, pins;
	/*
	 * Unix time of the last change that the dump reflects. Normally this is the last change of
	 * the pinset.
	 *
	 * But the dump still contains the saved pins, so it does not reflect their removal. If
	 * those removals are the only changes since the first pin was saved, this is the time of
	 * the last change before them.
	 */
	int64_t changed_ns;
};

/* Computes the size and the time of the dump that removed_write would write for @removed and
 * @txn. */
void removed_measure(const struct removed *removed, const struct store_txn *txn,
		     struct removed_dump *ret);

/* Writes a dump to @fd that contains the pinset of @txn, and the saved pins that are missing from
 * that pinset. @abort may be NULL. Returns 0, -ECANCELED if another thread has set *abort, or
 * another -errno. */
int removed_write(const struct removed *removed, const struct store_txn *txn, int fd,
		  const atomic_bool *abort);
