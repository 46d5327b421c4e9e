/* Open files, their bytes and their attributes. No change reads anything from the base. */
#include <errno.h>
#include <fcntl.h>

#include "content/overlay/internal.h"

/* Copies the node up, and notes that the next batch changes it. @empties: the file is about to lose
 * its content, so a guessed size does not matter. */
static int begin_edit(struct overlay *o, struct node *node, bool empties, struct inode *ret)
{
	const bool drops_guess = empties && node->attr.provisional && !node->attr.opaque;
	int r = overlay_copy_up(o, node, !drops_guess, ret);

	if (r == 0 && drops_guess) {
		ret->attr = node->attr;
		ret->attr.provisional = false;
	}
	if (r == 0)
		r = inode_touch(o, ret);
	if (r != 0)
		return r;
	inode_set_ctime(o, ret);
	ret->changed = redo_next(&o->log);
	ret->attr.untimed = false;
	redo_begin(&o->log);
	return 0;
}

static int end_edit(struct overlay *o, struct node *node, const struct inode *inode,
		    const void *data, size_t n)
{
	int r;

	redo_put_inode(&o->log, ITEM_INODE, inode);
	r = overlay_commit(o, data, n);
	if (r == 0)
		node->attr = inode->attr;
	return r;
}

static void note_new_bytes(const struct overlay *o, struct inode *inode)
{
	inode->attr.mtime_ns = o->now_ns;
	inode->draft.closed = false;
}

static int check_size(struct overlay *o, uint64_t off, uint64_t n)
{
	if (off <= OVERLAY_FILE_MAX && n <= OVERLAY_FILE_MAX - off)
		return 0;
	return err_set(o->error, -EFBIG, "a file in files/ can have at most %llu TiB",
		       (unsigned long long)(OVERLAY_FILE_MAX >> 40));
}

/* ---- sizes and attributes ---- */

/* An emptied file gets new content without a base, so no version can mix it with the old one. */
static void empty(struct overlay *o, struct inode *inode, bool as_draft)
{
	struct inode previous;

	if (as_draft && !inode->draft.since_ns && inode->parent &&
	    inode_find(o->log.map, ITEM_INODE, inode->number, &previous))
		draft_begin(o, inode, &previous);
	else
		redo_drop(&o->log, ITEM_EXTENT, inode->content, UINT64_MAX);
	inode->content = redo_next(&o->log);
	inode->base = inode->built = (struct base){ .seq = 0 };
	if (inode->draft.flaw == DRAFT_CUT)
		inode->draft.flaw = DRAFT_SOUND;
}

static void resize(struct overlay *o, struct inode *inode, uint64_t size, bool as_draft)
{
	/* The zeros hide the rest of any base, also if the file grows again. */
	if (size == 0)
		empty(o, inode, as_draft);
	else if (size < inode->attr.size)
		redo_put_extent(&o->log, inode->content,
				(struct extent){ .start = size, .end = INT64_MAX }, 0);
	inode->attr.size = size;
	note_new_bytes(o, inode);
}

int overlay_set_attr(struct overlay *o, struct node *node, const struct attr_change *change)
{
	struct inode inode;
	int r = change->size ? check_size(o, *change->size, 0) : 0;

	if (r == 0 && change->size && !S_ISREG(node->attr.mode))
		r = S_ISDIR(node->attr.mode) ? -EISDIR : -EINVAL;
	if (r == 0)
		r = begin_edit(o, node, change->size && *change->size == 0, &inode);
	if (r != 0)
		return r;
	if (change->size)
		resize(o, &inode, *change->size,
		       change->file && draft_begins_with(change->file->flags));
	if (change->mode && !S_ISLNK(inode.attr.mode))
		inode.attr.mode = overlay_mode((inode.attr.mode & S_IFMT) | (*change->mode & 0777));
	if (change->mtime_ns)
		inode.attr.mtime_ns = *change->mtime_ns;
	return end_edit(o, node, &inode, NULL, 0);
}

/* ---- opening and closing ---- */

