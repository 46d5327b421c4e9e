/* Scenarios in which a copy with a hole has to stay protected, while collections go on. */
#include <stdio.h>

#include "tests/sim/world/copies.h"
#include "tests/sim/world/kubo/commands.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/replace.h"

#define GARBAGE_BYTES (2 << 20) /* A smaller growth is no reason for an automatic collection. */

/* Blocks of the folder trip. */
struct trip {
	struct cid film_leaf, subfolder, in_subfolder, plan;
};

static struct trip store_a_trip(void)
{
	share_a_folder(1);
	save_large(alice, "trip/film.mp4");
	save(alice, "trip/sub/tickets.txt");
	settle();
	return (struct trip){ .film_leaf = leaf_of(alice, "trip/film.mp4"),
			      .subfolder = block_of(alice, "trip/sub"),
			      .in_subfolder = block_of(alice, "trip/sub/tickets.txt"),
			      .plan = block_of(alice, "trip/plan.txt") };
}

static void lose(const struct cid *block)
{
	destroy_block(block);
	notice_damage();
	wait_for(2 * MINUTE);
}

static struct cid store_garbage(void)
{
	static const char zeros[GARBAGE_BYTES];
	struct cid cid;

	cid_of_block(CODEC_RAW, zeros, sizeof(zeros), &cid);
	need(node_store(node_of(alice), &cid, zeros, sizeof(zeros)));
	return cid;
}

static void expect_block(const struct cid *block, bool is_there)
{
	if ((node_block(node_of(alice), block) != NULL) != is_there)
		wrong("the Kubo of alice should %s %s", is_there ? "have" : "lack",
		      copies_block_text(block).s);
}

/* Expects that a collection of another program frees garbage, and leaves the other files. */
static void expect_collection_to_work(const struct trip *trip)
{
	const struct cid garbage = store_garbage();

	collect_garbage(alice);
	expect_block(&garbage, false);
	expect_block(&trip->plan, true);
}

/* Returns a frame that the Kubo of alice pins, or an undefined CID. */
static struct cid find_frame(void)
{
	list_each_entry (const struct node_pin, pin, &node_of(alice)->repository.pins, item)
		if (cid_codec(&pin->cid) == CODEC_DAG_CBOR)
			return pin->cid;
	return (struct cid){ .len = 0 };
}

static void expect_no_frame(void)
{
	if (find_frame().len > 0)
		wrong("the Kubo of alice still pins a frame");
}

/* Brings the repository near its limit. Returns the garbage that pinfs would collect. */
static struct cid approach_the_limit(void)
{
	const struct cid garbage = store_garbage();

	set_kubo_limit(alice, node_size(node_of(alice)) * 21 / 20);
	wait_for(5 * MINUTE);
	return garbage;
}

static void a_lost_leaf_delays_no_collection_and_its_return_heals_the_copy(void)
{
	const struct trip trip = store_a_trip();
	struct cid garbage;

	lose(&trip.film_leaf);
	expect_collection_to_work(&trip);
	garbage = approach_the_limit();
	expect_block(&garbage, false);
	return_block(alice, &trip.film_leaf);
	expect_copies(MINUTE, alice, &trip.film_leaf, 1);
	wait_for(MINUTE);
	expect_no_frame();
	settle();
	expect_own_copy(alice);
}

static void collections_wait_for_a_lost_subfolder_until_it_heals(void)
{
	const struct trip trip = store_a_trip();
	struct cid garbage;

	lose(&trip.subfolder);
	save(alice, "trip/hotel.txt");
	garbage = approach_the_limit();
	collect_garbage(alice);
	expect_block(&garbage, true);
	return_block(alice, &trip.subfolder);
	wait_for(5 * MINUTE);
	expect_block(&garbage, false);
	expect_block(&trip.in_subfolder, true);
}

static void collections_wait_for_a_lost_subfolder_until_it_is_removed(void)
{
	const struct trip trip = store_a_trip();
	struct cid garbage;

	lose(&trip.subfolder);
	garbage = approach_the_limit();
	expect_block(&garbage, true);
	remove_unreadable(alice, "trip/sub");
	wait_for(5 * MINUTE);
	expect_block(&garbage, false);
	expect_block(&trip.plan, true);
}

