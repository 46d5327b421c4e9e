#include "archive/disk/snapshot_writer.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "archive/disk/snapshot.h"
#include "types/car.h"
#include "types/hash.h"
#include "types/unixfs_write.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/rfc3339.h"

/* Each level uses this many bits of the hash of a pin's CID. If they are zero, as are those of the
 * lower levels, the block of that level ends after the pin. */
#define CUT_BITS 4
#define CUT_LEVELS_MAX 8
#define WIDTH_MAX 128 /* the links of one block */
/* A page has whole lines. It is larger than this only if it has a single one. */
#define PAGE_BYTES ((size_t)256 << 10)

/* A block that has been written. */
struct child {
	uint64_t file_bytes; /* the bytes of the file that are below it */
	uint64_t tree_bytes; /* see unixfs_entry.size */
	struct cid cid;
};

/* The unfinished block of one level of a tree. */
struct level {
	struct buf links;
	size_t n;
	uint64_t file_bytes[WIDTH_MAX], tree_bytes;
};

/* A UnixFS file, or else a tree of dag-cbor lists. */
struct tree {
	bool is_file;
	struct buf page; /* the unfinished leaf of a file */
	unsigned top;    /* the highest level that has been used */
	struct level levels[ARCHIVE_FILE_DEPTH_MAX];
};

struct snapshot_writer {
	struct packs *packs;
	struct pack_writer *blocks;
	struct tree content, info, dump;
	bool has_missing;
	struct buf block, line;
	struct packed_block stored;
};

static int lack_memory(struct err *e)
{
	return err_sys(e, -ENOMEM, "cannot write the snapshot");
}

/* Returns on how many levels a block ends after the pin @cid. */
static unsigned count_cuts(const struct cid *cid)
{
	const uint64_t stop = (uint64_t)1 << (CUT_BITS * CUT_LEVELS_MAX);

	return (unsigned)__builtin_ctzll(hash_keyed(0, cid->bytes, cid->len) | stop) / CUT_BITS;
}

/* As in a proof, a block with links that the archive lists is read, since all below it depends on
 * it. */
static int put_block(struct snapshot_writer *writer, uint64_t codec, const struct buf *block,
		     struct cid *ret, struct err *e)
{
	int r = 0;

	cid_of_block(codec, block->data, block->len, ret);
	if (codec != CODEC_RAW && packs_find(writer->packs, ret, NULL))
		r = packs_read(writer->packs, ret, &writer->stored, e);
	if (r < 0 || packs_find(writer->packs, ret, NULL))
		return r < 0 ? r : 0;
	return pack_writer_put(writer->blocks, PACK_OF_STRUCTURE, ret, block->data, block->len,
			       NULL, e);
}

/* ---- trees ---- */

static int add_link(struct tree *tree, unsigned height, const struct child *child, struct err *e)
{
	struct level *level = &tree->levels[height];

	assert(height < ARRAY_LEN(tree->levels) && level->n < WIDTH_MAX);
	if ((tree->is_file
		 ? unixfs_write_child(&child->cid, child->tree_bytes, &level->links)
		 : dag_links_put_link(&level->links, child->cid.bytes, child->cid.len)) < 0)
		return lack_memory(e);
	level->file_bytes[level->n++] = child->file_bytes;
	level->tree_bytes += child->tree_bytes;
	tree->top = height > tree->top ? height : tree->top;
	return 0;
}

static int end_level(struct snapshot_writer *writer, struct tree *tree, unsigned height,
		     struct child *ret, struct err *e)
{
	struct level *level = &tree->levels[height];
	struct buf *block = &writer->block;

	buf_reset(block);
	if ((!tree->is_file && dag_links_put_list(block, level->n) < 0) ||
	    buf_append(block, level->links.data, level->links.len) < 0 ||
	    (tree->is_file && unixfs_write_parent(level->file_bytes, level->n, NULL, block) < 0))
		return lack_memory(e);
	ret->tree_bytes = level->tree_bytes + block->len;
	for (ret->file_bytes = 0; level->n > 0;)
		ret->file_bytes += level->file_bytes[--level->n];
	level->tree_bytes = 0;
	buf_reset(&level->links);
	return put_block(writer, tree->is_file ? CODEC_DAG_PB : CODEC_DAG_CBOR, block, &ret->cid,
			 e);
}

/* Links @child on the lowest level, and ends the blocks of @n_cuts levels, and the full ones. It
 * overwrites @child. */
static int add_child(struct snapshot_writer *writer, struct tree *tree, struct child *child,
		     unsigned n_cuts, struct err *e)
{
	for (unsigned height = 0;; height++) {
		int r = add_link(tree, height, child, e);

		if (r < 0 || (height >= n_cuts && tree->levels[height].n < WIDTH_MAX))
			return r;
		r = end_level(writer, tree, height, child, e);
		if (r < 0)
			return r;
	}
}

static int end_page(struct snapshot_writer *writer, struct tree *file, unsigned n_cuts,
		    struct err *e)
{
	struct child page = { .file_bytes = file->page.len, .tree_bytes = file->page.len };
	int r;

	if (file->page.len == 0)
		return 0;
	r = put_block(writer, CODEC_RAW, &file->page, &page.cid, e);
	buf_reset(&file->page);
	return r < 0 ? r : add_child(writer, file, &page, n_cuts, e);
}

