/* The memory of verified subtrees: its file, and how walks use it. */
#include "tests/lib/unit.h"

#include <signal.h>
#include <sys/resource.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/walk/subtrees.h"
#include "tests/unit/ipfs/kubo_walk_fixture.h"

#define N_ENTRIES 5000
#define SALT 7

/* ---- the file ---- */

static struct subtree_entry entry_of(unsigned i)
{
	return (struct subtree_entry){ block_key_of((const uint8_t *)&i, sizeof(i)), i + 1, i + 2 };
}

/* Counts the entries that the file has, each of which must be right. */
static unsigned count_entries(struct subtree_file *file)
{
	unsigned n = 0;

	for (unsigned i = 0; i < 2 * N_ENTRIES; i++) {
		struct subtree_entry entry = { .key = entry_of(i).key };

		if (subtree_file_get(file, &entry) < 0)
			continue;
		assert_true(i < N_ENTRIES && entry.hashed_ns == i + 1 && entry.cover == i + 2);
		n++;
	}
	subtree_file_close(file);
	return n;
}

static int fill(struct subtree_file *file)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < N_ENTRIES; i++) {
		const struct subtree_entry entry = entry_of(i);

		r = subtree_file_put(file, &entry);
	}
	return r;
}

TEST_WITH(the_file_grows_and_has_its_entries_only_for_the_same_salt, folder_make, folder_remove)
{
	struct subtree_file file = { .folder = *state, .salt = SALT };

	assert_int_equal(0, fill(&file));
	assert_in_range(lseek(file.fd, 0, SEEK_END), 1, 110 * N_ENTRIES);
	subtree_file_close(&file);
	assert_int_equal(N_ENTRIES, count_entries(&file));
	file.salt++;
	assert_int_equal(0, count_entries(&file));
}

TEST_WITH(a_large_file_is_only_partly_in_memory, folder_make, folder_remove)
{
	struct subtree_file file = { .folder = *state, .salt = SALT };

	folder_put(*state, "verified-subtrees", "");
	assert_int_equal(0, truncate(path_in(*state, "verified-subtrees").s, 8 << 20));
	assert_int_equal(0, fill(&file));
	assert_int_equal(4 << 20, file.head.len);
	assert_int_equal(N_ENTRIES, count_entries(&file));
}

TEST_WITH(a_damaged_file_only_forgets_entries, folder_make, folder_remove)
{
	struct subtree_file file = { .folder = *state, .salt = SALT };

	assert_int_equal(0, fill(&file));
	for (off_t at = 0; at < 100000; at += 101)
		assert_int_equal(1, pwrite(file.fd, "x", 1, at));
	assert_int_equal(0, ftruncate(file.fd, 100000));
	subtree_file_close(&file);
	assert_in_range(count_entries(&file), 1, N_ENTRIES - 1);
	assert_int_equal(0, fill(&file));
	assert_int_equal(N_ENTRIES, count_entries(&file));
}

TEST_WITH(a_file_that_cannot_grow_only_forgets_entries, folder_make, folder_remove)
{
	struct subtree_file file = { .folder = *state, .salt = SALT };
	struct rlimit usual;
	int r;

	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(0, getrlimit(RLIMIT_FSIZE, &usual));
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 50000, usual.rlim_max }));
	r = fill(&file);
	assert_int_equal(0, setrlimit(RLIMIT_FSIZE, &usual));
	assert_int_equal(-ENOSPC, r);
	assert_in_range(count_entries(&file), 1, N_ENTRIES - 1);
}

/* ---- walks ---- */

static struct subtrees subtrees;
static enum kubo_pin_kind listed_kind; /* Kubo's answer about any pin */
static kubo_pin_kind_done on_listed;
static unsigned n_listings;

static void answer_listing(void *arg, int status, struct buf *data, const struct err *e)
{
	on_listed(arg, 0, listed_kind, NULL);
}

int fake_pin_ls(struct kubo *client, const struct cid *cid, enum kubo_pin_kind kind,
		kubo_pin_kind_done done, void *arg,
		struct kubo_call **ret_call) __asm__("__wrap_kubo_pin_ls_one");

int fake_pin_ls(struct kubo *client, const struct cid *cid, enum kubo_pin_kind kind,
		kubo_pin_kind_done done, void *arg, struct kubo_call **ret_call)
{
	on_listed = done;
	n_listings++;
	return kubo_block_stat(client, cid, true, PATIENCE_MS, answer_listing, arg, ret_call);
}

static int setup_memory(void **state)
{
	setup_own(state);
	subtrees_init(&subtrees, *state, SALT);
	listed_kind = KUBO_RECURSIVE;
	n_listings = 0;
	return 0;
}

static int teardown_memory(void **state)
{
	subtrees_deinit(&subtrees);
	return teardown(state);
}

