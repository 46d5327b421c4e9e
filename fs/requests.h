/*
 * Reads the kernel's requests from /dev/fuse, and calls their handlers (dispatch.c).
 *
 * Threads: there are two, of which one at a time is "the FUSE thread" and uses the state of the
 * mount. The other one is on standby.
 *
 * The FUSE thread also runs the tasks of files/ (operations such as a read or write,
 * content/task.h). Most tasks are so short that passing them to another thread would take longer
 * than running them. If a task blocks on a disk, the two threads swap roles: the standby thread
 * becomes the FUSE thread, and the blocked thread goes on standby when its task returns.
 *
 * Ownership: the module keeps its state in the member `requests` of struct fs, and owns it from
 * requests_start to requests_stop.
 */
#pragma once

#include <stdbool.h>

struct content_task;
struct fs;

/* Starts both threads. Returns 0 or -errno. */
int requests_start(struct fs *fs);

/* Ends the FUSE session, and waits until both threads have ended. It may be called even if they
 * never started. */
void requests_stop(struct fs *fs);

/* Submits a task of files/, which may run at once on the calling thread. If the task blocks, the
 * standby thread becomes the FUSE thread, and the caller may no longer use the state of the mount.
 * So this call must be the last step of a handler. */
void requests_post_task(struct fs *fs, struct content_task *task);

/* Returns whether names can be expired: the mount has a notifier (notifier.h), and the kernel is
 * Linux 6.2 or later. Only the FUSE thread may call it. */
bool requests_can_expire(const struct fs *fs);
