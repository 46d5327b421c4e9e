/*
 * Lets changes outlive their base. After a build has failed for a block that has not arrived, the
 * first of these remedies that applies is taken, and the version is built again:
 *
 *   1. The changes move onto a safe version that covers their base (carry.h). That loses
 *      nothing, so it needs no answer of the members, which Go peers cannot give.
 *   2. If the block belongs to a file, that becomes an unfinished draft. If it belongs to a
 *      subfolder, the changes in it become a conflict copy. The block must be lost, or a holder of
 *      the base must have answered. If a held base lacks only a shard of a folder, even of the top
 *      folder, only the changes in that shard become conflict copies.
 *   3. If the block belongs to the top folder and is lost, the changes move onto any other safe
 *      version of the folder, or onto an empty folder.
 *
 * Invariant: the next version claims to include only the version that it is built on, and keeps
 * the links to what cannot be read. So content that returns is merged, or heals its path.
 */
#include <string.h>

#include "content/overlay/carry.h"
#include "content/overlay/internal.h"

#define LOG_AREA "files"
#include "util/log.h"

/* The remedies 2 and 3 can leave conflict copies or unfinished files, so they wait for this time. A
 * peer that has just connected learns of newer versions meanwhile, and a node outside the cluster
 * can send the block. */
#define PATIENCE_MS 30000

/* Storing a rename removes the pin of its base, which can then no longer be salvaged. So a rename
 * waits for this time, in which the holders can publish the version that they have kept
 * (folders/merging/salvage_search.h). */
#define SALVAGE_MS (2 * 60 * 1000)

static int ask_is_safe(const struct version_io *io, const struct cid *cid)
{
	int r;

	io->unlock(io->arg);
	r = io->is_safe(io->arg, cid);
	io->lock(io->arg);
	return r;
}

static enum name_use use_of(const struct job *job, const struct cid *cid)
{
	const struct version_io *io = job->build.io;

	return cid_defined(cid) ? io->name_use(io->arg, job->change->name, cid) : NAME_LACKS;
}

/* ---- another base ---- */

static int commit_target(struct job *job, const struct carry_order *order)
{
	struct overlay *overlay = job->overlay;
	const struct cid *target = &order->target->cid;
	struct name_state state;

	change_read_state(overlay, job->change, &state);
	state.abandoned = 0;
	/* The next version has all that this peer's unsafe version has, and replaces it. Any other
	 * stamped base stays a head, unless the next version covers it. */
	if (order->covers_base && !cid_equal(&state.base, &state.origin) &&
	    !cid_equal(&state.base, target) && use_of(job, &state.base) == NAME_SHOWS)
		state.abandoned = redo_next(&overlay->log);
	else if (cid_defined(target) || version_vector_is_stamped(&job->before))
		cid_copy(&state.base, target);
	cid_copy(&state.origin, target);
	name_put_vector(overlay, job->change->name, VECTOR_OF_ORIGIN, order->target);
	name_put_vector(overlay, job->change->name, VECTOR_OF_VERSION, NULL);
	return change_end_batch(overlay, job->change, &state);
}

/* The top folder has come from elsewhere, so its base has nothing to do with the name's vectors. */
static int commit_only_inodes(struct job *job, const struct carry_order *order)
{
	return overlay_commit(job->overlay, NULL, 0);
}

/* Returns whether the changes of the pending version may be left out on the safe @target. An
 * imported version covers the version that it has displaced, but lacks its content. */
static bool settles_pending_version(const struct job *job, const struct version_vector *target)
{
	const struct version_io *io = job->build.io;
	const struct cid *pending = &job->state.version;

	if (!job->follows_unsafe || !cid_equal(&job->before.cid, pending) ||
	    !version_vector_covers(target, &job->before))
		return false;
	return !io->is_displaced || !io->is_displaced(io->arg, pending) ||
	       ask_is_safe(io, pending) == 1;
}

/* Moves the changes from the version @base onto @target, if that is safe. Returns as
 * carry_changes. */
static int move_onto(struct job *job, const struct version_vector *base,
		     struct version_vector *target)
{
	const struct version_io *io = job->build.io;
	const enum name_use use = use_of(job, &base->cid);
	struct carry_order order = { .seen = &job->before,
				     .target = target,
				     .covers_base = version_vector_covers(target, base),
				     .commit = commit_target };
	int r = ask_is_safe(io, &target->cid);

