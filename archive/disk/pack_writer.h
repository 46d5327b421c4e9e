/*
 * Appends blocks to an archive, in new packs. Two packs are open at a time, so that the blocks that
 * each command reads are close together. A pack gets its name when it is complete and on the disk.
 *
 * Only the worker of the job uses a writer, and owns it. After an error, it can only be freed.
 */
#pragma once

#include "archive/disk/packs.h"

enum pack_kind {
	PACK_OF_LEAVES,
	PACK_OF_STRUCTURE, /* blocks with links, and the parts of snapshots */
	PACK_KIND_NR
};

/* A file system. The sizes are in bytes. */
struct archive_disk {
	dev_t device;
	uint64_t size, free;
};

/* Returns how many bytes must stay free on @disk. */
typedef uint64_t (*archive_reserve_fn)(void *arg, const struct archive_disk *disk);

struct pack_writer;

/* Measures the file system of @path. Returns 0 or -errno. */
int archive_disk_measure(const char *path, struct archive_disk *ret);

/* Creates a writer. @reserve may be NULL. Returns 0 or -ENOMEM. */
int pack_writer_new(struct packs *packs, archive_reserve_fn reserve, void *arg,
		    struct pack_writer **ret, struct err *e);

/* Deletes the open packs, and frees @writer, which may be NULL. */
void pack_writer_free(struct pack_writer *writer);

/* Appends the block @cid with its @n bytes. @links are needed only if dag_links_count fails for the
 * block. If it has no links, it goes into a pack of
 * @kind. packs_find knows it at once, but packs_read only when its pack is complete.
 * Returns 0 or -errno. */
int pack_writer_put(struct pack_writer *writer, enum pack_kind kind, const struct cid *cid,
		    const void *data, size_t n, const struct dag_links *links, struct err *e);

/* Completes the open pack of the blocks with links, so that a proof can read them. Returns 0 or
 * -errno. */
int pack_writer_end_structure(struct pack_writer *writer, struct err *e);

/* Completes the open packs, and makes all names in packs/ durable. Returns 0 or -errno. */
int pack_writer_commit(struct pack_writer *writer, struct err *e);
