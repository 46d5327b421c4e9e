#include "cluster/safety/complete_rules.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "util/container.h"

/* ---- the state machine ---- */

#define CONDITIONS_MAX 4

#define ON(event) COMPLETE_ON_##event
#define IN(state) (1u << COMPLETE_##state)
#define IN_ANY (~0u)
#define IN_WAITING (IN(NEW) | IN(UNCOMPARED) | IN(MISSING))
#define TO(state) COMPLETE_##state
#define IF(condition) (COMPLETE_IF_##condition)
#define NOT(condition) (-COMPLETE_IF_##condition)

/* A row applies if all its conditions are met. An event without such a row has no effect. */
static const struct transition {
	enum complete_event event;
	unsigned from; /* a set of states */
	enum complete_state to;
	int conditions[CONDITIONS_MAX]; /* evaluated from left to right, up to the first 0 */
} transitions[] = {
	{ ON(CONFIRMED), IN_ANY, TO(RECORDED), { 0 } },
	{ ON(CLEANED), IN_ANY, TO(UNRECORDED), { 0 } },

	/* A raft peer that was removed from its cluster starts over. A new peer that knows others
	 * has just joined, and keeps waiting for their pins. */
	{ ON(REPLACED), ~IN(NEW), TO(UNRECORDED), { IF(RAFT), NOT(HAS_PINS) } },
	{ ON(REPLACED), IN(NEW), TO(UNRECORDED), { IF(RAFT), NOT(HAS_PINS), NOT(KNOWS_OTHERS) } },

	/* A raft member that has applied the log has nothing to wait for, not even for a moment. */
	{ ON(PEER_CHECK),
	  IN(UNRECORDED),
	  TO(RECORDED),
	  { IF(WRITABLE), IF(RAFT), IF(KNOWS_OTHERS), IF(CAUGHT_UP) } },

	/* The wait for the pins of other peers begins. */
	{ ON(PINS_LACKING), IN(UNRECORDED) | IN(RECORDED), TO(NEW), { IF(WRITABLE) } },
	{ ON(PEER_CHECK),
	  IN(UNRECORDED),
	  TO(NEW),
	  { IF(WRITABLE), NOT(HAS_PINS), IF(KNOWS_OTHERS) } },

	/* A lone peer records its store with its first pin, or when other peers join it. Until
	 * then, its data folder can be removed without consequences. */
	{ ON(TICK), IN(UNRECORDED), TO(RECORDED), { IF(HAS_PINS) } },
	{ ON(STOP), IN(UNRECORDED), TO(RECORDED), { IF(HAS_PINS) } },
	{ ON(FOUNDED), IN(UNRECORDED), TO(RECORDED), { NOT(RAFT) } },

	/* In raft mode, the replicated log ends the wait. */
	{ ON(TICK), IN_WAITING, TO(RECORDED), { IF(RAFT), IF(CAUGHT_UP) } },

	/* In crdt mode, the user can end the wait. So does a timeout if there is no peer to wait
	 * for, but never for a missing store. */
	{ ON(TICK), IN_WAITING, TO(RECORDED), { NOT(RAFT), IF(FILE_REMOVED) } },
	{ ON(TICK),
	  IN(NEW) | IN(UNCOMPARED),
	  TO(RECORDED),
	  { NOT(RAFT), NOT(KNOWS_OTHERS), IF(DISCOVERY_TIMEOUT) } },

	/* The pins of other peers count as later changes, so listing works while they arrive. */
	{ ON(TICK_END), IN(NEW), TO(UNCOMPARED), { IF(ONLY_OWN_PINS), IF(CONNECT_TIMEOUT) } },
};

static bool meets_conditions(const struct transition *row, complete_condition_fn holds,
			     const void *arg)
{
	for (size_t i = 0; i < CONDITIONS_MAX && row->conditions[i] != 0; i++) {
		const bool expected = row->conditions[i] > 0;

		if (holds(arg, (enum complete_condition)abs(row->conditions[i])) != expected)
			return false;
	}
	return true;
}

bool complete_next_state(enum complete_state state, enum complete_event event,
			 complete_condition_fn holds, const void *arg, enum complete_state *ret)
{
	assert(state < COMPLETE_STATE_NR && event < COMPLETE_EVENT_NR);
	for (size_t i = 0; i < ARRAY_LEN(transitions); i++) {
		const struct transition *row = &transitions[i];

		if (row->event == event && (row->from & (1u << state)) &&
		    meets_conditions(row, holds, arg)) {
			*ret = row->to;
			return true;
		}
	}
	return false;
}

/* ---- the comparison with other peers ---- */

enum complete_answer complete_decode_error(const char *wire_error)
{
	if (strncmp(wire_error, COMPLETE_WIRE_NEW_PEER, strlen(COMPLETE_WIRE_NEW_PEER)) == 0)
		return COMPLETE_ANSWER_NEW_PEER;
	return COMPLETE_ANSWER_FAILED;
}

#define IS(verdict) COMPLETE_PEER_##verdict

/* Known heads take precedence over a list of pins. FAILED with OVERDUE heads counts as synced
 * because of ipfs-cluster-service: it does not announce heads that other peers announce, and cannot
 * list its pins without Kubo. */
static const enum complete_verdict verdicts[COMPLETE_ANSWER_NR][COMPLETE_HEADS_NR] = {
	/* clang-format off */
	/*                         heads: UNKNOWN     OVERDUE     MERGED      UNMERGED */
	[COMPLETE_ANSWER_NO_PINS]     = { IS(EMPTY),  IS(EMPTY),  IS(EMPTY),  IS(EMPTY) },
	[COMPLETE_ANSWER_KNOWN_PINS]  = { IS(SYNCED), IS(SYNCED), IS(SYNCED), IS(AHEAD) },
	[COMPLETE_ANSWER_UNKNOWN_PIN] = { IS(AHEAD),  IS(AHEAD),  IS(SYNCED), IS(AHEAD) },
	[COMPLETE_ANSWER_NEW_PEER]    = { IS(NEW),    IS(NEW),    IS(NEW),    IS(NEW) },
	[COMPLETE_ANSWER_FORBIDDEN]   = { IS(AHEAD),  IS(AHEAD),  IS(SYNCED), IS(AHEAD) },
	[COMPLETE_ANSWER_FAILED]      = { IS(SILENT), IS(SYNCED), IS(SYNCED), IS(SILENT) },
	/* clang-format on */
};

enum complete_verdict complete_judge_peer(enum complete_answer answer, enum complete_heads heads)
{
	assert(answer < COMPLETE_ANSWER_NR && heads < COMPLETE_HEADS_NR);
	return verdicts[answer][heads];
}

enum complete_outcome complete_judge_cluster(const struct complete_tally *tally)
{
	const size_t *peers = tally->peers;
	const bool is_new = tally->state == COMPLETE_NEW || tally->state == COMPLETE_UNCOMPARED ||
			    tally->is_newcomer;
	const bool all_others_are_new = peers[COMPLETE_PEER_NEW] >= tally->known_others ||
					peers[COMPLETE_PEER_NEW] >= COMPLETE_ASKED_MAX;

	if (peers[COMPLETE_PEER_SYNCED] > 0)
		return COMPLETE_PINS_ARRIVED;
	if (peers[COMPLETE_PEER_AHEAD] > 0)
		return COMPLETE_KEEP_WAITING;
	/* Peers without pins are no replacement for a pinset that this peer once had. */
	if (is_new && (peers[COMPLETE_PEER_EMPTY] > 0 || all_others_are_new))
		return COMPLETE_NEW_CLUSTER;
	return COMPLETE_KEEP_WAITING;
}