static void collections_wait_for_a_lost_subfolder_until_room_runs_out(void)
{
	const struct trip trip = store_a_trip();
	struct cid garbage;

	lose(&trip.subfolder);
	garbage = approach_the_limit();
	expect_block(&garbage, true);
	set_kubo_limit(alice, node_size(node_of(alice)));
	wait_for(MINUTE);
	expect_block(&garbage, false);
	expect_block(&trip.plan, true);
}

static void a_subfolder_that_is_lost_above_a_hole_hides_its_other_files_too(void)
{
	const struct trip trip = store_a_trip();
	struct cid subfolder;

	move_file(alice, "trip/film.mp4", "trip/sub/film.mp4");
	settle();
	lose(&trip.film_leaf);
	save(alice, "trip/sub/hotel.txt");
	let_a_week_pass();
	let_a_week_pass();
	subfolder = block_of(alice, "trip/sub");
	lose(&subfolder);
	approach_the_limit();
	expect_block(&trip.in_subfolder, true);
}

static void the_files_of_a_subfolder_that_returns_are_protected_beside_another_hole(void)
{
	const struct trip trip = store_a_trip();

	destroy_block(&trip.film_leaf);
	lose(&trip.subfolder);
	collect_through_peer(alice);
	expect_block(&trip.in_subfolder, false);
	return_block(alice, &trip.in_subfolder);
	return_block(alice, &trip.subfolder);
	wait_for(5 * MINUTE);
	expect_collection_to_work(&trip);
	expect_block(&trip.in_subfolder, true);
}

static void a_version_that_only_a_record_keeps_gets_a_frame_that_ends_with_it(void)
{
	const struct trip trip = store_a_trip();

	unpin_all(alice);
	settle();
	lose(&trip.film_leaf);
	expect_collection_to_work(&trip);
	expect_block(&trip.in_subfolder, true);
	let_a_week_pass();
	expect_no_frame();
	expect_block(&trip.plan, false);
}

static void a_version_that_only_a_record_keeps_is_healed_too(void)
{
	const struct trip trip = store_a_trip();

	unpin_all(alice);
	settle();
	lose(&trip.film_leaf);
	return_block(alice, &trip.film_leaf);
	wait_for(5 * MINUTE);
	expect_no_frame();
	expect_collection_to_work(&trip);
	expect_block(&trip.film_leaf, true);
}

static void a_frame_that_is_damaged_or_has_lost_its_pin_is_made_again(void)
{
	const struct trip trip = store_a_trip();

	lose(&trip.film_leaf);
	for (enum block_state state = BLOCK_MISSING; state <= BLOCK_WRONG; state++) {
		const struct cid frame = find_frame();

		need(cid_defined(&frame));
		if (state == BLOCK_INTACT)
			lose_pins(alice, true);
		else
			node_spoil(node_of(alice), &frame, state);
		collect_through_peer(alice);
		wait_for(2 * MINUTE);
		expect_collection_to_work(&trip);
		expect_block(&trip.in_subfolder, true);
	}
}

static void a_power_failure_while_a_frame_is_pinned_loses_nothing(void)
{
	const struct trip trip = store_a_trip();

	destroy_block(&trip.film_leaf);
	notice_damage();
	while (find_frame().len == 0)
		need(wait_for_pin(alice, MINUTE));
	node_of(alice)->empties_all = true;
	cut_power(alice);
	start(alice);
	collect_garbage(alice);
	wait_for(15 * MINUTE);
	expect_collection_to_work(&trip);
	expect_block(&trip.in_subfolder, true);
}

static void a_collection_that_meets_an_unknown_hole_is_repeated_after_a_scrub(void)
{
	const struct trip trip = store_a_trip();
	const struct cid garbage = store_garbage();

	destroy_block(&trip.film_leaf);
	collect_through_peer(alice);
	wait_for(2 * MINUTE);
	expect_block(&garbage, false);
	expect_copies(0, alice, &trip.film_leaf, 0);
	expect_collection_to_work(&trip);
}

