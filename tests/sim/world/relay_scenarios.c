/* Scenarios with machines that cannot be dialled. bob and carol are laptops behind different
 * routers. Most servers hold no copies, so that content can pass only through a tunnel. */
#include "tests/sim/world/keeping.h"
#include "tests/sim/world/kubo/wires.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/raft_run.h"
#include "tests/sim/world/record_ages.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"

#define CONNECT_TIME (20 * SECOND)
#define FAILOVER_TIME (70 * SECOND) /* A keepalive must first find the silent connection. */
#define RETURN_TIME (30 * SECOND)
#define STALL_TIME (30 * SECOND) /* A pin gets a spare tunnel after this time. */
#define NEED_TIME (10 * MINUTE)  /* Such a tunnel stays for this time. */
#define ELECTIONS_MAX 20

static void set_up_laptops(enum role server)
{
	network_set_delay(25 * MILLISECOND);
	move_machine(bob, 1);
	move_machine(carol, 2);
	set_up(alice, server);
	add_member(bob, HOLDER);
	add_member(carol, HOLDER);
}

static void connect_laptops(void)
{
	peers_use_relays();
	set_up_laptops(ON_DEMAND);
	expect_routes_within(CONNECT_TIME);
	settle();
}

/* The server has a copy of what the judge has read there, so this check precedes an agreement. */
static void expect_transfer(int64_t bound, const char *path)
{
	expect_within(bound, carol, path, save_large(bob, path));
}

static void expect_green(void)
{
	settle();
	if (!expect_no_problem_if_whole())
		wrong("the cluster should be whole");
}

static void two_laptops_that_cannot_meet_hold_the_two_copies_of_a_folder(void)
{
	connect_laptops();
	expect_transfer(STORE_TIME, "trip/film.mp4");
	set_copies(bob, "trip", "2");
	expect_transfer(2 * STORE_TIME, "trip/second.mp4");
	expect_green();
	expect_own_copy(carol);
}

static void one_open_port_on_one_machine_suffices(void)
{
	set_kubo_port(alice, false);
	connect_laptops();
	expect_within(STORE_TIME, carol, "trip/film.mp4", save_large(alice, "trip/film.mp4"));
	expect_green();
}

static void lose_the_relay(void (*fault)(struct machine *machine), int64_t bound)
{
	struct cid leaf;
	int film;

	connect_laptops();
	add_member(dave, ON_DEMAND);
	settle();
	network_set_delay(200 * MILLISECOND);
	film = save_large(bob, "trip/film.mp4");
	if (!wires_await_part(node_of(carol), STORE_TIME))
		wrong("the transfer does not begin");
	fault(routes_find_relay(bob, carol));
	leaf = leaf_of(bob, "trip/film.mp4");
	expect_healed(bound, carol, &leaf);
	expect_within(STORE_TIME, carol, "trip/film.mp4", film);
	expect_routes_within(CONNECT_TIME);
	expect_green();
}

static void a_second_relay_takes_over_when_the_first_is_killed_in_a_transfer(void)
{
	lose_the_relay(kill_pinfs, CONNECT_TIME);
}

static void a_second_relay_takes_over_when_the_first_falls_silent_in_a_transfer(void)
{
	lose_the_relay(cut_power, FAILOVER_TIME);
}

/* The time includes the circuit, the tunnel and the content. */
static void expect_quick_return(void)
{
	const int64_t began = time_running();

	expect_transfer(10 * MINUTE, "trip/film.mp4");
	if (time_running() - began > RETURN_TIME)
		wrong("the file has needed %s", duration_text(time_running() - began).s);
	expect_green();
}

static void a_laptop_that_moves_connects_again(void)
{
	connect_laptops();
	move_machine(carol, 3);
	expect_quick_return();
}

static void a_laptop_that_was_offline_syncs_soon_in_another_network(void)
{
	set_kubo_port(alice, false);
	connect_laptops();
	unplug(carol);
	wait_for(7 * MINUTE);
	move_machine(carol, 3);
	plug_in(carol);
	expect_quick_return();
}

static void laptops_sync_soon_after_their_server_returns(void)
{
	set_kubo_port(alice, false);
	connect_laptops();
	cut_power(alice);
	wait_for(7 * MINUTE);
	start(alice);
	expect_quick_return();
}

