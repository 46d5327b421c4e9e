/*
 * The node: accepts operations and the frames of other peers, and implements consensus.h.
 * node_core.c runs libraft.
 *
 * Normal path: an operation is submitted, raft_node_process has it decided and proposed, the
 * leader replicates the entry, and when it was applied here (node_core.c), the operation
 * is completed.
 *
 * Failures:
 * - No leader, or the leader fails: proposals are sent again until they are applied or time out.
 * - The store cannot apply entries (apply_error): a leader hands over its role; applying is
 * retried.
 * - The node closes: pending operations fail, then libraft, the network and the timers close.
 */
#include "consensus/raft/raft_node.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/raft/availability.h"
#include "consensus/raft/bootstrap_import.h"
#include "consensus/raft/former_cluster.h"
#include "consensus/raft/libraft/heap.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define TICK_MS 100
#define RESEND_ELECTIONS 3 /* election timeouts until a proposal is sent again */
#define STOP_MS 2000       /* for pending proposals when the peer stops */

static void raft_node_process(struct raft_node *node);

static void on_wakeup(struct mbox_msg *msg)
{
	struct raft_node *node = container_of(msg, struct raft_node, wakeup);

	node->woken = false;
	raft_node_process(node);
}

/* ---- proposals ---- */

#define FOREIGN_PROPOSAL UINT64_MAX /* the number of no proposal of this peer */

static int raft_node_propose(void *arg, const struct buf *entry, uint64_t number, int64_t sent_ms)
{
	struct raft_node *node = arg;
	struct peerid leader;

	if (!node->core || node->core_stopping)
		return -EAGAIN;
	if (load_forbids(node, entry->data, entry->len, NULL) < 0)
		return -EBUSY;
	if (core_leads(node->core))
		return core_apply(node->core, entry->data, entry->len, number) < 0 ? -EAGAIN : 1;
	if (!raft_node_leader(node, &leader) || peerid_equal(&leader, &node->opt.self))
		return -EAGAIN;
	/* A second copy would delay libraft's own messages on a slow link. */
	if (sent_ms > 0 && transport_has_backlog(node->transport, &leader, sent_ms))
		return -EAGAIN;
	return transport_send(node->transport, &leader, FRAME_PROPOSE, entry->data, entry->len,
			      NULL, 0, NULL) < 0
		   ? -EAGAIN
		   : 0;
}

/* An entry that another peer proposes. If this peer is not the leader, or does not accept changes
 * now, the sender is told so and sends it again. */
static int receive_proposal(struct raft_node *node, const struct peerid *from,
			    const struct transport_hello *hello, const uint8_t *body, size_t n,
			    struct err *e)
{
	struct entry_reader reader;
	struct entry_head head;
	int status = entry_read(body, n, &head, &reader, e);

	if (status < 0)
		return status;
	if (head.id.origin != hello->id)
		return err_set(e, -EPERM, "the entry has another peer's ID");
	if (peerset_is_member(node, from, hello) && load_forbids(node, body, n, NULL) == 0 &&
	    core_apply(node->core, body, n, FOREIGN_PROPOSAL) == 0)
		return 0;
	transport_send(node->transport, from, FRAME_LOST, &head.id.number, sizeof(head.id.number),
		       NULL, 0, NULL);
	return 0;
}

/* ---- processing ---- */

static void close_components(struct raft_node *node);

static void update_operations(struct raft_node *node)
{
	struct operations *operations = &node->operations;
	struct err e = { 0 };
	int why = raft_node_blocked(node, &e);
	int64_t now = clock_mono_ms();
	bool final = node->stopping || node->phase != PHASE_MEMBER || store_lacks_space(why) ||
		     node->apply_error < 0;

	if (why == 0)
		node->unblocked_ms = now;
	final |= now - node->unblocked_ms >= operations->wait_ms; /* others have waited in vain */
	if (why == 0 && operations->queue)
		why = load_is_open(node, &e);
	operations_update(operations, why, e.msg, final);
}

static void raft_node_process(struct raft_node *node)
{
	if (node->closing) {
		proposals_end(&node->proposals);
		operations_update(&node->operations, -EROFS, "the peer is shutting down", true);
		close_components(node);
		return;
	}
	raft_node_restart_if_due(node);
	bootstrap_import_retry(node);
	if (node->core && !node->core_stopping) {
		apply_allow_batching(node->apply, !core_leads(node->core) &&
						      node->proposals.n == 0 &&
						      operations_idle(&node->operations));
		core_pause_entries(node->core, apply_is_full(node->apply));
		if (node->apply_error < 0) /* this member could not answer requests */
			core_yield_leadership(node->core);
		else if (core_leads(node->core))
			core_maintain(node->core);
		load_abort_orphans(node);
	}
	availability_update(node);
	proposals_update(&node->proposals); /* proposals time out even without libraft */
	update_operations(node);
	former_cluster_update(node);
	peerset_update(node);
	node_status_update(node);
}

static void on_tick(uv_timer_t *timer)
{
	raft_node_process(container_of(timer, struct raft_node, tick));
}

/* ---- frames ---- */

