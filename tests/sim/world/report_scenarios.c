/* Scenarios in which the rules 8 to 10 of the judge apply. */
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

/* Expects that bob lacks a copy, and is stuck until the fault ends. */
static void expect_reports_about_bob(void)
{
	wait_for(REPORTS_GRACE);
	if (reports_check(alice) == 0)
		wrong("bob should know that he lacks a copy");
	reports_check(bob);
	if (!expect_problem_if_stuck())
		wrong("the cluster should be stuck");
	settle();
	if (!expect_no_problem_if_whole())
		wrong("the cluster should be whole");
}

static void a_copy_does_not_count_while_its_kubo_is_stopped(void)
{
	share_a_folder(3);
	stop_kubo(bob);
	expect_reports_about_bob();
}

static void a_copy_does_not_count_if_its_holder_cannot_store_the_pin(void)
{
	share_a_folder(3);
	bob->copies_on_write = true;
	set_disk_full(bob, true);
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	expect_reports_about_bob();
}

static void a_copy_does_not_count_if_its_holder_cannot_fetch_it(void)
{
	share_a_folder(2);
	block_kubo(bob);
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	expect_reports_about_bob();
}

static void in_raft_mode_too_a_copy_needs_its_kubo(void)
{
	peers_use_raft();
	a_copy_does_not_count_while_its_kubo_is_stopped();
}

static void in_raft_mode_too_a_copy_needs_its_pin(void)
{
	peers_use_raft();
	a_copy_does_not_count_if_its_holder_cannot_store_the_pin();
}

/* Alice pins the version, and loses her Kubo before bob can ask her. His query must not time out,
 * or he would keep a copy himself. */
static void a_change_is_not_stored_until_a_kubo_confirms_its_copy(void)
{
	struct buf tops = BUF_INIT(0);

	set_up(alice, HOLDER);
	add_member(bob, ON_DEMAND);
	settle();
	save(bob, "trip/plan.txt");
	if (!wait_for_pin(alice, STORE_TIME))
		wrong("alice does not pin the version");
	unplug(bob);
	wait_for(SECOND / 2);
	stop_kubo(alice);
	wait_for(2 * SECOND);
	plug_in(bob);
	wait_for(2 * MINUTE);
	need(files_list_tops(bob, &tops) >= 0 && tops.len > 0);
	if (!*item_at(struct top, &tops, 0)->unstored)
		wrong("bob takes the change for stored");
	buf_deinit(&tops);
	settle();
}

const struct scenario report_scenarios[] = {
	SCENARIO(a_change_is_not_stored_until_a_kubo_confirms_its_copy),
	SCENARIO(a_copy_does_not_count_while_its_kubo_is_stopped),
	SCENARIO(a_copy_does_not_count_if_its_holder_cannot_store_the_pin),
	SCENARIO(a_copy_does_not_count_if_its_holder_cannot_fetch_it),
	SCENARIO(in_raft_mode_too_a_copy_needs_its_kubo),
	SCENARIO(in_raft_mode_too_a_copy_needs_its_pin),
	{ NULL },
};
