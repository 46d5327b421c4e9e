#include "cluster/tracker/repo_space.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "cluster/tracker/tracker_internal.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "types/hash.h"
#include "types/version_info.h"
#include "util/clock.h"
#include "util/json_write.h"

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
#define GC_KEYS_MAX (4u << 20) /* The size limit of a result; further keys are omitted. */
#define GC_NOTICED_MS 3000     /* A collection that delays pins is a problem after this time. */
/* Kubo's words for a pinned block that a collection cannot read. Source: Kubo, gc/gc.go. */
#define KUBO_GC_HOLE "could not retrieve links for"

void repo_space_init(struct tracker *tracker)
{
	list_init(&tracker->space.gc.watches);
	list_init(&tracker->space.gc.waiting);
	runtime_open_timer(tracker, &tracker->space.timer);
}

void repo_space_stop(struct tracker *tracker)
{
	tracker_gc_cancel(tracker);
	runtime_close_timer(&tracker->space.timer);
}

void repo_space_deinit(struct tracker *tracker)
{
	buf_deinit(&tracker->space.gc.keys);
	block_marks_deinit(&tracker->space.gc.met_holes);
	block_marks_deinit(&tracker->space.gc.searched_holes);
	block_marks_deinit(&tracker->space.gc.checked_leftovers);
}

/* ---- measuring: any thread ---- */

bool repo_space_measure(struct tracker *tracker, struct room *ret)
{
	struct statvfs disk;
	struct path blocks;

	pthread_mutex_lock(&tracker->lock);
	*ret = tracker->space.state;
	strcpy(blocks.s, tracker->space.blocks.s);
	pthread_mutex_unlock(&tracker->lock);
	ret->collections_wait = tracker_collections_wait(tracker);
	if (!blocks.s[0] || statvfs(blocks.s, &disk) < 0 || disk.f_blocks == 0)
		return false;
	ret->disk_size = (uint64_t)disk.f_blocks * disk.f_frsize;
	ret->disk_free = (uint64_t)disk.f_bavail * disk.f_frsize;
	return true;
}

static bool is_limited_by_disk(const struct room *room)
{
	return room_for_pins(room) == (int64_t)room->disk_free - (int64_t)room_reserve(room);
}

/* ---- the repository ---- */

void repo_space_locate(struct tracker *tracker)
{
	struct kubo_sync kubo = { .ipfs_path = tracker->monitor.ipfs_path };
	struct path repository, blocks = { "" };
	struct stat own, theirs;
	bool found;

	memcpy(kubo.id, tracker->monitor.known.id, sizeof(kubo.id));
	found = kubo_sync_find(&kubo, &repository) && kubo_disk_blocks(&repository, &blocks);
	pthread_mutex_lock(&tracker->lock);
	tracker->space.blocks = blocks;
	if (found)
		tracker->space.repository = repository;
	tracker->space.state.guarded = found && kubo_disk_is_own(&repository);
	tracker->space.shares_disk = found && stat(blocks.s, &theirs) == 0 &&
				     stat(store_folder(tracker->opt.store), &own) == 0 &&
				     own.st_dev == theirs.st_dev;
	pthread_mutex_unlock(&tracker->lock);
	lost_pins_locate(tracker, tracker->space.state.guarded ? &repository : NULL);
}

bool repo_space_is_unknown(const struct tracker *tracker)
{
	return tracker->space.blocks.s[0] && tracker->monitor.stat_call &&
	       (tracker->space.awaits_size || !tracker->monitor.known.repo_known);
}

/* Makes pins wait for the answer to a new request for the repository's size. */
static void await_size(struct tracker *tracker)
{
	tracker->space.awaits_size = true;
	tracker->space.size_is_old = tracker->monitor.stat_call != NULL;
	kubo_monitor_refresh_repo(tracker);
}

/* ---- garbage collection ---- */

bool repo_space_is_collecting(const struct tracker *tracker)
{
	return tracker->space.gc.is_running || tracker->monitor.is_locked;
}

void repo_space_note_unpinned(struct tracker *tracker)
{
	pthread_mutex_lock(&tracker->lock);
	tracker->space.state.has_unpinned = true;
	pthread_mutex_unlock(&tracker->lock);
}

static void publish_collecting(struct tracker *tracker)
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

void repo_space_problems(struct tracker *tracker, struct problems *problems)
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
	publish_collecting(tracker);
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
	publish_collecting(tracker);
	space->was_wanted = false;
	if (space->state.guarded)
		await_size(tracker);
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

int repo_space_collect(struct tracker *tracker)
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

static bool is_watched(const struct op *op)
{
	return op->room.limit == FETCH_WATCHED && op->state == OP_PINNING && op->call &&
	       !op->is_obsolete;
}

