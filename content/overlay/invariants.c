/*
 * Checks the invariants that overlay.h states. Each text begins with the number that it has there.
 */
#include "content/overlay/internal.h"

static const char *check_entry(const struct overlay *overlay, const struct item *item)
{
	const struct map *map = overlay->log.map;
	const uint64_t child = entry_of(item).child;
	struct name_state state;
	struct inode inode;

	if (child && (!inode_find(map, ITEM_INODE, child, &inode) || inode.parent != item->id))
		return "1: an entry leads to no inode of its folder";
	if (item->id != OVERLAY_ROOT && !inode_exists(map, item->id))
		return "2: the folder of an entry is not in the overlay";
	if (item->id == OVERLAY_ROOT && !name_state_find(map, item->name, &state))
		return "3: an entry of the root has no ITEM_NAME";
	return NULL;
}

static const char *check_name(const struct overlay *overlay, const struct item *item)
{
	const struct change *change = change_find(overlay, item->name);
	struct name_state state;

	if (!change)
		return "3: an ITEM_NAME has no struct change";
	name_state_of(item, &state);
	if (change_has_version(change) != (state.version_seq != 0) ||
	    change_is_pinned(change) != state.pinned)
		return "4: a struct change and its ITEM_NAME disagree on the pending version";
	return NULL;
}

static const char *check_vector(const struct overlay *overlay, const struct item *item)
{
	struct name_state state;

	if (!name_state_find(overlay->log.map, item->name, &state))
		return "3: a version vector has no ITEM_NAME";
	return NULL;
}

static const char *check_inode(const struct overlay *overlay, const struct item *item)
{
	const struct key draft = inode_key(ITEM_DRAFT, item->id);
	const struct change *change;
	const struct item *entry;
	struct inode inode;

	inode_of(item, &inode);
	if ((inode.draft.since_ns != 0) != (map_get(overlay->log.map, &draft) != NULL))
		return "5: a draft has no ITEM_DRAFT, or another inode has one";
	if (!inode.parent)
		return NULL;
	entry = entry_find(overlay->log.map, inode.parent, inode.name);
	if (!entry || entry_of(entry).child != inode.number)
		return "1: an inode has no entry in its parent";
	if (inode.draft.partial && !draft_has_partial_entry(overlay->log.map, &inode))
		return "5: the NAME.partial-ID of a draft is missing";
	if (!inode.changed || inode.draft.since_ns)
		return NULL;
	change = change_of(overlay, &inode);
	if (!change || change_is_safe(change))
		return "6: a changed inode is in no name that waits to be stored";
	return NULL;
}

static const char *check_draft(const struct overlay *overlay, const struct item *item)
{
	return inode_exists(overlay->log.map, item->id) ? NULL : "5: an ITEM_DRAFT has no inode";
}

/* Until overlay_end_check has run, extents can refer to bytes that damage has destroyed. */
static const char *check_extents(const struct redo *log)
{
	const struct item *previous = NULL;
	uint64_t live = 0;

	map_each_of_kind (item, log->map, ITEM_EXTENT) {
		const struct extent extent = extent_of(item);
		const struct segment *segment = redo_segment(log, extent.segment);
		const uint64_t bytes = extent.end - extent.start;

		if (previous && previous->id == item->id && previous->end > extent.start)
			return "7: two extents overlap";
		previous = item;
		if (extent.segment == 0 || log->unchecked)
			continue;
		if (!segment || extent.at + bytes > segment->size[REDO_DATA])
			return "7: the bytes of an extent are not in the log";
		live += bytes;
	}
	if (!log->unchecked && live != log->live_data)
		return "7: the count of live bytes differs from the extents";
	return NULL;
}

const char *overlay_check_invariants(const struct overlay *overlay)
{
	static const struct {
		enum item_kind kind;
		const char *(*check)(const struct overlay *overlay, const struct item *item);
	} checks[] = {
		{ ITEM_ENTRY, check_entry },   { ITEM_NAME, check_name },
		{ ITEM_VECTOR, check_vector }, { ITEM_INODE, check_inode },
		{ ITEM_DRAFT, check_draft },
	};

	for (size_t i = 0; i < ARRAY_LEN(checks); i++) {
		map_each_of_kind (item, overlay->log.map, checks[i].kind) {
			const char *violation = checks[i].check(overlay, item);

			if (violation)
				return violation;
		}
	}
	return check_extents(&overlay->log);
}
