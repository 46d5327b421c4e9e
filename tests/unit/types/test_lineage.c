/* Tests the questions about lineages, and how a version gets one. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>

#include "tests/unit/types/lineage_fixture.h"

struct pair {
	struct lineage a, b;
};

static void stop(struct pair *p)
{
	lineage_deinit(&p->a);
	lineage_deinit(&p->b);
}

#define PAIR_TEST(name) TEST_ON(name, struct pair, p, memset(p, 0, sizeof(*p)), stop(p))

static bool ask(bool (*question)(const struct lineage *a, const struct lineage *b), const char *a,
		const char *b)
{
	struct pair p = { lineage_from(a), lineage_from(b) };
	const bool answer = question(&p.a, &p.b);

	stop(&p);
	return answer;
}

static size_t count_conflicts(const struct lineage *lineage)
{
	size_t n = 0;

	lineage_each_conflict (path, lineage)
		n++;
	return n;
}

/* ---- questions ---- */

TEST(versions_are_related_if_they_share_an_actor)
{
	assert_true(ask(lineage_related, "a1 b2", "b9 c10"));
	assert_true(ask(lineage_related, "a1 M2", "b1 M3"));
	assert_false(ask(lineage_related, "a1 c2", "b1 d2"));
	assert_false(ask(lineage_related, "a1", ""));
}

TEST(a_version_covers_another_if_it_has_all_of_its_edits)
{
	assert_true(ask(lineage_covers, "a1", "a1"));
	assert_true(ask(lineage_covers, "a3 b2", "a1 b2"));
	assert_true(ask(lineage_covers, "a1 b2", "a1 b2 M3"));
	assert_false(ask(lineage_covers, "a3 b1", "a1 b2"));
	assert_false(ask(lineage_covers, "a3", "a1 b2"));
}

TEST(of_two_merges_of_the_same_edits_the_later_one_supersedes_the_other)
{
	assert_true(ask(lineage_supersedes, "a1 b2 M4", "a1 b2 N3"));
	assert_false(ask(lineage_supersedes, "a1 b2 N3", "a1 b2 M4"));
	assert_true(ask(lineage_supersedes, "a1 b2 N3", "a1 b2 M3"));
	assert_false(ask(lineage_supersedes, "a1 b2 M3", "a1 b2 M3"));
	assert_true(ask(lineage_supersedes, "a1 b3", "a1 b2 M9"));
	assert_false(ask(lineage_supersedes, "a9", "a1 b2"));
}

PAIR_TEST(a_lineage_has_the_highest_number_of_each_actor)
{
	p->a = lineage_from("c3 a7 b1 a5");
	assert_int_equal(3, p->a.n_seen);
	assert_true(lineage_has(&p->a, stamp_of('a', 7)) && lineage_has(&p->a, stamp_of('a', 1)));
	assert_false(lineage_has(&p->a, stamp_of('a', 8)) || lineage_has(&p->a, stamp_of('d', 1)));
	assert_string_equal("b", lineage_find(&p->a, actor_named('b'))->host);
	assert_true(stamp_equal(stamp_of('a', 7), lineage_stamp(&p->a)));
	assert_true(lineage_is_stamped(&p->a) && !lineage_has_origin(&p->a));
}

PAIR_TEST(the_origin_of_a_pin_follows_from_its_cid_and_name)
{
	struct cid one, two;

	cid_of_block(CODEC_RAW, "1", 1, &one);
	cid_of_block(CODEC_RAW, "2", 1, &two);
	assert_int_equal(0, lineage_of_origin(&one, "site", 4, &p->a));
	assert_true(lineage_has_origin(&p->a) && !lineage_is_stamped(&p->a));
	/* All members derive it, so it must never change: SHA-256 of the CID and the name. */
	assert_true(stamp_equal((struct stamp){ 1, 0xea4d07a5757f1242 }, lineage_stamp(&p->a)));
	assert_string_equal("site", p->a.name);
	assert_int_equal(0, lineage_of_origin(&two, "site", 4, &p->b));
	assert_false(lineage_related(&p->a, &p->b));
	assert_int_equal(0, lineage_of_origin(&one, "www", 3, &p->b));
	assert_false(lineage_related(&p->a, &p->b));
}

