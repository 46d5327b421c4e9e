#include "store/increments.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include "types/hash.h"
#include "util/order.h"

#define WORD_BYTES sizeof(uint64_t)
#define END_SUMMED_BYTES (2 * WORD_BYTES) /* A head of zeros, and the time. */
#define END_BYTES (END_SUMMED_BYTES + WORD_BYTES)
#define FLAG_INTEGER_KEY 1u
#define FLAG_DELETED 2u

static uint64_t read_word(const uint8_t *data)
{
	uint64_t word;

	memcpy(&word, data, sizeof(word));
	return be64toh(word);
}

static int append_word(struct buf *out, uint64_t word)
{
	word = htobe64(word);
	return buf_append(out, &word, sizeof(word));
}

/* ---- rows ---- */

int increment_row_compare(const struct increment_row *a, const struct increment_row *b)
{
	uint64_t first, second;

	if (a->table != b->table)
		return a->table < b->table ? -1 : 1;
	if (a->has_integer_key != b->has_integer_key)
		return a->has_integer_key ? 1 : -1;
	if (!a->has_integer_key)
		return bytes_compare(a->key, a->key_len, b->key, b->key_len);
	memcpy(&first, a->key, sizeof(first)); /* The keys need not be aligned. */
	memcpy(&second, b->key, sizeof(second));
	return uint64_compare(&first, &second);
}

static bool is_valid(const struct increment_row *row)
{
	return row->table >= 1 && row->table <= INCREMENT_TABLES && row->key_len >= 1 &&
	       row->key_len <= INCREMENT_KEY_MAX &&
	       (!row->has_integer_key || row->key_len == sizeof(uint64_t)) &&
	       row->value_len <= (row->is_deleted ? 0 : UINT32_MAX);
}

static uint64_t head_of(const struct increment_row *row)
{
	const uint64_t flags =
	    (row->has_integer_key ? FLAG_INTEGER_KEY : 0) | (row->is_deleted ? FLAG_DELETED : 0);

	return (uint64_t)row->table << 56 | flags << 48 | (uint64_t)row->key_len << 32 |
	       row->value_len;
}

/* Decodes the row at @data, of which @left bytes may be read. Returns its length, or 0 if there is
 * no valid row, as at the end of an increment. */
static size_t decode_row(const uint8_t *data, size_t left, struct increment_row *ret)
{
	uint64_t head;

	if (left < WORD_BYTES)
		return 0;
	head = read_word(data);
	*ret = (struct increment_row){ .table = (unsigned)(head >> 56),
				       .has_integer_key = head >> 48 & FLAG_INTEGER_KEY,
				       .is_deleted = head >> 48 & FLAG_DELETED,
				       .key_len = (uint16_t)(head >> 32),
				       .value_len = (uint32_t)head };
	if (!is_valid(ret) || head_of(ret) != head ||
	    (uint64_t)ret->key_len + ret->value_len > left - WORD_BYTES)
		return 0;
	ret->key = data + WORD_BYTES;
	ret->value = ret->key + ret->key_len;
	return WORD_BYTES + ret->key_len + ret->value_len;
}

/* ---- writing ---- */

int increment_add_row(struct buf *out, uint64_t *checksum, const struct increment_row *row)
{
	const size_t start = out->len;
	int r = is_valid(row) ? append_word(out, head_of(row)) : -EINVAL;

	if (r == 0)
		r = buf_append(out, row->key, row->key_len);
	if (r == 0 && row->value_len > 0)
		r = buf_append(out, row->value, row->value_len);
	if (r == 0)
		*checksum = hash_keyed(*checksum, out->data + start, out->len - start);
	return r;
}

int increment_end(struct buf *out, uint64_t *checksum, int64_t changed_ns)
{
	const size_t start = out->len;
	int r = append_word(out, 0);

	if (r == 0)
		r = append_word(out, (uint64_t)changed_ns);
	if (r < 0)
		return r;
	*checksum = hash_keyed(*checksum, out->data + start, END_SUMMED_BYTES);
	return append_word(out, *checksum);
}

/* ---- reading ---- */

/* Adds the increment at the start of the @n bytes at @data, if it is intact. */
static bool take_increment(struct increments *increments, const uint8_t *data, size_t n)
{
	uint64_t checksum = increments->checksum;
	struct increment_row row, previous = { 0 };
	size_t at = 0, length;

	while ((length = decode_row(data + at, n - at, &row)) > 0) {
		if (at > 0 && increment_row_compare(&previous, &row) >= 0)
			return false;
		checksum = hash_keyed(checksum, data + at, length);
		previous = row;
		at += length;
	}
	if (n - at < END_BYTES || read_word(data + at) != 0)
		return false;
	checksum = hash_keyed(checksum, data + at, END_SUMMED_BYTES);
	if (read_word(data + at + END_SUMMED_BYTES) != checksum)
		return false;
	increments->next[increments->n++] = data;
	increments->bytes += at + END_BYTES;
	increments->checksum = checksum;
	increments->changed_ns = (int64_t)read_word(data + at + WORD_BYTES);
	return true;
}

void increments_parse(const uint8_t *data, size_t n, uint64_t of_copy, struct increments *ret)
{
	*ret = (struct increments){ .checksum = of_copy };
	while (ret->n < INCREMENTS_MAX && ret->bytes < n)
		if (!take_increment(ret, data + ret->bytes, n - ret->bytes))
			break;
}

/* increments_parse has checked the lengths, so this function needs no limit. */
bool increments_next(struct increments *increments, struct increment_row *ret)
{
	struct increment_row row;
	bool found = false;

	for (size_t i = 0; i < increments->n; i++) {
		if (decode_row(increments->next[i], SIZE_MAX, &row) > 0 &&
		    (!found || increment_row_compare(&row, ret) <= 0)) {
			*ret = row;
			found = true;
		}
	}
	for (size_t i = 0; found && i < increments->n; i++) {
		const size_t length = decode_row(increments->next[i], SIZE_MAX, &row);

		if (length > 0 && increment_row_compare(&row, ret) == 0)
			increments->next[i] += length;
	}
	return found;
}
