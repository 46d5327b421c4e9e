#include "util/conf_internal.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "util/log.h"
#include "util/utf8.h"

/* The object being processed, and the names that lead to it. */
struct walk {
	const struct conf_source *src;
	const char *path;  /* "cluster.pubsub" */
	const char *env;   /* "CLUSTER_PUBSUB" */
	bool *by_env;      /* set if an environment variable was used */
	bool keeps_others; /* see struct conf_section */
};

static json_t *get_any_case(json_t *obj, const char *name)
{
	json_t *value = json_object_get(obj, name), *member;
	const char *key;

	if (value)
		return value;
	json_object_foreach (obj, key, member) {
		if (strcasecmp(key, name) == 0)
			return member;
	}
	return NULL;
}

json_t *conf_get(json_t *obj, const char *name)
{
	json_t *value = get_any_case(obj, name);

	return json_is_null(value) ? NULL : value;
}

json_t *conf_zero(const struct conf_key *key)
{
	static const char *const zeros[] = {
		[CONF_BOOL] = "false",  [CONF_INT32] = "0",     [CONF_INT64] = "0",
		[CONF_UINT64] = "0",    [CONF_DOUBLE] = "0.0",  [CONF_DURATION] = "\"0s\"",
		[CONF_STRING] = "\"\"", [CONF_VALUE] = "\"\"",  [CONF_HEX] = "\"\"",
		[CONF_STRINGS] = "[]",  [CONF_VALUES] = "[]",   [CONF_MAP] = "null",
		[CONF_LISTS] = "null",  [CONF_OBJECT] = "null",
	};

	return json_loads(zeros[key->type], JSON_DECODE_ANY, NULL);
}

bool conf_is_zero(const struct conf_key *key, const json_t *value)
{
	switch (key->type) {
	case CONF_BOOL:
		return json_is_false(value);
	case CONF_INT32:
	case CONF_INT64:
	case CONF_UINT64:
		return json_is_integer(value) && json_integer_value(value) == 0;
	case CONF_DOUBLE:
		return json_is_number(value) && fpclassify(json_number_value(value)) == FP_ZERO;
	case CONF_DURATION:
	case CONF_STRING:
	case CONF_VALUE:
	case CONF_HEX:
		return json_is_string(value) && json_string_length(value) == 0;
	case CONF_STRINGS:
	case CONF_VALUES:
		return (json_is_array(value) && json_array_size(value) == 0) ||
		       (key->flags & CONF_ONE_OR_MANY && json_is_string(value) &&
			json_string_length(value) == 0);
	case CONF_MAP:
	case CONF_LISTS:
	case CONF_OBJECT:
		return json_is_null(value);
	}
	return false;
}

json_t *conf_default(const struct conf_key *key)
{
	return key->def ? json_loads(key->def, JSON_DECODE_ANY, NULL) : conf_zero(key);
}

/* The value of a row in canonical form. */
static int row_value(const struct conf_key *key, json_t *in, const struct walk *walk, json_t **ret,
		     struct err *e)
{
	char name[CONF_NAME_MAX], var[CONF_NAME_MAX];
	const char *text = NULL;
	struct conf_place at = { .src = walk->src, .name = name };
	json_t *given = in ? json_incref(conf_get(in, key->name)) : NULL;
	int r = 0;

	*ret = NULL;
	snprintf(name, sizeof(name), "%s.%s", walk->path, key->name);
	conf_env_name(var, walk->env, key->name);
	if (walk->src->getenv && !(key->flags & CONF_NO_ENV))
		text = walk->src->getenv(var);
	if (text && *text && !utf8_valid(text, strlen(text))) {
		r = err_set(e, -EINVAL, "%s: must be valid UTF-8", var);
	} else if (text && *text) {
		json_decref(given);
		given = conf_env_value(key, text);
		at.name = var;
		at.from_env = true;
		*walk->by_env = true;
		if (!given)
			return -ENOMEM;
	}
	if (!given && in && key->flags & CONF_ZERO) {
		given = conf_zero(key);
		if (!given)
			return -ENOMEM;
	}
	if (given && r == 0) {
		given = conf_unquote(key, given);
		r = conf_check(key, given, &at, ret, e);
	}
	json_decref(given);
	if (r == -EINVAL && walk->src->lenient)
		r = 0;
	if (r == 0 && !*ret) {
		*ret = conf_default(key);
		r = *ret ? 0 : -ENOMEM;
	}
	return r;
}

static int walk_object(const struct conf_key *keys, json_t *in, const struct walk *walk,
		       json_t **ret, struct err *e);

static int row_object(const struct conf_key *key, json_t *in, const struct walk *walk, json_t **ret,
		      struct err *e)
{
	json_t *sub = in ? conf_get(in, key->name) : NULL;
	char path[CONF_NAME_MAX], env[CONF_NAME_MAX];
	struct walk below = { walk->src, path, env, walk->by_env, walk->keeps_others };

	snprintf(path, sizeof(path), "%s.%s", walk->path, key->name);
	conf_env_name(env, walk->env, key->name);
	return walk_object(key->sub, sub, &below, ret, e);
}

/* 1, 0 or -ENOMEM. */
static int is_default(const struct conf_key *key, const json_t *value)
{
	json_t *def = conf_default(key);
	int same = def ? json_equal(def, value) : -ENOMEM;

	json_decref(def);
	return same;
}

