#include "folders/versions/heads.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* ---- the index ---- */

/* One entry of a version vector: the pin with the index @pin includes the versions of an actor up
 * to the stamp @last. */
struct sighting {
	struct stamp last;
	size_t pin;
};

/* The entries of all version vectors, sorted by actor, and then by descending number. */
struct index {
	struct sighting *v;
	size_t n;
};

static int compare_sightings(const void *a, const void *b)
{
	const struct sighting *x = a, *y = b;

	if (x->last.actor != y->last.actor)
		return x->last.actor < y->last.actor ? -1 : 1;
	if (x->last.number != y->last.number)
		return x->last.number > y->last.number ? -1 : 1;
	return (x->pin > y->pin) - (x->pin < y->pin);
}

static int make_index(const struct head *pins, size_t n, struct index *ret)
{
	size_t total = 0;

	for (size_t i = 0; i < n; i++)
		total += pins[i].vector->n_seen;
	*ret = (struct index){ .v = calloc(total + 1, sizeof(*ret->v)) };
	if (!ret->v)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < pins[i].vector->n_seen; k++)
			ret->v[ret->n++] = (struct sighting){ pins[i].vector->seen[k].last, i };
	qsort(ret->v, ret->n, sizeof(*ret->v), compare_sightings);
	return 0;
}

static size_t first_sighting(const struct index *index, uint64_t actor)
{
	size_t low = 0, high = index->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (index->v[middle].last.actor < actor)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* ---- covered pins ---- */

static struct stamp last_edit(const struct version_vector *vector)
{
	struct stamp last = { 0 };

	for (size_t i = 0; i < vector->n_seen; i++)
		if (actor_kind(vector->seen[i].last.actor) == ACTOR_EDIT)
			last = stamp_later(last, vector->seen[i].last);
	return last;
}

/* Returns a successor of @pin, or else @pin. Only the pins that have the last edit of @pin need to
 * be compared with it. */
static size_t find_successor(const struct head *pins, const struct index *index, size_t pin)
{
	const struct stamp edit = last_edit(pins[pin].vector);

	for (size_t i = first_sighting(index, edit.actor); i < index->n; i++) {
		const struct sighting *other = &index->v[i];

		if (other->last.actor != edit.actor || other->last.number < edit.number)
			break;
		if (other->pin != pin &&
		    version_vector_supersedes(pins[other->pin].vector, pins[pin].vector))
			return other->pin;
	}
	return pin;
}

/* version_vector_supersedes is a strict order, so each chain of successors ends at a head. */
static void find_covered(struct head *pins, size_t n, const struct index *index)
{
	for (size_t i = 0; i < n; i++)
		pins[i].successor = find_successor(pins, index, i);
	for (size_t i = 0; i < n; i++)
		while (heads_is_covered(pins, pins[i].successor))
			pins[i].successor = pins[pins[i].successor].successor;
}

/* ---- folders: a union-find structure in head.folder ---- */

static size_t folder_of(struct head *pins, size_t i)
{
	while (pins[i].folder != i) {
		pins[i].folder = pins[pins[i].folder].folder;
		i = pins[i].folder;
	}
	return i;
}

static void join(struct head *pins, size_t a, size_t b)
{
	a = folder_of(pins, a);
	b = folder_of(pins, b);
	if (a < b)
		pins[b].folder = a;
	else
		pins[a].folder = b;
}

static void join_related(struct head *pins, const struct index *index)
{
	const struct sighting *before = NULL;

	for (const struct sighting *x = index->v; x < index->v + index->n; x++) {
		if (heads_is_covered(pins, x->pin))
			continue;
		if (before && before->last.actor == x->last.actor)
			join(pins, before->pin, x->pin);
		before = x;
	}
}

struct namesake {
	const char *name; /* NULL if the folder has no head */
	size_t pin;       /* the head that stands for the folder */
	size_t n_mergeable;
};

static int compare_namesakes(const void *a, const void *b)
{
	return strcmp(((const struct namesake *)a)->name, ((const struct namesake *)b)->name);
}

/* Groups the unrelated heads that have the same name. A folder with several mergeable heads is left
 * out until they are merged, because the merge can change its name. */
static int join_namesakes(struct head *pins, size_t n)
{
	struct namesake *namesakes = calloc(n + 1, sizeof(*namesakes));
	size_t kept = 0;

	if (!namesakes)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		struct namesake *folder = &namesakes[folder_of(pins, i)];

		if (heads_is_covered(pins, i) || (folder->name && pins[i].lacks_root))
			continue;
		folder->name = pins[i].vector->name;
		folder->pin = i;
		folder->n_mergeable += !pins[i].lacks_root;
	}
	for (size_t i = 0; i < n; i++) {
		const struct head *head = &pins[namesakes[i].pin];

		if (namesakes[i].name && namesakes[i].n_mergeable <= 1 && !head->suffixed &&
		    !version_vector_has_origin(head->vector))
			namesakes[kept++] = namesakes[i];
	}
	qsort(namesakes, kept, sizeof(*namesakes), compare_namesakes);
	for (size_t i = 1; i < kept; i++)
		if (compare_namesakes(&namesakes[i - 1], &namesakes[i]) == 0)
			join(pins, namesakes[i - 1].pin, namesakes[i].pin);
	free(namesakes);
	return 0;
}

int heads_find(struct head *pins, size_t n, bool is_in_step)
{
	struct index index;
	int r = make_index(pins, n, &index);

	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++)
		pins[i].folder = i;
	find_covered(pins, n, &index);
	join_related(pins, &index);
	free(index.v);
	r = is_in_step ? join_namesakes(pins, n) : 0;
	for (size_t i = 0; i < n; i++)
		pins[i].folder = folder_of(pins, pins[i].successor);
	return r;
}

/* ---- changes ---- */

/* A base can be related to the version without being covered, if an import has given the base a new
 * version vector. Such a base stays present, and is merged. */
bool heads_version_supersedes(const struct version_vector *version,
			      const struct version_vector *pin, enum heads_base base)
{
	return base == HEADS_ABANDONED || version_vector_covers(version, pin) ||
	       (base == HEADS_REPLACED && !version_vector_related(version, pin));
}

/* The pins that the removed base covers would otherwise become heads, and the name would return
 * with older content. */
bool heads_removal_supersedes(const struct version_vector *base, const struct version_vector *pin)
{
	return version_vector_covers(base, pin);
}

void heads_check_merge(struct merge_check *check, const struct version_vector *merge,
		       const struct version_vector *pin)
{
	check->has_relative |= version_vector_related(merge, pin);
	check->is_covered |= version_vector_covers(pin, merge);
}
