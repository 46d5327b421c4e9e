/* Another member changes files/site while a program here writes the draft site/sub/draft, or while
 * the name has unstored changes here. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "tests/unit/content/overlay_peer.h"
#include "util/clock.h"

static struct overlay *const there = &osim.there.overlay;
static struct overlay_file draft;

static uint64_t site_of(struct overlay *overlay)
{
	return peer_node(overlay, OVERLAY_ROOT, "site")->number;
}

static uint64_t sub_of(struct overlay *overlay)
{
	return peer_node(overlay, site_of(overlay), "sub")->number;
}

static void begin_file(struct overlay *overlay, const char *name, const char *text,
		       struct overlay_file *ret)
{
	const uint64_t sub = sub_of(overlay);
	struct node *node;

	peer_tick(overlay);
	if (overlay_lookup(overlay, sub, name, &node) == 0)
		assert_int_equal(0, overlay_open(overlay, node, O_WRONLY | O_TRUNC, ret));
	else
		assert_int_equal(0, overlay_create(overlay, sub, name, 0644, O_WRONLY, ret));
	assert_int_equal(0, overlay_write(overlay, ret, 0, text, strlen(text)));
}

static void write_file(struct overlay *overlay, const char *name, const char *text)
{
	struct overlay_file open;

	begin_file(overlay, name, text, &open);
	overlay_close(overlay, &open, true);
}

/* @replaces: the draft empties a stored file. The name is idle afterwards. */
static void begin(bool replaces)
{
	struct node *node;

	peer_start(1);
	assert_int_equal(0, overlay_make(here, OVERLAY_ROOT, "site", S_IFDIR | 0755, NULL, &node));
	assert_int_equal(0, overlay_make(here, node->number, "sub", S_IFDIR | 0755, NULL, &node));
	if (replaces)
		write_file(here, "draft", "old");
	peer_store();
	begin_file(here, "draft", "ours", &draft);
	peer_store();
	osim_start(&osim.there);
}

static void end(void)
{
	overlay_deinit(there);
	osim_disk_clear(&osim.there.disk);
	peer_stop();
}

/* Appends the files below an entry as "NAME=TEXT ". */
static void describe(void *text, const struct unixfs_entry *entry)
{
	struct unixfs block;

	osim_decode(entry->cid, entry->cid_len, &block);
	if (block.type != UNIXFS_FILE)
		osim_each_entry(entry->cid, entry->cid_len, describe, text);
	else
		assert_int_equal(0,
				 buf_printf(text, "%.*s=%.*s ", (int)entry->name_len, entry->name,
					    (int)block.n, (const char *)block.data));
}

static void describe_pin(void *text, const struct unixfs_entry *pin)
{
	assert_int_equal(0, buf_printf(text, "%s: ", pin->name));
	describe(text, pin);
}

/* Stores the changes of the other member, and then the draft. @pins: the present pins afterwards.
 * @follows: whether programs here see the file "other" of the other member meanwhile. */
static void check_result(bool follows, const char *pins)
{
	struct buf text = BUF_INIT(0);
	struct node *node;

	osim_settle(&osim.there);
	peer_tick(here);
	assert_int_equal(follows ? 0 : -ENOENT, overlay_lookup(here, sub_of(here), "other", &node));
	assert_ptr_equal(draft.node, peer_node(here, sub_of(here), "draft"));
	assert_int_equal(0, overlay_write(here, &draft, 4, "!", 1));
	osim_check_invariants(here);
	overlay_close(here, &draft, true);
	peer_store();
	osim_each_pin(describe_pin, &text);
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(pins, (const char *)text.data);
	buf_deinit(&text);
	end();
}

TEST(a_draft_moves_to_a_version_that_differs_elsewhere)
{
	for (int replaces = 0; replaces < 2; replaces++) {
		begin(replaces);
		write_file(there, "other", "new");
		check_result(true, "site: draft=ours! other=new ");
	}
}

TEST(a_version_that_differs_at_a_draft_stays_beside_the_next_one)
{
	for (int replaces = 0; replaces < 2; replaces++) {
		begin(replaces);
		write_file(there, "other", "new");
		write_file(there, "draft", "theirs");
		check_result(false, "site: draft=theirs other=new site: draft=ours! ");
	}
}

