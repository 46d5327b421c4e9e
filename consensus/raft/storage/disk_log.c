/*
 * The log: a sequence of batches in files, each written and synced at once.
 *
 * Normal path: disk_append encodes the entries as one batch, writes it after the last one, and
 * syncs. A truncation is a batch as well, so nothing in the log is ever overwritten.
 *
 * Failures:
 * - A write or sync fails: the file is cut at the last complete batch, and the caller gets the
 *   error. If cutting fails too, the disk is marked as broken and refuses writes.
 * - A crash during a write: log_load finds an incomplete last batch, which was never acknowledged,
 *   and log_truncate_tail removes it.
 * - Damage before another complete batch, or in an older file: log_load fails with -EBADMSG.
 */
#include "consensus/raft/storage/disk_internal.h"
#include "util/array.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

#include "util/path.h"

/* Zeroes written in advance, so that a sync need not update the file's size. */
#define AHEAD_BYTES (1u << 20)
#define ZERO_BYTES (64u << 10)
#define KEEP_BYTES (1u << 20) /* a larger buffer is freed after its batch */

/* ---- runs of entries ---- */

/* Adds @n entries, of the batch at @at, to the end of the log, in memory of array_room. */
static void runs_add_entries(struct disk *disk, uint64_t segment, uint64_t at, uint64_t n)
{
	struct run *last = disk->n_runs > 0 ? &disk->runs[disk->n_runs - 1] : NULL;

	assert(n > 0 && (!last || last->end == disk->next));
	if (last && last->segment == segment && !last->cut) {
		last->end += n;
	} else {
		disk->runs[disk->n_runs++] =
		    (struct run){ segment, at, disk->next, disk->next + n, false };
	}
	disk->next += n;
}

static void runs_cut(struct disk *disk, uint64_t index)
{
	struct run *last;

	assert(index < disk->next);
	while (disk->n_runs > 0 && disk->runs[disk->n_runs - 1].first >= index)
		disk->n_runs--;
	disk->next = index;
	if (disk->n_runs == 0)
		return;
	last = &disk->runs[disk->n_runs - 1];
	last->cut = true;
	last->end = index;
}

/* ---- reading at the start ---- */

static int damaged(const struct disk *disk, uint64_t segment, uint64_t at, struct err *e)
{
	return err_set(e, -EBADMSG, "%s/" DISK_LOG "-%016" PRIx64 " is damaged at byte %" PRIu64,
		       disk->folder, segment, at);
}

static int replay(struct disk *disk, uint64_t segment, uint64_t at, const struct batch_head *batch)
{
	int r;

	disk->sealed = batch->count == 0 && batch->first == disk->next;
	if (batch->count == 0 && batch->first <= disk->next) {
		if (batch->first < disk->next)
			runs_cut(disk, batch->first);
		return 0;
	}
	if (batch->first != disk->next || batch->first + batch->count < batch->first)
		return -EBADMSG;
	r = array_room(disk->runs, disk->n_runs);
	if (r == 0)
		runs_add_entries(disk, segment, at, batch->count);
	return r;
}

/* Reads all batches of a file; *at is the position after the last one. */
static int replay_all(struct disk *disk, struct segment *segment, uint64_t *at, struct err *e)
{
	struct batch_head batch;
	int r;

	while ((r = segment_batch(segment, *at, &batch, NULL, NULL)) == 1) {
		r = replay(disk, segment->head.number, *at, &batch);
		if (r == -EBADMSG)
			return damaged(disk, segment->head.number, *at, e);
		if (r < 0)
			break;
		*at += sizeof(batch) + batch.bytes;
	}
	return r < 0 ? err_sys(e, r, "reading the log in %s", disk->folder) : 0;
}

