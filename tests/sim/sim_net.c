/* The network between replicas. Broadcasts may be lost, duplicated or reordered; blocks come from
 * any reachable replica that has them. Runs of blocks may be short, cut off or damaged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>

#include "consensus/crdt/run.h"
#include "tests/sim/sim.h"
#include "util/container.h"

#define LOOK_MS 200   /* maximum time until a replica is asked for a block */
#define AGAIN_MS 4000 /* maximum time until another replica is asked */

struct want {
	struct list item;
	struct cid cid;
	uint64_t number; /* never reused */
};

static uint64_t next_want, n_runs;

bool sim_net_reaches(const struct sim_replica *a, const struct sim_replica *b)
{
	return a != b && a->engine && b->engine && a->group == b->group;
}

/* ---- messages ---- */

struct message {
	struct sim_replica *from, *to; /* from NULL: a foreign program */
	size_t n;
	uint8_t bytes[];
};

static void arrive(void *arg)
{
	struct message *m = arg;
	static const struct peerid nobody = { .len = 1 };
	const struct peerid *from = m->from ? &m->from->id : &nobody;

	if (m->to->engine && (!m->from || sim_net_reaches(m->from, m->to)))
		crdt_receive_heads(m->to->engine, from, from, m->bytes, m->n);
	free(m);
}

static void send_one(struct sim_replica *from, struct sim_replica *to, const void *p, size_t n)
{
	struct message *m = malloc(sizeof(*m) + n);

	assert_non_null(m);
	m->from = from;
	m->to = to;
	m->n = n;
	memcpy(m->bytes, p, n);
	sim_after(1 + sim_roll((unsigned)sim.delay_ms), arrive, m);
}

void sim_net_tell(struct sim_replica *to, const void *p, size_t n)
{
	if (to->engine && !sim_chance(sim.lost))
		send_one(NULL, to, p, n);
}

static int publish(void *arg, const void *p, size_t n)
{
	struct sim_replica *from = arg;

	for (unsigned i = 0; i < sim.n; i++) {
		struct sim_replica *to = &sim.replicas[i];

		if (!sim_net_reaches(from, to) || sim_chance(sim.lost))
			continue;
		send_one(from, to, p, n);
		if (sim_chance(sim.doubled))
			send_one(from, to, p, n);
	}
	return 0;
}

/* ---- blocks ---- */

static struct want *want_find(const struct sim_replica *r, const struct cid *cid)
{
	struct list *it;

	list_each (it, &r->wants) {
		struct want *w = container_of(it, struct want, item);

		if (cid_equal(&w->cid, cid))
			return w;
	}
	return NULL;
}

static void want_free(struct want *w)
{
	list_del(&w->item);
	free(w);
}

/* A request is scheduled, or a block is being sent. */
struct errand {
	struct sim_replica *r;
	uint64_t want;
	struct cid cid;
	struct buf block;
	bool again; /* arrives although it is no longer wanted */
};

static void look(void *arg);

static void plan_look(struct sim_replica *r, const struct want *w, unsigned ms)
{
	struct errand *er = calloc(1, sizeof(*er));

	assert_non_null(er);
	er->r = r;
	er->want = w->number;
	cid_copy(&er->cid, &w->cid);
	sim_after(1 + sim_roll(ms), look, er);
}

static void errand_free(struct errand *er)
{
	buf_deinit(&er->block);
	free(er);
}

static void block_arrives(void *arg)
{
	struct errand *er = arg;
	struct sim_replica *r = er->r;
	static const struct peerid nobody = { .len = 1 };
	struct want *w = r->engine ? want_find(r, &er->cid) : NULL;

	if (w)
		want_free(w);
	if (w || (er->again && r->engine))
		crdt_receive_block(r->engine, &er->cid, &nobody, er->block.data, er->block.len);
	errand_free(er);
}

