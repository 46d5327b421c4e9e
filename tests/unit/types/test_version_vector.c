/* Tests the questions about version vectors, and how a version gets one. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>

#include "tests/unit/types/version_vector_fixture.h"

struct pair {
	struct version_vector a, b;
};

static void stop(struct pair *p)
{
	version_vector_deinit(&p->a);
	version_vector_deinit(&p->b);
}

#define PAIR_TEST(name) TEST_ON(name, struct pair, p, memset(p, 0, sizeof(*p)), stop(p))

static bool ask(bool (*question)(const struct version_vector *a, const struct version_vector *b),
		const char *a, const char *b)
{
	struct pair p = { vector_from(a), vector_from(b) };
	const bool answer = question(&p.a, &p.b);

	stop(&p);
	return answer;
}

static size_t count_conflicts(const struct version_vector *vector)
{
	size_t n = 0;

	version_vector_each_conflict (path, vector)
		n++;
	return n;
}

/* ---- questions ---- */

TEST(versions_are_related_if_they_share_an_actor)
{
	assert_true(ask(version_vector_related, "a1 b2", "b9 c10"));
	assert_true(ask(version_vector_related, "a1 M2", "b1 M3"));
	assert_false(ask(version_vector_related, "a1 c2", "b1 d2"));
	assert_false(ask(version_vector_related, "a1", ""));
}

TEST(a_version_covers_another_if_it_has_all_of_its_edits)
{
	assert_true(ask(version_vector_covers, "a1", "a1"));
	assert_true(ask(version_vector_covers, "a3 b2", "a1 b2"));
	assert_true(ask(version_vector_covers, "a1 b2", "a1 b2 M3"));
	assert_false(ask(version_vector_covers, "a3 b1", "a1 b2"));
	assert_false(ask(version_vector_covers, "a3", "a1 b2"));
}

TEST(of_two_merges_of_the_same_edits_the_later_one_supersedes_the_other)
{
	assert_true(ask(version_vector_supersedes, "a1 b2 M4", "a1 b2 N3"));
	assert_false(ask(version_vector_supersedes, "a1 b2 N3", "a1 b2 M4"));
	assert_true(ask(version_vector_supersedes, "a1 b2 N3", "a1 b2 M3"));
	assert_false(ask(version_vector_supersedes, "a1 b2 M3", "a1 b2 M3"));
	assert_true(ask(version_vector_supersedes, "a1 b3", "a1 b2 M9"));
	assert_false(ask(version_vector_supersedes, "a9", "a1 b2"));
}

PAIR_TEST(a_vector_has_the_highest_number_of_each_actor)
{
	p->a = vector_from("c3 a7 b1 a5");
	assert_int_equal(3, p->a.n_seen);
	assert_true(version_vector_has(&p->a, stamp_of('a', 7)) &&
		    version_vector_has(&p->a, stamp_of('a', 1)));
	assert_false(version_vector_has(&p->a, stamp_of('a', 8)) ||
		     version_vector_has(&p->a, stamp_of('d', 1)));
	assert_string_equal("b", version_vector_find(&p->a, actor_named('b'))->host);
	assert_true(stamp_equal(stamp_of('a', 7), version_vector_stamp(&p->a)));
	assert_true(version_vector_is_stamped(&p->a) && !version_vector_has_origin(&p->a));
}

PAIR_TEST(the_origin_of_a_pin_follows_from_its_cid_and_name)
{
	struct cid one, two;

	cid_of_block(CODEC_RAW, "1", 1, &one);
	cid_of_block(CODEC_RAW, "2", 1, &two);
	assert_int_equal(0, version_vector_of_origin(&one, "site", 4, &p->a));
	assert_true(version_vector_has_origin(&p->a) && !version_vector_is_stamped(&p->a));
	/* All members derive it, so it must never change: SHA-256 of the CID and the name. */
	assert_true(
	    stamp_equal((struct stamp){ 1, 0xea4d07a5757f1242 }, version_vector_stamp(&p->a)));
	assert_string_equal("site", p->a.name);
	assert_int_equal(0, version_vector_of_origin(&two, "site", 4, &p->b));
	assert_false(version_vector_related(&p->a, &p->b));
	assert_int_equal(0, version_vector_of_origin(&one, "www", 3, &p->b));
	assert_false(version_vector_related(&p->a, &p->b));
}

