#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "answer.h"

TEST(a_stopped_pebble_store_has_the_pins_that_the_go_program_exports)
{
	answer_check("pebble-stopped", "pebble", "export.json");
}

TEST(a_killed_pebble_store_has_the_pins_that_the_go_program_exports)
{
	answer_check("pebble-killed", "pebble", "export.json");
}

TEST(a_large_pebble_store_has_all_imported_pins)
{
	answer_check("pebble-20000", "pebble", "mkdump 20000");
}

TEST(a_pebble_store_that_the_go_program_refuses_today_is_read)
{
	answer_check("pebble-format1", "pebble", "export.json");
}

/* Written with the versions of the pebble library in these releases. */
TEST(pebble_stores_of_all_releases_are_read)
{
	answer_check("pebble-format16", "pebble", "mkdump 100"); /* 1.0.8 to 1.1.2 */
	answer_check("pebble-format19", "pebble", "mkdump 100"); /* 1.1.3 and 1.1.4 */
	answer_check("pebble-zstd", "pebble", "mkdump 100");     /* 1.1.6 */
}

TEST(a_stopped_leveldb_store_has_the_pins_that_the_go_program_exports)
{
	answer_check("leveldb-stopped", "leveldb", "export.json");
}

TEST(a_killed_leveldb_store_has_the_pins_that_the_go_program_exports)
{
	answer_check("leveldb-killed", "leveldb", "export.json");
}

/* ---- damaged stores ---- */

struct store {
	char *folder; /* with the unpacked archive */
	char path[512];
	struct err e;
	uint64_t damages; /* of the last reading */
	uint64_t sum;     /* of all pins */
};

static struct store unpack(const char *name, const char *kind)
{
	struct store s = { .folder = answer_unpack(name) };

	snprintf(s.path, sizeof(s.path), "%s/%s/%s", s.folder, name, kind);
	return s;
}

/* Adds up something that depends on every byte of the pins, but not on their order. */
static int add_pin(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	struct store *s = arg;
	uint64_t sum = n;

	for (size_t i = 0; i < n; i++)
		sum = sum * 31 + value[i];
	s->sum += sum;
	return 0;
}

static int add_one(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	++*(int *)arg;
	return 0;
}

/* Returns the number of pins, or an error. */
static int count_pins(struct store *s, bool salvage)
{
	struct gostore g = { .folder = s->path, .prefix = "/c", .salvage = salvage };
	struct gostore_found found;
	int n = 0, r;

	s->e = (struct err){ 0 };
	r = gostore_pins(&g, add_one, &n, &found, &s->e);
	s->damages = found.damages;
	return r < 0 ? r : n;
}

static int sum_pins(struct store *s, bool salvage)
{
	struct gostore g = { .folder = s->path, .prefix = "/c", .salvage = salvage };
	struct gostore_found found;
	int r;

	s->e = (struct err){ 0 };
	s->sum = 0;
	r = gostore_pins(&g, add_pin, s, &found, &s->e);
	s->damages = found.damages;
	return r;
}

static int open_file(const struct store *s, const char *name, struct stat *st)
{
	char path[600];
	int fd;

	snprintf(path, sizeof(path), "%s/%s", s->path, name);
	fd = open(path, O_RDWR);
	assert_true(fd >= 0);
	assert_int_equal(fstat(fd, st), 0);
	return fd;
}

static void flip(int fd, off_t at)
{
	uint8_t c;

	assert_int_equal(pread(fd, &c, 1, at), 1);
	c ^= 0x10;
	assert_int_equal(pwrite(fd, &c, 1, at), 1);
}

static void flip_in(const struct store *s, const char *name, off_t at)
{
	struct stat st;
	int fd = open_file(s, name, &st);

	flip(fd, at < 0 ? st.st_size + at : at);
	close(fd);
}

/* Flips single bits all over a file: each time the pins are right, or the file is named. */
static void check_flips(const char *archive, const char *kind, const char *name)
{
	struct store s = unpack(archive, kind);
	int wrong = 0, fd;
	struct stat st;
	uint64_t right;

	assert_int_equal(sum_pins(&s, false), 0);
	right = s.sum;
	fd = open_file(&s, name, &st);
	for (off_t at = 0; at < st.st_size; at += st.st_size / unit_rounds(200) + 1) {
		flip(fd, at);
		if (sum_pins(&s, false) == 0 ? s.sum != right : !strstr(s.e.msg, name)) {
			print_message("byte %ld: %s\n", (long)at, s.e.msg);
			wrong++;
		}
		flip(fd, at);
	}
	assert_int_equal(wrong, 0);
	close(fd);
	answer_remove(s.folder);
}

