/* The requests for stamped versions and merges, and the passes that find the splits. */
#include "tests/lib/problems.h"
#include "tests/lib/unit.h"

#include "cluster/context/request.h"
#include "cluster/journal/journal.h"
#include "folders/merging/splits.h"
#include "folders/versions/supersede.h"
#include "folders/versions/versions.h"
#include "tests/unit/folders/version_vector_fixture.h"
#include "tests/unit/folders/versions_fixture.h"

#define MINUTE_MS 60000

static _Atomic int64_t mono_ms;

int64_t __wrap_clock_mono_ms(void);

int64_t __wrap_clock_mono_ms(void)
{
	return 1000000 + mono_ms;
}

static void settle(struct fix *f)
{
	do
		uv_run(&f->store.loop, UV_RUN_NOWAIT);
	while (f->cluster->requests.running > 0);
}

/* Lets time pass, and runs the passes that are due. */
static void wait_ms(struct fix *f, int64_t ms)
{
	settle(f);
	mono_ms += ms;
	sweep_tick(folders);
	splits_tick(folders);
	settle(f);
	settle(f); /* a request that the pass has posted */
}

/* The peer merges only if it has a Kubo, which it does not call. */
static void start(struct fix *f)
{
	static char host[] = "laptop";

	f->config.peername = host;
	open_peer(f);
	f->cluster->opt.kubo = (struct kubo *)(void *)f;
	folders->merge = true;
	wait_ms(f, 0);
}

static struct version_vector stamped(unsigned number, const char *name, const char *seen)
{
	struct version_vector vector = vector_from(name, seen);

	vector.cid = version_cid(number);
	return vector;
}

/* Stores a stamped version. @change has what else it needs. */
static void store_as(struct fix *f, struct version_change change, unsigned number, const char *name,
		     const char *seen)
{
	struct version_vector vector = stamped(number, name, seen);
	struct cluster_request *rq;

	change.name = name;
	change.cid = vector.cid;
	change.vector = &vector;
	rq = new_version_of_change(folders, &change);
	version_vector_deinit(&vector);
	assert_int_equal(0, run(f, rq));
}

static void store(struct fix *f, unsigned base, unsigned number, const char *name, const char *seen)
{
	const struct version_change change = { .base = version_cid(base),
					       .replaces = base != NONE };

	store_as(f, change, number, name, seen);
}

/* A stamped pin arrives that supersedes nothing. @on: its holder; 0: all members. */
static void arrive(struct fix *f, unsigned number, const char *name, const char *seen, unsigned on)
{
	struct cluster_request *rq = foreign_pin(name, number);
	struct version_vector vector = stamped(number, name, seen);
	struct pin *pin = &rq->items[0].pin;
	struct peerid holder = peer(on);

	rq->items[0].as_it_was = true;
	pin->timestamp = now_s++;
	pin->replication_min = pin->replication_max = on ? 1 : -1;
	pin->allocations = &holder;
	pin->n_allocations = on != 0;
	assert_int_equal(0, version_vector_write(pin, &vector));
	version_vector_deinit(&vector);
	assert_int_equal(0, run(f, rq));
}

/* Frees @results and @inputs. */
static int publish(struct fix *f, struct version_vector *results, size_t n,
		   struct version_vector inputs[2])
{
	const struct merge_result merged[] = { { &results[0] }, { &results[n - 1] } };
	struct cluster_request *rq = new_version_of_merge(folders, merged, n, inputs, 2);

	for (size_t i = 0; i < n; i++)
		version_vector_deinit(&results[i]);
	version_vector_deinit(&inputs[0]);
	version_vector_deinit(&inputs[1]);
	return run(f, rq);
}

/* Makes the heads 2 and 3 of "site". */
static void split(struct fix *f)
{
	store(f, NONE, 1, "site", "a1");
	store(f, 1, 2, "site", "a2");
	store(f, 1, 3, "site", "a1 b2");
}

