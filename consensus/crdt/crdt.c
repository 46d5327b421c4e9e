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
#include "util/backoff.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define CUT_AGAIN_MS 1000     /* delay of the next delta after a failure while batching is off */
#define GROUP_CHANGES_MAX 256 /* changes per transaction, to limit its dirty pages */
/* Delay until an unfinished import is retried; doubled after each failure. */
#define RESUME_MS 1000
#define RESUME_MS_MAX 64000

static void crdt_step(struct crdt *crdt);

static bool batching(const struct crdt *crdt)
{
	return crdt->cfg->max_batch_size > 0 && crdt->cfg->max_batch_age_ms > 0;
}

/* ---- writer's thread ---- */

static int apply_change(struct local_delta *local, struct consensus_change *change)
{
	int r = local_full(local) || local_has(local, &change->cid) ? local_cut(local) : 0;

	if (r < 0)
		return r;
	if (change->unpin) {
		r = local_del(local, &change->cid, NULL, &change->serial);
		change->applied = r == 1;
	} else {
		r = local_put(local, &change->cid, change->value.data, change->value.len, 0,
			      &change->serial);
		change->applied = r == 0;
	}
	return r < 0 ? r : 0;
}

/* Decides each operation on the state that the previous ones left, and applies it. */
static int apply_group(struct store_txn *txn, struct crdt *crdt, struct local_delta *local)
{
	for (struct consensus_op *op = crdt->group; op; op = op->next) {
		int r = op->decide(txn, op);

		op->status = r < 0 ? r : 0;
		for (size_t i = 0; r == 1 && i < op->n_changes; i++) {
			int a = local ? apply_change(local, &op->changes[i])
				      : pending_apply(txn, &op->changes[i]);

			if (a < 0)
				return a;
		}
	}
	return 0;
}

/* Pending operations are visible already. Cutting the delta can change what is visible, when
 * another peer has changed the same pin in the meantime. */
static int cut_pending(struct store_txn *txn, struct crdt *crdt)
{
	uint64_t revision = store_info(txn)->revision;
	int r = pending_cut(txn);

	crdt->cut_changed = store_info(txn)->revision != revision;
	return r;
}

static int group_pending(struct store_txn *txn, struct crdt *crdt)
{
	int r = apply_group(txn, crdt, NULL);

	if (r == 0 &&
	    (crdt->cut || store_info(txn)->pending >= (uint64_t)crdt->cfg->max_batch_size))
		r = cut_pending(txn, crdt);
	crdt->pending_after = store_info(txn)->pending;
	return r;
}

static int group_delta(struct store_txn *txn, struct crdt *crdt)
{
	struct local_delta local;
	struct cid head;
	int r = 0;

	/* Batching was switched off: pending operations come first. */
	if (store_info(txn)->pending > 0)
		r = cut_pending(txn, crdt);
	crdt->pending_after = 0;
	if (r == 0)
		r = local_begin(&local, txn);
	if (r < 0)
		return r;
	r = apply_group(txn, crdt, &local);
	if (r == 0)
		r = local_finish(&local, &head);
	local_clear(&local);
	return r;
}

/* An unfinished import has to be completed first, or its rest would undo this change. */
static bool refuse_group(struct store_txn *txn, struct crdt *crdt)
{
	struct bulk_progress progress;

	if (bulk_progress_get(txn, &progress) < 0)
		return false;
	for (struct consensus_op *op = crdt->group; op; op = op->next)
		op->status = err_set(&op->error, -EBUSY,
				     "an earlier import or large batch must be finished first; it "
				     "failed and is being retried");
	crdt->pending_after = store_info(txn)->pending;
	return true;
}

static int run_batch(struct store_txn *txn, struct store_batch *batch)
{
	struct crdt *crdt = container_of(batch, struct crdt, batch);
	uint64_t next = store_info(txn)->next_block;
	int r;

	if (refuse_group(txn, crdt))
		return 0;
	r = batching(crdt) ? group_pending(txn, crdt) : group_delta(txn, crdt);
	crdt->new_heads = store_info(txn)->next_block != next;
	return r;
}

/* ---- loop's thread ---- */

static void report_changes(struct crdt *crdt, const struct consensus_op *op)
{
	const struct consensus_events *events = crdt->events;

	for (size_t i = 0; i < op->n_changes; i++) {
		const struct consensus_change *change = &op->changes[i];

		if (!change->applied || change->serial == 0)
			continue;
		if (change->unpin)
			events->pin_del(events->arg, &change->cid, change->serial);
		else
			events->pin_put(events->arg, &change->cid, change->serial);
	}
}

