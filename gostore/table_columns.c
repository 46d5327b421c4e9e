#include "gostore/table_columns.h"

#define VERSION 1
#define HEADER 7u      /* version, number of columns, number of rows */
#define DESCRIPTION 5u /* bytes that describe one column: its type and position */
#define SHIFT_MAX 16

enum type {
	TYPE_BITS = 1,
	TYPE_NUMBERS = 2,
	TYPE_STRINGS = 3,
	TYPE_KEYS = 4
};

#define WITH_BASE 0x80 /* in the width of numbers */
#define ALL_ZERO 1     /* the only byte of a column of bits */

struct columns columns_open(struct span block, size_t header)
{
	struct columns columns = { .block = block, .header = header, .bad = true };
	const uint8_t *data;

	if (block.n < header + HEADER || block.p[header] != VERSION)
		return columns;
	data = block.p + header;
	columns.n = bytes_le16(data + 1);
	columns.rows = bytes_le32(data + 3);
	/* Rows of a real table differ, so that each needs some bytes. */
	columns.bad = header + HEADER + columns.n * DESCRIPTION > block.n || columns.rows > block.n;
	return columns;
}

/* Where a column starts. */
static size_t start_of(struct columns *columns, size_t column, enum type type)
{
	const uint8_t *description =
	    columns->block.p + columns->header + HEADER + column * DESCRIPTION;

	if (columns->bad || column >= columns->n || description[0] != type ||
	    bytes_le32(description + 1) >= columns->block.n) {
		columns->bad = true;
		return 0;
	}
	return bytes_le32(description + 1);
}

static size_t align(size_t at, size_t width)
{
	return (at + width - 1) / width * width;
}

/* Reads the description of @n numbers at @at, and sets @at to their end. */
static struct numbers read_numbers(struct columns *columns, size_t *at, size_t n)
{
	struct cursor cur = { columns->block.p + *at, columns->block.p + columns->block.n,
			      columns->bad };
	struct span code = cursor_take(&cur, 1), base = { 0 };
	struct numbers ret = { 0 };

	if (code.n > 0 && code.p[0] & WITH_BASE)
		base = cursor_take(&cur, 8);
	if (base.n > 0)
		ret.base = bytes_le64(base.p);
	ret.width = code.n > 0 ? code.p[0] & ~WITH_BASE : 0;
	*at = (size_t)(cur.p - columns->block.p);
	if (ret.width > 0)
		*at = align(*at, ret.width);
	columns->bad = cur.bad || ret.width > 8 || (ret.width & (ret.width - 1)) ||
		       *at > columns->block.n ||
		       (ret.width > 0 && n > (columns->block.n - *at) / ret.width);
	if (columns->bad)
		return (struct numbers){ 0 };
	ret.p = columns->block.p + *at;
	*at += n * ret.width;
	return ret;
}

struct numbers columns_numbers(struct columns *columns, size_t column)
{
	size_t at = start_of(columns, column, TYPE_NUMBERS);

	return read_numbers(columns, &at, columns->rows);
}

uint64_t columns_number(const struct numbers *numbers, size_t row)
{
	switch (numbers->width) {
	case 0:
		return numbers->base;
	case 1:
		return numbers->base + numbers->p[row];
	case 2:
		return numbers->base + bytes_le16(numbers->p + row * 2);
	case 4:
		return numbers->base + bytes_le32(numbers->p + row * 4);
	default:
		return numbers->base + bytes_le64(numbers->p + row * 8);
	}
}

static struct strings read_strings(struct columns *columns, size_t at, size_t n)
{
	struct strings strings = { .ends = read_numbers(columns, &at, n + 1) };

	if (!columns->bad)
		strings.bytes = (struct span){ columns->block.p + at, columns->block.n - at };
	return strings;
}

struct strings columns_strings(struct columns *columns, size_t column)
{
	return read_strings(columns, start_of(columns, column, TYPE_STRINGS), columns->rows);
}

struct span columns_string(struct columns *columns, const struct strings *strings, size_t row)
{
	uint64_t from = columns_number(&strings->ends, row),
		 to = columns_number(&strings->ends, row + 1);

	if (columns->bad || from > to || to > strings->bytes.n) {
		columns->bad = true;
		return (struct span){ columns->block.p, 0 };
	}
	return (struct span){ strings->bytes.p + from, to - from };
}

struct keys columns_keys(struct columns *columns, size_t column)
{
	size_t at = start_of(columns, column, TYPE_KEYS), bundles;
	struct keys keys = { 0 };
	uint64_t n;

	if (columns->bad || columns->block.p[at] > SHIFT_MAX) {
		columns->bad = true;
		return keys;
	}
	keys.shift = columns->block.p[at];
	bundles = (columns->rows + (1u << keys.shift) - 1) >> keys.shift;
	keys.parts = read_strings(columns, at + 1, columns->rows + bundles);
	if (columns->bad)
		return keys;
	n = columns_number(&keys.parts.ends, 0);
	columns->bad = n > keys.parts.bytes.n;
	keys.common = (struct span){ keys.parts.bytes.p, columns->bad ? 0 : n };
	return keys;
}

bool columns_bit(struct columns *columns, size_t column, size_t row)
{
	size_t at = start_of(columns, column, TYPE_BITS);

	if (columns->bad || columns->block.p[at] == ALL_ZERO)
		return false;
	at = align(at + 1, 8) + row / 64 * 8;
	if (columns->block.n < 8 || at > columns->block.n - 8) {
		columns->bad = true;
		return false;
	}
	return bytes_le64(columns->block.p + at) >> row % 64 & 1;
}
