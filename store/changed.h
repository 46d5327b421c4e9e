/*
 * A log of the pins that were recently changed or removed. An import needs this log. To import, a
 * user writes a dump (a pinset as text) to a file of the mount, which can take a while. Pins may
 * change meanwhile, and replacing the pinset by the dump would undo those changes. So the import
 * finds those changes in the log, and preserves them.
 *
 * Each change gets a serial, which is a number from the store's increasing counter. New pins are
 * not logged, because each new pin is stored with a serial from the same counter. Comparing serials
 * therefore shows which pins were added after a given moment.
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

/*
 * Logs that @txn changes or removes the existing pin with the binary CID @cid. The entry gets a new
 * serial.
 *
 * The function cannot fail. If it lacks memory or disk space for the entry, it empties the log
 * instead. changed_each then returns -EOVERFLOW when asked for the lost changes.
 */
void changed_note(struct store_txn *txn, const void *cid, size_t len);

/* Calls @fn, oldest first, for each logged change with a serial of at least @from. Changes that are
 * newer than the state which @txn reads are skipped. A CID can occur several times. @fn must not
 * write to the store. Returns 0, the first nonzero result of @fn, or -EOVERFLOW if the log does not
 * reach back to @from. */
int changed_each(const struct store_txn *txn, uint64_t from,
		 int (*fn)(void *arg, const struct cid *cid), void *arg);
