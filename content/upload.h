/*
 * Sends the blocks of a version to Kubo with one request, which begins with the first megabyte. The
 * request ends with a folder of all blocks, which Kubo pins: between two requests, Kubo could
 * collect them as garbage. One thread.
 */
#pragma once

#include "content/blocking_kubo.h"
#include "util/bump.h"

/* A version that proves to be needless seldom has more. */
#define UPLOAD_FIRST_BYTES ((size_t)1 << 20)

struct upload {
	struct blocking_kubo kubo;
	bool is_running;    /* the request */
	char type[80];      /* of the request: a form with its boundary */
	struct buf out;     /* what has not been sent yet */
	struct buf entries; /* struct unixfs_entry: all blocks, as entries of a folder */
	struct bump memory; /* for their CIDs and names */
};

/* These return 0 or -errno, with the reason in @upload->ask.error. */
int upload_block(struct upload *upload, const struct cid *cid, const void *p, size_t n);
/* Adds the folder of all blocks. @time_ns makes it differ from those of other uploads. 0: there are
 * no blocks; 1: @ret is its CID. */
int upload_close(struct upload *upload, int64_t time_ns, struct cid *ret);
/* Returns when Kubo has pinned that folder. */
int upload_finish(struct upload *upload);
/* Ends the request, if it runs, and prepares the next upload. */
void upload_reset(struct upload *upload);
