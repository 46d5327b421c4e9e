/* Archives that pinfs has not written, at and beyond the limits of docs/dev/formats.md. */
#include "tests/lib/unit.h"

#include "archive/disk/packs_internal.h"
#include "archive/disk/snapshot.h"
#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"
#include "tests/unit/archive/crafted.h"
#include "types/unixfs_write.h"

#define INFO_HEAD "{\"format\":1,\"time\":\"2027-01-03T02:00:00Z\",\"pins\":1,\"missing\":[\n"
#define INFO INFO_HEAD "]}\n"
#define LINE "{\"cid\":\"bafkqaaa\",\"max_depth\":-1}\n"

static const struct cid empty = { 4, { 1, CODEC_RAW, MULTIHASH_IDENTITY, 0 } }; /* that of LINE */
static struct crafted_pack pack;

static struct cid put_text(const char *text)
{
	return crafted_put(&pack, CODEC_RAW, text, strlen(text));
}

/* Adds a list with @n links to @child. */
static struct cid put_list(struct cid child, size_t n)
{
	struct buf list = BUF_INIT(0);

	dag_links_put_list(&list, n);
	while (n-- > 0)
		dag_links_put_link(&list, child.bytes, child.len);
	child = crafted_put(&pack, CODEC_DAG_CBOR, list.data, list.len);
	buf_deinit(&list);
	return child;
}

/* Replaces the archive by the pack and a snapshot. */
static void write_archive(struct fixture *f, struct cid content, struct cid info, struct cid dump)
{
	const struct unixfs_entry entries[] = {
		{ .cid = content.bytes, .cid_len = content.len, .name = "content", .name_len = 7 },
		{ .cid = info.bytes, .cid_len = info.len, .name = "info.json", .name_len = 9 },
		{ .cid = dump.bytes, .cid_len = dump.len, .name = "pins.json", .name_len = 9 },
	};
	struct buf root = BUF_INIT(0);

	crafted_put_as(&pack, &empty, "", 0, false);
	crafted_end(&pack);
	crafted_write_archive(f->folder.s, &pack);
	assert_int_equal(0, unixfs_write_plain(entries, 3, NULL, &root));
	crafted_write_snapshot(f->folder.s, root.data, root.len);
	buf_deinit(&root);
}

static int check_texts(struct fixture *f, const char *info, const char *dump)
{
	write_archive(f, empty, put_text(info), put_text(dump));
	return fixture_run(f, ARCHIVE_CHECK, NULL);
}

/* ---- snapshots ---- */

ARCHIVE_TEST(an_archive_with_an_unknown_format_number_is_refused_and_stays_as_it_is)
{
	struct file_list before;
	char name[PACK_NAME_MAX];

	assert_int_equal(-EINVAL, check_texts(f, "{\"format\":2}\n", LINE));
	assert_true(fixture_result_has(f, "error", "use a later release"));
	snprintf(name, sizeof(name), "%064d.car", 0);
	fixture_write(path_in(f->packs.s, name).s, "a later kind of pack", 20);
	before = fixture_list(f->packs.s, "");
	assert_run(f, ARCHIVE_CHECK, -EINVAL);
	assert_run(f, ARCHIVE_PRUNE, -EINVAL);
	assert_true(fixture_packs_are(f, &before));
}

ARCHIVE_TEST(a_snapshot_with_invalid_lines_fails_the_check)
{
	assert_int_equal(0, check_texts(f, INFO, LINE));
	assert_int_equal(-EIO, check_texts(f, "", LINE));
	assert_int_equal(-EIO, check_texts(f, "{\"format\":1}\n", LINE));
	assert_int_equal(-EIO, check_texts(f, INFO_HEAD "{\"cid\":7,\"name\":\"\"}\n]}\n", LINE));
	assert_int_equal(-EIO, check_texts(f, INFO, ""));
	assert_int_equal(-EIO, check_texts(f, INFO, LINE "{}\n"));
	assert_int_equal(-EIO, check_texts(f, INFO, LINE "{\"cid\":\"bafkqaaa\"}"));
}