static int load_segment(struct disk *disk, uint64_t number, struct err *e)
{
	const bool last = number == disk->state.to;
	uint64_t at = sizeof(struct segment_head);
	struct segment segment;
	int r;

	r = segment_open(disk->folder, number, &segment, e);
	if (r < 0)
		return r;
	if (number == disk->state.from)
		disk->next = segment.head.next;
	if (segment.head.next != disk->next)
		r = err_set(e, -EBADMSG,
			    "%s: entries %" PRIu64 " to %" PRIu64 " are missing before " DISK_LOG
			    "-%016" PRIx64,
			    disk->folder, disk->next, segment.head.next - 1, number);
	if (r == 0)
		r = replay_all(disk, &segment, &at, e);
	if (r == 0) {
		r = segment_rest(&segment, at, &disk->dirty);
		if (r < 0)
			err_sys(e, r, "reading the log in %s", disk->folder);
		else if (r > 0 || (disk->dirty && !last))
			r = damaged(disk, number, at, e);
	}
	if (r < 0 || !last) {
		segment_close(&segment);
		return r;
	}
	buf_deinit(&segment.window);
	disk->tail = segment;
	disk->end = at;
	return 0;
}

static void runs_forget(struct disk *disk)
{
	size_t n = 0;

	for (size_t i = 0; i < disk->n_runs; i++)
		if (disk->runs[i].end > disk->state.first)
			disk->runs[n++] = disk->runs[i];
	disk->n_runs = n;
}

int log_load(struct disk *disk, struct err *e)
{
	const uint64_t first = disk->state.first;
	const struct snapshot *snapshot = disk->snapshot;

	disk->next = first;
	for (uint64_t i = disk->state.from; i <= disk->state.to; i++) {
		int r = load_segment(disk, i, e);

		if (r < 0)
			return r;
	}
	runs_forget(disk);
	if (disk->next < first ||
	    (disk->next > first && (disk->n_runs == 0 || disk->runs[0].first > first)))
		return err_set(e, -EBADMSG, "%s: the log does not begin with entry %" PRIu64,
			       disk->folder, first);
	if (snapshot && snapshot->info.index >= disk->next)
		return err_set(e, -EBADMSG,
			       "%s: the log ends with entry %" PRIu64
			       ", before that of the snapshot, %" PRIu64,
			       disk->folder, disk->next - 1, snapshot->info.index);
	return 0;
}

struct each {
	int (*fn)(void *arg, uint64_t index, const struct disk_entry *entry);
	void *arg;
	uint64_t first, end;
	int r; /* result of fn */
};

static int filter_entry(void *arg, uint64_t index, const struct disk_entry *entry)
{
	struct each *each = arg;

	if (index >= each->first && index < each->end)
		each->r = each->fn(each->arg, index, entry);
	return each->r;
}

static int each_run(struct disk *disk, const struct run *run, struct each *each, struct err *e)
{
	uint64_t at = run->at, index = run->first;
	struct segment segment;
	int r;

	r = segment_open(disk->folder, run->segment, &segment, e);
	if (r < 0)
		return r;
	each->end = run->end;
	while (index < run->end) {
		struct batch_head batch;

		r = segment_batch(&segment, at, &batch, filter_entry, each);
		if (r < 0 && each->r >= 0)
			err_sys(e, r, "reading the log in %s", disk->folder);
		else if (r == 0 || (r > 0 && batch.first != index))
			r = damaged(disk, run->segment, at, e);
		if (r < 0)
			break;
		at += sizeof(batch) + batch.bytes;
		index += batch.count;
	}
	segment_close(&segment);
	return r < 0 ? r : 0;
}

int disk_each(struct disk *disk,
	      int (*fn)(void *arg, uint64_t index, const struct disk_entry *entry), void *arg,
	      struct err *e)
{
	struct each each = { fn, arg, disk->state.first, 0, 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < disk->n_runs; i++)
		r = each_run(disk, &disk->runs[i], &each, e);
	return r;
}

/* ---- writing ---- */

