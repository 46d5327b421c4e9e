/*
 * Encodes a snapshot, pin by pin. Its files and its tree of links are cut at pins that their CIDs
 * select, so that snapshots share their unchanged parts. Only blocks that the archive lacks are
 * written. Source: "Archives" in docs/dev/formats.md.
 *
 * Only the worker of the job uses a writer, and owns it. The functions return 0 or -errno.
 */
#pragma once

#include "archive/disk/pack_writer.h"

struct snapshot_writer;

/* Begins the snapshot of @n_pins pins that were dumped at the Unix time @time. */
int snapshot_writer_new(struct packs *packs, struct pack_writer *blocks, int64_t time,
			uint64_t n_pins, struct snapshot_writer **ret, struct err *e);

/* Frees @writer, which may be NULL. */
void snapshot_writer_free(struct snapshot_writer *writer);

/* Adds the next pin of the dump. It suits archive_dump_each, with the writer as @arg. */
int snapshot_writer_add_pin(void *arg, struct pin *pin, const char *line, size_t n, struct err *e);

/* Admits that the pin @cid lacks content, or with NULL, that changes of @name were not stored. @arg
 * is the writer. */
int snapshot_writer_add_missing(void *arg, const struct cid *cid, const struct pin_text *name,
				struct err *e);

/* Writes the remaining blocks, and appends the bytes of the snapshot's own file to @out. */
int snapshot_writer_end(struct snapshot_writer *writer, struct buf *out, struct err *e);
