/* The folder of a pebble or leveldb store: which files count, and in which order they are read. */
#include <dirent.h>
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
/* Versions of pebble stores from which on new tables have the format. */
#define STORE_VALUE_PREFIX 15
#define STORE_COLUMNS 19

#define VERSION_FIRST 10 /* of pebble; leveldb has 1 */

struct file {
	uint64_t number;
	bool is_log;
	char name[32];
};

struct folder {
	struct file *files; /* tables and logs, by number */
	size_t n;
	char manifest[256]; /* its name */
	unsigned format;    /* of tables that do not say it */
	uint64_t version;   /* with which the logs begin at the latest */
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

static int add_file(struct folder *d, const char *name)
{
	struct file f = { 0 };
	char *end;

	f.number = strtoull(name, &end, 10);
	f.is_log = strcmp(end, ".log") == 0;
	if (end == name || strlen(name) >= sizeof(f.name) ||
	    (!f.is_log && strcmp(end, ".sst") != 0 && strcmp(end, ".ldb") != 0))
		return 0;
	strcpy(f.name, name);
	if (array_room(d->files, d->n) < 0)
		return -ENOMEM;
	d->files[d->n++] = f;
	return 0;
}

static int compare_files(const void *a, const void *b)
{
	const struct file *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static int list_folder(const char *path, struct folder *ret, struct err *e)
{
	uint64_t manifest = 0, version = 0;
	const struct dirent *ent;
	DIR *dir = opendir(path);
	const char *value;
	int r = 0;

	if (!dir)
		return err_sys(e, -errno, "%s", path);
	while (r == 0 && (ent = readdir(dir))) {
		value = read_marker(ent->d_name, MARKER_MANIFEST, &manifest);
		if (value)
			snprintf(ret->manifest, sizeof(ret->manifest), "%s", value);
		value = read_marker(ent->d_name, MARKER_FORMAT, &version);
		if (value) {
			unsigned long store_format = strtoul(value, NULL, 10);

			if (store_format >= STORE_COLUMNS)
				ret->format = TABLE_COLUMNS;
			else if (store_format >= STORE_VALUE_PREFIX)
				ret->format = TABLE_VALUE_PREFIX;
			else
				ret->format = TABLE_LEVELDB;
		}
		r = add_file(ret, ent->d_name);
	}
	closedir(dir);
	if (ret->n > 0)
		qsort(ret->files, ret->n, sizeof(*ret->files), compare_files);
	return r;
}

/* ---- which of them count ---- */

/* Opens a file without which the store is damaged. */
static int open_needed(struct scan *s, const char *name, struct span *ret, struct err *e)
{
	int r = scan_open(s, name, ret, e);

	return r == -ENOENT ? err_set(e, -EBADMSG, "%s/%s is missing", scan_folder(s), name) : r;
}

/* Stores without markers have the name of the manifest and a newline in a file. */
static int read_current(struct scan *s, struct folder *d, struct err *e)
{
	static const char start[] = "MANIFEST-";
	struct span f;
	size_t n = 0;
	int r = open_needed(s, "CURRENT", &f, e);

	if (r < 0)
		return r;
	if (bytes_begin_with(f, start))
		for (n = strlen(start); n < f.n && f.p[n] >= '0' && f.p[n] <= '9';)
			n++;
	if (n + 1 != f.n || f.p[n] != '\n' || f.n > sizeof(d->manifest))
		r = scan_damaged(s, e, "CURRENT", "it does not name a manifest");
	else
		memcpy(d->manifest, f.p, n);
	scan_close(&f);
	return r;
}

static int read_manifest(struct scan *s, struct folder *d, struct lsm_live *ret, struct err *e)
{
	struct lsm_file f = { s, d->manifest, { 0 } };
	int r = d->manifest[0] ? 0 : read_current(s, d, e);

	if (r == 0)
		r = open_needed(s, d->manifest, &f.bytes, e);
	if (r < 0)
		return r;
	r = lsm_manifest_read(&f, ret, e);
	scan_close(&f.bytes);
	return r;
}

static int compare_numbers(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static bool is_live(const struct lsm_live *l, const struct file *f)
{
	if (f->is_log)
		return f->number >= l->log || f->number == l->previous;
	return l->n_tables > 0 &&
	       bsearch(&f->number, l->tables, l->n_tables, sizeof(*l->tables), compare_numbers);
}

/* Removes the files from @d that do not count. -EBADMSG: one that does is missing. */
static int keep_live(const struct scan *s, struct folder *d, const struct lsm_live *l,
		     struct err *e)
{
	size_t n = 0, tables = 0;
	bool log = false;

	for (size_t i = 0; i < d->n; i++) {
		const struct file *f = &d->files[i];

		if (!is_live(l, f))
			continue;
		if (!f->is_log && tables < l->n_tables && f->number == l->tables[tables])
			tables++;
		log |= f->is_log;
		d->files[n++] = *f;
	}
	d->n = n;
	if (tables < l->n_tables)
		return err_set(e, -EBADMSG, "%s: table %06" PRIu64 " is missing", scan_folder(s),
			       l->tables[tables]);
	if (!log) /* even an unused store has one */
		return err_set(e, -EBADMSG, "%s: log %06" PRIu64 " or later is missing",
			       scan_folder(s), l->log);
	return 0;
}

static int choose_files(struct scan *s, struct folder *d, struct err *e)
{
	struct lsm_live live = { 0 };
	int r = read_manifest(s, d, &live, e);

	if (r == 0)
		r = keep_live(s, d, &live, e);
	d->version = live.version < VERSION_FIRST ? VERSION_FIRST : live.version + 1;
	free(live.tables);
	return r;
}

/* ---- reading ---- */

static int read_file(struct scan *s, struct folder *d, const struct file *file, struct err *e)
{
	struct lsm_file f = { s, file->name, { 0 } };
	int r = scan_open(s, file->name, &f.bytes, scan_salvages(s) ? NULL : e);

	if (r < 0 && scan_salvages(s) && r != -ENOMEM)
		return scan_damaged(s, e, file->name, "%s", strerror(-r));
	if (r == 0)
		r = file->is_log ? lsm_log_read(&f, file->number, &d->version, e)
				 : table_read(&f, d->format, e);
	scan_close(&f.bytes);
	return r;
}

int lsm_read(struct scan *s, struct err *e)
{
	struct folder d = { .version = LSM_ANY_VERSION };
	int r = list_folder(scan_folder(s), &d, e);

	if (r == 0 && !scan_salvages(s))
		r = choose_files(s, &d, e);
	for (size_t i = 0; r == 0 && i < d.n; i++)
		r = read_file(s, &d, &d.files[i], e);
	free(d.files);
	return r;
}
