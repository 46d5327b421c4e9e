/*
 * A store and content/ with Kubo's blocks in memory (blocks_fake.h), and tasks that a test waits
 * for.
 */
#pragma once

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "content/blocks.h"
#include "content/internal.h"
#include "tests/fakes/blocks_fake.h"
#include "tests/lib/store_fixture.h"
#include "types/pb_wire.h"

/* ---- blocks, as Kubo writes them ---- */

enum {
	FOLDER = 1,
	FILE_ = 2
};

struct link {
	const char *name;
	struct cid cid;
	uint64_t size;
};

/* Adds a block of dag-pb with these entries, and returns its CID. */
static inline struct cid add_node(int type, const void *data, size_t n, uint64_t size,
				  const struct link *links, size_t n_links,
				  enum blocks_fake_where where)
{
	struct buf b = BUF_INIT(0);
	struct pb_writer w = pb_writer_of(&b);
	struct cid cid;
	size_t from;

	for (size_t i = 0; i < n_links; i++) {
		from = b.len;
		pb_put_bytes(&w, 1, links[i].cid.bytes, links[i].cid.len);
		pb_put_bytes(&w, 2, links[i].name, strlen(links[i].name));
		pb_put_uint(&w, 3, links[i].size);
		pb_embed(&w, 2, from);
	}
	from = b.len;
	pb_put_uint(&w, 1, (uint64_t)type);
	if (n > 0)
		pb_put_bytes(&w, 2, data, n);
	if (size > 0)
		pb_put_uint(&w, 3, size);
	pb_embed(&w, 1, from);
	assert_int_equal(0, pb_end(&w));
	cid_of_block(CODEC_DAG_PB, b.data, b.len, &cid);
	blocks_fake_add(&cid, b.data, b.len, where);
	buf_deinit(&b);
	return cid;
}

static inline struct cid add_file(const char *text, enum blocks_fake_where where)
{
	return add_node(FILE_, text, strlen(text), strlen(text), NULL, 0, where);
}

static inline struct cid add_folder(const struct link *links, size_t n,
				    enum blocks_fake_where where)
{
	return add_node(FOLDER, NULL, 0, 0, links, n, where);
}

/* ---- tasks ---- */

struct fix {
	struct store_fix store;
	struct content *content;
	struct kubo_config config;
};

struct job {
	struct content_task task;
	int (*work)(struct content_task *t);
	uv_sem_t ended;
	atomic_bool interrupted;
	int result;
	bool loaded;

	/* The arguments and results of the work_* functions. */
	int open_flags;
	mode_t mode;
	const char *link_target;
	uint64_t link_source;
	enum content_removal removal;
	uint64_t off;
	size_t size;
	struct buf bytes; /* read or to be written */
	struct content_open *open;
	struct content_node found;
	char text[4096]; /* names of a folder */
};

static inline struct job *job_of(struct content_task *t)
{
	return container_of(t, struct job, task);
}

static inline int job_run(struct content_task *t)
{
	struct job *j = job_of(t);

	t->interrupted = atomic_load(&j->interrupted);
	j->result = j->work(t);
	return j->result;
}

static inline void job_end(struct content_task *t)
{
	uv_sem_post(&job_of(t)->ended);
}

static inline void begin(struct fix *f, struct job *j, int (*work)(struct content_task *t))
{
	j->work = work;
	j->task.run = job_run;
	j->task.end = job_end;
	assert_int_equal(0, uv_sem_init(&j->ended, 0));
	content_post(f->content, &j->task);
}

static inline int finish(struct job *j)
{
	uv_sem_wait(&j->ended);
	uv_sem_destroy(&j->ended);
	return j->result;
}

static inline int work_lookup(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_lookup(t, false, &j->found);
}

static inline int work_readlink(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_readlink(t, &j->bytes);
}

static inline int work_make(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_make(t, j->mode, j->link_target, &j->found);
}

static inline int work_create(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_create(t, j->mode, j->open_flags, &j->found, &j->open);
}

static inline int work_write(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_write(t, j->open, j->off, j->bytes.data, j->bytes.len);
}

static inline int work_link(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_link(t, j->link_source, &j->found);
}

static inline int work_remove(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_remove(t, j->removal);
}

static inline int work_close(struct content_task *t)
{
	struct job *j = job_of(t);

	return content_close(t, j->open);
}

static inline int work_open_file(struct content_task *t)
{
	struct job *j = job_of(t);
	struct content_opened opened;
	const int r = content_open_file(t, j->open_flags, &opened);

	if (r != 0)
		return r;
	j->open = opened.open;
	buf_deinit(&opened.preload);
	return 0;
}

static inline int work_read(struct content_task *t)
{
	struct job *j = job_of(t);
	int r = j->open ? 0 : work_open_file(t);

	if (r == 0)
		r = content_read(t, j->open, j->off, j->size, &j->bytes);
	if (r != CONTENT_WAIT && j->open) {
		work_close(t);
		j->open = NULL;
	}
	return r;
}

/* Reads @size bytes at @off, and compares them. */
static inline void expect_bytes(struct fix *f, uint64_t node, uint64_t off, size_t size,
				const void *bytes, size_t n)
{
	struct job j = { .task = { .node = node }, .off = off, .size = size };

	begin(f, &j, work_read);
	assert_int_equal(0, finish(&j));
	assert_int_equal(n, j.bytes.len);
	assert_memory_equal(bytes, j.bytes.data, n);
	buf_deinit(&j.bytes);
}

static inline void expect_text(struct fix *f, uint64_t node, const char *text)
{
	expect_bytes(f, node, 0, 100, text, strlen(text));
}

