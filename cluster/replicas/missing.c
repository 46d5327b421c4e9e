/*
 * CLUSTER_MISSING: the text of status/missing. It runs on the loop's thread.
 *
 * Invariant: the text is empty only if this request has accounted for each wanted copy of a current
 * pinset. Each check that fails or does not finish adds a line. The request does not fail, because
 * scripts take a failed read for an empty file.
 *
 * The steps are:
 * 1. This peer lists its own unfinished pins.
 * 2. A spot check finds the members whose lists cannot be believed (rpc/spot_check.h).
 * 3. The members list their unfinished pins. This follows the check, so that a pin which arrives at
 *    a member meanwhile is in its list.
 * 4. The census names the peers to which pins are allocated (census.h). Each of them has either
 *    passed the steps 2 and 3, or gets a line.
 *
 * A follower skips step 4, since no member is meant to answer it.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/others.h"
#include "cluster/members/seen.h"
#include "cluster/pins/pin_status.h"
#include "cluster/pins/status_lines.h"
#include "cluster/replicas/census.h"
#include "cluster/replicas/requests.h"
#include "cluster/rpc/listing.h"
#include "cluster/rpc/requests.h"
#include "cluster/rpc/spot_check.h"
#include "cluster/safety/complete.h"
#include "util/container.h"
#include "util/rfc3339.h"

/* After an import, all pins of all members are missing, and a sample is enough. */
#define OWN_LINES_MAX 1000
#define OTHERS_BYTES_MAX (1u << 20)
#define ERROR_MAX 256

struct reading {
	struct cluster_request *rq;
	bool was_ready;     /* this peer was ready when it listed its own pins */
	struct buf to_ask;  /* struct peerid: the members before the spot check */
	struct buf members; /* struct fanout_peer: how their lists have ended */
	struct census_waiter census;
	bool has_recounted;
};

static uint32_t unfinished_statuses(void)
{
	return status_bit(STATUS_CLUSTER_ERROR) | status_bit(STATUS_PIN_ERROR) |
	       status_bit(STATUS_PIN_QUEUED) | status_bit(STATUS_PINNING) |
	       status_bit(STATUS_UNEXPECTEDLY_UNPINNED);
}

/* Ends @rq. If @status is an error, its line replaces the others, the last of which may be cut. */
static void end_request(struct cluster_request *rq, int status)
{
	if (status < 0) {
		buf_reset(&rq->answer);
		status = status_lines_add_unknown(strerror(-status), &rq->answer);
	}
	request_end(rq, status);
}

static int add_closing_lines(const struct reading *reading)
{
	struct cluster_request *rq = reading->rq;
	int r = 0;

	if (!reading->was_ready || !cluster_is_ready(rq->cluster))
		r = status_lines_add_general(
		    "not known yet: this peer may lack pins, or changes of other peers",
		    "wait until health/ready is 1; if that lasts, read health/problems",
		    &rq->answer);
	if (r == 0 && rq->errors.n_unlisted > 0)
		r = status_lines_add_general("more copies are missing than are listed", NULL,
					     &rq->answer);
	return r;
}

static void finish(struct reading *reading, int status)
{
	struct cluster_request *rq = reading->rq;

	if (status == 0)
		status = add_closing_lines(reading);
	buf_deinit(&reading->to_ask);
	buf_deinit(&reading->members);
	free(reading);
	end_request(rq, status);
}

/* ---- whole peers ---- */

/* Writes a line about @member as a whole, if it needs one. Returns 1 if the member now has a line,
 * or its list accounts for its copies. Otherwise it returns 0 or -errno. */
static int judge_member(const struct cluster *cluster, const struct fanout_peer *member,
			bool has_allocations, struct buf *out)
{
	struct holder_facts facts;
	const bool matters = spot_check_facts(cluster, &member->peer, &facts) || has_allocations;
	const char *error = matters ? copy_doubt(&facts) : NULL, *remedy = NULL;
	int r;

	if (member->end == FANOUT_FAILED) {
		error = errors_excuses_silence(cluster, &member->peer) ? NULL : member->error;
		remedy = "check that this peer and its Kubo run, and that it can be reached";
	}
	if (!error)
		return member->end == FANOUT_ANSWERED;
	r = status_lines_add_peer(cluster, &member->peer, error, remedy, out);
	return r < 0 ? r : 1;
}

static int add_absent_holder(const struct cluster *cluster, const struct census_holder *holder,
			     struct buf *out)
{
	const int64_t end_ns = cluster_away_until(cluster, &holder->peer);
	const char *remedy =
	    end_ns ? "wait until that peer is back"
		   : "start that peer; if it is gone for good, write its ID to peers/remove, or "
		     "1 to peers/repin";
	struct buf error = BUF_INIT(0);
	int r = buf_str(&error, end_ns ? "in maintenance until " : "down or unknown");

