/*
 * Our wants.
 *
 * Normal path: one peer is asked for the block (want-block): the hint, a peer that says it has the
 * block, or the one that sent the last block. When the block arrives, the other peers that know of
 * the want are sent a cancel.
 * Failure cases:
 * - That peer does not have the block, sends nothing for BITSWAP_ASK_MS, or disconnects: all others
 *   are asked whether they have it (want-have), and the next one that does is asked for the block.
 * - All peers were asked in vain: the round ends, and a new one begins after BITSWAP_AGAIN_MS.
 * - Our stream to a peer broke: the peer is sent the full wantlist again.
 */
#include <errno.h>
#include <stdlib.h>

#include "net/bitswap/bitswap_internal.h"

/* ---- wants ---- */

static struct want *bitswap_wants_find(struct bitswap *bitswap, const struct cid *cid)
{
	list_each_entry (struct want, want, &bitswap->wants, item)
		if (cid_equal(&want->cid, cid))
			return want;
	return NULL;
}

static int bitswap_wants_make(struct bitswap *bitswap, const struct cid *cid, struct want **ret)
{
	struct want *want = calloc(1, sizeof(*want));

	if (!want)
		return -ENOMEM;
	cid_copy(&want->cid, cid);
	want->bit = ~bitswap->bits & (bitswap->bits + 1); /* the lowest that is free */
	bitswap->bits |= want->bit;
	list_add_tail(&bitswap->wants, &want->item);
	bitswap->n_wants++;
	*ret = want;
	return 0;
}

/* ---- choosing a peer ---- */

static void queue_want(struct bitswap *bitswap, struct bpeer *peer, const struct want *want)
{
	peer->owed |= want->bit;
	bpeer_mark_pending(bitswap, peer);
}

static void set_due(struct bitswap *bitswap, struct want *want, uint64_t ms)
{
	want->due_ms = ms;
	bitswap_due(bitswap, ms);
}

/* How likely a peer has the block; 0: no information. */
static unsigned likelihood(const struct bitswap *bitswap, const struct want *want,
			   const struct bpeer *peer)
{
	if (peerid_equal(&peer->id, &want->hint))
		return 3;
	if (peer->has & want->bit)
		return 2;
	return peer == bitswap->giver && !want->asked && !want->spread;
}

static struct bpeer *bitswap_wants_choose(const struct bitswap *bitswap, const struct want *want)
{
	struct bpeer *best = NULL;
	unsigned most = 0, untried = 0;

	list_each_entry (struct bpeer, peer, &bitswap->peers, item) {
		unsigned n = likelihood(bitswap, want, peer);

		if (peer->tried & want->bit)
			continue;
		untried++;
		if (!best || n > most) {
			best = peer;
			most = n;
		}
	}
	/* If only one peer is left, ask for the block right away instead of whether it has it. */
	return most > 0 || (untried == 1 && !want->spread) ? best : NULL;
}

static void bitswap_wants_ask(struct bitswap *bitswap, struct want *want, struct bpeer *peer)
{
	want->asked = peer;
	want->asked_ms = bitswap->now_ms;
	peer->tried |= want->bit;
	queue_want(bitswap, peer, want);
	set_due(bitswap, want, bitswap->now_ms + BITSWAP_ASK_MS);
}

/* Asks the next peer; the one asked before no longer counts. */
static void ask_next_peer(struct bitswap *bitswap, struct want *want)
{
	struct bpeer *peer = bitswap_wants_choose(bitswap, want);

	want->asked = NULL;
	if (peer) {
		bitswap_wants_ask(bitswap, want, peer);
		return;
	}
	if (!want->spread)
		list_each_entry (struct bpeer, other, &bitswap->peers, item) {
			if (other->tried & want->bit)
				continue;
			want->spread = true;
			queue_want(bitswap, other, want);
		}
	set_due(bitswap, want, bitswap->now_ms + BITSWAP_AGAIN_MS);
}

static void start_new_round(struct bitswap *bitswap, struct want *want)
{
	want->spread = false;
	list_each_entry (struct bpeer, peer, &bitswap->peers, item) {
		peer->tried &= ~want->bit;
		peer->has &= ~want->bit;
	}
}

/* When to stop waiting for the peer that was asked: later while it sends bytes, but limited. */
static uint64_t answer_deadline(const struct want *want)
{
	uint64_t last =
	    want->asked->moved_ms > want->asked_ms ? want->asked->moved_ms : want->asked_ms;
	uint64_t until = last + BITSWAP_ASK_MS, most = want->asked_ms + BITSWAP_ASK_MAX_MS;

	return until < most ? until : most;
}

void wants_tick(struct bitswap *bitswap)
{
	list_each_entry (struct want, want, &bitswap->wants, item) {
		if (want->asked)
			want->due_ms = answer_deadline(want);
		if (want->due_ms > bitswap->now_ms) {
			bitswap_due(bitswap, want->due_ms);
			continue;
		}
		if (!want->asked)
			start_new_round(bitswap, want);
		ask_next_peer(bitswap, want);
	}
}

/* ---- adding and removing wants ---- */

static bool is_ours(const struct cid *cid)
{
	size_t n;
	const uint8_t *hash = cid_multihash(cid, &n);

	return n == 2 + BITSWAP_DIGEST && hash[0] == MULTIHASH_SHA2_256;
}

