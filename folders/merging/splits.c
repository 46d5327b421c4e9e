/*
 * A pass updates the index of the present versions on the pool, and takes a census. The loop then
 * replaces the census that other threads read. A pass starts after each change of a pin. While
 * there are splits, one also starts each second, because members go up and down, and heads finish
 * downloading.
 */
#include "folders/merging/splits.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/pins/candidates.h"
#include "cluster/safety/complete.h"
#include "folders/internal.h"
#include "folders/merging/census.h"
#include "folders/merging/census_text.h"
#include "folders/versions/supersede.h"
#include "folders/versions/versions.h"
#include "tracker/kubo.h"
#include "util/array.h"
#include "util/backoff.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/timer.h"

#define LOG_AREA "files"
#include "util/log.h"

#define TURN_MS timer_ms("merge_turn", 5000)    /* the wait per step of split.rank */
#define RETRY_MS timer_ms("merge_retry", 10000) /* the first pause after a failure */
#define UNCHANGED_MS 1000 /* the first pause if an attempt neither fails nor changes the heads */
#define PAUSE_MAX_MS (5 * 60 * 1000)
/* Each pass adds a pause of REST_SHARE times its duration. Up to CREDIT_MS of earlier idle time
 * counts towards these pauses. */
#define REST_SHARE 10
#define CREDIT_MS 1000

/* The input and the result of one pass. The loop does not touch it while the thread pool runs the
 * pass. */
struct pass {
	uv_work_t work;
	bool restarts, is_in_step;
	struct buf changed; /* uint64_t: serials, which are kept if the pass fails */
	struct candidates_view *members;
	struct census census;
	int64_t took_ms;
	int status;
};

/* A merge between splits_take_merge and splits_end_merge. */
struct attempt {
	uint64_t actor;             /* census_actor_of this peer's head */
	uint64_t state, heads_hash; /* as in struct split */
};

struct splits {
	struct folders *folders;
	struct pass pass;
	bool running, superseding;
	bool has_searched, restart_due, is_due;
	struct buf changed; /* uint64_t: serials for the next pass */
	int64_t rest_until_ms, supersede_again_ms;
	uint64_t first_new_serial; /* pins from this one on have arrived after the start */
	int failure;               /* the error of the last request, which is logged once */

	_Atomic int64_t due_ms;  /* no merge is due before this time */
	_Atomic uint64_t passes; /* the number of the last pass that has begun */
	/* Protects the remaining fields. Only the loop replaces the census. */
	pthread_mutex_t lock;
	struct census census;
	uint64_t census_pass; /* the number of the pass that took @census, or 0 */
	bool is_kubo_up;
	bool was_in_step; /* The peer had all announced changes while it took @census. */
	struct attempt *attempts;
	size_t n_attempts;
};

int splits_new(struct folders *folders)
{
	struct splits *splits = calloc(1, sizeof(*splits));

	if (!splits)
		return -ENOMEM;
	splits->folders = folders;
	splits->first_new_serial = cluster_next_serial(folders->cluster);
	atomic_store(&splits->due_ms, INT64_MAX);
	pthread_mutex_init(&splits->lock, NULL);
	folders->splits = splits;
	return 0;
}

void splits_free(struct folders *folders)
{
	struct splits *splits = folders->splits;

	if (!splits)
		return;
	census_deinit(&splits->census);
	buf_deinit(&splits->pass.changed);
	buf_deinit(&splits->changed);
	pthread_mutex_destroy(&splits->lock);
	free(splits->attempts);
	free(splits);
}

/* ---- whose turn it is: under the lock ---- */

static bool may_change_pins(const struct cluster *cluster)
{
	return cluster->opt.kubo && !cluster->opt.offline && !cluster->opt.read_only &&
	       !cluster->opt.config->follower_mode;
}

/* Returns when it is this peer's turn to act on @split, or INT64_MAX if none of the heads is
 * allocated to this peer. */
