#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/raft/members_fixture.h"

#include <stdio.h>
#include <stdlib.h>

#include "consensus/raft/raft_node.h"
#include "tests/lib/loader_fixture.h"
#include "tests/lib/raft_node_fixture.h"
#include "tests/lib/store_fixture.h"
#include "util/path.h"

/* ---- setup and closing ---- */

static void member_init(struct members *f, struct member *m, struct node *n)
{
	struct store_options so = {
		.folder = m->folder, .map_size = 1u << 28, .max_readers = 64, .external_wal = true
	};
	struct err e = { 0 };

	*m = (struct member){ .all = f, .node = n, .folder = "member-XXXXXX" };
	assert_non_null(mkdtemp(m->folder));
	snprintf(m->raft, sizeof(m->raft), "%s/raft", m->folder);
	assert_int_equal(0, mbox_init(&m->mbox, &f->hosts->loop));
	if (store_open(&so, &m->mbox, &m->store, &e) < 0)
		fail_msg("%s", e.msg);
	member_allow(m);
}

void member_allow(struct member *m)
{
	assert_int_equal(
	    0, path_write_atomic(path_in(m->folder, RAFT_NEW_CLUSTER).s, "", 0, 0600, NULL));
}

int members_setup(void **state)
{
	struct members *f = calloc(1, sizeof(*f));
	void *hosts;
	bool turned;

	if (!f || hosts_setup(&hosts) < 0)
		return -1;
	f->hosts = hosts;
	f->hosts->has_disks = true;
	f->nowhere = *node_id(f->hosts->c);
	turned = peerid_compare(node_id(f->hosts->a), node_id(f->hosts->b)) > 0;
	member_init(f, &f->a, turned ? f->hosts->b : f->hosts->a);
	member_init(f, &f->b, turned ? f->hosts->a : f->hosts->b);
	member_init(f, &f->c, f->hosts->c);
	*state = f;
	return 0;
}

static void member_deinit(struct member *m)
{
	member_stop(m);
	store_close(m->store);
	mbox_close(&m->mbox);
	mbox_drain(&m->mbox);
	folder_wipe(m->folder);
}

int members_teardown(void **state)
{
	struct members *f = *state;
	void *hosts = f->hosts;
	int r;

	member_deinit(&f->a);
	member_deinit(&f->b);
	member_deinit(&f->c);
	r = hosts_teardown(&hosts);
	free(f);
	return r;
}

void member_start(struct member *m, const struct peerid *join)
{
	struct raft_node_options opt = { .config = &raft_node_fix_config,
					 .config_folder = m->folder,
					 .folder = m->raft,
					 .self = *node_id(m->node),
					 .store = m->store,
					 .loop = &m->all->hosts->loop,
					 .events = &raft_node_fix_events,
					 .join = join,
					 .n_join = join != NULL,
					 .former = m->former };
	struct err e = { 0 };

	if (raft_node_new(&opt, &m->c, &e) < 0 || raft_node_attach(m->c, m->node->h, &e) < 0)
		fail_msg("%s", e.msg);
	m->r = raft_node_of(m->c);
	m->closed = false;
}

void member_found(struct member *m)
{
	member_start(m, NULL);
	until(m->all->hosts, m->r->core && core_leads(m->r->core));
}

void member_wait(struct member *m)
{
	member_start(m, &m->all->nowhere);
	assert_int_equal(PHASE_BLANK, m->r->phase);
}

static void on_closed(void *arg)
{
	((struct member *)arg)->closed = true;
}

void member_stop(struct member *m)
{
	if (!m->c)
		return;
	m->c->ops->close(m->c, on_closed, m);
	until(m->all->hosts, m->closed);
	m->c = NULL;
	m->r = NULL;
}

void member_welcome(struct member *m, const uint8_t cluster[16])
{
	peerset_handle_accepted(m->r, cluster);
	until(m->all->hosts, m->r->phase == PHASE_MEMBER && m->r->core);
	assert_int_equal(0, core_members(m->r->core)->n);
}

void member_connect(struct member *m, struct member *other)
{
	node_join(m->node, other->node);
}

uint64_t member_pins(const struct member *m)
{
	struct store_txn *t;
	uint64_t n;

	assert_int_equal(0, store_read(m->store, &t));
	n = store_info(t)->pins;
	store_read_end(t);
	return n;
}

/* ---- a pin ---- */

struct pin_op {
	struct consensus_op op;
	struct consensus_change change;
	int status; /* 1: in progress */
};

static int decide(struct store_txn *t, struct consensus_op *op)
{
	return 1;
}

static void pinned(struct consensus_op *op, int status)
{
	container_of(op, struct pin_op, op)->status = status;
}

int member_try_pin(struct member *m, unsigned i)
{
	struct pin_op o = { .op = { .decide = decide, .done = pinned, .n_changes = 1 },
			    .status = 1 };
	struct pin p;

	o.op.changes = &o.change;
	pin_init(&p);
	store_fix_pin(&p, i, "");
	cid_copy(&o.change.cid, &p.cid);
	assert_int_equal(0, pin_pb_encode(&p, &o.change.value));
	pin_deinit(&p);
	m->c->ops->submit(m->c, &o.op);
	until(m->all->hosts, o.status != 1);
	buf_deinit(&o.change.value);
	return o.status;
}

void member_pin(struct member *m, unsigned i)
{
	assert_int_equal(0, member_try_pin(m, i));
}

/* ---- peers/add ---- */

static void on_joined(struct consensus_peer *p, int status)
{
	container_of(p, struct member, ask)->joined = status;
}

void member_join(struct member *m, const struct peerid *peer)
{
	m->ask = (struct consensus_peer){ .peer = *peer, .done = on_joined };
	m->joined = 1;
	m->c->ops->join(m->c, &m->ask);
}

/* ---- state/import ---- */

static int hold(void *arg, const struct bulk_counts *c, struct err *e)
{
	struct import *im = arg;

	atomic_store(&im->held, true);
	while (!atomic_load(&im->going))
		uv_sleep(1); /* A test holds the import for seconds. */
	return im->refusal;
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

void member_import_as(struct member *m, unsigned pins, enum consensus_method method,
		      struct import *im)
{
	struct pin p;

	*im = (struct import){ .batch = { .fn = commit, .done = committed },
			       .load = { .method = method, .allow = hold, .arg = im },
			       .status = 1 };
	assert_int_equal(0, m->c->ops->load(m->c, &im->loader));
	pin_init(&p);
	for (unsigned i = 0; i < pins; i++) {
		store_fix_pin(&p, i, "pin");
		assert_int_equal(0, loader_fix_add(im->loader, &p));
	}
	pin_deinit(&p);
	assert_int_equal(0, im->loader->ops->seal(im->loader));
	m->c->ops->run(m->c, &im->batch);
	until(m->all->hosts, atomic_load(&im->held) || im->status != 1);
}

void member_import(struct member *m, unsigned pins, struct import *im)
{
	member_import_as(m, pins, CONSENSUS_DEFAULT, im);
}

void import_end(struct members *f, struct import *im)
{
	atomic_store(&im->going, true);
	until(f->hosts, im->status != 1);
	im->loader->ops->free(im->loader);
}
