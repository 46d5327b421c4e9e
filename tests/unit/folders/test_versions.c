/* The requests that make and remove versions of files/, and the passes over the earlier ones. */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include "cluster/context/request.h"
#include "cluster/members/informer.h"
#include "cluster/members/marks.h"
#include "cluster/members/monitor.h"
#include "cluster/members/seen.h"
#include "cluster/pins/expiry.h"
#include "folders/versions/retention.h"
#include "folders/versions/versions.h"
#include "tests/unit/folders/versions_fixture.h"

/* ---- new versions ---- */

VERSIONS_TEST(a_version_that_was_present_at_a_full_hour_stays_for_versions_days)
{
	open_peer(f);
	edit(f, "site", NONE, 1);
	now_s += 30;
	edit(f, "site", 1, 2);
	expect_earlier(f, 1, VERSION_REPLACED, rounded_end(HOUR));
	now_s += HOUR;
	edit(f, "site", 2, 3);
	expect_earlier(f, 2, VERSION_REPLACED, rounded_end(WEEK));
	expect_present(f, 3, "site");
	assert_int_not_equal(0, version(f, 3).info.author.len);
}

VERSIONS_TEST(the_last_state_of_a_removed_name_stays_for_versions_days)
{
	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, NONE);
	expect_earlier(f, 1, VERSION_REMOVED, now_s + WEEK);
}

VERSIONS_TEST(a_version_that_is_brought_back_has_no_expiry)
{
	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, 2);
	edit(f, "site", 2, 1);
	expect_present(f, 1, "site");
	assert_true(version(f, 1).pin.timestamp > version(f, 2).info.stored);
}

VERSIONS_TEST(an_edit_gives_no_expiry_to_a_pin_of_another_program_however_often_it_returns)
{
	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("site", 1)));
	for (int round = 0; round < 2; round++) {
		edit(f, "site", 1, 2);
		expect_earlier(f, 1, VERSION_REPLACED, PIN_TIME_UNSET);
		edit(f, "site", 2, 1);
		expect_present(f, 1, "site");
		assert_false(version(f, 1).info.has_own_keys);
	}
}

VERSIONS_TEST(a_pin_of_another_program_stays_one_if_a_folder_gets_the_same_content)
{
	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("release", 1)));
	edit(f, "copy", NONE, 1);
	edit(f, "copy", 1, 2);
	expect_earlier(f, 1, VERSION_REPLACED, PIN_TIME_UNSET);
}

VERSIONS_TEST(rm_keeps_a_pin_of_another_program_for_versions_days)
{
	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("site", 1)));
	edit(f, "site", 1, NONE);
	expect_earlier(f, 1, VERSION_REMOVED, now_s + WEEK);
}

VERSIONS_TEST(after_rm_an_older_pin_with_the_same_name_keeps_its_suffix)
{
	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("site", 1)));
	now_s += 10;
	assert_int_equal(0, run(f, foreign_pin("site", 2)));
	edit(f, "site", 2, NONE);
	expect_present(f, 1, "site");
	assert_true(version(f, 1).info.suffixed);
	assert_int_equal(0, version(f, 1).info.author.len);
}

static struct pin old_pin(void)
{
	struct pin old;

	pin_init(&old);
	store_fix_pin(&old, 1, "site");
	old.cid = version_cid(1);
	return old;
}

VERSIONS_TEST(a_new_version_of_a_direct_pin_is_pinned_with_all_of_its_content)
{
	struct pin old = old_pin();

	old.max_depth = PIN_DEPTH_DIRECT;
	put_directly(f, &old);
	open_peer(f);
	edit(f, "site", 1, 2);
	assert_int_equal(PIN_DEPTH_RECURSIVE, version(f, 2).pin.max_depth);
	assert_int_equal(PIN_DEPTH_DIRECT, version(f, 1).pin.max_depth);
	pin_deinit(&old);
}

VERSIONS_TEST(a_new_version_of_sharded_content_is_an_ordinary_pin)
{
	struct pin old = old_pin();

	old.type = PIN_TYPE_META;
	old.max_depth = PIN_DEPTH_DIRECT;
	old.replication_min = old.replication_max = 2;
	store_fix_cid(7, &old.reference);
	put_directly(f, &old);
	open_peer(f);
	see_peers(f, 3);
	edit(f, "site", 1, 2);
	assert_int_equal(PIN_TYPE_DATA, version(f, 2).pin.type);
	assert_int_equal(0, version(f, 2).pin.reference.len);
	assert_int_equal(2, version(f, 2).pin.n_allocations);
	assert_int_equal(PIN_TYPE_META, version(f, 1).pin.type);
	pin_deinit(&old);
}

VERSIONS_TEST(a_new_version_is_later_than_the_one_it_replaces)
{
	struct pin old = old_pin();

	old.timestamp = now_s + 100; /* the clock of another member */
	put_directly(f, &old);
	open_peer(f);
	edit(f, "site", 1, 2);
	assert_int_equal(old.timestamp + 1, version(f, 2).pin.timestamp);
	pin_deinit(&old);
}

/* ---- removals ---- */

