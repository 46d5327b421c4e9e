#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/lib/problems.h"
#include "tests/unit/tracker/tracker_fixture.h"

TEST_WITH(a_new_pin_is_pinned_in_its_mode, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t a, b;

	fix_run(f);
	a = fix_add(f, 1);
	fix_pin(f, 2)->max_depth = 0;
	b = fix_put(f);
	fix_pin(f, 3)->type = PIN_TYPE_SHARD;
	f->pin.max_depth = 1;
	fix_put(f);
	assert_false(tracker_pinning(f->t, a));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_settle(f, 3);
	assert_true(tracker_pinning(f->t, a));
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	fix_settle(f, 0);
	assert_false(tracker_pinning(f->t, a));
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
	assert_int_equal(STATUS_PINNED, fix_status(f, b).status);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(KUBO_DIRECT, fix_kind(f, 2));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 3));
	assert_int_equal(3, f->changed[STATUS_PINNING]);
	assert_int_equal(3, f->changed[STATUS_PINNED]);
}

TEST_WITH(a_pin_is_under_way_until_its_result_is_stored, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *other;
	uint64_t a;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	a = fix_add(f, 1);
	fix_settle(f, 1);
	other = store_fix_write(&f->s);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	while (!f->t->results.pinned.busy)
		fix_step(f);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	assert_true(tracker_pinning(f->t, a));
	store_abort(other);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
	assert_false(tracker_pinning(f->t, a));
}

TEST_WITH(pins_are_pinned_when_their_content_is_on_disk, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t a, b;

	fix_run(f);
	pthread_mutex_lock(&fix_disk);
	a = fix_add(f, 1);
	while (!f->t->results.pinned.busy)
		fix_step(f);
	b = fix_add(f, 2);
	while (fix_kind(f, 2) != KUBO_RECURSIVE)
		fix_step(f);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	pthread_mutex_unlock(&fix_disk);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
	assert_int_equal(STATUS_PINNED, fix_status(f, b).status);
	assert_int_equal(2, fix_syncs);
}

TEST_WITH(an_unpin_is_saved_while_a_sync_lasts, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t a;

	fix_run(f);
	fix_pinned(f, 2);
	pthread_mutex_lock(&fix_disk);
	a = fix_add(f, 1);
	while (!f->t->results.pinned.busy)
		fix_step(f);
	fix_del(f, 2);
	fix_pass(f, 1);
	while (fix_unpins(f) > 0)
		fix_step(f);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	pthread_mutex_unlock(&fix_disk);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
}

