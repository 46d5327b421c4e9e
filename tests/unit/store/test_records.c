/* Tests when the records of versions open, close and end. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "store/bulk.h"
#include "store/internal.h"
#include "store/versions/notes.h"
#include "tests/unit/store/records_fixture.h"

#define EXPIRY 1900000000

static const struct record_key first_key;

static unsigned number_of(const struct version_record *record)
{
	struct cid cid;

	record_cid(record, &cid);
	return fix_number(&cid);
}

/* @want lists all records like "1 edited, 1 open, 2 open", ordered by their versions. */
static void assert_records(struct store_fix *f, const char *want)
{
	static const char *const states[RECORD_STATE_NR] = { "open",    "edited",   "replaced",
							     "retired", "vanished", "reset" };
	struct store_txn *t = store_fix_read(f);
	char got[256] = "";
	size_t n = 0;

	for (unsigned i = 0; i < NUMBERS; i++) {
		struct version_record record = { .key = first_key };
		int r;

		while ((r = records_next(t, NULL, &record.key, &record)) == 0)
			if (number_of(&record) == i)
				n += (size_t)snprintf(got + n, sizeof(got) - n, "%s%u %s",
						      n > 0 ? ", " : "", i, states[record.state]);
		assert_int_equal(-ENOENT, r);
	}
	store_read_end(t);
	assert_string_equal(want, got);
}

/* Returns the oldest record of @folder. Its pointers are no longer valid. */
static struct version_record oldest(struct store_fix *f, const char *folder)
{
	struct store_txn *t = store_fix_read(f);
	struct version_record record;

	assert_int_equal(0, records_next(t, folder, &first_key, &record));
	store_read_end(t);
	return record;
}

static void end_key(struct store_fix *f, struct record_key key)
{
	struct store_txn *t = store_fix_write(f);

	assert_int_equal(0, records_end(t, &key));
	assert_int_equal(0, store_commit(t));
}

static void end_oldest(struct store_fix *f, const char *folder)
{
	end_key(f, oldest(f, folder).key);
}

static struct cid_records records_of(struct store_fix *f, unsigned number)
{
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_read(f);
	const struct cid_records hold = records_of_cid(t, &cid);

	store_read_end(t);
	return hold;
}

/* ---- opening ---- */

RECORDS_TEST(a_record_opens_only_with_the_status_pinned)
{
	fix_put(f, PIN(1, "photos"));
	for (unsigned status = 0; status < STATUS_NR; status++)
		if (status != STATUS_PINNED)
			fix_status(f, 1, (enum status)status);
	assert_records(f, "");
	assert_false(records_of(f, 1).may_exist);
	fix_status(f, 1, STATUS_PINNED);
	assert_records(f, "1 open");
	assert_true(records_of(f, 1).may_exist);
	assert_true(records_of(f, 1).is_open);
	assert_false(records_of(f, 1).is_postponed);
}

RECORDS_TEST(only_a_named_present_version_that_files_has_made_opens_a_record)
{
	fix_hold(f, PIN(1, "ordinary", .is_foreign = true));
	fix_hold(f, PIN(2, ""));
	fix_hold(f, PIN(3, "replaced", .end = VERSION_REPLACED));
	fix_hold(f, PIN(4, "removed", .end = VERSION_REMOVED));
	fix_hold(f, PIN(5, "foreign", .is_foreign = true, .end = VERSION_REPLACED));
	fix_hold(f, PIN(6, "direct", .is_direct = true));
	fix_hold(f, PIN(7, "photos"));
	assert_records(f, "7 open");
}

RECORDS_TEST(a_record_has_the_pin_as_it_was_at_the_opening)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct version_record record;
	struct store_txn *t;
	struct pin want, got;

	fix_put(f, PIN(3, "50%"));
	fix_now_ms = TEN + 1234;
	fix_status(f, 3, STATUS_PINNED);
	assert_int_equal(INT64_MAX, oldest(f, "50%25").closed_ms);
	fix_now_ms = TEN + 5678;
	fix_put(f, PIN(3, "other", .expire_at = EXPIRY));

	t = store_fix_read(f);
	assert_int_equal(0, records_next(t, NULL, &first_key, &record));
	assert_int_equal(TEN + 1234, record.opened_ms);
	assert_int_equal(TEN + 5678, record.closed_ms);
	assert_int_equal(3000, record.size);
	record_folder(&record, folder);
	assert_string_equal("50%25", folder);
	fix_make(PIN(3, "50%"), &want);
	pin_init(&got);
	assert_int_equal(0, record_decode(&record, &got));
	assert_true(pin_equal_but_time(&want, &got));
	pin_deinit(&got);
	pin_deinit(&want);
	store_read_end(t);
}

