/*
 * Reads the write-ahead logs of pebble and leveldb. A log is a sequence of records, stored in
 * blocks of 32 KiB. Each record is stored as one chunk, or as several if it crosses the end of a
 * block. The manifest, which lists the files in use, has the same format. Any thread may call the
 * functions.
 */
#pragma once

#include "gostore/lsm_entry.h"

/* Receives a whole record, valid during the call. A negative result stops the reading. */
typedef int (*lsm_record_fn)(void *arg, struct span record, struct err *e);

/*
 * Calls @fn for each record in order. An incomplete last record, as after a crash, is no error.
 * Returns 0 or -errno.
 *
 * @number is the number in the log's file name, or 0 for a manifest. It is needed because pebble
 * reuses log files. A chunk that carries another number is left over from an old log.
 */
int lsm_log_records(const struct lsm_file *file, uint64_t number, lsm_record_fn fn, void *arg,
		    struct err *e);

/* Tells lsm_log_read that a log may begin with any sequence number. */
#define LSM_ANY_VERSION UINT64_MAX

/*
 * Passes all entries of a write-ahead log to the scan of @file (scan.h). @number is the number in
 * the log's file name. Returns 0 or -errno.
 *
 * @first serves to detect changes that are missing before the oldest log. Each entry has a sequence
 * number, and the manifest records the highest one as of the manifest's last update. Set *@first to
 * that number plus 1, and then read the logs from oldest to newest. If the first entry has a higher
 * number than *@first, the function treats the gap as damage. Once it has checked that entry, the
 * function sets *@first to LSM_ANY_VERSION, which turns the check off for the following logs.
 */
int lsm_log_read(const struct lsm_file *file, uint64_t number, uint64_t *first, struct err *e);
