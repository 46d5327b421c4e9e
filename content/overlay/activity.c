#include "content/overlay/activity.h"

#include <string.h>

#include "content/overlay/overlay.h"
#include "types/hash.h"

struct recent_path {
	uint64_t path;
	/* The sequence number of the last change. It is 0 for a temporary file that is gone. */
	uint64_t seq;
	int64_t since_ms, last_ms; /* The path has changed without a pause between these times. */
	/* Whether the path had an entry at the snapshot before its last change, and has one now. */
	bool existed, exists;
};

#define each_recent_path(recent, activity)                                                         \
	for (struct recent_path * (recent) = (void *)(activity)->paths.data;                       \
	     (recent) && (uint8_t *)(recent) < (activity)->paths.data + (activity)->paths.len;     \
	     (recent)++)

uint64_t activity_path(uint64_t folder, const char *name)
{
	return folder ^ hash_short(name, strlen(name));
}

static struct recent_path *find_path(const struct activity *activity, uint64_t path)
{
	each_recent_path (recent, activity)
		if (recent->path == path)
			return recent;
	return NULL;
}

/* ---- recording ---- */

static void add_to_others(struct activity *activity, uint64_t seq, int64_t last_ms)
{
	if (seq <= activity->others_seq)
		return;
	activity->others_seq = seq;
	activity->others_ms = last_ms;
}

/* Returns the path that is least worth its place. A log keeps its place while a large tree is
 * copied, and a changed file while temporary files come and go. */
static struct recent_path *choose_victim(const struct activity *activity,
					 const struct overlay_limits *limits,
					 const struct path_change *change)
{
	struct recent_path *victim = NULL;
	int64_t least = INT64_MAX;

	each_recent_path (recent, activity) {
		int64_t worth = recent->seq > change->frozen ? limits->quiet_ms : 0;

		if (change->now_ms < recent->last_ms + limits->quiet_ms)
			worth += recent->last_ms - recent->since_ms;
		if (worth < least || (worth == least && recent->seq < victim->seq)) {
			least = worth;
			victim = recent;
		}
	}
	return victim;
}

/* Returns NULL if out of memory. */
static struct recent_path *add_path(struct activity *activity, const struct overlay_limits *limits,
				    const struct path_change *change)
{
	const struct recent_path added = { .path = change->path, .since_ms = change->now_ms };
	struct recent_path *victim;

	if (activity->paths.len < ACTIVITY_PATHS_MAX * sizeof(added) &&
	    buf_append(&activity->paths, &added, sizeof(added)) == 0)
		return find_path(activity, change->path);
	victim = choose_victim(activity, limits, change);
	if (victim) {
		add_to_others(activity, victim->seq, victim->last_ms);
		*victim = added;
	}
	return victim;
}

void activity_note(struct activity *activity, const struct overlay_limits *limits,
		   const struct path_change *change)
{
	struct recent_path *recent = find_path(activity, change->path);

	if (!recent)
		recent = add_path(activity, limits, change);
	if (!recent) {
		add_to_others(activity, change->seq, change->now_ms);
		return;
	}
	if (change->now_ms >= recent->last_ms + limits->quiet_ms)
		recent->since_ms = change->now_ms;
	if (recent->seq <= change->frozen)
		recent->existed = change->existed;
	recent->exists = true;
	recent->seq = change->seq;
	recent->last_ms = change->now_ms;
}

void activity_note_removal(struct activity *activity, uint64_t path, uint64_t frozen)
{
	struct recent_path *recent = find_path(activity, path);

	if (!recent || recent->seq <= frozen)
		return;
	recent->exists = false;
	if (!recent->existed)
		recent->seq = 0;
}

void activity_deinit(struct activity *activity)
{
	buf_deinit(&activity->paths);
}

/* ---- questions ---- */

static bool is_overwritten(const struct recent_path *recent)
{
	return recent->existed && recent->exists;
}

void activity_list_overwritten(const struct activity *activity, uint64_t covered,
			       struct path_set *ret)
{
	ret->n = 0;
	each_recent_path (recent, activity)
		if (recent->seq > covered && is_overwritten(recent))
			ret->paths[ret->n++] = recent->path;
}

static bool is_delayed(const struct recent_path *recent, const struct path_set *delayed)
{
	for (unsigned i = 0; delayed && i < delayed->n; i++)
		if (delayed->paths[i] == recent->path)
			return is_overwritten(recent);
	return false;
}

int64_t activity_quiet_at(const struct activity *activity, const struct overlay_limits *limits,
			  uint64_t covered, const struct path_set *delayed)
{
	const bool has_others = activity->others_seq > covered;
	int64_t first_ms = has_others ? activity->others_ms : INT64_MAX;
	int64_t last_ms = has_others ? activity->others_ms : INT64_MIN;

	each_recent_path (recent, activity) {
		const bool is_busy = recent->last_ms - recent->since_ms >= limits->busy_file_ms;

		if (recent->seq <= covered)
			continue;
		if (recent->last_ms < first_ms && !is_delayed(recent, delayed))
			first_ms = recent->last_ms;
		if (recent->last_ms > last_ms && !is_busy)
			last_ms = recent->last_ms;
	}
	if (first_ms == INT64_MAX)
		return INT64_MAX;
	return (first_ms > last_ms ? first_ms : last_ms) + limits->quiet_ms;
}
