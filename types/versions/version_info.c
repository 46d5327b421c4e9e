#include "types/versions/version_info.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "types/hash.h"
#include "util/container.h"
#include "util/rfc3339.h"
#include "util/utf8.h"

#define PREFIX "pinfs."
#define KEY_CID PREFIX "cid"
#define KEY_SUFFIX PREFIX "suffix"
#define KEY_STORED PREFIX "stored"
#define KEY_AUTHOR PREFIX "writer"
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
#define KEY_MINIMUM PREFIX "minimum"
#define KEY_PASSED PREFIX "passed"

#define DIGITS_MAX 18 /* so that a number fits into int64_t, also with a time added */

static const char *const end_names[] = {
	[VERSION_REPLACED] = "replaced",
	[VERSION_REMOVED] = "removed",
	[VERSION_MOVED] = "moved",
	[VERSION_DISPLACED] = "import",
};

static bool text_is(const struct pin_text *text, const char *expected)
{
	return text->n == strlen(expected) &&
	       (text->n == 0 || memcmp(text->p, expected, text->n) == 0);
}

bool version_is_reserved_key(const struct pin_text *key)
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

static bool has_own_keys(const struct pin *pin)
{
	const struct pin_meta *entry = pin_find_metadata(pin, KEY_CID);

	return entry && cid_defined(&pin->cid) && text_is(&entry->value, cid_text(&pin->cid).s);
}

bool version_has_any_keys(const struct pin *pin)
{
	return pin_find_metadata(pin, KEY_CID) || pin_find_metadata(pin, KEY_AUTHOR);
}

static void read_author(const struct pin *pin, struct version_info *ret)
{
	const struct pin_meta *entry = pin_find_metadata(pin, KEY_AUTHOR);

	if (!entry || entry->value.n == 0 ||
	    peerid_parse(entry->value.p, entry->value.n, &ret->author, NULL) < 0) {
		ret->author.len = 0;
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
		(pin_find_metadata(pin, KEY_END) && has_own_keys(pin)));
}

