/*
 * Checks all rows of the pinset (row_check.h), and the indexes that find them by CID, by name and
 * by expiry. A scan only reads. This header is private to store/ and the tests.
 *
 * Any thread may call the functions. The caller owns the struct, which starts zeroed.
 */
#pragma once

#include <stdatomic.h>

#include "store/pinset.h"

struct pinset_scan {
	/* The scan has passed the rows up to @serial, and then the keys up to @key. */
	uint64_t serial;
	bool has_passed_rows;
	struct sortkey key;

	uint64_t pins, export_bytes; /* These two count the undamaged pins, like store_info. */
	uint64_t n_unsealed;         /* The rows with ROW_PLAUSIBLE. */
	uint64_t n_wrong_bodies;     /* The rows with ROW_WRONG_BODY. */
	uint64_t n_contradicted;     /* The rows with ROW_CONTRADICTED, or with a wrong serial. */
	uint64_t n_wrong_entries;    /* The faults of the indexes. */
	uint64_t n_unreachable;      /* The pins with a key and a status, whose row is not found. */
	uint64_t n_lost;             /* The rows of lost pins (lost.h). */
};

/* Checks the next @n rows or keys. Each call may use a later transaction. Returns 1 if more may
 * follow, 0 at the end, -EBADMSG for a damaged page, or another -errno. */
int pinset_scan_some(const struct store_txn *txn, struct pinset_scan *scan, uint64_t n);

/* Checks all rows and keys. Returns 0, -ECANCELED once *@end is true, or the errors of
 * pinset_scan_some. @end may be NULL. */
int pinset_scan_all(const struct store_txn *txn, const atomic_bool *end, struct pinset_scan *ret);

/* Returns whether the scan has found damage. */
bool pinset_scan_found_damage(const struct pinset_scan *scan);

/* Returns whether the counters of @txn agree with the result of pinset_scan_all. */
bool pinset_scan_fits_counters(const struct store_txn *txn, const struct pinset_scan *scan);
