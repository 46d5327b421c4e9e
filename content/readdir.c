#include "content/readdir.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "content/blocks.h"
#include "content/internal.h"
#include "content/listing.h"
#include "content/names.h"
#include "content/past_tree.h"
#include "content/task.h"
#include "types/unixfs_names.h"

/* The number of blocks of a sharded folder that one run of a task reads or requests. */
#define BLOCKS_AT_ONCE 128
#define WALK_FILES 32 /* number of entries to read ahead of sequential lookups */

/* Requests the first blocks of @entry and of the next WALK_FILES @entries. There is no read-ahead
 * unless the task has to wait for @entry. */
static void request_next_files(struct content_task *task, struct unixfs_entry entry,
			       struct pb_reader entries)
{
	unsigned n = 0;
	struct unixfs block;
	struct cid cid;
	int r;

	do {
		/* A raw block is not fetched from other nodes just to learn its size. */
		r = cid_from_bytes(entry.cid, entry.cid_len, &cid, NULL);
		if (r == 0 && cid_codec(&cid) != CODEC_RAW)
			r = block_get(task, &cid, BLOCK_ANYWHERE, &block);
		if (n == 0 && r != CONTENT_WAIT)
			return;
	} while (n++ < WALK_FILES && unixfs_next(&entries, &entry) == 1);
}

/* Detects sequential lookups: starts read-ahead if @found directly follows the entry that was last
 * looked up in @folder. */
static void follow_walk(struct content_task *task, struct node *folder,
			const struct unixfs_found *found)
{
	struct pb_reader after_last = found->block.entries;
	struct unixfs_entry next;

	if (folder->after_last <= after_last.end - after_last.p && !task->this_run.awaits_bulk) {
		after_last.p = after_last.end - folder->after_last;
		if (unixfs_next(&after_last, &next) == 1 && next.cid == found->entry.cid)
			request_next_files(task, found->entry, found->rest);
	}
	folder->after_last = found->rest.end - found->rest.p;
}

static int explain_damage(struct content_task *task, const struct cid *folder)
{
	return err_set(
	    &task->error, -EBADMSG,
	    "cannot read the folder %.100s: it is invalid UnixFS. Add it again from its source",
	    cid_text(folder).s);
}

int readdir_find(struct content_task *task, const struct cid *cid, struct node *folder,
		 const char *name, struct cid *ret_cid, uint64_t *ret_size)
{
	const struct unixfs_folder blocks = { cid, block_get_for_task, task };
	struct unixfs_found found;
	const int r = unixfs_lookup(&blocks, name, strlen(name), &found);

	if (r != 0)
		return r == -EBADMSG ? explain_damage(task, cid) : r;
	if (folder && found.block.type == UNIXFS_FOLDER)
		follow_walk(task, folder, &found);
	*ret_size = found.entry.size;
	return cid_from_bytes(found.entry.cid, found.entry.cid_len, ret_cid, NULL);
}

/* ---- listings ---- */

/* Adds the entries from the cached blocks of a stored folder, and requests the other blocks.
 * Returns 0 when the listing is complete, CONTENT_WAIT, or -errno. */
