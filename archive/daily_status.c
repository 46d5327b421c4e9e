#include "archive/daily_status.h"

#include <inttypes.h>
#include <string.h>

#include "types/versions/time_name.h"
#include "util/clock.h"
#include "util/quote.h"
#include "util/rfc3339.h"

#define NEW_DISK_HINT "; on a new disk, create this folder, and write its path once more"

/* ---- archive/daily ---- */

static const char *describe_step(const struct daily_run *run)
{
	if (run->makes_room)
		return "freeing the space that no snapshot needs; archive/result shows the "
		       "progress";
	switch (run->step) {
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

static const char *describe_state(const struct daily_plan *plan, const struct daily_target *target,
				  int64_t now_ms)
{
	const bool is_running = plan->run.exists && target == &plan->targets[plan->run.target];
	const bool is_done = target->finished_day == last_save_day(now_ms);

	if (is_done && !target->is_incomplete && target->outcome == DAILY_ABSENT)
		return "done for today on the disk that was last seen; looking for another "
		       "one" NEW_DISK_HINT;
	if (is_done && !target->is_incomplete)
		return target->must_look || is_running ? "done for today on the disk that was last "
							 "seen; looking for another one"
						       : "done for today";
	if (is_running)
		return is_done && !plan->run.makes_room
			   ? "saving what the incomplete snapshot of today lacks"
			   : describe_step(&plan->run);
	if (is_done)
		return target->outcome == DAILY_ABSENT
			   ? "done for today, but the snapshot is incomplete; waiting for the disk"
			   : "done for today, but the snapshot is incomplete; the rest is tried "
			     "each hour";
	if (daily_is_resting(plan->rest, now_ms))
		return "waiting until an hour after your last command in archive/";
	if (!daily_is_resting(target->rest, now_ms) || target->outcome == DAILY_PASSED)
		return "due; it begins when this peer has pins, has caught up, and runs no other "
		       "backup";
	if (target->outcome == DAILY_ABSENT)
		return "waiting for the disk; connect and mount it" NEW_DISK_HINT;
	if (target->outcome == DAILY_DEFERRED)
		return "waiting, since the archive is in use or its disk does not answer";
	return target->rest.until_ms == INT64_MAX
		   ? "refused; remove the cause, and restart pinfs or write this path"
		   : "waiting to try again within an hour, or at once if you write this path";
}

static int render_place(const struct daily_target *target, struct buf *out)
{
	struct path mount_point;
	int r;

	if (!target->folder.s[0] || target->mount_length == 0)
		return 0;
	quote_line(target->folder.s, strnlen(target->folder.s, target->mount_length), mount_point.s,
		   sizeof(mount_point.s));
	r = buf_printf(out, "  mount point: %s\n", mount_point.s);
	if (r == 0 && target->is_beside_content)
		r = buf_str(out, "  on the same disk as the content: if that disk fails, this "
				 "backup is lost too\n");
	return r;
}

static int render_others(const struct daily_target *target, const struct last_save *record,
			 struct buf *out)
{
	int r = 0;

	for (size_t i = target->n_others; r == 0 && i-- > 0;) {
		const struct daily_disk *disk = &target->others[i];
		char time[RFC3339_LEN + 1] = "none";

		if (disk->complete_ms > 0)
			rfc3339_format(disk->complete_ms / 1000, time);
		r = buf_printf(out, "  another disk at this path, last backed up: %s%s\n", time,
			       last_save_is_damaged(record, target->folder_key, disk->ticket_time)
				   ? ", in need of repair"
				   : "");
	}
	return r;
}

static int render_target(const struct daily_plan *plan, const struct daily_target *target,
			 const struct last_save *record, int64_t now_ms, struct buf *out)
{
	char time[RFC3339_LEN + 1] = "none", loss[TIME_NAME_MAX];
	int r;

	if (target->disk.complete_ms > 0 && !(target->has_counted && target->n_snapshots == 0))
		rfc3339_format(target->disk.complete_ms / 1000, time);
	r = buf_printf(out, "%s\n  state: %s\n  last complete backup: %s\n", target->path.s,
		       describe_state(plan, target, now_ms), time);
	if (r == 0 && target->has_counted)
		r = buf_printf(
		    out, "  snapshots: %" PRIu64 "\n  kept until you remove them: %" PRIu64 "\n",
		    target->n_snapshots, target->n_kept);
	if (r == 0 && target->loss_time > 0 &&
	    time_name_format(target->loss_time * 1000, loss) == 0)
		r = buf_printf(out, "  last snapshot before a mass loss: %s\n", loss);
	if (r == 0 && target->failure.code < 0)
		r = buf_printf(out, "  error: %s\n", target->failure.msg);
	if (r == 0 && last_save_is_damaged(record, target->folder_key, target->disk.ticket_time))
		r = buf_str(out, "  damaged: write this path to archive/check, which says what is "
				 "lost and what helps\n");
	if (r == 0)
		r = render_place(target, out);
	return r < 0 ? r : render_others(target, record, out);
}

int daily_status_render(const struct daily_plan *plan, const struct last_save *record,
			int64_t now_ms, struct buf *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < plan->n_targets; i++)
		if (plan->targets[i].standing != DAILY_OFF)
			r = render_target(plan, &plan->targets[i], record, now_ms, out);
	return r;
}

/* ---- problems ---- */

static void report_failure(const struct daily_target *target, struct problems *problems)
{
	const enum archive_command step = target->failed_step;

	problems_add(problems, PROBLEM_DAILY_FAILED,
		     fact_time("time", target->failed_ms * NS_PER_MS));
	if (step == ARCHIVE_COMMAND_NR)
		problems_add_fact(problems, fact_flag("killed", true));
	else
		problems_add_fact(problems, fact_text("reason", strerror(-target->failure.code)));
	if (step == ARCHIVE_DAILY)
		problems_add_fact(problems, fact_flag("refused", true));
	else if (step != ARCHIVE_COMMAND_NR)
		problems_add_fact(
		    problems,
		    fact_text("step", step == ARCHIVE_LOOK ? "open" : archive_command_name(step)));
	problems_set_period(problems, target->failed_ms, target->failed_ms);
}

/* A dismissal covers all events between its first and its last one. So the event is the deadline,
 * which for a disk that is not late yet lies after each dismissal. For the disk that was last seen,
 * each further period is a new event, because its path is still expected to work. */
static void report_lateness(const struct daily_target *target, const struct daily_disk *disk,
			    int64_t now_ms, struct problems *problems)
{
	const int64_t late_ms = now_ms - daily_deadline_of(target, disk);
	const bool is_other = disk != &target->disk;
	const int64_t event_ms =
	    now_ms - (is_other ? late_ms : late_ms % (LAST_SAVE_LATE_DAYS * LAST_SAVE_DAY_MS));

	if (late_ms <= 0)
		return;
	problems_add(
	    problems, PROBLEM_BACKUP_LATE,
	    fact_number("days", DAILY_DISK_LATE_DAYS + (uint64_t)(late_ms / LAST_SAVE_DAY_MS)),
	    fact_flag("daily", true), fact_flag(is_other ? "other_disk" : "one_path", true));
	if (disk->complete_ms > 0)
		problems_add_fact(problems,
				  fact_time("last_complete", disk->complete_ms * NS_PER_MS));
	problems_set_period(problems, event_ms, event_ms);
}

static void report_late_disks(const struct daily_plan *plan, int64_t now_ms,
			      struct problems *problems)
{
	for (size_t i = 0; i < plan->n_targets; i++) {
		const struct daily_target *target = &plan->targets[i];

		if (target->standing == DAILY_ON)
			report_lateness(target, &target->disk, now_ms, problems);
		for (size_t other = 0; other < target->n_others; other++)
			report_lateness(target, &target->others[other], now_ms, problems);
	}
}

void daily_status_problems(const struct daily_plan *plan, const struct last_save *record,
			   int64_t now_ms, const struct dismissals *dismissals,
			   struct problems *problems)
{
	int64_t since_ms = 0, complete_ms = 0;

	for (size_t i = 0; i < plan->n_targets; i++) {
		const struct daily_target *target = &plan->targets[i];
		const int64_t last_ms = target->disk.complete_ms;

		if (target->standing == DAILY_ON && (since_ms == 0 || target->added_ms < since_ms))
			since_ms = target->added_ms;
		if (last_ms > complete_ms)
			complete_ms = last_ms;
		if (target->failure.code < 0 && !daily_has_failed_last_save(target, record)) {
			report_failure(target, problems);
		} else if (target->n_unfinished >= DAILY_UNFINISHED_MAX) {
			problems_add(problems, PROBLEM_DAILY_FAILED,
				     fact_time("time", last_ms * NS_PER_MS),
				     fact_number("unfinished", target->n_unfinished));
			problems_set_period(problems, last_ms, last_ms);
		}
	}
	/* The record is lost with the data folder, but the plan is not. */
	if (record->saves.complete_ms == 0 && complete_ms > since_ms)
		since_ms = complete_ms;
	last_save_problems(record, since_ms, now_ms, dismissals, problems);
	/* If no disk works, one report says so. Its dismissal must not forget any disk. */
	if (!problems_find(problems, PROBLEM_BACKUP_LATE))
		report_late_disks(plan, now_ms, problems);
}
