/*
 * Kept copies: Kubo still has pins that are now allocated to other peers, until these have pinned
 * them (handover.c asks). A dump can contain pins without allocations: their copies stay until they
 * have some. Such a pin has the state `remote` and a rank of its own, so that kept copies are found
 * without reading all remote pins, also after a restart.
 *
 * Each copy is checked first, and again when another user of the same Kubo may have unpinned it:
 * Kubo pins it again if it still has the content. Otherwise there is no copy. A check that ended
 * because other pins wait is repeated.
 */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>
#include <string.h>

#include "util/clock.h"

/* Ranks of remote pins; the index of states has two bits for them. */
#define RANK_UNCHECKED 1 /* kept, unless a check shows that Kubo does not have it */
#define RANK_KEPT 2      /* Kubo has it */
#define RANK_RELEASED 3  /* not needed any more, or never complete: it is unpinned, or will be */

#define CHECKS_AT_ONCE 256 /* entries per call, so that other work can run in between */

static bool is_kept(const struct status_row *row)
{
	return row->status == STATUS_REMOTE && row->held &&
	       (row->rank == RANK_KEPT || row->rank == RANK_UNCHECKED);
}

static bool is_released(const struct status_row *row)
{
	return row->status == STATUS_REMOTE && row->rank == RANK_RELEASED;
}

enum kept_state tracker_kept_state(const struct status_row *row)
{
	if (is_kept(row))
		return row->rank == RANK_KEPT ? KEPT_COMPLETE : KEPT_UNCHECKED;
	return is_released(row) ? KEPT_RELEASED : KEPT_NEVER;
}

/* ---- states: writer's thread ---- */

int tracker_decide_elsewhere(struct store_txn *t, enum want want, const struct cid *cid,
			     const struct status_row *old, struct status_row *ret)
{
	bool held = old->held || old->status == STATUS_PINNED;
	struct unpin_row unpin;
	int r;

	*ret = (struct status_row){ .status = STATUS_SHARDED, .since_ns = clock_now_ns() };
	if (want == WANT_SHARDED)
		return held ? unpin_add(t, cid->bytes, cid->len, clock_now_ns()) : 0;
	r = unpin_find(t, cid, &unpin);
	if (r == 0) { /* pinned again before its unpin: Kubo still has it */
		r = unpin_del(t, unpin.sequence);
		held = true;
	}
	if (r < 0 && r != -ENOENT)
		return r;
	ret->status = STATUS_REMOTE;
	ret->held = held;
	ret->rank = held ? RANK_UNCHECKED : 0;
	return 0;
}

static int put_rank(struct store_txn *t, uint64_t serial, struct status_row *row, uint8_t rank)
{
	row->rank = rank;
	row->attempts = 0;
	row->error_len = 0;
	return status_put(t, serial, row);
}

int tracker_release(struct store_txn *t, uint64_t serial, const struct cid *cid, bool unpin)
{
	struct status_row row;
	int r = status_get(t, serial, &row);

	if (r < 0 || !is_kept(&row))
		return r == -ENOENT ? 0 : r;
	row.held = false;
	r = put_rank(t, serial, &row, RANK_RELEASED);
	return r < 0 || !unpin ? r : unpin_add(t, cid->bytes, cid->len, clock_now_ns());
}

int tracker_reclaim(struct store_txn *t, uint64_t serial)
{
	struct status_row row;
	int r = status_get(t, serial, &row);

	if (r < 0 || !is_released(&row))
		return r == -ENOENT ? 0 : r;
	return put_rank(t, serial, &row, 0);
}

int tracker_mark_unchecked(struct store_txn *t, uint64_t serial)
{
	struct status_row row;
	int r = status_get(t, serial, &row);

	if (r < 0 || row.status != STATUS_REMOTE || !row.held || row.rank == RANK_UNCHECKED)
		return r == -ENOENT ? 0 : r;
	return put_rank(t, serial, &row, RANK_UNCHECKED);
}

