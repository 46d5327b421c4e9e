/*
 * The RPC methods that report, check and retry this peer's pins.
 * Source: ipfs-cluster 1.1.6 pintracker/stateless.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/damage/availability.h"
#include "cluster/damage/damage_reports.h"
#include "cluster/holders/choices.h"
#include "cluster/holders/confirm.h"
#include "cluster/holders/hole_match.h"
#include "cluster/holders/own_check.h"
#include "cluster/holders/own_supply.h"
#include "cluster/pins/pin_status.h"
#include "cluster/rpc/rpc_internal.h"
#include "cluster/safety/complete.h"
#include "store/status.h"
#include "tracker/kubo.h"
#include "util/clock.h"

#define UNCONFIRMED "the last known state: Kubo is unavailable, or was not compared with it yet"
#define UNCHECKED "the copy has not been checked yet"
#define DECLINED "this peer has \"no\" for this name in its status/keep"
/* A check also suffices if it began this much too early. The delay of calls varies, and a repeated
 * question must not find that the check which the first one has started is too old. */
#define JITTER_MS 500

/* ---- Status ---- */

/* A peer ignores the choices of a peer that it does not trust, such as a follower. So it would wait
 * forever for this peer's copy before it releases its own. This function reports the pin as failed
 * for good, because a handover does not wait for such a holder (confirm.h). */
static void give_up_if_declined(const struct rpc_status *st, struct rpc_pin_info *info)
{
	if (info->status != STATUS_REMOTE ||
	    choices_of_pin(st->cluster, &st->cluster->opt.self, &st->pin) != CHOICE_NO)
		return;
	info->status = STATUS_PIN_ERROR;
	info->attempts = CONFIRM_ATTEMPTS;
	info->error = rpc_text(DECLINED);
	info->copy.partial = COPY_PARTIAL_NONE;
}

/* Other peers release their copies when this peer reports `pinned` without an error. So a status
 * that Kubo has not confirmed gets an error, and so does a copy that @awaits_check. With
 * @is_for_handover, the caller wants to release its copy. */
