#include "gostore/scan.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/array.h"
#include "util/path.h"

#define LOG_AREA "gostore"
#include "util/log.h"

#define FLAG_BITS 3
/* The most entries with the query's prefix, counting all versions of each key. */
#define ENTRIES_MAX (1u << (32 - FLAG_BITS))
#define WARNINGS_MAX 20

/* An entry of the first pass. */
struct occurrence {
	uint32_t key[3]; /* the hash of the key */
	uint32_t place;  /* number of the entry, then its flags */
	uint64_t version;
};

struct scan {
	const struct scan_query *query;
	bool second; /* this is the second pass */
	struct occurrence *occurrences;
	size_t n_occurrences;
	uint8_t *live;    /* a bit for each entry */
	uint32_t entries; /* the number of entries so far in this pass */
	uint32_t n_live;  /* the number of bits in @live: the entries of the first pass */
	struct span key;  /* the key of the entry whose value is expected */
	uint64_t lost;    /* live keys without a readable value */
	bool is_lost;     /* the last entry was counted in @lost */
	uint64_t damages;
	/* The size on disk of the files read so far in this pass, and in a whole pass. */
	uint64_t bytes, total;
};

const char *scan_folder(const struct scan *scan)
{
	return scan->query->folder;
}

void *scan_arg(const struct scan *scan)
{
	return scan->query->arg;
}

bool scan_salvages(const struct scan *scan)
{
	return scan->query->salvage;
}

/* ---- files ---- */

static void count_bytes(struct scan *scan, uint64_t n)
{
	scan->bytes += n;
	if (scan->query->progress)
		scan->query->progress(scan->query->progress_arg,
				      scan->second && scan->total > 0
					  ? (unsigned)(scan->bytes * 100 / scan->total)
					  : 0);
}

int scan_open(struct scan *scan, const char *name, struct span *ret, struct err *e)
{
	int fd = open(path_in(scan->query->folder, name).s, O_RDONLY | O_CLOEXEC), r = 0;
	struct stat st;
	void *map = NULL;

	if (fd < 0 || fstat(fd, &st) < 0) {
		r = -errno;
		goto out;
	}
	if (!S_ISREG(st.st_mode)) {
		r = -EINVAL;
		goto out;
	}
	if (st.st_size > 0)
		map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (map == MAP_FAILED) {
		r = -errno;
		goto out;
	}
	*ret = (struct span){ map, (size_t)st.st_size };
	count_bytes(scan, (uint64_t)st.st_blocks * 512);
out:
	if (fd >= 0)
		close(fd);
	if (r < 0)
		err_sys(e, r, "%s/%s", scan->query->folder, name);
	return r;
}

void scan_close(struct span *file)
{
	union {
		const uint8_t *data;
		void *map;
	} u = { file->p };

	if (file->n > 0)
		munmap(u.map, file->n);
	*file = (struct span){ 0 };
}

int scan_damaged(struct scan *scan, struct err *e, const char *file, const char *fmt, ...)
{
	char why[256];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	if (!scan->query->salvage)
		return err_set(e, -EBADMSG, "%s/%s is damaged: %s", scan->query->folder, file, why);
	if (!scan->second && ++scan->damages <= WARNINGS_MAX)
		log_warn("%s/%s is damaged: %s", scan->query->folder, file, why);
	return 0;
}

struct listing {
	path_entry_fn fn;
	void *arg;
	int status; /* the last result of @fn */
};

static int pass_entry(void *arg, int folder, const char *name)
{
	struct listing *listing = arg;

	listing->status = listing->fn(listing->arg, folder, name);
	return listing->status;
}

int scan_list(struct scan *scan, const char *name, path_entry_fn fn, void *arg, struct err *e)
{
	const struct path path = path_in(scan->query->folder, name);
	struct listing listing = { .fn = fn, .arg = arg };
	const int r = path_list(path.s, pass_entry, &listing);

	if (r == 0 || listing.status < 0)
		return r;
	if (path_error_is_failure(r) && r != -ENOMEM && r != -EMFILE)
		return scan_damaged(scan, e, name, "the folder cannot be listed: %s", strerror(-r));
	return err_sys(e, r, "%s", strcmp(name, ".") == 0 ? scan->query->folder : path.s);
}

/* ---- entries ---- */

static int remember(struct scan *scan, struct span key, uint64_t version, unsigned flags)
{
	struct occurrence *occurrence;
	uint8_t hash[16];

	if (array_room(scan->occurrences, scan->n_occurrences) < 0)
		return -ENOMEM;
	occurrence = &scan->occurrences[scan->n_occurrences++];
	occurrence->version = version;
	occurrence->place = scan->entries << FLAG_BITS | flags;
	hash_blake2b(hash, sizeof(hash), key.p, key.n);
	memcpy(occurrence->key, hash, sizeof(occurrence->key));
	return 0;
}

bool scan_wants(const struct scan *scan, struct span key)
{
	size_t n = strlen(scan->query->suffix);

	return bytes_begin_with(key, scan->query->prefix) && key.n >= n &&
	       memcmp(key.p + key.n - n, scan->query->suffix, n) == 0;
}

int scan_entry(struct scan *scan, struct span key, uint64_t version, unsigned flags)
{
	uint32_t i = scan->entries;
	bool live;

	scan->is_lost = false;
	if (!scan_wants(scan, key))
		return 0;
	if (scan->query->key_fn)
		return scan->query->key_fn(scan->query->arg, key);
	if (i == ENTRIES_MAX)
		return -EFBIG;
	if (!scan->second) {
		int r = remember(scan, key, version, flags);

		scan->entries += r == 0;
		return r;
	}
	scan->entries++;
	scan->key = key;
	/* If the store has grown, run_both_passes reports that after this pass. */
	live = i < scan->n_live && scan->live[i / 8] >> i % 8 & 1;
	scan->is_lost = live && flags & SCAN_UNREADABLE;
	return live && !scan->is_lost;
}