static int load_content(struct content_task *task, struct folder_listing *listing,
			const struct cid *folder, int64_t pin_ns)
{
	const size_t end = listing->blocks_read + BLOCKS_AT_ONCE;
	const struct listing_entry first = { .cid_len = folder->len };
	int r = listing->blocks.len > 0
		    ? 0
		    : listing_add(listing, &listing->blocks, first, folder->bytes, "");
	bool waits = false;
	struct listing_entry *all;
	struct unixfs block;
	struct cid cid;

	for (size_t i = listing->blocks_read;
	     r == 0 && i < end && i < listing_count(&listing->blocks); i++) {
		all = (struct listing_entry *)(void *)listing->blocks.data;
		r = cid_from_bytes(listing->bytes.data + all[i].at, all[i].cid_len, &cid,
				   &task->error);
		if (r == 0)
			r = block_get(task, &cid, BLOCK_ANYWHERE, &block);
		if (r == CONTENT_WAIT) {
			waits = true;
			r = 0;
			continue;
		}
		if (r == -EIO && i > 0 && block_hole(task->content, &cid) != BLOCK_NO_HOLE) {
			listing->lacks_shards = true;
			all[i] = all[listing->blocks_read++];
			r = 0;
			continue;
		}
		if (r == 0 && block.type != UNIXFS_SHARD && (i > 0 || block.type != UNIXFS_FOLDER))
			r = i == 0 ? -ENOTDIR : -EBADMSG;
		/* Mark block i as read. If an earlier block is still missing, it moves to this
		 * slot. */
		all[i] = all[listing->blocks_read++];
		if (r == 0)
			r = listing_add_block(listing, &block, pin_ns);
	}
	if (r == -EFBIG)
		err_set(&task->error, r, "the folder has more than %d entries",
			LISTING_ENTRIES_MAX);
	if (r != 0)
		return r == -EBADMSG ? explain_damage(task, folder) : r;
	if (waits)
		return CONTENT_WAIT;
	if (listing->blocks_read < listing_count(&listing->blocks))
		return task_yield(task);
	return listing->has_shortened ? listing_separate_short_forms(listing, &task->error) : 0;
}

/* Adds a pin to the listing @arg. */
static int add_pin(void *arg, const char *name, const struct named_pin *pin)
{
	struct folder_listing *listing = arg;
	struct listing_entry entry = { .cid_len = pin->cid.len,
				       .name_len = (uint16_t)strlen(name),
				       .pin_ns = pin->time_ns };

	return listing_add(listing, &listing->entries, entry, pin->cid.bytes, name);
}

/* Adds the next page of top-level names, and yields to other tasks if more may follow. */
static int load_root(struct content_task *task, struct folder_listing *listing)
{
	int r = task_may_wait(task);

	if (r == 0)
		r = overlay_drop_removed(&task->content->overlay);
	if (r != 0)
		return r;
	r = names_page(task->content, &listing->names_at, add_pin, listing);
	return r == 1 ? task_yield(task) : r;
}

/* Lists a folder NAME~versions. An unknown NAME is no error, because the folder briefly outlives
 * its last version. */
static int load_versions(struct content *content, struct folder_listing *listing,
			 const char *folder)
{
	int r = name_versions(content, folder, add_pin, listing);

	return r == -ENOENT ? 0 : r;
}

static int add_overlay_entry(void *arg, const char *name, mode_t type)
{
	struct folder_listing *listing = arg;
	const struct listing_entry entry = { .name_len = (uint16_t)strlen(name), .type = type };

	return listing_add(listing, &listing->entries, entry, NULL, name);
}

/* Removes the stored entries that the overlay hides, and adds the entries of the overlay. */
static int apply_overlay(const struct overlay *overlay, struct folder_listing *listing,
			 const struct place *place)
{
	struct listing_entry *all = (struct listing_entry *)(void *)listing->entries.data;
	const size_t n = listing_count(&listing->entries);
	char name[NAME_MAX + 1];
	size_t kept = 0;

	if ((place->kind != PLACE_ROOT && place->kind != PLACE_OVERLAY) ||
	    !folder_has_entries(overlay->log.map, place->number))
		return 0;
	for (size_t i = 0; i < n; i++) {
		memcpy(name, listing_name(listing, &all[i]), all[i].name_len);
		name[all[i].name_len] = '\0';
		if (!overlay_hides(overlay, place, name))
			all[kept++] = all[i];
	}
	listing->entries.len = kept * sizeof(*all);
	return overlay_list(overlay, place, add_overlay_entry, listing);
}

/* Returns whether @listing is unfinished and can be resumed, which requires that the folder at
 * @place still has the same base. */
