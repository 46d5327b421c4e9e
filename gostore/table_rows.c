#include "gostore/table_rows.h"

#include <errno.h>

struct rows rows_open(struct span block, struct buf *key)
{
	struct rows rows = { .cursor.bad = true, .key = key };
	uint64_t tail; /* the size of the restart offsets and their count */

	if (block.n < 4)
		return rows;
	tail = (bytes_le32(block.p + block.n - 4) + 1ull) * 4;
	if (tail > block.n)
		return rows;
	rows.cursor = cursor_of((struct span){ block.p, block.n - tail });
	if (key)
		buf_reset(key);
	return rows;
}

int rows_next(struct rows *rows, struct span *key, struct span *value)
{
	uint64_t shared, own, n;
	int err;

	if (rows->cursor.p == rows->cursor.end)
		return rows->cursor.bad ? -EBADMSG : 0;
	shared = cursor_varint(&rows->cursor);
	own = cursor_varint(&rows->cursor);
	n = cursor_varint(&rows->cursor);
	*key = cursor_take(&rows->cursor, own);
	*value = cursor_take(&rows->cursor, n);
	if (rows->cursor.bad)
		return -EBADMSG;
	if (!rows->key)
		return 1;
	if (shared > rows->key->len)
		return -EBADMSG;
	rows->key->len = shared;
	err = buf_append(rows->key, key->p, key->n);
	*key = (struct span){ rows->key->data, rows->key->len };
	if (err == -EFBIG)
		return -EBADMSG;
	return err == 0 ? 1 : err;
}
