#include "consensus/raft/storage/disk_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <raft.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/path.h"

#define LOG_AREA "raft"
#include "util/log.h"

#define SNAPSHOT_MAGIC "pinrafi1"
#define PIECE_BYTES ((size_t)1 << 20) /* bytes of data between two checksums */

struct snapshot_head { /* followed by the configuration and the data */
	char magic[8];
	uint64_t check; /* covers the fields below and the configuration */
	uint64_t index, term;
	uint64_t configuration_index, configuration_len;
	uint64_t len; /* length of the data */
};

static uint64_t head_check(const uint8_t *data, size_t configuration_len)
{
	const size_t from = offsetof(struct snapshot_head, index);

	return disk_check(data + from, sizeof(struct snapshot_head) - from + configuration_len);
}

static uint64_t piece_check(const struct snapshot *snapshot, uint64_t number, const void *data,
			    size_t n)
{
	return disk_check(data, n) ^ snapshot->check ^ number;
}

static struct snapshot *snapshot_new(const struct disk_snapshot *description, uint64_t number,
				     uint64_t len)
{
	struct snapshot *snapshot = malloc(sizeof(*snapshot) + description->configuration_len);

	if (!snapshot)
		return NULL;
	*snapshot = (struct snapshot){ .info = *description, .number = number };
	snapshot->info.len = len;
	if (description->configuration_len > 0)
		memcpy(snapshot->configuration, description->configuration,
		       description->configuration_len);
	snapshot->info.configuration = snapshot->configuration;
	snapshot->at = sizeof(struct snapshot_head) + description->configuration_len;
	return snapshot;
}

/* ---- writing ---- */

static int put_head(int fd, struct snapshot *snapshot)
{
	struct snapshot_head head = {
		.index = snapshot->info.index,
		.term = snapshot->info.term,
		.configuration_index = snapshot->info.configuration_index,
		.configuration_len = snapshot->info.configuration_len,
		.len = snapshot->info.len,
	};
	struct buf out = BUF_INIT(0);
	int r;

	memcpy(head.magic, SNAPSHOT_MAGIC, sizeof(head.magic));
	r = buf_append(&out, &head, sizeof(head));
	if (r == 0)
		r = buf_append(&out, snapshot->configuration, snapshot->info.configuration_len);
	if (r == 0) {
		snapshot->check = head_check(out.data, snapshot->info.configuration_len);
		memcpy(out.data + offsetof(struct snapshot_head, check), &snapshot->check,
		       sizeof(snapshot->check));
		r = path_write_all(fd, out.data, out.len);
	}
	buf_deinit(&out);
	return r;
}

static int put_data(int fd, const struct snapshot *snapshot, const uint8_t *data)
{
	uint64_t at = snapshot->at, i = 0;
	int r = 0;

	for (uint64_t left = snapshot->info.len; r == 0 && left > 0; i++) {
		const size_t n = left < PIECE_BYTES ? left : PIECE_BYTES;
		const uint64_t check = piece_check(snapshot, i, data, n);

		r = path_write_all(fd, data, n);
		if (r == 0)
			r = path_write_all(fd, &check, sizeof(check));
		/* Starts writing early, so that a sync of the log is not delayed by all data at the
		 * end. */
		if (r == 0)
			r = path_write_out(fd, at, n + sizeof(check));
		at += n + sizeof(check);
		data += n;
		left -= n;
	}
	return r;
}

static int write_file(const char *path, struct snapshot *snapshot, const void *data)
{
	int fd = path_open_new(path, O_WRONLY, 0600), r;

	if (fd < 0)
		return fd;
	r = put_head(fd, snapshot);
	if (r == 0)
		r = put_data(fd, snapshot, data);
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	close(fd);
	return r;
}

/* Makes @snapshot the snapshot to be adopted; an earlier one that was not adopted is deleted. */
static void set_written(struct disk *disk, struct snapshot *snapshot)
{
	struct snapshot *old;

	pthread_mutex_lock(&disk->lock);
	old = disk->written;
	disk->written = snapshot;
	pthread_mutex_unlock(&disk->lock);
	if (old)
		disk_unlink(disk->folder, DISK_SNAPSHOT, old->number);
	free(old);
}

