/*
 * The network between the machines: TCP over IPv4, in memory. Machine N has the address
 * 10.0.0.N+1. A link that is cut drops nothing and reports nothing, like a pulled cable: packets
 * wait, and arrive when the link is back, unless a program has given up by then.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/world/system/machine.h"

/* Sets the longest time that a packet takes. Each one takes at least a quarter of it. */
void network_set_delay(int64_t delay);

/* Returns a time that a packet takes. */
int64_t network_delay(void);

/* Cuts or mends the link between two machines. */
void network_set_link(const struct machine *a, const struct machine *b, bool is_up);

bool network_is_cut(const struct machine *a, const struct machine *b);

/* Switches @machine on or off. The far ends of the connections of a machine that is off learn
 * nothing until it is back. */
void network_set_power(struct machine *machine, bool is_on);

/* Returns whether packets pass between two machines. */
bool network_reaches(const struct machine *a, const struct machine *b);

/* Returns how often the way between two machines has been interrupted. A connection that is not
 * made of sockets, such as one between two Kubos, ends when this number changes. */
unsigned network_interruptions(const struct machine *a, const struct machine *b);
