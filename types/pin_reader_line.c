/*
 * Reads the lines of a file that are not JSON: what `ipfs add` and `ipfs pin ls` print, lists of
 * CIDs, and tables. Once a table has begun, every line is one of its rows.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "types/cid_text.h"
#include "types/pin_reader_internal.h"
#include "util/container.h"
#include "util/spelling.h"

#define NOT_PINNED "a comment or a removed CID: remove this line, or write -CID to unpin"

struct cell {
	struct pin_text text; /* without quotes */
	const char *at;       /* its start in the row */
};

/* Whether the text only structures a list or table: "1.", "[ ]", "[x]", "|---|". */
static bool is_mark(const struct pin_text *text)
{
	size_t n = 0;

	while (n < text->n && !isalpha((unsigned char)text->p[n]) && !(text->p[n] & 0x80)) {
		const bool is_ticked_box = text->p[n] == '[' && n + 3 <= text->n &&
					   strncasecmp(text->p + n, "[x]", 3) == 0;

		n += is_ticked_box ? 3 : 1;
	}
	return n == text->n && (n == 0 || !isdigit((unsigned char)text->p[n - 1]));
}

static bool equals(const struct pin_text *text, const char *word)
{
	return text->n == strlen(word) && text_begins(text, word);
}

/* Whether the text is a mode as `ipfs pin ls` prints it. */
static bool is_mode(const struct pin_text *text)
{
	return text->n > 0 && islower((unsigned char)*text->p) &&
	       (equals(text, "recursive") || equals(text, "direct") || equals(text, "indirect"));
}

/* Whether the text is a status as `ipfs pin remote ls` prints it between CID and name. */
static bool is_status(const struct pin_text *text)
{
	return equals(text, "queued") || equals(text, "pinning") || equals(text, "pinned") ||
	       equals(text, "failed");
}

/* Whether the text is a CID or a link alone, and no comment. */
static bool is_cid(struct pin_text text, struct cid *ret)
{
	cid_text_trim(&text);
	return text.n > 0 && *text.p != '#' && (*text.p == '[' || !memchr(text.p, ' ', text.n)) &&
	       cid_text_parse(text.p, text.n, ret, NULL) == 0;
}

/* ---- tables ---- */

/* Returns the number of cells in the row. In quotation marks, two of them stand for one. */
static int split(struct pin_reader *reader, struct pin_text text, char separator,
		 struct cell *cells, struct err *e)
{
	char *to = pin_alloc(&reader->pin, text.n + 1);

	for (int n = 0; to && n < PIN_COLUMNS_MAX; text.p++, text.n--) {
		struct cell *cell = &cells[n++];
		bool quoted, open;

		for (; text.n > 0 && *text.p == ' '; text.n--)
			text.p++;
		reader->wrong = cell->at = text.p;
		cell->text = (struct pin_text){ to, 0 };
		quoted = open = text.n > 0 && *text.p == '"';
		text.p += quoted, text.n -= quoted;
		for (; text.n > 0 && (open || *text.p != separator); text.p++, text.n--) {
			bool mark = quoted && *text.p == '"';

			if (quoted && !open && !isblank((unsigned char)*text.p) &&
			    !(mark && text.p[-1] == '"'))
				return err_set(e, -EINVAL,
					       "text behind the closing quotation mark of this "
					       "cell: within a cell, write \"\" for a quotation "
					       "mark");
			open ^= mark;
			if (open || !quoted)
				to[cell->text.n++] = *text.p;
		}
		if (open)
			return err_set(e, -EINVAL, "this cell has no closing quotation mark");
		to += cell->text.n;
		if (!quoted)
			text_trim(&cell->text);
		if (text.n == 0)
			return n;
	}
	return to ? err_set(e, -EINVAL, "more than %d columns", PIN_COLUMNS_MAX) : -ENOMEM;
}

/* A row that has the name of an option, or "cid" if the table has headings already, and no CID. */
static bool is_heading(const struct pin_reader *reader, const struct cell *cells, int n)
{
	bool names = false;

	for (int i = 0; i < n; i++) {
		const struct pin_option *option = pin_option_find(cells[i].text.p, cells[i].text.n);

		if (reader_is_like_cid(cells[i].text))
			return false;
		names |= option && (reader->n_columns == 0 || option->key == PIN_KEY_CID);
	}
	return names;
}

