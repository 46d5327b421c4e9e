#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/lib/content_fixture.h"
#include "util/clock.h"

static void make_folder(struct job *j, uint64_t parent, const char *name)
{
	*j = (struct job){ .task = { .node = parent, .name = name, .changes = true },
			   .mode = S_IFDIR | 0700 };
}

CONTENT_TEST(folders_that_are_changed_at_the_same_time_keep_their_entries)
{
	struct cid file = add_file("text", BLOCKS_FAKE_HERE);
	struct link in_a = { "old a", file, 4 }, in_b = { "old b", file, 4 };
	struct link both[] = { { "a", add_folder(&in_a, 1, BLOCKS_FAKE_HERE), 60 },
			       { "b", add_folder(&in_b, 1, BLOCKS_FAKE_HERE), 60 } };
	struct cid site = add_folder(both, 2, BLOCKS_FAKE_HERE);
	struct job in[3];
	uint64_t top, a, b;

	pin(f, &site, "site", 1700000000);
	top = look_up(f, CONTENT_ROOT, "site");
	a = look_up(f, top, "a");
	b = look_up(f, top, "b");
	fill_cache(f);
	blocks_fake_add(&site, NULL, 0, BLOCKS_FAKE_NOWHERE);
	make_folder(&in[0], a, "new a");
	make_folder(&in[1], b, "new b");
	make_folder(&in[2], CONTENT_ROOT, "other");
	for (int i = 0; i < 3; i++)
		begin(f, &in[i], work_make);
	assert_int_equal(0, finish(&in[2])); /* now the others wait */
	blocks_fake_add(&site, NULL, 0, BLOCKS_FAKE_HERE);
	assert_int_equal(0, finish(&in[0]));
	assert_int_equal(0, finish(&in[1]));
	assert_non_null(strstr(list(f, a), "old a "));
	assert_non_null(strstr(list(f, b), "old b "));
	assert_null(strstr(list(f, b), "a "));
}

static bool has_copies(struct fix *f)
{
	struct buf names = BUF_INIT(0);
	bool found;

	assert_int_equal(0, content_progress(f->content, &names));
	found = names.len > 0;
	buf_deinit(&names);
	return found;
}

CONTENT_TEST(a_folder_does_not_change_before_a_program_that_opens_a_file_writes_there)
{
	struct link file = { "text", add_file("text", BLOCKS_FAKE_HERE), 9 };
	struct cid site = add_folder(&file, 1, BLOCKS_FAKE_HERE);
	struct job writer = { .task = { .changes = true }, .open_flags = O_RDWR };

	pin(f, &site, "site", 1700000000);
	writer.task.node = look_up(f, look_up(f, CONTENT_ROOT, "site"), "text");
	begin(f, &writer, work_open_file);
	assert_int_equal(0, finish(&writer));
	assert_false(has_copies(f));
	assert_int_equal(0, buf_str(&writer.bytes, "new"));
	begin(f, &writer, work_write);
	assert_int_equal(0, finish(&writer));
	assert_true(has_copies(f));
	expect_text(f, writer.task.node, "newt");
	buf_deinit(&writer.bytes);
}

CONTENT_TEST(a_symbolic_link_gets_a_second_name)
{
	struct job link = { .task = { .node = CONTENT_ROOT, .name = "a", .changes = true },
			    .mode = S_IFLNK | 0777 };
	struct job second = { .task = { .node = CONTENT_ROOT, .name = "b", .changes = true } };
	struct job target = { 0 };

	assert_int_equal(0, buf_str(&link.bytes, "=target"));
	assert_int_equal(0, buf_terminate(&link.bytes));
	link.link_target = (const char *)link.bytes.data;
	begin(f, &link, work_make);
	assert_int_equal(0, finish(&link));
	second.link_source = look_up(f, CONTENT_ROOT, "a");
	begin(f, &second, work_link);
	assert_int_equal(0, finish(&second));
	target.task.node = look_up(f, CONTENT_ROOT, "b");
	begin(f, &target, work_readlink);
	assert_int_equal(0, finish(&target));
	assert_int_equal(strlen("=target"), target.bytes.len);
	assert_memory_equal("=target", target.bytes.data, target.bytes.len);
	buf_deinit(&link.bytes);
	buf_deinit(&target.bytes);
}

CONTENT_TEST(a_file_that_nobody_has_read_gets_a_second_name_in_the_root)
{
	struct job second = { .task = { .node = CONTENT_ROOT, .name = "b", .changes = true } };
	struct link file = { .name = "a", .size = 4 };
	struct cid site;

	cid_of_block(CODEC_RAW, "text", 4, &file.cid);
	blocks_fake_add(&file.cid, "text", 4, BLOCKS_FAKE_ELSEWHERE);
	site = add_folder(&file, 1, BLOCKS_FAKE_HERE);
	pin(f, &site, "site", 1700000000);
	second.link_source = look_up(f, look_up(f, CONTENT_ROOT, "site"), "a");
	begin(f, &second, work_link);
	assert_int_equal(0, finish(&second));
	assert_int_equal(4, second.found.st.st_size);
}

