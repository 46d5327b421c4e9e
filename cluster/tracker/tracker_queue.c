/*
 * Chooses the next operations. The lanes of tracker_lanes.c limit their number:
 *
 *   - First attempts of pins, the newest and the oldest in turns: those that were requested on this
 *     peer (rank 0), then those from an import or another member (rank 1). The latter wait until a
 *     round has compared the pinset with Kubo, which may have most of them already.
 *   - While some of them wait for content: the others, from the oldest to the newest, if Kubo has
 *     their first blocks.
 *   - Pins that have failed take turns: first those with up to priority_pin_max_retries attempts
 *     that are younger than priority_pin_max_age (rank 2), then all others (rank 3).
 *   - Unpins, and checks of copies.
 *
 * Only CIDs in the list of unpins are unpinned: 0.5 s after the removal, unless they have been
 * pinned again. While this peer lacks changes of other members, which can have pinned them again,
 * unpins wait for up to 10 minutes. If an unfinished pin names the CID in pin_update, the content
 * stays until that pin has its own, which may share most blocks.
 */
#include "cluster/tracker/tracker_internal.h"

#include <assert.h>
#include <stdlib.h>

#include "types/hash.h"
#include "types/version_info.h"
#include "util/clock.h"
#include "util/order.h"

#define UNPINS_AT_ONCE 256 /* entries per call, so that other work can run in between */
#define WALK_PINS 5000     /* per step of a walk over the unfinished pins */
#define WALK_MS 100        /* between two steps */
#define UPDATES_MAX 65536  /* CIDs; the content of further ones is not protected */

/* Whether a call for this CID is running, or a cancelled one, which Kubo may still process. */
static bool is_called(struct tracker *t, const struct cid *cid)
{
	list_each_entry (struct op, op, &t->calling, link)
		if (cid_equal(&op->cid, cid))
			return true;
	return false;
}

/* ---- pins ---- */

/* Starts the operation of a queued pin. False: those after it cannot start, too. */
static bool start_pin(struct tracker *t, const struct pin_row *row, const struct status_row *status,
		      enum lane lane)
{
	enum want want = tracker_want(t, row, &t->pin);
	struct version_info version;
	struct op *op;

	if (!want_is_here(want)) {
		tracker_decide(t, row, want);
		return true;
	}
	if (!t->known.up || (status->rank > 0 && !t->surveyed))
		return false;
	op = op_new(t, OP_PIN, row->serial, row->cid, row->cid_len);
	if (!op)
		return false;
	if (is_called(t, &op->cid)) {
		/* the CID is being unpinned, and the end of the unpin schedules the pin */
		op_free(op);
		return true;
	}
	op->want = want;
	if (want == WANT_RECURSIVE)
		cid_copy(&op->update, &t->pin.pin_update);
	version_info_read(&t->pin, &version);
	op->is_made_here = peerid_equal(&version.writer, &t->opt.self);
	op->lane = lane;
	op->failed = status->status == STATUS_PIN_ERROR;
	op->attempts = status->attempts;
	tracker_room_describe(op, &t->pin);
	if (tracker_room_must_wait(op))
		op_free(op);
	else
		op_start(op);
	return true;
}

static bool start_serial(struct tracker *t, const struct store_txn *txn, enum status list,
			 uint64_t serial, enum lane lane)
{
	struct status_row status;
	struct pin_row row;

	if (tracker_find_op(t, false, serial) ||
	    tracker_read_rows(txn, serial, &row, &status) < 0 || status.status != list)
		return true;
	return start_pin(t, &row, &status, lane);
}

/* Starts first attempts from both ends of the queue in turns, so that the newest pin does not wait
 * for all others, nor the oldest. */
