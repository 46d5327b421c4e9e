/* When a copy counts: verified.h, and the steps of attempt.h. */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"
#include "tracker/core/kubo_monitor.h"

#include <errno.h>

#include "store/holes.h"
#include "store/versions/history.h"
#include "tests/unit/cluster/versions_fixture.h"
#include "tracker/scrub.h"
#include "tracker/space.h"

static void restart(struct fix *f)
{
	fix_close(f);
	f->closed = false;
	fix_run(f);
}

VERSIONS_TEST(a_version_is_fetched_pinned_synced_and_hashed_before_it_counts)
{
	uint64_t serial;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	serial = fix_put_version(f, 1, true);
	fix_settle(f, 1);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_FETCH));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(1, fix_syncs);
	tracker_reconcile(f->t); /* Kubo lists the pin, which proves nothing. */
	fix_settle(f, 1);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial).status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, false);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(fix_now_ns, fix_record(f, 1).checked_ns);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
}

VERSIONS_TEST(a_version_that_kubo_lists_already_is_hashed_too)
{
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_version(f, 1, true);
	fix_store(f);
	fix_run(f);
	assert_checks(f, 0, "1");
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
}

VERSIONS_TEST(an_ordinary_pin_counts_without_a_check)
{
	fix_run(f);
	fix_pinned(f, 1);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_int_equal(0, fix_walks(f));
	assert_int_equal(0, fix_record(f, 1).checked_ns);
}

VERSIONS_TEST(an_ordinary_pin_whose_fetch_has_failed_is_hashed)
{
	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ETIMEDOUT, "context canceled");
	fix_pinned(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	fix_after(f, 60);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_checks(f, 0, "1");
}

VERSIONS_TEST(an_ordinary_pin_whose_fetch_was_stopped_with_the_peer_is_hashed)
{
	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 1);
	fix_settle(f, 1);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	restart(f);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_checks(f, 0, "1");
}

VERSIONS_TEST(a_pin_that_kubo_has_lost_is_hashed_when_it_is_back)
{
	fix_run(f);
	fix_pinned(f, 1);
	fix_set_kubo(f, 1, KUBO_UNPINNED);
	tracker_reconcile(f->t);
	fix_settle(f, 0);
	fix_after(f, 1);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_checks(f, 0, "1");
}

VERSIONS_TEST(a_change_of_its_pin_does_not_make_a_version_be_read_again)
{
	fix_run(f);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_put_version(f, 1, false);
	fix_settle(f, 0);
	restart(f);
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_checks(f, 0, "1");
}

VERSIONS_TEST(the_present_version_comes_first_and_each_is_the_base_of_the_next)
{
	fix_run(f);
	for (unsigned i = 1; i <= 5; i++) /* They arrive in the order 4, 2, 5, 3, 1. */
		fix_put_version(f, 3 * i % 5 + 1, 3 * i % 5 == 4);
	fix_settle(f, 0);
	assert_checks(f, 0, "5 4-5 3-4 2-3 1-2");
}

VERSIONS_TEST(the_present_versions_of_all_folders_come_before_any_earlier_one)
{
	f->config.concurrent_pins = 1;
	fix_run(f);
	for (unsigned i = 1; i <= 4; i++) {
		fix_version(f, i, i == 2 || i == 3);
		f->pin.name.n -= i > 2; /* The folder "photo" is another one. */
		fix_put(f);
	}
	fix_settle(f, 0);
	assert_int_equal(2 + 3, fix_number_of(&kubo_fake_walk(f->kubo, 0)->root) +
				    fix_number_of(&kubo_fake_walk(f->kubo, 2)->root));
	assert_int_equal(4, fix_count(f, STATUS_PINNED));
}

VERSIONS_TEST(a_version_is_as_recently_checked_as_its_base)
{
	const int64_t first_ns = fix_now_ns;

	fix_run(f);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_after(f, 100);
	fix_put_version(f, 1, false);
	fix_put_version(f, 2, true);
	fix_settle(f, 0);
	assert_checks(f, 0, "1 2-1");
	assert_int_equal(first_ns, fix_record(f, 2).checked_ns);
}

