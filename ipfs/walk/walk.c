#include "ipfs/walk/walk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/unixfs_names.h"
#include "util/container.h"

/* The base may always cost this much. Each of its blocks counts with at least BLOCK_COST_MIN. */
#define BASE_COST_FREE ((uint64_t)1 << 20)
#define BLOCK_COST_MIN ((uint64_t)4 << 10)
#define USUAL_BLOCK_BYTES ((uint64_t)256 << 10)
#define SIZE_CLAIM_MAX ((uint64_t)1 << 42) /* Claims are capped, so that their sums fit. */
/* These limits cost only time. Further blocks do not wait for the base, and further leaves are read
 * again if the tree repeats them. */
#define HEAP_MAX ((size_t)1 << 18)
#define LEAF_MARKS_MAX ((size_t)3 << 18)

/* The store has the values of the exported marks, MARK_BAD and MARK_RECHECK. */
enum {
	MARK_IN_TREE = 1 << 0, /* A link in the tree leads to the block. */
	MARK_IN_BASE = 1 << 1, /* A link in the base leads to the block. */
	MARK_BAD = 1 << 2,     /* The block could not be read. */
	MARK_RECHECK = 1 << 3, /* The block is, or may lead to, one that is bad or was replaced. */
	MARK_READ = 1 << 4, /* The block was read before the base had shown it, so it may be bad. */
	MARK_REPEATED = 1 << 5, /* A further link to the block was skipped. */
};

/* ---- blocks ---- */

/* The block gets the name that the mount shows. Users remove the paths of bad blocks, and a stored
 * name such as ".." would lead to other files. */
static struct walk_block *block_new(struct walk_block *parent, const struct dag_link *link)
{
	char short_form[UNIXFS_SHORT_MAX];
	const char *name = link->name;
	const bool fits = link->name_len == 0 || unixfs_name_fits(name, link->name_len);
	const size_t name_len =
	    fits ? link->name_len : unixfs_name_shorten(name, link->name_len, short_form);
	struct walk_block *block = malloc(sizeof(*block) + link->cid_len + name_len);

	if (!block)
		return NULL;
	*block = (struct walk_block){
		.is_leaf = link->is_leaf,
		.size = link->size < SIZE_CLAIM_MAX ? link->size : SIZE_CLAIM_MAX,
		.parent = parent,
		.refs = 1,
		.cid_len = (uint16_t)link->cid_len,
		.name_len = (uint16_t)name_len,
	};
	list_init(&block->link);
	memcpy(block->bytes, link->cid, link->cid_len);
	if (name_len > 0)
		memcpy(block->bytes + link->cid_len, fits ? name : short_form, name_len);
	if (parent) {
		parent->refs++;
		block->depth = parent->depth + 1;
		block->is_of_base = parent->is_of_base;
		block->is_exposed = parent->is_exposed;
	}
	return block;
}

/* Reports a block whose whole subtree has ended, and passes its time on. A time of 0 is the oldest,
 * so one block without a time keeps all its ancestors from being reported. */
static void end_subtree(struct walk *walk, const struct walk_block *block)
{
	const int64_t hashed_ns = block->is_exposed ? 0 : block->hashed_ns;

	if (block->parent && hashed_ns < block->parent->hashed_ns)
		block->parent->hashed_ns = hashed_ns;
	if (hashed_ns <= 0 || !walk->verified)
		return;
	walk->is_verified = !block->parent;
	walk->verified(walk, block, block->is_marked);
}

/* Ends a block that is in no heap, and frees those of its ancestors that nothing else needs. */
static void release(struct walk *walk, struct walk_block *block)
{
	list_del(&block->link);
	if (!block->is_of_base)
		walk->bytes_left -= block->size;
	while (block && --block->refs == 0) {
		struct walk_block *parent = block->parent;

		end_subtree(walk, block);
		free(block);
		block = parent;
	}
}

/* A block can contain only blocks of the same or a lower rank. The rank is only the power of two of
 * the size, so that many blocks can be read at the same time. */
