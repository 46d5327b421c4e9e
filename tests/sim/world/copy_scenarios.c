/* Scenarios with damaged blocks and garbage collections. Rule 6 of the judge watches the copies. */
#include <errno.h>

#include "tests/sim/world/copies.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "util/container.h"

static void expect_complete_pins(struct machine *machine)
{
	if (!collect_garbage(machine))
		wrong("the Kubo of %s has an incomplete pin", machine->name);
}

/* The power of bob fails when Kubo has pinned a new version, and has not synced it. */
static void leave_a_pin_with_empty_blocks(void)
{
	save(alice, "trip/photos/2038/may/1.jpg");
	if (!wait_for_pin(bob, STORE_TIME))
		wrong("bob does not pin the version");
	node_of(bob)->empties_all = true;
	cut_power(bob);
}

static void a_power_failure_during_a_fetch_leaves_no_copy_with_empty_blocks(void)
{
	share_a_folder(2);
	leave_a_pin_with_empty_blocks();
	settle();
	expect_own_copy(bob);
}

static void by_rpc_too_a_power_failure_leaves_no_copy_with_empty_blocks(void)
{
	use_only_rpc(bob);
	a_power_failure_during_a_fetch_leaves_no_copy_with_empty_blocks();
}

/* The collection has found no links in the empty root, so it protects nothing below the root. */
static void a_copy_that_is_healed_during_a_collection_stays_whole(void)
{
	share_a_folder(2);
	leave_a_pin_with_empty_blocks();
	node_start(node_of(bob));
	collect_slowly(bob, MINUTE);
	start(bob);
	wait_for(2 * MINUTE);
	settle();
}

/* The blocks arrive after each of the first syncs in turn, as if a reader had fetched them. */
static void blocks_that_arrive_during_a_check_are_synced_before_the_copy_counts(void)
{
	share_a_folder(2);
	for (int syncs = 1; syncs <= 3; syncs++) {
		leave_a_pin_with_empty_blocks();
		verify_repository(bob);
		block_kubo(bob);
		start(bob);
		stop_kubo(bob);
		wait_for(SECOND);
		start(bob);
		for (int i = 0; i < syncs; i++)
			fiber_wait(&node_of(bob)->synced, time_running() + STORE_TIME);
		exchange_blocks(alice, bob);
		settle();
	}
}

/* The collection deletes the file, because the block of its folder is empty. */
static void a_scrub_heals_empty_wrong_and_missing_blocks(void)
{
	struct cid blocks[3];

	share_a_folder(2);
	save(alice, "trip/hotel.txt");
	save(alice, "trip/photos/1.jpg");
	settle();
	blocks[0] = spoil(bob, "trip/photos", BLOCK_EMPTY);
	collect_garbage(bob);
	blocks[1] = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	blocks[2] = spoil(bob, "trip/hotel.txt", BLOCK_MISSING);
	scrub(bob);
	for (size_t i = 0; i < ARRAY_LEN(blocks); i++)
		expect_healed(MINUTE / 2, bob, &blocks[i]);
	settle();
	expect_own_copy(bob);
}

static void by_rpc_a_scrub_heals_with_repo_verify(void)
{
	use_only_rpc(bob);
	a_scrub_heals_empty_wrong_and_missing_blocks();
}

/* The collection has found no links in the empty folder, and ends after the scrub has read them. */
static void a_scrub_during_a_collection_heals_what_the_collection_deletes(void)
{
	share_a_folder(2);
	save(alice, "trip/photos/1.jpg");
	settle();
	spoil(bob, "trip/photos", BLOCK_EMPTY);
	collect_slowly(bob, 10 * MINUTE);
	scrub(bob);
	wait_for(11 * MINUTE);
	expect_complete_pins(bob);
	expect_own_copy(bob);
}

static void a_scrub_begins_by_itself_within_a_month(void)
{
	struct cid block;

	share_a_folder(2);
	sleep_for(10 * DAY);
	block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	sleep_for(30 * DAY);
	expect_healed(0, bob, &block);
}

/* The second version would take the first one as its base, and so skip the damaged file. */
static void a_copy_that_a_scrub_has_missed_during_a_reset_is_checked_when_it_returns(void)
{
	struct cid block;

	share_a_folder(2);
	save(alice, "trip/hotel.txt");
	settle();
	block = spoil(bob, "trip/plan.txt", BLOCK_MISSING);
	unplug(bob);
	reset_state(bob);
	scrub(bob);
	wait_for(STORE_TIME);
	plug_in(bob);
	expect_healed(5 * MINUTE, bob, &block);
	settle();
}

