/* A draft that has several open files. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>

#include "tests/unit/content/overlay_peer.h"

static int count_draft(void *count, const struct change *change, const struct inode *draft)
{
	++*(unsigned *)count;
	return 0;
}

static unsigned count_drafts(enum draft_phase phase)
{
	unsigned count = 0;

	assert_int_equal(0, overlay_each_draft(here, phase, count_draft, &count));
	return count;
}

TEST(a_write_that_fails_through_another_open_file_leaves_the_draft_unfinished)
{
	struct overlay_file shell, program, touch;

	peer_start(1);
	assert_int_equal(0, overlay_create(here, OVERLAY_ROOT, "dump", 0644, O_WRONLY, &shell));
	assert_int_equal(0, overlay_open(here, shell.node, O_WRONLY, &program));
	assert_int_equal(0, overlay_write(here, &program, 0, "half", 4));
	assert_int_equal(-EFBIG, overlay_write(here, &program, OVERLAY_FILE_MAX, "rest", 4));
	overlay_close(here, &program, true);
	assert_int_equal(0, overlay_fsync(here, &shell));
	overlay_close(here, &shell, true);
	assert_int_equal(1, count_drafts(DRAFTS_UNFINISHED));

	assert_int_equal(0, overlay_open(here, shell.node, O_WRONLY, &touch));
	overlay_close(here, &touch, true);
	assert_int_equal(0, count_drafts(DRAFTS_UNFINISHED));
	peer_stop();
}

TEST(a_file_that_stays_open_after_its_draft_does_not_own_the_next_one)
{
	struct overlay_file first, second;

	peer_start(1);
	assert_int_equal(0, overlay_create(here, OVERLAY_ROOT, "log", 0644, O_WRONLY, &first));
	assert_int_equal(0, overlay_fsync(here, &first));
	assert_int_equal(0, overlay_open(here, first.node, O_WRONLY | O_TRUNC, &second));
	assert_int_equal(1, count_drafts(DRAFTS_IN_PROGRESS));
	overlay_close(here, &second, true);
	assert_int_equal(0, count_drafts(DRAFTS_IN_PROGRESS) + count_drafts(DRAFTS_UNFINISHED));
	overlay_close(here, &first, true);
	peer_stop();
}
