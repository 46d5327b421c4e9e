/*
 * A streaming parser for files of pins that users supply. All features that accept such files use
 * this parser. A file can be in UTF-8 or UTF-16, and has one of these formats, which
 * "Input formats" in pinfs-tree(7) describes:
 * - a dump, which contains complete pins as JSON
 * - a *listing*: output such as that of `ipfs pin ls`, with only some options of each pin
 * - a table, such as CSV
 * - a list of CIDs.
 *
 * An *entry* is the JSON value, row or line for one CID. The reader accepts the bytes in pieces of
 * any size, and invokes a callback for each entry. The reader's memory is bounded: it buffers only
 * the current line or JSON value, and processes a long JSON list in parts. It may also delay the
 * callback for some complete entries (see PIN_HELD_BYTES). One thread at a time may use a reader.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/pin.h"
#include "types/pin_heading.h"
#include "types/pin_json.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/json_place.h"
#include "util/plain_text.h"

/* The key "method" of an import. */
enum import_method {
	IMPORT_METHOD_DEFAULT, /* the key is absent */
	IMPORT_METHOD_REPLACE,
	IMPORT_METHOD_UPDATE,
	IMPORT_METHOD_MERGE,
	IMPORT_METHOD_ADD,
};

/*
 * An import loads a file of pins into the pinset. The file may begin with the JSON object
 * {"import":{...}}, which has these options for the whole import. The manual page pinfs-tree(7)
 * explains their values.
 */
struct import_options {
	bool given; /* true if the file begins with an "import" object */
	enum import_method method;
	unsigned peerset; /* the key "peerset": 0 if absent, 1 "keep", 2 "single" */
	/*
	 * Overrides for every imported pin. A replication factor in @pin applies unless it is 0.
	 * The allocations in @pin apply if @has_allocations is true.
	 */
	struct pin pin;
	bool has_allocations;
};

/* Returns whether at least one import option is set. */
static inline bool import_options_any(const struct import_options *o)
{
	return o->method || o->peerset || o->pin.replication_min != 0 ||
	       o->pin.replication_max != 0 || o->has_allocations;
}

/* What an entry of the file asks for. */
enum pin_entry {
	PIN_ENTRY_WHOLE,  /* a complete pin as JSON; missing options get their defaults */
	PIN_ENTRY_PART,   /* a CID with some options; an existing pin keeps its other options */
	PIN_ENTRY_REMOVE, /* a line "-CID", which unpins the CID */
	PIN_ENTRY_EDIT,   /* a line "CID {options}", which changes only those options of a pin */
	/* a line "?CID {options}", which is like PIN_ENTRY_WHOLE, but skips a pinned CID */
	PIN_ENTRY_MISSING,
};

#define PIN_COLUMNS_MAX 64  /* a table has at most this many columns */
#define PIN_COLUMN_BYTES 48 /* buffer size for one column heading */
/*
 * A JSON entry with a name such as "dir/a" is ambiguous. It can be a pin with that name. It can
 * also be a file that `ipfs add` lists before its folder "dir", and then only the folder is to be
 * pinned. So the reader holds such entries back until it sees whether an entry for "dir" follows.
 * This is the maximum size of all held entries, in bytes.
 */
#define PIN_HELD_BYTES (4u << 20)
/*
 * Buffer size for a folder name in the output of `ipfs add`. When the reader matches files to their
 * folder, longer folder names are truncated to fit.
 */
#define PIN_FOLDER_BYTES 256

struct pin_reader {
	/* The caller sets this for a batch, which refuses what seems to be meant as an option but
	 * would have no effect. An import accepts that, because a restore must not fail for it. */
	bool is_batch;

	/* read-only for callers */
	struct import_options options;
	uint64_t objects;      /* number of entries passed to the callback */
	uint64_t unknown_keys; /* number of unknown JSON keys in the accepted entries */
	/* Number of pins that lack a type, max_depth or replication factor, so that a default
	 * applies. */
	uint64_t defaulted;
	/* Number of entries skipped because they are part of another pin, such as those that `ipfs
	 * pin ls` calls "indirect". */
	uint64_t indirect;
	uint64_t unpinned; /* number of entries skipped because their status says unpinned */
	uint64_t listed;   /* number of pins that came from listings, with only some options */
	/*
	 * The input can be one page of a paginated JSON list. Such a page may have a key such as
	 * "count" with the total number of entries on all pages. This is that total, or 0 if the
	 * input has none.
	 */
	uint64_t announced;
	bool has_next;       /* true if a paginated list says that another page follows */
	struct text_pos pos; /* position of the next character in the file */

	/* The fields from here to @line_len describe the current entry, for use in the callback. */
	enum pin_entry entry;
	struct pin pin;
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct text_pos start; /* where the entry begins in the file */
	/*
	 * True if the line is "- CID", with a space after the dash. The reader takes the dash for a
	 * Markdown bullet, and reports a request to pin the CID. But the user may have meant
	 * "-CID", which unpins the CID. So the callback may want to refuse the entry.
	 */
	bool dashed;
	bool if_pinned; /* "=" precedes the CID: the line is to be skipped if that is not pinned */
	bool is_listed; /* the entry comes from a listing, and is not a complete pin */
	/* The length of the entry's line with its newline, if the line is exactly as pin_json_line
	 * writes it; otherwise 0. */
	size_t line_len;

