/* Scenarios in which Kubo loses pins, or a temporary pin has to outlast a change. */
#include <errno.h>

#include "cluster/pins/change.h"
#include "cluster/pins/uploads.h"
#include "daemon/daemon_internal.h"
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/replace.h"
#include "types/cid_block.h"

/* Gives the Kubo of the machine a block that pinfs does not know. */
static struct cid store_a_block(struct machine *machine)
{
	static const char text[] = "of a user";
	struct cid cid;

	cid_of_block(CODEC_RAW, text, sizeof(text), &cid);
	need(node_store(node_of(machine), &cid, text, sizeof(text)));
	return cid;
}

static void expect_block(struct machine *machine, const struct cid *block, bool is_there)
{
	if ((node_block(node_of(machine), block) != NULL) != is_there)
		wrong("the Kubo of %s should %s the block", machine->name,
		      is_there ? "have" : "lack");
}

static void leave_a_folder_only_in_the_history(void)
{
	keeping_watch(bob);
	share_a_folder(2);
	unpin_all(alice);
	settle();
	unplug(bob);
}

static void expect_history_to_last_a_week(void)
{
	if (keeping_check() != 1)
		wrong("bob should be promised the folder");
	settle();
	expect_versions_to_end(8 * DAY);
}

static void the_history_is_pinned_again_each_time_that_kubo_loses_its_pins(void)
{
	leave_a_folder_only_in_the_history();
	for (int i = 0; i < 2; i++) {
		lose_pins(bob, true);
		wait_for(MINUTE);
		collect_garbage(bob);
	}
	expect_history_to_last_a_week();
}

static void a_collection_restores_lost_pins_that_the_peer_has_not_noticed_yet(void)
{
	struct cid garbage;

	leave_a_folder_only_in_the_history();
	garbage = store_a_block(bob);
	lose_pins(bob, true);
	collect_through_peer(bob);
	expect_block(bob, &garbage, false);
	expect_history_to_last_a_week();
}

static void a_collection_restores_a_lost_pin_whose_status_is_not_stored_yet(void)
{
	set_up_cluster(2);
	save(alice, "trip/plan.txt");
	if (!wait_for_pin(bob, STORE_TIME) ||
	    !fiber_wait(&node_of(bob)->synced, time_running() + STORE_TIME))
		wrong("bob does not store the version");
	lose_pins(bob, true);
	collect_through_peer(bob);
	settle();
	expect_own_copy(bob);
}

static void a_damaged_copy_gets_its_lost_pin_back_and_does_not_count(void)
{
	struct cid bad, good;

	share_a_folder(2);
	save(alice, "trip/hotel.txt");
	settle();
	unplug(bob);
	good = spoil(bob, "trip/hotel.txt", BLOCK_INTACT);
	bad = spoil(bob, "trip/plan.txt", BLOCK_MISSING);
	lose_pins(bob, true);
	wait_for(10 * MINUTE);
	expect_copies(0, bob, &bad, 0);
	collect_garbage(bob);
	expect_block(bob, &good, true);
	settle();
	expect_own_copy(bob);
}

static void after_a_loss_of_pins_automatic_collections_wait_for_the_dismissal(void)
{
	struct cid own;
	int versions;

	share_a_folder(2);
	for (int i = 0; i < FILES_LARGE_EVERY; i++) {
		save(alice, "trip/plan.txt");
		wait_for(STORE_TIME);
	}
	settle();
	versions = files_read_versions(bob, "trip", NULL);
	own = store_a_block(bob);
	node_pin(node_of(bob), &own, true);
	lose_pins(bob, true);
	wait_for(MINUTE);
	set_kubo_limit(bob, node_size(node_of(bob)));
	wait_for(5 * MINUTE);
	expect_block(bob, &own, true);
	if (files_read_versions(bob, "trip", NULL) != versions)
		wrong("versions have ended, although their space is not freed");
	if (files_dismiss(bob, "kubo_lost_pins") < 0)
		wrong("bob does not report the loss");
	wait_for(15 * MINUTE);
	expect_block(bob, &own, false);
}

static void an_empty_kubo_is_filled_again_and_is_no_loss_of_pins(void)
{
	share_a_folder(2);
	stop(bob);
	lose_pins(bob, true);
	collect_garbage(bob);
	start(bob);
	wait_for(MINUTE);
	settle();
	if (files_dismiss(bob, "kubo_lost_pins") != -ENOENT)
		wrong("bob reports a loss, although there is nothing to protect");
	expect_own_copy(bob);
}

