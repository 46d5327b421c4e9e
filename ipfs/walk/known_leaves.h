/*
 * Remembers blocks that have no links, although the links to them do not show that. The only block
 * of a small file looks like a small folder from outside, so once it is lost, only this memory can
 * tell that nothing was below it.
 *
 * The memory is a cache in the file known-leaves (docs/dev/formats.md). What it says about a CID is
 * true for ever, so it needs no sync, lock or cleaning. An error, a race or damage only makes it
 * forget blocks, until the next scrub reads them.
 *
 * Any thread may call the functions, which wait for the disk. Each needs a handle of its own.
 */
#pragma once

#include "types/cid.h"

/* A handle, which opens the file at its first use. The owner sets only @folder. */
struct known_leaves {
	const char *folder; /* the data folder; with NULL, nothing is remembered */
	bool is_open;
	int fd;
};

/* Remembers that the block @cid has no links. */
void known_leaves_add(struct known_leaves *leaves, const struct cid *cid);

/* Returns whether the block @cid is remembered. */
bool known_leaves_have(struct known_leaves *leaves, const struct cid *cid);

/* Closes the file, if it was opened. */
void known_leaves_close(struct known_leaves *leaves);