static uint64_t rank_of(const struct walk_block *block)
{
	if (!block->parent)
		return UINT64_MAX;
	if (block->size == 0)
		return 0;
	return (uint64_t)1 << (63 - __builtin_clzll(block->size));
}

void walk_block_cid(const struct walk_block *block, struct cid *ret)
{
	ret->len = block->cid_len;
	memcpy(ret->bytes, block->bytes, block->cid_len);
}

int walk_block_path(const struct walk_block *block, struct buf *out)
{
	size_t n = 0;
	uint8_t *at;
	int r;

	for (const struct walk_block *above = block; above; above = above->parent)
		n += above->name_len > 0 ? above->name_len + (n > 0) : 0;
	r = n > 0 ? buf_reserve(out, n) : 0;
	if (r < 0 || n == 0)
		return r;
	at = out->data + out->len + n;
	for (; block; block = block->parent) {
		if (block->name_len == 0)
			continue;
		at -= block->name_len;
		memcpy(at, block->bytes + block->cid_len, block->name_len);
		if (at > out->data + out->len)
			*--at = '/';
	}
	out->len += n;
	return 0;
}

struct block_key walk_block_entry(const struct walk_block *block)
{
	while (block->name_len == 0 && block->parent)
		block = block->parent;
	return block->key;
}

/* ---- heaps ---- */

static int heap_push(struct walk_heap *heap, struct walk_block *block)
{
	size_t i = heap->n;

	if (heap->n == heap->capacity) {
		const size_t capacity = 2 * heap->capacity + 16;
		struct walk_block **blocks = (struct walk_block **)reallocarray(
		    (void *)heap->blocks, capacity, sizeof(struct walk_block *));

		if (!blocks)
			return -ENOMEM;
		heap->blocks = blocks;
		heap->capacity = capacity;
	}
	for (; i > 0 && rank_of(heap->blocks[(i - 1) / 2]) < rank_of(block); i = (i - 1) / 2)
		heap->blocks[i] = heap->blocks[(i - 1) / 2];
	heap->blocks[i] = block;
	heap->n++;
	return 0;
}

static struct walk_block *heap_pop(struct walk_heap *heap)
{
	struct walk_block *top = heap->blocks[0], *last = heap->blocks[--heap->n];
	size_t i = 0;

	for (size_t child = 1; child < heap->n; i = child, child = 2 * i + 1) {
		if (child + 1 < heap->n &&
		    rank_of(heap->blocks[child + 1]) > rank_of(heap->blocks[child]))
			child++;
		if (rank_of(heap->blocks[child]) <= rank_of(last))
			break;
		heap->blocks[i] = heap->blocks[child];
	}
	heap->blocks[i] = last;
	return top;
}

static void heap_deinit(struct walk *walk, struct walk_heap *heap)
{
	for (size_t i = 0; i < heap->n; i++)
		release(walk, heap->blocks[i]);
	free((void *)heap->blocks);
}

/* ---- marks ---- */

/* Remembers that a link leads to a block. Without room for that, the block is only read more
 * often. */
static void note_link(struct walk *walk, const struct block_key *key, bool is_leaf, uint8_t mark)
{
	if (!is_leaf || walk->marks.n < LEAF_MARKS_MAX || block_marks_get(&walk->marks, key))
		block_marks_add(&walk->marks, key, mark);
}

static void mark_with_ancestors(struct walk *walk, struct walk_block *block)
{
	for (; block && !block->is_marked; block = block->parent) {
		block->is_marked = true;
		walk->lacks_paths |=
		    (block_marks_get(&walk->marks, &block->key) & MARK_REPEATED) != 0;
		walk->has_lost_marks |=
		    block_marks_add(&walk->new_marks, &block->key, MARK_RECHECK) < 0;
	}
}

void walk_mark(struct walk *walk, struct walk_block *block, bool is_bad)
{
	if (is_bad)
		walk->has_lost_marks |=
		    block_marks_add(&walk->new_marks, &block->key, MARK_BAD) < 0;
	block->is_exposed = true;
	mark_with_ancestors(walk, block);
}

int walk_export_marks(const struct walk *walk, struct block_marks *ret)
{
	return walk->has_lost_marks ? -EFBIG : block_marks_copy(ret, &walk->new_marks);
}

