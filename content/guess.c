/*
 * Content that nobody has: how long a program waits for attributes, and what it sees meanwhile.
 *
 * Invariant: a guess (attr.provisional) never lets a copy end short with success. A guessed folder
 * cannot be listed without its block. A guessed file cannot be opened without it, and the open
 * fails if a program may have taken a size that was too small.
 */
#include <errno.h>

#include "content/internal.h"
#include "util/clock.h"

/* After so many misses of one kind, only Kubo's files are searched for a program. */
#define MISSES_MAX 128
/* A program waits in vain so many times, each time half as long as before. */
#define WAITS_MAX 4

/* ---- the patience of a program ---- */

/* Returns NULL if the program has missed nothing lately. */
static struct patience *patience_find(const struct content_task *t)
{
	struct content *c = t->content;

	for (size_t i = 0; i < PATIENCES; i++)
		if (c->patiences[i].thread == t->caller.thread &&
		    c->overlay.now_ms < c->patiences[i].until_ms)
			return &c->patiences[i];
	return NULL;
}

static struct patience *patience_begin(const struct content_task *t)
{
	struct content *c = t->content;
	struct patience *patience = patience_find(t);

	if (patience)
		return patience;
	patience = &c->patiences[c->next_patience++ % PATIENCES];
	*patience = (struct patience){ .thread = t->caller.thread,
				       .until_ms = c->overlay.now_ms + CONTENT_TIMEOUT_MS };
	return patience;
}

/* Returns how long the program waits for other nodes to send a block. */
static int64_t wait_ms_of(const struct patience *patience)
{
	const unsigned waits = patience ? patience->waits : 0;

	return waits < WAITS_MAX ? CONTENT_MOMENT_MS >> waits : 0;
}

/* Whether @result of block_get means that the program is to do without the block. */
static bool is_miss(const struct content_task *t, int result)
{
	if (result == CONTENT_WAIT)
		return block_is_overdue(t, wait_ms_of(patience_find(t)));
	return result < 0 && result != -EINTR && result != -ESHUTDOWN && result != -ENOMEM &&
	       result != -ESTALE && result != -ENOTDIR;
}

static struct patience *note_miss(struct content_task *t)
{
	struct patience *patience = patience_begin(t);

	if (!t->progress.has_counted_wait &&
	    t->content->overlay.now_ms - t->began_ms >= wait_ms_of(patience) / 2) {
		t->progress.has_counted_wait = true;
		patience->waits += patience->waits < WAITS_MAX;
	}
	return patience;
}

void guess_begin_lookup(struct content_task *t)
{
	const struct patience *patience = patience_find(t);

	t->progress.has_short_timeout = patience && patience->is_hasty;
}

void guess_note_timeout(struct content_task *t)
{
	struct patience *patience = patience_begin(t);

	patience->is_hasty = true;
	patience->until_ms = t->content->overlay.now_ms + CONTENT_TIMEOUT_MS;
}

/* ---- rm -r ---- */

static bool removes_trees(struct content_task *t)
{
	return t->caller.removes_trees && t->caller.removes_trees(t);
}

/* rm -r removes all that it finds, so it needs no block that is missing. */
static bool removal_skips_block(struct content_task *t, int result)
{
	if (!is_miss(t, result) || !removes_trees(t))
		return false;
	note_miss(t)->is_hasty = true;
	return true;
}

static bool is_skipped(struct content_task *t, const struct node *folder)
{
	return folder && folder->remover && folder->remover == t->caller.thread && removes_trees(t);
}

const struct node *guess_skipped_folder(struct content_task *t)
{
	const struct nodes *nodes = &t->content->overlay.nodes;
	const struct node *node =
	    t->name && *t->name ? node_named(nodes, t->node, t->name) : node_find(nodes, t->node);

	return is_skipped(t, node) ? node : NULL;
}

bool guess_skips_folder(struct content_task *t, struct node *folder, int result)
{
	if (!folder || folder->role != NODE_PLAIN)
		return false;
	if ((folder->attr.provisional && removes_trees(t)) || removal_skips_block(t, result))
		folder->remover = t->caller.thread;
	return is_skipped(t, folder);
}

/* ---- attributes ---- */

/* Only dag-pb can be a folder, and only as a folder can a name wait for its block later, when a
 * path leads through it. Anything else is a file of one block. Its size is the largest possible
 * one, since tar does not open an empty file, and find -empty would remove it. */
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

