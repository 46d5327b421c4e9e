/*
 * The log of files/ on a disk that fails (io_faults.h). No change is lost without an error or a
 * report of damage.
 */
#include "tests/lib/unit.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "content/segments.h"
#include "tests/fault/io_faults.h"
#include "tests/lib/folder.h"

#define SEGMENT_BYTES 16384 /* The changes fill several segments. */
#define CHANGES 12
#define DATA_BYTES 3000

struct log {
	struct segments segments;
	struct redo redo;
	struct redo_damage damage;
	struct err error;
};

static void keep_lock(void *arg)
{
}

static void ignore_suspect(void *arg, uint64_t number)
{
}

static void ignore_discarded(void *arg, const struct inode *inode)
{
}

/* Opens and replays the log. The caller closes it even after an error. */
static int log_open(struct log *log, const char *folder)
{
	int r;

	*log =
	    (struct log){ .damage = { .suspect = ignore_suspect, .discarded = ignore_discarded } };
	segments_init(&log->segments, folder);
	log->segments.begin_wait = log->segments.end_wait = keep_lock;
	redo_init(&log->redo, &segments_disk, &log->segments, SEGMENT_BYTES);
	r = segments_open(&log->segments, true, &log->error);
	return r < 0 ? r : redo_replay(&log->redo, &log->damage, &log->error);
}

static void log_close(struct log *log)
{
	redo_deinit(&log->redo);
	segments_close(&log->segments);
}

/* Appends the change @i, which adds a name and some bytes. */
static void change(struct log *log, unsigned i)
{
	uint8_t data[DATA_BYTES];
	char name[16];

	memset(data, 'x', sizeof(data));
	snprintf(name, sizeof(name), "%u", i);
	redo_begin(&log->redo);
	redo_put_name(&log->redo, name, &(struct name_state){ .changed = 1 });
	redo_put_data(&log->redo, i + 1, 0, sizeof(data));
	assert_int_equal(0, redo_commit(&log->redo, data, sizeof(data)));
}

/* Leaves the log of a killed process, which has synced the first @synced changes. */
static void write_log(const char *folder, unsigned synced)
{
	struct log log;

	folder_empty(folder);
	assert_int_equal(0, log_open(&log, folder));
	for (unsigned i = 0; i < CHANGES; i++) {
		change(&log, i);
		if (i + 1 == synced)
			assert_int_equal(0, redo_sync(&log.redo));
	}
	assert_true(log.redo.n_segments > 1);
	log_close(&log);
}

static unsigned count_changes(const struct map *map)
{
	unsigned n = 0;

	map_each_of_kind (item, map, ITEM_NAME)
		n++;
	return n;
}

static void assert_log_is_complete(const char *folder)
{
	struct log log;

	assert_int_equal(0, log_open(&log, folder));
	assert_int_equal(CHANGES, count_changes(log.redo.map));
	log_close(&log);
}

/* A file that cannot even be opened reads as 32 MiB of zeros, which is slow to search. So most
 * rounds with lasting faults are left out. */
static bool next_round(struct io_round *round)
{
	bool more = io_faults_next(round);

	if (more && round->lasts && round->call % 10 != 0)
		more = io_faults_next(round);
	return more;
}

TEST_WITH(a_start_has_all_changes_or_fails_and_leaves_them_to_the_next_one, folder_make,
	  folder_remove)
{
	for (struct io_round round = { 0 }; next_round(&round);) {
		struct log log;
		int r;

		write_log(*state, CHANGES / 2);
		io_faults_begin(&round);
		r = log_open(&log, *state);
		io_faults_end(&round);
		if (r < 0)
			assert_true(round.has_hit && log.error.msg[0] != '\0');
		else
			assert_int_equal(CHANGES, count_changes(log.redo.map));
		log_close(&log);
		assert_log_is_complete(*state);
	}
}

