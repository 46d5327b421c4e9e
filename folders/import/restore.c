#include "folders/import/restore.h"

/* Returns whether another present pin of the dump replaces the imported pin. */
static bool has_successor(const struct restore *restore)
{
	for (size_t i = 0; i < restore->dumped.n; i++)
		if (restore->dumped.v[i].is_present &&
		    lineage_supersedes(&restore->dumped.v[i].lineage, restore->pin))
			return true;
	return false;
}

/* Returns whether @stored is a version of the folder with edits that no version in the dump has. */
static bool is_undone(const struct restore *restore, const struct lineage *stored)
{
	if (!lineage_related(restore->pin, stored) || lineage_covers(restore->pin, stored))
		return false;
	for (size_t i = 0; i < restore->dumped.n; i++)
		if (lineage_covers(&restore->dumped.v[i].lineage, stored))
			return false;
	return true;
}

/* Returns the present pin of the pinset that has the CID and name of the imported pin, or NULL. */
static const struct lineage *find_twin(const struct restore *restore)
{
	for (size_t i = 0; i < restore->stored.n; i++) {
		const struct lineage *stored = &restore->stored.v[i].lineage;

		if (restore->stored.v[i].is_present &&
		    cid_equal(&stored->cid, &restore->pin->cid) &&
		    strcmp(stored->name, restore->pin->name) == 0)
			return stored;
	}
	return NULL;
}

static uint64_t no_own_actor(void *arg, uint64_t actor)
{
	return 0;
}

static uint64_t given_bits(void *arg)
{
	return *(const uint64_t *)arg;
}

/* Turns @seen, which includes the pin and all undone versions, into the lineage of the restore. The
 * restore has a new actor, which therefore needs no record on disk. */
static int stamp_restore(const struct restore *restore, struct lineage *seen)
{
	uint64_t bits = restore->random_bits;
	const struct own_actors own = {
		.last = no_own_actor, .random = given_bits, .arg = &bits, .host = restore->host
	};
	struct stamp stamp;
	int r = lineage_next_stamp(seen, ACTOR_EDIT, restore->now_s, &own, &stamp);

	/* The restored content lacks the conflict copies of the undone versions. */
	buf_reset(&seen->conflicts);
	seen->has_more_conflicts = restore->pin->has_more_conflicts;
	lineage_each_conflict (path, restore->pin)
		if (r == 0)
			r = lineage_add_conflict(seen, path);
	return r < 0 ? r
		     : lineage_restore(seen, &restore->pin->cid, restore->pin->name, stamp,
				       restore->host);
}

int restore_decide(const struct restore *restore, struct lineage *ret)
{
	const struct lineage *twin = find_twin(restore);
	struct lineage seen = { .n_seen = 0 };
	bool undoes = false;
	int r;

	if (has_successor(restore))
		return 0;
	r = lineage_copy(&seen, restore->pin);
	for (size_t i = 0; r == 0 && i < restore->stored.n; i++) {
		if (!is_undone(restore, &restore->stored.v[i].lineage))
			continue;
		undoes = true;
		r = lineage_join(&seen, &restore->stored.v[i].lineage);
	}
	if (r == 0 && undoes)
		r = twin && lineage_covers(twin, &seen) ? lineage_copy(&seen, twin)
							: stamp_restore(restore, &seen);
	if (r < 0 || !undoes) {
		lineage_deinit(&seen);
		return r;
	}
	lineage_deinit(ret);
	*ret = seen;
	return 1;
}
