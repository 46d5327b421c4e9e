/* Checks of a version whose holders answer late. */
#include "tests/lib/unit.h"

#include "folders/safe.h"
#include "tests/unit/folders/versions_fixture.h"

static _Atomic int64_t mono_ms;
static struct cluster_request *query; /* the last query, which only the test ends */
static unsigned n_queries;

int64_t __wrap_clock_mono_ms(void);
void __wrap_cluster_post(struct cluster *cluster, struct cluster_request *rq);
void __real_cluster_post(struct cluster *cluster, struct cluster_request *rq);

/* Each reading takes a second, so that no check really waits. */
int64_t __wrap_clock_mono_ms(void)
{
	return atomic_fetch_add(&mono_ms, 1000);
}

void __wrap_cluster_post(struct cluster *cluster, struct cluster_request *rq)
{
	if (rq->verb != CLUSTER_STATUSES) {
		__real_cluster_post(cluster, rq);
		return;
	}
	query = rq;
	n_queries++;
}

/* Stores version 1, which this peer does not have, since it has no Kubo. */
static void start(struct fix *f)
{
	n_queries = 0;
	open_peer(f);
	edit(f, "site", NONE, 1);
}

static int check(struct err *e)
{
	const struct cid cid = version_cid(1);

	return safe_check(folders, &cid, e);
}

static void fail_query(void)
{
	query->done(query, err_set(&query->error, -EIO, "no holder"));
}

VERSIONS_TEST(a_check_returns_before_a_late_query_ends_and_a_later_check_takes_its_result)
{
	struct err e = { 0 };

	start(f);
	assert_int_equal(0, check(&e));
	assert_int_equal(0, check(&e));
	fail_query();
	assert_int_equal(-EIO, check(&e));
	assert_string_equal("no holder", e.msg);
	assert_int_equal(1, n_queries);
}

VERSIONS_TEST(a_failure_is_repeated_while_the_next_query_is_late)
{
	struct err e = { 0 };

	start(f);
	assert_int_equal(0, check(&e));
	fail_query();
	assert_int_equal(-EIO, check(&e));
	assert_int_equal(-EIO, check(&e));
	assert_int_equal(2, n_queries);
	query->done(query, 0);
	assert_int_equal(0, check(&e));
}

VERSIONS_TEST(a_version_that_is_no_longer_checked_is_forgotten_while_its_query_runs)
{
	struct err e = { 0 };

	start(f);
	assert_int_equal(0, check(&e));
	mono_ms += HOUR * 1000;
	safe_tick(folders);
	fail_query();
	assert_int_equal(0, check(&e));
	assert_int_equal(2, n_queries);
	fail_query();
}