/* Merges them into version 4. @copy: the path of a conflict copy, or NULL. */
static int merge(struct fix *f, const char *copy)
{
	struct version_vector inputs[] = { stamped(2, "site", "a2"), stamped(3, "site", "a1 b2") };
	struct version_vector result = stamped(4, "site", "a2 b2 M3");

	if (copy)
		assert_int_equal(0, version_vector_add_conflict(&result, copy));
	return publish(f, &result, 1, inputs);
}

/* Whether the pin has the metadata @key, with @value unless that is NULL. */
static bool has_key(struct fix *f, unsigned number, const char *key, const char *value)
{
	struct store_txn *t = store_fix_read(&f->store);
	const struct cid cid = version_cid(number);
	const struct pin_meta *entry;
	struct pin pin;
	bool found;

	pin_init(&pin);
	assert_int_equal(0, pinset_read(t, &cid, &pin, NULL));
	entry = pin_find_metadata(&pin, key);
	found = entry &&
		(!value ||
		 pin_text_compare(&entry->value, &(struct pin_text){ value, strlen(value) }) == 0);
	pin_deinit(&pin);
	store_read_end(t);
	return found;
}

static enum version_end end_of(struct fix *f, unsigned number)
{
	return version(f, number).info.end;
}

/* ---- requests ---- */

VERSIONS_TEST(a_version_has_its_vector_and_host_and_passes_on_neither)
{
	start(f);
	store(f, NONE, 1, "site", "a1");
	assert_true(has_key(f, 1, VERSION_VECTOR_KEY, NULL));
	f->config.peername = NULL;
	edit(f, "site", 1, 2);
	assert_int_equal(VERSION_REPLACED, end_of(f, 1));
	assert_true(has_key(f, 1, "pinfs.host", "laptop"));
	assert_false(has_key(f, 2, "pinfs.host", NULL));
	assert_false(has_key(f, 2, VERSION_VECTOR_KEY, NULL));
}

VERSIONS_TEST(a_related_base_that_is_not_covered_stays_unless_it_is_abandoned)
{
	start(f);
	store(f, NONE, 1, "site", "a5");
	store(f, 1, 2, "site", "a1 b2");
	expect_present(f, 1, "site");
	store_as(f, (struct version_change){ .base = version_cid(1), .abandons = true }, 3, "site",
		 "a1 b3");
	assert_int_equal(VERSION_REPLACED, end_of(f, 1));
	assert_int_equal(VERSION_REPLACED, end_of(f, 2));
}

VERSIONS_TEST(a_rename_takes_the_options_and_gives_no_suffix_to_a_related_head)
{
	const struct version_change change = { .source = version_cid(2) };

	start(f);
	arrive(f, 1, "site", "a1 b2", 0);
	arrive(f, 2, "site", "a2", 1);
	store_as(f, change, 3, "www", "a3");
	assert_int_equal(1, version(f, 3).pin.replication_max);
	assert_int_equal(now_s, version(f, 3).info.borrowed);
	assert_int_equal(VERSION_MOVED, end_of(f, 2));
	assert_false(version(f, 1).info.suffixed);
}

VERSIONS_TEST(a_rename_leaves_an_unrelated_pin_its_suffix)
{
	start(f);
	assert_int_equal(0, run(f, foreign_pin("site", 1)));
	store(f, NONE, 2, "site", "a1");
	store_as(f, (struct version_change){ .source = version_cid(2) }, 3, "www", "a2");
	assert_true(version(f, 1).info.suffixed);
}

VERSIONS_TEST(a_version_whose_base_has_expired_takes_the_options_of_a_related_head)
{
	start(f);
	arrive(f, 2, "site", "a2", 1);
	store(f, 1, 3, "site", "a1 b2");
	assert_int_equal(1, version(f, 3).pin.replication_max);
}

