#include "consensus/raft/storage/disk_internal.h"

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

uint64_t disk_check(const void *data, size_t n)
{
	uint64_t h[2];

	hash_blake2b(h, sizeof(h), data, n);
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

static uint64_t check_of(const struct disk_state *state)
{
	return disk_check(&state->term, sizeof(*state) - offsetof(struct disk_state, term));
}

/* Reads the state file. Returns -ENOENT, without setting @e, if the file does not exist. */
static int state_load(const char *folder, struct disk_state *ret, struct err *e)
{
	const struct path path = path_in(folder, STATE_FILE);
	struct buf content = BUF_INIT(0);
	struct disk_state state;
	int r;

	if (access(path.s, F_OK) < 0 && errno == ENOENT)
		return -ENOENT;
	r = path_read(path.s, sizeof(state), &content, e);
	if (r == -EFBIG || (r == 0 && content.len != sizeof(state)))
		r = err_set(e, -EBADMSG, "%s is damaged: wrong length", path.s);
	if (r == 0)
		memcpy(&state, content.data, sizeof(state));
	buf_deinit(&content);
	if (r < 0)
		return r;
	if (memcmp(state.magic, STATE_MAGIC, sizeof(state.magic)) != 0 ||
	    state.check != check_of(&state) || state.first == 0 || state.from == 0 ||
	    state.from > state.to + 1)
		return err_set(e, -EBADMSG, "%s is damaged", path.s);
	*ret = state;
	return 0;
}

static int write_new(const char *path, const struct disk_state *state)
{
	int fd = path_open_new(path, O_WRONLY, 0600), r;

	if (fd < 0)
		return fd;
	r = path_write_all(fd, state, sizeof(*state));
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	close(fd);
	return r;
}

int state_save(struct disk *disk, const struct disk_state *state)
{
	const struct path new = path_in(disk->folder, STATE_NEW);
	struct disk_state now = *state;
	int r;

	now.check = check_of(&now);
	r = write_new(new.s, &now);
	if (r < 0)
		return r;
	if (rename(new.s, path_in(disk->folder, STATE_FILE).s) < 0)
		return -errno;
	/* After a crash from here on, either state may be on disk. */
	r = path_fsync_dir(disk->folder);
	if (r < 0) {
		disk->broken = true;
		return r;
	}
	disk->state = now;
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

/* Returns 1 for a file of the log or a snapshot that the state does not name. */
static int is_leftover(void *arg, int folder, const char *name)
{
	const struct disk_state *state = arg;
	uint64_t number;

	if (is_file(name, DISK_LOG, &number))
		return number < state->from || number > state->to;
	return is_file(name, DISK_SNAPSHOT, &number) && number != state->snapshot;
}

static int drop_leftover(void *state, int folder, const char *name)
{
	if (is_leftover(state, folder, name))
		unlinkat(folder, name, 0);
	return 0;
}

/* Calls @fn with the state for each file in the folder, and returns the result of path_list. */
static int each_file(struct disk *disk, path_entry_fn fn, struct err *e)
{
	const int r = path_list(disk->folder, fn, &disk->state);

	return r < 0 ? err_sys(e, r, "reading the folder %s", disk->folder) : r;
}

/* ---- open and close ---- */

static int create_state(struct disk *disk, struct err *e)
{
	struct disk_state state = { .first = 1, .from = 1 };
	int r;

	memcpy(state.magic, STATE_MAGIC, sizeof(state.magic));
	disk->state = state;
	r = each_file(disk, is_leftover, e);
	if (r > 0)
		r = err_set(e, -EBADMSG, "%s has log files, but the file \"state\" is missing",
			    disk->folder);
	if (r < 0)
		return r;
	r = path_fsync_parent(disk->folder);
	if (r == 0)
		r = state_save(disk, &state);
	return r < 0 ? err_sys(e, r, "writing the file state in %s", disk->folder) : 0;
}

/* A killed process may have left data that were written but not synced; they are part of the log
 * from now on. */
static int make_durable(struct disk *disk, struct err *e)
{
	int r = 0;

	if (disk->dirty)
		r = log_truncate_tail(disk);
	else if (disk->tail.fd >= 0 && fdatasync(disk->tail.fd) < 0)
		r = -errno;
	if (r < 0)
		path_redirty(disk->tail.fd, 0);
	else
		r = path_fsync_dir(disk->folder);
	return r < 0 ? err_sys(e, r, "syncing the log in %s", disk->folder) : 0;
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
	return each_file(disk, drop_leftover, e);
}

int disk_open(const char *folder, struct disk **ret, struct err *e)
{
	struct disk *disk = calloc(1, sizeof(*disk));
	int r;

	if (!disk)
		return err_sys(e, -ENOMEM, "opening %s", folder);
	pthread_mutex_init(&disk->lock, NULL);
	disk->tail.fd = -1;
	disk->full = DISK_SEGMENT_BYTES;
	disk->sealed = true;
	disk->folder = strdup(folder);
	r = disk->folder ? load_disk(disk, e) : err_sys(e, -ENOMEM, "opening %s", folder);
	if (r < 0) {
		disk->broken = true; /* disk_close must not write */
		disk_close(disk);
		return r;
	}
	*ret = disk;
	return 0;
}

void disk_close(struct disk *disk)
{
	if (!disk)
		return;
	log_close(disk);
	free(disk->snapshot);
	free(disk->written);
	pthread_mutex_destroy(&disk->lock);
	free(disk->folder);
	free(disk);
}

/* ---- term and vote ---- */

uint64_t disk_term(const struct disk *disk)
{
	return disk->state.term;
}

uint64_t disk_vote(const struct disk *disk)
{
	return disk->state.vote;
}

int disk_set_vote(struct disk *disk, uint64_t term, uint64_t vote)
{
	struct disk_state state = disk->state;

	if (disk->broken)
		return -EIO;
	state.term = term;
	state.vote = vote;
	return state_save(disk, &state);
}
