/* The space that a peer announces, and its garbage collections, with a repository on a disk. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>

#include "tests/lib/folder.h"
#include "tests/lib/problems.h"
#include "tests/unit/tracker/tracker_fixture.h"
#include "tracker/kubo.h"
#include "tracker/space.h"

#define MB UINT64_C(1000000)
#define DISK_SIZE (1000 * MB)
#define FLATFS                                                                                     \
	"{\"mounts\":[{\"mountpoint\":\"/blocks\",\"path\":\"blocks\"},"                           \
	"{\"mountpoint\":\"/\",\"path\":\"datastore\"}]}"

/* The repository of the fake Kubo. Only the folder @content in it is on the small disk. */
static struct {
	void *folder;
	int lock_fd;
	const char *content;
	uint64_t disk_free;
} repository;

int __real_statvfs64(const char *path, struct statvfs *ret);
int __wrap_statvfs64(const char *path, struct statvfs *ret);

int __wrap_statvfs64(const char *path, struct statvfs *ret)
{
	if (!strstr(path, repository.content))
		return __real_statvfs64(path, ret);
	*ret = (struct statvfs){ .f_frsize = 1,
				 .f_blocks = DISK_SIZE,
				 .f_bavail = repository.disk_free };
	return 0;
}

static int setup(void **state)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	struct fix *f;

	assert_int_equal(0, folder_make(&repository.folder));
	folder_put(repository.folder, "config",
		   "{\"Identity\":{\"PeerID\":\"" KUBO_FAKE_ID_TEXT "\"}}");
	folder_put(repository.folder, "datastore_spec", FLATFS);
	repository.lock_fd =
	    open(path_in(repository.folder, "repo.lock").s, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	assert_int_equal(0, fcntl(repository.lock_fd, F_OFD_SETLK, &lock));
	repository.content = "blocks";
	repository.disk_free = 500 * MB;
	fix_setup(state);
	f = *state;
	kubo_fake_repository(f->kubo, repository.folder);
	return 0;
}

static int teardown(void **state)
{
	fix_teardown(state);
	close(repository.lock_fd);
	return folder_remove(&repository.folder);
}

static void guard_repository(void)
{
	folder_put(repository.folder, "created-by-pinfs", "");
}

static bool has_problem(struct fix *f, const char *text)
{
	struct problems problems = { .n = 0 };

	tracker_problems(f->t, &problems);
	return lines_have(&problems, text);
}

static struct tracker_room room_of(struct fix *f)
{
	struct tracker_room room;

	tracker_room_state(f->t, &room);
	return room;
}

static unsigned n_collections(struct fix *f)
{
	return kubo_fake_calls(f->kubo, KUBO_FAKE_GC);
}

/* ---- the announced space ---- */

/* Returns the free space that the peer announces for a repository of 10 MB with this @limit. */
static uint64_t announced(struct fix *f, uint64_t limit)
{
	struct tracker_kubo kubo;

	kubo_fake_size(f->kubo, 10 * MB, limit);
	if (f->t)
		fix_close(f);
	f->closed = false;
	fix_run(f);
	tracker_kubo(f->t, &kubo);
	return tracker_kubo_usable_max(&kubo) - kubo.repo.repo_size;
}

TEST_WITH(a_peer_announces_at_most_its_disk_and_a_reserve_only_in_its_own_repository, setup,
	  teardown)
{
	struct fix *f = *state;

	assert_int_equal(90 * MB, announced(f, 100 * MB));
	assert_int_equal(500 * MB, announced(f, 10000 * MB));
	assert_int_equal(500 * MB, announced(f, KUBO_NO_LIMIT));
	guard_repository();
	assert_int_equal(300 * MB, announced(f, 10000 * MB));
}

static void assert_df(struct fix *f, uint64_t expected_used, uint64_t expected_free)
{
	uint64_t used, free_bytes;

	assert_true(tracker_kubo_space(f->t, &used, &free_bytes));
	assert_int_equal(expected_used, used);
	assert_int_equal(expected_free, free_bytes);
}

