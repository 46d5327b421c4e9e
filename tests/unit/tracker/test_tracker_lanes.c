#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/tracker/tracker_fixture.h"
#include "tracker/space.h"

#define PLACES 4

/* Kubo finds no content for the CIDs from @from on. */
static void mute(struct fix *f, unsigned from, unsigned n)
{
	for (unsigned i = from; i < from + n; i++) {
		struct cid cid;

		store_fix_cid(i, &cid);
		kubo_fake_mute(f->kubo, &cid, true);
	}
}

static int do_nothing(void *arg)
{
	return 0;
}

/* Runs until the only running calls are those that Kubo does not answer. */
static void settle(struct fix *f)
{
	const struct tracker *t = f->t;

	assert_int_equal(0, store_run(f->s.store, do_nothing, NULL)); /* waits for the writer */
	for (unsigned quiet = 0; quiet < 10; quiet++) {
		/* Results are gathered by the real clock, which these tests do not wait for. */
		f->t->results.synced_ms = f->t->results.committed_ms = 0;
		uv_run(&f->s.loop, UV_RUN_NOWAIT);
		fix_check(f);
		if (t->ops.n_uncommitted || t->reconciler.current || t->queue.due_busy ||
		    t->results.pinned.busy || t->results.others.busy ||
		    !list_empty(&t->results.syncing) || t->monitor.is_suspect ||
		    uv_is_active((const uv_handle_t *)&t->runtime.work))
			quiet = 0;
	}
}

static void pass(struct fix *f, unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		fix_pass(f, 1);
		settle(f);
	}
}

static uint64_t seconds_until(struct fix *f, uint64_t serial, enum status status)
{
	for (unsigned s = 0; s < 10000; s++) {
		if (fix_status(f, serial).status == status)
			return s;
		pass(f, 1);
	}
	fail_msg("it never comes to that status");
	return 0;
}

/* The status after the first attempt. */
static struct status_row first_attempt(struct fix *f, uint64_t serial)
{
	while (fix_status(f, serial).attempts == 0)
		pass(f, 1);
	return fix_status(f, serial);
}

static void begin(struct fix *f)
{
	f->config.concurrent_pins = PLACES;
	f->kubo_config.pin_timeout_ms = 120000;
	fix_run(f);
}

/* Adds @n pins whose content is missing. */
static void add_missing(struct fix *f, unsigned n)
{
	mute(f, 0, n);
	for (unsigned i = 0; i < n; i++)
		fix_add(f, i);
	settle(f);
}

TEST_WITH(pins_without_progress_do_not_delay_others, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	add_missing(f, 10);
	assert_int_equal(PLACES, kubo_fake_open(f->kubo));
	serial = fix_add(f, 10);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 1, 3);
	pass(f, 10);
	assert_int_equal(10, kubo_fake_open(f->kubo)); /* the calls continue */
	assert_int_equal(10, fix_count(f, STATUS_PIN_QUEUED));
}

TEST_WITH(the_newest_pin_passes_a_long_queue_without_content, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t first, last;

	begin(f);
	mute(f, 1, 400);
	for (unsigned i = 1; i <= 400; i++)
		fix_add(f, i);
	pass(f, 3);
	fix_pin(f, 500);
	first = fix_store(f); /* queued after them, and not known to be new */
	last = fix_add(f, 501);
	assert_in_range(seconds_until(f, last, STATUS_PINNED), 1, 2);
	assert_in_range(seconds_until(f, first, STATUS_PINNED), 0, 200);
	assert_true(kubo_fake_open(f->kubo) <= 16 * PLACES);
}

TEST_WITH(unpins_pass_a_long_queue_without_content, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	begin(f);
	fix_pinned(f, 0);
	mute(f, 1, 400);
	for (unsigned i = 1; i <= 400; i++)
		fix_add(f, i);
	pass(f, 2);
	fix_del(f, 0);
	pass(f, 4);
	assert_int_equal(0, fix_unpins(f));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 0));
}