static void start_first(struct tracker *t, const struct store_txn *txn, uint8_t rank)
{
	struct status_place oldest = { .rank = rank };
	struct status_place newest = { .rank = rank, .serial = UINT64_MAX };
	int r = 0;

	while (r == 0 && tracker_has_room(t, LANE_FIRST)) {
		struct status_place *place = t->oldest_next ? &oldest : &newest;

		r = t->oldest_next ? status_next(txn, STATUS_PIN_QUEUED, place)
				   : status_before(txn, STATUS_PIN_QUEUED, place);
		t->oldest_next = !t->oldest_next;
		if (r == 0 && (place->rank != rank || oldest.serial > newest.serial ||
			       !start_serial(t, txn, STATUS_PIN_QUEUED, place->serial, LANE_FIRST)))
			return;
	}
}

/* Starts pins of a list, from @place on, while there is room. True: the list has ended. */
static bool start_list(struct tracker *t, const struct store_txn *txn, enum status list,
		       struct status_place *place, enum lane lane)
{
	while (tracker_has_room(t, lane)) {
		struct status_place next = *place;

		if (status_next(txn, list, &next) < 0 || next.rank > place->rank)
			return true;
		if (!start_serial(t, txn, list, next.serial, lane))
			return false;
		*place = next;
	}
	return false;
}

/* ---- CIDs that unfinished pins have in pin_update ---- */

static void add_update(struct tracker *t, const struct store_txn *txn, uint64_t serial)
{
	const struct cid *from = &t->pin.pin_update;
	struct buf *found = &t->updates.found;
	struct pin_row row;
	uint64_t hash;

	if (pinset_row(txn, serial, &row) < 0 || pinset_decode(&row, &t->pin, NULL) < 0 ||
	    !cid_defined(from) || found->len >= UPDATES_MAX * sizeof(hash))
		return;
	hash = hash_short(from->bytes, from->len);
	buf_append(found, &hash, sizeof(hash));
}

/* A step of the walk over the unfinished pins, of which there can be many. */
static void find_updates(struct tracker *t, const struct store_txn *txn)
{
	static const enum status unfinished[] = { STATUS_PIN_QUEUED, STATUS_PIN_ERROR };
	struct tracker_updates *x = &t->updates;
	struct buf old = x->known;

	if (x->begun == 0)
		x->begun = store_info(txn)->next_serial;
	for (unsigned i = 0; i < WALK_PINS; i++) {
		if (status_next(txn, unfinished[x->list], &x->place) == 0) {
			add_update(t, txn, x->place.serial);
			continue;
		}
		x->place = (struct status_place){ 0 };
		if (++x->list < ARRAY_LEN(unfinished))
			continue;
		x->known = x->found;
		x->found = old;
		buf_reset(&x->found);
		if (x->known.len > 0)
			qsort(x->known.data, x->known.len / sizeof(uint64_t), sizeof(uint64_t),
			      uint64_compare);
		x->before = x->begun;
		x->begun = x->list = 0;
		return;
	}
}

/* Known after a walk that began after the unpin was requested. */
bool tracker_awaits_update(struct tracker *t, const struct store_txn *txn,
			   const struct unpin_row *unpin)
{
	struct tracker_updates *x = &t->updates;
	uint64_t hash = hash_short(unpin->cid.bytes, unpin->cid.len);
	int64_t now = clock_mono_ms();

	if (x->next_ms <= now) {
		x->next_ms = now + WALK_MS;
		find_updates(t, txn);
	}
	return unpin->sequence >= x->before ||
	       (x->known.len > 0 && bsearch(&hash, x->known.data, x->known.len / sizeof(hash),
					    sizeof(hash), uint64_compare));
}

/* ---- unpins ---- */

static void start_unpin(struct tracker *t, const struct store_txn *txn, const struct unpin_row *row)
{
	enum want want = WANT_NOTHING; /* what the pinset requires of the CID now */
	struct pin_row pin;
	struct op *op;

	if (pinset_find(txn, &row->cid, &pin) == 0)
		want = tracker_want(t, &pin, &t->pin);
	if (!tracker_may_unpin(t, txn, want, &row->cid) ||
	    (want == WANT_NOTHING && row->due_ns != UNPIN_RELEASED_NS &&
	     tracker_awaits_update(t, txn, row)))
		return;
	op = op_new(t, OP_UNPIN, row->sequence, row->cid.bytes, row->cid.len);
	if (!op)
		return;
	op->want = want;
	if (op->want == WANT_RECURSIVE) {
		op_finish(op, STATUS_UNPINNED, NULL);
		return;
	}
	/* The CID was pinned again, as a direct pin: Kubo refuses it beside the recursive one. */
	op->again = op->want == WANT_DIRECT;
	tracker_publish(t, &op->cid, 0, STATUS_UNPINNING, NULL);
	op_start(op);
}