static void cut_timer_fired(uv_timer_t *timer)
{
	struct crdt *crdt = container_of(timer, struct crdt, cut_timer);

	crdt->cut_due = true;
	crdt_step(crdt);
}

/* Schedules the next delta of pending operations after a batch. */
static void schedule_cut(struct crdt *crdt, int status)
{
	bool again = status < 0 ? crdt->cut : crdt->pending_after > 0;
	int64_t age = batching(crdt) ? crdt->cfg->max_batch_age_ms : CUT_AGAIN_MS;

	if (crdt->closing)
		crdt->cut_due = status >= 0 && again;
	else if (again && !uv_is_active((uv_handle_t *)&crdt->cut_timer))
		uv_timer_start(&crdt->cut_timer, cut_timer_fired, (uint64_t)age, 0);
	else if (status >= 0 && !again)
		uv_timer_stop(&crdt->cut_timer);
}

static void batch_done(struct store_batch *batch, int status)
{
	struct crdt *crdt = container_of(batch, struct crdt, batch);
	struct consensus_op *op = crdt->group, *next;
	bool heads = status >= 0 && crdt->new_heads, all = status >= 0 && crdt->cut_changed;

	crdt->busy = false;
	crdt->group = NULL;
	if (crdt->dag)
		dag_note_local_change(crdt->dag);
	schedule_cut(crdt, status);
	if (status < 0)
		log_err("the pinset could not be changed: %s", strerror(-status));
	for (; op; op = next) {
		next = op->next;
		if (status < 0 && op->status == 0) {
			op->status = status;
			err_sys(&op->error, status, "writing the change to disk");
		}
		if (op->status == 0)
			report_changes(crdt, op);
		op->done(op, op->status);
	}
	if (all)
		crdt->events->all_changed(crdt->events->arg);
	if (heads && crdt->announce)
		announce_now(crdt->announce);
	crdt_step(crdt);
}

/* Takes as many operations off the queue as fit into one transaction. */
static struct consensus_op *take_group(struct crdt *crdt)
{
	struct consensus_op *first = crdt->queue, **end = &first;
	unsigned n = 0;

	/* The number of changes of an operation is unknown before it is decided, so this counts
	 * operations. */
	while (*end && n++ < GROUP_CHANGES_MAX)
		end = &(*end)->next;
	crdt->queue = *end;
	if (!crdt->queue)
		crdt->queue_tail = &crdt->queue;
	*end = NULL;
	return first;
}

/* ---- closing ---- */

static void timer_closed(uv_handle_t *handle)
{
	struct crdt *crdt = handle->data;
	void (*closed)(void *) = crdt->closed;
	void *arg = crdt->closed_arg;

	if (--crdt->open_timers > 0)
		return;
	heard_deinit(&crdt->heard);
	free(crdt);
	closed(arg);
}

/* Closes one part after the other; each calls this function again when it is closed. */
static void close_next(void *arg)
{
	struct crdt *crdt = arg;
	struct announce *announce = crdt->announce;
	struct dag *dag = crdt->dag;

	if (announce) {
		crdt->announce = NULL;
		announce_close(announce, close_next, crdt);
	} else if (dag) {
		crdt->dag = NULL;
		dag_close(dag, close_next, crdt);
	} else {
		uv_close((uv_handle_t *)&crdt->cut_timer, timer_closed);
		uv_close((uv_handle_t *)&crdt->resume_timer, timer_closed);
		uv_close((uv_handle_t *)&crdt->repair_timer, timer_closed);
	}
}

/* Announces the new heads. If the history was replaced, also fetches the heads of the other peers
 * again. Their last announcements lack the changes that this peer has made since, and their next
 * ones omit the heads that this peer has announced, so the peers are asked. */
static void crdt_announce(struct consensus *base)
{
	struct crdt *crdt = crdt_of(base);

	if (crdt->ending)
		return;
	if (crdt->dag && dag_restart(crdt->dag)) {
		heard_mark_outdated(&crdt->heard, NULL);
		if (crdt->net->restart)
			crdt->net->restart(crdt->net->arg);
	}
	if (crdt->announce)
		announce_now(crdt->announce);
}

/* ---- resuming an import or a large batch after a failure or a crash ---- */

static int resume_job(struct store_txn *none, struct store_batch *batch)
{
	return crdt_load_resume(container_of(batch, struct crdt, batch)->store);
}

static void resume_again(uv_timer_t *timer)
{
	struct crdt *crdt = container_of(timer, struct crdt, resume_timer);

	crdt->resume_due = true;
	crdt_step(crdt);
}

