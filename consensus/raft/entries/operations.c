#include "consensus/raft/entries/operations.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/clock.h"
#include "util/container.h"

#define GROUP_MAX 256 /* operations per entry */

struct group {
	struct operations *os;
	struct proposal proposal;
	struct store_batch batch;
	struct consensus_op *ops;
	struct consensus_op *rest; /* the first operation that did not fit */
	uint64_t revision;         /* the revision that the operations were decided on */
};

static bool has_changes(const struct consensus_op *op)
{
	return op->status == 0 && op->n_changes > 0;
}

/* ---- deciding operations: the writer's thread ---- */

/* Decides the operations in a transaction that is aborted afterwards. */
static int operations_decide(struct store_txn *txn, struct store_batch *batch)
{
	struct group *group = container_of(batch, struct group, batch);
	const struct entry_head head = { .kind = ENTRY_CHANGES };
	struct buf *entry = &group->proposal.entry;
	int r;

	group->revision = store_info(txn)->revision;
	r = entry_begin(entry, &head);
	for (struct consensus_op *op = group->ops; r >= 0 && op; op = op->next) {
		if (entry->len >= ENTRY_GROUP_BYTES) {
			group->rest = op;
			break;
		}
		op->error = (struct err){ 0 };
		r = fsm_dry_run(txn, op, entry);
		if (r >= 0 && op->status == -EFBIG && op != group->ops) {
			group->rest = op; /* the operation may fit into an entry of its own */
			break;
		}
	}
	if (r >= 0)
		r = entry_end(entry);
	return r < 0 ? r : -ECANCELED;
}

/* ---- the loop ---- */

static void finish_op(struct consensus_op *op, int status, const char *why)
{
	if (status < 0 && op->error.code == 0)
		err_set(&op->error, status, "%s", why);
	op->done(op, status);
}

/* Puts operations back at the head of the queue. */
static void operations_requeue(struct operations *operations, struct consensus_op *ops)
{
	struct consensus_op *last = ops;

	if (!ops)
		return;
	while (last->next)
		last = last->next;
	last->next = operations->queue;
	if (!operations->queue)
		operations->tail = &last->next;
	operations->queue = ops;
}

/* Detaches the operations that did not fit. */
static struct consensus_op *detach_rest(struct group *group)
{
	struct consensus_op **at = &group->ops, *rest = group->rest;

	while (*at != rest)
		at = &(*at)->next;
	*at = NULL;
	group->rest = NULL;
	return rest;
}

static void group_free(struct group *group)
{
	group->os->under_way--;
	buf_deinit(&group->proposal.entry);
	free(group);
}

static void finish_group(struct group *group, int status, const char *why)
{
	struct consensus_op *op = group->ops, *next;

	for (; op; op = next) {
		next = op->next;
		finish_op(op, status, why);
	}
	group_free(group);
}

/* ---- after applying ---- */

static void note_serials(struct consensus_op *op, uint32_t operation,
			 const struct fsm_report *report)
{
	size_t i = 0;

	for (uint32_t j = 0; j < report->n_changes && i < op->n_changes; j++) {
		if (report->changes[j].operation != operation)
			continue;
		while (i < op->n_changes &&
		       !cid_equal(&op->changes[i].cid, &report->changes[j].cid))
			i++;
		if (i == op->n_changes)
			return;
		op->changes[i].serial = report->changes[j].serial;
		op->changes[i].applied = true;
	}
}

/* A result without changes ("nothing to do", or an error) is final if it was decided on all entries
 * that had been committed when the operation was submitted. If the group has earlier operations
 * with changes, the result depends on these being applied. */
static bool is_certain(const struct consensus_op *op, bool after)
{
	return op->up_to_date && !after;
}

static void complete_group(struct group *group, const struct fsm_report *report)
{
	struct consensus_op *op = group->ops, *next, *again = NULL, **end = &again;
	/* Equal revisions mean that no other entry was applied in between. */
	bool same = report->revision_before == group->revision;
	uint32_t operation = 0;

	for (; op; op = next) {
		bool changes = has_changes(op);
		bool ok = changes ? operation < report->n_outcomes &&
					report->outcomes[operation] == FSM_APPLIED
				  : same || is_certain(op, operation > 0);

		next = op->next;
		if (changes)
			note_serials(op, operation++, report);
		if (ok) {
			finish_op(op, op->status, "refused");
			continue;
		}
		op->up_to_date = true;
		op->next = NULL;
		*end = op;
		end = &op->next;
	}
	operations_requeue(group->os, again);
}

