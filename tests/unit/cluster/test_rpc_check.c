/* PinTracker.Check, with which a peer that gives a copy up has this peer hash its own. */
#include "tests/lib/unit.h"

#include "store/checks.h"
#include "tests/unit/cluster/rpc_fixture.h"

#define MINUTE_MS 60000
#define UNCHECKED "the copy has not been checked yet"

/* Makes f->pin a pinned pin that was last hashed @age_ms ago, or never if that is 0. */
static void pin_checked(struct fix *f, int64_t age_ms)
{
	const struct check_record record = { .checked_ns = clock_now_ns() - age_ms * NS_PER_MS };
	struct store_txn *txn;

	fix_pin(f, 1, STATUS_PINNED);
	kubo_fake_set(f->kubo, &f->pin.cid, KUBO_RECURSIVE);
	txn = store_fix_write(&f->s);
	if (age_ms != 0)
		assert_int_equal(0, checks_put(txn, &f->pin.cid, &record));
	assert_int_equal(0, store_commit(txn));
}

static struct gorpc_call *call_check(struct fix *f, uint64_t age_ms)
{
	const struct rpc_check request = { .cid = f->pin.cid, .age_ms = age_ms };
	struct buf argument = BUF_INIT(0);
	struct gorpc_call *call;

	assert_int_equal(0, rpc_check_encode(&request, &argument));
	call = fix_call(f, "PinTracker", "Check", &argument);
	buf_deinit(&argument);
	return call;
}

static struct rpc_pin_info answer_of(struct fix *f, struct gorpc_call *call)
{
	struct rpc_pin_info info;

	fix_finished(f, call);
	fix_info(f, call, 0, &info);
	gorpc_fake_free(call);
	return info;
}

static bool confirms(struct fix *f, struct gorpc_call *call)
{
	const struct rpc_pin_info info = answer_of(f, call);

	return info.status == STATUS_PINNED && info.error.n == 0;
}

static unsigned n_checks(struct fix *f)
{
	return kubo_fake_calls(f->kubo, KUBO_FAKE_CHECK);
}

TEST_WITH(a_copy_is_hashed_unless_that_was_done_within_the_age, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	pin_checked(f, 10 * MINUTE_MS);
	assert_true(confirms(f, call_check(f, 20 * MINUTE_MS)));
	assert_true(confirms(f, call_check(f, 10 * MINUTE_MS - 1)));
	assert_int_equal(0, n_checks(f));
	assert_true(confirms(f, call_check(f, 9 * MINUTE_MS)));
	assert_int_equal(1, n_checks(f));
}

TEST_WITH(a_copy_that_was_never_hashed_is_too_old_for_any_age, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	pin_checked(f, 0);
	assert_true(confirms(f, call_check(f, INT64_MAX)));
	assert_int_equal(1, n_checks(f));
}

TEST_WITH(a_copy_with_a_lost_block_is_not_confirmed, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	pin_checked(f, MINUTE_MS);
	kubo_fake_damage(f->kubo, &f->pin.cid, KUBO_FAKE_LOST);
	assert_int_not_equal(STATUS_PINNED, answer_of(f, call_check(f, 0)).status);
}

TEST_WITH(a_long_check_continues_and_is_not_started_again, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct rpc_pin_info info;
	struct gorpc_call *again;

	pin_checked(f, 10 * MINUTE_MS);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	info = answer_of(f, call_check(f, 0));
	assert_int_equal(STATUS_PINNED, info.status);
	assert_true(fix_is(&info.error, UNCHECKED));
	again = call_check(f, MINUTE_MS);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, false);
	assert_true(confirms(f, again));
	assert_int_equal(1, n_checks(f));
}

TEST_WITH(a_pin_that_is_not_pinned_has_its_status_at_once, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *call;

	fix_pin(f, 1, STATUS_PIN_ERROR);
	call = call_check(f, 0);
	assert_int_equal(GORPC_FAKE_FINISHED, gorpc_fake_state(call));
	assert_int_equal(STATUS_PIN_ERROR, answer_of(f, call).status);
}

TEST_WITH(a_peer_without_kubo_confirms_nothing, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	pin_checked(f, MINUTE_MS);
	fix_lose_kubo(f);
	assert_false(confirms(f, call_check(f, 10 * MINUTE_MS)));
}

TEST_WITH(a_caller_can_leave_and_the_peer_can_stop_during_a_check, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *left, *waiting;

	pin_checked(f, MINUTE_MS);
	kubo_fake_hold(f->kubo, KUBO_FAKE_CHECK, true);
	left = call_check(f, 0);
	waiting = call_check(f, 0);
	gorpc_fake_cancel(left);
	gorpc_fake_free(left);
	fix_close(f);
	assert_int_not_equal(GORPC_FAKE_OPEN, gorpc_fake_state(waiting));
	gorpc_fake_free(waiting);
}

TEST_WITH(a_request_without_a_cid_is_refused, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	f->pin.cid.len = 0;
	fix_failed(f, call_check(f, 0), "the argument contains no CID");
}
