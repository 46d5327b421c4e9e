/* Many small pins: the extra calls of the first lane, checks that wait for a sync, and
 * gathering. */
#include "tests/lib/unit.h"

#include "tests/unit/tracker/tracker_fixture.h"

#define USUAL_PINS 10 /* the default of concurrent_pins */
#define WIDEST (8 * USUAL_PINS)
#define WAITING_CHECKS 128

static void start(struct fix *f, int32_t concurrent_pins)
{
	f->config.concurrent_pins = concurrent_pins;
	f->kubo_config.pin_timeout_ms = 120000;
	fix_run(f);
}

static void add_pins(struct fix *f, unsigned from, unsigned n)
{
	for (unsigned i = from; i < from + n; i++)
		fix_add(f, i);
}

static unsigned count_ops(const struct fix *f, enum op_state state)
{
	unsigned n = 0;

	list_each_entry (const struct op, op, &f->t->ops.running, link)
		n += op->state == state;
	return n;
}

static unsigned count_reading_checks(const struct fix *f)
{
	unsigned n = 0;

	list_each_entry (const struct op, op, &f->t->ops.running, link)
		n += op->check.call != NULL;
	return n;
}

/* Runs until all calls that Kubo answers have ended, and the tracker starts no further one. */
static void run_calls(struct fix *f)
{
	for (unsigned quiet = 0; quiet < 3; quiet++) {
		uv_run(&f->s.loop, UV_RUN_NOWAIT);
		if (kubo_fake_due(f->kubo))
			quiet = 0;
	}
	fix_check(f);
}

/* Lets Kubo finish the running pin/add calls after @ms, and returns the number of the next ones. */
static unsigned finish_calls_after(struct fix *f, int64_t ms)
{
	fix_mono_ms += ms;
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	run_calls(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	run_calls(f);
	return count_ops(f, OP_PINNING);
}

/* Queues @n pins, whose pin/add calls Kubo holds. */
static void hold_pins(struct fix *f, unsigned n)
{
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	add_pins(f, 0, n);
	run_calls(f);
}

static void finish_all(struct fix *f, unsigned n)
{
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, false);
	fix_settle(f, 0);
	assert_int_equal(n, fix_count(f, STATUS_PINNED));
	assert_int_equal(0, f->changed[STATUS_PIN_ERROR]);
}

TEST_WITH(quick_pins_widen_the_first_lane_up_to_eight_calls_per_slot, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	start(f, USUAL_PINS);
	hold_pins(f, 240);
	assert_int_equal(USUAL_PINS, count_ops(f, OP_PINNING));
	assert_in_range(finish_calls_after(f, 200), 2 * USUAL_PINS, 3 * USUAL_PINS);
	assert_in_range(finish_calls_after(f, 200), 6 * USUAL_PINS, WIDEST);
	assert_int_equal(WIDEST, finish_calls_after(f, 200));
	finish_all(f, 240);
}

TEST_WITH(the_first_lane_is_narrow_again_when_no_pin_is_quick, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	start(f, USUAL_PINS);
	hold_pins(f, 100);
	assert_true(finish_calls_after(f, 200) > USUAL_PINS);
	assert_int_equal(USUAL_PINS, finish_calls_after(f, 1000));
	finish_all(f, 100);
}

TEST_WITH(pins_that_only_wait_for_each_other_narrow_the_first_lane, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	start(f, USUAL_PINS);
	hold_pins(f, 100);
	assert_true(finish_calls_after(f, 100) > USUAL_PINS);
	assert_int_equal(USUAL_PINS, finish_calls_after(f, 400));
	finish_all(f, 100);
}

TEST_WITH(quick_pins_widen_no_lane_if_concurrent_pins_is_below_10, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	start(f, USUAL_PINS - 1);
	hold_pins(f, 60);
	for (unsigned round = 0; round < 4; round++)
		assert_int_equal(USUAL_PINS - 1, finish_calls_after(f, 200));
	finish_all(f, 60);
}

static void report_progress(struct fix *f, uint64_t nodes)
{
	list_each_entry (const struct op, op, &f->t->ops.running, link)
		if (op->state == OP_PINNING)
			kubo_fake_progress(f->kubo, &op->cid, nodes);
	run_calls(f);
}

TEST_WITH(large_pins_after_small_ones_soon_keep_the_usual_limit, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	start(f, USUAL_PINS);
	hold_pins(f, 240);
	while (finish_calls_after(f, 200) < WIDEST)
		;
	for (uint64_t nodes = 1; nodes <= 6; nodes++) {
		fix_mono_ms += 500;
		report_progress(f, nodes);
		if (nodes >= 2)
			assert_in_range(count_ops(f, OP_PINNING), USUAL_PINS, 2 * USUAL_PINS);
	}
	finish_all(f, 240);
	/* The restarted pins may have left damaged blocks, so they were hashed. */
	assert_int_equal(WIDEST - 2 * USUAL_PINS, kubo_fake_calls(f->kubo, KUBO_FAKE_CHECK));
}

TEST_WITH(only_a_pin_that_is_not_quick_is_asked_for_its_size, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	start(f, USUAL_PINS);
	hold_pins(f, 1);
	report_progress(f, 1);
	report_progress(f, 2);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_GET));
	fix_mono_ms += 1000;
	report_progress(f, 3);
	report_progress(f, 4);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_GET));
	finish_all(f, 1);
}

/* ---- checks ---- */

static int doubt_copies(struct store_txn *txn, unsigned n)
{
	struct cid cid;
	int r = 0;

	for (unsigned i = 0; r == 0 && i < n; i++) {
		store_fix_cid(i, &cid);
		r = verified_doubt(txn, &cid);
	}
	return r;
}

