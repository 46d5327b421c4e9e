/*
 * Machines behind routers, and the ways between them: the steps that change these, and the part of
 * rule 3 that is about connections. A "server" is a member without a router, which all can dial.
 */
#pragma once

#include "tests/sim/world/steps.h"
#include "tests/sim/world/system/network.h"

/* ---- steps ---- */

/* Takes a machine, which need not be set up yet, behind @router, or to NO_ROUTER. */
void move_machine(struct machine *machine, unsigned router);

/* Closes or opens the port of Kubo alone. That is no fault, so `mend` leaves it as it is. */
void set_kubo_port(struct machine *machine, bool is_open);

/* Turns fuse.relay on, and lets the seed choose the routers and ports of the first @n machines,
 * before any is set up. alice begins as a server. */
void use_routers(unsigned n);

/* Does that in half of the seeds, and then returns true. Some others get only the setting. */
bool choose_routers(unsigned n);

/* In a run with routers, moves @machine as the seed chooses, if all members have saved the address
 * of another server. */
void roam(struct machine *machine);

/* Makes @machine a server if the last one has died, or is @removed, which may be NULL. */
void replace_last_server(struct machine *machine, const struct machine *removed);

/* Returns the member whose address a user gives to @machine: @usual if that can be dialled. */
const struct machine *routes_find_entry(const struct machine *machine, const struct machine *usual);

/* ---- the judge ---- */

/* Returns whether two machines have neither a direct way, nor a running relay between them. */
bool routes_are_apart(const struct machine *a, const struct machine *b);

/* Waits until the keepalives have found the connections that the last move has silenced. */
void routes_await_keepalives(void);

/* Returns the relay through which the running peer of @machine is connected to @other, or NULL. */
struct machine *routes_find_relay(struct machine *machine, struct machine *other);

/* Leaves the faults as they are, and waits for at most @bound until all working members that are
 * not apart are connected, and so are their Kubos, unless their tunnel is spare. Each connection
 * must be direct if it can be. If that covers all members, none may report a problem about
 * connections. It does nothing without fuse.relay. */
void expect_routes_within(int64_t bound);

/* Does the same, with a bound that allows for the longest pause between two dials. */
void expect_routes(void);
