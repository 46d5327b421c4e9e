#include "types/unixfs_cursor.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

struct step {
	uint64_t from, end; /* The block and those below it have this range of the file. */
	size_t cid_at;      /* Its CID reaches from here to the CID of the next step. */
};

size_t unixfs_cursor_depth(const struct unixfs_cursor *cursor)
{
	return cursor->steps.len / sizeof(struct step);
}

void unixfs_cursor_deinit(struct unixfs_cursor *cursor)
{
	buf_deinit(&cursor->steps);
	buf_deinit(&cursor->cids);
}

static int invalid(const struct unixfs_file *file, const char *reason)
{
	return err_set(file->error, -EIO,
		       "cannot read %.100s: %s. Add the content again from its source",
		       cid_text(file->cid).s, reason);
}

/* Goes up to the lowest block of the path that covers @off. */
static void climb(struct unixfs_cursor *cursor, const struct unixfs_file *file, uint64_t off,
		  struct cid *ret_cid, struct unixfs_span *ret)
{
	const struct step *steps = (const void *)cursor->steps.data;

	for (size_t depth = unixfs_cursor_depth(cursor); depth > 0; depth--) {
		const struct step *step = &steps[depth - 1];

		if (step->from <= off && off < step->end) {
			ret_cid->len = (uint16_t)(cursor->cids.len - step->cid_at);
			memcpy(ret_cid->bytes, cursor->cids.data + step->cid_at, ret_cid->len);
			*ret = (struct unixfs_span){ .from = step->from, .end = step->end };
			return;
		}
		cursor->steps.len -= sizeof(*step);
		cursor->cids.len = step->cid_at;
	}
	cid_copy(ret_cid, file->cid);
	*ret = (struct unixfs_span){ .end = file->size };
}

/* Adds the child of @block that covers @off to the path. @from is the offset of @block. */
static int descend(struct unixfs_cursor *cursor, const struct unixfs_file *file,
		   const struct unixfs *block, uint64_t from, uint64_t off)
{
	struct step step = { .cid_at = cursor->cids.len };
	struct unixfs_entry child;
	struct cid cid;
	int r;

	if (unixfs_index_part(block, off - from, &child, &step.from) < 0)
		return invalid(file, "its blocks have fewer bytes than its size");
	if (cid_from_bytes(child.cid, child.cid_len, &cid, NULL) < 0)
		return invalid(file, "one of its links has no valid CID");
	if (cursor->cids.len + cid.len > UNIXFS_PATH_BYTES_MAX ||
	    cursor->steps.len > UNIXFS_PATH_BYTES_MAX)
		return invalid(file, "its tree of blocks is too deep");
	step.from += from;
	step.end = step.from + child.size;
	assert(step.from <= off && off < step.end);
	r = buf_reserve(&cursor->cids, cid.len);
	if (r == 0)
		r = buf_append(&cursor->steps, &step, sizeof(step));
	return r < 0 ? r : buf_append(&cursor->cids, cid.bytes, cid.len);
}

int unixfs_cursor_seek(struct unixfs_cursor *cursor, const struct unixfs_file *file, uint64_t off,
		       struct unixfs_span *ret)
{
	for (;;) {
		struct unixfs block;
		struct cid cid;
		int r;

		climb(cursor, file, off, &cid, ret);
		r = file->get(file->arg, &cid, &block);
		if (r != 0)
			return r;
		if (block.flaw)
			return invalid(file, block.flaw);
		if (block.type != UNIXFS_FILE ||
		    (unixfs_cursor_depth(cursor) > 0 &&
		     (block.opaque || block.size != ret->end - ret->from)))
			return invalid(file, "one of its blocks is no file of the stated size");
		if (off - ret->from < block.n) {
			ret->end = ret->from + block.n;
			ret->p = block.data + (off - ret->from);
			ret->n = (size_t)(ret->end - off);
			return 0;
		}
		r = descend(cursor, file, &block, ret->from, off);
		if (r < 0)
			return r;
	}
}
