/*
 * The latest UnixFS blocks of a view, decoded and indexed. The rules of view.h apply.
 */
#pragma once

#include "archive/view/source.h"
#include "types/unixfs_index.h"
#include "util/hash_table.h"
#include "util/list.h"

struct view_blocks {
	struct view_source *source;

	/* private */
	struct hash_table by_cid;
	struct list by_use; /* the least recently used block first */
	size_t n_bytes;
};

/* Sets up an empty cache. @source must outlive it. */
void view_blocks_init(struct view_blocks *blocks, struct view_source *source);

/* Frees all blocks. */
void view_blocks_deinit(struct view_blocks *blocks);

/* Gives the block @cid, which is valid until view_blocks_trim. Returns 0 or -errno. */
int view_blocks_get(struct view_blocks *blocks, const struct cid *cid, struct unixfs *ret,
		    struct err *e);

/* Evicts blocks until the cache has its usual size. */
void view_blocks_trim(struct view_blocks *blocks);