TEST_WITH(a_pin_that_kubo_has_unpinned_since_its_listing_is_pinned_again, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t a;

	fix_pin(f, 1);
	fix_store(f);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	pthread_mutex_lock(&fix_disk);
	fix_now_ns += NS_PER_S;
	fix_start(f);
	while (list_empty(&f->t->results.syncing))
		fix_step(f);
	fix_del(f, 1);
	fix_pass(f, 1);
	while (fix_unpins(f) > 0)
		fix_step(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	a = fix_add(f, 1);
	pthread_mutex_unlock(&fix_disk);
	fix_settle(f, 1);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_settle(f, 0);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

TEST_WITH(pins_that_kubo_lists_are_pinned_after_a_sync, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	for (unsigned i = 0; i < 2000; i++) {
		fix_pin(f, i);
		fix_store(f);
		fix_set_kubo(f, i, KUBO_RECURSIVE);
	}
	fix_run(f);
	assert_int_equal(2000, fix_count(f, STATUS_PINNED));
	assert_in_range(fix_syncs, 1, 4);
}

/* Batches as a round submits them, one for each page of pins that Kubo lists. */
static struct pinned_batch pages[300];
static struct tracker *tracker;
static _Atomic unsigned stored;
static unsigned n_done, stored_before_change;

static int store_page(struct store_txn *t, struct store_batch *b)
{
	stored++;
	return 0;
}

static int change(struct store_txn *t, struct tracker_batch *b)
{
	stored_before_change = stored;
	return 0;
}

static void on_change_done(struct tracker_batch *b, int status)
{
}

static void on_page_done(struct store_batch *b, int status)
{
	static struct tracker_batch user = { .fn = change, .done = on_change_done };

	n_done++;
	if (b == &pages[1].batch) /* the first one has a sync of its own */
		tracker_submit(tracker, &user);
}

TEST_WITH(a_change_does_not_wait_for_all_pins_that_kubo_lists, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	tracker = f->t;
	pthread_mutex_lock(&fix_disk);
	for (unsigned i = 0; i < ARRAY_LEN(pages); i++) {
		pages[i].batch.fn = store_page;
		pages[i].batch.done = on_page_done;
		results_submit_pinned(f->t, &pages[i]);
	}
	pthread_mutex_unlock(&fix_disk);
	while (n_done < ARRAY_LEN(pages))
		fix_step(f);
	fix_settle(f, 0);
	assert_in_range(stored_before_change, 1, 150);
}

TEST_WITH(pins_of_others_and_meta_pins_make_no_call, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	for (unsigned i = 0; i < 600; i++) {
		fix_pin(f, i);
		fix_leave_to_other(f);
		fix_store(f);
	}
	kubo_fake_away(f->kubo, true);
	fix_run(f);
	assert_int_equal(600, fix_count(f, STATUS_REMOTE));
	fix_pin(f, 1000)->type = PIN_TYPE_META;
	fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(1, fix_count(f, STATUS_SHARDED));
	assert_int_equal(601, f->changed[STATUS_REMOTE] + f->changed[STATUS_SHARDED]);
	assert_int_equal(0, fix_unpins(f));
}

TEST_WITH(a_failed_pin_is_tried_again_at_growing_distances, fix_setup, fix_teardown)
{
	static const int64_t delays[] = { 10, 20, 40 };
	struct fix *f = *state;
	struct status_row row;
	uint64_t serial;

	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "IPFS error (pin/add?arg=x). Code: 500");
	serial = fix_add(f, 1);
	for (unsigned i = 0; i < 3; i++) {
		fix_settle(f, 0);
		row = fix_status(f, serial);
		assert_int_equal(STATUS_PIN_ERROR, row.status);
		assert_string_equal("IPFS error (pin/add?arg=x). Code: 500", f->error);
		assert_int_equal(i + 1, row.attempts);
		assert_int_equal(fix_now_ns / NS_PER_S + delays[i], row.retry_s);
		assert_int_equal(i + 1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
		fix_after(f, delays[i] - 1);
		assert_int_equal(i + 1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
		if (i == 2)
			kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
		fix_pass(f, 1);
	}
	fix_settle(f, 0);
	row = fix_status(f, serial);
	assert_int_equal(STATUS_PINNED, row.status);
	assert_int_equal(0, row.error_len);
	assert_int_equal(0, row.retry_s);
	assert_int_equal(3, f->changed[STATUS_PIN_ERROR]);
}

TEST_WITH(a_failed_pin_does_not_wait_for_a_clock_that_was_set_back, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial, lost;

	fix_run(f);
	lost = fix_pinned(f, 2);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no");
	serial = fix_pinned(f, 1);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	fix_set_kubo(f, 2, KUBO_UNPINNED);
	fix_now_ns -= 86400 * NS_PER_S;
	fix_after(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	fix_after(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, lost).status);
	/* the time of its state is in the future, although the state is old */
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 2));
}

/* A follower does not retry pins of others. */
TEST_WITH(expired_pins_that_nobody_takes_do_not_delay_retries, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *t = store_fix_write(&f->s);
	uint64_t serial;

	for (uint64_t i = 0; i < 20000; i++)
		assert_int_equal(0, due_put(t, DUE_EXPIRY, 1000 + (int64_t)i, 1000000 + i));
	assert_int_equal(0, store_commit(t));
	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no");
	fix_pin(f, 1);
	serial = fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	fix_after(f, TRACKER_RETRY_MIN_S);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
}

TEST_WITH(without_kubo_pins_stay_queued_and_go_on_when_it_is_back, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct tracker_kubo known;
	uint64_t a, b;

	kubo_fake_away(f->kubo, true);
	fix_pin(f, 1);
	a = fix_store(f);
	fix_run(f);
	assert_int_equal(1, f->downs);
	b = fix_pinned(f, 2);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, b).status);
	assert_int_equal(0, fix_status(f, b).attempts);
	tracker_kubo(f->t, &known);
	assert_true(known.asked && !known.up);
	assert_string_equal("connect: connection refused", known.error);
	fix_after(f, 3600);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_LS_ONE));
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_LS));
	fix_probe(f, 0);
	assert_int_equal(1, f->downs);
	kubo_fake_away(f->kubo, false);
	fix_probe(f, 0);
	assert_int_equal(1, f->ups);
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
	assert_int_equal(STATUS_PINNED, fix_status(f, b).status);
	tracker_kubo(f->t, &known);
	assert_true(known.asked && known.up);
	assert_string_equal(KUBO_FAKE_ID_TEXT, known.id);
	assert_string_equal("/ip4/127.0.0.1/tcp/4001\n/ip6/::1/tcp/4001\n", known.addresses);
	assert_int_equal(100, known.repo.storage_max);
}

