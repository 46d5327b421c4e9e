#include "content/open_holds.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/content.h"
#include "content/internal.h"
#include "content/tree.h"
#include "ipfs/walk/kubo_walk.h"
#include "types/unixfs_write.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "files"
#include "util/log.h"

#define RUNNING_MAX 4 /* the largest number of holds that are made at the same time */
/* The largest block that Kubo accepts inside of an identity CID. The length fits into one byte. */
#define INLINE_BYTES_MAX 127
/* A failed hold is retried after RETRY_MS plus RETRY_SHARE times the duration of the attempt. */
#define RETRY_MS 5000
#define RETRY_SHARE 20

/* Invariant: the peer delays its unpins once for each hold that is wanted or running. */
enum hold_state {
	HOLD_WANTED,  /* The hold is in open_holds.wanted. */
	HOLD_RUNNING, /* Kubo checks that it has the file, and then pins it. */
	HOLD_PINNED,
	HOLD_FAILED, /* The first search after @retry_ms makes the hold wanted again. */
};

struct open_hold {
	struct content *content;
	enum hold_state state;
	struct list link; /* in open_holds.wanted */
	/* An earlier hold of the same node, which lasts until Kubo has pinned this one. A removed
	 * file gets another base when a version that still contains the file is flushed. */
	struct open_hold *earlier;
	bool is_released; /* The hold was released while it was running, so its call frees it. */
	int64_t began_ms, retry_ms; /* monotonic times; @retry_ms is 0 before the first failure */
	struct cid file;
	/* The CID that Kubo pins, which is undefined until that begins. It is not @file, because a
	 * user may have pinned that one too. */
	struct cid pin;
};

static void delay_unpins(struct content *content, bool delays)
{
	content->cluster.delay_unpins(content->cluster.arg, delays);
}

static void hold_free(struct open_hold *hold)
{
	const struct content_cluster *cluster = &hold->content->cluster;

	if (cid_defined(&hold->pin))
		cluster->release(cluster->arg, &hold->pin);
	free(hold);
}

/* Releases *@first and its earlier holds. */
static void release_chain(struct content *content, struct open_hold **first)
{
	while (*first) {
		struct open_hold *hold = *first;

		*first = hold->earlier;
		hold->earlier = NULL;
		if (hold->state == HOLD_WANTED) {
			list_del(&hold->link);
			delay_unpins(content, false);
		}
		if (hold->state == HOLD_RUNNING)
			hold->is_released = true;
		else
			hold_free(hold);
	}
}

void open_holds_release(struct content *content, struct node *node)
{
	release_chain(content, &node->hold);
}

/* Unlike node_top, it also passes through removed nodes. */
static bool was_below(const struct nodes *nodes, const struct node *node, const char *name)
{
	char plain[NAME_MAX + 1];

	while (node && node->parent != CONTENT_ROOT) {
		const struct node *parent = node_find(nodes, node->parent);

		if (parent && parent->role == NODE_PAST_STATE)
			break;
		node = parent;
	}
	if (node && node->role == NODE_VERSIONS)
		return name_of_versions(node->name, plain) && strcmp(plain, name) == 0;
	return node && strcmp(node->name, name) == 0;
}

const char *open_holds_find(struct content *content, const char *name)
{
	list_each_entry (const struct content_open, open, &content->open, link) {
		const struct node *node = open->file.node;

		if (node && node->hold && node->hold->state != HOLD_FAILED &&
		    was_below(&content->overlay.nodes, node, name))
			return node->name;
	}
	return NULL;
}

/* ---- calls to Kubo: the content thread ---- */

/* Any thread may call it, with or without the lock. */
static void start_soon(struct content *content)
{
	if (!atomic_load(&content->stopping) &&
	    !atomic_exchange(&content->open_holds.is_start_posted, true))
		mbox_post(&content->mbox, &content->open_holds.start);
}

static bool is_kubo_down(int status)
{
	return status == -ECONNREFUSED || status == -ECONNRESET || status == -EPIPE;
}

static void end_running(struct open_hold *hold, int status)
{
	struct content *content = hold->content;
	struct open_holds *holds = &content->open_holds;
	const int64_t now_ms = clock_mono_ms();

	holds->n_running--;
	if (is_kubo_down(status) && !hold->is_released) {
		hold->state = HOLD_WANTED;
		list_add_tail(&holds->wanted, &hold->link);
		atomic_store(&holds->awaits_kubo, true);
		return;
	}
	if (status < 0 && status != -ENOENT && status != -ECANCELED && !hold->retry_ms)
		log_warn(
		    "cannot keep the content %s of an open file whose name is gone, so a garbage "
		    "collection may delete it: %s",
		    cid_text(&hold->file).s, strerror(-status));
	if (status == 0)
		release_chain(content, &hold->earlier);
	else
		hold->retry_ms = now_ms + RETRY_MS + RETRY_SHARE * (now_ms - hold->began_ms);
	hold->state = status == 0 ? HOLD_PINNED : HOLD_FAILED;
	delay_unpins(content, false);
	if (hold->is_released)
		hold_free(hold);
	start_soon(content);
}

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct content *content = ((struct open_hold *)arg)->content;

	pthread_mutex_lock(&content->lock);
	end_running(arg, status);
	pthread_mutex_unlock(&content->lock);
}

/* Makes the CID of a folder that contains only @file. The CID is the block itself, so Kubo needs no
 * upload, and the time makes it differ from those of other holds. */
