#include "tests/lib/unit.h"

#include <errno.h>

#include "cluster/members/members_internal.h"
#include "tests/lib/rpc_caller.h"
#include "tests/unit/cluster/rpc_fixture.h"

static const struct buf nothing = { .data = (uint8_t *)(uintptr_t) "\x80", .len = 1 };

static void id_of(struct fix *f, const struct gorpc_call *c, size_t i, struct rpc_id *ret)
{
	struct err e = { 0 };
	size_t n;
	const uint8_t *p = gorpc_fake_value(c, i, &n);

	if (rpc_id_decode(p, n, &f->memory, ret, &e) < 0)
		fail_msg("%s", e.msg);
}

static bool address_is(const struct multiaddr *a, const char *text, const struct peerid *peer)
{
	struct multiaddr want;

	assert_int_equal(0, multiaddr_parse(text, strlen(text), &want, NULL));
	assert_int_equal(0, multiaddr_add_peerid(&want, peer));
	return a->len == want.len && memcmp(a->bytes, want.bytes, a->len) == 0;
}

static void is_us(struct fix *f, const struct rpc_id *id)
{
	char ipfs[PEERID_TEXT_MAX];

	assert_true(peerid_equal(&id->peer, &f->self.id));
	assert_int_equal(1, id->n_addresses);
	assert_true(address_is(&id->addresses[0], ADDRESS, &f->self.id));
	assert_true(fix_is(&id->peername, "unit"));
	assert_true(fix_is(&id->rpc_protocol, "/ipfscluster/1.0/rpc"));
	assert_true(fix_is(&id->version, PINFS_VERSION));
	assert_int_equal(0, id->error.n);
	peerid_format(&id->ipfs.peer, ipfs);
	assert_string_equal(KUBO_FAKE_ID_TEXT, ipfs);
	assert_int_equal(2, id->ipfs.n_addresses);
	assert_int_equal(0, id->ipfs.error.n);
}

/* ---- ID ---- */

TEST_WITH(id_says_who_this_peer_is, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c = fix_call(f, "Cluster", "ID", &nothing);
	struct rpc_id id;

	fix_finished(f, c);
	id_of(f, c, 0, &id);
	is_us(f, &id);
	assert_int_equal(1, id.n_cluster_peers);
	assert_true(peerid_equal(&id.cluster_peers[0], &f->self.id));
	assert_int_equal(0, id.n_cluster_peers_addresses);
	gorpc_fake_free(c);
}

/* @peer is alive, and its address is known. */
static void add_member(struct fix *f, const struct peerid *peer, const char *address)
{
	struct multiaddr a;

	monitor_note_connected(members_monitor(f->cluster->members), peer, clock_now_ns(),
			       clock_now_ns() + 30 * NS_PER_S);
	assert_int_equal(0, multiaddr_parse(address, strlen(address), &a, NULL));
	assert_int_equal(0, host_learn(f->host, peer, &a, ADDRBOOK_REPORTED));
}

TEST_WITH(id_names_the_members_and_where_they_are, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;
	struct rpc_id id;
	struct multiaddr a;

	add_member(f, &f->friend, "/ip4/5.6.7.8/tcp/9096");
	/* its address is known, but it is not a member */
	assert_int_equal(0, multiaddr_parse(ADDRESS, strlen(ADDRESS), &a, NULL));
	assert_int_equal(0, host_learn(f->host, &f->stranger, &a, ADDRBOOK_REPORTED));
	c = fix_call(f, "Cluster", "IDStream", NULL);
	fix_finished(f, c);
	assert_int_equal(1, gorpc_fake_values(c));
	id_of(f, c, 0, &id);
	is_us(f, &id);
	assert_int_equal(2, id.n_cluster_peers);
	assert_true(peerid_compare(&id.cluster_peers[0], &id.cluster_peers[1]) < 0);
	assert_int_equal(1, id.n_cluster_peers_addresses);
	assert_true(
	    address_is(&id.cluster_peers_addresses[0], "/ip4/5.6.7.8/tcp/9096", &f->friend));
	gorpc_fake_free(c);
}

