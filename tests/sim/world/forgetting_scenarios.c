/* Scenarios of folders that have had more actors than a version vector lists. The judge is lenient
 * after forgetting, so each scenario states all that it expects. */
#include "tests/sim/world/peer.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/system/network.h"
#include "types/versions/version_vector.h"

static void edit_after_each_start(struct machine *machine, int starts)
{
	for (int i = 0; i < starts; i++) {
		stop(machine);
		start(machine);
		save(machine, "trip/diary.txt");
		wait_for(STORE_TIME);
	}
}

/* The actor of the ticket is not the first one of the folder, which is never forgotten. */
static void share_a_ticket(void)
{
	share_a_folder(2);
	save(bob, "trip/ticket.txt");
	save(bob, "trip/hotel.txt");
	settle();
}

static void a_folder_that_has_forgotten_actors_is_merged_as_before(void)
{
	int diary, hotel;

	share_a_ticket();
	edit_after_each_start(bob, VERSION_VECTOR_EDIT_ACTORS_MAX);
	settle();
	unplug(bob);
	remove_file(alice, "trip/ticket.txt");
	diary = save(alice, "trip/diary.txt");
	hotel = save(bob, "trip/hotel.txt");
	wait_for(STORE_TIME);
	settle();
	expect_file("trip/ticket.txt", NO_WRITE);
	expect_file("trip/diary.txt", diary);
	expect_file("trip/hotel.txt", hotel);
	expect_conflicts(0);
}

/* Only the history of the pinset shows that bob's version is replaced. */
static void a_machine_that_was_off_while_its_actor_was_forgotten_brings_nothing_back(void)
{
	share_a_ticket();
	stop(bob);
	remove_file(alice, "trip/ticket.txt");
	edit_after_each_start(alice, VERSION_VECTOR_EDIT_ACTORS_MAX);
	network_set_delay(200 * MILLISECOND);
	settle();
	expect_file("trip/ticket.txt", NO_WRITE);
	expect_conflicts(0);
}

static void a_lost_head_that_has_forgotten_a_version_does_not_end_that_version(void)
{
	int ticket;

	peers_limit_actors(4);
	share_a_folder(3);
	unplug(carol);
	ticket = save(bob, "trip/ticket.txt");
	expect_within(MINUTE, alice, "trip/ticket.txt", ticket);
	wait_for(STORE_TIME);
	block_kubo(bob);
	edit_after_each_start(bob, 6);
	destroy_machine(bob);
	save(carol, "trip/train.txt");
	plug_in(carol);
	wait_for(5 * MINUTE);
	let_a_week_pass();
	settle();
	expect_readable(ticket);
}

const struct scenario forgetting_scenarios[] = {
	SCENARIO(a_folder_that_has_forgotten_actors_is_merged_as_before),
	SCENARIO(a_machine_that_was_off_while_its_actor_was_forgotten_brings_nothing_back),
	SCENARIO(a_lost_head_that_has_forgotten_a_version_does_not_end_that_version),
	{ NULL },
};
