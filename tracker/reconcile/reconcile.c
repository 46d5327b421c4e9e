/*
 * The steps of a round, each of which works in batches:
 *
 *   1. If Kubo is available, pins in error and failed unpins are queued again, but not after a
 *      change of the pinset, since members can change it all the time. With unpin_disable, unpins
 *      of CIDs that were pinned again are dropped instead.
 *   2. After a start, and when the standing or the choices of this peer have changed, pins are
 *      queued if their state does not fit that. Then queued pins that require nothing of Kubo
 *      become remote or sharded.
 *   3. pin/ls lists all recursive, then all direct pins. Queued pins among them become pinned, so
 *      that an import of pins that Kubo has makes no call per pin. Copies that need a
 *      check (verified.h) stay queued.
 *   4. A restoration (restore_pins.h) restores the lost pins of all that is kept. Pinned CIDs that
 *      pin/ls did not list in their mode become unexpectedly_unpinned, and get an attempt. So do
 *      handover copies (pin_state.h).
 *   5. Once after a start: older releases stored handover copies of pins without allocations like
 *      other remote pins, so these are searched.
 *
 * Listed CIDs are stored in a Bloom filter of 2 MiB, since a table would grow with the pinset. A
 * CID that is not in the filter is certainly missing in Kubo, unless its state changed during the
 * round. A false positive hides a missing CID until a later round, whose filter has another seed.
 *
 * A periodic or deferred round usually changes nothing, and a write transaction would wake the disk
 * even then. So it only reads until a row needs a change, repeats that batch, and then writes.
 *
 * Failures:
 *   - Kubo becomes unavailable: the round ends after step 2; the next one starts when Kubo is back.
 *   - pin/ls fails otherwise: the round ends, and the tracker asks Kubo for each queued pin.
 *   - CIDs arrive faster than the writer can process them: pages are dropped, and another round
 *     follows.
 */
#include "tracker/reconcile/reconcile.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "tracker/reconcile/round.h"
#include "tracker/tracker_internal.h"
#include "types/bloom.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

/* The memory for waiting pages; further ones are dropped. */
#define PAGES_BYTES ((size_t)32 << 20)
/* A deferred round waits for this multiple of the last round's duration, or for the minimum. */
#define DEFER_FACTOR 50
#define DEFER_MIN_MS 10000

/* A batch of CIDs that pin/ls has listed. */
struct page {
	struct pinned_batch save;
	struct round *round;
	enum want want;
	int64_t ls_ns;
	unsigned n, n_changed;
	struct buf cids; /* Each CID as its length and its bytes. */
	uint64_t changed[TRACKER_PAGE];
};

static void advance(struct round *round);

/* Each step begins at the start of its list. */
static void go_to(struct round *round, enum step step)
{
	round->step = step;
	round->place = (struct status_place){ 0 };
}

/* ---- epochs ---- */

/* Both counters only grow, so their sum identifies the epoch. It is never 0. */
static uint64_t current_epoch(const struct tracker *tracker)
{
	return tracker->monitor.n_changes + tracker->reconciler.n_generations;
}

void reconcile_note_generation(struct tracker *tracker, uint64_t generation)
{
	if (generation == tracker->reconciler.generation)
		return;
	tracker->reconciler.generation = generation;
	tracker->reconciler.n_generations++;
}

bool reconcile_has_surveyed(const struct tracker *tracker)
{
	return tracker->reconciler.surveyed_epoch == current_epoch(tracker);
}

/* ---- batches over lists ---- */

static void submit_step(struct round *round)
{
	round->batch.fn = round->only_reads ? round_read_step : round_run_step;
	if (round->only_reads)
		store_submit_job(round->tracker->opt.store, &round->batch);
	else
		store_submit(round->tracker->opt.store, &round->batch);
}