TEST(a_version_that_removes_the_file_of_a_draft_stays_beside_the_next_one)
{
	begin(true);
	write_file(there, "other", "new");
	assert_int_equal(0, overlay_remove(there, sub_of(there), "draft", false));
	check_result(false, "site: other=new site: draft=ours! ");
}

TEST(a_version_that_moves_the_folder_of_a_draft_stays_beside_the_next_one)
{
	begin(true);
	write_file(there, "other", "new");
	assert_int_equal(0,
			 overlay_rename(there, site_of(there), "sub", site_of(there), "moved", 0));
	check_result(false, "site: draft=old other=new site: draft=ours! ");
}

TEST(a_draft_is_stored_although_another_member_has_removed_its_name)
{
	begin(false);
	assert_int_equal(0, overlay_remove(there, site_of(there), "sub", true));
	assert_int_equal(0, overlay_remove(there, OVERLAY_ROOT, "site", true));
	check_result(false, "site: draft=ours! ");
}

/* ---- unstored changes ---- */

static void append(struct overlay *overlay, uint64_t folder, const char *name, const char *text)
{
	struct overlay_file open;
	struct node *node;

	peer_tick(overlay);
	if (overlay_lookup(overlay, folder, name, &node) == 0)
		assert_int_equal(0, overlay_open(overlay, node, O_WRONLY | O_APPEND, &open));
	else
		assert_int_equal(
		    0, overlay_create(overlay, folder, name, 0644, O_WRONLY | O_APPEND, &open));
	assert_int_equal(0,
			 overlay_write(overlay, &open, open.node->attr.size, text, strlen(text)));
	overlay_close(overlay, &open, true);
}

/* Stores site/sub/log and the empty folder site/.git, and appends to the log. */
static void begin_with_log(void)
{
	struct node *node;

	peer_start(1);
	osim.wants_stamps = true;
	assert_int_equal(0, overlay_make(here, OVERLAY_ROOT, "site", S_IFDIR | 0755, NULL, &node));
	assert_int_equal(0, overlay_make(here, site_of(here), "sub", S_IFDIR | 0755, NULL, &node));
	assert_int_equal(0, overlay_make(here, site_of(here), ".git", S_IFDIR | 0755, NULL, &node));
	append(here, sub_of(here), "log", "1");
	peer_store();
	append(here, sub_of(here), "log", "2");
	osim_start(&osim.there);
	write_file(there, "other", "new");
}

static bool shows_other(void)
{
	struct node *node;

	osim.now_ms += 100;
	peer_tick(here);
	return overlay_lookup(here, sub_of(here), "other", &node) == 0;
}

static void store_and_end(const char *pins)
{
	struct buf text = BUF_INIT(0);

	peer_store();
	osim_each_pin(describe_pin, &text);
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(pins, (const char *)text.data);
	buf_deinit(&text);
	osim.wants_stamps = false;
	end();
}

static void check_log(bool follows, const char *pins)
{
	osim_settle(&osim.there);
	assert_int_equal(follows, shows_other());
	append(here, sub_of(here), "log", "3");
	store_and_end(pins);
}

TEST(unstored_changes_move_to_a_version_that_differs_elsewhere)
{
	begin_with_log();
	check_log(true, "site: log=123 other=new ");
}

TEST(a_folder_with_a_later_unstored_name_gets_a_new_time_with_the_names_of_the_version)
{
	int64_t before_ns;

	begin_with_log();
	write_file(here, "ours", "later");
	before_ns = peer_node(here, site_of(here), "sub")->attr.mtime_ns;
	osim_settle(&osim.there);
	assert_true(shows_other());
	assert_int_equal(before_ns + NS_PER_S,
			 peer_node(here, site_of(here), "sub")->attr.mtime_ns);
	store_and_end("site: log=12 other=new ours=later ");
}

TEST(unstored_changes_stay_on_their_base_if_the_version_differs_at_their_path)
{
	begin_with_log();
	append(there, sub_of(there), "log", "x");
	check_log(false, "site: log=1x other=new site: log=123 ");
}