static void in_raft_mode_too_a_power_failure_leaves_no_unknown_frame(void)
{
	peers_use_raft();
	a_power_failure_while_a_frame_is_pinned_loses_nothing();
}

static void a_version_with_a_lost_file_does_not_keep_the_one_before_for_ever(void)
{
	const struct trip trip = store_a_trip();

	lose(&trip.film_leaf);
	remove_file(alice, "trip/sub/tickets.txt");
	wait_for(MINUTE);
	let_a_week_pass();
	let_a_week_pass();
	expect_block(&trip.in_subfolder, false);
	expect_block(&trip.plan, true);
}

static void holes_in_a_version_that_a_reset_has_left_do_not_stop_collections(void)
{
	const struct trip trip = store_a_trip();
	const struct cid *const holes[] = { &trip.film_leaf, &trip.in_subfolder };

	reset_state(alice);
	let_a_week_pass();
	for (size_t i = 0; i < ARRAY_LEN(holes); i++) {
		destroy_block(holes[i]);
		collect_through_peer(alice);
		wait_for(2 * MINUTE);
		expect_collection_to_work(&trip);
		expect_block(&trip.subfolder, true);
	}
}

static void a_damaged_frame_that_a_reset_has_left_is_made_again(void)
{
	const struct trip trip = store_a_trip();
	struct cid frame;

	lose(&trip.film_leaf);
	reset_state(alice);
	let_a_week_pass();
	frame = find_frame();
	need(cid_defined(&frame));
	node_spoil(node_of(alice), &frame, BLOCK_WRONG);
	collect_through_peer(alice);
	wait_for(2 * MINUTE);
	expect_collection_to_work(&trip);
	expect_block(&trip.in_subfolder, true);
}

static void a_lost_small_file_delays_no_collection(void)
{
	const struct trip trip = store_a_trip();
	struct cid garbage;

	lose(&trip.in_subfolder);
	garbage = approach_the_limit();
	expect_block(&garbage, false);
	expect_block(&trip.plan, true);
}

static void a_repeated_collection_waits_for_a_subfolder_that_the_first_one_has_missed(void)
{
	const struct trip trip = store_a_trip();
	const struct cid garbage = store_garbage();

	destroy_block(&trip.subfolder);
	collect_through_peer(alice);
	wait_for(10 * MINUTE);
	return_block(alice, &trip.subfolder);
	wait_for(10 * MINUTE);
	expect_block(&trip.in_subfolder, true);
	expect_block(&garbage, false);
}

/* The new block stands for what the owner adds to Kubo, in order to pin it later. */
static void pinfs_repeats_no_collection_in_a_repository_of_others(void)
{
	struct cid unpinned;
	struct trip trip;

	use_only_rpc(alice);
	trip = store_a_trip();
	destroy_block(&trip.film_leaf);
	collect_through_peer(alice);
	unpinned = store_garbage();
	wait_for(10 * MINUTE);
	expect_block(&unpinned, true);
	collect_through_peer(alice);
	expect_block(&unpinned, false);
}

/* Removes each pin of alice as `ipfs pin rm` does, and collects garbage a little later. */
static void unpin_in_kubo_and_collect(void)
{
	list_each_entry_safe (struct node_pin, pin, &node_of(alice)->repository.pins, item) {
		struct command *command;
		char url[256];

		snprintf(url, sizeof(url), "http://kubo/api/v0/pin/rm?arg=%.200s",
			 cid_text(&pin->cid).s);
		command = command_begin(node_of(alice), url);
		need(command_step(command) == COMMAND_DONE && !command->has_failed);
		command_end(command);
	}
	wait_for(15 * SECOND);
	collect_garbage(alice);
}

static void a_frame_that_a_user_unpins_in_kubo_is_replaced_within_seconds(void)
{
	const struct trip trip = store_a_trip();

	lose(&trip.film_leaf);
	wait_for(HOUR);
	unpin_in_kubo_and_collect();
	expect_block(&trip.in_subfolder, true);
}