static void step_done(struct store_batch *batch, int status)
{
	struct round *round = container_of(batch, struct round, batch);
	struct tracker *tracker = round->tracker;

	if (status < 0 && round->only_reads) {
		round->only_reads = false;
		submit_step(round);
		return;
	}
	round->busy = false;
	if (status < 0)
		log_err("could not compare all pins with Kubo: %s; continuing with the next step",
			strerror(-status));
	else
		results_publish(tracker, round->changed, round->n_changed);
	if (status == 0 && round->step == STEP_COMPARE && round->epoch == current_epoch(tracker))
		kubo_monitor_set_compared(tracker);
	tracker->reconciler.next_adapts |=
	    status < 0 && (round->step == STEP_UNWANTED || round->step == STEP_WANTED);
	tracker->reconciler.old_handovers_found |= status == 0 && round->step == STEP_OLD_HANDOVERS;
	if (status <= 0)
		go_to(round, round->step + 1);
	runtime_schedule(tracker);
	advance(round);
	runtime_unref(tracker);
}

/* ---- pin/ls ---- */

static void page_free(struct page *page)
{
	if (!page)
		return;
	buf_deinit(&page->cids);
	free(page);
}

static size_t bytes_of(const struct page *page)
{
	return sizeof(*page) + page->cids.cap;
}

/* Stores the status pinned for a listed CID whose pin is queued, failed or missing, unless its copy
 * needs a check. */
static int match_one(struct store_txn *txn, struct page *page, const struct cid *cid)
{
	struct status_row status, pinned = { .status = STATUS_PINNED, .since_ns = clock_now_ns() };
	struct pin_row row;
	int r = pinset_find(txn, cid, &row);

	if (r == 0)
		r = status_get(txn, row.serial, &status);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (status.status != STATUS_PIN_QUEUED && status.status != STATUS_PIN_ERROR &&
	    status.status != STATUS_UNEXPECTEDLY_UNPINNED)
		return 0;
	if (round_status_is_newer(&status,
				  page->ls_ns)) /* perhaps Kubo has unpinned it meanwhile */
		return 0;
	if (pin_state_want(page->round->tracker, &row, &page->round->pin) != page->want ||
	    verified_proof(page->round->tracker, txn, row.serial, &page->round->pin, &status) ==
		PROOF_NONE)
		return 0;
	assert(page->n_changed < TRACKER_PAGE);
	page->changed[page->n_changed++] = row.serial;
	r = pin_state_adopt_upload(txn, cid, page->want);
	return r < 0 ? r : pin_state_move(txn, row.serial, pin_state_of(&status), &pinned);
}

static int match_page(struct store_txn *txn, struct store_batch *batch)
{
	struct page *page = container_of(batch, struct page, save.batch);
	struct cid cid;
	int r = 0;

	page->n_changed = 0;
	if (page->save.sync_error.code < 0)
		return 0;
	for (size_t at = 0; r == 0 && at < page->cids.len; at += sizeof(cid.len) + cid.len) {
		memcpy(&cid.len, page->cids.data + at, sizeof(cid.len));
		memcpy(cid.bytes, page->cids.data + at + sizeof(cid.len), cid.len);
		r = match_one(txn, page, &cid);
	}
	return r;
}

static void page_done(struct store_batch *batch, int status)
{
	struct page *page = container_of(batch, struct page, save.batch);
	struct round *round = page->round;
	struct tracker *tracker = round->tracker;

	if (status < 0) /* The store refuses changes, so the next round is deferred. */
		round->failed = tracker->reconciler.is_deferred = true;
	else
		results_publish(tracker, page->changed, page->n_changed);
	assert(round->n_pages > 0);
	round->n_pages--;
	round->bytes -= bytes_of(page);
	page_free(page);
	advance(round);
	runtime_unref(tracker);
}

/* Returns whether there are pins whose state a page of CIDs could change. */
static bool has_unsettled_pins(struct tracker *tracker)
{
	struct store_info info;

	return store_info_read(tracker->opt.store, &info) < 0 ||
	       info.by_status[STATUS_PIN_QUEUED] || info.by_status[STATUS_PIN_ERROR] ||
	       info.by_status[STATUS_UNEXPECTEDLY_UNPINNED];
}

