/*
 * Parses the options of a pin as users write them: in JSON documents, tables, HTTP queries and
 * forms. An option has the same names and values everywhere. Names ignore letter case, "_", "-" and
 * spaces. Values may be written as util/spelling.h describes.
 *
 * A "listing" is a list of pins that a program has printed, such as the output of `ipfs pin ls`. It
 * shows only some options of each pin. A "status listing" shows the status of each pin, such as
 * "pinned" or "unpinning", possibly for several peers.
 *
 * A "short form" is an option that no stored pin has, and that stands for other keys: "expire_in",
 * "replication" and "meta-KEY". If a pin has it beside those keys, a user has added it, so it wins.
 *
 * One thread at a time may use a struct pin_options.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "types/pin.h"
#include "util/err.h"

/* One bit for each field of a pin, to build sets of fields. */
enum {
	PIN_KEY_REPLICATION_MIN = 1 << 0,
	PIN_KEY_REPLICATION_MAX = 1 << 1,
	PIN_KEY_NAME = 1 << 2,
	PIN_KEY_MODE = 1 << 3,
	PIN_KEY_SHARD_SIZE = 1 << 4,
	PIN_KEY_USER_ALLOCATIONS = 1 << 5,
	PIN_KEY_EXPIRE_AT = 1 << 6,
	PIN_KEY_METADATA = 1 << 7,
	PIN_KEY_PIN_UPDATE = 1 << 8,
	PIN_KEY_ORIGINS = 1 << 9,
	PIN_KEY_CID = 1 << 10,
	PIN_KEY_TYPE = 1 << 11,
	PIN_KEY_ALLOCATIONS = 1 << 12,
	PIN_KEY_MAX_DEPTH = 1 << 13,
	PIN_KEY_REFERENCE = 1 << 14,
	PIN_KEY_TIMESTAMP = 1 << 15,
	PIN_KEY_ALL = (1 << 16) - 1, /* the keys that the JSON of every pin contains */
	/* The fields that the cluster decides, and that clients cannot set. */
	PIN_KEY_STATE = PIN_KEY_TYPE | PIN_KEY_ALLOCATIONS | PIN_KEY_MAX_DEPTH | PIN_KEY_REFERENCE |
			PIN_KEY_TIMESTAMP,
};

/* The value of a metadata entry that an edit removes. It is not UTF-8, so no input can contain it,
 * and pin_json_check refuses to store a pin with it. */
#define PIN_REMOVED_VALUE "\xff"

/* What the metadata of an input does to that of an existing pin, if the input has any. */
enum pin_labels {
	PIN_LABELS_REPLACE, /* It replaces all entries. */
	PIN_LABELS_MERGE,   /* It changes single entries, and keeps the others. */
	PIN_LABELS_CLEAR,   /* It replaces all entries except for those that files/ has written. */
};

/* Records which keys a parser has found in the input for one pin, and what kind of input it was. */
struct pin_json_keys {
	unsigned given;   /* the PIN_KEY_* bits of the keys that had a value */
	unsigned present; /* the PIN_KEY_* bits of all keys, even null or empty ones */
	unsigned unknown; /* number of unknown keys */
	/* The unknown key that an error message names, truncated to fit. It is the first key that
	 * looks like a typo, or the first unknown key if none does. */
	char first_unknown[64];
	char nearest[32];     /* the known key that resembles @first_unknown, or "" */
	bool mistyped;        /* true if an unknown key looks like a typo of a known one */
	int64_t expire_in_ns; /* the expiry if it was given as a duration, otherwise 0 */
	/* A key of a JSON pin that has no effect, truncated to fit, and the option that its writer
	 * seems to mean. @meant is NULL if there is no such key. */
	char ineffective[32];
	const char *meant;

	/* True for the options of a line "CID {options}". @given then includes the null keys. */
	bool is_edit;
	enum pin_labels labels;

	/* True if the CID is only a part of another pin's content. `ipfs pin ls` calls such a CID
	 * "indirect". `ipfs add` prints one for each file within a folder. */
	bool indirect;
	/* True if the input is an entry of a listing, not a complete pin. A missing key then leaves
	 * the option of an existing pin unchanged, instead of resetting it to the default. */
	bool is_listed;
	/* True if the input is an entry of a status listing, and so reports the status of a pin. */
	bool is_status;
	/* An entry of a status listing can have one status per peer. @peers_gone counts the
	 * statuses which mean that the CID has left the pinset, such as "unpinning". @peers_pinned
	 * counts those which mean that it is still in the pinset. */
	unsigned peers_gone, peers_pinned;
};

/* The destination of parsed options. The caller sets the fields up to @is_query, and zeroes the
 * rest. */
struct pin_options {
	struct pin *pin; /* receives the values, and owns their memory */
	enum pin_mode *mode;
	struct pin_json_keys *keys;
	/* The options are those of a URL, in which short forms do not win: as in IPFS Cluster,
	 * "expire-at" overrides "expire-in". */
	bool is_query;

	/* read-only for callers */
	bool never_expires; /* the expiry was given as the word "never" */

	/* private */
	/* The PIN_KEY_* bits of the fields that short forms have set, and that other keys have. */
	unsigned by_short_form, by_name;
	/* The values of the short forms, which pin_options_finish applies. */
	int64_t short_expiry;
	int32_t short_factor;
	struct pin_meta *labels;
	size_t n_labels;
	/* True if the key "type" held a mode such as "recursive" instead of a pin type, as in the
	 * output of `ipfs pin ls`. */
	bool listed;
	enum pin_mode listed_mode; /* the mode that "type" held, if @listed is true */
};