TEST_WITH(id_names_no_more_members_than_others_take, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct monitor *m = members_monitor(f->cluster->members);
	struct gorpc_call *c;
	struct rpc_id id;

	for (unsigned i = 0; i <= RPC_LIST_MAX; i++) {
		const uint8_t key[32] = { (uint8_t)(i >> 8), (uint8_t)i };
		struct peerid peer;

		peerid_from_ed25519(key, &peer);
		monitor_note_connected(m, &peer, clock_now_ns(), clock_now_ns() + 30 * NS_PER_S);
	}
	c = fix_call(f, "Cluster", "ID", &nothing);
	fix_finished(f, c);
	id_of(f, c, 0, &id);
	assert_int_equal(RPC_LIST_MAX, id.n_cluster_peers);
	gorpc_fake_free(c);
}

TEST_WITH(id_tells_that_kubo_is_away, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;
	struct rpc_id id;

	fix_lose_kubo(f);
	c = fix_call(f, "Cluster", "ID", &nothing);
	fix_finished(f, c);
	id_of(f, c, 0, &id);
	assert_true(fix_is(&id.ipfs.error, "connect: connection refused"));
	gorpc_fake_free(c);
}

TEST_WITH(a_stream_says_nothing_before_its_caller_is_done, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c = gorpc_fake_call(f->rpc, &f->friend, "Cluster", "IDStream");

	gorpc_fake_argument(c, nothing.data, nothing.len); /* the method ignores its argument */
	assert_int_equal(GORPC_FAKE_OPEN, gorpc_fake_state(c));
	gorpc_fake_argument(c, NULL, 0);
	assert_int_equal(GORPC_FAKE_FINISHED, gorpc_fake_state(c));
	gorpc_fake_free(c);
}

TEST_WITH(version_is_that_of_the_program, fix_setup, fix_teardown)
{
	static const char want[] = "\x81\xa1v";
	struct fix *f = *state;
	struct gorpc_call *c = fix_call(f, "Cluster", "Version", &nothing);
	const uint8_t *p;
	size_t n;

	fix_finished(f, c);
	p = gorpc_fake_value(c, 0, &n);
	assert_memory_equal(want, p, strlen(want));
	assert_memory_equal(PINFS_VERSION, p + 4, strlen(PINFS_VERSION));
	gorpc_fake_free(c);
}

TEST_WITH(strangers_may_ask_who_we_are_and_nothing_more, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c = gorpc_fake_call(f->rpc, &f->stranger, "Cluster", "ID");

	gorpc_fake_argument(c, nothing.data, nothing.len);
	assert_int_equal(GORPC_FAKE_FINISHED, gorpc_fake_state(c));
	gorpc_fake_free(c);
	c = gorpc_fake_call(f->rpc, &f->stranger, "Cluster", "Peers");
	assert_int_equal(GORPC_FORBIDDEN, gorpc_fake_error(c));
	gorpc_fake_free(c);
	c = gorpc_fake_call(f->rpc, &f->friend, "Cluster", "Pin");
	assert_int_equal(GORPC_SERVER, gorpc_fake_error(c));
	gorpc_fake_free(c);
}

/* ---- Peers ---- */

TEST_WITH(peers_begins_with_this_peer, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c = fix_call(f, "Cluster", "Peers", NULL);
	struct rpc_id id;

	fix_finished(f, c);
	assert_int_equal(1, gorpc_fake_values(c));
	id_of(f, c, 0, &id);
	is_us(f, &id);
	gorpc_fake_free(c);
}

TEST_WITH(peers_has_an_error_for_a_member_that_sent_no_id, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct members *m = f->cluster->members;

	m->watch.up(&m->watch, &f->friend);
	list_each_entry (struct entry, en, &m->entries, item)
		en->alive = true;
	for (size_t sent = 0; sent < 2; sent++) {
		struct gorpc_call *c = fix_call(f, "Cluster", "Peers", NULL);
		struct rpc_id id;

		fix_finished(f, c);
		assert_int_equal(2, gorpc_fake_values(c));
		id_of(f, c, 1, &id);
		assert_true(peerid_equal(&id.peer, &f->friend));
		assert_int_equal(sent == 0, id.error.n > 0);
		gorpc_fake_free(c);
		assert_int_equal(0, rpc_id_encode(&id, &members_entry(m, &f->friend)->id));
	}
}

