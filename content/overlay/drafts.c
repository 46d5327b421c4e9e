/*
 * A draft is a file that a program writes in one go. Until it ends, versions have the content from
 * before it, so a slow dump never replaces a good one. Once it is old or large, they also have it
 * as NAME.partial-ID, through an entry that programs here do not see.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "util/clock.h"
#include "util/utf8.h"

#define PARTIAL_STEM_MAX 200 /* so that the name also fits a pin */

bool draft_begins_with(int flags)
{
	return !(flags & O_APPEND) && (flags & O_TRUNC || (flags & O_ACCMODE) == O_WRONLY);
}

void draft_partial_name(const struct inode *inode, char ret[NAME_MAX + 1])
{
	const size_t n = utf8_cut(inode->name, strlen(inode->name), PARTIAL_STEM_MAX);

	memmove(ret, inode->name, n);
	sprintf(ret + n, ".partial-%08x", inode->draft.partial);
}

bool draft_has_partial_entry(const struct map *map, const struct inode *inode)
{
	char name[NAME_MAX + 1];
	const struct item *item;

	draft_partial_name(inode, name);
	item = entry_find(map, inode->parent, name);
	return item && entry_of(item).child == inode->number && entry_of(item).partial;
}

/* Returns when a draft is old enough to be exposed. A clock that was set back does not delay
 * that. */
static int64_t expose_due_ns(const struct overlay *overlay, const struct inode *inode)
{
	if (inode->draft.since_ns > overlay->now_ns || inode->draft.since_ns < 0)
		return overlay->now_ns;
	return inode->draft.since_ns + overlay->limits.busy_ms * NS_PER_MS;
}

void draft_begin(struct overlay *overlay, struct inode *inode, const struct inode *previous)
{
	if (previous)
		redo_put_inode(&overlay->log, ITEM_DRAFT, previous);
	else
		redo_put_empty(&overlay->log, inode_key(ITEM_DRAFT, inode->number));
	inode->draft = (struct draft){ .since_ns = overlay->now_ns ? overlay->now_ns : 1 };
	if (expose_due_ns(overlay, inode) < overlay->drafts_due_ns)
		overlay->drafts_due_ns = expose_due_ns(overlay, inode);
}

/* Returns the top-level name whose versions contain the NAME.partial-ID of a draft. */
static struct change *change_of_partial(const struct overlay *overlay, const struct inode *inode)
{
	char name[NAME_MAX + 1];

	if (inode->parent != OVERLAY_ROOT)
		return change_of(overlay, inode);
	draft_partial_name(inode, name);
	return change_find(overlay, name);
}

/* Marks @change dirty because of a change of @inode. Does nothing if @change is NULL. */
static int touch_path(struct overlay *overlay, struct change *change, const struct inode *inode)
{
	const int r = change_touch(overlay, change);

	if (r == 0 && change)
		change_note_path(overlay, change, inode->parent, inode->name, true);
	return r;
}

int inode_touch(struct overlay *overlay, const struct inode *inode)
{
	if (!inode->draft.since_ns)
		return touch_path(overlay, change_of(overlay, inode), inode);
	return inode->draft.partial ? touch_path(overlay, change_of_partial(overlay, inode), inode)
				    : 0;
}

void inode_count_bytes(struct overlay *overlay, const struct inode *inode, uint64_t n)
{
	struct change *change = NULL;

	if (!inode->draft.since_ns)
		change = change_of(overlay, inode);
	else if (inode->draft.partial)
		change = change_of_partial(overlay, inode);
	if (change)
		change->bytes += n;
}

/* ---- the end ---- */

int draft_prepare_end(struct overlay *overlay, const struct inode *inode)
{
	struct change *change = change_of(overlay, inode), *partial;
	int r = touch_path(overlay, change, inode);

	if (r < 0 || !inode->draft.partial || inode->parent != OVERLAY_ROOT)
		return r;
	partial = change_of_partial(overlay, inode);
	r = change_touch(overlay, partial);
	return r < 0 ? r : change_note_move(overlay, change, partial);
}

void draft_remove_partial(struct overlay *overlay, struct inode *inode)
{
	char name[NAME_MAX + 1];

	draft_partial_name(inode, name);
	entry_set(overlay, inode->parent, name, 0, false);
	inode->draft.partial = 0;
}

void draft_end(struct overlay *overlay, struct inode *inode)
{
	struct inode previous;

	if (!inode->draft.since_ns)
		return;
	if (inode_find(overlay->log.map, ITEM_DRAFT, inode->number, &previous))
		redo_drop(&overlay->log, ITEM_EXTENT, previous.content, UINT64_MAX);
	redo_delete(&overlay->log, inode_key(ITEM_DRAFT, inode->number));
	if (inode->draft.partial)
		draft_remove_partial(overlay, inode);
	inode->draft = (struct draft){ .since_ns = 0 };
	inode->changed = redo_next(&overlay->log);
}

int draft_finish(struct overlay *overlay, struct inode *inode)
{
	const int r = draft_prepare_end(overlay, inode);

	if (r < 0)
		return r;
	redo_begin(&overlay->log);
	draft_end(overlay, inode);
	redo_put_inode(&overlay->log, ITEM_INODE, inode);
	return overlay_commit(overlay, NULL, 0);
}

