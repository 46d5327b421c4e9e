/*
 * Records the CIDs of a version in its inodes, and later drops the items that the version includes.
 * No batch changes what programs see. So both steps release the lock between two batches, and can
 * fail or crash after any of them.
 */
#include <assert.h>
#include <errno.h>
#include <string.h>

#include "content/overlay/build.h"
#include "content/overlay/internal.h"

/* Commits a batch of independent records, and lets other threads have the lock. */
static int commit_step(struct overlay *overlay, const struct version_io *io, bool is_last)
{
	const int r = redo_commit(&overlay->log, NULL, 0);

	if (r < 0)
		return err_sys(io->error, r, "cannot write to the data folder of this peer");
	if (!is_last) {
		io->unlock(io->arg);
		io->lock(io->arg);
		redo_begin(&overlay->log);
	}
	return 0;
}

static const enum item_kind inode_kinds[] = { ITEM_INODE, ITEM_DRAFT };

/* ---- noting ---- */

/* Records the CID of one built inode. If the inode has moved to another name since the snapshot, a
 * later version of that name takes precedence. If the file has been emptied since, the built
 * content is the one that its ITEM_DRAFT has saved. */
static void note_inode(struct overlay *overlay, const struct built *built, uint64_t seq,
		       bool has_times)
{
	struct inode inode;

	for (size_t i = 0; i < ARRAY_LEN(inode_kinds); i++) {
		if (!inode_find(overlay->log.map, inode_kinds[i], built->number, &inode) ||
		    inode.content != built->content || inode.base.seq > seq ||
		    inode.built.seq > seq)
			continue;
		link_cid(&built->link, &inode.built.cid);
		inode.built.blocks = built->link.blocks;
		inode.built.size = built->size;
		inode.built.seq = seq;
		if (!has_times && inode.touched)
			inode.touched =
			    redo_next(&overlay->log); /* A later version stores the mtime. */
		redo_put_inode(&overlay->log, inode_kinds[i], &inode);
	}
}

int flush_note(struct overlay *overlay, struct change *change, const struct build *build,
	       uint64_t seq, bool has_times)
{
	const struct built *results = (const void *)build->results.data;
	int r = 0;

	buf_reset(&change->built);
	redo_begin(&overlay->log);
	for (size_t i = build->results.len / sizeof(*results); r == 0 && i-- > 0;) {
		if (!results[i].number)
			continue;
		r = buf_append(&change->built, &results[i].number, sizeof(results[i].number));
		note_inode(overlay, &results[i], seq, has_times);
		if (r == 0 && redo_is_full(&overlay->log))
			r = commit_step(overlay, build->io, false);
	}
	return r < 0 ? r : commit_step(overlay, build->io, true);
}

/* ---- flushing ---- */

static void set_base(struct overlay *overlay, uint64_t number, uint64_t seq)
{
	struct inode inode;

	for (size_t i = 0; i < ARRAY_LEN(inode_kinds); i++) {
		if (!inode_find(overlay->log.map, inode_kinds[i], number, &inode) ||
		    inode.built.seq != seq)
			continue;
		inode.base = inode.built;
		inode.built = (struct base){ .seq = 0 };
		inode.changed = inode.changed > seq ? inode.changed : 0;
		inode.touched = inode.touched > seq ? inode.touched : 0;
		redo_put_inode(&overlay->log, inode_kinds[i], &inode);
		if (!S_ISDIR(inode.attr.mode))
			redo_drop(&overlay->log, ITEM_EXTENT, inode.content, seq);
	}
}

/* Adds the records that drop an entry, if the version @seq includes the entry and nothing below it
 * has changed since. @folder is the new base of the entry's folder, or NULL for the root. Returns
 * whether the entry is dropped. */