static bool is_repo_known(struct fix *f)
{
	struct tracker_kubo k;

	tracker_kubo(f->t, &k);
	return k.repo_known;
}

TEST_WITH(the_error_of_kubo_is_the_latest_one, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct tracker_kubo known;
	int64_t since_ns;

	kubo_fake_fail(f->kubo, KUBO_FAKE_ID, -ECONNREFUSED, "connection refused");
	fix_run(f);
	tracker_kubo(f->t, &known);
	assert_string_equal("connection refused", known.error);
	since_ns = known.since_ns;
	fix_now_ns += NS_PER_S;
	kubo_fake_fail(f->kubo, KUBO_FAKE_ID, -EREMOTEIO, "Code: 403");
	fix_probe(f, 0);
	tracker_kubo(f->t, &known);
	assert_string_equal("Code: 403", known.error);
	assert_int_equal(since_ns, known.since_ns);
	assert_int_equal(1, f->downs);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ID, 0, NULL);
	kubo_fake_fail(f->kubo, KUBO_FAKE_STAT, -EREMOTEIO, "no repository");
	fix_probe(f, 0);
	tracker_kubo(f->t, &known);
	assert_string_equal("", known.error);
	assert_string_equal("no repository", known.repo_error);
	kubo_fake_fail(f->kubo, KUBO_FAKE_STAT, 0, NULL);
	fix_probe(f, 0);
	tracker_kubo(f->t, &known);
	assert_string_equal("", known.repo_error);
}

static bool reports_unknown_size(struct fix *f)
{
	struct problems problems = { 0 };

	tracker_problems(f->t, &problems);
	return lines_have(&problems, "what fits on this peer: invalid syntax");
}

TEST_WITH(a_lasting_error_of_repo_stat_is_a_problem, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	for (int outage = 0; outage < 2; outage++) {
		kubo_fake_fail(f->kubo, KUBO_FAKE_STAT, -EREMOTEIO, "invalid syntax");
		fix_probe(f, 0);
		assert_false(reports_unknown_size(f));
		fix_pass(f, 15);
		fix_probe(f, 0);
		assert_true(reports_unknown_size(f));
		kubo_fake_fail(f->kubo, KUBO_FAKE_STAT, 0, NULL);
		fix_probe(f, 0);
		assert_false(reports_unknown_size(f));
	}
}

TEST_WITH(how_full_kubo_is_is_told_once_it_is_known_each_time_that_kubo_comes, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;

	kubo_fake_hold(f->kubo, KUBO_FAKE_STAT, true);
	fix_start(f);
	fix_settle(f, 1);
	assert_int_equal(1, f->ups);
	assert_false(is_repo_known(f));
	assert_int_equal(0, f->repos);
	kubo_fake_hold(f->kubo, KUBO_FAKE_STAT, false);
	fix_settle(f, 0);
	assert_true(is_repo_known(f));
	assert_int_equal(1, f->repos);
	fix_probe(f, 0); /* requested again, as every 15 s */
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_STAT));
	assert_int_equal(1, f->repos);
	kubo_fake_away(f->kubo, true);
	fix_probe(f, 0);
	assert_false(is_repo_known(f));
	kubo_fake_away(f->kubo, false);
	kubo_fake_hold(f->kubo, KUBO_FAKE_STAT, true);
	fix_probe(f, 1);
	assert_int_equal(2, f->ups);
	assert_false(is_repo_known(f));
	kubo_fake_hold(f->kubo, KUBO_FAKE_STAT, false);
	fix_settle(f, 0);
	assert_true(is_repo_known(f));
	assert_int_equal(2, f->repos);
}

