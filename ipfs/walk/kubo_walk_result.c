/* The part of a walk that records its findings: bad blocks, and blocks that it could not check. */
#include <errno.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/walk/kubo_walk_internal.h"
#include "util/array.h"

static int list_bad_block(struct kubo_walk_result *result, const struct step *step)
{
	const struct walk_block *block = step->block;
	struct buf path = BUF_INIT(0);
	struct cid cid;
	char *text;

	walk_block_cid(block, &cid);
	text = strdup(cid_text(&cid).s);
	if (!text || walk_block_path(block, &path) < 0 || buf_terminate(&path) < 0 ||
	    array_room(result->listed, result->n_listed) < 0) {
		free(text);
		buf_deinit(&path);
		return -ENOMEM;
	}
	result->listed[result->n_listed++] =
	    (struct kubo_bad_block){ text, (char *)path.data, block->is_leaf || step->was_leaf,
				     block_key_short(walk_block_entry(block)) };
	return 0;
}

int kubo_walk_note_bad(struct step *step, int status)
{
	struct walk_call *call = step->owner;
	struct kubo_walk_result *result = &call->result;
	const bool is_repeat = walk_block_is_bad(&call->walk, step->block);
	const bool is_first = result->n_bad == 0 && call->status == 0;
	struct err *reason = is_first ? &call->group.call.error : NULL;
	struct cid cid;

	walk_block_cid(step->block, &cid);
	/* The reader of a damaged block has listed it with its kind, unless the list is full. */
	if (status != -EIO && (call->opt.expects_holes || is_hole(step)))
		err_set(reason, -EIO, "no reachable peer has sent the block %.160s",
			cid_text(&cid).s);
	else if (status != -EIO)
		kubo_damage_add(&cid, KUBO_DAMAGE_MISSING, reason);
	else if (kubo_damage_find(&cid, reason) == 0)
		err_set(
		    reason, -EIO,
		    "Kubo's copy of the block %.160s is damaged; health/problems says what to do",
		    cid_text(&cid).s);
	walk_mark(&call->walk, step->block, true);
	result->n_bad += !is_repeat;
	if (result->n_bad > KUBO_WALK_LISTED_MAX ||
	    result->n_listed == result->n_bad + WALK_REPEATS_MAX)
		return 0;
	return list_bad_block(result, step);
}

void kubo_walk_note_unchecked(struct step *step, int status, const char *reason)
{
	struct walk_call *call = step->owner;
	struct cid cid;

	walk_block_cid(step->block, &cid);
	if (call->unchecked.code == 0)
		err_set(&call->unchecked, status, "cannot follow the links of the block %.160s: %s",
			cid_text(&cid).s, reason);
	walk_mark(&call->walk, step->block, true);
}
