#include "consensus/crdt/local.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/crdt/merge.h"
#include "store/blocks.h"
#include "store/pinset.h"
#include "util/array.h"

#define ENTRY_BYTES_MAX (2 * CID_TEXT_MAX) /* encoded size of an entry without its value */
#define LINK_BYTES_MAX 64

static uint64_t next_height(uint64_t height)
{
	return height < UINT64_MAX ? height + 1 : height;
}

int local_begin(struct local_delta *local, struct store_txn *txn)
{
	uint64_t number = 0, height, n;
	struct block_row row;
	int r = heads_count(txn, &n);

	*local = (struct local_delta){ .txn = txn, .height = 1 };
	cid_set_init(&local->seen);
	if (r < 0)
		return r;
	local->links =
	    calloc((n < BLOCK_LINKS_MAX ? n : BLOCK_LINKS_MAX) + 1, sizeof(*local->links));
	if (!local->links)
		return -ENOMEM;
	while ((r = heads_next(txn, &number, &height)) == 0) {
		if (next_height(height) > local->height)
			local->height = next_height(height);
		/* Heads beyond the limit remain heads, and a later block links to them. */
		if (local->n_links == BLOCK_LINKS_MAX)
			continue;
		r = blocks_row(txn, number, &row);
		if (r < 0)
			break;
		cid_copy(&local->links[local->n_links++], &row.cid);
		local->last_link = number;
	}
	if (r != -ENOENT) {
		local_clear(local);
		return r;
	}
	return 0;
}

void local_clear(struct local_delta *local)
{
	free(local->links);
	cid_set_deinit(&local->seen);
	delta_draft_deinit(&local->draft);
	*local = (struct local_delta){ 0 };
}

bool local_full(const struct local_delta *local)
{
	return local->draft.size > DELTA_BATCH_MAX;
}

bool local_has(const struct local_delta *local, const struct cid *cid)
{
	return cid_set_has(&local->seen, cid);
}

static int add_entry(struct local_delta *local, const struct cid *cid, bool tombstone,
		     const void *value, size_t n)
{
	int r = delta_draft_add(&local->draft, cid, tombstone, value, n);

	if (r < 0)
		return r;
	/* The number is reserved with the first entry, so that an empty delta changes nothing. */
	if (local->draft.n == 1)
		local->number = blocks_reserve(local->txn);
	r = cid_set_add(&local->seen, cid);
	return r < 0 ? r : 0;
}

/* Finds the greatest height among the blocks that have a living element of the key. */
static int living_height(const struct store_txn *txn, uint64_t kid, uint64_t *ret)
{
	uint64_t number = 0;
	int r;

	*ret = 0;
	while ((r = living_next(txn, kid, &number)) == 0) {
		struct block_row block;

		r = blocks_row(txn, number, &block);
		if (r < 0)
			return r;
		if (block.height > *ret)
			*ret = block.height;
	}
	return r == -ENOENT ? 0 : r;
}

/* Finds the priority of the value that other peers have for the key. They do not know a pending
 * value. */
static int height_of(const struct store_txn *txn, const struct key_row *key, uint64_t *ret)
{
	struct pin_row row;
	int r;

	*ret = 0;
	if (key->serial == 0)
		return 0;
	r = pinset_raw(txn, key->serial, &row);
	if (r < 0)
		return r;
	if (row.flags & PIN_ROW_PENDING)
		return living_height(txn, key->kid, ret);
	*ret = row.priority;
	return 0;
}

/* The priority of a delta must be above that of the present value, or other peers would retain the
 * old value. Only two things prevent this: a block that is partly merged and so no head yet, and
 * heights that a malicious peer invented. Sets *@ret to the entry of the key. */
static int raise_height(struct local_delta *local, const struct cid *cid,
			const struct sortkey *sortkey, struct key_row *ret)
{
	uint64_t height, serial;
	int r = pinset_key_prepare(local->txn, sortkey, ret);

	if (r < 0)
		return r;
	r = height_of(local->txn, ret, &height);
	if (r < 0 || height < local->height)
		return r;
	if (local->draft.n > 0)
		r = local_cut(local);
	if (r < 0)
		return r;
	if (height >= local->height)
		local->height = next_height(height);
	if (height == UINT64_MAX) /* No priority can beat the value, so tombstones remove it. */
		r = local_del(local, cid, NULL, &serial);
	return r < 0 ? r : pinset_key(local->txn, sortkey, ret);
}

