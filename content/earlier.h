/*
 * Removes earlier versions, for `rm -r` in a folder NAME~versions.
 *
 * A version cannot be changed, so it is removed as a whole or not at all. `rm -r` would first
 * remove each file in it, which needs all blocks. To avoid that, the version looks like an empty
 * folder to rm, and the rmdir that follows unpins it. That is safe, because rm lists a folder only
 * to remove all of it. Other programs might mean to remove a single file, and are refused.
 *
 * Threads: call the functions from a task.
 */
#pragma once

#include "content/task.h"

struct node;

/* Returns whether @name is an existing folder NAME~versions. Such a folder stays for 10 seconds
 * after its last version was removed, so that rm can finish. A pin with the same name takes
 * precedence, which the caller checks. */
bool earlier_is_folder(struct content *content, const char *name);

/* Returns whether the node @folder is a folder NAME~versions and the calling program is rm. */
bool earlier_is_removed(struct content_task *task, uint64_t folder);

/* Sets task->error to a message that earlier versions are read-only, and returns -EROFS. */
int earlier_refuse(struct content_task *task);

/* Delays the lookup of @folder ("NAME~versions") if NAME was just removed, until the removed
 * content is an earlier version. Returns 0, CONTENT_WAIT or -errno. */
int earlier_await_removal(struct content_task *task, const char *folder);

/* Unpins the earlier version task->name in @folder. Returns 0; CONTENT_WAIT; -EROFS for an rmdir by
 * a program other than rm; -EBUSY if local changes may refer to blocks of the version, and storing
 * them first has failed; or another -errno. */
int earlier_remove(struct content_task *task, struct node *folder, bool is_rmdir);

/* Removes the node of a folder NAME~versions. Returns 0, or -ENOTEMPTY if it still has versions. */
int earlier_remove_folder(struct content_task *task, struct node *folder);
