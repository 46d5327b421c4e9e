#include "types/cid_set.h"

#include <errno.h>
#include <stdlib.h>

#include "types/hash.h"

#define CAP_FIRST 64

void cid_set_init(struct cid_set *set)
{
	*set = (struct cid_set){ 0 };
}

void cid_set_deinit(struct cid_set *set)
{
	free(set->slots);
	free(set->notes);
	set->slots = set->notes = NULL;
	set->n = set->cap = 0;
}

/* The slot with this hash, or the free one in which to store it. */
static size_t slot_of(const uint64_t *slots, size_t cap, uint64_t hash)
{
	size_t i = hash & (cap - 1);

	while (slots[i] != 0 && slots[i] != hash)
		i = (i + 1) & (cap - 1);
	return i;
}

static int grow(struct cid_set *set, bool noted)
{
	struct cid_set next = { .cap = set->cap ? 2 * set->cap : CAP_FIRST, .n = set->n };

	if (set->n < set->cap / 2)
		return 0;
	next.slots = calloc(next.cap, sizeof(*next.slots));
	next.notes = noted ? calloc(next.cap, sizeof(*next.notes)) : NULL;
	if (!next.slots || (noted && !next.notes)) {
		cid_set_deinit(&next);
		return -ENOMEM;
	}
	for (size_t i = 0; i < set->cap; i++) {
		size_t to = set->slots[i] ? slot_of(next.slots, next.cap, set->slots[i]) : 0;

		if (set->slots[i])
			next.slots[to] = set->slots[i];
		if (set->slots[i] && noted)
			next.notes[to] = set->notes[i];
	}
	cid_set_deinit(set);
	*set = next;
	return 0;
}

static uint64_t hash_of(const struct cid *cid)
{
	uint64_t hash = hash_short(cid->bytes, cid->len);

	return hash ? hash : 1;
}

bool cid_set_has(const struct cid_set *set, const struct cid *cid)
{
	return set->cap && set->slots[slot_of(set->slots, set->cap, hash_of(cid))];
}

int cid_set_note(struct cid_set *set, const struct cid *cid, uint64_t *note)
{
	uint64_t hash = hash_of(cid);
	size_t at;

	if (grow(set, note) < 0)
		return -ENOMEM;
	at = slot_of(set->slots, set->cap, hash);
	if (set->slots[at]) {
		if (note)
			*note = set->notes[at];
		return 1;
	}
	set->slots[at] = hash;
	if (note)
		set->notes[at] = *note;
	set->n++;
	return 0;
}

int cid_set_add(struct cid_set *set, const struct cid *cid)
{
	return cid_set_note(set, cid, NULL);
}
