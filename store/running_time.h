/*
 * Two clocks that the store keeps across restarts, and that no wrong date can advance:
 * - The *running time* is the time for which the store has been open, including suspension.
 * - The *proven time* adds the time switched off between two runs, if another member has confirmed
 *   the date in each of them.
 *
 * Both can be slower than real time, but not faster. They are saved at an orderly stop, with each
 * change of a record, and from time to time while something waits for them. A crash sets them back
 * to the last save. They survive imports and store_clean.
 *
 * Any thread may call the functions that take no write transaction.
 */
#pragma once

#include <stdatomic.h>

#include "store/store.h"

/* A confirmed date differs by at most this time from the clock of another member. */
#define RUNNING_TIME_TOLERANCE_MS ((int64_t)5 * 60 * 1000)

/* Returns the running time, which is positive. */
int64_t running_time_ms(const struct store *store);

/* Returns the proven time, which may be compared with the times of records in the same @txn. */
int64_t running_time_proven_ms(const struct store_txn *txn);

/* Says that something waits for these clocks, so that they get saved once more. Repeat the call
 * while the wait lasts. The interval of such saves grows from ten minutes to six hours. */
void running_time_note_wait(struct store *store);

/* Says that another member confirms what the wall clock shows now. */
void running_time_confirm_date(struct store *store);

/* Saves the clocks, so that they never fall below an earlier reading. Returns 0 or -errno. */
int running_time_save(struct store_txn *txn);

/* ---- private to store/ ---- */

struct running_time {
	int64_t started_ms, started_boot_ms; /* the running time and clock_boot_ms at the start */
	/* The last confirmed date of this run minus the running time then, or 0 if there is none.
	 */
	_Atomic int64_t date_offset_ms;
	atomic_bool is_awaited;
	/* The running time at the last attempt to save, and whether the date was confirmed then. */
	_Atomic int64_t saved_ms;
	atomic_bool has_saved_date;
};

/* Lets the clocks continue from their last save. Call it when the store opens. */
void running_time_load(const struct store_txn *txn);

/* Returns the proven time at the start of this run. */
int64_t running_time_proven_start_ms(const struct store_txn *txn);

/* Saves the clocks if that is due. Runs on the writer thread, outside a transaction. */
void running_time_step(struct store *store);
