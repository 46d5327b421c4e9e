/*
 * Saves the dump that was accepted last as import.json, and next to it the revision of the pinset
 * that it made. While the pinset has this revision, state/import reads as this dump.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "cluster/import/import_internal.h"
#include "util/path.h"

#define DUMP_FILE "import.json"
#define RECORD_FILE "import.state"
#define RECORD_BYTES_MAX 64
#define PIECE_BYTES (1u << 30) /* bytes that one system call copies */

/* ---- the record ---- */

static int write_record(struct cluster *cluster, const struct import_record *record)
{
	char text[RECORD_BYTES_MAX];
	int n = snprintf(text, sizeof(text), "%" PRIu64 " %" PRId64 "\n", record->revision,
			 record->changed_ns);
	int r = path_write_atomic(path_in(cluster->opt.data_folder, RECORD_FILE).s, text, (size_t)n,
				  0600, NULL);

	pthread_mutex_lock(&cluster->lock);
	cluster->imports->record = r == 0 ? *record : (struct import_record){ .known = true };
	pthread_mutex_unlock(&cluster->lock);
	return r;
}

static struct import_record read_record(struct cluster *cluster)
{
	struct import_record record = { .known = true };
	struct buf text = BUF_INIT(0);

	if (path_read(path_in(cluster->opt.data_folder, RECORD_FILE).s, RECORD_BYTES_MAX, &text,
		      NULL) == 0 &&
	    buf_terminate(&text) == 0 &&
	    sscanf((const char *)text.data, "%" SCNu64 " %" SCNd64, &record.revision,
		   &record.changed_ns) != 2)
		record.changed_ns = 0;
	buf_deinit(&text);
	return record;
}

bool cluster_import_is_state(struct cluster *cluster, const struct store_info *info)
{
	struct import_record record;

	pthread_mutex_lock(&cluster->lock);
	if (!cluster->imports->record.known)
		cluster->imports->record = read_record(cluster);
	record = cluster->imports->record;
	pthread_mutex_unlock(&cluster->lock);
	return record.changed_ns != 0 && record.changed_ns == info->changed_ns &&
	       record.revision == info->revision;
}

/* Returns an unset record if the pinset is not equal to the dump, or has changed since. */
static struct import_record record_of(const struct import *import)
{
	struct import_record record = { .known = true };
	struct store_info info;

	if (import->is_state && store_info_read(import->cluster->opt.store, &info) == 0 &&
	    info.revision == import->load.counts.revision_after) {
		record.revision = info.revision;
		record.changed_ns = info.changed_ns;
	}
	return record;
}

/* ---- the dump ---- */

/* Gives the unnamed file of the dump the name @path. Where the disk cannot do that, copies it. */
static int name_dump(int fd, const char *path)
{
	char unnamed[32];
	off_t at = 0;
	ssize_t n;
	int copy;

	snprintf(unnamed, sizeof(unnamed), "/proc/self/fd/%d", fd);
	unlink(path);
	if (linkat(AT_FDCWD, unnamed, AT_FDCWD, path, AT_SYMLINK_FOLLOW) == 0)
		return 0;
	copy = path_open_new(path, O_WRONLY, 0600);
	if (copy < 0)
		return copy;
	while ((n = sendfile(copy, fd, &at, PIECE_BYTES)) > 0)
		;
	if (n < 0 || fsync(copy) < 0)
		n = -errno;
	close(copy);
	return (int)n;
}

int import_save_dump(struct import *import)
{
	const char *folder = import->cluster->opt.data_folder;
	const struct path file = path_in(folder, DUMP_FILE),
			  temp = path_in(folder, DUMP_FILE ".new");
	struct import_record record = record_of(import);
	int r;

	if (fsync(import->fd) < 0)
		return -errno;
	r = name_dump(import->fd, temp.s);
	if (r < 0)
		return r;
	/* After a crash between these steps, the old record matches no pinset. */
	if (rename(temp.s, file.s) < 0)
		return -errno;
	if (import->mtime_ns)
		cluster_import_set_time(import->cluster, import->mtime_ns);
	return write_record(import->cluster, &record);
}