PAIR_TEST(an_origin_leaves_out_a_name_that_is_too_long)
{
	char name[VERSION_VECTOR_NAME_MAX + 1];
	struct cid cid;

	memset(name, 'n', sizeof(name));
	cid_of_block(CODEC_RAW, "1", 1, &cid);
	assert_int_equal(0, version_vector_of_origin(&cid, name, VERSION_VECTOR_NAME_MAX, &p->a));
	assert_int_equal(VERSION_VECTOR_NAME_MAX, strlen(p->a.name));
	assert_int_equal(0, version_vector_of_origin(&cid, name, sizeof(name), &p->a));
	assert_string_equal("", p->a.name);
	assert_int_equal(0, version_vector_of_origin(&cid, NULL, 0, &p->a));
	assert_true(version_vector_has_origin(&p->a));
}

/* ---- making a version ---- */

/* This member has given the number 5 to the actors a and M. Its next actor is z or Z. */
static uint64_t last_number(void *arg, uint64_t actor)
{
	return actor == actor_named('a') || actor == actor_named('M') ? 5 : 0;
}

static uint64_t next_bits(void *arg)
{
	return actor_named('z') | 3;
}

static const struct own_actors own = { .last = last_number, .random = next_bits };

static void expect_next(const char *base, enum actor_kind kind, int64_t now_s, struct stamp want)
{
	struct version_vector vector = vector_from(base);
	struct stamp stamp;

	assert_int_equal(0, version_vector_next_stamp(&vector, kind, now_s, &own, &stamp));
	assert_int_equal(want.number, stamp.number);
	assert_int_equal(want.actor, stamp.actor);
	version_vector_deinit(&vector);
}

TEST(the_next_number_is_the_time_unless_the_base_is_later)
{
	expect_next("b1", ACTOR_EDIT, 100, stamp_of('z', 100));
	expect_next("b100", ACTOR_EDIT, 100, stamp_of('z', 101));
	expect_next("b1 N500", ACTOR_EDIT, 100, stamp_of('z', 501));
	expect_next("b1", ACTOR_EDIT, -100, stamp_of('z', 2));
}

static uint64_t given_bits(void *arg)
{
	return *(const uint64_t *)arg;
}

/* Adds an edit with a new actor, whose random bits are @bits. Returns that actor. */
static uint64_t edit_with_bits(struct version_vector *vector, uint64_t bits, int64_t now_s)
{
	const struct own_actors given = { last_number, given_bits, &bits };
	struct stamp stamp;

	assert_int_equal(0, version_vector_next_stamp(vector, ACTOR_EDIT, now_s, &given, &stamp));
	version_vector_forget(vector, stamp.actor, VERSION_VECTOR_EDIT_ACTORS_MAX);
	assert_int_equal(0, version_vector_see(vector, stamp, ""));
	return stamp.actor;
}

PAIR_TEST(only_the_first_actor_of_a_folder_has_the_mark_of_a_founder)
{
	assert_int_equal(0xfc00000000000010, edit_with_bits(&p->a, 0x10, 1));
	assert_int_equal(0x0300000000000020, edit_with_bits(&p->a, 0xff00000000000020, 1));
	assert_int_equal(0xfb00000000000030, edit_with_bits(&p->a, 0xfb00000000000030, 1));
}

TEST(an_actor_continues_only_from_its_last_number)
{
	const struct stamp new_merger = { 9, actor_of(ACTOR_MERGE, actor_named('z')) };

	expect_next("a5 b6", ACTOR_EDIT, 9, stamp_of('a', 9));
	expect_next("a4 M5", ACTOR_EDIT, 9, stamp_of('z', 9));
	expect_next("a6", ACTOR_EDIT, 9, stamp_of('z', 9));
	expect_next("a4 M5", ACTOR_MERGE, 9, stamp_of('M', 9));
	expect_next("a5", ACTOR_MERGE, 9, new_merger);
}

