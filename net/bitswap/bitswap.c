#include "net/bitswap/bitswap.h"

#include <errno.h>
#include <stdlib.h>

#include "net/bitswap/bitswap_internal.h"

/* ---- peers ---- */

static struct bpeer *bpeer_find(const struct bitswap *bitswap, const struct peerid *id)
{
	list_each_entry (struct bpeer, peer, &bitswap->peers, item)
		if (peerid_equal(&peer->id, id))
			return peer;
	return NULL;
}

void bpeer_mark_pending(struct bitswap *bitswap, struct bpeer *peer)
{
	peer->unsaid = true;
	if (!peer->blocked)
		bitswap->unsaid = true;
}

static void bpeer_free(struct bitswap *bitswap, struct bpeer *peer)
{
	ledger_clear(bitswap, peer);
	buf_deinit(&peer->cancels);
	free(peer);
}

int bitswap_peer_up(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *entry;

	bitswap->now_ms = now_ms;
	if (bpeer_find(bitswap, peer))
		return 0;
	if (bitswap->n_peers == BITSWAP_PEERS_MAX)
		return -ENOSPC;
	entry = calloc(1, sizeof(*entry));
	if (!entry)
		return -ENOMEM;
	entry->id = *peer;
	list_init(&entry->due);
	list_init(&entry->waiting);
	list_add_tail(&bitswap->peers, &entry->item);
	bitswap->n_peers++;
	wants_peer_up(bitswap, entry);
	return 0;
}

void bitswap_peer_down(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *entry = bpeer_find(bitswap, peer);

	bitswap->now_ms = now_ms;
	if (!entry)
		return;
	list_del(&entry->item);
	bitswap->n_peers--;
	wants_peer_down(bitswap, entry);
	bpeer_free(bitswap, entry);
}

void bitswap_progress(struct bitswap *bitswap, const struct peerid *from, uint64_t now_ms)
{
	struct bpeer *peer = bpeer_find(bitswap, from);

	if (peer)
		peer->moved_ms = now_ms;
}

/* ---- sending ---- */

/* Sends one message with local wants and answers. Returns 1 if it was sent, 0 if there was nothing
 * to send, or -errno if the message must be rebuilt and retried later. */
static int send_message(struct bitswap *bitswap, struct bpeer *peer)
{
	struct buf wantlist = BUF_INIT(0), message = BUF_INIT(BITSWAP_MESSAGE_MAX);
	int r;

	r = wants_write(bitswap, peer, &wantlist);
	if (r < 0)
		goto out;
	r = bitswap_put_wantlist(&message, &wantlist, peer->stale);
	if (r < 0)
		goto out;
	r = ledger_write(bitswap, peer, &message);
	if (r < 0)
		goto out;
	if (wantlist.len == 0 && !peer->stale && peer->n_answered == 0)
		goto out;
	if (!bitswap->cfg.send(bitswap->cfg.send_arg, &peer->id, message.data, message.len)) {
		r = -EAGAIN;
		goto out;
	}
	wants_sent(bitswap, peer);
	ledger_sent(bitswap, peer);
	r = 1;
out:
	buf_deinit(&message);
	buf_deinit(&wantlist);
	return r;
}

static void bitswap_block(struct bitswap *bitswap, struct bpeer *peer)
{
	peer->blocked = true;
	peer->retry_ms = bitswap->now_ms + BITSWAP_RETRY_MS;
	bitswap_due(bitswap, peer->retry_ms);
}

static void bitswap_flush(struct bitswap *bitswap, struct bpeer *peer)
{
	int r = 1;

	while (r == 1)
		r = send_message(bitswap, peer);
	peer->unsaid = r < 0;
	peer->blocked = false;
	if (r < 0)
		bitswap_block(bitswap, peer);
}

static void flush_all(struct bitswap *bitswap)
{
	bitswap->unsaid = false;
	list_each_entry (struct bpeer, peer, &bitswap->peers, item)
		if (peer->unsaid && !peer->blocked)
			bitswap_flush(bitswap, peer);
}

void bitswap_writable(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *entry = bpeer_find(bitswap, peer);

	bitswap->now_ms = now_ms;
	if (entry)
		bitswap_flush(bitswap, entry);
}

void bitswap_lost(struct bitswap *bitswap, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *entry = bpeer_find(bitswap, peer);

	bitswap->now_ms = now_ms;
	if (!entry)
		return;
	bitswap_block(bitswap, entry);
	wants_peer_lost(bitswap, entry);
}

