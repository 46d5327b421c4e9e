/*
 * What Kubo decides about a client, before the proxy does something in Kubo's place. Web pages may
 * use the proxy if Kubo's setting API.HTTPHeaders allows it. Kubo decides by the headers of the
 * client, which its questions contain like forwarded requests; here, that is a harmless command.
 * The proxy has no password, so it does not count that Kubo allows all sites.
 *
 * If Kubo has passwords, clients need one for commands on its repository. This peer has its own,
 * which is not for others.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cluster/context/options.h"
#include "http/proxy/proxy.h"
#include "ipfs/kubo.h"

#define HARMLESS "/api/v0/version"
/* Kubo refuses a page and a password with the same status, but only a password with this text. */
#define NO_PASSWORD "Access Denied"

/* Whether the host is loopback, such as "127.0.0.1:9095", which nobody can point elsewhere. */
static bool is_loopback(const char *host)
{
	return strncmp(host, "127.0.0.1:", 10) == 0 || strncmp(host, "[::1]:", 6) == 0 ||
	       strncasecmp(host, "localhost:", 10) == 0;
}

/* Whether the URL is that of a page loaded through this proxy, such as Kubo's /webui. */
static bool is_own_url(const struct http_request *rq, const char *url)
{
	const char *host = http_request_header(rq, "Host");
	size_t n = host ? strlen(host) : 0;

	return host && is_loopback(host) && strncasecmp(url, "http://", 7) == 0 &&
	       strncasecmp(url + 7, host, n) == 0 && (url[7 + n] == '\0' || url[7 + n] == '/');
}

/* ---- the headers by which Kubo decides ---- */

struct client_head {
	const struct http_request *rq;
	bool has_body, plain;
	struct buf *lines;
	size_t n;
	int failed;
};

/* Kubo accepts its own pages by their origin, which therefore replaces the proxy's. */
static enum MHD_Result add_header(void *arg, enum MHD_ValueKind kind, const char *name,
				  const char *value)
{
	bool is_site = strcasecmp(name, "Origin") == 0 || strcasecmp(name, "Referer") == 0;
	struct client_head *head = arg;
	int r;

	if (headers_is_local(name) || (head->plain && strcasecmp(name, "Accept-Encoding") == 0) ||
	    (!head->has_body && strncasecmp(name, "Content-", 8) == 0))
		return MHD_YES;
	if (!value || !*value)
		r = buf_printf(head->lines, "%s;", name);
	else if (is_site && is_own_url(head->rq, value))
		r = buf_printf(head->lines, "%s: http://127.0.0.1:%u", name,
			       kubo_port(head->rq->server->state));
	else
		r = buf_printf(head->lines, "%s: %s", name, value);
	head->failed = r < 0 ? r : buf_byte(head->lines, 0);
	head->n++;
	return head->failed < 0 ? MHD_NO : MHD_YES;
}

int site_headers(const struct http_request *rq, bool has_body, bool plain, struct buf *lines,
		 const char ***ret)
{
	struct client_head head = {
		.rq = rq, .has_body = has_body, .plain = plain, .lines = lines
	};
	const char **list, *line;

	buf_init(lines, HEADERS_BYTES_MAX);
	MHD_get_connection_values(rq->connection, MHD_HEADER_KIND, add_header, &head);
	if (head.failed < 0)
		return head.failed;
	list = calloc(head.n + 1, sizeof(*list));
	line = (const char *)lines->data;
	for (size_t i = 0; list && i < head.n; i++, line += strlen(line) + 1)
		list[i] = line;
	*ret = list;
	return list ? 0 : -ENOMEM;
}

/* Whether a browser sent the request: each sends at least one of these headers. */
static bool is_page(const struct http_request *rq)
{
	const char *agent = http_request_header(rq, "User-Agent");

	return http_request_header(rq, "Origin") || http_request_header(rq, "Referer") ||
	       http_request_header(rq, "Sec-Fetch-Site") ||
	       (agent && strncmp(agent, "Mozilla", 7) == 0);
}

/* ---- extract_headers_extra ---- */

