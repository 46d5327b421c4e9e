/* Tests that a peer keeps its last complete version of a name, and which pin has the name. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "store/bulk.h"
#include "store/versions/history.h"
#include "store/versions/notes.h"
#include "tests/lib/store_check.h"
#include "tests/lib/store_fixture.h"
#include "util/order.h"

#define STORED 1600000000 /* plus its number, for each version */
#define NUMBERS 10        /* pins are numbered by one digit */

enum kind {
	ORDINARY,
	FOLDER,
	REPLACED,
	REMOVED,
	FOREIGN_REPLACED,
	FIRST_RELEASE, /* an earlier version without a mark */
};

static void make_pin(struct pin *p, unsigned i, const char *name, enum kind kind)
{
	static struct pin_meta replaced = { { "replaced", 8 }, { "2026-01-01T10:00:00Z", 20 } };
	static const uint8_t key[32] = { 7 };
	struct version_info v = { .stored = STORED + i, .replaced = STORED + 100 };

	pin_init(p);
	store_fix_pin(p, i, name);
	if (kind == FIRST_RELEASE) {
		p->expire_at = 1900000000;
		assert_int_equal(0, pin_set_metadata(p, &replaced, 1));
	}
	if (kind == ORDINARY || kind == FIRST_RELEASE)
		return;
	if (kind != FOREIGN_REPLACED)
		peerid_from_ed25519(key, &v.author);
	if (kind != FOLDER)
		v.end = kind == REMOVED ? VERSION_REMOVED : VERSION_REPLACED;
	assert_int_equal(0, version_info_write(p, &v));
}

/* Stores and releases @p. STATUS_PIN_QUEUED leaves the status to the store. */
static void put_pin(struct store_fix *f, struct pin *p, enum status status)
{
	struct store_txn *t = store_fix_write(f);
	const uint64_t serial = store_fix_set(t, p, RANK_LATE);

	if (status != STATUS_PIN_QUEUED)
		assert_int_equal(0,
				 status_put(t, serial, &(struct status_row){ .status = status }));
	assert_int_equal(0, store_commit(t));
	pin_deinit(p);
}

static void put(struct store_fix *f, unsigned i, const char *name, enum kind kind,
		enum status status)
{
	struct pin p;

	make_pin(&p, i, name, kind);
	put_pin(f, &p, status);
}

/* Unpins the pins 1 to @last. */
static void unpin_up_to(struct store_fix *f, unsigned last)
{
	struct store_txn *t = store_fix_write(f);
	struct cid cid;

	for (unsigned i = 1; i <= last; i++) {
		store_fix_cid(i, &cid);
		store_fix_unset(t, &cid);
	}
	store_check(t);
	assert_int_equal(0, store_commit(t));
}

/* Replaces the pinset by the folder with the number 9. */
static int import(struct store_fix *f, const struct bulk_check *check)
{
	struct buf value = BUF_INIT(0);
	struct bulk_counts counts;
	struct bulk *b;
	struct pin p;
	int r;

	make_pin(&p, 9, "photos", FOLDER);
	assert_int_equal(0, pin_pb_encode(&p, &value));
	assert_int_equal(0, bulk_new(f->folder, &b));
	assert_int_equal(0, bulk_add_value(b, &p.cid, value.data, value.len, 1));
	assert_int_equal(0, bulk_seal(b));
	r = bulk_load(f->store, b, check, &counts, NULL);
	bulk_free(b);
	buf_deinit(&value);
	pin_deinit(&p);
	return r;
}

static const struct bulk_check no_check;

static unsigned number_of(const struct cid *cid)
{
	struct cid other;

	for (unsigned i = 0; i < NUMBERS; i++) {
		store_fix_cid(i, &other);
		if (cid_equal(cid, &other))
			return i;
	}
	fail_msg("%s is no CID of the test", cid_text(cid).s);
	return 0;
}

/* @want has the numbers in ascending order. */
static void assert_numbers(const char *want, const unsigned count[NUMBERS])
{
	char got[NUMBERS + 1] = "";

	for (unsigned i = 0, n = 0; i < NUMBERS; i++) {
		assert_true(count[i] <= 1);
		if (count[i] > 0)
			got[n++] = (char)('0' + i);
	}
	assert_string_equal(want, got);
}

