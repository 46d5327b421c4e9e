/*
 * The mesh of each topic: the peers to which its messages are sent at once.
 *
 * Normal path: at each heartbeat a mesh with fewer than Dlo peers is filled up to D (GRAFT), and
 * one with Dhi or more is reduced to D (PRUNE); some peers outside are sent the ids of recent
 * messages (IHAVE).
 * Failure cases:
 * - A peer's queue is full: its GRAFT is undone, and the next heartbeat tries again.
 * - A peer was pruned, or has pruned us: no GRAFT before its backoff has passed.
 * - Too few peers that we dialled are in the mesh: up to Dout of them are added, so that peers that
 *   only connect to us cannot isolate us.
 */
#include <assert.h>
#include <sodium.h>

#include "net/gossip/gossip_internal.h"

/* IHAVE goes to a quarter of the peers outside the mesh, if that is more than Dlazy. */
#define LAZY_SHARE 4

static bool in_mesh(const struct gossip_peer *peer, unsigned topic)
{
	return peer->up && peer->mesh >> topic & 1;
}

size_t gossip_mesh_size(const struct gossip *gossip, unsigned topic)
{
	size_t n = 0;

	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++)
		n += in_mesh(&gossip->peers[i], topic);
	return n;
}

static bool is_outside(const struct gossip_peer *peer, unsigned topic)
{
	return peer->up && !(peer->mesh >> topic & 1);
}

static bool may_graft(const struct gossip_peer *peer, unsigned topic, uint64_t now_ms)
{
	return is_outside(peer, topic) && !gossip_peer_backs_off(peer, topic, now_ms);
}

uint32_t gossip_mesh_join(struct gossip *gossip, struct gossip_peer *peer, uint32_t topics,
			  uint64_t now_ms)
{
	uint32_t joined = 0;

	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		if (topics >> topic & 1 && may_graft(peer, topic, now_ms) &&
		    gossip_mesh_size(gossip, topic) < gossip->d_low) {
			peer->mesh |= 1u << topic;
			joined |= 1u << topic;
		}
	return joined;
}

void gossip_mesh_leave(struct gossip_peer *peer, unsigned topic, uint64_t until_ms)
{
	peer->mesh &= ~(1u << topic);
	if (peer->backoff_ms[topic] < until_ms)
		peer->backoff_ms[topic] = until_ms;
}

static size_t put_topics(const struct gossip *gossip, uint32_t topics, struct gossip_bytes *out)
{
	size_t n = 0;

	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		if (topics >> topic & 1)
			out[n++] = gossip_topic_name(gossip, topic);
	return n;
}

void gossip_mesh_send_control(struct gossip *gossip, struct gossip_peer *peer, uint32_t graft,
			      uint32_t prune, struct gossip_rpc_control *control)
{
	struct buf frame = BUF_INIT(GOSSIP_RPC_MAX);

	assert(peer->up && (graft & prune) == 0);
	control->n_graft = put_topics(gossip, graft, control->graft);
	control->n_prune = put_topics(gossip, prune, control->prune);
	control->backoff_s = GOSSIP_PRUNE_BACKOFF_MS / 1000;
	if (control->n_graft + control->n_prune + control->n_ihave + control->n_iwant == 0)
		return;
	if (gossip_rpc_control(control, &frame) < 0 || !gossip_send(gossip, peer, &frame))
		peer->mesh &= ~graft; /* the next heartbeat tries again */
	buf_deinit(&frame);
}

/* ---- heartbeat ---- */

/* The topics of the control messages to be sent to each peer. */
struct beat {
	uint64_t now_ms;
	uint32_t graft[GOSSIP_PEERS_MAX], prune[GOSSIP_PEERS_MAX], ihave[GOSSIP_PEERS_MAX];
	struct buf ids[GOSSIP_TOPICS_MAX]; /* message ids per topic */
};

/* Slots of peers, in random order. */
struct slots {
	uint16_t v[GOSSIP_PEERS_MAX];
	size_t n;
};

static void shuffle(struct slots *slots)
{
	for (size_t i = slots->n; i > 1; i--) {
		size_t k = randombytes_uniform((uint32_t)i);
		uint16_t v = slots->v[i - 1];

		slots->v[i - 1] = slots->v[k];
		slots->v[k] = v;
	}
}

/* The peers of the mesh in random order, but with up to Dout that we dialled in front. */
static void list_mesh(const struct gossip *gossip, unsigned topic, struct slots *ret)
{
	size_t first = 0;

	ret->n = 0;
	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++)
		if (in_mesh(&gossip->peers[i], topic))
			ret->v[ret->n++] = (uint16_t)i;
	shuffle(ret);
	for (size_t i = 0; i < ret->n && first < gossip->d_out; i++)
		if (gossip->peers[ret->v[i]].outbound) {
			uint16_t v = ret->v[i];

			ret->v[i] = ret->v[first];
			ret->v[first++] = v;
		}
}

