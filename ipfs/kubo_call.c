#include "ipfs/kubo_call.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_fault.h"
#include "util/base_enc.h"
#include "util/quote.h"

#define PATH_SHOWN 200 /* bytes of a path in error texts */

void *kubo_call_new(struct kubo *kubo, size_t size, const struct kubo_call_ops *ops,
		    const char *path, void *arg)
{
	struct kubo_call *call = calloc(1, size);

	if (!call)
		return NULL;
	call->kubo = kubo;
	call->ops = ops;
	buf_init(&call->path, KUBO_PATH_MAX);
	buf_init(&call->error_body, KUBO_ERROR_MAX);
	stream_init(&call->stream, ops->value_max ? ops->value_max : KUBO_LINE_MAX);
	call->arg = arg;
	kubo_call_path_raw(call, path);
	return call;
}

static void kubo_call_free(struct kubo_call *call)
{
	kubo_wait_end(&call->wait);
	buf_deinit(&call->path);
	buf_deinit(&call->error_body);
	stream_deinit(&call->stream);
	free(call);
}

void kubo_call_path_raw(struct kubo_call *call, const char *text)
{
	if (buf_str(&call->path, text) < 0)
		call->path_broken = true;
}

void kubo_call_path_text(struct kubo_call *call, const char *text)
{
	if (percent_encode(&call->path, text, strlen(text), "~") < 0)
		call->path_broken = true;
}

void kubo_call_path_cid(struct kubo_call *call, const struct cid *cid)
{
	char text[CID_TEXT_MAX + 1];

	cid_format(cid, text);
	kubo_call_path_text(call, text);
}

void kubo_call_await_others(struct kubo_call *call)
{
	kubo_wait_begin(&call->wait, call->kubo->cfg.waits);
}

/* Recognises {"Message":...,"Code":...,"Type":"error"}, which Kubo may also send after a response
 * has begun successfully. */
static bool read_error_value(struct kubo_call *call, json_t *value)
{
	const char *type = json_string_value(json_object_get(value, "Type"));
	const char *message = json_string_value(json_object_get(value, "Message"));

	if (!type || !message || strcmp(type, "error") != 0)
		return false;
	err_set(&call->error, -EREMOTEIO, "%s", message);
	return true;
}

static int on_value(void *arg, json_t *value, struct err *e)
{
	struct kubo_call *call = arg;
	int r;

	if (call->error.code || read_error_value(call, value))
		return 0;
	r = call->ops->value(call, value, e);
	if (r < 0)
		return r;
	/* Values after an error are not reported. */
	return http_is_over(call->req) ? -ECANCELED : 0;
}

static int on_body(void *arg, int code, const void *data, size_t n, struct err *e)
{
	struct kubo_call *call = arg;
	int r;

	if (code == 200 && call->ops->bytes)
		return call->ops->bytes(call, data, n, e);
	if (code == 200)
		return stream_feed(&call->stream, data, n, on_value, call, e);
	r = buf_append(&call->error_body, data, n);
	if (r < 0)
		return err_set(e, r, "IPFS error (%.*s). Code: %d. The response is too long",
			       PATH_SHOWN, (const char *)call->path.data, code);
	return 0;
}

/* The error text of a response without status 200: Kubo's message, or else the body itself ("404
 * page not found"). */
static void read_error_body(struct kubo_call *call, int code)
{
	json_t *value =
	    json_loadb((const char *)call->error_body.data, call->error_body.len, 0, NULL);
	bool parsed = value && read_error_value(call, value);
	size_t n = call->error_body.len;
	char text[257];

	json_decref(value);
	call->is_refused = !parsed || code != 500;
	if (parsed)
		return;
	while (n > 0 && isspace(call->error_body.data[n - 1]))
		n--;
	quote_line(call->error_body.data, n, text, sizeof(text));
	err_set(&call->error, -EREMOTEIO, "%s", text);
}

static bool says_missing(const struct kubo_call *call)
{
	return strstr(call->error.msg, "not found locally") ||
	       strstr(call->error.msg, "is not pinned") ||
	       strstr(call->error.msg, "not pinned or pinned indirectly");
}

/* Recognises the errors that Kubo returns for any CID while it stops, and that a proxy returns when
 * Kubo is unavailable. These errors say nothing about the content. */
static bool is_unavailable(const struct kubo_call *call, int code)
{
	return code == 502 || code == 503 || code == 504 ||
	       strcmp(call->error.msg, "context canceled") == 0 ||
	       strstr(call->error.msg, "promise channel was closed") ||
	       strstr(call->error.msg, "pinner closed");
}

