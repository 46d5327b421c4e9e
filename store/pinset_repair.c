#include "store/pinset_repair.h"

#include <string.h>

#include "store/blocks.h"
#include "store/lost.h"
#include "store/pinset_scan.h"
#include "store/salvage.h"
#include "store/status.h"
#include "util/clock.h"

struct repair {
	struct store_txn *txn;
	struct buf *report;
	struct buf bytes; /* A row or its body, which a change of the table would invalidate. */
	bool has_lost;
};

static bool has_entry(const struct store_txn *txn, enum table table, uint64_t serial)
{
	MDB_val val;

	return table_get(txn, table, val_u64(&serial), &val) == 0;
}

/* ---- rows under a wrong serial ---- */

/* Returns the serial under which @row belongs. If the key names another one, either of the two can
 * be damaged, and the status or the checksums tell which. */
static uint64_t right_serial(const struct store_txn *txn, const struct stored_row *row)
{
	struct key_row key;
	struct row_sum sum;

	if (row_check_find_key(txn, row, &key) < 0 || has_entry(txn, TABLE_PINS, key.serial))
		return row->serial;
	if (has_entry(txn, TABLE_STATUS, key.serial) ||
	    (sums_get(txn, key.serial, NULL, &sum) == 0 &&
	     sum.head == sums_of_row(&row->bytes).head))
		return key.serial;
	return row->serial;
}

/* Moves the first misplaced row, which only a cursor can find. Returns 0, or -ENOENT if there is
 * none. */
static int move_misplaced(struct repair *repair, MDB_cursor *cursor)
{
	struct stored_row row;
	uint64_t serial;
	MDB_val key, val;
	int r;

	for (MDB_cursor_op op = MDB_FIRST;; op = MDB_NEXT) {
		r = cursor_move(cursor, &key, &val, op);
		if (r == 0)
			r = row_check(repair->txn, get_u64(&key), &val, ROW_QUICKLY, NULL, &row);
		if (r < 0)
			return r;
		serial = r == ROW_INTACT ? row.serial : right_serial(repair->txn, &row);
		if (serial != row.serial)
			break;
	}
	buf_reset(&repair->bytes);
	r = buf_append(&repair->bytes, val.mv_data, val.mv_size);
	if (r == 0)
		r = lmdb_errno(mdb_cursor_del(cursor, 0));
	if (r < 0)
		return r;
	r = table_put(repair->txn, TABLE_PINS, val_u64(&serial),
		      val_of(repair->bytes.data, repair->bytes.len));
	return r < 0 ? r : buf_printf(repair->report, "the number of a pin's row was restored\n");
}

static int move_all_misplaced(struct repair *repair)
{
	MDB_cursor *cursor;
	int r;

	while ((r = table_cursor(repair->txn, TABLE_PINS, &cursor)) == 0) {
		r = move_misplaced(repair, cursor);
		mdb_cursor_close(cursor);
		if (r < 0)
			break;
	}
	return r == -ENOENT ? 0 : r;
}

/* ---- damaged rows ---- */

/* Finds the CID and the entry of @row in the index. Without an entry, the row itself has to do. */
static int identify(const struct store_txn *txn, const struct stored_row *row, struct cid *ret_cid,
		    struct key_row *ret_key)
{
	MDB_cursor *cursor;
	MDB_val key, val;
	int r;

	if (row->head.cid_len > row->body_len ||
	    cid_from_bytes(row->body, row->head.cid_len, ret_cid, NULL) < 0)
		ret_cid->len = 0;
	if (row_check_find_key(txn, row, ret_key) == 0 && ret_key->serial == row->serial)
		return 0;
	r = table_cursor(txn, TABLE_KEYS, &cursor);
	if (r < 0)
		return r;
	while ((r = cursor_move(cursor, &key, &val, MDB_NEXT)) == 0) {
		memcpy(ret_key, val.mv_data, sizeof(*ret_key)); /* The scan has checked the size. */
		if (ret_key->serial == row->serial)
			break;
	}
	mdb_cursor_close(cursor);
	if (r < 0)
		*ret_key = (struct key_row){ .kid = row->head.kid, .serial = row->serial };
	else if (sortkey_to_cid(key.mv_data, key.mv_size, ret_cid) < 0)
		ret_cid->len = 0;
	return r == -ENOENT ? 0 : r;
}

/* Gives @head the priority of the element that wins, unless the history allows its own. */
static int restore_priority(const struct store_txn *txn, struct pin_row_head *head)
{
	struct block_row block;
	uint64_t number = 0;
	int r = row_check_priority(txn, head);

	if (r != 0)
		return r < 0 ? r : 0;
	head->flags &= (uint16_t)~PIN_ROW_PENDING;
	head->priority = 0;
	/* Only a pending value can exist without a living element. */
	if (living_next(txn, head->kid, &(uint64_t){ 0 }) == -ENOENT)
		head->flags |= PIN_ROW_PENDING;
	while ((r = living_next(txn, head->kid, &number)) == 0)
		if (blocks_row(txn, number, &block) == 0 && block.height > head->priority)
			head->priority = block.height;
	return r == -ENOENT ? 0 : r;
}

