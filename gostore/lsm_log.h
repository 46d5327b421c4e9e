/*
 * Reads the write-ahead logs of pebble and leveldb: records, which may be split into chunks, in
 * blocks of 32 KiB. The manifest, which lists the files in use, has the same format. Any thread may
 * call the functions.
 */
#pragma once

#include "gostore/lsm_entry.h"

/* Receives a whole record, valid during the call. A negative result stops the reading. */
typedef int (*lsm_record_fn)(void *arg, struct span record, struct err *e);

/* Calls @fn for each record in order. An incomplete last record, as after a crash, is no error.
 * @number is the file number of the log, or 0 for a manifest: pebble recycles log files, and chunks
 * with another number are left over from an old log. Returns 0 or -errno. */
int lsm_log_records(const struct lsm_file *file, uint64_t number, lsm_record_fn fn, void *arg,
		    struct err *e);

/* A value for the argument *@first of lsm_log_read that turns off the check for missing changes. */
#define LSM_ANY_VERSION UINT64_MAX

/*
 * Passes all entries of a write-ahead log to file->scan (scan.h). @number is as for
 * lsm_log_records. Returns 0 or -errno.
 *
 * Each entry has a sequence number. *@first is the highest number with which the log may begin. If
 * the log begins with a higher one, changes are missing between the tables and the log, and this
 * gap is reported as damage. After that check, *@first is set to LSM_ANY_VERSION, so that the
 * following logs are not checked.
 */
int lsm_log_read(const struct lsm_file *file, uint64_t number, uint64_t *first, struct err *e);
