/* Tests which version stands in for a present one, and how long a last version stays. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "store/holes.h"
#include "store/versions/last_versions.h"
#include "tests/unit/store/records_fixture.h"

#define ALICE actor_of(ACTOR_EDIT, 4)
#define BOB actor_of(ACTOR_EDIT, 8)

#define PRESENT HISTORY_PRESENT
#define EARLIER HISTORY_EARLIER
#define LAST HISTORY_LAST_VERSION

enum copy {
	NONE,
	PROBABLE,
	WHOLE,
	REMOTE,
	AWAITED,
	USABLE,
};

struct version {
	enum history_state state;
	enum copy copy;
	const char *holes;   /* one letter for each hole of a partial copy */
	uint64_t alice, bob; /* the numbers of their last edits, or 0 */
	const char *name;    /* The default is "photos". */
	int64_t stored;      /* The default is the number of the version. */
	int64_t borrowed;
	unsigned update; /* the number of the version in pin_update, or 0 */
	bool is_removed, is_suffixed, is_foreign;
};

static void put_holes(struct store_txn *t, const struct cid *cid, const struct version *version)
{
	const struct partial_copy copy = { .cid = *cid,
					   .n_holes = strlen(version->holes),
					   .has_root = true,
					   .is_surveyed = true };
	struct buf list = BUF_INIT(0);
	struct cid block;

	for (const char *letter = version->holes; *letter; letter++) {
		block = fix_cid((unsigned)*letter);
		assert_int_equal(0,
				 holes_append(&list, &(struct hole){ block.bytes, block.len, "" }));
	}
	assert_int_equal(0, holes_put(t, &copy, &list, &(struct buf){ 0 }));
	assert_int_equal(0, checks_put(t, cid, &(struct check_record){ .is_doubted = true }));
	for (const char *letter = version->holes; version->copy == USABLE && *letter; letter++) {
		block = fix_cid((unsigned)*letter);
		assert_int_equal(
		    0, holes_set_facts(t, &block, &(struct hole_facts){ .is_lost = true }));
	}
	assert_int_equal(version->copy == USABLE, holes_review(t, cid));
	buf_deinit(&list);
}

static void make_pin(unsigned number, const struct version *version, struct pin *ret)
{
	const struct stamp alice = { version->alice, ALICE }, bob = { version->bob, BOB };
	const enum version_end end = version->is_removed ? VERSION_REMOVED : VERSION_REPLACED;
	const char *name = version->name ? version->name : "photos";
	struct version_vector vector = { 0 };
	struct version_info info;

	fix_make(PIN(number, name, .is_foreign = version->is_foreign,
		     .end = version->state == PRESENT ? VERSION_PRESENT : end),
		 ret);
	if (version->update)
		ret->pin_update = fix_cid(version->update);
	version_info_read(ret, &info);
	info.stored = ret->timestamp = version->stored ? version->stored : number;
	info.borrowed = version->name ? info.stored : version->borrowed;
	info.suffixed = version->is_suffixed;
	assert_int_equal(0, version_info_write(ret, &info));
	if (!version->alice && !version->bob)
		return;
	assert_int_equal(0, version_vector_restore(&vector, &ret->cid, name,
						   version->alice ? alice : bob, "laptop"));
	if (version->bob)
		assert_int_equal(0, version_vector_see(&vector, bob, "desktop"));
	assert_int_equal(0, version_vector_write(ret, &vector));
	version_vector_deinit(&vector);
}

static void put_version(struct store_fix *f, unsigned number, struct version version)
{
	struct status_row status = { .status = STATUS_PIN_ERROR,
				     .was_pinned = version.copy == PROBABLE };
	struct store_txn *t = store_fix_write(f);
	struct pin pin;

	if (version.copy == WHOLE || version.copy == REMOTE)
		status.status = version.copy == WHOLE ? STATUS_PINNED : STATUS_REMOTE;
	make_pin(number, &version, &pin);
	assert_int_equal(0, status_put(t, store_fix_set(t, &pin, RANK_LATE), &status));
	if (version.holes)
		put_holes(t, &pin.cid, &version);
	if (version.state == LAST)
		store_fix_unset(t, &pin.cid);
	assert_int_equal(0, store_commit(t));
	pin_deinit(&pin);
}

#define put(f, number, ...) put_version(f, number, (struct version){ __VA_ARGS__ })

static int last_edit_of_alice(void *arg, const struct version_vector *vector, uint64_t *ret)
{
	const struct seen_actor *seen = version_vector_find(vector, ALICE);

	*ret = seen ? seen->last.number : 0;
	return 0;
}