VERSIONS_TEST(a_removal_also_supersedes_the_pins_that_its_base_covers)
{
	open_peer(f);
	arrive(f, 1, "site", "a1 b2", 0);
	arrive(f, 2, "site", "a1", 0);
	arrive(f, 3, "site", "a2", 0);
	edit(f, "site", 3, NONE);
	assert_int_equal(VERSION_REMOVED, end_of(f, 3));
	assert_int_equal(VERSION_REMOVED, end_of(f, 2));
	expect_present(f, 1, "site");
}

VERSIONS_TEST(a_head_keeps_the_name_if_a_newer_one_is_removed_or_becomes_a_folder_of_its_own)
{
	const struct version_change change = { .base = version_cid(3), .abandons = true };

	start(f);
	split(f);
	store(f, 1, 4, "site", "a1 c2");
	edit(f, "site", 4, NONE);
	assert_false(version(f, 3).info.suffixed);
	store_as(f, change, 5, "other", "d1");
	assert_int_equal(VERSION_MOVED, end_of(f, 3));
	assert_false(version(f, 2).info.suffixed);
}

VERSIONS_TEST(a_merge_replaces_its_inputs_and_is_needless_afterwards)
{
	struct version merged;

	start(f);
	split(f);
	assert_int_equal(0, merge(f, NULL));
	merged = version(f, 4);
	expect_present(f, 4, "site");
	assert_true(merged.pin.timestamp > version(f, 3).pin.timestamp);
	assert_int_equal(VERSION_REPLACED, end_of(f, 2));
	assert_int_equal(VERSION_REPLACED, end_of(f, 3));
	assert_true(cid_defined(&merged.pin.pin_update));
	assert_int_equal(-ECANCELED, merge(f, NULL));
}

VERSIONS_TEST(a_merge_does_not_bring_back_a_removed_folder)
{
	start(f);
	split(f);
	edit(f, "site", 2, NONE);
	edit(f, "site", 3, NONE);
	assert_int_equal(-ECANCELED, merge(f, NULL));
	assert_false(version(f, 4).exists);
}

VERSIONS_TEST(a_merge_of_two_names_gives_the_own_options_to_its_conflict_copy_too)
{
	struct version_vector inputs[] = { stamped(1, "old", "a2"), stamped(2, "new", "a1 b2") };
	struct version_vector results[] = { stamped(3, "new", "a2 b2 M3"),
					    stamped(4, "copy", "c1") };

	start(f);
	arrive(f, 1, "old", "a2", 1);
	arrive(f, 2, "new", "a1 b2", 0);
	assert_int_equal(0, publish(f, results, 2, inputs));
	assert_int_equal(VERSION_MOVED, end_of(f, 1));
	assert_int_equal(VERSION_REPLACED, end_of(f, 2));
	expect_present(f, 4, "copy");
	assert_int_equal(1, version(f, 3).pin.replication_max);
	assert_int_equal(1, version(f, 4).pin.replication_max);
}

VERSIONS_TEST(covered_pins_beyond_the_limit_of_a_request_are_superseded_later)
{
	const unsigned n = SUPERSEDE_PINS_MAX + 5;
	const struct version_change removal = { .name = "site",
						.base = version_cid(n),
						.replaces = true };
	unsigned present = 0;
	char seen[16];

	open_peer(f);
	for (unsigned i = 1; i <= n; i++) {
		snprintf(seen, sizeof(seen), "a%u", i);
		arrive(f, i, "site", seen, 0);
	}
	assert_int_equal(-EBUSY, run(f, new_version_of_change(folders, &removal)));
	store(f, n, n + 1, "site", "a999");
	for (unsigned i = 1; i <= n; i++)
		present += end_of(f, i) == VERSION_PRESENT;
	assert_int_equal(5, present);
	f->cluster->opt.kubo = (struct kubo *)(void *)f;
	wait_ms(f, 0);
	for (unsigned i = 1; i <= n; i++)
		assert_int_equal(VERSION_REPLACED, end_of(f, i));
	expect_present(f, n + 1, "site");
}

