/* What version.c and version_stamps.c share: one version while it is being built. */
#pragma once

#include "content/overlay/stamping.h"

struct job {
	struct overlay *overlay;
	struct change *change;
	struct redo_snapshot snapshot;
	struct build build;
	struct name_state state; /* at the snapshot */
	char pin_name[LINEAGE_NAME_MAX + 1];
	struct cid root;
	struct cid source; /* as in struct version_pin */
	uint64_t blocks;
	bool has_times;  /* the version has the times that entries have given to folders */
	bool keeps_base; /* the overlay has no content of the name for this version */
	bool has_hold;
	struct hold hold;

	struct lineage before;  /* of what the user saw */
	struct lineage lineage; /* of this version, also if it has no stamps */
	bool follows_removed;   /* @before is the last version of a folder that was removed */
	bool follows_unsafe;    /* @before is a version that is not retired yet */
	bool has_lost_before;   /* its blocks cannot be read any more */
	struct stamp stamp;     /* that is new, and has to be recorded */
};

static inline struct built *job_root(const struct job *job)
{
	return (struct built *)(void *)job->build.results.data;
}

/* Before the snapshot of either name of a rename: gives the lineage to the new name. */
int change_follow_rename(struct overlay *overlay, struct change *change);
/* At the snapshot: finds @before. */
int job_read_lineage(struct job *job);
/* These two are called without the lock. The first one stamps the results of the build: 1; 0: this
 * version gets no stamps. */
int job_stamp(struct job *job);
int job_record_stamp(struct job *job);
/* After @has_lost_before: lets the next build follow the last safe version. */
int job_abandon_before(struct job *job);
