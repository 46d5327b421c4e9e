/*
 * A step reads some notes (collect), asks the members that are up and are to hold their versions,
 * and deletes the notes that have ended. A version that was made while no other member was up has
 * no other allocations: the step gives it some as soon as it can.
 */
#include "cluster/versions/unshared.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/confirm.h"
#include "cluster/members/seen.h"
#include "cluster/pins/change.h"
#include "cluster/tracker/tracker.h"
#include "cluster/versions/versions.h"
#include "store/notes.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "files"
#include "util/log.h"

#define READ_MAX 1024 /* notes per step */
#define ALLOCATE_MS 10000

struct unshared {
	struct cluster *c;
	struct note_place place;
	bool running, again, allocating;
	unsigned adding; /* notes that wait for the writer */
	int64_t next_allocate_ms;
	struct buf ended;                /* struct note */
	struct note asked[CONFIRMS_MAX]; /* the notes of the questions */
	struct confirms questions;
	struct tracker_batch batch;
};

/* Reads the pin of a note. -ENOENT: it is no present version of that name for several members. */
static int read_pin(const struct store_txn *t, const struct note *note, struct pin *ret)
{
	char folder[NAME_FOLDER_MAX + 1];
	int r;

	pin_reset(ret);
	r = pinset_read(t, &note->cid, ret, NULL);
	if (r < 0)
		return r;
	name_folder(ret->name.p, ret->name.n, folder);
	if (version_pin_is_earlier(ret) || ret->replication_max == 1)
		return -ENOENT;
	return strcmp(folder, note->folder) == 0 ? 0 : -ENOENT;
}

/* ---- any thread ---- */

int versions_each_unshared(const struct store_txn *t, int (*each)(void *arg, const char *folder),
			   void *arg)
{
	struct note_place place = { 0 };
	struct note note;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	while (r == 0 && notes_next(t, NOTE_UNSHARED, NULL, &place, &note) == 0)
		if (read_pin(t, &note, &pin) == 0)
			r = each(arg, note.folder);
	pin_deinit(&pin);
	return r;
}

static int count_one(void *arg, const char *folder)
{
	++*(uint64_t *)arg;
	return 0;
}

uint64_t versions_unshared(const struct store_txn *t)
{
	uint64_t n = 0;

	versions_each_unshared(t, count_one, &n);
	return n;
}

/* ---- a new note ---- */

struct addition {
	struct tracker_batch batch;
	struct cluster *c;
	struct note note;
};

static int add_note(struct store_txn *t, struct tracker_batch *b)
{
	return notes_put(t, &container_of(b, struct addition, batch)->note);
}

static void on_added(struct tracker_batch *b, int status)
{
	struct addition *x = container_of(b, struct addition, batch);
	struct cluster *c = x->c;

	if (status < 0)
		log_warn("could not note that no other peer has files/%s yet: %s", x->note.folder,
			 strerror(-status));
	c->unshared->adding--;
	free(x);
	work_end(c);
}

/* If this peer is no holder, the version does not count as stored before another member has it. */
static bool needs_note(struct cluster *c, const struct cid *cid, struct note *ret)
{
	struct store_txn *t;
	struct pin pin;
	bool needs;

	if (store_read(c->opt.store, &t) < 0)
		return false;
	pin_init(&pin);
	needs = pinset_read(t, cid, &pin, NULL) == 0 && pin.type == PIN_TYPE_DATA &&
		pin.replication_max != 1 && pin_is_for(&pin, &c->opt.self);
	if (needs) {
		ret->kind = NOTE_UNSHARED;
		name_folder(pin.name.p, pin.name.n, ret->folder);
		cid_copy(&ret->cid, cid);
	}
	pin_deinit(&pin);
	store_read_end(t);
	return needs;
}

void unshared_note(struct cluster *c, const struct cid *cid)
{
	struct addition *x;

	seen_tick(c); /* a member may have joined within this second */
	if (!c->tracker || seen_holders(c, NULL, NULL) == 0)
		return;
	x = calloc(1, sizeof(*x));
	if (!x || !needs_note(c, cid, &x->note)) {
		free(x);
		return;
	}
	x->c = c;
	x->batch.fn = add_note;
	x->batch.done = on_added;
	c->unshared->adding++;
	work_begin(c);
	tracker_submit(c->tracker, &x->batch);
}

/* ---- steps ---- */

static int delete_notes(struct store_txn *t, struct tracker_batch *b)
{
	const struct unshared *x = container_of(b, struct unshared, batch);
	const struct note *notes = (const void *)x->ended.data;
	int r = 0;

	for (size_t i = 0; (r == 0 || r == -ENOENT) && i < x->ended.len / sizeof(*notes); i++)
		r = notes_del(t, &notes[i]);
	return r == -ENOENT ? 0 : r;
}

static void end_step(struct tracker_batch *b, int status)
{
	struct unshared *x = container_of(b, struct unshared, batch);
	const bool continues = status == 0 && x->again && x->ended.len > 0;
	struct cluster *c = x->c;

	buf_deinit(&x->ended);
	x->running = false;
	if (continues)
		unshared_tick(c);
	work_end(c);
}

