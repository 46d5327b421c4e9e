/* Scenarios in which a holder has to keep a version, because its successor lacks content. */
#include <string.h>

#include "daemon/daemon_internal.h"
#include "store/versions/notes.h"
#include "tests/sim/world/choice_steps.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

/* Expects that health/problems has @words, or that it lacks them. */
static void expect_report(struct machine *machine, const char *words, bool is_expected)
{
	struct buf problems = BUF_INIT(0);

	need(files_check_health(machine, &problems) >= 0);
	if ((strstr((char *)problems.data, words) != NULL) != is_expected)
		wrong("%s should %s \"%s\", but reports: %s", machine->name,
		      is_expected ? "report" : "not report", words, (char *)problems.data);
	buf_deinit(&problems);
}

static void a_reset_names_what_no_other_machine_has_yet(void)
{
	share_a_folder(2);
	save(bob, "work/report.txt");
	settle();
	stop(alice);
	save(bob, "trip/hotel.txt");
	save(bob, "new/idea.txt");
	wait_for(MINUTE);
	reset_state(bob);
	start(alice);
	wait_for(2 * MINUTE);
	expect_report(bob, "files/trip had a version", true);
	expect_report(bob, "files/new had a version", true);
	expect_report(bob, "files/work", false);
	need(files_dismiss(bob, "version_not_returned") == 0);
	wait_for(2 * MINUTE);
	expect_report(bob, "had a version", false);
}

static void an_old_dump_does_not_destroy_a_folder_that_was_renamed_since(void)
{
	const int plan = share_a_folder(2);

	export_pins(alice);
	save(alice, "trip/hotel.txt");
	rename_folder(alice, "trip", "summer");
	settle();
	let_a_week_pass();
	allow_failed_steps();
	import_pins(alice);
	wait_for(MINUTE);
	let_a_week_pass();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	if (look(alice, "trip/plan.txt") != plan && look(alice, "summer/plan.txt") != plan)
		wrong("plan.txt was in the dump and in the folder, and is now in neither");
}

static void an_old_dump_leaves_the_unchanged_files_readable(void)
{
	const int plan = share_a_folder(2);

	export_pins(alice);
	save(alice, "trip/hotel.txt");
	settle();
	let_a_week_pass();
	allow_failed_steps();
	import_pins(alice);
	wait_for(MINUTE);
	let_a_week_pass();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	expect_within(2 * MINUTE, alice, "trip/plan.txt", plan);
}

static void a_rename_by_a_machine_that_then_dies_does_not_destroy_the_folder(void)
{
	const int plan = share_a_folder(3);

	block_kubo(bob);
	rename_folder(bob, "trip", "summer");
	wait_for(STORE_TIME);
	destroy_machine(bob);
	allow_failed_steps();
	let_a_week_pass();
	stop(alice);
	start(alice);
	wait_for(MINUTE);
	if (look(alice, "trip/plan.txt") != plan && look(alice, "summer/plan.txt") != plan)
		wrong("two holders have plan.txt, but no folder shows it");
}

/* Returns 1 if @cid, which must have left the pinset, is a last version. */
static int is_last_version(struct daemon *daemon, void *cid)
{
	struct store_txn *txn;
	struct pin_row row;
	struct note note;
	int r;

	need(store_read(daemon->store, &txn) == 0);
	need(pinset_find(txn, cid, &row) < 0);
	r = notes_find_last_version(txn, cid, &note);
	store_read_end(txn);
	return r == 0;
}

static void expect_kept(struct machine *machine, struct cid *version, bool is_expected)
{
	if (peer_call(machine, is_last_version, version) != is_expected)
		wrong("%s should %s %s", machine->name, is_expected ? "keep" : "not keep",
		      copies_block_text(version).s);
}

/* Makes the folders "trip", "work" and "home". Returns the version of "trip". */
static struct cid share_three_folders(void)
{
	share_a_folder(3);
	save(alice, "work/days/report.txt");
	save(alice, "home/bill.txt");
	settle();
	return block_of(alice, "trip");
}

/* Lets bob move @from to @to, and send only the folder that has lost the file. */
static void move_unsent(const char *from, const char *to)
{
	const struct cid before = block_of(bob, place_of(from).top);

	block_kubo(bob);
	move_file(bob, from, to);
	wait_for(MINUTE);
	send_all_but(bob, place_of(from).top, &before);
	wait_for(MINUTE);
}

