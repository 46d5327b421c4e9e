#include "util/conf_internal.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "util/base_enc.h"
#include "util/buf.h"
#include "util/duration.h"
#include "util/spelling.h"

#define HEX_BYTES_MAX 64
#define WANT_MAX 256

void conf_warn(const struct conf_source *src, const char *fmt, ...)
{
	char msg[512];
	va_list ap;

	if (!src->warn)
		return;
	va_start(ap, fmt);
	vsnprintf(msg, sizeof(msg), fmt, ap);
	va_end(ap);
	src->warn(src->arg, msg);
}

/* The allowed values, as text after "must be ". */
static void describe_allowed(const struct conf_key *key, char out[WANT_MAX])
{
	const char *range = key->range ? key->range->text : "";
	const char *gap = key->range ? " " : "";
	const char *what = key->codec ? key->codec->what : "";
	const char *fill = key->flags & CONF_NOT_EMPTY ? " that is not empty" : "";
	const char *some = key->flags & CONF_NOT_EMPTY ? " with at least one entry" : "";
	bool one = key->flags & CONF_ONE_OR_MANY;

	switch (key->type) {
	case CONF_BOOL:
		snprintf(out, WANT_MAX, "true or false");
		break;
	case CONF_INT32:
	case CONF_INT64:
	case CONF_DOUBLE:
		snprintf(out, WANT_MAX, "a number%s%s", gap, range);
		break;
	case CONF_UINT64:
		snprintf(out, WANT_MAX, "a number %s", key->range ? range : ">= 0");
		break;
	case CONF_DURATION:
		snprintf(out, WANT_MAX, "a duration%s%s%s, written like \"1h30m\" or \"500ms\"",
			 gap, range, key->flags & CONF_NONZERO ? " other than 0" : "");
		break;
	case CONF_STRING:
		if (key->choices)
			snprintf(out, WANT_MAX, "one of %s", key->choices);
		else
			snprintf(out, WANT_MAX, "a string%s", fill);
		break;
	case CONF_STRINGS:
		snprintf(out, WANT_MAX, "%sa list of strings%s", one ? "a string or " : "", some);
		break;
	case CONF_VALUE:
		snprintf(out, WANT_MAX, "%s", what);
		break;
	case CONF_VALUES:
		snprintf(out, WANT_MAX, one ? "%s or a list of them%s" : "a list, each %s%s", what,
			 some);
		break;
	case CONF_HEX:
		snprintf(out, WANT_MAX, "%zu hexadecimal digits", 2 * key->size);
		break;
	case CONF_MAP:
		snprintf(out, WANT_MAX, "an object of strings%s, written like {\"key\":\"value\"}",
			 key->flags & CONF_NOT_EMPTY ? " with at least one entry, or null" : "");
		break;
	case CONF_LISTS:
		snprintf(out, WANT_MAX, "an object of lists of strings");
		break;
	case CONF_OBJECT:
		snprintf(out, WANT_MAX, "an object");
		break;
	}
}

int conf_wrong(const struct conf_key *key, const struct conf_place *at, struct err *e)
{
	char text[WANT_MAX];

	describe_allowed(key, text);
	return err_set(e, -EINVAL, "%s%s%s: must be %s", at->from_env ? "" : at->src->file,
		       at->from_env ? "" : ": ", at->name, text);
}

/* conf_wrong with the codec's message. */
static int wrong_because(const struct conf_key *key, const struct conf_place *at,
			 const struct err *why, struct err *e)
{
	struct err rule = { 0 };

	conf_wrong(key, at, &rule);
	return err_set(e, -EINVAL, "%s: %s", rule.msg, why->msg);
}

/* Warns with the message of conf_wrong, followed by the consequence. */
static void warn_and_continue(const struct conf_key *key, const struct conf_place *at,
			      const char *then)
{
	struct err e = { 0 };

	conf_wrong(key, at, &e);
	conf_warn(at->src, "%s; %s", e.msg, then);
}

