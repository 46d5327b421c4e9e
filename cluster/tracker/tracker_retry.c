/*
 * When a pin is tried again: 10 s after its first failure, then after twice as long each time, up
 * to pin_recover_interval; and on request, at once.
 */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define CLOCK_SET_MS 2000 /* a clock that was set back by less only delays retries slightly */

int64_t tracker_retry_delay_s(const struct tracker *t, uint32_t attempts)
{
	int64_t max = t->opt.pin_recover_interval_ms / 1000, s = TRACKER_RETRY_MIN_S;

	if (max < 1)
		max = 1;
	while (attempts-- > 1 && s < max)
		s *= 2;
	return s < max ? s : max;
}

/* ---- the queue in the store: writer's thread ---- */

static uint8_t rank_of(const struct tracker *tr, const struct status_row *row,
		       const struct pin_row *pin)
{
	const struct tracker_config *cfg = tr->opt.config;
	int64_t age_ms = (clock_now_s() - pin->timestamp) * 1000;
	bool early = (int64_t)row->attempts <= cfg->priority_pin_max_retries &&
		     age_ms <= cfg->priority_pin_max_age_ms;

	return (row->attempts > 0 ? RANK_FAILED : 0) | (early ? 0 : RANK_LATE);
}

/* @row's error points into this transaction. */
static int requeue_row(struct store_txn *t, uint64_t serial, struct status_row *row)
{
	char error[STATUS_ERROR_MAX];

	row->error_len = row->error_len < sizeof(error) ? row->error_len : sizeof(error);
	memcpy(error, row->error, row->error_len);
	row->error = error;
	row->retry_s = 0;
	return status_put(t, serial, row);
}

int tracker_requeue(struct store_txn *t, const struct tracker *tr, uint64_t serial, bool now)
{
	struct status_row row;
	struct pin_row pin;
	int r = tracker_read_rows(t, serial, &pin, &row);

	if (r < 0)
		return r;
	row.held |= row.status == STATUS_PINNED || row.status == STATUS_UNEXPECTEDLY_UNPINNED;
	row.status = STATUS_PIN_QUEUED;
	row.rank = now ? 0 : rank_of(tr, &row, &pin);
	row.since_ns = clock_now_ns();
	if (now || row.attempts == 0)
		row.error_len = 0;
	return requeue_row(t, serial, &row);
}

int tracker_retry(struct store_txn *t, const struct tracker *tr, uint64_t serial)
{
	struct status_row row;
	struct pin_row pin;
	int r = tracker_read_rows(t, serial, &pin, &row);

	if (r < 0)
		return r;
	if (row.status != STATUS_PIN_ERROR)
		return tracker_requeue(t, tr, serial, false);
	if (row.rank >= RANK_FAILED)
		return 0;
	row.rank = rank_of(tr, &row, &pin) | RANK_FAILED;
	return requeue_row(t, serial, &row);
}

/* ---- pins in error whose next attempt is due ---- */

static int requeue_due(struct store_txn *t, struct store_batch *b)
{
	const struct tracker *tr = container_of(b, struct tracker, due);
	int64_t second = 0, now = clock_now_s();
	uint64_t serial = 0;
	int n = 0;

	while (n < TRACKER_PAGE) {
		int r = due_next(t, DUE_RETRY, &second, &serial);

		if (r == -ENOENT || (r == 0 && second > now))
			break;
		if (r == 0)
			r = tracker_retry(t, tr, serial);
		if (r < 0 && r != -ENOENT)
			return r;
		n += r == 0;
	}
	return n;
}

static void requeued(struct store_batch *b, int status)
{
	struct tracker *t = container_of(b, struct tracker, due);

	t->due_busy = false;
	if (status > 0 && !t->closing) {
		tracker_schedule(t);
		tracker_due(t);
	}
	tracker_unref(t);
}

