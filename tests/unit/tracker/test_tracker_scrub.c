/* Checks of copies that count already: scrub.h and recheck.h. */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/cluster/versions_fixture.h"
#include "tracker/scrub.h"

#define DAY_S ((int64_t)24 * 60 * 60)

static struct tracker_scrub scrub_state(struct fix *f)
{
	struct tracker_scrub scrub;

	tracker_scrub_state(f->t, &scrub);
	return scrub;
}

static void await_end(struct fix *f)
{
	while (scrub_state(f).is_running) {
		fix_step(f);
		if (!f->t->scrub.recheck.is_running)
			tracker_tick(f->t);
	}
	fix_settle(f, 0);
}

static void scrub_now(struct fix *f)
{
	fix_after(f, 1);
	assert_int_equal(0, tracker_scrub(f->t, true));
	await_end(f);
}

VERSIONS_TEST(a_scrub_checks_each_version_without_a_base)
{
	uint64_t serials[4];
	unsigned before;

	fix_run_with_versions(f, serials);
	before = fix_walks(f);
	scrub_now(f);
	assert_checks(f, before, "1 2 3");
	assert_int_equal(3, scrub_state(f).n_pins);
	assert_int_equal(scrub_state(f).began_ns, fix_record(f, 3).checked_ns);
}

VERSIONS_TEST(a_scrub_whose_memory_fails_compares_versions_with_their_neighbours)
{
	uint64_t serials[4];
	unsigned before;

	fix_run_with_versions(f, serials);
	before = fix_walks(f);
	assert_int_equal(0, tracker_scrub(f->t, true));
	atomic_store(&f->t->subtrees.has_failed, true);
	await_end(f);
	assert_checks(f, before, "1 2-1 3-2");
}

VERSIONS_TEST(an_unpin_a_failed_sync_and_a_scrub_each_end_a_cover)
{
	struct subtrees *subtrees;

	fix_run(f);
	subtrees = &f->t->subtrees;
	for (unsigned i = 1; i <= 3; i++) {
		const struct cid cid = cid_of(i);
		uint64_t cover;

		fix_pinned(f, i);
		cover = subtrees_begin_cover(subtrees, &cid);
		fix_after(f, 2);
		assert_non_null(subtrees_find_cover(subtrees, cover));
		if (i == 1)
			fix_del(f, i);
		else if (i == 2)
			scrub_note_disk_failure(f->t, true);
		else
			scrub_now(f);
		fix_after(f, 2);
		fix_after(f, 2);
		assert_null(subtrees_find_cover(subtrees, cover));
	}
}

VERSIONS_TEST(a_scrub_begins_with_the_copies_that_were_never_hashed)
{
	unsigned before;

	fix_run(f);
	fix_put_version(f, 1, true);
	fix_pinned(f, 2);
	fix_pin(f, 3);
	fix_leave_to_other(f);
	fix_put(f);
	fix_settle(f, 0);
	before = fix_walks(f);
	scrub_now(f);
	assert_checks(f, before, "2 1");
}

VERSIONS_TEST(a_scrub_checks_a_version_that_is_kept_after_its_expiry)
{
	fix_run(f);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_del(f, 1);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	scrub_now(f);
	assert_true(fix_record(f, 1).is_doubted);
	fix_damage(f, 1, KUBO_FAKE_INTACT);
	scrub_now(f);
	assert_false(fix_record(f, 1).is_doubted);
}

VERSIONS_TEST(a_scrub_returns_to_a_version_that_has_inherited_an_old_check_behind_its_cursor)
{
	const struct cid second = cid_of(2);

	fix_run(f);
	fix_put_version(f, 1, true);
	fix_settle(f, 0);
	fix_after(f, 100);
	fix_del(f, 1);
	kubo_fake_mute(f->kubo, &second, true);
	fix_put_version(f, 2, true);
	fix_settle(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	assert_int_equal(0, tracker_scrub(f->t, true));
	while (kubo_fake_open(f->kubo) < 2)
		fix_step(f);
	kubo_fake_mute(f->kubo, &second, false);
	fix_settle(f, 2);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, false);
	await_end(f);
	assert_true(fix_record(f, 2).checked_ns >= scrub_state(f).began_ns);
}

