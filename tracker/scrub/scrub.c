#include "tracker/scrub/scrub.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/pinset_check.h"
#include "tracker/tracker_internal.h"
#include "types/hash.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define TURN_MS 100               /* The scrub works for this time before it rests. */
#define REST_FACTOR 4             /* It rests this many times as long as it has worked. */
#define FAST_BYTES_PER_MS 1000000 /* A fast machine hashes this much. */
#define PACED_REST_MS 1000        /* A rest for scrub_bytes_per_second is reviewed this often. */
#define SAVE_MS timer_ms("scrub_save", 60000)
#define UNSAVED_MS 60000  /* A check whose result was not stored is repeated after this time. */
#define ROWS_AT_ONCE 1000 /* The pins that one search passes, so that other work can run. */
#define ABORTS_MAX 3      /* After this many failed checks, a copy is left unchecked. */
#define BACKDATED_AT_ONCE 20000 /* The records that one batch passes. */
#define DAY_S (24 * 60 * 60)
#define INTERVAL_MAX_MS (INT64_MAX / 4 / NS_PER_MS) /* So sums of times stay in range. */

_Static_assert(SCRUB_POSITION_MAX == WALK_POSITION_MAX, "the store has room for a position");

static bool is_running(const struct scrub_record *state)
{
	return state->began_ns != state->ended_began_ns;
}

/* Returns the start of the last scrub that has checked all copies. */
static int64_t all_checked_ns(const struct scrub_record *state)
{
	return state->ended_unchecked > 0 ? state->complete_began_ns : state->ended_began_ns;
}

/* ---- the schedule: any thread ---- */

static int64_t interval_ns(const struct tracker *tracker)
{
	const int64_t ms = tracker->opt.config->scrub_interval_ms;

	return (ms < INTERVAL_MAX_MS ? ms : INTERVAL_MAX_MS) * NS_PER_MS;
}

/* Returns the Unix time of the next scrub, or 0 if there is none. The peer's ID shifts it, so that
 * the peers of a cluster scrub on different days. The first scrub comes early, since it finds the
 * copies that were never hashed. */
static int64_t due_ns(const struct tracker *tracker, const struct scrub_record *state)
{
	const int64_t interval = interval_ns(tracker), now = clock_now_ns();
	const struct peerid *self = &tracker->opt.self;
	const int64_t shift =
	    interval / 10000 * (int64_t)(hash_keyed(0, self->bytes, self->len) % 1000);
	const int64_t from_ns =
	    state->began_ns ? state->began_ns : checks_limits(tracker->opt.store)->since_ns;

	if (interval == 0)
		return 0;
	if (from_ns > now + interval) /* The clock was far ahead. */
		return now;
	return from_ns + (state->began_ns ? interval - shift : interval / 30 + 2 * shift);
}

void tracker_scrub_state(struct tracker *tracker, struct tracker_scrub *ret)
{
	struct scrub_record state;
	uint64_t pin_bytes;

	pthread_mutex_lock(&tracker->lock);
	state = tracker->scrub.state;
	pin_bytes = tracker->scrub.pin_bytes;
	pthread_mutex_unlock(&tracker->lock);
	*ret = (struct tracker_scrub){
		.is_running = is_running(&state),
		.is_fast = is_running(&state) && state.is_fast,
		.began_ns = state.began_ns,
		.ended_ns = state.ended_ns,
		.next_ns = due_ns(tracker, &state),
		.all_checked_ns = all_checked_ns(&state),
		.n_pins = state.n_pins,
		.bytes = state.bytes + pin_bytes,
		.n_healed = state.n_healed,
		.n_damaged = state.n_damaged,
		.n_unhashed = state.n_unhashed,
		.n_unchecked = state.n_unchecked,
		.total_bytes = atomic_load(&tracker->scrub.checked_bytes),
	};
	if (state.n_unchecked > 0)
		err_set(&ret->failure, -EIO, "%s", state.failure);
}

/* The problem lasts until a later scrub has ended. */
static void report_unchecked(struct tracker *tracker, struct problems *problems)
{
	const struct scrub_record *state = &tracker->scrub.state;
	uint64_t n;

	pthread_mutex_lock(&tracker->lock);
	n = state->n_unchecked > state->ended_unchecked ? state->n_unchecked
							: state->ended_unchecked;
	if (n > 0)
		problems_add(problems, PROBLEM_SCRUB_FAILED, fact_number("copies", n),
			     fact_text("reason", state->failure));
	pthread_mutex_unlock(&tracker->lock);
}