/* Bits of pin_option.flags. */
enum {
	PIN_OPTION_LIST = 1, /* the value is a list of peers or addresses */
	/* The name is an alias, such as "title" for "name". Its value is ignored if the same input
	 * has already set the field. */
	PIN_OPTION_OTHER = 2,
	/* Other programs use the name of this option, such as "type", for something else. So when
	 * pinfs reads a listing that such a program has written, it ignores an invalid value. */
	PIN_OPTION_LOOSE = 4,
	PIN_OPTION_ENTRY = 8, /* the name is "meta-KEY", and sets one metadata entry */
	/* A user may upload content whose CID is pinned already. The upload may then change this
	 * option of the existing pin, but only for the better. For example, the expiry can become
	 * later, but not earlier. See cluster/pins/added.h. */
	PIN_OPTION_IMPROVES = 16,
	PIN_OPTION_SHORT = 32, /* the name is a short form */
};

/* A name by which users can set a field of a pin. */
struct pin_option {
	const char *name;
	/* @key has the PIN_KEY_* bits of the fields that the option sets. @flags has PIN_OPTION_*
	 * bits. */
	unsigned key, flags;
	/* Parses and sets the value. If NULL, the default parser for the field's type is used. */
	int (*set)(struct pin_options *options, const char *text, size_t n, struct err *e);
};

/* Returns the option with this name or alias, or NULL if there is none. */
const struct pin_option *pin_option_find(const char *name, size_t n);

/* Records in @keys that the input has the unknown key @name, and whether it looks like a typo. */
void pin_option_note_unknown(struct pin_json_keys *keys, const char *name, size_t n);

/* Returns the option of which the unknown key @name looks like a typo, or NULL. The CID and the
 * fields that the cluster decides are no options. */
const struct pin_option *pin_option_resembled(const char *name, size_t n);

/* Returns 0, or -EINVAL if @keys records a key that seems to mean an option, but has no effect. */
int pin_option_check_effect(const struct pin_json_keys *keys, struct err *e);

/*
 * Checks the unknown keys that @keys records. The first matching case decides the result:
 * 1. 0 if the input contains all keys of PIN_KEY_ALL. Such input is a complete pin, to which a
 *    newer release may have added keys.
 * 2. -EINVAL with a message if an unknown key looks like a typo.
 * 3. -EINVAL with a message if @strict is true and any key is unknown.
 * 4. Otherwise 0.
 */
int pin_option_check_unknown(const struct pin_json_keys *keys, bool strict, struct err *e);

/*
 * Checks whether the parsed input, as recorded in @keys, is a valid request to pin. Returns 0, or
 * -EINVAL if:
 * - the input is an entry of a status listing (@keys->is_status),
 * - Kubo lists the CID only as part of another pin (@keys->indirect), or
 * - pin_option_check_unknown, called with @strict, rejects an unknown key.
 */
int pin_option_check_request(const struct pin_json_keys *keys, bool strict, struct err *e);

/*
 * Parses the @n bytes at @text as a value of @option, and stores the value in @options. If @option
 * is a list, appends the value as one entry. Returns 0, -ENOMEM, -EFBIG if the list is full, or
 * -EINVAL with a message that names the value but not the option.
 */
int pin_option_set(struct pin_options *options, const struct pin_option *option, const char *text,
		   size_t n, struct err *e);

/*
 * Sets the option called @name from the @n bytes at @value.
 * - The name "meta-KEY" sets the metadata entry KEY.
 * - With any other name, an empty @value is ignored.
 * - If the option is a list, commas separate the entries in @value.
 * - An unknown @name is no error, and is recorded in @options->keys.
 *
 * Returns the same codes as pin_option_set, but the message also names the option.
 */
int pin_option_set_text(struct pin_options *options, const char *name, const char *value, size_t n,
			struct err *e);

/*
 * If the value of @option is a list or a CID, empties that field of @options->pin. Does nothing for
 * other options. Parsers call this function for a JSON null. They also call it before they read a
 * list, because a repeated option must replace the earlier list instead of extending it.
 */
void pin_option_clear(struct pin_options *options, const struct pin_option *option);

/* Appends a metadata entry to the pin. Does not copy the texts, which must live as long as the pin.
 * Returns 0, -ENOMEM, or -EFBIG if there are too many entries. */
int pin_option_add_metadata(struct pin_options *options, const struct pin_text *key,
			    const struct pin_text *value, struct err *e);

/*
 * Completes the pin after its last option:
 * - Applies each short form again if the input also has all keys that it stands for. So a single
 *   factor after "replication" still counts.
 * - Sorts the metadata.
 * - Takes the mode from the key "type" if that was "recursive" or "direct", as Kubo writes it.
 *
 * Returns 0, -ENOMEM, -EFBIG for too many metadata entries, or -EINVAL if "type" and "mode"
 * contradict each other.
 */
int pin_options_finish(struct pin_options *options, struct err *e);

/* Copies the options selected by @keys (PIN_KEY_* bits) from the pin @from to @pin, except for the
 * mode. Lists and texts still point into the memory of @from. */
void pin_options_take(struct pin *pin, const struct pin *from, unsigned keys);