TEST_WITH(how_full_kubo_is_is_told_when_it_is_asked_for, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	assert_int_equal(1, f->repos);
	tracker_ask_repo(f->t);
	tracker_ask_repo(f->t); /* one call at a time */
	fix_settle(f, 0);
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_STAT));
	assert_int_equal(2, f->repos);
	kubo_fake_away(f->kubo, true);
	fix_probe(f, 0);
	tracker_ask_repo(f->t);
	fix_settle(f, 0);
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_STAT));
	assert_int_equal(2, f->repos);
}

TEST_WITH(beginning_and_end_of_each_pin_is_told, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 1);
	fix_settle(f, 1);
	assert_int_equal(1, f->worked);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	fix_settle(f, 0);
	assert_int_equal(2, f->worked);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no");
	fix_pinned(f, 2);
	assert_int_equal(4, f->worked);
	fix_set_kubo(f, 3, KUBO_RECURSIVE); /* nothing to do */
	fix_pinned(f, 3);
	fix_del(f, 1);
	fix_after(f, 3);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
	assert_int_equal(4, f->worked);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_settle(f, 0);
	assert_int_equal(5, f->worked);
}

TEST_WITH(kubo_that_goes_during_a_pin_is_noticed_at_once, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t a;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	a = fix_add(f, 1);
	fix_settle(f, 1);
	kubo_fake_away(f->kubo, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	fix_settle(f, 0);
	assert_int_equal(1, f->downs);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	assert_int_equal(0, fix_status(f, a).attempts);
	assert_string_equal("connect: connection refused", f->error);
	kubo_fake_away(f->kubo, false);
	fix_probe(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
}

TEST_WITH(pins_stay_queued_while_kubo_stops_and_answers_only_its_id, fix_setup, fix_teardown)
{
	static const enum kubo_fake_what all[] = { KUBO_FAKE_LS_ONE, KUBO_FAKE_ADD,
						   KUBO_FAKE_READY };
	struct fix *f = *state;
	struct tracker_kubo known;
	uint64_t a;

	fix_run(f);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		kubo_fake_fail(f->kubo, all[i], -ECONNABORTED, "pinner closed");
	a = fix_pinned(f, 1);
	for (unsigned i = 0; i < 10; i++)
		fix_probe(f, 0);
	assert_int_equal(1, f->downs);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, a).status);
	assert_int_equal(0, fix_status(f, a).attempts);
	tracker_kubo(f->t, &known);
	assert_non_null(strstr(known.error, "pinner closed"));
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		kubo_fake_fail(f->kubo, all[i], 0, NULL);
	fix_probe(f, 0);
	assert_int_equal(STATUS_PINNED, fix_status(f, a).status);
}

TEST_WITH(a_call_that_is_reset_while_kubo_answers_others_is_an_error_of_the_pin, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t a;

	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ECONNRESET, "connection reset by peer");
	a = fix_pinned(f, 1);
	assert_int_equal(0, f->downs);
	/* a single failure is retried */
	assert_int_equal(2, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, a).status);
	assert_int_equal(2, fix_status(f, a).attempts);
	assert_string_equal("connection reset by peer", f->error);
}

TEST_WITH(an_update_is_used_when_its_source_is_pinned, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_pin(f, 2);
	store_fix_cid(1, &f->pin.pin_update);
	fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_PIN_ROOT));
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	fix_pin(f, 3);
	store_fix_cid(9, &f->pin.pin_update);
	fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_PIN_ROOT));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 3));
}