/* Converts a complete response to the result of the call. */
static int read_result(struct kubo_call *call, const struct http_answer *answer, struct err *e)
{
	int r;

	if (answer->code != 200)
		read_error_body(call, answer->code);
	else if (answer->stream_error)
		err_set(&call->error, -EREMOTEIO, "%s", answer->stream_error);
	if (call->error.code) {
		kubo_fault_note((const char *)call->path.data, call->error.msg);
		if (says_missing(call))
			r = -ENOENT;
		else if (is_unavailable(call, answer->code))
			r = -ECONNABORTED;
		else
			r = -EREMOTEIO;
		err_set(e, r, "IPFS error (%.*s). Code: %d. Message: ", PATH_SHOWN,
			(const char *)call->path.data, answer->code);
		e->quoted_at = (unsigned)strlen(e->msg);
		snprintf(e->msg + e->quoted_at, sizeof(e->msg) - e->quoted_at, "%.256s%s",
			 call->error.msg,
			 strstr(call->error.msg, "API.Authorizations")
			     ? " Set ipfs_connector.ipfshttp.auth_secret."
			     : "");
		return r;
	}
	r = stream_end(&call->stream, e);
	if (r < 0)
		return r;
	if (!call->ops->stream && !call->answered)
		return err_set(e, -EBADMSG, "unexpected EOF");
	kubo_fault_note_success((const char *)call->path.data);
	return 0;
}

static void kubo_call_on_done(void *arg, int status, const struct http_answer *answer,
			      const struct err *e)
{
	struct kubo_call *call = arg;
	struct err why = { 0 };

	if (status == 0)
		status = read_result(call, answer, &why);
	else
		why = *e;
	if (call->ops->done)
		call->ops->done(call, status, status < 0 ? &why : NULL);
	else
		call->done(call->arg, status, status < 0 ? &why : NULL);
	kubo_call_free(call);
}

static const struct http_ops call_http_ops = { .body = on_body, .done = kubo_call_on_done };

void kubo_counts(const struct kubo *kubo, struct kubo_counts *ret)
{
	*ret = (struct kubo_counts){
		.pins_asked = atomic_load(&kubo->counts[KUBO_PINS_ASKED]),
		.pins_failed = atomic_load(&kubo->counts[KUBO_PINS_FAILED]),
		.blocks_asked = atomic_load(&kubo->counts[KUBO_BLOCKS_ASKED]),
		.blocks_failed = atomic_load(&kubo->counts[KUBO_BLOCKS_FAILED]),
		.blocks_put = atomic_load(&kubo->counts[KUBO_BLOCKS_PUT]),
		.block_bytes = atomic_load(&kubo->counts[KUBO_BLOCK_BYTES]),
	};
}

static ssize_t on_read(void *arg, void *to, size_t n)
{
	struct kubo_call *call = arg;

	return call->ops->read(call, to, n);
}

static int kubo_call_upload(struct kubo_call *call, const char *url,
			    const struct http_limits *limits)
{
	char type[HTTP_TYPE_MAX + 16];
	const char *const headers[] = { type, NULL };
	const struct http_forward forward = {
		.method = "POST", .headers = headers, .length = -1, .read = on_read
	};

	if (strlen(call->upload_type) >= HTTP_TYPE_MAX)
		return -EINVAL;
	snprintf(type, sizeof(type), "Content-Type: %s", call->upload_type);
	return http_forward(call->kubo->http, url, &forward, limits, &call_http_ops, call,
			    &call->req);
}

int kubo_call_start(struct kubo_call *call, int64_t total_ms, int64_t idle_ms,
		    struct kubo_call **ret_call)
{
	const struct http_limits limits = {
		.total_ms = total_ms,
		.idle_ms = idle_ms,
		.body_max = call->ops->stream ? 0 : call->stream.value.max,
	};
	struct buf url = BUF_INIT(0);
	int r = call->path_broken ? -ENOMEM : buf_terminate(&call->path);

	if (r < 0)
		goto out;
	r = buf_printf(&url, "%s%s", call->kubo->base, (const char *)call->path.data);
	if (r < 0)
		goto out;
	r = buf_terminate(&url);
	if (r < 0)
		goto out;
	if (call->ops->read)
		r = kubo_call_upload(call, (const char *)url.data, &limits);
	else
		r = http_post(call->kubo->http, (const char *)url.data,
			      call->file.p ? &call->file : NULL, &limits, &call_http_ops, call,
			      &call->req);
out:
	buf_deinit(&url);
	if (r < 0) {
		kubo_call_free(call);
		return r;
	}
	kubo_count(call->kubo, KUBO_CALLS, 1);
	if (ret_call)
		*ret_call = call;
	return 0;
}
