/*
 * Reads the lines of a batch, which have the form [+-?][=]CID [{options}]. "batch" in pinfs-tree(7)
 * says what they mean. In place of the CID, a line can have the path of the pin's file.
 */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "types/cid_text.h"
#include "types/pin_reader_internal.h"
#include "util/container.h"
#include "util/json_write.h"

#define CID_LIKE 40    /* bytes of a word that may be a CID with an error */
#define SUFFIX ".json" /* of the file of a pin */

int reader_name_by_link(struct pin_reader *reader, struct pin_text link)
{
	char *name;

	if (reader->pin.name.n > 0 || !memchr(link.p, '?', link.n))
		return 0;
	name = pin_alloc(&reader->pin, link.n + 1);
	if (!name)
		return -ENOMEM;
	reader->pin.name = (struct pin_text){ name, cid_text_file_name(link.p, link.n, name) };
	return 0;
}

bool reader_is_like_cid(struct pin_text text)
{
	size_t word = 0;

	for (size_t i = 0; i < text.n && word < CID_LIKE; i++)
		word = strchr(" " PIN_SEPARATORS, text.p[i]) ? 0 : word + 1;
	return word == CID_LIKE || text_begins(&text, "Qm") || text_begins(&text, "baf") ||
	       memmem(text.p, text.n, "ipns", 4);
}

/* ---- paths ---- */

static bool has(struct pin_text text, const char *part)
{
	return memmem(text.p, text.n, part, strlen(part));
}

static bool has_cid_as_word(struct pin_text text)
{
	struct cid cid;

	for (size_t start = 0, end = 0; start < text.n; start = ++end) {
		while (end < text.n && !strchr(" /\":" PIN_SEPARATORS, text.p[end]))
			end++;
		if (cid_text_parse(text.p + start, end - start, &cid, NULL) == 0)
			return true;
	}
	return false;
}

/* Removes the name of a pin, which can be any text, from the end of a folder "by-name/NAME/". */
static struct pin_text without_pin_name(struct pin_text folder)
{
	static const char parent[] = "by-name/";
	const char *slash = folder.n > 1 ? memrchr(folder.p, '/', folder.n - 1) : NULL;
	const size_t n = slash ? (size_t)(slash + 1 - folder.p) : 0;

	if (n >= strlen(parent) &&
	    memcmp(folder.p + n - strlen(parent), parent, strlen(parent)) == 0)
		folder.n = n;
	return folder;
}

/* Whether the text before "CID.json" can be a folder. It is none in a URL, in a file within a CID,
 * or in a line with a CID and a name, such as "CID dir/CID2.json". */
static bool may_be_folder(struct pin_text text)
{
	text = without_pin_name(text);
	return !has(text, "/ipns/") && !has(text, "://") && !has_cid_as_word(text);
}

/* Whether a folder begins as `find` prints those of the mount. Other paths are unclear, because
 * these lines are no unpins: "-draft/CID.json" for the name "-draft" in by-name/, and
 * "-rw-r--r-- 1 ... /mnt/pins/CID.json" of `ls -l`. */
static bool is_clear_folder(struct pin_text text)
{
	static const char *const starts[] = { "/", "./", "../", "pins/", "by-name/", "status/" };
	static const char *const parts[] = { "/pins/", "/by-name/", "/status/" };
	struct pin_text rest = text;
	const struct pin_text first = text_take_word(&rest, " \t");
	bool is_clear = text.n == 0;

	for (size_t i = 0; i < ARRAY_LEN(starts); i++)
		is_clear |= text_begins(&first, starts[i]);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		is_clear |= has(first, parts[i]);
	return is_clear;
}

/* Finds the first "CID.json" that follows a slash or begins @text, and that only options follow.
 * Returns whether there is one. *@ret_folder and *@ret_rest are the texts before and after it. */
static bool find_pin_file(struct pin_text text, struct cid *ret, struct pin_text *ret_folder,
			  struct pin_text *ret_rest)
{
	const char *from = text.p, *end = text.p + text.n, *suffix;