static void assert_notes(struct store_fix *f, enum note_kind kind, const char *folder,
			 const char *want)
{
	struct store_txn *t = store_fix_read(f);
	struct note_place place = { 0 };
	unsigned count[NUMBERS] = { 0 };
	struct note note;
	int r;

	while ((r = notes_next(t, kind, folder, &place, &note)) == 0) {
		assert_int_equal(kind, note.kind);
		count[number_of(&note.cid)]++;
	}
	store_read_end(t);
	assert_int_equal(-ENOENT, r);
	assert_numbers(want, count);
}

static void assert_left(struct store_fix *f, const char *kept, const char *unpinned)
{
	struct store_txn *t = store_fix_read(f);
	unsigned count[NUMBERS] = { 0 };
	struct unpin_row row = { 0 };

	while (unpin_next(t, row.sequence, &row) == 0)
		count[number_of(&row.cid)]++;
	store_read_end(t);
	assert_numbers(unpinned, count);
	assert_notes(f, NOTE_LAST_VERSION, NULL, kept);
}

static struct note kept_of(struct store_fix *f, const char *folder)
{
	struct store_txn *t = store_fix_read(f);
	struct note_place place = { 0 };
	struct note note;

	assert_int_equal(0, notes_next(t, NOTE_LAST_VERSION, folder, &place, &note));
	store_read_end(t);
	assert_string_equal(folder, note.folder);
	return note;
}

static int change_note(struct store_fix *f, int (*change)(struct store_txn *, const struct note *),
		       enum note_kind kind, const char *folder, unsigned i)
{
	struct store_txn *t = store_fix_write(f);
	struct note note = { .kind = kind };
	int r;

	snprintf(note.folder, sizeof(note.folder), "%s", folder);
	store_fix_cid(i, &note.cid);
	r = change(t, &note);
	assert_int_equal(0, store_commit(t));
	return r;
}

/* ---- versions that leave the pinset ---- */

/* Kubo is to keep the first four. */
static void put_all_kinds(struct store_fix *f)
{
	put(f, 1, "photos", FOLDER, STATUS_PINNED);
	put(f, 2, "photos", REPLACED, STATUS_PINNED);
	put(f, 3, "site", FOREIGN_REPLACED, STATUS_PINNED);
	put(f, 4, "old", FIRST_RELEASE, STATUS_PINNED);
	put(f, 5, "photos", ORDINARY, STATUS_PINNED);
	put(f, 6, "photos", REPLACED, STATUS_PIN_QUEUED);
	put(f, 7, "photos", FOLDER, STATUS_PIN_ERROR);
	put(f, 8, "photos", REPLACED, STATUS_REMOTE);
}

STORE_TEST(an_unpin_keeps_complete_versions_and_no_other_pins)
{
	put_all_kinds(*state);
	assert_left(*state, "", "");
	unpin_up_to(*state, 8);
	assert_left(*state, "1234", "5678");
	assert_notes(*state, NOTE_LAST_VERSION, "photos", "12");
}

STORE_TEST(an_import_keeps_complete_versions_and_no_other_pins)
{
	put_all_kinds(*state);
	put(*state, 9, "photos", FOLDER, STATUS_PINNED);
	assert_int_equal(0, import(*state, &no_check));
	assert_left(*state, "1234", "5678");
	assert_int_equal(STORED + 3, kept_of(*state, "site").stored);
	assert_true(kept_of(*state, "site").verified);
}

static int refuse(struct store_txn *t, void *arg)
{
	return -EIO;
}

STORE_TEST(an_import_that_fails_leaves_no_note)
{
	put_all_kinds(*state);
	assert_int_equal(-EIO, import(*state, &(struct bulk_check){ .with = refuse }));
	assert_left(*state, "", "");
}

STORE_TEST(direct_and_unnamed_pins_and_copies_of_metadata_are_unpinned)
{
	struct pin p;

	put(*state, 1, "", FOLDER, STATUS_PINNED);
	make_pin(&p, 2, "photos", REPLACED);
	p.max_depth = PIN_DEPTH_DIRECT;
	put_pin(*state, &p, STATUS_PINNED);
	make_pin(&p, 9, "photos", FOLDER);
	store_fix_cid(3, &p.cid);
	put_pin(*state, &p, STATUS_PINNED);
	unpin_up_to(*state, 3);
	assert_left(*state, "", "123");
}

