/* Changes of a peer among others, from the request to the store. */
#include "tests/lib/unit.h"

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/import/import.h"
#include "cluster/journal/journal.h"
#include "cluster/pins/change.h"
#include "store/export.h"
#include "tests/unit/cluster/change_fixture.h"
#include "types/pin_json.h"

TEST_WITH(a_pin_is_allocated_by_what_the_monitor_knows, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, pin(f, 1));
	assert_on(f, 1, "43");
	/* The peer also uses what it has learned since. */
	see_peers(f, 5);
	assert_int_equal(0, pin(f, 2));
	assert_on(f, 2, "54");
	assert_on(f, 1, "43");
}

/* Pins CID 2 as the new version of CID 1, on peer @on. */
static void update_on(struct fix *f, unsigned on)
{
	struct cluster_request *rq = change_of(2, false);
	struct peerid named = peer(on);
	struct pin *pin = &rq->items[0].pin;

	store_fix_cid(1, &pin->pin_update);
	pin->user_allocations = &named;
	pin->n_user_allocations = 1;
	rq->items[0].keys.given |= PIN_KEY_PIN_UPDATE | PIN_KEY_USER_ALLOCATIONS;
	assert_int_equal(0, run(f, rq));
}

/* Most blocks may be the same, and only this peer may have them. */
TEST_WITH(the_peer_with_the_old_version_keeps_the_new_one_until_another_has_it, setup, teardown)
{
	struct fix *f = *state;

	f->config.replication_factor_min = f->config.replication_factor_max = 1;
	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, pin(f, 1));
	assert_on(f, 1, "4");
	update_on(f, 2);
	assert_on(f, 2, "24");
}

TEST_WITH(an_update_adds_no_peer_beside_one_that_has_the_old_version, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, pin(f, 1));
	assert_on(f, 1, "43");
	update_on(f, 2);
	assert_on(f, 2, "42");
}

TEST_WITH(trust_is_asked_for_where_it_counts, setup, teardown)
{
	struct fix *f = *state;

	f->config.pin_only_on_trusted_peers = true;
	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, pin(f, 1));
	assert_on(f, 1, "31");
}

TEST_WITH(too_few_peers_are_told_in_the_answer, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 1);
	assert_int_equal(-ENOSPC, pin(f, 1));
	assert_string_equal("not enough peers to allocate CID. Needed at least: 2. Wanted at most: "
			    "2. Available candidates: 1. See logs for more info.",
			    f->reason);
}

TEST_WITH(a_follower_is_told_that_it_is_one, setup, teardown)
{
	struct fix *f = *state;

	f->config.follower_mode = true;
	open_cluster(f);
	assert_int_equal(-EROFS, pin(f, 1));
	assert_non_null(strstr(f->reason, "follower"));
}

/* ---- decisions that are repeated on another state ---- */

static unsigned audited(struct fix *f, const char *word)
{
	static char text[1 << 20];
	uint64_t start, end;
	int64_t mtime;
	unsigned n = 0;
	ssize_t len;

	journal_range(cluster_audit(f->cluster), &start, &end, &mtime);
	len = journal_read(cluster_audit(f->cluster), start, 0, text, sizeof(text) - 1);
	assert_true(len >= 0);
	text[len] = '\0';
	for (const char *p = text; (p = strstr(p, word)); p++)
		n++;
	return n;
}

TEST_WITH(a_change_that_is_decided_again_counts_once, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *rq = cluster_change_new(3);

	f->max_unpins = 2;
	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= 3; i++)
		assert_int_equal(0, pin(f, i));
	for (unsigned i = 0; i < 3; i++)
		fill_item(&rq->items[i], i + 1);
	rq->items[0].unpin = rq->items[1].unpin = true;
	rq->items[2].pin.name.p = "y";
	/* The third change has no effect any more. */
	decide_twice(f, change_of(3, false));
	f->engine.between->items[0].pin.name.p = "y";
	assert_int_equal(0, run(f, rq));
	assert_false(pinned(f, 1) || pinned(f, 2));
	assert_true(pinned(f, 3));
	assert_int_equal(2, audited(f, "\"after\":null"));
	assert_int_equal(3 + 2 + 1, audited(f, "\"change\""));
	/* Two removals of the burst were counted, so the next one is refused. */
	assert_int_equal(-EPERM, run(f, change_of(3, true)));
	assert_non_null(strstr(f->reason, "2 of 3 pins already removed"));
}

