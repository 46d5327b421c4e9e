/* The record of the last garbage collection. */
#include "tests/lib/unit.h"

#include "tests/lib/folder.h"
#include "tracker/space/gc_record.h"
#include "util/clock.h"

#define HOUR_MS INT64_C(3600000)
#define TODAY_MS (500000 * HOUR_MS)

static const struct room measured = { .guarded = true,
				      .disk_size = 9000000000,
				      .disk_free = 8000000000,
				      .repo_size = 920000000,
				      .repo_max = 1000000000 };
static int64_t unix_ms;

static int64_t fake_now_ns(void)
{
	return unix_ms * NS_PER_MS;
}

/* Records a collection that has taken an hour, and has ended five hours ago. */
static void record(const char *folder, bool gave_way)
{
	struct room room = measured;

	clock_fake(fake_now_ns);
	unix_ms = TODAY_MS;
	room_note_end(&room, 0, HOUR_MS, gave_way);
	room_note_size(&room, true);
	gc_record_save(folder, &room, 6 * HOUR_MS);
}

/* Returns how long after a start at @start_ms a collection is due. */
static int64_t due_after_start(const char *folder, int64_t start_ms, bool is_wanted)
{
	struct room room = measured;

	unix_ms = start_ms;
	gc_record_load(folder, &room, 0);
	return room_collect_ms(&room, is_wanted);
}

TEST_WITH(after_a_restart_only_a_lack_of_room_causes_a_collection, folder_make, folder_remove)
{
	record(*state, false);
	assert_int_equal(INT64_MAX, due_after_start(*state, 2 * TODAY_MS, false));
	assert_int_equal(15 * HOUR_MS, due_after_start(*state, TODAY_MS, true));
}

TEST_WITH(a_rest_continues_while_the_peer_is_stopped, folder_make, folder_remove)
{
	record(*state, true);
	assert_int_equal(185 * HOUR_MS, due_after_start(*state, TODAY_MS + 10 * HOUR_MS, false));
}

TEST_WITH(a_clock_that_was_set_back_does_not_lengthen_a_rest, folder_make, folder_remove)
{
	record(*state, true);
	assert_int_equal(195 * HOUR_MS, due_after_start(*state, 0, false));
	assert_int_equal(185 * HOUR_MS, due_after_start(*state, 10 * HOUR_MS, false));
}

#define RECORD(took, age)                                                                          \
	"{\"size\":920000000,\"inode_bytes\":0,\"took_ms\":" took ",\"age_ms\":" age               \
	",\"written_ms\":0,\"unpinned\":false,\"gave_way\":false}"

TEST_WITH(without_a_plausible_record_a_start_near_the_limit_collects, folder_make, folder_remove)
{
	static const char *const texts[] = { "",
					     "{\"size\":9",
					     "[]",
					     RECORD("-1", "0"),
					     RECORD("9000000000", "0"),
					     RECORD("1", "9223372036854775807"),
					     NULL };

	assert_int_equal(0, due_after_start(*state, TODAY_MS, false));
	for (const char *const *text = texts; *text; text++) {
		folder_put(*state, GC_RECORD_FILE, *text);
		assert_int_equal(0, due_after_start(*state, TODAY_MS, false));
	}
	folder_put(*state, GC_RECORD_FILE, RECORD("1", "0"));
	assert_int_equal(INT64_MAX, due_after_start(*state, TODAY_MS, false));
}