/* A due time that is farther away than any delay comes from a clock that was ahead. */
static bool is_due(const struct tracker *t, const struct unpin_row *row, int64_t now_ns)
{
	int64_t delay_s = tracker_retry_delay_s(t, row->attempts);

	if (row->due_ns == UNPIN_UPLOAD_NS)
		return row->sequence < t->first_sequence;
	if (delay_s < TRACKER_RETRY_MIN_S)
		delay_s = TRACKER_RETRY_MIN_S;
	return row->due_ns <= now_ns || row->due_ns > now_ns + delay_s * NS_PER_S;
}

/* Whether other members can have pinned the CID again, as far as this peer knows. */
static bool is_early(const struct tracker *t, const struct unpin_row *row, int64_t now_ns)
{
	const struct tracker_events *ev = &t->opt.events;
	bool is_old = row->sequence < t->first_sequence;
	int64_t waited_ms =
	    is_old ? clock_mono_ms() - t->started_ms : (now_ns - row->since_ns) / NS_PER_MS;

	return waited_ms < TRACKER_BEHIND_MS && ev->is_behind && ev->is_behind(ev->arg, is_old);
}

static void start_unpins(struct tracker *t, const struct store_txn *txn)
{
	const struct tracker_events *ev = &t->opt.events;
	int64_t now = clock_now_ns();
	struct unpin_row row;
	bool due;

	for (unsigned n = 0; tracker_has_room(t, LANE_LOCAL); n++) {
		if (n == UNPINS_AT_ONCE) {
			tracker_schedule(t);
			return;
		}
		if (unpin_next(txn, t->unpin_after, &row) < 0)
			return;
		due = is_due(t, &row, now);
		if (!due && row.attempts == 0 && row.due_ns != UNPIN_UPLOAD_NS) {
			/* It was just removed, as were those after it. */
			tracker_schedule_in(t, (row.due_ns - now) / NS_PER_MS + 1);
			return;
		}
		if (due && is_early(t, &row, now))
			return; /* those after it wait, too; the next tick tries again */
		t->unpin_after = row.sequence;
		if (due && !tracker_find_op(t, true, row.sequence) && !is_called(t, &row.cid) &&
		    !(ev->is_uploading && ev->is_uploading(ev->arg, &row.cid)))
			start_unpin(t, txn, &row);
	}
}

/* ---- all ---- */

void tracker_start_next(struct tracker *t)
{
	struct store_txn *txn;

	assert(t->limit > 0);
	if (t->closing || store_read(t->opt.store, &txn) < 0)
		return; /* the next tick tries again */
	if (t->known.up && !tracker_unpin_refusal(t))
		start_unpins(t, txn);
	if (t->known.up)
		tracker_start_checks(t, txn);
	start_first(t, txn, 0);
	start_first(t, txn, RANK_LATE);
	for (unsigned i = 0; i < ARRAY_LEN(t->local) && tracker_waits_for_content(t); i++)
		start_list(t, txn, STATUS_PIN_QUEUED, &t->local[i], LANE_LOCAL);
	/* Failed pins are in two lists: a requested retry queues a pin in error again. At the end
	 * of a list, their turns begin again. */
	for (unsigned i = 0; i < ARRAY_LEN(t->retries); i++)
		if (start_list(t, txn, i % 2 ? STATUS_PIN_ERROR : STATUS_PIN_QUEUED, &t->retries[i],
			       LANE_LATER))
			t->retries[i].serial = 0;
	store_read_end(txn);
}
