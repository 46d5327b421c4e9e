/* Blocks, the trees of files that they stand for, and the io of a build. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/msim.h"
#include "util/clock.h"

static struct bump memory = { .left = SIZE_MAX };
static struct byte_map blocks; /* struct msim_block, by CID */
static unsigned marks[MSIM_PUT + 1] = { 1, 1, 1 };

/* ---- memory and lists ---- */

void *msim_alloc(size_t n)
{
	void *p = bump_alloc(&memory, n + 1);

	assert_non_null(p);
	return p;
}

void *msim_clone(const void *p, size_t n)
{
	return n > 0 ? memcpy(msim_alloc(n), p, n) : msim_alloc(0);
}

char *msim_text(const char *format, ...)
{
	char text[MSIM_PATH_MAX];
	va_list args;
	int n;

	va_start(args, format);
	n = vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	assert_in_range(n, 0, sizeof(text) - 1);
	return msim_clone(text, (size_t)n);
}

void msim_push(struct msim_list *list, const void *p)
{
	if (list->n == list->room) {
		void **v = msim_alloc((list->room = 2 * list->room + 8) * sizeof(*v));

		for (size_t i = 0; i < list->n; i++)
			v[i] = list->v[i];
		list->v = v;
	}
	list->v[list->n++] = (void *)(uintptr_t)p;
}

bool msim_contains(const struct msim_list *list, const void *p)
{
	for (size_t i = 0; i < list->n; i++)
		if (list->v[i] == p)
			return true;
	return false;
}

void msim_drop(struct msim_list *list, const void *p)
{
	size_t n = 0;

	for (size_t i = 0; i < list->n; i++)
		if (list->v[i] != p)
			list->v[n++] = list->v[i];
	list->n = n;
}

void *msim_any(const struct msim_list *list)
{
	return list->n > 0 ? list->v[sim_roll((unsigned)list->n)] : NULL;
}

void msim_free(void)
{
	bump_free_all(memory.chunks);
	memory = (struct bump){ .left = SIZE_MAX };
	byte_map_deinit(&blocks);
}

/* ---- blocks ---- */

static struct msim_block *find_block(const uint8_t *cid, size_t n)
{
	assert_int_equal(n, MSIM_CID_BYTES);
	return byte_map_get(&blocks, cid, n);
}

static struct msim_block *block_of(const uint8_t *cid, size_t n)
{
	struct msim_block *block = find_block(cid, n);

	if (!block)
		fail_msg("UNSENT: a version refers to a block that was never put");
	return block;
}

void msim_cid(const struct msim_block *block, struct cid *ret)
{
	ret->len = MSIM_CID_BYTES;
	memcpy(ret->bytes, block->cid, MSIM_CID_BYTES);
}

static struct unixfs decode(const struct msim_block *block)
{
	struct unixfs unixfs;
	struct cid cid;

	msim_cid(block, &cid);
	assert_int_equal(0, unixfs_decode(&cid, block->bytes, block->n, &unixfs));
	assert_false(unixfs.opaque);
	return unixfs;
}

static const char *header(void)
{
	return msim.has_databases ? "\x37\x7f\x06\x82" : "";
}

/* Finds the blocks below @block, and checks the sizes that its links state. */
static void link_block(struct msim_block *block)
{
	struct unixfs_entry entry;
	struct unixfs unixfs;
	int r;

	if (block->is_linked)
		return;
	unixfs = decode(block);
	block->is_linked = true;
	block->size = block->n;
	if (unixfs.type == UNIXFS_FILE || unixfs.type == UNIXFS_LINK)
		for (size_t i = strlen(header()); i < unixfs.n; i++)
			block->data = 10 * block->data + (unixfs.data[i] - '0');
	while ((r = unixfs_next(&unixfs.entries, &entry)) == 1) {
		struct msim_block *child = block_of(entry.cid, entry.cid_len);

		link_block(child);
		assert_int_equal(entry.size, child->size);
		block->size += child->size;
		msim_push(&block->children, child);
	}
	assert_int_equal(r, 0);
}

