/*
 * Years of a large repository, minute by minute, under the real schedule and record of collections.
 * The limit is 1100 GB, and 1 GB a day becomes garbage. While the users are awake, an edit comes
 * every 20 minutes on average. Something is unpinned each hour.
 */
#include "tests/lib/unit.h"

#include <stdlib.h>

#include "tests/lib/folder.h"
#include "tracker/space/gc_record.h"
#include "util/clock.h"

#define GB UINT64_C(1000000000)
#define YEARS 20
#define MINUTE_MS INT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define DAY_MS (24 * HOUR_MS)
#define EDITS_PER_HOUR 3

struct household {
	uint64_t pinned_gb;
	int64_t collection_hours, awake_hours;
	bool restarts_daily;
};

struct model {
	struct room room;
	int64_t began_ms; /* It is 0 unless a collection is running. */
	bool pin_waits;
	int64_t collecting_ms, waiting_ms;
};

static int64_t now_ms;

static int64_t fake_now_ns(void)
{
	return now_ms * NS_PER_MS;
}

static struct room measure(uint64_t repo_size)
{
	return (struct room){ .guarded = true,
			      .disk_size = 2000 * GB,
			      .disk_free = 900 * GB,
			      .repo_size = repo_size,
			      .repo_max = 1100 * GB };
}

static void collect_for_a_minute(struct model *model, const struct household *household)
{
	const bool gives_way = model->pin_waits && !room_is_urgent(&model->room, false);

	model->collecting_ms += MINUTE_MS;
	if (!gives_way) {
		model->waiting_ms += model->pin_waits ? MINUTE_MS : 0;
		if (now_ms < model->began_ms + household->collection_hours * HOUR_MS)
			return;
		model->room.repo_size = household->pinned_gb * GB;
	}
	room_note_end(&model->room, model->began_ms, now_ms, gives_way);
	room_note_size(&model->room, true);
	model->began_ms = 0;
	model->pin_waits = false;
}

/* Expects that room never runs out, and that an average year stays below these hours. */
static void expect_year(const char *folder, struct household household, int64_t collecting_hours,
			int64_t waiting_hours)
{
	struct model model = { .room = measure(household.pinned_gb * GB) };
	struct room *room = &model.room;
	unsigned short dice[3] = { 1, 2, 3 };

	clock_fake(fake_now_ns);
	for (now_ms = MINUTE_MS; now_ms < DAY_MS * 365 * YEARS; now_ms += MINUTE_MS) {
		if (now_ms % DAY_MS < household.awake_hours * HOUR_MS &&
		    nrand48(dice) % 60 < EDITS_PER_HOUR) {
			room->repo_size += GB / (uint64_t)(EDITS_PER_HOUR * household.awake_hours);
			model.pin_waits = model.began_ms != 0;
			assert_true(room_for_pins(room) > 0);
		}
		room->has_unpinned |= now_ms % HOUR_MS == 0;
		if (model.began_ms != 0) {
			collect_for_a_minute(&model, &household);
		} else if (household.restarts_daily && now_ms % DAY_MS == 0) {
			gc_record_save(folder, room, now_ms);
			*room = measure(room->repo_size);
			gc_record_load(folder, room, now_ms);
			gc_record_remove(folder); /* ext4 would flush a file that is overwritten. */
		} else if (room_collect_ms(room, false) <= now_ms) {
			room_note_start(room);
			model.began_ms = now_ms;
		}
	}
	print_message("# hours a year: %.1f collecting, %.1f with waiting pins\n",
		      (double)model.collecting_ms / YEARS / HOUR_MS,
		      (double)model.waiting_ms / YEARS / HOUR_MS);
	assert_true(model.collecting_ms < collecting_hours * YEARS * HOUR_MS);
	assert_true(model.waiting_ms < waiting_hours * YEARS * HOUR_MS);
}

TEST(a_terabyte_is_collected_for_under_60_hours_a_year_and_pins_wait_for_under_10)
{
	expect_year(NULL, (struct household){ 1000, 3, 16 }, 60, 10);
}

TEST_WITH(daily_restarts_cause_no_further_collections, folder_make, folder_remove)
{
	expect_year(*state, (struct household){ 1000, 3, 16, .restarts_daily = true }, 60, 10);
}

TEST(far_from_the_limit_pins_hardly_ever_wait)
{
	expect_year(NULL, (struct household){ 700, 2, 16 }, 10, 1);
}

TEST(room_lasts_without_quiet_nights_on_a_slow_disk_and_close_to_the_limit)
{
	expect_year(NULL, (struct household){ 1000, 3, 24 }, 60, 25);
	expect_year(NULL, (struct household){ 1000, 16, 16 }, 140, 130);
	expect_year(NULL, (struct household){ 1080, 3, 16 }, 130, 110);
}
