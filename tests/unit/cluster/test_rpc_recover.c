#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/unit/cluster/rpc_fixture.h"

#define MANY 550 /* more than a page of a feed, and of a round */

static void info_of(struct fix *f, struct gorpc_call *c, struct rpc_pin_info *ret)
{
	fix_finished(f, c);
	fix_info(f, c, 0, ret);
	gorpc_fake_free(c);
}

/* Kubo does not answer, so that queued pins stay queued. */
static void hold(struct fix *f)
{
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
}

static bool is_queued_again(enum status status)
{
	return status == STATUS_PIN_QUEUED || status == STATUS_PINNING;
}

/* ---- one pin ---- */

TEST_WITH(a_failed_pin_is_queued_before_the_answer, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	hold(f);
	for (unsigned i = 0; i < 2; i++) {
		uint64_t serial =
		    fix_pin(f, i, i ? STATUS_UNEXPECTEDLY_UNPINNED : STATUS_PIN_ERROR);
		struct gorpc_call *c = fix_call_cid(f, "PinTracker", "Recover", &f->pin.cid);
		struct rpc_pin_info info;

		assert_int_equal(GORPC_FAKE_OPEN, gorpc_fake_state(c));
		info_of(f, c, &info);
		assert_true(is_queued_again(info.status));
		assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial));
		assert_true(info.priority);
	}
}

TEST_WITH(what_has_not_failed_is_left_alone, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct rpc_pin_info info;
	uint64_t serial;

	serial = fix_pin(f, 1, STATUS_REMOTE);
	info_of(f, fix_call_cid(f, "PinTracker", "Recover", &f->pin.cid), &info);
	assert_int_equal(STATUS_REMOTE, info.status);
	assert_int_equal(STATUS_REMOTE, fix_status(f, serial));
}

TEST_WITH(a_pinned_one_is_compared_with_kubo, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned before = kubo_fake_calls(f->kubo, KUBO_FAKE_LS_ONE);
	struct rpc_pin_info info;
	uint64_t serial;

	serial = fix_pin(f, 1, STATUS_PINNED);
	info_of(f, fix_call_cid(f, "PinTracker", "Recover", &f->pin.cid), &info);
	assert_int_equal(STATUS_PINNED, info.status);
	fix_until(f, kubo_fake_calls(f->kubo, KUBO_FAKE_LS_ONE) > before);
	fix_until(f, fix_status(f, serial) != STATUS_PINNED); /* Kubo does not have it */
}

TEST_WITH(recover_of_a_cid_that_is_nowhere_is_its_status, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct rpc_pin_info info;
	struct cid cid;

	store_fix_cid(9, &cid);
	info_of(f, fix_call_cid(f, "PinTracker", "Recover", &cid), &info);
	assert_int_equal(STATUS_UNPINNED, info.status);
}

TEST_WITH(an_unpin_that_failed_is_queued_again, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct rpc_pin_info info;
	struct cid cid;

	fix_unpin(f, 1, "");
	fix_unpin(f, 2, "the disk is away");
	store_fix_cid(2, &cid);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, true);
	info_of(f, fix_call_cid(f, "PinTracker", "Recover", &cid), &info);
	assert_true(info.status == STATUS_UNPIN_QUEUED || info.status == STATUS_UNPINNING);
	assert_int_equal(0, info.error.n);
	store_fix_cid(1, &cid);
	info_of(f, fix_call_cid(f, "PinTracker", "Recover", &cid), &info);
	assert_int_equal(STATUS_UNPIN_QUEUED, info.status);
}

TEST_WITH(an_unpin_behind_many_others_is_found, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct store_txn *t = store_fix_write(&f->s);
	struct rpc_pin_info info;
	struct cid cid;

	for (unsigned i = 1; i <= 2000; i++) {
		store_fix_cid(i, &cid);
		assert_int_equal(0, unpin_add(t, cid.bytes, cid.len, clock_now_ns() + NS_PER_S));
	}
	assert_int_equal(0, store_commit(t));
	fix_unpin(f, 2001, "the disk is away");
	store_fix_cid(2001, &cid);
	kubo_fake_hold(f->kubo, KUBO_FAKE_RM, true);
	info_of(f, fix_call_cid(f, "PinTracker", "Status", &cid), &info);
	assert_int_equal(STATUS_UNPIN_ERROR, info.status);
	info_of(f, fix_call_cid(f, "PinTracker", "Recover", &cid), &info);
	assert_true(info.status == STATUS_UNPIN_QUEUED || info.status == STATUS_UNPINNING);
}

