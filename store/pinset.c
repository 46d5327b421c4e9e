/* Rows of the pinset. The layouts are in rows.h and in docs/dev/formats.md, "Store". */
#include "store/pinset.h"

#include <errno.h>
#include <string.h>

#include "store/lost.h"
#include "store/row_check.h"
#include "store/status.h"
#include "store/versions/notes.h"
#include "store/versions/records.h"
#include "types/name.h"
#include "types/pin_json.h"
#include "types/pin_pb.h"
#include "util/clock.h"
#include "util/order.h"

#define RECORD_BYTES_MAX (4u << 20)

/* ---- times ---- */

/* The bits of the flags above PIN_ROW_SAME_TIME are the fraction of the second in which the row was
 * changed. */
#define FLAG_BITS 3
#define FRACTION_BITS (16 - FLAG_BITS)

static int64_t clamp(int64_t value, int64_t min, int64_t max)
{
	if (value < min)
		return min;
	return value > max ? max : value;
}

static void row_set_changed(struct pin_row_head *head, int64_t ns, bool same_time)
{
	int64_t seconds = ns / NS_PER_S;
	/* Round up, so that a change never seems older than a file written before it. */
	int64_t part = ((ns % NS_PER_S << FRACTION_BITS) + NS_PER_S - 1) / NS_PER_S;

	seconds += part >> FRACTION_BITS;
	part &= (1 << FRACTION_BITS) - 1;
	head->changed_s = (uint32_t)clamp(seconds, 0, UINT32_MAX);
	head->flags &= PIN_ROW_UNREADABLE | PIN_ROW_PENDING;
	head->flags |= (uint16_t)(part << FLAG_BITS | (same_time ? PIN_ROW_SAME_TIME : 0));
}

void pin_row_date(struct pin_row_head *head, const struct pin_row *old, bool equal, int64_t now_ns)
{
	int64_t next_s = old ? old->modified_ns / NS_PER_S + 1 : 1,
		next_ns = clock_ns_of(next_s, 0);
	bool same_time = head->timestamp < next_s;

	if (equal)
		row_set_changed(head, old->changed_ns, old->flags & PIN_ROW_SAME_TIME);
	else if (same_time && now_ns < next_ns)
		row_set_changed(head, next_ns, same_time);
	else
		row_set_changed(head, now_ns, same_time);
}

static int64_t changed_ns_of(const struct pin_row_head *head)
{
	const int64_t fraction = (head->flags >> FLAG_BITS) * NS_PER_S >> FRACTION_BITS;

	return head->changed_s ? head->changed_s * NS_PER_S + fraction
			       : clock_ns_of(head->timestamp, 0);
}

static int64_t modified_ns_of(const struct pin_row_head *head)
{
	if (head->flags & PIN_ROW_SAME_TIME)
		return changed_ns_of(head);
	return clamp(changed_ns_of(head), clock_ns_of(head->timestamp, 0),
		     clock_ns_of(head->timestamp, NS_PER_S - 1));
}

/* ---- reading ---- */

/* Turns a result of row_check into 0 or -errno. */
static int accept_verdict(const struct store_txn *txn, int verdict)
{
	if (verdict == ROW_INTACT || verdict == ROW_PLAUSIBLE)
		return 0;
	return verdict > 0 || verdict == -EBADMSG ? pinset_check_note_damage(txn->store) : verdict;
}

/* All readers get their rows from this function, so none of them sees a damaged row. */
static int row_parse(const struct store_txn *txn, uint64_t serial, const MDB_val *val,
		     struct sums_cache *cache, struct pin_row *ret)
{
	struct stored_row row;
	const int r = accept_verdict(txn, row_check(txn, serial, val, ROW_QUICKLY, cache, &row));

