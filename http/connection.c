/* The callbacks of libmicrohttpd: they create the requests and pass them to the routes. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/rights.h"
#include "http/guard.h"
#include "http/internal.h"
#include "http/web/web.h"
#include "types/cid_text.h"
#include "types/pin.h"
#include "util/pace.h"

void *http_on_target(void *cls, const char *target, struct MHD_Connection *connection)
{
	struct http_listener *listener = cls;
	struct http_server *server = listener->server;
	struct http_request *rq = calloc(1, sizeof(*rq));

	if (!rq)
		return NULL;
	rq->text = http_uri_clean(target, server->interface->otherwise);
	if (!rq->text) {
		free(rq);
		return NULL;
	}
	rq->listener = listener;
	rq->server = server;
	rq->front = server->front;
	rq->cluster = server->front->opt.cluster;
	rq->connection = connection;
	rq->user = "";
	rq->uid = CLUSTER_NO_UID;
	list_init(&rq->turn);
	list_add_tail(&server->requests, &rq->link);
	return rq;
}

void http_on_completed(void *cls, struct MHD_Connection *connection, void **con_cls,
		       enum MHD_RequestTerminationCode why)
{
	struct http_request *rq = *con_cls;

	*con_cls = NULL;
	if (!rq)
		return;
	http_ask_forget(rq->asked);
	http_groups_detach(rq);
	list_del(&rq->turn); /* cancels http_next_turn */
	http_access_log(rq);
	http_client_enter_phase(rq, HTTP_PHASE_HEAD);
	list_del(&rq->link);
	if (rq->response)
		MHD_destroy_response(rq->response);
	http_live_free(rq->live);
	if (rq->free_arg)
		rq->free_arg(rq->arg);
	http_query_clear(&rq->query);
	buf_deinit(&rq->page);
	buf_deinit(&rq->headers);
	buf_deinit(&rq->trailer);
	buf_deinit(&rq->body);
	free(rq->path);
	free(rq->storage);
	free(rq->text);
	free(rq);
}

/* ---- routing ---- */

static int connection_parse(struct http_request *rq)
{
	int r = http_uri_path(rq->text, &rq->path);

	if (r == 0)
		r = http_query_parse(http_uri_query(rq->text), &rq->query);
	if (r == 0)
		rq->storage = malloc(strlen(rq->path) + HTTP_VARS_MAX + 1);
	return r == 0 && !rq->storage ? -ENOMEM : r;
}

void *http_arg_new(struct http_request *rq, size_t size, void (*free_arg)(void *arg))
{
	void *arg = calloc(1, size);

	if (!arg) {
		http_fail_with(rq, -ENOMEM, NULL);
		return NULL;
	}
	rq->arg = arg;
	rq->free_arg = free_arg;
	return arg;
}

bool http_parse_cid(struct http_request *rq, const char *what, struct cid *ret)
{
	struct err e = { 0 };

	if (cid_text_parse(rq->vars[0], strlen(rq->vars[0]), ret, &e) == 0)
		return true;
	http_fail(rq, 400, "error decoding %s: %s", what, e.msg);
	return false;
}

const char *http_request_header(const struct http_request *rq, const char *name)
{
	return MHD_lookup_connection_value(rq->connection, MHD_HEADER_KIND, name);
}

bool http_is_for_page(const struct http_request *rq)
{
	return rq->path && strncmp(rq->path, "/web/", strlen("/web/")) == 0;
}

struct http_head http_request_head(const struct http_request *rq)
{
	return (struct http_head){
		.method = rq->method,
		.target = rq->text,
		.host = http_request_header(rq, "Host"),
		.origin = http_request_header(rq, "Origin"),
		.authorization = http_request_header(rq, "Authorization"),
		.fetch_site = http_request_header(rq, "Sec-Fetch-Site"),
		.fetch_mode = http_request_header(rq, "Sec-Fetch-Mode"),
		.agent = http_request_header(rq, "User-Agent"),
		.language = http_request_header(rq, "Accept-Language"),
		.own_page = http_request_header(rq, "X-Pinfs-Page"),
		.for_page = http_is_for_page(rq),
		.distrusts_local_names = rq->front->opt.owner_only && rq->uid != CLUSTER_NO_UID,
	};
}

static void refuse_user(struct http_request *rq, enum http_auth why)
{
#define REALM " realm=\"Restricted IPFS Cluster API\""
	static const char *const reasons[] = {
		[HTTP_AUTH_NONE] = "no auth provided",
		[HTTP_AUTH_BASIC] = "access denied",
		[HTTP_AUTH_BEARER] = "invalid token",
	};

	http_fail(rq, 401, "unauthorized: %s", reasons[why]);
	if (why == HTTP_AUTH_BEARER)
		http_header(rq, "WWW-Authenticate", "Bearer" REALM ", error=\"invalid_token\"");
	if (why == HTTP_AUTH_NONE)
		http_header(rq, "WWW-Authenticate", "Bearer" REALM);
	if (why != HTTP_AUTH_BEARER)
		http_header(rq, "WWW-Authenticate", "Basic" REALM);
#undef REALM
}

