/* Content that nobody has. The fake ends no request by itself, so a task that waits for one hangs
 * the test. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>

#include "content/base.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/forward_clock.h"

#define MANY 1000
#define OTHER_THREAD 2
#define RM_THREAD 3

static int setup_with_moment(void **state)
{
	const int r = setup(state);

	assert_int_equal(0, timer_init(NULL, NULL));
	return r;
}
#define GUESS_TEST(name) TEST_OF(name, struct fix, f, setup_with_moment, teardown)

static struct cid add_raw(const char *text, enum blocks_fake_where where)
{
	struct cid cid;

	cid_of_block(CODEC_RAW, text, strlen(text), &cid);
	blocks_fake_add(&cid, text, strlen(text), where);
	return cid;
}

static void arrive(const struct cid *cid)
{
	blocks_fake_add(cid, NULL, 0, BLOCKS_FAKE_HERE);
	while (blocks_fake_waiting() > 0)
		sched_yield();
	forward_clock_ms += CONTENT_FAILED_MS + 1; /* a failure is no longer the answer */
}

static bool is_rm(struct content_task *t)
{
	return t->caller.thread == RM_THREAD;
}

/* The results are in the returned job, until the next call. */
static struct job *run(struct fix *f, int (*work)(struct content_task *t), struct job job)
{
	static struct job j;

	j = job;
	j.task.caller.removes_trees = is_rm;
	begin(f, &j, work);
	finish(&j);
	return &j;
}

static struct content_node stat_as(struct fix *f, pid_t thread, uint64_t folder, const char *name)
{
	const struct job *j =
	    run(f, work_lookup,
		(struct job){ .task = { .node = folder, .name = name, .caller.thread = thread } });

	assert_int_equal(0, j->result);
	return j->found;
}

static int work_open(struct content_task *t)
{
	const int r = work_open_file(t);

	return r == 0 ? work_close(t) : r;
}

static int open_file(struct fix *f, const struct content_node *file, int flags)
{
	return run(f, work_open,
		   (struct job){ .task = { .node = file->st.st_ino }, .open_flags = flags })
	    ->result;
}

/* Pins the folder "site" with the file "a". */
static uint64_t pin_site(struct fix *f, struct cid file, uint64_t stated_size)
{
	const struct link entry = { "a", file, stated_size };
	const struct cid site = add_folder(&entry, 1, BLOCKS_FAKE_HERE);

	pin(f, &site, "site", 1700000000);
	return look_up(f, CONTENT_ROOT, "site");
}

/* ---- names of the root ---- */

GUESS_TEST(a_raw_pin_that_nobody_has_is_a_file_and_can_be_removed)
{
	const struct cid lost = add_raw("lost", BLOCKS_FAKE_NOWHERE);
	struct content_node seen;

	pin(f, &lost, "lost", 1700000000);
	seen = stat_as(f, 0, CONTENT_ROOT, "lost");
	assert_true(S_ISREG(seen.st.st_mode) && seen.provisional);
	assert_true(seen.attr_timeout < CONTENT_TTL_SHORT_S &&
		    seen.name_timeout < CONTENT_TTL_SHORT_S);
	assert_int_equal(
	    0, run(f, work_remove, (struct job){ .task = { .node = CONTENT_ROOT, .name = "lost" } })
		   ->result);
	assert_string_equal("", list(f, CONTENT_ROOT));
	assert_int_equal(2, blocks_fake_calls());
}

GUESS_TEST(a_guessed_size_is_never_too_small_and_is_corrected_before_an_open)
{
	const struct cid late = add_raw("late", BLOCKS_FAKE_NOWHERE);
	struct content_node guessed, real;

	pin(f, &late, "late", 1700000000);
	guessed = stat_as(f, 0, CONTENT_ROOT, "late");
	assert_int_equal(KUBO_BLOCK_MAX, guessed.st.st_size);
	arrive(&late);
	assert_int_equal(-ESTALE, open_file(f, &guessed, O_RDONLY));
	real = stat_as(f, 0, CONTENT_ROOT, "late");
	assert_int_equal(guessed.st.st_ino, real.st.st_ino); /* cp compares them */
	assert_int_equal(4, real.st.st_size);
	assert_false(real.provisional);
	expect_text(f, real.st.st_ino, "late");
}

GUESS_TEST(a_file_that_nobody_has_cannot_be_opened_but_can_be_overwritten)
{
	const struct cid lost = add_raw("lost", BLOCKS_FAKE_NOWHERE);
	struct content_node seen;

	pin(f, &lost, "lost", 1700000000);
	blocks_fake_give_up();
	seen = stat_as(f, 0, CONTENT_ROOT, "lost");
	assert_int_equal(-ETIMEDOUT, open_file(f, &seen, O_RDONLY));
	assert_int_equal(-ETIMEDOUT, open_file(f, &seen, O_WRONLY | O_APPEND));
	assert_int_equal(0, open_file(f, &seen, O_WRONLY | O_TRUNC));
	expect_text(f, seen.st.st_ino, "");
	assert_false(stat_as(f, 0, CONTENT_ROOT, "lost").provisional);
}

