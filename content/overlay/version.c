#include "content/overlay/version.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "content/overlay/job.h"
#include "util/clock.h"

#define GRACE_MS 10000 /* time for peers to learn of a new pin, and to reach their Kubo */
/* After this many consecutive versions of a name that are not safe, the next version uploads all
 * their content again, so that their holds can be released. */
#define HELD_VERSIONS_MAX 1000

/* ---- holds ---- */

static size_t count_holds(const struct change *change)
{
	return change->holds.len / sizeof(struct hold);
}

void hold_cid(const struct hold *hold, struct cid *ret)
{
	ret->len = sizeof(hold->cid);
	memcpy(ret->bytes, hold->cid, sizeof(hold->cid));
}

/* Releases the holds in the first @bytes of a list, and removes them. */
static void release_holds(struct buf *holds, size_t bytes, const struct version_io *io)
{
	for (size_t at = 0; at < bytes; at += sizeof(struct hold))
		io->release_hold(io->arg, (const void *)(holds->data + at));
	holds->len -= bytes;
	if (holds->len > 0)
		memmove(holds->data, holds->data + bytes, holds->len);
}

static void note_lost_hold(struct change *change)
{
	change->lost_holds++;
	publish_state_move(PUBLISH_HOLD_LOST, &change->publish);
}

/* Checks one hold of the pending version. Peers copy the new blocks from the local Kubo, so the
 * version is built again if Kubo has lost the hold, or if an earlier process has made the holds. */
static int check_next_hold(struct change *change, const struct version_io *io)
{
	struct hold hold;
	int r;

	if (change->publish.blocks == PUBLISH_BLOCKS_UNCHECKED)
		publish_state_move(PUBLISH_HOLD_LOST, &change->publish);
	if (change_needs_rebuild(change) || count_holds(change) == 0)
		return 0;
	hold =
	    ((struct hold *)(void *)change->holds.data)[change->next_hold++ % count_holds(change)];
	io->unlock(io->arg);
	r = io->check_hold(io->arg, &hold);
	io->lock(io->arg);
	if (r != -ENOENT)
		return r;
	note_lost_hold(change);
	return 0;
}

/* Turns a result of version_io.is_safe into 1, 0 or -errno. For VERSION_SAFE_IF_INTACT, it hashes
 * all blocks that were made from the log, which can still replace a bad one. */
static int verify_own_blocks(struct change *change, const struct version_io *io, int safe)
{
	int r = 0;

	if (safe != VERSION_SAFE_IF_INTACT)
		return safe;
	if (change->publish.blocks != PUBLISH_BLOCKS_HELD)
		return 0;
	for (size_t i = 0; r == 0 && i < count_holds(change); i++) {
		const struct hold hold = ((struct hold *)(void *)change->holds.data)[i];

		io->unlock(io->arg);
		r = io->verify_hold(io->arg, &hold);
		io->lock(io->arg);
	}
	if (r != -ENOENT)
		return r < 0 ? r : 1;
	note_lost_hold(change);
	return 0;
}

/* ---- building ---- */

static int freeze(struct job *job)
{
	struct change *change = job->change;
	struct overlay *overlay = job->overlay;
	int r = change_follow_rename(overlay, change);

	if (r < 0)
		return r;
	if (change_has_blocks(change) && change->held_versions < HELD_VERSIONS_MAX)
		job->build.trusted = change->covered;
	change_read_state(overlay, change, &job->state);
	r = job_read_vector(job);
	if (r < 0)
		return r;
	/* The state of a name that was removed since does not fit its replayed changes. */
	if (change->replayed.map && job->state.ended > change->replayed.seq)
		change_end_replay(change);
	if (change->replayed.map)
		redo_copy_snapshot(&overlay->log, &change->replayed, &job->snapshot);
	else
		r = change_take_snapshot(overlay, change, &job->snapshot);
	if (r < 0)
		return r;
	job->time_s = change->replayed_s ? change->replayed_s : overlay->now_ns / NS_PER_S;
	activity_list_overwritten(&change->activity, change->covered, &job->overwritten);
	job->build.map = job->snapshot.map;
	return 0;
}