	/* No CID contains a dot, so each byte is searched for a slash only once. */
	for (; (suffix = memmem(from, (size_t)(end - from), SUFFIX, strlen(SUFFIX)));
	     from = suffix + strlen(SUFFIX)) {
		const char *slash = memrchr(from, '/', (size_t)(suffix - from));
		const char *name = slash ? slash + 1 : from;
		struct pin_text rest = { suffix + strlen(SUFFIX),
					 (size_t)(end - suffix) - strlen(SUFFIX) };

		if (!slash && from > text.p)
			continue;
		text_trim(&rest);
		if ((rest.n > 0 && *rest.p != '{') ||
		    cid_parse(name, (size_t)(suffix - name), ret, NULL) < 0)
			continue;
		*ret_folder = (struct pin_text){ text.p, (size_t)(name - text.p) };
		*ret_rest = rest;
		return true;
	}
	return false;
}

/* Removes the path of a pin's file, such as "by-name/my site/CID.json", from the front of @text.
 * Returns 1 if there is one, 0 if not, or -EINVAL if it is unclear. */
static int take_pin_file(struct pin_text *text, struct cid *ret, struct err *e)
{
	struct pin_text folder, rest;

	if (!find_pin_file(*text, ret, &folder, &rest) || !may_be_folder(folder))
		return 0;
	if (!is_clear_folder(folder))
		return err_set(
		    e, -EINVAL,
		    "this path of a pin is unclear: write CID.json alone, or begin the path "
		    "with /, ./, pins/, by-name/ or status/");
	*text = rest;
	return 1;
}

/* ---- the text after a CID ---- */

/* Whether the text is meant as options, perhaps with an error, and is no name like "{draft} 2". */
static bool is_options(struct pin_text text)
{
	struct pin_text inside;

	if (!text_begins(&text, "{"))
		return false;
	text.p++, text.n--;
	inside = text_take_word(&text, "}");
	text_trim(&inside);
	return inside.n == 0 || has(inside, "\"") || has(inside, ":");
}

/* Whether the word is meant as a CID alone, and is no link or row of a table. */
static bool is_plain_cid(struct pin_text word)
{
	for (size_t i = 0; i < word.n; i++)
		if (!isalnum((unsigned char)word.p[i]))
			return false;
	return reader_is_like_cid(word);
}

/* Returns the option that @text would set if it is like "expire_in=90d", or NULL if it is a name.
 * *@ret_value is the text after the "=". */
static const struct pin_option *assigned_option(struct pin_text text, struct pin_text *ret_value)
{
	const struct pin_text key = text_take_word(&text, "= \t");
	const struct pin_option *option = pin_option_find(key.p, key.n);
	struct pin_json_keys keys = { 0 };
	enum pin_mode mode;
	struct pin pin;
	struct pin_options options = { .pin = &pin, .mode = &mode, .keys = &keys };
	bool is_valid;

	if (!option || text.n == 0 || key.p[key.n] != '=' ||
	    (option->key != PIN_KEY_EXPIRE_AT && strcmp(option->name, "replication") != 0))
		return NULL;
	*ret_value = (struct pin_text){ text.p + 1, text.n - 1 };
	pin_init(&pin);
	is_valid = pin_option_set(&options, option, ret_value->p, ret_value->n, NULL) == 0 &&
		   pin.replication_min >= -1;
	pin_deinit(&pin);
	return is_valid ? option : NULL;
}

/* Returns -EINVAL if @text, which follows @cid, would give the pin a name like "expire_in=90d".
 * Otherwise returns 0. */
static int refuse_assignment(const struct cid *cid, struct pin_text text, struct err *e)
{
	struct pin_text value;
	const struct pin_option *option = has(text, "=") ? assigned_option(text, &value) : NULL;
	struct buf edit = BUF_INIT(0);
	int r;

	if (!option)
		return 0;
	if (option->key != PIN_KEY_EXPIRE_AT && value.n == 1) /* a digit */
		r = buf_printf(&edit, "{\"%s\":%c}", option->name, *value.p);
	else
		r = json_print(&edit, "{%s:%t}", option->name, value.p, value.n);
	if (r == 0)
		r = err_set(
		    e, -EINVAL,
		    "this would be the name of the pin, and set no option: write %s %.*s, "
		    "with a + before it for a new pin. For such a name, write \"recursive\" "
		    "before it",
		    cid_text(cid).s, (int)edit.len, (const char *)edit.data);
	buf_deinit(&edit);
	return r;
}