bool walk_marks_are_bad(uint8_t marks)
{
	return marks & MARK_BAD;
}

bool walk_block_is_bad(const struct walk *walk, const struct walk_block *block)
{
	return walk_marks_are_bad(block_marks_get(&walk->new_marks, &block->key));
}

/* Returns whether the base has the block with these @marks, and all below it, intact. */
static bool is_covered(uint8_t marks)
{
	return (marks & (MARK_IN_BASE | MARK_BAD | MARK_RECHECK | MARK_READ)) == MARK_IN_BASE;
}

static bool can_skip(const struct walk *walk, const struct walk_block *block)
{
	return block->parent && is_covered(block_marks_get(&walk->marks, &block->key));
}

/* ---- the base ---- */

/* Returns whether reading a block of the base would teach nothing, because the tree skips that
 * block or one of its ancestors. */
static bool is_shared(const struct walk *walk, const struct walk_block *block)
{
	for (; block; block = block->parent) {
		const uint8_t marks = block_marks_get(&walk->marks, &block->key);

		if (marks & MARK_IN_TREE && is_covered(marks) && block->parent)
			return true;
	}
	return false;
}

static bool may_take_from_base(const struct walk *walk, uint64_t rank)
{
	return walk->base.n > 0 && rank_of(walk->base.blocks[0]) >= rank &&
	       (walk->base_cost < BASE_COST_FREE || walk->base_cost < walk->undecided_bytes);
}

/* Returns whether a block in @list that was taken can contain one of @rank. */
static bool is_reading(const struct list *list, uint64_t rank)
{
	list_each_entry (const struct walk_block, block, list, link)
		if (block->is_taken && !block->is_leaf && rank_of(block) >= rank)
			return true;
	return false;
}

/* Returns what a block of the base is assumed to cost while it is being read. */
static uint64_t expected_cost(const struct walk_block *block)
{
	return BLOCK_COST_MIN + (block->size < USUAL_BLOCK_BYTES ? block->size : USUAL_BLOCK_BYTES);
}

static int add_to_base(struct walk *walk, struct walk_block *parent, const struct dag_link *link)
{
	const struct block_key key = block_key_of(link->cid, link->cid_len);
	const uint8_t marks = block_marks_get(&walk->marks, &key);
	struct walk_block *block;
	int r;

	note_link(walk, &key, link->is_leaf, MARK_IN_BASE);
	/* A bad block may be readable by now, but nobody has checked what is below it. */
	if (link->is_leaf || marks & (MARK_IN_BASE | MARK_BAD) || walk->base.n == HEAP_MAX)
		return 0;
	block = block_new(parent, link);
	if (!block)
		return -ENOMEM;
	block->key = key;
	block->is_of_base = true;
	r = heap_push(&walk->base, block);
	if (r < 0)
		release(walk, block);
	return r;
}

static int end_base_block(struct walk *walk, struct walk_block *block, struct dag_links *links,
			  size_t n)
{
	struct dag_link link;
	int r = 0;

	walk->base_cost += (n > BLOCK_COST_MIN ? n : BLOCK_COST_MIN) - expected_cost(block);
	while (r == 0 && links && dag_links_next(links, &link) == 1)
		r = add_to_base(walk, block, &link);
	return r;
}

/* ---- the tree ---- */

/* Adds a block to the undecided ones, or else to the ready ones in front of @next. */
static int queue_block(struct walk *walk, struct walk_block *block, struct list *next)
{
	const uint64_t rank = rank_of(block);
	int r;

	walk->bytes_left += block->size;
	if (walk->undecided.n == HEAP_MAX ||
	    !((walk->base.n > 0 && rank_of(walk->base.blocks[0]) >= rank) ||
	      is_reading(&walk->base_taken, rank))) {
		list_add_tail(next, &block->link);
		return 0;
	}
	r = heap_push(&walk->undecided, block);
	if (r < 0)
		release(walk, block);
	else
		walk->undecided_bytes += block->size;
	return r;
}

/* Returns whether the block @key is met for the first time at this path. A file can repeat a block.
 */
