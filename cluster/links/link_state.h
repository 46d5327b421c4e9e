/*
 * The rules for a missing connection to a member: when Kubo dials again, at which addresses, and
 * when a closed port is assumed to be the cause. Times are milliseconds of a monotonic clock. The
 * functions change only their arguments, so any thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "util/buf.h"

/* The shortest pause between two dials of one Kubo node. */
#define LINK_PAUSE_MIN_MS 1000
/* The default port on which Kubo accepts connections from other nodes. */
#define LINK_KUBO_PORT 4001

/* Tracks a missing connection to a member. The member may have stopped, or may run behind a closed
 * port. At first the two cases look alike, because a stopped member is considered alive until its
 * last ping (heartbeat) expires. Only a new sign of life shows that the member runs, for example a
 * ping that another member has relayed.
 *
 * One sign is not enough, because the member may have just restarted and be about to connect. So
 * the port is assumed to be closed only after two signs of life that are some time apart. */
struct outage {
	/* The connection is missing. If this is false, all other fields are zero. */
	bool is_open;
	bool has_sign;   /* a sign of life has arrived during the outage */
	bool is_blamed;  /* the member's port counts as closed */
	int64_t from_ms; /* when the outage began */
	int64_t sign_ms; /* when the first sign of life arrived */
};

/* Begins an outage if @is_missing, and ends it otherwise. Does nothing if the state is
 * unchanged. */
void outage_set(struct outage *outage, bool is_missing, int64_t now_ms);

/* Records a sign of life from the other end of the missing connection. Sets is_blamed if the first
 * sign of this outage arrived at least @grace_ms ago. @grace_ms is the time that the member's peer
 * or Kubo may need to connect after its start. */
void outage_note_sign(struct outage *outage, int64_t now_ms, int64_t grace_ms);

/* Returns the backoff before the next dial, when dials have failed for @failing_ms. It grows from
 * LINK_PAUSE_MIN_MS to @most_ms. */
int64_t link_pause_ms(int64_t failing_ms, int64_t most_ms);

/* Returns the interval at which Kubo is polled for its list of connections. It grows with the
 * number of @connections. */
int64_t link_poll_ms(size_t connections);

/* Appends @address to @list, an array of struct multiaddr. If @address does not end in a peer ID,
 * the copy in @list is extended by @node, the ID of a Kubo node. Does nothing if @address ends in
 * another ID than @node, if @list contains the address already, or if @list is full. */
void link_add_address(struct buf *list, const struct multiaddr *address, const struct peerid *node);

/* Guesses an address of a member's Kubo. This helps if that Kubo announces no reachable address,
 * for example because it runs behind a forwarded port. The guess consists of:
 * - the IP address of @from, which is the address from which the member's peer has connected;
 * - the port of the first plain TCP address among Kubo's @n announced @addresses, or LINK_KUBO_PORT
 *   if there is no such address.
 *
 * Returns false if @from contains no IP address. */
bool link_guess_address(const struct multiaddr *addresses, size_t n, const struct multiaddr *from,
			struct multiaddr *ret);