VERSIONS_TEST(a_copy_that_a_scrub_heals_keeps_counting)
{
	fix_run(f);
	fix_pinned(f, 1);
	fix_damage(f, 1, KUBO_FAKE_HEALABLE);
	scrub_now(f);
	assert_int_equal(1, scrub_state(f).n_healed);
	assert_checks(f, 0, "1 1-1");
	assert_int_equal(0, f->changed[STATUS_PIN_ERROR]);
}

VERSIONS_TEST(a_copy_that_a_scrub_cannot_heal_stops_counting)
{
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	fix_pinned(f, 2);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	scrub_now(f);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	assert_non_null(strstr(f->error, "damaged: a/b"));
	assert_int_equal(1, scrub_state(f).n_damaged);
	assert_int_not_equal(0, fix_record(f, 2).checked_ns);
}

VERSIONS_TEST(a_copy_that_takes_long_to_heal_stops_counting_meanwhile)
{
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	kubo_fake_walk_state(f->kubo, &(struct kubo_walk_state){ .is_fetching = true });
	tracker_scrub(f->t, true);
	fix_until_call(f, KUBO_FAKE_CHECK);
	for (int i = 0; i < 20; i++)
		fix_pass(f, 1);
	while (fix_status(f, serial).status == STATUS_PINNED)
		fix_step(f);
	assert_non_null(strstr(f->error, "are being fetched again"));
}

VERSIONS_TEST(no_other_request_for_a_lost_block_stays_open_while_a_scrub_fetches)
{
	const struct cid lost = cid_of(1);

	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GET, true);
	tracker_scrub(f->t, true);
	fix_until_call(f, KUBO_FAKE_CHECK);
	kubo_damage_add(&lost, KUBO_DAMAGE_MISSING, NULL);
	fix_pass(f, 3);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_GET));

	kubo_fake_walk_state(f->kubo, &(struct kubo_walk_state){ .is_fetching = true });
	for (int i = 0; i < 5; i++) {
		fix_pass(f, 1);
		while (kubo_fake_due(f->kubo))
			fix_step(f);
		assert_int_equal(1, kubo_fake_open(f->kubo)); /* It is the scrub's walk. */
	}
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_GET));
}

VERSIONS_TEST(a_copy_whose_checks_keep_timing_out_does_not_stop_the_scrub)
{
	fix_run(f);
	fix_pinned(f, 1);
	fix_pinned(f, 2);
	kubo_fake_fail(f->kubo, KUBO_FAKE_CHECK, -ETIMEDOUT, "context canceled");
	scrub_now(f);
	assert_int_equal(0, scrub_state(f).n_damaged);
	assert_int_equal(2, scrub_state(f).n_unchecked);
	assert_int_equal(2, fix_count(f, STATUS_PINNED));
}

static bool reports(struct fix *f, const char *text)
{
	struct problems problems = { .n = 0 };

	tracker_problems(f->t, &problems);
	return lines_have(&problems, text);
}

VERSIONS_TEST(a_scrub_with_refused_checks_is_incomplete_also_after_a_restart)
{
	int64_t complete_ns;

	fix_run(f);
	fix_version(f, 1, false);
	f->pin.expire_at = fix_now_ns / NS_PER_S + 600;
	fix_put(f);
	fix_put_version(f, 2, true);
	fix_settle(f, 0);
	scrub_now(f);
	complete_ns = scrub_state(f).all_checked_ns;
	kubo_fake_fail(f->kubo, KUBO_FAKE_CHECK, -EREMOTEIO, "access denied");
	scrub_now(f);
	scrub_now(f);
	fix_close(f);
	f->closed = false;
	fix_run(f);
	assert_int_equal(2, fix_count(f, STATUS_PINNED));
	assert_int_equal(complete_ns, scrub_state(f).all_checked_ns);
	assert_true(reports(f, "could not check 2 copies") && reports(f, "access denied"));

	kubo_fake_fail(f->kubo, KUBO_FAKE_CHECK, 0, "");
	scrub_now(f);
	assert_int_equal(scrub_state(f).began_ns, scrub_state(f).all_checked_ns);
	assert_false(reports(f, "could not check"));
}