static void resume_done(struct store_batch *batch, int status)
{
	struct crdt *crdt = container_of(batch, struct crdt, batch);

	crdt->busy = false;
	if (status < 0) {
		crdt->resume_ms =
		    (unsigned)backoff_next_ms(crdt->resume_ms, RESUME_MS, RESUME_MS_MAX);
		log_err("could not resume an import or a large batch: %s; retrying in %u s",
			strerror(-status), crdt->resume_ms / 1000);
		uv_timer_start(&crdt->resume_timer, resume_again, crdt->resume_ms, 0);
	} else {
		crdt->resume_ms = 0;
		crdt->events->all_changed(crdt->events->arg);
		crdt_announce(&crdt->base);
	}
	crdt_step(crdt);
}

static void crdt_resume(struct consensus *base)
{
	struct crdt *crdt = crdt_of(base);

	crdt->resume_due = true;
	crdt_step(crdt);
}

/* ---- the queue ---- */

static void crdt_step(struct crdt *crdt)
{
	if (crdt->busy)
		return;
	if (crdt->resume_due && !crdt->closing) { /* before any queued operation */
		crdt->busy = true;
		crdt->resume_due = false;
		crdt->batch = (struct store_batch){ .fn = resume_job, .done = resume_done };
		store_submit_job(crdt->store, &crdt->batch);
		return;
	}
	if (!crdt->queue && !crdt->cut_due) {
		if (crdt->closing && !crdt->ending) {
			crdt->ending = true;
			close_next(crdt);
		}
		return;
	}
	crdt->busy = true;
	crdt->cut = crdt->cut_due;
	crdt->cut_due = false;
	crdt->group = take_group(crdt);
	crdt->new_heads = crdt->cut_changed = false;
	crdt->batch = (struct store_batch){ .fn = run_batch, .done = batch_done };
	store_submit(crdt->store, &crdt->batch);
}

static void crdt_submit(struct consensus *base, struct consensus_op *op)
{
	struct crdt *crdt = crdt_of(base);

	op->next = NULL;
	op->status = 0;
	*crdt->queue_tail = op;
	crdt->queue_tail = &op->next;
	if (crdt->dag)
		dag_note_local_change(crdt->dag);
	crdt_step(crdt);
}

static void crdt_close(struct consensus *base, void (*closed)(void *arg), void *arg)
{
	struct crdt *crdt = crdt_of(base);

	crdt->closing = true;
	crdt->closed = closed;
	crdt->closed_arg = arg;
	/* Pending operations become a delta before the engine closes, as in the reference. */
	crdt->cut_due = crdt->cut_due || uv_is_active((uv_handle_t *)&crdt->cut_timer);
	crdt_step(crdt);
}

static int crdt_load(struct consensus *base, struct consensus_loader **ret)
{
	struct crdt *crdt = crdt_of(base);

	return crdt_load_new(crdt->store, &crdt->others_known, ret);
}

/* Runs are jobs of the writer: no other transaction comes in between, and none of them waits for
 * other peers. */
static void crdt_run(struct consensus *base, struct store_batch *batch)
{
	store_submit_job(crdt_of(base)->store, batch);
}

static int crdt_apply_many(struct consensus *base, const struct consensus_many *many, struct err *e)
{
	return crdt_load_many(crdt_of(base)->store, many, e);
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

int crdt_new(struct store *store, uv_loop_t *loop, const struct crdt_config *cfg,
	     const struct consensus_events *events, struct consensus **ret, struct err *e)
{
	struct crdt *crdt = calloc(1, sizeof(*crdt));
	struct bulk_progress progress;
	struct store_txn *txn;
	int r;

	if (!crdt)
		return err_sys(e, -ENOMEM, "starting the crdt engine");
	crdt->base.ops = &crdt_ops;
	crdt->store = store;
	crdt->cfg = cfg;
	crdt->events = events;
	crdt->queue_tail = &crdt->queue;
	r = store_read(store, &txn);
	if (r < 0) {
		free(crdt);
		return err_sys(e, r, "reading the pinset");
	}
	heard_init(&crdt->heard);
	uv_timer_init(loop, &crdt->cut_timer);
	uv_timer_init(loop, &crdt->resume_timer);
	uv_timer_init(loop, &crdt->repair_timer);
	crdt->cut_timer.data = crdt->resume_timer.data = crdt->repair_timer.data = crdt;
	crdt->open_timers = 3;
	/* Pending operations of the last run are due now. */
	crdt->cut_due = store_info(txn)->pending > 0;
	crdt->resume_due = bulk_progress_get(txn, &progress) == 0;
	store_read_end(txn);
	*ret = &crdt->base;
	crdt_step(crdt);
	return 0;
}
