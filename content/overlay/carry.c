/*
 * A plan is made twice: from the snapshot of the job, without the lock, to fetch the blocks, and
 * then from the present map. So a program that keeps writing does not prevent the move.
 */
#include "content/overlay/carry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "content/overlay/databases.h"
#include "content/overlay/internal.h"
#include "util/clock.h"
#include "util/utf8.h"

#define TAG_MAX (VERSION_VECTOR_HOST_MAX + 64)

enum action {
	ACTION_KEEP,   /* The entry and all below it keep their bases. */
	ACTION_REBASE, /* The entry of the target becomes the base, even if it is absent. */
	ACTION_DROP,   /* The entry leaves the overlay, so that the target shows. */
};

/* The plan for one struct visit. */
struct step {
	enum action action;
	struct stamped_entry theirs; /* the entry of the target */
	bool is_conflict;
	bool is_compared;
	bool is_opened; /* A top-level name that was only moved becomes a folder of the overlay. */
};

struct carry {
	struct job *job;
	const struct carry_order *order;
	const struct version_io *io; /* The build has other callbacks while it serves a plan. */
	const struct map *map;
	bool has_lock;
	struct cid_set gone;   /* the blocks that no reachable member has */
	struct byte_map built; /* the struct built of the failed build, by inode number */
	struct buf visits;
	struct step *steps;
};

static const struct visit *visit_at(const struct carry *carry, size_t i)
{
	return (const struct visit *)(const void *)carry->visits.data + i;
}

static size_t count_visits(const struct carry *carry)
{
	return carry->visits.len / sizeof(struct visit);
}

/* Lists the entries of the name in @carry->map, each with an empty step. Returns 0 or -ENOMEM. */
static int list_visits(struct carry *carry)
{
	buf_reset(&carry->visits);
	if (subtree_list(carry->map, carry->job->change->name, &carry->visits) < 0)
		return -ENOMEM;
	free(carry->steps);
	carry->steps = calloc(count_visits(carry) + 1, sizeof(*carry->steps));
	return carry->steps ? 0 : -ENOMEM;
}

static struct entry_name name_of(const char *name)
{
	return (struct entry_name){ name, strlen(name) };
}

static bool links_to(const struct stamped_entry *entry, const struct base *base)
{
	return is_present(entry) && link_equal(&entry->link, base->cid.bytes, base->cid.len);
}

static bool is_open_folder(const struct inode *inode)
{
	return S_ISDIR(inode->attr.mode) && !inode->attr.provisional;
}

bool inode_has_new_bytes(const struct map *map, const struct inode *inode)
{
	return !cid_defined(&inode->base.cid) || inode->attr.size != inode->base.size ||
	       map_next(map, &(struct key){ ITEM_EXTENT, inode->content, 0, "" });
}

/* ---- conflict copies ---- */

/* Writes the name of a conflict copy of @name. The files of a unit get the same stem. */
static void name_copy(const struct job *job, const char *name, char ret[NAME_MAX + 1])
{
	const size_t stem = unit_stem_length(name),
		     start = stem - unixfs_name_extension(name, stem);
	const time_t now_s = job->overlay->now_ns / NS_PER_S;
	/* This vector serves only to make the peer's name valid in a file name. */
	struct version_vector own = { .n_seen = 0 };
	const size_t room = NAME_MAX - TAG_MAX - (stem - start);
	const size_t kept = utf8_cut(name, start, room);
	struct tm tm = { 0 };
	size_t n;

	version_vector_see(&own, (struct stamp){ .number = 1 }, job->build.io->host);
	gmtime_r(&now_s, &tm);
	n = (size_t)snprintf(ret, NAME_MAX + 1, "%.*s" CONFLICT_TAG "%s-", (int)kept, name,
			     own.n_seen > 0 && *own.seen->host ? own.seen->host : "unknown");
	n += strftime(ret + n, NAME_MAX + 1 - n, "%Y-%m-%dT%H-%M-%SZ", &tm);
	if (kept < start) /* Names that differ only in the part that is cut must stay apart. */
		n += (size_t)snprintf(ret + n, NAME_MAX + 1 - n, "-%llu",
				      (unsigned long long)unixfs_hash(name, stem));
	snprintf(ret + n, NAME_MAX + 1 - n, "%s", name + start);
	version_vector_deinit(&own);
}

