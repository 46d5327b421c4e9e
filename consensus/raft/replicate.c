#include "consensus/raft/replicate.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "consensus/raft/availability.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define WINDOW 8                 /* parts in flight */
#define TRIES 3                  /* each from the first part on */
#define COMMIT_MS 60000          /* time limit per part, and minimum for the commit */
#define COMMIT_BYTES_PER_MS 2000 /* added to the commit's limit for slow disks */

struct sending {
	struct raft_node *node;
	const struct replication *how;
	bool decided;
	uint64_t revision; /* the pinset revision that the load was decided on */
	struct loop_call call;
	struct buf *entry; /* to be proposed by @call; NULL: it only waits */
	struct load_spool *spool;
	uint64_t offset;
	int64_t wait_ms; /* time limit of the next entry */
	unsigned under_way;
	unsigned limit; /* the call returns when at most this many entries are in flight */
	bool waiting;
	atomic_bool lost; /* a part, or the commit, was not applied */
	bool unknown;     /* the result of an entry is unknown */
	struct err why;   /* the disk error behind @unknown, if any */
};

struct sent {
	struct proposal proposal;
	struct sending *sending;
};

/* ---- the loop ---- */

static void check_limit(struct sending *sending)
{
	if (!sending->waiting || sending->under_way > sending->limit)
		return;
	sending->waiting = false;
	loop_call_end(&sending->call, 0);
}

static void on_sent_entry(struct proposal *proposal, enum proposal_fate fate,
			  const struct fsm_report *report)
{
	struct sent *sent = container_of(proposal, struct sent, proposal);
	struct sending *sending = sent->sending;

	if (fate == PROPOSAL_UNKNOWN && !sending->unknown)
		availability_explain(sending->node, &sending->why);
	sending->unknown |= fate == PROPOSAL_UNKNOWN;
	if (fate != PROPOSAL_APPLIED || report->malformed ||
	    (report->n_outcomes > 0 && report->outcomes[0] != FSM_APPLIED))
		sending->lost = true;
	sending->under_way--;
	buf_deinit(&proposal->entry);
	free(sent);
	check_limit(sending);
}

/* Takes ownership of @entry. */
static int propose_entry(struct sending *sending, struct buf *entry, struct err *e)
{
	struct sent *sent;
	int r = raft_node_blocked(sending->node, e);

	if (sending->node->stopping)
		r = err_set(e, -ECANCELED, "the peer is shutting down");
	if (r == 0)
		r = load_forbids(sending->node, entry->data, entry->len, e);
	if (r < 0)
		return r;
	sent = calloc(1, sizeof(*sent));
	if (!sent)
		return err_sys(e, -ENOMEM, "replicating the import");
	sent->sending = sending;
	sent->proposal.done = on_sent_entry;
	sent->proposal.entry = *entry;
	*entry = (struct buf)BUF_INIT(0);
	sent->proposal.until_ms = clock_mono_ms() + sending->wait_ms;
	sending->under_way++;
	proposals_add(&sending->node->proposals, &sent->proposal);
	return 0;
}

static void add_on_loop(struct loop_call *call)
{
	struct sending *sending = container_of(call, struct sending, call);
	int r = sending->entry ? propose_entry(sending, sending->entry, &call->error) : 0;

	sending->waiting = r == 0;
	if (r < 0)
		loop_call_end(call, r);
	else
		check_limit(sending);
}

/* ---- the worker thread ---- */

/* Proposes @entry, which may be NULL, and waits until at most @limit entries are in flight. */
static int add_entry(struct sending *sending, struct buf *entry, unsigned limit, struct err *e)
{
	int r;

	sending->call = (struct loop_call){ .fn = add_on_loop };
	sending->entry = entry;
	sending->limit = limit;
	r = loop_call(&sending->node->mbox, &sending->call);
	return r < 0 ? err_copy(e, r, &sending->call.error) : 0;
}

