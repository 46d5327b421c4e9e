/* Changes of files to which other programs have given another shape than the overlay does. */
#include "tests/lib/unit.h"

#include <fcntl.h>

#include "tests/unit/content/overlay_peer.h"
#include "types/unixfs_internal.h"

#define BASE_BYTES 3000
#define BYTES_MAX 8000
#define WIDTH_MAX 200
#define TRICKLE_REPEATS 4 /* subtrees of each depth, as in "ipfs add --trickle" */

struct shape {
	const char *name;
	size_t leaf_bytes;
	size_t width; /* 0: the file is one block */
	size_t inner_bytes;
	bool varies; /* a leaf has any size up to @leaf_bytes, even 0 */
	bool raw_leaves, cid_v0, trickle;
};

static const struct shape shapes[] = {
	{ "small leaves", 5, 3 },
	{ "small raw leaves", 5, 3, .raw_leaves = true },
	{ "usual raw leaves", PEER_LEAF_BYTES, 3, .raw_leaves = true },
	{ "large leaves", 100, 3 },
	{ "large raw leaves", 4 * PEER_LEAF_BYTES, 3, .raw_leaves = true },
	{ "leaves as large as a full parent", 3 * PEER_LEAF_BYTES, 3 },
	{ "parents as large as a leaf", PEER_LEAF_BYTES / 4, 4 },
	{ "variable leaves", 70, 3, .varies = true },
	{ "variable raw leaves", 70, 4, .varies = true, .raw_leaves = true },
	{ "CIDv0", PEER_LEAF_BYTES, 3, .cid_v0 = true },
	{ "narrow", PEER_LEAF_BYTES, 2 },
	{ "wide", PEER_LEAF_BYTES, 11 },
	{ "flat", PEER_LEAF_BYTES, WIDTH_MAX, .raw_leaves = true },
	{ "trickle", PEER_LEAF_BYTES, 3, .cid_v0 = true, .trickle = true },
	{ "raw trickle", 10, 2, .raw_leaves = true, .trickle = true },
	{ "data in inner blocks", PEER_LEAF_BYTES, 3, .inner_bytes = 7 },
	{ "much data in inner blocks", 20, 2, .inner_bytes = 80, .cid_v0 = true },
	{ "one block", BYTES_MAX, 0, .cid_v0 = true },
	{ "one raw block", BYTES_MAX, 0, .raw_leaves = true },
};

/* What the file has to contain, and where it is. */
static struct {
	uint8_t bytes[BYTES_MAX];
	size_t size;
	struct overlay_file open;
	unsigned base_levels;
} file;

/* ---- writing the base ---- */

struct parent {
	struct buf block;
	uint64_t sizes[WIDTH_MAX], below;
	size_t n;
};

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

static void end_block(const struct shape *shape, struct parent *parent, unsigned type,
		      const uint8_t *data, size_t n, struct stored *ret)
{
	struct pb_writer w = pb_writer_of(&parent->block);
	uint64_t size = n;

	for (size_t i = 0; i < parent->n; i++)
		size += parent->sizes[i];
	pb_put_uint(&w, DATA_TYPE, type);
	pb_put_bytes(&w, DATA_BYTES, n > 0 ? data : NULL, n);
	pb_put_uint(&w, DATA_SIZE, size);
	for (size_t i = 0; i < parent->n; i++)
		pb_put_uint(&w, DATA_PARTS, parent->sizes[i]);
	pb_embed(&w, NODE_DATA, w.before);
	assert_int_equal(0, pb_end(&w));
	peer_add_block(CODEC_DAG_PB, !shape->cid_v0, &parent->block, parent->below, ret);
	buf_deinit(&parent->block);
}

static size_t add_leaf(const struct shape *shape, size_t from, struct stored *ret)
{
	const size_t room =
	    shape->varies ? sim_roll((unsigned)shape->leaf_bytes) : shape->leaf_bytes;
	const size_t n = smaller(room, file.size - from);

	if (shape->raw_leaves)
		peer_add_block(CODEC_RAW, 1, &(struct buf){ .data = file.bytes + from, .len = n },
			       0, ret);
	else
		end_block(shape, &(struct parent){ .n = 0 }, shape->trickle ? TYPE_RAW : TYPE_FILE,
			  file.bytes + from, n, ret);
	return from + n;
}

/* The height of a child of a block with this height; -1: the block is full. */
static int child_height(const struct shape *shape, int height, size_t index)
{
	int deeper;

	if (index < shape->width)
		return shape->trickle ? 0 : height - 1;
	deeper = 1 + (int)(index - shape->width) / TRICKLE_REPEATS;
	return shape->trickle && deeper < height ? deeper : -1;
}

