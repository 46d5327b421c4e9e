/* Removing expired pins, which only the responsible member does for a pin. */
#include "tests/lib/unit.h"

#include "cluster/context/request.h"
#include "cluster/members/clocks.h"
#include "cluster/members/informer.h"
#include "cluster/members/monitor.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "tests/unit/cluster/change_fixture.h"
#include "types/versions/version_info.h"

#define MANY 40

/* Imported, because a pin that has already expired cannot be created. */
static void pin_that_expired_at(struct fix *f, unsigned i, int64_t at)
{
	struct cluster_request *rq = cluster_change_new(1);

	assert_non_null(rq);
	fill_item(&rq->items[0], i);
	rq->items[0].pin.timestamp = 1000000 + i;
	rq->items[0].pin.expire_at = at;
	rq->items[0].keys.given |= PIN_KEY_TIMESTAMP | PIN_KEY_EXPIRE_AT;
	assert_int_equal(0, run(f, rq));
}

static void pin_that_expired(struct fix *f, unsigned i)
{
	pin_that_expired_at(f, i, 2000000 + i);
}

static void expire(struct fix *f)
{
	expiry_tick(f->cluster);
	while (f->cluster->expiry->removing)
		uv_run(&f->store.loop, UV_RUN_ONCE);
}

TEST_WITH(an_expired_pin_is_removed_by_the_closest_of_the_trusted_members, setup, teardown)
{
	struct fix *f = *state;
	struct peerid other = peer(3);
	unsigned left = 0;

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired_at(f, i, clock_now_s() - 60);
	expire(f);
	for (unsigned i = 1; i <= MANY; i++) {
		assert_int_equal(!closest(i, 1, 3), pinned(f, i));
		left += pinned(f, i);
	}
	assert_in_range(left, 1, MANY - 1);

	/* The other member is down: its pins are removed at the next complete check. */
	monitor_forget(f->monitor, &other);
	expire(f);
	assert_true(closest(1, 1, 3) || pinned(f, 1));
	f->cluster->expiry->again_ms = 0;
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		assert_false(pinned(f, i));
}

TEST_WITH(versions_that_expire_together_are_removed_in_small_groups, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *rq = cluster_change_new(MANY);
	unsigned ticks = 0, left = MANY;

	open_cluster(f);
	see_peers(f, 1);
	assert_non_null(rq);
	for (unsigned i = 0; i < MANY; i++) {
		const struct version_info info = { .end = VERSION_REPLACED, .replaced = 1000000 };

		fill_item(&rq->items[i], i + 1);
		rq->items[i].pin.timestamp = 1000000;
		rq->items[i].pin.expire_at = 2000000;
		rq->items[i].pin.replication_min = rq->items[i].pin.replication_max = -1;
		rq->items[i].keys.given |= PIN_KEY_TIMESTAMP | PIN_KEY_EXPIRE_AT;
		assert_int_equal(0, version_info_write(&rq->items[i].pin, &info));
	}
	assert_int_equal(0, run(f, rq));
	while (left > 0 && ticks++ < MANY) {
		const unsigned before = left;

		expire(f);
		left = 0;
		for (unsigned i = 1; i <= MANY; i++)
			left += pinned(f, i);
		assert_in_range(before - left, 1, 16);
	}
	assert_int_equal(3, ticks);
}

/* It may be a follower. */
TEST_WITH(what_the_closest_member_leaves_is_removed_by_the_next, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired_at(f, i, clock_now_s() - 3 * HOUR_MS / 1000);
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		assert_false(pinned(f, i));
}

/* A ping of peer 3, whose clock is @behind seconds behind ours. */
static void hear_clock(struct fix *f, int64_t behind)
{
	struct metric m = { .name = "ping",
			    .name_len = 4,
			    .peer = peer(3),
			    .value = "{}",
			    .value_len = 2,
			    .expire_ns = informer_ping_end_ns(&f->config) - behind * NS_PER_S,
			    .valid = true };

	assert_int_equal(0, monitor_put(f->monitor, &m, clock_now_ns()));
}

