/* Tests for how long versions of files/ stay, on a clock that the tests set. */
#include "tests/lib/unit.h"

#include <string.h>

#include "folders/versions/retention.h"
#include "util/rfc3339.h"

#define MINUTE ((int64_t)60)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define WEEK (7 * DAY)
#define TEN ((int64_t)1767261600) /* 2026-01-01T10:00:00Z */
#define NO_END (-1)

/* A name with its present version and the one before it, as one peer sees them. */
struct folder {
	struct retention_clock clock;
	struct pin present, earlier;
	unsigned versions;
};

static void become(struct folder *f, uint8_t peer)
{
	const uint8_t key[32] = { peer };

	peerid_from_ed25519(key, &f->clock.self);
	f->clock.run = peer;
}

static void start(struct folder *f)
{
	f->clock = (struct retention_clock){ .now = TEN + MINUTE, .confirmed = true, .days = 7 };
	f->versions = 0;
	become(f, 1);
	pin_init(&f->present);
	pin_init(&f->earlier);
}

static void stop(struct folder *f)
{
	pin_deinit(&f->present);
	pin_deinit(&f->earlier);
}

#define FOLDER_TEST(name) TEST_ON(name, struct folder, f, start(f), stop(f))

static struct version_info info_of(const struct pin *pin)
{
	struct version_info v;

	version_info_read(pin, &v);
	return v;
}

/* Begins the name anew, with a pin of another program. */
static void pin_foreign(struct folder *f)
{
	pin_reset(&f->present);
	f->versions++;
	cid_of_block(CODEC_RAW, &f->versions, sizeof(f->versions), &f->present.cid);
	f->present.name = (struct pin_text){ "photos", 6 };
	f->present.timestamp = f->clock.now;
}

/* Begins the name anew, with a folder of 1000 bytes. */
static void create_at(struct folder *f, int64_t time)
{
	const struct retention_edit first = { .size = 1000 };

	f->clock.now = time;
	pin_foreign(f);
	assert_int_equal(0, retention_describe(&f->present, NULL, &first, &f->clock));
}

static int64_t time_left(const struct folder *f)
{
	return f->earlier.expire_at == PIN_TIME_UNSET ? NO_END
						      : f->earlier.expire_at - f->clock.now;
}

/* Returns the period that has just begun, without the rounding of a replaced version's expiry. */
static int64_t period_left(const struct folder *f)
{
	const struct version_info info = info_of(&f->earlier);
	const int64_t rounding = (10 * MINUTE - f->clock.now % (10 * MINUTE)) % (10 * MINUTE);

	return time_left(f) - (info.end == VERSION_REPLACED && info.dated > 0 ? rounding : 0);
}

/* Checks a change of the pin @before to @after, which is NULL for a removal. */
static void assert_invariants(const struct folder *f, const struct pin *before,
			      const struct pin *after, const struct retention_demand *demand)
{
	const char *violated = retention_check_invariants(before, after, demand, &f->clock);

	if (violated)
		fail_msg("invariant %s", violated);
}

/* These three return for how long the version stays that was present. */
static int64_t supersede(struct folder *f, enum version_end end, const struct retention_edit *edit)
{
	assert_int_equal(0, pin_copy(&f->earlier, &f->present));
	assert_int_equal(0, retention_supersede(&f->earlier, end, edit, &f->clock));
	assert_invariants(f, &f->present, &f->earlier, NULL);
	assert_int_equal(end, info_of(&f->earlier).end);
	assert_int_equal(f->clock.now, info_of(&f->earlier).replaced);
	assert_int_equal(info_of(&f->present).stored, info_of(&f->earlier).stored);
	return period_left(f);
}

static int64_t change(struct folder *f, struct retention_edit edit)
{
	const struct version_info before = info_of(&f->present);
	const int64_t left = supersede(f, VERSION_REPLACED, &edit);

	pin_foreign(f);
	assert_int_equal(0, retention_describe(&f->present, &before, &edit, &f->clock));
	return left;
}

