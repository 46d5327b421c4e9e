#include "types/pin_option.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "types/cid_text.h"
#include "types/pin_field.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/rfc3339.h"
#include "util/spelling.h"
#include "util/utf8.h"

#define SHOWN_MAX 60 /* bytes of a value in a message */

/* ---- values ---- */

/* Reports an invalid value with the message "VALUE reason". */
static int refuse(const char *text, size_t n, const char *reason, struct err *e)
{
	return err_set(e, -EINVAL, "\"%.*s\" %s",
		       (int)(n <= SHOWN_MAX ? n : utf8_span(text, SHOWN_MAX)), text, reason);
}

static int set_integer(int32_t *ret, const char *text, size_t n, struct err *e)
{
	bool negative;
	uint64_t value;
	int r = spelled_integer(text, n, &negative, &value);

	if (r == -ERANGE || (r == 0 && value > (uint64_t)INT32_MAX + negative))
		return refuse(text, n, "is too large", e);
	if (r < 0)
		return refuse(text, n, "is not an integer: write it like 3 or -1", e);
	*ret = (int32_t)(negative ? -(int64_t)value : (int64_t)value);
	return 0;
}

static int set_time(int64_t *ret, const char *text, size_t n, struct err *e)
{
	char reason[SPELLED_FIX_MAX + 16], fix[SPELLED_FIX_MAX] = "";
	int64_t seconds;

	if (spelled_time(text, n, &seconds, fix) < 0) {
		snprintf(reason, sizeof(reason), "is unclear: %s", fix);
		return refuse(text, n, reason, e);
	}
	*ret = seconds == RFC3339_UNSET ? PIN_TIME_UNSET : seconds;
	return 0;
}

static int set_cid(struct cid *ret, const char *text, size_t n, struct err *e)
{
	struct cid cid;
	int r = cid_text_parse(text, n, &cid, e);

	if (r == 0)
		cid_copy(ret, &cid);
	return r;
}

/* Compares @text with @word, ignoring case and surrounding blanks. */
static bool word_is(struct pin_text text, const char *word)
{
	cid_text_trim(&text);
	return text.n == strlen(word) && strncasecmp(text.p, word, text.n) == 0;
}

/* Parses a pin mode. Returns 1 for a mode or for "indirect", which is recorded in @options->keys,
 * and 0 for any other text. */
static int read_mode(struct pin_options *options, struct pin_text text, enum pin_mode *ret)
{
	*ret = word_is(text, "direct") ? PIN_MODE_DIRECT : PIN_MODE_RECURSIVE;
	if (*ret == PIN_MODE_DIRECT || word_is(text, "recursive"))
		return 1;
	text.n = text.n < strlen("indirect") ? 0 : strlen("indirect"); /* "indirect through CID" */
	options->keys->indirect |= word_is(text, "indirect");
	return options->keys->indirect;
}

/* Sets the pin type from its name, or from the bit value that IPFS Cluster wrote before 1.0.
 * Returns 1 if @text is a mode, which Kubo calls the type. */
static int set_type(struct pin_options *options, const struct pin_text text, struct err *e)
{
	for (unsigned t = PIN_TYPE_BAD; t <= PIN_TYPE_SHARD; t++) {
		char bit[4];

		snprintf(bit, sizeof(bit), "%u", 1u << t);
		if (!word_is(text, pin_type_name(t)) && !word_is(text, bit))
			continue;
		options->pin->type = t;
		return 0;
	}
	options->listed = read_mode(options, text, &options->listed_mode);
	return options->listed ? 1 : refuse(text.p, text.n, "is not a type: write \"pin\"", e);
}

/* Sets a field by its type, or adds one entry to a list. */
static int set_field(struct pin_options *options, const struct pin_field *field, const char *text,
		     size_t n, struct err *e)
{
	void *at = pin_member(options->pin, field->value.at);

	switch (field->value.kind) {
	case MP_IGNORED:
		if (read_mode(options, (struct pin_text){ text, n }, options->mode))
			return 0;
		return refuse(text, n, "is not a mode: write \"recursive\" or \"direct\"", e);
	case MP_PIN_TYPE:
		return set_type(options, (struct pin_text){ text, n }, e);
	case MP_INT32:
		return set_integer(at, text, n, e);
	case MP_UINT:
		if (spelled_size(text, n, at) == 0)
			return 0;
		return refuse(text, n, "is not a size: write it like 1000000 or 100MB", e);
	case MP_SECONDS:
		return set_time(at, text, n, e);
	case MP_CID:
		return set_cid(at, text, n, e);
	case MP_TEXT:
		return pin_copy_text(options->pin, at, text, n);
	default:
		return pin_add_text(options->pin, field, text, n, e);
	}
}

