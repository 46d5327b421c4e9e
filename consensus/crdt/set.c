#include "consensus/crdt/set.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/order.h"

struct best {
	uint64_t priority;
	struct buf value;
	bool found;
	uint64_t height; /* the block to examine */
	size_t read;     /* bytes of blocks read so far */
};

static int best_offer(void *arg, const uint8_t *value, size_t len)
{
	struct best *best = arg;

	if (len == 0)
		return 0;
	if (best->found && (best->height < best->priority ||
			    (best->height == best->priority &&
			     bytes_compare(value, len, best->value.data, best->value.len) <= 0)))
		return 0;
	best->found = true;
	best->priority = best->height;
	buf_reset(&best->value);
	return buf_append(&best->value, value, len);
}

/* Compares the value that block @number has for the key with the best one so far. */
static int best_of_block(const struct store_txn *txn, uint64_t number, const char *key,
			 size_t key_len, struct best *best)
{
	struct block_row row;
	int r = blocks_row(txn, number, &row);

	if (r < 0 || !row.stored)
		return r;
	best->height = row.height;
	best->read += row.len;
	return block_values(row.data, row.len, key, key_len, best_offer, best);
}

/* Examines all elements of the key that have no tombstone. */
static int best_value(const struct store_txn *txn, uint64_t kid, const char *key, size_t key_len,
		      struct best *best)
{
	uint64_t block = 0;
	int r;

	while ((r = living_next(txn, kid, &block)) == 0) {
		r = best_of_block(txn, block, key, key_len, best);
		if (r < 0)
			return r;
	}
	return r == -ENOENT ? 0 : r;
}

static void observe(const struct set_observer *observer, bool put, const struct cid *cid,
		    uint64_t serial)
{
	if (!observer || !cid_defined(cid) || serial == 0)
		return;
	if (put)
		observer->put(observer->arg, cid, serial);
	else
		observer->del(observer->arg, cid, serial);
}

/* Returns whether the row needs no update. That is so if it has the value and priority of @best, or
 * a pending value, whose delta will have a higher priority than all others. */
static int row_stays(const struct store_txn *txn, uint64_t serial, const struct best *best)
{
	struct pin_row row;
	int r;

	if (serial == 0)
		return 0;
	r = pinset_raw(txn, serial, &row);
	if (r < 0)
		return r;
	return row.flags & PIN_ROW_PENDING ||
	       (best->found && row.priority == best->priority &&
		bytes_compare(row.value, row.value_len, best->value.data, best->value.len) == 0);
}

static int set_settle(struct store_txn *txn, const struct sortkey *key, struct key_row *row,
		      const struct cid *cid, const struct best *best,
		      const struct set_observer *observer)
{
	uint64_t before = row->serial;
	int r = row_stays(txn, row->serial, best);

	if (r != 0)
		return r < 0 ? r : 0;
	/* A pending removal hides the key, and tombstones cannot make it visible. */
	if (before == 0)
		return 0;
	if (best->found)
		r = pinset_set(txn, key, row, cid, best->value.data, best->value.len,
			       best->priority, 0, 1);
	else
		r = pinset_unset(txn, key, row);
	if (r < 0)
		return r;
	observe(observer, best->found, cid, best->found ? row->serial : before);
	return 0;
}

int set_compare_keys(const struct delta_entry *a, const struct delta_entry *b)
{
	return bytes_compare(a->key, a->key_len, b->key, b->key_len);
}

bool set_same_key(const struct delta_entry *a, const struct delta_entry *b)
{
	return a->key_len == b->key_len && memcmp(a->key, b->key, a->key_len) == 0;
}

int set_tombstone(struct store_txn *txn, const struct delta_entry *entry)
{
	struct sortkey sortkey;
	struct key_row row;
	struct cid cid;
	struct block_id id;
	uint64_t number;
	int r;

	sortkey_of_delta_key(entry->key, entry->key_len, &sortkey, &cid);
	block_id_of_text(entry->id, entry->id_len, &id);
	r = pinset_key(txn, &sortkey, &row);
	if (r == -ENOENT) {
		r = cid_defined(&cid) ? pinset_confirm_absence(txn, &cid) : 0;
		if (r < 0)
			return r;
		pinset_key_new(txn, &row);
		r = pinset_key_save(txn, &sortkey, &row);
	}
	if (r == 0)
		r = blocks_number(txn, &id, &number);
	return r < 0 ? r : tombstones_add(txn, row.kid, number);
}

/* Returns 1 if the pin of @key has expired at the Unix time @now_s, 0 if not, or -errno. */
static int has_expired(const struct store_txn *txn, const struct key_row *key, int64_t now_s)
{
	struct pin_row row;
	struct pin pin;
	int r = key->serial ? pinset_row(txn, key->serial, &row) : -ENOENT;

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	pin_init(&pin);
	r = pinset_decode(&row, &pin, NULL);
	if (r == 0)
		r = pin.expire_at != PIN_TIME_UNSET && pin.expire_at <= now_s;
	pin_deinit(&pin);
	return r;
}