static int64_t edit_at(struct folder *f, int64_t time, uint64_t size)
{
	f->clock.now = time;
	return change(f, (struct retention_edit){ .size = size });
}

/* ---- a new version ---- */

FOLDER_TEST(a_version_of_a_full_hour_stays_for_versions_days_and_others_for_an_hour)
{
	create_at(f, TEN + 1);
	assert_int_equal(HOUR, edit_at(f, TEN + HOUR - 1, 1000));
	assert_int_equal(WEEK, edit_at(f, TEN + HOUR, 1000));
	assert_int_equal(HOUR, edit_at(f, TEN + HOUR + 1, 1000));
	f->clock.days = 30;
	assert_int_equal(30 * DAY, edit_at(f, TEN + DAY + HOUR + 2, 1000));
}

FOLDER_TEST(whatever_was_in_a_folder_for_an_hour_stays_for_versions_days)
{
	for (int64_t added = TEN; added <= TEN + HOUR; added += 3 * MINUTE) {
		unsigned kept = 0;

		create_at(f, added);
		for (int64_t time = added + 5 * MINUTE; time <= added + HOUR; time += 5 * MINUTE)
			kept += edit_at(f, time, 1000) == WEEK;
		assert_int_equal(1, kept);
	}
}

FOLDER_TEST(a_change_that_waited_over_a_full_hour_was_in_the_folder_then)
{
	create_at(f, TEN - MINUTE);
	f->clock.now = TEN + 5;
	change(f, (struct retention_edit){ .size = 1000, .age_s = 6 });
	assert_int_equal(WEEK, change(f, (struct retention_edit){ .size = 1000, .age_s = 4 }));
	assert_int_equal(HOUR, edit_at(f, TEN + 6, 1000));
}

FOLDER_TEST(a_replaced_version_says_whether_its_successor_has_shrunk_the_folder)
{
	static const struct {
		uint64_t size;
		bool shrinks;
	} edits[] = { { 500, true }, { 460, false }, { 900, false }, { 4, true } };

	create_at(f, TEN - 1);
	for (size_t i = 0; i < sizeof(edits) / sizeof(edits[0]); i++) {
		edit_at(f, TEN + (int64_t)i, edits[i].size);
		assert_int_equal(edits[i].shrinks, info_of(&f->earlier).shrunk);
	}
	assert_int_equal(0, version_info_revive(&f->earlier));
	assert_false(info_of(&f->earlier).shrunk);
}

FOLDER_TEST(a_version_that_returns_does_not_lose_its_days)
{
	create_at(f, TEN + 1);
	change(f, (struct retention_edit){ .size = 1000, .returns = true });
	assert_int_equal(WEEK, edit_at(f, TEN + 2, 1000));
}

FOLDER_TEST(the_last_state_of_a_name_stays_for_versions_days_however_new_it_is)
{
	create_at(f, TEN + MINUTE);
	assert_int_equal(WEEK, supersede(f, VERSION_REMOVED, NULL));
	assert_int_equal(WEEK, supersede(f, VERSION_MOVED, NULL));
	assert_int_equal(WEEK, supersede(f, VERSION_DISPLACED, NULL));
}

FOLDER_TEST(the_state_before_a_shrink_by_more_than_a_tenth_stays_for_versions_days)
{
	create_at(f, TEN + 1);
	assert_int_equal(HOUR, edit_at(f, TEN + 2, 900));
	assert_int_equal(HOUR, edit_at(f, TEN + 3, 1005));
	assert_int_equal(HOUR, edit_at(f, TEN + 4, 905));
	assert_int_equal(HOUR, edit_at(f, TEN + 5, 1000));
	assert_int_equal(WEEK, edit_at(f, TEN + 6, 899));
}

FOLDER_TEST(a_shrink_keeps_a_version_once_per_hour)
{
	create_at(f, TEN + 1);
	for (int64_t hour = TEN; hour < TEN + 2 * HOUR; hour += HOUR) {
		assert_int_equal(WEEK, edit_at(f, hour + 2, 500));
		assert_int_equal(HOUR, edit_at(f, hour + 3, 100));
		assert_int_equal(HOUR, edit_at(f, hour + 4, 1000));
		assert_int_equal(HOUR, edit_at(f, hour + HOUR - 1, 100));
		assert_int_equal(WEEK, edit_at(f, hour + HOUR, 1000));
	}
}

