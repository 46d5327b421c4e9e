/*
 * CLUSTER_MISSING: the text of status/missing. It runs on the loop's thread.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/no_copies.h"
#include "cluster/members/others.h"
#include "cluster/pins/pin_status.h"
#include "cluster/pins/status_lines.h"
#include "cluster/replicas/replicas.h"
#include "cluster/replicas/requests.h"
#include "cluster/rpc/listing.h"
#include "cluster/rpc/requests.h"
#include "cluster/rpc/spot_check.h"
#include "util/rfc3339.h"

/* After an import, all pins of all members are missing, and a sample is enough. */
#define OWN_LINES_MAX 1000
#define OTHERS_BYTES_MAX (1u << 20)

static uint32_t unfinished_statuses(void)
{
	return status_bit(STATUS_CLUSTER_ERROR) | status_bit(STATUS_PIN_ERROR) |
	       status_bit(STATUS_PIN_QUEUED) | status_bit(STATUS_PINNING) |
	       status_bit(STATUS_UNEXPECTEDLY_UNPINNED);
}

static int add_own_copies(struct cluster_request *rq)
{
	const struct cluster *cluster = rq->cluster;
	const struct holder_facts own = cluster_own_facts(cluster);
	const char *doubt = copy_doubt(&own);
	struct store_txn *txn;
	int r = store_read(cluster->opt.store, &txn);

	if (r < 0)
		return r;
	r = status_lines_add_own(cluster, txn, unfinished_statuses(), OWN_LINES_MAX, &rq->answer,
				 &rq->errors.n_unlisted);
	if (r == 0 && doubt && store_info(txn)->by_status[STATUS_PINNED] > 0)
		r = status_lines_add_peer(cluster, &cluster->opt.self, doubt, &rq->answer);
	store_read_end(txn);
	return r;
}

static int add_down_peer(struct cluster_request *rq, const struct replicas_down *down)
{
	const int64_t end_ns = cluster_away_until(rq->cluster, &down->peer);
	struct buf error = BUF_INIT(0);
	int r = buf_str(&error, end_ns ? "in maintenance until " : "down or unknown");

	if (r == 0 && end_ns)
		r = rfc3339_format_ns(&error, end_ns);
	if (r == 0)
		r = buf_printf(&error, "; pins allocated to it: %" PRIu64, down->pins);
	if (r == 0)
		r = buf_terminate(&error);
	if (r == 0)
		r = status_lines_add_peer(rq->cluster, &down->peer, (const char *)error.data,
					  &rq->answer);
	buf_deinit(&error);
	return r;
}

static int add_down_peers(struct cluster_request *rq)
{
	struct cluster_replicas replicas;
	int r = 0;

	if (!cluster_replicas(rq->cluster, &replicas))
		return 0;
	for (size_t i = 0; r == 0 && i < replicas.n_down; i++)
		r = add_down_peer(rq, &replicas.down[i]);
	return r;
}

static bool on_status(void *arg, const struct peerid *peer, const uint8_t *data, size_t n)
{
	return errors_add_status(arg, peer, data, n, OTHERS_BYTES_MAX);
}

static const char *member_error(const struct cluster *cluster, const struct fanout_peer *member)
{
	struct holder_facts facts;

	if (member->end == FANOUT_FAILED)
		return errors_excuses_silence(cluster, &member->peer) ? NULL : member->error;
	return spot_check_facts(cluster, &member->peer, &facts) ? copy_doubt(&facts) : NULL;
}

static void on_listed(void *arg, struct fanout_peer *members, size_t n)
{
	struct cluster_request *rq = arg;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *error = member_error(rq->cluster, &members[i]);

		if (error)
			r = status_lines_add_peer(rq->cluster, &members[i].peer, error,
						  &rq->answer);
	}
	if (r == 0 && rq->errors.n_unlisted > 0)
		r = buf_str(&rq->answer,
			    "{\"error\":\"more copies are missing than are listed\"}\n");
	request_end(rq, r);
}

static void on_checked(void *arg, int status)
{
	struct cluster_request *rq = arg;
	struct listing_call call = { .filter = unfinished_statuses(),
				     .omits_unchecked = true,
				     .value = on_status,
				     .done = on_listed,
				     .arg = rq };
	int r;

	ask_add_members(rq->cluster, &call.peers);
	r = listing_start(rq->cluster, &call, status);
	if (r < 0)
		request_end(rq, r);
}

/* The check comes first, so that a pin which arrives at a member meanwhile is in its list. */
void missing_start(struct cluster_request *rq)
{
	int r = add_own_copies(rq);

	if (r == 0)
		r = add_down_peers(rq);
	if (r < 0)
		request_end(rq, r);
	else
		spot_check_start(rq->cluster, on_checked, rq);
}
