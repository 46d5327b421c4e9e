#include "gostore/table_rows.h"

#include <errno.h>

struct rows rows_open(struct span block, struct buf *key)
{
	struct rows r = { .c.bad = true, .key = key };
	uint64_t tail; /* positions of some complete keys, and their number */

	if (block.n < 4)
		return r;
	tail = (bytes_le32(block.p + block.n - 4) + 1ull) * 4;
	if (tail > block.n)
		return r;
	r.c = cursor_of((struct span){ block.p, block.n - tail });
	if (key)
		buf_reset(key);
	return r;
}

int rows_next(struct rows *r, struct span *key, struct span *value)
{
	uint64_t shared, own, n;
	int err;

	if (r->c.p == r->c.end)
		return r->c.bad ? -EBADMSG : 0;
	shared = cursor_varint(&r->c);
	own = cursor_varint(&r->c);
	n = cursor_varint(&r->c);
	*key = cursor_take(&r->c, own);
	*value = cursor_take(&r->c, n);
	if (r->c.bad)
		return -EBADMSG;
	if (!r->key)
		return 1;
	if (shared > r->key->len)
		return -EBADMSG;
	r->key->len = shared;
	err = buf_append(r->key, key->p, key->n);
	*key = (struct span){ r->key->data, r->key->len };
	if (err == -EFBIG)
		return -EBADMSG;
	return err == 0 ? 1 : err;
}