/* Adds a subtree with the bytes from @from on that fit into it, and returns their end. */
static size_t add_tree(const struct shape *shape, int height, size_t from, struct stored *ret)
{
	const size_t inner = smaller(shape->inner_bytes, file.size - from);
	struct parent parent = { .n = 0 };
	size_t at = from + inner;

	if (height == 0)
		return add_leaf(shape, from, ret);
	while (at < file.size && child_height(shape, height, parent.n) >= 0) {
		const size_t end = add_tree(shape, child_height(shape, height, parent.n), at, ret);

		assert_int_equal(0, unixfs_write_child(&ret->cid, ret->blocks, &parent.block));
		parent.sizes[parent.n++] = end - at;
		parent.below += ret->blocks;
		at = end;
	}
	end_block(shape, &parent, TYPE_FILE, file.bytes + from, inner, ret);
	return at;
}

/* Pins a file with random bytes as files/file, and opens it. */
static void begin(const struct shape *shape, size_t size, unsigned seed)
{
	struct stored root;
	int height = 0;

	sim_say("# %s, %zu bytes, seed %u\n", shape->name, size, seed);
	peer_start(seed);
	memset(file.bytes, 0, sizeof(file.bytes));
	for (file.size = 0; file.size < size; file.size++)
		file.bytes[file.size] = (uint8_t)(1 + sim_roll(255));
	while (add_tree(shape, height, 0, &root) < size)
		height++;
	file.base_levels = (unsigned)height + 1;
	osim_add_pin("file", &root.cid);
	assert_int_equal(
	    0, overlay_open(here, peer_node(here, OVERLAY_ROOT, "file"), O_RDWR, &file.open));
}

static void end(void)
{
	overlay_close(here, &file.open, true);
	peer_stop();
}

/* ---- changing and checking ---- */

static void write_at(size_t off, size_t n)
{
	for (size_t i = 0; i < n; i++)
		file.bytes[off + i] = (uint8_t)sim_roll(256);
	file.size = off + n > file.size ? off + n : file.size;
	peer_tick(here);
	assert_int_equal(0, overlay_write(here, &file.open, off, file.bytes + off, n));
}

static void punch(size_t off, size_t n)
{
	memset(file.bytes + off, 0, n);
	peer_tick(here);
	assert_int_equal(0, overlay_allocate(here, &file.open, off, n, true, false));
}

static void resize(uint64_t size)
{
	memset(file.bytes + size, 0, BYTES_MAX - size);
	file.size = (size_t)size;
	peer_tick(here);
	assert_int_equal(
	    0, overlay_set_attr(here, file.open.node, &(struct attr_change){ .size = &size }));
}

static void touch(void)
{
	const mode_t mode = 0700 | sim_roll(0100);

	peer_tick(here);
	assert_int_equal(
	    0, overlay_set_attr(here, file.open.node,
				&(struct attr_change){ .mode = &mode, .mtime_ns = &here->now_ns }));
}

/* Checks the bytes, filesize and blocksizes of a subtree. Returns its levels. */
static unsigned check_tree(const uint8_t *cid, size_t cid_len, uint64_t from, uint64_t size)
{
	const uint64_t end = from + size;
	struct unixfs_entry child;
	struct unixfs block;
	unsigned levels = 0;

	osim_decode(cid, cid_len, &block);
	assert_int_equal(UNIXFS_FILE, block.type);
	assert_int_equal(size, block.size);
	if (block.n > 0)
		assert_memory_equal(file.bytes + from, block.data, block.n);
	for (from += block.n; unixfs_next_part(&block, &child, &size) == 1; from += size) {
		const unsigned below = check_tree(child.cid, child.cid_len, from, size);

		levels = below > levels ? below : levels;
	}
	assert_int_equal(0, unixfs_next(&block.entries, &child));
	assert_int_equal(end, from);
	return levels + 1;
}

/* Stores the changes of files/file, and checks its pin. */
static struct cost store(void)
{
	const struct attr expected = file.open.node->attr;
	const struct cost cost = peer_store();
	struct unixfs root;
	struct cid cid;

	assert_int_equal(1, peer_pins("file", &cid));
	peer_check_links(cid.bytes, cid.len);
	/* A tree that the overlay builds from BYTES_MAX bytes has 7 levels. */
	assert_in_range(check_tree(cid.bytes, cid.len, 0, file.size), 1, file.base_levels + 7);
	osim_decode(cid.bytes, cid.len, &root);
	assert_int_equal(expected.mode & 0777, root.mode);
	assert_int_equal(expected.mtime_ns, root.mtime_ns);
	return cost;
}

static void change_at_random(void)
{
	const unsigned size = (unsigned)file.size, n = 1 + sim_roll(sim_chance(70) ? 40 : 1000);
	const size_t inside = smaller(sim_roll(size + 1), BYTES_MAX - n);

	switch (sim_roll(8)) {
	case 0:
	case 1:
		write_at(inside, n);
		break;
	case 2:
		write_at(smaller(size, BYTES_MAX - n), n);
		break;
	case 3:
		write_at(smaller(size + sim_roll(500), BYTES_MAX - n), n);
		break;
	case 4:
		punch(inside, n);
		break;
	case 5:
		resize(n < size ? size - n : inside);
		break;
	case 6:
		resize(smaller(size + 3 * n, BYTES_MAX));
		break;
	default:
		touch();
	}
}

