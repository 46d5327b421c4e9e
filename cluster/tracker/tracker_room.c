/*
 * Keeps Kubo from filling the disk, by the rules of room.h. That needs Kubo's repository, so it
 * does nothing for a Kubo of another user or machine.
 *
 * Normal path: before Kubo fetches a pin, tracker_room_admit decides on it. While such pins run, or
 * users of this peer ask for room, a timer measures the disk, more often the less room is left.
 * Near a limit, garbage is collected; no pin starts meanwhile.
 *
 * When the room is used up, the running pins are stopped and fail, and their blocks are collected.
 * The room that each has exceeded is remembered until the next start. Its retries fail without a
 * fetch until there is more, and then run one at a time. Failed pins are retried at once when the
 * room has grown.
 */
#include "cluster/tracker/tracker_internal.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "ipfs/kubo_disk.h"
#include "types/hash.h"
#include "types/version_info.h"
#include "util/clock.h"
#include "util/quote.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define BYTES_PER_MS (2 << 20) /* Kubo writes no faster */
#define WATCH_MIN_MS 10
#define WATCH_MAX_MS                                                                               \
	200           /* it is also the interval between two questions for the repository's size */
#define ASKED_MS 2000 /* the timer runs so long after a user has asked */
#define PATIENCE_MS 10000 /* users wait so long for a collection to begin */
#define WAKE_PART 16      /* pins are retried when the room has grown by this part of the reserve */
#define WAKE_MIN_MS 1000
#define WAKE_SHARE 20
#define ERRORS_SEARCHED 5000
#define NO_ROOM "not enough space"

static long long megabytes(int64_t bytes)
{
	return bytes > 0 ? bytes / 1000000 : 0;
}

/* ---- measuring: any thread ---- */

