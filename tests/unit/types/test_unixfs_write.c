/*
 * The CIDs, sizes and blocks are of Kubo 0.40.1: "ipfs add -r --cid-version=1 --raw-leaves=false"
 * of folders with files that contain "hello\n", and the same with --preserve-mode --preserve-mtime,
 * where files have the mode 0640, folders 0750, and all the same time.
 */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/refusing_malloc.h"
#include "tests/lib/seed.h"
#include "types/hash.h"
#include "types/unixfs_write.h"
#include "util/array.h"
#include "util/container.h"

#define MANY 20000
#define NAME_ROOM 64
#define TIME_NS 1577934245678901234

static const struct unixfs with_attr = { .mode = 0750, .has_time = true, .mtime_ns = TIME_NS };

/* ---- the written blocks ---- */

struct block {
	struct cid cid;
	uint8_t *p;
	size_t n;
};

struct folder {
	struct block *blocks;
	size_t n_blocks;
	char (*names)[NAME_ROOM];
	struct unixfs_entry *entries;
	size_t n;
	struct cid file, root;
	uint64_t size;
};

static int keep(void *arg, const struct cid *cid, const void *p, size_t n)
{
	struct folder *f = arg;
	struct block *b;

	assert_int_equal(0, array_room(f->blocks, f->n_blocks));
	assert_non_null(f->blocks);
	b = &f->blocks[f->n_blocks++];
	cid_copy(&b->cid, cid);
	b->p = malloc(n);
	assert_non_null(b->p);
	memcpy(b->p, p, n);
	b->n = n;
	return 0;
}

static size_t from_hex(const char *hex, uint8_t *to, size_t room)
{
	size_t n = 0;

	assert_int_equal(0, sodium_hex2bin(to, room, hex, strlen(hex), NULL, &n, NULL));
	return n;
}

static void folder_init(struct folder *f, size_t n, const char *file)
{
	uint8_t bytes[64];
	size_t len = from_hex(file, bytes, sizeof(bytes));

	assert_int_equal(0, hash_init());
	*f = (struct folder){ .n = n };
	f->names = calloc(n + 1, sizeof(*f->names));
	f->entries = calloc(n + 1, sizeof(*f->entries));
	assert_true(f->names && f->entries);
	cid_of_block(CODEC_DAG_PB, bytes, len, &f->file);
	for (size_t i = 0; i < n; i++) {
		f->entries[i].name = f->names[i];
		f->entries[i].cid = f->file.bytes;
		f->entries[i].cid_len = f->file.len;
		f->entries[i].size = len;
	}
}

static void folder_deinit(struct folder *f)
{
	for (size_t i = 0; i < f->n_blocks; i++)
		free(f->blocks[i].p);
	free(f->blocks);
	free(f->names);
	free(f->entries);
}

static void shuffle(struct folder *f)
{
	for (size_t i = f->n; i > 1; i--) {
		struct unixfs_entry *a = &f->entries[i - 1], *b = &f->entries[seed_word() % i],
				    x = *a;

		*a = *b;
		*b = x;
	}
}

static int write_folder(struct folder *f, const struct unixfs *attr)
{
	for (size_t i = 0; i < f->n; i++)
		f->entries[i].name_len = strlen(f->entries[i].name);
	shuffle(f);
	return unixfs_write_folder(f->entries, f->n, attr, keep, f, &f->root, &f->size);
}

static const struct block *find_block(const struct folder *f, const uint8_t *cid, size_t n)
{
	for (size_t i = 0; i < f->n_blocks; i++)
		if (f->blocks[i].cid.len == n && memcmp(f->blocks[i].cid.bytes, cid, n) == 0)
			return &f->blocks[i];
	return NULL;
}

/* Looks a name up from the root, as a reader does. */
static int look_up(const struct folder *f, const char *name, struct unixfs_entry *ret)
{
	const struct block *b = find_block(f, f->root.bytes, f->root.len);
	size_t n = strlen(name);
	struct unixfs u;
	int r = 1;

	for (unsigned level = 0; r == 1; level++) {
		assert_non_null(b);
		assert_int_equal(0, unixfs_decode(&b->cid, b->p, b->n, &u));
		if (u.type == UNIXFS_FOLDER) {
			while ((r = unixfs_next(&u.entries, ret)) == 1)
				if (ret->name_len == n && memcmp(ret->name, name, n) == 0)
					return 0;
			return -ENOENT;
		}
		r = unixfs_find(&u, level, name, n, ret);
		b = find_block(f, ret->cid, ret->cid_len);
	}
	return r;
}