void file_attach(struct overlay *o, struct node *node, int flags, struct overlay_file *ret)
{
	*ret = (struct overlay_file){ .node = node, .flags = flags };
	list_add_tail(&o->files, &ret->link);
	node->opens++;
	node->writers += overlay_file_writes(ret);
}

int overlay_open(struct overlay *o, struct node *node, int flags, struct overlay_file *ret)
{
	static const uint64_t zero = 0;
	const struct overlay_file file = { .flags = flags };
	const bool writes = overlay_file_writes(&file);
	int r = 0;

	/* The name was given to another file after the kernel had looked it up. */
	if (node->gone && !inode_exists(o->log.map, node->number) && (writes || node->cid_len == 0))
		return -ESTALE;
	if (writes && node->attr.opaque)
		return overlay_refuse_opaque(o);
	if (flags & O_TRUNC)
		r = overlay_set_attr(
		    o, node, &(struct attr_change){ .size = &zero, .file = writes ? &file : NULL });
	if (r == 0)
		file_attach(o, node, flags, ret);
	return r;
}

/* Finds the draft that @file writes, and follows other members before it ends: 0; -ENOENT. */
static int find_draft(struct overlay *o, const struct overlay_file *file, struct inode *ret)
{
	if (!overlay_file_writes(file) || file->failed ||
	    !inode_find(o->log.map, ITEM_INODE, file->node->number, ret) || !ret->draft.since_ns)
		return -ENOENT;
	return overlay_follow(o, change_of(o, ret)->name);
}

/* Shells close a copy of the descriptor before the first write, so a close ends no draft. But if
 * the peer is killed before it learns of the last close, the next start ends a draft that was
 * closed. */
int overlay_flush(struct overlay *o, struct overlay_file *file)
{
	struct inode inode;
	const int r = find_draft(o, file, &inode);

	if (r != 0 || inode.draft.closed)
		return r == -ENOENT ? 0 : r;
	inode.draft.closed = true;
	redo_begin(&o->log);
	redo_put_inode(&o->log, ITEM_INODE, &inode);
	return overlay_commit(o, NULL, 0);
}

int overlay_fsync(struct overlay *o, struct overlay_file *file)
{
	struct inode inode;
	const int r = find_draft(o, file, &inode);

	if (r != 0)
		return r == -ENOENT ? 0 : r;
	return draft_finish(o, &inode);
}

/* If one of these batches fails, the draft stays unfinished, and the next start deletes the inode.
 */
void overlay_close(struct overlay *o, struct overlay_file *file, bool by_program)
{
	struct node *node = file->node;
	struct inode inode;
	const bool exists = inode_find(o->log.map, ITEM_INODE, node->number, &inode);

	list_del(&file->link);
	node->opens--;
	node->writers -= overlay_file_writes(file);
	if (exists && !inode.parent && node->opens == 0) {
		redo_begin(&o->log);
		inode_delete(o, &inode);
		if (overlay_commit(o, NULL, 0) == 0)
			inode_leaves(o, &inode, NULL);
	} else if (exists && inode.draft.since_ns && by_program && overlay_file_writes(file) &&
		   node->writers == 0 && !file->failed) {
		draft_finish(o, &inode);
	}
	node_release(&o->nodes, node, 0);
}

/* ---- bytes ---- */

static void note_failure(struct overlay *o, struct overlay_file *file, uint64_t off)
{
	struct inode inode;

	if (!file->failed || off < file->failed_at)
		file->failed_at = off;
	file->failed = true;
	if (!inode_find(o->log.map, ITEM_INODE, file->node->number, &inode) ||
	    !inode.draft.since_ns || (!inode.draft.closed && inode.draft.flaw != DRAFT_SOUND))
		return;
	inode.draft.closed = false;
	if (inode.draft.flaw == DRAFT_SOUND)
		inode.draft.flaw = DRAFT_CUT;
	redo_begin(&o->log);
	redo_put_inode(&o->log, ITEM_INODE, &inode);
	redo_commit(&o->log, NULL, 0);
}

