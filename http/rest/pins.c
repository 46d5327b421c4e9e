/* /pins: the status of pins on all peers. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/pin_options.h"
#include "http/rest/rest.h"
#include "store/pinset.h"
#include "types/cid_text.h"
#include "types/pin_json.h"
#include "util/container.h"

/* ---- one pin ---- */

/* Appends the status of the pin in the request as a line. */
static int write_status(struct http_request *rq, struct cluster_request *peer_rq, int status,
			struct buf *out)
{
	if (status < 0)
		return status;
	return cluster_status_line(rq->cluster, &peer_rq->statuses.cids[0],
				   cluster_query_take(peer_rq), out, &peer_rq->error);
}

static void on_status(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct buf line = BUF_INIT(0);
	int r = write_status(rq, peer_rq, status, &line);

	http_reply_result(rq, r, &line, &peer_rq->error);
}

static void reply_status(struct http_request *rq, const struct cid *cid)
{
	struct buf line = BUF_INIT(0);
	struct err e = { 0 };
	int r;

	if (!rest_is_local(rq)) {
		http_ask(rq, cluster_query_pin(cid, true), on_status);
		return;
	}
	r = cluster_status_line(rq->cluster, cid, NULL, &line, &e);
	http_reply_result(rq, r, &line, &e);
}

void rest_get_pin(struct http_request *rq)
{
	struct cid cid;

	if (http_parse_cid(rq, "Cid", &cid))
		reply_status(rq, &cid);
}

static void on_recovered(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0 && status != -ENOENT)
		http_fail_with(rq, status, &peer_rq->error);
	else if (status == -ENOENT && rest_is_local(rq))
		http_fail(rq, 404, REST_NOT_PINNED);
	else
		reply_status(rq, &peer_rq->recover.cid);
}

void rest_recover_pin(struct http_request *rq)
{
	struct cid cid;

	if (http_parse_cid(rq, "Cid", &cid))
		http_ask(rq, cluster_request_recover(&cid), on_recovered);
}

/* ---- several pins, one request after the other ---- */

struct pins_selected {
	const char *cids;  /* the rest of the list in the query */
	uint32_t filter;   /* bits of statuses; 0: all */
	struct buf line;   /* the status of the last CID */
	struct err failed; /* error of the first CID that failed */
	bool asking;
};

static void on_one(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct pins_selected *selected = rq->arg;
	int r = write_status(rq, peer_rq, status, &selected->line);

	selected->asking = false;
	if (r < 0 && selected->failed.code == 0)
		err_set(&selected->failed, r, "%s",
			peer_rq->error.code ? peer_rq->error.msg : strerror(-r));
	http_stream_ready(rq);
}

/* Whether a peer has the pin with one of the statuses in @filter. */
static bool has_status(const struct buf *line, uint32_t filter)
{
	json_t *pin = json_loadb((const char *)line->data, line->len, 0, NULL), *of_peer;
	bool found = false;
	const char *peer;
	uint32_t status;

	json_object_foreach (json_object_get(pin, "peer_map"), peer, of_peer) {
		rest_read_statuses(json_string_value(json_object_get(of_peer, "status")), &status);
		found = found || (status & filter);
	}
	json_decref(pin);
	return found;
}

static int next_selected(struct http_request *rq, struct buf *out, struct err *e)
{
	struct pins_selected *selected = rq->arg;
	const char *text;
	struct cid cid;
	size_t n;
	int r;

	if (selected->asking)
		return -EAGAIN;
	if (selected->line.len > 0) {
		r = selected->filter == 0 || has_status(&selected->line, selected->filter)
			? buf_append(out, selected->line.data, selected->line.len)
			: 0;
		buf_reset(&selected->line);
		return r < 0 ? r : 1;
	}
	if (!http_list_next(&selected->cids, &text, &n)) {
		if (selected->failed.code)
			*e = selected->failed;
		return selected->failed.code;
	}
	r = cid_text_parse(text, n, &cid, NULL); /* parsed successfully before */
	if (r == 0 && rest_is_local(rq))
		return cluster_status_line(rq->cluster, &cid, NULL, &selected->line, e) < 0 ? -EIO
											    : 1;
	if (r < 0)
		return r;
	selected->asking = true;
	http_ask(rq, cluster_query_pin(&cid, true), on_one);
	return -EAGAIN;
}

static void free_selected(void *arg)
{
	struct pins_selected *selected = arg;

	buf_deinit(&selected->line);
	free(selected);
}

static void get_each(struct http_request *rq, const char *cids, uint32_t filter)
{
	const char *rest = cids, *text;
	struct pins_selected *selected;
	struct err e = { 0 };
	struct cid cid;
	size_t n;

	while (http_list_next(&rest, &text, &n))
		if (cid_text_parse(text, n, &cid, &e) < 0) {
			http_fail(rq, 400, "error decoding Cid: %s", e.msg);
			return;
		}
	selected = http_arg_new(rq, sizeof(*selected), free_selected);
	if (!selected)
		return;
	selected->cids = cids;
	selected->filter = filter;
	http_reply_stream(rq, next_selected, false);
}