int disk_snapshot_write(struct disk *disk, const struct disk_snapshot *description,
			const void *data, size_t len, struct err *e)
{
	struct snapshot *snapshot;
	uint64_t number;
	int r;

	if (description->index == 0)
		return err_set(e, -EINVAL, "a snapshot must include at least one entry");
	if (len > DISK_SNAPSHOT_MAX || description->configuration_len > DISK_CONFIGURATION_MAX)
		return err_set(e, -EFBIG, "the snapshot is too large");
	pthread_mutex_lock(&disk->lock);
	number = ++disk->last_number;
	pthread_mutex_unlock(&disk->lock);
	snapshot = snapshot_new(description, number, len);
	r = snapshot ? write_file(disk_path(disk->folder, DISK_SNAPSHOT, number).s, snapshot, data)
		     : -ENOMEM;
	if (r == 0)
		r = path_fsync_dir(disk->folder);
	if (r == 0) {
		set_written(disk, snapshot);
		return 0;
	}
	disk_unlink(disk->folder, DISK_SNAPSHOT, number);
	free(snapshot);
	return err_sys(e, r, "writing a snapshot in %s", disk->folder);
}

/* ---- the newest snapshot ---- */

const struct disk_snapshot *disk_snapshot(const struct disk *disk)
{
	return disk->snapshot ? &disk->snapshot->info : NULL;
}

/* Computes the state after adopting @snapshot. */
static int plan(const struct disk *disk, const struct snapshot *snapshot, uint64_t first,
		struct disk_state *ret)
{
	struct disk_state state = disk->state;

	state.snapshot = snapshot->number;
	if (first == 0) {
		state.first = snapshot->info.index + 1;
		state.from = state.to + 1;
	} else {
		if (first > state.first)
			state.first = first;
		if (state.first > snapshot->info.index + 1 || snapshot->info.index >= disk->next)
			return -EINVAL; /* entries between snapshot and log would be missing */
		state.from = log_first_segment(disk, state.first);
	}
	*ret = state;
	return 0;
}

int disk_snapshot_adopt(struct disk *disk, uint64_t first)
{
	const uint64_t from = disk->state.from;
	struct disk_state state;
	struct snapshot *snapshot, *old = disk->snapshot;
	int r;

	if (disk->broken)
		return -EIO;
	pthread_mutex_lock(&disk->lock);
	snapshot = disk->written;
	r = snapshot ? plan(disk, snapshot, first, &state) : -ENOENT;
	if (r == 0)
		disk->written = NULL;
	pthread_mutex_unlock(&disk->lock);
	if (r < 0)
		return r;
	r = state_save(disk, &state);
	if (r < 0 && disk->broken)
		free(snapshot); /* the next start may need the file */
	else if (r < 0)
		set_written(disk, snapshot);
	if (r < 0)
		return r;
	pthread_mutex_lock(&disk->lock);
	disk->snapshot = snapshot;
	pthread_mutex_unlock(&disk->lock);
	if (old)
		disk_unlink(disk->folder, DISK_SNAPSHOT, old->number);
	free(old);
	log_trim(disk, from);
	return 0;
}

/* ---- reading ---- */

static int read_head(int fd, uint64_t number, struct snapshot **ret)
{
	struct snapshot_head head;
	struct disk_snapshot about;
	struct snapshot *snapshot;
	uint8_t *bytes;
	int r;

	r = path_read_at(fd, &head, sizeof(head), 0);
	if (r < 0)
		return r;
	if (memcmp(head.magic, SNAPSHOT_MAGIC, sizeof(head.magic)) != 0 ||
	    head.configuration_len > DISK_CONFIGURATION_MAX || head.len > DISK_SNAPSHOT_MAX)
		return -EBADMSG;
	bytes = malloc(sizeof(head) + head.configuration_len);
	if (!bytes)
		return -ENOMEM;
	r = path_read_at(fd, bytes, sizeof(head) + head.configuration_len, 0);
	if (r < 0)
		goto out_free;
	if (head_check(bytes, head.configuration_len) != head.check) {
		r = -EBADMSG;
		goto out_free;
	}
	about = (struct disk_snapshot){
		.index = head.index,
		.term = head.term,
		.configuration_index = head.configuration_index,
		.configuration = bytes + sizeof(head),
		.configuration_len = head.configuration_len,
	};
	snapshot = snapshot_new(&about, number, head.len);
	if (!snapshot) {
		r = -ENOMEM;
		goto out_free;
	}
	snapshot->check = head.check;
	*ret = snapshot;

out_free:
	free(bytes);
	return r;
}