/* Sets @ret to the present state. False: the repository or its disk is unknown. */
static bool measure(struct tracker *t, struct room *ret)
{
	struct statvfs disk;
	struct path blocks;

	pthread_mutex_lock(&t->lock);
	*ret = t->room.state;
	strcpy(blocks.s, t->room.blocks.s);
	pthread_mutex_unlock(&t->lock);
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

void tracker_room_find(struct tracker *t)
{
	struct kubo_sync kubo = { .ipfs_path = t->ipfs_path };
	struct path repository, blocks = { "" };
	struct stat own, theirs;
	bool found;

	memcpy(kubo.id, t->known.id, sizeof(kubo.id));
	found = kubo_sync_find(&kubo, &repository) && kubo_disk_blocks(&repository, &blocks);
	pthread_mutex_lock(&t->lock);
	t->room.blocks = blocks;
	t->room.state.guarded = found && kubo_disk_is_own(&repository);
	t->room.shares_disk = found && stat(blocks.s, &theirs) == 0 &&
			      stat(store_folder(t->opt.store), &own) == 0 &&
			      own.st_dev == theirs.st_dev;
	pthread_mutex_unlock(&t->lock);
}

bool tracker_room_is_unknown(const struct tracker *t)
{
	return t->room.blocks.s[0] && t->stat_call && (t->room.awaits_size || !t->known.repo_known);
}

/* Pins wait for an answer to a question that is asked from now on. */
static void await_size(struct tracker *t)
{
	t->room.awaits_size = true;
	t->room.size_is_old = t->stat_call != NULL;
	tracker_refresh_repo(t);
}

/* ---- pins that have not fitted ---- */

static struct miss *find_miss(struct tracker *t, uint64_t key)
{
	for (size_t i = 0; i < t->room.n_misses; i++)
		if (t->room.misses[i].key == key)
			return &t->room.misses[i];
	return NULL;
}

static struct miss *find_or_add_miss(struct tracker *t, uint64_t key)
{
	struct tracker_room *x = &t->room;
	struct miss *miss = find_miss(t, key);

	if (miss)
		return miss;
	miss = &x->misses[x->n_misses < MISSES_MAX ? x->n_misses++ : x->next_miss++ % MISSES_MAX];
	*miss = (struct miss){ .key = key };
	return miss;
}

void tracker_room_describe(struct op *op, const struct pin *pin)
{
	struct version_info info;

	version_info_read(pin, &info);
	op->room.size = info.size;
	/* The versions of a folder have two keys. Otherwise each edit of one that is too large
	 * would fetch it again. */
	op->room.key = info.size > 0 && pin->name.n > 0
			   ? hash_short(pin->name.p, pin->name.n) + version_is_earlier(&info)
			   : hash_short(op->cid.bytes, op->cid.len);
}

void tracker_room_pinned(const struct op *op)
{
	struct tracker_room *x = &op->t->room;
	struct miss *miss = find_miss(op->t, op->room.key);

	if (miss)
		*miss = x->misses[--x->n_misses];
}

static bool has_missed(const struct op *op)
{
	return op->kind == OP_PIN && op->attempts > 0 && find_miss(op->t, op->room.key);
}

bool tracker_room_must_wait(const struct op *op)
{
	if (!has_missed(op))
		return false;
	list_each_entry (const struct op, other, &op->t->calling, link)
		if (has_missed(other) && !op_is_quiet(other))
			return true;
	return false;
}

/* ---- garbage ---- */

static void collect_if_due(struct tracker *t, const struct room *room, bool is_wanted)
{
	if (!t->known.up || !t->known.repo_known || t->room.awaits_size || t->gc_call ||
	    room_collect_ms(room, is_wanted) > clock_mono_ms())
		return;
	log_info("Kubo has %lld MB left for pins: collecting garbage",
		 megabytes(room_for_pins(room)));
	tracker_gc(t, NULL); /* after a failure, the next measurement tries again */
}

void tracker_room_collection_begins(struct tracker *t)
{
	t->room.began_ms = clock_mono_ms();
	pthread_mutex_lock(&t->lock);
	t->room.is_collecting = true;
	t->room.state.has_unpinned = false;
	pthread_mutex_unlock(&t->lock);
}

void tracker_room_collection_ends(struct tracker *t)
{
	pthread_mutex_lock(&t->lock);
	t->room.state.collected_ms = clock_mono_ms();
	t->room.state.took_ms = t->room.state.collected_ms - t->room.began_ms;
	pthread_mutex_unlock(&t->lock);
	t->room.was_wanted = false;
	if (t->room.state.guarded)
		await_size(t);
}

void tracker_room_unpinned(struct tracker *t)
{
	pthread_mutex_lock(&t->lock);
	t->room.state.has_unpinned = true;
	pthread_mutex_unlock(&t->lock);
}

/* ---- pins ---- */

static void explain(struct tracker *t, const struct room *room, char ret[STATUS_ERROR_MAX])
{
	if (is_limited_by_disk(room))
		snprintf(ret, STATUS_ERROR_MAX,
			 NO_ROOM ": the content does not fit on Kubo's disk, of which %lld MB stay "
				 "free; free space there, or remove pins",
			 megabytes((int64_t)room_reserve(room)));
	else
		snprintf(ret, STATUS_ERROR_MAX,
			 NO_ROOM ": the content does not fit into Kubo's limit of %lld MB; raise "
				 "Datastore.StorageMax and restart Kubo, or remove pins",
			 megabytes((int64_t)room->repo_max));
	if (!t->room.has_refused || room_for_pins(room) < t->room.least)
		t->room.least = room_for_pins(room);
	t->room.has_refused = t->room.was_wanted = true;
}

static void watch(struct tracker *t);

enum admission tracker_room_admit(struct op *op)
{
	static const struct room_miss none;
	struct tracker *t = op->t;
	struct miss *miss = find_miss(t, op->room.key);
	/* A user has asked for the retry, or an attempt that was admitted begins again. */
	const bool is_requested = !op->failed && op->attempts > 0;
	enum room_verdict verdict;
	struct room room;

	if (!(t->room.state.guarded || op->room.size > 0) || !measure(t, &room))
		return ADMIT_FETCH;
	verdict = room_admit(&room, op->room.size, miss && !is_requested ? &miss->known : &none);
	if (verdict == ROOM_FREE)
		return ADMIT_FETCH;
	/* A collection during the pin would have to wait for it, or take its blocks. */
	if (!is_requested &&
	    (verdict == ROOM_NONE ||
	     (!cid_defined(&op->update) && (int64_t)op->room.size > room_for_pins(&room))))
		collect_if_due(t, &room, true);
	if (room.guarded && (t->gc_call || tracker_room_is_unknown(t)))
		return ADMIT_LATER;
	if (verdict == ROOM_NONE) {
		explain(t, &room, op->error);
		op->room.is_refused = true;
		return ADMIT_LOCAL;
	}
	op->room.is_watched = true;
	op->room.repo_size = room.repo_size;
	op->room.asks = atomic_load(&t->room.asks);
	op->room.offered = (uint64_t)room_for_pins(&room);
	if (miss && (!is_requested || miss->offered < op->room.offered))
		miss->offered = op->room.offered;
	if (!uv_is_active((uv_handle_t *)&t->room.timer))
		watch(t);
	return ADMIT_FETCH;
}

static bool is_watched(const struct op *op)
{
	return op->room.is_watched && !op->room.is_stopped && op->call && !op->cancelled;
}

/* A pin whose content is not found has taken no room. */
static bool has_fetched(const struct op *op)
{
	return is_watched(op) && (op->progressed || !op_is_quiet(op) || cid_defined(&op->update));
}

static void stop_pins(struct tracker *t, const struct room *room)
{
	unsigned takers = 0;

	list_each_entry (const struct op, op, &t->calling, link)
		takers += has_fetched(op);
	list_each_entry_safe (struct op, op, &t->calling, link) {
		struct miss *miss = has_fetched(op) ? find_or_add_miss(t, op->room.key) : NULL;

		if (!is_watched(op))
			continue;
		if (miss) {
			miss->stopped = op->room;
			miss->takers = takers + (op->room.asks != atomic_load(&t->room.asks));
		}
		explain(t, room, op->error);
		log_warn("stopped pinning %s: %s", cid_text(&op->cid).s, op->error);
		op->room.is_stopped = true;
		kubo_cancel(op->call);
	}
	await_size(t);
}

/* Now that the size of the repository is known, so is the room that the stopped pins have taken. */
static void note_misses(struct tracker *t, uint64_t repo_size)
{
	for (size_t i = 0; i < t->room.n_misses; i++) {
		struct miss *miss = &t->room.misses[i];
		const struct op_room *was = &miss->stopped;
		const uint64_t grown = repo_size > was->repo_size ? repo_size - was->repo_size : 0;

		if (miss->takers == 0)
			continue;
		room_note_miss(&miss->known, was->size,
			       miss->offered > was->offered ? miss->offered : was->offered,
			       grown / miss->takers);
		miss->takers = 0;
	}
}

static void wake_pins(struct tracker *t, const struct room *room)
{
	struct tracker_room *x = &t->room;
	const int64_t left = room_for_pins(room);

	if (left < x->least)
		x->least = left;
	if (!x->has_refused || t->round || tracker_is_collecting(t) || left <= 0 ||
	    left < x->least + (int64_t)room_reserve(room) / WAKE_PART ||
	    clock_mono_ms() < t->round_ended_ms + WAKE_MIN_MS + WAKE_SHARE * t->round_ms)
		return;
	x->has_refused = false;
	tracker_round(t);
}

/* ---- the timer ---- */

static void on_timer(uv_timer_t *timer)
{
	watch(timer->data);
}

static void watch(struct tracker *t)
{
	struct tracker_room *x = &t->room;
	const int64_t now = clock_mono_ms();
	const bool is_asked = now < atomic_load(&x->asked_ms) + ASKED_MS;
	bool has_watched = false, has_fetching = false;
	struct room room;
	int64_t next_ms;

	list_each_entry (const struct op, op, &t->calling, link) {
		has_watched |= op->room.is_watched && !op->room.is_stopped;
		has_fetching |= has_fetched(op);
	}
	if (t->closing || !(x->state.guarded || has_watched || x->has_refused) ||
	    !measure(t, &room))
		return;
	if (has_watched && room_for_pins(&room) <= 0)
		stop_pins(t, &room);
	x->was_wanted |= atomic_exchange(&x->is_wanted, false);
	/* A collection would wait for the running pins, and everything else for the collection. */
	if (x->was_wanted || !has_fetching)
		collect_if_due(t, &room, x->was_wanted);
	if (!x->awaits_size && room_collect_ms(&room, true) == INT64_MAX)
		x->was_wanted = false;
	wake_pins(t, &room);
	if (!has_watched && !is_asked)
		return;
	if (now >= x->next_size_ms && (is_asked || has_fetching)) {
		x->next_size_ms = now + WATCH_MAX_MS;
		tracker_refresh_repo(t);
	}
	next_ms =
	    WATCH_MIN_MS + (room_for_pins(&room) > 0 ? room_for_pins(&room) / BYTES_PER_MS : 0);
	uv_timer_start(&x->timer, on_timer,
		       (uint64_t)(next_ms < WATCH_MAX_MS ? next_ms : WATCH_MAX_MS), 0);
}

void tracker_room_tick(struct tracker *t)
{
	watch(t);
}

static void note_usable(struct tracker *t)
{
	struct room room;
	int64_t beyond = 0;

	if (t->room.state.guarded && measure(t, &room))
		beyond = (int64_t)room.repo_max - (int64_t)room.repo_size -
			 (room_for_pins(&room) > 0 ? room_for_pins(&room) : 0);
	pthread_mutex_lock(&t->lock);
	t->known.beyond_disk = beyond > 0 ? (uint64_t)beyond : 0;
	pthread_mutex_unlock(&t->lock);
}

void tracker_room_note_size(struct tracker *t)
{
	struct tracker_room *x = &t->room;
	const bool was_awaited = x->awaits_size;

	if (was_awaited && x->size_is_old) {
		await_size(t);
		return;
	}
	x->awaits_size = false;
	pthread_mutex_lock(&t->lock);
	x->state.repo_size = t->known.repo.repo_size;
	x->state.repo_max = t->known.repo.storage_max;
	if (x->state.repo_size < x->state.collected_size || (x->is_collecting && !t->gc_call))
		x->state.collected_size = x->state.repo_size;
	x->is_collecting = t->gc_call != NULL;
	pthread_mutex_unlock(&t->lock);
	note_usable(t);
	note_misses(t, x->state.repo_size);
	if (was_awaited)
		watch(t);
	if (x->blocks.s[0])
		tracker_schedule(t);
}

/* ---- any thread ---- */

int tracker_room_ask(struct tracker *t, uint64_t bytes, struct err *e)
{
	struct room room;
	bool has_hope;

	if (!measure(t, &room) || !room.guarded)
		return 0;
	atomic_store(&t->room.asked_ms, clock_mono_ms());
	atomic_fetch_add(&t->room.asks, 1);
	if (room_for_users(&room) >= (int64_t)bytes)
		return 0;
	atomic_store(&t->room.is_wanted, true);
	pthread_mutex_lock(&t->lock);
	has_hope = t->known.up &&
		   (t->room.is_collecting || t->room.state.collected_ms != room.collected_ms ||
		    /* The size of the repository is not up to date yet. */
		    clock_now_ns() - t->known.repo_ns > ASKED_MS * NS_PER_MS ||
		    room_collect_ms(&room, true) < clock_mono_ms() + PATIENCE_MS);
	has_hope &= !t->known.repo_error[0];
	pthread_mutex_unlock(&t->lock);
	if (has_hope)
		return err_set(
		    e, -EAGAIN,
		    "Kubo's disk is nearly full: try again when its garbage is collected");
	return err_set(e, -ENOSPC,
		       "Kubo's disk has only %lld MB left, of which %lld MB stay free: free space "
		       "there, or remove pins",
		       megabytes((int64_t)room.disk_free), megabytes((int64_t)room_floor(&room)));
}

uint64_t tracker_room_floor(struct tracker *t)
{
	struct room room;
	bool shares_disk;

	pthread_mutex_lock(&t->lock);
	shares_disk = t->room.shares_disk;
	pthread_mutex_unlock(&t->lock);
	return shares_disk && measure(t, &room) && room.guarded ? room_floor(&room) : 0;
}

bool tracker_lacks_room(const struct status_row *row)
{
	return row->status == STATUS_PIN_ERROR && row->error_len > strlen(NO_ROOM) &&
	       memcmp(row->error, NO_ROOM, strlen(NO_ROOM)) == 0;
}

int tracker_room_problems(struct tracker *t, struct buf *out)
{
	struct status_place place = { 0 };
	char reason[STATUS_ERROR_MAX] = "";
	struct status_row row;
	struct store_txn *txn;
	unsigned n = 0;

	if (store_read(t->opt.store, &txn) < 0)
		return 0;
	for (int i = 0; i < ERRORS_SEARCHED && status_next(txn, STATUS_PIN_ERROR, &place) == 0; i++)
		if (status_get(txn, place.serial, &row) == 0 && tracker_lacks_room(&row) &&
		    n++ == 0)
			quote_line(row.error, row.error_len, reason, sizeof(reason));
	store_read_end(txn);
	return n == 0 ? 0
		      : buf_printf(out,
				   "pinning has stopped for %u %s: %s. It resumes when there is "
				   "room. To hold no copies here, start with --on-demand\n",
				   n, n == 1 ? "pin" : "pins", reason);
}
