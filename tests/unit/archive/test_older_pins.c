#include "tests/lib/unit.h"

#include <stdio.h>
#include <unistd.h>

#include "archive/disk/older_pins.h"
#include "archive/disk/packs_internal.h"
#include "tests/unit/archive/archive_fixture.h"
#include "util/container.h"

#define RECURSIVE ",\"max_depth\":-1"
#define EXPIRED RECURSIVE ",\"expire_at\":\"2027-01-03T01:00:00Z\""
#define EXPIRING RECURSIVE ",\"expire_at\":\"2027-01-03T03:00:00Z\""
#define EARLIER EXPIRING ",\"metadata\":{\"replaced\":\"2027-01-03T01:00:00Z\"}"

/* A search, in a cluster that has the pins of the fixture's dump. */
struct search {
	struct fixture *f;
	int error;          /* Unless it is 0, each question fails with it. */
	unsigned cancel_at; /* The question with this number cancels the job. */
	unsigned n_questions;
	struct older_pins found;
	char named[512], unnamed[512], unread[NAME_MAX + 1]; /* @found as texts */
};

/* Returns whether the line of a present pin has @member. */
static int ask(struct search *search, const char *member)
{
	const struct buf *dump = &search->f->dump;
	const char *at = memmem(dump->data, dump->len, member, strlen(member));

	if (++search->n_questions == search->cancel_at)
		archive_job_cancel(search->f->job, &(struct err){ .code = -EINTR, .msg = "stop" });
	if (search->error < 0 || !at)
		return search->error;
	return !memmem(at, strcspn(at, "\n"), "replaced", strlen("replaced"));
}

static int has_pin(void *search, const struct cid *cid)
{
	return ask(search, cid_text(cid).s);
}

static int has_name(void *search, const struct pin_text *name)
{
	char member[128];

	snprintf(member, sizeof(member), "\"name\":\"%.*s\"", (int)name->n, name->p);
	return ask(search, member);
}

/* Writes "NAME@MINUTE ..." with the minute of each snapshot, or its name if it was renamed. */
static void describe(const struct older_list *list, char *out, size_t cap)
{
	for (size_t i = 0, at = 0; i < list->n && i < OLDER_PINS_LISTED; i++, at = strlen(out)) {
		const struct older_pin *pin = &list->first[i];
		const int64_t time = archive_folder_time_of(pin->snapshot);

		if (time == 0)
			snprintf(out + at, cap - at, "%s@%s ", pin->name, pin->snapshot);
		else
			snprintf(out + at, cap - at, "%s@%d ", pin->name,
				 (int)((time - FIXTURE_START) / 60));
	}
}

static int run(struct search *search)
{
	const struct older_pins_cluster cluster = { has_pin, has_name, search, FIXTURE_START };
	struct fixture *f = search->f;
	struct archive_snapshot snapshot;
	struct archive_folder folder;
	struct block_row *row;
	int r;

	assert_int_equal(0, fixture_begin(f, ARCHIVE_RESTORE, NULL));
	assert_int_equal(0, archive_folder_open(&folder, f->job, NULL));
	assert_int_equal(0, archive_snapshot_open_chosen(&snapshot, &folder, NULL));
	/* The delivery of a restore leaves marks behind. */
	for (size_t i = 0; (row = block_table_at(&folder.packs->table, i)); i++)
		row->marks = (uint8_t) ~(PACK_MARK_COMMAND - 1);
	r = older_pins_find(&snapshot, &cluster, &search->found, &f->error);
	describe(&search->found.named, search->named, sizeof(search->named));
	describe(&search->found.unnamed, search->unnamed, sizeof(search->unnamed));
	if (search->found.unread)
		snprintf(search->unread, sizeof(search->unread), "%s", search->found.unread);
	archive_snapshot_close(&snapshot);
	archive_folder_close(&folder);
	return r;
}

static struct search search_in(struct fixture *f)
{
	struct search search = { .f = f };

	assert_int_equal(0, run(&search));
	return search;
}

static struct model_block *pin(struct fixture *f, const char *name)
{
	return model_pin(f, model_leaf(f, 20), name);
}

static void repin(struct fixture *f, const struct model_block *block, const char *name,
		  const char *members)
{
	model_unpin(f, block);
	model_pin_with(f, &block->cid, name, members);
}

/* Replaces all pins by a new one, and saves. */
static struct path save_only(struct fixture *f, const char *name)
{
	buf_reset(&f->dump);
	pin(f, name);
	return fixture_save(f);
}