static bool is_taken(struct job *job)
{
	const struct version_io *io = job->build.io;
	bool taken;

	io->lock(io->arg);
	taken = io->name_use(io->arg, job->change->name, &job->root) == NAME_TAKEN;
	io->unlock(io->arg);
	return taken;
}

/* A CID has only one pin. If another name has the root's CID, the root gets another mtime. */
static int choose_plain_root(struct job *job)
{
	const struct built *root = job_root(job);
	struct inode inode;
	int r = 0;

	while (r == 0 && inode_find(job->build.map, ITEM_INODE, root->number, &inode) &&
	       is_taken(job)) {
		r = build_other_root(&job->build, inode.attr.mtime_ns);
		link_cid(&root->link, &job->root);
	}
	if (r < 0 || job->state.partial)
		return r;
	return version_vector_of_origin(&job->root, job->pin_name, strlen(job->pin_name),
					&job->vector);
}

static int choose_root(struct job *job)
{
	const struct built *root = job_root(job);
	int r;

	job->keeps_base = job->build.results.len == 0 || root->keeps_base;
	if (job->keeps_base) {
		if (job->state.partial)
			job->root.len = 0;
		else
			cid_copy(&job->root, &job->state.base);
		return 0;
	}
	link_cid(&root->link, &job->root);
	if (!cid_defined(&job->root))
		return 0;
	job->blocks = root->link.blocks; /* an estimate, if the stamped root has no size */
	r = job_stamp(job);
	if (r == 0)
		r = choose_plain_root(job);
	if (r < 0)
		return r;
	link_cid(&root->link, &job->root);
	if (root->link.blocks > 0)
		job->blocks = root->link.blocks;
	return build_send(&job->build, &root->link);
}

/* Returns whether a user has written the stored bytes again, and no holder is known to have a whole
 * copy. The uploaded blocks can then fill a hole. */
static bool may_heal(const struct job *job)
{
	const struct version_io *io = job->build.io;

	return job->build.uploaded > 0 && cid_defined(&job->state.base) &&
	       io->is_safe(io->arg, &job->state.base) != 1;
}

/* Uploads the folders that a user has written again just as they were, since their blocks may be
 * lost. The upload from the root does not reach them, because it stops at an unchanged parent. */
static int send_rewritten_folders(struct job *job)
{
	const struct built *results = job_root(job);
	int r = 0;

	for (size_t i = 1; r == 0 && i < job->build.results.len / sizeof(*results); i++)
		if (results[i].is_folder && results[i].link.cid)
			r = build_send(&job->build, &results[i].link);
	return r;
}

/* Builds, stamps and uploads the snapshot. Runs without the lock. */
static int upload(struct job *job)
{
	const struct version_io *io = job->build.io;
	int r = build_name(&job->build, job->change->name);
	const bool is_needless = r == 1 && !may_heal(job);

	job->has_times = r == 0;
	if (is_needless)
		io->cancel_upload(io->arg);
	if (r >= 0)
		r = choose_root(job);
	if (r >= 0 && !is_needless)
		r = send_rewritten_folders(job);
	if (r < 0) {
		io->cancel_upload(io->arg);
		return r;
	}
	job->build.missing.len = 0;
	r = io->end_upload(io->arg, &job->hold);
	job->has_hold = r == 1;
	return r < 0 ? r : job_record_stamp(job);
}

