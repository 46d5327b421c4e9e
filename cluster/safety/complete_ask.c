#include "cluster/safety/complete_ask.h"

#include <assert.h>

#include "cluster/context/context.h"
#include "cluster/members/fanout.h"
#include "cluster/members/members.h"
#include "types/rpc_types.h"
#include "util/timer.h"

#define ANSWER_MS 10000
#define RETRY_MS 3000
#define ANNOUNCED_INTERVALS 3
#define PIN_MEMORY_MAX (64u << 10)
/* The wait begins and ends at a tick, so it ends at most 10 s after a reset. */
#define PRESENT_HEADS_MS timer_ms("present_heads", 8000)

bool complete_lacks_blocks(const struct cluster *cluster)
{
	struct consensus_sync sync;

	return cluster_sync(cluster, &sync) && sync.wanted > 0;
}

/* ---- the wait for the present heads ---- */

struct announcements {
	const struct cluster *cluster;
	bool any_connected; /* A trusted member is connected. */
	bool any_present;   /* Such a member has announced its present heads. */
	bool any_outdated;  /* The last announcement of some member is outdated. */
};

static bool note_announcement(void *arg, const struct member *member)
{
	const bool is_source = member->connected && member->trusted;
	struct announcements *found = arg;
	struct consensus_heads heads;
	bool merged;

	found->any_connected |= is_source;
	if (cluster_heads_of(found->cluster, &member->peer, &heads, &merged)) {
		found->any_present |= is_source && !heads.is_outdated;
		found->any_outdated |= heads.is_outdated;
	}
	return true;
}

/* Ends the wait if it is over. The engine knows of announced heads before they count here, so
 * cluster_caught_up stays false until they are merged. */
static void check_heads(struct cluster *cluster)
{
	struct announcements found = { .cluster = cluster };
	struct complete *complete = cluster->complete;

	if (cluster->members && uv_now(cluster->opt.loop) < complete->heads_until_ms)
		members_each(cluster->members, note_announcement, &found);
	if (!found.any_connected || !found.any_outdated || found.any_present)
		complete->heads_until_ms = 0;
	atomic_store(&complete->must_compare, complete->heads_until_ms != 0);
}

void complete_await_heads(struct cluster *cluster)
{
	cluster->complete->heads_until_ms = uv_now(cluster->opt.loop) + (uint64_t)PRESENT_HEADS_MS;
	check_heads(cluster);
}

/* ---- the comparison ---- */

/* Adds a member to the peers to ask. ipfs-cluster-service crashes on a call that arrives before it
 * can send its ID. */
static bool add_peer_to_ask(void *arg, const struct member *member)
{
	return !member->connected || !member->trusted || member->id_len == 0 ||
	       buf_append(arg, &member->peer, sizeof(member->peer)) == 0;
}

static bool has_pin(const struct cluster *cluster, const struct cid *cid)
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = cluster_read_pin(cluster, cid, &pin);
	pin_deinit(&pin);
	return r == 0;
}

/* Looks up the announced heads of @peer in the local history. */
static enum complete_heads look_up_heads(const struct cluster *cluster, const struct peerid *peer)
{
	struct consensus_heads heads;
	bool merged;

	if (!cluster_heads_of(cluster, peer, &heads, &merged))
		return COMPLETE_HEADS_UNKNOWN;
	if (!merged)
		return COMPLETE_HEADS_UNMERGED;
	return complete_lacks_blocks(cluster) ? COMPLETE_HEADS_UNKNOWN : COMPLETE_HEADS_MERGED;
}

/* Returns whether the connected peers have had time to announce their heads, and nothing is left to
 * fetch. */
static bool are_heads_overdue(const struct cluster *cluster)
{
	const uint64_t waited_ms = uv_now(cluster->opt.loop) - cluster->complete->connected_ms;
	struct consensus_sync sync;

	return cluster_sync(cluster, &sync) && sync.coming == 0 &&
	       waited_ms >
		   ANNOUNCED_INTERVALS * (uint64_t)cluster->opt.crdt->rebroadcast_interval_ms;
}

/* Stores the answer of @peer so far. A peer gets its slot in complete->answers with its first
 * pin. */
static void set_answer(struct complete *complete, struct fanout_peer *peer,
		       enum complete_answer answer)
{
	enum complete_answer *slot = peer->arg;

	if (!slot) {
		assert(complete->n_answers < COMPLETE_ASKED_MAX);
		slot = &complete->answers[complete->n_answers++];
		peer->arg = slot;
	}
	*slot = answer;
}

/* Receives one pin of a list. The first pin shows that the list is not empty. The rest is only
 * needed while the heads of the peer are unknown. */