int overlay_write(struct overlay *o, struct overlay_file *file, uint64_t off, const void *p,
		  size_t n)
{
	const bool repairs = file->failed && file->failed_at - off < n;
	struct inode inode;
	int r;

	if (n == 0)
		return 0;
	r = n > BATCH_DATA_MAX ? -EINVAL : check_size(o, off, n);
	if (r < 0)
		goto fail;
	r = overlay_check_room(o, n);
	if (r < 0)
		goto fail;
	r = begin_edit(o, file->node, false, &inode);
	if (r != 0)
		goto fail;

	redo_put_data(&o->log, inode.content, off, n);
	if (off + n > inode.attr.size)
		inode.attr.size = off + n;
	note_new_bytes(o, &inode);
	if (repairs && inode.draft.flaw == DRAFT_CUT)
		inode.draft.flaw = DRAFT_SOUND;
	r = end_edit(o, file->node, &inode, p, n);
	if (r < 0)
		goto fail;

	file->failed &= !repairs;
	inode_count_bytes(o, &inode, n);
	draft_expose_if_due(o, &inode); /* after a failure, the next write tries it again */
	return 0;

fail:
	if (r < 0) /* OVERLAY_WAIT is no failure */
		note_failure(o, file, off);
	return r;
}

int overlay_allocate(struct overlay *o, struct overlay_file *file, uint64_t off, uint64_t n,
		     bool zeroes, bool extends)
{
	const bool grows = extends && off + n > file->node->attr.size;
	struct inode inode;
	int r = check_size(o, off, n);

	if (r < 0 || n == 0 || (!zeroes && !grows))
		return r;
	r = overlay_check_room(o, 0);
	if (r == 0)
		r = begin_edit(o, file->node, false, &inode);
	if (r != 0)
		return r;
	if (zeroes)
		redo_put_extent(&o->log, inode.content,
				(struct extent){ .start = off, .end = off + n }, 0);
	if (extends && off + n > inode.attr.size)
		inode.attr.size = off + n;
	note_new_bytes(o, &inode);
	return end_edit(o, file->node, &inode, NULL, 0);
}

/* Appends the bytes from @off on that have one source, but at most @n. */
static int read_run(struct overlay *o, const struct inode *inode, uint64_t off, size_t n,
		    overlay_base_reader read_base, void *arg, struct buf *out)
{
	const struct item *item =
	    map_next(o->log.map, &(struct key){ ITEM_EXTENT, inode->content, off, "" });
	struct extent source = item ? extent_of(item) : (struct extent){ .start = UINT64_MAX };
	int r;

	if (source.start > off)
		source = (struct extent){ .start = off, .end = source.start };
	else
		read_base = NULL;
	if (n > source.end - off)
		n = (size_t)(source.end - off);
	if (read_base && off < inode->base.size)
		return read_base(arg, &inode->base, off,
				 n < inode->base.size - off ? n : (size_t)(inode->base.size - off),
				 out);
	r = buf_reserve(out, n);
	if (r == 0)
		r = redo_read(&o->log, &source, off, out->data + out->len, n);
	if (r < 0)
		return err_sys(o->error, r, "cannot read from the data folder of this peer");
	out->len += n;
	return 0;
}

int overlay_read(struct overlay *o, const struct node *node, uint64_t off, size_t n,
		 overlay_base_reader read_base, void *arg, struct buf *out)
{
	const size_t start = out->len;
	struct inode inode;
	int r = 0;

	if (!inode_find(o->log.map, ITEM_INODE, node->number, &inode)) {
		inode.content = 0; /* which has no extents */
		inode.attr.provisional = true;
		node_cid(node, &inode.base.cid);
		if (node->cid_len == 0)
			return -ESTALE;
	}
	if (inode.attr.provisional)
		inode.attr.size = inode.base.size = node->attr.size;
	if (off >= inode.attr.size)
		return 0;
	if (n > inode.attr.size - off)
		n = (size_t)(inode.attr.size - off);
	for (size_t done = 0; r == 0 && done < n; done = out->len - start)
		r = read_run(o, &inode, off + done, n - done, read_base, arg, out);
	return r;
}