void scrub_problems(struct tracker *tracker, struct problems *problems)
{
	struct tracker_scrub scrub;

	report_unchecked(tracker, problems);
	tracker_scrub_state(tracker, &scrub);
	/* A scrub that is due begins at once, so only a running one can be late. */
	if (!scrub.is_running || scrub.next_ns == 0 ||
	    clock_now_ns() < scrub.began_ns + interval_ns(tracker) ||
	    clock_now_ns() < scrub.began_ns + DAY_S * NS_PER_S)
		return;
	problems_add(problems, PROBLEM_SCRUB_OVERDUE,
		     fact_number("days", (clock_now_ns() - scrub.began_ns) / NS_PER_S / DAY_S));
}

/* ---- saving the state ---- */

struct state_batch {
	struct store_batch batch;
	struct tracker *tracker;
	struct scrub_record state;
	/* If @backdates is set, the batch also passes the records from @from to @to. */
	bool backdates, has_more;
	struct check_place from, to;
};

static void work(struct tracker *tracker);

static int write_state(struct store_txn *txn, struct store_batch *batch)
{
	struct state_batch *saved = container_of(batch, struct state_batch, batch);
	int r = 0;

	saved->to = saved->from;
	if (saved->backdates)
		r = checks_backdate(txn, saved->state.began_ns, BACKDATED_AT_ONCE, &saved->to);
	saved->has_more = r == 1;
	return r < 0 ? r : checks_put_scrub(txn, &saved->state);
}

static void on_state_written(struct store_batch *batch, int status)
{
	struct state_batch *saved = container_of(batch, struct state_batch, batch);
	struct scrub *scrub = &saved->tracker->scrub;

	if (status < 0)
		log_warn("could not save the progress of the scrub: %s", strerror(-status));
	/* A store that cannot be written must not stop the scrub from checking copies. */
	if (saved->backdates && saved->state.began_ns == scrub->state.began_ns) {
		if (status < 0 || !saved->has_more)
			facts_set_scrub(saved->tracker, scrub->state.began_ns, false);
		scrub->backdated = saved->to;
		/* The retries of the round read the partial copies. */
		if (!saved->tracker->facts.scrub_is_backdating &&
		    saved->tracker->partials.n_copies > 0)
			tracker_reconcile(saved->tracker);
	}
	scrub->n_saving--;
	work(saved->tracker);
	runtime_unref(saved->tracker);
	free(saved);
}

static void hash_cid(const struct cid *cid, uint8_t ret[16])
{
	hash_blake2b(ret, 16, cid->bytes, cid->len);
}

/* Publishes the progress of the running check, and copies its position into the state. */
static void note_position(struct tracker *tracker)
{
	struct scrub *scrub = &tracker->scrub;
	const struct copy_check *check = &scrub->recheck.check;
	struct kubo_walk_state walk;

	if (!scrub->recheck.is_running || !check->call)
		return;
	kubo_walk_state(check->call, &walk);
	pthread_mutex_lock(&tracker->lock);
	scrub->pin_bytes = check->bytes + walk.bytes;
	if (walk.has_position && check->n_healed == 0) {
		hash_cid(check->cid, scrub->state.cid_hash);
		scrub->state.pin_began_ns =
		    walk.hashed_ns < check->checked.ns ? walk.hashed_ns : check->checked.ns;
		scrub->state.depth = walk.position.n;
		memcpy(scrub->state.indexes, walk.position.indexes,
		       walk.position.n * sizeof(*walk.position.indexes));
	}
	pthread_mutex_unlock(&tracker->lock);
}

/* A state that is not saved only makes a later run repeat some work. */
static void save_state(struct tracker *tracker)
{
	struct state_batch *saved = calloc(1, sizeof(*saved));

	tracker->scrub.saved_ms = clock_mono_ms();
	if (!saved)
		return;
	saved->tracker = tracker;
	saved->state = tracker->scrub.state;
	saved->state.after = tracker->scrub.place.serial;
	saved->state.bytes += tracker->scrub.pin_bytes;
	saved->backdates = tracker->facts.scrub_is_backdating;
	saved->from = tracker->scrub.backdated;
	saved->batch.fn = write_state;
	saved->batch.done = on_state_written;
	tracker->scrub.n_saving++;
	runtime_ref(tracker);
	store_submit(tracker->opt.store, &saved->batch);
}

