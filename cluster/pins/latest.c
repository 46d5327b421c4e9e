#include "cluster/pins/latest.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "types/hash.h"

#define SERIAL_BITS 36
#define SERIAL_MAX ((1ULL << SERIAL_BITS) - 1)

int latest_new(struct cluster *cluster)
{
	cluster->latest = calloc(1, sizeof(*cluster->latest));
	return cluster->latest ? 0 : -ENOMEM;
}

void latest_free(struct cluster *cluster)
{
	free(cluster->latest);
}

static uint64_t place_of(const struct cid *cid, atomic_uint_fast64_t **ret, struct latest *latest)
{
	uint64_t hash = hash_short(cid->bytes, cid->len);

	*ret = &latest->places[hash % LATEST_PLACES];
	return hash & ~SERIAL_MAX;
}

void latest_note(struct latest *latest, const struct cid *cid, uint64_t serial)
{
	atomic_uint_fast64_t *place;
	uint64_t hash = place_of(cid, &place, latest);

	atomic_store(place, hash | (serial & SERIAL_MAX));
}

void latest_note_unwanted(struct latest *latest, const struct cid *cid)
{
	latest_note(latest, cid, SERIAL_MAX);
}

void latest_note_emptied(struct latest *latest, uint64_t next_serial)
{
	atomic_store(&latest->emptied, next_serial);
}

bool latest_may_return(struct latest *latest, const struct cid *cid, uint64_t serial)
{
	atomic_uint_fast64_t *place;
	uint64_t hash = place_of(cid, &place, latest), slot = atomic_load(place);

	if (serial < atomic_load(&latest->emptied))
		return false;
	return (slot & ~SERIAL_MAX) != hash || (slot & SERIAL_MAX) <= serial;
}
