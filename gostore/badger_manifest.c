#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "gostore/badger_internal.h"
#include "util/array.h"

#define HEAD 8        /* "Bdgr", version */
#define RECORD_HEAD 8 /* length, CRC */
#define VERSION_1 4
#define VERSION_3 8
#define TABLES_MAX 1048576 /* added and removed */

enum field {
	FIELD_CHANGE = 10,
	FIELD_TABLE = 8,
	FIELD_OPERATION = 16, /* 0: add, 1: remove */
	FIELD_KEY = 32,       /* version 3: number of the encryption key */
	FIELD_SUM = 34,       /* version 1 */
};

static int add_table(struct badger_tables *tables, const struct badger_table *table)
{
	if (tables->n == TABLES_MAX)
		return -EFBIG;
	if (array_room(tables->v, tables->n) < 0)
		return -ENOMEM;
	tables->v[tables->n] = *table;
	tables->v[tables->n].order = (uint32_t)tables->n;
	tables->n++;
	return 0;
}

static int read_change(struct badger *badger, struct span change, struct badger_tables *tables)
{
	struct badger_table table = { 0 };
	struct cursor cursor = cursor_of(change);

	while (cursor.p < cursor.end) {
		uint64_t tag = cursor_varint(&cursor), value = 0;
		struct span bytes = { 0 };

		if ((tag & 7) == 2)
			bytes = cursor_string(&cursor);
		else
			value = cursor_varint(&cursor);
		if (tag == FIELD_TABLE)
			table.id = value;
		else if (tag == FIELD_OPERATION)
			table.removed = value == 1;
		else if (tag == FIELD_KEY && value != 0)
			return badger_refuse(badger, "encrypted stores are not supported");
		if (tag == FIELD_SUM && bytes.n == sizeof(table.sum)) {
			memcpy(table.sum, bytes.p, bytes.n);
			table.has_sum = true;
		}
	}
	return cursor.bad ? badger_damaged(badger, "a change is malformed")
			  : add_table(tables, &table);
}

/* Whether the last record has not been completely written. Otherwise its length is damaged, and its
 * sum is right for a shorter one. */
static bool is_unfinished(struct span rest, uint32_t sum)
{
	uint32_t crc = 0;

	for (size_t i = 0; i < rest.n; i++) {
		crc = bytes_crc32c(crc, rest.p + i, 1);
		if (crc == sum)
			return false;
	}
	return true;
}

static int read_record(struct badger *badger, struct span record, uint32_t sum,
		       struct badger_tables *tables)
{
	struct cursor cursor = cursor_of(record);
	int r = 0;

	if (bytes_crc32c(0, record.p, record.n) != sum)
		return badger_damaged(badger, "a checksum is wrong");
	while (r == 0 && cursor.p < cursor.end && cursor_varint(&cursor) == FIELD_CHANGE)
		r = read_change(badger, cursor_string(&cursor), tables);
	return r;
}

static int read_records(struct badger *badger, struct cursor cursor, struct badger_tables *tables)
{
	int r = 0;

	for (bool first = true; r == 0 && cursor.end - cursor.p >= RECORD_HEAD; first = false) {
		struct span head = cursor_take(&cursor, RECORD_HEAD), record;
		struct span rest = { cursor.p, (size_t)(cursor.end - cursor.p) };
		uint32_t sum = bytes_be32(head.p + 4);

		record = cursor_take(&cursor, bytes_be32(head.p));
		if (cursor.bad && is_unfinished(rest, sum)) {
			tables->unfinished = true;
			return 0;
		}
		if (cursor.bad || (record.n == 0 && !first))
			r = badger_damaged(badger, "a length is wrong");
		else
			r = read_record(badger, record, sum, tables);
	}
	tables->unfinished = cursor.p < cursor.end;
	return r;
}

/* Equal ids are sorted by their order in the file. */
static int compare_tables(const void *a, const void *b)
{
	const struct badger_table *x = a, *y = b;

	return x->id == y->id ? (x->order > y->order) - (x->order < y->order)
			      : (x->id > y->id) - (x->id < y->id);
}

/* The last change of each table counts. */
static void keep_live(struct badger_tables *tables)
{
	size_t n = 0;

	if (tables->n > 0)
		qsort(tables->v, tables->n, sizeof(*tables->v), compare_tables);
	for (size_t i = 0; i < tables->n; i++)
		if (!tables->v[i].removed &&
		    (i + 1 == tables->n || tables->v[i + 1].id != tables->v[i].id))
			tables->v[n++] = tables->v[i];
	tables->n = n;
}

int badger_read_manifest(struct badger *badger, struct span file, struct badger_tables *ret)
{
	struct cursor cursor = cursor_of(file);
	struct span head = cursor_take(&cursor, HEAD);
	uint32_t version;
	int r;

	if (cursor.bad || !bytes_begin_with(head, "Bdgr"))
		return badger_damaged(badger, "it does not begin with \"Bdgr\"");
	version = bytes_be32(head.p + 4);
	if (version != VERSION_1 && version != VERSION_3)
		return badger_refuse(badger, "only stores of badger 1 and 3 are supported");
	badger->v1 = version == VERSION_1;
	r = read_records(badger, cursor, ret);
	keep_live(ret);
	return r;
}
