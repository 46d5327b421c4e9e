/* The state machines of the tracker, and the check of its invariants. */
#include "tests/lib/unit.h"

#include "tests/unit/tracker/tracker_fixture.h"

/* Returns the number of the first violated invariant, or 0. */
static int violated(const struct fix *f)
{
	const char *text = tracker_check_invariants(f->t);

	return text ? text[0] - '0' : 0;
}

TEST(a_copy_is_kept_before_it_is_released)
{
	assert_true(pin_state_may_move(PIN_STATE_PINNED, PIN_STATE_UNCHECKED));
	assert_true(pin_state_may_move(PIN_STATE_HANDOVER, PIN_STATE_RELEASED));
	assert_false(pin_state_may_move(PIN_STATE_PINNED, PIN_STATE_REMOTE));
	assert_false(pin_state_may_move(PIN_STATE_PINNED, PIN_STATE_RELEASED));
	assert_false(pin_state_may_move(PIN_STATE_HANDOVER, PIN_STATE_REMOTE));
	assert_false(pin_state_may_move(PIN_STATE_RELEASED, PIN_STATE_HANDOVER));
}

TEST_WITH(broken_operations_violate_invariants, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct op *first, *second, intact;
	uint64_t serials[2];

	fix_run(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_ADD, true);
	serials[0] = fix_add(f, 1);
	serials[1] = fix_add(f, 2);
	fix_settle(f, 2);
	first = ops_find(f->t, false, serials[0]);
	second = ops_find(f->t, false, serials[1]);
	assert_int_equal(OP_PINNING, second->state);
	intact = *second;

	second->state = OP_FINISHED;
	assert_int_equal(1, violated(f));
	*second = intact;

	second->call = NULL;
	assert_int_equal(2, violated(f));
	*second = intact;

	second->serial = first->serial;
	assert_int_equal(3, violated(f));
	*second = intact;

	second->kind = OP_UNPIN;
	second->cid = first->cid;
	assert_int_equal(4, violated(f));
	*second = intact;

	f->t->ops.slots = 0;
	assert_int_equal(6, violated(f));
	ops_reset_slots(f->t);
	assert_int_equal(0, violated(f));
}

TEST_WITH(misplaced_results_violate_invariants, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct cid cid;
	struct op *op;

	fix_run(f);
	store_fix_cid(1, &cid);
	op = op_new(f->t, OP_PIN, 1, cid.bytes, cid.len);
	op_move(op, OP_QUERYING);
	op_move(op, OP_UNANSWERED);
	assert_int_equal(5, violated(f));

	op_finish(op, STATUS_PINNED, NULL);
	assert_int_equal(9, violated(f));

	op->proof = PROOF_NEW;
	op_move(op, OP_COMMITTING);
	list_add_tail(&f->t->results.others.ops, &op->link);
	assert_int_equal(7, violated(f));
	op_free(op);
}

TEST_WITH(a_failed_pin_without_a_retry_violates_an_invariant, fix_setup, fix_teardown)
{
	const struct status_row failed = { .status = STATUS_PIN_ERROR };
	struct fix *f = *state;
	struct store_txn *txn;
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	txn = store_fix_write(&f->s);
	assert_int_equal(0, status_put(txn, serial, &failed));
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(8, violated(f));
	fix_del(f, 1);
}

/* Otherwise the next version of its folder would need the space of the whole folder again. */
TEST_WITH(a_pin_that_did_not_fit_is_forgotten_however_it_becomes_pinned, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct repo_space *space;
	uint64_t listed, queried;

	fix_run(f);
	space = &f->t->space;
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	listed = fix_add(f, 1);
	queried = fix_add(f, 2);
	fix_settle(f, 2);
	space->misses[space->n_misses++] = (struct miss){ .serial = listed };
	space->misses[space->n_misses++] = (struct miss){ .serial = queried };

	fix_set_kubo(f, 1, KUBO_RECURSIVE);
	tracker_reconcile(f->t);
	while (f->changed[STATUS_PINNED] == 0)
		fix_step(f);
	assert_int_equal(1, space->n_misses);
	assert_int_equal(queried, space->misses[0].serial);

	fix_set_kubo(f, 2, KUBO_RECURSIVE);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_settle(f, 0);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_ADD));
	assert_int_equal(0, space->n_misses);
}
