/*
 * Imports with every allocation and every disk write failing in turn, and with the process ending
 * at every write: the pinset is the old or the new one, and no memory leaks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>

#include "consensus/crdt/merge.h"
#include "store/bulk.h"
#include "store/export.h"
#include "store/names_later.h"
#include "tests/fault/faults.h"
#include "tests/fault/load.h"
#include "tests/lib/store_check.h"
#include "tests/lib/store_fixture.h"

#define PINS 60

/* ---- an import ---- */

static void open_store(struct store_fix *f)
{
	fault_none();
	store_fix_open(f);
	assert_int_equal(0, crdt_load_resume(f->store));
	while (names_step(f->store)) /* as the idle writer does */
		;
}

static int import_new(struct store *s, enum consensus_method method)
{
	return load_pins(s, method, PINS / 2, PINS + PINS / 2, "new");
}

static void setup_old(struct store_fix *f)
{
	store_fix_setup(f);
	assert_int_equal(0, load_pins(f->store, CONSENSUS_REPLACE, 0, PINS, "old"));
}

static void count_names(const struct store_txn *t, uint64_t *ret_old, uint64_t *ret_new)
{
	uint64_t number;
	const char *p;
	size_t n;

	*ret_old = *ret_new = 0;
	if (names_find(t, "old", 3, &number) == 0)
		assert_int_equal(0, names_get(t, number, &p, &n, ret_old));
	if (names_find(t, "new", 3, &number) == 0)
		assert_int_equal(0, names_get(t, number, &p, &n, ret_new));
}

/* Returns 0 for the old pinset and 1 for the new one; any other fails the test. */
static int which(struct store_fix *f)
{
	struct store_txn *t = store_fix_read(f);
	uint64_t old, new, unpins, rows = 0;
	struct pinset_iter it;
	struct pin_row row;

	count_names(t, &old, &new);
	assert_int_equal(PINS, old + new);
	assert_true(old == 0 || new == 0);
	assert_int_equal(PINS, store_info(t)->pins);
	assert_int_equal(PINS, store_info(t)->by_status[STATUS_PIN_QUEUED]);
	assert_int_equal(0, pinset_iter_keys(t, NULL, &it));
	while (pinset_next(&it, &row) == 0)
		rows++;
	pinset_iter_end(&it);
	assert_int_equal(PINS, rows);
	assert_int_equal(0, unpin_count(t, &unpins));
	assert_int_equal(new ? PINS / 2 : 0, unpins);
	store_read_end(t);
	return new > 0;
}

static const enum consensus_method methods[] = { CONSENSUS_REPLACE, CONSENSUS_UPDATE };

/* Repeats an import with the fault at each place until no fault occurs. @what: fault_alloc or
 * fault_disk. */
static void sweep(enum consensus_method method, atomic_long *what)
{
	bool faulty = true;
	unsigned failed = 0, delayed = 0;

	for (long n = 0; faulty; n = fault_next(what, n)) {
		struct store_fix f;
		int r;

		setup_old(&f);
		fault_at(what, n);
		r = import_new(f.store, method);
		faulty = fault_end(what);
		failed += r < 0;
		/* LMDB must be reopened after a failed write of its meta page. */
		store_close(f.store);
		open_store(&f);
		assert_int_equal(r == 0 || r == -EINPROGRESS, which(&f));
		delayed += r == -EINPROGRESS;
		assert_int_equal(0, import_new(f.store, CONSENSUS_REPLACE));
		assert_int_equal(1, which(&f));
		store_fix_teardown(&f);
	}
	assert_true(failed > 5);
	assert_int_equal(method != CONSENSUS_REPLACE, delayed > 0);
}

/* The load is not committed. */
static struct consensus_loader *spool_new(struct store *s)
{
	struct consensus_loader *l;

	assert_int_equal(0, load_spool(s, PINS / 2, PINS + PINS / 2, "new", &l));
	return l;
}

static int compare(struct consensus_loader *l, enum consensus_method method)
{
	struct consensus_load ld = { .method = method };
	struct err e = { 0 };
	int r = l->ops->compare(l, &ld, &e);

	if (r == 0) {
		assert_int_equal(PINS / 2, ld.counts.added);
		assert_int_equal(PINS / 2, ld.counts.changed);
		assert_int_equal(PINS / 2, ld.counts.removed);
	} else {
		assert_int_equal(r, e.code);
	}
	return r;
}

static void checks_write_nothing(void **state)
{
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
		struct consensus_loader *l;
		struct store_fix f;

		setup_old(&f);
		l = spool_new(f.store);
		fault_at_here(&fault_disk, 0);
		assert_int_equal(0, compare(l, methods[i]));
		assert_false(fault_end(&fault_disk));
		assert_int_equal(0, which(&f));
		l->ops->free(l);
		store_fix_teardown(&f);
	}
}

static void failing_allocations_leave_checks_without_effect(void **state)
{
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
		struct consensus_loader *l;
		struct store_fix f;
		long n = 0;
		bool faulty;

		setup_old(&f);
		l = spool_new(f.store);
		do {
			int r;

			fault_at_here(&fault_alloc, n++);
			r = compare(l, methods[i]);
			faulty = fault_end(&fault_alloc);
			assert_int_equal(faulty, r < 0);
		} while (faulty);
		assert_true(n > 1);
		assert_int_equal(0, which(&f));
		l->ops->free(l);
		store_fix_teardown(&f);
	}
}