TEST_WITH(available_content_within_a_long_queue_without_content_is_pinned_soon, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t serials[20];

	begin(f);
	mute(f, 1, 1000);
	for (unsigned i = 1; i <= 1000; i++) {
		if (i % 50 == 0) {
			fix_pin(f, 2000 + i);
			serials[i / 50 - 1] = fix_put(f);
		}
		fix_add(f, i);
	}
	for (unsigned i = 0; i < ARRAY_LEN(serials); i++)
		assert_in_range(seconds_until(f, serials[i], STATUS_PINNED), 0, 70);
}

TEST_WITH(content_that_kubo_has_passes_a_long_queue_without_content, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serials[20];

	begin(f);
	mute(f, 1, 1000);
	for (unsigned i = 1; i <= 1000; i++) {
		if (i % 50 == 0) {
			fix_pin(f, 2000 + i);
			kubo_fake_has(f->kubo, &f->pin.cid);
			serials[i / 50 - 1] = fix_put(f);
		}
		fix_add(f, i);
	}
	for (unsigned i = 0; i < ARRAY_LEN(serials); i++)
		assert_in_range(seconds_until(f, serials[i], STATUS_PINNED), 0, 4);
	assert_true(fix_count(f, STATUS_PIN_QUEUED) > 900);
	assert_in_range(f->changed[STATUS_PINNING], ARRAY_LEN(serials), 100);
}

TEST_WITH(a_pin_that_yields_to_others_says_why_and_does_not_fail, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct status_row row;
	uint64_t serial;

	begin(f);
	mute(f, 0, 100);
	for (unsigned i = 0; i < 24; i++)
		fix_add(f, i);
	serial = fix_add(f, 24); /* attempted after those that fill the second lane */
	for (unsigned i = 25; i < 100; i++)
		fix_add(f, i);
	row = first_attempt(f, serial);
	assert_int_equal(STATUS_PIN_QUEUED, row.status);
	assert_int_equal(1, row.attempts);
	assert_non_null(
	    strstr(f->error, "content not found within 2 s; retrying later with a longer timeout"));
	while (fix_status(f, serial).attempts < 3)
		pass(f, 1);
	assert_non_null(strstr(f->error, "; retrying later with a longer timeout"));
	assert_null(strstr(f->error, "content not found within 2 s"));
	assert_int_equal(0, f->changed[STATUS_PIN_ERROR]);
}

/* Ends the fetches that have had no progress for pin_timeout, as the real client does. */
static void pass_with_timeouts(struct fix *f)
{
	pass(f, 1);
	list_each_entry (const struct op, op, &f->t->ops.running, link)
		if (op->state == OP_PINNING &&
		    fix_mono_ms - op->progress_ms >= f->kubo_config.pin_timeout_ms)
			kubo_fake_time_out(op->call);
	settle(f);
}

static void fail_missing(struct fix *f, unsigned n)
{
	f->kubo_config.pin_timeout_ms = 10000;
	add_missing(f, n);
	for (unsigned s = 0; s < 1000 && fix_count(f, STATUS_PIN_ERROR) < n; s++)
		pass_with_timeouts(f);
	assert_int_equal(n, fix_count(f, STATUS_PIN_ERROR));
}

TEST_WITH(a_pin_fails_when_one_turn_has_lasted_pin_timeout, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct status_place place = { 0 };
	struct store_txn *txn;
	struct status_row row;

	begin(f);
	fail_missing(f, 100);
	txn = store_fix_read(&f->s);
	assert_int_equal(0, status_next(txn, STATUS_PIN_ERROR, &place));
	assert_int_equal(0, status_get(txn, place.serial, &row));
	assert_non_null(memmem(row.error, row.error_len, "within 10 s", 11));
	store_read_end(txn);
}

static void on_recovered(struct tracker_recovery *recovery, int status)
{
	assert_int_equal(0, status);
}

/* Adds many pins without content, and runs until one of them waits for a later turn. Its content
 * then becomes available. Returns its serial, and sets @ret to its CID. */
