/*
 * Reads the columnar blocks of pebble's table format 5 and later. Each column has one value per
 * row. Offsets and alignment count from the start of the block.
 *
 * All structs point into the block, which the caller owns. Any thread may call the functions.
 */
#pragma once

#include "gostore/bytes.h"

/* Each block has a column header, which says how many columns and rows the block has. In a data
 * block (a block of keys and values), the column header begins at this byte offset. */
#define DATA_BLOCK_HEADER_OFFSET 4u
/* The number of columns in a data block. */
#define COLUMNS_DATA_N 7u

/* An open columnar block. */
struct columns {
	struct span block;
	size_t header; /* the offset of the column header */
	/* The numbers of columns and rows. If there are no rows, the columns must not be read. */
	size_t n, rows;
	/* Set when a function finds malformed data, and never cleared. From then on, the functions
	 * that take this struct return empty columns, empty strings or false. */
	bool bad;
};

/* A column of unsigned integers. */
struct numbers {
	const uint8_t *p;
	uint64_t base;  /* added to each stored number */
	unsigned width; /* bytes per stored number */
};

/* A column of byte strings. */
struct strings {
	/* Offsets in @bytes, one more than there are strings. String i begins at offset ends[i],
	 * and ends just before ends[i + 1]. */
	struct numbers ends;
	struct span bytes;
};

/* A column of sorted keys with prefix compression. Consecutive rows are grouped into bundles. A key
 * has three pieces: first @common, which all keys share, then the prefix of its bundle, and then
 * its own suffix. For each bundle, @parts has the prefix, followed by the suffixes of its rows. */
struct keys {
	struct strings parts;
	struct span common;
	unsigned shift; /* log2 of the rows per bundle */
};

/* Opens @block, whose column header is at the offset @header. Pass DATA_BLOCK_HEADER_OFFSET for a
 * data block, and 0 for any other block. */
struct columns columns_open(struct span block, size_t header);

/* Returns the column with the index @column, which must contain integers. */
struct numbers columns_numbers(struct columns *columns, size_t column);

/* Returns the column with the index @column, which must contain strings. */
struct strings columns_strings(struct columns *columns, size_t column);

/* Returns the column with the index @column, which must contain prefix-compressed keys. */
struct keys columns_keys(struct columns *columns, size_t column);

/* Returns the integer in @row, which must exist. */
uint64_t columns_number(const struct numbers *numbers, size_t row);

/* Returns the string in @row, which must exist. */
struct span columns_string(struct columns *columns, const struct strings *strings, size_t row);

/* Returns the value of a boolean column in @row, which must exist. */
bool columns_bit(struct columns *columns, size_t column, size_t row);
