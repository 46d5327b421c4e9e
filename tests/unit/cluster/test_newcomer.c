/* Which of two peers joins the other. */
#include "tests/lib/unit.h"

#include <string.h>

#include "cluster/members/newcomer_rule.h"
#include "cluster/members/newcomer_transitions.h"
#include "util/container.h"

static struct peerid peer_of(const char *text)
{
	struct peerid peer;

	assert_int_equal(0, peerid_parse(text, strlen(text), &peer, NULL));
	return peer;
}

#define ALICE peer_of("QmcgpsyWgH8Y8ajJz1Cu72KnS5uo2Aa2LpzU7kinSupNKC")
#define BOB peer_of("QmNnooDu7bfjPFoTZYxMNLWUQJyrVwtbZg5gBMjTezGAJN")
#define CAROL peer_of("QmQCU2EcMqAqQPR2i9bChDtGNJchTbq5TbXJJ16u19uLTa")

static struct newcomer_claim alone(struct peerid peer, bool has_address, int64_t since_s)
{
	return (struct newcomer_claim){
		.peer = peer, .stage = CLAIM_ALONE, .has_address = has_address, .since_s = since_s
	};
}

/* The other claim takes the way through a ping. */
static enum newcomer_verdict decide(struct newcomer_claim self, struct newcomer_claim other)
{
	json_t *ping = json_object();

	assert_int_equal(0, newcomer_claim_write(&other, ping));
	other = newcomer_claim_read(ping, &other.peer);
	json_decref(ping);
	return newcomer_decide(&self, &other, true);
}

TEST(of_two_peers_that_were_alone_exactly_one_joins)
{
	for (unsigned bits = 0; bits < 16; bits++) {
		const struct newcomer_claim alice = alone(ALICE, bits & 1, bits & 2);
		const struct newcomer_claim bob = alone(BOB, bits & 4, (bits & 8) / 4);

		assert_int_equal(1, (decide(alice, bob) == VERDICT_JOINS) +
					(decide(bob, alice) == VERDICT_JOINS));
	}
}

TEST(the_peer_that_was_given_an_address_joins_and_otherwise_the_one_with_the_later_secret)
{
	assert_int_equal(VERDICT_JOINS, decide(alone(BOB, true, 1), alone(ALICE, false, 2)));
	assert_int_equal(VERDICT_JOINS, decide(alone(BOB, false, 2), alone(ALICE, false, 1)));
	assert_int_equal(VERDICT_JOINS, decide(alone(ALICE, true, 2), alone(BOB, true, 1)));
}

TEST(a_peer_joins_a_member_unless_that_has_joined_it)
{
	struct newcomer_claim bob = { .peer = BOB, .stage = CLAIM_MEMBER, .joined = CAROL };

	assert_int_equal(VERDICT_JOINS, decide(alone(ALICE, false, 0), bob));
	bob.joined = ALICE;
	assert_int_equal(VERDICT_IS_JOINED, decide(alone(ALICE, true, 9), bob));
}

TEST(a_peer_that_has_the_file_joining_is_not_joined)
{
	const struct newcomer_claim bob = { .peer = BOB, .stage = CLAIM_JOINING };

	assert_int_equal(VERDICT_STAYS, decide(alone(ALICE, true, 9), bob));
}

TEST(a_peer_without_a_claim_is_joined_only_if_its_address_was_given_or_it_was_first)
{
	const struct newcomer_claim founder = alone(ALICE, false, 9), given = alone(ALICE, true, 9);
	static const char *const pings[] = {
		"{}", "[]", "{\"membership\":7}",
		"{\"membership\":{\"stage\":\"x\",\"joined\":\"y\"}}"
	};

	for (size_t i = 0; i < ARRAY_LEN(pings); i++) {
		const struct peerid bob = BOB;
		json_t *ping = json_loads(pings[i], 0, NULL);
		const struct newcomer_claim silent = newcomer_claim_read(ping, &bob);

		assert_int_equal(VERDICT_STAYS, newcomer_decide(&founder, &silent, false));
		assert_int_equal(VERDICT_JOINS, newcomer_decide(&founder, &silent, true));
		assert_int_equal(VERDICT_JOINS, newcomer_decide(&given, &silent, false));
		json_decref(ping);
	}
}

/* Returns the states that can be reached from @start, with one bit for each. */
static unsigned reachable_from(enum newcomer_state start)
{
	unsigned reached = 1u << start;

	for (int round = 0; round < NEWCOMER_TRANSITION_ROWS; round++)
		for (enum newcomer_state state = 0; state <= NEWCOMER_MEMBER; state++)
			for (enum newcomer_event event = NEWCOMER_DECIDES_TO_JOIN;
			     event <= NEWCOMER_ENDS_RENAMING; event++)
				if ((reached & 1u << state) &&
				    newcomer_transition_row(event, state) >= 0)
					reached |= 1u << newcomer_transition(event, state);
	return reached;
}

TEST(a_peer_that_has_begun_to_join_can_only_end_as_joined)
{
	const unsigned last_steps = 1u << NEWCOMER_RENAMING | 1u << NEWCOMER_JOINED;
	const unsigned joining = 1u << NEWCOMER_WAITING | 1u << NEWCOMER_FETCHING | last_steps;

	assert_int_equal(joining | 1u << NEWCOMER_ALONE | 1u << NEWCOMER_MEMBER,
			 reachable_from(NEWCOMER_ALONE));
	assert_int_equal(joining, reachable_from(NEWCOMER_WAITING));
	assert_int_equal(joining, reachable_from(NEWCOMER_FETCHING));
	assert_int_equal(last_steps, reachable_from(NEWCOMER_RENAMING));
	assert_int_equal(1u << NEWCOMER_JOINED, reachable_from(NEWCOMER_JOINED));
	assert_int_equal(1u << NEWCOMER_MEMBER, reachable_from(NEWCOMER_MEMBER));
}
