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
	struct listing *listing = arg;

	pinsvc_select_deinit(&listing->selection);
	cluster_replies_free(listing->selection.replies);
	pinsvc_query_clear(&listing->query);
	pinsvc_delegates_clear(&listing->delegates);
	pin_deinit(&listing->pin);
	buf_deinit(&listing->results);
	free(listing);
}

static void listing_reply(struct listing *listing)
{
	struct buf body = BUF_INIT(0);
	int r = buf_printf(&body, "{\"count\":%" PRIu64 ",\"results\":[", listing->selection.count);

	if (r == 0 && listing->results.len > 0)
		r = buf_append(&body, listing->results.data, listing->results.len);
	if (r == 0)
		r = buf_str(&body, "]}\n");
	http_reply_result(listing->rq, r, &body, NULL);
}

/* ---- the selected pins ---- */

/* Returns 1 if the pin was written, and 0 if its status does not match or it was removed. */
static int listing_write(struct listing *listing, const struct store_txn *txn, uint64_t serial,
			 struct cluster_replies *replies)
{
	char reason[CLUSTER_REASON_MAX];
	uint32_t holders;
	enum pinsvc_status status;
	struct pin_row row;
	int r = pinset_row(txn, serial, &row);

	if (r == 0)
		r = pinset_decode(&row, &listing->pin, NULL);
	if (r == 0)
		r = cluster_holders(listing->rq->cluster, txn, &row, &listing->pin, replies,
				    &holders, reason);
	if (r < 0)
		return r == -ENOENT || r == -EBADMSG ? 0 : r;
	status = pinsvc_status_of(holders);
	if (!(listing->query.statuses & 1u << status))
		return 0;
	r = listing->n_results > 0 ? buf_byte(&listing->results, ',') : 0;
	if (r == 0)
		r = pinsvc_write_status(txn, &row, &listing->pin, status, reason,
					&listing->delegates, &listing->results);
	return r < 0 ? r : 1;
}

static int listing_write_page(struct listing *listing, struct cluster_replies *replies)
{
	const struct pinsvc_selection *selection = &listing->selection;
	unsigned omitted = 0;
	struct store_txn *txn;
	int r = store_read(cluster_store(listing->rq->cluster), &txn);

	if (r < 0)
		return r;
	for (unsigned i = 0;
	     r >= 0 && i < selection->n_page && listing->results.len < RESULTS_BYTES; i++) {
		r = listing_write(listing, txn, selection->page[i], replies);
		listing->n_results += r > 0;
		omitted += r == 0;
	}
	store_read_end(txn);
	listing->selection.count -= omitted;
	return r < 0 ? r : 0;
}

static void listing_run(struct http_request *rq);

static void listing_on_statuses(struct http_request *rq, struct cluster_request *peer_rq,
				int status)
{
	struct listing *listing = rq->arg;
	const bool more = listing->selection.count > listing->selection.n_page;
	int r = status;

	if (r == 0)
		r = listing_write_page(listing, cluster_query_of(peer_rq)->replies);
	if (r < 0) {
		http_fail_with(rq, r, &peer_rq->error);
	} else if (listing->n_results == 0 && more) {
		/* Clients treat an empty page as an error. */
		pinsvc_select_next_page(&listing->selection);
		listing_run(rq);
	} else {
		listing_reply(listing);
	}
}

static struct cluster_request *listing_ask_statuses(const struct pinsvc_selection *selection,
						    const struct store_txn *txn)
{
	struct cluster_request *peer_rq = cluster_query_pins(selection->n_page);

	for (unsigned i = 0; peer_rq && i < selection->n_page; i++) {
		struct pin_row row;

		if (pinset_row(txn, selection->page[i], &row) == 0)
			cid_from_bytes(row.cid, row.cid_len, &peer_rq->statuses.cids[i], NULL);
	}
	return peer_rq;
}

/* ---- selection ---- */

static void listing_run(struct http_request *rq)
{
	struct listing *listing = rq->arg;
	struct cluster_request *peer_rq = NULL;
	struct err e = { 0 };
	struct store_txn *txn;
	int r = store_read(cluster_store(listing->rq->cluster), &txn);

	if (r == 0) {
		r = pinsvc_select(&listing->selection, txn, &e);
		if (r == 0 && listing->selection.n_page > 0)
			peer_rq = listing_ask_statuses(&listing->selection, txn);
		store_read_end(txn);
	}
	if (r == 1)
		http_next_turn(rq, listing_run);
	else if (r == 0 && listing->selection.n_page > 0)
		http_ask(listing->rq, peer_rq, listing_on_statuses);
	else if (r == 0)
		listing_reply(listing);
	if (r == -EINVAL)
		http_fail(listing->rq, 400, "%s", e.msg);
	else if (r < 0)
		http_fail_with(listing->rq, r, NULL);
}

static void listing_on_unfinished(struct http_request *rq, struct cluster_request *peer_rq,
				  int status)
{
	struct listing *listing = rq->arg;

	if (status < 0) {
		http_fail_with(rq, status, &peer_rq->error);
		return;
	}
	listing->selection.replies = cluster_query_take(peer_rq);
	listing_run(rq);
}

static void listing_ask_unfinished(struct http_request *rq)
{
	struct cluster_request *peer_rq = cluster_query_unfinished();

	http_ask(rq, peer_rq, listing_on_unfinished);
}

void pinsvc_get_pins(struct http_request *rq)
{
	struct listing *listing = http_arg_new(rq, sizeof(*listing), listing_free);
	struct err e = { 0 };
	int r;

	if (!listing)
		return;
	listing->rq = rq;
	listing->selection.cluster = rq->cluster;
	listing->selection.query = &listing->query;
	pin_init(&listing->pin);
	r = pinsvc_query_read(&rq->query, &listing->query, &e);
	if (r == -EINVAL) {
		http_fail(rq, 400, "%s", e.msg);
		return;
	}
	if (r == 0)
		r = pinsvc_select_init(&listing->selection);
	if (r == 0)
		r = pinsvc_delegates_read(rq, &listing->delegates);
	if (r < 0)
		http_fail_with(rq, r, &e);
	else if (listing->query.statuses == PINSVC_ALL)
		listing_run(rq);
	else
		listing_ask_unfinished(rq);
}
