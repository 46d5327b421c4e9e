/*
 * A raft peer without other members and without a network: its orderly stop, and its state after a
 * cleanup and after an import with every disk write failing in turn.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <malloc.h>

#include "consensus/raft/raft_node_internal.h"
#include "tests/fault/faults.h"
#include "tests/lib/loader_fixture.h"
#include "tests/lib/raft_node_fixture.h"
#include "tests/lib/store_fixture.h"
#include "util/path.h"

#define SELF "12D3KooWKCuiYfRSDeKx13qBkgVaYeGKZMZxTzWbAT4NrEoVwW1p"
#define PINS 3
#define FREED 85 /* filler of freed memory, to notice its use */

struct member {
	struct store_fix f;
	char folder[64]; /* the raft folder */
	struct consensus *c;
	bool closed;
};

/* ---- setup and closing ---- */

enum how {
	FOUNDS,
	OFFLINE,
	JOINS, /* answer: this peer has no state of its own */
};

static void start(struct member *m, enum how how)
{
	struct raft_node_options opt = { .config = &raft_node_fix_config,
					 .config_folder = m->f.folder,
					 .folder = m->folder,
					 .store = m->f.store,
					 .loop = &m->f.loop,
					 .events = &raft_node_fix_events,
					 .offline = how == OFFLINE,
					 .join = &opt.self,
					 .n_join = how == JOINS };
	struct err e = { 0 };

	assert_int_equal(0, peerid_parse(SELF, strlen(SELF), &opt.self, NULL));
	if (raft_node_new(&opt, &m->c, &e) < 0)
		fail_msg("%s", e.msg);
}

static void on_closed(void *arg)
{
	((struct member *)arg)->closed = true;
}

static void stop_member(struct member *m)
{
	m->closed = false;
	m->c->ops->close(m->c, on_closed, m);
	while (!m->closed)
		uv_run(&m->f.loop, UV_RUN_ONCE);
}

/* Prepares a peer that founded a cluster and is offline now. */
static void setup(struct member *m, unsigned pins)
{
	struct store_txn *t;
	struct pin p;

	*m = (struct member){ 0 };
	store_fix_setup_as(&m->f, true);
	snprintf(m->folder, sizeof(m->folder), "%s/raft", m->f.folder);
	assert_int_equal(
	    0, path_write_atomic(path_in(m->f.folder, RAFT_NEW_CLUSTER).s, "", 0, 0600, NULL));
	start(m, FOUNDS);
	stop_member(m);
	t = store_fix_write(&m->f);
	pin_init(&p);
	for (unsigned i = 0; i < pins; i++) {
		store_fix_pin(&p, i, "pin");
		store_fix_set(t, &p, 0);
	}
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
	start(m, OFFLINE);
}

static void teardown(struct member *m)
{
	stop_member(m);
	store_fix_teardown(&m->f);
}

static void a_peer_stops_in_order(void **state)
{
	struct member m;

	setup(&m, 0);
	teardown(&m);
}

/* ---- cleanups ---- */

static uint64_t pins_of(struct member *m)
{
	struct store_txn *t = store_fix_read(&m->f);
	uint64_t n = store_info(t)->pins;

	store_read_end(t);
	return n;
}

/* Its former log and vote are unchanged. */
static bool remembers(const struct member *m, uint64_t id)
{
	struct folder_peer p;

	return folder_read(m->folder, &p, NULL) == 0 && p.id == id;
}

/* No state of the former cluster is taken into a new one. */
static void check_joining(struct member *m)
{
	static const uint8_t cluster[16] = "another cluster";
	char disk[80];

	assert_int_equal(0, reset_for_join(raft_node_of(m->c), cluster, NULL));
	assert_int_equal(0, pins_of(m));
	snprintf(disk, sizeof(disk), "%s/" FOLDER_DISK, m->folder);
	assert_int_not_equal(0, access(disk, F_OK));
}

static void clean_with_each_write_failing(unsigned pins)
{
	unsigned failed = 0;
	bool faulty = true;

	for (long n = 0; faulty; n = fault_next(&fault_disk, n)) {
		struct err e = { 0 };
		struct member m;
		uint64_t id;
		int r;

		setup(&m, pins);
		id = node_identity(raft_node_of(m.c)).id;
		assert_true(remembers(&m, id));
		fault_at(&fault_disk, n);
		r = m.c->ops->clean(m.c, &e);
		faulty = fault_end(&fault_disk);
		failed += r < 0;
		assert_true(r < 0 || !remembers(&m, id));
		assert_int_equal(remembers(&m, id), node_identity(raft_node_of(m.c)).id == id);
		if (!remembers(&m, id) && !store_broken(m.f.store))
			check_joining(&m);
		teardown(&m);
	}
	assert_true(failed > 3);
}

/* Otherwise the peer could vote twice in one term. */
static void nobody_is_a_member_whose_log_is_gone(void **state)
{
	clean_with_each_write_failing(PINS);
	clean_with_each_write_failing(0);
}

