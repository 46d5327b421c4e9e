/*
 * Moves a top-level name onto the version of another peer. The paths that have unstored changes or
 * drafts stay in the overlay, and the folders that lead to them get their bases from the new
 * version, in one batch. That needs a version that equals the old base at these paths. Otherwise
 * the name keeps its base, and its next version is merged with the other one, or stays beside it.
 *
 * An idle name follows any such version, after all items except drafts have left the overlay. A
 * name with unstored changes has to get the result that a merge would have, so further rules apply:
 *
 *   - The version includes all edits of the base.
 *   - The version also equals the base in the whole unit (stamped.h) of each unstored path. A
 *     database would be corrupt with the journal of another peer.
 *   - The same holds for each file that is open for writing, since its program would get ESTALE.
 *     That delays the version by at most overlay_limits.busy_ms. journals.c then protects the new
 *     database from the program that has the old one open.
 *
 * Programs can use unstored files without the network. So this comparison waits only briefly for a
 * block, and a miss counts as a conflict.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/databases.h"
#include "content/overlay/internal.h"
#include "util/clock.h"

#define CONFLICT (-EBUSY)
#define RETRY_MS 60000
#define RECHECK_MS 100 /* the pause after a version that unstored changes cannot follow yet */
/* The comparison holds the lock, and begins again whenever it has waited for a block. So a name
 * with more unstored entries in the folders that differ is merged instead. */
#define COMPARED_MAX 1000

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
	struct attr attr;  /* in the new version */
	bool keeps_mode;   /* The folder has an unstored change of its mode. */
	bool has_new_time; /* The two versions have different times, as after a change of names. */
};

/* The comparison of a name's base with the new version. */
struct comparison {
	struct overlay *overlay;
	bool is_idle;
	struct buf steps; /* struct step, parents before their children */
	size_t n_entries;
};

/* Looks up @name in a pinned folder. @ret has an undefined CID if the entry is missing, and
 * may be @folder. */
static int find_in(struct overlay *overlay, const struct place *folder, const char *name,
		   struct place *ret)
{
	int r;

	if (ret != folder)
		*ret = *folder;
	ret->kind = PLACE_BASE;
	r = cid_defined(&ret->cid) ? overlay->base->find(overlay->arg, ret, NULL, name) : -ENOENT;
	if (r == -ENOENT)
		ret->cid.len = 0;
	return r == -ENOENT ? 0 : r;
}

/* The inode @number was @from in the old version, and is @to in the new one. */
static int add_step(struct comparison *comparison, uint64_t number, const struct cid *from,
		    const struct place *to)
{
	struct overlay *overlay = comparison->overlay;
	struct step step = { .number = number, .to = *to };
	struct inode inode;
	int r;

	if (!inode_find(overlay->log.map, ITEM_INODE, number, &inode) ||
	    !S_ISDIR(inode.attr.mode) || !cid_defined(from) || !cid_defined(&to->cid) ||
	    !cid_equal(&inode.base.cid, from))
		return CONFLICT;
	if (!comparison->is_idle &&
	    is_repository((struct entry_name){ inode.name, strlen(inode.name) }))
		return CONFLICT;
	r = overlay->base->attr(overlay->arg, to, inode.parent, true, &step.attr);
	if (r == 0 && !S_ISDIR(step.attr.mode))
		return CONFLICT;
	if (r == 0 && (inode.changed || inode.touched)) {
		struct place old = *to;
		struct attr before;

		cid_copy(&old.cid, from);
		r = overlay->base->attr(overlay->arg, &old, inode.parent, true, &before);
		step.keeps_mode = r == 0 && inode.changed && inode.attr.mode != before.mode;
		step.has_new_time = r == 0 && step.attr.mtime_ns != before.mtime_ns;
	}
	return r != 0 ? r : buf_append(&comparison->steps, &step, sizeof(step));
}

/* Checks that the folders @old and @new are equal in the other files that can form a unit with
 * @name. It goes by the names alone, because a needless conflict only leads to a merge. */
static int compare_unit(struct overlay *overlay, const struct place *old, const struct place *new,
			const char *name)
{
	const int stem = (int)unit_stem_length(name);

	for (size_t i = 0; i < UNIT_FILES; i++) {
		struct place before, after;
		char other[NAME_MAX + 1];
		int r;

		if (snprintf(other, sizeof(other), "%.*s%s", stem, name, unit_suffixes[i]) >
			NAME_MAX ||
		    strcmp(other, name) == 0)
			continue;
		r = find_in(overlay, old, other, &before);
		if (r == 0)
			r = find_in(overlay, new, other, &after);
		if (r != 0)
			return r;
		if (!cid_equal(&before.cid, &after.cid))
			return CONFLICT;
	}
	return 0;
}

