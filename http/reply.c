/* Replies with one value, an error, or only a status. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "http/guard.h"
#include "http/headers.h"
#include "http/internal.h"
#include "util/json_write.h"

/* After the first request, libmicrohttpd fills the whole buffer of a connection (POOL_BYTES). While
 * there are more connections than this, each is closed after its response, to save memory. */
#define KEEP_ALIVE_MAX 128
#define SHORT_BYTES (1u << 20)

/* CORS: what pages of other sites may do here. Source: the Fetch standard; rs/cors 1.11.1. */

static void cors_allow(struct http_request *rq, const char *origin)
{
	const struct http_config *cfg = rq->server->config;
	/* With "*", browsers do not send saved passwords. */
	bool any = cfg->credentials.n > 0 && http_guard_lists(&cfg->cors_origins, "*", 1);

	http_header(rq, HTTP_ALLOW_ORIGIN, any ? "*" : origin);
	if (cfg->cors_credentials)
		http_header(rq, "Access-Control-Allow-Credentials", "true");
}

static void http_cors_add(struct http_request *rq)
{
	const struct http_config *cfg = rq->server->config;
	const char *origin = http_request_header(rq, "Origin");
	char exposed[1024] = "";
	size_t n = 0;

	if (http_is_for_page(rq)) {
		http_header(rq, "Cross-Origin-Resource-Policy", "same-origin");
		return;
	}
	if (!cfg->cors_origins.n || !rq->method || strcmp(rq->method, "OPTIONS") == 0)
		return;
	http_header(rq, "Vary", "Origin");
	if (!origin || !http_guard_origin(cfg, origin) ||
	    !http_guard_lists(&cfg->cors_methods, rq->method, strlen(rq->method)))
		return;
	cors_allow(rq, origin);
	for (size_t i = 0; i < cfg->cors_exposed.n && n < sizeof(exposed); i++)
		n += (size_t)snprintf(exposed + n, sizeof(exposed) - n, "%s%s", i ? ", " : "",
				      cfg->cors_exposed.v[i]);
	if (n > 0 && n < sizeof(exposed))
		http_header(rq, "Access-Control-Expose-Headers", exposed);
}

bool http_cors_preflight(struct http_request *rq)
{
	const struct http_config *cfg = rq->server->config;
	const char *method = http_request_header(rq, "Access-Control-Request-Method");
	const char *headers = http_request_header(rq, "Access-Control-Request-Headers");
	const char *origin = http_request_header(rq, "Origin");
	char age[24];

	if (strcmp(rq->method, "OPTIONS") != 0 || !method)
		return false;
	http_reply_empty(rq, 204);
	http_header(rq, "Vary",
		    "Origin, Access-Control-Request-Method, Access-Control-Request-Headers");
	if (!origin || http_is_for_page(rq) || !http_guard_origin(cfg, origin) ||
	    !http_guard_lists(&cfg->cors_methods, method, strlen(method)) ||
	    (headers && !http_guard_headers(cfg, headers)))
		return true;
	cors_allow(rq, origin);
	http_header(rq, "Access-Control-Allow-Methods", method);
	if (headers && *headers)
		http_header(rq, "Access-Control-Allow-Headers", headers);
	if (cfg->cors_max_age_ms > 0) {
		snprintf(age, sizeof(age), "%lld", (long long)(cfg->cors_max_age_ms / 1000));
		http_header(rq, "Access-Control-Max-Age", age);
	}
	return true;
}

void http_reply_with(struct http_request *rq, unsigned status, const char *type,
		     struct MHD_Response *response)
{
	const struct conf_map *configured = &rq->server->config->headers;
	const bool is_json = type && strcmp(type, "application/json") == 0;
	const char *name, *value;
	size_t at = 0;

	if (!response || rq->response || rq->sent) {
		if (response)
			MHD_destroy_response(response);
		return;
	}
	rq->response = response;
	rq->status = status;
	if (type)
		http_header(rq, "Content-Type", type);
	for (size_t i = 0; is_json && i < configured->n; i++)
		http_header(rq, configured->v[i].key, configured->v[i].value);
	if (is_json && http_is_for_page(rq))
		http_header(rq, "Cache-Control", "no-store");
	if (rq->listener->n_clients > KEEP_ALIVE_MAX)
		http_header(rq, "Connection", "close");
	while (headers_next(&rq->headers, &at, &name, &value))
		http_header(rq, name, value);
	http_cors_add(rq);
	http_resume(rq);
}

int http_header(struct http_request *rq, const char *name, const char *value)
{
	/* The setting "headers", and Kubo through the proxy, can also let all sites read. */
	if (strcasecmp(name, HTTP_ALLOW_ORIGIN) == 0 && rq->server->config->credentials.n == 0 &&
	    !http_guard_names_site(value))
		return -EINVAL;
	return rq->response && MHD_add_response_header(rq->response, name, value) == MHD_YES
		   ? 0
		   : -EINVAL;
}

