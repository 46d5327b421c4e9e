#include "tests/sim/world/peer.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/links/exposure.h"
#include "cluster/members/newcomer_transitions.h"
#include "daemon/daemon.h"
#include "daemon/daemon_internal.h"
#include "daemon/init.h"
#include "daemon/kubo/kubo_local.h"
#include "ipfs/kubo_damage.h"
#include "store/verify.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/judge.h"
#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/descriptors.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"
#include "types/versions/version_vector.h"
#include "util/memory_limit.h"

#define PORT 9096
#define SECRET "5ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2e75ec2"
#define MAP_BYTES ((json_int_t)1 << 30)
#define MEMORY_BYTES ((uint64_t)4 << 30)
#define START_TIME_MAX MINUTE
#define STOP_TIME_MAX (10 * SECOND)
#define CALL_TIME_MAX (30 * MINUTE)

struct peer {
	struct machine *machine;
	char address[64 + PEERID_TEXT_MAX];
	char id[PEERID_TEXT_MAX];
	bool is_on_demand;
	unsigned n_starts;

	/* The present run. */
	struct fiber *main_thread;
	const struct machine *bootstrap;
	struct daemon *daemon; /* set from the start of its front ends until it stops */
	bool is_ready, is_stopping;
	uv_signal_t *terminate; /* its handler of SIGTERM */
	uv_signal_cb on_terminate;
	struct mbox_msg signal;
	struct kubo_damage_list *damage;
};

static struct peer peers[MACHINES_MAX];
static bool uses_raft, uses_relays;
static json_t *further_settings;

void peers_use_raft(void)
{
	uses_raft = true;
}

bool peers_have_raft(void)
{
	return uses_raft;
}

void peers_use_relays(void)
{
	uses_relays = true;
}

bool peers_have_relays(void)
{
	return uses_relays;
}

void peers_configure(json_t *settings)
{
	further_settings = settings;
}

bool peers_keep_records(void)
{
	return !json_is_false(
	    json_object_get(json_object_get(further_settings, "fuse"), "keep_records"));
}

bool peer_is_on_demand(const struct machine *machine)
{
	return peers[machine->index].is_on_demand;
}

const char *peer_address_of(const struct machine *machine)
{
	return peers[machine->index].address;
}

const char *peer_id_of(const struct machine *machine)
{
	return peers[machine->index].id;
}

struct daemon *peer_of(const struct machine *machine)
{
	return peers[machine->index].daemon;
}

unsigned peer_count_starts(const struct machine *machine)
{
	return peers[machine->index].n_starts;
}

static struct peer *running_peer(void)
{
	return &peers[fiber_machine()->index];
}

/* ---- what allows only one peer in a process ---- */

struct kubo_damage_list *kubo_damage_list(void)
{
	return running_peer()->damage;
}

WRAP("lockfile_take",
     int wrapped_lockfile_take(const char *folder, struct lockfile *ret, struct err *e))
{
	return 0;
}

/* The original forks, so that a damaged store cannot crash the peer. Here that would be a fault. */
WRAP("store_verify", int wrapped_store_verify(const struct store_options *options,
					      enum store_depth depth, struct store_summary *ret))
{
	struct stat status;

	if (stat(path_in(options->folder, "data.mdb").s, &status) < 0 || status.st_size == 0)
		return -ENOENT;
	return store_examine(options, depth, ret);
}

/* The sockets of the real machine say nothing about a simulated one, and listing them is slow. */
WRAP("kubo_local_listener", uid_t wrapped_listener(unsigned port))
{
	return KUBO_NO_OWNER;
}

/* A run must not depend on the memory of the real machine. */
uint64_t memory_limit(void)
{
	return MEMORY_BYTES;
}

/* The free memory of the one heap says nothing about a peer, and measuring it is slow. */
WRAP("process_return_memory", void wrapped_return_memory(void))
{
}

/* The original gives libraft one heap in the folder of the first peer. Whether that heap takes its
 * lock depends on addresses, so the schedule would differ between builds. */
WRAP("heap_begin", void wrapped_heap_begin(const char *folder))
{
}