/* ---- temporary pins ---- */

static int begin_upload(struct daemon *daemon, void *cid)
{
	uploads_begin(daemon->cluster, cid, 1);
	node_pin(node_of(fiber_machine()), cid, true);
	return 0;
}

static void a_collection_restores_a_lost_temporary_pin(void)
{
	struct cid added;

	share_a_folder(1);
	added = store_a_block(alice);
	peer_call(alice, begin_upload, &added);
	wait_for(SECOND);
	lose_pins(alice, true);
	collect_through_peer(alice);
	expect_block(alice, &added, true);
}

static void a_broken_temporary_pin_that_a_reset_has_left_stops_only_one_collection(void)
{
	static const uint8_t empty_folder[] = { 0x0a, 0x02, 0x08, 0x01 };
	struct cid root, garbage;

	set_up_cluster(1);
	cid_of_block(CODEC_DAG_PB, empty_folder, sizeof(empty_folder), &root);
	need(node_store(node_of(alice), &root, empty_folder, sizeof(empty_folder)));
	peer_call(alice, begin_upload, &root);
	wait_for(SECOND);
	reset_state(alice);
	kill_pinfs(alice);
	node_spoil(node_of(alice), &root, BLOCK_MISSING);
	start(alice);
	garbage = store_a_block(alice);
	for (int i = 0; i < 2; i++) {
		wait_for(2 * MINUTE);
		collect_through_peer(alice);
		expect_block(alice, &garbage, i == 0);
	}
}

static void content_that_was_added_stays_until_raft_has_decided_about_its_pin(void)
{
	struct cluster_request *rq = cluster_change_new(1);
	struct cid added;

	peers_use_raft();
	share_a_folder(2);
	added = store_a_block(alice);
	need(rq);
	cid_copy(&rq->items[0].pin.cid, &added);
	rq->items[0].uploaded = true;
	peer_call(alice, begin_upload, &added);
	unplug(bob);
	if (files_request(alice, rq) != -ETIMEDOUT)
		wrong("the change should time out");
	wait_for(20 * MINUTE);
	collect_garbage(alice);
	expect_block(alice, &added, true);
	plug_in(bob);
	wait_for(5 * MINUTE);
	unpin_all(alice);
	wait_for(MINUTE);
	collect_garbage(alice);
	expect_block(alice, &added, false);
}

static void a_loss_of_pins_does_not_bring_back_an_earlier_version(void)
{
	share_a_folder(2);
	save(alice, "trip/plan.txt");
	settle();
	stop(alice);
	wait_for(5 * MINUTE);
	for (int i = 0; i < 10; i++) {
		lose_pins(bob, false);
		collect_through_peer(bob);
		look(bob, "trip/plan.txt");
		wait_for(MINUTE);
	}
	settle();
}

/* ---- a version that an import displaces before a holder has it ---- */

/* Returns the block of the new file. Bob lacks the other file of the folder. */
static struct cid publish_a_version_that_no_holder_can_fetch(void)
{
	struct cid plan;

	set_up(alice, HOLDER);
	add_member(bob, ON_DEMAND);
	save(alice, "trip/old/plan.txt");
	settle();
	export_pins(alice);
	plan = spoil(alice, "trip/old/plan.txt", BLOCK_INTACT);
	stop(bob);
	collect_garbage(bob);
	start(bob);
	wait_for(MINUTE);
	look(bob, "trip/hotel.txt");
	block_kubo(bob);
	save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	expect_block(bob, &plan, false);
	return spoil(bob, "trip/hotel.txt", BLOCK_INTACT);
}

static void expect_import_to_show_and_keep(const struct cid *hotel)
{
	wait_for(15 * MINUTE);
	if (look(bob, "trip/hotel.txt") != -ENOENT || !sync_folder(bob, "trip", STORE_TIME))
		wrong("bob should show the imported version, and have no unstored changes");
	collect_garbage(bob);
	expect_block(bob, hotel, true);
}

static void an_import_keeps_a_version_that_no_holder_has_fetched_yet(void)
{
	const struct cid hotel = publish_a_version_that_no_holder_can_fetch();

	import_pins(alice);
	expect_import_to_show_and_keep(&hotel);
	cut_power(bob);
	start(bob);
	wait_for(15 * MINUTE);
	collect_garbage(bob);
	expect_block(bob, &hotel, true);
	expect_block(alice, &hotel, false);
	settle();
	wait_for(HOUR);
	collect_garbage(bob);
	expect_block(alice, &hotel, true);
	expect_block(bob, &hotel, false);
}