static bool is_public(const struct http_request *rq)
{
	return !rq->server->interface->is_proxy &&
	       (strcmp(rq->method, "OPTIONS") == 0 ||
		(strcmp(rq->method, "GET") == 0 && strcmp(rq->text, "/health") == 0));
}

/* Checks the password and the origin of the request. Returns false if the request was refused. */
static bool connection_admit(struct http_request *rq)
{
	const struct http_config *cfg = rq->server->config;
	const struct http_head head = http_request_head(rq);
	enum http_auth auth = http_guard_auth(cfg, head.authorization, &rq->user);
	struct err refusal;
	const char *why;

	if (rq->server->interface->is_public || rq->server->interface->is_proxy)
		return true;
	if (auth != HTTP_AUTH_OK && !rq->is_public) {
		refuse_user(rq, auth);
		return false;
	}
	why = http_guard_site(cfg, &head);
	if (!why)
		return true;
	err_set(&refusal, -EACCES, "%s", why);
	if (why == http_guard_claimable_host)
		err_suggest(&refusal, ERR_SET_PASSWORD, 0);
	if (head.host && strcmp(rq->text, "/") == 0)
		web_refuse_page(rq);
	else
		http_fail_as(rq, 403, &refusal);
	return false;
}

static enum right connection_right(const struct http_route *route)
{
	if (route->flags & HTTP_BACKUP)
		return RIGHT_BACKUP;
	return route->flags & (HTTP_CHANGES | HTTP_WRITERS) ? RIGHT_WRITE : RIGHT_READ;
}

/* Returns false if the request head is too long. The reply is then 431, as plain text, and the
 * connection closes. */
static bool check_head(struct http_request *rq)
{
	static const char text[] = "431 Request Header Fields Too Large";
	size_t size =
	    MHD_get_connection_info(rq->connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)
		->header_size;
	struct buf body = BUF_INIT(0);

	if (size <= http_head_max(rq->server->config))
		return true;
	buf_str(&body, text);
	http_reply_raw(rq, 431, "text/plain; charset=utf-8", &body);
	http_header(rq, "Connection", "close");
	buf_deinit(&body);
	return false;
}

static void connection_begin(struct http_request *rq)
{
	const struct http_interface *interface = rq->server->interface;
	struct err why = { 0 };
	bool other;
	int r;

	if (rq->front->opt.cluster)
		pace_note_work(cluster_options(rq->front->opt.cluster)->pace);
	r = connection_parse(rq);
	if (!check_head(rq) || !connection_admit(rq) ||
	    (!interface->is_proxy && http_cors_preflight(rq)))
		return;
	if (r < 0) {
		http_fail(rq, r == -ENOMEM ? 500 : 400, "%s",
			  r == -ENOMEM
			      ? strerror(ENOMEM)
			      : "invalid URL: a bad escape in the path, or too many parameters");
		return;
	}
	rq->route =
	    http_route_find(interface->routes, rq->method, rq->path, rq->storage, rq->vars, &other);
	if (!rq->route)
		rq->route = interface->otherwise;
	if (!rq->route && other)
		http_reply_empty(rq, 405);
	else if (!rq->route)
		http_fail(rq, 404, "not found");
	else if (!http_permit(rq, connection_right(rq->route)))
		return;
	else if ((rq->route->flags & HTTP_CHANGES) && rq->front->opt.read_only)
		http_fail(rq, 500, "this peer is read-only");
	else if ((rq->route->flags & HTTP_LISTS) && cluster_complete(rq->cluster, &why) < 0)
		http_fail(rq, 503, "%s", why.msg);
	else if (http_check_parameters(rq) && rq->route->begin)
		rq->route->begin(rq);
}

/* ---- body and reply ---- */

static bool is_refused(const struct http_request *rq)
{
	return rq->response || (rq->live && !rq->next); /* see http_refuse_rest */
}

static void connection_take(struct http_request *rq, const char *data, size_t *size)
{
	const struct http_route *route = rq->route;

	if (!is_refused(rq) && route->take) {
		*size -= route->take(rq, data, *size);
		return;
	}
	/* The body is discarded if the request was refused or needs no password. */
	if (!is_refused(rq) && !rq->is_public) {
		size_t max = route->body_max ? route->body_max : PIN_BYTES_MAX;

		if (rq->body.len + *size > max)
			http_fail(rq, 413, "the body is longer than %zu bytes: send less at a time",
				  max);
		else if (buf_append(&rq->body, data, *size) < 0)
			http_fail(rq, 500, "%s", strerror(ENOMEM));
	}
	*size = 0;
}

/* While the front end stops, nothing resumes a connection, and libmicrohttpd aborts the process if
 * one is still suspended when its daemon stops. */
void http_pause(struct http_request *rq)
{
	if (rq->suspended || rq->front->stopping)
		return;
	rq->suspended = true;
	MHD_suspend_connection(rq->connection);
}