FOLDER_TEST(an_unknown_size_may_be_a_shrink_but_does_not_use_up_that_of_the_hour)
{
	create_at(f, TEN + 1);
	assert_int_equal(WEEK, edit_at(f, TEN + 2, 0));
	assert_int_equal(WEEK, edit_at(f, TEN + 3, 1000));
	assert_int_equal(WEEK, edit_at(f, TEN + 4, 100));
}

FOLDER_TEST(an_edit_gives_no_expiry_to_a_pin_of_another_program)
{
	for (int confirmed = 0; confirmed < 2; confirmed++) {
		struct version_info v;

		f->clock.confirmed = confirmed;
		pin_foreign(f);
		assert_int_equal(NO_END, supersede(f, VERSION_MOVED, NULL));
		assert_int_equal(NO_END, edit_at(f, TEN + WEEK, 1));
		v = info_of(&f->earlier);
		assert_int_equal(0, v.pending_s);
		assert_false(version_is_made(&v));
	}
}

FOLDER_TEST(a_pin_that_pin_update_has_made_from_a_folder_gets_no_expiry_either)
{
	create_at(f, TEN + 1);
	cid_of_block(CODEC_RAW, "site", 4, &f->present.cid);
	assert_int_equal(NO_END, edit_at(f, TEN + 2, 1000));
}

FOLDER_TEST(rm_keeps_a_pin_of_another_program_for_versions_days)
{
	pin_foreign(f);
	assert_int_equal(WEEK, supersede(f, VERSION_REMOVED, NULL));
	/* An import displaces the first release's folders, which have no keys. */
	assert_int_equal(WEEK, supersede(f, VERSION_DISPLACED, NULL));
}

FOLDER_TEST(versions_that_are_replaced_within_ten_minutes_expire_together)
{
	create_at(f, TEN);
	for (int64_t time = TEN + 1; time <= TEN + 10 * MINUTE; time++) {
		edit_at(f, time, 1000);
		assert_int_equal(TEN + 10 * MINUTE + HOUR, f->earlier.expire_at);
		assert_int_equal(time, info_of(&f->earlier).dated);
		assert_true(retention_is_overdue(&f->earlier, f->earlier.expire_at));
	}
	edit_at(f, TEN + HOUR + 1, 1000);
	assert_int_equal(TEN + HOUR + 10 * MINUTE + WEEK, f->earlier.expire_at);
	supersede(f, VERSION_REMOVED, NULL);
	assert_int_equal(TEN + HOUR + 1 + WEEK, f->earlier.expire_at);
}

FOLDER_TEST(an_expiry_that_a_user_has_set_is_not_made_later)
{
	create_at(f, TEN + 1);
	f->present.expire_at = f->clock.now + WEEK - 1;
	assert_int_equal(WEEK - 1, supersede(f, VERSION_REMOVED, NULL));
	f->present.expire_at = f->clock.now + WEEK + 1;
	assert_int_equal(WEEK, supersede(f, VERSION_REMOVED, NULL));
	pin_foreign(f);
	f->present.expire_at = f->clock.now + 100 * DAY;
	assert_int_equal(100 * DAY, edit_at(f, f->clock.now, 1000));
}

FOLDER_TEST(the_largest_versions_days_gives_an_expiry_that_can_be_written)
{
	f->clock.days = INT32_MAX;
	create_at(f, TEN);
	supersede(f, VERSION_REMOVED, NULL);
	assert_int_equal(RFC3339_MAX, f->earlier.expire_at);
}

/* ---- clocks ---- */

static const struct retention_demand no_demand = { .needed_since = INT64_MAX };

