#include "content/guess.h"

#include <errno.h>

#include "content/blocks.h"
#include "content/internal.h"
#include "content/missing.h"
#include "content/names.h"
#include "util/clock.h"

/* After this many misses of one kind, blocks are searched only in Kubo's files for that caller. */
#define MISSES_MAX 128
/* After this many timeouts, a caller no longer waits for other nodes. Each timeout halves the next
 * wait. */
#define WAITS_MAX 4

/* ---- miss budgets ---- */

/* Returns the budget of the calling thread, or NULL if it has no recent misses. */
static struct miss_budget *budget_find(const struct content_task *task)
{
	struct content *content = task->content;

	for (size_t i = 0; i < MISS_BUDGETS; i++)
		if (content->budgets[i].thread == task->caller.thread &&
		    content->overlay.now_ms < content->budgets[i].until_ms)
			return &content->budgets[i];
	return NULL;
}

/* Returns the budget of the calling thread. If it has none, a new budget evicts the oldest one. */
static struct miss_budget *budget_begin(const struct content_task *task)
{
	struct content *content = task->content;
	struct miss_budget *budget = budget_find(task);

	if (budget)
		return budget;
	budget = &content->budgets[content->next_budget++ % MISS_BUDGETS];
	*budget = (struct miss_budget){ .thread = task->caller.thread,
					.until_ms = content->overlay.now_ms + CONTENT_TIMEOUT_MS };
	return budget;
}

/* Returns how long the program waits for other nodes to send a block. */
static int64_t wait_ms_of(const struct miss_budget *budget)
{
	const unsigned waits = budget ? budget->waits : 0;

	return waits < WAITS_MAX ? CONTENT_MOMENT_MS >> waits : 0;
}

/* Returns whether the @result of block_get is a miss: the block is unavailable or overdue. */
static bool is_miss(const struct content_task *task, int result)
{
	if (result == CONTENT_WAIT)
		return block_is_overdue(task, wait_ms_of(budget_find(task)));
	return result < 0 && result != -EINTR && result != -ESHUTDOWN && result != -ENOMEM &&
	       result != -ESTALE && result != -ENOTDIR;
}

/* Returns the caller's budget. Charges one wait to it, at most once per task, if the task has used
 * at least half of its timeout. */
static struct miss_budget *note_miss(struct content_task *task)
{
	struct miss_budget *budget = budget_begin(task);

	if (!task->progress.has_counted_wait &&
	    task->content->overlay.now_ms - task->began_ms >= wait_ms_of(budget) / 2) {
		task->progress.has_counted_wait = true;
		budget->waits += budget->waits < WAITS_MAX;
	}
	return budget;
}

void guess_begin_lookup(struct content_task *task)
{
	const struct miss_budget *budget = budget_find(task);

	task->progress.has_short_timeout = budget && budget->has_short_timeout;
}

void guess_note_timeout(struct content_task *task)
{
	struct miss_budget *budget = budget_begin(task);

	budget->has_short_timeout = true;
	budget->until_ms = task->content->overlay.now_ms + CONTENT_TIMEOUT_MS;
}

/* ---- rm -r ---- */

static bool removes_trees(struct content_task *task)
{
	return task->caller.removes_trees && task->caller.removes_trees(task);
}

/* Returns whether @result is a miss and the caller is `rm -r`, and then records the miss. That
 * program removes all that it finds, so it does not need the block. */
static bool removal_skips_block(struct content_task *task, int result)
{
	if (!is_miss(task, result) || !removes_trees(task))
		return false;
	note_miss(task)->has_short_timeout = true;
	return true;
}

static bool is_skipped(struct content_task *task, const struct node *folder)
{
	return folder && folder->remover && folder->remover == task->caller.thread &&
	       removes_trees(task);
}

const struct node *guess_skipped_folder(struct content_task *task)
{
	const struct nodes *nodes = &task->content->overlay.nodes;
	const struct node *node = task->name && *task->name
				      ? node_named(nodes, task->node, task->name)
				      : node_find(nodes, task->node);

	return is_skipped(task, node) ? node : NULL;
}

bool guess_skips_folder(struct content_task *task, struct node *folder, int result)
{
	if (!folder || folder->role != NODE_PLAIN)
		return false;
	if ((folder->attr.provisional && removes_trees(task)) || removal_skips_block(task, result))
		folder->remover = task->caller.thread;
	return is_skipped(task, folder);
}

/* ---- attributes ---- */

/* Guesses attributes from the codec of the CID, and returns 0. A dag-pb block is shown as a folder,
 * because only then can a path lead through it and wait for the block later. Any other block is a
 * file. It gets the largest possible size, because tar does not open an empty file, and `find
 * -empty -delete` would remove it. */
static int guess(const struct place *place, struct attr *ret)
{
	const uint64_t codec = cid_codec(&place->cid);

	*ret = (struct attr){ .mode = S_IFDIR | 0755,
			      .mtime_ns = place->untimed_ns,
			      .provisional = true };
	if (codec != CODEC_DAG_PB) {
		ret->mode = S_IFREG | 0644;
		ret->size = KUBO_BLOCK_MAX;
		ret->untimed = true;
		ret->opaque = codec != CODEC_RAW;
	}
	return 0;
}

/* Makes a stand-in for an entry whose first block is a hole, and returns 0. cp follows a link, so
 * it gets a file as its target. */