/* Once the clock is right again, the earlier checks seem to be later than the start of the scrub.
 */
static void a_scrub_that_begins_while_the_clock_is_behind_skips_no_copy(void)
{
	struct cid block;

	share_a_folder(2);
	block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	stop_kubo(bob);
	set_clock_error(bob, -HOUR);
	wait_for(MINUTE);
	scrub(bob);
	wait_for(SECOND);
	set_clocks_right();
	start(bob);
	expect_healed(MINUTE, bob, &block);
}

/* A lost file of the first folder delays the scrub, so that bob gets the second version of photos/
 * before the scrub has come to the first one, which is its base. */
static void fetch_across_the_start_of_a_scrub(int64_t clock_error)
{
	struct cid block;

	share_a_folder(2);
	save(alice, "photos/1.jpg");
	if (!wait_for_pin(bob, STORE_TIME))
		wrong("bob does not pin the version");
	wait_for(SECOND);
	spoil(alice, "trip/plan.txt", BLOCK_MISSING);
	spoil(bob, "trip/plan.txt", BLOCK_MISSING);
	block = spoil(bob, "photos/1.jpg", BLOCK_WRONG);
	block_kubo(bob);
	save(alice, "photos/2.jpg");
	wait_for(3 * SECOND);
	set_clock_error(bob, clock_error);
	scrub(bob);
	wait_for(3 * SECOND);
	plug_in(bob);
	expect_healed(MINUTE, bob, &block);
}

static void a_scrub_checks_a_copy_that_was_being_fetched_when_the_clock_was_set_back(void)
{
	fetch_across_the_start_of_a_scrub(-HOUR);
}

/* At the end of the fetch, the clock has passed the time of the first check again. */
static void a_scrub_checks_such_a_copy_also_if_the_clock_was_set_back_by_seconds(void)
{
	fetch_across_the_start_of_a_scrub(-6 * SECOND);
}

/* A second block goes bad when bob has tried for @duration to heal a first one, and has read the
 * second one for that. */
static void scrub_while_healing(int64_t duration)
{
	struct cid block;

	share_a_folder(2);
	save(alice, "trip/hotel.txt");
	settle();
	spoil(bob, "trip/plan.txt", BLOCK_MISSING);
	block_kubo(bob);
	scrub(bob);
	wait_for(duration);
	block = spoil(bob, "trip/hotel.txt", BLOCK_WRONG);
	scrub(bob);
	wait_for(SECOND);
	plug_in(bob);
	expect_healed(10 * MINUTE, bob, &block);
}

static void a_scrub_reads_a_copy_again_whose_check_was_running_at_its_start(void)
{
	scrub_while_healing(12 * SECOND);
}

static void after_a_scrub_a_damaged_copy_is_read_in_full_before_it_counts(void)
{
	scrub_while_healing(5 * MINUTE);
}

/* The restart empties the cache of pinfs. */
static void a_read_heals_a_damaged_block(void)
{
	const int plan = share_a_folder(2);
	const struct cid block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);

	stop(bob);
	start(bob);
	expect_within(10 * SECOND, bob, "trip/plan.txt", plan);
	expect_healed(0, bob, &block);
}

/* @find_damage has to notice that trip/plan.txt is damaged, which two versions share. */
static void damage_a_shared_block(void (*find_damage)(struct machine *machine))
{
	struct cid block;

	share_a_folder(2);
	sleep_for(2 * HOUR);
	save(alice, "trip/hotel.txt");
	settle();
	stop(alice);
	stop_kubo(alice);
	block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	expect_copies(0, bob, &block, 2);
	find_damage(bob);
	expect_copies(MINUTE, bob, &block, 0);
	wait_for(15 * MINUTE);
	expect_copies(0, bob, &block, 0);
	start(alice);
	expect_copies(MINUTE, bob, &block, 2);
	expect_healed(0, bob, &block);
}

static void no_version_with_a_bad_block_counts_until_another_machine_heals_it(void)
{
	damage_a_shared_block(scrub);
}

static void read_the_plan_afresh(struct machine *machine)
{
	stop(machine);
	start(machine);
	allow_failed_steps();
	if (look(machine, "trip/plan.txt") != -EIO)
		wrong("the read should have failed with EIO");
}

static void a_read_that_cannot_heal_a_block_stops_all_its_versions_from_counting(void)
{
	damage_a_shared_block(read_the_plan_afresh);
}

