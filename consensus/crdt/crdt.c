/*
 * The crdt engine: a queue of operations on the loop's thread, and at most one batch in the store
 * at a time. Operations that arrive while a batch commits share the next one: one transaction and
 * one delta.
 * Normal path: crdt_submit, run_batch (writer's thread: decide and apply), batch_done
 * (events, done, announcement).
 * Failures: a refused operation does not affect the others in its batch; when the transaction fails
 * (full disk), all of its operations fail; an import that was interrupted is finished before any
 * other operation.
 */
#include "consensus/crdt/crdt.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/crdt/crdt_internal.h"
#include "consensus/crdt/load.h"
#include "consensus/crdt/local.h"
#include "consensus/crdt/pending.h"
#include "consensus/crdt/set.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define CUT_AGAIN_MS 1000     /* delay of the next delta after a failure while batching is off */
#define GROUP_CHANGES_MAX 256 /* of one transaction, to limit its dirty pages */
/* Delay until an unfinished import is retried; doubled after each failure. */
#define RESUME_MS 1000
#define RESUME_MS_MAX 64000

static void crdt_step(struct crdt *c);

static bool batching(const struct crdt *c)
{
	return c->cfg->max_batch_size > 0 && c->cfg->max_batch_age_ms > 0;
}

/* ---- writer's thread ---- */

static int apply_change(struct local_delta *d, struct consensus_change *ch)
{
	int r = local_full(d) || local_has(d, &ch->cid) ? local_cut(d) : 0;

	if (r < 0)
		return r;
	if (ch->unpin) {
		r = local_del(d, &ch->cid, NULL, &ch->serial);
		ch->applied = r == 1;
	} else {
		r = local_put(d, &ch->cid, ch->value.data, ch->value.len, 0, &ch->serial);
		ch->applied = r == 0;
	}
	return r < 0 ? r : 0;
}

/* Decides each operation on the state that the previous ones left, and applies it. */
static int apply_group(struct store_txn *t, struct crdt *c, struct local_delta *d)
{
	for (struct consensus_op *op = c->group; op; op = op->next) {
		int r = op->decide(t, op);

		op->status = r < 0 ? r : 0;
		for (size_t i = 0; r == 1 && i < op->n_changes; i++) {
			int a = d ? apply_change(d, &op->changes[i])
				  : pending_apply(t, &op->changes[i]);

			if (a < 0)
				return a;
		}
	}
	return 0;
}

/* Pending operations are visible already. Cutting the delta can change what is visible, when
 * another peer has changed the same pin in the meantime. */
static int cut_pending(struct store_txn *t, struct crdt *c)
{
	uint64_t revision = store_info(t)->revision;
	int r = pending_cut(t);

	c->cut_changed = store_info(t)->revision != revision;
	return r;
}

static int group_pending(struct store_txn *t, struct crdt *c)
{
	int r = apply_group(t, c, NULL);

	if (r == 0 && (c->cut || store_info(t)->pending >= (uint64_t)c->cfg->max_batch_size))
		r = cut_pending(t, c);
	c->pending_after = store_info(t)->pending;
	return r;
}

static int group_delta(struct store_txn *t, struct crdt *c)
{
	struct local_delta d;
	struct cid head;
	int r = 0;

	/* Batching was switched off: pending operations come first. */
	if (store_info(t)->pending > 0)
		r = cut_pending(t, c);
	c->pending_after = 0;
	if (r == 0)
		r = local_begin(&d, t);
	if (r < 0)
		return r;
	r = apply_group(t, c, &d);
	if (r == 0)
		r = local_finish(&d, &head);
	local_clear(&d);
	return r;
}

/* An unfinished import has to be completed first, or its rest would undo this change. */
static bool refuse_group(struct store_txn *t, struct crdt *c)
{
	struct bulk_mark mark;

	if (bulk_mark_get(t, &mark) < 0)
		return false;
	for (struct consensus_op *op = c->group; op; op = op->next)
		op->status = err_set(&op->error, -EBUSY,
				     "an earlier import or large batch must be finished first; it "
				     "failed and is being retried");
	c->pending_after = store_info(t)->pending;
	return true;
}

static int run_batch(struct store_txn *t, struct store_batch *b)
{
	struct crdt *c = container_of(b, struct crdt, batch);
	uint64_t next = store_info(t)->next_block;
	int r;

	if (refuse_group(t, c))
		return 0;
	r = batching(c) ? group_pending(t, c) : group_delta(t, c);
	c->new_heads = store_info(t)->next_block != next;
	return r;
}

/* ---- loop's thread ---- */

static void report_changes(struct crdt *c, const struct consensus_op *op)
{
	const struct consensus_events *ev = c->events;

	for (size_t i = 0; i < op->n_changes; i++) {
		const struct consensus_change *ch = &op->changes[i];

		if (!ch->applied || ch->serial == 0)
			continue;
		if (ch->unpin)
			ev->pin_del(ev->arg, &ch->cid, ch->serial);
		else
			ev->pin_put(ev->arg, &ch->cid, ch->serial);
	}
}