/* Gives @inode the name of a conflict copy, adds that entry to the open batch, and lists it in
 * @vector. If the name is taken, a later attempt has another time. */
static int add_copy(struct job *job, struct inode *inode, struct version_vector *vector)
{
	struct overlay *overlay = job->overlay;
	struct buf path = BUF_INIT(0);
	char name[NAME_MAX + 1];
	int r;

	name_copy(job, inode->name, name);
	if (entry_find(overlay->log.map, inode->parent, name))
		return -EEXIST;
	strcpy(inode->name, name);
	entry_set(overlay, inode->parent, name, inode->number, false);
	r = overlay_path(overlay, inode, &path);
	if (r == 0)
		r = version_vector_add_conflict(vector, strchr((const char *)path.data, '/') + 1);
	buf_deinit(&path);
	return r;
}

/* Moves or removes the node of an inode after a committed batch. @old is the inode before that
 * batch. */
static void update_node(struct job *job, const struct inode *old)
{
	struct overlay *overlay = job->overlay;
	struct node *node = node_find(&overlay->nodes, old->number);
	struct inode now;
	char *name = NULL;

	if (!node)
		return;
	job->build.io->expire_name(job->build.io->arg, old->parent, old->name);
	if (!inode_find(overlay->log.map, ITEM_INODE, old->number, &now))
		inode_save_to_node(overlay, old, NULL);
	else if (now.parent)
		name = strdup(now.name);
	if (!name) {
		node_remove(&overlay->nodes, node);
		return;
	}
	node_hold(&overlay->nodes, node);
	node_move(&overlay->nodes, node, now.parent, name);
	node_release(&overlay->nodes, node, 1);
}

/* Fills @ret with a new inode in @parent that only links to the base of @folder. */
static void link_to_base(struct overlay *overlay, const struct inode *folder, uint64_t parent,
			 struct inode *ret)
{
	*ret = *folder;
	ret->number = node_choose_number(&overlay->nodes, overlay->log.map, parent, folder->name,
					 folder->attr.mode, &folder->base.cid);
	ret->parent = parent;
	ret->content = redo_next(&overlay->log);
	ret->changed = ret->touched = ret->base.seq = 0;
	ret->built = (struct base){ .seq = 0 };
	ret->attr.provisional = true;
}

static void empty_base(struct overlay *overlay, struct inode *folder)
{
	folder->base = folder->built = (struct base){ .seq = 0 };
	if (!S_ISDIR(folder->attr.mode))
		folder->attr = (struct attr){ .mode = S_IFDIR | 0755, .mtime_ns = overlay->now_ns };
	folder->attr.provisional = folder->attr.untimed = false;
	folder->changed = redo_next(&overlay->log);
}

/* Commits the open batch with the conflict copies that job.before has got. */
static int commit_copies(struct job *job, const struct carry_order *order)
{
	if (!job->follows_removed)
		name_put_vector(job->overlay, job->change->name,
				job->follows_unsafe ? VECTOR_OF_VERSION : VECTOR_OF_ORIGIN,
				&job->before);
	return overlay_commit(job->overlay, NULL, 0);
}

int carry_aside(struct job *job, struct inode *folder)
{
	struct overlay *overlay = job->overlay;
	const struct inode old = *folder;
	struct inode hole;
	int r;

	redo_begin(&overlay->log);
	link_to_base(overlay, folder, folder->parent, &hole);
	redo_put_inode(&overlay->log, ITEM_INODE, &hole);
	entry_set(overlay, hole.parent, hole.name, hole.number, true);
	empty_base(overlay, folder);
	r = add_copy(job, folder, &job->before);
	if (r < 0)
		return r;
	redo_put_inode(&overlay->log, ITEM_INODE, folder);
	r = commit_copies(job, NULL);
	if (r == 0)
		update_node(job, &old);
	return r;
}

