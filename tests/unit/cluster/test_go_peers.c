/* Tests the list that tells peers of pinfs from those of ipfs-cluster-service. */
#include "tests/lib/unit.h"

#include <pthread.h>
#include <stdatomic.h>

#include "cluster/pins/go_peers.h"
#include "tests/unit/cluster/change_fixture.h"

struct query {
	struct cluster *cluster;
	struct peerid peer;
	bool is_go_peer;
	/* Relaxed, so that the thread sanitizer takes only the cluster's lock for an ordering. */
	atomic_bool has_answer;
};

static void *run_query(void *arg)
{
	struct query *query = arg;

	query->is_go_peer = go_peers_has(query->cluster, &query->peer);
	atomic_store_explicit(&query->has_answer, true, memory_order_relaxed);
	return NULL;
}

TEST_OF(another_thread_can_query_the_list_while_it_changes, struct fix, f, setup, teardown)
{
	const struct peerid other = peer(3);
	struct query query = { .peer = peer(2) };
	pthread_t thread;

	open_cluster(f);
	query.cluster = f->cluster;
	go_peers_note(f->cluster, &query.peer, "pinfs/1.0");
	go_peers_note(f->cluster, &other, "pinfs/1.0");
	assert_int_equal(0, pthread_create(&thread, NULL, run_query, &query));
	while (!atomic_load_explicit(&query.has_answer, memory_order_relaxed))
		sched_yield();
	/* The removal overwrites the entry that the thread has read. */
	go_peers_note(f->cluster, &query.peer, "ipfs-cluster/1.1.6");
	assert_int_equal(0, pthread_join(thread, NULL));
	assert_false(query.is_go_peer);
	assert_true(go_peers_has(f->cluster, &query.peer));
	assert_false(go_peers_has(f->cluster, &other));
}