/* ---- lines ---- */

/* A line of a batch in its parts. */
struct change_line {
	const char *start;
	char mark;      /* "+", "-" or "?", or 0 without one */
	bool if_pinned; /* "=" precedes the CID */
	struct cid cid;
	struct pin_text word; /* the CID or link as it was written; empty for a path */
	struct pin_text rest; /* the text after the CID */
};

/* Returns 1 if @text is a line of a batch, 0 if it is one of a list or a table, or -errno. */
static int split_line(const struct pin_reader *reader, struct pin_text text,
		      struct change_line *ret, struct err *e)
{
	bool is_signed, has_options;
	int r;

	ret->start = text.p;
	ret->mark = strchr("+-?", *text.p) ? *text.p : '\0';
	text.p += ret->mark != '\0', text.n -= ret->mark != '\0';
	if (ret->mark && text.n > 0 && isblank((unsigned char)*text.p))
		return 0; /* an item of a Markdown list */
	ret->if_pinned = text_begins(&text, "=");
	text.p += ret->if_pinned, text.n -= ret->if_pinned;
	r = take_pin_file(&text, &ret->cid, e);
	ret->word = r == 0 ? text_take_word(&text, " \t{") : (struct pin_text){ "", 0 };
	ret->rest = text;
	if (r != 0)
		return r;
	has_options = ret->mark ? text_begins(&text, "{") : is_options(text);
	is_signed = ret->mark == '+' || ret->mark == '-';
	if (!is_signed && !has_options && !ret->if_pinned && !has(text, "="))
		return 0;
	if (cid_text_parse(ret->word.p, ret->word.n, &ret->cid, NULL) < 0) {
		/* Other lines can have a name before their CID. */
		const bool is_typo = is_signed || (has_options && text.p[text.n - 1] == '}' &&
						   is_plain_cid(ret->word));

		return is_typo ? cid_text_parse(ret->word.p, ret->word.n, &ret->cid, e) : 0;
	}
	if (is_signed || has_options || ret->if_pinned)
		return 1;
	return reader->is_batch && !ret->mark ? refuse_assignment(&ret->cid, text, e) : 0;
}

static int read_options(struct pin_reader *reader, const struct change_line *line, struct err *e)
{
	const uint64_t column = reader->start.column + (size_t)(line->rest.p - line->start);

	if (!line->mark) {
		reader->entry = PIN_ENTRY_EDIT;
		return pin_json_decode_edit(line->rest.p, line->rest.n, reader->start.line, column,
					    &line->cid, &reader->pin, &reader->mode, &reader->keys,
					    e);
	}
	reader->entry = line->mark == '?' ? PIN_ENTRY_MISSING : PIN_ENTRY_WHOLE;
	return pin_json_decode_document(line->rest.p, line->rest.n, reader->start.line, column,
					&line->cid, &reader->pin, &reader->mode, &reader->keys, e);
}

static int read_change(struct pin_reader *reader, const struct change_line *line, struct err *e)
{
	const bool is_unpin = line->mark == '-';

	if (line->if_pinned && !is_unpin && (line->mark || !text_begins(&line->rest, "{")))
		return err_set(e, -EINVAL,
			       "\"=\" skips absent pins in only two kinds of lines: write =CID "
			       "{options} or -=CID");
	if (is_unpin && line->rest.n > 0)
		return err_set(e, -EINVAL,
			       "unexpected text after the CID: an unpin line is -CID alone");
	if (line->mark == '?' && line->rest.n == 0)
		return err_set(e, -EINVAL, "the options are missing: write ?CID {}");
	reader->if_pinned = line->if_pinned;
	if (line->rest.n > 0)
		return read_options(reader, line, e);
	cid_copy(&reader->pin.cid, &line->cid);
	reader->entry = is_unpin ? PIN_ENTRY_REMOVE : PIN_ENTRY_PART;
	return is_unpin ? 0 : reader_name_by_link(reader, line->word);
}

int reader_change(struct pin_reader *reader, struct pin_text text, struct err *e)
{
	struct change_line line;
	int r = split_line(reader, text, &line, e);

	if (r <= 0)
		return r;
	r = read_change(reader, &line, e);
	return r < 0 ? r : 1;
}