/* ---- who merges, and when ---- */

/* Takes a merge of two heads, if one is due. The caller frees @ret_own. */
static bool take(struct fix *f, struct version_vector *ret_own)
{
	struct version_vector *heads;
	size_t n;

	if (!splits_take_merge(folders, &heads, &n))
		return false;
	assert_int_equal(2, n);
	*ret_own = heads[0];
	version_vector_deinit(&heads[1]);
	free(heads);
	return true;
}

/* Whether a merge is due after @ms. It then fails. */
static bool is_due_after(struct fix *f, int64_t ms)
{
	struct version_vector own;
	struct err e;

	wait_ms(f, ms);
	if (!take(f, &own))
		return false;
	err_set(&e, -EIO, "a block is missing");
	splits_end_merge(folders, &own, &e);
	version_vector_deinit(&own);
	return true;
}

VERSIONS_TEST(a_split_is_offered_once_and_not_again_after_its_merge)
{
	struct version_vector own, again;

	start(f);
	split(f);
	settle(f);
	assert_true(take(f, &own));
	wait_ms(f, MINUTE_MS);
	assert_false(take(f, &again));
	assert_int_equal(0, merge(f, NULL));
	splits_end_merge(folders, &own, NULL);
	mono_ms += MINUTE_MS;
	assert_false(take(f, &again));
	assert_false(is_due_after(f, MINUTE_MS));
	version_vector_deinit(&own);
}

VERSIONS_TEST(a_failed_merge_waits_ever_longer_unless_the_heads_change)
{
	start(f);
	split(f);
	assert_true(is_due_after(f, 0));
	assert_false(is_due_after(f, 9999));
	assert_true(is_due_after(f, 1));
	assert_false(is_due_after(f, 19999));
	assert_true(is_due_after(f, 1));
	store(f, 2, 5, "site", "a3");
	assert_true(is_due_after(f, 0));
	for (int i = 0; i < 10; i++)
		assert_true(is_due_after(f, 5 * MINUTE_MS));
}

VERSIONS_TEST(only_a_holder_merges_and_its_own_head_comes_first)
{
	const struct cid held = version_cid(3);
	struct version_vector own;

	start(f);
	arrive(f, 1, "far", "c2", 3);
	arrive(f, 2, "far", "c1 d2", 3);
	assert_false(is_due_after(f, MINUTE_MS));
	arrive(f, 3, "site", "a2", 1);
	arrive(f, 4, "site", "a1 b2", 3);
	wait_ms(f, 0);
	f->config.follower_mode = true;
	assert_false(take(f, &own));
	f->config.follower_mode = false;
	wait_ms(f, 0);
	assert_true(take(f, &own));
	assert_true(cid_equal(&held, &own.cid));
	version_vector_deinit(&own);
}

VERSIONS_TEST(a_holder_waits_five_seconds_for_each_live_holder_before_it)
{
	struct cid key = { 12, { 1, CODEC_RAW, MULTIHASH_IDENTITY, 8 } };
	const struct peerid self = peer(1), other = peer(3);
	char own[] = "a2", theirs[] = "a1 z2";

	/* Finds an actor for which the other member comes first. */
	for (;; theirs[0] = ++own[0]) {
		key.bytes[4] = (uint8_t)(own[0] << 2);
		key.bytes[5] = (uint8_t)(own[0] >> 6);
		if (alloc_is_closer(&key, &other, &self))
			break;
	}
	start(f);
	see_peers(f, 5);
	arrive(f, 1, "site", own, 1);
	arrive(f, 2, "site", theirs, 3);
	assert_false(is_due_after(f, 4999));
	assert_true(is_due_after(f, 1));
}

VERSIONS_TEST(namesakes_are_merged_when_the_peer_is_in_step)
{
	start(f);
	f->engine.is_behind = true;
	store(f, NONE, 1, "photos", "a1");
	store(f, NONE, 2, "photos", "b1");
	assert_false(is_due_after(f, 1000));
	f->engine.is_behind = false;
	assert_true(is_due_after(f, 1000));
}