STORE_TEST(a_note_says_what_is_known_of_its_version)
{
	struct note note;

	put(*state, 1, "a/b", REMOVED, STATUS_PINNED);
	/* The change queues the pin again, and the tracker has not checked it since. */
	put(*state, 2, "photos", FOLDER, STATUS_PINNED);
	put(*state, 2, "photos", REPLACED, STATUS_PIN_QUEUED);
	unpin_up_to(*state, 2);
	assert_left(*state, "12", "");
	note = kept_of(*state, "a%2Fb");
	assert_int_equal(STORED + 1, note.stored);
	assert_true(note.verified && note.removed);
	note = kept_of(*state, "photos");
	assert_false(note.verified || note.removed);
}

/* ---- notes ---- */

STORE_TEST(a_note_is_identified_by_kind_name_and_cid)
{
	struct store_fix *f = *state;
	char longest[NAME_FOLDER_MAX + 1] = "";

	memset(longest, 'a', NAME_FOLDER_MAX);
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(0, change_note(f, notes_put, NOTE_LAST_VERSION, "a", 1));
		assert_int_equal(0, change_note(f, notes_put, NOTE_LAST_VERSION, "a", 2));
		assert_int_equal(0, change_note(f, notes_put, NOTE_LAST_VERSION, longest, 1));
		assert_int_equal(0, change_note(f, notes_put, NOTE_UNSHARED, "a", 1));
	}
	assert_notes(f, NOTE_LAST_VERSION, "a", "12");
	assert_notes(f, NOTE_LAST_VERSION, "aa", "");
	assert_int_equal(0, change_note(f, notes_del, NOTE_LAST_VERSION, "a", 1));
	assert_int_equal(-ENOENT, change_note(f, notes_del, NOTE_LAST_VERSION, "a", 1));
	assert_notes(f, NOTE_LAST_VERSION, "a", "2");
	assert_notes(f, NOTE_LAST_VERSION, kept_of(f, longest).folder, "1");
	assert_notes(f, NOTE_UNSHARED, NULL, "1");
}

STORE_TEST(notes_survive_an_import_and_a_restart_but_not_a_cleanup)
{
	struct store_fix *f = *state;

	put_all_kinds(f);
	unpin_up_to(f, 8);
	assert_int_equal(0, change_note(f, notes_put, NOTE_UNSHARED, "photos", 9));
	assert_int_equal(0, import(f, &no_check));
	store_close(f->store);
	store_fix_open(f);
	assert_left(f, "1234", "5678");
	assert_notes(f, NOTE_UNSHARED, NULL, "9");
	assert_int_equal(0, store_clean(f->store));
	assert_left(f, "", "");
	assert_notes(f, NOTE_UNSHARED, NULL, "");
}

/* ---- the history of a name ---- */

/* 0: there is no entry. */
static unsigned number_in(const struct history *h, const struct history_entry *x)
{
	struct cid cid;

	if (!x)
		return 0;
	history_cid(h, x, &cid);
	return number_of(&cid);
}

TEST(the_parts_of_a_sharded_pin_are_not_names)
{
	const struct status_row pinned = { .status = STATUS_PINNED };
	struct history h = { 0 };
	struct pin p;

	make_pin(&p, 1, "large", ORDINARY);
	for (p.type = PIN_TYPE_META; p.type <= PIN_TYPE_SHARD; p.type++) {
		assert_int_equal(0, history_add_pin(&h, &p, &pinned));
		assert_int_equal(1, h.n);
	}
	history_deinit(&h);
	pin_deinit(&p);
}

static void put_stamped(struct store_fix *f, unsigned i)
{
	const struct stamp stamp = { STORED + i, actor_of(ACTOR_EDIT, 4) };
	struct version_vector vector = { 0 };
	struct pin p;

	make_pin(&p, i, "photos", REPLACED);
	assert_int_equal(0, version_vector_restore(&vector, &p.cid, "photos", stamp, "laptop"));
	assert_int_equal(0, version_vector_write(&p, &vector));
	version_vector_deinit(&vector);
	put_pin(f, &p, STATUS_PINNED);
}