static int64_t turn_of(const struct split *split)
{
	return split->pins[0]->is_allocated ? split->progress.since_ms + split->rank * TURN_MS
					    : INT64_MAX;
}

static bool is_being_merged(const struct splits *splits, const struct split *split)
{
	for (size_t i = 0; i < splits->n_attempts; i++)
		for (size_t k = 0; k < split->n_heads; k++)
			if (version_vector_find(&split->pins[k]->vector, splits->attempts[i].actor))
				return true;
	return false;
}

static bool is_refused(const struct split *split)
{
	return split->progress.error.code == -E2BIG &&
	       split->progress.tried_heads == split->heads_hash;
}

/* A peer that catches up gets the newest version before it learns that its own old one is replaced.
 * After forgetting, the version vectors no longer show that either. */
static bool awaits_history(const struct splits *splits, const struct split *split)
{
	for (size_t i = 0; !splits->was_in_step && i < split->n_heads; i++)
		for (size_t k = 0; k < split->n_heads; k++)
			if (version_vector_has_outrun(&split->pins[i]->vector,
						      &split->pins[k]->vector))
				return true;
	return false;
}

/* Returns when this peer is to merge the heads, or INT64_MAX if it has to wait for a change. */
static int64_t merge_time(const struct splits *splits, const struct split *split)
{
	const int64_t turn_ms = turn_of(split);

	if (split->n_mergeable < 2 || !splits->is_kubo_up || is_refused(split) ||
	    splits->census_pass < split->progress.first_pass || is_being_merged(splits, split) ||
	    awaits_history(splits, split))
		return INT64_MAX;
	return turn_ms > split->progress.retry_ms ? turn_ms : split->progress.retry_ms;
}

/* Sets splits.due_ms, and returns the split that is due then, or NULL. */
static struct split *schedule(struct splits *splits)
{
	const size_t n = splits->folders->merge && may_change_pins(splits->folders->cluster)
			     ? splits->census.n_splits
			     : 0;
	int64_t first_ms = INT64_MAX;
	struct split *first = NULL;

	for (size_t i = 0; i < n; i++) {
		const int64_t time = merge_time(splits, &splits->census.splits[i]);

		if (time < first_ms) {
			first_ms = time;
			first = &splits->census.splits[i];
		}
	}
	atomic_store(&splits->due_ms, first_ms);
	return first;
}

/* ---- covered pins: loop's thread ---- */

static void on_superseded(struct cluster_request *rq, int status)
{
	struct splits *splits = rq->arg;

	splits->superseding = false;
	splits->supersede_again_ms = status < 0 ? clock_mono_ms() + RETRY_MS : 0;
	if (status < 0 && status != splits->failure && !splits->folders->cluster->closing)
		log_warn("could not supersede outdated versions: %s; retrying", rq->error.msg);
	splits->failure = status < 0 ? status : 0;
	cluster_request_free(rq);
}

static size_t list_covered(struct splits *splits, struct covered_pin ret[SUPERSEDE_PINS_MAX])
{
	const int64_t now_ms = clock_mono_ms();
	size_t n = 0;

	for (size_t i = 0; i < splits->census.n_splits; i++) {
		const struct split *split = &splits->census.splits[i];

		if (turn_of(split) > now_ms)
			continue;
		for (size_t k = split->n_heads; k < split->n_pins && n < SUPERSEDE_PINS_MAX; k++) {
			cid_copy(&ret[n].cid, &split->pins[k]->vector.cid);
			cid_copy(&ret[n++].successor, &split->pins[k]->successor->vector.cid);
		}
	}
	return n;
}

