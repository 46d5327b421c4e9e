/* Changes of folders to which other programs have given another shape than the overlay does. */
#include "tests/lib/unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/content/overlay_peer.h"
#include "types/unixfs_internal.h"

#define ENTRIES_MAX 2000
#define FANOUT_MAX 1024

struct shape {
	/* The fanout is 2 to this power. With 0, the folder is one block, however large it is. */
	unsigned bits;
	unsigned cid_version;
};

static const struct shape shapes[] = { { 0, 0 }, { 0, 1 }, { 3, 1 }, { 4, 0 },
				       { 8, 0 }, { 8, 1 }, { 10, 1 } };

/* The entry with the name "i" is a file with the text "@contents[i]"; 0: there is none. */
static unsigned contents[ENTRIES_MAX];
static uint64_t folder;

struct name {
	char s[16];
};

static struct name name_of(unsigned i)
{
	struct name name;

	snprintf(name.s, sizeof(name.s), "%u", i);
	return name;
}

/* ---- writing the base ---- */

static uint64_t hash_of(unsigned i)
{
	return unixfs_hash(name_of(i).s, strlen(name_of(i).s));
}

static int compare_hashes(const void *a, const void *b)
{
	const uint64_t x = hash_of(*(const unsigned *)a), y = hash_of(*(const unsigned *)b);

	return (x > y) - (x < y);
}

static unsigned index_of(const struct shape *shape, unsigned i, unsigned level)
{
	return (unsigned)(hash_of(i) << level * shape->bits >> (HASH_BITS - shape->bits));
}

static void add_file(const struct shape *shape, unsigned i, struct stored *ret)
{
	const struct name text = name_of(contents[i]);
	struct buf block = BUF_INIT(0);

	assert_int_equal(0, unixfs_write_leaf(text.s, strlen(text.s), NULL, &block));
	peer_add_block(CODEC_DAG_PB, shape->cid_version, &block, 0, ret);
	buf_deinit(&block);
}

static void add_link(struct buf *block, const char *name, const struct stored *child)
{
	struct pb_writer w = pb_writer_of(block);

	pb_put_bytes(&w, LINK_HASH, child->cid.bytes, child->cid.len);
	pb_put_bytes(&w, LINK_NAME, name, strlen(name));
	pb_put_uint(&w, LINK_SIZE, child->blocks);
	pb_embed(&w, NODE_LINKS, w.before);
	assert_int_equal(0, pb_end(&w));
}

/* Adds a folder or a shard with @n entries, which are in the order of their hashes. */
static void add_folder(const struct shape *shape, unsigned level, const unsigned *entries, size_t n,
		       struct stored *ret)
{
	const size_t used_bytes = ((size_t)1 << shape->bits) / 8;
	uint8_t used[FANOUT_MAX / 8] = { 0 };
	struct buf block = BUF_INIT(0);
	struct pb_writer w;
	uint64_t below = 0;

	for (size_t i = 0, end; i < n; i = end) {
		const unsigned index = shape->bits ? index_of(shape, entries[i], level) : 0;
		const int digits = (int)(shape->bits + 3) / 4;
		char name[32];

		end = i + 1;
		while (shape->bits && end < n && index_of(shape, entries[end], level) == index)
			end++;
		if (end > i + 1)
			add_folder(shape, level + 1, entries + i, end - i, ret);
		else
			add_file(shape, entries[i], ret);
		snprintf(name, sizeof(name), "%.*X%s", digits, index,
			 end > i + 1 ? "" : name_of(entries[i]).s);
		add_link(&block, name, ret);
		below += ret->blocks;
		if (shape->bits)
			used[used_bytes - 1 - index / 8] |= (uint8_t)(1 << index % 8);
	}
	w = pb_writer_of(&block);
	pb_put_uint(&w, DATA_TYPE, shape->bits ? TYPE_SHARD : TYPE_FOLDER);
	if (shape->bits) {
		pb_put_bytes(&w, DATA_BYTES, used, used_bytes);
		pb_put_uint(&w, DATA_HASH, MURMUR3);
		pb_put_uint(&w, DATA_FANOUT, 8 * used_bytes);
	}
	pb_embed(&w, NODE_DATA, w.before);
	assert_int_equal(0, pb_end(&w));
	peer_add_block(CODEC_DAG_PB, shape->cid_version, &block, below, ret);
	buf_deinit(&block);
}

