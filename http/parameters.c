/*
 * The parameters of a request: in its address, and in a body that is a JSON object or a form.
 * A parameter that the route does not know is refused, unless it is harmless: see harmless.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/harmless.h"
#include "http/internal.h"
#include "types/pin_option.h"
#include "util/base_enc.h"
#include "util/spelling.h"

/* The name of a parameter in a pattern fits into this size, with its terminating zero. */
#define NAME_BYTES 32

/* Returns the PIN_KEY_* bits of the pin option @name, or 0 if there is no such option. */
static unsigned parameters_option(const char *name)
{
	const struct pin_option *option = pin_option_find(name, strlen(name));

	return option ? option->key : 0;
}

/* The names in @list are separated by '|'. "meta-*" matches all names that begin with "meta-". */
static bool parameters_include(const char *list, const char *name)
{
	for (size_t n; list && *list; list += n + (list[n] == '|')) {
		bool prefix;

		n = strcspn(list, "|");
		prefix = n > 0 && list[n - 1] == '*';
		if (strncmp(list, name, n - prefix) == 0 && (prefix || !name[n]))
			return true;
	}
	return false;
}

static const char *route_parameters(const struct http_route *route)
{
	const char *mark = strchr(route->pattern, '?');

	return mark ? mark + 1 : "";
}

static enum http_kind route_kind(const struct http_route *route)
{
	if (route->flags & HTTP_CREATES)
		return HTTP_KIND_PIN;
	if (route->flags & HTTP_REMOVES)
		return HTTP_KIND_UNPIN;
	if (route->flags & (HTTP_LISTS | HTTP_SELECTS))
		return HTTP_KIND_SELECTION;
	if (route->flags & HTTP_SERIES)
		return HTTP_KIND_SERIES;
	return strcmp(route->method, "GET") == 0 ? HTTP_KIND_VALUE : HTTP_KIND_COMMAND;
}

static bool parameters_know(const struct http_request *rq, const char *name)
{
	const struct pin_option *option =
	    rq->route->flags & HTTP_PIN ? pin_option_find(name, strlen(name)) : NULL;

	return parameters_include(route_parameters(rq->route), name) ||
	       parameters_include(rq->server->interface->common_parameters, name) ||
	       (option && !(option->key & (PIN_KEY_CID | PIN_KEY_STATE)));
}

/* If @name is a misspelling of a name in @list, copies that name to @ret and returns true. */
static bool find_similar(const char *list, const char *name, char ret[NAME_BYTES])
{
	for (size_t n; *list; list += n + (list[n] == '|')) {
		n = strcspn(list, "|");
		snprintf(ret, NAME_BYTES, "%.*s", (int)n, list);
		if (!strchr(ret, '*') && spelled_distance(name, strlen(name), ret) < SIZE_MAX)
			return true;
	}
	return false;
}

static void refuse_name(struct http_request *rq, const char *name)
{
	const char *known = route_parameters(rq->route);
	struct pin_json_keys keys = { 0 };

	pin_option_note_unknown(&keys, name, strlen(name));
	if (keys.nearest[0] && parameters_know(rq, keys.nearest))
		http_fail(rq, 400, "unknown parameter \"%s\": did you mean \"%s\"?",
			  keys.first_unknown, keys.nearest);
	else
		http_fail(rq, 400, "unknown parameter \"%s\": this request has %s%s",
			  keys.first_unknown, *known ? known : "none",
			  rq->route->flags & HTTP_PIN ? ", and options of pins such as name" : "");
}

static void refuse_value(struct http_request *rq, const struct http_param *param,
			 const struct http_param *instead)
{
	char advice[100] = "omit it if that is acceptable";

	if (instead->name && parameters_know(rq, instead->name))
		snprintf(advice, sizeof(advice), "omit it: this request has %s=%s instead",
			 instead->name, instead->value);
	http_fail(rq, 400,
		  "unsupported parameter \"%.60s%s%.60s\": this request would not do what it asks "
		  "for; %s",
		  param->name, *param->value ? "=" : "", param->value, advice);
}

/* Returns true if a parameter that the route does not know may be ignored. Otherwise replies
 * 400. */
static bool check_unknown(struct http_request *rq, const struct http_param *param)
{
	struct http_param instead = { 0 };
	enum harmless_verdict verdict;
	char similar[NAME_BYTES];

	/* A pin's document repeats the CID that is in the path. */
	if (strcmp(param->name, "cid") == 0 && rq->vars[0] &&
	    strcmp(param->value, strrchr(rq->path, '/') + 1) == 0)
		return true;
	verdict = harmless_judge(route_kind(rq->route), &rq->query, param, &instead);
	if (verdict == HARMLESS_NOT_VALUE)
		refuse_value(rq, param, &instead);
	else if (find_similar(route_parameters(rq->route), param->name, similar))
		http_fail(rq, 400, "unknown parameter \"%.60s\": did you mean \"%s\"?", param->name,
			  similar);
	else if (verdict == HARMLESS_NOT_NAME)
		refuse_name(rq, param->name);
	else
		return true;
	return false;
}

