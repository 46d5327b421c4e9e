/* overlay_check_invariants detects broken states. Each test starts with the unstored file
 * site/file. */
#include "tests/lib/unit.h"

#include <stdlib.h>

#include "tests/unit/content/overlay_peer.h"

static uint64_t site, file;

static int begin(void **state)
{
	struct overlay_file open;
	struct node *folder;

	peer_start(1);
	assert_int_equal(0,
			 overlay_make(here, OVERLAY_ROOT, "site", S_IFDIR | 0755, NULL, &folder));
	site = folder->number;
	assert_int_equal(0, overlay_create(here, site, "file", 0644, O_RDWR, &open));
	file = open.node->number;
	assert_int_equal(0, overlay_write(here, &open, 0, "text", 4));
	overlay_close(here, &open, true);
	assert_null(overlay_check_invariants(here));
	return 0;
}

static int end(void **state)
{
	overlay_forget(here); /* peer_stop checks the invariants */
	peer_stop();
	return 0;
}

#define BROKEN_TEST(name) TEST_WITH(name, begin, end)

static void assert_violates(long number)
{
	const char *violation = overlay_check_invariants(here);

	assert_int_equal(number, violation ? strtol(violation, NULL, 10) : 0);
}

static void lose_item(enum item_kind kind, uint64_t id, const char *name)
{
	assert_int_equal(0, map_delete(&here->log.map, &(struct key){ kind, id, 0, name }, NULL));
}

BROKEN_TEST(an_inode_without_entry_is_detected)
{
	lose_item(ITEM_ENTRY, site, "file");
	assert_violates(1);
}

BROKEN_TEST(an_entry_without_inode_is_detected)
{
	lose_item(ITEM_INODE, file, "");
	assert_violates(1);
}

BROKEN_TEST(a_missing_ancestor_is_detected)
{
	lose_item(ITEM_ENTRY, OVERLAY_ROOT, "site");
	lose_item(ITEM_INODE, site, "");
	assert_violates(2);
}

BROKEN_TEST(a_name_without_state_is_detected)
{
	lose_item(ITEM_NAME, 0, "site");
	assert_violates(3);
}

BROKEN_TEST(a_version_that_the_log_lacks_is_detected)
{
	change_find(here, "site")->publish.stage = PUBLISH_STAGE_BUILT;
	assert_violates(4);
}

BROKEN_TEST(a_stray_draft_item_is_detected)
{
	redo_begin(&here->log);
	redo_put_empty(&here->log, inode_key(ITEM_DRAFT, file));
	assert_int_equal(0, redo_commit(&here->log, NULL, 0));
	assert_violates(5);
}

BROKEN_TEST(a_change_that_would_never_be_stored_is_detected)
{
	change_find(here, "site")->oldest = 0;
	assert_violates(6);
}

BROKEN_TEST(an_extent_beyond_its_data_file_is_detected)
{
	here->log.segments[0].size[REDO_DATA]--;
	assert_violates(7);
}

BROKEN_TEST(a_wrong_count_of_live_bytes_is_detected)
{
	here->log.live_data++;
	assert_violates(7);
}
