/*
 * Copies content from Kubo into a save, with several walks at a time (ipfs/walk/kubo_walk.h). They
 * run on a loop of the worker, which hashes the packs while libuv's pool reads and hashes the
 * blocks.
 */
#pragma once

#include "archive/disk/save.h"
#include "archive/peer/commands.h"

/* Implements archive_source.copy. A failure of Kubo leaves pins incomplete, but is no error. */
int archive_fetch(const struct archive_peer *peer, struct archive_save *save,
		  enum archive_reach reach, struct err *e);
