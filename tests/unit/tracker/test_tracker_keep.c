/* The reasons to keep a CID, and the restoration of lost pins. The simulation has their longer
 * stories. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "store/internal.h"
#include "tests/unit/tracker/tracker_fixture.h"

/* Makes the CID @i, which Kubo pins, the last version of @folder, and queues its unpin. */
static struct note add_last_version(struct fix *f, unsigned i, const char *folder)
{
	struct note note = { .kind = NOTE_LAST_VERSION,
			     .verified = true,
			     .cid = fix_pin(f, i)->cid };
	struct store_txn *txn = store_fix_write(&f->s);

	snprintf(note.folder, sizeof(note.folder), "%s", folder);
	fix_set_kubo(f, i, KUBO_RECURSIVE);
	assert_int_equal(0, notes_put(txn, &note));
	assert_int_equal(0, unpin_add(txn, note.cid.bytes, note.cid.len, clock_now_ns()));
	assert_int_equal(0, store_commit(txn));
	return note;
}

TEST_WITH(a_last_version_stays_pinned_until_it_is_released, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	const struct note note = add_last_version(f, 1, "photos");
	struct store_txn *txn;

	add_last_version(f, 1, "renamed");
	fix_run(f);
	fix_after(f, 2);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(0, fix_unpins(f));
	txn = store_fix_write(&f->s);
	assert_int_equal(0, notes_release(txn, &note.cid));
	assert_int_equal(0, store_commit(txn));
	fix_after(f, 2);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
}

TEST_WITH(an_unreadable_note_keeps_its_cid_and_no_other, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct note note = add_last_version(f, 1, "photos");
	struct store_txn *txn = store_fix_write(&f->s);
	struct note_place place = { { 0 } };
	MDB_val key = val_of(place.key, sizeof(place.key)), cut_off = val_of("x", 1);

	assert_int_equal(0, notes_next(txn, NOTE_LAST_VERSION, NULL, &place, &note));
	assert_int_equal(0, mdb_put(txn->txn, txn->store->meta, &key, &cut_off, 0));
	assert_int_equal(0, store_commit(txn));
	fix_run(f);
	fix_pinned(f, 2);
	fix_del(f, 2);
	fix_after(f, 2);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 2));
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_until_call(f, KUBO_FAKE_GC);
}

TEST_WITH(a_note_of_an_earlier_release_is_found_with_and_without_the_index, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	const struct note note = add_last_version(f, 1, "photos");
	struct store_txn *txn = store_fix_write(&f->s);
	struct store *store = txn->store;
	uint8_t bytes[NOTE_KEY_BYTES] = "note/c";
	MDB_val key = val_of(bytes, sizeof(bytes)), val;
	struct note found;

	assert_int_equal(0, table_next(txn, store->meta, strlen("note/c"), &key, &val));
	key.mv_data = memcpy(bytes, key.mv_data, sizeof(bytes));
	assert_int_equal(0, mdb_del(txn->txn, store->meta, &key, NULL));
	assert_int_equal(0, store_commit(txn));
	store->has_note_index = false;
	for (int i = 0; i < 2; i++) {
		assert_int_equal(0, store_read(store, &txn));
		assert_int_equal(0, notes_find_last_version(txn, &note.cid, &found));
		assert_int_equal(-ENOENT,
				 notes_find_last_version(txn, &fix_pin(f, 2)->cid, &found));
		store_read_end(txn);
		notes_index(store);
		assert_true(store->has_note_index);
	}
}

TEST_WITH(the_reasons_are_read_again_right_before_an_unpin, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, true);
	fix_pin(f, 1)->max_depth = PIN_DEPTH_DIRECT;
	fix_put(f);
	fix_settle(f, 1);
	assert_true(tracker_unpinning(f->t, &f->pin.cid));
	fix_pin(f, 1);
	fix_store(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_LS_ONE, false);
	fix_after(f, 2);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_RM));
}

static void lose_pin(struct fix *f, unsigned i)
{
	kubo_fake_has(f->kubo, &fix_pin(f, i)->cid);
	fix_set_kubo(f, i, KUBO_UNPINNED);
}

static void collect(struct fix *f)
{
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	while (f->t->facts.runs_collection)
		fix_step(f);
}

TEST_WITH(no_collection_runs_while_a_lost_pin_cannot_be_restored, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	uint64_t serial;

	fix_run(f);
	serial = fix_pinned(f, 1);
	lose_pin(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_PIN_ROOT, -EREMOTEIO, "no space left on device");
	kubo_fake_fail(f->kubo, KUBO_FAKE_ADD, -EREMOTEIO, "no space left on device");
	collect(f);
	fix_after(f, 1);
	assert_int_equal(STATUS_PIN_ERROR, fix_status(f, serial).status);
	collect(f);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
	assert_true(tracker_collections_wait(f->t));
	assert_int_equal(0, f->t->space.gc.n_ended);
	assert_non_null(strstr(f->t->space.gc.failure.msg, "could not be restored: no space"));
	kubo_fake_fail(f->kubo, KUBO_FAKE_PIN_ROOT, 0, NULL);
	collect(f);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
}

TEST_WITH(each_lost_pin_is_restored_in_its_mode_and_counts_after_a_check, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	for (unsigned i = 0; i < 100; i++) {
		fix_pin(f, i)->max_depth = i % 2 ? PIN_DEPTH_RECURSIVE : PIN_DEPTH_DIRECT;
		fix_put(f);
	}
	fix_settle(f, 0);
	for (unsigned i = 0; i < 100; i++)
		lose_pin(f, i);
	collect(f);
	for (unsigned i = 0; i < 100; i++)
		assert_int_equal(i % 2 ? KUBO_RECURSIVE : KUBO_DIRECT, fix_kind(f, i));
	assert_int_equal(0, fix_count(f, STATUS_PINNED));
	fix_after(f, 1);
	assert_int_equal(100, fix_count(f, STATUS_PINNED));
	assert_int_equal(100, kubo_fake_calls(f->kubo, KUBO_FAKE_CHECK));
}

TEST_WITH(a_part_of_a_copy_that_was_gone_gets_no_pin, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	add_last_version(f, 1, "photos");
	fix_set_kubo(f, 1, KUBO_UNPINNED);
	fix_run(f);
	lose_pin(f, 1);
	kubo_fake_fail(f->kubo, KUBO_FAKE_FETCH, -ENOENT, "block was not found locally");
	collect(f);
	assert_int_equal(KUBO_UNPINNED, fix_kind(f, 1));
	assert_int_equal(1, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
}

TEST_WITH(a_direct_pin_does_not_protect_a_last_version, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	add_last_version(f, 1, "photos");
	lose_pin(f, 1);
	fix_set_kubo(f, 1, KUBO_DIRECT);
	fix_pin(f, 1)->max_depth = PIN_DEPTH_DIRECT;
	fix_store(f);
	fix_run(f);
	assert_int_equal(KUBO_RECURSIVE, fix_kind(f, 1));
}

TEST_WITH(a_peer_that_stops_during_a_rescue_collects_nothing, fix_setup, fix_teardown)
{
	struct fix *f = *state;

	fix_run(f);
	fix_pinned(f, 1);
	lose_pin(f, 1);
	kubo_fake_hold(f->kubo, KUBO_FAKE_PIN_ROOT, true);
	assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
	fix_until_call(f, KUBO_FAKE_PIN_ROOT);
	fix_close(f);
	assert_int_equal(0, kubo_fake_calls(f->kubo, KUBO_FAKE_GC));
}