static void lose_bob_for_a_week(void)
{
	destroy_machine(bob);
	remove_peer(alice, bob);
	let_a_week_pass();
}

static void expect_source_kept(struct machine *machine, struct cid *version)
{
	expect_kept(machine, version, true);
	expect_report(machine, cid_text(version).s, true);
}

static void each_source_of_several_moves_into_a_lost_folder_is_kept(void)
{
	struct cid trip = share_three_folders(), home = block_of(alice, "home");

	move_unsent("trip/plan.txt", "work/plan.txt");
	wait_for(12 * MINUTE);
	move_unsent("home/bill.txt", "work/bill.txt");
	lose_bob_for_a_week();
	expect_source_kept(alice, &home);
	expect_source_kept(alice, &trip);
}

/* Lets bob move the plan to work/days, of which the others never get the first block. */
static void move_into_a_hole(void)
{
	struct cid days;

	move_unsent("trip/plan.txt", "work/days/plan.txt");
	days = block_of(bob, "work/days");
	send_all_but(bob, "work", &days);
	wait_for(MINUTE);
}

static void the_source_of_a_move_stays_until_the_hole_is_removed_under_any_name(void)
{
	struct cid trip = share_three_folders();

	move_into_a_hole();
	lose_bob_for_a_week();
	rename_folder(alice, "work", "job");
	wait_for(2 * MINUTE);
	expect_source_kept(alice, &trip);
	remove_unreadable(alice, "job/days");
	wait_for(2 * MINUTE);
	expect_kept(alice, &trip, false);
}

static void the_source_of_a_move_stays_after_a_merge_of_its_destination(void)
{
	struct cid trip = share_three_folders();

	unplug(carol);
	move_into_a_hole();
	save(carol, "work/letter.txt");
	wait_for(STORE_TIME);
	plug_in(carol);
	lose_bob_for_a_week();
	expect_source_kept(alice, &trip);
}

static void the_source_of_a_lost_move_stays_although_its_folder_is_removed(void)
{
	struct cid trip = share_three_folders();

	block_kubo(bob);
	move_file(bob, "trip/plan.txt", "work/plan.txt");
	remove_folder(bob, "trip");
	wait_for(MINUTE);
	lose_bob_for_a_week();
	expect_source_kept(alice, &trip);
}

static void the_source_of_a_move_stays_if_other_holders_lack_the_destination(void)
{
	struct cid trip, work;

	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	add_member(carol, HOLDER);
	save(alice, "work/report.txt");
	settle();
	set_copies(alice, "work", "1");
	settle();
	trip = block_of(alice, "trip");
	work = block_of(alice, "work");
	look(bob, "trip/plan.txt");
	look(bob, "work/report.txt");
	need(should_hold(alice, &work) != should_hold(carol, &work));
	move_unsent("trip/plan.txt", "work/plan.txt");
	lose_bob_for_a_week();
	expect_source_kept(alice, &trip);
	expect_source_kept(carol, &trip);
}

static void a_lost_move_keeps_no_version_of_other_folders(void)
{
	struct cid trip = share_three_folders(), home = block_of(alice, "home");

	save(alice, "home/bill.txt");
	move_unsent("trip/plan.txt", "work/plan.txt");
	lose_bob_for_a_week();
	expect_source_kept(alice, &trip);
	expect_kept(alice, &home, false);
}

static void a_move_that_has_arrived_keeps_nothing_after_a_later_loss(void)
{
	struct cid trip = share_three_folders();

	move_file(alice, "trip/plan.txt", "work/plan.txt");
	settle();
	upload_half(bob, "work/film");
	lose_bob_for_a_week();
	expect_kept(alice, &trip, false);
}

static void a_holder_that_has_missed_versions_keeps_its_last_one_before_a_lost_move(void)
{
	struct cid before;

	share_a_folder(3);
	before = block_of(alice, "trip");
	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(12 * MINUTE);
	rename_folder(bob, "trip", "summer");
	places_reuse_name("trip");
	save(bob, "trip/train.txt");
	wait_for(MINUTE);
	send_all_but(bob, "trip", &before);
	wait_for(MINUTE);
	destroy_machine(bob);
	remove_peer(alice, bob);
	let_a_week_pass();
	expect_kept(alice, &before, true);
	settle();
}

