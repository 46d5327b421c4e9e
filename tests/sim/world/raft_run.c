/*
 * Each round begins a few faults, lets them last for a while, and mends them all. The clients hurry
 * at these moments, so that requests are under way.
 */
#include "tests/sim/world/raft_run.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/options.h"
#include "daemon/daemon_internal.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/pin_clients.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/network.h"
#include "tests/sim/world/system/replace.h"
#include "util/container.h"

#define ROUNDS 3
#define FAULTS_MAX 3 /* in one round */
#define POLL_TIME (250 * MILLISECOND)
#define PEERSTORE_TIME (10 * SECOND) /* until a peer has saved the addresses of the others */
#define READMISSION_TIME_MAX (20 * SECOND)
#define RECOVERY_TIME_MAX (5 * MINUTE)

static unsigned n_members;
static int64_t packet_time;

#define each_member(each)                                                                          \
	for (struct machine *each = machines; (each) < machines + n_members; (each)++)

static struct machine *any_member_but(const struct machine *machine)
{
	return &machines[(machine->index + 1 + choose(n_members - 1)) % n_members];
}

/* ---- what a peer says about itself in state/info.json ---- */

struct raft_status {
	bool leads, is_blank;
	size_t n_listed; /* the size of its peerset */
	bool is_whole;   /* It has all pins, knows a leader, and sees all members as voters. */
};

static bool has_text(const json_t *object, const char *key, const char *text)
{
	const char *value = json_string_value(json_object_get(object, key));

	return value && strcmp(value, text) == 0;
}

static int read_status(struct daemon *daemon, void *arg)
{
	json_t *info = json_object();
	const json_t *peerset;
	unsigned n_voters = 0;

	need(cluster_describe(daemon->cluster, NULL, info) == 0);
	peerset = json_object_get(info, "peerset");
	for (size_t i = 0; i < json_array_size(peerset); i++)
		n_voters += has_text(json_array_get(peerset, i), "member", "voter");
	*(struct raft_status *)arg = (struct raft_status){
		.leads = has_text(info, "role", "leader"),
		.is_blank = has_text(info, "raft", "blank"),
		.n_listed = json_array_size(peerset),
		.is_whole = json_is_true(json_object_get(info, "complete")) &&
			    has_text(info, "why", "") && n_voters == n_members,
	};
	json_decref(info);
	return 0;
}

static struct raft_status status_of(struct machine *machine)
{
	struct raft_status status = { 0 };

	if (peer_of(machine))
		peer_call(machine, read_status, &status);
	return status;
}

bool raft_is_leader(struct machine *machine)
{
	return status_of(machine).leads;
}

/* Returns the leader more often than the others. */
static struct machine *choose_victim(void)
{
	if (choose(3) == 0)
		each_member (machine)
			if (raft_is_leader(machine))
				return machine;
	return &machines[choose(n_members)];
}

/* ---- faults. The peer of the machine is running, and is not frozen ---- */

static void shut_down(struct machine *machine)
{
	clients_stop(machine);
	stop(machine);
}

static void suspend(struct machine *machine)
{
	tell("the pinfs of %s is suspended", machine->name);
	machine->is_frozen = true;
}

static void cut_power_in_a_sync(struct machine *machine)
{
	machine->syncs_until_freeze = 1 + (unsigned)choose(4);
	fiber_wait(machine, time_running() + SECOND);
	cut_power(machine);
}

static void cut_all_power(struct machine *machine)
{
	each_member (member)
		if (member->is_on)
			cut_power(member);
}

static void cut_one_link(struct machine *machine)
{
	cut_link(machine, any_member_but(machine));
}

/* Leaves the machine only a link to one other. That one keeps its other links, or loses them. */
static void isolate_a_pair(struct machine *machine)
{
	struct machine *partner = any_member_but(machine);
	const bool is_bridge = choose(2) == 0;

	each_member (other) {
		if (other == machine || other == partner)
			continue;
		cut_link(machine, other);
		if (!is_bridge)
			cut_link(partner, other);
	}
}

/* The clock stays wrong after the round, so that a later start numbers its entries by it. */
static void change_the_clock(struct machine *machine)
{
	static const int64_t errors[] = { -DAY, -MINUTE, -2 * SECOND, 0, 2 * SECOND, MINUTE, DAY };

	set_clock_error(machine, errors[choose(ARRAY_LEN(errors))]);
}

