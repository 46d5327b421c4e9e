/*
 * Renders the metrics for health/pinfs.prom and GET /metrics. Metrics that ipfs-cluster-service
 * also has use its names.
 * Source: observations/ of ipfs-cluster 1.1.6 (namespace "ipfscluster").
 */
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/monitor.h"
#include "cluster/members/others.h"
#include "cluster/members/space.h"
#include "cluster/pins/pin_status.h"
#include "cluster/replicas/replicas.h"
#include "cluster/rpc/spot_check.h"
#include "cluster/shown.h"
#include "ipfs/kubo.h"
#include "ipfs/kubo_damage.h"
#include "store/checks.h"
#include "tracker/kubo.h"
#include "tracker/scrub.h"
#include "tracker/tracker.h"
#include "types/problem_kinds.h"
#include "util/clock.h"

static int gauge(struct buf *out, const char *name, const char *help, int64_t value)
{
	return buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n%s %lld\n", name, help, name, name,
			  (long long)value);
}

static int counter(struct buf *out, const char *name, const char *help, uint64_t value)
{
	return buf_printf(out, "# HELP %s %s\n# TYPE %s counter\n%s %llu\n", name, help, name, name,
			  (unsigned long long)value);
}

struct row {
	const char *name, *help;
	uint64_t value;
};

static int write_rows(struct buf *out, const struct row *rows, size_t n, bool counters)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = counters ? counter(out, rows[i].name, rows[i].help, rows[i].value)
			     : gauge(out, rows[i].name, rows[i].help, (int64_t)rows[i].value);
	return r;
}

static int write_reference(uint64_t pins, const uint64_t by_status[STATUS_NR], struct buf *out)
{
	const struct row rows[] = {
		{ "ipfscluster_pins", "Total number of cluster pins", pins },
		{ "ipfscluster_pins_pin_queued", "Current number of pins queued for pinning",
		  by_status[STATUS_PIN_QUEUED] },
		{ "ipfscluster_pins_pinning", "Current number of pins currently pinning",
		  by_status[STATUS_PINNING] },
		{ "ipfscluster_pins_pin_error", "Current number of pins in pin_error state",
		  by_status[STATUS_PIN_ERROR] },
		{ "ipfscluster_pins_ipfs_pins", "Current number of items pinned on IPFS",
		  by_status[STATUS_PINNED] },
	};

	return write_rows(out, rows, sizeof(rows) / sizeof(*rows), false);
}

static int write_kubo_counts(const struct cluster *cluster, struct buf *out)
{
	struct kubo_counts counts = { 0 };
	struct kubo *kubo = cluster_options(cluster)->kubo;

	if (kubo)
		kubo_counts(kubo, &counts);
	const struct row rows[] = {
		{ "ipfscluster_pins_pin_add", "Total number of IPFS pin requests",
		  counts.pins_asked },
		{ "ipfscluster_pins_pin_add_errors", "Total number of failed pin requests",
		  counts.pins_failed },
		{ "ipfscluster_blocks_put", "Total number of blocks/put requests",
		  counts.blocks_asked },
		{ "ipfscluster_blocks_added_size", "Total size of blocks added in bytes",
		  counts.block_bytes },
		{ "ipfscluster_blocks_added", "Total number of blocks added", counts.blocks_put },
		{ "ipfscluster_blocks_put_errors", "Total number of block/put errors",
		  counts.blocks_failed },
	};
	return write_rows(out, rows, sizeof(rows) / sizeof(*rows), true);
}

static int write_disk(struct cluster *cluster, const struct tracker_kubo *kubo, struct buf *out)
{
	bool size = strcmp(cluster_options(cluster)->informer->disk_metric, "reposize") == 0;
	const uint64_t usable_max = tracker_kubo_usable_max(kubo);
	int64_t free_bytes = (int64_t)(usable_max - kubo->repo.repo_size);

	if (kubo->repo_ns == 0)
		return 0;
	if (kubo->repo.repo_size > usable_max)
		free_bytes = 0;
	return gauge(out, "ipfscluster_informer_disk",
		     "The metric value weight issued by disk informer",
		     size ? -(int64_t)kubo->repo.repo_size : free_bytes);
}

