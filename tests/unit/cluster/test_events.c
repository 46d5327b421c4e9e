#include "tests/lib/unit.h"

#include "cluster/context/context.h"
#include "cluster/events.h"
#include "cluster/pins/uploads.h"
#include "util/clock.h"

static struct consensus_sync now;

static void sync_state(struct consensus *c, struct consensus_sync *ret)
{
	*ret = now;
}

static bool caught_up(struct consensus *c)
{
	return now.coming == 0;
}

TEST(unpins_wait_for_missing_changes_also_while_no_peer_can_provide_them)
{
	static const struct consensus_ops ops = { .sync = sync_state, .caught_up = caught_up };
	struct consensus engine = { .ops = &ops };
	struct cluster c = { .consensus = &engine, .members = (struct members *)&engine };
	struct tracker_events ev = events_of_tracker(&c);

	assert_int_equal(uploads_new(&c), 0);
	assert_false(ev.is_behind(ev.arg, false));
	now = (struct consensus_sync){ .wanted = 1, .coming = 1 };
	assert_true(ev.is_behind(ev.arg, false));
	now = (struct consensus_sync){ .wanted = 1, .lost = 1, .lost_ms = clock_mono_ms() };
	assert_true(ev.is_behind(ev.arg, false));
	now.lost_ms -= TRACKER_BEHIND_MS; /* the block is lost for good */
	assert_false(ev.is_behind(ev.arg, false));
	uploads_free(&c);
}

TEST(unpins_wait_until_each_delay_has_ended)
{
	static const struct consensus_ops ops = { .sync = sync_state, .caught_up = caught_up };
	struct consensus engine = { .ops = &ops };
	struct cluster cluster = { .consensus = &engine, .members = (struct members *)&engine };
	struct tracker_events events = events_of_tracker(&cluster);

	now = (struct consensus_sync){ 0 };
	assert_int_equal(uploads_new(&cluster), 0);
	uploads_delay_unpins(&cluster, true);
	uploads_delay_unpins(&cluster, true);
	uploads_delay_unpins(&cluster, false);
	assert_true(events.is_behind(events.arg, false));
	uploads_delay_unpins(&cluster, false);
	assert_false(events.is_behind(events.arg, false));
	uploads_free(&cluster);
}
