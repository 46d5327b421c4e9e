#include "http/uri.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int uri_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	c |= 0x20;
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

char *http_uri_decode(const char *text, size_t n, bool plus, char *to)
{
	for (size_t i = 0; i < n; i++) {
		int byte = (unsigned char)text[i];

		bool escape = byte == '%' && n - i >= 3 && uri_digit(text[i + 1]) >= 0 &&
			      uri_digit(text[i + 2]) >= 0;

		if (byte == '%' && !escape && !plus)
			return NULL;
		if (escape) {
			byte = uri_digit(text[i + 1]) << 4 | uri_digit(text[i + 2]);
			i += 2;
		} else if (byte == '+' && plus) {
			byte = ' ';
		}
		*to++ = (char)byte;
	}
	*to = '\0';
	return to;
}

int http_uri_path(const char *target, char **ret)
{
	size_t n = strcspn(target, "?");
	char *path = malloc(n + 1), *end;

	if (!path)
		return -ENOMEM;
	end = http_uri_decode(target, n, false, path);
	if (!end || strlen(path) != (size_t)(end - path)) {
		free(path);
		return -EINVAL;
	}
	*ret = path;
	return 0;
}

const char *http_uri_query(const char *target)
{
	const char *mark = strchr(target, '?');

	return mark ? mark + 1 : "";
}

/* "meta[app]", as JavaScript programs write an object, becomes "meta-app". */
static void flatten_name(char *name)
{
	char *open = name + strcspn(name, "[-"), *end = open + strcspn(open, "]");

	if (*open == '[' && end[0] && !end[1]) {
		*open = '-';
		*end = '\0';
	}
}

static char *read_param(const char *text, size_t n, char *to, struct http_param *ret)
{
	const char *equals = memchr(text, '=', n);
	size_t name = equals ? (size_t)(equals - text) : n;
	char *value = http_uri_decode(text, name, true, to) + 1;

	flatten_name(to);
	*ret = (struct http_param){ to, value };
	return http_uri_decode(text + name + (equals != NULL), n - name - (equals != NULL), true,
			       value) +
	       1;
}

int http_query_parse(const char *text, struct http_query *ret)
{
	size_t max = 1, len = strlen(text);
	struct http_query query = { 0 };
	char *at;

	for (const char *cursor = text; *cursor; cursor++)
		max += *cursor == '&';
	if (max > HTTP_QUERY_MAX)
		return -EFBIG;
	query.v = calloc(max, sizeof(*query.v));
	query.text = malloc(len + 2 * max + 1); /* each pair has two terminating zeros */
	if (!query.v || !query.text) {
		http_query_clear(&query);
		return -ENOMEM;
	}
	at = query.text;
	for (const char *cursor = text; *cursor;) {
		size_t n = strcspn(cursor, "&");

		if (n > 0)
			at = read_param(cursor, n, at, &query.v[query.n++]);
		cursor += n + (cursor[n] == '&');
	}
	*ret = query;
	return 0;
}

void http_query_clear(struct http_query *query)
{
	free(query->v);
	free(query->text);
	*query = (struct http_query){ 0 };
}

const char *http_query_get(const struct http_query *query, const char *name)
{
	for (size_t i = 0; i < query->n; i++)
		if (strcmp(query->v[i].name, name) == 0)
			return query->v[i].value;
	return NULL;
}

const char *http_query_given(const struct http_query *query, const char *name,
			     const char *otherwise)
{
	const char *value = http_query_get(query, name);

	return value && *value ? value : otherwise;
}

bool http_list_next(const char **list, const char **ret, size_t *ret_n)
{
	if (!*list)
		return false;
	*ret = *list + strspn(*list, ",");
	*ret_n = strcspn(*ret, ",");
	*list = *ret + *ret_n;
	return *ret_n > 0;
}

char *http_path_clean(const char *path)
{
	size_t n = strlen(path);
	char *out = malloc(n + 3), *to = out;
	bool slash = n > 0 && path[n - 1] == '/';

	if (!out)
		return NULL;
	while (*path) {
		size_t len;

		path += strspn(path, "/");
		len = strcspn(path, "/");
		if (len == 2 && memcmp(path, "..", 2) == 0) {
			while (to > out && *--to != '/')
				continue;
		} else if (len > 0 && !(len == 1 && *path == '.')) {
			*to++ = '/';
			memcpy(to, path, len);
			to += len;
		}
		path += len;
	}
	if (to == out || slash)
		*to++ = '/';
	*to = '\0';
	return out;
}

char *http_uri_clean(const char *target, bool keep_slash)
{
	size_t n = strcspn(target, "?");
	char *path = strndup(target, n), *clean = path ? http_path_clean(path) : NULL, *ret = NULL;
	size_t len = clean ? strlen(clean) : 0;

	if (len > 1 && clean[len - 1] == '/' && !keep_slash)
		clean[len - 1] = '\0';
	if (clean && asprintf(&ret, "%s%s", clean, target + n) < 0)
		ret = NULL;
	free(clean);
	free(path);
	return ret;
}
