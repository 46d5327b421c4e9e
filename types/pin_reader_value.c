/* Converts the JSON values of a file into the entries of a pin list. */
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "types/cid_text.h"
#include "types/json_scan.h"
#include "types/pin_reader_internal.h"
#include "util/container.h"

#define STRING_MAX 1024  /* the most bytes of a string in a list of strings */
#define ENVELOPE_DEPTH 4 /* the most objects that may be nested around a list */

/* ---- options of an import ---- */

#define KEY "import"

/* Removes @key from the object @from. Its value must be one of the @n @words; the first word is the
 * default. @choices lists the others for a message. */
static int take_word(json_t *from, const char *key, const char *const *words, size_t n,
		     const char *choices, unsigned *ret, struct err *e)
{
	const json_t *value = json_object_get(from, key);
	const char *text = value ? json_string_value(value) : "";
	unsigned i = 0;

	while (i < n && (!text || strcmp(text, words[i]) != 0))
		i++;
	if (i == n)
		return err_set(e, -EINVAL, "%s \"%.40s\" is unknown: write %s", key,
			       text ? text : "", choices);
	*ret = i;
	json_object_del(from, key);
	return 0;
}

/* Reads the remaining keys of @from as pin options. */
static int read_pin_options(const json_t *from, struct import_options *options, struct err *e)
{
	char *text = json_dumps(from, JSON_COMPACT);
	struct pin_json_keys keys;
	enum pin_mode mode;
	int r =
	    text ? pin_json_decode(text, strlen(text), &options->pin, &mode, &keys, e) : -ENOMEM;
	int32_t min, max;

	free(text);
	if (r == 0)
		r = pin_option_check_unknown(&keys, true, e);
	if (r < 0)
		return r;
	if (keys.given &
	    ~(unsigned)(PIN_KEY_REPLICATION_MIN | PIN_KEY_REPLICATION_MAX | PIN_KEY_ALLOCATIONS))
		return err_set(e, -EINVAL,
			       "only replication factors and allocations can be set for all pins");
	min = options->pin.replication_min;
	max = options->pin.replication_max;
	if ((min || max) && !pin_factors_agree(min ? min : max, max ? max : min))
		return err_set(e, -EINVAL,
			       "the replication factors are invalid: min is %d, max is "
			       "%d; use -1 for both, or 1 <= min <= max",
			       min, max);
	options->has_allocations = keys.given & PIN_KEY_ALLOCATIONS;
	return 0;
}

static int read_import_options(const char *text, size_t n, struct import_options *options,
			       struct err *e)
{
	static const char *const methods[] = { "", "replace", "update", "merge", "add" };
	static const char *const peersets[] = { "", "keep", "single" };
	json_error_t why;
	json_t *all = json_loadb(text, n, JSON_REJECT_DUPLICATES, &why);
	json_t *inner = json_object_get(all, KEY);
	unsigned method = IMPORT_METHOD_DEFAULT;
	int r;

	if (!all) {
		r = err_set(e, -EINVAL, "%s", why.text);
		goto out;
	}
	if (json_object_size(all) != 1 || !json_is_object(inner)) {
		r = err_set(e, -EINVAL, "write {\"" KEY "\":{...}}, and nothing beside it");
		goto out;
	}
	r = take_word(inner, "method", methods, ARRAY_LEN(methods),
		      "\"add\", \"merge\", \"update\" or \"replace\"", &method, e);
	if (r < 0)
		goto out;
	options->method = (enum import_method)method;
	r = take_word(inner, "peerset", peersets, ARRAY_LEN(peersets), "\"keep\", \"single\"",
		      &options->peerset, e);
	if (r < 0)
		goto out;
	r = read_pin_options(inner, options, e);
out:
	json_decref(all);
	options->given = true;
	return r;
}

/* ---- entries ---- */

/* Replaces values that would make a pin useless with the defaults of IPFS Cluster. Replication
 * factors are left to callers that know the configuration. */
static bool fill_defaults(struct pin *pin, unsigned given, enum pin_mode mode)
{
	bool filled = pin->replication_min == 0 || pin->replication_max == 0;

	if (!(given & PIN_KEY_TYPE)) {
		pin->type = PIN_TYPE_DATA;
		filled = true;
	}
	if (!(given & PIN_KEY_MAX_DEPTH)) {
		pin->max_depth = mode == PIN_MODE_DIRECT ? PIN_DEPTH_DIRECT : PIN_DEPTH_RECURSIVE;
		filled = true;
	}
	return filled;
}

