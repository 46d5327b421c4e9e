#include "consensus/raft/storage/disk_internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/path.h"

/* ---- shared functions ---- */

uint64_t disk_check(const void *p, size_t n)
{
	uint64_t h[2];

	hash_blake2b(h, sizeof(h), p, n);
	return h[0];
}

struct path disk_path(const char *folder, const char *kind, uint64_t number)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), "%s/%s-%016" PRIx64, folder, kind, number);
	return p;
}

/* ---- the file `state` ---- */

#define STATE_MAGIC "pinrafs1"
#define STATE_FILE "state"
#define STATE_NEW "state.new"

static uint64_t check_of(const struct disk_state *s)
{
	return disk_check(&s->term, sizeof(*s) - offsetof(struct disk_state, term));
}

/* -ENOENT: there is no state file, and @e is not set. */
static int state_load(const char *folder, struct disk_state *ret, struct err *e)
{
	const struct path path = path_in(folder, STATE_FILE);
	struct buf b = BUF_INIT(0);
	struct disk_state s;
	int r;

	if (access(path.s, F_OK) < 0 && errno == ENOENT)
		return -ENOENT;
	r = path_read(path.s, sizeof(s), &b, e);
	if (r == -EFBIG || (r == 0 && b.len != sizeof(s)))
		r = err_set(e, -EBADMSG, "%s is damaged: wrong length", path.s);
	if (r == 0)
		memcpy(&s, b.data, sizeof(s));
	buf_deinit(&b);
	if (r < 0)
		return r;
	if (memcmp(s.magic, STATE_MAGIC, sizeof(s.magic)) != 0 || s.check != check_of(&s) ||
	    s.first == 0 || s.from == 0 || s.from > s.to + 1)
		return err_set(e, -EBADMSG, "%s is damaged", path.s);
	*ret = s;
	return 0;
}

static int write_new(const char *path, const struct disk_state *s)
{
	int fd = path_open_new(path, O_WRONLY, 0600), r;

	if (fd < 0)
		return fd;
	r = path_write_all(fd, s, sizeof(*s));
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	close(fd);
	return r;
}

int state_save(struct disk *d, const struct disk_state *s)
{
	const struct path new = path_in(d->folder, STATE_NEW);
	struct disk_state now = *s;
	int r;

	now.check = check_of(&now);
	r = write_new(new.s, &now);
	if (r < 0)
		return r;
	if (rename(new.s, path_in(d->folder, STATE_FILE).s) < 0)
		return -errno;
	/* After a crash from here on, either state may be on disk. */
	r = path_fsync_dir(d->folder);
	if (r < 0) {
		d->broken = true;
		return r;
	}
	d->state = now;
	return 0;
}

/* ---- unused files ---- */

/* Parses a file name of the form "@kind-number". */
static bool is_file(const char *name, const char *kind, uint64_t *ret)
{
	const size_t n = strlen(kind);
	char *end;

	if (strncmp(name, kind, n) != 0 || name[n] != '-' || strlen(name) != n + 17)
		return false;
	*ret = strtoull(name + n + 1, &end, 16);
	return *end == '\0';
}

/* Counts files that the state does not name; with @drop, deletes them. */
static int count_leftovers(const struct disk *d, bool drop, struct err *e)
{
	const struct disk_state *s = &d->state;
	DIR *dir = opendir(d->folder);
	struct dirent *f;
	uint64_t number;
	int n = 0;

	if (!dir)
		return err_sys(e, -errno, "reading the folder %s", d->folder);
	while ((f = readdir(dir))) {
		if (is_file(f->d_name, DISK_LOG, &number)
			? number >= s->from && number <= s->to
			: !is_file(f->d_name, DISK_SNAPSHOT, &number) || number == s->snapshot)
			continue;
		n++;
		if (drop)
			unlinkat(dirfd(dir), f->d_name, 0);
	}
	closedir(dir);
	return n;
}

/* ---- open and close ---- */

static int create_state(struct disk *d, struct err *e)
{
	struct disk_state state = { .first = 1, .from = 1 };
	int r;

	memcpy(state.magic, STATE_MAGIC, sizeof(state.magic));
	d->state = state;
	r = count_leftovers(d, false, e);
	if (r > 0)
		r = err_set(e, -EBADMSG, "%s has log files, but the file \"state\" is missing",
			    d->folder);
	if (r < 0)
		return r;
	r = path_fsync_parent(d->folder);
	if (r == 0)
		r = state_save(d, &state);
	return r < 0 ? err_sys(e, r, "writing the file state in %s", d->folder) : 0;
}

/* A killed process may have left data that were written but not synced; they are part of the log
 * from now on. */
static int make_durable(struct disk *d, struct err *e)
{
	int r = 0;

	if (d->dirty)
		r = log_truncate_tail(d);
	else if (d->tail.fd >= 0 && fdatasync(d->tail.fd) < 0)
		r = -errno;
	if (r == 0)
		r = path_fsync_dir(d->folder);
	return r < 0 ? err_sys(e, r, "syncing the log in %s", d->folder) : 0;
}

static int load_disk(struct disk *disk, struct err *e)
{
	int r = hash_init();

	if (r < 0)
		return err_sys(e, r, "libsodium");
	r = path_mkdirs(disk->folder, 0700, e);
	if (r < 0)
		return r;
	r = state_load(disk->folder, &disk->state, e);
	if (r == -ENOENT)
		r = create_state(disk, e);
	if (r < 0)
		return r;
	r = snapshot_load(disk, e);
	if (r < 0)
		return r;
	r = log_load(disk, e);
	if (r < 0)
		return r;
	r = make_durable(disk, e);
	if (r < 0)
		return r;
	r = count_leftovers(disk, true, e);
	return r < 0 ? r : 0;
}

int disk_open(const char *folder, struct disk **ret, struct err *e)
{
	struct disk *d = calloc(1, sizeof(*d));
	int r;

	if (!d)
		return err_sys(e, -ENOMEM, "opening %s", folder);
	pthread_mutex_init(&d->lock, NULL);
	d->tail.fd = -1;
	d->full = DISK_SEGMENT_BYTES;
	d->sealed = true;
	d->folder = strdup(folder);
	r = d->folder ? load_disk(d, e) : err_sys(e, -ENOMEM, "opening %s", folder);
	if (r < 0) {
		d->broken = true; /* disk_close must not write */
		disk_close(d);
		return r;
	}
	*ret = d;
	return 0;
}

void disk_close(struct disk *d)
{
	if (!d)
		return;
	log_close(d);
	free(d->snapshot);
	free(d->written);
	pthread_mutex_destroy(&d->lock);
	free(d->folder);
	free(d);
}

/* ---- term and vote ---- */

uint64_t disk_term(const struct disk *d)
{
	return d->state.term;
}

uint64_t disk_vote(const struct disk *d)
{
	return d->state.vote;
}

int disk_set_vote(struct disk *d, uint64_t term, uint64_t vote)
{
	struct disk_state state = d->state;

	if (d->broken)
		return -EIO;
	state.term = term;
	state.vote = vote;
	return state_save(d, &state);
}
