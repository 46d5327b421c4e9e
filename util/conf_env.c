#include "util/conf_internal.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/spelling.h"

#define INTEGER_REAL_MAX 1e15 /* below, a double contains each integer exactly */

void conf_env_name(char out[CONF_NAME_MAX], const char *prefix, const char *key)
{
	size_t n = (size_t)snprintf(out, CONF_NAME_MAX, "%s_", prefix);

	for (; *key && n < CONF_NAME_MAX - 1; key++) {
		if (*key != '_')
			out[n++] = (char)toupper((unsigned char)*key);
	}
	out[n] = '\0';
}

static void each_env(const struct conf_key *keys, const char *prefix,
		     void (*each)(void *arg, const char *name), void *arg)
{
	for (const struct conf_key *key = keys; key->name; key++) {
		char name[CONF_NAME_MAX];

		conf_env_name(name, prefix, key->name);
		if (key->type == CONF_OBJECT)
			each_env(key->sub, name, each, arg);
		else if (!(key->flags & CONF_NO_ENV))
			each(arg, name);
	}
}

void conf_each_env(const struct conf_section *section, void (*each)(void *arg, const char *name),
		   void *arg)
{
	char others[CONF_NAME_MAX];

	each_env(section->keys, section->env, each, arg);
	conf_env_name(others, section->env, "");
	if (section->keeps_others)
		each(arg, others);
}

/* Adds one of the comma-separated items to a list, or as key:value to an object. */
static int piece_add(json_t *out, const char *text, size_t n)
{
	const char *colon;
	char *key;
	int r;

	while (n > 0 && isspace((unsigned char)*text))
		text++, n--;
	while (n > 0 && isspace((unsigned char)text[n - 1]))
		n--;
	if (json_is_array(out))
		return json_array_append_new(out, json_stringn(text, n)) ? -ENOMEM : 0;
	colon = memchr(text, ':', n);
	if (!colon || memchr(colon + 1, ':', n - (size_t)(colon + 1 - text)))
		return -EINVAL;
	key = strndup(text, (size_t)(colon - text));
	if (!key)
		return -ENOMEM;
	r = json_object_set_new(out, key, json_stringn(colon + 1, n - (size_t)(colon + 1 - text)));
	free(key);
	return r ? -ENOMEM : 0;
}

/* NULL: the text is not of this form. */
static json_t *pieces_of(const char *text, json_t *out)
{
	const char *piece = text, *comma;
	int r = out ? 0 : -ENOMEM;

	if (text[strspn(text, " \t\r\n")] == '\0')
		return out;
	do {
		size_t n;

		comma = strchr(piece, ',');
		n = comma ? (size_t)(comma - piece) : strlen(piece);
		r = r == 0 ? piece_add(out, piece, n) : r;
		piece += n + 1;
	} while (r == 0 && comma);
	if (r == 0)
		return out;
	json_decref(out);
	return NULL;
}

/* An integer that is written as 3.0 or "3". NULL: it is none. */
static json_t *integer_of(const json_t *value)
{
	double real = json_real_value(value);
	bool negative;
	uint64_t n;

	if (json_is_real(value))
		return fabs(real) < INTEGER_REAL_MAX &&
			       fpclassify(real - (double)(json_int_t)real) == FP_ZERO
			   ? json_integer((json_int_t)real)
			   : NULL;
	if (spelled_integer(json_string_value(value), json_string_length(value), &negative, &n) <
		0 ||
	    n > INT64_MAX)
		return NULL;
	return json_integer(negative ? -(json_int_t)n : (json_int_t)n);
}

static json_t *real_of(const char *text)
{
	char *end;
	double real;

	errno = 0;
	real = strtod(text, &end);
	return end == text || isspace((unsigned char)*text) || *end || errno ? NULL
									     : json_real(real);
}

/* The value of a text for this row. NULL: it is none, or the row takes the text itself. */
static json_t *value_of(const struct conf_key *key, const char *text)
{
	bool json = *text == '[' || *text == '{';
	int yes;

	switch (key->type) {
	case CONF_BOOL:
		yes = spelled_bool(text);
		return yes < 0 ? NULL : json_boolean(yes);
	case CONF_DOUBLE:
		return real_of(text);
	case CONF_STRINGS:
	case CONF_VALUES:
		return json ? json_loads(text, 0, NULL) : pieces_of(text, json_array());
	case CONF_MAP:
		return json ? json_loads(text, 0, NULL) : pieces_of(text, json_object());
	case CONF_LISTS:
		return json_loads(text, 0, NULL);
	case CONF_INT32:
	case CONF_INT64:
	case CONF_UINT64:
	case CONF_DURATION:
	case CONF_STRING:
	case CONF_VALUE:
	case CONF_HEX:
	case CONF_OBJECT:
		break;
	}
	return NULL;
}

static bool is_integer(const struct conf_key *key)
{
	return key->type == CONF_INT32 || key->type == CONF_INT64 || key->type == CONF_UINT64;
}

json_t *conf_unquote(const struct conf_key *key, json_t *value)
{
	json_t *plain = NULL;

	if (is_integer(key) && (json_is_string(value) || json_is_real(value)))
		plain = integer_of(value);
	else if (json_is_string(value))
		plain = value_of(key, json_string_value(value));
	if (!plain)
		return value;
	json_decref(value);
	return plain;
}

json_t *conf_env_value(const struct conf_key *key, const char *text)
{
	char *end;
	long long number;

	errno = 0;
	number = is_integer(key) ? strtoll(text, &end, 0) : 0;
	if (!is_integer(key) || *end || errno || end == text)
		return json_string(text);
	return json_integer(number);
}
