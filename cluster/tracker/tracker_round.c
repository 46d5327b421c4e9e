/*
 * A round compares the whole pinset with Kubo: at the start, when Kubo becomes available, when the
 * pinset was replaced, on request, and every pin_recover_interval. Its steps, each in batches:
 *
 *   1. If Kubo is available, pins in error and failed unpins are queued again, but not after a
 *      change of the pinset, since members can change it all the time. With unpin_disable, unpins
 *      of CIDs that were pinned again are dropped instead.
 *   2. After a start, and when this peer begins or ceases to hold copies, pins for all peers are
 *      queued if their state does not fit that. Then queued pins that require nothing of Kubo
 *      become remote or sharded.
 *   3. pin/ls lists all recursive, then all direct pins. Queued pins among them become pinned, so
 *      that an import of pins that Kubo has makes no call per pin.
 *   4. Pinned CIDs that pin/ls did not list become unexpectedly_unpinned, and are pinned again.
 *      So are kept copies (tracker_kept.c).
 *   5. Once after a start: older releases stored kept copies of pins without allocations like other
 *      remote pins, so these are searched.
 *
 * Listed CIDs are stored in a Bloom filter of 2 MiB, since a table would grow with the pinset. A
 * CID that is not in the filter is certainly missing in Kubo, unless its state changed during the
 * round. A false positive hides a missing CID until a later round, whose filter has another seed.
 *
 * Failures:
 *   - Kubo becomes unavailable: the round ends after step 2; the next one starts when Kubo is back.
 *   - pin/ls fails otherwise: the round ends, and the tracker asks Kubo for each queued pin.
 *   - CIDs arrive faster than the writer can process them: pages are dropped, and another round
 *     follows.
 */
#include "cluster/tracker/tracker_internal.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/tracker/bloom.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define PAGES_BYTES ((size_t)32 << 20) /* of pages that wait; further ones are dropped */
#define SCAN_ROWS 2000                 /* rows that one batch reads */

enum step {
	STEP_ERRORS,
	STEP_MISSING,
	STEP_UNPINS,
	STEP_UNWANTED,
	STEP_WANTED,
	STEP_CLASSIFY,
	STEP_LS_RECURSIVE,
	STEP_LS_DIRECT,
	STEP_COMPARE,
	STEP_COMPARE_KEPT,
	STEP_OLD_KEPT,
	STEP_END
};

struct round {
	struct tracker *t;
	enum step step;
	int64_t began_ns, began_ms;
	unsigned replaced; /* tracker.replaced at the start; this round does not cover a later Kubo
			      or generation */
	struct bloom *seen;
	struct page *page;            /* being filled */
	unsigned n_pages;             /* pages that the writer has not processed yet */
	size_t bytes;                 /* of them */
	int64_t ls_ns;                /* when the last pin/ls began */
	bool dropped, failed, listed; /* listed: both pin/ls were complete */
	bool busy;                    /* a batch of a step, or a pin/ls, is running */
	bool restart;                 /* Kubo or the generation was replaced before pin/ls */
	bool retries;                 /* all that has failed, although it is not due */
	bool adapts;                  /* it has the steps STEP_UNWANTED and STEP_WANTED */
	struct kubo_call *call;
	/* Not NULL: this is no round, but a request to queue failed pins again. */
	struct tracker_recovery *recovery;

	/* One batch runs at a time. It has a position in a list, and the pins that it changed. */
	struct store_batch batch;
	struct pin pin;            /* buffer of the writer's thread */
	struct status_place place; /* for unpins and kept copies, only the serial */
	uint64_t changed[TRACKER_PAGE];
	unsigned n_changed;
};

/* CIDs that pin/ls listed, each as its length and its bytes. */
struct page {
	struct pinned_batch save;
	struct round *round;
	enum want want;
	int64_t ls_ns;
	unsigned n, n_changed;
	struct buf cids;
	uint64_t changed[TRACKER_PAGE];
};

static void advance(struct round *r);

/* Each step begins at the start of its list. */
static void go_to(struct round *r, enum step step)
{
	r->step = step;
	r->place = (struct status_place){ 0 };
}

/* ---- batches over lists ---- */

