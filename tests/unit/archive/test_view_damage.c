/* A view of archives that are damaged, or that pinfs has not written. */
#include "tests/lib/unit.h"

#include <stdio.h>
#include <unistd.h>

#include "tests/unit/archive/crafted.h"
#include "tests/unit/archive/view_fixture.h"
#include "util/container.h"

#define INFO "{\"format\":1,\"time\":\"2027-01-03T02:00:00Z\",\"pins\":1,\"missing\":[\n]}\n"

static struct buf bytes_of(const char *text)
{
	return (struct buf){ .data = (uint8_t *)(uintptr_t)text, .len = strlen(text) };
}

/* ---- damage ---- */

VIEW_TEST(a_flipped_bit_costs_only_its_own_block_until_the_pack_is_good_again)
{
	struct model_block *parts[] = { model_leaf(f, 1000), model_leaf(f, 1000) };
	const struct model_block *small = model_text(f, "small file", NULL);
	struct archive_view_node large;
	struct path pack;
	char bytes[1000];
	off_t offset;

	model_pin(f,
		  model_folder(f, model_entry("large", model_joined(f, parts, 2)),
			       model_entry("small", small),
			       model_entry("good", model_text(f, "good", NULL))),
		  "docs");
	view_save(f);
	pack = fixture_pack_of(f, &parts[1]->data, &offset);
	fixture_flip(pack.s, offset);
	fixture_rot(f, &small->data);
	assert_string_equal("large small? good", view_names(FIRST "/files/docs"));
	assert_int_equal(-EIO, view_try(FIRST "/files/docs/small"));
	assert_int_equal(-EIO, view_try(FIRST "/files/docs/large"));
	assert_non_null(strstr(view_error.msg, cid_text(&parts[1]->cid).s));
	assert_string_equal("good", view_text(FIRST "/files/docs/good"));
	large = view_node(FIRST "/files/docs/large");
	assert_int_equal(1000, archive_view_read(view, &large, 0, bytes, 1000, NULL));
	assert_int_equal(-EIO, archive_view_read(view, &large, 1, bytes, 1000, NULL));

	fixture_flip(pack.s, offset);
	assert_int_equal(0, view_try(FIRST "/files/docs/large"));
}

VIEW_TEST(wrong_bytes_with_a_hash_that_pinfs_cannot_compute_are_not_delivered)
{
	const struct model_block *block = model_add(f, CODEC_RAW, MULTIHASH_BLAKE3, "unusual", 7);
	struct path pack;
	off_t offset;

	model_pin_with(f, &block->cid, "file", ",\"max_depth\":-1");
	view_save(f);
	pack = fixture_pack_of(f, &block->data, &offset);
	fixture_flip(pack.s, offset);
	assert_int_equal(-EIO, view_try(FIRST "/files/file"));
	fixture_flip(pack.s, offset);
	archive_view_rest(view);
	assert_string_equal("unusual", view_text(FIRST "/files/file"));
}

VIEW_TEST(an_incomplete_snapshot_shows_what_it_has)
{
	struct model_block *lost = model_text(f, "lost", NULL);

	lost->reach = FIXTURE_LOST;
	model_pin(f,
		  model_folder(f, model_entry("lost", lost),
			       model_entry("kept", model_text(f, "kept", NULL))),
		  "docs");
	assert_run(f, ARCHIVE_SAVE, -EIO);
	view_begin(f->folder.s);
	assert_string_equal(FIRST ".incomplete/", view_names(""));
	assert_string_equal("kept", view_text(FIRST ".incomplete/files/docs/kept"));
	assert_int_equal(-EIO, view_try(FIRST ".incomplete/files/docs/lost"));
}

VIEW_TEST(an_index_that_was_unreadable_once_is_read_again)
{
	const struct model_block *file = model_pin(f, model_text(f, "text", NULL), "file");
	struct buf good = BUF_INIT(0);
	struct path pack;

	view_save(f);
	pack = fixture_pack_of(f, &file->data, NULL);
	assert_int_equal(0, path_read(pack.s, 1 << 20, &good, NULL));
	assert_int_equal(0, truncate(pack.s, 10));
	assert_int_equal(-EIO, view_try(FIRST "/files/file"));
	fixture_write(pack.s, good.data, good.len);
	buf_deinit(&good);
	assert_string_equal("text", view_text(FIRST "/files/file"));
}

VIEW_TEST(a_pack_without_its_index_supplies_its_blocks)
{
	const struct model_block *file = model_pin(f, model_text(f, "text", NULL), "file");

	view_save(f);
	fixture_flip(fixture_pack_of(f, &file->data, NULL).s, -1);
	assert_string_equal("text", view_text(FIRST "/files/file"));
}