static bool drop_entry(struct overlay *overlay, const struct item *item, uint64_t seq,
		       const struct cid *folder)
{
	struct inode child;

	if (item->seq > seq)
		return false;
	if (inode_find(overlay->log.map, ITEM_INODE, entry_of(item).child, &child)) {
		if (child.base.seq != seq || child.changed || child.touched ||
		    child.draft.since_ns || folder_has_entries(overlay->log.map, child.number))
			return false;
		inode_delete(overlay, &child);
		inode_save_to_node(overlay, &child, folder);
	}
	redo_delete(&overlay->log, item_key(item));
	return true;
}

static int drop_entries(struct overlay *overlay, const struct version_io *io, uint64_t number,
			uint64_t seq)
{
	char name[NAME_MAX + 1] = "";
	const struct key after = { ITEM_ENTRY, number, 0, name };
	const struct item *item;
	struct inode folder;
	int r = 0;

	while (r == 0 && (item = map_next(overlay->log.map, &after)) &&
	       inode_find(overlay->log.map, ITEM_INODE, number, &folder) &&
	       folder.base.seq == seq) {
		redo_begin(&overlay->log);
		for (; item && !redo_is_full(&overlay->log);
		     item = map_next(overlay->log.map, &after)) {
			drop_entry(overlay, item, seq, &folder.base.cid);
			strcpy(name, item->name);
		}
		r = commit_step(overlay, io, false);
	}
	return r;
}

static bool has_drafts(const struct overlay *overlay, const struct change *change)
{
	struct inode inode;

	map_each_of_kind (item, overlay->log.map, ITEM_DRAFT)
		if (inode_find(overlay->log.map, ITEM_INODE, item->id, &inode) &&
		    change_of(overlay, &inode) == change)
			return true;
	return false;
}

static int flush_name(struct overlay *overlay, struct change *change, const struct version_io *io)
{
	const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, change->name);
	struct name_state state;
	int r;

	change_read_state(overlay, change, &state);
	redo_begin(&overlay->log);
	name_drop_saved_blocks(overlay, &state);
	state.stored = state.version_seq;
	state.version_seq = state.version_blocks = state.generation = 0;
	state.version.len = state.source.len = 0;
	state.pinned = state.was_earlier = false;
	state.safe_s = state.version_s;
	state.has_drafts = has_drafts(overlay, change);
	cid_copy(&state.origin, &state.base);
	if (!change_is_dirty(change) && (!top || drop_entry(overlay, top, state.stored, NULL))) {
		name_delete(overlay, change->name);
	} else {
		name_move_vector(overlay, change->name, VECTOR_OF_VERSION, change->name,
				 VECTOR_OF_ORIGIN);
		redo_put_name(&overlay->log, change->name, &state);
	}
	r = commit_step(overlay, io, true);
	if (r < 0)
		return r;
	change->oldest = change_is_dirty(change) ? state.stored + 1 : 0;
	change->safe_s = state.safe_s;
	publish_state_move(PUBLISH_FLUSHED, &change->publish);
	change_end_replay(change);
	change->superseded = 0;
	change->follow_ms = 0;
	buf_deinit(&change->built);
	return 0;
}

int flush_version(struct overlay *overlay, struct change *change, const struct version_io *io)
{
	const uint64_t *numbers = (const void *)change->built.data;
	const size_t n = change->built.len / sizeof(*numbers);
	const uint64_t seq = change->covered;
	int r = 0;

	assert(change->busy && change_is_pinned(change));
	redo_begin(&overlay->log);
	for (size_t i = 0; r == 0 && i < n; i++) {
		set_base(overlay, numbers[i], seq);
		if (redo_is_full(&overlay->log) || i + 1 == n)
			r = commit_step(overlay, io, false);
	}
	for (size_t i = 0; r == 0 && i < n; i++)
		r = drop_entries(overlay, io, numbers[i], seq);
	/* The pins of the former bases may expire from now on, so no power failure may bring those
	 * bases back. */
	if (r == 0 && n > 0)
		r = io->sync_log(io->arg);
	return r < 0 ? r : flush_name(overlay, change, io);
}
