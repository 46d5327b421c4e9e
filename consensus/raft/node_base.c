/* Used by all files of the node: wake-ups, tasks, members, the peer's identity and store. */
#include <pthread.h>
#include <string.h>

#include "consensus/raft/raft_node_internal.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/timer.h"

void raft_node_wake(struct raft_node *node)
{
	if (node->woken)
		return;
	node->woken = true;
	mbox_post(&node->mbox, &node->wakeup);
}

static int run_task(struct store_txn *none, struct store_batch *batch)
{
	struct raft_node *node = container_of(batch, struct raft_node, peerset.batch);

	return node->peerset.task(node);
}

static void end_task(struct store_batch *batch, int status)
{
	struct raft_node *node = container_of(batch, struct raft_node, peerset.batch);

	node->peerset.busy = false;
	node->peerset.task_done(node, status);
}

void raft_node_run_task(struct raft_node *node, int (*fn)(struct raft_node *node),
			void (*done)(struct raft_node *node, int status))
{
	node->peerset.busy = true;
	node->peerset.task = fn;
	node->peerset.task_done = done;
	node->peerset.batch = (struct store_batch){ .fn = run_task, .done = end_task };
	worker_add(&node->worker, &node->peerset.batch);
}

bool raft_node_leader(const struct raft_node *node, struct peerid *ret)
{
	const char *address = node->core ? core_leader(node->core) : NULL;

	return address && peerid_parse(address, strlen(address), ret, NULL) == 0;
}

/* ---- members, and the peers through which this peer tries to join a cluster ---- */

const struct raft_server *peerset_find(const struct raft_node *node, uint64_t id)
{
	const struct raft_configuration *configuration =
	    node->core ? core_members(node->core) : NULL;

	for (unsigned i = 0; configuration && i < configuration->n; i++)
		if (configuration->servers[i].id == id)
			return &configuration->servers[i];
	return NULL;
}

const struct raft_server *peerset_find_address(const struct raft_node *node, const char *address)
{
	const struct raft_configuration *configuration =
	    node->core ? core_members(node->core) : NULL;

	for (unsigned i = 0; configuration && i < configuration->n; i++)
		if (strcmp(configuration->servers[i].address, address) == 0)
			return &configuration->servers[i];
	return NULL;
}

bool peerset_is_member(const struct raft_node *node, const struct peerid *peer,
		       const struct transport_hello *hello)
{
	const struct raft_server *server = peerset_find(node, hello->id);

	return server && strcmp(server->address, peerid_text(peer).s) == 0 &&
	       folder_same_epoch(hello->cluster, node->peer.cluster);
}

bool peerset_is_join_target(const struct raft_node *node, const struct peerid *peer)
{
	const struct raft_config *config = node->opt.config;

	if (node->phase != PHASE_BLANK)
		return true;
	if (node->peerset.join_target.len > 0)
		return peerid_equal(peer, &node->peerset.join_target);
	if (node->opt.former)
		return peerid_is_among(node->opt.former->members, node->opt.former->n_members,
				       peer);
	if (node->opt.n_join > 0)
		return peerid_is_among(node->opt.join, node->opt.n_join, peer);
	return peerid_is_among(config->init_peerset.v, config->init_peerset.n, peer);
}

bool peerset_is_contact(const struct raft_node *node, const struct peerid *peer)
{
	if (node->core && core_members(node->core)->n > 0)
		return false;
	return peerid_equal(peer, &node->peerset.contact) || peerset_is_join_target(node, peer);
}

/* A partner counts for so long, since a joining peer turns to the leader as soon as it can. */
#define PARTNER_MS timer_ms("join_partner", 30000)

void peerset_note_partner(struct raft_node *node, const struct peerid *peer)
{
	struct join_partner *all = node->peerset.partners, *place = all;

	for (size_t i = 1; i < CONSENSUS_PEERS_MAX && !peerid_equal(&place->peer, peer); i++)
		if (peerid_equal(&all[i].peer, peer) || all[i].until_ms < place->until_ms)
			place = &all[i];
	*place = (struct join_partner){ *peer, clock_mono_ms() + PARTNER_MS };
}

/* ---- identity ---- */

struct folder_peer node_identity(struct raft_node *node)
{
	struct folder_peer identity;

	pthread_mutex_lock(&node->lock);
	identity = node->stored;
	pthread_mutex_unlock(&node->lock);
	return identity;
}

void node_identity_set(struct raft_node *node, const struct folder_peer *identity)
{
	pthread_mutex_lock(&node->lock);
	node->stored = *identity;
	pthread_mutex_unlock(&node->lock);
}

int node_identity_write(struct raft_node *node, const struct folder_peer *identity, struct err *e)
{
	int status = folder_write(node->opt.folder, identity, e);

	if (status == 0)
		node_identity_set(node, identity);
	return status;
}

struct transport_hello raft_node_hello(const struct raft_node *node)
{
	struct transport_hello h = { .id = node->peer.id };

	memcpy(h.cluster, node->peer.cluster, sizeof(h.cluster));
	return h;
}

void raft_node_announce(struct raft_node *node)
{
	struct transport_hello h = raft_node_hello(node);

	node->peerset.n_foreign = 0; /* this peer's cluster has changed, so the list is outdated */
	if (node->transport)
		transport_set_hello(node->transport, &h);
}

/* ---- starting a cluster ---- */

/* The reference implementation starts a cluster of all peers in init_peerset at once. Here the one
 * with the lowest ID starts it, and the others join. */
bool node_is_founder(const struct raft_node *node)
{
	const struct raft_config *config = node->opt.config;

	if (node->opt.offline || node->opt.former || node->opt.n_join > 0)
		return false;
	for (size_t i = 0; i < config->init_peerset.n; i++)
		if (peerid_compare(&config->init_peerset.v[i], &node->opt.self) < 0)
			return false;
	return true;
}

bool node_may_found(const struct raft_node *node)
{
	return node_is_founder(node) &&
	       (node->opt.fresh || path_has(node->opt.config_folder, RAFT_NEW_CLUSTER));
}

/* ---- the store ---- */

int node_read_applied(const struct raft_node *node, struct store_applied *ret, uint64_t *ret_pins)
{
	struct store_txn *txn;
	int status = store_read(node->opt.store, &txn);

	if (status < 0)
		return status;
	status = store_applied_get(txn, ret);
	*ret_pins = store_info(txn)->pins;
	store_read_end(txn);
	return status;
}

struct applied_setting {
	struct store *store;
	const struct store_applied *applied;
};

static int write_applied(void *arg)
{
	const struct applied_setting *x = arg;

	return store_applied_write(x->store, x->applied);
}

int node_write_applied(struct raft_node *node, const struct store_applied *applied)
{
	struct applied_setting x = { node->opt.store, applied };

	return store_run(node->opt.store, write_applied, &x);
}
