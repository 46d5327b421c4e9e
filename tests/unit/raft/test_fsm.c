#include "tests/lib/unit.h"

#include "consensus/consensus.h"
#include "consensus/raft/entries/image.h"
#include "store/lost.h"
#include "store/pinset_repair.h"
#include "store/sums.h"
#include "tests/unit/raft/fsm_fixture.h"
#include "util/container.h"

static int begin(void **state)
{
	static struct store_fix f;

	raft_store_setup(&f);
	*state = &f;
	return 0;
}

TEST_WITH(a_pin_counts_with_its_index, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct store_applied a;
	struct fsm_report r;
	struct buf entry;

	one_change(&entry, 1, 1, NULL, "a");
	apply_one(f, 10, &entry, &r);
	assert_false(r.seen || r.overtaken || r.malformed || r.unlisted);
	assert_int_equal(1, r.n_outcomes);
	assert_int_equal(FSM_APPLIED, r.outcomes[0]);
	assert_int_equal(1, r.n_changes);
	assert_false(r.changes[0].unpin);
	assert_int_not_equal(0, r.changes[0].serial);
	assert_pin(f, 1, "a");
	get_applied(f, &a);
	assert_int_equal(10, a.index);
	assert_int_equal(1, a.term);
	assert_int_equal(1, a.n_origins);
	fsm_report_clear(&r);
}

TEST_WITH(a_damaged_pin_enters_no_snapshot_and_takes_changes_once_it_is_lost, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct spool image = { .folder = f->folder };
	struct buf entry, lines = BUF_INIT(0);
	struct store_txn *txn;
	struct fsm_report r;
	struct row_sum sum;

	one_change(&entry, 1, 1, NULL, "a");
	apply_one(f, 10, &entry, &r);
	txn = store_fix_write(f);
	assert_int_equal(0, sums_get(txn, r.changes[0].serial, NULL, &sum));
	sum.body = ~sum.body;
	assert_int_equal(0, sums_put(txn, r.changes[0].serial, sum));
	fsm_report_clear(&r);
	assert_int_equal(-EUCLEAN, image_render(txn, &image));
	assert_int_equal(1, pinset_repair(txn, &lines));
	assert_int_equal(0, image_render(txn, &image));
	lost_set_shared(f->store, true);
	assert_int_equal(-EUCLEAN, image_render(txn, &image));
	lost_set_dismissed(f->store, true);
	assert_int_equal(0, image_render(txn, &image));
	assert_int_equal(0, store_commit(txn));
	assert_pin(f, 1, NULL);
	one_change(&entry, 2, 1, "a", "b");
	apply_one(f, 11, &entry, &r);
	assert_pin(f, 1, "b");
	fsm_report_clear(&r);
	spool_deinit(&image);
	buf_deinit(&lines);
}

TEST_WITH(an_entry_is_applied_once, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct buf first, second;
	struct fsm_report r;

	one_change(&first, 1, 1, NULL, "a");
	one_change(&second, 2, 1, "a", NULL);
	apply_bytes(f, 10, first.data, first.len, &r);
	fsm_report_clear(&r);
	apply_one(f, 11, &second, &r);
	assert_int_equal(1, r.n_changes);
	assert_true(r.changes[0].unpin);
	fsm_report_clear(&r);
	apply_bytes(f, 10, first.data, first.len, &r);
	assert_true(r.seen);
	assert_int_equal(0, r.n_changes);
	fsm_report_clear(&r);
	apply_one(f, 12, &first, &r); /* sent again, because its result was unknown */
	assert_true(r.overtaken);
	assert_int_equal(0, r.n_outcomes);
	fsm_report_clear(&r);
	assert_pin(f, 1, NULL);
}

TEST_WITH(an_overtaken_entry_counts_with_its_index, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct store_applied a;
	struct fsm_report r;
	struct buf entry;

	one_change(&entry, 5, 1, NULL, "a");
	apply_one(f, 1, &entry, &r);
	fsm_report_clear(&r);
	one_change(&entry, 4, 2, NULL, "b");
	apply_one(f, 2, &entry, &r);
	assert_true(r.overtaken);
	fsm_report_clear(&r);
	assert_pin(f, 2, NULL);
	get_applied(f, &a);
	assert_int_equal(2, a.index);
	assert_int_equal(5, a.origins[0].number);
}

