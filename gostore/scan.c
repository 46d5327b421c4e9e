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
#define ENTRIES_MAX (1u << (32 - FLAG_BITS)) /* below the prefix, of all versions */
#define WARNINGS_MAX 20

/* An entry of the first pass. */
struct mark {
	uint32_t key[3]; /* hash */
	uint32_t place;  /* number of the entry, then its flags */
	uint64_t version;
};

struct scan {
	const struct scan_query *q;
	bool second; /* pass */
	struct mark *marks;
	size_t n_marks;
	uint8_t *live;    /* a bit for each entry */
	uint32_t entries; /* so far, in this pass */
	struct span key;  /* of the entry whose value is expected */
	uint64_t lost;    /* live keys without a readable value */
	bool is_lost;     /* the last entry was one of them */
	uint64_t damages;
	uint64_t bytes, total; /* on disk, of the files read in this pass, and in each */
};

const char *scan_folder(const struct scan *s)
{
	return s->q->folder;
}

void *scan_arg(const struct scan *s)
{
	return s->q->arg;
}

bool scan_salvages(const struct scan *s)
{
	return s->q->salvage;
}

/* ---- files ---- */

static void count_bytes(struct scan *s, uint64_t n)
{
	s->bytes += n;
	if (s->q->progress)
		s->q->progress(s->q->progress_arg, s->second && s->total > 0
						       ? (unsigned)(s->bytes * 100 / s->total)
						       : 0);
}

int scan_open(struct scan *s, const char *name, struct span *ret, struct err *e)
{
	int fd = open(path_in(s->q->folder, name).s, O_RDONLY | O_CLOEXEC), r = 0;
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
	count_bytes(s, (uint64_t)st.st_blocks * 512);
out:
	if (fd >= 0)
		close(fd);
	if (r < 0)
		err_sys(e, r, "%s/%s", s->q->folder, name);
	return r;
}

void scan_close(struct span *file)
{
	union {
		const uint8_t *p;
		void *map;
	} u = { file->p };

	if (file->n > 0)
		munmap(u.map, file->n);
	*file = (struct span){ 0 };
}

int scan_damaged(struct scan *s, struct err *e, const char *file, const char *fmt, ...)
{
	char why[256];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	if (!s->q->salvage)
		return err_set(e, -EBADMSG, "%s/%s is damaged: %s", s->q->folder, file, why);
	if (!s->second && ++s->damages <= WARNINGS_MAX)
		log_warn("%s/%s is damaged: %s", s->q->folder, file, why);
	return 0;
}

/* ---- entries ---- */

static int remember(struct scan *s, struct span key, uint64_t version, unsigned flags)
{
	struct mark *m;
	uint8_t hash[16];

	if (array_room(s->marks, s->n_marks) < 0)
		return -ENOMEM;
	m = &s->marks[s->n_marks++];
	m->version = version;
	m->place = s->entries << FLAG_BITS | flags;
	hash_blake2b(hash, sizeof(hash), key.p, key.n);
	memcpy(m->key, hash, sizeof(m->key));
	return 0;
}

bool scan_wants(const struct scan *s, struct span key)
{
	size_t n = strlen(s->q->suffix);

	return bytes_begin_with(key, s->q->prefix) && key.n >= n &&
	       memcmp(key.p + key.n - n, s->q->suffix, n) == 0;
}

int scan_entry(struct scan *s, struct span key, uint64_t version, unsigned flags)
{
	uint32_t i = s->entries;
	bool live;

	s->is_lost = false;
	if (!scan_wants(s, key))
		return 0;
	if (s->q->key_fn)
		return s->q->key_fn(s->q->arg, key);
	if (i == ENTRIES_MAX)
		return -EFBIG;
	if (!s->second) {
		int r = remember(s, key, version, flags);

		s->entries += r == 0;
		return r;
	}
	s->entries++;
	s->key = key;
	live = s->live[i / 8] >> i % 8 & 1;
	s->is_lost = live && flags & SCAN_UNREADABLE;
	return live && !s->is_lost;
}

bool scan_is_lost(const struct scan *s)
{
	return s->is_lost;
}

int scan_value(struct scan *s, struct span value)
{
	if (s->lost > 0 && !s->q->salvage)
		return 0; /* this pass only finds the file to name in the error */
	return s->q->fn(s->q->arg, s->key, value);
}

