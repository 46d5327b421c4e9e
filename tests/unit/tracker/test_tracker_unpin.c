#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/tracker/tracker_fixture.h"

TEST_WITH(an_unpin_waits_for_its_time, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct cid cid;

	fix_run(f);
	fix_pinned(f, 1);
	pace_timer_stop(&f->t->tick); /* the unpin does not wait for the next one */
	fix_del(f, 1);
	fix_now_ns += NS_PER_S / 2 - NS_PER_MS;
	fix_settle(f, 0);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, true);
	fix_now_ns += NS_PER_MS;
	fix_until_call(f, KUBO_FAKE_RM);
	store_fix_cid(1, &cid);
	assert_true(tracker_unpinning(f->t, &cid));
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, false);
	fix_settle(f, 0);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(1, f->changed[STATUS_UNPIN_QUEUED]);
	assert_int_equal(1, f->changed[STATUS_UNPINNING]);
	assert_int_equal(1, f->changed[STATUS_UNPINNED]);
}

TEST_WITH(what_another_pin_replaces_stays_until_that_is_pinned, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_PIN_ROOT, true);
	fix_pin(f, 2);
	store_fix_cid(1, &f->pin.pin_update);
	fix_put(f);
	fix_del(f, 1);
	fix_until_call(f, KUBO_FAKE_PIN_ROOT);
	fix_pass(f, 60);
	fix_settle(f, 1);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	kubo_fake_hold(f->kubo, KUBO_FAKE_PIN_ROOT, false);
	fix_settle(f, 0);
	fix_after(f, 2);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 2));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

/* Stores pins that have failed, and are not tried again soon. The last one replaces pin 1. */
static void put_failed(struct fix *f, unsigned n)
{
	struct status_row failed = { .status = STATUS_PIN_ERROR,
				     .rank = RANK_FAILED,
				     .attempts = 9,
				     .since_ns = fix_now_ns,
				     .retry_s = fix_now_ns / NS_PER_S + 100000 };
	struct store_txn *t = store_fix_write(&f->s);

	for (unsigned i = 0; i < n; i++) {
		fix_pin(f, 100 + i);
		if (i == n - 1)
			store_fix_cid(1, &f->pin.pin_update);
		assert_int_equal(0, status_put(t, store_fix_set(t, &f->pin, 1), &failed));
	}
	assert_int_equal(0, store_commit(t));
}

/* Asks for pin 1 until all unfinished pins have been read, as the tracker does each second. */
static bool is_replaced(struct fix *f)
{
	struct store_txn *t;
	struct unpin_row row = { 0 };
	unsigned steps = 0;
	bool ret = true;

	store_fix_cid(1, &row.cid);
	assert_int_equal(0, store_read(f->s.store, &t));
	row.sequence = store_info(t)->next_serial - 1;
	while (ret && (steps == 0 || f->t->keep.updates.before <= row.sequence)) {
		fix_mono_ms += 1000;
		ret = keep_reasons_of_unpin(f->t, t, &row) & KEEP_UPDATE_SOURCE;
		assert_true(++steps < 9);
	}
	store_read_end(t);
	return ret;
}

TEST_WITH(a_replacement_behind_many_failed_pins_is_found, fix_setup, fix_teardown)
{
	const unsigned n = 12000;
	struct fix *f = *state;
	struct store_txn *t;
	struct cid cid;

	fix_run(f);
	put_failed(f, n);
	assert_true(is_replaced(f));
	store_fix_cid(100 + n - 1, &cid);
	t = store_fix_write(&f->s);
	store_fix_unset(t, &cid);
	assert_int_equal(0, store_commit(t));
	assert_false(is_replaced(f));
}