VERSIONS_TEST(an_old_kubo_is_a_problem_only_while_it_needs_a_repair)
{
	struct cid wrong;

	fix_run(f);
	strcpy(f->t->monitor.known.agent, "kubo/0.29.0/");
	disk_check_note_version(f->t);
	assert_false(reports(f, "0.29.0"));
	cid_of_block(CODEC_RAW, "old", 3, &wrong);
	kubo_damage_add(&wrong, KUBO_DAMAGE_WRONG, NULL);
	assert_true(reports(f, "0.29.0") && reports(f, "ipfs block rm"));
	assert_false(reports(f, "--heal"));
	kubo_damage_forget(&wrong);
}

VERSIONS_TEST(scrubs_begin_by_themselves_at_least_every_interval)
{
	int64_t first_ns;

	f->config.scrub_interval_ms = 30 * DAY_S * 1000;
	fix_run(f);
	fix_pinned(f, 1);
	fix_pass(f, (scrub_state(f).next_ns - fix_now_ns) / NS_PER_S + 1);
	first_ns = scrub_state(f).began_ns;
	assert_int_equal(fix_now_ns, first_ns);
	await_end(f);
	fix_after(f, 26 * DAY_S);
	assert_int_equal(first_ns, scrub_state(f).began_ns);
	fix_pass(f, 4 * DAY_S);
	await_end(f);
	assert_checks(f, 0, "1 1");
}

VERSIONS_TEST(an_interval_of_zero_turns_scrubs_off)
{
	fix_run(f);
	fix_pinned(f, 1);
	fix_after(f, 1000 * DAY_S);
	assert_int_equal(0, scrub_state(f).began_ns);
	assert_int_equal(0, scrub_state(f).next_ns);
}

VERSIONS_TEST(a_scrub_that_lasts_longer_than_the_interval_is_a_problem)
{
	struct problems problems = { .n = 0 };

	f->config.scrub_interval_ms = 30 * DAY_S * 1000;
	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	tracker_scrub(f->t, true);
	fix_pass(f, 29 * DAY_S);
	tracker_problems(f->t, &problems);
	assert_int_equal(0, problems.n);
	fix_pass(f, 2 * DAY_S);
	tracker_problems(f->t, &problems);
	assert_true(lines_have(&problems, "overdue"));
}

VERSIONS_TEST(a_scrub_rests_four_times_as_long_as_it_works)
{
	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	tracker_scrub(f->t, false);
	fix_until_call(f, KUBO_FAKE_CHECK);
	fix_mono_ms += 150;
	kubo_fake_walk_state(f->kubo, &(struct kubo_walk_state){ .active_ms = fix_mono_ms });
	while (!kubo_fake_is_paused(f->kubo))
		fix_step(f);
	assert_in_range(uv_timer_get_due_in(&f->t->scrub.timer), 451, 600);
	fix_mono_ms += 600;
	while (kubo_fake_is_paused(f->kubo))
		fix_step(f);
}

VERSIONS_TEST(a_scrub_rests_until_its_bytes_are_within_the_limit)
{
	f->config.scrub_bytes_per_second = 1000;
	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	tracker_scrub(f->t, false);
	fix_until_call(f, KUBO_FAKE_CHECK);
	kubo_fake_walk_state(f->kubo,
			     &(struct kubo_walk_state){ .bytes = 60000, .active_ms = fix_mono_ms });
	while (!kubo_fake_is_paused(f->kubo))
		fix_step(f);
	for (int s = 1; s <= 60; s++) {
		fix_mono_ms += 1000;
		f->t->scrub.timer.timer_cb(&f->t->scrub.timer);
		assert_int_equal(s < 60, kubo_fake_is_paused(f->kubo));
	}
}

