/* Version vectors from short texts. Include after cmocka.h. */
#pragma once

#include <stdlib.h>

#include "types/versions/version_vector.h"

/* A small letter is an actor of edits, and a capital one an actor of merges. */
static inline uint64_t actor_named(char letter)
{
	return actor_of(letter >= 'a' ? ACTOR_EDIT : ACTOR_MERGE, (uint64_t)letter << 8);
}

static inline struct stamp stamp_of(char letter, uint64_t number)
{
	return (struct stamp){ number, actor_named(letter) };
}

/* Adds stamps such as "a1 b2 M3". The last one is that of the version, which has written its root.
 * The host of an actor is its letter. */
static inline void see_all(struct version_vector *vector, const char *stamps)
{
	for (char *end; *stamps; stamps = end + (*end == ' ')) {
		const struct stamp stamp = stamp_of(*stamps, strtoull(stamps + 1, &end, 10));
		const char host[] = { *stamps, '\0' };

		assert_int_equal(0, version_vector_see(vector, stamp, host));
		vector->root = entry_born_at(stamp);
		if (vector->named.number == 0)
			vector->named = stamp;
	}
}

/* A version of the folder "site", whose CID follows from @stamps. */
static inline struct version_vector vector_from(const char *stamps)
{
	struct version_vector vector = { .name = "site" };

	cid_of_block(CODEC_DAG_PB, stamps, strlen(stamps), &vector.cid);
	see_all(&vector, stamps);
	return vector;
}

static inline void assert_same_vector(const struct version_vector *a,
				      const struct version_vector *b)
{
	assert_int_equal(a->n_seen, b->n_seen);
	for (size_t i = 0; i < a->n_seen && i < b->n_seen; i++) {
		assert_true(stamp_equal(a->seen[i].last, b->seen[i].last));
		assert_string_equal(a->seen[i].host, b->seen[i].host);
	}
	assert_true(entry_stamps_equal(&a->root, &b->root));
	assert_true(stamp_equal(a->named, b->named));
	assert_string_equal(a->name, b->name);
	assert_int_equal(a->conflicts.len, b->conflicts.len);
	if (a->conflicts.len > 0)
		assert_memory_equal(a->conflicts.data, b->conflicts.data, a->conflicts.len);
	assert_int_equal(a->has_more_conflicts, b->has_more_conflicts);
	assert_true(cid_equal(&a->cid, &b->cid));
}