static atomic_uint publishers_at_rest;

int __real_uv_cond_timedwait(uv_cond_t *cond, uv_mutex_t *mutex, uint64_t timeout_ns);
int __wrap_uv_cond_timedwait(uv_cond_t *cond, uv_mutex_t *mutex, uint64_t timeout_ns);

int __wrap_uv_cond_timedwait(uv_cond_t *cond, uv_mutex_t *mutex, uint64_t timeout_ns)
{
	char name[16] = "";
	const bool rests = timeout_ns > 60 * NS_PER_S &&
			   pthread_getname_np(pthread_self(), name, sizeof(name)) == 0 &&
			   strcmp(name, "publisher") == 0;
	int r;

	atomic_fetch_add(&publishers_at_rest, rests);
	r = __real_uv_cond_timedwait(cond, mutex, timeout_ns);
	atomic_fetch_sub(&publishers_at_rest, rests);
	return r;
}

CONTENT_TEST(after_a_change_that_failed_the_name_is_soon_as_the_pinset_says)
{
	struct link file = { "text", add_file("text", BLOCKS_FAKE_HERE), 9 };
	struct cid site = add_folder(&file, 1, BLOCKS_FAKE_HERE);
	struct job removal = { .task = { .node = CONTENT_ROOT, .name = "site", .changes = true },
			       .removal = CONTENT_REMOVE_FOLDER };
	struct job refused;

	pin(f, &site, "site", 1700000000);
	make_folder(&refused, CONTENT_ROOT, "latin-1 \xe4"); /* it starts the publisher */
	begin(f, &refused, work_make);
	assert_int_equal(-EILSEQ, finish(&refused));
	while (atomic_load(&publishers_at_rest) < PUBLISHERS)
		sched_yield();
	begin(f, &removal, work_remove);
	assert_int_equal(-ENOTEMPTY, finish(&removal));
	while (has_copies(f))
		sched_yield();
}

/* Waits as sync(1) does. */
static void name_sync(struct content_task *t, char *out, size_t cap)
{
	snprintf(out, cap, "sync");
}

static int work_sync(struct content_task *t)
{
	struct job *j = job_of(t);
	int r;

	t->caller.get_program = name_sync;
	r = j->open ? 0 : content_open_folder(t, O_RDONLY, &j->open);
	if (r == 0)
		r = content_fsync(t, j->open);
	if (r != CONTENT_WAIT && j->open) {
		work_close(t);
		j->open = NULL;
	}
	return r;
}

static void wait_for_two(void *arg)
{
	while (blocks_fake_adds() < 2)
		sched_yield();
}

CONTENT_TEST(a_name_is_stored_while_another_one_is_being_sent)
{
	struct job made[2], sync = { .task.node = CONTENT_ROOT };

	make_folder(&made[0], CONTENT_ROOT, "large");
	make_folder(&made[1], CONTENT_ROOT, "note");
	for (int i = 0; i < 2; i++) {
		begin(f, &made[i], work_make);
		assert_int_equal(0, finish(&made[i]));
	}
	blocks_fake_during_add(wait_for_two, NULL);
	begin(f, &sync, work_sync);
	assert_int_equal(0, finish(&sync));
}

static void wait_for_others(void *arg)
{
	while (blocks_fake_adds() == 1 && atomic_load(&publishers_at_rest) < PUBLISHERS - 1)
		sched_yield();
	while (blocks_fake_adds() == 2)
		sched_yield();
}

static int make_name(struct fix *f, const char *name)
{
	struct job made;

	make_folder(&made, CONTENT_ROOT, name);
	begin(f, &made, work_make);
	return finish(&made);
}

/* While one publisher looks after the first name. */
static int make_second(void *arg, const struct cid *cid, struct err *e)
{
	if (blocks_fake_adds() == 1)
		make_name(arg, "second");
	return 1;
}

CONTENT_TEST(a_change_is_stored_soon_while_another_name_is_being_sent)
{
	f->content->cluster.is_safe = make_second;
	f->content->cluster.arg = f;
	blocks_fake_during_add(wait_for_others, NULL);
	assert_int_equal(0, make_name(f, "first"));
	while (blocks_fake_adds() < 2)
		sched_yield();
	assert_int_equal(0, make_name(f, "third"));
	while (blocks_fake_adds() < 3)
		sched_yield();
}

