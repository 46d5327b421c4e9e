/*
 * GET /pins: a page of pins in the order in which they reached this peer, the newest first. The
 * creation time of the last pin marks the beginning of the next page, see query.h.
 *
 * 1. Unless the query has all statuses, the other members are asked which pins they have not pinned
 *    yet.
 * 2. The pins of the page are selected (select.h), a part of the pinset at a time.
 * 3. The peers that hold these pins are asked for their status, which the reply contains. Pins
 *    whose status does not match the query are left out.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/pinsvc/pinsvc.h"
#include "http/pinsvc/select.h"
#include "util/container.h"

#define RESULTS_BYTES (4u << 20) /* maximum size of the results; a larger page ends early */

struct listing {
	struct http_request *rq;
	struct pinsvc_query query;
	struct pinsvc_selection selection;
	struct pinsvc_delegates delegates;
	struct buf results;
	unsigned n_results;
	struct pin pin;
};

static void listing_free(void *arg)
{
	struct listing *x = arg;

	pinsvc_select_deinit(&x->selection);
	cluster_replies_free(x->selection.replies);
	pinsvc_query_clear(&x->query);
	pinsvc_delegates_clear(&x->delegates);
	pin_deinit(&x->pin);
	buf_deinit(&x->results);
	free(x);
}

static void listing_reply(struct listing *x)
{
	struct buf body = BUF_INIT(0);
	int r = buf_printf(&body, "{\"count\":%" PRIu64 ",\"results\":[", x->selection.count);

	if (r == 0 && x->results.len > 0)
		r = buf_append(&body, x->results.data, x->results.len);
	if (r == 0)
		r = buf_str(&body, "]}\n");
	http_reply_result(x->rq, r, &body, NULL);
}

/* ---- the selected pins ---- */

/* 1: written; 0: the status does not match, or the pin was removed. */
static int listing_write(struct listing *x, const struct store_txn *t, uint64_t serial,
			 struct cluster_replies *replies)
{
	char reason[CLUSTER_REASON_MAX];
	uint32_t holders;
	enum pinsvc_status status;
	struct pin_row row;
	int r = pinset_row(t, serial, &row);

	if (r == 0)
		r = pinset_decode(&row, &x->pin, NULL);
	if (r == 0)
		r = cluster_holders(x->rq->cluster, t, &row, &x->pin, replies, &holders, reason);
	if (r < 0)
		return r == -ENOENT || r == -EBADMSG ? 0 : r;
	status = pinsvc_status_of(holders);
	if (!(x->query.statuses & 1u << status))
		return 0;
	r = x->n_results > 0 ? buf_byte(&x->results, ',') : 0;
	if (r == 0)
		r = pinsvc_write_status(t, &row, &x->pin, status, reason, &x->delegates,
					&x->results);
	return r < 0 ? r : 1;
}

static int listing_write_page(struct listing *x, struct cluster_replies *replies)
{
	const struct pinsvc_selection *s = &x->selection;
	unsigned omitted = 0;
	struct store_txn *t;
	int r = store_read(cluster_store(x->rq->cluster), &t);

	if (r < 0)
		return r;
	for (unsigned i = 0; r >= 0 && i < s->n_page && x->results.len < RESULTS_BYTES; i++) {
		r = listing_write(x, t, s->page[i], replies);
		x->n_results += r > 0;
		omitted += r == 0;
	}
	store_read_end(t);
	x->selection.count -= omitted;
	return r < 0 ? r : 0;
}

static void listing_run(struct http_request *rq);

static void listing_on_statuses(struct http_request *rq, struct cluster_request *cr, int status)
{
	struct listing *x = rq->arg;
	const bool more = x->selection.count > x->selection.n_page;
	int r = status;

	if (r == 0)
		r = listing_write_page(x, cluster_query_of(cr)->replies);
	if (r < 0) {
		http_fail_with(rq, r, &cr->error);
	} else if (x->n_results == 0 && more) {
		pinsvc_select_next_page(
		    &x->selection); /* clients treat an empty page as an error */
		listing_run(rq);
	} else {
		listing_reply(x);
	}
}

static struct cluster_request *listing_ask_statuses(const struct pinsvc_selection *s,
						    const struct store_txn *t)
{
	struct cluster_request *cr = cluster_query_pins(s->n_page);

	for (unsigned i = 0; cr && i < s->n_page; i++) {
		struct pin_row row;

		if (pinset_row(t, s->page[i], &row) == 0)
			cid_from_bytes(row.cid, row.cid_len, &cr->statuses.cids[i], NULL);
	}
	return cr;
}

/* ---- selection ---- */

static void listing_run(struct http_request *rq)
{
	struct listing *x = rq->arg;
	struct cluster_request *cr = NULL;
	struct err e = { 0 };
	struct store_txn *t;
	int r = store_read(cluster_store(x->rq->cluster), &t);

	if (r == 0) {
		r = pinsvc_select(&x->selection, t, &e);
		if (r == 0 && x->selection.n_page > 0)
			cr = listing_ask_statuses(&x->selection, t);
		store_read_end(t);
	}
	if (r == 1)
		http_next_turn(rq, listing_run);
	else if (r == 0 && x->selection.n_page > 0)
		http_ask(x->rq, cr, listing_on_statuses);
	else if (r == 0)
		listing_reply(x);
	if (r == -EINVAL)
		http_fail(x->rq, 400, "%s", e.msg);
	else if (r < 0)
		http_fail_with(x->rq, r, NULL);
}

static void listing_on_unfinished(struct http_request *rq, struct cluster_request *cr, int status)
{
	struct listing *x = rq->arg;

	if (status < 0) {
		http_fail_with(rq, status, &cr->error);
		return;
	}
	x->selection.replies = cluster_query_take(cr);
	listing_run(rq);
}

static void listing_ask_unfinished(struct http_request *rq)
{
	/* The filter lacks unexpectedly_unpinned, for which a Go peer would read all pins of its
	 * Kubo. */
	struct cluster_request *cr =
	    cluster_query_filtered(status_bit(STATUS_PIN_ERROR) | status_bit(STATUS_PIN_QUEUED) |
				   status_bit(STATUS_PINNING));

	http_ask(rq, cr, listing_on_unfinished);
}

void pinsvc_get_pins(struct http_request *rq)
{
	struct listing *x = http_arg_new(rq, sizeof(*x), listing_free);
	struct err e = { 0 };
	int r;

	if (!x)
		return;
	x->rq = rq;
	x->selection.cluster = rq->cluster;
	x->selection.query = &x->query;
	pin_init(&x->pin);
	r = pinsvc_query_read(&rq->query, &x->query, &e);
	if (r == -EINVAL) {
		http_fail(rq, 400, "%s", e.msg);
		return;
	}
	if (r == 0)
		r = pinsvc_select_init(&x->selection);
	if (r == 0)
		r = pinsvc_delegates_read(rq, &x->delegates);
	if (r < 0)
		http_fail_with(rq, r, &e);
	else if (x->query.statuses == PINSVC_ALL)
		listing_run(rq);
	else
		listing_ask_unfinished(rq);
}