static int hand_out(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	int ret;

	reader->objects++;
	reader->unknown_keys += reader->keys.unknown;
	reader->listed += reader->is_listed && reader->entry != PIN_ENTRY_REMOVE;
	reader->defaulted += reader->entry != PIN_ENTRY_REMOVE &&
			     fill_defaults(&reader->pin, reader->keys.given, reader->mode);
	ret = fn ? fn(arg, &reader->pin, e) : 0;
	reader->if_pinned = false;
	return ret < 0 ? ret : 0;
}

int reader_take_canonical(struct pin_reader *reader, size_t line_len, pin_reader_fn fn, void *arg,
			  struct err *e)
{
	reader->line_len = line_len;
	reader->entry = PIN_ENTRY_WHOLE;
	reader->is_listed = false;
	reader->keys = (struct pin_json_keys){ .given = PIN_KEY_ALL, .present = PIN_KEY_ALL };
	reader->mode = pin_mode(&reader->pin);
	return hand_out(reader, fn, arg, e);
}

static int hand_out_decoded(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	const struct pin_json_keys *keys = &reader->keys;

	reader->is_listed = keys->is_listed;
	reader->entry = reader->is_listed ? PIN_ENTRY_PART : PIN_ENTRY_WHOLE;
	reader->line_len = 0;
	if (!keys->indirect && (keys->peers_gone == 0 || keys->peers_pinned > 0))
		return hand_out(reader, fn, arg, e);
	reader->indirect += keys->indirect;
	reader->unpinned += !keys->indirect;
	return 0;
}

/* ---- output of "add" ---- */

/* Returns whether the entry is output of `ipfs add`, such as
 * {"Name":"site/a.txt","Hash":CID,"Size":"3"}, or of `ipfs-cluster-ctl add`, which has
 * allocations. */
static bool is_added(const struct pin_json_keys *keys, const char *text, size_t n)
{
	const unsigned known = PIN_KEY_NAME | PIN_KEY_CID | PIN_KEY_ALLOCATIONS;

	return !(keys->present & ~known) && keys->unknown == 1 &&
	       strcasecmp(keys->first_unknown, "size") == 0 &&
	       ((keys->present & PIN_KEY_ALLOCATIONS) || memmem(text, n, "\"Hash\"", 6));
}

/* Returns whether the entry has the keys that `ipfs-cluster-ctl add` and POST /add write, in the
 * same order. A pin list can have these keys too, so only a folder's entry proves that the input is
 * output of "add". */
static bool may_be_added(const char *text, size_t n)
{
	static const char *const order[] = { "name", "cid",         "bytes",
					     "size", "allocations", "warning" };
	/* The entry of an empty file in a raw block has no size. */
	static const char empty[] = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
	struct scan scan = { .text = text, .n = n };
	struct scan_token key;
	bool first = true, has_size = false;

	for (size_t i = 0; scan_member(&scan, &first, &key) > 0; i++) {
		while (i < ARRAY_LEN(order) &&
		       (key.n != strlen(order[i]) || memcmp(key.p, order[i], key.n) != 0))
			if (i++ < 2) /* "name" and "cid" are never missing */
				return false;
		if (i == ARRAY_LEN(order) || scan_skip(&scan) < 0)
			return false;
		has_size |= strcmp(order[i], "size") == 0;
	}
	return has_size || memmem(text, n, empty, strlen(empty));
}

/* The header that precedes the text of each entry in reader->held. */
struct held_entry {
	struct text_pos start;
	size_t n;
};

int reader_take_held(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	const struct text_pos start = reader->start;
	struct held_entry head;
	int ret = 0;

	for (size_t at = 0; ret == 0 && at < reader->held.len; at += sizeof(head) + head.n) {
		const char *text = (const char *)reader->held.data + at + sizeof(head);

		memcpy(&head, reader->held.data + at, sizeof(head));
		reader->start = head.start;
		ret = pin_json_decode_entry(text, head.n, head.start.line, head.start.column,
					    &reader->pin, &reader->mode, &reader->keys, e);
		if (ret == 0)
			ret = hand_out_decoded(reader, fn, arg, e);
	}
	reader->start = start;
	reader->held.len = reader->n_held = 0;
	return ret;
}

/* Skips the held entries: they are files within a folder, which get no pins of their own. */
static void skip_held(struct pin_reader *reader)
{
	reader->indirect += reader->n_held;
	reader->held.len = reader->n_held = 0;
}

