/* The actors of both peers, which end with their process. */
#include <errno.h>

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

int osim_record_stamp(struct osim_peer *peer, struct stamp stamp, uint64_t last)
{
	struct stamp *known = find_actor(peer, stamp.actor);

	if (last_number(peer, stamp.actor) != last)
		return -EBUSY;
	assert_true(stamp.number > last);
	if (!known) {
		assert_true(peer->n_actors < OSIM_ACTORS);
		known = &peer->actors[peer->n_actors++];
	}
	*known = stamp;
	return 0;
}
