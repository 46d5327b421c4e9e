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

int content_write(struct content_task *t)
{
	const struct node *node = t->open->file.node;
	const bool appends = t->off == node->attr.size;
	int r = sync_pace_writer(t);

	if (r == 0)
		r = overlay_write(overlay_of(t), &t->open->file, t->off, t->buf.data, t->buf.len);
	if (r == 0 && appends)
		early_note_append(t->content, node, t->buf.len);
	return sync_await_room(t, r);
}

int content_allocate(struct content_task *t)
{
	const int zeroing = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE;

	if (t->flags & ~(zeroing | FALLOC_FL_KEEP_SIZE))
		return -EOPNOTSUPP;
	return sync_await_room(t, overlay_allocate(overlay_of(t), &t->open->file, t->off, t->size,
						   t->flags & zeroing,
						   !(t->flags & FALLOC_FL_KEEP_SIZE)));
}

int content_flush_file(struct content_task *t)
{
	return t->open->file.node ? overlay_flush(overlay_of(t), &t->open->file) : 0;
}

int content_set_attr(struct content_task *t)
{
	struct overlay *o = overlay_of(t);
	struct node *node = node_find(&o->nodes, t->node);
	const uint64_t size = (uint64_t)t->st.st_size;
	const int64_t mtime_ns = t->st.st_mtim.tv_nsec == UTIME_NOW
				     ? o->now_ns
				     : clock_ns_of(t->st.st_mtim.tv_sec, t->st.st_mtim.tv_nsec);
	const struct attr_change change = { .size = t->set & CONTENT_SIZE ? &size : NULL,
					    .mode = t->set & CONTENT_MODE ? &t->st.st_mode : NULL,
					    .mtime_ns = t->set & CONTENT_TIME ? &mtime_ns : NULL,
					    .file = t->open ? &t->open->file : NULL };
	int r;

	if (!node || !t->set)
		return content_attr(t);
	r = sync_await_room(t, overlay_set_attr(o, node, &change));
	if (r != 0)
		return r;
	if (t->is_guest && t->set & CONTENT_MODE)
		node->guest = t->uid;
	tree_show(t, node);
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

static int show_new(struct content_task *t, int r, struct node *node)
{
	if (r != 0)
		return sync_await_room(t, r);
	correct_removal_count(t, t->node, t->name);
	if (t->is_guest)
		node->guest = t->uid;
	tree_show(t, node);
	return 0;
}

int content_make(struct content_task *t)
{
	const char *target = S_ISLNK(t->st.st_mode) ? (const char *)t->buf.data : NULL;
	struct node *node = NULL;
	const int r = overlay_make(overlay_of(t), t->node, t->name, t->st.st_mode, target, &node);

	return show_new(t, r, node);
}

int content_create(struct content_task *t)
{
	struct content_open *open = tree_new_open(t);
	int r;

	if (!open)
		return -ENOMEM;
	r = overlay_create(overlay_of(t), t->node, t->name, t->st.st_mode, t->flags, &open->file);
	if (r != 0) {
		tree_free_open(t->content, open, false);
		return sync_await_room(t, r);
	}
	open->node = open->file.node->number;
	open->file.node->was_opened = true;
	t->open = open;
	return show_new(t, 0, open->file.node);
}

int content_link(struct content_task *t)
{
	struct content *c = t->content;
	struct node *source = node_find(&c->overlay.nodes, t->other), *copy = NULL;
	const int r = source ? overlay_link(&c->overlay, source, t->node, t->name, &copy) : -ESTALE;

	if (r == 0)
		c->links[c->next_link++ % RECENT_LINKS] =
		    (struct recent_link){ .copy = copy->number,
					  .source = source->number,
					  .copy_ctime_ns = copy->attr.ctime_ns,
					  .source_ctime_ns = source->attr.ctime_ns,
					  .thread = t->thread,
					  .until_ms = c->overlay.now_ms + LINK_MS };
	return show_new(t, r, copy);
}

int content_remove(struct content_task *t)
{
	struct overlay *o = overlay_of(t);
	struct node *folder = node_find(&o->nodes, t->node);
	struct node *node = node_named(&o->nodes, t->node, t->name);
	int r;

	if (folder && folder->role == NODE_VERSIONS)
		return earlier_remove(t, folder);
	if (node && node->role == NODE_VERSIONS)
		return earlier_remove_folder(t, node);
	r = overlay_remove(o, t->node, t->name, t->flags & AT_REMOVEDIR);
	if (r != 0)
		correct_removal_count(t, t->node, t->name);
	return sync_await_room(t, r);
}

int content_rename(struct content_task *t)
{
	const char *new_name = (const char *)t->buf.data;
	const int r =
	    overlay_rename(overlay_of(t), t->node, t->name, t->other, new_name, (unsigned)t->flags);

	if (r == 0) {
		correct_removal_count(t, t->other, new_name);
		leases_note_move(t->content, t->node, t->name, t->other, new_name);
	}
	if (r == 0 && t->flags & RENAME_EXCHANGE)
		leases_note_move(t->content, t->other, new_name, t->node, t->name);
	return sync_await_room(t, r);
}
