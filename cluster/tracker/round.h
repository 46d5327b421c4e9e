/*
 * A round compares the whole pinset with the pins that Kubo has, and corrects the stored states. A
 * round runs at the start, when Kubo becomes available, when the pinset was replaced, on request,
 * and every pin_recover_interval; never two at a time. round.c lists the steps. Call the functions
 * on the loop's thread.
 *
 * A new *epoch* begins when Kubo becomes available or unavailable, and when the whole pinset is
 * replaced, which changes its *generation* number (store/store.h). A new epoch makes earlier
 * comparisons obsolete. So only a round that began in the current epoch can make round_has_surveyed
 * or tracker_kubo.compared become true.
 */
#pragma once

#include "cluster/tracker/pin_state.h"

struct round;

struct tracker_rounds {
	struct round *current; /* The running round, or NULL. */
	/* The CIDs that Kubo listed in the last complete round, or has pinned since. NULL until the
	 * first round is complete. */
	struct bloom *present;
	int64_t took_ms;  /* The duration of the last round. */
	int64_t ended_ms; /* The monotonic time at which the last round ended. */

	bool repeats;      /* Another round is to follow the running one. */
	bool is_deferred;  /* round_defer has requested a round that has not started yet. */
	bool next_retries; /* The next round also retries all failed pins and unpins. */
	/* The next round also queues each pin whose stored state contradicts tracker.no_copies, the
	 * setting that this peer is to hold no copies of content (round_adapt_next). */
	bool next_adapts;
	/* A round of this process has converted all kept copies from the format of older releases
	 * of pinfs (pin_state_mark_unchecked). A kept copy is content that Kubo still pins after
	 * its pin has moved to other peers. */
	bool old_kept_found;

	uint64_t generation;    /* The store's generation of the pinset, as last seen. */
	uint64_t n_generations; /* How many generations the tracker has seen; at least 1. */
	/* The last epoch in which round_has_surveyed became true; 0 if there is none. */
	uint64_t surveyed_epoch;
};

/* Initializes the rounds for a store whose pinset has the given @generation. */
void round_init(struct tracker *tracker, uint64_t generation);

/* Cancels the running round's call to Kubo, so that a closing tracker need not wait for it. */
void round_stop(struct tracker *tracker);

/* Frees the filter of Kubo's pins. No round may be running. */
void round_deinit(struct tracker *tracker);

/* Starts a round. If a round is running, the new round normally follows it. But if the running
 * round is from an earlier epoch and has not begun to list Kubo's pins, it is restarted instead.
 * This function does not request a retry of failed pins; call tracker_round (tracker.h) for a round
 * that includes one. */
void round_request(struct tracker *tracker);

/* Requests a round that is not urgent, which round_start_deferred starts after a pause. */
void round_defer(struct tracker *tracker);

/* Starts the round that round_defer has requested, once the pause since the last round is over. The
 * pause grows with the duration of a round, so that large pinsets cost little. */
void round_start_deferred(struct tracker *tracker);

/* Makes the next round adapt the stored states to tracker.no_copies, which is true if this peer is
 * to hold no copies of content. The round queues each pin whose state contradicts that setting. For
 * example, a pin for all peers must change from `pinned` to `remote` when no_copies is turned
 * on. */
void round_adapt_next(struct tracker *tracker);

/* Records the store's @generation of the pinset. A different generation begins a new epoch. */
void round_note_generation(struct tracker *tracker, uint64_t generation);

/* Adds a CID that Kubo has just pinned to the Bloom filter tracker_rounds.present, if that filter
 * exists. @want distinguishes recursive from direct pins. */
void round_note_pinned(struct tracker *tracker, enum want want, const struct cid *cid);

/*
 * Returns whether a round of the current epoch has listed Kubo's pins. Until then, only pins with
 * the highest priority (rank 0) start, because the list may show that Kubo has most of the others
 * already.
 *
 * Also returns true if a round of the current epoch has failed although Kubo was available. The
 * other pins then start without the list, and the tracker asks Kubo about each of them.
 */
bool round_has_surveyed(const struct tracker *tracker);
