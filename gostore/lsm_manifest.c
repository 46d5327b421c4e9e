#include "gostore/lsm_manifest.h"

#include <errno.h>
#include <stdlib.h>

#include "gostore/lsm_log.h"
#include "util/array.h"

enum field {
	FIELD_COMPARER = 1,
	FIELD_LOG = 2,
	FIELD_NEXT_FILE = 3,
	FIELD_VERSION = 4,
	FIELD_COMPACTED = 5,
	FIELD_TABLE_REMOVED = 6,
	FIELD_TABLE = 7,
	FIELD_PREVIOUS_LOG = 9,
	FIELD_TABLE_2 = 100,
	FIELD_TABLE_3 = 102,
	FIELD_TABLE_4 = 103,
	FIELD_TABLE_5 = 104,
};

#define DETAILS_END 1
#define DETAIL_NEEDED 64 /* bit: a reader that does not know this detail cannot read the table */

/* A table was added to a level, or removed from it. */
struct step {
	uint64_t file, level;
	size_t number; /* the position of the step in the manifest */
	bool added;
};

struct manifest {
	const struct lsm_file *file;
	struct lsm_live live;
	struct step *steps;
	size_t n;
	bool used; /* it has a record */
};

static int add_step(struct manifest *manifest, uint64_t level, uint64_t file, bool added)
{
	if (array_room(manifest->steps, manifest->n) < 0)
		return -ENOMEM;
	manifest->steps[manifest->n] = (struct step){ file, level, manifest->n, added };
	manifest->n++;
	return 0;
}

/* Only the number and the level of a table matter. What follows depends on the version. */
static int read_table(struct manifest *manifest, struct cursor *cursor, uint64_t field,
		      struct err *e)
{
	uint64_t level = cursor_varint(cursor), file = cursor_varint(cursor), detail;
	struct span has_keys = { 0 };

	if (field == FIELD_TABLE_3)
		cursor_varint(cursor);
	cursor_varint(cursor); /* size */
	if (field == FIELD_TABLE_5)
		has_keys = cursor_take(cursor, 1);
	if (has_keys.n > 0 && has_keys.p[0] & 1) {
		cursor_string(cursor);
		cursor_string(cursor);
	}
	cursor_string(cursor); /* first and last key */
	cursor_string(cursor);
	if (field != FIELD_TABLE) {
		cursor_varint(cursor); /* versions */
		cursor_varint(cursor);
	}
	while (field >= FIELD_TABLE_4 && !cursor->bad &&
	       (detail = cursor_varint(cursor)) != DETAILS_END) {
		if (detail & DETAIL_NEEDED)
			return lsm_unsupported(manifest->file, e, "a table with property %llu",
					       (unsigned long long)detail);
		cursor_string(cursor);
	}
	return cursor->bad ? 0 : add_step(manifest, level, file, true);
}

static int read_field(struct manifest *manifest, struct cursor *cursor, struct err *e)
{
	uint64_t field = cursor_varint(cursor), level;

	switch (field) {
	case FIELD_COMPARER:
		cursor_string(cursor);
		return 0;
	case FIELD_LOG:
		manifest->live.log = cursor_varint(cursor);
		return 0;
	case FIELD_PREVIOUS_LOG:
		manifest->live.previous = cursor_varint(cursor);
		return 0;
	case FIELD_VERSION:
		manifest->live.version = cursor_varint(cursor);
		return 0;
	case FIELD_NEXT_FILE:
		cursor_varint(cursor);
		return 0;
	case FIELD_COMPACTED:
		cursor_varint(cursor);
		cursor_string(cursor);
		return 0;
	case FIELD_TABLE_REMOVED:
		level = cursor_varint(cursor);
		return add_step(manifest, level, cursor_varint(cursor), false);
	case FIELD_TABLE:
	case FIELD_TABLE_2:
	case FIELD_TABLE_3:
	case FIELD_TABLE_4:
	case FIELD_TABLE_5:
		return read_table(manifest, cursor, field, e);
	default:
		return lsm_unsupported(manifest->file, e, "field %llu", (unsigned long long)field);
	}
}

static int read_record(void *arg, struct span record, struct err *e)
{
	struct manifest *manifest = arg;
	struct cursor cursor = cursor_of(record);
	int r = 0;

	manifest->used = true;
	while (r == 0 && cursor.p < cursor.end)
		r = read_field(manifest, &cursor, e);
	return r == 0 && cursor.bad ? scan_damaged(manifest->file->scan, e, manifest->file->name,
						   "a record is malformed")
				    : r;
}

/* By table and level, the last step first. */
static int compare_steps(const void *a, const void *b)
{
	const struct step *x = a, *y = b;

	if (x->file != y->file)
		return x->file < y->file ? -1 : 1;
	if (x->level != y->level)
		return x->level < y->level ? -1 : 1;
	return x->number > y->number ? -1 : x->number < y->number;
}

/* A table is live if its last step in one of the levels was to be added. */
static int choose_tables(struct manifest *manifest)
{
	struct lsm_live *live = &manifest->live;

	live->tables = calloc(manifest->n + 1, sizeof(*live->tables));
	if (!live->tables)
		return -ENOMEM;
	if (manifest->n > 0)
		qsort(manifest->steps, manifest->n, sizeof(*manifest->steps), compare_steps);
	for (size_t i = 0; i < manifest->n; i++) {
		const struct step *s = &manifest->steps[i];
		bool last = i == 0 || s[-1].file != s->file || s[-1].level != s->level;

		if (last && s->added &&
		    (live->n_tables == 0 || live->tables[live->n_tables - 1] != s->file))
			live->tables[live->n_tables++] = s->file;
	}
	return 0;
}

int lsm_manifest_read(const struct lsm_file *file, struct lsm_live *ret, struct err *e)
{
	struct manifest manifest = { .file = file };
	int r = lsm_log_records(file, 0, read_record, &manifest, e);

	if (r == 0 && !manifest.used)
		r = scan_damaged(file->scan, e, file->name, "it is empty");
	if (r == 0)
		r = choose_tables(&manifest);
	free(manifest.steps);
	if (r == 0)
		*ret = manifest.live;
	return r;
}
