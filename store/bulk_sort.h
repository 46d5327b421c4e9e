/*
 * An external merge sort for imports and other long lists of pins. It sorts any number of entries,
 * each a key with a 64-bit value, in bounded memory: it writes sorted runs to a temporary file, and
 * merges the runs while reading.
 *
 * The caller owns the structs, and uses them from one thread at a time.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/spool.h"

/* Collects the entries to be sorted. Its fields are private. */
struct sorter {
	struct spool file; /* the sorted runs */
	size_t limit;      /* maximum bytes of the run in memory */
	/* The run that is being collected in memory. @entries has one record per entry, and @keys
	 * has the bytes of their keys. */
	struct buf entries, keys;
	uint64_t *runs; /* the offset in @file at which each run ends */
	size_t n_runs;
};

/* One entry of the sorted output. */
struct sort_item {
	const uint8_t *key; /* valid until the sorter is changed or freed */
	size_t len;
	uint64_t value;
};

#define SORT_KEY_MAX 1024 /* maximum bytes of a key */

/* Initializes a sorter that collects up to @limit bytes in memory. Its temporary file is in
 * @folder; that string must outlive the sorter. */
void sorter_init(struct sorter *sorter, const char *folder, size_t limit);

/* Frees the memory and the temporary file of a sorter. */
void sorter_deinit(struct sorter *sorter);

/* Adds an entry with a copy of @key. Returns 0, -EFBIG if @len exceeds SORT_KEY_MAX, or another
 * -errno. */
int sorter_add(struct sorter *sorter, const void *key, size_t len, uint64_t value);

/* Writes the last run, so that sort_merge_open sees all entries. Returns 0 or -errno. */
int sorter_seal(struct sorter *sorter);

struct sort_cursor;

/* An iterator over the sorted entries. */
struct sort_merge {
	struct sort_cursor *heap; /* min-heap with one cursor per run; NULL when closed */
	size_t n;                 /* number of runs that have entries left */
};

/* Begins to iterate over the entries of @sorter, ordered by key and then by value. sorter_seal must
 * have been called. Returns 0 or -ENOMEM. */
int sort_merge_open(const struct sorter *sorter, struct sort_merge *ret);

/* Reads the next entry into *ret. Returns 1, or 0 after the last entry. */
int sort_merge_next(struct sort_merge *merge, struct sort_item *ret);

/* Frees the memory of the iterator. The sorter is unchanged. */
void sort_merge_close(struct sort_merge *merge);
