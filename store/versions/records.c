/* The records are rows of the table meta, like notes. A second kind of row, the *tally*, leads from
 * a CID to its open record, and counts the records of that CID. */
#include "store/versions/records.h"

#include <errno.h>
#include <string.h>

#include "store/holes.h"
#include "store/internal.h"
#include "store/status.h"
#include "store/versions/record_times.h"
#include "types/hash.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/order.h"

#define HASH_BYTES 16
/* The key of a record has this prefix, a hash of the name, and a serial in big-endian order. */
#define RECORD_PREFIX "record/"
#define PREFIX_END (sizeof(RECORD_PREFIX) - 1)
#define NAME_END (PREFIX_END + HASH_BYTES)
/* The key of a tally has this prefix, and a hash of the CID. */
#define TALLY_PREFIX "recorded/"
#define TALLY_KEY_BYTES (sizeof(TALLY_PREFIX) - 1 + HASH_BYTES)

_Static_assert(NAME_END + sizeof(uint64_t) == RECORD_KEY_BYTES, "the parts fill the key");

/* Precedes the name, the CID and the pin. */
struct record_head {
	int64_t opened_ms, closed_ms;
	uint64_t size;
	uint16_t folder_len, cid_len;
	uint32_t state;
};

struct tally_row {
	uint64_t n_records;
	struct record_key open; /* It is zeroed if no record is open. */
	uint8_t is_postponed;
};

/* Finds the first row whose key is not below *key, and begins with the same @prefix_len bytes. */
static int seek(const struct store_txn *txn, size_t prefix_len, MDB_val *key, MDB_val *ret)
{
	const void *prefix = key->mv_data;
	MDB_cursor *cursor;
	int r = lmdb_errno(mdb_cursor_open(txn->txn, txn->store->meta, &cursor));

	if (r < 0)
		return r;
	r = lmdb_errno(mdb_cursor_get(cursor, key, ret, MDB_SET_RANGE));
	mdb_cursor_close(cursor);
	if (r == 0 && (key->mv_size < prefix_len || memcmp(key->mv_data, prefix, prefix_len) != 0))
		return -ENOENT;
	return r;
}

/* ---- tallies ---- */

static MDB_val tally_key(const uint8_t *cid, size_t n, uint8_t key[TALLY_KEY_BYTES])
{
	memcpy(key, TALLY_PREFIX, TALLY_KEY_BYTES - HASH_BYTES);
	hash_blake2b(key + TALLY_KEY_BYTES - HASH_BYTES, HASH_BYTES, cid, n);
	return val_of(key, TALLY_KEY_BYTES);
}

/* A CID without a tally gets a zeroed one. */
static int tally_get(const struct store_txn *txn, const uint8_t *cid, size_t n,
		     struct tally_row *ret)
{
	uint8_t bytes[TALLY_KEY_BYTES];
	MDB_val key = tally_key(cid, n, bytes), val;
	const int r = lmdb_errno(mdb_get(txn->txn, txn->store->meta, &key, &val));

	*ret = (struct tally_row){ .n_records = 0 };
	if (r == 0 && val.mv_size >= sizeof(*ret))
		memcpy(ret, val.mv_data, sizeof(*ret));
	return r == -ENOENT ? 0 : r;
}

/* Stores @tally, or deletes it if it counts no records. */
static int tally_put(struct store_txn *txn, const struct cid *cid, const struct tally_row *tally)
{
	uint8_t bytes[TALLY_KEY_BYTES];
	MDB_val key = tally_key(cid->bytes, cid->len, bytes), val = val_of(tally, sizeof(*tally));
	const int r =
	    lmdb_errno(tally->n_records > 0 ? mdb_put(txn->txn, txn->store->meta, &key, &val, 0)
					    : mdb_del(txn->txn, txn->store->meta, &key, NULL));

	return r == -ENOENT ? 0 : r;
}

static bool has_open(const struct tally_row *tally)
{
	return tally->open.bytes[0] != 0;
}

struct cid_records records_of_cid(const struct store_txn *txn, const struct cid *cid)
{
	struct tally_row tally;
	int r = tally_get(txn, cid->bytes, cid->len, &tally);

	if (r == 0 && tally.n_records == 0)
		r = -ENOENT;
	return (struct cid_records){ .status = r,
				     .may_exist = r != -ENOENT,
				     .is_open = has_open(&tally),
				     .is_postponed = tally.is_postponed };
}

