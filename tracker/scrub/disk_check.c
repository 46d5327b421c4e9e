#include "tracker/scrub/disk_check.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_version.h"
#include "ipfs/sync_failure.h"
#include "tracker/tracker_internal.h"
#include "util/clock.h"
#include "util/timer.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define CHECK_MS timer_ms("disk_check", 3000)
#define FETCH_MS timer_ms("heal", 30000)
/* A lost block that no pin needs stays in the list for this time, for the reads that wait for it.
 */
#define UNWANTED_MS timer_ms("unwanted_block", 120000)
/* Kubo pins nothing during a block/rm. So the next one waits this many times as long as the last
 * has taken, or for a day after a failure. */
#define RM_REST_FACTOR 20
#define RM_RETRY_MS ((int64_t)24 * 60 * 60 * 1000)

/* ---- damaged blocks ---- */

/* Forgets the lost and unreadable blocks that nothing needs, from the present one of the pass up to
 * the first that stays. Returns whether it has forgotten any. */
static bool forget_unwanted(struct tracker *tracker)
{
	struct kubo_damage damage;
	bool has_forgotten = false;
	struct cid block;

	while (kubo_damage_at(tracker->disk_check.next_block, &damage)) {
		kubo_damage_cid(&damage, &block);
		if (damage.kind == KUBO_DAMAGE_WRONG ||
		    (!damage.is_abandoned && clock_mono_ms() < damage.found_ms + UNWANTED_MS) ||
		    block_marks_have(&tracker->partials.damaged, &block))
			break;
		kubo_damage_forget(&block);
		has_forgotten = true;
	}
	return has_forgotten;
}

static void retry_healed_pins(struct tracker *tracker)
{
	const uint64_t n_healed = kubo_damage_counts().healed;

	if (n_healed != tracker->disk_check.n_healed && tracker->partials.n_copies > 0)
		tracker_retry_holes(tracker);
	tracker->disk_check.n_healed = n_healed;
}

static void on_verified(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;

	tracker->disk_check.call = NULL;
	if (status < 0 && !tracker->closing)
		log_warn("Kubo could not verify its repository: %s", e->msg);
	runtime_unref(tracker);
}

static void on_removed(void *arg, int status, const struct err *e)
{
	struct tracker *tracker = arg;
	struct disk_check *check = &tracker->disk_check;
	const int64_t now = clock_mono_ms();

	check->call = NULL;
	check->rm_due_ms =
	    now + (status < 0 ? RM_RETRY_MS : RM_REST_FACTOR * (now - check->rm_began_ms));
	if (status < 0 && !tracker->closing)
		log_warn("Kubo could not delete its damaged blocks: %s; see health/problems",
			 e->msg);
	runtime_unref(tracker);
}

static int save_wrong_block(const struct tracker *tracker, const struct buf *data, struct err *e)
{
	const struct path folder = path_in(store_folder(tracker->opt.store), DISK_CHECK_SAVED);
	const struct path file = path_in(folder.s, cid_text(&tracker->disk_check.block).s);
	int r;

	if (data->len == 0 || access(file.s, F_OK) == 0)
		return 0;
	r = path_mkdirs(folder.s, 0700, e);
	return r < 0 ? r : path_write_atomic(file.s, data->data, data->len, 0600, e);
}

static void visit_next_block(struct tracker *tracker);

/* An intact block has left the list. A block that is still missing ends this check, and the next
 * check begins after it. */
static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct tracker *tracker = arg;
	struct disk_check *check = &tracker->disk_check;
	bool goes_on = status == 0;
	struct err failure;

	check->call = NULL;
	if (status == -ENOENT && !check->is_fetching) {
		kubo_damage_add(&check->block, KUBO_DAMAGE_MISSING, NULL);
		goes_on = true;
	} else if (status == -EIO && !kubo_damage_is(&check->block, KUBO_DAMAGE_WRONG)) {
		/* The pass hurries only if its end can heal something. */
		goes_on = tracker->opt.kubo_config->heal_with_repo_verify &&
			  clock_mono_ms() >= check->rm_due_ms &&
			  kubo_damage_is(&check->block, KUBO_DAMAGE_CHANGED);
		check->next_block += goes_on;
	} else if (status == -EIO && tracker->facts.is_guarded) {
		goes_on = kubo_disk_discard(&tracker->facts.repository, &check->block);
	} else if (status == -EIO && tracker->opt.kubo_config->heal_with_repo_verify) {
		goes_on = save_wrong_block(tracker, data, &failure) == 0;
		check->n_saved += goes_on;
		check->next_block += goes_on;
		if (!goes_on)
			log_warn("%s", failure.msg);
	}
	if (!goes_on)
		check->next_block++;
	else if (!tracker->closing)
		visit_next_block(tracker);
	runtime_unref(tracker);
}