static uint64_t add_waiting_pin(struct fix *f, struct cid *ret)
{
	uint64_t serial = 0;

	begin(f);
	mute(f, 0, 200);
	for (unsigned i = 0; i < 200; i++) {
		const uint64_t added = fix_add(f, i);

		serial = i == 40 ? added : serial;
	}
	first_attempt(f, serial);
	while (tracker_pinning(f->t, serial))
		pass(f, 1);
	store_fix_cid(40, ret);
	kubo_fake_mute(f->kubo, ret, false);
	return serial;
}

TEST_WITH(a_requested_retry_starts_at_once_while_its_pin_waits_for_a_turn, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct tracker_recovery recovery = { .done = on_recovered };
	struct cid cid;
	const uint64_t serial = add_waiting_pin(f, &cid);

	assert_int_equal(0, tracker_recover_cid(f->t, &cid, &recovery));
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 1);
}

TEST_WITH(a_retry_of_all_failed_pins_passes_the_pins_that_wait_for_a_turn, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct tracker_recovery recovery = { .done = on_recovered };
	uint64_t serial;

	begin(f);
	add_missing(f, 200);
	pass(f, 20);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "the disk is away");
	serial = fix_add(f, 200);
	seconds_until(f, serial, STATUS_PIN_ERROR);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	assert_int_equal(0, tracker_recover_all(f->t, &recovery));
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 3);
}

TEST_WITH(a_retry_of_all_pins_includes_the_pins_that_wait_for_a_turn, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct tracker_recovery recovery = { .done = on_recovered };
	struct cid cid;
	const uint64_t serial = add_waiting_pin(f, &cid);

	assert_int_equal(0, tracker_recover_all(f->t, &recovery));
	settle(f);
	assert_int_equal(RANK_LATE, fix_status(f, serial).rank);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 10);
}

TEST_WITH(a_failed_pin_is_retried_beside_the_pins_that_wait_for_a_turn, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "the disk is away");
	serial = fix_pinned(f, 400);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	add_missing(f, 400);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 10, 25);
}

TEST_WITH(requested_retries_without_content_delay_no_new_pin, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct tracker_recovery recovery = { .done = on_recovered };
	uint64_t serial;

	begin(f);
	fail_missing(f, 100);
	assert_int_equal(0, tracker_recover_all(f->t, &recovery));
	pass(f, 3);
	fix_pin(f, 100);
	serial = fix_store(f); /* as from another member */
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 3);
}

/* The first check of the copy fails, and the next one ends for other pins. */
TEST_WITH(a_kept_copy_is_not_given_up_for_others, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	serial = fix_pinned(f, 0);
	fix_set_kubo(f, 0, KUBO_UNPINNED);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EIO, "failed");
	fix_leave_to_other(f);
	fix_put(f);
	fix_settle(f, 0);
	assert_int_equal(1, fix_status(f, serial).attempts);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	for (unsigned i = 1; i <= 100; i++)
		fix_add(f, i);
	while (fix_status(f, serial).attempts == 1 && fix_status(f, serial).was_pinned)
		pass(f, 1);
	assert_true(fix_status(f, serial).was_pinned);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	settle(f);
}

TEST_WITH(mute_unpins_do_not_delay_pins, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	for (unsigned i = 0; i < 40; i++)
		fix_pinned(f, i);
	mute(f, 0, 40);
	for (unsigned i = 0; i < 40; i++)
		fix_del(f, i);
	pass(f, 10);
	serial = fix_add(f, 50);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 1);
	assert_int_equal(40, fix_unpins(f));
}

static void hold_content(struct fix *f, unsigned n)
{
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	for (unsigned i = 0; i < n; i++)
		fix_add(f, i);
	pass(f, 4);
	assert_int_equal(n, kubo_fake_open(f->kubo));
}

TEST_WITH(pins_wait_while_kubo_collects_garbage, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	kubo_fake_collect(f->kubo, true);
	serial = fix_add(f, 7);
	pass(f, 600);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial).status);
	assert_int_equal(0, fix_status(f, serial).attempts);
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	kubo_fake_collect(f->kubo, false);
	pass(f, 1);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
}

TEST_WITH(pins_that_kubo_changes_slowly_are_no_garbage_collection, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LOCK, true);
	hold_content(f, 1);
	pass(f, 5);
	assert_false(tracker_is_collecting(f->t));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	fix_add(f, 1);
	settle(f);
	assert_int_equal(2, kubo_fake_open(f->kubo)); /* Neither pin waits or was cancelled. */
}

