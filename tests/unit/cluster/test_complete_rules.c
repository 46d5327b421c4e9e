/* The rules that decide whether a pinset is complete. Each event is tested in every state, with
 * every combination of conditions. */
#include "tests/lib/unit.h"

#include "cluster/safety/complete_rules.h"
#include "util/container.h"

/* ---- the state machine ---- */

/* A situation is a number that encodes a state and one bit for each condition. */
#define SITUATIONS ((unsigned)COMPLETE_STATE_NR << COMPLETE_CONDITION_END)
#define IN(state) (state_of(situation) == COMPLETE_##state)
#define IS(condition) holds(&situation, COMPLETE_IF_##condition)

/* Asserts that @event leads to the state @to if the expression @when is true, and has no effect
 * otherwise. */
#define ASSERT_RULE(event, to, when)                                                               \
	for (unsigned situation = 0; situation < SITUATIONS; situation++)                          \
	assert_transition(situation, event, to, when)

static enum complete_state state_of(unsigned situation)
{
	return (enum complete_state)(situation >> COMPLETE_CONDITION_END);
}

static bool holds(const void *situation, enum complete_condition condition)
{
	return *(const unsigned *)situation & (1u << condition);
}

static void assert_transition(unsigned situation, enum complete_event event, enum complete_state to,
			      bool is_expected)
{
	enum complete_state next = COMPLETE_STATE_NR;

	if (complete_next_state(state_of(situation), event, holds, &situation, &next) !=
	    is_expected)
		fail_msg("wrong decision in situation %#x", situation);
	assert_int_equal(is_expected ? to : COMPLETE_STATE_NR, next);
}

TEST(a_confirmation_always_records_the_store)
{
	ASSERT_RULE(COMPLETE_ON_CONFIRMED, COMPLETE_RECORDED, true);
}

TEST(a_cleaned_peer_always_starts_over)
{
	ASSERT_RULE(COMPLETE_ON_CLEANED, COMPLETE_UNRECORDED, true);
}

TEST(an_emptied_raft_peer_starts_over_unless_it_has_just_joined)
{
	ASSERT_RULE(COMPLETE_ON_REPLACED, COMPLETE_UNRECORDED,
		    IS(RAFT) && !IS(HAS_PINS) && !(IN(NEW) && IS(KNOWS_OTHERS)));
}

TEST(a_peer_that_is_known_to_lack_pins_waits)
{
	ASSERT_RULE(COMPLETE_ON_PINS_LACKING, COMPLETE_NEW,
		    IS(WRITABLE) && (IN(UNRECORDED) || IN(RECORDED)));
}

TEST(a_peer_that_never_had_pins_waits_when_it_knows_others_unless_it_has_the_raft_log)
{
	for (unsigned situation = 0; situation < SITUATIONS; situation++) {
		const bool has_log = IS(RAFT) && IS(CAUGHT_UP);

		assert_transition(situation, COMPLETE_ON_PEER_CHECK,
				  has_log ? COMPLETE_RECORDED : COMPLETE_NEW,
				  IS(WRITABLE) && IN(UNRECORDED) && IS(KNOWS_OTHERS) &&
				      (has_log || !IS(HAS_PINS)));
	}
}

static bool has_pinset_at_tick(unsigned situation)
{
	if (IN(UNRECORDED))
		return IS(HAS_PINS);
	if (IS(RAFT))
		return IS(CAUGHT_UP);
	return IS(FILE_REMOVED) || (!IN(MISSING) && !IS(KNOWS_OTHERS) && IS(DISCOVERY_TIMEOUT));
}

TEST(a_tick_records_the_store_when_there_is_nothing_to_wait_for)
{
	ASSERT_RULE(COMPLETE_ON_TICK, COMPLETE_RECORDED,
		    !IN(RECORDED) && has_pinset_at_tick(situation));
}

TEST(a_new_peer_keeps_its_own_pins_when_no_peer_connects)
{
	ASSERT_RULE(COMPLETE_ON_TICK_END, COMPLETE_UNCOMPARED,
		    IN(NEW) && IS(ONLY_OWN_PINS) && IS(CONNECT_TIMEOUT));
}

TEST(a_crdt_founder_has_the_pinset_even_without_pins)
{
	ASSERT_RULE(COMPLETE_ON_FOUNDED, COMPLETE_RECORDED, IN(UNRECORDED) && !IS(RAFT));
}

TEST(a_stop_records_a_store_that_has_just_got_pins)
{
	ASSERT_RULE(COMPLETE_ON_STOP, COMPLETE_RECORDED, IN(UNRECORDED) && IS(HAS_PINS));
}

/* ---- the comparison with other peers ---- */

