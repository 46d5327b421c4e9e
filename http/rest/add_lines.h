/*
 * Buffers the reply to POST /add, which has a JSON value for each added file and progress report.
 * The buffer is needed because most clients read nothing until they have sent their whole body. The
 * caller owns the struct, and uses it on the HTTP thread.
 */
#pragma once

#include <stdbool.h>

#include "ipfs/kubo_add.h"
#include "types/peerid.h"
#include "util/buf.h"
#include "util/spool.h"

struct add_lines {
	struct spool values;
	size_t read; /* bytes of @values that add_lines_next has already returned */
	bool array;  /* the reply is a single JSON array, instead of one value per line */
	bool any;    /* there is at least one value */
	bool live;   /* the client already reads the reply during the upload */
	/* the latest progress report, as JSON, of the file that Kubo is still adding */
	struct buf progress;
	/* the JSON member "allocations", which is added to the report about each file */
	struct buf allocations;
	/* The JSON value of the most recently completed file. It is held back because it may be
	 * the last value of the reply, to which @warning must be added. */
	struct buf held;
	struct buf warning; /* message that is added to the final value; may be empty */
};

/* Initialises an empty reply, which is a JSON array if @array is set. A large reply spills to a
 * temporary file in @folder. */
void add_lines_init(struct add_lines *lines, const char *folder, bool array);

/* Frees the buffers and the temporary file. */
void add_lines_deinit(struct add_lines *lines);

/* Adds one of Kubo's reports to the reply. A report describes either a complete file, or the
 * progress of a file. Unless @lines->live is set, each progress report replaces the previous one
 * for the same file. Returns 0 or -errno. */
int add_lines_report(struct add_lines *lines, const struct kubo_added *added);

/* Sets the @n peers that the reply lists as the allocations of each file. Call it before the first
 * add_lines_next. Returns 0 or -errno. */
int add_lines_set_peers(struct add_lines *lines, const struct peerid *peers, size_t n);

/* Completes the reply: adds the final value with the warning, and closes the array. Returns 0 or
 * -errno. */
int add_lines_end(struct add_lines *lines);

/* Moves the next chunk of the reply to @out. Returns 1 if more is buffered, 0 if not, or -errno. */
int add_lines_next(struct add_lines *lines, struct buf *out);
