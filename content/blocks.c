#include "content/blocks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/block_cache.h"
#include "content/internal.h"
#include "content/names.h"
#include "content/scheduler.h"
#include "content/task.h"
#include "content/threads.h"
#include "ipfs/kubo_damage.h"
#include "store/remote_damage.h"
#include "types/cid_block.h"
#include "types/sha256_many.h"
#include "types/unixfs_index.h"
#include "util/clock.h"
#include "util/container.h"

/* The disk space that Kubo is assumed to need for each remote request. */
#define USUAL_BLOCK_MAX ((uint64_t)1 << 20)
/* Up to READERS threads read blocks from Kubo's files and check their hashes. Each thread takes
 * READ_BLOCKS blocks at a time, and ends when it has been idle for READER_IDLE_MS. */
#define READERS 4
#define READ_BLOCKS SHA256_MANY
#define READER_IDLE_MS 5000
/* How long a block counts as missing after other nodes have failed to send it. */
#define MISSING_MS 60000
/* A remote search that takes this long has stalled; see name_mark_stalled. */
#define STALLED_MS 10000

/* ---- holes ---- */

/* Returns the result of remote_damage_find_hole. */
static int find_hole(struct content *content, const struct cid *cid, struct hole_facts *ret)
{
	struct store_txn *txn;
	int r;

	if (atomic_load(&content->blocks.has_no_holes) || store_read(content->store, &txn) < 0)
		return -ENOENT;
	r = remote_damage_find_hole(txn, cid, ret);
	store_read_end(txn);
	return r;
}

enum block_hole block_hole(struct content *content, const struct cid *cid)
{
	struct hole_facts facts;

	if (find_hole(content, cid, &facts) < 0)
		return BLOCK_NO_HOLE;
	return facts.is_accepted ? BLOCK_ACCEPTED_HOLE : BLOCK_AWAITED_HOLE;
}

/* Returns whether other nodes are asked for a block that Kubo lacks. Sets block->is_hole. Remote
 * damage never skips the search, because the holder may have the block again. */
static bool goes_remote(struct block *block)
{
	struct hole_facts facts = { .is_accepted = false };
	struct cid cid;
	const bool is_own = cid_from_bytes(block->cid, block->cid_len, &cid, NULL) == 0 &&
			    find_hole(block->content, &cid, &facts) == 0;

	block->is_hole = facts.is_accepted;
	return block->reach <= BLOCK_SOON &&
	       !(is_own && block->is_hole &&
		 clock_mono_ms() < block->content->blocks.skips_holes_ms);
}

/* ---- requests ---- */

/* Returns whether @status means that Kubo is down, so that further requests would fail too. */
static bool is_down(int status)
{
	return status == -ECONNREFUSED || status == -ECONNABORTED || status == -EHOSTUNREACH;
}

static bool is_missing(const struct block *block)
{
	return block->missing_ms && clock_mono_ms() - block->missing_ms < MISSING_MS;
}

/* Returns whether Kubo seems to hang: local requests are running, and no answer has come lately. */
static bool is_kubo_silent(const struct blocks *cache)
{
	return cache->running[false] > 0 &&
	       clock_mono_ms() - cache->heard_ms >= 2 * CONTENT_MOMENT_MS;
}

static int64_t timeout_of(const struct block *block)
{
	return block->remote && (block->reach != BLOCK_ANYWHERE || block->is_hole)
		   ? CONTENT_MOMENT_MS
		   : CONTENT_TIMEOUT_MS;
}

