/* Connects Kubo to the origins of a pin when it is tried. cluster/members/links.h connects it to
 * the nodes of members. */
#include "cluster/tracker/tracker_internal.h"

#include <stdlib.h>

struct connect {
	struct list link;
	struct tracker *t;
	struct peerid node;
	struct kubo_call *call;
};

static bool is_connecting(const struct tracker *t, const struct peerid *node)
{
	list_each_entry (const struct connect, x, &t->connects, link)
		if (peerid_equal(&x->node, node))
			return true;
	return false;
}

static void on_connected(void *arg, int status, const struct err *e)
{
	struct connect *x = arg;
	struct tracker *t = x->t;

	t->n_connects--;
	list_del(&x->link);
	free(x);
	tracker_unref(t);
}

static bool connect_node(struct tracker *t, const struct multiaddr *v, size_t n)
{
	struct peerid peer;
	struct connect *x;

	if (n == 0 || !t->known.up || t->closing || t->n_connects == TRACKER_CONNECTS_MAX ||
	    multiaddr_peerid(v, &peer) < 0 || is_connecting(t, &peer))
		return false;
	x = calloc(1, sizeof(*x));
	if (!x)
		return false;
	x->t = t;
	x->node = peer;
	n = n < KUBO_ADDRESSES_MAX ? n : KUBO_ADDRESSES_MAX;
	if (kubo_swarm_connect(t->opt.kubo, v, n, on_connected, x, &x->call) < 0) {
		free(x);
		return false;
	}
	list_add_tail(&t->connects, &x->link);
	t->n_connects++;
	tracker_ref(t);
	return true;
}

void tracker_connect_origins(struct tracker *t, uint64_t serial)
{
	struct store_txn *txn;
	struct pin_row row;
	size_t nodes = 0;

	if (store_read(t->opt.store, &txn) < 0)
		return;
	if (pinset_row(txn, serial, &row) == 0 && pinset_decode(&row, &t->pin, NULL) == 0)
		for (size_t i = 0; i < t->pin.n_origins && nodes < TRACKER_ORIGINS_MAX; i++)
			nodes += connect_node(t, &t->pin.origins[i], t->pin.n_origins - i);
	store_read_end(txn);
}

void tracker_nodes_stop(struct tracker *t)
{
	list_each_entry_safe (struct connect, x, &t->connects, link)
		kubo_cancel(x->call);
}
