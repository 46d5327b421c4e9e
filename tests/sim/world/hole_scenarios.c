/* Scenarios in which the members find out that none of them has a block. */
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/damage/availability.h"
#include "cluster/pins/change.h"
#include "daemon/daemon_internal.h"
#include "store/holes.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/network.h"
#include "tests/sim/world/system/replace.h"
#include "tracker/tracker.h"
#include "util/container.h"

static void files_are_still_copied_after_a_machine_has_died_during_a_transfer(void)
{
	int later;

	share_a_folder(3);
	block_kubo(bob);
	save(bob, "trip/film.mp4");
	wait_for(STORE_TIME);
	spoil(bob, "trip/film.mp4", BLOCK_MISSING);
	exchange_blocks(alice, bob);
	exchange_blocks(carol, bob);
	save(alice, "trip/hotel.txt");
	destroy_machine(bob);
	wait_for(5 * MINUTE);
	later = save(alice, "trip/sub/tickets.txt");
	wait_for(15 * MINUTE);
	cut_power(alice);
	collect_garbage(carol);
	stop(carol);
	start(carol);
	wait_for(MINUTE);
	expect_within(MINUTE, carol, "trip/sub/tickets.txt", later);
}

static void a_lost_block_costs_only_its_file(void)
{
	struct cid leaf;

	share_a_folder(2);
	save_large(alice, "trip/film.mp4");
	patch_file(alice, "trip/film.mp4");
	sync_folder(alice, "trip", MINUTE);
	settle();
	leaf = leaf_of(alice, "trip/film.mp4");
	destroy_block(&leaf);
	notice_damage();
	save(bob, "trip/hotel.txt");
	settle();
	expect_hole("trip/film.mp4");
	expect_own_copy(alice);
}

/* ---- verdicts ---- */

#define FILM "trip/film.mp4"

enum verdict {
	NO_HOLE,
	AWAITED,
	ACCEPTED,
	LOST
};

static int read_verdict(struct daemon *daemon, void *block)
{
	struct hole_facts facts;
	struct store_txn *txn;
	int r;

	need(store_read(daemon->store, &txn) == 0);
	r = holes_find(txn, block, &facts);
	store_read_end(txn);
	if (r < 0)
		return NO_HOLE;
	if (facts.is_lost)
		return LOST;
	return facts.is_accepted ? ACCEPTED : AWAITED;
}

static void expect_verdict(int64_t bound, struct machine *machine, struct cid block,
			   enum verdict expected)
{
	static const char *const names[] = { "no hole", "awaited", "accepted", "lost" };
	int found;

	for (; (found = peer_call(machine, read_verdict, &block)) != (int)expected;
	     bound -= 5 * SECOND) {
		need(found >= 0);
		if (bound <= 0)
			wrong("the block is %s on %s, but should be %s", names[found],
			      machine->name, names[expected]);
		wait_for(5 * SECOND);
	}
}

struct summary_query {
	struct cid root;
	struct availability_summary summary;
};

static int read_summary(struct daemon *daemon, void *arg)
{
	struct summary_query *query = arg;

	return availability_describe(daemon->cluster, &query->root, &query->summary);
}

/* Returns the block that bob has not sent. */
static struct cid lose_bob_during_an_upload(unsigned n_machines)
{
	struct cid leaf;

	share_a_folder(n_machines);
	upload_half(bob, FILM);
	leaf = leaf_of(bob, FILM);
	destroy_machine(bob);
	expect_verdict(3 * MINUTE, alice, leaf, AWAITED);
	return leaf;
}

/* Returns a block of the shared folder that all members have lost. */
static struct cid lose_a_leaf(void)
{
	struct cid leaf;

	save_large(alice, FILM);
	settle();
	leaf = leaf_of(alice, FILM);
	destroy_block(&leaf);
	notice_damage();
	expect_verdict(3 * MINUTE, alice, leaf, LOST);
	return leaf;
}

static void expect_sync(int64_t bound, struct machine *machine)
{
	if (!sync_folder(machine, "trip", bound))
		wrong("sync does not succeed on %s", machine->name);
}