	if (r < 0)
		return r;
	if (row.head.flags & PIN_ROW_UNREADABLE)
		lost_note(txn, &row);
	*ret = (struct pin_row){ .serial = serial,
				 .kid = row.head.kid,
				 .priority = row.head.priority,
				 .timestamp = row.head.timestamp,
				 .modified_ns = modified_ns_of(&row.head),
				 .changed_ns = changed_ns_of(&row.head),
				 .name = row.head.name,
				 .document_len = row.head.document_len,
				 .line_len = row.head.line_len,
				 .flags = row.head.flags,
				 .cid = row.body,
				 .cid_len = row.head.cid_len,
				 .value = row.body + row.head.cid_len,
				 .value_len = row.body_len - row.head.cid_len };
	return 0;
}

/* Completes the result @r of reading @row, to which the @entry of a key points. */
static int accept_entry(const struct store_txn *txn, const struct key_row *entry, int r,
			const struct pin_row *row)
{
	if (r == -ENOENT || (r == 0 && row->kid != entry->kid))
		return pinset_check_note_damage(txn->store);
	return r == 0 && (row->flags & PIN_ROW_UNREADABLE) ? -ENOENT : r;
}

int pinset_raw(const struct store_txn *txn, uint64_t serial, struct pin_row *ret)
{
	MDB_val val;
	int r = table_get(txn, TABLE_PINS, val_u64(&serial), &val);

	return r < 0 ? r : row_parse(txn, serial, &val, NULL, ret);
}

int pinset_row(const struct store_txn *txn, uint64_t serial, struct pin_row *ret)
{
	int r = pinset_raw(txn, serial, ret);

	return r == 0 && (ret->flags & PIN_ROW_UNREADABLE) ? -ENOENT : r;
}

int key_row_check(const struct store_txn *txn, const MDB_val *key, const struct key_row *entry)
{
	struct stored_row row;
	struct sortkey right;
	int r;

	if (entry->serial == 0)
		return 0;
	r = accept_verdict(txn, row_check_serial(txn, entry->serial, &row));
	if (r < 0)
		return r == -ENOENT ? pinset_check_note_damage(txn->store) : r;
	sortkey_of_cid(row.body, row.head.cid_len, &right);
	if (row.head.kid != entry->kid ||
	    (right.len > 0 &&
	     bytes_compare(right.bytes, right.len, key->mv_data, key->mv_size) != 0))
		return pinset_check_note_damage(txn->store);
	return 0;
}

int pinset_key(const struct store_txn *txn, const struct sortkey *key, struct key_row *ret)
{
	const MDB_val bytes = val_of(key->bytes, key->len);
	const int r = key_row_read(txn, key, ret);

	return r < 0 ? r : key_row_check(txn, &bytes, ret);
}

static int check_neighbour(const struct store_txn *txn, MDB_cursor *cursor, MDB_val key,
			   MDB_cursor_op op)
{
	struct key_row entry;
	MDB_val val;
	const int r = cursor_move(cursor, &key, &val, op);

	if (r < 0)
		return r;
	if (val.mv_size != sizeof(entry))
		return -EBADMSG;
	memcpy(&entry, val.mv_data, sizeof(entry));
	return key_row_check(txn, &key, &entry);
}

/* A binary search that a damaged key has misled ends next to that key. */
int pinset_confirm_absence(const struct store_txn *txn, const struct cid *cid)
{
	struct sortkey sortkey;
	MDB_cursor *cursor;
	MDB_val key;
	int r = table_cursor(txn, TABLE_KEYS, &cursor);

	if (r < 0)
		return r;
	sortkey_of_cid(cid->bytes, cid->len, &sortkey);
	key = val_of(sortkey.bytes, sortkey.len);
	r = check_neighbour(txn, cursor, key, MDB_SET_RANGE);
	if (r == 0 || r == -ENOENT)
		r = check_neighbour(txn, cursor, key, r == 0 ? MDB_PREV : MDB_LAST);
	mdb_cursor_close(cursor);
	return r == -ENOENT ? 0 : r;
}

int pinset_find(const struct store_txn *txn, const struct cid *cid, struct pin_row *ret)
{
	struct sortkey key;
	struct key_row key_row;
	int r;

	sortkey_of_cid(cid->bytes, cid->len, &key);
	r = key_row_read(txn, &key, &key_row);
	if (r < 0)
		return r;
	if (key_row.serial == 0)
		return -ENOENT;
	return accept_entry(txn, &key_row, pinset_raw(txn, key_row.serial, ret), ret);
}

