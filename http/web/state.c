/* The overview of the web page: its files, numbers, problems and events. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/journal/journal.h"
#include "cluster/members/members_json.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/rights.h"
#include "cluster/shown.h"
#include "content/content.h"
#include "folders/folders.h"
#include "http/internal.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "tracker/kubo.h"
#include "types/problem_text.h"

#define EVENTS_BYTES (16u << 10) /* bytes per reply; the first reply has the latest events */

/* ---- files ---- */

/* Allows only scripts and styles from this server, and forbids other pages to embed this one. */
static void web_add_policy(struct http_request *rq)
{
	http_header(rq, "Content-Security-Policy",
		    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
		    "connect-src 'self'; form-action 'self'; base-uri 'none'; "
		    "frame-ancestors 'none'");
	http_header(rq, "X-Content-Type-Options", "nosniff");
	http_header(rq, "Referrer-Policy", "no-referrer");
	http_header(rq, "Cache-Control", "no-cache");
}

/* Browsers keep the files, and get them again only if their hashes have changed: libmicrohttpd
 * sends only the headers with the status 304. */
static void web_reply_file(struct http_request *rq, const struct web_file *file)
{
	const char *known = http_request_header(rq, "If-None-Match");
	const char *accepted = http_request_header(rq, "Accept-Encoding");
	bool zip = accepted && strstr(accepted, "gzip") && !strstr(accepted, "gzip;q=0");
	size_t len = zip ? file->gzip_len : file->len;
	bool is_known = known && strstr(known, file->hash);
	char tag[32];

	rq->bytes = is_known ? 0 : len;
	http_reply_with(rq, is_known ? 304 : 200, file->type,
			MHD_create_response_from_buffer(len, zip ? file->gzip : file->data,
							MHD_RESPMEM_PERSISTENT));
	snprintf(tag, sizeof(tag), "W/\"%s\"", file->hash);
	http_header(rq, "ETag", tag);
	http_header(rq, "Vary", "Accept-Encoding");
	if (zip)
		http_header(rq, "Content-Encoding", "gzip");
}

/* NULL: there is none with this name. */
static const struct web_file *web_find_file(const char *name)
{
	const struct web_file *file = web_files;

	while (file->name && strcmp(file->name, name) != 0)
		file++;
	return file->name ? file : NULL;
}

void web_get_file(struct http_request *rq)
{
	const struct web_file *file = web_find_file(rq->vars[0] ? rq->vars[0] : "index.html");

	if (file)
		web_reply_file(rq, file);
	else
		http_fail(rq, 404, "not found");
	web_add_policy(rq);
}

/* Serves a static error page, because the page's scripts would be refused too. In the file, HOST
 * stands for the name that the client has used. */
void web_refuse_page(struct http_request *rq)
{
	static const char mark[] = { 'H', 'O', 'S', 'T' };
	const struct web_file *file = web_find_file("refused.html");
	const char *host = http_request_header(rq, "Host");
	struct buf body = BUF_INIT(0);
	int r = 0;

	for (size_t i = 0; r == 0 && i < file->len; i++) {
		if (file->len - i < sizeof(mark) ||
		    memcmp(file->data + i, mark, sizeof(mark)) != 0) {
			r = buf_byte(&body, file->data[i]);
			continue;
		}
		i += sizeof(mark) - 1;
		for (const char *c = host; r == 0 && *c; c++)
			r = buf_printf(&body, isalnum((unsigned char)*c) ? "%c" : "&#%u;",
				       (unsigned char)*c);
	}
	if (r < 0)
		http_fail_with(rq, r, NULL);
	else
		http_reply_raw(rq, 403, "text/html; charset=utf-8", &body);
	web_add_policy(rq);
	buf_deinit(&body);
}

/* ---- numbers and problems ---- */

/* Stores the size of this peer's Kubo repository, and the size that it can reach. Their difference
 * is what df shows as free. Returns false if they are unknown. */
static bool web_own_space(struct http_request *rq, json_int_t *ret_used, json_int_t *ret_total)
{
	struct tracker *tracker = cluster_tracker(rq->cluster);
	struct tracker_kubo kubo = { 0 };
	uint64_t used, available;

	if (tracker)
		tracker_kubo(tracker, &kubo);
	*ret_used = (json_int_t)kubo.repo.repo_size;
	*ret_total = (json_int_t)kubo.repo.storage_max;
	if (tracker_kubo_space(tracker, &used, &available))
		*ret_total = *ret_used + (json_int_t)available;
	return kubo.repo_known;
}

bool web_is_read_only(const struct http_request *rq)
{
	return rq->front->opt.read_only || cluster_options(rq->cluster)->config->follower_mode ||
	       cluster_blocked(rq->cluster, NULL) == -EROFS || !http_may(rq, RIGHT_WRITE);
}