static bool has_dump(const struct member *m)
{
	return path_has(m->folder, FOLDER_PINSET);
}

/* Otherwise the folder would fill the disk, or be rewritten at each start. */
static void a_dump_that_a_full_disk_cuts_short_is_not_left_there(void **state)
{
	struct member m;
	struct raft_node *r;

	setup(&m, PINS);
	stop_member(&m);
	start(&m, FOUNDS);
	r = raft_node_of(m.c);
	atomic_store(&fault_full, true);
	peerset_handle_removal(r);
	assert_true(r->peerset.busy);
	while (r->peerset.busy)
		uv_run(&m.f.loop, UV_RUN_ONCE);
	assert_int_equal(PHASE_MEMBER, r->phase);
	assert_false(has_dump(&m));
	peerset_handle_removal(r);
	assert_false(r->peerset.busy);
	fault_none();
	assert_int_equal(PINS, pins_of(&m));
	teardown(&m);
}

/* ---- imports that bootstrap a cluster ---- */

struct import {
	struct store_batch batch;
	struct consensus_loader *loader;
	struct consensus_load load;
	struct err e;
	int status; /* 1: in progress */
};

static void add(struct consensus_loader *l, unsigned i)
{
	struct pin p;

	pin_init(&p);
	store_fix_pin(&p, i, "pin");
	assert_int_equal(0, loader_fix_add(l, &p));
	pin_deinit(&p);
}

static int commit(struct store_txn *none, struct store_batch *b)
{
	struct import *im = container_of(b, struct import, batch);

	return im->loader->ops->commit(im->loader, &im->load, &im->e);
}

static void committed(struct store_batch *b, int status)
{
	container_of(b, struct import, batch)->status = status;
}

/* Imports with the @n-th write failing. *ret_faulty: there was such a write. */
static int import(struct member *m, long n, bool *ret_faulty)
{
	struct import im = { .batch = { .fn = commit, .done = committed }, .status = 1 };

	assert_int_equal(0, m->c->ops->load(m->c, &im.loader));
	for (unsigned i = 0; i < PINS; i++)
		add(im.loader, i);
	assert_int_equal(0, im.loader->ops->seal(im.loader));
	fault_at(&fault_disk, n);
	m->c->ops->run(m->c, &im.batch);
	while (im.status == 1)
		uv_run(&m->f.loop, UV_RUN_ONCE);
	*ret_faulty = fault_end(&fault_disk);
	im.loader->ops->free(im.loader);
	return im.status;
}

static void an_import_that_is_refused_has_changed_nothing(void **state)
{
	unsigned refused = 0, later = 0;
	bool faulty = true;

	for (long n = 0; faulty; n = fault_next(&fault_disk, n)) {
		struct member m = { 0 };
		bool done;
		int r;

		store_fix_setup_as(&m.f, true);
		snprintf(m.folder, sizeof(m.folder), "%s/raft", m.f.folder);
		start(&m, JOINS);
		r = import(&m, n, &faulty);
		done = r == 0 || r == -EINPROGRESS;
		later += r == -EINPROGRESS;
		refused += !done;
		if (r == -EINPROGRESS)
			m.c->ops->resume(m.c);
		/* A new start repairs what the fault left. */
		if (!store_broken(m.f.store)) {
			assert_int_equal(done ? PINS : 0, pins_of(&m));
			while (done && raft_node_of(m.c)->phase != PHASE_MEMBER)
				uv_run(&m.f.loop, UV_RUN_ONCE);
			assert_int_equal(done ? PHASE_MEMBER : PHASE_BLANK,
					 raft_node_of(m.c)->phase);
		}
		teardown(&m);
	}
	assert_true(refused > 3 && later > 3);
}

/* An import into an offline peer does not touch it. */
static void a_damaged_log_is_in_no_import_s_way(void **state)
{
	char path[96];
	struct member m;
	bool faulty;

	setup(&m, 0);
	snprintf(path, sizeof(path), "%s/" FOLDER_DISK "/state", m.folder);
	assert_int_equal(0, truncate(path, 10));
	assert_int_equal(0, import(&m, -1, &faulty));
	assert_int_equal(PINS, pins_of(&m));
	stop_member(&m);
	start(&m, FOUNDS);
	assert_int_equal(PHASE_MEMBER, raft_node_of(m.c)->phase);
	teardown(&m);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_peer_stops_in_order),
		cmocka_unit_test(nobody_is_a_member_whose_log_is_gone),
		cmocka_unit_test(a_dump_that_a_full_disk_cuts_short_is_not_left_there),
		cmocka_unit_test(an_import_that_is_refused_has_changed_nothing),
		cmocka_unit_test(a_damaged_log_is_in_no_import_s_way),
	};

	mallopt(M_PERTURB, FREED); /* a later use fails early */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
