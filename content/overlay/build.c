/* Walks the entries of a name in a snapshot, and decides what the version has for each. */
#include "content/overlay/build.h"

#include <errno.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "util/clock.h"

#define MEMORY_MAX ((size_t)4 << 30)

/* ---- links and blocks ---- */

void link_cid(const struct link *link, struct cid *ret)
{
	ret->len = (uint16_t)link->cid_len;
	if (link->cid_len > 0)
		memcpy(ret->bytes, link->cid, link->cid_len);
}

bool link_equal(const struct link *link, const uint8_t *cid, size_t cid_len)
{
	return link->cid_len == cid_len && (cid_len == 0 || memcmp(link->cid, cid, cid_len) == 0);
}

int build_link(struct build *build, const struct cid *cid, uint64_t blocks, struct link *ret)
{
	uint8_t *bytes = cid_defined(cid) ? bump_alloc(&build->memory, cid->len) : NULL;

	if (cid_defined(cid) && !bytes)
		return build->memory.err;
	if (bytes)
		memcpy(bytes, cid->bytes, cid->len);
	*ret = (struct link){ bytes, cid->len, blocks };
	return 0;
}

int build_get(struct build *build, const struct cid *cid, struct buf *bytes, struct unixfs *ret)
{
	const int r = build->io->get_block(build->io->arg, cid, bytes);

	return r < 0 ? r : unixfs_decode(cid, bytes->data, bytes->len, ret);
}

int build_put(struct build *build, const struct buf *block, uint64_t below, struct link *ret)
{
	struct cid cid;
	int r;

	cid_of_block(CODEC_DAG_PB, block->data, block->len, &cid);
	r = build->io->put_block(build->io->arg, &cid, block->data, block->len);
	return r < 0 ? r : build_link(build, &cid, below + block->len, ret);
}

/* The size of the blocks below this one, as its links state it. */
static uint64_t blocks_below(struct unixfs block)
{
	struct unixfs_entry entry;
	uint64_t size = 0;

	while (unixfs_next(&block.entries, &entry) == 1)
		size += entry.size;
	return size;
}

/* Links to content as it is. The size of a pin is not known, but a folder has to state it. */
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
	}
	buf_deinit(&bytes);
	return r < 0 ? r : build_link(build, &base->cid, blocks, ret);
}

/* Writes the block that replaces the first one of some content. If that has more bytes than a leaf,
 * it stays below the new one: with the attributes, it could exceed Kubo's limit for a block. */
static int replace_first_block(struct build *build, const struct cid *cid, const struct buf *old,
			       const struct unixfs *block, const struct unixfs *attr,
			       struct link *ret)
{
	struct buf new = BUF_INIT(0);
	uint64_t below = blocks_below(*block);
	int r;

	if (block->type == UNIXFS_FILE && !block->opaque && block->n > build->limits->leaf_bytes) {
		below += old->len;
		r = unixfs_write_child(cid, below, &new);
		if (r == 0)
			r = unixfs_write_parent(&block->size, 1, attr, &new);
	} else {
		r = unixfs_write_attr(cid, old->data, old->len, attr, &new);
	}
	if (r == 0)
		r = build_put(build, &new, below, ret);
	buf_deinit(&new);
	return r;
}

/* Gives content other attributes, and writes only one block. If @attr is NULL, the content keeps
 * its own ones, with a time that is a nanosecond later. */
static int change_attr(struct build *build, const struct cid *cid, const struct unixfs *attr,
		       int64_t untimed_ns, struct link *ret)
{
	struct buf old = BUF_INIT(0);
	struct unixfs block;
	int r = build_get(build, cid, &old, &block);

	if (r == 0 && !attr) {
		block.mtime_ns = block.has_time ? block.mtime_ns : untimed_ns;
		block.mtime_ns += block.mtime_ns == INT64_MAX ? 1 - NS_PER_S : 1;
		block.has_time = true;
		attr = &block;
	}
	if (r == 0)
		r = replace_first_block(build, cid, &old, &block, attr, ret);
	buf_deinit(&old);
	return r;
}

int build_other_root(struct build *build, int64_t untimed_ns)
{
	struct built *root = (struct built *)(void *)build->results.data;
	struct cid cid;

	link_cid(&root->link, &cid);
	return change_attr(build, &cid, NULL, untimed_ns, &root->link);
}

/* ---- inodes ---- */

