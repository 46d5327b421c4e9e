#include "tracker/space/admission.h"

#include <stdio.h>

#include "tracker/tracker_internal.h"
#include "types/hash.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/disk_space.h"
#include "util/program.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define BYTES_PER_MS (2 << 20) /* Kubo writes no faster than this. */
/* The range of the interval between two measurements. The maximum is also the interval between two
 * requests for the repository's size. */
#define WATCH_MIN_MS 10
#define WATCH_MAX_MS 200
/* Pins are retried when a collection has freed space, or the free space has grown by 1/WAKE_PART of
 * the reserve. That needs a pause of WAKE_MIN_MS plus WAKE_SHARE times the duration of the last
 * round. */
#define WAKE_PART 16
#define WAKE_MIN_MS 1000
#define WAKE_SHARE 20

void admission_init(struct tracker *tracker)
{
	runtime_open_timer(tracker, &tracker->space.timer);
}

void admission_stop(struct tracker *tracker)
{
	runtime_close_timer(&tracker->space.timer);
}

/* ---- pins that did not fit ---- */

static struct miss *find_miss(struct tracker *tracker, uint64_t key)
{
	for (size_t i = 0; i < tracker->space.n_misses; i++)
		if (tracker->space.misses[i].key == key)
			return &tracker->space.misses[i];
	return NULL;
}

static struct miss *find_or_add_miss(struct tracker *tracker, uint64_t key)
{
	struct repo_space *space = &tracker->space;
	struct miss *miss = find_miss(tracker, key);

	if (miss)
		return miss;
	miss = &space->misses[space->n_misses < MISSES_MAX ? space->n_misses++
							   : space->next_miss++ % MISSES_MAX];
	*miss = (struct miss){ .key = key };
	return miss;
}

void admission_describe(struct op *op, const struct pin *pin)
{
	struct version_info info;

	version_info_read(pin, &info);
	op->room.size = info.size;
	/* All versions of a folder share two keys, one for the current and one for earlier
	 * versions. Otherwise each edit of a folder that is too large would fetch it again. */
	op->room.key = info.size > 0 && pin->name.n > 0
			   ? hash_short(pin->name.p, pin->name.n) + version_is_earlier(&info)
			   : hash_short(op->cid.bytes, op->cid.len);
}

void admission_note_pinned(const struct op *op)
{
	struct repo_space *space = &op->tracker->space;
	struct miss *miss = find_miss(op->tracker, op->room.key);

	if (miss)
		*miss = space->misses[--space->n_misses];
}

void admission_forget_miss(struct tracker *tracker, uint64_t serial)
{
	struct repo_space *space = &tracker->space;

	for (size_t i = space->n_misses; i-- > 0;)
		if (space->misses[i].serial == serial)
			space->misses[i] = space->misses[--space->n_misses];
}

static bool has_missed(const struct op *op)
{
	return op->kind == OP_PIN && op->attempts > 0 && find_miss(op->tracker, op->room.key);
}

bool admission_must_wait(const struct op *op)
{
	if (!has_missed(op))
		return false;
	list_each_entry (const struct op, other, &op->tracker->ops.running, link)
		if (has_missed(other) && !op_is_stalled(other))
			return true;
	return false;
}

/* ---- admitting and stopping pins ---- */

/* Writes the error text of a pin that does not fit to @ret. */
static void explain(const struct room *room, bool lacks_inodes, char ret[STATUS_ERROR_MAX])
{
	const enum room_obstacle obstacle = room_obstacle(room);

	if (lacks_inodes)
		snprintf(ret, STATUS_ERROR_MAX,
			 STATUS_NO_ROOM
			 ": the content does not fit on Kubo's disk, which " DISK_LACKS_INODES
			 "; move other files away, or " ROOM_ADVICE);
	else if (obstacle == OBSTACLE_DISK)
		snprintf(ret, STATUS_ERROR_MAX,
			 STATUS_NO_ROOM
			 ": the content does not fit on Kubo's disk, of which %lld MB stay "
			 "free; free space there, or " ROOM_ADVICE,
			 room_megabytes((int64_t)room_kept_free(room)));
	else
		snprintf(ret, STATUS_ERROR_MAX,
			 STATUS_NO_ROOM
			 ": the content does not fit into Kubo's limit of %lld MB; raise it "
			 "with `%s %s`, or " ROOM_ADVICE,
			 room_megabytes((int64_t)room->repo_max), program_limit_command(),
			 obstacle == OBSTACLE_LOW_LIMIT ? "auto" : "SIZE");
}