/* This member has recorded the stamps a5, c8 and M9, and cannot read the record of the actor e. */
static int recorded_number(void *arg, uint64_t actor, uint64_t *ret)
{
	const struct stamp recorded[] = { stamp_of('a', 5), stamp_of('c', 8), stamp_of('M', 9) };

	*ret = 0;
	for (size_t i = 0; i < sizeof(recorded) / sizeof(*recorded); i++)
		if (recorded[i].actor == actor)
			*ret = recorded[i].number;
	return actor == actor_named('e') ? -EIO : 0;
}

static int64_t last_own_edit(const char *text)
{
	struct version_vector vector = vector_from(text);
	uint64_t number = 0;
	const int r = version_vector_last_own_edit(&vector, recorded_number, NULL, &number);

	version_vector_deinit(&vector);
	return r < 0 ? r : (int64_t)number;
}

TEST(the_last_own_edit_is_the_latest_of_all_own_actors)
{
	assert_int_equal(0, last_own_edit("b6 M9"));
	assert_int_equal(4, last_own_edit("a4 b6"));
	assert_int_equal(5, last_own_edit("a5 b20"));
	assert_int_equal(8, last_own_edit("a5 c8"));
	assert_int_equal(8, last_own_edit("a30 c8")); /* a clone has continued the actor a */
	assert_int_equal(-EIO, last_own_edit("a5 e6"));
}

PAIR_TEST(numbers_have_a_limit)
{
	struct stamp stamp;

	assert_int_equal(0, version_vector_see(&p->a, stamp_of('b', STAMP_NUMBER_MAX - 1), ""));
	assert_int_equal(0, version_vector_next_stamp(&p->a, ACTOR_EDIT, 1, &own, &stamp));
	assert_int_equal(0, version_vector_see(&p->a, stamp, ""));
	assert_int_equal(-E2BIG, version_vector_next_stamp(&p->a, ACTOR_EDIT, 1, &own, &stamp));
}

PAIR_TEST(an_edit_makes_room_in_a_full_vector_but_a_merge_does_not)
{
	p->a = vector_from("a5");
	p->b = vector_from("b1");
	for (uint64_t i = 1; i < STAMP_ACTORS_MAX; i++)
		assert_int_equal(0, version_vector_see(&p->a, (struct stamp){ 1, i << 32 }, ""));
	assert_int_equal(-E2BIG, version_vector_join(&p->a, &p->b));
	version_vector_forget(&p->a, actor_named('z'), VERSION_VECTOR_EDIT_ACTORS_MAX);
	see_all(&p->a, "z9");
	assert_int_equal(VERSION_VECTOR_EDIT_ACTORS_MAX, p->a.n_seen);
}

/* ---- forgetting ---- */

/* Adds edits such as "a1 b2", each of which keeps four actors. */
static void edit_all(struct version_vector *vector, const char *stamps)
{
	for (char *end; *stamps; stamps = end + (*end == ' ')) {
		const struct stamp stamp = stamp_of(*stamps, strtoull(stamps + 1, &end, 10));

		version_vector_forget(vector, stamp.actor, 4);
		assert_int_equal(0, version_vector_see(vector, stamp, ""));
	}
}

PAIR_TEST(an_edit_forgets_the_oldest_actors_but_the_first_and_still_covers_its_base)
{
	edit_all(&p->a, "a1 b2 c3 d4 e5");
	assert_int_equal(0, version_vector_copy(&p->b, &p->a));
	edit_all(&p->a, "f6");
	assert_int_equal(4, p->a.n_seen);
	assert_int_equal(3, p->a.floor);
	assert_true(version_vector_has(&p->a, stamp_of('a', 1)));
	assert_false(version_vector_has(&p->a, stamp_of('c', 3)));
	assert_true(version_vector_supersedes(&p->a, &p->b));
	assert_false(version_vector_covers(&p->b, &p->a));
}

