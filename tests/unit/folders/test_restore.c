/* Which pins of a dump get the mark of a restore, and what it says. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "folders/import/restore.h"
#include "tests/unit/types/lineage_fixture.h"

#define NOW 1000
#define VERSIONS_MAX 4

enum {
	EARLIER,
	PRESENT
};

struct scene {
	struct restore x;
	struct restore_version dumped[VERSIONS_MAX], stored[VERSIONS_MAX];
	struct lineage origin, result;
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
		lineage_deinit(&s->dumped[i].lineage);
		lineage_deinit(&s->stored[i].lineage);
	}
	lineage_deinit(&s->origin);
	lineage_deinit(&s->result);
}

#define SCENE_TEST(name) TEST_ON(name, struct scene, s, start(s), stop(s))

static struct lineage *add(struct restore_versions *to, const char *stamps, bool is_present)
{
	to->v[to->n] = (struct restore_version){ lineage_from(stamps), is_present };
	return &to->v[to->n++].lineage;
}

static int decide(struct scene *s, const struct lineage *pin)
{
	s->x.pin = pin;
	return restore_decide(&s->x, &s->result);
}

SCENE_TEST(a_restored_pin_has_seen_what_it_undoes_and_counts_as_writing_everything)
{
	struct lineage *pin = add(&s->x.dumped, "a1", PRESENT);
	struct lineage *renamed = add(&s->x.stored, "a2 b3 M4", PRESENT);
	const struct entry_stamps whole = entry_born_at(stamp_of('z', NOW));

	pin->root.edited = true;
	strcpy(renamed->name, "www");
	renamed->named = stamp_of('b', 3);
	add(&s->x.stored, "a1 c2", EARLIER);
	add(&s->x.stored, "d9", PRESENT);
	assert_int_equal(1, decide(s, pin));
	assert_true(lineage_supersedes(&s->result, renamed));
	assert_true(lineage_has(&s->result, stamp_of('M', 4)));
	assert_true(lineage_has(&s->result, stamp_of('c', 2)));
	assert_null(lineage_find(&s->result, actor_named('d')));
	assert_true(entry_stamps_equal(&whole, &s->result.root));
	assert_true(stamp_equal(whole.born, s->result.named));
	assert_string_equal("site", s->result.name);
	assert_true(cid_equal(&pin->cid, &s->result.cid));
	assert_string_equal("here", lineage_find(&s->result, actor_named('z'))->host);
}

SCENE_TEST(a_restore_is_later_than_versions_of_a_clock_that_is_ahead)
{
	add(&s->x.stored, "a5000", PRESENT);
	assert_int_equal(1, decide(s, add(&s->x.dumped, "a1", PRESENT)));
	assert_true(stamp_equal(stamp_of('z', 5001), lineage_stamp(&s->result)));
}

SCENE_TEST(a_dump_that_knows_all_edits_gets_no_mark)
{
	const struct lineage *pin = add(&s->x.dumped, "a2", PRESENT);

	assert_int_equal(0, decide(s, pin));
	add(&s->x.dumped, "a1 b3", PRESENT);
	add(&s->x.dumped, "a1 c4", EARLIER);
	add(&s->x.stored, "a1", EARLIER);
	add(&s->x.stored, "a2 M5", PRESENT);
	add(&s->x.stored, "a1 b2", PRESENT);
	add(&s->x.stored, "a1 c4", EARLIER);
	assert_int_equal(0, decide(s, pin));
	assert_true(lineage_is_empty(&s->result));
}

SCENE_TEST(only_the_heads_of_a_dump_get_a_mark)
{
	const struct lineage *covered = add(&s->x.dumped, "a1", PRESENT);
	const struct lineage *head = add(&s->x.dumped, "a2", PRESENT);

	add(&s->x.stored, "a3", PRESENT);
	assert_int_equal(0, decide(s, covered));
	assert_int_equal(1, decide(s, head));
}

SCENE_TEST(a_pin_without_stamps_gets_a_mark_if_it_has_stamped_successors)
{
	struct lineage *successor = add(&s->x.stored, "a2", PRESENT);
	struct cid cid;

	cid_of_block(CODEC_RAW, "1", 1, &cid);
	assert_int_equal(0, lineage_of_origin(&cid, "site", 4, &s->origin));
	assert_int_equal(0, decide(s, &s->origin));
	assert_int_equal(0, lineage_join(successor, &s->origin));
	assert_int_equal(1, decide(s, &s->origin));
	assert_true(lineage_is_stamped(&s->result));
	assert_true(lineage_supersedes(&s->result, successor));
}

SCENE_TEST(a_mark_lists_only_the_conflict_copies_of_the_dumped_pin)
{
	struct lineage *pin = add(&s->x.dumped, "a1", PRESENT);
	struct lineage *undone = add(&s->x.stored, "a2", PRESENT);

	assert_int_equal(0, lineage_add_conflict(pin, "old"));
	assert_int_equal(0, lineage_add_conflict(undone, "new"));
	undone->has_more_conflicts = true;
	assert_int_equal(1, decide(s, pin));
	assert_int_equal(sizeof("old"), s->result.conflicts.len);
	assert_string_equal("old", (const char *)s->result.conflicts.data);
	assert_false(s->result.has_more_conflicts);
}

SCENE_TEST(a_pin_that_is_restored_already_keeps_its_mark_until_there_is_more_to_undo)
{
	const struct lineage *pin = add(&s->x.dumped, "a1", PRESENT);
	struct lineage *twin = add(&s->x.stored, "a2 y3", PRESENT);
	struct lineage *other = add(&s->x.stored, "a2", EARLIER);

	cid_copy(&twin->cid, &pin->cid);
	assert_int_equal(1, decide(s, pin));
	assert_same_lineage(twin, &s->result);

	strcpy(twin->name, "www");
	assert_int_equal(1, decide(s, pin));
	assert_non_null(lineage_find(&s->result, actor_named('z')));
	strcpy(twin->name, "site");

	s->stored[0].is_present = false;
	assert_int_equal(1, decide(s, pin));
	assert_non_null(lineage_find(&s->result, actor_named('z')));
	s->stored[0].is_present = true;

	see_all(other, "b4");
	assert_int_equal(1, decide(s, pin));
	assert_true(lineage_supersedes(&s->result, twin) && lineage_supersedes(&s->result, other));
}

SCENE_TEST(a_folder_at_its_limit_of_actors_cannot_be_marked)
{
	struct lineage *full = add(&s->x.stored, "a2", PRESENT);

	for (uint64_t i = 1; i < STAMP_ACTORS_MAX; i++)
		assert_int_equal(0, lineage_see(full, (struct stamp){ 1, i << 32 }, ""));
	assert_int_equal(-E2BIG, decide(s, add(&s->x.dumped, "a1", PRESENT)));
	assert_true(lineage_is_empty(&s->result));
}
