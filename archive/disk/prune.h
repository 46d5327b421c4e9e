/*
 * The command `prune`, the only one that deletes saved data. It needs neither the peer nor Kubo,
 * and runs on the worker of the job.
 *
 * Invariant: a pack is deleted only when each intact block in it that a snapshot reaches has
 * another copy, which this run has hashed, in a pack that is on the disk and stays.
 */
#pragma once

#include "archive/job.h"

/* Deletes the packs that no snapshot needs, and rewrites those that are damaged, small or partly
 * unused. In a daily run, it first removes old snapshots (thinning.h). Returns 0 or -errno. */
int archive_prune_run(struct archive_job *job, struct err *e);