/* Pins a folder with the first @n names as files/folder. */
static void begin(const struct shape *shape, unsigned n, unsigned seed)
{
	unsigned entries[ENTRIES_MAX];
	struct stored root;

	sim_say("# %u bits, CIDv%u, %u entries, seed %u\n", shape->bits, shape->cid_version, n,
		seed);
	peer_start(seed);
	for (unsigned i = 0; i < ENTRIES_MAX; i++) {
		entries[i] = i;
		contents[i] = i < n ? i + 1 : 0;
	}
	qsort(entries, n, sizeof(*entries), compare_hashes);
	add_folder(shape, 0, entries, n, &root);
	osim_add_pin("folder", &root.cid);
	folder = peer_node(here, OVERLAY_ROOT, "folder")->number;
}

/* ---- changing and checking ---- */

static void write_entry(unsigned i)
{
	const struct name name = name_of(i), text = name_of(1 + sim_roll(1000000));
	struct overlay_file open;

	peer_tick(here);
	if (contents[i])
		assert_int_equal(0, overlay_open(here, peer_node(here, folder, name.s),
						 O_WRONLY | O_TRUNC, &open));
	else
		assert_int_equal(0, overlay_create(here, folder, name.s, 0644, O_WRONLY, &open));
	assert_int_equal(0, overlay_write(here, &open, 0, text.s, strlen(text.s)));
	overlay_close(here, &open, true);
	contents[i] = (unsigned)strtoul(text.s, NULL, 10);
}

static void remove_entry(unsigned i)
{
	peer_tick(here);
	assert_int_equal(0, overlay_remove(here, folder, name_of(i).s, false));
	contents[i] = 0;
}

static void move_entry(unsigned from, unsigned to)
{
	peer_tick(here);
	assert_int_equal(0,
			 overlay_rename(here, folder, name_of(from).s, folder, name_of(to).s, 0));
	contents[to] = contents[from];
	contents[from] = 0;
}

static void touch_folder(void)
{
	peer_tick(here);
	assert_int_equal(0, overlay_set_attr(here, node_find(&here->nodes, folder),
					     &(struct attr_change){ .mtime_ns = &here->now_ns }));
}

struct listing {
	struct unixfs root;
	unsigned n;
};

/* A listing shows the entry with its content, and a lookup by its hash finds it too. */
static void check_entry(void *arg, const struct unixfs_entry *entry)
{
	struct listing *listing = arg;
	struct unixfs block = listing->root;
	struct unixfs_entry found;
	struct name name, text;
	unsigned long i;

	snprintf(name.s, sizeof(name.s), "%.*s", (int)entry->name_len, entry->name);
	i = strtoul(name.s, NULL, 10);
	assert_true(i < ENTRIES_MAX && contents[i]);
	for (unsigned level = 0; block.type == UNIXFS_SHARD; level++) {
		assert_in_range(unixfs_find(&block, level, name.s, entry->name_len, &found), 0, 1);
		osim_decode(found.cid, found.cid_len, &block);
	}
	text = name_of(contents[i]);
	osim_decode(entry->cid, entry->cid_len, &block);
	assert_int_equal(strlen(text.s), block.n);
	assert_memory_equal(text.s, block.data, block.n);
	listing->n++;
}

/* Stores the changes of files/folder, and checks its pin. @ret_type may be NULL. */
static struct cost store(enum unixfs_type *ret_type)
{
	const struct cost cost = peer_store();
	struct listing listing = { .n = 0 };
	unsigned expected = 0;
	struct cid cid;

