/*
 * Kernel requests that wait for the peer. Each gets exactly one answer in time: the result of
 * the peer's request, or at its deadline ETIMEDOUT or the error that blocks all changes. If the
 * calling program is interrupted, a request that has not started is cancelled.
 */
#pragma once

#include "cluster/context/request.h"
#include "fs/handle.h"

struct waiting_set;

/* Loop's thread, except waiting_set_new and _free. */
struct waiting_set *waiting_set_new(int64_t deadline_ms);
void waiting_set_start(struct waiting_set *set, uv_loop_t *loop);
void waiting_set_stop(struct waiting_set *set);
void waiting_set_free(struct waiting_set *set); /* after the loop has closed the timer */

/*
 * Posts a change that arrives with the RELEASE of an open file, so that no kernel request waits
 * for it: an error is recorded in `why` and audit alone. FUSE thread; takes @rq over.
 *
 * The kernel sends the RELEASE before the program continues after its last close, and this
 * thread answers in order. Therefore this function returns when the change is made, or after 1.5
 * s: the program's next command sees the change.
 *
 * If the program had removed the pin before (@h->old), and @rq fails or is NULL, the pin returns. A
 * running import or a full disk may refuse that, too: it is repeated until it succeeds or the peer
 * stops.
 */
void waiting_post_late(struct handle *h, struct cluster_request *rq);

/* The deadline of a request in milliseconds. @folder: the kernel holds a folder's lock until the
 * answer. @bytes: size of the dump that is read or written for it, 0 for a change of pins. */
int64_t waiting_deadline(int64_t configured_ms, bool folder, uint64_t bytes);
