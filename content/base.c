#include "content/base.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/blocks.h"
#include "content/bulk.h"
#include "content/earlier.h"
#include "content/guess.h"
#include "content/heads.h"
#include "content/internal.h"
#include "content/names.h"
#include "content/open_moves.h"
#include "content/past_tree.h"
#include "content/publish.h"
#include "content/readdir.h"
#include "content/startup.h"
#include "content/task.h"
#include "store/pinset.h"
#include "types/name.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

/* A large pending version wakes the publishers once per this many changes. */
#define BIG_CHANGE_WAKES 64

/* ---- reading ---- */

/* Moves @place to the pin that @name shows in @folder, which is NAME~versions or ~versions/TIME, or
 * in the root if @folder is NULL. */
static int find_pin(struct content_task *task, struct place *place, const struct node *folder,
		    const char *name)
{
	struct named_pin pin;
	const int r = folder && folder->role == NODE_PAST_STATE
			  ? past_tree_find(task->content, folder->name, name, &pin)
			  : name_find(task->content, folder ? folder->name : NULL, name, &pin);

	if (r < 0)
		return r;
	task->this_run.incomplete_version = pin.incomplete;
	place->kind = PLACE_BASE;
	place->role = NODE_PLAIN;
	place->untimed_ns = pin.time_ns;
	place->blocks = 0;
	cid_copy(&place->cid, &pin.cid);
	return 0;
}

/* Moves @place to an entry of the folder CONTENT_BY_CID, where each @name is the text of a CID. */
static int find_by_cid(struct place *place, const char *name)
{
	if (cid_parse(name, strlen(name), &place->cid, NULL) < 0)
		return -ENOENT;
	place->kind = PLACE_BASE;
	place->role = NODE_PLAIN;
	place->untimed_ns = clock_now_ns();
	place->blocks = 0;
	return 0;
}

/* Returns whether @file is "~stored", or "NAME~stored" for a NAME that has a pin or changes. */
static bool is_stored_file(struct content *content, const char *file)
{
	char name[NAME_MAX + 1];
	struct named_pin pin;

	return name_of_stored(file, name) && (!*name || change_find(&content->overlay, name) ||
					      name_find(content, NULL, name, &pin) == 0);
}

/* Moves @place to a top-level name. A pin hides a virtual entry with its name. */
static int find_in_root(struct content_task *task, struct place *place, const char *name)
{
	const bool is_by_cid = strcmp(name, CONTENT_BY_CID) == 0;
	const int r = is_by_cid ? -ENOENT : find_pin(task, place, NULL, name);

	if (r != -ENOENT)
		return r;
	if (is_by_cid)
		place->role = NODE_BY_CID;
	else if (strcmp(name, NAME_VERSIONS) == 0)
		place->role = NODE_PAST;
	else if (earlier_is_folder(task->content, name))
		place->role = NODE_VERSIONS;
	else if (is_stored_file(task->content, name))
		place->role = NODE_STORED;
	else
		return -ENOENT;
	place->kind = PLACE_VIRTUAL;
	return 0;
}

static int find_in_virtual(struct content_task *task, struct place *place,
			   const struct node *folder, const char *name)
{
	switch (place->role) {
	case NODE_BY_CID:
		return find_by_cid(place, name);
	case NODE_VERSIONS:
	case NODE_PAST_STATE:
		return find_pin(task, place, folder, name);
	case NODE_PAST:
		place->role = past_tree_role(name);
		return place->role == NODE_PLAIN ? -ENOENT : 0;
	default:
		return -ENOTDIR;
	}
}

/* A dump has the names of all pins, so only the owner may read it. */
static mode_t mode_of_virtual(enum node_role role)
{
	if (role == NODE_PAST_DUMP)
		return S_IFREG | 0400;
	return role == NODE_STORED ? S_IFREG | 0444 : S_IFDIR | 0755;
}

static int find(void *arg, struct place *place, struct node *folder, const char *name)
{
	struct content_task *task = ((struct content *)arg)->running;
	struct cid cid;
	int r;

	if (place->kind == PLACE_ROOT)
		return find_in_root(task, place, name);
	if (place->kind == PLACE_VIRTUAL)
		return find_in_virtual(task, place, folder, name);
	if (place->kind == PLACE_BASE && folder)
		bulk_request(task, folder);
	r = readdir_find(task, &place->cid, folder, name, &cid, &place->blocks);
	if (r == 0) {
		place->kind = PLACE_BASE;
		cid_copy(&place->cid, &cid);
	}
	return r;
}

static int attr(void *arg, const struct place *place, uint64_t parent, bool strict,
		struct attr *ret)
{
	struct content_task *task = ((struct content *)arg)->running;
	const struct node *folder = node_find(&task->content->overlay.nodes, parent);
	struct unixfs block;
	int r;

	if (place->kind == PLACE_VIRTUAL) {
		*ret = (struct attr){ .mode = mode_of_virtual(place->role),
				      .mtime_ns = clock_now_ns() };
		return 0;
	}
	if (!strict && (parent == CONTENT_ROOT || (folder && folder->role != NODE_PLAIN)))
		return guess_pin_attr(task, place, BLOCK_ANYWHERE, ret);
	if (!strict)
		return guess_entry_attr(task, place, ret);
	r = block_get(task, &place->cid, BLOCK_ANYWHERE, &block);
	if (r == 0)
		overlay_attr_of_block(&block, place->untimed_ns, ret);
	return r;
}

