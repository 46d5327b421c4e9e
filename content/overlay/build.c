/* Walks the entries of a name in a snapshot, and decides what the version has for each. */
#include "content/overlay/build.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/sha256_many.h"
#include "util/clock.h"

/* ---- first blocks ---- */

/* Returns the total size of the blocks below @block, as its links state it. */
static uint64_t blocks_below(struct unixfs block)
{
	struct unixfs_entry entry;
	uint64_t size = 0;

	while (unixfs_next(&block.entries, &entry) == 1)
		size += entry.size;
	return size;
}

/* Links to unchanged content. The size of a pin is unknown, so it is read if a parent folder has to
 * state it (@needs_size). */
static int link_base(struct build *build, const struct base *base, bool needs_size,
		     struct link *ret)
{
	struct buf bytes = BUF_INIT(0);
	uint64_t blocks = base->blocks;
	struct unixfs block;
	int r = 0;

	if (blocks == 0 && needs_size && cid_defined(&base->cid)) {
		r = build_get(build, &base->cid, &bytes, &block);
		if (r == 0)
			blocks = bytes.len + blocks_below(block);
		if (block_is_gone(r)) /* A hole can be moved, and its size stays unknown. */
			r = 0;
	}
	buf_deinit(&bytes);
	return r < 0 ? r : build_link(build, &base->cid, blocks, ret);
}

/* Writes a first block with new attributes. An old first block that is larger than a leaf becomes a
 * child of the new one: with the attributes, it could exceed Kubo's block size limit. */
static int write_first_block(const struct build *build, const struct cid *cid,
			     const struct buf *old, const struct unixfs *block,
			     const struct unixfs *attr, struct buf *new, uint64_t *ret_below)
{
	int r;

	*ret_below = blocks_below(*block);
	if (block->type != UNIXFS_FILE || block->opaque || block->n <= build->limits->leaf_bytes)
		return unixfs_write_attr(cid, old->data, old->len, attr, new);
	*ret_below += old->len;
	r = unixfs_write_child(cid, *ret_below, new);
	return r < 0 ? r : unixfs_write_parent(&block->size, 1, attr, new);
}

/* Gives content other attributes, and writes only one block. If @attr is NULL, the content keeps
 * its own ones, with a time that is a nanosecond later. */
static int change_attr(struct build *build, const struct cid *cid, const struct unixfs *attr,
		       int64_t untimed_ns, struct link *ret)
{
	struct buf old = BUF_INIT(0), new = BUF_INIT(0);
	struct unixfs block;
	uint64_t below;
	int r = build_get(build, cid, &old, &block);

	if (r < 0)
		goto out;
	if (!attr) {
		block.mtime_ns = block.has_time ? block.mtime_ns : untimed_ns;
		block.mtime_ns += block.mtime_ns == INT64_MAX ? 1 - NS_PER_S : 1;
		block.has_time = true;
		attr = &block;
	}
	r = write_first_block(build, cid, &old, &block, attr, &new, &below);
	if (r < 0)
		goto out;
	r = build_put(build, &new, below, ret);
out:
	buf_deinit(&old);
	buf_deinit(&new);
	return r;
}

int build_other_root(struct build *build, int64_t untimed_ns)
{
	struct built *root = (struct built *)(void *)build->results.data;
	struct cid cid;

	link_cid(&root->link, &cid);
	return change_attr(build, &cid, NULL, untimed_ns, &root->link);
}

int build_stamp_root(struct build *build, struct stamp stamp, struct link *root)
{
	const uint64_t field[] = { htole64(stamp.number), htole64(stamp.actor) };
	struct buf old = BUF_INIT(0), new = BUF_INIT(0);
	const uint8_t *stamps = NULL;
	struct unixfs block;
	size_t n_stamps = 0;
	uint64_t below;
	struct cid cid;
	int r;

	link_cid(root, &cid);
	r = build_get(build, &cid, &old, &block);
	if (r < 0)
		goto out;
	r = write_first_block(build, &cid, &old, &block, &block, &new, &below);
	if (r < 0)
		goto out;
	if (block.type == UNIXFS_FOLDER || block.type == UNIXFS_SHARD)
		stamps = unixfs_extra(old.data, old.len, UNIXFS_STAMPS, &n_stamps);
	if (stamps) {
		r = unixfs_add_extra(&new, UNIXFS_STAMPS, stamps, n_stamps);
		if (r < 0)
			goto out;
	}
	r = unixfs_add_extra(&new, UNIXFS_VERSION, field, sizeof(field));
	if (r < 0)
		goto out;
	r = build_put(build, &new, below, root);
out:
	buf_deinit(&old);
	buf_deinit(&new);
	return r;
}