TEST(a_flipped_bit_in_a_table_of_pebble_is_noticed)
{
	check_flips("pebble-killed", "pebble", "000010.sst");
}

TEST(a_flipped_bit_in_an_old_table_of_pebble_is_noticed)
{
	check_flips("pebble-format1", "pebble", "000006.sst");
}

TEST(a_flipped_bit_in_a_table_of_leveldb_is_noticed)
{
	check_flips("leveldb-killed", "leveldb", "000002.ldb");
}

TEST(a_flipped_bit_in_a_log_is_noticed)
{
	check_flips("pebble-format1", "pebble", "000005.log");
	check_flips("leveldb-stopped", "leveldb", "000001.log");
}

TEST(a_flipped_bit_in_a_manifest_is_noticed)
{
	check_flips("pebble-killed", "pebble", "MANIFEST-000007");
}

/* As a power failure may leave it. */
TEST(a_manifest_of_zeros_is_refused)
{
	struct store s = unpack("pebble-killed", "pebble");
	struct stat st;
	int fd = open_file(&s, "MANIFEST-000007", &st);

	for (off_t size = 0; size <= st.st_size; size += 100) {
		assert_int_equal(ftruncate(fd, size), 0);
		assert_int_equal(ftruncate(fd, st.st_size), 0);
		assert_int_equal(count_pins(&s, false), -EBADMSG);
		assert_non_null(strstr(s.e.msg, "MANIFEST-000007 is damaged"));
	}
	assert_int_equal(ftruncate(fd, 0), 0);
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	close(fd);
	answer_remove(s.folder);
}

static void remove_file(const struct store *s, const char *name)
{
	char path[600];

	snprintf(path, sizeof(path), "%s/%s", s->path, name);
	assert_int_equal(unlink(path), 0);
}

TEST(a_range_deletion_is_refused)
{
	static const char *kinds[] = { "log", "table" }, *files[] = { "000002.log", "000005.sst" };

	for (int i = 0; i < 2; i++) {
		struct store s = unpack("pebble-range", kinds[i]);

		assert_int_equal(count_pins(&s, false), -ENOTSUP);
		assert_non_null(strstr(s.e.msg, files[i]));
		assert_true(count_pins(&s, true) >= 0 && s.damages > 0);
		answer_remove(s.folder);
	}
}

/* As in a copy whose logs and tables are newer than its manifest. */
TEST(changes_that_are_missing_before_the_log_are_noticed)
{
	struct store s = unpack("pebble-format1", "pebble");
	struct stat st;
	int fd = open_file(&s, "MANIFEST-000001", &st);

	remove_file(&s, "000002.log");
	remove_file(&s, "000004.log");
	assert_true(count_pins(&s, false) > 0);
	assert_int_equal(ftruncate(fd, st.st_size - 20), 0);
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	assert_non_null(strstr(s.e.msg, "000005.log is damaged: changes before this log"));
	close(fd);
	answer_remove(s.folder);
}

TEST(a_missing_table_is_named)
{
	struct store s = unpack("pebble-20000", "pebble");
	int n;

	remove_file(&s, "000014.sst");
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	assert_non_null(strstr(s.e.msg, "table 000014 is missing"));
	n = count_pins(&s, true);
	assert_true(n > 0 && n < 20000);
	answer_remove(s.folder);
}

TEST(a_store_without_its_log_is_refused)
{
	struct store s = unpack("leveldb-killed", "leveldb");

	remove_file(&s, "000003.log");
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	assert_non_null(strstr(s.e.msg, "log 000003"));
	assert_true(count_pins(&s, true) > 30);
	answer_remove(s.folder);
}

TEST(a_store_without_its_manifest_can_be_salvaged)
{
	struct store s = unpack("pebble-20000", "pebble");

	remove_file(&s, "MANIFEST-000017");
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	assert_non_null(strstr(s.e.msg, "MANIFEST-000017 is missing"));
	assert_int_equal(count_pins(&s, true), 20000);
	assert_int_equal(s.damages, 0);
	answer_remove(s.folder);
}

TEST(a_cut_log_ends_there)
{
	struct store s = unpack("leveldb-stopped", "leveldb");
	struct stat st;
	int fd = open_file(&s, "000001.log", &st), last = count_pins(&s, false);

	for (off_t size = st.st_size; size >= 0; size -= 97) {
		int n;

		assert_int_equal(ftruncate(fd, size), 0);
		n = count_pins(&s, false);
		if (n < 0)
			fail_msg("%s", s.e.msg);
		assert_true(n <= last + 1); /* one was removed */
		last = n;
	}
	close(fd);
	answer_remove(s.folder);
}

