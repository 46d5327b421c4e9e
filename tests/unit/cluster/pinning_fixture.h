/* A store and a snapshot of six members, for the tests of cluster/pins/pinning.h. */
#pragma once

#include "cluster/context/cluster_config.h"
#include "cluster/context/request.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/pinning.h"
#include "tests/lib/store_fixture.h"
#include "tests/lib/unit.h"

struct fix {
	struct store_fix store;
	struct cluster_config config;
	struct candidates_view view;
	struct alloc_peer peers[6];
	struct peerid members[6];
	struct cluster_item item;
	struct pin stored, ret;
	struct store_txn *t;
	struct err e;
};

static inline struct peerid peer(unsigned i)
{
	return (struct peerid){ .len = 34, .bytes = { 18, 32, (uint8_t)i } };
}

/* Peer 1, which is this one. */
static inline void be_alone(struct fix *f)
{
	f->view.n_metrics = 0;
	f->view.n_peers = f->view.n_members = 1;
	f->peers[0] = (struct alloc_peer){ .peer = peer(1) };
	f->members[0] = peer(1);
}

/* Peers 1 to 5 can be allocated, and later ones are preferred; 6 is a member without metrics. */
static inline void be_among_others(struct fix *f)
{
	f->view.n_metrics = 1;
	f->view.n_peers = 5;
	f->view.n_members = 6;
	for (unsigned i = 0; i < 6; i++) {
		f->members[i] = peer(i + 1);
		f->peers[i] = (struct alloc_peer){ .peer = peer(i + 1),
						   .metrics = { { .weight = 1LL << (12 * i) } } };
	}
}

static inline int setup(void **state)
{
	static struct fix f;

	f = (struct fix){ .config = { .replication_factor_min = -1,
				      .replication_factor_max = -1 } };
	store_fix_setup(&f.store);
	f.view.peers = f.peers;
	f.view.members = f.members;
	be_alone(&f);
	pin_init(&f.item.pin);
	pin_init(&f.stored);
	pin_init(&f.ret);
	*state = &f;
	return 0;
}

static inline int teardown(void **state)
{
	struct fix *f = *state;

	if (f->t)
		store_read_end(f->t);
	pin_deinit(&f->item.pin);
	pin_deinit(&f->stored);
	pin_deinit(&f->ret);
	store_fix_teardown(&f->store);
	return 0;
}

/* The document @text for CID @i. */
static inline int decide(struct fix *f, unsigned i, const char *text)
{
	struct cluster_item *item = &f->item;

	assert_int_equal(
	    0, pin_json_decode(text, strlen(text), &item->pin, &item->mode, &item->keys, NULL));
	store_fix_cid(i, &item->pin.cid);
	f->t = store_fix_read(&f->store);
	return pinning_decide(f->t, &f->config, &f->view, item, &f->stored, &f->ret, &f->e);
}

/* Pin @i as stored, allocated to the peers of @on ("134" for example). */
static inline void put_on(struct fix *f, unsigned i, int32_t min, int32_t max, const char *on)
{
	struct store_txn *t = store_fix_write(&f->store);
	struct peerid list[8];
	struct pin p;

	pin_init(&p);
	store_fix_pin(&p, i, "x");
	p.timestamp = 1700000000;
	p.replication_min = min;
	p.replication_max = max;
	p.allocations = list;
	for (; on[p.n_allocations]; p.n_allocations++)
		list[p.n_allocations] = peer((unsigned)(on[p.n_allocations] - '0'));
	store_fix_set(t, &p, 0);
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
}

static inline void assert_on(const struct pin *p, const char *on)
{
	char text[32] = "";

	for (size_t i = 0; i < p->n_allocations; i++)
		text[i] = (char)('0' + p->allocations[i].bytes[2]);
	assert_string_equal(on, text);
}
