/* Changes of many pins on the web page: all or nothing. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/import/batch.h"
#include "cluster/pins/change.h"
#include "cluster/safety/rights.h"
#include "http/internal.h"
#include "http/pin_options.h"
#include "http/web/web.h"

/* A permission for a mass removal, like state/allow. False: an error was replied. */
bool web_may_allow(struct http_request *rq)
{
	return web_number(rq, "allow") == 0 || http_permit(rq, RIGHT_BACKUP);
}

/* The query has options for all pins of the batch. "edit" changes only pins that exist. */
void web_begin_batch(struct http_request *rq)
{
	struct cluster_item defaults = { 0 };
	struct batch *batch = batch_new(cluster_options(rq->cluster)->data_folder);
	struct err e = { 0 };
	int r;

	rq->arg = batch;
	rq->free_arg = batch_free;
	if (!web_may_allow(rq))
		return;
	pin_init(&defaults.pin);
	r = batch ? rest_pin_options(&rq->query, &defaults, &e) : -ENOMEM;
	defaults.replaces = http_query_get(&rq->query, "edit") != NULL;
	if (r == 0)
		batch_set_page(batch, &defaults);
	else
		http_fail(rq, r == -ENOMEM ? 500 : 400, "%s", batch ? e.msg : strerror(ENOMEM));
	pin_deinit(&defaults.pin);
}

size_t web_take_batch(struct http_request *rq, const void *data, size_t n)
{
	struct err e = { 0 };

	if (batch_feed(rq->arg, data, n, &e) < 0)
		http_fail_as(rq, 400, &e);
	return n;
}

/* Refuses a mass removal, which the page may send again with the permission of the user. */
static void ask_user(struct http_request *rq, uint64_t removals)
{
	struct store_info info = { 0 };
	struct buf body = BUF_INIT(0);

	store_info_read(cluster_store(rq->cluster), &info);
	http_write_json(
	    &body, json_pack("{s:i,s:o,s:I}", "code", 403, "message",
			     json_sprintf("this removes %" PRIu64 " of %" PRIu64 " pins at once",
					  removals, info.pins),
			     "allow", (json_int_t)removals));
	http_reply_json(rq, 403, &body);
}

void web_on_changed(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	const struct cluster_change *change = cluster_change_of(peer_rq);
	json_t *j;

	if (status == -EPERM && change->unpinned > change->allowed) {
		ask_user(rq, change->unpinned);
		return;
	}
	if (status < 0) {
		http_fail_with(rq, status, &peer_rq->error);
		return;
	}
	j = json_pack("{s:I,s:I,s:I,s:I,s:I,s:I}", "pinned", (json_int_t)change->pinned, "unpinned",
		      (json_int_t)change->unpinned, "unchanged", (json_int_t)change->unchanged,
		      "skipped", (json_int_t)change->skipped, "kept", (json_int_t)change->kept,
		      "retained", (json_int_t)change->retained);
	if (change->source.next)
		json_object_set_new(j, "backup", json_string(change->before.name));
	else if (change->audited.to > 0)
		json_object_set_new(j, "change",
				    json_sprintf("%" PRIu64 "-%" PRIu64 "-%" PRIu64,
						 change->audited.start, change->audited.from,
						 change->audited.to));
	http_reply_value(rq, j);
}

uint64_t web_number(const struct http_request *rq, const char *option)
{
	int64_t n = strtoll(http_query_given(&rq->query, option, "0"), NULL, 10);

	return n < 0 ? 0 : (uint64_t)n;
}

void web_post_batch(struct http_request *rq)
{
	struct cluster_request *peer_rq;
	struct err e = { 0 };

	if (batch_finish(rq->arg, &e) < 0) {
		http_fail_as(rq, 400, &e);
	} else if (batch_changes(rq->arg) == 0) {
		http_fail(rq, 400, "there is no CID in the text");
	} else {
		peer_rq = batch_take(rq->arg);
		if (peer_rq) {
			cluster_change_of(peer_rq)->allowed = web_number(rq, "allow");
			cluster_change_of(peer_rq)->retains = true;
		}
		http_ask(rq, peer_rq, web_on_changed);
	}
}
