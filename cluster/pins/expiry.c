/*
 * Removes expired pins. Each member removes the pins for which it is responsible. Each second it
 * checks the pins that have expired since the last check; every state_sync_interval, and after a
 * failure, all expired pins, since members join and leave, and pins arrive that have expired
 * already. A removal counts on all peers, so pins expire by the clock of the cluster (clocks.h).
 * Source: ipfs-cluster 1.1.6 cluster.go, StateSync; "Expiry" in docs/dev/pinning.md.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/context/state_file.h"
#include "cluster/members/informer.h"
#include "cluster/members/monitor.h"
#include "cluster/members/newcomer.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "cluster/pins/responsible.h"
#include "store/pinset.h"
#include "store/running_time.h"
#include "types/hash.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/pace.h"
#include "util/path.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define EXPIRY_AT_ONCE 256 /* pins per operation */
#define EXPIRY_LOOK 4096   /* expired pins that are checked per tick */
/* Replaced versions of files/ expire in groups (retention.h). Members with a slow clock would take
 * a large group for a mass removal, and their dumps would displace those in backups/. */
#define VERSIONS_PER_TICK 16
#define HEARD_GAP_S 60 /* a longer jump in cluster time means that this peer was offline */
/* Time to receive what the others have changed meanwhile. Go peers announce it each minute. */
#define HEARD_WAIT_S (10 * 60)
#define UNHEARD_FILE "unheard"
#define UNHEARD_SAVE_MS (6 * 3600 * 1000) /* interval between writes of UNHEARD_FILE */
#define UNHEARD_STOP_MS (10 * 60 * 1000)  /* a stop saves the count if it has grown so much */
#define UNHEARD_START_MS (10 * 60 * 1000) /* time for the members to be heard after a start */
#define SILENT_MS (10 * 60 * 1000)        /* after this time, all members count as unheard */
#define JUMP_MS 60000                     /* a clock that moves by more has been set */
#define CORRECTED_NS (5 * 60 * NS_PER_S)  /* see expiry_confirms_clock */

/* ---- the cluster's time ---- */

static bool on_ping(void *arg, const struct metric *metric)
{
	struct cluster *cluster = arg;

	if (!metric->stranger && !metric->noted && !peerid_equal(&metric->peer, &cluster->opt.self))
		clocks_heard(&cluster->expiry->clocks, &metric->peer, metric->expire_ns,
			     metric->received_boot_ms);
	return true;
}

static void update_clocks(struct cluster *cluster)
{
	uint64_t version = cluster->monitor ? monitor_version(cluster->monitor) : 0;

	if (version == cluster->expiry->version)
		return;
	cluster->expiry->version = version;
	monitor_each(cluster->monitor, MONITOR_PING, 0, on_ping, cluster);
}

/* Returns whether this peer knows other members. It does not use cluster_network, which includes
 * the peerstore only some time after the start. */
static bool knows_others(const struct cluster *cluster)
{
	struct peerid members[2];

	if (cluster_has_peerset(cluster))
		return cluster_peerset(cluster, members, 2) > 1;
	if (!cluster->host)
		return false;
	for (size_t i = 0; i < cluster->opt.crdt->trusted_peers.n; i++)
		if (!peerid_equal(&cluster->opt.crdt->trusted_peers.v[i], &cluster->opt.self))
			return true;
	return cluster_known_others(cluster) > 0;
}

static bool take_unheard(void *ms, const char *line)
{
	char *end;

	*(int64_t *)ms = strtoll(line, &end, 10);
	return end != line;
}

/* Returns the saved time for which this peer has been cut off. If the file is lost, the count
 * restarts, which does no harm. */
static int64_t unheard_load(const struct cluster *cluster)
{
	const int64_t max = CLOCKS_UNHEARD_NS / NS_PER_MS;
	struct state_folder folder = state_file_data_folder(cluster);
	int64_t ms = 0;

	folder.tolerates_failure = true;
	state_file_read_lines(folder, UNHEARD_FILE, 32, take_unheard, &ms);
	if (ms < 0)
		return 0;
	return ms < max ? ms : max;
}

static void unheard_save(struct cluster *cluster, int64_t ms)
{
	char text[32];
	int n = snprintf(text, sizeof(text), "%" PRId64 "\n", ms);

	path_write_atomic(path_in(cluster->opt.data_folder, UNHEARD_FILE).s, text, (size_t)n, 0600,
			  NULL);
	cluster->expiry->unheard_saved_ms = ms;
}

