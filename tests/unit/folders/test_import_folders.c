/* An import never destroys a folder of files/. */
#include "tests/lib/unit.h"

#include <jansson.h>

#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "folders/versions/retention.h"
#include "folders/versions/versions.h"
#include "store/export.h"
#include "tests/unit/folders/versions_fixture.h"
#include "tests/unit/types/version_vector_fixture.h"

static struct buf dump_of(struct fix *f)
{
	struct store_txn *t = store_fix_read(&f->store);
	struct buf dump = BUF_INIT(0);
	struct export *x;
	char piece[4096];
	ssize_t n;

	assert_int_equal(0, export_new(t, &x));
	while ((n = export_read(x, dump.len, piece, sizeof(piece))) > 0)
		assert_int_equal(0, buf_append(&dump, piece, (size_t)n));
	export_free(x);
	store_read_end(t);
	return dump;
}

/* Imports or checks @dump, and frees it. */
static int import_dump(struct fix *f, struct buf dump, bool check)
{
	struct err e = { 0 };
	struct import *im;

	assert_int_equal(0, cluster_import_begin(f->cluster, check, &im));
	assert_int_equal(0, checked_feed(im, dump.data, dump.len, &e));
	assert_int_equal(0, checked_finish(im, &e));
	buf_deinit(&dump);
	return run(f, cluster_import_new(im, false));
}

/* @expected: compact JSON; NULL: the result lacks the key. */
static void expect_result(struct fix *f, bool check, const char *key, const char *expected)
{
	struct buf text = BUF_INIT(0);
	json_t *root;
	char *value;

	assert_int_equal(0, cluster_import_result(f->cluster, check, &text));
	root = json_loadb((const char *)text.data, text.len, 0, NULL);
	assert_non_null(root);
	value = json_dumps(json_object_get(root, key), JSON_COMPACT | JSON_ENCODE_ANY);
	assert_string_equal(expected ? expected : "missing", value ? value : "missing");
	free(value);
	json_decref(root);
	buf_deinit(&text);
}

VERSIONS_TEST(what_an_import_displaces_becomes_an_earlier_version_and_earlier_ones_stay)
{
	struct buf dump;
	int64_t second_end;

	open_peer(f);
	edit(f, "site", NONE, 1);
	dump = dump_of(f);
	edit(f, "site", 1, 2);
	edit(f, "site", 2, 3);
	second_end = rounded_end(HOUR);
	edit(f, "photos", NONE, 4);
	assert_int_equal(0, run(f, foreign_pin("other", 5)));
	now_s += 60;
	assert_int_equal(0, import_dump(f, dump, false));
	expect_present(f, 1, "site");
	expect_earlier(f, 2, VERSION_REPLACED, second_end);
	expect_earlier(f, 3, VERSION_DISPLACED, now_s + WEEK);
	expect_earlier(f, 4, VERSION_DISPLACED, now_s + WEEK);
	assert_false(version(f, 5).exists);
	expect_result(f, false, "displaced", "2");
	expect_result(f, false, "removed", "1");
	expect_result(f, false, "folders_expired", NULL);
}

VERSIONS_TEST(a_check_names_the_folders_that_go_back_in_time_and_changes_nothing)
{
	struct buf dump;

	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "unchanged", NONE, 3);
	dump = dump_of(f);
	edit(f, "site", 1, 2);
	assert_int_equal(0, import_dump(f, dump, true));
	expect_result(f, true, "folders_set_back", "[\"site\"]");
	expect_result(f, true, "warning", NULL);
	expect_present(f, 2, "site");
}

VERSIONS_TEST(an_import_warns_if_the_version_in_the_dump_has_expired)
{
	const struct cid first = version_cid(1);
	struct buf dump;

	open_peer(f);
	edit(f, "site", NONE, 1);
	dump = dump_of(f);
	edit(f, "site", 1, 2);
	assert_int_equal(0, run(f, versions_removal_new(&first, 1)));
	assert_int_equal(0, import_dump(f, dump, false));
	expect_result(f, false, "folders_expired", "[\"site\"]");
	expect_result(f, false, "warning",
		      "\"the dump has versions of folders in files/ that have expired or were "
		      "removed, so their content may be gone: site\"");
	expect_earlier(f, 2, VERSION_DISPLACED, now_s + WEEK);
}

