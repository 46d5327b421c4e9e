/*
 * Private to the files that implement types/pin_reader.h. pin_reader.c splits the input into JSON
 * values and lines, and pin_reader_value.c turns them into entries. pin_reader_line.c parses the
 * lines of lists and tables, and pin_reader_change.c those of a batch.
 */
#pragma once

#include <ctype.h>
#include <stddef.h>
#include <string.h>
#include <strings.h>

#include "types/pin_reader.h"

#define PIN_SEPARATORS "\t;,|" /* the characters that can separate the cells of a table */

/* Advice that is appended to the error message when the format of the input is not recognised. */
#define PIN_WAY_OUT                                                                                \
	"Write one CID per line, a table that begins with \"cid,name\", or JSON with the key "     \
	"\"cid\" (ipfs-cluster-ctl --enc=json). This pins every CID in a file: grep -owE "         \
	"'(Qm|baf)[0-9A-Za-z]{40,}' FILE > batch"

/* Error message for output of `ipfs add` that lists files but not their folder. %s is the name of
 * the folder. */
#define PIN_FOLDER_MISSING                                                                         \
	"\"ipfs add\" has added files of the folder \"%s\", but its own line is missing: write "   \
	"all lines, or the output of \"ipfs add -q\" to pin each file"

/* Sets @e to "line L, column C: @why" for the position @pos. Returns @code. */
int reader_fail_at(const struct text_pos *pos, int code, const char *why, struct err *e);

/* Removes the spaces and tabs at both ends of @text. */
static inline void text_trim(struct pin_text *text)
{
	while (text->n > 0 && isblank((unsigned char)*text->p))
		text->p++, text->n--;
	while (text->n > 0 && isblank((unsigned char)text->p[text->n - 1]))
		text->n--;
}

/* Returns whether @text begins with @with, in any letter case. */
static inline bool text_begins(const struct pin_text *text, const char *with)
{
	return text->n >= strlen(with) && strncasecmp(text->p, with, strlen(with)) == 0;
}

/* Removes the next word, which ends before one of the characters @stop, from the front of @text. */
static inline struct pin_text text_take_word(struct pin_text *text, const char *stop)
{
	struct pin_text word = { text->p, 0 };

	while (word.n < text->n && !strchr(stop, word.p[word.n]))
		word.n++;
	text->p += word.n, text->n -= word.n;
	text_trim(text);
	return word;
}

/* ---- pin_reader_value.c ---- */

/* Decodes the complete JSON value @text, and calls @fn for each entry. The value is one pin, or a
 * list of pins or CIDs. @reader->start must be its position in the file. Returns 0 or -errno. */
int reader_take_value(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
		      void *arg, struct err *e);

/* Calls @fn for the complete entries of the unfinished JSON list in @reader->partial, and removes
 * them from that buffer to make room. Returns 0 or -errno. */
int reader_take_arrived(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e);

/* Calls @fn for @reader->pin. The caller has already decoded that pin with
 * pin_json_decode_canonical, the fast parser for unedited lines of a dump. @line_len is the length
 * of the line with its newline. Returns 0 or the error of @fn. */
int reader_take_canonical(struct pin_reader *reader, size_t line_len, pin_reader_fn fn, void *arg,
			  struct err *e);

/*
 * Passes the entries in @reader->held to @fn as pins. The entries were held back because a name
 * such as "dir/a" may be just a file in the output of `ipfs add`. Call this function when no entry
 * for the folder "dir" has followed.
 *
 * Sets the length of @reader->held to 0 but leaves the bytes intact. pin_reader_peek relies on
 * that: it is a dry run, and restores the length afterwards. Returns 0 or -errno.
 */
int reader_take_held(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e);

/* Parses a line that is not JSON, given without its newline, and calls @fn if it has an entry.
 * Returns 0 or -errno. */
int reader_take_line(struct pin_reader *reader, const char *text, size_t n, pin_reader_fn fn,
		     void *arg, struct err *e);

/* ---- pin_reader_line.c ---- */

/* Parses a line into the reader's current entry. If the line has nothing to pin, such as a comment,
 * the entry's CID has the length 0. Returns 0 or -errno; on failure, @reader->wrong may point to
 * the invalid part of the line. */
int reader_line(struct pin_reader *reader, const char *text, size_t n, struct err *e);

/* Handles an entry from the output of `ipfs add`, which lists each file of a folder ("dir/a") and
 * then the folder ("dir"). Sets @reader->keys.indirect for such a file, so that it is skipped and
 * only the folder is pinned. Returns 0, or -EINVAL if the files of the previous folder were not
 * followed by that folder's entry. */
int reader_note_added(struct pin_reader *reader, struct err *e);

/* Treats the name of the current entry as a path, and copies its first component to @ret. Returns
 * whether the path has more components. */
bool reader_top_folder(const struct pin_reader *reader, char ret[PIN_FOLDER_BYTES]);

/* ---- pin_reader_change.c ---- */

/* Parses @text, a line that is not empty, into the reader's current entry if it is a line of a
 * batch. Returns 1 if it is, 0 if it is a line of a list or a table, or -errno. */
int reader_change(struct pin_reader *reader, struct pin_text text, struct err *e);

/* Returns whether a word of @text may be a CID, perhaps with an error. */
bool reader_is_like_cid(struct pin_text text);

/* Users may write a CID as a URL. If the URL @link has the query parameter "filename" and the
 * current entry is unnamed, gives the entry that name. Does not set PIN_KEY_NAME in
 * @reader->keys.given, so an existing pin of the same CID is not renamed. Returns 0 or -ENOMEM. */
int reader_name_by_link(struct pin_reader *reader, struct pin_text link);