	if (r <= 0) /* A version that is being copied is worth waiting for. */
		return r == 0 ? -EAGAIN : 0;
	if (r == 1 && settles_pending_version(job, target))
		order.included = job->state.version_seq;
	order.links_base = !order.covers_base && use == NAME_CAN_GET;
	r = carry_changes(job, &order);
	if (r == 1 && strcmp(target->name, job->pin_name) != 0 &&
	    strcmp(job->before.name, job->pin_name) == 0 &&
	    stamp_compare(target->named, job->before.named) > 0)
		io->follow_rename(io->arg, target->name);
	return r;
}

/* Tries the present versions that supersede @base, or without @needs_cover, the other ones. Returns
 * as carry_changes. */
static int move_onto_head(struct job *job, const struct version_vector *base, bool needs_cover)
{
	const struct version_io *io = job->build.io;
	struct version_vector head = { .n_seen = 0 };
	struct overlay *overlay = job->overlay;
	struct buf list = BUF_INIT(0);
	int r = io->list_heads(io->arg, base, &list);
	const struct cid *heads = (const void *)list.data;
	bool waits = false;

	for (size_t i = 0; r == 0 && i < list.len / sizeof(*heads); i++) {
		if (cid_equal(&heads[i], &base->cid))
			continue;
		r = overlay->base->vector(overlay->arg, base->name, &heads[i], &head);
		if (r == 0 && !version_vector_is_empty(&head) &&
		    version_vector_supersedes(&head, base) == needs_cover)
			r = move_onto(job, base, &head);
		if (r == -EAGAIN) { /* This peer's own version waits for this very build. */
			waits |= !cid_equal(&heads[i], &job->state.base);
			r = 0;
		}
		version_vector_deinit(&head);
	}
	buf_deinit(&list);
	return r == 0 && waits ? -EAGAIN : r;
}

static int move_onto_empty_folder(struct job *job, const struct inode *root, bool is_version)
{
	struct version_vector none = { .n_seen = 0 };
	const struct carry_order order = {
		.seen = &job->before,
		.target = &none,
		.links_base = !is_version || use_of(job, &root->base.cid) != NAME_LACKS,
		.commit = is_version ? commit_target : commit_only_inodes,
	};
	const int r = cid_defined(&root->base.cid) ? carry_changes(job, &order) : 0;

	version_vector_deinit(&none);
	return r;
}

/* ---- one file or subfolder ---- */

/* Makes @inode stand for its base again. */
static void revert(struct inode *inode)
{
	inode->changed = inode->touched = 0;
	inode->built = (struct base){ .seq = 0 };
	inode->attr.size = inode->base.size;
}

/* The draft keeps its base, so that it can be stored if the block returns. Versions have the old
 * file meanwhile, also if it was moved, unless nothing of it can be read. */
static int leave_unfinished(struct job *job, struct inode *file)
{
	struct overlay *overlay = job->overlay;
	struct inode previous = *file;
	struct change *former;
	const int r = file->draft.partial ? draft_withdraw(overlay, file, &former) : 0;

	if (r < 0)
		return r;
	redo_begin(&overlay->log);
	revert(&previous);
	previous.content = redo_next(&overlay->log);
	if (!file->draft.since_ns)
		draft_begin(overlay, file,
			    cid_equal(&job->missing, &file->base.cid) ? NULL : &previous);
	file->draft.flaw = DRAFT_BASELESS;
	redo_put_inode(&overlay->log, ITEM_INODE, file);
	return overlay_commit(overlay, NULL, 0);
}

static bool has_children(const struct map *map, uint64_t folder)
{
	map_each (item, map, ITEM_ENTRY, folder)
		if (entry_of(item).child)
			return true;
	return false;
}

/* Keeps the inode that could not be built out of the next version. Returns 1, 0 if it has changed
 * meanwhile, or -errno. */
static int give_up_inode(struct job *job)
{
	const struct built *failed = &job->build.current;
	struct overlay *overlay = job->overlay;
	enum item_kind kind = ITEM_INODE;
	struct inode inode;
	int r;

	if (!inode_find(overlay->log.map, kind, failed->number, &inode) || !inode.parent ||
	    (change_of(overlay, &inode) != job->change && !job->state.partial))
		return 0;
	if (inode.content != failed->content) /* A draft is replacing the content. */
		kind = ITEM_DRAFT;
	if (!inode_find(overlay->log.map, kind, failed->number, &inode) ||
	    inode.content != failed->content || !cid_defined(&inode.base.cid) ||
	    (failed->is_folder ? inode.parent == OVERLAY_ROOT : !inode.changed))
		return 0;
	r = job_disown_previous(job);
	if (r < 0)
		return r;
	if (has_children(overlay->log.map, inode.number)) {
		r = carry_aside(job, &inode);
	} else if (kind == ITEM_INODE && S_ISREG(inode.attr.mode) &&
		   inode_has_new_bytes(overlay->log.map, &inode)) {
		r = leave_unfinished(job, &inode);
	} else { /* Attributes and removals mean nothing for content that is gone. */
		redo_begin(&overlay->log);
		revert(&inode);
		if (failed->is_folder)
			redo_drop(&overlay->log, ITEM_ENTRY, inode.number, UINT64_MAX);
		else
			redo_drop(&overlay->log, ITEM_EXTENT, inode.content, UINT64_MAX);
		redo_put_inode(&overlay->log, kind, &inode);
		r = overlay_commit(overlay, NULL, 0);
	}
	return r < 0 ? r : 1;
}