static bool on_accept(void *arg, const struct peerid *from, const struct transport_hello *hello,
		      struct err *e)
{
	struct raft_node *node = arg;
	bool elsewhere = !transport_is_unaffiliated(hello) &&
			 !folder_same_cluster(hello->cluster, node->peer.cluster);
	bool ours = !elsewhere || folder_is_blank(&node->peer);

	peerset_note_peer(node, from, elsewhere);
	if (!transport_is_unaffiliated(hello))
		former_cluster_forget(node, from);
	if (ours)
		return true;
	err_set(e, -EPERM, "the peer belongs to another raft cluster");
	return false;
}

/* The sender may be the leader although this peer does not know it as a member yet. A sender that
 * was removed is told so. */
static int receive_libraft(struct raft_node *node, const struct peerid *from,
			   const struct transport_hello *hello, const uint8_t *body, size_t n,
			   void *data, size_t len, struct err *e)
{
	const struct raft_server *member;

	if (!node->core || node->core_stopping ||
	    !folder_same_epoch(hello->cluster, node->peer.cluster)) {
		raft_free(data);
		return 0;
	}
	member = peerset_find(node, hello->id);
	if (member && strcmp(member->address, peerid_text(from).s) != 0) {
		/* The sender has a copy of that member's folder, and must not vote in its place. */
		raft_free(data);
		return 0;
	}
	if (!member)
		peerset_check_nonmember(node, from, hello->id);
	return core_received(node->core, hello->id, peerid_text(from).s, body, n, data, len, e);
}

/* The peerset can lack a member if this peer has not received the whole log yet, or has been
 * offline. Only a leader ends that, and its election may need a circuit. */
static bool may_be_unknown_member(const struct raft_node *node, const struct peerid *peer,
				  const struct transport_hello *hello)
{
	struct peerid leader;

	return !node->peer.voted ||
	       (!raft_node_leader(node, &leader) && !peerset_is_member(node, peer, hello) &&
		folder_same_epoch(hello->cluster, node->peer.cluster));
}

static bool is_state_of_leader(uint8_t kind, const uint8_t *body, size_t n)
{
	return kind == FRAME_STATE && n == sizeof(struct peer_state) &&
	       body[offsetof(struct peer_state, role)] == RAFT_LEADER;
}

static int on_frame(void *arg, const struct peerid *from, const struct transport_hello *hello,
		    uint8_t kind, const uint8_t *body, size_t n, void *data, size_t len,
		    struct err *e)
{
	struct raft_node *node = arg;
	uint64_t number;

	if (!node->closing)
		bootstrap_import_follow(node, from, hello->cluster);
	/* The sender was offline while the members restarted from an import. If it is no member any
	 * more, this hello is the only frame that it gets. */
	if (!node->closing && kind == FRAME_STATE &&
	    folder_is_later(node->peer.cluster, hello->cluster))
		peerset_send_hello(node, from);
	/* The sender counts this peer as a member, and either of them may need the other as a
	 * relay. */
	if (kind == FRAME_STATE && n > 0 && may_be_unknown_member(node, from, hello))
		peerset_note_partner(node, from);
	/* An interrupted readmission can leave a spare, to which libraft sends nothing. */
	if (!node->closing && (kind == FRAME_LIBRAFT || is_state_of_leader(kind, body, n)))
		peerset_ask_readmission(node, from);
	if (kind == FRAME_LIBRAFT && !node->closing)
		return receive_libraft(node, from, hello, body, n, data, len, e);
	raft_free(data);
	if (node->closing || !peerset_accepts_frame(node, from, hello, (enum frame)kind))
		return 0;
	switch (kind) {
	case FRAME_PROPOSE:
		return receive_proposal(node, from, hello, body, n, e);
	case FRAME_LOST:
		if (n != sizeof(number))
			return 0;
		memcpy(&number, body, n);
		proposals_refused(&node->proposals, number); /* the next tick sends it again */
		return 0;
	default:
		peerset_handle_frame(node, from, hello, (enum frame)kind, body, n);
		return 0;
	}
}

static void on_sent(void *arg, void *token, int status)
{
	struct raft_node *node = arg;

	if (node->core)
		core_sent(node->core, token, status);
}

static void on_connected(void *arg, const struct peerid *peer, bool up)
{
	former_cluster_forget(arg, peer);
	peerset_set_connected(arg, peer, up);
}

int raft_node_attach(struct consensus *consensus, struct host *host, struct err *e)
{
	struct raft_node *node = raft_node_of(consensus);
	const struct transport_events events = { on_accept, on_frame, on_sent, on_connected, node };
	struct transport_hello hello = raft_node_hello(node);
	int status = transport_new(node->opt.loop, host, &hello, &events, &node->transport, e);

	/* A damaged log does not keep the peer from showing its state. */
	if (status == 0 && node->phase == PHASE_MEMBER)
		raft_node_restart_core(node);
	node_status_update(node); /* the tree may be read before the first tick */
	return status;
}

/* ---- the interface ---- */

static void raft_node_submit(struct consensus *consensus, struct consensus_op *op)
{
	struct raft_node *node = raft_node_of(consensus);

	operations_add(&node->operations, op);
	raft_node_wake(node);
}