TEST_WITH(a_stale_operation_changes_nothing, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct fsm_report r;
	struct buf entry;

	one_change(&entry, 1, 1, NULL, "a");
	apply_one(f, 1, &entry, &r);
	fsm_report_clear(&r);
	begin_changes(&entry, 2);
	assert_int_equal(0, entry_add_operation(&entry, 2));
	add_change(&entry, 2, NULL, "b");
	add_change(&entry, 1, "another name", "c");
	assert_int_equal(0, entry_add_operation(&entry, 1));
	add_change(&entry, 3, NULL, "d");
	assert_int_equal(0, entry_add_operation(&entry, 1));
	add_change(&entry, 1, NULL, NULL);
	assert_int_equal(0, entry_end(&entry));
	apply_one(f, 2, &entry, &r);
	assert_int_equal(3, r.n_outcomes);
	assert_int_equal(FSM_STALE, r.outcomes[0]);
	assert_int_equal(FSM_APPLIED, r.outcomes[1]);
	assert_int_equal(FSM_STALE, r.outcomes[2]);
	assert_int_equal(1, r.n_changes);
	assert_int_equal(1, r.changes[0].operation);
	fsm_report_clear(&r);
	assert_pin(f, 1, "a");
	assert_pin(f, 2, NULL);
	assert_pin(f, 3, "d");
}

TEST_WITH(an_unpin_of_what_is_not_pinned_is_no_change, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct fsm_report r;
	struct buf entry;

	one_change(&entry, 1, 1, NULL, NULL);
	apply_one(f, 1, &entry, &r);
	assert_int_equal(FSM_APPLIED, r.outcomes[0]);
	assert_int_equal(0, r.n_changes);
	fsm_report_clear(&r);
}

/* In crdt mode, the key's number must be kept forever. */
TEST_WITH(an_unpin_leaves_nothing_of_the_key, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct fsm_report r;
	struct sortkey sk;
	struct store_txn *t;
	struct key_row key;
	struct buf entry;
	struct cid cid;

	for (unsigned i = 0; i < 2; i++) {
		one_change(&entry, 2 * i + 1, 1, NULL, "a");
		apply_one(f, 2 * i + 1, &entry, &r);
		fsm_report_clear(&r);
		assert_pin(f, 1, "a");
		one_change(&entry, 2 * i + 2, 1, "a", NULL);
		apply_one(f, 2 * i + 2, &entry, &r);
		assert_int_equal(1, r.n_changes);
		fsm_report_clear(&r);
	}
	store_fix_cid(1, &cid);
	sortkey_of_cid(cid.bytes, cid.len, &sk);
	t = store_fix_read(f);
	assert_int_equal(-ENOENT, pinset_key(t, &sk, &key));
	store_read_end(t);
}

TEST_WITH(bytes_that_are_no_entry_are_passed_over, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct store_applied a;
	struct fsm_report r;

	apply_bytes(f, 3, "of a newer version", 18, &r);
	assert_true(r.malformed);
	fsm_report_clear(&r);
	get_applied(f, &a);
	assert_int_equal(3, a.index);
	assert_int_equal(0, a.n_origins);
}

TEST_WITH(the_origin_that_was_silent_for_longest_is_forgotten, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct store_applied a;

	for (unsigned i = 1; i <= STORE_ORIGINS_MAX + 2; i++) {
		struct entry_head h = { .kind = ENTRY_CHANGES, .id = { i, 1 } };
		struct buf entry = BUF_INIT(0);
		struct fsm_report r;

		if (i == STORE_ORIGINS_MAX + 1)
			h.id = (struct entry_id){ 1, 2 }; /* the first origin is active again */
		assert_int_equal(0, entry_begin(&entry, &h));
		assert_int_equal(0, entry_end(&entry));
		apply_one(f, i, &entry, &r);
		assert_false(r.overtaken);
		fsm_report_clear(&r);
	}
	get_applied(f, &a);
	assert_int_equal(STORE_ORIGINS_MAX, a.n_origins);
	assert_int_equal(3, a.origins[0].origin);
	assert_int_equal(1, a.origins[STORE_ORIGINS_MAX - 2].origin);
	assert_int_equal(2, a.origins[STORE_ORIGINS_MAX - 2].number);
}