/* ---- receiving ---- */

struct incoming {
	struct bitswap *bitswap;
	const struct peerid *from;
	struct bpeer *peer; /* NULL: the peer was removed meanwhile */
	unsigned n_wants;
};

static void on_full(void *arg)
{
	struct incoming *in = arg;

	if (in->peer)
		ledger_clear(in->bitswap, in->peer);
}

/* Applies a wantlist entry. Wants beyond BITSWAP_PEER_WANTS_MAX in one message are ignored. */
static void on_entry(void *arg, const struct bitswap_entry *entry)
{
	struct incoming *in = arg;

	if (in->peer && (entry->cancel || in->n_wants++ < BITSWAP_PEER_WANTS_MAX))
		ledger_apply(in->bitswap, in->peer, entry);
}

static void on_block(void *arg, const struct cid *cid, const uint8_t *data, size_t n)
{
	struct incoming *in = arg;
	struct bitswap *bitswap = in->bitswap;

	if (!in->peer || !wants_block(bitswap, in->peer, cid)) {
		bitswap->counts.unwanted++;
		return;
	}
	bitswap->counts.received++;
	bitswap->cfg.block(bitswap->cfg.arg, cid, in->from, data, n);
	in->peer = bpeer_find(bitswap, in->from);
}

static void on_presence(void *arg, const struct cid *cid, bool have)
{
	struct incoming *in = arg;

	if (in->peer)
		wants_presence(in->bitswap, in->peer, cid, have);
}

int bitswap_feed(struct bitswap *bitswap, const struct peerid *from, const uint8_t *message,
		 size_t n, uint64_t now_ms, struct err *e)
{
	struct incoming in = { .bitswap = bitswap,
			       .from = from,
			       .peer = bpeer_find(bitswap, from) };
	const struct bitswap_visitor visitor = { .full = on_full,
						 .entry = on_entry,
						 .block = on_block,
						 .presence = on_presence,
						 .arg = &in };
	int r;

	bitswap->now_ms = now_ms;
	if (!in.peer)
		return 0;
	in.peer->moved_ms = now_ms;
	r = bitswap_read(message, n, &visitor, e);
	bitswap->counts.malformed += r < 0;
	flush_all(bitswap);
	return r;
}

/* ---- time ---- */

void bitswap_due(struct bitswap *bitswap, uint64_t ms)
{
	if (ms < bitswap->due_ms)
		bitswap->due_ms = ms;
}

uint64_t bitswap_deadline(const struct bitswap *bitswap)
{
	return bitswap->unsaid ? 0 : bitswap->due_ms;
}

void bitswap_tick(struct bitswap *bitswap, uint64_t now_ms)
{
	bitswap->now_ms = now_ms;
	if (bitswap->due_ms <= now_ms) {
		bitswap->due_ms = UINT64_MAX;
		wants_tick(bitswap);
		list_each_entry (struct bpeer, peer, &bitswap->peers, item) {
			if (peer->blocked && peer->retry_ms <= now_ms)
				peer->blocked = false;
			else if (peer->blocked)
				bitswap_due(bitswap, peer->retry_ms);
		}
	}
	flush_all(bitswap);
}

/* ---- public functions ---- */

void bitswap_have(struct bitswap *bitswap, const struct cid *cid, uint64_t now_ms)
{
	bitswap->now_ms = now_ms;
	ledger_have(bitswap, cid);
}

void bitswap_counts(const struct bitswap *bitswap, struct bitswap_counts *ret)
{
	*ret = bitswap->counts;
}

int bitswap_new(const struct bitswap_config *cfg, struct bitswap **ret)
{
	struct bitswap *bitswap = calloc(1, sizeof(*bitswap));

	if (!bitswap)
		return -ENOMEM;
	bitswap->cfg = *cfg;
	bitswap->due_ms = UINT64_MAX;
	list_init(&bitswap->peers);
	list_init(&bitswap->wants);
	*ret = bitswap;
	return 0;
}

void bitswap_free(struct bitswap *bitswap)
{
	if (!bitswap)
		return;
	while (!list_empty(&bitswap->peers)) {
		struct bpeer *peer = container_of(bitswap->peers.next, struct bpeer, item);

		list_del(&peer->item);
		bpeer_free(bitswap, peer);
	}
	wants_free(bitswap);
	hash_table_deinit(&bitswap->demands);
	free(bitswap);
}
