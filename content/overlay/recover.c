/*
 * Recovers the overlay at startup, and deletes the items that only open files needed. If the log
 * was damaged, the invariants of overlay.h are restored, and the files that may lack changes become
 * unfinished drafts, so that they replace no good file in the cluster.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "util/clock.h"
#include "util/order.h"

#define DAMAGED_BYTES_MAX ((size_t)1 << 20) /* size limit of overlay.damaged */

struct recovery {
	struct overlay *overlay;
	struct buf suspects; /* numbers of the inodes that damage may have affected */
	int status;
};

static void sort_numbers(struct buf *numbers)
{
	if (numbers->len > 0)
		qsort(numbers->data, numbers->len / sizeof(uint64_t), sizeof(uint64_t),
		      uint64_compare);
}

static bool has_number(const struct buf *sorted, uint64_t number)
{
	return sorted->len > 0 && bsearch(&number, sorted->data, sorted->len / sizeof(number),
					  sizeof(number), uint64_compare);
}

/* ---- what damage has affected ---- */

static void suspect(void *arg, uint64_t number)
{
	struct recovery *recovery = arg;

	if (recovery->status == 0)
		recovery->status = buf_append(&recovery->suspects, &number, sizeof(number));
}

static void report_damaged(struct overlay *overlay, const struct inode *inode)
{
	struct buf path = BUF_INIT(0);
	struct buf *all = &overlay->damaged;
	bool is_named = false;

	overlay->was_damaged = true;
	if (all->len < DAMAGED_BYTES_MAX && inode->parent &&
	    overlay_path(overlay, inode, &path) == 0) {
		for (size_t at = 0; at < all->len && !is_named;
		     at += strlen((char *)all->data + at) + 1)
			is_named = strcmp((char *)all->data + at, (char *)path.data) == 0;
		if (!is_named)
			buf_append(all, path.data, path.len + 1);
	}
	buf_deinit(&path);
}

static void discarded(void *arg, const struct inode *inode)
{
	report_damaged(((struct recovery *)arg)->overlay, inode);
}

/* Reports an inode as damaged. A file also becomes a draft. */
static int mark_damaged(struct overlay *overlay, uint64_t number)
{
	struct inode inode;
	int r;

	if (!inode_find(overlay->log.map, ITEM_INODE, number, &inode) || !inode.parent)
		return 0;
	report_damaged(overlay, &inode);
	if (!S_ISREG(inode.attr.mode) || inode.attr.provisional)
		return 0;
	r = change_touch(overlay, change_of(overlay, &inode));
	if (r < 0)
		return r;
	redo_begin(&overlay->log);
	if (!inode.draft.since_ns)
		draft_begin(overlay, &inode, NULL);
	inode.draft.flaw = DRAFT_DAMAGED;
	redo_put_inode(&overlay->log, ITEM_INODE, &inode);
	return overlay_commit(overlay, NULL, 0);
}

/* ---- repairs ---- */

static bool is_folder(const struct map *map, uint64_t number)
{
	struct inode inode;

	return number == OVERLAY_ROOT ||
	       (inode_find(map, ITEM_INODE, number, &inode) && S_ISDIR(inode.attr.mode) &&
		!inode.attr.provisional && inode.parent);
}

static int repair_entry(struct recovery *recovery, const struct item *item)
{
	struct overlay *overlay = recovery->overlay;
	const struct entry entry = entry_of(item);
	struct inode child;
	const bool has_child = inode_find(overlay->log.map, ITEM_INODE, entry.child, &child);
	const bool has_folder = is_folder(overlay->log.map, item->id);

	if (has_child && entry.partial)
		draft_partial_name(&child, child.name);
	if (has_folder && (!entry.child || (has_child && child.parent == item->id &&
					    strcmp(child.name, item->name) == 0 &&
					    (!entry.partial || child.draft.partial))))
		return 0;
	suspect(recovery, item->id);
	overlay->was_damaged = true;
	redo_begin(&overlay->log);
	if (has_folder && has_child) /* the child has moved away */
		redo_put_entry(&overlay->log, item->id, item->name,
			       (struct entry){ .covers = true });
	else
		redo_delete(&overlay->log, item_key(item));
	return overlay_commit(overlay, NULL, 0);
}

