/*
 * A step reads some notes (collect), asks the holders of the present versions that are allocated
 * elsewhere, and moves the notes that are not needed to the list of unpins (end_notes). That batch
 * decides again, since the pinset can change meanwhile.
 */
#include "cluster/versions/last_copy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/confirm.h"
#include "cluster/safety/complete.h"
#include "cluster/tracker/tracker.h"
#include "cluster/versions/sweep.h"
#include "cluster/versions/versions.h"
#include "store/history.h"
#include "store/notes.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "files"
#include "util/log.h"

#define NOTES_AT_ONCE 256
#define ROWS_AT_ONCE 4096 /* pins that a step reads for their names */
#define ASK_MS 3000       /* between two questions to the holders */

struct ending {
	struct note note;
	const struct confirm *question; /* about the present version; NULL: none is needed */
};

struct last_copy {
	struct cluster *c;
	struct note_place place;
	int64_t started_ms, next_ask_ms;
	int64_t awaited_move; /* at the start of the step */
	bool running, again;
	struct ending *endings; /* NOTES_AT_ONCE during a step */
	size_t n;
	struct confirms questions;
	struct tracker_batch batch;
};

/* The history of the name of one note after the other. */
struct reading {
	struct history history;
	char folder[NAME_FOLDER_MAX + 1];
	size_t rows;
	int64_t awaited_move;
};

static int read_fate(const struct store_txn *t, const struct note *note, struct reading *x,
		     enum history_fate *ret)
{
	struct cid cid;

	if (strcmp(x->folder, note->folder) != 0) {
		int r = history_read(t, note->folder, &x->history);

		if (r < 0)
			return r;
		strcpy(x->folder, note->folder);
		x->rows += x->history.n;
		x->history.awaited_move = x->awaited_move;
	}
	for (size_t i = x->history.n; i-- > 0 && x->history.entries[i].state == HISTORY_KEPT;) {
		history_cid(&x->history, &x->history.entries[i], &cid);
		if (cid_equal(&cid, &note->cid)) {
			*ret = history_fate(&x->history, &x->history.entries[i]);
			return 0;
		}
	}
	return -ENOENT;
}

/* While an import is applied, or names are being indexed, a name can seem to be gone. */
static bool has_all_names(const struct store_txn *t)
{
	struct bulk_mark mark;

	return store_info(t)->names_after == 0 && bulk_mark_get(t, &mark) == -ENOENT;
}

/* ---- writer's thread ---- */

static bool is_handed_over(const struct ending *ending, const struct history *history)
{
	const struct confirm *q = ending->question;
	struct cid present;

	if (!q || q->pinned < q->needed)
		return false;
	history_cid(history, history_newest(history, NULL), &present);
	return cid_equal(&present, &q->cid);
}

static int end_notes(struct store_txn *t, struct tracker_batch *b)
{
	const struct last_copy *x = container_of(b, struct last_copy, batch);
	struct reading reading = { .awaited_move = x->awaited_move };
	enum history_fate fate;
	int r = 0;

	for (size_t i = 0; r == 0 && i < x->n && has_all_names(t); i++) {
		const struct ending *ending = &x->endings[i];

		r = read_fate(t, &ending->note, &reading, &fate);
		if (r == 0 && (fate == HISTORY_UNPIN || (fate == HISTORY_HAND_OVER &&
							 is_handed_over(ending, &reading.history))))
			r = notes_unpin(t, &ending->note, clock_now_ns() + UNPIN_DELAY_NS);
		r = r == -ENOENT ? 0 : r; /* a user has released it */
	}
	history_deinit(&reading.history);
	return r;
}

/* ---- loop's thread ---- */

static void end_step(struct last_copy *x)
{
	confirms_clear(&x->questions);
	free(x->endings);
	x->endings = NULL;
	x->n = 0;
	x->running = false;
}

static void on_ended(struct tracker_batch *b, int status)
{
	struct last_copy *x = container_of(b, struct last_copy, batch);
	struct cluster *c = x->c;

	if (status < 0)
		log_warn("could not queue earlier versions to be unpinned: %s; retrying",
			 strerror(-status));
	end_step(x);
	if (status == 0 && x->again)
		last_copy_tick(c);
	work_end(c);
}

