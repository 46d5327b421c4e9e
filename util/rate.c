#include "util/rate.h"

bool rate_take(struct rate *rate, unsigned burst, uint64_t every_ms, uint64_t now_ms)
{
	uint64_t full = rate->full_ms > now_ms ? rate->full_ms : now_ms;

	if (full - now_ms + every_ms > burst * every_ms)
		return false;
	rate->full_ms = full + every_ms;
	return true;
}

void rate_return(struct rate *rate, uint64_t every_ms)
{
	rate->full_ms -= rate->full_ms < every_ms ? rate->full_ms : every_ms;
}