static void on_pin(void *arg, struct fanout_peer *peer, const uint8_t *data, size_t n)
{
	struct bump bump = { .left = PIN_MEMORY_MAX };
	const struct cluster *cluster = arg;
	struct rpc_pin_info info;
	bool is_known;

	is_known = rpc_pin_info_decode_state(data, n, &bump, &info, NULL) == 0 &&
		   has_pin(cluster, &info.cid);
	bump_free_all(bump.chunks);
	set_answer(cluster->complete, peer,
		   is_known ? COMPLETE_ANSWER_KNOWN_PINS : COMPLETE_ANSWER_UNKNOWN_PIN);
	if (!is_known || look_up_heads(cluster, &peer->peer) != COMPLETE_HEADS_UNKNOWN)
		fanout_enough(peer);
}

static enum complete_answer final_answer(const struct fanout_peer *peer)
{
	const enum complete_answer *slot = peer->arg;

	if (peer->end == FANOUT_FAILED)
		return complete_decode_error(peer->error);
	if (slot)
		return *slot;
	return peer->end == FANOUT_ANSWERED ? COMPLETE_ANSWER_NO_PINS : COMPLETE_ANSWER_FORBIDDEN;
}

static void on_all_answered(void *arg, struct fanout_peer *peers, size_t n)
{
	struct cluster *cluster = arg;
	struct complete *complete = cluster->complete;
	struct complete_tally tally = { .known_others = cluster_known_others(cluster),
					.state = atomic_load(&complete->state),
					.is_newcomer =
					    atomic_load(&complete->role) == COMPLETE_AS_NEWCOMER };
	enum complete_outcome outcome;
	struct consensus_sync sync;

	for (size_t i = 0; i < n; i++) {
		enum complete_heads heads = look_up_heads(cluster, &peers[i].peer);

		if (heads == COMPLETE_HEADS_UNKNOWN && are_heads_overdue(cluster))
			heads = COMPLETE_HEADS_OVERDUE;
		tally.peers[complete_judge_peer(final_answer(&peers[i]), heads)]++;
	}
	outcome = complete_judge_cluster(&tally);
	complete->n_answers = 0;
	complete->is_asking = false;
	complete->retry_ms = uv_now(cluster->opt.loop) + RETRY_MS;
	if (outcome == COMPLETE_KEEP_WAITING || cluster->closing)
		return;
	/* A newcomer can have pinned the same CIDs as the other peers by itself, under other names.
	 * So it must also have heard an announcement of their history. */
	complete->has_compared = outcome == COMPLETE_NEW_CLUSTER ||
				 (cluster_sync(cluster, &sync) && sync.last_heard_s > 0);
	/* A member that lacked its pinset has started over, and may lack its own last changes. */
	if (tally.state != COMPLETE_RECORDED && !tally.is_newcomer)
		complete_await_heads(cluster);
	else if (complete->heads_until_ms == 0)
		atomic_store(&complete->must_compare, false);
	complete_confirm(cluster);
}

/* Updates connected_ms, and returns whether to ask @peers: at once if the heads of one of them are
 * merged, and otherwise at intervals. */
static bool is_due(struct cluster *cluster, const struct buf *peers)
{
	const struct peerid *ids = (const void *)peers->data;
	struct complete *complete = cluster->complete;
	uint64_t now = uv_now(cluster->opt.loop);
	size_t n = peers->len / sizeof(*ids);
	bool merged = false;

	if (n == 0 || complete->connected_ms == 0)
		complete->connected_ms = n > 0 ? now : 0;
	for (size_t i = 0; i < n && !merged; i++)
		merged = look_up_heads(cluster, &ids[i]) == COMPLETE_HEADS_MERGED;
	return n > 0 && (merged || now >= complete->retry_ms);
}

void complete_ask(struct cluster *cluster)
{
	struct fanout_call call = { .service = "PinTracker",
				    .method = "StatusAll",
				    .ms = ANSWER_MS,
				    .peers = BUF_INIT(COMPLETE_ASKED_MAX * sizeof(struct peerid)),
				    .value = on_pin,
				    .done = on_all_answered,
				    .arg = cluster };
	struct complete *complete = cluster->complete;

	if (complete->heads_until_ms != 0) {
		check_heads(cluster);
		if (atomic_load(&complete->state) == COMPLETE_RECORDED)
			return;
	}
	if (complete->is_asking || !cluster->members || cluster_has_peerset(cluster) ||
	    !cluster->consensus->ops->caught_up(cluster->consensus))
		return;
	members_each(cluster->members, add_peer_to_ask, &call.peers);
	complete->is_asking = is_due(cluster, &call.peers);
	if (!complete->is_asking)
		buf_deinit(&call.peers);
	else if (fanout_start(cluster->fanouts, &call, rpc_filter_encode(0, &call.argument)) < 0)
		complete->is_asking = false;
}