/* Plans for the earlier version alone, and applies the action. */
static enum retention_action sweep_at(struct folder *f, int64_t time,
				      struct retention_demand demand)
{
	struct retention_entry x = { .info = info_of(&f->earlier),
				     .expire_at = f->earlier.expire_at,
				     .is_here = true };
	struct pin before;

	pin_init(&before);
	assert_int_equal(0, pin_copy(&before, &f->earlier));
	f->clock.now = time;
	retention_plan(&x, 1, &demand, &f->clock);
	if (x.action != RETENTION_REMOVE)
		assert_int_equal(0, retention_apply(&f->earlier, x.action, &f->clock));
	assert_int_equal(x.info.end, info_of(&f->earlier).end);
	assert_invariants(f, &before, x.action == RETENTION_REMOVE ? NULL : &f->earlier, &demand);
	pin_deinit(&before);
	return x.action;
}

FOLDER_TEST(a_laptop_with_a_wrong_clock_shortens_nothing)
{
	create_at(f, TEN);
	f->clock.confirmed = false;
	f->clock.now = TEN - 365 * DAY;
	assert_int_equal(NO_END, supersede(f, VERSION_REMOVED, NULL));
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, f->clock.now + HOUR, no_demand));
	f->clock.confirmed = true;
	assert_int_equal(RETENTION_DATE, sweep_at(f, TEN + DAY, no_demand));
	assert_int_equal(WEEK, time_left(f));
	assert_int_equal(TEN + DAY, info_of(&f->earlier).dated);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + 2 * DAY, no_demand));
}

FOLDER_TEST(times_of_different_clocks_do_not_prove_that_a_version_was_brief)
{
	create_at(f, TEN + 1);
	f->clock.confirmed = false;
	assert_int_equal(NO_END, edit_at(f, TEN + 2, 1000));
	assert_int_equal(WEEK, info_of(&f->earlier).pending_s);
	/* The laptop knows how long its own version has lasted. */
	assert_int_equal(NO_END, edit_at(f, TEN + 3, 1000));
	assert_int_equal(HOUR, info_of(&f->earlier).pending_s);
	become(f, 2);
	assert_int_equal(NO_END, edit_at(f, TEN + 4, 1000));
	assert_int_equal(WEEK, info_of(&f->earlier).pending_s);
	f->clock.confirmed = true;
	assert_int_equal(WEEK, edit_at(f, TEN + 5, 1000));
}

FOLDER_TEST(a_peer_that_stays_alone_dates_versions_by_its_own_clock_in_the_end)
{
	f->clock.confirmed = false;
	create_at(f, TEN + 1);
	edit_at(f, TEN + 2, 1000);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + 1 + DAY, no_demand));
	assert_int_equal(RETENTION_DATE, sweep_at(f, TEN + 2 + DAY, no_demand));
	assert_int_equal(HOUR, period_left(f));
	f->clock.now = TEN;
	supersede(f, VERSION_REMOVED, NULL);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + 30 * DAY - 1, no_demand));
	assert_int_equal(RETENTION_DATE, sweep_at(f, TEN + 30 * DAY, no_demand));
	assert_int_equal(WEEK, time_left(f));
}

FOLDER_TEST(a_pending_expiry_does_not_make_that_of_a_user_later)
{
	create_at(f, TEN);
	f->present.expire_at = TEN + 2 * DAY;
	f->clock.confirmed = false;
	assert_int_equal(2 * DAY, supersede(f, VERSION_REMOVED, NULL));
	f->clock.confirmed = true;
	assert_int_equal(RETENTION_DATE, sweep_at(f, TEN + DAY, no_demand));
	assert_int_equal(DAY, time_left(f));
}

/* ---- unstored changes and space ---- */

FOLDER_TEST(a_version_does_not_expire_while_unstored_changes_need_it)
{
	const struct retention_demand needs = { .needed_since = TEN + 2, .evict = 1 };
	const struct retention_demand later = { .needed_since = TEN + 3 };

	create_at(f, TEN + 1);
	edit_at(f, TEN + 2, 1000);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + MINUTE, needs));
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + HOUR, later));
	assert_int_equal(RETENTION_EXTEND, sweep_at(f, TEN + HOUR, needs));
	for (int64_t time = TEN + HOUR; time < TEN + DAY; time += 10 * MINUTE) {
		assert_int_not_equal(RETENTION_EVICT, sweep_at(f, time, needs));
		assert_in_range(time_left(f), HOUR / 2, 2 * HOUR);
	}
}