RECORDS_TEST(a_record_stays_open_while_its_pin_is_unchanged)
{
	fix_hold(f, PIN(1, "photos"));
	fix_now_ms += MINUTE;
	fix_status(f, 1, STATUS_PIN_ERROR);
	fix_hold(f, PIN(1, "photos"));
	fix_reopen(f, true);
	assert_records(f, "1 open");
	assert_int_equal(TEN, oldest(f, "photos").opened_ms);
}

RECORDS_TEST(a_store_that_keeps_no_records_opens_none_but_closes_the_old_ones)
{
	fix_hold(f, PIN(1, "photos"));
	fix_reopen(f, false);
	fix_hold(f, PIN(2, "photos"));
	fix_put(f, PIN(1, "photos", .end = VERSION_REPLACED));
	assert_records(f, "1 replaced");
}

RECORDS_TEST(a_record_that_is_opened_later_begins_when_the_version_was_pinned)
{
	uint64_t pinned, queued;
	struct store_txn *t;

	fix_reopen(f, false);
	pinned = fix_put(f, PIN(1, "photos"));
	queued = fix_put(f, PIN(2, "music"));
	fix_status(f, 1, STATUS_PINNED);
	fix_now_ms += HOUR;
	fix_reopen(f, true);
	t = store_fix_write(f);
	assert_int_equal(0, records_open(t, pinned));
	assert_int_equal(0, records_open(t, queued));
	assert_int_equal(0, records_open(t, queued + 100));
	assert_int_equal(0, store_commit(t));
	assert_records(f, "1 open");
	assert_int_equal(TEN, oldest(f, "photos").opened_ms);
}

RECORDS_TEST(the_records_of_a_name_are_listed_in_the_order_of_their_opening)
{
	static const unsigned numbers[] = { 5, 1, 3 };
	struct version_record record = { .key = first_key }, music;
	struct store_txn *t;
	uint64_t serial = 0;

	fix_hold(f, PIN(5, "photos"));
	fix_hold(f, PIN(2, "music"));
	t = store_fix_write(f);
	store_info_edit(t)->next_serial = 254; /* The next two records differ in a higher byte. */
	assert_int_equal(0, store_commit(t));
	fix_hold(f, PIN(1, "photos"));
	fix_hold(f, PIN(3, "photos"));
	fix_hold(f, PIN(4, "photos2"));
	music = oldest(f, "music");
	t = store_fix_read(f);
	for (size_t i = 0; i < 3; i++) {
		const struct record_key previous = record.key;

		assert_int_equal(0, records_next(t, "photos", &record.key, &record));
		assert_int_equal(numbers[i], number_of(&record));
		assert_true(record_serial(&record) > serial);
		serial = record_serial(&record);
		assert_int_equal(i > 0, record_keys_share_name(&previous, &record.key));
		assert_false(record_keys_share_name(&music.key, &record.key));
	}
	assert_int_equal(-ENOENT, records_next(t, "photos", &record.key, &record));
	assert_int_equal(-ENOENT, records_next(t, "photo", &first_key, &record));
	store_read_end(t);
}

/* ---- closing ---- */

static void hold_up_to(struct store_fix *f, unsigned last)
{
	for (unsigned i = 1; i <= last; i++)
		fix_hold(f, PIN(i, "photos"));
}

RECORDS_TEST(other_options_close_a_record_as_edited_and_the_next_pinning_opens_another)
{
	fix_hold(f, PIN(1, "photos"));
	fix_put(f, PIN(1, "photos", .expire_at = EXPIRY));
	assert_records(f, "1 edited");
	assert_true(records_of(f, 1).may_exist);
	assert_false(records_of(f, 1).is_open);
	fix_status(f, 1, STATUS_PINNED);
	assert_records(f, "1 edited, 1 open");
}

