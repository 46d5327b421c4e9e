#include "tests/sim/world/earlier.h"

#include "tests/sim/world/items.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/clocks.h"
#include "util/path.h"

#define REPORT_TIME_MAX (5 * MINUTE)

static struct reading {
	struct buf entries; /* struct shown */
	bool is_done;
} versions[MACHINES_MAX], histories[MACHINES_MAX];

void earlier_forget(void)
{
	each_machine (machine)
		versions[machine->index].is_done = histories[machine->index].is_done = false;
}

bool earlier_is_in_versions(struct machine *reader, int write)
{
	struct reading *reading = &versions[reader->index];

	if (!reading->is_done) {
		reading->is_done = true;
		buf_reset(&reading->entries);
		buf_each_text (name, places_ever_used())
			files_read_versions(reader, name, &reading->entries);
	}
	return files_count_write(&reading->entries, write) > 0;
}

bool earlier_is_in_history(struct machine *reader, int write)
{
	struct reading *reading = &histories[reader->index];
	struct buf times = BUF_INIT(0);

	if (earlier_is_in_versions(reader, write))
		return true;
	if (!reading->is_done) {
		reading->is_done = true;
		buf_reset(&reading->entries);
		files_list_times(reader, &times);
	}
	buf_each_text (time, &times)
		if (!strstr(time, ".json"))
			files_read_tree(reader, path_in("~versions", time).s, &reading->entries);
	buf_deinit(&times);
	return files_count_write(&reading->entries, write) > 0;
}

bool earlier_is_anywhere(int write)
{
	each_machine (machine)
		if (is_member(machine) && earlier_is_in_history(machine, write))
			return true;
	return false;
}

static bool reports_unreturned(struct machine *machine)
{
	const int64_t deadline = time_running() + REPORT_TIME_MAX;

	while (!files_has_problem(machine, PROBLEM_VERSION_NOT_RETURNED)) {
		if (time_running() > deadline)
			return false;
		wait_for(10 * SECOND);
	}
	return true;
}

bool earlier_is_unreturned(struct machine *reader, int write)
{
	return earlier_is_in_history(reader, write) && reports_unreturned(reader);
}

bool earlier_is_reported(int write)
{
	struct buf kept = BUF_INIT(0), entries = BUF_INIT(0);
	bool is_found = false;

	each_machine (machine)
		if (is_member(machine))
			files_list_reported(machine, &kept);
	each_item (const struct top, version, &kept)
		losses_list_all(version, &entries);
	each_item (const struct shown, entry, &entries)
		is_found |= entry->write == write && entry->access == ENTRY_READABLE;
	buf_deinit(&entries);
	buf_deinit(&kept);
	return is_found;
}

/* Returns whether the user of @reader reads @write in the kept @version. The judge tells the user
 * only at which path to look. */
static bool read_kept(struct machine *reader, const struct top *version, int write)
{
	struct buf entries = BUF_INIT(0);
	bool is_read = false;

	losses_list_all(version, &entries);
	each_item (const struct shown, entry, &entries) {
		if (is_read || entry->write != write ||
		    files_pin(reader, &version->version, version->name) < 0)
			continue;
		is_read = files_read(reader, entry->path) == write;
		tell("%s shows a reported version, and %s write %d in %s", reader->name,
		     is_read ? "reads" : "cannot read", write, entry->path);
		need(files_unpin(reader, &version->version) == 0);
	}
	buf_deinit(&entries);
	return is_read;
}

bool earlier_read_reported(int write)
{
	struct buf kept = BUF_INIT(0);
	bool is_read = false;

	each_machine (machine) {
		buf_reset(&kept);
		if (is_member(machine))
			files_list_reported(machine, &kept);
		each_item (const struct top, version, &kept)
			is_read = is_read || read_kept(machine, version, write);
	}
	buf_deinit(&kept);
	return is_read;
}
