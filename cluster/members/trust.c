#include "cluster/members/trust.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/context/peer_list.h"
#include "cluster/members/marks.h"
#include "cluster/members/others.h"
#include "cluster/members/survey.h"
#include "types/rpc_types.h"
#include "util/clock.h"

#define ANSWER_MS 4000
/* How long a removed peer is reported that is down: it may be a lost machine. */
#define REMOVED_S (60 * 60)
#define REMOVED_MAX 16

int trust_new(struct cluster *c)
{
	c->trust = calloc(1, sizeof(*c->trust));
	if (c->trust)
		buf_init(&c->trust->removed, REMOVED_MAX * sizeof(struct peer_entry));
	return c->trust ? 0 : -ENOMEM;
}

void trust_free(struct cluster *c)
{
	if (!c->trust)
		return;
	buf_deinit(&c->trust->asked);
	buf_deinit(&c->trust->removed);
	free(c->trust);
}

/* ---- members that ignore this peer ---- */

void trust_forget(struct cluster *c, const struct peerid *peer)
{
	struct buf *b = &c->trust->asked;
	struct peer_entry *a;

	pthread_mutex_lock(&c->lock);
	a = peer_list_find(b, peer);
	if (a)
		peer_list_remove(b, a);
	pthread_mutex_unlock(&c->lock);
}

static void trust_on_answer(void *arg, struct survey_peer *peer, size_t n)
{
	struct cluster *c = arg;
	struct peer_entry *a;

	if (peer->end == SURVEY_FAILED) { /* asked again with its next ID */
		trust_forget(c, &peer->peer);
		return;
	}
	pthread_mutex_lock(&c->lock);
	a = peer_list_find(&c->trust->asked, &peer->peer);
	if (a)
		a->number = peer->end == SURVEY_FORBIDDEN;
	pthread_mutex_unlock(&c->lock);
}

/* A follower changes nothing, and in raft mode all members trust each other. */
void trust_ask(struct cluster *c, const struct peerid *peer)
{
	struct survey_call call = { .service = "IPFSConnector",
				    .method = "RepoStat",
				    .ms = ANSWER_MS,
				    .done = trust_on_answer,
				    .arg = c };
	const struct peer_entry a = { .peer = *peer };
	int r;

	if (cluster_has_peerset(c) || c->opt.config->follower_mode || c->closing ||
	    !consensus_trusts(c->consensus, peer) || peer_list_find(&c->trust->asked, peer))
		return;
	pthread_mutex_lock(&c->lock);
	r = buf_append(&c->trust->asked, &a, sizeof(a));
	pthread_mutex_unlock(&c->lock);
	if (r == 0)
		r = buf_append(&call.peers, peer, sizeof(*peer));
	if (r == 0)
		r = rpc_empty_encode(&call.argument);
	if (survey_start(c->surveys, &call, r) < 0)
		trust_forget(c, peer);
}

static int write_ignoring(const struct cluster *c, struct buf *out)
{
	const struct peer_entry *first = NULL;
	size_t n = 0, n_asked;
	const struct peer_entry *v = peer_list(&c->trust->asked, &n_asked);

	for (size_t i = 0; i < n_asked; i++) {
		if (!v[i].number) /* see trust_on_answer */
			continue;
		first = first ? first : &v[i];
		n++;
	}
	if (n == 0)
		return 0;
	return buf_printf(out,
			  "peers that ignore the pins of this peer, because they do not trust it: "
			  "%zu, for instance %s; add %s to consensus.crdt.trusted_peers in "
			  "service.json there, and restart them\n",
			  n, peerid_text(&first->peer).s, peerid_text(&c->opt.self).s);
}

/* ---- removed peers ---- */

void trust_note_removed(struct cluster *c, const struct peerid *peer)
{
	const struct peer_entry e = { .peer = *peer, .time_s = clock_now_s() };

	pthread_mutex_lock(&c->lock);
	peer_list_put(&c->trust->removed, &e);
	pthread_mutex_unlock(&c->lock);
}

static void check_alive(void *arg, const struct member *m)
{
	*(bool *)arg = m->alive;
}

static int write_removed(const struct cluster *c, const struct peer_entry *x, struct buf *out)
{
	bool alive = false;

	cluster_find_member(c, &x->peer, check_alive, &alive);
	if ((!alive && clock_now_s() - x->time_s >= REMOVED_S) ||
	    !consensus_trusts(c->consensus, &x->peer) || peerid_equal(&x->peer, &c->opt.self) ||
	    !marks_has(c->monitor, MARK_RETIRED, &x->peer)) /* it was added again */
		return 0;
	return buf_printf(out,
			  "peer %s was removed, but can still change all pins: if others control "
			  "that machine, set a new cluster.secret, or consensus.crdt.trusted_peers "
			  "without it, on all peers (\"Shut out a machine\" in "
			  "docs/operating.md)\n",
			  peerid_text(&x->peer).s);
}

int trust_problems(struct cluster *c, struct buf *out)
{
	struct buf removed = BUF_INIT(0);
	const struct peer_entry *v;
	size_t n;
	int r;

	pthread_mutex_lock(&c->lock);
	r = write_ignoring(c, out);
	buf_append(&removed, c->trust->removed.data, c->trust->removed.len);
	pthread_mutex_unlock(&c->lock);
	v = peer_list(&removed, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = write_removed(c, &v[i], out);
	buf_deinit(&removed);
	return r;
}
