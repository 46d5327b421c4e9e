#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/internal.h"
#include "types/hash.h"
#include "util/clock.h"

/* ---- the table ---- */

static uint64_t hash_name(const char *name)
{
	return hash_short(name, strlen(name));
}

struct change *change_find(const struct overlay *overlay, const char *name)
{
	if (overlay->changes.by_name.n == 0) /* lookups in an empty overlay need no hash */
		return NULL;
	hash_table_each_match (struct change, change, &overlay->changes.by_name, hash_name(name),
			       by_name)
		if (strcmp(change->name, name) == 0)
			return change;
	return NULL;
}

struct change *change_add(struct overlay *overlay, const char *name)
{
	struct change *change = calloc(1, sizeof(*change) + strlen(name) + 1);

	if (!change)
		return NULL;
	strcpy(change->name, name);
	hash_table_add(&overlay->changes.by_name, &change->by_name, hash_name(name));
	list_add_tail(&overlay->changes.all, &change->link);
	return change;
}

static void leave_partner(struct change *change)
{
	if (change->partner)
		change->partner->partner = NULL;
	change->partner = NULL;
}

void change_end_replay(struct change *change)
{
	if (change->replayed.map)
		redo_release_snapshot(&change->replayed);
	change->replayed_s = 0;
}

static void change_free(struct overlay *overlay, struct change *change)
{
	hash_table_remove(&overlay->changes.by_name, &change->by_name);
	list_del(&change->link);
	change_end_replay(change);
	leave_partner(change);
	buf_deinit(&change->holds);
	buf_deinit(&change->built);
	activity_deinit(&change->activity);
	free(change->error);
	free(change);
}

void changes_sweep(struct overlay *overlay)
{
	list_each_entry_safe (struct change, change, &overlay->changes.all, link)
		if (change_is_idle(change) &&
		    !map_get(overlay->log.map, &(struct key){ ITEM_NAME, 0, 0, change->name }) &&
		    !change_is_written(overlay, change))
			change_free(overlay, change);
}

void changes_deinit(struct overlay *overlay)
{
	list_each_entry_safe (struct change, change, &overlay->changes.all, link)
		change_free(overlay, change);
	hash_table_deinit(&overlay->changes.by_name);
}

struct change *change_of(const struct overlay *overlay, const struct inode *inode)
{
	struct inode ancestor;

	while (inode->parent != OVERLAY_ROOT) {
		if (!inode_find(overlay->log.map, ITEM_INODE, inode->parent, &ancestor))
			return NULL;
		inode = &ancestor;
	}
	return change_find(overlay, inode->name);
}

/* ---- questions ---- */

bool change_is_idle(const struct change *change)
{
	return change_is_safe(change) && !change->busy;
}

bool change_is_written(const struct overlay *overlay, const struct change *change)
{
	list_each_entry (const struct overlay_file, file, &overlay->files, link) {
		const struct node *top =
		    overlay_file_writes(file) ? node_top(&overlay->nodes, file->node) : NULL;

		if (top && strcmp(top->name, change->name) == 0)
			return true;
	}
	return false;
}

bool change_has_removed(const struct overlay *overlay, const char *name, const struct cid *cid)
{
	const struct item *item = entry_find(overlay->log.map, OVERLAY_ROOT, name);
	struct name_state state;

	return item && entry_of(item).child == 0 &&
	       name_state_find(overlay->log.map, name, &state) && cid_equal(&state.base, cid);
}

bool name_state_is_unstored(const struct name_state *state)
{
	return state->changed > state->stored || state->has_drafts;
}

int64_t changes_safe_until(const struct overlay *overlay)
{
	int64_t until = INT64_MAX;

	list_each_entry (const struct change, change, &overlay->changes.all, link)
		if (!change_is_safe(change) && change->safe_s < until)
			until = change->safe_s;
	return until;
}

/* ---- the state in the log ---- */

void change_read_state(const struct overlay *overlay, const struct change *change,
		       struct name_state *ret)
{
	if (!name_state_find(overlay->log.map, change->name, ret))
		*ret = (struct name_state){ .changed = 0 };
}

int change_end_batch(struct overlay *overlay, struct change *change, struct name_state *state)
{
	int r;

	state->uid = change->caller.uid;
	redo_put_name(&overlay->log, change->name, state);
	r = overlay_commit(overlay, NULL, 0);
	if (r < 0)
		return r;
	change->logged_uid = state->uid;
	change->safe_s = state->safe_s;
	change->borrows = state->borrows;
	change->moved_root = state->moved_root;
	return 0;
}

int change_commit(struct overlay *overlay, struct change *change, struct name_state *state)
{
	redo_begin(&overlay->log);
	return change_end_batch(overlay, change, state);
}

