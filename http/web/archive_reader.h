/*
 * Reads archives for the web page. The disk of an archive can hang for good, so no job (job.h)
 * touches it. Each archive in use has a reader: a thread that owns its view (archive/view/view.h),
 * and runs the calls of all jobs in turn. A job that stops waiting leaves its call behind.
 *
 * Invariants:
 * - An archive has at most one reader, so repeated requests for a disk that hangs add no thread.
 * - The readers and their users are so few that jobs remain for all other requests.
 * - A reader touches only memory of this module, which is static or belongs to a call. So a stop
 *   can leave its thread behind.
 *
 * Any thread may call the functions.
 */
#pragma once

#include <stdatomic.h>

#include "archive/view/view.h"
#include "util/buf.h"
#include "util/path.h"

struct archive_reader;

/* Runs on the reader's thread. @arg is a copy of the caller's argument, and @out is empty. Returns
 * 0, a count or -errno. */
typedef int (*archive_reader_fn)(struct archive_view *view, void *arg, struct buf *out);

/* A job's use of a reader. */
struct archive_reading {
	struct archive_reader *reader;
	const atomic_bool *is_interrupted; /* Once it is set, a call ends within 100 ms. */
};

/* Sets @reading->reader to the reader of the archive at @path, which it starts if necessary. It
 * does not wait for a disk. Returns 0, -EBUSY if there are too many readers or users, or another
 * -errno. */
int archive_reading_begin(struct archive_reading *reading, const struct path *path,
			  const char *spool_folder);

/*
 * Runs @fn with a copy of the @size bytes at @arg, which must contain no pointer. Then copies these
 * bytes back, and replaces the content of @out, unless that is NULL, by the output of @fn.
 *
 * Returns the result of @fn, -ENOMEM, -EINTR if the job was interrupted, or -ETIMEDOUT if this or
 * an earlier call has kept the reader busy for too long. In these cases, @fn may still run.
 */
int archive_reading_call(struct archive_reading *reading, archive_reader_fn fn, void *arg,
			 size_t size, struct buf *out);

/* Ends the use. The reader soon closes its files, and later frees its view and ends. */
void archive_reading_end(struct archive_reading *reading);

/* Ends all readers, or leaves behind those that wait for a disk. Call it when all uses have ended.
 */
void archive_readers_stop(void);
