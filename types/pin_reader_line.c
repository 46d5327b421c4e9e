/*
 * Reads the lines of a file that are not JSON: the lines of a batch, what `ipfs add` and `ipfs pin
 * ls` print, lists of CIDs, and tables. Once a table has begun, every line is one of its rows.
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

#define CID_LIKE 40 /* bytes of a word that may be a CID with an error */
#define NOT_PINNED "a comment or a removed CID: remove this line, or write -CID to unpin"

struct cell {
	struct pin_text text; /* without quotes */
	const char *at;       /* its start in the row */
};

static void trim(struct pin_text *t)
{
	while (t->n > 0 && isblank((unsigned char)*t->p))
		t->p++, t->n--;
	while (t->n > 0 && isblank((unsigned char)t->p[t->n - 1]))
		t->n--;
}

static bool begins(const struct pin_text *t, const char *with)
{
	return t->n >= strlen(with) && strncasecmp(t->p, with, strlen(with)) == 0;
}

/* Removes the next word, which ends before one of the characters @stop, from the front of @t. */
static struct pin_text take_word(struct pin_text *t, const char *stop)
{
	struct pin_text word = { t->p, 0 };

	while (word.n < t->n && !strchr(stop, word.p[word.n]))
		word.n++;
	t->p += word.n, t->n -= word.n;
	trim(t);
	return word;
}

/* Whether the text only structures a list or table: "1.", "[ ]", "[x]", "|---|". */
static bool is_mark(const struct pin_text *t)
{
	size_t n = 0;

	while (n < t->n && !isalpha((unsigned char)t->p[n]) && !(t->p[n] & 0x80))
		n += n + 3 <= t->n && strncasecmp(t->p + n, "[x]", 3) == 0 ? 3 : 1;
	return n == t->n && (n == 0 || !isdigit((unsigned char)t->p[n - 1]));
}

static bool equals(const struct pin_text *t, const char *word)
{
	return t->n == strlen(word) && begins(t, word);
}

/* Whether the text is a mode as `ipfs pin ls` prints it. */
static bool is_mode(const struct pin_text *t)
{
	return t->n > 0 && islower((unsigned char)*t->p) &&
	       (equals(t, "recursive") || equals(t, "direct") || equals(t, "indirect"));
}

/* Whether the text is a status as `ipfs pin remote ls` prints it between CID and name. */
static bool is_status(const struct pin_text *t)
{
	return equals(t, "queued") || equals(t, "pinning") || equals(t, "pinned") ||
	       equals(t, "failed");
}

/* Whether a word may be a CID, perhaps with an error. */
static bool is_like_cid(struct pin_text t)
{
	size_t word = 0;

	for (size_t i = 0; i < t.n && word < CID_LIKE; i++)
		word = strchr(" " PIN_SEPARATORS, t.p[i]) ? 0 : word + 1;
	return word == CID_LIKE || begins(&t, "Qm") || begins(&t, "baf") ||
	       memmem(t.p, t.n, "ipns", 4);
}

/* Whether the text is a CID or a link alone, and no comment. */
static bool is_cid(struct pin_text t, struct cid *ret)
{
	cid_text_trim(&t);
	return t.n > 0 && *t.p != '#' && (*t.p == '[' || !memchr(t.p, ' ', t.n)) &&
	       cid_text_parse(t.p, t.n, ret, NULL) == 0;
}

int reader_name_by_link(struct pin_reader *r, struct pin_text link)
{
	char *name;

	if (r->pin.name.n > 0 || !memchr(link.p, '?', link.n))
		return 0;
	name = pin_alloc(&r->pin, link.n + 1);
	if (!name)
		return -ENOMEM;
	r->pin.name = (struct pin_text){ name, cid_text_file_name(link.p, link.n, name) };
	return 0;
}

/* ---- lines of a batch: "+CID", "+CID {options}" and "-CID" ---- */