void http_reply_raw(struct http_request *rq, unsigned status, const char *type, struct buf *body)
{
	size_t len = body->len;
	struct MHD_Response *response =
	    MHD_create_response_from_buffer(body->len, body->data, MHD_RESPMEM_MUST_FREE);

	if (response)
		*body = (struct buf){ .max = body->max };
	else
		buf_reset(body);
	rq->bytes = len;
	http_reply_with(rq, status, type, response);
}

void http_reply_json(struct http_request *rq, unsigned status, struct buf *body)
{
	http_reply_raw(rq, status, "application/json", body);
}

void http_reply_empty(struct http_request *rq, unsigned status)
{
	static char nothing[1];

	http_reply_with(rq, status, status == 204 ? "application/json" : NULL,
			MHD_create_response_from_buffer(0, nothing, MHD_RESPMEM_PERSISTENT));
}

/* Whether the client is still sending more than can be read and discarded. */
static bool is_sending(const struct http_request *rq)
{
	const char *length = http_request_header(rq, "Content-Length");

	return rq->taking && !rq->response && !rq->sent &&
	       !(length && strtoull(length, NULL, 10) <= SHORT_BYTES);
}

/* Only the web page gets the remedy, so other clients get the errors of ipfs-cluster-service. */
static int write_failure(const struct http_request *rq, unsigned status, const char *text,
			 const struct err *e, struct buf *out)
{
	static const char *const remedies[] = {
		[ERR_UNPACK] = "unpack",
		[ERR_SAVE_AS_UTF8] = "save_as_utf8",
		[ERR_CHOOSE_TEXT] = "choose_text",
		[ERR_CHOOSE_PINS] = "choose_pins",
		[ERR_ADD_PEERS] = "add_peers",
		[ERR_ALLOW_REMOVALS] = "allow_removals",
		[ERR_SET_PASSWORD] = "set_password",
	};
	int r;

	if (!e || e->remedy == ERR_NO_REMEDY || !http_request_head(rq).own_page)
		return rq->server->interface->write_error(out, status, text);
	r = json_print(out, "{\"code\":%u,\"message\":%s,\"remedy\":%s", status, text,
		       remedies[e->remedy]);
	return r < 0 ? r : buf_printf(out, ",\"amount\":%llu}\n", (unsigned long long)e->amount);
}

static void reply_failure(struct http_request *rq, unsigned status, const char *text,
			  const struct err *e)
{
	const struct http_interface *interface = rq->server->interface;
	const char *type = interface->error_type ? interface->error_type : "application/json";
	struct buf body = BUF_INIT(0);

	if (rq->live) { /* the status was sent already */
		http_stream_abort(rq, text);
		return;
	}
	if (write_failure(rq, status, text, e, &body) < 0)
		buf_reset(&body);
	if (is_sending(rq))
		http_refuse_rest(rq, status, type, &body);
	else
		http_reply_raw(rq, status, type, &body);
	buf_deinit(&body);
}

void http_fail(struct http_request *rq, unsigned status, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	reply_failure(rq, status, text, NULL);
}

void http_fail_as(struct http_request *rq, unsigned status, const struct err *e)
{
	const struct err copy = *e; /* @e can be the error of the stream, which an abort sets. */

	reply_failure(rq, status, copy.msg, &copy);
}

void http_fail_with(struct http_request *rq, int r, const struct err *e)
{
	if (e && e->code)
		http_fail_as(rq, e->cause == ERR_NOT_PINNED ? 404 : 500, e);
	else
		http_fail(rq, 500, "%s", strerror(-r));
}

void http_reply_result(struct http_request *rq, int r, struct buf *body, const struct err *e)
{
	if (r < 0)
		http_fail_with(rq, r, e);
	else
		http_reply_json(rq, 200, body);
	buf_deinit(body);
}

int http_write_json(struct buf *out, json_t *j)
{
	char *text = j ? json_dumps(j, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;
	int r = text ? buf_str(out, text) : -ENOMEM;

	free(text);
	json_decref(j);
	return r < 0 ? r : buf_byte(out, '\n');
}

void http_reply_value(struct http_request *rq, json_t *j)
{
	struct buf body = BUF_INIT(0);

	http_reply_result(rq, http_write_json(&body, j), &body, NULL);
}

void http_get_health(struct http_request *rq)
{
	http_reply_empty(rq, 204);
}

void http_post_token(struct http_request *rq)
{
	const struct conf_map *users = &rq->server->config->credentials;
	struct buf token = BUF_INIT(0);

	for (size_t i = 0; i < users->n; i++)
		if (strcmp(users->v[i].key, rq->user) == 0)
			http_token_make(rq->user, users->v[i].value, &token);
	if (token.len > 0)
		http_reply_value(rq, json_pack("{s:s%}", "token", token.data, token.len));
	else
		http_fail(rq, 401, "unauthorized");
	buf_deinit(&token);
}