static int write_statuses(const uint64_t by_status[STATUS_NR], struct buf *out)
{
	int r = buf_str(out, "# HELP pinfs_status_pins Pins by status on this peer\n# TYPE "
			     "pinfs_status_pins gauge\n");

	for (unsigned status = STATUS_CLUSTER_ERROR; r == 0 && status < STATUS_NR; status++)
		r = buf_printf(out, "pinfs_status_pins{status=\"%s\"} %llu\n",
			       status_name((enum status)status),
			       (unsigned long long)by_status[status]);
	return r;
}

static int write_ours(struct cluster *cluster, struct store_txn *txn, bool up, struct buf *out)
{
	const struct store_info *info = store_info(txn);
	uint64_t unpins = 0, free_bytes = 0, used = 0, unstored = 0, unshared = 0;
	int r = unpin_count(txn, &unpins);

	store_space(cluster_store(cluster), &free_bytes, &used);
	if (cluster->hooks.counts)
		cluster->hooks.counts(cluster->hooks.arg, txn, &unstored, &unshared);
	const struct row rows[] = {
		{ "pinfs_unpins_waiting", "CIDs waiting to be unpinned in Kubo", unpins },
		{ "pinfs_files_unstored", "Names in files/ that could not be stored for a minute",
		  unstored },
		{ "pinfs_files_unshared", "Names in files/ whose last version no other peer has",
		  unshared },
		{ "pinfs_kubo_up", "1 if Kubo answers, else 0", up },
		{ "pinfs_revision", "Revision of the pinset: the number of committed changes",
		  info->revision },
		{ "pinfs_export_bytes", "Size of state/export in bytes", info->export_bytes },
		{ "pinfs_store_bytes", "Size of the store in bytes", used },
		{ "pinfs_store_free_bytes", "Free bytes on the disk of the store", free_bytes },
	};
	return r < 0 ? r : write_rows(out, rows, sizeof(rows) / sizeof(*rows), false);
}

static int write_checks(struct cluster *cluster, struct buf *out)
{
	const struct kubo_damage_counts damage = kubo_damage_counts();
	struct tracker *tracker = cluster_tracker(cluster);
	struct tracker_transfer transfer;
	struct tracker_scrub scrub;
	int64_t age_ns;
	int r;

	if (!tracker)
		return 0;
	tracker_scrub_state(tracker, &scrub);
	tracker_transfer_total(tracker, &transfer);
	age_ns = clock_now_ns() - (scrub.all_checked_ns
				       ? scrub.all_checked_ns
				       : checks_limits(cluster_store(cluster))->since_ns);
	const struct row now[] = {
		{ "pinfs_damaged_blocks", "Blocks that are known to be wrong or lost on this peer",
		  damage.wrong + damage.missing + damage.unreadable },
		{ "pinfs_oldest_check_age_seconds",
		  "Time since the start of the last complete scrub",
		  age_ns > 0 ? (uint64_t)(age_ns / NS_PER_S) : 0 },
		{ "pinfs_transfer_done_bytes", "Bytes that the running fetches have done",
		  transfer.bytes },
		{ "pinfs_transfer_left_bytes",
		  "Estimate of the bytes that the running fetches have left",
		  transfer.bytes_left < INT64_MAX ? transfer.bytes_left : INT64_MAX },
		{ "pinfs_transfer_bytes_per_second", "Rate of the running fetches", transfer.rate },
	};
	const struct row since[] = {
		{ "pinfs_checked_bytes_total", "Bytes hashed by checks of copies",
		  scrub.total_bytes },
		{ "pinfs_healed_blocks_total", "Wrong or lost blocks that are intact again",
		  damage.healed },
	};
	r = write_rows(out, now, sizeof(now) / sizeof(*now), false);
	return r < 0 ? r : write_rows(out, since, sizeof(since) / sizeof(*since), true);
}

