/* Processes control messages: IHAVE, IWANT, GRAFT, PRUNE. */
#include "net/gossip/gossip_internal.h"

void gossip_control_ihave(void *arg, struct gossip_bytes topic, const struct gossip_id *id)
{
	struct gossip_turn *turn = arg;
	struct gossip_peer *peer = turn->peer;

	if (!turn->ihave) {
		turn->ihave = true;
		peer->ihave_rpcs++;
	}
	if (peer->ihave_rpcs > GOSSIP_IHAVE_RPCS_MAX || peer->asked >= GOSSIP_IHAVE_IDS_MAX)
		return;
	if (gossip_topic_find(turn->gossip, topic) < 0 || gossip_seen_has(&turn->gossip->seen, id))
		return;
	if (buf_append(&turn->iwant, id, sizeof(*id)) == 0)
		peer->asked++;
}

static bool is_past_wanted(const struct gossip *gossip, const struct peerid *author)
{
	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		if (gossip->topics[topic].wants_past &&
		    gossip->topics[topic].wants_past(gossip->topics[topic].arg, author))
			return true;
	return false;
}

void gossip_control_past(struct gossip_turn *turn, const struct peerid *author,
			 const struct gossip_id *id)
{
	const struct gossip_peer *peer = turn->peer;

	if (peer->up && is_past_wanted(turn->gossip, author))
		gossip_past_ask(&turn->gossip->past, id, &turn->iwant);
}

static void send_answer(struct gossip_turn *turn)
{
	if (turn->answer.len > 0)
		gossip_send(turn->gossip, turn->peer, &turn->answer);
	buf_reset(&turn->answer);
}

void gossip_control_iwant(void *arg, const struct gossip_id *id)
{
	struct gossip_turn *turn = arg;
	struct gossip *gossip = turn->gossip;
	struct gossip_cached *cached = gossip_cache_find(&gossip->cache, id);

	if (!cached || !turn->peer->up || turn->peer->given >= GOSSIP_GIVEN_BYTES_MAX)
		return;
	turn->peer->given += cached->n;
	if (turn->answer.len + cached->n > turn->answer.max)
		send_answer(turn);
	/* If there is no memory, the peer will ask again. */
	buf_append(&turn->answer, cached->frame, cached->n);
}

void gossip_control_graft(void *arg, struct gossip_bytes topic)
{
	struct gossip_turn *turn = arg;
	struct gossip_peer *peer = turn->peer;
	int topic_index = gossip_topic_find(turn->gossip, topic);
	uint32_t bit;

	if (topic_index < 0)
		return;
	bit = 1u << topic_index;
	if (peer->mesh & bit)
		return;
	if (turn->now_ms < peer->backoff_ms[topic_index] ||
	    (gossip_mesh_size(turn->gossip, (unsigned)topic_index) >= turn->gossip->d_high &&
	     !peer->outbound)) {
		gossip_mesh_leave(peer, (unsigned)topic_index,
				  turn->now_ms + GOSSIP_PRUNE_BACKOFF_MS);
		turn->prune |= bit;
		return;
	}
	peer->mesh |= bit;
}

void gossip_control_prune(void *arg, struct gossip_bytes topic, uint64_t backoff_s)
{
	struct gossip_turn *turn = arg;
	int topic_index = gossip_topic_find(turn->gossip, topic);
	uint64_t backoff_ms = GOSSIP_PRUNE_BACKOFF_MS;

	if (topic_index < 0)
		return;
	if (backoff_s > GOSSIP_BACKOFF_MAX_MS / 1000)
		backoff_ms = GOSSIP_BACKOFF_MAX_MS;
	else if (backoff_s > 0)
		backoff_ms = backoff_s * 1000;
	gossip_mesh_leave(turn->peer, (unsigned)topic_index, turn->now_ms + backoff_ms);
}

void gossip_control_answer(struct gossip_turn *turn)
{
	struct gossip_rpc_control control = {
		.iwant = (const struct gossip_id *)turn->iwant.data,
		.n_iwant = turn->iwant.len / sizeof(struct gossip_id),
	};

	if (!turn->peer->up)
		return;
	send_answer(turn);
	gossip_mesh_send_control(turn->gossip, turn->peer, turn->graft, turn->prune, &control);
}