RECORDS_TEST(the_status_remote_closes_a_record_as_edited)
{
	hold_up_to(f, 2);
	fix_status(f, 1, STATUS_REMOTE);
	assert_records(f, "1 edited, 2 open");
}

RECORDS_TEST(an_earlier_version_is_replaced_by_a_newer_one_and_otherwise_retired)
{
	hold_up_to(f, 4);
	fix_hold(f, PIN(1, "photos", .end = VERSION_REPLACED));
	fix_hold(f, PIN(2, "photos", .end = VERSION_REMOVED));
	fix_hold(f, PIN(3, "photos", .end = VERSION_MOVED));
	fix_hold(f, PIN(4, "photos", .end = VERSION_DISPLACED));
	assert_records(f, "1 replaced, 2 retired, 3 retired, 4 retired");
}

RECORDS_TEST(a_version_vanishes_with_its_pin_its_name_its_metadata_or_its_content)
{
	const struct cid unreadable = fix_cid(7);
	struct store_txn *t;

	hold_up_to(f, 7);
	fix_remove(f, 1);
	fix_put(f, PIN(2, ""));
	fix_put(f, PIN(3, "photo"));
	fix_put(f, PIN(4, "other", .end = VERSION_REPLACED));
	fix_put(f, PIN(5, "photos", .is_foreign = true));
	fix_put(f, PIN(6, "photos", .is_direct = true));
	t = store_fix_write(f);
	store_fix_set_value(t, &unreadable, "\xff", 1, 0);
	assert_int_equal(0, store_commit(t));
	assert_records(f, "1 vanished, 2 vanished, 3 vanished, 4 vanished, 5 vanished, "
			  "6 vanished, 7 vanished");
}

RECORDS_TEST(a_closed_record_does_not_change_with_its_pin)
{
	fix_hold(f, PIN(1, "photos"));
	fix_now_ms = TEN + MINUTE;
	fix_put(f, PIN(1, "photos", .end = VERSION_REPLACED));
	fix_now_ms = TEN + HOUR;
	fix_status(f, 1, STATUS_REMOTE);
	fix_remove(f, 1);
	assert_records(f, "1 replaced");
	assert_int_equal(TEN + MINUTE, oldest(f, "photos").closed_ms);
}

RECORDS_TEST(a_record_closes_after_its_opening_even_if_the_clock_stands_or_goes_back)
{
	fix_hold(f, PIN(1, "photos"));
	fix_hold(f, PIN(2, "music"));
	fix_remove(f, 1);
	fix_now_ms = TEN - DAY;
	fix_remove(f, 2);
	assert_int_equal(TEN + 1, oldest(f, "photos").closed_ms);
	assert_int_equal(TEN + 1, oldest(f, "music").closed_ms);
}

/* ---- unpins ---- */

static int postpone(struct store_fix *f, unsigned number)
{
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_write(f);
	const int r = records_postpone_unpin(t, &cid);

	assert_int_equal(0, store_commit(t));
	return r;
}

static uint64_t count_postponed(struct store_fix *f, uint64_t max)
{
	struct store_txn *t = store_fix_read(f);
	const uint64_t n = records_count_postponed(t, max);

	store_read_end(t);
	return n;
}

/* Returns when the unpin of a version is due, or 0 if none is queued. */
static int64_t unpin_due(struct store_fix *f, unsigned number)
{
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_read(f);
	struct unpin_row row;
	const int r = unpin_find(t, &cid, &row);

	store_read_end(t);
	assert_true(r == 0 || r == -ENOENT);
	return r == 0 ? row.due_ns : 0;
}

/* Gives a version another closed record, without a note or an unpin. */
static void hold_and_pass_on(struct store_fix *f, unsigned number)
{
	fix_hold(f, PIN(number, "photos"));
	fix_status(f, number, STATUS_REMOTE);
}