static int retry_one(struct store_txn *t, struct round *r, uint64_t serial)
{
	int e =
	    r->recovery ? tracker_requeue(t, r->t, serial, false) : tracker_retry(t, r->t, serial);

	/* without a request, pins in error keep their state until the attempt ends */
	if (e == 0 && (r->recovery || r->step == STEP_MISSING))
		r->changed[r->n_changed++] = serial;
	return e;
}

/* Queues a pinned pin that is not wanted here, or a remote one that is. */
static int adapt_one(struct store_txn *t, struct round *r, uint64_t serial)
{
	struct pin_row row;
	enum want want;
	int e = pinset_row(t, serial, &row);

	if (e < 0)
		return e;
	want = tracker_want(r->t, &row, &r->pin);
	if (r->step == STEP_WANTED ? !want_is_here(want) : want != WANT_REMOTE)
		return 0;
	r->changed[r->n_changed++] = serial;
	return tracker_requeue(t, r->t, serial, false);
}

static int classify_one(struct store_txn *t, struct round *r, uint64_t serial)
{
	struct status_row old, now;
	struct pin_row row;
	struct cid cid;
	enum want want;
	int e = tracker_read_rows(t, serial, &row, &old);

	if (e < 0)
		return e;
	want = tracker_want(r->t, &row, &r->pin);
	if (want == WANT_NOTHING || want_is_here(want))
		return 0;
	e = cid_from_bytes(row.cid, row.cid_len, &cid, NULL);
	if (e == 0)
		e = tracker_decide_elsewhere(t, want, &cid, &old, &now);
	if (e < 0)
		return e;
	r->changed[r->n_changed++] = serial;
	return status_put(t, serial, &now);
}

/* Whether the state is newer than what Kubo said. A time in the future is that of a wrong clock. */
static bool is_newer(const struct status_row *status, int64_t said_ns)
{
	return status->since_ns > said_ns && status->since_ns <= clock_now_ns();
}

/* A pin, or a kept copy, that pin/ls should have listed. */
static int compare_one(struct store_txn *t, struct round *r, uint64_t serial)
{
	struct status_row old, missing = { .status = STATUS_UNEXPECTEDLY_UNPINNED,
					   .since_ns = clock_now_ns(),
					   .retry_s = clock_now_s(),
					   .error = TRACKER_MISSING,
					   .error_len = strlen(TRACKER_MISSING) };
	bool kept = r->step == STEP_COMPARE_KEPT;
	struct pin_row row;
	enum want want;
	int e = tracker_read_rows(t, serial, &row, &old);

	if (e < 0)
		return e;
	if (kept)
		want = tracker_is_kept_directly(&row, &r->pin) ? WANT_DIRECT : WANT_RECURSIVE;
	else
		want = tracker_want(r->t, &row, &r->pin);
	if (!want_is_here(want) || is_newer(&old, r->began_ns) ||
	    bloom_has(r->seen, (uint8_t)want, row.cid, row.cid_len))
		return 0;
	if (kept)
		return tracker_mark_unchecked(t, serial);
	r->changed[r->n_changed++] = serial;
	return status_put(t, serial, &missing);
}

static int find_old_kept(struct store_txn *t, struct round *r, uint64_t serial)
{
	return r->place.rank == 0 ? tracker_mark_unchecked(t, serial) : 0;
}

static int next_unpin(struct store_txn *t, struct round *r)
{
	struct unpin_row row;
	struct pin_row pin;
	bool refused = tracker_unpin_refusal(r->t);
	int e = r->retries || refused ? unpin_next(t, r->place.serial, &row) : -ENOENT;

	if (e < 0)
		return e;
	r->place.serial = row.sequence;
	if (!refused) {
		if (row.attempts == 0 || row.due_ns <= clock_now_ns())
			return 0;
		row.due_ns = clock_now_ns();
		return unpin_put(t, &row);
	}
	/* With unpin_disable no other code processes the list of unpins. */
	if (pinset_find(t, &row.cid, &pin) < 0 ||
	    tracker_want(r->t, &pin, &r->pin) != WANT_RECURSIVE)
		return 0;
	return unpin_del(t, row.sequence);
}

