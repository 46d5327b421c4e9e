#include "ipfs/kubo_call.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/base_enc.h"
#include "util/quote.h"

#define PATH_SHOWN 200 /* bytes of a path in error texts */

void *kubo_call_new(struct kubo *k, size_t size, const struct kubo_call_ops *ops, const char *path,
		    void *arg)
{
	struct kubo_call *c = calloc(1, size);

	if (!c)
		return NULL;
	c->k = k;
	c->ops = ops;
	buf_init(&c->path, KUBO_PATH_MAX);
	buf_init(&c->error_body, KUBO_ERROR_MAX);
	stream_init(&c->stream, ops->value_max ? ops->value_max : KUBO_LINE_MAX);
	c->arg = arg;
	kubo_call_path_raw(c, path);
	return c;
}

static void kubo_call_free(struct kubo_call *c)
{
	buf_deinit(&c->path);
	buf_deinit(&c->error_body);
	stream_deinit(&c->stream);
	free(c);
}

void kubo_call_path_raw(struct kubo_call *c, const char *text)
{
	if (buf_str(&c->path, text) < 0)
		c->path_broken = true;
}

void kubo_call_path_text(struct kubo_call *c, const char *text)
{
	if (percent_encode(&c->path, text, strlen(text), "~") < 0)
		c->path_broken = true;
}

void kubo_call_path_cid(struct kubo_call *c, const struct cid *cid)
{
	char text[CID_TEXT_MAX + 1];

	cid_format(cid, text);
	kubo_call_path_text(c, text);
}

/* {"Message":...,"Code":...,"Type":"error"}, which may also follow a successful beginning of a
 * response. */
static bool read_error_value(struct kubo_call *c, json_t *v)
{
	const char *type = json_string_value(json_object_get(v, "Type"));
	const char *message = json_string_value(json_object_get(v, "Message"));

	if (!type || !message || strcmp(type, "error") != 0)
		return false;
	err_set(&c->error, -EREMOTEIO, "%s", message);
	return true;
}

static int on_value(void *arg, json_t *v, struct err *e)
{
	struct kubo_call *c = arg;
	int r;

	if (c->error.code || read_error_value(c, v))
		return 0;
	r = c->ops->value(c, v, e);
	if (r < 0)
		return r;
	return http_is_over(c->req) ? -ECANCELED : 0; /* values after an error are not reported */
}

static int on_body(void *arg, int code, const void *p, size_t n, struct err *e)
{
	struct kubo_call *c = arg;
	int r;

	if (code == 200 && c->ops->bytes)
		return c->ops->bytes(c, p, n, e);
	if (code == 200)
		return stream_feed(&c->stream, p, n, on_value, c, e);
	r = buf_append(&c->error_body, p, n);
	if (r < 0)
		return err_set(e, r, "IPFS error (%.*s). Code: %d. The response is too long",
			       PATH_SHOWN, (const char *)c->path.data, code);
	return 0;
}

/* The error text of a response without status 200: Kubo's message, or else the body itself ("404
 * page not found"). */
static void read_error_body(struct kubo_call *c)
{
	json_t *v = json_loadb((const char *)c->error_body.data, c->error_body.len, 0, NULL);
	bool parsed = v && read_error_value(c, v);
	size_t n = c->error_body.len;
	char text[257];

	json_decref(v);
	if (parsed)
		return;
	while (n > 0 && isspace(c->error_body.data[n - 1]))
		n--;
	quote_line(c->error_body.data, n, text, sizeof(text));
	err_set(&c->error, -EREMOTEIO, "%s", text);
}

static bool says_missing(const struct kubo_call *c)
{
	return strstr(c->error.msg, "not found locally") || strstr(c->error.msg, "is not pinned") ||
	       strstr(c->error.msg, "not pinned or pinned indirectly");
}

/* Kubo returns these for any CID while it stops, and a proxy returns them when Kubo is unavailable.
 * They say nothing about the content. */
static bool is_unavailable(const struct kubo_call *c, int code)
{
	return code == 502 || code == 503 || code == 504 ||
	       strcmp(c->error.msg, "context canceled") == 0 ||
	       strstr(c->error.msg, "promise channel was closed") ||
	       strstr(c->error.msg, "pinner closed");
}