#define MEMORY_TEST(name) TEST_WITH(name, setup_memory, teardown_memory)

/* Returns the options for the first check of a copy that Kubo has just pinned. */
static struct kubo_walk_options first_check(const struct node *root, const struct node *base)
{
	struct kubo_walk_options opt = options(KUBO_WALK_CHECK, root, base);

	opt.memory.subtrees = &subtrees;
	opt.memory.cover = subtrees_begin_cover(&subtrees, &root->cid);
	return opt;
}

static struct kubo_walk_result check(const struct node *root)
{
	return walk_with(first_check(root, NULL)).result;
}

/* Checks a copy that has been pinned all the time. */
static struct kubo_walk_result scrub(const struct node *root)
{
	struct kubo_walk_options opt = first_check(root, NULL);

	opt.memory.pinned_ns = 1;
	return walk_with(opt).result;
}

static void read_overlapping_files(void)
{
	struct node *first = stored(leaves(tree_file, 0, 600)),
		    *second = stored(leaves(tree_file, 1, 600));

	assert_int_equal(first->size, check(first).bytes);
	assert_int_equal(second->n + tree_leaf(600)->n, check(second).bytes);
	assert_int_equal(1, n_listings);
}

MEMORY_TEST(leaves_below_different_parents_are_read_once)
{
	read_overlapping_files();
}

MEMORY_TEST(by_rpc_too_shared_leaves_are_read_once)
{
	has_files = false;
	read_overlapping_files();
}

MEMORY_TEST(a_fetch_uses_entries_and_makes_none)
{
	struct node *old = stored(sample()), *new = FOLDER(old, tree_leaf(99));
	struct kubo_walk_options fetch = options(KUBO_WALK_FIND, new, NULL);

	check(old);
	fetch.memory.subtrees = &subtrees;
	assert_int_equal(new->size - old->size, walk_with(fetch).result.bytes);
	assert_int_equal(new->size - old->size, check(new).bytes);
}

MEMORY_TEST(a_pin_that_another_program_has_removed_covers_nothing_even_if_it_returns)
{
	struct node *old = stored(sample());

	check(old);
	check(stored(FOLDER(tree_leaf(0))));
	listed_kind = KUBO_UNPINNED;
	assert_false(check(stored(FOLDER(tree_leaf(1)))).has_used_entries);
	listed_kind = KUBO_RECURSIVE;
	assert_false(check(old->children[1]).has_used_entries);
}

MEMORY_TEST(a_newer_copy_covers_the_subtrees_that_it_has_skipped)
{
	struct node *shared = sample(), *old = stored(FOLDER(shared, tree_leaf(98)));

	check(old);
	check(stored(FOLDER(shared)));
	subtrees_end_covers(&subtrees, &old->cid);
	assert_int_equal(old->size - shared->size, check(old).bytes);
}

MEMORY_TEST(a_check_is_as_old_as_its_oldest_entry_and_uses_none_that_is_too_old)
{
	struct node *old = stored(sample()), *new = stored(FOLDER(old));
	const int64_t first_ns = check(old).hashed_ns;
	struct kubo_walk_options handover = first_check(new, NULL);

	assert_int_equal(first_ns, check(new).hashed_ns);
	assert_int_equal(first_ns, check(stored(FOLDER(new))).hashed_ns);
	handover.memory.since_ns = first_ns + 1;
	assert_int_equal(new->size, walk_with(handover).result.bytes);
}

MEMORY_TEST(after_a_restart_only_copies_that_have_stayed_pinned_use_the_entries)
{
	struct node *root = stored(sample());

	check(root);
	subtrees_deinit(&subtrees);
	subtrees_init(&subtrees, *state, SALT);
	assert_int_equal(0, scrub(root->children[0]).bytes);
	assert_false(check(root->children[1]).has_used_entries);
}

MEMORY_TEST(a_walk_from_before_a_new_scrub_leaves_no_entries)
{
	struct node *root = stored(sample());
	struct got got = { 0 };

	check(root->children[0]);
	start(&got, first_check(root, NULL));
	subtrees_renew(&subtrees, SALT + 1);
	assert_int_equal(0, finish(&got));
	assert_int_equal(root->size, scrub(root).bytes);
}

MEMORY_TEST(a_cancelled_check_keeps_its_work_and_claims_no_more)
{
	struct node *root = stored(leaves(tree_file, 0, 600));
	struct got got = { 0 };

	start(&got, first_check(root, NULL));
	for (struct kubo_walk_state seen = { 0 }; seen.bytes <= root->n;
	     kubo_walk_state(got.call, &seen))
		assert_true(step());
	kubo_cancel(got.call);
	assert_int_equal(-ECANCELED, finish(&got));
	assert_int_equal(root->n + root->size - got.result.bytes, scrub(root).bytes);
}

