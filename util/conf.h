/*
 * Reads sections of the configuration file. A table describes each section: each row (struct
 * conf_key) defines a key's JSON form, allowed values, default, and field in a C struct.
 *
 * There are two steps:
 * 1. conf_normalize turns the user's JSON into a *normalized* section. This step fills in defaults,
 *    applies environment variables, and checks every value. The result has the values in canonical
 *    form, and the keys in the order of the table.
 * 2. conf_store copies the values of the normalized section into the C struct.
 *
 * Some keys have no field in the C struct. pinfs therefore prints a configuration from the
 * normalized JSON, which has these keys too, and never from the struct.
 *
 * pinfs shares its configuration files with ipfs-cluster-service, and follows the same rules:
 * - A key with the value null is treated as absent.
 * - Keys are not case-sensitive.
 * - An absent key normally gets its default. A key with the flag CONF_ZERO gets its default only if
 *   the whole section is missing. If the section exists but lacks such a key, the value is zero or
 *   empty.
 *
 * Any thread may call these functions.
 * Source: ipfs-cluster 1.1.6 config/util.go, envconfig (kelseyhightower), Go encoding/json.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/err.h"

/* Buffer size for a key's path, such as "cluster.secret", or for the name of an environment
 * variable. It includes the terminating zero. */
#define CONF_NAME_MAX 192

/* The type of a key's value, which decides the C type of its field. */
enum conf_type {
	CONF_BOOL,
	CONF_INT32,
	CONF_INT64,
	CONF_UINT64, /* stored as uint64_t, but JSON integers are limited to 2^63 - 1 */
	CONF_DOUBLE,
	CONF_DURATION, /* a Go duration such as "1h30m", stored as int64_t ms, rounded up */
	CONF_STRING,   /* stored as char *, never NULL */
	CONF_STRINGS,  /* a list of strings, stored as a struct conf_list of char * */
	CONF_VALUE,    /* a string that conf_key.codec converts to a C value */
	/*
	 * A list of strings. conf_key.codec converts each to a C value, and these values are stored
	 * in a struct conf_list.
	 */
	CONF_VALUES,
	/* Hexadecimal text, stored as an array of conf_key.size bytes. With the value "", all bytes
	 * are zero. */
	CONF_HEX,
	CONF_MAP, /* an object whose values are strings, stored as a struct conf_map */
	/* An object whose values are lists of strings, stored as a struct conf_map with one pair
	 * for each string: {"a":["x","y"]} gives the pairs a=x and a=y. */
	CONF_LISTS,
	/*
	 * A nested object, whose keys conf_key.sub describes. The object has no C struct of its
	 * own: conf_key.offset of each nested key counts from the start of the section's struct.
	 */
	CONF_OBJECT,
};

enum conf_flag {
	CONF_STORED = 1 << 0, /* the key has a field in the C struct */
	/* If the section exists but lacks the key, the value is zero or empty instead of the
	 * default. */
	CONF_ZERO = 1 << 1,
	CONF_ZERO_DEFAULT = 1 << 2, /* a zero or empty value is replaced by the default */
	/* The normalized section omits the key if its value is the default. */
	CONF_OPTIONAL = 1 << 3,
	CONF_SECRET = 1 << 4, /* conf_public hides the value */
	/*
	 * For a list with one element, the normalized section has "a" instead of ["a"]. Both forms
	 * are valid input.
	 */
	CONF_ONE_OR_MANY = 1 << 5,
	CONF_NOT_EMPTY = 1 << 6, /* an empty list, object or string is invalid */
	CONF_NONZERO = 1 << 7,   /* an integer or duration of 0 is invalid */
	/* An invalid duration or list entry causes a warning, not an error. The duration then gets
	 * its default, and the list entry is skipped. */
	CONF_LENIENT = 1 << 8,
	CONF_NO_ENV = 1 << 9, /* no environment variable overrides the key */
	/*
	 * The key has no effect in pinfs. conf_normalize still checks its value, and includes the
	 * key in the normalized section.
	 */
	CONF_IDLE = 1 << 10,
};

/*
 * The allowed range of a number or duration. The limits of a duration are in nanoseconds, although
 * its field in the C struct is in milliseconds.
 */
struct conf_range {
	/* The limits are exclusive for a CONF_DOUBLE, and inclusive for all other types. */
	int64_t min, max;
	/* The range in words, such as "above 0". Error messages print it after "must be a number"
	 * or "must be a duration". */
	const char *text;
};

/* Converts a string of the configuration to a C value, such as a multiaddress. */
struct conf_codec {
	size_t size;      /* size of the C value in bytes */
	const char *what; /* names the expected value in messages, such as "a multiaddress" */
	/* Parses @text into the C value at @ret. Returns 0 or -errno. */
	int (*parse)(const char *text, void *ret, struct err *e);
};

