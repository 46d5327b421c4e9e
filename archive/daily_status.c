#include "archive/daily_status.h"

#include <inttypes.h>
#include <string.h>

#include "types/versions/time_name.h"
#include "util/clock.h"
#include "util/rfc3339.h"

static const char *describe_step(enum archive_command step)
{
	switch (step) {
	case ARCHIVE_SAVE:
		return "saving; archive/result shows the progress";
	case ARCHIVE_CHECK:
		return "checking; archive/result shows the progress";
	case ARCHIVE_PRUNE:
		return "removing old snapshots; archive/result shows the progress";
	default:
		return "looking for the disk";
	}
}

static const char *describe_state(const struct daily_plan *plan, const struct daily_disk *disk,
				  int64_t now_ms)
{
	if (plan->run.exists && disk == &plan->disks[plan->run.disk])
		return describe_step(plan->run.step);
	if (disk->finished_day == last_save_day(now_ms))
		return disk->is_incomplete ? "done for today, but the snapshot is incomplete"
					   : "done for today";
	if (daily_is_resting(plan->rest, now_ms))
		return "waiting until an hour after your last command in archive/";
	if (!daily_is_resting(disk->rest, now_ms) || disk->outcome == DAILY_PASSED)
		return "due; it begins when this peer has pins, has caught up, and runs no other "
		       "backup";
	if (disk->outcome == DAILY_ABSENT)
		return "waiting for the disk; on a new disk, create this folder, and write its "
		       "path once more";
	if (disk->outcome == DAILY_DEFERRED)
		return "waiting, since the archive is in use or its disk does not answer";
	return disk->rest.until_ms == INT64_MAX
		   ? "refused; remove the cause, and restart pinfs or write this path"
		   : "waiting to try again within an hour, or at once if you write this path";
}

static int render_disk(const struct daily_plan *plan, const struct daily_disk *disk,
		       const struct last_save *record, int64_t now_ms, struct buf *out)
{
	char time[RFC3339_LEN + 1] = "none", loss[TIME_NAME_MAX];
	int r;

	if (disk->complete_ms > 0 && !(disk->has_counted && disk->n_snapshots == 0))
		rfc3339_format(disk->complete_ms / 1000, time);
	r = buf_printf(out, "%s\n  state: %s\n  last complete backup: %s\n", disk->path.s,
		       describe_state(plan, disk, now_ms), time);
	if (r == 0 && disk->has_counted)
		r = buf_printf(
		    out, "  snapshots: %" PRIu64 "\n  kept until you remove them: %" PRIu64 "\n",
		    disk->n_snapshots, disk->n_kept);
	if (r == 0 && disk->loss_time > 0 && time_name_format(disk->loss_time * 1000, loss) == 0)
		r = buf_printf(out, "  last snapshot before a mass loss: %s\n", loss);
	if (r == 0 && disk->failure.code < 0)
		r = buf_printf(out, "  error: %s\n", disk->failure.msg);
	if (r == 0 && last_save_is_damaged(record, disk->folder_key))
		r = buf_str(out, "  damaged: write this path to archive/check, which says what is "
				 "lost and what helps\n");
	return r;
}

int daily_status_render(const struct daily_plan *plan, const struct last_save *record,
			int64_t now_ms, struct buf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->n_disks; i++)
		if (plan->disks[i].standing != DAILY_OFF)
			r = render_disk(plan, &plan->disks[i], record, now_ms, out);
	return r;
}

static void report_failure(const struct daily_disk *disk, struct problems *problems)
{
	const enum archive_command step = disk->failed_step;

	problems_add(problems, PROBLEM_DAILY_FAILED,
		     fact_time("time", disk->failed_ms * NS_PER_MS));
	if (step == ARCHIVE_COMMAND_NR)
		problems_add_fact(problems, fact_flag("killed", true));
	else
		problems_add_fact(problems, fact_text("reason", strerror(-disk->failure.code)));
	if (step == ARCHIVE_DAILY)
		problems_add_fact(problems, fact_flag("refused", true));
	else if (step != ARCHIVE_COMMAND_NR)
		problems_add_fact(
		    problems,
		    fact_text("step", step == ARCHIVE_LOOK ? "open" : archive_command_name(step)));
	problems_set_period(problems, disk->failed_ms, disk->failed_ms);
}

void daily_status_problems(const struct daily_plan *plan, const struct last_save *record,
			   int64_t now_ms, const struct dismissals *dismissals,
			   struct problems *problems)
{
	int64_t since_ms = 0, complete_ms = 0;

	for (size_t i = 0; i < plan->n_disks; i++) {
		const struct daily_disk *disk = &plan->disks[i];
		const bool is_last_save = disk->failed_step == ARCHIVE_SAVE &&
					  disk->failed_ms == record->saves.attempt_ms;

		if (disk->standing == DAILY_ON && (since_ms == 0 || disk->added_ms < since_ms))
			since_ms = disk->added_ms;
		if (disk->complete_ms > complete_ms)
			complete_ms = disk->complete_ms;
		if (disk->failure.code < 0 && !is_last_save) {
			report_failure(disk, problems);
		} else if (disk->n_unfinished >= DAILY_UNFINISHED_MAX) {
			problems_add(problems, PROBLEM_DAILY_FAILED,
				     fact_time("time", disk->complete_ms * NS_PER_MS),
				     fact_number("unfinished", disk->n_unfinished));
			problems_set_period(problems, disk->complete_ms, disk->complete_ms);
		}
	}
	/* The record is lost with the data folder, but the plan is not. */
	if (record->saves.complete_ms == 0 && complete_ms > since_ms)
		since_ms = complete_ms;
	last_save_problems(record, since_ms, now_ms, dismissals, problems);
}
