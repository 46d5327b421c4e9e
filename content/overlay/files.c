/* Open files, their bytes and their attributes. No change reads anything from the base. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>

#include "content/overlay/internal.h"

/* Copies the node up, marks its top-level name dirty, and opens a batch. @file is the open file
 * that makes the edit, or NULL. @empties: the file is about to lose its content, so a guessed size
 * does not matter. */
static int begin_edit(struct overlay *overlay, struct node *node, struct overlay_file *file,
		      bool empties, struct inode *ret)
{
	const bool drops_guess = empties && node->attr.provisional && !node->attr.opaque;
	int r = file ? journal_check_edit(overlay, file) : 0;

	if (r == 0)
		r = overlay_copy_up(overlay, node, !drops_guess, ret);
	if (r == 0 && drops_guess) {
		ret->attr = node->attr;
		ret->attr.provisional = false;
	}
	if (r == 0)
		r = inode_touch(overlay, ret);
	if (r != 0)
		return r;
	inode_set_ctime(overlay, ret);
	ret->changed = redo_next(&overlay->log);
	ret->attr.untimed = false;
	redo_begin(&overlay->log);
	return 0;
}

static int end_edit(struct overlay *overlay, struct node *node, const struct inode *inode,
		    const void *data, size_t n)
{
	int r;

	redo_put_inode(&overlay->log, ITEM_INODE, inode);
	r = overlay_commit(overlay, data, n);
	if (r == 0)
		node->attr = inode->attr;
	return r;
}

static int check_size(struct overlay *overlay, uint64_t off, uint64_t n)
{
	if (off <= OVERLAY_FILE_MAX && n <= OVERLAY_FILE_MAX - off)
		return 0;
	return err_set(overlay->error, -EFBIG, "a file in files/ can have at most %llu TiB",
		       (unsigned long long)(OVERLAY_FILE_MAX >> 40));
}

/* ---- the owners of drafts ---- */

void file_set_owner(struct overlay_file *file, bool owns_draft)
{
	file->node->draft_owners -= file->owns_draft;
	file->node->draft_owners += owns_draft;
	file->owns_draft = owns_draft;
}

/* A file can stay open after an fsync or a rename has ended its draft. It does not own the next
 * draft of @node. */
static void drop_owners(struct overlay *overlay, const struct node *node)
{
	if (node->draft_owners == 0)
		return;
	list_each_entry (struct overlay_file, file, &overlay->files, link)
		if (file->node == node)
			file_set_owner(file, false);
}

/* ---- sizes and attributes ---- */

/* An emptied file gets new content without a base, so no version can mix it with the old one. */
static void truncate_to_zero(struct overlay *overlay, struct inode *inode, bool as_draft)
{
	struct inode previous;

	if (as_draft && !inode->draft.since_ns && inode->parent &&
	    inode_find(overlay->log.map, ITEM_INODE, inode->number, &previous))
		draft_begin(overlay, inode, &previous);
	else
		redo_drop(&overlay->log, ITEM_EXTENT, inode->content, UINT64_MAX);
	inode->content = redo_next(&overlay->log);
	inode->base = inode->built = (struct base){ .seq = 0 };
	if (inode->draft.flaw == DRAFT_CUT)
		inode->draft.flaw = DRAFT_SOUND;
	if (inode->draft.flaw == DRAFT_BASELESS) /* Versions keep the stored file until its end. */
		inode->draft.flaw = DRAFT_DAMAGED;
}

static void resize(struct overlay *overlay, struct inode *inode, uint64_t size, bool as_draft)
{
	/* The zeros hide the rest of any base, also if the file grows again. */
	if (size == 0)
		truncate_to_zero(overlay, inode, as_draft);
	else if (size < inode->attr.size)
		redo_put_extent(&overlay->log, inode->content,
				(struct extent){ .start = size, .end = INT64_MAX }, 0);
	inode->attr.size = size;
	inode->attr.mtime_ns = overlay->now_ns;
}

int overlay_set_attr(struct overlay *overlay, struct node *node, const struct attr_change *change)
{
	const bool as_draft = change->size && *change->size == 0 && change->file &&
			      draft_begins_with(change->file->flags);
	struct inode inode;
	int r = change->size ? check_size(overlay, *change->size, 0) : 0;

	if (r == 0 && change->size && !S_ISREG(node->attr.mode))
		r = S_ISDIR(node->attr.mode) ? -EISDIR : -EINVAL;
	if (r == 0)
		r = begin_edit(overlay, node, change->file, change->size && *change->size == 0,
			       &inode);
	if (r != 0)
		return r;
	if (!inode.draft.since_ns)
		drop_owners(overlay, node);
	if (change->size)
		resize(overlay, &inode, *change->size, as_draft);
	if (change->mode && !S_ISLNK(inode.attr.mode))
		inode.attr.mode = overlay_mode((inode.attr.mode & S_IFMT) | (*change->mode & 0777));
	if (change->mtime_ns)
		inode.attr.mtime_ns = *change->mtime_ns;
	r = end_edit(overlay, node, &inode, NULL, 0);
	if (r == 0 && as_draft && inode.draft.since_ns)
		file_set_owner(change->file, true);
	return r;
}