/* bob has chosen the base of the renamed version, and waits for its blocks, when the scrub finds
 * the damage under the old name. */
static void damage_in_a_base_stops_the_version_of_a_renamed_folder_from_counting(void)
{
	struct cid block;

	share_a_folder(2);
	block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	block_kubo(bob);
	save(alice, "trip/hotel.txt");
	rename_folder(alice, "trip", "summer");
	wait_for(STORE_TIME);
	spoil_block(alice, &block, "trip/plan.txt", BLOCK_MISSING);
	scrub(bob);
	wait_for(2 * STORE_TIME);
	plug_in(bob);
	wait_for(MINUTE);
	expect_copies(0, bob, &block, 0);
}

/* The collections end at different moments of storing a version. */
static void collect_during_uploads(struct machine *writer)
{
	for (int64_t duration = SECOND / 2; duration < MINUTE; duration *= 2) {
		collect_slowly(writer, duration);
		save(writer, "trip/photos/1.jpg");
		wait_for(duration + SECOND);
		collect_garbage(writer);
		settle();
	}
}

static void a_collection_during_an_upload_loses_nothing(void)
{
	share_a_folder(1);
	collect_during_uploads(alice);
	expect_own_copy(alice);
	expect_versions_to_end(8 * DAY);
}

static void a_collection_does_not_keep_a_change_from_another_holder(void)
{
	share_a_folder(2);
	collect_slowly(alice, 10 * MINUTE);
	expect_within(STORE_TIME, bob, "trip/hotel.txt", save(alice, "trip/hotel.txt"));
	settle();
	expect_own_copy(alice);
}

/* alice drops the change from her log when bob has it, but her own copy is never complete. */
static void a_machine_whose_own_version_is_incomplete_shows_no_older_one(void)
{
	share_a_folder(2);
	collect_slowly(alice, 10 * MINUTE);
	expect_within(STORE_TIME, bob, "trip/plan.txt", save(alice, "trip/plan.txt"));
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	unplug(alice);
	allow_failed_steps();
	for (int minutes = 1; minutes <= 128; minutes *= 2) {
		wait_for(minutes * MINUTE);
		look(alice, "trip/plan.txt");
	}
	settle();
}

static void a_machine_without_copies_sends_again_what_a_collection_has_deleted(void)
{
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	collect_during_uploads(bob);
	unplug(bob);
	collect_slowly(bob, MINUTE);
	for (int i = 0; i < 3; i++) {
		save(bob, "notes/today.txt");
		wait_for(STORE_TIME);
	}
	wait_for(MINUTE);
	settle();
	expect_own_copy(alice);
	expect_versions_to_end(8 * DAY);
}

static void a_crash_during_a_check_leaves_no_pin_that_prevents_collections(void)
{
	share_a_folder(2);
	leave_a_pin_with_empty_blocks();
	stop_kubo(alice);
	start(bob);
	wait_for(5 * MINUTE);
	expect_complete_pins(bob);
}

/* Alice leads. So her log gets the merge, which is committed when bob is back. @end_pinfs ends her
 * pinfs in between, unless it is NULL. */
static void let_a_merge_time_out(void (*end_pinfs)(struct machine *machine))
{
	int plan, hotel;

	peers_use_raft();
	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	settle();
	look(bob, "trip/plan.txt");
	block_kubo(bob);
	plan = save(alice, "trip/plan.txt");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	exchange_blocks(alice, bob);
	wait_for_pin(alice, MINUTE);
	unplug(bob);
	wait_for(MINUTE);
	if (end_pinfs) {
		end_pinfs(alice);
		start(alice);
	}
	wait_for(20 * MINUTE);
	collect_garbage(alice);
	settle();
	expect_file("trip/plan.txt", plan);
	expect_file("trip/hotel.txt", hotel);
	expect_versions_to_end(8 * DAY);
}

static void a_merge_that_has_timed_out_in_raft_mode_keeps_its_content(void)
{
	let_a_merge_time_out(NULL);
}

static void a_merge_that_has_timed_out_keeps_its_content_after_a_stop(void)
{
	let_a_merge_time_out(stop);
}

static void a_merge_that_has_timed_out_keeps_its_content_after_a_power_failure(void)
{
	let_a_merge_time_out(cut_power);
}

/* ---- the memory of verified subtrees ---- */

static void content_that_moves_to_another_folder_is_not_read_again(void)
{
	unsigned before;

	share_a_folder(2);
	save_large(alice, "trip/photos/film");
	save(alice, "home/list.txt");
	settle();
	before = copies_count_covered(bob);
	move_subfolder(alice, "trip/photos", "home/photos");
	settle();
	if (copies_count_covered(bob) == before)
		wrong("bob reads the moved folder again");
	expect_own_copy(bob);
}