VERSIONS_TEST(a_scrub_continues_inside_a_pin_after_a_restart)
{
	const struct walk_position position = { 2, { 7, 3 } };
	int64_t began_ns;

	fix_run(f);
	fix_pinned(f, 1);
	fix_pinned(f, 2);
	fix_after(f, 1);
	began_ns = fix_now_ns;
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	tracker_scrub(f->t, true);
	fix_until_call(f, KUBO_FAKE_CHECK);
	kubo_fake_walk_state(f->kubo, &(struct kubo_walk_state){ .has_position = true,
								 .position = position,
								 .hashed_ns = began_ns });
	fix_close(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, false);
	fix_now_ns += DAY_S * NS_PER_S;
	f->closed = false;
	fix_run(f);
	await_end(f);
	assert_checks(f, 0, "1 1 2");
	assert_memory_equal(&position, &kubo_fake_walk(f->kubo, 1)->resume, sizeof(position));
	assert_int_equal(0, kubo_fake_walk(f->kubo, 2)->resume.n);
	assert_int_equal(began_ns, fix_record(f, 1).checked_ns);
}

VERSIONS_TEST(a_scrub_delays_neither_a_change_nor_the_removal_of_its_pin)
{
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	tracker_scrub(f->t, true);
	fix_until_call(f, KUBO_FAKE_CHECK);
	fix_pin(f, 1)->timestamp++;
	fix_put(f);
	while (fix_status(f, serial).status != STATUS_PINNED)
		fix_step(f);
	fix_del(f, 1);
	fix_pass(f, 2);
	await_end(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(0, scrub_state(f).n_damaged);
}

VERSIONS_TEST(after_a_failed_write_ordinary_pins_are_hashed_until_a_scrub_has_ended)
{
	fix_run(f);
	scrub_note_disk_failure(f->t, true);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_pinned(f, 1);
	assert_checks(f, 0, "1");
	scrub_now(f);
	fix_pinned(f, 2);
	assert_checks(f, 0, "1 1");
}

struct waiter {
	struct tracker_check check;
	int result; /* 0 while it waits */
};

static void on_checked(struct tracker_check *check, bool is_whole)
{
	container_of(check, struct waiter, check)->result = is_whole ? 1 : -1;
}

static int ask(struct fix *f, unsigned i, int64_t since_ns, struct waiter *waiter)
{
	const struct cid cid = cid_of(i);

	*waiter = (struct waiter){ .check.done = on_checked };
	return tracker_check_copy(f->t, &cid, since_ns, &waiter->check);
}

VERSIONS_TEST(a_request_does_not_share_a_running_check_that_may_use_older_entries)
{
	struct waiter first, second;

	fix_run(f);
	fix_pinned(f, 1);
	assert_int_equal(0, ask(f, 1, fix_now_ns - NS_PER_S, &first));
	assert_int_equal(0, ask(f, 1, fix_now_ns, &second));
	assert_int_equal(2, f->t->rechecks.n_requests);
	fix_settle(f, 0);
	assert_int_equal(1, second.result);
}

VERSIONS_TEST(requests_for_a_check_share_one_and_a_recent_one_suffices)
{
	struct waiter first, second;

	fix_run(f);
	fix_pinned(f, 1);
	assert_int_equal(-ENOENT, ask(f, 2, fix_now_ns, &first));
	assert_int_equal(0, ask(f, 1, fix_now_ns, &first));
	assert_int_equal(0, ask(f, 1, fix_now_ns, &second));
	fix_settle(f, 0);
	assert_int_equal(1, first.result);
	assert_int_equal(1, second.result);
	assert_int_equal(1, ask(f, 1, fix_now_ns, &first));
	assert_checks(f, 0, "1");
	fix_after(f, 1);
	fix_damage(f, 1, KUBO_FAKE_LOST);
	assert_int_equal(0, ask(f, 1, fix_now_ns, &first));
	fix_settle(f, 0);
	assert_int_equal(-1, first.result);
}
