/* The rules for the space of Kubo's repository. */
#include "tests/lib/unit.h"

#include "tracker/space/room.h"

#define MB INT64_C(1000000)
#define MINUTE_MS INT64_C(60000)
#define GB (1000 * MB)
#define GIB (INT64_C(1) << 30)

static const struct room_miss none;

/* A disk of 100 MB, on which Kubo has @used and others have @others. */
static struct room small_disk(int64_t used, int64_t others)
{
	return (struct room){ .guarded = true,
			      .disk_size = 100 * MB,
			      .disk_free = (uint64_t)(100 * MB - used - others),
			      .repo_size = (uint64_t)used,
			      .repo_max = 1000 * MB };
}

TEST(pins_leave_a_fifth_of_a_small_disk_and_users_a_tenth)
{
	const struct room room = small_disk(50 * MB, 35 * MB);

	assert_int_equal(-5 * MB, room_for_pins(&room));
	assert_int_equal(5 * MB, room_for_users(&room));
	assert_int_equal(ROOM_NONE, room_admit(&room, 0, &none));
}

TEST(pins_leave_a_gibibyte_of_a_large_disk)
{
	const struct room room = { .guarded = true, .disk_size = 500 * GIB, .disk_free = 3 * GIB };

	assert_int_equal(2 * GIB, room_for_pins(&room));
	assert_int_equal(3 * GIB - GIB / 4, room_for_users(&room));
}

TEST(the_limit_of_kubo_stops_pins_but_not_users)
{
	struct room room = small_disk(30 * MB, 0);

	room.repo_max = 30 * MB;
	assert_int_equal(ROOM_NONE, room_admit(&room, 0, &none));
	assert_int_equal(60 * MB, room_for_users(&room));
}

TEST(garbage_is_collected_near_either_limit_and_when_room_is_wanted)
{
	struct room room = small_disk(60 * MB, 0);

	assert_int_equal(INT64_MAX, room_collect_ms(&room, false));
	assert_int_equal(0, room_collect_ms(&room, true));
	room.repo_max = 65 * MB;
	assert_int_equal(0, room_collect_ms(&room, false));
	room = small_disk(10 * MB, 65 * MB);
	assert_int_equal(0, room_collect_ms(&room, false));
}

/* A disk of 1000 GB with a limit that follows it, and @used and @left GB. */
static struct room following(int64_t least, int64_t used, int64_t left)
{
	struct room room = { .guarded = true,
			     .disk_size = 1000 * GB,
			     .disk_free = (uint64_t)(left * GB),
			     .repo_size = (uint64_t)(used * GB),
			     .follows_above = (uint64_t)(least * GB) };

	room.repo_max = room_limit(&room);
	return room;
}

TEST(a_limit_that_follows_the_disk_leaves_a_fifth_or_20_gb_and_never_falls_below_the_setting)
{
	assert_int_equal(40 * GB, following(1, 10, 40).repo_max);
	assert_int_equal(980 * GB, following(1, 100, 900).repo_max);
	assert_int_equal(800 * GB, following(800, 100, 200).repo_max);
}

TEST(garbage_leaves_the_20_gb_alone_also_below_the_setting)
{
	struct room room = following(800, 200, 30);

	assert_int_equal(0, room_collect_ms(&room, false));
	assert_false(room_is_urgent(&room, false));
	room.follows_above = 0;
	assert_int_equal(INT64_MAX, room_collect_ms(&room, false));
	room = following(800, 200, 60);
	assert_int_equal(INT64_MAX, room_collect_ms(&room, false));
}

TEST(an_archive_does_not_lower_the_limit_until_versions_end)
{
	struct room room = following(1, 380, 500);

	assert_int_equal(40 * GB + GIB / 2, room_to_leave(&room));
	room = following(800, 380, 500);
	assert_int_equal(GIB + GIB / 2, room_to_leave(&room));
}