static void a_recorded_version_that_a_user_unpins_in_kubo_is_pinned_again_within_seconds(void)
{
	const struct trip trip = store_a_trip();

	unpin_all(alice);
	settle();
	unpin_in_kubo_and_collect();
	expect_block(&trip.in_subfolder, true);
}

static void the_lost_frame_of_a_version_without_a_root_stops_no_collection(void)
{
	struct cid photo, root, garbage;

	use_only_rpc(alice);
	share_a_folder(1);
	save(alice, "trip/photo");
	settle();
	/* Kubo drops damaged blocks only once a day, so the second one stays. */
	photo = spoil(alice, "trip/photo", BLOCK_WRONG);
	scrub(alice);
	wait_for(MINUTE);
	return_block(alice, &photo);
	settle();
	root = block_of(alice, "trip");
	save(alice, "trip/hotel.txt");
	wait_for(MINUTE);
	spoil_block(alice, &root, "the earlier root", BLOCK_WRONG);
	scrub(alice);
	wait_for(MINUTE);
	collect_through_peer(alice);
	lose_pins(alice, true);
	wait_for(MINUTE);
	need(collect_garbage(alice));
	notice_damage();
	wait_for(15 * MINUTE);
	garbage = store_garbage();
	collect_through_peer(alice);
	expect_block(&garbage, false);
}

static void a_hole_that_has_stopped_a_collection_before_a_reset_stops_no_later_one(void)
{
	const struct trip trip = store_a_trip();

	destroy_block(&trip.film_leaf);
	collect_through_peer(alice);
	wait_for(100 * MILLISECOND);
	reset_state(alice);
	let_a_week_pass();
	collect_through_peer(alice);
	wait_for(2 * MINUTE);
	expect_collection_to_work(&trip);
}

const struct scenario frame_scenarios[] = {
	SCENARIO(a_lost_leaf_delays_no_collection_and_its_return_heals_the_copy),
	SCENARIO(collections_wait_for_a_lost_subfolder_until_it_heals),
	SCENARIO(collections_wait_for_a_lost_subfolder_until_it_is_removed),
	SCENARIO(collections_wait_for_a_lost_subfolder_until_room_runs_out),
	SCENARIO(a_subfolder_that_is_lost_above_a_hole_hides_its_other_files_too),
	SCENARIO(the_files_of_a_subfolder_that_returns_are_protected_beside_another_hole),
	SCENARIO(a_version_that_only_a_record_keeps_gets_a_frame_that_ends_with_it),
	SCENARIO(a_version_that_only_a_record_keeps_is_healed_too),
	SCENARIO(a_frame_that_is_damaged_or_has_lost_its_pin_is_made_again),
	SCENARIO(a_power_failure_while_a_frame_is_pinned_loses_nothing),
	SCENARIO(a_collection_that_meets_an_unknown_hole_is_repeated_after_a_scrub),
	SCENARIO(in_raft_mode_too_a_power_failure_leaves_no_unknown_frame),
	SCENARIO(a_version_with_a_lost_file_does_not_keep_the_one_before_for_ever),
	SCENARIO(holes_in_a_version_that_a_reset_has_left_do_not_stop_collections),
	SCENARIO(a_damaged_frame_that_a_reset_has_left_is_made_again),
	SCENARIO(a_lost_small_file_delays_no_collection),
	SCENARIO(a_repeated_collection_waits_for_a_subfolder_that_the_first_one_has_missed),
	SCENARIO(pinfs_repeats_no_collection_in_a_repository_of_others),
	SCENARIO(a_frame_that_a_user_unpins_in_kubo_is_replaced_within_seconds),
	SCENARIO(a_recorded_version_that_a_user_unpins_in_kubo_is_pinned_again_within_seconds),
	SCENARIO(the_lost_frame_of_a_version_without_a_root_stops_no_collection),
	SCENARIO(a_hole_that_has_stopped_a_collection_before_a_reset_stops_no_later_one),
	{ NULL },
};
