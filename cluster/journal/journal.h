/*
 * A size-limited log of JSON lines, such as the audit log. New lines go to the file NAME. When NAME
 * is full, the journal rotates its files:
 * 1. It selects the lines of NAME.old that must be preserved, and copies them to a third file,
 *    NAME.kept.
 * 2. It renames NAME to NAME.old, which discards the previous NAME.old, and starts a new NAME.
 *
 * Readers see NAME.kept, NAME.old and NAME as one text that grows at its end and loses complete
 * lines at its start.
 *
 * Lines are buffered until the next read or journal_flush, and the files are not synced, so a crash
 * can lose the latest lines.
 *
 * Any thread may call these functions; the journal has its own lock. The caller owns the journal
 * until journal_close.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "cluster/journal/journal_keep.h"
#include "util/err.h"

struct journal;

/* Opens or creates the journal @name in @folder. @half is the size limit of each file in bytes.
 * @keeps selects the lines that must outlive a rotation, and may be NULL. Returns 0 or a negative
 * errno.
 *
 * A file that has not been written for @days (0: no limit) is discarded when the next line is
 * written. A wrong clock could make a file look old. So the age limit is suspended for one day
 * after journal_open, and after each jump of the wall clock by more than a day. */
int journal_open(const char *folder, const char *name, size_t half, unsigned days,
		 journal_keeps keeps, struct journal **ret, struct err *e);

/* Writes the buffered lines, and frees @journal, which may be NULL. */
void journal_close(struct journal *journal);

/* Appends @line, which is one JSON value without a newline. Returns 0, -EINVAL if the line is empty
 * or contains a newline, -EFBIG if it does not fit into a file, or -ENOMEM. */
int journal_append(struct journal *journal, const char *line, size_t n);

/* Writes buffered lines to the file; on a full disk they are dropped. */
void journal_flush(struct journal *journal);

/* Reports the byte positions at which the readable text starts and ends, and the Unix time of the
 * last write. Neither position ever decreases, even after a rotation. */
void journal_range(struct journal *journal, uint64_t *ret_start, uint64_t *ret_end,
		   int64_t *ret_mtime_ns);

/* Reads up to @n bytes at the position @base + @off into @out. @base is the start position that
 * journal_range reported when the caller began to read. Returns:
 * - the number of bytes read, which is less than @n if the text ends sooner;
 * - -ESTALE if a rotation has since discarded the requested bytes, or moved them to other
 *   positions;
 * - another negative errno if reading fails. */
ssize_t journal_read(struct journal *journal, uint64_t base, uint64_t off, void *out, size_t n);
