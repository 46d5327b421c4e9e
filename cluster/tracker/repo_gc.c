#include "cluster/tracker/repo_gc.h"

#include <errno.h>
#include <string.h>

#include "cluster/tracker/tracker_internal.h"
#include "ipfs/kubo_damage.h"
#include "util/clock.h"
#include "util/json_write.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define GC_KEYS_MAX (4u << 20) /* The size limit of a result; further keys are omitted. */
#define GC_NOTICED_MS 3000     /* A collection that delays pins is a problem after this time. */
/* Kubo's words for a pinned block that a collection cannot read. Source: Kubo, gc/gc.go. */
#define KUBO_GC_HOLE "could not retrieve links for"

void repo_gc_init(struct tracker *tracker)
{
	list_init(&tracker->space.gc.watches);
	list_init(&tracker->space.gc.waiting);
}

void repo_gc_deinit(struct tracker *tracker)
{
	buf_deinit(&tracker->space.gc.keys);
	block_marks_deinit(&tracker->space.gc.met_holes);
	block_marks_deinit(&tracker->space.gc.searched_holes);
	block_marks_deinit(&tracker->space.gc.checked_leftovers);
}

void repo_gc_publish(struct tracker *tracker)
{
	struct repo_gc *gc = &tracker->space.gc;

	pthread_mutex_lock(&tracker->lock);
	if (!repo_space_is_collecting(tracker))
		gc->since_ms = 0;
	else if (gc->since_ms == 0)
		gc->since_ms = clock_mono_ms();
	pthread_mutex_unlock(&tracker->lock);
}

bool tracker_is_collecting(struct tracker *tracker)
{
	bool is_collecting;

	pthread_mutex_lock(&tracker->lock);
	is_collecting = tracker->space.gc.since_ms != 0;
	pthread_mutex_unlock(&tracker->lock);
	return is_collecting;
}

void repo_gc_problems(struct tracker *tracker, struct problems *problems)
{
	const struct repo_gc *gc = &tracker->space.gc;
	struct store_info info;
	int64_t since_ms;

	pthread_mutex_lock(&tracker->lock);
	since_ms = gc->since_ms;
	if (gc->failure.code != 0) {
		problems_add(problems, PROBLEM_COLLECTION_FAILED,
			     fact_error("error", gc->failure.msg),
			     fact_flag("unpin_disable", tracker_unpin_refusal(tracker) &&
							    atomic_load(&gc->has_met_hole)));
		problems_set_period(problems, gc->tried_ms, gc->tried_ms);
	}
	pthread_mutex_unlock(&tracker->lock);
	if (since_ms != 0 && clock_mono_ms() >= since_ms + GC_NOTICED_MS &&
	    store_info_read(tracker->opt.store, &info) == 0 &&
	    info.by_status[STATUS_PIN_QUEUED] > 0)
		problems_add(problems, PROBLEM_COLLECTION_SLOW,
			     fact_number("seconds", (clock_mono_ms() - since_ms) / 1000),
			     fact_number("pins", info.by_status[STATUS_PIN_QUEUED]));
}

static void note_gc_start(struct tracker *tracker)
{
	ops_restart_fetches(tracker);
	repo_gc_publish(tracker);
	tracker->space.gc.began_ms = clock_mono_ms();
	pthread_mutex_lock(&tracker->lock);
	tracker->space.is_collecting = true;
	tracker->space.state.has_unpinned = false;
	pthread_mutex_unlock(&tracker->lock);
}

static void note_gc_end(struct tracker *tracker)
{
	struct repo_space *space = &tracker->space;

	pthread_mutex_lock(&tracker->lock);
	space->state.collected_ms = clock_mono_ms();
	space->state.took_ms = space->state.collected_ms - space->gc.began_ms;
	pthread_mutex_unlock(&tracker->lock);
	repo_gc_publish(tracker);
	space->was_wanted = false;
	if (space->state.guarded)
		repo_space_await_size(tracker);
}

static int write_gc_entry(struct buf *out, const char *key, const char *error)
{
	int r = buf_str(out, out->len ? ",{" : "{");

	if (r == 0 && key)
		r = json_print(out, "\"key\":%s", key);
	if (r == 0 && error)
		r = json_print(out, "%r\"error\":%s", key ? "," : "", error);
	return r < 0 ? r : buf_byte(out, '}');
}

/* Returns whether @error is new. A hole in another program's pin must not cause scrub after scrub.
 */
static bool remember_hole(struct block_marks *known, const char *error)
{
	const struct block_key key = block_key_of((const uint8_t *)error, strlen(error));

	return !block_marks_get(known, &key) && block_marks_add(known, &key, 1) == 0;
}

static void note_gc_error(struct tracker *tracker, const char *error)
{
	struct repo_gc *gc = &tracker->space.gc;

	if (!strstr(error, KUBO_GC_HOLE))
		return;
	gc->has_met_hole = true;
	if (gc->knows_all_holes)
		gc->has_new_hole |= remember_hole(&gc->met_holes, error);
	gc->suspects_leftovers = tracker->space.state.guarded;
	if (gc->suspects_leftovers && remember_hole(&gc->searched_holes, error))
		block_marks_deinit(&gc->checked_leftovers);
}

