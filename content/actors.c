#include "content/actors.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "content/overlay/stamping.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "files"
#include "util/log.h"

#define ACTORS_FILE "files/writers"
#define FREE_SLOT_TRIES 16

/* A slot of the file, with little-endian numbers. It never spans two sectors, so it is written
 * atomically. */
struct stored_slot {
	uint64_t actor, number;
};

static size_t slot_of(uint64_t actor)
{
	return (actor >> 2) % ACTORS_SLOTS;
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

/* ---- the actors of the session ---- */

/* Returns the last number of @actor, or 0 if that actor has not begun in the session. */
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
		/* Copies of a snapshot can get the same random bytes, but hardly the same time. */
		uint64_t seed[] = { (uint64_t)clock_now_ns(), bits };

		if (getrandom(&seed[1], sizeof(seed[1]), 0) != sizeof(seed[1]))
			seed[1] = bits;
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
		actors->begun = calloc(ACTORS_SLOTS, sizeof(*actors->begun));
	if (actors->begun)
		actors->begun[slot_of(stamp.actor)] = stamp;
	else
		r = -ENOMEM;
	pthread_mutex_unlock(&actors->lock);
	return r;
}

/* Ends all actors unless @session is theirs. Returns whether it has. */
static bool enter_session(struct actors *actors, uint64_t session)
{
	if (session == actors->session && session != 0)
		return false;
	actors->session = session;
	pthread_mutex_lock(&actors->lock);
	free(actors->begun);
	actors->begun = NULL;
	pthread_mutex_unlock(&actors->lock);
	return true;
}

static int choose(struct actors *actors, const struct version_vector *bases, size_t n,
		  int64_t now_s, struct stamp *ret)
{
	if (n > 1)
		return merge_next_stamp(bases, n, now_s, &actors->own, ret);
	return version_vector_next_stamp(bases, ACTOR_EDIT, now_s, &actors->own, ret);
}

static int take(struct actors *actors, const struct version_vector *bases, size_t n, int64_t now_s,
		struct stamp *ret)
{
	int r = choose(actors, bases, n, now_s, ret);
	bool continues;

	if (r < 0)
		return r;
	continues = last_number(actors, ret->actor) > 0;
	if (enter_session(actors, actors->find_session(actors->arg, continues)))
		r = choose(actors, bases, n, now_s, ret);
	return r < 0 ? r : remember(actors, *ret);
}

int actors_take(struct actors *actors, const struct version_vector *bases, size_t n, int64_t now_s,
		struct stamp *ret)
{
	int r;

	pthread_mutex_lock(&actors->take_lock);
	r = take(actors, bases, n, now_s, ret);
	pthread_mutex_unlock(&actors->take_lock);
	return r;
}

void actors_give_back(struct actors *actors, const struct version_vector *base, struct stamp stamp)
{
	const struct seen_actor *before = version_vector_find(base, stamp.actor);

	pthread_mutex_lock(&actors->lock);
	if (actors->begun && stamp_equal(actors->begun[slot_of(stamp.actor)], stamp))
		actors->begun[slot_of(stamp.actor)] = before ? before->last : (struct stamp){ 0 };
	pthread_mutex_unlock(&actors->lock);
}

int actors_record(struct actors *actors, struct stamp stamp, struct err *e)
{
	int r;

	assert(actor_kind(stamp.actor) == ACTOR_EDIT);
	pthread_mutex_lock(&actors->record_lock);
	r = write_slot(actors, stamp);
	pthread_mutex_unlock(&actors->record_lock);
	if (r < 0)
		return err_sys(e, r,
			       "cannot write " ACTORS_FILE " in the data folder of this peer");
	return 0;
}

void actors_init(struct actors *actors, const char *data_folder, const char *host,
		 actors_session_fn find_session, void *arg)
{
	*actors = (struct actors){ .own = { last_number, random_actor, actors, host ? host : "" },
				   .find_session = find_session,
				   .arg = arg,
				   .data_folder = data_folder,
				   .fd = -1 };
	pthread_mutex_init(&actors->take_lock, NULL);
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
	pthread_mutex_destroy(&actors->take_lock);
}