/* Lets Kubo drop the wrong blocks, if the pass over the list has saved the bytes of all. */
static int end_pass(struct tracker *tracker)
{
	struct disk_check *check = &tracker->disk_check;
	const size_t n_wrong = kubo_damage_counts().wrong;
	const bool has_saved_all = check->n_saved >= n_wrong;

	check->next_block = check->n_saved = 0;
	check->is_fetching = false;
	if (!has_saved_all || !tracker->opt.kubo_config->heal_with_repo_verify)
		return -ENOENT;
	check->rm_began_ms = clock_mono_ms();
	if (check->rm_began_ms >= check->rm_due_ms &&
	    kubo_block_rm_damaged(tracker->opt.kubo, on_removed, tracker, &check->call) == 0)
		return 0;
	if (n_wrong == 0 || kubo_damage_needs_block_rm(KUBO_DAMAGE_WRONG) ||
	    !scrub_claim_repo_verify(tracker))
		return -ENOENT;
	log_info("Kubo reads its whole repository, to drop the damaged blocks");
	return kubo_repo_verify(tracker->opt.kubo, on_verified, tracker, &check->call);
}

static void visit_next_block(struct tracker *tracker)
{
	struct disk_check *check = &tracker->disk_check;
	struct kubo_damage damage;
	int r;

	forget_unwanted(tracker);
	if (kubo_damage_at(check->next_block, &damage)) {
		kubo_damage_cid(&damage, &check->block);
		check->is_fetching = damage.kind == KUBO_DAMAGE_MISSING;
		r = kubo_block_get(tracker->opt.kubo, &check->block, !check->is_fetching, FETCH_MS,
				   on_block, tracker, &check->call);
	} else {
		r = end_pass(tracker);
	}
	if (r == 0)
		runtime_ref(tracker);
}

/* ---- a failed sync ---- */

static void work_on_failure(uv_work_t *work)
{
	struct disk_check *check = container_of(work, struct disk_check, work);

	check->has_closed = kubo_sync_read_back(&check->target, &check->stop, &check->read_back);
}

static void on_worked(uv_work_t *work, int cancelled)
{
	struct tracker *tracker = container_of(work, struct tracker, disk_check.work);
	struct disk_check *check = &tracker->disk_check;

	check->is_working = false;
	if (check->has_closed && !tracker->closing) {
		scrub_note_disk_failure(tracker, true);
		tracker_reconcile(tracker); /* It retries the failed pins. */
	}
	runtime_unref(tracker);
}

static void start_work(struct tracker *tracker)
{
	struct disk_check *check = &tracker->disk_check;

	scrub_note_disk_failure(tracker, false);
	results_describe_kubo(tracker, &check->target);
	check->is_working = true;
	runtime_ref(tracker);
	uv_queue_work(tracker->opt.loop, &check->work, work_on_failure, on_worked);
}

/* ---- the part of the tracker ---- */

void disk_check_init(struct tracker *tracker)
{
	sync_failure_load(store_folder(tracker->opt.store));
}

void disk_check_watch(struct tracker *tracker)
{
	struct kubo_sync kubo;

	results_describe_kubo(tracker, &kubo);
	if (!tracker->closing)
		kubo_sync_watch(&kubo);
}

void disk_check_note_version(struct tracker *tracker)
{
	const char *agent = tracker->monitor.known.agent;

	kubo_damage_note_agent(agent);
	if (kubo_version_is_before(agent, KUBO_VERSION_OLDEST))
		log_warn("this Kubo (%s) is older than " KUBO_VERSION_OLDEST
			 ", the oldest supported version. It stores content, but cannot repair "
			 "every damaged block: upgrade Kubo",
			 agent);
}

void disk_check_problems(const char *agent, struct problems *problems)
{
	if (kubo_version_is_before(agent, KUBO_VERSION_OLDEST) &&
	    (kubo_damage_counts().wrong > 0 || sync_failure_check(NULL) < 0))
		problems_add(problems, PROBLEM_KUBO_TOO_OLD, fact_text("agent", agent),
			     fact_text("oldest", KUBO_VERSION_OLDEST));
}

void disk_check_tick(struct tracker *tracker)
{
	struct disk_check *check = &tracker->disk_check;
	bool must_yield;

	if (!tracker->monitor.known.up) {
		kubo_sync_unwatch();
		return;
	}
	if (tracker->closing || tracker->monitor.path_call)
		return;
	retry_healed_pins(tracker);
	/* While a request for a block is open, Kubo asks no node again for a second one. So an
	 * open request of this module would make the repeated ones of a recheck useless. */
	must_yield = recheck_is_fetching(tracker);
	if (must_yield && check->call && check->is_fetching)
		kubo_cancel(check->call);
	if (clock_mono_ms() < check->due_ms)
		return;
	check->due_ms = clock_mono_ms() + CHECK_MS;
	if (check->call && check->is_fetching && forget_unwanted(tracker))
		kubo_cancel(check->call);
	else if (!check->call && !must_yield)
		visit_next_block(tracker);
	if (!check->is_working && sync_failure_check(NULL) < 0)
		start_work(tracker);
}

void disk_check_stop(struct tracker *tracker)
{
	atomic_store(&tracker->disk_check.stop, true);
	if (tracker->disk_check.call)
		kubo_cancel(tracker->disk_check.call);
	kubo_sync_unwatch();
}
