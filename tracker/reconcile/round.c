#include "tracker/reconcile/round.h"

#include <assert.h>
#include <errno.h>

#include "tracker/tracker_internal.h"
#include "types/bloom.h"
#include "util/clock.h"

#define SCAN_ROWS 2000        /* The number of rows that one batch reads. */
#define NEEDS_WRITE (-EAGAIN) /* The result of a batch that only reads, and has found work. */

static int retry_one(struct store_txn *txn, struct round *round, uint64_t serial)
{
	int r;

	if (round->only_reads)
		return NEEDS_WRITE;
	r = round->recovery ? pin_state_requeue(txn, round->tracker, serial, REQUEUE_AS_NEW)
			    : pin_state_retry(txn, round->tracker, serial);
	/* without a request, pins in error keep their state until the attempt ends */
	if (r == 0 && (round->recovery || round->step == STEP_MISSING))
		round->changed[round->n_changed++] = serial;
	return r;
}

/* Queues a pinned pin that is not wanted here, or a remote one that is, or whose status hides a
 * copy. */
static int adapt_one(struct store_txn *txn, struct round *round, uint64_t serial)
{
	struct pin_row row;
	enum want want;
	int r = pinset_row(txn, serial, &row);

	if (r < 0)
		return r;
	want = pin_state_want(round->tracker, &row, &round->pin);
	if (round->step == STEP_WANTED
		? !want_is_here(want) && !pin_state_hides_copy(round->tracker, txn, &row)
		: want != WANT_REMOTE)
		return 0;
	if (round->only_reads)
		return NEEDS_WRITE;
	round->changed[round->n_changed++] = serial;
	return pin_state_requeue(txn, round->tracker, serial, REQUEUE_AS_USUAL);
}

static int classify_one(struct store_txn *txn, struct round *round, uint64_t serial)
{
	struct status_row old;
	struct pin_row row;
	struct cid cid;
	enum want want;
	int r = pin_state_read(txn, serial, &row, &old);

	if (r < 0)
		return r;
	want = pin_state_want(round->tracker, &row, &round->pin);
	if (old.status != STATUS_PIN_QUEUED || want == WANT_NOTHING || want_is_here(want))
		return 0;
	if (round->only_reads)
		return NEEDS_WRITE;
	r = cid_from_bytes(row.cid, row.cid_len, &cid, NULL);
	if (r == 0)
		r = pin_state_set_elsewhere(txn, round->tracker, serial, &cid, want, &old);
	if (r < 0)
		return r;
	round->changed[round->n_changed++] = serial;
	return 0;
}

bool round_status_is_newer(const struct status_row *status, int64_t said_ns)
{
	return status->since_ns > said_ns && status->since_ns <= clock_now_ns();
}

/* Checks that pin/ls has listed a pinned pin or a handover copy. */
static int compare_one(struct store_txn *txn, struct round *round, uint64_t serial)
{
	struct status_row old;
	bool is_handover = round->step == STEP_COMPARE_HANDOVERS;
	struct pin_row row;
	enum want want;
	int r = pin_state_read(txn, serial, &row, &old);

	if (r < 0)
		return r;
	if (is_handover)
		want = pin_state_is_direct(&row, &round->pin) ? WANT_DIRECT : WANT_RECURSIVE;
	else
		want = pin_state_want(round->tracker, &row, &round->pin);
	if (!want_is_here(want) || round_status_is_newer(&old, round->began_ns) ||
	    bloom_has(round->seen, (uint8_t)want, row.cid, row.cid_len))
		return 0;
	if (round->only_reads)
		return NEEDS_WRITE;
	r = pin_state_mark_lost(txn, serial);
	if (r == 1)
		round->changed[round->n_changed++] = serial;
	return r < 0 ? r : 0;
}

static int find_old_handover(struct store_txn *txn, struct round *round, uint64_t serial)
{
	if (round->place.handover != HANDOVER_NONE)
		return 0;
	return round->only_reads ? NEEDS_WRITE : pin_state_mark_unchecked(txn, serial);
}

static int next_unpin(struct store_txn *txn, struct round *round)
{
	struct unpin_row row;
	bool refused = tracker_unpin_refusal(round->tracker);
	int r = round->retries || refused ? unpin_next(txn, round->place.serial, &row) : -ENOENT;

	if (r < 0)
		return r;
	round->place.serial = row.sequence;
	if (!refused) {
		if (row.attempts == 0 || row.due_ns <= clock_now_ns())
			return 0;
		row.due_ns = clock_now_ns();
		return round->only_reads ? NEEDS_WRITE : unpin_put(txn, &row);
	}
	/* With unpin_disable no other code processes the list of unpins. */
	if (!(keep_stored_reasons(round->tracker, txn, &row.cid) & KEEP_ALLOCATED))
		return 0;
	return round->only_reads ? NEEDS_WRITE : unpin_del(txn, row.sequence);
}

/* Processes the next row of the step's list. Returns -ENOENT at the end of the list. */
static int next_row(struct store_txn *txn, struct round *round)
{
	static const struct {
		enum status list;
		int (*one)(struct store_txn *txn, struct round *round, uint64_t serial);
	} steps[STEP_END] = {
		[STEP_PREEMPTED] = { STATUS_PIN_QUEUED, retry_one },
		[STEP_ERRORS] = { STATUS_PIN_ERROR, retry_one },
		[STEP_MISSING] = { STATUS_UNEXPECTEDLY_UNPINNED, retry_one },
		[STEP_UNWANTED] = { STATUS_PINNED, adapt_one },
		[STEP_WANTED] = { STATUS_REMOTE, adapt_one },
		[STEP_CLASSIFY] = { STATUS_PIN_QUEUED, classify_one },
		[STEP_COMPARE] = { STATUS_PINNED, compare_one },
		[STEP_COMPARE_HANDOVERS] = { STATUS_REMOTE, compare_one },
		[STEP_OLD_HANDOVERS] = { STATUS_REMOTE, find_old_handover },
	};
	int r;

	if (round->step == STEP_UNPINS)
		return next_unpin(txn, round);
	r = round->step == STEP_COMPARE_HANDOVERS
		? tracker_next_handover(txn, round->place.serial, &round->place.serial)
		: status_next(txn, steps[round->step].list, &round->place);
	if (r < 0)
		return r;
	r = steps[round->step].one(txn, round, round->place.serial);
	return r == -ENOENT ? 0 : r;
}

int round_run_step(struct store_txn *txn, struct store_batch *batch)
{
	struct round *round = container_of(batch, struct round, batch);
	int r = 0;

	round->n_changed = 0;
	for (int i = 0; r == 0 && i < SCAN_ROWS && round->n_changed < TRACKER_PAGE; i++)
		r = next_row(txn, round);
	if (r == -ENOENT)
		return 0;
	return r < 0 ? r : 1;
}

int round_read_step(struct store_txn *none, struct store_batch *batch)
{
	struct round *round = container_of(batch, struct round, batch);
	const struct status_place before = round->place;
	struct store_txn *txn;
	int r = store_read(round->tracker->opt.store, &txn);

	if (r < 0)
		return r;
	r = round_run_step(txn, batch);
	store_read_end(txn);
	assert(round->n_changed == 0);
	if (r < 0)
		round->place = before;
	return r;
}