ARCHIVE_TEST(a_lost_name_is_found_once_in_the_newest_snapshot_that_has_it)
{
	const struct model_block *last;
	struct search search;

	pin(f, "letters");
	pin(f, "a/b");
	fixture_save(f);
	buf_reset(&f->dump);
	last = pin(f, "a/b");
	fixture_save(f);
	save_only(f, "kept");
	search = search_in(f);
	assert_string_equal("a%2Fb@1 letters@0 ", search.named);
	assert_true(cid_equal(&last->cid, &search.found.named.first[0].cid));
	assert_string_equal("", search.unnamed);
	assert_string_equal("", search.unread);
}

ARCHIVE_TEST(a_folder_that_is_only_an_earlier_version_is_lacking_but_an_earlier_version_is_not)
{
	const struct model_block *removed = pin(f, "removed");

	model_pin_with(f, &model_leaf(f, 20)->cid, "removed before", EARLIER);
	fixture_save(f);
	buf_reset(&f->dump);
	model_pin_with(f, &removed->cid, "removed", EARLIER);
	fixture_save(f);
	assert_string_equal("removed@0 ", search_in(f).named);
}

ARCHIVE_TEST(a_name_that_was_changed_renamed_or_made_again_is_not_lacking)
{
	const struct model_block *renamed, *unnamed;

	pin(f, "changed");
	pin(f, "renamed");
	pin(f, "made again");
	fixture_save(f);
	buf_reset(&f->dump);
	renamed = pin(f, "renamed");
	unnamed = pin(f, "");
	fixture_save(f);
	model_unpin(f, unnamed);
	repin(f, renamed, "new name", RECURSIVE);
	pin(f, "changed");
	fixture_save(f);
	pin(f, "made again");
	model_pin_with(f, &unnamed->cid, "", RECURSIVE);
	assert_string_equal("", search_in(f).named);
	assert_string_equal("", search_in(f).unnamed);
}

ARCHIVE_TEST(a_name_of_several_pins_is_lacking_if_one_of_them_is)
{
	const struct model_block *renamed = pin(f, "shared");

	pin(f, "shared");
	pin(f, "shared");
	fixture_save(f);
	buf_reset(&f->dump);
	model_pin_with(f, &renamed->cid, "new name", RECURSIVE);
	fixture_save(f);
	assert_string_equal("shared@0 ", search_in(f).named);
}

ARCHIVE_TEST(an_unnamed_pin_counts_once_although_its_line_has_changed)
{
	const struct model_block *block = pin(f, "");
	struct search search;

	fixture_save(f);
	repin(f, block, "", EXPIRING);
	fixture_save(f);
	save_only(f, "");
	search = search_in(f);
	assert_string_equal("@1 ", search.unnamed);
	assert_true(cid_equal(&block->cid, &search.found.unnamed.first[0].cid));
	assert_string_equal("", search.named);
}

ARCHIVE_TEST(an_expired_pin_is_not_lacking_even_if_it_once_had_no_expiry)
{
	const struct model_block *named = pin(f, "named"), *unnamed = pin(f, "");
	struct search search;

	fixture_save(f);
	repin(f, named, "named", EXPIRED);
	fixture_save(f);
	model_unpin(f, named);
	repin(f, unnamed, "", EXPIRED);
	fixture_save(f);
	buf_reset(&f->dump);
	pin(f, "later");
	search = search_in(f);
	assert_int_equal(0, search.found.named.n + search.found.unnamed.n);
}

ARCHIVE_TEST(the_parts_of_a_sharded_pin_do_not_count)
{
	model_pin_with(f, &model_leaf(f, 20)->cid, "large-shard-0", ",\"type\":16,\"max_depth\":1");
	model_pin_with(f, &model_leaf(f, 20)->cid, "large-clusterDAG",
		       ",\"type\":8,\"max_depth\":0");
	model_pin_with(f, &model_leaf(f, 20)->cid, "large", ",\"type\":4");
	fixture_save(f);
	save_only(f, "kept");
	assert_string_equal("large@0 ", search_in(f).named);
}

ARCHIVE_TEST(a_renamed_snapshot_has_the_time_of_its_dump)
{
	struct path renamed;

	save_only(f, "lost");
	renamed = save_only(f, "lost");
	save_only(f, "kept");
	assert_int_equal(0, rename(renamed.s, path_in(f->folder.s, "mine.car").s));
	assert_string_equal("lost@mine.car ", search_in(f).named);
}

ARCHIVE_TEST(an_unreadable_snapshot_is_named_and_hides_nothing_in_the_others)
{
	struct path snapshot;
	struct search search;

	save_only(f, "first");
	snapshot = save_only(f, "second");
	save_only(f, "kept");
	assert_int_equal(0, truncate(snapshot.s, 10));
	search = search_in(f);
	assert_string_equal("first@0 ", search.named);
	assert_string_equal(strrchr(snapshot.s, '/') + 1, search.unread);
	assert_int_equal(0, archive_job_broken(f->job));
}