/* Records that a pin fails for lack of space, and writes its error text to @ret. @miss is the
 * record of the pin, or NULL. */
static void refuse(struct tracker *tracker, const struct room *room, const struct miss *miss,
		   char ret[STATUS_ERROR_MAX])
{
	struct repo_space *space = &tracker->space;

	/* While there is room, the reason is what has stopped the last attempt. */
	explain(room,
		miss && room_for_pins(room) > 0 ? miss->lacked_inodes
						: room_is_limited_by_inodes(room),
		ret);
	if (!space->has_refused || room_for_pins(room) < space->least)
		space->least = room_for_pins(room);
	space->has_refused = space->was_wanted = true;
	space->n_refusals++;
	space->refused_after = space->gc.n_ended;
}

enum admission admission_decide(struct op *op)
{
	static const struct room_miss none;
	struct tracker *tracker = op->tracker;
	struct repo_space *space = &tracker->space;
	struct miss *miss = find_miss(tracker, op->room.key);
	/* A user has asked for the retry, or a pin that was admitted gets another turn. */
	const bool is_requested = !op->is_retry && op->attempts > 0;
	enum room_verdict verdict;
	struct room room;

	if (miss)
		miss->serial = op->serial;
	if (!(tracker->facts.is_guarded || op->room.size > 0) ||
	    !tracker_room_measure(tracker, &room))
		return ADMIT_FETCH;
	verdict = room_admit(&room, op->room.size, miss && !is_requested ? &miss->known : &none);
	if (verdict == ROOM_FREE)
		return ADMIT_FETCH;
	/* A collection during the pin would take its blocks. */
	if (!is_requested &&
	    (verdict == ROOM_NONE ||
	     (!cid_defined(&op->check.base.cid) && (int64_t)op->room.size > room_for_pins(&room))))
		repo_gc_start_if_due(tracker, &room, true);
	if (room.guarded && (tracker->facts.runs_collection || repo_space_is_unknown(tracker)))
		return ADMIT_LATER;
	if (verdict == ROOM_NONE) {
		refuse(tracker, &room, miss, op->error);
		op->room.limit = FETCH_REFUSED;
		return ADMIT_LOCAL;
	}
	op->room.limit = FETCH_WATCHED;
	op->room.repo_size = room.repo_size;
	op->room.user_requests = atomic_load(&space->user_requests);
	op->room.offered = (uint64_t)room_for_pins(&room);
	if (miss && (!is_requested || miss->offered < op->room.offered))
		miss->offered = op->room.offered;
	if (!uv_is_active((uv_handle_t *)&space->timer))
		admission_enforce(tracker);
	return ADMIT_FETCH;
}

static void stop_pins(struct tracker *tracker, const struct room *room)
{
	unsigned takers = 0;

	list_each_entry (const struct op, op, &tracker->ops.running, link)
		takers += repo_space_has_fetched(op);
	list_each_entry_safe (struct op, op, &tracker->ops.running, link) {
		struct miss *miss =
		    repo_space_has_fetched(op) ? find_or_add_miss(tracker, op->room.key) : NULL;

		if (!repo_space_is_watched(op))
			continue;
		if (miss) {
			miss->serial = op->serial;
			miss->stopped = op->room;
			miss->lacked_inodes = room_is_limited_by_inodes(room);
			miss->takers = takers + (op->room.user_requests !=
						 atomic_load(&tracker->space.user_requests));
		}
		refuse(tracker, room, miss, op->error);
		log_warn("stopped pinning %s: %s", cid_text(&op->cid).s, op->error);
		op->room.limit = FETCH_STOPPED;
		kubo_cancel(op->call);
	}
	repo_space_await_size(tracker);
}

