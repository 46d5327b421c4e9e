/* Sharded content: a meta-pin, its cluster DAG and its shards are kept and removed together. */
#include "tests/lib/unit.h"

#include "cluster/context/request.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "tests/unit/cluster/change_fixture.h"

#define META 100 /* numbers of CIDs: the content, then its parts */
#define DAG 101
#define SHARD 102
#define SHARDS 40

static void put(struct store_txn *t, unsigned i, enum pin_type type, const char *name,
		unsigned reference, int64_t expire_at)
{
	struct pin p;

	pin_init(&p);
	store_fix_pin(&p, i, name);
	p.type = type;
	p.expire_at = expire_at;
	if (reference)
		store_fix_cid(reference, &p.reference);
	store_fix_set(t, &p, 0);
	pin_deinit(&p);
}

/* Creates the pins that the reference makes for sharded content, from CID @at on. */
static void add_content(struct fix *f, unsigned at, const char *name, int64_t expire_at)
{
	struct store_txn *t = store_fix_write(&f->store);
	char text[64];

	put(t, at, PIN_TYPE_META, name, at + 1, expire_at);
	snprintf(text, sizeof(text), "%s-clusterDAG", name);
	put(t, at + 1, PIN_TYPE_CLUSTERDAG, text, at, expire_at);
	for (unsigned i = 0; i < SHARDS; i++) {
		snprintf(text, sizeof(text), "%s-shard-%u", name, i);
		put(t, at + 2 + i, PIN_TYPE_SHARD, text, i ? at + 1 + i : 0, expire_at);
	}
	assert_int_equal(0, store_commit(t));
}

static unsigned count(struct fix *f)
{
	struct store_txn *t = store_fix_read(&f->store);
	unsigned n = (unsigned)store_info(t)->pins;

	store_read_end(t);
	return n;
}

static int unpin(struct fix *f, unsigned i)
{
	return run(f, change_of(i, true));
}

TEST_WITH(a_part_is_not_removed_by_itself, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	add_content(f, META, "big", PIN_TIME_UNSET);
	assert_int_equal(-EBUSY, unpin(f, SHARD + 3));
	assert_int_equal(-EBUSY, unpin(f, DAG));
	assert_int_equal(SHARDS + 2, count(f));
	assert_non_null(strstr(f->reason, "a part of sharded content"));
}

TEST_WITH(the_parts_go_with_their_meta_pin, setup, teardown)
{
	struct fix *f = *state;

	f->max_unpins = 1; /* the unpin counts as one removal */
	open_cluster(f);
	see_peers(f, 4);
	add_content(f, META, "big", PIN_TIME_UNSET);
	assert_int_equal(0, pin(f, 1));
	assert_int_equal(0, unpin(f, META));
	assert_int_equal(1, count(f));
	assert_true(pinned(f, 1));
}

TEST_WITH(an_undo_brings_the_parts_back_with_their_meta_pin, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	add_content(f, META, "big", PIN_TIME_UNSET);
	assert_int_equal(0, unpin(f, META));
	assert_int_equal(0, undo_removals(f));
	assert_int_equal(SHARDS + 2, count(f));
	assert_int_equal(-EBUSY, unpin(f, SHARD + 3));
}

TEST_WITH(parts_whose_meta_pin_is_missing_can_be_removed, setup, teardown)
{
	struct fix *f = *state;
	struct store_txn *t;
	struct cid cid;

	open_cluster(f);
	add_content(f, META, "big", PIN_TIME_UNSET);
	t = store_fix_write(&f->store);
	store_fix_cid(META, &cid);
	store_fix_unset(t, &cid);
	assert_int_equal(0, store_commit(t));
	assert_int_equal(0, unpin(f, SHARD + 3));
	assert_int_equal(0, unpin(f, DAG));
	assert_int_equal(SHARDS - 1, count(f));
}

/* Uploads without a name have parts of equal names. */
TEST_WITH(shards_that_may_be_of_other_content_stay_until_that_goes, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	add_content(f, META, "", PIN_TIME_UNSET);
	add_content(f, META + 100, "", PIN_TIME_UNSET);
	assert_int_equal(0, unpin(f, META));
	assert_false(pinned(f, DAG));
	assert_true(pinned(f, SHARD));
	assert_int_equal(-EBUSY, unpin(f, SHARD + 100));
	assert_int_equal(0, unpin(f, META + 100));
	assert_int_equal(0, count(f));
}

