/* Tests the table of the CIDs that clients are uploading, and the parts of CAR files. */
#include "tests/lib/unit.h"

#include "cluster/pins/uploads.h"
#include "store/parts.h"
#include "store/status.h"
#include "tests/unit/cluster/change_fixture.h"

#define CIDS 1000

/* Asserts that the uploads of exactly the first @n CIDs are running. */
static void assert_running(struct fix *f, const struct cid cids[CIDS], size_t n)
{
	uv_run(&f->store.loop, UV_RUN_NOWAIT);
	for (size_t i = 0; i < CIDS; i++)
		assert_int_equal(i < n, uploads_is_running(f->cluster, &cids[i]));
}

TEST_OF(an_upload_runs_until_its_last_client_ends_it, struct fix, f, setup, teardown)
{
	static struct cid cids[CIDS];

	for (unsigned i = 0; i < CIDS; i++)
		store_fix_cid(i, &cids[i]);
	open_cluster(f);
	assert_running(f, cids, 0);
	uploads_begin(f->cluster, cids, CIDS);
	uploads_begin(f->cluster, cids, 100);
	assert_running(f, cids, CIDS);
	uploads_end(f->cluster, cids, CIDS);
	assert_running(f, cids, 100);
	uploads_forget(f->cluster, cids + 50, 50);
	assert_running(f, cids, 50); /* Closing the cluster has to free these. */
}

static struct part part_of(unsigned root, unsigned guard)
{
	struct part part = { .uploaded_ns = 1 };

	store_fix_cid(root, &part.root);
	store_fix_cid(guard, &part.guard);
	return part;
}

TEST_OF(a_guard_is_unpinned_when_its_last_part_ends, struct store_fix, f, store_fix_begin,
	store_fix_end)
{
	const struct part parts[] = { part_of(1, 10), part_of(1, 11), part_of(2, 11) };
	struct store_txn *txn = store_fix_write(f);
	struct part_place place = { .root = { 0 } };
	struct unpin_row unpin;
	struct part part;

	for (size_t i = 0; i < 3; i++)
		assert_int_equal(parts_put(txn, &parts[i]), 0);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(parts_next_root(txn, &place, &part), i < 2 ? 0 : -ENOENT);
	assert_int_equal(parts_end(txn, &parts[0].root, NULL), 0);
	assert_int_equal(parts_find_guard(txn, &parts[0].guard), -ENOENT);
	assert_int_equal(unpin_find(txn, &parts[0].guard, &unpin), 0);
	assert_int_equal(parts_find_guard(txn, &parts[2].guard), 0);
	assert_int_equal(unpin_find(txn, &parts[2].guard, &unpin), -ENOENT);
	assert_int_equal(parts_end(txn, &parts[2].root, NULL), 0);
	assert_int_equal(unpin_find(txn, &parts[2].guard, &unpin), 0);
	store_abort(txn);
}
