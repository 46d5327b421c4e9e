#include "tracker/core/pin_state.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "store/versions/records.h"
#include "tracker/tracker_internal.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

/* ---- states and transitions ---- */

#define TO(state) (1u << PIN_STATE_##state)

/* Every state can lead to these: any pin can be queued again, and the result of an operation counts
 * if the pinset still requires it, even if a round has changed the state meanwhile. */
#define ALWAYS (TO(QUEUED) | TO(PINNED) | TO(SHARDED))

/* The states that can follow each state. */
static const unsigned transitions[PIN_STATE_NR] = {
	[PIN_STATE_QUEUED] = ALWAYS | TO(REMOTE) | TO(UNCHECKED) | TO(FAILED),
	[PIN_STATE_FAILED] = ALWAYS | TO(REMOTE) | TO(UNCHECKED) | TO(RETRYING),
	[PIN_STATE_RETRYING] = ALWAYS | TO(REMOTE) | TO(UNCHECKED) | TO(FAILED),
	/* Pinned content that moves to other peers always becomes a handover copy. A damaged copy
	 * is retried at once. */
	[PIN_STATE_PINNED] = ALWAYS | TO(UNCHECKED) | TO(MISSING) | TO(RETRYING),
	[PIN_STATE_MISSING] = ALWAYS | TO(REMOTE) | TO(UNCHECKED),
	[PIN_STATE_SHARDED] = ALWAYS | TO(REMOTE) | TO(UNCHECKED),
	/* Older releases stored some handover copies as remote pins with the flag `was_pinned`. */
	[PIN_STATE_REMOTE] = ALWAYS | TO(UNCHECKED),
	[PIN_STATE_UNCHECKED] = ALWAYS | TO(HANDOVER) | TO(RELEASED),
	[PIN_STATE_HANDOVER] = ALWAYS | TO(UNCHECKED) | TO(RELEASED),
	[PIN_STATE_RELEASED] = ALWAYS | TO(REMOTE) | TO(UNCHECKED),
	[PIN_STATE_UNKNOWN] = ALWAYS | TO(REMOTE) | TO(UNCHECKED),
};

enum pin_state pin_state_of(const struct status_row *row)
{
	switch (row->status) {
	case STATUS_PIN_QUEUED:
		return PIN_STATE_QUEUED;
	case STATUS_PIN_ERROR:
		return row->rank >= RANK_FAILED ? PIN_STATE_RETRYING : PIN_STATE_FAILED;
	case STATUS_PINNED:
		return PIN_STATE_PINNED;
	case STATUS_UNEXPECTEDLY_UNPINNED:
		return PIN_STATE_MISSING;
	case STATUS_SHARDED:
		return PIN_STATE_SHARDED;
	case STATUS_REMOTE:
		if (row->was_pinned && row->handover == HANDOVER_UNCHECKED)
			return PIN_STATE_UNCHECKED;
		if (row->was_pinned && row->handover == HANDOVER_COMPLETE)
			return PIN_STATE_HANDOVER;
		return row->handover == HANDOVER_RELEASED ? PIN_STATE_RELEASED : PIN_STATE_REMOTE;
	default:
		return PIN_STATE_UNKNOWN;
	}
}

bool pin_state_may_move(enum pin_state from, enum pin_state to)
{
	return from == to || (transitions[from] & 1u << to);
}

int pin_state_move(struct store_txn *txn, uint64_t serial, enum pin_state from,
		   const struct status_row *row)
{
	assert(pin_state_may_move(from, pin_state_of(row)));
	return status_put(txn, serial, row);
}

int pin_state_read(const struct store_txn *txn, uint64_t serial, struct pin_row *ret_pin,
		   struct status_row *ret_status)
{
	int r = pinset_row(txn, serial, ret_pin);

	return r < 0 ? r : status_get(txn, serial, ret_status);
}