/* Processes the next row of the step's list. -ENOENT: the list has ended. */
static int next_row(struct store_txn *t, struct round *r)
{
	static const struct {
		enum status list;
		int (*one)(struct store_txn *t, struct round *r, uint64_t serial);
	} steps[STEP_END] = {
		[STEP_ERRORS] = { STATUS_PIN_ERROR, retry_one },
		[STEP_MISSING] = { STATUS_UNEXPECTEDLY_UNPINNED, retry_one },
		[STEP_UNWANTED] = { STATUS_PINNED, adapt_one },
		[STEP_WANTED] = { STATUS_REMOTE, adapt_one },
		[STEP_CLASSIFY] = { STATUS_PIN_QUEUED, classify_one },
		[STEP_COMPARE] = { STATUS_PINNED, compare_one },
		[STEP_COMPARE_KEPT] = { STATUS_REMOTE, compare_one },
		[STEP_OLD_KEPT] = { STATUS_REMOTE, find_old_kept },
	};
	int e;

	if (r->step == STEP_UNPINS)
		return next_unpin(t, r);
	e = r->step == STEP_COMPARE_KEPT ? tracker_next_kept(t, r->place.serial, &r->place.serial)
					 : status_next(t, steps[r->step].list, &r->place);
	if (e < 0)
		return e;
	e = steps[r->step].one(t, r, r->place.serial);
	return e == -ENOENT ? 0 : e;
}

/* 1: the step continues with another batch, 0: the step is complete. */
static int run_step(struct store_txn *t, struct store_batch *b)
{
	struct round *r = container_of(b, struct round, batch);
	int e = 0;

	r->n_changed = 0;
	for (int i = 0; e == 0 && i < SCAN_ROWS && r->n_changed < TRACKER_PAGE; i++)
		e = next_row(t, r);
	return e == -ENOENT ? 0 : e < 0 ? e : 1;
}

static void step_done(struct store_batch *b, int status)
{
	struct round *r = container_of(b, struct round, batch);
	struct tracker *t = r->t;

	r->busy = false;
	if (status < 0)
		log_err("could not compare all pins with Kubo: %s; continuing with the next step",
			strerror(-status));
	else
		tracker_publish_present(t, r->changed, r->n_changed);
	if (status == 0 && r->step == STEP_COMPARE && r->replaced == t->replaced) {
		pthread_mutex_lock(&t->lock);
		t->known.compared = true;
		pthread_mutex_unlock(&t->lock);
	}
	t->role_due |= status < 0 && (r->step == STEP_UNWANTED || r->step == STEP_WANTED);
	t->old_kept_found |= status == 0 && r->step == STEP_OLD_KEPT;
	if (status <= 0)
		go_to(r, r->step + 1);
	tracker_schedule(t);
	advance(r);
	tracker_unref(t);
}

/* ---- pin/ls ---- */

static void page_free(struct page *p)
{
	if (!p)
		return;
	buf_deinit(&p->cids);
	free(p);
}

static size_t bytes_of(const struct page *p)
{
	return sizeof(*p) + p->cids.cap;
}

static int match_one(struct store_txn *t, struct page *p, const struct cid *cid)
{
	struct status_row status, pinned = { .status = STATUS_PINNED, .since_ns = clock_now_ns() };
	struct pin_row row;
	int e = pinset_find(t, cid, &row);

	if (e == 0)
		e = status_get(t, row.serial, &status);
	if (e < 0)
		return e == -ENOENT ? 0 : e;
	if (status.status != STATUS_PIN_QUEUED && status.status != STATUS_PIN_ERROR &&
	    status.status != STATUS_UNEXPECTEDLY_UNPINNED)
		return 0;
	if (is_newer(&status, p->ls_ns)) /* perhaps Kubo has unpinned it meanwhile */
		return 0;
	if (tracker_want(p->round->t, &row, &p->round->pin) != p->want)
		return 0;
	assert(p->n_changed < TRACKER_PAGE);
	p->changed[p->n_changed++] = row.serial;
	return status_put(t, row.serial, &pinned);
}

static int match_page(struct store_txn *t, struct store_batch *b)
{
	struct page *p = container_of(b, struct page, save.batch);
	struct cid cid;
	int e = 0;

	p->n_changed = 0;
	for (size_t at = 0; e == 0 && at < p->cids.len; at += sizeof(cid.len) + cid.len) {
		memcpy(&cid.len, p->cids.data + at, sizeof(cid.len));
		memcpy(cid.bytes, p->cids.data + at + sizeof(cid.len), cid.len);
		e = match_one(t, p, &cid);
	}
	return e;
}