static void edit_with_many_actors(struct version_vector *vector)
{
	for (uint64_t i = 1; i <= VERSION_VECTOR_EDIT_ACTORS_MAX; i++)
		edit_with_bits(vector, i << 32, 1);
	assert_int_equal(VERSION_VECTOR_EDIT_ACTORS_MAX, vector->n_seen);
}

PAIR_TEST(a_folder_stays_related_to_its_first_version_if_its_founder_has_continued)
{
	const uint64_t founder = edit_with_bits(&p->a, 4, 1);

	assert_int_equal(0, version_vector_copy(&p->b, &p->a));
	see_all(&p->a, "b2");
	assert_int_equal(0, version_vector_see(&p->a, (struct stamp){ 3, founder }, ""));
	edit_with_many_actors(&p->a);
	assert_true(version_vector_supersedes(&p->a, &p->b));
}

PAIR_TEST(a_merge_of_new_folders_stays_related_to_each_up_to_a_limit)
{
	uint64_t founders[VERSION_VECTOR_FOUNDERS_MAX + 1];

	for (size_t i = 0; i <= VERSION_VECTOR_FOUNDERS_MAX; i++) {
		version_vector_deinit(&p->b);
		founders[i] = edit_with_bits(&p->b, i << 2, 1 + (int64_t)i);
		assert_int_equal(0, version_vector_join(&p->a, &p->b));
	}
	see_all(&p->a, "M100");
	edit_with_many_actors(&p->a);
	for (size_t i = 0; i < VERSION_VECTOR_FOUNDERS_MAX; i++)
		assert_non_null(version_vector_find(&p->a, founders[i]));
	assert_null(version_vector_find(&p->a, founders[VERSION_VECTOR_FOUNDERS_MAX]));
}

PAIR_TEST(a_forgotten_stamp_is_seen_if_a_common_version_includes_it)
{
	edit_all(&p->a, "a1 b2 c3 d4 e5 f6");
	edit_all(&p->b, "a1 b2 c3 d4 e5 g7");
	assert_true(version_vector_has_seen(&p->a, &p->b, stamp_of('b', 2)));
	assert_true(version_vector_has_seen(&p->b, &p->a, stamp_of('c', 3)));
	assert_false(version_vector_has_seen(&p->a, &p->b, stamp_of('g', 7)));
	assert_false(version_vector_has_seen(&p->b, &p->a, stamp_of('f', 6)));
}

PAIR_TEST(the_old_edit_of_a_laptop_is_not_seen_because_of_its_age)
{
	struct version_vector laptop = vector_from("a1 x2");

	edit_all(&p->a, "a1 b3 c4 d5 e6 f7");
	assert_false(version_vector_covers(&p->a, &laptop));
	assert_int_equal(0, version_vector_copy(&p->b, &p->a));
	assert_int_equal(0, version_vector_join(&p->b, &laptop));
	see_all(&p->b, "M8");
	assert_false(version_vector_has_seen(&p->a, &p->b, stamp_of('x', 2)));
	edit_all(&p->b, "f9 g10 h11");
	assert_false(version_vector_has(&p->b, stamp_of('x', 2)));
	assert_false(version_vector_has_seen(&p->a, &p->b, stamp_of('x', 2)));
	version_vector_deinit(&laptop);
}

/* The release 87ba3579 would keep the first one, which lists all that the second one does. */
PAIR_TEST(of_two_merges_with_the_same_edits_the_one_that_lists_more_stays)
{
	p->a = vector_from("a1 b2 c3 M4");
	p->b = vector_from("a1 c3 N5");
	assert_true(version_vector_has_seen(&p->b, &p->a, stamp_of('b', 2)));
	assert_true(version_vector_supersedes(&p->a, &p->b));
	assert_false(version_vector_covers(&p->b, &p->a));
}

static void expect_host(const char *given, const char *want)
{
	struct version_vector vector = { .n_seen = 0 };

	assert_int_equal(0, version_vector_see(&vector, stamp_of('a', 1), given));
	assert_string_equal(want, version_vector_find(&vector, actor_named('a'))->host);
	version_vector_deinit(&vector);
}

