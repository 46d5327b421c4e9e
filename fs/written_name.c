#include "fs/written_name.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "content/names.h"
#include "util/plain_text.h"
#include "util/quote.h"
#include "util/utf8.h"

#define FOLDER_PREFIX "files/"
#define BLANKS " \t"

/* Returns the length of the escape at @text, or 0 if quote_line does not write such an escape. Sets
 * @ret to the zero-terminated character that it stands for. */
static size_t read_escape(const char *text, char ret[UTF8_MAX + 1])
{
	static const char letters[] = "ntr", controls[] = "\n\t\r";
	const char *letter = text[1] ? strchr(letters, text[1]) : NULL;
	char digits[5] = "", again[QUOTE_MAX + 1];
	size_t n;

	memset(ret, 0, UTF8_MAX + 1);
	if (letter) {
		ret[0] = controls[letter - letters];
	} else if (text[1] == 'x') {
		ret[0] = (char)strtoul(strncat(digits, text + 2, 2), NULL, 16);
	} else if (text[1] == 'u') {
		utf8_put(ret, strtoul(strncat(digits, text + 2, 4), NULL, 16) & 0xffff);
	}
	n = quote_line(ret, strlen(ret), again, sizeof(again));
	return n > 1 && strncmp(text, again, n) == 0 ? n : 0;
}

/* Undoes quote_line in place. No character is longer than its escape. */
static void unescape(char *text)
{
	char character[UTF8_MAX + 1], *out = text;

	while (*text) {
		const size_t n = *text == '\\' ? read_escape(text, character) : 0;

		if (n == 0) {
			*out++ = *text++;
			continue;
		}
		out = mempcpy(out, character, strlen(character));
		text += n;
	}
	*out = '\0';
}

/* Adds the name in @path, and that name without "~versions". Adds nothing for a deeper path. */
static int add_name(const char *path, struct buf *names)
{
	const size_t prefix = strlen(FOLDER_PREFIX), at = names->len;
	char plain[NAME_MAX + 1];
	size_t n;

	if (strncmp(path, FOLDER_PREFIX, prefix) == 0 && path[prefix])
		path += prefix;
	n = strcspn(path, "/");
	if (n == 0 || (path[n] && path[n + 1]))
		return 0;
	if (buf_append(names, path, n) < 0 || buf_byte(names, 0) < 0)
		return -ENOMEM;
	return name_of_versions((const char *)names->data + at, plain)
		   ? buf_append(names, plain, strlen(plain) + 1)
		   : 0;
}

/* Adds the names for @path as it is, and with its escapes resolved. */
static int add_spellings(const char *path, struct buf *names)
{
	char *unescaped = strdup(path);
	int r = unescaped ? add_name(path, names) : -ENOMEM;

	if (r == 0) {
		unescape(unescaped);
		r = strcmp(unescaped, path) == 0 ? 0 : add_name(unescaped, names);
	}
	free(unescaped);
	return r;
}

static int add_line(char *line, struct buf *names, struct err *e)
{
	const size_t before = names->len;
	char *trimmed = line + strspn(line, BLANKS), *end = line + strlen(line);
	int r = add_spellings(line, names);

	while (end > trimmed && strchr(BLANKS, end[-1]))
		end--;
	if (r == 0 && (trimmed != line || *end)) {
		*end = '\0';
		r = add_spellings(trimmed, names);
	}
	if (r < 0)
		return err_sys(e, r, "cannot read the name");
	if (names->len == before)
		return err_set(e, -EINVAL,
			       "\"%.300s\" is not a name directly in files/: only these have "
			       "earlier versions, so write a name that ipfs/space lists",
			       line);
	return 0;
}

int written_name_read(const void *text, size_t n, struct buf *ret, struct err *e)
{
	struct buf line = BUF_INIT(0);
	int r = plain_text_decode(text, n, &line, e);

	while (line.len > 0 && line.data[line.len - 1] == '\n')
		line.len--;
	if (r < 0 || line.len == 0)
		goto out;
	if (memchr(line.data, '\n', line.len) || memchr(line.data, '\0', line.len))
		r = err_set(e, -EINVAL, "the text is not a single line: write one name at a time");
	else if (buf_terminate(&line) < 0)
		r = err_sys(e, -ENOMEM, "cannot read the name");
	else
		r = add_line((char *)line.data, ret, e);
out:
	buf_deinit(&line);
	return r;
}
