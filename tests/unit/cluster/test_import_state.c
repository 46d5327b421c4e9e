/* Imports whose private state is broken: the check of the invariants, and a damaged spool. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <fcntl.h>

#include "cluster/import/import_internal.h"
#include "tests/unit/cluster/change_fixture.h"

/* Ends the request, and leaves its import to the test. */
static void keep_import(struct cluster_request *rq, int status)
{
	assert_import_invariants(cluster_import_take(rq));
	on_done(rq, status);
}

/* Asserts that setting @field of the import to @value violates the invariant @number. */
#define ASSERT_DETECTED(valid, number, field, value)                                               \
	do {                                                                                       \
		struct import broken = *(valid);                                                   \
                                                                                                   \
		broken.field = (value);                                                            \
		assert_non_null(import_check_invariants(&broken));                                 \
		assert_int_equal('0' + (number), import_check_invariants(&broken)[0]);             \
	} while (0)

TEST_WITH(the_invariants_detect_a_broken_import, setup, teardown)
{
	static const char dump[] = "{\"cid\":\"QmbWqxBEKC3P8tqsKc98xmWNzrzDtRLMiMPL8wBuTGsMnR\"}\n";
	struct fix *f = *state;
	struct cluster_request *rq = cluster_change_new(1);
	struct import *import;

	open_cluster(f);
	see_peers(f, 4);
	assert_non_null(rq);
	fill_item(&rq->items[0], 1); /* The import removes this pin, so it needs a backup. */
	assert_int_equal(0, run(f, rq));

	assert_int_equal(0, cluster_import_begin(f->cluster, false, &import));
	assert_int_equal(0, checked_feed(import, dump, strlen(dump), NULL));
	assert_int_equal(0, checked_finish(import, NULL));
	ASSERT_DETECTED(import, 1, error.code, -EINVAL);
	ASSERT_DETECTED(import, 2, result.status, IMPORT_STATUS_DONE);
	ASSERT_DETECTED(import, 3, received, 1);
	ASSERT_DETECTED(import, 4, phase, IMPORT_PHASE_RUNNING);
	ASSERT_DETECTED(import, 5, is_state, true);

	rq = cluster_import_new(import, false);
	assert_non_null(rq);
	rq->done = keep_import;
	rq->arg = f;
	f->done = false;
	cluster_post(f->cluster, rq);
	while (!f->done)
		uv_run(&f->store.loop, UV_RUN_ONCE);
	ASSERT_DETECTED(import, 6, result.backup[0], '\0');
	ASSERT_DETECTED(import, 7, result.displaced, 1);
	import_free(import);
}

/* The second pin needs an allocation, so the import reads its spool a second time. */
TEST_WITH(an_import_fails_if_it_cannot_read_its_dump_again, setup, teardown)
{
	static const char dump[] = "{\"cid\":\"QmbWqxBEKC3P8tqsKc98xmWNzrzDtRLMiMPL8wBuTGsMnR\","
				   "\"replication_factor_min\":-1,\"replication_factor_max\":-1}\n"
				   "{\"cid\":\"QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn\","
				   "\"replication_factor_min\":1,\"replication_factor_max\":1}\n";
	struct fix *f = *state;
	struct store_info info;
	struct import *import;
	char spool[32];
	int unreadable;

	open_cluster(f);
	see_peers(f, 4);
	assert_int_equal(0, cluster_import_begin(f->cluster, false, &import));
	assert_int_equal(0, checked_feed(import, dump, strlen(dump), NULL));
	assert_int_equal(0, checked_finish(import, NULL));
	assert_int_equal(1, import->unplaced.n);

	snprintf(spool, sizeof(spool), "/proc/self/fd/%d", import->fd);
	unreadable = open(spool, O_WRONLY);
	assert_true(unreadable >= 0);
	close(import->fd);
	import->fd = unreadable;
	assert_int_equal(-EIO, run(f, cluster_import_new(import, false)));
	assert_non_null(strstr(f->reason, "could not read the temporary copy of the dump"));
	assert_int_equal(0, store_info_read(f->store.store, &info));
	assert_int_equal(0, info.pins);
}
