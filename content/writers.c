#include "content/writers.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"

#define WRITERS_FILE "files/writers"
/* The number of slots in the file. The ID of a writer determines its slot. */
#define PLACES 65536
#define FREE_PLACE_TRIES 16

/* A slot of the file, with little-endian numbers. It never spans two sectors, so it is written
 * atomically. */
struct place {
	uint64_t writer, number;
};

static off_t offset_of(uint64_t writer)
{
	return (off_t)((writer >> 2) % PLACES * sizeof(struct place));
}

/* Opens the file unless it is open. The caller holds writers.lock. */
static int open_file(struct writers *writers, bool creates, struct err *e)
{
	struct path path;
	int r = 0;

	if (writers->fd >= 0)
		return 0;
	if (!writers->data_folder)
		return -EROFS;
	path = path_in(writers->data_folder, WRITERS_FILE);
	if (creates)
		r = path_mkdirs(path_in(writers->data_folder, "files").s, 0700, e);
	if (r == 0)
		r = path_open_own(path.s, O_RDWR | O_CLOEXEC | (creates ? O_CREAT : 0), 0600, e);
	if (r < 0)
		return r;
	writers->fd = r;
	return 0;
}

/* Reads the slot for @writer, which another writer may occupy. An unreadable slot counts as free,
 * and is returned as zeros. The caller holds writers.lock. */
static struct place read_place(struct writers *writers, uint64_t writer)
{
	struct place place;

	if (open_file(writers, false, NULL) < 0 ||
	    path_read_at(writers->fd, &place, sizeof(place), (uint64_t)offset_of(writer)) < 0)
		return (struct place){ 0 };
	return (struct place){ le64toh(place.writer), le64toh(place.number) };
}

/* Returns the last number of @writer, or 0 if the file does not have that writer. */
static uint64_t last_number(void *arg, uint64_t writer)
{
	struct writers *writers = arg;
	struct place place;

	pthread_mutex_lock(&writers->lock);
	place = read_place(writers, writer);
	pthread_mutex_unlock(&writers->lock);
	return place.writer == writer ? place.number : 0;
}

/* Returns a random ID for a new writer, preferably one whose slot is free. */
static uint64_t random_writer(void *arg)
{
	struct writers *writers = arg;
	uint64_t bits = 0;

	pthread_mutex_lock(&writers->lock);
	for (int i = 0; i < FREE_PLACE_TRIES; i++) {
		const int64_t seed[] = { clock_now_ns(), (int64_t)bits };

		if (getrandom(&bits, sizeof(bits), 0) != sizeof(bits))
			bits = hash_short(seed, sizeof(seed));
		if (read_place(writers, bits).number == 0)
			break;
	}
	pthread_mutex_unlock(&writers->lock);
	return bits;
}

void writers_init(struct writers *writers, const char *data_folder, const char *host)
{
	*writers =
	    (struct writers){ .own = { last_number, random_writer, writers, host ? host : "" },
			      .data_folder = data_folder,
			      .fd = -1 };
	pthread_mutex_init(&writers->lock, NULL);
}

void writers_deinit(struct writers *writers)
{
	if (writers->fd >= 0)
		close(writers->fd);
	pthread_mutex_destroy(&writers->lock);
}

/* The folder is not synced after the file is created. A crash can then lose only the whole file,
 * which is safe. */
int writers_record(struct writers *writers, struct stamp stamp, uint64_t last, struct err *e)
{
	const struct place new = { htole64(stamp.writer), htole64(stamp.number) };
	struct place old;
	int r;

	pthread_mutex_lock(&writers->lock);
	r = open_file(writers, true, e);
	old = read_place(writers, stamp.writer);
	errno = ENOSPC; /* A short write does not set errno. */
	if (r == 0 && (old.writer == stamp.writer ? old.number : 0) != last)
		r = -EBUSY;
	else if (r == 0 &&
		 pwrite(writers->fd, &new, sizeof(new), offset_of(stamp.writer)) != sizeof(new))
		r = -errno;
	pthread_mutex_unlock(&writers->lock);
	if (r == 0 && fdatasync(writers->fd) < 0)
		r = -errno;
	if (r == -EBUSY)
		return err_set(e, r, "another version of this folder was made at the same time");
	return r < 0
		   ? err_sys(e, r, "cannot write " WRITERS_FILE " in the data folder of this peer")
		   : 0;
}