/* Finds the options that headings such as "Expires" mean. @named: the options whose names are
 * headings; another column for one of these is skipped. Returns the number of such headings. */
static int find_meanings(struct pin_reader *reader, const struct cell *cells, int n, unsigned named,
			 struct err *e)
{
	unsigned taken = named;
	int found = 0;

	for (int i = 0; i < n; i++) {
		const struct pin_text *name = &cells[i].text;
		const struct pin_heading *heading =
		    pin_option_find(name->p, name->n) ? NULL : pin_heading_find(*name);

		found += heading != NULL;
		reader->meanings[i] = heading && (heading->key & ~named) ? heading : NULL;
		if (!reader->meanings[i])
			continue;
		if (heading->key & taken) {
			reader->wrong = cells[i].at;
			return err_set(e, -EINVAL,
				       "the column \"%s\" means \"%s\", which another column sets "
				       "too: call one of them \"note\" to skip it",
				       reader->columns[i], heading->option);
		}
		taken |= heading->key;
	}
	return found;
}

static int read_heading(struct pin_reader *reader, const struct cell *cells, int n, struct err *e)
{
	struct pin_json_keys keys = { 0 };
	int others = 0, meant;

	reader->has_cid = false;
	for (int i = 0; i < n; i++) {
		const struct pin_text *name = &cells[i].text;
		const struct pin_option *option = pin_option_find(name->p, name->n);

		reader->wrong = cells[i].at;
		if (option && name->n >= PIN_COLUMN_BYTES)
			return err_set(e, -EINVAL, "the name of a column is longer than %d bytes",
				       PIN_COLUMN_BYTES - 1);
		snprintf(reader->columns[i], PIN_COLUMN_BYTES, "%.*s", (int)name->n, name->p);
		keys.given |= option ? option->key : 0;
		reader->has_cid |=
		    option && option->key == PIN_KEY_CID && !(option->flags & PIN_OPTION_LOOSE);
		others += !option && name->n > 0;
		if (!option)
			pin_option_note_unknown(&keys, name->p, name->n);
	}
	reader->n_columns = (size_t)n;
	reader->wrong = NULL;
	meant = find_meanings(reader, cells, n, keys.given, e);
	if (meant < 0)
		return meant;
	/* Without a column "cid", one of the others has the CIDs. */
	if ((keys.given & PIN_KEY_NAME) || others - meant <= !(keys.given & PIN_KEY_CID))
		return pin_option_check_unknown(&keys, false, e);
	return err_set(e, -EINVAL,
		       "which column has the names? Call it \"name\" in this line; if there is "
		       "none, leave only the column with CIDs");
}

/* A cell in a column that is no option. It may have the CID if no column is called "cid". In a
 * table without headings, another one has the name, or the mode. */
static int read_other(struct pin_reader *reader, struct pin_options *options,
		      const struct pin_text *text, struct err *e)
{
	struct cid cid;

	if (!reader->has_cid && is_cid(*text, &cid)) {
		if (cid_defined(&reader->pin.cid) && !cid_equal(&reader->pin.cid, &cid))
			return err_set(e, -EINVAL,
				       "this row has several CIDs: call the column that counts "
				       "\"cid\"");
		cid_copy(&reader->pin.cid, &cid);
		return 0;
	}
	if (reader->n_columns > 0)
		return 0;
	if (is_mode(text))
		return pin_option_set_text(options, "mode", text->p, text->n, e);
	if (options->keys->given)
		return err_set(e, -EINVAL,
			       "this row has several cells besides the CID: name the columns in a "
			       "first line, such as \"cid,name\", or use ipfs-cluster-ctl "
			       "--enc=json");
	return pin_option_set_text(options, "name", text->p, text->n, e);
}

static bool is_number(const struct pin_text *text)
{
	bool negative;
	uint64_t value;

	return spelled_integer(text->p, text->n, &negative, &value) == 0;
}

/* Whether cell @i is a row number below an empty heading that precedes all others, as pandas and R
 * write it. */
static bool is_row_number(const struct pin_reader *reader, const struct cell *cells, int i)
{
	if (reader->n_columns == 0)
		return reader->title_is_cid && i == 0 && is_number(&cells[i].text);
	for (int k = 0; k <= i; k++)
		if ((size_t)k == reader->n_columns || reader->columns[k][0])
			return false;
	return is_number(&cells[i].text);
}