static void raft_laptops_sync_soon_after_their_server_returns(void)
{
	peers_use_raft();
	laptops_sync_soon_after_their_server_returns();
}

static void laptops_that_have_each_other_still_seek_their_server(void)
{
	set_kubo_port(alice, false);
	connect_laptops();
	move_machine(carol, network_router_of(bob));
	expect_routes();
	cut_power(alice);
	wait_for(7 * MINUTE);
	start(alice);
	expect_routes_within(RETURN_TIME);
}

static void direct_connections_replace_a_circuit_and_its_tunnel(void)
{
	peers_use_relays();
	set_up(alice, ON_DEMAND);
	cut_link(bob, carol);
	add_member(bob, HOLDER);
	add_member(carol, HOLDER);
	expect_routes_within(CONNECT_TIME);
	expect_transfer(STORE_TIME, "trip/film.mp4");
	plug_in(bob);
	expect_routes();
	cut_power(alice);
	expect_transfer(STORE_TIME, "work/talk.mp4");
	expect_green();
}

static void a_tunnel_ends_when_the_port_of_either_kubo_opens(void)
{
	peers_use_relays();
	set_kubo_port(alice, false);
	set_kubo_port(bob, false);
	set_up_cluster(2);
	for (struct machine *machine = alice; machine <= bob; machine++) {
		expect_routes_within(CONNECT_TIME);
		set_kubo_port(machine, true);
		expect_routes();
		set_kubo_port(machine, false);
		node_disconnect(node_of(alice), node_of(bob));
	}
}

static void expect_laptops_to_stay_apart(void)
{
	for (int i = 0; i < 120; i++) {
		wait_for(SECOND);
		if (routes_find_relay(bob, carol) ||
		    node_is_connected(node_of(bob), node_of(carol)))
			wrong("the laptops have found a way around their routers");
	}
	if (!files_has_problem(bob, PROBLEM_PEER_PORT_CLOSED))
		wrong("bob should report the missing connection");
}

static void without_the_setting_nothing_is_relayed_or_tunnelled(void)
{
	set_kubo_port(alice, false);
	set_up_laptops(HOLDER);
	expect_laptops_to_stay_apart();
	if (node_is_connected(node_of(alice), node_of(bob)))
		wrong("a tunnel leads around the closed port");
}

static void a_server_without_the_setting_is_no_relay(void)
{
	move_machine(bob, 1);
	move_machine(carol, 2);
	set_up(alice, HOLDER);
	peers_use_relays();
	add_member(bob, HOLDER);
	add_member(carol, HOLDER);
	expect_laptops_to_stay_apart();
}

static void lead_from_a_laptop(void)
{
	peers_use_raft();
	peers_use_relays();
	set_up(alice, HOLDER);
	add_member(dave, ON_DEMAND);
	move_machine(bob, 1);
	add_member(bob, HOLDER);
	settle();
	for (int i = 0; !raft_is_leader(bob); i++) {
		struct machine *leader = raft_is_leader(alice) ? alice : dave;

		if (i == ELECTIONS_MAX)
			wrong("bob wins no election");
		kill_pinfs(leader);
		wait_for(STORE_TIME);
		settle();
	}
	move_machine(carol, 2);
	add_member(carol, HOLDER);
	expect_routes_within(FAILOVER_TIME);
	settle();
}

static void a_raft_leader_need_not_be_reachable_even_for_a_join(void)
{
	lead_from_a_laptop();
	expect_within(STORE_TIME, bob, "trip/film.mp4", save_large(carol, "trip/film.mp4"));
	expect_green();
	if (!raft_is_leader(bob))
		wrong("bob should still lead");
}

static void the_only_relay_of_a_raft_cluster_may_lose_its_log(void)
{
	peers_use_raft();
	connect_laptops();
	raft_lose_disk(alice);
	start(alice);
	expect_transfer(FAILOVER_TIME, "trip/film.mp4");
	expect_green();
}