TEST_WITH(pins_wait_for_a_kubo_that_hangs_but_that_is_no_garbage_collection, fix_setup,
	  fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	kubo_fake_collect(f->kubo, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ID, true);
	serial = fix_add(f, 7);
	pass(f, 20);
	assert_false(tracker_is_collecting(f->t));
	assert_int_equal(2, kubo_fake_open(f->kubo)); /* for the lock and for the ID */
	assert_int_equal(0, fix_status(f, serial).attempts);

	kubo_fake_hold(f->kubo, KUBO_FAKE_ID, false);
	settle(f);
	fix_pass(f, 0);
	assert_false(tracker_is_collecting(f->t));
	pass(f, 1);
	assert_true(tracker_is_collecting(f->t));
}

TEST_WITH(a_garbage_collection_does_not_wait_for_missing_content, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	hold_content(f, 1);
	kubo_fake_collect(f->kubo, true);
	pass(f, 5);
	assert_int_equal(1, kubo_fake_open(f->kubo)); /* for the end of the collection */
	assert_int_equal(1, fix_count(f, STATUS_PIN_QUEUED));
	kubo_fake_collect(f->kubo, false);
	pass(f, 3);
	assert_int_equal(1, kubo_fake_open(f->kubo));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
}

TEST_WITH(failed_pins_do_not_delay_new_ones_after_a_garbage_collection, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	fail_missing(f, 100);
	while (!ops_have_stalled_pin(f->t))
		pass(f, 1);
	kubo_fake_collect(f->kubo, true);
	pass(f, 5);
	assert_int_equal(1, kubo_fake_open(f->kubo)); /* for the end of the collection */
	assert_int_equal(100, fix_count(f, STATUS_PIN_ERROR));
	kubo_fake_collect(f->kubo, false);
	pass(f, 1);
	serial = fix_add(f, 100);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 2);
}

/* Adds pin 0 as an update of a pin that Kubo has. */
static uint64_t add_mute_update(struct fix *f)
{
	mute(f, 0, 1);
	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	fix_pin(f, 0);
	store_fix_cid(1, &f->pin.pin_update);
	return fix_put(f);
}

TEST_WITH(a_search_for_an_update_ends_for_others, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	mute(f, 2, 100);
	serial = add_mute_update(f);
	for (unsigned i = 2; i < 52; i++)
		fix_add(f, i);
	assert_int_equal(STATUS_PIN_QUEUED, first_attempt(f, serial).status);
	assert_true(kubo_fake_calls(f->kubo, KUBO_FAKE_FETCH) > 0);
}

TEST_WITH(a_search_for_an_update_ends_for_a_garbage_collection, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	begin(f);
	add_mute_update(f);
	settle(f);
	kubo_fake_collect(f->kubo, true);
	pass(f, 5);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(1, kubo_fake_open(f->kubo)); /* for the end of the collection */
	assert_int_equal(1, fix_count(f, STATUS_PIN_QUEUED));
}

static void progress(struct fix *f, unsigned i, uint64_t nodes)
{
	struct cid cid;

	store_fix_cid(i, &cid);
	kubo_fake_progress(f->kubo, &cid, nodes);
}

static void find(struct fix *f, unsigned i)
{
	progress(f, i, 1);
	progress(f, i, 2);
}

static unsigned count_active(const struct fix *f)
{
	unsigned n = 0;

	list_each_entry (const struct op, op, &f->t->ops.running, link)
		n += op->progress == PROGRESS_FETCHING && op->interrupt != INTERRUPT_RESTART;
	return n;
}

static unsigned count_lane(const struct fix *f, enum lane lane)
{
	unsigned n = 0;

	list_each_entry (const struct op, op, &f->t->ops.running, link)
		n += op->lane == lane;
	return n;
}

