/*
 * Fetches IPFS blocks into the cache (block_cache.h). The search for a block has up to three steps:
 *
 *   1. A reader thread looks for the block in the files of Kubo's repository.
 *   2. A "local request" asks Kubo for its own copy of the block. Kubo answers at once.
 *   3. A "remote request" makes Kubo fetch the block from other IPFS nodes.
 *
 * An offline peer takes only step 1 (offline.h). Each step checks the hash of the block
 * (ipfs/kubo_damage.h), so the cache has no damaged block.
 *
 * Threads: any thread that holds content.lock, unless a function says otherwise.
 */
#pragma once

#include "content/block_cache.h"
#include "types/unixfs.h"
#include "util/timer.h"

/* The limits of concurrent requests to Kubo. Local requests are quick, so they have their own limit
 * and never queue behind remote ones. */
#define LOCAL_REQUESTS_MAX 16
#define REMOTE_REQUESTS_MAX 64

/* Replaces REMOTE_REQUESTS_MAX for a block that a task (task.h) is waiting for. This limit is
 * higher, so that read-ahead requests for missing blocks do not delay the task. */
#define NEEDED_REQUESTS_MAX 256

/* The short timeout, within which a reachable peer normally sends a block. Kubo counts as hanging
 * if local requests are running and no answer has come for twice this time. */
#define CONTENT_MOMENT_MS timer_ms("files_moment", 1000)

/* The full timeout, after which a block counts as missing. */
#define CONTENT_TIMEOUT_MS 15000

/* Decodes the block @cid into @ret. If the block is not cached, starts a search that goes as far as
 * @reach allows. @ret points into the cache, and is valid until the task's run callback returns.
 * Returns 0, or -errno with the reason in task->error. While the search lasts, returns
 * CONTENT_WAIT, which means that the task will be run again later. */
int block_get(struct content_task *task, const struct cid *cid, enum block_reach reach,
	      struct unixfs *ret);

/* Calls block_get with BLOCK_ANYWHERE. Pass it to UnixFS functions that get their blocks through a
 * callback (unixfs_get_fn). @task is a struct content_task. */
int block_get_for_task(void *task, const struct cid *cid, struct unixfs *ret);

/*
 * Returns whether the block for which block_get has just returned CONTENT_WAIT is unlikely to
 * arrive soon. Both calls must be in the same run of the task. The result is true in three cases:
 *
 *   - Kubo hangs.
 *   - Other IPFS nodes have not sent the block within @wait_ms.
 *   - Other IPFS nodes have failed to send the block in the last minute.
 */
bool block_is_overdue(const struct content_task *task, int64_t wait_ms);

/* What the store knows about a block (store/holes.h). Other nodes get only the short timeout to
 * send an accepted hole, and the error is then -EIO. */
enum block_hole {
	BLOCK_NO_HOLE,
	BLOCK_AWAITED_HOLE,
	BLOCK_ACCEPTED_HOLE,
};

/* Returns whether @cid is a hole, in this peer's copies or on other members. */
enum block_hole block_hole(struct content *content, const struct cid *cid);

/* Queues the block to be read from Kubo's files with low priority. It causes no request to Kubo. */
void block_read_ahead(struct content *content, const struct cid *cid);

/* Sends as many queued requests to Kubo as the limits allow. Only the content thread may call
 * it. */
void blocks_send_requests(struct content *content);