void msim_unmark(enum msim_mark mark)
{
	marks[mark]++;
}

void msim_mark(struct msim_block *block, enum msim_mark mark)
{
	block->marks[mark] = marks[mark];
}

bool msim_is_marked(const struct msim_block *block, enum msim_mark mark)
{
	return block->marks[mark] == marks[mark];
}

/* It takes a marked block for a marked tree, so single blocks have to be marked afterwards. */
void msim_mark_tree(struct msim_block *root, enum msim_mark mark)
{
	if (msim_is_marked(root, mark))
		return;
	msim_mark(root, mark);
	for (MSIM_EACH(struct msim_block, child, root->children))
		msim_mark_tree(child, mark);
}

void msim_collect(struct msim_block *root, struct msim_list *ret)
{
	if (msim_contains(ret, root))
		return;
	msim_push(ret, root);
	for (MSIM_EACH(struct msim_block, child, root->children))
		msim_collect(child, ret);
}

/* ---- trees of files ---- */

/* The number of the bytes also decides their form. */
bool msim_is_link(unsigned data)
{
	return data % 8 == 7;
}

static bool has_own_leaf(unsigned data)
{
	return data % 2 == 0;
}

static int compare_entries(const void *a, const void *b)
{
	return strcmp(((const struct msim_entry *)a)->name, ((const struct msim_entry *)b)->name);
}

/* Appends the entries of a folder or shard, and checks that a lookup finds each. */
static void read_entries(const struct msim_block *block, unsigned level, struct buf *ret)
{
	const struct unixfs unixfs = decode(block);
	const size_t prefix = unixfs.type == UNIXFS_SHARD ? unixfs_prefix_len(&unixfs) : 0;
	struct pb_reader links = unixfs.entries;
	struct unixfs_entry link, found;

	for (MSIM_EACH(struct msim_block, child, block->children)) {
		const size_t first = ret->len / sizeof(struct msim_entry);

		assert_int_equal(1, unixfs_next(&links, &link));
		if (link.name_len > prefix) {
			const struct msim_entry entry = { msim_clone(link.name + prefix,
								     link.name_len - prefix),
							  msim_read(child) };

			assert_int_equal(0, buf_append(ret, &entry, sizeof(entry)));
		} else {
			read_entries(child, level + 1, ret);
		}
		for (size_t i = first; prefix > 0 && i < ret->len / sizeof(struct msim_entry);
		     i++) {
			const char *name = ((struct msim_entry *)(void *)ret->data)[i].name;

			assert_true(unixfs_find(&unixfs, level, name, strlen(name), &found) >= 0);
			assert_ptr_equal(found.cid, link.cid);
		}
	}
}

const struct msim_node *msim_read(struct msim_block *block)
{
	struct buf entries = BUF_INIT(0);
	struct msim_node *node;
	struct unixfs unixfs;

	if (block->node)
		return block->node;
	unixfs = decode(block);
	block->node = node = msim_alloc(sizeof(*node));
	node->base = block;
	node->mode = unixfs.mode;
	node->time = unixfs.has_time ? unixfs.mtime_ns / NS_PER_S : 0;
	assert_true(!unixfs.has_time || unixfs.mtime_ns % NS_PER_S == 0);
	if (unixfs.type == UNIXFS_FILE || unixfs.type == UNIXFS_LINK) {
		const struct msim_block *leaf =
		    block->children.n > 0 ? block->children.v[0] : block;

		node->data = leaf->data;
		assert_int_equal(unixfs.type == UNIXFS_LINK, msim_is_link(node->data));
		return node;
	}
	read_entries(block, 0, &entries);
	node->entries = msim_clone(entries.data, entries.len);
	node->n_entries = entries.len / sizeof(*node->entries);
	buf_deinit(&entries);
	qsort(node->entries, node->n_entries, sizeof(*node->entries), compare_entries);
	for (size_t i = 1; i < node->n_entries; i++)
		assert_string_not_equal(node->entries[i - 1].name, node->entries[i].name);
	return node;
}