static void an_old_dump_does_not_destroy_a_renamed_folder_without_stamps(void)
{
	struct cid renamed;

	share_a_folder(1);
	export_pins(alice);
	save(alice, "trip/hotel.txt");
	rename_folder(alice, "trip", "summer");
	settle();
	renamed = block_of(alice, "summer");
	let_a_week_pass();
	import_pins(alice);
	wait_for(MINUTE);
	let_a_week_pass();
	expect_kept(alice, &renamed, true);
	expect_report(alice, "keeps the version of files/summer", true);
}

/* Makes two versions of "trip", and expects that the first one ends on all machines. */
static void expect_edits_to_expire(struct machine *editor)
{
	struct cid edited;

	save(editor, "trip/1.txt");
	wait_for(MINUTE);
	edited = block_of(editor, "trip");
	save(editor, "trip/2.txt");
	wait_for(MINUTE);
	let_a_week_pass();
	expect_kept(alice, &edited, false);
	expect_kept(editor, &edited, false);
}

static void a_lasting_hole_keeps_one_version_however_often_its_folder_is_edited(void)
{
	struct cid before;

	share_a_folder(3);
	before = block_of(alice, "trip");
	upload_half(bob, "trip/film");
	destroy_machine(bob);
	remove_peer(alice, bob);
	wait_for(10 * MINUTE);
	expect_edits_to_expire(carol);
	expect_kept(alice, &before, true);
	expect_report(alice, "keeps the version of files/trip", true);
	remove_unreadable(alice, "trip/film");
	wait_for(MINUTE);
	expect_kept(alice, &before, false);
	expect_report(alice, "keeps the version", false);
}

static void a_former_holder_keeps_and_reports_the_version_before_a_hole(void)
{
	struct cid before;

	share_a_folder(3);
	before = block_of(alice, "trip");
	upload_half(bob, "trip/film");
	destroy_machine(bob);
	remove_peer(alice, bob);
	let_a_week_pass();
	remove_peer(alice, carol);
	wait_for(20 * MINUTE);
	expect_kept(carol, &before, true);
	expect_report(carol, "keeps the version of files/trip", true);
}

/* The only holder can neither offer a usable copy, nor salvage the earlier version. */
static void a_former_holder_reports_its_version_if_the_present_one_is_lost_as_a_whole(void)
{
	struct cid before;

	share_a_folder(2);
	before = block_of(bob, "trip");
	stop(bob);
	wait_for(5 * MINUTE);
	need(set_copies(alice, "trip", "1"));
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	destroy_cache(alice);
	block_kubo(bob);
	start(bob);
	wait_for(20 * MINUTE);
	let_a_week_pass();
	wait_for(20 * MINUTE);
	expect_kept(bob, &before, true);
	expect_report(bob, "keeps the version of files/trip", true);
}

static void changes_of_a_version_that_is_shown_under_a_new_name_are_merged(void)
{
	const int plan = share_a_folder(2);
	int hotel;

	block_kubo(bob);
	rename_folder(bob, "trip", "summer");
	wait_for(STORE_TIME);
	stop(bob);
	expect_within(MINUTE, alice, "summer/plan.txt", plan);
	hotel = save(alice, "summer/hotel.txt");
	wait_for(MINUTE);
	settle();
	expect_file("summer/plan.txt", plan);
	expect_file("summer/hotel.txt", hotel);
	expect_conflicts(0);
}

static void a_holder_shows_its_last_version_after_any_failure_to_fetch(void)
{
	const int plan = share_a_folder(2);

	stop_kubo(bob);
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	expect_within(SECOND, bob, "trip/plan.txt", plan);
}

static void a_holder_falls_back_to_an_imported_version_and_not_to_the_displaced_one(void)
{
	const int plan = share_a_folder(2);

	export_pins(alice);
	save(alice, "trip/plan.txt");
	settle();
	import_pins(alice);
	settle();
	stop_kubo(bob);
	save(alice, "trip/hotel.txt");
	wait_for(STORE_TIME);
	expect_within(SECOND, bob, "trip/plan.txt", plan);
}