static int stand_in(struct content_task *task, const struct place *place, struct attr *ret)
{
	guess(place, ret);
	if (S_ISDIR(ret->mode))
		ret->mode =
		    missing_intent(task) == INTENT_REPLACE ? S_IFREG | 0644 : S_IFLNK | 0777;
	return 0;
}

static int read_attr(struct content_task *task, const struct place *place, enum block_reach reach,
		     struct attr *ret)
{
	struct unixfs block;
	const int r = block_get(task, &place->cid, reach, &block);

	if (r == 0)
		overlay_attr_of_block(&block, place->untimed_ns, ret);
	return r;
}

/* Returns whether the entry must remain a guessed folder even if its block has arrived. `rm -r`
 * would fail if a folder that it has opened became a file before the rmdir. */
static bool stays_guessed(struct content_task *task, const struct place *place)
{
	const struct node *folder = guess_skipped_folder(task);

	return folder && folder->attr.provisional && node_has_cid(folder, &place->cid);
}

static enum miss_kind kind_of_pin(struct content_task *task, const struct cid *cid)
{
	return name_is_pinned_here(task->content, cid) ? MISS_PINNED : MISS_UNPINNED;
}

int guess_pin_attr(struct content_task *task, const struct place *place, enum block_reach reach,
		   struct attr *ret)
{
	struct miss_budget *budget = budget_find(task);
	enum miss_kind kind = MISS_KINDS;
	int r;

	if (stays_guessed(task, place))
		return guess(place, ret);
	if (budget) {
		kind = kind_of_pin(task, &place->cid);
		reach = wait_ms_of(budget) > 0 ? BLOCK_SOON : BLOCK_IN_KUBO;
		if (budget->misses[kind] >= MISSES_MAX)
			reach = BLOCK_ON_DISK;
		/* One budget covers a whole listing, however long that takes. */
		if (task->progress.lists_later_page)
			budget->until_ms = task->content->overlay.now_ms + CONTENT_TIMEOUT_MS;
	}
	r = read_attr(task, place, reach, ret);
	if (!is_miss(task, r))
		return r;
	note_miss(task)->misses[budget ? kind : kind_of_pin(task, &place->cid)]++;
	/* A name that awaits its root stays a folder, so that a read can make it fall back. */
	if (block_hole(task->content, &place->cid) == BLOCK_ACCEPTED_HOLE)
		return stand_in(task, place, ret);
	return guess(place, ret);
}

/* Gets the attributes of a raw block. If Kubo lacks it, uses the size that its folder states. No
 * other node is contacted, because a listing must not download the files that it shows. */
static int hinted_attr(struct content_task *task, const struct place *place, struct attr *ret)
{
	const struct miss_budget *budget = budget_find(task);
	const bool asks_kubo = !budget || budget->misses[MISS_HINTED] < MISSES_MAX;
	const int r = read_attr(task, place, asks_kubo ? BLOCK_IN_KUBO : BLOCK_ON_DISK, ret);

	if (!is_miss(task, r))
		return r;
	budget_begin(task)->misses[MISS_HINTED]++;
	guess(place, ret);
	ret->size = place->blocks;
	return 0;
}

int guess_entry_attr(struct content_task *task, const struct place *place, struct attr *ret)
{
	int r;

	if (cid_codec(&place->cid) == CODEC_RAW && place->blocks > 0 &&
	    place->blocks <= KUBO_BLOCK_MAX)
		return hinted_attr(task, place, ret);
	if (stays_guessed(task, place))
		return guess(place, ret);
	r = read_attr(task, place, BLOCK_ANYWHERE, ret);
	if (removal_skips_block(task, r))
		return missing_is_hole(task->content, &place->cid) ? stand_in(task, place, ret)
								   : guess(place, ret);
	if (r >= 0 || !is_miss(task, r) || !missing_is_hole(task->content, &place->cid))
		return r;
	if (r == -ETIMEDOUT)
		guess_note_timeout(task);
	return stand_in(task, place, ret);
}

/* ---- files ---- */

void guess_show(struct content_task *task, uint64_t number, struct content_node *shown)
{
	struct node *node = node_find(&task->content->overlay.nodes, number);

	node->shows_guess = node->attr.provisional && S_ISREG(node->attr.mode);
	if (node->shows_guess)
		node->guessed_size = node->attr.size;
	if (node->shows_guess && node->attr.size == KUBO_BLOCK_MAX)
		shown->st.st_blocks = 0; /* Keep the placeholder size out of the totals of du. */
	shown->provisional = node->attr.provisional;
	if (node->attr.provisional)
		shown->name_timeout = shown->attr_timeout = CONTENT_TTL_GUESS_S;
}

int guess_check_open(struct content_task *task, struct node *node, bool empties)
{
	const uint64_t guessed = node->guessed_size;
	const int r = empties ? 0 : overlay_confirm_size(&task->content->overlay, node, true);

	if (r != 0)
		return r;
	node->guessed_size = 0;
	node->shows_guess &= !empties && guessed != node->attr.size;
	if (!empties && guessed > 0 && guessed < node->attr.size)
		return err_set(
		    &task->error, -EIO,
		    "the file has %llu bytes, but its folder states %llu, which was shown "
		    "until now and could have cut a copy: repeat the command",
		    (unsigned long long)node->attr.size, (unsigned long long)guessed);
	/* After -ESTALE, the kernel looks up the name, gets the right size, and retries the
	 * open. */
	return node->shows_guess ? -ESTALE : 0;
}