#define FORTY_SIX "0123456789012345678901234567890123456789012345"

TEST(a_host_is_made_fit_for_a_file_name)
{
	expect_host("Büro_1-a", "Büro_1-a");
	expect_host("../a b:c\n\\", "---a-b-c--");
	expect_host(FORTY_SIX "abc", FORTY_SIX "ab");
	expect_host(FORTY_SIX "üx", FORTY_SIX "ü");
	expect_host(FORTY_SIX "€", FORTY_SIX);
}

PAIR_TEST(a_join_has_both_histories_and_the_later_name)
{
	struct version_vector want = vector_from("a3 b2 c4");

	p->a = vector_from("a1 b2");
	p->b = vector_from("a3 c4");
	strcpy(p->b.name, "www");
	p->b.has_more_conflicts = true;
	assert_int_equal(0, version_vector_add_conflict(&p->a, "x"));
	assert_int_equal(0, version_vector_add_conflict(&p->b, "x"));
	assert_int_equal(0, version_vector_add_conflict(&p->b, ""));
	assert_int_equal(0, version_vector_join(&p->a, &p->b));
	assert_true(version_vector_covers(&p->a, &want) && version_vector_covers(&want, &p->a));
	assert_string_equal("www", p->a.name);
	assert_int_equal(2, count_conflicts(&p->a));
	assert_true(p->a.has_more_conflicts);
	want.named = stamp_of('b', 2);
	assert_int_equal(0, version_vector_join(&p->a, &want));
	assert_string_equal("www", p->a.name);
	version_vector_deinit(&want);
}

PAIR_TEST(a_copy_replaces_all_of_a_vector)
{
	p->a = vector_from("a1 M2");
	p->b = vector_from("b9");
	p->a.root.edited = p->b.has_more_conflicts = true;
	assert_int_equal(0, version_vector_add_conflict(&p->a, "x"));
	assert_int_equal(0, version_vector_add_conflict(&p->b, "y"));
	assert_int_equal(0, version_vector_copy(&p->b, &p->a));
	assert_same_vector(&p->a, &p->b);
}

PAIR_TEST(conflict_copies_are_listed_up_to_a_number_and_a_size)
{
	static char path[VERSION_VECTOR_CONFLICT_BYTES_MAX + 1];

	for (unsigned i = 0; i <= VERSION_VECTOR_CONFLICTS_MAX; i++) {
		assert_false(p->a.has_more_conflicts);
		snprintf(path, sizeof(path), "%u", i);
		assert_int_equal(0, version_vector_add_conflict(&p->a, path));
	}
	assert_true(p->a.has_more_conflicts);
	assert_int_equal(VERSION_VECTOR_CONFLICTS_MAX, count_conflicts(&p->a));

	memset(path, 'p', VERSION_VECTOR_CONFLICT_BYTES_MAX);
	assert_int_equal(0, version_vector_add_conflict(&p->b, path));
	assert_true(p->b.has_more_conflicts && p->b.conflicts.len == 0);
	assert_int_equal(0, version_vector_add_conflict(&p->b, path + 1));
	assert_int_equal(0, version_vector_add_conflict(&p->b, ""));
	assert_int_equal(VERSION_VECTOR_CONFLICT_BYTES_MAX, p->b.conflicts.len);
}

PAIR_TEST(a_restore_writes_the_root_and_the_name)
{
	const struct entry_stamps whole = entry_born_at(stamp_of('z', 9));

	p->a = vector_from("a1 b2");
	p->b = vector_from("a1");
	p->a.root.edited = true;
	assert_int_equal(0, version_vector_restore(&p->a, &p->b.cid, "www", whole.born, "here"));
	assert_true(entry_stamps_equal(&whole, &p->a.root) && stamp_equal(whole.born, p->a.named));
	assert_true(cid_equal(&p->a.cid, &p->b.cid) && version_vector_has(&p->a, stamp_of('b', 2)));
	assert_true(stamp_equal(whole.born, version_vector_stamp(&p->a)));
	assert_string_equal("www", p->a.name);
}