VERSIONS_TEST(the_expiry_in_an_old_dump_does_not_end_a_version_that_was_brought_back)
{
	struct buf dump;

	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, 2);
	dump = dump_of(f);
	edit(f, "site", 2, 1);
	now_s += 3 * HOUR;
	assert_int_equal(0, import_dump(f, dump, false));
	expect_present(f, 2, "site");
	expect_earlier(f, 1, VERSION_DISPLACED, now_s + WEEK);
}

VERSIONS_TEST(a_folder_without_keys_is_recognised_by_its_earlier_versions)
{
	static struct pin_meta replaced = { { "replaced", 8 }, { "2025-12-18T12:00:00Z", 20 } };
	struct cluster_request *rq = foreign_pin("site", 1);
	struct buf dump;

	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("other", 9)));
	dump = dump_of(f);
	assert_int_equal(0, pin_set_metadata(&rq->items[0].pin, &replaced, 1));
	rq->items[0].pin.expire_at = now_s + HOUR;
	rq->items[0].keys.given |= PIN_KEY_METADATA | PIN_KEY_EXPIRE_AT;
	assert_int_equal(0, run(f, rq));
	assert_int_equal(0, run(f, foreign_pin("site", 2)));
	assert_int_equal(0, import_dump(f, dump, false));
	expect_earlier(f, 1, VERSION_REPLACED, now_s + HOUR);
	expect_earlier(f, 2, VERSION_DISPLACED, now_s + WEEK);
}

VERSIONS_TEST(a_pinset_without_folders_is_restored_byte_for_byte)
{
	struct buf before, after;

	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("site", 1)));
	before = dump_of(f);
	after = dump_of(f);
	assert_int_equal(0, run(f, foreign_pin("site", 2)));
	assert_int_equal(0, import_dump(f, after, false));
	after = dump_of(f);
	assert_int_equal(before.len, after.len);
	assert_memory_equal(before.data, after.data, before.len);
	expect_result(f, false, "folders_set_back", NULL);
	buf_deinit(&before);
	buf_deinit(&after);
}

VERSIONS_TEST(a_folder_without_room_for_more_metadata_stays_as_it_is)
{
	static struct pin_meta entries[PIN_LIST_MAX];
	static char keys[PIN_LIST_MAX][8];
	const struct version_info made = { .author = peer(1), .stored = NOON };
	const struct version_change removal = { .name = "site",
						.base = version_cid(1),
						.replaces = true };
	const size_t n_keys = 3; /* pinfs.cid, pinfs.stored and pinfs.writer */
	struct buf dump;
	struct pin full;

	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("other", 9)));
	dump = dump_of(f);
	pin_init(&full);
	store_fix_pin(&full, 1, "site");
	full.cid = version_cid(1);
	for (size_t i = 0; i < PIN_LIST_MAX - n_keys; i++)
		entries[i].key = (struct pin_text){ keys[i], (size_t)sprintf(keys[i], "%zu", i) };
	assert_int_equal(0, pin_set_metadata(&full, entries, PIN_LIST_MAX - n_keys));
	assert_int_equal(0, version_info_write(&full, &made));
	put_directly(f, &full);
	pin_deinit(&full);
	assert_int_equal(-EFBIG, run(f, new_version_of_change(folders, &removal)));
	assert_int_equal(0, import_dump(f, dump, false));
	expect_present(f, 1, "site");
}

VERSIONS_TEST(a_merge_brings_removed_folders_back_and_leaves_the_others_as_they_are)
{
	struct buf dump = BUF_INIT(0), pins;

	open_peer(f);
	edit(f, "changed", NONE, 1);
	edit(f, "removed", NONE, 3);
	pins = dump_of(f);
	assert_int_equal(0, buf_str(&dump, "{\"import\":{\"method\":\"merge\"}}\n"));
	assert_int_equal(0, buf_append(&dump, pins.data, pins.len));
	buf_deinit(&pins);
	edit(f, "changed", 1, 2);
	edit(f, "removed", 3, NONE);
	assert_int_equal(0, import_dump(f, dump, false));
	expect_earlier(f, 1, VERSION_REPLACED, rounded_end(HOUR));
	expect_present(f, 2, "changed");
	expect_present(f, 3, "removed");
}

