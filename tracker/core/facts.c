#include "tracker/core/facts.h"

#include "tracker/tracker_internal.h"

void facts_set_repository(struct tracker *tracker, const struct path *repository,
			  const struct path *blocks, bool is_guarded)
{
	struct tracker_facts *facts = &tracker->facts;

	if (repository) {
		facts->repository = *repository;
		facts->blocks = *blocks;
	} else {
		facts->blocks.s[0] = '\0';
	}
	facts->is_guarded = is_guarded;
}

const struct path *facts_repository(const struct tracker *tracker)
{
	return tracker->facts.blocks.s[0] ? &tracker->facts.repository : NULL;
}

void facts_set_collection(struct tracker *tracker, bool is_running)
{
	tracker->facts.runs_collection = is_running;
}

bool facts_kubo_is_collecting(const struct tracker *tracker)
{
	return tracker->facts.runs_collection || tracker->monitor.is_collecting;
}

bool facts_kubo_is_blocked(const struct tracker *tracker)
{
	return tracker->facts.runs_collection || tracker->monitor.is_blocked;
}

void facts_set_scrub(struct tracker *tracker, int64_t began_ns, bool is_backdating)
{
	tracker->facts.scrub_began_ns = began_ns;
	tracker->facts.scrub_is_backdating = is_backdating;
}

void facts_set_disk_doubt(struct tracker *tracker, bool doubts_disk)
{
	atomic_store(&tracker->facts.doubts_disk, doubts_disk);
}