/* Reads the data into @to. If @keep is false, the data are only verified, and each piece overwrites
 * the previous one. */
static int read_data(int fd, const struct snapshot *snapshot, uint8_t *to, bool keep)
{
	uint64_t at = snapshot->at, check, i = 0;
	int r = 0;

	for (uint64_t left = snapshot->info.len; r == 0 && left > 0; i++) {
		const size_t n = left < PIECE_BYTES ? left : PIECE_BYTES;

		r = path_read_at(fd, to, n, at);
		if (r == 0)
			r = path_read_at(fd, &check, sizeof(check), at + n);
		if (r == 0 && piece_check(snapshot, i, to, n) != check)
			r = -EBADMSG;
		at += n + sizeof(check);
		left -= n;
		to += keep ? n : 0;
	}
	return r;
}

static int check_file(int fd, uint64_t number, struct snapshot **ret)
{
	struct snapshot *snapshot;
	uint8_t *piece;
	int r;

	r = read_head(fd, number, &snapshot);
	if (r < 0)
		return r;
	piece = malloc(snapshot->info.len < PIECE_BYTES ? snapshot->info.len + 1 : PIECE_BYTES);
	r = piece ? read_data(fd, snapshot, piece, false) : -ENOMEM;
	free(piece);
	if (r == 0)
		*ret = snapshot;
	else
		free(snapshot);
	return r;
}

/* Returns a descriptor of the snapshot's file, -EBADMSG if the file is missing, or another -errno.
 */
static int open_file(const struct disk *disk, uint64_t number)
{
	int fd = open(disk_path(disk->folder, DISK_SNAPSHOT, number).s, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? -EBADMSG : -errno;
	return fd;
}

static int explain(const struct disk *disk, uint64_t number, int r, struct err *e)
{
	const struct path path = disk_path(disk->folder, DISK_SNAPSHOT, number);

	return r == -EBADMSG ? err_set(e, r, "the snapshot %s is damaged or missing", path.s)
			     : err_sys(e, r, "reading the snapshot %s", path.s);
}

int snapshot_load(struct disk *disk, struct err *e)
{
	const uint64_t number = disk->state.snapshot;
	int fd, r;

	disk->last_number = number;
	if (number == 0)
		return 0;
	fd = open_file(disk, number);
	r = fd < 0 ? fd : check_file(fd, number, &disk->snapshot);
	if (fd >= 0)
		close(fd);
	if (r == -EBADMSG && disk->state.first == 1) {
		log_warn("ignoring a damaged snapshot in %s: the log still has all entries",
			 disk->folder);
		return 0;
	}
	return r < 0 ? explain(disk, number, r, e) : 0;
}

int disk_snapshot_read(struct disk *disk, struct disk_snapshot **ret, void **ret_data,
		       struct err *e)
{
	struct snapshot *snapshot = NULL;
	uint64_t number;
	void *data = NULL;
	int fd, r;

	/* If another snapshot is adopted now, the open file stays readable. */
	pthread_mutex_lock(&disk->lock);
	number = disk->snapshot ? disk->snapshot->number : 0;
	fd = number ? open_file(disk, number) : -ENOENT;
	pthread_mutex_unlock(&disk->lock);
	if (number == 0)
		return err_set(e, -ENOENT, "there is no snapshot");
	r = fd < 0 ? fd : read_head(fd, number, &snapshot);
	if (r == 0) {
		data = raft_malloc(snapshot->info.len ? snapshot->info.len : 1);
		r = data ? read_data(fd, snapshot, data, true) : -ENOMEM;
	}
	if (fd >= 0)
		close(fd);
	if (r == 0) {
		*ret = &snapshot->info;
		*ret_data = data;
		return 0;
	}
	raft_free(data);
	free(snapshot);
	return explain(disk, number, r, e);
}