/* Estimates from the new @repo_size how much space each stopped pin has taken. */
static void note_misses(struct tracker *tracker, uint64_t repo_size)
{
	for (size_t i = 0; i < tracker->space.n_misses; i++) {
		struct miss *miss = &tracker->space.misses[i];
		const struct op_room *attempt = &miss->stopped;
		const uint64_t grown =
		    repo_size > attempt->repo_size ? repo_size - attempt->repo_size : 0;

		if (miss->takers == 0)
			continue;
		room_note_miss(&miss->known, attempt->size,
			       miss->offered > attempt->offered ? miss->offered : attempt->offered,
			       grown / miss->takers);
		miss->takers = 0;
	}
}

/* Retries the failed pins if the free space has grown enough since a pin was refused. */
static void wake_pins(struct tracker *tracker, const struct room *room)
{
	struct repo_space *space = &tracker->space;
	const int64_t left = room_for_pins(room);
	const int64_t noise =
	    space->refused_after == space->gc.n_ended ? (int64_t)room_reserve(room) / WAKE_PART : 0;

	if (left < space->least)
		space->least = left;
	space->is_retry_due = space->has_refused && left > 0 && left > space->least + noise;
	if (!space->is_retry_due || facts_kubo_is_blocked(tracker) ||
	    !reconcile_has_rested(tracker, WAKE_MIN_MS, WAKE_SHARE))
		return;
	space->has_refused = space->is_retry_due = false;
	tracker_reconcile(tracker);
}

/* ---- the timer ---- */

static void on_timer(uv_timer_t *timer)
{
	admission_enforce(timer->data);
}

void admission_enforce(struct tracker *tracker)
{
	struct repo_space *space = &tracker->space;
	const int64_t now = clock_mono_ms();
	const bool is_asked = now < atomic_load(&space->asked_ms) + ROOM_ASKED_MS;
	bool has_watched = false, has_fetching = false;
	struct room room;
	int64_t next_ms;

	repo_gc_publish(tracker);
	if (due_clear(tracker, DUE_GARBAGE))
		repo_space_note_unpinned(tracker);
	list_each_entry (const struct op, op, &tracker->ops.running, link) {
		has_watched |= op->room.limit == FETCH_WATCHED && op->state != OP_VERIFYING;
		has_fetching |= repo_space_has_fetched(op);
	}
	if (tracker->closing || !(tracker->facts.is_guarded || has_watched || space->has_refused) ||
	    !tracker_room_measure(tracker, &room))
		return;
	if (has_watched && room_for_pins(&room) <= 0)
		stop_pins(tracker, &room);
	space->user_lacks_room = atomic_exchange(&space->is_wanted, false);
	space->was_wanted |= space->user_lacks_room;
	repo_gc_review(tracker, &room, space->was_wanted);
	repo_gc_start_if_due(tracker, &room, space->was_wanted);
	if (!space->awaits_size && room_collect_ms(&room, true) == INT64_MAX)
		space->was_wanted = false;
	wake_pins(tracker, &room);
	if (!has_watched && !is_asked)
		return;
	if (now >= space->next_size_ms && (is_asked || has_fetching)) {
		space->next_size_ms = now + WATCH_MAX_MS;
		kubo_monitor_refresh_repo(tracker);
	}
	next_ms =
	    WATCH_MIN_MS + (room_for_pins(&room) > 0 ? room_for_pins(&room) / BYTES_PER_MS : 0);
	uv_timer_start(&space->timer, on_timer,
		       (uint64_t)(next_ms < WATCH_MAX_MS ? next_ms : WATCH_MAX_MS), 0);
}

void admission_note_size(struct tracker *tracker)
{
	const struct repo_space *space = &tracker->space;
	const bool was_awaited = space->awaits_size;

	if (!repo_space_note_size(tracker))
		return;
	note_misses(tracker, space->state.repo_size);
	if (was_awaited)
		admission_enforce(tracker);
	if (facts_repository(tracker))
		runtime_schedule(tracker);
}
