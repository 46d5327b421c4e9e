/*
 * The leaves that were built right after a write. They are kept for much longer than they are
 * valid, so a version gets wrong bytes if two blocks can have one description.
 */
#include "tests/lib/unit.h"

#include <string.h>

#include "tests/sim/osim.h"

#define KEPT 256
#define HOLDS_USED 16 /* With more holds than these, versions build their leaves. */

static struct {
	struct leaf leaf;
	struct buf block;
} kept[KEPT];
static size_t n_kept;

static void keep(const struct overlay *overlay, const struct inode *file, uint64_t off, size_t n)
{
	struct leaf leaf;

	if (!leaf_find(overlay->log.map, file->content, off, n, &leaf))
		return;
	assert_true(leaf_is_present(overlay->log.map, &leaf));
	kept[n_kept % KEPT].leaf = leaf;
	if (leaf_build(&overlay->log, &leaf, &kept[n_kept % KEPT].block) == 0)
		n_kept++;
	else
		kept[n_kept % KEPT].leaf.content = 0;
}

void osim_build_early(uint64_t number)
{
	const struct overlay *overlay = &osim.here.overlay;
	const size_t leaf_bytes = overlay->limits.leaf_bytes;
	struct inode file;

	if (overlay->log.unchecked || !inode_find(overlay->log.map, ITEM_INODE, number, &file))
		return;
	for (uint64_t off = 0; off + leaf_bytes <= file.attr.size; off += leaf_bytes)
		keep(overlay, &file, off, leaf_bytes);
}

bool osim_take_leaf(void *arg, const struct leaf *leaf, struct buf *holds, struct cid *ret,
		    size_t *ret_bytes)
{
	struct buf cids = BUF_INIT(0);
	struct hold hold = { { 0 } };
	size_t i = 0;

	while (i < KEPT && memcmp(&kept[i].leaf, leaf, sizeof(*leaf)) != 0)
		i++;
	if (i == KEPT || osim_holds() > HOLDS_USED)
		return false;
	*ret_bytes = kept[i].block.len;
	cid_of_block(CODEC_DAG_PB, kept[i].block.data, kept[i].block.len, ret);
	osim_add_block(ret, kept[i].block.data, kept[i].block.len);
	assert_int_equal(0, buf_append(&cids, ret->bytes, ret->len));
	osim_hold(&cids, &hold);
	assert_int_equal(0, buf_append(holds, &hold, sizeof(hold)));
	osim_counts.early_leaves++;
	return true;
}

void osim_forget_early(void)
{
	for (size_t i = 0; i < KEPT; i++)
		buf_deinit(&kept[i].block);
	memset(kept, 0, sizeof(kept));
	n_kept = 0;
}