static void on_answered(void *arg)
{
	struct unshared *x = arg;

	for (size_t i = 0; i < x->questions.n; i++) {
		const struct confirm *q = &x->questions.v[i];

		/* A peer that uses the same Kubo adds no copy. */
		if (q->pinned > q->shared)
			buf_append(&x->ended, &x->asked[i], sizeof(x->asked[i]));
	}
	confirms_clear(&x->questions);
	if (x->ended.len == 0 || x->c->closing) {
		end_step(&x->batch, 0);
		return;
	}
	x->batch.fn = delete_notes;
	x->batch.done = end_step;
	tracker_submit(x->c->tracker, &x->batch);
}

static void on_allocated(struct cluster_request *rq, int status)
{
	struct unshared *x = rq->arg;

	x->allocating = false;
	if (status < 0 || cluster_change_of(rq)->pinned == 0)
		x->next_allocate_ms = clock_mono_ms() + ALLOCATE_MS;
	cluster_request_free(rq);
}

static void add_to_allocate(struct unshared *x, const struct cid *cid, struct cluster_request **rq)
{
	if (x->allocating || clock_mono_ms() < x->next_allocate_ms)
		return;
	if (!*rq) {
		*rq = cluster_change_new(CONFIRMS_MAX);
		if (!*rq)
			return;
		(*rq)->n_items = 0;
	}
	if ((*rq)->n_items < CONFIRMS_MAX)
		cid_copy(&(*rq)->items[(*rq)->n_items++].pin.cid, cid);
}

/* Asks those of the members @up that are to hold the pin. */
static void add_question(struct unshared *x, const struct note *note, const struct pin *pin,
			 const struct buf *up, struct cluster_request **allocate)
{
	const struct peerid *peers = (const void *)up->data;
	struct buf holders = BUF_INIT(0);

	for (size_t i = 0; i < up->len / sizeof(*peers); i++)
		if (pin_is_for(pin, &peers[i]))
			buf_append(&holders, &peers[i], sizeof(*peers));
	if (holders.len > 0) {
		x->asked[x->questions.n] = *note;
		confirms_add(&x->questions, &note->cid, (const void *)holders.data,
			     holders.len / sizeof(*peers), 1);
	} else if (up->len > 0 && (int64_t)pin->n_allocations < pin->replication_max &&
		   pin->n_allocations == 1) {
		add_to_allocate(x, &note->cid, allocate);
	}
	buf_deinit(&holders);
}

static void collect(struct unshared *x, const struct store_txn *t,
		    struct cluster_request **allocate)
{
	struct buf up = BUF_INIT(0);
	const bool is_alone = seen_holders(x->c, &up, NULL) == 0;
	struct note note;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	for (unsigned i = 0; i < READ_MAX && x->questions.n < CONFIRMS_MAX; i++) {
		r = notes_next(t, NOTE_UNSHARED, NULL, &x->place, &note);
		if (r < 0)
			break;
		r = is_alone ? -ENOENT : read_pin(t, &note, &pin);
		if (r == 0)
			add_question(x, &note, &pin, &up, allocate);
		else if (r == -ENOENT)
			buf_append(&x->ended, &note, sizeof(note));
		r = 0;
	}
	x->again = r == 0;
	if (r == -ENOENT)
		x->place = (struct note_place){ 0 };
	pin_deinit(&pin);
	buf_deinit(&up);
}

void unshared_tick(struct cluster *c)
{
	struct unshared *x = c->unshared;
	struct cluster_request *allocate = NULL;
	struct store_txn *t;

	if (x->running || !c->tracker || !c->rpc || c->closing || cluster_importing(c) ||
	    store_read(c->opt.store, &t) < 0)
		return;
	collect(x, t, &allocate);
	store_read_end(t);
	if (allocate) {
		cluster_change_of(allocate)->kind = CHANGE_REPIN;
		allocate->done = on_allocated;
		allocate->arg = x;
		x->allocating = true;
		cluster_post(c, allocate);
	}
	x->running = true;
	work_begin(c);
	if (x->questions.n == 0 || !confirms_ask(&x->questions, c, on_answered, x))
		on_answered(x);
}

bool versions_are_being_shared(struct cluster *c)
{
	struct buf up = BUF_INIT(0);
	struct store_txn *t;
	bool waits = c->unshared->adding > 0;

	seen_holders(c, &up, NULL);
	if (!waits && up.len > 0 && store_read(c->opt.store, &t) == 0) {
		waits = versions_unshared(t) > 0;
		store_read_end(t);
		unshared_tick(c);
	}
	buf_deinit(&up);
	return waits;
}

int unshared_new(struct cluster *c)
{
	c->unshared = calloc(1, sizeof(*c->unshared));
	if (!c->unshared)
		return -ENOMEM;
	c->unshared->c = c;
	return 0;
}

void unshared_free(struct cluster *c)
{
	free(c->unshared);
}