/* ---- dry runs ---- */

/* Appends a "+" to the name of a pin, or removes the pin if the name is longer than @max. */
struct naming {
	struct consensus_op op;
	struct consensus_change change;
	unsigned pin;
	size_t max;
};

static int decide_naming(struct store_txn *t, struct consensus_op *op)
{
	struct naming *n = container_of(op, struct naming, op);
	char name[16] = "";
	struct pin_row row;
	struct pin p;
	struct cid cid;
	int r;

	if (n->max == 0)
		return -EPERM;
	store_fix_cid(n->pin, &cid);
	r = pinset_find(t, &cid, &row);
	if (r == 0) {
		pin_init(&p);
		assert_int_equal(0, pinset_decode(&row, &p, NULL));
		snprintf(name, sizeof(name), "%.*s+", (int)p.name.n, p.name.p);
		pin_deinit(&p);
	}
	buf_reset(&n->change.value);
	a_value(n->pin, name, &n->change.cid, &n->change.value);
	n->change.unpin = strlen(name) > n->max;
	op->changes = &n->change;
	op->n_changes = 1;
	return 1;
}

static int rehearse(struct store_txn *t, struct naming *n, struct buf *entry)
{
	n->op.decide = decide_naming;
	return fsm_dry_run(t, &n->op, entry);
}

TEST_WITH(each_operation_is_decided_on_those_before_it, begin, store_fix_end)
{
	struct naming v[4] = {
		{ .pin = 1, .max = 1 }, { .pin = 1, .max = 1 }, { .pin = 2 }, { .pin = 1, .max = 1 }
	};
	struct store_fix *f = *state;
	struct store_txn *t = store_fix_write(f);
	struct fsm_report r;
	struct buf entry;

	begin_changes(&entry, 1);
	assert_int_equal(1, rehearse(t, &v[0], &entry));
	assert_int_equal(1, rehearse(t, &v[1], &entry));
	assert_int_equal(0, rehearse(t, &v[2], &entry));
	assert_int_equal(-EPERM, v[2].op.status);
	assert_int_equal(1, rehearse(t, &v[3], &entry));
	assert_int_equal(0, entry_end(&entry));
	store_abort(t);
	assert_pin(f, 1, NULL);
	apply_one(f, 1, &entry, &r);
	assert_int_equal(3, r.n_outcomes);
	for (unsigned i = 0; i < 3; i++)
		assert_int_equal(FSM_APPLIED, r.outcomes[i]);
	assert_int_equal(3, r.n_changes);
	assert_true(r.changes[2].unpin);
	fsm_report_clear(&r);
	assert_pin(f, 1, NULL);
	for (unsigned i = 0; i < 4; i++)
		buf_deinit(&v[i].change.value);
}

static int decide_too_much(struct store_txn *t, struct consensus_op *op)
{
	static uint8_t bytes[ENTRY_BYTES_MAX];

	op->changes[0].value = (struct buf){ .data = bytes, .len = sizeof(bytes) };
	return 1;
}

TEST_WITH(an_operation_that_no_entry_holds_is_refused, begin, store_fix_end)
{
	struct store_fix *f = *state;
	struct store_txn *t = store_fix_write(f);
	struct consensus_change ch = { 0 };
	struct consensus_op op = { .decide = decide_too_much, .changes = &ch, .n_changes = 1 };
	struct buf entry;
	size_t before;

	store_fix_cid(1, &ch.cid);
	begin_changes(&entry, 1);
	before = entry.len;
	assert_int_equal(0, fsm_dry_run(t, &op, &entry));
	assert_int_equal(-EFBIG, op.status);
	assert_int_equal(-EFBIG, op.error.code);
	assert_int_equal(before, entry.len);
	store_abort(t);
	buf_deinit(&entry);
}
