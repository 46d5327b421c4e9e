/* Another member changes files/site while a program here writes the draft site/sub/draft. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "tests/unit/content/overlay_peer.h"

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
