/* Compares what version vectors claim with the true ancestry of the versions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/sim/msim.h"

/* One stamped version. */
struct ancestry {
	const struct msim_version *version;
	struct stamp stamp;
	struct msim_set included; /* indexes of msim.ancestries, with its own */
	bool was_in_doubt;
};

void __real_version_vector_forget(struct version_vector *vector, uint64_t actor, size_t limit);
void __wrap_version_vector_forget(struct version_vector *vector, uint64_t actor, size_t limit);

void __wrap_version_vector_forget(struct version_vector *vector, uint64_t actor, size_t limit)
{
	const size_t before = vector->n_seen;

	__real_version_vector_forget(vector, actor, msim.actors_max ? msim.actors_max : limit);
	if (vector->n_seen < before && !msim.has_forgotten) {
		msim.has_forgotten = true;
		msim_counts.seeds_that_forget++;
	}
}

/* Returns NULL if @version has no stamps, or is new. */
static struct ancestry *ancestry_of(const struct msim_version *version)
{
	const struct stamp stamp = version_vector_stamp(&version->vector);

	for (MSIM_EACH(struct ancestry, ancestry, msim.ancestries))
		if (stamp_equal(ancestry->stamp, stamp))
			return ancestry;
	return NULL;
}

bool msim_was_in_doubt(const struct msim_version *version)
{
	const struct ancestry *ancestry = ancestry_of(version);

	return ancestry && ancestry->was_in_doubt;
}

/* One side of a merge: a version, or several ones that the merge has joined. */
struct side {
	const struct version_vector *vector;
	const struct msim_set *included;
};

/* Checks what @a has seen of the stamps of @b, which are inputs of @version. Returns whether @a
 * denies a stamp that it includes. */
static bool check_claims(const struct msim_version *version, struct side a, struct side b)
{
	bool denies = false;

	for (size_t i = 0; i < msim.ancestries.n; i++) {
		const struct ancestry *earlier = msim.ancestries.v[i];
		bool claims;

		if (!msim_set_has(b.included, i))
			continue;
		claims = version_vector_has_seen(a.vector, b.vector, earlier->stamp);
		if (claims && !msim_set_has(a.included, i))
			fail_msg("CLAIM: an input of %s claims a stamp that it does not include",
				 msim_label(version));
		denies |= !claims && msim_set_has(a.included, i);
	}
	return denies;
}

static void check_pairs(const struct msim_version *version, const struct msim_list *inputs)
{
	for (MSIM_EACH(const struct msim_version, a, *inputs))
		for (MSIM_EACH(const struct msim_version, b, *inputs))
			if (a != b && ancestry_of(a) && ancestry_of(b))
				check_claims(
				    version, (struct side){ &a->vector, &ancestry_of(a)->included },
				    (struct side){ &b->vector, &ancestry_of(b)->included });
}

/* Returns whether the merge @version is in doubt. Like merge_versions, it compares each head with
 * the join of those before it. A join can be in doubt where no two heads are. */
static bool is_in_doubt(const struct msim_version *version, const struct msim_list *heads)
{
	struct version_vector vector = { .n_seen = 0 };
	struct msim_set included = { 0 };
	const struct side joined = { &vector, &included };
	bool doubts = false;

	for (MSIM_EACH(const struct msim_version, head, *heads)) {
		const struct side next = { &head->vector, &ancestry_of(head)->included };

		doubts |= check_claims(version, joined, next);
		doubts |= check_claims(version, next, joined);
		assert_int_equal(0, version_vector_join(&vector, next.vector));
		msim_set_join(&included, next.included);
	}
	version_vector_deinit(&vector);
	return doubts;
}

/* Another member can continue any earlier version. Both results must then be one folder. */
static void check_related(const struct ancestry *ancestry)
{
	for (size_t i = 0; i < msim.ancestries.n; i++) {
		const struct ancestry *earlier = msim.ancestries.v[i];

		if (msim_set_has(&ancestry->included, i) &&
		    !version_vector_related(&ancestry->version->vector, &earlier->version->vector))
			fail_msg("UNRELATED: %s shares no actor with %s, which it includes",
				 msim_label(ancestry->version), msim_label(earlier->version));
	}
}

void msim_note_ancestry(const struct msim_version *version, const struct msim_list *inputs)
{
	struct ancestry ancestry = { version, version_vector_stamp(&version->vector) };
	bool has_forgotten = false;

	if (!version->is_stamped || ancestry_of(version)) /* An import can repeat a restore. */
		return;
	for (MSIM_EACH(const struct msim_version, input, *inputs)) {
		if (!ancestry_of(input))
			continue;
		msim_set_join(&ancestry.included, &ancestry_of(input)->included);
		ancestry.was_in_doubt |= msim_was_in_doubt(input);
		has_forgotten |= input->vector.n_seen >= msim.actors_max;
	}
	check_related(&ancestry);
	check_pairs(version, inputs);
	if (actor_kind(ancestry.stamp.actor) == ACTOR_MERGE) {
		const bool doubts = is_in_doubt(version, inputs);

		if (doubts && !msim.has_forgotten)
			fail_msg("DOUBT: %s has inputs that deny their own past",
				 msim_label(version));
		ancestry.was_in_doubt |= doubts;
		msim_counts.merges_in_doubt += doubts;
		msim_counts.merges_after_forgetting += msim.actors_max && has_forgotten && !doubts;
	}
	msim_set_add(&ancestry.included, msim.ancestries.n);
	msim_push(&msim.ancestries, msim_clone(&ancestry, sizeof(ancestry)));
}