VERSIONS_TEST(an_import_that_undoes_mv_names_the_folder_that_disappears)
{
	struct buf dump;

	open_peer(f);
	edit(f, "before", NONE, 1);
	dump = dump_of(f);
	edit(f, "after", NONE, 1);
	assert_int_equal(0, import_dump(f, dump, false));
	expect_present(f, 1, "before");
	expect_result(f, false, "folders_set_back", "[\"after\"]");
}

/* ---- the version vector of a restore ---- */

/* Writes a stamped version of "site". @origin: the pin without stamps that it descends from. */
static void put_stamped(struct fix *f, unsigned number, unsigned origin, const char *stamps,
			enum version_end end)
{
	const struct version_info made = { .author = peer(1), .stored = NOON };
	const struct retention_clock clock = versions_clock(folders);
	const struct cid origin_cid = version_cid(origin);
	struct version_vector vector = { .name = "site" };
	struct pin pin;

	if (origin != NONE)
		assert_int_equal(0, version_vector_of_origin(&origin_cid, "site", 4, &vector));
	see_all(&vector, stamps);
	pin_init(&pin);
	store_fix_pin(&pin, number, "site");
	pin.cid = vector.cid = version_cid(number);
	assert_int_equal(0, version_info_write(&pin, &made));
	assert_int_equal(0, version_vector_write(&pin, &vector));
	if (end != VERSION_PRESENT)
		assert_int_equal(0, retention_supersede(&pin, end, NULL, &clock));
	put_directly(f, &pin);
	pin_deinit(&pin);
	version_vector_deinit(&vector);
}

static void read_vector(struct fix *f, unsigned number, struct version_vector *ret)
{
	struct store_txn *t = store_fix_read(&f->store);
	const struct cid cid = version_cid(number);
	struct pin pin;

	pin_init(&pin);
	assert_int_equal(0, pinset_read(t, &cid, &pin, NULL));
	assert_in_range(version_vector_of_pin(&pin, ret), 0, 1);
	pin_deinit(&pin);
	store_read_end(t);
}

static bool supersedes(struct fix *f, unsigned first, unsigned second)
{
	struct version_vector a = { .n_seen = 0 }, b = { .n_seen = 0 };
	bool result;

	read_vector(f, first, &a);
	read_vector(f, second, &b);
	result = version_vector_supersedes(&a, &b);
	version_vector_deinit(&a);
	version_vector_deinit(&b);
	return result;
}

static struct buf with_method(const char *method, const struct buf *pins)
{
	struct buf dump = BUF_INIT(0);

	assert_int_equal(0, buf_printf(&dump, "{\"import\":{\"method\":\"%s\"}}\n", method));
	assert_int_equal(0, buf_append(&dump, pins->data, pins->len));
	return dump;
}

/* Frees @expected. */
static void expect_pinset(struct fix *f, struct buf expected)
{
	struct buf pins = dump_of(f);

	assert_int_equal(expected.len, pins.len);
	assert_memory_equal(expected.data, pins.data, pins.len);
	buf_deinit(&pins);
	buf_deinit(&expected);
}

