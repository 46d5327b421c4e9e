#include "store/row_check.h"

#include <string.h>

#include "store/applied.h"
#include "store/blocks.h"
#include "types/pin_pb.h"
#include "util/order.h"

#define ROW_BYTES_MAX (16u << 20) /* No block and no entry of the raft log has a larger value. */

int row_check_find_key(const struct store_txn *txn, const struct stored_row *row,
		       struct key_row *ret)
{
	struct sortkey key;

	if (row->head.cid_len == 0 || row->head.cid_len > row->body_len)
		return -ENOENT;
	sortkey_of_cid(row->body, row->head.cid_len, &key);
	return key_row_read(txn, &key, ret);
}

static bool has_elements(const struct store_txn *txn, uint64_t kid)
{
	uint64_t block = 0;

	return elements_next(txn, kid, &block) == 0;
}

uint64_t row_check_choose_kid(const struct store_txn *txn, const struct pin_row_head *head,
			      const struct key_row *key)
{
	/* An import numbers each key like its row, so the adjacent numbers have elements too. */
	if (head->kid != key->kid && has_elements(txn, head->kid) &&
	    (head->kid == key->serial || !has_elements(txn, key->kid) || key->kid > key->serial ||
	     (head->kid == key->serial - 1 && key->kid != key->serial)))
		return head->kid;
	return key->kid;
}

int row_check_folder(const struct stored_row *row, char ret[NAME_FOLDER_MAX + 1])
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pin_pb_decode(row->body + row->head.cid_len, row->body_len - row->head.cid_len, &pin,
			  NULL);
	if (r == 0)
		r = (int)name_folder(pin.name.p, pin.name.n, ret);
	pin_deinit(&pin);
	return r;
}

bool row_check_name(const struct store_txn *txn, uint64_t number, const char *folder, size_t n)
{
	const char *text;
	uint64_t count;
	size_t len;

	return names_get(txn, number, &text, &len, &count) == 0 &&
	       bytes_compare(text, len, folder, n) == 0;
}

/* One direction of the index is enough, because the other one may be what is damaged. */
static bool has_name(const struct store_txn *txn, uint64_t number, const struct pin *pin)
{
	char folder[NAME_FOLDER_MAX + 1];
	const size_t n = name_folder(pin->name.p, pin->name.n, folder);
	uint64_t found;

	return row_check_name(txn, number, folder, n) ||
	       (names_find(txn, folder, n, &found) == 0 && found == number);
}

int row_check_value(const struct store_txn *txn, const struct pin_row_head *head,
		    const struct cid *cid, const uint8_t *value, size_t len)
{
	struct pin_row_head right = { 0 };
	struct pin pin;
	int r;

	/* The release that wrote the row may have refused a value that this one can read. */
	if (head->flags & PIN_ROW_UNREADABLE && head->line_len == 0)
		return 1;
	pin_init(&pin);
	r = pin_row_describe(cid, value, len, &pin, &right);
	if (r == 0 && (head->flags | right.flags) & PIN_ROW_UNREADABLE)
		r = (head->flags & right.flags & PIN_ROW_UNREADABLE) != 0;
	else if (r == 0)
		r = head->timestamp == right.timestamp && head->expire_at == right.expire_at &&
		    head->line_len == right.line_len && head->document_len == right.document_len &&
		    (head->name == 0 || has_name(txn, head->name, &pin));
	pin_deinit(&pin);
	return r;
}

int row_check_priority(const struct store_txn *txn, const struct pin_row_head *head)
{
	struct store_applied applied;
	struct block_row block;
	uint64_t number = 0;
	int r = store_applied_get(txn, &applied);

	if (r < 0 || applied.index != 0) /* Raft mode does not use the priority. */
		return r < 0 ? r : 1;
	if (head->flags & PIN_ROW_PENDING)
		return head->priority == 0;
	while ((r = elements_next(txn, head->kid, &number)) == 0)
		if (blocks_row(txn, number, &block) == 0 && block.height == head->priority)
			return 1;
	return r == -ENOENT ? number == 0 : r;
}

/* A value normally begins with its CID, behind a tag and a length. */
static bool value_repeats_cid(const struct stored_row *row)
{
	const size_t n = row->head.cid_len;

	return n > 0 && row->body_len >= 2 * n + 2 && row->body[n + 1] == n &&
	       memcmp(row->body, row->body + n + 2, n) == 0;
}

