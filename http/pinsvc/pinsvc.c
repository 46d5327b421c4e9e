#include "http/pinsvc/pinsvc.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "http/internal.h"
#include "util/json_write.h"

#define PINSVC_NOT_FOUND "pin not found"

/* ---- one pin: GET, POST and DELETE of /pins/{id}, and POST /pins ---- */

static int change_write_pin(struct http_request *rq, const struct store_txn *txn,
			    const struct cid *cid, struct cluster_replies *replies, bool is_new,
			    struct buf *out)
{
	struct pinsvc_delegates delegates = { 0 };
	uint32_t holders = 1u << STATUS_PIN_QUEUED;
	char reason[CLUSTER_REASON_MAX] = "";
	struct pin_row row;
	struct pin pin;
	int r = pinset_find(txn, cid, &row);

	if (r < 0)
		return r;
	pin_init(&pin);
	r = pinset_decode(&row, &pin, NULL);
	if (r < 0)
		goto out;
	if (pin.type != PIN_TYPE_DATA) {
		r = -ENOENT;
		goto out;
	}
	if (!is_new) {
		r = cluster_holders(rq->cluster, txn, &row, &pin, replies, &holders, reason);
		if (r < 0)
			goto out;
	}
	r = pinsvc_delegates_read(rq, &delegates);
	if (r < 0)
		goto out;
	r = pinsvc_write_status(txn, &row, &pin, pinsvc_status_of(holders), reason, &delegates,
				out);
out:
	pinsvc_delegates_clear(&delegates);
	pin_deinit(&pin);
	return r < 0 ? r : buf_byte(out, '\n');
}

static void change_reply_pin(struct http_request *rq, const struct cid *cid,
			     struct cluster_replies *replies, bool is_new)
{
	struct buf body = BUF_INIT(0);
	struct store_txn *txn;
	int r = store_read(cluster_store(rq->cluster), &txn);

	if (r == 0) {
		r = change_write_pin(rq, txn, cid, replies, is_new, &body);
		store_read_end(txn);
	}
	if (r == -ENOENT)
		http_fail(rq, 404, PINSVC_NOT_FOUND);
	else if (r < 0)
		http_fail_with(rq, r, NULL);
	else
		http_reply_json(rq, is_new ? 202 : 200, &body);
	buf_deinit(&body);
}

static void change_on_status(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0) {
		http_fail_with(rq, status, &peer_rq->error);
		return;
	}
	change_reply_pin(rq, &peer_rq->statuses.cids[0], cluster_query_of(peer_rq)->replies, false);
}

static void pinsvc_get_pin(struct http_request *rq)
{
	struct cid cid;

	if (http_parse_cid(rq, "requestid", &cid))
		http_ask(rq, cluster_query_pin(&cid, false), change_on_status);
}

/* ---- creating and replacing ---- */

static void change_on_pinned(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status == -ESTALE ||
	    (status == -ENOENT && cid_defined(&peer_rq->items[0].pin.pin_update)))
		http_fail(rq, 404, PINSVC_NOT_FOUND); /* the pin to be replaced does not exist */
	else if (status < 0)
		http_fail_with(rq, status, &peer_rq->error);
	else
		change_reply_pin(rq, &peer_rq->items[0].pin.cid, NULL, true);
}

/* Returns a request that pins what the body describes, or NULL after replying with an error. */
static struct cluster_request *change_parse_body(struct http_request *rq)
{
	struct cluster_request *peer_rq = cluster_change_new(1);
	struct err e = { 0 };
	int r = peer_rq ? pinsvc_pin_read(rq->body.data, rq->body.len, &peer_rq->items[0], &e)
			: -ENOMEM;

	if (r == 0) {
		peer_rq->items[0].partial = true;
		return peer_rq;
	}
	cluster_request_free(peer_rq);
	if (r == -ENOMEM)
		http_fail_with(rq, r, NULL);
	else
		http_fail(rq, 400, "error decoding request body: %s", e.msg);
	return NULL;
}

static void post_pin(struct http_request *rq)
{
	struct cluster_request *peer_rq = change_parse_body(rq);

	if (peer_rq)
		http_ask(rq, peer_rq, change_on_pinned);
}

/* @rq->arg is the CID of the new pin. */
static void change_on_replaced(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0)
		change_on_pinned(rq, peer_rq, status);
	else
		change_reply_pin(rq, rq->arg, NULL, true);
}

/* The new pin inherits from the old pin all options that this API cannot express. */
static void replace_pin(struct http_request *rq)
{
	struct cluster_request *peer_rq;
	struct cluster_item *item;
	struct cid id, *new;

	if (!http_parse_cid(rq, "requestid", &id))
		return;
	peer_rq = change_parse_body(rq);
	if (!peer_rq)
		return;
	item = &peer_rq->items[0];
	item->keys.given |= PIN_KEY_NAME | PIN_KEY_ORIGINS | PIN_KEY_METADATA;
	if (cid_equal(&id, &item->pin.cid)) {
		item->replaces = true;
		http_ask(rq, peer_rq, change_on_pinned);
		return;
	}
	new = http_arg_new(rq, sizeof(*new), free);
	if (!new) {
		cluster_request_free(peer_rq);
		return;
	}
	cid_copy(new, &item->pin.cid);
	cid_copy(&item->pin.pin_update, &id);
	item->keys.given |= PIN_KEY_PIN_UPDATE;
	http_ask_replacement(rq, peer_rq, change_on_replaced);
}

/* ---- removal ---- */

static void change_on_unpinned(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	if (status < 0)
		http_fail_with(rq, status, &peer_rq->error);
	else
		http_reply_empty(rq, 202);
}

static void delete_pin(struct http_request *rq)
{
	struct cluster_request *peer_rq;
	struct cid cid;

	if (!http_parse_cid(rq, "requestid", &cid))
		return;
	peer_rq = cluster_change_new(1);
	if (peer_rq) {
		cid_copy(&peer_rq->items[0].pin.cid, &cid);
		peer_rq->items[0].unpin = true;
	}
	http_ask(rq, peer_rq, change_on_unpinned);
}

static const struct http_route routes[] = {
	{ "GET", "/pins?cid|name|match|status|before|after|limit|meta|meta-*", pinsvc_get_pins,
	  HTTP_GO | HTTP_LISTS },
	{ "POST", "/pins", post_pin, HTTP_GO | HTTP_CHANGES | HTTP_CREATES, PIN_BYTES_MAX },
	{ "GET", "/pins/{id}", pinsvc_get_pin, HTTP_GO },
	{ "POST", "/pins/{id}", replace_pin, HTTP_GO | HTTP_CHANGES | HTTP_CREATES, PIN_BYTES_MAX },
	{ "DELETE", "/pins/{id}", delete_pin, HTTP_GO | HTTP_CHANGES | HTTP_REMOVES },
	{ "POST", "/token", http_post_token, HTTP_GO },
	{ "GET", "/health?*", http_get_health, HTTP_GO },
	{ NULL },
};

static int write_error(struct buf *out, unsigned status, const char *text)
{
	return json_print(out, "{\"error\":{\"reason\":%s}}\n", text);
}

const struct http_interface http_pinsvc = { "api.pinsvcapi", routes, write_error,
					    .is_for_kubo = true };