int pinset_decode(const struct pin_row *row, struct pin *ret, struct err *e)
{
	int r = pin_pb_decode(row->value, row->value_len, ret, e);

	if (r < 0 || (row->cid_len > 0 && ret->cid.len == row->cid_len &&
		      memcmp(ret->cid.bytes, row->cid, row->cid_len) == 0))
		return r;
	/* The CID of the row's key overrides the CID in the encoded value. */
	return cid_from_bytes(row->cid, row->cid_len, &ret->cid, e);
}

int pinset_read(const struct store_txn *txn, const struct cid *cid, struct pin *ret, struct err *e)
{
	struct pin_row row;
	int r = pinset_find(txn, cid, &row);

	return r < 0 ? r : pinset_decode(&row, ret, e);
}

/* ---- iterating ---- */

static int cursor_open(const struct store_txn *txn, enum table table, void **ret)
{
	MDB_cursor *cur;
	int r = table_cursor(txn, table, &cur);

	if (r == 0)
		*ret = cur;
	return r;
}

int pinset_iter_serials(const struct store_txn *txn, uint64_t after, struct pinset_iter *ret)
{
	*ret = (struct pinset_iter){ .txn = txn, .after = after };
	return cursor_open(txn, TABLE_PINS, &ret->cursor);
}

int pinset_first_after(const struct store_txn *txn, uint64_t after, struct pin_row *ret)
{
	struct pinset_iter iter;
	int r = pinset_iter_serials(txn, after, &iter);

	if (r < 0)
		return r;
	r = pinset_next(&iter, ret);
	pinset_iter_end(&iter);
	return r;
}

int pinset_iter_back(const struct store_txn *txn, uint64_t before, struct pinset_iter *ret)
{
	*ret = (struct pinset_iter){ .txn = txn, .after = before, .back = true };
	return cursor_open(txn, TABLE_PINS, &ret->cursor);
}

int pinset_iter_keys(const struct store_txn *txn, const struct sortkey *from,
		     struct pinset_iter *ret)
{
	MDB_val key, val;
	int r;

	*ret = (struct pinset_iter){ .txn = txn, .by_key = true };
	r = cursor_open(txn, TABLE_KEYS, &ret->cursor);
	if (r < 0)
		return r;
	r = cursor_open(txn, TABLE_PINS, &ret->rows);
	if (r < 0) {
		pinset_iter_end(ret);
		return r;
	}
	if (!from)
		return 0;
	key = val_of(from->bytes, from->len);
	r = cursor_move(ret->cursor, &key, &val, MDB_SET_RANGE);
	if (r < 0 && r != -ENOENT) {
		pinset_iter_end(ret);
		return r;
	}
	/* The first pinset_next stays on this entry, or returns -ENOENT. */
	ret->after = r == 0 ? 1 : 2;
	return 0;
}

/* Moves the cursor one row back. The first call finds the row before iter->after, or the last row
 * if iter->after is 0. */
static int step_back(struct pinset_iter *iter, MDB_val *key, MDB_val *val)
{
	int r;

	if (iter->started)
		return cursor_move(iter->cursor, key, val, MDB_PREV);
	if (iter->after == 0)
		return cursor_move(iter->cursor, key, val, MDB_LAST);
	*key = val_u64(&iter->after);
	r = cursor_move(iter->cursor, key, val, MDB_SET_RANGE);
	if (r < 0 && r != -ENOENT)
		return r;
	return cursor_move(iter->cursor, key, val, r < 0 ? MDB_LAST : MDB_PREV);
}

static int next_by_serial(struct pinset_iter *iter, struct pin_row *ret)
{
	uint64_t serial = iter->after + 1;
	MDB_val key = val_u64(&serial), val;
	int r;

	do {
		if (iter->back)
			r = step_back(iter, &key, &val);
		else
			r = cursor_move(iter->cursor, &key, &val,
					iter->started ? MDB_NEXT : MDB_SET_RANGE);
		if (r < 0)
			return r;
		iter->started = true;
		serial = get_u64(&key);
		/* A listing that continued after a damaged serial would never end, or end early. */
		if (serial >= iter->txn->info.next_serial || (!iter->back && serial <= iter->after))
			r = pinset_check_note_damage(iter->txn->store);
		else
			r = row_parse(iter->txn, serial, &val, &iter->sums, ret);
		if (r == 0)
			iter->after = serial;
	} while (r == -EUCLEAN || (r == 0 && (ret->flags & PIN_ROW_UNREADABLE)));
	return r;
}

