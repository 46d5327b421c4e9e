#include "consensus/crdt/pending.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/crdt/local.h"
#include "store/blocks.h"
#include "store/pinset.h"
#include "types/hash.h"

/* The header of a pending operation. The CID follows, and then the value. In place of a value, a
 * removal has the numbers of the blocks whose elements it removes. */
struct pending_head {
	uint16_t cid_len;
	uint8_t unpin;
	uint8_t seen; /* 1: a removal lists its blocks; 0 (old stores): it removes all */
};

static int record(struct store_txn *txn, const struct consensus_change *change,
		  const struct buf *rest)
{
	struct pending_head head = { .cid_len = change->cid.len,
				     .unpin = change->unpin,
				     .seen = change->unpin };
	struct buf encoded = BUF_INIT(0);
	int r = buf_append(&encoded, &head, sizeof(head));

	if (r == 0)
		r = buf_append(&encoded, change->cid.bytes, change->cid.len);
	if (r == 0)
		r = buf_append(&encoded, rest->data, rest->len);
	if (r == 0)
		r = pending_add(txn, encoded.data, encoded.len);
	buf_deinit(&encoded);
	return r;
}

/* Records a removal with the list of the key's current elements, so that pins which other peers add
 * before the delta is created are retained. */
static int record_removal(struct store_txn *txn, const struct consensus_change *change,
			  uint64_t kid)
{
	struct buf seen = BUF_INIT(0);
	int r = local_seen(txn, kid, &seen);

	if (r == 0)
		r = record(txn, change, &seen);
	buf_deinit(&seen);
	return r;
}

int pending_apply(struct store_txn *txn, struct consensus_change *change)
{
	struct sortkey sortkey;
	struct key_row row;
	int r;

	sortkey_of_cid(change->cid.bytes, change->cid.len, &sortkey);
	r = pinset_key_make(txn, &sortkey, &row);
	if (r < 0)
		return r;
	change->serial = row.serial;
	change->applied = !change->unpin || row.serial != 0;
	if (!change->applied)
		return 0;
	if (change->unpin)
		r = pinset_unset(txn, &sortkey, &row);
	else /* the priority stays 0 until the pin is written to a block */
		r = pinset_set(txn, &sortkey, &row, &change->cid, change->value.data,
			       change->value.len, 0, PIN_ROW_PENDING, 0);
	if (r < 0)
		return r;
	if (change->unpin)
		return record_removal(txn, change, row.kid);
	change->serial = row.serial;
	return record(txn, change, &change->value);
}

struct pending_ref {
	uint8_t cid[16]; /* BLAKE2b-128 of the CID */
	uint64_t seq;
};

static int by_seq(const void *a, const void *b)
{
	const struct pending_ref *x = a, *y = b;

	return (x->seq > y->seq) - (x->seq < y->seq);
}

static int by_cid(const void *a, const void *b)
{
	const struct pending_ref *x = a, *y = b;
	int c = memcmp(x->cid, y->cid, sizeof(x->cid));

	return c ? c : by_seq(a, b);
}

/* Parses a pending operation. The value of @change holds the bytes after the CID, even for a
 * removal. */
static int pending_parse(const void *data, size_t n, struct pending_head *ret,
			 struct consensus_change *change)
{
	struct pending_head head;

	if (n < sizeof(head))
		return -EBADMSG;
	memcpy(&head, data, sizeof(head));
	if (n - sizeof(head) < head.cid_len)
		return -EBADMSG;
	*ret = head;
	buf_reset(&change->value);
	if (buf_append(&change->value, (const uint8_t *)data + sizeof(head) + head.cid_len,
		       n - sizeof(head) - head.cid_len) < 0)
		return -ENOMEM;
	return cid_from_bytes((const uint8_t *)data + sizeof(head), head.cid_len, &change->cid,
			      NULL);
}

/* Reads all pending operations, and returns the last one of each CID, in order. */
static int pending_collect(struct store_txn *txn, struct pending_ref **ret, size_t *ret_n)
{
	size_t cap = (size_t)store_info(txn)->pending + 1, n = 0, keep = 0;
	struct pending_ref *list = calloc(cap, sizeof(*list));
	struct consensus_change change = { 0 };
	struct pending_head head;
	uint64_t seq = 0;
	const void *data;
	size_t len;
	int r = 0;

	if (!list)
		return -ENOMEM;
	while (n < cap && (r = pending_next(txn, seq, &seq, &data, &len)) == 0) {
		r = pending_parse(data, len, &head, &change);
		if (r < 0)
			break;
		list[n].seq = seq;
		hash_blake2b(list[n++].cid, 16, change.cid.bytes, change.cid.len);
	}
	buf_deinit(&change.value);
	if (r < 0 && r != -ENOENT) {
		free(list);
		return r;
	}
	qsort(list, n, sizeof(*list), by_cid);
	for (size_t i = 0; i < n; i++)
		if (i + 1 == n || memcmp(list[i + 1].cid, list[i].cid, 16) != 0)
			list[keep++] = list[i];
	qsort(list, keep, sizeof(*list), by_seq);
	*ret = list;
	*ret_n = keep;
	return 0;
}

static int cut_one(struct local_delta *delta, uint64_t seq)
{
	struct consensus_change change = { 0 };
	struct pending_head head = { 0 };
	uint64_t found, serial;
	const void *bytes;
	size_t len;
	int r = pending_next(delta->txn, seq - 1, &found, &bytes, &len);

	if (r < 0)
		return r;
	r = pending_parse(bytes, len, &head, &change);
	if (r < 0)
		goto out_value;
	if (local_full(delta) || local_has(delta, &change.cid)) {
		r = local_cut(delta);
		if (r < 0)
			goto out_value;
	}
	if (head.unpin)
		r = local_del(delta, &change.cid, head.seen ? &change.value : NULL, &serial);
	else
		r = local_put(delta, &change.cid, change.value.data, change.value.len, 0, &serial);

out_value:
	buf_deinit(&change.value);
	return r < 0 ? r : 0;
}

int pending_cut(struct store_txn *txn)
{
	struct pending_ref *list;
	struct local_delta local;
	struct cid head;
	size_t n;
	int r = pending_collect(txn, &list, &n);

	if (r < 0)
		return r;
	r = local_begin(&local, txn);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = cut_one(&local, list[i].seq);
	if (r == 0)
		r = local_finish(&local, &head);
	local_clear(&local);
	free(list);
	return r < 0 ? r : pending_clear(txn);
}