/* ---- inodes ---- */

static struct unixfs attr_to_store(const struct inode *inode)
{
	return (struct unixfs){ .mode = inode->attr.mode & 0777,
				.has_time = true,
				.mtime_ns = inode->attr.mtime_ns };
}

/* Reads the first @n bytes of content that has no base, and leaves its holes as they are in @to. */
static int read_new_content(const struct build *build, uint64_t content, uint8_t *to, size_t n)
{
	map_each (item, build->map, ITEM_EXTENT, content) {
		const struct extent extent = extent_of(item);
		const uint64_t end = extent.end < n ? extent.end : n;
		int r = 0;

		if (extent.start < end)
			r = redo_read(build->log, &extent, extent.start, to + extent.start,
				      (size_t)(end - extent.start));
		if (r < 0 || end == n)
			return r;
	}
	return 0;
}

/* New files and symbolic links that have one block each, and wait to be hashed together. */
struct small_files {
	struct new_leaf leaves[SHA256_MANY];
	size_t n;
};

static int put_small_files(struct build *build, struct small_files *files)
{
	const size_t n = files->n;

	files->n = 0;
	return n > 0 ? build_put_leaves(build, files->leaves, n) : 0;
}

/* Encodes the block of @inode. put_small_files sets @ret. */
static int add_small_file(const struct build *build, const struct inode *inode,
			  struct small_files *files, struct link *ret)
{
	const bool is_link = S_ISLNK(inode->attr.mode);
	const size_t n =
	    is_link && inode->attr.size > PATH_MAX ? PATH_MAX : (size_t)inode->attr.size;
	const struct unixfs attr = attr_to_store(inode);
	struct new_leaf *leaf = &files->leaves[files->n++];
	uint8_t *bytes = calloc(1, n + 1);
	int r;

	if (!bytes)
		return -ENOMEM;
	buf_reset(&leaf->block);
	leaf->can_be_first = true;
	leaf->ret = ret;
	r = read_new_content(build, inode->content, bytes, n);
	if (r == 0)
		r = is_link ? unixfs_write_link((const char *)bytes, n, &attr, &leaf->block)
			    : unixfs_write_leaf(bytes, n, &attr, &leaf->block);
	free(bytes);
	return r;
}

/* Builds a file or a symbolic link. If it is added to @small, @ret is set later. */
static int build_leaf(struct build *build, const struct inode *inode, struct small_files *small,
		      struct link *ret)
{
	const bool continues = build->trusted && inode->built.seq == build->trusted;
	const struct base *base = continues ? &inode->built : &inode->base;
	const uint64_t after = continues ? base->seq : 0;
	const struct unixfs attr = attr_to_store(inode);
	/* A missing block of the base ends the build, and carry.c then needs the earlier links. */
	int r = cid_defined(&base->cid) ? put_small_files(build, small) : 0;

	if (r < 0)
		return r;
	if (cid_defined(&base->cid) && inode->changed <= after)
		return link_base(build, base, inode->parent != OVERLAY_ROOT, ret);
	if (!cid_defined(&base->cid) &&
	    (S_ISLNK(inode->attr.mode) || inode->attr.size <= build->limits->leaf_bytes))
		return add_small_file(build, inode, small, ret);
	if (cid_defined(&base->cid) && (!S_ISREG(inode->attr.mode) || inode->attr.provisional))
		return change_attr(build, &base->cid, &attr, 0, ret);
	r = build_file(build, inode->content, after, base, inode->attr.size, &attr, ret);
	return r == 1 ? change_attr(build, &base->cid, &attr, 0, ret) : r;
}

/* Finds the inode whose content the version has for an entry. Returns false if there is none. */
static bool find_inode(const struct build *build, const struct visit *visit, struct inode *inode,
		       struct built *ret)
{
	if (!inode_find(build->map, ITEM_INODE, visit->entry.child, inode))
		return false;
	if (!inode->draft.since_ns || visit->entry.partial)
		return true;
	/* A new draft is absent, and does not fall back to the base: an old journal beside a newer
	 * database would destroy it. But damage must not remove a good file. */
	if (inode_find(build->map, ITEM_DRAFT, inode->number, inode))
		return true;
	ret->keeps_base = inode->draft.flaw == DRAFT_DAMAGED || inode->draft.flaw == DRAFT_BASELESS;
	return false;
}