static void unheard_end(struct cluster *cluster)
{
	if (!cluster->expiry->unheard_ended)
		cluster->expiry->unheard_ended =
		    unlink(path_in(cluster->opt.data_folder, UNHEARD_FILE).s) == 0 ||
		    errno == ENOENT;
}

/* Returns how long this peer has run without contact with a member. The count continues across
 * restarts, because many computers never run for a day at a time. */
static int64_t unheard_total_ms(struct cluster *cluster, int64_t mono_ms)
{
	struct expiry *expiry = cluster->expiry;
	int64_t total;

	if (expiry->unheard_ms == 0) {
		expiry->unheard_ms = mono_ms;
		expiry->unheard_before_ms = expiry->unheard_saved_ms = unheard_load(cluster);
		expiry->unheard_ended = false;
	}
	total = expiry->unheard_before_ms + mono_ms - expiry->unheard_ms;
	if (expiry->unheard_saved_ms < CLOCKS_UNHEARD_NS / NS_PER_MS &&
	    total - expiry->unheard_saved_ms >= UNHEARD_SAVE_MS)
		unheard_save(cluster, total);
	return total;
}

/* Returns the time by which pins expire while no known member is reachable, as just after the start
 * or in a partition. Nothing can then confirm this peer's clock, and it does not learn of extended
 * pins. So no pin expires during the first CLOCKS_UNHEARD_NS, and afterwards each expiry is delayed
 * by that time. The delay is harmless: connected members remove the pins. */
static int64_t unheard_time_ns(struct cluster *cluster, int64_t now_ns)
{
	int64_t mono_ms = clock_mono_ms();
	int64_t total_ms = unheard_total_ms(cluster, mono_ms);

	if (total_ms < CLOCKS_UNHEARD_NS / NS_PER_MS ||
	    mono_ms - cluster->expiry->unheard_ms < UNHEARD_START_MS)
		return INT64_MIN;
	return now_ns - CLOCKS_UNHEARD_NS;
}

/* A member that is cut off for longer misses changes: the others may extend pins meanwhile. */
static bool has_remote_damage(const struct cluster *cluster, int64_t now_ns)
{
	int64_t ping_ms = (informer_ping_end_ns(cluster->opt.config) - now_ns) / NS_PER_MS;

	return clocks_silent_ms(&cluster->expiry->clocks, clock_boot_ms()) < SILENT_MS + ping_ms;
}

static int64_t cluster_time_s(struct cluster *cluster)
{
	int64_t now = clock_now_ns(), ahead, ahead_s, now_s;
	bool heard;

	update_clocks(cluster);
	heard = has_remote_damage(cluster, now);
	ahead = clocks_ahead_ns(&cluster->expiry->clocks, now, clock_boot_ms());
	ahead_s = ahead / NS_PER_S;
	if (ahead_s > 0 && atomic_load(&cluster->expiry->ahead_s) == 0)
		log_warn("this peer's clock is %" PRId64
			 " s ahead of the other peers' clocks, which "
			 "decide when pins expire; correct the clock that is wrong",
			 ahead_s);
	atomic_store(&cluster->expiry->ahead_s, ahead_s);
	if (!heard && knows_others(cluster))
		return unheard_time_ns(cluster, now) / NS_PER_S;
	now_s = (now - ahead) / NS_PER_S;
	if (heard) {
		unheard_end(cluster);
		if (now_s > atomic_load(&cluster->expiry->now_s) + HEARD_GAP_S ||
		    now_s < cluster->expiry->heard_s) /* the clocks were set back */
			cluster->expiry->heard_s = now_s;
	}
	cluster->expiry->unheard_ms = 0;
	return now_s;
}

static int64_t ping_lifetime_ms(const struct cluster *cluster)
{
	const int64_t ping_ns = informer_ping_end_ns(cluster->opt.config) - clock_now_ns();

	return (ping_ns < MONITOR_TTL_MAX_NS ? ping_ns : MONITOR_TTL_MAX_NS) / NS_PER_MS;
}

static bool has_valid_ping(struct cluster *cluster)
{
	update_clocks(cluster);
	return clocks_silent_ms(&cluster->expiry->clocks, clock_boot_ms()) <=
	       ping_lifetime_ms(cluster);
}

bool expiry_is_cut_off(struct cluster *cluster)
{
	return !has_valid_ping(cluster) && knows_others(cluster);
}

/* Pings show a clock that is far ahead only as "more than a day". So a large difference is not
 * corrected: this peer then leaves the counting to the others. */