static void failing_allocations_leave_the_old_set(void **state)
{
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++)
		sweep(methods[i], &fault_alloc);
}

static void failing_writes_leave_the_old_set(void **state)
{
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++)
		sweep(methods[i], &fault_disk);
}

/* Imports @from to @to in a child that ends at its @n-th write. True: there was such a write. */
static bool crash_at(struct store_fix *f, enum consensus_method method, unsigned from, unsigned to,
		     long n)
{
	pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0) {
		int r;

		store_fix_open(f);
		fault_crash_at(n);
		r = load_pins(f->store, method, from, to, "new");
		store_close(f->store); /* large enough for writes after the switch of tables */
		_exit(r < 0);
	}
	return fault_crashed(pid);
}

static void crashes_leave_the_old_or_the_new_set(void **state)
{
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
		bool crashed = true;
		unsigned old = 0, new = 0;

		for (long n = 0; crashed; n++) {
			struct store_fix f;

			setup_old(&f);
			store_close(f.store);
			crashed = crash_at(&f, methods[i], PINS / 2, PINS + PINS / 2, n);
			open_store(&f);
			if (which(&f))
				new ++;
			else
				old++;
			store_fix_teardown(&f);
		}
		assert_true(old > 3);
		assert_true(new > 1); /* crashes after the switch, and the run without a crash */
	}
}

/* Leaves a closed store whose import is recorded but not applied. */
static void setup_marked(struct store_fix *f)
{
	struct bulk_progress progress;
	bool has_progress = false;

	for (long n = 0; !has_progress; n++) {
		struct store_txn *t;

		setup_old(f);
		store_close(f->store);
		assert_true(crash_at(f, CONSENSUS_UPDATE, PINS / 2, PINS + PINS / 2, n));
		store_fix_open(f);
		t = store_fix_read(f);
		has_progress = bulk_progress_get(t, &progress) == 0;
		store_read_end(t);
		if (has_progress)
			store_close(f->store);
		else
			store_fix_teardown(f);
	}
}

/* Builds another peer's block that pins @i again. */
static void merge_pin(struct store_fix *f, unsigned i, const char *name)
{
	struct buf value = BUF_INIT(0), key = BUF_INIT(0), block = BUF_INIT(0);
	struct delta_entry el = { 0 };
	struct delta d = { .elements = &el, .n_elements = 1, .priority = 1000 };
	struct store_txn *t = store_fix_write(f);
	struct pin p;
	struct cid cid;

	pin_init(&p);
	store_fix_pin(&p, i, name);
	assert_int_equal(0, pin_pb_encode(&p, &value));
	assert_int_equal(0, delta_pin_key(&p.cid, &key));
	el = (struct delta_entry){ .key = (const char *)key.data,
				   .key_len = key.len,
				   .value = value.data,
				   .value_len = value.len };
	assert_int_equal(0, block_encode(&d, NULL, 0, &block));
	block_cid(block.data, block.len, &cid);
	assert_true(merge_block(t, &cid, block.data, block.len, NULL, NULL) >= 0);
	assert_int_equal(0, store_commit(t));
	pin_deinit(&p);
	buf_deinit(&value);
	buf_deinit(&key);
	buf_deinit(&block);
}

static void what_others_pin_before_an_interrupted_import_goes_on_stays(void **state)
{
	struct store_txn *t;
	struct pin_row row;
	struct store_fix f;
	struct cid cid;

	setup_marked(&f);
	store_fix_open(&f);
	merge_pin(&f, 0, "theirs"); /* removed by the import */
	assert_int_equal(0, crdt_load_resume(f.store));
	t = store_fix_read(&f);
	assert_int_equal(PINS + 1, store_info(t)->pins);
	store_fix_cid(0, &cid);
	assert_int_equal(0, pinset_find(t, &cid, &row));
	store_fix_cid(1, &cid);
	assert_int_equal(-ENOENT, pinset_find(t, &cid, &row));
	store_check(t);
	store_read_end(t);
	store_fix_teardown(&f);
}

#define MANY 40000 /* more than fits into one transaction */

static void half_loaded_sets_are_dropped_at_the_next_start(void **state)
{
	bool crashed = true;
	unsigned old = 0;

	for (long n = 10; crashed; n += 17) {
		struct store_fix f;
		struct store_txn *t;
		uint64_t pins;

		setup_old(&f);
		store_close(f.store);
		crashed = crash_at(&f, CONSENSUS_REPLACE, 0, MANY, n);
		open_store(&f);
		t = store_fix_read(&f);
		pins = store_info(t)->pins;
		store_read_end(t);
		assert_true(pins == PINS || pins == MANY);
		if (pins == PINS)
			assert_int_equal(0, which(&f));
		old += pins == PINS;
		assert_int_equal(0, load_pins(f.store, CONSENSUS_REPLACE, 0, PINS, "new"));
		store_fix_teardown(&f);
	}
	assert_true(old > 3);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(checks_write_nothing),
		cmocka_unit_test(failing_allocations_leave_checks_without_effect),
		cmocka_unit_test(failing_allocations_leave_the_old_set),
		cmocka_unit_test(failing_writes_leave_the_old_set),
		cmocka_unit_test(crashes_leave_the_old_or_the_new_set),
		cmocka_unit_test(what_others_pin_before_an_interrupted_import_goes_on_stays),
		cmocka_unit_test(half_loaded_sets_are_dropped_at_the_next_start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
