/*
 * Renames a top-level name of the overlay after the cluster has renamed its pins. Unlike mv, this
 * leaves no whiteout: the overlay looks as if it had always used the new name.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "types/name.h"

/* Copies a version vector to the name @to. All peers derive the vector of a pin without stamps from
 * its CID and name, so such a vector is derived again. */
static int move_vector(struct overlay *overlay, const char *from, const char *to,
		       enum vector_of which)
{
	struct version_vector vector = { .n_seen = 0 };
	char name[NAME_MAX + 1];
	const size_t n = name_of_shown(to, name);
	struct cid cid;
	int r = name_read_vector(overlay, from, which, &vector);

	cid_copy(&cid, &vector.cid);
	if (r == 0 && version_vector_is_stamped(&vector))
		strcpy(vector.name, name);
	else if (r == 0 && !version_vector_is_empty(&vector))
		r = version_vector_of_origin(&cid, name, n, &vector);
	name_put_vector(overlay, to, which, &vector);
	version_vector_deinit(&vector);
	return r;
}

static int move_items(struct overlay *overlay, const char *from, const char *to)
{
	const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, from);
	struct name_state state;
	struct inode root;
	int r;

	if (!name_state_find(overlay->log.map, from, &state))
		return 0;
	redo_begin(&overlay->log);
	if (top) {
		redo_put_entry(&overlay->log, OVERLAY_ROOT, to, entry_of(top));
		redo_delete(&overlay->log, item_key(top));
	}
	if (top && inode_find(overlay->log.map, ITEM_INODE, entry_of(top).child, &root)) {
		strcpy(root.name, to);
		redo_put_inode(&overlay->log, ITEM_INODE, &root);
	}
	redo_put_name(&overlay->log, to, &state);
	r = move_vector(overlay, from, to, VECTOR_OF_ORIGIN);
	if (r == 0)
		r = move_vector(overlay, from, to, VECTOR_OF_VERSION);
	name_delete(overlay, from);
	return r < 0 ? r : overlay_commit(overlay, NULL, 0);
}

/* Moves all fields except the name and the table links to @to. @from is then idle, and owns
 * nothing. */
static void move_change(struct change *from, struct change *to)
{
	const size_t kept = offsetof(struct change, changed);
	const size_t n = offsetof(struct change, name) - kept;

	memcpy((char *)to + kept, (char *)from + kept, n);
	memset((char *)from + kept, 0, n);
	if (to->partner)
		to->partner->partner = to;
	to->follow_ms = 0;
}

static int move_name(struct overlay *overlay, struct change *change, const char *to)
{
	struct change *renamed = change_add(overlay, to);
	int r = renamed ? move_items(overlay, change->name, to) : -ENOMEM;

	if (r < 0)
		return r;
	change_end_replay(change);
	move_change(change, renamed);
	/* The moved entry is newer than any snapshot, so flushing it takes another version. */
	return entry_find(overlay->log.map, OVERLAY_ROOT, to) ? change_touch(overlay, renamed) : 0;
}

/* A draft directly in files/ can have a second top-level name, NAME.partial-ID, which is derived
 * from its own. So that entry is removed before the move, and made again afterwards. */
static int move_name_and_partial(struct overlay *overlay, struct change *change, const char *to)
{
	const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, change->name);
	struct change *former;
	struct inode root;
	int r;

	if (!top || !inode_find(overlay->log.map, ITEM_INODE, entry_of(top).child, &root) ||
	    !root.draft.partial)
		return move_name(overlay, change, to);
	r = draft_withdraw(overlay, &root, &former);
	if (r < 0)
		return r;
	r = move_name(overlay, change, to);
	if (r < 0)
		return r;
	inode_find(overlay->log.map, ITEM_INODE, root.number, &root); /* Read its new name. */
	return draft_expose_again(overlay, &root, former);
}

int overlay_relabel(struct overlay *overlay, const char *from, const char *to)
{
	struct node *node = node_named(&overlay->nodes, OVERLAY_ROOT, from);
	struct change *change = change_find(overlay, from);
	char *name = strdup(to);
	int r = name ? 0 : -ENOMEM;

	assert(!change_find(overlay, to) && !(change && change->busy));
	if (r == 0 && change)
		r = move_name_and_partial(overlay, change, to);
	if (node && name && (r == 0 || entry_find(overlay->log.map, OVERLAY_ROOT, to))) {
		struct node *other = node_named(&overlay->nodes, OVERLAY_ROOT, to);

		if (other)
			node_remove(&overlay->nodes, other);
		node_hold(&overlay->nodes, node);
		node_move(&overlay->nodes, node, OVERLAY_ROOT, name);
		node_release(&overlay->nodes, node, 1);
	} else {
		free(name);
	}
	changes_sweep(overlay);
	return r;
}
