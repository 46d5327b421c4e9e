#include "consensus/raft/former_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "consensus/raft/bootstrap_import.h"
#include "consensus/raft/raft_node_internal.h"
#include "util/clock.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define SEND_MS 1000
#define VALID_MS 5000  /* time for which a report of another peer counts */
#define RETRY_MS 60000 /* delay after a failure */

/* ---- which member starts the cluster ---- */

static bool is_later(const struct founder_candidate *a, const struct founder_candidate *b)
{
	if (a->term != b->term)
		return a->term > b->term;
	if (a->index != b->index)
		return a->index > b->index;
	return peerid_compare(&a->peer, &b->peer) < 0;
}

const struct founder_candidate *founder_latest(const struct founder_candidate *self,
					       const struct founder_candidate *others, size_t n)
{
	const struct founder_candidate *latest = self;

	for (size_t i = 0; i < n; i++)
		if (others[i].known && is_later(&others[i], latest))
			latest = &others[i];
	return latest;
}

bool founder_is_self(const struct founder_candidate *self, const struct founder_candidate *others,
		     size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!others[i].known)
			return false;
	return founder_latest(self, others, n) == self;
}

/* ---- the start ---- */

/* With a full disk, the rest is completed later, as after an import. */
static int take_over_at_once(struct raft_node *node, struct err *e)
{
	int status = bootstrap_take_over(node, NULL, e);

	if (status == -EINPROGRESS) {
		log_warn("%s", e->msg);
		*e = (struct err){ 0 };
		node->resume_ms = clock_mono_ms();
		status = 0;
	}
	node->peer = node->stored;
	if (!folder_is_blank(&node->peer))
		node->phase = PHASE_MEMBER;
	return status;
}

int former_cluster_start(struct raft_node *node, struct err *e)
{
	const struct raft_former *former = node->opt.former;
	struct former_cluster *takeover = &node->former;

	if (!former)
		return 0;
	takeover->self = (struct founder_candidate){
		.peer = node->opt.self, .term = former->term, .index = former->index, .known = true
	};
	for (size_t i = 0; i < former->n_members && takeover->n < CONSENSUS_PEERS_MAX; i++)
		if (!peerid_equal(&former->members[i], &node->opt.self))
			takeover->others[takeover->n++].peer = former->members[i];
	if (takeover->n == 0)
		return take_over_at_once(node, e);
	takeover->id = node->peer.id;
	takeover->waiting = node->peerset.want_join = true;
	return 0;
}

/* ---- reports ---- */

static void send_log_end(struct raft_node *node, const struct peerid *to, uint64_t term,
			 uint64_t index)
{
	const uint64_t frame[2] = { term, index };

	transport_send(node->transport, to, FRAME_LOG_END, frame, sizeof(frame), NULL, 0, NULL);
}

void former_cluster_receive(struct raft_node *node, const struct peerid *from, const uint8_t *body,
			    size_t n)
{
	struct former_cluster *takeover = &node->former;
	uint64_t frame[2];

	if (n != sizeof(frame))
		return;
	if (!takeover->waiting) {
		/* A peer that was told to join another one, or that has no former log, never starts
		 * the cluster, and only answers. Peers that belonged to a cluster of pinfs do not
		 * answer: it may still exist. */
		if (node->phase == PHASE_BLANK && node->peerset.want_join && !node->peerset.lost)
			send_log_end(node, from, 0, 0);
		return;
	}
	memcpy(frame, body, sizeof(frame));
	for (size_t i = 0; i < takeover->n; i++) {
		struct founder_candidate *c = &takeover->others[i];

		if (!peerid_equal(&c->peer, from))
			continue;
		c->term = frame[0];
		c->index = frame[1];
		c->known = true;
		takeover->received_ms[i] = clock_mono_ms();
	}
}

void former_cluster_forget(struct raft_node *node, const struct peerid *peer)
{
	struct former_cluster *takeover = &node->former;

	for (size_t i = 0; i < takeover->n; i++)
		if (peerid_equal(&takeover->others[i].peer, peer))
			takeover->others[i].known = false;
	takeover->send_ms = 0;
}

static void exchange_reports(struct raft_node *node)
{
	struct former_cluster *takeover = &node->former;
	int64_t now = clock_mono_ms();

	for (size_t i = 0; i < takeover->n; i++)
		takeover->others[i].known &= now - takeover->received_ms[i] < VALID_MS;
	if (now < takeover->send_ms)
		return;
	takeover->send_ms = now + SEND_MS;
	for (size_t i = 0; i < takeover->n; i++)
		if (transport_is_up(node->transport, &takeover->others[i].peer))
			send_log_end(node, &takeover->others[i].peer, takeover->self.term,
				     takeover->self.index);
}

/* ---- starting the cluster ---- */

static void on_taken_over(struct raft_node *node, int status)
{
	if (status == 0)
		node->opt.events->all_changed(node->opt.events->arg);
	else if (status == -EINPROGRESS)
		node->resume_ms = clock_mono_ms();
	else
		node->former.retry_ms = clock_mono_ms() + RETRY_MS;
	snprintf(node->former.error, sizeof(node->former.error), "%s",
		 status < 0 ? node->peerset.error.msg : "");
}

/* Ends when the peer has a cluster, was told to join another one, or was reset by its user. */
static bool is_over(const struct raft_node *node)
{
	return node->phase != PHASE_BLANK || node->peer.id != node->former.id ||
	       node->resume_ms != 0 || node->peerset.join_target.len > 0;
}

void former_cluster_update(struct raft_node *node)
{
	struct former_cluster *takeover = &node->former;

	if (!takeover->waiting || !node->transport || node->peerset.busy || node->stopping)
		return;
	takeover->waiting = !is_over(node);
	if (!takeover->waiting)
		return;
	node->peerset.want_join = true; /* also after an import that failed */
	exchange_reports(node);
	if (clock_mono_ms() >= takeover->retry_ms &&
	    founder_is_self(&takeover->self, takeover->others, takeover->n))
		raft_node_run_stopped(node, bootstrap_take_over, "take over the pins",
				      on_taken_over);
}