/* Any replica that has the block sends it; the search starts at a random one. */
static bool find_block(const struct sim_replica *r, const struct cid *cid, struct buf *out)
{
	const struct buf *kept = sim_stranger_block(cid);
	unsigned first = sim_roll(sim.n);
	size_t size;

	for (unsigned i = 0; i < sim.n; i++) {
		struct sim_replica *other = &sim.replicas[(first + i) % sim.n];

		if (!sim_net_reaches(r, other))
			continue;
		if (crdt_block_get(other->disk.store, cid, out, &size) == 1)
			return true;
	}
	if (!kept)
		return false;
	assert_int_equal(0, buf_append(out, kept->data, kept->len));
	return true;
}

static void look(void *arg)
{
	struct errand *er = arg;
	struct sim_replica *r = er->r;
	struct want *w = r->engine ? want_find(r, &er->cid) : NULL;

	if (!w || w->number != er->want) {
		errand_free(er);
		return;
	}
	if (sim_chance(sim.lost) || !find_block(r, &er->cid, &er->block)) {
		plan_look(r, w, AGAIN_MS);
		errand_free(er);
		return;
	}
	if (sim_chance(sim.doubled)) {
		struct errand *twin = calloc(1, sizeof(*twin));

		assert_non_null(twin);
		twin->r = r;
		twin->again = true;
		cid_copy(&twin->cid, &er->cid);
		assert_int_equal(0, buf_append(&twin->block, er->block.data, er->block.len));
		sim_after(1 + sim_roll(1000), block_arrives, twin);
	}
	sim_after(1 + sim_roll((unsigned)sim.delay_ms), block_arrives, er);
}

static int want(void *arg, const struct cid *cid, const struct peerid *hint)
{
	struct sim_replica *r = arg;
	struct want *w;

	if (want_find(r, cid))
		return 0;
	if (sim_chance(sim.refused))
		return -EAGAIN;
	w = calloc(1, sizeof(*w));
	assert_non_null(w);
	cid_copy(&w->cid, cid);
	w->number = ++next_want;
	list_add_tail(&r->wants, &w->item);
	plan_look(r, w, LOOK_MS);
	return 0;
}

static void cancel(void *arg, const struct cid *cid)
{
	struct want *w = want_find(arg, cid);

	if (w)
		want_free(w);
}

static void have(void *arg, const struct cid *cid)
{
	struct sim_replica *r = arg;

	for (unsigned i = 0; i < sim.n; i++) {
		struct sim_replica *other = &sim.replicas[i];
		struct want *w;

		if (!sim_net_reaches(r, other))
			continue;
		w = want_find(other, cid);
		if (w)
			plan_look(other, w, LOOK_MS);
	}
}

/* ---- runs of blocks ---- */

struct run_errand {
	struct sim_replica *r, *source;
	uint64_t number;
	struct buf bytes; /* the request, and then the run */
	bool is_complete;
};

static void run_arrives(void *arg)
{
	struct run_errand *errand = arg;
	struct sim_replica *r = errand->r;

	if (r->engine && r->run_asked == errand->number) {
		r->run_asked = 0;
		n_runs += errand->bytes.len > 0;
		crdt_receive_run(r->engine, &errand->bytes, errand->is_complete);
	}
	buf_deinit(&errand->bytes);
	free(errand);
}

static void spoil_run(struct run_errand *errand)
{
	const unsigned at = sim_roll((unsigned)errand->bytes.len);

	if (sim_chance(50)) {
		errand->bytes.data[at] ^= (uint8_t)(1 + sim_roll(255));
	} else {
		errand->bytes.len = at;
		errand->is_complete = sim_chance(20);
	}
}