uint64_t records_count_postponed(const struct store_txn *txn, uint64_t max)
{
	uint8_t after[TALLY_KEY_BYTES + 1] = TALLY_PREFIX;
	MDB_val key = val_of(after, sizeof(TALLY_PREFIX) - 1), val;
	struct tally_row tally;
	uint64_t n = 0;

	while (n < max && seek(txn, sizeof(TALLY_PREFIX) - 1, &key, &val) == 0 &&
	       key.mv_size == TALLY_KEY_BYTES && val.mv_size >= sizeof(tally)) {
		memcpy(&tally, val.mv_data, sizeof(tally));
		n += tally.is_postponed != 0;
		memcpy(after, key.mv_data, TALLY_KEY_BYTES);
		key = val_of(after, sizeof(after));
	}
	return n;
}

int records_postpone_unpin(struct store_txn *txn, const struct cid *cid)
{
	struct tally_row tally;
	const int r = tally_get(txn, cid->bytes, cid->len, &tally);

	if (r < 0 || tally.n_records == 0)
		return r < 0 ? r : -ENOENT;
	tally.is_postponed = true;
	return tally_put(txn, cid, &tally);
}

/* ---- reading records ---- */

/* Writes the start that the keys of @folder share, or that all keys share for NULL. Returns its
 * length. */
static size_t key_start(const char *folder, struct record_key *ret)
{
	*ret = (struct record_key){ RECORD_PREFIX };
	if (!folder)
		return PREFIX_END;
	hash_blake2b(ret->bytes + PREFIX_END, HASH_BYTES, folder, strlen(folder));
	return NAME_END;
}

bool record_keys_share_name(const struct record_key *a, const struct record_key *b)
{
	return memcmp(a->bytes, b->bytes, NAME_END) == 0;
}

static int parse(const struct record_key *key, const MDB_val *val, struct version_record *ret)
{
	const uint8_t *data = val->mv_data;
	struct record_head head;
	size_t value_at;

	if (val->mv_size < sizeof(head))
		return -EBADMSG;
	memcpy(&head, data, sizeof(head));
	value_at = sizeof(head) + head.folder_len + head.cid_len;
	if (head.state >= RECORD_STATE_NR || head.folder_len > NAME_FOLDER_MAX ||
	    head.cid_len > CID_BYTES_MAX || val->mv_size < value_at)
		return -EBADMSG;
	*ret = (struct version_record){ .key = *key,
					.state = (enum record_state)head.state,
					.opened_ms = head.opened_ms,
					.closed_ms = head.closed_ms,
					.size = head.size,
					.folder = (const char *)data + sizeof(head),
					.folder_len = head.folder_len,
					.cid = data + sizeof(head) + head.folder_len,
					.cid_len = head.cid_len,
					.value = data + value_at,
					.value_len = val->mv_size - value_at };
	return 0;
}

int records_get(const struct store_txn *txn, const struct record_key *key,
		struct version_record *ret)
{
	MDB_val name = val_of(key->bytes, sizeof(key->bytes)), val;
	const int r = lmdb_errno(mdb_get(txn->txn, txn->store->meta, &name, &val));

	if (r < 0)
		return r;
	return parse(key, &val, ret) < 0 ? -ENOENT : 0;
}

int records_next(const struct store_txn *txn, const char *folder, const struct record_key *after,
		 struct version_record *ret)
{
	uint8_t from[RECORD_KEY_BYTES + 1] = { 0 }; /* The zero makes it follow the key. */
	struct record_key found;
	const size_t prefix_len = key_start(folder, &found);
	MDB_val key, val;

	if (after->bytes[0] != 0)
		found = *after;
	do {
		int r;

		memcpy(from, found.bytes, sizeof(found.bytes));
		key = val_of(from, sizeof(from));
		r = seek(txn, prefix_len, &key, &val);
		if (r < 0 || key.mv_size != sizeof(found.bytes))
			return r < 0 ? r : -EBADMSG;
		memcpy(found.bytes, key.mv_data, sizeof(found.bytes));
	} while (parse(&found, &val, ret) < 0);
	return 0;
}

uint64_t record_serial(const struct version_record *record)
{
	return get_be64(record->key.bytes + NAME_END);
}

void record_cid(const struct version_record *record, struct cid *ret)
{
	ret->len = (uint16_t)record->cid_len;
	memcpy(ret->bytes, record->cid, record->cid_len);
}