/* ---- NAME.partial-ID ---- */

/* A draft directly in files/ gets a pin of its own, with the options of the draft's name. */
static int begin_partial_pin(struct overlay *overlay, const struct inode *inode, const char *name)
{
	static const struct cid none = { .len = 0 };
	struct name_state own, state;
	struct change *change;
	const int r = change_begin(overlay, name, &none, &change);

	if (r < 0)
		return r;
	change_read_state(overlay, change_of(overlay, inode), &own);
	change_read_state(overlay, change, &state);
	cid_copy(&state.base, &own.base);
	state.partial = true;
	change->caller = change_of(overlay, inode)->caller;
	return change_commit(overlay, change, &state);
}

static int expose(struct overlay *overlay, struct inode *inode)
{
	const uint64_t seed[] = { (uint64_t)inode->draft.since_ns, inode->number };
	struct inode exposed = *inode;
	char name[NAME_MAX + 1];
	int r;

	exposed.draft.partial = (uint32_t)unixfs_hash((const char *)seed, sizeof(seed));
	do {
		exposed.draft.partial = exposed.draft.partial % UINT32_MAX + 1;
		draft_partial_name(&exposed, name);
	} while (entry_find(overlay->log.map, inode->parent, name));
	if (inode->parent == OVERLAY_ROOT)
		r = begin_partial_pin(overlay, inode, name);
	else
		r = change_touch(overlay, change_of(overlay, inode));
	if (r < 0)
		return r;
	redo_begin(&overlay->log);
	redo_put_inode(&overlay->log, ITEM_INODE, &exposed);
	redo_put_entry(&overlay->log, inode->parent, name,
		       (struct entry){ .child = inode->number, .partial = true });
	r = overlay_commit(overlay, NULL, 0);
	if (r < 0)
		return r;
	inode->draft = exposed.draft;
	inode_count_bytes(overlay, inode, inode->attr.size);
	return 0;
}

static bool can_be_exposed(const struct inode *inode)
{
	return inode->draft.since_ns && !inode->draft.partial && inode->attr.size > 0 &&
	       inode->draft.flaw != DRAFT_BASELESS;
}

int draft_expose_if_due(struct overlay *overlay, struct inode *inode)
{
	const bool is_due = inode->attr.size >= overlay->limits.version_bytes ||
			    expose_due_ns(overlay, inode) <= overlay->now_ns;

	return can_be_exposed(inode) && is_due ? expose(overlay, inode) : 0;
}

int draft_withdraw(struct overlay *overlay, struct inode *inode, struct change **ret_former)
{
	struct change *partial = change_of_partial(overlay, inode);
	int r = change_touch(overlay, partial);

	if (r < 0)
		return r;
	redo_begin(&overlay->log);
	draft_remove_partial(overlay, inode);
	redo_put_inode(&overlay->log, ITEM_INODE, inode);
	r = overlay_commit(overlay, NULL, 0);
	if (r < 0)
		return r;
	overlay->drafts_due_ns = overlay->now_ns; /* in case draft_expose_again does not follow */
	*ret_former = partial;
	return 0;
}

int draft_expose_again(struct overlay *overlay, struct inode *inode, struct change *former)
{
	const int r = expose(overlay, inode);

	return r < 0 ? r : change_note_move(overlay, change_of_partial(overlay, inode), former);
}

/* Finds the first draft after the inode *@number, and sets *@number to the draft's number. */
static bool next_draft(const struct overlay *overlay, uint64_t *number, struct inode *ret)
{
	const struct key key = inode_key(ITEM_DRAFT, *number);
	const struct item *item = map_next_of_kind(overlay->log.map, &key);

	if (!item)
		return false;
	*number = item->id;
	return inode_find(overlay->log.map, ITEM_INODE, item->id, ret);
}

int overlay_expose_drafts(struct overlay *overlay, bool all)
{
	int64_t due = INT64_MAX;
	struct inode inode;
	int r = 0;

	for (uint64_t number = 0; r == 0 && next_draft(overlay, &number, &inode);) {
		const bool is_old = expose_due_ns(overlay, &inode) <= overlay->now_ns;

		if (!is_old && !inode.draft.partial && expose_due_ns(overlay, &inode) < due)
			due = expose_due_ns(overlay, &inode);
		if (!can_be_exposed(&inode) || !(is_old || all))
			continue;
		r = overlay_rebase(overlay, change_of(overlay, &inode)->name);
		if (r == 0)
			r = expose(overlay, &inode);
	}
	overlay->drafts_due_ns =
	    r == 0 ? due : overlay->now_ns + overlay->limits.busy_ms * NS_PER_MS;
	return r;
}

int overlay_each_draft(struct overlay *overlay, enum draft_phase phase,
		       int (*each)(void *arg, const struct change *change,
				   const struct inode *draft),
		       void *arg)
{
	struct inode inode;
	int r = 0;

	for (uint64_t number = 0; r == 0 && next_draft(overlay, &number, &inode);) {
		const struct node *node = node_find(&overlay->nodes, number);
		const bool has_owner = node && node->draft_owners > 0;

		if (has_owner == (phase == DRAFTS_IN_PROGRESS))
			r = each(arg, change_of(overlay, &inode), &inode);
	}
	return r;
}