VIEW_TEST(a_damaged_dump_shows_its_readable_pins_and_denies_none)
{
	const struct buf line = bytes_of("\"name\":\"pin 150\"");
	struct path pack;
	char name[16];
	off_t offset;
	size_t n;

	for (unsigned i = 0; i < 300; i++) {
		snprintf(name, sizeof(name), "pin %u", i);
		model_pin(f, model_text(f, name, NULL), name);
	}
	view_save(f);
	pack = fixture_pack_of(f, &line, &offset);
	fixture_flip(pack.s, offset);
	assert_int_equal(-EIO, view_count(FIRST "/files", &n));
	assert_in_range(n, 300 - 128, 299);
	assert_string_equal("!5", view_names(FIRST "/by-cid"));
	assert_string_equal("pin 299", view_text(FIRST "/files/pin 299"));
	assert_int_equal(-EIO, view_try(FIRST "/files/pin 150"));
	assert_int_equal(-EIO, view_try(FIRST "/files/never pinned"));

	fixture_flip(pack.s, offset);
	assert_string_equal("pin 150", view_text(FIRST "/files/pin 150"));
	assert_int_equal(-ENOENT, view_try(FIRST "/files/never pinned"));
	assert_int_equal(0, view_count(FIRST "/files", &n));
	assert_int_equal(300, n);
}

struct shards {
	struct fixture *f;
	struct model_block *first, *last;
};

static int add_shard(void *arg, const struct cid *cid, const void *data, size_t n)
{
	struct shards *shards = arg;
	struct buf bytes = BUF_INIT(0);

	assert_int_equal(0, buf_append(&bytes, data, n));
	shards->last = model_encoded(shards->f, &bytes);
	if (!shards->first)
		shards->first = shards->last;
	return 0;
}

VIEW_TEST(a_damaged_shard_costs_only_its_own_entries)
{
	static char names[1200][201];
	static struct unixfs_entry entries[ARRAY_LEN(names)];
	const struct model_block *file = model_text(f, "text", NULL);
	struct shards shards = { f };
	size_t n, n_lost = 0;
	struct path pack;
	struct cid root;
	uint64_t size;
	off_t offset;

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		snprintf(names[i], sizeof(names[i]), "%0200zu", i);
		entries[i] = model_entry(names[i], file);
	}
	assert_int_equal(0, unixfs_write_folder(entries, ARRAY_LEN(entries), NULL, add_shard,
						&shards, &root, &size));
	model_pin(f, shards.last, "many");
	view_save(f);
	pack = fixture_pack_of(f, &shards.first->data, &offset);
	fixture_flip(pack.s, offset);
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		n_lost += view_try(path_in(FIRST "/files/many", names[i]).s) == -EIO;
	assert_in_range(n_lost, 2, 50);
	assert_int_equal(-EIO, view_count(FIRST "/files/many", &n));
	assert_int_equal(ARRAY_LEN(names) - n_lost, n);

	fixture_flip(pack.s, offset);
	assert_int_equal(0, view_count(FIRST "/files/many", &n));
	assert_int_equal(ARRAY_LEN(names), n);
}

VIEW_TEST(a_damaged_snapshot_file_hides_no_other_snapshot)
{
	const struct buf info = bytes_of("\"time\":\"2027-01-03T02:01:00Z\"");

	model_pin(f, model_text(f, "text", NULL), "file");
	fixture_flip(fixture_save(f).s, -1);
	view_save(f);
	fixture_rot(f, &info);
	assert_int_equal(0, mkfifo(path_in(f->folder.s, "pipe.car").s, 0600));
	assert_string_equal("pipe/ " FIRST "/ " SECOND "/", view_names(""));
	assert_int_equal(-EIO, view_try("pipe/files"));
	assert_int_equal(-EIO, view_try(FIRST "/files/file"));
	assert_int_equal(-EIO, view_try(SECOND "/info.json"));
	assert_string_equal("text", view_text(SECOND "/files/file"));
}

/* ---- hostile content ---- */

VIEW_TEST(names_that_linux_forbids_get_short_forms_and_repeated_ones_appear_once)
{
	const struct model_block *first = model_text(f, "first", NULL);
	char long_name[NAME_MAX + 2] = "";
	size_t n;

	memset(long_name, 'x', NAME_MAX + 1);
	model_pin(f,
		  model_folder(f, model_entry("..", first), model_entry("../../etc", first),
			       model_entry("", first), model_entry(long_name, first),
			       model_entry("twice", first),
			       model_entry("twice", model_text(f, "second", NULL))),
		  "..");
	view_save(f);
	assert_string_equal("%2E.?", view_names(FIRST "/files"));
	assert_int_equal(0, view_count(FIRST "/files/%2E.", &n));
	assert_int_equal(5, n);
	assert_null(strchr(view_names(FIRST "/files/%2E."), '/'));
	assert_string_equal("first", view_text(FIRST "/files/%2E./twice"));
}

