/* repo/stat and repo/gc, for the repositories of all members. */
#include <errno.h>

#include "cluster/context/request.h"
#include "http/proxy/proxy.h"
#include "ipfs/kubo.h"
#include "util/json_write.h"

/* ---- repo/stat: the response of this peer's Kubo, with the sizes of all members ---- */

static void free_json(void *arg)
{
	json_decref(arg);
}

/* Sizes are doubles here, because Kubo reports 2^64 - 1 if there is no limit. */
static int write_stat(json_t *mine, const json_t *others, struct buf *out)
{
	const char *key;
	json_t *value;
	int r = 0;

	json_object_foreach (mine, key, value) {
		double n =
		    json_number_value(value) + json_number_value(json_object_get(others, key));

		if (r == 0)
			r = json_print(out, "%r%s:", out->len > 0 ? "," : "{", key);
		if (r == 0 && json_is_string(value))
			r = json_print(out, "%s", json_string_value(value));
		else if (r == 0)
			r = json_write_uint(out,
					    n < (double)KUBO_NO_LIMIT ? (uint64_t)n : UINT64_MAX);
	}
	return r < 0 ? r : buf_str(out, "}\n");
}

static void on_others(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	json_t *others =
	    json_loadb((const char *)peer_rq->answer.data, peer_rq->answer.len, 0, NULL);
	struct buf body = BUF_INIT(0);
	int r = status;

	if (status >= 0)
		r = others ? write_stat(rq->arg, others, &body) : -ENOMEM;
	json_decref(others);
	http_reply_result(rq, r, &body, &peer_rq->error);
}

static void on_stat(struct http_request *rq, int status, const struct proxy_answer *answer,
		    const struct err *e)
{
	json_t *mine = json_loadb((const char *)answer->body.data, answer->body.len,
				  JSON_DECODE_INT_AS_REAL, NULL);
	const char *message = json_string_value(json_object_get(mine, "Message"));

	rq->arg = mine;
	rq->free_arg = free_json;
	if (status < 0)
		http_fail(rq, 502, "%s", e->msg);
	else if (site_is_denial(answer))
		site_refuse_password(rq);
	else if (answer->code == 200 && json_is_object(mine))
		http_ask(rq, cluster_request_new(CLUSTER_REPO_STAT), on_others);
	else
		http_fail(rq, 500, "%s",
			  message ? message : "Kubo's response to repo/stat is not valid");
}

/* Kubo gets the command with the client's headers, and so checks the password itself. */
void proxy_repo_stat(struct http_request *rq)
{
	proxy_ask_kubo(rq, "POST", rq->text, on_stat, NULL);
}

/* ---- repo/gc ---- */

struct repo_lines {
	struct buf out;
	bool with_errors; /* reports errors as lines; otherwise the first one is the result */
	struct err first;
	int failed;
};

static void add_error(struct repo_lines *lines, const char *peer, const char *text)
{
	char line[512];

	if (!text || !*text)
		return;
	snprintf(line, sizeof(line), "%s: %s", peer, text);
	if (lines->first.code == 0)
		err_set(&lines->first, -EREMOTEIO, "%s", line);
	if (!lines->with_errors || lines->failed < 0)
		return;
	lines->failed = json_print(&lines->out, "{\"Error\":%s}\n", line);
}

static void add_keys(struct repo_lines *lines, const char *peer, json_t *keys)
{
	json_t *item;
	size_t i;

	json_array_foreach (keys, i, item) {
		const char *key = json_string_value(json_object_get(item, "key"));

		add_error(lines, peer, json_string_value(json_object_get(item, "error")));
		if (key && *key && lines->failed == 0)
			lines->failed = buf_printf(&lines->out, "{\"Key\":{\"/\":\"%s\"}}\n", key);
	}
}

static void on_collected(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct repo_lines lines = { .out = BUF_INIT(0), .with_errors = rq->arg };
	json_t *all, *peer;
	const char *id;

	if (status < 0) {
		http_fail_with(rq, status, &peer_rq->error);
		return;
	}
	all = json_loadb((const char *)peer_rq->answer.data, peer_rq->answer.len, 0, NULL);
	json_object_foreach (json_object_get(all, "peer_map"), id, peer) {
		add_keys(&lines, id, json_object_get(peer, "keys"));
		add_error(&lines, id, json_string_value(json_object_get(peer, "error")));
	}
	if (!all || lines.failed < 0)
		http_fail_with(rq, -ENOMEM, NULL);
	else if (lines.first.code && !lines.with_errors)
		http_fail_with(rq, -EIO, &lines.first);
	else
		http_reply_json(rq, 200, &lines.out);
	json_decref(all);
	buf_deinit(&lines.out);
}

static void collect(struct http_request *rq)
{
	bool with_errors;

	if (!proxy_bool_option(rq, "stream-errors", NULL, false, &with_errors))
		return;
	rq->arg = with_errors ? rq : NULL;
	http_ask(rq, cluster_request_new(CLUSTER_GC_ALL), on_collected);
}

void proxy_repo_gc(struct http_request *rq)
{
	site_check_password(rq, collect);
}