GUESS_TEST(a_pin_that_proves_to_be_a_file_is_looked_up_again)
{
	const struct cid late = add_file("late", BLOCKS_FAKE_NOWHERE);
	struct content_node seen;

	pin(f, &late, "late", 1700000000);
	seen = stat_as(f, 0, CONTENT_ROOT, "late");
	assert_true(S_ISDIR(seen.st.st_mode));
	arrive(&late);
	assert_int_equal(
	    -ESTALE, run(f, work_list, (struct job){ .task = { .node = seen.st.st_ino } })->result);
	expect_text(f, look_up(f, CONTENT_ROOT, "late"), "late");
}

static int work_list_long(struct content_task *t)
{
	struct job *j = job_of(t);
	char name[NAME_MAX + 1];
	mode_t type;
	int r = j->open ? 0 : content_open_folder(t, O_RDONLY, &j->open);

	if (r == 0)
		r = content_list(t, j->open, j->off);
	for (; r == 0 && content_entry(j->open, j->off, name, &type);
	     j->off += r == 0 ? CONTENT_PAGE : 0)
		r = content_prefetch_page(t, j->open, j->off);
	return r == 0 ? work_close(t) : r;
}

/* Pins many CIDs that nobody has, and does what ls -l does. */
static void list_many(struct fix *f)
{
	struct store_txn *txn = store_fix_write(&f->store);
	char name[8];

	for (int i = 0; i < MANY; i++) {
		struct pin p;

		snprintf(name, sizeof(name), "%d", i);
		pin_init(&p);
		store_fix_pin(&p, 0, name);
		cid_of_block(CODEC_RAW, name, strlen(name), &p.cid);
		store_fix_set(txn, &p, 0);
	}
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(
	    0, run(f, work_list_long, (struct job){ .task = { .node = CONTENT_ROOT } })->result);
	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%d", i);
		assert_true(stat_as(f, 0, CONTENT_ROOT, name).provisional);
	}
}

GUESS_TEST(many_missing_pins_cost_few_requests_and_do_not_delay_other_names)
{
	const struct cid other = add_file("other", BLOCKS_FAKE_ELSEWHERE);

	list_many(f);
	assert_true(blocks_fake_calls() < MANY / 2);
	assert_true(blocks_fake_waiting() >= REMOTE_REQUESTS_MAX);
	pin(f, &other, "other", 1700000000);
	assert_int_equal(0, timer_init("files_moment=1h", NULL));
	assert_int_equal(5, stat_as(f, OTHER_THREAD, CONTENT_ROOT, "other").st.st_size);
}

GUESS_TEST(pins_are_listed_while_kubo_hangs)
{
	blocks_fake_hang(true);
	list_many(f);
	assert_int_equal(LOCAL_REQUESTS_MAX, blocks_fake_calls());
}

/* ---- sizes in a folder ---- */

GUESS_TEST(the_size_of_a_file_is_that_of_its_block_whatever_its_folder_states)
{
	const uint64_t site = pin_site(f, add_raw("hello", BLOCKS_FAKE_HERE), 1);
	const struct content_node seen = stat_as(f, 0, site, "a");

	assert_int_equal(5, seen.st.st_size);
	expect_text(f, seen.st.st_ino, "hello");
}

GUESS_TEST(a_raw_file_of_another_member_is_fetched_only_when_it_is_opened)
{
	const uint64_t site = pin_site(f, add_raw("hello", BLOCKS_FAKE_ELSEWHERE), 5);
	const struct content_node seen = stat_as(f, 0, site, "a");

	assert_int_equal(5, seen.st.st_size);
	assert_int_equal(0, blocks_fake_fetched());
	expect_text(f, seen.st.st_ino, "hello");
}

GUESS_TEST(after_a_size_that_was_too_small_one_open_fails)
{
	const struct cid file = add_raw("hello", BLOCKS_FAKE_ELSEWHERE);
	const uint64_t site = pin_site(f, file, 1);
	const struct content_node seen = stat_as(f, 0, site, "a");

	assert_int_equal(1, seen.st.st_size);
	arrive(&file);
	assert_int_equal(5, stat_as(f, OTHER_THREAD, site, "a").st.st_size);
	assert_int_equal(-EIO, open_file(f, &seen, O_RDONLY));
	expect_text(f, seen.st.st_ino, "hello");
}

/* ---- inside of folders ---- */

