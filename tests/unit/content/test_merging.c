/* Two overlays change one folder, and their versions are merged. The rules for an entry are in
 * tests/sim/test_merge_sim.c; these tests are about names, costs and the steps of a version. */
#include "tests/lib/unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "content/overlay/stamping.h"
#include "tests/unit/content/merging_fixture.h"
#include "types/unixfs_names.h"
#include "util/order.h"

#define DEPTH 300
#define TIME "2027-01-15T08-00-00Z" /* at which peer_start sets the clock */

/* ---- invariants ---- */

static long violated_invariant(const struct stamping *stamping, const struct version_vector *heads,
			       const struct buf *results)
{
	const char *violation = merge_check_invariants(stamping, heads, 2, results);

	return violation ? strtol(violation, NULL, 10) : 0;
}

/* The check reports the first violation, so the invariants are broken from the last to the first.
 */
static void break_each_invariant(struct stamping *stamping, struct version_vector *heads,
				 struct buf *results)
{
	const struct stamp unknown_edit = { 1, actor_of(ACTOR_EDIT, 400) };
	const struct stamp lost_edit = { 1, actor_of(ACTOR_EDIT, 800) };
	struct merged copy = { 0 };
	struct version_vector *result;

	assert_int_equal(0, version_vector_copy(&copy.vector, &heads[0]));
	assert_int_equal(0, buf_append(results, &copy, sizeof(copy)));
	assert_int_equal(5, violated_invariant(stamping, heads, results));

	result = &((struct merged *)(void *)results->data)->vector;
	cid_copy(&result->cid, &heads[0].cid); /* its new file has the stamp of the edit */
	assert_int_equal(4, violated_invariant(stamping, heads, results));

	stamping->stamp.number++;
	assert_int_equal(3, violated_invariant(stamping, heads, results));

	assert_int_equal(0, version_vector_see(result, unknown_edit, ""));
	assert_int_equal(2, violated_invariant(stamping, heads, results));

	assert_int_equal(0, version_vector_see(&heads[0], lost_edit, ""));
	assert_int_equal(1, violated_invariant(stamping, heads, results));
}

MERGE_TEST(each_violated_invariant_of_a_merge_is_detected)
{
	store_site(1);
	write_file(here, top(here, "site"), "ours", "here");
	write_file(there, top(there, "site"), "theirs", "there");
	break_merge = break_each_invariant;
	store_both_and_merge();
}

/* ---- costs ---- */

MERGE_TEST(a_merge_reads_only_the_shards_of_the_changes_and_no_file)
{
	struct heads cost;

	store_site(5000);
	write_file(here, top(here, "site"), "7", "here");
	write_file(there, top(there, "site"), "new", "there");
	assert_int_equal(0, overlay_remove(there, top(there, "site"), "8", false));
	cost = store_both_and_merge();
	assert_int_equal(0, cost.files_read);
	assert_in_range(cost.folders_read, 2, 40); /* the folder has more than 400 blocks */
	assert_file(top(here, "site"), "7", "here");
	assert_file(top(here, "site"), "new", "there");
	assert_int_equal(-ENOENT, overlay_remove(here, top(here, "site"), "8", false));
}

MERGE_TEST(a_large_folder_that_is_moved_or_changed_keeps_its_other_blocks)
{
	uint64_t other;

	store_site(5000);
	other = make_folder(here, OVERLAY_ROOT, "other");
	peer_store();
	assert_int_equal(0, overlay_rename(here, OVERLAY_ROOT, "site", other, "moved", 0));
	assert_in_range(peer_store().put, 1, 2);
	write_file(here, peer_node(here, other, "moved")->number, "7", "changed");
	assert_in_range(peer_store().put, 3, 6);
}

MERGE_TEST(changes_at_the_end_of_a_long_path_are_merged)
{
	struct overlay *const both[] = { here, there };
	uint64_t folder = make_folder(here, OVERLAY_ROOT, "a");

	for (unsigned i = 2; i < DEPTH; i++)
		folder = make_folder(here, folder, "a");
	peer_store();
	for (size_t k = 0; k < 2; k++) {
		uint64_t at = OVERLAY_ROOT;

		for (unsigned i = 1; i < DEPTH; i++)
			at = peer_node(both[k], at, "a")->number;
		write_file(both[k], at, k ? "there" : "here", "x");
	}
	store_both_and_merge();
	assert_file(folder, "here", "x");
	assert_file(folder, "there", "x");
}