static int add_edits(const struct build *build, const struct visit *visits,
		     const struct visit *folder, struct buf *edits)
{
	const struct built *results = (const void *)build->results.data;
	int r = 0;

	for (size_t i = folder->first; r == 0 && i < folder->first + folder->n; i++) {
		const struct folder_edit edit = { .name = visits[i].item->name,
						  .name_len = visits[i].item->name_len,
						  .link = results[i].link,
						  .untouched = results[i].untouched };

		if (!results[i].keeps_base)
			r = buf_append(edits, &edit, sizeof(edit));
	}
	return r;
}

static int build_visited_folder(struct build *build, const struct visit *visits,
				const struct visit *visit, struct built *ret)
{
	struct buf edits = BUF_INIT(0);
	struct link base = { 0 };
	struct unixfs attr;
	struct inode inode;
	bool has_new_attr, differs = false;
	int r;

	build->current = *ret;
	if (!inode_find(build->map, ITEM_INODE, ret->number, &inode))
		return -EIO;
	r = link_base(build, &inode.base, inode.parent != OVERLAY_ROOT, &base);
	if (r < 0)
		return r;
	r = add_edits(build, visits, visit, &edits);
	if (r < 0)
		goto out;
	has_new_attr = inode.changed || inode.touched || !base.cid;
	attr = attr_to_store(&inode);
	inode.base.blocks = base.blocks;
	r = build_folder(build, &inode.base, (struct folder_edit *)(void *)edits.data,
			 edits.len / sizeof(struct folder_edit), has_new_attr ? &attr : NULL,
			 &ret->link, &differs);
	ret->untouched = differs || inode.changed || !base.cid ? ret->link : base;
out:
	buf_deinit(&edits);
	return r;
}

/* ---- a name ---- */

static int build_leaves(struct build *build, const struct visit *visits, size_t n)
{
	int r = buf_reserve(&build->results, n * sizeof(struct built));
	struct built *results = (void *)build->results.data;
	struct small_files small = { .n = 0 };
	struct inode inode;

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct built *built = &results[i];

		*built = (struct built){ 0 };
		if (find_inode(build, &visits[i], &inode, built)) {
			built->number = inode.number;
			built->content = inode.content;
			built->size = inode.attr.size;
			built->is_folder = S_ISDIR(inode.attr.mode) && !inode.attr.provisional;
		}
		build->current = *built;
		if (built->number && !built->is_folder)
			r = build_leaf(build, &inode, &small, &built->link);
		if (r == 0 && (small.n == SHA256_MANY || i + 1 == n))
			r = put_small_files(build, &small);
		if (r == 0)
			build->results.len += sizeof(*built);
	}
	for (size_t i = 0; i < build->results.len / sizeof(*results); i++)
		results[i].untouched = results[i].link;
	for (size_t i = 0; i < SHA256_MANY; i++)
		buf_deinit(&small.leaves[i].block);
	return r;
}

static bool is_its_base(const struct build *build, const struct built *root)
{
	struct inode inode;

	return root->number && inode_find(build->map, ITEM_INODE, root->number, &inode) &&
	       link_equal(&root->untouched, inode.base.cid.bytes, inode.base.cid.len);
}

int build_name(struct build *build, const char *name)
{
	struct buf list = BUF_INIT(0);
	int r = subtree_list(build->map, name, &list);
	const struct visit *visits = (const void *)list.data;
	const size_t n = list.len / sizeof(*visits);
	struct built *results;

	build->memory.left = BUILD_MEMORY_MAX;
	build->is_one_file = n == 1;
	if (r == 0)
		r = build_leaves(build, visits, n);
	results = (struct built *)(void *)build->results.data;
	for (size_t i = n; r == 0 && i-- > 0;)
		if (results[i].is_folder)
			r = build_visited_folder(build, visits, &visits[i], &results[i]);
	buf_deinit(&list);
	if (r == 0)
		build->current = (struct built){ .number = 0 };
	if (r < 0 || n == 0 || !is_its_base(build, results))
		return r;
	for (size_t i = 0; i < n; i++)
		results[i].link = results[i].untouched;
	return 1;
}

void build_deinit(struct build *build)
{
	buf_deinit(&build->early_holds);
	byte_map_deinit(&build->blocks);
	cid_set_deinit(&build->counted);
	bump_free_all(build->memory.chunks);
	buf_deinit(&build->results);
}