static void read_end(const struct pin *pin, struct version_info *ret)
{
	const struct pin_meta *end = ret->has_own_keys ? pin_find_metadata(pin, KEY_END) : NULL;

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
	*ret = (struct version_info){ .has_own_keys = has_own_keys(pin) };
	if (ret->has_own_keys) {
		ret->suffixed = pin_find_metadata(pin, KEY_SUFFIX) != NULL;
		ret->stored = read_time(pin, KEY_STORED);
		read_author(pin, ret);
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
	struct editor editor = { .pin = pin, .n = pin->n_metadata };

	editor.entries = pin_alloc(pin, (pin->n_metadata + more + 1) * sizeof(*editor.entries));
	if (!editor.entries)
		return (struct editor){ .status = -ENOMEM };
	if (editor.n > 0)
		memcpy(editor.entries, pin->metadata, editor.n * sizeof(*editor.entries));
	return editor;
}

static int edit_end(struct editor *editor)
{
	return editor->status < 0 ? editor->status
				  : pin_set_metadata(editor->pin, editor->entries, editor->n);
}

/* @key NULL: all keys with the prefix. */
static void drop(struct editor *editor, const char *key)
{
	size_t kept = 0;

	for (size_t i = 0; i < editor->n; i++)
		if (key ? !text_is(&editor->entries[i].key, key)
			: !version_is_reserved_key(&editor->entries[i].key))
			editor->entries[kept++] = editor->entries[i];
	editor->n = kept;
}

/* @value NULL: removes the key. */
static void set_text(struct editor *editor, const char *key, const char *value)
{
	struct pin_meta entry = { .key = { key, strlen(key) } };

	drop(editor, key);
	if (!value || editor->status < 0)
		return;
	editor->status = pin_copy_text(editor->pin, &entry.value, value, strlen(value));
	if (editor->status == 0)
		editor->entries[editor->n++] = entry;
}

static void set_flag(struct editor *editor, const char *key, bool value)
{
	set_text(editor, key, value ? "true" : NULL);
}

static void set_time(struct editor *editor, const char *key, int64_t time)
{
	char text[RFC3339_LEN + 1] = "";

	set_text(editor, key, time > 0 && rfc3339_format(time, text) == 0 ? text : NULL);
}

static void set_number(struct editor *editor, const char *key, uint64_t number)
{
	char text[24];
	int n = snprintf(text, sizeof(text), "%" PRIu64, number);

	set_text(editor, key, number > 0 && n <= DIGITS_MAX ? text : NULL);
}

int version_info_write(struct pin *pin, const struct version_info *info)
{
	const bool made = version_is_made(info), earlier = version_is_earlier(info);
	const bool has_stale_keys = !has_own_keys(pin);
	struct editor editor = edit_begin(pin, KEYS_MAX);

	if (has_stale_keys)
		drop(&editor, NULL);
	set_text(&editor, KEY_CID, cid_text(&pin->cid).s);
	set_flag(&editor, KEY_SUFFIX, info->suffixed);
	set_time(&editor, KEY_STORED, made || earlier ? info->stored : 0);
	set_text(&editor, KEY_AUTHOR, made ? peerid_text(&info->author).s : NULL);
	/* These decide for how long the version stays when it is replaced. */
	set_time(&editor, KEY_SINCE, earlier ? 0 : info->since);
	set_number(&editor, KEY_CLOCK, earlier ? 0 : info->clock);
	set_flag(&editor, KEY_SHRUNK, info->shrunk && (!earlier || info->end == VERSION_REPLACED));
	set_time(&editor, KEY_BORROWED, info->borrowed);
	set_number(&editor, KEY_SIZE, info->size);
	set_time(&editor, KEY_UNTIMED, made ? info->untimed : 0);
	set_text(&editor, KEY_END, end_names[info->end]);
	set_number(&editor, KEY_PENDING, (uint64_t)info->pending_s);
	set_time(&editor, KEY_DATED, info->dated);
	if (earlier)
		set_time(&editor, VERSION_REPLACED_KEY, info->replaced > 0 ? info->replaced : 1);
	return edit_end(&editor);
}

int version_info_set_vector(struct pin *pin, const char *text)
{
	struct version_info info;
	struct editor editor;

	version_info_read(pin, &info);
	if (!info.has_own_keys && version_info_write(pin, &info) < 0)
		return -ENOMEM;
	editor = edit_begin(pin, 1);
	set_text(&editor, VERSION_VECTOR_KEY, text);
	return edit_end(&editor);
}

void version_info_host(const struct pin *pin, char *out, size_t cap)
{
	const struct pin_meta *host = has_own_keys(pin) ? pin_find_metadata(pin, KEY_HOST) : NULL;

	out[host ? utf8_clean(host->value.p, host->value.n, out, cap - 1) : 0] = '\0';
}

int version_info_set_host(struct pin *pin, const char *host)
{
	struct editor editor = edit_begin(pin, 1);

	set_text(&editor, KEY_HOST, host && *host && utf8_valid(host, strlen(host)) ? host : NULL);
	return edit_end(&editor);
}

int64_t version_info_copies_time(const struct pin *pin)
{
	return read_time(pin, KEY_COPIES);
}

int version_info_set_copies_time(struct pin *pin, int64_t time)
{
	struct editor editor;

	if (!pin_find_metadata(pin, KEY_CID))
		return 0;
	editor = edit_begin(pin, 1);
	set_time(&editor, KEY_COPIES, time);
	return edit_end(&editor);
}

int version_info_lower_minimum(struct pin *pin, int32_t copies)
{
	const int32_t former = pin->replication_min;
	struct editor editor;

	if (copies >= former)
		return 0;
	pin->replication_min = copies;
	if (!has_own_keys(pin) || pin_find_metadata(pin, KEY_MINIMUM))
		return 0;
	editor = edit_begin(pin, 1);
	set_number(&editor, KEY_MINIMUM, (uint64_t)former);
	return edit_end(&editor);
}

static void restore_minimum(struct pin *pin)
{
	const int64_t former = read_number(pin, KEY_MINIMUM);

	if (former > 0 && former > pin->replication_min && former <= pin->replication_max)
		pin->replication_min = (int32_t)former;
}

int version_info_mark_passed(struct pin *pin, const struct peerid *peer, int64_t now_ns)
{
	struct editor editor;

	if (!has_own_keys(pin))
		return 0;
	editor = edit_begin(pin, 1);
	set_number(&editor, KEY_PASSED,
		   hash_keyed((uint64_t)now_ns, peer->bytes, peer->len) % UINT32_MAX + 1);
	return edit_end(&editor);
}

int64_t version_info_passed_mark(const struct pin *pin)
{
	return read_number(pin, KEY_PASSED);
}

int version_info_unmark_passed(struct pin *pin)
{
	struct editor editor = edit_begin(pin, 0);

	drop(&editor, KEY_PASSED);
	return edit_end(&editor);
}

int version_info_forget_holders(struct pin *pin)
{
	struct editor editor = edit_begin(pin, 0);

	pin->n_allocations = 0;
	restore_minimum(pin);
	drop(&editor, KEY_MINIMUM);
	drop(&editor, KEY_PASSED);
	return edit_end(&editor);
}

int version_info_clear(struct pin *pin)
{
	struct editor editor = edit_begin(pin, 0);

	restore_minimum(pin);
	drop(&editor, NULL);
	drop(&editor, VERSION_REPLACED_KEY);
	return edit_end(&editor);
}

int version_info_revive(struct pin *pin)
{
	static const char *const keys[] = { VERSION_REPLACED_KEY, KEY_END,
					    KEY_PENDING,          KEY_DATED,
					    KEY_SHRUNK,           KEY_MINIMUM };
	struct version_info info;
	struct editor editor;

	version_info_read(pin, &info);
	pin->expire_at = PIN_TIME_UNSET;
	if (!version_is_made(&info) && !pin_find_metadata(pin, VERSION_VECTOR_KEY))
		return version_info_clear(pin);
	restore_minimum(pin);
	editor = edit_begin(pin, 0);
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		drop(&editor, keys[i]);
	return edit_end(&editor);
}

int version_info_drop_labels(const struct pin *stored, struct pin *pin)
{
	struct editor editor = edit_begin(pin, 0);
	struct version_info info;
	size_t kept = 0;
	bool keeps_replaced;

	version_info_read(stored, &info);
	keeps_replaced = version_is_earlier(&info) && (info.has_own_keys || info.replaced > 0);
	for (size_t i = 0; i < editor.n; i++) {
		const struct pin_text *key = &editor.entries[i].key;

		if (version_is_reserved_key(key)
			? info.has_own_keys
			: keeps_replaced && text_is(key, VERSION_REPLACED_KEY))
			editor.entries[kept++] = editor.entries[i];
	}
	editor.n = kept;
	return edit_end(&editor);
}

int version_info_drop_pending(struct pin *pin)
{
	struct editor editor = edit_begin(pin, 0);

	drop(&editor, KEY_PENDING);
	return edit_end(&editor);
}

int version_info_keep(const struct pin *stored, struct pin *document)
{
	struct version_info info;
	struct editor editor;
	bool keeps_name, stays_earlier, stays_suffixed;

	version_info_read(stored, &info);
	if (!info.has_own_keys)
		return 0;
	keeps_name = document->name.n == 0 && (version_is_made(&info) || version_is_earlier(&info));
	stays_earlier = version_is_earlier(&info) &&
			(keeps_name || pin_find_metadata(document, VERSION_REPLACED_KEY));
	stays_suffixed = info.suffixed && (keeps_name || pin_find_metadata(document, KEY_SUFFIX));
	editor = edit_begin(document, stored->n_metadata + 1);
	if (editor.status < 0)
		return editor.status;
	drop(&editor, NULL);
	/* A pin of another program loses the keys together with the reason for them. */
	if (!version_is_made(&info) && !stays_earlier && !stays_suffixed &&
	    !pin_find_metadata(stored, VERSION_VECTOR_KEY))
		return edit_end(&editor);
	for (size_t i = 0; i < stored->n_metadata; i++) {
		const struct pin_meta *entry = &stored->metadata[i];

		if (version_is_reserved_key(&entry->key) ||
		    (keeps_name && stays_earlier && text_is(&entry->key, VERSION_REPLACED_KEY)))
			editor.entries[editor.n++] = *entry;
	}
	if (keeps_name)
		document->name = stored->name;
	/* The versions of release 8444df97 lack this key, without which the expiry must stay. */
	if (stays_earlier && !pin_find_metadata(stored, KEY_END) &&
	    document->expire_at == PIN_TIME_UNSET)
		set_text(&editor, KEY_END, end_names[info.end]);
	if (!stays_suffixed)
		drop(&editor, KEY_SUFFIX);
	if (!stays_earlier) {
		drop(&editor, KEY_END);
		drop(&editor, KEY_DATED);
	}
	/* Unless the document repeats the pending expiry, its own one counts. */
	if (!stays_earlier || !pin_find_metadata(document, KEY_PENDING) ||
	    document->expire_at != stored->expire_at)
		drop(&editor, KEY_PENDING);
	return edit_end(&editor);
}
