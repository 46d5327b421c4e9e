/* Shared by the files of the reader. */
#pragma once

#include <stddef.h>

#include "types/pin_reader.h"

#define PIN_SEPARATORS "\t;,|" /* of the cells in a table */

/* For everything that is not understood. */
#define PIN_WAY_OUT                                                                                \
	"Write one CID per line, a table that begins with \"cid,name\", or JSON with the key "     \
	"\"cid\" (ipfs-cluster-ctl --enc=json). This pins every CID in a file: grep -owE "         \
	"'(Qm|baf)[0-9A-Za-z]{40,}' FILE > batch"

#define PIN_FOLDER_MISSING                                                                         \
	"\"ipfs add\" has added files of the folder \"%s\", but its own line is missing: write "   \
	"all lines, or the output of \"ipfs add -q\" to pin each file"

/* pin_reader.c: sets the error to "line L, column C: reason"; returns @code. */
int reader_fail_at(const struct text_pos *pos, int code, const char *why, struct err *e);

/* pin_reader_value.c: each decodes a complete entry that began at r->start and passes it to @fn. */

/* An object, or a CID as a string. */
int reader_take_value(struct pin_reader *r, const char *text, size_t n, pin_reader_fn fn, void *arg,
		      struct err *e);
/* The entries of a list in the incomplete value r->partial that have arrived. Removes them there.
 */
int reader_take_arrived(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e);
/* A pin in canonical form, which is already decoded in r->pin. */
int reader_take_canonical(struct pin_reader *r, size_t line_len, pin_reader_fn fn, void *arg,
			  struct err *e);
/* The entries in r->held, whose folder has not followed. Their bytes stay in its memory, so that a
 * copy of the reader still has them. */
int reader_take_held(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e);
/* A line that is not JSON, without its newline. */
int reader_take_line(struct pin_reader *r, const char *text, size_t n, pin_reader_fn fn, void *arg,
		     struct err *e);

/* pin_reader_line.c: reads a line into the current entry, which has no CID if there is nothing to
 * pin. -EINVAL: at r->wrong, unless that is NULL. */
int reader_line(struct pin_reader *r, const char *text, size_t n, struct err *e);
/* The same for an entry of `ipfs add` that was read, whose name is a path. */
int reader_note_added(struct pin_reader *r, struct err *e);
/* Writes the first part of the path that is the name of the entry. Returns whether more follow. */
bool reader_top_folder(const struct pin_reader *r, char ret[PIN_FOLDER_BYTES]);
/* An entry without a name gets the file name of @link, if that has one. The name does not count as
 * given, so a pin that exists keeps its own. -ENOMEM. */
int reader_name_by_link(struct pin_reader *r, struct pin_text link);