/* LMDB fills a page from its end, so the next rows lie before @row, where the processor does not
 * expect them. The addresses are in the map, which begins with two meta pages. */
static void prefetch_next_rows(const MDB_val *row)
{
	for (size_t back = 64; back <= 512; back += 64)
		__builtin_prefetch((const char *)row->mv_data - back);
}

/* Reads the row of @serial. An import assigns serials in the order of the dump, so the row is often
 * the next one, which needs no search. */
static int row_at(struct pinset_iter *iter, uint64_t serial, struct pin_row *ret)
{
	MDB_val key, val;
	int r = -ENOENT;

	if (serial == iter->row + 1)
		r = cursor_move(iter->rows, &key, &val, MDB_NEXT);
	if (r < 0 || get_u64(&key) != serial) {
		sums_prefetch(&iter->sums, serial);
		key = val_u64(&serial);
		r = cursor_move(iter->rows, &key, &val, MDB_SET);
	}
	if (r == 0 && serial == iter->row + 1)
		prefetch_next_rows(&val);
	if (r == 0)
		r = row_parse(iter->txn, serial, &val, &iter->sums, ret);
	iter->row = r == 0 ? serial : 0;
	return r;
}

static MDB_cursor_op next_key_op(struct pinset_iter *iter)
{
	if (iter->started)
		return MDB_NEXT;
	iter->started = true;
	return iter->after == 1 ? MDB_GET_CURRENT : MDB_FIRST;
}

static int next_by_key(struct pinset_iter *iter, struct pin_row *ret)
{
	struct key_row key_row;
	MDB_val key, val;
	int r;

	if (!iter->started && iter->after == 2)
		return -ENOENT;
	for (;;) {
		r = cursor_move(iter->cursor, &key, &val, next_key_op(iter));
		if (r == -ENOENT && iter->after == 0 && iter->n_rows != iter->txn->info.pins)
			return pinset_check_note_damage(iter->txn->store);
		if (r < 0)
			return r;
		if (val.mv_size != sizeof(key_row))
			return -EBADMSG;
		memcpy(&key_row, val.mv_data, sizeof(key_row));
		if (key_row.serial == 0)
			continue;
		r = accept_entry(iter->txn, &key_row, row_at(iter, key_row.serial, ret), ret);
		iter->n_rows += r == 0;
		if (r != -ENOENT)
			return r;
	}
}

int pinset_next(struct pinset_iter *iter, struct pin_row *ret)
{
	return iter->by_key ? next_by_key(iter, ret) : next_by_serial(iter, ret);
}

void pinset_iter_end(struct pinset_iter *iter)
{
	mdb_cursor_close(iter->cursor);
	if (iter->rows)
		mdb_cursor_close(iter->rows);
	iter->cursor = iter->rows = NULL;
	sums_cache_deinit(&iter->sums);
}

int pinset_turn(const struct store_txn *txn, bool back, uint64_t *at,
		int (*each)(void *arg, const struct pin_row *row), void *arg)
{
	struct pinset_iter iter;
	struct pin_row row;
	int r = back ? pinset_iter_back(txn, *at, &iter) : pinset_iter_serials(txn, *at, &iter);

	if (r < 0)
		return r;
	for (unsigned n = 0; r == 0 && n < PINSET_TURN_ROWS; n++) {
		r = pinset_next(&iter, &row);
		if (r == 0) {
			*at = row.serial;
			r = each(arg, &row);
		}
	}
	pinset_iter_end(&iter);
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return 1;
}

/* ---- changing ---- */

void pinset_key_new(struct store_txn *txn, struct key_row *ret)
{
	*ret = (struct key_row){ .kid = store_info_edit(txn)->next_serial++ };
}