static int work_forget(struct content_task *t)
{
	struct job *j = job_of(t);

	content_forget(t->content, t->node, 1);
	return content_attr(t, &j->found);
}

CONTENT_TEST(a_file_that_was_only_read_is_forgotten_while_a_program_writes_beside_it)
{
	struct link files[] = { { "log", add_file("log", BLOCKS_FAKE_HERE), 9 },
				{ "read", add_file("read", BLOCKS_FAKE_HERE), 9 } };
	struct cid site = add_folder(files, 2, BLOCKS_FAKE_HERE);
	struct job writer = { .task = { .changes = true }, .open_flags = O_WRONLY }, forget = { 0 };
	uint64_t node;

	pin(f, &site, "site", 1700000000);
	node = look_up(f, CONTENT_ROOT, "site");
	writer.task.node = look_up(f, node, "log");
	begin(f, &writer, work_open_file);
	assert_int_equal(0, finish(&writer));
	forget.task.node = look_up(f, node, "read");
	expect_text(f, forget.task.node, "read");
	begin(f, &forget, work_forget);
	assert_int_equal(-ESTALE, finish(&forget));
}

/* ---- a full disk ---- */

static atomic_bool disk_is_full;

/* In place of the system call. */
ssize_t pwrite(int fd, const void *p, size_t n, off_t at)
{
	if (!atomic_load(&disk_is_full))
		return syscall(SYS_pwrite64, fd, p, n, at);
	errno = ENOSPC;
	return -1;
}

static void write_at(struct fix *f, struct job *j, uint64_t off, int result)
{
	j->off = off;
	buf_reset(&j->bytes);
	assert_int_equal(0, buf_str(&j->bytes, "text"));
	begin(f, j, work_write);
	assert_int_equal(result, finish(j));
}

CONTENT_TEST(a_file_that_lacks_data_is_not_stored_before_this_is_written_again)
{
	struct job writer = { .task = { .node = CONTENT_ROOT, .name = "file", .changes = true },
			      .open_flags = O_WRONLY,
			      .mode = S_IFREG | 0600 };
	struct job sync = { .task.node = CONTENT_ROOT };
	int error;

	begin(f, &writer, work_create);
	assert_int_equal(0, finish(&writer));
	atomic_store(&disk_is_full, true);
	write_at(f, &writer, 4, -ENOSPC);
	atomic_store(&disk_is_full, false);
	write_at(f, &writer, 8, 0);
	begin(f, &writer, work_close);
	assert_int_equal(0, finish(&writer));
	begin(f, &sync, work_sync);
	error = finish(&sync); /* The cause is known only if the disk had room again to note it. */
	assert_true(error == -EIO || error == -ENOSPC);
	sync = (struct job){ .task.node = CONTENT_ROOT };

	writer.task.node = look_up(f, CONTENT_ROOT, "file");
	begin(f, &writer, work_open_file);
	assert_int_equal(0, finish(&writer));
	write_at(f, &writer, 4, 0);
	begin(f, &writer, work_close);
	assert_int_equal(0, finish(&writer));
	begin(f, &sync, work_sync);
	assert_int_equal(0, finish(&sync));
	buf_deinit(&writer.bytes);
}

/* ---- a slow disk ---- */

static atomic_bool disk_hangs, disk_was_asked;

/* In place of the system call. */
int fdatasync(int fd)
{
	atomic_store(&disk_was_asked, true);
	while (atomic_load(&disk_hangs))
		sched_yield();
	return (int)syscall(SYS_fdatasync, fd);
}

static int work_write_and_sync(struct content_task *t)
{
	struct job *j = job_of(t);
	int r = j->open ? 0 : work_create(t);

	if (r == 0 && !t->progress.disk_seq)
		r = work_write(t);
	return r == 0 ? content_fsync(t, j->open) : r;
}

CONTENT_TEST(a_stop_leaves_the_disk_to_finish_what_no_program_was_told)
{
	static struct content *left; /* for the thread that waits for the disk */
	static struct job j;

	j = (struct job){ .task = { .node = CONTENT_ROOT, .name = "file", .changes = true },
			  .open_flags = O_WRONLY,
			  .mode = S_IFREG | 0600 };
	assert_int_equal(0, buf_str(&j.bytes, "text"));
	atomic_store(&disk_was_asked, false);
	atomic_store(&disk_hangs, true);
	begin(f, &j, work_write_and_sync);
	while (!atomic_load(&disk_was_asked))
		sched_yield();
	content_stop(f->content);
	content_free(f->content);
	left = f->content;
	f->content = NULL;
	assert_int_equal(-ESHUTDOWN, j.result); /* it was not acknowledged */
	atomic_store(&disk_hangs, false);
	assert_non_null(left);
}