/* alice can learn of carol and erin only from a leader, whose election needs her as a relay. */
static void a_relay_serves_the_raft_members_that_have_joined_in_its_absence(void)
{
	struct machine *const erin = &machines[4];

	peers_use_raft();
	peers_use_relays();
	move_machine(bob, 1);
	move_machine(carol, 2);
	move_machine(erin, 3);
	set_up(dave, ON_DEMAND);
	add_member(alice, ON_DEMAND);
	add_member(bob, HOLDER);
	settle();
	stop(alice);
	add_member(carol, HOLDER);
	add_member(erin, HOLDER);
	wait_for(MINUTE);
	stop(dave);
	start(alice);
	expect_routes();
	expect_transfer(CONNECT_TIME, "trip/film.mp4");
}

static void a_peer_joins_through_a_member_that_needs_a_relay_to_the_raft_leader(void)
{
	struct machine *const erin = &machines[4];

	lead_from_a_laptop();
	move_machine(erin, network_router_of(carol));
	peer_create(erin, false);
	set_member(erin, true);
	judge_note_join(erin);
	network_set_power(erin, true);
	node_start(node_of(erin));
	peer_start(erin, carol);
	expect_routes_within(FAILOVER_TIME);
	expect_green();
}

static void raft_commits_while_a_direct_connection_replaces_the_circuit_to_the_leader(void)
{
	lead_from_a_laptop();
	network_set_delay(100 * MILLISECOND);
	cut_link(bob, carol);
	move_machine(carol, NO_ROUTER);
	expect_routes();
	settle();
	plug_in(carol);
	for (int64_t end = time_running() + STORE_TIME; time_running() < end;) {
		if (routes_find_relay(carol, bob))
			end = time_running() + 10 * SECOND;
		expect_within(STORE_TIME, bob, "trip/notes.txt", save(carol, "trip/notes.txt"));
		if (!raft_is_leader(bob))
			wrong("the switch has caused an election");
	}
}

static void no_problem_shows_while_circuits_and_tunnels_are_set_up(void)
{
	static struct buf problems;

	peers_use_relays();
	set_kubo_port(alice, false);
	set_up_laptops(HOLDER);
	for (int i = 0; i < 60; i++) {
		wait_for(SECOND);
		for (struct machine *machine = alice; machine <= carol; machine++) {
			files_check_health(machine, &problems);
			if (problems.data[0])
				wrong("%s says: %s", machine->name, (char *)problems.data);
		}
	}
}

static void peers_with_high_water_connections_start_no_circuits(void)
{
	peers_use_relays();
	move_machine(bob, 1);
	move_machine(carol, 2);
	set_up(alice, HOLDER);
	peers_configure(json_pack("{s{s{sisi}}}", "cluster", "connection_manager", "high_water", 1,
				  "low_water", 1));
	add_member(bob, HOLDER);
	add_member(carol, HOLDER);
	expect_laptops_to_stay_apart();
}

/* ---- servers that keep everything ---- */

static void expect_tunnel(bool is_expected)
{
	if (node_is_connected(node_of(bob), node_of(carol)) != is_expected)
		wrong("the laptops should have %s tunnel", is_expected ? "a" : "no");
}

static void connect_laptops_without_tunnel(void)
{
	peers_use_relays();
	set_up_laptops(HOLDER);
	expect_routes_within(CONNECT_TIME);
	expect_transfer(STORE_TIME, "trip/plan.txt");
	wait_for(2 * MINUTE);
	expect_tunnel(false);
}

/* The Kubo of the server stays connected, but cannot store any block. */
static int save_without_the_server(void)
{
	connect_laptops_without_tunnel();
	set_disk_full(alice, true);
	return save_large(bob, "trip/film.mp4");
}

static void a_pin_that_the_server_cannot_supply_gets_a_tunnel_for_10_minutes(void)
{
	struct cid leaf;

	save_without_the_server();
	sync_folder(bob, "trip", STORE_TIME);
	leaf = leaf_of(bob, "trip/film.mp4");
	expect_healed(STALL_TIME + STORE_TIME, carol, &leaf);
	mend(alice);
	wait_for(NEED_TIME - MINUTE);
	expect_tunnel(true);
	wait_for(2 * MINUTE);
	expect_tunnel(false);
	wait_for(2 * MINUTE);
	expect_green();
}