/* ---- conflict copies ---- */

static void write_on_both(const char *name)
{
	write_file(here, top(here, "site"), name, "here");
	write_file(there, top(there, "site"), name, "there");
}

static void set_clock_back(void)
{
	osim.now_ms = (int64_t)1800000000 * 1000;
}

MERGE_TEST(a_conflict_copy_has_host_and_time_before_its_extension)
{
	static const char *const names[][2] = {
		{ "letter.odt", "letter.conflict-here-" TIME ".odt" },
		{ ".profile", ".profile.conflict-here-" TIME },
		{ "Makefile", "Makefile.conflict-here-" TIME },
		{ "1. a sentence, and no type", "1. a sentence, and no type.conflict-here-" TIME },
		{ "app.db", "app.conflict-here-" TIME ".db" },
		{ "travel", "travel.conflict-here-" TIME },
		{ "travel-journal", "travel-journal.conflict-here-" TIME },
	};

	store_site(1);
	set_clock_back();
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		write_on_both(names[i][0]);
	store_both_and_merge();
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		assert_file(top(here, "site"), names[i][0], "there");
		assert_file(top(here, "site"), names[i][1], "here");
	}
}

MERGE_TEST(a_long_name_is_cut_between_characters_and_a_taken_one_gets_a_number)
{
	char stem[NAME_MAX + 1] = "", name[2 * NAME_MAX];

	for (int i = 0; i < 83; i++)
		strcpy(stem + strlen(stem), "\u20ac");
	store_site(1);
	set_clock_back();
	for (int i = 1; i <= 2; i++) {
		snprintf(name, sizeof(name), "%s%d.txt", stem, i);
		write_file(here, top(here, "site"), name, i == 1 ? "first" : "second");
		write_file(there, top(there, "site"), name, "there");
	}
	store_both_and_merge();
	snprintf(name, sizeof(name), "%.216s.conflict-here-" TIME ".txt", stem);
	assert_file(top(here, "site"), name, "first");
	snprintf(name, sizeof(name), "%.213s.conflict-here-" TIME "-2.txt", stem);
	assert_file(top(here, "site"), name, "second");
}

/* ---- databases and repositories ---- */

/* These files have several levels of blocks. */
#define ROWS                                                                                       \
	"........................................................................................" \
	"........"
#define LOG "\x37\x7f\x06\x82" ROWS ROWS
#define JOURNAL "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7" ROWS ROWS

static void assert_missing(uint64_t folder, const char *name)
{
	struct node *node;

	assert_int_equal(-ENOENT, overlay_lookup(here, folder, name, &node));
}

static void store_file(const char *name, const char *text)
{
	write_file(here, top(here, "site"), name, text);
	peer_store();
}

MERGE_TEST(the_header_of_a_journal_makes_a_unit_and_its_name_does_not)
{
	uint64_t site;

	store_site(1);
	store_file("db", "cipher");
	store_file("travel", "old");
	site = top(here, "site");
	write_file(here, site, "db-journal", JOURNAL);
	write_file(here, site, "travel-journal", ROWS ROWS);
	write_file(there, top(there, "site"), "db", "new cipher");
	write_file(there, top(there, "site"), "travel", "new");
	store_both_and_merge();
	assert_file(site, "db", "new cipher");
	assert_missing(site, "db-journal");
	assert_file(site, "travel", "new");
	assert_file(site, "travel-journal", ROWS ROWS);
}

MERGE_TEST(reading_an_encrypted_database_causes_no_conflict)
{
	store_site(1);
	store_file("db", "cipher");
	write_file(here, top(here, "site"), "db-wal", LOG);
	write_file(there, top(there, "site"), "db-wal", "");
	write_file(there, top(there, "site"), "db-shm", "index");
	store_both_and_merge();
	assert_file(top(here, "site"), "db", "cipher");
	assert_file(top(here, "site"), "db-wal", LOG);
	assert_missing(top(here, "site"), "db-shm");
}