TEST_WITH(who_does_not_wait_for_it_has_it_done_all_the_same, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;
	uint64_t serial;

	hold(f);
	serial = fix_pin(f, 1, STATUS_PIN_ERROR);
	c = fix_call_cid(f, "PinTracker", "Recover", &f->pin.cid);
	gorpc_fake_free(c); /* removed meanwhile */
	fix_until(f, fix_status(f, serial) == STATUS_PIN_QUEUED);
	fix_pin(f, 2, STATUS_PIN_ERROR);
	c = fix_call_cid(f, "PinTracker", "Recover", &f->pin.cid);
	fix_close(f);
	assert_true(gorpc_fake_state(c) != GORPC_FAKE_OPEN);
	gorpc_fake_free(c);
}

/* ---- all pins ---- */

static void put_failed(struct fix *f, unsigned n)
{
	struct store_txn *t = store_fix_write(&f->s);
	const struct status_row row = { .status = STATUS_PIN_ERROR, .error = "" };

	for (unsigned i = 0; i < n; i++) {
		store_fix_pin(&f->pin, i, "failed");
		assert_int_equal(0, status_put(t, store_fix_set(t, &f->pin, 0), &row));
	}
	assert_int_equal(0, store_commit(t));
}

TEST_WITH(all_that_failed_is_queued_and_told, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;

	hold(f);
	put_failed(f, MANY);
	fix_pin(f, MANY, STATUS_REMOTE);
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	fix_finished(f, c);
	assert_int_equal(MANY, gorpc_fake_values(c));
	for (unsigned i = 0; i < MANY; i++) {
		struct rpc_pin_info info;

		fix_info(f, c, i, &info);
		assert_true(is_queued_again(info.status));
	}
	gorpc_fake_free(c);
}

TEST_WITH(pins_are_queued_before_the_end_of_the_answer_also_during_a_round, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;
	uint64_t serial;

	hold(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS, true);
	tracker_reconcile(f->cluster->tracker);
	fix_until(f, kubo_fake_open(f->kubo) > 0);
	serial = fix_pin(f, 1, STATUS_PIN_ERROR);
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	fix_finished(f, c);
	assert_int_equal(1, gorpc_fake_values(c));
	assert_int_equal(STATUS_PIN_QUEUED, fix_status(f, serial));
	gorpc_fake_free(c);
}

TEST_WITH(where_nothing_failed_nothing_is_told, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;

	fix_pin(f, 1, STATUS_REMOTE);
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	fix_finished(f, c);
	assert_int_equal(0, gorpc_fake_values(c));
	gorpc_fake_free(c);
}

TEST_WITH(pins_are_compared_with_kubo_in_the_end, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	unsigned before = kubo_fake_calls(f->kubo, KUBO_FAKE_LS);
	struct gorpc_call *c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);

	fix_finished(f, c);
	gorpc_fake_free(c);
	fix_until(f, kubo_fake_calls(f->kubo, KUBO_FAKE_LS) > before);
}

TEST_WITH(a_slow_caller_is_told_all, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;

	hold(f);
	put_failed(f, MANY);
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	for (size_t n = 0; gorpc_fake_state(c) == GORPC_FAKE_OPEN; n += 100) {
		gorpc_fake_room(c, 100);
		fix_until(f, gorpc_fake_values(c) == n + 100 ||
				 gorpc_fake_state(c) != GORPC_FAKE_OPEN);
	}
	assert_int_equal(MANY, gorpc_fake_values(c));
	gorpc_fake_free(c);
}

TEST_WITH(whoever_asked_for_all_may_go_at_any_time, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;

	hold(f);
	put_failed(f, MANY);
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	gorpc_fake_free(c); /* before the first page */
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	fix_turn(f);
	fix_turn(f);
	gorpc_fake_free(c); /* while the writer queues the page, or afterwards */
	c = fix_call(f, "Cluster", "RecoverAllLocal", NULL);
	gorpc_fake_room(c, 1);
	fix_turn(f);
	fix_close(f);
	assert_true(gorpc_fake_state(c) != GORPC_FAKE_OPEN);
	gorpc_fake_free(c);
}
