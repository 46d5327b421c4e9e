/* What lies below the overlay: the pinset, and the blocks of Kubo. The functions run within a task,
 * and their argument is the struct content. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/internal.h"
#include "types/name.h"
#include "util/clock.h"

#define BIG_CHANGE_WAKES 64 /* publishers look at a large change after so many calls */

/* ---- reading ---- */

/* @versions: the folder that the pin is in, or NULL for the root. */
static int find_pin(struct content_task *t, struct place *place, const char *versions,
		    const char *name)
{
	struct named_pin pin;
	const int r = name_find(t->content, versions, name, &pin);

	if (r < 0)
		return r;
	t->this_run.incomplete_version = pin.incomplete;
	place->kind = PLACE_BASE;
	place->role = NODE_PLAIN;
	place->untimed_ns = pin.time_ns;
	place->blocks = 0;
	cid_copy(&place->cid, &pin.cid);
	return 0;
}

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

static bool is_stored_file(struct content *c, const char *file)
{
	char name[NAME_MAX + 1];
	struct named_pin pin;

	return name_of_stored(file, name) &&
	       (!*name || change_find(&c->overlay, name) || name_find(c, NULL, name, &pin) == 0);
}

static int find_in_root(struct content_task *t, struct place *place, const char *name)
{
	const bool is_by_cid = strcmp(name, CONTENT_BY_CID) == 0;
	const int r = is_by_cid ? -ENOENT : find_pin(t, place, NULL, name);

	if (r != -ENOENT)
		return r;
	if (is_by_cid)
		place->role = NODE_BY_CID;
	else if (earlier_is_folder(t->content, name))
		place->role = NODE_VERSIONS;
	else if (is_stored_file(t->content, name))
		place->role = NODE_STORED;
	else
		return -ENOENT;
	place->kind = PLACE_VIRTUAL;
	return 0;
}

static int find(void *arg, struct place *place, struct node *folder, const char *name)
{
	struct content_task *t = ((struct content *)arg)->running;
	struct cid cid;
	int r;

	if (place->kind == PLACE_ROOT)
		return find_in_root(t, place, name);
	if (place->kind == PLACE_VIRTUAL && place->role == NODE_BY_CID)
		return find_by_cid(place, name);
	if (place->kind == PLACE_VIRTUAL)
		return place->role == NODE_VERSIONS ? find_pin(t, place, folder->name, name)
						    : -ENOTDIR;
	if (place->kind == PLACE_BASE && folder)
		bulk_ask(t, folder);
	r = folder_find(t, &place->cid, folder, name, &cid, &place->blocks);
	if (r == 0) {
		place->kind = PLACE_BASE;
		cid_copy(&place->cid, &cid);
	}
	return r;
}

static int attr(void *arg, const struct place *place, uint64_t parent, bool strict,
		struct attr *ret)
{
	struct content_task *t = ((struct content *)arg)->running;
	const struct node *folder = node_find(&t->content->overlay.nodes, parent);
	struct unixfs block;
	int r;

	if (place->kind == PLACE_VIRTUAL) {
		*ret = (struct attr){ .mode = place->role == NODE_STORED ? S_IFREG | 0444
									 : S_IFDIR | 0755,
				      .mtime_ns = clock_now_ns() };
		return 0;
	}
	if (!strict && (parent == CONTENT_ROOT || (folder && folder->role != NODE_PLAIN)))
		return guess_pin_attr(t, place, BLOCK_ANYWHERE, ret);
	if (!strict)
		return guess_entry_attr(t, place, ret);
	r = block_get(t, &place->cid, BLOCK_ANYWHERE, &block);
	if (r == 0)
		overlay_attr_of_block(&block, place->untimed_ns, ret);
	return r;
}

static int check_empty(void *arg, const struct place *place)
{
	struct content_task *t = ((struct content *)arg)->running;
	int r;

	if (t->progress.removes_stored || guess_skipped_folder(t))
		return 0;
	if (!t->progress.listing)
		t->progress.listing = calloc(1, sizeof(*t->progress.listing));
	r = t->progress.listing ? listing_load(t, t->progress.listing, place, NULL) : -ENOMEM;
	if (r != 0)
		return r;
	return t->progress.listing->entries.len > 0 ? -ENOTEMPTY : 0;
}

/* ---- changes ---- */

static int lineage(void *arg, const char *name, const struct cid *cid, struct lineage *ret)
{
	return heads_read_lineage(arg, name, cid, ret);
}

static int may_change(void *arg, const char *name, bool exists)
{
	struct content *c = arg;
	struct content_task *t = c->running;
	int r;

	if (!t) /* a local copy is being converted */
		return 0;
	r = durable_open(c, &t->error);
	if (r < 0 || exists)
		return r;
	if (earlier_is_folder(c, name))
		return earlier_refuse(t);
	r = name_check(name);
	return r == 0
		   ? 0
		   : err_set(&t->error, r,
			     "this is the name of a pin: UTF-8, and at most %d bytes. Inside of a "
			     "folder, any name is possible",
			     NAME_FOLDER_MAX);
}

static int may_remove(void *arg, struct change *change, bool whole, struct cid *base)
{
	struct content *c = arg;
	struct named_pin shown, present;
	int r;

	if (!whole) /* rm -r must not empty a folder that it cannot remove */
		return c->cluster.check_removal(c->cluster.arg, base, &c->running->error);
	/* If the name shows its last complete version, the present one is removed all the same. */
	if (name_find(c, NULL, change->name, &shown) == 0 && cid_equal(&shown.cid, base) &&
	    name_present(c, change->name, &present) == 0 &&
	    name_use(c, change->name, base) != NAME_SHOWS)
		cid_copy(base, &present.cid);
	r = c->cluster.count_removal(c->cluster.arg, base, &c->running->error);
	change->counted = r == 1;
	return r < 0 ? r : 0;
}

/* Adds the last user to the others, of whom @next is none. */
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

/* The next version is a change by the user of the running task. */
static void changed(void *arg, struct change *change, bool is_first)
{
	struct content *c = arg;
	const struct overlay_limits *limits = &c->overlay.limits;
	struct change_caller *who = &change->caller;
	struct content_task *t = c->running;

	if (change_is_safe(change) || c->publish_at_ms > c->overlay.now_ms + limits->quiet_ms ||
	    (change->count % BIG_CHANGE_WAKES == 0 && (change->bytes >= limits->version_bytes ||
						       change->count >= limits->version_changes))) {
		c->publish_at_ms = c->overlay.now_ms;
		publish_wake(c);
	}
	if (!t || t == &c->log.exposure)
		return;
	if (is_first)
		who->n_other_uids = 0;
	else if (who->uid != t->caller.uid)
		keep_other_uids(who, t->caller.uid);
	if (who->uid != t->caller.uid || who->pid != t->caller.thread || (is_first && !t->closes))
		task_caller(t, who);
}

const struct overlay_base base_ops = { .find = find,
				       .attr = attr,
				       .check_empty = check_empty,
				       .lineage = lineage,
				       .may_change = may_change,
				       .may_remove = may_remove,
				       .changed = changed };
