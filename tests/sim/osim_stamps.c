/* The actors of both peers, which end with their process. */
#include "tests/sim/osim.h"

static struct stamp *find_actor(struct osim_peer *peer, uint64_t actor)
{
	for (size_t i = 0; i < peer->n_actors; i++)
		if (peer->actors[i].actor == actor)
			return &peer->actors[i];
	return NULL;
}

static uint64_t last_number(void *arg, uint64_t actor)
{
	const struct stamp *last = find_actor(arg, actor);

	return last ? last->number : 0;
}

static uint64_t random_bits(void *arg)
{
	return (uint64_t)sim_roll(1u << 30) << 32 | sim_roll(1u << 30);
}

struct own_actors osim_actors(struct osim_peer *peer)
{
	return (struct own_actors){ last_number, random_bits, peer,
				    peer == &osim.here ? "here" : "there" };
}

void osim_set_stamp(struct osim_peer *peer, struct stamp stamp)
{
	struct stamp *known = find_actor(peer, stamp.actor);

	if (!known)
		known = &peer->actors[peer->n_actors < OSIM_ACTORS ? peer->n_actors++
								   : sim_roll(OSIM_ACTORS)];
	*known = stamp;
}
