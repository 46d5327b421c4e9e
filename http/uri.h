/*
 * Parses the target of an HTTP request, which is its path and query, as Go's net/url does. The
 * functions keep no state, and any thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Maximum number of parameters in a request. A request can have many, because each metadata entry
 * of a pin is sent as a parameter of its own. */
#define HTTP_QUERY_MAX 8192

struct http_param {
	const char *name, *value; /* decoded strings; an encoded zero byte truncates them */
};

struct http_query {
	struct http_param *v;
	size_t n;
	char *text; /* the buffer that the names and values point into */
};

/*
 * Percent-decodes the @n bytes at @text into @to, which needs @n + 1 bytes. Returns a pointer to
 * the terminating zero.
 *  - Set @plus for a query: "+" becomes a space, and invalid escapes are copied unchanged.
 *  - Without @plus, an invalid escape makes the function return NULL.
 */
char *http_uri_decode(const char *text, size_t n, bool plus, char *to);

/* Sets *ret to the decoded path of @target, without the query; the caller frees it. Returns 0,
 * -ENOMEM, or -EINVAL for an invalid escape or a zero byte. */
int http_uri_path(const char *target, char **ret);

/* Returns the part of @target after the question mark, without copying it, or "" if there is
 * none. */
const char *http_uri_query(const char *target);

/*
 * Parses and decodes a query such as "a=1&b=2". Returns 0, -ENOMEM, or -EFBIG if there are too many
 * parameters.
 *
 * Converts a name of the form "NAME[KEY]" to "NAME-KEY". For example, the routes expect a pin's
 * metadata entry "app" as the parameter "meta-app", but JavaScript programs send "meta[app]".
 */
int http_query_parse(const char *text, struct http_query *ret);

/* Frees the parameters, and leaves @query empty. */
void http_query_clear(struct http_query *query);

/* Returns the value of the first parameter called @name, or NULL if there is none. */
const char *http_query_get(const struct http_query *query, const char *name);

/* Returns the value of the first parameter called @name, or @otherwise if it is absent or empty. */
const char *http_query_given(const struct http_query *query, const char *name,
			     const char *otherwise);

/* Points *ret to the next non-empty entry of the comma-separated *list, sets *ret_n to its length,
 * and advances *list. Returns false at the end, or if *list is NULL. */
bool http_list_next(const char **list, const char **ret, size_t *ret_n);

/* Returns an absolute copy of @path with "//", "." and ".." resolved, or NULL if out of memory. The
 * caller frees it. */
char *http_path_clean(const char *path);

/* Returns a copy of @target whose path is normalised by http_path_clean, or NULL if out of memory.
 * A trailing slash is removed unless @keep_slash is set. The caller frees the copy. */
char *http_uri_clean(const char *target, bool keep_slash);