bool scrub_claim_repo_verify(struct tracker *tracker)
{
	struct scrub_record *state = &tracker->scrub.state;
	const int64_t now = clock_now_ns();

	if (state->repo_verify_ns <= now && now < state->repo_verify_ns + DAY_S * NS_PER_S)
		return false;
	pthread_mutex_lock(&tracker->lock);
	state->repo_verify_ns = now;
	pthread_mutex_unlock(&tracker->lock);
	save_state(tracker);
	return true;
}

/* ---- choosing the next copy ---- */

enum search {
	SEARCH_GOES_ON,
	SEARCH_FOUND, /* scrub.recheck is prepared. */
	SEARCH_WAITS, /* The next pin is changing its status, or the store cannot be read. */
	SEARCH_ENDED, /* The stage has ended. */
};

static bool is_done(const struct tracker *tracker, const struct check_record *record)
{
	return verified_since(record, tracker->scrub.state.began_ns);
}

/* Returns whether an attempt is checking the pin @serial, and it or its base is older than the
 * scrub. The copy does not count yet, but the attempt does not read its blocks again. */
static bool has_earlier_check(const struct tracker *tracker, uint64_t serial)
{
	const struct op *op = ops_find(tracker, false, serial);

	return op && op->check.cid &&
	       (verified_is_overtaken(tracker, op->check.checked) ||
		(op->folder != 0 && verified_is_old(tracker, &op->check.base)));
}

static enum search consider_pin(struct tracker *tracker, const struct store_txn *txn,
				uint64_t serial)
{
	struct scrub *scrub = &tracker->scrub;
	struct pin *pin = &tracker->pin;
	struct check_record record;
	struct status_row status;
	struct pin_row row;

	if (has_earlier_check(tracker, serial))
		return SEARCH_WAITS;
	if (pin_state_read(txn, serial, &row, &status) < 0 || !status_was_pinned(&status) ||
	    pinset_decode(&row, pin, NULL) < 0)
		return SEARCH_GOES_ON;
	checks_get(txn, &pin->cid, &record);
	if (is_done(tracker, &record) || (record.is_doubted && status.status != STATUS_PINNED) ||
	    (scrub->state.stage == SCRUB_UNHASHED && record.checked_ns != 0) ||
	    (serial >= scrub->first_new && !verified_is_version(pin)))
		return SEARCH_GOES_ON;
	if (status.status == STATUS_PIN_QUEUED && status.attempts == 0)
		return SEARCH_WAITS;
	if (status.status != STATUS_PINNED && !pin_state_is_handover(&status))
		return SEARCH_GOES_ON;
	if (claims_block(tracker, WORK_SCRUB_OF_PIN, &pin->cid))
		return SEARCH_WAITS;
	recheck_prepare(tracker, txn, &scrub->recheck, pin, scrub->state.began_ns);
	return SEARCH_FOUND;
}

/* Considers a version that may be kept only for the history, or the guard of a part. */
static enum search consider_version(struct tracker *tracker, const struct store_txn *txn,
				    enum keep_list list, const struct cid *cid)
{
	struct scrub *scrub = &tracker->scrub;
	struct check_record record;

	checks_get(txn, cid, &record);
	if (is_done(tracker, &record) || (keep_stored_reasons(tracker, txn, cid) & KEEP_FOR_PINSET))
		return SEARCH_GOES_ON;
	/* A user may have cleaned up Kubo after a reset, which leaves records, but no unpins. */
	if (list == KEEP_LIST_RECORDS && record.is_gone && !records_of_cid(txn, cid).is_postponed)
		return SEARCH_GOES_ON;
	if (claims_block(tracker, WORK_HISTORY_RECHECK, cid))
		return SEARCH_WAITS;
	recheck_prepare_history(tracker, txn, &scrub->recheck, cid, &scrub->place, &scrub->passed,
				scrub->state.began_ns);
	/* The absence of a version that the user has given up is no damage. */
	if (scrub->recheck.check.is_local && scrub->recheck.check.is_scrub)
		return SEARCH_GOES_ON;
	return SEARCH_FOUND;
}