const struct msim_node *msim_find(const struct msim_node *root, const char *path)
{
	const size_t n = strcspn(path, "/");

	if (n == 0)
		return root;
	for (size_t i = 0; i < root->n_entries; i++)
		if (strncmp(root->entries[i].name, path, n) == 0 && !root->entries[i].name[n])
			return msim_find(root->entries[i].node, path + n + (path[n] == '/'));
	return NULL;
}

bool msim_same_files(const struct msim_node *a, const struct msim_node *b)
{
	if (a == b)
		return true;
	if (a->data != b->data || a->mode != b->mode || a->n_entries != b->n_entries ||
	    a->time != b->time)
		return false;
	for (size_t i = 0; i < a->n_entries; i++)
		if (strcmp(a->entries[i].name, b->entries[i].name) != 0 ||
		    !msim_same_files(a->entries[i].node, b->entries[i].node))
			return false;
	return true;
}

static void print_node(const struct msim_node *node, const char *name, int depth)
{
	print_message("#     %*s%s%s %u, mode %o, time %lld\n", 2 * depth, "", name,
		      node->data ? "" : "/", node->data, node->mode, (long long)node->time);
	for (size_t i = 0; i < node->n_entries; i++)
		print_node(node->entries[i].node, node->entries[i].name, depth + 1);
}

void msim_print(const struct msim_version *version)
{
	if (!sim_trace)
		return;
	print_node(msim_read(version->root), version->name, 0);
	version_vector_each_conflict (path, &version->vector)
		print_message("#     lists '%s'\n", path);
}

/* ---- builds ---- */

/* As in the product, a build cannot read what it has put: the upload has not ended. */
static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	const struct msim_block *block = find_block(cid->bytes, cid->len);
	struct msim_build *build = arg;

	if (!block || (!msim_is_marked(block, MSIM_INPUT) && !msim_is_marked(block, MSIM_READABLE)))
		fail_msg("UNSENT: a build asks for a block that none of its inputs has");
	if (!msim_is_marked(block, MSIM_READABLE)) {
		build->missed = true;
		return err_set(&build->error, -EIO, "no member has the block");
	}
	buf_reset(ret);
	return buf_append(ret, block->bytes, block->n);
}

static int put_block(void *arg, const struct cid *cid, const void *p, size_t n)
{
	struct msim_block *block = find_block(cid->bytes, cid->len);
	struct msim_build *build = arg;

	if (!block) {
		block = msim_alloc(sizeof(*block));
		memcpy(block->cid, cid->bytes, cid->len);
		block->bytes = msim_clone(p, n);
		block->n = n;
		assert_int_equal(0, byte_map_put(&blocks, block->cid, cid->len, block));
	}
	msim_mark(block, MSIM_PUT);
	msim_push(&build->put, block);
	return 0;
}

void msim_build_init(struct msim_build *build, bool stamps)
{
	*build = (struct msim_build){
		.build = { .limits = &msim.limits,
			   .io = &build->io,
			   .stamps = stamps,
			   .memory.left = 64 << 20 },
		.io = { .arg = build,
			.error = &build->error,
			.get_block = get_block,
			.put_block = put_block },
	};
	msim_unmark(MSIM_PUT);
}

static struct link link_to(const struct msim_block *block)
{
	return (struct link){ block->cid, MSIM_CID_BYTES, block->size };
}

