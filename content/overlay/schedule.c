/* Decides when the next attempt to build, pin, check or flush a version is due. */
#include "content/overlay/internal.h"

#define RETRY_MS 10000
/* Whether a version is safe is checked at growing intervals. */
#define CHECK_MIN_MS 20
#define CHECK_MAX_MS 1000
#define AWAITED_CHECKS 4 /* checks are this many times as frequent while a program waits */
/* Only the last version of a name can be flushed. So a pinned version gets this time to become safe
 * before the next one is built. The time doubles with each version that was not safe by then. */
#define SUPERSEDE_MS 10000
#define SUPERSEDE_DOUBLINGS 5

static int64_t earlier(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static int64_t later(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* Returns the earliest time of the next attempt. After a failure, that is RETRY_MS later, unless a
 * program has begun to wait or has changed the name since. */
static int64_t retry_at(const struct overlay *overlay, const struct change *change)
{
	if (change->status == 0 || change->asked_ms > change->tried_ms)
		return 0;
	if (change->last_ms > change->tried_ms)
		return earlier(change->last_ms + overlay->limits.quiet_ms,
			       change->tried_ms + RETRY_MS);
	return change->tried_ms + RETRY_MS;
}

/* Returns when the changes of a dirty name call for a version, if they do not continue for
 * overlay_limits.busy_ms. */
static int64_t changes_due(const struct overlay *overlay, const struct change *change)
{
	const struct overlay_limits *limits = &overlay->limits;
	const struct activity *activity = &change->activity;
	const bool is_large =
	    change->bytes >= limits->version_bytes || change->count >= limits->version_changes;
	int64_t credit_ms, undelayed_ms;
	const struct path_set *delayed =
	    budget_delayed_paths(&overlay->budgets, change->name, overlay->now_ms, &credit_ms);
	const int64_t quiet_ms = activity_quiet_at(activity, limits, change->covered, NULL);
	const int64_t due = is_large ? 0 : earlier(quiet_ms, change->last_ms + limits->quiet_ms);

	if (!delayed || quiet_ms == INT64_MAX)
		return due;
	undelayed_ms = activity_quiet_at(activity, limits, change->covered, delayed);
	if (undelayed_ms != INT64_MAX)
		return is_large ? 0 : undelayed_ms;
	/* The caller asks again after a pause. Otherwise each write would have to wake it. */
	return later(due, earlier(credit_ms, overlay->now_ms + limits->quiet_ms));
}

/* Returns when to build the next version of a name, or INT64_MAX if none is needed. */
static int64_t build_due(const struct overlay *overlay, const struct change *change)
{
	const int64_t doublings = earlier(change->superseded, SUPERSEDE_DOUBLINGS);
	int64_t due;

	if (change_needs_rebuild(change))
		return retry_at(overlay, change);
	if (!change_is_dirty(change))
		return INT64_MAX;
	if (change->wanted > change->covered)
		return retry_at(overlay, change);
	due = earlier(changes_due(overlay, change), change->first_ms + overlay->limits.busy_ms);
	if (change_is_pinned(change))
		due = later(due, change->pinned_ms + (SUPERSEDE_MS << doublings));
	return later(due, retry_at(overlay, change));
}

static int64_t version_due(const struct overlay *overlay, const struct change *change)
{
	const int64_t interval = (CHECK_MIN_MS + (change->tried_ms - change->pinned_ms) / 4) /
				 (change->wanted > change->oldest ? AWAITED_CHECKS : 1);

	if (!change_has_version(change) || change_needs_rebuild(change) ||
	    (change_awaits_pin(change) && overlay->pinning))
		return INT64_MAX;
	if (change_awaits_pin(change) || change->status < 0)
		return retry_at(overlay, change);
	return change->tried_ms + earlier(interval, CHECK_MAX_MS);
}

/* If the whole name @change was moved, and its new place is not pinned yet, returns that name. The
 * old pin then stays even after failures and restarts, because this machine may die before it
 * succeeds. That delays no other change, since the old name has none. */
static struct change *find_unpinned_place(const struct overlay *overlay,
					  const struct change *change)
{
	const struct map *map = overlay->log.map;
	const struct item *left, *arrived;
	struct change *to;
	struct inode root;

	if (!change->moved_root || !inode_find(map, ITEM_INODE, change->moved_root, &root))
		return NULL;
	left = entry_find(map, OVERLAY_ROOT, change->name);
	arrived = entry_find(map, root.parent, root.name);
	to = change_of(overlay, &root);
	if (!left || entry_of(left).child || !arrived || !to || change_is_safe(to))
		return NULL;
	return to->covered < arrived->seq || change_awaits_pin(to) ? to : NULL;
}

/* Returns whether @change, from which content was moved, must wait until the destination is pinned.
 * The version of the destination can then take over the pin of that content. A destination that
 * waits itself is empty, so the move has failed, and the two could otherwise wait for each other.
 */
static bool follows_partner(const struct overlay *overlay, const struct change *change)
{
	const struct change *to = change->partner;

	if (!to || change->moved_away <= change->frozen || change_is_safe(to) || to->status < 0 ||
	    find_unpinned_place(overlay, to))
		return false;
	return to->covered < change->moved_away || change_awaits_pin(to);
}

/* Returns whether @change, into which content was moved, waits for the pending version of the
 * source. Once that version is flushed, the content need not be uploaded again. */
static bool awaits_partner(const struct overlay *overlay, const struct change *change)
{
	const struct change *from = change->partner;

	return from && from->moved_away > change->frozen && change_is_pinned(from) &&
	       from->holds.len > 0 && from->status == 0 && !change_needs_rebuild(from) &&
	       overlay->now_ms < from->pinned_ms + SUPERSEDE_MS;
}

struct change *change_next(struct overlay *overlay, int64_t *ret_due_ms)
{
	struct change *next = NULL;

	*ret_due_ms = INT64_MAX;
	if (overlay->log.unchecked || overlay->is_paused)
		return NULL;
	list_each_entry (const struct change, change, &overlay->changes.all, link)
		if (follows_partner(overlay, change) &&
		    build_due(overlay, change) <= overlay->now_ms &&
		    change->partner->wanted < change->moved_away)
			change->partner->wanted = change->moved_away;
	list_each_entry (struct change, change, &overlay->changes.all, link) {
		int64_t due = build_due(overlay, change);

		if (change->busy || (change->partner && change->partner->busy))
			continue;
		if (due <= overlay->now_ms &&
		    (follows_partner(overlay, change) || find_unpinned_place(overlay, change)))
			due = INT64_MAX;
		if (awaits_partner(overlay, change) && due != INT64_MAX)
			due = later(due, change->partner->pinned_ms + SUPERSEDE_MS);
		due = earlier(due, version_due(overlay, change));
		if (due < *ret_due_ms) {
			*ret_due_ms = due;
			next = change;
		}
	}
	return next;
}

bool change_may_build(const struct overlay *overlay, const struct change *change)
{
	return build_due(overlay, change) <= overlay->now_ms && !follows_partner(overlay, change) &&
	       !awaits_partner(overlay, change) && !find_unpinned_place(overlay, change);
}

int change_await(struct overlay *overlay, struct change *change, uint64_t seq, int64_t began_ms)
{
	struct change *place;
	int r;

	if (change_is_safe(change) || change->oldest >= seq)
		return 0;
	place = find_unpinned_place(overlay, change);
	r = place ? change_await(overlay, place, redo_next(&overlay->log), began_ms) : 0;
	if (r < 0)
		return r;
	if (change->status < 0 && change->tried_ms >= began_ms) {
		if (overlay->error && change->error)
			*overlay->error = *change->error;
		return change->status;
	}
	if (change->wanted < seq)
		change->wanted = seq;
	change->asked_ms = later(change->asked_ms, began_ms);
	return OVERLAY_WAIT;
}