	assert_int_equal(1, peer_pins("folder", &cid));
	peer_check_links(cid.bytes, cid.len);
	osim_decode(cid.bytes, cid.len, &listing.root);
	osim_each_entry(cid.bytes, cid.len, check_entry, &listing);
	for (unsigned i = 0; i < ENTRIES_MAX; i++)
		expected += contents[i] != 0;
	assert_int_equal(expected, listing.n);
	if (ret_type)
		*ret_type = listing.root.type;
	return cost;
}

static void change_at_random(unsigned names)
{
	const unsigned i = sim_roll(names), other = sim_roll(names), what = sim_roll(10);

	if (what == 0)
		touch_folder();
	else if (what < 3 || !contents[i])
		write_entry(i);
	else if (what < 6 && other != i)
		move_entry(i, other);
	else
		remove_entry(i);
}

/* ---- tests ---- */

TEST(any_changes_of_any_shape_read_back_with_consistent_sizes)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		for (unsigned seed = 1; seed <= 12; seed++) {
			static const unsigned sizes[] = { 0, 1, 4, 6, 60, 300 };
			const unsigned n = sizes[seed % ARRAY_LEN(sizes)];

			begin(shape, n, seed);
			for (int version = 0; version < 8; version++) {
				do
					change_at_random(n + 3);
				while (sim_chance(80));
				store(NULL);
			}
			peer_stop();
		}
	}
}

TEST(a_folder_that_shrinks_becomes_one_block)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		for (unsigned left = 0; left <= 5; left++) { /* four entries fit into one block */
			enum unixfs_type type;

			begin(shape, 200, 1);
			for (unsigned i = left; i < 200; i++)
				remove_entry(i);
			store(&type);
			assert_int_equal(left <= 4 ? UNIXFS_FOLDER : UNIXFS_SHARD, type);
			peer_stop();
		}
	}
}

/* The path to an entry has the first shard, at most three further ones, and the file. */
static void check_small(struct cost cost)
{
	assert_in_range(cost.got, 1, 6);
	assert_in_range(cost.put, 1, 5);
}

TEST(a_large_folder_gets_the_usual_shards_once_and_then_a_change_costs_its_path)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		enum unixfs_type type;
		struct cost cost;

		begin(shape, ENTRIES_MAX - 2, 1);
		write_entry(ENTRIES_MAX - 2);
		cost = store(&type);
		assert_int_equal(UNIXFS_SHARD, type);
		if (shape->bits == UNIXFS_SHARD_BITS)
			check_small(cost);
		write_entry(ENTRIES_MAX - 1);
		check_small(store(NULL));
		remove_entry(7);
		check_small(store(NULL));
		peer_stop();
	}
}

TEST(touching_a_folder_with_the_usual_shards_writes_only_the_first_one)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		struct cost cost;

		begin(shape, 500, 1);
		touch_folder();
		cost = store(NULL);
		assert_true(cost.put == 1 || shape->bits != UNIXFS_SHARD_BITS);
		peer_stop();
	}
}

TEST(a_folder_that_is_renamed_keeps_its_cid)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		struct cid before, after;

		begin(shape, 100, 1);
		peer_pins("folder", &before);
		assert_int_equal(
		    0, overlay_rename(here, OVERLAY_ROOT, "folder", OVERLAY_ROOT, "moved", 0));
		assert_int_equal(0, peer_store().put);
		assert_int_equal(0, peer_pins("folder", &after));
		assert_int_equal(1, peer_pins("moved", &after));
		assert_true(cid_equal(&before, &after));
		peer_stop();
	}
}

TEST(an_entry_that_came_and_went_leaves_the_folder_in_its_shape)
{
	for (const struct shape *shape = shapes; shape < shapes + ARRAY_LEN(shapes); shape++) {
		begin(shape, 100, 1);
		write_entry(100);
		remove_entry(100);
		store(NULL);
		assert_int_equal(0, osim_pins_made());
		peer_stop();
	}
}
