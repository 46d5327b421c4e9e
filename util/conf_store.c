#include "util/conf_internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/base_enc.h"
#include "util/duration.h"
#include "util/spelling.h"

static size_t element_size(const struct conf_key *key)
{
	return key->type == CONF_VALUES ? key->codec->size : sizeof(char *);
}

static int store_string(const char *text, void *at)
{
	char *copy = strdup(text);

	if (!copy)
		return -ENOMEM;
	memcpy(at, &copy, sizeof(copy));
	return 0;
}

static int store_entry(const struct conf_key *key, json_t *value, void *at, struct err *e)
{
	return key->type == CONF_VALUES ? key->codec->parse(json_string_value(value), at, e)
					: store_string(json_string_value(value), at);
}

static int store_list(const struct conf_key *key, json_t *value, void *at, struct err *e)
{
	size_t i, n = json_is_string(value) ? 1 : json_array_size(value);
	struct conf_list list = { 0 };
	int r = 0;

	if (n > 0) {
		list.v = calloc(n, element_size(key));
		if (!list.v)
			return -ENOMEM;
	}
	for (i = 0; i < n && r >= 0; i++) {
		r = store_entry(key, json_is_string(value) ? value : json_array_get(value, i),
				(char *)list.v + i * element_size(key), e);
		list.n = i + (r >= 0);
	}
	memcpy(at, &list, sizeof(list));
	return r < 0 ? r : 0;
}

/* Stores a key-value pair for each member of @value, or for each string if the member is a list. */
static int store_map(json_t *value, void *at)
{
	struct conf_map map = { 0 };
	const char *key;
	json_t *member;
	size_t n = 0;
	int r = 0;

	json_object_foreach (value, key, member)
		n += json_is_array(member) ? json_array_size(member) : 1;
	if (n > 0) {
		map.v = calloc(n, sizeof(*map.v));
		if (!map.v)
			return -ENOMEM;
	}
	json_object_foreach (value, key, member) {
		n = json_is_array(member) ? json_array_size(member) : 1;
		for (size_t i = 0; i < n; i++) {
			json_t *text = json_is_array(member) ? json_array_get(member, i) : member;
			struct conf_pair *p = &map.v[map.n++];

			p->key = strdup(key);
			p->value = strdup(json_string_value(text));
			if (!p->key || !p->value)
				r = -ENOMEM;
		}
	}
	memcpy(at, &map, sizeof(map));
	return r;
}

static int store_duration(const char *text, void *at)
{
	int64_t ns;
	int r = spelled_duration(text, strlen(text), &ns);

	if (r < 0)
		return r;
	ns = duration_ms(ns);
	memcpy(at, &ns, sizeof(ns));
	return 0;
}

static void store_number(const struct conf_key *key, json_t *value, void *at)
{
	int64_t n = json_integer_value(value);
	int32_t small = (int32_t)n;
	double real = json_number_value(value);

	if (key->type == CONF_INT32)
		memcpy(at, &small, sizeof(small));
	else if (key->type == CONF_DOUBLE)
		memcpy(at, &real, sizeof(real));
	else
		memcpy(at, &n, sizeof(n));
}

static int store_value(const struct conf_key *key, json_t *value, void *at, struct err *e)
{
	bool b = json_is_true(value);
	int r;

	switch (key->type) {
	case CONF_BOOL:
		memcpy(at, &b, sizeof(b));
		return 0;
	case CONF_INT32:
	case CONF_INT64:
	case CONF_UINT64:
	case CONF_DOUBLE:
		store_number(key, value, at);
		return 0;
	case CONF_DURATION:
		return store_duration(json_string_value(value), at);
	case CONF_STRING:
		return store_string(json_string_value(value), at);
	case CONF_STRINGS:
	case CONF_VALUES:
		return store_list(key, value, at, e);
	case CONF_VALUE:
		if (json_string_length(value) == 0)
			return 0;
		return key->codec->parse(json_string_value(value), at, e);
	case CONF_HEX:
		r = base16_decode(json_string_value(value), json_string_length(value), at,
				  key->size);
		return r < 0 ? r : 0;
	case CONF_MAP:
	case CONF_LISTS:
		return store_map(value, at);
	case CONF_OBJECT:
		return 0;
	}
	return -EINVAL;
}

static int store_rows(const struct conf_key *keys, json_t *doc, char *conf, struct err *e)
{
	int r = 0;

	for (const struct conf_key *key = keys; key->name && r == 0; key++) {
		json_t *value = json_object_get(doc, key->name);

		if (key->type == CONF_OBJECT) {
			r = store_rows(key->sub, value, conf, e);
		} else if (key->flags & CONF_STORED) {
			value = value ? json_incref(value) : conf_default(key);
			if (!value)
				return -ENOMEM;
			r = store_value(key, value, conf + key->offset, e);
			json_decref(value);
		}
	}
	return r;
}

int conf_store(const struct conf_section *section, json_t *doc, const struct conf_source *src,
	       void *conf, struct err *e)
{
	struct err why = { 0 };
	int r = store_rows(section->keys, doc, conf, e);

	if (r < 0)
		return err_sys(e, r, "%s: %s", src->file, section->path);
	r = section->check ? section->check(conf, &why) : 0;
	return r < 0 && !src->lenient
		   ? err_set(e, r, "%s: %s.%s", src->file, section->path, why.msg)
		   : 0;
}

static void clear_list(const struct conf_key *key, void *at)
{
	struct conf_list list;
	size_t i;

	memcpy(&list, at, sizeof(list));
	for (i = 0; key->type == CONF_STRINGS && i < list.n; i++)
		free(((char **)list.v)[i]);
	free(list.v);
	memset(at, 0, sizeof(list));
}

static void clear_map(void *at)
{
	struct conf_map map;
	size_t i;

	memcpy(&map, at, sizeof(map));
	for (i = 0; i < map.n; i++) {
		free(map.v[i].key);
		free(map.v[i].value);
	}
	free(map.v);
	memset(at, 0, sizeof(map));
}

static void clear_rows(const struct conf_key *keys, char *conf)
{
	const struct conf_key *key;
	char *text;

	for (key = keys; key->name; key++) {
		char *at = conf + key->offset;

		if (key->type == CONF_OBJECT)
			clear_rows(key->sub, conf);
		if (!(key->flags & CONF_STORED))
			continue;
		if (key->type == CONF_STRINGS || key->type == CONF_VALUES) {
			clear_list(key, at);
		} else if (key->type == CONF_MAP || key->type == CONF_LISTS) {
			clear_map(at);
		} else if (key->type == CONF_HEX) {
			explicit_bzero(at, key->size);
		} else if (key->type == CONF_STRING) {
			memcpy(&text, at, sizeof(text));
			free(text);
			text = NULL;
			memcpy(at, &text, sizeof(text));
		}
	}
}

void conf_clear(const struct conf_section *section, void *conf)
{
	clear_rows(section->keys, conf);
}