/* A real signal would reach all peers. The handle also reveals the daemon. */
WRAP("uv_signal_start",
     int wrapped_signal_start(uv_signal_t *handle, uv_signal_cb handler, int number))
{
	struct peer *peer = running_peer();

	if (number == SIGTERM) {
		peer->terminate = handle;
		peer->on_terminate = handler;
		peer->daemon = handle->data;
	}
	return 0;
}

/* ---- the configuration ---- */

static void edit_configuration(const struct peer *peer, const char *file)
{
	json_t *service = json_load_file(file, 0, NULL);
	json_t *changes =
	    json_pack("{s{sssssss[o]}s{sbsb}s{s{sI}}}", "cluster", "peername", peer->machine->name,
		      "secret", SECRET, "mdns_interval", "0s", "listen_multiaddress",
		      json_sprintf("/ip4/10.0.0.%u/tcp/%d", peer->machine->index + 1, PORT), "fuse",
		      "on_demand", peer->is_on_demand, "relay", uses_relays, "datastore", "lmdb",
		      "map_size", MAP_BYTES);

	need(json_object_update_recursive(service, changes) == 0);
	need(json_object_set_new(
		 json_object_get(json_object_get(service, "ipfs_connector"), "ipfshttp"),
		 "heal_with_repo_verify", json_boolean(node_of(peer->machine)->is_rpc_only)) == 0);
	need(!further_settings || json_object_update_recursive(service, further_settings) == 0);
	json_object_del(service, "api");
	need(json_dump_file(service, file, 0) == 0);
	json_decref(service);
	json_decref(changes);
}

void peer_create(struct machine *machine, bool is_on_demand)
{
	struct peer *peer = &peers[machine->index];
	const struct path folder = disk_folder(machine->name);
	const struct init_options options = { .folder = folder.s,
					      .consensus = uses_raft ? CONFIG_RAFT : CONFIG_CRDT };
	struct init_result result;
	struct err e = { 0 };

	unlink(path_in(folder.s, CONFIG_IDENTITY_FILE).s);
	if (config_init(&options, &result, &e) < 0)
		wrong("pinfs --init fails for %s: %s", machine->name, e.msg);
	*peer = (struct peer){ .machine = machine, .is_on_demand = is_on_demand };
	memcpy(peer->id, result.id, sizeof(peer->id));
	snprintf(peer->address, sizeof(peer->address), "/ip4/10.0.0.%u/tcp/%d/p2p/%s",
		 machine->index + 1, PORT, result.id);
	edit_configuration(peer, path_in(folder.s, CONFIG_FILE).s);
	/* The simulated Kubo has no key, and may be down at the first write. */
	need(path_write_atomic(path_in(folder.s, EXPOSURE_CHOICE_FILE).s, "", 0, 0600, NULL) == 0);
}

/* ---- starting and ending ---- */

static void on_ready(void *arg)
{
	struct peer *peer = arg;

	peer->is_ready = true;
	fibers_wake(peer);
}

static void *run_daemon(void *arg)
{
	struct peer *peer = arg;
	const struct path folder = disk_folder(peer->machine->name);
	struct options options = { .command = COMMAND_MOUNT,
				   .config = folder.s,
				   .foreground = true,
				   .no_mount = true,
				   .commit = "simulated" };
	struct err e = { 0 };
	int code;

	if (peer->bootstrap)
		options.bootstrap[options.n_bootstrap++] = peers[peer->bootstrap->index].address;
	code = daemon_run(&options, on_ready, peer, &e);
	peer->daemon = NULL;
	if ((code != EXIT_OK || !peer->is_stopping) && !peer->machine->is_disk_full)
		wrong("the pinfs of %s ends with the exit code %d: %s", peer->machine->name, code,
		      e.msg);
	if (code != EXIT_OK)
		tell("the pinfs of %s ends: %s", peer->machine->name, e.msg);
	fibers_wake(peer);
	return NULL;
}