TEST(a_removal_stays_on_its_base_if_the_version_has_changed_the_file)
{
	begin_with_log();
	assert_int_equal(0, overlay_remove(here, sub_of(here), "log", false));
	append(there, sub_of(there), "log", "x");
	check_log(false, "site: log=1x other=new site: log=3 ");
}

TEST(a_database_does_not_get_the_journal_of_another_member)
{
	begin_with_log();
	write_file(there, "log-wal", "rows");
	check_log(false, "site: log=1 log-wal=rows other=new site: log=123 ");
}

TEST(a_journal_does_not_get_the_database_of_another_member)
{
	begin_with_log();
	write_file(here, "other-journal", "rows");
	check_log(false, "site: log=1 other=new site: log=123 other-journal=rows ");
}

TEST(a_file_that_is_open_for_writing_is_not_replaced_beside_unstored_changes)
{
	static const char *const changed[] = { "db", "db-wal" };

	for (size_t i = 0; i < ARRAY_LEN(changed); i++) {
		struct overlay_file open;

		begin_with_log();
		assert_int_equal(0, overlay_remove(there, sub_of(there), "other", false));
		write_file(there, "db", "old");
		osim_settle(&osim.there);
		assert_false(shows_other());
		assert_int_equal(
		    0, overlay_open(here, peer_node(here, sub_of(here), "db"), O_RDWR, &open));
		write_file(there, "other", "new");
		write_file(there, changed[i], "new");
		osim_settle(&osim.there);
		assert_false(shows_other());
		overlay_close(here, &open, true);
		check_log(true, i == 0 ? "site: db=new log=123 other=new "
				       : "site: db=old db-wal=new log=123 other=new ");
	}
}

TEST(an_open_file_delays_the_version_that_replaces_it_by_5_minutes)
{
	struct overlay_file open;

	begin_with_log();
	assert_int_equal(0, overlay_remove(there, sub_of(there), "other", false));
	write_file(there, "db", "old");
	osim_settle(&osim.there);
	for (int round = 0; round < 2; round++) {
		assert_false(shows_other());
		assert_int_equal(
		    0, overlay_open(here, peer_node(here, sub_of(here), "db"), O_RDWR, &open));
		write_file(there, "other", "new");
		write_file(there, "db", round == 0 ? "new" : "newer");
		osim_settle(&osim.there);
		assert_false(shows_other());
		osim.now_ms += here->limits.busy_ms - 1000;
		assert_false(shows_other());
		osim.now_ms += 1000;
		assert_true(shows_other());
		assert_int_equal(-ESTALE, overlay_write(here, &open, 0, "x", 1));
		overlay_close(here, &open, true);
		assert_int_equal(0, overlay_remove(there, sub_of(there), "other", false));
		osim_settle(&osim.there);
	}
	check_log(false, "site: db=newer log=123 ");
}

TEST(a_new_folder_stays_on_its_base_if_the_version_has_made_it_too)
{
	struct node *node;

	begin_with_log();
	assert_int_equal(0, overlay_make(here, sub_of(here), "new", S_IFDIR | 0755, NULL, &node));
	assert_int_equal(0, overlay_make(there, sub_of(there), "new", S_IFDIR | 0755, NULL, &node));
	check_log(false, "site: log=1 other=new site: log=123 ");
}

TEST(a_changed_repository_does_not_get_the_files_of_another_member)
{
	begin_with_log();
	append(here, peer_node(here, site_of(here), ".git")->number, "a", "ours");
	append(there, peer_node(there, site_of(there), ".git")->number, "b", "theirs");
	check_log(false, "site: b=theirs log=1 other=new site: a=ours log=123 ");
}

TEST(unstored_changes_do_not_move_to_a_version_that_lacks_the_edits_of_their_base)
{
	struct cid root;

	begin_with_log();
	osim_settle(&osim.there);
	assert_int_equal(1, peer_pins("site", &root));
	osim_add_pin("site", &root); /* The pin loses its version vector. */
	check_log(false, "site: log=1 other=new site: log=123 ");
}

