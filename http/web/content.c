/*
 * The content of pins on the web page, from this peer's Kubo, which gets it from other peers if it
 * is only there. Files are shown by the browser, and folders listed, or downloaded as archives.
 *
 * Anybody can have written the content. So the browser gets it in a sandbox: without scripts, and
 * without the rights of this page. Nor does the page itself get scripts from there.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "http/headers.h"
#include "http/internal.h"
#include "http/web/modes.h"
#include "http/web/web.h"
#include "ipfs/kubo_add.h"
#include "store/pinset.h"
#include "types/cid_text.h"
#include "util/base_enc.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/program.h"
#include "util/utf8.h"

#define START_BYTES "1024" /* determine the type */
/* Browsers have few connections to a host: a page with many sizes must not wait for all of them. */
#define STAT_MS 5000

struct content {
	struct http_request *rq; /* NULL: it has ended */
	struct kubo *kubo;       /* a client for this request only */
	struct http_req *call;
	struct modes *modes; /* NULL: they do not restrict the user */
	struct cid cid;
	uint64_t first;   /* byte of the file that is sent */
	struct buf bytes; /* received, but not sent yet */
	kubo_size_done found;
	bool folder, lists, ended;
	struct err error;
};

static void content_free(void *arg)
{
	struct content *x = arg;

	modes_free(x->modes);
	buf_deinit(&x->bytes);
	free(x);
}

static void detach(void *arg)
{
	struct content *x = arg;

	x->rq = NULL;
	modes_cancel(x->modes);
	kubo_close(x->kubo, content_free, x); /* cancels the running call */
}

/* Whoever may not change pins sees only the content of pins. */
static bool may_see(struct http_request *rq, const struct cid *cid)
{
	struct store_txn *t;
	struct pin_row row;
	int r = store_read(cluster_store(rq->cluster), &t);

	if (r == 0) {
		r = pinset_find(t, cid, &row);
		store_read_end(t);
	}
	if (r < 0 && r != -ENOENT)
		http_fail_with(rq, r, NULL);
	return r == 0 || (r == -ENOENT && http_permit(rq, RIGHT_WRITE));
}

/* False: Kubo does not have the content, and an error was replied. */
static bool exists(struct content *x, int status, const struct err *e)
{
	if (!x->rq || status == 0)
		return x->rq;
	if (status == -EACCES && x->modes)
		http_fail(
		    x->rq, 403,
		    "The permissions of this content, or of a file in it, do not let you read "
		    "it. Its owner can change them with chmod in files/.");
	else if (status == -ENOENT)
		http_fail(x->rq, 404, "This peer does not have the content (yet).");
	else if (status == -EREMOTEIO && strstr(e->msg, "deadline"))
		http_fail(x->rq, 404, "No peer has sent the content in time.");
	else if (status == -EREMOTEIO)
		http_fail(x->rq, 404, "The content is neither a file nor a folder.");
	else if (status == -ETIMEDOUT) /* of a slow folder, or of Kubo itself */
		http_fail(x->rq, 502, "Kubo has not found the content in time. Try again later.");
	else
		http_fail(x->rq, 502,
			  "Kubo does not answer. This IPFS node stores the content; %s "
			  "starts or installs it on the computer of the peer.",
			  program_kubo_command());
	return false;
}

static void on_resolved(void *arg, int status, const struct cid *cid, const struct err *e)
{
	struct content *x = arg;
	int r;

	if (!exists(x, status, e))
		return;
	cid_copy(&x->cid, cid);
	r = kubo_size(x->kubo, &x->cid, x->found, x, NULL);
	if (r < 0)
		http_fail_with(x->rq, r, NULL);
}

/* Kubo would follow ".." to content that the user may not see. */
static bool leads_up(const char *path)
{
	for (const char *p = path; (p = strstr(p, "..")); p++)
		if ((p == path || p[-1] == '/') && (p[2] == '/' || p[2] == '\0'))
			return true;
	return false;
}

/* Finds a file in the folder. */
static int resolve(struct content *x, const char *path)
{
	struct buf full = BUF_INIT(0);
	int r = buf_printf(&full, "/ipfs/%s/%s/", cid_text(&x->cid).s, path);

	if (r == 0)
		r = buf_terminate(&full);
	if (r == 0)
		r = kubo_resolve(x->kubo, (const char *)full.data, on_resolved, x, NULL);
	buf_deinit(&full);
	return r;
}

/* Finds the content, if the user may read it. */
static int find(struct content *x, const char *path, enum modes_need need)
{
	if (leads_up(path))
		return -EINVAL;
	if (http_has_modes(x->rq)) {
		x->modes = modes_check(x->rq, x->kubo, &x->cid, path, need, on_resolved, x);
		return x->modes ? 0 : -ENOMEM;
	}
	return *path ? resolve(x, path) : kubo_size(x->kubo, &x->cid, x->found, x, NULL);
}

