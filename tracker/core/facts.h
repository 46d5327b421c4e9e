/*
 * The facts that one part of the tracker establishes, and that other parts need. Only the named
 * owner calls the function that sets a fact. Call the functions on the loop's thread.
 */
#pragma once

#include <stdatomic.h>

#include "tracker/tracker.h"
#include "util/path.h"

struct tracker_facts {
	/* repo_space.c owns the next three fields. Other threads read them under tracker.lock. */
	struct path blocks;     /* The folder of Kubo's blocks; empty if it is unknown. */
	struct path repository; /* The repository of @blocks, if that is known. */
	bool is_guarded;        /* pinfs has created the repository (space/room.h). */

	/* The tracker's own garbage collection is running, or is being prepared. repo_gc.c owns
	 * this field. Other threads read it under tracker.lock. */
	bool runs_collection;

	/* scrub.c owns the remaining fields. */
	int64_t scrub_began_ns;   /* The Unix time at which the last scrub began, or 0. */
	bool scrub_is_backdating; /* That scrub is still backdating earlier checks. */
	/* Kubo's disk has failed to write, and no scrub has followed, so Kubo may pin trees that
	 * lack blocks. Any thread may read this field. */
	atomic_bool doubts_disk;
};

/* Records where Kubo's repository is. Both paths are NULL if that is unknown. The caller has locked
 * tracker.lock. */
void facts_set_repository(struct tracker *tracker, const struct path *repository,
			  const struct path *blocks, bool is_guarded);

/* Returns the path of Kubo's repository, or NULL if pinfs cannot read the blocks there. */
const struct path *facts_repository(const struct tracker *tracker);

/* Records whether the tracker's own collection is running. The caller has locked tracker.lock. */
void facts_set_collection(struct tracker *tracker, bool is_running);

/* Returns whether Kubo is collecting garbage, whoever has started the collection. */
bool facts_kubo_is_collecting(const struct tracker *tracker);

/* Returns whether Kubo changes no pins now, because it is collecting garbage or hangs. */
bool facts_kubo_is_blocked(const struct tracker *tracker);

/* Records the start of the last scrub, and whether it is still backdating earlier checks. */
void facts_set_scrub(struct tracker *tracker, int64_t began_ns, bool is_backdating);

/* Sets tracker_facts.doubts_disk. */
void facts_set_disk_doubt(struct tracker *tracker, bool doubts_disk);
