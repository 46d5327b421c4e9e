#include "store/running_time.h"

#include <string.h>

#include "store/internal.h"
#include "store/versions/record_times.h"
#include "util/clock.h"

#define META_TIME "running_time"
#define SAVE_MIN_MS ((int64_t)10 * 60 * 1000)
#define SAVE_MAX_MS ((int64_t)6 * 3600 * 1000)

struct time_row {
	int64_t running_ms;
	int64_t off_ms; /* the proven time minus the running time */
	/* The running time at the last save of a run with a confirmed date, and that run's
	 * running_time.date_offset_ms. Both are 0 if there was no such run. */
	int64_t confirmed_ms, date_offset_ms;
};

/* Without a readable row, the clocks begin at zero, which only prolongs the waits. */
static struct time_row read_row(const struct store_txn *txn)
{
	struct time_row row = { .running_ms = 0 };
	MDB_val val;

	if (meta_get(txn, META_TIME, &val) == 0 && val.mv_size >= sizeof(row))
		memcpy(&row, val.mv_data, sizeof(row));
	return row;
}

void running_time_load(const struct store_txn *txn)
{
	struct running_time *time = &txn->store->time;

	/* Each reading of this run is later than all that earlier runs have saved. */
	time->started_ms = read_row(txn).running_ms + 1;
	time->started_boot_ms = clock_boot_ms();
	atomic_store(&time->saved_ms, time->started_ms);
}

int64_t running_time_ms(const struct store *store)
{
	return store->time.started_ms + clock_boot_ms() - store->time.started_boot_ms;
}

int64_t running_time_proven_ms(const struct store_txn *txn)
{
	return running_time_ms(txn->store) + read_row(txn).off_ms;
}

int64_t running_time_proven_start_ms(const struct store_txn *txn)
{
	return txn->store->time.started_ms + read_row(txn).off_ms;
}

void running_time_note_wait(struct store *store)
{
	atomic_store(&store->time.is_awaited, true);
}

void running_time_confirm_date(struct store *store)
{
	atomic_store(&store->time.date_offset_ms,
		     clock_now_ns() / NS_PER_MS - running_time_ms(store));
}

/* Adds the time switched off since the last run with a confirmed date. All of that time may have
 * passed right after that run, so the events of later runs must not become older by it. */
static int add_time_off(struct store_txn *txn, struct time_row *row, int64_t date_offset_ms)
{
	const int64_t off_ms = date_offset_ms - row->date_offset_ms - 2 * RUNNING_TIME_TOLERANCE_MS;
	const int64_t stopped_ms = row->confirmed_ms + row->off_ms;

	if (row->confirmed_ms == 0 || row->confirmed_ms >= txn->store->time.started_ms ||
	    off_ms <= 0)
		return 0;
	row->off_ms += off_ms;
	return record_times_insert_gap(txn, stopped_ms, off_ms);
}

int running_time_save(struct store_txn *txn)
{
	struct running_time *time = &txn->store->time;
	const int64_t date_offset_ms = atomic_load(&time->date_offset_ms);
	struct time_row row = read_row(txn);

	row.running_ms = running_time_ms(txn->store);
	atomic_store(&time->saved_ms, row.running_ms);
	atomic_store(&time->has_saved_date, date_offset_ms != 0);
	if (date_offset_ms != 0) {
		const int r = add_time_off(txn, &row, date_offset_ms);

		if (r < 0)
			return r;
		row.confirmed_ms = row.running_ms;
		row.date_offset_ms = date_offset_ms;
	}
	return meta_put(txn, META_TIME, &row, sizeof(row));
}

/* The interval doubles. So an idle disk can sleep, and a machine whose power is always cut still
 * counts half of each run. */
static bool is_save_due(const struct store *store)
{
	const struct running_time *time = &store->time;
	const int64_t saved_ms = atomic_load(&time->saved_ms);
	const int64_t unsaved_ms = running_time_ms(store) - saved_ms;

	if (atomic_load(&time->date_offset_ms) != 0 && !atomic_load(&time->has_saved_date))
		return true;
	return unsaved_ms >= SAVE_MAX_MS ||
	       (unsaved_ms >= SAVE_MIN_MS && unsaved_ms >= saved_ms - time->started_ms);
}

void running_time_step(struct store *store)
{
	struct store_txn *txn;

	if (!atomic_load(&store->time.is_awaited) || !is_save_due(store) ||
	    store_writable(store) < 0 || store_write(store, &txn) < 0)
		return;
	/* store_writable reports a commit that has failed. */
	if (store_write_end(txn, running_time_save(txn)) == 0)
		atomic_store(&store->time.is_awaited, false);
}