VERSIONS_TEST(a_version_that_has_forgotten_another_is_merged_when_the_peer_is_in_step)
{
	struct version_vector far = stamped(2, "site", "a1 b2");
	const struct version_change change = { .name = "site", .cid = far.cid, .vector = &far };
	struct cluster_request *rq;

	for (uint64_t i = 1; i <= VERSION_VECTOR_EDIT_ACTORS_MAX; i++) {
		const struct stamp stamp = { 2 + i, i << 32 };

		version_vector_forget(&far, stamp.actor, VERSION_VECTOR_EDIT_ACTORS_MAX);
		assert_int_equal(0, version_vector_see(&far, stamp, ""));
	}
	start(f);
	f->engine.is_behind = true;
	store(f, NONE, 1, "site", "a1 b2");
	rq = new_version_of_change(folders, &change);
	version_vector_deinit(&far);
	assert_int_equal(0, run(f, rq));
	assert_false(is_due_after(f, 1000));
	f->engine.is_behind = false;
	assert_true(is_due_after(f, 1000));
}

static size_t count_relatives(const struct version_vector *vector)
{
	struct buf serials = BUF_INIT(0);
	size_t n;

	assert_int_equal(0, splits_list_relatives(folders, vector, &serials));
	n = serials.len / sizeof(uint64_t);
	buf_deinit(&serials);
	return n;
}

VERSIONS_TEST(a_relative_is_known_under_any_name_while_it_is_present)
{
	struct version_vector first = stamped(1, "site", "a1");

	start(f);
	assert_int_equal(0, count_relatives(&first));
	store(f, NONE, 2, "www", "a2");
	settle(f);
	assert_int_equal(1, count_relatives(&first));
	edit(f, "www", 2, NONE);
	settle(f);
	assert_int_equal(0, count_relatives(&first));
	version_vector_deinit(&first);
}

/* ---- reports ---- */

/* How often the text of @write has @words. */
static unsigned count_in(struct fix *f, int (*write)(struct folders *layer, struct buf *out),
			 const char *words)
{
	struct buf text = BUF_INIT(0);
	unsigned n = 0;

	settle(f);
	assert_int_equal(0, write(folders, &text));
	assert_int_equal(0, buf_terminate(&text));
	for (const char *at = (const char *)text.data; (at = strstr(at, words)); at++)
		n++;
	buf_deinit(&text);
	return n;
}

static int write_problems(struct folders *of, struct buf *out)
{
	struct problems problems = { .n = 0 };

	splits_problems(of, &problems);
	return buf_str(out, take_lines(&problems).s);
}

VERSIONS_TEST(heads_that_stay_apart_for_five_minutes_are_a_problem)
{
	start(f);
	split(f);
	assert_true(is_due_after(f, 5 * MINUTE_MS - 1));
	assert_int_equal(0, count_in(f, write_problems, "\n"));
	wait_ms(f, 1);
	assert_int_equal(1, count_in(f, write_problems,
				     "files/site has 2 versions that have not been merged: a block "
				     "is missing."));
	assert_int_equal(0, merge(f, NULL));
	assert_int_equal(0, count_in(f, write_problems, "\n"));
}

VERSIONS_TEST(a_refused_merge_is_reported_at_once_and_waits_until_the_heads_change)
{
	const struct cid older = version_cid(2);
	struct version_vector own;
	struct err e;

	start(f);
	split(f);
	settle(f);
	assert_true(take(f, &own));
	err_set(&e, -E2BIG, "they exceed a limit");
	splits_end_merge(folders, &own, &e);
	version_vector_deinit(&own);
	assert_int_equal(1, count_in(f, write_problems,
				     "have not been merged: they exceed a limit. To keep one"));
	assert_int_equal(1, count_in(f, write_problems, cid_text(&older).s));
	for (int i = 0; i < 3; i++)
		assert_false(is_due_after(f, 60 * MINUTE_MS));
	store(f, 2, 5, "site", "a3");
	assert_true(is_due_after(f, 0));
}