bool http_check_parameters(struct http_request *rq)
{
	struct http_query *query = &rq->query;
	size_t n = 0;

	for (size_t i = 0; i < query->n; i++)
		if (!parameters_know(rq, query->v[i].name) && !check_unknown(rq, &query->v[i]))
			return false;
	/* The route must not mistake an ignored parameter, such as "timestamp", for a pin key. */
	for (size_t i = 0; i < query->n; i++)
		if (parameters_know(rq, query->v[i].name))
			query->v[n++] = query->v[i];
	query->n = n;
	return true;
}

/* ---- the body ---- */

static int write_text(struct buf *out, const json_t *value)
{
	const char *text = json_is_null(value) ? "" : json_string_value(value);
	char *other = text ? NULL : json_dumps(value, JSON_ENCODE_ANY);
	int r = text || other ? 0 : -ENOMEM;

	if (json_is_object(value) || json_is_array(value))
		r = -EINVAL;
	if (r == 0)
		r = percent_encode(out, text ? text : other, strlen(text ? text : other), "");
	free(other);
	return r;
}

/* Appends "&NAME=VALUE". The entries of a list are separated by commas, as in a URL. */
static int write_member(struct buf *out, const char *prefix, const char *name, const json_t *value)
{
	bool is_list = json_is_array(value) && !*prefix;
	int r = buf_printf(out, "&%s", prefix);
	const json_t *entry;
	size_t i;

	if (r < 0)
		return r;
	r = percent_encode(out, name, strlen(name), "");
	if (r < 0)
		return r;
	r = buf_byte(out, '=');
	if (r < 0)
		return r;
	if (!is_list)
		return write_text(out, value);
	json_array_foreach (value, i, entry) {
		if (i > 0) {
			r = buf_byte(out, ',');
			if (r < 0)
				return r;
		}
		r = write_text(out, entry);
		if (r < 0)
			return r;
	}
	return 0;
}

static int write_object(struct buf *out, json_t *object)
{
	const char *name, *key;
	json_t *value, *text;
	int r = 0;

	json_object_foreach (object, name, value) {
		bool is_metadata = parameters_option(name) == PIN_KEY_METADATA;

		if (r == 0 && !json_is_null(value) && !(is_metadata && json_is_object(value)))
			r = write_member(out, "", name, value);
		if (is_metadata)
			json_object_foreach (value, key, text)
				r = r < 0 ? r : write_member(out, "meta-", key, text);
	}
	return r;
}

int http_write_parameters(struct buf *out, const char *body, size_t n)
{
	json_t *value;
	int r;

	for (; n > 0 && strchr(" \t\r\n", *body); n--)
		body++;
	if (n == 0)
		return 0;
	value = json_loadb(body, n, JSON_DECODE_ANY, NULL);
	if (json_is_object(value)) {
		r = write_object(out, value);
	} else if (value) { /* libraries write null, [] or "" if a request has no body */
		r = json_is_null(value) || (json_is_array(value) && !json_array_size(value)) ||
			    (json_is_string(value) && !json_string_length(value))
			? 0
			: -EINVAL;
	} else if (memchr(body, 0, n) || strchr("{[\"-<", *body)) {
		r = -EINVAL; /* a multipart form, XML or truncated JSON */
	} else {
		r = buf_byte(out, '&');
		r = r < 0 ? r : buf_append(out, body, n);
	}
	json_decref(value);
	return r;
}

/* Replies 400 and returns false if a parameter has different values in the URL and in the body. The
 * first @n parameters are from the URL. */
static bool check_contradictions(struct http_request *rq, size_t n)
{
	const struct http_param *params = rq->query.v;

	for (size_t j = n; j < rq->query.n; j++) {
		/* Metadata entries share one key bit, so they are compared only by name. */
		unsigned option = parameters_option(params[j].name) & ~(unsigned)PIN_KEY_METADATA;

		for (size_t i = 0; i < n; i++) {
			if (!*params[i].value || strcmp(params[i].value, params[j].value) == 0 ||
			    (strcmp(params[i].name, params[j].name) != 0 &&
			     !(option & parameters_option(params[i].name))))
				continue;
			http_fail(rq, 400,
				  "%.60s is \"%.60s\" in the address, but \"%.60s\" in the body",
				  params[i].name, params[i].value, params[j].value);
			return false;
		}
	}
	return true;
}

bool http_read_body(struct http_request *rq)
{
	struct buf text = BUF_INIT(0);
	size_t n = rq->query.n; /* the known parameters of the address, which come first */
	struct http_query all;
	int r = buf_str(&text, http_uri_query(rq->text));

	if (r == 0)
		r = http_write_parameters(&text, (const char *)rq->body.data, rq->body.len);
	if (r == 0)
		r = buf_terminate(&text);
	if (r == 0)
		r = http_query_parse((const char *)text.data, &all);
	buf_deinit(&text);
	if (r == -ENOMEM)
		http_fail_with(rq, r, NULL);
	else if (r < 0)
		http_fail(rq, 400,
			  "error decoding request body: it must be a JSON object or a form, "
			  "with at most %d values",
			  HTTP_QUERY_MAX);
	if (r < 0)
		return false;
	http_query_clear(&rq->query);
	rq->query = all;
	return http_check_parameters(rq) && check_contradictions(rq, n);
}
