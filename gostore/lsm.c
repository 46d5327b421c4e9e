/* Reads the folder of a pebble or leveldb store: selects the live files and their order. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gostore/lsm_log.h"
#include "gostore/lsm_manifest.h"
#include "gostore/readers.h"
#include "gostore/table.h"
#include "util/array.h"

#define MARKER_MANIFEST "marker.manifest."
#define MARKER_FORMAT "marker.format-version."
/* The first format versions of a pebble store in which new tables have these layouts. */
#define STORE_VALUE_PREFIX 15
#define STORE_COLUMNS 19

#define VERSION_FIRST 10 /* the version of pebble's first entry; leveldb starts at 1 */

struct file {
	uint64_t number;
	bool is_log;
	char name[32];
};

struct folder {
	uint64_t manifest_marker, format_marker; /* the highest numbers of these markers */
	struct file *files;                      /* tables and logs, by number */
	size_t n;
	char manifest[256]; /* the manifest's file name */
	unsigned format;    /* assumed for tables that do not state their format */
	uint64_t version;   /* the logs must begin at or before this version */
};

/* ---- the list of files ---- */

/* Splits the name of a marker, "marker.KIND.NUMBER.VALUE". Markers with higher numbers replace
 * others. Returns the value, or NULL if this is no such marker, or an earlier one than @last. */
static const char *read_marker(const char *name, const char *kind, uint64_t *last)
{
	uint64_t number;
	char *end;

	if (strncmp(name, kind, strlen(kind)) != 0)
		return NULL;
	number = strtoull(name + strlen(kind), &end, 10);
	if (*end != '.' || number < *last)
		return NULL;
	*last = number;
	return end + 1;
}

static int add_file(struct folder *folder, const char *name)
{
	struct file file = { 0 };
	char *end;

	file.number = strtoull(name, &end, 10);
	file.is_log = strcmp(end, ".log") == 0;
	if (end == name || strlen(name) >= sizeof(file.name) ||
	    (!file.is_log && strcmp(end, ".sst") != 0 && strcmp(end, ".ldb") != 0))
		return 0;
	strcpy(file.name, name);
	if (array_room(folder->files, folder->n) < 0)
		return -ENOMEM;
	folder->files[folder->n++] = file;
	return 0;
}

