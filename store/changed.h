/*
 * A log of the pins that were recently changed or removed. An import uses it to avoid undoing
 * changes that were made while the user was still writing the dump to be imported.
 *
 * Each change gets a serial, which is a number from the store's increasing counter. New pins are
 * not logged, because the row of a new pin is numbered from the same counter. The row's serial
 * therefore already shows when the pin was added.
 *
 * The log is not persistent, and its size is limited: the oldest entries are dropped first.
 *
 * The store owns the log. The writer thread appends to it, and any thread may read it.
 */
#pragma once

#include <pthread.h>
#include <stdint.h>

#include "store/store.h"
#include "types/cid.h"
#include "util/spool.h"

/* The log of recent changes of one store. */
struct changed {
	pthread_mutex_t lock; /* guards the other fields */
	struct spool log;     /* the serial and the CID of each change, oldest first */
	size_t last;          /* offset of the last entry in @log */
	uint64_t forgotten;   /* serial of the newest change that was dropped */
};

/* Initializes the zeroed log @changed. Its temporary file is in @folder; that string must outlive
 * the log. */
void changed_init(struct changed *changed, const char *folder);

/* Frees the memory and the temporary file of the log. */
void changed_deinit(struct changed *changed);

/* Logs, under a new serial, that the existing pin with the binary CID @cid is changed or removed in
 * @txn. If there is no space for the entry, the whole log is dropped. */
void changed_note(struct store_txn *txn, const void *cid, size_t len);

/* Calls @fn, oldest first, for each logged change that is visible in @txn and has a serial of at
 * least @from. A CID can occur several times. @fn must not write to the store. Returns 0, the first
 * nonzero result of @fn, or -EOVERFLOW if the log does not reach back to @from. */
int changed_each(const struct store_txn *txn, uint64_t from,
		 int (*fn)(void *arg, const struct cid *cid), void *arg);
