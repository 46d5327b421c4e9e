/*
 * Describes the status of a pin on this peer, in the format PinInfo of ipfs-cluster-service.
 * Source: "RPC types" in docs/dev/formats.md; ipfs-cluster 1.1.6 pintracker/stateless.
 */
#include <errno.h>
#include <stdlib.h>

#include "cluster/pins/pin_status.h"
#include "cluster/rpc/rpc_internal.h"
#include "store/status.h"
#include "tracker/kubo.h"
#include "util/clock.h"

int rpc_status_init(struct rpc_status *lookup, struct cluster *cluster)
{
	struct tracker_kubo kubo = { 0 };

	*lookup = (struct rpc_status){ .cluster = cluster };
	pin_init(&lookup->pin);
	if (cluster->tracker)
		tracker_kubo(cluster->tracker, &kubo);
	tracker_kubo_peer(&kubo, &lookup->ipfs);
	return tracker_kubo_addresses(&kubo, true, RPC_IPFS_ADDRESSES_MAX, &lookup->ipfs_addresses,
				      &lookup->n_ipfs_addresses);
}

void rpc_status_deinit(struct rpc_status *lookup)
{
	pin_deinit(&lookup->pin);
	free(lookup->ipfs_addresses);
}

static struct rpc_time time_s(int64_t seconds)
{
	return (struct rpc_time){ .set = seconds != PIN_TIME_UNSET, .s = seconds };
}

static struct rpc_time time_ns(int64_t ns)
{
	int64_t seconds = ns / NS_PER_S, rest = ns % NS_PER_S;

	if (rest < 0) {
		seconds--;
		rest += NS_PER_S;
	}
	return (struct rpc_time){ .set = true, .s = seconds, .ns = (uint32_t)rest };
}