void http_resume(struct http_request *rq)
{
	if (!rq->suspended)
		return;
	rq->suspended = false;
	MHD_resume_connection(rq->connection);
	http_listener_wake(rq->listener);
}

static enum MHD_Result connection_send(struct http_request *rq)
{
	enum MHD_Result r = MHD_queue_response(rq->connection, rq->status, rq->response);

	MHD_destroy_response(rq->response);
	rq->response = NULL;
	rq->sent = true;
	return r;
}

static bool has_body(struct http_request *rq)
{
	return MHD_lookup_connection_value(rq->connection, MHD_HEADER_KIND, "Transfer-Encoding") ||
	       MHD_lookup_connection_value(rq->connection, MHD_HEADER_KIND, "Content-Length");
}

enum MHD_Result http_on_request(void *cls, struct MHD_Connection *connection, const char *url,
				const char *method, const char *version, const char *data,
				size_t *size, void **con_cls)
{
	struct http_request *rq = *con_cls;

	if (!rq || (rq->sent && rq->stream_end < 0) || (rq->must_close && !rq->begun))
		return MHD_NO;
	if (!rq->begun && !rq->response) {
		if (!rq->method) {
			rq->method = method;
			rq->is_public = is_public(rq);
			if (!http_identify(rq))
				return MHD_YES; /* this function is called again */
		}
		rq->begun = true;
		rq->is_http10 = strcmp(version, MHD_HTTP_VERSION_1_0) == 0;
		connection_begin(rq);
		http_client_enter_phase(rq, HTTP_PHASE_BODY);
		rq->taking = !rq->response && has_body(rq);
		if (!rq->response || !has_body(rq))
			return MHD_YES;
		http_linger(rq); /* a refused client need not send the body */
		return connection_send(rq);
	}
	if (*size > 0 && !rq->must_close)
		connection_take(rq, data, size);
	else
		rq->taking = false;
	if (rq->must_close)
		return MHD_NO;
	if (rq->taking)
		return MHD_YES;
	if (!rq->handled && !is_refused(rq)) {
		bool is_valid = rq->body.len == 0 || rq->route->body_max || http_read_body(rq);

		rq->handled = true;
		http_client_enter_phase(rq, HTTP_PHASE_ANSWER);
		if (is_valid && rq->server->interface->admit && !rq->route->begin)
			rq->server->interface->admit(rq, rq->route->handle);
		else if (is_valid)
			rq->route->handle(rq);
	}
	if (rq->response)
		return connection_send(rq);
	http_pause(rq);
	return MHD_YES;
}

/* ---- finding the route ---- */

/* Whether the segment is one of the names between the braces, which are separated by '|'. */
static bool route_is_named(const char *names, size_t n, const char *segment, size_t len)
{
	if (!memchr(names, '|', n))
		return true; /* a single name matches any segment */
	while (n > 0) {
		const char *bar = memchr(names, '|', n);
		size_t one = bar ? (size_t)(bar - names) : n;

		if (one == len && memcmp(names, segment, len) == 0)
			return true;
		names += one + !!bar;
		n -= one + !!bar;
	}
	return false;
}

/* Matches one segment of the pattern. Returns -1 if it does not match, 0 if it matches one segment
 * of the path, and 1 if it matches the rest of the path. */
static int route_match_segment(const char *pattern, size_t n, const char *segment, size_t len,
			       bool *ret_variable)
{
	*ret_variable = n > 2 && pattern[0] == '{';
	if (!*ret_variable)
		return n == len && memcmp(pattern, segment, n) == 0 ? 0 : -1;
	if (n == 3 && pattern[1] == '*')
		return segment[0] ? 1 : -1;
	return len > 0 && route_is_named(pattern + 1, n - 2, segment, len) ? 0 : -1;
}

bool http_route_matches(const char *pattern, const char *path, char *storage,
			const char *vars[HTTP_VARS_MAX])
{
	size_t n_vars = 0;

	while (*pattern == '/' && *path == '/') {
		size_t n = strcspn(++pattern, "/?"), len = strcspn(++path, "/");
		bool variable;
		int r = route_match_segment(pattern, n, path, len, &variable);

		if (r < 0)
			return false;
		if (r > 0)
			len = strlen(path);
		if (variable && n_vars < HTTP_VARS_MAX) {
			memcpy(storage, path, len);
			storage[len] = '\0';
			vars[n_vars++] = storage;
			storage += len + 1;
		}
		pattern += n;
		path += len;
	}
	return (*pattern == '\0' || *pattern == '?') && *path == '\0';
}

const struct http_route *http_route_find(const struct http_route *routes, const char *method,
					 const char *path, char *storage,
					 const char *vars[HTTP_VARS_MAX], bool *ret_other)
{
	*ret_other = false;
	for (const struct http_route *route = routes; route->method; route++) {
		if (!http_route_matches(route->pattern, path, storage, vars))
			continue;
		if (strcmp(route->method, method) == 0)
			return route;
		*ret_other = true;
	}
	return NULL;
}