TEST_WITH(df_never_shows_more_than_the_disk_has, setup, teardown)
{
	struct fix *f = *state;

	announced(f, 100 * MB);
	assert_df(f, 10 * MB, 90 * MB);
	repository.disk_free = 40 * MB;
	assert_df(f, 10 * MB, 40 * MB);
	repository.disk_free = DISK_SIZE - MB;
	announced(f, KUBO_NO_LIMIT);
	assert_df(f, MB, DISK_SIZE - MB);
	repository.disk_free = 500 * MB;
	guard_repository();
	announced(f, 10000 * MB);
	assert_df(f, 10 * MB, 300 * MB);
	announced(f, 5 * MB);
	assert_df(f, 10 * MB, 0);
}

static uint64_t limit_for(struct fix *f, uint64_t setting)
{
	struct tracker_kubo kubo;

	announced(f, setting);
	tracker_kubo(f->t, &kubo);
	return kubo.repo.storage_max;
}

TEST_WITH(the_limit_follows_the_disk_only_while_kubo_has_the_noted_number, setup, teardown)
{
	struct fix *f = *state;

	guard_repository();
	assert_int_equal(5 * MB, limit_for(f, 5 * MB));
	assert_true(has_problem(f, "pinfs-kubo limit auto"));
	folder_put(repository.folder, "limit-by-pinfs", "5000000\n");
	assert_int_equal(408 * MB, limit_for(f, 5 * MB));
	assert_int_equal(20 * MB, limit_for(f, 20 * MB));
}

TEST_WITH(the_disk_of_the_datastore_with_the_blocks_counts, setup, teardown)
{
	static const char *const specs[] = {
		"{\"path\":\"large\",\"type\":\"pebbleds\"}",
		"{\"mounts\":[{\"mountpoint\":\"/\",\"path\":\"large\"}]}",
		("{\"mounts\":[{\"mountpoint\":\"/\",\"path\":\"datastore\"},"
		 "{\"mountpoint\":\"/blocks\",\"path\":\"/mnt/large\"}]}"),
	};

	repository.content = "large";
	for (size_t i = 0; i < ARRAY_LEN(specs); i++) {
		folder_put(repository.folder, "datastore_spec", specs[i]);
		assert_int_equal(500 * MB, announced(*state, 10000 * MB));
	}
}

TEST_WITH(a_peer_that_cannot_measure_the_disk_announces_the_limit_of_kubo, setup, teardown)
{
	struct fix *f = *state;

	kubo_fake_repository(f->kubo, "/in/a/container");
	assert_int_equal(9990 * MB, announced(f, 10000 * MB));
	kubo_fake_repository(f->kubo, repository.folder);
	repository.content = "datastore";
	folder_put(repository.folder, "datastore_spec",
		   "{\"mounts\":[{\"mountpoint\":\"/blocks\",\"bucket\":\"s3\"},"
		   "{\"mountpoint\":\"/\",\"path\":\"datastore\"}]}");
	assert_int_equal(9990 * MB, announced(f, 10000 * MB));
}

TEST_WITH(the_space_is_announced_only_when_kubo_has_reported_its_path, setup, teardown)
{
	struct fix *f = *state;

	kubo_fake_hold(f->kubo, KUBO_FAKE_PATH, true);
	fix_start(f);
	while (kubo_fake_calls(f->kubo, KUBO_FAKE_PATH) == 0)
		fix_step(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_PATH, false);
	fix_settle(f, 0);
	assert_int_equal(1, f->repos);
}

TEST_WITH(a_full_disk_of_another_repository_changes_only_the_announcement, setup, teardown)
{
	struct fix *f = *state;
	struct problems problems = { .n = 0 };

	repository.disk_free = MB;
	assert_int_equal(MB, announced(f, 10000 * MB));
	assert_int_equal(STATUS_PINNED, fix_status(f, fix_pinned(f, 1)).status);
	assert_int_equal(0, tracker_room_ask(f->t, 100 * MB, NULL));
	fix_after(f, 100);
	assert_int_equal(0, n_collections(f));
	tracker_problems(f->t, &problems);
	assert_int_equal(0, problems.n);
}