/* ---- all pins ---- */

static int pins_next(struct http_request *rq, struct buf *out, struct err *e)
{
	return cluster_statuses_next(rq->arg, HTTP_PAGE_BYTES, out, e);
}

static void reply_list(struct http_request *rq, uint32_t filter, struct cluster_replies *replies,
		       bool replies_only)
{
	struct cluster_statuses *statuses;
	int r = cluster_statuses_new(rq->cluster, filter, &statuses);

	if (r < 0) {
		cluster_replies_free(replies);
		http_fail_with(rq, r, NULL);
		return;
	}
	if (replies_only)
		cluster_statuses_of(statuses, replies);
	else if (replies)
		cluster_statuses_join(statuses, replies);
	rq->arg = statuses;
	rq->free_arg = cluster_statuses_free;
	http_reply_stream(rq, pins_next, false);
}

static void on_replies(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct cluster_replies *replies = cluster_query_take(peer_rq);

	if (status < 0)
		http_fail_with(rq, status, &peer_rq->error);
	else if (peer_rq->verb == CLUSTER_RECOVER_ALL)
		reply_list(rq, 0, replies, true);
	else
		reply_list(rq, peer_rq->statuses.filter, replies, false);
}

void rest_get_pins(struct http_request *rq)
{
	const char *cids = http_query_get(&rq->query, "cids");
	uint32_t filter;

	if (!rest_read_statuses(http_query_get(&rq->query, "filter"), &filter))
		http_fail(rq, 400, "invalid filter value");
	else if (cids && *cids)
		get_each(rq, cids, filter);
	else if (rest_is_local(rq))
		reply_list(rq, filter, NULL, false);
	else
		http_ask(rq, cluster_query_filtered(filter), on_replies);
}

void rest_recover_pins(struct http_request *rq)
{
	http_ask(rq, cluster_query_recover_all(rest_is_local(rq)), on_replies);
}

/* ---- /allocations: the pinset as it is stored, one pin ---- */

void rest_get_allocation(struct http_request *rq)
{
	struct buf body = BUF_INIT(0);
	struct err e = { 0 };
	struct cid cid;
	int r;

	if (!http_parse_cid(rq, "Cid", &cid))
		return;
	r = rest_write_stored(rq->cluster, &cid, &body, &e);
	http_reply_result(rq, r, &body, &e);
}

int rest_write_stored(struct cluster *cluster, const struct cid *cid, struct buf *out,
		      struct err *e)
{
	struct store_txn *txn;
	struct pin pin;
	int r = store_read(cluster_store(cluster), &txn);

	if (r < 0)
		return err_sys(e, r, "reading the pinset");
	pin_init(&pin);
	r = pinset_read(txn, cid, &pin, e);
	if (r == -ENOENT)
		err_set_cause(e, r, ERR_NOT_PINNED, REST_NOT_PINNED);
	if (r == 0)
		r = pin_json_line(&pin, out);
	if (r == 0)
		r = buf_byte(out, '\n');
	pin_deinit(&pin);
	store_read_end(txn);
	return r;
}

/* ---- /allocations: all pins ---- */

struct allocations {
	uint64_t after; /* serial of the last pin that was read */
	unsigned types; /* bits 1 << enum pin_type */
	struct pin pin;
	struct peer_texts texts;
	struct buf *out; /* @out and @e are valid during one turn */
	struct err *e;
};

static int allocations_write(void *arg, const struct pin_row *row)
{
	struct allocations *listing = arg;
	int r = pinset_decode(row, &listing->pin, listing->e);

	if (r < 0 || !(listing->types & 1u << listing->pin.type))
		return r;
	r = pin_json_line_with(&listing->pin, &listing->texts, listing->out);
	if (r == 0)
		r = buf_byte(listing->out, '\n');
	return r < 0 ? r : listing->out->len >= HTTP_PAGE_BYTES;
}

static int allocations_next(struct http_request *rq, struct buf *out, struct err *e)
{
	struct allocations *listing = rq->arg;
	struct store_txn *txn;
	int r = store_read(cluster_store(rq->cluster), &txn);

	if (r < 0)
		return r;
	listing->out = out;
	listing->e = e;
	r = pinset_turn(txn, false, &listing->after, allocations_write, listing);
	store_read_end(txn);
	return r;
}

static void allocations_free(void *arg)
{
	struct allocations *listing = arg;

	pin_deinit(&listing->pin);
	free(listing);
}

void rest_get_allocations(struct http_request *rq)
{
	unsigned types = rest_read_types(http_query_get(&rq->query, "filter"));
	struct allocations *listing;

	if (!types) {
		http_fail(rq, 400, "invalid filter value");
		return;
	}
	listing = http_arg_new(rq, sizeof(*listing), allocations_free);
	if (!listing)
		return;
	listing->types = types;
	pin_init(&listing->pin);
	http_reply_stream(rq, allocations_next, false);
}
