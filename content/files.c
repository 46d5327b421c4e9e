/*
 * The bytes of files. A large file is a tree of blocks, whose leaves have the bytes. While a
 * program reads in order, the blocks that it will read next are asked for; otherwise only those
 * that it reads.
 */
#include <errno.h>

#include "content/internal.h"

#define AHEAD_MAX ((uint64_t)8 << 20)
#define DEPTH_MAX 16 /* a file with blocks of 256 KiB and 2 TiB has 4 */
/* The kernel can send two reads in the wrong order. */
#define NEAR ((uint64_t)1 << 20)

/* Bytes of a file that are in one block, or would be if it were here. */
struct part {
	const uint8_t *p;
	size_t n;
	uint64_t from, end; /* in the file: of the last block that was asked for */
};

/* The bytes from @off to the end of their block. Sets from and end also with CONTENT_WAIT. */
static int find_part(struct content_task *t, const struct reader *r, uint64_t off, struct part *ret)
{
	struct cid cid = r->cid;
	struct unixfs_entry e;
	struct unixfs u;
	uint64_t start;
	int status;

	*ret = (struct part){ .end = r->size };
	for (unsigned depth = 0; depth < DEPTH_MAX; depth++) {
		status = block_get(t, &cid, 0, &u);
		if (status != 0)
			return status;
		if (u.type != UNIXFS_FILE)
			break;
		if (off - ret->from < u.n) {
			ret->p = u.data + (off - ret->from);
			ret->n = u.n - (size_t)(off - ret->from);
			return 0;
		}
		if (unixfs_part(&u, off - ret->from, &e, &start) < 0 ||
		    cid_from_bytes(e.cid, e.cid_len, &cid, NULL) < 0)
			break;
		ret->from += start;
		ret->end = ret->from + e.size;
	}
	return err_set(&t->error, -EIO, "the blocks of the file do not match its size");
}

/* Asks for the blocks after @off that a program which reads in order needs next, some MiB at a
 * time. */
static void ask_ahead(struct content_task *t, struct reader *r, uint64_t off)
{
	uint64_t ahead = r->in_order < AHEAD_MAX ? r->in_order : AHEAD_MAX;
	struct part part;

	if (r->asked < off)
		r->asked = off;
	if (ahead == 0 || r->asked >= r->size || r->asked >= off + ahead / 2)
		return;
	while (r->asked < off + ahead && r->asked < r->size) {
		/* The rest of a part that is too large for a block is known when that has come. */
		if (find_part(t, r, r->asked, &part) < 0 || part.end - part.from > KUBO_BLOCK_MAX)
			break;
		r->asked = part.end;
	}
}

int reader_get(struct content_task *t, struct reader *r, uint64_t off, size_t n, struct buf *out)
{
	struct part part;
	int status = 0;

	if (off >= r->size)
		return 0;
	if (n > r->size - off)
		n = (size_t)(r->size - off);
	if (off + NEAR < r->next || off > r->next + NEAR)
		r->in_order = r->asked = 0;
	ask_ahead(t, r, off + n);
	for (uint64_t at = off; status == 0 && at < off + n; at += part.n) {
		status = find_part(t, r, at, &part);
		if (status == 0 && part.n > off + n - at)
			part.n = (size_t)(off + n - at);
		if (status == 0)
			status = buf_append(out, part.p, part.n);
	}
	if (status == 0) {
		r->in_order += n;
		r->next = off + n;
	}
	return status;
}
