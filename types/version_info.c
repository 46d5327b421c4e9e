#include "types/version_info.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/container.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

#define PREFIX "pinfs."
#define KEY_CID PREFIX "cid"
#define KEY_SUFFIX PREFIX "suffix"
#define KEY_STORED PREFIX "stored"
#define KEY_WRITER PREFIX "writer"
#define KEY_HOST PREFIX "host"
#define KEY_COPIES PREFIX "copies"
#define KEY_SINCE PREFIX "since"
#define KEY_CLOCK PREFIX "clock"
#define KEY_BORROWED PREFIX "borrowed"
#define KEY_SIZE PREFIX "size"
#define KEY_SHRUNK PREFIX "shrunk"
#define KEY_UNTIMED PREFIX "untimed"
#define KEY_END PREFIX "end"
#define KEY_PENDING PREFIX "pending"
#define KEY_DATED PREFIX "dated"

#define DIGITS_MAX 18 /* so that a number fits into int64_t, also with a time added */

static const char *const end_names[] = {
	[VERSION_REPLACED] = "replaced",
	[VERSION_REMOVED] = "removed",
	[VERSION_MOVED] = "moved",
	[VERSION_DISPLACED] = "import",
};

static bool text_is(const struct pin_text *text, const char *s)
{
	return text->n == strlen(s) && (text->n == 0 || memcmp(text->p, s, text->n) == 0);
}

static bool is_our_key(const struct pin_text *key)
{
	return key->n >= strlen(PREFIX) && memcmp(key->p, PREFIX, strlen(PREFIX)) == 0;
}

/* ---- reading ---- */

static int64_t read_time(const struct pin *pin, const char *key)
{
	const struct pin_meta *entry = pin_find_metadata(pin, key);
	int64_t time;

	if (!entry || entry->value.n == 0 ||
	    rfc3339_parse(entry->value.p, entry->value.n, &time) < 0)
		return 0;
	return time > 0 && time <= RFC3339_MAX ? time : 0;
}

static int64_t read_number(const struct pin *pin, const char *key)
{
	const struct pin_meta *entry = pin_find_metadata(pin, key);
	int64_t number = 0;

	if (!entry || entry->value.n > DIGITS_MAX)
		return 0;
	for (size_t i = 0; i < entry->value.n; i++) {
		const char digit = entry->value.p[i];

		if (digit < '0' || digit > '9')
			return 0;
		number = 10 * number + (digit - '0');
	}
	return number;
}

static bool is_marked(const struct pin *pin)
{
	const struct pin_meta *entry = pin_find_metadata(pin, KEY_CID);

	return entry && cid_defined(&pin->cid) && text_is(&entry->value, cid_text(&pin->cid).s);
}

static void read_writer(const struct pin *pin, struct version_info *ret)
{
	const struct pin_meta *entry = pin_find_metadata(pin, KEY_WRITER);

	if (!entry || entry->value.n == 0 ||
	    peerid_parse(entry->value.p, entry->value.n, &ret->writer, NULL) < 0) {
		ret->writer.len = 0;
		return;
	}
	ret->since = read_time(pin, KEY_SINCE);
	ret->clock = (uint64_t)read_number(pin, KEY_CLOCK);
	ret->borrowed = read_time(pin, KEY_BORROWED);
	ret->size = (uint64_t)read_number(pin, KEY_SIZE);
	ret->untimed = read_time(pin, KEY_UNTIMED);
	ret->shrunk = pin_find_metadata(pin, KEY_SHRUNK) != NULL;
}

/* Users can have metadata "replaced" of their own, so that key alone means nothing. */
bool version_pin_is_earlier(const struct pin *pin)
{
	return pin_find_metadata(pin, VERSION_REPLACED_KEY) &&
	       (pin->expire_at != PIN_TIME_UNSET ||
		(pin_find_metadata(pin, KEY_END) && is_marked(pin)));
}

static void read_end(const struct pin *pin, struct version_info *ret)
{
	const struct pin_meta *end = ret->marked ? pin_find_metadata(pin, KEY_END) : NULL;

	if (!version_pin_is_earlier(pin))
		return;
	ret->end = VERSION_REPLACED;
	ret->replaced = read_time(pin, VERSION_REPLACED_KEY);
	if (!end) {
		ret->dated = ret->replaced;
		return;
	}
	for (unsigned i = VERSION_REPLACED; i < ARRAY_LEN(end_names); i++)
		if (text_is(&end->value, end_names[i]))
			ret->end = (enum version_end)i;
	ret->pending_s = read_number(pin, KEY_PENDING);
	ret->dated = pin->expire_at == PIN_TIME_UNSET ? 0 : read_time(pin, KEY_DATED);
}

