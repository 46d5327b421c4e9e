/* Requests the IDs of members: who they are, where their Kubo is, and where other members are. */
#include <stdio.h>
#include <string.h>

#include "cluster/members/link_report.h"
#include "cluster/members/members_internal.h"
#include "types/reach.h"
#include "util/backoff.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "members"
#include "util/log.h"

/* ---- answers ---- */

/* A loopback address from another machine would lead to this one. */
static void learn_address(struct members *members, const struct peerid *peer,
			  const struct multiaddr *address, bool here)
{
	if (here || reach_of(address) != REACH_MACHINE)
		host_learn(members->opt.host, peer, address, ADDRBOOK_REPORTED);
}

/* Learns the addresses in an ID. Those of third peers are accepted from trusted senders only:
 * others could invent them. */
static void members_learn(struct members *members, const struct rpc_id *id)
{
	bool here = host_is_here(members->opt.host, &id->peer);

	for (size_t i = 0; i < id->n_addresses; i++)
		learn_address(members, &id->peer, &id->addresses[i], here);
	if (!consensus_trusts(members->opt.consensus, &id->peer))
		return;
	for (size_t i = 0; i < id->n_cluster_peers_addresses; i++) {
		const struct multiaddr *address = &id->cluster_peers_addresses[i];
		struct peerid peer;

		if (multiaddr_peerid(address, &peer) == 0)
			learn_address(members, &peer, address, here);
	}
	/* A newcomer dials all members that it learns of: they need not search for its address. */
	for (size_t i = 0; i < id->n_cluster_peers; i++) {
		const struct peerid *peer = &id->cluster_peers[i];

		if (!peerid_equal(peer, &members->opt.self) && !members_entry(members, peer) &&
		    consensus_trusts(members->opt.consensus, peer))
			host_connect(members->opt.host, peer, NULL, NULL);
	}
}

/* False: the answer is malformed, or describes another peer. */
static bool process_id(struct entry *entry, const uint8_t *data, size_t n)
{
	struct members *members = entry->members;
	struct bump bump = { .left = RPC_ID_MEMORY_MAX };
	struct err e = { 0 };
	struct rpc_id id;
	bool usable = n <= MEMBERS_ID_MAX && rpc_id_decode(data, n, &bump, &id, &e) == 0 &&
		      peerid_equal(&id.peer, &entry->peer);

	if (usable) {
		entry->has_kubo = id.ipfs.error.n == 0;
		members_learn(members, &id);
		if (members->opt.events.id)
			members->opt.events.id(members->opt.events.arg, &id);
	} else {
		log_dbg("ignoring an unusable ID of %zu bytes: %s", n, e.msg);
	}
	bump_free_all(bump.chunks);
	return usable;
}

static void on_id(void *arg, const uint8_t *data, size_t n)
{
	struct entry *entry = arg;
	struct members *members = entry->members;

	if (!process_id(entry, data, n))
		return;
	pthread_mutex_lock(&members->lock);
	buf_reset(&entry->id);
	buf_append(&entry->id, data, n); /* after an error it is empty until the next answer */
	entry->id_ns = clock_now_ns();
	entry->error[0] = '\0';
	pthread_mutex_unlock(&members->lock);
}

static void on_id_done(void *arg, const struct gorpc_result *result)
{
	struct entry *entry = arg;

	entry->request = NULL;
	if (result->status == 0)
		return;
	pthread_mutex_lock(&entry->members->lock);
	snprintf(entry->error, sizeof(entry->error), "%s", result->text);
	pthread_mutex_unlock(&entry->members->lock);
}

/* ---- requests ---- */

static bool are_requests_paced(const struct members *members)
{
	return members->n * MEMBERS_ASK_PACE_MS > MEMBERS_ASK_MS;
}

/* Among many members the interval varies by up to a quarter, which spreads the requests. */
static uint64_t ask_again_ms(const struct members *members)
{
	uint64_t ms = members->n * MEMBERS_ASK_PACE_MS;
	uint16_t chance = 0;

	if (!are_requests_paced(members))
		return MEMBERS_ASK_MS;
	uv_random(NULL, NULL, &chance, sizeof(chance), 0, NULL);
	return ms * 3 / 4 + ms / 2 * chance / UINT16_MAX;
}

