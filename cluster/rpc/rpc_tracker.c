/*
 * The RPC methods that report and retry this peer's pins.
 * Source: ipfs-cluster 1.1.6 pintracker/stateless.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/pin_status.h"
#include "cluster/rpc/rpc_internal.h"
#include "cluster/safety/complete.h"
#include "store/status.h"

#define UNCONFIRMED "the last known state: Kubo is unavailable, or was not compared with it yet"

/* ---- Status ---- */

/* Other peers release their copies when this peer reports `pinned` without an error. So a status
 * that Kubo has not confirmed gets an error. */
static int encode_status(struct rpc_server *s, const struct cid *cid, struct buf *out)
{
	struct rpc_status st;
	struct rpc_pin_info info;
	struct store_txn *t;
	int r = store_read(s->c->opt.store, &t);

	if (r < 0)
		return r;
	r = rpc_status_init(&st, s->c);
	if (r == 0)
		r = rpc_status_of(&st, t, cid, &info);
	if (r == 0 && info.status == STATUS_PINNED && !cluster_confirms_pinned(s->c))
		info.error = rpc_text(UNCONFIRMED);
	if (r == 0)
		r = rpc_pin_info_encode(&info, out);
	rpc_status_deinit(&st);
	store_read_end(t);
	return r;
}

static void answer_status(struct rpc_server *s, struct gorpc_call *call, const struct cid *cid)
{
	struct buf out = BUF_INIT(0);

	rpc_answer(call, encode_status(s, cid, &out), &out);
}

static bool take_cid(struct gorpc_call *call, const uint8_t *p, size_t n, struct cid *ret)
{
	struct err e = { 0 };
	int r = rpc_cid_decode(p, n, ret, &e);

	if (r == 0 && !cid_defined(ret))
		r = err_set(&e, -EBADMSG, "the argument contains no CID");
	if (r < 0)
		rpc_bad_argument(call, &e);
	return r == 0;
}

void rpc_tracker_status(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	struct cid cid;

	if (take_cid(call, p, n, &cid))
		answer_status(arg, call, &cid);
}

/* ---- StatusAll and RecoverAllLocal send one page of statuses per iteration of the loop, as fast
 * as the caller reads them. RecoverAllLocal then queues the listed pins for a retry, and ends when
 * they are queued ---- */

#define PAGE_VALUES 256
#define PAGE_BYTES (256u << 10)

struct status_feed {
	struct rpc_wait wait;
	struct rpc_server *s;
	struct list link; /* in rpc_server.going, or in no list */
	struct status_walk walk;
	struct buf value;         /* An encoded status that waits for room in the stream. */
	struct tracker *recovers; /* The tracker for RecoverAllLocal, or NULL for StatusAll. */
	struct tracker_recovery recovery;
};

static void feed_free(struct status_feed *f)
{
	list_del(&f->link);
	buf_deinit(&f->value);
	rpc_status_deinit(&f->walk.status);
	free(f);
}

static void feed_gone(struct rpc_wait *w)
{
	feed_free(container_of(w, struct status_feed, wait));
}

/* Sends the next status. Returns the result of status_walk_next, or -EAGAIN if the stream is
 * full. */
static int feed_send_next(struct status_feed *f, const struct store_txn *t, size_t *bytes)
{
	struct rpc_pin_info info;
	int r;

	if (f->value.len == 0) {
		r = status_walk_next(&f->walk, t, &info);
		if (r <= 0)
			return r;
		if (f->recovers)
			rpc_status_recovered(&info);
		r = rpc_pin_info_encode(&info, &f->value);
		if (r < 0)
			return r;
	}
	r = gorpc_reply(f->wait.call, f->value.data, f->value.len);
	if (r < 0)
		return r;
	*bytes += f->value.len;
	buf_reset(&f->value);
	return 1;
}

static void feed_recovered(struct tracker_recovery *r, int status)
{
	struct status_feed *f = container_of(r, struct status_feed, recovery);
	struct gorpc_call *call = f->wait.call;

	if (call && status < 0)
		rpc_fail(call, "could not queue the failed pins again: %s", strerror(-status));
	else if (call)
		gorpc_finish(call);
	feed_free(f);
}

/* Queues the pins that were listed; feed_recovered follows, also if the caller leaves. */
static int feed_recover(struct status_feed *f)
{
	int r = tracker_recover_all(f->recovers, &f->recovery);

	if (r < 0)
		return r;
	f->wait.gone = NULL;
	gorpc_on_writable(f->wait.call, NULL);
	return 0;
}

