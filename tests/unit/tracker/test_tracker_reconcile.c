#include "tests/lib/unit.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>

#include "tests/unit/tracker/tracker_fixture.h"

#define MANY 1200

static void run_until_changed(struct fix *f, enum status status, unsigned times)
{
	while (f->changed[status] < times)
		fix_step(f);
}

TEST_WITH(what_kubo_has_is_marked_without_a_call_each, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	for (unsigned i = 0; i < MANY; i++) {
		fix_pin(f, i)->max_depth = i % 5 ? -1 : 0;
		fix_store(f);
		fix_set_kubo(f, i, i % 5 ? KUBO_RECURSIVE : KUBO_DIRECT);
	}
	fix_now_ns += NS_PER_S;
	fix_start(f);
	f->t->reconciler.surveyed_epoch = 0;
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	for (unsigned i = 0; i < 3; i++) /* requested just now, and not pinned in Kubo yet */
		fix_add(f, MANY + i);
	fix_settle(f, 3);
	assert_int_equal(MANY, fix_count(f, STATUS_PINNED));
	assert_int_equal(MANY, f->changed[STATUS_PINNED]);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_settle(f, 0);
	assert_int_equal(MANY + 3, fix_count(f, STATUS_PINNED));
	assert_int_equal(3, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
}

/* Stores pins that Kubo has lost, from CID @from on. */
static void store_lost(struct fix *f, unsigned from)
{
	const struct status_row lost = { .status = STATUS_UNEXPECTEDLY_UNPINNED,
					 .retry_s = clock_now_s() + 1 };
	struct store_txn *t = store_fix_write(&f->s);

	for (unsigned i = 0; i < MANY; i++)
		assert_int_equal(0,
				 status_put(t, store_fix_set(t, fix_pin(f, from + i), 0), &lost));
	assert_int_equal(0, store_commit(t));
}

/* Kubo disappears after the first page of pins that a round queues. */
static void lose_kubo(void *arg, const struct cid *cid, uint64_t serial, enum status status,
		      const char *error)
{
	struct fix *f = arg;

	if (status != STATUS_PIN_QUEUED || !f->t->monitor.known.up)
		return;
	kubo_fake_away(f->kubo, true);
	kubo_monitor_note_restart(f->t);
}

TEST_WITH(pins_of_others_are_decided_when_kubo_disappears_during_a_round, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	f->config.concurrent_pins = 1;
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	fix_start(f);
	f->t->opt.events.changed = lose_kubo;
	fix_add(f, 0); /* takes the only slot */
	fix_pin(f, 1);
	fix_leave_to_other(f);
	serial = fix_put(f);
	store_lost(f, 2);
	fix_settle(f, 1);
	assert_int_equal(1, f->downs);
	assert_int_equal(MANY - TRACKER_PAGE, fix_count(f, STATUS_UNEXPECTEDLY_UNPINNED));
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
}

TEST_WITH(a_replaced_pinset_is_compared_again, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	for (unsigned i = 0; i < 50; i++) {
		fix_pin(f, i);
		fix_store(f);
		fix_set_kubo(f, i, KUBO_RECURSIVE);
	}
	fix_pin(f, 77);
	fix_store(f);
	tracker_pinset_replaced(f->t);
	fix_settle(f, 0);
	assert_int_equal(51, fix_count(f, STATUS_PINNED));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
}

/* Other members can change many pins at a time, again and again. */
TEST_WITH(a_changed_pinset_causes_no_retries_of_what_has_failed, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, -EREMOTEIO, "no");
	fix_del(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no");
	fix_add(f, 2);
	fix_after(f, 1);
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	tracker_pinset_replaced(f->t);
	fix_settle(f, 0);
	fix_after(f, 1);
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	tracker_reconcile(f->t);
	fix_settle(f, 0);
	fix_after(f, 1);
	assert_int_equal(3, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
}

TEST_WITH(many_pins_that_move_away_cause_no_retries_of_what_has_failed, fix_setup, fix_teardown)
{
	const struct status_row held = { .status = STATUS_PIN_QUEUED, .was_pinned = true };
	struct fix *f = *state;
	uint64_t serials[MANY];
	struct store_txn *t;

	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no");
	fix_add(f, MANY);
	fix_after(f, 1);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	t = store_fix_write(&f->s);
	for (unsigned i = 0; i < MANY; i++) {
		fix_pin(f, i);
		fix_leave_to_other(f);
		fix_set_kubo(f, i, KUBO_RECURSIVE);
		serials[i] = store_fix_set(t, &f->pin, 0);
		assert_int_equal(0, status_put(t, serials[i], &held));
	}
	assert_int_equal(0, store_commit(t));
	for (unsigned i = 0; i < MANY; i++)
		tracker_pin_put(f->t, serials[i]);
	fix_settle(f, 0);
	assert_int_equal(MANY, fix_count(f, STATUS_REMOTE));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
}

/* Other members can add many pins at a time, and so often that no round ends in between. */
TEST_WITH(many_new_pins_do_not_wait_for_a_comparison, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS, true);
	fix_pin(f, 1);
	fix_store(f);
	tracker_pinset_replaced(f->t);
	run_until_changed(f, STATUS_PINNED, 1);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

TEST_WITH(a_comparison_counts_although_many_pins_are_added_meanwhile, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	kubo_fake_hold(f->kubo, KUBO_FAKE_LS, true);
	fix_start(f);
	fix_until_call(f, KUBO_FAKE_LS);
	fix_pin(f, 1);
	fix_leave_to_other(f);
	fix_store(f);
	tracker_pinset_replaced(f->t);
	assert_false(f->t->monitor.known.compared);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS, false);
	fix_until_call(f, KUBO_FAKE_LS); /* the direct pins */
	fix_until_call(f, KUBO_FAKE_LS); /* the next round */
	assert_true(f->t->monitor.known.compared);
}

TEST_WITH(a_round_finds_what_kubo_lost_and_pins_it_again, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial = 0;

	fix_run(f);
	for (unsigned i = 0; i < 100; i++) {
		fix_pin(f, i)->max_depth = i % 2 ? -1 : 0;
		serial = fix_put(f);
	}
	fix_settle(f, 0);
	assert_int_equal(100, fix_count(f, STATUS_PINNED));
	fix_now_ns += NS_PER_S;
	fix_set_kubo(f, 99, KUBO_UNPINNED);
	fix_set_kubo(f, 98, KUBO_RECURSIVE); /* another kind than the pin requires */
	tracker_reconcile(f->t);
	fix_settle(f, 0);
	assert_int_equal(2, f->changed[STATUS_UNEXPECTEDLY_UNPINNED]);
	assert_int_equal(STATUS_UNEXPECTEDLY_UNPINNED, fix_status(f, serial).status);
	assert_string_equal("the item should be pinned but it is not", f->error);
	assert_int_equal(98, fix_count(f, STATUS_PINNED));
	fix_after(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 99));
	assert_int_equal(99, fix_count(f, STATUS_PINNED));
	assert_int_equal(1, fix_count(f, STATUS_PIN_ERROR));
}

