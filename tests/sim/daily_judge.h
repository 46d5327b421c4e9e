/*
 * The judge of test_daily_sim.c. It knows what each snapshot has, and compares the disks and the
 * problems with the promises of the manual. It never reads the plan. Include after cmocka.h.
 */
#pragma once

#include "archive/daily_status.h"
#include "tests/unit/archive/archive_fixture.h"

#define DAYS 800
#define DAY_S 86400
#define SNAPSHOTS_MAX (3 * DAYS)
/* The two wrong dates are midnights. A clock without a battery restarts in 1970, and a mistyped
 * year can lie in the future. */
#define PAST_DATE 0
#define FUTURE_DATE ((FIXTURE_START / DAY_S + 3650LL) * DAY_S)

struct snapshot {
	struct path *path; /* NULL once it is removed */
	int64_t time;      /* the time that the clock showed */
	const struct model_block *photos, *database;
	bool is_own, is_complete;
	bool is_promised; /* It must stay for good. */
};

/* What the judge knows about a disk. Times are Unix times by the machine's clock. */
struct known_disk {
	struct snapshot snapshots[SNAPSHOTS_MAX];
	size_t n_snapshots;
	unsigned n_excuses; /* how many snapshots may have lost their tickets */

	/* A daily save has reached it, and it was neither dismissed nor succeeded by a copy. */
	bool is_watched;
	bool is_replaced;  /* Another disk was seen at its path after it. */
	bool is_dismissed; /* The user has dismissed its lateness since its last complete save. */
	int64_t first_time,
	    complete_time; /* its first save while watched, and the last complete one */
	int64_t dismissed_time;
	struct known_disk *twin; /* its copy or original, until one of the two gets a daily save */
};

/* How often the cases have occurred that the judge is for. */
struct judge_counts {
	unsigned removals, losses, late_disks, retired_disks;
};

extern struct judge_counts judge_counts;

/* Notes the snapshot that a save has just written to @path. @new has all its other facts. */
void judge_note_snapshot(struct known_disk *disk, const struct path *path, struct snapshot new);

/* Notes that the empty @copy has got all files of @disk. */
void judge_note_copy(struct known_disk *disk, struct known_disk *copy);

/* Requires that what is gone from @disk, which is mounted, was allowed to go. */
void judge_removals(struct known_disk *disk, bool may_remove);

/* Requires that a prune with these @findings has left no more than the manual says. */
void judge_rest(const struct known_disk *disk, const struct archive_findings *findings);

/* Requires that @disk has a complete snapshot of the last 45 days, unless one of the @problems
 * names it, or the user has dismissed that. Returns whether a problem names it alone. */
bool judge_lateness(struct known_disk *disk, const struct problems *problems,
		    const struct dismissals *dismissals, int64_t now);

/* Notes that the user has dismissed a problem that named @disk alone. */
void judge_note_dismissal(struct known_disk *disk, int64_t now);

/* Notes that another disk was seen at the path of @disk. */
void judge_note_replacement(struct known_disk *disk, const struct dismissals *dismissals);

/* Returns whether @problem says that one of the disks is late, although others may work. */
bool judge_is_about_one_disk(const struct problem *problem);

/* Frees the memory of @disk, and zeroes it. */
void judge_forget(struct known_disk *disk);