/* Whether the row begins with a row number for which the headings have no cell: write.table of R
 * omits it, and a tab at the start of the headings is taken for indentation. The number must not be
 * the start of a name with a comma, as in 1,000 photos. */
static bool has_extra_number(const struct pin_reader *reader, const struct cell *cells, int n)
{
	struct cid cid;

	if ((size_t)n != reader->n_columns + 1 || !is_number(&cells[0].text))
		return false;
	for (size_t i = 0; i < reader->n_columns; i++) {
		const struct pin_option *option =
		    pin_option_find(reader->columns[i], strlen(reader->columns[i]));
		bool has_cids = option ? option->key == PIN_KEY_CID : !reader->has_cid;

		if (has_cids && is_cid(cells[i + 1].text, &cid))
			return !is_cid(cells[i].text, &cid) &&
			       (i == 0 || reader->separator == '\t' || *cells[0].at == '"');
	}
	return false;
}

/* Names a row without a name after a link to its CID. */
static int name_by_cells(struct pin_reader *reader, const struct cell *cells, int n)
{
	struct cid cid;
	int ret = 0;

	for (int i = 0; ret == 0 && reader->pin.name.n == 0 && i < n; i++)
		if (memchr(cells[i].text.p, '?', cells[i].text.n) && is_cid(cells[i].text, &cid) &&
		    cid_equal(&cid, &reader->pin.cid))
			ret = reader_name_by_link(reader, cells[i].text);
	return ret;
}

/* The headings say what the cells mean. */
static int read_cells(struct pin_reader *reader, struct pin_options *options,
		      const struct cell *cells, int n, struct err *e)
{
	options->keys->labels = PIN_LABELS_MERGE;
	for (int i = 0; i < n; i++) {
		const struct pin_text *text = &cells[i].text;
		const char *column = (size_t)i < reader->n_columns ? reader->columns[i] : "";
		const struct pin_option *option = pin_option_find(column, strlen(column));
		int ret;

		reader->wrong = cells[i].at;
		if (text->n == 0 || is_row_number(reader, cells, i) ||
		    (reader->n_columns == 0 && reader->separator == '\t' && i == 1 &&
		     is_status(text)))
			continue;
		if (!*column && reader->n_columns > 0)
			return err_set(e, -EINVAL,
				       "this cell has no heading: name its column in the first "
				       "line, or write a text with a \"%c\" in quotation marks",
				       reader->separator);
		if (option)
			ret = pin_option_set_text(options, column, text->p, text->n, e);
		else if (reader->meanings[i])
			ret = pin_heading_set(options, reader->meanings[i], column, *text, e);
		else
			ret = read_other(reader, options, text, e);
		if (ret < 0 && !(option && (option->flags & PIN_OPTION_LOOSE)))
			return ret;
	}
	reader->wrong = cells->at;
	return cid_defined(&reader->pin.cid) ? name_by_cells(reader, cells, n)
					     : err_set(e, -EINVAL, "this row has no CID");
}

static int read_row(struct pin_reader *reader, struct pin_options *options,
		    const struct pin_text *text, struct err *e)
{
	struct cell cells[PIN_COLUMNS_MAX];
	int n = split(reader, *text, reader->separator, cells, e);

	if (n < 0 || (n == 1 && text_begins(&cells[0].text, "#"))) /* a comment, not a row */
		return n < 0 ? n : 0;
	if (is_heading(reader, cells, n))
		return read_heading(reader, cells, n, e);
	return has_extra_number(reader, cells, n) ? read_cells(reader, options, cells + 1, n - 1, e)
						  : read_cells(reader, options, cells, n, e);
}

/* Whether a table begins with this line: one of its cells is a CID or a heading. */
static bool begins_table(struct pin_reader *reader, const struct pin_text *text)
{
	struct cell cells[PIN_COLUMNS_MAX];
	struct cid cid;

	for (const char *c = PIN_SEPARATORS; *c && !reader->separator; c++) {
		int n = memchr(text->p, *c, text->n) ? split(reader, *text, *c, cells, NULL) : 0;
		bool is_table = *text->p != '#' && is_heading(reader, cells, n);

		for (int i = 0; !is_table && i < n; i++)
			is_table = is_cid(cells[i].text, &cid);
		reader->separator = is_table ? *c : '\0';
	}
	reader->wrong = NULL;
	return reader->separator;
}