int set_removes_living(const struct store_txn *txn, const struct delta_entry *entry, int64_t now_s)
{
	struct block_row block;
	struct sortkey sortkey;
	struct key_row row;
	struct block_id id;
	struct cid cid;
	int r;

	sortkey_of_delta_key(entry->key, entry->key_len, &sortkey, &cid);
	block_id_of_text(entry->id, entry->id_len, &id);
	r = pinset_key(txn, &sortkey, &row);
	if (r == 0)
		r = blocks_find(txn, &id, &block);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	r = elements_has(txn, row.kid, block.number);
	if (r != 1)
		return r;
	r = tombstones_has(txn, row.kid, block.number);
	if (r == 0)
		r = has_expired(txn, &row, now_s);
	return r < 0 ? r : !r;
}

int set_recompute(struct store_txn *txn, const struct delta_entry *entry,
		  const struct set_observer *observer, size_t *ret_read)
{
	struct best best = { 0 };
	struct sortkey sortkey;
	struct key_row row;
	struct cid cid;
	int r;

	sortkey_of_delta_key(entry->key, entry->key_len, &sortkey, &cid);
	r = pinset_key(txn, &sortkey, &row);
	if (r == 0)
		r = best_value(txn, row.kid, entry->key, entry->key_len, &best);
	if (r == 0)
		r = set_settle(txn, &sortkey, &row, &cid, &best, observer);
	buf_deinit(&best.value);
	*ret_read = best.read;
	return r;
}

static int by_key_then_place(const void *a, const void *b)
{
	const struct delta_entry *x = *(const struct delta_entry *const *)a,
				 *y = *(const struct delta_entry *const *)b;
	int c = set_compare_keys(x, y);

	return c ? c : (x > y) - (x < y);
}

int set_key(struct store_txn *txn, uint64_t number, uint64_t priority,
	    const struct delta_entry *const *group, size_t n, const struct set_observer *observer)
{
	const struct delta_entry *winner = NULL;
	struct pin_row cur = { 0 };
	struct sortkey sortkey;
	struct key_row row;
	struct cid cid;
	bool is_new;
	int r;

	sortkey_of_delta_key(group[0]->key, group[0]->key_len, &sortkey, &cid);
	r = pinset_key(txn, &sortkey, &row);
	/* If the key is new, no elements of it are stored for this block either. */
	is_new = r == -ENOENT;
	if (is_new)
		pinset_key_new(txn, &row);
	else if (r == 0)
		r = elements_has(txn, row.kid, number);
	if (r == 0 || is_new)
		r = elements_add(txn, row.kid, number);
	if (r == 0 && !is_new)
		r = tombstones_has(txn, row.kid, number);
	if (r != 0)
		return r < 0 ? r : 0;
	if (row.serial)
		r = pinset_raw(txn, row.serial, &cur);
	if (r < 0 || cur.flags & PIN_ROW_PENDING) /* a pending value wins: see row_stays */
		return r;
	for (size_t i = 0; i < n; i++) {
		if (priority < cur.priority)
			continue;
		if (priority == cur.priority &&
		    bytes_compare(cur.value, cur.value_len, group[i]->value, group[i]->value_len) >=
			0)
			continue;
		winner = group[i];
	}
	if (!winner)
		return is_new ? pinset_key_save(txn, &sortkey, &row) : 0;
	r = pinset_set(txn, &sortkey, &row, &cid, winner->value, winner->value_len, priority, 0, 1);
	if (r == 0)
		observe(observer, true, &cid, row.serial);
	return r;
}

int set_order(const struct delta *delta, const struct delta_entry ***ret)
{
	const struct delta_entry **order = malloc((delta->n_elements + 1) * sizeof(*order));

	if (!order)
		return -ENOMEM;
	for (size_t i = 0; i < delta->n_elements; i++)
		order[i] = &delta->elements[i];
	qsort(order, delta->n_elements, sizeof(*order), by_key_then_place);
	*ret = order;
	return 0;
}

struct value_walk {
	struct block_row block;
	int (*each)(void *arg, const struct consensus_value *value);
	void *arg;
};

static int pass_value(void *arg, const uint8_t *value, size_t len)
{
	const struct value_walk *walk = arg;
	const struct consensus_value passed = { walk->block.number, walk->block.height, value,
						len };

	return len > 0 ? walk->each(walk->arg, &passed) : 0;
}

int set_each_value(const struct store_txn *txn, const struct pin_row *row, uint64_t from_block,
		   int (*each)(void *arg, const struct consensus_value *value), void *arg)
{
	struct value_walk walk = { .each = each, .arg = arg };
	struct buf key = BUF_INIT(0);
	uint64_t number = 0, later = from_block > 0 ? from_block - 1 : 0;
	struct cid cid;
	int r = living_next(txn, row->kid, &later);

	if (r == 0)
		r = cid_from_bytes(row->cid, row->cid_len, &cid, NULL);
	if (r == 0)
		r = delta_pin_key(&cid, &key);
	while (r == 0 && (r = living_next(txn, row->kid, &number)) == 0) {
		r = blocks_row(txn, number, &walk.block);
		if (r == 0 && walk.block.stored)
			r = block_values(walk.block.data, walk.block.len, (const char *)key.data,
					 key.len, pass_value, &walk);
	}
	buf_deinit(&key);
	return r == -ENOENT ? 0 : r;
}
