/* Tests how long a last version stays, and that it can be shown meanwhile. */
#include "tests/lib/unit.h"

#include "folders/versions/last_fate.h"
#include "tests/unit/content/fallback_fixture.h"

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
	assert_int_equal(0, last_fate_judge(t, &note, &history, &context, &verdict));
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

/* ---- merges ---- */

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