int pin_state_forget_copy(struct store_txn *txn, const struct cid *cid)
{
	const int r = holes_del(txn, cid);

	return r < 0 ? r : checks_del(txn, cid);
}

int pin_state_adopt_upload(struct store_txn *txn, const struct cid *cid, enum want want)
{
	struct unpin_row row;

	/* The next start ends an entry that cannot be read now. */
	if (want != WANT_RECURSIVE || unpin_find(txn, cid, &row) < 0 || !unpin_is_temporary(&row))
		return 0;
	return unpin_del(txn, row.sequence);
}

bool tracker_pin_is_untried(const struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;

	return status_find(txn, cid, &status) == 0 && status.status == STATUS_PIN_QUEUED &&
	       !status.was_pinned;
}

/* ---- what is required of Kubo ---- */

static enum choice choice_of(const struct tracker *tracker, const struct pin *pin,
			     bool is_in_pinset)
{
	const struct tracker_events *events = &tracker->opt.events;

	return events->choice_of ? events->choice_of(events->arg, pin, is_in_pinset) : CHOICE_AUTO;
}

bool pin_state_is_declined(const struct tracker *tracker, const struct pin *pin, bool is_in_pinset)
{
	return choice_declines(choice_of(tracker, pin, is_in_pinset),
			       atomic_load(&tracker->standing));
}

enum want pin_state_want(const struct tracker *tracker, const struct pin_row *row, struct pin *pin)
{
	if (pinset_decode(row, pin, NULL) < 0)
		return WANT_NOTHING;
	if (pin->type == PIN_TYPE_META)
		return WANT_SHARDED;
	if (!choice_holds(choice_of(tracker, pin, true), atomic_load(&tracker->standing), pin,
			  &tracker->opt.self))
		return WANT_REMOTE;
	return pin->max_depth == PIN_DEPTH_DIRECT ? WANT_DIRECT : WANT_RECURSIVE;
}

bool pin_state_is_direct(const struct pin_row *row, struct pin *pin)
{
	return pinset_decode(row, pin, NULL) == 0 && pin->max_depth == PIN_DEPTH_DIRECT;
}

const char *tracker_unpin_refusal(const struct tracker *tracker)
{
	return tracker->opt.kubo_config->unpin_disable
		   ? "ipfs unpinning is disallowed by configuration on this peer"
		   : NULL;
}

/* ---- retries ---- */

int64_t pin_state_retry_delay_s(const struct tracker *tracker, uint32_t attempts)
{
	int64_t max_s = tracker->opt.pin_recover_interval_ms / 1000, delay_s = TRACKER_RETRY_MIN_S;

	if (max_s < 1)
		max_s = 1;
	while (attempts-- > 1 && delay_s < max_s)
		delay_s *= 2;
	return delay_s < max_s ? delay_s : max_s;
}

static uint8_t rank_of(const struct tracker *tracker, const struct status_row *row,
		       const struct pin_row *pin)
{
	const struct tracker_config *config = tracker->opt.config;
	int64_t age_ms = (clock_now_s() - pin->timestamp) * 1000;
	bool has_priority = (int64_t)row->attempts <= config->priority_pin_max_retries &&
			    age_ms <= config->priority_pin_max_age_ms;

	return (row->attempts > 0 ? RANK_FAILED : 0) | (has_priority ? 0 : RANK_LATE);
}

/* Stores @row without a planned retry. Its error text is copied, since it points into the store. */
static int requeue_row(struct store_txn *txn, uint64_t serial, enum pin_state from,
		       struct status_row *row)
{
	char error[STATUS_ERROR_MAX];

	row->error_len = row->error_len < sizeof(error) ? row->error_len : sizeof(error);
	memcpy(error, row->error, row->error_len);
	row->error = error;
	row->retry_s = 0;
	return pin_state_move(txn, serial, from, row);
}

static int requeue(struct store_txn *txn, const struct tracker *tracker, uint64_t serial,
		   enum requeue_place place)
{
	struct status_row row;
	struct pin_row pin;
	enum pin_state from;
	int r = pin_state_read(txn, serial, &pin, &row);