#define MAY_COME "the change may still be committed, check before retrying"

static void finish_unknown(struct group *group)
{
	const struct operations *operations = group->os;
	struct err why = { 0 };
	char text[sizeof(why.msg) + sizeof(MAY_COME) + 2];

	if (!operations->explain || operations->explain(operations->arg, &why) == 0)
		err_set(&why, -ETIMEDOUT, "timed out waiting for a quorum");
	snprintf(text, sizeof(text), "%s; " MAY_COME, why.msg);
	/* Any other error would mean that nothing was changed. */
	finish_group(group, -ETIMEDOUT, text);
}

static void proposal_done(struct proposal *proposal, enum proposal_fate fate,
			  const struct fsm_report *report)
{
	struct group *group = container_of(proposal, struct group, proposal);

	switch (fate) {
	case PROPOSAL_APPLIED:
		complete_group(group, report);
		break;
	case PROPOSAL_DROPPED:
		operations_requeue(group->os, group->ops);
		break;
	case PROPOSAL_UNKNOWN:
		finish_unknown(group);
		return;
	}
	group_free(group);
}

/* ---- after deciding ---- */

/* Completes operations whose result needs no entry. */
static void finish_certain(struct group *group)
{
	struct consensus_op **at = &group->ops, *op;
	bool after = false;

	while ((op = *at)) {
		after = after || has_changes(op);
		if (has_changes(op) || !is_certain(op, after)) {
			at = &op->next;
			continue;
		}
		*at = op->next;
		finish_op(op, op->status, "refused");
	}
}

static void on_decided(struct store_batch *batch, int status)
{
	struct group *group = container_of(batch, struct group, batch);
	struct operations *operations = group->os;

	operations->deciding = NULL;
	if (status != -ECANCELED) {
		finish_group(group, status, strerror(-status));
		return;
	}
	if (group->rest)
		operations_requeue(operations, detach_rest(group));
	finish_certain(group);
	if (!group->ops) {
		group_free(group);
		return;
	}
	group->proposal.until_ms = clock_mono_ms() + operations->wait_ms;
	proposals_add(operations->proposals, &group->proposal);
}

/* ---- the queue ---- */

static void take_group(struct operations *operations)
{
	struct group *group = calloc(1, sizeof(*group));
	struct consensus_op **end;
	unsigned n = 0;

	if (!group)
		return; /* the next call tries again */
	group->os = operations;
	group->proposal.done = proposal_done;
	group->ops = operations->queue;
	for (end = &group->ops; *end && n < GROUP_MAX; n++)
		end = &(*end)->next;
	operations->queue = *end;
	if (!operations->queue)
		operations->tail = &operations->queue;
	*end = NULL;
	operations->under_way++;
	operations->deciding = group;
	group->batch = (struct store_batch){ .fn = operations_decide, .done = on_decided };
	store_submit(operations->store, &group->batch);
}

static void fail_waiting(struct operations *operations, int why, const char *reason, bool final)
{
	int64_t since = clock_mono_ms() - operations->wait_ms;
	struct consensus_op *op;

	while ((op = operations->queue) && (final || op->since_ms <= since)) {
		operations->queue = op->next;
		if (!operations->queue)
			operations->tail = &operations->queue;
		op->error = (struct err){ 0 };
		finish_op(op, why, reason);
	}
}

void operations_init(struct operations *operations, struct store *store,
		     struct proposals *proposals, int64_t wait_ms)
{
	*operations =
	    (struct operations){ .store = store, .proposals = proposals, .wait_ms = wait_ms };
	operations->tail = &operations->queue;
}

void operations_add(struct operations *operations, struct consensus_op *op)
{
	op->next = NULL;
	op->status = 0;
	op->up_to_date = false;
	op->since_ms = clock_mono_ms();
	*operations->tail = op;
	operations->tail = &op->next;
}

/* One group at a time: operations that arrive meanwhile form the next group, and are decided on its
 * result. */
void operations_update(struct operations *operations, int why, const char *reason, bool final)
{
	if (why < 0)
		fail_waiting(operations, why, reason, final);
	else if (operations->queue && operations->under_way == 0 &&
		 proposals_have_room(operations->proposals))
		take_group(operations);
}

bool operations_idle(const struct operations *operations)
{
	return !operations->queue && operations->under_way == 0;
}
