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
static uint64_t session;
static unsigned round_trips;

int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);

int __wrap_fdatasync(int fd)
{
	if (!sync_fails)
		return __real_fdatasync(fd);
	errno = EIO;
	return -1;
}

static uint64_t find_session(void *arg, bool proves)
{
	round_trips += proves;
	return session;
}

static int begin(void **state)
{
	session = 1;
	round_trips = 0;
	store_fix_setup(&fix);
	actors_init(&actors, fix.folder, "laptop", find_session, NULL);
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
	actors_init(&actors, fix.folder, "laptop", find_session, NULL);
}

static struct stamp take(enum actor_kind kind)
{
	const struct version_vector bases[] = { vector, vector };
	struct stamp stamp;

	assert_int_equal(0, actors_take(&actors, bases, kind == ACTOR_MERGE ? 2 : 1, 1, &stamp));
	assert_int_equal(kind, actor_kind(stamp.actor));
	return stamp;
}

/* Adds a version to the version vector, and returns its stamp. */
static struct stamp add_version(enum actor_kind kind)
{
	const struct stamp stamp = take(kind);

	if (kind == ACTOR_EDIT)
		assert_int_equal(0, actors_record(&actors, stamp, NULL));
	assert_int_equal(0, version_vector_see(&vector, stamp, "laptop"));
	return stamp;
}

static int64_t last_edit(const struct version_vector *version)
{
	uint64_t number = 0;
	const int r = actors_last_edit(&actors, version, &number);

	return r < 0 ? r : (int64_t)number;
}

ACTORS_TEST(no_actor_of_edits_or_merges_outlives_its_process_or_its_session)
{
	for (enum actor_kind kind = ACTOR_EDIT; kind <= ACTOR_MERGE; kind++) {
		const struct stamp first = add_version(kind);
		struct stamp second;

		assert_int_equal(first.actor, add_version(kind).actor);
		restart();
		second = add_version(kind);
		assert_int_not_equal(first.actor, second.actor);
		session++;
		assert_int_not_equal(second.actor, add_version(kind).actor);
	}
}

ACTORS_TEST(only_an_actor_that_continues_needs_a_round_trip)
{
	add_version(ACTOR_EDIT);
	assert_int_equal(0, round_trips);
	add_version(ACTOR_EDIT);
	assert_int_equal(1, round_trips);
	session++;
	add_version(ACTOR_EDIT);
	assert_int_equal(2, round_trips);
}

ACTORS_TEST(no_actor_continues_while_the_session_is_unknown)
{
	struct stamp first;

	session = 0;
	first = add_version(ACTOR_EDIT);
	assert_int_not_equal(first.actor, add_version(ACTOR_EDIT).actor);
}

ACTORS_TEST(a_stamp_is_taken_once_unless_it_is_given_back)
{
	const struct stamp first = add_version(ACTOR_EDIT), unused = take(ACTOR_EDIT);

	assert_int_equal(first.actor, unused.actor);
	assert_int_not_equal(first.actor, take(ACTOR_EDIT).actor);
	actors_give_back(&actors, &vector, unused);
	assert_true(stamp_equal(unused, take(ACTOR_EDIT)));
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

ACTORS_TEST(a_failed_sync_fails_the_version)
{
	struct err e = { 0 };

	sync_fails = true;
	assert_int_equal(-EIO, actors_record(&actors, take(ACTOR_EDIT), &e));
	assert_non_null(strstr(e.msg, "files/writers"));
}