/* A pin whose content is not found has taken no room. */
static bool has_fetched(const struct op *op)
{
	return is_watched(op) && (op->progress == PROGRESS_FETCHING || !op_is_stalled(op));
}

/* Returns whether a collection would delete blocks that are about to be pinned. It waits for an
 * upload, and for a fetch unless the room of the pins or of a user has run out. */
static bool would_lose_work(const struct tracker *tracker, const struct room *room)
{
	list_each_entry (const struct op, op, &tracker->ops.running, link)
		if (has_fetched(op) && !op_is_stalled(op) && room_for_pins(room) > 0 &&
		    !tracker->space.user_lacks_room)
			return true;
	return atomic_load(&tracker->space.gc.n_delays) > 0;
}

static void collect_if_due(struct tracker *tracker, const struct room *room, bool is_wanted)
{
	if (!tracker->monitor.known.up || !tracker->monitor.known.repo_known ||
	    tracker->space.awaits_size || tracker->space.gc.is_running ||
	    room_collect_ms(room, is_wanted) > clock_mono_ms() || kubo_damage_counts().wrong > 0 ||
	    would_lose_work(tracker, room) ||
	    (tracker_holes_delay_gc(tracker) && !has_run_out(tracker)))
		return;
	log_info("Kubo has %lld MB left for pins: collecting garbage",
		 room_megabytes(room_for_pins(room)));
	repo_space_collect(tracker);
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

void repo_space_describe(struct op *op, const struct pin *pin)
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

void repo_space_note_pinned(const struct op *op)
{
	struct repo_space *space = &op->tracker->space;
	struct miss *miss = find_miss(op->tracker, op->room.key);

	if (miss)
		*miss = space->misses[--space->n_misses];
}

void repo_space_forget_miss(struct tracker *tracker, uint64_t serial)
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

bool repo_space_must_wait(const struct op *op)
{
	if (!has_missed(op))
		return false;
	list_each_entry (const struct op, other, &op->tracker->ops.running, link)
		if (has_missed(other) && !op_is_stalled(other))
			return true;
	return false;
}

/* ---- admitting and stopping pins ---- */

/* Records that a pin fails for lack of space, and writes its error text to @ret. */
static void refuse(struct tracker *tracker, const struct room *room, char ret[STATUS_ERROR_MAX])
{
	struct repo_space *space = &tracker->space;

	if (is_limited_by_disk(room))
		snprintf(ret, STATUS_ERROR_MAX,
			 STATUS_NO_ROOM
			 ": the content does not fit on Kubo's disk, of which %lld MB stay "
			 "free; free space there, or remove pins, which deletes their content",
			 room_megabytes((int64_t)room_reserve(room)));
	else
		snprintf(ret, STATUS_ERROR_MAX,
			 STATUS_NO_ROOM
			 ": the content does not fit into Kubo's limit of %lld MB; raise "
			 "Datastore.StorageMax and restart Kubo, or remove pins, which deletes "
			 "their content",
			 room_megabytes((int64_t)room->repo_max));
	if (!space->has_refused || room_for_pins(room) < space->least)
		space->least = room_for_pins(room);
	space->has_refused = space->was_wanted = true;
	space->n_refusals++;
	space->refused_after = space->gc.n_ended;
}

enum admission repo_space_admit(struct op *op)
{
	static const struct room_miss none;
	struct tracker *tracker = op->tracker;
	struct repo_space *space = &tracker->space;
	struct miss *miss = find_miss(tracker, op->room.key);
	/* A user has asked for the retry, or an attempt that was admitted begins again. */
	const bool is_requested = !op->is_retry && op->attempts > 0;
	enum room_verdict verdict;
	struct room room;

	if (miss)
		miss->serial = op->serial;
	if (!(space->state.guarded || op->room.size > 0) || !repo_space_measure(tracker, &room))
		return ADMIT_FETCH;
	verdict = room_admit(&room, op->room.size, miss && !is_requested ? &miss->known : &none);
	if (verdict == ROOM_FREE)
		return ADMIT_FETCH;
	/* A collection during the pin would take its blocks. */
	if (!is_requested &&
	    (verdict == ROOM_NONE ||
	     (!cid_defined(&op->check.base.cid) && (int64_t)op->room.size > room_for_pins(&room))))
		collect_if_due(tracker, &room, true);
	if (room.guarded && (space->gc.is_running || repo_space_is_unknown(tracker)))
		return ADMIT_LATER;
	if (verdict == ROOM_NONE) {
		refuse(tracker, &room, op->error);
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
		repo_space_enforce(tracker);
	return ADMIT_FETCH;
}

static void stop_pins(struct tracker *tracker, const struct room *room)
{
	unsigned takers = 0;

	list_each_entry (const struct op, op, &tracker->ops.running, link)
		takers += has_fetched(op);
	list_each_entry_safe (struct op, op, &tracker->ops.running, link) {
		struct miss *miss =
		    has_fetched(op) ? find_or_add_miss(tracker, op->room.key) : NULL;

		if (!is_watched(op))
			continue;
		if (miss) {
			miss->serial = op->serial;
			miss->stopped = op->room;
			miss->takers = takers + (op->room.user_requests !=
						 atomic_load(&tracker->space.user_requests));
		}
		refuse(tracker, room, op->error);
		log_warn("stopped pinning %s: %s", cid_text(&op->cid).s, op->error);
		op->room.limit = FETCH_STOPPED;
		kubo_cancel(op->call);
	}
	await_size(tracker);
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
	if (!space->is_retry_due || tracker->rounds.current || repo_space_is_collecting(tracker) ||
	    clock_mono_ms() <
		tracker->rounds.ended_ms + WAKE_MIN_MS + WAKE_SHARE * tracker->rounds.took_ms)
		return;
	space->has_refused = space->is_retry_due = false;
	tracker_round(tracker);
}

/* ---- the timer ---- */

static void on_timer(uv_timer_t *timer)
{
	repo_space_enforce(timer->data);
}

void repo_space_enforce(struct tracker *tracker)
{
	struct repo_space *space = &tracker->space;
	const int64_t now = clock_mono_ms();
	const bool is_asked = now < atomic_load(&space->asked_ms) + ROOM_ASKED_MS;
	bool has_watched = false, has_fetching = false;
	struct room room;
	int64_t next_ms;

	publish_collecting(tracker);
	if (tracker->frames.has_unpinned)
		repo_space_note_unpinned(tracker);
	tracker->frames.has_unpinned = false;
	list_each_entry (const struct op, op, &tracker->ops.running, link) {
		has_watched |= op->room.limit == FETCH_WATCHED && op->state != OP_VERIFYING;
		has_fetching |= has_fetched(op);
	}
	if (tracker->closing || !(space->state.guarded || has_watched || space->has_refused) ||
	    !repo_space_measure(tracker, &room))
		return;
	if (has_watched && room_for_pins(&room) <= 0)
		stop_pins(tracker, &room);
	space->user_lacks_room = atomic_exchange(&space->is_wanted, false);
	space->was_wanted |= space->user_lacks_room;
	collect_if_due(tracker, &room, space->was_wanted);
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

static void note_usable(struct tracker *tracker)
{
	struct room room;
	int64_t beyond = 0;

	if (tracker->space.state.guarded && repo_space_measure(tracker, &room))
		beyond = (int64_t)room.repo_max - (int64_t)room.repo_size -
			 (room_for_pins(&room) > 0 ? room_for_pins(&room) : 0);
	kubo_monitor_set_beyond_disk(tracker, beyond > 0 ? (uint64_t)beyond : 0);
}

/* Reduces the passing bytes by what the repository has lost, whoever has collected it. The caller
 * has locked tracker.lock. */
static void forget_collected(struct tracker *tracker)
{
	struct tracker_kubo *known = &tracker->monitor.known;
	const struct repo_space *space = &tracker->space;
	const uint64_t before = space->state.repo_size;
	const uint64_t lost = before > known->repo.repo_size ? before - known->repo.repo_size : 0;

	known->passing -= lost < known->passing ? lost : known->passing;
	/* The growth during a collection hides a part of the loss. */
	if (space->is_collecting && !space->gc.is_running && !space->state.has_unpinned)
		known->passing = 0;
}

void repo_space_note_size(struct tracker *tracker)
{
	struct repo_space *space = &tracker->space;
	const bool was_awaited = space->awaits_size;

	if (was_awaited && space->size_is_old) {
		await_size(tracker);
		return;
	}
	space->awaits_size = false;
	pthread_mutex_lock(&tracker->lock);
	forget_collected(tracker);
	space->state.repo_size = tracker->monitor.known.repo.repo_size;
	space->state.repo_max = tracker->monitor.known.repo.storage_max;
	if (space->state.repo_size < space->state.collected_size ||
	    (space->is_collecting && !tracker->space.gc.is_running))
		space->state.collected_size = space->state.repo_size;
	space->is_collecting = tracker->space.gc.is_running;
	pthread_mutex_unlock(&tracker->lock);
	note_usable(tracker);
	note_misses(tracker, space->state.repo_size);
	if (was_awaited)
		repo_space_enforce(tracker);
	if (space->blocks.s[0])
		runtime_schedule(tracker);
}