TEST_WITH(a_refusal_counts_where_it_is_still_true, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	decide_twice(f, change_of(1, false)); /* not pinned yet */
	assert_int_equal(0, run(f, change_of(1, true)));
	assert_string_equal("", f->reason);
	assert_false(pinned(f, 1));
	assert_int_equal(0, pin(f, 2));
	decide_twice(f, change_of(2, true)); /* still pinned */
	assert_int_equal(-ENOENT, run(f, change_of(2, true)));
	assert_string_equal("pin is not part of the pinset", f->reason);
	assert_int_equal(2, audited(f, "\"after\":null"));
}

/* A request that undoes the pinning of CID @i, as it is now. */
static struct cluster_request *undo_of(struct fix *f, unsigned i)
{
	struct cluster_request *rq = change_of(i, true);
	struct store_txn *t = store_fix_read(&f->store);
	struct pin_row row;
	struct pin pin;

	pin_init(&pin);
	assert_int_equal(0, pinset_find(t, &rq->items[0].pin.cid, &row));
	assert_int_equal(0, pinset_decode(&row, &pin, NULL));
	rq->items[0].reverts = true;
	rq->items[0].left = change_state(&pin);
	pin_deinit(&pin);
	store_read_end(t);
	return rq;
}

TEST_WITH(an_undo_skips_a_pin_that_was_changed_in_the_same_moment, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, pin(f, 1));
	decide_twice(f, change_of(1, false));
	f->engine.between->items[0].pin.name.p = "y";
	assert_int_equal(0, run(f, undo_of(f, 1)));
	assert_true(pinned(f, 1));
	assert_int_equal(0, run(f, undo_of(f, 1)));
	assert_false(pinned(f, 1));
}

TEST_WITH(removals_that_may_still_be_committed_count, setup, teardown)
{
	struct fix *f = *state;

	f->max_unpins = 2;
	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= 3; i++)
		assert_int_equal(0, pin(f, i));
	time_out(f);
	assert_int_equal(-ETIMEDOUT, run(f, change_of(1, true)));
	assert_int_equal(1, audited(f, "\"after\":null"));
	assert_int_equal(1, audited(f, "no quorum"));
	assert_int_equal(0, run(f, change_of(2, true)));
	assert_int_equal(-EPERM, run(f, change_of(3, true)));
}

/* Opens a peer with three pins, whose limit is reached because it has removed the first one. */
static void reach_limit(struct fix *f)
{
	f->max_unpins = 1;
	open_cluster(f);
	see_peers(f, 4);
	for (unsigned i = 1; i <= 3; i++)
		assert_int_equal(0, pin(f, i));
	assert_int_equal(0, run(f, change_of(1, true)));
}

TEST_WITH(with_batching_a_loop_edits_pins_within_one_batch, setup, teardown)
{
	struct fix *f = *state;
	struct store_txn *txn;

	f->crdt.max_batch_size = 1000;
	f->crdt.max_batch_age_ms = HOUR_MS;
	reach_limit(f);
	for (unsigned i = 1; i <= 10; i++) {
		assert_int_equal(0, pin(f, 1));
		assert_int_equal(0, run(f, change_of(1, true)));
	}
	assert_int_equal(-EPERM, run(f, change_of(2, true)));
	txn = store_fix_read(&f->store);
	assert_true(store_info(txn)->pending > 20);
	store_read_end(txn);
}

