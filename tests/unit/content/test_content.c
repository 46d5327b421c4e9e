#include "tests/lib/unit.h"

#include <errno.h>

#include "tests/lib/content_fixture.h"

CONTENT_TEST(a_file_is_found_by_its_path_and_read)
{
	struct link a = { "index.html", add_file("<html>", BLOCKS_FAKE_HERE), 14 };
	struct cid site = add_folder(&a, 1, BLOCKS_FAKE_HERE);

	pin(f, &site, "site", 1700000000);
	expect_text(f, look_up(f, look_up(f, CONTENT_ROOT, "site"), "index.html"), "<html>");
	assert_int_equal(0, blocks_fake_fetched());
}

CONTENT_TEST(only_what_is_read_is_fetched_from_other_nodes)
{
	struct link files[] = { { "a", add_file("a", BLOCKS_FAKE_ELSEWHERE), 9 },
				{ "b", add_file("b", BLOCKS_FAKE_ELSEWHERE), 9 } };
	struct cid site = add_folder(files, 2, BLOCKS_FAKE_ELSEWHERE);
	uint64_t node;

	pin(f, &site, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	assert_string_equal("a b ", list(f, node));
	assert_int_equal(1, blocks_fake_fetched());
	look_up(f, node, "b");
	assert_int_equal(2, blocks_fake_fetched());
}

CONTENT_TEST(empty_and_inlined_files_are_read_without_kubo)
{
	static const char blake3[] = "bafkr4ifpcne3t5pzugtkaqcn5i3nzskjtpfslsnnyejlpte2spfoihzsmi";
	static const char inlined[] = "f0155000368690a";
	struct cid cid;

	assert_int_equal(0, cid_parse(blake3, strlen(blake3), &cid, NULL));
	pin(f, &cid, "empty", 1700000000);
	assert_int_equal(0, cid_parse(inlined, strlen(inlined), &cid, NULL));
	pin(f, &cid, "inlined", 1700000000);
	expect_text(f, look_up(f, CONTENT_ROOT, "empty"), "");
	expect_text(f, look_up(f, CONTENT_ROOT, "inlined"), "hi\n");
	assert_int_equal(0, blocks_fake_calls());
}

CONTENT_TEST(pins_whose_blocks_exceed_the_cache_are_listed)
{
	fill_cache(f);
}

static void wait_for(unsigned (*count)(void), unsigned n)
{
	while (count() != n)
		sched_yield();
}

CONTENT_TEST(a_lookup_of_missing_content_can_be_interrupted)
{
	struct cid missing = add_file("missing", BLOCKS_FAKE_NOWHERE);
	struct job j = { .task = { .node = CONTENT_ROOT, .name = "missing" } };

	pin(f, &missing, "missing", 1700000000);
	begin(f, &j, work_lookup);
	wait_for(blocks_fake_waiting, 1);
	atomic_store(&j.interrupted, true);
	assert_int_equal(-EINTR, finish(&j));
}

CONTENT_TEST(a_stop_ends_all_waits)
{
	struct cid missing = add_file("missing", BLOCKS_FAKE_NOWHERE);
	struct job j[2] = { { .task = { .node = CONTENT_ROOT, .name = "missing" } },
			    { .task = { .node = CONTENT_ROOT, .name = "missing" } } };

	pin(f, &missing, "missing", 1700000000);
	for (size_t i = 0; i < 2; i++)
		begin(f, &j[i], work_lookup);
	wait_for(blocks_fake_waiting, 1);
	content_stop(f->content);
	for (size_t i = 0; i < 2; i++)
		assert_int_equal(-ESHUTDOWN, finish(&j[i]));
}

CONTENT_TEST(the_newest_pin_has_the_name_alone)
{
	struct cid old = add_file("old", BLOCKS_FAKE_HERE), new = add_file("new", BLOCKS_FAKE_HERE);
	char marked[64];
	uint64_t node;

	pin(f, &old, "site", 1700000000);
	pin(f, &new, "site", 1700000001);
	snprintf(marked, sizeof(marked), "site~%s",
		 cid_text(&old).s + strlen(cid_text(&old).s) - 8);
	assert_non_null(strstr(list(f, CONTENT_ROOT), marked));
	node = look_up(f, CONTENT_ROOT, "site");
	expect_text(f, node, "new");
	assert_true(look_up(f, CONTENT_ROOT, marked) != node);
	snprintf(marked, sizeof(marked), "site~%s",
		 cid_text(&new).s + strlen(cid_text(&new).s) - 8);
	expect_text(f, look_up(f, CONTENT_ROOT, marked), "new"); /* its name after a newer pin */
}

CONTENT_TEST(many_small_files_are_read_with_few_requests)
{
	struct link files[200];
	char names[200][8], text[8];
	struct cid folder;
	uint64_t node;

	for (size_t i = 0; i < 200; i++) {
		snprintf(names[i], sizeof(names[i]), "%03zu", i);
		snprintf(text, sizeof(text), "%zu", i);
		files[i] = (struct link){ names[i], add_file(text, BLOCKS_FAKE_HERE), 10 };
	}
	folder = add_folder(files, 200, BLOCKS_FAKE_HERE);
	pin(f, &folder, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	list(f, node);
	for (size_t i = 0; i < 200; i++) {
		snprintf(text, sizeof(text), "%zu", i);
		expect_text(f, look_up(f, node, names[i]), text);
	}
	assert_true(blocks_fake_calls() < 5);
}

CONTENT_TEST(a_small_file_that_kubo_has_lost_is_not_an_empty_one)
{
	struct link files[20];
	struct job j = { .task.name = "10" };
	char names[20][8];
	struct cid folder;
	uint64_t node;

	for (size_t i = 0; i < 20; i++) {
		snprintf(names[i], sizeof(names[i]), "%02zu", i);
		files[i] = (struct link){ names[i], add_file(names[i], BLOCKS_FAKE_HERE), 10 };
	}
	cid_of_block(CODEC_DAG_PB, "lost", 4, &files[10].cid);
	blocks_fake_add(&files[10].cid, NULL, 0, BLOCKS_FAKE_HERE);
	folder = add_folder(files, 20, BLOCKS_FAKE_HERE);
	pin(f, &folder, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	list(f, node);
	look_up(f, node, "00");
	j.task.node = node;
	begin(f, &j, work_lookup);
	assert_int_equal(-EIO, finish(&j));
	assert_int_equal(1, blocks_fake_exports());
}

CONTENT_TEST(after_a_listing_of_a_large_folder_one_file_is_read_alone)
{
	static struct link files[600];
	static char names[600][8];
	struct cid folder;
	uint64_t node;

	for (size_t i = 0; i < 600; i++) {
		snprintf(names[i], sizeof(names[i]), "%03zu", i);
		files[i] = (struct link){ names[i], add_file(names[i], BLOCKS_FAKE_HERE), 10 };
	}
	folder = add_folder(files, 600, BLOCKS_FAKE_HERE);
	pin(f, &folder, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	list(f, node);
	expect_text(f, look_up(f, node, "300"), "300");
	assert_int_equal(0, blocks_fake_exports());
}

/* A file of @n parts with @size bytes each. */
static struct cid add_large(size_t n, size_t size)
{
	struct buf node = BUF_INIT(0);
	struct pb_writer w = pb_writer_of(&node);
	uint8_t *part = malloc(size);
	struct cid cid;
	size_t from;

	assert_non_null(part);
	for (size_t i = 0; i < n; i++) {
		memset(part, (int)i, size);
		cid_of_block(CODEC_RAW, part, size, &cid);
		blocks_fake_add(&cid, part, size, BLOCKS_FAKE_ELSEWHERE);
		from = node.len;
		pb_put_bytes(&w, 1, cid.bytes, cid.len);
		pb_embed(&w, 2, from);
	}
	free(part);
	from = node.len;
	pb_put_uint(&w, 1, FILE_);
	pb_put_uint(&w, 3, n * size);
	for (size_t i = 0; i < n; i++)
		pb_put_uint(&w, 4, size);
	pb_embed(&w, 1, from);
	assert_int_equal(0, pb_end(&w));
	cid_of_block(CODEC_DAG_PB, node.data, node.len, &cid);
	blocks_fake_add(&cid, node.data, node.len, BLOCKS_FAKE_HERE);
	buf_deinit(&node);
	return cid;
}

CONTENT_TEST(a_read_in_the_middle_of_a_large_file_fetches_only_its_blocks)
{
	struct cid large = add_large(100, 100000);
	uint8_t bytes[20];

	pin(f, &large, "large", 1700000000);
	memset(bytes, 49, 10);
	memset(bytes + 10, 50, 10);
	expect_bytes(f, look_up(f, CONTENT_ROOT, "large"), 4999990, 20, bytes, 20);
	assert_int_equal(2, blocks_fake_fetched());
}

static unsigned n_fetches_of_first_wait;

static int work_counted_read(struct content_task *t)
{
	const int r = work_read(t);

	if (r == CONTENT_WAIT && t->progress.reading && !n_fetches_of_first_wait)
		for (struct list *at = t->content->blocks.wanted.next;
		     at != &t->content->blocks.wanted; at = at->next)
			n_fetches_of_first_wait++;
	return r;
}

CONTENT_TEST(a_read_of_many_small_blocks_asks_for_them_together_and_for_each_once)
{
	static uint8_t bytes[250 * 100];
	struct cid large = add_large(250, 100);
	struct job j = { .size = sizeof(bytes) };

	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(i / 100);
	pin(f, &large, "large", 1700000000);
	j.task.node = look_up(f, CONTENT_ROOT, "large");
	begin(f, &j, work_counted_read);
	assert_int_equal(0, finish(&j));
	assert_int_equal(sizeof(bytes), j.bytes.len);
	assert_memory_equal(bytes, j.bytes.data, sizeof(bytes));
	assert_int_equal(250, blocks_fake_fetched());
	assert_in_range(n_fetches_of_first_wait, REMOTE_REQUESTS_MAX, 249);
	buf_deinit(&j.bytes);
}

CONTENT_TEST(each_entry_is_listed_once_with_a_name_that_finds_it)
{
	const struct cid first = add_file("first", BLOCKS_FAKE_HERE);
	const struct cid other = add_file("other", BLOCKS_FAKE_HERE);
	const struct link files[] = { { "b", first },
				      { "", first },
				      { "b", other },
				      { "", other },
				      { "_~0000000000000000~1", other } };
	const struct cid site = add_folder(files, ARRAY_LEN(files), BLOCKS_FAKE_HERE);
	uint64_t node;

	pin(f, &site, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	assert_string_equal("b _~0000000000000000~2 _~0000000000000000~1 ", list(f, node));
	expect_text(f, look_up(f, node, "b"), "first");
	expect_text(f, look_up(f, node, "_~0000000000000000~2"), "first");
	expect_text(f, look_up(f, node, "_~0000000000000000~1"), "other");
}

CONTENT_TEST(a_read_of_a_part_that_kubo_has_lost_fails)
{
	static uint8_t part[100000];
	struct job j = { .off = 150000, .size = 20 };
	struct cid lost, large;

	memset(part, 1, sizeof(part));
	cid_of_block(CODEC_RAW, part, sizeof(part), &lost);
	blocks_fake_add(&lost, NULL, 0, BLOCKS_FAKE_HERE);
	large = add_large(3, sizeof(part));
	pin(f, &large, "large", 1700000000);
	j.task.node = look_up(f, CONTENT_ROOT, "large");
	begin(f, &j, work_read);
	assert_int_equal(-EIO, finish(&j));
}

CONTENT_TEST(without_kubo_all_pins_are_listed_after_one_request)
{
	char name[16];

	blocks_fake_away(true);
	for (int i = 0; i < 50; i++) {
		struct cid cid;

		snprintf(name, sizeof(name), "pin %d", i);
		cid = add_file(name, BLOCKS_FAKE_HERE);
		pin(f, &cid, name, 1700000000);
	}
	assert_true(is_folder(f, "pin 3")); /* not known yet */
	assert_non_null(strstr(list(f, CONTENT_ROOT), "pin 49 "));
	assert_true(is_folder(f, "pin 49"));
	assert_int_equal(1, blocks_fake_calls());
}

CONTENT_TEST(a_program_that_walks_through_a_folder_does_not_wait_for_each_file)
{
	struct link files[40];
	char names[40][8];
	struct cid folder;
	uint64_t node;

	for (size_t i = 0; i < 40; i++) {
		snprintf(names[i], sizeof(names[i]), "%03zu", i);
		files[i] = (struct link){ names[i], add_file(names[i], BLOCKS_FAKE_ELSEWHERE), 10 };
	}
	folder = add_folder(files, 40, BLOCKS_FAKE_ELSEWHERE);
	pin(f, &folder, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	look_up(f, node, "010");
	look_up(f, node, "005");
	assert_int_equal(3, blocks_fake_fetched());
	look_up(f, node, "006");
	wait_for(blocks_fake_fetched, 35); /* 006 to 038, of which 010 is here */
	look_up(f, node, "007");
	assert_int_equal(35, blocks_fake_fetched());
}