MERGE_TEST(databases_that_differ_only_in_their_traces_need_no_copy)
{
	struct heads merged = { .n = 0 };

	store_site(1);
	write_file(here, top(here, "site"), "db-wal", LOG);
	write_file(here, top(here, "site"), "db-shm", "here");
	write_file(there, top(there, "site"), "db-wal", LOG);
	store_both_and_merge();
	osim_each_pin(add_head, &merged);
	assert_int_equal(0, merged.v[0].conflicts.len);
	free_heads(&merged);
}

MERGE_TEST(files_whose_start_cannot_be_read_count_as_a_database)
{
	struct heads merged = { .n = 0 };
	struct buf block = BUF_INIT(0);
	const struct buf *stored;
	struct cid lost;

	store_site(1);
	store_file("db", "unknown");
	node_cid(peer_node(here, top(here, "site"), "db"), &lost);
	stored = osim_block(lost.bytes, lost.len);
	assert_int_equal(0, buf_append(&block, stored->data, stored->len));
	write_file(here, top(here, "site"), "db-journal", "text");
	write_file(there, top(there, "site"), "db", "changed");
	osim_settle(&osim.there);
	osim_lose_block(&lost);
	osim.now_ms += 5000;
	assert_true(osim_attempt(&osim.here));
	osim_add_block(&lost, block.data, block.len);
	merge_heads();
	osim_each_pin(add_head, &merged);
	assert_true(merged.v[0].conflicts.len > 0); /* both sides count as writing "db" */
	free_heads(&merged);
	buf_deinit(&block);
}

/* Writes the file @path, and creates its folders. */
static void write_path(struct overlay *overlay, const char *path, const char *text)
{
	uint64_t folder = top(overlay, "site");
	char name[NAME_MAX + 1];

	for (size_t n; path[n = strcspn(path, "/")]; path += n + 1) {
		struct node *node;

		snprintf(name, sizeof(name), "%.*s", (int)n, path);
		folder = overlay_lookup(overlay, folder, name, &node) == 0
			     ? node->number
			     : make_folder(overlay, folder, name);
	}
	write_file(overlay, folder, path, text);
}

MERGE_TEST(only_what_a_fetch_writes_loses_against_an_earlier_commit)
{
	static const struct {
		const char *repository, *path, *head;
	} cases[] = {
		{ "1.git", "objects/ab/cd", "new" },
		{ "2.git", "refs/remotes/origin/main", "new" },
		{ "3.git", "refs/tags/v/2", "new" },
		{ "4.git", "logs/refs/remotes/main", "new" },
		{ "5.git", "refs/tags/v/1", "old" },
		{ "6.git", "refs/heads/objects", "old" },
		{ "7.git", "logs/refs/heads/a", "old" },
		{ "8.git", "config", "old" },
	};
	char path[64];

	store_site(1);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		snprintf(path, sizeof(path), "%s/refs/tags/v/1", cases[i].repository);
		write_path(here, path, "old");
		snprintf(path, sizeof(path), "%s/HEAD", cases[i].repository);
		write_path(here, path, "old");
	}
	peer_store();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		write_file(here, peer_node(here, top(here, "site"), cases[i].repository)->number,
			   "HEAD", "new");
		snprintf(path, sizeof(path), "%s/%s", cases[i].repository, cases[i].path);
		write_path(there, path, "later");
	}
	store_both_and_merge();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_file(peer_node(here, top(here, "site"), cases[i].repository)->number, "HEAD",
			    cases[i].head);
}

/* ---- names ---- */

MERGE_TEST(a_folder_that_is_renamed_twice_is_merged_with_an_edit_under_its_old_name)
{
	struct cid cid;

	store_site(1);
	write_file(there, top(there, "site"), "new", "there");
	assert_int_equal(0, overlay_rename(here, OVERLAY_ROOT, "site", OVERLAY_ROOT, "tmp", 0));
	assert_int_equal(0, overlay_rename(here, OVERLAY_ROOT, "tmp", OVERLAY_ROOT, "www", 0));
	store_both_and_merge();
	assert_int_equal(0, peer_pins("site", &cid));
	assert_file(top(here, "www"), "0", "0");
	assert_file(top(here, "www"), "new", "there");
}

