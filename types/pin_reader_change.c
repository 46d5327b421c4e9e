/* Reads the lines of a batch: "+CID", "+CID {options}", "?CID {options}" and "-CID". */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "types/cid_text.h"
#include "types/pin_reader_internal.h"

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

/* Other lines that begin with "?" are those of a list, or rows of a table. */
static bool is_for_missing_pin(struct pin_text text)
{
	struct pin_text word;
	struct cid cid;

	if (!text_begins(&text, "?"))
		return false;
	text.p++, text.n--;
	word = text_take_word(&text, " \t{");
	return text_begins(&text, "{") && cid_text_parse(word.p, word.n, &cid, NULL) == 0;
}

static int read_mark(struct pin_reader *reader, struct pin_text text, struct err *e)
{
	const char *line = text.p;
	struct pin_text word;
	struct cid cid;

	text.p++, text.n--;
	word = text_take_word(&text, " \t{");
	if (cid_text_parse(word.p, word.n, &cid, e) < 0)
		return -EINVAL;
	if (*line != '-' && text.n > 0) {
		reader->entry = *line == '?' ? PIN_ENTRY_MISSING : PIN_ENTRY_WHOLE;
		return pin_json_decode_document(text.p, text.n, reader->start.line,
						reader->start.column + (size_t)(text.p - line),
						&cid, &reader->pin, &reader->mode, &reader->keys,
						e);
	}
	if (text.n > 0)
		return err_set(e, -EINVAL,
			       "unexpected text after the CID: an unpin line is -CID alone");
	cid_copy(&reader->pin.cid, &cid);
	reader->entry = *line == '-' ? PIN_ENTRY_REMOVE : PIN_ENTRY_PART;
	return *line == '-' ? 0 : reader_name_by_link(reader, word);
}

int reader_change(struct pin_reader *reader, struct pin_text text, struct err *e)
{
	const bool is_signed =
	    strchr("+-", *text.p) && (text.n == 1 || !isblank((unsigned char)text.p[1]));
	int r;

	if (!is_signed && !is_for_missing_pin(text))
		return 0;
	r = read_mark(reader, text, e);
	return r < 0 ? r : 1;
}
