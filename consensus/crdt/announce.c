#include "consensus/crdt/announce.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/crdt/crdt_host.h"
#include "consensus/crdt/fetch.h"
#include "store/blocks.h"
#include "types/cid_set.h"
#include "util/container.h"

#define LOG_AREA "crdt"
#include "util/log.h"

struct announce {
	struct store *store;
	const struct crdt_config *cfg;
	const struct crdt_net *net;
	struct cid_set seen; /* heads that other peers announced since the last tick */
	uv_timer_t often;
	unsigned rounds;     /* periodic announcements so far */
	uint64_t changed_ms; /* time of the last local change */
	unsigned burst;      /* local changes in the present burst */
	uint64_t again_ms;   /* delay of the next repeat after a burst; 0: there was no burst */
	void (*closed)(void *arg);
	void *closed_arg;
};

/* ---- heads ---- */

static int read_heads(const struct store_txn *txn, const struct cid_set *without, struct cid *heads,
		      size_t max, size_t *ret_n)
{
	uint64_t number = 0, height;
	size_t n = 0;
	int r = 0;

	while (n < max && (r = heads_next(txn, &number, &height)) == 0) {
		struct block_row row;

		r = blocks_row(txn, number, &row);
		if (r < 0)
			return r;
		if (!without || !cid_set_has(without, &row.cid))
			cid_copy(&heads[n++], &row.cid);
	}
	if (r < 0 && r != -ENOENT)
		return r;
	*ret_n = n;
	return 0;
}

/* Appends a message with the present heads except those in @without (may be NULL), or nothing if
 * there are none. */
static int append_heads(struct announce *announce, const struct cid_set *without, struct buf *out)
{
	struct cid *heads = NULL;
	struct store_txn *txn;
	uint64_t count;
	size_t n = 0;
	int r = store_read(announce->store, &txn);

	if (r < 0)
		return r;
	r = heads_count(txn, &count);
	if (count > BROADCAST_HEADS_MAX)
		count = BROADCAST_HEADS_MAX;
	if (r == 0) {
		heads = malloc((count + 1) * sizeof(*heads));
		r = heads ? read_heads(txn, without, heads, count, &n) : -ENOMEM;
	}
	store_read_end(txn);
	if (r == 0 && n > 0)
		r = broadcast_encode(heads, n, out);
	free(heads);
	return r;
}

/* ---- publishing ---- */

int announce_greet(struct announce *announce, struct buf *out)
{
	return append_heads(announce, NULL, out);
}

static void announce_publish(struct announce *announce, const struct cid_set *without)
{
	struct buf out = BUF_INIT(0);
	int r = append_heads(announce, without, &out);

	if (r == 0 && out.len > 0)
		r = announce->net->publish(announce->net->arg, out.data, out.len);
	if (r < 0)
		log_warn("could not announce the heads: %s", strerror(-r));
	buf_deinit(&out);
}

void announce_note_heads(struct announce *announce, const struct cid *heads, size_t n)
{
	for (size_t i = 0; i < n && announce->seen.n < ANNOUNCE_SEEN_MAX; i++) {
		struct cid plain;

		if (fetch_normalise(&heads[i], &plain) == 0)
			/* Out of memory: this head is announced once more than needed. */
			cid_set_add(&announce->seen, &plain);
	}
}

/* ---- time ---- */

static void announce_schedule(struct announce *announce);

/* Heads that other peers keep announcing need no announcement by this one, except now and then for
 * peers that do not trust the others. */
static void on_often(uv_timer_t *timer)
{
	struct announce *announce = container_of(timer, struct announce, often);

	announce_publish(announce,
			 ++announce->rounds % ANNOUNCE_ROUNDS == 0 ? NULL : &announce->seen);
	cid_set_deinit(&announce->seen);
	cid_set_init(&announce->seen);
	announce->again_ms *= 2;
	announce_schedule(announce);
}

static void announce_schedule(struct announce *announce)
{
	uint64_t interval = (uint64_t)announce->cfg->rebroadcast_interval_ms,
		 ms = announce->again_ms;
	uint16_t r = UINT16_MAX / 2;

	if (ms == 0 || ms >= interval) {
		announce->again_ms = 0;
		/* 0.7 to 1.3 of the interval, so that peers do not announce at the same time */
		uv_random(NULL, NULL, &r, sizeof(r), 0, NULL);
		ms = interval * 7 / 10 + interval * 6 / 10 * r / UINT16_MAX;
	}
	uv_timer_start(&announce->often, on_often, ms, 0);
}

