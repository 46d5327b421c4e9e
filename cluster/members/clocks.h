/*
 * Cluster time: the median clock of the members, calculated from their pings. A peer uses cluster
 * time to decide whether a pin has expired. The removal of an expired pin affects all peers, so a
 * single peer whose clock is ahead must not remove pins early.
 *
 * A ping is a member's periodic heartbeat. Each ping yields an upper bound of its sender's wall
 * clock:
 * 1. The ping contains an expiry time, which the sender has computed from its wall clock.
 * 2. Other members relay the ping only until it expires. So when the ping arrives, however delayed,
 *    the sender's clock shows at most the expiry time.
 * 3. From then on, the bound advances with our time since boot. The bound is thus independent of
 *    our wall clock. If our wall clock jumps ahead, a comparison with the bounds shows that at
 *    once.
 *
 * One thread at a time may use a struct clocks, which the caller owns. In all functions, @boot_ms
 * is this machine's current time since boot, and @wall_ns its current Unix time.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

/* Maximum number of recorded clocks. A further member replaces the one whose last ping is
 * oldest. */
#define CLOCKS_MAX 512
/* Clocks that differ by at most this time count as equal. */
#define CLOCKS_TOLERANCE_NS (10LL * 1000000000)
/* One day: the delay of expiry on a peer that is cut off, which means that it receives no pings
 * from its known members. Such a peer cannot check its clock, and does not notice when another
 * member postpones the expiry of a pin. Therefore:
 * - During the first day without pings, no pin expires on that peer.
 * - If the peer stays cut off for longer, each pin expires there one day after its expiry time. */
#define CLOCKS_UNHEARD_NS (86400LL * 1000000000)

/* The clocks of the other members, in the array @v of @n entries. A zeroed struct is empty. */
struct clocks {
	struct clocks_peer {
		struct peerid peer;
		int64_t expire_ns; /* expiry of the member's last ping, by its own clock */
		/* @expire_ns minus our time since boot when the ping arrived. Adding our current
		 * time since boot gives an upper bound of the member's wall clock. */
		int64_t offset_ns;
		int64_t heard_ms; /* our time since boot when that ping arrived */
	} * v;
	size_t n;
};

/* Forgets all clocks, and frees their memory. */
void clocks_clear(struct clocks *clocks);

/* Records a ping of @peer that expires at @expire_ns, unless it is recorded already. Here @boot_ms
 * is the time of its arrival, since the machine may have been suspended after that. */
void clocks_heard(struct clocks *clocks, const struct peerid *peer, int64_t expire_ns,
		  int64_t boot_ms);

/* Returns how far our wall clock is ahead of cluster time, or 0 if it is not ahead by more than
 * CLOCKS_TOLERANCE_NS. Cluster time is the median clock; with an even number of clocks, it is the
 * earlier of the two middle ones. A clock that is behind ours is left out of the median if its
 * member has sent no ping for a day. */
int64_t clocks_ahead_ns(const struct clocks *clocks, int64_t wall_ns, int64_t boot_ms);

/* Returns the median clock minus our wall clock, or 0 if they differ by at most
 * CLOCKS_TOLERANCE_NS. With an even number of clocks, the later of the two middle ones is used. The
 * later clock is the safe choice for setting a deadline, such as the expiry of an old version,
 * because the deadline then does not come too early.
 *
 * @ping_ms is the lifetime of a ping. It is subtracted from each member's upper bound to estimate
 * that member's clock. */
int64_t clocks_late_median_ns(const struct clocks *clocks, int64_t wall_ns, int64_t boot_ms,
			      int64_t ping_ms);

/* Returns whether the members with a valid ping confirm our wall clock: at least one of their
 * clocks, and at least half of them, differ from ours by at most @tolerance_ms. @ping_ms is the
 * lifetime of a ping. */
bool clocks_confirm(const struct clocks *clocks, int64_t wall_ns, int64_t boot_ms, int64_t ping_ms,
		    int64_t tolerance_ms);

/* Returns the time since the last ping of any member, or INT64_MAX if no ping has arrived. */
int64_t clocks_silent_ms(const struct clocks *clocks, int64_t boot_ms);
