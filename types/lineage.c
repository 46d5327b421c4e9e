#include "types/lineage.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>

#include "types/hash.h"
#include "types/name.h"
#include "util/utf8.h"

void lineage_deinit(struct lineage *lineage)
{
	free(lineage->seen);
	buf_deinit(&lineage->conflicts);
	*lineage = (struct lineage){ .n_seen = 0 };
}

int lineage_copy(struct lineage *ret, const struct lineage *from)
{
	int r;

	lineage_deinit(ret);
	ret->root = from->root;
	cid_copy(&ret->cid, &from->cid);
	r = lineage_join(ret, from);
	if (r < 0)
		lineage_deinit(ret);
	return r;
}

int lineage_of_origin(const struct cid *cid, const char *name, size_t n, struct lineage *ret)
{
	char text[CID_BYTES_MAX + NAME_FOLDER_MAX + 1];
	uint8_t hash[HASH_SHA256_BYTES];
	struct stamp stamp = { .number = 1 };

	memcpy(text, cid->bytes, cid->len);
	hash_sha256(hash, text, cid->len + name_folder(name, n, text + cid->len));
	memcpy(&stamp.actor, hash, sizeof(stamp.actor));
	stamp.actor = actor_of(ACTOR_ORIGIN, le64toh(stamp.actor));
	lineage_deinit(ret);
	ret->root = entry_born_at(stamp);
	ret->named = stamp;
	if (n > 0 && n <= LINEAGE_NAME_MAX)
		memcpy(ret->name, name, n);
	cid_copy(&ret->cid, cid);
	return lineage_see(ret, stamp, "");
}

/* ---- questions ---- */

static size_t count_actors(const struct lineage *lineage, enum actor_kind kind)
{
	size_t n = 0;

	for (size_t i = 0; i < lineage->n_seen; i++)
		n += actor_kind(lineage->seen[i].last.actor) == kind;
	return n;
}

bool lineage_is_stamped(const struct lineage *lineage)
{
	return count_actors(lineage, ACTOR_EDIT) > 0;
}

bool lineage_has_origin(const struct lineage *lineage)
{
	return count_actors(lineage, ACTOR_ORIGIN) > 0;
}