static struct link put_first_block(struct msim_build *build, const struct msim_node *node,
				   const struct unixfs *attr)
{
	const char *text = msim_text("%s%u", header(), node->data);
	const uint64_t n = strlen(text);
	struct buf block = BUF_INIT(0);
	uint64_t below = 0;
	struct link link;
	struct cid leaf;

	if (msim_is_link(node->data)) {
		assert_int_equal(0, unixfs_write_link(text, n, attr, &block));
	} else if (has_own_leaf(node->data)) {
		assert_int_equal(0, unixfs_write_leaf(text, n, NULL, &block));
		cid_of_block(CODEC_DAG_PB, block.data, block.len, &leaf);
		/* A change of the mode or time does not send the bytes again. */
		if (!node->base)
			assert_int_equal(
			    0, build_put_leaves(&build->build,
						&(struct new_leaf){ block, true, &link }, 1));
		below = block.len;
		buf_reset(&block);
		assert_int_equal(0, unixfs_write_child(&leaf, below, &block));
		assert_int_equal(0, unixfs_write_parent(&n, 1, attr, &block));
	} else {
		assert_int_equal(0, unixfs_write_leaf(text, n, attr, &block));
	}
	assert_int_equal(0, build_put(&build->build, &block, below, &link));
	buf_deinit(&block);
	return link;
}

static struct link edit_folder(struct msim_build *build, const struct msim_node *node,
			       const struct unixfs *attr)
{
	static const struct msim_node empty;
	const struct msim_node *old = node->base ? msim_read(node->base) : &empty;
	struct folder_edit *edits = msim_alloc((node->n_entries + old->n_entries) * sizeof(*edits));
	struct base base = { .cid.len = 0 };
	struct link link;
	bool differs;
	size_t n = 0;

	for (size_t i = 0; i < node->n_entries; i++) {
		const struct msim_entry *entry = &node->entries[i];

		if (msim_find(old, entry->name) == entry->node)
			continue;
		link = msim_build_tree(build, entry->node);
		edits[n++] = (struct folder_edit){ .name = entry->name,
						   .name_len = strlen(entry->name),
						   .link = link,
						   .untouched = link };
	}
	for (size_t i = 0; i < old->n_entries; i++)
		if (!msim_find(node, old->entries[i].name))
			edits[n++] =
			    (struct folder_edit){ .name = old->entries[i].name,
						  .name_len = strlen(old->entries[i].name) };
	if (node->base) {
		msim_cid(node->base, &base.cid);
		base.blocks = node->base->size;
		if (node->mode == old->mode && node->time == old->time)
			attr = NULL;
	}
	assert_int_equal(0, build_folder(&build->build, &base, edits, n, attr, &link, &differs));
	return link;
}

struct link msim_build_tree(struct msim_build *build, const struct msim_node *node)
{
	const struct unixfs attr = { .mode = node->mode,
				     .has_time = node->time != 0,
				     .mtime_ns = node->time * NS_PER_S };

	if (node->base && !node->is_changed)
		return link_to(node->base);
	return node->data ? put_first_block(build, node, &attr) : edit_folder(build, node, &attr);
}

static void check_sent(const struct msim_block *block, bool is_in_shard)
{
	const bool is_put = msim_is_marked(block, MSIM_PUT);
	struct unixfs_entry link;
	struct unixfs unixfs;

	if (msim_is_marked(block, MSIM_INPUT))
		return;
	if (!is_put)
		fail_msg("UNSENT: a version has a block that was neither put nor in its inputs");
	msim_counts.lower_shards_written += is_in_shard;
	unixfs = decode(block);
	for (MSIM_EACH(struct msim_block, child, block->children)) {
		assert_int_equal(1, unixfs_next(&unixfs.entries, &link));
		check_sent(child, unixfs.type == UNIXFS_SHARD &&
				      link.name_len == unixfs_prefix_len(&unixfs));
	}
}

struct msim_block *msim_build_send(struct msim_build *build, const struct link *root)
{
	struct msim_block *block;

	assert_int_equal(0, build_send(&build->build, root));
	block = block_of(root->cid, root->cid_len);
	link_block(block);
	check_sent(block, false);
	return block;
}
