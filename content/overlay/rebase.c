/*
 * Rebases an idle name, which has no unstored change, onto the version of another peer. All items
 * except drafts leave the overlay. If drafts remain, the folders that lead to them get their bases
 * from the new version, provided that it equals the old one at the drafts. Otherwise the name keeps
 * its base, and its next version is merged with the other one, or stays beside it.
 */
#include <errno.h>
#include <stdlib.h>

#include "content/overlay/internal.h"

#define CONFLICT (-EBUSY)
#define RETRY_MS 60000

/* ---- dropping what is not a draft ---- */

static void drop_entry(struct overlay *overlay, const struct visit *visit)
{
	struct inode inode;

	redo_delete(&overlay->log, item_key(visit->item));
	if (visit->item->id == OVERLAY_ROOT)
		name_delete(overlay, visit->item->name);
	if (inode_find(overlay->log.map, ITEM_INODE, visit->entry.child, &inode)) {
		inode_delete(overlay, &inode);
		inode_save_to_node(overlay, &inode, NULL);
	}
}

static int prune(struct overlay *overlay, const char *name)
{
	struct map *map = map_snapshot(overlay->log.map);
	struct buf list = BUF_INIT(0);
	int r = subtree_list(map, name, &list);
	const struct visit *visits = (const void *)list.data;

	for (size_t i = list.len / sizeof(*visits); r == 0 && i-- > 0;) {
		const uint64_t child = visits[i].entry.child;
		const struct key draft = inode_key(ITEM_DRAFT, child);

		if (map_get(map, &draft) || folder_has_entries(overlay->log.map, child))
			continue;
		redo_begin(&overlay->log);
		drop_entry(overlay, &visits[i]);
		r = overlay_commit(overlay, NULL, 0);
	}
	buf_deinit(&list);
	map_release(map);
	return r;
}

/* ---- moving the bases ---- */

/* A folder of the overlay that differs in the new version. */
struct step {
	uint64_t number;
	struct place to;
	struct attr attr;
};

/* Looks up @name in a pinned folder. @ret has an undefined CID if the entry is missing. */
static int find_in(struct overlay *overlay, const struct place *folder, const char *name,
		   struct place *ret)
{
	int r;

	*ret = *folder;
	ret->kind = PLACE_BASE;
	r = cid_defined(&folder->cid) ? overlay->base->find(overlay->arg, ret, NULL, name)
				      : -ENOENT;
	if (r == -ENOENT)
		ret->cid.len = 0;
	return r == -ENOENT ? 0 : r;
}

/* The inode @number was @from in the old version, and is @to in the new one. */
static int add_step(struct overlay *overlay, uint64_t number, const struct cid *from,
		    const struct place *to, struct buf *steps)
{
	struct step step = { .number = number, .to = *to };
	struct inode inode;
	int r;

	if (!inode_find(overlay->log.map, ITEM_INODE, number, &inode) ||
	    !S_ISDIR(inode.attr.mode) || !cid_defined(&to->cid) ||
	    !cid_equal(&inode.base.cid, from))
		return CONFLICT;
	r = overlay->base->attr(overlay->arg, to, inode.parent, true, &step.attr);
	if (r == 0 && !S_ISDIR(step.attr.mode))
		return CONFLICT;
	return r != 0 ? r : buf_append(steps, &step, sizeof(step));
}

static int compare_entries(struct overlay *overlay, struct step folder, struct buf *steps)
{
	struct place old = folder.to, before, after;
	struct inode inode;

	if (!inode_find(overlay->log.map, ITEM_INODE, folder.number, &inode))
		return CONFLICT;
	cid_copy(&old.cid, &inode.base.cid);
	map_each (item, overlay->log.map, ITEM_ENTRY, folder.number) {
		int r = find_in(overlay, &old, item->name, &before);

		if (r == 0)
			r = find_in(overlay, &folder.to, item->name, &after);
		if (r == 0 && !cid_equal(&before.cid, &after.cid))
			r = add_step(overlay, entry_of(item).child, &before.cid, &after, steps);
		if (r != 0)
			return r;
	}
	return 0;
}