/* ---- the plan ---- */

/* Returns -EIO only for a block that is gone, because the plan does without such a block. */
static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	struct carry *carry = arg;
	int r;

	if (cid_set_has(&carry->gone, cid))
		return -EIO;
	if (carry->has_lock)
		return -EAGAIN;
	r = carry->io->get_block(carry->io->arg, cid, ret);
	if (!block_is_missing(r))
		return r;
	if (carry->io->ask_for_block(carry->io->arg, cid) == FATE_OPEN)
		return -EAGAIN;
	return cid_set_add(&carry->gone, cid) < 0 ? -ENOMEM : -EIO;
}

/* Returns 1 if @link is a folder whose first block can be read, 0 if not, or -errno. */
static int is_readable_folder(struct carry *carry, const struct link *link)
{
	struct known_block *known;
	int r;

	if (!link->cid_len)
		return 0;
	r = build_load(&carry->job->build, link, &known);
	if (r == 0)
		return known->summary.is_folder;
	return block_is_gone(r) ? 0 : r;
}

/* Returns whether the user has seen all bytes in and below an entry of the target. */
static bool is_seen(const struct carry *carry, const struct stamped_entry *entry)
{
	return !is_present(entry) ||
	       version_vector_has_seen(carry->order->seen, carry->order->target,
				       entry_written(entry));
}

/* Returns 1 if the user has seen all files that can form a unit with @name, 0 if not, or -errno. */
static int is_unit_seen(struct carry *carry, struct stamped_folder *folder, const char *name)
{
	const int stem = (int)unit_stem_length(name);

	for (size_t i = 0; i < UNIT_FILES; i++) {
		char other[2 * NAME_MAX];
		struct stamped_entry entry;
		int r;

		snprintf(other, sizeof(other), "%.*s%s", stem, name, unit_suffixes[i]);
		r = stamped_find(folder, name_of(other), &entry);
		if (r < 0 && !block_is_gone(r))
			return r;
		if (r == 0 && !is_seen(carry, &entry))
			return 0;
	}
	return 1;
}

/* Returns whether @inode has had its path in a stored version, and was not made or moved there
 * since. Only a copy-up gives an inode with a base the sequence number of its entry. */
static bool is_in_place(const struct carry *carry, const struct visit *visit,
			const struct inode *inode)
{
	return visit->item->seq <= carry->order->included || visit->item->seq <= inode->base.seq ||
	       (visit->entry.covers && visit->item->seq == inode->content &&
		cid_defined(&inode->base.cid));
}

/* Returns whether the target has the file as it is, as after a backup of this peer was restored. */
static bool is_stored(const struct carry *carry, const struct inode *inode, const struct step *step)
{
	const struct built *built =
	    byte_map_get(&carry->built, &inode->number, sizeof(inode->number));

	return built && built->content == inode->content && !inode->draft.since_ns &&
	       inode->changed <= carry->job->snapshot.seq &&
	       link_equal(&step->theirs.link, built->link.cid, built->link.cid_len);
}

/* As in a merge, a change of only the mode or the time yields to the target. */
static void plan_file(const struct carry *carry, const struct visit *visit,
		      const struct inode *inode, bool has_seen, struct step *step)
{
	const struct node *node =
	    carry->has_lock ? node_find(&carry->job->overlay->nodes, inode->number) : NULL;
	const bool is_written =
	    inode->draft.since_ns || (node && node->writers > 0) ||
	    !is_in_place(carry, visit, inode) ||
	    (inode->changed > carry->order->included && inode_has_new_bytes(carry->map, inode));

	if (is_stored(carry, inode, step))
		return;
	step->is_conflict = is_written && !has_seen;
	if (cid_defined(&inode->base.cid) && links_to(&step->theirs, &inode->built))
		step->action = ACTION_REBASE;
	else if (!is_written && (!links_to(&step->theirs, &inode->base) ||
				 inode->changed <= carry->order->included))
		step->action = ACTION_DROP;
}

