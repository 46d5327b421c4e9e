#include "folders/copies/copies_line.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "types/pin.h"
#include "util/plain_text.h"
#include "util/quote.h"
#include "util/spelling.h"

#define FOLDER_PREFIX "files/"
#define SHOWN_BYTES_MAX 40 /* how much of an invalid word a message quotes */
#define EXAMPLE "write a number or \"all\", and then the name of a folder, such as \"2 photos\""
#define CHOICE_EXAMPLE                                                                             \
	"write \"yes\", \"no\" or \"auto\", and then the name of a folder, such as \"no photos\""

struct span {
	const char *p;
	size_t n;
};

static bool is_blank(char c)
{
	return c == ' ' || c == '\t';
}

static struct span after(struct span text, size_t n)
{
	return (struct span){ text.p + n, text.n - n };
}

static struct span without_prefix(struct span text, const char *prefix)
{
	const size_t n = strlen(prefix);

	return text.n >= n && memcmp(text.p, prefix, n) == 0 ? after(text, n) : text;
}

static struct span trim(struct span text)
{
	while (text.n > 0 && is_blank(text.p[0]))
		text = after(text, 1);
	while (text.n > 0 && is_blank(text.p[text.n - 1]))
		text.n--;
	return text;
}

static bool is_word(struct span text, const char *word)
{
	return text.n == strlen(word) && strncasecmp(text.p, word, text.n) == 0;
}

static int parse_number(struct span word, int32_t *ret, struct err *e)
{
	const int shown = (int)(word.n < SHOWN_BYTES_MAX ? word.n : SHOWN_BYTES_MAX);
	bool negative = false;
	uint64_t number;

	if (is_word(word, "all")) {
		*ret = COPIES_ALL;
		return 0;
	}
	if (word.p[0] >= '0' && word.p[0] <= '9' && memchr(word.p, '/', word.n))
		return err_set(
		    e, -EACCES,
		    "a line that begins with \"%.*s\" only reports copies, and cannot be "
		    "written back: " EXAMPLE,
		    shown, word.p);
	if (spelled_integer(word.p, word.n, &negative, &number) < 0 ||
	    number > (negative ? 1 : PIN_LIST_MAX))
		return err_set(e, -EINVAL, "invalid number of copies \"%.*s\": " EXAMPLE, shown,
			       word.p);
	if (number == 0)
		return err_set(e, -EINVAL,
			       "invalid number of copies 0: a folder needs at least 1. To remove "
			       "it, use rm -r in files/");
	*ret = negative ? COPIES_ALL : (int32_t)number;
	return 0;
}

/* Also accepts a path such as "files/photos/", as the completion of a shell writes it. @advice ends
 * the message about any other path. */
static int parse_name(struct span name, const char *advice, char ret[NAME_FOLDER_MAX + 1],
		      struct err *e)
{
	const struct span inner = without_prefix(name, FOLDER_PREFIX);

	if (inner.n > 0)
		name = inner;
	if (name.n > 1 && name.p[name.n - 1] == '/')
		name.n--;
	if (name.n > NAME_FOLDER_MAX || memchr(name.p, '/', name.n) || memchr(name.p, '\0', name.n))
		return err_set(e, -EINVAL, "\"%.*s\" is not a name directly in files/: %s",
			       (int)(name.n < NAME_FOLDER_MAX ? name.n : NAME_FOLDER_MAX), name.p,
			       advice);
	snprintf(ret, NAME_FOLDER_MAX + 1, "%.*s", (int)name.n, name.p);
	return 0;
}

/* Puts @line, of @size bytes, into @lines, in place of an earlier one with the same name. That name
 * is at the offset @name_at of each line. */
static int put_line(struct buf *lines, const void *line, size_t size, size_t name_at, struct err *e)
{
	int r;

	for (size_t at = 0; at < lines->len; at += size)
		if (strcmp((const char *)lines->data + at + name_at,
			   (const char *)line + name_at) == 0) {
			memcpy(lines->data + at, line, size);
			return 0;
		}
	if (lines->len / size == COPIES_LINES_MAX)
		return err_set(e, -EFBIG, "too many lines: write at most %d at a time",
			       COPIES_LINES_MAX);
	r = buf_append(lines, line, size);
	return r < 0 ? err_sys(e, r, "cannot read the lines") : 0;
}