static inline int work_list(struct content_task *t)
{
	struct job *j = job_of(t);
	char name[NAME_MAX + 1];
	mode_t type;
	int r = j->loaded ? 0 : content_open_folder(t, O_RDONLY, &j->open);
	size_t used = 0;

	j->loaded = r == 0;
	if (r == 0)
		r = content_list(t, j->open, j->off);
	for (; r == 0 && content_entry(j->open, j->off, name, &type);
	     j->off += r == 0 ? CONTENT_PAGE : 0)
		r = content_prefetch_page(t, j->open, j->off);
	for (uint64_t i = 2; r == 0 && content_entry(j->open, i, name, &type); i++)
		used += (size_t)snprintf(j->text + used, sizeof(j->text) - used, "%s ", name);
	if (r == 0)
		work_close(t);
	return r;
}

/* The names in a folder, until the next call. */
static inline const char *list(struct fix *f, uint64_t node)
{
	static struct job j;

	j = (struct job){ .task.node = node };
	begin(f, &j, work_list);
	assert_int_equal(0, finish(&j));
	return j.text;
}

/* The node of a path. */
static inline uint64_t look_up(struct fix *f, uint64_t dir, const char *name)
{
	struct job j = { .task = { .node = dir, .name = name } };

	begin(f, &j, work_lookup);
	assert_int_equal(0, finish(&j));
	return j.found.st.st_ino;
}

static inline bool is_folder(struct fix *f, const char *name)
{
	struct job j = { .task = { .node = CONTENT_ROOT, .name = name } };

	begin(f, &j, work_lookup);
	assert_int_equal(0, finish(&j));
	return S_ISDIR(j.found.st.st_mode);
}

static inline void pin(struct fix *f, const struct cid *cid, const char *name, int64_t time)
{
	struct store_txn *t = store_fix_write(&f->store);
	struct pin p;

	pin_init(&p);
	store_fix_pin(&p, 0, name);
	cid_copy(&p.cid, cid);
	p.timestamp = time;
	store_fix_set(t, &p, 0);
	assert_int_equal(0, store_commit(t));
}

/* ---- the cluster ---- */

static inline int cluster_pin(void *arg, const struct version_pin *v, struct err *e)
{
	return 0;
}

static inline int cluster_allow_removal(void *arg, const struct cid *cid, struct err *e)
{
	return 0;
}

static inline bool cluster_is_up(void *arg, const struct peerid *member)
{
	return true;
}

static inline int cluster_is_safe(void *arg, const struct cid *cid, struct err *e)
{
	return 1;
}

static inline void cluster_keep(void *arg, int64_t since)
{
}

static inline void cluster_note(void *arg, const struct cid *cid)
{
}

static inline bool cluster_wants_stamps(void *arg)
{
	return false;
}

static inline int cluster_may_change(void *arg, struct err *e)
{
	return 0;
}

static inline int cluster_has_room(void *arg, uint64_t bytes, struct err *e)
{
	return 0;
}

static inline uint64_t cluster_no_floor(void *arg)
{
	return 0;
}

static inline void cluster_await_holds(void *arg)
{
}

static inline uint64_t cluster_session(void *arg, bool proves)
{
	return 1;
}

static inline void cluster_delay_gc(void *arg, bool delays)
{
}

static inline void cluster_report_damage(void *arg, const struct cid *cid, const struct cid *block)
{
}

static inline int setup(void **state)
{
	static struct fix f;
	struct content_options opt = { .kubo = &f.config,
				       .cluster = { .pin = cluster_pin,
						    .is_safe = cluster_is_safe,
						    .may_change = cluster_may_change,
						    .keep = cluster_keep,
						    .hold = cluster_note,
						    .await_holds = cluster_await_holds,
						    .session = cluster_session,
						    .delay_gc = cluster_delay_gc,
						    .report_damage = cluster_report_damage,
						    .release = cluster_note,
						    .count_removal = cluster_allow_removal,
						    .check_removal = cluster_allow_removal,
						    .request_room = cluster_has_room,
						    .disk_floor = cluster_no_floor,
						    .is_up = cluster_is_up,
						    .wants_stamps = cluster_wants_stamps } };
	struct err e = { 0 };

	f = (struct fix){ 0 };
	/* Nothing is guessed because the machine is busy. */
	assert_int_equal(0, timer_init("files_moment=1h", NULL));
	store_fix_setup(&f.store);
	opt.store = f.store.store;
	opt.data_folder = f.store.folder;
	if (content_new(&opt, &f.content, &e) < 0)
		fail_msg("%s", e.msg);
	*state = &f;
	return 0;
}

static inline int teardown(void **state)
{
	struct fix *f = *state;

	content_free(f->content);
	blocks_fake_reset();
	store_fix_teardown(&f->store);
	return 0;
}

/* Lists pins whose blocks exceed the cache. */
static inline void fill_cache(struct fix *f)
{
	static uint8_t bytes[1 << 20];
	struct cid cid;
	char name[8];

	for (int i = 0; i < CONTENT_PAGE; i++) {
		snprintf(name, sizeof(name), "%03d", i);
		memcpy(bytes, name, sizeof(name));
		cid_of_block(CODEC_RAW, bytes, sizeof(bytes), &cid);
		blocks_fake_add(&cid, bytes, sizeof(bytes), BLOCKS_FAKE_HERE);
		pin(f, &cid, name, 1700000000);
	}
	assert_non_null(strstr(list(f, CONTENT_ROOT), "127 "));
}

#define CONTENT_TEST(name) TEST_OF(name, struct fix, f, setup, teardown)