/* For a new name, finds the pin that its content comes from. The new pin gets the same options. */
static void find_source(struct job *job)
{
	const struct version_io *io = job->build.io;
	const struct item *top = entry_find(job->build.map, OVERLAY_ROOT, job->change->name);
	const struct cid *source;
	struct inode root;
	enum name_use use;

	if (cid_defined(&job->state.base) || !top ||
	    !inode_find(job->build.map, ITEM_INODE, entry_of(top).child, &root))
		return;
	source = cid_defined(&root.base.cid) ? &root.base.cid : &root.built.cid;
	use = cid_defined(source) ? io->name_use(io->arg, job->change->name, source) : NAME_LACKS;
	if (use == NAME_HAD || use == NAME_CAN_GET)
		cid_copy(&job->source, source);
}

/* Returns whether a running request pins @cid under another name. */
static bool is_being_taken(const struct overlay *overlay, const struct cid *cid)
{
	return overlay->pinning && cid_equal(&overlay->pinning_cid, cid);
}

/* Returns whether the pinset has to change. It need not if the new version equals the base, even if
 * another peer has superseded the base since. But if the result of the previous pin request is
 * unknown, this peer may have superseded the base itself, and has to pin it again. */
static bool needs_pin(const struct job *job, const struct name_state *before)
{
	const struct version_io *io = job->build.io;
	const bool is_uncertain = before->version_seq != 0 && !before->pinned;
	enum name_use use;

	if (!cid_equal(&job->root, &before->base))
		return true;
	if (!cid_defined(&job->root))
		return false;
	use = io->name_use(io->arg, job->change->name, &job->root);
	/* If another name has taken the CID since choose_root, pin_version requests a rebuild. */
	if (use == NAME_TAKEN || is_being_taken(job->overlay, &job->root))
		return !job->keeps_base;
	return use == NAME_CAN_GET || /* The content was moved away and back. */
	       (is_uncertain && use != NAME_SHOWS);
}

/* Charges the budget of the name for a version that replaces the pin @previous. */
static void charge(const struct job *job, const struct cid *previous)
{
	struct overlay *overlay = job->overlay;
	struct spending spending = { .uploaded = job->build.uploaded,
				     .size = job->blocks,
				     .overwritten = &job->overwritten };

	if (cid_defined(previous))
		overlay->base->measure(overlay->arg, previous, &spending);
	budget_charge(&overlay->budgets, job->change->name, &spending, overlay->now_ms,
		      overlay->limits.busy_ms);
}

/* Records the pending version in the log. Returns 1 if it equals the base, and is therefore
 * safe. */
static int note_version(struct job *job)
{
	const struct version_io *io = job->build.io;
	struct change *change = job->change;
	const bool had_version = change_has_version(change);
	struct name_state state;
	int r;

	change_read_state(job->overlay, change, &state);
	state.pinned = !needs_pin(job, &state);
	redo_begin(&job->overlay->log);
	name_drop_saved_blocks(job->overlay, &state);
	state.version_seq = job->snapshot.seq;
	cid_copy(&state.version, &job->root);
	state.version_blocks = job->blocks;
	state.version_s = state.frozen_s;
	state.was_earlier =
	    cid_defined(&job->root) && io->name_use(io->arg, change->name, &job->root) == NAME_HAD;
	cid_copy(&state.source, &job->source);
	if (!version_vector_is_empty(&job->vector)) {
		name_put_vector(job->overlay, change->name, VECTOR_OF_VERSION, &job->vector);
	} else if (!cid_defined(&job->root)) {
		/* From now on, the pinset says what a new folder with this name follows. */
		name_drop_vectors(job->overlay, change->name);
		state.abandoned = state.pinned ? 0 : state.version_seq;
	}
	r = change_end_batch(job->overlay, change, &state);
	if (r < 0)
		return r;
	job_save_blocks(job);
	if (!state.pinned)
		charge(job, &state.base);
	change->superseded += change_is_pinned(change);
	publish_state_move(state.pinned ? PUBLISH_NOTED_AS_PINNED : PUBLISH_NOTED,
			   &change->publish);
	change->pinned_ms = job->overlay->now_ms;
	change->covered = state.version_seq;
	return state.pinned && !had_version && cid_equal(&state.version, &state.origin) &&
	       !job->has_hold;
}