TEST_WITH(the_names_with_unstored_changes_are_all_found_or_there_is_an_error, folder_make,
	  folder_remove)
{
	struct log log;

	write_log(*state, CHANGES);
	assert_int_equal(0, log_open(&log, *state));
	for (struct io_round round = { 0 }; next_round(&round);) {
		struct map *names = NULL;
		int r;

		io_faults_begin(&round);
		r = redo_read_names(&segments_disk, &log.segments, &names);
		io_faults_end(&round);
		assert_true(r < 0 ? round.has_hit : count_changes(names) == CHANGES);
		map_release(names);
	}
	log_close(&log);
}

TEST_WITH(a_bad_sector_at_the_end_of_the_log_is_not_taken_for_a_power_failure, folder_make,
	  folder_remove)
{
	static const char *const files[] = { "files/log/00000002.records",
					     "files/log/00000002.data" };

	for (size_t i = 0; i < 2; i++) {
		struct log log;
		int r;

		write_log(*state, 1);
		io_faults_bad_sector(path_in(*state, files[i]).s, 0);
		r = log_open(&log, *state);
		io_faults_bad_sector(NULL, 0);
		log_close(&log);
		assert_int_equal(-EIO, r);
		assert_non_null(strstr(log.error.msg, files[i]));
		assert_log_is_complete(*state);
	}
}

TEST_WITH(a_bad_sector_before_the_end_is_damage_and_its_file_is_kept, folder_make, folder_remove)
{
	const struct path file = path_in(*state, "files/log/00000001.records");
	struct stat original, kept;
	struct log log;
	int r;

	write_log(*state, CHANGES);
	assert_int_equal(0, stat(file.s, &original));
	io_faults_bad_sector(file.s, 0);
	r = log_open(&log, *state);
	io_faults_bad_sector(NULL, 0);
	assert_int_equal(0, r);
	assert_true(log.damage.found);
	assert_in_range(count_changes(log.redo.map), 1, CHANGES - 1);
	log_close(&log);
	assert_int_equal(0, stat(path_in(*state, SEGMENTS_DAMAGED "/00000001.records").s, &kept));
	assert_int_equal(original.st_size, kept.st_size);
}

/* The kernel does not try again by itself, and reports no error to the next process. */
TEST_WITH(a_failed_sync_stays_failed_and_the_unsynced_bytes_are_written_again, folder_make,
	  folder_remove)
{
	struct log log;

	assert_int_equal(0, log_open(&log, *state));
	change(&log, 0);
	assert_int_equal(0, redo_sync(&log.redo));
	change(&log, 1);
	io_faults_written();
	io_faults_fail_sync();
	assert_int_equal(-EIO, redo_sync(&log.redo));
	assert_in_range(io_faults_written(), DATA_BYTES + 1, 2 * DATA_BYTES - 1);
	assert_int_equal(-EIO, redo_sync(&log.redo));
	log_close(&log);
}

TEST_WITH(a_sync_without_a_free_descriptor_can_be_repeated, folder_make, folder_remove)
{
	struct rlimit limit, none;
	struct log log;
	int r;

	assert_int_equal(0, log_open(&log, *state));
	change(&log, 0);
	assert_int_equal(0, getrlimit(RLIMIT_NOFILE, &limit));
	none = (struct rlimit){ .rlim_cur = 0, .rlim_max = limit.rlim_max };
	assert_int_equal(0, setrlimit(RLIMIT_NOFILE, &none));
	r = redo_sync(&log.redo);
	assert_int_equal(0, setrlimit(RLIMIT_NOFILE, &limit));
	assert_int_equal(-EMFILE, r);
	assert_true(log.redo.synced < log.redo.changed);
	assert_true(log.segments.has_new_names);

	assert_int_equal(0, redo_sync(&log.redo));
	assert_true(log.redo.synced >= log.redo.changed);
	log_close(&log);
}

TEST_WITH(a_failed_close_of_a_full_segment_fails_the_next_sync, folder_make, folder_remove)
{
	struct io_round round = { 0 };
	struct log log;
	unsigned i = 0;

	assert_int_equal(0, log_open(&log, *state));
	while (i * DATA_BYTES < SEGMENT_BYTES)
		change(&log, i++);
	io_faults_begin(&round);
	change(&log, i); /* Its first call closes a file of the first segment. */
	io_faults_end(&round);
	assert_int_equal(-EIO, redo_sync(&log.redo));
	log_close(&log);
}
