#include "consensus/crdt/merge_many.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/crdt/local.h"
#include "consensus/crdt/merge.h"
#include "store/pages.h"
#include "store/pinset.h"
#include "store/sortkey.h"
#include "util/container.h"

#define LOG_AREA "crdt"
#include "util/log.h"

#define GROUP_BLOCKS_MAX 16384
#define GROUP_PINS_MAX 1024
#define GROUP_BYTES_MAX (24u << 20) /* memory of a group */
#define PART_BYTES (16u << 20)      /* pages that one transaction may dirty, approximately */

struct merge_many {
	struct store *store;
	struct merge *set[GROUP_BLOCKS_MAX];
	size_t n, bytes;
	struct store_txn *txn; /* the transaction of @delta, or NULL */
	struct local_delta delta;
	unsigned pins; /* in @delta */
};

struct own_block {
	struct merge merge;
	struct cid cid;
	uint8_t bytes[];
};

static void drop_group(struct merge_many *many)
{
	for (size_t i = 0; i < many->n; i++) {
		merge_close(many->set[i]);
		free(container_of(many->set[i], struct own_block, merge));
	}
	many->n = many->bytes = 0;
}

static int merge_group(struct merge_many *many, struct err *e)
{
	struct merge *culprit;
	struct store_txn *txn;
	size_t done = 0, budget;
	int r = 0;

	while (r == 0 && done < many->n) {
		r = store_write(many->store, &txn);
		if (r < 0)
			break;
		names_later(txn);
		budget = PART_BYTES / store_page_bytes(txn);
		r = store_write_end(txn, merge_step(many->set, many->n, txn, &budget, &culprit));
		for (done = 0; done < many->n && merge_is_done(many->set[done]); done++)
			;
	}
	drop_group(many);
	return r < 0 ? err_sys(e, r, "merging the history") : 0;
}

int merge_many_new(struct store *store, struct merge_many **ret)
{
	struct merge_many *many = calloc(1, sizeof(*many));

	if (!many)
		return -ENOMEM;
	many->store = store;
	*ret = many;
	return 0;
}

int merge_many_add(struct merge_many *many, const uint8_t *bytes, size_t n, struct err *e)
{
	struct err why = { 0 };
	struct own_block *block;
	struct block_row row;
	struct store_txn *txn;
	struct cid cid;
	int r = store_read(many->store, &txn);

	block_cid(bytes, n, &cid);
	if (r == 0) {
		r = merge_was_done(txn, &cid, &row);
		store_read_end(txn);
	}
	if (r != 0)
		return r < 0 ? err_sys(e, r, "reading the store") : 0;
	block = malloc(sizeof(*block) + n);
	if (!block)
		return err_sys(e, -ENOMEM, "merging a block");
	cid_copy(&block->cid, &cid);
	memcpy(block->bytes, bytes, n);
	r = merge_open(&block->merge, &block->cid, block->bytes, n, &why);
	if (r < 0)
		free(block);
	if (r == -EBADMSG || r == -EFBIG) {
		log_warn("a block of the history is left out: %s", why.msg);
		return 0;
	}
	if (r < 0)
		return err_copy(e, r, &why);
	many->bytes += sizeof(*block) + n + merge_bytes(&block->merge);
	many->set[many->n++] = &block->merge;
	r = many->n == GROUP_BLOCKS_MAX || many->bytes >= GROUP_BYTES_MAX ? merge_group(many, e)
									  : 0;
	return r < 0 ? r : 1;
}

static int end_pins(struct merge_many *many, int r, struct err *e)
{
	struct cid head;

	if (r == 0)
		r = local_finish(&many->delta, &head);
	local_clear(&many->delta);
	r = store_write_end(many->txn, r);
	many->txn = NULL;
	many->pins = 0;
	return r < 0 ? err_sys(e, r, "restoring pins") : 0;
}

int merge_many_pin(struct merge_many *many, const struct cid *cid, const void *value, size_t n,
		   struct err *e)
{
	struct sortkey key;
	struct key_row row;
	uint64_t serial;
	int r = 0;

	if (!many->txn) {
		r = store_write(many->store, &many->txn);
		if (r < 0)
			return err_sys(e, r, "restoring pins");
		r = local_begin(&many->delta, many->txn);
		if (r < 0)
			return end_pins(many, r, e);
	}
	sortkey_of_cid(cid->bytes, cid->len, &key);
	r = pinset_key(many->txn, &key, &row);
	if (r != -ENOENT)
		return r < 0 ? end_pins(many, r, e) : 0;
	r = local_put(&many->delta, cid, value, n, 0, &serial);
	if (r < 0 || ++many->pins == GROUP_PINS_MAX || local_full(&many->delta))
		r = end_pins(many, r, e);
	return r < 0 ? r : 1;
}

int merge_many_finish(struct merge_many *many, struct err *e)
{
	int r = merge_group(many, e);

	return r < 0 || !many->txn ? r : end_pins(many, 0, e);
}

void merge_many_free(struct merge_many *many)
{
	if (many) {
		drop_group(many);
		if (many->txn)
			end_pins(many, -ECANCELED, NULL);
	}
	free(many);
}
