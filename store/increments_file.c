#include "store/increments_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "types/hash.h"

#define CHUNK_BYTES (1u << 20) /* The checksum of a copy depends on this size. */
#define NAME_BYTES (sizeof(INCREMENTS_PREFIX) + 16)
#define SHARED_TABLES 3

static_assert(SHARED_TABLES + TABLE_NR == INCREMENT_TABLES,
	      "a change of the tables is a change of the format of increments");

MDB_dbi increments_table(const struct store_txn *txn, unsigned number)
{
	const struct store *store = txn->store;
	const MDB_dbi shared[SHARED_TABLES] = { store->meta, store->unpins, store->unpin_keys };

	assert(number >= 1 && number <= INCREMENT_TABLES);
	return number <= SHARED_TABLES ? shared[number - 1]
				       : txn->gen->dbi[number - 1 - SHARED_TABLES];
}

/* ---- checksums ---- */

/* Reads all of @fd. The other arguments are those of increments_sum_copy. */
static int sum_file(int fd, int to, const atomic_bool *end, size_t *ret_size, uint64_t *ret)
{
	uint8_t *chunk;
	struct stat st;
	int r = hash_init();

	if (r < 0)
		return r;
	if (fstat(fd, &st) < 0)
		return -errno;
	chunk = malloc(CHUNK_BYTES);
	if (!chunk)
		return -ENOMEM;
	*ret_size = (size_t)st.st_size;
	*ret = 0;
	for (size_t at = 0; r == 0 && at < *ret_size; at += CHUNK_BYTES) {
		const size_t n = *ret_size - at < CHUNK_BYTES ? *ret_size - at : CHUNK_BYTES;

		r = end && atomic_load(end) ? -ECANCELED : path_read_at(fd, chunk, n, at);
		if (r < 0)
			break;
		*ret = hash_keyed(*ret, chunk, n);
		if (to >= 0)
			r = path_write_all(to, chunk, n);
	}
	free(chunk);
	return r;
}

int increments_sum_copy(const char *folder, int to, const atomic_bool *end, uint64_t *ret)
{
	const int fd = open(path_in(folder, "data.mdb").s, O_RDONLY | O_CLOEXEC);
	size_t size;
	int r;

	if (fd < 0)
		return -errno;
	r = sum_file(fd, to, end, &size, ret);
	close(fd);
	return r;
}

/* ---- the files of a folder ---- */

static void format_name(uint64_t of_copy, char ret[NAME_BYTES])
{
	snprintf(ret, NAME_BYTES, INCREMENTS_PREFIX "%016" PRIx64, of_copy);
}

static bool is_increments_name(const char *name)
{
	return strlen(name) == NAME_BYTES - 1 &&
	       strncmp(name, INCREMENTS_PREFIX, strlen(INCREMENTS_PREFIX)) == 0;
}

struct path increments_path(const char *folder, uint64_t of_copy)
{
	char name[NAME_BYTES];

	format_name(of_copy, name);
	return path_in(folder, name);
}

static int find_content(void *arg, int folder, const char *name)
{
	const int64_t *since_s = arg;
	struct stat st;

	if (!is_increments_name(name))
		return 0;
	if (fstatat(folder, name, &st, 0) < 0)
		return errno == ENOENT ? 0 : -errno;
	return st.st_size > 0 && st.st_mtime >= *since_s;
}

int increments_exist(const char *folder, int64_t since_s)
{
	return path_list(folder, find_content, &since_s);
}

static int remove_unless_named(void *arg, int folder, const char *name)
{
	if (!is_increments_name(name) || strcmp(name, arg) == 0)
		return 0;
	return unlinkat(folder, name, 0) < 0 && errno != ENOENT ? -errno : 0;
}

int increments_remove_others(const char *folder, uint64_t of_copy)
{
	char name[NAME_BYTES];

	format_name(of_copy, name);
	return path_list(folder, remove_unless_named, name);
}

int increments_begin(const char *folder, uint64_t of_copy, uint64_t of_previous)
{
	const int r = increments_remove_others(folder, of_previous);
	int fd;

	if (r < 0)
		return r;
	fd = path_open_new(increments_path(folder, of_copy).s, O_WRONLY, 0600);
	if (fd < 0)
		return fd;
	close(fd);
	return path_fsync_dir(folder);
}

/* ---- one file ---- */

/* Reads the file before it maps it, because an error of the disk in a mapping is a fatal signal. */
static int map_file(struct increments_file *file)
{
	uint64_t unused;
	void *map;
	const int r = sum_file(file->fd, -1, NULL, &file->size, &unused);

	if (r < 0 || file->size == 0)
		return r;
	map = mmap(NULL, file->size, PROT_READ, MAP_SHARED, file->fd, 0);
	if (map == MAP_FAILED)
		return -errno;
	file->map = map;
	return 0;
}

int increments_open(const char *folder, uint64_t of_copy, int flags, struct increments_file *ret)
{
	const int fd = path_open_own(increments_path(folder, of_copy).s, flags, 0, NULL);
	int r;

	if (fd < 0)
		return fd;
	*ret = (struct increments_file){ .fd = fd };
	r = map_file(ret);
	if (r < 0) {
		close(fd);
		return r;
	}
	increments_parse(ret->map, ret->size, of_copy, &ret->increments);
	return 0;
}

void increments_close(struct increments_file *file)
{
	if (file->map)
		munmap(file->map, file->size);
	close(file->fd);
}
