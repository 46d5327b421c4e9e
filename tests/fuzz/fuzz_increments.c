/*
 * The increments of a copy of the store. Any bytes give rows in ascending order that lie within the
 * intact part. A fuzzer cannot guess checksums, so the input also serves as a list of changes: a
 * reader gets the latest state of each row from the complete increments, wherever the file ends.
 */
#include <assert.h>
#include <stdint.h>
#include <string.h>

#include "store/increments.h"
#include "types/hash.h"

#define KEYS 8
#define UNCHANGED (-1)
#define DELETED 0

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void read_any_bytes(const uint8_t *data, size_t n)
{
	struct increment_row row, previous = { 0 };
	struct increments increments;

	increments_parse(data, n, 0, &increments);
	assert(increments.bytes <= n);
	while (increments_next(&increments, &row)) {
		assert(row.key > data && row.value + row.value_len < data + increments.bytes);
		assert(!previous.key || increment_row_compare(&previous, &row) < 0);
		previous = row;
	}
}

/* Appends an increment in which each bit of @keys changes a row to @value, and notes that in
 * @values. */
static void add_increment(struct buf *file, uint64_t *checksum, uint8_t keys, uint8_t value,
			  int values[KEYS])
{
	for (uint8_t key = 0; key < KEYS; key++) {
		const struct increment_row row = { .table = 1,
						   .is_deleted = value == DELETED,
						   .key = &key,
						   .key_len = 1,
						   .value = &value,
						   .value_len = value != DELETED };

		if (keys >> key & 1) {
			assert(increment_add_row(file, checksum, &row) == 0);
			values[key] = value;
		}
	}
	assert(increment_end(file, checksum, 1) == 0);
}

static void check_rows(const struct buf *file, size_t length, const int expected[KEYS])
{
	struct increments increments;
	struct increment_row row;

	increments_parse(file->data, length, 0, &increments);
	for (uint8_t key = 0; key < KEYS; key++) {
		if (expected[key] == UNCHANGED)
			continue;
		assert(increments_next(&increments, &row) && row.key[0] == key);
		assert((row.is_deleted ? DELETED : row.value[0]) == expected[key]);
	}
	assert(!increments_next(&increments, &row));
}

/* The first byte says how many bytes the last increment has lost. Each further pair of bytes is an
 * increment. */
static void read_changes(const uint8_t *data, size_t n)
{
	struct buf file = BUF_INIT(0);
	int values[KEYS], before[KEYS];
	uint64_t checksum = 0;
	size_t last = 0;

	for (size_t key = 0; key < KEYS; key++)
		values[key] = before[key] = UNCHANGED;
	for (size_t at = 1; at + 1 < n && at / 2 < INCREMENTS_MAX; at += 2) {
		memcpy(before, values, sizeof(values));
		last = file.len;
		add_increment(&file, &checksum, data[at], data[at + 1], values);
	}
	check_rows(&file, file.len, values);
	if (file.len > 0)
		check_rows(&file, file.len - 1 - data[0] % (file.len - last), before);
	buf_deinit(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	assert(hash_init() == 0);
	read_any_bytes(data, n);
	read_changes(data, n);
	return 0;
}