void tracker_due(struct tracker *t)
{
	int64_t ahead_ms = clock_now_ns() / NS_PER_MS - clock_mono_ms();
	int64_t back_ms = t->clock_ahead_ms - ahead_ms;
	struct store_info info;

	/* The times of the next attempts are by the wall clock. If it was set back, they are too
	 * far in the future, so all pins in error are due. */
	t->clock_ahead_ms = ahead_ms;
	if (back_ms >= CLOCK_SET_MS) {
		log_info("the clock was set back by %lld s: retrying all pins in error now",
			 (long long)back_ms / 1000);
		tracker_round(t);
	}
	if (t->due_busy || !t->known.up || store_info_read(t->opt.store, &info) < 0 ||
	    (info.by_status[STATUS_PIN_ERROR] == 0 &&
	     info.by_status[STATUS_UNEXPECTEDLY_UNPINNED] == 0))
		return;
	t->due_busy = true;
	t->due.fn = requeue_due;
	t->due.done = requeued;
	tracker_ref(t);
	store_submit(t->opt.store, &t->due);
}

/* ---- retries on request ---- */

static int recover_cid(struct store_txn *txn, struct store_batch *b)
{
	struct tracker_recovery *r = container_of(b, struct tracker_recovery, batch);
	struct status_row status;
	struct unpin_row unpin;
	struct pin_row pin;
	int e = pinset_find(txn, &r->cid, &pin);

	r->queued = r->pinned = 0;
	r->unpins = false;
	if (e == 0) {
		e = status_get(txn, pin.serial, &status);
		if (e < 0)
			return e;
		if (status.status == STATUS_PINNED)
			r->pinned = pin.serial;
		else if (r->any || status.status == STATUS_PIN_ERROR ||
			 status.status == STATUS_UNEXPECTEDLY_UNPINNED)
			r->queued = pin.serial;
		return r->queued ? tracker_requeue(txn, r->t, pin.serial, true) : 0;
	}
	if (e == -ENOENT)
		e = unpin_find(txn, &r->cid, &unpin);
	if (e < 0 || !unpin.error[0])
		return e == -ENOENT ? 0 : e;
	r->unpins = true;
	unpin.due_ns = unpin.since_ns = clock_now_ns();
	unpin.error[0] = '\0';
	return unpin_put(txn, &unpin);
}

/* Compares a pin that is stored as pinned with Kubo. */
static void check_pinned(struct tracker *t, uint64_t serial)
{
	struct store_txn *txn;
	struct pin_row row;
	struct op *op = NULL;

	if (!t->known.up || tracker_find_op(t, false, serial) || store_read(t->opt.store, &txn) < 0)
		return;
	if (pinset_row(txn, serial, &row) == 0)
		op = op_new(t, OP_CHECK, serial, row.cid, row.cid_len);
	if (op) {
		op->want = tracker_want(t, &row, &t->pin);
		op_start(op);
	}
	store_read_end(txn);
}

static void recovered(struct store_batch *b, int status)
{
	struct tracker_recovery *r = container_of(b, struct tracker_recovery, batch);
	struct tracker *t = r->t;

	if (status >= 0 && !t->closing) {
		if (r->queued) {
			tracker_publish_present(t, &r->queued, 1);
			tracker_pin_put(t, r->queued);
		}
		if (r->pinned)
			check_pinned(t, r->pinned);
		if (r->unpins)
			tracker_publish(t, &r->cid, 0, STATUS_UNPIN_QUEUED, NULL);
		tracker_schedule(t);
	}
	r->done(r, status);
	tracker_unref(t);
}

int tracker_recover_cid(struct tracker *t, const struct cid *cid, struct tracker_recovery *r)
{
	if (t->closing)
		return -ECANCELED;
	r->t = t;
	cid_copy(&r->cid, cid);
	r->batch.fn = recover_cid;
	r->batch.done = recovered;
	tracker_ref(t);
	store_submit(t->opt.store, &r->batch);
	return 0;
}

static void forget_recovery(struct tracker_recovery *r, int status)
{
	if (status < 0)
		log_err("could not requeue a pin: %s", strerror(-status));
	free(r);
}

void tracker_recover(struct tracker *t, const struct cid *cid)
{
	struct tracker_recovery *r = calloc(1, sizeof(*r));

	if (!r) {
		log_err("could not requeue a pin: out of memory");
		return;
	}
	r->done = forget_recovery;
	r->any = true;
	list_each_entry (struct op, op, &t->calling, link)
		if (op->kind != OP_UNPIN && cid_equal(&op->cid, cid))
			r->any = false;         /* a pin in error is shown as pinning from now on */
	if (tracker_recover_cid(t, cid, r) < 0) /* closing */
		free(r);
}