static void a_hole_of_a_lone_peer_is_lost_at_once_and_delays_no_sync(void)
{
	share_a_folder(1);
	lose_a_leaf();
	save(alice, "trip/hotel.txt");
	expect_sync(2 * SECOND, alice);
}

static void a_hole_waits_for_a_silent_member_for_a_week_of_running_time(void)
{
	const struct cid leaf = lose_bob_during_an_upload(2);

	wait_for(5 * MINUTE);
	sleep_for(4 * DAY);
	stop(alice);
	sleep_for(40 * DAY);
	start(alice);
	sleep_for(2 * DAY);
	expect_verdict(0, alice, leaf, AWAITED);
	sleep_for(DAY);
	expect_verdict(0, alice, leaf, LOST);
}

static void a_hole_waits_for_a_member_whose_clock_has_been_behind_for_a_week(void)
{
	struct cid block;

	share_a_folder(2);
	set_clock_error(bob, -HOUR);
	wait_for(5 * MINUTE);
	sleep_for(4 * DAY);
	sleep_for(4 * DAY);
	unplug(bob);
	block = spoil(alice, "trip/plan.txt", BLOCK_MISSING);
	scrub(alice);
	wait_for(15 * MINUTE);
	expect_verdict(0, alice, block, ACCEPTED);
	sleep_for(7 * DAY);
	expect_verdict(0, alice, block, LOST);
}

static void removing_a_member_ends_the_wait_and_its_return_heals_the_hole(void)
{
	const struct cid leaf = lose_bob_during_an_upload(3);

	wait_for(20 * MINUTE);
	remove_peer(alice, bob);
	expect_verdict(15 * SECOND, alice, leaf, LOST);
	expect_verdict(30 * SECOND, carol, leaf, LOST);
	revive_machine(bob);
	block_kubo(bob);
	expect_verdict(MINUTE, alice, leaf, ACCEPTED);
	plug_in(bob);
	expect_verdict(2 * MINUTE, alice, leaf, NO_HOLE);
}

static void the_members_need_not_deny_a_block_at_the_same_time(void)
{
	const struct cid leaf = lose_bob_during_an_upload(3);

	wait_for(MINUTE);
	stop(carol);
	remove_peer(alice, bob);
	expect_verdict(15 * SECOND, alice, leaf, LOST);
}

static void a_member_without_its_kubo_denies_nothing(void)
{
	const struct cid leaf = lose_bob_during_an_upload(3);

	stop(alice);
	stop_kubo(carol);
	start(alice);
	wait_for(MINUTE);
	remove_peer(alice, bob);
	wait_for(10 * MINUTE);
	expect_verdict(0, alice, leaf, AWAITED);
	start(carol);
	expect_verdict(MINUTE, alice, leaf, LOST);
}

static void an_edit_on_top_of_half_an_upload_is_safe_and_is_copied(void)
{
	struct summary_query query;
	struct cid leaf;

	share_a_folder(3);
	upload_half(bob, FILM);
	leaf = leaf_of(bob, FILM);
	save(alice, "trip/hotel.txt");
	destroy_machine(bob);
	expect_sync(30 * SECOND, alice);
	expect_verdict(30 * SECOND, carol, leaf, ACCEPTED);
	wait_for(30 * SECOND);
	query.root = block_of(alice, "trip");
	peer_call(alice, read_summary, &query);
	if (query.summary.n_awaited != 1 ||
	    strcmp(peerid_text(&query.summary.awaited[0]).s, peer_id_of(bob)) != 0 ||
	    query.summary.n_usable != 1 || query.summary.n_whole != 0)
		wrong("alice does not say that she waits for bob, and that carol has the other "
		      "files");
}

static void a_block_that_returns_to_one_holder_heals_the_others_at_once(void)
{
	struct cid leaf;

	share_a_folder(2);
	leaf = lose_a_leaf();
	wait_for(40 * MINUTE);
	return_block(alice, &leaf);
	scrub(alice);
	expect_verdict(15 * MINUTE, alice, leaf, NO_HOLE);
	expect_verdict(15 * SECOND, bob, leaf, NO_HOLE);
}

