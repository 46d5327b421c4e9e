/* Tests which actors a peer continues, and the file in which it keeps its last edits. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "content/actors.h"
#include "tests/lib/store_fixture.h"
#include "util/path.h"

static struct store_fix fix;
static struct actors actors;
static struct version_vector vector;
static bool sync_fails;

int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);

int __wrap_fdatasync(int fd)
{
	if (!sync_fails)
		return __real_fdatasync(fd);
	errno = EIO;
	return -1;
}

static int begin(void **state)
{
	store_fix_setup(&fix);
	actors_init(&actors, fix.folder, "laptop");
	return 0;
}

static int end(void **state)
{
	sync_fails = false;
	version_vector_deinit(&vector);
	actors_deinit(&actors);
	store_fix_teardown(&fix);
	return 0;
}

#define ACTORS_TEST(name) TEST_WITH(name, begin, end)

static void restart(void)
{
	actors_deinit(&actors);
	actors_init(&actors, fix.folder, "laptop");
}

/* Adds a version to the version vector, and returns its stamp. */
static struct stamp add_version(enum actor_kind kind)
{
	const struct seen_actor *seen;
	struct stamp stamp;

	assert_int_equal(0, version_vector_next_stamp(&vector, kind, 1, &actors.own, &stamp));
	seen = version_vector_find(&vector, stamp.actor);
	assert_int_equal(0, actors_record(&actors, stamp, seen ? seen->last.number : 0, NULL));
	assert_int_equal(0, version_vector_see(&vector, stamp, "laptop"));
	return stamp;
}

static int64_t last_edit(const struct version_vector *version)
{
	uint64_t number = 0;
	const int r = actors_last_edit(&actors, version, &number);

	return r < 0 ? r : (int64_t)number;
}

ACTORS_TEST(no_actor_of_edits_or_merges_outlives_its_process)
{
	for (enum actor_kind kind = ACTOR_EDIT; kind <= ACTOR_MERGE; kind++) {
		const struct stamp first = add_version(kind), second = add_version(kind);

		assert_int_equal(first.actor, second.actor);
		restart();
		assert_int_equal(-EBUSY, actors_record(&actors, (struct stamp){ 99, first.actor },
						       second.number, NULL));
		assert_int_not_equal(first.actor, add_version(kind).actor);
	}
}

ACTORS_TEST(a_number_is_continued_once_and_an_actor_with_the_same_slot_ends_the_first)
{
	const struct stamp first = add_version(ACTOR_EDIT);
	const struct stamp rival = { 9, first.actor ^ (uint64_t)1 << 40 };

	add_version(ACTOR_EDIT);
	assert_int_equal(
	    -EBUSY, actors_record(&actors, (struct stamp){ 7, first.actor }, first.number, NULL));
	assert_int_equal(0, actors_record(&actors, rival, 0, NULL));
	assert_int_not_equal(first.actor, add_version(ACTOR_EDIT).actor);
}

ACTORS_TEST(after_restarts_a_peer_still_knows_which_version_has_its_last_edit)
{
	struct version_vector other = { .n_seen = 0 };
	struct stamp first, last;

	assert_int_equal(0, version_vector_see(&vector, (struct stamp){ 1, 4 }, "server"));
	assert_int_equal(0, last_edit(&vector));
	assert_false(path_has(fix.folder, "files")); /* a peer that only reads has no such folder */
	first = add_version(ACTOR_EDIT);
	assert_int_equal(0, version_vector_copy(&other, &vector));
	assert_int_equal(0, version_vector_see(&other, (struct stamp){ 50, 4 }, "server"));
	restart();
	last = add_version(ACTOR_EDIT);
	restart();
	assert_int_equal(first.number, last_edit(&other));
	assert_int_equal(last.number, last_edit(&vector));
	version_vector_deinit(&other);
}

ACTORS_TEST(an_unreadable_file_does_not_count_as_empty)
{
	const struct path path = path_in(fix.folder, "files/writers");

	add_version(ACTOR_EDIT);
	close(actors.fd);
	actors.fd = open(path.s, O_WRONLY | O_CLOEXEC); /* so that reads fail */
	assert_int_equal(-EBADF, last_edit(&vector));

	restart();
	assert_int_equal(0, unlink(path.s));
	assert_int_equal(0, path_mkdirs(path.s, 0700, NULL)); /* so that opens fail */
	assert_int_equal(-EISDIR, last_edit(&vector));
	assert_int_equal(0, rmdir(path.s));
	assert_int_equal(0, last_edit(&vector));
}

ACTORS_TEST(a_failed_sync_fails_the_version_and_its_retry_keeps_the_actor)
{
	const struct stamp first = add_version(ACTOR_EDIT);
	struct err e = { 0 };

	sync_fails = true;
	assert_int_equal(
	    -EIO, actors_record(&actors, (struct stamp){ 7, first.actor }, first.number, &e));
	assert_non_null(strstr(e.msg, "files/writers"));
	sync_fails = false;
	assert_int_equal(first.actor, add_version(ACTOR_EDIT).actor);
}