void version_info_read(const struct pin *pin, struct version_info *ret)
{
	*ret = (struct version_info){ .marked = is_marked(pin) };
	if (ret->marked) {
		ret->suffixed = pin_find_metadata(pin, KEY_SUFFIX) != NULL;
		ret->stored = read_time(pin, KEY_STORED);
		read_writer(pin, ret);
	}
	if (ret->stored == 0)
		ret->stored = pin->timestamp;
	read_end(pin, ret);
}

bool version_info_may_be_in(const uint8_t *value, size_t n)
{
	return value && n > 0 &&
	       (memmem(value, n, KEY_CID, strlen(KEY_CID)) ||
		memmem(value, n, VERSION_REPLACED_KEY, strlen(VERSION_REPLACED_KEY)));
}

/* ---- writing ---- */

#define KEYS_MAX 14 /* that version_info_write sets */

/* A new list for the metadata of a pin. After an error, further calls do nothing. */
struct editor {
	struct pin *pin;
	struct pin_meta *entries;
	size_t n;
	int status;
};

/* Begins with the present entries, and has room for @more. */
static struct editor edit_begin(struct pin *pin, size_t more)
{
	struct editor ed = { .pin = pin, .n = pin->n_metadata };

	ed.entries = pin_alloc(pin, (pin->n_metadata + more + 1) * sizeof(*ed.entries));
	if (!ed.entries)
		return (struct editor){ .status = -ENOMEM };
	if (ed.n > 0)
		memcpy(ed.entries, pin->metadata, ed.n * sizeof(*ed.entries));
	return ed;
}

static int edit_end(struct editor *ed)
{
	return ed->status < 0 ? ed->status : pin_set_metadata(ed->pin, ed->entries, ed->n);
}

/* @key NULL: all keys with the prefix. */
static void drop(struct editor *ed, const char *key)
{
	size_t kept = 0;

	for (size_t i = 0; i < ed->n; i++)
		if (key ? !text_is(&ed->entries[i].key, key) : !is_our_key(&ed->entries[i].key))
			ed->entries[kept++] = ed->entries[i];
	ed->n = kept;
}

/* @value NULL: removes the key. */
static void set_text(struct editor *ed, const char *key, const char *value)
{
	struct pin_meta entry = { .key = { key, strlen(key) } };

	drop(ed, key);
	if (!value || ed->status < 0)
		return;
	ed->status = pin_copy_text(ed->pin, &entry.value, value, strlen(value));
	if (ed->status == 0)
		ed->entries[ed->n++] = entry;
}

static void set_flag(struct editor *ed, const char *key, bool value)
{
	set_text(ed, key, value ? "true" : NULL);
}

static void set_time(struct editor *ed, const char *key, int64_t time)
{
	char text[RFC3339_LEN + 1] = "";

	set_text(ed, key, time > 0 && rfc3339_format(time, text) == 0 ? text : NULL);
}

static void set_number(struct editor *ed, const char *key, uint64_t number)
{
	char text[24];
	int n = snprintf(text, sizeof(text), "%" PRIu64, number);

	set_text(ed, key, number > 0 && n <= DIGITS_MAX ? text : NULL);
}

int version_info_write(struct pin *pin, const struct version_info *v)
{
	const bool made = version_is_made(v), earlier = version_is_earlier(v);
	const bool has_stale_keys = !is_marked(pin);
	struct editor ed = edit_begin(pin, KEYS_MAX);

	if (has_stale_keys)
		drop(&ed, NULL);
	set_text(&ed, KEY_CID, cid_text(&pin->cid).s);
	set_flag(&ed, KEY_SUFFIX, v->suffixed);
	set_time(&ed, KEY_STORED, made || earlier ? v->stored : 0);
	set_text(&ed, KEY_WRITER, made ? peerid_text(&v->writer).s : NULL);
	/* These decide for how long the version stays when it is replaced. */
	set_time(&ed, KEY_SINCE, earlier ? 0 : v->since);
	set_number(&ed, KEY_CLOCK, earlier ? 0 : v->clock);
	set_flag(&ed, KEY_SHRUNK, !earlier && v->shrunk);
	set_time(&ed, KEY_BORROWED, earlier ? 0 : v->borrowed);
	set_number(&ed, KEY_SIZE, v->size);
	set_time(&ed, KEY_UNTIMED, made ? v->untimed : 0);
	set_text(&ed, KEY_END, end_names[v->end]);
	set_number(&ed, KEY_PENDING, (uint64_t)v->pending_s);
	set_time(&ed, KEY_DATED, v->dated);
	if (earlier)
		set_time(&ed, VERSION_REPLACED_KEY, v->replaced > 0 ? v->replaced : 1);
	return edit_end(&ed);
}