	if (r == 0 && end_ns)
		r = rfc3339_format_ns(&error, end_ns);
	if (r == 0)
		r = buf_printf(&error, "; pins allocated to it: %" PRIu64, holder->pins);
	if (r == 0)
		r = buf_terminate(&error);
	if (r == 0)
		r = status_lines_add_peer(cluster, &holder->peer, (const char *)error.data, remedy,
					  out);
	buf_deinit(&error);
	return r;
}

/* Writes the lines about the asked members, and about the holders that nothing accounts for. */
static int add_peers(const struct reading *reading, const struct census_result *census)
{
	const struct fanout_peer *members = (const void *)reading->members.data;
	const struct cluster *cluster = reading->rq->cluster;
	struct buf *out = &reading->rq->answer;
	struct buf covered = BUF_INIT(0);
	int r = buf_append(&covered, &cluster->opt.self, sizeof(struct peerid));

	for (size_t i = 0; r >= 0 && i < reading->members.len / sizeof(*members); i++) {
		const struct peerid *peer = &members[i].peer;

		r = judge_member(cluster, &members[i], census_pins_of(census, peer) > 0, out);
		if (r == 1 && seen_is_up(cluster, peer))
			r = buf_append(&covered, peer, sizeof(*peer));
	}
	for (size_t i = 0; r >= 0 && i < census->n_holders; i++)
		if (!peerid_is_among((const void *)covered.data,
				     covered.len / sizeof(struct peerid), &census->holders[i].peer))
			r = add_absent_holder(cluster, &census->holders[i], out);
	buf_deinit(&covered);
	return r < 0 ? r : 0;
}

/* ---- the census ---- */

static int add_census_lines(const struct reading *reading, const struct census_result *census)
{
	struct buf *out = &reading->rq->answer;
	char error[ERROR_MAX + CID_TEXT_MAX];
	int r = add_peers(reading, census);

	if (r == 0 && census->has_more_holders)
		r = status_lines_add_general("the pins are allocated to more peers than are listed",
					     "write 1 to peers/repin", out);
	if (r < 0 || census->unplaced == 0)
		return r;
	snprintf(error, sizeof(error),
		 "pins with fewer holders than replication_factor_min: %" PRIu64 ", such as %s",
		 census->unplaced, cid_text(&census->first_unplaced).s);
	return status_lines_add_general(
	    error, "write 1 to peers/repin, which gives them to further peers", out);
}

static void on_counted(struct census_waiter *waiter, int status, const struct census_result *census)
{
	struct reading *reading = container_of(waiter, struct reading, census);
	struct cluster_request *rq = reading->rq;
	const size_t len_before = rq->answer.len;

	if (status == 0)
		status = add_census_lines(reading, census);
	/* The lines may be about allocations that have ended. */
	if (status == 0 && census->is_outdated && rq->answer.len > len_before &&
	    !reading->has_recounted && census_discard(rq->cluster)) {
		rq->answer.len = len_before;
		reading->has_recounted = true;
		census_start(rq->cluster, waiter);
		return;
	}
	if (status == -EINPROGRESS)
		status =
		    status_lines_add_unknown("this peer is still counting its pins", &rq->answer);
	finish(reading, status);
}

/* ---- the lists ---- */

static bool on_status(void *arg, const struct peerid *peer, const uint8_t *data, size_t n)
{
	const struct reading *reading = arg;

	return errors_add_status(reading->rq, peer, data, n, OTHERS_BYTES_MAX);
}

static void on_listed(void *arg, struct fanout_peer *members, size_t n)
{
	static const struct census_result no_holders;
	struct reading *reading = arg;
	struct cluster *cluster = reading->rq->cluster;
	const int r = buf_append(&reading->members, members, n * sizeof(*members));

	if (r < 0)
		finish(reading, r);
	else if (cluster->opt.config->follower_mode)
		finish(reading, add_peers(reading, &no_holders));
	else
		census_start(cluster, &reading->census);
}

static void on_checked(void *arg, int status)
{
	struct reading *reading = arg;
	struct listing_call call = { .filter = unfinished_statuses(),
				     .peers = reading->to_ask,
				     .omits_unchecked = true,
				     .value = on_status,
				     .done = on_listed,
				     .arg = reading };
	int r;

	reading->to_ask = (struct buf)BUF_INIT(0);
	r = listing_start(reading->rq->cluster, &call, status);
	if (r < 0)
		finish(reading, r);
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
		r = status_lines_add_peer(cluster, &cluster->opt.self, doubt, NULL, &rq->answer);
	store_read_end(txn);
	return r;
}

void missing_start(struct cluster_request *rq)
{
	struct reading *reading = calloc(1, sizeof(*reading));
	int r;

	if (!reading) {
		end_request(rq, -ENOMEM);
		return;
	}
	reading->rq = rq;
	reading->census.done = on_counted;
	reading->was_ready = cluster_is_ready(rq->cluster);
	r = add_own_copies(rq);
	if (r == 0)
		r = ask_add_members(rq->cluster, &reading->to_ask);
	if (r < 0)
		finish(reading, r);
	else
		spot_check_start(rq->cluster, on_checked, reading);
}