/* Does what rm -r does to an entry that is a folder, up to its rmdir. */
static void expect_empty_for_rm(struct fix *f, uint64_t folder, const char *name)
{
	const struct content_node seen = stat_as(f, RM_THREAD, folder, name);
	const struct job *j =
	    run(f, work_list,
		(struct job){ .task = { .node = seen.st.st_ino, .caller.thread = RM_THREAD } });

	assert_int_equal(0, j->result);
	assert_string_equal("", j->text);
}

static int remove_folder(struct fix *f, pid_t thread, uint64_t folder, const char *name)
{
	return run(f, work_remove,
		   (struct job){ .task = { .node = folder, .name = name, .caller.thread = thread },
				 .removal = CONTENT_REMOVE_FOLDER })
	    ->result;
}

GUESS_TEST(rm_r_removes_what_it_has_skipped_also_if_that_arrives_meanwhile)
{
	const struct cid late = add_file("late", BLOCKS_FAKE_NOWHERE);
	const uint64_t site = pin_site(f, late, 12);

	expect_empty_for_rm(f, site, "a");
	arrive(&late);
	assert_int_equal(0, remove_folder(f, RM_THREAD, site, "a"));
	assert_string_equal("", list(f, site));
}

GUESS_TEST(only_rm_r_takes_a_missing_folder_for_an_empty_one)
{
	const struct link entry = { "a", add_file("a", BLOCKS_FAKE_NOWHERE), 9 };
	const struct cid lost = add_folder(&entry, 1, BLOCKS_FAKE_NOWHERE);

	pin(f, &lost, "lost", 1700000000);
	expect_empty_for_rm(f, CONTENT_ROOT, "lost");
	blocks_fake_give_up();
	assert_int_equal(
	    -ETIMEDOUT,
	    run(f, work_list, (struct job){ .task.node = look_up(f, CONTENT_ROOT, "lost") })
		->result);
	assert_int_equal(-ETIMEDOUT, remove_folder(f, OTHER_THREAD, CONTENT_ROOT, "lost"));
	assert_int_equal(0, remove_folder(f, RM_THREAD, CONTENT_ROOT, "lost"));
}

GUESS_TEST(after_one_timeout_a_program_waits_only_a_moment_for_other_entries)
{
	const struct link entries[] = { { "b", add_file("b", BLOCKS_FAKE_NOWHERE), 9 },
					{ "a", add_file("a", BLOCKS_FAKE_NOWHERE), 9 } };
	const struct cid site = add_folder(entries, 2, BLOCKS_FAKE_HERE);
	struct job lookup = { .task.name = "a" };

	pin(f, &site, "site", 1700000000);
	lookup.task.node = look_up(f, CONTENT_ROOT, "site");
	blocks_fake_give_up();
	assert_int_equal(-ETIMEDOUT, run(f, work_lookup, lookup)->result);
	blocks_fake_hang(false);
	lookup.task.name = "b";
	assert_int_equal(-ETIMEDOUT, run(f, work_lookup, lookup)->result);
	assert_int_equal(1, blocks_fake_waiting());
}

/* ---- a version of another peer ---- */

static struct cid old_site;

static bool has_always_arrived(void *arg, const struct cid *cid)
{
	return true;
}

static int vector_of_old_site(void *arg, const char *name, const struct cid *cid,
			      struct version_vector *ret)
{
	return base_ops.vector(arg, name, &old_site, ret);
}

GUESS_TEST(a_write_to_an_unstored_file_goes_on_without_a_version_that_nobody_has)
{
	static struct overlay_base ops;
	const struct link entry = { "b", add_raw("b", BLOCKS_FAKE_HERE), 1 };
	const struct cid new_site = add_folder(&entry, 1, BLOCKS_FAKE_NOWHERE);
	struct job log = { .task = { .name = "log", .changes = true },
			   .mode = 0644,
			   .open_flags = O_WRONLY | O_APPEND };

	ops = base_ops;
	ops.has_arrived = has_always_arrived;
	ops.vector = vector_of_old_site;
	old_site = add_folder(NULL, 0, BLOCKS_FAKE_HERE);
	pin(f, &old_site, "site", 1700000000);
	pthread_mutex_lock(&f->content->lock);
	f->content->overlay.base = &ops;
	f->content->overlay.limits.quiet_ms = f->content->overlay.limits.busy_ms;
	pthread_mutex_unlock(&f->content->lock);
	log.task.node = look_up(f, CONTENT_ROOT, "site");
	log.open = run(f, work_create, log)->open;
	pin(f, &new_site, "site", 1700000001);
	forward_clock_ms += CONTENT_FAILED_MS;
	assert_int_equal(0, buf_str(&log.bytes, "line"));
	assert_int_equal(0, run(f, work_write, log)->result);
	while (blocks_fake_waiting() == 0) /* The write has asked for the new version. */
		sched_yield();
	assert_int_equal(0, run(f, work_close, log)->result);
	buf_deinit(&log.bytes);
}