TEST(unstored_changes_move_to_a_version_only_when_it_has_arrived)
{
	begin_with_log();
	osim_settle(&osim.there);
	osim.is_fetching = true;
	assert_false(shows_other());
	osim.is_fetching = false;
	check_log(true, "site: log=123 other=new ");
}

static void set_mode(struct overlay *overlay, uint64_t folder, mode_t mode)
{
	peer_tick(overlay);
	assert_int_equal(0, overlay_set_attr(overlay, node_find(&overlay->nodes, folder),
					     &(struct attr_change){ .mode = &mode }));
}

TEST(a_folder_gets_the_mode_from_the_member_that_has_changed_it)
{
	static const int64_t time_ns = 1000;
	struct node *site;

	begin_with_log();
	site = peer_node(here, OVERLAY_ROOT, "site");
	assert_int_equal(
	    0, overlay_set_attr(here, site, &(struct attr_change){ .mtime_ns = &time_ns }));
	set_mode(here, sub_of(here), 0700);
	set_mode(there, site_of(there), 0750);
	osim_settle(&osim.there);
	assert_true(shows_other());
	assert_int_equal(S_IFDIR | 0700, peer_node(here, site_of(here), "sub")->attr.mode);
	assert_int_equal(S_IFDIR | 0750, site->attr.mode);
	assert_int_equal(time_ns, site->attr.mtime_ns);
	store_and_end("site: log=12 other=new ");
}

TEST(unstored_changes_survive_a_crash_on_either_base)
{
	for (int loses_power = 0; loses_power < 2; loses_power++) {
		begin_with_log();
		assert_int_equal(0, redo_sync(&here->log));
		osim_settle(&osim.there);
		assert_true(shows_other());
		overlay_deinit(here);
		if (loses_power)
			osim_disk_lose_power(&osim.here.disk);
		osim_start(&osim.here);
		osim_collect_garbage();
		check_log(true, "site: log=123 other=new ");
	}
}

static struct cid old_pin;
static unsigned lookups_until_version;

static int find_late(void *arg, struct place *place, struct node *folder, const char *name)
{
	const bool is_late = place->kind == PLACE_ROOT && lookups_until_version > 0;
	const int r = osim_base_ops.find(arg, place, folder, name);

	if (is_late) {
		lookups_until_version--;
		cid_copy(&place->cid, &old_pin);
	}
	return r;
}

/* The pinset changes without the lock of the overlay. */
TEST(a_version_that_arrives_during_a_call_is_not_undone)
{
	struct overlay_base late = osim_base_ops;

	late.find = find_late;
	for (unsigned lookups = 0; lookups < 6; lookups++) {
		struct node *node;
		uint64_t sub;

		begin_with_log();
		sub = sub_of(here);
		assert_int_equal(1, peer_pins("site", &old_pin));
		osim_settle(&osim.there);
		peer_tick(here);
		here->base = &late;
		lookups_until_version = lookups;
		assert_int_equal(0, overlay_make(here, sub, "made", S_IFREG | 0644, NULL, &node));
		here->base = &osim_base_ops;
		check_log(true, "site: log=123 made= other=new ");
	}
}

/* ---- the journal of a replaced database ---- */

static void open_in_sub(const char *name, struct overlay_file *ret)
{
	peer_tick(here);
	assert_int_equal(0, overlay_open(here, peer_node(here, sub_of(here), name), O_RDWR, ret));
}

/* Opens the stored file "db" of an idle name, and then its stored @companion unless that is NULL.
 */
static void begin_with_database(struct overlay_file *db, const char *companion,
				struct overlay_file *journal)
{
	begin_with_log();
	osim_settle(&osim.there);
	assert_true(shows_other());
	write_file(here, "db", "old");
	if (companion)
		write_file(here, companion, "1");
	peer_store();
	open_in_sub("db", db);
	if (companion)
		open_in_sub(companion, journal);
	peer_tick(there);
}

static void replace_database(void)
{
	write_file(there, "db", "new");
	osim_settle(&osim.there);
	peer_tick(here);
}

TEST(a_replaced_database_gets_no_new_journal)
{
	struct overlay_file db, journal;

	begin_with_database(&db, NULL, NULL);
	replace_database();
	assert_int_equal(-ESTALE,
			 overlay_create(here, sub_of(here), "db-journal", 0644, O_RDWR, &journal));
	overlay_close(here, &db, true);
	store_and_end("site: db=new log=12 other=new ");
}