FOLDER_TEST(a_version_without_an_end_gets_none_from_unstored_changes_or_lack_of_space)
{
	const struct retention_demand needs = { .needed_since = TEN };
	const struct retention_demand full = { .needed_since = INT64_MAX, .evict = 9 };

	pin_foreign(f);
	edit_at(f, TEN + MINUTE, 1000);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + 50 * DAY, needs));
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + 50 * DAY, full));
	/* Nor is the expiry shortened that its user has set. */
	f->earlier.expire_at = TEN + 100 * DAY;
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + 50 * DAY, full));
}

FOLDER_TEST(lack_of_space_spares_the_newest_version_for_an_hour)
{
	const struct retention_demand full = { .needed_since = INT64_MAX, .evict = 1 };

	create_at(f, TEN);
	supersede(f, VERSION_REMOVED, NULL);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + HOUR - 1, full));
	assert_int_equal(RETENTION_EVICT, sweep_at(f, TEN + HOUR, full));
	assert_int_equal(RETENTION_EVICTED_S, time_left(f));
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + HOUR, full));
}

#define ENTRIES 5

/* Versions with the serials 0 to 4, from the oldest to the newest, but not in that order. The
 * clocks that replaced them were wrong, and the older ones expire later. */
static void make_entries(struct retention_entry x[ENTRIES])
{
	for (int64_t i = 0; i < ENTRIES; i++)
		x[i * 3 % ENTRIES] = (struct retention_entry){
			.info = { .end = VERSION_REPLACED,
				  .stored = TEN - 2 * DAY + i % 2,
				  .replaced = TEN - i * DAY,
				  .dated = TEN - DAY + i / 2 * HOUR },
			.expire_at = TEN + WEEK - i,
			.is_here = true,
			.action = RETENTION_EVICT,
			.serial = (uint64_t)i,
		};
}

/* @want has an 'x' for each version that is evicted and an 'r' for each one that is removed, the
 * oldest first. */
static void assert_evicted(struct folder *f, struct retention_entry x[ENTRIES],
			   struct retention_demand demand, const char *want)
{
	char got[ENTRIES + 1] = "";

	retention_plan(x, ENTRIES, &demand, &f->clock);
	for (size_t i = 0; i < ENTRIES; i++) {
		assert_int_equal(i, x[i].serial);
		got[i] = x[i].action == RETENTION_EVICT    ? 'x'
			 : x[i].action == RETENTION_REMOVE ? 'r'
							   : '-';
	}
	assert_string_equal(want, got);
}

FOLDER_TEST(when_kubo_is_short_of_space_the_oldest_versions_go_first)
{
	struct retention_demand demand = no_demand;
	struct retention_entry x[ENTRIES];

	make_entries(x);
	assert_evicted(f, x, demand, "-----");
	demand.evict = 3;
	assert_evicted(f, x, demand, "xxx--");
	x[0].is_here = false;
	x[1].expire_at = f->clock.now + RETENTION_EVICTED_S;
	demand.evict = 2;
	assert_evicted(f, x, demand, "--xx-");
	retention_plan(NULL, 0, &demand, &f->clock);
}

FOLDER_TEST(needed_versions_are_not_evicted_and_an_unconfirmed_clock_sets_no_early_expiry)
{
	const struct retention_demand demand = { .needed_since = TEN - DAY + HOUR, .evict = 9 };
	struct retention_entry x[ENTRIES];

	make_entries(x);
	assert_evicted(f, x, demand, "xx---");
	f->clock.confirmed = false;
	assert_evicted(f, x, demand, "rr---");
}

