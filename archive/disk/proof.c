#include "archive/disk/proof.h"

#include <errno.h>

#include "archive/disk/packs_internal.h"

/* An item of the stack is a binary CID, followed by this struct. */
struct item {
	/* With @is_end, all blocks below the CID have been visited when the item is on top. Its
	 * tree is then whole if proof.n_failures still has this value. */
	uint64_t n_failures;
	uint16_t cid_len;
	bool is_end;
};

struct proof {
	struct packs *packs;
	enum proof_method method;
	unsigned visited, proven; /* the marks for a block that is reached, and for a whole tree */
	unsigned skipped;         /* A block with one of these marks is not entered. */
	uint64_t n_failures; /* how often a link has led to a missing block or an incomplete tree */
	struct spool stack;
	struct packed_block block;
};

static void write_item(uint8_t *to, const uint8_t *cid, const struct item *item)
{
	memcpy(to, cid, item->cid_len);
	memcpy(to + item->cid_len, item, sizeof(*item));
}

static void pop(struct spool *stack, struct cid *ret_cid, struct item *ret)
{
	memcpy(ret, stack->data + stack->len - sizeof(*ret), sizeof(*ret));
	stack->len -= ret->cid_len + sizeof(*ret);
	ret_cid->len = ret->cid_len;
	memcpy(ret_cid->bytes, stack->data + stack->len, ret->cid_len);
}

/* Pushes the end of the block @cid that was just read, and then its links, with the first on top.
 * So the blocks are read in about the order in which they were written. */
static int push_links(struct proof *proof, const struct cid *cid, struct err *e)
{
	struct spool *stack = &proof->stack;
	size_t at, n = cid->len + sizeof(struct item);
	struct dag_links links, rest;
	struct dag_link link;
	int r = packed_block_links(&proof->block, cid, &links);

	if (r < 0)
		return r;
	for (rest = links; dag_links_next(&rest, &link) == 1;)
		n += link.cid_len + sizeof(struct item);
	if (stack->len + n > PROOF_STACK_MAX)
		return err_set(
		    e, -EFBIG,
		    "the tree with the block %.200s is too deep for an archive: the links on "
		    "the way to that block take more than %zu bytes",
		    cid_text(cid).s, PROOF_STACK_MAX);
	r = spool_reserve(stack, n);
	if (r < 0)
		return archive_job_spool_failure(proof->packs->job, r, e);
	write_item(
	    stack->data + stack->len, cid->bytes,
	    &(struct item){ .n_failures = proof->n_failures, .cid_len = cid->len, .is_end = true });
	stack->len += n;
	for (at = stack->len; dag_links_next(&links, &link) == 1;) {
		at -= link.cid_len + sizeof(struct item);
		write_item(stack->data + at, link.cid,
			   &(struct item){ .cid_len = (uint16_t)link.cid_len });
	}
	return 0;
}

static int visit(struct proof *proof, const struct cid *cid, struct err *e)
{
	struct packs *packs = proof->packs;
	const unsigned marks = packs_marks(packs, cid);
	struct packed_facts facts;
	bool is_listed;
	int r;

	if (marks & proof->skipped)
		return 0;
	/* This also ends a cycle, which blocks with an unknown hash function could form. */
	if (marks & proof->visited) {
		proof->n_failures += !(marks & proof->proven);
		return 0;
	}
	is_listed = packs_find(packs, cid, &facts);
	if (is_listed && !facts.has_links && proof->method != PROOF_HASHING)
		return packs_mark(packs, cid, proof->visited | proof->proven, e);
	r = packs_mark(packs, cid, proof->visited, e);
	if (r == 0 && (is_listed || proof->method != PROOF_WITHOUT_DAMAGED))
		r = packs_read(packs, cid, &proof->block, e);
	if (r <= 0) {
		proof->n_failures++;
		return r;
	}
	if (proof->method == PROOF_HASHING)
		archive_job_count(packs->job, ARCHIVE_BYTES_DONE, proof->block.data.len);
	return push_links(proof, cid, e);
}

static int walk(struct proof *proof, const struct cid *root, struct err *e)
{
	struct item item;
	struct cid cid;
	int r;

	proof->stack.folder = proof->packs->job->spool_folder.s;
	r = visit(proof, root, e);
	while (r == 0 && proof->stack.len > 0) {
		pop(&proof->stack, &cid, &item);
		if (!item.is_end)
			r = visit(proof, &cid, e);
		else if (item.n_failures == proof->n_failures)
			r = packs_mark(proof->packs, &cid, proof->proven, e);
	}
	spool_deinit(&proof->stack);
	packed_block_deinit(&proof->block);
	return r < 0 ? r : proof->n_failures == 0;
}

int proof_tree(struct packs *packs, const struct cid *root, enum proof_method method, struct err *e)
{
	struct proof proof = { .packs = packs,
			       .method = method,
			       .visited = PACK_MARK_VISITED,
			       .proven = PACK_MARK_PROVEN };

	return walk(&proof, root, e);
}

int proof_mark_tree(struct packs *packs, const struct cid *root, unsigned mark, unsigned skipped,
		    struct err *e)
{
	struct proof proof = {
		.packs = packs, .method = PROOF_QUICK, .visited = mark, .skipped = mark | skipped
	};

	return walk(&proof, root, e);
}

void proof_forget_failures(struct packs *packs)
{
	struct block_row *row;

	for (size_t i = 0; (row = block_table_at(&packs->table, i)); i++)
		if ((row->marks & (PACK_MARK_VISITED | PACK_MARK_PROVEN)) == PACK_MARK_VISITED)
			row->marks &= (uint8_t)~PACK_MARK_VISITED;
}