/* ---- choosing the remedy ---- */

static bool is_held(const struct job *job, const struct version_vector *base)
{
	return use_of(job, &base->cid) != NAME_LACKS && ask_is_safe(job->build.io, &base->cid) > 0;
}

/* Returns 1 if the overlay has changed, 0 if the changes have to wait, or -errno. */
static int take_remedy(struct job *job, const struct inode *root, const struct version_vector *base,
		       enum block_fate fate)
{
	const bool is_version = cid_defined(&base->cid) && cid_equal(&root->base.cid, &base->cid);
	const struct built *failed = &job->build.current;
	int r = is_version ? move_onto_head(job, base, true) : 0;

	if (r != 0 || fate == FATE_OPEN ||
	    job->overlay->now_ms < job->change->missed_ms + PATIENCE_MS)
		return r;
	r = job->build.missing_level > 0 && is_held(job, base) ? carry_out_of_shard(job) : 0;
	if (r != 0)
		return r;
	if (failed->number && (failed->number != root->number || !failed->is_folder))
		return fate == FATE_LOST || is_held(job, base) ? give_up_inode(job) : 0;
	if (fate != FATE_LOST)
		return 0;
	r = is_version ? move_onto_head(job, base, false) : 0;
	if (r != 0 || (use_of(job, &root->base.cid) == NAME_CAN_GET &&
		       job->overlay->now_ms < job->change->lost_ms + SALVAGE_MS))
		return r;
	return move_onto_empty_folder(job, root, is_version);
}

int job_outlive_base(struct job *job, int failure)
{
	const struct version_io *io = job->build.io;
	struct change *change = job->change;
	const struct item *top = entry_find(job->snapshot.map, OVERLAY_ROOT, change->name);
	struct version_vector base = { .n_seen = 0 };
	const struct err reason = *io->error;
	enum block_fate fate;
	struct inode root;
	int r;

	cid_copy(&job->missing, &job->build.missing);
	if (!block_is_missing(failure) || !cid_defined(&job->missing) || !top ||
	    !inode_find(job->snapshot.map, ITEM_INODE, entry_of(top).child, &root))
		return failure;
	io->unlock(io->arg);
	fate = io->ask_for_block(io->arg, &job->missing);
	io->lock(io->arg);
	if (fate != FATE_LOST)
		change->lost_ms = 0;
	else if (!change->lost_ms || !change->missed_ms)
		change->lost_ms = job->overlay->now_ms;
	if (fate == FATE_OPEN)
		change->missed_ms = 0;
	else if (!change->missed_ms)
		change->missed_ms = job->overlay->now_ms;
	/* The block may be one of the pending version, which the log can make again. */
	if (job->build.trusted && fate != FATE_OPEN) {
		publish_state_move(PUBLISH_BLOCK_MISSED, &change->publish);
		return 0;
	}
	/* A flush that was interrupted has already made the pending version the base. */
	r = name_read_vector(job->overlay, change->name, VECTOR_OF_VERSION, &base);
	if (r == 0 && !(cid_defined(&base.cid) && cid_equal(&base.cid, &root.base.cid)))
		r = name_read_vector(job->overlay, change->name, VECTOR_OF_ORIGIN, &base);
	if (r == 0)
		r = take_remedy(job, &root, &base, fate);
	version_vector_deinit(&base);
	if (r != 1) {
		if (r == 0 || r == -EAGAIN)
			*io->error = reason;
		return r == 0 || r == -EAGAIN ? failure : r;
	}
	log_warn("the changes of files/%s are stored without the block %s, which no reachable "
		 "machine has. health/problems lists any conflict copies and unfinished files",
		 change->name, cid_text(&job->missing).s);
	io->expire_name(io->arg, OVERLAY_ROOT, change->name);
	if (change->replayed.map)
		change_end_replay(change);
	publish_state_move(PUBLISH_BLOCK_MISSED, &change->publish);
	return 0;
}
