/* Whether lists of pins are refused because this peer lacks the pins of the others. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/members/fanout.h"
#include "cluster/members/members.h"
#include "cluster/safety/complete_ask.h"
#include "tests/lib/store_fixture.h"
#include "util/path.h"

/* In place of the peers that the host knows. */
size_t __wrap_cluster_known_others(const struct cluster *c);

size_t __wrap_cluster_known_others(const struct cluster *c)
{
	return 1;
}

/* In place of the members: one, which does not answer the question for its pins. */
void __wrap_members_each(struct members *m, bool (*fn)(void *arg, const struct member *member),
			 void *arg);
int __wrap_fanout_start(struct fanouts *all, struct fanout_call *call, int r);

void __wrap_members_each(struct members *m, bool (*fn)(void *arg, const struct member *member),
			 void *arg)
{
	fn(arg, &(struct member){ .connected = true, .trusted = true, .id_len = 1 });
}

int __wrap_fanout_start(struct fanouts *all, struct fanout_call *call, int r)
{
	struct fanout_peer peer = { .end = FANOUT_FAILED };

	buf_deinit(&call->argument);
	buf_deinit(&call->peers);
	call->done(call->arg, &peer, 1);
	return 0;
}

static size_t no_members(struct consensus *c, struct peerid *ret, size_t max)
{
	return 0;
}

static bool is_caught_up(struct consensus *c)
{
	return false;
}

static void remove_peer(struct consensus *c, struct consensus_peer *p)
{
}

static struct cluster cluster_with(struct consensus *consensus, struct store_fix *store)
{
	return (struct cluster){ .consensus = consensus,
				 .opt.store = store->store,
				 .opt.loop = &store->loop,
				 .opt.config_folder = store->folder,
				 .opt.data_folder = store->folder };
}

/* The file is what refuses lists: a gap would let an empty list replace a backup. */
TEST(lists_stay_refused_when_a_new_raft_peer_joins)
{
	static const struct consensus_ops ops = { .members = no_members,
						  .caught_up = is_caught_up,
						  .remove = remove_peer };
	struct consensus raft = { &ops };
	struct store_fix store;
	struct cluster c;
	struct path second;
	struct stat st;

	store_fix_setup(&store);
	c = cluster_with(&raft, &store);
	second = path_in(store.folder, "second-name");
	assert_int_equal(0, complete_new(&c));
	cluster_expect_pins(&c, false);
	assert_int_equal(-ENODATA, cluster_complete(&c, NULL));
	assert_int_equal(0, link(c.complete->path, second.s));
	complete_check(&c);
	assert_int_equal(-ENODATA, cluster_complete(&c, NULL));
	assert_int_equal(0, stat(c.complete->path, &st));
	assert_int_equal(2, st.st_nlink); /* it was not replaced */
	complete_free(&c);
	store_fix_teardown(&store);
}

static bool has_caught_up(struct consensus *c)
{
	return true;
}

TEST(a_raft_peer_without_pins_that_lost_its_log_lists_again_when_it_has_caught_up)
{
	static const struct consensus_ops ops = { .members = no_members,
						  .caught_up = has_caught_up,
						  .remove = remove_peer };
	struct consensus raft = { &ops };
	struct store_fix store;
	struct cluster c;

	store_fix_setup(&store);
	c = cluster_with(&raft, &store);
	assert_int_equal(0, complete_new(&c));
	complete_confirm(&c);
	cluster_expect_pins(&c, false);
	assert_int_equal(-ENODATA, cluster_complete(&c, NULL));
	complete_tick(&c);
	assert_int_equal(0, cluster_complete(&c, NULL));
	complete_free(&c);
	store_fix_teardown(&store);
}

static struct consensus_sync blocks;

static void sync_blocks(struct consensus *c, struct consensus_sync *ret)
{
	*ret = blocks;
}

static bool is_synced(struct consensus *c)
{
	return blocks.coming == 0;
}

