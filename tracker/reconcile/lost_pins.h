/*
 * Remembers that Kubo's list of pins was lost, wholly or in part. A restoration (restore_pins.h)
 * restores only what this peer keeps, and not the pins and MFS files that a user has made in Kubo
 * directly. So automatic collections wait until the owner dismisses the problem.
 *
 * In a repository that pinfs has created, the file LOST_PINS_FILE exists for as long, and has the
 * time of the loss. pinfs collects no other repository by itself, so there the report ends with the
 * process. Call the functions on the loop's thread, except where noted.
 */
#pragma once

#include <stdatomic.h>

#include "tracker/tracker.h"
#include "util/path.h"

#define LOST_PINS_FILE "pins-lost"

struct lost_pins {
	_Atomic int64_t time_ms;  /* the Unix time of the loss, or 0 */
	atomic_bool is_own;       /* pinfs has created the repository. */
	struct path file;         /* It is valid with @is_own. */
	_Atomic int64_t retry_ms; /* Automatic collections wait until this monotonic time. */
	bool is_saved;            /* The file has the loss. */
};

/* Reads the file in Kubo's @repository, which is NULL unless pinfs has created it. */
void lost_pins_locate(struct tracker *tracker, const struct path *repository);

/* Records that Kubo has lost pins. */
void lost_pins_note(struct tracker *tracker);

/* Makes automatic collections wait for a while, because a restoration has failed. */
void lost_pins_note_failure(struct tracker *tracker);

/* Forgets a loss that was dismissed, and saves one that the disk has refused. Call it each second.
 */
void lost_pins_tick(struct tracker *tracker);

/* Reports the loss. Any thread may call it. */
void lost_pins_problems(struct tracker *tracker, struct problems *problems);
