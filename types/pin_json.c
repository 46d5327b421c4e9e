#include "types/pin_json.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "types/json_scan.h"
#include "types/pin_field.h"
#include "types/pin_heading.h"
#include "types/status.h"
#include "types/versions/version_info.h"
#include "util/container.h"
#include "util/utf8.h"

/* Where a JSON object is. */
enum source {
	DOCUMENT,
	LIST, /* an entry of a list, which may come from another program */
	EDIT, /* see pin_json_decode_edit */
};

struct decoder {
	enum source source;
	struct scan scan;
	struct pin_options options;
	const char *key;    /* the current key, for messages */
	bool nested;        /* in the object "pin" of an entry */
	unsigned own_names; /* the PIN_KEY_* bits of the keys that had the name of their field */
	unsigned nulls;     /* the PIN_KEY_* bits of the keys that were null */
	/* The last alias of an option, such as "title", over which the option's own name wins. */
	const struct pin_option *alias;
	/* The first unknown key that looks like a typo of the option @resembled. */
	struct pin_text typo;
	const struct pin_option *resembled;
	/* The error for the first value that is invalid in a pin, but may be valid in another
	 * program's list. */
	struct err doubt;
};

static int read_member(struct decoder *decoder, const struct scan_token *key);

/* Reports that the value at the offset @at is invalid. */
static int fail_value(struct decoder *decoder, size_t at, const char *what)
{
	return scan_fail(&decoder->scan, -EINVAL, at, "%s: %s", decoder->key, what);
}

/* Calls @read for each member of an object, positioned at its value. */
static int read_object(struct decoder *decoder,
		       int (*read)(struct decoder *decoder, const struct scan_token *key))
{
	struct scan_token key;
	bool first = true;
	int r;

	while ((r = scan_member(&decoder->scan, &first, &key)) > 0)
		if ((r = read(decoder, &key)) < 0)
			return r;
	return r;
}

static int skip_or_read(struct decoder *decoder,
			int (*read)(struct decoder *decoder, const struct scan_token *key))
{
	return scan_peek(&decoder->scan) == SCAN_OBJECT ? read_object(decoder, read)
							: scan_skip(&decoder->scan);
}

static bool is_key(const struct scan_token *key, const char *name)
{
	return key->n == strlen(name) && memcmp(key->p, name, key->n) == 0;
}

/* ---- texts ---- */

/* Copies the value of a token into the pin's memory. */
static int keep(struct decoder *decoder, const struct scan_token *token, struct pin_text *ret)
{
	size_t at = (size_t)(token->p - decoder->scan.text);
	char *copy;

	if (!token->plain && utf8_span(token->p, token->n) < token->n)
		return scan_fail(&decoder->scan, -EINVAL, at + utf8_span(token->p, token->n),
				 "invalid UTF-8");
	if (scan_is_cut(token))
		return scan_fail(
		    &decoder->scan, -EINVAL, at,
		    "half a surrogate pair (\\uD800 to \\uDFFF): the text was truncated");
	/* The memory is zeroed, which terminates the text. */
	copy = pin_alloc(decoder->options.pin, token->n + 1);
	if (!copy)
		return err_set(decoder->scan.e, -ENOMEM, "out of memory");
	ret->p = copy;
	ret->n = token->n;
	if (!token->plain)
		ret->n = scan_unquote(token, copy); /* an escape is never shorter than its value */
	else
		memcpy(copy, token->p, token->n);
	return 0;
}

/* Reads a string, number or boolean as text. */
static int read_text(struct decoder *decoder, struct pin_text *ret)
{
	enum scan_kind kind = scan_peek(&decoder->scan);
	struct scan_token token = { .p = decoder->scan.text + decoder->scan.at };
	int r;

	if (kind == SCAN_STRING) {
		r = scan_string(&decoder->scan, &token);
		return r < 0 ? r : keep(decoder, &token, ret);
	}
	if (kind != SCAN_NUMBER && kind != SCAN_BOOL)
		return fail_value(decoder, decoder->scan.at, "neither a text nor a number");
	r = scan_skip(&decoder->scan);
	if (r == 0 && pin_copy_text(decoder->options.pin, ret, token.p,
				    (size_t)(decoder->scan.text + decoder->scan.at - token.p)) < 0)
		r = err_set(decoder->scan.e, -ENOMEM, "out of memory");
	return r;
}