static void restore_twice_and_undo(struct fix *f, const char *method)
{
	struct buf old, newer, restored;

	open_peer(f);
	put_stamped(f, 1, NONE, "a1", VERSION_PRESENT);
	old = dump_of(f);
	put_stamped(f, 1, NONE, "a1", VERSION_MOVED);
	put_stamped(f, 2, NONE, "a1 b2", VERSION_MOVED);
	put_stamped(f, 3, NONE, "a3", VERSION_PRESENT);
	newer = dump_of(f);
	for (int check = 1; check >= 0; check--) {
		assert_int_equal(0, import_dump(f, with_method(method, &old), check));
		expect_result(f, check, "changed", "2");
		expect_result(f, check, "folders_set_back", "[\"site\"]");
		expect_result(f, check, "warning", NULL);
		assert_int_equal(!check, supersedes(f, 1, 2) && supersedes(f, 1, 3));
	}
	expect_present(f, 1, "site");
	expect_earlier(f, 3, VERSION_DISPLACED, now_s + WEEK);

	restored = dump_of(f);
	now_s += 60;
	for (int check = 1; check >= 0; check--) {
		assert_int_equal(0, import_dump(f, with_method(method, &old), check));
		expect_result(f, check, "changed", "0");
		expect_result(f, check, "warning", NULL);
	}
	expect_pinset(f, restored);

	assert_int_equal(0, import_dump(f, with_method(method, &newer), false));
	expect_present(f, 3, "site");
	assert_true(supersedes(f, 3, 1));
	buf_deinit(&old);
	buf_deinit(&newer);
}

VERSIONS_TEST(a_restored_version_covers_those_that_it_undoes_and_is_marked_once)
{
	restore_twice_and_undo(f, "replace");
}

VERSIONS_TEST(the_method_update_marks_a_restored_version_too)
{
	restore_twice_and_undo(f, "update");
}

VERSIONS_TEST(a_restored_pin_without_stamps_is_marked_and_other_pins_are_not)
{
	const struct cid first = version_cid(1);
	struct buf dump, restored;

	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("site", 1)));
	assert_int_equal(0, run(f, foreign_pin("site", 9)));
	dump = dump_of(f);
	edit(f, "site", 1, NONE);
	assert_int_equal(0, run(f, versions_removal_new(&first, 1)));
	put_stamped(f, 2, 1, "a2", VERSION_PRESENT);
	assert_int_equal(0, import_dump(f, with_method("update", &dump), false));
	expect_present(f, 1, "site");
	assert_true(supersedes(f, 1, 2));
	assert_false(version(f, 9).info.has_own_keys);
	restored = dump_of(f);
	assert_int_equal(0, import_dump(f, dump, false));
	expect_pinset(f, restored);
}

VERSIONS_TEST(a_version_that_is_still_present_is_marked_if_the_import_displaces_another_head)
{
	struct buf dump;

	open_peer(f);
	put_stamped(f, 1, NONE, "a2", VERSION_PRESENT);
	dump = dump_of(f);
	put_stamped(f, 2, NONE, "a1 b3", VERSION_PRESENT);
	assert_int_equal(0, import_dump(f, dump, false));
	expect_present(f, 1, "site");
	assert_true(supersedes(f, 1, 2));
}

VERSIONS_TEST(an_export_with_stamped_pins_is_imported_byte_for_byte)
{
	open_peer(f);
	put_stamped(f, 1, NONE, "a1", VERSION_MOVED);
	put_stamped(f, 2, NONE, "a2", VERSION_PRESENT);
	put_stamped(f, 3, NONE, "a1 b3", VERSION_PRESENT);
	put_stamped(f, 4, NONE, "a1 c4", VERSION_MOVED);
	assert_int_equal(0, import_dump(f, dump_of(f), true));
	expect_result(f, true, "changed", "0");
	assert_int_equal(0, import_dump(f, dump_of(f), false));
	expect_result(f, false, "changed", "0");
}

VERSIONS_TEST(a_merge_of_pinsets_marks_nothing)
{
	struct buf dump;

	open_peer(f);
	put_stamped(f, 1, NONE, "a1", VERSION_PRESENT);
	dump = dump_of(f);
	put_stamped(f, 2, NONE, "a2", VERSION_PRESENT);
	assert_int_equal(0, import_dump(f, with_method("merge", &dump), false));
	expect_result(f, false, "changed", "0");
	assert_true(supersedes(f, 2, 1));
	buf_deinit(&dump);
}