int pinset_key_save(struct store_txn *txn, const struct sortkey *key, const struct key_row *row)
{
	return table_put(txn, TABLE_KEYS, val_of(key->bytes, key->len), val_of(row, sizeof(*row)));
}

int pinset_key_drop(struct store_txn *txn, const struct sortkey *key)
{
	return table_del(txn, TABLE_KEYS, val_of(key->bytes, key->len));
}

int pinset_key_prepare(struct store_txn *txn, const struct sortkey *key, struct key_row *ret)
{
	const int r = pinset_key(txn, key, ret);

	if (r == -ENOENT)
		pinset_key_new(txn, ret);
	return r == -ENOENT ? 0 : r;
}

int pinset_key_make(struct store_txn *txn, const struct sortkey *key, struct key_row *ret)
{
	int r = pinset_key(txn, key, ret);

	if (r != -ENOENT)
		return r;
	pinset_key_new(txn, ret);
	return pinset_key_save(txn, key, ret);
}

int pinset_name_number(const struct store_txn *txn, const struct pin_row *row, uint64_t *ret)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct pin pin;
	int r;

	*ret = row->name;
	if (row->name != 0)
		return 0;
	pin_init(&pin);
	r = pinset_decode(row, &pin, NULL);
	if (r == 0)
		r = names_find(txn, folder, name_folder(pin.name.p, pin.name.n, folder), ret);
	pin_deinit(&pin);
	return r;
}

/* Removes the row from the name index, in which it may not be listed yet. */
static int row_unname(struct store_txn *txn, const struct pin_row *row)
{
	uint64_t number = 0, serial = row->serial;
	int r = pinset_name_number(txn, row, &number);

	if (r == 0)
		r = names_remove(txn, number, serial);
	return r == -ENOENT ? 0 : r;
}

/* Returns 1 if the name index lists @row under the name of @next, 0 if that is not certain, or
 * -ENOMEM. Names are in no order, so leaving them alone spares a large change most of its pages. */
static int keeps_name(const struct store_txn *txn, const struct pin_row *row,
		      const struct pin *next)
{
	struct pin before;
	int r;

	if (names_may_be_postponed(txn, row->serial, row->name))
		return 0;
	pin_init(&before);
	r = pinset_decode(row, &before, NULL);
	if (r == 0)
		r = pin_text_compare(&before.name, &next->name) == 0;
	pin_deinit(&before);
	return r == -ENOMEM || r > 0 ? r : 0;
}

/* Removes the row from indexes and counters; the row itself remains. @next is the pin that replaces
 * it, or NULL. Returns 1 if the name stays in its index for @next, 0 if not, or -errno. */
static int row_unindex(struct store_txn *txn, uint64_t serial, const struct pin *next,
		       struct pin_row *ret)
{
	struct store_info *info = store_info_edit(txn);
	struct pin_row_head head;
	MDB_val val;
	int r = table_get(txn, TABLE_PINS, val_u64(&serial), &val), is_named;

	if (r == 0)
		r = row_parse(txn, serial, &val, NULL, ret);
	if (r < 0)
		return r;
	memcpy(&head, val.mv_data, sizeof(head));
	if (head.flags & PIN_ROW_UNREADABLE)
		return 0;
	info->pins--;
	info->export_bytes -= head.line_len;
	is_named = next ? keeps_name(txn, ret, next) : 0;
	r = is_named == 0 ? row_unname(txn, ret) : is_named;
	if (r >= 0 && head.expire_at != PIN_TIME_UNSET)
		r = due_del(txn, DUE_EXPIRY, head.expire_at, serial);
	return r < 0 ? r : is_named;
}

/* @pin is NULL if the name index has the row already. */
static int row_index(struct store_txn *txn, uint64_t serial, bool is_new, const struct pin *pin,
		     struct pin_row_head *head, uint8_t rank)
{
	struct store_info *info = store_info_edit(txn);
	struct status_row status = { .status = STATUS_PIN_QUEUED,
				     .rank = rank,
				     .since_ns = clock_now_ns() };
	struct status_row old;
	int r = is_new ? 0 : status_get(txn, serial, &old);

