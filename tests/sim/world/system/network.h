/*
 * The network between the machines: TCP over IPv4, in memory. Machine N has the address
 * 10.0.0.N+1. A link that is cut drops nothing and reports nothing, like a pulled cable: packets
 * wait, and arrive when the link is back, unless a program has given up by then.
 *
 * A machine is in the open network, or behind a router. A router silently drops the dials from
 * outside, and leaves the address that others see as it is. The machine itself sees the address
 * 192.168.ROUTER.N+1 on its interface and its connections. Loopback has no delay and no faults.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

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

/* ---- routers ---- */

#define NO_ROUTER 0

/* Puts @machine behind the router with this number. Its connections to other machines fall silent
 * forever, as after a change of its address. */
void network_move(const struct machine *machine, unsigned router);

unsigned network_router_of(const struct machine *machine);

/* Returns whether the routers let @from dial @to. Cut links and the power do not count. */
bool network_may_dial(const struct machine *from, const struct machine *to);

/* ---- loopback sockets for the simulated Kubo. They have no descriptor, so they survive the end of
 * the machine's pinfs. Any fiber may use them ---- */

struct tcp;

/* Listens on @port. @accepted takes ownership of each new connection, and must not wait. */
struct tcp *loopback_listen(struct machine *machine, unsigned port,
			    void (*accepted)(struct machine *machine, struct tcp *tcp));

/* Returns a connected socket, or NULL if nothing listens on @port. */
struct tcp *loopback_dial(struct machine *machine, unsigned port);

/* Returns a count, 0 at the end, or -errno. After -EAGAIN, a fiber can wait for @tcp. */
ssize_t loopback_read(struct tcp *tcp, void *to, size_t n);

void loopback_write(struct tcp *tcp, void *data, size_t n);
void loopback_close(struct tcp *tcp);
