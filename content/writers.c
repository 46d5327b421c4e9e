#include "content/writers.h"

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

#define WRITERS_FILE "files/writers"
/* The number of slots in each table. The ID of a writer determines its slot. */
#define SLOTS 65536
#define FREE_SLOT_TRIES 16

/* A slot of the file, with little-endian numbers. It never spans two sectors, so it is written
 * atomically. */
struct stored_slot {
	uint64_t writer, number;
};

static size_t slot_of(uint64_t writer)
{
	return (writer >> 2) % SLOTS;
}

/* ---- the file ---- */

static off_t offset_of(uint64_t writer)
{
	return (off_t)(slot_of(writer) * sizeof(struct stored_slot));
}

/* Opens the file unless it is open. The caller holds writers.lock. */
static int open_file(struct writers *writers, bool creates)
{
	struct path path;
	int r = 0;

	if (writers->fd >= 0)
		return 0;
	if (!writers->data_folder)
		return creates ? -EROFS : -ENOENT;
	path = path_in(writers->data_folder, WRITERS_FILE);
	if (creates)
		r = path_mkdirs(path_in(writers->data_folder, "files").s, 0700, NULL);
	if (r == 0)
		r = path_open_own(path.s, O_RDWR | O_CLOEXEC | (creates ? O_CREAT : 0), 0600, NULL);
	if (r < 0)
		return r;
	writers->fd = r;
	return 0;
}

/* Reads the slot for @writer, which another writer may occupy. A slot beyond the end of the file,
 * or of a missing file, is free and has zeros. The caller holds writers.lock. */
static int read_slot(struct writers *writers, uint64_t writer, struct stamp *ret)
{
	struct stored_slot slot = { 0 };
	int r = open_file(writers, false), fd = writers->fd;

	if (r == -EROFS) /* The kernel makes a disk read-only after errors. */
		r = fd = path_open_own(path_in(writers->data_folder, WRITERS_FILE).s,
				       O_RDONLY | O_CLOEXEC, 0, NULL);
	if (r >= 0 && pread(fd, &slot, sizeof(slot), offset_of(writer)) < 0)
		r = -errno;
	if (fd >= 0 && fd != writers->fd)
		close(fd);
	if (r < 0 && r != -ENOENT)
		return r;
	*ret = (struct stamp){ .number = le64toh(slot.number), .writer = le64toh(slot.writer) };
	return 0;
}

/* The folder is not synced after the file is created. A crash can then lose only the whole file,
 * which is safe. */
static int write_slot(struct writers *writers, struct stamp stamp)
{
	const struct stored_slot slot = { htole64(stamp.writer), htole64(stamp.number) };
	ssize_t written;
	int r;

	pthread_mutex_lock(&writers->lock);
	r = open_file(writers, true);
	pthread_mutex_unlock(&writers->lock);
	if (r < 0)
		return r;
	written = pwrite(writers->fd, &slot, sizeof(slot), offset_of(stamp.writer));
	if (written != sizeof(slot))
		return written < 0 ? -errno : -ENOSPC;
	return fdatasync(writers->fd) < 0 ? -errno : 0;
}

/* Sets @ret to the last number that the file has for @writer, or to 0. */
static int recorded_number(void *arg, uint64_t writer, uint64_t *ret)
{
	struct stamp slot = { 0 };
	const int r = read_slot(arg, writer, &slot);

	if (r == 0)
		*ret = slot.writer == writer ? slot.number : 0;
	return r;
}

int writers_last_edit(struct writers *writers, const struct lineage *lineage, uint64_t *ret)
{
	int r;

	pthread_mutex_lock(&writers->lock);
	r = lineage_last_own_edit(lineage, recorded_number, writers, ret);
	if (r < 0 && !writers->is_read_error_logged)
		log_warn(
		    "cannot choose which version of files/%s to show, because %s/" WRITERS_FILE
		    " cannot be read: %s. Check the disk, or remove that file and restart pinfs",
		    lineage->name, writers->data_folder, strerror(-r));
	writers->is_read_error_logged |= r < 0;
	pthread_mutex_unlock(&writers->lock);
	return r;
}

/* ---- the writers of this process ---- */

/* Returns the last number of @writer, or 0 if this process has not begun that writer. */
static uint64_t last_number(void *arg, uint64_t writer)
{
	struct writers *writers = arg;
	struct stamp last = { 0 };

	pthread_mutex_lock(&writers->lock);
	if (writers->begun)
		last = writers->begun[slot_of(writer)];
	pthread_mutex_unlock(&writers->lock);
	return last.writer == writer ? last.number : 0;
}

static bool is_known_to_be_free(struct writers *writers, uint64_t writer)
{
	struct stamp slot = { 0 };

	if (writers->begun && writers->begun[slot_of(writer)].number > 0)
		return false;
	return read_slot(writers, writer, &slot) == 0 && slot.number == 0;
}

/* Returns a random ID for a new writer, preferably one whose slot is free. */
static uint64_t random_writer(void *arg)
{
	struct writers *writers = arg;
	uint64_t bits = 0;

	pthread_mutex_lock(&writers->lock);
	for (int i = 0; i < FREE_SLOT_TRIES; i++) {
		const int64_t seed[] = { clock_now_ns(), (int64_t)bits };

		if (getrandom(&bits, sizeof(bits), 0) != sizeof(bits))
			bits = hash_short(seed, sizeof(seed));
		if (is_known_to_be_free(writers, bits))
			break;
	}
	pthread_mutex_unlock(&writers->lock);
	return bits;
}

static int remember(struct writers *writers, struct stamp stamp)
{
	int r = 0;

	pthread_mutex_lock(&writers->lock);
	if (!writers->begun)
		writers->begun = calloc(SLOTS, sizeof(*writers->begun));
	if (writers->begun)
		writers->begun[slot_of(stamp.writer)] = stamp;
	else
		r = -ENOMEM;
	pthread_mutex_unlock(&writers->lock);
	return r;
}

/* After a failure, the writer keeps its number, because the caller then publishes no version. */
static int record(struct writers *writers, struct stamp stamp, uint64_t last, struct err *e)
{
	int r;

	if (last_number(writers, stamp.writer) != last)
		return err_set(e, -EBUSY,
			       "another version of this folder was made at the same time");
	r = writer_kind(stamp.writer) == WRITER_EDIT ? write_slot(writers, stamp) : 0;
	if (r < 0)
		return err_sys(e, r,
			       "cannot write " WRITERS_FILE " in the data folder of this peer");
	r = remember(writers, stamp);
	return r < 0 ? err_sys(e, r, "cannot record the stamp of a version") : 0;
}

int writers_record(struct writers *writers, struct stamp stamp, uint64_t last, struct err *e)
{
	int r;

	assert(writer_kind(stamp.writer) != WRITER_ORIGIN);
	pthread_mutex_lock(&writers->record_lock);
	r = record(writers, stamp, last, e);
	pthread_mutex_unlock(&writers->record_lock);
	return r;
}

void writers_init(struct writers *writers, const char *data_folder, const char *host)
{
	*writers =
	    (struct writers){ .own = { last_number, random_writer, writers, host ? host : "" },
			      .data_folder = data_folder,
			      .fd = -1 };
	pthread_mutex_init(&writers->record_lock, NULL);
	pthread_mutex_init(&writers->lock, NULL);
}

void writers_deinit(struct writers *writers)
{
	if (writers->fd >= 0)
		close(writers->fd); /* Each write was synced, or has been reported as failed. */
	free(writers->begun);
	pthread_mutex_destroy(&writers->lock);
	pthread_mutex_destroy(&writers->record_lock);
}