/* Sets the fields that are the same in every answer. */
static void rpc_status_begin(const struct rpc_status *lookup, struct rpc_pin_info *ret)
{
	const struct cluster_options *opt = &lookup->cluster->opt;

	*ret = (struct rpc_pin_info){
		.peer = opt->self,
		.ipfs_peer = lookup->ipfs,
		.ipfs_addresses = lookup->n_ipfs_addresses ? lookup->ipfs_addresses : NULL,
		.n_ipfs_addresses = lookup->n_ipfs_addresses,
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

static void status_add_pin(const struct pin *pin, struct rpc_pin_info *ret)
{
	static const struct peerid nobody;
	static const struct multiaddr nowhere;

	cid_copy(&ret->cid, &pin->cid);
	ret->name = (struct pin_text){ pin->name.p ? pin->name.p : "", pin->name.n };
	/* A non-NULL pointer is encoded as an empty list, not as nil. */
	ret->allocations = pin->n_allocations ? pin->allocations : &nobody;
	ret->n_allocations = pin->n_allocations;
	ret->origins = pin->n_origins ? pin->origins : &nowhere;
	ret->n_origins = pin->n_origins;
	ret->metadata = pin->n_metadata ? pin->metadata : NULL;
	ret->n_metadata = pin->n_metadata;
	ret->created = time_s(pin->timestamp);
}

int rpc_status_of_pin(struct rpc_status *lookup, const struct store_txn *txn,
		      const struct pin_row *row, struct rpc_pin_info *ret)
{
	struct status_row st = { .status = STATUS_PIN_QUEUED, .error = "" };
	int r = cluster_pin_status(lookup->cluster, txn, row->serial, &st);

	if (r == 0 || r == -ENOENT)
		r = pinset_decode(row, &lookup->pin, NULL);
	if (r < 0)
		return r;
	rpc_status_begin(lookup, ret);
	status_add_pin(&lookup->pin, ret);
	ret->status = st.status;
	ret->since =
	    has_creation_time(st.status) || st.since_ns == 0 ? ret->created : time_ns(st.since_ns);
	ret->error = (struct pin_text){ st.error, st.error_len };
	if (st.error_len == 0 && cluster_pin_waits(lookup->cluster, st.status, lookup->error))
		ret->error = rpc_text(lookup->error);
	ret->attempts = st.attempts;
	ret->priority = !(st.rank & RANK_LATE) &&
			(st.status == STATUS_PIN_QUEUED || st.status == STATUS_PINNING);
	return 0;
}

void rpc_status_of_unpin(struct rpc_status *lookup, const struct unpin_row *row,
			 struct rpc_pin_info *ret)
{
	const char *error;

	rpc_status_begin(lookup, ret);
	cid_copy(&ret->cid, &row->cid);
	ret->status = cluster_unpin_status(lookup->cluster, row, &error);
	ret->since = time_ns(row->since_ns);
	ret->error = rpc_text(error);
	ret->attempts = row->attempts;
}

int rpc_status_of(struct rpc_status *lookup, const struct store_txn *txn, const struct cid *cid,
		  struct rpc_pin_info *ret)
{
	struct pin_row row;
	int r = pinset_find(txn, cid, &row);

	if (r == 0)
		return rpc_status_of_pin(lookup, txn, &row, ret);
	if (r == -ENOENT)
		r = unpin_find(txn, cid, &lookup->unpin);
	if (r < 0 && r != -ENOENT)
		return r;
	if (r == 0) {
		rpc_status_of_unpin(lookup, &lookup->unpin, ret);
		return 0;
	}
	rpc_status_begin(lookup, ret);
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

int status_walk_init(struct status_walk *walk, struct cluster *cluster, uint32_t filter)
{
	*walk = (struct status_walk){ .filter = filter };
	return rpc_status_init(&walk->status, cluster);
}

static bool status_walk_selects(const struct status_walk *walk, enum status status)
{
	return walk->filter == 0 || (walk->filter & status_bit(status));
}

static bool status_walk_needs_list(const struct status_walk *walk)
{
	if (walk->list == LIST_UNPINS)
		return status_walk_selects(walk, STATUS_UNPIN_ERROR) ||
		       status_walk_selects(walk, STATUS_UNPINNING) ||
		       status_walk_selects(walk, STATUS_UNPIN_QUEUED);
	return status_walk_selects(walk, lists[walk->list]);
}

/* Reads the next pending unpin. Returns 1, -errno, or 0 to skip a CID that has been pinned
 * again. */
static int status_walk_unpins(struct status_walk *walk, const struct store_txn *txn,
			      struct rpc_pin_info *ret)
{
	struct pin_row again;
	int r = unpin_next(txn, walk->place.serial, &walk->status.unpin);

	if (r < 0)
		return r;
	walk->place.serial = walk->status.unpin.sequence;
	if (pinset_find(txn, &walk->status.unpin.cid, &again) == 0)
		return 0;
	rpc_status_of_unpin(&walk->status, &walk->status.unpin, ret);
	return 1;
}

/* The store lists a pin that is being pinned as queued. */
static int status_walk_next_serial(struct status_walk *walk, const struct store_txn *txn)
{
	enum status list = lists[walk->list];

	if (list != STATUS_PINNING)
		return status_next(txn, list, &walk->place);
	if (status_walk_selects(walk, STATUS_PIN_QUEUED))
		return -ENOENT;
	return cluster_next_pinning(walk->status.cluster, txn, walk->place.serial,
				    &walk->place.serial);
}

static int status_walk_lists(struct status_walk *walk, const struct store_txn *txn,
			     struct rpc_pin_info *ret)
{
	struct pin_row row;
	int r = -ENOENT;

	if (status_walk_needs_list(walk) && walk->list == LIST_UNPINS)
		return status_walk_unpins(walk, txn, ret);
	if (status_walk_needs_list(walk))
		r = status_walk_next_serial(walk, txn);
	if (r == 0) {
		r = pinset_row(txn, walk->place.serial, &row);
		if (r == 0)
			r = rpc_status_of_pin(&walk->status, txn, &row, ret);
		if (r == -ENOENT)
			return 0;
		return r == 0 ? 1 : r;
	}
	if (r != -ENOENT || walk->list == LIST_UNPINS)
		return r;
	walk->list++;
	walk->place = (struct status_place){ 0 };
	return 0;
}

static int status_walk_all(struct status_walk *walk, const struct store_txn *txn,
			   struct rpc_pin_info *ret)
{
	struct pin_row row;
	int r = pinset_first_after(txn, walk->place.serial, &row);

	if (r < 0)
		return r;
	walk->place.serial = row.serial;
	r = rpc_status_of_pin(&walk->status, txn, &row, ret);
	return r < 0 ? r : 1;
}

int status_walk_next(struct status_walk *walk, const struct store_txn *txn,
		     struct rpc_pin_info *ret)
{
	int r = walk->filter ? status_walk_lists(walk, txn, ret) : status_walk_all(walk, txn, ret);

	if (r == -EBADMSG) /* Skip an unreadable pin. */
		return 0;
	return r == 1 && !status_walk_selects(walk, ret->status) ? 0 : r;
}