MERGE_TEST(the_backup_that_an_editor_moves_aside_is_no_rename)
{
	struct heads heads = { .n = 0 };

	write_file(here, OVERLAY_ROOT, "notes", "old");
	peer_store();
	assert_int_equal(0, overlay_rename(here, OVERLAY_ROOT, "notes", OVERLAY_ROOT, "notes~", 0));
	write_file(here, OVERLAY_ROOT, "notes", "new");
	peer_store();
	osim_each_pin(add_head, &heads);
	assert_int_equal(2, heads.n);
	assert_false(version_vector_related(&heads.v[0], &heads.v[1]));
	free_heads(&heads);
}

MERGE_TEST(a_folder_that_is_made_again_does_not_get_its_old_files_from_a_merge)
{
	store_site(1);
	write_file(there, top(there, "site"), "new", "there");
	assert_int_equal(0, overlay_remove(here, top(here, "site"), "0", false));
	assert_int_equal(0, overlay_remove(here, OVERLAY_ROOT, "site", true));
	peer_store();
	write_file(here, make_folder(here, OVERLAY_ROOT, "site"), "fresh", "here");
	store_both_and_merge();
	assert_file(top(here, "site"), "fresh", "here");
	assert_file(top(here, "site"), "new", "there");
	assert_int_equal(-ENOENT, overlay_remove(here, top(here, "site"), "0", false));
}

/* ---- names that Linux cannot hold ---- */

struct odd_name {
	const char *p;
	size_t n;
	char shown[UNIXFS_SHORT_MAX + 1];
	unsigned stored; /* This counts the entries of the present version with the true name. */
};

static struct odd_name odd(const char *p, size_t n)
{
	struct odd_name name = { p, n };

	unixfs_name_shorten(p, n, name.shown);
	return name;
}

/* Adds a folder in which all entries link to @child. */
static struct stored add_odd_folder(const struct odd_name *names, size_t n,
				    const struct stored *child)
{
	struct buf block = BUF_INIT(0);
	struct unixfs_entry entries[8];
	struct stored folder;

	for (size_t i = 0; i < n; i++)
		entries[i] = (struct unixfs_entry){ child->cid.bytes, child->cid.len, names[i].p,
						    names[i].n, child->blocks };
	assert_int_equal(0, unixfs_write_plain(entries, n, NULL, &block));
	peer_add_block(CODEC_DAG_PB, 1, &block, n * child->blocks, &folder);
	buf_deinit(&block);
	return folder;
}

static struct stored add_odd_files(const struct odd_name *names, size_t n)
{
	struct buf block = BUF_INIT(0);
	struct stored file;

	assert_int_equal(0, unixfs_write_leaf("old", 3, NULL, &block));
	peer_add_block(CODEC_DAG_PB, 1, &block, 0, &file);
	buf_deinit(&block);
	return add_odd_folder(names, n, &file);
}

static void count_name(void *arg, const struct unixfs_entry *entry)
{
	struct odd_name *name = arg;

	name->stored += bytes_compare(name->p, name->n, entry->name, entry->name_len) == 0;
}

static unsigned times_stored(struct odd_name name)
{
	struct cid cid;

	assert_int_equal(1, peer_pins("site", &cid));
	osim_each_entry(cid.bytes, cid.len, count_name, &name);
	return name.stored;
}

