/*
 * Resolves the path that a user has written, one name at a time. So it notices a path into the
 * peer's own mount before it enters the mount, where the process would wait for itself. Only the
 * worker of the job calls it.
 */
#pragma once

#include "archive/job.h"

/* Splits the path of @job at the first name that is not a folder: @folder gets the part before it
 * without symbolic links, @file that name, and @rest what follows. Both are empty for a folder.
 * Returns 0, -EINVAL for a path that is relative or leads into the mount, or another -errno. With
 * -ENOENT, @file is the name that @folder lacks. */
int archive_place_find(struct archive_job *job, struct path *folder, char file[NAME_MAX + 1],
		       struct path *rest, struct err *e);