static void answer_run(void *arg)
{
	struct run_errand *errand = arg;
	struct buf request = errand->bytes;

	buf_init(&errand->bytes, RUN_BYTES_MAX);
	errand->is_complete = sim_net_reaches(errand->r, errand->source) && !sim_chance(sim.lost);
	/* A source whose time is up sends only one block. */
	if (errand->is_complete)
		assert_int_equal(0,
				 run_answer(errand->source->disk.store, request.data, request.len,
					    sim_chance(30) ? 0 : INT64_MAX, &errand->bytes));
	if (errand->bytes.len > 0 && sim_chance(sim.spoiled))
		spoil_run(errand);
	buf_deinit(&request);
	sim_after(1 + sim_roll((unsigned)sim.delay_ms), run_arrives, errand);
}

/* The source need not have the blocks. */
static bool run_source(void *arg, const struct peerid *hint, struct peerid *ret)
{
	const struct sim_replica *r = arg;
	const unsigned first = sim_roll(sim.n);

	for (unsigned i = 0; r->has_runs && i < sim.n; i++) {
		const struct sim_replica *other = &sim.replicas[(first + i) % sim.n];

		if (other->has_runs && sim_net_reaches(r, other)) {
			*ret = other->id;
			return true;
		}
	}
	return false;
}

static int ask_run(void *arg, const struct peerid *peer, const struct buf *request)
{
	struct sim_replica *r = arg, *source = sim.replicas;
	struct run_errand *errand;

	assert_int_equal(0, r->run_asked);
	while (!peerid_equal(&source->id, peer))
		source++;
	if (!sim_net_reaches(r, source) || sim_chance(sim.refused))
		return -ENOTCONN;
	errand = calloc(1, sizeof(*errand));
	assert_non_null(errand);
	errand->r = r;
	errand->source = source;
	errand->number = r->run_asked = ++next_want;
	assert_int_equal(0, buf_append(&errand->bytes, request->data, request->len));
	sim_after(1 + sim_roll(LOOK_MS), answer_run, errand);
	return 0;
}

uint64_t sim_net_runs(void)
{
	return n_runs;
}

/* ---- peers ---- */

void sim_net_init(struct sim_replica *r)
{
	static const uint8_t head[] = { 0, 36, 8, 1, 18, 32 };

	memcpy(r->id.bytes, head, sizeof(head));
	r->id.bytes[sizeof(head)] = (uint8_t)r->number;
	r->id.len = 38;
	list_init(&r->wants);
	r->net = (struct crdt_net){ .publish = publish,
				    .want = want,
				    .cancel = cancel,
				    .have = have,
				    .run_source = run_source,
				    .ask_run = ask_run,
				    .arg = r };
}

void sim_net_forget(struct sim_replica *r)
{
	r->run_asked = 0;
	while (!list_empty(&r->wants))
		want_free(container_of(r->wants.next, struct want, item));
}

static void greet(struct sim_replica *from, struct sim_replica *to)
{
	struct buf out = BUF_INIT(0);

	crdt_greet(from->engine, &to->id, &out);
	if (out.len > 0 && !sim_chance(sim.lost))
		send_one(from, to, out.data, out.len);
	buf_deinit(&out);
}

void sim_net_joined(struct sim_replica *r)
{
	for (unsigned i = 0; i < sim.n; i++) {
		struct sim_replica *other = &sim.replicas[i];

		if (!sim_net_reaches(r, other))
			continue;
		greet(r, other);
		greet(other, r);
	}
}

void sim_net_part(unsigned groups)
{
	unsigned before[SIM_REPLICAS_MAX];

	for (unsigned i = 0; i < sim.n; i++) {
		before[i] = sim.replicas[i].group;
		sim.replicas[i].group = sim_roll(groups);
	}
	for (unsigned i = 0; i < sim.n; i++) {
		for (unsigned k = i + 1; k < sim.n; k++) {
			struct sim_replica *a = &sim.replicas[i], *b = &sim.replicas[k];

			if (!sim_net_reaches(a, b) || before[i] == before[k])
				continue;
			greet(a, b);
			greet(b, a);
		}
	}
}
