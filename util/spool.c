#include "util/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "util/path.h"

#define CAP_MIN 4096u
#define STEP_MAX (8u << 20) /* doubling a large file would need twice the disk space */

void spool_seal(struct spool *s)
{
	if (s->in_file && s->fd >= 0)
		close(s->fd);
	s->fd = -1;
}

void spool_deinit(struct spool *s)
{
	if (s->in_file) {
		munmap(s->data, s->cap);
		spool_seal(s);
	} else {
		free(s->data);
	}
	*s = (struct spool){ .folder = s->folder };
}

/* Maps the file, or more of it. A page without disk space would end the process with SIGBUS. */
static int spool_map(struct spool *s, int fd, size_t cap)
{
	size_t from = s->in_file ? s->cap : 0;
	int r = -posix_fallocate(fd, (off_t)from, (off_t)(cap - from));
	void *p;

	if (r < 0)
		return r;
	p = s->in_file ? mremap(s->data, s->cap, cap, MREMAP_MAYMOVE)
		       : mmap(NULL, cap, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (p == MAP_FAILED)
		return -errno;
	s->data = p;
	s->cap = cap;
	return 0;
}

/* Moves the array from the heap into a new file. */
static int spool_move(struct spool *s, size_t cap)
{
	uint8_t *old = s->data;
	int fd = path_unnamed(s->folder), r;

	if (fd < 0)
		return fd;
	r = spool_map(s, fd, cap);
	if (r < 0) {
		close(fd);
		return r;
	}
	if (s->len > 0)
		memcpy(s->data, old, s->len);
	free(old);
	s->in_file = true;
	s->fd = fd;
	return 0;
}

static int spool_grow(struct spool *s, size_t cap)
{
	uint8_t *p;
	int r;

	if (s->in_file)
		return spool_map(s, s->fd, cap);
	if (cap > SPOOL_HEAP) {
		r = spool_move(s, cap);
		if (r == 0 || cap > SPOOL_HEAP_MAX)
			return r;
	}
	p = realloc(s->data, cap);
	if (!p)
		return -ENOMEM;
	s->data = p;
	s->cap = cap;
	return 0;
}

int spool_reserve(struct spool *s, size_t n)
{
	size_t cap = s->cap;

	if (n > SIZE_MAX / 4 - s->len)
		return -ENOMEM;
	if (s->len + n <= cap)
		return 0;
	if (cap < CAP_MIN)
		cap += CAP_MIN;
	else if (cap < STEP_MAX)
		cap *= 2;
	else
		cap += STEP_MAX;
	return spool_grow(s, cap > s->len + n ? cap : s->len + n);
}

int spool_append(struct spool *s, const void *p, size_t n)
{
	int r = spool_reserve(s, n);

	if (r < 0 || n == 0)
		return r;
	memcpy(s->data + s->len, p, n);
	s->len += n;
	return 0;
}