TEST_WITH(a_clock_ahead_of_that_of_the_members_ends_no_pin_early, setup, teardown)
{
	const int64_t since = clock_now_s() - 2000000 + 600; /* all pins expire later */
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired(f, i);
	hear_clock(f, since);
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		assert_true(pinned(f, i));
	assert_in_range(cluster_clock_ahead_s(f->cluster), since - 60, since + 60);
	hear_clock(f, since - 3600);
	expire(f);
	f->cluster->expiry->heard_s = 0; /* for long enough */
	f->cluster->expiry->again_ms = 0;
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		assert_false(pinned(f, i));
}

static unsigned left_after(struct fix *f, int64_t seconds)
{
	unsigned left = 0;

	f->cluster->expiry->heard_s -= seconds;
	f->cluster->expiry->again_ms = 0;
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		left += pinned(f, i);
	return left;
}

/* The others may have extended it: their changes arrive after their first pings. */
TEST_WITH(what_expired_while_this_peer_was_off_waits, setup, teardown)
{
	struct fix *f = *state;
	unsigned left;

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired_at(f, i, clock_now_s() - 100 * HOUR_MS / 1000);
	hear_clock(f, 0);
	assert_int_equal(MANY, left_after(f, 0));
	see_peers(f, 4); /* for longer than this ping is valid */
	assert_int_equal(MANY, left_after(f, 500));
	left = left_after(f, 200);
	assert_in_range(left, 1, MANY - 1);
	for (unsigned i = 1; i <= MANY; i++)
		assert_int_equal(!closest(i, 1, 3), pinned(f, i));
	assert_int_equal(left, left_after(f, HOUR_MS / 1000));
	assert_int_equal(0, left_after(f, HOUR_MS / 1000));
}

static size_t two_members(struct consensus *c, struct peerid *ret, size_t max)
{
	ret[0] = peer(1);
	ret[1] = peer(3);
	return 2;
}

static void remove_none(struct consensus *c, struct consensus_peer *p)
{
}

/* After a start, a wrong clock would remove the pins of all before the first ping arrives. */
static void hear_nobody(struct fix *f, struct consensus_ops *ops)
{
	struct peerid other = peer(3);

	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired(f, i);
	monitor_forget(f->monitor, &other);
	*ops = rehearsing_ops;
	ops->members = two_members;
	ops->remove = remove_none;
	f->engine.base.ops = ops;
}

TEST_WITH(a_peer_that_has_heard_no_member_yet_removes_nothing, setup, teardown)
{
	struct consensus_ops ops;
	struct fix *f = *state;

	hear_nobody(f, &ops);
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		assert_true(pinned(f, i));
	f->cluster->expiry->unheard_ms -= 25 * HOUR_MS; /* a day later */
	expire(f);
	for (unsigned i = 1; i <= MANY; i++)
		assert_false(pinned(f, i));
	f->engine.base.ops = &rehearsing_ops;
}

TEST_WITH(what_expires_during_a_short_suspend_waits, setup, teardown)
{
	struct fix *f = *state;

	clock_fake(NULL); /* the time advances */
	open_cluster(f);
	see_peers(f, 4);
	hear_clock(f, 0);
	expire(f);
	f->cluster->expiry->heard_s = 0;
	atomic_store(&f->cluster->expiry->now_s, clock_now_s() - 300);
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired_at(f, i, clock_now_s() - 200);
	assert_int_equal(MANY, left_after(f, 0));
	assert_int_equal(0, left_after(f, HOUR_MS / 1000));
}