bool expiry_confirms_clock(struct cluster *cluster, int64_t *ret_now_s)
{
	const int64_t now_ns = clock_now_ns();
	int64_t difference_ns;

	*ret_now_s = now_ns / NS_PER_S;
	if (!has_valid_ping(cluster))
		return !knows_others(cluster);
	difference_ns = clocks_late_median_ns(&cluster->expiry->clocks, now_ns, clock_boot_ms(),
					      ping_lifetime_ms(cluster));
	if (llabs(difference_ns) > CORRECTED_NS)
		return false;
	*ret_now_s = (now_ns + difference_ns) / NS_PER_S;
	return true;
}

/* Unlike expiry_confirms_clock, this needs another member, and does not favour the later clock. */
static void confirm_date(struct cluster *cluster)
{
	update_clocks(cluster);
	if (clocks_confirm(&cluster->expiry->clocks, clock_now_ns(), clock_boot_ms(),
			   ping_lifetime_ms(cluster), RUNNING_TIME_TOLERANCE_MS))
		running_time_confirm_date(cluster->opt.store);
}

uint64_t expiry_clock_run(struct cluster *cluster)
{
	const int64_t offset_ms = clock_now_ns() / NS_PER_MS - clock_boot_ms();
	struct expiry *expiry = cluster->expiry;

	if (expiry->run == 0 || llabs(offset_ms - expiry->run_offset_ms) > JUMP_MS) {
		/* hash_short has a random key. */
		expiry->run = 1 + (uint32_t)hash_short(&offset_ms, sizeof(offset_ms));
		expiry->run_offset_ms = offset_ms;
	}
	return expiry->run;
}

int64_t expiry_now_s(const struct cluster *cluster)
{
	return atomic_load(&cluster->expiry->now_s);
}

int64_t cluster_clock_ahead_s(const struct cluster *cluster)
{
	return atomic_load(&cluster->expiry->ahead_s);
}

/* ---- expired pins ---- */

static void expiry_removed(struct cluster_request *rq, int status)
{
	struct cluster *cluster = rq->cluster;

	cluster->expiry->removing = false;
	if (status < 0) {
		if (status != cluster->expiry->failure)
			log_warn("could not remove expired pins: %s; retrying", rq->error.msg);
		cluster->expiry->again_ms = 0;
	}
	cluster->expiry->failure = status < 0 ? status : 0;
	cluster_request_free(rq);
	if (status == 0 && !cluster->closing && !cluster->expiry->awaits_tick)
		expiry_tick(cluster); /* repeat until no expired pin is left */
}

/* Returns when to remove a pin that expires at @second and was last changed at @changed_s. Other
 * members may have extended the pin while this peer had no contact with them. */
static int64_t expiry_due(const struct expiry *expiry, int64_t second, int64_t changed_s)
{
	int64_t due = expiry->heard_s + HEARD_WAIT_S;
	bool is_old = second < expiry->heard_s || changed_s < expiry->heard_s - HEARD_GAP_S;

	return is_old && second < due ? due : second;
}

void expiry_set_guard(struct cluster *cluster,
		      bool (*is_overdue)(const struct pin *pin, int64_t now))
{
	cluster->expiry->is_overdue = is_overdue;
}

static bool is_spared(const struct expiry *expiry, const struct pin_row *row, int64_t now)
{
	struct pin pin;
	bool spared;

	if (expiry->unheard_ms == 0 || !expiry->is_overdue)
		return false;
	pin_init(&pin);
	spared = pinset_decode(row, &pin, NULL) == 0 && !expiry->is_overdue(&pin, now);
	pin_deinit(&pin);
	return spared;
}

static bool is_replaced_version(const struct pin_row *row)
{
	struct version_info info = { 0 };
	struct pin pin;

	if (!version_info_may_be_in(row->value, row->value_len))
		return false;
	pin_init(&pin);
	if (pinset_decode(row, &pin, NULL) == 0)
		version_info_read(&pin, &info);
	pin_deinit(&pin);
	return info.has_own_keys && info.end == VERSION_REPLACED;
}