static int note(struct job *job)
{
	struct change *change = job->change;
	const struct version_io *io = job->build.io;
	struct buf *early = &job->build.early_holds;
	const size_t former_bytes = change->holds.len;
	int r = job->has_hold ? buf_append(&change->holds, &job->hold, sizeof(job->hold)) : 0;

	if (r < 0)
		io->release_hold(io->arg, &job->hold);
	else
		r = buf_append(&change->holds, early->data, early->len);
	if (r < 0)
		return r;
	buf_reset(early);
	change->held_versions += job->has_hold;
	change->missed_ms = 0;
	change_end_replay(change);
	publish_state_move(PUBLISH_NOTING, &change->publish);
	/* The inodes get the CIDs of the new version, even if it equals the previous one. */
	r = job_disown_previous(job);
	if (r == 0)
		r = flush_note(job->overlay, change, &job->build, job->snapshot.seq,
			       job->has_times);
	if (r == 0)
		r = note_version(job);
	if (r >= 0 && !job->build.trusted) {
		release_holds(&change->holds, former_bytes, io);
		change->held_versions = job->has_hold;
	}
	return r;
}

/* Returns whether the replayed changes stay apart after their build has failed with @status. The
 * later changes can be the remedy for any failure but a lack of Kubo or of the network. */
static bool may_retry_replayed(struct overlay *overlay, int status)
{
	return (status == -ECONNREFUSED || status == -ECONNRESET || status == -EPIPE ||
		status == -ETIMEDOUT) &&
	       redo_has_room(&overlay->log, 0);
}

/* Takes a snapshot, uploads it, and records the version. Returns 1 if the version is already
 * safe. */
static int build_version(struct overlay *overlay, struct change *change,
			 const struct version_io *io)
{
	struct job job = { .overlay = overlay,
			   .change = change,
			   .build = {
			       .log = &overlay->log, .limits = &overlay->limits, .io = io } };
	int r = freeze(&job);

	if (r == 0) {
		find_source(&job);
		io->unlock(io->arg);
		r = upload(&job);
		io->lock(io->arg);
	}
	if (r == 0) {
		redo_release_snapshot(&job.snapshot);
		r = note(&job);
	} else if (job.has_hold) {
		io->release_hold(io->arg, &job.hold);
	} else if (job.has_lost_before) {
		r = job_abandon_before(&job);
	} else if (job.snapshot.map) {
		r = job_outlive_base(&job, r);
	}
	if (job.snapshot.map)
		redo_release_snapshot(&job.snapshot);
	if (r < 0 && change->replayed.map && !may_retry_replayed(overlay, r))
		change_end_replay(change);
	release_holds(&job.build.early_holds, job.build.early_holds.len, io);
	build_deinit(&job.build);
	version_vector_deinit(&job.before);
	buf_deinit(&job.saved);
	version_vector_deinit(&job.vector);
	return r;
}

/* ---- pinning ---- */

/* Records that the version is pinned, and syncs the log before any program is told. Without the
 * sync, the next start could pin the version again after it has been superseded and has expired. */
static int note_pinned(struct overlay *overlay, struct change *change, const struct version_io *io)
{
	struct name_state state;
	int r;

	change_read_state(overlay, change, &state);
	cid_copy(&state.base, &state.version);
	state.pinned = true;
	state.generation = io->pinset_generation(io->arg);
	state.ended = state.ended > state.version_seq ? state.ended : 0;
	if (state.version_s > state.first_s)
		state.first_s = state.version_s;
	state.abandoned = state.abandoned > state.version_seq ? state.abandoned : 0;
	r = change_commit(overlay, change, &state);
	if (r < 0)
		return r;
	publish_state_move(PUBLISH_PINNED, &change->publish);
	change->pinned_ms = overlay->now_ms;
	change->counted &= change_is_dirty(change);
	return io->sync_log(io->arg);
}