static unsigned count_kubo_commands(struct machine *machine, int64_t duration)
{
	const uint64_t before = node_of(machine)->n_commands;

	wait_for(duration);
	return (unsigned)(node_of(machine)->n_commands - before);
}

struct hole_note {
	struct mbox_msg msg;
	struct cluster *cluster;
};

static void on_hole_note(struct mbox_msg *msg)
{
	availability_note_holes(container_of(msg, struct hole_note, msg)->cluster);
}

/* Reports changed holes, as the tracker does. */
static int note_holes(struct daemon *daemon, void *arg)
{
	struct hole_note *note = arg;

	*note = (struct hole_note){ .msg.fn = on_hole_note, .cluster = daemon->cluster };
	mbox_post(daemon->cluster->opt.mbox, &note->msg);
	return 0;
}

/* On a slow network, the news of one member arrives during the hearings of the others. */
static void members_with_the_same_hole_stop_asking_each_other(void)
{
	struct machine *const members[] = { alice, bob, carol, dave };
	struct hole_note note;
	unsigned n_before, n;

	share_a_folder(4);
	lose_a_leaf();
	wait_for(3 * MINUTE);
	n_before = count_kubo_commands(alice, MINUTE);
	network_set_delay(SECOND * 9 / 10);
	for (unsigned i = 0; i < 8; i++) {
		peer_call(members[i % 4], note_holes, &note);
		wait_for(2 * SECOND);
	}
	wait_for(3 * MINUTE);
	n = count_kubo_commands(alice, MINUTE);
	if (n > n_before + 30)
		wrong("the Kubo of alice gets %u commands a minute instead of %u", n, n_before);
}

/* ---- letting go ---- */

static void sync_waits_until_the_holder_has_each_hole_that_the_author_has(void)
{
	struct cid leaf;

	share_a_folder(1);
	add_member(bob, ON_DEMAND);
	leaf = lose_a_leaf();
	save(bob, "trip/hotel.txt");
	expect_sync(3 * SECOND, bob);

	block_kubo(bob);
	return_block(bob, &leaf);
	save(bob, "trip/tickets.txt");
	wait_for(STORE_TIME);
	send_all_but(bob, "trip", &leaf);
	allow_failed_steps();
	if (sync_folder(bob, "trip", MINUTE))
		wrong("sync succeeds, although only bob has a block");
	plug_in(bob);
	expect_verdict(2 * MINUTE, alice, leaf, NO_HOLE);
	wait_for(MINUTE);
	expect_sync(MINUTE, bob);
}

static int has_handover_copy(struct daemon *daemon, void *arg)
{
	struct store_txn *txn;
	uint64_t serial;
	int r;

	need(store_read(daemon->store, &txn) == 0);
	r = tracker_next_handover(txn, 0, &serial);
	store_read_end(txn);
	return r == 0;
}

static void expect_handover_after(int64_t duration, struct machine *machine, bool has_ended)
{
	wait_for(duration);
	if (peer_call(machine, has_handover_copy, NULL) == has_ended)
		wrong("%s %s", machine->name,
		      has_ended ? "has not handed over" : "has handed over too early");
}

static void a_removed_machine_hands_over_a_copy_with_a_hole(void)
{
	struct cid hotel;

	share_a_folder(2);
	lose_a_leaf();
	save(alice, "trip/hotel.txt");
	wait_for(5 * MINUTE);
	block_kubo(bob);
	hotel = spoil(alice, "trip/hotel.txt", BLOCK_MISSING);
	remove_peer(bob, bob);
	expect_handover_after(10 * MINUTE, bob, false);
	plug_in(bob);
	expect_healed(3 * MINUTE, alice, &hotel);
	expect_handover_after(3 * MINUTE, bob, true);
}