/* ---- output of programs ---- */

/* Links, and `ipfs add` of a pipe, repeat the CID where others have a name. */
static void drop_cid_as_name(struct pin_reader *reader)
{
	struct cid cid;

	if (!is_cid(reader->pin.name, &cid) || !cid_equal(&cid, &reader->pin.cid))
		return;
	reader->pin.name.n = 0;
	reader->keys.given &= ~PIN_KEY_NAME;
}

bool reader_top_folder(const struct pin_reader *reader, char ret[PIN_FOLDER_BYTES])
{
	const struct pin_text *name = &reader->pin.name;
	const char *slash = name->n > 1 ? memchr(name->p + 1, '/', name->n - 1) : NULL;
	size_t n = slash ? (size_t)(slash - name->p) : name->n;

	snprintf(ret, PIN_FOLDER_BYTES, "%.*s", (int)n, n > 0 ? name->p : "");
	return slash;
}

/* `ipfs add` lists the files of a folder, too, but pins only the folder, whose line is the last. */
int reader_note_added(struct pin_reader *reader, struct err *e)
{
	char top[PIN_FOLDER_BYTES];
	bool is_within = reader_top_folder(reader, top);

	if (reader->folder[0] && strcmp(reader->folder, top) != 0)
		return err_set(e, -EINVAL, PIN_FOLDER_MISSING, reader->folder);
	snprintf(reader->folder, sizeof(reader->folder), "%s", is_within ? top : "");
	reader->keys.indirect = is_within;
	drop_cid_as_name(reader);
	return 0;
}

/* ---- lists ---- */

/* Reads the mode that `ipfs pin ls` prints behind a CID: "recursive", perhaps with a name, or
 * "indirect", perhaps with "through CID". */
static bool take_mode(struct pin_options *options, struct pin_text *rest)
{
	struct pin_text text = *rest, word = text_take_word(&text, " ");

	if (!is_mode(&word) || (*word.p == 'i' && text.n > 0 && !text_begins(&text, "through ")))
		return false;
	*rest = text;
	return pin_option_set_text(options, "mode", word.p, word.n, NULL) == 0;
}

/* A line without a CID is a title above the first entry. */
static int skip_title(struct pin_reader *reader, struct pin_text text, const char *why,
		      struct err *e)
{
	if (reader->objects > 0 || reader_is_like_cid(text))
		return err_set(e, -EINVAL, "%s. " PIN_WAY_OUT, why);
	if (!reader->unclear)
		reader->title = reader->start;
	reader->title_is_cid = equals(&text, "cid") || equals(&text, "\"cid\"");
	for (size_t i = 0; i < text.n && !text_begins(&text, "sep="); i++)
		reader->unclear |= strchr(PIN_SEPARATORS, text.p[i]) != NULL;
	return 0;
}

/* A line with one CID. The rest is its name, but programs print a word before the CID that says
 * what they did, or the mode behind it, where "#" begins a comment. */
static int read_listed(struct pin_reader *reader, struct pin_options *options, struct pin_text text,
		       struct err *e)
{
	struct pin_text rest = text, before, word, address;
	struct err why = { 0 };
	const char *link, *open;
	struct cid other;
	char *name;
	int ret;