static void (*const faults[])(struct machine *machine) = {
	kill_pinfs,    shut_down, suspend,      cut_power,      cut_power_in_a_sync, cut_all_power,
	fill_the_disk, unplug,    cut_one_link, isolate_a_pair, change_the_clock,    roam,
};

/* ---- recovery ---- */

static void restart_with_clients(struct machine *machine)
{
	/* A peer that has ended by itself, on a full disk, has left its clients behind. */
	peer_kill(machine);
	start(machine);
	clients_start(machine);
}

static void mend_all(void)
{
	const unsigned first = (unsigned)choose(n_members);

	for (unsigned i = 0; i < n_members; i++) {
		struct machine *machine = &machines[(first + i) % n_members];

		if (machine->is_frozen)
			tell("the pinfs of %s continues", machine->name);
		machine->is_frozen = false;
		if (machine->is_disk_full)
			set_disk_full(machine, false);
		if (!peer_of(machine))
			restart_with_clients(machine);
		mend(machine);
	}
}

/* Waits until @holds is true for all members. @failure ends a sentence about a member. */
static void expect_of_all(bool (*holds)(struct machine *machine), const char *failure)
{
	const int64_t deadline = time_running() + RECOVERY_TIME_MAX;

	for (unsigned i = 0; i < n_members;) {
		if (holds(&machines[i])) {
			i++;
			continue;
		}
		if (time_running() > deadline)
			wrong("%s after all faults have ended, %s %s",
			      duration_text(RECOVERY_TIME_MAX).s, machines[i].name, failure);
		wait_for(POLL_TIME);
		i = 0;
	}
}

static bool is_whole(struct machine *machine)
{
	return status_of(machine).is_whole;
}

static int run_request(struct daemon *daemon, void *arg)
{
	struct cluster_request *rq = arg;
	const int r = peer_request(daemon, rq);

	if (r < 0)
		tell("  that fails: %s", rq->error.msg);
	cluster_request_free(rq);
	return r;
}

/* A readmission begins with a removal. If a fault ends it there, the only server may relay for no
 * member any more, and no leader can be elected. The user then opens the port of another peer. */
static void replace_if_only_relay(struct machine *blank)
{
	struct machine *without_it = NULL;

	each_member (member) {
		const struct raft_status status = status_of(member);

		if (status.leads)
			return;
		if (status.n_listed == n_members - 1)
			without_it = member;
	}
	if (!without_it)
		return;
	replace_last_server(without_it, blank);
	routes_await_keepalives();
	wait_for(READMISSION_TIME_MAX);
}

/* An election makes the leader forget a pending readmission. If the peer does not repeat its
 * request soon enough, peerset_check_nonmember tells it that it was removed, although its new
 * server has never been a member. The peer then asks its user to add it again. */
static void add_if_left_out(struct machine *machine)
{
	struct machine *other = any_member_but(machine);
	const struct machine *entry;

	if (!status_of(machine).is_blank)
		return;
	replace_if_only_relay(machine);
	if (status_of(other).n_listed == n_members)
		return;
	entry = routes_find_entry(machine, other);
	tell("(a known fault: the peer of %s is left out, so its user writes to peers/add)",
	     machine->name);
	peer_call(machine, run_request,
		  cluster_request_for_peer(CLUSTER_PEER_ADD, &peer_of(entry)->config->identity.id));
}

static void expect_whole_cluster(void)
{
	int64_t deadline;

	routes_await_keepalives();
	deadline = time_running() + READMISSION_TIME_MAX;
	each_member (machine)
		while (!is_whole(machine) && time_running() < deadline)
			wait_for(POLL_TIME);
	each_member (machine)
		add_if_left_out(machine);
	expect_of_all(is_whole, "is not in a cluster in which all peers vote");
}

/* ---- changes of the membership ---- */

bool raft_has_left(struct machine *machine)
{
	return status_of(machine).is_blank;
}

void raft_lose_disk(struct machine *machine)
{
	const struct path pinset = path_in(peer_of(machine)->data_folder, "");
	const struct path log = path_in(peer_of(machine)->raft_folder, "");

	cut_power(machine);
	tell("%s has lost the pinset and the log, but has the configuration", machine->name);
	disk_remove(pinset.s);
	disk_remove(log.s);
}