static void supersede_covered(struct splits *splits)
{
	struct cluster_request *rq = NULL;
	struct retention_clock clock;
	struct covered_pin *pins;
	size_t n;

	if (splits->census.n_splits == 0 || splits->superseding ||
	    clock_mono_ms() < splits->supersede_again_ms ||
	    !may_change_pins(splits->folders->cluster) ||
	    cluster_importing(splits->folders->cluster))
		return;
	pins = malloc(SUPERSEDE_PINS_MAX * sizeof(*pins));
	n = pins ? list_covered(splits, pins) : 0;
	if (n > 0) {
		clock = versions_clock(splits->folders);
		rq = supersede_covered_new(pins, n, &clock);
	}
	free(pins);
	if (!rq)
		return; /* the next pass tries again */
	rq->done = on_superseded;
	rq->arg = splits;
	splits->superseding = true;
	cluster_post(splits->folders->cluster, rq);
}

/* ---- passes ---- */

static void pass_work(uv_work_t *work)
{
	struct splits *splits = container_of(work, struct splits, pass.work);
	const int64_t began_ms = clock_mono_ms();
	struct pass *pass = &splits->pass;

	pass->status = present_update(&splits->census.index, &pass->changed, pass->restarts,
				      splits->folders->cluster->opt.store, &pass->census.index);
	if (pass->status == 0)
		pass->status = census_take(&pass->census, splits->folders->cluster, pass->members,
					   pass->is_in_step);
	pass->took_ms = clock_mono_ms() - began_ms;
}

/* Copies the timers and errors of the census @old to @census. */
static void carry_over(const struct census *old, struct census *census)
{
	const int64_t now_ms = clock_mono_ms();

	for (size_t i = 0; i < census->n_splits; i++) {
		struct split *split = &census->splits[i];

		split->progress.since_ms = now_ms;
		for (size_t k = 0; split->n_heads > 1 && k < split->n_heads; k++) {
			const struct census_pin *was = census_find_pin(old, split->pins[k]->serial);

			split->pins[k]->apart_ms = was && was->apart_ms ? was->apart_ms : now_ms;
		}
	}
	for (size_t i = 0; i < old->n_splits; i++) {
		const struct split *was = &old->splits[i];
		struct split *split = census_find_split(census, was->actor);

		if (!split || (was->n_mergeable < 2 && split->n_mergeable > 1))
			continue;
		split->progress = was->progress;
		if (stamp_compare(split->last_merge, was->last_merge) > 0)
			split->progress.since_ms = now_ms;
		if (split->state != was->state)
			split->progress.retry_ms = split->progress.pause_ms = 0;
	}
}

static bool is_kubo_up(struct cluster *cluster)
{
	struct tracker_kubo kubo = { .up = true };

	if (cluster->tracker)
		tracker_kubo(cluster->tracker, &kubo);
	return kubo.up;
}

static bool is_in_step(const struct cluster *cluster)
{
	return cluster_caught_up(cluster) && !cluster_is_behind(cluster, false);
}

/* Makes the census of @pass the current one, and leaves the old census in @pass. */
static void use_pass(struct splits *splits, struct pass *pass)
{
	const bool is_up = is_kubo_up(splits->folders->cluster);
	const bool was_in_step = pass->is_in_step && is_in_step(splits->folders->cluster);
	struct census old;

	census_announce_conflicts(splits->folders->cluster, &splits->census, &pass->census,
				  splits->census_pass == 0 ? splits->first_new_serial : 0);
	pthread_mutex_lock(&splits->lock);
	carry_over(&splits->census, &pass->census);
	old = splits->census;
	splits->census = pass->census;
	splits->census_pass = atomic_load(&splits->passes);
	splits->is_kubo_up = is_up;
	splits->was_in_step = was_in_step;
	schedule(splits);
	pthread_mutex_unlock(&splits->lock);
	pass->census = old;
	pass->restarts = false;
	buf_deinit(&pass->changed);
	supersede_covered(splits);
}

static void begin_pass(struct splits *splits);