/* Looks for the pending version in the pinset. A pin request can have succeeded although it has
 * returned an error, or although the peer stopped before it recorded the result. */
static int resolve_uncertain_pin(struct overlay *overlay, struct change *change,
				 const struct version_io *io)
{
	struct name_state state;
	enum name_use use;

	change_read_state(overlay, change, &state);
	if (!cid_defined(&state.version) || is_being_taken(overlay, &state.version))
		return 0;
	use = io->name_use(io->arg, change->name, &state.version);
	if (use == NAME_SHOWS && !cid_equal(&state.version, &state.base) &&
	    cid_defined(&state.base) &&
	    io->name_use(io->arg, change->name, &state.base) == NAME_SHOWS &&
	    change_has_blocks(change))
		return 0; /* The base is still present, so a request has to supersede it. */
	if (use == NAME_SHOWS || (use == NAME_HAD && !state.was_earlier))
		return note_pinned(overlay, change, io);
	return 0;
}

/* Reads the version vector of the pending version. @ret is empty if that version has no stamps. */
static int read_stamps(const struct overlay *overlay, const struct change *change,
		       const struct name_state *state, struct version_vector *ret)
{
	const int r = name_read_vector(overlay, change->name, VECTOR_OF_VERSION, ret);

	if (!version_vector_is_stamped(ret) || !cid_equal(&ret->cid, &state->version))
		version_vector_deinit(ret);
	return r;
}

static int pin_version(struct overlay *overlay, struct change *change, const struct version_io *io)
{
	struct version_pin pin = { .name = change->name, .caller = change->caller };
	struct version_vector vector = { .n_seen = 0 };
	struct name_state state;
	int r = io->sync_log(io->arg); /* a pinned version must be durable in the log */

	if (r < 0 || overlay->pinning)
		return r;
	change_read_state(overlay, change, &state);
	if (cid_defined(&state.version) &&
	    io->name_use(io->arg, change->name, &state.version) == NAME_TAKEN) {
		publish_state_move(PUBLISH_PIN_LOST, &change->publish);
		return 0;
	}
	r = read_stamps(overlay, change, &state, &vector);
	if (r < 0)
		return r;
	pin.vector = version_vector_is_empty(&vector) ? NULL : &vector;
	pin.abandons = state.abandoned != 0;
	pin.source = &state.source;
	pin.cid = &state.version;
	pin.base = &state.base;
	pin.replaces = cid_defined(&state.base) &&
		       io->name_use(io->arg, change->name, &state.base) == NAME_SHOWS;
	pin.moved = state.moved;
	pin.anew = state.ended != 0;
	pin.borrows = state.borrows;
	pin.partial = state.partial;
	pin.size = state.version_blocks;
	if (overlay->now_ns / NS_PER_S > state.first_s && state.first_s > 0)
		pin.age_s = overlay->now_ns / NS_PER_S - state.first_s;
	assert(change_awaits_pin(change));
	overlay->pinning = true;
	cid_copy(&overlay->pinning_cid, &state.version);
	io->unlock(io->arg);
	r = io->pin(io->arg, &pin);
	io->lock(io->arg);
	overlay->pinning = false;
	version_vector_deinit(&vector);
	return r < 0 ? r : note_pinned(overlay, change, io);
}

/* ---- checking ---- */

/* Flushes the version, which is safe, and releases all holds of the name. */
static int flush_and_release(struct overlay *overlay, struct change *change,
			     const struct version_io *io)
{
	const int r = flush_version(overlay, change, io);

	if (r < 0)
		return r;
	release_holds(&change->holds, change->holds.len, io);
	change->held_versions = change->lost_holds = 0;
	return 0;
}

/* An imported version covers the @version that it has displaced, but lacks its content. So the
 * holds of that version have to outlive the flush. Returns false if the flush must wait, because
 * only a rebuild can replace holds that are lost. */
