/*
 * What the clients of a raft cluster have asked and what they were told. Each call and each answer
 * is a line of the story. Pins are known by small numbers, their keys. An operation that pins gives
 * the pin its own number as the name, so a read shows which operation it has seen.
 *
 * Any fiber may call these functions.
 */
#pragma once

#include "tests/sim/world/linearizable.h"

enum operation_kind {
	OPERATION_PIN,    /* creates or replaces a pin */
	OPERATION_EDIT,   /* replaces a pin, and fails with -ESTALE if there is none */
	OPERATION_UNPIN,  /* fails with -ENOENT if there is no pin */
	OPERATION_IMPORT, /* replaces the whole pinset by one pin */
	OPERATION_READ,
};

/* Records a call, and returns the number of the operation. Until it gets an answer, the operation
 * may take effect at any time. */
int history_call(const char *client, enum operation_kind kind, unsigned key);

/* Records that a change has succeeded. */
void history_succeed(int number);

/* Records that a read has found the pin with the name @value, or NO_PIN. */
void history_find(int number, int value);

/* Records a failure with -errno. Only after -ETIMEDOUT may a change still take effect. */
void history_fail(int number, int code);

/* Ends the run with a fault unless the history of each key below @n_keys is linearizable. */
void history_check(unsigned n_keys);