/* These functions return 1 if the row fits, 0 if it does not, or -errno. */
static int fits_cid(const struct store_txn *txn, const struct stored_row *row)
{
	struct key_row key;
	int r;

	if (row->head.cid_len == 0)
		return (row->head.flags & PIN_ROW_UNREADABLE) != 0;
	if (value_repeats_cid(row))
		return 1;
	r = row_check_find_key(txn, row, &key);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return key.serial == row->serial;
}

static int fits_value(const struct store_txn *txn, const struct stored_row *row,
		      enum row_depth depth)
{
	struct pin_row_head head = row->head;
	struct cid cid;

	cid.len = 0;
	if (head.cid_len > 0 && cid_from_bytes(row->body, head.cid_len, &cid, NULL) < 0)
		return 0;
	if (depth == ROW_QUICKLY)
		head.name = 0;
	return row_check_value(txn, &head, &cid, row->body + head.cid_len,
			       row->body_len - head.cid_len);
}

static int fits_tables(const struct store_txn *txn, const struct stored_row *row)
{
	struct key_row key;
	MDB_val status;
	int r = table_get(txn, TABLE_STATUS, val_u64(&row->serial), &status);

	if (r < 0 && r != -ENOENT)
		return r;
	if ((r == -ENOENT) != ((row->head.flags & PIN_ROW_UNREADABLE) != 0))
		return 0;
	if (row_check_find_key(txn, row, &key) == 0 && key.serial == row->serial &&
	    key.kid != row->head.kid)
		return 0;
	return row_check_priority(txn, &row->head);
}

int row_check_unsealed(const struct store_txn *txn, const struct stored_row *row,
		       enum row_depth depth)
{
	int r = fits_cid(txn, row);

	if (txn->store->read_only) /* No check will follow in such a store. */
		depth = ROW_THOROUGHLY;
	/* In an old store, no row has checksums, and decoding all would slow readers down. */
	if (r == 1 &&
	    (depth == ROW_THOROUGHLY || row->sum.size != 0 || row->head.flags & PIN_ROW_UNREADABLE))
		r = fits_value(txn, row, depth);
	if (r == 1 && depth == ROW_THOROUGHLY)
		r = fits_tables(txn, row);
	if (r < 0)
		return r;
	return r == 1 ? ROW_PLAUSIBLE : ROW_CONTRADICTED;
}

int row_check(const struct store_txn *txn, uint64_t serial, const MDB_val *bytes,
	      enum row_depth depth, struct sums_cache *cache, struct stored_row *ret)
{
	struct row_sum actual;
	const int r = sums_get(txn, serial, cache, &ret->sum);

	if (r < 0)
		return r;
	if (bytes->mv_size < sizeof(ret->head) || bytes->mv_size > ROW_BYTES_MAX)
		return -EBADMSG;
	ret->serial = serial;
	ret->bytes = *bytes;
	memcpy(&ret->head, bytes->mv_data, sizeof(ret->head));
	ret->body = (const uint8_t *)bytes->mv_data + sizeof(ret->head);
	ret->body_len = bytes->mv_size - sizeof(ret->head);
	actual = sums_of_row(bytes);
	if (ret->sum.size < sizeof(ret->head) || ret->sum.size > ROW_BYTES_MAX ||
	    actual.head != ret->sum.head)
		return row_check_unsealed(txn, ret, depth);
	if (actual.size != ret->sum.size)
		return actual.body == ret->sum.body ? ROW_PLAUSIBLE : -EBADMSG;
	return actual.body == ret->sum.body ? ROW_INTACT : ROW_WRONG_BODY;
}

int row_check_serial(const struct store_txn *txn, uint64_t serial, struct stored_row *ret)
{
	MDB_val bytes;
	const int r = table_get(txn, TABLE_PINS, val_u64(&serial), &bytes);

	return r < 0 ? r : row_check(txn, serial, &bytes, ROW_THOROUGHLY, NULL, ret);
}

int row_check_next(const struct store_txn *txn, enum row_depth depth, struct stored_row *row)
{
	uint64_t serial = row->serial;
	MDB_val bytes;
	const int r = table_after(txn, txn->gen->dbi[TABLE_PINS], &serial, &bytes);

	if (r < 0)
		return r;
	store_note_progress(txn->store);
	return serial > row->serial ? row_check(txn, serial, &bytes, depth, NULL, row) : -EBADMSG;
}