static void cut_timer_fired(uv_timer_t *timer)
{
	struct crdt *c = container_of(timer, struct crdt, cut_timer);

	c->cut_due = true;
	crdt_step(c);
}

/* Schedules the next delta of pending operations after a batch. */
static void schedule_cut(struct crdt *c, int status)
{
	bool again = status < 0 ? c->cut : c->pending_after > 0;
	int64_t age = batching(c) ? c->cfg->max_batch_age_ms : CUT_AGAIN_MS;

	if (c->closing)
		c->cut_due = status >= 0 && again;
	else if (again && !uv_is_active((uv_handle_t *)&c->cut_timer))
		uv_timer_start(&c->cut_timer, cut_timer_fired, (uint64_t)age, 0);
	else if (status >= 0 && !again)
		uv_timer_stop(&c->cut_timer);
}

static void batch_done(struct store_batch *b, int status)
{
	struct crdt *c = container_of(b, struct crdt, batch);
	struct consensus_op *op = c->group, *next;
	bool heads = status >= 0 && c->new_heads, all = status >= 0 && c->cut_changed;

	c->busy = false;
	c->group = NULL;
	schedule_cut(c, status);
	if (status < 0)
		log_err("the pinset could not be changed: %s", strerror(-status));
	for (; op; op = next) {
		next = op->next;
		if (status < 0 && op->status == 0) {
			op->status = status;
			err_sys(&op->error, status, "writing the change to disk");
		}
		if (op->status == 0)
			report_changes(c, op);
		op->done(op, op->status);
	}
	if (all)
		c->events->all_changed(c->events->arg);
	if (heads && c->announce)
		announce_now(c->announce);
	crdt_step(c);
}

/* Takes as many operations off the queue as fit into one transaction. */
static struct consensus_op *take_group(struct crdt *c)
{
	struct consensus_op *first = c->queue, **end = &first;
	unsigned n = 0;

	/* The number of changes of an operation is unknown before it is decided, so this counts
	 * operations. */
	while (*end && n++ < GROUP_CHANGES_MAX)
		end = &(*end)->next;
	c->queue = *end;
	if (!c->queue)
		c->queue_tail = &c->queue;
	*end = NULL;
	return first;
}

/* ---- closing ---- */

static void timer_closed(uv_handle_t *h)
{
	struct crdt *c = h->data;
	void (*closed)(void *) = c->closed;
	void *arg = c->closed_arg;

	if (--c->open_timers > 0)
		return;
	heard_deinit(&c->heard);
	free(c);
	closed(arg);
}

/* Closes one part after the other; each calls this function again when it is closed. */
static void close_next(void *arg)
{
	struct crdt *c = arg;
	struct announce *announce = c->announce;
	struct dag *dag = c->dag;

	if (announce) {
		c->announce = NULL;
		announce_close(announce, close_next, c);
	} else if (dag) {
		c->dag = NULL;
		dag_close(dag, close_next, c);
	} else {
		uv_close((uv_handle_t *)&c->cut_timer, timer_closed);
		uv_close((uv_handle_t *)&c->resume_timer, timer_closed);
		uv_close((uv_handle_t *)&c->repair_timer, timer_closed);
	}
}

/* Announces the new heads, and fetches heads announced earlier, which may be missing from the new
 * history. */
static void crdt_announce(struct consensus *base)
{
	struct crdt *c = crdt_of(base);

	if (c->ending)
		return;
	if (c->announce)
		announce_now(c->announce);
	if (c->dag)
		dag_restart(c->dag);
}

/* ---- resuming an import or a large batch after a failure or a crash ---- */

static int resume_job(struct store_txn *none, struct store_batch *b)
{
	return crdt_load_resume(container_of(b, struct crdt, batch)->store);
}

static void resume_again(uv_timer_t *timer)
{
	struct crdt *c = container_of(timer, struct crdt, resume_timer);

	c->resume_due = true;
	crdt_step(c);
}

static void resume_done(struct store_batch *b, int status)
{
	struct crdt *c = container_of(b, struct crdt, batch);

	c->busy = false;
	if (status < 0) {
		c->resume_ms = c->resume_ms ? 2 * c->resume_ms : RESUME_MS;
		if (c->resume_ms > RESUME_MS_MAX)
			c->resume_ms = RESUME_MS_MAX;
		log_err("could not resume an import or a large batch: %s; retrying in %u s",
			strerror(-status), c->resume_ms / 1000);
		uv_timer_start(&c->resume_timer, resume_again, c->resume_ms, 0);
	} else {
		c->resume_ms = 0;
		c->events->all_changed(c->events->arg);
		crdt_announce(&c->base);
	}
	crdt_step(c);
}

