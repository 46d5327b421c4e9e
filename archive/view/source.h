/*
 * The packs of a view, which can change at any moment, since the view has no lock. The source reads
 * their indexes when it first needs a block, and again if a read fails and packs/ has changed.
 *
 * The rules of view.h apply. No message has a path.
 */
#pragma once

#include "archive/disk/folder.h"

/* To create a source, zero the struct and set @folder.job and @folder.path. */
struct view_source {
	struct archive_folder folder; /* Its packs are NULL until they are needed. */
	/* A read sets it to whether it has failed as any other would, as without the disk. */
	bool is_unreadable;

	/* private */
	uint64_t names_hash; /* a hash of the names that packs/ had when the packs were loaded */
	uint64_t n_failures; /* the reads that have failed since the last rest */
	struct packed_block block;
};

/* Closes all files, and frees the memory. The job stays. */
void view_source_deinit(struct view_source *source);

/* Closes all files. */
void view_source_rest(struct view_source *source);

/* Prepares the repetition of a failed read. Returns 1 if the packs were loaded anew, 0 if packs/ is
 * unchanged, or -errno. */
int view_source_recover(struct view_source *source, struct err *e);

/* Reads and hashes the block @cid. *@ret is valid until the next call. Returns 0 or -errno. */
int view_source_read(struct view_source *source, const struct cid *cid, const struct buf **ret,
		     struct err *e);

/* Returns the type of the file whose first block is @cid, such as S_IFDIR, or 0 if one attempt does
 * not tell it. It reads no large leaf, and no block twice. */
mode_t view_source_type(struct view_source *source, const struct cid *cid);

/* Returns the error of view.h for the error @r of the archive's disk or of a spool, and explains it
 * in @e. */
int view_fail(struct err *e, int r);