static void begin(struct http_request *rq, enum modes_need need, kubo_size_done done)
{
	const struct cluster_options *opt = cluster_options(rq->cluster);
	const char *dest = http_request_header(rq, "Sec-Fetch-Dest");
	const char *path = http_query_given(&rq->query, "path", "");
	struct kubo_config cfg = *opt->kubo_config;
	struct content *x;
	struct err e = { 0 };
	int r;

	if (dest && strcmp(dest, "script") == 0) {
		http_fail(rq, 403, "The content of pins is no part of this page.");
		return;
	}
	if (opt->offline) {
		http_fail(rq, 404, "This peer runs without Kubo, which has the content.");
		return;
	}
	cfg.ipfs_request_timeout_ms = STAT_MS;
	x = calloc(1, sizeof(*x));
	r = x ? cid_text_parse(rq->vars[0], strlen(rq->vars[0]), &x->cid, &e) : -ENOMEM;
	if (r == 0)
		r = kubo_new(&rq->front->loop, &cfg, &x->kubo, &e);
	if (r < 0) {
		free(x);
		http_fail(rq, 400, "%s", e.code ? e.msg : strerror(-r));
		return;
	}
	x->rq = rq;
	rq->arg = x;
	rq->free_arg = detach;
	if (!may_see(rq, &x->cid))
		return;
	x->found = done;
	r = find(x, path, need);
	if (r < 0)
		http_fail_with(rq, r, NULL);
}

/* ---- info ---- */

static void on_info(void *arg, int status, uint64_t size, bool folder, const struct err *e)
{
	struct content *x = arg;

	if (!exists(x, status, e))
		return;
	http_reply_value(x->rq, json_pack("{sI,sb}", "size", (json_int_t)size, "folder", folder));
}

void web_get_content_info(struct http_request *rq)
{
	begin(rq, MODES_SIZE, on_info);
}

/* ---- the content itself ---- */

/* Browsers recognise images and PDF by themselves, but not the encoding of a text; and for films
 * and sounds they ask for parts, which do not show the type. */
static const char *media_type(const char *p, size_t n)
{
	static const struct {
		size_t at;
		const char *text, *type;
	} starts[] = {
		{ 4, "ftyphei", "" },       { 4, "ftypmif", "" },
		{ 4, "ftypavi", "" },       { 4, "ftypM4A", "audio/mp4" },
		{ 4, "ftyp", "video/mp4" }, { 0, "\x1a\x45\xdf\xa3", "video/webm" },
		{ 0, "ID3", "audio/mpeg" },
	};

	for (size_t i = 0; i < ARRAY_LEN(starts); i++)
		if (n > starts[i].at + strlen(starts[i].text) &&
		    memcmp(p + starts[i].at, starts[i].text, strlen(starts[i].text)) == 0)
			return starts[i].type;
	return "";
}

static const char *type_of(const struct buf *start)
{
	size_t n = start->len, valid = utf8_span(start->data, n);
	const char *p = (const char *)start->data;

	if ((n > 0 && memchr(p, 0, n)) ||
	    (valid < n && !utf8_is_start(start->data + valid, n - valid)))
		return media_type(p, n);
	while (n > 0 && strchr(" \t\r\n", *p))
		p++, n--;
	if (n > 14 &&
	    (strncasecmp(p, "<!doctype html", 14) == 0 || strncasecmp(p, "<html", 5) == 0))
		return "text/html; charset=utf-8";
	return n > 0 && *p == '<' && memmem(p, n, "<svg", 4) ? "image/svg+xml"
							     : "text/plain; charset=utf-8";
}

static int next_bytes(struct http_request *rq, struct buf *out, struct err *e)
{
	struct content *x = rq->arg;
	int r = buf_append(out, x->bytes.data, x->bytes.len);

	buf_reset(&x->bytes);
	if (!x->ended)
		http_continue(x->call);
	*e = x->error;
	return r < 0 ? r : x->ended ? x->error.code : -EAGAIN;
}

static int on_content(void *arg, int code, const void *p, size_t n, struct err *e)
{
	struct content *x = arg;
	int r;

	if (code != 200)
		return 0;
	if (x->bytes.len >= HTTP_PAGE_BYTES)
		return -EAGAIN;
	r = buf_append(&x->bytes, p, n);
	if (r == 0 && x->rq && x->rq->stream_type)
		http_stream_ready(x->rq);
	return r;
}

/* Notes why the answer is not complete. */
static int check_answer(struct content *x, int status, const struct http_answer *a,
			const struct err *e)
{
	if (status < 0)
		x->error = *e;
	else if (a->code != 200 || a->stream_error)
		err_set(&x->error, -EIO, "This peer does not have all of the content (yet).");
	return x->error.code;
}

static void on_content_done(void *arg, int status, const struct http_answer *a, const struct err *e)
{
	struct content *x = arg;

	if (!x->rq)
		return;
	x->ended = true;
	check_answer(x, status, a, e);
	http_stream_ready(x->rq);
}