void members_ask_entry(struct members *members, struct entry *entry)
{
	const struct gorpc_handler handler = { .value = on_id, .done = on_id_done, .arg = entry };

	if (members_now_ms(members) < entry->first_ask)
		return;
	entry->next_ask = members_now_ms(members) + ask_again_ms(members);
	if (entry->request || !entry->connected)
		return;
	entry->last_ask = members_now_ms(members);
	if (gorpc_call(members->opt.rpc, &entry->peer, "Cluster", "IDStream", true, NULL, 0,
		       MEMBERS_ANSWER_MS, &handler, &entry->request) < 0)
		entry->request = NULL;
}

/* ipfs-cluster-service 1.1.6 crashes when it receives an ID request during its start, before it has
 * created its components (nil pointer in gorpc, from consensus/crdt Peers()). */
void members_ask_first(struct members *members, struct entry *entry)
{
	entry->first_ask =
	    members_now_ms(members) + (members_runs_pinfs(entry) ? 0 : MEMBERS_FIRST_ASK_MS);
	entry->next_ask = entry->first_ask;
	members_ask_entry(members, entry);
}

/* Returns whether the last ID document of @entry reports no fault, and the peer's pings would tell
 * if its Kubo failed. Pings of Go peers would not. */
static bool is_healthy(const struct entry *entry)
{
	return entry->alive && entry->has_kubo && entry->pings_kubo_up && !entry->error[0];
}

bool members_is_ask_due(const struct members *members, const struct entry *entry)
{
	const uint64_t now = members_now_ms(members);
	const uint64_t spread_at = members->changed_ms + MEMBERS_SPREAD_MS;

	if (!pace_is_resting(members->opt.pace) || !is_healthy(entry))
		return now >= entry->next_ask;
	if (entry->last_ask >= spread_at)
		return now >= entry->next_ask + MEMBERS_ASK_REST_MS;
	/* The document may list the former members. A small cluster renews it as the rest begins.
	 */
	return now >= entry->next_ask || (now >= spread_at && !are_requests_paced(members));
}

void members_compare_ping(struct members *members, struct entry *entry, const struct metric *ping)
{
	json_t *value = json_loadb(ping->value, ping->value_len, 0, NULL);
	const bool names_kubo = json_string_length(json_object_get(value, "ipfs_id")) > 0;
	struct link_report report;

	link_report_read(value, &report);
	json_decref(value);
	entry->pings_kubo_up = report.is_kubo_up;
	/* After a start, the first ID is often sent before Kubo has answered. */
	if (report.is_given ? report.is_kubo_up != entry->has_kubo : names_kubo && !entry->has_kubo)
		entry->next_ask = members_now_ms(members);
}

/* ---- missing members ---- */

bool members_is_missing(const struct entry *entry)
{
	return entry->alive && entry->trusted && !entry->connected;
}

/* Missing members are alive, so they are dialled again however often that failed. The neighbours
 * that forward their metrics, and one other member, are asked for their addresses. */
static void search_missing(struct members *members)
{
	struct entry *connected[MEMBERS_MAX];
	size_t n = 0, asked = 0;
	uint16_t chance = 0;

	list_each_entry (struct entry, entry, &members->entries, item) {
		struct entry *neighbour = members_entry(members, &entry->heard_by);

		if (entry->connected && entry->trusted && n < MEMBERS_MAX)
			connected[n++] = entry;
		if (!members_is_missing(entry))
			continue;
		host_keep_mutual(members->opt.host, &entry->peer);
		if (asked++ < MEMBERS_SEARCH_ASKS - 1 && neighbour && !members->closing)
			members_ask_entry(members, neighbour);
	}
	uv_random(NULL, NULL, &chance, sizeof(chance), 0, NULL);
	if (n > 0)
		members_ask_entry(members, connected[chance % n]);
}

/* Searches for members that are alive but not connected: one that joined after the last ID
 * requests is known to another member by now. */
void members_search(struct members *members, bool missing, uint64_t now)
{
	/* A new member first gets the time to connect to all others itself: it is heard of at once,
	 * and each answer to a search names all members. */
	int64_t first_ms = (int64_t)members->n * MEMBERS_SEARCH_PACE_MS;

	if (!missing) {
		members->search_ms = 0;
		return;
	}
	if (members->search_ms > 0 && now < members->search_at)
		return;
	if (members->search_ms > 0)
		search_missing(members);
	if (first_ms < MEMBERS_SEARCH_MS)
		first_ms = MEMBERS_SEARCH_MS;
	members->search_ms =
	    (uint64_t)backoff_next_ms((int64_t)members->search_ms, first_ms, MEMBERS_ASK_MS);
	members->search_at = now + members->search_ms;
}