/* Sends one page of statuses. Returns false if the call has ended, and @f must be freed. */
static bool feed_send_page(struct status_feed *f, const struct store_txn *t)
{
	size_t bytes = 0;
	int r = 0;

	for (unsigned n = 0; r >= 0 && n < PAGE_VALUES && bytes < PAGE_BYTES; n++)
		r = feed_send_next(f, t, &bytes);
	if (r >= 0) /* Let the other streams send a page first. */
		list_add_tail(&f->s->going, &f->link);
	else if (r == -ENOENT && f->recovers)
		r = feed_recover(f);
	if (r >= 0 || r == -EAGAIN)
		return true;
	if (r == -ENOENT)
		gorpc_finish(f->wait.call);
	else
		rpc_fail(f->wait.call, "%s", strerror(-r));
	return false;
}

static void send_pages(uv_idle_t *idle)
{
	struct rpc_server *s = container_of(idle, struct rpc_server, idle);
	struct list now;
	struct store_txn *t;
	int r = store_read(s->c->opt.store, &t);

	list_init(&now);
	list_move_all(&s->going, &now);
	while (!list_empty(&now)) {
		struct status_feed *f = container_of(now.next, struct status_feed, link);

		list_del(&f->link);
		if (r < 0)
			rpc_fail(f->wait.call, "%s", strerror(-r));
		if (r < 0 || !feed_send_page(f, t))
			feed_free(f);
	}
	if (r == 0)
		store_read_end(t);
	if (list_empty(&s->going))
		uv_idle_stop(idle);
}

static void feed_go(struct status_feed *f)
{
	list_del(&f->link);
	list_add_tail(&f->s->going, &f->link);
	uv_idle_start(&f->s->idle, send_pages);
}

static void on_writable(void *arg, struct gorpc_call *call)
{
	feed_go(container_of(gorpc_call_arg(call), struct status_feed, wait));
}

static void feed_begin(struct rpc_server *s, struct gorpc_call *call, uint32_t filter,
		       struct tracker *recovers)
{
	struct status_feed *f = calloc(1, sizeof(*f));

	if (!f || status_walk_init(&f->walk, s->c, filter) < 0) {
		free(f);
		rpc_fail(call, "out of memory");
		return;
	}
	f->s = s;
	f->recovers = recovers;
	f->recovery.done = feed_recovered;
	list_init(&f->link);
	buf_init(&f->value, GORPC_VALUE_MAX);
	rpc_wait_begin(&f->wait, call, feed_gone);
	gorpc_on_writable(call, on_writable);
	feed_go(f);
}

void rpc_tracker_status_all(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	struct rpc_server *s = arg;
	struct err e = { 0 };
	uint32_t filter = 0;

	if (gorpc_call_arg(call)) /* Arguments after the first filter are ignored. */
		return;
	if (cluster_complete(s->c, &e) < 0)
		rpc_fail(call, "%s", e.msg);
	else if (p && rpc_filter_decode(p, n, &filter, &e) < 0)
		rpc_bad_argument(call, &e);
	else
		feed_begin(s, call, filter, NULL);
}

void rpc_cluster_recover_all_local(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	struct rpc_server *s = arg;

	if (p)
		return;
	if (s->c->tracker)
		feed_begin(s, call, RPC_STATUS_FAILED, s->c->tracker);
	else
		gorpc_finish(call);
}

/* ---- Recover: retries one pin ---- */

struct one {
	struct rpc_wait wait;
	struct rpc_server *s;
	struct cid cid;
	struct tracker_recovery recovery;
};

static void one_done(struct tracker_recovery *r, int status)
{
	struct one *x = container_of(r, struct one, recovery);

	if (x->wait.call && status < 0)
		rpc_fail(x->wait.call, "could not queue the pin again: %s", strerror(-status));
	else if (x->wait.call)
		answer_status(x->s, x->wait.call, &x->cid);
	free(x);
}

void rpc_tracker_recover(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	struct rpc_server *s = arg;
	struct cid cid;
	struct one *x;
	int r;

	if (!take_cid(call, p, n, &cid))
		return;
	if (!s->c->tracker) {
		answer_status(s, call, &cid);
		return;
	}
	x = rpc_new(call, sizeof(*x));
	if (!x)
		return;
	x->s = s;
	cid_copy(&x->cid, &cid);
	x->recovery.done = one_done;
	rpc_wait_begin(&x->wait, call, NULL);
	r = tracker_recover_cid(s->c->tracker, &cid, &x->recovery);
	if (r == 0)
		return;
	free(x);
	rpc_fail(call, "could not queue the pin again: %s", strerror(-r));
}

/* ---- Present: a filter of the CIDs that this peer's Kubo has pinned, see copies.h ---- */

void rpc_tracker_present(void *arg, struct gorpc_call *call, const uint8_t *p, size_t n)
{
	const struct rpc_server *s = arg;
	struct buf filter = BUF_INIT(0), out = BUF_INIT(0);
	int r = -ENODATA;

	if (p)
		return;
	if (s->c->tracker)
		r = tracker_pack_present(s->c->tracker, &filter);
	if (r == 0)
		r = rpc_node_encode(&(struct rpc_node){ .data = filter.data, .len = filter.len },
				    &out);
	buf_deinit(&filter);
	rpc_answer(call, r, &out);
}
