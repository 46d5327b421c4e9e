#include "store/versions/record_times.h"

#include <errno.h>
#include <string.h>

#include "store/internal.h"

#define PREFIX "times/"

struct times_key {
	char prefix[sizeof(PREFIX) - 1];
	struct record_key record;
};

struct times_row {
	struct record_times times;
	/* The version_record.closed_ms to which @times belong. It reveals a change by 0.2.0. */
	int64_t closed_date_ms;
};

static struct times_key key_of(const struct record_key *record)
{
	struct times_key key = { .record = *record };

	memcpy(key.prefix, PREFIX, sizeof(key.prefix));
	return key;
}

/* Returns 0 if the stored row fits @record, 1 if *ret had to be completed, or -errno. */
static int read_row(const struct store_txn *txn, const struct version_record *record,
		    struct times_row *ret)
{
	const struct times_key name = key_of(&record->key);
	MDB_val val;
	const int r = meta_get_row(txn, val_of(&name, sizeof(name)), &val);

	if (r < 0 && r != -ENOENT)
		return r;
	if (r == 0 && val.mv_size >= sizeof(*ret)) {
		memcpy(ret, val.mv_data, sizeof(*ret));
		if (ret->closed_date_ms == record->closed_ms)
			return 0;
	} else {
		ret->times.opened_ms = running_time_proven_start_ms(txn);
	}
	ret->times.closed_ms = running_time_proven_start_ms(txn);
	ret->closed_date_ms = record->closed_ms;
	return 1;
}

static int put_row(struct store_txn *txn, const struct record_key *record,
		   const struct times_row *row)
{
	const struct times_key name = key_of(record);

	return meta_put_row(txn, val_of(&name, sizeof(name)), val_of(row, sizeof(*row)));
}

/* Reads the row after that of @record, and advances @record. Returns -ENOENT at the end. A row that
 * is too short reads as zeros. */
static int next_row(const struct store_txn *txn, struct record_key *record, struct times_row *ret)
{
	struct times_key name = key_of(record);
	uint8_t *serial = name.record.bytes + RECORD_KEY_BYTES - sizeof(uint64_t);
	MDB_val key = val_of(&name, sizeof(name)), val;
	int r;

	put_be64(serial, get_be64(serial) + 1);
	r = table_next(txn, txn->store->meta, sizeof(name.prefix), &key, &val);
	if (r < 0)
		return r;
	*record = ((const struct times_key *)key.mv_data)->record;
	*ret = (struct times_row){ .closed_date_ms = 0 };
	if (val.mv_size >= sizeof(*ret))
		memcpy(ret, val.mv_data, sizeof(*ret));
	return 0;
}

int record_times_get(const struct store_txn *txn, const struct version_record *record,
		     struct record_times *ret)
{
	struct times_row row;
	const int r = read_row(txn, record, &row);

	if (r < 0)
		return r;
	*ret = row.times;
	return 0;
}

int record_times_note(struct store_txn *txn, const struct version_record *record)
{
	struct times_row row;
	int r = read_row(txn, record, &row);

	if (r < 0)
		return r;
	row.times.closed_ms = running_time_proven_ms(txn);
	if (record->state == RECORD_OPEN)
		row.times.opened_ms = row.times.closed_ms;
	r = put_row(txn, &record->key, &row);
	return r < 0 ? r : running_time_save(txn);
}

int record_times_inherit(struct store_txn *txn, const struct version_record *previous,
			 const struct version_record *ended)
{
	struct times_row row, ended_row;
	int r = read_row(txn, previous, &row);

	if (r < 0)
		return r;
	r = read_row(txn, ended, &ended_row);
	if (r < 0)
		return r;
	row.times.closed_ms = ended_row.times.closed_ms;
	return put_row(txn, &previous->key, &row);
}

int record_times_del(struct store_txn *txn, const struct record_key *key)
{
	const struct times_key name = key_of(key);

	return meta_del_row(txn, val_of(&name, sizeof(name)));
}

int record_times_insert_gap(struct store_txn *txn, int64_t after_ms, int64_t length_ms)
{
	struct record_key key = { { 0 } };
	struct times_row row;
	int r = 0;

	while (r == 0 && (r = next_row(txn, &key, &row)) == 0) {
		if (row.times.closed_ms <= after_ms)
			continue;
		row.times.closed_ms += length_ms;
		if (row.times.opened_ms > after_ms)
			row.times.opened_ms += length_ms;
		r = put_row(txn, &key, &row);
	}
	return r == -ENOENT ? 0 : r;
}

static int add_missing(struct store_txn *txn)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct times_row row;
	int r = 0;

	while (r == 0 && (r = records_next(txn, NULL, &record.key, &record)) == 0) {
		r = read_row(txn, &record, &row);
		if (r == 1)
			r = put_row(txn, &record.key, &row);
	}
	return r == -ENOENT ? 0 : r;
}

static int delete_unused(struct store_txn *txn)
{
	struct record_key key = { { 0 } };
	struct version_record record;
	struct times_row row;
	int r = 0;

	while (r == 0 && (r = next_row(txn, &key, &row)) == 0) {
		r = records_get(txn, &key, &record);
		if (r == -ENOENT)
			r = record_times_del(txn, &key);
	}
	return r == -ENOENT ? 0 : r;
}

int record_times_complete(struct store *store)
{
	struct store_txn *txn;
	int r = store_write(store, &txn);

	if (r < 0)
		return r;
	r = delete_unused(txn);
	return store_write_end(txn, r < 0 ? r : add_missing(txn));
}