	/* private */
	const char *target; /* the file that the user writes to, for error messages */
	struct plain_text text;
	struct peer_ids peer_ids;
	struct buf partial; /* the JSON value or line whose end has not arrived yet */
	/* True if @partial is a long JSON list whose first entries were already processed, and
	 * removed to make room. */
	bool taken;
	bool is_line; /* @partial is a line of text, not a JSON value */
	/* True if the line in @partial does not begin a table, because it has options in braces, or
	 * begins with + or ? (pin), - (unpin), # (comment) or [ (Markdown link). */
	bool marked;
	bool at_cell;         /* the next character of the line begins a cell */
	struct json_place at; /* tracks the open brackets and quotes in @partial */
	bool failed;          /* an error has occurred, so all further input is refused */
	const char *wrong;    /* where in the line the error is; NULL for the whole line */
	char separator;       /* the separator of a table's cells; 0 until a table begins */
	char columns[PIN_COLUMNS_MAX][PIN_COLUMN_BYTES]; /* the column headings of the table */
	/* For each column whose heading is a synonym of a pin option, such as "Expires" for
	 * "expire_at": that option (pin_heading.h). NULL for other columns. */
	const struct pin_heading *meanings[PIN_COLUMNS_MAX];
	size_t n_columns;
	bool has_cid; /* a heading of the table names the column with the CIDs */
	/* The position of a skipped title, which is a line without a CID above the first entry. Its
	 * line number is 0 if there is none. */
	struct text_pos title;
	/*
	 * True if the title line is just the word "cid", and so is really the heading of a column
	 * of CIDs. The rows below may have a row number before the CID, as in "1,CID". The reader
	 * skips that number.
	 */
	bool title_is_cid;
	/* True if a skipped title line contains a cell separator. The line could then also be a row
	 * or the headings of a table. The reader does not guess: it fails at the first CID, unless
	 * it has recognised a line of column headings by then. */
	bool unclear;
	/*
	 * `ipfs add` prints the files of a folder before the folder itself. This is the name of the
	 * folder whose files have been read and whose own entry must still follow, or "" if there
	 * is none. It is set only by entries that certainly come from `ipfs add`. Doubtful entries
	 * go to @held.
	 */
	char folder[PIN_FOLDER_BYTES];
	/*
	 * @held has the @n_held JSON entries that the reader holds back because their names are
	 * paths, such as "dir/a". All these paths begin with the same folder name, here "dir",
	 * which is in @held_folder. If an entry for that folder follows, the held entries are its
	 * files, and the reader skips them. Otherwise it passes them to the callback as pins.
	 */
	struct buf held;
	uint64_t n_held;
	char held_folder[PIN_FOLDER_BYTES];
};

/* Returns the number of entries read so far, including those that were skipped or held back. */
static inline uint64_t pin_reader_entries(const struct pin_reader *reader)
{
	return reader->objects + reader->indirect + reader->unpinned + reader->n_held;
}

/* Receives each entry. @pin and its texts are valid only during the call. Returns 0 to continue, or
 * -errno to stop reading with that error. */
typedef int (*pin_reader_fn)(void *arg, const struct pin *pin, struct err *e);

/* Initialises a reader. @target names the file that the user writes to, such as "batch". An error
 * message may suggest a shell command that converts the input and writes it to @target. The string
 * must outlive the reader. */
void pin_reader_init(struct pin_reader *reader, const char *target);

/* Frees the memory of a reader. */
void pin_reader_deinit(struct pin_reader *reader);

/* Parses the next @n bytes of the file, and calls @fn for each complete entry. Returns 0, -EINVAL
 * with "line L, column C: reason", -EFBIG for a pin over PIN_BYTES_MAX, -ENOMEM, or the error of
 * @fn. After an error, all later calls return -EINVAL. */
int pin_reader_feed(struct pin_reader *reader, const void *data, size_t n, pin_reader_fn fn,
		    void *arg, struct err *e);

/* Ends the file, and calls @fn for the remaining entries, such as a last line without a newline.
 * Returns 0, -EINVAL if the file is truncated, or another error of pin_reader_feed. */
int pin_reader_finish(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e);

/*
 * Returns whether the input so far ends in a line that has no newline yet but could be complete, as
 * after `printf CID`. pin_reader_peek can then deliver the entry of that line. Returns false if the
 * input ends in the middle of a JSON value.
 */
bool pin_reader_may_end(const struct pin_reader *reader);

/* Performs a dry run of pin_reader_finish: calls @fn, unless it is NULL, for the remaining entries,
 * and returns the same result. The reader can still be fed more input afterwards. */
int pin_reader_peek(struct pin_reader *reader, pin_reader_fn fn, void *arg, struct err *e);