static enum keep_list list_of_stage(uint32_t stage)
{
	if (stage < SCRUB_LAST_VERSIONS)
		return KEEP_LIST_PINS;
	if (stage == SCRUB_PARTS)
		return KEEP_LIST_PARTS;
	return stage == SCRUB_LAST_VERSIONS ? KEEP_LIST_LAST_VERSIONS : KEEP_LIST_RECORDS;
}

static enum search search(struct tracker *tracker, const struct store_txn *txn)
{
	struct scrub *scrub = &tracker->scrub;
	const enum keep_list list = list_of_stage(scrub->state.stage);
	enum search result = SEARCH_GOES_ON;
	struct cid cid;

	for (int i = 0; i < ROWS_AT_ONCE; i++) {
		int r;

		scrub->passed = scrub->place;
		r = keep_next(txn, list, &scrub->passed, &cid);
		if (r < 0)
			return r == -ENOENT ? SEARCH_ENDED : SEARCH_WAITS;
		if (list == KEEP_LIST_PINS)
			result = consider_pin(tracker, txn, scrub->passed.serial);
		else if (cid_defined(&cid))
			result = consider_version(tracker, txn, list, &cid);
		if (result != SEARCH_GOES_ON)
			break;
		scrub->place = scrub->passed;
	}
	return result;
}

/* ---- working ---- */

static void start_check(struct tracker *tracker)
{
	const struct scrub_record *state = &tracker->scrub.state;
	struct copy_check *check = &tracker->scrub.recheck.check;
	uint8_t hash[sizeof(state->cid_hash)];

	hash_cid(check->cid, hash);
	if (check->is_scrub && memcmp(hash, state->cid_hash, sizeof(hash)) == 0 &&
	    state->depth <= WALK_POSITION_MAX && state->pin_began_ns >= state->began_ns &&
	    state->pin_began_ns <= clock_now_ns()) {
		check->checked.ns = state->pin_began_ns;
		check->resume.n = state->depth;
		memcpy(check->resume.indexes, state->indexes, sizeof(state->indexes));
	}
	recheck_start(tracker, &tracker->scrub.recheck);
}

static void publish_disk_doubt(struct tracker *tracker)
{
	const struct scrub_record *state = &tracker->scrub.state;

	facts_set_disk_doubt(tracker, state->disk_failed_ns > all_checked_ns(state));
}

static void end_stage(struct tracker *tracker)
{
	struct scrub_record *state = &tracker->scrub.state;

	pthread_mutex_lock(&tracker->lock);
	tracker->scrub.place = (struct keep_place){ .serial = 0 };
	if (state->stage == SCRUB_UNHASHED) /* The next stage tries these copies again. */
		state->n_unchecked = 0;
	if (state->stage == SCRUB_PARTS && due_has(tracker, DUE_SCRUB_PASS) &&
	    state->n_unchecked == 0)
		state->stage = SCRUB_UNHASHED; /* The cursor may have passed that version. */
	if (state->stage == SCRUB_UNHASHED)
		due_clear(tracker, DUE_SCRUB_PASS);
	if (state->stage++ >= SCRUB_PARTS) {
		if (state->n_unchecked == 0)
			state->ended_ns = clock_now_ns();
		state->complete_began_ns = all_checked_ns(state);
		state->ended_unchecked = state->n_unchecked;
		state->ended_began_ns = state->began_ns;
	}
	pthread_mutex_unlock(&tracker->lock);
	/* The next stage waits for this batch, and so finds the results of all earlier checks. */
	save_state(tracker);
	if (is_running(state))
		return;
	publish_disk_doubt(tracker);
	log_info(
	    "the scrub has checked %llu pins with %llu MB, has healed %llu blocks, and has left "
	    "%llu pins damaged",
	    (unsigned long long)state->n_pins, (unsigned long long)state->bytes / 1000000,
	    (unsigned long long)state->n_healed, (unsigned long long)state->n_damaged);
	if (state->n_unchecked > 0)
		log_warn("the scrub could not check %llu pins: %s",
			 (unsigned long long)state->n_unchecked, state->failure);
}

static void on_timer(uv_timer_t *timer);

/* Returns the length of a turn. With a limit, a turn reads about the bytes of one second at most.
 */