FOLDER_TEST(a_member_that_is_cut_off_makes_room_with_versions_whose_expiry_is_pending)
{
	const struct retention_demand full = { .needed_since = INT64_MAX, .evict = 1 };

	create_at(f, TEN);
	f->clock.confirmed = false;
	supersede(f, VERSION_REMOVED, NULL);
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + HOUR - 1, full));
	assert_int_equal(RETENTION_REMOVE, sweep_at(f, TEN + HOUR, full));
}

FOLDER_TEST(a_later_version_without_an_end_does_not_expose_the_newest_one)
{
	const struct retention_demand demand = { .needed_since = INT64_MAX, .evict = 9 };
	struct retention_entry x[ENTRIES];

	make_entries(x);
	assert_evicted(f, x, no_demand, "-----"); /* it sorts them */
	x[3].info.dated = f->clock.now - 10;
	x[4].info = (struct version_info){ .end = VERSION_REPLACED, .replaced = f->clock.now };
	assert_evicted(f, x, demand, "xxx--");
}

FOLDER_TEST(a_member_that_is_cut_off_extends_nothing_and_lets_versions_expire_a_month_late)
{
	const struct retention_demand needs = { .needed_since = TEN };

	create_at(f, TEN + 1);
	edit_at(f, TEN + 2, 1000);
	assert_true(retention_is_overdue(&f->earlier, TEN + 2 + HOUR));
	edit_at(f, TEN + HOUR, 1000);
	assert_false(retention_is_overdue(&f->earlier, TEN + HOUR + WEEK + 30 * DAY - 1));
	assert_true(retention_is_overdue(&f->earlier, TEN + HOUR + WEEK + 30 * DAY));
	f->clock.confirmed = false;
	f->clock.cut_off = true;
	assert_int_equal(RETENTION_NOTHING, sweep_at(f, TEN + HOUR + WEEK - 1, needs));
	f->present.expire_at = TEN + DAY;
	assert_true(retention_is_overdue(&f->present, TEN + DAY));
}

FOLDER_TEST(a_clock_that_shows_the_same_hour_after_it_was_set_proves_nothing)
{
	create_at(f, TEN + 1);
	f->clock.run++;
	assert_int_equal(WEEK, edit_at(f, TEN + 2, 1000));
}

/* ---- imports ---- */

static void assert_import(enum retention_import want, const struct pin *stored,
			  const struct pin *dumped, bool merges)
{
	assert_int_equal(want, retention_import(stored, dumped, merges, TEN));
}

FOLDER_TEST(a_folder_that_the_dump_lacks_becomes_an_earlier_version_and_earlier_ones_stay)
{
	create_at(f, TEN);
	supersede(f, VERSION_REMOVED, NULL);
	assert_import(RETENTION_DISPLACED, &f->present, NULL, false);
	assert_import(RETENTION_AS_STORED, &f->present, NULL, true);
	assert_import(RETENTION_AS_STORED, &f->earlier, NULL, false);
	pin_foreign(f); /* a folder of the first release */
	assert_import(RETENTION_DISPLACED, &f->present, NULL, false);
}

FOLDER_TEST(the_present_version_of_a_dump_returns_unless_it_has_expired)
{
	create_at(f, TEN);
	supersede(f, VERSION_REMOVED, NULL);
	assert_import(RETENTION_AS_DUMPED, &f->earlier, &f->present, false);
	f->present.expire_at = TEN + 1;
	assert_import(RETENTION_AS_DUMPED, &f->earlier, &f->present, true);
	f->present.expire_at = TEN;
	assert_import(RETENTION_AS_STORED, &f->earlier, &f->present, false);
}

FOLDER_TEST(an_earlier_version_of_a_dump_does_not_bring_its_old_expiry)
{
	create_at(f, TEN - DAY);
	supersede(f, VERSION_REMOVED, NULL);
	assert_import(RETENTION_DISPLACED, &f->present, &f->earlier, false);
	assert_import(RETENTION_AS_STORED, &f->present, &f->earlier, true);
	assert_import(RETENTION_AS_STORED, &f->earlier, &f->earlier, false);
}

