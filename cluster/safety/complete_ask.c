/*
 * Whether a new peer in crdt mode has the pins of its trusted peers. Each of them is asked for its
 * list of pins, which peers of the reference answer as well, and the heads that it has announced
 * are compared with the history of this peer.
 */
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/members.h"
#include "cluster/members/survey.h"
#include "cluster/safety/complete.h"
#include "types/rpc_types.h"

#define ASKED_MAX 16
#define ANSWER_MS 10000
#define AGAIN_MS 3000
#define ANNOUNCED_INTERVALS 3
#define PIN_MEMORY_MAX (64u << 10)

/* What survey_peer.arg points to; NULL: the peer has no pins. */
static char all_here, some_lack;

/* The reference crashes on a call before it can send its ID. */
static bool complete_ask_add(void *arg, const struct member *m)
{
	return !m->connected || !m->trusted || m->id_len == 0 ||
	       buf_append(arg, &m->peer, sizeof(m->peer)) == 0;
}

static bool complete_has_pin(const struct cluster *c, const struct cid *cid)
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = cluster_read_pin(c, cid, &pin);
	pin_deinit(&pin);
	return r == 0;
}

/* Whether the pins of @peer follow from its heads, which this peer has @merged. Otherwise they are
 * compared one by one. */
static bool heads_tell(const struct cluster *c, const struct peerid *peer, bool *merged)
{
	struct consensus_heads heads;

	return cluster_heads_of(c, peer, &heads, merged) && !(*merged && complete_lacks_blocks(c));
}

/* The first pin tells that there are any. The others matter only if the heads do not tell. */
static void on_value(void *arg, struct survey_peer *peer, const uint8_t *p, size_t n)
{
	struct bump bump = { .left = PIN_MEMORY_MAX };
	const struct cluster *c = arg;
	struct rpc_pin_info info;
	bool here, merged;

	here = rpc_pin_info_decode_state(p, n, &bump, &info, NULL) == 0 &&
	       complete_has_pin(c, &info.cid);
	bump_free_all(bump.chunks);
	peer->arg = here ? &all_here : &some_lack;
	if (!here || heads_tell(c, &peer->peer, &merged))
		survey_enough(peer);
}

/* Whether this peer has all pins of @peer. The reference does not announce heads that others
 * announce, and cannot list its pins without Kubo: then all have arrived after some intervals. */
static bool complete_has_pins_of(const struct cluster *c, const struct survey_peer *peer)
{
	uint64_t since_ms = uv_now(c->opt.loop) - c->complete->connected_ms;
	struct consensus_sync sync;
	bool merged;

	if (heads_tell(c, &peer->peer, &merged))
		return merged;
	if (peer->end == SURVEY_FAILED)
		return cluster_sync(c, &sync) && sync.coming == 0 &&
		       since_ms >
			   ANNOUNCED_INTERVALS * (uint64_t)c->opt.crdt->rebroadcast_interval_ms;
	return peer->arg == &all_here;
}

static void complete_ask_on_done(void *arg, struct survey_peer *peers, size_t n)
{
	struct cluster *c = arg;
	struct complete *x = c->complete;
	size_t known = cluster_known_others(c), empty = 0, new = 0, silent = 0;
	int state = atomic_load(&x->state);
	const bool joins = atomic_load(&x->role) == COMPLETE_AS_NEWCOMER;
	struct consensus_sync sync;
	bool has_all = false, are_new;

	for (size_t i = 0; i < n; i++)
		if (peers[i].end == SURVEY_ANSWERED && !peers[i].arg)
			empty++;
		else if (strncmp(peers[i].error, COMPLETE_NEW_TEXT, strlen(COMPLETE_NEW_TEXT)) == 0)
			new ++;
		else if (complete_has_pins_of(c, &peers[i]))
			has_all = true;
		else
			silent += peers[i].end == SURVEY_FAILED;
	/* If all peers are new, they are a new cluster. */
	are_new = (state == COMPLETE_NEW || state == COMPLETE_OWN || joins) &&
		  empty + new + silent == n &&
		  (empty > 0 || new >= (known < ASKED_MAX ? known : ASKED_MAX));
	has_all |= are_new;
	x->asking = false;
	x->ask_ms = uv_now(c->opt.loop) + AGAIN_MS;
	if (!has_all || c->closing)
		return;
	/* A newcomer can have all CIDs of the others by itself, under other names. */
	x->has_compared = are_new || (cluster_sync(c, &sync) && sync.last_heard_s > 0);
	atomic_store(&x->comparing, false);
	complete_confirm(c);
}

/* Peers that have pins are asked when this one has them as well, the others now and then. */
static bool is_due(struct cluster *c, const struct buf *peers)
{
	const struct peerid *v = (const void *)peers->data;
	struct complete *x = c->complete;
	uint64_t now = uv_now(c->opt.loop);
	size_t n = peers->len / sizeof(*v);
	bool merged = false;

	if (n == 0 || x->connected_ms == 0)
		x->connected_ms = n > 0 ? now : 0;
	for (size_t i = 0; i < n && !merged; i++)
		merged = heads_tell(c, &v[i], &merged) && merged;
	return n > 0 && (merged || now >= x->ask_ms);
}

void complete_ask(struct cluster *c)
{
	struct survey_call call = {
		"PinTracker",      "StatusAll",
		.ms = ANSWER_MS,   .peers = BUF_INIT(ASKED_MAX * sizeof(struct peerid)),
		.value = on_value, .done = complete_ask_on_done,
		.arg = c
	};
	struct complete *x = c->complete;

	if (x->asking || !c->members || cluster_has_peerset(c) ||
	    !c->consensus->ops->caught_up(c->consensus))
		return;
	members_each(c->members, complete_ask_add, &call.peers);
	x->asking = is_due(c, &call.peers);
	if (!x->asking)
		buf_deinit(&call.peers);
	else if (survey_start(c->surveys, &call, rpc_filter_encode(0, &call.argument)) < 0)
		x->asking = false;
}