void record_folder(const struct version_record *record, char ret[NAME_FOLDER_MAX + 1])
{
	memcpy(ret, record->folder, record->folder_len);
	ret[record->folder_len] = '\0';
}

int record_decode(const struct version_record *record, struct pin *ret)
{
	const int r = pin_pb_decode(record->value, record->value_len, ret, NULL);

	return r < 0 ? r : cid_from_bytes(record->cid, record->cid_len, &ret->cid, NULL);
}

/* ---- opening and closing ---- */

/* @record may point into the store, so the row is put together before the store changes. */
static int record_put(struct store_txn *txn, const struct version_record *record)
{
	const struct record_head head = { .opened_ms = record->opened_ms,
					  .closed_ms = record->closed_ms,
					  .size = record->size,
					  .folder_len = (uint16_t)record->folder_len,
					  .cid_len = (uint16_t)record->cid_len,
					  .state = record->state };
	MDB_val key = val_of(record->key.bytes, sizeof(record->key.bytes));
	struct buf row = BUF_INIT(0);
	int r =
	    buf_reserve(&row, sizeof(head) + head.folder_len + head.cid_len + record->value_len);

	if (r < 0)
		return r;
	buf_append(&row, &head, sizeof(head));
	buf_append(&row, record->folder, record->folder_len);
	buf_append(&row, record->cid, record->cid_len);
	buf_append(&row, record->value, record->value_len);
	r = lmdb_errno(
	    mdb_put(txn->txn, txn->store->meta, &key, &(MDB_val){ row.len, row.data }, 0));
	buf_deinit(&row);
	return r;
}

/* Returns whether @pin is a named version that files/ has made, with all its content. */
static bool is_recordable(const struct pin *pin, const struct version_info *info)
{
	return version_is_made(info) && pin->name.n > 0 && pin->type == PIN_TYPE_DATA &&
	       pin->max_depth == PIN_DEPTH_RECURSIVE;
}

static int open_record(struct store_txn *txn, const struct pin_row *row, const struct pin *pin,
		       const struct version_info *info, bool takes_any_copy)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct version_record record = { .closed_ms = INT64_MAX,
					 .size = info->size,
					 .folder = folder,
					 .folder_len =
					     name_folder(pin->name.p, pin->name.n, folder),
					 .cid = row->cid,
					 .cid_len = row->cid_len,
					 .value = row->value,
					 .value_len = row->value_len };
	struct status_row status;
	struct tally_row tally;
	int r = status_get(txn, row->serial, &status);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (status.status == STATUS_PIN_ERROR && holes_is_usable(txn, &pin->cid))
		status.since_ns = clock_now_ns();
	else if (status.status != STATUS_PINNED && !(takes_any_copy && status.was_pinned))
		return 0;
	r = tally_get(txn, row->cid, row->cid_len, &tally);
	if (r < 0 || has_open(&tally))
		return r;
	record.opened_ms = status.since_ns / NS_PER_MS;
	key_start(folder, &record.key);
	put_be64(record.key.bytes + NAME_END, store_info_edit(txn)->next_serial++);
	tally = (struct tally_row){ .n_records = tally.n_records + 1, .open = record.key };
	r = record_put(txn, &record);
	if (r == 0)
		r = record_times_note(txn, &record);
	return r < 0 ? r : tally_put(txn, &pin->cid, &tally);
}

/* With @takes_any_copy, this peer need not be a holder. */
static int open_if_present(struct store_txn *txn, uint64_t serial, bool takes_any_copy)
{
	struct version_info info;
	struct pin_row row;
	struct pin pin;
	int r = txn->store->keeps_records ? pinset_row(txn, serial, &row) : -ENOENT;

	if (r < 0 || !version_info_may_be_in(row.value, row.value_len))
		return r == -ENOENT ? 0 : r;
	pin_init(&pin);
	r = pinset_decode(&row, &pin, NULL);
	if (r == 0) {
		version_info_read(&pin, &info);
		if (is_recordable(&pin, &info) && !version_is_earlier(&info))
			r = open_record(txn, &row, &pin, &info, takes_any_copy);
	}
	pin_deinit(&pin);
	return r;
}

int records_open(struct store_txn *txn, uint64_t serial)
{
	return open_if_present(txn, serial, false);
}

/* Returns why @record closes if its pin gets the value @after, which is NULL for a removal. */
static enum record_state state_after(const struct version_record *record, const struct pin *after)
{
	char folder[NAME_FOLDER_MAX + 1];
	struct version_info info;