int version_info_set_lineage(struct pin *pin, const char *text)
{
	struct version_info v;
	struct editor ed;

	version_info_read(pin, &v);
	if (!v.marked && version_info_write(pin, &v) < 0)
		return -ENOMEM;
	ed = edit_begin(pin, 1);
	set_text(&ed, VERSION_LINEAGE_KEY, text);
	return edit_end(&ed);
}

void version_info_host(const struct pin *pin, char *out, size_t cap)
{
	const struct pin_meta *host = is_marked(pin) ? pin_find_metadata(pin, KEY_HOST) : NULL;

	out[host ? utf8_clean(host->value.p, host->value.n, out, cap - 1) : 0] = '\0';
}

int version_info_set_host(struct pin *pin, const char *host)
{
	struct editor ed = edit_begin(pin, 1);

	set_text(&ed, KEY_HOST, host && *host && utf8_valid(host, strlen(host)) ? host : NULL);
	return edit_end(&ed);
}

int64_t version_info_copies_time(const struct pin *pin)
{
	return read_time(pin, KEY_COPIES);
}

int version_info_set_copies_time(struct pin *pin, int64_t time)
{
	struct editor ed;

	if (!pin_find_metadata(pin, KEY_CID))
		return 0;
	ed = edit_begin(pin, 1);
	set_time(&ed, KEY_COPIES, time);
	return edit_end(&ed);
}

int version_info_clear(struct pin *pin)
{
	struct editor ed = edit_begin(pin, 0);

	drop(&ed, NULL);
	drop(&ed, VERSION_REPLACED_KEY);
	return edit_end(&ed);
}

int version_info_keep(const struct pin *stored, struct pin *document)
{
	struct version_info v;
	struct editor ed;
	bool keeps_name, stays_earlier, stays_suffixed;

	version_info_read(stored, &v);
	if (!v.marked)
		return 0;
	keeps_name = document->name.n == 0 && (version_is_made(&v) || version_is_earlier(&v));
	stays_earlier = version_is_earlier(&v) &&
			(keeps_name || pin_find_metadata(document, VERSION_REPLACED_KEY));
	stays_suffixed = v.suffixed && (keeps_name || pin_find_metadata(document, KEY_SUFFIX));
	ed = edit_begin(document, stored->n_metadata + 1);
	if (ed.status < 0)
		return ed.status;
	drop(&ed, NULL);
	/* A pin of another program loses the keys together with the reason for them. */
	if (!version_is_made(&v) && !stays_earlier && !stays_suffixed &&
	    !pin_find_metadata(stored, VERSION_LINEAGE_KEY))
		return edit_end(&ed);
	for (size_t i = 0; i < stored->n_metadata; i++) {
		const struct pin_meta *entry = &stored->metadata[i];

		if (is_our_key(&entry->key) ||
		    (keeps_name && stays_earlier && text_is(&entry->key, VERSION_REPLACED_KEY)))
			ed.entries[ed.n++] = *entry;
	}
	if (keeps_name)
		document->name = stored->name;
	/* The first release does not write this key, without which the expiry must stay. */
	if (stays_earlier && !pin_find_metadata(stored, KEY_END) &&
	    document->expire_at == PIN_TIME_UNSET)
		set_text(&ed, KEY_END, end_names[v.end]);
	if (!stays_suffixed)
		drop(&ed, KEY_SUFFIX);
	if (!stays_earlier) {
		drop(&ed, KEY_END);
		drop(&ed, KEY_DATED);
	}
	/* Unless the document repeats the pending expiry, its own one counts. */
	if (!stays_earlier || !pin_find_metadata(document, KEY_PENDING) ||
	    document->expire_at != stored->expire_at)
		drop(&ed, KEY_PENDING);
	return edit_end(&ed);
}
