#include "tracker/reconcile/lost_pins.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tracker/tracker_internal.h"
#include "util/clock.h"

#define LOG_AREA "tracker"
#include "util/log.h"

#define RETRY_MS 30000
#define EXPLANATION                                                                                \
	"Kubo has lost pins, so pinfs collects no garbage by itself. See health/problems.\n"

static void load(struct lost_pins *lost)
{
	struct stat file;

	lost->is_saved = stat(lost->file.s, &file) == 0;
	if (lost->is_saved) /* The last bit prevents a time of 0. */
		lost->time_ms = (file.st_mtim.tv_sec * 1000 + file.st_mtim.tv_nsec / NS_PER_MS) | 1;
}

static void save(struct lost_pins *lost)
{
	if (lost->is_own &&
	    path_write_atomic(lost->file.s, EXPLANATION, strlen(EXPLANATION), 0644, NULL) == 0)
		load(lost);
}

void lost_pins_locate(struct tracker *tracker, const struct path *repository)
{
	struct lost_pins *lost = &tracker->lost_pins;

	lost->is_own = repository != NULL;
	if (!repository)
		return;
	lost->file = path_in(repository->s, LOST_PINS_FILE);
	load(lost);
}

void lost_pins_note(struct tracker *tracker)
{
	struct lost_pins *lost = &tracker->lost_pins;

	log_warn("Kubo has lost pins: pinning all that this peer keeps again");
	lost->time_ms = clock_now_ns() / NS_PER_MS;
	lost->is_saved = false;
	save(lost);
}

void lost_pins_note_failure(struct tracker *tracker)
{
	tracker->lost_pins.retry_ms = clock_mono_ms() + RETRY_MS;
}

void lost_pins_tick(struct tracker *tracker)
{
	const struct tracker_events *events = &tracker->opt.events;
	struct lost_pins *lost = &tracker->lost_pins;

	if (lost->time_ms == 0)
		return;
	if (lost->is_own && lost->is_saved)
		load(lost); /* The list may have been set aside again. */
	if (!events->is_dismissed ||
	    !events->is_dismissed(events->arg, PROBLEM_KUBO_LOST_PINS, lost->time_ms)) {
		if (!lost->is_saved)
			save(lost);
		return;
	}
	if (lost->is_own)
		unlink(lost->file.s); /* If the file stays, the dismissal applies to it again. */
	lost->time_ms = 0;
}

bool tracker_collections_wait(const struct tracker *tracker)
{
	const struct lost_pins *lost = &tracker->lost_pins;

	return (lost->time_ms != 0 && lost->is_own) || clock_mono_ms() < lost->retry_ms;
}

void lost_pins_problems(struct tracker *tracker, struct problems *problems)
{
	const int64_t time_ms = tracker->lost_pins.time_ms;

	if (time_ms == 0)
		return;
	problems_add(problems, PROBLEM_KUBO_LOST_PINS, fact_time("time", time_ms * NS_PER_MS),
		     fact_flag("collections_wait", tracker->lost_pins.is_own));
	problems_set_period(problems, time_ms, time_ms);
}