static void put_step(struct overlay *overlay, const struct step *step)
{
	struct inode inode;

	if (!inode_find(overlay->log.map, ITEM_INODE, step->number, &inode))
		return;
	cid_copy(&inode.base.cid, &step->to.cid);
	inode.base.blocks = step->to.blocks;
	inode.untimed_ns = step->to.untimed_ns;
	inode_set_ctime(overlay, &inode);
	inode.attr.mode = step->attr.mode;
	inode.attr.mtime_ns = step->attr.mtime_ns;
	inode.attr.untimed = step->attr.untimed;
	inode.touched = 0;
	redo_put_inode(&overlay->log, ITEM_INODE, &inode);
}

static int rebase(struct overlay *overlay, const char *name, struct name_state *state,
		  const struct place *to)
{
	struct buf steps = BUF_INIT(0);
	const uint64_t top = entry_of(entry_find(overlay->log.map, OVERLAY_ROOT, name)).child;
	int r = add_step(overlay, top, &state->base, to, &steps);

	for (size_t i = 0; r == 0 && i < steps.len / sizeof(struct step); i++)
		r = compare_entries(overlay, ((struct step *)(void *)steps.data)[i], &steps);
	if (r == 0) {
		redo_begin(&overlay->log);
		for (size_t i = 0; i < steps.len / sizeof(struct step); i++)
			put_step(overlay, (struct step *)(void *)steps.data + i);
		cid_copy(&state->base, &to->cid);
		cid_copy(&state->origin, &to->cid);
		redo_put_name(&overlay->log, name, state);
		r = name_put_origin(overlay, name, &to->cid);
	}
	if (r == 0)
		r = overlay_commit(overlay, NULL, 0);
	buf_deinit(&steps);
	return r;
}

/* Returns whether the caller must get the result @r: the call has to wait for a block, the program
 * was interrupted, or the peer is shutting down. */
static bool is_for_caller(int r)
{
	return r == OVERLAY_WAIT || r == -EINTR || r == -ESHUTDOWN;
}

int overlay_rebase(struct overlay *overlay, const char *name)
{
	struct place shown = { .kind = PLACE_ROOT, .number = OVERLAY_ROOT };
	struct change *change = change_find(overlay, name);
	struct name_state state;
	int r;

	if (!change || overlay->is_paused || !change_is_idle(change) ||
	    overlay->now_ms < change->follow_ms || !name_state_find(overlay->log.map, name, &state))
		return 0;
	r = overlay->base->find(overlay->arg, &shown, NULL, name);
	if (r == -ENOENT || (r == 0 && shown.kind != PLACE_BASE))
		shown.cid.len = 0;
	else if (r != 0)
		return r;
	if (cid_equal(&shown.cid, &state.base))
		return 0;
	r = prune(overlay, name);
	if (r == 0 && entry_find(overlay->log.map, OVERLAY_ROOT, name))
		r = rebase(overlay, name, &state, &shown);
	if (r == 0 || is_for_caller(r))
		return r;
	change->follow_ms = overlay->now_ms + RETRY_MS;
	return 0;
}

int overlay_drop_removed(struct overlay *overlay)
{
	list_each_entry (const struct change, change, &overlay->changes.all, link) {
		struct place shown = { .kind = PLACE_ROOT, .number = OVERLAY_ROOT };
		int r = change_is_idle(change)
			    ? overlay->base->find(overlay->arg, &shown, NULL, change->name)
			    : 0;

		if (r == -ENOENT) /* Without a pin, a rebase reads no blocks. */
			r = overlay_rebase(overlay, change->name);
		if (is_for_caller(r))
			return r;
	}
	return 0;
}
