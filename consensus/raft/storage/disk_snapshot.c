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

static uint64_t head_check(const uint8_t *p, size_t configuration_len)
{
	const size_t from = offsetof(struct snapshot_head, index);

	return disk_check(p + from, sizeof(struct snapshot_head) - from + configuration_len);
}

static uint64_t piece_check(const struct snapshot *s, uint64_t number, const void *p, size_t n)
{
	return disk_check(p, n) ^ s->check ^ number;
}

static struct snapshot *snapshot_new(const struct disk_snapshot *s, uint64_t number, uint64_t len)
{
	struct snapshot *x = malloc(sizeof(*x) + s->configuration_len);

	if (!x)
		return NULL;
	*x = (struct snapshot){ .s = *s, .number = number };
	x->s.len = len;
	if (s->configuration_len > 0)
		memcpy(x->configuration, s->configuration, s->configuration_len);
	x->s.configuration = x->configuration;
	x->at = sizeof(struct snapshot_head) + s->configuration_len;
	return x;
}

/* ---- writing ---- */

static int put_head(int fd, struct snapshot *s)
{
	struct snapshot_head h = {
		.index = s->s.index,
		.term = s->s.term,
		.configuration_index = s->s.configuration_index,
		.configuration_len = s->s.configuration_len,
		.len = s->s.len,
	};
	struct buf out = BUF_INIT(0);
	int r;

	memcpy(h.magic, SNAPSHOT_MAGIC, sizeof(h.magic));
	r = buf_append(&out, &h, sizeof(h));
	if (r == 0)
		r = buf_append(&out, s->configuration, s->s.configuration_len);
	if (r == 0) {
		s->check = head_check(out.data, s->s.configuration_len);
		memcpy(out.data + offsetof(struct snapshot_head, check), &s->check,
		       sizeof(s->check));
		r = path_write_all(fd, out.data, out.len);
	}
	buf_deinit(&out);
	return r;
}

static int put_data(int fd, const struct snapshot *s, const uint8_t *p)
{
	uint64_t at = s->at, i = 0;
	int r = 0;

	for (uint64_t left = s->s.len; r == 0 && left > 0; i++) {
		const size_t n = left < PIECE_BYTES ? left : PIECE_BYTES;
		const uint64_t check = piece_check(s, i, p, n);

		r = path_write_all(fd, p, n);
		if (r == 0)
			r = path_write_all(fd, &check, sizeof(check));
		/* Starts writing early, so that a sync of the log is not delayed by all data at the
		 * end. */
		path_write_out(fd, at, n + sizeof(check));
		at += n + sizeof(check);
		p += n;
		left -= n;
	}
	return r;
}

static int write_file(const char *path, struct snapshot *s, const void *data)
{
	int fd = path_open_new(path, O_WRONLY, 0600), r;

	if (fd < 0)
		return fd;
	r = put_head(fd, s);
	if (r == 0)
		r = put_data(fd, s, data);
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	close(fd);
	return r;
}

/* Makes @s the snapshot to be adopted; an earlier one that was not adopted is deleted. */
static void set_written(struct disk *d, struct snapshot *s)
{
	struct snapshot *old;

	pthread_mutex_lock(&d->lock);
	old = d->written;
	d->written = s;
	pthread_mutex_unlock(&d->lock);
	if (old)
		disk_unlink(d->folder, DISK_SNAPSHOT, old->number);
	free(old);
}

int disk_snapshot_write(struct disk *d, const struct disk_snapshot *s, const void *data, size_t len,
			struct err *e)
{
	struct snapshot *x;
	uint64_t number;
	int r;

	if (s->index == 0)
		return err_set(e, -EINVAL, "a snapshot must include at least one entry");
	if (len > DISK_SNAPSHOT_MAX || s->configuration_len > DISK_CONFIGURATION_MAX)
		return err_set(e, -EFBIG, "the snapshot is too large");
	pthread_mutex_lock(&d->lock);
	number = ++d->last_number;
	pthread_mutex_unlock(&d->lock);
	x = snapshot_new(s, number, len);
	r = x ? write_file(disk_path(d->folder, DISK_SNAPSHOT, number).s, x, data) : -ENOMEM;
	if (r == 0)
		r = path_fsync_dir(d->folder);
	if (r == 0) {
		set_written(d, x);
		return 0;
	}
	disk_unlink(d->folder, DISK_SNAPSHOT, number);
	free(x);
	return err_sys(e, r, "writing a snapshot in %s", d->folder);
}

/* ---- the newest snapshot ---- */

const struct disk_snapshot *disk_snapshot(const struct disk *d)
{
	return d->snapshot ? &d->snapshot->s : NULL;
}

/* Computes the state after adopting @s. */
static int plan(const struct disk *d, const struct snapshot *s, uint64_t first,
		struct disk_state *ret)
{
	struct disk_state state = d->state;