/* Continues where the last call stopped. Returns the number of items, at most one operation's. */
static size_t expiry_collect(struct cluster *cluster, const struct store_txn *txn,
			     const struct candidates_view *view, struct cluster_item *items)
{
	struct expiry *expiry = cluster->expiry;
	int64_t now = atomic_load(&expiry->now_s), second = expiry->second, due;
	uint64_t serial = expiry->serial;
	struct pin_row row;
	size_t n = 0, n_versions = 0;

	expiry->awaits_tick = false;
	for (unsigned i = 0; n < EXPIRY_AT_ONCE && !expiry->awaits_tick && i < EXPIRY_LOOK; i++) {
		struct cid *cid = &items[n].pin.cid;

		if (due_next(txn, DUE_EXPIRY, &second, &serial) < 0 || second > now)
			break;
		expiry->second = second;
		expiry->serial = serial;
		if (pinset_row(txn, serial, &row) < 0 ||
		    cid_from_bytes(row.cid, row.cid_len, cid, NULL) < 0)
			continue;
		due = expiry_due(expiry, second, row.timestamp);
		if (due > now || !responsible_is_self(cluster, view, false, cid, due, now) ||
		    is_spared(expiry, &row, now))
			continue;
		items[n].unpin = items[n].if_pinned = true; /* another member may be faster */
		n++;
		n_versions += is_replaced_version(&row);
		expiry->awaits_tick = n_versions == VERSIONS_PER_TICK;
	}
	return n;
}

static void expiry_post(struct cluster *cluster, const struct store_txn *txn,
			const struct candidates_view *view)
{
	struct cluster_request *rq = cluster_change_new(EXPIRY_AT_ONCE);

	if (!rq)
		return;
	rq->n_items = expiry_collect(cluster, txn, view, rq->items);
	if (rq->n_items == 0) {
		cluster_request_free(rq);
		return;
	}
	cluster_change_of(rq)->kind = CHANGE_EXPIRY;
	rq->done = expiry_removed;
	cluster->expiry->removing = true;
	cluster_post(cluster, rq);
}

/* This check is cheaper than a request for EXPIRY_AT_ONCE pins, and most ticks find no pin. The
 * peer stops resting shortly before an expiry, so that the pin is removed on time. */
static bool has_expired_pins(const struct cluster *cluster, const struct store_txn *txn)
{
	const int64_t now_s = atomic_load(&cluster->expiry->now_s);
	int64_t second = cluster->expiry->second;
	uint64_t serial = cluster->expiry->serial;

	if (due_next(txn, DUE_EXPIRY, &second, &serial) < 0)
		return false;
	if (second > now_s && second <= now_s + PACE_REST_MS / 1000)
		pace_note_work(cluster->opt.pace);
	return second <= now_s;
}

void expiry_stop(struct cluster *cluster)
{
	int64_t total_ms;

	if (cluster->expiry->unheard_ms == 0)
		return;
	total_ms = unheard_total_ms(cluster, clock_mono_ms());
	if (total_ms - cluster->expiry->unheard_saved_ms >= UNHEARD_STOP_MS)
		unheard_save(cluster, total_ms);
}

void expiry_tick(struct cluster *cluster)
{
	uint64_t now = uv_now(cluster->opt.loop);
	struct candidates_view *view;
	struct store_txn *txn;

	confirm_date(cluster);
	if (cluster->opt.offline)
		return;
	/* A follower removes no pins, but its records need a date to end. */
	if (cluster->opt.config->follower_mode) {
		atomic_store(&cluster->expiry->now_s, clock_now_s());
		return;
	}
	atomic_store(&cluster->expiry->now_s, cluster_time_s(cluster));
	/* The expiry of a newcomer's pin must not remove a pin of the cluster with that CID. */
	if (cluster->expiry->removing || newcomer_is_joining(newcomer_state(cluster)))
		return;
	if (now >= cluster->expiry->again_ms) {
		cluster->expiry->second = 0;
		cluster->expiry->serial = 0;
		cluster->expiry->again_ms =
		    now + (uint64_t)cluster->opt.config->state_sync_interval_ms;
	}
	if (store_read(cluster->opt.store, &txn) < 0)
		return;
	if (has_expired_pins(cluster, txn) && cluster_candidates(cluster, &view) == 0) {
		expiry_post(cluster, txn, view);
		candidates_view_free(view);
	}
	store_read_end(txn);
}

int expiry_new(struct cluster *cluster)
{
	cluster->expiry = calloc(1, sizeof(*cluster->expiry));
	return cluster->expiry ? 0 : -ENOMEM;
}

void expiry_free(struct cluster *cluster)
{
	if (cluster->expiry)
		clocks_clear(&cluster->expiry->clocks);
	free(cluster->expiry);
}

void expiry_problems(struct cluster *cluster, struct problems *problems)
{
	const int64_t ahead_s = cluster_clock_ahead_s(cluster);

	if (ahead_s > 0)
		problems_add(problems, PROBLEM_CLOCK_AHEAD, fact_number("seconds", ahead_s));
}