	if (r < 0)
		return r;
	from = pin_state_of(&row);
	row.was_pinned = status_was_pinned(&row);
	row.status = STATUS_PIN_QUEUED;
	if (place == REQUEUE_AS_USUAL)
		row.rank = rank_of(tracker, &row, &pin);
	else
		row.rank = place == REQUEUE_FIRST ? 0 : RANK_LATE;
	row.since_ns = clock_now_ns();
	if (place == REQUEUE_FIRST || row.attempts == 0)
		row.error_len = 0;
	return requeue_row(txn, serial, from, &row);
}

static bool is_kubo_up(struct tracker *tracker)
{
	bool is_up;

	pthread_mutex_lock(&tracker->lock);
	is_up = tracker->monitor.known.up;
	pthread_mutex_unlock(&tracker->lock);
	return is_up;
}

int pin_state_requeue(struct store_txn *txn, struct tracker *tracker, uint64_t serial,
		      enum requeue_place place)
{
	struct status_row status;
	struct pin_row pin;
	struct cid cid;
	int r = pin_state_read(txn, serial, &pin, &status);

	/* Kubo can tell now whether it has a CID whose unpin waits. So the CID becomes a handover
	 * copy, which is checked, even if it never had the status `pinned`. */
	if (r == 0 && pin_state_of(&status) == PIN_STATE_REMOTE && is_kubo_up(tracker) &&
	    cid_from_bytes(pin.cid, pin.cid_len, &cid, NULL) == 0)
		r = unpin_assume_pinned(txn, &cid);
	return r < 0 ? r : requeue(txn, tracker, serial, place);
}

int pin_state_retry(struct store_txn *txn, const struct tracker *tracker, uint64_t serial)
{
	struct status_row row;
	struct pin_row pin;
	enum pin_state from;
	int r = pin_state_read(txn, serial, &pin, &row);

	if (r < 0)
		return r;
	from = pin_state_of(&row);
	if (from == PIN_STATE_RETRYING)
		return 0;
	if (from != PIN_STATE_FAILED)
		return requeue(txn, tracker, serial, REQUEUE_AS_USUAL);
	row.rank = rank_of(tracker, &row, &pin) | RANK_FAILED;
	return requeue_row(txn, serial, from, &row);
}

/* ---- handover copies ---- */

bool pin_state_is_handover(const struct status_row *row)
{
	const enum pin_state state = pin_state_of(row);

	return state == PIN_STATE_UNCHECKED || state == PIN_STATE_HANDOVER;
}

enum handover_state tracker_handover_state(const struct status_row *row)
{
	switch (pin_state_of(row)) {
	case PIN_STATE_UNCHECKED:
		return HANDOVER_UNCHECKED;
	case PIN_STATE_HANDOVER:
		return HANDOVER_COMPLETE;
	case PIN_STATE_RELEASED:
		return HANDOVER_RELEASED;
	default:
		return HANDOVER_NONE;
	}
}

/*
 * Returns whether a choice has left Kubo a copy that the status of its pin no longer shows. Its
 * check record ends only with its unpin. There are two causes:
 * - A reset has lost the status of what can be the last copy.
 * - The pin has changed after the release, while a record postpones the unpin. That unpin needs
 *   another release, for which the collection that ends the record would not wait.
 */
static bool has_unlisted_copy(const struct tracker *tracker, const struct store_txn *txn,
			      const struct cid *cid)
{
	struct check_record record;

	return atomic_load(&tracker->has_chosen) && checks_get(txn, cid, &record) == 0 &&
	       !record.is_gone &&
	       (status_history_is_lost(txn) || records_of_cid(txn, cid).is_postponed);
}

