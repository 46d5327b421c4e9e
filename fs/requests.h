/*
 * Reads the kernel's requests, and calls their handlers.
 *
 * One thread at a time is the FUSE thread, and only it uses the state of the mount. It also runs
 * the tasks of files/, since passing one to another thread takes longer than most of them. But a
 * task can wait for a disk. Then a second thread, which has stood by, becomes the FUSE thread.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct content_task;
struct fs;

int requests_start(struct fs *fs);
/* Returns when both threads have ended. It also works if they never started. */
void requests_stop(struct fs *fs);
/* Posts a task of files/, which may run at once. This has to be the last step of a handler, because
 * its thread may no longer be the FUSE thread afterwards. */
void requests_post_task(struct fs *fs, struct content_task *task);

/* Whether the kernel knows requests_expire_name, as Linux does since 6.2. FUSE thread. */
bool requests_can_expire(const struct fs *fs);
/* Makes the kernel look up the name before its next use. This waits until no request in the folder
 * is running, so the caller must be a thread on which no answer depends. */
void requests_expire_name(struct fs *fs, uint64_t folder, const char *name);
