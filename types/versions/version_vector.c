#include "types/versions/version_vector.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>

#include "types/hash.h"
#include "types/name.h"
#include "util/utf8.h"

/* The ID of a founder has all of these bits. Stored vectors have no other mark for a founder. */
#define FOUNDER_BITS ((uint64_t)0x3f << 58)

static uint64_t higher(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

void version_vector_deinit(struct version_vector *vector)
{
	free(vector->seen);
	buf_deinit(&vector->conflicts);
	*vector = (struct version_vector){ .n_seen = 0 };
}

int version_vector_copy(struct version_vector *ret, const struct version_vector *from)
{
	int r;

	version_vector_deinit(ret);
	ret->root = from->root;
	cid_copy(&ret->cid, &from->cid);
	r = version_vector_join(ret, from);
	if (r < 0)
		version_vector_deinit(ret);
	return r;
}

int version_vector_of_origin(const struct cid *cid, const char *name, size_t n,
			     struct version_vector *ret)
{
	char text[CID_BYTES_MAX + NAME_FOLDER_MAX + 1];
	uint8_t hash[HASH_SHA256_BYTES];
	struct stamp stamp = { .number = 1 };

	memcpy(text, cid->bytes, cid->len);
	hash_sha256(hash, text, cid->len + name_folder(name, n, text + cid->len));
	memcpy(&stamp.actor, hash, sizeof(stamp.actor));
	stamp.actor = actor_of(ACTOR_ORIGIN, le64toh(stamp.actor));
	version_vector_deinit(ret);
	ret->root = entry_born_at(stamp);
	ret->named = stamp;
	if (n > 0 && n <= VERSION_VECTOR_NAME_MAX)
		memcpy(ret->name, name, n);
	cid_copy(&ret->cid, cid);
	return version_vector_see(ret, stamp, "");
}

/* ---- questions ---- */

static size_t count_actors(const struct version_vector *vector, enum actor_kind kind)
{
	size_t n = 0;

	for (size_t i = 0; i < vector->n_seen; i++)
		n += actor_kind(vector->seen[i].last.actor) == kind;
	return n;
}

bool version_vector_is_stamped(const struct version_vector *vector)
{
	return count_actors(vector, ACTOR_EDIT) > 0;
}

bool version_vector_has_origin(const struct version_vector *vector)
{
	return count_actors(vector, ACTOR_ORIGIN) > 0;
}

/* The index of the first actor that is not below @actor. */
static size_t index_of(const struct version_vector *vector, uint64_t actor)
{
	size_t low = 0, high = vector->n_seen;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (vector->seen[middle].last.actor < actor)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct seen_actor *version_vector_find(const struct version_vector *vector, uint64_t actor)
{
	const size_t i = index_of(vector, actor);

	return i < vector->n_seen && vector->seen[i].last.actor == actor ? &vector->seen[i] : NULL;
}

bool version_vector_has(const struct version_vector *vector, struct stamp stamp)
{
	const struct seen_actor *seen = version_vector_find(vector, stamp.actor);

	return seen && seen->last.number >= stamp.number;
}

struct stamp version_vector_stamp(const struct version_vector *vector)
{
	struct stamp latest = { 0 };

	for (size_t i = 0; i < vector->n_seen; i++)
		latest = stamp_later(latest, vector->seen[i].last);
	return latest;
}

/* Returns the highest number of a version that both vectors list, or 0 if they share no actor. */
static uint64_t common_number(const struct version_vector *a, const struct version_vector *b)
{
	uint64_t common = 0;

	for (size_t i = 0, k = 0; i < a->n_seen && k < b->n_seen;) {
		const struct stamp x = a->seen[i].last, y = b->seen[k].last;

		if (x.actor == y.actor)
			common = higher(common, x.number < y.number ? x.number : y.number);
		i += x.actor <= y.actor;
		k += y.actor <= x.actor;
	}
	return common;
}

bool version_vector_related(const struct version_vector *a, const struct version_vector *b)
{
	return common_number(a, b) > 0;
}

/* Returns a number from which on all versions that @vector includes have @stamp. */
static uint64_t since_of(const struct version_vector *vector, struct stamp stamp)
{
	const struct seen_actor *seen = version_vector_find(vector, stamp.actor);

	if (seen && seen->last.number >= stamp.number)
		return seen->since;
	return higher(vector->floor, stamp.number);
}

bool version_vector_has_seen(const struct version_vector *a, const struct version_vector *b,
			     struct stamp stamp)
{
	return stamp.number > 0 &&
	       (version_vector_has(a, stamp) || since_of(b, stamp) <= common_number(a, b));
}

bool version_vector_has_outrun(const struct version_vector *a, const struct version_vector *b)
{
	return a->n_seen >= VERSION_VECTOR_EDIT_ACTORS_MAX && a->floor > common_number(a, b);
}

/* Orders versions by their edits. An edit or a merge never weighs less than its inputs. */
struct weight {
	struct stamp last_edit; /* which is never forgotten */
	uint64_t carries, sum;  /* the sum of the listed numbers of edits, in two words */
};

static struct weight weight_of(const struct version_vector *vector)
{
	struct weight weight = { .sum = 0 };

	for (size_t i = 0; i < vector->n_seen; i++) {
		const struct stamp last = vector->seen[i].last;

		if (actor_kind(last.actor) == ACTOR_MERGE)
			continue;
		weight.last_edit = stamp_later(weight.last_edit, last);
		weight.carries += __builtin_add_overflow(weight.sum, last.number, &weight.sum);
	}
	return weight;
}

static int compare_weights(const struct version_vector *a, const struct version_vector *b)
{
	const struct weight x = weight_of(a), y = weight_of(b);

	if (!stamp_equal(x.last_edit, y.last_edit))
		return stamp_compare(x.last_edit, y.last_edit);
	if (x.carries != y.carries)
		return x.carries < y.carries ? -1 : 1;
	return (x.sum > y.sum) - (x.sum < y.sum);
}

bool version_vector_covers(const struct version_vector *a, const struct version_vector *b)
{
	uint64_t common;

	if (version_vector_is_empty(a) || version_vector_is_empty(b))
		return false;
	common = common_number(a, b);
	for (size_t i = 0; i < b->n_seen; i++)
		if (actor_kind(b->seen[i].last.actor) != ACTOR_MERGE && b->seen[i].since > common &&
		    !version_vector_has(a, b->seen[i].last))
			return false;
	return compare_weights(a, b) >= 0;
}

bool version_vector_supersedes(const struct version_vector *a, const struct version_vector *b)
{
	return version_vector_covers(a, b) &&
	       (compare_weights(a, b) > 0 ||
		stamp_compare(version_vector_stamp(a), version_vector_stamp(b)) > 0);
}

/* ---- making a version ---- */

static const struct seen_actor *find_own(const struct version_vector *vector, enum actor_kind kind,
					 const struct own_actors *own)
{
	for (size_t i = 0; i < vector->n_seen; i++) {
		const struct stamp last = vector->seen[i].last;

		if (actor_kind(last.actor) == kind &&
		    own->last(own->arg, last.actor) == last.number)
			return &vector->seen[i];
	}
	return NULL;
}

int version_vector_last_own_edit(const struct version_vector *vector,
				 version_vector_recorded_fn recorded, void *arg, uint64_t *ret)
{
	uint64_t latest = 0;

	for (size_t i = 0; i < vector->n_seen; i++) {
		const struct stamp last = vector->seen[i].last;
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

static bool is_founder(uint64_t actor)
{
	return actor_kind(actor) == ACTOR_EDIT && (actor & FOUNDER_BITS) == FOUNDER_BITS;
}

static uint64_t new_actor(const struct version_vector *base, enum actor_kind kind,
			  const struct own_actors *own)
{
	const uint64_t actor = actor_of(kind, own->random(own->arg));

	if (version_vector_is_empty(base))
		return actor | FOUNDER_BITS;
	return is_founder(actor) ? actor & ~FOUNDER_BITS : actor;
}

int version_vector_next_stamp(const struct version_vector *base, enum actor_kind kind,
			      int64_t now_s, const struct own_actors *own, struct stamp *ret)
{
	const struct seen_actor *mine = find_own(base, kind, own);

	ret->number = version_vector_stamp(base).number + 1;
	if (now_s > (int64_t)ret->number)
		ret->number = (uint64_t)now_s;
	ret->actor = mine ? mine->last.actor : new_actor(base, kind, own);
	return ret->number > STAMP_NUMBER_MAX ? -E2BIG : 0;
}

/* A host becomes a part of file names, also on other systems. So only letters, digits, "-", "_" and
 * whole characters beyond ASCII stay. */
static void set_host(struct seen_actor *seen, const char *host)
{
	const size_t n = utf8_cut(host, strlen(host), VERSION_VECTOR_HOST_MAX);

	for (size_t i = 0; i < n; i++) {
		const char byte = host[i];
		const bool stays = (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
				   (byte >= 'A' && byte <= 'Z') || byte == '_' || (byte & 0x80);

		seen->host[i] = (char)(stays ? byte : '-');
	}
	seen->host[n] = '\0';
}

int version_vector_list(struct version_vector *vector, const struct seen_actor *entry)
{
	const size_t i = index_of(vector, entry->last.actor);
	struct seen_actor *seen = vector->seen;

	assert(entry->last.number > 0 && entry->since >= entry->last.number);
	if (version_vector_has(vector, entry->last))
		return 0;
	if (!version_vector_find(vector, entry->last.actor)) {
		if (vector->n_seen == STAMP_ACTORS_MAX)
			return -E2BIG;
		seen = reallocarray(seen, vector->n_seen + 1, sizeof(*seen));
		if (!seen)
			return -ENOMEM;
		memmove(seen + i + 1, seen + i, (vector->n_seen++ - i) * sizeof(*seen));
		vector->seen = seen;
	}
	seen[i] = *entry;
	set_host(&seen[i], entry->host);
	return 0;
}

int version_vector_see(struct version_vector *vector, struct stamp stamp, const char *host)
{
	struct seen_actor entry = { stamp,
				    higher(stamp.number, version_vector_stamp(vector).number + 1) };

	set_host(&entry, host);
	return version_vector_list(vector, &entry);
}

/* Returns the earliest listed edit, or zeros. */
static struct stamp first_edit(const struct version_vector *vector)
{
	struct stamp first = { 0 };

	for (size_t i = 0; i < vector->n_seen; i++) {
		const struct stamp last = vector->seen[i].last;

		if (actor_kind(last.actor) == ACTOR_EDIT &&
		    (first.number == 0 || stamp_compare(last, first) < 0))
			first = last;
	}
	return first;
}

static bool is_forgotten_before(const struct seen_actor *a, const struct seen_actor *b)
{
	return a->since != b->since ? a->since < b->since : stamp_compare(a->last, b->last) < 0;
}

/* Returns the entry that an edit by @actor forgets next, or NULL if all entries must stay. */
static struct seen_actor *next_to_forget(struct version_vector *vector, uint64_t actor)
{
	const struct stamp first = first_edit(vector), latest = version_vector_stamp(vector);
	struct seen_actor *oldest = NULL;
	size_t founders = 0;

	for (size_t i = 0; i < vector->n_seen; i++) {
		struct seen_actor *seen = &vector->seen[i];
		const struct stamp last = seen->last;

		if ((is_founder(last.actor) || actor_kind(last.actor) == ACTOR_ORIGIN) &&
		    ++founders <= VERSION_VECTOR_FOUNDERS_MAX)
			continue;
		if (last.actor != actor && !stamp_equal(last, first) &&
		    !stamp_equal(last, latest) && (!oldest || is_forgotten_before(seen, oldest)))
			oldest = seen;
	}
	return oldest;
}

uint64_t version_vector_founder(const struct version_vector *vector)
{
	for (size_t i = 0; i < vector->n_seen; i++) {
		const uint64_t actor = vector->seen[i].last.actor;

		if (is_founder(actor) || actor_kind(actor) == ACTOR_ORIGIN)
			return actor;
	}
	return first_edit(vector).actor;
}

void version_vector_forget(struct version_vector *vector, uint64_t actor, size_t limit)
{
	const size_t room = limit - !version_vector_find(vector, actor);
	struct seen_actor *oldest;

	assert(limit > 0);
	while (vector->n_seen > room && (oldest = next_to_forget(vector, actor))) {
		const size_t after = (size_t)(vector->seen + vector->n_seen - oldest - 1);

		vector->floor = higher(vector->floor, oldest->since);
		memmove(oldest, oldest + 1, after * sizeof(*oldest));
		vector->n_seen--;
	}
}

int version_vector_add_conflict(struct version_vector *vector, const char *path)
{
	size_t n = 0;

	version_vector_each_conflict (listed, vector) {
		if (strcmp(listed, path) == 0)
			return 0;
		n++;
	}
	if (n < VERSION_VECTOR_CONFLICTS_MAX &&
	    vector->conflicts.len + strlen(path) < VERSION_VECTOR_CONFLICT_BYTES_MAX)
		return buf_append(&vector->conflicts, path, strlen(path) + 1);
	vector->has_more_conflicts = true;
	return 0;
}

/* What a join needs to know of one of its two vectors. */
struct join_side {
	uint64_t number, floor; /* its own number, and version_vector.floor */
	uint64_t common;        /* the result of common_number for both vectors */
};

/* Returns the seen_actor.since of a joined vector for a stamp that has @since on one side, and that
 * the side @other does not list. That side has either forgotten the stamp, or may lack it. */
static uint64_t joined_since(uint64_t since, const struct join_side *other)
{
	return higher(since, since <= other->common ? other->floor : other->number + 1);
}

static int join_actors(struct version_vector *vector, const struct version_vector *other)
{
	const uint64_t common = common_number(vector, other);
	const struct join_side ours = { version_vector_stamp(vector).number, vector->floor,
					common };
	const struct join_side theirs = { version_vector_stamp(other).number, other->floor,
					  common };
	int r = 0;

	for (size_t i = 0; i < vector->n_seen; i++) {
		struct seen_actor *entry = &vector->seen[i];

		if (version_vector_has(other, entry->last))
			entry->since = higher(entry->since, since_of(other, entry->last));
		else
			entry->since = joined_since(entry->since, &theirs);
	}
	for (size_t i = 0; r == 0 && i < other->n_seen; i++) {
		struct seen_actor entry = other->seen[i];

		entry.since = joined_since(entry.since, &ours);
		r = version_vector_list(vector, &entry);
	}
	vector->floor =
	    higher(joined_since(ours.floor, &theirs), joined_since(theirs.floor, &ours));
	return r;
}

int version_vector_join(struct version_vector *vector, const struct version_vector *other)
{
	int r = join_actors(vector, other);

	version_vector_each_conflict (path, other)
		if (r == 0)
			r = version_vector_add_conflict(vector, path);
	vector->has_more_conflicts |= other->has_more_conflicts;
	if (stamp_compare(other->named, vector->named) > 0) {
		vector->named = other->named;
		strcpy(vector->name, other->name);
	}
	return r;
}

int version_vector_restore(struct version_vector *vector, const struct cid *cid, const char *name,
			   struct stamp stamp, const char *host)
{
	assert(strlen(name) <= VERSION_VECTOR_NAME_MAX);
	vector->root = entry_born_at(stamp);
	vector->named = stamp;
	memmove(vector->name, name, strlen(name) + 1);
	cid_copy(&vector->cid, cid);
	return version_vector_see(vector, stamp, host);
}
