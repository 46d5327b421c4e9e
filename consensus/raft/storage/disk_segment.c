#include "consensus/raft/storage/disk_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/path.h"

#define SEGMENT_MAGIC "pinrafl1"
#define BATCH_MAGIC 0x68637462u /* "btch" */
#define WINDOW_BYTES ((size_t)256 << 10)

/* ---- head ---- */

static uint64_t head_check(const struct segment_head *h)
{
	return disk_check(&h->number, sizeof(*h) - offsetof(struct segment_head, number));
}

int segment_create(const char *folder, uint64_t number, uint64_t next, struct segment *ret)
{
	struct segment segment = { .size = sizeof(segment.head),
				   .head = { .number = number, .next = next } };
	int r = -EIO;

	memcpy(segment.head.magic, SEGMENT_MAGIC, sizeof(segment.head.magic));
	segment.fd = path_open_new(disk_path(folder, DISK_LOG, number).s, O_RDWR, 0600);
	if (segment.fd < 0)
		return segment.fd;
	if (getrandom(&segment.head.salt, sizeof(segment.head.salt), 0) ==
	    sizeof(segment.head.salt)) {
		segment.head.check = head_check(&segment.head);
		r = path_write_all(segment.fd, &segment.head, sizeof(segment.head));
	}
	if (r == 0 && fsync(segment.fd) < 0)
		r = -errno;
	if (r == 0)
		r = path_fsync_dir(folder);
	if (r == 0) {
		*ret = segment;
	} else {
		close(segment.fd);
		disk_unlink(folder, DISK_LOG, number);
	}
	return r;
}

/* Takes ownership of @fd, also on an error; it must have the contents of file @number. */
static int segment_open_fd(int fd, uint64_t number, struct segment *ret)
{
	struct segment segment = { .fd = fd };
	struct stat st;
	int r;

	r = fstat(fd, &st) < 0 ? -errno : path_read_at(fd, &segment.head, sizeof(segment.head), 0);
	if (r == 0 &&
	    (memcmp(segment.head.magic, SEGMENT_MAGIC, sizeof(segment.head.magic)) != 0 ||
	     segment.head.check != head_check(&segment.head) || segment.head.number != number))
		r = -EBADMSG;
	if (r < 0) {
		close(fd);
		return r;
	}
	segment.size = (uint64_t)st.st_size;
	*ret = segment;
	return 0;
}

int segment_open(const char *folder, uint64_t number, struct segment *ret, struct err *e)
{
	const struct path path = disk_path(folder, DISK_LOG, number);
	int r, fd = path_open_own(path.s, O_RDWR, 0, e);

	if (fd < 0)
		return fd == -ENOENT ? err_set(e, -EBADMSG, "%s is missing", path.s) : fd;
	r = segment_open_fd(fd, number, ret);
	if (r == -EBADMSG)
		err_set(e, r, "%s has a damaged header", path.s);
	else if (r < 0)
		err_sys(e, r, "reading %s", path.s);
	return r;
}

void segment_close(struct segment *segment)
{
	if (segment->fd >= 0)
		close(segment->fd);
	segment->fd = -1;
	buf_deinit(&segment->window);
}

/* ---- batches ---- */

static size_t entry_bytes(size_t len)
{
	return sizeof(struct entry_head) + ((len + 7) & ~(size_t)7);
}

static uint64_t batch_check(const struct segment *segment, uint64_t at,
			    const struct batch_head *batch)
{
	return disk_check(batch, offsetof(struct batch_head, check)) ^ segment->head.salt ^ at;
}

/* @data: the whole entry, of @n bytes. */
static uint64_t entry_check(const struct batch_head *batch, uint64_t index, const uint8_t *data,
			    size_t n)
{
	const size_t from = offsetof(struct entry_head, term);

	return disk_check(data + from, n - from) ^ batch->check ^ index;
}

/* Reads @n bytes, which are valid until the next call. NULL: the file is too short, or *r is an
 * error. */
static const uint8_t *read_window(struct segment *segment, uint64_t at, size_t n, int *r)
{
	size_t want = n > WINDOW_BYTES ? n : WINDOW_BYTES;

	*r = 0;
	if (at > segment->size || n > segment->size - at)
		return NULL;
	if (at >= segment->window_at && at + n <= segment->window_at + segment->window.len)
		return segment->window.data + (at - segment->window_at);
	if (want > segment->size - at)
		want = segment->size - at;
	buf_reset(&segment->window);
	*r = buf_reserve(&segment->window, want);
	if (*r == 0)
		*r = path_read_at(segment->fd, segment->window.data, want, at);
	if (*r < 0)
		return NULL;
	segment->window.len = want;
	segment->window_at = at;
	return segment->window.data;
}