static bool count_alive(void *arg, const struct member *member)
{
	*(uint64_t *)arg += member->alive;
	return true;
}

static bool count_alert(void *arg, const struct monitor_alert *alert)
{
	++*(uint64_t *)arg;
	return true;
}

static int write_network(struct cluster *cluster, struct buf *out)
{
	struct cluster_network network;
	uint64_t alive = 1, alerts = 0;
	int r;

	if (!cluster_network(cluster, &network))
		return 0;
	cluster_each_member(cluster, count_alive, &alive);
	cluster_each_alert(cluster, count_alert, &alerts);
	const struct row now[] = {
		{ "pinfs_peers", "Cluster peers that are up, including this peer", alive },
		{ "pinfs_peers_connected", "Connected peers", network.connected },
		{ "pinfs_alerts", "Alerts (expired metrics) that are still recorded", alerts },
	};
	const struct row since[] = {
		{ "pinfs_net_accepted_total", "Connections accepted", network.host.accepted },
		{ "pinfs_net_refused_total", "Connections closed because of a limit",
		  network.host.refused },
		{ "pinfs_net_dialled_total", "Addresses dialled", network.host.dialled },
		{ "pinfs_net_dial_failures_total", "Dials that failed",
		  network.host.dial_failures },
		{ "pinfs_net_other_secret_total",
		  "Connections that failed as with a different secret",
		  network.host.bad_first_token },
		{ "pinfs_net_bad_handshake_total", "Handshakes that failed",
		  network.host.bad_handshake },
		{ "pinfs_net_in_bytes_total", "Bytes received", network.host.bytes_in },
		{ "pinfs_net_out_bytes_total", "Bytes sent", network.host.bytes_out },
		{ "pinfs_gossip_delivered_total", "Messages delivered", network.gossip.delivered },
		{ "pinfs_gossip_published_total", "Messages published", network.gossip.published },
		{ "pinfs_gossip_duplicates_total", "Messages received more than once",
		  network.gossip.duplicates },
		{ "pinfs_gossip_rejected_total", "Messages rejected", network.gossip.rejected },
		{ "pinfs_gossip_bad_signature_total", "Messages with an invalid signature",
		  network.gossip.bad_signature },
		{ "pinfs_gossip_malformed_total", "Malformed frames and messages",
		  network.gossip.malformed },
		{ "pinfs_gossip_dropped_total", "Messages dropped because a queue was full",
		  network.gossip.dropped },
	};
	r = write_rows(out, now, sizeof(now) / sizeof(*now), false);
	return r < 0 ? r : write_rows(out, since, sizeof(since) / sizeof(*since), true);
}

static int write_sync(struct cluster *cluster, struct buf *out)
{
	struct consensus_sync sync;
	int r;

	if (!cluster_sync(cluster, &sync))
		return 0;
	r = gauge(out, "pinfs_crdt_wanted_blocks",
		  "CRDT blocks that are known but not yet received", (int64_t)sync.wanted);
	if (r == 0)
		r = gauge(out, "pinfs_crdt_last_heard_seconds",
			  "Unix time of the last broadcast received from another peer",
			  sync.last_heard_s);
	if (r == 0)
		r = counter(out, "pinfs_crdt_merged_blocks_total",
			    "CRDT blocks of other peers merged", sync.merged);
	return r < 0 ? r
		     : counter(out, "pinfs_crdt_failed_blocks_total",
			       "CRDT blocks rejected or unavailable", sync.failed);
}

/* Counts the copies that are missing on this peer, or on peers that are down without being in
 * maintenance. A running holder whose copies do not count adds 1, since their number is unknown. If
 * every peer reports 0, all copies exist. */
