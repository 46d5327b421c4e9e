/* Which pins of a dump get the version vector of a restore, and what it says. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "folders/import/restore.h"
#include "tests/unit/types/version_vector_fixture.h"

#define NOW 1000
#define VERSIONS_MAX 5

enum {
	EARLIER,
	PRESENT
};

struct scene {
	struct restore x;
	struct restore_version dumped[VERSIONS_MAX], stored[VERSIONS_MAX];
	struct version_vector origin, result;
};

static void start(struct scene *s)
{
	*s = (struct scene){ .x = { .dumped.v = s->dumped,
				    .stored.v = s->stored,
				    .now_s = NOW,
				    .random_bits = actor_named('z'),
				    .host = "here" } };
}

static void stop(struct scene *s)
{
	for (size_t i = 0; i < VERSIONS_MAX; i++) {
		version_vector_deinit(&s->dumped[i].vector);
		version_vector_deinit(&s->stored[i].vector);
	}
	version_vector_deinit(&s->origin);
	version_vector_deinit(&s->result);
}

#define SCENE_TEST(name) TEST_ON(name, struct scene, s, start(s), stop(s))

static struct version_vector *add(struct restore_versions *to, const char *stamps, bool is_present)
{
	to->v[to->n] = (struct restore_version){ vector_from(stamps), is_present };
	return &to->v[to->n++].vector;
}

static int decide(struct scene *s, const struct version_vector *pin)
{
	s->x.pin = pin;
	return restore_decide(&s->x, &s->result);
}

SCENE_TEST(a_restored_pin_has_seen_what_it_undoes_and_counts_as_writing_everything)
{
	struct version_vector *pin = add(&s->x.dumped, "a1", PRESENT);
	struct version_vector *renamed = add(&s->x.stored, "a2 b3 M4", PRESENT);
	const struct entry_stamps whole = entry_born_at(stamp_of('z', NOW));

	pin->root.edited = true;
	strcpy(renamed->name, "www");
	renamed->named = stamp_of('b', 3);
	add(&s->x.stored, "a1 c2", EARLIER);
	add(&s->x.stored, "d9", PRESENT);
	assert_int_equal(1, decide(s, pin));
	assert_true(version_vector_supersedes(&s->result, renamed));
	assert_true(version_vector_has(&s->result, stamp_of('M', 4)));
	assert_true(version_vector_has(&s->result, stamp_of('c', 2)));
	assert_null(version_vector_find(&s->result, actor_named('d')));
	assert_true(entry_stamps_equal(&whole, &s->result.root));
	assert_true(stamp_equal(whole.born, s->result.named));
	assert_string_equal("site", s->result.name);
	assert_true(cid_equal(&pin->cid, &s->result.cid));
	assert_string_equal("here", version_vector_find(&s->result, actor_named('z'))->host);
}

SCENE_TEST(a_restore_is_later_than_versions_of_a_clock_that_is_ahead)
{
	add(&s->x.stored, "a5000", PRESENT);
	assert_int_equal(1, decide(s, add(&s->x.dumped, "a1", PRESENT)));
	assert_true(stamp_equal(stamp_of('z', 5001), version_vector_stamp(&s->result)));
}

SCENE_TEST(a_dump_that_knows_all_edits_gets_no_mark)
{
	const struct version_vector *pin = add(&s->x.dumped, "a2", PRESENT);

	assert_int_equal(0, decide(s, pin));
	add(&s->x.dumped, "a1 b3", PRESENT);
	add(&s->x.dumped, "a1 c4", EARLIER);
	add(&s->x.stored, "a1", EARLIER);
	add(&s->x.stored, "a2 M5", PRESENT);
	add(&s->x.stored, "a1 b2", PRESENT);
	add(&s->x.stored, "a1 c4", EARLIER);
	assert_int_equal(0, decide(s, pin));
	assert_true(version_vector_is_empty(&s->result));
}

SCENE_TEST(a_mark_includes_a_new_folder_that_is_about_to_be_merged_for_its_name)
{
	const struct version_vector *pin = add(&s->x.dumped, "a1", PRESENT);
	const struct version_vector *namesake = add(&s->x.stored, "d9", PRESENT);

	add(&s->x.stored, "a1", PRESENT);
	assert_int_equal(1, decide(s, pin));
	assert_true(version_vector_supersedes(&s->result, namesake));
}

SCENE_TEST(a_mark_joins_no_folders_that_would_stay_apart)
{
	const struct version_vector *pin = add(&s->x.dumped, "a1", PRESENT);

	add(&s->x.stored, "d9", PRESENT);
	add(&s->x.stored, "a1", PRESENT);
	for (size_t i = 0; i < 2; i++) {
		s->stored[i].is_present = false;
		assert_int_equal(0, decide(s, pin));
		s->stored[i].is_present = s->stored[i].is_suffixed = true;
		assert_int_equal(0, decide(s, pin));
		s->stored[i].is_suffixed = false;
		strcpy(s->stored[i].vector.name, "www");
		assert_int_equal(0, decide(s, pin));
		strcpy(s->stored[i].vector.name, "site");
	}
	assert_int_equal(1, decide(s, pin));
	strcpy(add(&s->x.dumped, "d2", PRESENT)->name, "www");
	assert_int_equal(0, decide(s, pin));
}

SCENE_TEST(only_the_heads_of_a_dump_get_a_mark)
{
	const struct version_vector *covered = add(&s->x.dumped, "a1", PRESENT);
	const struct version_vector *head = add(&s->x.dumped, "a2", PRESENT);

	add(&s->x.stored, "a3", PRESENT);
	assert_int_equal(0, decide(s, covered));
	assert_int_equal(1, decide(s, head));
}

SCENE_TEST(a_pin_without_stamps_gets_a_mark_if_it_has_stamped_successors)
{
	struct version_vector *successor = add(&s->x.stored, "a2", PRESENT);
	struct cid cid;

	cid_of_block(CODEC_RAW, "1", 1, &cid);
	assert_int_equal(0, version_vector_of_origin(&cid, "site", 4, &s->origin));
	assert_int_equal(0, decide(s, &s->origin));
	assert_int_equal(0, version_vector_join(successor, &s->origin));
	assert_int_equal(1, decide(s, &s->origin));
	assert_true(version_vector_is_stamped(&s->result));
	assert_true(version_vector_supersedes(&s->result, successor));
}

SCENE_TEST(a_mark_lists_only_the_conflict_copies_of_the_dumped_pin)
{
	struct version_vector *pin = add(&s->x.dumped, "a1", PRESENT);
	struct version_vector *undone = add(&s->x.stored, "a2", PRESENT);

	assert_int_equal(0, version_vector_add_conflict(pin, "old"));
	assert_int_equal(0, version_vector_add_conflict(undone, "new"));
	undone->has_more_conflicts = true;
	assert_int_equal(1, decide(s, pin));
	assert_int_equal(sizeof("old"), s->result.conflicts.len);
	assert_string_equal("old", (const char *)s->result.conflicts.data);
	assert_false(s->result.has_more_conflicts);
}

SCENE_TEST(a_pin_that_is_restored_already_keeps_its_mark_until_there_is_more_to_undo)
{
	const struct version_vector *pin = add(&s->x.dumped, "a1", PRESENT);
	struct version_vector *twin = add(&s->x.stored, "a2 y3", PRESENT);
	struct version_vector *other = add(&s->x.stored, "a2", EARLIER);

	cid_copy(&twin->cid, &pin->cid);
	assert_int_equal(1, decide(s, pin));
	assert_same_vector(twin, &s->result);

	strcpy(twin->name, "www");
	assert_int_equal(1, decide(s, pin));
	assert_non_null(version_vector_find(&s->result, actor_named('z')));
	strcpy(twin->name, "site");

	s->stored[0].is_present = false;
	assert_int_equal(1, decide(s, pin));
	assert_non_null(version_vector_find(&s->result, actor_named('z')));
	s->stored[0].is_present = true;

	see_all(other, "b4");
	assert_int_equal(1, decide(s, pin));
	assert_true(version_vector_supersedes(&s->result, twin) &&
		    version_vector_supersedes(&s->result, other));
}

SCENE_TEST(a_restore_forgets_actors_and_supersedes_versions_that_list_too_many_together)
{
	const struct version_vector *last = NULL;

	for (uint64_t version = 1; version <= 5; version++) {
		struct version_vector *stored = add(&s->x.stored, "a2", PRESENT);

		for (uint64_t i = 1; i < VERSION_VECTOR_EDIT_ACTORS_MAX; i++) {
			const uint64_t number = 1000 * version + i;

			assert_int_equal(
			    0,
			    version_vector_see(stored, (struct stamp){ number, number << 32 }, ""));
		}
		last = stored;
	}
	assert_int_equal(1, decide(s, add(&s->x.dumped, "a1", PRESENT)));
	assert_int_equal(VERSION_VECTOR_EDIT_ACTORS_MAX, s->result.n_seen);
	assert_true(version_vector_supersedes(&s->result, last));
}