static int plan_folder(struct carry *carry, const struct visit *visit, const struct inode *inode,
		       struct step *step)
{
	const bool has_seen = is_seen(carry, &step->theirs);
	const bool is_unit = is_repository(name_of(inode->name));
	const bool has_stayed = is_in_place(carry, visit, inode);
	int r = 0;

	if (links_to(&step->theirs, &inode->base) || (!has_stayed && has_seen))
		return 0;
	if ((has_stayed || !cid_defined(&inode->base.cid)) && (has_seen || !is_unit))
		r = is_readable_folder(carry, &step->theirs.link);
	if (r != 0) {
		step->action = ACTION_REBASE;
		return r < 0 ? r : 0;
	}
	step->is_conflict = is_present(&step->theirs);
	step->theirs = (struct stamped_entry){ .inherits = false };
	if (!has_stayed)
		return 0;
	/* If other peers have removed the folder, only the changes stay. */
	if (is_unit || !carry->order->covers_base)
		r = is_readable_folder(
		    carry, &(struct link){ inode->base.cid.bytes, inode->base.cid.len });
	if (r == 0)
		step->action = ACTION_REBASE;
	return r < 0 ? r : 0;
}

/* A removed folder stays whole if the target has something new in it. The user may have moved it,
 * and its blocks at the new place may be gone. */
static int plan_entry(struct carry *carry, struct stamped_folder *folder, const struct cid *cid,
		      size_t i)
{
	const struct visit *visit = visit_at(carry, i);
	struct entry_name name = name_of(visit->item->name);
	struct step *step = &carry->steps[i];
	struct inode inode;
	bool has_seen;
	int r = cid_defined(cid) ? build_true_name(&carry->job->build, cid, &name.p, &name.n) : 0;

	if (r == 0)
		r = stamped_find(folder, name, &step->theirs);
	if (r == 0)
		r = is_unit_seen(carry, folder, visit->item->name);
	if (r < 0)
		return r;
	has_seen = r == 1 && is_seen(carry, &step->theirs);
	step->is_compared = true;
	if (!inode_find(carry->map, ITEM_INODE, visit->entry.child, &inode))
		step->action = has_seen ? ACTION_KEEP : ACTION_DROP;
	else if (is_open_folder(&inode))
		return plan_folder(carry, visit, &inode, step);
	else
		plan_file(carry, visit, &inode, has_seen, step);
	return 0;
}

static int plan_children(struct carry *carry, size_t parent)
{
	const struct visit *visit = visit_at(carry, parent);
	struct stamped_folder folder;
	struct cid cid;
	int r;

	build_begin_pass(&carry->job->build); /* The changes limit the work. */
	r = stamped_open(&carry->job->build, &carry->steps[parent].theirs, &folder);
	link_cid(&carry->steps[parent].theirs.link, &cid);
	for (size_t i = visit->first; r == 0 && i < visit->first + visit->n; i++)
		if (!visit_at(carry, i)->entry.partial)
			r = plan_entry(carry, &folder, &cid, i);
	stamped_close(&folder);
	return r;
}

/* Drops the folders that the target lacks, and in which nothing stays. */
static void plan_empty_folders(struct carry *carry)
{
	for (size_t i = count_visits(carry); i-- > 1;) {
		const struct visit *visit = visit_at(carry, i);
		struct step *step = &carry->steps[i];
		bool is_empty = step->action == ACTION_REBASE && !is_present(&step->theirs);

		for (size_t k = visit->first; is_empty && k < visit->first + visit->n; k++)
			is_empty = !visit_at(carry, k)->entry.child ||
				   carry->steps[k].action == ACTION_DROP;
		if (is_empty)
			*step = (struct step){ .action = ACTION_DROP, .is_compared = true };
	}
}