TEST(a_new_crdt_peer_does_not_wait_for_a_block_that_is_lost)
{
	static const struct consensus_ops ops = { .sync = sync_blocks, .caught_up = is_synced };
	static const struct crdt_config crdt = { .rebroadcast_interval_ms = 1 };
	struct consensus engine = { &ops };
	struct store_fix store;
	struct cluster c;

	store_fix_setup(&store);
	c = (struct cluster){ .consensus = &engine,
			      .members = (struct members *)&engine,
			      .opt.crdt = &crdt,
			      .opt.store = store.store,
			      .opt.loop = &store.loop,
			      .opt.config_folder = store.folder,
			      .opt.data_folder = store.folder };
	assert_int_equal(0, complete_new(&c));
	cluster_expect_pins(&c, false);
	c.complete->connected_ms = uv_now(&store.loop) - 1000;
	blocks = (struct consensus_sync){ .wanted = 1, .coming = 1 };
	complete_ask(&c);
	assert_int_equal(-ENODATA, cluster_complete(&c, NULL));
	blocks = (struct consensus_sync){ .wanted = 1, .lost = 1 };
	complete_ask(&c);
	assert_int_equal(0, cluster_complete(&c, NULL));
	complete_free(&c);
	store_fix_teardown(&store);
}

static struct consensus_heads announced;

static bool heads_of(struct consensus *c, const struct peerid *peer, struct consensus_heads *ret)
{
	*ret = announced;
	return true;
}

static int has_heads(struct consensus *c, const struct consensus_heads *heads)
{
	return 1;
}

/* Returns a crdt peer that lacked its pinset, and has merged an outdated announcement. */
static struct cluster start_over(struct store_fix *store, enum complete_role role)
{
	static const struct consensus_ops ops = { .sync = sync_blocks,
						  .caught_up = has_caught_up,
						  .heads_of = heads_of,
						  .has_heads = has_heads };
	static struct consensus engine = { &ops };
	struct cluster c;

	store_fix_setup(store);
	blocks = (struct consensus_sync){ 0 };
	announced = (struct consensus_heads){ .is_outdated = true };
	c = cluster_with(&engine, store);
	c.members = (struct members *)&engine;
	assert_int_equal(0, complete_new(&c));
	complete_set_role(&c, role);
	cluster_expect_pins(&c, false);
	complete_tick(&c);
	assert_int_equal(0, cluster_complete(&c, NULL));
	return c;
}

TEST(a_peer_that_has_started_over_waits_for_the_present_heads)
{
	struct store_fix store;
	struct cluster c = start_over(&store, COMPLETE_AS_MEMBER);

	complete_tick(&c);
	assert_false(cluster_caught_up(&c));
	announced.is_outdated = false;
	complete_tick(&c);
	assert_true(cluster_caught_up(&c));
	complete_free(&c);
	store_fix_teardown(&store);
}

TEST(the_wait_for_the_present_heads_ends_within_10_s)
{
	struct store_fix store;
	struct cluster c = start_over(&store, COMPLETE_AS_MEMBER);

	assert_false(cluster_caught_up(&c));
	store.loop.time += 9000; /* The next tick follows within a second. */
	complete_tick(&c);
	assert_true(cluster_caught_up(&c));
	complete_free(&c);
	store_fix_teardown(&store);
}

TEST(a_newcomer_does_not_wait_for_the_present_heads)
{
	struct store_fix store;
	struct cluster c = start_over(&store, COMPLETE_AS_NEWCOMER);

	complete_set_role(&c, COMPLETE_AS_MEMBER);
	assert_true(cluster_caught_up(&c));
	complete_free(&c);
	store_fix_teardown(&store);
}

/* Another thread lists the pins when the file has its name, but is not on disk yet. */
static const struct cluster *listing;

int __real_path_write_atomic(const char *path, const void *p, size_t n, mode_t mode, struct err *e);
int __wrap_path_write_atomic(const char *path, const void *p, size_t n, mode_t mode, struct err *e);

int __wrap_path_write_atomic(const char *path, const void *p, size_t n, mode_t mode, struct err *e)
{
	int r = __real_path_write_atomic(path, p, n, mode, e);

	if (listing)
		assert_int_equal(0, cluster_complete(listing, NULL));
	listing = NULL;
	return r;
}

TEST(lists_work_without_a_gap_after_the_user_has_removed_the_file)
{
	struct store_fix store;
	struct cluster c;

	store_fix_setup(&store);
	c = (struct cluster){ .opt.store = store.store,
			      .opt.loop = &store.loop,
			      .opt.config_folder = store.folder,
			      .opt.data_folder = store.folder };
	assert_int_equal(0, complete_new(&c));
	cluster_expect_pins(&c, true);
	assert_int_equal(-ENODATA, cluster_complete(&c, NULL));
	assert_int_equal(0, unlink(c.complete->path));
	assert_int_equal(0, cluster_complete(&c, NULL));
	listing = &c;
	complete_tick(&c);
	assert_null(listing);
	assert_int_equal(0, cluster_complete(&c, NULL));
	complete_free(&c);
	store_fix_teardown(&store);
}