	do {
		word = text_take_word(&rest, " ");
		word.n -= word.n > 0 && strchr(",;:", word.p[word.n - 1]);
	} while (cid_text_parse(word.p, word.n, &reader->pin.cid, &why) < 0 && rest.n > 0);
	if (!cid_defined(&reader->pin.cid))
		return skip_title(reader, text, why.msg, e);
	address = word;
	link = memmem(word.p, word.n, "](", 2); /* "[name](address)" in Markdown */
	open = link ? link : word.p;
	for (int depth = link != NULL; depth > 0 && open > text.p;)
		open--, depth += (*open == ']') - (*open == '[');
	before = (struct pin_text){ text.p, (size_t)(open - text.p) };
	text_trim(&before);
	if (is_mark(&before))
		before.n = 0;
	if (equals(&before, "unpinned") || equals(&before, "removed"))
		return err_set(e, -EINVAL, NOT_PINNED);
	if (equals(&before, "pinned")) { /* by `ipfs pin add` */
		const char *mode = text_begins(&rest, "direct") ? "direct" : "recursive";

		return pin_option_set_text(options, "mode", mode, strlen(mode), e);
	}
	if (equals(&before, "added")) { /* by `ipfs add` */
		ret = pin_option_set_text(options, "name", rest.p, rest.n, e);
		return ret < 0 ? ret : reader_note_added(reader, e);
	}
	before.n -= before.n > 0 && before.p[before.n - 1] == ':';
	if (text_begins(&rest, "#"))
		rest.n = 0;
	if (link || before.n > 0 || !take_mode(options, &rest))
		for (text = rest; text.n > 0;) {
			word = text_take_word(&text, " ");
			if (cid_text_parse(word.p, word.n, &other, NULL) == 0)
				return err_set(e, -EINVAL,
					       "several CIDs in a line: write one per line");
		}
	open += link && *open == '[';
	if (link)
		rest = (struct pin_text){ open, (size_t)(link - open) };
	name = pin_alloc(&reader->pin, before.n + rest.n + 2);
	if (!name)
		return -ENOMEM;
	snprintf(name, before.n + rest.n + 2, "%.*s%s%.*s", (int)before.n, before.p,
		 before.n > 0 && rest.n > 0 ? " " : "", (int)rest.n, rest.p);
	ret = pin_option_set_text(options, "name", name, strlen(name), e);
	drop_cid_as_name(reader);
	return ret < 0 ? ret : reader_name_by_link(reader, address);
}

/* A line above the first row of a table, or of a file without one. */
static int read_line(struct pin_reader *reader, struct pin_options *options, struct pin_text text,
		     struct err *e)
{
	struct pin_text rest = text, word = text_take_word(&rest, " " PIN_SEPARATORS);
	struct cid cid;
	bool is_list = is_cid(word, &cid) && rest.n > 0 && text.p[word.n] == ' ' &&
		       !strchr(PIN_SEPARATORS, *rest.p);
	bool is_link = memmem(text.p, text.n, "](", 2) &&
		       (*text.p == '[' || (is_mark(&word) && text_begins(&rest, "[")));
	int ret;

	if (*text.p == '#' && begins_table(reader, &text))
		return err_set(e, -EINVAL,
			       "a comment or a row? Remove it, or write \"name,cid\" above it");
	if (*text.p == '#')
		return 0;
	if (text_begins(&text, "//"))
		return err_set(e, -EINVAL, NOT_PINNED);
	ret = reader_change(reader, text, e);
	if (ret != 0)
		return ret < 0 ? ret : 0;
	/* The line may be an item of a Markdown list. */
	if (text.n > 1 && strchr("-*+", *text.p) && isblank((unsigned char)text.p[1])) {
		reader->dashed = *text.p == '-' && *rest.p != '[';
		return read_listed(reader, options, rest, e);
	}
	return !is_list && !is_link && begins_table(reader, &text)
		   ? read_row(reader, options, &text, e)
		   : read_listed(reader, options, text, e);
}

int reader_line(struct pin_reader *reader, const char *text, size_t n, struct err *e)
{
	struct pin_options options = { .pin = &reader->pin,
				       .mode = &reader->mode,
				       .keys = &reader->keys };
	struct pin_text line = { text, n };
	int ret;

	if (memchr(text, '\033', n))
		return err_set(e, -EINVAL,
			       "colours for a terminal: write the file without them, such as with "
			       "jq -M");
	if (!reader->separator)
		text_trim(&line);
	/* A lone "+" or "-" is not skipped: it is an entry that lacks its CID. */
	if (is_mark(&line) && (line.n != 1 || !strchr("+-", *line.p)))
		return 0;
	ret = reader->separator ? read_row(reader, &options, &line, e)
				: read_line(reader, &options, line, e);
	if (ret == 0 && cid_defined(&reader->pin.cid) && reader->unclear && reader->n_columns == 0)
		return reader_fail_at(&reader->title, -EINVAL,
				      "headings, a row or a title? Write headings such as "
				      "\"cid,name\", or remove this line",
				      e);
	if (ret == 0 && !reader->separator && memchr(text, '\n', n)) /* which is no table */
		return err_set(e, -EINVAL, "a quotation mark in this line is not closed");
	if (ret < 0 || !cid_defined(&reader->pin.cid) || reader->entry != PIN_ENTRY_PART)
		return ret; /* the other entries have no options, or all of them in JSON */
	return pin_options_finish(&options, e);
}