VERSIONS_TEST(a_restore_does_not_cover_a_version_that_was_stored_while_the_dump_was_written)
{
	struct import *im;
	struct buf dump;

	open_peer(f);
	put_stamped(f, 1, NONE, "a1", VERSION_PRESENT);
	dump = dump_of(f);
	put_stamped(f, 1, NONE, "a1", VERSION_MOVED);
	put_stamped(f, 2, NONE, "a2", VERSION_PRESENT);
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, checked_feed(im, dump.data, dump.len, NULL));
	put_stamped(f, 2, NONE, "a2", VERSION_MOVED);
	put_stamped(f, 3, NONE, "a3", VERSION_PRESENT);
	assert_int_equal(0, checked_finish(im, NULL));
	assert_int_equal(0, run(f, cluster_import_new(im, false)));
	expect_present(f, 1, "site");
	expect_present(f, 3, "site");
	assert_true(supersedes(f, 1, 2));
	assert_false(supersedes(f, 1, 3) || supersedes(f, 3, 1));
	buf_deinit(&dump);
}

/* ---- the method "add", and expiries ---- */

static void pin_until(struct fix *f, unsigned number, int64_t expire_at)
{
	struct cluster_request *rq = foreign_pin("other", number);

	rq->items[0].pin.expire_at = expire_at;
	rq->items[0].keys.given |= PIN_KEY_EXPIRE_AT;
	assert_int_equal(0, run(f, rq));
}

VERSIONS_TEST(the_method_add_only_adds_and_names_the_folders_that_stay_deleted)
{
	struct cluster_request *unpin;
	struct buf pins;

	open_peer(f);
	edit(f, "changed", NONE, 1);
	edit(f, "removed", NONE, 3);
	edit(f, "removed before", NONE, 5);
	edit(f, "removed before", 5, NONE);
	pin_until(f, 6, now_s + HOUR);
	pin_until(f, 7, now_s + HOUR);
	pins = dump_of(f);
	edit(f, "changed", 1, 2);
	edit(f, "removed", 3, 4);
	edit(f, "removed", 4, NONE);
	pin_until(f, 6, now_s + WEEK);
	unpin = foreign_pin("other", 7);
	unpin->items[0].unpin = true;
	assert_int_equal(0, run(f, unpin));
	for (int check = 1; check >= 0; check--) {
		assert_int_equal(0, import_dump(f, with_method("add", &pins), check));
		assert_int_equal(!check, version(f, 7).exists);
		expect_result(f, check, "method", "\"add\"");
		expect_result(f, check, "added", "1");
		expect_result(f, check, "changed", "0");
		expect_result(f, check, "warning",
			      "\"the method \\\"add\\\" does not bring back these deleted folders: "
			      "removed; to get one back, take a TIME from ls files/NAME~versions, "
			      "and run mv files/NAME~versions/TIME files/NAME\"");
	}
	expect_present(f, 2, "changed");
	assert_int_equal(VERSION_REPLACED, version(f, 3).info.end);
	assert_int_equal(now_s + WEEK, version(f, 6).pin.expire_at);
	assert_int_equal(now_s + HOUR, version(f, 7).pin.expire_at);
	buf_deinit(&pins);
}

VERSIONS_TEST(an_import_or_a_check_that_shortens_expiries_says_so)
{
	static const char *const methods[] = { "merge", "update", "replace" };
	struct buf pins;

	open_peer(f);
	edit(f, "site", NONE, 1);
	pin_until(f, 5, now_s + HOUR);
	pin_until(f, 6, now_s + HOUR);
	pin_until(f, 7, now_s + WEEK);
	pins = dump_of(f);
	edit(f, "site", 1, 2); /* A displaced version gets an expiry, but does not count. */
	for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
		pin_until(f, 5, now_s + WEEK);
		pin_until(f, 6, PIN_TIME_UNSET);
		pin_until(f, 7, now_s + HOUR);
		for (int check = 1; check >= 0; check--) {
			assert_int_equal(0, import_dump(f, with_method(methods[i], &pins), check));
			expect_result(f, check, "warning",
				      "\"pins that get an earlier expiry from this list: 2; the "
				      "method \\\"add\\\" leaves existing pins as they are\"");
		}
	}
	buf_deinit(&pins);
}
