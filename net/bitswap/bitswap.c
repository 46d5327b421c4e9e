#include "net/bitswap/bitswap.h"

#include <errno.h>
#include <stdlib.h>

#include "net/bitswap/bitswap_internal.h"

/* ---- peers ---- */

static struct bpeer *bpeer_find(const struct bitswap *b, const struct peerid *id)
{
	list_each_entry (struct bpeer, p, &b->peers, item)
		if (peerid_equal(&p->id, id))
			return p;
	return NULL;
}

void bpeer_mark_pending(struct bitswap *b, struct bpeer *p)
{
	p->unsaid = true;
	if (!p->blocked)
		b->unsaid = true;
}

static void bpeer_free(struct bitswap *b, struct bpeer *p)
{
	ledger_clear(b, p);
	buf_deinit(&p->cancels);
	free(p);
}

int bitswap_peer_up(struct bitswap *b, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *p;

	b->now_ms = now_ms;
	if (bpeer_find(b, peer))
		return 0;
	if (b->n_peers == BITSWAP_PEERS_MAX)
		return -ENOSPC;
	p = calloc(1, sizeof(*p));
	if (!p)
		return -ENOMEM;
	p->id = *peer;
	list_init(&p->due);
	list_init(&p->waiting);
	list_add_tail(&b->peers, &p->item);
	b->n_peers++;
	wants_peer_up(b, p);
	return 0;
}

void bitswap_peer_down(struct bitswap *b, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *p = bpeer_find(b, peer);

	b->now_ms = now_ms;
	if (!p)
		return;
	list_del(&p->item);
	b->n_peers--;
	wants_peer_down(b, p);
	bpeer_free(b, p);
}

void bitswap_progress(struct bitswap *b, const struct peerid *from, uint64_t now_ms)
{
	struct bpeer *p = bpeer_find(b, from);

	if (p)
		p->moved_ms = now_ms;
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

static void bitswap_block(struct bitswap *b, struct bpeer *p)
{
	p->blocked = true;
	p->retry_ms = b->now_ms + BITSWAP_RETRY_MS;
	bitswap_due(b, p->retry_ms);
}

static void bitswap_flush(struct bitswap *b, struct bpeer *p)
{
	int r = 1;

	while (r == 1)
		r = send_message(b, p);
	p->unsaid = r < 0;
	p->blocked = false;
	if (r < 0)
		bitswap_block(b, p);
}

static void flush_all(struct bitswap *b)
{
	b->unsaid = false;
	list_each_entry (struct bpeer, p, &b->peers, item)
		if (p->unsaid && !p->blocked)
			bitswap_flush(b, p);
}

void bitswap_writable(struct bitswap *b, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *p = bpeer_find(b, peer);

	b->now_ms = now_ms;
	if (p)
		bitswap_flush(b, p);
}

void bitswap_lost(struct bitswap *b, const struct peerid *peer, uint64_t now_ms)
{
	struct bpeer *p = bpeer_find(b, peer);

	b->now_ms = now_ms;
	if (!p)
		return;
	bitswap_block(b, p);
	wants_peer_lost(b, p);
}

/* ---- receiving ---- */

struct incoming {
	struct bitswap *b;
	const struct peerid *from;
	struct bpeer *p; /* NULL: the peer was removed meanwhile */
	unsigned n_wants;
};

static void on_full(void *arg)
{
	struct incoming *in = arg;

	if (in->p)
		ledger_clear(in->b, in->p);
}

/* Entries beyond the limit of a peer are ignored. */
static void on_entry(void *arg, const struct bitswap_entry *en)
{
	struct incoming *in = arg;

	if (in->p && (en->cancel || in->n_wants++ < BITSWAP_PEER_WANTS_MAX))
		ledger_apply(in->b, in->p, en);
}

static void on_block(void *arg, const struct cid *cid, const uint8_t *p, size_t n)
{
	struct incoming *in = arg;
	struct bitswap *b = in->b;

	if (!in->p || !wants_block(b, in->p, cid)) {
		b->counts.unwanted++;
		return;
	}
	b->counts.received++;
	b->cfg.block(b->cfg.arg, cid, in->from, p, n);
	in->p = bpeer_find(b, in->from);
}

static void on_presence(void *arg, const struct cid *cid, bool have)
{
	struct incoming *in = arg;

	if (in->p)
		wants_presence(in->b, in->p, cid, have);
}

int bitswap_feed(struct bitswap *b, const struct peerid *from, const uint8_t *message, size_t n,
		 uint64_t now_ms, struct err *e)
{
	struct incoming in = { .b = b, .from = from, .p = bpeer_find(b, from) };
	const struct bitswap_visitor v = { .full = on_full,
					   .entry = on_entry,
					   .block = on_block,
					   .presence = on_presence,
					   .arg = &in };
	int r;

	b->now_ms = now_ms;
	if (!in.p)
		return 0;
	in.p->moved_ms = now_ms;
	r = bitswap_read(message, n, &v, e);
	b->counts.malformed += r < 0;
	flush_all(b);
	return r;
}

/* ---- time ---- */

void bitswap_due(struct bitswap *b, uint64_t ms)
{
	if (ms < b->due_ms)
		b->due_ms = ms;
}

uint64_t bitswap_deadline(const struct bitswap *b)
{
	return b->unsaid ? 0 : b->due_ms;
}

void bitswap_tick(struct bitswap *b, uint64_t now_ms)
{
	b->now_ms = now_ms;
	if (b->due_ms <= now_ms) {
		b->due_ms = UINT64_MAX;
		wants_tick(b);
		list_each_entry (struct bpeer, p, &b->peers, item) {
			if (p->blocked && p->retry_ms <= now_ms)
				p->blocked = false;
			else if (p->blocked)
				bitswap_due(b, p->retry_ms);
		}
	}
	flush_all(b);
}

/* ---- public functions ---- */

void bitswap_have(struct bitswap *b, const struct cid *cid, uint64_t now_ms)
{
	b->now_ms = now_ms;
	ledger_have(b, cid);
}

void bitswap_counts(const struct bitswap *b, struct bitswap_counts *ret)
{
	*ret = b->counts;
}

int bitswap_new(const struct bitswap_config *cfg, struct bitswap **ret)
{
	struct bitswap *b = calloc(1, sizeof(*b));

	if (!b)
		return -ENOMEM;
	b->cfg = *cfg;
	b->due_ms = UINT64_MAX;
	list_init(&b->peers);
	list_init(&b->wants);
	*ret = b;
	return 0;
}

void bitswap_free(struct bitswap *b)
{
	if (!b)
		return;
	while (!list_empty(&b->peers)) {
		struct bpeer *p = container_of(b->peers.next, struct bpeer, item);

		list_del(&p->item);
		bpeer_free(b, p);
	}
	wants_free(b);
	hash_table_deinit(&b->demands);
	free(b);
}