/* Writes the row @serial with the @len bytes at @value, and derives the rest of @head from them. */
static int rewrite(struct store_txn *txn, uint64_t serial, struct pin_row_head *head,
		   const struct cid *cid, const uint8_t *value, size_t len)
{
	const struct status_row queued = { .status = STATUS_PIN_QUEUED,
					   .since_ns = clock_now_ns() };
	struct pin pin;
	int r;

	head->flags &= (uint16_t)~PIN_ROW_UNREADABLE;
	head->cid_len = cid->len;
	head->name = head->line_len = head->document_len = 0;
	pin_init(&pin);
	r = pin_row_describe(cid, value, len, &pin, head);
	pin_deinit(&pin);
	if (r == 0)
		r = pin_row_write(txn, serial, head, cid, value, len);
	if (r < 0)
		return r;
	if (head->flags & PIN_ROW_UNREADABLE)
		return status_del(txn, serial);
	return has_entry(txn, TABLE_STATUS, serial) ? 0 : status_put(txn, serial, &queued);
}

static int mark_lost(struct repair *repair, const struct stored_row *row, enum row_verdict verdict,
		     struct pin_row_head *head, const struct cid *cid)
{
	const bool is_sealed = verdict == ROW_WRONG_BODY;
	const struct lost_value value = { .magic = LOST_MAGIC,
					  .lost_ms = clock_now_ns() / NS_PER_MS,
					  .stored_sum = is_sealed ? row->sum.body : 0,
					  .actual_sum =
					      is_sealed ? sums_of_row(&row->bytes).body : 0 };
	int r = due_del(repair->txn, DUE_EXPIRY, head->expire_at, row->serial);

	repair->has_lost = true;
	if (r == 0)
		r = rewrite(repair->txn, row->serial, head, cid, (const void *)&value,
			    sizeof(value));
	if (r < 0)
		return r;
	return buf_printf(repair->report, "the pin %s is lost, unless another peer has it\n",
			  cid_defined(cid) ? cid_text(cid).s : "of an unknown CID");
}

static int restore_row(struct repair *repair, const struct stored_row *row,
		       enum row_verdict verdict)
{
	struct pin_row_head head = row->head;
	struct buf *body = &repair->bytes;
	const char *source;
	struct key_row key;
	struct cid cid;
	int r = identify(repair->txn, row, &cid, &key);

	if (r == 0 && verdict == ROW_CONTRADICTED) {
		head.kid =
		    row->sum.size != 0 ? key.kid : row_check_choose_kid(repair->txn, &head, &key);
		r = restore_priority(repair->txn, &head);
	}
	if (r < 0)
		return r;
	r = salvage_value(repair->txn, row, verdict, &cid, head.kid, body, &source);
	if (r < 0)
		return r == -ENOENT ? mark_lost(repair, row, verdict, &head, &cid) : r;
	r = rewrite(repair->txn, row->serial, &head, &cid, body->data + cid.len,
		    body->len - cid.len);
	if (r < 0)
		return r;
	return buf_printf(repair->report, "the row of the pin %s was restored from %s\n",
			  cid_text(&cid).s, source);
}

static int restore_rows(struct repair *repair)
{
	struct stored_row row = { .serial = 0 };
	int r = move_all_misplaced(repair);

	while (r >= 0 && (r = row_check_next(repair->txn, ROW_THOROUGHLY, &row)) >= 0)
		if (r == ROW_WRONG_BODY || r == ROW_CONTRADICTED)
			r = restore_row(repair, &row, (enum row_verdict)r);
	return r == -ENOENT ? 0 : r;
}

/* ---- the whole repair ---- */

/* Leaves the result of a last scan in @scan. */
static int repair_tables(struct repair *repair, struct pinset_scan *scan)
{
	int r = restore_rows(repair);

	if (r == 0)
		r = pinset_scan_all(repair->txn, NULL, scan);
	if (r < 0 || (!repair->has_lost && !pinset_scan_found_damage(scan)))
		return r;
	if (scan->n_wrong_bodies > 0 || scan->n_contradicted > 0 || scan->n_unreachable > 0)
		return -EBADMSG;
	if (scan->n_wrong_entries > 0)
		r = buf_printf(repair->report, "the indexes of the pins were rebuilt\n");
	if (r == 0)
		r = pinset_reindex(repair->txn);
	if (r == 0)
		r = pinset_scan_all(repair->txn, NULL, scan);
	return r == 0 && pinset_scan_found_damage(scan) ? -EBADMSG : r;
}

int pinset_repair(struct store_txn *txn, struct buf *report)
{
	struct repair repair = { .txn = txn, .report = report, .bytes = BUF_INIT(0) };
	struct pinset_scan scan;
	int r = pinset_scan_all(txn, NULL, &scan);

	if (r < 0)
		return r;
	if (pinset_scan_found_damage(&scan))
		r = repair_tables(&repair, &scan);
	else if (!pinset_scan_fits_counters(txn, &scan))
		r = buf_printf(report, "the pins were counted again\n");
	else
		return 0;
	buf_deinit(&repair.bytes);
	if (r < 0)
		return r;
	store_info_edit(txn)->pins = scan.pins;
	store_info_edit(txn)->export_bytes = scan.export_bytes;
	store_touch(txn);
	return 1;
}