static bool in_range(const struct conf_key *key, int64_t value)
{
	if (key->flags & CONF_NONZERO && value == 0)
		return false;
	if (key->type == CONF_INT32 && (value < INT32_MIN || value > INT32_MAX))
		return false;
	if (key->type == CONF_UINT64 && value < 0)
		return false;
	return !key->range || (value >= key->range->min && value <= key->range->max);
}

static bool conf_check_chosen(const char *choices, const char *text)
{
	size_t n = strlen(text);

	while (*choices) {
		size_t len = strcspn(choices, "|");

		if (len == n && memcmp(choices, text, n) == 0)
			return true;
		choices += len + (choices[len] == '|');
	}
	return false;
}

static bool value_ok(const struct conf_key *key, const char *text, struct err *why)
{
	_Alignas(max_align_t) char room[1024];

	assert(key->codec->size <= sizeof(room));
	return key->codec->parse(text, room, why) >= 0;
}

static int check_duration(const struct conf_key *key, json_t *in, const struct conf_place *at,
			  json_t **ret, struct err *e)
{
	char text[DURATION_TEXT_MAX];
	int64_t ns;

	*ret = NULL;
	if (!json_is_string(in))
		return conf_wrong(key, at, e);
	if (json_string_length(in) == 0) /* same as absent */
		return 0;
	if (spelled_duration(json_string_value(in), json_string_length(in), &ns) < 0) {
		if (!(key->flags & CONF_LENIENT))
			return conf_wrong(key, at, e);
		warn_and_continue(key, at, "using the default");
		return 0;
	}
	if (ns == 0 && key->flags & CONF_ZERO_DEFAULT)
		return 0;
	if (!in_range(key, ns))
		return conf_wrong(key, at, e);
	duration_format(ns, text);
	*ret = json_string(text);
	return *ret ? 0 : -ENOMEM;
}

static int check_string(const struct conf_key *key, json_t *in, const struct conf_place *at,
			json_t **ret, struct err *e)
{
	const char *text = json_string_value(in);
	struct err why = { 0 };

	if (!text || strlen(text) != json_string_length(in))
		return conf_wrong(key, at, e);
	if (key->flags & CONF_NOT_EMPTY && *text == '\0')
		return conf_wrong(key, at, e);
	if (key->choices && !conf_check_chosen(key->choices, text))
		return conf_wrong(key, at, e);
	if (key->type == CONF_VALUE && *text && !value_ok(key, text, &why))
		return wrong_because(key, at, &why, e);
	*ret = json_incref(in);
	return 0;
}

static int check_hex(const struct conf_key *key, json_t *in, const struct conf_place *at,
		     json_t **ret, struct err *e)
{
	struct buf text = BUF_INIT(2 * HEX_BYTES_MAX + 1);
	uint8_t bytes[HEX_BYTES_MAX];
	int n, r = 0;

	assert(key->size <= sizeof(bytes));
	if (!json_is_string(in))
		return conf_wrong(key, at, e);
	n = base16_decode(json_string_value(in), json_string_length(in), bytes, key->size);
	if (n < 0 || (n != 0 && (size_t)n != key->size))
		return conf_wrong(key, at, e);
	if (n > 0)
		r = base16_encode(&text, bytes, (size_t)n);
	if (r == 0) {
		*ret = json_stringn(text.data ? (char *)text.data : "", text.len);
		r = *ret ? 0 : -ENOMEM;
	}
	explicit_bzero(bytes, sizeof(bytes));
	buf_deinit(&text);
	return r;
}

/* Checks one entry of a list. 1: skip it. */
static int check_entry(const struct conf_key *key, const json_t *in, const struct conf_place *at,
		       struct err *e)
{
	const char *text = json_string_value(in);
	struct err why = { 0 };

	if (!text || strlen(text) != json_string_length(in))
		return conf_wrong(key, at, e);
	if (key->type != CONF_VALUES || value_ok(key, text, &why))
		return 0;
	if (key->flags & CONF_LENIENT) {
		warn_and_continue(key, at, "skipping this entry");
		return 1;
	}
	return wrong_because(key, at, &why, e);
}

