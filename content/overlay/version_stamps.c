/* Decides which version vector the next version of a name continues, and whether it gets stamps. */
#include <errno.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "content/overlay/job.h"
#include "types/name.h"

#define LOG_AREA "files"
#include "util/log.h"

/* ---- renames ---- */

static bool has_any_vector(const struct overlay *overlay, const char *name)
{
	return name_has_vector(overlay, name, VECTOR_OF_ORIGIN) ||
	       name_has_vector(overlay, name, VECTOR_OF_VERSION);
}

/* Returns the new name of @from if mv has renamed it: @from is still gone, and the new name has no
 * version vector or version of its own. Otherwise returns NULL, and both names count as edited, as
 * when an editor saves a file. */
static struct change *find_rename_target(const struct overlay *overlay, const struct change *from)
{
	const struct item *left = entry_find(overlay->log.map, OVERLAY_ROOT, from->name);
	struct change *to;
	struct inode root;

	if (!left || entry_of(left).child != 0 ||
	    !inode_find(overlay->log.map, ITEM_INODE, from->moved_root, &root) ||
	    root.parent != OVERLAY_ROOT)
		return NULL;
	to = change_find(overlay, root.name);
	return to && !change_has_version(to) && !has_any_vector(overlay, to->name) ? to : NULL;
}

/* The first version of @to can supersede the pin of @from. So @from needs a new pin if it is
 * recreated. */
static int transfer_vectors(struct overlay *overlay, struct change *from, const struct change *to)
{
	struct name_state state;

	change_read_state(overlay, from, &state);
	redo_begin(&overlay->log);
	name_move_vector(overlay, from->name, VECTOR_OF_ORIGIN, to->name, VECTOR_OF_ORIGIN);
	name_move_vector(overlay, from->name, VECTOR_OF_VERSION, to->name, VECTOR_OF_VERSION);
	state.abandoned = redo_next(&overlay->log);
	return change_end_batch(overlay, from, &state);
}

int change_follow_rename(struct overlay *overlay, struct change *change)
{
	const struct item *top = entry_find(overlay->log.map, OVERLAY_ROOT, change->name);
	const uint64_t root = top ? entry_of(top).child : 0;

	list_each_entry (struct change, from, &overlay->changes.all, link) {
		struct change *to;

		if (!from->moved_root || (from != change && from->moved_root != root) ||
		    !has_any_vector(overlay, from->name))
			continue;
		to = find_rename_target(overlay, from);
		if (to && !(from == change ? to : from)->busy)
			return transfer_vectors(overlay, from, to);
	}
	return 0;
}

/* ---- stamps ---- */

/* Returns 1 if the pin has stamps. */
static int is_stamped(struct job *job, const struct cid *pin)
{
	struct version_vector vector = { .n_seen = 0 };
	int r =
	    cid_defined(pin) ? job->overlay->base->vector(job->overlay->arg, "", pin, &vector) : 0;

	if (r == 0)
		r = version_vector_is_stamped(&vector);
	version_vector_deinit(&vector);
	return r;
}

int job_read_vector(struct job *job)
{
	const struct version_io *io = job->build.io;
	const char *name = job->change->name;
	int r;

	name_of_shown(name, job->pin_name);
	if (job->state.partial)
		return 0;
	job->follows_unsafe = name_has_vector(job->overlay, name, VECTOR_OF_VERSION);
	r = name_read_vector(job->overlay, name,
			     job->follows_unsafe ? VECTOR_OF_VERSION : VECTOR_OF_ORIGIN,
			     &job->before);
	if (r == 0 && version_vector_is_empty(&job->before) && !cid_defined(&job->state.base)) {
		r = io->removed_vector(io->arg, name, &job->before);
		job->follows_removed = !version_vector_is_empty(&job->before);
	}
	if (r == 0)
		r = job->state.abandoned ? is_stamped(job, &job->state.base) : 0;
	job->build.stamps =
	    r == 1 || version_vector_is_stamped(&job->before) || io->wants_stamps(io->arg);
	job->build.resends = job->follows_unsafe && !job->build.trusted;
	return r < 0 ? r : 0;
}

/* Returns false if pinned content is only moved or restored to a name without stamps. Such content
 * keeps its CID. But the rename of a folder that files/ has made is an edit, because a merge would
 * otherwise undo it. */
static bool needs_stamps(struct job *job, struct edit *edit)
{
	const struct version_io *io = job->build.io;
	const char *name = job->change->name;
	bool is_renamed = false;
	enum name_use use;

	io->lock(io->arg);
	use = io->name_use(io->arg, name, &job->root);
	if (!version_vector_is_empty(&job->before)) {
		is_renamed = strcmp(job->before.name, job->pin_name) != 0 &&
			     io->is_made_pin(io->arg, &job->before.cid);
		edit->is_forced |=
		    is_renamed || io->name_use(io->arg, name, &job->before.cid) == NAME_TAKEN;
	}
	io->unlock(io->arg);
	return version_vector_is_stamped(&job->before) || job->state.abandoned || is_renamed ||
	       use == NAME_LACKS || use == NAME_TAKEN;
}