RECORDS_TEST(only_the_unpin_of_a_cid_with_a_record_can_be_postponed)
{
	for (unsigned i = 1; i <= 4; i++)
		hold_and_pass_on(f, i);
	assert_int_equal(-ENOENT, postpone(f, 5));
	assert_false(records_of(f, 5).may_exist);
	assert_int_equal(0, count_postponed(f, 9));
	for (unsigned i = 1; i <= 3; i++)
		assert_int_equal(0, postpone(f, i));
	assert_int_equal(0, postpone(f, 1));
	assert_true(records_of(f, 1).is_postponed);
	assert_false(records_of(f, 4).is_postponed);
	assert_int_equal(3, count_postponed(f, 9));
	assert_int_equal(2, count_postponed(f, 2));
}

RECORDS_TEST(the_end_of_the_last_record_queues_a_postponed_unpin)
{
	hold_and_pass_on(f, 1);
	hold_and_pass_on(f, 1);
	assert_int_equal(0, postpone(f, 1));
	end_oldest(f, "photos");
	assert_true(records_of(f, 1).may_exist);
	assert_int_equal(0, unpin_due(f, 1));
	end_oldest(f, "photos");
	assert_false(records_of(f, 1).may_exist);
	assert_int_equal(UNPIN_RELEASED_NS, unpin_due(f, 1));
	assert_int_equal(0, count_postponed(f, 9));
}

RECORDS_TEST(the_end_of_a_record_causes_no_unpin_that_was_not_postponed)
{
	hold_and_pass_on(f, 1);
	end_oldest(f, "photos");
	assert_records(f, "");
	assert_int_equal(0, unpin_due(f, 1));
}

RECORDS_TEST(a_version_that_is_pinned_again_has_no_postponed_unpin)
{
	hold_and_pass_on(f, 1);
	assert_int_equal(0, postpone(f, 1));
	fix_status(f, 1, STATUS_PINNED);
	assert_false(records_of(f, 1).is_postponed);
	end_oldest(f, "photos");
	end_oldest(f, "photos");
	assert_int_equal(0, unpin_due(f, 1));
}

RECORDS_TEST(a_record_ends_only_once)
{
	struct record_key key;

	hold_and_pass_on(f, 1);
	fix_status(f, 1, STATUS_PINNED);
	key = oldest(f, "photos").key;
	end_key(f, key);
	end_key(f, key);
	assert_records(f, "1 open");
	assert_true(records_of(f, 1).may_exist);
	assert_true(records_of(f, 1).is_open);
}

RECORDS_TEST(a_version_whose_open_record_has_ended_can_open_another)
{
	struct version_record second;
	struct store_txn *t;

	hold_and_pass_on(f, 1);
	fix_status(f, 1, STATUS_PINNED);
	second = oldest(f, "photos");
	t = store_fix_read(f);
	assert_int_equal(0, records_next(t, "photos", &second.key, &second));
	store_read_end(t);
	end_key(f, second.key);
	assert_records(f, "1 edited");
	assert_false(records_of(f, 1).is_open);
	fix_status(f, 1, STATUS_PINNED);
	assert_records(f, "1 edited, 1 open");
}

/* ---- replacing the pinset ---- */

RECORDS_TEST(records_survive_store_clean_and_the_open_ones_close_as_reset)
{
	hold_and_pass_on(f, 1);
	assert_int_equal(0, postpone(f, 1));
	fix_hold(f, PIN(2, "photos"));
	fix_hold(f, PIN(3, "music"));
	assert_int_equal(0, store_clean(f->store));
	assert_records(f, "1 edited, 2 reset, 3 reset");
	assert_true(records_of(f, 1).is_postponed);
	assert_true(records_of(f, 2).may_exist);
	fix_hold(f, PIN(2, "photos"));
	assert_records(f, "1 edited, 2 reset, 2 open, 3 reset");
}

RECORDS_TEST(the_record_of_a_copy_that_is_being_handed_over_lasts_until_a_reset)
{
	const struct status_row handing_over = { .status = STATUS_REMOTE,
						 .handover = 1,
						 .was_pinned = true };
	const struct cid cid = fix_cid(1);
	struct store_txn *t;
	struct pin_row row;

	fix_hold(f, PIN(1, "photos"));
	t = store_fix_write(f);
	assert_int_equal(0, pinset_find(t, &cid, &row));
	assert_int_equal(0, status_put(t, row.serial, &handing_over));
	assert_int_equal(0, store_commit(t));
	assert_records(f, "1 edited");
	assert_int_equal(0, store_clean(f->store));
	assert_records(f, "1 reset");
}