static bool note_path(struct walk *walk, struct block_key key, uint64_t path_number)
{
	const uint64_t mixed = block_key_short(key) ^ ~path_number;

	memcpy(key.bytes, &mixed, sizeof(mixed));
	return block_marks_get(&walk->marks, &key) == 0 &&
	       block_marks_add(&walk->marks, &key, MARK_IN_TREE) == 0;
}

static int add_to_tree(struct walk *walk, struct walk_block *parent, const struct dag_link *link,
		       uint32_t index)
{
	const bool resumes = parent->is_resumed && parent->depth < walk->resume.n;
	const struct block_key key = block_key_of(link->cid, link->cid_len);
	const uint8_t marks = block_marks_get(&walk->marks, &key);
	const uint64_t path_number = link->name_len > 0 ? ++walk->n_paths : parent->path_number;
	struct walk_block *block;
	bool is_new_path;

	if (resumes && index < walk->resume.indexes[parent->depth]) {
		parent->hashed_ns = 0;
		return 0;
	}
	if (!walk->gives_repeats)
		note_link(walk, &key, link->is_leaf, MARK_IN_TREE);
	if (is_covered(marks)) {
		parent->hashed_ns = 0;
		return 0;
	}
	is_new_path =
	    marks & MARK_RECHECK && walk->repeats_left > 0 && note_path(walk, key, path_number);
	if (marks & MARK_IN_TREE) {
		/* A block knows only its first parent, so the others are marked in case it is bad.
		 */
		mark_with_ancestors(walk, parent);
		if (!(marks & MARK_RECHECK)) {
			note_link(walk, &key, link->is_leaf, MARK_REPEATED);
			walk->lacks_paths |= block_marks_get(&walk->new_marks, &key) != 0;
		}
		if (!is_new_path)
			return 0;
		walk->repeats_left--;
	}
	block = block_new(parent, link);
	if (!block)
		return -ENOMEM;
	block->key = key;
	block->index = index;
	block->path_number = path_number;
	block->is_resumed = resumes && index == walk->resume.indexes[parent->depth];
	return queue_block(walk, block, &parent->link);
}

static int end_tree_block(struct walk *walk, struct walk_block *block, struct dag_links *links)
{
	struct dag_link link;
	int r = 0;

	if (block->is_exposed)
		mark_with_ancestors(walk, block);
	for (uint32_t i = 0; r == 0 && links && (r = dag_links_next(links, &link)) == 1; i++)
		r = add_to_tree(walk, block, &link, i);
	if (r < 0)
		block->hashed_ns = 0;
	return r;
}

int walk_end_block(struct walk *walk, struct walk_block *block, struct dag_links *links, size_t n)
{
	const int r = block->is_of_base ? end_base_block(walk, block, links, n)
					: end_tree_block(walk, block, links);

	release(walk, block);
	return r;
}

/* ---- the order ---- */

static struct walk_block *take_from_tree(struct walk *walk, struct walk_block *block)
{
	block->is_taken = true;
	block->must_be_read =
	    block->is_exposed || block_marks_get(&walk->marks, &block->key) & MARK_RECHECK;
	if (walk->has_base)
		note_link(walk, &block->key, block->is_leaf, MARK_READ);
	return block;
}

static struct walk_block *take_ready(struct walk *walk)
{
	list_each_entry_safe (struct walk_block, block, &walk->ready, link) {
		if (block->is_taken)
			continue;
		if (!can_skip(walk, block))
			return take_from_tree(walk, block);
		release(walk, block);
	}
	return NULL;
}

/* Takes the largest block of the base. Returns NULL if the tree is reading a larger block, which
 * may show that the two trees share this one. */
static struct walk_block *take_from_base(struct walk *walk)
{
	struct walk_block *block = walk->base.blocks[0];

	if (block->parent && is_reading(&walk->ready, rank_of(block) + 1))
		return NULL;
	/* A larger block of the base may show that little of the tree is left. */
	if (walk->base_cost >= BASE_COST_FREE && is_reading(&walk->base_taken, rank_of(block) + 1))
		return NULL;
	heap_pop(&walk->base);
	block->is_taken = true;
	list_add_tail(&walk->base_taken, &block->link);
	walk->base_cost += expected_cost(block);
	return block;
}

