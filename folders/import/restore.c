#include "folders/import/restore.h"

/* Returns whether another present pin of the dump replaces the imported pin. */
static bool has_successor(const struct restore *restore)
{
	for (size_t i = 0; i < restore->dumped.n; i++)
		if (restore->dumped.v[i].is_present &&
		    version_vector_supersedes(&restore->dumped.v[i].vector, restore->pin))
			return true;
	return false;
}

/* Returns whether heads_find can join @version with an unrelated head that has the @name. */
static bool merges_by_name(const struct restore_version *version, const char *name)
{
	return version->is_present && !version->is_suffixed &&
	       !version_vector_has_origin(&version->vector) &&
	       strcmp(version->vector.name, name) == 0;
}

/* Returns whether another peer may be merging the unrelated @stored into the restored folder. If
 * the dump has the folder of @stored too, the two are to stay as they were. */
static bool is_joining(const struct restore *restore, const struct restore_version *stored)
{
	bool has_partner = false;

	if (!merges_by_name(stored, restore->pin->name))
		return false;
	for (size_t i = 0; i < restore->dumped.n; i++)
		if (restore->dumped.v[i].is_present &&
		    version_vector_related(&restore->dumped.v[i].vector, &stored->vector))
			return false;
	for (size_t i = 0; i < restore->stored.n; i++)
		has_partner |= merges_by_name(&restore->stored.v[i], restore->pin->name) &&
			       version_vector_related(&restore->stored.v[i].vector, restore->pin);
	return has_partner;
}

/* Returns whether @version is a version of the folder with edits that no version in the dump has.
 */
static bool is_undone(const struct restore *restore, const struct restore_version *version)
{
	const struct version_vector *stored = &version->vector;

	if ((!version_vector_related(restore->pin, stored) && !is_joining(restore, version)) ||
	    version_vector_covers(restore->pin, stored))
		return false;
	for (size_t i = 0; i < restore->dumped.n; i++)
		if (version_vector_covers(&restore->dumped.v[i].vector, stored))
			return false;
	return true;
}

/* Returns the present pin of the pinset that has the CID and name of the imported pin, or NULL. */
static const struct version_vector *find_twin(const struct restore *restore)
{
	for (size_t i = 0; i < restore->stored.n; i++) {
		const struct version_vector *stored = &restore->stored.v[i].vector;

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

/* Turns @seen, which includes the pin and all undone versions, into the version vector of the
 * restore. The restore has a new actor, which therefore needs no record on disk. */
static int stamp_restore(const struct restore *restore, struct version_vector *seen)
{
	uint64_t bits = restore->random_bits;
	const struct own_actors own = {
		.last = no_own_actor, .random = given_bits, .arg = &bits, .host = restore->host
	};
	struct stamp stamp;
	int r = version_vector_next_stamp(seen, ACTOR_EDIT, restore->now_s, &own, &stamp);

	version_vector_forget(seen, stamp.actor, VERSION_VECTOR_EDIT_ACTORS_MAX);
	/* The restored content lacks the conflict copies of the undone versions. */
	buf_reset(&seen->conflicts);
	seen->has_more_conflicts = restore->pin->has_more_conflicts;
	version_vector_each_conflict (path, restore->pin)
		if (r == 0)
			r = version_vector_add_conflict(seen, path);
	return r < 0 ? r
		     : version_vector_restore(seen, &restore->pin->cid, restore->pin->name, stamp,
					      restore->host);
}

/* A week of earlier versions can list more actors than fit into one vector. */
static int add_undone(struct version_vector *seen, const struct version_vector *undone)
{
	if (seen->n_seen + undone->n_seen > STAMP_ACTORS_MAX)
		version_vector_forget(seen, 0, VERSION_VECTOR_EDIT_ACTORS_MAX);
	return version_vector_join(seen, undone);
}

int restore_decide(const struct restore *restore, struct version_vector *ret)
{
	const struct version_vector *twin = find_twin(restore);
	struct version_vector seen = { .n_seen = 0 };
	bool undoes = false;
	int r;

	if (has_successor(restore))
		return 0;
	r = version_vector_copy(&seen, restore->pin);
	for (size_t i = 0; r == 0 && i < restore->stored.n; i++) {
		if (!is_undone(restore, &restore->stored.v[i]))
			continue;
		undoes = true;
		r = add_undone(&seen, &restore->stored.v[i].vector);
	}
	if (r == 0 && undoes)
		r = twin && version_vector_covers(twin, &seen) ? version_vector_copy(&seen, twin)
							       : stamp_restore(restore, &seen);
	if (r < 0 || !undoes) {
		version_vector_deinit(&seen);
		return r;
	}
	version_vector_deinit(ret);
	*ret = seen;
	return 1;
}