static int add_line(struct snapshot_writer *writer, struct tree *file, const void *line, size_t n,
		    unsigned n_cuts, struct err *e)
{
	const int r = file->page.len + n > PAGE_BYTES ? end_page(writer, file, 0, e) : 0;

	if (r < 0)
		return r;
	if (buf_append(&file->page, line, n) < 0)
		return lack_memory(e);
	return n_cuts > 0 ? end_page(writer, file, n_cuts - 1, e) : 0;
}

static int end_tree(struct snapshot_writer *writer, struct tree *tree, struct child *ret,
		    struct err *e)
{
	int r = end_page(writer, tree, 0, e);

	for (unsigned height = 0; r == 0 && height < tree->top; height++) {
		if (tree->levels[height].n == 0)
			continue;
		r = end_level(writer, tree, height, ret, e);
		if (r == 0)
			r = add_link(tree, height + 1, ret, e);
	}
	return r < 0 ? r : end_level(writer, tree, tree->top, ret, e);
}

static void deinit_tree(struct tree *tree)
{
	buf_deinit(&tree->page);
	for (size_t i = 0; i < ARRAY_LEN(tree->levels); i++)
		buf_deinit(&tree->levels[i].links);
}

/* ---- the snapshot ---- */

int snapshot_writer_new(struct packs *packs, struct pack_writer *blocks, int64_t time,
			uint64_t n_pins, struct snapshot_writer **ret, struct err *e)
{
	char text[RFC3339_LEN + 1] = "";
	struct snapshot_writer *writer;

	if (rfc3339_format(time, text) < 0)
		return err_set(e, -ERANGE, "the clock shows no valid date; set it, and save again");
	writer = calloc(1, sizeof(*writer));
	if (!writer ||
	    buf_printf(&writer->info.page,
		       "{\"format\":%d,\"time\":\"%s\",\"pins\":%" PRIu64 ",\"missing\":[\n",
		       ARCHIVE_FORMAT, text, n_pins) < 0) {
		snapshot_writer_free(writer);
		return lack_memory(e);
	}
	writer->packs = packs;
	writer->blocks = blocks;
	writer->info.is_file = writer->dump.is_file = true;
	*ret = writer;
	return 0;
}

void snapshot_writer_free(struct snapshot_writer *writer)
{
	if (!writer)
		return;
	deinit_tree(&writer->content);
	deinit_tree(&writer->info);
	deinit_tree(&writer->dump);
	buf_deinit(&writer->block);
	buf_deinit(&writer->line);
	packed_block_deinit(&writer->stored);
	free(writer);
}

int snapshot_writer_add_pin(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct snapshot_writer *writer = arg;
	const unsigned n_cuts = count_cuts(&pin->cid);
	const int r = add_line(writer, &writer->dump, line, n, n_cuts, e);
	struct child root = { .file_bytes = 0 };

	if (r < 0 || !archive_pin_root(pin, &root.cid))
		return r;
	return add_child(writer, &writer->content, &root, n_cuts, e);
}

int snapshot_writer_add_missing(void *arg, const struct cid *cid, const struct pin_text *name,
				struct err *e)
{
	struct snapshot_writer *writer = arg;
	struct buf *line = &writer->line;

	buf_reset(line);
	if (json_print(line, "%r{\"cid\":", writer->has_missing ? "," : "") < 0 ||
	    (cid ? json_print(line, "%s", cid_text(cid).s) : buf_str(line, "null")) < 0 ||
	    json_print(line, ",\"name\":%t}\n", name->n > 0 ? name->p : "", name->n) < 0)
		return lack_memory(e);
	writer->has_missing = true;
	return add_line(writer, &writer->info, line->data, line->len, cid ? count_cuts(cid) : 0, e);
}

int snapshot_writer_end(struct snapshot_writer *writer, struct buf *out, struct err *e)
{
	/* dag-pb requires sorted names. */
	static const char *const names[] = { ARCHIVE_CONTENT_NAME, ARCHIVE_INFO_NAME,
					     ARCHIVE_DUMP_NAME };
	struct tree *const trees[] = { &writer->content, &writer->info, &writer->dump };
	struct unixfs_entry entries[ARRAY_LEN(names)];
	struct child roots[ARRAY_LEN(names)] = { { 0 } };
	struct buf *block = &writer->block;
	struct cid cid;
	int r = add_line(writer, &writer->info, ARCHIVE_INFO_END, strlen(ARCHIVE_INFO_END), 0, e);

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(names); i++) {
		r = end_tree(writer, trees[i], &roots[i], e);
		entries[i] = (struct unixfs_entry){ .cid = roots[i].cid.bytes,
						    .cid_len = roots[i].cid.len,
						    .name = names[i],
						    .name_len = strlen(names[i]),
						    .size = roots[i].tree_bytes };
	}
	if (r < 0)
		return r;
	buf_reset(block);
	if (unixfs_write_plain(entries, ARRAY_LEN(entries), NULL, block) < 0)
		return lack_memory(e);
	cid_of_block(CODEC_DAG_PB, block->data, block->len, &cid);
	if (car_put_head(out, &cid) < 0 || car_put_block(out, &cid, block->data, block->len) < 0)
		return lack_memory(e);
	return 0;
}
