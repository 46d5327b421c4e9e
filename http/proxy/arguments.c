/*
 * The arguments of a command. The ipfs program sends the first one in the query, and those from its
 * standard input as lines of a file in a form.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "http/proxy/proxy.h"
#include "types/cid_text.h"
#include "util/spelling.h"

/* ---- the form ---- */

static int form_each_line(char *text, char *end, int (*each)(void *arg, const char *line),
			  void *arg)
{
	int r = 0;

	while (r >= 0 && text < end) {
		char *newline = memchr(text, '\n', (size_t)(end - text)),
		     *stop = newline ? newline : end;
		char *next = stop + 1;

		while (stop > text && strchr(" \t\r", stop[-1]))
			stop--;
		*stop = '\0'; /* may overwrite the CR before the delimiter */
		if (*text)
			r = each(arg, text);
		text = next;
	}
	return r < 0 ? r : 0;
}

int arguments_each_line(const char *type, char *form, size_t n,
			int (*each)(void *arg, const char *line), void *arg)
{
	char delimiter[HEADERS_BOUNDARY_MAX + 3] = "--", *end = form + n, *part;
	size_t len;
	int r = 0;

	if (headers_boundary(type, delimiter + 2) < 0)
		return -EBADMSG;
	len = strlen(delimiter);
	part = memmem(form, n, delimiter, len);
	while (r == 0 && part) {
		char *head = part + len, *body, *next;

		if (end - head >= 2 && memcmp(head, "--", 2) == 0)
			return 0;
		body = memmem(head, (size_t)(end - head), "\r\n\r\n", 4);
		next = body ? memmem(body + 4, (size_t)(end - body - 4), delimiter, len) : NULL;
		if (!next)
			return -EBADMSG;
		r = form_each_line(body + 4, next - 2, each, arg);
		part = next;
	}
	return part || r < 0 ? r : -EBADMSG;
}

/* ---- arguments ---- */

void arguments_free(void *arg)
{
	struct arguments *args = arg;

	for (size_t i = 0; i < args->n; i++)
		free(args->texts[i]);
	free(args->texts);
	free(args->cids);
	free(args);
}

static int arguments_add(void *arg, const char *text)
{
	struct arguments *args = arg;

	if (args->n == ARGUMENTS_MAX)
		return -E2BIG;
	args->texts[args->n] = strdup(text);
	if (!args->texts[args->n])
		return -ENOMEM;
	args->n++;
	return 0;
}

static int arguments_collect(struct http_request *rq, struct arguments *args)
{
	int r = rq->vars[0] ? arguments_add(args, rq->vars[0]) : 0;

	for (size_t i = 0; r == 0 && i < rq->query.n; i++)
		if (strcmp(rq->query.v[i].name, "arg") == 0)
			r = arguments_add(args, rq->query.v[i].value);
	if (r == 0 && rq->body.len > 0)
		r = arguments_each_line(http_request_header(rq, "Content-Type"),
					(char *)rq->body.data, rq->body.len, arguments_add, args);
	return r;
}

static void arguments_resolve(struct http_request *rq);

static void on_resolved(struct http_request *rq, struct cluster_request *peer_rq, int status)
{
	struct arguments *args = rq->arg;

	if (status < 0) {
		const struct err *e = &peer_rq->error;

		/* Kubo's own words are what ipfs prints without the proxy. */
		http_fail(rq, 500, "%s", e->code ? e->msg + e->quoted_at : strerror(-status));
		return;
	}
	cid_copy(&args->cids[args->at++], &peer_rq->resolve.cid);
	arguments_resolve(rq);
}

static void arguments_resolve(struct http_request *rq)
{
	struct arguments *args = rq->arg;

	/* Kubo resolves arguments that are not CIDs, such as paths. */
	while (args->at < args->n &&
	       cid_text_parse(args->texts[args->at], strlen(args->texts[args->at]),
			      &args->cids[args->at], NULL) == 0)
		args->at++;
	if (args->at == args->n) {
		args->done(rq, args);
		return;
	}
	if (!args->may_resolve) {
		args->may_resolve = true;
		site_check_password(rq, arguments_resolve);
		return;
	}
	http_ask(rq, cluster_request_resolve(args->texts[args->at]), on_resolved);
}

void arguments_take(struct http_request *rq,
		    void (*done)(struct http_request *rq, const struct arguments *args))
{
	struct arguments *args = calloc(1, sizeof(*args));
	int r = -ENOMEM;

	rq->arg = args;
	rq->free_arg = args ? arguments_free : NULL;
	if (args)
		args->texts = calloc(ARGUMENTS_MAX, sizeof(*args->texts));
	if (args && args->texts)
		r = arguments_collect(rq, args);
	if (r == 0)
		args->cids = calloc(args->n + 1, sizeof(*args->cids));
	if (r == 0 && args->cids) {
		args->done = done;
		arguments_resolve(rq);
	} else if (r == -E2BIG) {
		http_fail(rq, 400,
			  "more than %d arguments: pass fewer at a time, for example by "
			  "\"xargs -n %d\"",
			  ARGUMENTS_MAX, ARGUMENTS_MAX);
	} else if (r == -EBADMSG) {
		http_fail(rq, 400,
			  "invalid form: could not read the arguments from standard input");
	} else {
		http_fail_with(rq, -ENOMEM, NULL);
	}
}

/* ---- options ---- */

const char *proxy_option(const struct http_query *query, const char *name, const char *alias)
{
	const char *value = http_query_get(query, name);

	return value || !alias ? value : http_query_get(query, alias);
}

int proxy_parse_bool(const char *text)
{
	return *text ? spelled_bool(text) : 1;
}

bool proxy_bool_option(struct http_request *rq, const char *name, const char *alias,
		       bool by_default, bool *ret)
{
	const char *text = proxy_option(&rq->query, name, alias);
	int value = text ? proxy_parse_bool(text) : by_default;

	if (value < 0)
		http_fail(rq, 400, "option \"%s\" must be true or false, not \"%.100s\"", name,
			  text);
	*ret = value > 0;
	return value >= 0;
}