static void pass_done(uv_work_t *work, int cancelled)
{
	struct splits *splits = container_of(work, struct splits, pass.work);
	const int64_t now_ms = clock_mono_ms();
	struct pass *pass = &splits->pass;

	splits->running = false;
	if (splits->rest_until_ms < now_ms - CREDIT_MS)
		splits->rest_until_ms = now_ms - CREDIT_MS;
	splits->rest_until_ms += pass->restarts ? 0 : REST_SHARE * pass->took_ms;
	if (cancelled || pass->status < 0) {
		splits->is_due = true;
		splits->rest_until_ms = now_ms + RETRY_MS;
	} else if (!splits->folders->cluster->closing) {
		use_pass(splits, pass);
	}
	census_deinit(&pass->census);
	candidates_view_free(pass->members);
	begin_pass(splits);
	work_end(splits->folders->cluster);
}

/* If a pass is due but cannot begin, the next tick tries again. */
static void begin_pass(struct splits *splits)
{
	struct folders *folders = splits->folders;
	struct cluster *cluster = folders->cluster;
	struct pass *pass = &splits->pass;

	if (!splits->is_due || !splits->has_searched || splits->running || cluster->closing ||
	    clock_mono_ms() < splits->rest_until_ms ||
	    buf_append(&pass->changed, splits->changed.data, splits->changed.len) < 0)
		return;
	buf_deinit(&splits->changed);
	pass->restarts |= splits->restart_due;
	pass->is_in_step = is_in_step(cluster);
	if (cluster_candidates(cluster, &pass->members) < 0)
		return;
	atomic_fetch_add(&splits->passes, 1);
	if (uv_queue_work(cluster->opt.loop, &pass->work, pass_work, pass_done) < 0) {
		candidates_view_free(pass->members);
		return;
	}
	splits->is_due = splits->restart_due = false;
	splits->running = true;
	work_begin(cluster);
}

void splits_tick(struct folders *folders)
{
	struct splits *splits = folders->splits;

	splits->is_due |=
	    splits->census.n_splits > 0 || splits->census.index.lacks_names ||
	    (splits->census.n_pins > 0 && splits->pass.is_in_step != is_in_step(folders->cluster));
	begin_pass(splits);
}

bool splits_may_salvage(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;

	return folders->merge && may_change_pins(cluster) && !cluster_importing(cluster) &&
	       is_in_step(cluster) && is_kubo_up(cluster);
}

int splits_restart(struct folders *folders, const struct buf *serials)
{
	struct splits *splits = folders->splits;
	const int r = buf_append(&splits->changed, serials->data, serials->len);

	if (r < 0)
		return r;
	splits->has_searched = splits->restart_due = splits->is_due = true;
	begin_pass(splits);
	return 0;
}

int splits_note_pin(struct folders *folders, uint64_t serial, bool may_be_version)
{
	struct splits *splits = folders->splits;
	int r;

	/* Any pin can have the name of a version, but many clusters have no versions. */
	if (!may_be_version && splits->census.index.n == 0 && !splits->running)
		return 0;
	r = buf_append(&splits->changed, &serial, sizeof(serial));
	splits->is_due = true;
	begin_pass(splits);
	return r;
}

/* ---- any thread ---- */

static int copy_heads(const struct split *split, struct version_vector **ret)
{
	struct version_vector *heads = calloc(split->n_mergeable, sizeof(*heads));
	int r = heads ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < split->n_mergeable; i++)
		r = version_vector_copy(&heads[i], &split->pins[i]->vector);
	if (r == 0) {
		*ret = heads;
		return 0;
	}
	for (size_t i = 0; heads && i < split->n_mergeable; i++)
		version_vector_deinit(&heads[i]);
	free(heads);
	return r;
}

