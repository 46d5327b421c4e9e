/* Changes of files/site are stored although blocks of their base are gone. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "content/overlay/stamped.h"
#include "tests/unit/content/overlay_peer.h"

#define PATH_BYTES 200
#define LONG_TEXT "a text that needs more than one leaf of 32 bytes"

static struct overlay *const there = &osim.there.overlay;
static struct cid lost;
static struct buf lost_bytes;

/* Makes the folders of *@path below site, and returns the last one. *@path becomes its last name.
 */
static uint64_t folder_of(struct overlay *overlay, const char **path)
{
	struct node *node;

	peer_tick(overlay);
	node = peer_node(overlay, OVERLAY_ROOT, "site");
	for (const char *slash; (slash = strchr(*path, '/')); *path = slash + 1) {
		const uint64_t parent = node->number;
		char name[PATH_BYTES];

		snprintf(name, sizeof(name), "%.*s", (int)(slash - *path), *path);
		if (overlay_lookup(overlay, parent, name, &node) != 0)
			assert_int_equal(
			    0, overlay_make(overlay, parent, name, S_IFDIR | 0755, NULL, &node));
	}
	return node->number;
}

static struct node *node_at(const char *path)
{
	const uint64_t folder = folder_of(here, &path);

	return *path ? peer_node(here, folder, path) : node_find(&here->nodes, folder);
}

static void begin_write(struct overlay *overlay, const char *path, int flags, const char *text,
			struct overlay_file *ret)
{
	const uint64_t folder = folder_of(overlay, &path);
	struct node *node;

	if (overlay_lookup(overlay, folder, path, &node) == 0)
		assert_int_equal(0, overlay_open(overlay, node, O_WRONLY | flags, ret));
	else
		assert_int_equal(0, overlay_create(overlay, folder, path, 0644, O_WRONLY, ret));
	assert_int_equal(0, overlay_write(overlay, ret, 0, text, strlen(text)));
}

static void put(struct overlay *overlay, const char *path, const char *text)
{
	struct overlay_file file;

	begin_write(overlay, path, O_TRUNC, text, &file);
	overlay_close(overlay, &file, true);
}

static void patch(const char *path, const char *text)
{
	struct overlay_file file;

	begin_write(here, path, 0, text, &file);
	overlay_close(here, &file, true);
}

static void remove_at(struct overlay *overlay, const char *path, bool is_folder)
{
	const uint64_t folder = folder_of(overlay, &path);

	assert_int_equal(0, overlay_remove(overlay, folder, path, is_folder));
}

static void move(const char *from, const char *to)
{
	const uint64_t source = folder_of(here, &from), target = folder_of(here, &to);

	assert_int_equal(0, overlay_rename(here, source, from, target, to, 0));
}

/* Stores the files with these @paths, each with the text "old". */
static void begin(const char *const *paths)
{
	struct node *site;

	peer_start(1);
	osim.wants_stamps = osim.accepts_holes = true;
	osim.fate = FATE_LOST;
	assert_int_equal(0, overlay_make(here, OVERLAY_ROOT, "site", S_IFDIR | 0755, NULL, &site));
	for (; *paths; paths++)
		put(here, *paths, "old");
	peer_store();
	osim_start(&osim.there);
}

#define BEGIN(...) begin((const char *[]){ __VA_ARGS__, NULL })

/* Stores the changes of the other member, and destroys the block @lost. */
static void lose_block(void)
{
	const struct buf *bytes = osim_block(lost.bytes, lost.len);

	osim_settle(&osim.there);
	assert_int_equal(0, buf_append(&lost_bytes, bytes->data, bytes->len));
	osim_lose_block(&lost);
}

/* Does so for the first block of the stored @path. */
static void lose(const char *path)
{
	node_cid(node_at(path), &lost);
	lose_block();
}

static void return_block(void)
{
	osim_add_block(&lost, lost_bytes.data, lost_bytes.len);
}

struct listing {
	char path[PATH_BYTES], lines[32][2 * PATH_BYTES];
	size_t n;
};

/* Lists the files below an entry as "PATH=TEXT". A "*" stands for the tag of a conflict copy. */
static void list(void *arg, const struct unixfs_entry *entry)
{
	struct listing *listing = arg;
	char *name = listing->path + strlen(listing->path);
	struct conflict_tag tag;
	struct unixfs block;

	sprintf(name, "/%.*s", (int)entry->name_len, entry->name);
	if (conflict_tag_find(name, &tag)) {
		name[tag.start - name] = '*';
		memmove(name + (tag.start - name) + 1, tag.end, strlen(tag.end) + 1);
	}
	osim_decode(entry->cid, entry->cid_len, &block);
	if (block.type != UNIXFS_FILE) {
		osim_each_entry(entry->cid, entry->cid_len, list, listing);
	} else {
		char *end = stpcpy(listing->lines[listing->n++], listing->path + strlen("/site/"));

		sprintf(end, "=%.*s", (int)block.n, block.n ? (const char *)block.data : "");
	}
	*name = '\0';
}