	if (!after)
		return RECORD_VANISHED;
	version_info_read(after, &info);
	if (!is_recordable(after, &info) ||
	    bytes_compare(folder, name_folder(after->name.p, after->name.n, folder), record->folder,
			  record->folder_len) != 0)
		return RECORD_VANISHED;
	if (!version_is_earlier(&info))
		return RECORD_EDITED;
	return info.end == VERSION_REPLACED ? RECORD_REPLACED : RECORD_RETIRED;
}

/* Invalidates the pointers of @record. */
static int close_record(struct store_txn *txn, struct version_record *record,
			enum record_state state)
{
	const int64_t now_ms = clock_now_ns() / NS_PER_MS;
	struct tally_row tally;
	struct cid cid;
	int r = tally_get(txn, record->cid, record->cid_len, &tally);

	if (r < 0)
		return r;
	record_cid(record, &cid);
	record->state = state;
	record->closed_ms = now_ms > record->opened_ms ? now_ms : record->opened_ms + 1;
	tally.open = (struct record_key){ { 0 } };
	r = record_put(txn, record);
	if (r == 0)
		r = record_times_note(txn, record);
	return r < 0 ? r : tally_put(txn, &cid, &tally);
}

/* Returns whether the last record of the name of the pin @serial is that of the same version, and
 * has closed only for other options or holders. If so, reads it into @ret. */
static bool find_handed_over(const struct store_txn *txn, uint64_t serial,
			     struct version_record *ret)
{
	struct version_record record = { .state = RECORD_OPEN };
	char folder[NAME_FOLDER_MAX + 1];
	struct pin_row row;
	struct pin pin;
	bool is_found;

	if (pinset_row(txn, serial, &row) < 0 || !version_info_may_be_in(row.value, row.value_len))
		return false;
	*ret = record;
	pin_init(&pin);
	if (pinset_decode(&row, &pin, NULL) == 0 && pin.name.n > 0) {
		name_folder(pin.name.p, pin.name.n, folder);
		while (records_next(txn, folder, &record.key, &record) == 0)
			*ret = record;
	}
	is_found = ret->state == RECORD_EDITED && state_after(ret, &pin) == RECORD_EDITED &&
		   bytes_compare(ret->cid, ret->cid_len, row.cid, row.cid_len) == 0;
	pin_deinit(&pin);
	return is_found;
}

int records_open_unshared(struct store_txn *txn, uint64_t serial)
{
	struct version_record record;

	/* A second record would follow the first one, which would then end after an hour. */
	if (find_handed_over(txn, serial, &record))
		return close_record(txn, &record, RECORD_RESET);
	return open_if_present(txn, serial, true);
}

/* Reads the open record of a CID. Returns 0, or -ENOENT if there is none. */
static int find_open(const struct store_txn *txn, const uint8_t *cid, size_t n,
		     struct version_record *ret)
{
	struct tally_row tally;
	const int r = tally_get(txn, cid, n, &tally);

	if (r < 0)
		return r;
	return has_open(&tally) ? records_get(txn, &tally.open, ret) : -ENOENT;
}

int records_close(struct store_txn *txn, const uint8_t *cid, size_t n, const struct pin *after)
{
	struct version_record record;
	const int r = find_open(txn, cid, n, &record);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return close_record(txn, &record, state_after(&record, after));
}

int records_note_status(struct store_txn *txn, uint64_t serial, enum status status)
{
	struct version_record record;
	struct pin_row row;
	int r;

	if (status == STATUS_PINNED || status == STATUS_PIN_ERROR)
		return records_open(txn, serial);
	if (status != STATUS_REMOTE)
		return 0;
	r = pinset_row(txn, serial, &row);
	if (r == 0)
		r = version_info_may_be_in(row.value, row.value_len)
			? find_open(txn, row.cid, row.cid_len, &record)
			: -ENOENT;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return close_record(txn, &record, RECORD_EDITED);
}

bool records_is_outdated(const struct store_txn *txn, const struct version_record *record)
{
	struct pin_row row;
	struct cid cid;

	record_cid(record, &cid);
	return pinset_find(txn, &cid, &row) < 0 ||
	       bytes_compare(row.value, row.value_len, record->value, record->value_len) != 0;
}

/* @pin is scratch space. */
static int close_outdated(struct store_txn *txn, struct version_record *record, struct pin *pin)
{
	struct cid cid;
	int r;

	record_cid(record, &cid);
	pin_reset(pin);
	r = pinset_read(txn, &cid, pin, NULL);
	if (r < 0 && r != -ENOENT)
		return r;
	return close_record(txn, record, state_after(record, r == 0 ? pin : NULL));
}