static void a_removed_machine_keeps_the_files_of_a_lost_subfolder_until_that_is_removed(void)
{
	struct cid subfolder;

	share_a_folder(2);
	save(alice, "trip/sub/tickets.txt");
	settle();
	subfolder = block_of(alice, "trip/sub");
	destroy_block(&subfolder);
	notice_damage();
	wait_for(2 * MINUTE);
	remove_peer(bob, bob);
	expect_handover_after(10 * MINUTE, bob, false);
	remove_unreadable(alice, "trip/sub");
	expect_handover_after(10 * MINUTE, bob, true);
}

/* ---- machines without a copy ---- */

static void expect_film_listed_after(int64_t duration, struct machine *machine, bool is_listed)
{
	struct buf lines = BUF_INIT(0);

	wait_for(duration);
	need(files_list_damaged(machine, &lines) == 0 && buf_terminate(&lines) == 0);
	if ((strstr((const char *)lines.data, " film.mp4\n") != NULL) != is_listed)
		wrong("status/damaged of %s %s the film", machine->name,
		      is_listed ? "omits" : "lists");
	buf_deinit(&lines);
}

/* bob and carol join afterwards, and keep no copies. */
static struct cid lose_a_leaf_before_laptops_join(void)
{
	struct cid leaf;

	share_a_folder(1);
	leaf = lose_a_leaf();
	wait_for(20 * MINUTE);
	add_member(bob, ON_DEMAND);
	add_member(carol, ON_DEMAND);
	expect_film_listed_after(MINUTE, bob, true);
	expect_verdict(0, bob, leaf, NO_HOLE);
	return leaf;
}

static void a_laptop_names_a_missing_file_until_it_heals_even_if_it_is_off_then(void)
{
	const struct cid leaf = lose_a_leaf_before_laptops_join();

	stop(bob);
	return_block(alice, &leaf);
	scrub(alice);
	expect_verdict(15 * MINUTE, alice, leaf, NO_HOLE);
	expect_film_listed_after(10 * SECOND, carol, false);
	start(bob);
	expect_film_listed_after(30 * SECOND, bob, false);
}

static void a_laptop_remembers_a_missing_file_without_the_holder_until_it_is_removed(void)
{
	lose_a_leaf_before_laptops_join();
	stop(alice);
	stop(bob);
	start(bob);
	expect_film_listed_after(MINUTE, bob, true);
	start(alice);
	wait_for(MINUTE);
	remove_unreadable(bob, FILM);
	expect_film_listed_after(2 * MINUTE, carol, false);
}

static void a_laptop_misses_no_file_that_another_holder_has(void)
{
	struct cid block;
	int film;

	share_a_folder(2);
	film = save(alice, FILM);
	settle();
	add_member(carol, ON_DEMAND);
	block_kubo(alice);
	block = spoil(alice, FILM, BLOCK_MISSING);
	scrub(alice);
	expect_verdict(15 * MINUTE, alice, block, ACCEPTED);
	expect_film_listed_after(MINUTE, carol, false);
	expect_within(MINUTE, carol, FILM, film);
}

static void a_laptop_does_not_give_the_name_to_its_own_head_if_the_root_is_lost(void)
{
	const int plan = share_a_folder(1);
	struct cid root;

	add_member(bob, ON_DEMAND);
	settle();
	save(bob, "trip/hotel.txt");
	settle();
	root = block_of(bob, "trip");
	destroy_block(&root);
	notice_damage();
	wait_for(MINUTE);
	let_a_week_pass();
	settle();
	expect_within(MINUTE, bob, "trip/plan.txt", plan);
}

static void a_new_folder_with_a_lost_root_leaves_the_name_to_its_namesake(void)
{
	int list, bill;

	share_a_folder(3);
	unplug(bob);
	list = save(alice, "shop/list.txt");
	wait_for(MINUTE);
	bill = save(bob, "shop/bill.txt");
	wait_for(STORE_TIME);
	stop_kubo(bob);
	plug_in(bob);
	wait_for(2 * MINUTE);
	destroy_machine(bob);
	remove_peer(alice, bob);
	settle();
	expect_file("shop/list.txt", list);
	revive_machine(bob);
	wait_for(5 * MINUTE);
	expect_within(MINUTE, carol, "shop/bill.txt", bill);
	expect_within(MINUTE, carol, "shop/list.txt", list);
}