VERSIONS_TEST(a_base_that_was_checked_in_the_future_does_not_make_a_version_recently_checked)
{
	fix_run(f);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_now_ns -= 100 * NS_PER_S;
	fix_put_version(f, 1, false);
	fix_put_version(f, 2, true);
	fix_settle(f, 0);
	assert_checks(f, 0, "1 2-1");
	assert_true(fix_record(f, 2).checked_ns > fix_now_ns);
}

VERSIONS_TEST(a_version_that_nobody_has_does_not_hold_up_the_earlier_ones)
{
	const struct cid present = cid_of(2);
	uint64_t earlier;

	fix_run(f);
	kubo_fake_mute(f->kubo, &present, true);
	earlier = fix_put_version(f, 1, false);
	fix_put_version(f, 2, true);
	fix_settle(f, 1);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, earlier).status);
	fix_pass(f, 2);
	fix_settle(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, earlier).status);
}

VERSIONS_TEST(of_the_versions_that_were_stalled_together_only_one_continues_its_fetch)
{
	const struct cid first = cid_of(1), second = cid_of(2);
	uint64_t serial;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_FETCH, true);
	fix_put_version(f, 1, true);
	fix_settle(f, 1);
	fix_pass(f, 2);
	serial = fix_put_version(f, 2, true);
	fix_settle(f, 2);
	kubo_fake_progress(f->kubo, &first, 1);
	kubo_fake_progress(f->kubo, &second, 1);
	assert_int_equal(INTERRUPT_RESTART, ops_find(f->t, false, serial)->interrupt);
	fix_settle(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_FETCH, false);
	fix_settle(f, 0);
	assert_checks(f, 0, "1 2-1");
}

VERSIONS_TEST(a_base_that_kubo_has_lost_is_replaced_by_the_next_best)
{
	uint64_t serials[4];
	unsigned before;

	fix_run_with_versions(f, serials);
	before = fix_walks(f);
	fix_set_kubo(f, 3, KUBO_UNPINNED);
	fix_put_version(f, 4, true);
	fix_settle(f, 0);
	assert_checks(f, before, "4-2");
}

VERSIONS_TEST(a_base_with_a_bad_block_stops_counting)
{
	uint64_t serials[4];

	fix_run_with_versions(f, serials);
	kubo_fake_fail(f->kubo, KUBO_FAKE_FETCH, -ESTALE, "the block is wrong");
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	fix_put_version(f, 4, true);
	while (fix_status(f, serials[3]).status == STATUS_PINNED)
		fix_step(f);
	assert_string_equal("damaged: the block is wrong", f->error);
	assert_int_equal(0, fix_count(f, STATUS_PINNED));
}

VERSIONS_TEST(what_a_check_has_healed_is_synced_and_hashed_again)
{
	fix_run(f);
	fix_damage(f, 1, KUBO_FAKE_HEALABLE);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	assert_checks(f, 0, "1 1-1");
	assert_true(kubo_fake_walk(f->kubo, 2)->has_marks);
	assert_int_equal(3, fix_syncs); /* The result waits for the last one. */
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
}

static void assert_framed(struct fix *f, unsigned i)
{
	struct store_txn *txn = store_fix_read(&f->s);
	const struct cid cid = cid_of(i);
	struct partial_copy copy;

	assert_int_equal(0, holes_get_copy(txn, &cid, &copy));
	store_read_end(txn);
	assert_int_equal(KUBO_RECURSIVE, kubo_fake_kind(f->kubo, &copy.frame));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, i));
}

VERSIONS_TEST(an_ordinary_pin_that_cannot_be_completed_is_withdrawn_from_a_foreign_kubo)
{
	fix_run(f);
	fix_set_kubo(f, 9, KUBO_RECURSIVE);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	fix_pin(f, 1)->pin_update = cid_of(9);
	fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_PIN_ROOT));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
}