/* Records a failed fetch. Also remembers if Kubo is down, or if no other node has the block. */
static void block_failed(struct block *block, int status, const struct err *e)
{
	struct blocks *cache = &block->content->blocks;
	struct err reason = *e;
	struct cid cid;

	reason.code = status;
	/* If the file of the block is damaged, that is the reason, also while Kubo is down. */
	if (is_down(status) && cid_from_bytes(block->cid, block->cid_len, &cid, NULL) == 0)
		kubo_damage_find(&cid, &reason);
	block_set_data(block, reason.code, reason.msg, strlen(reason.msg));
	block->failed_ms = clock_mono_ms();
	if (is_down(status)) {
		cache->down_ms = block->failed_ms;
		cache->down = *e;
	}
	if (block->remote && (status == -ENOENT || status == -ETIMEDOUT))
		block->missing_ms = block->failed_ms;
	if (block->remote && block->is_hole)
		cache->skips_holes_ms = block->failed_ms + CONTENT_TIMEOUT_MS;
	block->content->arrived = true;
}

/* Continues the search for a block that could not be read from Kubo's files. An offline peer fails
 * with the reason @e, which is NULL if the files were not searched. */
static void leave_disk(struct block *block, const struct err *e)
{
	static const struct err no_reason = { 0 },
				no_reader = { -EAGAIN, "cannot start a thread that reads blocks" };
	const struct err *offline_reason = e ? e : &no_reader;

	list_del(&block->queue_link);
	block->is_read_ahead = false;
	block->in_kubo = block->reach != BLOCK_ON_DISK && block->content->kubo;
	if (block->content->stopping) /* No thread may be left to send the request. */
		block->state = BLOCK_FAILED;
	else if (!block->content->kubo)
		block_failed(block, offline_reason->code, offline_reason);
	else if (block->in_kubo)
		list_add_tail(&block->content->blocks.queue[false], &block->queue_link);
	else
		block_failed(block, -ENOENT, &no_reason);
}

/* Handles the end of a request to Kubo: caches the block, advances the search to other nodes, or
 * records the failure. */
static void block_ended(struct block *block, int status, const struct buf *data,
			const struct err *e)
{
	struct content *content = block->content;

	/* Kubo hangs. Fail all queued local requests, which would otherwise time out a few at a
	 * time. */
	if (status == -ETIMEDOUT && !block->remote && is_kubo_silent(&content->blocks)) {
		list_each_entry_safe (struct block, queued, &content->blocks.queue[false],
				      queue_link) {
			list_del(&queued->queue_link);
			block_failed(queued, status, e);
		}
	}
	if (status != -ETIMEDOUT)
		content->blocks.heard_ms = clock_mono_ms();
	content->blocks.running[block->remote]--;
	if (status == 0) {
		block_set_data(block, 0, data->data, data->len);
	} else if (status == -ENOENT && !block->remote && goes_remote(block)) {
		block->remote = true;
		block->requested_ms = clock_mono_ms();
		list_add_tail(&content->blocks.queue[true], &block->queue_link);
	} else {
		block_failed(block, status, e);
	}
	content->arrived = true;
	content_wake(content);
}

static void on_data(void *arg, int status, struct buf *data, const struct err *e)
{
	const struct block *block = arg;
	struct content *content = block->content;

	pthread_mutex_lock(&content->lock);
	block_ended(arg, status, data, e);
	pthread_mutex_unlock(&content->lock);
}

static void send_request(struct content *content, struct block *block)
{
	struct err e = { 0 };
	struct cid cid;
	int r =
	    content->stopping ? -ESHUTDOWN : cid_from_bytes(block->cid, block->cid_len, &cid, &e);

	list_del(&block->queue_link);
	if (content->blocks.running[false] == 0)
		content->blocks.heard_ms = clock_mono_ms();
	content->blocks.running[block->remote]++;
	if (r == 0)
		r = kubo_block_get(content->kubo, &cid, !block->remote, timeout_of(block), on_data,
				   block, NULL);
	if (r < 0) {
		if (e.code == 0)
			err_sys(&e, r, "cannot ask Kubo");
		block_ended(block, r, NULL, &e);
	}
}

/* Sends, drops or fails a queued remote request, and returns true. Returns false if it stays
 * queued: too many requests are running, or Kubo lacks the disk space to store the block until they
 * or a garbage collection have ended. */
