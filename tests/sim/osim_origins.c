/* Remembers which pins have been present twice under one name. Both times, such a pin is the same
 * origin, so the two folders that begin with it are related (docs/dev/merging.md). */
#include "tests/sim/osim.h"

#define ORIGINS_MAX 8192

static struct {
	uint64_t actor;
	bool has_returned;
} origins[ORIGINS_MAX];
static size_t n_origins;

/* Returns the index of the origin with this @actor, or n_origins. */
static size_t find_origin(uint64_t actor)
{
	size_t i = 0;

	while (i < n_origins && origins[i].actor != actor)
		i++;
	return i;
}

void osim_note_origin(const char *name, const struct cid *cid)
{
	struct version_vector vector = { .n_seen = 0 };
	size_t i;

	assert_int_equal(0, version_vector_of_origin(cid, name, strlen(name), &vector));
	i = find_origin(vector.seen[0].last.actor);
	assert_true(i < ORIGINS_MAX);
	origins[i].actor = vector.seen[0].last.actor;
	origins[i].has_returned = i < n_origins;
	n_origins += i == n_origins;
	version_vector_deinit(&vector);
}

void osim_forget_origins(void)
{
	n_origins = 0;
}

bool osim_are_one_folder(const struct version_vector *a, const struct version_vector *b)
{
	for (size_t k = 0; k < a->n_seen; k++) {
		const uint64_t actor = a->seen[k].last.actor;
		const size_t i = find_origin(actor);

		if (version_vector_find(b, actor) && !(i < n_origins && origins[i].has_returned))
			return true;
	}
	return false;
}
