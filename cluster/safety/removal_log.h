/*
 * The log of the pins that users have removed through this peer, and the list that brings them
 * back. See "state/removed" in pinfs-tree(7), and "Journals" in docs/dev/formats.md.
 *
 * The audit log cannot serve for this: it has one line for a whole large batch, and a mass removal
 * displaces its own first lines there.
 *
 * Any thread may call these functions. The caller owns the log until removal_log_close.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/err.h"

/* The log has two files of at most this size, so the latest lines of nearly this size survive. */
#define REMOVAL_LOG_BYTES (128u << 20)

struct cluster_who;
struct removal_log;
struct spool;
struct store_txn;

/* Opens or creates the log in @folder. @file_bytes and @days are the limits of journal_open.
 * Returns 0 or -errno. */
int removal_log_open(const char *folder, size_t file_bytes, unsigned days, struct removal_log **ret,
		     struct err *e);

/* Frees @log, which may be NULL. */
void removal_log_close(struct removal_log *log);

/* Records that @who has just removed some pins. The @n bytes at @pins are their lines in a dump. If
 * they cannot be written, as on a full disk, removal_log_list reports that later. */
void removal_log_add(struct removal_log *log, const struct cluster_who *who, const void *pins,
		     size_t n);

/* Returns a number that changes with each removal that is recorded. */
uint64_t removal_log_position(struct removal_log *log);

/*
 * Appends to @out a line for `batch` for each removed pin that has not expired, and that the pinset
 * in @txn lacks. The latest removal comes first, and comments have the times and authors.
 *
 * With @all, the list covers the whole log. Otherwise it covers the last hour, and the whole burst
 * that was running an hour ago. That list is complete or refused:
 * - -EFBIG: it would go back more than two hours, or further than the log is certain to reach.
 * - -ENODATA: some of these removals could not be recorded.
 *
 * Returns 0, one of these errors, or another -errno.
 */
int removal_log_list(struct removal_log *log, const struct store_txn *txn, bool all,
		     struct spool *out, struct err *e);