static int call_kubo(struct content *x, const char *command, const struct http_ops *ops)
{
	static const struct http_forward request = { .method = "POST" };
	static const struct http_limits none;
	char target[CID_TEXT_MAX + 128];

	snprintf(target, sizeof(target), "/api/v0/%s&arg=/ipfs/%s", command, cid_text(&x->cid).s);
	return kubo_forward(x->kubo, target, &request, &none, ops, x, &x->call);
}

static void reply(struct content *x, const char *type)
{
	static const struct http_ops ops = { .body = on_content, .done = on_content_done };
	char command[96] = "get?archive=true";
	int r;

	if (x->lists)
		snprintf(command, sizeof(command), "ls?size=true");
	else if (!x->folder)
		snprintf(command, sizeof(command), "cat?offset=%" PRIu64 "&length=%" PRIu64,
			 x->first, x->rq->stream_length);
	x->rq->stream_type = type;
	r = call_kubo(x, command, &ops);
	if (r < 0)
		http_fail_with(x->rq, r, NULL);
	else
		http_reply_stream(x->rq, next_bytes, true);
}

static void on_start(void *arg, int status, const struct http_answer *a, const struct err *e)
{
	struct content *x = arg;
	const char *type;

	if (!x->rq)
		return;
	if (check_answer(x, status, a, e) < 0) {
		http_fail_with(x->rq, x->error.code, &x->error);
		return;
	}
	type = type_of(&x->bytes);
	buf_reset(&x->bytes);
	reply(x, type);
}

/* The name under which the browser saves the content. */
static int add_name(struct content *x)
{
	const char *name = http_query_given(&x->rq->query, "name", cid_text(&x->cid).s);
	struct buf value = BUF_INIT(0);
	int r = percent_encode(&value, name, strlen(name), "");

	if (r == 0)
		r = buf_printf(&x->rq->headers,
			       "Content-Disposition%c%s; filename*=UTF-8''%.*s%s%c", 0,
			       x->folder ? "attachment" : "inline", (int)value.len,
			       (const char *)value.data, x->folder ? ".tar" : "", 0);
	buf_deinit(&value);
	return r;
}

/* Reads the header Range: "bytes=FIRST-LAST", "bytes=FIRST-" or "bytes=-LENGTH". Others are
 * ignored, as in RFC 9110. Players need parts to seek, and those of iPhones to play at all.
 * Returns 1 after a reply. */
static int choose_part(struct content *x, uint64_t size)
{
	const char *range = http_request_header(x->rq, "Range");
	uint64_t last = size - 1, n;
	char value[80], *end;

	x->rq->stream_length = size;
	headers_add(&x->rq->headers, "Accept-Ranges", "bytes");
	if (!range || size == 0 || strncmp(range, "bytes=", 6) != 0 ||
	    range[6 + strspn(range + 6, "0123456789-")])
		return 0;
	range += 6;
	n = strtoull(range + (*range == '-'), &end, 10);
	x->first = *range != '-' ? n : n < size ? size - n : 0;
	if (*range != '-' && *end && end[1])
		last = strtoull(end + 1, NULL, 10);
	last = last < size ? last : size - 1;
	if (x->first > last) {
		snprintf(value, sizeof(value), "bytes */%" PRIu64, size);
		headers_add(&x->rq->headers, "Content-Range", value);
		http_fail(x->rq, 416, "The file has only %" PRIu64 " bytes.", size);
		return 1;
	}
	x->rq->stream_length = last + 1 - x->first;
	x->rq->stream_status = 206;
	snprintf(value, sizeof(value), "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, x->first, last,
		 size);
	return headers_add(&x->rq->headers, "Content-Range", value);
}

static void on_found(void *arg, int status, uint64_t size, bool folder, const struct err *e)
{
	static const struct http_ops start = { .body = on_content, .done = on_start };
	struct content *x = arg;
	int r;

	if (!exists(x, status, e))
		return;
	x->folder = folder;
	x->lists = folder && http_query_get(&x->rq->query, "list");
	r = add_name(x);
	if (r == 0)
		r = headers_add(&x->rq->headers, "Content-Security-Policy",
				"sandbox; default-src 'none'; style-src 'unsafe-inline'; "
				"img-src data:; media-src 'self'");
	if (r == 0)
		r = headers_add(&x->rq->headers, "Cross-Origin-Resource-Policy", "same-origin");
	if (r == 0 && !folder)
		r = choose_part(x, size);
	if (r == 0 && folder)
		reply(x, x->lists ? "application/json" : "application/x-tar");
	else if (r == 0)
		r = call_kubo(x, "cat?length=" START_BYTES, &start);
	if (r < 0)
		http_fail_with(x->rq, r, NULL);
}

void web_get_content(struct http_request *rq)
{
	begin(rq, http_query_get(&rq->query, "list") ? MODES_READ : MODES_TREE, on_found);
}
