/* pin/add, pin/rm and pin/update: Kubo's commands, applied to the pins of the cluster. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "http/proxy/proxy.h"
#include "store/pinset.h"
#include "types/cid_set.h"

/* ---- requests to the cluster ---- */

/* Returns a request with an item per CID, without duplicates. NULL: out of memory. */
static struct cluster_request *proxy_new_change(const struct cid *cids, size_t n)
{
	struct cluster_request *change = cluster_change_new(n);
	struct cid_set seen;
	int r = change ? 0 : -ENOMEM;

	cid_set_init(&seen);
	if (change)
		change->n_items = 0;
	for (size_t i = 0; r >= 0 && i < n; i++) {
		r = cid_set_add(&seen, &cids[i]);
		if (r == 0)
			cid_copy(&change->items[change->n_items++].pin.cid, &cids[i]);
	}
	cid_set_deinit(&seen);
	if (r >= 0)
		return change;
	cluster_request_free(change);
	return NULL;
}

int proxy_fill_pins(struct cluster_request *change, enum pin_mode mode, const char *name)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < change->n_items; i++) {
		struct cluster_item *item = &change->items[i];

		item->partial = true;
		item->pin.type = PIN_TYPE_DATA;
		item->mode = mode;
		item->pin.max_depth =
		    mode == PIN_MODE_DIRECT ? PIN_DEPTH_DIRECT : PIN_DEPTH_RECURSIVE;
		item->keys.given |= PIN_KEY_MODE;
		if (name && *name) {
			item->keys.given |= PIN_KEY_NAME;
			r = pin_copy_text(&item->pin, &item->pin.name, name, strlen(name));
		}
	}
	return r;
}

int proxy_find_mode(const struct store_txn *txn, const struct cid *cid, enum pin_mode *ret)
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pinset_read(txn, cid, &pin, NULL);
	if (r == 0)
		*ret = pin_mode(&pin);
	pin_deinit(&pin);
	return r;
}

#define NOT_PINNED "not pinned or pinned indirectly" /* the same text as Kubo */

/* Replies {"Pins":["CID",...]}, in the order of the arguments. */
static void pins_reply(struct http_request *rq)
{
	const struct arguments *args = rq->arg;
	struct buf body = BUF_INIT(0);
	int r = buf_str(&body, "{\"Pins\":[");

	for (size_t i = 0; r == 0 && i < args->n; i++) {
		r = buf_str(&body, i ? "," : "");
		if (r == 0)
			r = proxy_write_cid(rq, &args->cids[i], &body);
	}
	if (r == 0)
		r = buf_str(&body, "]}\n");
	http_reply_result(rq, r, &body, NULL);
}

static void on_changed(struct http_request *rq, struct cluster_request *change, int status)
{
	if (status < 0)
		http_fail(rq, 500, "%s",
			  change->error.code ? change->error.msg : strerror(-status));
	else
		pins_reply(rq);
}

static bool check_arguments(struct http_request *rq, const struct arguments *args)
{
	if (args->n == 0)
		http_fail(rq, 400, "argument \"ipfs-path\" is required");
	return args->n > 0 && proxy_check_cid_base(rq);
}

/* ---- pin/add ---- */

/* The parameter "type" exists only in the reference's proxy. False: an error was replied. */
static bool read_mode(struct http_request *rq, enum pin_mode *ret)
{
	const char *type = proxy_option(&rq->query, "type", "t");
	bool recursive;

	if (!proxy_bool_option(rq, "recursive", "r", true, &recursive))
		return false;
	*ret = recursive && !(type && strcmp(type, "direct") == 0) ? PIN_MODE_RECURSIVE
								   : PIN_MODE_DIRECT;
	if (!type || strcmp(type, "direct") == 0 || strcmp(type, "recursive") == 0)
		return true;
	http_fail(rq, 400, "invalid type \"%.100s\": it must be recursive or direct", type);
	return false;
}

static void pins_add(struct http_request *rq, const struct arguments *args)
{
	struct cluster_request *change;
	enum pin_mode mode;
	int r;

	if (!check_arguments(rq, args) || !read_mode(rq, &mode))
		return;
	change = proxy_new_change(args->cids, args->n);
	r = change ? proxy_fill_pins(change, mode, proxy_option(&rq->query, "name", "n")) : -ENOMEM;
	if (r == 0) {
		http_ask(rq, change, on_changed);
		return;
	}
	cluster_request_free(change);
	http_fail_with(rq, r, NULL);
}

void proxy_pin_add(struct http_request *rq)
{
	arguments_take(rq, pins_add);
}

/* ---- pin/rm ---- */

/* The message names the CID if there are several; Kubo's does not. */
static int check_one(struct http_request *rq, const struct store_txn *txn, const struct cid *cid,
		     bool recursive, bool alone)
{
	enum pin_mode mode = PIN_MODE_RECURSIVE;
	char text[CID_TEXT_MAX + 1];
	int r = proxy_find_mode(txn, cid, &mode);

	cid_format(cid, text);
	if (r == -ENOENT)
		http_fail(rq, 500, "%s%s" NOT_PINNED, alone ? "" : text, alone ? "" : ": ");
	else if (r < 0)
		http_fail_with(rq, r, NULL);
	else if (!recursive && mode == PIN_MODE_RECURSIVE)
		http_fail(rq, 500, "%s is pinned recursively", text);
	return rq->response ? -EINVAL : 0;
}

/* If one of the pins cannot be removed, none is. */
static void pins_remove(struct http_request *rq, const struct arguments *args)
{
	struct cluster_request *change;
	struct store_txn *txn;
	bool recursive;
	int r;

	if (!check_arguments(rq, args) ||
	    !proxy_bool_option(rq, "recursive", "r", true, &recursive))
		return;
	r = store_read(cluster_store(rq->cluster), &txn);
	if (r < 0) {
		http_fail_with(rq, r, NULL);
		return;
	}
	for (size_t i = 0; r == 0 && i < args->n; i++)
		r = check_one(rq, txn, &args->cids[i], recursive, args->n == 1);
	store_read_end(txn);
	if (r < 0)
		return;
	change = proxy_new_change(args->cids, args->n);
	for (size_t i = 0; change && i < change->n_items; i++)
		change->items[i].unpin = true;
	http_ask(rq, change, on_changed);
}

void proxy_pin_rm(struct http_request *rq)
{
	arguments_take(rq, pins_remove);
}

/* ---- pin/update ---- */

static void pins_update(struct http_request *rq, const struct arguments *args)
{
	struct cluster_request *change;
	bool unpin;

	if (args->n != 2) {
		http_fail(rq, 400,
			  args->n < 2 ? "argument \"%s\" is required" : "more than two arguments",
			  args->n == 0 ? "from-path" : "to-path");
		return;
	}
	if (!proxy_check_cid_base(rq) || !proxy_bool_option(rq, "unpin", NULL, true, &unpin))
		return;
	if (cid_equal(&args->cids[0], &args->cids[1])) { /* there is no old pin to remove */
		pins_reply(rq);
		return;
	}
	change = proxy_new_change(&args->cids[1], 1);
	if (change) {
		cid_copy(&change->items[0].pin.pin_update, &args->cids[0]);
		change->items[0].pin.type = PIN_TYPE_DATA;
		change->items[0].keys.given = PIN_KEY_PIN_UPDATE;
	}
	if (unpin)
		http_ask_replacement(rq, change, on_changed);
	else
		http_ask(rq, change, on_changed);
}

void proxy_pin_update(struct http_request *rq)
{
	arguments_take(rq, pins_update);
}