/* Part 0 has no changes. */
static int add_own_entry(struct sending *sending, enum entry_kind kind, struct err *e)
{
	const struct entry_head head = { .kind = kind,
					 .id = { sending->spool->origin, 0 },
					 .load = sending->spool->load,
					 .part = kind == ENTRY_COMMIT ? sending->spool->parts : 0,
					 .replace = kind == ENTRY_COMMIT && sending->how->replace };
	struct buf entry = BUF_INIT(0);
	int r = entry_begin(&entry, &head);

	if (r == 0 && kind == ENTRY_PART)
		r = entry_add_operation(&entry, 0);
	if (r == 0)
		r = entry_end(&entry);
	if (r < 0)
		err_sys(e, r, "replicating the import");
	else
		r = add_entry(sending, &entry, 0, e);
	buf_deinit(&entry);
	return r;
}

static int add_parts(struct sending *sending, struct err *e)
{
	const atomic_bool *abort = sending->how->abort;
	struct buf entry = BUF_INIT(0);
	int r = 0;

	while (r == 0 && !sending->lost) {
		if (abort && atomic_load(abort)) {
			r = err_set(e, -ECANCELED, "cancelled; nothing was changed");
			break;
		}
		r = load_spool_next(sending->spool, &sending->offset, &entry);
		if (r == -ENOENT) {
			r = 0;
			break;
		}
		if (r < 0)
			err_sys(e, r, "reading the temporary file");
		else
			r = add_entry(sending, &entry, WINDOW - 1, e);
	}
	buf_deinit(&entry);
	add_entry(sending, NULL, 0, NULL);
	return r;
}

/* Unless the load was decided on the present pins already: 1. 0: there is nothing to do. */
static int decide_load(struct sending *sending, struct err *e)
{
	struct store_info info;
	int r = store_info_read(sending->node->opt.store, &info);

	if (r < 0)
		return err_sys(e, r, "reading the state");
	if (sending->decided && info.revision == sending->revision)
		return 1;
	sending->decided = true;
	sending->revision = info.revision;
	return sending->how->decide(sending->how->arg, e);
}

/* Everything before the commit. 1: all parts are applied here; 0: there is nothing to do, or an
 * entry was lost. */
static int prepare_load(struct sending *sending, struct err *e)
{
	int r = add_own_entry(sending, ENTRY_PART, e);

	while (r == 0 && !sending->lost) {
		r = decide_load(sending, e);
		if (r != 1 || sending->offset == sending->spool->entries.len)
			return r;
		r = add_parts(sending, e);
		/* A change that is in the log is applied even while a load is open. So with a new
		 * pinset, decide again, which can add parts. */
		if (r == 0 && !sending->lost && !sending->how->replace)
			return 1;
	}
	return r;
}

/* 1: an entry was lost; the caller may start again with the first one. */
static int try_replication(struct sending *sending, struct err *e)
{
	struct err ignored;
	int r;

	sending->offset = 0;
	sending->lost = sending->unknown = false;
	sending->why = (struct err){ 0 };
	sending->wait_ms = COMMIT_MS;
	r = prepare_load(sending, e);
	/* An abort would wait as long; open_load.c aborts the load later. */
	if (r == 0 && sending->why.code < 0)
		return err_set(e, sending->why.code, "%s; nothing was changed", sending->why.msg);
	if (r != 1) {
		bool lost = sending->lost;

		add_own_entry(sending, ENTRY_ABORT, &ignored);
		return r < 0 ? r : lost;
	}
	sending->wait_ms += (int64_t)(sending->spool->entries.len / COMMIT_BYTES_PER_MS);
	r = add_own_entry(sending, ENTRY_COMMIT, e);
	if (r == 0 && sending->unknown)
		return err_set(
		    e, -ETIMEDOUT, "%s; the import may still be committed, check before retrying",
		    sending->why.code < 0 ? sending->why.msg : "timed out waiting for a quorum");
	return r < 0 ? r : sending->lost;
}

int replicate_load(struct raft_node *node, const struct replication *how, struct err *e)
{
	struct sending sending = { .node = node, .how = how, .spool = how->spool };
	int status = 1;

	atomic_store(&node->replicating, how->spool->load);
	for (unsigned i = 0; status == 1 && i < TRIES; i++)
		status = try_replication(&sending, e);
	atomic_store(&node->replicating, 0);
	if (status == 1)
		status = err_set(e, -EHOSTUNREACH,
				 "the leader changed too often; nothing was changed; try again");
	return status;
}