static bool protect_if_displaced(struct change *change, const struct version_io *io,
				 const struct cid *version)
{
	if (!io->is_displaced || !io->is_displaced(io->arg, version))
		return true;
	if (!change_has_blocks(change))
		return false;
	io->extend_holds(io->arg, version, (const void *)change->holds.data, count_holds(change));
	return true;
}

/* Returns whether a safe merge includes the pending version. A version that refers to files which
 * other peers deleted long ago never becomes safe itself. Returns false for a dirty name, because
 * its next version would be built on the pending one. */
static bool is_safely_merged(struct overlay *overlay, struct change *change,
			     const struct version_io *io, const struct name_state *state)
{
	struct version_vector vector = { .n_seen = 0 };
	int r = change_is_dirty(change) ? 0 : read_stamps(overlay, change, state, &vector);

	if (r == 0 && !version_vector_is_empty(&vector)) {
		io->unlock(io->arg);
		r = io->has_safe_successor(io->arg, &vector);
		io->lock(io->arg);
		r = verify_own_blocks(change, io, r);
	}
	version_vector_deinit(&vector);
	return r == 1 && protect_if_displaced(change, io, &state->version) &&
	       !change_is_dirty(change);
}

/* A version that has vanished with the whole pinset was not removed by a user. Its changes are
 * unstored, and survive a reset like all others. */
static int request_pin_again(struct overlay *overlay, struct change *change)
{
	struct name_state state;
	int r;

	change_read_state(overlay, change, &state);
	state.pinned = state.was_earlier = false;
	r = change_commit(overlay, change, &state);
	if (r == 0)
		publish_state_move(PUBLISH_PINSET_LOST, &change->publish);
	return r;
}

/* Returns whether the version is a pin that was only moved, and whose root is lost. No holder can
 * ever copy it, but the log has nothing of it either. */
static bool is_moved_loss(struct overlay *overlay, struct change *change,
			  const struct version_io *io, const struct cid *version)
{
	const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, change->name);
	enum block_fate fate;
	struct inode root;

	if (!top || !inode_find(overlay->log.map, ITEM_INODE, entry_of(top).child, &root) ||
	    !cid_equal(&root.base.cid, version) || !change_has_blocks(change) ||
	    count_holds(change) > 0)
		return false;
	io->unlock(io->arg);
	fate = io->ask_for_block(io->arg, version);
	io->lock(io->arg);
	return fate == FATE_LOST;
}

/* Flushes the version if it is safe. */
static int check_version(struct overlay *overlay, struct change *change,
			 const struct version_io *io)
{
	const bool is_new = overlay->now_ms < change->pinned_ms + GRACE_MS;
	struct name_state state;
	enum name_use use;
	int safe, r;

	change_read_state(overlay, change, &state);
	if (!cid_defined(&state.version))
		return flush_and_release(overlay, change, io);
	io->unlock(io->arg);
	safe = io->is_safe(io->arg, &state.version);
	io->lock(io->arg);
	if (safe == -EIO && is_moved_loss(overlay, change, io, &state.version))
		safe = 1;
	safe = verify_own_blocks(change, io, safe);
	if (change_needs_rebuild(change))
		return 0;
	use = io->name_use(io->arg, change->name, &state.version);
	if (use == NAME_LACKS && state.generation &&
	    state.generation != io->pinset_generation(io->arg)) {
		r = request_pin_again(overlay, change);
		return r < 0 ? r : check_next_hold(change, io);
	}
	/* Another peer may have pinned the same CID under another name at the same time. But if the
	 * pin is still the one that this peer has made, a user has only renamed it. */
	if (is_new && use == NAME_TAKEN && !io->is_own_pin(io->arg, &state.version))
		publish_state_move(PUBLISH_PIN_LOST, &change->publish);
	/* A removed pin protects no blocks, so later changes must not be built on its content. */
	if (use == NAME_LACKS && change_is_dirty(change))
		publish_state_move(PUBLISH_PIN_LOST, &change->publish);
	if (safe != 1 && !is_new && use == NAME_HAD &&
	    is_safely_merged(overlay, change, io, &state))
		safe = 1;
	if (safe == 1 && !change_needs_rebuild(change))
		return flush_and_release(overlay, change, io);
	r = check_next_hold(change, io);
	if (r < 0 || change_needs_rebuild(change) || (safe == -EIO && is_new))
		return r;
	return safe < 0 ? safe : 0;
}

