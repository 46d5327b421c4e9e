#include <errno.h>

#include "gostore/badger_internal.h"

#define HEADER_V1 18
#define HEADER_V3 2       /* then three varints */
#define KEY_MAX 65544     /* longer ones do not occur */
#define FOUND_MAX 2097152 /* longest record that is searched for behind damage */
#define ZEROS_MAX 65536   /* the search ends there */
#define PAGE 4096

struct record {
	struct badger_entry entry;
	uint32_t sum;
	size_t sum_at, end;
};

/* Files of version 3 are allocated in advance, and zero where nothing has been written. In a folder
 * that was copied meanwhile, this may hold only until the end of the page. */
static bool is_unwritten(struct span file, size_t at)
{
	size_t end = (at | (PAGE - 1)) + 1;

	while (at < end && at < file.n)
		if (file.p[at++] != 0)
			return false;
	return true;
}

/* Splits a record without checking its sum. False: it is longer than the file, or none. */
static bool split(bool is_v1, struct span file, size_t at, struct record *ret)
{
	struct cursor cursor = cursor_of((struct span){ file.p + at, file.n - at });
	struct span head = cursor_take(&cursor, is_v1 ? HEADER_V1 : HEADER_V3), sum;
	uint64_t key, value;

	if (cursor.bad)
		return false;
	if (is_v1) {
		key = bytes_be32(head.p);
		value = bytes_be32(head.p + 4);
		ret->entry.expiry = bytes_be64(head.p + 8);
		ret->entry.meta = head.p[16];
	} else {
		key = cursor_varint(&cursor);
		value = cursor_varint(&cursor);
		ret->entry.expiry = cursor_varint(&cursor);
		ret->entry.meta = head.p[0];
	}
	ret->entry.key = cursor_take(&cursor, key);
	ret->entry.value = cursor_take(&cursor, value);
	sum = cursor_take(&cursor, 4);
	if (cursor.bad || key == 0 || key > KEY_MAX)
		return false;
	ret->entry.recent = !is_v1;
	ret->sum = bytes_be32(sum.p);
	ret->sum_at = (size_t)(sum.p - file.p);
	ret->end = ret->sum_at + 4;
	return true;
}

static bool has_right_sum(struct span file, size_t at, const struct record *record)
{
	return bytes_crc32c(0, file.p + at, record->sum_at - at) == record->sum;
}

int badger_record(const struct badger *badger, struct span file, size_t at,
		  struct badger_entry *ret, size_t *end)
{
	struct record record;
	bool whole;

	if (at >= file.n)
		return 0;
	whole = split(badger->v1, file, at, &record);
	if (whole && has_right_sum(file, at, &record)) {
		*ret = record.entry;
		*end = record.end;
		return 1;
	}
	if (is_unwritten(file, at))
		return 0;
	if (badger->v1) /* which appends to its files */
		return whole ? -EBADMSG : 0;
	return whole && is_unwritten(file, record.sum_at) ? 0 : -EBADMSG;
}

/* Finds the next record behind damage. Returns the length of the file if there is none. */
static size_t find_record(const struct badger *badger, struct span file, size_t at)
{
	size_t zeros = 0;
	struct record record;

	for (; at < file.n && zeros < ZEROS_MAX; at++) {
		zeros = file.p[at] ? 0 : zeros + 1;
		if (split(badger->v1, file, at, &record) && record.end - at <= FOUND_MAX &&
		    (record.entry.key.p[0] == '/' || record.entry.key.p[0] == '!') &&
		    has_right_sum(file, at, &record))
			return at;
	}
	return file.n;
}

static int report_records(struct badger *badger, struct span file, size_t from, size_t to)
{
	struct badger_entry entry;
	int r = 0;

	while (r == 0 && from < to && badger_record(badger, file, from, &entry, &from) > 0)
		r = badger_report(badger, &entry);
	return r;
}

/* Whether the log ends where no record is. In version 3 a copied folder can have later records
 * behind unwritten pages; they were written after the copy began, and do not count. */
static bool is_end(const struct badger *badger, int found, size_t next, size_t n)
{
	return found == 0 && (next == n || (!badger->v1 && !scan_salvages(badger->scan)));
}

int badger_read_log(struct badger *badger, struct span file, size_t at, bool last)
{
	size_t start = at, end; /* @start: of the transaction */
	struct badger_entry entry;
	int r = 0;

	while (r == 0) {
		int found = badger_record(badger, file, at, &entry, &end);

		if (found > 0 && entry.meta & BADGER_IN_TRANSACTION) {
			at = end;
			continue;
		}
		if (found > 0) {
			bool whole = entry.meta & BADGER_END_OF_TRANSACTION;

			r = report_records(badger, file, whole ? start : at, end);
		} else {
			end = find_record(badger, file, at);
			if (is_end(badger, found, end, file.n))
				break;
			r = badger_damaged(badger, "the record at offset %zu is malformed", at);
			if (r == 0)
				r = report_records(badger, file, start, at);
		}
		start = at = end;
	}
	if (r == 0 && !last && (start < at || at < file.n))
		r = badger_damaged(badger, "it ends within a record");
	return r;
}
