/*
 * The REST API of ipfs-cluster-service. Source: ipfs-cluster 1.1.6 api/rest/restapi.go; the routes
 * with HTTP_GO are those of that program, in the same order.
 */
#include "http/rest/rest.h"

#include <stdio.h>
#include <string.h>

#include "http/internal.h"
#include "http/web/files.h"
#include "http/web/web.h"
#include "types/pin.h"
#include "types/status.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/spelling.h"

#define PIN "meta-*|allocations" /* with HTTP_PIN, which lacks them */
#define DOCUMENT "?add|cid|type|max_depth|reference|timestamp|" PIN
/* The official JavaScript client sends wrap and no-copy, which have no effect. */
#define ADD                                                                                        \
	"?format|layout|chunker|hash|cid-version|raw-leaves|nocopy|progress|hidden|recursive"      \
	"|wrap-with-directory|local|no-pin|shard|stream-channels|wrap|no-copy|" PIN
#define PINS (HTTP_CHANGES | HTTP_CREATES | HTTP_PIN)

static const struct http_route routes[] = {
	{ "GET", "/id", rest_get_id, HTTP_GO },
	{ "GET", "/version", rest_get_version, HTTP_GO },
	{ "GET", "/peers", rest_get_peers, HTTP_GO | HTTP_SERIES },
	{ "POST", "/peers?peer_id", rest_post_peer, HTTP_GO | HTTP_CHANGES },
	{ "DELETE", "/peers/{peer}", rest_delete_peer, HTTP_GO | HTTP_CHANGES },
	{ "POST", "/peers/{maintenance|remove|balance}/{text}", rest_post_order, HTTP_CHANGES },
	{ "POST", "/peers/repin", rest_post_repin, HTTP_CHANGES },
	{ "GET", "/peers/balance", rest_get_balance },
	{ "POST", "/state/allow/{number}", rest_post_allowance, HTTP_CHANGES | HTTP_BACKUP },
	{ "POST", "/add" ADD, rest_post_add, HTTP_GO | PINS, 0, rest_begin_add, rest_take_add },
	{ "GET", "/allocations?filter", rest_get_allocations, HTTP_GO | HTTP_LISTS },
	{ "GET", "/allocations/{cid}", rest_get_allocation, HTTP_GO },
	{ "GET", "/pins?local|filter|cids", rest_get_pins, HTTP_GO | HTTP_LISTS },
	{ "POST", "/pins/{cid}/recover?local", rest_recover_pin, HTTP_GO | HTTP_CHANGES },
	{ "POST", "/pins/recover?local", rest_recover_pins, HTTP_GO | HTTP_CHANGES },
	{ "GET", "/pins/{cid}?local", rest_get_pin, HTTP_GO },
	{ "POST", "/pins/{cid}" DOCUMENT, rest_post_pin, HTTP_GO | PINS },
	{ "POST", "/pins/{ipfs|ipns|ipld}/{*}" DOCUMENT, rest_post_pin, HTTP_GO | PINS },
	{ "DELETE", "/pins/{cid}", rest_delete_pin, HTTP_GO | HTTP_CHANGES | HTTP_REMOVES },
	{ "DELETE", "/pins/{ipfs|ipns|ipld}/{*}", rest_delete_pin,
	  HTTP_GO | HTTP_CHANGES | HTTP_REMOVES },
	{ "POST", "/ipfs/gc?local", rest_post_gc, HTTP_GO | HTTP_CHANGES },
	{ "GET", "/health/graph", rest_get_graph, HTTP_GO },
	{ "GET", "/health/alerts", rest_get_alerts, HTTP_GO | HTTP_SERIES },
	{ "POST", "/health/dismiss/{kind}", rest_post_dismissal, HTTP_CHANGES },
	{ "GET", "/health/bandwidth", rest_get_bandwidth, HTTP_GO },
	{ "GET", "/monitor/metrics/{name}", rest_get_metric, HTTP_GO | HTTP_SERIES },
	{ "GET", "/monitor/metrics", rest_get_metric_names, HTTP_GO },
	{ "POST", "/token", http_post_token, HTTP_GO },
	{ "GET", "/health?*", http_get_health, HTTP_GO },
	{ "GET", "/?*", web_get_file },
	{ "HEAD", "/?*", web_get_file },
	{ "GET", "/web/state", web_get_state },
	{ "GET", "/web/machines", web_get_machines },
	{ "GET", "/web/events?after", web_get_events, HTTP_SELECTS },
	{ "GET", "/web/pins?search|status|sort|limit|cids|versions", web_get_pins, HTTP_LISTS },
	{ "GET", "/web/pins/{cid}/copies", web_get_pin_copies },
	{ "POST", "/web/faults", web_post_faults, 0, FILES_BODY_MAX },
	{ "GET", "/web/peers", web_get_peers },
	{ "GET", "/web/content/{cid}?name|path|list", web_get_content, HTTP_SELECTS },
	{ "HEAD", "/web/content/{cid}?name|path|list", web_get_content, HTTP_SELECTS },
	{ "GET", "/web/content/{cid}/info", web_get_content_info },
	{ "GET", "/web/files/list?path", web_get_list, HTTP_SELECTS },
	{ "POST", "/web/files/entries?path", web_post_entries, HTTP_SELECTS, FILES_BODY_MAX },
	{ "GET", "/web/files/content?path", web_get_download, HTTP_SELECTS },
	{ "HEAD", "/web/files/content?path", web_get_download, HTTP_SELECTS },
	{ "GET", "/web/files/history?path", web_get_history, HTTP_SELECTS },
	{ "GET", "/web/files/changes?path|from", web_get_folder_changes, HTTP_SELECTS },
	{ "GET", "/web/files/deleted?path", web_get_deleted, HTTP_SELECTS },
	{ "GET", "/web/files/search?path|text", web_get_search, HTTP_SELECTS },
	{ "GET", "/web/files/removed", web_get_removed },
	{ "GET", "/web/files/garbage", web_get_garbage },
	{ "GET", "/web/files/conflicts", web_get_conflicts },
	{ "PUT", "/web/files/content?path|time|replace", job_end_body, HTTP_CHANGES,
	  .begin = web_begin_upload, .take = job_take },
	{ "POST", "/web/files/folder?path", web_post_folder, HTTP_CHANGES },
	{ "POST", "/web/files/rename?path|to", web_post_rename, HTTP_CHANGES },
	{ "POST", "/web/files/copy?path|to", web_post_copy, HTTP_CHANGES },
	{ "POST", "/web/files/copies?path|copies", web_post_copies, HTTP_CHANGES },
	{ "POST", "/web/files/choice?path|choice", web_post_choice, HTTP_CHANGES },
	{ "POST", "/web/files/rewind?time|allow", web_post_rewind, HTTP_CHANGES | HTTP_BACKUP },
	{ "POST", "/web/files/rewind/check?time", web_post_rewind_check, HTTP_BACKUP },
	{ "GET", "/web/files/rewind/times?until", web_get_rewind_times, HTTP_BACKUP },
	{ "GET", "/web/files/vanished?time", web_get_vanished, HTTP_BACKUP },
	{ "POST", "/web/files/vanished?time", web_post_vanished, HTTP_CHANGES | HTTP_BACKUP },
	{ "POST", "/web/files/remove?path", web_post_remove, HTTP_CHANGES, FILES_BODY_MAX },
	{ "POST", "/web/files/restore?path", web_post_restore, HTTP_CHANGES },
	{ "POST", "/web/files/restore/names?path", web_post_restore_names, HTTP_CHANGES,
	  FILES_BODY_MAX },
	{ "POST", "/web/files/resolve?path|keep", web_post_resolve, HTTP_CHANGES },
	{ "GET", "/web/free?name", web_get_free, HTTP_SELECTS },
	{ "POST", "/web/free?name", web_post_free, HTTP_CHANGES },
	{ "POST", "/web/invitation", web_post_invitation },
	{ "GET", "/web/space", web_get_space },
	{ "POST", "/web/space/count", web_post_count, HTTP_WRITERS },
	{ "GET", "/web/sharing", web_get_sharing },
	{ "GET", "/web/saves", web_get_saves },
	{ "GET", "/web/archive?n|path|list|after|text", web_get_archive, HTTP_SELECTS },
	{ "HEAD", "/web/archive?n|path|list|after|text", web_get_archive, HTTP_SELECTS },
	{ "GET", "/web/backups", web_get_backups, HTTP_BACKUP },
	{ "POST", "/web/backups", web_post_backup, HTTP_BACKUP },
	{ "GET", "/web/changes?limit|before", web_get_changes, HTTP_LISTS | HTTP_BACKUP },
	{ "POST", "/web/undo?change|allow", web_post_undo, HTTP_CHANGES },
	{ "GET", "/web/backup?name", web_get_backup, HTTP_SELECTS },
	{ "GET", "/web/{file}?*", web_get_file },
	{ "POST", "/web/batch?add|edit|allow|" PIN, web_post_batch, HTTP_CHANGES | HTTP_PIN,
	  .begin = web_begin_batch, .take = web_take_batch },
	{ "POST", "/web/check?backup|allow|method", web_post_dump, HTTP_BACKUP,
	  .begin = web_begin_dump, .take = web_take_dump },
	{ "POST", "/web/restore?backup|allow|since|method", web_post_dump,
	  HTTP_CHANGES | HTTP_BACKUP, .begin = web_begin_dump, .take = web_take_dump },
	{ NULL },
};

