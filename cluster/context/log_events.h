/*
 * Appends JSON lines to the peer's two logs: `audit` records who changed what, and `events` records
 * what happened to pins and peers. Any thread may call these functions. They copy their arguments,
 * and drop a line that cannot be written.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct cluster;
struct cluster_who;

/* Records the operation @what in the audit log. @who is its author, or NULL for the peer itself.
 * @more has further members of the line's JSON object, as text such as "key":"value". A negative
 * @status is recorded as the error, and @reason explains it. @more and @reason may be NULL. */
void audit_line(struct cluster *cluster, const struct cluster_who *who, const char *what,
		const char *more, int status, const char *reason);

/* The location of consecutive lines in the audit log. */
struct audit_place {
	/* The lines occupy the byte positions from @from up to @to. If @to is 0, the location is
	 * unset.
	 *
	 * A full log discards its oldest lines, so the log does not always begin at position 0.
	 * @start is the position at which the log began when these lines were written. To read the
	 * lines back, call journal_read (journal/journal.h) with @start as the base, and with @from
	 * minus @start as the offset. */
	uint64_t start, from, to;
};

/* Like audit_line for each line of text in @more, but all get the same time, by which users select
 * the lines of one request. Each line of @more contains JSON members, such as "key":"value", and
 * ends with a newline, which is overwritten. Returns the location of the new lines in the log. */
struct audit_place audit_lines(struct cluster *cluster, const struct cluster_who *who,
			       const char *what, struct buf *more, int status, const char *reason);

/* Records @event in the event log. @more is a json_print format (util/json_write.h) for further
 * JSON members, or NULL. */
void event_line(struct cluster *cluster, const char *event, const char *more, ...);

/* A full audit log discards its older lines. Returns whether @line must be kept nevertheless. That
 * is true for successful operations from the Unix time @since_s on. It is false for refusals,
 * failures, changes merged from other members, and routine versions of files/ (audit_routine.h). */
bool audit_keeps(const char *line, size_t n, int64_t since_s);

/* Records in the audit log that an operation on @path was refused or failed with the -errno @code,
 * and flushes the log. */
void cluster_audit_refusal(struct cluster *cluster, const struct cluster_who *who, const char *path,
			   int code, const char *reason);