static void check_names(const struct folder *f)
{
	const size_t step = f->n / 200 + 1; /* reading a folder is linear */
	struct unixfs_entry e;

	for (size_t i = 0; i < f->n; i += step) {
		assert_int_equal(0, look_up(f, f->entries[i].name, &e));
		assert_int_equal(f->entries[i].size, e.size);
		assert_int_equal(f->file.len, e.cid_len);
		assert_memory_equal(f->file.bytes, e.cid, e.cid_len);
	}
	assert_int_equal(-ENOENT, look_up(f, "no such name", &e));
}

/* ---- folders ---- */

struct expected {
	const char *root;
	uint64_t size;
};

/* Writes the folder without and with mode and time. */
static void check_folder(size_t n, void (*name)(size_t i, char *to),
			 const struct expected expect[2])
{
	static const char *const file[] = {
		"0a0c0802120668656c6c6f0a1806",
		"0a1c0802120668656c6c6f0a180638a003420b08a5bbb5f00515f2357728",
	};
	struct folder f;

	for (int attr = 0; attr < 2; attr++) {
		folder_init(&f, n, file[attr]);
		for (size_t i = 0; i < n; i++)
			name(i, f.names[i]);
		assert_int_equal(0, write_folder(&f, attr ? &with_attr : NULL));
		assert_string_equal(expect[attr].root, cid_text(&f.root).s);
		assert_int_equal(expect[attr].size, f.size);
		check_names(&f);
		folder_deinit(&f);
	}
}

TEST(an_empty_folder)
{
	check_folder(0, NULL,
		     (struct expected[]){
			 { "bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354", 4 },
			 { "bafybeialru7fsruc7novqfg4pedzqzs3kbsj6epjd3fimwgwvbuazgrec4", 20 } });
}

static void name_few(size_t i, char *to)
{
	static const char *const names[] = {
		"b", "a", "Zebra", "\xc3\xa4", "\xe6\x97\xa5\xe6\x9c\xac\xe8\xaa\x9e", "a.b", "a b"
	};

	strcpy(to, names[i]);
}

TEST(a_folder_with_names_in_several_languages)
{
	check_folder(7, name_few,
		     (struct expected[]){
			 { "bafybeievssybhfpozywxwzn4ymp6rco7blh7mujql4sgqxwsnmcdx7d3xq", 434 },
			 { "bafybeifwa6etspa2g7t4qjcraf63bcf6gr3xumuovvgewduv4d4s6qgqmm", 562 } });
}

/* With a CID, 64 bytes. */
static void name_64(size_t i, char *to)
{
	snprintf(to, NAME_ROOM, "%028zu", i);
}

TEST(a_folder_of_exactly_the_limit_is_one_block)
{
	check_folder(
	    4096, name_64,
	    (struct expected[]){
		{ "bafybeic5hkapuas763ai5oxw5s7bimllxocwdu5y7feeez5ikrs5qtihbu", 352260 },
		{ "bafybeids2dgmvh4tow3bcqbzr3yrtuf4yq3kh34fmkoevqred4wvzaudgq", 417812 } });
}

static void name_above(size_t i, char *to)
{
	snprintf(to, NAME_ROOM, "%0*zu", i == 4095 ? 29 : 28, i);
}

TEST(a_folder_with_one_byte_more_is_split)
{
	check_folder(
	    4096, name_above,
	    (struct expected[]){
		{ "bafybeie7hzhxzicxroh7kk4bbnqrzpcrcsafg2r3y53nrtlttnxtk6yiji", 393502 },
		{ "bafybeibe7bt5ti5bxais35qrwkh5w25dacxzzllqjdi5lvuv5pybh6ewm4", 459054 } });
}

static void name_many(size_t i, char *to)
{
	snprintf(to, NAME_ROOM, "file %zu", i);
}

