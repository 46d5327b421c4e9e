/*
 * Lets tasks wait until changes are safe, which means that they are pinned and that a peer which is
 * to store the pin has all its content. That peer can be this one.
 *
 * fsync(2) normally waits only for the local disk. The program sync(1) and readers of the virtual
 * file NAME~stored wait for the cluster. They do so in open, because the kernel locks the file or
 * folder during fsync. Writers wait for the cluster if the disk or the memory is full.
 *
 * Threads: call the functions from a task, except for sync_disk_floor.
 */
#pragma once

#include "content/task.h"

struct change;
struct node;

/* Requests that the top-level name of @change is stored now, and waits until the changes that
 * existed at the task's first call are safe. Returns 0, CONTENT_WAIT, or -errno if storing has
 * failed. */
int sync_await_name(struct content_task *task, struct change *change);

/* Waits, if the caller is sync(1), until the top-level name that contains the task's node is safe;
 * for the root, until all names are. Returns 0, CONTENT_WAIT or -EINTR. Any other error is saved in
 * @ret, so that the following fsync can report it. */
int sync_await_in_open(struct content_task *task, struct err *ret);

/* Produces the text of the file NAME~stored that @node stands for: waits until NAME is safe, and
 * appends a line with its CID to @ret. Returns 0, CONTENT_WAIT or -errno. */
int sync_read_stored(struct content_task *task, const struct node *node, struct buf *ret);

/* Returns @result, the result of an operation such as a write, but turns -ENOSPC and -EDQUOT into
 * CONTENT_WAIT as long as storing a version or collecting garbage can free space. */
int sync_await_room(struct content_task *task, int result);

/* Applies backpressure before a write. Returns CONTENT_WAIT if more data would leave Kubo no disk
 * space for the changes that are being stored, and otherwise 0. */
int sync_pace_writer(struct content_task *task);

/* Returns how many bytes the redo log must leave free on its disk. @arg is the struct content. */
uint64_t sync_disk_floor(void *arg);