static void submit_page(struct round *round)
{
	struct page *page = round->page;

	round->page = NULL;
	if (!page)
		return;
	if (!has_unsettled_pins(round->tracker)) {
		page_free(page);
		return;
	}
	if (round->bytes + bytes_of(page) > PAGES_BYTES) {
		round->dropped = true;
		page_free(page);
		return;
	}
	round->n_pages++;
	round->bytes += bytes_of(page);
	page->save.batch.fn = match_page;
	page->save.batch.done = page_done;
	runtime_ref(round->tracker);
	results_submit_pinned(round->tracker, &page->save);
}

static void on_listed(void *arg, const struct cid *cid)
{
	struct round *round = arg;
	enum want want = round->step == STEP_LS_RECURSIVE ? WANT_RECURSIVE : WANT_DIRECT;
	struct page *page = round->page ? round->page : calloc(1, sizeof(*page));

	bloom_add(round->seen, (uint8_t)want, cid->bytes, cid->len);
	if (page) {
		page->round = round;
		page->want = want;
		page->ls_ns = round->ls_ns;
	}
	round->page = page;
	if (!page || buf_reserve(&page->cids, sizeof(cid->len) + cid->len) < 0) {
		round->dropped = true;
		return;
	}
	buf_append(&page->cids, &cid->len, sizeof(cid->len));
	buf_append(&page->cids, cid->bytes, cid->len);
	if (++page->n == TRACKER_PAGE)
		submit_page(round);
}

static void on_ls_done(void *arg, int status, const struct err *e)
{
	struct round *round = arg;
	struct tracker *tracker = round->tracker;

	round->call = NULL;
	round->busy = false;
	if (status == 0) {
		submit_page(round);
		round->listed = round->step == STEP_LS_DIRECT;
		go_to(round, round->step + 1);
	} else {
		page_free(round->page);
		round->page = NULL;
		round->failed = true;
		go_to(round, STEP_END);
		if (!tracker->closing && kubo_monitor_is_connection_error(status) && e)
			kubo_monitor_suspect(tracker);
		else if (!tracker->closing)
			log_warn("could not list the pins of Kubo (%s): checking each pin instead",
				 e ? e->msg : strerror(-status));
	}
	advance(round);
	runtime_unref(tracker);
}

static void start_ls(struct round *round)
{
	int r;

	round->busy = true;
	round->ls_ns = clock_now_ns();
	runtime_ref(round->tracker);
	r = kubo_pin_ls(round->tracker->opt.kubo,
			round->step == STEP_LS_RECURSIVE ? KUBO_RECURSIVE : KUBO_DIRECT, on_listed,
			on_ls_done, round, &round->call);
	if (r < 0)
		on_ls_done(round, r, NULL);
}

/* ---- the order of steps ---- */

static void on_restored(struct restoration *restoration, int status, const struct err *e)
{
	struct round *round = container_of(restoration, struct round, restoration);

	if (status < 0 && !round->tracker->closing)
		log_warn("%s; the next comparison with Kubo tries again", e->msg);
	round->busy = false;
	go_to(round, STEP_COMPARE);
	advance(round);
}

static void round_free(struct round *round)
{
	page_free(round->page);
	bloom_free(round->seen);
	pin_deinit(&round->pin);
	free(round);
}

static void finish(struct round *round)
{
	struct tracker *tracker = round->tracker;
	struct tracker_reconciler *reconciler = &tracker->reconciler;

	assert(reconciler->current == round && !round->busy && round->n_pages == 0);
	if (round->listed) {
		bloom_free(reconciler->present);
		reconciler->present = round->seen;
		round->seen = NULL;
	}
	if (round->epoch == current_epoch(tracker) &&
	    (round->listed || (round->failed && tracker->monitor.known.up)))
		reconciler->surveyed_epoch = round->epoch;
	reconciler->repeats |= round->dropped && !round->failed;
	reconciler->ended_ms = clock_mono_ms();
	reconciler->took_ms = reconciler->ended_ms - round->began_ms;
	reconciler->current = NULL;
	round_free(round);
	runtime_schedule(tracker);
	if (reconciler->repeats)
		reconcile_request(tracker);
}