static uint64_t turn_length_ms(const struct tracker *tracker)
{
	const int64_t limit = tracker->opt.config->scrub_bytes_per_second;

	return limit > 0 && limit / FAST_BYTES_PER_MS < TURN_MS
		   ? (uint64_t)(limit / FAST_BYTES_PER_MS) + 1
		   : TURN_MS;
}

/* Starts the next check, unless one is running or the scrub has to wait. */
static void work(struct tracker *tracker)
{
	struct scrub *scrub = &tracker->scrub;
	struct store_txn *txn;
	enum search result;

	if (!is_running(&scrub->state) || scrub->n_saving > 0 || tracker->closing)
		return;
	if (tracker->facts.scrub_is_backdating) {
		save_state(tracker);
		return;
	}
	if (pinset_check_is_running(tracker->opt.store))
		return; /* The search would skip a damaged row. The next tick tries again. */
	if (scrub->recheck.is_running || scrub->is_resting || !gate_is_open(tracker, JOB_SCRUB) ||
	    store_read(tracker->opt.store, &txn) < 0)
		return;
	result = search(tracker, txn);
	store_read_end(txn);
	scrub->active_ms = clock_mono_ms();
	if (result == SEARCH_WAITS)
		return; /* The next tick tries again. */
	if (result == SEARCH_FOUND)
		start_check(tracker);
	else if (result == SEARCH_ENDED)
		end_stage(tracker);
	if (result != SEARCH_FOUND) {
		uv_timer_start(&scrub->timer, on_timer, 1, 0);
	} else if (!uv_is_active((uv_handle_t *)&scrub->timer) && !scrub->state.is_fast) {
		scrub->turn_ms = clock_mono_ms();
		uv_timer_start(&scrub->timer, on_timer, turn_length_ms(tracker), 0);
	}
}

/* Returns how long the limit makes a scrub rest that has read @bytes. Idle time earns no credit. */
static int64_t paced_rest_ms(struct tracker *tracker, uint64_t bytes)
{
	const int64_t limit = tracker->opt.config->scrub_bytes_per_second;
	const double now_ms = (double)clock_mono_ms();
	struct scrub *scrub = &tracker->scrub;

	if (limit == 0)
		return 0;
	if (scrub->paced_ms < now_ms - TURN_MS)
		scrub->paced_ms = now_ms - TURN_MS;
	if (bytes > scrub->paced_bytes) {
		scrub->paced_ms += 1000.0 * (double)(bytes - scrub->paced_bytes) / (double)limit;
		scrub->paced_bytes = bytes;
	}
	return scrub->paced_ms < now_ms + PACED_REST_MS ? (int64_t)(scrub->paced_ms - now_ms)
							: PACED_REST_MS;
}

/* Returns how much longer the scrub has to rest. The reads that had begun before the rest count as
 * work. The limit delays no healing, because a copy that heals slowly stops counting. */
static int64_t rest_left_ms(struct tracker *tracker)
{
	struct scrub *scrub = &tracker->scrub;
	struct kubo_walk_state walk = { .bytes = 0 };
	uint64_t bytes = scrub->state.bytes;
	int64_t for_limit_ms, for_work_ms;

	if (scrub->recheck.is_running && scrub->recheck.check.call) {
		kubo_walk_state(scrub->recheck.check.call, &walk);
		if (!walk.is_fetching)
			scrub->active_ms = walk.active_ms;
	}
	if (scrub->state.is_fast)
		return 0;
	if (scrub->recheck.is_running && !scrub->is_restarted)
		bytes += scrub->recheck.check.bytes + walk.bytes;
	for_limit_ms = walk.is_fetching ? 0 : paced_rest_ms(tracker, bytes);
	if (scrub->turn_ms == 0)
		return for_limit_ms;
	for_work_ms =
	    scrub->active_ms + REST_FACTOR * (scrub->active_ms - scrub->turn_ms) - clock_mono_ms();
	return for_work_ms > for_limit_ms ? for_work_ms : for_limit_ms;
}