int bitswap_want(struct bitswap *bitswap, const struct cid *cid, const struct peerid *hint,
		 uint64_t now_ms)
{
	struct want *want;
	int r;

	bitswap->now_ms = now_ms;
	if (!is_ours(cid))
		return -EINVAL;
	if (bitswap_wants_find(bitswap, cid))
		return 0;
	if (bitswap->n_wants == BITSWAP_WANTS_MAX)
		return -EAGAIN;
	r = bitswap_wants_make(bitswap, cid, &want);
	if (r < 0)
		return r;
	if (hint)
		want->hint = *hint;
	want->priority = INT32_MAX - (int32_t)(bitswap->counts.wanted++ % INT32_MAX);
	ask_next_peer(bitswap, want);
	return 0;
}

/* Queues a cancel. If there is no memory, the peer is sent the full wantlist instead. */
static void queue_cancel(struct bitswap *bitswap, struct bpeer *peer, const struct cid *cid)
{
	struct bitswap_entry entry = { .cancel = true };

	cid_copy(&entry.cid, cid);
	if (!peer->stale && bitswap_put_entry(&peer->cancels, &entry) < 0) {
		peer->stale = true;
		buf_deinit(&peer->cancels);
	}
	bpeer_mark_pending(bitswap, peer);
}

/* Removes the want. @from sent the block, and thereby knows that the want has ended. */
static void remove_want(struct bitswap *bitswap, struct want *want, const struct bpeer *from)
{
	list_each_entry (struct bpeer, peer, &bitswap->peers, item) {
		if (peer != from && peer->told & want->bit)
			queue_cancel(bitswap, peer, &want->cid);
		peer->told &= ~want->bit;
		peer->owed &= ~want->bit;
		peer->tried &= ~want->bit;
		peer->has &= ~want->bit;
	}
	list_del(&want->item);
	bitswap->bits &= ~want->bit;
	bitswap->n_wants--;
	free(want);
}

void bitswap_cancel(struct bitswap *bitswap, const struct cid *cid)
{
	struct want *want = bitswap_wants_find(bitswap, cid);

	if (want)
		remove_want(bitswap, want, NULL);
}

/* ---- answers of peers ---- */

bool wants_block(struct bitswap *bitswap, struct bpeer *peer, const struct cid *cid)
{
	struct want *want = bitswap_wants_find(bitswap, cid);

	if (!want)
		return false;
	bitswap->giver = peer;
	remove_want(bitswap, want, peer);
	return true;
}

void wants_presence(struct bitswap *bitswap, struct bpeer *peer, const struct cid *cid, bool have)
{
	struct want *want = bitswap_wants_find(bitswap, cid);

	if (!want || !(peer->told & want->bit))
		return;
	if (have)
		peer->has |= want->bit;
	else
		peer->has &= ~want->bit;
	if (have ? !want->asked && !(peer->tried & want->bit) : want->asked == peer)
		ask_next_peer(bitswap, want);
}

/* ---- peers ---- */

void wants_peer_up(struct bitswap *bitswap, struct bpeer *peer)
{
	list_each_entry (struct want, want, &bitswap->wants, item) {
		if (!want->asked)
			bitswap_wants_ask(bitswap, want, peer);
		else if (want->spread)
			queue_want(bitswap, peer, want);
	}
}

void wants_peer_down(struct bitswap *bitswap, struct bpeer *peer)
{
	if (bitswap->giver == peer)
		bitswap->giver = NULL;
	list_each_entry (struct want, want, &bitswap->wants, item)
		if (want->asked == peer)
			ask_next_peer(bitswap, want);
}

void wants_peer_lost(struct bitswap *bitswap, struct bpeer *peer)
{
	if (peer->told)
		peer->stale = true;
	if (peer->stale)
		bpeer_mark_pending(bitswap, peer);
}

/* ---- writing wantlists ---- */

/* The wants in the next wantlist. */
static uint64_t next_wantlist(const struct bpeer *peer)
{
	return peer->stale ? peer->owed | peer->told : peer->owed;
}

static int write_entry(const struct want *want, const struct bpeer *peer, struct buf *wantlist)
{
	struct bitswap_entry entry = { .priority = want->priority,
				       .want_have = want->asked != peer,
				       .send_dont_have = true };

	cid_copy(&entry.cid, &want->cid);
	return bitswap_put_entry(wantlist, &entry);
}

/* Cancels are sent in a message of their own: if one message has a cancel and then a want of the
 * same CID, the reference takes both for cancels. */
int wants_write(const struct bitswap *bitswap, const struct bpeer *peer, struct buf *wantlist)
{
	const uint64_t list = next_wantlist(peer);
	int r = 0;

	if (peer->cancels.len > 0 && !peer->stale)
		return buf_append(wantlist, peer->cancels.data, peer->cancels.len);
	list_each_entry (const struct want, want, &bitswap->wants, item)
		if (r == 0 && list & want->bit)
			r = write_entry(want, peer, wantlist);
	return r;
}

void wants_sent(struct bitswap *bitswap, struct bpeer *peer)
{
	const uint64_t list = next_wantlist(peer);

	if (peer->cancels.len > 0 && !peer->stale) {
		buf_deinit(&peer->cancels);
		return;
	}
	list_each_entry (const struct want, want, &bitswap->wants, item)
		if (list & want->bit && want->asked != peer)
			peer->tried &= ~want->bit; /* it was sent a want-have */
	peer->told |= peer->owed;
	peer->owed = 0;
	buf_deinit(&peer->cancels);
	peer->stale = false;
}

void wants_free(struct bitswap *bitswap)
{
	list_each_entry_safe (struct want, want, &bitswap->wants, item)
		free(want);
}