TEST_WITH(recover_compares_a_pinned_one_and_queues_others, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	tracker_recover(f->t, &f->pin.cid);
	fix_until_call(f, KUBO_FAKE_LS_ONE);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));

	fix_set_kubo(f, 1, KUBO_UNPINNED);
	tracker_recover(f->t, &f->pin.cid);
	run_until_changed(f, STATUS_UNEXPECTEDLY_UNPINNED, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no");
	fix_after(f, 0);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	tracker_recover(f->t, &f->pin.cid);
	run_until_changed(f, STATUS_PINNED, 2);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

TEST_WITH(a_late_answer_of_kubo_does_not_bring_back_a_pin_that_this_peer_gave_up, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	tracker_recover(f->t, &f->pin.cid);
	tracker_set_standing(f->t, STANDING_ON_DEMAND);
	fix_settle(f, 1);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);

	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_settle(f, 0);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	assert_true(fix_status(f, serial).was_pinned);
}

TEST_WITH(pins_are_not_compared_again_at_once_while_the_disk_is_full, fix_setup, fix_teardown)
{
	struct rlimit usual, full;
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_LS_ONE, -EREMOTEIO, "no");
	serial = fix_pinned(f, 1);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_now_ns += NS_PER_S;
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(0, getrlimit(RLIMIT_FSIZE, &usual));
	full = (struct rlimit){ 0, usual.rlim_max };
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &full));
	reconcile_request(f->t);
	while (f->t->reconciler.current && kubo_fake_calls(f->kubo, KUBO_FAKE_LS) < 10)
		fix_step(f);
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &usual));
	assert_int_equal(4, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	f->t->reconciler.ended_ms -= 10000; /* long before pin_recover_interval */
	fix_after(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
}

TEST_WITH(a_periodic_round_writes_only_if_it_finds_work, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	int64_t committed_ms;

	for (unsigned i = 0; i < 3; i++) {
		fix_pin(f, i);
		fix_store(f);
	}
	fix_run(f);
	assert_int_equal(3, fix_count(f, STATUS_PINNED));
	fix_now_ns += NS_PER_S;
	fix_mono_ms += 1000;
	committed_ms = store_progress_ms(f->s.store);
	reconcile_request_periodic(f->t);
	fix_settle(f, 0);
	assert_null(f->t->reconciler.current);
	assert_int_equal(committed_ms, store_progress_ms(f->s.store));

	fix_set_kubo(f, 1, KUBO_UNPINNED);
	reconcile_request_periodic(f->t);
	fix_settle(f, 0);
	assert_int_equal(1, f->changed[STATUS_UNEXPECTEDLY_UNPINNED]);
}