/* Returns whether the name was removed and created again. A folder that was moved away and back
 * does not count. */
static bool is_anew(const struct job *job)
{
	struct inode root;

	if (job->follows_removed)
		return true;
	return job->state.ended != 0 &&
	       inode_find(job->build.map, ITEM_INODE, job_root(job)->number, &root) &&
	       !(cid_defined(&root.base.cid) && cid_equal(&root.base.cid, &job->state.origin));
}

/* Returns 1 if the root can have a stamp. Content in another format, such as dag-cbor, cannot. */
static int can_be_stamped(struct job *job)
{
	struct known_block *first;
	const int r = build_load(&job->build, &job_root(job)->link, &first);

	return r < 0 ? r : !first->summary.opaque;
}

/* Chooses the stamp of the version. Only a faulty peer can have used up the numbers of a folder,
 * which then begins a new version vector. */
static int choose_stamp(struct job *job, struct stamp *ret)
{
	const struct version_io *io = job->build.io;
	const int r = io->take_stamp(io->arg, &job->before, job->time_s, ret);

	if (r != -E2BIG)
		return r;
	log_warn(
	    "files/%s has reached the highest number of a version, and continues with a new "
	    "history. If a peer changes it before it has this version, see health/problems there",
	    job->change->name);
	version_vector_deinit(&job->before);
	return io->take_stamp(io->arg, &job->before, job->time_s, ret);
}

/* Replaces the folders in the build results by their stamped copies, which become the inodes'
 * bases. */
static void take_stamped_folders(struct job *job, struct link root)
{
	struct built *results = job_root(job);

	for (size_t i = 1; i < job->build.results.len / sizeof(*results); i++) {
		const struct known_block *known =
		    results[i].is_folder ? build_find(&job->build, &results[i].link) : NULL;

		if (known && known->replacement.cid)
			results[i].link = known->replacement;
	}
	results[0].link = root;
}

int job_stamp(struct job *job)
{
	const struct version_io *io = job->build.io;
	struct stamping stamping = { .build = &job->build, .host = io->host };
	struct edit edit = { .base = &job->before,
			     .root = job_root(job)->link,
			     .name = job->pin_name,
			     .is_anew = is_anew(job),
			     .is_forced = job->follows_removed || job->state.abandoned };
	struct link root;
	int r = job->build.stamps && needs_stamps(job, &edit);

	if (r == 1 && !job_root(job)->is_folder)
		r = can_be_stamped(job);
	if (r <= 0)
		return r;
	r = job->follows_unsafe ? job_load_blocks(job) : 0;
	/* If the log has supplied the folder blocks of the previous version, building that version
	 * again would not bring back a missing block. */
	edit.needs_base =
	    job->follows_unsafe &&
	    !build_find(&job->build, &(struct link){ job->before.cid.bytes, job->before.cid.len });
	if (r == 0)
		r = choose_stamp(job, &stamping.stamp);
	if (r == 0)
		r = stamp_edit(&stamping, &edit, &root, &job->vector);
	job->has_lost_before = job->follows_unsafe && block_is_missing(r);
	if (r < 0)
		return r;
	if (r == 0)
		job->stamp = stamping.stamp;
	else
		io->give_back_stamp(io->arg, &job->before, stamping.stamp);
	take_stamped_folders(job, root);
	r = r == 0 || job->follows_unsafe ? job_collect_blocks(job) : 0;
	return r < 0 ? r : 1;
}

int job_record_stamp(struct job *job)
{
	const struct version_io *io = job->build.io;

	return job->stamp.number > 0 ? io->record_stamp(io->arg, job->stamp) : 0;
}

int job_disown_previous(struct job *job)
{
	struct change *change = job->change;
	struct name_state state;

	if (change->changed < job->snapshot.seq)
		change->changed = job->snapshot.seq;
	change_read_state(job->overlay, change, &state);
	if (state.changed > state.version_seq && state.changed > state.stored)
		return 0;
	state.changed = job->snapshot.seq;
	return change_commit(job->overlay, change, &state);
}

/* Without the version vector of the lost version, the next version gets another actor, and does not
 * claim to include the lost one. So it merges correctly with any version that another peer has
 * based on the lost one. */
int job_abandon_before(struct job *job)
{
	struct name_state state;
	const int r = job_disown_previous(job);

	if (r < 0)
		return r;
	change_read_state(job->overlay, job->change, &state);
	redo_begin(&job->overlay->log);
	state.abandoned = redo_next(&job->overlay->log);
	name_put_vector(job->overlay, job->change->name, VECTOR_OF_VERSION, NULL);
	publish_state_move(PUBLISH_PREVIOUS_LOST, &job->change->publish);
	return change_end_batch(job->overlay, job->change, &state);
}
