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

/* Checks the value @in of the key @key, and stores its canonical form in *@ret as a new reference.
 * *@ret is NULL if the default is to be used instead, as for an invalid duration with CONF_LENIENT,
 * or a zero value with CONF_ZERO_DEFAULT. Returns 0, -ENOMEM, or -EINVAL with a message. */
int conf_check(const struct conf_key *key, json_t *in, const struct conf_place *at, json_t **ret,
	       struct err *e);

/*
 * Returns whether @value is the zero value for the type of the key @key: false, 0, "", [] or null.
 * For a duration, returns true for "" but false for "0s", although conf_zero returns "0s".
 */
bool conf_is_zero(const struct conf_key *key, const json_t *value);

/* Returns a new reference to the default of the key @key, or to its zero value if it has no
 * default. Returns NULL if there is no memory. */
json_t *conf_default(const struct conf_key *key);

/* Returns a new reference to the zero value for the type of the key @key, or NULL if there is no
 * memory. */
json_t *conf_zero(const struct conf_key *key);

/* Sets @e to "NAME: must be ...", with the values that the key @key allows. Returns -EINVAL. */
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
 * - A string spells a value of that type: "3" an integer, "true" a boolean, "a,b" a list, or
 *   "key:value" an object. The string may also contain JSON text.
 * - A real number such as 3.0 stands for an integer.
 *
 * Consumes the caller's reference to @value. Returns the converted value, or @value itself if no
 * conversion applies.
 */
json_t *conf_unquote(const struct conf_key *key, json_t *value);

/* Writes the name of the environment variable for @key: @prefix, "_", and @key in upper case
 * without its underscores. For example, "CLUSTER_CRDT" and "trusted_peers" give
 * CLUSTER_CRDT_TRUSTEDPEERS. */
void conf_env_name(char out[CONF_NAME_MAX], const char *prefix, const char *key);
