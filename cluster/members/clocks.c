#include "cluster/members/clocks.h"

#include <stdlib.h>

#include "util/array.h"
#include "util/clock.h"
#include "util/order.h"

/* After this time without a ping, a member whose clock is behind no longer delays expiry. */
#define STALE_MS 86400000

void clocks_clear(struct clocks *clocks)
{
	free(clocks->v);
	*clocks = (struct clocks){ 0 };
}

/* The entry of @peer, or a new one, perhaps for the least recently heard. NULL: out of memory. */
static struct clocks_peer *place_of(struct clocks *clocks, const struct peerid *peer)
{
	struct clocks_peer *oldest = NULL;

	for (size_t i = 0; i < clocks->n; i++) {
		if (peerid_equal(&clocks->v[i].peer, peer))
			return &clocks->v[i];
		if (!oldest || clocks->v[i].heard_ms < oldest->heard_ms)
			oldest = &clocks->v[i];
	}
	if (clocks->n < CLOCKS_MAX) {
		if (array_room(clocks->v, clocks->n) < 0)
			return NULL;
		oldest = &clocks->v[clocks->n++];
	}
	*oldest = (struct clocks_peer){ .peer = *peer, .expire_ns = -1 };
	return oldest;
}

void clocks_heard(struct clocks *clocks, const struct peerid *peer, int64_t expire_ns,
		  int64_t boot_ms)
{
	struct clocks_peer *entry = place_of(clocks, peer);

	/* A negative time from another peer would overflow below. */
	expire_ns = expire_ns > 0 ? expire_ns : 0;
	if (!entry || entry->expire_ns == expire_ns)
		return;
	entry->expire_ns = expire_ns;
	entry->offset_ns = expire_ns - boot_ms * NS_PER_MS;
	entry->heard_ms = boot_ms;
}

int64_t clocks_ahead_ns(const struct clocks *clocks, int64_t wall_ns, int64_t boot_ms)
{
	int64_t behind[CLOCKS_MAX + 1] = { 0 }; /* how far clocks are behind ours, the first one */
	size_t n = 1;

	for (size_t i = 0; i < clocks->n; i++) {
		const struct clocks_peer *entry = &clocks->v[i];

		behind[n] = wall_ns - boot_ms * NS_PER_MS - entry->offset_ns;
		n += behind[n] <= CLOCKS_TOLERANCE_NS || boot_ms - entry->heard_ms < STALE_MS;
	}
	qsort(behind, n, sizeof(*behind), int64_compare);
	return behind[n / 2] > CLOCKS_TOLERANCE_NS ? behind[n / 2] : 0;
}

int64_t clocks_late_median_ns(const struct clocks *clocks, int64_t wall_ns, int64_t boot_ms,
			      int64_t ping_ms)
{
	/* How far each clock is ahead of ours. The first entry is our own clock. */
	int64_t ahead[CLOCKS_MAX + 1] = { 0 };
	size_t n = 1;

	for (size_t i = 0; i < clocks->n; i++) {
		const struct clocks_peer *entry = &clocks->v[i];

		ahead[n] = entry->offset_ns + (boot_ms - ping_ms) * NS_PER_MS - wall_ns;
		n += llabs(ahead[n]) <= CLOCKS_TOLERANCE_NS || boot_ms - entry->heard_ms < STALE_MS;
	}
	qsort(ahead, n, sizeof(*ahead), int64_compare);
	return llabs(ahead[n / 2]) > CLOCKS_TOLERANCE_NS ? ahead[n / 2] : 0;
}

bool clocks_confirm(const struct clocks *clocks, int64_t wall_ns, int64_t boot_ms, int64_t ping_ms,
		    int64_t tolerance_ms)
{
	size_t n_heard = 0, n_agreeing = 0;

	for (size_t i = 0; i < clocks->n; i++) {
		const struct clocks_peer *entry = &clocks->v[i];
		const int64_t their_ms = entry->offset_ns / NS_PER_MS + boot_ms - ping_ms;

		if (boot_ms - entry->heard_ms > ping_ms)
			continue;
		n_heard++;
		n_agreeing += llabs(their_ms - wall_ns / NS_PER_MS) <= tolerance_ms;
	}
	return n_agreeing > 0 && 2 * n_agreeing >= n_heard;
}

int64_t clocks_silent_ms(const struct clocks *clocks, int64_t boot_ms)
{
	int64_t silent = INT64_MAX;

	for (size_t i = 0; i < clocks->n; i++)
		if (boot_ms - clocks->v[i].heard_ms < silent)
			silent = boot_ms - clocks->v[i].heard_ms;
	return silent;
}
