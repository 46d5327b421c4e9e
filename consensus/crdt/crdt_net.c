#include "consensus/crdt/crdt_net.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/crdt/crdt_host.h"
#include "consensus/crdt/crdt_internal.h"
#include "consensus/crdt/merge.h"
#include "store/blocks.h"
#include "util/clock.h"

#define LOG_AREA "crdt"
#include "util/log.h"

static bool is_attached(const struct crdt *crdt)
{
	return crdt->dag && crdt->announce && !crdt->ending;
}

bool crdt_trusts(const struct crdt_config *cfg, const struct peerid *self,
		 const struct peerid *peer)
{
	if (cfg->trust_all || (self && peerid_equal(self, peer)))
		return true;
	return peerid_is_among(cfg->trusted_peers.v, cfg->trusted_peers.n, peer);
}

void crdt_note_others(struct consensus *base)
{
	atomic_store(&crdt_of(base)->others_known, true);
}

static void receive_heads(struct crdt *crdt, const struct peerid *author, const struct peerid *from,
			  const uint8_t *data, size_t n, bool is_old)
{
	struct consensus_heads known;
	struct err e = { 0 };
	struct cid *heads;
	size_t count;

	if (!is_attached(crdt))
		return;
	if (broadcast_decode(data, n, &heads, &count, &e) < 0) {
		log_dbg("dropping a broadcast: %s", e.msg);
		return;
	}
	if (!is_old || !heard_get(&crdt->heard, author, &known)) {
		heard_note(&crdt->heard, author, heads, count, clock_now_s());
		if (is_old)
			heard_mark_outdated(&crdt->heard, author);
	}
	announce_note_heads(crdt->announce, heads, count);
	dag_receive_heads(crdt->dag, heads, count, author, from);
	free(heads);
}

void crdt_receive_heads(struct consensus *base, const struct peerid *author,
			const struct peerid *from, const uint8_t *data, size_t n)
{
	receive_heads(crdt_of(base), author, from, data, n, false);
}

void crdt_receive_old_heads(struct consensus *base, const struct peerid *author,
			    const struct peerid *from, const uint8_t *data, size_t n)
{
	receive_heads(crdt_of(base), author, from, data, n, true);
}

void crdt_receive_block(struct consensus *base, const struct cid *cid, const struct peerid *from,
			const uint8_t *data, size_t n)
{
	struct crdt *crdt = crdt_of(base);

	if (is_attached(crdt))
		dag_receive_block(crdt->dag, cid, from, data, n);
}

void crdt_receive_run(struct consensus *base, struct buf *run, bool is_complete)
{
	struct crdt *crdt = crdt_of(base);

	if (is_attached(crdt))
		dag_receive_run(crdt->dag, run, is_complete);
}

bool crdt_withholds(struct consensus *base)
{
	const struct consensus_events *events = crdt_of(base)->events;

	return events->withholds && events->withholds(events->arg);
}

void crdt_greet(struct consensus *base, const struct peerid *peer, struct buf *out)
{
	struct crdt *crdt = crdt_of(base);
	int r;

	if (crdt_trusts(crdt->cfg, NULL, peer))
		atomic_store(&crdt->others_known, true);
	if (!is_attached(crdt))
		return;
	r = crdt_withholds(base) ? 0 : announce_greet(crdt->announce, out);
	if (r < 0)
		log_warn("could not announce the heads to a new peer: %s", strerror(-r));
	dag_retry(crdt->dag);
}

int crdt_block_get(struct store *store, const struct cid *cid, struct buf *out, size_t *ret_size)
{
	struct block_row row;
	struct store_txn *txn;
	int r = store_read(store, &txn);

	if (r < 0)
		return r;
	r = blocks_get(txn, cid, &row);
	if (r == 0) {
		*ret_size = row.len;
		r = out ? buf_append(out, row.data, row.len) : 0;
		r = r < 0 ? r : 1;
	}
	store_read_end(txn);
	return r == -ENOENT ? 0 : r;
}

bool crdt_heads_of(struct consensus *base, const struct peerid *peer, struct consensus_heads *ret)
{
	return heard_get(&crdt_of(base)->heard, peer, ret);
}

int crdt_has_heads(struct consensus *base, const struct consensus_heads *heads)
{
	struct block_row row;
	struct store_txn *txn;
	struct cid cid;
	int r = store_read(crdt_of(base)->store, &txn);

	if (r < 0)
		return r;
	r = 1;
	for (size_t i = 0; r == 1 && i < heads->n; i++) {
		r = cid_from_bytes(heads->v[i], CONSENSUS_HEAD_BYTES, &cid, NULL);
		r = r < 0 ? r : merge_was_done(txn, &cid, &row);
	}
	store_read_end(txn);
	return r;
}

void crdt_sync_state(struct consensus *base, struct consensus_sync *ret)
{
	struct crdt *crdt = crdt_of(base);

	*ret = (struct consensus_sync){ 0 };
	if (crdt->dag)
		dag_state(crdt->dag, ret);
}

static void repair(uv_timer_t *timer)
{
	struct crdt *crdt = container_of(timer, struct crdt, repair_timer);

	if (is_attached(crdt))
		dag_retry(crdt->dag);
}

int crdt_attach(struct consensus *base, const struct crdt_net *net)
{
	struct crdt *crdt = crdt_of(base);
	uint64_t interval = (uint64_t)crdt->cfg->repair_interval_ms;
	int r = dag_new(crdt->store, crdt->cut_timer.loop, crdt->events, net, &crdt->dag);

	crdt->net = net;
	if (r == 0)
		r = announce_new(crdt->store, crdt->cut_timer.loop, crdt->cfg, net,
				 &crdt->announce);
	if (r == 0 && interval > 0)
		uv_timer_start(&crdt->repair_timer, repair, interval, interval);
	return r;
}
