/*
 * Implements `rm -r` in the folder NAME~versions. That folder shows the "earlier versions" of
 * files/NAME: the pins that were replaced or removed, and have not expired yet.
 *
 * A version cannot be changed, so it is removed as a whole or not at all. `rm -r` would first
 * remove each file of the version, and listing these files needs all blocks. So pinfs shows the
 * version to rm as an empty folder, and unpins the version when rm calls rmdir.
 *
 * Hiding the files from rm does no harm, because rm lists a folder only to remove the whole folder.
 * Another program might want to remove only some of the files. So other programs see the files, and
 * their attempts to remove a file or folder of the version fail with -EROFS.
 *
 * A removal in the mount also ends this peer's records of the version (store/versions/records.h).
 *
 * Threads: call the functions from a task.
 */
#pragma once

#include "content/task.h"

struct node;

/*
 * Returns whether @name is an existing folder NAME~versions. Such a folder continues to exist for
 * 10 seconds after its last version was removed, so that rm can finish.
 *
 * A pin can have a name that ends in "~versions", and then hides the folder. The caller must check
 * for such a pin.
 */
bool earlier_is_folder(struct content *content, const char *name);

/* Returns whether the calling program is taken to be removing versions from the node @folder. That
 * is the case if the program is rm, and @folder is a folder NAME~versions. */
bool earlier_is_removed(struct content_task *task, uint64_t folder);

/* Sets task->error to a message that earlier versions are read-only, and returns -EROFS. */
int earlier_refuse(struct content_task *task);

/* Delays the lookup of @folder ("NAME~versions") if NAME was just removed on this peer. The removed
 * content becomes an earlier version only when the cluster has stored the removal. The task waits
 * for that, because @folder would otherwise lack this version. Returns 0, CONTENT_WAIT or
 * -errno. */
int earlier_await_removal(struct content_task *task, const char *folder);

/* Waits as earlier_remove does, for all earlier versions of the top-level @name. Returns 0,
 * CONTENT_WAIT or -errno. */
int earlier_await_all(struct content_task *task, const char *name);

/*
 * Unpins the earlier version task->name in @folder. @is_rmdir is true for rmdir(2), and false for
 * unlink(2). First waits until the cluster has stored all local changes that may refer to blocks of
 * that version. Returns 0, CONTENT_WAIT, or -errno, such as:
 *
 *   -EROFS  @is_rmdir is set, and the calling program is not rm.
 *   -EBUSY  Storing the local changes has failed.
 */
int earlier_remove(struct content_task *task, struct node *folder, bool is_rmdir);

/* Removes a folder NAME~versions, and ends the closed records of NAME. Returns 0, CONTENT_WAIT,
 * -ENOTEMPTY if the folder still has versions, or another -errno. */
int earlier_remove_folder(struct content_task *task, struct node *folder);
