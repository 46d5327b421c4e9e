/*
 * The folders of files/ as they were at a given time, which files/~versions shows. The state of a
 * name comes from this peer's records, since no other machine can forge them. If no record covers
 * the time, it comes from the versions in the pinset (timeline.h).
 *
 * Times are Unix times in milliseconds. Any thread may call these functions. Those without a
 * parameter @folder read the whole pinset, so they must not run on an event loop.
 */
#pragma once

#include <stdatomic.h>

#include "store/versions/timeline.h"
#include "util/spool.h"

/* Receives a version of the name @folder. Concurrent versions come one after the other, and
 * @is_first marks the one that has opened last. A result other than 0 ends the iteration. */
typedef int (*past_version_fn)(void *arg, const char *folder, const struct pin *pin, bool is_first);

/* Calls @each for the versions that the name @folder had at @time_ms. Returns 0, the result of
 * @each, or -errno. */
int past_each_of(const struct store_txn *txn, const char *folder, int64_t time_ms,
		 past_version_fn each, void *arg);

/* Does the same for all names. Returns -ECANCELED once another thread has set *@abort. */
int past_each(const struct store_txn *txn, int64_t time_ms, const atomic_bool *abort,
	      past_version_fn each, void *arg);

/* Appends an int64_t to @ret for the times at which something has changed, in ascending order. Each
 * known state of each name is shown at one of them, and so is the moment before each removal.
 * Changes that are more than an hour older than @now_ms share full hours. Returns 0 or -errno. */
int past_times(const struct store_txn *txn, int64_t now_ms, const atomic_bool *abort,
	       struct buf *ret);

enum past_change_kind {
	PAST_ADDED,
	PAST_OLDEST, /* The name existed before, but this peer knows no older state. */
	PAST_CHANGED,
	PAST_REMOVED,
	PAST_SET_BACK, /* An earlier state has replaced the state of the name. */
	PAST_RESTORED, /* A removed name has returned with an earlier state. */
};

/* The step from one known state of a name to the next. It includes the changes whose own states are
 * no longer kept. */
struct past_change {
	const char *folder;
	enum past_change_kind kind;
	/* The name has its old state until just before @time_ms, and the new one at @complete_ms.
	 */
	int64_t time_ms, complete_ms;
	int64_t previous_ms;        /* @time_ms of the name's previous change, or INT64_MIN */
	const struct pin *pin;      /* the new version, or the removed one */
	uint64_t size_before, size; /* see version_info.size; 0 where the name does not exist */
};

/* Receives a change, which is valid during the call. Returns 0, or -errno to end the iteration. */
typedef int (*past_change_fn)(void *arg, const struct past_change *change);

/* Calls @each for the changes of one name after the other, the oldest change of a name first. New
 * options or holders are no change. Reads no content. Returns 0 or -errno. */
int past_changes(const struct store_txn *txn, const atomic_bool *abort, past_change_fn each,
		 void *arg);

/*
 * Appends the dump whose import sets all folders back to @time_ms. It has:
 * - the present ordinary pins, except those that have taken the name of a folder since then;
 * - the versions of past_each, as present versions without an expiry;
 * - the present version of each folder that existed at that time, but whose state is unknown.
 *
 * Returns 0 or -errno.
 */
int past_dump(const struct store_txn *txn, int64_t time_ms, const atomic_bool *abort,
	      struct spool *out);
