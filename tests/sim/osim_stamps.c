/* The writers of both peers, which end with their process. */
#include <errno.h>

#include "tests/sim/osim.h"

static struct stamp *find_writer(struct osim_peer *peer, uint64_t writer)
{
	for (size_t i = 0; i < peer->n_writers; i++)
		if (peer->writers[i].writer == writer)
			return &peer->writers[i];
	return NULL;
}

static uint64_t last_number(void *arg, uint64_t writer)
{
	const struct stamp *last = find_writer(arg, writer);

	return last ? last->number : 0;
}

static uint64_t random_bits(void *arg)
{
	return (uint64_t)sim_roll(1u << 30) << 32 | sim_roll(1u << 30);
}

struct own_writers osim_writers(struct osim_peer *peer)
{
	return (struct own_writers){ last_number, random_bits, peer,
				     peer == &osim.here ? "here" : "there" };
}

int osim_record_stamp(struct osim_peer *peer, struct stamp stamp, uint64_t last)
{
	struct stamp *known = find_writer(peer, stamp.writer);

	if (last_number(peer, stamp.writer) != last)
		return -EBUSY;
	assert_true(stamp.number > last);
	if (!known) {
		assert_true(peer->n_writers < OSIM_WRITERS);
		known = &peer->writers[peer->n_writers++];
	}
	*known = stamp;
	return 0;
}
