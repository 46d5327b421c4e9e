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

#include "archive/disk/pack_writer.h"

struct archive_save;

/* Where a copy looks for blocks. A save tries each of these for the pins that are still incomplete,
 * so that content that is hard to get delays no other. */
enum archive_reach {
	ARCHIVE_FROM_FILES, /* the files of Kubo's repository */
	ARCHIVE_FROM_KUBO,  /* Kubo's RPC, without the network */
	ARCHIVE_FROM_PEERS,
	ARCHIVE_REACH_NR
};

/* The callbacks return 0 or -errno, unless noted otherwise. An error ends the save. */
struct archive_source {
	/* Waits for the changes in files/, and appends the name of each folder whose changes stay
	 * unstored to @names, with a terminating zero. */
	int (*await_changes)(void *arg, struct buf *names, struct err *e);
	/* Appends the dump of the pinset, which is not empty, and gives its Unix time. */
	int (*dump)(void *arg, struct spool *out, int64_t *ret_time, struct err *e);
	/* Walks each tree that archive_save_next gives, with archive_save_visit and
	 * archive_save_put. It continues after a block that it cannot get. */
	int (*copy)(void *arg, struct archive_save *save, enum archive_reach reach, struct err *e);
	/* Returns 1 if the pinset still has @cid, 0 if not, or -errno. */
	int (*is_pinned)(void *arg, const struct cid *cid, struct err *e);
	archive_reserve_fn reserve; /* It may be NULL. */
	void *arg;
};

/* Carries out the command `save` of @job. Returns 0 or -errno. */
int archive_save_run(struct archive_job *job, const struct archive_source *source, struct err *e);

/* ---- for archive_source.copy ---- */

/* Gives the next pin that the archive lacks, and the root of its tree. Returns 1, 0 at the end, or
 * -errno. */
int archive_save_next(struct archive_save *save, struct cid *ret_pin, struct cid *ret_root,
		      struct err *e);

/* Says why the copy cannot get content, and what to do, in case the snapshot stays incomplete. */
void archive_save_explain(struct archive_save *save, const struct err *obstacle);

/* Works like archive_save_explain, but keeps an earlier explanation. */
void archive_save_suggest(struct archive_save *save, const struct err *obstacle);

/* Returns whether an intact pack lists the block @cid. It makes no call to the archive's disk. */
bool archive_save_has(const struct archive_save *save, const struct cid *cid);

/* Decides what a walk does with the block @cid. Returns 0 if it is to get the block, put it, and
 * continue with its links. Otherwise returns 1, or -errno. With 1, @ret lists the links that the
 * walk still has to follow, until the next call. */
int archive_save_visit(struct archive_save *save, const struct cid *cid, struct dag_links *ret,
		       struct err *e);

/* Appends the block @cid, whose @n bytes the caller has hashed, and which has the given @links.
 * Returns 0 or -errno. */
int archive_save_put(struct archive_save *save, const struct cid *cid, const void *data, size_t n,
		     const struct dag_links *links, struct err *e);
