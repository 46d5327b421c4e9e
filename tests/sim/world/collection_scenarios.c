/* Scenarios in which collections take long, mostly those of a lone holder. */
#include <errno.h>
#include <string.h>

#include "tests/sim/world/copies.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/replace.h"
#include "tracker/tracker.h"
#include "types/cid_block.h"

#define GARBAGE_BYTES (2 << 20) /* A smaller growth is no reason for an automatic collection. */
#define COLLECTION_TIME (5 * MINUTE)
#define TEAR_ATTEMPTS 50
/* How much of its limit the repository uses. */
#define EARLY_PERCENT 91
#define URGENT_PERCENT 97
#define SHORT_TIME (10 * SECOND) /* A version always waits for a collection of this age. */

static struct cid garbage;

static void fill_to(unsigned percent)
{
	set_kubo_limit(alice, node_size(node_of(alice)) * 100 / percent);
}

static void store_garbage(void)
{
	static const char zeros[GARBAGE_BYTES];

	cid_of_block(CODEC_RAW, zeros, sizeof(zeros), &garbage);
	need(node_store(node_of(alice), &garbage, zeros, sizeof(zeros)));
	node_of(alice)->collection_time = COLLECTION_TIME;
}

static void await_collection(unsigned number, int64_t bound)
{
	const int64_t deadline = time_running() + bound;

	while (node_of(alice)->n_gc_calls < number) {
		if (time_running() > deadline)
			wrong("collection %u does not begin", number);
		fiber_sleep(SECOND);
	}
}

static void begin_collection_at(unsigned percent)
{
	store_garbage();
	fill_to(percent);
	await_collection(1, 2 * MINUTE);
}

static void expect_collections(unsigned n, bool has_garbage)
{
	if (node_of(alice)->n_gc_calls != n)
		wrong("%u collections have begun, in place of %u", node_of(alice)->n_gc_calls, n);
	if ((node_block(node_of(alice), &garbage) != NULL) != has_garbage)
		wrong("the garbage should be %s", has_garbage ? "there" : "gone");
}

static void expect_failure(const char *words)
{
	static struct buf problems;

	files_check_health(alice, &problems);
	if (!files_has_problem(alice, PROBLEM_COLLECTION_FAILED) ||
	    !strstr((const char *)problems.data, words))
		wrong("health/problems should say \"%s\": %s", words, (const char *)problems.data);
}

static void expect_no_failure(void)
{
	if (files_has_problem(alice, PROBLEM_COLLECTION_FAILED))
		wrong("alice reports a failed collection");
}

static void expect_prompt_sync(void)
{
	save(alice, "trip/hotel.txt");
	if (!sync_folder(alice, "trip", 10 * SECOND))
		wrong("the collection delays a pin by more than 10 s");
}

static void expect_it_to_finish_despite_a_pin(void)
{
	save(alice, "trip/hotel.txt");
	wait_for(COLLECTION_TIME + MINUTE);
	expect_collections(1, false);
	settle();
	expect_own_copy(alice);
}

static void an_early_collection_gives_way_to_a_pin_and_is_repeated_after_a_rest(void)
{
	share_a_folder(1);
	begin_collection_at(EARLY_PERCENT);
	expect_prompt_sync();
	expect_no_failure();
	kill_pinfs(alice);
	start(alice);
	wait_for(9 * MINUTE);
	expect_collections(1, true);
	await_collection(2, 20 * MINUTE);
	wait_for(COLLECTION_TIME + MINUTE);
	expect_collections(2, false);
	settle();
	expect_own_copy(alice);
}

static void a_collection_that_gave_way_begins_again_when_it_is_urgent(void)
{
	share_a_folder(1);
	begin_collection_at(EARLY_PERCENT);
	expect_prompt_sync();
	fill_to(URGENT_PERCENT);
	await_collection(2, 2 * MINUTE);
}

static void a_collection_that_has_become_urgent_does_not_give_way(void)
{
	share_a_folder(1);
	begin_collection_at(EARLY_PERCENT);
	fill_to(URGENT_PERCENT);
	wait_for(MINUTE);
	expect_it_to_finish_despite_a_pin();
}