/* Reads {"/":"..."}, the form of a CID before IPFS Cluster 1.0. */
static int read_link(struct decoder *decoder, struct pin_text *ret)
{
	bool first = true, found = false;
	size_t at = decoder->scan.at;
	struct scan_token key;
	int r;

	while ((r = scan_member(&decoder->scan, &first, &key)) > 0) {
		if (key.n != 1 || key.p[0] != '/')
			return fail_value(decoder, at, "not a CID");
		r = read_text(decoder, ret);
		if (r < 0)
			return r;
		found = true;
	}
	return r == 0 && !found ? fail_value(decoder, at, "not a CID") : r;
}

/* ---- options ---- */

/* Options that the lists of other programs do not have. */
#define OF_PINS                                                                                    \
	(PIN_KEY_REPLICATION_MIN | PIN_KEY_REPLICATION_MAX | PIN_KEY_MODE | PIN_KEY_MAX_DEPTH |    \
	 PIN_KEY_EXPIRE_AT)
#define CIDS (PIN_KEY_CID | PIN_KEY_PIN_UPDATE | PIN_KEY_REFERENCE)

static int read_one(struct decoder *decoder, const struct pin_option *option)
{
	struct pin_text text = { 0 };
	struct err why = { 0 };
	size_t at = scan_value_at(&decoder->scan);
	int r = (option->key & CIDS) && scan_peek(&decoder->scan) == SCAN_OBJECT
		    ? read_link(decoder, &text)
		    : read_text(decoder, &text);

	if (r < 0)
		return r;
	/* An empty text leaves the option unset, like an empty cell of a table. In an edit, it
	 * probably comes from an unset variable of a shell. */
	if (text.n == 0 && !(option->key & (PIN_KEY_NAME | PIN_KEY_CID)))
		return decoder->source == EDIT
			   ? fail_value(decoder, at, "the value is empty: write one, or null")
			   : 0;
	r = pin_option_set(&decoder->options, option, text.p, text.n, &why);
	if (r == -ENOMEM)
		return err_set(decoder->scan.e, r, "out of memory");
	if (r == 0 || (decoder->doubt.code && (option->flags & PIN_OPTION_LOOSE)))
		return 0;
	r = scan_fail(&decoder->scan, r, at, "%s: %s", decoder->key, why.msg);
	if (!(option->flags & PIN_OPTION_LOOSE))
		return r;
	decoder->doubt = *decoder->scan.e;
	return 0;
}

static int read_list(struct decoder *decoder, const struct pin_option *option)
{
	bool first = true;
	int r;

	if (scan_peek(&decoder->scan) != SCAN_ARRAY)
		return fail_value(decoder, decoder->scan.at, "not a list");
	decoder->options.keys->given |= option->key;
	while ((r = scan_element(&decoder->scan, &first)) > 0)
		if ((r = read_one(decoder, option)) < 0)
			return r;
	return r;
}

/* Reads the value of a metadata entry. null removes the entry in an edit, and is otherwise empty.
 */
static int read_label(struct decoder *decoder, struct pin_text *ret)
{
	if (scan_peek(&decoder->scan) != SCAN_NULL)
		return read_text(decoder, ret);
	if (decoder->source == EDIT)
		*ret = (struct pin_text){ PIN_REMOVED_VALUE, strlen(PIN_REMOVED_VALUE) };
	return scan_null(&decoder->scan);
}

static int read_pair(struct decoder *decoder, const struct scan_token *token)
{
	struct pin_text key = { 0 }, value = { 0 };
	struct err why = { 0 };
	int r = keep(decoder, token, &key);

	if (r == 0)
		r = read_label(decoder, &value);
	if (r < 0)
		return r;
	r = pin_option_add_metadata(&decoder->options, &key, &value, &why);
	return r < 0
		   ? scan_fail(&decoder->scan, r, decoder->scan.at, "%s: %s", decoder->key, why.msg)
		   : 0;
}

/* Detects Pinata's metadata object, which has a name, and the actual metadata in "keyvalues". */
static bool has_key_values(const struct decoder *decoder)
{
	struct scan scan = decoder->scan;
	struct scan_token key;
	bool first = true;

	scan.e = NULL;
	while (scan_member(&scan, &first, &key) > 0) {
		if (is_key(&key, "keyvalues") &&
		    (scan_peek(&scan) == SCAN_OBJECT || scan_peek(&scan) == SCAN_NULL))
			return true;
		if (scan_skip(&scan) < 0)
			return false;
	}
	return false;
}