static struct unixfs attr_to_store(const struct inode *inode)
{
	return (struct unixfs){ .mode = inode->attr.mode & 0777,
				.has_time = true,
				.mtime_ns = inode->attr.mtime_ns };
}

static int build_symlink(struct build *build, const struct inode *inode, const struct unixfs *attr,
			 struct link *ret)
{
	struct buf block = BUF_INIT(0);
	char target[PATH_MAX] = "";
	const size_t n =
	    inode->attr.size < sizeof(target) ? (size_t)inode->attr.size : sizeof(target);
	int r = 0;

	map_each (item, build->map, ITEM_EXTENT, inode->content) {
		const struct extent extent = extent_of(item);

		if (r == 0 && extent.end <= n)
			r = redo_read(build->log, &extent, extent.start, target + extent.start,
				      (size_t)(extent.end - extent.start));
	}
	if (r == 0)
		r = unixfs_write_link(target, n, attr, &block);
	if (r == 0)
		r = build_put(build, &block, 0, ret);
	buf_deinit(&block);
	return r;
}

/* Builds a file or a symbolic link. */
static int build_leaf(struct build *build, const struct inode *inode, struct link *ret)
{
	const bool continues = build->trusted && inode->built.seq == build->trusted;
	const struct base *base = continues ? &inode->built : &inode->base;
	const uint64_t after = continues ? base->seq : 0;
	const struct unixfs attr = attr_to_store(inode);
	int r = 1;

	if (cid_defined(&base->cid) && inode->changed <= after)
		return link_base(build, base, inode->parent != OVERLAY_ROOT, ret);
	if (S_ISLNK(inode->attr.mode) && !cid_defined(&base->cid))
		return build_symlink(build, inode, &attr, ret);
	if (!cid_defined(&base->cid) || (S_ISREG(inode->attr.mode) && !inode->attr.provisional))
		r = build_file(build, inode->content, after, base, inode->attr.size, &attr, ret);
	return r == 1 ? change_attr(build, &base->cid, &attr, 0, ret) : r;
}

/* Finds the inode whose content the version has for an entry. False: there is none. */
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
	ret->keeps_base = inode->draft.flaw == DRAFT_DAMAGED;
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
	bool differs = false;
	int r = inode_find(build->map, ITEM_INODE, ret->number, &inode) ? 0 : -EIO;

	if (r == 0)
		r = link_base(build, &inode.base, inode.parent != OVERLAY_ROOT, &base);
	if (r == 0)
		r = add_edits(build, visits, visit, &edits);
	if (r == 0) {
		const bool has_new_attr = inode.changed || inode.touched || !base.cid;

		attr = attr_to_store(&inode);
		inode.base.blocks = base.blocks;
		r = build_folder(build, &inode.base, (struct folder_edit *)(void *)edits.data,
				 edits.len / sizeof(struct folder_edit),
				 has_new_attr ? &attr : NULL, &ret->link, &differs);
		ret->untouched = differs || inode.changed || !base.cid ? ret->link : base;
	}
	buf_deinit(&edits);
	return r;
}

/* ---- a name ---- */

static int build_leaves(struct build *build, const struct visit *visits, size_t n)
{
	struct inode inode;
	int r = buf_reserve(&build->results, n * sizeof(struct built));

	for (size_t i = 0; r == 0 && i < n; i++) {
		struct built built = { 0 };

		if (find_inode(build, &visits[i], &inode, &built)) {
			built.number = inode.number;
			built.content = inode.content;
			built.size = inode.attr.size;
			built.is_folder = S_ISDIR(inode.attr.mode) && !inode.attr.provisional;
		}
		if (built.number && !built.is_folder)
			r = build_leaf(build, &inode, &built.link);
		built.untouched = built.link;
		if (r == 0)
			r = buf_append(&build->results, &built, sizeof(built));
	}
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

	build->memory.left = MEMORY_MAX;
	if (r == 0)
		r = build_leaves(build, visits, n);
	results = (struct built *)(void *)build->results.data;
	for (size_t i = n; r == 0 && i-- > 0;)
		if (results[i].is_folder)
			r = build_visited_folder(build, visits, &visits[i], &results[i]);
	buf_deinit(&list);
	if (r < 0 || n == 0 || !is_its_base(build, results))
		return r;
	for (size_t i = 0; i < n; i++)
		results[i].link = results[i].untouched;
	return 1;
}

void build_deinit(struct build *build)
{
	bump_free_all(build->memory.chunks);
	buf_deinit(&build->results);
}