static void begin(struct round *round)
{
	round->restart = false;
	round->retries |= round->tracker->reconciler.next_retries;
	round->tracker->reconciler.next_retries = false;
	round->adapts |= round->tracker->reconciler.next_adapts;
	round->tracker->reconciler.next_adapts = false;
	go_to(round, round->retries ? STEP_ERRORS : STEP_MISSING);
	round->began_ms = clock_mono_ms();
	round->began_ns = clock_now_ns();
	round->epoch = current_epoch(round->tracker);
}

/* Without choices, only one of the two adapting steps can find a pin. */
static bool must_adapt(const struct round *round)
{
	const bool holds = atomic_load(&round->tracker->standing) == STANDING_HOLDER;

	return round->adapts &&
	       (atomic_load(&round->tracker->has_chosen) || holds == (round->step == STEP_WANTED));
}

/* Skips the steps that do not apply, and starts the next piece of work or ends the round. */
static void advance(struct round *round)
{
	if (round->busy)
		return;
	if (round->restart)
		begin(round);
	if (round->tracker->closing)
		go_to(round, STEP_END);
	if (round->step < STEP_UNWANTED && !round->tracker->monitor.known.up)
		go_to(round, STEP_UNWANTED);
	if (round->step == STEP_UNWANTED && !must_adapt(round))
		go_to(round, STEP_WANTED);
	if (round->step == STEP_WANTED && !must_adapt(round))
		go_to(round, STEP_CLASSIFY);
	if (round->step > STEP_CLASSIFY && !round->tracker->monitor.known.up)
		go_to(round, STEP_END);
	if (round->step == STEP_OLD_HANDOVERS && round->tracker->reconciler.old_handovers_found)
		go_to(round, STEP_END);
	if (round->step == STEP_RESTORE && round->n_pages > 0)
		return; /* the last page calls this function again */
	if (round->step == STEP_END && round->n_pages == 0) {
		finish(round);
	} else if (round->step == STEP_LS_RECURSIVE || round->step == STEP_LS_DIRECT) {
		start_ls(round);
	} else if (round->step == STEP_RESTORE) {
		round->busy = true;
		restore_pins_start(round->tracker, &round->restoration, RESTORATION_IN_ROUND,
				   round->seen, on_restored);
	} else if (round->step != STEP_END) {
		round->batch.done = step_done;
		round->busy = true;
		runtime_ref(round->tracker);
		submit_step(round);
	}
}

/* ---- requests for a round ---- */

static void request(struct tracker *tracker, bool only_reads)
{
	struct tracker_reconciler *reconciler = &tracker->reconciler;
	struct round *round;

	reconciler->repeats =
	    reconciler->current && (reconciler->current->step > STEP_CLASSIFY ||
				    reconciler->current->epoch == current_epoch(tracker));
	if (reconciler->current)
		reconciler->current->restart = !reconciler->repeats;
	if (reconciler->current || tracker->closing)
		return;
	round = calloc(1, sizeof(*round));
	if (!round)
		return; /* the next request or interval starts one */
	round->tracker = tracker;
	round->only_reads = only_reads;
	begin(round);
	round->seen = bloom_new();
	pin_init(&round->pin);
	if (!round->seen) {
		round_free(round);
		return;
	}
	reconciler->current = round;
	advance(round);
}

void reconcile_request(struct tracker *tracker)
{
	request(tracker, false);
}

void reconcile_request_periodic(struct tracker *tracker)
{
	tracker->reconciler.next_retries = true;
	request(tracker, true);
}

