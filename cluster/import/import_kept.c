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
#define MARK_FILE "import.state"
#define MARK_BYTES_MAX 64
#define PIECE_BYTES (1u << 30) /* bytes that one system call copies */

/* ---- the mark ---- */

static int write_mark(struct cluster *cluster, const struct import_mark *mark)
{
	char text[MARK_BYTES_MAX];
	int n = snprintf(text, sizeof(text), "%" PRIu64 " %" PRId64 "\n", mark->revision,
			 mark->changed_ns);
	int r = path_write_atomic(path_in(cluster->opt.data_folder, MARK_FILE).s, text, (size_t)n,
				  0600, NULL);

	pthread_mutex_lock(&cluster->lock);
	cluster->imports->mark = r == 0 ? *mark : (struct import_mark){ .known = true };
	pthread_mutex_unlock(&cluster->lock);
	return r;
}

static struct import_mark read_mark(struct cluster *cluster)
{
	struct import_mark mark = { .known = true };
	struct buf text = BUF_INIT(0);

	if (path_read(path_in(cluster->opt.data_folder, MARK_FILE).s, MARK_BYTES_MAX, &text,
		      NULL) == 0 &&
	    buf_terminate(&text) == 0 &&
	    sscanf((const char *)text.data, "%" SCNu64 " %" SCNd64, &mark.revision,
		   &mark.changed_ns) != 2)
		mark.changed_ns = 0;
	buf_deinit(&text);
	return mark;
}

bool cluster_import_is_state(struct cluster *cluster, const struct store_info *info)
{
	struct import_mark mark;

	pthread_mutex_lock(&cluster->lock);
	if (!cluster->imports->mark.known)
		cluster->imports->mark = read_mark(cluster);
	mark = cluster->imports->mark;
	pthread_mutex_unlock(&cluster->lock);
	return mark.changed_ns != 0 && mark.changed_ns == info->changed_ns &&
	       mark.revision == info->revision;
}

/* Returns an unset mark if the pinset is not equal to the dump, or has changed since. */
static struct import_mark mark_of(const struct import *import)
{
	struct import_mark mark = { .known = true };
	struct store_info info;

	if (import->is_state && store_info_read(import->cluster->opt.store, &info) == 0 &&
	    info.revision == import->load.counts.revision_after) {
		mark.revision = info.revision;
		mark.changed_ns = info.changed_ns;
	}
	return mark;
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
	struct import_mark mark = mark_of(import);
	int r;

	if (fsync(import->fd) < 0)
		return -errno;
	r = name_dump(import->fd, temp.s);
	if (r < 0)
		return r;
	/* After a crash between these steps, the old mark matches no pinset. */
	if (rename(temp.s, file.s) < 0)
		return -errno;
	if (import->mtime_ns)
		cluster_import_set_time(import->cluster, import->mtime_ns);
	return write_mark(import->cluster, &mark);
}