static void page_done(struct store_batch *b, int status)
{
	struct page *p = container_of(b, struct page, save.batch);
	struct round *r = p->round;
	struct tracker *t = r->t;

	if (status < 0) /* the store refuses changes: the next comparison is not due at once */
		r->failed = t->watch.missed = true;
	else
		tracker_publish_present(t, p->changed, p->n_changed);
	assert(r->n_pages > 0);
	r->n_pages--;
	r->bytes -= bytes_of(p);
	page_free(p);
	advance(r);
	tracker_unref(t);
}

/* Whether there are pins whose state a page of CIDs could change. */
static bool has_unsettled_pins(struct tracker *t)
{
	struct store_info info;

	return store_info_read(t->opt.store, &info) < 0 || info.by_status[STATUS_PIN_QUEUED] ||
	       info.by_status[STATUS_PIN_ERROR] || info.by_status[STATUS_UNEXPECTEDLY_UNPINNED];
}

static void submit_page(struct round *r)
{
	struct page *p = r->page;

	r->page = NULL;
	if (!p)
		return;
	if (!has_unsettled_pins(r->t)) {
		page_free(p);
		return;
	}
	if (r->bytes + bytes_of(p) > PAGES_BYTES) {
		r->dropped = true;
		page_free(p);
		return;
	}
	r->n_pages++;
	r->bytes += bytes_of(p);
	p->save.batch.fn = match_page;
	p->save.batch.done = page_done;
	tracker_ref(r->t);
	tracker_submit_pinned(r->t, &p->save);
}

static void on_listed(void *arg, const struct cid *cid)
{
	struct round *r = arg;
	enum want want = r->step == STEP_LS_RECURSIVE ? WANT_RECURSIVE : WANT_DIRECT;
	struct page *p = r->page ? r->page : calloc(1, sizeof(*p));

	bloom_add(r->seen, (uint8_t)want, cid->bytes, cid->len);
	if (p) {
		p->round = r;
		p->want = want;
		p->ls_ns = r->ls_ns;
	}
	r->page = p;
	if (!p || buf_reserve(&p->cids, sizeof(cid->len) + cid->len) < 0) {
		r->dropped = true;
		return;
	}
	buf_append(&p->cids, &cid->len, sizeof(cid->len));
	buf_append(&p->cids, cid->bytes, cid->len);
	if (++p->n == TRACKER_PAGE)
		submit_page(r);
}

static void on_ls_done(void *arg, int status, const struct err *e)
{
	struct round *r = arg;
	struct tracker *t = r->t;

	r->call = NULL;
	r->busy = false;
	if (status == 0) {
		submit_page(r);
		r->listed = r->step == STEP_LS_DIRECT;
		go_to(r, r->step + 1);
	} else {
		page_free(r->page);
		r->page = NULL;
		r->failed = true;
		go_to(r, STEP_END);
		if (!t->closing && tracker_is_connection_error(status) && e)
			tracker_suspect_kubo(t, e);
		else if (!t->closing)
			log_warn("could not list the pins of Kubo (%s): checking each pin instead",
				 e ? e->msg : strerror(-status));
	}
	advance(r);
	tracker_unref(t);
}

static void start_ls(struct round *r)
{
	int e;

	r->busy = true;
	r->ls_ns = clock_now_ns();
	tracker_ref(r->t);
	e = kubo_pin_ls(r->t->opt.kubo, r->step == STEP_LS_RECURSIVE ? KUBO_RECURSIVE : KUBO_DIRECT,
			on_listed, on_ls_done, r, &r->call);
	if (e < 0)
		on_ls_done(r, e, NULL);
}

/* ---- the order of steps ---- */

static void round_free(struct round *r)
{
	page_free(r->page);
	bloom_free(r->seen);
	pin_deinit(&r->pin);
	free(r);
}

static void finish(struct round *r)
{
	struct tracker *t = r->t;

	assert(t->round == r && !r->busy && r->n_pages == 0);
	if (r->listed) {
		bloom_free(t->present);
		t->present = r->seen;
		r->seen = NULL;
	}
	if (r->replaced == t->replaced && (r->listed || (r->failed && t->known.up)))
		t->surveyed = true;
	t->round_again |= r->dropped && !r->failed;
	t->round_ended_ms = clock_mono_ms();
	t->round_ms = t->round_ended_ms - r->began_ms;
	t->round = NULL;
	round_free(r);
	tracker_schedule(t);
	if (t->round_again)
		tracker_compare(t);
}