static int read_attr(struct content_task *t, const struct place *place, enum block_reach reach,
		     struct attr *ret)
{
	struct unixfs block;
	const int r = block_get(t, &place->cid, reach, &block);

	if (r == 0)
		overlay_attr_of_block(&block, place->untimed_ns, ret);
	return r;
}

/* rm -r would fail if what it has opened as a folder became a file before its rmdir. */
static bool stays_guessed(struct content_task *t, const struct place *place)
{
	const struct node *folder = guess_skipped_folder(t);

	return folder && folder->attr.provisional && node_has_cid(folder, &place->cid);
}

static enum miss_kind kind_of_pin(struct content_task *t, const struct cid *cid)
{
	return name_is_pinned_here(t->content, cid) ? MISS_PINNED : MISS_UNPINNED;
}

int guess_pin_attr(struct content_task *t, const struct place *place, enum block_reach reach,
		   struct attr *ret)
{
	struct patience *patience = patience_find(t);
	enum miss_kind kind = MISS_KINDS;
	int r;

	if (stays_guessed(t, place))
		return guess(place, ret);
	if (patience) {
		kind = kind_of_pin(t, &place->cid);
		reach = wait_ms_of(patience) > 0 ? BLOCK_SOON : BLOCK_IN_KUBO;
		if (patience->misses[kind] >= MISSES_MAX)
			reach = BLOCK_ON_DISK;
		if (t->progress.lists_later_page) /* one budget for a listing of any duration */
			patience->until_ms = t->content->overlay.now_ms + CONTENT_TIMEOUT_MS;
	}
	r = read_attr(t, place, reach, ret);
	if (!is_miss(t, r))
		return r;
	note_miss(t)->misses[patience ? kind : kind_of_pin(t, &place->cid)]++;
	return guess(place, ret);
}

/* A listing is not to transfer the files that it shows, so no other node is asked. */
static int hinted_attr(struct content_task *t, const struct place *place, struct attr *ret)
{
	const struct patience *patience = patience_find(t);
	const bool asks_kubo = !patience || patience->misses[MISS_HINTED] < MISSES_MAX;
	const int r = read_attr(t, place, asks_kubo ? BLOCK_IN_KUBO : BLOCK_ON_DISK, ret);

	if (!is_miss(t, r))
		return r;
	patience_begin(t)->misses[MISS_HINTED]++;
	guess(place, ret);
	ret->size = place->blocks;
	return 0;
}

int guess_entry_attr(struct content_task *t, const struct place *place, struct attr *ret)
{
	int r;

	if (cid_codec(&place->cid) == CODEC_RAW && place->blocks > 0 &&
	    place->blocks <= KUBO_BLOCK_MAX)
		return hinted_attr(t, place, ret);
	if (stays_guessed(t, place))
		return guess(place, ret);
	r = read_attr(t, place, BLOCK_ANYWHERE, ret);
	return removal_skips_block(t, r) ? guess(place, ret) : r;
}

/* ---- files ---- */

void guess_show(struct content_task *t, uint64_t number, struct content_node *shown)
{
	struct node *node = node_find(&t->content->overlay.nodes, number);

	node->shows_guess = node->attr.provisional && S_ISREG(node->attr.mode);
	if (node->shows_guess)
		node->guessed_size = node->attr.size;
	if (node->shows_guess && node->attr.size == KUBO_BLOCK_MAX)
		shown->st.st_blocks = 0; /* du is not to add up such sizes */
	shown->provisional = node->attr.provisional;
	if (node->attr.provisional)
		shown->name_timeout = shown->attr_timeout = CONTENT_TTL_GUESS_S;
}

int guess_check_open(struct content_task *t, struct node *node, bool empties)
{
	const uint64_t guessed = node->guessed_size;
	const int r = empties ? 0 : overlay_confirm_size(&t->content->overlay, node, true);

	if (r != 0)
		return r;
	node->guessed_size = 0;
	node->shows_guess &= !empties && guessed != node->attr.size;
	if (!empties && guessed > 0 && guessed < node->attr.size)
		return err_set(
		    &t->error, -EIO,
		    "the file has %llu bytes, but its folder states %llu, which was shown "
		    "until now and could have cut a copy: repeat the command",
		    (unsigned long long)node->attr.size, (unsigned long long)guessed);
	/* The kernel then looks up the name, gets the right size, and repeats the open. */
	return node->shows_guess ? -ESTALE : 0;
}