/* Returns whether the top-level inode @root is a folder, or may become one. A file may if it was
 * only moved, and is not open. */
static bool can_be_folder(const struct carry *carry, const struct inode *root)
{
	const struct node *node =
	    carry->has_lock ? node_find(&carry->job->overlay->nodes, root->number) : NULL;

	return S_ISDIR(root->attr.mode) ||
	       (!root->changed && !root->draft.since_ns && !(node && node->opens > 0));
}

/* Returns 1 if the target can be the base of the top-level name, 0 if not, or -errno. */
static int plan_root(struct carry *carry)
{
	const struct version_vector *target = carry->order->target;
	const struct item *top =
	    entry_find(carry->job->snapshot.map, OVERLAY_ROOT, carry->job->change->name);
	struct step *step = carry->steps;
	struct inode root;
	int r;

	if (count_visits(carry) == 0 || !top || top->seq != visit_at(carry, 0)->item->seq ||
	    !inode_find(carry->map, ITEM_INODE, entry_of(top).child, &root))
		return -EAGAIN; /* A user has removed or replaced the name meanwhile. */
	*step = (struct step){ .action = ACTION_REBASE,
			       .theirs.stamps = target->root,
			       .is_compared = true };
	r = build_link(&carry->job->build, &target->cid, 0, &step->theirs.link);
	if (r < 0 || !is_present(&step->theirs))
		return r < 0 ? r : can_be_folder(carry, &root);
	if (!is_open_folder(&root) && carry->order->links_base && can_be_folder(carry, &root)) {
		r = is_readable_folder(carry, &step->theirs.link);
		step->is_opened = r == 1;
		if (r != 0)
			return r;
	}
	if (!is_open_folder(&root))
		return !root.draft.since_ns &&
		       (!root.changed || links_to(&step->theirs, &root.built));
	if (count_visits(carry) > 1 && is_repository(name_of(root.name)) &&
	    !is_seen(carry, &step->theirs))
		return 0;
	return is_readable_folder(carry, &step->theirs.link);
}

/* Makes the plan for @carry->map. Returns as carry_changes. */
static int plan(struct carry *carry)
{
	const struct version_io reader = { .arg = carry,
					   .error = carry->io->error,
					   .get_block = get_block };
	int r;

	if (list_visits(carry) < 0)
		return -ENOMEM;
	carry->job->build.io = &reader;
	r = plan_root(carry);
	for (size_t i = 0; r == 1 && i < count_visits(carry); i++) {
		if (carry->steps[i].action != ACTION_REBASE || visit_at(carry, i)->n == 0)
			continue;
		r = plan_children(carry, i);
		r = r < 0 ? r : 1;
	}
	carry->job->build.io = carry->io;
	plan_empty_folders(carry);
	return block_is_gone(r) ? 0 : r;
}

/* ---- the batch ---- */

static void set_base(struct carry *carry, const struct step *step, struct inode *inode)
{
	struct overlay *overlay = carry->job->overlay;
	const struct summary *theirs;

	if (!is_present(&step->theirs)) {
		empty_base(overlay, inode);
		return;
	}
	if (step->is_opened) {
		empty_base(overlay, inode);
		inode->changed = 0;
	}
	link_cid(&step->theirs.link, &inode->base.cid);
	inode->base.blocks = step->theirs.link.blocks;
	if (!is_open_folder(inode)) {
		if (links_to(&step->theirs, &inode->built))
			inode->base.size = inode->built.size;
		else
			inode->attr.provisional = true;
		inode->built = (struct base){ .seq = 0 };
		return;
	}
	inode_set_ctime(overlay, inode);
	if (inode->changed > carry->order->included)
		return;
	theirs = &build_find(&carry->job->build, &step->theirs.link)->summary;
	inode->changed = 0;
	inode->attr.mode = overlay_mode(S_IFDIR | folder_mode(theirs->mode));
	if (theirs->has_time && (!inode->touched || theirs->mtime_ns >= inode->attr.mtime_ns)) {
		inode->attr.mtime_ns = theirs->mtime_ns;
		inode->attr.untimed = false;
		inode->touched = 0;
	}
}

