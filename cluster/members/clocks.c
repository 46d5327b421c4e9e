#include "cluster/members/clocks.h"

#include <stdlib.h>

#include "util/array.h"
#include "util/clock.h"
#include "util/order.h"

/* After this time without a ping, a member whose clock is behind no longer delays expiry. */
#define STALE_MS 86400000

void clocks_clear(struct clocks *c)
{
	free(c->v);
	*c = (struct clocks){ 0 };
}

/* The entry of @peer, or a new one, perhaps for the least recently heard. NULL: out of memory. */
static struct clocks_peer *place_of(struct clocks *c, const struct peerid *peer)
{
	struct clocks_peer *oldest = NULL;

	for (size_t i = 0; i < c->n; i++) {
		if (peerid_equal(&c->v[i].peer, peer))
			return &c->v[i];
		if (!oldest || c->v[i].heard_ms < oldest->heard_ms)
			oldest = &c->v[i];
	}
	if (c->n < CLOCKS_MAX) {
		if (array_room(c->v, c->n) < 0)
			return NULL;
		oldest = &c->v[c->n++];
	}
	*oldest = (struct clocks_peer){ .peer = *peer, .expire_ns = -1 };
	return oldest;
}

void clocks_heard(struct clocks *c, const struct peerid *peer, int64_t expire_ns, int64_t boot_ms)
{
	struct clocks_peer *p = place_of(c, peer);

	/* A negative time from another peer would overflow below. */
	expire_ns = expire_ns > 0 ? expire_ns : 0;
	if (!p || p->expire_ns == expire_ns)
		return;
	p->expire_ns = expire_ns;
	p->offset_ns = expire_ns - boot_ms * NS_PER_MS;
	p->heard_ms = boot_ms;
}

int64_t clocks_ahead_ns(const struct clocks *c, int64_t wall_ns, int64_t boot_ms)
{
	int64_t behind[CLOCKS_MAX + 1] = { 0 }; /* how far clocks are behind ours, the first one */
	size_t n = 1;

	for (size_t i = 0; i < c->n; i++) {
		const struct clocks_peer *p = &c->v[i];

		behind[n] = wall_ns - boot_ms * NS_PER_MS - p->offset_ns;
		n += behind[n] <= CLOCKS_TOLERANCE_NS || boot_ms - p->heard_ms < STALE_MS;
	}
	qsort(behind, n, sizeof(*behind), int64_compare);
	return behind[n / 2] > CLOCKS_TOLERANCE_NS ? behind[n / 2] : 0;
}

int64_t clocks_late_median_ns(const struct clocks *c, int64_t wall_ns, int64_t boot_ms,
			      int64_t ping_ms)
{
	/* How far each clock is ahead of ours. The first entry is our own clock. */
	int64_t ahead[CLOCKS_MAX + 1] = { 0 };
	size_t n = 1;

	for (size_t i = 0; i < c->n; i++) {
		const struct clocks_peer *p = &c->v[i];

		ahead[n] = p->offset_ns + (boot_ms - ping_ms) * NS_PER_MS - wall_ns;
		n += llabs(ahead[n]) <= CLOCKS_TOLERANCE_NS || boot_ms - p->heard_ms < STALE_MS;
	}
	qsort(ahead, n, sizeof(*ahead), int64_compare);
	return llabs(ahead[n / 2]) > CLOCKS_TOLERANCE_NS ? ahead[n / 2] : 0;
}

int64_t clocks_silent_ms(const struct clocks *c, int64_t boot_ms)
{
	int64_t silent = INT64_MAX;

	for (size_t i = 0; i < c->n; i++)
		if (boot_ms - c->v[i].heard_ms < silent)
			silent = boot_ms - c->v[i].heard_ms;
	return silent;
}
