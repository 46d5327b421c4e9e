/*
 * Decides whether a route may ignore a parameter that it does not implement. It may, unless the
 * request could then do something other than what the client asked for. Pure functions.
 */
#pragma once

#include <stdbool.h>

#include "http/uri.h"

/* The kinds of routes, as bits. The kind determines what an ignored parameter could have meant. */
enum http_kind {
	HTTP_KIND_VALUE = 1 << 0,     /* returns the value that its path names */
	HTTP_KIND_SERIES = 1 << 1,    /* returns all values of a type, and has no filters */
	HTTP_KIND_SELECTION = 1 << 2, /* returns what its parameters select */
	HTTP_KIND_PIN = 1 << 3,       /* creates or changes the pins that it names */
	HTTP_KIND_UNPIN = 1 << 4,     /* removes the pins that it names */
	HTTP_KIND_COMMAND = 1 << 5,   /* does anything else */
};

enum harmless_verdict {
	HARMLESS_YES,
	HARMLESS_NOT_NAME,  /* it could be an option or a filter that the route lacks */
	HARMLESS_NOT_VALUE, /* it would be harmless with another value */
};

/* @q: all parameters of the request. For HARMLESS_NOT_VALUE, @ret_instead is the parameter that
 * decides the same matter here, such as mode=direct for "recursive"; its name is NULL if there is
 * none. @ret_instead may be NULL. */
enum harmless_verdict harmless_judge(enum http_kind kind, const struct http_query *q,
				     const struct http_param *param,
				     struct http_param *ret_instead);