bool pin_state_hides_copy(const struct tracker *tracker, const struct store_txn *txn,
			  const struct pin_row *row)
{
	struct status_row status;
	struct cid cid;

	return atomic_load(&tracker->has_chosen) &&
	       version_info_may_be_in(row->value, row->value_len) &&
	       cid_from_bytes(row->cid, row->cid_len, &cid, NULL) == 0 &&
	       has_unlisted_copy(tracker, txn, &cid) &&
	       status_get(txn, row->serial, &status) == 0 &&
	       pin_state_of(&status) == PIN_STATE_REMOTE;
}

/* A scrub finds copies by their status, so it may have missed one that gets its status only now. */
static int doubt_if_unscrubbed(struct store_txn *txn, const struct cid *cid)
{
	struct check_record record;
	struct scrub_record scrub;

	checks_get_scrub(txn, &scrub);
	if (checks_get(txn, cid, &record) < 0 || record.checked_ns >= scrub.began_ns)
		return 0;
	record.is_doubted = true;
	return checks_put(txn, cid, &record);
}

int pin_state_set_elsewhere(struct store_txn *txn, const struct tracker *tracker, uint64_t serial,
			    const struct cid *cid, enum want want, const struct status_row *old)
{
	struct status_row row = { .since_ns = clock_now_ns() };
	struct check_record record;
	struct partial_copy partial;
	struct unpin_row unpin;
	bool has_copy;
	int r;

	checks_get(txn, cid, &record);
	holes_get_copy(txn, cid, &partial);
	has_copy = status_was_pinned(old) || record.is_provisional || partial.is_surveyed ||
		   partial.has_root_pin || has_unlisted_copy(tracker, txn, cid);
	r = has_copy ? 0 : holes_del(txn, cid);
	if (r < 0)
		return r;
	if (want == WANT_SHARDED) {
		row.status = STATUS_SHARDED;
		r = has_copy ? unpin_add(txn, cid->bytes, cid->len, clock_now_ns()) : 0;
		return r < 0 ? r : pin_state_move(txn, serial, pin_state_of(old), &row);
	}
	r = unpin_find(txn, cid, &unpin);
	/* The CID was pinned again before its unpin, so Kubo still has what it had. If that is
	 * nothing, as far as this peer knows, the unpin waits until Kubo can be asked. */
	if (r == 0 && (has_copy || unpin_was_pinned(txn, cid))) {
		r = unpin_del(txn, unpin.sequence);
		has_copy = true;
	}
	if (r < 0 && r != -ENOENT)
		return r;
	r = has_copy && !status_was_pinned(old) ? doubt_if_unscrubbed(txn, cid) : 0;
	if (r < 0)
		return r;
	row.status = STATUS_REMOTE;
	row.was_pinned = has_copy;
	row.handover = has_copy ? HANDOVER_UNCHECKED : HANDOVER_NONE;
	return pin_state_move(txn, serial, pin_state_of(old), &row);
}

int tracker_assume_pinned(struct store_txn *txn, uint64_t serial)
{
	struct status_row row;
	enum pin_state from;
	const int r = status_get(txn, serial, &row);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	from = pin_state_of(&row);
	if (status_was_pinned(&row) || from == PIN_STATE_SHARDED || from == PIN_STATE_RELEASED)
		return 0;
	row.was_pinned = true;
	if (from == PIN_STATE_REMOTE)
		row.handover = HANDOVER_UNCHECKED;
	return pin_state_move(txn, serial, from, &row);
}

/* Moves a remote pin with the status @row to the state that @handover encodes. */
static int put_handover(struct store_txn *txn, uint64_t serial, struct status_row *row,
			uint8_t handover)
{
	const enum pin_state from = pin_state_of(row);

	if (handover == HANDOVER_RELEASED)
		row->was_pinned = false;
	row->handover = handover;
	row->attempts = 0;
	row->error_len = 0;
	return pin_state_move(txn, serial, from, row);
}

