/*
 * The table of transitions between the states of joining (newcomer.h).
 *
 * The functions are pure, so any thread may call them.
 * Source: "Who joins whom" in docs/dev/crdt.md.
 */
#pragma once

#include "cluster/members/newcomer.h"

/* The number of rows in the table. */
#define NEWCOMER_TRANSITION_ROWS 10

/* Returns the index of the row that handles @event in @state, or -1 if the table has none. */
int newcomer_transition_row(enum newcomer_event event, enum newcomer_state state);

/* Returns the state that follows @state after @event. Aborts if the table has no such row. */
enum newcomer_state newcomer_transition(enum newcomer_event event, enum newcomer_state state);