static void a_write_to_ipfs_gc_makes_an_early_collection_a_requested_one(void)
{
	share_a_folder(1);
	begin_collection_at(EARLY_PERCENT);
	if (files_request(alice, cluster_request_new(CLUSTER_GC)) != -EBUSY)
		wrong("the write was not refused as busy");
	expect_it_to_finish_despite_a_pin();
}

static void a_second_write_to_ipfs_gc_frees_a_removed_folder_after_an_early_collection(void)
{
	struct cid plan;

	share_a_folder(1);
	plan = block_of(alice, "trip/plan.txt");
	unpin_all(alice);
	settle();
	begin_collection_at(EARLY_PERCENT);
	for (int i = 0; i < 2; i++) {
		free_space(alice);
		wait_for(COLLECTION_TIME + MINUTE);
	}
	if (node_block(node_of(alice), &plan))
		wrong("the removed folder still takes space");
}

static void a_client_that_awaits_its_collection_does_not_wait_for_an_early_one(void)
{
	int64_t began;

	share_a_folder(1);
	begin_collection_at(EARLY_PERCENT);
	node_of(alice)->collection_time = SECOND;
	began = time_running();
	collect_through_peer(alice);
	if (time_running() > began + 10 * SECOND)
		wrong("the client has waited");
	expect_collections(2, false);
}

static void a_restart_without_changes_causes_no_collection_whatever_the_clock_says(void)
{
	share_a_folder(1);
	store_garbage();
	node_pin(node_of(alice), &garbage, true);
	begin_collection_at(URGENT_PERCENT);
	wait_for(COLLECTION_TIME + MINUTE);
	kill_pinfs(alice);
	for (int64_t years = -1; years <= 1; years++) {
		set_clock_error(alice, years * 365 * DAY);
		start(alice);
		wait_for(3 * MINUTE);
		expect_collections(1, true);
		stop(alice);
	}
}

static void an_urgent_collection_that_a_stop_has_interrupted_follows_the_next_start(void)
{
	share_a_folder(1);
	begin_collection_at(URGENT_PERCENT);
	wait_for(MINUTE);
	stop(alice);
	start(alice);
	await_collection(2, MINUTE);
}

static void a_collection_stops_at_the_first_hole_and_works_when_all_holes_have_frames(void)
{
	struct cid leaves[2];

	share_a_folder(1);
	save_large(alice, "trip/film.mp4");
	save_large(alice, "work/talk.mp4");
	settle();
	leaves[0] = leaf_of(alice, "trip/film.mp4");
	leaves[1] = leaf_of(alice, "work/talk.mp4");
	destroy_block(&leaves[0]);
	destroy_block(&leaves[1]);
	begin_collection_at(URGENT_PERCENT);
	wait_for(SECOND);
	if (node_of(alice)->collection)
		wrong("the doomed collection still runs");
	expect_failure("could not retrieve links");
	wait_for(4 * COLLECTION_TIME);
	expect_collections(2, false);
	expect_no_failure();
}

/* Lets a power failure take a block of an upload that Kubo has just pinned. Returns false if the
 * log has kept that version, so that the peer has completed the upload. */
