/*
 * The set of FUSE requests that wait for the result of a cluster request. call_post (call.h) adds a
 * FUSE request to the set. Each FUSE request gets exactly one answer. If the result is not there by
 * the deadline, the answer is an error:
 * - Normally, the error is ETIMEDOUT.
 * - If the cluster request is a change that has not started, and the cluster currently accepts no
 *   changes, the error names the cause. An example is EHOSTUNREACH if there is no raft leader.
 *
 * If the calling program is interrupted, a cluster request that has not started is cancelled.
 *
 * The FUSE thread posts each cluster request. The event loop's thread answers the FUSE request, and
 * frees the cluster request. struct fs owns the set.
 */
#pragma once

#include "cluster/context/request.h"
#include "fs/handle.h"

struct waiting_set;

/* Returns an empty set whose requests normally time out after @deadline_ms, or NULL if out of
 * memory. */
struct waiting_set *waiting_set_new(int64_t deadline_ms);

/* Starts the timer that checks the deadlines. Call it on the thread of @loop. */
void waiting_set_start(struct waiting_set *set, uv_loop_t *loop);

/* Closes the timer, times out all waiting requests, and makes a last attempt to restore the pins
 * that programs have removed and then failed to write again (ops/previous.h). Call it on the event
 * loop's thread. */
void waiting_set_stop(struct waiting_set *set);

/* Frees @set, which may be NULL. The loop must have finished closing the timer. */
void waiting_set_free(struct waiting_set *set);

/* Blocks the FUSE thread until the running cluster request of @handle has ended, for at most 1.5 s.
 * Returns true if @handle has no running request, or false if the request is still running. */
bool waiting_await_idle(const struct handle *handle);

/*
 * Posts the change @rq of a file that is already closed, and takes ownership of @rq. No FUSE
 * request can report an error, so errors appear only in `why` and `audit`. Call it on the FUSE
 * thread.
 *
 * Blocks the FUSE thread until the change is made, for at most 1.5 s. The purpose is to let the
 * program's next command see the change. The program itself does not wait for RELEASE, the FUSE
 * request that reports the closed file and leads to this call. But the kernel queues RELEASE before
 * the requests of the next command, so those requests wait while the FUSE thread is blocked.
 *
 * The program may have removed the pin before it wrote the file (ops/previous.h). That pin is
 * restored if @rq fails. Pass NULL for @rq to only restore the pin. A running import or a full disk
 * can prevent the restoration, which is then retried until it succeeds or the peer stops.
 */
void waiting_post_late(struct handle *handle, struct cluster_request *rq);

/*
 * Returns the timeout of a request in milliseconds. @bytes is the size of the dump of the pinset
 * that the request reads or writes, or 0 if there is none. @folder says whether the kernel keeps a
 * folder locked until the answer. The first case that applies decides:
 * 1. If @bytes is not 0, the timeout is @configured_ms, plus extra time in proportion to @bytes.
 * 2. If @folder is true, the timeout is @configured_ms, capped at a value below 2 s, because the
 *    lock blocks other programs.
 * 3. Otherwise the timeout is @configured_ms.
 */
int64_t waiting_deadline(int64_t configured_ms, bool folder, uint64_t bytes);