/* Damages the page that has the line of the pin @name. */
static void rot_page(struct fixture *f, const char *name)
{
	struct buf member = BUF_INIT(0);

	assert_int_equal(0, buf_printf(&member, "\"name\":\"%s\"", name));
	fixture_rot(f, &member);
	buf_deinit(&member);
}

static void pin_many(struct fixture *f, unsigned n)
{
	char name[32];

	for (unsigned i = 0; i < n; i++) {
		snprintf(name, sizeof(name), "pin %u", i);
		pin(f, name);
	}
}

ARCHIVE_TEST(a_damaged_page_hides_only_its_own_pins)
{
	struct path snapshot;
	struct search search;

	pin_many(f, 500);
	snapshot = fixture_save(f);
	save_only(f, "kept");
	assert_int_equal(500, search_in(f).found.named.n);
	rot_page(f, "pin 250");
	search = search_in(f);
	assert_in_range(search.found.named.n, 400, 499);
	assert_string_equal(strrchr(snapshot.s, '/') + 1, search.unread);
}

/* Damages a page after the restore has read it, so that a further read would be noticed. */
ARCHIVE_TEST(the_pages_that_a_snapshot_shares_with_the_restored_one_are_not_read)
{
	struct search search = { .f = f };
	const struct older_pins_cluster cluster = { has_pin, has_name, &search, FIXTURE_START };
	const struct model_block *lost;
	struct archive_snapshot snapshot;
	struct archive_folder folder;

	pin_many(f, 2000);
	for (unsigned i = 0; i < 3; i++) {
		lost = pin(f, "lost");
		fixture_save(f);
		model_unpin(f, lost);
	}
	fixture_save(f);
	assert_int_equal(0, fixture_begin(f, ARCHIVE_RESTORE, NULL));
	assert_int_equal(0, archive_folder_open(&folder, f->job, NULL));
	assert_int_equal(0, archive_snapshot_open_chosen(&snapshot, &folder, NULL));
	archive_folder_close(&folder);
	rot_page(f, "pin 1000");
	assert_int_equal(0, archive_folder_open(&folder, f->job, NULL));
	assert_int_equal(0, older_pins_find(&snapshot, &cluster, &search.found, NULL));
	assert_null(search.found.unread);
	assert_int_equal(1, search.found.named.n);
	assert_int_equal(2, search.n_questions);
	archive_snapshot_close(&snapshot);
	archive_folder_close(&folder);
}

ARCHIVE_TEST(only_a_cancellation_fails_the_search)
{
	const struct path snapshot = save_only(f, "lost");
	struct search failing = { .f = f, .error = -EUCLEAN },
		      cancelled = { .f = f, .cancel_at = 1 };

	save_only(f, "kept");
	assert_int_equal(0, run(&failing));
	assert_string_equal("", failing.named);
	assert_string_equal(strrchr(snapshot.s, '/') + 1, failing.unread);
	assert_int_equal(-EINTR, run(&cancelled));
}

/* ---- folders that were renamed or moved ---- */

#define WRITER "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN"
#define FILE_BYTES 1000

static struct model_block *folder_of(struct fixture *f, struct model_block *first,
				     struct model_block *second)
{
	return model_parent(f, CODEC_DAG_PB, (struct model_block *[]){ first, second }, 2);
}

static struct model_block *new_file(struct fixture *f)
{
	return model_leaf(f, FILE_BYTES);
}

/* Pins @block as files/ does, and returns it. */
static struct model_block *pin_folder(struct fixture *f, struct model_block *block,
				      const char *name)
{
	char members[CID_TEXT_MAX + 128];

	snprintf(members, sizeof(members),
		 RECURSIVE ",\"metadata\":{\"pinfs.cid\":\"%s\",\"pinfs.writer\":\"" WRITER "\"}",
		 cid_text(&block->cid).s);
	model_pin_with(f, &block->cid, name, members);
	return block;
}

static struct model_block *new_folder(struct fixture *f, const char *name)
{
	return pin_folder(f, folder_of(f, new_file(f), new_file(f)), name);
}

/* Returns another folder with the two files of @folder, and pins nothing. */
static struct model_block *changed(struct fixture *f, const struct model_block *folder)
{
	return folder_of(f, model_child(f, folder, 0), model_child(f, folder, 1));
}

/* Saves, and removes all pins. */
static struct path save_and_clear(struct fixture *f)
{
	const struct path snapshot = fixture_save(f);

	buf_reset(&f->dump);
	return snapshot;
}

static struct search save_and_search(struct fixture *f)
{
	fixture_save(f);
	return search_in(f);
}