static int read_mark(struct pin_reader *r, struct pin_text t, struct err *e)
{
	const char *line = t.p;
	struct pin_text word;
	struct cid cid;

	t.p++, t.n--;
	word = take_word(&t, " \t{");
	if (cid_text_parse(word.p, word.n, &cid, e) < 0)
		return -EINVAL;
	if (*line == '+' && t.n > 0) {
		r->entry = PIN_ENTRY_WHOLE;
		return pin_json_decode_document(t.p, t.n, r->start.line,
						r->start.column + (size_t)(t.p - line), &cid,
						&r->pin, &r->mode, &r->keys, e);
	}
	if (t.n > 0)
		return err_set(e, -EINVAL,
			       "unexpected text after the CID: an unpin line is -CID alone");
	cid_copy(&r->pin.cid, &cid);
	r->entry = *line == '-' ? PIN_ENTRY_REMOVE : PIN_ENTRY_PART;
	return *line == '-' ? 0 : reader_name_by_link(r, word);
}

/* ---- tables ---- */

/* Returns the number of cells in the row. In quotation marks, two of them stand for one. */
static int split(struct pin_reader *r, struct pin_text t, char separator, struct cell *cells,
		 struct err *e)
{
	char *to = pin_alloc(&r->pin, t.n + 1);

	for (int n = 0; to && n < PIN_COLUMNS_MAX; t.p++, t.n--) {
		struct cell *cell = &cells[n++];
		bool quoted, open;

		for (; t.n > 0 && *t.p == ' '; t.n--)
			t.p++;
		r->wrong = cell->at = t.p;
		cell->text = (struct pin_text){ to, 0 };
		quoted = open = t.n > 0 && *t.p == '"';
		t.p += quoted, t.n -= quoted;
		for (; t.n > 0 && (open || *t.p != separator); t.p++, t.n--) {
			bool mark = quoted && *t.p == '"';

			if (quoted && !open && !isblank((unsigned char)*t.p) &&
			    !(mark && t.p[-1] == '"'))
				return err_set(e, -EINVAL,
					       "text behind the closing quotation mark of this "
					       "cell: within a cell, write \"\" for a quotation "
					       "mark");
			open ^= mark;
			if (open || !quoted)
				to[cell->text.n++] = *t.p;
		}
		if (open)
			return err_set(e, -EINVAL, "this cell has no closing quotation mark");
		to += cell->text.n;
		if (!quoted)
			trim(&cell->text);
		if (t.n == 0)
			return n;
	}
	return to ? err_set(e, -EINVAL, "more than %d columns", PIN_COLUMNS_MAX) : -ENOMEM;
}

/* A row that has the name of an option, or "cid" if the table has headings already, and no CID. */
static bool is_heading(const struct pin_reader *r, const struct cell *cells, int n)
{
	bool names = false;

	for (int i = 0; i < n; i++) {
		const struct pin_option *option = pin_option_find(cells[i].text.p, cells[i].text.n);

		if (is_like_cid(cells[i].text))
			return false;
		names |= option && (r->n_columns == 0 || option->key == PIN_KEY_CID);
	}
	return names;
}

/* Finds the options that headings such as "Expires" mean. @named: the options whose names are
 * headings; another column for one of these is skipped. Returns the number of such headings. */
static int find_meanings(struct pin_reader *r, const struct cell *cells, int n, unsigned named,
			 struct err *e)
{
	unsigned taken = named;
	int found = 0;

	for (int i = 0; i < n; i++) {
		const struct pin_text *name = &cells[i].text;
		const struct pin_heading *h =
		    pin_option_find(name->p, name->n) ? NULL : pin_heading_find(*name);

		found += h != NULL;
		r->meanings[i] = h && (h->key & ~named) ? h : NULL;
		if (!r->meanings[i])
			continue;
		if (h->key & taken) {
			r->wrong = cells[i].at;
			return err_set(e, -EINVAL,
				       "the column \"%s\" means \"%s\", which another column sets "
				       "too: call one of them \"note\" to skip it",
				       r->columns[i], h->option);
		}
		taken |= h->key;
	}
	return found;
}