/* The number of the stamp that a last version has, or the error. */
static int64_t kept_stamp(struct store_fix *f, unsigned i)
{
	struct store_txn *t = store_fix_read(f);
	struct version_vector vector = { 0 };
	struct cid cid;
	int64_t r;

	store_fix_cid(i, &cid);
	r = notes_read_vector(t, "photos", &cid, &vector);
	if (r == 0)
		r = (int64_t)version_vector_stamp(&vector).number;
	version_vector_deinit(&vector);
	store_read_end(t);
	return r;
}

STORE_TEST(a_kept_version_keeps_its_vector)
{
	put_stamped(*state, 1);
	put(*state, 2, "photos", REPLACED, STATUS_PINNED);
	put_stamped(*state, 3);
	put_stamped(*state, 4);
	unpin_up_to(*state, 2);
	assert_int_equal(0, import(*state, &no_check));
	assert_left(*state, "1234", "");
	assert_int_equal(STORED + 1, kept_stamp(*state, 1));
	assert_int_equal(-ENOENT, kept_stamp(*state, 2));
	assert_int_equal(STORED + 3, kept_stamp(*state, 3));
	assert_int_equal(STORED + 4, kept_stamp(*state, 4));
}

/* ---- which pin has the name ---- */

#define ALICE actor_of(ACTOR_EDIT, 4)
#define BOB actor_of(ACTOR_EDIT, 8)

/* A present pin of "photos". It has stamps if it includes an edit of Alice or Bob. */
struct present {
	int64_t timestamp;
	uint64_t alice, bob; /* the numbers of their last edits, or 0 */
	bool suffixed;
};

static void put_present(struct store_fix *f, unsigned i, struct present present)
{
	struct version_vector vector = { 0 };
	struct version_info info;
	struct pin p;

	make_pin(&p, i, "photos", FOLDER);
	p.timestamp = present.timestamp;
	version_info_read(&p, &info);
	info.suffixed = present.suffixed;
	info.stored = present.timestamp;
	assert_int_equal(0, version_info_write(&p, &info));
	if (present.alice || present.bob) {
		const struct stamp alice = { present.alice, ALICE }, bob = { present.bob, BOB };

		assert_int_equal(0, version_vector_restore(&vector, &p.cid, "photos",
							   present.alice ? alice : bob, "laptop"));
		if (present.bob)
			assert_int_equal(0, version_vector_see(&vector, bob, "desktop"));
		assert_int_equal(0, version_vector_write(&p, &vector));
	}
	version_vector_deinit(&vector);
	put_pin(f, &p, STATUS_PIN_ERROR);
}

static int last_edit_of_alice(void *arg, const struct version_vector *vector, uint64_t *ret)
{
	const struct seen_actor *seen = version_vector_find(vector, ALICE);

	*ret = seen ? seen->last.number : 0;
	return 0;
}

static const struct history_viewer alice = { .last_edit = last_edit_of_alice };

static int resolve_photos(struct store_fix *f, const struct history_viewer *viewer,
			  struct resolved *ret)
{
	struct store_txn *t = store_fix_read(f);
	const int r = history_resolve(t, "photos", viewer, ret);

	store_read_end(t);
	return r;
}

static void assert_entries(const char *expected, const struct history *h,
			   const struct history_entry **entries, size_t n)
{
	assert_int_equal(strlen(expected), n);
	for (size_t i = 0; i < n; i++)
		assert_int_equal(expected[i] - '0', number_in(h, entries[i]));
}

/* @present and @heads have one digit for each pin. @shown is 0 if no pin has the plain name. */
static void assert_resolves(struct store_fix *f, const struct history_viewer *viewer,
			    const char *present, const char *heads, unsigned shown)
{
	struct resolved resolved = { 0 };

	assert_int_equal(0, resolve_photos(f, viewer, &resolved));
	assert_entries(present, &resolved.history, resolved.present, resolved.n_present);
	assert_entries(heads, &resolved.history, resolved.heads, resolved.n_heads);
	assert_int_equal(shown, number_in(&resolved.history, resolved.shown));
	resolved_deinit(&resolved);
}