static void crdt_resume(struct consensus *base)
{
	struct crdt *c = crdt_of(base);

	c->resume_due = true;
	crdt_step(c);
}

/* ---- the queue ---- */

static void crdt_step(struct crdt *c)
{
	if (c->busy)
		return;
	if (c->resume_due && !c->closing) { /* before any queued operation */
		c->busy = true;
		c->resume_due = false;
		c->batch = (struct store_batch){ .fn = resume_job, .done = resume_done };
		store_submit_job(c->store, &c->batch);
		return;
	}
	if (!c->queue && !c->cut_due) {
		if (c->closing && !c->ending) {
			c->ending = true;
			close_next(c);
		}
		return;
	}
	c->busy = true;
	c->cut = c->cut_due;
	c->cut_due = false;
	c->group = take_group(c);
	c->new_heads = c->cut_changed = false;
	c->batch = (struct store_batch){ .fn = run_batch, .done = batch_done };
	store_submit(c->store, &c->batch);
}

static void crdt_submit(struct consensus *base, struct consensus_op *op)
{
	struct crdt *c = crdt_of(base);

	op->next = NULL;
	op->status = 0;
	*c->queue_tail = op;
	c->queue_tail = &op->next;
	crdt_step(c);
}

static void crdt_close(struct consensus *base, void (*closed)(void *arg), void *arg)
{
	struct crdt *c = crdt_of(base);

	c->closing = true;
	c->closed = closed;
	c->closed_arg = arg;
	/* Pending operations become a delta before the engine closes, as in the reference. */
	c->cut_due = c->cut_due || uv_is_active((uv_handle_t *)&c->cut_timer);
	crdt_step(c);
}

static int crdt_load(struct consensus *base, struct consensus_loader **ret)
{
	struct crdt *c = crdt_of(base);

	return crdt_load_new(c->store, &c->others_known, ret);
}

/* Runs are jobs of the writer: no other transaction comes in between, and none of them waits for
 * other peers. */
static void crdt_run(struct consensus *base, struct store_batch *b)
{
	store_submit_job(crdt_of(base)->store, b);
}

static int crdt_apply_many(struct consensus *base, const struct consensus_many *m, struct err *e)
{
	return crdt_load_many(crdt_of(base)->store, m, e);
}

static int crdt_clean(struct consensus *base, struct err *e)
{
	int r = store_clean(crdt_of(base)->store);

	return r < 0 ? err_sys(e, r, "deleting the pinset") : 0;
}

/* No operation waits for other peers. */
static void crdt_stopping(struct consensus *base)
{
}

static bool trusts_peer(struct consensus *base, const struct peerid *peer)
{
	return crdt_trusts(crdt_of(base)->cfg, NULL, peer);
}

static const char *crdt_topic(struct consensus *base)
{
	const struct crdt_net *net = crdt_of(base)->net;

	return net ? net->topic : NULL;
}

static bool crdt_caught_up(struct consensus *base)
{
	struct consensus_sync sync;

	crdt_sync_state(base, &sync);
	return sync.coming == 0;
}

static const struct consensus_ops crdt_ops = {
	.name = "crdt",
	.submit = crdt_submit,
	.load = crdt_load,
	.run = crdt_run,
	.apply_many = crdt_apply_many,
	.clean = crdt_clean,
	.resume = crdt_resume,
	.announce = crdt_announce,
	.stopping = crdt_stopping,
	.trusts = trusts_peer,
	.caught_up = crdt_caught_up,
	.topic = crdt_topic,
	.sync = crdt_sync_state,
	.heads_of = crdt_heads_of,
	.has_heads = crdt_has_heads,
	.each_value = set_each_value,
	.close = crdt_close,
};

int crdt_new(struct store *s, uv_loop_t *loop, const struct crdt_config *cfg,
	     const struct consensus_events *events, struct consensus **ret, struct err *e)
{
	struct crdt *c = calloc(1, sizeof(*c));
	struct bulk_mark mark;
	struct store_txn *t;
	int r;

	if (!c)
		return err_sys(e, -ENOMEM, "starting the crdt engine");
	c->base.ops = &crdt_ops;
	c->store = s;
	c->cfg = cfg;
	c->events = events;
	c->queue_tail = &c->queue;
	r = store_read(s, &t);
	if (r < 0) {
		free(c);
		return err_sys(e, r, "reading the pinset");
	}
	heard_init(&c->heard);
	uv_timer_init(loop, &c->cut_timer);
	uv_timer_init(loop, &c->resume_timer);
	uv_timer_init(loop, &c->repair_timer);
	c->cut_timer.data = c->resume_timer.data = c->repair_timer.data = c;
	c->open_timers = 3;
	/* Pending operations of the last run are due now. */
	c->cut_due = store_info(t)->pending > 0;
	c->resume_due = bulk_mark_get(t, &mark) == 0;
	store_read_end(t);
	*ret = &c->base;
	crdt_step(c);
	return 0;
}