/* Adds up to @want subscribed peers to the mesh; @outbound: only peers that we dialled. */
static void graft_some(struct gossip *gossip, unsigned topic, size_t want, bool outbound,
		       struct beat *beat)
{
	struct slots slots = { .n = 0 };

	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++) {
		const struct gossip_peer *peer = &gossip->peers[i];

		if (may_graft(peer, topic, beat->now_ms) && peer->subscribed >> topic & 1 &&
		    (peer->outbound || !outbound))
			slots.v[slots.n++] = (uint16_t)i;
	}
	shuffle(&slots);
	for (size_t i = 0; i < slots.n && i < want; i++) {
		gossip->peers[slots.v[i]].mesh |= 1u << topic;
		beat->graft[slots.v[i]] |= 1u << topic;
	}
}

static void adjust_mesh(struct gossip *gossip, unsigned topic, struct beat *beat)
{
	struct slots mesh;
	size_t outbound = 0;

	list_mesh(gossip, topic, &mesh);
	if (mesh.n < gossip->d_low)
		graft_some(gossip, topic, gossip->d - mesh.n, false, beat);
	if (mesh.n >= gossip->d_high)
		for (; mesh.n > gossip->d; mesh.n--) {
			size_t i = mesh.v[mesh.n - 1];

			gossip_mesh_leave(&gossip->peers[i], topic,
					  beat->now_ms + GOSSIP_PRUNE_BACKOFF_MS);
			beat->prune[i] |= 1u << topic;
		}
	if (mesh.n < gossip->d_low)
		return;
	for (size_t i = 0; i < mesh.n; i++)
		outbound += gossip->peers[mesh.v[i]].outbound;
	if (outbound < gossip->d_out)
		graft_some(gossip, topic, gossip->d_out - outbound, true, beat);
}

/* Chooses the peers that are sent IHAVE. */
static void choose_ihave_peers(struct gossip *gossip, unsigned topic, struct beat *beat)
{
	struct slots slots = { .n = 0 };
	size_t want = gossip->d_lazy;

	gossip_cache_ids(&gossip->cache, topic, gossip->cfg.history_gossip, &beat->ids[topic]);
	if (beat->ids[topic].len == 0)
		return;
	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++)
		if (is_outside(&gossip->peers[i], topic) &&
		    gossip->peers[i].subscribed >> topic & 1)
			slots.v[slots.n++] = (uint16_t)i;
	shuffle(&slots);
	if (want < slots.n / LAZY_SHARE)
		want = slots.n / LAZY_SHARE;
	for (size_t i = 0; i < slots.n && i < want; i++)
		beat->ihave[slots.v[i]] |= 1u << topic;
}

/* Receivers limit the ids per heartbeat. If there are more, each peer gets another part. */
static void put_ids(const struct gossip *gossip, const struct beat *beat, unsigned topic,
		    struct gossip_rpc_control *control)
{
	const struct gossip_id *ids = (const struct gossip_id *)beat->ids[topic].data;
	size_t n = beat->ids[topic].len / sizeof(*ids);
	size_t max = GOSSIP_IHAVE_IDS_MAX / gossip->n_topics, from = 0;

	if (n > max) {
		from = randombytes_uniform((uint32_t)(n - max + 1));
		n = max;
	}
	control->ihave[control->n_ihave].topic = gossip_topic_name(gossip, topic);
	control->ihave[control->n_ihave].ids = ids + from;
	control->ihave[control->n_ihave++].n = n;
}

static void gossip_mesh_send(struct gossip *gossip, size_t slot, const struct beat *beat)
{
	struct gossip_rpc_control control = { .n_ihave = 0 };

	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		if (beat->ihave[slot] >> topic & 1)
			put_ids(gossip, beat, topic, &control);
	gossip_mesh_send_control(gossip, &gossip->peers[slot], beat->graft[slot], beat->prune[slot],
				 &control);
}

static void heartbeat(struct gossip *gossip, uint64_t now_ms)
{
	struct beat beat = { .now_ms = now_ms };

	gossip_peers_shift(gossip, now_ms);
	for (unsigned topic = 0; topic < gossip->n_topics; topic++) {
		adjust_mesh(gossip, topic, &beat);
		choose_ihave_peers(gossip, topic, &beat);
	}
	for (size_t i = 0; i < GOSSIP_PEERS_MAX; i++)
		if (gossip->peers[i].up)
			gossip_mesh_send(gossip, i, &beat);
	for (unsigned topic = 0; topic < gossip->n_topics; topic++)
		buf_deinit(&beat.ids[topic]);
	gossip_cache_shift(&gossip->cache, gossip->cfg.history_length);
}

uint64_t gossip_deadline(const struct gossip *gossip)
{
	return gossip->deadline;
}

void gossip_tick(struct gossip *gossip, uint64_t now_ms)
{
	if (now_ms < gossip->deadline)
		return;
	heartbeat(gossip, now_ms);
	/* The jitter keeps the heartbeats of all peers from coinciding. */
	gossip->deadline = now_ms + gossip->cfg.heartbeat_ms +
			   randombytes_uniform((uint32_t)(gossip->cfg.heartbeat_ms / 16 + 1));
}
