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

static const char *describe_state(const struct daily_plan *plan, const struct daily_target *target,
				  int64_t now_ms)
{
	if (plan->run.exists && target == &plan->targets[plan->run.target])
		return describe_step(plan->run.step);
	if (target->finished_day == last_save_day(now_ms))
		return target->is_incomplete ? "done for today, but the snapshot is incomplete"
					     : "done for today";
	if (daily_is_resting(plan->rest, now_ms))
		return "waiting until an hour after your last command in archive/";
	if (!daily_is_resting(target->rest, now_ms) || target->outcome == DAILY_PASSED)
		return "due; it begins when this peer has pins, has caught up, and runs no other "
		       "backup";
	if (target->outcome == DAILY_ABSENT)
		return "waiting for the disk; on a new disk, create this folder, and write its "
		       "path once more";
	if (target->outcome == DAILY_DEFERRED)
		return "waiting, since the archive is in use or its disk does not answer";
	return target->rest.until_ms == INT64_MAX
		   ? "refused; remove the cause, and restart pinfs or write this path"
		   : "waiting to try again within an hour, or at once if you write this path";
}

static int render_target(const struct daily_plan *plan, const struct daily_target *target,
			 const struct last_save *record, int64_t now_ms, struct buf *out)
{
	char time[RFC3339_LEN + 1] = "none", loss[TIME_NAME_MAX];
	int r;

	if (target->complete_ms > 0 && !(target->has_counted && target->n_snapshots == 0))
		rfc3339_format(target->complete_ms / 1000, time);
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
	if (r == 0 && last_save_is_damaged(record, target->folder_key))
		r = buf_str(out, "  damaged: write this path to archive/check, which says what is "
				 "lost and what helps\n");
	return r;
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

void daily_status_problems(const struct daily_plan *plan, const struct last_save *record,
			   int64_t now_ms, const struct dismissals *dismissals,
			   struct problems *problems)
{
	int64_t since_ms = 0, complete_ms = 0;

	for (size_t i = 0; i < plan->n_targets; i++) {
		const struct daily_target *target = &plan->targets[i];
		const bool is_last_save = target->failed_step == ARCHIVE_SAVE &&
					  target->failed_ms == record->saves.attempt_ms;

		if (target->standing == DAILY_ON && (since_ms == 0 || target->added_ms < since_ms))
			since_ms = target->added_ms;
		if (target->complete_ms > complete_ms)
			complete_ms = target->complete_ms;
		if (target->failure.code < 0 && !is_last_save) {
			report_failure(target, problems);
		} else if (target->n_unfinished >= DAILY_UNFINISHED_MAX) {
			problems_add(problems, PROBLEM_DAILY_FAILED,
				     fact_time("time", target->complete_ms * NS_PER_MS),
				     fact_number("unfinished", target->n_unfinished));
			problems_set_period(problems, target->complete_ms, target->complete_ms);
		}
	}
	/* The record is lost with the data folder, but the plan is not. */
	if (record->saves.complete_ms == 0 && complete_ms > since_ms)
		since_ms = complete_ms;
	last_save_problems(record, since_ms, now_ms, dismissals, problems);
}