static void let_the_plan_rot(void)
{
	const struct cid plan = block_of(alice, "trip/plan.txt");

	destroy_block(&plan);
	notice_damage();
	wait_for(10 * MINUTE);
}

static void versions_with_the_same_rotten_block_are_not_kept(void)
{
	struct cid first;

	share_a_folder(2);
	first = block_of(alice, "trip");
	save(alice, "trip/hotel.txt");
	settle();
	let_the_plan_rot();
	expect_edits_to_expire(bob);
	expect_kept(alice, &first, false);
	expect_report(alice, "keeps the version", false);
}

static void a_laptop_without_copies_keeps_no_versions_of_a_folder_with_a_hole(void)
{
	share_a_folder(2);
	add_member(carol, ON_DEMAND);
	settle();
	let_the_plan_rot();
	expect_edits_to_expire(carol);
}

static void a_folder_keeps_its_old_name_until_the_new_one_is_stored(void)
{
	const int plan = share_a_folder(2);

	look(alice, "trip/plan.txt");
	stop_kubo(alice);
	rename_folder(alice, "trip", "summer");
	wait_for(MINUTE);
	kill_pinfs(alice);
	peer_start(alice, NULL);
	wait_for(MINUTE);
	destroy_machine(alice);
	settle();
	expect_file("trip/plan.txt", plan);
}

