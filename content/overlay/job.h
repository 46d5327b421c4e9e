/*
 * The state of one version of a top-level name while it is being built. Private to version.c, which
 * owns the job, and the files that have the functions below. Only the thread that runs
 * version_attempt uses a job. That thread holds the lock of the overlay unless a function says
 * otherwise.
 */
#pragma once

#include "content/overlay/stamping.h"

/* The inputs and results of building one version. */
struct job {
	struct overlay *overlay;
	struct change *change;
	struct redo_snapshot snapshot;
	struct build build;
	int64_t time_s;          /* the Unix time for the stamp of the version */
	struct name_state state; /* the state of the name at the snapshot */
	/* The name of the pin. It is the top-level name with its escapes decoded, such as "a/b" for
	 * "a%2Fb". */
	char pin_name[VERSION_VECTOR_NAME_MAX + 1];
	struct cid root;   /* root of the new version; undefined if the version removes the name */
	struct cid source; /* the pin that the content was moved or restored from, or undefined */
	uint64_t blocks;   /* total size of the version's blocks, in bytes; 0: unknown */
	bool has_times; /* the version includes folder mtimes caused by added or removed entries */
	/*
	 * There is nothing to store, for one of these reasons:
	 *
	 *   - The name is a file whose changes were damaged in the log.
	 *   - The snapshot has no entry for the name, not even one that records a removal.
	 *
	 * The name then keeps its pin. The exception is the name of an incompletely written file
	 * (name_state.partial): the flag is set for it too, but the name is unpinned.
	 */
	bool keeps_base;
	bool has_hold; /* blocks were uploaded, and the temporary Kubo pin @hold protects them */
	struct hold hold;
	struct path_set overwritten; /* the paths that the version overwrites (activity.h) */

	/* The version vector of the *previous version*, which is the one that the user has
	 * edited. */
	struct version_vector before;
	struct version_vector vector; /* the version vector of the new version */
	struct cid missing;           /* the block for which the build has failed */
	struct buf saved; /* the folder blocks of the new version, encoded for the log */
	/* The user has created the name again after a folder with this name was removed. The last
	 * version of the removed folder serves as the previous version. */
	bool follows_removed;
	bool follows_unsafe;  /* the previous version's changes are still in the overlay */
	bool has_lost_before; /* the previous version's blocks can no longer be read */
	/* The stamp that job_stamp has given to the new version. If the version has got no new
	 * stamp, @stamp.number is 0. */
	struct stamp stamp;
};

/* Returns the build result for the top-level name itself. Do not use it if @job->build.results is
 * empty, as when the snapshot has no entry for the name. */
static inline struct built *job_root(const struct job *job)
{
	return (struct built *)(void *)job->build.results.data;
}

/* ---- saved_blocks.c ---- */

/* Fills @job->saved after stamping. Call it without the lock. Returns 0 or -errno. */
int job_collect_blocks(struct job *job);

/* Writes @job->saved to the log, as far as there is room: a full disk must not stop a version. */
void job_save_blocks(struct job *job);

/* Gives the build the blocks that the log has of the previous version. Call it without the lock.
 * Returns 0 or -ENOMEM. */
int job_load_blocks(struct job *job);

/* ---- version_stamps.c ---- */

/* After `mv old new` directly in files/, moves the version vectors of "old" to "new". @change may
 * be either name. Call it before taking the snapshot. Returns 0 or -errno. */
int change_follow_rename(struct overlay *overlay, struct change *change);

/* Sets @job->before, and decides whether the new version may get stamps (@job->build.stamps). Call
 * it just before taking the snapshot. Returns 0 or -errno. */
int job_read_vector(struct job *job);

/* Stamps the results of the build, and sets @job->vector. Call it without the lock. Returns 1 on
 * success, 0 if this version is stored without stamps, or -errno. A version gets no stamps if, for
 * example, its content is not UnixFS. The caller then derives @job->vector from the version's CID
 * and name. */
int job_stamp(struct job *job);

/* Records on disk that this peer has used @job->stamp, if there is one. Call it without the lock.
 * Returns 0 or -errno. */
int job_record_stamp(struct job *job);

/* Marks the name as changed since the previous version, so that not even a restart flushes that
 * version. Returns 0 or -errno. */
int job_disown_previous(struct job *job);

/* Drops the version vector of the previous version, whose blocks are lost (@job->has_lost_before).
 * Schedules a new build, which starts from the last version that the cluster has stored completely.
 * Returns 0 or -errno. */
int job_abandon_before(struct job *job);

/* ---- lost_base.c ---- */

/* Looks for a remedy after the build has ended with the error @failure. The job must still have its
 * snapshot. May release the lock. Returns 0 if another build is due at once, or else -errno. */
int job_outlive_base(struct job *job, int failure);