/* ---- opening and closing ---- */

void file_attach(struct overlay *overlay, struct overlay_file *file)
{
	struct node *node = file->node;
	struct inode inode;

	list_add_tail(&overlay->files, &file->link);
	node->opens++;
	node->writers += overlay_file_writes(file);
	if (!overlay_file_writes(file) || node->draft_owners > 0 ||
	    !inode_find(overlay->log.map, ITEM_INODE, node->number, &inode) ||
	    !inode.draft.since_ns)
		return;
	file_set_owner(file, true);
	file->accepts_cut = inode.draft.flaw == DRAFT_CUT;
}

/* Returns whether @file may end the draft @inode. A failed write forbids that, also one through
 * another open file. */
static bool may_end_draft(const struct overlay_file *file, const struct inode *inode)
{
	return inode->draft.since_ns && !file->failed &&
	       (inode->draft.flaw != DRAFT_CUT || file->accepts_cut);
}

int overlay_open(struct overlay *overlay, struct node *node, int flags, struct overlay_file *ret)
{
	static const uint64_t zero = 0;
	struct overlay_file file = { .node = node, .flags = flags };
	const bool writes = overlay_file_writes(&file);
	int r = 0;

	/* The name was given to another file after the kernel had looked it up. */
	if (node->gone && !inode_exists(overlay->log.map, node->number) &&
	    (writes || node->cid_len == 0))
		return -ESTALE;
	if (writes && node->attr.opaque)
		return overlay_refuse_opaque(overlay);
	if (flags & O_TRUNC)
		r = overlay_set_attr(
		    overlay, node,
		    &(struct attr_change){ .size = &zero, .file = writes ? &file : NULL });
	if (r != 0)
		return r;
	*ret = file;
	file_attach(overlay, ret);
	return 0;
}

/* Finds the draft that @file writes, and rebases its name before the draft ends. Returns -ENOENT if
 * there is no draft that @file may end. */
static int find_draft(struct overlay *overlay, const struct overlay_file *file, struct inode *ret)
{
	if (!overlay_file_writes(file) ||
	    !inode_find(overlay->log.map, ITEM_INODE, file->node->number, ret) ||
	    !may_end_draft(file, ret))
		return -ENOENT;
	return overlay_rebase(overlay, change_of(overlay, ret)->name);
}

int overlay_fsync(struct overlay *overlay, struct overlay_file *file)
{
	struct inode inode;
	const int r = find_draft(overlay, file, &inode);

	if (r != 0)
		return r == -ENOENT ? 0 : r;
	return draft_finish(overlay, &inode);
}

/* Returns whether versions would lose nothing if they had the draft @inode as it is. */
static bool replaces_nothing(const struct overlay *overlay, const struct inode *inode)
{
	struct inode previous;

	return inode->draft.flaw == DRAFT_SOUND &&
	       (!inode_find(overlay->log.map, ITEM_DRAFT, inode->number, &previous) ||
		(previous.attr.size == 0 && !previous.attr.provisional));
}

int overlay_end_new_draft(struct overlay *overlay, struct overlay_file *file)
{
	struct inode inode;
	const int r = find_draft(overlay, file, &inode);

	if (r != 0)
		return r == -ENOENT ? 0 : r;
	return replaces_nothing(overlay, &inode) ? draft_finish(overlay, &inode) : 0;
}

/* If one of these batches fails, the draft stays unfinished, and the next start deletes the
 * inode. */
void overlay_close(struct overlay *overlay, struct overlay_file *file, bool by_program)
{
	struct node *node = file->node;
	struct inode inode;
	const bool exists = inode_find(overlay->log.map, ITEM_INODE, node->number, &inode);
	const bool is_last_owner = file->owns_draft && node->draft_owners == 1;

	assert(node->opens > 0 && node->draft_owners <= node->writers);
	file_set_owner(file, false);
	list_del(&file->link);
	node->opens--;
	node->writers -= overlay_file_writes(file);
	if (exists && !inode.parent && node->opens == 0) {
		redo_begin(&overlay->log);
		inode_delete(overlay, &inode);
		if (overlay_commit(overlay, NULL, 0) == 0)
			inode_save_to_node(overlay, &inode, NULL);
	} else if (exists && by_program && is_last_owner && may_end_draft(file, &inode)) {
		draft_finish(overlay, &inode);
	}
	node_release(&overlay->nodes, node, 0);
}

