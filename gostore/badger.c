#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gostore/badger_internal.h"
#include "gostore/readers.h"
#include "util/array.h"
#include "util/path.h"

#define LOG_HEAD_V3 20 /* number of the encryption key, random bytes */
#define FILES_MAX 1048576

struct kind {
	const char *suffix;
	int digits;
};

static const struct kind tables_kind = { ".sst", 6 }, values_kind = { ".vlog", 6 },
			 changes_kind = { ".mem", 5 };

/* ---- files ---- */

struct ids {
	const struct kind *kind;
	uint64_t *v; /* sorted */
	size_t n;
};

static void print_name(char name[BADGER_NAME_MAX], const struct kind *kind, uint64_t id)
{
	snprintf(name, BADGER_NAME_MAX, "%0*llu%s", kind->digits, (unsigned long long)id,
		 kind->suffix);
}

static int compare_ids(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

/* Returns whether @name is that of a file of this @kind, and its ID in *@ret. */
static bool parse_name(const char *name, const struct kind *kind, uint64_t *ret)
{
	char expected[BADGER_NAME_MAX];

	*ret = strtoull(name, NULL, 10);
	print_name(expected, kind, *ret);
	return strcmp(expected, name) == 0;
}

static int add_id(void *arg, int folder, const char *name)
{
	struct ids *ids = arg;
	uint64_t id;

	if (!parse_name(name, ids->kind, &id))
		return 0;
	if (ids->n == FILES_MAX)
		return -EFBIG;
	if (array_room(ids->v, ids->n) < 0)
		return -ENOMEM;
	ids->v[ids->n++] = id;
	return 0;
}

/* Lists the files of one kind; the caller frees @ret->v. */
static int list_files(struct badger *badger, const struct kind *kind, struct ids *ret)
{
	int r;

	ret->kind = kind;
	r = scan_list(badger->scan, ".", add_id, ret, badger->e);
	if (ret->n > 0)
		qsort(ret->v, ret->n, sizeof(*ret->v), compare_ids);
	return r;
}

static int is_value_log(void *arg, int folder, const char *name)
{
	uint64_t id;

	return parse_name(name, &values_kind, &id);
}

int badger_is_store(const char *folder)
{
	const int has_manifest = path_find(folder, "MANIFEST");
	const int has_log = has_manifest == 1 ? 1 : path_list(folder, is_value_log, NULL);

	return has_log != 0 ? has_log : has_manifest;
}

/* Opens the file @badger->name. Returns 1 or a negative errno; in salvage mode, returns 0 if the
 * file is unreadable. */
static int open_file(struct badger *badger, struct span *ret)
{
	bool salvage = scan_salvages(badger->scan);
	int r = scan_open(badger->scan, badger->name, ret, salvage ? NULL : badger->e);

	if (r == -ENOENT)
		return badger_damaged(badger, "the file is missing");
	if (r < 0 && r != -ENOMEM && salvage)
		return badger_damaged(badger, "the file cannot be read");
	return r < 0 ? r : 1;
}

/* ---- tables ---- */

static int read_manifest(struct badger *badger, struct badger_tables *ret)
{
	struct span file = { 0 };
	int r;

	/* This guess applies if the manifest does not give the version. */
	badger->v1 = path_lacks(scan_folder(badger->scan), "KEYREGISTRY");
	snprintf(badger->name, sizeof(badger->name), "MANIFEST");
	r = open_file(badger, &file);
	if (r > 0)
		r = badger_read_manifest(badger, file, ret);
	scan_close(&file);
	return r;
}

static int read_table(struct badger *badger, const struct badger_table *table)
{
	struct span file = { 0 };
	int r;

	print_name(badger->name, &tables_kind, table->id);
	r = open_file(badger, &file);
	if (r > 0 && badger->v1)
		r = badger_read_table1(badger, file, table->has_sum ? table->sum : NULL);
	else if (r > 0)
		r = badger_read_table3(badger, file);
	scan_close(&file);
	return r;
}

/* Reads the tables that the manifest does not list. Their entries are at worst out of date. */
static int read_other_tables(struct badger *badger, const struct badger_tables *known)
{
	struct ids ids = { 0 };
	int r = list_files(badger, &tables_kind, &ids);

	for (size_t i = 0, k = 0; r == 0 && i < ids.n; i++) {
		while (k < known->n && known->v[k].id < ids.v[i])
			k++;
		if (k == known->n || known->v[k].id != ids.v[i])
			r = read_table(badger, &(struct badger_table){ .id = ids.v[i] });
	}
	free(ids.v);
	return r;
}

static int read_tables(struct badger *badger, const struct badger_tables *tables)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < tables->n; i++)
		r = read_table(badger, &tables->v[i]);
	if (r == 0 && (tables->unfinished || scan_salvages(badger->scan)))
		r = read_other_tables(badger, tables);
	return r;
}

/* ---- logs ---- */

