/* The part of a walk that runs in libuv's pool: it reads and hashes the files of blocks. */
#include <errno.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/walk/known_leaves.h"
#include "ipfs/walk/kubo_walk_internal.h"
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

/* Returns whether a fetch need not read the block @cid of @step. A file that is as large as its
 * whole subtree has no links. */
static bool has_found_leaf(const struct step *step, const struct cid *cid)
{
	const struct walk_block *block = step->block;

	return step->owner->opt.purpose == KUBO_WALK_FIND && !block->is_of_base &&
	       block->size > 0 &&
	       kubo_disk_size(&step->owner->repository, cid) == (int64_t)block->size;
}

/* Gives @step the result of reading its @file. */
static void take_file(struct step *step, const struct kubo_disk_block *file,
		      struct known_leaves *leaves)
{
	const struct walk_block *block = step->block;
	const struct path *repository = &step->owner->repository;
	const struct cid *cid = &file->cid;

	step->status = file->status;
	step->data = file->data;
	step->n = file->n;
	/* Another request can heal a block, and so remove it from the list, during this job. */
	step->was_lost |= file->was_damaged || kubo_damage_find(cid, NULL) < 0;
	step->was_lost &= step->status == -ENOENT;
	if (!is_check(step->owner) || block->is_of_base || block->is_leaf)
		return;
	if (step->status < 0)
		step->was_leaf = known_leaves_have(leaves, cid) ||
				 (block->size > 0 &&
				  kubo_disk_damaged_size(repository, cid) == (int64_t)block->size);
	else if (has_read_leaf(step, cid))
		known_leaves_add(leaves, cid);
}

void kubo_walk_run_job(uv_work_t *work)
{
	struct job *job = container_of(work, struct job, work);
	const struct walk_call *call = job->owner;
	struct known_leaves leaves = { .folder = call->opt.data_folder };
	struct kubo_disk_block files[JOB_BLOCKS];
	struct step *readers[JOB_BLOCKS];
	size_t n = 0;

	kubo_walk_store_entries(job);
	kubo_walk_look_up_damage(job);
	list_each_entry (struct step, step, &job->steps, link) {
		struct cid *cid = &files[n].cid;

		walk_block_cid(step->block, cid);
		if (step->lookup == LOOKUP_DUE)
			kubo_walk_look_up(step, cid);
		step->status = -ENOENT;
		if (step->lookup == LOOKUP_FOUND || !call->opt.repository)
			continue;
		if (has_found_leaf(step, cid)) {
			step->status = 0;
			step->n = step->block->size;
			continue;
		}
		files[n].is_uncached = is_check(call) && !step->block->is_of_base;
		step->was_lost = kubo_damage_find(cid, NULL) < 0;
		readers[n++] = step;
	}
	kubo_disk_read_many(&call->repository, files, n);
	for (size_t i = 0; i < n; i++)
		take_file(readers[i], &files[i], &leaves);
	known_leaves_close(&leaves);
}
