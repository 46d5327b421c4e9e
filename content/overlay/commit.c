/* The steps that all operations share to check for space, fill a batch and commit it. */
#include <errno.h>

#include "content/overlay/internal.h"
#include "util/clock.h"

uint64_t overlay_memory(const struct overlay *overlay)
{
	return overlay->log.memory + overlay->changes.by_name.n * sizeof(struct change);
}

int overlay_check_memory(struct overlay *overlay)
{
	if (overlay_memory(overlay) < overlay->limits.memory)
		return 0;
	return err_set(
	    overlay->error, -ENOSPC,
	    "the changes that are not stored yet have reached their limit of %llu MiB of "
	    "memory",
	    (unsigned long long)(overlay->limits.memory >> 20));
}

int overlay_check_room(struct overlay *overlay, uint64_t bytes)
{
	if (!redo_has_room(&overlay->log, bytes))
		return err_set(overlay->error, -ENOSPC,
			       "the disk with the data folder of this peer is full");
	return overlay_check_memory(overlay);
}

int overlay_commit(struct overlay *overlay, const void *data, size_t n)
{
	const int r = redo_commit(&overlay->log, data, n);

	return r < 0 ? err_sys(overlay->error, r, "cannot write to the data folder of this peer")
		     : 0;
}

void inode_set_ctime(const struct overlay *overlay, struct inode *inode)
{
	const int64_t before = inode->attr.ctime_ns;
	const bool clock_stands = before >= overlay->now_ns && before - NS_PER_S < overlay->now_ns;

	inode->attr.ctime_ns = clock_stands ? before + 1 : overlay->now_ns;
}

void inode_save_to_node(struct overlay *overlay, const struct inode *inode,
			const struct cid *folder)
{
	static const struct cid none = { .len = 0 };
	struct node *node = node_find(&overlay->nodes, inode->number);

	if (!node)
		return;
	if (node_set_cid(node, inode->changed ? &none : &inode->base.cid) == 0 &&
	    node->cid_len > 0) {
		node->has_attr = !inode->touched && !inode->attr.provisional;
		node->under = folder && cid_defined(folder) ? node_hash(folder) : 0;
	}
	node->blocks = inode->base.blocks;
	if (!inode->attr.provisional)
		node->attr = inode->attr;
}

void inode_delete(struct overlay *overlay, const struct inode *inode)
{
	if (S_ISDIR(inode->attr.mode))
		redo_drop(&overlay->log, ITEM_ENTRY, inode->number, UINT64_MAX);
	else
		redo_drop(&overlay->log, ITEM_EXTENT, inode->content, UINT64_MAX);
	redo_delete(&overlay->log, inode_key(ITEM_INODE, inode->number));
}

void name_drop_saved_blocks(struct overlay *overlay, const struct name_state *state)
{
	if (map_next(overlay->log.map, &(struct key){ ITEM_EXTENT, state->version_seq, 0, "" }))
		redo_drop(&overlay->log, ITEM_EXTENT, state->version_seq, UINT64_MAX);
}

/* A removal leaves a whiteout only if the folder's base can have the name, now or after a version
 * is flushed. Otherwise the whiteouts of temporary files would fill the overlay. */
void entry_set(struct overlay *overlay, uint64_t folder, const char *name, uint64_t child,
	       bool in_base)
{
	const struct item *old = entry_find(overlay->log.map, folder, name);
	const bool covers = in_base || folder == OVERLAY_ROOT ||
			    (old && (entry_of(old).covers || old->seq <= overlay->log.frozen));

	if (child || covers)
		redo_put_entry(&overlay->log, folder, name, (struct entry){ child, covers, false });
	else
		redo_delete(&overlay->log, (struct key){ ITEM_ENTRY, folder, 0, name });
}