/* It may have been extended too: heads of Go peers arrive up to two minutes later. */
TEST_WITH(what_expires_just_after_a_return_waits, setup, teardown)
{
	struct fix *f = *state;
	int64_t now;

	clock_fake(NULL); /* the time advances */
	now = clock_now_s();
	open_cluster(f);
	see_peers(f, 4);
	hear_clock(f, 0);
	expire(f);
	f->cluster->expiry->heard_s = now - 300;
	for (unsigned i = 1; i <= MANY; i++)
		pin_that_expired_at(f, i, now - 200);
	assert_int_equal(MANY, left_after(f, 0));
	left_after(f, 400);
	assert_int_equal(0, left_after(f, HOUR_MS / 1000));
}

/* As in a partition, or during a suspend: the others may have extended the pins meanwhile. */
TEST_WITH(what_expires_while_no_member_is_heard_any_more_waits, setup, teardown)
{
	struct peerid other = peer(3);
	struct consensus_ops ops;
	struct fix *f = *state;

	hear_nobody(f, &ops);
	hear_clock(f, 0);
	expire(f);
	f->cluster->expiry->heard_s = 0; /* for long enough */
	f->cluster->expiry->clocks.v[0].heard_ms -= HOUR_MS;
	assert_int_equal(MANY, left_after(f, 0));
	/* A connection does not confirm the clock. */
	monitor_note_connected(f->monitor, &other, clock_now_ns(), clock_now_ns() + 20 * NS_PER_S);
	assert_int_equal(MANY, left_after(f, 0));
	assert_int_equal(0, f->cluster->expiry->heard_s);
	hear_clock(f, -1);
	assert_int_equal(MANY, left_after(f, 0));
	assert_int_equal(0, left_after(f, 3 * HOUR_MS / 1000));
	f->engine.base.ops = &rehearsing_ops;
}

static void run_for_hours(struct fix *f, int64_t hours)
{
	f->cluster->expiry->unheard_ms = 0; /* as after a start */
	expire(f);
	assert_true(pinned(f, 1));
	f->cluster->expiry->unheard_ms -= hours * HOUR_MS;
	expire(f);
}

TEST_WITH(a_lone_peer_that_is_off_at_night_removes_expired_pins, setup, teardown)
{
	struct consensus_ops ops;
	struct fix *f = *state;

	hear_nobody(f, &ops);
	run_for_hours(f, 15);
	assert_true(pinned(f, 1));
	run_for_hours(f, 15);
	assert_false(pinned(f, 1));
	f->engine.base.ops = &rehearsing_ops;
}

TEST_WITH(a_member_that_is_heard_begins_the_day_anew, setup, teardown)
{
	struct consensus_ops ops;
	struct fix *f = *state;

	hear_nobody(f, &ops);
	run_for_hours(f, 15);
	hear_clock(f, clock_now_s() - 2000000 + 600); /* all pins expire later */
	expire(f);
	clocks_clear(&f->cluster->expiry->clocks);
	run_for_hours(f, 15);
	assert_true(pinned(f, 1));
	f->engine.base.ops = &rehearsing_ops;
}

TEST_WITH(a_follower_removes_no_expired_pin, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 2);
	pin_that_expired(f, 1);
	f->config.follower_mode = true;
	expire(f);
	assert_true(pinned(f, 1));
}

TEST_WITH(expired_pins_are_removed_after_an_import, setup, teardown)
{
	struct peerid other = peer(3);
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	pin_that_expired(f, 1);
	monitor_forget(f->monitor, &other);
	f->cluster->large_changes = 1;
	expiry_tick(f->cluster);
	while (list_empty(&f->cluster->requests.waiting))
		uv_run(&f->store.loop, UV_RUN_ONCE);
	assert_true(pinned(f, 1));
	f->cluster->large_changes = 0;
	assert_int_equal(0, run(f, cluster_request_new(CLUSTER_ALLOW)));
	while (f->cluster->expiry->removing)
		uv_run(&f->store.loop, UV_RUN_ONCE);
	assert_false(pinned(f, 1));
}