static void on_extra(struct http_request *rq, int status, const struct proxy_answer *answer,
		     const struct err *e)
{
	const struct http_names *wanted = &rq->server->config->extract_headers;
	const char *name, *value;
	size_t at = 0;

	while (status == 0 && headers_next(&answer->headers, &at, &name, &value))
		for (size_t i = 0; i < wanted->n; i++)
			if (strcasecmp(wanted->v[i], name) == 0)
				headers_add(&rq->headers, name, value);
	answer->next(rq);
}

static void add_extra(struct http_request *rq, void (*next)(struct http_request *rq))
{
	const struct http_config *cfg = rq->server->config;

	if (cfg->extract_headers.n > 0)
		proxy_ask_kubo(rq, "POST", cfg->extract_path, on_extra, next);
	else
		next(rq);
}

/* ---- permission ---- */

static bool is_other_site(const struct http_request *rq)
{
	const char *origin = http_request_header(rq, "Origin");

	return origin && !is_own_url(rq, origin);
}

/* Returns false after replying with an error, if Kubo has not answered, or allows all sites. */
static bool check_origin(struct http_request *rq, int status, const struct proxy_answer *answer,
			 const struct err *e)
{
	const char *name, *value;
	size_t at = 0;

	if (status < 0) {
		http_fail(rq, 502, "could not ask Kubo whether this web page may use the proxy: %s",
			  e->msg);
		return false;
	}
	while (is_other_site(rq) && headers_next(&answer->headers, &at, &name, &value)) {
		if (strcasecmp(name, HTTP_ALLOW_ORIGIN) != 0 || http_guard_names_site(value))
			continue;
		http_fail(
		    rq, 403,
		    "the proxy has no password, so the origin %s does not count: in "
		    "API.HTTPHeaders of Kubo's configuration, replace it by the origin of this "
		    "web page",
		    value);
		return false;
	}
	return true;
}

static void on_origin(struct http_request *rq, int status, const struct proxy_answer *answer,
		      const struct err *e)
{
	if (check_origin(rq, status, answer, e))
		answer->next(rq);
}

void site_admit_forward(struct http_request *rq, void (*next)(struct http_request *rq))
{
	if (is_other_site(rq))
		proxy_ask_kubo(rq, "POST", HARMLESS, on_origin, next);
	else
		next(rq);
}

static void on_permission(struct http_request *rq, int status, const struct proxy_answer *answer,
			  const struct err *e)
{
	const char *name, *value;
	size_t at = 0;

	if (!check_origin(rq, status, answer, e))
		return;
	if (site_is_denial(answer) && answer->body.len > 0 &&
	    memmem(answer->body.data, answer->body.len, NO_PASSWORD, strlen(NO_PASSWORD))) {
		site_refuse_password(rq);
		return;
	}
	if (answer->code != 200) {
		http_fail(rq, 403,
			  "Kubo does not allow this web page: see API.HTTPHeaders in its "
			  "configuration");
		return;
	}
	while (headers_next(&answer->headers, &at, &name, &value))
		if (strncasecmp(name, "Access-Control-", 15) == 0 || strcasecmp(name, "Vary") == 0)
			headers_add(&rq->headers, name, value);
	add_extra(rq, answer->next);
}

void site_admit(struct http_request *rq, void (*next)(struct http_request *rq))
{
	if (is_page(rq))
		proxy_ask_kubo(rq, "POST", HARMLESS, on_permission, next);
	else
		add_extra(rq, next);
}

/* ---- Kubo's passwords ---- */

bool site_is_denial(const struct proxy_answer *answer)
{
	return answer->code == 401 || answer->code == 403;
}

void site_refuse_password(struct http_request *rq)
{
	http_fail(rq, 403,
		  "Kubo Access Denied: give a password that API.Authorizations in Kubo's "
		  "configuration allows for this command (ipfs --api-auth)");
}

