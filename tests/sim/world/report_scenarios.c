/* Scenarios in which the rules 8 to 10 of the judge apply. */
#include <string.h>

#include "tests/sim/world/choice_steps.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/network.h"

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

/* Bob fetches the newest changes first, so he has all pins about which a spot check asks. With
 * nearly all seeds, the early pin reaches him only when his disk is full. */
static void a_copy_does_not_count_if_its_holder_has_stored_only_later_pins(void)
{
	static const char *const paths[] = { "early/1.txt", "late/1.txt", "late/2.txt" };

	network_set_delay(200 * MILLISECOND);
	share_a_folder(2);
	stop(bob);
	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		save(alice, paths[i]);
		wait_for(STORE_TIME);
	}
	unplug(bob);
	start(bob);
	plug_in(bob);
	for (int64_t waited = 0; !is_listed(bob, "late") && waited < MINUTE; waited += MILLISECOND)
		wait_for(MILLISECOND);
	unplug(bob);
	wait_for(SECOND / 2); /* A disk that fills up during a commit would stop the peer. */
	bob->copies_on_write = true;
	set_disk_full(bob, true);
	plug_in(bob);
	wait_for(STORE_TIME);
	if (!is_listed(bob, "late"))
		wrong("bob should have the later folder");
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

/* ---- an empty status/missing ---- */

static void expect_missing(struct machine *reader, bool is_missing)
{
	if (reports_await_copies(reader, 2 * MINUTE) == is_missing)
		wrong("status/missing of %s should %s", reader->name,
		      is_missing ? "have lines all the time" : "become empty");
}

static void share_a_folder_in_two_copies(void)
{
	share_a_folder(2);
	need(set_copies(alice, "trip", "2"));
	settle();
	wait_for(REPORTS_GRACE);
	expect_missing(alice, false);
}

static void a_wait_for_all_copies_does_not_end_while_a_holder_is_down(void)
{
	share_a_folder_in_two_copies();
	stop(bob);
	expect_missing(alice, true);
	start(bob);
	expect_missing(alice, false);
}

static void nor_does_it_end_just_after_a_start_of_the_reader(void)
{
	share_a_folder_in_two_copies();
	stop(bob);
	stop(alice);
	start(alice);
	expect_missing(alice, true);
	settle();
}