/* A collection may have run while the pins were gone. */
static void after_a_loss_of_pins_the_rescued_copies_are_read_again(void)
{
	struct cid block;

	share_a_folder(2);
	block = spoil(bob, "trip/plan.txt", BLOCK_MISSING);
	lose_pins(bob, true);
	expect_healed(5 * MINUTE, bob, &block);
	settle();
}

/* The file of the memory still has the entries of the first check. */
static void a_scrub_that_a_power_failure_interrupts_uses_no_earlier_entries(void)
{
	struct cid block;

	share_a_folder(2);
	wait_for(MINUTE);
	block = spoil(bob, "trip/plan.txt", BLOCK_WRONG);
	stop_kubo(bob);
	wait_for(MINUTE);
	set_clock_error(bob, -10 * MINUTE);
	scrub(bob);
	wait_for(MINUTE);
	cut_power(bob);
	set_clocks_right();
	start(bob);
	expect_healed(5 * MINUTE, bob, &block);
	settle();
}

static void a_scrub_stops_each_folder_with_a_shared_bad_block_from_counting(void)
{
	struct cid block;

	content_that_moves_to_another_folder_is_not_read_again();
	block = spoil(bob, "home/photos/film", BLOCK_WRONG);
	unplug(bob);
	scrub(bob);
	expect_copies(5 * MINUTE, bob, &block, 0);
	settle();
	expect_own_copy(bob);
}

const struct scenario copy_scenarios[] = {
	SCENARIO(a_power_failure_during_a_fetch_leaves_no_copy_with_empty_blocks),
	SCENARIO(by_rpc_too_a_power_failure_leaves_no_copy_with_empty_blocks),
	SCENARIO(a_copy_that_is_healed_during_a_collection_stays_whole),
	SCENARIO(blocks_that_arrive_during_a_check_are_synced_before_the_copy_counts),
	SCENARIO(a_scrub_heals_empty_wrong_and_missing_blocks),
	SCENARIO(by_rpc_a_scrub_heals_with_repo_verify),
	SCENARIO(a_scrub_during_a_collection_heals_what_the_collection_deletes),
	SCENARIO(a_scrub_begins_by_itself_within_a_month),
	SCENARIO(a_copy_that_a_scrub_has_missed_during_a_reset_is_checked_when_it_returns),
	SCENARIO(a_scrub_that_begins_while_the_clock_is_behind_skips_no_copy),
	SCENARIO(a_scrub_checks_a_copy_that_was_being_fetched_when_the_clock_was_set_back),
	SCENARIO(a_scrub_checks_such_a_copy_also_if_the_clock_was_set_back_by_seconds),
	SCENARIO(a_scrub_reads_a_copy_again_whose_check_was_running_at_its_start),
	SCENARIO(after_a_scrub_a_damaged_copy_is_read_in_full_before_it_counts),
	SCENARIO(a_read_heals_a_damaged_block),
	SCENARIO(no_version_with_a_bad_block_counts_until_another_machine_heals_it),
	SCENARIO(a_read_that_cannot_heal_a_block_stops_all_its_versions_from_counting),
	SCENARIO(damage_in_a_base_stops_the_version_of_a_renamed_folder_from_counting),
	SCENARIO(a_collection_during_an_upload_loses_nothing),
	SCENARIO(a_collection_does_not_keep_a_change_from_another_holder),
	SCENARIO(a_machine_whose_own_version_is_incomplete_shows_no_older_one),
	SCENARIO(a_machine_without_copies_sends_again_what_a_collection_has_deleted),
	SCENARIO(a_crash_during_a_check_leaves_no_pin_that_prevents_collections),
	SCENARIO(a_merge_that_has_timed_out_in_raft_mode_keeps_its_content),
	SCENARIO(a_merge_that_has_timed_out_keeps_its_content_after_a_stop),
	SCENARIO(a_merge_that_has_timed_out_keeps_its_content_after_a_power_failure),
	SCENARIO(content_that_moves_to_another_folder_is_not_read_again),
	SCENARIO(after_a_loss_of_pins_the_rescued_copies_are_read_again),
	SCENARIO(a_scrub_that_a_power_failure_interrupts_uses_no_earlier_entries),
	SCENARIO(a_scrub_stops_each_folder_with_a_shared_bad_block_from_counting),
	{ NULL },
};