MERGE_TEST(entries_keep_their_true_names_through_edits_and_merges_in_shards)
{
	static const char zeros[300];
	const struct odd_name names[] = { odd(zeros, sizeof(zeros)), odd("a/b", 3), odd(".", 1),
					  odd("..", 2), odd("a/b", 3) };
	const struct stored site = add_odd_files(names, 5);

	osim_add_pin("site", &site.cid);
	write_file(here, top(here, "site"), names[1].shown, "here");
	assert_int_equal(0, overlay_remove(there, top(there, "site"), names[2].shown, false));
	assert_int_equal(0, overlay_rename(there, top(there, "site"), names[3].shown,
					   top(there, "site"), "moved", 0));
	store_both_and_merge();
	for (size_t i = 0; i < 4; i++)
		assert_int_equal(i < 2, times_stored(names[i]));
	assert_file(top(here, "site"), names[1].shown, "here");
	assert_file(top(here, "site"), "moved", "old");
	write_file(here, top(here, "site"), names[0].shown, "again");
	assert_int_equal(0, overlay_remove(here, top(here, "site"), names[1].shown, false));
	peer_store();
	assert_int_equal(1, times_stored(names[0]));
	assert_int_equal(0, times_stored(names[1]));
	assert_file(top(here, "site"), names[0].shown, "again");
}

MERGE_TEST(the_empty_name_stays_until_its_folder_is_split)
{
	const struct odd_name empty = odd("", 0);
	const struct stored site = add_odd_files(&empty, 1);

	osim_add_pin("site", &site.cid);
	write_file(here, top(here, "site"), "-wal", "here");
	write_file(there, top(there, "site"), empty.shown, "there");
	store_both_and_merge();
	assert_int_equal(1, times_stored(empty));
	assert_file(top(here, "site"), empty.shown, "there");
	for (char name[] = "a"; *name <= 'f'; name[0]++)
		write_file(here, top(here, "site"), name, "here");
	peer_store();
	assert_int_equal(0, times_stored(empty));
	assert_file(top(here, "site"), empty.shown, "there");
}

MERGE_TEST(an_edit_of_the_empty_name_survives_a_merge_with_a_split_folder)
{
	const struct odd_name empty = odd("", 0);
	const struct stored site = add_odd_files(&empty, 1);

	osim_add_pin("site", &site.cid);
	for (char name[] = "a"; *name <= 'f'; name[0]++)
		write_file(here, top(here, "site"), name, "here");
	write_file(there, top(there, "site"), empty.shown, "there");
	store_both_and_merge();
	assert_file(top(here, "site"), empty.shown, "old");
	assert_file(top(here, "site"), "_~0000000000000000~2", "there");
}

MERGE_TEST(a_conflict_is_listed_with_the_names_that_programs_see)
{
	const struct odd_name file = odd("a\0b", 3), folder = odd("c/d", 3);
	const struct stored files = add_odd_files(&file, 1),
			    site = add_odd_folder(&folder, 1, &files);
	struct heads merged = { .n = 0 };
	char path[2 * NAME_MAX];

	osim_add_pin("site", &site.cid);
	write_file(here, peer_node(here, top(here, "site"), folder.shown)->number, file.shown,
		   "here");
	write_file(there, peer_node(there, top(there, "site"), folder.shown)->number, file.shown,
		   "there");
	store_both_and_merge();
	osim_each_pin(add_head, &merged);
	snprintf(path, sizeof(path), "%s/%s.conflict-here-" TIME, folder.shown, file.shown);
	assert_string_equal(path, (const char *)merged.v[0].conflicts.data);
	assert_file(peer_node(here, top(here, "site"), folder.shown)->number, strchr(path, '/') + 1,
		    "here");
	free_heads(&merged);
}

/* ---- the limit of actors ---- */

/* Each start writes a file of its own, so the folder's block exceeds the limit too. */
MERGE_TEST(more_starts_with_edits_than_actors_fit_do_not_end_a_folder)
{
	struct heads last = { .n = 0 };

	here->limits = there->limits = overlay_usual_limits;
	store_site(1);
	for (unsigned i = 0; i < STAMP_ACTORS_MAX + 10; i++) {
		char name[16];

		snprintf(name, sizeof(name), "day%u", i);
		osim.here.n_actors = 0; /* as after a restart */
		write_file(here, top(here, "site"), name, "old");
		peer_store();
	}
	osim_each_pin(add_head, &last);
	assert_int_equal(1, last.n);
	assert_int_equal(VERSION_VECTOR_EDIT_ACTORS_MAX, last.v[0].n_seen);
	/* No edit has counted as writing every file. */
	assert_true(stamp_equal(last.v[0].named, last.v[0].root.born));
	free_heads(&last);

	write_file(there, top(there, "site"), "day1", "there");
	write_file(there, top(there, "site"), "theirs", "there");
	write_file(here, top(here, "site"), "day2", "here");
	store_both_and_merge();
	last = (struct heads){ .n = 0 };
	osim_each_pin(add_head, &last);
	assert_int_equal(0, last.v[0].conflicts.len);
	free_heads(&last);
	assert_file(top(here, "site"), "day0", "old");
	assert_file(top(here, "site"), "day1", "there");
	assert_file(top(here, "site"), "day2", "here");
	assert_file(top(here, "site"), "theirs", "there");
}