void tracker_reconcile(struct tracker *tracker)
{
	tracker->reconciler.next_retries = true;
	reconcile_request(tracker);
}

void reconcile_defer(struct tracker *tracker)
{
	tracker->reconciler.is_deferred = true;
}

void reconcile_start_deferred(struct tracker *tracker)
{
	struct tracker_reconciler *reconciler = &tracker->reconciler;
	int64_t pause_ms = DEFER_FACTOR * reconciler->took_ms;

	if (pause_ms < DEFER_MIN_MS)
		pause_ms = DEFER_MIN_MS;
	if (!reconciler->is_deferred || reconciler->current ||
	    clock_mono_ms() - reconciler->ended_ms < pause_ms)
		return;
	reconciler->is_deferred = false;
	request(tracker, true);
}

void reconcile_adapt_next(struct tracker *tracker)
{
	tracker->reconciler.next_adapts = true;
}

/* ---- a request to queue failed pins again: only the first three steps, also during a round
 * ---- */

static void recovery_step_done(struct store_batch *batch, int status)
{
	struct round *round = container_of(batch, struct round, batch);
	struct tracker *tracker = round->tracker;

	if (status < 0)
		goto out;
	results_publish(tracker, round->changed, round->n_changed);
	if (tracker->closing) {
		status = -ECANCELED;
		goto out;
	}
	if (status == 0)
		go_to(round, round->step + 1);
	if (round->step <= STEP_MISSING) {
		store_submit(tracker->opt.store, batch);
		return;
	}
	runtime_schedule(tracker);
	tracker_reconcile(tracker);
out:
	round->recovery->done(round->recovery, status);
	round_free(round);
	runtime_unref(tracker);
}

int tracker_recover_all(struct tracker *tracker, struct tracker_recovery *recovery)
{
	struct round *round = tracker->closing ? NULL : calloc(1, sizeof(*round));

	if (!round)
		return tracker->closing ? -ECANCELED : -ENOMEM;
	round->tracker = tracker;
	round->recovery = recovery;
	round->step = STEP_PREEMPTED;
	round->place.rank = RANK_FAILED;
	pin_init(&round->pin);
	round->batch.fn = round_run_step;
	round->batch.done = recovery_step_done;
	runtime_ref(tracker);
	store_submit(tracker->opt.store, &round->batch);
	return 0;
}

/* ---- the filter of Kubo's pins ---- */

void reconcile_note_pinned(struct tracker *tracker, enum want want, const struct cid *cid)
{
	if (tracker->reconciler.present)
		bloom_add(tracker->reconciler.present, (uint8_t)want, cid->bytes, cid->len);
}

int tracker_pack_present(const struct tracker *tracker, struct buf *out)
{
	return tracker->reconciler.present ? bloom_pack(tracker->reconciler.present, out)
					   : -ENODATA;
}

bool tracker_is_present(const struct bloom *present, const struct cid *cid)
{
	return bloom_has(present, WANT_RECURSIVE, cid->bytes, cid->len);
}

/* ---- start and stop ---- */

void reconcile_init(struct tracker *tracker, uint64_t generation)
{
	tracker->reconciler.generation = generation;
	tracker->reconciler.n_generations = 1;
}

void reconcile_stop(struct tracker *tracker)
{
	struct round *round = tracker->reconciler.current;

	if (!round)
		return;
	if (round->call)
		kubo_cancel(round->call);
	restore_pins_cancel(&round->restoration);
}

void reconcile_deinit(struct tracker *tracker)
{
	bloom_free(tracker->reconciler.present);
}

bool reconcile_is_running(const struct tracker *tracker)
{
	return tracker->reconciler.current != NULL;
}

bool reconcile_has_rested(const struct tracker *tracker, int64_t least_ms, int64_t factor)
{
	const struct tracker_reconciler *reconciler = &tracker->reconciler;

	return !reconciler->current &&
	       clock_mono_ms() >= reconciler->ended_ms + least_ms + factor * reconciler->took_ms;
}