ARCHIVE_TEST(a_folder_that_was_renamed_and_changed_is_not_lacking_but_a_removed_one_beside_it_is)
{
	const struct model_block *photos;
	struct search search;

	new_folder(f, "removed");
	photos = new_folder(f, "photos");
	new_folder(f, "removed too");
	save_and_clear(f);
	pin_folder(f, changed(f, photos), "pictures");
	search = save_and_search(f);
	assert_string_equal("removed@0 removed too@0 ", search.named);
	assert_string_equal("", search.unread);
}

ARCHIVE_TEST(a_folder_that_was_moved_into_another_or_split_is_not_lacking)
{
	struct model_block *moved = new_folder(f, "moved"), *split = new_folder(f, "split");

	save_and_clear(f);
	pin_folder(f, folder_of(f, moved, model_child(f, split, 0)), "home");
	pin_folder(f, folder_of(f, new_file(f), model_child(f, split, 1)), "work");
	assert_string_equal("", save_and_search(f).named);
}

ARCHIVE_TEST(a_folder_is_lacking_if_less_than_nine_tenths_of_its_bytes_are_restored)
{
	struct model_block *enough = model_leaf(f, 900), *too_little = model_leaf(f, 899);

	pin_folder(f, folder_of(f, enough, model_leaf(f, 100)), "enough");
	pin_folder(f, folder_of(f, too_little, model_leaf(f, 101)), "too little");
	save_and_clear(f);
	pin_folder(f, folder_of(f, enough, too_little), "rest");
	assert_string_equal("too little@0 ", save_and_search(f).named);
}

ARCHIVE_TEST(a_folder_is_lacking_if_only_an_earlier_version_or_an_expired_pin_has_its_content)
{
	const struct model_block *first = new_folder(f, "first"), *second = new_folder(f, "second");

	save_and_clear(f);
	model_pin_with(f, &changed(f, first)->cid, "earlier", EARLIER);
	model_pin_with(f, &changed(f, second)->cid, "expired", EXPIRED);
	assert_string_equal("first@0 second@0 ", save_and_search(f).named);
}

ARCHIVE_TEST(a_pin_that_is_no_folder_of_files_is_lacking_although_its_content_is_restored)
{
	struct model_block *site = model_pin_file(f, "site", 2, FILE_BYTES);

	save_and_clear(f);
	pin_folder(f, folder_of(f, site, new_file(f)), "home");
	assert_string_equal("site@0 ", save_and_search(f).named);
}

ARCHIVE_TEST(a_renamed_folder_does_not_hide_another_pin_with_its_old_name)
{
	const struct model_block *renamed = new_folder(f, "shared");

	pin(f, "shared");
	save_and_clear(f);
	pin_folder(f, changed(f, renamed), "new name");
	assert_string_equal("shared@0 ", save_and_search(f).named);
}

ARCHIVE_TEST(only_32_renamed_folders_are_compared_and_folders_that_have_kept_their_names_are_not)
{
	const struct model_block *folders[2 * (OLDER_PINS_COMPARED + 2)];
	char name[32];

	for (unsigned i = 0; i < ARRAY_LEN(folders); i++) {
		snprintf(name, sizeof(name), "old %u", i);
		folders[i] = new_folder(f, name);
	}
	save_and_clear(f);
	for (unsigned i = 0; i < ARRAY_LEN(folders); i++) {
		snprintf(name, sizeof(name), "%s %u", i % 2 ? "new" : "old", i);
		pin_folder(f, changed(f, folders[i]), name);
	}
	assert_string_equal("old 65@0 old 67@0 ", save_and_search(f).named);
}

ARCHIVE_TEST(a_renamed_folder_is_lacking_if_damage_hides_a_part_of_its_old_content)
{
	struct model_block *kept = new_file(f), *hidden = folder_of(f, new_file(f), new_file(f));

	pin_folder(f, folder_of(f, kept, hidden), "photos");
	save_and_clear(f);
	pin_folder(f, folder_of(f, kept, new_file(f)), "pictures");
	fixture_save(f);
	fixture_rot(f, &hidden->data);
	assert_string_equal("photos@0 ", search_in(f).named);
}

ARCHIVE_TEST(a_cancellation_ends_the_comparison_of_a_renamed_folder)
{
	const struct model_block *photos = new_folder(f, "photos");
	const struct path snapshot = save_and_clear(f);
	struct search search = { .f = f, .cancel_at = 2 };

	pin_folder(f, changed(f, photos), "pictures");
	fixture_save(f);
	assert_int_equal(-EINTR, run(&search));
	/* As after any other error, the folder does not count as restored. */
	assert_string_equal("photos@0 ", search.named);
	assert_string_equal(strrchr(snapshot.s, '/') + 1, search.unread);
}
