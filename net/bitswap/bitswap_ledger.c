/*
 * The wants of peers (demands).
 *
 * Normal path: a new demand is due; ledger_write answers as many as fit into a message, and
 * ledger_sent removes them once the message is sent.
 * Failure cases:
 * - The block is missing: the demand waits, and becomes due when ledger_have announces the block.
 * - The message could not be sent: the demands stay due, and the answers are looked up again.
 * - There are too many demands: make_room evicts a demand of the peer that has the most.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "net/bitswap/bitswap_internal.h"
#include "types/hash.h"

/* The possible answers to a demand. */
enum answer {
	ANSWER_NONE, /* no such block, and the peer did not request DONT_HAVE */
	ANSWER_DONT_HAVE,
	ANSWER_HAVE,
	ANSWER_BLOCK,
};

struct demand {
	struct hash_link by_cid; /* in bitswap->demands */
	struct list item;        /* in peer->due or peer->waiting */
	struct bpeer *peer;
	bool due, want_have, send_dont_have;
	enum answer answer; /* The answer in the message being built. */
	size_t size;        /* The size of the requested block in bytes. */
	uint16_t len;
	uint8_t cid[];
};

/* ---- demands ---- */

static uint64_t hash_of(const struct cid *cid)
{
	return hash_short(cid->bytes, cid->len);
}

static bool has_cid(const struct demand *demand, const struct cid *cid)
{
	return demand->len == cid->len && memcmp(demand->cid, cid->bytes, demand->len) == 0;
}

static struct demand *demand_find(struct bitswap *bitswap, const struct bpeer *peer,
				  const struct cid *cid)
{
	hash_table_each_match (struct demand, demand, &bitswap->demands, hash_of(cid), by_cid)
		if (demand->peer == peer && has_cid(demand, cid))
			return demand;
	return NULL;
}

static void demand_free(struct bitswap *bitswap, struct demand *demand)
{
	hash_table_remove(&bitswap->demands, &demand->by_cid);
	list_del(&demand->item);
	assert(demand->peer->n_demands > 0);
	demand->peer->n_demands--;
	free(demand);
}

/* Queues the demand for an answer. The order of arrival suffices, because peers send their wants by
 * descending priority. */
static void make_due(struct bitswap *bitswap, struct demand *demand)
{
	list_del(&demand->item);
	list_add_tail(&demand->peer->due, &demand->item);
	demand->due = true;
	bpeer_mark_pending(bitswap, demand->peer);
}

static void set_waiting(struct demand *demand)
{
	list_del(&demand->item);
	list_add_tail(&demand->peer->waiting, &demand->item);
	demand->due = false;
}

/* ---- limits ---- */

/* If a limit is reached, evicts a demand of @peer or of the peer with the most demands: the oldest
 * that waits for a block, or else the newest that is due. */
static void make_room(struct bitswap *bitswap, struct bpeer *peer)
{
	struct bpeer *most = peer;

	if (peer->n_demands < BITSWAP_PEER_WANTS_MAX && bitswap->demands.n < BITSWAP_DEMANDS_MAX)
		return;
	if (peer->n_demands < BITSWAP_PEER_WANTS_MAX)
		list_each_entry (struct bpeer, other, &bitswap->peers, item)
			if (other->n_demands > most->n_demands)
				most = other;
	demand_free(bitswap,
		    container_of(list_empty(&most->waiting) ? most->due.prev : most->waiting.next,
				 struct demand, item));
}

static struct demand *demand_new(struct bitswap *bitswap, struct bpeer *peer,
				 const struct bitswap_entry *entry)
{
	struct demand *demand = calloc(1, sizeof(*demand) + entry->cid.len);

	if (!demand)
		return NULL;
	make_room(bitswap, peer);
	demand->peer = peer;
	demand->want_have = true;
	demand->len = entry->cid.len;
	memcpy(demand->cid, entry->cid.bytes, demand->len);
	list_init(&demand->item);
	hash_table_add(&bitswap->demands, &demand->by_cid, hash_of(&entry->cid));
	peer->n_demands++;
	return demand;
}

