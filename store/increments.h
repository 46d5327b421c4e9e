/*
 * The format of increments, which bring a copy of the store up to date (copy.h). An increment lists
 * the rows that have changed since the previous increment, or since the copy. It ends with a
 * checksum that also covers the copy and all earlier increments. So a reader ignores a torn end,
 * and the increments of another copy. "Configuration folder" in docs/dev/formats.md has the bytes.
 *
 * Invariant: the copy and any number of its first increments give the store as it was at one
 * commit.
 *
 * The module has no state, so any thread may call it. Rows point into the caller's bytes.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

#define INCREMENTS_MAX 256    /* The number of increments of one copy, at most. */
#define INCREMENT_TABLES 18   /* Tables have the numbers from 1 to this one. */
#define INCREMENT_KEY_MAX 511 /* The longest key of LMDB. */

struct increment_row {
	unsigned table;
	bool has_integer_key; /* The key is a uint64_t, and is sorted by its value. */
	bool is_deleted;      /* The row no longer exists, and @value is empty. */
	const uint8_t *key, *value;
	size_t key_len, value_len;
};

/* Compares the places of two rows: first their tables, and then their keys, as LMDB does. */
int increment_row_compare(const struct increment_row *a, const struct increment_row *b);

/* Appends @row to @out, and updates *@checksum. The rows of an increment must be in ascending
 * order. Returns 0, -EINVAL if the format cannot hold the row, or -ENOMEM. */
int increment_add_row(struct buf *out, uint64_t *checksum, const struct increment_row *row);

/* Ends an increment in @out, and updates *@checksum. @changed_ns is the time of the pinset's last
 * change. Returns 0 or -ENOMEM. */
int increment_end(struct buf *out, uint64_t *checksum, int64_t changed_ns);

/* The intact increments at the start of a file. */
struct increments {
	size_t n;
	size_t bytes;       /* Their length. The next increment belongs at this offset. */
	uint64_t checksum;  /* The value with which the checksum of the next increment starts. */
	int64_t changed_ns; /* The time of the pinset's last change in them, or 0 if @n is 0. */
	const uint8_t
	    *next[INCREMENTS_MAX]; /* For each one, the first row that was not read yet. */
};

/* Finds the increments of the copy with the checksum @of_copy in the @n bytes at @data. Stops
 * before the first increment that is incomplete or damaged. */
void increments_parse(const uint8_t *data, size_t n, uint64_t of_copy, struct increments *ret);

/* Reads the next changed row in ascending order, as the latest increment with that key has it.
 * Returns false at the end. */
bool increments_next(struct increments *increments, struct increment_row *ret);