static void raft_node_run(struct consensus *consensus, struct store_batch *batch)
{
	worker_add(&raft_node_of(consensus)->worker, batch);
}

/* Entries in the log are applied by all members, so the only thing to resume is a bootstrap. */
static void raft_node_resume(struct consensus *consensus)
{
	struct raft_node *node = raft_node_of(consensus);

	node->resume_ms = clock_mono_ms();
	raft_node_wake(node);
}

static void raft_node_stopping(struct consensus *consensus)
{
	struct raft_node *node = raft_node_of(consensus);

	node->stopping = true;
	proposals_limit_wait(&node->proposals, STOP_MS);
	/* Shorten the timeout of the operations that are not proposed yet. */
	if (node->operations.wait_ms > STOP_MS)
		node->operations.wait_ms = STOP_MS;
	peerset_cancel_requests(node, "the peer is shutting down");
	raft_node_wake(node);
}

/* ---- closing: libraft, the network, the timers ---- */

static void on_tick_closed(uv_handle_t *handle)
{
	struct raft_node *node = container_of((uv_timer_t *)handle, struct raft_node, tick);
	void (*closed)(void *) = node->closed;
	void *arg = node->closed_arg;

	assert(!node->core && !node->apply && !node->transport &&
	       operations_idle(&node->operations));
	pthread_mutex_destroy(&node->lock);
	free(node);
	closed(arg);
}

static void transport_closed(void *arg)
{
	struct raft_node *node = arg;

	node->transport = NULL;
	mbox_drain(&node->mbox);
	/* libuv calls close callbacks in reverse order: the mailbox is closed when the timer's
	 * callback runs. */
	uv_close((uv_handle_t *)&node->tick, on_tick_closed);
	mbox_close(&node->mbox);
}

static void on_core_stopped(struct raft_node *node)
{
	if (node->transport)
		transport_close(node->transport, transport_closed, node);
	else
		transport_closed(node);
}

static void close_components(struct raft_node *node)
{
	if (node->on_stopped == on_core_stopped || node->core_stopping ||
	    !operations_idle(&node->operations) || !worker_idle(&node->worker))
		return;
	raft_node_stop_core(node, on_core_stopped);
}

static void raft_node_close(struct consensus *consensus, void (*closed)(void *arg), void *arg)
{
	struct raft_node *node = raft_node_of(consensus);

	raft_node_stopping(consensus);
	node->closing = true;
	node->closed = closed;
	node->closed_arg = arg;
	raft_node_wake(node);
}

static const struct consensus_ops ops = {
	.name = "raft",
	.submit = raft_node_submit,
	.load = load_new,
	.run = raft_node_run,
	.apply_many = load_many,
	.clean = bootstrap_reset,
	.resume = raft_node_resume,
	.stopping = raft_node_stopping,
	.blocked = node_status_blocked,
	.describe = node_status_describe,
	.caught_up = node_status_complete,
	.problems = node_status_problems,
	.members = node_status_members,
	.join = peerset_join,
	.joins_with = peerset_joins_with,
	.remove = peerset_remove,
	.may_remove = removal_may_begin,
	.close = raft_node_close,
};

static int explain(void *arg, struct err *e)
{
	return availability_explain(arg, e);
}

static int start_components(struct raft_node *node, struct err *e)
{
	const struct raft_config *config = node->opt.config;
	int status = mbox_init(&node->mbox, node->opt.loop);

	node->wakeup.fn = on_wakeup;
	if (status < 0)
		return err_sys(e, status, "starting raft");
	worker_init(&node->worker, node->opt.loop);
	proposals_init(&node->proposals, node->peer.id,
		       RESEND_ELECTIONS * config->election_timeout_ms, raft_node_propose, node);
	operations_init(&node->operations, node->opt.store, &node->proposals,
			config->wait_for_leader_timeout_ms);
	node->operations.explain = explain;
	node->operations.arg = node;
	node->unblocked_ms = clock_mono_ms();
	uv_timer_init(node->opt.loop, &node->tick);
	uv_timer_start(&node->tick, on_tick, TICK_MS, TICK_MS);
	return 0;
}

int raft_node_new(const struct raft_node_options *opt, struct consensus **ret, struct err *e)
{
	struct raft_node *node = calloc(1, sizeof(*node));
	int status;

	if (!node)
		return err_sys(e, -ENOMEM, "starting raft");
	node->base.ops = &ops;
	node->opt = *opt;
	peerid_format(&opt->self, node->address);
	pthread_mutex_init(&node->lock, NULL);
	peerset_init(&node->peerset);
	node->load_bytes_max = DISK_SNAPSHOT_MAX / 2;
	heap_begin(store_folder(opt->store));
	status = bootstrap_start(node, e);
	if (status == 0)
		status = former_cluster_start(node, e);
	if (status == 0)
		status = start_components(node, e);
	if (status < 0) {
		pthread_mutex_destroy(&node->lock);
		free(node);
		return status;
	}
	node_status_update(node);
	*ret = &node->base;
	return 0;
}