static int set_both(struct pin_options *options, const char *text, size_t n, struct err *e)
{
	int r = set_integer(&options->pin->replication_min, text, n, e);

	options->pin->replication_max = options->pin->replication_min;
	return r;
}

/* Sets "everywhere", which ipfs-cluster 0.3.0 had in place of the replication factors. */
static int set_everywhere(struct pin_options *options, const char *text, size_t n, struct err *e)
{
	if (n == 4 && strncasecmp(text, "true", n) == 0)
		options->pin->replication_min = options->pin->replication_max = -1;
	return 0;
}

static int set_expire_in(struct pin_options *options, const char *text, size_t n, struct err *e)
{
	int64_t ns;

	if (spelled_duration(text, n, &ns) < 0)
		return refuse(text, n, "is not a duration: write it like 90d or 12h", e);
	if (ns < NS_PER_S)
		return refuse(text, n, "is too short", e);
	options->keys->expire_in_ns = ns;
	options->pin->expire_at = (clock_now_ns() / 2 + ns / 2) / (NS_PER_S / 2);
	return 0;
}

/* ---- names ---- */

#define FACTORS (PIN_KEY_REPLICATION_MIN | PIN_KEY_REPLICATION_MAX)

/* Option names besides the field names. They come from URL queries, older releases of ipfs-cluster,
 * and other programs. */
static const struct pin_option others[] = {
	{ "replication_min", PIN_KEY_REPLICATION_MIN, PIN_OPTION_OTHER },
	{ "replication_max", PIN_KEY_REPLICATION_MAX, PIN_OPTION_OTHER },
	{ "replication", FACTORS, PIN_OPTION_SHORT, set_both },
	{ "replication_factor", FACTORS, PIN_OPTION_OTHER, set_both },
	{ "everywhere", 0, 0, set_everywhere },
	{ "expire_in", PIN_KEY_EXPIRE_AT, PIN_OPTION_OTHER | PIN_OPTION_SHORT, set_expire_in },
	{ "meta", PIN_KEY_METADATA, PIN_OPTION_OTHER },
	{ "key_values", PIN_KEY_METADATA, PIN_OPTION_OTHER },
	{ "created", PIN_KEY_TIMESTAMP, PIN_OPTION_OTHER | PIN_OPTION_LOOSE },
	{ "date_pinned", PIN_KEY_TIMESTAMP, PIN_OPTION_OTHER | PIN_OPTION_LOOSE },
	{ "ipfs_pin_hash", PIN_KEY_CID, PIN_OPTION_OTHER },
	{ "hash", PIN_KEY_CID, PIN_OPTION_OTHER | PIN_OPTION_LOOSE },
	{ "title", PIN_KEY_NAME, PIN_OPTION_OTHER },
	{ "file_name", PIN_KEY_NAME, PIN_OPTION_OTHER },
	{ "file", PIN_KEY_NAME, PIN_OPTION_OTHER },
	{ "label", PIN_KEY_NAME, PIN_OPTION_OTHER },
};

/* Returns the field that @option sets, or the first one if it sets two. */
static const struct pin_field *field_of(const struct pin_option *option)
{
	return &pin_fields[option->key ? __builtin_ctz(option->key) : 0];
}

/* The option for one metadata entry, such as "meta-owner" or "Meta Owner". */
static const struct pin_option meta_entry = { "meta-", PIN_KEY_METADATA,
					      PIN_OPTION_ENTRY | PIN_OPTION_SHORT };
#define META_LEN strlen("meta-")

/* Besides upper case, Go folds two characters onto ASCII letters: the long s and the Kelvin sign.
 * Returns the length of the character. */
static size_t fold(const char *text, size_t n, char *ret)
{
	if (n >= 2 && memcmp(text, "\u017f", 2) == 0) {
		*ret = 's';
		return 2;
	}
	if (n >= 3 && memcmp(text, "\u212a", 3) == 0) {
		*ret = 'k';
		return 3;
	}
	*ret = *text >= 'A' && *text <= 'Z' ? (char)(*text | 0x20) : *text;
	return 1;
}

static bool separates(char byte)
{
	return byte == '_' || byte == '-' || byte == ' ';
}

static bool equal_folded(const char *key, size_t n, const char *name)
{
	size_t i = 0;

	for (;;) {
		char byte;

		while (i < n && separates(key[i]))
			i++;
		while (separates(*name))
			name++;
		if (i == n || !*name)
			return i == n && !*name;
		i += fold(key + i, n - i, &byte);
		if (byte != *name++)
			return false;
	}
}

static bool is_entry(struct pin_text text)
{
	return text.n > META_LEN && equal_folded(text.p, META_LEN, "meta") &&
	       separates(text.p[META_LEN - 1]);
}

