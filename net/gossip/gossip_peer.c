/* The state of each gossip peer, in bounded memory. */
#include <errno.h>

#include "net/gossip/gossip_internal.h"

struct gossip_peer *gossip_peer_find(struct gossip *gossip, const struct peerid *id)
{
	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++)
		if (gossip->peers[i].used && peerid_equal(&gossip->peers[i].id, id))
			return &gossip->peers[i];
	return NULL;
}

static void forget_subscriptions(struct gossip_peer *peer)
{
	peer->subscribed = 0;
	peer->greeted = 0;
	peer->direct = false;
	peer->told = false;
}

/* True if neither stream is open. */
static bool is_gone(const struct gossip_peer *peer)
{
	return !peer->up && !peer->heard;
}

bool gossip_peer_backs_off(const struct gossip_peer *peer, unsigned topic, uint64_t now_ms)
{
	uint64_t until = peer->backoff_ms[topic];

	return until > 0 && now_ms < until + GOSSIP_BACKOFF_SLACK_MS;
}

static bool backs_off(const struct gossip_peer *peer, uint64_t now_ms)
{
	for (unsigned topic = 0; topic < GOSSIP_TOPICS_MAX; topic++)
		if (gossip_peer_backs_off(peer, topic, now_ms))
			return true;
	return false;
}

/* A disconnected peer keeps its slot while a backoff runs, so that reconnecting does not end the
 * backoff; but only until another peer needs the slot. */
static struct gossip_peer *free_slot(struct gossip *gossip)
{
	struct gossip_peer *gone = NULL;

	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++) {
		if (!gossip->peers[i].used)
			return &gossip->peers[i];
		if (!gone && is_gone(&gossip->peers[i]))
			gone = &gossip->peers[i];
	}
	return gone;
}

struct gossip_peer *gossip_peer_get(struct gossip *gossip, const struct peerid *id)
{
	struct gossip_peer *peer = gossip_peer_find(gossip, id);

	if (peer)
		return peer;
	peer = free_slot(gossip);
	if (!peer)
		return NULL;
	*peer = (struct gossip_peer){ .id = *id, .used = true };
	return peer;
}

void gossip_peers_shift(struct gossip *gossip, uint64_t now_ms)
{
	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++) {
		struct gossip_peer *peer = &gossip->peers[i];

		if (!peer->used)
			continue;
		peer->ihave_rpcs = peer->bad_signatures = peer->asked = 0;
		peer->given = 0;
		if (is_gone(peer) && !backs_off(peer, now_ms))
			*peer = (struct gossip_peer){ 0 };
	}
}

/* ---- subscriptions ---- */

void gossip_peer_subscription(struct gossip *gossip, struct gossip_peer *peer,
			      struct gossip_bytes topic, bool subscribe)
{
	int topic_index = gossip_topic_find(gossip, topic);

	if (topic_index < 0)
		return;
	if (subscribe) {
		peer->subscribed |= 1u << topic_index;
	} else {
		peer->subscribed &= ~(1u << topic_index);
		peer->mesh &= ~(1u << topic_index);
	}
}

static bool send_subscriptions(struct gossip *gossip, const struct gossip_peer *peer)
{
	struct gossip_bytes names[GOSSIP_TOPICS_MAX];
	struct buf frame = BUF_INIT(GOSSIP_RPC_MAX);
	bool sent;

	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		names[topic] = gossip_topic_name(gossip, topic);
	sent = gossip_rpc_subscriptions(names, gossip->n_topics, &frame) == 0 &&
	       gossip_send(gossip, peer, &frame);
	buf_deinit(&frame);
	return sent;
}

/* Peers of this program do not forward messages from a frame that has subscriptions too, except for
 * greetings that are news, so the subscriptions are repeated for that purpose; reference peers
 * forward such a message only to peers that do not know its id. Messages that have not reached any
 * peer yet are sent in a frame of their own, so that they are forwarded. */
void gossip_peer_send_latest(struct gossip *gossip, struct gossip_peer *peer, uint64_t now_ms)
{
	uint32_t topics = peer->subscribed & ~peer->greeted;
	struct buf known = BUF_INIT(GOSSIP_RPC_MAX), fresh = BUF_INIT(GOSSIP_RPC_MAX);
	struct gossip_bytes names[GOSSIP_TOPICS_MAX];
	size_t n = 0, head = SIZE_MAX; /* nothing to send */

	if (!peer->up || topics == 0)
		return;
	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		if (topics >> topic & 1)
			names[n++] = gossip_topic_name(gossip, topic);
	peer->greeted |= topics;
	if (gossip_rpc_subscriptions(names, n, &known) == 0) {
		head = known.len;
		gossip_latest_get(&gossip->latest, topics, true, now_ms, &known);
		for (unsigned topic = 0; topic < gossip->n_topics; topic++)
			if (topics >> topic & 1)
				gossip_greet(gossip, topic, &peer->id, now_ms, &known);
	}
	/* First, because a greeting can have a higher number: the peer would take these for earlier
	 * messages of this author. */
	if (gossip_latest_get(&gossip->latest, topics, false, now_ms, &fresh) == 0 &&
	    fresh.len > 0 && gossip_send(gossip, peer, &fresh))
		gossip_latest_reached(&gossip->latest, topics);
	if (known.len > head)
		gossip_send(gossip, peer, &known);
	buf_deinit(&known);
	buf_deinit(&fresh);
}

/* ---- streams ---- */

int gossip_peer_up(struct gossip *gossip, const struct peerid *peer, bool outbound, uint64_t now_ms)
{
	struct gossip_peer *entry = gossip_peer_get(gossip, peer);
	struct gossip_rpc_control control = { 0 };

	if (!entry)
		return -ENOSPC;
	entry->up = true;
	entry->greeted = 0;
	entry->outbound = outbound;
	if (!send_subscriptions(gossip, entry)) {
		gossip_peer_down(gossip, peer);
		return -EAGAIN;
	}
	/* Until the peer has sent its subscriptions, assume that it wants all our topics: otherwise
	 * messages would not reach it before its next heartbeat. */
	gossip_mesh_join(gossip, entry, entry->told ? entry->subscribed : GOSSIP_ALL_TOPICS,
			 now_ms);
	gossip_mesh_send_control(gossip, entry, entry->mesh, 0, &control);
	gossip_peer_send_latest(gossip, entry, now_ms);
	return 0;
}

void gossip_peer_down(struct gossip *gossip, const struct peerid *peer)
{
	struct gossip_peer *entry = gossip_peer_find(gossip, peer);

	if (!entry)
		return;
	entry->up = false;
	entry->mesh = 0;
	entry->greeted = 0;
}

void gossip_peer_silent(struct gossip *gossip, const struct peerid *peer)
{
	struct gossip_peer *entry = gossip_peer_find(gossip, peer);

	if (!entry)
		return;
	entry->heard = false;
	forget_subscriptions(entry);
}
