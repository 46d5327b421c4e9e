/*
 * Reads pins from a file that somebody brings: a dump, a listing, the output of a program, a table
 * or a list of CIDs, in any encoding of util/plain_text.h. Everything that takes such files uses
 * it, so all take the same ones with the same result. Accepts the bytes in pieces of any size, and
 * calls a function for each pin. Its memory is limited to one pin, line or part of a list, and
 * PIN_HELD_BYTES.
 *
 * The forms are in docs/input.md. One thread at a time.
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

/* Options for all pins of an import, from an optional first object {"import":{...}}. */
struct import_options {
	bool given;
	unsigned method;  /* index in "", "replace", "update", "merge" */
	unsigned peerset; /* index in "", "keep", "single" */
	/* Overrides its replication factors that are not 0, and allocations. */
	struct pin pin;
	bool has_allocations;
};

/* Whether any option is set. */
static inline bool import_options_any(const struct import_options *o)
{
	return o->method || o->peerset || o->pin.replication_min != 0 ||
	       o->pin.replication_max != 0 || o->has_allocations;
}

/* What an entry of the file asks for. */
enum pin_entry {
	PIN_ENTRY_WHOLE,  /* a pin as JSON: missing options have their defaults */
	PIN_ENTRY_PART,   /* of a list, which has few options: a present pin keeps the others */
	PIN_ENTRY_REMOVE, /* to unpin the CID: "-CID" */
};

#define PIN_COLUMNS_MAX 64  /* a table has at most this many columns */
#define PIN_COLUMN_BYTES 48 /* the reader keeps each heading in an array of this size */
/* Entries that wait for the entry of their folder are kept up to this size. */
#define PIN_HELD_BYTES (4u << 20)
/* Names of folders are cut to fit into this size before they are compared. */
#define PIN_FOLDER_BYTES 256

struct pin_reader {
	/* read-only for callers */
	struct import_options options;
	uint64_t objects;      /* pins reported */
	uint64_t unknown_keys; /* in all pins */
	uint64_t defaulted;    /* pins whose type, max_depth or replication factors were missing */
	uint64_t indirect;     /* skipped entries: content that is part of another pin */
	uint64_t unpinned;     /* skipped entries: by their status not in the pinset */
	uint64_t listed;       /* pins from listings, which have few options */
	uint64_t announced;  /* entries of the whole list, of which the file may be a page; or 0 */
	bool has_next;       /* the list continues on another page */
	struct text_pos pos; /* of the next character */

	/* the current entry */
	enum pin_entry entry;
	struct pin pin;
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct text_pos start;
	bool dashed;    /* "- CID": an entry of a list, or an unpin with a space too many */
	bool is_listed; /* from a listing */
	/* Length of its line with the newline, if that is exactly as pin_json_line writes it;
	 * 0 otherwise. */
	size_t line_len;

	/* private */
	const char *target;
	struct plain_text text;
	struct buf partial;   /* an incomplete value or line */
	bool taken;           /* it is a long list, whose first entries were read */
	bool is_line;         /* it is no JSON */
	bool marked;          /* by + - # or [ at its start, so that it is no row */
	bool at_cell;         /* the next character of the line begins a cell */
	struct json_place at; /* in a value; a line has only strings */
	bool failed;
	const char *wrong; /* the part of the line that an error is about; NULL: all of it */
	/* of a table */
	char separator;                                  /* once it has begun */
	char columns[PIN_COLUMNS_MAX][PIN_COLUMN_BYTES]; /* the headings */
	/* The options that they mean without being their names, or NULL. */
	const struct pin_heading *meanings[PIN_COLUMNS_MAX];
	size_t n_columns;
	bool has_cid;          /* one of them is "cid" */
	struct text_pos title; /* of a line above the first entry that was skipped */
	bool title_is_cid;     /* it is the heading "cid" alone */
	bool unclear;          /* it has a separator: a title only if headings follow */
	/* Output of `ipfs add`: the files of this folder came, and its own line has to follow. */
	char folder[PIN_FOLDER_BYTES];
	/* JSON entries that are files of held_folder if its entry follows, and pins otherwise. */
	struct buf held;
	uint64_t n_held;
	char held_folder[PIN_FOLDER_BYTES];
};

/* The entries so far, also the skipped ones. */
static inline uint64_t pin_reader_entries(const struct pin_reader *r)
{
	return r->objects + r->indirect + r->unpinned + r->n_held;
}

/* Called for each entry. @pin is r->pin, whose texts are valid until it returns. A negative return
 * value ends the feed. */
typedef int (*pin_reader_fn)(void *arg, const struct pin *pin, struct err *e);

/* @target: where the file is written to, such as "batch", for commands in messages. */
void pin_reader_init(struct pin_reader *r, const char *target);
void pin_reader_deinit(struct pin_reader *r);

/* Processes @n bytes. -EINVAL with "line L, column C: reason", also for all later calls. -EFBIG: a
 * pin over PIN_BYTES_MAX. */
int pin_reader_feed(struct pin_reader *r, const void *data, size_t n, pin_reader_fn fn, void *arg,
		    struct err *e);
/* To be called at the end of the file, whose last line may lack its newline. -EINVAL: an object is
 * truncated. */
int pin_reader_finish(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e);
/* Whether the last line, without its newline, can be complete. */
bool pin_reader_may_end(const struct pin_reader *r);
/* Finds out what pin_reader_finish would do now. More may follow. @fn may be NULL. */
int pin_reader_peek(struct pin_reader *r, pin_reader_fn fn, void *arg, struct err *e);
