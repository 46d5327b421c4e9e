#include "tests/lib/unit.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>

#include "tests/unit/tracker/tracker_fixture.h"

#define MANY (TRACKER_PAGE + 100)

/* A recovery and its result. */
struct asked {
	struct tracker_recovery r;
	unsigned dones;
	int status;
};

static void on_done(struct tracker_recovery *r, int status)
{
	struct asked *a = container_of(r, struct asked, r);

	a->dones++;
	a->status = status;
}

static void asked_wait(struct fix *f, const struct asked *a, unsigned dones)
{
	while (a->dones < dones)
		fix_step(f);
}

static int recover_cid(struct fix *f, unsigned i, struct asked *a)
{
	struct cid cid;

	store_fix_cid(i, &cid);
	return tracker_recover_cid(f->t, &cid, &a->r);
}

/* Adds @n pins that Kubo refuses. */
static void fail_pins(struct fix *f, unsigned n)
{
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no such block");
	for (unsigned i = 0; i < n; i++) {
		fix_pin(f, i);
		fix_store(f);
	}
	fix_start(f);
	fix_settle(f, 0);
	assert_int_equal(n, fix_count(f, STATUS_PIN_ERROR));
}

static void recover_all(struct fix *f)
{
	struct asked a = { .r.done = on_done };

	assert_int_equal(0, tracker_recover_all(f->t, &a.r));
	asked_wait(f, &a, 1);
	assert_int_equal(0, a.status);
}

TEST_WITH(all_failed_pins_are_queued_on_request, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fail_pins(f, MANY);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	recover_all(f);
	fix_settle(f, 0);
	while (fix_count(f, STATUS_PINNED) < MANY) /* a turn may have begun in the middle */
		fix_after(f, 1);
}

TEST_WITH(a_request_for_all_pins_fails_if_the_disk_is_full, fix_setup, fix_teardown)
{
	struct rlimit usual, full;
	struct asked a = { .r.done = on_done };
	struct fix *f = *state;

	fail_pins(f, 5);
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(0, getrlimit(RLIMIT_FSIZE, &usual));
	full = (struct rlimit){ 0, usual.rlim_max };
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &full));
	assert_int_equal(0, tracker_recover_all(f->t, &a.r));
	asked_wait(f, &a, 1);
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &usual));
	assert_int_equal(-EFBIG, a.status);
	assert_int_equal(5, fix_count(f, STATUS_PIN_ERROR));
}

TEST_WITH(what_kubo_lost_is_queued_too, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	for (unsigned i = 0; i < 3; i++) {
		fix_pin(f, i);
		fix_store(f);
		fix_set_kubo(f, i, KUBO_RECURSIVE);
	}
	fix_start(f);
	fix_settle(f, 0);
	fix_set_kubo(f, 1, KUBO_UNPINNED);
	fix_now_ns += NS_PER_S;
	tracker_reconcile(f->t);
	fix_settle(f, 0);
	assert_int_equal(1, fix_count(f, STATUS_UNEXPECTEDLY_UNPINNED));
	recover_all(f);
	fix_settle(f, 0);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

TEST_WITH(one_pin_is_queued_if_it_failed, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct asked a = { .r.done = on_done };
	uint64_t bad;

	fix_start(f);
	fix_settle(f, 0);
	fix_pin(f, 1);
	fix_put(f);
	fix_settle(f, 0);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no such block");
	fix_pin(f, 2);
	bad = fix_put(f);
	fix_settle(f, 0);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	assert_int_equal(0, recover_cid(f, 1, &a));
	asked_wait(f, &a, 1);
	assert_int_equal(0, a.status);
	assert_int_equal(0, a.r.queued);
	assert_int_equal(0, recover_cid(f, 2, &a));
	asked_wait(f, &a, 2);
	assert_int_equal(bad, a.r.queued);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, bad).status);
	assert_int_equal(0, fix_status(f, bad).rank);
	assert_int_equal(1, fix_status(f, bad).attempts);
	assert_int_equal(0, recover_cid(f, 3, &a));
	asked_wait(f, &a, 3);
	assert_int_equal(0, a.status);
	assert_int_equal(0, a.r.queued);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_settle(f, 0);
}

