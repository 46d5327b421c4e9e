#include "consensus/raft/messages/frames.h"

#include <endian.h>
#include <errno.h>
#include <raft.h>
#include <string.h>

#define PART_KEEP (64u << 10) /* a reader's buffer above this size is freed after its frame */

void frames_put_head(const struct frames_head *head, uint8_t out[FRAMES_HEAD])
{
	const uint32_t len = htole32(head->len);
	const uint64_t data = htole64(head->data);

	out[0] = head->kind;
	memcpy(out + 1, &len, sizeof(len));
	memcpy(out + 5, &data, sizeof(data));
}

static struct frames_head get_head(const uint8_t *bytes)
{
	struct frames_head head = { .kind = bytes[0] };

	memcpy(&head.len, bytes + 1, sizeof(head.len));
	memcpy(&head.data, bytes + 5, sizeof(head.data));
	head.len = le32toh(head.len);
	head.data = le64toh(head.data);
	return head;
}

void frames_init(struct frames *frames, uint32_t len_max, uint64_t data_max)
{
	*frames = (struct frames){ .len_max = len_max, .data_max = data_max };
}

void frames_clear(struct frames *frames)
{
	buf_deinit(&frames->part);
	raft_free(frames->data);
	frames->data = NULL;
	frames->data_len = frames->data_cap = 0;
}

static int check_head(const struct frames *frames, const struct frames_head *head, struct err *e)
{
	if (head->len > frames->len_max)
		return err_set(e, -EFBIG, "frame too large: %u bytes", head->len);
	if (head->data > frames->data_max)
		return err_set(e, -EFBIG, "too much data after a frame: %llu bytes",
			       (unsigned long long)head->data);
	return 0;
}

struct piece {
	const uint8_t *p;
	size_t n;
};

static size_t min_size(size_t a, size_t b)
{
	return a < b ? a : b;
}

static void frames_skip(struct piece *in, size_t n)
{
	in->p += n;
	in->n -= n;
}

/* Appends bytes of @in to the buffered frame, up to @want bytes in total. */
static int fill_part(struct frames *frames, struct piece *in, size_t want)
{
	size_t n = min_size(want - frames->part.len, in->n);
	int r = buf_append(&frames->part, in->p, n);

	if (r == 0)
		frames_skip(in, n);
	return r;
}

/* Doubles the buffer for data, up to the announced size. */
static int grow_data(struct frames *frames, uint64_t announced)
{
	size_t cap = frames->data_cap > 0 ? frames->data_cap * 2 : FRAMES_DATA_FIRST;
	uint8_t *body;

	if (cap > announced)
		cap = (size_t)announced;
	body = raft_realloc(frames->data, cap);
	if (!body)
		return -ENOMEM;
	frames->data = body;
	frames->data_cap = cap;
	return 0;
}

static int fill_data(struct frames *frames, struct piece *in, uint64_t announced)
{
	while (in->n > 0 && frames->data_len < announced) {
		size_t n;

		if (frames->data_len == frames->data_cap && grow_data(frames, announced) < 0)
			return -ENOMEM;
		n = min_size(frames->data_cap - frames->data_len, in->n);
		memcpy(frames->data + frames->data_len, in->p, n);
		frames->data_len += n;
		frames_skip(in, n);
	}
	return 0;
}

/* Delivers the buffered frame, which is complete. */
static int deliver(struct frames *frames, const struct frames_head *head, frames_fn fn, void *arg,
		   struct err *e)
{
	void *data = frames->data;
	int r;

	frames->data = NULL;
	frames->data_len = frames->data_cap = 0;
	r = fn(arg, head, frames->part.data + FRAMES_HEAD, data, e);
	if (r < 0)
		return r;
	buf_reset(&frames->part);
	if (frames->part.cap > PART_KEEP)
		buf_deinit(&frames->part);
	return 0;
}

/* Reads up to the end of the frame or of @in. */
static int read_frame(struct frames *frames, struct piece *in, frames_fn fn, void *arg,
		      struct err *e)
{
	struct frames_head head;
	int r;

	if (frames->part.len < FRAMES_HEAD) {
		r = fill_part(frames, in, FRAMES_HEAD);
		if (r < 0 || frames->part.len < FRAMES_HEAD)
			return r;
		head = get_head(frames->part.data);
		r = check_head(frames, &head, e);
		if (r < 0)
			return r;
	}
	head = get_head(frames->part.data);
	r = fill_part(frames, in, FRAMES_HEAD + (size_t)head.len);
	if (r < 0 || frames->part.len < FRAMES_HEAD + (size_t)head.len)
		return r;
	r = fill_data(frames, in, head.data);
	if (r < 0 || frames->data_len < head.data)
		return r;
	return deliver(frames, &head, fn, arg, e);
}

int frames_feed(struct frames *frames, const uint8_t *bytes, size_t n, frames_fn fn, void *arg,
		struct err *e)
{
	struct piece in = { bytes, n };
	int r = 0;

	while (r == 0 && in.n > 0)
		r = read_frame(frames, &in, fn, arg, e);
	return r == -ENOMEM ? err_sys(e, r, "receiving a frame") : r;
}