TEST(the_limit_is_the_obstacle_only_if_it_is_fixed_and_the_disk_has_room)
{
	struct room room = following(1, 500, 20);

	assert_int_equal(OBSTACLE_DISK, room_obstacle(&room));
	assert_int_equal(20 * GB, room_kept_free(&room));
	room.follows_above = 0;
	assert_int_equal(OBSTACLE_LIMIT, room_obstacle(&room));
	room.disk_free = 400 * GB;
	assert_int_equal(OBSTACLE_LOW_LIMIT, room_obstacle(&room));
	room.disk_free = GB;
	assert_int_equal(OBSTACLE_DISK, room_obstacle(&room));
}

TEST(a_collection_is_repeated_only_after_growth_or_an_unpin)
{
	struct room room = small_disk(79 * MB, 0);

	room.collected_size = room.repo_size;
	room.collected_ms = 100000;
	room.took_ms = 1000;
	assert_int_equal(INT64_MAX, room_collect_ms(&room, true));
	room.has_unpinned = true;
	assert_int_equal(120000, room_collect_ms(&room, true));
	assert_int_equal(300000, room_collect_ms(&room, false));
	room.has_unpinned = false;
	room.collected_size -= 2 * MB;
	assert_int_equal(120000, room_collect_ms(&room, true));
	assert_int_equal(INT64_MAX, room_collect_ms(&room, false));
	room.collected_size -= 4 * MB;
	assert_int_equal(0, room_collect_ms(&room, false));
}

/* A repository near its limit of 1000 MB, whose last collection took a minute and ended at 0. */
static struct room near_the_limit(int64_t collected, int64_t size)
{
	return (struct room){ .guarded = true,
			      .disk_size = 500 * GIB,
			      .disk_free = 100 * GIB,
			      .repo_size = (uint64_t)size,
			      .repo_max = 1000 * MB,
			      .collected_size = (uint64_t)collected,
			      .took_ms = MINUTE_MS };
}

TEST(a_collection_is_urgent_in_half_the_margin_if_the_growth_could_take_the_rest)
{
	struct room room = near_the_limit(0, 950 * MB);

	assert_false(room_is_urgent(&room, false));
	assert_true(room_is_urgent(&room, true));
	room.repo_size++;
	assert_true(room_is_urgent(&room, false));
	room = near_the_limit(980 * MB, 990 * MB);
	assert_true(room_is_urgent(&room, false));
	room.repo_size--;
	assert_false(room_is_urgent(&room, false));
}

TEST(an_early_collection_rests_ten_times_as_long_as_an_urgent_one)
{
	struct room room = near_the_limit(980 * MB, 981 * MB);

	room.has_unpinned = true;
	assert_int_equal(200 * MINUTE_MS, room_collect_ms(&room, false));
	assert_false(room_is_postponed(&room, 19 * MINUTE_MS));
	assert_true(room_is_postponed(&room, 20 * MINUTE_MS));
	assert_false(room_is_postponed(&room, 200 * MINUTE_MS));
	room.repo_size = 995 * MB;
	assert_int_equal(20 * MINUTE_MS, room_collect_ms(&room, false));
}

TEST(a_collection_that_gave_way_stays_due_and_rests_until_it_is_urgent)
{
	struct room room = near_the_limit(500 * MB, 920 * MB);

	room_note_start(&room);
	room_note_end(&room, 0, MINUTE_MS, true);
	room_note_size(&room, true);
	assert_int_equal(201 * MINUTE_MS, room_collect_ms(&room, false));
	assert_int_equal(0, room_collect_ms(&room, true));
	room.repo_size = 951 * MB;
	assert_int_equal(0, room_collect_ms(&room, false));
}

/* Lets Kubo end during a collection of @took_ms. Returns the time until the next urgent one. */
static int64_t pause_after_break(struct room *room, int64_t took_ms)
{
	room_note_start(room);
	room_note_end(room, -took_ms, 0, true);
	room_note_break(room);
	room_note_size(room, true);
	return room_collect_ms(room, true);
}

TEST(collections_pause_from_the_second_break_in_a_row_for_up_to_a_day)
{
	struct room room = near_the_limit(500 * MB, 990 * MB);

	assert_int_equal(0, pause_after_break(&room, 1000));
	assert_int_equal(MINUTE_MS, pause_after_break(&room, 1000));
	assert_int_equal(2 * MINUTE_MS, pause_after_break(&room, 1000));
	assert_int_equal(20 * MINUTE_MS, pause_after_break(&room, MINUTE_MS));
	assert_int_equal(40 * MINUTE_MS, pause_after_break(&room, 1000));
	assert_int_equal(MINUTE_MS * 60 * 24, pause_after_break(&room, 180 * MINUTE_MS));
	room_note_start(&room);
	room_note_end(&room, 0, 0, false);
	assert_int_equal(0, pause_after_break(&room, 1000));
}