/* Begins or continues a rest, or begins the next turn of work. */
static void on_timer(uv_timer_t *timer)
{
	struct tracker *tracker = timer->data;
	struct scrub *scrub = &tracker->scrub;
	const int64_t left_ms = rest_left_ms(tracker);

	scrub->is_resting = left_ms > 0;
	if (scrub->recheck.is_running && scrub->recheck.check.call)
		kubo_walk_pause(scrub->recheck.check.call, scrub->is_resting);
	if (scrub->is_resting) {
		uv_timer_start(timer, on_timer, (uint64_t)left_ms, 0);
		return;
	}
	scrub->turn_ms = scrub->recheck.is_running ? clock_mono_ms() : 0;
	if (scrub->recheck.is_running && !scrub->state.is_fast)
		uv_timer_start(timer, on_timer, turn_length_ms(tracker), 0);
	work(tracker);
}

/* Returns whether the checks of one copy fail repeatedly although Kubo stays available. One
 * check is enough if the previous copy has failed in the same way, since all copies may. */
static bool gives_up(struct tracker *tracker, enum recheck_result result)
{
	struct scrub *scrub = &tracker->scrub;

	if (result != RECHECK_ABORTED || scrub->recheck.check.is_cancelled ||
	    scrub->kubo_changes != tracker->monitor.n_changes) {
		scrub->n_aborted = 0;
		scrub->given_up_code = 0;
	} else {
		scrub->n_aborted++;
	}
	scrub->kubo_changes = tracker->monitor.n_changes;
	if (scrub->n_aborted == 0 ||
	    (scrub->n_aborted < ABORTS_MAX && scrub->recheck.failure.code != scrub->given_up_code))
		return false;
	scrub->n_aborted = 0;
	scrub->given_up_code = scrub->recheck.failure.code;
	return true;
}

static void on_checked(struct recheck *recheck, enum recheck_result result)
{
	struct tracker *tracker = container_of(recheck, struct tracker, scrub.recheck);
	struct scrub *scrub = &tracker->scrub;
	struct scrub_record *state = &scrub->state;
	const bool is_unchecked = gives_up(tracker, result);
	/* A check from before a new start does not count for the new scrub. */
	const bool counts =
	    (result == RECHECK_WHOLE || result == RECHECK_DAMAGED || is_unchecked) &&
	    !scrub->is_restarted;

	pthread_mutex_lock(&tracker->lock);
	scrub->pin_bytes = 0;
	state->bytes += scrub->is_restarted ? 0 : recheck->check.bytes;
	state->n_healed += recheck->check.n_healed;
	if (counts && is_unchecked) {
		state->n_unchecked++;
		snprintf(state->failure, sizeof(state->failure), "%.120s: %.380s",
			 cid_text(&recheck->cid).s, recheck->failure.msg);
	}
	if (counts) {
		state->n_pins += !is_unchecked;
		state->n_damaged += result == RECHECK_DAMAGED;
		state->n_unhashed += recheck->check.n_unhashed;
		scrub->place = scrub->passed;
		memset(state->cid_hash, 0, sizeof(state->cid_hash));
	}
	pthread_mutex_unlock(&tracker->lock);
	scrub->active_ms = clock_mono_ms();
	if (result == RECHECK_UNSAVED && !tracker->closing) {
		scrub->is_resting = true;
		uv_timer_start(&scrub->timer, on_timer, UNSAVED_MS, 0);
	}
	if (!counts && !scrub->is_restarted)
		return; /* The next tick tries again. */
	scrub->is_restarted = false;
	work(tracker);
}

/* ---- the part of the tracker ---- */

/* The salt changes with the stored state, so not even a crash brings back the entries from before
 * a scrub or a failed sync. */
static uint64_t salt_of_entries(const struct tracker *tracker)
{
	const int64_t times[] = { checks_limits(tracker->opt.store)->since_ns,
				  tracker->scrub.state.began_ns,
				  tracker->scrub.state.disk_failed_ns };

	return hash_keyed(0, times, sizeof(times));
}