TEST_WITH(calls_are_limited_and_fewer_after_timeouts, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	f->config.concurrent_pins = 4;
	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	for (unsigned i = 0; i < 20; i++)
		fix_add(f, i);
	fix_settle(f, 4);
	assert_int_equal(4, kubo_fake_calls(f->kubo, KUBO_FAKE_LS_ONE));
	kubo_fake_fail(f->kubo, KUBO_FAKE_LS_ONE, -ETIMEDOUT, "context canceled");
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_settle(f, 0);
	assert_int_equal(20, fix_count(f, STATUS_PIN_ERROR));
	assert_int_equal(2, f->t->ops.slots);
	kubo_fake_fail(f->kubo, KUBO_FAKE_LS_ONE, 0, NULL);
	fix_after(f, 10);
	assert_int_equal(20, fix_count(f, STATUS_PINNED));
	assert_int_equal(4, f->t->ops.slots);
}

TEST_WITH(content_that_is_not_found_does_not_limit_calls, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	f->config.concurrent_pins = 4;
	fix_run(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ETIMEDOUT, "no progress");
	fix_pinned(f, 1);
	assert_int_equal(1, fix_count(f, STATUS_PIN_ERROR));
	assert_int_equal(4, f->t->ops.slots);
}

TEST_WITH(what_is_under_way_at_the_end_stays_queued, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	serial = fix_add(f, 1);
	fix_settle(f, 1);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_close(f);
	assert_int_equal(0, kubo_fake_open(f->kubo));
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial).status);
}

static void assert_gc_result_ends(struct fix *f, const char *end)
{
	struct buf text = BUF_INIT(0);

	assert_int_equal(0, tracker_gc_result(f->t, &text));
	assert_int_equal(0, buf_terminate(&text));
	assert_true(text.len >= strlen(end));
	assert_string_equal(end, (char *)text.data + text.len - strlen(end));
	buf_deinit(&text);
}

TEST_WITH(garbage_collection_tells_what_went, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	assert_int_equal(-EBUSY, tracker_gc(f->t, NULL, NULL));
	assert_gc_result_ends(f, "],\"running\":true}}}\n");
	fix_settle(f, 0);
	assert_gc_result_ends(f, "\"keys\":[{\"key\":\"bafkgone\"},"
				 "{\"error\":\"one \\\"bad\\\" block\"}],\"freed_bytes\":0}}}\n");
	kubo_fake_fail(f->kubo, KUBO_FAKE_GC, -EREMOTEIO, "no repo");
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_settle(f, 0);
	assert_gc_result_ends(f, "\"keys\":[],\"freed_bytes\":0,\"error\":\"no repo\"}}}\n");
}

/* Runs a collection, during which the repository changes its size from @before to @after. */
static void collect_between(struct fix *f, uint64_t before, uint64_t after)
{
	const unsigned n_calls = kubo_fake_calls(f->kubo, KUBO_FAKE_GC);

	kubo_fake_size(f->kubo, before, KUBO_NO_LIMIT);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_settle(f, 1);
	assert_int_equal(n_calls + 1, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
	kubo_fake_size(f->kubo, after, KUBO_NO_LIMIT);
	kubo_fake_hold(f->kubo, KUBO_FAKE_STAT, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, false);
	fix_settle(f, 1);
	assert_gc_result_ends(f, "],\"running\":true}}}\n");
	kubo_fake_hold(f->kubo, KUBO_FAKE_STAT, false);
	fix_settle(f, 0);
}

TEST_WITH(each_collection_reports_the_bytes_that_it_has_freed, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	collect_between(f, 9000, 2000);
	assert_gc_result_ends(f, "],\"freed_bytes\":7000}}}\n");
	collect_between(f, 5000, 4999);
	assert_gc_result_ends(f, "],\"freed_bytes\":1}}}\n");
	collect_between(f, 5000, 6000);
	assert_gc_result_ends(f, "],\"freed_bytes\":0}}}\n");
	kubo_fake_fail(f->kubo, KUBO_FAKE_STAT, -EREMOTEIO, "no size");
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_settle(f, 0);
	assert_gc_result_ends(f, "block\"}]}}}\n");
}
