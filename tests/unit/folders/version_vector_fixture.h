/* Version vectors in a short notation. Include after cmocka.h. */
#pragma once

#include <ctype.h>
#include <stdlib.h>

#include "types/versions/version_vector.h"

/* @seen is like "a2 b1 M3 _1": a letter is an actor of edits, a capital one of merges, and "_" an
 * origin. The last stamp has given the name. The caller frees the result. */
static inline struct version_vector vector_from(const char *name, const char *seen)
{
	struct version_vector vector = { 0 };

	while (*seen) {
		enum actor_kind kind = isupper(*seen) ? ACTOR_MERGE : ACTOR_EDIT;
		char *end;

		if (*seen == '_')
			kind = ACTOR_ORIGIN;
		vector.named = (struct stamp){ .number = strtoull(seen + 1, &end, 10),
					       .actor = actor_of(kind, (uint64_t)*seen << 2) };
		assert_int_equal(0, version_vector_see(&vector, vector.named, "host"));
		seen = end + (*end == ' ');
	}
	vector.root = entry_born_at(vector.named);
	strcpy(vector.name, name);
	return vector;
}