/* Salvages a store in which one byte of a table is damaged. */
static void check_salvage(const char *archive, const char *name, off_t at, int least)
{
	struct store s = unpack(archive, strncmp(archive, "leveldb", 7) ? "pebble" : "leveldb");
	int n;

	flip_in(&s, name, at);
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	n = count_pins(&s, true);
	print_message("# %s: %d pins, %d damages\n", archive, n, (int)s.damages);
	assert_true(n >= least);
	assert_int_equal(s.damages, 1);
	answer_remove(s.folder);
}

TEST(salvage_skips_a_damaged_record)
{
	check_salvage("leveldb-stopped", "000001.log", 8000, 30);
	check_salvage("leveldb-stopped", "000001.log", 32768 + 10, 35);
}

TEST(salvage_skips_a_damaged_block)
{
	check_salvage("pebble-20000", "000014.sst", 3000000, 19000);
}

static void check_footer(const char *archive, const char *kind, const char *name)
{
	struct store s = unpack(archive, kind);
	uint64_t right;

	assert_int_equal(sum_pins(&s, true), 0);
	right = s.sum;
	flip_in(&s, name, -1);
	assert_int_equal(sum_pins(&s, true), 0);
	assert_int_equal(s.damages, 1);
	assert_int_equal(s.sum, right);
	answer_remove(s.folder);
}

TEST(salvage_finds_all_blocks_of_tables_without_a_footer)
{
	check_footer("pebble-20000", "pebble", "000014.sst");
	check_footer("pebble-format1", "pebble", "000006.sst");
	check_footer("pebble-format16", "pebble", "000008.sst");
	check_footer("pebble-format19", "pebble", "000008.sst");
	check_footer("pebble-zstd", "pebble", "000008.sst");
	check_footer("leveldb-killed", "leveldb", "000002.ldb");
}

TEST(salvage_reads_a_cut_table)
{
	struct store s = unpack("pebble-20000", "pebble");
	struct stat st;
	int fd = open_file(&s, "000014.sst", &st);

	assert_int_equal(ftruncate(fd, st.st_size - 200000), 0);
	close(fd);
	assert_int_equal(count_pins(&s, false), -EBADMSG);
	assert_non_null(strstr(s.e.msg, "000014.sst"));
	assert_true(count_pins(&s, true) > 18000);
	answer_remove(s.folder);
}

/* A table of leveldb with one entry, in a block that its index lists twice. */
TEST(a_block_is_read_only_once)
{
	static const uint8_t table[] = {
		0x00, 0x13, 0x00, 0x2f, 0x63, 0x2f, 0x73, 0x2f, 0x6b, 0x2f, 0x41, 0x42, 0x2f, 0x76,
		0x01, 0x05, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0x00,
		0x00, 0x00, 0x00, 0x3d, 0x80, 0x4d, 0xa4, 0x00, 0x00, 0x02, 0x00, 0x1e, 0x00, 0x00,
		0x02, 0x00, 0x1e, 0x00, 0x00, 0x00, 0x00, 0x01, 0x00, 0x00, 0x00, 0x00, 0xa2, 0x3e,
		0x39, 0x0c, 0x00, 0x00, 0x00, 0x00, 0x01, 0x00, 0x00, 0x00, 0x00, 0xc0, 0xf2, 0xa1,
		0xb0, 0x3a, 0x08, 0x23, 0x12, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
		0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
		0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x57,
		0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb,
	};
	struct store s = unpack("leveldb-stopped", "leveldb");
	char path[600];
	FILE *f;

	snprintf(path, sizeof(path), "%s/000099.ldb", s.path);
	f = fopen(path, "we");
	assert_non_null(f);
	assert_int_equal(fwrite(table, 1, sizeof(table), f), sizeof(table));
	assert_int_equal(fclose(f), 0);
	assert_true(count_pins(&s, true) > 30);
	assert_int_equal(s.damages, 1);
	answer_remove(s.folder);
}

static void list_files(const struct store *s, char sum[64])
{
	char command[700];
	FILE *f;

	snprintf(command, sizeof(command), "tar --sort=name -C '%s' -cf - . | cksum", s->path);
	f = popen(command, "r");
	assert_non_null(f);
	assert_non_null(fgets(sum, 64, f));
	assert_int_equal(pclose(f), 0);
}

TEST(reading_changes_no_file)
{
	struct store s = unpack("pebble-killed", "pebble");
	char before[64], after[64];

	list_files(&s, before);
	assert_true(count_pins(&s, false) > 0);
	assert_true(count_pins(&s, true) > 0);
	list_files(&s, after);
	assert_string_equal(before, after);
	answer_remove(s.folder);
}