static int read_heading(struct pin_reader *r, const struct cell *cells, int n, struct err *e)
{
	struct pin_json_keys keys = { 0 };
	int others = 0, meant;

	r->has_cid = false;
	for (int i = 0; i < n; i++) {
		const struct pin_text *name = &cells[i].text;
		const struct pin_option *option = pin_option_find(name->p, name->n);

		r->wrong = cells[i].at;
		if (option && name->n >= PIN_COLUMN_BYTES)
			return err_set(e, -EINVAL, "the name of a column is longer than %d bytes",
				       PIN_COLUMN_BYTES - 1);
		snprintf(r->columns[i], PIN_COLUMN_BYTES, "%.*s", (int)name->n, name->p);
		keys.given |= option ? option->key : 0;
		r->has_cid |=
		    option && option->key == PIN_KEY_CID && !(option->flags & PIN_OPTION_LOOSE);
		others += !option && name->n > 0;
		if (!option)
			pin_option_note_unknown(&keys, name->p, name->n);
	}
	r->n_columns = (size_t)n;
	r->wrong = NULL;
	meant = find_meanings(r, cells, n, keys.given, e);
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
static int read_other(struct pin_reader *r, struct pin_options *o, const struct pin_text *text,
		      struct err *e)
{
	struct cid cid;

	if (!r->has_cid && is_cid(*text, &cid)) {
		if (cid_defined(&r->pin.cid) && !cid_equal(&r->pin.cid, &cid))
			return err_set(e, -EINVAL,
				       "this row has several CIDs: call the column that counts "
				       "\"cid\"");
		cid_copy(&r->pin.cid, &cid);
		return 0;
	}
	if (r->n_columns > 0)
		return 0;
	if (is_mode(text))
		return pin_option_set_text(o, "mode", text->p, text->n, e);
	if (o->keys->given)
		return err_set(e, -EINVAL,
			       "this row has several cells besides the CID: name the columns in a "
			       "first line, such as \"cid,name\", or use ipfs-cluster-ctl "
			       "--enc=json");
	return pin_option_set_text(o, "name", text->p, text->n, e);
}

static bool is_number(const struct pin_text *t)
{
	bool negative;
	uint64_t value;

	return spelled_integer(t->p, t->n, &negative, &value) == 0;
}

/* Whether cell @i is a row number below an empty heading that precedes all others, as pandas and R
 * write it. */
static bool is_row_number(const struct pin_reader *r, const struct cell *cells, int i)
{
	if (r->n_columns == 0)
		return r->title_is_cid && i == 0 && is_number(&cells[i].text);
	for (int k = 0; k <= i; k++)
		if ((size_t)k == r->n_columns || r->columns[k][0])
			return false;
	return is_number(&cells[i].text);
}

/* Whether the row begins with a row number for which the headings have no cell: write.table of R
 * omits it, and a tab at the start of the headings is taken for indentation. The number must not be
 * the start of a name with a comma, as in 1,000 photos. */
static bool has_extra_number(const struct pin_reader *r, const struct cell *cells, int n)
{
	struct cid cid;

	if ((size_t)n != r->n_columns + 1 || !is_number(&cells[0].text))
		return false;
	for (size_t i = 0; i < r->n_columns; i++) {
		const struct pin_option *option =
		    pin_option_find(r->columns[i], strlen(r->columns[i]));
		bool has_cids = option ? option->key == PIN_KEY_CID : !r->has_cid;

		if (has_cids && is_cid(cells[i + 1].text, &cid))
			return !is_cid(cells[i].text, &cid) &&
			       (i == 0 || r->separator == '\t' || *cells[0].at == '"');
	}
	return false;
}

/* Names a row without a name after a link to its CID. */
static int name_by_cells(struct pin_reader *r, const struct cell *cells, int n)
{
	struct cid cid;
	int ret = 0;

	for (int i = 0; ret == 0 && r->pin.name.n == 0 && i < n; i++)
		if (memchr(cells[i].text.p, '?', cells[i].text.n) && is_cid(cells[i].text, &cid) &&
		    cid_equal(&cid, &r->pin.cid))
			ret = reader_name_by_link(r, cells[i].text);
	return ret;
}

/* The headings say what the cells mean. */
static int read_cells(struct pin_reader *r, struct pin_options *o, const struct cell *cells, int n,
		      struct err *e)
{
	for (int i = 0; i < n; i++) {
		const struct pin_text *text = &cells[i].text;
		const char *column = (size_t)i < r->n_columns ? r->columns[i] : "";
		const struct pin_option *option = pin_option_find(column, strlen(column));
		int ret;

		r->wrong = cells[i].at;
		if (text->n == 0 || is_row_number(r, cells, i) ||
		    (r->n_columns == 0 && r->separator == '\t' && i == 1 && is_status(text)))
			continue;
		if (!*column && r->n_columns > 0)
			return err_set(e, -EINVAL,
				       "this cell has no heading: name its column in the first "
				       "line, or write a text with a \"%c\" in quotation marks",
				       r->separator);
		if (option)
			ret = pin_option_set_text(o, column, text->p, text->n, e);
		else if (r->meanings[i])
			ret = pin_heading_set(o, r->meanings[i], column, *text, e);
		else
			ret = read_other(r, o, text, e);
		if (ret < 0 && !(option && (option->flags & PIN_OPTION_LOOSE)))
			return ret;
	}
	r->wrong = cells->at;
	return cid_defined(&r->pin.cid) ? name_by_cells(r, cells, n)
					: err_set(e, -EINVAL, "this row has no CID");
}

static int read_row(struct pin_reader *r, struct pin_options *o, const struct pin_text *t,
		    struct err *e)
{
	struct cell cells[PIN_COLUMNS_MAX];
	int n = split(r, *t, r->separator, cells, e);

	if (n < 0 || (n == 1 && begins(&cells[0].text, "#"))) /* a comment, not a row */
		return n < 0 ? n : 0;
	if (is_heading(r, cells, n))
		return read_heading(r, cells, n, e);
	return has_extra_number(r, cells, n) ? read_cells(r, o, cells + 1, n - 1, e)
					     : read_cells(r, o, cells, n, e);
}

/* Whether a table begins with this line: one of its cells is a CID or a heading. */
static bool begins_table(struct pin_reader *r, const struct pin_text *t)
{
	struct cell cells[PIN_COLUMNS_MAX];
	struct cid cid;

	for (const char *c = PIN_SEPARATORS; *c && !r->separator; c++) {
		int n = memchr(t->p, *c, t->n) ? split(r, *t, *c, cells, NULL) : 0;
		bool is_table = *t->p != '#' && is_heading(r, cells, n);

		for (int i = 0; !is_table && i < n; i++)
			is_table = is_cid(cells[i].text, &cid);
		r->separator = is_table ? *c : '\0';
	}
	r->wrong = NULL;
	return r->separator;
}

/* ---- output of programs ---- */

/* Links, and `ipfs add` of a pipe, repeat the CID where others have a name. */
static void drop_cid_as_name(struct pin_reader *r)
{
	struct cid cid;

	if (!is_cid(r->pin.name, &cid) || !cid_equal(&cid, &r->pin.cid))
		return;
	r->pin.name.n = 0;
	r->keys.given &= ~PIN_KEY_NAME;
}

bool reader_top_folder(const struct pin_reader *r, char ret[PIN_FOLDER_BYTES])
{
	const struct pin_text *name = &r->pin.name;
	const char *slash = name->n > 1 ? memchr(name->p + 1, '/', name->n - 1) : NULL;
	size_t n = slash ? (size_t)(slash - name->p) : name->n;

	snprintf(ret, PIN_FOLDER_BYTES, "%.*s", (int)n, n > 0 ? name->p : "");
	return slash;
}

/* `ipfs add` lists the files of a folder, too, but pins only the folder, whose line is the last. */
int reader_note_added(struct pin_reader *r, struct err *e)
{
	char top[PIN_FOLDER_BYTES];
	bool is_within = reader_top_folder(r, top);

	if (r->folder[0] && strcmp(r->folder, top) != 0)
		return err_set(e, -EINVAL, PIN_FOLDER_MISSING, r->folder);
	snprintf(r->folder, sizeof(r->folder), "%s", is_within ? top : "");
	r->keys.indirect = is_within;
	drop_cid_as_name(r);
	return 0;
}

/* ---- lists ---- */

/* Reads the mode that `ipfs pin ls` prints behind a CID: "recursive", perhaps with a name, or
 * "indirect", perhaps with "through CID". */
static bool take_mode(struct pin_options *o, struct pin_text *rest)
{
	struct pin_text t = *rest, word = take_word(&t, " ");

	if (!is_mode(&word) || (*word.p == 'i' && t.n > 0 && !begins(&t, "through ")))
		return false;
	*rest = t;
	return pin_option_set_text(o, "mode", word.p, word.n, NULL) == 0;
}

/* A line without a CID is a title above the first entry. */
static int skip_title(struct pin_reader *r, struct pin_text t, const char *why, struct err *e)
{
	if (r->objects > 0 || is_like_cid(t))
		return err_set(e, -EINVAL, "%s. " PIN_WAY_OUT, why);
	if (!r->unclear)
		r->title = r->start;
	r->title_is_cid = equals(&t, "cid") || equals(&t, "\"cid\"");
	for (size_t i = 0; i < t.n && !begins(&t, "sep="); i++)
		r->unclear |= strchr(PIN_SEPARATORS, t.p[i]) != NULL;
	return 0;
}

/* A line with one CID. The rest is its name, but programs print a word before the CID that says
 * what they did, or the mode behind it, where "#" begins a comment. */
static int read_listed(struct pin_reader *r, struct pin_options *o, struct pin_text t,
		       struct err *e)
{
	struct pin_text rest = t, before, word, address;
	struct err why = { 0 };
	const char *link, *open;
	struct cid other;
	char *name;
	int ret;

	do {
		word = take_word(&rest, " ");
		word.n -= word.n > 0 && strchr(",;:", word.p[word.n - 1]);
	} while (cid_text_parse(word.p, word.n, &r->pin.cid, &why) < 0 && rest.n > 0);
	if (!cid_defined(&r->pin.cid))
		return skip_title(r, t, why.msg, e);
	address = word;
	link = memmem(word.p, word.n, "](", 2); /* "[name](address)" in Markdown */
	open = link ? link : word.p;
	for (int depth = link != NULL; depth > 0 && open > t.p;)
		open--, depth += (*open == ']') - (*open == '[');
	before = (struct pin_text){ t.p, (size_t)(open - t.p) };
	trim(&before);
	if (is_mark(&before))
		before.n = 0;
	if (equals(&before, "unpinned") || equals(&before, "removed"))
		return err_set(e, -EINVAL, NOT_PINNED);
	if (equals(&before, "pinned")) { /* by `ipfs pin add` */
		const char *mode = begins(&rest, "direct") ? "direct" : "recursive";

		return pin_option_set_text(o, "mode", mode, strlen(mode), e);
	}
	if (equals(&before, "added")) { /* by `ipfs add` */
		ret = pin_option_set_text(o, "name", rest.p, rest.n, e);
		return ret < 0 ? ret : reader_note_added(r, e);
	}
	before.n -= before.n > 0 && before.p[before.n - 1] == ':';
	if (begins(&rest, "#"))
		rest.n = 0;
	if (link || before.n > 0 || !take_mode(o, &rest))
		for (t = rest; t.n > 0;) {
			word = take_word(&t, " ");
			if (cid_text_parse(word.p, word.n, &other, NULL) == 0)
				return err_set(e, -EINVAL,
					       "several CIDs in a line: write one per line");
		}
	open += link && *open == '[';
	if (link)
		rest = (struct pin_text){ open, (size_t)(link - open) };
	name = pin_alloc(&r->pin, before.n + rest.n + 2);
	if (!name)
		return -ENOMEM;
	snprintf(name, before.n + rest.n + 2, "%.*s%s%.*s", (int)before.n, before.p,
		 before.n > 0 && rest.n > 0 ? " " : "", (int)rest.n, rest.p);
	ret = pin_option_set_text(o, "name", name, strlen(name), e);
	drop_cid_as_name(r);
	return ret < 0 ? ret : reader_name_by_link(r, address);
}

/* A line above the first row of a table, or of a file without one. */
static int read_line(struct pin_reader *r, struct pin_options *o, struct pin_text t, struct err *e)
{
	struct pin_text rest = t, word = take_word(&rest, " " PIN_SEPARATORS);
	struct cid cid;
	bool is_list = is_cid(word, &cid) && rest.n > 0 && t.p[word.n] == ' ' &&
		       !strchr(PIN_SEPARATORS, *rest.p);
	bool is_link =
	    memmem(t.p, t.n, "](", 2) && (*t.p == '[' || (is_mark(&word) && begins(&rest, "[")));

	if (*t.p == '#' && begins_table(r, &t))
		return err_set(e, -EINVAL,
			       "a comment or a row? Remove it, or write \"name,cid\" above it");
	if (*t.p == '#')
		return 0;
	if (begins(&t, "//"))
		return err_set(e, -EINVAL, NOT_PINNED);
	if (strchr("+-", *t.p) && (t.n == 1 || !isblank((unsigned char)t.p[1])))
		return read_mark(r, t, e);
	if (t.n > 1 && strchr("-*+", *t.p) && isblank((unsigned char)t.p[1])) { /* in Markdown */
		r->dashed = *t.p == '-' && *rest.p != '[';
		return read_listed(r, o, rest, e);
	}
	return !is_list && !is_link && begins_table(r, &t) ? read_row(r, o, &t, e)
							   : read_listed(r, o, t, e);
}

int reader_line(struct pin_reader *r, const char *text, size_t n, struct err *e)
{
	struct pin_options o = { .pin = &r->pin, .mode = &r->mode, .keys = &r->keys };
	struct pin_text t = { text, n };
	int ret;

	if (memchr(text, '\033', n))
		return err_set(e, -EINVAL,
			       "colours for a terminal: write the file without them, such as with "
			       "jq -M");
	if (!r->separator)
		trim(&t);
	if (is_mark(&t) && (t.n != 1 || !strchr("+-", *t.p))) /* "+" lacks its CID */
		return 0;
	ret = r->separator ? read_row(r, &o, &t, e) : read_line(r, &o, t, e);
	if (ret == 0 && cid_defined(&r->pin.cid) && r->unclear && r->n_columns == 0)
		return reader_fail_at(&r->title, -EINVAL,
				      "headings, a row or a title? Write headings such as "
				      "\"cid,name\", or remove this line",
				      e);
	if (ret == 0 && !r->separator && memchr(text, '\n', n)) /* which is no table */
		return err_set(e, -EINVAL, "a quotation mark in this line is not closed");
	if (ret < 0 || !cid_defined(&r->pin.cid) || r->entry == PIN_ENTRY_WHOLE)
		return ret; /* all options of "+CID {options}" were in the document */
	return pin_options_finish(&o, e);
}