static int compare_bytes(void *arg, const struct cid *old, const struct cid *new, bool *ret)
{
	return open_moves_compare(((struct content *)arg)->running, old, new, ret);
}

static int check_empty(void *arg, const struct place *place)
{
	struct content_task *task = ((struct content *)arg)->running;
	int r;

	if (task->progress.removes_stored || guess_skipped_folder(task))
		return 0;
	if (!task->progress.listing)
		task->progress.listing = calloc(1, sizeof(*task->progress.listing));
	r = task->progress.listing ? readdir_list(task, task->progress.listing, place, NULL)
				   : -ENOMEM;
	if (r != 0)
		return r;
	return task->progress.listing->entries.len > 0 ? -ENOTEMPTY : 0;
}

/* ---- changes ---- */

static int vector(void *arg, const char *name, const struct cid *cid, struct version_vector *ret)
{
	return heads_read_vector(arg, name, cid, ret);
}

static int may_change(void *arg, const char *name, bool exists)
{
	struct content *content = arg;
	struct content_task *task = content->running;
	int r;

	if (!task) /* Only the conversion of local copies (convert.h) has no task. */
		return 0;
	r = startup_open_log(content, &task->error);
	if (r < 0 || exists)
		return r;
	if (strcmp(name, NAME_VERSIONS) == 0)
		return err_set(&task->error, -EROFS,
			       "the past does not change: use cp -a to bring back a file or a "
			       "subfolder, mv for a whole folder, and copy TIME.json to "
			       "state/import to set all folders back on all machines");
	if (earlier_is_folder(content, name))
		return earlier_refuse(task);
	r = name_check(name);
	return r == 0
		   ? 0
		   : err_set(&task->error, r,
			     "this is the name of a pin: UTF-8, and at most %d bytes. Inside of a "
			     "folder, any name is possible",
			     NAME_FOLDER_MAX);
}

static int may_remove(void *arg, struct change *change, bool whole, struct cid *base)
{
	struct content *content = arg;
	struct named_pin shown, present;
	int r;

	if (!whole) /* `rm -r` must not empty a folder that it cannot remove. */
		return content->cluster.check_removal(content->cluster.arg, base,
						      &content->running->error);
	/* Remove the present version even if the name has fallen back to its last complete one. */
	if (name_find(content, NULL, change->name, &shown) == 0 && cid_equal(&shown.cid, base) &&
	    name_present(content, change->name, &present) == 0 &&
	    name_use(content, change->name, base) != NAME_SHOWS)
		cid_copy(base, &present.cid);
	r = content->cluster.count_removal(content->cluster.arg, base, &content->running->error);
	change->counted = r == 1;
	return r < 0 ? r : 0;
}

/* Prepares @who for a change by the user @next: adds the previous user to who->other_uids, and
 * removes @next from that list. */
static void keep_other_uids(struct change_caller *who, uid_t next)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < who->n_other_uids; i++)
		if (who->other_uids[i] != next)
			who->other_uids[kept++] = who->other_uids[i];
	if (kept < CHANGE_OTHER_UIDS_MAX)
		who->other_uids[kept++] = who->uid;
	who->n_other_uids = kept;
}

/* Wakes the publishers if a version may be due sooner than they expect, and attributes the next
 * version of @change to the caller of the running task. */
static void changed(void *arg, struct change *change, bool is_first)
{
	struct content *content = arg;
	const struct overlay_limits *limits = &content->overlay.limits;
	struct change_caller *who = &change->caller;
	struct content_task *task = content->running;

	if (change_is_safe(change) ||
	    content->publish_at_ms > content->overlay.now_ms + limits->quiet_ms ||
	    (change->count % BIG_CHANGE_WAKES == 0 && (change->bytes >= limits->version_bytes ||
						       change->count >= limits->version_changes))) {
		content->publish_at_ms = content->overlay.now_ms;
		publish_wake(content);
	}
	if (!task || task == &content->log.exposure)
		return;
	if (is_first)
		who->n_other_uids = 0;
	else if (who->uid != task->caller.uid)
		keep_other_uids(who, task->caller.uid);
	if (who->uid != task->caller.uid || who->pid != task->caller.thread ||
	    (is_first && !task->closes))
		task_identify_caller(task, who);
}

/* A peer to which the pin is not allocated reads every version from the holders. */
static bool has_arrived(void *arg, const struct cid *cid)
{
	struct content *content = arg;
	const enum status status = name_status_here(content, cid);

	if (status == STATUS_REMOTE)
		return content->cluster.is_known_safe(content->cluster.arg, cid);
	return name_is_usable_here(content, cid);
}

static void measure(void *arg, const struct cid *cid, struct spending *ret)
{
	const struct content *content = arg;
	struct version_info info;
	struct store_txn *txn;
	struct pin pin;

	if (store_read(content->store, &txn) < 0)
		return;
	pin_init(&pin);
	if (pinset_read(txn, cid, &pin, NULL) == 0) {
		version_info_read(&pin, &info);
		ret->previous_size = info.size;
		ret->space = content->cluster.holder_space(content->cluster.arg, &pin);
	}
	pin_deinit(&pin);
	store_read_end(txn);
}

const struct overlay_base base_ops = { .find = find,
				       .attr = attr,
				       .compare_bytes = compare_bytes,
				       .check_empty = check_empty,
				       .vector = vector,
				       .may_change = may_change,
				       .may_remove = may_remove,
				       .changed = changed,
				       .has_arrived = has_arrived,
				       .measure = measure };