static bool is_own_ancestor(const struct map *map, const struct inode *folder)
{
	uint64_t fast = folder->parent, slow = folder->number;
	struct inode inode;

	for (bool slow_moves = false; fast != slow; slow_moves = !slow_moves) {
		if (!inode_find(map, ITEM_INODE, fast, &inode))
			return false;
		fast = inode.parent;
		if (fast == folder->number)
			return true;
		if (slow_moves && inode_find(map, ITEM_INODE, slow, &inode))
			slow = inode.parent;
	}
	return fast == folder->number;
}

static void choose_recovered_name(const struct overlay *overlay, struct inode *inode)
{
	unsigned long long id = inode->number ^ redo_next(&overlay->log);

	do
		snprintf(inode->name, sizeof(inode->name), "recovered-%014llx", id++);
	while (entry_find(overlay->log.map, OVERLAY_ROOT, inode->name));
}

/* Restores the entry and the ITEM_DRAFT of an inode. The inode gets a top-level name if its folder
 * is lost or lies below the inode itself, or if another inode has its name. */
static int repair_inode(struct recovery *recovery, struct inode *inode)
{
	struct overlay *overlay = recovery->overlay;
	const struct key draft = inode_key(ITEM_DRAFT, inode->number);
	const struct item *item = entry_find(overlay->log.map, inode->parent, inode->name);
	const uint64_t occupant = item ? entry_of(item).child : 0;
	const bool has_place =
	    is_folder(overlay->log.map, inode->parent) &&
	    (occupant == 0 || occupant == inode->number) &&
	    !(S_ISDIR(inode->attr.mode) && is_own_ancestor(overlay->log.map, inode));
	const bool lacks_draft = inode->draft.since_ns && !map_get(overlay->log.map, &draft);
	const bool has_partial =
	    inode->draft.partial && draft_has_partial_entry(overlay->log.map, inode);

	if (has_place && occupant && !lacks_draft && has_partial == !!inode->draft.partial)
		return 0;
	suspect(recovery, inode->number);
	overlay->was_damaged = true;
	redo_begin(&overlay->log);
	if (lacks_draft)
		redo_put_empty(&overlay->log, draft);
	if (!has_place) {
		if (occupant == inode->number)
			redo_delete(&overlay->log, item_key(item));
		if (has_partial) {
			draft_partial_name(inode, inode->name);
			entry_set(overlay, inode->parent, inode->name, 0, true);
		}
		inode->parent = OVERLAY_ROOT;
		choose_recovered_name(overlay, inode);
	}
	if (!has_place || !has_partial)
		inode->draft.partial = 0;
	redo_put_inode(&overlay->log, ITEM_INODE, inode);
	entry_set(overlay, inode->parent, inode->name, inode->number, true);
	return overlay_commit(overlay, NULL, 0);
}

static int repair_name(struct overlay *overlay, const struct item *top)
{
	struct name_state state = { .safe_s = 0 };
	struct inode inode;

	if (map_get(overlay->log.map, &(struct key){ ITEM_NAME, 0, 0, top->name }))
		return 0;
	overlay->was_damaged = true;
	if (inode_find(overlay->log.map, ITEM_INODE, entry_of(top).child, &inode))
		state.base = state.origin = inode.base.cid;
	redo_begin(&overlay->log);
	redo_put_name(&overlay->log, top->name, &state);
	return overlay_commit(overlay, NULL, 0);
}

static int repair_draft(struct overlay *overlay, const struct item *item)
{
	struct inode inode;

	if (inode_find(overlay->log.map, ITEM_INODE, item->id, &inode) && inode.draft.since_ns &&
	    inode.parent)
		return 0;
	redo_begin(&overlay->log);
	redo_delete(&overlay->log, item_key(item));
	return overlay_commit(overlay, NULL, 0);
}