/* The index of the first actor that is not below @actor. */
static size_t index_of(const struct lineage *lineage, uint64_t actor)
{
	size_t low = 0, high = lineage->n_seen;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (lineage->seen[middle].last.actor < actor)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct seen_actor *lineage_find(const struct lineage *lineage, uint64_t actor)
{
	const size_t i = index_of(lineage, actor);

	return i < lineage->n_seen && lineage->seen[i].last.actor == actor ? &lineage->seen[i]
									   : NULL;
}

bool lineage_has(const struct lineage *lineage, struct stamp stamp)
{
	const struct seen_actor *seen = lineage_find(lineage, stamp.actor);

	return seen && seen->last.number >= stamp.number;
}

struct stamp lineage_stamp(const struct lineage *lineage)
{
	struct stamp latest = { 0 };

	for (size_t i = 0; i < lineage->n_seen; i++)
		latest = stamp_later(latest, lineage->seen[i].last);
	return latest;
}

bool lineage_related(const struct lineage *a, const struct lineage *b)
{
	for (size_t i = 0; i < b->n_seen; i++)
		if (lineage_find(a, b->seen[i].last.actor))
			return true;
	return false;
}

bool lineage_covers(const struct lineage *a, const struct lineage *b)
{
	assert(!lineage_is_empty(a) && !lineage_is_empty(b));
	for (size_t i = 0; i < b->n_seen; i++)
		if (actor_kind(b->seen[i].last.actor) != ACTOR_MERGE &&
		    !lineage_has(a, b->seen[i].last))
			return false;
	return true;
}

bool lineage_supersedes(const struct lineage *a, const struct lineage *b)
{
	return lineage_covers(a, b) &&
	       (!lineage_covers(b, a) || stamp_compare(lineage_stamp(a), lineage_stamp(b)) > 0);
}

/* ---- making a version ---- */

static const struct seen_actor *find_own(const struct lineage *lineage, enum actor_kind kind,
					 const struct own_actors *own)
{
	for (size_t i = 0; i < lineage->n_seen; i++) {
		const struct stamp last = lineage->seen[i].last;

		if (actor_kind(last.actor) == kind &&
		    own->last(own->arg, last.actor) == last.number)
			return &lineage->seen[i];
	}
	return NULL;
}

int lineage_last_own_edit(const struct lineage *lineage, lineage_recorded_fn recorded, void *arg,
			  uint64_t *ret)
{
	uint64_t latest = 0;

	for (size_t i = 0; i < lineage->n_seen; i++) {
		const struct stamp last = lineage->seen[i].last;
		uint64_t number;
		int r;

		if (actor_kind(last.actor) != ACTOR_EDIT || last.number <= latest)
			continue;
		r = recorded(arg, last.actor, &number);
		if (r < 0)
			return r;
		/* A number beyond the recorded one comes from another copy of this peer. */
		if (number > latest)
			latest = number < last.number ? number : last.number;
	}
	*ret = latest;
	return 0;
}

int lineage_next_stamp(const struct lineage *base, enum actor_kind kind, int64_t now_s,
		       const struct own_actors *own, struct stamp *ret)
{
	const struct seen_actor *mine = find_own(base, kind, own);

	ret->number = lineage_stamp(base).number + 1;
	if (now_s > (int64_t)ret->number)
		ret->number = (uint64_t)now_s;
	ret->actor = mine ? mine->last.actor : actor_of(kind, own->random(own->arg));
	if (ret->number > STAMP_NUMBER_MAX || (!mine && base->n_seen == STAMP_ACTORS_MAX))
		return -E2BIG;
	return 0;
}

/* A host becomes a part of file names, also on other systems. So only letters, digits, "-", "_" and
 * whole characters beyond ASCII stay. */
static void set_host(struct seen_actor *seen, const char *host)
{
	const size_t n = utf8_cut(host, strlen(host), LINEAGE_HOST_MAX);

	for (size_t i = 0; i < n; i++) {
		const char byte = host[i];
		const bool stays = (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
				   (byte >= 'A' && byte <= 'Z') || byte == '_' || (byte & 0x80);

		seen->host[i] = (char)(stays ? byte : '-');
	}
	seen->host[n] = '\0';
}

static void forget_oldest_merger(struct lineage *lineage)
{
	struct seen_actor *oldest = NULL, *end = lineage->seen + lineage->n_seen;

	for (struct seen_actor *seen = lineage->seen; seen < end; seen++)
		if (actor_kind(seen->last.actor) == ACTOR_MERGE &&
		    (!oldest || stamp_compare(seen->last, oldest->last) < 0))
			oldest = seen;
	assert(oldest);
	memmove(oldest, oldest + 1, (size_t)(end - oldest - 1) * sizeof(*oldest));
	lineage->n_seen--;
}

int lineage_see(struct lineage *lineage, struct stamp stamp, const char *host)
{
	const size_t i = index_of(lineage, stamp.actor);
	struct seen_actor *seen = lineage->seen;

	assert(stamp.number > 0);
	if (lineage_has(lineage, stamp))
		return 0;
	if (!lineage_find(lineage, stamp.actor)) {
		if (lineage->n_seen == STAMP_ACTORS_MAX)
			return -E2BIG;
		seen = reallocarray(seen, lineage->n_seen + 1, sizeof(*seen));
		if (!seen)
			return -ENOMEM;
		memmove(seen + i + 1, seen + i, (lineage->n_seen++ - i) * sizeof(*seen));
		lineage->seen = seen;
	}
	seen[i].last = stamp;
	set_host(&seen[i], host);
	if (actor_kind(stamp.actor) == ACTOR_MERGE &&
	    count_actors(lineage, ACTOR_MERGE) > LINEAGE_MERGERS_MAX)
		forget_oldest_merger(lineage);
	return 0;
}

int lineage_add_conflict(struct lineage *lineage, const char *path)
{
	size_t n = 0;

	lineage_each_conflict (listed, lineage) {
		if (strcmp(listed, path) == 0)
			return 0;
		n++;
	}
	if (n < LINEAGE_CONFLICTS_MAX &&
	    lineage->conflicts.len + strlen(path) < LINEAGE_CONFLICT_BYTES_MAX)
		return buf_append(&lineage->conflicts, path, strlen(path) + 1);
	lineage->has_more_conflicts = true;
	return 0;
}

int lineage_join(struct lineage *lineage, const struct lineage *other)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < other->n_seen; i++)
		r = lineage_see(lineage, other->seen[i].last, other->seen[i].host);
	lineage_each_conflict (path, other)
		if (r == 0)
			r = lineage_add_conflict(lineage, path);
	lineage->has_more_conflicts |= other->has_more_conflicts;
	if (stamp_compare(other->named, lineage->named) > 0) {
		lineage->named = other->named;
		strcpy(lineage->name, other->name);
	}
	return r;
}

int lineage_restore(struct lineage *lineage, const struct cid *cid, const char *name,
		    struct stamp stamp, const char *host)
{
	assert(strlen(name) <= LINEAGE_NAME_MAX);
	lineage->root = entry_born_at(stamp);
	lineage->named = stamp;
	memmove(lineage->name, name, strlen(name) + 1);
	cid_copy(&lineage->cid, cid);
	return lineage_see(lineage, stamp, host);
}
