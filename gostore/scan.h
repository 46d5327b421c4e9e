/*
 * Finds the live entry of each key in a store: its newest version, unless that is a deletion. A
 * reader (readers.h) is a function that parses the store's files, and reports each entry to the
 * scan. The files contain many versions of a key in any order, so the scan runs the reader twice:
 * 1. In the first pass, the scan finds out which entries are live. It numbers the entries as they
 *    arrive, and records for each its number, its version and a hash of its key, but not its value.
 * 2. In the second pass, the scan asks the reader for the values of the live entries.
 *
 * To salvage means to skip damaged data with a warning in place of failing. One thread uses a scan,
 * which exists only during scan_run or scan_once. Private to gostore/.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "gostore/bytes.h"
#include "util/err.h"
#include "util/path.h"

struct scan;

/* Which keys a scan looks for, and the callbacks that receive them. */
struct scan_query {
	const char *folder;
	/* The scan ignores keys that lack this prefix or this suffix. */
	const char *prefix, *suffix;
	/* True if the value of a key never changes and no key is deleted, as with CRDT blocks. All
	 * versions of a key are then equal, so with @salvage the scan may use any version that is
	 * readable. */
	bool constant;
	bool salvage; /* true to skip damaged data instead of failing */
	/* Receives the progress in percent. May be NULL. */
	void (*progress)(void *arg, unsigned percent);
	void *progress_arg;
	/* Receives each live key with its value in scan_run. A negative result stops the scan. */
	int (*fn)(void *arg, struct span key, struct span value);
	/* Receives each key in scan_once. It must be NULL for scan_run. */
	int (*key_fn)(void *arg, struct span key);
	void *arg; /* passed to @fn and @key_fn */
};

/* Reports all entries of the store with scan_entry, in the same order in each pass. Returns 0 or
 * -errno. */
typedef int (*scan_reader)(struct scan *scan, struct err *e);

/* Runs both passes with @read, and calls @query->fn for each live key. With @query->salvage, counts
 * the damaged places that were skipped, and adds that count to *@ret_damages. Returns 0, or -errno:
 * -EBADMSG for damage, or -EBUSY if the store has changed between the passes. */
int scan_run(const struct scan_query *query, scan_reader read, uint64_t *ret_damages,
	     struct err *e);

/* Runs a single pass with @read. Calls @query->key_fn for every entry whose key matches the query,
 * including old versions and deletions. A negative result of the callback ends the reading, and is
 * returned. */
int scan_once(const struct scan_query *query, scan_reader read, struct err *e);

/* ---- for readers ---- */

/* Returns the folder of the store. */
const char *scan_folder(const struct scan *scan);

/* Returns scan_query.arg of the query with which the scan was started. */
void *scan_arg(const struct scan *scan);

/* Returns whether damaged data is to be skipped. */
bool scan_salvages(const struct scan *scan);

/* Maps the file @name of the store into memory. Returns 0, or -errno with a message. */
int scan_open(struct scan *scan, const char *name, struct span *ret, struct err *e);

/* Unmaps a file of scan_open, and empties the span. Accepts an empty span. */
void scan_close(struct span *file);

/* The properties of a reported entry. */
enum scan_flags {
	SCAN_DELETED = 1, /* from this version on, the key does not exist */
	/* The entry duplicates another one with the same key and version, as when Badger has moved
	 * a value to another file. The duplicate is used only if the original is live and its value
	 * is unreadable. */
	SCAN_COPY = 2,
	SCAN_UNREADABLE = 4, /* The key is known, but its value cannot be read. */
};

/* Returns whether @key matches the query. Other keys need not be reported. */
bool scan_wants(const struct scan *scan, struct span key);

/* Reports an entry, with @flags from enum scan_flags. The highest @version of a key wins, and among
 * equal versions the later report. Returns 1 if the reader must call scan_value next; @key must
 * stay valid until that call returns. Returns 0 if the value is not needed, or -errno. */
int scan_entry(struct scan *scan, struct span key, uint64_t version, unsigned flags);

/*
 * Passes the value that scan_entry has asked for to the callback of the query, and returns the
 * callback's result.
 *
 * There is one exception: if the first pass has found a live entry without a readable value, and
 * the scan is not salvaging, this function skips the callback and returns 0. Such a scan is bound
 * to fail. It runs the second pass just to find the name of the damaged file for the error message.
 */
int scan_value(struct scan *scan, struct span value);

/* Returns whether the entry just reported is live, but neither it nor a duplicate (SCAN_COPY) has a
 * readable value. The reader can then name the damaged file with scan_damaged. */
bool scan_is_lost(const struct scan *scan);

/* Calls @fn for each entry of the folder @name of the store, which is "." for the store's own
 * folder. Returns 0, the error of @fn, or another -errno. A folder that the disk fails to list is
 * reported with scan_damaged, so that a salvage continues with the entries that @fn has received.
 */
int scan_list(struct scan *scan, const char *name, path_entry_fn fn, void *arg, struct err *e);

/* Reports damage in @file. Returns -EBADMSG with a message that names the file. When salvaging,
 * logs a warning and returns 0, and the reader continues after the damage. */
int scan_damaged(struct scan *scan, struct err *e, const char *file, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
