/*
 * Rewrites the tree of a file. A subtree that no extent touches is linked as it is, whichever
 * program has shaped it. A file grows along its right edge, as in a B-tree. So a tree that had the
 * shape of "ipfs add" keeps it, and a hole is hashed once for each level.
 */
#include <errno.h>
#include <string.h>

#include "content/overlay/build.h"
#include "types/sha256_many.h"
#include "types/unixfs_cursor.h"

/* Copying a byte of a file counts as this much less work than processing a byte of links. */
#define CONTENT_DISCOUNT 16

struct path_block {
	struct cid cid;
	struct buf bytes, index;
	struct unixfs block;
};

struct file {
	struct build *build;
	uint64_t content;
	const struct base *base;
	const struct extent *extents; /* sorted by offset */
	size_t n_extents;
	uint64_t size;
	const struct unixfs *attr;
	/* The first @n_leaves are built, and wait to be hashed together. */
	struct new_leaf leaves[SHA256_MANY];
	size_t n_leaves;
	struct buf bytes;            /* scratch buffer for a leaf */
	struct unixfs_cursor cursor; /* reads the base */
	/* The block of the base that was last read at each depth, modulo BUILD_DEPTH_MAX. */
	struct path_block path[BUILD_DEPTH_MAX];
	/* A subtree below BUILD_DEPTH_MAX is being rebuilt. That work does not grow with the
	 * extents but with the paths of the subtree, so it is counted. */
	bool rebuilds;
};

/* A subtree, with @bytes bytes of the file. */
struct part {
	struct link link;
	uint64_t bytes;
	unsigned height; /* height of its right edge; a leaf has 0 */
};

