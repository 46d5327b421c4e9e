/*
 * Makes one report (report.h). The count lists all that this peer keeps (tracker/core/keep.h),
 * gives each folder and each other pin a row, and finds the owner of each block
 * (ipfs/block_owners.h). Earlier versions, records and last versions are weak owners.
 *
 * Private to cluster/usage/. The count blocks, so it runs on a worker thread. It holds no
 * transaction while it reads blocks.
 */
#pragma once

#include "cluster/usage/report.h"
#include "ipfs/block_owners.h"

struct store;
struct tracker;

/* The caller sets the first five fields, and zeroes the others. */
struct usage_count {
	struct store *store;
	const struct tracker *tracker;
	struct path repository;
	const atomic_bool *stop; /* Once it is set, the count ends with -ECANCELED. */
	uint64_t memory_max;     /* The count fails with -EFBIG if it needs more bytes. */

	/* Any thread may read the progress: these fields, and the counters of @owners. */
	_Atomic uint64_t n_roots, n_marked_roots;
	atomic_bool is_sweeping;
	struct block_owners owners;
};

/* Counts, and finishes the empty @report. Returns 0 or -errno. */
int usage_count_run(struct usage_count *count, struct usage_report *report);