ARCHIVE_TEST(a_line_has_at_most_one_mebibyte_and_the_head_of_the_info_4096_bytes)
{
	char *text;

	for (int excess = 0; excess < 2; excess++) {
		assert_true(asprintf(&text, "%*s", (int)PIN_BYTES_MAX + 1 + excess, LINE) > 0);
		assert_int_equal(excess ? -EIO : 0, check_texts(f, INFO, text));
		free(text);
		assert_true(asprintf(&text, "%*s]}\n", 4096 + excess, INFO_HEAD) > 0);
		assert_int_equal(excess ? -EIO : 0, check_texts(f, text, LINE));
		free(text);
	}
}

ARCHIVE_TEST(a_dump_has_at_most_16_levels)
{
	for (unsigned depth = 16; depth <= 17; depth++) {
		struct cid dump = put_text(LINE);

		for (unsigned i = 0; i < depth; i++)
			dump = put_list(dump, 1);
		write_archive(f, empty, put_text(INFO), dump);
		assert_run(f, ARCHIVE_CHECK, depth == 16 ? 0 : -EIO);
	}
}

ARCHIVE_TEST(a_dump_cannot_fill_the_local_disk_by_repeating_its_blocks)
{
	struct cid dump = put_text(LINE);

	for (unsigned i = 0; i < 16; i++)
		dump = put_list(dump, 100);
	write_archive(f, empty, put_text(INFO), dump);
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_counter(f, ARCHIVE_PINS, 1);
}

ARCHIVE_TEST(a_dump_whose_hash_is_unknown_is_not_used)
{
	const struct cid dump = { 36, { 1, CODEC_RAW, MULTIHASH_BLAKE3, 32 } };

	crafted_put_as(&pack, &dump, LINE, strlen(LINE), false);
	write_archive(f, empty, put_text(INFO), dump);
	assert_run(f, ARCHIVE_CHECK, -EIO);
}

ARCHIVE_TEST(a_cycle_of_links_is_no_complete_tree)
{
	const struct cid cycle = { 36, { 1, CODEC_DAG_CBOR, MULTIHASH_BLAKE3, 32 } };
	struct buf link = BUF_INIT(0);

	dag_links_put_link(&link, cycle.bytes, cycle.len);
	crafted_put_as(&pack, &cycle, link.data, link.len, true);
	buf_deinit(&link);
	write_archive(f, cycle, put_text(INFO), put_text(LINE));
	assert_run(f, ARCHIVE_CHECK, -EIO);
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
}

ARCHIVE_TEST(huge_files_and_fifos_are_damage_and_are_not_read)
{
	for (unsigned i = 0; i < 4; i++) {
		const char *folder = i < 2 ? f->folder.s : f->packs.s;
		struct path file;

		assert_int_equal(0, check_texts(f, INFO, LINE));
		file = path_in(folder, fixture_list(folder, ".car").names[0]);
		if (i % 2 == 0)
			assert_int_equal(0, truncate(file.s, (off_t)1 << 40));
		else
			assert_true(unlink(file.s) == 0 && mkfifo(file.s, 0600) == 0);
		assert_run(f, ARCHIVE_CHECK, -EIO);
	}
}

/* ---- packs ---- */

ARCHIVE_TEST(a_check_finds_a_wrong_block_and_concealed_links_in_a_pack_with_the_right_name)
{
	crafted_put_as(&pack, &(struct cid){ 36, { 1, CODEC_RAW, MULTIHASH_SHA2_256, 32 } },
		       "wrong", 5, false);
	assert_int_equal(-EIO, check_texts(f, INFO, LINE));
	put_list(empty, 1);
	pack.index.data[pack.index.len - 1] = false;
	assert_int_equal(-EIO, check_texts(f, INFO, LINE));
}

/* Each lookup of a copy goes through the rows of its block. */
ARCHIVE_TEST(a_block_that_a_pack_repeats_gets_only_one_row)
{
	struct packs *packs;

	for (unsigned i = 0; i < 1000; i++)
		crafted_put_as(&pack, &empty, "", 0, false);
	assert_int_equal(0, check_texts(f, INFO, LINE));
	assert_int_equal(0, packs_open(f->job, f->packs.s, &packs, NULL));
	assert_null(block_table_at(&packs->table, 3));
	packs_free(packs);
}

/* Reads an index of @n blocks of @size bytes at intervals of @step, in a pack of the largest size.
 */