/* Buffers the entry of a file in the folder @top until it is known whether the folder's own entry
 * follows. */
static int hold(struct pin_reader *reader, const char *top, const char *text, size_t n,
		pin_reader_fn fn, void *arg, struct err *e)
{
	const struct held_entry head = { reader->start, n };
	int ret = strcmp(reader->held_folder, top) == 0 ? 0 : reader_take_held(reader, fn, arg, e);

	if (ret < 0)
		return ret;
	if (buf_append(&reader->held, &head, sizeof(head)) < 0 ||
	    buf_append(&reader->held, text, n) < 0)
		return err_set(e, -ENOMEM, "out of memory");
	reader->n_held++;
	snprintf(reader->held_folder, sizeof(reader->held_folder), "%s", top);
	/* Beyond this limit the held entries are skipped, so the folder's entry must follow. */
	if (reader->held.len > PIN_HELD_BYTES) {
		skip_held(reader);
		snprintf(reader->folder, sizeof(reader->folder), "%s", top);
	}
	return 0;
}

/* Processes a decoded entry of "add". @is_certain is set if no pin list could have its keys. */
static int take_added(struct pin_reader *reader, const char *text, size_t n, bool is_certain,
		      pin_reader_fn fn, void *arg, struct err *e)
{
	char top[PIN_FOLDER_BYTES];
	bool is_within = reader_top_folder(reader, top);
	struct err why = { 0 };
	int ret;

	if (is_within && !is_certain && !reader->folder[0])
		return hold(reader, top, text, n, fn, arg, e);
	if (!is_within && strcmp(reader->held_folder, top) == 0)
		skip_held(reader);
	ret = reader_note_added(reader, &why);
	return ret < 0 ? reader_fail_at(&reader->start, ret, why.msg, e)
		       : hand_out_decoded(reader, fn, arg, e);
}

/* ---- values ---- */

enum place {
	ALONE,
	IN_ARRAY,  /* an element of a top-level array */
	IN_OBJECT, /* an entry of a list within an object */
};

/* Processes one entry. @key_cid is its CID if the entry is a value in a map keyed by CID. Entries
 * of listings that are not pins of the cluster are skipped. */
static int take_entry(struct pin_reader *reader, const char *text, size_t n,
		      const struct cid *key_cid, enum place place, pin_reader_fn fn, void *arg,
		      struct err *e)
{
	struct pin_json_keys *keys = &reader->keys;
	struct scan_token key;
	struct err why = { 0 };
	int ret;

	if (pin_json_decode_canonical(text, n, &reader->pin) && cid_defined(&reader->pin.cid) &&
	    !key_cid)
		return reader_take_canonical(reader, n + 1, fn, arg, e);
	if (!reader->options.given && pin_reader_entries(reader) == 0 &&
	    scan_member(&(struct scan){ .text = text, .n = n }, &(bool){ true }, &key) > 0 &&
	    key.n == strlen(KEY) && memcmp(key.p, KEY, key.n) == 0) {
		ret = read_import_options(text, n, &reader->options, &why);
		err_wrap(&why, ret, KEY);
		return ret < 0 ? reader_fail_at(&reader->start, ret, why.msg, e) : 0;
	}
	ret = pin_json_decode_entry(text, n, reader->start.line, reader->start.column, &reader->pin,
				    &reader->mode, keys, e);
	if (ret < 0)
		return ret;
	ret = pin_option_check_unknown(keys, false, &why);
	/* The list of a pinning service may have such keys for other purposes. */
	if (ret == 0 && reader->is_batch && !keys->is_status)
		ret = pin_option_check_effect(keys, &why);
	if (ret == 0 && key_cid && !cid_defined(&reader->pin.cid))
		cid_copy(&reader->pin.cid, key_cid);
	if (ret == 0 && !cid_defined(&reader->pin.cid))
		ret = err_set(&why, -EINVAL, "this object has no \"cid\". " PIN_WAY_OUT);
	if (ret == 0 && key_cid && !cid_equal(&reader->pin.cid, key_cid))
		ret = err_set(&why, -EINVAL, "entry with two CIDs");
	if (ret < 0)
		return reader_fail_at(&reader->start, ret, why.msg, e);
	if (place == ALONE && is_added(keys, text, n))
		return take_added(reader, text, n, true, fn, arg, e);
	if (place != IN_OBJECT && may_be_added(text, n))
		return take_added(reader, text, n, false, fn, arg, e);
	return hand_out_decoded(reader, fn, arg, e);
}