PAIR_TEST(an_origin_leaves_out_a_name_that_is_too_long)
{
	char name[LINEAGE_NAME_MAX + 1];
	struct cid cid;

	memset(name, 'n', sizeof(name));
	cid_of_block(CODEC_RAW, "1", 1, &cid);
	assert_int_equal(0, lineage_of_origin(&cid, name, LINEAGE_NAME_MAX, &p->a));
	assert_int_equal(LINEAGE_NAME_MAX, strlen(p->a.name));
	assert_int_equal(0, lineage_of_origin(&cid, name, sizeof(name), &p->a));
	assert_string_equal("", p->a.name);
	assert_int_equal(0, lineage_of_origin(&cid, NULL, 0, &p->a));
	assert_true(lineage_has_origin(&p->a));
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
	struct lineage lineage = lineage_from(base);
	struct stamp stamp;

	assert_int_equal(0, lineage_next_stamp(&lineage, kind, now_s, &own, &stamp));
	assert_int_equal(want.number, stamp.number);
	assert_int_equal(want.actor, stamp.actor);
	lineage_deinit(&lineage);
}

TEST(the_next_number_is_the_time_unless_the_base_is_later)
{
	expect_next("", ACTOR_EDIT, 100, stamp_of('z', 100));
	expect_next("b100", ACTOR_EDIT, 100, stamp_of('z', 101));
	expect_next("b1 N500", ACTOR_EDIT, 100, stamp_of('z', 501));
	expect_next("", ACTOR_EDIT, -100, stamp_of('z', 1));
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
	struct lineage lineage = lineage_from(text);
	uint64_t number = 0;
	const int r = lineage_last_own_edit(&lineage, recorded_number, NULL, &number);

	lineage_deinit(&lineage);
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

	assert_int_equal(0, lineage_see(&p->a, stamp_of('b', STAMP_NUMBER_MAX - 1), ""));
	assert_int_equal(0, lineage_next_stamp(&p->a, ACTOR_EDIT, 1, &own, &stamp));
	assert_int_equal(0, lineage_see(&p->a, stamp, ""));
	assert_int_equal(-E2BIG, lineage_next_stamp(&p->a, ACTOR_EDIT, 1, &own, &stamp));
}

PAIR_TEST(at_the_limit_of_actors_only_a_known_one_can_write)
{
	struct stamp stamp;

	p->a = lineage_from("a5");
	p->b = lineage_from("b1");
	for (uint64_t i = 1; i < STAMP_ACTORS_MAX; i++)
		assert_int_equal(0, lineage_see(&p->a, (struct stamp){ 1, i << 32 }, ""));
	assert_int_equal(-E2BIG, lineage_join(&p->a, &p->b));
	assert_int_equal(0, lineage_next_stamp(&p->a, ACTOR_EDIT, 9, &own, &stamp));
	assert_int_equal(0, lineage_see(&p->a, stamp, ""));
	assert_int_equal(-E2BIG, lineage_next_stamp(&p->a, ACTOR_EDIT, 9, &own, &stamp));
	assert_int_equal(STAMP_ACTORS_MAX, p->a.n_seen);
}

PAIR_TEST(only_the_latest_actors_of_merges_are_kept)
{
	p->a = lineage_from("a1 M2 N3");
	for (uint64_t i = 1; i < LINEAGE_MERGERS_MAX; i++) {
		const struct stamp merge = { 10 + i, actor_of(ACTOR_MERGE, i << 32) };

		assert_int_equal(0, lineage_see(&p->a, merge, ""));
	}
	assert_int_equal(1 + LINEAGE_MERGERS_MAX, p->a.n_seen);
	assert_true(lineage_has(&p->a, stamp_of('a', 1)) && lineage_has(&p->a, stamp_of('N', 3)));
	assert_false(lineage_has(&p->a, stamp_of('M', 2)));
	see_all(&p->a, "M2");
	assert_false(lineage_has(&p->a, stamp_of('M', 2)));
}