static bool request_remote(struct content *content, struct block *block)
{
	const unsigned running = content->blocks.running[true];
	struct err e = { 0 };
	int r;

	if (running >= (block->is_needed ? NEEDED_REQUESTS_MAX : REMOTE_REQUESTS_MAX))
		return false;
	/* Drop a read-ahead request that has been queued for longer than its timeout. */
	if (!block->is_needed && clock_mono_ms() - block->requested_ms >= timeout_of(block)) {
		list_del(&block->queue_link);
		block->state = BLOCK_FAILED;
		block->failed_ms = 0;
		content->arrived = true;
		return true;
	}
	r = content->cluster.request_room(content->cluster.arg, (running + 1) * USUAL_BLOCK_MAX,
					  &e);
	if (r == 0 || content->stopping) {
		send_request(content, block);
	} else if (r == -ENOSPC && running == 0) {
		list_del(&block->queue_link);
		content->blocks.running[true]++;
		block_ended(block, r, NULL, &e);
	} else {
		return false;
	}
	return true;
}

void blocks_send_requests(struct content *content)
{
	struct blocks *cache = &content->blocks;

	while (cache->running[false] < LOCAL_REQUESTS_MAX && !list_empty(&cache->queue[false]))
		send_request(content,
			     container_of(cache->queue[false].next, struct block, queue_link));
	while (!list_empty(&cache->queue[true]) &&
	       request_remote(content,
			      container_of(cache->queue[true].next, struct block, queue_link)))
		;
}

/* ---- Kubo's files ---- */

/* Reads up to READ_BLOCKS queued blocks from Kubo's files, and releases the lock meanwhile. For a
 * block that cannot be read, leave_disk continues the search. */
static void read_from_disk(struct content *content)
{
	struct block *taken[READ_BLOCKS];
	struct kubo_disk_block files[READ_BLOCKS];
	struct err errors[READ_BLOCKS];
	struct blocks *cache = &content->blocks;
	struct list *list = list_empty(&cache->wanted) ? &cache->read_ahead : &cache->wanted;
	struct path repository;
	enum kubo_disk disk = KUBO_DISK_NONE;
	size_t n = 0;

	for (; n < READ_BLOCKS && !list_empty(list); n++) {
		struct block *block = container_of(list->next, struct block, queue_link);

		list_del(&block->queue_link);
		block->is_read_ahead = false;
		taken[n] = block;
		files[n] = (struct kubo_disk_block){ .cid.len = (uint16_t)block->cid_len };
		memcpy(files[n].cid.bytes, block->cid, block->cid_len);
		errors[n] = (struct err){ 0 };
	}
	pthread_mutex_unlock(&content->lock);
	if (!content->stopping)
		disk = content->config ? kubo_disk_find(content->config, &repository)
				       : KUBO_DISK_STOPPED;
	if (disk != KUBO_DISK_NONE && content->config)
		kubo_disk_read_many(&repository, files, n);
	else if (disk != KUBO_DISK_NONE)
		for (size_t i = 0; i < n; i++)
			offline_read_block(&content->offline, &files[i].cid, &files[i].data,
					   &files[i].n, &errors[i]);
	pthread_mutex_lock(&content->lock);
	cache->disk = disk;
	for (size_t i = 0; i < n; i++) {
		if (files[i].data)
			block_take_data(taken[i], 0, files[i].data, files[i].n);
		else
			leave_disk(taken[i], &errors[i]);
	}
	while (disk == KUBO_DISK_NONE && !list_empty(list))
		leave_disk(container_of(list->next, struct block, queue_link), NULL);
}

