/* Which pins are heads, which heads are one folder, and which pins a change supersedes. */
#include "tests/lib/unit.h"

#include <stdio.h>

#include "folders/versions/heads.h"
#include "tests/unit/folders/version_vector_fixture.h"
#include "util/container.h"

#define PINS_MAX 8

struct described {
	const char *name, *seen;
	bool suffixed;
};

/* The expected results have a digit for each pin. */
static void expect_heads(const struct described *pins, bool is_in_step, const char *successors,
			 const char *folders)
{
	char found_successors[PINS_MAX + 1] = "", found_folders[PINS_MAX + 1] = "";
	const size_t n = strlen(successors);
	struct version_vector vectors[PINS_MAX];
	struct head heads[PINS_MAX];

	for (size_t i = 0; i < n; i++) {
		vectors[i] = vector_from(pins[i].name, pins[i].seen);
		heads[i] = (struct head){ .vector = &vectors[i], .suffixed = pins[i].suffixed };
	}
	assert_int_equal(0, heads_find(heads, n, is_in_step));
	for (size_t i = 0; i < n; i++) {
		found_successors[i] = (char)('0' + heads[i].successor);
		found_folders[i] = (char)('0' + heads[i].folder);
		version_vector_deinit(&vectors[i]);
	}
	assert_string_equal(successors, found_successors);
	assert_string_equal(folders, found_folders);
}

TEST(a_covered_pin_has_a_head_as_its_successor)
{
	const struct described pins[] = {
		{ "site", "a1" }, { "site", "a1 b2" }, { "www", "a1 b2 c3" }, { "other", "d1" }
	};

	expect_heads(pins, true, "2223", "2223");
}

TEST(of_two_merges_of_the_same_edits_the_later_one_is_the_head)
{
	const struct described pins[] = { { "site", "a2 b2 M4" }, { "site", "a2 b2 N3" } };

	expect_heads(pins, true, "00", "00");
}

TEST(related_heads_are_one_folder_also_through_a_third_one)
{
	const struct described pins[] = {
		{ "one", "a3" }, { "other", "d1" }, { "two", "b3" }, { "three", "a1 b1 c2" }
	};

	expect_heads(pins, false, "0123", "0100");
}

TEST(namesakes_are_one_folder_only_on_a_peer_that_is_in_step)
{
	const struct described pins[] = { { "site", "a1" }, { "www", "c1" }, { "site", "b1" } };

	expect_heads(pins, true, "012", "010");
	expect_heads(pins, false, "012", "012");
}

TEST(namesakes_with_an_origin_a_suffix_or_a_pending_merge_stay_apart)
{
	const struct described origin[] = { { "site", "a1" }, { "site", "_1 b2" } };
	const struct described suffix[] = { { "site", "a1" }, { "site", "b1", true } };
	const struct described pending[] = { { "site", "a1" },
					     { "site", "b2" },
					     { "www", "b1 c2" } };

	expect_heads(origin, true, "01", "01");
	expect_heads(suffix, true, "01", "01");
	expect_heads(pending, true, "012", "011");
}

TEST(a_covered_pin_neither_joins_nor_separates_namesakes)
{
	const struct described same[] = { { "site", "a1" }, { "site", "a2" }, { "site", "b1" } };
	const struct described renamed[] = { { "site", "a1" }, { "www", "a2" }, { "site", "b1" } };

	expect_heads(same, true, "112", "111");
	expect_heads(renamed, true, "112", "112");
}

/* With a quadratic cost, the test would miss its deadline. */
TEST(many_unrelated_folders_are_all_heads)
{
	const size_t n = 100000;
	struct version_vector *vectors = calloc(n, sizeof(*vectors));
	struct head *heads = calloc(n, sizeof(*heads));

	assert_true(vectors && heads);
	for (size_t i = 0; i < n; i++) {
		const struct stamp stamp = { 1, actor_of(ACTOR_EDIT, i << 2) };

		assert_int_equal(0, version_vector_see(&vectors[i], stamp, ""));
		snprintf(vectors[i].name, sizeof(vectors[i].name), "%zu", i);
		heads[i].vector = &vectors[i];
	}
	assert_int_equal(0, heads_find(heads, n, true));
	for (size_t i = 0; i < n; i++) {
		assert_true(heads[i].successor == i && heads[i].folder == i);
		version_vector_deinit(&vectors[i]);
	}
	free(vectors);
	free(heads);
}

TEST(a_version_supersedes_what_it_covers_and_a_base_that_cannot_be_merged)
{
	static const struct {
		const char *version, *pin;
		enum heads_base base;
		bool supersedes;
	} cases[] = {
		{ "a1 b2", "a1", HEADS_OTHER, true },     { "a1 b2", "a2", HEADS_OTHER, false },
		{ "a1 b2", "a2", HEADS_REPLACED, false }, { "a1 b2", "a2", HEADS_ABANDONED, true },
		{ "a1 b2", "c1", HEADS_REPLACED, true },  { "a1 b2", "c1", HEADS_OTHER, false },
		{ "_1 b2", "", HEADS_REPLACED, true },    { "_1 b2", "", HEADS_OTHER, false },
		{ "", "a1", HEADS_REPLACED, true },       { "", "a1", HEADS_OTHER, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct version_vector version = vector_from("site", cases[i].version);
		struct version_vector pin = vector_from("site", cases[i].pin);

		assert_int_equal(cases[i].supersedes,
				 heads_version_supersedes(&version, &pin, cases[i].base));
		version_vector_deinit(&version);
		version_vector_deinit(&pin);
	}
}

static bool may_publish(const char *merged, const char *present)
{
	struct version_vector merge = vector_from("site", merged),
			      pin = vector_from("site", present);
	struct merge_check check = { 0 };

	heads_check_merge(&check, &merge, &pin);
	version_vector_deinit(&merge);
	version_vector_deinit(&pin);
	return heads_may_publish(&check);
}

TEST(a_merge_is_published_unless_its_folder_has_gone_or_a_pin_covers_it)
{
	assert_true(may_publish("a2 b2 M3", "a2"));
	assert_true(may_publish("a2 b2 M3", "a5"));
	assert_false(may_publish("a2 b2 M9", "a2 b2 N3"));
	assert_false(may_publish("a2 b2 M3", "c1"));
	assert_false(may_publish("a2 b2 M3", ""));
}