static void expect_host(const char *given, const char *want)
{
	struct lineage lineage = { .n_seen = 0 };

	assert_int_equal(0, lineage_see(&lineage, stamp_of('a', 1), given));
	assert_string_equal(want, lineage_find(&lineage, actor_named('a'))->host);
	lineage_deinit(&lineage);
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
	struct lineage want = lineage_from("a3 b2 c4");

	p->a = lineage_from("a1 b2");
	p->b = lineage_from("a3 c4");
	strcpy(p->b.name, "www");
	p->b.has_more_conflicts = true;
	assert_int_equal(0, lineage_add_conflict(&p->a, "x"));
	assert_int_equal(0, lineage_add_conflict(&p->b, "x"));
	assert_int_equal(0, lineage_add_conflict(&p->b, ""));
	assert_int_equal(0, lineage_join(&p->a, &p->b));
	assert_true(lineage_covers(&p->a, &want) && lineage_covers(&want, &p->a));
	assert_string_equal("www", p->a.name);
	assert_int_equal(2, count_conflicts(&p->a));
	assert_true(p->a.has_more_conflicts);
	want.named = stamp_of('b', 2);
	assert_int_equal(0, lineage_join(&p->a, &want));
	assert_string_equal("www", p->a.name);
	lineage_deinit(&want);
}

PAIR_TEST(a_copy_replaces_all_of_a_lineage)
{
	p->a = lineage_from("a1 M2");
	p->b = lineage_from("b9");
	p->a.root.edited = p->b.has_more_conflicts = true;
	assert_int_equal(0, lineage_add_conflict(&p->a, "x"));
	assert_int_equal(0, lineage_add_conflict(&p->b, "y"));
	assert_int_equal(0, lineage_copy(&p->b, &p->a));
	assert_same_lineage(&p->a, &p->b);
}

PAIR_TEST(conflict_copies_are_listed_up_to_a_number_and_a_size)
{
	static char path[LINEAGE_CONFLICT_BYTES_MAX + 1];

	for (unsigned i = 0; i <= LINEAGE_CONFLICTS_MAX; i++) {
		assert_false(p->a.has_more_conflicts);
		snprintf(path, sizeof(path), "%u", i);
		assert_int_equal(0, lineage_add_conflict(&p->a, path));
	}
	assert_true(p->a.has_more_conflicts);
	assert_int_equal(LINEAGE_CONFLICTS_MAX, count_conflicts(&p->a));

	memset(path, 'p', LINEAGE_CONFLICT_BYTES_MAX);
	assert_int_equal(0, lineage_add_conflict(&p->b, path));
	assert_true(p->b.has_more_conflicts && p->b.conflicts.len == 0);
	assert_int_equal(0, lineage_add_conflict(&p->b, path + 1));
	assert_int_equal(0, lineage_add_conflict(&p->b, ""));
	assert_int_equal(LINEAGE_CONFLICT_BYTES_MAX, p->b.conflicts.len);
}

PAIR_TEST(a_restore_writes_the_root_and_the_name)
{
	const struct entry_stamps whole = entry_born_at(stamp_of('z', 9));

	p->a = lineage_from("a1 b2");
	p->b = lineage_from("a1");
	p->a.root.edited = true;
	assert_int_equal(0, lineage_restore(&p->a, &p->b.cid, "www", whole.born, "here"));
	assert_true(entry_stamps_equal(&whole, &p->a.root) && stamp_equal(whole.born, p->a.named));
	assert_true(cid_equal(&p->a.cid, &p->b.cid) && lineage_has(&p->a, stamp_of('b', 2)));
	assert_true(stamp_equal(whole.born, lineage_stamp(&p->a)));
	assert_string_equal("www", p->a.name);
}