int tracker_release(struct store_txn *txn, uint64_t serial, const struct cid *cid, bool unpin)
{
	struct status_row row;
	int r = status_get(txn, serial, &row);

	if (r < 0 || !pin_state_is_handover(&row))
		return r == -ENOENT ? 0 : r;
	r = put_handover(txn, serial, &row, HANDOVER_RELEASED);
	if (r < 0)
		return r;
	return unpin ? unpin_add(txn, cid->bytes, cid->len, clock_now_ns())
		     : pin_state_forget_copy(txn, cid);
}

int tracker_reclaim(struct store_txn *txn, uint64_t serial)
{
	struct status_row row;
	int r = status_get(txn, serial, &row);

	if (r < 0 || pin_state_of(&row) != PIN_STATE_RELEASED)
		return r == -ENOENT ? 0 : r;
	return put_handover(txn, serial, &row, HANDOVER_NONE);
}

int pin_state_mark_unchecked(struct store_txn *txn, uint64_t serial)
{
	struct status_row row;
	int r = status_get(txn, serial, &row);

	if (r < 0 || row.status != STATUS_REMOTE || !row.was_pinned ||
	    row.handover == HANDOVER_UNCHECKED)
		return r == -ENOENT ? 0 : r;
	return put_handover(txn, serial, &row, HANDOVER_UNCHECKED);
}

int pin_state_mark_lost(struct store_txn *txn, uint64_t serial)
{
	const struct status_row missing = { .status = STATUS_UNEXPECTEDLY_UNPINNED,
					    .since_ns = clock_now_ns(),
					    .retry_s = clock_now_s(),
					    .error = TRACKER_MISSING,
					    .error_len = strlen(TRACKER_MISSING) };
	struct status_row old;
	int r = status_get(txn, serial, &old);

	if (r < 0 || old.status != STATUS_PINNED)
		return pin_state_mark_unchecked(txn, serial);
	r = pin_state_move(txn, serial, PIN_STATE_PINNED, &missing);
	return r < 0 ? r : 1;
}

int pin_state_record_check(struct store_txn *txn, uint64_t serial, const struct status_row *old,
			   enum status result, const char *error)
{
	struct status_row row = *old;

	if (result == STATUS_PINNED && pin_state_of(old) == PIN_STATE_HANDOVER)
		return 0;
	row.handover = result == STATUS_PINNED ? HANDOVER_COMPLETE : HANDOVER_UNCHECKED;
	row.attempts = result == STATUS_PIN_ERROR ? row.attempts + 1 : 0;
	if (row.attempts > 0)
		row.since_ns = clock_now_ns(); /* The delay of the next check counts from here. */
	row.error = error;
	row.error_len = strlen(error);
	return pin_state_move(txn, serial, pin_state_of(old), &row);
}

static int next_in_state(const struct store_txn *txn, uint8_t handover, uint64_t after,
			 uint64_t *ret_serial)
{
	struct status_place place = { .handover = handover, .serial = after };
	int r = status_next(txn, STATUS_REMOTE, &place);

	if (r < 0 || place.handover != handover)
		return r < 0 ? r : -ENOENT;
	*ret_serial = place.serial;
	return 0;
}

int pin_state_next_unchecked(const struct store_txn *txn, uint64_t after, uint64_t *ret_serial)
{
	return next_in_state(txn, HANDOVER_UNCHECKED, after, ret_serial);
}

int tracker_next_handover(const struct store_txn *txn, uint64_t after, uint64_t *ret_serial)
{
	uint64_t complete = UINT64_MAX, unchecked = UINT64_MAX;
	int r = next_in_state(txn, HANDOVER_COMPLETE, after, &complete);

	if (r == 0 || r == -ENOENT)
		r = next_in_state(txn, HANDOVER_UNCHECKED, after, &unchecked);
	if (r < 0 && r != -ENOENT)
		return r;
	if (complete == UINT64_MAX && unchecked == UINT64_MAX)
		return -ENOENT;
	*ret_serial = complete < unchecked ? complete : unchecked;
	return 0;
}