int local_put(struct local_delta *local, const struct cid *cid, const void *value, size_t len,
	      uint8_t rank, uint64_t *ret_serial)
{
	struct sortkey key;
	struct key_row row;
	size_t overhead = ENTRY_BYTES_MAX + DELTA_NONCE_BYTES_MAX + local->n_links * LINK_BYTES_MAX;
	int r;

	sortkey_of_cid(cid->bytes, cid->len, &key);
	if (local->draft.n > 0 && local->draft.size + len + overhead > BLOCK_BYTES_MAX) {
		r = local_cut(local);
		if (r < 0)
			return r;
	}
	r = raise_height(local, cid, &key, &row);
	if (r < 0)
		return r;
	r = add_entry(local, cid, false, value, len);
	if (r < 0)
		return r;
	r = elements_add(local->txn, row.kid, local->number);
	if (r < 0)
		return r;
	r = pinset_set(local->txn, &key, &row, cid, value, len, local->height, 0, rank);
	if (r < 0)
		return r;
	*ret_serial = row.serial;
	return 0;
}

/* ---- removal ---- */

struct living {
	uint64_t number;
	struct buf id;
};

static int by_id(const void *a, const void *b)
{
	const struct living *x = a, *y = b;
	size_t n = x->id.len < y->id.len ? x->id.len : y->id.len;
	int c = memcmp(x->id.data, y->id.data, n);

	return c ? c : (x->id.len > y->id.len) - (x->id.len < y->id.len);
}

static int living_add(struct local_delta *local, uint64_t number, struct living **list, size_t *n)
{
	struct block_row block;
	struct living *elements;
	int r;

	if (array_room(*list, *n) < 0)
		return -ENOMEM;
	elements = *list;
	elements[*n] = (struct living){ .number = number };
	r = blocks_row(local->txn, number, &block);
	if (r == 0)
		r = block_element_id(&block.cid, &elements[*n].id);
	(*n)++;
	return r;
}