static int wrap_in_folder(const struct cid *file, struct cid *ret)
{
	const struct unixfs_entry entry = { .name = "", .cid = file->bytes, .cid_len = file->len };
	const struct unixfs attr = { .has_time = true, .mtime_ns = clock_now_ns() };
	struct buf block = BUF_INIT(INLINE_BYTES_MAX);
	const int r = unixfs_write_plain(&entry, 1, &attr, &block);
	const uint8_t head[] = { 1, CODEC_DAG_PB, MULTIHASH_IDENTITY, (uint8_t)block.len };

	if (r == 0) {
		memcpy(ret->bytes, head, sizeof(head));
		memcpy(ret->bytes + sizeof(head), block.data, block.len);
		ret->len = (uint16_t)(sizeof(head) + block.len);
	}
	buf_deinit(&block);
	return r;
}

static int start_pin(struct open_hold *hold)
{
	struct content *content = hold->content;

	if (hold->is_released || content->stopping)
		return -ECANCELED;
	if (!cid_defined(&hold->pin)) {
		const int r = wrap_in_folder(&hold->file, &hold->pin);

		if (r < 0)
			return r;
		content->cluster.hold(content->cluster.arg, &hold->pin);
	}
	return kubo_pin_add(content->kubo, &hold->pin, -1, true, NULL, NULL, on_pinned, hold, NULL);
}

static void on_found(void *arg, int status, struct kubo_walk_result *result, const struct err *e)
{
	struct content *content = ((struct open_hold *)arg)->content;

	pthread_mutex_lock(&content->lock);
	if (status == 0)
		status = start_pin(arg);
	if (status < 0)
		end_running(arg, status);
	pthread_mutex_unlock(&content->lock);
}

/* Kubo's pin/add would fetch missing blocks, so a check for them comes first. */
static void on_start(struct mbox_msg *message)
{
	struct content *content = container_of(message, struct content, open_holds.start);
	struct open_holds *holds = &content->open_holds;

	pthread_mutex_lock(&content->lock);
	atomic_store(&holds->is_start_posted, false);
	list_each_entry_safe (struct open_hold, hold, &holds->wanted, link) {
		int r;

		if (content->stopping || holds->n_running == RUNNING_MAX ||
		    atomic_load(&holds->awaits_kubo))
			break;
		list_del(&hold->link);
		hold->state = HOLD_RUNNING;
		hold->began_ms = clock_mono_ms();
		holds->n_running++;
		r = kubo_walk(content->kubo,
			      &(struct kubo_walk_options){ .tree.root = &hold->file }, on_found,
			      hold, NULL);
		if (r < 0)
			end_running(hold, r);
	}
	pthread_mutex_unlock(&content->lock);
}

/* ---- the search ---- */

static void want_hold(struct content *content, struct node *node, const struct cid *file)
{
	struct open_hold *hold = node->hold;

	if (hold && cid_equal(&hold->file, file)) {
		if (hold->state != HOLD_FAILED || content->overlay.now_ms < hold->retry_ms)
			return;
	} else {
		hold = calloc(1, sizeof(*hold));
		if (!hold)
			return; /* The next search tries again. */
		hold->content = content;
		hold->earlier = node->hold;
		cid_copy(&hold->file, file);
		node->hold = hold;
	}
	hold->state = HOLD_WANTED;
	list_add_tail(&content->open_holds.wanted, &hold->link);
	delay_unpins(content, true);
	start_soon(content);
}

/* Gives @open a hold if it is an orphan. A file that can be written first follows a rename, before
 * other programs open it under its new name. Returns whether the search has to wait. */
static bool check_file(struct content_task *task, struct content_open *open)
{
	struct cid base;
	int r = overlay_find_orphan(&task->content->overlay, &open->file, &base);

	if (r == -ENOENT)
		open_moves_note(task->content, open);
	if (r != 0)
		return r == OVERLAY_WAIT;
	r = overlay_file_writes(&open->file) ? open_moves_follow(task, open, false) : -ESTALE;
	if (r != 0)
		want_hold(task->content, open->file.node, &base);
	return r == CONTENT_WAIT;
}

static int run_search(struct content_task *task)
{
	struct content *content = task->content;
	bool waits = false;

	content->open_holds.n_covered = atomic_load(&content->open_holds.n_requests);
	if (content->stopping)
		return 0;
	list_each_entry (struct content_open, open, &content->open, link)
		if (open->file.node)
			waits |= check_file(task, open);
	return waits ? CONTENT_WAIT : 0;
}

static void end_search(struct content_task *task);

static void post_search(struct content *content)
{
	/* With @changes, the task never runs on the thread that posts it. */
	content->open_holds.search = (struct content_task){
		.run = run_search, .end = end_search, .name = "", .changes = true
	};
	content_post(content, &content->open_holds.search);
}

static void end_search(struct content_task *task)
{
	struct content *content = task->content;
	const unsigned covered = content->open_holds.n_covered;

	if (atomic_fetch_sub(&content->open_holds.n_requests, covered) > covered &&
	    !content->stopping)
		post_search(content);
	else if (atomic_exchange(&content->open_holds.delays_unpins, false))
		delay_unpins(content, false);
}

static void request_search(struct content *content, bool delays_unpins)
{
	struct open_holds *holds = &content->open_holds;

	if (!content->kubo || atomic_load(&content->stopping) || atomic_load(&holds->n_open) == 0)
		return;
	if (delays_unpins && !atomic_exchange(&holds->delays_unpins, true))
		delay_unpins(content, true);
	if (atomic_fetch_add(&holds->n_requests, 1) == 0)
		post_search(content);
}

void content_hold_open_files(struct content *content)
{
	request_search(content, true);
}

/* This search delays nothing, because the tracker looks for due unpins at the same ticks. */
void content_check_open_files(struct content *content)
{
	if (atomic_exchange(&content->open_holds.awaits_kubo, false))
		start_soon(content);
	request_search(content, false);
}

void open_holds_init(struct content *content)
{
	list_init(&content->open_holds.wanted);
	content->open_holds.start.fn = on_start;
}