void announce_now(struct announce *announce)
{
	uint64_t now = uv_now(announce->often.loop);
	bool goes_on = announce->burst > 0 && now - announce->changed_ms < ANNOUNCE_PAUSE_MS;

	announce_publish(announce, NULL);
	announce->changed_ms = now;
	announce->burst = goes_on ? announce->burst + 1 : 1;
	if (announce->burst < ANNOUNCE_BURST)
		return;
	announce->again_ms = ANNOUNCE_PAUSE_MS;
	announce_schedule(announce);
}

/* ---- setup and closing ---- */

int announce_new(struct store *store, uv_loop_t *loop, const struct crdt_config *cfg,
		 const struct crdt_net *net, struct announce **ret)
{
	struct announce *announce = calloc(1, sizeof(*announce));

	if (!announce)
		return -ENOMEM;
	announce->store = store;
	announce->cfg = cfg;
	announce->net = net;
	cid_set_init(&announce->seen);
	uv_timer_init(loop, &announce->often);
	announce_schedule(announce);
	*ret = announce;
	return 0;
}

static void announce_on_closed(uv_handle_t *t)
{
	struct announce *announce = container_of((uv_timer_t *)t, struct announce, often);
	void (*closed)(void *) = announce->closed;
	void *arg = announce->closed_arg;

	cid_set_deinit(&announce->seen);
	free(announce);
	closed(arg);
}

void announce_close(struct announce *announce, void (*closed)(void *arg), void *arg)
{
	announce->closed = closed;
	announce->closed_arg = arg;
	uv_close((uv_handle_t *)&announce->often, announce_on_closed);
}

/* ---- heads that other peers announced ---- */

struct heard_peer {
	struct peerid peer;
	struct consensus_heads heads;
};

void heard_init(struct heard *heard)
{
	*heard = (struct heard){ 0 };
	pthread_mutex_init(&heard->lock, NULL);
}

void heard_deinit(struct heard *heard)
{
	pthread_mutex_destroy(&heard->lock);
	free(heard->peers);
}

static struct heard_peer *heard_find(const struct heard *heard, const struct peerid *peer)
{
	for (size_t i = 0; i < heard->n; i++)
		if (peerid_equal(&heard->peers[i].peer, peer))
			return &heard->peers[i];
	return NULL;
}

static struct heard_peer *free_entry(struct heard *heard)
{
	struct heard_peer *oldest = &heard->peers[0];

	if (heard->n < HEARD_PEERS_MAX)
		return &heard->peers[heard->n++];
	for (size_t i = 1; i < heard->n; i++)
		if (heard->peers[i].heads.heard_s < oldest->heads.heard_s)
			oldest = &heard->peers[i];
	return oldest;
}

void heard_note(struct heard *heard, const struct peerid *peer, const struct cid *heads, size_t n,
		int64_t now_s)
{
	struct heard_peer *entry;
	struct cid plain;

	pthread_mutex_lock(&heard->lock);
	if (!heard->peers)
		heard->peers = calloc(HEARD_PEERS_MAX, sizeof(*heard->peers));
	if (heard->peers) {
		entry = heard_find(heard, peer);
		if (!entry)
			entry = free_entry(heard);
		entry->peer = *peer;
		entry->heads = (struct consensus_heads){ .heard_s = now_s, .total = n };
		for (size_t i = 0; i < n && entry->heads.n < CONSENSUS_HEADS_MAX; i++)
			if (fetch_normalise(&heads[i], &plain) == 0)
				memcpy(entry->heads.v[entry->heads.n++], plain.bytes,
				       CONSENSUS_HEAD_BYTES);
	}
	pthread_mutex_unlock(&heard->lock);
}

void heard_mark_outdated(struct heard *heard, const struct peerid *peer)
{
	pthread_mutex_lock(&heard->lock);
	for (size_t i = 0; i < heard->n; i++)
		if (!peer || peerid_equal(&heard->peers[i].peer, peer))
			heard->peers[i].heads.is_outdated = true;
	pthread_mutex_unlock(&heard->lock);
}

bool heard_get(struct heard *heard, const struct peerid *peer, struct consensus_heads *ret)
{
	const struct heard_peer *entry;

	pthread_mutex_lock(&heard->lock);
	entry = heard_find(heard, peer);
	if (entry)
		*ret = entry->heads;
	pthread_mutex_unlock(&heard->lock);
	return entry != NULL;
}