/* Describes one key of a section. */
struct conf_key {
	const char *name;
	enum conf_type type;
	unsigned flags; /* bits of enum conf_flag */
	size_t offset;  /* offset of the key's field in the C struct, if CONF_STORED is set */
	size_t size;    /* number of bytes of a CONF_HEX value */
	/* The limits of a number or duration; NULL allows any value that fits the type. */
	const struct conf_range *range;
	const struct conf_codec *codec; /* the parser for CONF_VALUE and CONF_VALUES */
	/* The allowed values of a CONF_STRING, written as "a|b"; NULL allows any string. */
	const char *choices;
	const char *def; /* the default as JSON text; NULL means zero or empty */
	/* The keys of a CONF_OBJECT. The array ends with a row without a name. */
	const struct conf_key *sub;
};

/* Describes one section of the configuration file. */
struct conf_section {
	const char *path; /* the section's path in the file, such as "consensus.crdt" */
	/*
	 * The prefix of the section's environment variables. With "CLUSTER_CRDT", the variable
	 * CLUSTER_CRDT_TRUSTEDPEERS overrides the key "trusted_peers".
	 */
	const char *env;
	const struct conf_key *keys; /* the array ends with a row without a name */
	/*
	 * Checks constraints across keys, and sets the fields that are computed from other fields.
	 * @conf is the struct that conf_store has just filled. The callback may be NULL. Returns 0,
	 * or -errno with a message in @e. The message must begin with the name of the invalid key,
	 * because conf_store puts the section's path before it.
	 */
	int (*check)(void *conf, struct err *e);
	/*
	 * Decides what conf_normalize does with keys of the file that are not in @keys. If the flag
	 * is false, conf_normalize drops them with a warning. If the flag is true, conf_normalize
	 * copies them to the normalized section. An environment variable can then override such a
	 * key if the file gives it a string, number or boolean. The new value must have the same
	 * type as the one in the file.
	 */
	bool keeps_others;
};

struct conf_list {
	/*
	 * An array of @n elements. For CONF_STRINGS, each is a char * with its own allocation. For
	 * CONF_VALUES, each is a C value of conf_codec.size bytes.
	 */
	void *v;
	size_t n;
};

struct conf_pair {
	char *key, *value;
};

struct conf_map {
	struct conf_pair *v;
	size_t n;
};

/* The context for reading a configuration: the name of the file, access to environment variables,
 * and the handling of warnings and invalid values. */
struct conf_source {
	const char *file; /* the file's name for messages, such as "service.json" */
	/*
	 * Looks up an environment variable like getenv(3). A variable with an empty value is
	 * ignored. If the callback is NULL, the whole environment is ignored.
	 */
	char *(*getenv)(const char *name);
	void (*warn)(void *arg, const char *msg); /* receives each warning; may be NULL */
	void *arg;                                /* passed to @warn */
	/*
	 * If true, an invalid value of any key is no error, and is replaced by its default.
	 * conf_store then also ignores a failure of conf_section.check.
	 */
	bool lenient;
};

/* Builds the normalized form of the section @in: with defaults, environment variables and checked
 * values. @in is borrowed; NULL or JSON null means that the section is missing. The caller owns
 * *@ret. @ret_env, unless NULL, receives whether an environment variable was used. Returns 0,
 * -ENOMEM, or -EINVAL for an invalid value. */
int conf_normalize(const struct conf_section *section, json_t *in, const struct conf_source *src,
		   json_t **ret, bool *ret_env, struct err *e);

/*
 * Fills the zeroed struct @conf from the normalized section @doc, and calls @section->check. Error
 * messages begin with @src->file. Returns 0 or -errno. The caller must call conf_clear even after a
 * failure.
 */
int conf_store(const struct conf_section *section, json_t *doc, const struct conf_source *src,
	       void *conf, struct err *e);

/* Frees everything that conf_store allocated. */
void conf_clear(const struct conf_section *section, void *conf);

/*
 * Reports settings that have no effect in pinfs: calls @each with the path of every CONF_IDLE key
 * in the normalized section @doc. Skips keys whose value is zero, empty or the default.
 */
void conf_each_idle(const struct conf_section *section, json_t *doc,
		    void (*each)(void *arg, const char *path), void *arg);

/* Returns a copy of the normalized section @doc with its secrets replaced by CONF_HIDDEN, or NULL
 * if there is no memory. The caller owns the copy. */
json_t *conf_public(const struct conf_section *section, json_t *doc);

#define CONF_HIDDEN "XXX_hidden_XXX" /* shown in place of a secret */

/*
 * Calls @each with the name of each environment variable that can override a key of @section.
 *
 * If @section->keeps_others is set, variables can also override keys that are not in the table, so
 * their names are unknown. The function then calls @each once more, with the section's prefix
 * followed by "_". That name stands for all variables that begin with it.
 */
void conf_each_env(const struct conf_section *section, void (*each)(void *arg, const char *name),
		   void *arg);

/*
 * Looks up @name in the object @obj, ignoring letter case. Returns a borrowed reference to the
 * member, or NULL if it is absent or null.
 */
json_t *conf_get(json_t *obj, const char *name);
