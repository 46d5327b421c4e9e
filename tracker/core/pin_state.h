/*
 * The stored state of each pin on this peer. The tracker changes a state only with pin_state_move,
 * which asserts that the table of transitions in pin_state.c allows the change. The store itself
 * queues a pin whenever the pin is added or changed.
 *
 * When a pin is reallocated to other peers, its content remains pinned here as a *handover copy*
 * until these peers have pinned it (cluster/replicas/handover.c asks them). The copy is also kept
 * while the pin is allocated to no peer, which can happen after the import of a dump.
 *
 * A *check* asks Kubo whether a handover copy is still pinned. Each new handover copy is checked,
 * and the check is repeated when another peer or program that shares this Kubo may have unpinned
 * the CID. If Kubo has lost the pin, the tracker tries to pin the CID again. If that fails because
 * Kubo does not find all of the content, the copy is *released*: this peer gives it up. A check
 * that was cancelled to let other pins run is repeated.
 *
 * The module keeps nothing in memory. Functions that take a writable transaction run on the
 * writer's thread, and return 0 or an error of the store. Any thread may call the other functions.
 */
#pragma once

#include "store/pinset.h"
#include "tracker/tracker.h"
#include "util/timer.h"

/* The delay in seconds between the first failure of a pin and its retry. */
#define TRACKER_RETRY_MIN_S (timer_ms("pin_retry", 10000) / 1000)
/* The error text of a pin with the status unexpectedly_unpinned. */
#define TRACKER_MISSING "the item should be pinned but it is not"

/* What the pinset requires of this peer's Kubo for a CID. */
enum want {
	WANT_NOTHING, /* The CID is not in the pinset, or its pin is unreadable. */
	WANT_REMOTE,  /* The pin is allocated to other peers, or to none. */
	/* The pin is a meta pin (PIN_TYPE_META): its content is split into shards, which have pins
	 * of their own. */
	WANT_SHARDED,
	WANT_RECURSIVE, /* Kubo must pin the whole DAG. */
	WANT_DIRECT     /* Kubo must pin only the root block. */
};

/* Returns whether this peer's Kubo must pin the CID. */
static inline bool want_is_here(enum want want)
{
	return want == WANT_RECURSIVE || want == WANT_DIRECT;
}

/* The state of a pin. It is stored as a combination of the fields `status`, `rank`, `handover` and
 * `was_pinned` of struct status_row. */
enum pin_state {
	PIN_STATE_QUEUED,   /* The pin waits for an attempt, or the attempt is running. */
	PIN_STATE_FAILED,   /* The last attempt has failed, and the retry is not due yet. */
	PIN_STATE_RETRYING, /* The retry is due or running. Users still see pin_error. */
	/* Kubo has pinned the content, and pinfs has synced the disk of Kubo's repository. */
	PIN_STATE_PINNED,
	PIN_STATE_MISSING,   /* The content was pinned, but Kubo has lost the pin. */
	PIN_STATE_SHARDED,   /* The pin only describes shards, so Kubo pins nothing for it. */
	PIN_STATE_REMOTE,    /* The pin is for other peers, and no copy is kept here. */
	PIN_STATE_UNCHECKED, /* The pin is for other peers, and the handover copy awaits a check. */
	PIN_STATE_HANDOVER,  /* The pin is for other peers, and Kubo has the handover copy. */
	PIN_STATE_RELEASED,  /* The pin is for other peers, and the copy is or will be unpinned. */
	PIN_STATE_UNKNOWN,   /* The row has a status that the tracker never stores. */
	PIN_STATE_NR
};

/* Returns the state that @row encodes. */
enum pin_state pin_state_of(const struct status_row *row);

/* Returns whether the table of transitions allows the move. Staying in a state is
 * always allowed. */
bool pin_state_may_move(enum pin_state from, enum pin_state to);

/* Stores @row as the new status of the pin @serial. @from is the pin's present state, which the
 * caller must have read in @txn. Aborts if the table of transitions forbids the move from @from to
 * the state of @row. */
int pin_state_move(struct store_txn *txn, uint64_t serial, enum pin_state from,
		   const struct status_row *row);

/* Reads a pin and its status. Returns 0, -ENOENT if the pin was removed, or an error of
 * the store. */
int pin_state_read(const struct store_txn *txn, uint64_t serial, struct pin_row *ret_pin,
		   struct status_row *ret_status);