/* Returns whether a version that could not be built again is safe after all. A rebuild fails for
 * good if it needs blocks of a base that has expired, but a holder can still have merged the
 * version. */
static bool can_skip_rebuild(struct overlay *overlay, struct change *change,
			     const struct version_io *io)
{
	struct name_state state;
	enum name_use use;
	int safe;

	change_read_state(overlay, change, &state);
	if (change->status == 0 || !change_is_pinned(change) || change_is_dirty(change) ||
	    !cid_defined(&state.version) || state.abandoned)
		return false;
	io->unlock(io->arg);
	safe = io->is_safe(io->arg, &state.version);
	io->lock(io->arg);
	use = io->name_use(io->arg, change->name, &state.version);
	/* Only a pin with this name counts, because another name may have taken the CID. */
	if (safe == 1 && (use == NAME_SHOWS || use == NAME_HAD))
		return !change_is_dirty(change);
	return (use == NAME_HAD || use == NAME_LACKS) &&
	       is_safely_merged(overlay, change, io, &state);
}

/* ---- an attempt ---- */

static int take_steps(struct overlay *overlay, struct change *change, const struct version_io *io)
{
	int checked = 0, r;

	if (change_awaits_pin(change)) {
		r = resolve_uncertain_pin(overlay, change, io);
		if (r < 0)
			return r;
	}
	if (change_needs_rebuild(change) && can_skip_rebuild(overlay, change, io))
		return flush_and_release(overlay, change, io);
	if (change_has_version(change) && !change_needs_rebuild(change))
		checked = change_is_pinned(change) ? check_version(overlay, change, io)
						   : check_next_hold(change, io);
	if (change_may_build(overlay, change)) {
		*io->error = (struct err){ 0 }; /* a new version makes a failed check irrelevant */
		r = build_version(overlay, change, io);
		if (r < 0)
			return r;
		if (r == 1)
			return flush_and_release(overlay, change, io);
	} else if (checked != 0) {
		return checked;
	}
	if (change_awaits_pin(change) && !change_needs_rebuild(change))
		return pin_version(overlay, change, io);
	return 0;
}

static void note_result(struct overlay *overlay, struct change *change, const struct err *error,
			bool got_safe)
{
	change->tried_ms = overlay->now_ms;
	overlay_note_progress(overlay, got_safe ? overlay->now_ms : change->pinned_ms);
	if (change->status == 0) {
		/* A new version alone proves nothing: the peers may fail to copy it as before. */
		if (got_safe ||
		    (change_is_pinned(change) && overlay->now_ms >= change->pinned_ms + GRACE_MS))
			change->failing_ms = 0;
		return;
	}
	if (!change->failing_ms)
		change->failing_ms = overlay->now_ms;
	if (!change->error)
		change->error = malloc(sizeof(*change->error));
	if (change->error)
		*change->error = *error;
}

int version_attempt(struct overlay *overlay, struct change *change, const struct version_io *io)
{
	const uint64_t oldest = change->oldest;

	*io->error = (struct err){ 0 };
	overlay->error = io->error;
	assert(!change->busy); /* a name has one attempt at a time */
	change->busy = true;
	change->status = take_steps(overlay, change, io);
	change->busy = false;
	if (change->status < 0 && io->error->code != change->status)
		err_sys(io->error, change->status, "cannot store files/%s", change->name);
	note_result(overlay, change, io->error, change->oldest != oldest);
	return change->status;
}