static struct unpin_row first_unpin(struct fix *f)
{
	struct store_txn *t = store_fix_read(&f->s);
	struct unpin_row row;

	assert_int_equal(0, unpin_next(t, 0, &row));
	store_read_end(t);
	return row;
}

TEST_WITH(an_unpin_that_failed_is_due_at_once, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct asked a = { .r.done = on_done };

	fix_start(f);
	fix_settle(f, 0);
	fix_pin(f, 1);
	fix_put(f);
	fix_settle(f, 0);
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, -EREMOTEIO, "the disk is away");
	fix_del(f, 1);
	fix_pass(f, 3);
	fix_settle(f, 0);
	assert_string_equal("the disk is away", first_unpin(f).error);
	assert_true(first_unpin(f).due_ns > fix_now_ns);
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, 0, NULL);
	assert_int_equal(0, recover_cid(f, 1, &a));
	asked_wait(f, &a, 1);
	assert_int_equal(0, a.status);
	fix_pass(f, 0);
	fix_settle(f, 0);
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, recover_cid(f, 2, &a));
	asked_wait(f, &a, 2);
	assert_int_equal(0, a.status);
}

TEST_WITH(pins_are_queued_also_while_kubo_is_away, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fail_pins(f, MANY);
	kubo_fake_away(f->kubo, true);
	uv_timer_set_repeat(&f->t->monitor.probe, 1); /* the next query to Kubo is due now */
	uv_timer_again(&f->t->monitor.probe);
	while (f->t->monitor.known.up)
		fix_step(f);
	recover_all(f);
	assert_int_equal(MANY, fix_count(f, STATUS_PIN_QUEUED));
	assert_int_equal(MANY, f->changed[STATUS_PIN_QUEUED]);
	fix_settle(f, 0);
}

TEST_WITH(who_asks_hears_of_it_before_the_end, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct asked a = { .r.done = on_done };
	struct tracker *t;

	fail_pins(f, 5);
	assert_int_equal(0, recover_cid(f, 1, &a));
	t = f->t;
	f->t = NULL;
	tracker_close(t, NULL, NULL);
	assert_int_equal(-ECANCELED, tracker_recover_cid(t, &a.r.cid, &a.r));
	asked_wait(f, &a, 1);
	assert_int_equal(1, a.dones);
}

/* ---- content that is not found ---- */

/* Adds @n pins without available content; pin/add is held from then on. */
static void lose_content(struct fix *f, unsigned n)
{
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ETIMEDOUT, "no progress");
	for (unsigned i = 0; i < n; i++) {
		fix_pin(f, i);
		fix_store(f);
	}
	fix_run(f);
	assert_int_equal(n, fix_count(f, STATUS_PIN_ERROR));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
}

TEST_WITH(retries_take_no_place_from_other_pins, fix_setup, fix_teardown)
{
	static const int32_t limits[] = { 1, 4 };
	struct fix *f = *state;
	uint64_t serial;

	for (unsigned i = 0; i < ARRAY_LEN(limits); i++) {
		f->config.concurrent_pins = limits[i];
		lose_content(f, 100);
		fix_pass(f, 3600);
		fix_settle(f, (unsigned)limits[i]);
		assert_int_equal(100, fix_count(f, STATUS_PIN_ERROR));
		serial = fix_add(f, 200 + i);
		fix_settle(f, (unsigned)limits[i] + 1);
		assert_true(tracker_pinning(f->t, serial));
		fix_del(f, 200 + i);
		kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
		fix_close(f);
		f->closed = false;
	}
}

