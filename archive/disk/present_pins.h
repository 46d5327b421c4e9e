/*
 * Marks the content that a user sees in a snapshot, so that snapshots can be compared by their
 * bytes. Earlier versions do not count, since they hide a loss until they expire.
 *
 * Only the worker of the job calls it.
 */
#pragma once

#include "archive/disk/snapshot.h"

/* With this time, no pin counts as expired. */
#define PRESENT_PINS_ANY_TIME INT64_MIN

/* Calls proof_mark_tree (proof.h) with @mark and @skipped for each pin in the dump of @snapshot,
 * except for earlier versions and pins that have expired at the Unix time @now. It skips pages of
 * the dump by the same marks, so a snapshot costs only what it does not share with the marked ones.
 * A tree may lack blocks. Returns 1, 0 if a page that it needs is unreadable, or -errno. */
int present_pins_mark(const struct archive_snapshot *snapshot, int64_t now, unsigned mark,
		      unsigned skipped, struct err *e);
