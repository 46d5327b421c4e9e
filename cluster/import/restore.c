#include "cluster/import/restore.h"

/* Whether another present pin of the dump takes the place of the pin. */
static bool is_superseded(const struct restore *x)
{
	for (size_t i = 0; i < x->dumped.n; i++)
		if (x->dumped.v[i].is_present &&
		    lineage_supersedes(&x->dumped.v[i].lineage, x->pin))
			return true;
	return false;
}

/* Whether @stored is a version of the folder with edits that the dump does not know. */
static bool is_undone(const struct restore *x, const struct lineage *stored)
{
	if (!lineage_related(x->pin, stored) || lineage_covers(x->pin, stored))
		return false;
	for (size_t i = 0; i < x->dumped.n; i++)
		if (lineage_covers(&x->dumped.v[i].lineage, stored))
			return false;
	return true;
}

/* The present pin of the pinset that has the same CID and name, or NULL. */
static const struct lineage *find_twin(const struct restore *x)
{
	for (size_t i = 0; i < x->stored.n; i++) {
		const struct lineage *stored = &x->stored.v[i].lineage;

		if (x->stored.v[i].is_present && cid_equal(&stored->cid, &x->pin->cid) &&
		    strcmp(stored->name, x->pin->name) == 0)
			return stored;
	}
	return NULL;
}

static uint64_t no_own_writer(void *arg, uint64_t writer)
{
	return 0;
}

static uint64_t given_bits(void *arg)
{
	return *(const uint64_t *)arg;
}

/* @seen has seen the pin and all undone versions. A new writer needs no record on the disk. */
static int mark(const struct restore *x, struct lineage *seen)
{
	uint64_t bits = x->random_bits;
	const struct own_writers own = {
		.last = no_own_writer, .random = given_bits, .arg = &bits, .host = x->host
	};
	struct stamp stamp;
	int r = lineage_next_stamp(seen, WRITER_EDIT, x->now_s, &own, &stamp);

	buf_reset(&seen->conflicts); /* the restored content lacks those of the undone versions */
	seen->has_more_conflicts = x->pin->has_more_conflicts;
	lineage_each_conflict (path, x->pin)
		if (r == 0)
			r = lineage_add_conflict(seen, path);
	return r < 0 ? r : lineage_restore(seen, &x->pin->cid, x->pin->name, stamp, x->host);
}

int restore_decide(const struct restore *x, struct lineage *ret)
{
	const struct lineage *twin = find_twin(x);
	struct lineage seen = { .n_seen = 0 };
	bool undoes = false;
	int r;

	if (is_superseded(x))
		return 0;
	r = lineage_copy(&seen, x->pin);
	for (size_t i = 0; r == 0 && i < x->stored.n; i++) {
		if (!is_undone(x, &x->stored.v[i].lineage))
			continue;
		undoes = true;
		r = lineage_join(&seen, &x->stored.v[i].lineage);
	}
	if (r == 0 && undoes)
		r = twin && lineage_covers(twin, &seen) ? lineage_copy(&seen, twin)
							: mark(x, &seen);
	if (r < 0 || !undoes) {
		lineage_deinit(&seen);
		return r;
	}
	lineage_deinit(ret);
	*ret = seen;
	return 1;
}