/* The server has freed the version, so only the records of the laptops keep it. */
static void a_record_that_the_server_cannot_supply_heals_through_a_tunnel(void)
{
	struct cid plan;

	connect_laptops_without_tunnel();
	plan = block_of(bob, "trip/plan.txt");
	sleep_for(3 * HOUR);
	expect_transfer(STORE_TIME, "trip/plan.txt");
	settle();
	if (files_free(alice, "trip") < 0)
		wrong("alice cannot free the earlier versions: %s", files_error());
	keeping_forget(alice);
	record_ages_forget(alice);
	wait_for(NEED_TIME + MINUTE);
	expect_tunnel(false);
	spoil_block(bob, &plan, "the former plan", BLOCK_MISSING);
	scrub(bob);
	expect_healed(2 * MINUTE, bob, &plan);
}

static void a_read_that_the_server_cannot_supply_does_not_fail(void)
{
	const int film = save_without_the_server();

	sync_folder(bob, "trip", STORE_TIME);
	wait_for(SECOND);
	if (look(carol, "trip/film.mp4") != film)
		wrong("carol cannot read the film");
}

static void laptops_keep_a_tunnel_while_one_of_the_three_declines_a_folder(void)
{
	connect_laptops_without_tunnel();
	for (struct machine *machine = alice; machine <= carol; machine++) {
		say(machine, CHOICE_NO, "trip");
		wait_for(CONNECT_TIME);
		expect_tunnel(true);
		wait_for(NEED_TIME + MINUTE);
		expect_tunnel(true);
		say(machine, CHOICE_AUTO, "trip");
		wait_for(NEED_TIME + MINUTE);
		expect_tunnel(false);
	}
}

static void a_laptop_whose_kubo_never_dials_keeps_its_tunnel(void)
{
	peers_use_relays();
	move_machine(bob, 1);
	move_machine(carol, 2);
	set_up(alice, HOLDER);
	add_member(bob, HOLDER);
	peers_configure(
	    json_pack("{s{s{ss}}}", "ipfs_connector", "ipfshttp", "connect_swarms_delay", "0s"));
	add_member(carol, HOLDER);
	wait_for(MINUTE);
	expect_tunnel(true);
}

const struct scenario relay_scenarios[] = {
	SCENARIO(two_laptops_that_cannot_meet_hold_the_two_copies_of_a_folder),
	SCENARIO(one_open_port_on_one_machine_suffices),
	SCENARIO(a_second_relay_takes_over_when_the_first_is_killed_in_a_transfer),
	SCENARIO(a_second_relay_takes_over_when_the_first_falls_silent_in_a_transfer),
	SCENARIO(a_laptop_that_moves_connects_again),
	SCENARIO(a_laptop_that_was_offline_syncs_soon_in_another_network),
	SCENARIO(laptops_sync_soon_after_their_server_returns),
	SCENARIO(raft_laptops_sync_soon_after_their_server_returns),
	SCENARIO(laptops_that_have_each_other_still_seek_their_server),
	SCENARIO(direct_connections_replace_a_circuit_and_its_tunnel),
	SCENARIO(a_tunnel_ends_when_the_port_of_either_kubo_opens),
	SCENARIO(without_the_setting_nothing_is_relayed_or_tunnelled),
	SCENARIO(a_server_without_the_setting_is_no_relay),
	SCENARIO(a_raft_leader_need_not_be_reachable_even_for_a_join),
	SCENARIO(the_only_relay_of_a_raft_cluster_may_lose_its_log),
	SCENARIO(a_relay_serves_the_raft_members_that_have_joined_in_its_absence),
	SCENARIO(a_peer_joins_through_a_member_that_needs_a_relay_to_the_raft_leader),
	SCENARIO(raft_commits_while_a_direct_connection_replaces_the_circuit_to_the_leader),
	SCENARIO(no_problem_shows_while_circuits_and_tunnels_are_set_up),
	SCENARIO(peers_with_high_water_connections_start_no_circuits),
	SCENARIO(a_pin_that_the_server_cannot_supply_gets_a_tunnel_for_10_minutes),
	SCENARIO(a_record_that_the_server_cannot_supply_heals_through_a_tunnel),
	SCENARIO(a_read_that_the_server_cannot_supply_does_not_fail),
	SCENARIO(laptops_keep_a_tunnel_while_one_of_the_three_declines_a_folder),
	SCENARIO(a_laptop_whose_kubo_never_dials_keeps_its_tunnel),
	{ NULL, NULL, NULL },
};