static void begin_listed(struct pin_reader *reader)
{
	pin_reset(&reader->pin);
	reader->keys = (struct pin_json_keys){ 0 };
	reader->mode = PIN_MODE_RECURSIVE;
	reader->entry = PIN_ENTRY_PART;
	reader->is_listed = true;
	reader->dashed = false;
	reader->line_len = 0;
	reader->wrong = NULL;
}

int reader_take_line(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
		     void *arg, struct err *e)
{
	struct text_pos at = reader->start;
	struct err why = { 0 };
	int ret;

	begin_listed(reader);
	ret = reader_line(reader, text, n, &why);
	if (ret < 0 && why.cause == ERR_AT_POSITION) /* the error is in its options */
		return err_copy(e, ret, &why);
	if (ret < 0 && reader->wrong)
		text_pos_advance(&at, text, (size_t)(reader->wrong - text));
	if (ret < 0)
		return reader_fail_at(&at, ret, why.code ? why.msg : "out of memory", e);
	reader->indirect += reader->keys.indirect;
	return !cid_defined(&reader->pin.cid) || reader->keys.indirect
		   ? 0
		   : hand_out(reader, fn, arg, e);
}

static int take_string(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
		       void *arg, struct err *e)
{
	struct scan scan = { .text = text, .n = n };
	struct scan_token token;
	char plain[3 * STRING_MAX];
	struct err why = { 0 };

	begin_listed(reader);
	if (n > STRING_MAX || scan_string(&scan, &token) < 0)
		return reader_fail_at(&reader->start, -EINVAL, "expected a pin or a CID", e);
	n = scan_unquote(&token, plain);
	if (cid_text_parse(plain, n, &reader->pin.cid, &why) < 0)
		return reader_fail_at(&reader->start, -EINVAL, why.msg, e);
	if (reader_name_by_link(reader, (struct pin_text){ plain, n }) < 0)
		return err_set(e, -ENOMEM, "out of memory");
	return hand_out(reader, fn, arg, e);
}

/* ---- lists within an object ---- */

static bool has_cid(struct scan scan)
{
	struct scan_token key;
	bool first = true;

	scan.e = NULL;
	while (scan_member(&scan, &first, &key) > 0) {
		const struct pin_option *option = pin_option_find(key.p, key.n);

		if (option && option->key == PIN_KEY_CID)
			return true;
		if (scan_skip(&scan) < 0)
			return false;
	}
	return false;
}

/* Returns whether the value of @key is a list of pins, as in the listings of Kubo,
 * ipfs-cluster-service 0.3 and pinning services. */
static bool is_list(const struct scan_token *key, enum scan_kind kind)
{
	static const struct {
		const char *key;
		enum scan_kind kind;
	} lists[] = { { "pins", SCAN_ARRAY },    { "keys", SCAN_OBJECT }, { "pinmap", SCAN_OBJECT },
		      { "results", SCAN_ARRAY }, { "rows", SCAN_ARRAY },  { "value", SCAN_ARRAY },
		      { "files", SCAN_ARRAY } };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		if (kind == lists[i].kind && key->n == strlen(lists[i].key) &&
		    strncasecmp(key->p, lists[i].key, key->n) == 0)
			return true;
	return false;
}

/* Records whether the list has further pages. The signs are a link, token or number for the next
 * page, or a count that exceeds the entries present. */
static void note_page(struct pin_reader *reader, const struct scan_token *key, struct scan *scan)
{
	static const char *const pages[] = { "next", "more", "cursor", "page", "offset" };
	enum scan_kind kind = scan_peek(scan);
	const char *value = scan->text + scan->at + (kind == SCAN_STRING);
	uint64_t number = strtoull(value, NULL, 10);
	char name[32];

	snprintf(name, sizeof(name), "%.*s", (int)key->n, key->p);
	if (strcasestr(name, "size") || strcasestr(name, "per")) /* the key gives the page size */
		return;
	for (size_t i = 0; i < ARRAY_LEN(pages); i++)
		if (strcasestr(name, pages[i]))
			reader->has_next |=
			    kind == SCAN_STRING ? *value != '"' : *value == 't' || number > 1;
	if ((strcasestr(name, "count") || strcasestr(name, "total")) && number > reader->announced)
		reader->announced = number;
}

/* The byte range of the processed entries of an incomplete list, including the trailing comma. */
struct part {
	size_t begin, end;
};