static void begin(struct round *r)
{
	r->restart = false;
	r->retries |= r->t->round_retries;
	r->t->round_retries = false;
	r->adapts |= r->t->role_due;
	r->t->role_due = false;
	go_to(r, r->retries ? STEP_ERRORS : STEP_MISSING);
	r->began_ms = clock_mono_ms();
	r->began_ns = clock_now_ns();
	r->replaced = r->t->replaced;
}

static void advance(struct round *r)
{
	if (r->busy)
		return;
	if (r->restart)
		begin(r);
	if (r->t->closing)
		go_to(r, STEP_END);
	if (r->step < STEP_UNWANTED && !r->t->known.up)
		go_to(r, STEP_UNWANTED);
	if (r->step == STEP_UNWANTED && !(r->adapts && atomic_load(&r->t->no_copies)))
		go_to(r, STEP_WANTED);
	if (r->step == STEP_WANTED && !(r->adapts && !atomic_load(&r->t->no_copies)))
		go_to(r, STEP_CLASSIFY);
	if (r->step > STEP_CLASSIFY && !r->t->known.up)
		go_to(r, STEP_END);
	if (r->step == STEP_OLD_KEPT && r->t->old_kept_found)
		go_to(r, STEP_END);
	if (r->step == STEP_COMPARE && r->n_pages > 0)
		return; /* the last page calls this function again */
	if (r->step == STEP_END && r->n_pages == 0) {
		finish(r);
	} else if (r->step == STEP_LS_RECURSIVE || r->step == STEP_LS_DIRECT) {
		start_ls(r);
	} else if (r->step != STEP_END) {
		r->batch.fn = run_step;
		r->batch.done = step_done;
		r->busy = true;
		tracker_ref(r->t);
		store_submit(r->t->opt.store, &r->batch);
	}
}

void tracker_compare(struct tracker *t)
{
	struct round *r;

	t->round_again =
	    t->round && (t->round->step > STEP_CLASSIFY || t->round->replaced == t->replaced);
	if (t->round)
		t->round->restart = !t->round_again;
	if (t->round || t->closing)
		return;
	r = calloc(1, sizeof(*r));
	if (!r)
		return; /* the next request or interval starts one */
	r->t = t;
	begin(r);
	r->seen = bloom_new();
	pin_init(&r->pin);
	if (!r->seen) {
		round_free(r);
		return;
	}
	t->round = r;
	advance(r);
}

void tracker_round(struct tracker *t)
{
	t->round_retries = true;
	tracker_compare(t);
}

/* ---- a request to queue failed pins again: only the first two steps, also during a round ---- */

static void recovered(struct store_batch *b, int status)
{
	struct round *r = container_of(b, struct round, batch);
	struct tracker *t = r->t;

	if (status >= 0)
		tracker_publish_present(t, r->changed, r->n_changed);
	if (status == 0)
		go_to(r, r->step + 1);
	if (status >= 0 && t->closing)
		status = -ECANCELED;
	if (status >= 0 && r->step <= STEP_MISSING) {
		store_submit(t->opt.store, b);
		return;
	}
	if (status == 0) {
		tracker_schedule(t);
		tracker_round(t);
	}
	r->recovery->done(r->recovery, status);
	round_free(r);
	tracker_unref(t);
}

int tracker_recover_all(struct tracker *t, struct tracker_recovery *recovery)
{
	struct round *r = t->closing ? NULL : calloc(1, sizeof(*r));

	if (!r)
		return t->closing ? -ECANCELED : -ENOMEM;
	r->t = t;
	r->recovery = recovery;
	pin_init(&r->pin);
	r->batch.fn = run_step;
	r->batch.done = recovered;
	tracker_ref(t);
	store_submit(t->opt.store, &r->batch);
	return 0;
}

int tracker_pack_present(const struct tracker *t, struct buf *out)
{
	return t->present ? bloom_pack(t->present, out) : -ENODATA;
}

bool tracker_is_present(const struct bloom *present, const struct cid *cid)
{
	return bloom_has(present, WANT_RECURSIVE, cid->bytes, cid->len);
}

void tracker_round_stop(struct tracker *t)
{
	if (t->round && t->round->call)
		kubo_cancel(t->round->call);
}
