/* The short forms of names that Linux cannot hold, and lookups in folders of one or many blocks. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>

#include "types/byte_map.h"
#include "types/hash.h"
#include "types/unixfs_names.h"
#include "types/unixfs_write.h"
#include "util/bump.h"
#include "util/container.h"
#include "util/utf8.h"

#define MANY 1000 /* So many long names need shards. */
#define LONG 300

static const char *shorten(const char *name, size_t n)
{
	static char shown[UNIXFS_SHORT_MAX + 1];

	shown[unixfs_name_shorten(name, n, shown)] = '\0';
	return shown;
}

TEST(the_short_form_of_a_name_never_changes)
{
	static const struct {
		const char *name;
		size_t n;
		const char *shown;
	} cases[] = {
		{ "", 0, "_~0000000000000000~1" },
		{ ".", 1, "_~d905a836615e096d~1" },
		{ "..", 2, "__~2f1546d7e2ccf659~1" },
		{ "../up", 5, "___up~5475d85c4c9c4ed8~1" },
		{ "a/b.txt", 7, "a_b~90bd8ce362955f0c~1.txt" },
		{ "a\0b", 3, "a_b~2def92d2c1e6b5db~1" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		assert_false(unixfs_name_fits(cases[i].name, cases[i].n));
		assert_string_equal(cases[i].shown, shorten(cases[i].name, cases[i].n));
	}
	assert_true(unixfs_name_fits("...", 3));
}

TEST(a_long_name_is_cut_between_characters_and_keeps_its_extension)
{
	char name[LONG + 1] = "";
	const char *shown;

	for (int i = 0; i < 90; i++)
		strcpy(name + strlen(name), "\u6587");
	strcpy(name + strlen(name), ".pdf");
	assert_true(unixfs_name_fits(name, 255));
	assert_false(unixfs_name_fits(name, 256));
	shown = shorten(name, strlen(name));
	assert_true(utf8_valid(shown, strlen(shown)));
	assert_memory_equal(name, shown, 135);
	assert_string_equal("~1.pdf", shown + 135 + 17);
}

/* ---- lookups ---- */

static struct bump memory;
static struct byte_map indexes; /* by CID */
static struct cid root, file;

static int begin(void **state)
{
	memory = (struct bump){ .left = SIZE_MAX };
	assert_int_equal(0, hash_init());
	cid_of_block(CODEC_RAW, "", 0, &file);
	return 0;
}

static int end(void **state)
{
	byte_map_deinit(&indexes);
	indexes = (struct byte_map){ 0 };
	bump_free_all(memory.chunks);
	return 0;
}

static void *keep(const void *p, size_t n)
{
	return memcpy(bump_alloc(&memory, n + 1), p, n);
}

static int put(void *arg, const struct cid *cid, const void *p, size_t n)
{
	struct unixfs_index *index;
	struct unixfs block;

	assert_int_equal(0, unixfs_decode(cid, keep(p, n), n, &block));
	index = bump_alloc(&memory, unixfs_index_size(&block));
	unixfs_index_init(index, &block);
	return byte_map_put(&indexes, keep(cid->bytes, cid->len), cid->len, index);
}

static int get(void *arg, const struct cid *cid, struct unixfs *ret)
{
	*ret = ((struct unixfs_index *)byte_map_get(&indexes, cid->bytes, cid->len))->block;
	return 0;
}

/* The size of an entry tells which one it is. */
static struct unixfs_entry entry_of(const char *name, uint64_t size)
{
	return (struct unixfs_entry){ file.bytes, file.len, keep(name, strlen(name)), strlen(name),
				      size };
}

static int64_t look_up(const char *shown)
{
	const struct unixfs_folder folder = { &root, get };
	struct unixfs_found found;
	const int r = unixfs_lookup(&folder, shown, strlen(shown), &found);

	return r < 0 ? r : (int64_t)found.entry.size;
}

static void write_plain(const struct unixfs_entry *entries, size_t n)
{
	struct buf block = BUF_INIT(0);

	assert_int_equal(0, unixfs_write_plain(entries, n, NULL, &block));
	cid_of_block(CODEC_DAG_PB, block.data, block.len, &root);
	assert_int_equal(0, put(NULL, &root, block.data, block.len));
	buf_deinit(&block);
}

TEST_WITH(long_names_that_begin_alike_are_found_in_one_block_and_in_shards, begin, end)
{
	static struct unixfs_entry entries[MANY];
	char name[LONG + 1];
	uint64_t size;

	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%0*d", LONG, MANY - i);
		entries[i] = entry_of(name, (uint64_t)i);
	}
	for (int is_split = 0; is_split <= 1; is_split++) {
		if (is_split)
			assert_int_equal(
			    0, unixfs_write_folder(entries, MANY, NULL, put, NULL, &root, &size));
		else
			write_plain(entries, MANY);
		for (int i = 0; i < MANY; i++) {
			strcpy(name, shorten(entries[i].name, LONG));
			assert_int_equal(i, look_up(name));
			name[0] = 'x';
			assert_int_equal(-ENOENT, look_up(name));
		}
	}
}

TEST_WITH(the_first_of_equal_names_counts, begin, end)
{
	const struct unixfs_entry entries[] = { entry_of("b", 1), entry_of("a", 2),
						entry_of("b", 3), entry_of("", 4),
						entry_of("", 5) };

	write_plain(entries, ARRAY_LEN(entries));
	assert_int_equal(1, look_up("b"));
	assert_int_equal(4, look_up(shorten("", 0)));
}

TEST_WITH(a_short_form_that_another_entry_has_gets_the_next_digit, begin, end)
{
	const struct unixfs_entry entries[] = { entry_of("", 1),
						entry_of("_~0000000000000000~1", 2) };

	write_plain(entries, 1);
	assert_int_equal(-ENOENT, look_up("_~0000000000000000~2"));
	write_plain(entries, 2);
	assert_int_equal(2, look_up("_~0000000000000000~1"));
	assert_int_equal(1, look_up("_~0000000000000000~2"));
	assert_int_equal(-ENOENT, look_up("_~0000000000000000~3"));
}
