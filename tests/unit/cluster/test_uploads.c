/* Tests the table of the CIDs that clients are uploading. */
#include "tests/lib/unit.h"

#include "cluster/pins/uploads.h"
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