/* ---- PeerAdd ---- */

TEST_WITH(a_peer_that_announces_itself_is_answered_at_once, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct buf argument = BUF_INIT(0);
	struct gorpc_call *c;
	struct rpc_id id;

	assert_int_equal(0, rpc_peerid_encode(&f->stranger, &argument));
	c = fix_call(f, "Cluster", "PeerAdd", &argument);
	buf_deinit(&argument);
	assert_int_equal(GORPC_FAKE_FINISHED, gorpc_fake_state(c));
	id_of(f, c, 0, &id);
	assert_true(peerid_equal(&id.peer, &f->stranger));
	gorpc_fake_free(c);
}

TEST_WITH(adding_nobody_makes_no_sense, fix_setup, fix_teardown)
{
	static const struct buf nil = { .data = (uint8_t *)(uintptr_t) "\xc0", .len = 1 };
	struct fix *f = *state;
	struct gorpc_call *c = fix_call(f, "Cluster", "PeerAdd", &nil);

	assert_int_equal(GORPC_SERVER, gorpc_fake_error(c));
	gorpc_fake_free(c);
	c = fix_call(f, "Cluster", "PeerAdd", &nothing);
	assert_int_equal(GORPC_SERVER, gorpc_fake_error(c));
	gorpc_fake_free(c);
}

/* ---- RepoGCLocal ---- */

static void gc_of(struct fix *f, const struct gorpc_call *c, struct rpc_repo_gc *ret)
{
	struct err e = { 0 };
	size_t n;
	const uint8_t *p = gorpc_fake_value(c, 0, &n);

	if (rpc_repo_gc_decode(p, n, &f->memory, ret, &e) < 0)
		fail_msg("%s", e.msg);
	assert_true(peerid_equal(&ret->peer, &f->self.id));
	assert_true(fix_is(&ret->peername, "unit"));
}

TEST_WITH(garbage_is_collected_and_told, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c = fix_call(f, "Cluster", "RepoGCLocal", &nothing);
	struct rpc_repo_gc gc;

	assert_int_equal(GORPC_FAKE_OPEN, gorpc_fake_state(c));
	fix_finished(f, c);
	gc_of(f, c, &gc);
	assert_int_equal(2, gc.n_keys);
	assert_true(fix_is(&gc.keys[1].error, "one \"bad\" block"));
	assert_int_equal(0, gc.error.n);
	gorpc_fake_free(c);
}

TEST_WITH(a_collection_that_fails_says_why, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;
	struct rpc_repo_gc gc;

	kubo_fake_fail(f->kubo, KUBO_FAKE_GC, -EREMOTEIO, "no repo");
	c = fix_call(f, "Cluster", "RepoGCLocal", &nothing);
	fix_finished(f, c);
	gc_of(f, c, &gc);
	assert_int_equal(0, gc.n_keys);
	assert_true(fix_is(&gc.error, "no repo"));
	gorpc_fake_free(c);
}

TEST_WITH(a_collection_goes_on_without_its_caller, fix_setup, fix_teardown)
{
	struct fix *f = *state;
	struct gorpc_call *c;

	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	c = fix_call(f, "Cluster", "RepoGCLocal", &nothing);
	fix_turn(f);
	gorpc_fake_free(c); /* the caller has disconnected */
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, false);
	fix_until(f, !f->cluster->tracker->facts.runs_collection);
	c = fix_call(f, "Cluster", "RepoGCLocal", &nothing);
	fix_finished(f, c);
	gorpc_fake_free(c);
	kubo_fake_hold(f->kubo, KUBO_FAKE_GC, true);
	c = fix_call(f, "Cluster", "RepoGCLocal", &nothing);
	fix_turn(f);
	fix_close(f); /* cancels the collection, which is reported to the caller */
	assert_int_equal(GORPC_FAKE_FINISHED, gorpc_fake_state(c));
	gorpc_fake_free(c);
}