FOLDER_TEST(a_listing_of_cids_takes_neither_name_nor_mark_from_a_folder)
{
	struct pin *listed = &f->earlier;

	create_at(f, TEN);
	cid_copy(&listed->cid, &f->present.cid);
	assert_import(RETENTION_AS_STORED, &f->present, listed, false);
	listed->name = f->present.name;
	assert_import(RETENTION_AS_STORED, &f->present, listed, false);
	/* A dump of the first release has no marks, and neither have its folders. */
	assert_int_equal(0, version_info_clear(&f->present));
	assert_import(RETENTION_AS_DUMPED, &f->present, listed, false);
}

/* ---- invariants ---- */

/* Asserts that a change of folder.present to @after violates the invariant with this @number. */
static void assert_violates(const struct folder *f, int number, const struct pin *after,
			    const struct retention_demand *demand)
{
	const char *violated = retention_check_invariants(&f->present, after, demand, &f->clock);

	assert_int_equal(number, violated ? violated[0] - '0' : 0);
}

/* Supersedes the present version, and leaves the result in both pins of the folder. */
static void supersede_in_place(struct folder *f, enum version_end end)
{
	supersede(f, end, NULL);
	assert_int_equal(0, pin_copy(&f->present, &f->earlier));
}

FOLDER_TEST(the_check_detects_a_wrong_expiry_of_a_superseded_version)
{
	pin_foreign(f);
	supersede(f, VERSION_MOVED, NULL);
	f->earlier.expire_at = TEN + WEEK;
	assert_violates(f, 1, &f->earlier, NULL);

	create_at(f, TEN - 1);
	f->clock.now = TEN;
	supersede(f, VERSION_REPLACED, &(struct retention_edit){ .size = 1000 });
	f->earlier.expire_at = TEN + WEEK - 1;
	assert_violates(f, 2, &f->earlier, NULL);
	f->earlier.expire_at = TEN + WEEK;
	f->present.expire_at = TEN + DAY;
	assert_violates(f, 7, &f->earlier, NULL);
	f->present.expire_at = PIN_TIME_UNSET;
	f->clock.confirmed = false;
	assert_violates(f, 3, &f->earlier, NULL);
}

FOLDER_TEST(the_check_detects_a_pending_expiry_that_is_set_too_soon_or_too_short)
{
	create_at(f, TEN);
	f->clock.confirmed = false;
	supersede_in_place(f, VERSION_REMOVED);
	assert_int_equal(0, retention_apply(&f->earlier, RETENTION_DATE, &f->clock));
	assert_violates(f, 3, &f->earlier, &no_demand);
	f->clock.confirmed = true;
	f->earlier.expire_at--;
	assert_violates(f, 4, &f->earlier, &no_demand);
}

FOLDER_TEST(the_check_detects_a_forbidden_extension_or_expiry)
{
	const struct retention_demand needs = { .needed_since = TEN };

	create_at(f, TEN);
	supersede_in_place(f, VERSION_REMOVED);
	f->clock.now = f->earlier.expire_at++;
	assert_violates(f, 7, &f->earlier, &no_demand);
	f->clock.confirmed = false;
	f->clock.cut_off = true;
	assert_violates(f, 6, &f->earlier, &needs);
	assert_violates(f, 5, NULL, NULL);
}

FOLDER_TEST(the_check_detects_a_forbidden_eviction)
{
	const struct retention_demand full = { .needed_since = INT64_MAX, .evict = 1 };
	const struct retention_demand needs = { .needed_since = TEN, .evict = 1 };

	create_at(f, TEN);
	supersede_in_place(f, VERSION_REMOVED);
	f->earlier.expire_at--;
	assert_violates(f, 8, &f->earlier, &no_demand);
	assert_violates(f, 8, NULL, &needs);
	f->clock.confirmed = false;
	assert_violates(f, 3, &f->earlier, &full);

	pin_foreign(f);
	supersede_in_place(f, VERSION_MOVED);
	assert_violates(f, 8, NULL, &full);
}