bool splits_take_merge(struct folders *folders, struct version_vector **ret, size_t *ret_n)
{
	struct splits *splits = folders->splits;
	const int64_t now_ms = clock_mono_ms();
	const struct split *split;
	bool is_taken;

	if (now_ms < atomic_load(&splits->due_ms) || cluster_importing(folders->cluster))
		return false;
	pthread_mutex_lock(&splits->lock);
	split = schedule(splits);
	is_taken = split && atomic_load(&splits->due_ms) <= now_ms &&
		   array_room(splits->attempts, splits->n_attempts) == 0 &&
		   copy_heads(split, ret) == 0;
	if (is_taken) {
		*ret_n = split->n_mergeable;
		splits->attempts[splits->n_attempts++] =
		    (struct attempt){ census_actor_of(&split->pins[0]->vector), split->state,
				      split->heads_hash };
	}
	pthread_mutex_unlock(&splits->lock);
	return is_taken;
}

/* Records the result of @attempt, and sets the pause before the next one. The pause applies only to
 * the same heads: carry_over ends it when they change. */
static void note_result(struct splits *splits, const struct attempt *attempt, const struct err *e)
{
	struct split *split = census_find_split(&splits->census, attempt->actor);
	const bool has_failed = e && e->code != -ECANCELED;
	const int64_t least_ms = has_failed ? RETRY_MS : UNCHANGED_MS;
	struct split_progress *progress;

	if (!split)
		return;
	progress = &split->progress;
	progress->first_pass = atomic_load(&splits->passes) + 1;
	progress->error = has_failed ? *e : (struct err){ 0 };
	progress->tried_heads = attempt->heads_hash;
	if (split->state != attempt->state)
		return;
	progress->pause_ms = backoff_next_ms(progress->pause_ms, least_ms, PAUSE_MAX_MS);
	/* The last pause can be a short one, after an attempt that did not fail. */
	if (progress->pause_ms < least_ms)
		progress->pause_ms = least_ms;
	progress->retry_ms = clock_mono_ms() + progress->pause_ms;
}

void splits_end_merge(struct folders *folders, const struct version_vector *own,
		      const struct err *e)
{
	struct splits *splits = folders->splits;

	pthread_mutex_lock(&splits->lock);
	for (size_t i = 0; i < splits->n_attempts; i++) {
		if (splits->attempts[i].actor != census_actor_of(own))
			continue;
		note_result(splits, &splits->attempts[i], e);
		splits->attempts[i] = splits->attempts[--splits->n_attempts];
		break;
	}
	schedule(splits);
	pthread_mutex_unlock(&splits->lock);
}

int splits_list_relatives(struct folders *folders, const struct version_vector *vector,
			  struct buf *ret)
{
	struct splits *splits = folders->splits;
	int r;

	pthread_mutex_lock(&splits->lock);
	r = splits->census_pass == 0 ? -EAGAIN
				     : present_relatives(&splits->census.index, vector, ret);
	pthread_mutex_unlock(&splits->lock);
	return r;
}

int folders_conflicts(struct folders *folders, struct buf *out)
{
	struct splits *splits = folders->splits;
	int r;

	pthread_mutex_lock(&splits->lock);
	r = census_list_conflicts(&splits->census, out);
	pthread_mutex_unlock(&splits->lock);
	return r;
}

int folders_conflict_paths(struct folders *folders, struct buf *out)
{
	struct splits *splits = folders->splits;
	int r;

	pthread_mutex_lock(&splits->lock);
	r = census_conflict_paths(&splits->census, out);
	pthread_mutex_unlock(&splits->lock);
	return r;
}

void splits_problems(struct folders *folders, struct problems *problems)
{
	struct splits *splits = folders->splits;

	pthread_mutex_lock(&splits->lock);
	census_report(&splits->census, folders->merge ? NULL : folders->cluster->opt.config_folder,
		      problems);
	pthread_mutex_unlock(&splits->lock);
}

int splits_list_present(struct folders *folders, struct buf *ret)
{
	struct splits *splits = folders->splits;
	int r;

	pthread_mutex_lock(&splits->lock);
	r = present_all(&splits->census.index, ret);
	pthread_mutex_unlock(&splits->lock);
	return r;
}
