#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/monitor.h"
#include "cluster/members/peer_names.h"
#include "util/clock.h"

#define ALICE "12D3KooWFXzr1PQ6Uyv6DGVs67ZZN8DkRrceemyKFwEsWjswM3cR"
#define BOB "12D3KooWNJvxXXF1ZUuaKyNwucPpKZtPAj8rNeqyKjVUmb9e8GuR"
#define CAROL "12D3KooWJCH5Ri1gnvPCY2DwHyxwJZvQTqgBHv1Afk93iVd4ejBz"

static void ping_until(const char *id, const char *value, bool stranger, int64_t expire_ns,
		       struct monitor *m)
{
	struct metric ping = { .name = MONITOR_PING,
			       .name_len = strlen(MONITOR_PING),
			       .value = value,
			       .value_len = strlen(value),
			       .expire_ns = expire_ns,
			       .valid = true,
			       .stranger = stranger };

	assert_int_equal(0, peerid_parse(id, strlen(id), &ping.peer, NULL));
	assert_int_equal(0, monitor_put(m, &ping, clock_now_ns()));
}

static void ping_of(const char *id, const char *value, bool stranger, struct monitor *m)
{
	ping_until(id, value, stranger, clock_now_ns() + 3600 * NS_PER_S, m);
}

/* Returns the ID that a pin gets when a user writes @name; NULL: it is refused. */
static const char *id_of(const struct cluster *c, const char *name, struct err *e)
{
	static char text[PEERID_TEXT_MAX];
	struct peerid id;
	const struct pin p = { .user_allocations = &id, .n_user_allocations = 1 };

	assert_int_equal(0, peerid_from_name(name, strlen(name), &id));
	if (cluster_find_named(c, &p, e) < 0)
		return NULL;
	peerid_format(&id, text);
	return text;
}

TEST(names_stand_for_ids)
{
	char own[] = "alice";
	struct cluster_config config = { .peername = own };
	struct cluster c = { .opt.config = &config };
	struct err e = { 0 };
	struct peerid stranger;

	assert_int_equal(0, peerid_parse(ALICE, strlen(ALICE), &c.opt.self, NULL));
	assert_string_equal(ALICE, id_of(&c, "alice", &e));
	assert_int_equal(0, monitor_new(NULL, NULL, &c.monitor));
	ping_of(BOB, "{\"peer_name\":\"bob\"}", false, c.monitor);
	ping_of(CAROL, "{\"peer_name\":\"bob\"}", true, c.monitor);
	assert_int_equal(0, peerid_parse(CAROL, strlen(CAROL), &stranger, NULL));
	monitor_note_connected(c.monitor, &stranger, clock_now_ns(), clock_now_ns() + NS_PER_S);
	assert_string_equal(BOB, id_of(&c, "bob", &e));
	assert_null(id_of(&c, "carol", &e));
	assert_string_equal("\"carol\" is neither a peer ID nor the name of a peer; the known "
			    "names are: bob, alice",
			    e.msg);
	ping_of(CAROL, "{\"peer_name\":\"bob\"}", false, c.monitor);
	assert_null(id_of(&c, "bob", &e));
	assert_string_equal("several peers are called \"bob\": write a peer ID: " CAROL
			    " (up), " BOB " (up)",
			    e.msg);
	monitor_free(c.monitor);
}

static int resolve(const struct cluster *c, const char *name, enum peer_choice choice,
		   struct peerid *ret, struct err *e)
{
	return cluster_resolve_peer(c, name, strlen(name), choice, ret, e);
}

TEST(a_removal_does_not_choose_between_a_host_and_its_earlier_installation)
{
	struct cluster_config config = { 0 };
	struct cluster c = { .opt.config = &config };
	struct err e = { 0 };
	struct peerid peer;

	assert_int_equal(0, monitor_new(NULL, NULL, &c.monitor));
	ping_of(BOB, "{\"peer_name\":\"bob\"}", false, c.monitor);
	ping_until(CAROL, "{\"peer_name\":\"bob\"}", false, 1, c.monitor);
	assert_int_equal(0, resolve(&c, "bob", PEER_PREFER_UP, &peer, &e));
	assert_string_equal(BOB, peerid_text(&peer).s);
	assert_int_equal(-EINVAL, resolve(&c, "bob", PEER_UNIQUE, &peer, &e));
	assert_non_null(strstr(e.msg, CAROL " (down), " BOB " (up)"));
	monitor_free(c.monitor);
}

TEST(a_long_list_of_known_names_is_cut_between_names)
{
	struct cluster_config config = { 0 };
	struct cluster c = { .opt.config = &config };
	struct err e = { 0 };
	struct peerid peer;
	char ping[256];

	assert_int_equal(0, monitor_new(NULL, NULL, &c.monitor));
	snprintf(ping, sizeof(ping), "{\"peer_name\":\"%0200d\"}", 7);
	ping_of(BOB, ping, false, c.monitor);
	ping_of(CAROL, ping, false, c.monitor);
	assert_int_equal(-EINVAL, resolve(&c, "", PEER_UNIQUE, &peer, &e));
	assert_string_equal("007, ...", e.msg + strlen(e.msg) - strlen("007, ..."));
	monitor_free(c.monitor);
}

/* This peer is alice, and bob has sent a ping. Nothing is known about carol. */
static void assert_named(struct problems *problems, const char *expected)
{
	char own[] = "alice";
	struct cluster_config config = { .peername = own };
	struct cluster c = { .opt.config = &config };

	assert_int_equal(0, peerid_parse(ALICE, strlen(ALICE), &c.opt.self, NULL));
	assert_int_equal(0, monitor_new(NULL, NULL, &c.monitor));
	ping_of(BOB, "{\"peer_name\":\"bob\\n\"}", false, c.monitor);
	cluster_name_peers(&c, problems);
	assert_true(lines_have(problems, expected));
	monitor_free(c.monitor);
}

static struct fact peer_fact(const char *name, const char *id)
{
	struct peerid peer;

	assert_int_equal(0, peerid_parse(id, strlen(id), &peer, NULL));
	return fact_peer(name, &peer);
}

TEST(peers_in_a_problem_are_followed_by_the_known_names)
{
	struct problems problems = { .n = 0 };

	problems_add(&problems, PROBLEM_TAKEOVER_WAITING);
	problems_add_item(&problems, peer_fact("peers", ALICE));
	problems_add_item(&problems, peer_fact("peers", BOB));
	problems_add_item(&problems, peer_fact("peers", CAROL));
	assert_named(&problems, "on " ALICE " (alice), " BOB " (bob\\n), " CAROL ", too");
}

TEST(commands_and_names_with_ids_stay_as_they_are)
{
	struct problems problems = { .n = 0 };

	problems_add(&problems, PROBLEM_RAFT_VOTER_UNREACHABLE, peer_fact("peer", BOB),
		     fact_number("seconds", 40), fact_flag("quorum", true));
	assert_named(&problems, "rm peers/" BOB ".json,");
	problems_add(&problems, PROBLEM_FOLDER_UNSTORED, fact_text("name", "of " BOB),
		     fact_text("reason", "full"));
	assert_named(&problems, "files/of " BOB " cannot");
}