VERSIONS_TEST(only_an_earlier_version_can_be_removed_as_one)
{
	const struct cid earlier = version_cid(1), present = version_cid(2);

	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, 2);
	assert_int_equal(-EBUSY, run(f, versions_removal_new(&present, 1)));
	assert_int_equal(0, run(f, versions_removal_new(&earlier, 1)));
	assert_false(version(f, 1).exists);
	expect_present(f, 2, "site");
}

VERSIONS_TEST(only_names_of_other_programs_count_for_the_mass_removal_limit)
{
	const struct cid own = version_cid(1), foreign = version_cid(2);
	struct err e = { 0 };

	f->max_unpins = 2;
	open_peer(f);
	edit(f, "own", NONE, 1);
	assert_int_equal(0, run(f, foreign_pin("foreign", 2)));
	for (int i = 0; i < 2; i++)
		assert_int_equal(1, versions_count_removal(folders, &foreign, &e));
	assert_int_equal(-EPERM, versions_check_removal(folders, &foreign, &e));
	assert_int_equal(-EPERM, versions_count_removal(folders, &foreign, &e));
	assert_int_equal(0, versions_count_removal(folders, &own, &e));
}

VERSIONS_TEST(new_versions_cancel_no_removals)
{
	const struct cid foreign = version_cid(2);
	struct err e = { 0 };

	f->max_unpins = 1;
	open_peer(f);
	assert_int_equal(0, run(f, foreign_pin("foreign", 2)));
	assert_int_equal(1, versions_count_removal(folders, &foreign, &e));
	edit(f, "own", NONE, 1);
	edit(f, "own", 1, 3);
	assert_int_equal(-EPERM, versions_count_removal(folders, &foreign, &e));
}

/* ---- passes ---- */

/* Runs passes until @done. A pass rests for some milliseconds after the one before. */
#define SWEEP_UNTIL(f, done)                                                                       \
	do {                                                                                       \
		sweep_tick(folders);                                                               \
		while ((f)->cluster->requests.running > 0)                                         \
			uv_run(&(f)->store.loop, UV_RUN_ONCE);                                     \
	} while (!(done))

VERSIONS_TEST(an_earlier_version_stays_until_what_replaced_it_is_safe)
{
	int64_t first_end;

	open_peer(f);
	edit(f, "old", NONE, 1);
	edit(f, "old", 1, 2);
	first_end = rounded_end(HOUR);
	now_s += 10;
	edit(f, "site", NONE, 3);
	edit(f, "site", 3, 4);
	sweep_set_needed(folders, now_s);
	now_s += HOUR - 60;
	SWEEP_UNTIL(f, version(f, 3).pin.expire_at > now_s + HOUR);
	assert_in_range(version(f, 3).pin.expire_at, now_s + HOUR, now_s + 2 * HOUR);
	expect_earlier(f, 1, VERSION_REPLACED, first_end);
}

/* A ping of the trusted peer @i, whose clock is @ahead_s ahead of ours. */
static void hear_clock(struct fix *f, unsigned i, int64_t ahead_s)
{
	const struct metric ping = { .name = "ping",
				     .name_len = 4,
				     .peer = peer(i),
				     .value = "{}",
				     .value_len = 2,
				     .expire_ns =
					 informer_ping_end_ns(&f->config) + ahead_s * NS_PER_S,
				     .valid = true };

	assert_int_equal(0, monitor_put(f->monitor, &ping, clock_now_ns()));
}

VERSIONS_TEST(a_clock_that_is_behind_sets_no_expiry_until_it_is_right)
{
	f->config.monitor_ping_interval_ms = 15000;
	open_peer(f);
	hear_clock(f, 3, 10 * HOUR);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, NONE);
	expect_earlier(f, 1, VERSION_REMOVED, PIN_TIME_UNSET);
	now_s += 10 * HOUR;
	hear_clock(f, 3, 0);
	SWEEP_UNTIL(f, version(f, 1).pin.expire_at != PIN_TIME_UNSET);
	expect_earlier(f, 1, VERSION_REMOVED, now_s + WEEK);
}

static size_t two_members(struct consensus *c, struct peerid *ret, size_t max)
{
	ret[0] = peer(1);
	ret[1] = peer(3);
	return 2;
}

static void remove_none(struct consensus *c, struct consensus_peer *p)
{
}

/* A pass over the expired pins, after a day without a ping. */
static void expire_cut_off(struct fix *f)
{
	expiry_tick(f->cluster);
	f->cluster->expiry->unheard_ms -= 25 * HOUR_MS;
	f->cluster->expiry->again_ms = 0;
	expiry_tick(f->cluster);
	while (f->cluster->expiry->removing)
		uv_run(&f->store.loop, UV_RUN_ONCE);
}

