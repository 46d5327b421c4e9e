/*
 * Decides when libraft may process messages and ticks.
 *
 * Normal path: on_recv passes a message to libraft; guard_process starts a leader's term with a
 * barrier, and reports changes of the role or the leader.
 *
 * Delays and failures:
 * - A follower is still writing entries or installing a snapshot: messages wait in the queue.
 * - The disk stalls: a leader stops its heartbeats, and a follower does not stand for election.
 * - The owner cannot apply entries (guard_pause_entries): new ones wait in the queue.
 * - A write fails, or libraft gives up: `failed` is set, and libraft gets no more calls.
 */
#include "consensus/raft/libraft/guard.h"

#include <assert.h>
#include <stdlib.h>

#include "consensus/raft/libraft/guard_internal.h"

/* Election timeouts without progress of the disk until a leader counts as stalled. */
#define STALL_TIMEOUTS 10
#define YIELD_TIMEOUTS 4 /* election timeouts for another voter to be elected */

/* ---- libraft's state ---- */

struct raft_server *guard_self(const struct raft *raft)
{
	for (unsigned i = 0; i < raft->configuration.n; i++)
		if (raft->configuration.servers[i].id == raft->id)
			return &raft->configuration.servers[i];
	return NULL;
}

unsigned guard_voters(const struct raft *raft)
{
	unsigned n = 0;

	for (unsigned i = 0; i < raft->configuration.n; i++)
		n += raft->configuration.servers[i].role == RAFT_VOTER;
	return n;
}

static bool guard_votes(const struct raft *raft)
{
	const struct raft_server *self = guard_self(raft);

	return self && self->role == RAFT_VOTER;
}

bool guard_is_sole_voter(const struct raft *raft)
{
	return guard_votes(raft) && guard_voters(raft) == 1;
}

bool guard_is_leader(const struct guard *guard)
{
	return !guard->closed && guard->raft->state == RAFT_LEADER;
}

/* Entries are waiting to be written, and the disk has finished nothing for a long time. */
static bool stalled(const struct guard *guard)
{
	return guard->appends > 0 && guard_now(guard) - guard->disk_progress >
					 (raft_time)STALL_TIMEOUTS * guard->raft->election_timeout;
}

bool guard_accepts_entries(const struct guard *guard)
{
	const struct raft *raft = guard->raft;

	return guard_is_leader(guard) && guard->led_term == raft->current_term &&
	       raft->commit_index >= guard->barrier.index && !guard->failed && !guard->yielding &&
	       !guard->paused && !stalled(guard);
}

bool guard_failed(const struct guard *guard)
{
	return guard->failed;
}

/* ---- terms ---- */

/* libraft lets a sole voter lead in the stored term. This voter or another one may have led in
 * that term before, so two different entries could have the same index and term. */
int guard_start_term_as_sole_voter(struct guard *guard)
{
	struct raft *raft = guard->raft;
	int r;

	assert(guard_is_sole_voter(raft));
	r = guard->inner.set_term(raft->io, raft->current_term + 1);
	if (r != 0)
		return r;
	raft->current_term++;
	raft->voted_for = 0;
	r = guard->inner.set_vote(raft->io, raft->id);
	if (r == 0)
		raft->voted_for = raft->id;
	return r;
}

/* Committing the first entry of a term commits those of earlier terms as well. libraft counts
 * its own copy only when it is written, so the barrier is never committed without it. */
static void start_term(struct guard *guard)
{
	struct raft *raft = guard->raft;

	assert(guard->led_term <= raft->current_term);
	if (raft->state == RAFT_LEADER && guard->led_term != raft->current_term &&
	    raft_barrier(raft, &guard->barrier, NULL) == 0) {
		guard->led_term = raft->current_term;
		guard->counts.terms_led++;
	}
}

/* ---- delayed messages ---- */

/* Passes only the newer term to libraft, not the message: entries of this leader may still be in
 * writing. */
static void force_step_down(struct guard *guard, raft_term term)
{
	struct raft_message end = { .type = RAFT_IO_APPEND_ENTRIES_RESULT,
				    .server_id = guard->raft->id,
				    .server_address = guard->raft->address,
				    .append_entries_result.term = term };

	if (guard->raft->state == RAFT_LEADER && term > guard->raft->current_term)
		guard->recv(guard->raft->io, &end);
}

void guard_pause_entries(struct guard *guard, bool full)
{
	guard->paused = full; /* the next tick checks the queue */
}

void guard_forbid_candidacy(struct guard *guard, bool waits)
{
	guard->no_candidacy = waits;
}

void guard_yield_leadership(struct guard *guard)
{
	guard->yielding = true;
}

static void yield_if_possible(struct guard *guard)
{
	struct raft *raft = guard->raft;
	bool caught_up = false; /* another voter has the whole log, so it can win an election */

	if (raft->state != RAFT_LEADER || guard_voters(raft) == 1)
		/* Another leader was elected meanwhile, or there is no other voter. */
		guard->yielding = false;
	for (unsigned i = 0; guard->yielding && i < raft->configuration.n; i++)
		caught_up |= raft->configuration.servers[i].role == RAFT_VOTER &&
			     raft->configuration.servers[i].id != raft->id &&
			     raft->leader_state.progress[i].match_index ==
				 log_lookup_last(libraft_log(raft));
	if (!caught_up)
		return;
	guard->yielding = false;
	force_step_down(guard, raft->current_term + 1);
	raft->follower_state.randomized_election_timeout = YIELD_TIMEOUTS * raft->election_timeout;
}

/* Followers process one message at a time: libraft compares entries in memory, and must not
 * acknowledge what is not written. */
