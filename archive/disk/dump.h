/* Goes through the pins of a dump that is in a spool. Only the worker of the job calls it. */
#pragma once

#include "archive/job.h"

/* Receives a pin, and its @line of @n bytes with the newline. The callback may change @pin, which
 * is valid during the call. A result other than 0 ends the listing. */
typedef int (*archive_pin_fn)(void *arg, struct pin *pin, const char *line, size_t n,
			      struct err *e);

/* Decodes the line at @offset into the initialised @pin, which then points into @dump. Returns the
 * length of the line with its newline, -ENOMEM, or -EIO if it is invalid. */
int archive_dump_read(const struct spool *dump, size_t offset, struct pin *pin, struct err *e);

/* Calls @fn for each line of @dump. Returns 0, an error of archive_dump_read, the reason for which
 * @job was cancelled, or the result of @fn. */
int archive_dump_each(struct archive_job *job, const struct spool *dump, archive_pin_fn fn,
		      void *arg, struct err *e);

/* Does the same for the pins that have @selection as their name or CID, and for the parts of those
 * that are sharded. Sets *@ret_any to whether there were any. */
int archive_dump_each_of(struct archive_job *job, const struct spool *dump, const char *selection,
			 archive_pin_fn fn, void *arg, bool *ret_any, struct err *e);

/* Returns whether @selection is @name, as the pin has it or as files/ shows it. A slash may
 * follow. */
bool archive_selects_name(const char *selection, const struct pin_text *name);

/* Finds the root of the tree that @pin keeps. That of a direct pin has the raw codec, so that its
 * links do not count. Returns false for the meta-pin of sharded content, whose shards have all. */
bool archive_pin_root(const struct pin *pin, struct cid *ret);