static int repair_vector(struct overlay *overlay, const struct item *item)
{
	if (map_get(overlay->log.map, &(struct key){ ITEM_NAME, 0, 0, item->name }))
		return 0;
	redo_begin(&overlay->log);
	redo_delete(&overlay->log, item_key(item));
	return overlay_commit(overlay, NULL, 0);
}

/* Repairs all items of one kind. For ITEM_NAME, it visits the entries of the root. */
static int repair_kind(struct recovery *recovery, enum item_kind kind)
{
	struct overlay *overlay = recovery->overlay;
	struct map *map = map_snapshot(overlay->log.map);
	struct inode inode;
	int r = 0;

	map_each_of_kind (item, map, kind == ITEM_NAME ? ITEM_ENTRY : kind) {
		if (r < 0 || (kind == ITEM_NAME && item->id != OVERLAY_ROOT))
			break;
		if (kind == ITEM_ENTRY)
			r = repair_entry(recovery, item);
		else if (kind == ITEM_NAME)
			r = repair_name(overlay, item);
		else if (kind == ITEM_DRAFT)
			r = repair_draft(overlay, item);
		else if (kind == ITEM_VECTOR)
			r = repair_vector(overlay, item);
		else if (inode_find(overlay->log.map, ITEM_INODE, item->id, &inode) && inode.parent)
			r = repair_inode(recovery, &inode);
	}
	map_release(map);
	return r;
}

/* ---- what only the earlier process needed ---- */

static int add_contents(const struct map *map, enum item_kind kind, struct buf *ret)
{
	struct inode inode;
	int r = 0;

	map_each_of_kind (item, map, kind)
		if (r == 0 && inode_find(map, kind, item->id, &inode))
			r = buf_append(ret, &inode.content, sizeof(inode.content));
	return r;
}

/* Appends the IDs under which pending versions have their blocks (saved_blocks.c). */
static int add_versions(const struct map *map, struct buf *ret)
{
	struct name_state state;
	int r = 0;

	map_each_of_kind (item, map, ITEM_NAME) {
		name_state_of(item, &state);
		if (r == 0)
			r = buf_append(ret, &state.version_seq, sizeof(state.version_seq));
	}
	return r;
}

/* Deletes the items that only open files needed. Failures are ignored, because the next start
 * repeats the deletion. */
static void delete_unused(struct overlay *overlay)
{
	struct map *map = map_snapshot(overlay->log.map);
	struct buf contents = BUF_INIT(0);
	const struct item *extent;
	struct inode inode;

	map_each_of_kind (item, map, ITEM_INODE) {
		inode_of(item, &inode);
		if (inode.parent)
			continue;
		redo_begin(&overlay->log);
		inode_delete(overlay, &inode);
		redo_commit(&overlay->log, NULL, 0);
	}
	if (add_contents(map, ITEM_INODE, &contents) == 0 &&
	    add_contents(map, ITEM_DRAFT, &contents) == 0 && add_versions(map, &contents) == 0) {
		struct key after = { ITEM_EXTENT, 0, UINT64_MAX, "" };

		sort_numbers(&contents);
		for (; (extent = map_next_of_kind(map, &after)); after.id = extent->id) {
			if (has_number(&contents, extent->id))
				continue;
			redo_begin(&overlay->log);
			redo_drop(&overlay->log, ITEM_EXTENT, extent->id, UINT64_MAX);
			redo_commit(&overlay->log, NULL, 0);
		}
	}
	buf_deinit(&contents);
	map_release(map);
}

/* ---- names ---- */

static int list_built(struct overlay *overlay, struct change *change)
{
	struct buf list = BUF_INIT(0);
	int r = subtree_list(overlay->log.map, change->name, &list);
	const struct visit *visits = (const void *)list.data;

	for (size_t i = list.len / sizeof(*visits); r == 0 && i-- > 0;)
		if (visits[i].entry.child)
			r = buf_append(&change->built, &visits[i].entry.child, sizeof(uint64_t));
	buf_deinit(&list);
	return r;
}