TEST(tiny_blocks_that_take_the_inodes_are_collected_once)
{
	struct room room = small_disk(MB / 10, 75 * MB);

	room.inode_bytes = 75 * MB;
	assert_int_equal(INT64_MAX, room_collect_ms(&room, false));
	room.is_inode_bound = true;
	assert_int_equal(0, room_collect_ms(&room, false));
	room_note_size(&room, true);
	assert_int_equal(INT64_MAX, room_collect_ms(&room, true));
}

TEST(other_repositories_have_no_collection_and_no_limit)
{
	struct room room = small_disk(90 * MB, 5 * MB);

	room.guarded = false;
	room.repo_max = 10 * MB;
	assert_int_equal(INT64_MAX, room_collect_ms(&room, true));
	assert_int_equal(INT64_MAX, room_for_users(&room));
	assert_int_equal(ROOM_FREE, room_admit(&room, 0, &none));
	assert_int_equal(ROOM_FREE, room_admit(&room, 95 * MB, &none));
	assert_int_equal(ROOM_NONE, room_admit(&room, 96 * MB, &none));
}

TEST(a_pin_that_seems_larger_than_the_disk_is_tried_since_its_blocks_can_be_equal)
{
	struct room room = small_disk(0, 0);

	assert_int_equal(ROOM_WATCHED, room_admit(&room, 1000 * GIB, &none));
	room.guarded = false;
	assert_int_equal(ROOM_WATCHED, room_admit(&room, 1000 * GIB, &none));
}

TEST(a_stopped_pin_is_fetched_again_only_with_more_room_or_as_a_smaller_version)
{
	struct room room = small_disk(0, 30 * MB);
	struct room_miss miss = none;

	room_note_miss(&miss, 130 * MB, 50 * MB, 52 * MB);
	assert_int_equal(ROOM_NONE, room_admit(&room, 130 * MB, &miss));
	assert_int_equal(ROOM_NONE, room_admit(&room, 131 * MB, &miss));
	assert_int_equal(ROOM_WATCHED, room_admit(&room, 40 * MB, &miss));
	room = small_disk(0, 20 * MB);
	assert_int_equal(ROOM_WATCHED, room_admit(&room, 130 * MB, &miss));
}

TEST(the_attempts_of_a_pin_end_even_if_its_share_is_never_measured)
{
	const struct room room = small_disk(0, 0);
	struct room_miss miss = none;
	unsigned attempts = 0;

	for (; attempts < 100 && room_admit(&room, 0, &miss) == ROOM_WATCHED; attempts++)
		room_note_miss(&miss, 0, (uint64_t)room_for_pins(&room), 0);
	assert_in_range(attempts, 2, 12);
}

TEST(a_small_pin_is_not_blamed_for_the_room_that_others_took)
{
	const struct room room = small_disk(0, 0);
	struct room_miss miss = none;

	room_note_miss(&miss, MB, 80 * MB, 80 * MB);
	assert_int_equal(ROOM_WATCHED, room_admit(&room, MB, &miss));
}

TEST(an_exceeded_quota_is_the_size_of_the_disk)
{
	struct room room = small_disk(30 * MB, 0);

	room_apply_quota(&room, 30 * MB);
	assert_true(room.is_quota_bound);
	assert_int_equal(-3 * MB, room_for_users(&room));

	room = small_disk(10 * MB, 0); /* after a collection */
	room_apply_quota(&room, 30 * MB);
	assert_int_equal(17 * MB, room_for_users(&room));
}

TEST(a_quota_does_not_count_while_the_disk_is_fuller)
{
	struct room room = small_disk(10 * MB, 85 * MB);

	room_apply_quota(&room, 30 * MB);
	assert_false(room.is_quota_bound);
	assert_int_equal(5 * MB, room.disk_free);
}