static void run_reader(void *arg)
{
	struct content *content = arg;
	struct blocks *cache = &content->blocks;
	bool is_idle = false;

	pthread_setname_np(pthread_self(), "reader");
	pthread_mutex_lock(&content->lock);
	for (;;) {
		if (!list_empty(&cache->wanted) || !list_empty(&cache->read_ahead)) {
			read_from_disk(content);
			if (!content->stopping && !list_empty(&cache->queue[false]))
				content_wake(content);
			tasks_resume(content, &content->block_waiters);
			is_idle = false;
			continue;
		}
		if (is_idle || content->stopping)
			break;
		cache->idle_readers++;
		is_idle = uv_cond_timedwait(&cache->wake_reader, &content->lock,
					    READER_IDLE_MS * NS_PER_MS) != 0;
		cache->idle_readers--;
	}
	cache->readers--;
	thread_end(content);
}

/* Queues the block for the reader threads, and wakes or starts one. Skips Kubo's files if there is
 * no reader thread. */
static void search_on_disk(struct content *content, struct block *block, bool is_read_ahead)
{
	struct blocks *cache = &content->blocks;

	list_del(&block->queue_link);
	block->is_read_ahead = is_read_ahead;
	if (cache->idle_readers > 0)
		uv_cond_signal(&cache->wake_reader);
	else if (cache->readers < READERS && thread_start(content, run_reader, content) == 0)
		cache->readers++;
	if (cache->readers > 0)
		list_add_tail(is_read_ahead ? &cache->read_ahead : &cache->wanted,
			      &block->queue_link);
	else
		leave_disk(block, NULL);
}

static void begin_search(struct content *content, struct block *block, enum block_reach reach,
			 bool is_read_ahead)
{
	block->state = BLOCK_FETCHING;
	block->requested_ms = clock_mono_ms();
	block->in_kubo = block->remote = block->is_needed = block->is_reported = block->is_hole =
	    false;
	block->reach = reach;
	search_on_disk(content, block, is_read_ahead);
}

void block_read_ahead(struct content *content, const struct cid *cid)
{
	struct block *block = content->stopping ? NULL : block_find_or_add(content, cid);

	if (!block || block->state != BLOCK_FAILED || block->failed_ms)
		return;
	begin_search(content, block, BLOCK_ON_DISK, true);
}

/* ---- blocks for tasks ---- */

/* Finds the arguments of name_find for the pin in which the task works. Returns false if files/ no
 * longer shows the task's node. */
static bool find_pin_name(const struct content_task *task, const char **ret_versions,
			  const char **ret_name)
{
	const struct nodes *nodes = &task->content->overlay.nodes;
	const char *top = task->name, *below = "";
	bool is_shown = task->node == CONTENT_ROOT;

	for (const struct node *node = node_find(nodes, task->node);
	     node && node->number != CONTENT_ROOT; node = node_find(nodes, node->parent)) {
		below = top;
		top = node->name;
		is_shown = node->parent == CONTENT_ROOT;
	}
	if (!is_shown)
		return false;
	*ret_versions = name_has_versions(task->content, top) ? top : NULL;
	*ret_name = *ret_versions ? below : top;
	return true;
}

/* Sets task->error for the block @cid, which no node has sent in time. Returns -ETIMEDOUT. */
static int explain_timeout(struct content_task *task, const struct cid *cid)
{
	const struct content_cluster *cluster = &task->content->cluster;
	const char *versions, *name;
	char advice[NAME_MAX + 80] = "";
	struct named_pin pin;

	if (cluster->is_remote && find_pin_name(task, &versions, &name) &&
	    name_find(task->content, versions, name, &pin) == 0 &&
	    cluster->is_remote(cluster->arg, &pin.cid))
		snprintf(advice, sizeof(advice),
			 ". This machine does not keep %s, and needs a connection to a machine "
			 "that does",
			 versions ? "this version" : name);
	return err_set(&task->error, -ETIMEDOUT,
		       "no reachable IPFS node has the block %.100s, or all are too slow%s",
		       cid_text(cid).s, advice);
}

