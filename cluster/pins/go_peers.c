#include "cluster/pins/go_peers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/members/marks.h"
#include "cluster/members/others.h"
#include "cluster/pins/pinning.h"
#include "util/clock.h"

#define GO_PEERS_FILE "go_peers"
#define PINFS (-1)     /* earlier versions also listed Go peers, with other numbers */
#define PINFS_MAX 1024 /* a later peer replaces the first one, which then counts as a Go peer */

bool go_peers_has(struct cluster *cluster, const struct peerid *peer)
{
	const struct peer_entry *entry;
	bool is_pinfs;

	pthread_mutex_lock(&cluster->lock);
	entry = peer_list_find(&cluster->go_peers->list, peer);
	is_pinfs = entry && entry->number == PINFS;
	pthread_mutex_unlock(&cluster->lock);
	return !is_pinfs && !cluster_has_peerset(cluster) &&
	       !peerid_equal(peer, &cluster->opt.self);
}

int go_peers_new(struct cluster *cluster)
{
	cluster->go_peers = calloc(1, sizeof(*cluster->go_peers));
	if (!cluster->go_peers)
		return -ENOMEM;
	buf_init(&cluster->go_peers->list, PINFS_MAX * sizeof(struct peer_entry));
	return peer_list_load(cluster, GO_PEERS_FILE, &cluster->go_peers->list);
}

void go_peers_free(struct cluster *cluster)
{
	if (cluster->go_peers)
		buf_deinit(&cluster->go_peers->list);
	free(cluster->go_peers);
}

void go_peers_note(struct cluster *cluster, const struct peerid *peer, const char *agent)
{
	bool is_pinfs = strncmp(agent, OWN_AGENT, strlen(OWN_AGENT)) == 0;
	const struct peer_entry new = { .peer = *peer, .number = PINFS };
	struct buf *list = &cluster->go_peers->list;
	struct peer_entry *entry = peer_list_find(list, peer);

	if (!agent[0] || is_pinfs == (entry && entry->number == PINFS))
		return;
	pthread_mutex_lock(&cluster->lock);
	if (is_pinfs)
		peer_list_put(list, &new);
	else
		peer_list_remove(list, entry);
	pthread_mutex_unlock(&cluster->lock);
	peer_list_save(cluster, GO_PEERS_FILE, list);
}

/* ---- pins that leave Go peers ---- */

static bool add_member(void *arg, const struct metric *ping)
{
	return ping->stranger || buf_append(arg, &ping->peer, sizeof(ping->peer)) == 0;
}

/* It was removed, and switched off. */
static bool is_gone(const struct cluster *cluster, const struct peerid *peer)
{
	return marks_has(cluster->monitor, MARK_DECOMMISSIONED, peer) &&
	       !monitor_is_alive(cluster->monitor, peer, clock_now_ns());
}

int go_peers_keep(struct cluster *cluster, const struct pin *stored, struct pin *next)
{
	bool everywhere = cid_defined(&stored->cid) && stored->replication_min < 0;
	size_t n = next->n_allocations, n_before = stored->n_allocations;
	const struct peerid *before = stored->allocations;
	struct buf members = BUF_INIT(0);
	struct peerid *list;

	if (!pinning_has_copies(next))
		return 0;
	if (everywhere && cluster->monitor) {
		monitor_each(cluster->monitor, MONITOR_PING, 0, add_member, &members);
		before = (const void *)members.data;
		n_before = members.len / sizeof(*before);
	}
	list = pin_alloc(next, sizeof(*list) * (n + n_before + 1));
	if (list && n > 0)
		memcpy(list, next->allocations, sizeof(*list) * n);
	for (size_t i = 0; list && i < n_before; i++)
		if (!peerid_is_among(list, n, &before[i]) && go_peers_has(cluster, &before[i]) &&
		    !(everywhere && is_gone(cluster, &before[i])))
			list[n++] = before[i];
	buf_deinit(&members);
	if (!list)
		return -ENOMEM;
	next->allocations = list;
	next->n_allocations = n;
	return 0;
}
