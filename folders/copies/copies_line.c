#include "folders/copies/copies_line.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "types/pin.h"
#include "util/plain_text.h"
#include "util/spelling.h"

#define FOLDER_PREFIX "files/"
#define SHOWN_BYTES_MAX 40 /* how much of an invalid word a message quotes */
#define EXAMPLE "write a number or \"all\", and then the name of a folder, such as \"2 photos\""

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

static int parse_number(struct span word, int32_t *ret, struct err *e)
{
	const int shown = (int)(word.n < SHOWN_BYTES_MAX ? word.n : SHOWN_BYTES_MAX);
	bool negative = false;
	uint64_t number;

	if (word.n == strlen("all") && strncasecmp(word.p, "all", word.n) == 0) {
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

/* Also accepts a path such as "files/photos/", as the completion of a shell writes it. */
static int parse_name(struct span name, char ret[NAME_FOLDER_MAX + 1], struct err *e)
{
	const struct span inner = without_prefix(name, FOLDER_PREFIX);

	if (inner.n > 0)
		name = inner;
	if (name.n > 1 && name.p[name.n - 1] == '/')
		name.n--;
	if (name.n > NAME_FOLDER_MAX || memchr(name.p, '/', name.n) || memchr(name.p, '\0', name.n))
		return err_set(
		    e, -EINVAL,
		    "\"%.*s\" is not a name directly in files/: only these have a number "
		    "of copies, which holds for all that is in them",
		    (int)(name.n < NAME_FOLDER_MAX ? name.n : NAME_FOLDER_MAX), name.p);
	snprintf(ret, NAME_FOLDER_MAX + 1, "%.*s", (int)name.n, name.p);
	return 0;
}

static int add_line(struct span text, struct buf *lines, struct err *e)
{
	struct copies_line line = { .copies = 0 }, *all = (void *)lines->data;
	const size_t n = lines->len / sizeof(line);
	struct span word = { text.p, 0 };
	int r;

	while (word.n < text.n && !is_blank(text.p[word.n]))
		word.n++;
	r = parse_number(word, &line.copies, e);
	if (r == 0)
		r = parse_name(trim(after(text, word.n)), line.name, e);
	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++)
		if (strcmp(all[i].name, line.name) == 0) {
			all[i] = line;
			return 0;
		}
	if (n == COPIES_LINES_MAX)
		return err_set(e, -EFBIG, "too many lines: write at most %d at a time",
			       COPIES_LINES_MAX);
	r = buf_append(lines, &line, sizeof(line));
	return r < 0 ? err_sys(e, r, "cannot read the lines") : 0;
}

int copies_lines_parse(const char *text, size_t n, struct buf *ret, struct err *e)
{
	struct buf plain = BUF_INIT(0);
	int r = plain_text_decode(text, n, &plain, e);
	struct span rest = { (const char *)plain.data, plain.len };

	while (r == 0 && rest.n > 0) {
		const char *end = memchr(rest.p, '\n', rest.n);
		const size_t length = end ? (size_t)(end - rest.p) : rest.n;
		const struct span line = trim((struct span){ rest.p, length });

		if (line.n > 0)
			r = add_line(line, ret, e);
		rest = after(rest, end ? length + 1 : length);
	}
	buf_deinit(&plain);
	return r;
}
