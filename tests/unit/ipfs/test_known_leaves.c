#include "tests/lib/unit.h"

#include "ipfs/walk/known_leaves.h"
#include "tests/lib/folder.h"
#include "types/cid_block.h"

#define N_LEAVES 6000 /* These fill the first two tables. */

TEST_WITH(only_the_added_blocks_are_remembered_even_in_a_damaged_file, folder_make, folder_remove)
{
	struct known_leaves leaves = { .folder = *state };
	struct cid cid;

	folder_put(*state, "known-leaves", "these bytes are no fingerprints");
	for (unsigned i = 0; i < N_LEAVES; i++) {
		cid_of_block(CODEC_DAG_PB, &i, sizeof(i), &cid);
		known_leaves_add(&leaves, &cid);
	}
	known_leaves_close(&leaves);
	for (unsigned i = 0; i < 2 * N_LEAVES; i++) {
		cid_of_block(CODEC_DAG_PB, &i, sizeof(i), &cid);
		assert_int_equal(i < N_LEAVES, known_leaves_have(&leaves, &cid));
	}
	known_leaves_close(&leaves);
}

TEST(nothing_is_remembered_without_the_file)
{
	struct known_leaves leaves = { .folder = "no such folder" };
	struct cid cid;

	cid_of_block(CODEC_DAG_PB, "", 0, &cid);
	known_leaves_add(&leaves, &cid);
	assert_false(known_leaves_have(&leaves, &cid));
}
