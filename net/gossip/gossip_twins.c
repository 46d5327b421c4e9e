#include "net/gossip/gossip_twins.h"

static uint64_t last_heard(const struct gossip_twin *twin)
{
	return twin->one.heard_ms > twin->other.heard_ms ? twin->one.heard_ms
							 : twin->other.heard_ms;
}

static struct gossip_twin *gossip_twins_find(struct gossip_twins *twins,
					     const struct peerid *author)
{
	struct gossip_twin *oldest = &twins->v[0];

	for (size_t i = 0; i < twins->n; i++) {
		if (peerid_equal(&twins->v[i].author, author))
			return &twins->v[i];
		if (last_heard(&twins->v[i]) < last_heard(oldest))
			oldest = &twins->v[i];
	}
	if (twins->n < GOSSIP_TWINS_AUTHORS_MAX)
		oldest = &twins->v[twins->n++];
	*oldest = (struct gossip_twin){ .author = *author };
	return oldest;
}

static bool is_of(const struct gossip_series *series, uint64_t number)
{
	uint64_t gap = number > series->number ? number - series->number : series->number - number;

	return series->heard_ms > 0 && gap < GOSSIP_TWINS_GAP;
}

bool gossip_twins_note(struct gossip_twins *twins, const struct peerid *author, uint64_t number,
		       uint64_t now_ms)
{
	struct gossip_twin *twin = gossip_twins_find(twins, author);
	struct gossip_series *series = &twin->one, *rest = &twin->other;

	if (!is_of(series, number) && (is_of(rest, number) || rest->heard_ms < series->heard_ms)) {
		series = &twin->other;
		rest = &twin->one;
	}
	if (!is_of(series, number))
		*series = (struct gossip_series){ .began_ms = now_ms };
	if (number > series->number)
		series->number = number;
	series->heard_ms = now_ms;
	/* Each series continues long after the other one began. */
	if (rest->heard_ms >= series->began_ms + GOSSIP_TWINS_MS &&
	    now_ms >= rest->began_ms + GOSSIP_TWINS_MS &&
	    now_ms - rest->heard_ms < GOSSIP_TWINS_SILENT_MS)
		twin->proved_ms = now_ms;
	return number < series->number;
}

size_t gossip_twins_get(const struct gossip_twins *twins, uint64_t now_ms, struct peerid *ret,
			size_t cap)
{
	size_t n = 0;

	for (size_t i = 0; i < twins->n && n < cap; i++)
		if (twins->v[i].proved_ms > 0 && now_ms - twins->v[i].proved_ms < GOSSIP_TWINS_MS)
			ret[n++] = twins->v[i].author;
	return n;
}
