#include "store/rows.h"

#include <string.h>

#include "store/status.h"
#include "store/sums.h"
#include "types/pin_json.h"
#include "types/pin_pb.h"

/* The limit for the JSON of one pin. An escaped byte takes six characters, and a byte of an address
 * can take more. */
#define TEXT_BYTES_MAX (16 * PIN_BYTES_MAX)

int key_row_read(const struct store_txn *txn, const struct sortkey *key, struct key_row *ret)
{
	MDB_val val;
	int r = table_get(txn, TABLE_KEYS, val_of(key->bytes, key->len), &val);

	if (r < 0)
		return r;
	if (val.mv_size != sizeof(*ret))
		return -EBADMSG;
	memcpy(ret, val.mv_data, sizeof(*ret));
	return 0;
}

int pin_row_describe(const struct cid *cid, const uint8_t *value, size_t len, struct pin *pin,
		     struct pin_row_head *head)
{
	struct buf text = BUF_INIT(TEXT_BYTES_MAX);
	int r = cid_defined(cid) ? pin_pb_decode(value, len, pin, NULL) : -EBADMSG;

	if (r == -ENOMEM)
		return r;
	if (r < 0) {
		head->flags |= PIN_ROW_UNREADABLE;
		return 0;
	}
	cid_copy(&pin->cid, cid);
	r = pin_json_line(pin, &text);
	head->line_len = (uint32_t)text.len + 1;
	head->document_len = (uint32_t)pin_json_document_len(pin, text.len);
	head->timestamp = pin->timestamp;
	head->expire_at = pin->expire_at;
	buf_deinit(&text);
	if (r == -ERANGE) { /* a dump cannot represent this time */
		head->flags |= PIN_ROW_UNREADABLE;
		return 0;
	}
	return r;
}

int pin_row_write(struct store_txn *txn, uint64_t serial, const struct pin_row_head *head,
		  const struct cid *cid, const uint8_t *value, size_t len)
{
	MDB_val key = val_u64(&serial), val = { sizeof(*head) + head->cid_len + len, NULL };
	uint8_t *data;
	/* The serial is usually new, so appending is fastest. */
	int r = table_append(txn, TABLE_PINS, key, &val, MDB_RESERVE);

	if (r < 0)
		return r;
	data = val.mv_data;
	memcpy(data, head, sizeof(*head));
	memcpy(data + sizeof(*head), cid->bytes, head->cid_len);
	if (len > 0)
		memcpy(data + sizeof(*head) + head->cid_len, value, len);
	return sums_put(txn, serial, sums_of_row(&val));
}

int pin_row_write_head(struct store_txn *txn, uint64_t serial, const struct pin_row_head *head)
{
	struct buf row = BUF_INIT(0);
	MDB_val val;
	int r = table_get(txn, TABLE_PINS, val_u64(&serial), &val);

	if (r == 0)
		r = buf_append(&row, val.mv_data, val.mv_size);
	if (r < 0)
		return r;
	val.mv_data = memcpy(row.data, head, sizeof(*head));
	r = sums_put(txn, serial, sums_of_row(&val));
	if (r == 0)
		r = table_put(txn, TABLE_PINS, val_u64(&serial), val);
	buf_deinit(&row);
	return r;
}

int pin_row_erase(struct store_txn *txn, uint64_t serial)
{
	int r = status_del(txn, serial);

	if (r == 0)
		r = sums_put(txn, serial, (struct row_sum){ 0 });
	return r < 0 ? r : table_del(txn, TABLE_PINS, val_u64(&serial));
}