/* Versions must not bring back the file that a draft replaces, if others have replaced or removed
 * it. A draft with a new name gets another NAME.partial-ID. */
static void adapt_draft(struct carry *carry, const struct visit *visit, const struct step *step,
			struct inode *inode)
{
	struct overlay *overlay = carry->job->overlay;
	struct inode previous;

	if ((step->is_conflict || !is_present(&step->theirs)) &&
	    inode_find(carry->map, ITEM_DRAFT, inode->number, &previous) && !previous.changed &&
	    is_in_place(carry, visit, &previous))
		redo_put_empty(&overlay->log, inode_key(ITEM_DRAFT, inode->number));
	if (step->is_conflict && inode->draft.partial) {
		draft_remove_partial(overlay, inode);
		overlay->drafts_due_ns = overlay->now_ns;
	}
}

/* A file that is open stays until its last close. */
static void drop_inode(struct overlay *overlay, struct inode *inode)
{
	const struct node *node = node_find(&overlay->nodes, inode->number);

	inode->parent = 0;
	if (node && node->opens > 0 && !S_ISDIR(inode->attr.mode))
		redo_put_inode(&overlay->log, ITEM_INODE, inode);
	else
		inode_delete(overlay, inode);
}

static int add_step(struct carry *carry, const struct visit *visit, const struct step *step)
{
	struct overlay *overlay = carry->job->overlay;
	struct inode inode;
	int r = 0;

	if (step->action == ACTION_DROP || step->is_conflict)
		redo_delete(&overlay->log, item_key(visit->item));
	if (!step->is_compared || !inode_find(carry->map, ITEM_INODE, visit->entry.child, &inode))
		return 0;
	if (step->action == ACTION_DROP) {
		drop_inode(overlay, &inode);
		return 0;
	}
	if (inode.parent == OVERLAY_ROOT && carry->order->links_base &&
	    (is_open_folder(&inode) || step->is_opened || !is_present(&step->theirs))) {
		struct inode hole;

		link_to_base(overlay, &inode, inode.number, &hole);
		r = add_copy(carry->job, &hole, carry->order->target);
		redo_put_inode(&overlay->log, ITEM_INODE, &hole);
	}
	if (inode.draft.since_ns)
		adapt_draft(carry, visit, step, &inode);
	if (step->action == ACTION_REBASE)
		set_base(carry, step, &inode);
	if (step->is_conflict)
		r = add_copy(carry->job, &inode, carry->order->target);
	if (step->action == ACTION_REBASE || step->is_conflict)
		redo_put_inode(&overlay->log, ITEM_INODE, &inode);
	return r;
}

/* The node of a file has its own CID. A top-level file that was only renamed gets a new one. */
static void update_top_file(struct overlay *overlay, uint64_t number)
{
	struct node *node = node_find(&overlay->nodes, number);
	struct inode root;

	if (!node || !inode_find(overlay->log.map, ITEM_INODE, number, &root) ||
	    !root.attr.provisional)
		return;
	node_set_cid(node, &root.base.cid);
	node->attr.provisional = node->has_wrong_pages = true;
}

static int apply(struct carry *carry)
{
	struct job *job = carry->job;
	struct inode old;
	int r = 0;

	if (job_disown_previous(job) < 0)
		return -EAGAIN;
	redo_begin(&job->overlay->log);
	for (size_t i = count_visits(carry); r == 0 && i-- > 0;)
		r = add_step(carry, visit_at(carry, i), &carry->steps[i]);
	if (r == 0)
		r = carry->order->commit(job, carry->order);
	if (r < 0)
		return r;
	for (size_t i = 0; i < count_visits(carry); i++)
		if ((carry->steps[i].is_conflict || carry->steps[i].action == ACTION_DROP) &&
		    inode_find(carry->map, ITEM_INODE, visit_at(carry, i)->entry.child, &old))
			update_node(job, &old);
	update_top_file(job->overlay, visit_at(carry, 0)->entry.child);
	return 1;
}