MERGE_TEST(a_folder_at_the_highest_number_keeps_its_files_and_begins_a_new_history)
{
	const struct cid none = { .len = 0 };
	struct heads full = { .n = 0 }, next = { .n = 0 };
	struct version_vector *vector = &full.v[0];

	store_site(1);
	osim_each_pin(add_head, &full);
	assert_int_equal(0, version_vector_see(vector, (struct stamp){ STAMP_NUMBER_MAX, 4 }, ""));
	osim_change_pins(&(struct version_pin){
	    .name = "site", .cid = &vector->cid, .base = &none, .vector = vector });
	write_file(here, top(here, "site"), "ours", "here");
	peer_store();
	osim_each_pin(add_head, &next);
	assert_int_equal(1, next.n);
	assert_int_equal(1, next.v[0].n_seen);
	assert_file(top(here, "site"), "0", "0");
	assert_file(top(here, "site"), "ours", "here");
	free_heads(&next);
	free_heads(&full);
}

/* ---- versions that do not become safe ---- */

/* Builds and pins a version here, which no holder has yet. */
static void pin_unsafe_version(void)
{
	osim.now_ms += 5000;
	assert_true(osim_attempt(&osim.here));
	assert_true(change_is_pinned(change_find(here, "site")));
}

static void lose_a_version(struct heads *ret)
{
	store_site(1);
	write_file(here, top(here, "site"), "new", "here");
	pin_unsafe_version();
	osim_each_pin(add_head, ret);
	osim_lose_holds();
	osim_collect_garbage();
}

/* Other peers may have based versions on it, which need exactly these blocks. */
MERGE_TEST(a_version_whose_blocks_are_lost_is_made_again_with_the_same_cid)
{
	struct heads lost = { .n = 0 }, next = { .n = 0 };

	lose_a_version(&lost);
	peer_store();
	osim_each_pin(add_head, &next);
	assert_int_equal(1, next.n);
	assert_true(cid_equal(&next.v[0].cid, &lost.v[0].cid));
	assert_null(here->log.map);
	osim_collect_garbage();
	assert_file(top(here, "site"), "new", "here");
	free_heads(&lost);
	free_heads(&next);
}

MERGE_TEST(a_lost_version_of_a_folder_that_has_changed_since_is_covered_by_the_next_one)
{
	struct heads lost = { .n = 0 }, next = { .n = 0 };

	lose_a_version(&lost);
	write_file(here, top(here, "site"), "newer", "here");
	peer_store();
	osim_each_pin(add_head, &next);
	assert_int_equal(1, next.n);
	assert_true(version_vector_related(&next.v[0], &lost.v[0]));
	assert_true(version_vector_covers(&next.v[0], &lost.v[0]));
	osim_collect_garbage();
	assert_file(top(here, "site"), "new", "here");
	free_heads(&lost);
	free_heads(&next);
}

MERGE_TEST(changes_are_stored_once_their_merge_is_safe_even_if_their_version_is_not)
{
	struct cid deleted;

	store_site(2);
	node_cid(peer_node(here, top(here, "site"), "0"), &deleted);
	write_file(here, top(here, "site"), "new", "here");
	assert_int_equal(0, overlay_remove(there, top(there, "site"), "0", false));
	osim_settle(&osim.there);
	osim_lose_block(&deleted);
	pin_unsafe_version();
	merge_heads();
	peer_store();
	assert_null(here->log.map);
	assert_file(top(here, "site"), "new", "here");
}