static int compare_files(const void *a, const void *b)
{
	const struct file *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static int note_entry(void *arg, int fd, const char *name)
{
	struct folder *folder = arg;
	const char *value = read_marker(name, MARKER_MANIFEST, &folder->manifest_marker);

	if (value)
		snprintf(folder->manifest, sizeof(folder->manifest), "%s", value);
	value = read_marker(name, MARKER_FORMAT, &folder->format_marker);
	if (value) {
		unsigned long store_format = strtoul(value, NULL, 10);

		if (store_format >= STORE_COLUMNS)
			folder->format = TABLE_COLUMNS;
		else if (store_format >= STORE_VALUE_PREFIX)
			folder->format = TABLE_VALUE_PREFIX;
		else
			folder->format = TABLE_LEVELDB;
	}
	return add_file(folder, name);
}

static int list_folder(struct scan *scan, struct folder *ret, struct err *e)
{
	const int r = scan_list(scan, ".", note_entry, ret, e);

	if (ret->n > 0)
		qsort(ret->files, ret->n, sizeof(*ret->files), compare_files);
	return r;
}

/* ---- selecting the live files ---- */

/* Opens a file without which the store is damaged. */
static int open_needed(struct scan *scan, const char *name, struct span *ret, struct err *e)
{
	int r = scan_open(scan, name, ret, e);

	return r == -ENOENT ? err_set(e, -EBADMSG, "%s/%s is missing", scan_folder(scan), name) : r;
}

/* Reads the file CURRENT, in which a store without markers keeps the manifest's name and a
 * newline. */
static int read_current(struct scan *scan, struct folder *folder, struct err *e)
{
	static const char start[] = "MANIFEST-";
	struct span file;
	size_t n = 0;
	int r = open_needed(scan, "CURRENT", &file, e);

	if (r < 0)
		return r;
	if (bytes_begin_with(file, start))
		for (n = strlen(start); n < file.n && file.p[n] >= '0' && file.p[n] <= '9';)
			n++;
	if (n + 1 != file.n || file.p[n] != '\n' || file.n > sizeof(folder->manifest))
		r = scan_damaged(scan, e, "CURRENT", "it does not name a manifest");
	else
		memcpy(folder->manifest, file.p, n);
	scan_close(&file);
	return r;
}

static int read_manifest(struct scan *scan, struct folder *folder, struct lsm_live *ret,
			 struct err *e)
{
	struct lsm_file file = { scan, folder->manifest, { 0 } };
	int r = folder->manifest[0] ? 0 : read_current(scan, folder, e);

	if (r == 0)
		r = open_needed(scan, folder->manifest, &file.bytes, e);
	if (r < 0)
		return r;
	r = lsm_manifest_read(&file, ret, e);
	scan_close(&file.bytes);
	return r;
}

static int compare_numbers(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static bool is_live(const struct lsm_live *live, const struct file *file)
{
	if (file->is_log)
		return file->number >= live->log || file->number == live->previous;
	return live->n_tables > 0 && bsearch(&file->number, live->tables, live->n_tables,
					     sizeof(*live->tables), compare_numbers);
}

/* Removes the files that are not live from the list in @folder. Returns -EBADMSG if a live file is
 * missing. */
static int keep_live(const struct scan *scan, struct folder *folder, const struct lsm_live *live,
		     struct err *e)
{
	size_t n = 0, tables = 0;
	bool log = false;

	for (size_t i = 0; i < folder->n; i++) {
		const struct file *file = &folder->files[i];

		if (!is_live(live, file))
			continue;
		if (!file->is_log && tables < live->n_tables &&
		    file->number == live->tables[tables])
			tables++;
		log |= file->is_log;
		folder->files[n++] = *file;
	}
	folder->n = n;
	if (tables < live->n_tables)
		return err_set(e, -EBADMSG, "%s: table %06" PRIu64 " is missing", scan_folder(scan),
			       live->tables[tables]);
	if (!log) /* even an unused store has a log */
		return err_set(e, -EBADMSG, "%s: log %06" PRIu64 " or later is missing",
			       scan_folder(scan), live->log);
	return 0;
}

static int choose_files(struct scan *scan, struct folder *folder, struct err *e)
{
	struct lsm_live live = { 0 };
	int r = read_manifest(scan, folder, &live, e);

	if (r == 0)
		r = keep_live(scan, folder, &live, e);
	folder->version = live.version < VERSION_FIRST ? VERSION_FIRST : live.version + 1;
	free(live.tables);
	return r;
}

/* ---- reading ---- */

static int read_file(struct scan *scan, struct folder *folder, const struct file *file,
		     struct err *e)
{
	struct lsm_file opened = { scan, file->name, { 0 } };
	int r = scan_open(scan, file->name, &opened.bytes, scan_salvages(scan) ? NULL : e);

	if (r < 0 && scan_salvages(scan) && r != -ENOMEM)
		return scan_damaged(scan, e, file->name, "%s", strerror(-r));
	if (r == 0)
		r = file->is_log ? lsm_log_read(&opened, file->number, &folder->version, e)
				 : table_read(&opened, folder->format, e);
	scan_close(&opened.bytes);
	return r;
}

int lsm_read(struct scan *scan, struct err *e)
{
	struct folder folder = { .version = LSM_ANY_VERSION };
	int r = list_folder(scan, &folder, e);

	if (r == 0 && !scan_salvages(scan))
		r = choose_files(scan, &folder, e);
	for (size_t i = 0; r == 0 && i < folder.n; i++)
		r = read_file(scan, &folder, &folder.files[i], e);
	free(folder.files);
	return r;
}