bool scan_is_lost(const struct scan *scan)
{
	return scan->is_lost;
}

int scan_value(struct scan *scan, struct span value)
{
	if (scan->lost > 0 && !scan->query->salvage)
		return 0; /* this pass only finds the file to name in the error */
	return scan->query->fn(scan->query->arg, scan->key, value);
}

/* ---- choosing the live entries ---- */

/* Orders occurrences by key, with the newest version first. */
static int compare_occurrences(const void *a, const void *b)
{
	const struct occurrence *x = a, *y = b;
	int r = memcmp(x->key, y->key, sizeof(x->key));

	if (r == 0)
		r = (x->version < y->version) - (x->version > y->version);
	return r ? r : (x->place < y->place) - (x->place > y->place);
}

static void set_live(struct scan *scan, const struct occurrence *occurrence)
{
	uint32_t i = occurrence->place >> FLAG_BITS;

	scan->live[i / 8] |= (uint8_t)(1 << i % 8);
}

/* Chooses the newest readable version in salvage mode, unless the key was removed later. */
static bool choose_any(struct scan *scan, const struct occurrence *occurrence,
		       const struct occurrence *end)
{
	for (; occurrence < end; occurrence++) {
		unsigned flags = occurrence->place & (SCAN_DELETED | SCAN_COPY | SCAN_UNREADABLE);

		if (flags == SCAN_DELETED && !scan->query->constant)
			return false;
		if (!(flags & (SCAN_DELETED | SCAN_UNREADABLE))) {
			set_live(scan, occurrence);
			return true;
		}
	}
	return false;
}

/* Chooses a readable occurrence of the key's newest version. */
static void choose(struct scan *scan, const struct occurrence *occurrence,
		   const struct occurrence *end)
{
	const struct occurrence *newest = occurrence, *lost = NULL;

	if (scan->query->salvage && scan->query->constant && choose_any(scan, occurrence, end))
		return;
	while (newest < end && newest->place & SCAN_COPY)
		newest++;
	if (newest == end || newest->place & SCAN_DELETED)
		return;
	while (occurrence->version != newest->version)
		occurrence++; /* advances to the first occurrence, which may be a copy */
	for (; occurrence < end && occurrence->version == newest->version; occurrence++) {
		if (!(occurrence->place & (SCAN_UNREADABLE | SCAN_DELETED))) {
			set_live(scan, occurrence);
			return;
		}
		if (!lost && occurrence->place & SCAN_UNREADABLE)
			lost = occurrence;
	}
	set_live(scan, lost ? lost : newest);
	scan->lost++;
	if (scan->query->salvage)
		choose_any(scan, occurrence, end);
}

static int choose_live(struct scan *scan)
{
	scan->live = calloc(1, scan->entries / 8 + 1);
	if (!scan->live)
		return -ENOMEM;
	scan->n_live = scan->entries;
	if (scan->n_occurrences > 0)
		qsort(scan->occurrences, scan->n_occurrences, sizeof(*scan->occurrences),
		      compare_occurrences);
	for (size_t from = 0, to = 1; from < scan->n_occurrences; from = to++) {
		while (to < scan->n_occurrences &&
		       memcmp(scan->occurrences[from].key, scan->occurrences[to].key,
			      sizeof(scan->occurrences->key)) == 0)
			to++;
		choose(scan, scan->occurrences + from, scan->occurrences + to);
	}
	free(scan->occurrences);
	scan->occurrences = NULL;
	return 0;
}

static int report_lost(struct scan *scan, struct err *e)
{
	if (!scan->query->salvage)
		return err_set(e, -EBADMSG, "%s is damaged: number of missing values: %llu",
			       scan->query->folder, (unsigned long long)scan->lost);
	log_warn("%s: number of missing values: %llu", scan->query->folder,
		 (unsigned long long)scan->lost);
	/* If damage has been reported, this loss is its consequence and is not counted. */
	if (scan->damages == 0)
		scan->damages = 1;
	return 0;
}

static int run_both_passes(struct scan *scan, scan_reader read, struct err *e)
{
	int r = read(scan, e);

	if (r != 0)
		return r;
	r = choose_live(scan);
	if (r < 0)
		return r;

	scan->second = true;
	scan->total = scan->bytes;
	scan->bytes = 0;
	scan->entries = 0;
	r = read(scan, e);
	if (r != 0)
		return r;
	if (scan->entries != scan->n_live)
		return err_set(e, -EBUSY, "%s has changed while it was read", scan->query->folder);
	return scan->lost > 0 ? report_lost(scan, e) : 0;
}

int scan_run(const struct scan_query *query, scan_reader read, uint64_t *ret_damages, struct err *e)
{
	struct scan scan = { .query = query };
	int r = run_both_passes(&scan, read, e);

	free(scan.occurrences);
	free(scan.live);
	if (r < 0 && (!e || e->code == 0))
		return err_sys(e, r, "reading %s", query->folder);
	*ret_damages += scan.damages;
	return r;
}

int scan_once(const struct scan_query *query, scan_reader read, struct err *e)
{
	struct scan scan = { .query = query, .second = true }; /* scan_run reports damage */
	int r = read(&scan, e);

	return r < 0 && (!e || e->code == 0) ? err_sys(e, r, "reading %s", query->folder) : r;
}
