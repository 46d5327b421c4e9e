/*
 * Removes expired pins. Each member removes the pins for which it is responsible. Each second it
 * checks the pins that have expired since the last check; every state_sync_interval, and after a
 * failure, all expired pins, since members join and leave, and pins arrive that have expired
 * already. A removal counts on all peers, so pins expire by the clock of the cluster (clocks.h).
 * Source: ipfs-cluster 1.1.6 cluster.go, StateSync; "Expiry" in docs/pinning.md.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/members/informer.h"
#include "cluster/members/monitor.h"
#include "cluster/members/newcomer.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "cluster/pins/responsible.h"
#include "store/pinset.h"
#include "types/hash.h"
#include "util/clock.h"
#include "util/path.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define EXPIRY_AT_ONCE 256 /* pins per operation */
#define EXPIRY_LOOK 4096   /* expired pins that are checked per tick */
#define HEARD_GAP_S 60     /* a longer jump of the cluster's time: this peer was away */
/* Time to receive what the others have changed meanwhile. Go peers announce it each minute. */
#define HEARD_WAIT_S (10 * 60)
#define UNHEARD_FILE "unheard"
#define UNHEARD_SAVE_MS (10 * 60 * 1000)  /* interval between two writes of it */
#define UNHEARD_START_MS (10 * 60 * 1000) /* time for the members to be heard after a start */
#define SILENT_MS (10 * 60 * 1000)        /* after this time, all members count as unheard */
#define JUMP_MS 60000                     /* a clock that moves by more has been set */
#define CORRECTED_NS (5 * 60 * NS_PER_S)  /* see expiry_confirms_clock */

/* ---- the cluster's time ---- */

static bool on_ping(void *arg, const struct metric *m)
{
	struct cluster *c = arg;

	if (!m->stranger && !m->noted && !peerid_equal(&m->peer, &c->opt.self))
		clocks_heard(&c->expiry->clocks, &m->peer, m->expire_ns, clock_boot_ms());
	return true;
}

static void update_clocks(struct cluster *c)
{
	uint64_t version = c->monitor ? monitor_version(c->monitor) : 0;

	if (version == c->expiry->version)
		return;
	c->expiry->version = version;
	monitor_each(c->monitor, MONITOR_PING, 0, on_ping, c);
}

/* Not from cluster_network, which knows the peerstore only some time after the start. */
static bool knows_others(const struct cluster *c)
{
	struct peerid members[2];

	if (cluster_has_peerset(c))
		return cluster_peerset(c, members, 2) > 1;
	if (!c->host)
		return false;
	for (size_t i = 0; i < c->opt.crdt->trusted_peers.n; i++)
		if (!peerid_equal(&c->opt.crdt->trusted_peers.v[i], &c->opt.self))
			return true;
	return cluster_known_others(c) > 0;
}

/* Returns the saved time for which this peer has been cut off. If the file is lost, the count
 * restarts, which does no harm. */
static int64_t unheard_load(const struct cluster *c)
{
	const int64_t max = CLOCKS_UNHEARD_NS / NS_PER_MS;
	struct buf text = BUF_INIT(0);
	int64_t ms = 0;

	if (path_read(path_in(c->opt.data_folder, UNHEARD_FILE).s, 32, &text, NULL) == 0 &&
	    buf_terminate(&text) == 0)
		ms = strtoll((const char *)text.data, NULL, 10);
	buf_deinit(&text);
	if (ms < 0)
		return 0;
	return ms < max ? ms : max;
}

static void unheard_save(struct cluster *c, int64_t ms)
{
	char text[32];
	int n = snprintf(text, sizeof(text), "%" PRId64 "\n", ms);

	path_write_atomic(path_in(c->opt.data_folder, UNHEARD_FILE).s, text, (size_t)n, 0600, NULL);
	c->expiry->unheard_saved_ms = ms;
}

static void unheard_end(struct cluster *c)
{
	if (!c->expiry->unheard_ended)
		c->expiry->unheard_ended =
		    unlink(path_in(c->opt.data_folder, UNHEARD_FILE).s) == 0 || errno == ENOENT;
}

/* How long this peer has run without hearing a member, also before its last starts: many computers
 * never run for a day at a time. */
static int64_t unheard_total_ms(struct cluster *c, int64_t mono_ms)
{
	struct expiry *x = c->expiry;
	int64_t total;

	if (x->unheard_ms == 0) {
		x->unheard_ms = mono_ms;
		x->unheard_before_ms = x->unheard_saved_ms = unheard_load(c);
		x->unheard_ended = false;
	}
	total = x->unheard_before_ms + mono_ms - x->unheard_ms;
	if (x->unheard_saved_ms < CLOCKS_UNHEARD_NS / NS_PER_MS &&
	    total - x->unheard_saved_ms >= UNHEARD_SAVE_MS)
		unheard_save(c, total);
	return total;
}