static void an_offline_laptop_without_copies_does_not_go_back_to_its_own_version(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	save(bob, "trip/plan.txt");
	settle();
	save(alice, "trip/plan.txt");
	settle();
	save(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	unplug(bob);
	allow_failed_steps();
	look(bob, "trip/plan.txt");
	settle();
}

static void a_record_that_a_scrub_could_not_fetch_heals_when_a_holder_returns(void)
{
	share_a_folder(2);
	for (int i = 0; i < 3; i++) {
		save(alice, "trip/plan.txt");
		settle();
	}
	sleep_for(3 * HOUR);
	destroy_cache(bob);
	wait_for(MINUTE);
	unplug(alice);
	scrub(bob);
	wait_for(5 * MINUTE);
	expect_report(bob, "earlier version", true);
	plug_in(alice);
	wait_for(5 * MINUTE);
	expect_report(bob, "earlier version", false);
}

/* Lets alice and bob hold the folder, and then only one of them, who is returned. */
static struct machine *leave_one_holder(void)
{
	struct cid block;

	share_a_folder(2);
	set_copies(alice, "trip", "2");
	save(alice, "trip/photo");
	settle();
	set_copies(alice, "trip", "1");
	settle();
	block = block_of(alice, "trip");
	return should_hold(alice, &block) ? alice : bob;
}

static void a_former_holder_does_not_fall_back_because_of_a_lost_file(void)
{
	struct machine *holder = leave_one_holder(), *former = holder == alice ? bob : alice;
	struct cid block;
	int plan;

	plan = save(holder, "trip/plan.txt");
	settle();
	block = block_of(holder, "trip/photo");
	destroy_block(&block);
	notice_damage();
	wait_for(MINUTE);
	settle();
	allow_failed_steps();
	look(former, "trip/photo");
	expect_within(SECOND, former, "trip/plan.txt", plan);
}

static void a_former_holder_does_not_fall_back_behind_versions_that_it_has_read(void)
{
	struct machine *holder = leave_one_holder(), *former = holder == alice ? bob : alice;

	save(holder, "trip/plan.txt");
	settle();
	save(holder, "trip/plan.txt");
	wait_for(STORE_TIME);
	unplug(former);
	allow_failed_steps();
	look(former, "trip/plan.txt");
	settle();
}

/* Lets the only holder change the folder, until the other machine has only records of it. */
static void leave_only_records(struct machine *holder, struct machine *former)
{
	save(holder, "trip/hotel.txt");
	settle();
	sleep_for(3 * HOUR);
	block_kubo(holder);
	save(holder, "trip/notes.txt");
	wait_for(STORE_TIME);
	collect_garbage(former);
}

static void lose_the_only_holder(struct machine *holder, struct machine *former)
{
	destroy_machine(holder);
	remove_peer(former, holder);
	wait_for(10 * MINUTE);
	let_a_week_pass();
	settle();
}

static void a_former_holder_brings_a_lost_folder_back_from_its_record(void)
{
	struct machine *holder = leave_one_holder(), *former = holder == alice ? bob : alice;
	const int photo = look(former, "trip/photo");

	leave_only_records(holder, former);
	lose_the_only_holder(holder, former);
	expect_file("trip/photo", photo);
}

static void a_record_brings_back_a_lost_folder_that_was_renamed_since(void)
{
	struct machine *holder = leave_one_holder(), *former = holder == alice ? bob : alice;
	const int photo = look(former, "trip/photo");

	leave_only_records(holder, former);
	rename_folder(holder, "trip", "summer");
	wait_for(STORE_TIME);
	lose_the_only_holder(holder, former);
	expect_file("summer/photo", photo);
}

static void no_member_waits_for_changes_that_a_reset_has_discarded(void)
{
	struct buf problems = BUF_INIT(0);

	share_a_folder(2);
	stop(alice);
	save(bob, "trip/hotel.txt");
	sync_folder(bob, "trip", STORE_TIME);
	reset_state(bob);
	wait_for(20 * SECOND); /* alice asks for the messages before the latest ping of bob. */
	start(alice);
	wait_for(30 * SECOND);
	if (files_check_health(alice, &problems) != 1)
		wrong("alice should be ready");
	buf_deinit(&problems);
}

const struct scenario last_version_scenarios[] = {
	SCENARIO(no_member_waits_for_changes_that_a_reset_has_discarded),
	SCENARIO(a_former_holder_brings_a_lost_folder_back_from_its_record),
	SCENARIO(a_record_brings_back_a_lost_folder_that_was_renamed_since),
	SCENARIO(a_former_holder_does_not_fall_back_behind_versions_that_it_has_read),
	SCENARIO(a_record_that_a_scrub_could_not_fetch_heals_when_a_holder_returns),
	SCENARIO(an_offline_laptop_without_copies_does_not_go_back_to_its_own_version),
	SCENARIO(a_folder_keeps_its_old_name_until_the_new_one_is_stored),
	SCENARIO(a_reset_names_what_no_other_machine_has_yet),
	SCENARIO(an_old_dump_does_not_destroy_a_folder_that_was_renamed_since),
	SCENARIO(an_old_dump_leaves_the_unchanged_files_readable),
	SCENARIO(a_rename_by_a_machine_that_then_dies_does_not_destroy_the_folder),
	SCENARIO(each_source_of_several_moves_into_a_lost_folder_is_kept),
	SCENARIO(the_source_of_a_move_stays_until_the_hole_is_removed_under_any_name),
	SCENARIO(the_source_of_a_move_stays_after_a_merge_of_its_destination),
	SCENARIO(the_source_of_a_lost_move_stays_although_its_folder_is_removed),
	SCENARIO(the_source_of_a_move_stays_if_other_holders_lack_the_destination),
	SCENARIO(a_lost_move_keeps_no_version_of_other_folders),
	SCENARIO(a_move_that_has_arrived_keeps_nothing_after_a_later_loss),
	SCENARIO(a_holder_that_has_missed_versions_keeps_its_last_one_before_a_lost_move),
	SCENARIO(an_old_dump_does_not_destroy_a_renamed_folder_without_stamps),
	SCENARIO(a_lasting_hole_keeps_one_version_however_often_its_folder_is_edited),
	SCENARIO(versions_with_the_same_rotten_block_are_not_kept),
	SCENARIO(a_laptop_without_copies_keeps_no_versions_of_a_folder_with_a_hole),
	SCENARIO(a_former_holder_keeps_and_reports_the_version_before_a_hole),
	SCENARIO(a_former_holder_reports_its_version_if_the_present_one_is_lost_as_a_whole),
	SCENARIO(changes_of_a_version_that_is_shown_under_a_new_name_are_merged),
	SCENARIO(a_holder_shows_its_last_version_after_any_failure_to_fetch),
	SCENARIO(a_holder_falls_back_to_an_imported_version_and_not_to_the_displaced_one),
	SCENARIO(a_former_holder_does_not_fall_back_because_of_a_lost_file),
	{ NULL },
};
