/*
 * Proves all snapshots of an archive, for a check and a prune. A snapshot is *broken* if it is
 * unreadable, or lacks more than it admits. Only the worker of the job calls it.
 */
#pragma once

#include "archive/disk/snapshot.h"

/* The mark of a pin that is among the missing ones of the job. */
#define PACK_MARK_REPORTED PACK_MARK_COMMAND

/* Adds @pin to the missing ones of the job, unless another snapshot has had it. Returns 0 or
 * -errno. */
int archive_survey_report(struct archive_folder *folder, const struct pin *pin, struct err *e);

/* Gives PACK_MARK_ADMITTED to each pin that @snapshot admits to be incomplete. Returns 0, -EIO if
 * that list is damaged, or another -errno. */
int archive_survey_mark_admitted(struct archive_snapshot *snapshot, struct err *e);

/* Proves each snapshot, and reports the pins that it lacks without admitting it. Returns 0 if no
 * snapshot is broken; each block that one of them reaches then has PACK_MARK_VISITED. Otherwise
 * returns -EIO with a message that names the broken ones, or another -errno. */
int archive_survey_run(struct archive_folder *folder, struct err *e);

/* Sets the health in the findings of the job, at the end of a check or a prune that has opened the
 * packs. @has_passed says that the command has seen the whole archive, and has not failed. */
void archive_survey_judge(struct archive_folder *folder, bool has_passed);