/* The peer joins again at its next start, because all but alice start with her address. */
static void remove_member(void)
{
	struct machine *machine = any_member_but(alice), *author = any_member_but(machine);
	const int64_t deadline = time_running() + RECOVERY_TIME_MAX;

	/* A peer leaves when the others have its pins. With a wrong clock, they seem to be down. */
	each_member (member)
		if (member->clock_error_ns != 0)
			set_clock_error(member, 0);
	tell("%s removes the peer of %s", author->name, machine->name);
	if (peer_call(author, run_request, cluster_request_peer_remove(machine->name)) < 0)
		return;
	while (!raft_has_left(machine)) {
		if (time_running() > deadline)
			wrong("the peer of %s does not learn of its removal", machine->name);
		wait_for(POLL_TIME);
	}
	shut_down(machine);
	replace_last_server(alice, machine);
}

/* ---- the plan ---- */

static void begin(void)
{
	/* With the small limits, peers take snapshots, and send them to those that lag. */
	const int log_length = choose(2) == 0 ? 16 : 8192;

	n_members = choose(3) == 0 ? 5 : 3;
	packet_time = 500 * MICROSECOND << choose(7);
	tell("the cluster has %u peers, which keep about %d entries; a packet takes up to %s",
	     n_members, log_length, duration_text(packet_time).s);
	network_set_delay(packet_time);
	choose_routers(n_members);
	peers_use_raft();
	peers_configure(json_pack("{s{si}s{s{sssisi}}}", "fuse", "max_unpins", -1, "consensus",
				  "raft", "wait_for_leader_timeout", "5s", "snapshot_threshold",
				  log_length, "trailing_logs", log_length));
	set_up(alice, HOLDER);
	for (unsigned i = 1; i < n_members; i++)
		add_member(&machines[i], HOLDER);
	expect_whole_cluster();
	each_member (machine)
		clients_start(machine);
}

/* Returns at some moment at which the clients are busy. */
static void hurry(void)
{
	clients_hurry();
	wait_for(roll_between(DICE_PLAN, 0, 20 * MILLISECOND + 6 * packet_time));
}

static void disturb(void)
{
	for (uint64_t n = 1 + choose(FAULTS_MAX); n > 0; n--) {
		struct machine *victim = choose_victim();

		hurry();
		if (peer_of(victim) && !victim->is_frozen)
			faults[choose(ARRAY_LEN(faults))](victim);
		wait_for(choose(2) == 0 ? 0 : roll_between(DICE_PLAN, 0, 2 * SECOND));
	}
	/* One round in eight outlasts the time for which a peer waits for a quorum. */
	wait_for(roll_between(DICE_PLAN, 0, choose(8) == 0 ? 12 * SECOND : 3 * SECOND));
	hurry();
	mend_all();
	wait_for(roll_between(DICE_PLAN, 0, 3 * SECOND));
}

static unsigned earlier_successes[MACHINES_MAX];

static bool has_new_success(struct machine *machine)
{
	return clients_count_successes(machine) > earlier_successes[machine->index];
}

static bool has_pinset_of_alice(struct machine *machine)
{
	static struct buf expected, found;

	need(files_export(alice, &expected) == 0 && files_export(machine, &found) == 0);
	return found.len == expected.len &&
	       (found.len == 0 || memcmp(found.data, expected.data, found.len) == 0);
}

static void finish(void)
{
	expect_whole_cluster();
	each_member (machine)
		earlier_successes[machine->index] = clients_count_successes(machine);
	clients_hurry();
	expect_of_all(has_new_success, "accepts no change");
	each_member (machine)
		clients_stop(machine);
	wait_for(SECOND);
	expect_of_all(has_pinset_of_alice, "has another pinset than alice");
	clients_check(alice);
	expect_routes();
}

void raft_run(void)
{
	/* An import on a peer that is being removed would start a second cluster. */
	const bool has_imports = choose(3) == 0;
	int64_t founded;

	if (has_imports)
		clients_allow_imports();
	begin();
	founded = time_running();
	for (unsigned round = 0; round < ROUNDS; round++) {
		/* The cluster survives the loss of a disk or a member only if all peers vote. */
		if (choose(4) == 0) {
			expect_whole_cluster();
			/* Until then, a restarted peer finds the others only through alice. */
			while (time_running() < founded + PEERSTORE_TIME)
				wait_for(POLL_TIME);
			hurry();
			if (has_imports || choose(2) == 0)
				raft_lose_disk(choose_victim());
			else
				remove_member();
		}
		disturb();
	}
	finish();
}