/* Deletes the check record and the holes of a copy that this peer no longer has. */
int pin_state_forget_copy(struct store_txn *txn, const struct cid *cid);

/* Deletes the entry of an upload of @cid (cluster/pins/uploads.h) from the list of unpins, if there
 * is one. Call it when a pin that requires @want gets the status pinned, or a partial copy. */
int pin_state_adopt_upload(struct store_txn *txn, const struct cid *cid, enum want want);

/* Returns what the pin in @row requires of this peer's Kubo. Decodes the pin into @pin, which the
 * caller has initialized. */
enum want pin_state_want(const struct tracker *tracker, const struct pin_row *row, struct pin *pin);

/* Returns whether this peer wants no copy of @pin, so that it fetches none to hand it over.
 * @is_in_pinset is passed to tracker_events.choice_of. */
bool pin_state_is_declined(const struct tracker *tracker, const struct pin *pin, bool is_in_pinset);

/* Returns whether the pin in @row is a direct pin, whichever peers it is allocated to. Decodes the
 * pin into @pin, which the caller has initialized. */
bool pin_state_is_direct(const struct pin_row *row, struct pin *pin);

/* ---- retries ---- */

/* Returns the delay of the retry after @attempts failures. It starts at TRACKER_RETRY_MIN_S, and
 * doubles with each further failure, up to pin_recover_interval. */
int64_t pin_state_retry_delay_s(const struct tracker *tracker, uint32_t attempts);

/* Where a pin is queued again. */
enum requeue_place {
	REQUEUE_FIRST,    /* It gets the highest priority. */
	REQUEUE_AS_NEW,   /* It joins the first attempts, like an imported pin. */
	REQUEUE_AS_USUAL, /* Its age and its number of attempts determine its priority. */
};

/* Queues the pin @serial at @place, in any present state. */
int pin_state_requeue(struct store_txn *txn, struct tracker *tracker, uint64_t serial,
		      enum requeue_place place);

/* Makes the next attempt of a pin due. A failed pin keeps its status and error text until that
 * attempt ends; any other pin is queued. */
int pin_state_retry(struct store_txn *txn, const struct tracker *tracker, uint64_t serial);

/* Records that Kubo lacks the pin @serial: a pinned pin becomes missing, and a handover copy
 * unchecked. Returns 1 if users see another status now, 0 if not, or an error of the store. */
int pin_state_mark_lost(struct store_txn *txn, uint64_t serial);

/* ---- handover copies ---- */

/* Returns whether @row is the status of a handover copy, checked or not. */
bool pin_state_is_handover(const struct status_row *row);

/*
 * Stores the status of a pin that this Kubo need not pin: `remote` if @want is WANT_REMOTE, or
 * `sharded` if @want is WANT_SHARDED. @old is the pin's stored status. Do not call the function if
 * @old has the new status already. If the store shows that Kubo still has @cid pinned from before,
 * the function also does this:
 *   - For WANT_REMOTE, it records the content as a handover copy.
 *   - For WANT_SHARDED, it queues the unpin of @cid.
 */
int pin_state_set_elsewhere(struct store_txn *txn, const struct tracker *tracker, uint64_t serial,
			    const struct cid *cid, enum want want, const struct status_row *old);

/* Returns whether the remote version in @row would become a handover copy if it were queued. That
 * concerns copies which have lost their status before the first choice of this peer. */
bool pin_state_hides_copy(const struct tracker *tracker, const struct store_txn *txn,
			  const struct pin_row *row);

/* Moves a handover copy that Kubo may have lost to PIN_STATE_UNCHECKED, so that it is checked
 * again. Older releases of pinfs stored some handover copies as PIN_STATE_REMOTE with the flag
 * `was_pinned`; such a copy is moved too. Does nothing if the pin has no handover copy. */
int pin_state_mark_unchecked(struct store_txn *txn, uint64_t serial);

/* Stores the @result of a check of a handover copy. @old is the pin's stored status. The result
 * STATUS_PINNED confirms the copy. Any other result leaves it unchecked, and STATUS_PIN_ERROR also
 * delays the next check. */
int pin_state_record_check(struct store_txn *txn, uint64_t serial, const struct status_row *old,
			   enum status result, const char *error);

/* Finds the unchecked copy with the lowest serial above @after. Returns 0, -ENOENT if there is
 * none, or an error of the store. */
int pin_state_next_unchecked(const struct store_txn *txn, uint64_t after, uint64_t *ret_serial);