/* The pins by their status on this peer, which is known at once. */
static json_t *web_own_pins(struct http_request *rq)
{
	struct store_txn *txn;
	json_t *j;

	if (store_read(cluster_store(rq->cluster), &txn) < 0)
		return NULL;
	j = cluster_status_counts(rq->cluster, txn);
	json_object_set_new(j, "of", json_integer((json_int_t)store_info(txn)->pins));
	store_read_end(txn);
	return j;
}

/* Whether the cluster has folders that files/ has made, or this peer is about to store one. */
static bool web_has_files(struct http_request *rq)
{
	struct folders *folders = rq->front->opt.folders;
	bool found = content_is_used(folders_content(folders));
	struct store_txn *txn;

	if (!found && store_read(cluster_store(rq->cluster), &txn) == 0) {
		found = folders_are_in(folders, txn);
		store_read_end(txn);
	}
	return found;
}

/* Sets "problems" to the lines of health/problems, and "reports" to the same problems as values. */
static int add_problems(const struct http_front_options *opt, json_t *state)
{
	struct buf lines = BUF_INIT(0), reports = BUF_INIT(0);
	struct problems problems = { .n = 0 };
	int r = opt->health ? opt->health(opt->arg, NULL, &problems) : 0;

	if (r == 0 &&
	    (problems_write_lines(&problems, &lines) < 0 || buf_terminate(&lines) < 0 ||
	     problems_write_page(&problems, &reports) < 0 ||
	     json_object_set_new(state, "problems", shown_lines((const char *)lines.data)) < 0 ||
	     json_object_set_new(state, "reports",
				 json_loadb((const char *)reports.data, reports.len, 0, NULL)) < 0))
		r = -ENOMEM;
	buf_deinit(&lines);
	buf_deinit(&reports);
	problems_deinit(&problems);
	return r;
}

void web_get_state(struct http_request *rq)
{
	json_t *state = json_pack("{s:b,s:o,s:b,s:b}", "read_only", web_is_read_only(rq), "pins",
				  web_own_pins(rq), "files", web_has_files(rq), "current",
				  cluster_is_ready(rq->cluster));
	const int r = add_problems(&rq->front->opt, state);
	json_int_t used, total;

	if (r < 0) {
		json_decref(state);
		http_fail_with(rq, r, NULL);
		return;
	}
	if (web_own_space(rq, &used, &total) && total >= used)
		json_object_set_new(state, "free", json_integer(total - used));
	http_reply_value(rq, state);
}

/* ---- events ---- */

/* Adds the name of the event's pin, which the log does not have. */
static void web_name_event(json_t *event, const struct store_txn *txn)
{
	const char *text = json_string_value(json_object_get(event, "cid"));
	struct cid cid;
	struct pin pin;

	pin_init(&pin);
	if (text && cid_parse(text, strlen(text), &cid, NULL) == 0 &&
	    pinset_read(txn, &cid, &pin, NULL) == 0 && pin.name.n > 0)
		json_object_set_new(event, "name", json_stringn(pin.name.p, pin.name.n));
	pin_deinit(&pin);
}

void web_get_events(struct http_request *rq)
{
	const char *after = http_query_given(&rq->query, "after", NULL);
	struct journal *log = cluster_events_log(rq->cluster);
	uint64_t start, end, from = after ? strtoull(after, NULL, 10) : 0;
	char text[EVENTS_BYTES], *at = text, *newline;
	json_t *list = json_array(), *event;
	struct store_txn *txn;
	bool whole;
	int64_t mtime;
	ssize_t n;
	int r = store_read(cluster_store(rq->cluster), &txn);

	if (r < 0) {
		json_decref(list);
		http_fail_with(rq, r, NULL);
		return;
	}
	journal_range(log, &start, &end, &mtime);
	whole = after && from >= start && from <= end;
	if (!whole)
		from = end - start > sizeof(text) ? end - sizeof(text) : start;
	whole = whole || from == start;
	n = journal_read(log, start, from - start, text, sizeof(text));
	for (; n > 0 && (newline = memchr(at, '\n', (size_t)(text + n - at))); at = newline + 1) {
		event = whole ? json_loadb(at, (size_t)(newline - at), 0, NULL) : NULL;
		whole = true;
		if (event)
			web_name_event(event, txn);
		json_array_append_new(list, event);
	}
	store_read_end(txn);
	http_reply_value(rq, json_pack("{s:o,s:o}", "events", list, "next",
				       json_sprintf("%" PRIu64, from + (uint64_t)(at - text))));
}