int carry_changes(struct job *job, const struct carry_order *order)
{
	struct carry carry = {
		.job = job, .order = order, .io = job->build.io, .map = job->snapshot.map
	};
	struct built *results = job_root(job);
	struct map *present;
	int r = cid_set_add(&carry.gone, &job->missing);

	carry.io->unlock(carry.io->arg);
	for (size_t i = 0; r == 0 && i < job->build.results.len / sizeof(*results); i++)
		if (results[i].link.cid)
			r = byte_map_put(&carry.built, &results[i].number,
					 sizeof(results[i].number), &results[i]);
	if (r == 0)
		r = plan(&carry);
	carry.io->lock(carry.io->arg);
	carry.has_lock = true;
	carry.map = present = map_snapshot(job->overlay->log.map);
	if (r == 1)
		r = plan(&carry);
	if (r == 1)
		r = apply(&carry);
	map_release(present);
	free(carry.steps);
	buf_deinit(&carry.visits);
	byte_map_deinit(&carry.built);
	cid_set_deinit(&carry.gone);
	return r;
}

/* ---- a shard that is gone ---- */

static bool is_in_missing_shard(const struct build *build, const char *name)
{
	const uint64_t hash = unixfs_hash(name, strlen(name));

	for (unsigned level = 0; level < build->missing_level; level++)
		if (unixfs_shard_index(hash, level) !=
		    unixfs_shard_index(build->missing_hash, level))
			return false;
	return true;
}

/* Adds to @stems the units that have a change in the missing shard. Returns 1, 0 if one of them is
 * a conflict copy, or -errno. So no entry is renamed again and again if many shards are gone. */
static int find_blocked_units(struct carry *carry, struct byte_map *stems)
{
	const struct build *build = &carry->job->build;

	map_each (item, carry->map, ITEM_ENTRY, build->current.number) {
		const struct item *own = item; /* It differs for NAME.partial-ID. */
		struct conflict_tag tag;
		struct inode inode;

		if (!is_in_missing_shard(build, item->name))
			continue;
		if (inode_find(carry->map, ITEM_INODE, entry_of(item).child, &inode)) {
			own = entry_find(carry->map, build->current.number, inode.name);
			if (!own || conflict_tag_find(own->name, &tag))
				return 0;
		}
		if (byte_map_put(stems, own->name, unit_stem_length(own->name), carry) < 0)
			return -ENOMEM;
	}
	return 1;
}

/* Returns as carry_out_of_shard. */
static int plan_around_shard(struct carry *carry)
{
	struct byte_map stems = { 0 };
	bool has_steps = false;
	const int r = find_blocked_units(carry, &stems);

	for (size_t i = 0; r == 1 && i < count_visits(carry); i++) {
		const struct visit *visit = visit_at(carry, i);
		const char *name = visit->item->name;

		if (visit->entry.partial || !byte_map_get(&stems, name, unit_stem_length(name)) ||
		    visit->item != entry_find(carry->map, carry->job->build.current.number, name))
			continue;
		carry->steps[i] = visit->entry.child
				      ? (struct step){ .is_conflict = true, .is_compared = true }
				      : (struct step){ .action = ACTION_DROP };
		has_steps = true;
	}
	byte_map_deinit(&stems);
	return r == 1 && !has_steps ? -EAGAIN : r;
}

int carry_out_of_shard(struct job *job)
{
	const struct carry_order order = { .target = &job->before, .commit = commit_copies };
	struct map *present = map_snapshot(job->overlay->log.map);
	struct carry carry = { .job = job, .order = &order, .map = present, .has_lock = true };
	int r = list_visits(&carry);

	if (r == 0)
		r = plan_around_shard(&carry);
	if (r == 1)
		r = apply(&carry);
	map_release(present);
	free(carry.steps);
	buf_deinit(&carry.visits);
	return r;
}