MEMORY_TEST(what_was_skipped_for_a_base_gets_no_entry)
{
	struct node *shared = sample(), *new = stored(FOLDER(shared, tree_leaf(99)));

	walk_with(first_check(new, stored(FOLDER(shared))));
	assert_int_equal(new->n + shared->size, scrub(new).bytes);
}

MEMORY_TEST(a_folder_with_a_repeated_block_gets_an_entry_only_if_that_is_intact)
{
	struct node *twice = tree_leaf(0);
	struct node *root =
	    stored(FOLDER(FOLDER(twice, tree_leaf(1)), FOLDER(twice, tree_leaf(2))));

	lose(twice);
	twice->is_bad = true;
	assert_int_equal(1, scrub(root).n_bad);
	for (size_t i = 0; i < 2; i++) {
		const struct kubo_walk_result result = scrub(root->children[i]);

		assert_int_equal(1, result.n_bad);
		assert_int_equal(root->children[i]->n, result.bytes);
	}
	store(twice);
	scrub(root);
	assert_int_equal(0, scrub(root).bytes);
}

MEMORY_TEST(damage_in_a_remembered_block_ends_the_entries_above_it)
{
	struct node *root = stored(sample()), *leaf = tree_leaf(0);
	struct kubo_walk_options handover = first_check(leaf, NULL);

	check(root);
	damage(leaf, "rot");
	leaf->is_bad = true;
	handover.memory.since_ns = INT64_MAX;
	assert_int_equal(-EIO, walk_with(handover).status);
	assert_int_equal(1, scrub(root).n_bad);
}

MEMORY_TEST(a_new_copy_inherits_no_damage_that_any_reader_has_listed)
{
	struct node *old = stored(sample()), *new = stored(FOLDER(old)), *leaf = tree_leaf(0);

	check(old);
	lose(leaf);
	leaf->is_bad = true;
	kubo_damage_add(&leaf->cid, KUBO_DAMAGE_MISSING, NULL);
	assert_int_equal(1, check(new).n_bad);
}

MEMORY_TEST(listed_damage_without_an_entry_ends_only_the_covers_and_only_once)
{
	struct node *root = stored(sample());

	check(root);
	kubo_damage_add(&tree_leaf(99)->cid, KUBO_DAMAGE_WRONG, NULL);
	assert_false(check(root->children[0]).has_used_entries);
	assert_int_equal(0, scrub(root).bytes);
	assert_int_equal(0, check(root).bytes);
}

MEMORY_TEST(nothing_below_a_healed_block_is_skipped)
{
	struct node *below = sample(), *root = stored(FOLDER(below));

	scrub(below);
	damage(root, "");
	assert_int_equal(root->size, scrub(root).bytes);
	assert_int_equal(root->n, scrub(root).bytes);
}

MEMORY_TEST(the_check_of_a_direct_pin_says_nothing_about_the_blocks_below)
{
	struct node *root = stored(sample());
	struct kubo_walk_options direct = first_check(root, NULL);

	direct.is_direct = true;
	walk_with(direct);
	assert_int_equal(root->size, scrub(root).bytes);
}

MEMORY_TEST(without_the_file_checks_read_everything)
{
	struct node *root = stored(sample());

	assert_int_equal(0, path_mkdirs(path_in(*state, "verified-subtrees").s, 0700, NULL));
	assert_int_equal(0, walk_with(first_check(root, NULL)).status);
	assert_int_equal(root->size, scrub(root).bytes);
	assert_true(subtrees_have_failed(&subtrees));
}

static bool heals_during_jobs;

void real_read_many(const struct path *folder, struct kubo_disk_block *blocks,
		    size_t n) __asm__("__real_kubo_disk_read_many");
void read_many(const struct path *folder, struct kubo_disk_block *blocks,
	       size_t n) __asm__("__wrap_kubo_disk_read_many");

void read_many(const struct path *folder, struct kubo_disk_block *blocks, size_t n)
{
	real_read_many(folder, blocks, n);
	for (size_t i = 0; heals_during_jobs && i < n; i++) {
		if (blocks[i].status == 0)
			continue;
		store(tree_find(&blocks[i].cid));
		kubo_damage_note_check(&blocks[i].cid, false, NULL);
	}
}

MEMORY_TEST(a_block_that_another_request_heals_during_a_check_is_read_back)
{
	struct node *root = stored(sample()), *wrong = tree_leaf(0), *lost = tree_leaf(1);
	uint64_t n_healed;

	damage(wrong, "wrong");
	lose(lost);
	kubo_damage_add(&lost->cid, KUBO_DAMAGE_MISSING, NULL);
	heals_during_jobs = true;
	n_healed = scrub(root).n_healed;
	heals_during_jobs = false;
	assert_int_equal(2, n_healed);
	assert_int_equal(root->n + root->children[0]->n + wrong->n + lost->n, scrub(root).bytes);
}