/* ---- choosing the live entries ---- */

/* By key, the newest version first. */
static int compare_marks(const void *a, const void *b)
{
	const struct mark *x = a, *y = b;
	int r = memcmp(x->key, y->key, sizeof(x->key));

	if (r == 0)
		r = (x->version < y->version) - (x->version > y->version);
	return r ? r : (x->place < y->place) - (x->place > y->place);
}

static void set_live(struct scan *s, const struct mark *m)
{
	uint32_t i = m->place >> FLAG_BITS;

	s->live[i / 8] |= (uint8_t)(1 << i % 8);
}

/* To salvage: chooses the newest readable version, unless the key was removed later. */
static bool choose_any(struct scan *s, const struct mark *m, const struct mark *end)
{
	for (; m < end; m++) {
		unsigned flags = m->place & (SCAN_DELETED | SCAN_COPY | SCAN_UNREADABLE);

		if (flags == SCAN_DELETED && !s->q->constant)
			return false;
		if (!(flags & (SCAN_DELETED | SCAN_UNREADABLE))) {
			set_live(s, m);
			return true;
		}
	}
	return false;
}

/* Chooses a readable place of the newest version. */
static void choose(struct scan *s, const struct mark *m, const struct mark *end)
{
	const struct mark *newest = m, *lost = NULL;

	if (s->q->salvage && s->q->constant && choose_any(s, m, end))
		return;
	while (newest < end && newest->place & SCAN_COPY)
		newest++;
	if (newest == end || newest->place & SCAN_DELETED)
		return;
	while (m->version != newest->version)
		m++; /* to the first place, which may be a copy */
	for (; m < end && m->version == newest->version; m++) {
		if (!(m->place & (SCAN_UNREADABLE | SCAN_DELETED))) {
			set_live(s, m);
			return;
		}
		if (!lost && m->place & SCAN_UNREADABLE)
			lost = m;
	}
	set_live(s, lost ? lost : newest);
	s->lost++;
	if (s->q->salvage)
		choose_any(s, m, end);
}

static int choose_live(struct scan *s)
{
	s->live = calloc(1, s->entries / 8 + 1);
	if (!s->live)
		return -ENOMEM;
	if (s->n_marks > 0)
		qsort(s->marks, s->n_marks, sizeof(*s->marks), compare_marks);
	for (size_t from = 0, to = 1; from < s->n_marks; from = to++) {
		while (to < s->n_marks &&
		       memcmp(s->marks[from].key, s->marks[to].key, sizeof(s->marks->key)) == 0)
			to++;
		choose(s, s->marks + from, s->marks + to);
	}
	free(s->marks);
	s->marks = NULL;
	return 0;
}

static int report_lost(struct scan *s, struct err *e)
{
	if (!s->q->salvage)
		return err_set(e, -EBADMSG, "%s is damaged: number of missing values: %llu",
			       s->q->folder, (unsigned long long)s->lost);
	log_warn("%s: number of missing values: %llu", s->q->folder, (unsigned long long)s->lost);
	if (s->damages == 0) /* otherwise a consequence of damage that has been reported */
		s->damages = 1;
	return 0;
}

static int run_both_passes(struct scan *scan, scan_reader read, struct err *e)
{
	uint32_t first_entries;
	int r = read(scan, e);

	if (r != 0)
		return r;
	first_entries = scan->entries;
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
	if (scan->entries != first_entries)
		return err_set(e, -EBUSY, "%s has changed while it was read", scan->q->folder);
	return scan->lost > 0 ? report_lost(scan, e) : 0;
}

int scan_run(const struct scan_query *q, scan_reader read, uint64_t *ret_damages, struct err *e)
{
	struct scan s = { .q = q };
	int r = run_both_passes(&s, read, e);

	free(s.marks);
	free(s.live);
	if (r < 0 && (!e || e->code == 0))
		return err_sys(e, r, "reading %s", q->folder);
	*ret_damages += s.damages;
	return r;
}

int scan_once(const struct scan_query *q, scan_reader read, struct err *e)
{
	struct scan s = { .q = q, .second = true }; /* scan_run warns of damages */
	int r = read(&s, e);

	return r < 0 && (!e || e->code == 0) ? err_sys(e, r, "reading %s", q->folder) : r;
}
