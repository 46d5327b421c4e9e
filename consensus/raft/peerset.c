/* Updates everything about membership, and passes on the frames about it. */
#include <errno.h>
#include <string.h>

#include "consensus/raft/former_cluster.h"
#include "consensus/raft/raft_node_internal.h"

void peerset_init(struct peerset *s)
{
	list_init(&s->changes);
	list_init(&s->requests);
	s->answered = peerset_handle_answer;
}

void peerset_update(struct raft_node *r)
{
	if (!r->transport || r->core_stopping)
		return;
	peerset_change_update(r);
	peerset_migrate(r);
	peerset_join_update(r);
	peerset_gossip_update(r);
}

/* ---- frames ---- */

static void receive_request(struct raft_node *r, const struct peerid *from,
			    const struct transport_hello *hello, bool removal, const uint8_t *p,
			    size_t n)
{
	struct peerid peer = *from;
	uint64_t request;

	if (n < sizeof(request))
		return;
	memcpy(&request, p, sizeof(request));
	p += sizeof(request);
	n -= sizeof(request);
	if (!removal && r->peerset.busy && r->peerset.only_if_empty)
		return; /* this peer is leaving its cluster; the sender asks again */
	if (removal && peerid_from_bytes(p, n, &peer, NULL) < 0)
		return;
	if (removal && !peerset_is_member(r, from, hello)) {
		peerset_send_answer(r, from, request, -EPERM,
				    "the requesting peer is not in the cluster");
		return;
	}
	/* The sender was removed. A member that did not know of it has sent it a message. */
	if (!removal && n > 0 && p[0] && r->core && core_leads(r->core) &&
	    !peerset_find_address(r, peerid_text(from).s)) {
		peerset_send_answer(r, from, request, -EPERM,
				    "this peer is no longer in the cluster");
		return;
	}
	if (!removal && transport_is_unaffiliated(hello))
		peerset_resolve_mutual_join(r, from);
	peerset_request_change(r, from, request, removal, &peer, hello->id);
}

static void receive_answer(struct raft_node *r, const uint8_t *p, size_t n)
{
	const size_t most = offsetof(struct answer, text) + ANSWER_TEXT_MAX;
	struct answer a = { 0 };

	if (n < offsetof(struct answer, text))
		return;
	memcpy(&a, p, n < most ? n : most);
	if (a.status <= 0 && a.status > -4096)
		peerset_handle_answer(r, a.request, a.status, a.text);
}

static void receive_removed(struct raft_node *r, const struct transport_hello *hello,
			    const uint8_t *p, size_t n)
{
	uint64_t id;

	if (n != sizeof(id) || !folder_same_lineage(hello->cluster, r->peer.cluster))
		return;
	memcpy(&id, p, sizeof(id));
	if (id == r->peer.id)
		peerset_handle_removal(r);
}

bool peerset_accepts_frame(const struct raft_node *r, const struct peerid *from,
			   const struct transport_hello *hello, enum frame kind)
{
	switch (kind) {
	case FRAME_LOST:
		return peerset_is_member(r, from, hello);
	case FRAME_LOG_END:
		return transport_is_unaffiliated(hello);
	case FRAME_STATE:
		return folder_same_lineage(hello->cluster, r->peer.cluster);
	case FRAME_ANSWER:
	case FRAME_ACCEPTED:
		return peerset_is_member(r, from, hello) || peerset_is_contact(r, from);
	default: /* requests, which are answered, and the notice of our removal, which any member
		    may send */
		return true;
	}
}

/* The peer's term dates from before the import that the cluster restarted from, and the peer is not
 * a member: members send it nothing, and this state is the only frame that it sends. A peer that is
 * being added has a later term, even if a new leader does not know it yet. */
static bool is_from_previous_lineage(const struct raft_node *r, const uint8_t *p, size_t n)
{
	struct peer_state s;
	uint8_t then[16];

	if (n != sizeof(s))
		return false;
	memcpy(&s, p, n);
	return folder_make_lineage(r->peer.cluster, s.term, then) == 0 &&
	       folder_is_later(r->peer.cluster, then);
}

void peerset_handle_frame(struct raft_node *r, const struct peerid *from,
			  const struct transport_hello *hello, enum frame kind, const uint8_t *p,
			  size_t n)
{
	switch (kind) {
	case FRAME_JOIN:
	case FRAME_REMOVE:
		receive_request(r, from, hello, kind == FRAME_REMOVE, p, n);
		break;
	case FRAME_ANSWER:
		receive_answer(r, p, n);
		break;
	case FRAME_ACCEPTED:
		if (n == sizeof(r->peer.cluster)) {
			r->peerset.admitted_by = *from;
			peerset_handle_accepted(r, p);
		}
		break;
	case FRAME_REMOVED:
		receive_removed(r, hello, p, n);
		break;
	case FRAME_STATE:
		if (peerset_is_member(r, from, hello))
			peerset_handle_state(r, from, p, n);
		else if (r->core && core_leads(r->core) && is_from_previous_lineage(r, p, n))
			peerset_check_nonmember(
			    r, from, hello->id); /* only the leader knows which peers are joining */
		break;
	case FRAME_LIBRAFT:
	case FRAME_LOG_END:
		peerset_yield(r, from);
		if (r->phase != PHASE_MEMBER)
			former_cluster_receive(r, from, p, n);
		break;
	case FRAME_PROPOSE:
	case FRAME_LOST:
		break;
	}
}
