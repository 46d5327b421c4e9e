#include "cluster/members/trust.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/members/fanout.h"
#include "cluster/members/marks.h"
#include "cluster/members/others.h"
#include "types/rpc_types.h"
#include "util/clock.h"

#define ANSWER_MS 4000
/* How long a removed peer is reported that is down: it may be a lost machine. */
#define REMOVED_S (60 * 60)
#define REMOVED_MAX 16

int trust_new(struct cluster *cluster)
{
	cluster->trust = calloc(1, sizeof(*cluster->trust));
	if (cluster->trust)
		buf_init(&cluster->trust->removed, REMOVED_MAX * sizeof(struct peer_entry));
	return cluster->trust ? 0 : -ENOMEM;
}

void trust_free(struct cluster *cluster)
{
	if (!cluster->trust)
		return;
	buf_deinit(&cluster->trust->asked);
	buf_deinit(&cluster->trust->removed);
	free(cluster->trust);
}

/* ---- members that ignore this peer ---- */

void trust_forget(struct cluster *cluster, const struct peerid *peer)
{
	struct buf *asked = &cluster->trust->asked;
	struct peer_entry *entry;

	pthread_mutex_lock(&cluster->lock);
	entry = peer_list_find(asked, peer);
	if (entry)
		peer_list_remove(asked, entry);
	pthread_mutex_unlock(&cluster->lock);
}

static void trust_on_answer(void *arg, struct fanout_peer *peer, size_t n)
{
	struct cluster *cluster = arg;
	struct peer_entry *entry;

	if (peer->end == FANOUT_FAILED) { /* asked again with its next ID */
		trust_forget(cluster, &peer->peer);
		return;
	}
	pthread_mutex_lock(&cluster->lock);
	entry = peer_list_find(&cluster->trust->asked, &peer->peer);
	if (entry)
		entry->number = peer->end == FANOUT_FORBIDDEN;
	pthread_mutex_unlock(&cluster->lock);
}

/* A follower changes nothing, and in raft mode all members trust each other. */
void trust_ask(struct cluster *cluster, const struct peerid *peer)
{
	struct fanout_call call = { .service = "IPFSConnector",
				    .method = "RepoStat",
				    .ms = ANSWER_MS,
				    .done = trust_on_answer,
				    .arg = cluster };
	const struct peer_entry entry = { .peer = *peer };
	int r;

	if (cluster_has_peerset(cluster) || cluster->opt.config->follower_mode ||
	    cluster->closing || !consensus_trusts(cluster->consensus, peer) ||
	    peer_list_find(&cluster->trust->asked, peer))
		return;
	pthread_mutex_lock(&cluster->lock);
	r = buf_append(&cluster->trust->asked, &entry, sizeof(entry));
	pthread_mutex_unlock(&cluster->lock);
	if (r == 0)
		r = buf_append(&call.peers, peer, sizeof(*peer));
	if (r == 0)
		r = rpc_empty_encode(&call.argument);
	if (fanout_start(cluster->fanouts, &call, r) < 0)
		trust_forget(cluster, peer);
}

static void report_ignoring(const struct cluster *cluster, struct problems *problems)
{
	const struct peer_entry *first = NULL;
	size_t n = 0, n_asked;
	const struct peer_entry *entries = peer_list(&cluster->trust->asked, &n_asked);

	for (size_t i = 0; i < n_asked; i++) {
		if (!entries[i].number) /* see trust_on_answer */
			continue;
		first = first ? first : &entries[i];
		n++;
	}
	if (first)
		problems_add(problems, PROBLEM_NOT_TRUSTED, fact_number("peer_count", n),
			     fact_peer("peer", &first->peer),
			     fact_peer("self", &cluster->opt.self));
}

/* ---- removed peers ---- */

void trust_note_removed(struct cluster *cluster, const struct peerid *peer)
{
	const struct peer_entry entry = { .peer = *peer, .time_s = clock_now_s() };

	pthread_mutex_lock(&cluster->lock);
	peer_list_put(&cluster->trust->removed, &entry);
	pthread_mutex_unlock(&cluster->lock);
}

static void check_alive(void *arg, const struct member *member)
{
	*(bool *)arg = member->alive;
}

static void report_removed(const struct cluster *cluster, const struct peer_entry *entry,
			   struct problems *problems)
{
	struct cluster_network net;
	bool alive = false;

	cluster_find_member(cluster, &entry->peer, check_alive, &alive);
	if ((!alive && clock_now_s() - entry->time_s >= REMOVED_S) ||
	    !consensus_trusts(cluster->consensus, &entry->peer) ||
	    peerid_equal(&entry->peer, &cluster->opt.self) ||
	    !marks_has(cluster->monitor, MARK_DECOMMISSIONED,
		       &entry->peer)) /* it was added again */
		return;
	problems_add(problems, PROBLEM_REMOVED_PEER_TRUSTED, fact_peer("peer", &entry->peer),
		     fact_flag("alone", cluster_network(cluster, &net) && net.trusted_known == 0));
}

void trust_problems(struct cluster *cluster, struct problems *problems)
{
	struct buf removed = BUF_INIT(0);
	const struct peer_entry *entries;
	size_t n;

	pthread_mutex_lock(&cluster->lock);
	report_ignoring(cluster, problems);
	problems_fail(problems, buf_append(&removed, cluster->trust->removed.data,
					   cluster->trust->removed.len));
	pthread_mutex_unlock(&cluster->lock);
	entries = peer_list(&removed, &n);
	for (size_t i = 0; i < n; i++)
		report_removed(cluster, &entries[i], problems);
	buf_deinit(&removed);
}