/* This peer's clock may be wrong by any time. While it hears none of the known members, as in the
 * first seconds or in a partition, nothing can confirm its clock, and it does not learn of pins
 * that are extended. So no pin expires for CLOCKS_UNHEARD_NS, and later pins expire so much later.
 * They can wait: connected members remove them. */
static int64_t unheard_time_ns(struct cluster *c, int64_t now_ns)
{
	int64_t mono_ms = clock_mono_ms();
	int64_t total_ms = unheard_total_ms(c, mono_ms);

	if (total_ms < CLOCKS_UNHEARD_NS / NS_PER_MS ||
	    mono_ms - c->expiry->unheard_ms < UNHEARD_START_MS)
		return INT64_MIN;
	return now_ns - CLOCKS_UNHEARD_NS;
}

/* A member that is cut off for longer misses changes: the others may extend pins meanwhile. */
static bool is_heard(const struct cluster *c, int64_t now_ns)
{
	int64_t ping_ms = (informer_ping_end_ns(c->opt.config) - now_ns) / NS_PER_MS;

	return clocks_silent_ms(&c->expiry->clocks, clock_boot_ms()) < SILENT_MS + ping_ms;
}

static int64_t cluster_time_s(struct cluster *c)
{
	int64_t now = clock_now_ns(), ahead, ahead_s, now_s;
	bool heard;

	update_clocks(c);
	heard = is_heard(c, now);
	ahead = clocks_ahead_ns(&c->expiry->clocks, now, clock_boot_ms());
	ahead_s = ahead / NS_PER_S;
	if (ahead_s > 0 && atomic_load(&c->expiry->ahead_s) == 0)
		log_warn("this peer's clock is %" PRId64
			 " s ahead of the other peers' clocks, which "
			 "decide when pins expire; correct the clock that is wrong",
			 ahead_s);
	atomic_store(&c->expiry->ahead_s, ahead_s);
	if (!heard && knows_others(c))
		return unheard_time_ns(c, now) / NS_PER_S;
	now_s = (now - ahead) / NS_PER_S;
	if (heard) {
		unheard_end(c);
		if (now_s > atomic_load(&c->expiry->now_s) + HEARD_GAP_S ||
		    now_s < c->expiry->heard_s) /* the clocks were set back */
			c->expiry->heard_s = now_s;
	}
	c->expiry->unheard_ms = 0;
	return now_s;
}

static int64_t ping_lifetime_ms(const struct cluster *c)
{
	const int64_t ping_ns = informer_ping_end_ns(c->opt.config) - clock_now_ns();

	return (ping_ns < MONITOR_TTL_MAX_NS ? ping_ns : MONITOR_TTL_MAX_NS) / NS_PER_MS;
}

static bool has_valid_ping(struct cluster *c)
{
	update_clocks(c);
	return clocks_silent_ms(&c->expiry->clocks, clock_boot_ms()) <= ping_lifetime_ms(c);
}

bool expiry_is_cut_off(struct cluster *c)
{
	return !has_valid_ping(c) && knows_others(c);
}

/* Pings show a clock that is far ahead only as "more than a day". So a large difference is not
 * corrected: this peer then leaves the counting to the others. */
bool expiry_confirms_clock(struct cluster *c, int64_t *ret_now_s)
{
	const int64_t now_ns = clock_now_ns();
	int64_t difference_ns;

	*ret_now_s = now_ns / NS_PER_S;
	if (!has_valid_ping(c))
		return !knows_others(c);
	difference_ns =
	    clocks_late_median_ns(&c->expiry->clocks, now_ns, clock_boot_ms(), ping_lifetime_ms(c));
	if (llabs(difference_ns) > CORRECTED_NS)
		return false;
	*ret_now_s = (now_ns + difference_ns) / NS_PER_S;
	return true;
}

uint64_t expiry_clock_run(struct cluster *c)
{
	const int64_t offset_ms = clock_now_ns() / NS_PER_MS - clock_boot_ms();
	struct expiry *x = c->expiry;

	if (x->run == 0 || llabs(offset_ms - x->run_offset_ms) > JUMP_MS) {
		x->run = 1 + (uint32_t)hash_short(&offset_ms,
						  sizeof(offset_ms)); /* it has a random key */
		x->run_offset_ms = offset_ms;
	}
	return x->run;
}

int64_t expiry_now_s(const struct cluster *c)
{
	return atomic_load(&c->expiry->now_s);
}

int64_t cluster_clock_ahead_s(const struct cluster *c)
{
	return atomic_load(&c->expiry->ahead_s);
}

/* ---- expired pins ---- */