int local_seen(const struct store_txn *txn, uint64_t kid, struct buf *ret)
{
	uint64_t number = 0;
	int r;

	while ((r = living_next(txn, kid, &number)) == 0) {
		r = buf_append(ret, &number, sizeof(number));
		if (r < 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

/* Collects the key's elements that are in the blocks @seen and have no tombstone. */
static int living_of(struct local_delta *local, uint64_t kid, const struct buf *seen,
		     struct living **list, size_t *n)
{
	uint64_t number;

	for (size_t at = 0; at + sizeof(number) <= seen->len; at += sizeof(number)) {
		int r;

		memcpy(&number, seen->data + at, sizeof(number));
		r = tombstones_has(local->txn, kid, number);
		if (r == 0)
			r = living_add(local, number, list, n);
		if (r < 0)
			return r;
	}
	return 0;
}

static int tombstone_put(struct local_delta *local, const struct cid *cid, uint64_t kid,
			 const struct living *element)
{
	/* A pin that was changed thousands of times needs more tombstones than fit into one
	 * block. */
	int r = local_full(local) ? local_cut(local) : 0;

	if (r == 0)
		r = add_entry(local, cid, true, element->id.data, element->id.len);
	return r < 0 ? r : tombstones_add(local->txn, kid, element->number);
}

/* Recomputes the value of the key from the remaining elements. */
static int recompute(struct store_txn *txn, const struct cid *cid)
{
	struct delta_entry entry = { 0 };
	struct buf key = BUF_INIT(0);
	size_t read;
	int r = delta_pin_key(cid, &key);

	entry.key = (const char *)key.data;
	entry.key_len = key.len;
	if (r == 0)
		r = set_recompute(txn, &entry, NULL, &read);
	buf_deinit(&key);
	return r;
}

int local_del(struct local_delta *local, const struct cid *cid, const struct buf *only,
	      uint64_t *ret_serial)
{
	struct living *list = NULL;
	struct buf all = BUF_INIT(0);
	struct sortkey sortkey;
	struct key_row row;
	size_t n = 0;
	int r;

	sortkey_of_cid(cid->bytes, cid->len, &sortkey);
	r = pinset_key(local->txn, &sortkey, &row);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = only ? 0 : local_seen(local->txn, row.kid, &all);
	if (r == 0)
		r = living_of(local, row.kid, only ? only : &all, &list, &n);
	buf_deinit(&all);
	if (r == 0 && n > 1)
		qsort(list, n, sizeof(*list), by_id);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = tombstone_put(local, cid, row.kid, &list[i]);
	*ret_serial = row.serial;
	if (r == 0)
		r = only ? recompute(local->txn, cid) : pinset_unset(local->txn, &sortkey, &row);
	for (size_t i = 0; i < n; i++)
		buf_deinit(&list[i].id);
	free(list);
	return r < 0 ? r : n > 0;
}

/* ---- creating the block ---- */

/* Add the new head first: a table that becomes empty and is filled again needs another page each
 * time. */
static int heads_replace(struct local_delta *local)
{
	uint64_t number = 0, height;
	int r = heads_put(local->txn, local->number, local->height);

	while (r == 0 && (r = heads_next(local->txn, &number, &height)) == 0)
		if (number != local->number && number <= local->last_link)
			r = heads_del(local->txn, number);
	return r == -ENOENT ? 0 : r;
}

static int element_move(struct local_delta *local, const struct delta_entry *entry)
{
	struct sortkey sortkey;
	struct key_row row;
	struct cid cid;
	int r;

	sortkey_of_delta_key(entry->key, entry->key_len, &sortkey, &cid);
	r = pinset_key(local->txn, &sortkey, &row);
	return r < 0 ? r : elements_del(local->txn, row.kid, local->number);
}

/* Handles a block that another peer has also created, by making the same change on the same heads.
 * The block already has a number, because another block links to it or its elements are known, and
 * its state is stored under that number. So it is merged like a received block. */
static int finish_known(struct local_delta *local, const struct delta *delta, const struct cid *cid,
			const struct buf *block)
{
	size_t read;
	int r = 0;

	for (size_t i = 0; r == 0 && i < delta->n_elements; i++)
		r = element_move(local, &delta->elements[i]);
	if (r == 0)
		r = merge_block(local->txn, cid, block->data, block->len, NULL, NULL);
	for (size_t i = 0; r >= 0 && i < delta->n_elements; i++)
		r = set_recompute(local->txn, &delta->elements[i], NULL, &read);
	return r < 0 ? r : 0;
}

int local_finish(struct local_delta *local, struct cid *ret_head)
{
	struct buf block = BUF_INIT(BLOCK_BYTES_MAX);
	struct block_row row;
	struct block_id id;
	struct delta delta;
	int r;

	if (local->draft.n == 0)
		return 0;
	r = delta_draft_read(&local->draft, local->height, &delta);
	if (r < 0)
		return r;
	delta.nonce = local->nonce;
	r = block_encode(&delta, local->links, local->n_links, &block);
	if (r < 0)
		goto out_free;
	block_cid(block.data, block.len, ret_head);
	block_id_of_cid(ret_head, &id);
	r = blocks_find(local->txn, &id, &row);
	if (r == 0) {
		r = finish_known(local, &delta, ret_head, &block);
	} else if (r == -ENOENT) {
		r = blocks_put_reserved(local->txn, local->number, ret_head, block.data, block.len,
					local->height);
		if (r == 0)
			r = heads_replace(local);
	}
out_free:
	free(delta.elements);
	buf_deinit(&block);
	return r;
}

int local_cut(struct local_delta *local)
{
	struct store_txn *txn = local->txn;
	const uint64_t nonce = local->nonce;
	struct cid head;
	int r = local_finish(local, &head);

	local_clear(local);
	if (r == 0)
		r = local_begin(local, txn);
	local->nonce = nonce;
	return r;
}