/* Returns the number of Alice's fallback, or 0. */
static unsigned fallback_of(struct store_fix *f, unsigned present)
{
	static const struct history_viewer alice = { .last_edit = last_edit_of_alice };
	const struct cid cid = fix_cid(present);
	struct store_txn *t = store_fix_read(f);
	struct substitute found;
	const int r = last_versions_find_fallback(t, &cid, &alice, &found);

	store_read_end(t);
	assert_true(r == 0 || r == -ENOENT);
	return r == 0 ? fix_number(&found.cid) : 0;
}

static int list_all_pins(void *txn, const struct version_vector *vector, struct buf *ret)
{
	struct pin_row row = { .serial = 0 };

	while (pinset_first_after(txn, row.serial, &row) == 0)
		assert_int_equal(0, buf_append(ret, &row.serial, sizeof(row.serial)));
	return 0;
}

static enum last_fate fate_during_move(struct store_fix *f, unsigned number, int64_t awaited_move)
{
	struct store_txn *t = store_fix_read(f);
	const struct last_context context = { { awaited_move }, list_all_pins, t };
	const struct cid cid = fix_cid(number);
	struct history history = { 0 };
	struct last_verdict verdict;
	struct note note;

	assert_int_equal(0, notes_find_last_version(t, &cid, &note));
	assert_int_equal(0, history_read(t, note.folder, &history));
	assert_int_equal(0, last_versions_judge(t, &note, &history, &context, &verdict));
	history_deinit(&history);
	store_read_end(t);
	return verdict.fate;
}

static enum last_fate fate_of(struct store_fix *f, unsigned number)
{
	return fate_during_move(f, number, 0);
}

/* ---- versions without stamps ---- */

RECORDS_TEST(a_holder_shows_its_last_complete_version_until_it_has_a_later_one)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, NONE);
	put(f, 3, EARLIER, WHOLE, .name = "other");
	assert_int_equal(1, fallback_of(f, 2));
	put(f, 1, LAST, WHOLE);
	assert_int_equal(1, fallback_of(f, 2));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	put(f, 2, PRESENT, WHOLE);
	assert_int_equal(0, fallback_of(f, 2));
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
}

RECORDS_TEST(the_fallback_is_the_last_version_that_is_here)
{
	put(f, 5, PRESENT, NONE);
	put(f, 4, EARLIER, NONE);
	assert_int_equal(0, fallback_of(f, 5));
	put(f, 2, LAST, WHOLE);
	put(f, 1, EARLIER, WHOLE);
	assert_int_equal(2, fallback_of(f, 5));
	put(f, 3, EARLIER, PROBABLE);
	assert_int_equal(3, fallback_of(f, 5));
}

RECORDS_TEST(what_a_name_had_before_its_removal_does_not_return)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, EARLIER, NONE, .is_removed = true);
	put(f, 4, PRESENT, NONE);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 2, EARLIER, WHOLE, .is_removed = true);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 3, EARLIER, WHOLE);
	assert_int_equal(3, fallback_of(f, 4));
}

RECORDS_TEST(a_pin_of_another_program_with_the_same_name_is_no_version)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, PRESENT, WHOLE, .is_foreign = true);
	put(f, 3, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 3));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
}

RECORDS_TEST(a_kept_version_goes_only_for_a_later_one_that_is_known_to_be_complete)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, LAST, WHOLE);
	put(f, 3, EARLIER, PROBABLE);
	put(f, 4, PRESENT, PROBABLE);
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
	assert_int_equal(LAST_KEEP, fate_of(f, 2));
	put(f, 3, EARLIER, WHOLE);
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
}

RECORDS_TEST(a_kept_version_goes_if_an_older_one_is_present_again_and_complete)
{
	put(f, 2, LAST, WHOLE);
	put(f, 1, PRESENT, WHOLE);
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
}

RECORDS_TEST(one_of_two_kept_versions_of_the_same_second_stays_and_is_shown)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, LAST, WHOLE, .stored = 1);
	put(f, 3, PRESENT, NONE);
	assert_int_not_equal(fate_of(f, 1), fate_of(f, 2));
	assert_int_equal(LAST_KEEP, fate_of(f, fallback_of(f, 3)));
}

RECORDS_TEST(a_kept_version_ends_with_its_name)
{
	put(f, 2, LAST, WHOLE);
	put(f, 3, EARLIER, NONE);
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
	put(f, 1, PRESENT, NONE, .is_suffixed = true);
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
}

RECORDS_TEST(a_note_ends_when_its_version_is_complete_in_the_pinset_again)
{
	put(f, 1, LAST, WHOLE);
	put(f, 1, EARLIER, NONE);
	put(f, 2, PRESENT, NONE);
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	put(f, 1, EARLIER, WHOLE);
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
}