static int write_error(struct buf *out, unsigned status, const char *text)
{
	return json_print(out, "{\"code\":%u,\"message\":%s}\n", status, text);
}

const struct http_interface http_rest = { "api.restapi", routes, write_error, .stop = web_stop };

/* ---- shared functions ---- */

bool rest_is_local(const struct http_request *rq)
{
	return spelled_bool(http_query_given(&rq->query, "local", "false")) > 0;
}

/* ---- reasons of errors ---- */

/* The words of ipfs-cluster-service for errors of pinfs. */
static const char *const reasons[] = {
	[ERR_FACTOR_MIN] = "cluster.replication_factor_min is wrong",
	[ERR_FACTOR_MAX] = "cluster.replication_factor_max is wrong",
	[ERR_FACTOR_ORDER] = "cluster.replication_factor_min is larger than max",
	[ERR_FACTOR_MIXED] =
	    "cluster.replication_factor_min and max must be -1 when one of them is",
	[ERR_EXPIRED] = "pin.ExpireAt set before current time",
};

#define KUBO_UNKNOWN_HASH "unrecognized hash function"

/* The texts that this function searches are those of Kubo. */
void rest_set_reason(struct err *e)
{
	char expected[128], got[128];
	const char *end = strstr(e->msg, "\": ");

	/* Kubo also names the block of a CAR file. */
	if (strncmp(e->msg, "import failed", strlen("import failed")) == 0 && end)
		memmove(e->msg, end + 3, strlen(end + 3) + 1);
	if (sscanf(e->msg, "mismatch in content integrity, expected: %127[^,], got: %127s",
		   expected, got) == 2)
		snprintf(e->msg, sizeof(e->msg),
			 "mismatch in content integrity, name: %s, data: %s", expected, got);
	if (strncmp(e->msg, KUBO_UNKNOWN_HASH, strlen(KUBO_UNKNOWN_HASH)) == 0)
		err_set(e, e->code, "hash function name not known");
	if ((size_t)e->cause < ARRAY_LEN(reasons) && reasons[e->cause])
		err_set(e, e->code, "%s", reasons[e->cause]);
}
