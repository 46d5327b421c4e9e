/*
 * The connections between Kubos that pass through the tunnels of pinfs. A "wire" is one end of such
 * a connection: a loopback socket with a fiber that serves it. Greetings, pings and whole blocks
 * really pass, so a wire stalls and ends with its tunnel. A changed byte ends the run.
 */
#pragma once

#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/system/scheduler.h"

/* libp2p allows this time for the dial of a private address, including the handshake. */
#define NODE_DIAL_TIME (5 * SECOND)

/* Opens the swarm port of @node on loopback. */
void wires_start(const struct node *node);

/* Closes that port, and all wires of @node. */
void wires_stop(const struct node *node);

/* Dials the loopback @port, and expects @other there. @other is NULL for an unknown ID. */
void wires_dial(const struct node *node, const struct node *other, unsigned port);

/* Returns whether such a dial still waits for the greeting of @other. */
bool wires_is_dialling(const struct node *node, const struct node *other);

/* Returns whether @node has an open wire to @other. The tunnel may have stalled. */
bool wires_connect(const struct node *node, const struct node *other);

/* Sends a ping now, so that a wire to @other ends soon if it has stalled. */
void wires_ping(const struct node *node, const struct node *other);

/* Closes the wires of @node to @other. */
void wires_close(const struct node *node, const struct node *other);

/* Returns true if the block @cid has just arrived from @other, which must have it. Otherwise, it
 * asks for the block if there is a wire, and the caller tries again later. */
bool wires_fetch(const struct node *node, const struct node *other, const struct cid *cid);

/* Waits until @node has received only a part of a block. Returns false if @bound passes first. */
bool wires_await_part(const struct node *node, int64_t bound);
