#include "tests/sim/world/earlier.h"

#include "tests/sim/world/items.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/steps.h"
#include "util/path.h"

static struct reading {
	struct buf entries; /* struct shown */
	bool is_done;
} versions[MACHINES_MAX], histories[MACHINES_MAX];

void earlier_forget(void)
{
	each_machine (machine)
		versions[machine->index].is_done = histories[machine->index].is_done = false;
}

static bool has_write(const struct reading *reading, int write)
{
	each_item (const struct shown, entry, &reading->entries)
		if (entry->write == write)
			return true;
	return false;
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
	return has_write(reading, write);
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
	return has_write(reading, write);
}

bool earlier_is_anywhere(int write)
{
	each_machine (machine)
		if (is_member(machine) && earlier_is_in_history(machine, write))
			return true;
	return false;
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
