/* Files of any layout are read with work that is linear in their blocks, and invalid ones fail. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdlib.h>

#include "types/unixfs_cursor.h"
#include "types/unixfs_internal.h"
#include "util/container.h"

#define LEAVES ((size_t)3000) /* each has one byte */

/* The CID of a block has its index in place of a hash. */
static struct block {
	struct buf bytes;
	struct unixfs_index *index;
} blocks[2 * LEAVES];
static size_t n_blocks, n_gets;

struct part {
	size_t block;
	uint64_t size;
};

struct options {
	bool packs, omits_size;
	uint64_t wrong_size; /* It is added to "filesize". */
	size_t omitted_parts;
	const char *link_name;
};

static struct cid cid_of(size_t block)
{
	struct cid cid = { .len = 34, .bytes = { 0x12, 0x20 } };

	memcpy(cid.bytes + 2, &block, sizeof(block));
	return cid;
}

static struct part add_node(const char *text, const struct part *parts, size_t n,
			    struct options options)
{
	struct buf *out = &blocks[n_blocks].bytes;
	struct pb_writer w = pb_writer_of(out);
	uint64_t size = strlen(text);
	size_t data;

	for (size_t i = 0; i < n; i++) {
		const struct cid cid = cid_of(parts[i].block);
		const size_t from = out->len;

		pb_put_bytes(&w, LINK_HASH, cid.bytes, cid.len);
		pb_put_bytes(&w, LINK_NAME, options.link_name, 1);
		pb_embed(&w, NODE_LINKS, from);
		size += parts[i].size;
	}
	data = out->len;
	pb_put_uint(&w, DATA_TYPE, TYPE_FILE);
	pb_put_bytes(&w, DATA_BYTES, text, strlen(text));
	if (!options.omits_size)
		pb_put_uint(&w, DATA_SIZE, size + options.wrong_size);
	for (size_t i = 0; i < n - options.omitted_parts; i++) {
		/* Protobuf allows several packed fields, and single numbers between them. */
		if (options.packs && i % 3 == 0 && i + 1 < n) {
			const uint8_t two[] = { (uint8_t)parts[i].size,
						(uint8_t)parts[i + 1].size };

			pb_put_bytes(&w, DATA_PARTS, two, sizeof(two));
			i++;
		} else {
			pb_put_uint(&w, DATA_PARTS, parts[i].size);
		}
	}
	pb_embed(&w, NODE_DATA, data);
	assert_int_equal(0, pb_end(&w));
	return (struct part){ n_blocks++, size };
}

static struct part add_text(const char *text)
{
	return add_node(text, NULL, 0, (struct options){ 0 });
}

static char byte_at(uint64_t off)
{
	return (char)('a' + off % 23);
}

static struct part add_leaf(uint64_t off)
{
	return add_text((char[]){ byte_at(off), 0 });
}

static int get(void *arg, const struct cid *cid, struct unixfs *ret)
{
	struct block *block;
	size_t i;

	memcpy(&i, cid->bytes + 2, sizeof(i));
	block = &blocks[i];
	n_gets++;
	if (!block->index) {
		assert_int_equal(0, unixfs_decode(cid, block->bytes.data, block->bytes.len, ret));
		block->index = malloc(unixfs_index_size(ret));
		assert_non_null(block->index);
		unixfs_index_init(block->index, ret);
	}
	*ret = block->index->block;
	return 0;
}

static int clear(void **state)
{
	for (; n_blocks > 0; n_blocks--) {
		buf_deinit(&blocks[n_blocks - 1].bytes);
		free(blocks[n_blocks - 1].index);
		blocks[n_blocks - 1].index = NULL;
	}
	n_gets = 0;
	return 0;
}

#define CURSOR_TEST(name) TEST_WITH(name, clear, clear)

/* Returns the bytes of a file, or the error. */
static const char *read_all(struct part root)
{
	static char text[LEAVES + 1];
	static struct err error;
	const struct cid cid = cid_of(root.block);
	struct unixfs_file file = { &cid, .get = get, .error = &error };
	struct unixfs_cursor cursor = { 0 };
	struct unixfs_span span;
	struct unixfs first;
	int r = get(NULL, &cid, &first);

	file.size = first.size;
	for (uint64_t off = 0; r == 0 && off < file.size; off += span.n) {
		r = unixfs_cursor_seek(&cursor, &file, off, &span);
		if (r == 0)
			memcpy(text + off, span.p, span.n);
	}
	unixfs_cursor_deinit(&cursor);
	if (r != 0) {
		assert_int_equal(-EIO, r);
		return error.msg;
	}
	text[file.size] = '\0';
	return text;
}

static void check_linear(struct part root)
{
	const char *text = read_all(root);

	assert_int_equal(LEAVES, strlen(text));
	for (size_t i = 0; i < LEAVES; i++)
		assert_int_equal(byte_at(i), text[i]);
	assert_in_range(n_gets, n_blocks, 2 * n_blocks);
}

CURSOR_TEST(a_file_that_got_a_new_root_with_each_append_is_read_in_linear_time)
{
	struct part root = add_leaf(0);

	for (size_t i = 1; i < LEAVES; i++)
		root = add_node("", (struct part[]){ root, add_leaf(i) }, 2, (struct options){ 0 });
	check_linear(root);
}

CURSOR_TEST(a_chain_of_blocks_with_bytes_of_their_own_is_read_in_linear_time)
{
	struct part root = add_leaf(LEAVES - 1);

	for (size_t i = LEAVES - 1; i-- > 0;)
		root = add_node((char[]){ byte_at(i), 0 }, &root, 1, (struct options){ 0 });
	check_linear(root);
}

CURSOR_TEST(a_wide_block_can_have_packed_sizes)
{
	static struct part leaves[LEAVES];

	for (size_t i = 0; i < LEAVES; i++)
		leaves[i] = add_leaf(i);
	check_linear(add_node("", leaves, LEAVES, (struct options){ .packs = true }));
}

CURSOR_TEST(empty_parts_and_a_missing_filesize_leave_a_file_whole)
{
	const struct part none = add_text("");
	const struct part parts[] = { none, add_text("bc"), none, none, add_text("d"), none };

	assert_string_equal("abcd", read_all(add_node("a", parts, ARRAY_LEN(parts),
						      (struct options){ .omits_size = true })));
}

CURSOR_TEST(a_file_that_the_specification_rejects_is_not_cut_but_fails)
{
	static const struct {
		struct options options;
		const char *reason;
	} cases[] = {
		{ { .wrong_size = 1 }, "filesize" },
		{ { .wrong_size = -(uint64_t)4 }, "filesize" },
		{ { .omitted_parts = 1, .wrong_size = -(uint64_t)2 }, "blocksizes" },
		{ { .omitted_parts = 2, .omits_size = true }, "blocksizes" },
		{ { .link_name = "x" }, "has a name" },
	};
	struct part parts[] = { add_text("ab"), add_text("cd") };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_non_null(
		    strstr(read_all(add_node("", parts, 2, cases[i].options)), cases[i].reason));
	for (parts[0].size = 1; parts[0].size <= 3; parts[0].size += 2)
		assert_non_null(
		    strstr(read_all(add_node("", parts, 2, (struct options){ 0 })), "stated size"));
}
