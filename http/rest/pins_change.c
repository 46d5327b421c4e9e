/*
 * POST and DELETE /pins: creates and removes pins. Kubo first resolves the path, unless it is only
 * a CID.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/peer_names.h"
#include "cluster/pins/change.h"
#include "http/pin_options.h"
#include "http/rest/rest.h"

/* ---- pinning ---- */

/* Like the reference, returns the pin with the options of the request, even those that are not
 * stored, and with other empty values than in a listing. */
static json_t *pins_as_requested(const struct buf *stored, const struct pin *asked)
{
	json_t *j = json_loadb((const char *)stored->data, stored->len, 0, NULL);
	json_t *peers = asked->n_user_allocations ? json_array() : json_null();

	for (size_t i = 0; i < asked->n_user_allocations; i++) {
		json_array_append_new(peers,
				      json_string(peerid_text(&asked->user_allocations[i]).s));
	}
	json_object_set_new(j, "user_allocations", peers);
	if (json_is_null(json_object_get(j, "metadata")))
		json_object_set_new(j, "metadata", json_object());
	if (json_array_size(json_object_get(j, "origins")) == 0)
		json_object_set_new(j, "origins", json_null());
	return j;
}

/* Replies with the same error message as the reference. */
static void pins_refuse(struct http_request *rq, int r, struct err *e)
{
	rest_set_reason(e);
	if (r == -ENOENT) /* the pin, or the source of pin-update, does not exist */
		http_fail(rq, 404, REST_NOT_PINNED);
	else if (r == -EROFS && cluster_options(rq->cluster)->config->follower_mode)
		http_fail(rq, 500, HTTP_FOLLOWER);
	else
		http_fail_with(rq, r, e);
}

static void pins_on_pinned(struct http_request *rq, struct cluster_request *change, int status)
{
	const struct pin *asked = &change->items[0].pin;
	struct buf body = BUF_INIT(0), warning = BUF_INIT(0);
	int r = status;
	json_t *pin;

	if (r == 0)
		r = rest_write_stored(rq->cluster, &asked->cid, &body, &change->error);
	if (r < 0) {
		pins_refuse(rq, r, &change->error);
	} else if (change->items[0].keys.given & PIN_KEY_PIN_UPDATE) {
		http_reply_json(rq, 200, &body);
	} else {
		pin = pins_as_requested(&body, asked);
		rest_explain_added(rq, change, &warning);
		if (warning.len > 0)
			json_object_set_new(pin, "warning",
					    json_stringn((const char *)warning.data, warning.len));
		http_reply_value(rq, pin);
	}
	buf_deinit(&warning);
	buf_deinit(&body);
}

/* ---- unpinning ---- */

/* Replies with the pin as it was before. */
static void pins_on_unpinned(struct http_request *rq, struct cluster_request *change, int status)
{
	/* The first line is the pin. The parts of sharded content follow it. */
	struct buf *before = &cluster_change_of(change)->removed;

	if (status < 0) {
		pins_refuse(rq, status, &change->error);
		return;
	}
	before->len =
	    (size_t)((uint8_t *)memchr(before->data, '\n', before->len) + 1 - before->data);
	http_reply_json(rq, 200, before);
}

/* ---- the path ---- */

static void pins_ask(struct http_request *rq, struct cluster_request *change, const struct cid *cid)
{
	struct cid *given = &change->items[0].pin.cid; /* from the parameter "cid", if any */

	if (cid_defined(given) && !cid_equal(given, cid)) {
		cluster_request_free(change);
		http_fail(rq, 400, "the parameter cid differs from the CID in the address");
		return;
	}
	cid_copy(given, cid);
	http_ask(rq, change, change->items[0].unpin ? pins_on_unpinned : pins_on_pinned);
}

static void pins_free_change(void *arg)
{
	cluster_request_free(arg);
}

static void pins_on_resolved(struct http_request *rq, struct cluster_request *query, int status)
{
	struct cluster_request *change = rq->arg;

	if (status < 0) {
		http_fail_with(rq, status, &query->error);
		return;
	}
	rq->arg = NULL;
	pins_ask(rq, change, &query->resolve.cid);
}

/* Returns 1 if *ret is the CID, 0 if Kubo has to resolve the path, or -EINVAL after replying with
 * an error. */
static int pins_parse_target(struct http_request *rq, struct cid *ret)
{
	const char *path = rq->vars[1];
	size_t n = path ? strcspn(path, "/") : 0;
	struct err e = { 0 };

	if (!path)
		return http_parse_cid(rq, "Cid", ret) ? 1 : -EINVAL;
	if (strcmp(rq->vars[0], "ipns") == 0)
		return 0;
	if (cid_parse(path, n, ret, &e) == 0)
		return path[n] == '\0';
	http_fail(rq, 400, "error parsing path: %s", e.msg);
	return -EINVAL;
}

static void pins_change(struct http_request *rq, struct cluster_request *change)
{
	struct cid cid;
	int known = pins_parse_target(rq, &cid);
	char *path;

	if (known == 1) {
		pins_ask(rq, change, &cid);
		return;
	}
	rq->arg = change;
	rq->free_arg = pins_free_change;
	if (known < 0)
		return;
	if (asprintf(&path, "/%s/%s", rq->vars[0], rq->vars[1]) < 0) {
		http_fail_with(rq, -ENOMEM, NULL);
		return;
	}
	http_ask(rq, cluster_request_resolve(path), pins_on_resolved);
	free(path);
}

void rest_post_pin(struct http_request *rq)
{
	struct cluster_request *change = cluster_change_new(1);
	struct err e = { 0 };
	int r = change ? rest_pin_options(&rq->query, &change->items[0], &e) : -ENOMEM;

	if (r == 0)
		r = cluster_find_named(rq->cluster, &change->items[0].pin, &e);
	if (r == 0) {
		pins_change(rq, change);
		return;
	}
	cluster_request_free(change);
	http_fail(rq, r == -ENOMEM ? 500 : 400, "%s", e.code ? e.msg : strerror(-r));
}

void rest_delete_pin(struct http_request *rq)
{
	struct cluster_request *change = cluster_change_new(1);

	if (!change) {
		http_fail_with(rq, -ENOMEM, NULL);
		return;
	}
	change->items[0].unpin = true;
	pins_change(rq, change);
}
