/* Adds a top-level name whose inodes the caller describes, as for a local copy of 8444df97. */
#include <errno.h>
#include <string.h>

#include "content/overlay/internal.h"

int overlay_import_begin(struct overlay *o, const char *name, const struct name_state *state)
{
	struct name_state logged = *state;
	struct change *change;
	int r = change_begin(o, name, &state->base, &change);

	if (r < 0)
		return r;
	change->caller = (struct change_caller){ .uid = state->uid, .program = "files" };
	logged.changed = redo_next(&o->log);
	logged.converted = true;
	r = change_commit(o, change, &logged);
	if (r < 0)
		return r;
	redo_begin(&o->log);
	entry_set(o, OVERLAY_ROOT, name, 0, true);
	return overlay_commit(o, NULL, 0);
}

int overlay_import_inode(struct overlay *o, struct inode *inode)
{
	const enum draft_flaw flaw = inode->draft.flaw;

	inode->number = node_choose_number(&o->nodes, o->log.map, inode->parent, inode->name,
					   inode->attr.mode, &inode->base.cid);
	inode->content = redo_next(&o->log);
	inode->changed = inode->changed ? inode->content : 0;
	redo_begin(&o->log);
	if (flaw != DRAFT_SOUND)
		draft_begin(o, inode, NULL);
	inode->draft.flaw = flaw;
	redo_put_inode(&o->log, ITEM_INODE, inode);
	entry_set(o, inode->parent, inode->name, inode->number, false);
	return overlay_commit(o, NULL, 0);
}

int overlay_import_bytes(struct overlay *o, const struct inode *inode, uint64_t off, const void *p,
			 size_t n)
{
	redo_begin(&o->log);
	redo_put_data(&o->log, inode->content, off, n);
	return overlay_commit(o, p, n);
}

int overlay_import_end(struct overlay *o, const char *name)
{
	struct change *change = change_find(o, name);
	struct name_state state;

	change_read_state(o, change, &state);
	state.converted = false;
	return change_commit(o, change, &state);
}

int overlay_import_cancel(struct overlay *o, const char *name)
{
	struct map *map = map_snapshot(o->log.map);
	struct change *change = change_find(o, name);
	struct buf list = BUF_INIT(0);
	int r = subtree_list(map, name, &list);
	const struct visit *visits = (const void *)list.data;
	struct inode inode;

	for (size_t i = list.len / sizeof(*visits); r == 0 && i-- > 0;) {
		redo_begin(&o->log);
		redo_delete(&o->log, item_key(visits[i].item));
		if (inode_find(map, ITEM_INODE, visits[i].entry.child, &inode)) {
			draft_end(o, &inode);
			inode_delete(o, &inode);
		}
		r = overlay_commit(o, NULL, 0);
	}
	buf_deinit(&list);
	map_release(map);
	if (r < 0 || !change)
		return r;
	redo_begin(&o->log);
	name_delete(o, name);
	r = overlay_commit(o, NULL, 0);
	if (r == 0) {
		change->oldest = 0;
		changes_sweep(o);
	}
	return r;
}