int tracker_save_kept(struct store_txn *t, const struct op *op)
{
	struct status_row row;
	int r = status_get(t, op->serial, &row);

	if (r < 0 || !is_kept(&row) || (op->result == STATUS_PINNED && row.rank == RANK_KEPT))
		return r == -ENOENT ? 0 : r;
	if (op->result == STATUS_PIN_ERROR && op->pins && op->not_found && !op->cut)
		return tracker_release(t, op->serial, &op->cid, false);
	row.rank = op->result == STATUS_PINNED ? RANK_KEPT : RANK_UNCHECKED;
	row.attempts = op->result == STATUS_PIN_ERROR ? row.attempts + 1 : 0;
	if (row.attempts > 0)
		row.since_ns = clock_now_ns(); /* the delay of the next attempt, see begin_check */
	row.error = op->error;
	row.error_len = strlen(op->error);
	return status_put(t, op->serial, &row);
}

/* ---- lists: any thread ---- */

static int next_of_rank(const struct store_txn *t, uint8_t rank, uint64_t after,
			uint64_t *ret_serial)
{
	struct status_place place = { .rank = rank, .serial = after };
	int r = status_next(t, STATUS_REMOTE, &place);

	if (r < 0 || place.rank != rank)
		return r < 0 ? r : -ENOENT;
	*ret_serial = place.serial;
	return 0;
}

int tracker_next_kept(const struct store_txn *t, uint64_t after, uint64_t *ret_serial)
{
	uint64_t kept = UINT64_MAX, unchecked = UINT64_MAX;
	int r = next_of_rank(t, RANK_KEPT, after, &kept);

	if (r == 0 || r == -ENOENT)
		r = next_of_rank(t, RANK_UNCHECKED, after, &unchecked);
	if (r < 0 && r != -ENOENT)
		return r;
	if (kept == UINT64_MAX && unchecked == UINT64_MAX)
		return -ENOENT;
	*ret_serial = kept < unchecked ? kept : unchecked;
	return 0;
}

/* ---- checks: loop's thread ---- */

bool tracker_may_unpin(struct tracker *t, const struct store_txn *txn, enum want want,
		       const struct cid *cid)
{
	struct status_row status;
	struct pin_row row;

	if (want != WANT_REMOTE)
		return true;
	if (pinset_find(txn, cid, &row) < 0 || status_get(txn, row.serial, &status) < 0)
		return false;
	if (status.status == STATUS_REMOTE && !is_released(&status))
		tracker_recover(t, cid); /* its state was decided before this unpin was known:
					    decide again */
	return is_released(&status);
}

bool tracker_is_kept_directly(const struct pin_row *row, struct pin *p)
{
	return pinset_decode(row, p, NULL) == 0 && p->max_depth == PIN_DEPTH_DIRECT;
}

void tracker_check_kept(struct tracker *t, const struct pin_row *row, uint32_t attempts)
{
	struct op *op = tracker_find_op(t, false, row->serial)
			    ? NULL
			    : op_new(t, OP_KEEP, row->serial, row->cid, row->cid_len);

	if (!op)
		return; /* if memory is short, the next round finds the copy */
	op->want = tracker_want(t, row, &t->pin);
	op->direct = tracker_is_kept_directly(row, &t->pin);
	op->attempts = attempts;
	op->lane = attempts > 0 ? LANE_LATER : LANE_LOCAL;
	op_start(op);
}

/* False: there is no room for it. */
static bool begin_check(struct tracker *t, const struct store_txn *txn, uint64_t serial)
{
	int64_t now = clock_now_ns();
	struct status_row status;
	struct pin_row row;

	if (tracker_read_rows(txn, serial, &row, &status) < 0 || !is_kept(&status) ||
	    tracker_find_op(t, false, serial))
		return true;
	if (status.attempts > 0 && status.since_ns <= now &&
	    status.since_ns + tracker_retry_delay_s(t, status.attempts) * NS_PER_S > now)
		return true;
	if (!tracker_has_room(t, status.attempts > 0 ? LANE_LATER : LANE_LOCAL))
		return false;
	tracker_check_kept(t, &row, status.attempts);
	return true;
}

void tracker_start_checks(struct tracker *t, const struct store_txn *txn)
{
	uint64_t serial;

	for (int n = 0; next_of_rank(txn, RANK_UNCHECKED, t->checked_after, &serial) == 0; n++) {
		if (n == CHECKS_AT_ONCE) {
			tracker_schedule(t);
			return;
		}
		if (!begin_check(t, txn, serial))
			return;
		t->checked_after = serial;
	}
}