static void survivors_that_have_never_met_connect_to_each_other(void)
{
	share_a_folder(2);
	unplug(bob);
	wait_for(10 * SECOND);
	add_member(carol, HOLDER);
	wait_for(MINUTE);
	destroy_machine(alice);
	save(carol, "trip/hotel.txt");
	settle();
}

/* ---- a machine without copies as the only holder ---- */

static int has_checked_own_copy(struct daemon *daemon, void *arg)
{
	struct status_row status;
	struct store_txn *txn;
	uint64_t serial;
	bool is_checked;

	need(store_read(daemon->store, &txn) == 0);
	is_checked = tracker_next_handover(txn, 0, &serial) == 0 &&
		     status_get(txn, serial, &status) == 0 &&
		     tracker_handover_state(&status) == HANDOVER_COMPLETE;
	store_read_end(txn);
	return is_checked;
}

static void an_offline_laptop_hashes_its_new_blocks_right_before_it_drops_its_log(void)
{
	int hotel;

	set_up(alice, HOLDER);
	add_member(bob, ON_DEMAND);
	settle();
	unplug(bob);
	wait_for(2 * MINUTE);
	hotel = save(bob, "trip/hotel.txt");
	for (int i = 0; !peer_call(bob, has_checked_own_copy, NULL); i++) {
		need(i < MINUTE / MILLISECOND);
		wait_for(MILLISECOND);
	}
	spoil(bob, "trip/hotel.txt", BLOCK_MISSING);
	expect_sync(MINUTE, bob);
	settle();
	expect_file("trip/hotel.txt", hotel);
}

/* ---- ordinary pins ---- */

/* A folder with two entries. */
struct album {
	struct cid root, lost, intact;
};

static struct cid store_on_alice(uint64_t codec, const void *data, size_t n)
{
	struct cid cid;

	cid_of_block(codec, data, n, &cid);
	need(node_store(node_of(alice), &cid, data, n));
	return cid;
}

/* Appends a link of dag-pb, whose name is one letter. */
static void append_link(struct buf *block, const struct cid *cid, char name)
{
	need(buf_printf(block, "\x12%c\x0a%c", (int)cid->len + 5, (int)cid->len) == 0 &&
	     buf_append(block, cid->bytes, cid->len) == 0 &&
	     buf_printf(block, "\x12\x01%c", name) == 0);
}

/* Sets up alice alone, with a pin of so many @copies that has lost a block of @codec unnoticed.
 */
static struct album pin_a_damaged_album(int copies, uint64_t codec)
{
	static const uint8_t folder[] = { 0x0a, 0x02, 0x08, 0x01 };
	struct cluster_request *rq = cluster_change_new(1);
	struct buf block = BUF_INIT(0);
	struct album album;

	set_up_cluster(1);
	album.lost = store_on_alice(codec, folder, sizeof(folder));
	album.intact = store_on_alice(CODEC_RAW, "b", 1);
	append_link(&block, &album.lost, 'a');
	append_link(&block, &album.intact, 'b');
	need(rq && buf_append(&block, folder, sizeof(folder)) == 0);
	album.root = store_on_alice(CODEC_DAG_PB, block.data, block.len);
	buf_deinit(&block);
	cid_copy(&rq->items[0].pin.cid, &album.root);
	rq->items[0].pin.replication_min = rq->items[0].pin.replication_max = copies;
	need(files_request(alice, rq) == 0);
	wait_for(MINUTE);
	destroy_block(&album.lost);
	return album;
}

static void expect_bob_to_protect(const struct cid *block)
{
	node_mark_pinned(node_of(bob));
	if (!node_copy(node_of(bob), block)->is_pinned || !collect_garbage(bob))
		wrong("bob should pin the file, and be able to collect garbage");
}

