#include "cluster/journal/journal_keep.h"

#include <errno.h>
#include <unistd.h>

#include "util/buf.h"
#include "util/path.h"

#define READ_BYTES (256u << 10)
#define WRITE_BYTES (64u << 10)

struct keeper {
	journal_keeps keeps;
	int64_t since_s;
	uint64_t total; /* total size of the selected lines */
	uint64_t skip;  /* how many of the first of these bytes to skip, so that the rest fits */
	int out;        /* -1: only count */
	struct buf gathered;
};

static int write_gathered(struct keeper *keeper)
{
	int r = path_write_all(keeper->out, keeper->gathered.data, keeper->gathered.len);

	buf_reset(&keeper->gathered);
	return r;
}

/* @n includes the newline. */
static int select_line(struct keeper *keeper, const char *line, size_t n)
{
	uint64_t at = keeper->total;
	int r;

	if (!keeper->keeps(line, n - 1, keeper->since_s))
		return 0;
	keeper->total += n;
	if (keeper->out < 0 || at < keeper->skip)
		return 0;
	r = buf_append(&keeper->gathered, line, n);
	return r < 0 || keeper->gathered.len < WRITE_BYTES ? r : write_gathered(keeper);
}

static int take_lines(struct keeper *keeper, struct buf *input)
{
	size_t at = 0;
	int r = 0;

	while (r == 0 && at < input->len) {
		const char *line = (const char *)input->data + at;
		const char *end = memchr(line, '\n', input->len - at);

		if (!end)
			break;
		r = select_line(keeper, line, (size_t)(end - line) + 1);
		at += (size_t)(end - line) + 1;
	}
	if (at > 0)
		memmove(input->data, input->data + at, input->len - at);
	input->len -= at;
	return r;
}

static int walk_part(struct keeper *keeper, const struct journal_part *part)
{
	struct buf input = BUF_INIT(0);
	uint64_t at = 0;
	int r = 0;

	while (r == 0 && part->fd >= 0 && at < part->len) {
		size_t want = part->len - at < READ_BYTES ? (size_t)(part->len - at) : READ_BYTES;
		ssize_t n;

		r = buf_reserve(&input, want);
		if (r < 0)
			break;
		n = pread(part->fd, input.data + input.len, want, (off_t)at);
		if (n <= 0) {
			r = n < 0 ? -errno : -EIO;
			break;
		}
		at += (uint64_t)n;
		input.len += (size_t)n;
		r = take_lines(keeper, &input);
	}
	buf_deinit(&input);
	return r;
}

static int walk_both(struct keeper *keeper, const struct journal_part *first,
		     const struct journal_part *second)
{
	const int r = walk_part(keeper, first);

	return r < 0 ? r : walk_part(keeper, second);
}

int journal_keep(const struct journal_part *first, const struct journal_part *second, size_t max,
		 journal_keeps keeps, int64_t since_s, int out)
{
	struct keeper keeper = { .keeps = keeps, .since_s = since_s, .out = -1 };
	int r;

	/* The first pass only counts, so that the second one knows how many bytes to skip. */
	r = walk_both(&keeper, first, second);
	if (r < 0)
		return r;
	keeper.skip = keeper.total > max ? keeper.total - max : 0;
	keeper.total = 0;
	keeper.out = out;
	r = walk_both(&keeper, first, second);
	if (r == 0)
		r = write_gathered(&keeper);
	buf_deinit(&keeper.gathered);
	return r;
}