static int read_name_or_values(struct decoder *decoder, const struct scan_token *key)
{
	if (is_key(key, "name") && scan_peek(&decoder->scan) == SCAN_STRING) {
		decoder->options.keys->given |= PIN_KEY_NAME;
		return read_text(decoder, &decoder->options.pin->name);
	}
	if (!is_key(key, "keyvalues") || scan_peek(&decoder->scan) != SCAN_OBJECT)
		return scan_skip(&decoder->scan);
	decoder->options.keys->given |= PIN_KEY_METADATA;
	return read_object(decoder, read_pair);
}

static int read_metadata(struct decoder *decoder)
{
	if (scan_peek(&decoder->scan) != SCAN_OBJECT)
		return fail_value(decoder, decoder->scan.at, "not an object");
	if (decoder->source != EDIT && has_key_values(decoder))
		return read_object(decoder, read_name_or_values);
	decoder->options.keys->given |= PIN_KEY_METADATA;
	return read_object(decoder, read_pair);
}

/* Reads a metadata entry such as "meta-owner": "me". Outside an edit, skips null, objects and
 * arrays, which other programs put under such keys. */
static int read_entry(struct decoder *decoder, const struct pin_text *key)
{
	enum scan_kind kind = scan_peek(&decoder->scan);
	struct pin_text value = { 0 };
	struct err why = { 0 };
	int r;

	if (decoder->source != EDIT &&
	    (kind == SCAN_NULL || kind == SCAN_OBJECT || kind == SCAN_ARRAY))
		return scan_skip(&decoder->scan);
	r = read_label(decoder, &value);
	if (r == 0)
		r = pin_option_set_text(&decoder->options, key->p, value.p, value.n, &why);
	return r < 0 && why.code ? scan_fail(&decoder->scan, r, decoder->scan.at, "%s", why.msg)
				 : r;
}

static void note_name(struct decoder *decoder, const struct pin_option *option)
{
	/* The entries of an alias of "metadata" override those that precede them. */
	const bool adds_entries = option->key & decoder->own_names & PIN_KEY_METADATA;

	decoder->options.keys->present |= option->key;
	if (option->flags & PIN_OPTION_SHORT)
		return;
	if (!(option->flags & PIN_OPTION_OTHER))
		decoder->own_names |= option->key;
	else if (!(option->key & (PIN_KEY_CID | PIN_KEY_STATE)) && !adds_entries)
		decoder->alias = option;
}

/* Returns what to write in place of @option in an edit, or NULL if an edit can change it. */
static const char *edit_substitute(const struct pin_option *option)
{
	if (option->key == PIN_KEY_ALLOCATIONS)
		return "write \"user_allocations\" to choose the peers";
	if (option->key == PIN_KEY_MAX_DEPTH)
		return "write \"mode\"";
	if (option->key == 0) /* "everywhere" */
		return "write \"replication\"";
	if (option->key & (PIN_KEY_STATE | PIN_KEY_PIN_UPDATE))
		return "remove the key, or replace the whole pin with +CID {options}";
	return NULL;
}

static int read_option(struct decoder *decoder, const struct pin_option *option,
		       const struct pin_text *name)
{
	bool null = scan_peek(&decoder->scan) == SCAN_NULL;

	if (decoder->source == EDIT && edit_substitute(option))
		return scan_fail(&decoder->scan, -EINVAL, decoder->scan.at,
				 "an edit cannot change \"%s\": %s", option->name,
				 edit_substitute(option));
	note_name(decoder, option);
	if (option->flags & PIN_OPTION_ENTRY)
		return read_entry(decoder, name);
	decoder->nulls |= null ? option->key : 0;
	if (null || (option->flags & PIN_OPTION_LIST))
		pin_option_clear(&decoder->options, option);
	if (null)
		return scan_null(&decoder->scan);
	if (option->key == PIN_KEY_METADATA)
		return read_metadata(decoder);
	return option->flags & PIN_OPTION_LIST ? read_list(decoder, option)
					       : read_one(decoder, option);
}

/* ---- keys of listings ---- */

/* The statuses in SAYS_NOTHING are ignored. Those in GONE mean that the CID is not in the pinset:
 * the peer is removing it, or does not have it. */
#define SAYS_NOTHING (1u << STATUS_UNDEFINED | 1u << STATUS_CLUSTER_ERROR)
#define GONE                                                                                       \
	(1u << STATUS_UNPINNED | 1u << STATUS_UNPINNING | 1u << STATUS_UNPIN_QUEUED |              \
	 1u << STATUS_UNPIN_ERROR)

