#include "cluster/members/roster.h"

#include <errno.h>

#include "cluster/context/options.h"
#include "cluster/members/others.h"
#include "cluster/members/seen.h"
#include "util/clock.h"

struct roster {
	struct buf *peers;
	int error;
};

static void add_peer(struct roster *roster, const struct peerid *peer)
{
	if (peerid_is_among((const void *)roster->peers->data, roster->peers->len / sizeof(*peer),
			    peer))
		return;
	if (buf_append(roster->peers, peer, sizeof(*peer)) < 0)
		roster->error = -ENOMEM;
}

static bool add_member(void *arg, const struct member *member)
{
	if (member->alive || member->present)
		add_peer(arg, &member->peer);
	return true;
}

static void add_unreached(struct roster *roster, const struct cluster *cluster)
{
	struct buf unreached = BUF_INIT(0);
	const struct cluster_unreached *entries;

	if (cluster_list_unreached(cluster, &unreached) < 0)
		roster->error = -ENOMEM;
	entries = (const void *)unreached.data;
	for (size_t i = 0; i < unreached.len / sizeof(*entries); i++)
		add_peer(roster, &entries[i].peer);
	buf_deinit(&unreached);
}

int roster_list(struct cluster *cluster, struct buf *out)
{
	struct roster roster = { .peers = out };
	struct buf seen = BUF_INIT(0);
	struct cluster_network net;

	add_peer(&roster, &cluster_options(cluster)->self);
	cluster_each_member(cluster, add_member, &roster);
	seen_members(cluster, &seen, &seen);
	for (size_t at = 0; at < seen.len; at += sizeof(struct peerid))
		add_peer(&roster, (const void *)(seen.data + at));
	buf_deinit(&seen);
	if (cluster_network(cluster, &net) && net.trusted_connected == 0)
		add_unreached(&roster, cluster);
	return roster.error;
}

static void note_free_bytes(void *arg, const struct metric *metric)
{
	if (metric->valid && metric->expire_ns >= clock_now_ns() && metric->weight >= 0)
		*(int64_t *)arg = metric->weight;
}

int64_t roster_free_bytes(const struct cluster *cluster, const struct peerid *peer)
{
	int64_t bytes = -1;

	cluster_find_metric(cluster, "freespace", peer, note_free_bytes, &bytes);
	return bytes;
}
