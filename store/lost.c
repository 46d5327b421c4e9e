#include "store/lost.h"

#include <string.h>

#include "store/row_check.h"

static bool parse(const uint8_t *value, size_t len, struct lost_value *ret)
{
	if (len != sizeof(*ret) || memcmp(value, LOST_MAGIC, sizeof(ret->magic)) != 0)
		return false;
	memcpy(ret, value, sizeof(*ret));
	return true;
}

/* Returns the lowest remembered serial above @after, or 0. The caller has locked store.lock. */
static uint64_t serial_after(const struct pinset_check *check, uint64_t after)
{
	uint64_t lowest = 0;

	for (size_t i = 0; i < LOST_PINS_MAX && check->lost[i] != 0; i++)
		if (check->lost[i] > after && (lowest == 0 || check->lost[i] < lowest))
			lowest = check->lost[i];
	return lowest;
}

bool lost_note(const struct store_txn *txn, const struct stored_row *row)
{
	struct pinset_check *check = &txn->store->check;
	struct lost_value value;

	if (!parse(row->body + row->head.cid_len, row->body_len - row->head.cid_len, &value))
		return false;
	pthread_mutex_lock(&txn->store->lock);
	if (serial_after(check, row->serial - 1) != row->serial)
		check->lost[check->n_noted++ % LOST_PINS_MAX] = row->serial;
	pthread_mutex_unlock(&txn->store->lock);
	return true;
}

int lost_next(const struct store_txn *txn, struct lost_pin *pin)
{
	struct lost_value value;
	struct pin_row row;

	do {
		pthread_mutex_lock(&txn->store->lock);
		pin->serial = serial_after(&txn->store->check, pin->serial);
		pthread_mutex_unlock(&txn->store->lock);
		if (pin->serial == 0)
			return -ENOENT;
	} while (pinset_raw(txn, pin->serial, &row) < 0 ||
		 !parse(row.value, row.value_len, &value));
	pin->lost_ms = value.lost_ms;
	if (cid_from_bytes(row.cid, row.cid_len, &pin->cid, NULL) < 0)
		pin->cid.len = 0;
	return 0;
}

bool lost_is_row(const struct pin_row *row)
{
	struct lost_value value;

	return parse(row->value, row->value_len, &value);
}

struct found {
	struct sortkey key;
	struct key_row entry;
	struct pin_row row;
	struct lost_value value;
};

static bool find(const struct store_txn *txn, const struct cid *cid, struct found *ret)
{
	sortkey_of_cid(cid->bytes, cid->len, &ret->key);
	return pinset_key(txn, &ret->key, &ret->entry) == 0 &&
	       pinset_raw(txn, ret->entry.serial, &ret->row) == 0 &&
	       parse(ret->row.value, ret->row.value_len, &ret->value);
}

bool lost_has(const struct store_txn *txn, const struct cid *cid)
{
	struct found found;

	return find(txn, cid, &found);
}

void lost_set_shared(struct store *store, bool is_shared)
{
	store->check.is_shared = is_shared;
}

void lost_set_dismissed(struct store *store, bool is_dismissed)
{
	store->check.is_dismissed = is_dismissed;
}

enum lost_policy lost_get_policy(const struct store_txn *txn)
{
	if (!txn->store->check.is_shared)
		return LOST_ALONE;
	return txn->store->check.is_dismissed ? LOST_DISMISSED : LOST_AWAITED;
}

static bool allows(const struct lost_value *value, uint32_t sum)
{
	return (value->stored_sum | value->actual_sum) == 0 || sum == value->stored_sum ||
	       sum == value->actual_sum;
}

int lost_restore(struct store_txn *txn, const struct cid *cid, const uint8_t *value, size_t len)
{
	struct buf body = BUF_INIT(0);
	struct found found;
	int r;

	if (!find(txn, cid, &found))
		return -ENOENT;
	r = buf_append(&body, cid->bytes, cid->len);
	if (r == 0)
		r = buf_append(&body, value, len);
	if (r == 0 && !allows(&found.value, sums_hash(body.data, body.len)))
		r = -ESTALE;
	buf_deinit(&body);
	if (r < 0)
		return r;
	return pinset_set(txn, &found.key, &found.entry, cid, value, len, found.row.priority,
			  found.row.flags & PIN_ROW_PENDING, 0);
}
