/*
 * Private to util/conf*.c: checks a single value of the configuration, and reads values from
 * environment variables. Any thread may call these functions.
 */
#pragma once

#include "util/conf.h"

/* Says where a value came from, for error messages. */
struct conf_place {
	const struct conf_source *src;
	const char *name; /* the key's path, such as "cluster.secret", or the variable's name */
	bool from_env;    /* true if @name is an environment variable */
};

/*
 * Checks the value @in of the key @key, and stores its canonical form in *@ret as a new reference.
 * Returns 0, -ENOMEM, or -EINVAL with a message.
 *
 * In these cases it returns 0 and sets *@ret to NULL, and the caller uses the key's default:
 * - The value is zero or empty, and @key->flags has CONF_ZERO_DEFAULT.
 * - The text of a duration cannot be parsed, and @key->flags has CONF_LENIENT.
 * - The text of a duration is empty.
 */
int conf_check(const struct conf_key *key, json_t *in, const struct conf_place *at, json_t **ret,
	       struct err *e);

/*
 * Returns whether @value is zero or empty for the type of the key @key: false for a boolean, 0 for
 * a number, "" for a string, [] for a list, or null for an object. A duration is tested as a
 * string, so the result is true for "" and false for "0s".
 */
bool conf_is_zero(const struct conf_key *key, const json_t *value);

/* Returns a new reference to the default of the key @key, or to its zero value if it has no
 * default. Returns NULL if there is no memory. */
json_t *conf_default(const struct conf_key *key);

/*
 * Creates the zero value for the type of the key @key: the JSON value false, 0, "", [] or null, or
 * "0s" for a duration. Returns a new reference, or NULL if there is no memory.
 *
 * conf_is_zero returns true for all these values except "0s".
 */
json_t *conf_zero(const struct conf_key *key);

/*
 * Reports an invalid value in @e. The message names the place @at, and says what the key @key
 * allows, such as "must be true or false". Returns -EINVAL.
 */
int conf_wrong(const struct conf_key *key, const struct conf_place *at, struct err *e);

/* Formats a warning and passes it to the callback @src->warn, if there is one. */
void conf_warn(const struct conf_source *src, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/*
 * Converts the @text of an environment variable to a new JSON value. If @key has an integer type, a
 * decimal, octal (010) or hexadecimal (0x10) number becomes a JSON integer. In all other cases, the
 * result is a JSON string. Returns NULL if there is no memory.
 */
json_t *conf_env_value(const struct conf_key *key, const char *text);

/*
 * Converts @value to the JSON type that the key @key expects, in two cases:
 * - @value is a string, but the key expects another type. For example, "3" becomes an integer,
 *   "true" becomes a boolean, "a,b" becomes a list, and "key:value" becomes an object. The string
 *   may also hold a list or object in JSON syntax.
 * - @value is a real number without a fraction, such as 3.0, and the key expects an integer.
 *
 * Consumes the caller's reference to @value. Returns the converted value, or @value itself if no
 * conversion applies.
 */
json_t *conf_unquote(const struct conf_key *key, json_t *value);

/* Writes the name of the environment variable for @key: @prefix, "_", and @key in upper case
 * without its underscores. For example, "CLUSTER_CRDT" and "trusted_peers" give
 * CLUSTER_CRDT_TRUSTEDPEERS. */
void conf_env_name(char out[CONF_NAME_MAX], const char *prefix, const char *key);
