/*
 * The result of one count of Kubo's space: what each folder and pin uses *alone*, which is what
 * would become garbage without it. Nothing but the reports for users depends on a count, so a count
 * needs no lock, and is never updated.
 *
 * A finished report is immutable. Any thread may read it while it holds a reference.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/name.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/spool.h"

#define USAGE_ROWS_MAX 200 /* A summary has so many rows. */

/* Sizes of block files. A block that any present content needs is never part of @earlier. */
struct usage_bytes {
	uint64_t present, earlier;
};

/* A top-level name of files/ with all its versions, or any other pin. */
struct usage_row {
	struct usage_bytes bytes;
	uint64_t size;   /* The present content has this size, as its root block states it. */
	bool is_removed; /* The folder has no present version. */
	struct cid cid;  /* It is undefined for a folder. */
	char name[NAME_FOLDER_MAX + 1]; /* as files/ shows it; empty for a pin without a name */
};

struct usage_report {
	atomic_uint refs;
	uint64_t number; /* The reports of a process are numbered from 1. */
	int64_t time_ns; /* The count began at this Unix time. */
	uint64_t commit; /* This was the last commit of the store then. */

	struct usage_bytes total;  /* This is the sum of all rows, and of @shared. */
	struct usage_bytes shared; /* Several rows use these bytes. */
	uint64_t rest;             /* garbage, the pins of other programs, and Kubo's database */

	struct usage_row rows[USAGE_ROWS_MAX]; /* These are the largest rows, in order. */
	size_t n_rows;
	struct usage_bytes others; /* This is the sum of the further @n_others rows. */
	uint64_t n_others;

	bool has_unreadable, has_opaque; /* see struct block_owners */
	bool has_unstored;               /* Some changes in files/ were not in a version yet. */

	struct spool all;     /* This is the table with all rows. */
	struct err all_error; /* If its code is set, it says why @all is empty. */
};

/* Returns an empty report with one reference, or NULL. It borrows the path @data_folder. */
struct usage_report *usage_report_new(const char *data_folder);

/* Adds a reference, and returns @report, which may be NULL. */
struct usage_report *usage_report_ref(struct usage_report *report);

/* Drops a reference. @report may be NULL. */
void usage_report_unref(struct usage_report *report);

/* Begins the table of a report whose sums are set. */
void usage_report_begin(struct usage_report *report);

/* Adds the next smaller row. */
void usage_report_add(struct usage_report *report, const struct usage_row *row);

/* Ends the table, and so finishes the report. */
void usage_report_end(struct usage_report *report);

/* Appends the table with the largest rows, as ipfs/space shows it. Returns 0 or an error of @out.
 */
int usage_report_write(const struct usage_report *report, struct buf *out);
