#include "tests/lib/unit.h"

#include <errno.h>

#include "store/bulk.h"
#include "store/checks.h"
#include "store/internal.h"
#include "tests/lib/store_fixture.h"

static const struct check_record doubted = { .checked_ns = 5, .damaged_ns = 7, .is_doubted = true };
static const struct check_record transient = { .checked_ns = 9, .is_transient = true };

/* Stores the record of the CID with @number, or deletes it if @record is NULL. */
static void put(struct store_fix *f, unsigned number, const struct check_record *record)
{
	struct store_txn *txn = store_fix_write(f);
	struct cid cid;

	store_fix_cid(number, &cid);
	assert_int_equal(0, record ? checks_put(txn, &cid, record) : checks_del(txn, &cid));
	assert_int_equal(0, store_commit(txn));
}

static void wants_record(struct store_fix *f, unsigned number, const struct check_record *want)
{
	static const struct check_record none;
	struct store_txn *txn = store_fix_read(f);
	struct check_record got = doubted;
	struct cid cid;

	store_fix_cid(number, &cid);
	assert_int_equal(want ? 0 : -ENOENT, checks_get(txn, &cid, &got));
	store_read_end(txn);
	want = want ? want : &none;
	assert_true(got.checked_ns == want->checked_ns && got.damaged_ns == want->damaged_ns);
	assert_true(got.is_doubted == want->is_doubted && got.is_transient == want->is_transient);
}

/* Returns the serial of the new pin. */
static uint64_t add_pin(struct store_fix *f, unsigned number)
{
	struct store_txn *txn = store_fix_write(f);
	uint64_t serial;
	struct pin pin;

	pin_init(&pin);
	store_fix_pin(&pin, number, "");
	serial = store_fix_set(txn, &pin, 0);
	pin_deinit(&pin);
	assert_int_equal(0, store_commit(txn));
	return serial;
}

static void restart(struct store_fix *f)
{
	store_close(f->store);
	store_fix_open(f);
	assert_false(store_was_killed(f->store));
}

/* A killed process leaves data.mdb as it is while the store is open. */
static void kill_and_start(struct store_fix *f)
{
	const struct path file = path_in(f->folder, "data.mdb");
	struct buf bytes = BUF_INIT(0);

	assert_int_equal(0, path_read(file.s, 1 << 26, &bytes, NULL));
	store_close(f->store);
	assert_int_equal(0, path_write_atomic(file.s, bytes.data, bytes.len, 0600, NULL));
	buf_deinit(&bytes);
	store_fix_open(f);
	assert_true(store_was_killed(f->store));
}

STORE_TEST(each_cid_has_its_own_record)
{
	struct store_fix *f = *state;

	wants_record(f, 1, NULL);
	put(f, 1, &doubted);
	put(f, 2, &doubted);
	put(f, 2, &transient);
	restart(f);
	wants_record(f, 1, &doubted);
	put(f, 1, NULL);
	put(f, 1, NULL);
	wants_record(f, 1, NULL);
	wants_record(f, 2, &transient);
}

STORE_TEST(backdating_passes_all_records_in_steps_and_changes_only_the_later_ones)
{
	const struct check_record backdated = { .checked_ns = 8, .is_transient = true };
	struct check_place place = { { 0 } };
	struct store_fix *f = *state;

	for (unsigned number = 1; number <= 9; number++)
		put(f, number, number % 3 == 0 ? &doubted : &transient);
	for (int step = 1; step <= 3; step++) {
		struct store_txn *txn = store_fix_write(f);

		assert_int_equal(step < 3, checks_backdate(txn, 9, 3, &place));
		assert_int_equal(0, store_commit(txn));
	}
	for (unsigned number = 1; number <= 9; number++)
		wants_record(f, number, number % 3 == 0 ? &doubted : &backdated);
}

STORE_TEST(records_and_the_scrub_survive_an_import_and_a_reset)
{
	const struct scrub_record scrub = { .began_ns = 3, .depth = 2, .indexes = { 4, 5 } };
	struct store_fix *f = *state;
	struct store_txn *txn = store_fix_write(f);
	struct bulk_counts counts;
	struct scrub_record got = scrub;
	struct bulk *bulk;

	checks_get_scrub(txn, &got);
	assert_int_equal(0, got.began_ns + got.depth);
	assert_int_equal(0, checks_put_scrub(txn, &scrub));
	assert_int_equal(0, store_commit(txn));
	add_pin(f, 1);
	put(f, 1, &doubted);

	assert_int_equal(0, bulk_new(f->folder, &bulk));
	assert_int_equal(0, bulk_seal(bulk));
	assert_int_equal(0, bulk_load(f->store, bulk, &(struct bulk_check){ 0 }, &counts, NULL));
	bulk_free(bulk);
	assert_int_equal(1, counts.removed);
	wants_record(f, 1, &doubted);
	assert_int_equal(0, store_clean(f->store));
	wants_record(f, 1, &doubted);
	txn = store_fix_read(f);
	checks_get_scrub(txn, &got);
	store_read_end(txn);
	assert_memory_equal(&scrub, &got, sizeof(scrub));
}

STORE_TEST(a_clean_restart_changes_no_limit)
{
	struct store_fix *f = *state;
	const struct check_limits first = *checks_limits(f->store);
	const uint64_t serial = add_pin(f, 1);

	assert_true(serial >= first.unrecorded_below && serial >= first.interrupted_below);
	assert_true(first.since_ns > 0);
	restart(f);
	assert_memory_equal(&first, checks_limits(f->store), sizeof(first));
}

STORE_TEST(pins_that_existed_at_a_kill_stay_interrupted_after_clean_runs)
{
	struct store_fix *f = *state;
	const uint64_t before = add_pin(f, 1);
	uint64_t after;

	kill_and_start(f);
	assert_true(before < checks_limits(f->store)->interrupted_below);
	restart(f); /* This run has changed nothing. */
	after = add_pin(f, 2);
	restart(f);
	assert_in_range(checks_limits(f->store)->interrupted_below, before + 1, after);
	kill_and_start(f); /* A run without changes can have been fetching, too. */
	assert_true(after < checks_limits(f->store)->interrupted_below);
	assert_true(before >= checks_limits(f->store)->unrecorded_below);
}

STORE_TEST(the_pins_of_an_earlier_release_are_unrecorded)
{
	struct store_fix *f = *state;
	const uint64_t before = add_pin(f, 1);
	struct store_txn *txn = store_fix_write(f);
	MDB_val key = val_of("check_limits", strlen("check_limits"));
	uint64_t after;

	assert_int_equal(0, mdb_del(txn->txn, f->store->meta, &key, NULL));
	assert_int_equal(0, store_commit(txn));
	kill_and_start(f); /* Closing the store would write the limits again. */
	after = add_pin(f, 2);
	restart(f);
	assert_in_range(checks_limits(f->store)->unrecorded_below, before + 1, after);
}
