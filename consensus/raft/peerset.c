/* Updates everything about membership, and passes on the frames about it. */
#include <errno.h>
#include <string.h>

#include "consensus/raft/former_cluster.h"
#include "consensus/raft/raft_node_internal.h"

void peerset_init(struct peerset *peerset)
{
	list_init(&peerset->changes);
	list_init(&peerset->requests);
	peerset->answered = peerset_handle_answer;
}

void peerset_update(struct raft_node *node)
{
	if (!node->transport || node->core_stopping)
		return;
	peerset_change_update(node);
	peerset_migrate(node);
	peerset_join_update(node);
	peerset_gossip_update(node);
}

/* ---- frames ---- */

static void receive_request(struct raft_node *node, const struct peerid *from,
			    const struct transport_hello *hello, bool removal, const uint8_t *body,
			    size_t n)
{
	struct peerid peer = *from;
	uint64_t request;

	if (n < sizeof(request))
		return;
	memcpy(&request, body, sizeof(request));
	body += sizeof(request);
	n -= sizeof(request);
	if (!removal && node->peerset.busy && node->peerset.only_if_empty)
		return; /* this peer is leaving its cluster; the sender asks again */
	if (removal && peerid_from_bytes(body, n, &peer, NULL) < 0)
		return;
	if (removal && !peerset_is_member(node, from, hello)) {
		peerset_send_answer(node, from, request, -EPERM,
				    "the requesting peer is not in the cluster");
		return;
	}
	/* The sender was removed. A member that did not know of it has sent it a message. */
	if (!removal && n > 0 && body[0] && node->core && core_leads(node->core) &&
	    !peerset_find_address(node, peerid_text(from).s)) {
		peerset_send_answer(node, from, request, -EPERM,
				    "this peer is no longer in the cluster");
		return;
	}
	/* A request for readmission gives a removed peer no rights. */
	if (!removal && (n == 0 || !body[0]))
		peerset_note_partner(node, from);
	if (!removal && transport_is_unaffiliated(hello))
		peerset_resolve_mutual_join(node, from);
	peerset_request_change(node, from, request, removal, &peer, hello->id);
}

static void receive_answer(struct raft_node *node, const uint8_t *body, size_t n)
{
	const size_t most = offsetof(struct answer, text) + ANSWER_TEXT_MAX;
	struct answer answer = { 0 };

	if (n < offsetof(struct answer, text))
		return;
	memcpy(&answer, body, n < most ? n : most);
	if (answer.status <= 0 && answer.status > -4096)
		peerset_handle_answer(node, answer.request, answer.status, answer.text);
}

static void receive_removed(struct raft_node *node, const struct transport_hello *hello,
			    const uint8_t *body, size_t n)
{
	uint64_t id;

	if (n != sizeof(id) || !folder_same_epoch(hello->cluster, node->peer.cluster))
		return;
	memcpy(&id, body, sizeof(id));
	if (id == node->peer.id)
		peerset_handle_removal(node);
}

bool peerset_accepts_frame(const struct raft_node *node, const struct peerid *from,
			   const struct transport_hello *hello, enum frame kind)
{
	switch (kind) {
	case FRAME_LOST:
		return peerset_is_member(node, from, hello);
	case FRAME_LOG_END:
		return transport_is_unaffiliated(hello);
	case FRAME_STATE:
		return folder_same_epoch(hello->cluster, node->peer.cluster);
	case FRAME_ANSWER:
	case FRAME_ACCEPTED:
		return peerset_is_member(node, from, hello) || peerset_is_contact(node, from);
	default: /* requests, which are answered, and the notice of our removal, which any member
		    may send */
		return true;
	}
}

/* The peer's term dates from before the import that the cluster restarted from, and the peer is not
 * a member: members send it nothing, and this state is the only frame that it sends. A peer that is
 * being added has a later term, even if a new leader does not know it yet. */
static bool is_from_previous_epoch(const struct raft_node *node, const uint8_t *body, size_t n)
{
	struct peer_state state;
	uint8_t then[16];

	if (n != sizeof(state))
		return false;
	memcpy(&state, body, n);
	return folder_make_epoch(node->peer.cluster, state.term, then) == 0 &&
	       folder_is_later(node->peer.cluster, then);
}

void peerset_handle_frame(struct raft_node *node, const struct peerid *from,
			  const struct transport_hello *hello, enum frame kind, const uint8_t *body,
			  size_t n)
{
	switch (kind) {
	case FRAME_JOIN:
	case FRAME_REMOVE:
		receive_request(node, from, hello, kind == FRAME_REMOVE, body, n);
		break;
	case FRAME_ANSWER:
		receive_answer(node, body, n);
		break;
	case FRAME_ACCEPTED:
		if (n == sizeof(node->peer.cluster)) {
			node->peerset.admitted_by = *from;
			peerset_handle_accepted(node, body);
		}
		break;
	case FRAME_REMOVED:
		receive_removed(node, hello, body, n);
		break;
	case FRAME_STATE:
		if (peerset_is_member(node, from, hello))
			peerset_handle_state(node, from, body, n);
		/* Only the leader knows which peers are joining. */
		else if (node->core && core_leads(node->core) &&
			 is_from_previous_epoch(node, body, n))
			peerset_check_nonmember(node, from, hello->id);
		break;
	case FRAME_LIBRAFT:
	case FRAME_LOG_END:
		peerset_yield(node, from);
		if (node->phase != PHASE_MEMBER)
			former_cluster_receive(node, from, body, n);
		break;
	case FRAME_PROPOSE:
	case FRAME_LOST:
		break;
	}
}