/* ---- collections that Kubo does not finish ---- */

/* Starts the tracker with so little room that a collection is urgent. It begins at the next tick.
 */
static void start_nearly_full(struct fix *f)
{
	guard_repository();
	kubo_fake_size(f->kubo, 99 * MB, 100 * MB);
	fix_run(f);
}

static void bring_kubo_back(struct fix *f)
{
	fix_settle(f, 0);
	kubo_fake_away(f->kubo, false);
	fix_probe(f, 0);
	fix_after(f, 1);
}

TEST_WITH(a_collection_during_which_kubo_ends_is_repeated_when_kubo_is_back, setup, teardown)
{
	struct fix *f = *state;

	start_nearly_full(f);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	fix_pass(f, 1);
	fix_settle(f, 1);
	fix_pass(f, 60);
	fix_settle(f, 1);
	kubo_fake_away(f->kubo, true);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, false);
	fix_settle(f, 0);
	assert_true(has_problem(f, "Kubo has ended meanwhile"));
	assert_int_equal(0, room_of(f).n_collections);
	assert_true(room_of(f).has_garbage);

	bring_kubo_back(f);
	assert_int_equal(2, n_collections(f));
	assert_int_equal(1, room_of(f).n_collections);
	assert_false(has_problem(f, "Kubo has ended meanwhile"));
	fix_after(f, 100000);
	assert_int_equal(2, n_collections(f));
}

TEST_WITH(a_collection_that_does_not_reach_kubo_stays_due_and_has_not_failed, setup, teardown)
{
	struct fix *f = *state;

	start_nearly_full(f);
	kubo_fake_away(f->kubo, true);
	fix_after(f, 1);
	assert_false(has_problem(f, "collection has failed"));
	assert_int_equal(0, room_of(f).n_collections);
	bring_kubo_back(f);
	assert_int_equal(1, room_of(f).n_collections);
}

TEST_WITH(requests_for_collections_while_kubo_is_down_cause_no_pause, setup, teardown)
{
	struct fix *f = *state;

	start_nearly_full(f);
	kubo_fake_away(f->kubo, true);
	fix_probe(f, 0);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(0, tracker_gc(f->t, NULL, NULL));
		fix_settle(f, 0);
	}
	bring_kubo_back(f);
	assert_int_equal(1, room_of(f).n_collections);
}

TEST_WITH(if_kubo_ends_in_each_collection_they_pause_and_nobody_waits_for_them, setup, teardown)
{
	struct fix *f = *state;

	repository.disk_free = 50 * MB;
	start_nearly_full(f);
	kubo_fake_fail(f->kubo, KUBO_FAKE_GC, -ECONNRESET, "EOF");
	for (int second = 0; second < 30; second++) {
		tracker_expect_room(f->t, false, true); /* This ends the usual rest. */
		fix_after(f, 1);
	}
	assert_int_equal(2, n_collections(f));
	assert_true(has_problem(f, "Kubo has ended meanwhile"));
	/* No version ends for space that no collection would free. */
	assert_true(room_of(f).is_postponed);
	assert_false(room_of(f).is_guarded);
	assert_int_equal(0, room_of(f).n_collections);
	fix_probe(f, 0); /* Users wait while the size of the repository is old. */
	assert_int_equal(-ENOSPC, tracker_room_ask(f->t, MB, NULL));
	assert_int_equal(-ENOSPC, tracker_room_pass(f->t, MB, NULL));

	kubo_fake_fail(f->kubo, KUBO_FAKE_GC, 0, NULL);
	fix_after(f, 60);
	assert_int_equal(1, room_of(f).n_collections);
}
