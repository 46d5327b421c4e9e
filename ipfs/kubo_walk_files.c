/* The part of a walk that runs in libuv's pool: it reads and hashes the files of blocks. */
#include <errno.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/kubo_walk_internal.h"
#include "util/container.h"

/* A file that is as large as its whole subtree has no links. */
static void read_file(struct step *step, const struct path *repository)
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
	step->was_leaf = step->status < 0 && is_check(step->owner) && block->size > 0 &&
			 kubo_disk_damaged_size(repository, &cid) == (int64_t)block->size;
}

void kubo_walk_run_job(uv_work_t *work)
{
	struct job *job = container_of(work, struct job, work);
	const struct walk_call *call = job->owner;
	struct cid cid;

	list_each_entry (const struct step, step, &job->steps, link) {
		walk_block_cid(step->block, &cid);
		if (is_check(call) && !step->block->is_of_base)
			kubo_disk_reload(&call->repository, &cid);
	}
	list_each_entry (struct step, step, &job->steps, link)
		read_file(step, &call->repository);
}