static uint64_t count_missing(struct cluster *cluster, const uint64_t by_status[STATUS_NR],
			      const struct cluster_replicas *found)
{
	const bool is_away = cluster_away_until(cluster, &cluster_options(cluster)->self) != 0;
	uint64_t n = spot_check_watch(cluster);

	for (unsigned status = 0; status < STATUS_NR; status++) {
		const enum copy_state state = cluster_own_copy(cluster, (enum status)status);

		if (state == COPY_COMING || state == COPY_FAILED ||
		    (state == COPY_UNCONFIRMED && !is_away))
			n += by_status[status];
	}
	for (size_t i = 0; i < found->n_down; i++)
		n += cluster_away_until(cluster, &found->down[i].peer) ? 0 : found->down[i].pins;
	return n;
}

static int write_problems(const struct problems *problems, struct buf *out)
{
	size_t counts[PROBLEM_NR] = { 0 };
	int r = gauge(out, "pinfs_problems", "Lines in health/problems", (int64_t)problems->n);

	if (r < 0 || problems->n == 0)
		return r;
	for (size_t i = 0; i < problems->n; i++)
		counts[problems->all[i].kind]++;
	r = buf_str(out, "# HELP pinfs_problem Problems by kind\n# TYPE pinfs_problem gauge\n");
	for (enum problem_kind kind = 0; r == 0 && kind < PROBLEM_NR; kind++) {
		const struct problem_type *type = problem_type(kind);

		if (counts[kind] > 0)
			r = buf_printf(out, "pinfs_problem{kind=\"%s\",severity=\"%s\"} %zu\n",
				       type->name, problem_severity_name(type->severity),
				       counts[kind]);
	}
	return r;
}

static int write_health(struct cluster *cluster, bool ready, const struct problems *problems,
			const uint64_t by_status[STATUS_NR], struct buf *out)
{
	struct cluster_replicas copies;
	struct cluster_space space;
	bool known = cluster_replicas(cluster, &copies);
	int r = gauge(out, "pinfs_ready", "1 if health/ready is 1, else 0", ready);

	if (r == 0)
		r = write_problems(problems, out);
	if (r == 0)
		r = gauge(out, "pinfs_missing_copies",
			  "Copies that do not count on this peer and on those that are down, plus "
			  "other holders whose copies do not count",
			  (int64_t)count_missing(cluster, by_status, &copies));
	cluster_space(cluster, &space);
	if (r == 0 && space.full_s > 0)
		r = gauge(out, "pinfs_space_lasts_seconds",
			  "Time until the disks of the cluster are full at the present growth",
			  space.full_s - clock_now_s());
	if (r < 0 || !known)
		return r;
	return gauge(out, "pinfs_pins_lacking_copies",
		     "Pins with fewer live copies than replication_factor_min",
		     (int64_t)copies.lacking);
}

int cluster_write_prometheus(struct cluster *cluster, struct store_txn *txn, bool ready,
			     const struct problems *problems, struct buf *out)
{
	struct tracker *tracker = cluster_tracker(cluster);
	struct tracker_kubo kubo = { 0 };
	uint64_t by_status[STATUS_NR];
	int r;

	cluster_count_pins(cluster, txn, by_status);
	if (tracker)
		tracker_kubo(tracker, &kubo);
	r = write_reference(store_info(txn)->pins, by_status, out);
	if (r < 0)
		return r;
	r = write_health(cluster, ready, problems, by_status, out);
	if (r < 0)
		return r;
	r = write_kubo_counts(cluster, out);
	if (r < 0)
		return r;
	r = write_disk(cluster, &kubo, out);
	if (r < 0)
		return r;
	r = write_statuses(by_status, out);
	if (r < 0)
		return r;
	r = write_ours(cluster, txn, kubo.up, out);
	if (r < 0)
		return r;
	r = write_checks(cluster, out);
	if (r < 0)
		return r;
	r = write_network(cluster, out);
	if (r < 0)
		return r;
	return write_sync(cluster, out);
}
