/*
 * Detects that folders have vanished from the pinset within the last day, and have left no earlier
 * version from which users could bring them back. Only this peer's records still have them, so
 * health/problems says how to bring them back (store/versions/gone.h). removed_names.h reports the
 * removals that did leave versions.
 *
 * After a reset, it detects the versions that have not *returned*: the pinset has neither them nor
 * a version that covers them. Their folders usually exist, so each one gets a report of its own,
 * for as long as it has a record.
 *
 * Private to folders/. The caller owns the struct, which one thread at a time may use. Start with a
 * zeroed struct.
 */
#pragma once

#include "cluster/safety/dismissals.h"
#include "store/versions/gone.h"
#include "types/problem.h"

struct vanished {
	const struct dismissals *dismissals; /* What these cover does not count. It may be NULL. */
	struct gone gone;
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
 * for each version that has not returned. Call it once, after the last vanished_add. */
void vanished_report(struct vanished *vanished, int32_t versions_days, struct problems *problems);

/* Frees the lists, and zeroes @vanished. */
void vanished_deinit(struct vanished *vanished);