VERSIONS_TEST(a_laptop_that_is_cut_off_and_whose_clock_is_ahead_ends_no_version_early)
{
	struct cluster_request *ordinary = foreign_pin("other", 2);
	static struct consensus_ops ops;

	open_peer(f);
	edit(f, "site", NONE, 1);
	edit(f, "site", 1, NONE);
	ordinary->items[0].pin.expire_at = now_s + WEEK;
	ordinary->items[0].keys.given |= PIN_KEY_EXPIRE_AT;
	assert_int_equal(0, run(f, ordinary));
	ops = rehearsing_ops;
	ops.members = two_members;
	ops.remove = remove_none;
	f->engine.base.ops = &ops;
	now_s += 2 * WEEK;
	expire_cut_off(f);
	assert_true(version(f, 1).exists);
	assert_false(version(f, 2).exists);
	now_s += 4 * WEEK;
	expire_cut_off(f);
	assert_false(version(f, 1).exists);
}

static bool problems_have(struct fix *f, const char *text)
{
	struct problems problems = { .n = 0 };

	folders_report(folders, &problems);
	return lines_have(&problems, text);
}

VERSIONS_TEST(the_removal_of_many_names_is_a_problem_for_a_day)
{
	const char *const names[] = { "a", "b", "c", "d" };

	open_peer(f);
	for (unsigned i = 1; i <= ARRAY_LEN(names); i++) {
		edit(f, names[i - 1], NONE, i);
		edit(f, names[i - 1], i, NONE);
	}
	SWEEP_UNTIL(f, problems_have(f, "4 names were removed"));
	edit(f, "a", NONE, 1); /* it is brought back */
	SWEEP_UNTIL(f, problems_have(f, "3 names were removed"));
	now_s += RETENTION_DAY_S;
	edit(f, "other", NONE, 9);
	SWEEP_UNTIL(f, !problems_have(f, "names were removed"));
}

/* ---- members that are down ---- */

VERSIONS_TEST(members_are_the_trusted_peers_that_were_seen_within_30_days)
{
	struct buf up = BUF_INIT(0), down = BUF_INIT(0);
	const struct peerid member = peer(3);

	f->config.monitor_ping_interval_ms = 15000;
	open_peer(f);
	assert_int_equal(0, seen_members(f->cluster, NULL, NULL));
	hear_clock(f, 3, 0);
	hear_clock(f, 4, 0); /* it is not trusted */
	seen_tick(f->cluster);
	assert_int_equal(1, seen_members(f->cluster, &up, &down));
	assert_int_equal(sizeof(member), up.len);
	assert_true(peerid_equal(&member, (const void *)up.data));
	now_s += SEEN_DAYS * RETENTION_DAY_S - 1;
	assert_int_equal(1, seen_members(f->cluster, NULL, &down));
	assert_int_equal(sizeof(member), down.len);
	now_s += 2;
	assert_int_equal(0, seen_members(f->cluster, NULL, NULL));
	buf_deinit(&up);
	buf_deinit(&down);
}

/* Returns the time of the last ping of member 3, as a new start would find it. */
static int64_t last_heard_after_restart(struct cluster *cluster)
{
	const struct peerid member = peer(3);

	monitor_forget(cluster->monitor, &member);
	seen_free(cluster);
	assert_int_equal(0, seen_new(cluster));
	return seen_last_s(cluster, &member);
}

VERSIONS_TEST(the_time_of_the_last_ping_is_saved_only_when_the_contact_ends)
{
	f->config.monitor_ping_interval_ms = 15000;
	open_peer(f);
	hear_clock(f, 3, 0);
	seen_tick(f->cluster);
	now_s += 100;
	hear_clock(f, 3, 0);
	seen_save(f->cluster);
	assert_int_equal(now_s - 100, last_heard_after_restart(f->cluster));

	hear_clock(f, 3, 0);
	f->cluster->closing = true;
	seen_tick(f->cluster);
	f->cluster->closing = false;
	assert_int_equal(now_s, last_heard_after_restart(f->cluster));

	now_s += 100;
	hear_clock(f, 3, 0);
	now_s += 600; /* The member goes down. */
	seen_save(f->cluster);
	assert_int_equal(now_s - 600, last_heard_after_restart(f->cluster));
}

VERSIONS_TEST(versions_are_stamped_from_the_first_connection_of_a_member_on)
{
	const struct peerid member = peer(3), stranger = peer(4);
	const int64_t now_ns = clock_now_ns();

	open_peer(f);
	folders->merge = true;
	hear_clock(f, 1, 0); /* this peer */
	monitor_note_connected(f->monitor, &stranger, now_ns, now_ns + NS_PER_S);
	seen_tick(f->cluster);
	assert_false(versions_are_stamped(folders));
	monitor_note_connected(f->monitor, &member, now_ns, now_ns + NS_PER_S);
	assert_true(versions_are_stamped(folders));
	seen_tick(f->cluster);
	assert_int_equal(0, seen_members(f->cluster, NULL, NULL)); /* it has sent no ping */

	monitor_forget(f->monitor, &member);
	now_s += SEEN_DAYS * RETENTION_DAY_S + 1;
	seen_free(f->cluster); /* as at a restart */
	assert_int_equal(0, seen_new(f->cluster));
	seen_tick(f->cluster);
	assert_true(versions_are_stamped(folders));
	folders->merge = false;
	assert_false(versions_are_stamped(folders));
}