TEST_WITH(a_batch_may_name_the_parts_together_with_their_meta_pin, setup, teardown)
{
	struct fix *f = *state;
	struct cluster_request *rq = cluster_change_new(SHARDS + 2);

	assert_non_null(rq);
	open_cluster(f);
	add_content(f, META, "big", PIN_TIME_UNSET);
	for (unsigned i = 0; i < SHARDS + 2; i++) {
		rq->items[i].unpin = true;
		store_fix_cid(META + SHARDS + 1 - i, &rq->items[i].pin.cid);
	}
	assert_int_equal(0, run(f, rq));
	assert_int_equal(0, count(f));
}

/* The second half of an edit by mv from another file system, which removes the pin first. */
static int write_again(struct fix *f, unsigned meta, int32_t copies)
{
	struct cluster_request *rq = change_of(meta, false);

	rq->items[0].returns = true;
	rq->items[0].pin.type = PIN_TYPE_META;
	rq->items[0].pin.replication_min = rq->items[0].pin.replication_max = copies;
	rq->items[0].keys.given |= PIN_KEY_TYPE;
	store_fix_cid(meta + 1, &rq->items[0].pin.reference);
	return run(f, rq);
}

TEST_WITH(an_edit_of_the_meta_pin_that_removes_it_first_keeps_the_parts, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	add_content(f, META, "big", PIN_TIME_UNSET);
	assert_int_equal(0, unpin(f, META));
	assert_int_equal(0, count(f));
	assert_int_equal(0, write_again(f, META, 1));
	assert_int_equal(SHARDS + 2, count(f));
	assert_int_equal(-EBUSY, unpin(f, SHARD));
}

TEST_WITH(the_parts_also_return_after_a_refused_edit, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	add_content(f, META, "big", PIN_TIME_UNSET);
	assert_int_equal(0, unpin(f, META));
	assert_int_equal(-ENOSPC, write_again(f, META, 9));
	assert_int_equal(0, write_again(f, META, 1)); /* restores the previous pin */
	assert_int_equal(SHARDS + 2, count(f));
}

/* Like programs that write several files in parallel. */
TEST_WITH(edits_of_several_meta_pins_may_overlap, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	see_peers(f, 4);
	add_content(f, META, "big", PIN_TIME_UNSET);
	add_content(f, META + 100, "large", PIN_TIME_UNSET);
	assert_int_equal(0, unpin(f, META));
	assert_int_equal(0, unpin(f, META + 100));
	assert_int_equal(0, count(f));
	assert_int_equal(0, write_again(f, META, 1));
	assert_int_equal(0, write_again(f, META + 100, 1));
	assert_int_equal(2 * (SHARDS + 2), count(f));
}

static int one_unpin(void *arg, struct cluster_item *ret, struct err *e)
{
	struct fix *f = arg;

	if (f->from_source == 0)
		return 0;
	ret->unpin = true;
	store_fix_cid(f->from_source, &ret->pin.cid);
	f->from_source = 0;
	return 1;
}

static int unpin_in_large_batch(struct fix *f, unsigned i)
{
	struct cluster_request *rq = cluster_change_new(0);

	assert_non_null(rq);
	f->from_source = i;
	cluster_change_of(rq)->source = (struct cluster_source){ .next = one_unpin, .arg = f };
	return run(f, rq);
}

TEST_WITH(a_large_batch_does_the_same, setup, teardown)
{
	struct fix *f = *state;

	open_cluster(f);
	add_content(f, META, "big", PIN_TIME_UNSET);
	assert_int_equal(-EBUSY, unpin_in_large_batch(f, SHARD));
	assert_int_equal(SHARDS + 2, count(f));
	assert_int_equal(0, unpin_in_large_batch(f, META));
	assert_int_equal(0, count(f));
}

static void expire(struct fix *f)
{
	f->cluster->expiry->again_ms = 0;
	do {
		expiry_tick(f->cluster);
		while (f->cluster->expiry->removing)
			uv_run(&f->store.loop, UV_RUN_ONCE);
	} while (f->cluster->expiry->again_ms == 0);
}

TEST_WITH(parts_expire_with_their_meta_pin, setup, teardown)
{
	struct fix *f = *state;
	struct store_txn *t;

	open_cluster(f);
	add_content(f, META, "big", 2000000);
	t = store_fix_write(&f->store);
	put(t, META, PIN_TYPE_META, "big", DAG, PIN_TIME_UNSET); /* the content is pinned again */
	assert_int_equal(0, store_commit(t));
	expire(f);
	assert_int_equal(SHARDS + 2, count(f));
	t = store_fix_write(&f->store);
	put(t, META, PIN_TYPE_META, "big", DAG, 2000000);
	put(t, SHARD, PIN_TYPE_SHARD, "big-shard-0", 0, PIN_TIME_UNSET);
	assert_int_equal(0, store_commit(t));
	expire(f);
	assert_int_equal(0, count(f));
}