static int compare_entries(struct comparison *comparison, struct step folder)
{
	struct overlay *overlay = comparison->overlay;
	struct place old = folder.to, before, after;
	struct inode inode;

	if (!inode_find(overlay->log.map, ITEM_INODE, folder.number, &inode))
		return CONFLICT;
	cid_copy(&old.cid, &inode.base.cid);
	map_each (item, overlay->log.map, ITEM_ENTRY, folder.number) {
		int r = find_in(overlay, &old, item->name, &before);

		if (r == 0)
			r = find_in(overlay, &folder.to, item->name, &after);
		if (r != 0)
			return r;
		if (!cid_equal(&before.cid, &after.cid))
			r = add_step(comparison, entry_of(item).child, &before.cid, &after);
		else if (!comparison->is_idle)
			r = compare_unit(overlay, &old, &folder.to, item->name);
		if (r != 0)
			return r;
		if (!comparison->is_idle && ++comparison->n_entries > COMPARED_MAX)
			return CONFLICT;
	}
	return 0;
}

/* The folder keeps a time that a program has set, and otherwise gets the later one, as in a merge.
 * If it would thus keep its time although it may get other names, that advances by a second. */
static void put_step(struct overlay *overlay, const struct step *step)
{
	struct inode inode;

	if (!inode_find(overlay->log.map, ITEM_INODE, step->number, &inode))
		return;
	cid_copy(&inode.base.cid, &step->to.cid);
	inode.base.blocks = step->to.blocks;
	inode.untimed_ns = step->to.untimed_ns;
	inode_set_ctime(overlay, &inode);
	if (!step->keeps_mode)
		inode.attr.mode = step->attr.mode;
	if (!inode.changed && !(inode.touched && inode.attr.mtime_ns > step->attr.mtime_ns)) {
		inode.attr.mtime_ns = step->attr.mtime_ns;
		inode.attr.untimed = step->attr.untimed;
		inode.touched = 0;
	} else if (step->has_new_time && inode.attr.mtime_ns <= INT64_MAX - NS_PER_S) {
		inode.attr.mtime_ns += NS_PER_S;
	}
	redo_put_inode(&overlay->log, ITEM_INODE, &inode);
}

static int rebase(struct overlay *overlay, struct change *change, struct name_state *state,
		  const struct place *to)
{
	struct comparison comparison = { .overlay = overlay, .is_idle = change_is_idle(change) };
	const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, change->name);
	const struct buf *steps = &comparison.steps;
	int r = top ? add_step(&comparison, entry_of(top).child, &state->base, to) : 0;

	for (size_t i = 0; r == 0 && i < steps->len / sizeof(struct step); i++)
		r = compare_entries(&comparison, ((struct step *)(void *)steps->data)[i]);
	if (r != 0 || !top)
		goto out;
	redo_begin(&overlay->log);
	for (size_t i = 0; i < steps->len / sizeof(struct step); i++)
		put_step(overlay, (struct step *)(void *)steps->data + i);
	cid_copy(&state->base, &to->cid);
	cid_copy(&state->origin, &to->cid);
	redo_put_name(&overlay->log, change->name, state);
	r = name_put_origin(overlay, change->name, &to->cid);
	if (r == 0)
		r = overlay_commit(overlay, NULL, 0);
out:
	if (r == 0)
		change->spares_until_ms = 0;
	/* The snapshot of the replayed changes has the old bases. The time of these changes no
	 * longer matters, since they have no conflict. */
	if (r == 0 && change->replayed.map)
		change_end_replay(change);
	buf_deinit(&comparison.steps);
	return r;
}

/* ---- deciding ---- */

/* Checks that the version @to equals the version @from in the unit of the open file @node. A file
 * that was moved, or has been replaced already, is not compared. */
static int compare_open_file(struct overlay *overlay, const struct node *node,
			     const struct cid *from, const struct place *to)
{
	const struct node *folders[OVERLAY_DEPTH_MAX];
	struct place old = *to, new = *to, before, after;
	size_t n = 0;
	int r = 0;

	for (const struct node *at = node; at->parent != OVERLAY_ROOT; at = folders[n++]) {
		if (n == OVERLAY_DEPTH_MAX)
			return CONFLICT;
		folders[n] = node_find(&overlay->nodes, at->parent);
	}
	cid_copy(&old.cid, from);
	/* The last folder is the top-level name. */
	for (; r == 0 && n > 1 && !cid_equal(&old.cid, &new.cid); n--) {
		r = find_in(overlay, &old, folders[n - 2]->name, &old);
		if (r == 0)
			r = find_in(overlay, &new, folders[n - 2]->name, &new);
	}
	if (r != 0 || n == 0 || cid_equal(&old.cid, &new.cid))
		return r;
	r = find_in(overlay, &old, node->name, &before);
	if (r != 0 || !node_has_cid(node, &before.cid))
		return r;
	r = find_in(overlay, &new, node->name, &after);
	if (r != 0)
		return r;
	return cid_equal(&before.cid, &after.cid) ? compare_unit(overlay, &old, &new, node->name)
						  : CONFLICT;
}