static void on_password(struct http_request *rq, int status, const struct proxy_answer *answer,
			const struct err *e)
{
	if (status < 0)
		http_fail(rq, 502, "could not ask Kubo whether this client may use the command: %s",
			  e->msg);
	else if (site_is_denial(answer))
		site_refuse_password(rq);
	else if (answer->code != 405)
		http_fail(
		    rq, 502,
		    "could not ask Kubo whether this client may use the command: a GET request "
		    "got status %d instead of 405; check that node_multiaddress leads to Kubo",
		    answer->code);
	else
		answer->next(rq);
}

/* Kubo first checks the password for the path, and then refuses any method but POST with 405. */
void site_check_password(struct http_request *rq, void (*next)(struct http_request *rq))
{
	const char *secret = cluster_options(rq->cluster)->kubo_config->auth_secret;
	char *path = secret && *secret ? strndup(rq->text, strcspn(rq->text, "?")) : NULL;

	if (!secret || !*secret)
		next(rq);
	else if (path)
		proxy_ask_kubo(rq, "GET", path, on_password, next);
	else
		http_fail_with(rq, -ENOMEM, NULL);
	free(path);
}

/* ---- questions to Kubo ---- */

#define ANSWER_BYTES_MAX (64u << 10) /* for the head, and for the body */
/* Kubo needs long to count the objects of a large repository. */
#define ASK_MS (5 * 60 * 1000)

struct proxy_question {
	struct http_request *rq; /* NULL: the request has ended */
	struct http_req *call;
	void *arg; /* the saved rq->arg, which is restored together with @free_arg */
	void (*free_arg)(void *arg);
	struct proxy_answer answer;
	void (*done)(struct http_request *rq, int status, const struct proxy_answer *answer,
		     const struct err *e);
};

static void question_detach(void *arg)
{
	struct proxy_question *question = arg;

	question->rq = NULL;
	if (question->free_arg)
		question->free_arg(question->arg);
	http_cancel(question->call); /* question_on_done frees @question */
}

static void question_on_header(void *arg, int code, const char *line, size_t n)
{
	struct proxy_question *question = arg;

	headers_add_line(&question->answer.headers, line, n);
}

static int question_on_body(void *arg, int code, const void *data, size_t n, struct err *e)
{
	struct proxy_question *question = arg;

	return buf_append(&question->answer.body, data, n);
}

static void question_on_done(void *arg, int status, const struct http_answer *answer,
			     const struct err *e)
{
	struct proxy_question *question = arg;
	struct http_request *rq = question->rq;

	question->answer.code = answer->code;
	if (rq) {
		rq->arg = question->arg;
		rq->free_arg = question->free_arg;
		question->done(rq, status, &question->answer, e);
	}
	buf_deinit(&question->answer.headers);
	buf_deinit(&question->answer.body);
	free(question);
}

void proxy_ask_kubo(struct http_request *rq, const char *method, const char *target,
		    void (*done)(struct http_request *rq, int status,
				 const struct proxy_answer *answer, const struct err *e),
		    void (*next)(struct http_request *rq))
{
	static const struct http_ops ops = { .body = question_on_body, .done = question_on_done };
	const struct http_limits limits = { .total_ms = ASK_MS };
	struct http_forward forward = { .method = method, .header = question_on_header };
	struct proxy_question *question = rq->server->state ? calloc(1, sizeof(*question)) : NULL;
	const char **headers = NULL;
	struct buf lines;
	int r = site_headers(rq, false, true, &lines, &headers);

	if (r == 0 && !question)
		r = -ENOMEM;
	if (r == 0) {
		forward.headers = headers;
		question->rq = rq;
		question->done = done;
		question->arg = rq->arg;
		question->free_arg = rq->free_arg;
		question->answer.next = next;
		buf_init(&question->answer.headers, ANSWER_BYTES_MAX);
		buf_init(&question->answer.body, ANSWER_BYTES_MAX);
		r = kubo_forward(rq->server->state, target, &forward, &limits, &ops, question,
				 &question->call);
	}
	free(headers);
	buf_deinit(&lines);
	if (r < 0) {
		free(question);
		http_fail_with(rq, r, NULL);
		return;
	}
	rq->arg = question;
	rq->free_arg = question_detach;
}
