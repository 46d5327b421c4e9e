/*
 * Decides whether a route may ignore a request parameter that it does not implement. Such a
 * parameter is harmless, unless ignoring it could make the request do something other than what the
 * client asked for. The function keeps no state, and any thread may call it.
 */
#pragma once

#include <stdbool.h>

#include "http/uri.h"

/* The kinds of routes, as bits. The kind determines which unknown parameters are unsafe to ignore:
 * for example, an unknown name is harmless for HTTP_KIND_VALUE, but for HTTP_KIND_SELECTION it
 * could be a filter that the client relies on. */
enum http_kind {
	HTTP_KIND_VALUE = 1 << 0,     /* the route returns the one value that its path names */
	HTTP_KIND_SERIES = 1 << 1,    /* the route returns a complete list, and has no filters */
	HTTP_KIND_SELECTION = 1 << 2, /* the route's parameters select what it returns */
	HTTP_KIND_PIN = 1 << 3,       /* the route creates or changes pins */
	HTTP_KIND_UNPIN = 1 << 4,     /* the route removes pins */
	HTTP_KIND_COMMAND = 1 << 5,   /* the route performs any other action */
};

enum harmless_verdict {
	HARMLESS_YES, /* the parameter can be ignored */
	/* refuse it: its name could be that of an option or filter that the route lacks */
	HARMLESS_NOT_NAME,
	HARMLESS_NOT_VALUE, /* refuse it: it is harmless with some values, but not with this one */
};

/* Decides whether a route of @kind may ignore @param. @query has all parameters of the request. For
 * HARMLESS_NOT_VALUE, *ret_instead is set to an equivalent parameter to suggest to the client, such
 * as mode=direct for recursive=false. If there is no equivalent, ret_instead->name is NULL.
 * @ret_instead may be NULL. */
enum harmless_verdict harmless_judge(enum http_kind kind, const struct http_query *query,
				     const struct http_param *param,
				     struct http_param *ret_instead);
