/*
 * Detects that folders have vanished from the pinset within the last day, and have left no earlier
 * version from which users could bring them back. Only this peer's records still have them, so
 * health/problems says how to rewind. removed_names.h reports the removals that did leave versions.
 *
 * After a reset, it detects the versions that have not *returned*: the pinset has neither them nor
 * a version that covers them. Rewinding would undo the work of the other peers, so each one gets a
 * report of its own, for as long as it has a record.
 *
 * Private to folders/. The caller owns the struct, which one thread at a time may use. Start with a
 * zeroed struct.
 */
#pragma once

#include "cluster/safety/dismissals.h"
#include "store/versions/timeline.h"
#include "types/problem.h"

struct vanished {
	const struct dismissals *dismissals; /* What these cover does not count. It may be NULL. */
	size_t n;                            /* the number of folders that have vanished */
	struct buf names; /* the first few of their names, each with its terminating zero */
	/* The Unix time at which the first of them has vanished, and the latest time at which one
	 * of their last states has begun, in milliseconds. */
	int64_t first_ms, opened_ms;
	int64_t last_ms; /* the time at which the last of them has vanished */
	bool has_others; /* This peer still holds another folder. */
	struct unreturned *unreturned;
	size_t n_unreturned;
};

/* Looks at the records of one name. Returns 0 or -errno. */
int vanished_add(struct vanished *vanished, const struct store_txn *txn,
		 const struct timeline *timeline, int64_t now_ms);

/* Takes the versions that @pin covers as returned. Call it for each version in the pinset, after
 * the last vanished_add. Returns 0 or -ENOMEM. */
int vanished_note_pin(struct vanished *vanished, const struct pin *pin);

/* Adds a problem if more than two folders have vanished, or all that this peer has held, and one
 * for each version that has not returned. */
void vanished_report(const struct vanished *vanished, int32_t versions_days,
		     struct problems *problems);

/* Frees the lists, and zeroes @vanished. */
void vanished_deinit(struct vanished *vanished);