bool peer_start(struct machine *machine, const struct machine *bootstrap)
{
	struct peer *peer = &peers[machine->index];

	need(!peer->daemon && machine->is_on);
	peer_kill(machine); /* The previous process may have ended by itself. */
	peer->bootstrap = bootstrap;
	peer->is_ready = peer->is_stopping = false;
	peer->n_starts++;
	free(peer->damage);
	peer->damage = allocate(sizeof(*peer->damage));
	peer->main_thread = fiber_start(machine, run_daemon, peer);
	if (!fiber_wait(peer, time_running() + START_TIME_MAX))
		wrong("the pinfs of %s does not start", machine->name);
	if (!peer->is_ready)
		peer_kill(machine);
	return peer->is_ready;
}

static void on_signal(struct mbox_msg *signal)
{
	struct peer *peer = container_of(signal, struct peer, signal);

	peer->on_terminate(peer->terminate, SIGTERM);
}

void peer_stop(struct machine *machine)
{
	struct peer *peer = &peers[machine->index];

	peer->is_stopping = true;
	peer->signal.fn = on_signal;
	mbox_post(&peer->daemon->mbox, &peer->signal);
	if (!fiber_join(peer->main_thread, time_running() + STOP_TIME_MAX))
		wrong("the pinfs of %s does not stop", machine->name);
	peer_kill(
	    machine); /* The end of a process also ends the threads that it has left behind. */
}

void peer_kill(struct machine *machine)
{
	fibers_kill(machine);
	descriptors_close(machine);
	node_end_commands(node_of(machine));
	disk_close_files(machine);
	peers[machine->index].daemon = NULL;
	machine->is_frozen = false;
	machine->syncs_until_freeze = 0;
}

/* ---- calls into the peer ---- */

struct call {
	int (*work)(struct daemon *daemon, void *arg);
	void *arg;
	int result;
	bool has_ended;
};

static void *run_call(void *arg)
{
	struct call *call = arg;

	call->result = call->work(running_peer()->daemon, call->arg);
	call->has_ended = true;
	fibers_wake(fiber_machine());
	return NULL;
}

int peer_call(struct machine *machine, int (*work)(struct daemon *daemon, void *arg), void *arg)
{
	struct call call = { .work = work, .arg = arg };

	need(peer_of(machine));
	if (machine->is_frozen)
		return -EINTR;
	fiber_start(machine, run_call, &call);
	if (!fiber_wait(machine, time_running() + CALL_TIME_MAX))
		wrong("a program of %s hangs", machine->name);
	return call.has_ended ? call.result : -EINTR;
}

static void on_request_ended(struct cluster_request *rq, int status)
{
	*(int *)rq->arg = status;
	fibers_wake(rq);
}

int peer_request(struct daemon *daemon, struct cluster_request *rq)
{
	int status = 1;

	need(rq);
	rq->done = on_request_ended;
	rq->arg = &status;
	cluster_post(daemon->cluster, rq);
	while (status == 1)
		fiber_wait(rq, NEVER);
	return status;
}

/* ---- forgetting ---- */

static size_t actors_limit;

void peers_limit_actors(size_t limit)
{
	actors_limit = limit;
}

ORIGINAL("version_vector_forget",
	 void original_forget(struct version_vector *vector, uint64_t actor, size_t limit));

WRAP("version_vector_forget",
     void wrapped_forget(struct version_vector *vector, uint64_t actor, size_t limit))
{
	const size_t before = vector->n_seen;

	original_forget(vector, actor, actors_limit ? actors_limit : limit);
	if (vector->n_seen < before)
		judge_note_forgetting(vector->name);
}

/* ---- joining ---- */

void peer_create_joining_file(const struct machine *machine)
{
	const struct path path = path_in(disk_folder(machine->name).s, NEWCOMER_FILE);

	need(path_write_atomic(path.s, "", 0, 0600, NULL) == 0);
}

static bool rows_taken[NEWCOMER_TRANSITION_ROWS];

ORIGINAL("newcomer_transition", enum newcomer_state original_transition(enum newcomer_event event,
									enum newcomer_state state));

WRAP("newcomer_transition",
     enum newcomer_state wrapped_transition(enum newcomer_event event, enum newcomer_state state))
{
	const enum newcomer_state next = original_transition(event, state);

	rows_taken[newcomer_transition_row(event, state)] = true;
	return next;
}

bool peers_took_transition(int row)
{
	return rows_taken[row];
}