static int check_list(const struct conf_key *key, json_t *in, const struct conf_place *at,
		      json_t **ret, struct err *e)
{
	json_t *out, *item;
	size_t i;
	int r = 0;

	if (!json_is_array(in) && !(key->flags & CONF_ONE_OR_MANY && json_is_string(in)))
		return conf_wrong(key, at, e);
	out = json_array();
	if (!out)
		return -ENOMEM;
	if (json_string_length(in) > 0) { /* "" is an empty list */
		r = check_entry(key, in, at, e);
		if (r == 0)
			json_array_append(out, in);
	}
	json_array_foreach (in, i, item) {
		r = check_entry(key, item, at, e);
		if (r < 0)
			break;
		if (r == 0)
			json_array_append(out, item);
	}
	if (r >= 0 && json_array_size(out) == 0 && key->flags & CONF_NOT_EMPTY)
		r = conf_wrong(key, at, e);
	if (r < 0) {
		json_decref(out);
		return r;
	}
	if (key->flags & CONF_ONE_OR_MANY && json_array_size(out) == 1) {
		*ret = json_incref(json_array_get(out, 0));
		json_decref(out);
	} else {
		*ret = out;
	}
	return 0;
}

static bool all_strings(const json_t *list)
{
	const json_t *item;
	size_t i;

	if (!json_is_array(list))
		return false;
	json_array_foreach (list, i, item) {
		if (!json_is_string(item))
			return false;
	}
	return true;
}

static int check_map(const struct conf_key *key, json_t *in, const struct conf_place *at,
		     json_t **ret, struct err *e)
{
	const char *name;
	json_t *value;

	if (json_is_null(in)) {
		*ret = json_incref(in);
		return 0;
	}
	if (!json_is_object(in))
		return conf_wrong(key, at, e);
	if (key->flags & CONF_NOT_EMPTY && json_object_size(in) == 0)
		return conf_wrong(key, at, e);
	json_object_foreach (in, name, value) {
		if (key->type == CONF_MAP ? !json_is_string(value) : !all_strings(value))
			return conf_wrong(key, at, e);
	}
	*ret = json_incref(in);
	return 0;
}

static int check_plain(const struct conf_key *key, json_t *in, const struct conf_place *at,
		       json_t **ret, struct err *e)
{
	bool ok = false;

	if (key->type == CONF_BOOL)
		ok = json_is_boolean(in);
	else if (key->type == CONF_DOUBLE)
		ok = json_is_number(in) &&
		     (!key->range || (json_number_value(in) > (double)key->range->min &&
				      json_number_value(in) < (double)key->range->max));
	else
		ok = json_is_integer(in) && in_range(key, json_integer_value(in));
	if (!ok)
		return conf_wrong(key, at, e);
	*ret = json_incref(in);
	return 0;
}

int conf_check(const struct conf_key *key, json_t *in, const struct conf_place *at, json_t **ret,
	       struct err *e)
{
	*ret = NULL;
	if (key->flags & CONF_ZERO_DEFAULT && conf_is_zero(key, in))
		return 0;
	switch (key->type) {
	case CONF_BOOL:
	case CONF_INT32:
	case CONF_INT64:
	case CONF_UINT64:
	case CONF_DOUBLE:
		return check_plain(key, in, at, ret, e);
	case CONF_DURATION:
		return check_duration(key, in, at, ret, e);
	case CONF_STRING:
	case CONF_VALUE:
		return check_string(key, in, at, ret, e);
	case CONF_HEX:
		return check_hex(key, in, at, ret, e);
	case CONF_STRINGS:
	case CONF_VALUES:
		return check_list(key, in, at, ret, e);
	case CONF_MAP:
	case CONF_LISTS:
		return check_map(key, in, at, ret, e);
	case CONF_OBJECT:
		/* The members of objects are checked one by one, so this is not reached. */
		return conf_wrong(key, at, e);
	}
	return -EINVAL;
}