int records_close_outdated(struct store_txn *txn)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	while (r == 0 && (r = records_next(txn, NULL, &record.key, &record)) == 0)
		if (record.state == RECORD_OPEN && records_is_outdated(txn, &record))
			r = close_outdated(txn, &record, &pin);
	pin_deinit(&pin);
	return r == -ENOENT ? 0 : r;
}

int records_close_all(struct store_txn *txn)
{
	struct version_record record = { .state = RECORD_OPEN };
	int r = 0;

	while (r == 0 && (r = records_next(txn, NULL, &record.key, &record)) == 0)
		if (record.state == RECORD_OPEN)
			r = close_record(txn, &record, RECORD_RESET);
	return r == -ENOENT ? 0 : r;
}

/* ---- ending ---- */

bool record_inherit_removal(struct version_record *previous, const struct version_record *ended)
{
	if (ended->state == RECORD_OPEN || record_has_successor(ended) ||
	    !record_has_successor(previous) || previous->closed_ms > ended->closed_ms)
		return false;
	previous->state = RECORD_RETIRED;
	previous->closed_ms = ended->closed_ms;
	return true;
}

static int pass_on_removal(struct store_txn *txn, const struct version_record *ended)
{
	struct version_record record = { .state = RECORD_OPEN }, previous = record;
	char folder[NAME_FOLDER_MAX + 1];
	int r;

	if (record_has_successor(ended))
		return 0;
	record_folder(ended, folder);
	while ((r = records_next(txn, folder, &record.key, &record)) == 0 &&
	       record_serial(&record) < record_serial(ended))
		previous = record;
	if (r < 0 || !record_inherit_removal(&previous, ended))
		return r;
	r = record_put(txn, &previous);
	return r < 0 ? r : record_times_inherit(txn, &previous, ended);
}

int records_end(struct store_txn *txn, const struct record_key *key)
{
	MDB_val name = val_of(key->bytes, sizeof(key->bytes));
	struct tally_row tally;
	struct version_record record;
	struct cid cid;
	int r = records_get(txn, key, &record);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	record_cid(&record, &cid);
	r = pass_on_removal(txn, &record);
	if (r == 0)
		r = record_times_del(txn, key);
	if (r == 0)
		r = tally_get(txn, cid.bytes, cid.len, &tally);
	if (r < 0)
		return r;
	tally.n_records -= tally.n_records > 0;
	if (record.state == RECORD_OPEN)
		tally.open = (struct record_key){ { 0 } };
	r = lmdb_errno(mdb_del(txn->txn, txn->store->meta, &name, NULL));
	if (r == 0)
		r = tally_put(txn, &cid, &tally);
	if (r < 0 || tally.n_records > 0 || !tally.is_postponed)
		return r;
	return unpin_add(txn, cid.bytes, cid.len, UNPIN_RELEASED_NS);
}

static bool is_allocated(const struct store_txn *txn, const struct cid *cid)
{
	struct status_row status;
	struct pin_row row;

	return pinset_find(txn, cid, &row) == 0 && status_get(txn, row.serial, &status) == 0 &&
	       status.status != STATUS_REMOTE && status.status != STATUS_SHARDED;
}

/* Advances @record to the next one that fits @choice. Returns 0, or -ENOENT at the end. */
static int next_chosen(const struct store_txn *txn, const struct record_choice *choice,
		       struct version_record *record)
{
	struct cid cid;
	int r;

	while ((r = records_next(txn, choice->folder, &record->key, record)) == 0) {
		record_cid(record, &cid);
		if (record->state != RECORD_OPEN &&
		    (!choice->cid || cid_equal(choice->cid, &cid)) &&
		    !(choice->is_unallocated && is_allocated(txn, &cid)))
			break;
	}
	return r;
}

bool records_have(const struct store_txn *txn, const struct record_choice *choice)
{
	return next_chosen(txn, choice, &(struct version_record){ .state = RECORD_OPEN }) == 0;
}

int records_end_chosen(struct store_txn *txn, const struct record_choice *choice)
{
	struct version_record record = { .state = RECORD_OPEN };
	int n = 0, r;

	while ((r = next_chosen(txn, choice, &record)) == 0 &&
	       (r = records_end(txn, &record.key)) == 0)
		n++;
	return r == -ENOENT ? n : r;
}