TEST_WITH(an_unpin_does_not_wait_for_a_clock_that_was_set_back, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_pinned(f, 2);
	fix_del(f, 1);
	fix_now_ns -= 86400 * NS_PER_S;
	fix_after(f, 2);
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, -EREMOTEIO, "no");
	fix_del(f, 2);
	fix_after(f, 2);
	assert_int_equal(1, fix_unpins(f));
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, 0, NULL);
	fix_now_ns -= 60 * NS_PER_S;
	fix_after(f, 10);
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(what_is_pinned_again_is_not_unpinned, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	serial = fix_pinned(f, 1);
	fix_after(f, 5);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(0, f->changed[STATUS_UNPINNED]);
}

TEST_WITH(an_unpin_waits_for_changes_of_other_members_that_can_pin_it_again, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_pinned(f, 2);
	f->behind = true;
	fix_del(f, 1);
	fix_del(f, 2);
	fix_after(f, 60);
	assert_int_equal(2, fix_unpins(f));
	fix_pinned(f, 1);
	f->behind = false;
	fix_after(f, 1);
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 2));
}

TEST_WITH(an_unpin_does_not_wait_longer_than_ten_minutes_for_other_members, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	f->behind = true;
	fix_del(f, 1);
	fix_after(f, 599);
	assert_int_equal(1, fix_unpins(f));
	fix_after(f, 2);
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(an_unpin_of_before_the_start_waits_until_other_members_are_heard, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_pinned(f, 2);
	fix_pinned(f, 3);
	fix_del(f, 1);
	fix_close(f);
	fix_now_ns += 86400 * NS_PER_S;
	f->closed = false;
	f->unheard = true;
	fix_run(f);
	fix_after(f, 60);
	assert_int_equal(1, fix_unpins(f));
	fix_del(f, 3); /* The old entry does not delay this one. */
	fix_after(f, 1);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 3));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	f->unheard = false;
	fix_after(f, 1);
	assert_int_equal(0, fix_unpins(f));
	f->unheard = true;
	fix_del(f, 2); /* this one is requested now */
	fix_after(f, 1);
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(what_is_pinned_again_during_its_unpin_is_pinned_in_the_end, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, true);
	fix_pass(f, 2);
	fix_settle(f, 1);
	serial = fix_add(f, 1);
	tracker_reconcile(f->t); /* a round still finds the CID in Kubo */
	fix_settle(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, false);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(0, f->changed[STATUS_UNPINNED]);
}

