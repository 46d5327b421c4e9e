/*
 * Describes the status of a pin on this peer, in the format PinInfo of ipfs-cluster-service.
 * Source: "RPC types" in docs/formats.md; ipfs-cluster 1.1.6 pintracker/stateless.
 */
#include <errno.h>
#include <stdlib.h>

#include "cluster/pins/pin_status.h"
#include "cluster/rpc/rpc_internal.h"
#include "cluster/tracker/kubo_self.h"
#include "store/status.h"
#include "util/clock.h"

int rpc_status_init(struct rpc_status *x, struct cluster *c)
{
	struct tracker_kubo kubo = { 0 };

	*x = (struct rpc_status){ .c = c };
	pin_init(&x->pin);
	if (c->tracker)
		tracker_kubo(c->tracker, &kubo);
	kubo_self_peer(&kubo, &x->ipfs);
	return kubo_self_addresses(&kubo, true, RPC_IPFS_ADDRESSES_MAX, &x->ipfs_addresses,
				   &x->n_ipfs_addresses);
}

void rpc_status_deinit(struct rpc_status *x)
{
	pin_deinit(&x->pin);
	free(x->ipfs_addresses);
}

static struct rpc_time time_s(int64_t s)
{
	return (struct rpc_time){ .set = s != PIN_TIME_UNSET, .s = s };
}

static struct rpc_time time_ns(int64_t ns)
{
	int64_t s = ns / NS_PER_S, rest = ns % NS_PER_S;

	if (rest < 0) {
		s--;
		rest += NS_PER_S;
	}
	return (struct rpc_time){ .set = true, .s = s, .ns = (uint32_t)rest };
}

/* Sets the fields that are the same in every answer. */
static void rpc_status_begin(const struct rpc_status *x, struct rpc_pin_info *ret)
{
	const struct cluster_options *opt = &x->c->opt;

	*ret = (struct rpc_pin_info){
		.peer = opt->self,
		.ipfs_peer = x->ipfs,
		.ipfs_addresses = x->n_ipfs_addresses ? x->ipfs_addresses : NULL,
		.n_ipfs_addresses = x->n_ipfs_addresses,
	};
	if (opt->config->peername)
		ret->peername = rpc_text(opt->config->peername);
}

/* For these statuses, ipfs-cluster-service reports the pin's creation time, because it stores no
 * other time. */
static bool has_creation_time(enum status status)
{
	return status == STATUS_PINNED || status == STATUS_REMOTE || status == STATUS_SHARDED ||
	       status == STATUS_UNEXPECTEDLY_UNPINNED;
}

static void status_add_pin(const struct pin *p, struct rpc_pin_info *ret)
{
	static const struct peerid nobody;
	static const struct multiaddr nowhere;

	cid_copy(&ret->cid, &p->cid);
	ret->name = (struct pin_text){ p->name.p ? p->name.p : "", p->name.n };
	/* A non-NULL pointer is encoded as an empty list, not as nil. */
	ret->allocations = p->n_allocations ? p->allocations : &nobody;
	ret->n_allocations = p->n_allocations;
	ret->origins = p->n_origins ? p->origins : &nowhere;
	ret->n_origins = p->n_origins;
	ret->metadata = p->n_metadata ? p->metadata : NULL;
	ret->n_metadata = p->n_metadata;
	ret->created = time_s(p->timestamp);
}

int rpc_status_of_pin(struct rpc_status *x, const struct store_txn *t, const struct pin_row *row,
		      struct rpc_pin_info *ret)
{
	struct status_row st = { .status = STATUS_PIN_QUEUED, .error = "" };
	int r = cluster_pin_status(x->c, t, row->serial, &st);

	if (r == 0 || r == -ENOENT)
		r = pinset_decode(row, &x->pin, NULL);
	if (r < 0)
		return r;
	rpc_status_begin(x, ret);
	status_add_pin(&x->pin, ret);
	ret->status = st.status;
	ret->since =
	    has_creation_time(st.status) || st.since_ns == 0 ? ret->created : time_ns(st.since_ns);
	ret->error = (struct pin_text){ st.error, st.error_len };
	if (st.error_len == 0 && cluster_pin_waits(x->c, st.status, x->error))
		ret->error = rpc_text(x->error);
	ret->attempts = st.attempts;
	ret->priority = !(st.rank & RANK_LATE) &&
			(st.status == STATUS_PIN_QUEUED || st.status == STATUS_PINNING);
	return 0;
}

void rpc_status_of_unpin(struct rpc_status *x, const struct unpin_row *row,
			 struct rpc_pin_info *ret)
{
	const char *error;

	rpc_status_begin(x, ret);
	cid_copy(&ret->cid, &row->cid);
	ret->status = cluster_unpin_status(x->c, row, &error);
	ret->since = time_ns(row->since_ns);
	ret->error = rpc_text(error);
	ret->attempts = row->attempts;
}