TEST(a_folder_with_many_names_has_shards_of_shards)
{
	check_folder(
	    MANY, name_many,
	    (struct expected[]){
		{ "bafybeic6rzvjx6uarknek6v23kbqan5lv5mdgxbeb7zo5gy6ohscyzbm6q", 1615884 },
		{ "bafybeiarhre4qft554wlzfdvckwbtrzj72avj6pmuhfqh5odnppr25bwya", 1935900 } });
}

/* A name of any bytes but zero, as many as fit: two never agree. */
static void random_name(char *to)
{
	size_t n = 12 + seed_word() % (NAME_ROOM - 12);

	seed_buf(to, n);
	for (size_t i = 0; i < n; i++)
		to[i] = to[i] ? to[i] : 1;
	to[n] = '\0';
}

static uint64_t all_bytes(const struct folder *f)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < f->n_blocks; i++)
		sum += f->blocks[i].n;
	for (size_t i = 0; i < f->n; i++)
		sum += f->entries[i].size;
	return sum;
}

TEST(random_folders_do_not_depend_on_the_order_and_have_their_names)
{
	for (unsigned round = 0; round < unit_rounds(20); round++) {
		struct folder f;
		struct cid first;

		folder_init(&f, seed_word() % 6000, "0a020801");
		for (size_t i = 0; i < f.n; i++) {
			random_name(f.names[i]);
			f.entries[i].size = seed_word();
		}
		assert_int_equal(0, write_folder(&f, NULL));
		check_names(&f);
		assert_int_equal(all_bytes(&f), f.size);
		cid_copy(&first, &f.root);
		assert_int_equal(0, write_folder(&f, NULL));
		assert_true(cid_equal(&first, &f.root));
		folder_deinit(&f);
	}
}

/* ---- errors ---- */

static int refuse(void *arg, const struct cid *cid, const void *p, size_t n)
{
	(void)cid;
	(void)p;
	(void)n;
	return --*(int *)arg > 0 ? 0 : -ENOSPC;
}

TEST(an_error_of_the_callback_ends_the_folder)
{
	struct folder f;

	folder_init(&f, MANY, "0a020801");
	for (size_t i = 0; i < f.n; i++) {
		name_many(i, f.names[i]);
		f.entries[i].name_len = strlen(f.names[i]);
	}
	for (int calls = 1; calls < 257; calls += 85) {
		int left = calls;

		assert_int_equal(-ENOSPC, unixfs_write_folder(f.entries, f.n, NULL, refuse, &left,
							      &f.root, &f.size));
		assert_int_equal(0, left);
	}
	folder_deinit(&f);
}

static int accept(void *arg, const struct cid *cid, const void *p, size_t n)
{
	(void)arg;
	(void)cid;
	(void)p;
	(void)n;
	return 0;
}

TEST(a_failed_allocation_is_an_error)
{
	unsigned at = 0;
	struct folder f;
	int r;

	folder_init(&f, MANY, "0a020801");
	for (size_t i = 0; i < f.n; i++) {
		name_many(i, f.names[i]);
		f.entries[i].name_len = strlen(f.names[i]);
	}
	do {
		refuse_at = ++at;
		r = unixfs_write_folder(f.entries, f.n, NULL, accept, NULL, &f.root, &f.size);
		if (refuse_at == 0)
			assert_int_equal(-ENOMEM, r);
	} while (refuse_at == 0);
	refuse_at = 0;
	assert_int_equal(0, r);
	assert_in_range(at, 10, 100);
	folder_deinit(&f);
}

TEST(two_entries_with_one_name_are_refused)
{
	struct folder f;

	folder_init(&f, MANY, "0a020801");
	for (size_t i = 0; i < f.n; i++)
		name_many(i, f.names[i]);
	strcpy(f.names[7], f.names[8]);
	assert_int_equal(-EEXIST, write_folder(&f, NULL));
	f.n = 9;
	shuffle(&f);
	strcpy(f.names[0], "a");
	f.entries[0].name = f.entries[1].name = "a";
	assert_int_equal(-EEXIST, write_folder(&f, NULL));
	f.entries[0].name = "";
	assert_int_equal(-EINVAL, write_folder(&f, NULL));
	folder_deinit(&f);
}

/* ---- other blocks ---- */