static int encode_status(struct rpc_server *server, const struct cid *cid, bool awaits_check,
			 bool is_for_handover, struct buf *out)
{
	struct rpc_status st;
	struct rpc_pin_info info;
	struct store_txn *txn;
	int r = store_read(server->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	r = rpc_status_init(&st, server->cluster);
	if (r == 0)
		r = rpc_status_of(&st, txn, cid, &info);
	if (r == 0)
		cluster_describe_copy(server->cluster, txn, cid, &info.copy);
	if (r == 0 && cluster_own_copy(server->cluster, info.status) == COPY_UNCONFIRMED)
		info.error = rpc_text(UNCONFIRMED);
	else if (r == 0 && info.status == STATUS_PINNED && awaits_check)
		info.error = rpc_text(UNCHECKED);
	else if (r == 0 && info.copy.partial == COPY_PARTIAL_USABLE && awaits_check)
		info.copy.partial = COPY_PARTIAL_WAITING;
	if (r == 0 && is_for_handover)
		give_up_if_declined(&st, &info);
	if (r == 0)
		r = rpc_pin_info_encode(&info, out);
	rpc_status_deinit(&st);
	store_read_end(txn);
	return r;
}

static void answer_status(struct rpc_server *server, struct gorpc_call *call, const struct cid *cid)
{
	struct buf out = BUF_INIT(0);

	rpc_answer(call, encode_status(server, cid, false, false, &out), &out);
}

static bool take_cid(struct gorpc_call *call, const uint8_t *data, size_t n, struct cid *ret)
{
	struct err e = { 0 };
	int r = rpc_cid_decode(data, n, ret, &e);

	if (r == 0 && !cid_defined(ret))
		r = err_set(&e, -EBADMSG, "the argument contains no CID");
	if (r < 0)
		rpc_bad_argument(call, &e);
	return r == 0;
}

void rpc_tracker_status(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct cid cid;

	if (take_cid(call, data, n, &cid))
		answer_status(arg, call, &cid);
}

/* ---- Check: the status of a copy that is to replace the caller's, see confirm.h ---- */

struct check_call {
	struct rpc_wait wait;
	struct rpc_server *server;
	struct cid cid;
};

static void answer_check(void *arg, bool is_whole)
{
	struct check_call *check = arg;
	struct buf out = BUF_INIT(0);

	if (check->wait.call)
		rpc_answer(check->wait.call,
			   encode_status(check->server, &check->cid, !is_whole, true, &out), &out);
	free(check);
}

/* Returns the Unix time @age_ms ago. It is positive, so a copy that was never hashed is too old. */
static int64_t time_before(uint64_t age_ms)
{
	const int64_t latest_ns = clock_now_ns() - JITTER_MS * NS_PER_MS;

	if (latest_ns <= 0 || age_ms >= (uint64_t)(latest_ns / NS_PER_MS))
		return 1;
	return latest_ns - (int64_t)age_ms * NS_PER_MS;
}

void rpc_tracker_check(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct rpc_server *server = arg;
	struct check_call *check;
	struct rpc_check request;
	struct err e = { 0 };
	int r = rpc_check_decode(data, n, &request, &e);

	if (r == 0 && !cid_defined(&request.cid))
		r = err_set(&e, -EBADMSG, "the argument contains no CID");
	if (r < 0) {
		rpc_bad_argument(call, &e);
		return;
	}
	check = rpc_new(call, sizeof(*check));
	if (!check)
		return;
	check->server = server;
	cid_copy(&check->cid, &request.cid);
	rpc_wait_begin(&check->wait, call, NULL);
	r = own_check_start(server->cluster, &check->cid, time_before(request.age_ms), answer_check,
			    check);
	if (r != 0)
		answer_check(check, r == 1);
}

/* ---- Holes: see block_query.h, hole_match.h and damage_reports.h ---- */

struct holes_call {
	struct rpc_wait wait;
	struct cluster *cluster;
	struct cid copy;
	uint64_t first;
	bool wants_damage_report;
};

static void answer_holes(void *arg, const uint8_t *supplies, size_t n)
{
	struct rpc_holes_reply reply = { .supplies = supplies, .n_supplies = n };
	struct buf page = BUF_INIT(0), out = BUF_INIT(0);
	struct holes_call *holes = arg;
	int r = 0;

	if (cid_defined(&holes->copy) && !cluster_own_facts(holes->cluster).doubts_kubo)
		r = hole_match_read_page(holes->cluster, &holes->copy, holes->first, &page, &reply);
	if (holes->wants_damage_report)
		damage_reports_answer(availability_damage_reports(holes->cluster), &reply);
	if (holes->wait.call)
		rpc_answer(holes->wait.call, r < 0 ? r : rpc_holes_reply_encode(&reply, &out),
			   &out);
	buf_deinit(&page);
	free(holes);
}

void rpc_tracker_holes(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct rpc_holes_request request;
	struct holes_call *holes;
	struct err e = { 0 };
	int r = rpc_holes_request_decode(data, n, &request, &e);

	if (r < 0) {
		rpc_bad_argument(call, &e);
		return;
	}
	if (request.has_news)
		availability_note_news(server->cluster);
	if (request.damage_report_digest != 0)
		damage_reports_note_digest(availability_damage_reports(server->cluster),
					   request.damage_report_digest);
	holes = rpc_new(call, sizeof(*holes));
	if (!holes)
		return;
	holes->cluster = server->cluster;
	holes->first = request.first;
	holes->wants_damage_report = request.wants_damage_report;
	cid_copy(&holes->copy, &request.copy);
	r = own_supply_start(server->cluster, request.blocks, OWN_SUPPLY_EACH, answer_holes, holes);
	if (r == 0) {
		rpc_wait_begin(&holes->wait, call, NULL);
		return;
	}
	free(holes);
	rpc_fail(call, "could not look for the blocks: %s", strerror(-r));
}

/* ---- StatusAll and RecoverAllLocal send one page of statuses per iteration of the loop, as fast
 * as the caller reads them. RecoverAllLocal then queues the listed pins for a retry, and ends when
 * they are queued ---- */

#define PAGE_VALUES 256
#define PAGE_BYTES (256u << 10)

struct status_feed {
	struct rpc_wait wait;
	struct rpc_server *server;
	struct list link; /* in rpc_server.going, or in no list */
	struct status_walk walk;
	struct buf value;         /* An encoded status that waits for room in the stream. */
	struct tracker *recovers; /* The tracker for RecoverAllLocal, or NULL for StatusAll. */
	struct tracker_recovery recovery;
};

static void feed_free(struct status_feed *feed)
{
	list_del(&feed->link);
	buf_deinit(&feed->value);
	rpc_status_deinit(&feed->walk.status);
	free(feed);
}

static void feed_gone(struct rpc_wait *wait)
{
	feed_free(container_of(wait, struct status_feed, wait));
}

/* Sends the next status. Returns the result of status_walk_next, or -EAGAIN if the stream is
 * full. */
static int feed_send_next(struct status_feed *feed, const struct store_txn *txn, size_t *bytes)
{
	struct rpc_pin_info info;
	int r;

	if (feed->value.len == 0) {
		r = status_walk_next(&feed->walk, txn, &info);
		if (r <= 0)
			return r;
		if (feed->recovers)
			rpc_status_recovered(&info);
		if (info.status == STATUS_PINNING)
			cluster_describe_copy(feed->walk.status.cluster, txn, &info.cid,
					      &info.copy);
		r = rpc_pin_info_encode(&info, &feed->value);
		if (r < 0)
			return r;
	}
	r = gorpc_reply(feed->wait.call, feed->value.data, feed->value.len);
	if (r < 0)
		return r;
	*bytes += feed->value.len;
	buf_reset(&feed->value);
	return 1;
}

static void feed_recovered(struct tracker_recovery *recovery, int status)
{
	struct status_feed *feed = container_of(recovery, struct status_feed, recovery);
	struct gorpc_call *call = feed->wait.call;

	if (call && status < 0)
		rpc_fail(call, "could not queue the failed pins again: %s", strerror(-status));
	else if (call)
		gorpc_finish(call);
	feed_free(feed);
}

/* Queues the pins that were listed; feed_recovered follows, also if the caller leaves. */
static int feed_recover(struct status_feed *feed)
{
	int r = tracker_recover_all(feed->recovers, &feed->recovery);

	if (r < 0)
		return r;
	feed->wait.gone = NULL;
	gorpc_on_writable(feed->wait.call, NULL);
	return 0;
}

/* Sends one page of statuses. Returns false if the call has ended, and @feed must be freed. */
static bool feed_send_page(struct status_feed *feed, const struct store_txn *txn)
{
	size_t bytes = 0;
	int r = 0;

	for (unsigned n = 0; r >= 0 && n < PAGE_VALUES && bytes < PAGE_BYTES; n++)
		r = feed_send_next(feed, txn, &bytes);
	if (r >= 0) /* Let the other streams send a page first. */
		list_add_tail(&feed->server->going, &feed->link);
	else if (r == -ENOENT && feed->recovers)
		r = feed_recover(feed);
	if (r >= 0 || r == -EAGAIN)
		return true;
	if (r == -ENOENT)
		gorpc_finish(feed->wait.call);
	else
		rpc_fail(feed->wait.call, "%s", strerror(-r));
	return false;
}

static void send_pages(uv_idle_t *idle)
{
	struct rpc_server *server = container_of(idle, struct rpc_server, idle);
	struct list now;
	struct store_txn *txn;
	int r = store_read(server->cluster->opt.store, &txn);

	list_init(&now);
	list_move_all(&server->going, &now);
	while (!list_empty(&now)) {
		struct status_feed *feed = container_of(now.next, struct status_feed, link);

		list_del(&feed->link);
		if (r < 0)
			rpc_fail(feed->wait.call, "%s", strerror(-r));
		if (r < 0 || !feed_send_page(feed, txn))
			feed_free(feed);
	}
	if (r == 0)
		store_read_end(txn);
	if (list_empty(&server->going))
		uv_idle_stop(idle);
}

static void feed_go(struct status_feed *feed)
{
	list_del(&feed->link);
	list_add_tail(&feed->server->going, &feed->link);
	uv_idle_start(&feed->server->idle, send_pages);
}

static void on_writable(void *arg, struct gorpc_call *call)
{
	feed_go(container_of(gorpc_call_arg(call), struct status_feed, wait));
}

static void feed_begin(struct rpc_server *server, struct gorpc_call *call, uint32_t filter,
		       struct tracker *recovers)
{
	struct status_feed *feed = calloc(1, sizeof(*feed));

	if (!feed || status_walk_init(&feed->walk, server->cluster, filter) < 0) {
		free(feed);
		rpc_fail(call, "out of memory");
		return;
	}
	feed->server = server;
	feed->recovers = recovers;
	feed->recovery.done = feed_recovered;
	list_init(&feed->link);
	buf_init(&feed->value, GORPC_VALUE_MAX);
	rpc_wait_begin(&feed->wait, call, feed_gone);
	gorpc_on_writable(call, on_writable);
	feed_go(feed);
}

void rpc_tracker_status_all(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct rpc_server *server = arg;
	struct err e = { 0 };
	uint32_t filter = 0;

	if (gorpc_call_arg(call)) /* Arguments after the first filter are ignored. */
		return;
	if (cluster_complete(server->cluster, &e) < 0)
		rpc_fail(call, "%s", e.msg);
	else if (data && rpc_filter_decode(data, n, &filter, &e) < 0)
		rpc_bad_argument(call, &e);
	else
		feed_begin(server, call, filter, NULL);
}

void rpc_cluster_recover_all_local(void *arg, struct gorpc_call *call, const uint8_t *data,
				   size_t n)
{
	struct rpc_server *server = arg;

	if (data)
		return;
	if (server->cluster->tracker)
		feed_begin(server, call, RPC_STATUS_FAILED, server->cluster->tracker);
	else
		gorpc_finish(call);
}

/* ---- Recover: retries one pin ---- */

struct pin_retry {
	struct rpc_wait wait;
	struct rpc_server *server;
	struct cid cid;
	struct tracker_recovery recovery;
};

static void one_done(struct tracker_recovery *recovery, int status)
{
	struct pin_retry *retry = container_of(recovery, struct pin_retry, recovery);

	if (retry->wait.call && status < 0)
		rpc_fail(retry->wait.call, "could not queue the pin again: %s", strerror(-status));
	else if (retry->wait.call)
		answer_status(retry->server, retry->wait.call, &retry->cid);
	free(retry);
}

void rpc_tracker_recover(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	struct rpc_server *server = arg;
	struct cid cid;
	struct pin_retry *retry;
	int r;

	if (!take_cid(call, data, n, &cid))
		return;
	if (!server->cluster->tracker) {
		answer_status(server, call, &cid);
		return;
	}
	retry = rpc_new(call, sizeof(*retry));
	if (!retry)
		return;
	retry->server = server;
	cid_copy(&retry->cid, &cid);
	retry->recovery.done = one_done;
	rpc_wait_begin(&retry->wait, call, NULL);
	r = tracker_recover_cid(server->cluster->tracker, &cid, &retry->recovery);
	if (r == 0)
		return;
	free(retry);
	rpc_fail(call, "could not queue the pin again: %s", strerror(-r));
}

/* ---- Present: a filter of the CIDs that this peer's Kubo has pinned, see copies.h ---- */

void rpc_tracker_present(void *arg, struct gorpc_call *call, const uint8_t *data, size_t n)
{
	const struct rpc_server *server = arg;
	struct buf filter = BUF_INIT(0), out = BUF_INIT(0);
	int r = -ENODATA;

	if (data)
		return;
	if (server->cluster->tracker)
		r = tracker_pack_present(server->cluster->tracker, &filter);
	if (r == 0)
		r = rpc_node_encode(&(struct rpc_node){ .data = filter.data, .len = filter.len },
				    &out);
	buf_deinit(&filter);
	rpc_answer(call, r, &out);
}