/* Queues @n pins that need a check, and runs until all that have begun wait for a sync that hangs.
 * The caller must unlock fix_disk. */
static void await_sync(struct fix *f, unsigned n)
{
	struct store_txn *txn = store_fix_write(&f->s);

	assert_int_equal(0, doubt_copies(txn, n));
	assert_int_equal(0, store_commit(txn));
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	pthread_mutex_lock(&fix_disk);
	add_pins(f, 0, n);
	run_calls(f);
}

/* Ends that sync, and runs until all checks have had theirs. */
static void end_sync(struct fix *f)
{
	pthread_mutex_unlock(&fix_disk);
	while (!list_empty(&f->t->results.unsynced) || !list_empty(&f->t->results.syncing))
		fix_step(f);
	run_calls(f);
}

TEST_WITH(checks_that_wait_for_a_sync_hold_no_slot_but_begin_one_per_slot, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned n_waiting, n_probes;

	start(f, USUAL_PINS);
	await_sync(f, 240);
	n_waiting = count_ops(f, OP_VERIFYING);
	n_probes = kubo_fake_calls(f->kubo, KUBO_FAKE_FIND);
	end_sync(f);
	assert_in_range(n_waiting, WAITING_CHECKS, WAITING_CHECKS + WIDEST);
	assert_int_equal(0, n_probes);
	assert_int_equal(USUAL_PINS, count_reading_checks(f));
	assert_int_equal(0, fix_count(f, STATUS_PINNED));
	finish_all(f, 240);
	assert_int_equal(240, kubo_fake_calls(f->kubo, KUBO_FAKE_CHECK));
}

TEST_WITH(waiting_checks_hold_their_slots_if_concurrent_pins_is_below_10, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned n_waiting;

	start(f, USUAL_PINS - 1);
	await_sync(f, 30);
	n_waiting = count_ops(f, OP_VERIFYING);
	pthread_mutex_unlock(&fix_disk);
	assert_int_equal(USUAL_PINS - 1, n_waiting);
	finish_all(f, 30);
}

TEST_WITH(a_new_pin_gets_the_next_slot_although_large_checks_have_waited, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	start(f, USUAL_PINS);
	for (unsigned i = 0; i < 100; i++)
		fix_set_kubo(f, i, KUBO_RECURSIVE);
	await_sync(f, 100);
	end_sync(f);
	assert_int_equal(100, count_ops(f, OP_VERIFYING));
	fix_pass(f, 1);
	run_calls(f);
	assert_int_equal(USUAL_PINS, count_ops(f, OP_VERIFYING));
	serial = fix_add(f, 100);
	fix_del(f, 0); /* Its check is among the first ones. */
	while (fix_status(f, serial).status != STATUS_PINNED)
		fix_step(f);
	assert_in_range(count_ops(f, OP_VERIFYING), USUAL_PINS - 1, 2 * USUAL_PINS);
	finish_all(f, 100);
}

static struct op *find_check_without_slot(const struct fix *f)
{
	list_each_entry (struct op, op, &f->t->ops.running, link)
		if (op->check_needs_slot)
			return op;
	return NULL;
}

TEST_WITH(a_check_that_waits_for_a_slot_ends_with_its_pin_or_the_tracker, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned n_running;

	start(f, USUAL_PINS);
	await_sync(f, 30);
	end_sync(f);
	n_running = count_ops(f, OP_VERIFYING);
	assert_non_null(find_check_without_slot(f));
	for (unsigned i = 0; i < 30; i++) {
		struct cid cid;

		store_fix_cid(i, &cid);
		if (cid_equal(&cid, &find_check_without_slot(f)->cid)) {
			fix_del(f, i);
			break;
		}
	}
	run_calls(f);
	assert_int_equal(n_running - 1, count_ops(f, OP_VERIFYING));
	assert_non_null(find_check_without_slot(f));
	fix_close(f);
	assert_true(f->closed);
	assert_int_equal(0, fix_count(f, STATUS_PINNED));
}

/* ---- gathering ---- */

TEST_WITH(results_are_gathered_only_while_further_ones_are_expected, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct cid slow;

	start(f, USUAL_PINS);
	/* The last commit seems to be so recent that no wait ends by itself. */
	f->t->results.committed_ms = INT64_MAX / 2;
	assert_int_equal(STATUS_PINNED, fix_status(f, fix_pinned(f, 0)).status);

	f->t->results.committed_ms = INT64_MAX / 2;
	store_fix_cid(1, &slow);
	kubo_fake_mute(f->kubo, &slow, true);
	add_pins(f, 1, 2);
	run_calls(f);
	assert_false(list_empty(&f->t->ops.finished));
	fix_pass(f, 1);
	while (fix_count(f, STATUS_PINNED) < 2)
		fix_step(f);
}

TEST_WITH(an_emptied_kubo_is_not_asked_twice_whether_it_has_a_pin, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned n_queries;

	start(f, USUAL_PINS);
	add_pins(f, 0, 20);
	fix_settle(f, 0);
	for (unsigned i = 0; i < 20; i++)
		fix_set_kubo(f, i, KUBO_UNPINNED);
	n_queries = kubo_fake_calls(f->kubo, KUBO_FAKE_LS_ONE);
	fix_now_ns += NS_PER_S;
	tracker_reconcile(f->t);
	fix_settle(f, 0);
	assert_int_equal(20, fix_count(f, STATUS_UNEXPECTEDLY_UNPINNED));
	assert_int_equal(n_queries, kubo_fake_calls(f->kubo, KUBO_FAKE_LS_ONE));
	fix_after(f, 1);
	assert_int_equal(20, fix_count(f, STATUS_PINNED));
}