/* Drops the undecided blocks that the base has turned out to contain. Their sizes would otherwise
 * justify further reading of the base. */
static void sweep_undecided(struct walk *walk)
{
	const size_t n = walk->undecided.n;

	walk->sweep_cost = walk->base_cost + walk->base_cost / 4;
	walk->undecided.n = 0;
	for (size_t i = 0; i < n; i++) {
		struct walk_block *block = walk->undecided.blocks[i];

		if (can_skip(walk, block)) {
			walk->undecided_bytes -= block->size;
			release(walk, block);
		} else {
			heap_push(&walk->undecided, block); /* The heap has room for it. */
		}
	}
}

struct walk_block *walk_next(struct walk *walk)
{
	struct walk_block *block = take_ready(walk);

	if (walk->base_cost >= BASE_COST_FREE && walk->base_cost >= walk->sweep_cost)
		sweep_undecided(walk);
	while (!block && walk->undecided.n > 0) {
		const uint64_t rank = rank_of(walk->undecided.blocks[0]);
		const bool is_needed = !can_skip(walk, walk->undecided.blocks[0]);

		if (is_needed && may_take_from_base(walk, rank)) {
			if (!is_shared(walk, walk->base.blocks[0]))
				return take_from_base(walk);
			release(walk, heap_pop(&walk->base));
			continue;
		}
		if (is_needed && is_reading(&walk->base_taken, rank))
			return NULL;
		block = heap_pop(&walk->undecided);
		walk->undecided_bytes -= block->size;
		if (is_needed) {
			list_add_tail(&walk->ready, &take_from_tree(walk, block)->link);
		} else {
			release(walk, block);
			block = NULL;
		}
	}
	return block;
}

bool walk_position(const struct walk *walk, struct walk_position *ret)
{
	const struct walk_block *block;

	if (walk->has_base || list_empty(&walk->ready))
		return false;
	block = container_of(walk->ready.next, struct walk_block, link);
	if (block->is_resumed) {
		*ret = walk->resume;
		return true;
	}
	ret->n = block->depth < WALK_POSITION_MAX ? block->depth : WALK_POSITION_MAX;
	for (; block->parent; block = block->parent)
		if (block->depth <= ret->n)
			ret->indexes[block->depth - 1] = block->index;
	return true;
}

/* ---- start and end ---- */

int walk_init(struct walk *walk, const struct walk_options *opt)
{
	const struct dag_link link = { .cid = opt->root->bytes, .cid_len = opt->root->len };
	struct walk_block *root;
	int r = 0;

	*walk = (struct walk){ .has_base = opt->base && cid_defined(opt->base),
			       .repeats_left = opt->gives_all_paths ? WALK_REPEATS_MAX : 0,
			       .gives_repeats = opt->gives_repeats };
	list_init(&walk->ready);
	list_init(&walk->base_taken);
	if (opt->resume && opt->resume->n <= WALK_POSITION_MAX && !walk->has_base)
		walk->resume = *opt->resume;
	if (opt->marks)
		r = block_marks_copy(&walk->marks, opt->marks);
	if (r == 0 && walk->has_base)
		r = add_to_base(
		    walk, NULL,
		    &(struct dag_link){ .cid = opt->base->bytes, .cid_len = opt->base->len });
	root = r == 0 ? block_new(NULL, &link) : NULL;
	if (!root)
		return -ENOMEM;
	root->key = block_key_of(link.cid, link.cid_len);
	root->is_resumed = true;
	return queue_block(walk, root, &walk->ready);
}

void walk_deinit(struct walk *walk)
{
	walk->verified = NULL;
	list_each_entry_safe (struct walk_block, block, &walk->ready, link)
		release(walk, block);
	list_each_entry_safe (struct walk_block, block, &walk->base_taken, link)
		release(walk, block);
	heap_deinit(walk, &walk->undecided);
	heap_deinit(walk, &walk->base);
	block_marks_deinit(&walk->marks);
	block_marks_deinit(&walk->new_marks);
}