TEST_WITH(no_more_pins_than_twice_the_limit_make_progress_at_a_time, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	begin(f);
	hold_content(f, 3 * PLACES);
	assert_int_equal(0, count_active(f));
	for (unsigned i = 0; i < 3 * PLACES; i++) /* all of the content becomes available */
		find(f, i);
	settle(f);
	assert_int_equal(2 * PLACES, count_active(f));
	for (unsigned s = 0; s < 30; s++) {
		for (unsigned i = 0; i < 3 * PLACES; i++)
			progress(f, i, 3 + s);
		pass(f, 1);
		assert_true(count_active(f) <= 2 * PLACES);
	}
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	settle(f);
	assert_int_equal(3 * PLACES, fix_count(f, STATUS_PINNED));
	assert_int_equal(0, f->changed[STATUS_PIN_ERROR]);
}

TEST_WITH(content_that_kubo_has_does_not_wait_for_downloads, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial = 0;

	begin(f);
	mute(f, 0, 2 * PLACES);
	for (unsigned i = 0; i < 2 * PLACES; i++)
		fix_add(f, i);
	for (unsigned s = 0; s < 10; s++) {
		for (unsigned i = 0; i < 2 * PLACES; i++)
			progress(f, i, s);
		pass(f, 1);
		if (s != 5)
			continue;
		assert_int_equal(2 * PLACES, count_active(f));
		fix_pin(f, 1000);
		kubo_fake_has(f->kubo, &f->pin.cid);
		serial = fix_put(f);
	}
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
	assert_int_equal(2 * PLACES, count_active(f));
}

TEST_WITH(a_retry_finds_content_that_kubo_has_got_meanwhile, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial = 0;
	struct cid cid;

	begin(f);
	mute(f, 0, 1000);
	for (unsigned i = 0; i < 1000; i++) {
		uint64_t added = fix_add(f, i);

		serial = i == 500 ? added : serial;
	}
	pass(f, 5);
	store_fix_cid(500, &cid);
	kubo_fake_has(f->kubo, &cid);
	kubo_fake_mute(f->kubo, &cid, false);
	tracker_recover(f->t, &cid);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 0, 3);
}

TEST_WITH(blocks_that_kubo_had_before_are_no_progress, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	add_missing(f, 100);
	for (unsigned i = 0; i < 100; i++)
		progress(f, i, 1);
	serial = fix_add(f, 100);
	assert_in_range(seconds_until(f, serial, STATUS_PINNED), 1, 2);
}

TEST_WITH(a_retry_that_finds_content_becomes_an_ordinary_pin, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	begin(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ETIMEDOUT, "context canceled");
	serial = fix_pinned(f, 1);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	assert_string_equal("context canceled: content not found within 0 s", f->error);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, 0, NULL);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	pass(f, 12);
	assert_int_equal(1, count_lane(f, LANE_LATER));
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	find(f, 1);
	settle(f);
	assert_int_equal(0, count_lane(f, LANE_LATER));
	assert_int_equal(1, count_lane(f, LANE_FIRST));
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial).status);
	assert_true(tracker_pinning(f->t, serial));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	settle(f);
	assert_int_equal(STATUS_PINNED, fix_status(f, serial).status);
}

TEST_WITH(a_retry_on_request_is_shown_as_pinning_at_once, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;
	unsigned adds;
	struct cid cid;

	begin(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -ETIMEDOUT, "context canceled");
	serial = fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	pass(f, 12);
	adds = kubo_fake_calls(f->kubo, KUBO_FAKE_ADD);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	store_fix_cid(1, &cid);
	tracker_recover(f->t, &cid);
	pass(f, 1);
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial).status);
	assert_true(tracker_pinning(f->t, serial));
	assert_int_equal(adds, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	settle(f);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
}

TEST_WITH(kubo_gets_the_empty_block_when_a_pin_has_no_progress, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	begin(f);
	fix_pinned(f, 1);
	pass(f, 60);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_PUT));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	fix_add(f, 2);
	pass(f, 60);
	assert_in_range(kubo_fake_calls(f->kubo, KUBO_FAKE_PUT), 1, 4);
	assert_string_equal("bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku",
			    cid_text(kubo_fake_put_last(f->kubo)).s);
	assert_int_equal(0, kubo_fake_put_bytes(f->kubo));
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, false);
	settle(f);
}