static void on_gc_entry(void *arg, const char *key, const char *error)
{
	struct tracker *tracker = arg;
	struct repo_space *space = &tracker->space;
	size_t before = space->gc.keys.len;

	pthread_mutex_lock(&tracker->lock);
	if (write_gc_entry(&space->gc.keys, key, error) < 0)
		space->gc.keys.len = before;
	if (error && space->gc.failure.code == 0)
		err_set(&space->gc.failure, -EREMOTEIO, "%s", error);
	pthread_mutex_unlock(&tracker->lock);
	if (error)
		note_gc_error(tracker, error);
	list_each_entry (struct tracker_gc_watch, watch, &space->gc.watches, item)
		watch->each(watch, key, error);
}

static void end_watches(struct list *watches, int status, const struct err *e)
{
	while (!list_empty(watches)) {
		struct tracker_gc_watch *watch =
		    container_of(watches->next, struct tracker_gc_watch, item);

		list_del(&watch->item);
		watch->done(watch, status, e);
	}
}

static int start_gc(struct tracker *tracker, enum rescue_occasion occasion, struct err *e);

/* An automatic collection that has not reached Kubo is only postponed, and the absence of Kubo has
 * its own report. */
static bool is_gc_failure(const struct repo_gc *gc, int status)
{
	if (status == 0 || status == -ECANCELED)
		return false;
	return gc->call || gc->occasion != RESCUE_BEFORE_AUTOMATIC_GC ||
	       !kubo_monitor_is_connection_error(status);
}

static void on_gc_done(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct repo_space *space = &tracker->space;
	const bool has_failed = is_gc_failure(&space->gc, status);
	struct err failed = { 0 };
	struct list ended;
	int r = 0;

	space->gc.n_ended += space->gc.call != NULL;
	list_init(&ended);
	list_move_all(&space->gc.watches, &ended);
	pthread_mutex_lock(&tracker->lock);
	space->gc.call = NULL;
	space->gc.is_running = false;
	if (status < 0 && e)
		space->gc.error = *e;
	if (has_failed && e && space->gc.failure.code == 0)
		space->gc.failure = *e;
	pthread_mutex_unlock(&tracker->lock);
	note_gc_end(tracker);
	if (!list_empty(&space->gc.waiting)) {
		list_move_all(&space->gc.waiting, &space->gc.watches);
		r = start_gc(tracker, RESCUE_BEFORE_REQUESTED_GC, &failed);
	}
	end_watches(&ended, status, e);
	if (r < 0)
		end_watches(&space->gc.watches, r, &failed);
	runtime_publish_activity(tracker);
	runtime_unref(tracker);
}

static int check_gc_is_safe(const struct tracker *tracker, struct err *e)
{
	if (tracker->closing)
		return err_sys(e, -ECANCELED, "starting garbage collection");
	if (kubo_damage_counts().wrong > 0)
		return err_set(
		    e, -EIO,
		    "Kubo has damaged blocks, so a garbage collection could delete the intact "
		    "ones below them: run `%s` first, which " KUBO_DAMAGE_HARM,
		    kubo_damage_command(true));
	return 0;
}

int tracker_check_gc(const struct tracker *tracker, struct err *e)
{
	if (tracker->space.gc.is_running)
		return err_set(e, -EBUSY, "Kubo is already collecting garbage");
	return check_gc_is_safe(tracker, e);
}

static void start_rescue(struct tracker *tracker);

static void on_protected(struct tracker *tracker, int status, const struct err *e)
{
	struct repo_gc *gc = &tracker->space.gc;
	struct err why = *e;

	if (status == 0)
		status = check_gc_is_safe(tracker, &why);
	else if (status != -ECANCELED && !kubo_monitor_is_connection_error(status))
		lost_pins_note_failure(tracker);
	if (status == 0 && gc->kubo_changes != tracker->monitor.n_changes) {
		start_rescue(tracker); /* Kubo may have restarted, and lost further pins. */
		return;
	}
	if (status == 0 && gc->occasion == RESCUE_BEFORE_AUTOMATIC_GC &&
	    tracker_collections_wait(tracker))
		status = err_set(&why, -ECANCELED, "Kubo has lost pins; see health/problems");
	if (status == 0 && gc->urgency == FRAMES_LOSE_NOTHING && tracker_holes_delay_gc(tracker))
		status = err_set(&why, -ECANCELED, "a block is missing; see health/problems");
	if (status == 0) {
		status =
		    kubo_repo_gc(tracker->opt.kubo, on_gc_entry, on_gc_done, tracker, &gc->call);
		if (status == 0)
			return;
		err_sys(&why, status, "starting garbage collection");
	}
	repo_space_note_unpinned(tracker); /* The garbage is still there. */
	on_gc_done(tracker, status, &why);
}