static void expiry_removed(struct cluster_request *rq, int status)
{
	struct cluster *c = rq->cluster;

	c->expiry->removing = false;
	if (status < 0) {
		if (status != c->expiry->failure)
			log_warn("could not remove expired pins: %s; retrying", rq->error.msg);
		c->expiry->again_ms = 0;
	}
	c->expiry->failure = status < 0 ? status : 0;
	cluster_request_free(rq);
	if (status == 0 && !c->closing)
		expiry_tick(c); /* until no expired pin is left */
}

/* When a pin that expires at @second and was last changed at @changed_s is to be removed. Before
 * this peer heard the others again, they may have extended the pins that it had. */
static int64_t expiry_due(const struct expiry *x, int64_t second, int64_t changed_s)
{
	int64_t due = x->heard_s + HEARD_WAIT_S;
	bool is_old = second < x->heard_s || changed_s < x->heard_s - HEARD_GAP_S;

	return is_old && second < due ? due : second;
}

void expiry_set_guard(struct cluster *c, bool (*is_overdue)(const struct pin *pin, int64_t now))
{
	c->expiry->is_overdue = is_overdue;
}

static bool is_spared(const struct expiry *x, const struct pin_row *row, int64_t now)
{
	struct pin pin;
	bool spared;

	if (x->unheard_ms == 0 || !x->is_overdue)
		return false;
	pin_init(&pin);
	spared = pinset_decode(row, &pin, NULL) == 0 && !x->is_overdue(&pin, now);
	pin_deinit(&pin);
	return spared;
}

/* Continues where the last call stopped. Returns the number of items, at most one operation's. */
static size_t expiry_collect(struct cluster *c, const struct store_txn *t,
			     const struct candidates_view *v, struct cluster_item *items)
{
	struct expiry *x = c->expiry;
	int64_t now = atomic_load(&x->now_s), second = x->second, due;
	uint64_t serial = x->serial;
	struct pin_row row;
	size_t n = 0;

	for (unsigned i = 0; n < EXPIRY_AT_ONCE && i < EXPIRY_LOOK; i++) {
		struct cid *cid = &items[n].pin.cid;

		if (due_next(t, DUE_EXPIRY, &second, &serial) < 0 || second > now)
			break;
		x->second = second;
		x->serial = serial;
		if (pinset_row(t, serial, &row) < 0 ||
		    cid_from_bytes(row.cid, row.cid_len, cid, NULL) < 0)
			continue;
		due = expiry_due(x, second, row.timestamp);
		if (due > now || !responsible_is_self(c, v, false, cid, due, now) ||
		    is_spared(x, &row, now))
			continue;
		items[n].unpin = items[n].if_pinned = true; /* another member may be faster */
		n++;
	}
	return n;
}

static void expiry_post(struct cluster *c, const struct store_txn *t,
			const struct candidates_view *v)
{
	struct cluster_request *rq = cluster_change_new(EXPIRY_AT_ONCE);

	if (!rq)
		return;
	rq->n_items = expiry_collect(c, t, v, rq->items);
	if (rq->n_items == 0) {
		cluster_request_free(rq);
		return;
	}
	cluster_change_of(rq)->kind = CHANGE_EXPIRY;
	rq->done = expiry_removed;
	c->expiry->removing = true;
	cluster_post(c, rq);
}

/* Cheap, unlike a request for EXPIRY_AT_ONCE pins: each second there is mostly none. */
static bool has_expired_pins(const struct expiry *x, const struct store_txn *t)
{
	int64_t second = x->second;
	uint64_t serial = x->serial;

	return due_next(t, DUE_EXPIRY, &second, &serial) == 0 && second <= atomic_load(&x->now_s);
}

void expiry_tick(struct cluster *c)
{
	uint64_t now = uv_now(c->opt.loop);
	struct candidates_view *v;
	struct store_txn *t;

	if (c->opt.offline || c->opt.config->follower_mode)
		return;
	atomic_store(&c->expiry->now_s, cluster_time_s(c));
	/* The expiry of a newcomer's pin must not remove a pin of the cluster with that CID. */
	if (c->expiry->removing || newcomer_state(c) == NEWCOMER_JOINING)
		return;
	if (now >= c->expiry->again_ms) {
		c->expiry->second = 0;
		c->expiry->serial = 0;
		c->expiry->again_ms = now + (uint64_t)c->opt.config->state_sync_interval_ms;
	}
	if (store_read(c->opt.store, &t) < 0)
		return;
	if (has_expired_pins(c->expiry, t) && cluster_candidates(c, &v) == 0) {
		expiry_post(c, t, v);
		candidates_view_free(v);
	}
	store_read_end(t);
}

int expiry_new(struct cluster *c)
{
	c->expiry = calloc(1, sizeof(*c->expiry));
	return c->expiry ? 0 : -ENOMEM;
}

void expiry_free(struct cluster *c)
{
	if (c->expiry)
		clocks_clear(&c->expiry->clocks);
	free(c->expiry);
}