/* Checks the header of a value log or write-ahead log. Only version 3 has such a header. */
static int check_head(struct badger *badger, struct span file)
{
	if (badger->v1 || file.n == 0) /* just created */
		return 0;
	if (file.n < LOG_HEAD_V3)
		return badger_damaged(badger, "it has only %zu bytes", file.n);
	return bytes_be64(file.p) ? badger_refuse(badger, "encrypted stores are not supported") : 0;
}

/* Value logs remain open, because tables point to them. */
static int open_value_logs(struct badger *badger)
{
	struct ids ids = { 0 };
	int r = list_files(badger, &values_kind, &ids);

	if (r == 0 && ids.n > 0) {
		badger->logs = calloc(ids.n, sizeof(*badger->logs));
		r = badger->logs ? 0 : -ENOMEM;
	}
	for (size_t i = 0; r == 0 && i < ids.n; i++) {
		struct badger_value_log *log = &badger->logs[badger->n_logs];

		log->id = ids.v[i];
		print_name(badger->name, &values_kind, log->id);
		r = open_file(badger, &log->file);
		if (r > 0) {
			badger->n_logs++;
			r = check_head(badger, log->file);
		}
	}
	free(ids.v);
	return r;
}

static void close_value_logs(struct badger *badger)
{
	for (size_t i = 0; i < badger->n_logs; i++)
		scan_close(&badger->logs[i].file);
	free(badger->logs);
}

static int report_missing_log(struct badger *badger, uint64_t id)
{
	print_name(badger->name, &values_kind, id);
	return badger_damaged(badger, "the file is missing");
}

/* Reads the changes of a version 1 store that are not in tables yet. They follow the head pointer
 * in the value logs. */
static int read_behind_head(struct badger *badger)
{
	uint64_t next = badger->head.log, at = badger->head.at;
	int r = 0;

	for (size_t i = 0; r == 0 && i < badger->n_logs; i++) {
		const struct badger_value_log *log = &badger->logs[i];

		if (log->id < next)
			continue;
		if (log->id > next)
			return report_missing_log(badger, next);
		print_name(badger->name, &values_kind, log->id);
		if (at > log->file.n)
			return badger_damaged(badger, "its end is missing");
		r = badger_read_log(badger, log->file, at, i + 1 == badger->n_logs);
		at = 0;
		next++;
	}
	return r == 0 && next == badger->head.log ? report_missing_log(badger, next) : r;
}

/* Returns the offset in @log at which the changes begin that are not in tables. */
static size_t find_changes(const struct badger *badger, const struct badger_value_log *log)
{
	if (badger->v1 && log->id > badger->head.log)
		return 0;
	return badger->v1 && log->id == badger->head.log && badger->head.at < log->file.n
		   ? badger->head.at
		   : log->file.n;
}

/* Reads all records of the value logs, because each may be the last copy of a value. If the tables
 * are intact, the records that they cover only supply values, so that removed pins do not come
 * back. */
static int salvage_value_logs(struct badger *badger)
{
	bool tables_damaged = badger->damaged;
	int r = 0;

	for (size_t i = 0; r == 0 && i < badger->n_logs; i++) {
		struct span file = badger->logs[i].file, values = file;
		size_t from = badger->v1 ? 0 : LOG_HEAD_V3;

		print_name(badger->name, &values_kind, badger->logs[i].id);
		values.n = tables_damaged ? 0 : find_changes(badger, &badger->logs[i]);
		badger->only_values = true;
		r = badger_read_log(badger, values, from, true);
		badger->only_values = false;
		if (r == 0)
			r = badger_read_log(badger, file, values.n > from ? values.n : from, true);
	}
	return r;
}

/* Reads the changes of a version 3 store that are not in tables yet. */
static int read_changes(struct badger *badger)
{
	struct ids ids = { 0 };
	int r = list_files(badger, &changes_kind, &ids);

	for (size_t i = 0; r == 0 && i < ids.n; i++) {
		struct span file = { 0 };

		print_name(badger->name, &changes_kind, ids.v[i]);
		r = open_file(badger, &file);
		if (r > 0)
			r = check_head(badger, file);
		if (r == 0)
			r = badger_read_log(badger, file, LOG_HEAD_V3, true);
		scan_close(&file);
	}
	free(ids.v);
	return r;
}

int badger_read(struct scan *scan, struct err *e)
{
	struct badger badger = { .scan = scan, .e = e, .block.max = BADGER_BLOCK_MAX };
	struct badger_tables tables = { 0 };
	int r = read_manifest(&badger, &tables);

	if (r != 0)
		goto out;
	r = open_value_logs(&badger);
	if (r != 0)
		goto out;
	r = read_tables(&badger, &tables);
	if (r != 0)
		goto out;
	if (!badger.v1) {
		r = read_changes(&badger);
		if (r != 0)
			goto out;
	}
	if (scan_salvages(scan))
		r = salvage_value_logs(&badger);
	else if (badger.v1)
		r = read_behind_head(&badger);
out:
	close_value_logs(&badger);
	free(tables.v);
	buf_deinit(&badger.key);
	buf_deinit(&badger.block);
	return r;
}
