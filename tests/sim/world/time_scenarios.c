/* Scenarios with wrong dates, and with machines that are switched off. */
#include "cluster/members/seen.h"
#include "daemon/daemon_internal.h"
#include "store/running_time.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/clocks.h"
#include "util/path.h"

/* A time at which the folder of leave_only_records existed. */
static char before[TIME_NAME_MAX];

static void leave_only_records(unsigned n_machines)
{
	share_a_folder(n_machines);
	keeping_name_time(alice, before);
	wait_for(SECOND);
	unpin_all(alice);
	settle();
}

static void expect_record(struct machine *machine, bool is_expected)
{
	struct buf tops = BUF_INIT(0);

	files_list_past(machine, before, &tops);
	if ((tops.len > 0) != is_expected)
		wrong("the record of %s has %s", machine->name,
		      is_expected ? "ended" : "not ended");
	buf_deinit(&tops);
}

static void a_start_with_a_wrong_date_does_not_shorten_a_record(void)
{
	leave_only_records(1);
	sleep_for(3 * DAY);
	stop(alice);
	set_clock_error(alice, 365 * DAY);
	start(alice);
	sleep_for(3 * DAY);
	set_clocks_right();
	expect_record(alice, true);
	expect_versions_to_end(DAY);
}

static void a_member_with_another_wrong_date_confirms_nothing(void)
{
	leave_only_records(2);
	stop(alice);
	stop(bob);
	set_clock_error(alice, 365 * DAY);
	set_clock_error(bob, 365 * DAY + HOUR);
	start(alice);
	start(bob);
	wait_for(AWAKE_TIME);
	expect_record(alice, true);
	expect_record(bob, true);
}

static int count_proven_days(struct daemon *daemon, void *arg)
{
	struct store_txn *txn;
	int64_t proven_ms;

	need(store_read(daemon->store, &txn) == 0);
	proven_ms = running_time_proven_ms(txn);
	store_read_end(txn);
	return (int)(proven_ms / (DAY / MILLISECOND));
}

/* A ping from the future is valid for a day, and so seems to show this peer's date a day later. */
static void a_ping_from_before_a_suspension_confirms_no_wrong_date(void)
{
	leave_only_records(2);
	stop(bob);
	set_clock_error(bob, -10 * DAY);
	start(bob);
	wait_for(200 * MILLISECOND);
	sleep_for(DAY);
	stop(bob);
	set_clocks_right();
	start(bob);
	wait_for(3 * MINUTE);
	if (peer_call(bob, count_proven_days, NULL) != 1)
		wrong("bob takes the correction of his clock for time switched off");
}

static void a_laptop_that_is_mostly_switched_off_keeps_its_records_for_a_week(void)
{
	leave_only_records(2);
	for (int day = 2; day <= 8; day += 2) {
		if (day == 4)
			cut_power(bob);
		else
			stop(bob);
		time_skip(2 * DAY);
		start(bob);
		wait_for(3 * MINUTE);
		expect_record(bob, day < 7);
	}
}

static void power_failures_do_not_keep_a_record_for_ever(void)
{
	leave_only_records(1);
	for (int day = 4; day <= 8; day += 4) {
		sleep_for(4 * DAY);
		cut_power(alice);
		start(alice);
		expect_record(alice, day < 7);
	}
}

static void the_records_of_a_follower_end_too(void)
{
	share_a_folder(1);
	peers_configure(json_pack("{s{sb}}", "cluster", "follower_mode", true));
	add_member(bob, HOLDER);
	wait_for(MINUTE);
	keeping_name_time(bob, before);
	unpin_all(alice);
	wait_for(MINUTE);
	expect_record(bob, true);
	sleep_for(7 * DAY);
	expect_record(bob, false);
}

/* The seed chooses what a power failure loses, so several machines try it. */
static void the_store_survives_a_power_failure_right_after_the_first_start(void)
{
	each_machine (machine) {
		struct path folder;

		set_up(machine, HOLDER);
		folder = path_in(peer_of(machine)->data_folder, "");
		cut_power(machine);
		if (!path_has(folder.s, "data.mdb") || !path_has(folder.s, "backups"))
			wrong("%s has lost data.mdb or the folder for backups", machine->name);
	}
}

static void a_power_failure_makes_no_peer_forget_a_member(void)
{
	set_up_cluster(2);
	for (int i = 0; i < 6; i++) {
		stop(bob);
		wait_for(5 * SECOND);
		cut_power(alice);
		start(alice);
		if (seen_members(peer_of(alice)->cluster, NULL, NULL) != 1)
			wrong("alice has forgotten bob");
		start(bob);
		settle();
	}
}

const struct scenario time_scenarios[] = {
	SCENARIO(a_start_with_a_wrong_date_does_not_shorten_a_record),
	SCENARIO(a_member_with_another_wrong_date_confirms_nothing),
	SCENARIO(a_ping_from_before_a_suspension_confirms_no_wrong_date),
	SCENARIO(a_laptop_that_is_mostly_switched_off_keeps_its_records_for_a_week),
	SCENARIO(power_failures_do_not_keep_a_record_for_ever),
	SCENARIO(the_records_of_a_follower_end_too),
	SCENARIO(the_store_survives_a_power_failure_right_after_the_first_start),
	SCENARIO(a_power_failure_makes_no_peer_forget_a_member),
	{ NULL },
};