static void an_import_keeps_the_unfetched_version_of_a_machine_that_is_off(void)
{
	const struct cid hotel = publish_a_version_that_no_holder_can_fetch();

	kill_pinfs(bob);
	import_pins(alice);
	wait_for(MINUTE);
	start(bob);
	expect_import_to_show_and_keep(&hotel);
	settle();
}

static void a_displaced_version_that_no_holder_can_fetch_is_freed_when_it_expires(void)
{
	const struct cid hotel = publish_a_version_that_no_holder_can_fetch();

	import_pins(alice);
	expect_import_to_show_and_keep(&hotel);
	sleep_for(6 * DAY);
	collect_garbage(bob);
	expect_block(bob, &hotel, true);
	sleep_for(2 * DAY);
	wait_for(HOUR);
	collect_garbage(bob);
	expect_block(bob, &hotel, false);
}

/* The restart ends the holds, and bob cannot fetch the base to make new ones. */
static void an_import_keeps_an_unfetched_version_that_cannot_be_built_again(void)
{
	const struct cid hotel = publish_a_version_that_no_holder_can_fetch();

	collect_garbage(bob);
	kill_pinfs(bob);
	import_pins(alice);
	start(bob);
	wait_for(15 * MINUTE);
	collect_garbage(bob);
	expect_block(alice, &hotel, false);
	settle();
	expect_block(alice, &hotel, true);
	if (look(bob, "trip/hotel.txt") != -ENOENT)
		wrong("bob should show the imported version");
}

static void unfetched_changes_whose_base_is_lost_are_merged_into_an_imported_folder(void)
{
	struct cid base;
	int hotel;

	set_up(alice, HOLDER);
	add_member(bob, ON_DEMAND);
	save(alice, "trip/plan.txt");
	settle();
	export_pins(alice);
	save(alice, "trip/train.txt");
	settle();
	base = spoil(alice, "trip", BLOCK_INTACT);
	block_kubo(bob);
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	kill_pinfs(bob);
	import_pins(alice);
	spoil_block(alice, &base, "the base", BLOCK_MISSING);
	spoil_block(bob, &base, "the base", BLOCK_MISSING);
	start(bob);
	wait_for(15 * MINUTE);
	collect_garbage(bob);
	plug_in(bob);
	wait_for(15 * MINUTE);
	if (!sync_folder(bob, "trip", STORE_TIME) || look(alice, "trip/hotel.txt") != hotel ||
	    look(alice, "trip/train.txt") != -ENOENT)
		wrong("the folder should be the imported one, with the change of bob");
	settle();
}

const struct scenario rescue_scenarios[] = {
	SCENARIO(a_loss_of_pins_does_not_bring_back_an_earlier_version),
	SCENARIO(the_history_is_pinned_again_each_time_that_kubo_loses_its_pins),
	SCENARIO(a_collection_restores_lost_pins_that_the_peer_has_not_noticed_yet),
	SCENARIO(a_collection_restores_a_lost_pin_whose_status_is_not_stored_yet),
	SCENARIO(a_damaged_copy_gets_its_lost_pin_back_and_does_not_count),
	SCENARIO(after_a_loss_of_pins_automatic_collections_wait_for_the_dismissal),
	SCENARIO(an_empty_kubo_is_filled_again_and_is_no_loss_of_pins),
	SCENARIO(a_collection_restores_a_lost_temporary_pin),
	SCENARIO(a_broken_temporary_pin_that_a_reset_has_left_stops_only_one_collection),
	SCENARIO(content_that_was_added_stays_until_raft_has_decided_about_its_pin),
	SCENARIO(an_import_keeps_a_version_that_no_holder_has_fetched_yet),
	SCENARIO(an_import_keeps_the_unfetched_version_of_a_machine_that_is_off),
	SCENARIO(a_displaced_version_that_no_holder_can_fetch_is_freed_when_it_expires),
	SCENARIO(an_import_keeps_an_unfetched_version_that_cannot_be_built_again),
	SCENARIO(unfetched_changes_whose_base_is_lost_are_merged_into_an_imported_folder),
	{ NULL },
};