static void a_new_holder_copies_all_around_the_hole_of_an_ordinary_pin(void)
{
	const struct album album = pin_a_damaged_album(-1, CODEC_RAW);

	notice_damage();
	wait_for(2 * MINUTE);
	add_member(bob, HOLDER);
	wait_for(MINUTE);
	expect_bob_to_protect(&album.intact);
	return_block(alice, &album.lost);
	wait_for(5 * MINUTE);
	expect_bob_to_protect(&album.lost);
	if (files_has_problem(bob, PROBLEM_PINS_FAILED))
		wrong("the pin should be healed");
}

static void a_removed_machine_hands_over_an_ordinary_pin_with_a_hole(void)
{
	const struct album album = pin_a_damaged_album(1, CODEC_RAW);

	add_member(bob, HOLDER);
	wait_for(MINUTE);
	remove_peer(alice, alice);
	expect_handover_after(10 * MINUTE, alice, false);
	scrub(alice);
	expect_handover_after(5 * MINUTE, alice, true);
	expect_bob_to_protect(&album.intact);
}

static void an_ordinary_pin_with_a_lost_subfolder_is_handed_over_after_a_collection(void)
{
	const struct album album = pin_a_damaged_album(1, CODEC_DAG_PB);

	notice_damage();
	add_member(bob, HOLDER);
	wait_for(2 * MINUTE);
	remove_peer(alice, alice);
	expect_handover_after(5 * MINUTE, alice, false);
	expect_bob_to_protect(&album.intact);
	need(files_has_problem(alice, PROBLEM_COLLECTION_WAITS));
	collect_through_peer(alice);
	expect_handover_after(5 * MINUTE, alice, true);
}

const struct scenario hole_scenarios[] = {
	SCENARIO(an_ordinary_pin_with_a_lost_subfolder_is_handed_over_after_a_collection),
	SCENARIO(a_new_holder_copies_all_around_the_hole_of_an_ordinary_pin),
	SCENARIO(a_removed_machine_hands_over_an_ordinary_pin_with_a_hole),
	SCENARIO(an_offline_laptop_hashes_its_new_blocks_right_before_it_drops_its_log),
	SCENARIO(a_new_folder_with_a_lost_root_leaves_the_name_to_its_namesake),
	SCENARIO(survivors_that_have_never_met_connect_to_each_other),
	SCENARIO(a_laptop_names_a_missing_file_until_it_heals_even_if_it_is_off_then),
	SCENARIO(a_laptop_remembers_a_missing_file_without_the_holder_until_it_is_removed),
	SCENARIO(a_laptop_misses_no_file_that_another_holder_has),
	SCENARIO(a_laptop_does_not_give_the_name_to_its_own_head_if_the_root_is_lost),
	SCENARIO(a_removed_machine_keeps_the_files_of_a_lost_subfolder_until_that_is_removed),
	SCENARIO(files_are_still_copied_after_a_machine_has_died_during_a_transfer),
	SCENARIO(a_lost_block_costs_only_its_file),
	SCENARIO(a_hole_of_a_lone_peer_is_lost_at_once_and_delays_no_sync),
	SCENARIO(a_hole_waits_for_a_silent_member_for_a_week_of_running_time),
	SCENARIO(a_hole_waits_for_a_member_whose_clock_has_been_behind_for_a_week),
	SCENARIO(removing_a_member_ends_the_wait_and_its_return_heals_the_hole),
	SCENARIO(the_members_need_not_deny_a_block_at_the_same_time),
	SCENARIO(a_member_without_its_kubo_denies_nothing),
	SCENARIO(an_edit_on_top_of_half_an_upload_is_safe_and_is_copied),
	SCENARIO(a_block_that_returns_to_one_holder_heals_the_others_at_once),
	SCENARIO(members_with_the_same_hole_stop_asking_each_other),
	SCENARIO(sync_waits_until_the_holder_has_each_hole_that_the_author_has),
	SCENARIO(a_removed_machine_hands_over_a_copy_with_a_hole),
	{ NULL },
};