/* Returns CONFLICT if the version @to changes a file below @name that is open for writing. */
static int compare_open_files(struct overlay *overlay, const char *name, const struct cid *from,
			      const struct place *to)
{
	list_each_entry (const struct overlay_file, file, &overlay->files, link) {
		const struct node *top =
		    overlay_file_writes(file) ? node_top(&overlay->nodes, file->node) : NULL;
		int r;

		/* The files that have an inode are compared with the other unstored paths. */
		if (!top || strcmp(top->name, name) != 0 ||
		    inode_exists(overlay->log.map, file->node->number))
			continue;
		r = compare_open_file(overlay, file->node, from, to);
		if (r != 0)
			return r;
	}
	return 0;
}

/* Returns 1 if the unstored changes of @name may move from their base to the version @to, provided
 * that their paths are equal in both. Otherwise returns 0 or -errno. */
static int may_carry_changes(struct overlay *overlay, const char *name,
			     const struct name_state *state, const struct cid *to)
{
	struct version_vector base = { .n_seen = 0 }, next = { .n_seen = 0 };
	int r;

	if (state->ended || state->abandoned || state->partial || !cid_defined(to) ||
	    !overlay->base->has_arrived(overlay->arg, to))
		return 0;
	r = name_read_vector(overlay, name, VECTOR_OF_ORIGIN, &base);
	if (r == 0)
		r = overlay->base->vector(overlay->arg, name, to, &next);
	if (r == 0)
		r = version_vector_covers(&next, &base);
	version_vector_deinit(&base);
	version_vector_deinit(&next);
	return r;
}

/* The clock stands still during an operation, so the next millisecond belongs to another one. */
void overlay_hold_base(struct overlay *overlay, const char *name)
{
	struct change *change = change_find(overlay, name);

	if (change && change->follow_ms <= overlay->now_ms)
		change->follow_ms = overlay->now_ms + 1;
}

/* Returns CONFLICT while open files keep the name from following the version @to. The time does not
 * restart with a further version, or when the name stores one of its own. */
static int spare_open_files(struct overlay *overlay, struct change *change, const struct cid *from,
			    const struct place *to)
{
	int r;

	if (change->spares_until_ms && overlay->now_ms >= change->spares_until_ms)
		return 0;
	r = compare_open_files(overlay, change->name, from, to);
	if (r == CONFLICT && !change->spares_until_ms)
		change->spares_until_ms = overlay->now_ms + overlay->limits.busy_ms;
	return r;
}

/* Moves the name to the version @shown, or sets the time of the next check. */
static int follow(struct overlay *overlay, struct change *change, struct name_state *state,
		  const struct place *shown)
{
	int r;

	if (change_is_idle(change)) {
		r = prune(overlay, change->name);
		return r < 0 ? r : rebase(overlay, change, state, shown);
	}
	r = may_carry_changes(overlay, change->name, state, &shown->cid);
	if (r < 0)
		return r;
	r = r == 1 ? spare_open_files(overlay, change, &state->base, shown) : CONFLICT;
	if (r != CONFLICT)
		return r != 0 ? r : rebase(overlay, change, state, shown);
	change->follow_ms = overlay->now_ms + RECHECK_MS;
	return 0;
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

	if (!change || overlay->is_paused || change->busy || change_has_version(change) ||
	    change_needs_rebuild(change) || overlay->now_ms < change->follow_ms ||
	    !name_state_find(overlay->log.map, name, &state))
		return 0;
	r = overlay->base->find(overlay->arg, &shown, NULL, name);
	if (r == -ENOENT || (r == 0 && shown.kind != PLACE_BASE))
		shown.cid.len = 0;
	else if (r != 0) /* Programs can use unstored changes without the pinset. */
		return change_is_idle(change) ? r : 0;
	if (cid_equal(&shown.cid, &state.base))
		return 0;
	overlay->reads_briefly = !change_is_idle(change);
	r = follow(overlay, change, &state, &shown);
	overlay->reads_briefly = false;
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
