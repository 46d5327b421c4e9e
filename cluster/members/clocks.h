/*
 * Cluster time: the median clock of the members, calculated from their pings. Pins expire by this
 * time because a removal affects all peers, and a single clock that is ahead must not remove pins
 * early.
 *
 * A ping contains its expiry time by the sender's wall clock, and other members pass it on until
 * then. So the expiry time is the latest time that the sender's clock can show when the ping
 * arrives, however long the ping was delayed. It is compared with our time since boot, so that a
 * jump of our own wall clock is detected at once. One thread.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"

#define CLOCKS_MAX 512 /* members; a new one replaces the least recently heard */
#define CLOCKS_TOLERANCE_NS (10LL * 1000000000) /* smaller differences are ignored */
/* While no member is heard, no pin expires for this time, and later pins expire so much later. */
#define CLOCKS_UNHEARD_NS (86400LL * 1000000000)

struct clocks {
	struct clocks_peer {
		struct peerid peer;
		int64_t expire_ns; /* of its last ping */
		int64_t offset_ns; /* its latest possible wall clock minus our time since boot */
		int64_t heard_ms;  /* our time since boot at its last ping */
	} * v;
	size_t n;
};

void clocks_clear(struct clocks *c);
/* Records a ping of @peer that expires at @expire_ns, unless it is recorded already. */
void clocks_heard(struct clocks *c, const struct peerid *peer, int64_t expire_ns, int64_t boot_ms);
/* How far our wall clock, now at @wall_ns, is ahead of cluster time, or 0. Cluster time is the
 * median clock, and of two clocks the one that is behind. */
int64_t clocks_ahead_ns(const struct clocks *c, int64_t wall_ns, int64_t boot_ms);
/* How far the median clock, and of two clocks the one that is ahead, is ahead of our wall clock;
 * negative: it is behind. This errs on the late side, so it is the time from which to count how
 * long something stays. @ping_ms: the lifetime of a ping. */
int64_t clocks_late_median_ns(const struct clocks *c, int64_t wall_ns, int64_t boot_ms,
			      int64_t ping_ms);
/* The time since the last ping of any member; INT64_MAX: there was none. */
int64_t clocks_silent_ms(const struct clocks *c, int64_t boot_ms);