	if (r < 0 && r != -ENOENT)
		return r;
	status.was_pinned = !is_new && r == 0 && status_was_pinned(&old);
	r = 0;
	if (is_new && txn->names_later)
		names_postpone(txn, serial);
	else if (pin)
		r = names_add(txn, pin->name.p, pin->name.n, serial, &head->name);
	info->pins++;
	info->export_bytes += head->line_len;
	if (r == 0 && head->expire_at != PIN_TIME_UNSET)
		r = due_put(txn, DUE_EXPIRY, head->expire_at, serial);
	return r < 0 ? r : status_put(txn, serial, &status);
}

/* If the row already has @value, updates only its priority and flags, and returns 1. Returns 0 if
 * the value differs, or -errno. Sets *@ret_old to the row. */
static int same_value(struct store_txn *txn, uint64_t serial, const uint8_t *value, size_t len,
		      uint64_t priority, uint32_t flags, struct pin_row *ret_old)
{
	struct pin_row_head head;
	MDB_val val;
	int r = table_get(txn, TABLE_PINS, val_u64(&serial), &val);

	if (r == 0)
		r = row_parse(txn, serial, &val, NULL, ret_old);
	if (r != 0)
		return r;
	if (ret_old->value_len != len || (len > 0 && memcmp(ret_old->value, value, len) != 0))
		return 0;
	memcpy(&head, val.mv_data, sizeof(head));
	head.priority = priority;
	head.flags = (uint16_t)((head.flags & ~PIN_ROW_PENDING) | flags);
	r = pin_row_write_head(txn, serial, &head);
	return r < 0 ? r : 1;
}

void pinset_record(struct store_txn *txn, struct buf *record)
{
	txn->record = record;
	if (record)
		record->max = RECORD_BYTES_MAX;
}

/* Logs a change for pinset_record. Call it before the old row changes. @serial is 0 for a new pin,
 * and @after is NULL for a removal. */
static int note_change(struct store_txn *txn, uint64_t serial, const struct pin *after)
{
	struct pin_row row;
	struct pin before;
	int r;

	if (!txn->record)
		return 0;
	pin_init(&before);
	r = serial ? pinset_row(txn, serial, &row) : -ENOENT;
	if (r == 0)
		r = pinset_decode(&row, &before, NULL);
	if (r == 0 || after)
		r = pin_json_change(r == 0 ? &before : NULL, after, txn->record);
	pin_deinit(&before);
	return r == -ENOMEM ? r : 0;
}

int pin_row_becomes_direct(const struct pin_row *old, const uint8_t *value, size_t len)
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = pin_pb_decode(value, len, &pin, NULL);
	if (r == 0 && pin.max_depth == PIN_DEPTH_DIRECT) {
		r = pin_pb_decode(old->value, old->value_len, &pin, NULL);
		if (r == 0)
			r = pin.max_depth != PIN_DEPTH_DIRECT;
	}
	pin_deinit(&pin);
	return r == -ENOMEM || r > 0 ? r : 0;
}

/* A status that cannot be read may have been `pinned`. */
static bool was_pinned(const struct store_txn *txn, uint64_t serial)
{
	struct status_row status;

	return status_get(txn, serial, &status) < 0 || status_was_pinned(&status);
}

/* Queues the recursive pin to be unpinned in Kubo if the new value is a direct pin. */
static int end_recursive(struct store_txn *txn, const struct pin_row *old, const struct cid *cid,
			 const uint8_t *value, size_t len)
{
	const int r = old->flags & PIN_ROW_UNREADABLE ? 0 : pin_row_becomes_direct(old, value, len);

	if (r <= 0)
		return r;
	return unpin_add_pin(txn, cid->bytes, cid->len, clock_now_ns(),
			     was_pinned(txn, old->serial));
}