VERSIONS_TEST(a_version_that_cannot_be_completed_gets_a_frame_in_place_of_its_pin)
{
	uint64_t serial;

	fix_run(f);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	serial = fix_put_version(f, 1, true);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	assert_non_null(strstr(f->error, "damaged: a/b: "));
	assert_framed(f, 1);
}

VERSIONS_TEST(a_later_attempt_replaces_the_pin_of_one_that_was_interrupted)
{
	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_CHECK, -EREMOTEIO, "too many open files");
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	kubo_fake_fail(f->kubo, KUBO_FAKE_CHECK, 0, NULL);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	fix_after(f, 60);
	assert_framed(f, 1);
}

static void report_damage(struct fix *f, unsigned i)
{
	const struct cid cid = cid_of(i);

	kubo_damage_add(&cid, KUBO_DAMAGE_MISSING, NULL);
	tracker_report_damage(f->t, &cid, &cid);
	fix_settle(f, 0);
}

static unsigned damaged_blocks(struct fix *f)
{
	struct store_txn *txn = store_fix_read(&f->s);
	struct partial_copy copy = { .n_holes = 0 };
	unsigned n = 0;

	while (holes_next_copy(txn, &copy.cid, &copy) == 0)
		n += (unsigned)copy.n_holes;
	store_read_end(txn);
	return n;
}

VERSIONS_TEST(damage_makes_all_versions_be_checked_with_one_reading_of_the_folder)
{
	uint64_t serials[4];
	unsigned before;

	fix_run_with_versions(f, serials);
	before = fix_walks(f);
	fix_damage(f, 3, KUBO_FAKE_LOST);
	fix_damage(f, 2, KUBO_FAKE_LOST);
	report_damage(f, 3);
	assert_checks(f, before, "3 2-3 1-2");
	assert_true(kubo_fake_walk(f->kubo, before + 1)->has_marks);
	assert_int_equal(STATUS_PINNED, fix_status(f, serials[1]).status);
	assert_int_equal(2, fix_count(f, STATUS_PIN_ERROR));
	assert_int_equal(2, damaged_blocks(f));
}

VERSIONS_TEST(a_damaged_copy_stays_in_kubo_and_does_not_count_even_after_a_restart)
{
	struct history history = { .n = 0 };
	struct store_txn *txn;
	uint64_t serial;

	fix_run(f);
	serial = fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	report_damage(f, 1);
	fix_put_version(f, 1, false);
	restart(f);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	assert_framed(f, 1);
	txn = store_fix_read(&f->s);
	assert_int_equal(0, history_read(txn, "photos", &history));
	store_read_end(txn);
	assert_int_equal(HISTORY_PROBABLE,
			 history.entries[0].copy); /* So it outlasts its expiry. */
	history_deinit(&history);
}

VERSIONS_TEST(a_partial_copy_is_a_base_after_a_restart)
{
	unsigned before;

	fix_run(f);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	report_damage(f, 1);
	before = fix_walks(f);
	restart(f);
	fix_put_version(f, 2, true);
	fix_settle(f, 0);
	assert_checks(f, before, "1-1 2-1");
}

VERSIONS_TEST(a_healed_block_makes_its_pin_count_at_once_and_only_its_path_is_read)
{
	const struct cid cid = cid_of(1);
	unsigned before;

	fix_run(f);
	fix_pinned(f, 1);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	report_damage(f, 1);
	before = fix_walks(f);
	fix_damage(f, 1, KUBO_FAKE_INTACT);
	kubo_damage_list()->n_healed++;
	assert_int_equal(0, kubo_damage_find(&cid, NULL));
	fix_after(f, 1);
	assert_checks(f, before, "1-1");
	assert_int_equal(1, fix_count(f, STATUS_PINNED));
	assert_int_equal(0, damaged_blocks(f));
}