static void import(struct store_fix *f, const struct fix_pin *pins, size_t n)
{
	struct bulk_counts counts;
	struct bulk *bulk;

	assert_int_equal(0, bulk_new(f->folder, &bulk));
	for (size_t i = 0; i < n; i++) {
		struct buf value = BUF_INIT(0);
		struct pin pin;

		fix_make(pins[i], &pin);
		assert_int_equal(0, pin_pb_encode(&pin, &value));
		assert_int_equal(0, bulk_add_value(bulk, &pin.cid, value.data, value.len, 1));
		buf_deinit(&value);
		pin_deinit(&pin);
	}
	assert_int_equal(0, bulk_seal(bulk));
	assert_int_equal(
	    0, bulk_load(f->store, bulk, &(struct bulk_check){ .arg = NULL }, &counts, NULL));
	bulk_free(bulk);
}

static enum status status_of(struct store_fix *f, unsigned number)
{
	const struct cid cid = fix_cid(number);
	struct store_txn *t = store_fix_read(f);
	struct status_row status;
	struct pin_row row;

	assert_int_equal(0, pinset_find(t, &cid, &row));
	assert_int_equal(0, status_get(t, row.serial, &status));
	store_read_end(t);
	return status.status;
}

RECORDS_TEST(an_import_closes_only_the_records_of_the_pins_that_it_changes)
{
	const struct fix_pin dump[] = { PIN(1, "photos"), PIN(2, "photos", .expire_at = EXPIRY),
					PIN(3, "photos", .end = VERSION_REPLACED),
					PIN(4, "photos", .end = VERSION_DISPLACED),
					PIN(7, "photos") };

	hold_up_to(f, 5);
	hold_and_pass_on(f, 6);
	import(f, dump, sizeof(dump) / sizeof(dump[0]));
	assert_records(f, "1 open, 2 edited, 3 replaced, 4 retired, 5 vanished, 6 edited");
	fix_remove(f, 1);
	assert_int_equal(RECORD_VANISHED, oldest(f, "photos").state);
}

RECORDS_TEST(a_version_that_an_import_changes_is_queued_so_that_it_opens_another_record)
{
	const struct fix_pin dump[] = { PIN(1, "photos"), PIN(2, "photos", .expire_at = EXPIRY) };

	hold_up_to(f, 2);
	import(f, dump, 2);
	assert_int_equal(STATUS_PINNED, status_of(f, 1));
	assert_int_equal(STATUS_PIN_QUEUED, status_of(f, 2));
	fix_status(f, 2, STATUS_PINNED);
	assert_records(f, "1 open, 2 edited, 2 open");
}

/* ---- choices ---- */

/* Only the versions 1 and 3 are not allocated to this peer. Only 5 has the name "music". */
static void hold_choices(struct store_fix *f)
{
	hold_up_to(f, 4);
	fix_hold(f, PIN(5, "music"));
	fix_status(f, 1, STATUS_REMOTE);
	fix_hold(f, PIN(2, "photos", .end = VERSION_REPLACED));
	fix_remove(f, 3);
	fix_hold(f, PIN(4, "photos", .expire_at = EXPIRY));
	fix_put(f, PIN(5, "music", .end = VERSION_REMOVED));
	assert_records(f, "1 edited, 2 replaced, 3 vanished, 4 edited, 4 open, 5 retired");
}

/* Also checks that records_have agrees. */
static int end_chosen(struct store_fix *f, struct record_choice choice)
{
	struct store_txn *t = store_fix_write(f);
	const bool had_any = records_have(t, &choice);
	const int n = records_end_chosen(t, &choice);

	assert_int_equal(n > 0, had_any);
	assert_false(records_have(t, &choice));
	assert_int_equal(0, store_commit(t));
	return n;
}

