/* The archive of tests/stores/archive1, which every release must read. */
#include "tests/lib/unit.h"

#include "tests/lib/folder.h"
#include "tests/unit/archive/archive_fixture.h"

#define INCOMPLETE "2027-01-01T04-02-34Z.incomplete.car"
#define SAMPLE_BYTES_MAX 100000

static void copy_files(const char *from, const char *to)
{
	const struct file_list files = fixture_list(from, ".car");
	struct buf bytes = BUF_INIT(0);

	for (unsigned i = 0; i < files.n; i++) {
		assert_int_equal(
		    0, path_read(path_in(from, files.names[i]).s, SAMPLE_BYTES_MAX, &bytes, NULL));
		fixture_write(path_in(to, files.names[i]).s, bytes.data, bytes.len);
		buf_deinit(&bytes);
	}
}

/* Copies the archive, and makes its newest dump the pinset. */
static void load_sample(struct fixture *f)
{
	const struct path sample = path_in(getenv("PINFS_VECTORS"), "../stores/archive1");

	assert_int_equal(0, mkdir(f->packs.s, 0700));
	copy_files(path_in(sample.s, "archive").s, f->folder.s);
	copy_files(path_in(sample.s, "archive/packs").s, f->packs.s);
	assert_int_equal(
	    0, path_read(path_in(sample.s, "export.json").s, SAMPLE_BYTES_MAX, &f->dump, NULL));
}

static void assert_as_recorded(struct fixture *f)
{
	assert_run(f, ARCHIVE_CHECK, 0);
	assert_counter(f, ARCHIVE_PINS_DONE, 29);
	assert_true(fixture_dump_is(f, &f->dump));
	assert_run_at(f, ARCHIVE_CHECK, path_in(f->folder.s, INCOMPLETE).s, -EIO);
	assert_counter(f, ARCHIVE_PINS_MISSING, 1);
	assert_true(fixture_result_has(f, "missing", "nowhere"));
}

ARCHIVE_TEST(an_archive_of_the_format_1_passes_the_check_also_after_a_prune)
{
	load_sample(f);
	assert_as_recorded(f);
	assert_run(f, ARCHIVE_PRUNE, 0);
	assert_int_equal(2, fixture_list(f->packs.s, "").n);
	assert_as_recorded(f);
}

ARCHIVE_TEST(a_save_of_the_same_pins_adds_only_its_info_to_an_archive_of_the_format_1)
{
	load_sample(f);
	fixture_save(f);
	assert_in_range(archive_job_counter(f->job, ARCHIVE_BYTES_DONE), 1, 150);
	assert_as_recorded(f);
}
