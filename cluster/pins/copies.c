#include "cluster/pins/copies.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "cluster/members/fanout.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/go_peers.h"
#include "tracker/kubo.h"
#include "types/bloom.h"
#include "types/rpc_types.h"

#define ANSWER_MS 10000

struct copies {
	size_t n;
	struct {
		struct peerid peer;
		struct bloom *present;
	} v[COPIES_PEERS_MAX];
	bool is_unanswered;

	void (*done)(void *arg, struct copies *ret);
	void *arg;
};

static void copies_add(struct copies *copies, const struct peerid *peer, const uint8_t *data,
		       size_t n)
{
	struct bloom *present = copies->n < COPIES_PEERS_MAX ? bloom_unpack(data, n) : NULL;

	if (!present)
		return;
	copies->v[copies->n].peer = *peer;
	copies->v[copies->n++].present = present;
}

static void on_filter(void *arg, struct fanout_peer *peer, const uint8_t *data, size_t n)
{
	struct rpc_node filter;

	if (rpc_node_decode(data, n, &filter, NULL) == 0)
		copies_add(arg, &peer->peer, filter.data, filter.len);
}

static void copies_on_done(void *arg, struct fanout_peer *peers, size_t n)
{
	struct copies *copies = arg;

	copies->is_unanswered = n > 0;
	for (size_t i = 0; i < n; i++)
		copies->is_unanswered &= peers[i].end == FANOUT_FAILED && !peers[i].lacks_method;
	copies->done(copies->arg, copies);
}

void copies_ask(struct cluster *cluster, void (*done)(void *arg, struct copies *ret), void *arg)
{
	struct fanout_call call = { "PinTracker", "Present", .ms = ANSWER_MS, .value = on_filter,
				    .done = copies_on_done };
	struct copies *copies = calloc(1, sizeof(*copies));
	struct candidates_view *view = NULL;
	struct buf own = BUF_INIT(0);
	int r = copies ? rpc_empty_encode(&call.argument) : -ENOMEM;

	if (r == 0 && cluster->tracker && tracker_pack_present(cluster->tracker, &own) == 0)
		copies_add(copies, &cluster->opt.self, own.data, own.len);
	buf_deinit(&own);
	if (r == 0)
		r = cluster_candidates(cluster, &view);
	for (size_t i = 0; r == 0 && i < view->n_members; i++)
		if (!peerid_equal(&view->members[i], &cluster->opt.self) &&
		    !go_peers_has(cluster, &view->members[i]))
			r = buf_append(&call.peers, &view->members[i], sizeof(view->members[i]));
	candidates_view_free(view);
	if (copies) {
		copies->done = done;
		copies->arg = arg;
		call.arg = copies;
		r = fanout_start(cluster->fanouts, &call, r);
	}
	if (r < 0)
		done(arg, copies);
}

bool copies_are_unanswered(const struct copies *copies)
{
	return copies && copies->is_unanswered;
}

void copies_free(struct copies *copies)
{
	for (size_t i = 0; copies && i < copies->n; i++)
		bloom_free(copies->v[i].present);
	free(copies);
}

size_t copies_of(const struct copies *copies, const struct cid *cid, struct peerid *ret)
{
	size_t n = 0;

	for (size_t i = 0; copies && i < copies->n; i++)
		if (tracker_is_present(copies->v[i].present, cid))
			ret[n++] = copies->v[i].peer;
	return n;
}