static int write_at(int fd, const void *data, size_t len, uint64_t at)
{
	const char *cursor = data;

	while (len > 0) {
		ssize_t n = pwrite(fd, cursor, len, (off_t)at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		cursor += n;
		at += (uint64_t)n;
		len -= (size_t)n;
	}
	return 0;
}

/* On a full disk, the next batch tries again. */
static void write_ahead(struct segment *segment, uint64_t end)
{
	static uint8_t zeroes[ZERO_BYTES];
	struct iovec v[AHEAD_BYTES / ZERO_BYTES];
	ssize_t n;

	for (size_t i = 0; i < AHEAD_BYTES / ZERO_BYTES; i++)
		v[i] = (struct iovec){ zeroes, sizeof(zeroes) };
	n = pwritev(segment->fd, v, AHEAD_BYTES / ZERO_BYTES, (off_t)end);
	segment->size = end + (n > 0 ? (uint64_t)n : 0);
}

int log_truncate_tail(struct disk *disk)
{
	if (ftruncate(disk->tail.fd, (off_t)disk->end) < 0 || fsync(disk->tail.fd) < 0)
		return -errno;
	disk->tail.size = disk->end;
	disk->dirty = false;
	return 0;
}

/* Writes and syncs the batch in disk->out. */
static int write_batch(struct disk *disk)
{
	const uint64_t end = disk->end + disk->out.len;
	int r;

	assert(disk->tail.fd >= 0 && !disk->broken);
	r = write_at(disk->tail.fd, disk->out.data, disk->out.len, disk->end);
	if (r == 0 && end > disk->tail.size)
		write_ahead(&disk->tail, end);
	if (r == 0 && fdatasync(disk->tail.fd) < 0)
		r = -errno;
	if (r == 0)
		disk->end = end;
	else if (log_truncate_tail(disk) < 0)
		disk->broken = true;
	if (disk->out.cap > KEEP_BYTES)
		buf_deinit(&disk->out);
	return r;
}

/* Starts the next file. */
static int start_segment(struct disk *disk)
{
	struct disk_state state = disk->state;
	struct segment segment;
	int r;

	state.to++;
	r = segment_create(disk->folder, state.to, disk->next, &segment);
	if (r < 0)
		return r;
	r = state_save(disk, &state);
	if (r < 0) {
		segment_close(&segment);
		if (!disk->broken)
			disk_unlink(disk->folder, DISK_LOG, state.to);
		return r;
	}
	segment_close(&disk->tail);
	disk->tail = segment;
	disk->end = sizeof(segment.head);
	return 0;
}

int disk_append(struct disk *disk, const struct disk_entry *entries, size_t n)
{
	uint64_t at;
	int r = 0;

	if (disk->broken)
		return -EIO;
	if (n == 0)
		return 0;
	if (disk->tail.fd < 0 || disk->end > disk->full)
		r = start_segment(disk);
	if (r == 0)
		r = array_room(disk->runs, disk->n_runs);
	if (r == 0)
		r = segment_render(&disk->tail, disk->end, disk->next, entries, n, &disk->out);
	at = disk->end;
	if (r == 0)
		r = write_batch(disk);
	if (r < 0)
		return r;
	runs_add_entries(disk, disk->tail.head.number, at, n);
	disk->sealed = false;
	return 0;
}

static int write_truncation(struct disk *disk, uint64_t index)
{
	int r = segment_render(&disk->tail, disk->end, index, NULL, 0, &disk->out);

	return r < 0 ? r : write_batch(disk);
}

int disk_truncate(struct disk *disk, uint64_t index)
{
	int r;

	if (disk->broken)
		return -EIO;
	if (index >= disk->next)
		return 0;
	if (index < disk->state.first || (disk->snapshot && index <= disk->snapshot->info.index))
		return -EINVAL; /* entries in a snapshot are committed */
	r = write_truncation(disk, index);
	if (r == 0)
		runs_cut(disk, index);
	return r;
}

uint64_t disk_first(const struct disk *disk)
{
	return disk->state.first;
}

uint64_t disk_last(const struct disk *disk)
{
	return disk->next - 1;
}

/* ---- removing old entries ---- */

uint64_t log_first_segment(const struct disk *disk, uint64_t first)
{
	for (size_t i = 0; i < disk->n_runs; i++)
		if (disk->runs[i].end > first)
			return disk->runs[i].segment;
	return disk->state.to + 1;
}

void log_trim(struct disk *disk, uint64_t from)
{
	runs_forget(disk);
	if (disk->state.from > disk->state.to) {
		disk->n_runs = 0;
		disk->next = disk->state.first;
		segment_close(&disk->tail);
	}
	for (; from < disk->state.from; from++)
		disk_unlink(disk->folder, DISK_LOG, from);
}

/* An empty batch proves that all batches before it were synced. If one of them is invalid later,
 * that is damage and not an incomplete write. */
void log_close(struct disk *disk)
{
	if (disk->tail.fd >= 0 && !disk->sealed && !disk->broken)
		write_truncation(disk, disk->next);
	segment_close(&disk->tail);
	buf_deinit(&disk->out);
	free(disk->runs);
}
