/* The part of a walk that runs in libuv's pool: it reads and hashes the files of blocks. */
#include <errno.h>

#include "ipfs/known_leaves.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/kubo_walk_internal.h"
#include "types/cid_block.h"
#include "util/container.h"

/* Returns whether the bytes of @step were hashed, and have no links. */
static bool has_read_leaf(const struct step *step, const struct cid *cid)
{
	struct dag_links links;
	struct dag_link link;

	return cid_block_can_check(cid) &&
	       dag_links_begin(&links, cid_codec(cid), step->data, step->n) == 0 &&
	       dag_links_next(&links, &link) == 0;
}

/* A file that is as large as its whole subtree has no links. */
static void read_file(struct step *step, const struct path *repository, struct known_leaves *leaves)
{
	const struct walk_block *block = step->block;
	struct cid cid;

	walk_block_cid(block, &cid);
	if (step->owner->opt.purpose == KUBO_WALK_FIND && !block->is_of_base && block->size > 0 &&
	    kubo_disk_size(repository, &cid) == (int64_t)block->size) {
		step->status = 0;
		step->n = block->size;
		return;
	}
	step->status = kubo_disk_read_or_discard(repository, &cid, &step->data, &step->n);
	step->was_lost = step->status == -ENOENT && kubo_damage_find(&cid, NULL) < 0;
	if (!is_check(step->owner) || block->is_of_base || block->is_leaf)
		return;
	if (step->status < 0)
		step->was_leaf = known_leaves_have(leaves, &cid) ||
				 (block->size > 0 &&
				  kubo_disk_damaged_size(repository, &cid) == (int64_t)block->size);
	else if (has_read_leaf(step, &cid))
		known_leaves_add(leaves, &cid);
}

void kubo_walk_run_job(uv_work_t *work)
{
	struct job *job = container_of(work, struct job, work);
	const struct walk_call *call = job->owner;
	struct known_leaves leaves = { .folder = call->opt.data_folder };
	struct cid cid;

	list_each_entry (const struct step, step, &job->steps, link) {
		walk_block_cid(step->block, &cid);
		if (is_check(call) && !step->block->is_of_base)
			kubo_disk_reload(&call->repository, &cid);
	}
	list_each_entry (struct step, step, &job->steps, link)
		read_file(step, &call->repository, &leaves);
	known_leaves_close(&leaves);
}
