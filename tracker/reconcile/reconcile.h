/*
 * Reconciles the store with Kubo, in *rounds*. A round compares the whole pinset with the pins that
 * Kubo has, and corrects the state that the store records for each pin. A round runs when the
 * tracker starts, when Kubo becomes available, when the pinset was replaced, on request, and every
 * pin_recover_interval; never two at a time. reconcile.c lists the steps. Call the functions on the
 * loop's thread.
 *
 * Time is divided into numbered *epochs*. A new epoch begins in two cases:
 *   - Kubo becomes available or unavailable.
 *   - The whole pinset is replaced. The store then gives the pinset a new *generation* number.
 * A new epoch makes earlier comparisons obsolete. So only a round that began in the current epoch
 * can record that Kubo's pins were listed (reconcile_has_surveyed) or compared
 * (tracker_kubo.compared).
 */
#pragma once

#include "tracker/core/pin_state.h"

struct round;

struct tracker_reconciler {
	struct round *current; /* The running round, or NULL. */
	/* The CIDs that Kubo listed in the last complete round, or has pinned since. NULL until the
	 * first round is complete. */
	struct bloom *present;
	int64_t took_ms;  /* The duration of the last round. */
	int64_t ended_ms; /* The monotonic time at which the last round ended. */

	bool repeats;      /* Another round is to follow the running one. */
	bool is_deferred;  /* reconcile_defer has requested a round that has not started yet. */
	bool next_retries; /* The next round also retries all failed pins and unpins. */
	/* The next round also adapts the stored states to the standing and the choices.
	 * reconcile_adapt_next sets this flag, and explains the adaptation. */
	bool next_adapts;
	/* A handover copy is content that Kubo still pins after its pin has moved to other peers.
	 * Older releases of pinfs stored some handover copies in another format. This flag is true
	 * once a round has converted all of them. Later rounds then skip the conversion, until
	 * pinfs restarts. */
	bool old_handovers_found;

	uint64_t generation;    /* The store's generation of the pinset, as last seen. */
	uint64_t n_generations; /* How many generations the tracker has seen; at least 1. */
	/* The number of the last epoch in which reconcile_has_surveyed became true; 0 if none. */
	uint64_t surveyed_epoch;
};

/* Initializes the rounds for a store whose pinset has the given @generation. */
void reconcile_init(struct tracker *tracker, uint64_t generation);

/* Cancels the running round's call to Kubo, so that a closing tracker need not wait for it. */
void reconcile_stop(struct tracker *tracker);

/* Frees the filter of Kubo's pins. No round may be running. */
void reconcile_deinit(struct tracker *tracker);

/* Starts a round. If a round is running, the new round normally follows it. But if the running
 * round is from an earlier epoch and has not begun to list Kubo's pins, it is restarted instead.
 * This function does not request a retry of failed pins; call tracker_reconcile (tracker.h) for a
 * round that includes one. */
void reconcile_request(struct tracker *tracker);

/* Requests a round like tracker_reconcile. That round writes nothing unless it finds work. */
void reconcile_request_periodic(struct tracker *tracker);

/* Requests a round that is not urgent, which reconcile_start_deferred starts after a pause. */
void reconcile_defer(struct tracker *tracker);

/* Starts the round that reconcile_defer has requested, once the pause since the last round is over.
 * The longer the last round took, the longer the pause is. This keeps a peer with a large pinset
 * from spending much of its time on rounds. */
void reconcile_start_deferred(struct tracker *tracker);

/* Makes the next round adapt the stored states to this peer's standing and choices. The round
 * queues each pin whose state contradicts them. For example, a pin must change from `pinned` to
 * `remote` after the choice `no`. */
void reconcile_adapt_next(struct tracker *tracker);

/* Records the store's @generation of the pinset. A different generation begins a new epoch. */
void reconcile_note_generation(struct tracker *tracker, uint64_t generation);

/* Adds a CID that Kubo has just pinned to the Bloom filter tracker_reconciler.present, if that
 * filter exists. @want distinguishes recursive from direct pins. */
void reconcile_note_pinned(struct tracker *tracker, enum want want, const struct cid *cid);

/*
 * Returns whether a round of the current epoch has listed Kubo's pins. Until then, the tracker
 * starts only the queued pins with the highest priority (status_row.rank is 0). The other pins wait
 * for the list, because a pin that is on the list needs no call to Kubo of its own.
 *
 * Also returns true if a round of the current epoch has failed although Kubo was available. The
 * other pins then start without the list, and the tracker asks Kubo about each of them.
 */
bool reconcile_has_surveyed(const struct tracker *tracker);

/* Returns whether a round is running. */
bool reconcile_is_running(const struct tracker *tracker);

/* Returns whether no round is running, and the last one has been over for @least_ms plus @factor
 * times its duration. */
bool reconcile_has_rested(const struct tracker *tracker, int64_t least_ms, int64_t factor);