static void begin(struct tracker *tracker, bool is_fast)
{
	struct scrub *scrub = &tracker->scrub;
	const struct scrub_record last = scrub->state;
	struct store_info info;

	scrub->is_restarted = scrub->recheck.is_running;
	if (scrub->is_restarted)
		copy_check_cancel(&scrub->recheck.check);
	scrub->first_new =
	    store_info_read(tracker->opt.store, &info) == 0 ? info.next_serial : UINT64_MAX;
	scrub->given_up_code = 0;
	due_clear(tracker, DUE_SCRUB);
	scrub->backdated = (struct check_place){ { 0 } };
	scrub->place = (struct keep_place){ .serial = 0 };
	pthread_mutex_lock(&tracker->lock);
	scrub->state = (struct scrub_record){ .began_ns = clock_now_ns(),
					      .ended_ns = last.ended_ns,
					      .ended_began_ns = last.ended_began_ns,
					      .ended_unchecked = last.ended_unchecked,
					      .complete_began_ns = last.complete_began_ns,
					      .repo_verify_ns = last.repo_verify_ns,
					      .disk_failed_ns = last.disk_failed_ns,
					      .is_fast = is_fast };
	memcpy(scrub->state.failure, last.failure, sizeof(last.failure));
	scrub->state.began_ns += !is_running(&scrub->state);
	pthread_mutex_unlock(&tracker->lock);
	facts_set_scrub(tracker, scrub->state.began_ns, true);
	scrub->paced_ms = 0;
	scrub->paced_bytes = 0;
	subtrees_renew(&tracker->subtrees, salt_of_entries(tracker));
	pinset_check_request(tracker->opt.store);
	log_info("the scrub begins to check all copies of this peer");
	save_state(tracker);
	uv_timer_start(&scrub->timer, on_timer, 0, 0);
}

int tracker_scrub(struct tracker *tracker, bool is_fast)
{
	if (tracker->closing)
		return -ECANCELED;
	begin(tracker, is_fast);
	return 0;
}

void scrub_note_disk_failure(struct tracker *tracker, bool is_over)
{
	subtrees_forget(&tracker->subtrees);
	if (!is_over && atomic_load(&tracker->facts.doubts_disk))
		return;
	pthread_mutex_lock(&tracker->lock);
	tracker->scrub.state.disk_failed_ns = clock_now_ns();
	pthread_mutex_unlock(&tracker->lock);
	facts_set_disk_doubt(tracker, true);
	subtrees_renew(&tracker->subtrees, salt_of_entries(tracker));
	if (is_over && interval_ns(tracker) != 0)
		begin(tracker, false);
	else
		save_state(tracker);
}

bool scrub_is_running(const struct tracker *tracker)
{
	return is_running(&tracker->scrub.state);
}

void scrub_tick(struct tracker *tracker)
{
	struct scrub *scrub = &tracker->scrub;
	const int64_t now = clock_now_ns();

	if (tracker->closing)
		return;
	if (!is_running(&scrub->state)) {
		const int64_t next_ns = due_ns(tracker, &scrub->state);

		if (next_ns != 0 && (next_ns <= now || due_has(tracker, DUE_SCRUB)))
			begin(tracker, false);
		return;
	}
	/* After the clock was set back, no check would count as recent enough. */
	if (scrub->state.began_ns > now + NS_PER_S)
		begin(tracker, scrub->state.is_fast);
	note_position(tracker);
	if (clock_mono_ms() >= scrub->saved_ms + SAVE_MS && scrub->active_ms > scrub->saved_ms)
		save_state(tracker);
	work(tracker);
}

void scrub_init(struct tracker *tracker)
{
	struct scrub *scrub = &tracker->scrub;
	struct store_txn *txn;

	runtime_open_timer(tracker, &scrub->timer);
	scrub->recheck.done = on_checked;
	scrub->saved_ms = clock_mono_ms();
	scrub->first_new = UINT64_MAX;
	if (store_read(tracker->opt.store, &txn) == 0) {
		checks_get_scrub(txn, &scrub->state);
		scrub->first_new = store_info(txn)->next_serial;
		store_read_end(txn);
	}
	scrub->place.serial = scrub->state.after;
	facts_set_scrub(tracker, scrub->state.began_ns,
			is_running(&scrub->state) && scrub->state.n_pins == 0);
	scrub->paced_bytes = scrub->state.bytes;
	subtrees_init(&tracker->subtrees, store_folder(tracker->opt.store),
		      salt_of_entries(tracker));
	if (!is_running(&scrub->state)) /* Entries without covers are of little other use. */
		subtrees_forget(&tracker->subtrees);
	publish_disk_doubt(tracker);
}

void scrub_stop(struct tracker *tracker)
{
	note_position(tracker);
	if (is_running(&tracker->scrub.state))
		save_state(tracker);
	runtime_close_timer(&tracker->scrub.timer);
}