static int load_name(struct overlay *overlay, const struct item *item)
{
	struct change *change = change_add(overlay, item->name);
	struct name_state state;

	if (!change)
		return -ENOMEM;
	name_state_of(item, &state);
	if (state.version_seq != 0)
		publish_state_move(state.pinned ? PUBLISH_REPLAYED_PINNED : PUBLISH_REPLAYED_BUILT,
				   &change->publish);
	/* Some inodes may already have the CIDs of a later version. Flushing the pending version
	 * would leave these inodes with bases that nothing keeps pinned. */
	if (state.version_seq != 0 && state.changed > state.version_seq)
		publish_state_move(PUBLISH_REPLAYED_CHANGE, &change->publish);
	change->covered = change_has_version(change) ? state.version_seq : state.stored;
	change->changed = state.changed;
	change->frozen = overlay->log.seq;
	if (state.changed > state.stored || change_has_version(change))
		change->oldest = 1;
	change->first_ms = change->last_ms = change->pinned_ms = overlay->now_ms;
	change->safe_s = state.safe_s;
	change->borrows = state.borrows;
	change->moved_root = state.moved_root;
	change->logged_uid = state.uid;
	change->caller = (struct change_caller){ .uid = state.uid, .program = "files" };
	return change_has_version(change) ? list_built(overlay, change) : 0;
}

/* After damage, it is unknown which changes the versions include, so all names are stored again. */
static int mark_names_dirty(struct overlay *overlay)
{
	int r = 0;

	list_each_entry (struct change, change, &overlay->changes.all, link)
		if (r == 0)
			r = change_touch(overlay, change);
	return r;
}

/* Sets @change->replayed_s to the time at which a file was last changed or moved. The log can come
 * from a backup, whose files must not win against those that were written after it. */
static int date_changes(struct overlay *overlay, struct change *change)
{
	const int64_t now_s = overlay->now_ns / NS_PER_S;
	struct buf list = BUF_INIT(0);
	const int r = subtree_list(overlay->log.map, change->name, &list);
	const struct visit *visits = (const void *)list.data;
	struct name_state state;
	struct inode inode;
	int64_t last_s;

	change_read_state(overlay, change, &state);
	last_s = state.first_s;
	for (size_t i = 0; i < list.len / sizeof(*visits); i++)
		if (inode_find(overlay->log.map, ITEM_INODE, visits[i].entry.child, &inode) &&
		    !S_ISDIR(inode.attr.mode) && !inode.draft.since_ns &&
		    (inode.changed || visits[i].item->seq > inode.content) &&
		    inode.attr.ctime_ns / NS_PER_S > last_s)
			last_s = inode.attr.ctime_ns / NS_PER_S;
	if (last_s > 0)
		change->replayed_s = last_s < now_s ? last_s : now_s;
	buf_deinit(&list);
	return r;
}

/* ---- a start ---- */

/* Repairs the replayed map, loads its names, and marks the inodes that damage has affected. */
static int restore_invariants(struct recovery *recovery)
{
	static const enum item_kind order[] = { ITEM_ENTRY, ITEM_INODE, ITEM_DRAFT, ITEM_NAME,
						ITEM_VECTOR };
	struct overlay *overlay = recovery->overlay;
	const uint64_t *suspects;
	int r;

	for (size_t i = 0; i < ARRAY_LEN(order); i++) {
		r = repair_kind(recovery, order[i]);
		if (r < 0)
			return r;
	}
	map_each_of_kind (item, overlay->log.map, ITEM_NAME) {
		r = load_name(overlay, item);
		if (r < 0)
			return r;
	}
	if (recovery->status < 0)
		return recovery->status;
	sort_numbers(&recovery->suspects);
	suspects = (const void *)recovery->suspects.data;
	for (size_t i = 0; i < recovery->suspects.len / sizeof(*suspects); i++) {
		if (i > 0 && suspects[i] == suspects[i - 1])
			continue;
		r = mark_damaged(overlay, suspects[i]);
		if (r < 0)
			return r;
	}
	return overlay->was_damaged ? mark_names_dirty(overlay) : 0;
}