const struct pin_option *pin_option_find(const char *name, size_t n)
{
	struct pin_text text = { name, n };

	/* Fast path: nearly every name is in its canonical form. */
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if (n == strlen(field->option.name) && memcmp(name, field->option.name, n) == 0)
			return &field->option;
	cid_text_trim(&text);
	if (text.n == 0)
		return NULL;
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if (equal_folded(text.p, text.n, field->option.name))
			return &field->option;
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (equal_folded(text.p, text.n, others[i].name))
			return &others[i];
	return is_entry(text) ? &meta_entry : NULL;
}

void pin_option_note_unknown(struct pin_json_keys *keys, const char *name, size_t n)
{
	const struct pin_option *near = NULL;

	keys->unknown++;
	for (const struct pin_field *field = pin_fields; field < pin_fields_end && !near; field++)
		if (spelled_distance(name, n, field->option.name) < SIZE_MAX)
			near = &field->option;
	if (keys->mistyped || (keys->unknown > 1 && !near))
		return;
	keys->mistyped = near && !(near->flags & PIN_OPTION_LOOSE);
	n = n < sizeof(keys->first_unknown) ? n : sizeof(keys->first_unknown) - 1;
	snprintf(keys->first_unknown, n + 1, "%.*s", (int)utf8_span(name, n), name);
	snprintf(keys->nearest, sizeof(keys->nearest), "%s", near ? near->name : "");
}

const struct pin_option *pin_option_resembled(const char *name, size_t n)
{
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if ((others[i].flags & PIN_OPTION_SHORT) &&
		    spelled_distance(name, n, others[i].name) < SIZE_MAX)
			return &others[i];
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if (pin_field_is_option(field) &&
		    spelled_distance(name, n, field->option.name) < SIZE_MAX)
			return &field->option;
	return NULL;
}

int pin_option_check_effect(const struct pin_json_keys *keys, struct err *e)
{
	if (!keys->meant)
		return 0;
	return err_set(e, -EINVAL,
		       "the key \"%s\" would have no effect: write \"%s\", or remove it",
		       keys->ineffective, keys->meant);
}

int pin_option_check_unknown(const struct pin_json_keys *keys, bool strict, struct err *e)
{
	/* A pin written by a newer version has all known keys and possibly others. */
	if (keys->unknown == 0 || (keys->present & PIN_KEY_ALL) == PIN_KEY_ALL ||
	    !(strict || keys->mistyped))
		return 0;
	if (keys->nearest[0])
		return err_set(e, -EINVAL, "unknown key \"%s\": did you mean \"%s\"?",
			       keys->first_unknown, keys->nearest);
	if (keys->meant)
		return err_set(e, -EINVAL, "unknown key \"%s\": did you mean \"%s\"?",
			       keys->ineffective, keys->meant);
	return err_set(e, -EINVAL, "unknown key \"%s\"%s", keys->first_unknown,
		       keys->is_edit ? ": for a label, write {\"metadata\":{\"KEY\":\"VALUE\"}}"
				     : "");
}

int pin_option_check_request(const struct pin_json_keys *keys, bool strict, struct err *e)
{
	if (keys->indirect)
		return err_set(
		    e, -EINVAL,
		    "mode: \"indirect\" cannot be pinned: the content is part of another pin");
	if (keys->is_status)
		return err_set(
		    e, -EINVAL,
		    "this is an entry of a listing: write it to batch, or write options alone");
	return pin_option_check_unknown(keys, strict, e);
}

/* ---- options ---- */

static int set_value(struct pin_options *options, const struct pin_option *option, const char *text,
		     size_t n, struct err *e)
{
	if (option->key == PIN_KEY_EXPIRE_AT && word_is((struct pin_text){ text, n }, "never")) {
		options->pin->expire_at = PIN_TIME_UNSET;
		options->never_expires = true;
		return 0;
	}
	return option->set ? option->set(options, text, n, e)
			   : set_field(options, field_of(option), text, n, e);
}

int pin_option_set(struct pin_options *options, const struct pin_option *option, const char *text,
		   size_t n, struct err *e)
{
	const bool is_short = (option->flags & PIN_OPTION_SHORT) && !options->is_query;
	const unsigned only_short = options->by_short_form & ~options->by_name;
	int r;

	if (!is_short && (option->flags & PIN_OPTION_OTHER) &&
	    (options->keys->given & ~only_short & option->key) == option->key)
		return 0;
	r = set_value(options, option, text, n, e);
	if (r != 0)
		return r < 0 ? r : 0;
	options->keys->given |= option->key;
	if (!is_short) {
		options->by_name |= option->key;
		return 0;
	}
	options->by_short_form |= option->key;
	if (option->key == FACTORS)
		options->short_factor = options->pin->replication_min;
	else
		options->short_expiry = options->pin->expire_at;
	return 0;
}