RECORDS_TEST(a_peer_that_is_no_holder_any_more_hands_its_version_over)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, PRESENT, REMOTE);
	assert_int_equal(LAST_HAND_OVER, fate_of(f, 1));
}

RECORDS_TEST(a_former_holder_falls_back_only_to_the_version_directly_before_the_present_one)
{
	put(f, 1, EARLIER, REMOTE);
	put(f, 2, EARLIER, WHOLE);
	put(f, 4, PRESENT, REMOTE, .update = 2);
	assert_int_equal(2, fallback_of(f, 4));
	put(f, 3, EARLIER, REMOTE, .update = 2);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 4, PRESENT, REMOTE, .bob = 4, .update = 2);
	assert_int_equal(0, fallback_of(f, 4));
	put(f, 4, PRESENT, NONE, .update = 2);
	assert_int_equal(2, fallback_of(f, 4));
}

/* ---- merges ---- */

RECORDS_TEST(a_former_holder_falls_back_to_a_side_of_a_merge_but_no_further)
{
	put(f, 1, EARLIER, WHOLE, .alice = 5, .bob = 1);
	put(f, 2, EARLIER, REMOTE, .alice = 2, .bob = 6);
	put(f, 4, PRESENT, REMOTE, .alice = 5, .bob = 7, .update = 1);
	assert_int_equal(1, fallback_of(f, 4));
	put(f, 3, EARLIER, REMOTE, .alice = 5, .bob = 6, .update = 1);
	assert_int_equal(0, fallback_of(f, 4));
}

RECORDS_TEST(a_peer_never_shows_less_than_it_has_saved)
{
	put(f, 1, PRESENT, WHOLE, .alice = 7);
	put(f, 2, LAST, WHOLE, .alice = 5, .bob = 8);
	put(f, 4, PRESENT, NONE, .alice = 7, .bob = 9);
	assert_int_equal(1, fallback_of(f, 4));
	fix_remove(f, 1);
	assert_int_equal(1, fallback_of(f, 4));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	assert_int_equal(LAST_KEEP, fate_of(f, 2));
	put(f, 3, PRESENT, WHOLE, .alice = 7, .bob = 8);
	assert_int_equal(3, fallback_of(f, 4));
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
}

RECORDS_TEST(an_own_incomplete_version_comes_before_a_complete_one_without_its_edit)
{
	put(f, 1, EARLIER, WHOLE, .alice = 5);
	put(f, 2, PRESENT, NONE, .alice = 7);
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 3, PRESENT, NONE, .alice = 7, .bob = 8);
	put(f, 4, PRESENT, NONE, .alice = 7, .bob = 9);
	assert_int_equal(2, fallback_of(f, 4));
	fix_remove(f, 2);
	assert_int_equal(0, fallback_of(f, 4));
}

RECORDS_TEST(an_own_edit_that_the_shown_version_lacks_is_no_reason_to_keep_or_show_it)
{
	put(f, 1, LAST, WHOLE, .alice = 7);
	put(f, 2, LAST, WHOLE, .alice = 5, .bob = 8);
	put(f, 3, PRESENT, NONE, .alice = 5, .bob = 9);
	assert_int_equal(2, fallback_of(f, 3));
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
}

/* ---- holes ---- */

RECORDS_TEST(each_new_hole_keeps_one_version)
{
	put(f, 1, LAST, WHOLE, .bob = 1);
	put(f, 2, LAST, USABLE, "a", .bob = 2);
	put(f, 3, LAST, USABLE, "a", .bob = 3);
	put(f, 4, LAST, USABLE, "ab", .bob = 4);
	put(f, 5, PRESENT, USABLE, "b", .bob = 5);
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
	assert_int_equal(LAST_KEEP, fate_of(f, 3));
	assert_int_equal(LAST_UNPIN, fate_of(f, 4));
	put(f, 5, PRESENT, WHOLE, .bob = 5);
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
	assert_int_equal(LAST_UNPIN, fate_of(f, 3));
}

RECORDS_TEST(a_usable_version_is_shown_and_can_be_a_fallback)
{
	put(f, 1, EARLIER, WHOLE);
	put(f, 2, PRESENT, USABLE, "a");
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 3, PRESENT, AWAITED, "ab");
	assert_int_equal(2, fallback_of(f, 3));
}

RECORDS_TEST(a_copy_that_is_not_usable_is_kept_but_not_shown)
{
	put(f, 1, LAST, WHOLE);
	put(f, 2, LAST, AWAITED, "a");
	put(f, 3, PRESENT, NONE);
	assert_int_equal(1, fallback_of(f, 3));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	assert_int_equal(LAST_KEEP, fate_of(f, 2));
	put(f, 3, PRESENT, AWAITED, "a");
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
}