static int compare_lines(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Stores all changes. Then the lost block returns, and the present pins must have these @files. */
static void expect(const char *files)
{
	struct listing listing = { .n = 0 };
	struct buf text = BUF_INIT(0);

	peer_store();
	return_block();
	osim_each_pin(list, &listing);
	qsort(listing.lines, listing.n, sizeof(*listing.lines), compare_lines);
	for (size_t i = 0; i < listing.n; i++)
		assert_int_equal(0, buf_printf(&text, "%s%s", i ? " " : "", listing.lines[i]));
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(files, (const char *)text.data);
	buf_deinit(&text);
}

static void end_with(const char *files)
{
	expect(files);
	buf_deinit(&lost_bytes);
	overlay_deinit(there);
	osim_disk_clear(&osim.there.disk);
	peer_stop();
}

static void attempt_for_minutes(void)
{
	for (int i = 0; i < 20; i++) {
		osim.now_ms += 10000;
		osim_attempt(&osim.here);
	}
}

/* ---- onto the present version ---- */

TEST(changes_replace_and_remove_only_what_the_user_has_seen)
{
	BEGIN("a", "b", "c", "sub/d", "sub/e");
	put(here, "a", "ours");
	remove_at(here, "b", false);
	remove_at(here, "c", false);
	put(here, "sub/d", "ours");
	put(here, "new/f", "ours");
	put(there, "c", "theirs");
	put(there, "sub/d", "theirs");
	put(there, "new/g", "theirs");
	remove_at(there, "sub/e", false);
	osim.fate = FATE_AWAITED;
	lose("");
	end_with("a=ours c=theirs new/f=ours new/g=theirs sub/d*=ours sub/d=theirs");
}

TEST(of_a_folder_that_others_have_removed_only_the_changes_stay)
{
	BEGIN("sub/a");
	put(here, "sub/b", "ours");
	remove_at(there, "sub/a", false);
	remove_at(there, "sub", true);
	lose("sub");
	end_with("sub/b=ours");
}

TEST(a_moved_folder_takes_no_files_from_a_folder_that_others_have_changed)
{
	BEGIN("one/a", "two/b");
	move("one", "three");
	move("two", "four");
	put(there, "one/c", "theirs");
	lose("");
	end_with("four/b=old one/a=old one/c=theirs three/a=old");
}

TEST(parts_of_a_database_or_a_repository_do_not_get_into_a_newer_one)
{
	BEGIN("db", "x.git/HEAD");
	put(here, "db-wal", "ours");
	put(here, "x.git/ours", "ours");
	put(there, "db", "theirs");
	put(there, "x.git/HEAD", "theirs");
	lose("");
	end_with("db*-wal=ours db=theirs x*.git/HEAD=old x*.git/ours=ours x.git/HEAD=theirs");
}

TEST(a_change_of_the_mode_yields_to_new_bytes)
{
	BEGIN("a");
	assert_int_equal(0, overlay_set_attr(here, node_at("a"),
					     &(struct attr_change){ .mode = &(mode_t){ 0600 } }));
	put(there, "a", "theirs");
	lose("a");
	end_with("a=theirs");
}

TEST(a_program_continues_its_draft_in_the_conflict_copy)
{
	struct overlay_file draft;

	BEGIN("a");
	begin_write(here, "a", O_TRUNC, "ours", &draft);
	assert_int_equal(0, overlay_expose_drafts(here, true));
	put(there, "a", "theirs");
	lose("");
	expect("a=theirs");
	assert_int_equal(0, overlay_write(here, &draft, 4, "!", 1));
	overlay_close(here, &draft, true);
	end_with("a*=ours! a=theirs");
}

TEST(changes_that_the_present_version_includes_are_not_made_again)
{
	BEGIN("a");
	put(here, "a", "ours");
	put(here, "sub/b", "ours");
	osim.now_ms += 5000;
	assert_true(osim_attempt(&osim.here));
	put(here, "c", "ours");
	put(there, "a", "theirs");
	remove_at(there, "sub/b", false);
	remove_at(there, "sub", true);
	lose("");
	overlay_deinit(here);
	osim_start(&osim.here);
	end_with("a=theirs c=ours");
}

/* ---- without a newer version ---- */

TEST(changes_wait_while_a_machine_that_is_off_may_have_their_base)
{
	BEGIN("a", "b");
	put(here, "a", "ours");
	lose("");
	for (osim.fate = FATE_OPEN; osim.fate != FATE_LOST; osim.fate++)
		attempt_for_minutes();
	return_block();
	end_with("a=ours b=old");
}

TEST(changes_on_a_lost_root_move_onto_an_empty_folder_that_links_to_it)
{
	BEGIN("a");
	put(here, "b", "ours");
	lose("");
	end_with("a=old b=ours site*/a=old");
}

TEST(a_lost_subfolder_keeps_its_name_and_its_changes_become_a_conflict_copy)
{
	BEGIN("sub/a");
	put(here, "sub/b", "ours");
	put(here, "c", "ours");
	lose("sub");
	end_with("c=ours sub*/b=ours sub/a=old");
}

/* Stores a sharded @folder, which is "" or ends with a slash. Only "a" and @ret are in the shard
 * that becomes @lost. */
static void begin_sharded(const char *folder, char ret[PATH_BYTES])
{
	const unsigned slot = unixfs_shard_index(unixfs_hash("a", 1), 0);
	char *name = stpcpy(ret, folder);
	struct unixfs_entry entry;
	struct unixfs block;
	unsigned i = 0;

	BEGIN("z");
	for (strcpy(name, "a"); *name <= 'f'; ++*name)
		put(here, ret, "old");
	do
		sprintf(name, "x%u", i++);
	while (unixfs_shard_index(unixfs_hash(name, strlen(name)), 0) != slot);
	put(here, ret, "old");
	peer_store();
	node_cid(node_at(folder), &lost);
	osim_decode(lost.bytes, lost.len, &block);
	do
		assert_int_equal(1, unixfs_next(&block.entries, &entry));
	while (entry.name_len != 2);
	assert_int_equal(0, cid_from_bytes(entry.cid, entry.cid_len, &lost, NULL));
}

TEST(a_lost_shard_does_not_undo_the_removals_from_other_shards)
{
	char neighbour[PATH_BYTES];

	begin_sharded("s/", neighbour);
	remove_at(here, neighbour, false);
	remove_at(here, "s/b", false);
	remove_at(here, "s/c", false);
	lose_block();
	end_with("s/a=old s/d=old s/e=old s/f=old s/x219=old z=old");
}

TEST(only_the_changes_in_a_lost_shard_and_their_units_become_conflict_copies)
{
	char neighbour[PATH_BYTES];

	begin_sharded("", neighbour);
	put(here, "a", "ours");
	put(here, "a-wal", "ours");
	put(here, "b", "ours");
	remove_at(here, "c", false);
	lose_block();
	end_with("a*-wal=ours a*=ours a=old b=ours d=old e=old f=old x219=old z=old");
}

static int is_baseless(void *arg, const struct change *change, const struct inode *draft)
{
	return draft->draft.flaw == DRAFT_BASELESS;
}

TEST(a_file_that_lacks_its_old_bytes_is_unfinished_until_they_return)
{
	BEGIN("a");
	patch("a", "O");
	put(here, "b", "ours");
	lose("a");
	peer_store();
	overlay_deinit(here);
	osim_start(&osim.here);
	assert_int_equal(0, overlay_expose_drafts(here, true));
	expect("a=old b=ours");
	assert_int_equal(1, overlay_each_draft(here, DRAFTS_UNFINISHED, is_baseless, NULL));
	patch("a", "O");
	end_with("a=Old b=ours");
}

/* ---- holes ---- */

TEST(a_lost_file_can_be_renamed_over_another_one)
{
	BEGIN("a", "b");
	lose("a");
	move("a", "b");
	end_with("b=old");
}

TEST(a_lost_file_can_be_overwritten_in_place)
{
	BEGIN("a");
	put(here, "a", LONG_TEXT);
	peer_store();
	lose("a");
	patch("a", LONG_TEXT "!");
	peer_store();
	assert_null(here->log.map);
	end_with("a=");
}

TEST(the_log_stays_while_it_can_fill_a_hole_of_the_holder)
{
	struct inode file;

	BEGIN("a");
	put(here, "a", "ours");
	osim.now_ms += 5000;
	assert_true(osim_attempt(&osim.here));
	assert_true(inode_find(here->log.map, ITEM_INODE, node_at("a")->number, &file));
	cid_copy(&lost, &file.built.cid);
	lose_block();
	osim_lose_holds();
	peer_store();
	assert_non_null(osim_block(lost.bytes, lost.len));
	end_with("a=ours");
}