static int read_index(uint32_t n, uint32_t offset, uint32_t size, uint32_t step)
{
	struct pack_index index;
	const uint8_t *end;
	int r;

	for (uint32_t i = 0; i < n; i++)
		pack_index_add(&pack.index,
			       &(struct pack_entry){ offset + i * step, size, false, empty });
	crafted_end(&pack);
	end = pack.sections.data + pack.sections.len;
	r = pack_index_size(end - PACK_TAIL_BYTES, PACK_BYTES_MAX);
	if (r > 0)
		r = pack_index_begin(&index, end - r, (size_t)r, PACK_BYTES_MAX);
	buf_deinit(&pack.sections);
	return r;
}

ARCHIVE_TEST(an_index_is_refused_beyond_its_limits_or_if_blocks_overlap_or_leave_the_pack)
{
	assert_int_equal(0, read_index(PACK_BLOCKS_MAX, 23, 10, 15));
	assert_int_equal(-EBADMSG, read_index(PACK_BLOCKS_MAX + 1, 23, 10, 15));
	assert_int_equal(0, read_index(1, 23, PACK_BLOCK_MAX, 0));
	assert_int_equal(-EBADMSG, read_index(1, 23, PACK_BLOCK_MAX + 1, 0));
	assert_int_equal(-EBADMSG, read_index(1, 22, 10, 0));
	assert_int_equal(-EBADMSG, read_index(2, 23, 10, 14));
	assert_int_equal(-EBADMSG, read_index(1, PACK_BYTES_MAX - 20, 10, 0));
	assert_int_equal(-EBADMSG, read_index(1, UINT32_MAX - 5, 100, 0));
	assert_true(pack_index_size((uint8_t[]){ 0, 0, 16, 0 }, PACK_BYTES_MAX) > 0);
	assert_int_equal(-EBADMSG, pack_index_size((uint8_t[]){ 1, 0, 16, 0 }, PACK_BYTES_MAX));
	assert_int_equal(-EBADMSG, pack_index_size((uint8_t[]){ 4, 0, 0, 0 }, PACK_BYTES_MAX + 1));
	assert_int_equal(-EBADMSG, pack_index_size((uint8_t[]){ 3, 0, 0, 0 }, 1000));
	assert_int_equal(-EBADMSG, pack_index_size((uint8_t[]){ 100, 0, 0, 0 }, 100));
}

ARCHIVE_TEST(a_pack_ends_before_256_mebibytes)
{
	const struct buf *data = &model_leaf(f, 1 << 20)->data;
	struct cid cid = { 36, { 1, CODEC_RAW, MULTIHASH_BLAKE3, 32 } };
	struct pack_writer *writer;
	struct packs *packs;

	fixture_begin(f, ARCHIVE_SAVE, NULL);
	assert_int_equal(0, packs_open(f->job, f->folder.s, &packs, NULL));
	assert_int_equal(0, pack_writer_new(packs, NULL, NULL, &writer, NULL));
	/* The last block would fit, but not with the index. */
	for (unsigned i = 0; i < 256; i++, cid.bytes[4]++)
		assert_int_equal(0, pack_writer_put(writer, PACK_OF_LEAVES, &cid, data->data,
						    data->len - 60, NULL, NULL));
	pack_writer_free(writer);
	packs_free(packs);
	assert_in_range(fixture_list(f->folder.s, "").bytes, 255 << 20, 256 << 20);
	assert_int_equal(0, packs_open(f->job, f->folder.s, &packs, NULL));
	assert_counter(f, ARCHIVE_PACKS_DAMAGED, 0);
	packs_free(packs);
}

/* ---- folders, whose listings get further names without files ---- */

static unsigned n_further_names;

int __real_path_list(const char *dir, path_entry_fn fn, void *arg);
int __wrap_path_list(const char *dir, path_entry_fn fn, void *arg);

int __wrap_path_list(const char *dir, path_entry_fn fn, void *arg)
{
	int r = __real_path_list(dir, fn, arg);

	for (; r == 0 && n_further_names > 0; n_further_names--)
		r = fn(arg, -1, "further.car");
	return r;
}

ARCHIVE_TEST(an_archive_has_at_most_100000_snapshots)
{
	assert_int_equal(0, check_texts(f, INFO, LINE));
	n_further_names = 100000;
	assert_run(f, ARCHIVE_CHECK, -EFBIG);
}