/* Adds the line that consists of @word and @name to @lines. @name may be empty. */
typedef int (*add_line_fn)(struct span word, struct span name, struct buf *lines, struct err *e);

static int parse_lines(const char *text, size_t n, add_line_fn add_line, struct buf *ret,
		       struct err *e)
{
	struct buf plain = BUF_INIT(0);
	int r = plain_text_decode(text, n, &plain, e);
	struct span rest = { (const char *)plain.data, plain.len };

	while (r == 0 && rest.n > 0) {
		const char *end = memchr(rest.p, '\n', rest.n);
		const size_t length = end ? (size_t)(end - rest.p) : rest.n;
		const struct span line = trim((struct span){ rest.p, length });
		struct span word = { line.p, 0 };

		while (word.n < line.n && !is_blank(line.p[word.n]))
			word.n++;
		if (line.n > 0)
			r = add_line(word, trim(after(line, word.n)), ret, e);
		rest = after(rest, end ? length + 1 : length);
	}
	buf_deinit(&plain);
	return r;
}

/* ---- status/copies ---- */

static int add_copies(struct span word, struct span name, struct buf *lines, struct err *e)
{
	struct copies_line line = { .copies = 0 };
	int r = parse_number(word, &line.copies, e);

	if (r == 0)
		r = parse_name(
		    name, "only these have a number of copies, which holds for all that is in them",
		    line.name, e);
	return r < 0 ? r
		     : put_line(lines, &line, sizeof(line), offsetof(struct copies_line, name), e);
}

int copies_lines_parse(const char *text, size_t n, struct buf *ret, struct err *e)
{
	return parse_lines(text, n, add_copies, ret, e);
}

/* ---- status/keep ---- */

static bool is_quoted(struct span name)
{
	return name.n >= 2 && name.p[0] == '"' && name.p[name.n - 1] == '"';
}

static int parse_chosen_name(struct span name, char ret[NAME_FOLDER_MAX + 1], struct err *e)
{
	json_t *string = NULL;
	int r;

	if (is_quoted(name)) {
		string = json_loadb(name.p, name.n, JSON_DECODE_ANY, NULL);
		if (!string)
			return err_set(e, -EINVAL,
				       "a name in quotes is not a valid JSON string: write it "
				       "without the quotes");
		name = (struct span){ json_string_value(string), json_string_length(string) };
	}
	if (name.n == 0)
		r = err_set(e, -EINVAL, "a choice has no name: " CHOICE_EXAMPLE);
	else
		r = parse_name(name,
			       "a choice holds for all that is in such a folder. To choose a "
			       "subfolder, first move it to files/",
			       ret, e);
	json_decref(string);
	return r;
}

static int add_choice(struct span word, struct span name, struct buf *lines, struct err *e)
{
	struct named_choice line = { .choice = CHOICE_AUTO };
	int r;

	if (word.p[0] == '#')
		return 0;
	if (is_word(word, choice_word(CHOICE_YES)))
		line.choice = CHOICE_YES;
	else if (is_word(word, choice_word(CHOICE_NO)))
		line.choice = CHOICE_NO;
	else if (!is_word(word, choice_word(CHOICE_AUTO)))
		return err_set(e, -EINVAL, "invalid choice \"%.*s\": " CHOICE_EXAMPLE,
			       (int)(word.n < SHOWN_BYTES_MAX ? word.n : SHOWN_BYTES_MAX), word.p);
	r = parse_chosen_name(name, line.name, e);
	return r < 0 ? r
		     : put_line(lines, &line, sizeof(line), offsetof(struct named_choice, name), e);
}

int choice_lines_parse(const char *text, size_t n, struct buf *ret, struct err *e)
{
	return parse_lines(text, n, add_choice, ret, e);
}

int choice_lines_spell_name(const char *name, struct buf *out)
{
	const struct span whole = { name, strlen(name) };
	char printable[NAME_FOLDER_MAX + 1], *quoted;
	json_t *string;
	int r;

	quote_line(whole.p, whole.n, printable, sizeof(printable));
	if (strcmp(printable, name) == 0 && trim(whole).n == whole.n && !is_quoted(whole))
		return buf_str(out, name);
	string = json_string(name);
	quoted = json_dumps(string, JSON_ENCODE_ANY);
	/* For the characters that JSON leaves as they are, quote_append writes escapes of JSON. */
	r = quoted ? quote_append(out, quoted) : -ENOMEM;
	free(quoted);
	json_decref(string);
	return r;
}