RECORDS_TEST(a_kept_version_that_may_be_damaged_replaces_no_other)
{
	const struct cid cid = fix_cid(2);
	struct store_txn *t;

	put(f, 1, LAST, WHOLE);
	put(f, 2, LAST, WHOLE);
	put(f, 3, PRESENT, USABLE, "a");
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
	t = store_fix_write(f);
	assert_int_equal(0, checks_put(t, &cid, &(struct check_record){ .damaged_ns = 1 }));
	assert_int_equal(0, store_commit(t));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	assert_int_equal(LAST_KEEP, fate_of(f, 2));
}

/* Gives the copy @number one hole more than it lists. The list repeats the block @letter. */
static void cut_list(struct store_txn *t, unsigned number, char letter)
{
	const struct cid cid = fix_cid(number), block = fix_cid((unsigned)letter);
	struct buf list = BUF_INIT(0);
	struct partial_copy copy;

	assert_int_equal(0, holes_get_copy(t, &cid, &copy));
	copy.n_holes = HOLES_MAX + 1;
	for (unsigned i = 0; i < HOLES_MAX; i++)
		holes_append(&list, &(struct hole){ block.bytes, block.len, "" });
	assert_int_equal(0, holes_put(t, &copy, &list, &(struct buf){ 0 }));
	buf_deinit(&list);
}

RECORDS_TEST(a_copy_with_unlisted_holes_is_usable_but_replaces_no_other)
{
	const struct cid kept = fix_cid(1), present = fix_cid(2), block = fix_cid('a');
	struct hole_summary holes;
	struct partial_copy copy;
	struct store_txn *t;

	put(f, 1, LAST, AWAITED, "a");
	put(f, 2, PRESENT, AWAITED, "a");
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
	t = store_fix_write(f);
	cut_list(t, 2, 'a');
	assert_int_equal(0, holes_review(t, &present));
	assert_int_equal(0,
			 holes_set_facts(t, &block, &(struct hole_facts){ .was_present = true }));
	assert_int_equal(1, holes_review(t, &present));
	holes = holes_sum_up(t, &present);
	/* Neither the numbers nor the lists show that the kept version has more. */
	assert_int_equal(0, holes_get_copy(t, &kept, &copy));
	copy.n_holes = HOLES_MAX + 1;
	assert_int_equal(0, holes_update(t, &copy));
	assert_int_equal(0, store_commit(t));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	/* A move into the copy stays awaited, so its source is kept too. */
	assert_true(holes.has_unfetched);
}

/* ---- names ---- */

RECORDS_TEST(an_import_that_undoes_a_move_keeps_one_version_of_the_destination)
{
	put(f, 1, LAST, WHOLE, .bob = 1, .borrowed = 1);
	put(f, 2, LAST, WHOLE, .bob = 2, .borrowed = 1);
	put(f, 3, PRESENT, WHOLE, .bob = 3);
	assert_int_equal(LAST_UNPIN, fate_during_move(f, 1, 3));
	assert_int_equal(LAST_KEEP, fate_during_move(f, 2, 3));
	assert_int_equal(LAST_UNPIN, fate_of(f, 2));
}

RECORDS_TEST(a_kept_version_follows_its_folder_to_another_name)
{
	put(f, 1, PRESENT, WHOLE, .alice = 1);
	put(f, 2, PRESENT, NONE, .alice = 1, .bob = 2, .name = "pictures");
	assert_int_equal(0, fallback_of(f, 2));
	put(f, 1, EARLIER, WHOLE, .alice = 1);
	assert_int_equal(1, fallback_of(f, 2));
	fix_remove(f, 1);
	assert_int_equal(1, fallback_of(f, 2));
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
	put(f, 2, PRESENT, REMOTE, .alice = 1, .bob = 2, .name = "pictures");
	assert_int_equal(LAST_HAND_OVER, fate_of(f, 1));
	put(f, 2, PRESENT, WHOLE, .alice = 1, .bob = 2, .name = "pictures");
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
}

RECORDS_TEST(a_new_folder_with_the_former_name_neither_shows_nor_ends_a_kept_version)
{
	put(f, 1, LAST, WHOLE, .alice = 1);
	put(f, 3, PRESENT, NONE, .bob = 3);
	assert_int_equal(0, fallback_of(f, 3));
	put(f, 3, PRESENT, WHOLE, .bob = 3);
	assert_int_equal(LAST_KEEP, fate_during_move(f, 1, 2));
	assert_int_equal(LAST_UNPIN, fate_of(f, 1));
	put(f, 2, PRESENT, NONE, .alice = 2, .name = "pictures");
	assert_int_equal(LAST_KEEP, fate_of(f, 1));
}