static bool continues(const struct folder_listing *listing, const struct place *place)
{
	const struct listing_entry *first = (const void *)listing->blocks.data;

	return !listing->is_complete &&
	       (place->kind == PLACE_ROOT ||
		(first && first->cid_len == place->cid.len &&
		 memcmp(listing->bytes.data + first->at, place->cid.bytes, place->cid.len) == 0));
}

int readdir_list(struct content_task *task, struct folder_listing *listing,
		 const struct place *place, const char *name)
{
	int r = 0;

	if (!continues(listing, place))
		listing_deinit(listing);
	if (place->kind == PLACE_ROOT)
		r = load_root(task, listing);
	else if (place->role == NODE_PAST || place->role == NODE_PAST_STATE)
		r = past_tree_list(task, place->role == NODE_PAST ? NULL : name, listing);
	else if (place->kind == PLACE_VIRTUAL)
		r = load_versions(task->content, listing, name);
	else if (cid_defined(&place->cid))
		r = load_content(task, listing, &place->cid, place->untimed_ns);
	listing->is_complete = r != CONTENT_WAIT;
	if (r == 0)
		r = apply_overlay(&task->content->overlay, listing, place);
	if (r < 0)
		listing->lacks_shards = false;
	if (r != 0 || !listing->lacks_shards)
		return r;
	return err_set(&task->error, -EIO,
		       "some names of this large folder are in a block that is damaged or lost. "
		       "health/problems says what brings it back. Move the other entries to a new "
		       "folder before you remove this one");
}

/* ---- comparing ---- */

/* Returns the first block of @side that is not read yet, or NULL. Its field "size" is its depth. */
static const struct listing_entry *next_block(const struct folder_listing *side)
{
	const struct listing_entry *all = (const void *)side->blocks.data;

	return side->blocks_read < listing_count(&side->blocks) ? &all[side->blocks_read] : NULL;
}

/* Adds the links of the block @next to @side, unless the @other side has that block too. */
static int read_unshared(struct content_task *task, struct folder_listing *side,
			 struct listing_entry next, const struct folder_listing *other)
{
	const size_t known = listing_count(&side->blocks);
	struct unixfs block;
	struct cid cid;
	int r = cid_from_bytes(side->bytes.data + next.at, next.cid_len, &cid, &task->error);

	if (r == 0 && !cid_set_has(&other->shards, &cid)) {
		r = block_get(task, &cid, BLOCK_ANYWHERE, &block);
		if (r == 0 && block.type != UNIXFS_SHARD &&
		    (next.size > 0 || block.type != UNIXFS_FOLDER))
			r = -EBADMSG;
		if (r == 0)
			r = listing_add_block(side, &block, 0);
	}
	if (r != 0)
		return r == -EBADMSG ? explain_damage(task, &cid) : r;
	side->blocks_read++;
	for (size_t i = known; i < listing_count(&side->blocks); i++)
		((struct listing_entry *)(void *)side->blocks.data)[i].size = next.size + 1;
	return 0;
}

/* Both sides are read level by level, so a shared shard is known before its turn comes. */
int readdir_list_unshared(struct content_task *task, struct folder_listing sides[2],
			  const struct cid folders[2])
{
	int r = task_may_wait(task);

	for (size_t k = 0; r == 0 && k < 2; k++)
		if (sides[k].blocks.len == 0 && cid_defined(&folders[k]))
			r = listing_add_shard(&sides[k],
					      &(struct unixfs_entry){ .cid = folders[k].bytes,
								      .cid_len = folders[k].len });
	for (size_t n = 0; r == 0 && n < BLOCKS_AT_ONCE; n++) {
		const struct listing_entry *next[2] = { next_block(&sides[0]),
							next_block(&sides[1]) };
		const size_t k = !next[0] || (next[1] && next[1]->size < next[0]->size);

		if (!next[k])
			return 0;
		r = read_unshared(task, &sides[k], *next[k], &sides[1 - k]);
	}
	return r != 0 ? r : task_yield(task);
}
