/*
 * Lets tasks wait until changes are "safe": they are part of a pin, and a peer to which the pin is
 * allocated stores all blocks of the pin. That peer can be the local one.
 *
 * A task is one request for files/, such as an open or a write (task.h). A function returns
 * CONTENT_WAIT if the task has to wait. The task then runs again later, and repeats the call.
 *
 * fsync(2) normally waits only for the local disk. A program waits for the cluster in these cases:
 *
 *   - `sync PATH` opens PATH, and may call fsync. pinfs delays the open(2) until the changes are
 *     safe. A wait in fsync would block other programs, because the kernel locks the file or folder
 *     during fsync.
 *   - A program that opens the virtual file NAME~stored waits in open(2) until NAME is safe.
 *   - A program that writes waits if the disk or the memory is full, because changes take up both
 *     until they are safe.
 *
 * Threads: call the functions from a task, except for sync_store_all, sync_disk_floor and
 * sync_note_quota.
 */
#pragma once

#include <stdatomic.h>

#include "content/task.h"

struct change;
struct content_open;
struct node;

/* Requests that the top-level name of @change is stored without the usual delay, and waits until
 * its changes are safe. Changes made after the task's first call of this function are not awaited.
 * Returns 0, CONTENT_WAIT, or -errno if storing has failed. */
int sync_await_name(struct content_task *task, struct change *change);

/* Waits like sync_await_name for all top-level names, but blocks, and only for @wait_ms or until
 * *@stop is set. Then appends the zero-terminated pin name of each one that has failed, has an
 * unfinished file, or was still awaited. Returns 0 or -errno. */
int sync_store_all(struct content *content, int64_t wait_ms, const atomic_bool *stop,
		   struct buf *names);

/* If the calling program is sync(1), waits until the top-level name that contains task->node is
 * safe. If task->node is files/ itself, waits for all names. @flags are those of open(2). Returns
 * 0, CONTENT_WAIT or -errno. If the flags are those of a program that reads, a failure to store is
 * only saved in @ret, so that a following fsync can report it. */
int sync_await_in_open(struct content_task *task, int flags, struct err *ret);

/* Produces the text of the file NAME~stored that @node stands for: waits until NAME is safe, and
 * appends a line with its CID to @ret. Returns 0, CONTENT_WAIT or -errno. */
int sync_read_stored(struct content_task *task, const struct node *node, struct buf *ret);

/* Records that the caller of the task writes to @open. If the file is a new draft, it ends when the
 * same process syncs another file in its folder. */
void sync_note_writer(struct content_task *task, struct content_open *open);

/* Makes the task wait for space if @result, the result of an operation such as a write, is -ENOSPC
 * or -EDQUOT. Returns CONTENT_WAIT as long as storing changes or collecting garbage can free space,
 * but not if storing makes no progress (overlay_may_await_room).
 * Returns @result if no space can be freed, or if @result is any other value. */
int sync_await_room(struct content_task *task, int result);

/* Returns whether the bytes in the redo log take more than a third of the available space. */
bool sync_log_is_large(const struct content *content);

/* Applies backpressure before a change that takes memory. Returns CONTENT_WAIT if the unstored
 * changes have their share of the machine's memory and are being stored, and otherwise 0. */
int sync_pace_memory(struct content_task *task);

/* Does the same before a write. It also returns CONTENT_WAIT if more data would leave Kubo no disk
 * space for the changes that are being stored. */
int sync_pace_writer(struct content_task *task);

/* Returns how many bytes the redo log must leave free on its disk, in addition to the space that
 * the log reserves for itself. This keeps the log from filling a disk that Kubo needs too. The
 * result is 0 unless the log shares the disk with a Kubo repository that pinfs created. @arg is the
 * struct content. */
uint64_t sync_disk_floor(void *arg);

/* Notes that the log of the content @arg has exceeded a quota. So has a Kubo on the same disk,
 * which thus stops before it takes the space of the ballast and the reserve. */
void sync_note_quota(void *arg);