static bool tear_an_upload(void)
{
	struct cid upload;

	save(alice, "trip/plan.txt");
	if (!wait_for_pin(alice, STORE_TIME))
		wrong("the upload has no pin");
	upload = container_of(node_of(alice)->repository.pins.prev, struct node_pin, item)->cid;
	cut_power(alice);
	spoil_block(alice, &upload, "the upload", BLOCK_MISSING);
	start(alice);
	save(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	return node_find_pin(node_of(alice), &upload) && !node_block(node_of(alice), &upload);
}

/* A peer that has heard from no other one postpones the unpins of its last run. */
static void the_pin_of_an_upload_that_was_cut_off_stops_collections_for_ten_minutes_at_most(void)
{
	share_a_folder(2);
	stop(bob);
	for (int attempt = 1; !tear_an_upload(); attempt++)
		if (attempt == TEAR_ATTEMPTS)
			wrong("no power failure has torn an upload");
	store_garbage();
	node_of(alice)->collection_time = 0;
	collect_through_peer(alice);
	wait_for(SECOND);
	expect_failure("could not retrieve links");

	wait_for(TRACKER_BEHIND_MS * MILLISECOND);
	collect_through_peer(alice);
	wait_for(SECOND);
	if (node_block(node_of(alice), &garbage))
		wrong("the second collection frees nothing");
	expect_no_failure();
	settle();
}

static void a_collection_that_reaches_repogc_timeout_is_a_problem_and_a_start_repeats_it(void)
{
	peers_configure(
	    json_pack("{s{s{ss}}}", "ipfs_connector", "ipfshttp", "repogc_timeout", "1m"));
	share_a_folder(1);
	collect_through_peer(alice);
	wait_for(SECOND);
	store_garbage();
	fill_to(EARLY_PERCENT);
	await_collection(2, 2 * MINUTE);
	wait_for(2 * COLLECTION_TIME);
	expect_collections(2, true);
	expect_failure("raise ipfs_connector.ipfshttp.repogc_timeout");
	stop(alice);
	start(alice);
	await_collection(3, MINUTE);
}

static void if_kubo_dies_during_two_collections_they_pause_and_the_problem_names_memory(void)
{
	share_a_folder(1);
	begin_collection_at(URGENT_PERCENT);
	for (unsigned number = 1; number <= 2; number++) {
		await_collection(number, MINUTE);
		wait_for(MINUTE);
		stop_kubo(alice);
		start(alice);
	}
	wait_for(15 * MINUTE);
	expect_collections(2, true);
	expect_failure("run out of memory");
	await_collection(3, 10 * MINUTE);
	wait_for(COLLECTION_TIME + MINUTE);
	expect_collections(3, false);
	expect_no_failure();
}

static void no_version_ends_while_an_early_collection_is_put_off(void)
{
	int versions;

	share_a_folder(1);
	store_garbage();
	node_pin(node_of(alice), &garbage, true);
	node_of(alice)->collection_time = 20 * SECOND;
	collect_through_peer(alice);
	for (int i = 0; i < 4; i++) {
		save(alice, "trip/plan.txt");
		wait_for(2 * MINUTE);
	}
	versions = files_read_versions(alice, "trip", NULL);
	fill_to(URGENT_PERCENT); /* Without growth, that is not urgent. */
	wait_for(30 * MINUTE);
	expect_collections(1, true);
	if (files_read_versions(alice, "trip", NULL) != versions)
		wrong("a version has ended, although its space is not freed");
}

static void edits_requests_and_crashes_at_any_moment_of_a_collection_lose_nothing(void)
{
	share_a_folder(1);
	for (int i = 0; i < 40; i++) {
		store_garbage();
		node_of(alice)->collection_time = (i % 8) * SECOND;
		fill_to(one_in(DICE_SYSTEM, 4) ? URGENT_PERCENT : EARLY_PERCENT);
		for (int k = 0; k < 200 && !node_of(alice)->collection; k++)
			fiber_sleep(100 * MILLISECOND);
		if (one_in(DICE_SYSTEM, 2))
			save_a_note(alice);
		while (!one_in(DICE_SYSTEM, 30))
			fiber_sleep(100 * MILLISECOND);
		if (one_in(DICE_SYSTEM, 3))
			free_space(alice);
		if (one_in(DICE_SYSTEM, 6)) {
			kill_pinfs(alice);
			start(alice);
		}
		wait_for(STORE_TIME);
		expect_no_failure();
	}
	settle();
	expect_own_copy(alice);
}

/* ---- saving during a collection ---- */

static void request_collection(int64_t duration)
{
	node_of(alice)->collection_time = duration;
	free_space(alice);
	await_collection(node_of(alice)->n_gc_calls + !node_of(alice)->collection, STORE_TIME);
}

static size_t count_versions(struct machine *machine)
{
	static struct buf versions;

	need(files_list_versions(machine, &versions) >= 0);
	return versions.len / sizeof(struct pinned_version);
}

static void expect_versions(struct machine *machine, size_t n)
{
	if (count_versions(machine) != n)
		wrong("%s has %zu versions, in place of %zu", machine->name,
		      count_versions(machine), n);
}

static void expect_whole_versions(void)
{
	settle();
	if (!expect_no_problem_if_whole())
		wrong("each version should have its content");
}

static void saves_of_a_machine_that_is_alone_wait_for_the_whole_collection(void)
{
	share_a_folder(2);
	stop(bob);
	request_collection(COLLECTION_TIME);
	for (int i = 0; i < 3; i++) {
		save(alice, "trip/plan.txt");
		wait_for(MINUTE);
	}
	expect_versions(alice, 1);
	if (!files_has_problem(alice, PROBLEM_COLLECTION_SLOW) ||
	    files_has_problem(alice, PROBLEM_FOLDER_UNSTORED))
		wrong("alice should report the collection, and no failure");
	wait_for(COLLECTION_TIME);
	expect_whole_versions();
}

static void with_another_member_a_save_waits_only_for_a_short_collection(void)
{
	int write;

	share_a_folder(2);
	request_collection(COLLECTION_TIME);
	write = save(alice, "trip/plan.txt");
	wait_for(SHORT_TIME - 3 * SECOND);
	expect_versions(bob, 1);
	expect_within(STORE_TIME, bob, "trip/plan.txt", write);
	wait_for(COLLECTION_TIME);
	expect_whole_versions();
}

static void a_shutdown_passes_a_waiting_save_to_another_member(void)
{
	int write;

	share_a_folder(2);
	request_collection(COLLECTION_TIME);
	write = save(alice, "trip/plan.txt");
	wait_for(3 * SECOND);
	stop(alice);
	expect_within(0, bob, "trip/plan.txt", write);
}

static void a_save_that_waits_for_a_collection_survives_a_shutdown_and_ipfs_free(void)
{
	int write;

	share_a_folder(1);
	request_collection(COLLECTION_TIME);
	save(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	stop(alice);
	start(alice);
	settle();
	request_collection(20 * SECOND);
	write = save(alice, "trip/plan.txt");
	wait_for(STORE_TIME);
	succeeds(alice, files_free(alice, "trip"));
	expect_whole_versions();
	expect_file("trip/plan.txt", write);
}

const struct scenario collection_scenarios[] = {
	SCENARIO(an_early_collection_gives_way_to_a_pin_and_is_repeated_after_a_rest),
	SCENARIO(a_collection_that_gave_way_begins_again_when_it_is_urgent),
	SCENARIO(a_collection_that_has_become_urgent_does_not_give_way),
	SCENARIO(a_write_to_ipfs_gc_makes_an_early_collection_a_requested_one),
	SCENARIO(a_second_write_to_ipfs_gc_frees_a_removed_folder_after_an_early_collection),
	SCENARIO(a_client_that_awaits_its_collection_does_not_wait_for_an_early_one),
	SCENARIO(a_restart_without_changes_causes_no_collection_whatever_the_clock_says),
	SCENARIO(an_urgent_collection_that_a_stop_has_interrupted_follows_the_next_start),
	SCENARIO(a_collection_stops_at_the_first_hole_and_works_when_all_holes_have_frames),
	SCENARIO(the_pin_of_an_upload_that_was_cut_off_stops_collections_for_ten_minutes_at_most),
	SCENARIO(a_collection_that_reaches_repogc_timeout_is_a_problem_and_a_start_repeats_it),
	SCENARIO(if_kubo_dies_during_two_collections_they_pause_and_the_problem_names_memory),
	SCENARIO(no_version_ends_while_an_early_collection_is_put_off),
	SCENARIO(edits_requests_and_crashes_at_any_moment_of_a_collection_lose_nothing),
	SCENARIO(saves_of_a_machine_that_is_alone_wait_for_the_whole_collection),
	SCENARIO(with_another_member_a_save_waits_only_for_a_short_collection),
	SCENARIO(a_shutdown_passes_a_waiting_save_to_another_member),
	SCENARIO(a_save_that_waits_for_a_collection_survives_a_shutdown_and_ipfs_free),
	{ NULL },
};