/* Converts a complete response to the result of the call. */
static int read_result(struct kubo_call *call, const struct http_answer *answer, struct err *e)
{
	int r;

	if (answer->code != 200)
		read_error_body(call);
	else if (answer->stream_error)
		err_set(&call->error, -EREMOTEIO, "%s", answer->stream_error);
	if (call->error.code) {
		if (says_missing(call))
			r = -ENOENT;
		else if (is_unavailable(call, answer->code))
			r = -ECONNABORTED;
		else
			r = -EREMOTEIO;
		return err_set(e, r, "IPFS error (%.*s). Code: %d. Message: %.*s%s", PATH_SHOWN,
			       (const char *)call->path.data, answer->code, 256, call->error.msg,
			       strstr(call->error.msg, "API.Authorizations")
				   ? " Set ipfs_connector.ipfshttp.auth_secret."
				   : "");
	}
	r = stream_end(&call->stream, e);
	if (r < 0)
		return r;
	if (!call->ops->stream && !call->answered)
		return err_set(e, -EBADMSG, "unexpected EOF");
	return 0;
}

static void kubo_call_on_done(void *arg, int status, const struct http_answer *a,
			      const struct err *e)
{
	struct kubo_call *c = arg;
	struct err why = { 0 };

	if (status == 0)
		status = read_result(c, a, &why);
	else
		why = *e;
	if (c->ops->done)
		c->ops->done(c, status, status < 0 ? &why : NULL);
	else
		c->done(c->arg, status, status < 0 ? &why : NULL);
	kubo_call_free(c);
}

static const struct http_ops call_http_ops = { .body = on_body, .done = kubo_call_on_done };

void kubo_counts(const struct kubo *k, struct kubo_counts *ret)
{
	*ret = (struct kubo_counts){
		.pins_asked = atomic_load(&k->counts[KUBO_PINS_ASKED]),
		.pins_failed = atomic_load(&k->counts[KUBO_PINS_FAILED]),
		.blocks_asked = atomic_load(&k->counts[KUBO_BLOCKS_ASKED]),
		.blocks_failed = atomic_load(&k->counts[KUBO_BLOCKS_FAILED]),
		.blocks_put = atomic_load(&k->counts[KUBO_BLOCKS_PUT]),
		.block_bytes = atomic_load(&k->counts[KUBO_BLOCK_BYTES]),
	};
}

static ssize_t on_read(void *arg, void *to, size_t n)
{
	struct kubo_call *c = arg;

	return c->ops->read(c, to, n);
}

static int kubo_call_upload(struct kubo_call *c, const char *url, const struct http_limits *limits)
{
	char type[HTTP_TYPE_MAX + 16];
	const char *const headers[] = { type, NULL };
	const struct http_forward f = {
		.method = "POST", .headers = headers, .length = -1, .read = on_read
	};

	if (strlen(c->upload_type) >= HTTP_TYPE_MAX)
		return -EINVAL;
	snprintf(type, sizeof(type), "Content-Type: %s", c->upload_type);
	return http_forward(c->k->http, url, &f, limits, &call_http_ops, c, &c->req);
}

int kubo_call_start(struct kubo_call *c, int64_t total_ms, int64_t idle_ms,
		    struct kubo_call **ret_call)
{
	const struct http_limits limits = {
		.total_ms = total_ms,
		.idle_ms = idle_ms,
		.body_max = c->ops->stream ? 0 : c->stream.value.max,
	};
	struct buf url = BUF_INIT(0);
	int r = c->path_broken ? -ENOMEM : buf_terminate(&c->path);

	if (r < 0)
		goto out;
	r = buf_printf(&url, "%s%s", c->k->base, (const char *)c->path.data);
	if (r < 0)
		goto out;
	r = buf_terminate(&url);
	if (r < 0)
		goto out;
	if (c->ops->read)
		r = kubo_call_upload(c, (const char *)url.data, &limits);
	else
		r = http_post(c->k->http, (const char *)url.data, c->file.p ? &c->file : NULL,
			      &limits, &call_http_ops, c, &c->req);
out:
	buf_deinit(&url);
	if (r < 0) {
		kubo_call_free(c);
		return r;
	}
	kubo_count(c->k, KUBO_CALLS, 1);
	if (ret_call)
		*ret_call = c;
	return 0;
}