TEST_WITH(retries_take_turns, fix_setup, fix_teardown)
{
	uint32_t least = UINT32_MAX, most = 0;
	struct fix *f = *state;
	struct status_place place = { 0 };
	struct store_txn *t;

	f->config.concurrent_pins = 1;
	f->config.priority_pin_max_retries = 0;
	lose_content(f, 40);
	fix_pass(f, 3600); /* all pins are due again */
	fix_settle(f, 1);
	fix_pass(f, 1);
	fix_settle(f, 8);
	for (unsigned i = 0; i < 80; i++) { /* the longest attempt ends for the next pin */
		fix_pass(f, 3600);
		fix_settle(f, 8);
	}
	t = store_fix_read(&f->s);
	while (status_next(t, STATUS_PIN_ERROR, &place) == 0) {
		struct status_row row;

		assert_int_equal(0, status_get(t, place.serial, &row));
		least = row.attempts < least ? row.attempts : least;
		most = row.attempts > most ? row.attempts : most;
	}
	store_read_end(t);
	assert_in_range(least, 3, most);
	assert_in_range(most, least, least + 1);
}

/* ---- garbage collection ---- */

struct watch {
	struct tracker_gc_watch w;
	unsigned keys, errors, dones;
	int status;
};

static void on_each(struct tracker_gc_watch *w, const char *key, const char *error)
{
	struct watch *x = container_of(w, struct watch, w);

	x->keys += key != NULL;
	x->errors += error != NULL;
}

static void on_collected(struct tracker_gc_watch *w, int status, const struct err *e)
{
	struct watch *x = container_of(w, struct watch, w);

	x->dones++;
	x->status = status;
	assert_int_equal(status < 0, e != NULL);
}

TEST_WITH(who_waits_for_garbage_collection_is_told, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct watch a = { .w = { .each = on_each, .done = on_collected } }, b = a;

	fix_start(f);
	fix_settle(f, 0);
	assert_int_equal(0, tracker_gc(f->t, &a.w, NULL));
	assert_int_equal(-EBUSY, tracker_gc(f->t, NULL, NULL));
	assert_int_equal(0, a.dones);
	fix_settle(f, 0);
	assert_int_equal(1, a.dones);
	assert_int_equal(0, a.status);
	assert_int_equal(1, a.keys);
	assert_int_equal(1, a.errors);
	kubo_fake_fail(f->kubo, KUBO_FAKE_GC, -EREMOTEIO, "no repo");
	assert_int_equal(0, tracker_gc(f->t, &b.w, NULL));
	fix_settle(f, 0);
	assert_int_equal(-EREMOTEIO, b.status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	assert_int_equal(0, tracker_gc(f->t, &b.w, NULL));
	fix_close(f);
	assert_int_equal(2, b.dones);
	assert_int_equal(-ECANCELED, b.status);
	assert_int_equal(1, a.dones);
}

TEST_WITH(garbage_is_collected_again_for_those_who_ask_meanwhile, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct watch a = { .w = { .each = on_each, .done = on_collected } }, b = a, c = a;

	fix_start(f);
	fix_settle(f, 0);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	assert_int_equal(0, tracker_gc(f->t, &a.w, NULL));
	assert_int_equal(0, tracker_gc(f->t, &b.w, NULL));
	assert_int_equal(0, tracker_gc(f->t, &c.w, NULL));
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, false);
	while (c.dones == 0) {
		assert_int_equal(0, b.dones);
		fix_step(f);
	}
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
	assert_int_equal(1, a.dones);
	assert_int_equal(1, b.dones);
	assert_int_equal(a.keys, c.keys);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	assert_int_equal(0, tracker_gc(f->t, &a.w, NULL));
	assert_int_equal(0, tracker_gc(f->t, &b.w, NULL));
	tracker_gc_cancel(f->t);
	fix_settle(f, 0);
	assert_int_equal(-ECANCELED, a.status);
	assert_int_equal(-ECANCELED, b.status);
}