VIEW_TEST(a_shard_with_many_links_to_it_is_read_once)
{
	struct unixfs_entry slots[UNIXFS_SHARD_WIDTH] = { model_entry("file",
								      model_text(f, "x", NULL)) };
	struct buf bytes = BUF_INIT(0);
	struct model_block *shard = NULL;

	/* These are 2 to the power of 40 paths to the file. */
	for (unsigned level = 0; level <= 5; level++) {
		assert_int_equal(0, unixfs_write_shard(slots, NULL, &bytes));
		shard = model_encoded(f, &bytes);
		for (size_t i = 0; i < UNIXFS_SHARD_WIDTH; i++)
			slots[i] = model_entry("", shard);
	}
	model_pin(f, shard, "bomb");
	view_save(f);
	assert_string_equal("file", view_names(FIRST "/files/bomb"));
}

VIEW_TEST(a_deep_file_is_read_without_recursion)
{
	struct model_block *file = model_text(f, "bottom", NULL);

	for (unsigned i = 0; i < 20000; i++)
		file = model_joined(f, &file, 1);
	model_pin(f, file, "deep");
	view_save(f);
	assert_string_equal("bottom", view_text(FIRST "/files/deep"));
}

VIEW_TEST(a_file_with_wrong_sizes_and_a_link_with_a_forbidden_target_fail)
{
	const struct model_block *leaf = model_leaf(f, 10);
	struct buf bytes = BUF_INIT(0);
	char target[PATH_MAX];

	assert_int_equal(0, unixfs_write_child(&leaf->cid, 10, &bytes));
	assert_int_equal(0, unixfs_write_parent(&(uint64_t){ 11 }, 1, NULL, &bytes));
	model_pin(f, model_encoded(f, &bytes), "short");
	model_pin(f, model_link(f, "a\0b", 3), "zero");
	model_pin(f, model_link(f, memset(target, 'x', PATH_MAX), PATH_MAX), "long");
	view_save(f);
	assert_int_equal(-EIO, view_try(FIRST "/files/short"));
	assert_int_equal(-EIO, view_try(FIRST "/files/zero"));
	assert_int_equal(-EIO, view_try(FIRST "/files/long"));
}

/* ---- hostile snapshots ---- */

/* Writes an archive with @pack, whose snapshot has the dump @dump, and begins its view. */
static void view_crafted(struct crafted_pack *pack, const struct cid *dump, const char *info)
{
	const struct cid info_file = crafted_put(pack, CODEC_RAW, info, strlen(info));
	const struct unixfs_entry entries[] = {
		{ dump->bytes, dump->len, "content", 7 },
		{ info_file.bytes, info_file.len, "info.json", 9 },
		{ dump->bytes, dump->len, "pins.json", 9 },
	};
	struct buf root = BUF_INIT(0);

	crafted_end(pack);
	crafted_write_archive(crafted_folder(), pack);
	assert_int_equal(0, unixfs_write_plain(entries, ARRAY_LEN(entries), NULL, &root));
	crafted_write_snapshot(crafted_folder(), root.data, root.len);
	buf_deinit(&root);
	view_begin(crafted_folder());
}

static struct cid put_text(struct crafted_pack *pack, const char *text)
{
	return crafted_put(pack, CODEC_RAW, text, strlen(text));
}

#define HELLO "{\"cid\":\"bafkqablimvwgy3y\",\"name\":\"hello\"}\n"

VIEW_TEST(an_invalid_line_of_a_dump_costs_no_other_line)
{
	struct crafted_pack pack = { BUF_INIT(0) };
	const struct cid dump = put_text(&pack, "garbage\n\n" HELLO "{\"name\":\"cut");

	view_crafted(&pack, &dump, INFO);
	assert_string_equal("hello!5", view_names(FIRST "/files"));
	assert_string_equal("hello", view_text(FIRST "/files/hello"));
}

VIEW_TEST(a_block_with_many_links_to_it_counts_once_in_a_dump)
{
	struct crafted_pack pack = { BUF_INIT(0) };
	struct cid dump = put_text(&pack, HELLO);
	struct buf bytes = BUF_INIT(0);

	for (unsigned level = 0; level < 1000; level++) {
		buf_reset(&bytes);
		assert_int_equal(0, unixfs_write_child(&dump, 1, &bytes));
		assert_int_equal(0, unixfs_write_child(&dump, 1, &bytes));
		dump = crafted_put(&pack, CODEC_DAG_PB, bytes.data, bytes.len);
	}
	buf_deinit(&bytes);
	view_crafted(&pack, &dump, INFO);
	assert_string_equal("hello", view_names(FIRST "/files"));
}

VIEW_TEST(a_snapshot_of_a_later_format_is_refused)
{
	struct crafted_pack pack = { BUF_INIT(0) };
	const struct cid dump = put_text(&pack, HELLO);

	view_crafted(&pack, &dump, "{\"format\":2,\"missing\":[\n]}\n");
	assert_non_null(strstr(view_text(FIRST "/files/hello"), "use a later release"));
}