/* The second unpin replaces the first one, whose call is running. */
TEST_WITH(what_is_unpinned_and_pinned_again_during_its_unpin_is_pinned_in_the_end, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, true);
	fix_pass(f, 2);
	fix_settle(f, 1);
	fix_add(f, 1);
	fix_del(f, 1);
	assert_int_equal(1, fix_unpins(f));
	serial = fix_add(f, 1);
	tracker_reconcile(f->t);
	fix_settle(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, false);
	fix_settle(f, 0);
	fix_after(f, 5);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(what_is_unpinned_twice_is_unpinned_in_the_end, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	fix_pinned(f, 1);
	fix_del(f, 1);
	assert_int_equal(1, fix_unpins(f));
	fix_after(f, 5);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(a_pin_made_direct_after_an_unpin_becomes_direct_in_kubo, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	fix_pin(f, 1)->max_depth = 0;
	serial = fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	assert_string_equal("already pinned recursively", f->error);
	fix_after(f, 2);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(KUBO_DIRECT, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

/* A peer that was offline merges the last of several changes first. */
TEST_WITH(a_recursive_pin_that_becomes_direct_in_place_becomes_direct_in_kubo, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	fix_pin(f, 1)->max_depth = 0;
	assert_int_equal(serial, fix_put(f));
	fix_settle(f, 0);
	fix_after(f, 2);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(KUBO_DIRECT, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

/* Kubo keeps the copy until the others have theirs, which handover.c asks for. */
static void others_have_it(struct fix *f, uint64_t serial)
{
	struct store_txn *t;
	uint64_t kept;

	fix_settle(f, 0);
	fix_after(f, 5);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	t = store_fix_write(&f->s);
	assert_int_equal(0, tracker_next_handover(t, 0, &kept));
	assert_int_equal(serial, kept);
	assert_int_equal(-ENOENT, tracker_next_handover(t, kept, &kept));
	assert_int_equal(0, tracker_release(t, serial, &f->pin.cid, true));
	assert_int_equal(-ENOENT, tracker_next_handover(t, 0, &kept));
	assert_int_equal(0, store_commit(t));
	fix_after(f, 1);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(a_pin_that_moves_to_others_stays_until_they_have_it, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	fix_leave_to_other(f);
	assert_int_equal(serial, fix_put(f));
	others_have_it(f, serial);
}

TEST_WITH(a_pin_that_moves_as_kubo_ends_with_it_stays_until_the_others_have_it, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 1);
	fix_settle(f, 1);
	fix_set_kubo(f, 1, KUBO_RECURSIVE); /* the answer has not arrived yet */
	fix_leave_to_other(f);
	serial = fix_put(f);
	others_have_it(f, serial);
}

static bool any_is_kept(struct fix *f)
{
	struct store_txn *t = store_fix_read(&f->s);
	uint64_t kept;
	int r = tracker_next_handover(t, 0, &kept);

	store_read_end(t);
	return r == 0;
}

/* No peer creates such pins, but dumps may contain them. */
static void leave_to_nobody(struct fix *f)
{
	f->pin.replication_min = f->pin.replication_max = 1;
	f->pin.n_allocations = 0;
}

TEST_WITH(a_pin_that_nobody_is_to_have_stays_in_kubo, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	fix_pinned(f, 1);
	leave_to_nobody(f);
	serial = fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	f->pin.replication_max = 2;
	fix_store(f);
	tracker_pinset_replaced(f->t); /* a round corrects the state */
	fix_settle(f, 0);
	fix_after(f, 5);
	assert_true(any_is_kept(f));
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	fix_leave_to_other(f);
	others_have_it(f, fix_put(f));
}

TEST_WITH(a_copy_that_an_older_release_kept_for_nobody_is_counted, fix_setup, fix_teardown)
{
	const struct status_row kept = { .status = STATUS_REMOTE, .was_pinned = true };
	struct fix *f = *state;
	struct store_txn *t;
	uint64_t serial;

	fix_pin(f, 1);
	leave_to_nobody(f);
	serial = fix_store(f);
	t = store_fix_write(&f->s);
	assert_int_equal(0, status_put(t, serial, &kept));
	assert_int_equal(0, store_commit(t));
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_run(f);
	assert_true(any_is_kept(f));
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
}

TEST_WITH(what_comes_back_as_nobodys_is_not_unpinned, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	leave_to_nobody(f);
	fix_put(f);
	fix_settle(f, 0);
	fix_after(f, 5);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_true(any_is_kept(f));
	fix_leave_to_other(f);
	others_have_it(f, fix_put(f));
}

TEST_WITH(what_is_pinned_again_elsewhere_stays_until_it_is_there, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	fix_pin(f, 1);
	fix_leave_to_other(f);
	others_have_it(f, fix_put(f));
}

static bool keeps_a_copy(struct fix *f)
{
	struct store_txn *t = store_fix_read(&f->s);
	uint64_t serial;
	const int r = tracker_next_handover(t, 0, &serial);

	store_read_end(t);
	return r == 0;
}

/* Pin 1 is added and removed twice while Kubo is silent, and returns as a pin of the other peer. */
static void return_elsewhere_without_kubo(struct fix *f)
{
	kubo_fake_away(f->kubo, true);
	fix_probe(f, 0);
	for (int i = 0; i < 2; i++) {
		fix_add(f, 1);
		fix_del(f, 1);
	}
	fix_pin(f, 1);
	fix_leave_to_other(f);
	fix_put(f);
	fix_after(f, 5);
	tracker_recover(f->t, &f->pin.cid);
	fix_after(f, 5);
}

TEST_WITH(a_pin_that_was_pinned_leaves_a_copy_while_kubo_is_silent, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	return_elsewhere_without_kubo(f);
	assert_true(keeps_a_copy(f));
}

TEST_WITH(a_pin_that_was_never_pinned_leaves_a_copy_only_if_kubo_has_one, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	return_elsewhere_without_kubo(f);
	assert_false(keeps_a_copy(f));
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	kubo_fake_away(f->kubo, false);
	fix_probe(f, 0);
	fix_after(f, 5);
	assert_true(keeps_a_copy(f));
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

/* The unpin has failed, and has not been tried again when the pin is back. */
TEST_WITH(a_copy_that_stays_for_others_needs_no_unpin, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, -EREMOTEIO, "no");
	fix_del(f, 1);
	fix_after(f, 2);
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, 0, NULL);
	serial = fix_pinned(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	fix_leave_to_other(f);
	fix_put(f);
	fix_settle(f, 0);
	fix_after(f, 20);
	assert_int_equal(0, fix_unpins(f));
	others_have_it(f, serial);
}

/* An import replaces the pin while the result waits for the disk, and plans no unpin. */
TEST_WITH(a_copy_that_kubo_completes_during_an_import_is_kept_for_others, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct unpin_row unpin;
	struct store_txn *t;
	uint64_t serial;

	fix_run(f);
	pthread_mutex_lock(&fix_disk);
	fix_add(f, 1);
	while (!f->t->results.pinned.busy)
		fix_step(f);
	fix_leave_to_other(f);
	t = store_fix_write(&f->s);
	store_fix_unset(t, &f->pin.cid);
	assert_int_equal(0, unpin_next(t, 0, &unpin));
	assert_int_equal(0, unpin_del(t, unpin.sequence));
	serial = store_fix_set(t, &f->pin, 1);
	assert_int_equal(0, store_commit(t));
	tracker_pinset_replaced(f->t);
	while (fix_status(f, serial).status != STATUS_REMOTE)
		fix_step(f);
	pthread_mutex_unlock(&fix_disk);
	fix_settle(f, 0);
	assert_true(any_is_kept(f));
	others_have_it(f, serial);
}

/* An older release left both the state and the row, as does an import whose removals are delayed.
 */
TEST_WITH(an_unpin_that_was_decided_before_the_pin_moved_is_taken_back, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *t;
	uint64_t serial;

	fix_run(f);
	fix_pin(f, 1);
	fix_leave_to_other(f);
	serial = fix_put(f);
	fix_settle(f, 0);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	t = store_fix_write(&f->s);
	assert_int_equal(0, unpin_add(t, f->pin.cid.bytes, f->pin.cid.len, clock_now_ns()));
	assert_int_equal(0, store_commit(t));
	fix_after(f, 1);
	others_have_it(f, serial);
}

/* Kubo has pinned the CID for a client, whose request ends with the process. */
TEST_WITH(a_held_unpin_waits_for_the_next_start, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *t;

	fix_run(f);
	fix_pin(f, 1);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	t = store_fix_write(&f->s);
	assert_int_equal(0, unpin_add(t, f->pin.cid.bytes, f->pin.cid.len, UNPIN_UPLOAD_NS));
	assert_int_equal(0, store_commit(t));
	fix_after(f, 100000);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	fix_close(f);
	f->closed = false;
	fix_run(f);
	fix_after(f, 1);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

/* The peer may be stopped when it keeps none. */
TEST_WITH(a_copy_for_others_is_kept_at_once_while_kubo_is_busy, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	f->config.concurrent_pins = 1;
	fix_run(f);
	serial = fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 2);
	fix_settle(f, 1);
	fix_pin(f, 1);
	fix_leave_to_other(f);
	assert_int_equal(serial, fix_put(f));
	fix_settle(f, 1);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial).status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	others_have_it(f, serial);
}

TEST_WITH(what_kubo_never_had_is_no_copy, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 1);
	fix_settle(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ENOENT, "block was not found locally (offline)");
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	fix_leave_to_other(f);
	fix_put(f);
	fix_settle(f, 0);
	fix_after(f, 1);
	assert_false(any_is_kept(f));
	assert_int_equal(0, fix_unpins(f));
}

/* Kubo reads the blocks that it has, and then searches for the others until pin_timeout. */
TEST_WITH(a_part_of_the_content_is_no_copy, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_set_kubo(f, 1, KUBO_UNPINNED);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ETIMEDOUT, "no progress");
	fix_leave_to_other(f);
	fix_put(f);
	fix_settle(f, 0);
	fix_after(f, 1);
	assert_false(any_is_kept(f));
}

TEST_WITH(a_kept_copy_goes_with_its_pin, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	fix_leave_to_other(f);
	fix_put(f);
	fix_settle(f, 0);
	fix_del(f, 1);
	fix_after(f, 2);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(a_deleted_pin_ends_its_call, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 1);
	fix_settle(f, 1);
	fix_del(f, 1);
	fix_settle(f, 0);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, f->changed[STATUS_PINNED] + f->changed[STATUS_PIN_ERROR]);
	fix_after(f, 2);
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(a_failed_unpin_stays_and_one_of_nothing_is_done, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *t;
	struct unpin_row row;

	fix_run(f);
	fix_pinned(f, 1);
	fix_pinned(f, 2);
	fix_set_kubo(f, 2, KUBO_UNPINNED);
	fix_del(f, 2);
	fix_after(f, 2);
	assert_int_equal(0, fix_unpins(f));

	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, -EREMOTEIO, "no");
	fix_del(f, 1);
	fix_after(f, 2);
	assert_int_equal(1, f->changed[STATUS_UNPIN_ERROR]);
	t = store_fix_read(&f->s);
	assert_int_equal(0, unpin_next(t, 0, &row));
	store_read_end(t);
	assert_int_equal(1, row.attempts);
	assert_string_equal("no", row.error);
	assert_int_equal(fix_now_ns + 10 * NS_PER_S, row.due_ns);
	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, 0, NULL);
	fix_after(f, 10);
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
}

