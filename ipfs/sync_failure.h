/*
 * Remembers a failed sync of Kubo's disk until it is known what the failure has destroyed.
 *
 * Linux reports a failed write once, to whichever sync comes next, and then drops the data. A
 * second sync succeeds, and the page cache still shows the lost bytes. Kubo does not write a block
 * again while a file with its name exists. So a failure concerns all blocks that were written since
 * the last successful sync, whoever wrote them, and no retry repairs it. While a failure is *open*,
 * every sync fails. It closes when all these blocks have been read back from the disk with the
 * right hash, or have been removed (kubo_sync_read_back).
 *
 * An open failure has a file in the data folder, so that it survives a restart. A process has one
 * Kubo, so it has one such state. Any thread may call the functions.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/problem.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/path.h"

/* Reads the state from @data_folder, and saves it there from now on. */
void sync_failure_load(const char *data_folder);

/* Returns -EIO with a message while a failure is open, and otherwise 0. */
int sync_failure_check(struct err *e);

/* Returns a number that changes whenever a failure opens or closes. */
uint64_t sync_failure_epoch(void);

/* Records that all blocks written before the Unix time @time_s are on the disk. */
void sync_failure_note_success(int64_t time_s);

/* Opens a failure, unless one is open, and saves it. @reason is the error of the sync. */
void sync_failure_open(const struct err *reason);

/* Returns the Unix time from which the open failure can have destroyed blocks. Also saves the
 * failure, if that was not possible before. */
int64_t sync_failure_since(void);

/* Returns the path of the file that keeps a failure open. */
struct path sync_failure_file(void);

/* Returns whether a user has removed the file of the open failure. */
bool sync_failure_is_dismissed(void);

/* Sets the text that says why the failure is still open, and what to do. */
void sync_failure_explain(const struct err *reason);

/* Closes the open failure. */
void sync_failure_close(void);

/* Reports an open failure. */
void sync_failure_problems(struct problems *problems);
