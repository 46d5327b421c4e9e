/* Scenarios in which nobody works, so that the peers rest and send little. alice is a server, and
 * the others are laptops behind routers. The checks make no requests, which would end the rest. */
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "daemon/daemon_internal.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/settle.h"
#include "tests/sim/world/story.h"
#include "types/rpc_types.h"
#include "util/clock.h"

#define CALM_TIME (2 * MINUTE)   /* All peers rest by then. */
#define WATCH_TIME (12 * MINUTE) /* Metrics that last would expire in this time. */
#define PING_LIFETIME (30 * SECOND)
#define REST_TICK (10 * SECOND)

/* What the peer of one machine knows of another one. */
struct view {
	struct mbox_msg question;
	struct peerid target;
	bool is_alive, has_kubo;
	int64_t id_age;
	int64_t tag_left, pinqueue_left,
	    freespace_left; /* the remaining lifetimes of its metrics */
	unsigned alerts;
	uint64_t duplicates; /* the gossip messages of any author that have arrived again */
};

static void read_member(void *arg, const struct member *member)
{
	struct view *view = arg;
	struct bump bump = { .left = RPC_ID_MEMORY_MAX };
	struct rpc_id id;

	view->is_alive = member->alive;
	view->id_age = clock_now_ns() - member->id_ns;
	view->has_kubo = rpc_id_decode(member->id, member->id_len, &bump, &id, NULL) == 0 &&
			 id.ipfs.error.n == 0;
	bump_free_all(bump.chunks);
}

static void read_lifetime(void *arg, const struct metric *metric)
{
	*(int64_t *)arg = metric->expire_ns - clock_now_ns();
}

static bool count_alert(void *arg, const struct monitor_alert *alert)
{
	struct view *view = arg;

	view->alerts += peerid_equal(&alert->peer, &view->target);
	return true;
}

static void on_question(struct mbox_msg *question)
{
	struct view *view = container_of(question, struct view, question);
	struct cluster *cluster = peer_of(fiber_machine())->cluster;
	struct monitor *monitor = cluster->monitor;
	struct cluster_network network;

	cluster_find_member(cluster, &view->target, read_member, view);
	monitor_find(monitor, "tag:group", &view->target, read_lifetime, &view->tag_left);
	monitor_find(monitor, "pinqueue", &view->target, read_lifetime, &view->pinqueue_left);
	monitor_find(monitor, "freespace", &view->target, read_lifetime, &view->freespace_left);
	monitor_alerts(monitor, count_alert, view);
	if (cluster_network(cluster, &network))
		view->duplicates = network.gossip.duplicates;
	fibers_wake(view);
}

static struct view read_view(struct machine *machine, const struct machine *other)
{
	struct view view = { .question.fn = on_question };

	if (peerid_parse(peer_id_of(other), strlen(peer_id_of(other)), &view.target, NULL) < 0)
		wrong("%s has no valid peer ID", other->name);
	mbox_post(&peer_of(machine)->mbox, &view.question);
	if (!fiber_wait(&view, time_running() + MINUTE))
		wrong("the loop of %s hangs", machine->name);
	return view;
}

/* Sets up @n machines. The first @n_together laptops share a router. */
static void set_up_household(unsigned n, unsigned n_together)
{
	peers_use_relays();
	network_set_delay(25 * MILLISECOND);
	set_up(alice, HOLDER);
	for (unsigned i = 1; i < n; i++) {
		move_machine(&machines[i], i <= n_together ? 1 : i);
		add_member(&machines[i], HOLDER);
	}
	expect_routes();
	settle();
	wait_for(CALM_TIME);
}

/* An alert would show that a metric has expired at any check meanwhile. */
static void expect_valid_metrics(struct machine *machine, const struct machine *other)
{
	const struct view view = read_view(machine, other);

	if (!view.is_alive || view.alerts > 0 || view.tag_left <= 0 || view.pinqueue_left <= 0 ||
	    view.freespace_left <= 0)
		wrong("a metric of %s has expired on %s", other->name, machine->name);
}

static void expect_all_metrics_to_stay_valid(void)
{
	wait_for(WATCH_TIME);
	each_machine (machine)
		each_machine (other)
			if (machine != other && is_member(machine) && is_member(other))
				expect_valid_metrics(machine, other);
}

static void idle_laptops_send_little_and_keep_all_metrics_valid(void)
{
	int64_t oldest_id = 0;
	struct view view;
	uint64_t duplicates;

	set_up_household(3, 1);
	duplicates = read_view(bob, carol).duplicates;
	for (int i = 0; i < 12; i++) {
		wait_for(30 * SECOND);
		view = read_view(bob, carol);
		oldest_id = view.id_age > oldest_id ? view.id_age : oldest_id;
		if (view.tag_left < 5 * MINUTE || view.pinqueue_left < 5 * MINUTE)
			wrong("the tag or the queue length of carol does not last");
	}
	if (oldest_id < 2 * MINUTE || oldest_id > 6 * MINUTE)
		wrong("the ID of carol was up to %s old", duration_text(oldest_id).s);
	/* Heads still arrive twice, about once a minute. Each member sends 48 metrics meanwhile. */
	if (view.duplicates - duplicates > 24)
		wrong("bob has received %llu messages twice",
		      (unsigned long long)(view.duplicates - duplicates));
	expect_all_metrics_to_stay_valid();
}

static void idle_raft_laptops_keep_all_metrics_valid(void)
{
	peers_use_raft();
	set_up_household(3, 1);
	expect_all_metrics_to_stay_valid();
}

static void six_idle_machines_keep_all_metrics_valid(void)
{
	set_up_household(6, 2);
	expect_all_metrics_to_stay_valid();
}

static void resting_peers_notice_a_dead_kubo_and_a_dead_laptop(void)
{
	set_up_household(3, 1);
	stop_kubo(carol);
	wait_for(3 * REST_TICK);
	if (read_view(alice, carol).has_kubo || read_view(bob, carol).has_kubo)
		wrong("the ID of carol still names her Kubo");
	start(carol);
	wait_for(CALM_TIME);
	if (!read_view(bob, carol).has_kubo)
		wrong("the ID of carol lacks her Kubo");
	cut_power(carol);
	wait_for(PING_LIFETIME + 2 * SECOND);
	if (read_view(alice, carol).is_alive || read_view(bob, carol).is_alive)
		wrong("carol still counts as alive");
}

static void a_restarted_laptop_gets_the_lasting_metrics_at_once(void)
{
	set_up_household(3, 1);
	kill_pinfs(bob);
	start(bob);
	expect_routes_within(20 * SECOND);
	wait_for(SECOND);
	expect_valid_metrics(bob, alice);
	expect_valid_metrics(bob, carol);
}

const struct scenario idle_scenarios[] = {
	SCENARIO(idle_laptops_send_little_and_keep_all_metrics_valid),
	SCENARIO(idle_raft_laptops_keep_all_metrics_valid),
	SCENARIO(six_idle_machines_keep_all_metrics_valid),
	SCENARIO(resting_peers_notice_a_dead_kubo_and_a_dead_laptop),
	SCENARIO(a_restarted_laptop_gets_the_lasting_metrics_at_once),
	{ NULL, NULL, NULL },
};