int overlay_find_orphan(struct overlay *overlay, const struct overlay_file *file, struct cid *ret)
{
	struct inode inode;
	struct place place;
	int r;

	if (inode_find(overlay->log.map, ITEM_INODE, file->node->number, &inode) &&
	    !cid_defined(&inode.base.cid))
		return -ENOENT;
	r = overlay_locate(overlay, file->node, &place);
	if (r >= 0)
		return r == 0 ? -ENOENT : r;
	if (inode_find(overlay->log.map, ITEM_INODE, file->node->number, &inode))
		cid_copy(ret, &inode.base.cid);
	else
		node_cid(file->node, ret);
	return cid_defined(ret) ? 0 : -ENOENT;
}

/* ---- bytes ---- */

static void note_failure(struct overlay *overlay, struct overlay_file *file, uint64_t off)
{
	struct inode inode;

	if (!file->failed || off < file->failed_at)
		file->failed_at = off;
	file->failed = true;
	if (!inode_find(overlay->log.map, ITEM_INODE, file->node->number, &inode) ||
	    !inode.draft.since_ns || inode.draft.flaw != DRAFT_SOUND)
		return;
	inode.draft.flaw = DRAFT_CUT;
	redo_begin(&overlay->log);
	redo_put_inode(&overlay->log, ITEM_INODE, &inode);
	redo_commit(&overlay->log, NULL, 0);
}

int overlay_write(struct overlay *overlay, struct overlay_file *file, uint64_t off,
		  const void *data, size_t n)
{
	const bool repairs = file->failed && file->failed_at - off < n;
	struct inode inode;
	int r;

	if (n == 0)
		return 0;
	r = n > BATCH_DATA_MAX ? -EINVAL : check_size(overlay, off, n);
	if (r < 0)
		goto fail;
	r = overlay_check_room(overlay, n);
	if (r < 0)
		goto fail;
	r = begin_edit(overlay, file->node, file, false, &inode);
	if (r != 0)
		goto fail;

	redo_put_data(&overlay->log, inode.content, off, n);
	if (off + n > inode.attr.size)
		inode.attr.size = off + n;
	inode.attr.mtime_ns = overlay->now_ns;
	if (repairs && inode.draft.flaw == DRAFT_CUT)
		inode.draft.flaw = DRAFT_SOUND;
	r = end_edit(overlay, file->node, &inode, data, n);
	if (r < 0)
		goto fail;

	file->failed &= !repairs;
	inode_count_bytes(overlay, &inode, n);
	draft_expose_if_due(overlay, &inode); /* after a failure, the next write tries it again */
	return 0;

fail:
	if (r < 0) /* OVERLAY_WAIT is no failure */
		note_failure(overlay, file, off);
	return r;
}

int overlay_allocate(struct overlay *overlay, struct overlay_file *file, uint64_t off, uint64_t n,
		     bool zeroes, bool extends)
{
	const bool grows = extends && off + n > file->node->attr.size;
	struct inode inode;
	int r = check_size(overlay, off, n);

	if (r < 0 || n == 0 || (!zeroes && !grows))
		return r;
	r = overlay_check_room(overlay, 0);
	if (r == 0)
		r = begin_edit(overlay, file->node, file, false, &inode);
	if (r != 0)
		return r;
	if (zeroes)
		redo_put_extent(&overlay->log, inode.content,
				(struct extent){ .start = off, .end = off + n }, 0);
	if (extends && off + n > inode.attr.size)
		inode.attr.size = off + n;
	inode.attr.mtime_ns = overlay->now_ns;
	return end_edit(overlay, file->node, &inode, NULL, 0);
}

/* Appends at most @n bytes from @off on, as far as they come from one extent, the base or a
 * hole. */
static int read_run(struct overlay *overlay, const struct inode *inode, uint64_t off, size_t n,
		    overlay_base_reader read_base, void *arg, struct buf *out)
{
	const struct item *item =
	    map_next(overlay->log.map, &(struct key){ ITEM_EXTENT, inode->content, off, "" });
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
		r = redo_read(&overlay->log, &source, off, out->data + out->len, n);
	if (r < 0)
		return err_sys(overlay->error, r, "cannot read from the data folder of this peer");
	out->len += n;
	return 0;
}

int overlay_read(struct overlay *overlay, const struct node *node, uint64_t off, size_t n,
		 overlay_base_reader read_base, void *arg, struct buf *out)
{
	const size_t start = out->len;
	struct inode inode;
	int r = 0;

	if (!inode_find(overlay->log.map, ITEM_INODE, node->number, &inode)) {
		inode.content = 0; /* no extent has this id */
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
		r = read_run(overlay, &inode, off + done, n - done, read_base, arg, out);
	return r;
}