static int head_at(struct segment *segment, uint64_t at, struct batch_head *ret)
{
	const uint8_t *data;
	int r;

	data = read_window(segment, at, sizeof(*ret), &r);
	if (!data)
		return r;
	memcpy(ret, data, sizeof(*ret));
	return ret->magic == BATCH_MAGIC && ret->check == batch_check(segment, at, ret);
}

/* Reads the entry at *@at and advances *@at. Returns 1, 0 or an error as segment_batch. */
static int entry_at(struct segment *segment, const struct batch_head *batch, uint64_t index,
		    uint64_t *at, segment_entry_fn *fn, void *arg)
{
	struct disk_entry entry;
	struct entry_head head;
	const uint8_t *data;
	int r;

	data = read_window(segment, *at, sizeof(head), &r);
	if (!data)
		return r;
	memcpy(&head, data, sizeof(head));
	if (head.len > DISK_ENTRY_MAX)
		return 0;
	data = read_window(segment, *at, entry_bytes(head.len), &r);
	if (!data)
		return r;
	if (head.check != entry_check(batch, index, data, entry_bytes(head.len)))
		return 0;
	*at += entry_bytes(head.len);
	entry = (struct disk_entry){ head.term, head.type, data + sizeof(head), head.len };
	r = fn ? fn(arg, index, &entry) : 0;
	return r < 0 ? r : 1;
}

int segment_batch(struct segment *segment, uint64_t at, struct batch_head *ret,
		  segment_entry_fn *fn, void *arg)
{
	struct batch_head batch;
	uint64_t end;
	int r;

	r = head_at(segment, at, &batch);
	if (r <= 0)
		return r;
	at += sizeof(batch);
	if (batch.bytes > segment->size - at)
		return 0;
	end = at + batch.bytes;
	for (uint32_t i = 0; i < batch.count; i++) {
		r = entry_at(segment, &batch, batch.first + i, &at, fn, arg);
		if (r <= 0)
			return r;
	}
	if (at != end)
		return 0;
	*ret = batch;
	return 1;
}

int segment_rest(struct segment *segment, uint64_t at, bool *ret_dirty)
{
	struct batch_head batch;
	const uint8_t *data;
	int r = 0;

	*ret_dirty = false;
	for (uint64_t i = at; i < segment->size; i += sizeof(uint64_t)) {
		const uint64_t left = segment->size - i;
		uint64_t word = 0;

		data = read_window(segment, i, left < sizeof(word) ? left : sizeof(word), &r);
		if (!data)
			return r;
		memcpy(&word, data, left < sizeof(word) ? left : sizeof(word));
		if (word == 0)
			continue;
		*ret_dirty = true;
		if ((uint32_t)word == BATCH_MAGIC && i != at)
			r = head_at(segment, i, &batch);
		if (r != 0)
			return r;
	}
	return 0;
}

/* ---- writing ---- */

static void put_entry(const struct batch_head *batch, uint64_t index,
		      const struct disk_entry *entry, struct buf *out)
{
	struct entry_head head = { .term = entry->term,
				   .len = (uint32_t)entry->len,
				   .type = entry->type };
	uint8_t *data = out->data + out->len;
	size_t n = entry_bytes(entry->len);

	memset(data + n - 8, 0, 8); /* padding of the data */
	memcpy(data, &head, sizeof(head));
	if (entry->len > 0)
		memcpy(data + sizeof(head), entry->data, entry->len);
	head.check = entry_check(batch, index, data, n);
	memcpy(data, &head.check, sizeof(head.check));
	out->len += n;
}

int segment_render(const struct segment *segment, uint64_t at, uint64_t first,
		   const struct disk_entry *entries, size_t n, struct buf *out)
{
	struct batch_head batch = { .magic = BATCH_MAGIC, .count = (uint32_t)n, .first = first };
	int r;

	if (n > UINT32_MAX)
		return -EFBIG;
	for (size_t i = 0; i < n; i++) {
		if (entries[i].len > DISK_ENTRY_MAX)
			return -EFBIG;
		batch.bytes += entry_bytes(entries[i].len);
	}
	batch.check = batch_check(segment, at, &batch);
	buf_reset(out);
	r = buf_reserve(out, sizeof(batch) + batch.bytes);
	if (r < 0)
		return r;
	buf_append(out, &batch, sizeof(batch));
	for (size_t i = 0; i < n; i++)
		put_entry(&batch, first + i, &entries[i], out);
	return 0;
}