TEST(the_open_journal_of_a_replaced_database_cannot_be_written)
{
	static const char *const companions[] = { "db-journal", "db-wal" };

	for (size_t i = 0; i < ARRAY_LEN(companions); i++) {
		struct overlay_file db, journal;

		begin_with_database(&db, companions[i], &journal);
		replace_database();
		for (int repeat = 0; repeat < 2; repeat++)
			assert_int_equal(-ESTALE, overlay_write(here, &journal, 1, "2", 1));
		overlay_close(here, &journal, true);
		overlay_close(here, &db, true);
		store_and_end(i == 0 ? "site: db=new other=new db-journal=1 log=12 "
				     : "site: db=new db-wal=1 log=12 other=new ");
	}
}

TEST(the_journal_of_a_replaced_database_cannot_be_truncated_or_zeroed)
{
	static const uint64_t zero = 0;
	struct overlay_file db, wal, second;

	begin_with_database(&db, "db-wal", &wal);
	replace_database();
	assert_int_equal(
	    -ESTALE,
	    overlay_set_attr(here, wal.node, &(struct attr_change){ .size = &zero, .file = &wal }));
	assert_int_equal(-ESTALE, overlay_allocate(here, &wal, 0, 1, true, false));
	assert_int_equal(-ESTALE, overlay_open(here, wal.node, O_RDWR | O_TRUNC, &second));
	assert_int_equal(-ESTALE, overlay_write(here, &wal, 0, "x", 1));
	overlay_close(here, &wal, true);
	overlay_close(here, &db, true);
	store_and_end("site: db=new db-wal=1 log=12 other=new ");
}

TEST(a_chmod_does_not_make_the_journal_of_a_replaced_database_writable)
{
	static const mode_t mode = 0600;
	struct overlay_file db, wal;

	begin_with_database(&db, "db-wal", &wal);
	replace_database();
	assert_int_equal(0,
			 overlay_set_attr(here, wal.node, &(struct attr_change){ .mode = &mode }));
	assert_int_equal(-ESTALE, overlay_write(here, &wal, 0, "x", 1));
	overlay_close(here, &wal, true);
	overlay_close(here, &db, true);
	store_and_end("site: db=new db-wal=1 log=12 other=new ");
}

TEST(a_program_that_opens_the_new_database_can_write_its_journal)
{
	struct overlay_file old_db, old_wal, db, wal;

	begin_with_database(&old_db, "db-wal", &old_wal);
	replace_database();
	open_in_sub("db", &db);
	open_in_sub("db-wal", &wal);
	assert_int_equal(0, overlay_write(here, &wal, 1, "2", 1));
	assert_int_equal(-ESTALE, overlay_write(here, &old_wal, 1, "x", 1));
	overlay_close(here, &wal, true);
	overlay_close(here, &db, true);
	overlay_close(here, &old_wal, true);
	overlay_close(here, &old_db, true);
	store_and_end("site: db=new db-wal=12 log=12 other=new ");
}

TEST(a_journal_stays_writable_unless_another_member_has_replaced_its_database)
{
	struct overlay_file db, wal;

	begin_with_database(&db, "db-wal", &wal);
	write_file(there, "other", "newer");
	osim_settle(&osim.there);
	peer_tick(here);
	assert_int_equal(0, overlay_write(here, &wal, 1, "2", 1));
	assert_int_equal(0, overlay_remove(here, sub_of(here), "db", false));
	assert_int_equal(0, overlay_write(here, &wal, 2, "3", 1));
	overlay_close(here, &wal, true);
	overlay_close(here, &db, true);
	store_and_end("site: db-wal=123 log=12 other=newer ");
}

TEST(a_text_file_with_the_name_of_a_journal_can_always_be_written)
{
	struct overlay_file db;

	begin_with_database(&db, NULL, NULL);
	replace_database();
	append(here, sub_of(here), "db-journal", "text");
	overlay_close(here, &db, true);
	store_and_end("site: db=new other=new db-journal=text log=12 ");
}
