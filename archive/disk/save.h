/*
 * Adds a snapshot to an archive. This module decides what is written, and in which order. The pins
 * and their blocks come from a *source*, which is the peer (peer/source.c) or a test.
 *
 * Invariant: a snapshot gets its name only when all of its blocks are in packs that are on the
 * disk, and its name says whether it lacks anything. No other file is changed or deleted, except
 * temporary ones.
 *
 * All functions and callbacks run on the worker of the job.
 */
#pragma once

#include "archive/disk/packs.h"

struct archive_save;

/* The callbacks return 0 or -errno, unless noted otherwise. An error ends the save. */
struct archive_source {
	/* Waits for the changes in files/, and appends the name of each folder whose changes stay
	 * unstored to @names, with a terminating zero. */
	int (*await_changes)(void *arg, struct buf *names, struct err *e);
	/* Appends the dump of the pinset, which is not empty, and gives its Unix time. */
	int (*dump)(void *arg, struct spool *out, int64_t *ret_time, struct err *e);
	/* Walks the trees of the pins in @wanted, which is a part of the dump, with
	 * archive_save_visit and archive_save_put. It continues after a block that it cannot get. A
	 * first call takes only what this machine has, and a second one, with @fetches, the rest.
	 */
	int (*copy)(void *arg, struct archive_save *save, const struct spool *wanted, bool fetches,
		    struct err *e);
	/* Returns 1 if the pinset still has @cid, 0 if not, or -errno. */
	int (*is_pinned)(void *arg, const struct cid *cid, struct err *e);
	/* Returns how many bytes must stay free on the disk @device, which has @size bytes. */
	uint64_t (*reserve)(void *arg, dev_t device, uint64_t size);
	void *arg;
};

/* Carries out the command `save` of @job. Returns 0 or -errno. */
int archive_save_run(struct archive_job *job, const struct archive_source *source, struct err *e);

/* ---- for archive_source.copy ---- */

enum archive_visit {
	ARCHIVE_VISIT_SKIP,   /* The block and all below it need nothing from this walk. */
	ARCHIVE_VISIT_FOLLOW, /* The archive has the block. The walk continues with its links. */
	ARCHIVE_VISIT_FETCH,  /* The walk gets the block, puts it, and continues with its links. */
};

/* Decides what a walk does with the block @cid. For ARCHIVE_VISIT_FOLLOW, @ret lists the links
 * until the next call. Returns an enum archive_visit or -errno. */
int archive_save_visit(struct archive_save *save, const struct cid *cid, struct dag_links *ret,
		       struct err *e);

/* Appends the block @cid, whose @n bytes the caller has hashed, and which has the given @links.
 * Returns 0 or -errno. */
int archive_save_put(struct archive_save *save, const struct cid *cid, const void *data, size_t n,
		     const struct dag_links *links, struct err *e);