TEST_WITH(a_new_pin_of_another_member_cancels_a_removal_when_it_arrives, setup, teardown)
{
	const struct consensus_events *events;
	struct buf lines = BUF_INIT(0);
	struct fix *f = *state;
	struct pin merged;

	reach_limit(f);
	assert_int_equal(-EPERM, run(f, change_of(2, true)));
	pin_init(&merged);
	store_fix_pin(&merged, 4, "x");
	merged.timestamp = clock_now_s() - 60;
	assert_int_equal(0, pin_json_change(NULL, &merged, &lines));
	events = cluster_consensus_events(f->cluster);
	events->others_changed(events->arg, &lines);
	assert_int_equal(0, run(f, change_of(2, true)));
	pin_deinit(&merged);
	buf_deinit(&lines);
}

TEST_WITH(changed_restored_checked_and_large_batches_of_pins_cancel_no_removal, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *changed = change_of(2, false), *restored = change_of(4, false),
			       *checked = change_of(5, false), *large = cluster_change_new(0);

	reach_limit(f);
	changed->items[0].pin.name.p = "y";
	assert_int_equal(0, run(f, changed));
	restored->items[0].as_it_was = true;
	assert_int_equal(0, run(f, restored));
	cluster_change_of(checked)->check = true;
	assert_int_equal(0, run(f, checked));
	f->from_source = 9;
	cluster_change_of(large)->source = (struct cluster_source){ .next = next_item, .arg = f };
	assert_int_equal(0, run(f, large));
	assert_int_equal(-EPERM, run(f, change_of(2, true)));
	assert_int_equal(0, pin(f, 10));
	assert_int_equal(0, run(f, change_of(2, true)));
}

TEST_WITH(a_large_batch_is_allocated_the_same_way, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *rq = cluster_change_new(0);

	open_cluster(f);
	see_peers(f, 4);
	f->from_source = 3;
	cluster_change_of(rq)->source = (struct cluster_source){ .next = next_item, .arg = f };
	assert_int_equal(0, run(f, rq));
	for (unsigned i = 1; i <= 3; i++)
		assert_on(f, i, "43");
}

TEST_WITH(an_import_that_raises_the_factors_adds_copies, setup, teardown)
{
	static const char options[] =
	    "{\"import\":{\"replication_factor_min\":3,\"replication_factor_max\":3}}\n";
	struct buf text = BUF_INIT(0);
	struct fix *f = *state;
	struct store_txn *t;
	struct import *im;
	struct export *x;

	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, pin(f, 1));
	assert_int_equal(0, buf_str(&text, options));
	t = store_fix_read(&f->store);
	assert_int_equal(0, buf_reserve(&text, 4096));
	assert_int_equal(0, export_new(t, &x));
	text.len += (size_t)export_read(x, 0, (char *)text.data + text.len, 4096);
	export_free(x);
	store_read_end(t);
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &im));
	assert_int_equal(0, import_feed(im, text.data, text.len, NULL));
	assert_int_equal(0, import_finish(im, NULL));
	buf_deinit(&text);
	assert_int_equal(0, run(f, cluster_import_new(im, false)));
	assert_on(f, 1, "432");
}

TEST_WITH(an_undo_keeps_the_holders_although_other_peers_have_more_space, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 2);
	assert_int_equal(0, pin(f, 1));
	assert_int_equal(0, run(f, change_of(1, true)));
	see_peers(f, 4);
	assert_int_equal(0, undo_removals(f));
	assert_on(f, 1, "21");
}

TEST_WITH(an_undo_keeps_a_holder_that_is_down, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 2);
	assert_int_equal(0, pin(f, 1));
	assert_int_equal(0, run(f, change_of(1, true)));
	fall_silent(f, 2);
	assert_int_equal(-ENOSPC, pin(f, 2));
	assert_int_equal(0, undo_removals(f));
	assert_on(f, 1, "21");
}