void ledger_apply(struct bitswap *bitswap, struct bpeer *peer, const struct bitswap_entry *entry)
{
	struct demand *demand = demand_find(bitswap, peer, &entry->cid);

	if (entry->cancel) {
		if (demand)
			demand_free(bitswap, demand);
		return;
	}
	if (!demand)
		demand = demand_new(bitswap, peer, entry);
	if (!demand)
		return;
	/* A want-block is not downgraded to want-have. */
	demand->want_have = demand->want_have && entry->want_have;
	demand->send_dont_have = entry->send_dont_have;
	if (!demand->due)
		make_due(bitswap, demand);
}

void ledger_clear(struct bitswap *bitswap, struct bpeer *peer)
{
	while (!list_empty(&peer->due))
		demand_free(bitswap, container_of(peer->due.next, struct demand, item));
	while (!list_empty(&peer->waiting))
		demand_free(bitswap, container_of(peer->waiting.next, struct demand, item));
}

void ledger_have(struct bitswap *bitswap, const struct cid *cid)
{
	hash_table_each_match (struct demand, demand, &bitswap->demands, hash_of(cid), by_cid)
		if (!demand->due && has_cid(demand, cid))
			make_due(bitswap, demand);
}

/* ---- answers ---- */

static enum answer missing_answer(const struct demand *demand)
{
	return demand->send_dont_have ? ANSWER_DONT_HAVE : ANSWER_NONE;
}

static enum answer choose_answer(const struct bitswap *bitswap, const struct cid *cid,
				 struct demand *demand)
{
	demand->size = 0;
	if (bitswap->cfg.get(bitswap->cfg.arg, cid, NULL, &demand->size) != 1 ||
	    demand->size > BITSWAP_BLOCK_MAX)
		return missing_answer(demand);
	return demand->want_have && demand->size > BITSWAP_INLINE_MAX ? ANSWER_HAVE : ANSWER_BLOCK;
}

/* Appends a block to @message. Returns 1, 0 if the block could not be read, or -errno. */
static int put_block(const struct bitswap *bitswap, const struct cid *cid, size_t size,
		     struct buf *message)
{
	size_t before = message->len, begin, got = 0;
	int r = buf_reserve(message, size + BITSWAP_BLOCK_HEAD_MAX);

	if (r == 0)
		r = bitswap_put_block_head(message, cid, size);
	if (r < 0)
		return r;
	begin = message->len;
	if (bitswap->cfg.get(bitswap->cfg.arg, cid, message, &got) == 1 &&
	    message->len - begin == size)
		return 1;
	message->len = before;
	return 0;
}

/* Appends the answer to @demand, if it needs one. Returns 0, 1 if the answer does not fit into this
 * message, or -errno. */
static int write_answer(const struct bitswap *bitswap, struct demand *demand, size_t begin,
			struct buf *message)
{
	struct cid cid;
	size_t cost;
	int r;

	cid.len = demand->len;
	memcpy(cid.bytes, demand->cid, demand->len);
	demand->answer = choose_answer(bitswap, &cid, demand);
	cost = demand->answer == ANSWER_BLOCK ? demand->size : demand->len;
	if (message->len > begin && message->len - begin + cost > BITSWAP_REPLY_TARGET)
		return 1;
	if (demand->answer == ANSWER_BLOCK) {
		r = put_block(bitswap, &cid, demand->size, message);
		if (r != 0)
			return r < 0 ? r : 0;
		demand->answer = missing_answer(demand);
	}
	if (demand->answer == ANSWER_NONE)
		return 0;
	return bitswap_put_presence(message, &cid, demand->answer == ANSWER_HAVE);
}

int ledger_write(struct bitswap *bitswap, struct bpeer *peer, struct buf *message)
{
	const size_t begin = message->len;

	peer->n_answered = 0;
	list_each_entry_safe (struct demand, demand, &peer->due, item) {
		int r = write_answer(bitswap, demand, begin, message);

		if (r != 0)
			return r < 0 ? r : 0;
		if (demand->answer == ANSWER_NONE)
			set_waiting(demand);
		else
			peer->n_answered++;
	}
	return 0;
}

void ledger_sent(struct bitswap *bitswap, struct bpeer *peer)
{
	for (; peer->n_answered > 0; peer->n_answered--) {
		struct demand *demand = container_of(peer->due.next, struct demand, item);

		if (demand->answer == ANSWER_DONT_HAVE) {
			set_waiting(demand);
			continue;
		}
		if (demand->answer == ANSWER_BLOCK) {
			bitswap->counts.served++;
			bitswap->counts.served_bytes += demand->size;
		}
		demand_free(bitswap, demand);
	}
}