static void on_answered(void *arg)
{
	struct last_copy *x = arg;
	bool any = false;

	for (size_t i = 0; i < x->n; i++) {
		const struct confirm *q = x->endings[i].question;

		any |= !q || q->pinned >= q->needed;
	}
	if (!any || x->c->closing) {
		x->again = false;
		on_ended(&x->batch, 0);
		return;
	}
	x->batch.fn = end_notes;
	x->batch.done = on_ended;
	tracker_submit(x->c->tracker, &x->batch);
}

/* Adds the question whether the holders have the present version. NULL: not now. */
static const struct confirm *add_question(struct last_copy *x, const struct store_txn *t,
					  const struct history *history)
{
	const struct confirm *q = NULL;
	struct cid cid;
	struct pin pin;

	if (!x->c->rpc || x->questions.n == CONFIRMS_MAX || clock_mono_ms() < x->next_ask_ms)
		return NULL;
	history_cid(history, history_newest(history, NULL), &cid);
	pin_init(&pin);
	if (pinset_read(t, &cid, &pin, NULL) == 0)
		q = confirms_add_pin(&x->questions, x->c, &pin);
	pin_deinit(&pin);
	return q;
}

/* Changes on this disk take their unchanged files from the version that they were made to. */
static void spare_bases(struct last_copy *x)
{
	struct buf bases = BUF_INIT(0);
	const int r = versions_unstored_bases(x->c, &bases);
	const struct cid *cids = (const void *)bases.data;
	size_t kept = 0;

	for (size_t i = 0; r == 0 && i < x->n; i++) {
		bool is_base = false;

		for (size_t k = 0; !is_base && k < bases.len / sizeof(*cids); k++)
			is_base = cid_equal(&cids[k], &x->endings[i].note.cid);
		if (!is_base)
			x->endings[kept++] = x->endings[i];
	}
	x->n = kept;
	buf_deinit(&bases);
}

static void collect(struct last_copy *x, const struct store_txn *t)
{
	struct reading reading = { .awaited_move = x->awaited_move };
	enum history_fate fate;
	struct note note;
	int r = 0;

	while (r == 0 && x->n < NOTES_AT_ONCE && reading.rows < ROWS_AT_ONCE &&
	       (r = notes_next(t, NOTE_KEPT, NULL, &x->place, &note)) == 0) {
		const struct confirm *question;

		if (read_fate(t, &note, &reading, &fate) < 0 || fate == HISTORY_KEEP)
			continue;
		question = fate == HISTORY_HAND_OVER ? add_question(x, t, &reading.history) : NULL;
		if (fate == HISTORY_HAND_OVER && !question)
			continue;
		if (!x->endings)
			x->endings = calloc(NOTES_AT_ONCE, sizeof(*x->endings));
		if (x->endings)
			x->endings[x->n++] = (struct ending){ note, question };
	}
	x->again = r == 0;
	if (r == -ENOENT)
		x->place = (struct note_place){ 0 };
	history_deinit(&reading.history);
}

void last_copy_tick(struct cluster *c)
{
	struct last_copy *x = c->last_copy;
	struct store_txn *t;

	x->again = true;
	if (x->running || !c->tracker || c->closing || cluster_importing(c) ||
	    store_read(c->opt.store, &t) < 0)
		return;
	x->awaited_move = sweep_awaited_move(c);
	if (has_all_names(t))
		collect(x, t);
	store_read_end(t);
	/* The changes that this peer lacks can bring the name back. */
	if (x->n > 0 && cluster_is_behind(c, clock_mono_ms() - x->started_ms < TRACKER_BEHIND_MS))
		x->n = 0;
	if (x->n > 0)
		spare_bases(x);
	if (x->n == 0) {
		end_step(x);
		return;
	}
	x->running = true;
	work_begin(c);
	if (x->questions.n > 0)
		x->next_ask_ms = clock_mono_ms() + ASK_MS;
	if (x->questions.n == 0 || !confirms_ask(&x->questions, c, on_answered, x))
		on_answered(x);
}

int last_copy_new(struct cluster *c)
{
	c->last_copy = calloc(1, sizeof(*c->last_copy));
	if (!c->last_copy)
		return -ENOMEM;
	c->last_copy->c = c;
	c->last_copy->started_ms = clock_mono_ms();
	return 0;
}

void last_copy_free(struct cluster *c)
{
	free(c->last_copy);
}