int rpc_status_of(struct rpc_status *x, const struct store_txn *t, const struct cid *cid,
		  struct rpc_pin_info *ret)
{
	struct pin_row row;
	int r = pinset_find(t, cid, &row);

	if (r == 0)
		return rpc_status_of_pin(x, t, &row, ret);
	if (r == -ENOENT)
		r = unpin_find(t, cid, &x->unpin);
	if (r < 0 && r != -ENOENT)
		return r;
	if (r == 0) {
		rpc_status_of_unpin(x, &x->unpin, ret);
		return 0;
	}
	rpc_status_begin(x, ret);
	cid_copy(&ret->cid, cid);
	ret->status = STATUS_UNPINNED;
	ret->since = time_ns(clock_now_ns());
	return 0;
}

void rpc_status_recovered(struct rpc_pin_info *info)
{
	info->status = STATUS_PIN_QUEUED;
	info->since = time_ns(clock_now_ns());
	info->error = (struct pin_text){ 0 };
}

/* ---- iterating over this peer's pins by status ---- */

/* The order in which statuses are visited. The last item stands for all statuses of unpinning. */
static const enum status lists[] = {
	STATUS_PIN_ERROR,  STATUS_UNEXPECTEDLY_UNPINNED,
	STATUS_PIN_QUEUED, STATUS_PINNING,
	STATUS_PINNED,     STATUS_REMOTE,
	STATUS_SHARDED,    STATUS_UNPIN_ERROR,
};
#define LIST_UNPINS (ARRAY_LEN(lists) - 1)

int status_walk_init(struct status_walk *w, struct cluster *c, uint32_t filter)
{
	*w = (struct status_walk){ .filter = filter };
	return rpc_status_init(&w->status, c);
}

static bool status_walk_selects(const struct status_walk *w, enum status status)
{
	return w->filter == 0 || (w->filter & status_bit(status));
}

static bool status_walk_needs_list(const struct status_walk *w)
{
	if (w->list == LIST_UNPINS)
		return status_walk_selects(w, STATUS_UNPIN_ERROR) ||
		       status_walk_selects(w, STATUS_UNPINNING) ||
		       status_walk_selects(w, STATUS_UNPIN_QUEUED);
	return status_walk_selects(w, lists[w->list]);
}

/* Reads the next pending unpin. Returns 1, -errno, or 0 to skip a CID that has been pinned
 * again. */
static int status_walk_unpins(struct status_walk *w, const struct store_txn *t,
			      struct rpc_pin_info *ret)
{
	struct pin_row again;
	int r = unpin_next(t, w->place.serial, &w->status.unpin);

	if (r < 0)
		return r;
	w->place.serial = w->status.unpin.sequence;
	if (pinset_find(t, &w->status.unpin.cid, &again) == 0)
		return 0;
	rpc_status_of_unpin(&w->status, &w->status.unpin, ret);
	return 1;
}

/* The store lists a pin that is being pinned as queued. */
static int status_walk_next_serial(struct status_walk *w, const struct store_txn *t)
{
	enum status list = lists[w->list];

	if (list != STATUS_PINNING)
		return status_next(t, list, &w->place);
	if (status_walk_selects(w, STATUS_PIN_QUEUED))
		return -ENOENT;
	return cluster_next_pinning(w->status.c, t, w->place.serial, &w->place.serial);
}

static int status_walk_lists(struct status_walk *w, const struct store_txn *t,
			     struct rpc_pin_info *ret)
{
	struct pin_row row;
	int r = -ENOENT;

	if (status_walk_needs_list(w) && w->list == LIST_UNPINS)
		return status_walk_unpins(w, t, ret);
	if (status_walk_needs_list(w))
		r = status_walk_next_serial(w, t);
	if (r == 0) {
		r = pinset_row(t, w->place.serial, &row);
		if (r == 0)
			r = rpc_status_of_pin(&w->status, t, &row, ret);
		if (r == -ENOENT)
			return 0;
		return r == 0 ? 1 : r;
	}
	if (r != -ENOENT || w->list == LIST_UNPINS)
		return r;
	w->list++;
	w->place = (struct status_place){ 0 };
	return 0;
}

static int status_walk_all(struct status_walk *w, const struct store_txn *t,
			   struct rpc_pin_info *ret)
{
	struct pinset_iter it;
	struct pin_row row;
	int r = pinset_iter_serials(t, w->place.serial, &it);

	if (r < 0)
		return r;
	r = pinset_next(&it, &row);
	pinset_iter_end(&it);
	if (r < 0)
		return r;
	w->place.serial = row.serial;
	r = rpc_status_of_pin(&w->status, t, &row, ret);
	return r < 0 ? r : 1;
}

int status_walk_next(struct status_walk *w, const struct store_txn *t, struct rpc_pin_info *ret)
{
	int r = w->filter ? status_walk_lists(w, t, ret) : status_walk_all(w, t, ret);

	if (r == -EBADMSG) /* Skip an unreadable pin. */
		return 0;
	return r == 1 && !status_walk_selects(w, ret->status) ? 0 : r;
}