static bool must_queue(const struct guard *guard, const struct raft_message *message)
{
	const struct raft *raft = guard->raft;

	if (raft->state == RAFT_LEADER || raft->state == RAFT_UNAVAILABLE)
		return false;
	if (guard->appends > 0 || guard->installs > 0)
		return true;
	if (guard->paused && message->type == RAFT_IO_APPEND_ENTRIES)
		return true;
	/* libraft would ignore it while it takes a snapshot. */
	return message->type == RAFT_IO_INSTALL_SNAPSHOT && libraft_snapshot_busy(raft);
}

/* ---- processing ---- */

static void guard_notify(struct guard *guard)
{
	const char *address;
	raft_id leader;
	bool leads = guard_accepts_entries(guard);
	int state = guard->failed ? RAFT_UNAVAILABLE : guard->raft->state;

	raft_leader(guard->raft, &leader, &address);
	if (state == guard->reported.state && leader == guard->reported.leader &&
	    leads == guard->reported.leads)
		return;
	guard->reported.state = state;
	guard->reported.leader = leader;
	guard->reported.leads = leads;
	if (guard->changed)
		guard->changed(guard->arg);
}

static struct queued_message *next_message(struct guard *guard)
{
	list_each_entry (struct queued_message, queued, &guard->queue.messages, item) {
		force_step_down(guard, guard_leader_term(&queued->message));
		if (!must_queue(guard, &queued->message)) {
			message_queue_take(&guard->queue, queued);
			return queued;
		}
	}
	return NULL;
}

void guard_process(struct guard *guard)
{
	struct queued_message *queued;

	if (guard->closed || guard->processing || !guard->recv)
		return;
	guard->processing = true;
	start_term(guard);
	while (!guard->failed && (queued = next_message(guard))) {
		guard_deliver(guard, &queued->message);
		free(queued);
		start_term(guard);
	}
	if (guard->raft->state == RAFT_UNAVAILABLE)
		guard->failed = true;
	if (!guard->failed)
		yield_if_possible(guard);
	libraft_run_callbacks(guard->raft);
	guard->processing = false;
	guard_notify(guard);
}

static void on_recv(struct raft_io *io, struct raft_message *message)
{
	struct guard *guard = guard_of(io);

	if (guard->failed || guard->closed) {
		message_clear(message);
		return;
	}
	force_step_down(guard, guard_leader_term(message));
	if (must_queue(guard, message)) {
		guard_send_alive(guard, message);
		message_queue_add(&guard->queue, message);
		guard->counts.queued++;
		if (guard->queue.n > guard->counts.queued_max)
			guard->counts.queued_max = guard->queue.n;
	} else {
		guard_deliver(guard, message);
	}
	guard_process(guard);
}

/* Corrects libraft's state before it checks its timers. */
static int before_tick(struct guard *guard)
{
	struct raft *raft = guard->raft;

	/* Followers and candidates have this timeout at the same address. */
	if (raft->state == RAFT_LEADER || guard_now(guard) - raft->election_timer_start <
					      raft->follower_state.randomized_election_timeout)
		return 0;
	if (raft->state == RAFT_CANDIDATE) {
		/* After a successful pre-vote libraft would raise the term with each further
		 * attempt. */
		raft->candidate_state.in_pre_vote = raft->pre_vote;
		return 0;
	}
	if (guard->no_candidacy || !guard_votes(raft)) {
		/* libraft would remember its last leader forever, and refuse its vote because of
		 * it. */
		raft->follower_state.current_leader.id = 0;
		raft->election_timer_start = guard_now(guard);
		return 0;
	}
	if (guard_voters(raft) > 1)
		return 0;
	raft->follower_state.randomized_election_timeout = 0; /* immediately */
	return guard_start_term_as_sole_voter(guard);
}

static void on_tick(struct raft_io *io)
{
	struct guard *guard = guard_of(io);
	bool leads = guard->raft->state == RAFT_LEADER;

	if (guard->closed)
		return;
	if (guard->failed) {
		guard_notify(guard); /* the failure may have occurred within a call of the owner */
		return;
	}
	/* With a stalled disk, a member neither stands for election nor keeps others from being
	 * elected. */
	if (leads ? stalled(guard) : guard->appends > 0 || guard->installs > 0 || guard->paused)
		guard->counts.ticks_skipped++;
	else if (before_tick(guard) == 0)
		libraft_tick(guard);
	guard_process(guard);
}

/* ---- setup and closing ---- */

static int on_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
	struct guard *guard = guard_of(io);

	guard->tick = tick;
	guard->recv = recv;
	return guard->inner.start(io, msecs, on_tick, on_recv);
}

static void on_close(struct raft_io *io, raft_io_close_cb cb)
{
	struct guard *guard = guard_of(io);

	guard->closed = true;
	guard_disk_close(guard);
	guard->inner.close(io, cb);
}

void guard_install(struct guard *guard, struct raft *raft, struct raft_io *io,
		   void (*changed)(void *arg), void *arg)
{
	*guard = (struct guard){ .raft = raft, .inner = *io, .changed = changed, .arg = arg };
	message_queue_init(&guard->queue);
	raft->data = guard;
	io->start = on_start;
	io->close = on_close;
	io->send = guard_send;
	guard_disk_install(io);
	libraft_install(io);
}

void guard_close(struct guard *guard, raft_close_cb cb)
{
	/* libraft may still be in the state of a leader, with its leader's data freed. */
	guard->closed = true;
	raft_close(guard->raft, cb);
}

void guard_clear(struct guard *guard)
{
	message_queue_clear(&guard->queue);
	snapshot_members_clear(&guard->members);
}