int change_take_snapshot(struct overlay *overlay, struct change *change, struct redo_snapshot *ret)
{
	struct name_state state;
	int r;

	change_read_state(overlay, change, &state);
	state.frozen_s = overlay->now_ns / NS_PER_S;
	/* This batch also gives each snapshot a sequence number of its own. */
	r = change_commit(overlay, change, &state);
	if (r < 0)
		return r;
	redo_take_snapshot(&overlay->log, ret);
	change->frozen = ret->seq;
	change->bytes = change->count = 0;
	return 0;
}

/* Runs before each change, so that a new change never gets the time of replayed ones. */
static void set_replayed_apart(struct overlay *overlay, struct change *change)
{
	if (change->replayed_s && !change->replayed.map &&
	    (!change_is_dirty(change) ||
	     change_take_snapshot(overlay, change, &change->replayed) < 0))
		change_end_replay(change);
}

/* Marks a name dirty. @base is its pin if the name enters the overlay, and otherwise NULL. */
static int touch(struct overlay *overlay, struct change *change, const struct cid *base)
{
	struct name_state state;
	bool is_first;

	set_replayed_apart(overlay, change);
	is_first = change->changed <= change->frozen;
	overlay->base->changed(overlay->arg, change, !change_is_dirty(change));
	if (base || is_first || change->caller.uid != change->logged_uid) {
		int r;

		change_read_state(overlay, change, &state);
		if (base) {
			cid_copy(&state.base, base);
			cid_copy(&state.origin, base);
		}
		if (change_is_safe(change))
			state.safe_s = state.first_s = overlay->now_ns / NS_PER_S;
		redo_begin(&overlay->log);
		state.changed = redo_next(&overlay->log);
		r = base ? name_put_origin(overlay, change->name, base) : 0;
		if (r == 0)
			r = change_end_batch(overlay, change, &state);
		if (r < 0)
			return r;
	}
	if (change_is_safe(change))
		change->oldest = overlay->log.seq;
	if (is_first)
		change->first_ms = overlay->now_ms;
	change->last_ms = overlay->now_ms;
	change->changed = redo_next(&overlay->log);
	change->count++;
	return 0;
}

int change_touch(struct overlay *overlay, struct change *change)
{
	return change ? touch(overlay, change, NULL) : 0;
}

void change_note_path(struct overlay *overlay, struct change *change, uint64_t folder,
		      const char *name, bool existed)
{
	activity_note(&change->activity, &overlay->limits,
		      &(struct path_change){ .path = activity_path(folder, name),
					     .seq = change->changed,
					     .frozen = change->frozen,
					     .now_ms = overlay->now_ms,
					     .existed = existed });
}

int change_begin(struct overlay *overlay, const char *name, const struct cid *base,
		 struct change **ret)
{
	const bool has_entry = entry_find(overlay->log.map, OVERLAY_ROOT, name) != NULL;
	struct change *change = change_find(overlay, name);
	int r = has_entry ? 0 : overlay->base->may_change(overlay->arg, name, cid_defined(base));

	if (r < 0)
		return r;
	if (!change)
		change = change_add(overlay, name);
	if (!change)
		return -ENOMEM;
	r = touch(overlay, change, has_entry ? NULL : base);
	if (r == 0)
		*ret = change;
	return r;
}

static void set_at_most(int64_t *time, int64_t limit)
{
	if (*time > limit)
		*time = limit;
}

/* The content can belong to any version that @from still needs, or to any version at all if @from
 * is NULL. Those versions must not expire until @to is safe. That also holds within one name: a
 * version that was built before a hard link gives the copy no new base. */
int change_borrow(struct overlay *overlay, struct change *to, struct change *from)
{
	const int64_t since = from ? from->safe_s : 0;
	struct name_state state;

	if (!to)
		return 0;
	change_read_state(overlay, to, &state);
	state.borrows |= to != from;
	set_at_most(&state.safe_s, since);
	set_at_most(&state.version_s, since);
	set_at_most(&state.frozen_s, since);
	return change_commit(overlay, to, &state);
}

/* The holders need to know both ends of a move; see version_info.borrowed. */
static int mark_source(struct overlay *overlay, struct change *change)
{
	struct name_state state;

	change_read_state(overlay, change, &state);
	state.borrows = true;
	return change_commit(overlay, change, &state);
}

int change_note_move(struct overlay *overlay, struct change *to, struct change *from)
{
	int r;

	if (to == from)
		return 0;
	assert(to && from);
	r = from->borrows ? 0 : mark_source(overlay, from);
	if (r < 0)
		return r;
	/* The order of the two names relies on snapshots that are taken after the move. */
	change_end_replay(to);
	change_end_replay(from);
	leave_partner(to);
	leave_partner(from);
	to->partner = from;
	from->partner = to;
	to->moved_away = 0;
	from->moved_away = overlay->log.seq;
	return change_borrow(overlay, to, from);
}
