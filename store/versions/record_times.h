/*
 * When each record (records.h) has opened and closed in proven time (running_time.h). These times
 * have rows of their own, because the stored rows of the records have no room for them. What
 * release 0.2.0 has written to the records has no such times, and counts as done at the next start.
 *
 * Only store/ calls these functions. Any thread may read; only the writer thread writes. The
 * functions do not follow the pointers in a record, and return 0 or -errno.
 */
#pragma once

#include "store/versions/records.h"

struct record_times {
	int64_t opened_ms;
	int64_t closed_ms; /* It equals @opened_ms while the record is open. */
};

/* Reads the times of @record. */
int record_times_get(const struct store_txn *txn, const struct version_record *record,
		     struct record_times *ret);

/* Notes that @record has just opened or closed, as its state says. */
int record_times_note(struct store_txn *txn, const struct version_record *record);

/* Notes that @previous has taken over the closing of @ended (record_inherit_removal). */
int record_times_inherit(struct store_txn *txn, const struct version_record *previous,
			 const struct version_record *ended);

/* Deletes the times of the record @key, if they exist. */
int record_times_del(struct store_txn *txn, const struct record_key *key);

/* Adds @length_ms to all times that are later than @after_ms. */
int record_times_insert_gap(struct store_txn *txn, int64_t after_ms, int64_t length_ms);

/* Adapts the rows to what release 0.2.0 has done to the records. Call it at the start. */
int record_times_complete(struct store *store);