/* Sets task->error to the reason why @block is unavailable, and returns its code. */
static int explain(struct content_task *task, const struct block *block, const struct cid *cid)
{
	const bool is_late = block->state == BLOCK_FETCHING || block->status == -ETIMEDOUT;

	task->kubo_hangs = is_late && !block->remote;
	if (task->kubo_hangs)
		return err_set(
		    &task->error, -ETIMEDOUT,
		    "Kubo does not answer the request for the block %.100s: check whether it hangs",
		    cid_text(cid).s);
	if (block->is_hole && (is_late || block->status == -ENOENT))
		return err_set(&task->error, -EIO,
			       "the block %.100s is damaged or lost, and no other machine has sent "
			       "it. health/problems says what brings it back. To replace the file "
			       "or folder by a backup, first remove it with `rm -r`",
			       cid_text(cid).s);
	/* The block was damaged, and no node has sent a good copy. */
	if (block->state == BLOCK_FAILED && block->reach == BLOCK_ANYWHERE &&
	    (is_late || block->status == -ENOENT) && kubo_damage_find(cid, &task->error) < 0)
		return task->error.code;
	if (is_late)
		return explain_timeout(task, cid);
	if (block->status == -ENOENT)
		return err_set(&task->error, -ENODATA, "Kubo is offline and lacks the block %.100s",
			       cid_text(cid).s);
	return err_set(&task->error, block->status, "%.*s", (int)block->n,
		       (const char *)block->data);
}

/* Returns whether the block's last failure is also the result of this task, without a retry. A miss
 * or timeout counts only if that search went at least as far as @reach. */
static bool is_answer(const struct content_task *task, const struct block *block,
		      enum block_reach reach)
{
	const int64_t changed_ms = atomic_load(&task->content->blocks.holes_changed_ms);
	const bool may_be_healed = block->failed_ms < changed_ms && changed_ms <= task->began_ms;

	return task_accepts_failure(task, block->failed_ms) && !may_be_healed &&
	       (block->reach <= reach || (block->status != -ENOENT && block->status != -ETIMEDOUT));
}

/* Returns whether other nodes have not sent the block for STALLED_MS, or have just failed to. */
static bool is_stalled(const struct content_task *task, const struct block *block)
{
	if (!block->remote || block->is_hole)
		return false;
	if (block->state == BLOCK_FETCHING)
		return clock_mono_ms() - block->requested_ms >= STALLED_MS;
	return is_answer(task, block, BLOCK_ANYWHERE) &&
	       (block->status == -ENOENT || block->status == -ETIMEDOUT);
}

/* Returns whether the fetch has stalled, or has failed for any reason, such as a full disk. */
static bool is_unavailable(const struct content_task *task, const struct block *block)
{
	return is_stalled(task, block) ||
	       (block->state == BLOCK_FAILED && is_answer(task, block, BLOCK_ANYWHERE));
}

/* Returns whether @cid is an accepted hole below the root of the task's version. That costs only
 * its own files, so no older version may take the place of the others. */
static bool is_small_loss(const struct content_task *task, const struct cid *cid)
{
	return name_version_key(cid) != task->this_run.incomplete_version &&
	       block_hole(task->content, cid) == BLOCK_ACCEPTED_HOLE;
}

/* Lets the peer check its copy of the pin that the task reads, if the block is damaged or stalled.
 */
static void report_if_bad(struct content_task *task, struct block *block, const struct cid *cid)
{
	const char *versions, *name;

	if (block->is_reported || !task->content->kubo ||
	    !(is_stalled(task, block) || (block->state == BLOCK_FAILED && block->status == -EIO)))
		return;
	block->is_reported = true;
	if (find_pin_name(task, &versions, &name))
		name_report_damage(task->content, versions, name, cid);
}

static bool is_overdue(const struct block *block, int64_t wait_ms)
{
	if (block->remote)
		return is_missing(block) || clock_mono_ms() - block->requested_ms >= wait_ms;
	return block->in_kubo && is_kubo_silent(&block->content->blocks);
}