static void check_bytes(const char *hex, const struct buf *b)
{
	uint8_t bytes[512];
	size_t n = from_hex(hex, bytes, sizeof(bytes));

	assert_int_equal(n, b->len);
	assert_memory_equal(bytes, b->data, n);
}

TEST(a_link)
{
	struct buf b = { 0 };

	assert_int_equal(0, unixfs_write_link("hello", 5, NULL, &b));
	check_bytes("0a090804120568656c6c6f", &b);
	buf_reset(&b);
	assert_int_equal(0, unixfs_write_link("hello", 5, &with_attr, &b));
	check_bytes("0a160804120568656c6c6f420b08a5bbb5f00515f2357728", &b);
	buf_deinit(&b);
}

/* A file in two blocks, added twice with --preserve-mode --preserve-mtime. */
#define BIG                                                                                        \
	"122c0a2401701220c53c2176c32dd5def95cf4026498a63b8a90c10e71c7b5a14d5ac3e00b5a08c51200188e" \
	"8010122c0a2401701220782cf0b73dde6010ba8584009e9f2cc5fff5741295fae2c59fc875c2812d5b991200" \
	"18eea702"
static const char big[] = BIG "0a1e080218e0a7122080801020e0a70238a003420b08a5bbb5f00515f2357728";
static const char big_later[] = BIG "0a19080218e0a7122080801020e0a70238a003420608a6bbb5f005";

static const char big_755[] = BIG "0a19080218e0a7122080801020e0a70238ed03420608a6bbb5f005";

/* Gives @before another mode, if any, and time. */
static void check_attr(const char *before, uint64_t codec, uint32_t mode, int64_t mtime_ns,
		       const char *after)
{
	const struct unixfs attr = { .mode = mode, .has_time = true, .mtime_ns = mtime_ns };
	struct buf b = { 0 };
	uint8_t bytes[512];
	size_t n = from_hex(before, bytes, sizeof(bytes));
	struct cid cid;

	cid_of_block(codec, bytes, n, &cid);
	assert_int_equal(0, unixfs_write_attr(&cid, bytes, n, &attr, &b));
	check_bytes(after, &b);
	buf_deinit(&b);
}

TEST(a_root_with_another_mode_and_time)
{
	check_attr(big, CODEC_DAG_PB, 0640, 1577934246000000000, big_later);
	check_attr(big_later, CODEC_DAG_PB, 0640, TIME_NS, big);
	check_attr(big, CODEC_DAG_PB, 0755, 1577934246000000000, big_755);
	check_attr("0a020801", CODEC_DAG_PB, 0, -1500000000,
		   "0a140801421008feffffffffffffffff01150065cd1d");
	check_attr("0a090804120568656c6c6f", CODEC_DAG_PB, 0777, TIME_NS,
		   "0a160804120568656c6c6f420b08a5bbb5f00515f2357728");
}

TEST(a_block_without_unixfs_gets_a_time_as_a_file)
{
	const char *hello = "0a190802120668656c6c6f0a1806420b08a5bbb5f00515f2357728";

	check_attr("68656c6c6f0a", CODEC_RAW, 0, TIME_NS, hello);
	check_attr("", CODEC_RAW, 0, 0,
		   "0a0808021800"
		   "42020800");
}

int main(void)
{
	return unit_run(seed_start, NULL);
}

TEST(a_blank_leaf_that_is_filled_equals_a_written_one)
{
	static const size_t around[] = { 17, 128, 16384, UNIXFS_LEAF_BYTES };
	static uint8_t content[UNIXFS_LEAF_BYTES + 1];

	memset(content, 'x', sizeof(content));
	for (size_t i = 0; i < ARRAY_LEN(around); i++) {
		for (size_t n = around[i] - 16; n <= around[i] + 1; n++) {
			struct buf written = BUF_INIT(0), filled = BUF_INIT(0);
			uint8_t *to;

			assert_int_equal(0, unixfs_write_leaf(content, n, NULL, &written));
			assert_int_equal(0, unixfs_write_blank_leaf(n, &filled, &to));
			memcpy(to, content, n);
			assert_int_equal(written.len, filled.len);
			assert_memory_equal(written.data, filled.data, written.len);
			buf_deinit(&written);
			buf_deinit(&filled);
		}
	}
}
