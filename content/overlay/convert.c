/*
 * Converts a top-level name from a local copy of release 8444df97. The caller supplies its inodes.
 */
#include <errno.h>
#include <string.h>

#include "content/overlay/internal.h"

int overlay_convert_begin(struct overlay *overlay, const char *name, const struct name_state *state)
{
	struct name_state logged = *state;
	struct change *change;
	int r = change_begin(overlay, name, &state->base, &change);

	if (r < 0)
		return r;
	change->caller = (struct change_caller){ .uid = state->uid, .program = "files" };
	logged.changed = redo_next(&overlay->log);
	logged.converted = true;
	r = change_commit(overlay, change, &logged);
	if (r < 0)
		return r;
	redo_begin(&overlay->log);
	entry_set(overlay, OVERLAY_ROOT, name, 0, true);
	return overlay_commit(overlay, NULL, 0);
}

int overlay_convert_inode(struct overlay *overlay, struct inode *inode)
{
	const enum draft_flaw flaw = inode->draft.flaw;

	inode->number = node_choose_number(&overlay->nodes, overlay->log.map, inode->parent,
					   inode->name, inode->attr.mode, &inode->base.cid);
	inode->content = redo_next(&overlay->log);
	inode->changed = inode->changed ? inode->content : 0;
	redo_begin(&overlay->log);
	if (flaw != DRAFT_SOUND)
		draft_begin(overlay, inode, NULL);
	inode->draft.flaw = flaw;
	redo_put_inode(&overlay->log, ITEM_INODE, inode);
	entry_set(overlay, inode->parent, inode->name, inode->number, false);
	return overlay_commit(overlay, NULL, 0);
}

int overlay_convert_bytes(struct overlay *overlay, const struct inode *inode, uint64_t off,
			  const void *data, size_t n)
{
	redo_begin(&overlay->log);
	redo_put_data(&overlay->log, inode->content, off, n);
	return overlay_commit(overlay, data, n);
}

int overlay_convert_end(struct overlay *overlay, const char *name)
{
	struct change *change = change_find(overlay, name);
	struct name_state state;

	change_read_state(overlay, change, &state);
	state.converted = false;
	return change_commit(overlay, change, &state);
}

int overlay_convert_cancel(struct overlay *overlay, const char *name)
{
	struct map *map = map_snapshot(overlay->log.map);
	struct change *change = change_find(overlay, name);
	struct buf list = BUF_INIT(0);
	int r = subtree_list(map, name, &list);
	const struct visit *visits = (const void *)list.data;
	struct inode inode;

	for (size_t i = list.len / sizeof(*visits); r == 0 && i-- > 0;) {
		redo_begin(&overlay->log);
		redo_delete(&overlay->log, item_key(visits[i].item));
		if (inode_find(map, ITEM_INODE, visits[i].entry.child, &inode)) {
			draft_end(overlay, &inode);
			inode_delete(overlay, &inode);
		}
		r = overlay_commit(overlay, NULL, 0);
	}
	buf_deinit(&list);
	map_release(map);
	if (r < 0 || !change)
		return r;
	redo_begin(&overlay->log);
	name_delete(overlay, name);
	r = overlay_commit(overlay, NULL, 0);
	if (r == 0) {
		change->oldest = 0;
		changes_sweep(overlay);
	}
	return r;
}