void pin_option_clear(struct pin_options *options, const struct pin_option *option)
{
	const struct mp_field *layout = &field_of(option)->value;

	if (layout->kind == MP_CID)
		((struct cid *)pin_member(options->pin, layout->at))->len = 0;
	else if (layout->n && layout->kind != MP_TEXT)
		*(size_t *)pin_member(options->pin, layout->n) = 0;
}

int pin_option_add_metadata(struct pin_options *options, const struct pin_text *key,
			    const struct pin_text *value, struct err *e)
{
	void *entry;
	int r = pin_add(options->pin, field_of(&meta_entry), &entry, e);

	if (r == 0)
		*(struct pin_meta *)entry = (struct pin_meta){ *key, *value };
	return r;
}

static int set_list(struct pin_options *options, const struct pin_option *option, const char *text,
		    size_t n, struct err *e)
{
	int r = 0;

	pin_option_clear(options, option); /* a repeated option replaces the earlier list */
	while (r == 0 && n > 0) {
		const char *comma = memchr(text, ',', n);
		struct pin_text entry = { text, comma ? (size_t)(comma - text) : n };

		n -= entry.n + (comma != NULL);
		text += entry.n + (comma != NULL);
		cid_text_trim(&entry);
		if (entry.n > 0)
			r = pin_option_set(options, option, entry.p, entry.n, e);
	}
	return r;
}

/* The entry waits for pin_options_finish, so that a later key "metadata" cannot override it. */
static int set_entry(struct pin_options *options, struct pin_text key, const char *value, size_t n)
{
	struct pin_meta *labels, *label;

	if (options->n_labels > PIN_LIST_MAX) /* pin_options_finish refuses so many */
		return 0;
	labels = pin_grow(options->pin, options->labels, options->n_labels, sizeof(*labels));
	if (!labels)
		return -ENOMEM;
	options->labels = labels;
	label = &labels[options->n_labels];
	if (pin_copy_text(options->pin, &label->key, key.p + META_LEN, key.n - META_LEN) < 0 ||
	    pin_copy_text(options->pin, &label->value, value, n) < 0)
		return -ENOMEM;
	options->n_labels++;
	options->keys->given |= PIN_KEY_METADATA;
	return 0;
}

int pin_option_set_text(struct pin_options *options, const char *name, const char *value, size_t n,
			struct err *e)
{
	const struct pin_option *option = pin_option_find(name, strlen(name));
	struct pin_text key = { name, strlen(name) };
	struct err why = { 0 };
	int r;

	cid_text_trim(&key);
	/* This includes "meta-data", which pin_option_find would match as "metadata". */
	if (is_entry(key))
		return set_entry(options, key, value, n);
	if (option && option->key == PIN_KEY_METADATA)
		return err_set(e, -EINVAL, "%s: write each entry as meta-KEY", name);
	if (!option)
		pin_option_note_unknown(options->keys, name, strlen(name));
	if (!option || n == 0)
		return 0;
	r = option->flags & PIN_OPTION_LIST ? set_list(options, option, value, n, &why)
					    : pin_option_set(options, option, value, n, &why);
	if (r < 0)
		return err_set(e, r, "%s: %s", name, why.code ? why.msg : "out of memory");
	return 0;
}

static int apply_short_forms(struct pin_options *options, struct err *e)
{
	const unsigned contested = options->by_short_form & options->by_name;
	int r = 0;

	if (contested & PIN_KEY_EXPIRE_AT)
		options->pin->expire_at = options->short_expiry;
	if ((contested & FACTORS) == FACTORS)
		options->pin->replication_min = options->pin->replication_max =
		    options->short_factor;
	for (size_t i = 0; r == 0 && i < options->n_labels; i++)
		r = pin_option_add_metadata(options, &options->labels[i].key,
					    &options->labels[i].value, e);
	return r;
}

int pin_options_finish(struct pin_options *options, struct err *e)
{
	struct pin_json_keys *keys = options->keys;
	const int r = apply_short_forms(options, e);

	if (r < 0)
		return r;
	keys->is_listed = options->listed;
	if (options->listed && !keys->indirect) {
		if ((keys->given & PIN_KEY_MODE) && *options->mode != options->listed_mode)
			return err_set(e, -EINVAL, "type is \"%s\" but mode is \"%s\"",
				       pin_mode_name(options->listed_mode),
				       pin_mode_name(*options->mode));
		*options->mode = options->listed_mode;
		keys->given |= PIN_KEY_MODE;
	}
	return pin_set_metadata(options->pin, options->pin->metadata, options->pin->n_metadata);
}

void pin_options_take(struct pin *pin, const struct pin *from, unsigned keys)
{
	for (const struct pin_field *field = pin_fields; field < pin_fields_end; field++)
		if ((keys & field->option.key) && pin_field_is_option(field))
			pin_take(pin, from, field);
}
