/* The functions for tasks that change the tree. Each is one operation of the overlay. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "content/internal.h"
#include "util/clock.h"

#define LINK_MS 60000 /* see struct recent_link */

static struct overlay *overlay_of(const struct content_task *t)
{
	return &t->content->overlay;
}

/* ---- files ---- */

int content_write(struct content_task *t, struct content_open *open, uint64_t offset,
		  const void *data, size_t size)
{
	const struct node *node = open->file.node;
	const bool appends = offset == node->attr.size;
	int r = sync_pace_writer(t);

	if (r == 0)
		r = overlay_write(overlay_of(t), &open->file, offset, data, size);
	if (r == 0 && appends)
		early_note_append(t->content, node, size);
	return sync_await_room(t, r);
}

int content_allocate(struct content_task *t, struct content_open *open, int flags, uint64_t offset,
		     uint64_t size)
{
	const int zeroing = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE;

	if (flags & ~(zeroing | FALLOC_FL_KEEP_SIZE))
		return -EOPNOTSUPP;
	return sync_await_room(t,
			       overlay_allocate(overlay_of(t), &open->file, offset, size,
						flags & zeroing, !(flags & FALLOC_FL_KEEP_SIZE)));
}

int content_flush_file(struct content_task *t, struct content_open *open)
{
	return open->file.node ? overlay_flush(overlay_of(t), &open->file) : 0;
}

int content_set_attr(struct content_task *t, const struct content_new_attr *attr,
		     struct content_node *ret)
{
	struct overlay *o = overlay_of(t);
	struct node *node = node_find(&o->nodes, t->node);
	const int64_t mtime_ns = attr->mtime.tv_nsec == UTIME_NOW
				     ? o->now_ns
				     : clock_ns_of(attr->mtime.tv_sec, attr->mtime.tv_nsec);
	const struct attr_change change = { .size = attr->has_size ? &attr->size : NULL,
					    .mode = attr->has_mode ? &attr->mode : NULL,
					    .mtime_ns = attr->has_mtime ? &mtime_ns : NULL,
					    .file = attr->open ? &attr->open->file : NULL };
	int r;

	if (!node || !(attr->has_size || attr->has_mode || attr->has_mtime))
		return content_attr(t, ret);
	r = sync_await_room(t, overlay_set_attr(o, node, &change));
	if (r != 0)
		return r;
	if (t->caller.is_guest && attr->has_mode)
		node->guest = t->caller.uid;
	node->guessed_size = 0;
	tree_show(t, node, ret);
	return 0;
}

/* ---- names ---- */

/* A top-level name that was removed and exists again has been edited, not removed. */
static void correct_removal_count(struct content_task *t, uint64_t folder, const char *name)
{
	struct content *c = t->content;
	struct change *change = folder == CONTENT_ROOT ? change_find(&c->overlay, name) : NULL;
	const struct item *entry = change ? entry_find(c->overlay.log.map, folder, name) : NULL;

	if (entry && change->counted && entry_of(entry).child) {
		c->cluster.uncount_removal(c->cluster.arg);
		change->counted = false;
	}
}

static int show_new(struct content_task *t, int r, struct node *node, struct content_node *ret)
{
	if (r != 0)
		return sync_await_room(t, r);
	correct_removal_count(t, t->node, t->name);
	if (t->caller.is_guest)
		node->guest = t->caller.uid;
	tree_show(t, node, ret);
	return 0;
}

int content_make(struct content_task *t, mode_t mode, const char *link_target,
		 struct content_node *ret)
{
	struct node *node = NULL;
	const int r = overlay_make(overlay_of(t), t->node, t->name, mode, link_target, &node);

	return show_new(t, r, node, ret);
}

int content_create(struct content_task *t, mode_t mode, int flags, struct content_node *ret,
		   struct content_open **ret_open)
{
	struct content_open *open = tree_new_open(t);
	int r;

	if (!open)
		return -ENOMEM;
	r = overlay_create(overlay_of(t), t->node, t->name, mode, flags, &open->file);
	if (r != 0) {
		tree_free_open(t->content, open, false);
		return sync_await_room(t, r);
	}
	open->node = open->file.node->number;
	open->file.node->was_opened = true;
	*ret_open = open;
	return show_new(t, 0, open->file.node, ret);
}

int content_link(struct content_task *t, uint64_t source_node, struct content_node *ret)
{
	struct content *c = t->content;
	struct node *source = node_find(&c->overlay.nodes, source_node), *copy = NULL;
	const int r = source ? overlay_link(&c->overlay, source, t->node, t->name, &copy) : -ESTALE;

	t->progress.second_node = source_node;
	if (r == 0)
		c->links[c->next_link++ % RECENT_LINKS] =
		    (struct recent_link){ .copy = copy->number,
					  .source = source->number,
					  .copy_ctime_ns = copy->attr.ctime_ns,
					  .source_ctime_ns = source->attr.ctime_ns,
					  .thread = t->caller.thread,
					  .until_ms = c->overlay.now_ms + LINK_MS };
	return show_new(t, r, copy, ret);
}

int content_remove(struct content_task *t, enum content_removal kind)
{
	struct overlay *o = overlay_of(t);
	struct node *folder = node_find(&o->nodes, t->node);
	struct node *node = node_named(&o->nodes, t->node, t->name);
	const bool is_rmdir = kind != CONTENT_REMOVE_FILE;
	int r;

	if (folder && folder->role == NODE_VERSIONS)
		return earlier_remove(t, folder, is_rmdir);
	if (node && node->role == NODE_VERSIONS)
		return earlier_remove_folder(t, node);
	t->progress.removes_stored = kind == CONTENT_REMOVE_STORED_TREE;
	r = overlay_remove(o, t->node, t->name, is_rmdir);
	if (r != 0)
		correct_removal_count(t, t->node, t->name);
	return sync_await_room(t, r);
}

int content_rename(struct content_task *t, uint64_t to_folder, const char *to_name, unsigned flags)
{
	const int r = overlay_rename(overlay_of(t), t->node, t->name, to_folder, to_name, flags);

	t->progress.second_node = to_folder;
	if (r != 0)
		return sync_await_room(t, r);
	correct_removal_count(t, to_folder, to_name);
	leases_note_move(t->content, t->node, t->name, to_folder, to_name);
	if (flags & RENAME_EXCHANGE)
		leases_note_move(t->content, to_folder, to_name, t->node, t->name);
	return 0;
}