TEST_WITH(a_forbidden_unpin_makes_no_call_and_is_not_looked_at, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *t;
	struct unpin_row row;

	f->kubo_config.unpin_disable = true;
	fix_run(f);
	fix_pinned(f, 1);
	fix_del(f, 1);
	fix_after(f, 2);
	assert_int_equal(1, f->changed[STATUS_UNPIN_ERROR]);
	assert_int_equal(0, f->changed[STATUS_UNPIN_QUEUED]);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	assert_int_equal(0, f->t->queue.unpin_after);
	t = store_fix_read(&f->s);
	assert_int_equal(0, unpin_next(t, 0, &row));
	store_read_end(t);
	assert_int_equal(0, row.attempts);
}

TEST_WITH(a_forbidden_unpin_is_made_up_for_once_it_is_allowed, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	f->kubo_config.unpin_disable = true;
	fix_run(f);
	for (unsigned i = 1; i <= 3; i++)
		fix_pinned(f, i);
	for (unsigned i = 1; i <= 3; i++)
		fix_del(f, i);
	fix_add(f, 2);
	fix_pin(f, 3)->max_depth = 0; /* the recursive pin still has to be removed */
	fix_put(f);
	tracker_reconcile(f->t);
	fix_settle(f, 0);
	assert_int_equal(2, fix_unpins(f));
	fix_close(f);

	f->kubo_config.unpin_disable = f->closed = false;
	fix_run(f);
	fix_after(f, 2);
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 2));
	assert_int_equal(KUBO_DIRECT, fix_kind(f, 3));
}

TEST_WITH(an_unpin_that_breaks_during_an_outage_stays_queued, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, true);
	fix_del(f, 1);
	fix_pass(f, 1);
	fix_settle(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ID, -ECONNREFUSED, "connection refused");
	fix_probe(f, 1);
	assert_int_equal(1, f->downs);

	kubo_fake_fail(f->kubo, KUBO_FAKE_RM, -ECONNRESET, "connection reset");
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, false);
	fix_settle(f, 0);
	assert_int_equal(1, fix_unpins(f));
	assert_int_equal(0, f->changed[STATUS_UNPIN_ERROR]);
}
