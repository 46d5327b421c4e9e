/*
 * The state of one version of a top-level name while it is being built. Private to version.c, which
 * owns the job, and version_stamps.c, which has the functions below. Only the thread that runs
 * version_attempt uses a job. That thread holds the lock of the overlay unless a function says
 * otherwise.
 *
 * A *stamp* is the logical timestamp of a version, and a *lineage* is its version vector. Merging
 * needs both (stamping.h).
 */
#pragma once

#include "content/overlay/stamping.h"

/* The inputs and results of building one version. */
struct job {
	struct overlay *overlay;
	struct change *change;
	struct redo_snapshot snapshot;
	struct build build;
	struct name_state state;             /* the state of the name at the snapshot */
	char pin_name[LINEAGE_NAME_MAX + 1]; /* the top-level name as its pin spells it */
	struct cid root;   /* root of the new version; undefined if the version removes the name */
	struct cid source; /* the pin that the content was moved or restored from, or undefined */
	uint64_t blocks;   /* total size of the version's blocks, in bytes; 0: unknown */
	bool has_times;  /* the version includes folder mtimes caused by added or removed entries */
	bool keeps_base; /* the snapshot has no content to store, so the name keeps its pin */
	bool has_hold;   /* blocks were uploaded, and @hold protects them */
	struct hold hold;

	struct lineage before;  /* the lineage of the version that the user has edited */
	struct lineage lineage; /* the lineage of the new version, even if it gets no stamps */
	bool follows_removed;   /* @before is the last version of a folder that was removed */
	bool follows_unsafe;    /* the changes of the version @before are still in the overlay */
	bool has_lost_before;   /* the blocks of the version @before can no longer be read */
	/* The new stamp for job_record_stamp; its number is 0 if there is none. */
	struct stamp stamp;
};

/* Returns the build result for the top-level name itself. It is valid only if the build has
 * results. */
static inline struct built *job_root(const struct job *job)
{
	return (struct built *)(void *)job->build.results.data;
}

/* After `mv old new` directly in files/, moves the lineages of "old" to "new". @change may be
 * either name. Call it before taking the snapshot. Returns 0 or -errno. */
int change_follow_rename(struct overlay *overlay, struct change *change);

/* Sets @job->before, and decides whether the build prepares for stamps. Call it when the snapshot
 * is taken. Returns 0 or -errno. */
int job_read_lineage(struct job *job);

/* Stamps the results of the build, and sets @job->lineage. Call it without the lock. Returns 1 on
 * success, 0 if this version is stored without stamps, or -errno. */
int job_stamp(struct job *job);

/* Records on disk that this peer has used @job->stamp, if there is one. Call it without the lock.
 * Returns 0 or -errno. */
int job_record_stamp(struct job *job);

/* Drops the lineage of the previous version, whose blocks are lost (@job->has_lost_before).
 * Schedules a new build, which starts from the last version that the cluster has stored completely.
 * Returns 0 or -errno. */
int job_abandon_before(struct job *job);