VERSIONS_TEST(a_read_that_only_stalls_causes_one_check_and_the_copy_keeps_counting)
{
	const struct cid cid = cid_of(1);

	fix_run(f);
	fix_pinned(f, 1);
	for (unsigned i = 10; i < 13; i++) {
		const struct cid block = cid_of(i);

		fix_after(f, 1);
		tracker_report_damage(f->t, &cid, &block);
		fix_settle(f, 0);
	}
	assert_checks(f, 0, "1");
	assert_int_equal(0, f->changed[STATUS_PIN_ERROR]);
}

VERSIONS_TEST(a_check_that_damage_has_overtaken_is_repeated)
{
	uint64_t serials[4];
	const struct cid cid = cid_of(3);
	unsigned before;

	fix_run_with_versions(f, serials);
	before = fix_walks(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	fix_put_version(f, 3, false);
	fix_put_version(f, 4, true);
	fix_settle(f, 1);
	kubo_damage_add(&cid, KUBO_DAMAGE_MISSING, NULL);
	tracker_report_damage(f->t, &cid, &cid);
	fix_settle(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, false);
	fix_settle(f, 0);
	assert_checks(f, before, "4-3 3 2-3 1-2 4-3");
}

VERSIONS_TEST(the_record_of_a_copy_ends_with_its_unpin)
{
	fix_run(f);
	fix_set_kubo(f, 9, KUBO_RECURSIVE);
	fix_pin(f, 1)->pin_update = cid_of(9);
	fix_put(f);
	fix_settle(f, 0);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	report_damage(f, 1);
	assert_true(fix_record(f, 1).is_doubted);
	fix_del(f, 1);
	fix_after(f, 2);
	fix_after(f, 2);
	assert_false(fix_record(f, 1).is_doubted);
	assert_int_equal(0, damaged_blocks(f));
}

VERSIONS_TEST(a_collection_interrupts_a_fetch_that_makes_progress)
{
	const struct cid cid = cid_of(1);
	struct tracker_transfer transfer;
	uint64_t serial;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	serial = fix_add(f, 1);
	fix_settle(f, 1);
	kubo_fake_progress(f->kubo, &cid, 1);
	fix_mono_ms += 500;
	kubo_fake_progress(f->kubo, &cid, 3);
	assert_true(tracker_transfer(f->t, serial, &transfer));
	assert_int_equal(3000, transfer.bytes);
	assert_int_equal(4000, transfer.rate);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_settle(f, 1);
	assert_false(tracker_transfer(f->t, serial, &transfer));
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial).status);
}

static bool has_problem(struct fix *f, const char *text)
{
	struct problems problems = { .n = 0 };

	tracker_problems(f->t, &problems);
	return lines_have(&problems, text);
}

VERSIONS_TEST(a_collection_is_a_problem_if_it_delays_a_pin_or_fails)
{
	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_pass(f, 5);
	assert_false(has_problem(f, "garbage"));
	fix_add(f, 1);
	assert_true(has_problem(f, "collecting garbage for 5 s"));
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, false);
	fix_settle(f, 0);
	assert_false(has_problem(f, "collecting"));
	assert_true(has_problem(f, "has failed, so space was not freed: one \"bad\" block"));
}

VERSIONS_TEST(no_collection_starts_while_kubo_has_a_wrong_block)
{
	const struct cid cid = cid_of(1);
	struct err e;

	fix_run(f);
	kubo_damage_add(&cid, KUBO_DAMAGE_WRONG, NULL);
	assert_int_equal(-EIO, tracker_gc(f->t, NULL, &e));
	assert_non_null(strstr(e.msg, KUBO_DAMAGE_COMMAND));
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
}

VERSIONS_TEST(a_kubo_that_hangs_is_a_problem_until_it_answers)
{
	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ID, true);
	kubo_monitor_suspect(f->t); /* This starts a check. */
	fix_pass(f, 9);
	assert_false(has_problem(f, "unanswered"));
	fix_pass(f, 1);
	assert_true(has_problem(f, "unanswered"));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ID, false);
	fix_settle(f, 0);
	assert_false(has_problem(f, "unanswered"));
}