/* Reads the status that one peer reports. */
static int read_status(struct decoder *decoder)
{
	struct pin_json_keys *keys = decoder->options.keys;
	struct pin_text text = { 0 };
	uint32_t set;
	int r;

	if (scan_peek(&decoder->scan) != SCAN_STRING)
		return scan_skip(&decoder->scan);
	r = read_text(decoder, &text);
	if (r < 0)
		return r;
	set = status_set(text.p, text.n) & ~SAYS_NOTHING;
	keys->is_status = true;
	keys->peers_gone += set != 0 && (set & ~GONE) == 0;
	keys->peers_pinned += set != 0 && (set & ~GONE) != 0;
	return 0;
}

static int read_of_peer(struct decoder *decoder, const struct scan_token *key)
{
	return is_key(key, "status") ? read_status(decoder) : scan_skip(&decoder->scan);
}

static int read_peer(struct decoder *decoder, const struct scan_token *id)
{
	return skip_or_read(decoder, read_of_peer);
}

static int read_peer_map(struct decoder *decoder)
{
	decoder->options.keys->is_status = true;
	return skip_or_read(decoder, read_peer);
}

/* Pinata lists what was unpinned, too. */
static int read_date_unpinned(struct decoder *decoder)
{
	decoder->options.keys->is_status = true;
	decoder->options.keys->peers_gone += scan_peek(&decoder->scan) == SCAN_STRING;
	return scan_skip(&decoder->scan);
}

/* Reads the object "pin", which pinning services nest in a status object. */
static int read_pin(struct decoder *decoder)
{
	int r;

	decoder->options.keys->is_status = true;
	decoder->nested = true;
	r = skip_or_read(decoder, read_member);
	decoder->nested = false;
	return r;
}

/* ---- keys without an effect ---- */

static void note_ineffective(struct pin_json_keys *keys, struct pin_text key, const char *meant)
{
	const size_t n = key.n < sizeof(keys->ineffective) ? key.n : sizeof(keys->ineffective) - 1;

	if (keys->meant)
		return;
	snprintf(keys->ineffective, sizeof(keys->ineffective), "%.*s", (int)utf8_span(key.p, n),
		 key.p);
	keys->meant = meant;
}

/* A key such as "replicas" or "expire_ni" has no effect, wherever it is. */
static void note_unknown(struct decoder *decoder, const struct pin_text *key)
{
	struct pin_json_keys *keys = decoder->options.keys;
	const struct pin_option *resembled = pin_option_resembled(key->p, key->n);
	const struct pin_heading *heading = keys->meant ? NULL : pin_heading_find(*key);

	pin_option_note_unknown(keys, key->p, key->n);
	if (resembled && (resembled->flags & PIN_OPTION_SHORT))
		note_ineffective(keys, *key, resembled->name);
	if (heading)
		note_ineffective(keys, *key, heading->option);
	if (resembled && !decoder->resembled) {
		decoder->typo = *key;
		decoder->resembled = resembled;
	}
}

/* Notes a typo or an overridden alias. Other programs' lists can have such keys, but edits and
 * complete pins cannot: the keys that a newer release adds resemble no option. */
static void note_strays(struct decoder *decoder)
{
	const struct pin_option *alias = decoder->alias;

	if (decoder->resembled)
		note_ineffective(decoder->options.keys, decoder->typo, decoder->resembled->name);
	if (alias && (alias->key & ~decoder->own_names) == 0)
		note_ineffective(decoder->options.keys,
				 (struct pin_text){ alias->name, strlen(alias->name) },
				 pin_fields[__builtin_ctz(alias->key)].option.name);
}

/* ---- the object ---- */

static int read_other(struct decoder *decoder, const struct pin_text *key)
{
	static const struct {
		const char *name;
		int (*read)(struct decoder *decoder);
	} keys[] = { { "peer_map", read_peer_map },
		     { "status", read_status },
		     { "date_unpinned", read_date_unpinned },
		     { "pin", read_pin } };

	for (size_t i = 0; i < ARRAY_LEN(keys) - decoder->nested; i++)
		if (key->n == strlen(keys[i].name) &&
		    strncasecmp(key->p, keys[i].name, key->n) == 0) {
			decoder->key = keys[i].name;
			return keys[i].read(decoder);
		}
	note_unknown(decoder, key);
	return scan_skip(&decoder->scan);
}

static int read_member(struct decoder *decoder, const struct scan_token *token)
{
	const struct pin_option *option;
	struct pin_text key = { 0 };
	int r = keep(decoder, token, &key);

	if (r < 0)
		return r;
	option = pin_option_find(key.p, key.n);
	decoder->key = option ? option->name : "";
	return option ? read_option(decoder, option, &key) : read_other(decoder, &key);
}

