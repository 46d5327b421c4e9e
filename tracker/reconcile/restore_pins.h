/*
 * A *restoration* gives Kubo back the pins that it has lost, for all that this peer keeps (keep.h).
 * Each round has one, and each garbage collection begins with one. It fetches nothing and hashes
 * nothing, so the blocks are protected long before the copies have been checked and count again.
 *
 * A kept CID that Kubo does not pin is one of these cases:
 *   - Kubo has had the copy, and still has its root block, which a collection would have deleted.
 *     The pin is restored as it was, even if the copy is damaged. The copy is first put in doubt
 *     (verified.h), so that it is checked before it counts or becomes a base.
 *   - Kubo has had the copy, and lacks its root, as in a new repository. The copy is marked as
 *     gone until a check has found it whole, so that no fetched part of it gets a pin.
 *   - Kubo may never have had all of it, as with a temporary pin. Only the restoration before a
 *     collection considers such a CID, and pins it if all blocks are there. The same applies to
 *     a version that was gone.
 *
 * If Kubo has lost the frame of a partial copy (partial_pin.h), the root gets the pin instead.
 *
 * Invariant: no attempt to pin or unpin a CID begins while a restoration works on it.
 *
 * Kubo's pins are in a Bloom filter (bloom.h). Among a million pins that Kubo still has, each
 * restoration overlooks a lost one with a probability of 1 in 3000. Call the functions on the
 * loop's thread.
 */
#pragma once

#include "tracker/core/keep.h"
#include "tracker/core/pin_state.h"
#include "util/list.h"

enum restoration_occasion {
	RESTORATION_IN_ROUND,
	RESTORATION_BEFORE_REQUESTED_GC,
	RESTORATION_BEFORE_AUTOMATIC_GC,
};

struct restoration;

/* Receives 0 if no kept CID is left without its pin, or else the first error with its reason. */
typedef void (*restore_pins_done_fn)(struct restoration *restoration, int status,
				     const struct err *e);

/* One restoration. The owner embeds it, and zeroes it before the first use. */
struct restoration {
	bool is_running;

	/* private */
	struct tracker *tracker;
	struct list link; /* in tracker_restorations.running */
	enum restoration_occasion occasion;
	restore_pins_done_fn done;
	const struct bloom *listed; /* Kubo's pins, by enum want */
	struct bloom *own_filter;   /* It is @listed if the restoration lists the pins by itself. */
	struct kubo_call *listing;
	enum want listed_kind; /* what @listing lists */
	uint64_t kubo_changes; /* kubo_monitor.n_changes at the start */
	enum keep_list list;   /* It is KEEP_LIST_NR when the search has ended. */
	struct keep_place place;
	struct list cases; /* the CIDs at which the restoration is working */
	unsigned n_cases;
	uint64_t n_restored;
	bool is_stopped; /* No further call may begin. */
	bool has_reported_loss;
	struct err error;
};

struct tracker_restorations {
	struct list running; /* struct restoration */
	/* The value of kubo_monitor.n_changes during the last restoration that has succeeded. */
	uint64_t kubo_changes;
};

/* Initializes the empty list. */
void restore_pins_init(struct tracker *tracker);

/* Starts @restoration. It borrows the filter @listed of Kubo's pins, or lists them if that is NULL.
 * @done never runs inside this function. */
void restore_pins_start(struct tracker *tracker, struct restoration *restoration,
			enum restoration_occasion occasion, const struct bloom *listed,
			restore_pins_done_fn done);

/* Makes a running @restoration end soon, with -ECANCELED. */
void restore_pins_cancel(struct restoration *restoration);

/* Does the next piece of work of each restoration. Call it after runtime_schedule, and once more
 * when the tracker has begun to close. */
void restore_pins_continue(struct tracker *tracker);