VERSIONS_TEST(without_the_setting_a_peer_does_not_merge_and_says_how_to_turn_it_on)
{
	start(f);
	folders->merge = false;
	split(f);
	assert_false(is_due_after(f, 5 * MINUTE_MS));
	assert_int_equal(1, count_in(f, write_problems, "jq '.fuse.merge = true'"));
}

VERSIONS_TEST(versions_that_can_never_be_merged_are_a_problem_at_once)
{
	start(f);
	assert_int_equal(0, run(f, foreign_pin("nightly", 1)));
	assert_int_equal(0, run(f, foreign_pin("nightly", 2)));
	store(f, NONE, 3, "photos", "a1");
	store(f, NONE, 4, "photos", "b1");
	store(f, NONE, 5, "site", "c1");
	assert_int_equal(0, count_in(f, write_problems, "\n"));
	assert_int_equal(0, run(f, foreign_pin("site", 6)));
	assert_int_equal(1, count_in(f, write_problems, "a Go peer"));
	edit(f, "old", NONE, 7);
	edit(f, "old", NONE, 8);
	assert_int_equal(1, count_in(f, write_problems, "while fuse.merge was off"));
	store(f, NONE, 9, "joined", "d1");
	store(f, NONE, 10, "joined", "_1 e2");
	assert_int_equal(1, count_in(f, write_problems, "began as different folders"));
	edit(f, "site", 6, NONE);
	edit(f, "old", 8, NONE);
	edit(f, "old", NONE, 11); /* version 7 has a suffix */
	assert_int_equal(1, count_in(f, write_problems, "\n"));
}

VERSIONS_TEST(the_lines_about_versions_that_stay_apart_are_limited)
{
	char name[16];

	start(f);
	for (unsigned i = 0; i < 50; i++) {
		snprintf(name, sizeof(name), "name%u", i / 2);
		edit(f, name, NONE, i + 1);
	}
	assert_int_equal(21, count_in(f, write_problems, "\n"));
	assert_int_equal(1, count_in(f, write_problems, "5 more names"));
}

static int read_events(struct folders *layer, struct buf *out)
{
	uint64_t start, end;
	int64_t mtime_ns;

	journal_flush(layer->cluster->events_log);
	journal_range(layer->cluster->events_log, &start, &end, &mtime_ns);
	assert_int_equal(0, buf_reserve(out, end));
	out->len = (size_t)journal_read(layer->cluster->events_log, start, 0, out->data, end);
	return 0;
}

VERSIONS_TEST(a_conflict_copy_is_announced_once_and_listed_while_a_head_has_it)
{
	struct version_vector renamed = stamped(5, "www", "a4 b2 M3");
	const struct version_change change = {
		.name = "www", .cid = renamed.cid, .source = version_cid(4), .vector = &renamed
	};

	start(f);
	split(f);
	assert_int_equal(0, merge(f, "d/two\nlines"));
	assert_int_equal(1, count_in(f, folders_conflicts, "files/site/d/two\\nlines\n"));
	assert_int_equal(0, version_vector_add_conflict(&renamed, "d/two\nlines"));
	renamed.has_more_conflicts = true;
	assert_int_equal(0, run(f, new_version_of_change(folders, &change)));
	version_vector_deinit(&renamed);
	assert_int_equal(1,
			 count_in(f, folders_conflicts,
				  "files/www/d/two\\nlines\n"
				  "more conflict copies: find files/www -name '*.conflict-*'\n"));
	assert_int_equal(1, count_in(f, read_events, "\"conflict\""));
	store(f, 5, 6, "www", "a5 b2 M3");
	assert_int_equal(0, count_in(f, folders_conflicts, "\n"));
}