/* Returns whether a running search has gone further, or taken longer, than @reach allows. */
static bool is_out_of_reach(const struct block *block, enum block_reach reach)
{
	if (reach == BLOCK_ON_DISK)
		return block->in_kubo;
	return reach != BLOCK_ANYWHERE &&
	       is_overdue(block, reach == BLOCK_SOON ? CONTENT_MOMENT_MS : 0);
}

bool block_is_overdue(const struct content_task *task, int64_t wait_ms)
{
	return task->this_run.last_awaited && is_overdue(task->this_run.last_awaited, wait_ms);
}

/* Decodes a cached block. Decoding scans all links, so for a block with links the result is cached,
 * together with an index. */
static int decode_once(struct content_task *task, struct block *block, const struct cid *cid,
		       struct unixfs *ret)
{
	int r;

	if (block->index) {
		*ret = block->index->block;
		return 0;
	}
	r = unixfs_decode(cid, block->data, block->n, ret);
	if (r < 0 || ret->n_links == 0)
		return r;
	block->index = malloc(unixfs_index_size(ret));
	if (!block->index)
		return err_sys(&task->error, -ENOMEM, "reading a block");
	task->content->blocks.bytes += unixfs_index_size(ret);
	unixfs_index_init(block->index, ret);
	return 0;
}

int block_get(struct content_task *task, const struct cid *cid, enum block_reach reach,
	      struct unixfs *ret)
{
	struct content *content = task->content;
	struct block *block = block_find_or_add(content, cid);
	const uint8_t *known;
	size_t n;
	int r;

	if (!block)
		return err_sys(&task->error, -ENOMEM, "reading a block");
	known = block->state == BLOCK_FAILED ? cid_block(cid, &n) : NULL;
	if (known)
		block_set_data(block, 0, known, n);
	if (known && block->status < 0)
		return err_sys(&task->error, block->status, "reading a block");
	if (block->state == BLOCK_CACHED)
		return decode_once(task, block, cid, ret);
	report_if_bad(task, block, cid);
	/* In the task's next run, the top-level name can fall back to a version that the local Kubo
	 * has completely. */
	if (task->this_run.incomplete_version && is_unavailable(task, block) &&
	    !is_small_loss(task, cid) &&
	    name_mark_stalled(content, task->this_run.incomplete_version) &&
	    task_may_wait(task) == 0)
		return task_wait(task, &content->block_waiters);
	if ((task->progress.has_short_timeout || content->overlay.reads_briefly) &&
	    reach == BLOCK_ANYWHERE)
		reach = BLOCK_SOON;
	if (block->state == BLOCK_FAILED ? is_answer(task, block, reach)
					 : is_out_of_reach(block, reach))
		return explain(task, block, cid);
	if (block->state == BLOCK_FAILED && content->blocks.disk == KUBO_DISK_NONE &&
	    task_accepts_failure(task, content->blocks.down_ms)) {
		task->error = content->blocks.down;
		return task->error.code;
	}
	r = task_may_wait(task);
	if (r < 0)
		return r;
	if (block->state == BLOCK_FAILED && !task->this_run.awaits_bulk)
		begin_search(content, block, reach, false);
	else if (block->is_read_ahead)
		search_on_disk(content, block, false);
	if (block->state == BLOCK_FETCHING) {
		/* Widen the search, unless a remote request is already running with its timeout. */
		if (reach < block->reach && (!block->remote || !list_empty(&block->queue_link)))
			block->reach = reach;
		task->this_run.first_awaited =
		    task->this_run.first_awaited ? task->this_run.first_awaited : block;
		task->this_run.last_awaited = block;
	}
	return task_wait(task, &content->block_waiters);
}

int block_get_for_task(void *task, const struct cid *cid, struct unixfs *ret)
{
	return block_get(task, cid, BLOCK_ANYWHERE, ret);
}