int pinset_set(struct store_txn *txn, const struct sortkey *key, struct key_row *key_row,
	       const struct cid *cid, const uint8_t *value, size_t len, uint64_t priority,
	       uint32_t flags, uint8_t rank)
{
	struct pin_row_head head = { .kid = key_row->kid,
				     .priority = priority,
				     .flags = (uint16_t)flags,
				     .cid_len = cid->len };
	bool is_new = key_row->serial == 0, is_named = false;
	struct pin_row old = { 0 };
	struct pin pin;
	int r = key_row->serial
		    ? same_value(txn, key_row->serial, value, len, priority, flags, &old)
		    : 0;

	if (r != 0)
		return r < 0 ? r : 0;
	pin_init(&pin);
	r = pin_row_describe(cid, value, len, &pin, &head);
	if (r < 0)
		goto out_pin;
	r = note_change(txn, key_row->serial, head.flags & PIN_ROW_UNREADABLE ? NULL : &pin);
	if (r < 0)
		goto out_pin;

	if (is_new) {
		key_row->serial = store_info_edit(txn)->next_serial++;
		r = pinset_key_save(txn, key, key_row);
	} else {
		r = end_recursive(txn, &old, cid, value, len);
		if (r == 0)
			r = records_close(txn, cid->bytes, cid->len,
					  head.flags & PIN_ROW_UNREADABLE ? NULL : &pin);
		if (r < 0)
			goto out_pin;
		changed_note(txn, cid->bytes, cid->len);
		r = row_unindex(txn, key_row->serial, head.flags & PIN_ROW_UNREADABLE ? NULL : &pin,
				&old);
		is_named = r == 1;
		head.name = is_named ? old.name : 0;
	}
	if (r < 0)
		goto out_pin;

	if (head.flags & PIN_ROW_UNREADABLE)
		r = status_del(txn, key_row->serial);
	else
		r = row_index(txn, key_row->serial, is_new, is_named ? NULL : &pin, &head, rank);
	if (r < 0)
		goto out_pin;
	pin_row_date(&head, is_new ? NULL : &old, false, clock_now_ns());
	r = pin_row_write(txn, key_row->serial, &head, cid, value, len);
	if (r < 0)
		goto out_pin;
	store_touch(txn);

out_pin:
	pin_deinit(&pin);
	return r;
}

/* Queues an unpin for the CID of @row, unless it is a version that Kubo keeps, and closes its
 * record. Call it before the row is deleted. */
static int end_copy(struct store_txn *txn, const struct pin_row *row)
{
	uint8_t cid[CID_BYTES_MAX];
	struct buf note = BUF_INIT(0);
	int r = notes_keeps(txn, row, &note);

	if (r < 0)
		return r;
	memcpy(cid, row->cid, row->cid_len); /* the next write invalidates row->cid */
	changed_note(txn, cid, row->cid_len);
	if (r == 1)
		r = notes_put_last_versions(txn, note.data, note.len);
	else
		r = unpin_add_pin(txn, cid, row->cid_len, clock_now_ns() + UNPIN_DELAY_NS,
				  was_pinned(txn, row->serial));
	buf_deinit(&note);
	return r < 0 ? r : records_close(txn, cid, row->cid_len, NULL);
}

/* Deletes a row with its index entries and its status, and decides what happens to Kubo's pin. */
static int row_delete(struct store_txn *txn, uint64_t serial)
{
	struct pin_row row;
	int r = note_change(txn, serial, NULL);

	if (r < 0)
		return r;
	r = pinset_raw(txn, serial, &row);
	if (r < 0)
		return r;
	if (row.cid_len > CID_BYTES_MAX)
		return -EBADMSG;
	if (row.cid_len > 0) {
		r = end_copy(txn, &row);
		if (r < 0)
			return r;
	}
	r = row_unindex(txn, serial, NULL, &row);
	return r < 0 ? r : pin_row_erase(txn, serial);
}

int pinset_unset(struct store_txn *txn, const struct sortkey *key, struct key_row *key_row)
{
	int r;

	if (key_row->serial == 0)
		return 0;
	r = row_delete(txn, key_row->serial);
	key_row->serial = 0;
	if (r < 0)
		return r;
	r = pinset_key_save(txn, key, key_row);
	if (r < 0)
		return r;
	store_touch(txn);
	return 0;
}