/* A block above the leaves that is being written. */
struct parent {
	struct buf block, sizes;
	struct part last; /* the last child */
	uint64_t bytes, below;
	size_t n;
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns the number of file bytes in a full tree of this height. */
static uint64_t span(const struct file *file, unsigned height)
{
	uint64_t bytes = file->build->limits->leaf_bytes;

	while (height-- > 0)
		if (__builtin_mul_overflow(bytes, file->build->limits->file_width, &bytes))
			return UINT64_MAX;
	return bytes;
}

static unsigned height_for(const struct file *file, uint64_t bytes)
{
	unsigned height = 0;

	while (span(file, height) < bytes)
		height++;
	return height;
}

static int mismatch(const struct file *file)
{
	return err_set(
	    file->build->io->error, -EIO,
	    "the blocks of the changed file %.100s do not match its size: write the file "
	    "anew, or remove it",
	    cid_text(&file->base->cid).s);
}

/* ---- bytes ---- */

/* Returns the index of the first extent that ends after @off. */
static size_t extent_at(const struct file *file, uint64_t off)
{
	size_t low = 0, high = file->n_extents;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (file->extents[middle].end <= off)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool is_touched(const struct file *file, uint64_t from, uint64_t end)
{
	const size_t i = extent_at(file, from);

	return i < file->n_extents && file->extents[i].start < end;
}

static bool is_overwritten(const struct file *file, uint64_t from, uint64_t end)
{
	for (size_t i = extent_at(file, from);
	     from < end && i < file->n_extents && file->extents[i].start <= from; i++)
		from = file->extents[i].end;
	return from >= end;
}

static bool is_hole(const struct file *file, uint64_t from, uint64_t end)
{
	for (size_t i = extent_at(file, from); i < file->n_extents && file->extents[i].start < end;
	     i++) {
		if (file->extents[i].segment != 0 ||
		    (file->extents[i].start > from && from < file->base->size))
			return false;
		from = file->extents[i].end;
	}
	return from >= end || from >= file->base->size;
}

/* Counts a visit to @block that copies @copied of its bytes. */
static int count_visit(const struct file *file, const struct path_block *block, size_t copied)
{
	const size_t size = BUILD_STEP_BYTES + block->bytes.len - block->block.n +
			    block->block.n / CONTENT_DISCOUNT;
	const int r = file->rebuilds
			  ? build_count_work(file->build, &block->cid, size,
					     BUILD_STEP_BYTES + copied / CONTENT_DISCOUNT)
			  : 0;

	if (r != -E2BIG)
		return r;
	return err_set(
	    file->build->io->error, -EFBIG,
	    "the changed file %.100s repeats its blocks too often, at a depth of over %d "
	    "levels: write the file anew, or remove it",
	    cid_text(&file->base->cid).s, BUILD_DEPTH_MAX);
}

static struct path_block *block_at_cursor(struct file *file)
{
	return &file->path[unixfs_cursor_depth(&file->cursor) % BUILD_DEPTH_MAX];
}

static int get_on_path(void *arg, const struct cid *cid, struct unixfs *ret)
{
	struct file *file = arg;
	struct path_block *last = block_at_cursor(file);

	if (!cid_equal(&last->cid, cid)) {
		int r = build_get(file->build, cid, &last->bytes, &last->block);

		last->cid.len = 0;
		if (r == 0)
			r = buf_reserve(&last->index, unixfs_index_size(&last->block));
		if (r < 0)
			return r;
		unixfs_index_init((struct unixfs_index *)(void *)last->index.data, &last->block);
		cid_copy(&last->cid, cid);
	}
	*ret = last->block;
	return count_visit(file, last, 0);
}

/* Reads from the base up to the end of a block, and returns the number of bytes. */
static ssize_t read_base(struct file *file, uint64_t off, uint8_t *to, size_t n)
{
	const struct unixfs_file base = { &file->base->cid, file->base->size, get_on_path, file,
					  file->build->io->error };
	struct unixfs_span span;
	int r = unixfs_cursor_seek(&file->cursor, &base, off, &span);

	if (r < 0)
		return r;
	n = (size_t)smaller(n, span.n);
	memcpy(to, span.p, n);
	r = count_visit(file, block_at_cursor(file), n);
	return r < 0 ? r : (ssize_t)n;
}

static int read_bytes(struct file *file, uint64_t off, uint8_t *to, size_t n)
{
	while (n > 0) {
		const size_t i = extent_at(file, off);
		const uint64_t next = i < file->n_extents ? file->extents[i].start : UINT64_MAX;
		ssize_t done =
		    (ssize_t)smaller(n, (off < next ? next : file->extents[i].end) - off);
		int r = 0;

		if (off >= next)
			r = redo_read(file->build->log, &file->extents[i], off, to, (size_t)done);
		else if (off < file->base->size)
			done =
			    read_base(file, off, to, (size_t)smaller(done, file->base->size - off));
		else
			memset(to, 0, (size_t)done);
		if (r < 0 || done < 0)
			return r < 0 ? r : (int)done;
		off += (uint64_t)done;
		to += done;
		n -= (size_t)done;
	}
	return 0;
}

/* ---- new blocks ---- */

/* Returns the attributes for a block, or NULL. Only the root has them: the deepest block that spans
 * the whole file. */
static const struct unixfs *attr_for(const struct file *file, uint64_t from, uint64_t bytes)
{
	return from == 0 && bytes == file->size ? file->attr : NULL;
}

static int add_child(struct parent *parent, const struct part *child)
{
	struct cid cid;
	const int r = buf_append(&parent->sizes, &child->bytes, sizeof(child->bytes));

	link_cid(&child->link, &cid);
	parent->last = *child;
	parent->bytes += child->bytes;
	parent->below += child->link.blocks;
	parent->n++;
	return r < 0 ? r : unixfs_write_child(&cid, child->link.blocks, &parent->block);
}

/* Writes @parent unless @r, the result of filling it, is an error. Frees it in any case. */
static int end_parent(struct file *file, struct parent *parent, uint64_t from, int r,
		      struct part *ret)
{
	const struct unixfs *attr = attr_for(file, from, parent->bytes);

	*ret = parent->last;
	if (r == 0 && !(attr && parent->n == 1)) {
		ret->bytes = parent->bytes;
		ret->height++;
		r = unixfs_write_parent((const uint64_t *)(void *)parent->sizes.data, parent->n,
					attr, &parent->block);
		if (r == 0)
			r = build_put(file->build, &parent->block, parent->below, &ret->link);
	}
	buf_deinit(&parent->block);
	buf_deinit(&parent->sizes);
	return r;
}

/* Takes an early leaf, or builds one. @ret is valid only after put_leaves. */
static int begin_leaf(struct file *file, uint64_t from, size_t n, struct link *ret)
{
	struct build *build = file->build;
	const struct version_io *io = build->io;
	struct new_leaf *built = &file->leaves[file->n_leaves];
	struct leaf leaf;
	struct cid cid;
	size_t bytes;
	int r;

	if (io->take_leaf && !attr_for(file, from, n) &&
	    leaf_find(build->map, file->content, from, n, &leaf) &&
	    io->take_leaf(io->arg, &leaf, &build->early_holds, &cid, &bytes)) {
		build->uploaded += bytes;
		return build_link(build, &cid, bytes, ret);
	}
	buf_reset(&file->bytes);
	buf_reset(&built->block);
	r = buf_reserve(&file->bytes, n);
	if (r == 0)
		r = read_bytes(file, from, file->bytes.data, n);
	if (r == 0)
		r = unixfs_write_leaf(file->bytes.data, n, attr_for(file, from, n), &built->block);
	if (r < 0)
		return r;
	/* The leaf of a hole is shared, so another file can begin with it. */
	built->can_be_first = from == 0 || is_hole(file, from, from + n);
	built->ret = ret;
	file->n_leaves++;
	return 0;
}

/* Hashes and uploads the waiting leaves, or drops them if @r is an error. */
static int put_leaves(struct file *file, int r)
{
	const size_t n = file->n_leaves;

	file->n_leaves = 0;
	return r < 0 ? r : build_put_leaves(file->build, file->leaves, n);
}

/* Adds up to SHA256_MANY new leaves that begin at @at, and stops at a hole. */
static int add_leaves(struct file *file, struct parent *parent, uint64_t at, uint64_t end)
{
	const size_t room = smaller(SHA256_MANY, file->build->limits->file_width - parent->n);
	struct part children[SHA256_MANY];
	size_t n = 0;
	int r = 0;

	while (r == 0 && n < room && at < end) {
		const uint64_t bytes = smaller(span(file, 0), end - at);

		if (is_hole(file, at, at + bytes))
			break;
		children[n] = (struct part){ .bytes = bytes };
		r = begin_leaf(file, at, (size_t)bytes, &children[n++].link);
		at += bytes;
	}
	r = put_leaves(file, r);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_child(parent, &children[i]);
	return r;
}

static int new_tree(struct file *file, unsigned height, uint64_t from, uint64_t bytes,
		    struct part *ret);

/* Adds new children of this height, while the parent has room and the range has bytes. */
static int fill(struct file *file, struct parent *parent, unsigned height, uint64_t from,
		uint64_t end)
{
	int r = 0;

	while (r == 0 && from + parent->bytes < end &&
	       parent->n < file->build->limits->file_width) {
		const uint64_t at = from + parent->bytes;
		const uint64_t bytes = smaller(span(file, height), end - at);
		struct part child;

		if (height == 0 && !is_hole(file, at, at + bytes)) {
			r = add_leaves(file, parent, at, end);
			continue;
		}
		r = new_tree(file, height, at, bytes, &child);
		if (r == 0)
			r = add_child(parent, &child);
	}
	return r;
}

/* Builds a balanced tree from the bytes of a range. */
static int new_tree(struct file *file, unsigned height, uint64_t from, uint64_t bytes,
		    struct part *ret)
{
	const bool is_shared = height <= BUILD_DEPTH_MAX && bytes == span(file, height) &&
			       !attr_for(file, from, bytes) && is_hole(file, from, from + bytes);
	struct parent parent = { .n = 0 };
	int r;

	*ret = (struct part){ .bytes = bytes, .height = height };
	if (is_shared && file->build->zeros[height].cid) {
		ret->link = file->build->zeros[height];
		return 0;
	}
	if (height == 0)
		r = put_leaves(file, begin_leaf(file, from, (size_t)bytes, &ret->link));
	else
		r = end_parent(file, &parent, from,
			       fill(file, &parent, height - 1, from, from + bytes), ret);
	if (r == 0 && is_shared)
		file->build->zeros[height] = ret->link;
	return r;
}

/* ---- the blocks of the base ---- */

/* A subtree of the base. */
struct old {
	struct part part;
	uint64_t from;
	unsigned depth;
	bool is_last; /* it is on the right edge */
};

static int rewrite(struct file *file, const struct old *old, struct part *ret);

static bool can_stay(const struct file *file, const struct old *old, uint64_t bytes)
{
	return old->depth > 0 && bytes == old->part.bytes && !attr_for(file, old->from, bytes) &&
	       !is_touched(file, old->from, old->from + bytes);
}

static int rewrite_leaf(struct file *file, const struct old *old, struct part *ret)
{
	const uint64_t full = span(file, 0);
	const uint64_t room = old->is_last && old->part.bytes < full ? full : old->part.bytes;
	const uint64_t bytes = smaller(room, file->size - old->from);
	int r;

	if (can_stay(file, old, bytes)) {
		*ret = old->part;
		return 0;
	}
	file->rebuilds = old->depth == BUILD_DEPTH_MAX;
	r = new_tree(file, height_for(file, bytes), old->from, bytes, ret);
	file->rebuilds = false;
	return r;
}

static int rewrite_children(struct file *file, const struct old *old, struct unixfs *block,
			    struct parent *parent)
{
	const uint64_t old_end = old->from + old->part.bytes, end = smaller(old_end, file->size);
	struct old child = { .depth = old->depth + 1 };
	struct unixfs_entry entry;
	struct part new;
	int r = 0;

	if (block->n > 0) { /* bytes in the block itself become a child */
		const uint64_t bytes = smaller(block->n, end - old->from);

		r = new_tree(file, height_for(file, bytes), old->from, bytes, &new);
		if (r == 0)
			r = add_child(parent, &new);
	}
	while (r == 0 && old->from + parent->bytes < end) {
		child.from = old->from + parent->bytes;
		if (unixfs_next_part(block, &entry, &child.part.bytes) != 1 ||
		    child.part.bytes > old_end - child.from || entry.cid_len > CID_BYTES_MAX)
			return mismatch(file);
		if (child.part.bytes == 0)
			continue;
		child.part.link = (struct link){ entry.cid, entry.cid_len, entry.size };
		child.is_last = old->is_last && child.from + child.part.bytes == old_end;
		r = rewrite(file, &child, &new);
		if (r == 0)
			r = add_child(parent, &new);
	}
	if (r == 0 && old->is_last)
		r = fill(file, parent, parent->last.height, old->from, file->size);
	return r;
}

static int rewrite(struct file *file, const struct old *old, struct part *ret)
{
	const uint64_t bytes = smaller(old->part.bytes, file->size - old->from);
	const unsigned height = height_for(file, old->part.bytes);
	const bool grows = old->is_last && file->size > old->from + old->part.bytes;
	struct buf data = BUF_INIT(0);
	struct parent parent = { .n = 0 };
	struct unixfs block;
	struct cid cid;
	int r;

	if (!grows && can_stay(file, old, bytes)) {
		*ret = old->part;
		return 0;
	}
	/* Off the right edge, the size tells the height, so blocks that are overwritten are not
	 * read. */
	if (!old->is_last && (old->part.bytes == span(file, 0) ||
			      is_overwritten(file, old->from, old->from + bytes)))
		return new_tree(file, height, old->from, bytes, ret);
	if (cid_from_bytes(old->part.link.cid, old->part.link.cid_len, &cid, NULL) < 0)
		return mismatch(file);
	/* What lies deeper than the limit is built anew from its bytes, as a balanced tree. */
	if (cid_codec(&cid) == CODEC_RAW || old->depth == BUILD_DEPTH_MAX)
		return rewrite_leaf(file, old, ret);
	r = build_get(file->build, &cid, &data, &block);
	if (r == 0 && block.n >= old->part.bytes)
		r = rewrite_leaf(file, old, ret);
	else if (r == 0)
		r = end_parent(file, &parent, old->from,
			       rewrite_children(file, old, &block, &parent), ret);
	buf_deinit(&data);
	return r;
}

static int build_tree(struct file *file, struct part *ret)
{
	const struct base *base = file->base;
	const struct old root = { .part = { .link = { base->cid.bytes, base->cid.len,
						      base->blocks },
					    .bytes = base->size },
				  .is_last = true };
	int r;

	if (!cid_defined(&base->cid) || base->size == 0 || file->size <= span(file, 0))
		return new_tree(file, height_for(file, file->size), 0, file->size, ret);
	r = rewrite(file, &root, ret);
	if (block_is_missing(r) && is_overwritten(file, 0, smaller(base->size, file->size)))
		return new_tree(file, height_for(file, file->size), 0, file->size, ret);
	while (r == 0 && ret->bytes < file->size) { /* the root is full, and gets a parent */
		struct parent parent = { .n = 0 };

		r = add_child(&parent, ret);
		if (r == 0)
			r = fill(file, &parent, ret->height, 0, file->size);
		r = end_parent(file, &parent, 0, r, ret);
	}
	return r;
}

int build_file(struct build *build, uint64_t content, uint64_t after, const struct base *base,
	       uint64_t size, const struct unixfs *attr, struct link *ret)
{
	struct file file = {
		.build = build, .content = content, .base = base, .size = size, .attr = attr
	};
	struct buf extents = BUF_INIT(0);
	struct part root;
	int r;

	map_each (item, build->map, ITEM_EXTENT, content) {
		const struct extent extent = extent_of(item);

		if (item->seq <= after || extent.start >= size)
			continue;
		r = buf_append(&extents, &extent, sizeof(extent));
		if (r < 0)
			goto out;
	}
	file.extents = (const void *)extents.data;
	file.n_extents = extents.len / sizeof(struct extent);
	if (file.n_extents == 0 && cid_defined(&base->cid) && size == base->size) {
		r = 1;
		goto out;
	}
	r = build_tree(&file, &root);
	if (r == 0)
		*ret = root.link;
out:
	for (size_t i = 0; i < BUILD_DEPTH_MAX; i++) {
		buf_deinit(&file.path[i].bytes);
		buf_deinit(&file.path[i].index);
	}
	unixfs_cursor_deinit(&file.cursor);
	buf_deinit(&file.bytes);
	for (size_t i = 0; i < SHA256_MANY; i++)
		buf_deinit(&file.leaves[i].block);
	buf_deinit(&extents);
	return r;
}