static int decode(struct decoder *decoder)
{
	struct pin_json_keys *keys = decoder->options.keys;
	struct err why = { 0 };
	bool is_pin;
	int r;

	*keys = (struct pin_json_keys){ 0 };
	*decoder->options.mode = PIN_MODE_RECURSIVE;
	pin_reset(decoder->options.pin);
	if (decoder->scan.n > PIN_BYTES_MAX)
		return scan_fail(&decoder->scan, -EFBIG, 0, "pin is larger than %u bytes",
				 PIN_BYTES_MAX);
	r = read_object(decoder, read_member);
	if (r == 0)
		r = scan_finish(&decoder->scan);
	if (r < 0)
		return r;
	if (decoder->source == EDIT) {
		keys->is_edit = true;
		keys->given |= decoder->nulls;
		keys->labels =
		    decoder->nulls & PIN_KEY_METADATA ? PIN_LABELS_CLEAR : PIN_LABELS_MERGE;
	}
	if (keys->is_edit || keys->present == PIN_KEY_ALL)
		note_strays(decoder);
	is_pin = (keys->present & OF_PINS) || (!decoder->doubt.code && keys->unknown == 0);
	if (decoder->doubt.code && (decoder->source != LIST || is_pin)) {
		*decoder->scan.e = decoder->doubt;
		return decoder->doubt.code;
	}
	r = pin_options_finish(&decoder->options, &why);
	keys->is_listed |= keys->is_status || !is_pin;
	if (r < 0)
		return scan_fail(&decoder->scan, r, 0, "%s", why.code ? why.msg : "out of memory");
	return 0;
}

static int decode_at(const char *text, size_t n, uint64_t line, uint64_t column, enum source source,
		     struct pin *pin, enum pin_mode *mode, struct pin_json_keys *keys,
		     struct err *e)
{
	struct err why = { 0 };
	struct decoder decoder = {
		.source = source,
		.scan = { .text = text, .n = n, .line = line, .column = column, .e = &why },
		.options = { .pin = pin, .mode = mode, .keys = keys },
	};
	int r = decode(&decoder);

	return r < 0 ? err_copy(e, r, &why) : 0;
}

int pin_json_decode(const char *text, size_t n, struct pin *pin, enum pin_mode *mode,
		    struct pin_json_keys *keys, struct err *e)
{
	return decode_at(text, n, 1, 1, DOCUMENT, pin, mode, keys, e);
}

int pin_json_decode_entry(const char *text, size_t n, uint64_t line, uint64_t column,
			  struct pin *pin, enum pin_mode *mode, struct pin_json_keys *keys,
			  struct err *e)
{
	return decode_at(text, n, line, column, LIST, pin, mode, keys, e);
}

/* Checks the options that a user has written for the pin @cid, and gives @pin that CID. */
static int accept_options(const struct cid *cid, struct pin *pin, const struct pin_json_keys *keys,
			  struct err *e)
{
	int r = pin_option_check_request(keys, true, e);

	if (r == 0)
		r = pin_option_check_effect(keys, e);
	if (r < 0)
		return r;
	if (cid_defined(&pin->cid) && !cid_equal(&pin->cid, cid))
		return err_set(e, -EINVAL,
			       "the document has another cid than its file name or line");
	cid_copy(&pin->cid, cid);
	return 0;
}

int pin_json_decode_document(const char *text, size_t n, uint64_t line, uint64_t column,
			     const struct cid *cid, struct pin *pin, enum pin_mode *mode,
			     struct pin_json_keys *keys, struct err *e)
{
	const int r = decode_at(text, n, line, column, DOCUMENT, pin, mode, keys, e);

	return r < 0 ? r : accept_options(cid, pin, keys, e);
}

int pin_json_decode_edit(const char *text, size_t n, uint64_t line, uint64_t column,
			 const struct cid *cid, struct pin *pin, enum pin_mode *mode,
			 struct pin_json_keys *keys, struct err *e)
{
	const int r = decode_at(text, n, line, column, EDIT, pin, mode, keys, e);

	if (r < 0)
		return r;
	for (size_t i = 0; i < pin->n_metadata; i++)
		if (version_is_reserved_key(&pin->metadata[i].key))
			return err_set(
			    e, -EINVAL,
			    "an edit cannot change the metadata \"pinfs.*\", which belongs "
			    "to files/: write only the labels that are to change");
	return accept_options(cid, pin, keys, e);
}