int overlay_recover(struct overlay *overlay, struct err *e)
{
	struct recovery recovery = { .overlay = overlay };
	struct redo_damage damage = { .suspect = suspect,
				      .discarded = discarded,
				      .arg = &recovery };
	int r = redo_replay(&overlay->log, &damage, e);

	overlay->error = e;
	overlay->was_damaged |= damage.found;
	if (r == 0)
		r = restore_invariants(&recovery);
	list_each_entry (struct change, change, &overlay->changes.all, link)
		if (r == 0 && !change_is_safe(change))
			r = date_changes(overlay, change);
	buf_deinit(&recovery.suspects);
	if (r < 0)
		return e && e->code == r ? r : err_sys(e, r, "cannot read the log");
	delete_unused(overlay);
	overlay->drafts_due_ns = overlay->now_ns; /* The log may have old drafts. */
	return 0;
}

/* ---- the data of the earlier process ---- */

/* Replaces the bytes of an extent that are in a damaged range by zeros. Returns 1 if there were
 * any. */
static int zero_damaged(struct overlay *overlay, const struct item *item,
			const struct redo_range *damaged, size_t n)
{
	const struct extent extent = extent_of(item);
	const struct segment *segment = redo_segment(&overlay->log, extent.segment);
	const uint64_t end = extent.at + (extent.end - extent.start);
	/* The batches that describe the rest of the data file can be lost too. */
	const struct redo_range rest = { extent.segment,
					 segment ? (uint32_t)segment->size[REDO_DATA] : 0,
					 UINT32_MAX };
	int found = 0;

	for (size_t i = 0; extent.segment != 0 && i <= n; i++) {
		const struct redo_range *range = i < n ? &damaged[i] : &rest;
		const uint64_t from = range->at > extent.at ? range->at : extent.at;
		const uint64_t to =
		    (uint64_t)range->at + range->n < end ? (uint64_t)range->at + range->n : end;
		int r;

		if (range->segment != extent.segment || from >= to)
			continue;
		if (segment)
			overlay->log.disk->keep(overlay->log.arg, extent.segment);
		redo_begin(&overlay->log);
		redo_put_extent(&overlay->log, item->id,
				(struct extent){ .start = extent.start + (from - extent.at),
						 .end = extent.start + (to - extent.at) },
				0);
		r = overlay_commit(overlay, NULL, 0);
		if (r < 0)
			return r;
		found = 1;
	}
	return found;
}

static int mark_owners_damaged(struct overlay *overlay, const struct map *map, enum item_kind kind,
			       const struct buf *contents)
{
	struct inode inode;
	int r = 0;

	map_each_of_kind (item, map, kind) {
		if (r < 0 || !inode_find(map, kind, item->id, &inode) ||
		    !has_number(contents, inode.content))
			continue;
		r = mark_damaged(overlay, item->id);
		if (r < 0 || kind != ITEM_DRAFT)
			continue;
		redo_begin(&overlay->log); /* the content before the draft is damaged too */
		redo_drop(&overlay->log, ITEM_EXTENT, inode.content, UINT64_MAX);
		redo_put_empty(&overlay->log, inode_key(ITEM_DRAFT, item->id));
		r = overlay_commit(overlay, NULL, 0);
	}
	return r;
}

int overlay_end_check(struct overlay *overlay, const struct redo_range *damaged, size_t n)
{
	struct map *map = map_snapshot(overlay->log.map);
	struct buf contents = BUF_INIT(0);
	int r = 0;

	map_each_of_kind (item, map, ITEM_EXTENT) {
		r = zero_damaged(overlay, item, damaged, n);
		if (r == 1)
			r = buf_append(&contents, &item->id, sizeof(item->id));
		if (r < 0)
			break;
	}
	/* A snapshot from before the repair would have the damaged bytes. */
	list_each_entry (struct change, change, &overlay->changes.all, link)
		if (r < 0 || contents.len > 0)
			change_end_replay(change);
	if (r == 0 && contents.len > 0)
		r = mark_owners_damaged(overlay, map, ITEM_INODE, &contents);
	if (r == 0 && contents.len > 0)
		r = mark_owners_damaged(overlay, map, ITEM_DRAFT, &contents);
	buf_deinit(&contents);
	map_release(map);
	overlay->log.unchecked = r < 0;
	return r;
}