/* Processes the entries of the list at @scan. *@at is the offset in the text that corresponds to
 * reader->start. @part is NULL if the list is complete. */
static int take_list(struct pin_reader *reader, struct scan *scan, size_t *at, struct part *part,
		     pin_reader_fn fn, void *arg, struct err *e)
{
	bool is_map = scan_peek(scan) == SCAN_OBJECT, first = true;
	enum place place = *scan->text == '[' ? IN_ARRAY : IN_OBJECT;
	struct scan_token key;
	int ret;

	if (part)
		part->begin = part->end = scan->at + 1;
	while ((ret = is_map ? scan_member(scan, &first, &key) : scan_element(scan, &first)) > 0) {
		size_t begin = scan_value_at(scan), end;
		const char *text = scan->text + begin;
		struct err why = { 0 };
		struct cid cid;

		text_pos_advance(&reader->start, scan->text + *at, begin - *at);
		*at = begin;
		if (is_map && cid_parse(key.p, key.n, &cid, &why) < 0)
			return reader_fail_at(&reader->start, -EINVAL, why.msg, e);
		ret = scan_skip(scan);
		end = scan->at;
		if (part && (ret < 0 || scan_peek(scan) != SCAN_END || scan->at == scan->n ||
			     scan->text[scan->at] != ','))
			return 0;
		if (ret < 0)
			return ret;
		if (is_map)
			ret = take_entry(reader, text, end - begin, &cid, place, fn, arg, e);
		else if (*text == '"')
			ret = take_string(reader, text, end - begin, fn, arg, e);
		else
			ret = take_entry(reader, text, end - begin, NULL, place, fn, arg, e);
		if (ret < 0)
			return ret;
		if (part)
			part->end = scan->at + 1;
	}
	return part ? 0 : ret;
}

/* Processes the pins of a list, or of all lists in an object without a CID. Returns whether a list
 * was found, or a negative errno. If the value is incomplete, only its first list is read, and
 * @part receives the processed range. */
static int take_lists(struct pin_reader *reader, struct scan scan, struct part *part,
		      pin_reader_fn fn, void *arg, struct err *e)
{
	int depth = 1, lists = 0, ret = 0;
	struct scan_token key;
	bool first = true;
	size_t at = 0;

	reader->has_next = false;
	if (scan_peek(&scan) == SCAN_ARRAY) {
		ret = take_list(reader, &scan, &at, part, fn, arg, e);
		return ret < 0 ? ret : 1;
	}
	while (ret >= 0 && depth > 0 && (ret = scan_member(&scan, &first, &key)) >= 0) {
		enum scan_kind kind = scan_peek(&scan);

		if (ret == 0) {
			depth--;
			first = false;
		} else if (is_list(&key, kind)) {
			lists = 1;
			ret = take_list(reader, &scan, &at, part, fn, arg, e);
			if (part)
				return ret;
		} else if (kind == SCAN_OBJECT && depth < ENVELOPE_DEPTH && !has_cid(scan)) {
			depth++;
			first = true;
		} else {
			note_page(reader, &key, &scan);
			ret = scan_skip(&scan);
		}
	}
	reader->has_next &= lists != 0;
	return ret < 0 && !part ? ret : lists;
}

int reader_take_arrived(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e)
{
	char *text = (char *)reader->partial.data;
	struct scan scan = { .text = text, .n = reader->partial.len };
	struct text_pos start = reader->start;
	struct part part = { 0 };
	int ret = has_cid(scan) ? 0 : take_lists(reader, scan, &part, fn, arg, e);

	if (ret < 0)
		return ret;
	text_pos_advance(&start, text + part.begin, part.end - part.begin);
	reader->start = start;
	reader->taken = true;
	memmove(text + part.begin, text + part.end, scan.n - part.end);
	reader->partial.len -= part.end - part.begin;
	return 0;
}

int reader_take_value(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
		      void *arg, struct err *e)
{
	struct scan scan = { .text = text,
			     .n = n,
			     .line = reader->start.line,
			     .column = reader->start.column,
			     .e = e };
	int ret = 0;

	if (!has_cid(scan))
		ret = take_lists(reader, scan, NULL, fn, arg, e);
	else if (reader->taken)
		return reader_fail_at(&reader->start, -EFBIG,
				      "an object with a CID and a list is too long for a pin", e);
	if (ret != 0)
		return ret < 0 ? ret : 0;
	return take_entry(reader, text, n, NULL, ALONE, fn, arg, e);
}