static void on_framed(struct tracker *tracker, int status, const struct err *e)
{
	tracker->space.gc.knows_all_holes = tracker->frames.is_complete;
	tracker->space.gc.has_met_hole = status < 0 && status != -ECANCELED;
	on_protected(tracker, status, e);
}

static void on_rescued(struct rescue *rescue, int status, const struct err *e)
{
	struct tracker *tracker = container_of(rescue, struct tracker, space.gc.rescue);
	const struct tracker_partials *partials = &tracker->partials;

	tracker->space.gc.knows_all_holes = true;
	if (status == 0 && check_gc_is_safe(tracker, NULL) == 0 &&
	    (partials->n_copies > 0 || partials->is_outdated))
		frames_prepare_collection(tracker, tracker->space.gc.urgency, on_framed);
	else
		on_protected(tracker, status, e);
}

static void start_rescue(struct tracker *tracker)
{
	struct repo_gc *gc = &tracker->space.gc;

	gc->kubo_changes = tracker->monitor.n_changes;
	rescue_start(tracker, &gc->rescue, gc->occasion, NULL, on_rescued);
}

/* Returns whether a pin or a user lacks space. */
static bool has_run_out(struct tracker *tracker)
{
	struct room room;

	return tracker->space.was_wanted ||
	       (repo_space_measure(tracker, &room) && room.guarded && room_for_pins(&room) <= 0);
}

static enum frames_urgency urgency_of(struct tracker *tracker, enum rescue_occasion occasion)
{
	if (has_run_out(tracker))
		return FRAMES_LOSE_UNCHECKED;
	return occasion == RESCUE_BEFORE_REQUESTED_GC ? FRAMES_LOSE_HIDDEN : FRAMES_LOSE_NOTHING;
}

static int start_gc(struct tracker *tracker, enum rescue_occasion occasion, struct err *e)
{
	struct repo_space *space = &tracker->space;
	int r = tracker_check_gc(tracker, e);

	if (r < 0)
		return r;
	pthread_mutex_lock(&tracker->lock);
	space->gc.keys.max = GC_KEYS_MAX;
	buf_reset(&space->gc.keys);
	space->gc.error = space->gc.failure = (struct err){ 0 };
	space->gc.tried_ms = clock_now_ns() / NS_PER_MS;
	space->gc.is_running = true;
	pthread_mutex_unlock(&tracker->lock);
	runtime_ref(tracker);
	if (!atomic_exchange(&space->gc.has_met_hole, false))
		block_marks_deinit(&space->gc.searched_holes);
	space->gc.n_repeats = 0;
	space->gc.occasion = occasion;
	space->gc.urgency = urgency_of(tracker, occasion);
	note_gc_start(tracker);
	start_rescue(tracker);
	return 0;
}

int repo_gc_start(struct tracker *tracker)
{
	return start_gc(tracker, RESCUE_BEFORE_AUTOMATIC_GC, NULL);
}

int tracker_gc(struct tracker *tracker, struct tracker_gc_watch *watch, struct err *e)
{
	int r;

	if (tracker->space.gc.is_running && watch) {
		list_add_tail(&tracker->space.gc.waiting, &watch->item);
		return 0;
	}
	r = start_gc(tracker, RESCUE_BEFORE_REQUESTED_GC, e);
	if (r == 0 && watch)
		list_add_tail(&tracker->space.gc.watches, &watch->item);
	return r;
}

void tracker_gc_cancel(struct tracker *tracker)
{
	struct repo_space *space = &tracker->space;

	if (!space->gc.is_running)
		return;
	list_move_all(&space->gc.waiting, &space->gc.watches);
	rescue_cancel(&space->gc.rescue);
	frames_cancel(tracker);
	if (space->gc.call)
		kubo_cancel(space->gc.call);
}

/* Returns whether a collection would delete blocks that are about to be pinned. It waits for an
 * upload, and for a fetch unless the room of the pins or of a user has run out. */
static bool would_lose_work(const struct tracker *tracker, const struct room *room)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (repo_space_has_fetched(op) && !op_is_stalled(op) && room_for_pins(room) > 0 &&
		    !tracker->space.user_lacks_room)
			return true;
	return atomic_load(&tracker->space.gc.n_delays) > 0;
}

void repo_gc_start_if_due(struct tracker *tracker, const struct room *room, bool is_wanted)
{
	if (!tracker->monitor.known.up || !tracker->monitor.known.repo_known ||
	    tracker->space.awaits_size || tracker->space.gc.is_running ||
	    room_collect_ms(room, is_wanted) > clock_mono_ms() || kubo_damage_counts().wrong > 0 ||
	    would_lose_work(tracker, room) ||
	    (tracker_holes_delay_gc(tracker) && !has_run_out(tracker)))
		return;
	log_info("Kubo has %lld MB left for pins: collecting garbage",
		 room_megabytes(room_for_pins(room)));
	repo_gc_start(tracker);
}