STORE_TEST(the_newest_present_pin_comes_first)
{
	assert_resolves(*state, NULL, "", "", 0);
	put(*state, 1, "photos", REPLACED, STATUS_PINNED);
	put(*state, 9, "photos", REPLACED, STATUS_PINNED);
	unpin_up_to(*state, 1);
	assert_resolves(*state, NULL, "", "", 0);
	put_present(*state, 3, (struct present){ .timestamp = 20 });
	assert_resolves(*state, &alice, "3", "3", 3);
	put_present(*state, 4, (struct present){ .timestamp = 30 });
	put_present(*state, 2, (struct present){ .timestamp = 10 });
	assert_resolves(*state, NULL, "432", "432", 4);
}

STORE_TEST(pins_of_the_same_second_are_ordered_by_cid)
{
	struct resolved resolved = { 0 };
	struct cid previous, cid;

	for (unsigned i = 1; i < NUMBERS; i++)
		put_present(*state, i, (struct present){ .timestamp = 10 });
	assert_int_equal(0, resolve_photos(*state, NULL, &resolved));
	assert_int_equal(NUMBERS - 1, resolved.n_present);
	for (size_t i = 1; i < resolved.n_present; i++) {
		history_cid(&resolved.history, resolved.present[i - 1], &previous);
		history_cid(&resolved.history, resolved.present[i], &cid);
		assert_true(bytes_compare(previous.bytes, previous.len, cid.bytes, cid.len) < 0);
	}
	resolved_deinit(&resolved);
}

STORE_TEST(a_superseded_pin_is_no_head_even_if_it_is_newer)
{
	put_present(*state, 1, (struct present){ .timestamp = 30, .alice = 5 });
	put_present(*state, 2, (struct present){ .timestamp = 20, .alice = 5, .bob = 6 });
	put_present(*state, 3, (struct present){ .timestamp = 10 });
	assert_resolves(*state, NULL, "123", "23", 2);
	assert_resolves(*state, &alice, "123", "23", 2);
}

STORE_TEST(only_a_viewer_prefers_its_last_edit)
{
	put_present(*state, 1, (struct present){ .timestamp = 30, .alice = 5, .bob = 6 });
	put_present(*state, 2, (struct present){ .timestamp = 20 });
	put_present(*state, 3, (struct present){ .timestamp = 10, .alice = 7 });
	assert_resolves(*state, NULL, "123", "123", 1);
	assert_resolves(*state, &alice, "123", "312", 3);
}

STORE_TEST(the_newest_head_keeps_the_name_if_it_has_no_stamps)
{
	put_present(*state, 1, (struct present){ .timestamp = 20 });
	put_present(*state, 2, (struct present){ .timestamp = 10, .alice = 7 });
	assert_resolves(*state, &alice, "12", "12", 1);
}

STORE_TEST(a_suffixed_pin_never_has_the_plain_name)
{
	put_present(*state, 1, (struct present){ .timestamp = 10, .alice = 7, .suffixed = true });
	assert_resolves(*state, &alice, "1", "1", 0);
	put_present(*state, 2, (struct present){ .timestamp = 20, .bob = 6 });
	assert_resolves(*state, &alice, "21", "21", 2);
}

STORE_TEST(only_the_newest_pins_are_compared)
{
	struct resolved resolved = { 0 };

	for (unsigned i = 1; i <= HISTORY_COMPARED_MAX + 2; i++)
		put_present(*state, i, (struct present){ .timestamp = i, .alice = i });
	assert_int_equal(0, resolve_photos(*state, &alice, &resolved));
	assert_int_equal(3, resolved.n_heads);
	assert_int_equal(HISTORY_COMPARED_MAX + 2, resolved.shown->timestamp);
	resolved_deinit(&resolved);
}

static int fail_to_read(void *arg, const struct version_vector *vector, uint64_t *ret)
{
	return -EIO;
}

STORE_TEST(an_error_of_the_viewer_leaves_an_empty_result)
{
	const struct history_viewer broken = { .last_edit = fail_to_read };
	struct resolved resolved = { 0 };

	put_present(*state, 1, (struct present){ .timestamp = 10, .alice = 7 });
	assert_int_equal(0, resolve_photos(*state, &broken, &resolved));
	put_present(*state, 2, (struct present){ .timestamp = 20, .bob = 6 });
	assert_int_equal(-EIO, resolve_photos(*state, &broken, &resolved));
	assert_int_equal(0, resolved.n_heads);
	assert_null(resolved.shown);
}
