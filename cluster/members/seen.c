#include "cluster/members/seen.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/members/marks.h"
#include "cluster/members/monitor.h"
#include "cluster/members/no_copies.h"
#include "util/clock.h"

#define SEEN_PEERS_MAX 1024 /* a further one replaces the one that was heard least recently */
#define SEEN_S (SEEN_DAYS * 24 * 3600LL)
#define NOTE_S 3600 /* the time of a member is noted again after so long */

struct seen {
	struct buf list;  /* struct peer_entry; the loop's thread changes it under cluster.lock */
	uint64_t version; /* monitor_version at the last tick */
	atomic_bool had_member; /* the list is not empty */
};

int seen_new(struct cluster *c)
{
	c->seen = calloc(1, sizeof(*c->seen));
	if (!c->seen)
		return -ENOMEM;
	buf_init(&c->seen->list, SEEN_PEERS_MAX * sizeof(struct peer_entry));
	peer_list_load(c, SEEN_FILE, &c->seen->list);
	atomic_init(&c->seen->had_member, c->seen->list.len > 0);
	return 0;
}

size_t seen_read(const char *data_folder, struct buf *out)
{
	struct buf list = BUF_INIT(SEEN_PEERS_MAX * sizeof(struct peer_entry));
	const struct peer_entry *entries;
	size_t n;

	peer_list_read(data_folder, SEEN_FILE, &list);
	entries = peer_list(&list, &n);
	for (size_t i = 0; i < n; i++)
		buf_append(out, &entries[i].peer, sizeof(entries[i].peer));
	buf_deinit(&list);
	return n;
}

void seen_free(struct cluster *c)
{
	if (c->seen)
		buf_deinit(&c->seen->list);
	free(c->seen);
}

struct noting {
	struct cluster *c;
	struct buf news; /* struct peer_entry */
};

static bool note_ping(void *arg, const struct metric *ping)
{
	struct noting *x = arg;
	const struct peer_entry heard = { .peer = ping->peer,
					  .time_s = ping->received_ns / NS_PER_S };
	const struct peer_entry *known = peer_list_find(&x->c->seen->list, &ping->peer);

	if (ping->stranger || ping->noted || peerid_equal(&ping->peer, &x->c->opt.self) ||
	    (known && llabs(heard.time_s - known->time_s) < NOTE_S))
		return true;
	return buf_append(&x->news, &heard, sizeof(heard)) == 0;
}

struct search {
	const struct cluster *c;
	struct peerid found;
};

static bool check_ping(void *arg, const struct metric *ping)
{
	struct search *x = arg;

	if (peerid_equal(&ping->peer, &x->c->opt.self) ||
	    !consensus_trusts(x->c->consensus, &ping->peer))
		return true;
	x->found = ping->peer;
	return false;
}

/* Finds another member, also one that has sent no ping yet: a peer of the peerset or, in crdt mode,
 * a trusted peer that has connected. */
static bool find_member(const struct cluster *c, struct peerid *ret)
{
	struct search x = { .c = c };
	struct peerid peerset[CONSENSUS_PEERS_MAX];
	const size_t n = cluster_peerset(c, peerset, CONSENSUS_PEERS_MAX);

	for (size_t i = 0; i < n; i++)
		if (!peerid_equal(&peerset[i], &c->opt.self))
			x.found = peerset[i];
	if (!cluster_has_peerset(c) && c->monitor)
		monitor_each(c->monitor, MONITOR_PING, 0, check_ping, &x);
	if (x.found.len > 0)
		*ret = x.found;
	return x.found.len > 0;
}

bool seen_had_member(const struct cluster *c)
{
	struct peerid member;

	return atomic_load(&c->seen->had_member) || find_member(c, &member);
}

void seen_tick(struct cluster *c)
{
	struct noting x = { .c = c, .news = BUF_INIT(0) };
	struct peer_entry first = { .time_s = 0 }; /* it was not heard yet */
	const struct peer_entry *news;
	size_t n;

	if (c->seen->list.len == 0 && !c->opt.read_only && find_member(c, &first.peer))
		buf_append(&x.news, &first, sizeof(first));
	if (c->monitor && monitor_version(c->monitor) != c->seen->version) {
		c->seen->version = monitor_version(c->monitor);
		monitor_each(c->monitor, MONITOR_PING, 0, note_ping, &x);
	}
	news = peer_list(&x.news, &n);
	pthread_mutex_lock(&c->lock);
	for (size_t i = 0; i < n; i++)
		peer_list_put(&c->seen->list, &news[i]);
	pthread_mutex_unlock(&c->lock);
	if (n > 0) {
		atomic_store(&c->seen->had_member, true);
		peer_list_save(c, SEEN_FILE, &c->seen->list);
	}
	buf_deinit(&x.news);
}

bool seen_is_up(const struct cluster *c, const struct peerid *peer)
{
	return peerid_equal(peer, &c->opt.self) ||
	       (c->monitor && monitor_is_alive(c->monitor, peer, clock_now_ns()));
}

bool seen_is_removed(const struct cluster *c, const struct peerid *peer)
{
	return marks_has(c->monitor, MARK_RETIRED, peer);
}

bool seen_takes_part(const struct cluster *c, const struct peerid *peer)
{
	return cluster_is_participant(c, peer);
}

static void note_received(void *arg, const struct metric *ping)
{
	*(int64_t *)arg = ping->received_ns / NS_PER_S;
}

int64_t seen_last_s(struct cluster *c, const struct peerid *peer)
{
	const struct peer_entry *known;
	int64_t time_s = 0;

	if (c->monitor && monitor_find(c->monitor, MONITOR_PING, peer, note_received, &time_s))
		return time_s;
	pthread_mutex_lock(&c->lock);
	known = peer_list_find(&c->seen->list, peer);
	time_s = known ? known->time_s : 0;
	pthread_mutex_unlock(&c->lock);
	return time_s;
}

static size_t list_members(struct cluster *c, bool only_holders, struct buf *up, struct buf *down)
{
	const int64_t now_s = clock_now_s();
	struct buf copy = BUF_INIT(0);
	const struct peer_entry *all;
	size_t n, members = 0;

	pthread_mutex_lock(&c->lock);
	buf_append(&copy, c->seen->list.data, c->seen->list.len);
	pthread_mutex_unlock(&c->lock);
	all = peer_list(&copy, &n);
	for (size_t i = 0; i < n; i++) {
		const struct peerid *peer = &all[i].peer;
		struct buf *to;

		if (now_s - all[i].time_s > SEEN_S || !cluster_is_participant(c, peer) ||
		    seen_is_removed(c, peer) || (only_holders && cluster_holds_no_copies(c, peer)))
			continue;
		members++;
		to = seen_is_up(c, peer) ? up : down;
		if (to)
			buf_append(to, peer, sizeof(*peer));
	}
	buf_deinit(&copy);
	return members;
}

size_t seen_members(struct cluster *c, struct buf *up, struct buf *down)
{
	return list_members(c, false, up, down);
}

size_t seen_holders(struct cluster *c, struct buf *up, struct buf *down)
{
	return list_members(c, true, up, down);
}
