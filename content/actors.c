#include "content/actors.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "files"
#include "util/log.h"

#define ACTORS_FILE "files/writers"
/* The number of slots in each table. The ID of an actor determines its slot. */
#define SLOTS 65536
#define FREE_SLOT_TRIES 16

/* A slot of the file, with little-endian numbers. It never spans two sectors, so it is written
 * atomically. */
struct stored_slot {
	uint64_t actor, number;
};

static size_t slot_of(uint64_t actor)
{
	return (actor >> 2) % SLOTS;
}

/* ---- the file ---- */

static off_t offset_of(uint64_t actor)
{
	return (off_t)(slot_of(actor) * sizeof(struct stored_slot));
}

/* Opens the file unless it is open. The caller holds actors.lock. */
static int open_file(struct actors *actors, bool creates)
{
	struct path path;
	int r = 0;

	if (actors->fd >= 0)
		return 0;
	if (!actors->data_folder)
		return creates ? -EROFS : -ENOENT;
	path = path_in(actors->data_folder, ACTORS_FILE);
	if (creates)
		r = path_mkdirs(path_in(actors->data_folder, "files").s, 0700, NULL);
	if (r == 0)
		r = path_open_own(path.s, O_RDWR | O_CLOEXEC | (creates ? O_CREAT : 0), 0600, NULL);
	if (r < 0)
		return r;
	actors->fd = r;
	return 0;
}

/* Reads the slot for @actor, which another actor may occupy. A slot beyond the end of the file,
 * or of a missing file, is free and has zeros. The caller holds actors.lock. */
static int read_slot(struct actors *actors, uint64_t actor, struct stamp *ret)
{
	struct stored_slot slot = { 0 };
	int r = open_file(actors, false), fd = actors->fd;

	if (r == -EROFS) /* The kernel makes a disk read-only after errors. */
		r = fd = path_open_own(path_in(actors->data_folder, ACTORS_FILE).s,
				       O_RDONLY | O_CLOEXEC, 0, NULL);
	if (r >= 0 && pread(fd, &slot, sizeof(slot), offset_of(actor)) < 0)
		r = -errno;
	if (fd >= 0 && fd != actors->fd)
		close(fd);
	if (r < 0 && r != -ENOENT)
		return r;
	*ret = (struct stamp){ .number = le64toh(slot.number), .actor = le64toh(slot.actor) };
	return 0;
}

/* The folder is not synced after the file is created. A crash can then lose only the whole file,
 * which is safe. */
static int write_slot(struct actors *actors, struct stamp stamp)
{
	const struct stored_slot slot = { htole64(stamp.actor), htole64(stamp.number) };
	ssize_t written;
	int r;

	pthread_mutex_lock(&actors->lock);
	r = open_file(actors, true);
	pthread_mutex_unlock(&actors->lock);
	if (r < 0)
		return r;
	written = pwrite(actors->fd, &slot, sizeof(slot), offset_of(stamp.actor));
	if (written != sizeof(slot))
		return written < 0 ? -errno : -ENOSPC;
	return fdatasync(actors->fd) < 0 ? -errno : 0;
}

/* Sets @ret to the last number that the file has for @actor, or to 0. */
static int recorded_number(void *arg, uint64_t actor, uint64_t *ret)
{
	struct stamp slot = { 0 };
	const int r = read_slot(arg, actor, &slot);

	if (r == 0)
		*ret = slot.actor == actor ? slot.number : 0;
	return r;
}

int actors_last_edit(struct actors *actors, const struct version_vector *vector, uint64_t *ret)
{
	int r;

	pthread_mutex_lock(&actors->lock);
	r = version_vector_last_own_edit(vector, recorded_number, actors, ret);
	if (r < 0 && !actors->is_read_error_logged)
		log_warn(
		    "cannot choose which version of files/%s to show, because %s/" ACTORS_FILE
		    " cannot be read: %s. Check the disk, or remove that file and restart pinfs",
		    vector->name, actors->data_folder, strerror(-r));
	actors->is_read_error_logged |= r < 0;
	pthread_mutex_unlock(&actors->lock);
	return r;
}

/* ---- the actors of this process ---- */

/* Returns the last number of @actor, or 0 if this process has not begun that actor. */
static uint64_t last_number(void *arg, uint64_t actor)
{
	struct actors *actors = arg;
	struct stamp last = { 0 };

	pthread_mutex_lock(&actors->lock);
	if (actors->begun)
		last = actors->begun[slot_of(actor)];
	pthread_mutex_unlock(&actors->lock);
	return last.actor == actor ? last.number : 0;
}

static bool is_known_to_be_free(struct actors *actors, uint64_t actor)
{
	struct stamp slot = { 0 };

	if (actors->begun && actors->begun[slot_of(actor)].number > 0)
		return false;
	return read_slot(actors, actor, &slot) == 0 && slot.number == 0;
}

/* Returns a random ID for a new actor, preferably one whose slot is free. */
static uint64_t random_actor(void *arg)
{
	struct actors *actors = arg;
	uint64_t bits = 0;

	pthread_mutex_lock(&actors->lock);
	for (int i = 0; i < FREE_SLOT_TRIES; i++) {
		const int64_t seed[] = { clock_now_ns(), (int64_t)bits };

		if (getrandom(&bits, sizeof(bits), 0) != sizeof(bits))
			bits = hash_short(seed, sizeof(seed));
		if (is_known_to_be_free(actors, bits))
			break;
	}
	pthread_mutex_unlock(&actors->lock);
	return bits;
}

static int remember(struct actors *actors, struct stamp stamp)
{
	int r = 0;

	pthread_mutex_lock(&actors->lock);
	if (!actors->begun)
		actors->begun = calloc(SLOTS, sizeof(*actors->begun));
	if (actors->begun)
		actors->begun[slot_of(stamp.actor)] = stamp;
	else
		r = -ENOMEM;
	pthread_mutex_unlock(&actors->lock);
	return r;
}

/* After a failure, the actor keeps its number, because the caller then publishes no version. */
static int record(struct actors *actors, struct stamp stamp, uint64_t last, struct err *e)
{
	int r;

	if (last_number(actors, stamp.actor) != last)
		return err_set(e, -EBUSY,
			       "another version of this folder was made at the same time");
	r = actor_kind(stamp.actor) == ACTOR_EDIT ? write_slot(actors, stamp) : 0;
	if (r < 0)
		return err_sys(e, r,
			       "cannot write " ACTORS_FILE " in the data folder of this peer");
	r = remember(actors, stamp);
	return r < 0 ? err_sys(e, r, "cannot record the stamp of a version") : 0;
}

int actors_record(struct actors *actors, struct stamp stamp, uint64_t last, struct err *e)
{
	int r;

	assert(actor_kind(stamp.actor) != ACTOR_ORIGIN);
	pthread_mutex_lock(&actors->record_lock);
	r = record(actors, stamp, last, e);
	pthread_mutex_unlock(&actors->record_lock);
	return r;
}

void actors_init(struct actors *actors, const char *data_folder, const char *host)
{
	*actors = (struct actors){ .own = { last_number, random_actor, actors, host ? host : "" },
				   .data_folder = data_folder,
				   .fd = -1 };
	pthread_mutex_init(&actors->record_lock, NULL);
	pthread_mutex_init(&actors->lock, NULL);
}

void actors_deinit(struct actors *actors)
{
	if (actors->fd >= 0)
		close(actors->fd); /* Each write was synced, or has been reported as failed. */
	free(actors->begun);
	pthread_mutex_destroy(&actors->lock);
	pthread_mutex_destroy(&actors->record_lock);
}