/* The value @value of a key without a row. A list has no variable. */
static int other_value(const char *name, json_t *value, json_t *in, const struct walk *walk,
		       json_t **ret, struct err *e)
{
	static const struct conf_key none = { .name = NULL };
	struct conf_key key = { .name = name, .type = CONF_STRING, .sub = &none };
	struct err ignored = { 0 };
	int r;

	if (json_is_object(value))
		return row_object(&key, in, walk, ret, e);
	if (json_is_boolean(value))
		key.type = CONF_BOOL;
	else if (json_is_number(value))
		key.type = json_is_integer(value) ? CONF_INT64 : CONF_DOUBLE;
	else if (!json_is_string(value)) {
		*ret = json_incref(value);
		return 0;
	}
	/* A variable that does not fit is no reason to stop: nobody here uses the value. */
	r = row_value(&key, in, walk, ret, &ignored);
	if (r != -EINVAL)
		return r;
	*ret = json_incref(value);
	return 0;
}

/* Adds the keys without a row to @out, or warns of them. */
static int walk_others(const struct conf_key *keys, json_t *in, const struct walk *walk,
		       json_t *out, struct err *e)
{
	const struct conf_key *key;
	const char *name;
	char shown[80];
	json_t *value, *kept;
	int r = 0;

	json_object_foreach (in, name, value) {
		for (key = keys; key->name && strcasecmp(key->name, name) != 0;)
			key++;
		if (key->name)
			continue;
		if (!walk->keeps_others)
			conf_warn(walk->src, "%s: %s.%s: unknown key, ignored", walk->src->file,
				  walk->path, log_quote(name, strlen(name), shown, sizeof(shown)));
		else if ((r = other_value(name, value, in, walk, &kept, e)) < 0)
			return r;
		else if (json_object_set_new(out, name, kept) < 0)
			return -ENOMEM;
	}
	return 0;
}

static int walk_object(const struct conf_key *keys, json_t *in, const struct walk *walk,
		       json_t **ret, struct err *e)
{
	const struct conf_key *key;
	json_t *out, *value;
	int r = 0;

	if (in && !json_is_object(in)) {
		if (!walk->src->lenient)
			return err_set(e, -EINVAL, "%s: %s: must be an object", walk->src->file,
				       walk->path);
		in = NULL;
	}
	out = json_object();
	if (!out)
		return -ENOMEM;
	for (key = keys; key->name; key++) {
		value = NULL;
		r = key->type == CONF_OBJECT ? row_object(key, in, walk, &value, e)
					     : row_value(key, in, walk, &value, e);
		if (r < 0)
			goto out;
		r = key->flags & CONF_OPTIONAL ? is_default(key, value) : 0;
		if (r != 0)
			json_decref(value);
		if (r < 0)
			goto out;
		if (r == 1)
			continue;
		if (json_object_set_new(out, key->name, value) < 0) {
			r = -ENOMEM;
			goto out;
		}
	}
	r = walk_others(keys, in, walk, out, e);
	if (r == 0)
		*ret = json_incref(out);
out:
	json_decref(out);
	return r;
}

int conf_normalize(const struct conf_section *section, json_t *in, const struct conf_source *src,
		   json_t **ret, bool *ret_env, struct err *e)
{
	bool by_env = false;
	struct walk walk = { src, section->path, section->env, &by_env, section->keeps_others };
	json_t *out = NULL;
	int r;

	r = walk_object(section->keys, json_is_null(in) ? NULL : in, &walk, &out, e);
	if (r == -ENOMEM)
		return err_sys(e, r, "%s: %s", src->file, section->path);
	if (r < 0)
		return r;
	*ret = out;
	if (ret_env)
		*ret_env = by_env;
	return 0;
}

static void each_idle(const struct conf_key *keys, json_t *doc, const char *path,
		      void (*each)(void *arg, const char *path), void *arg)
{
	for (const struct conf_key *key = keys; key->name; key++) {
		json_t *value = json_object_get(doc, key->name);
		char below[CONF_NAME_MAX];

		if (!value)
			continue;
		snprintf(below, sizeof(below), "%s.%s", path, key->name);
		if (key->type == CONF_OBJECT)
			each_idle(key->sub, value, below, each, arg);
		else if (key->flags & CONF_IDLE && !conf_is_zero(key, value) &&
			 is_default(key, value) == 0)
			each(arg, below);
	}
}

void conf_each_idle(const struct conf_section *section, json_t *doc,
		    void (*each)(void *arg, const char *path), void *arg)
{
	each_idle(section->keys, doc, section->path, each, arg);
}

static int hide(const struct conf_key *keys, json_t *doc)
{
	const struct conf_key *key;

	for (key = keys; key->name; key++) {
		json_t *value = conf_get(doc, key->name);

		if (!value)
			continue;
		if (key->type == CONF_OBJECT && hide(key->sub, value) < 0)
			return -ENOMEM;
		if (key->flags & CONF_SECRET && !conf_is_zero(key, value) &&
		    json_object_set_new(doc, key->name, json_string(CONF_HIDDEN)) < 0)
			return -ENOMEM;
	}
	return 0;
}

json_t *conf_public(const struct conf_section *section, json_t *doc)
{
	json_t *copy = json_deep_copy(doc);

	if (copy && hide(section->keys, copy) < 0) {
		json_decref(copy);
		return NULL;
	}
	return copy;
}
