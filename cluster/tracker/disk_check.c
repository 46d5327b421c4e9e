#include "cluster/tracker/disk_check.h"

#include <errno.h>

#include "cluster/tracker/tracker_internal.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/sync_failure.h"
#include "util/clock.h"
#include "util/timer.h"

#define CHECK_MS timer_ms("disk_check", 3000)

/* ---- damaged blocks ---- */

static void read_next_block(struct tracker *tracker);

/* kubo_block_get has removed an intact block from the list. A block that is still damaged ends this
 * check, and the next check begins after it. */
static void on_block(void *arg, int status, struct buf *data, const struct err *e)
{
	struct tracker *tracker = arg;
	struct disk_check *check = &tracker->disk_check;

	check->call = NULL;
	if (status == -ENOENT)
		kubo_damage_remove(&check->block);
	if (status < 0 && status != -ENOENT)
		check->next_block++;
	else if (!tracker->closing)
		read_next_block(tracker);
	runtime_unref(tracker);
}

static void read_next_block(struct tracker *tracker)
{
	struct disk_check *check = &tracker->disk_check;

	if (!kubo_damage_at(check->next_block, &check->block))
		check->next_block = 0;
	if (kubo_damage_at(check->next_block, &check->block) &&
	    kubo_block_get(tracker->opt.kubo, &check->block, true,
			   tracker->opt.kubo_config->ipfs_request_timeout_ms, on_block, tracker,
			   &check->call) == 0)
		runtime_ref(tracker);
}

/* ---- a failed sync ---- */

/* Returns whether a pin or a kept copy can still count as complete because Kubo lists it. */
static bool has_unchecked_pins(struct tracker *tracker)
{
	struct store_txn *txn;
	uint64_t serial;
	bool ret;

	if (store_read(tracker->opt.store, &txn) < 0)
		return true;
	ret = store_info(txn)->by_status[STATUS_PIN_QUEUED] ||
	      store_info(txn)->by_status[STATUS_PIN_ERROR] ||
	      pin_state_next_unchecked(txn, 0, &serial) != -ENOENT;
	store_read_end(txn);
	return ret;
}

static void work_on_failure(uv_work_t *work)
{
	struct disk_check *check = container_of(work, struct disk_check, work);

	check->has_closed = kubo_sync_read_back(&check->target, &check->stop, &check->read_back);
}

static void forget_failure(uv_work_t *work)
{
	container_of(work, struct disk_check, work)->has_closed = false;
	sync_failure_forget();
}

static void on_worked(uv_work_t *work, int cancelled)
{
	struct tracker *tracker = container_of(work, struct tracker, disk_check.work);
	struct disk_check *check = &tracker->disk_check;

	check->is_working = false;
	if (check->has_closed && !tracker->closing)
		check->on_closed(tracker);
	runtime_unref(tracker);
}

static void start_work(struct tracker *tracker, uv_work_cb work)
{
	struct disk_check *check = &tracker->disk_check;

	results_describe_kubo(tracker, &check->target);
	check->is_working = true;
	runtime_ref(tracker);
	uv_queue_work(tracker->opt.loop, &check->work, work, on_worked);
}

/* ---- the part of the tracker ---- */

void disk_check_init(struct tracker *tracker, void (*on_closed)(struct tracker *tracker))
{
	tracker->disk_check.on_closed = on_closed;
	sync_failure_load(store_folder(tracker->opt.store));
}

void disk_check_watch(struct tracker *tracker)
{
	struct kubo_sync kubo;

	results_describe_kubo(tracker, &kubo);
	if (!tracker->closing)
		kubo_sync_watch(&kubo);
}

void disk_check_tick(struct tracker *tracker)
{
	struct disk_check *check = &tracker->disk_check;

	if (!tracker->monitor.known.up) {
		kubo_sync_unwatch();
		return;
	}
	if (tracker->closing || tracker->monitor.path_call || clock_mono_ms() < check->due_ms)
		return;
	check->due_ms = clock_mono_ms() + CHECK_MS;
	if (!check->call)
		read_next_block(tracker);
	if (check->is_working || !sync_failure_exists())
		return;
	if (sync_failure_check(NULL) < 0)
		start_work(tracker, work_on_failure);
	else if (!has_unchecked_pins(tracker))
		start_work(tracker, forget_failure);
}

void disk_check_stop(struct tracker *tracker)
{
	atomic_store(&tracker->disk_check.stop, true);
	if (tracker->disk_check.call)
		kubo_cancel(tracker->disk_check.call);
	kubo_sync_unwatch();
}

int tracker_disk_problems(struct buf *out)
{
	const int r = sync_failure_problems(out);

	return r < 0 ? r : kubo_damage_problems(out);
}