/* ---- tests ---- */

TEST(any_changes_of_any_shape_read_back_with_consistent_sizes)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		for (unsigned seed = 1; seed <= 12; seed++) {
			static const size_t sizes[] = { 0, 1, 96, 700, 864, BASE_BYTES };

			begin(shape, sizes[seed % ARRAY_LEN(sizes)], seed);
			for (int version = 0; version < 12; version++) {
				do
					change_at_random();
				while (sim_chance(50));
				store();
			}
			end();
		}
	}
}

TEST(a_file_can_be_cut_at_any_byte_and_then_grows_with_zeros)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		for (size_t size = 1; size < 300; size++) {
			begin(shape, 300, 1);
			resize(size);
			if (size % 2)
				store();
			resize(400);
			store();
			end();
		}
	}
}

/* A foreign leaf, and data in an inner block, are divided into usual leaves when they change.
 * A subtree with the size of a usual leaf becomes one. */
static void check_small(const struct shape *shape, struct cost cost)
{
	const size_t divided = shape->leaf_bytes + file.base_levels * shape->inner_bytes;

	assert_in_range(cost.got, 1, 2 * file.base_levels + PEER_LEAF_BYTES / shape->leaf_bytes);
	assert_in_range(cost.put, 1, file.base_levels + 3 + 2 * divided / PEER_LEAF_BYTES);
}

TEST(a_small_change_costs_the_blocks_on_its_path)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		begin(shape, BASE_BYTES, 1);
		write_at(BASE_BYTES, 2);
		check_small(shape, store());
		end();

		begin(shape, BASE_BYTES, 1);
		write_at(BASE_BYTES / 2, 1);
		check_small(shape, store());
		end();

		begin(shape, BASE_BYTES, 1);
		resize(BASE_BYTES - 100);
		check_small(shape, store());
		end();
	}
}

TEST(appending_again_and_again_stays_cheap)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		begin(shape, BASE_BYTES, 1);
		write_at(file.size, 1);
		store();
		while (file.size + PEER_LEAF_BYTES <= BYTES_MAX / 2) {
			struct cost cost;

			write_at(file.size, PEER_LEAF_BYTES);
			cost = store();
			assert_in_range(cost.got, 1, 2 * (file.base_levels + 7));
			assert_in_range(cost.put, 1, 2 * (file.base_levels + 7));
		}
		end();
	}
}

TEST(a_file_that_is_deeper_than_a_build_follows_can_be_changed)
{
	static const struct shape chain = { "chain", 10, 1, .inner_bytes = 10 };

	for (unsigned seed = 1; seed <= 12; seed++) {
		begin(&chain, 700, seed);
		for (int version = 0; version < 6; version++) {
			change_at_random();
			store();
		}
		end();
	}
}

/* Kubo would have to fetch them if only another peer has them. */
TEST(blocks_that_are_overwritten_are_not_read)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		begin(shape, BASE_BYTES, 1);
		write_at(0, BASE_BYTES / 2);
		punch(BASE_BYTES / 2, BASE_BYTES / 2);
		assert_in_range(store().got, 0, file.base_levels);
		end();
	}
}

/* The file's only block can have the largest size that Kubo accepts, so it must not grow. */
TEST(touching_a_file_writes_one_block_with_no_more_bytes_than_a_leaf)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		struct unixfs root;
		struct cid cid;

		begin(shape, BASE_BYTES, 1);
		for (int i = 0; i < 20; i++) {
			touch();
			assert_int_equal(1, store().put);
			peer_pins("file", &cid);
			osim_decode(cid.bytes, cid.len, &root);
			assert_in_range(root.n, 0, PEER_LEAF_BYTES);
		}
		end();
	}
}

TEST(a_file_that_is_moved_into_a_folder_keeps_its_cid)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		struct unixfs_entry entry;
		struct unixfs block;
		struct cid before, cid;
		struct node *folder;
		struct cost cost;

		begin(shape, BASE_BYTES, 1);
		peer_pins("file", &before);
		assert_int_equal(
		    0, overlay_make(here, OVERLAY_ROOT, "folder", S_IFDIR | 0755, NULL, &folder));
		assert_int_equal(
		    0, overlay_rename(here, OVERLAY_ROOT, "file", folder->number, "moved", 0));
		cost = peer_store();
		assert_int_equal(1, cost.got);
		assert_int_equal(1, cost.put);
		assert_int_equal(0, peer_pins("file", &cid));
		assert_int_equal(1, peer_pins("folder", &cid));
		peer_check_links(cid.bytes, cid.len);
		osim_decode(cid.bytes, cid.len, &block);
		assert_int_equal(1, unixfs_next(&block.entries, &entry));
		assert_int_equal(before.len, entry.cid_len);
		assert_memory_equal(before.bytes, entry.cid, before.len);
		end();
	}
}