TEST(the_error_of_a_new_peer_is_that_of_released_versions)
{
	assert_string_equal("this peer is new", COMPLETE_WIRE_NEW_PEER);
	assert_int_equal(COMPLETE_ANSWER_NEW_PEER,
			 complete_decode_error("this peer is new and does not have the pins"));
	assert_int_equal(COMPLETE_ANSWER_FAILED,
			 complete_decode_error("this peer is shutting down"));
	assert_int_equal(COMPLETE_ANSWER_FAILED, complete_decode_error("error: this peer is new"));
	assert_int_equal(COMPLETE_ANSWER_FAILED, complete_decode_error(""));
}

static enum complete_verdict expected_verdict(enum complete_answer answer,
					      enum complete_heads heads)
{
	if (answer == COMPLETE_ANSWER_NO_PINS)
		return COMPLETE_PEER_EMPTY;
	if (answer == COMPLETE_ANSWER_NEW_PEER)
		return COMPLETE_PEER_NEW;
	if (heads == COMPLETE_HEADS_MERGED)
		return COMPLETE_PEER_SYNCED;
	if (answer == COMPLETE_ANSWER_FAILED)
		return heads == COMPLETE_HEADS_OVERDUE ? COMPLETE_PEER_SYNCED
						       : COMPLETE_PEER_SILENT;
	if (answer == COMPLETE_ANSWER_KNOWN_PINS && heads != COMPLETE_HEADS_UNMERGED)
		return COMPLETE_PEER_SYNCED;
	return COMPLETE_PEER_AHEAD;
}

TEST(a_peer_is_judged_by_its_answer_and_its_heads)
{
	for (enum complete_answer answer = 0; answer < COMPLETE_ANSWER_NR; answer++)
		for (enum complete_heads heads = 0; heads < COMPLETE_HEADS_NR; heads++)
			assert_int_equal(expected_verdict(answer, heads),
					 complete_judge_peer(answer, heads));
}

#define PEERS(verdict, n) [COMPLETE_PEER_##verdict] = (n)

static const struct {
	struct complete_tally tally;
	enum complete_outcome outcome;
} comparisons[] = {
	/* One synced peer is enough. */
	{ { { PEERS(SYNCED, 1), PEERS(AHEAD, 2) }, 3, COMPLETE_MISSING }, COMPLETE_PINS_ARRIVED },
	{ { { PEERS(SYNCED, 1), PEERS(EMPTY, 1) }, 2, COMPLETE_NEW }, COMPLETE_PINS_ARRIVED },
	/* One empty peer is enough, unless another peer has pins. */
	{ { { PEERS(EMPTY, 1), PEERS(SILENT, 1) }, 5, COMPLETE_NEW }, COMPLETE_NEW_CLUSTER },
	{ { { PEERS(EMPTY, 1), PEERS(AHEAD, 1) }, 2, COMPLETE_NEW }, COMPLETE_KEEP_WAITING },
	/* Only a new or joining peer accepts an empty cluster. */
	{ { { PEERS(EMPTY, 1) }, 1, COMPLETE_UNCOMPARED }, COMPLETE_NEW_CLUSTER },
	{ { { PEERS(EMPTY, 1) }, 1, COMPLETE_RECORDED, true }, COMPLETE_NEW_CLUSTER },
	{ { { PEERS(EMPTY, 1) }, 1, COMPLETE_RECORDED }, COMPLETE_KEEP_WAITING },
	{ { { PEERS(EMPTY, 1) }, 1, COMPLETE_UNRECORDED }, COMPLETE_KEEP_WAITING },
	{ { { PEERS(EMPTY, 1) }, 1, COMPLETE_MISSING }, COMPLETE_KEEP_WAITING },
	/* New peers count only if all known peers, or as many as can be asked, are new. */
	{ { { PEERS(NEW, 2) }, 2, COMPLETE_NEW }, COMPLETE_NEW_CLUSTER },
	{ { { PEERS(NEW, 2), PEERS(SILENT, 1) }, 3, COMPLETE_NEW }, COMPLETE_KEEP_WAITING },
	{ { { PEERS(NEW, COMPLETE_ASKED_MAX) }, 100, COMPLETE_NEW }, COMPLETE_NEW_CLUSTER },
	{ { { PEERS(NEW, COMPLETE_ASKED_MAX - 1) }, 100, COMPLETE_NEW }, COMPLETE_KEEP_WAITING },
	{ { { PEERS(NEW, 2) }, 2, COMPLETE_MISSING }, COMPLETE_KEEP_WAITING },
};

TEST(the_cluster_is_judged_by_the_verdicts_about_its_peers)
{
	for (size_t i = 0; i < ARRAY_LEN(comparisons); i++)
		if (complete_judge_cluster(&comparisons[i].tally) != comparisons[i].outcome)
			fail_msg("wrong outcome in row %zu", i);
}