static void a_sleeping_machine_needs_no_copy_of_a_folder_for_all_machines(void)
{
	share_a_folder(2);
	stop(bob);
	expect_missing(alice, false);
	stop(alice);
	start(alice);
	expect_missing(alice, false);
	settle();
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

static void an_automatic_collection_that_finds_no_kubo_is_no_lasting_problem(void)
{
	share_a_folder(2);
	save(alice, "trip/plan.txt");
	settle();
	expect_versions_to_end(8 * DAY);
	save(bob, "trip/hotel.txt");
	wait_for(3 * SECOND); /* The peer is busy, so it looks at its disk before its Kubo. */
	stop_kubo(bob);
	set_disk_full(bob, true);
	wait_for(MINUTE);
	set_disk_full(bob, false);
	settle();
	if (!expect_no_problem_if_whole())
		wrong("the cluster should be whole");
}

/* Expects that the report of alice has both texts, and says nothing about pins or blocks. */
static void expect_loss_report(const char *cause, const char *copies)
{
	struct buf problems = BUF_INIT(0);
	const char *text;

	wait_for(10 * MINUTE);
	need(files_check_health(alice, &problems) >= 0);
	text = (const char *)problems.data;
	if (!strstr(text, cause) || !strstr(text, copies) || strstr(text, "pins in error") ||
	    strstr(text, "damaged blocks"))
		wrong("alice should report \"%s\" and \"%s\", but reports: %s", cause, copies,
		      text);
	buf_deinit(&problems);
}

static void the_report_names_a_missing_file_and_the_machine_that_may_have_it(void)
{
	struct cid leaf;

	share_a_folder(3);
	save_large(alice, "trip/film.mp4");
	settle();
	leaf = leaf_of(alice, "trip/film.mp4");
	unplug(carol);
	destroy_block(&leaf);
	scrub(alice);
	scrub(bob);
	scrub(carol);
	expect_loss_report("files/trip/film.mp4 is missing: this peer waits for",
			   "(carol). The other files of trip are on 2 machines");
	plug_in(carol);
	expect_loss_report("files/trip/film.mp4 is missing: no machine has it", "on 3 machines");
}

static void an_interrupted_upload_is_not_reported_as_a_loss(void)
{
	share_a_folder(2);
	block_kubo(bob);
	save(bob, "trip/film.mp4");
	wait_for(STORE_TIME);
	unplug(bob);
	expect_loss_report("the latest version of files/trip has not arrived yet",
			   "(bob). The transfer continues");
}

static void a_laptop_reports_that_its_only_holder_does_not_receive_its_change(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	alice->copies_on_write = true;
	set_disk_full(alice, true);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	expect_problem_if_stuck();
	settle();
}

static void lose_the_only_common_peer(void)
{
	share_a_folder(2);
	back_up(bob);
	clone_backup(carol, bob);
	unplug(carol);
	start(carol);
	save(carol, "trip/hotel.txt");
	save(bob, "trip/train.txt");
	wait_for(STORE_TIME);
	destroy_machine(alice);
}

static void survivors_that_have_never_met_are_told_to_add_an_address(void)
{
	lose_the_only_common_peer();
	settle();
}

static void they_are_also_told_so_after_removing_the_lost_machine(void)
{
	lose_the_only_common_peer();
	need(remove_peer(bob, alice) && remove_peer(carol, alice));
	settle();
}

/* Lets @author die when alice has only the last one of its two changes. */
static void leave_a_gap(struct machine *author, const char *path)
{
	uint64_t merged;

	unplug(author);
	for (int i = 0; i < 2; i++) {
		save(author, path);
		wait_for(2 * MINUTE);
	}
	merged = files_read_sync(alice).merged;
	network_set_delay(200 * MILLISECOND);
	plug_in(author);
	if (author != carol) /* She could get the whole history first, and pass it on. */
		cut_link(author, carol);
	while (files_read_sync(alice).merged == merged)
		wait_for(20 * MILLISECOND);
	destroy_machine(author);
	wait_for(3 * MINUTE);
	if (!files_has_problem(alice, PROBLEM_HISTORY_MISSING))
		wrong("alice should report the gap");
}

static void the_report_of_a_gap_in_the_history_can_be_dismissed_until_the_next_gap(void)
{
	share_a_folder(3);
	leave_a_gap(bob, "work/report.txt");
	if (files_dismiss(alice, "history_missing") < 0)
		wrong("alice cannot end the report");
	stop(alice);
	start(alice);
	wait_for(3 * MINUTE);
	if (files_has_problem(alice, PROBLEM_HISTORY_MISSING))
		wrong("the report should stay dismissed");
	leave_a_gap(carol, "home/list.txt");
}

const struct scenario report_scenarios[] = {
	SCENARIO(a_laptop_reports_that_its_only_holder_does_not_receive_its_change),
	SCENARIO(a_change_is_not_stored_until_a_kubo_confirms_its_copy),
	SCENARIO(a_copy_does_not_count_while_its_kubo_is_stopped),
	SCENARIO(a_copy_does_not_count_if_its_holder_cannot_store_the_pin),
	SCENARIO(a_copy_does_not_count_if_its_holder_has_stored_only_later_pins),
	SCENARIO(a_copy_does_not_count_if_its_holder_cannot_fetch_it),
	SCENARIO(an_automatic_collection_that_finds_no_kubo_is_no_lasting_problem),
	SCENARIO(in_raft_mode_too_a_copy_needs_its_kubo),
	SCENARIO(in_raft_mode_too_a_copy_needs_its_pin),
	SCENARIO(a_wait_for_all_copies_does_not_end_while_a_holder_is_down),
	SCENARIO(nor_does_it_end_just_after_a_start_of_the_reader),
	SCENARIO(a_sleeping_machine_needs_no_copy_of_a_folder_for_all_machines),
	SCENARIO(the_report_names_a_missing_file_and_the_machine_that_may_have_it),
	SCENARIO(an_interrupted_upload_is_not_reported_as_a_loss),
	SCENARIO(survivors_that_have_never_met_are_told_to_add_an_address),
	SCENARIO(they_are_also_told_so_after_removing_the_lost_machine),
	SCENARIO(the_report_of_a_gap_in_the_history_can_be_dismissed_until_the_next_gap),
	{ NULL },
};