RECORDS_TEST(an_empty_choice_ends_all_closed_records_and_queues_their_postponed_unpins)
{
	hold_choices(f);
	assert_int_equal(0, postpone(f, 1));
	assert_int_equal(5, end_chosen(f, (struct record_choice){ .folder = NULL }));
	assert_records(f, "4 open");
	assert_int_equal(UNPIN_RELEASED_NS, unpin_due(f, 1));
}

RECORDS_TEST(a_choice_with_a_folder_ends_only_records_of_that_name)
{
	hold_choices(f);
	assert_int_equal(0, end_chosen(f, (struct record_choice){ .folder = "videos" }));
	assert_int_equal(4, end_chosen(f, (struct record_choice){ .folder = "photos" }));
	assert_records(f, "4 open, 5 retired");
}

RECORDS_TEST(a_choice_with_a_cid_ends_only_the_closed_records_of_that_version)
{
	const struct cid cid = fix_cid(4);

	hold_choices(f);
	assert_int_equal(1, end_chosen(f, (struct record_choice){ .cid = &cid }));
	assert_records(f, "1 edited, 2 replaced, 3 vanished, 4 open, 5 retired");
}

RECORDS_TEST(a_choice_of_unallocated_versions_spares_those_that_this_peer_has_to_hold)
{
	hold_choices(f);
	assert_int_equal(2, end_chosen(f, (struct record_choice){ .is_unallocated = true }));
	assert_records(f, "2 retired, 4 edited, 4 open, 5 retired");
}

RECORDS_TEST(a_record_has_to_fit_all_fields_of_a_choice)
{
	const struct cid remote = fix_cid(1), allocated = fix_cid(2);

	hold_choices(f);
	assert_int_equal(0, end_chosen(f, (struct record_choice){ "music", &remote, true }));
	assert_int_equal(0, end_chosen(f, (struct record_choice){ "photos", &allocated, true }));
	assert_int_equal(1, end_chosen(f, (struct record_choice){ "photos", &remote, true }));
	assert_records(f, "2 replaced, 3 vanished, 4 edited, 4 open, 5 retired");
}

/* ---- malformed rows ---- */

/* The layout of a row, from "Store" in docs/dev/formats.md. */
enum {
	FOLDER_LEN_AT = 24,
	CID_LEN_AT = 26,
	STATE_AT = 28,
	HEAD_BYTES = 32,
	ROW_BYTES = 4096,
};

/* Replaces a record by @n bytes, which are zeros except for the 16 bits at the offset @at. */
static int overwrite(struct store_fix *f, struct record_key key, size_t n, size_t at,
		     uint16_t value)
{
	uint8_t row[ROW_BYTES] = { 0 };
	MDB_val name = val_of(key.bytes, sizeof(key.bytes)), val = val_of(row, n);
	struct store_txn *t = store_fix_write(f);
	struct version_record record;
	int r;

	memcpy(row + at, &value, sizeof(value));
	assert_int_equal(0, mdb_put(t->txn, f->store->meta, &name, &val, 0));
	r = records_get(t, &key, &record);
	assert_int_equal(0, store_commit(t));
	return r;
}

RECORDS_TEST(a_row_that_cannot_be_decoded_is_skipped)
{
	static const struct {
		size_t n, at;
		uint16_t value;
	} rows[] = {
		{ 0, 0, 0 },
		{ HEAD_BYTES - 1, 0, 0 },
		{ HEAD_BYTES + 5, FOLDER_LEN_AT, 6 },
		{ HEAD_BYTES + 5, CID_LEN_AT, 6 },
		{ ROW_BYTES, FOLDER_LEN_AT, NAME_FOLDER_MAX + 1 },
		{ ROW_BYTES, CID_LEN_AT, CID_BYTES_MAX + 1 },
		{ ROW_BYTES, STATE_AT, RECORD_STATE_NR },
	};
	struct record_key key;

	hold_up_to(f, 2);
	key = oldest(f, "photos").key;
	assert_int_equal(0, overwrite(f, key, HEAD_BYTES + 6, FOLDER_LEN_AT, 6));
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		assert_int_equal(-ENOENT, overwrite(f, key, rows[i].n, rows[i].at, rows[i].value));
		assert_records(f, "2 open");
	}
	fix_remove(f, 1);
	assert_int_equal(0, store_clean(f->store));
	assert_records(f, "2 reset");
}