	state.snapshot = s->number;
	if (first == 0) {
		state.first = s->s.index + 1;
		state.from = state.to + 1;
	} else {
		if (first > state.first)
			state.first = first;
		if (state.first > s->s.index + 1 || s->s.index >= d->next)
			return -EINVAL; /* entries between snapshot and log would be missing */
		state.from = log_first_segment(d, state.first);
	}
	*ret = state;
	return 0;
}

int disk_snapshot_adopt(struct disk *d, uint64_t first)
{
	const uint64_t from = d->state.from;
	struct disk_state state;
	struct snapshot *s, *old = d->snapshot;
	int r;

	if (d->broken)
		return -EIO;
	pthread_mutex_lock(&d->lock);
	s = d->written;
	r = s ? plan(d, s, first, &state) : -ENOENT;
	if (r == 0)
		d->written = NULL;
	pthread_mutex_unlock(&d->lock);
	if (r < 0)
		return r;
	r = state_save(d, &state);
	if (r < 0 && d->broken)
		free(s); /* the next start may need the file */
	else if (r < 0)
		set_written(d, s);
	if (r < 0)
		return r;
	pthread_mutex_lock(&d->lock);
	d->snapshot = s;
	pthread_mutex_unlock(&d->lock);
	if (old)
		disk_unlink(d->folder, DISK_SNAPSHOT, old->number);
	free(old);
	log_trim(d, from);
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

/* Reads the data into @to. With @keep false, each piece overwrites the one before: for checking
 * only. */
static int read_data(int fd, const struct snapshot *s, uint8_t *to, bool keep)
{
	uint64_t at = s->at, check, i = 0;
	int r = 0;

	for (uint64_t left = s->s.len; r == 0 && left > 0; i++) {
		const size_t n = left < PIECE_BYTES ? left : PIECE_BYTES;

		r = path_read_at(fd, to, n, at);
		if (r == 0)
			r = path_read_at(fd, &check, sizeof(check), at + n);
		if (r == 0 && piece_check(s, i, to, n) != check)
			r = -EBADMSG;
		at += n + sizeof(check);
		left -= n;
		to += keep ? n : 0;
	}
	return r;
}

static int check_file(int fd, uint64_t number, struct snapshot **ret)
{
	struct snapshot *s;
	uint8_t *piece;
	int r;

	r = read_head(fd, number, &s);
	if (r < 0)
		return r;
	piece = malloc(s->s.len < PIECE_BYTES ? s->s.len + 1 : PIECE_BYTES);
	r = piece ? read_data(fd, s, piece, false) : -ENOMEM;
	free(piece);
	if (r == 0)
		*ret = s;
	else
		free(s);
	return r;
}

/* Returns a descriptor of the snapshot's file, -EBADMSG if the file is missing, or another -errno.
 */
static int open_file(const struct disk *d, uint64_t number)
{
	int fd = open(disk_path(d->folder, DISK_SNAPSHOT, number).s, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? -EBADMSG : -errno;
	return fd;
}

static int explain(const struct disk *d, uint64_t number, int r, struct err *e)
{
	const struct path path = disk_path(d->folder, DISK_SNAPSHOT, number);

	return r == -EBADMSG ? err_set(e, r, "the snapshot %s is damaged or missing", path.s)
			     : err_sys(e, r, "reading the snapshot %s", path.s);
}

int snapshot_load(struct disk *d, struct err *e)
{
	const uint64_t number = d->state.snapshot;
	int fd, r;

	d->last_number = number;
	if (number == 0)
		return 0;
	fd = open_file(d, number);
	r = fd < 0 ? fd : check_file(fd, number, &d->snapshot);
	if (fd >= 0)
		close(fd);
	if (r == -EBADMSG && d->state.first == 1) {
		log_warn("ignoring a damaged snapshot in %s: the log still has all entries",
			 d->folder);
		return 0;
	}
	return r < 0 ? explain(d, number, r, e) : 0;
}

int disk_snapshot_read(struct disk *d, struct disk_snapshot **ret, void **ret_data, struct err *e)
{
	struct snapshot *s = NULL;
	uint64_t number;
	void *data = NULL;
	int fd, r;

	pthread_mutex_lock(
	    &d->lock); /* if another snapshot is adopted now, the open file stays readable */
	number = d->snapshot ? d->snapshot->number : 0;
	fd = number ? open_file(d, number) : -ENOENT;
	pthread_mutex_unlock(&d->lock);
	if (number == 0)
		return err_set(e, -ENOENT, "there is no snapshot");
	r = fd < 0 ? fd : read_head(fd, number, &s);
	if (r == 0) {
		data = raft_malloc(s->s.len ? s->s.len : 1);
		r = data ? read_data(fd, s, data, true) : -ENOMEM;
	}
	if (fd >= 0)
		close(fd);
	if (r == 0) {
		*ret = &s->s;
		*ret_data = data;
		return 0;
	}
	raft_free(data);
	free(s);
	return explain(d, number, r, e);
}
