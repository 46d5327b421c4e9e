/* Stamps, merges and salvages versions of which some blocks cannot be read. */
#include "tests/lib/unit.h"

#include <stdio.h>

#include "content/overlay/stamped.h"
#include "tests/unit/content/overlay_peer.h"

#define VERSIONS_MAX 128
#define MANY 60 /* A folder with so many files has shards below its first block. */
#define SQLITE "SQLite format 3"

static struct err error;
static struct build build;
static struct cid_set missing;
static int verdict; /* the error for a missing block */
static struct version_vector versions[VERSIONS_MAX];
static size_t n_versions;

static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	const struct buf *bytes = osim_block(cid->bytes, cid->len);

	buf_reset(ret);
	return cid_set_has(&missing, cid) ? verdict : buf_append(ret, bytes->data, bytes->len);
}

static int put_block(void *arg, const struct cid *cid, const void *data, size_t n)
{
	osim_add_block(cid, data, n);
	return 0;
}

static int is_whole(void *arg, const struct cid *cid)
{
	return stamped_is_readable(&build, &(struct stamped_entry){ { cid->bytes, cid->len } },
				   true);
}

/* Begins the build of a version, which is later than all others and has an actor of its own. */
static struct stamping begin_version(enum actor_kind kind)
{
	static const struct version_io io = { .error = &error,
					      .get_block = get_block,
					      .put_block = put_block };

	assert_true(n_versions + 2 <= VERSIONS_MAX);
	build_deinit(&build);
	build = (struct build){
		.limits = &here->limits, .io = &io, .stamps = true, .memory.left = BUILD_MEMORY_MAX
	};
	return (struct stamping){ &build,
				  { n_versions + 2, actor_of(kind, (n_versions + 2) << 2) },
				  "host" };
}

static int begin(void **state)
{
	peer_start(1);
	cid_set_init(&missing);
	verdict = BLOCK_IS_LOST;
	return 0;
}

static int end(void **state)
{
	while (n_versions > 0)
		version_vector_deinit(&versions[--n_versions]);
	cid_set_deinit(&missing);
	build_deinit(&build);
	build = (struct build){ 0 };
	peer_stop();
	return 0;
}

#define LOST_TEST(name) TEST_WITH(name, begin, end)

/* ---- trees ---- */

static const struct version_vector none;

static struct cid file_with_mode(const char *text, uint32_t mode)
{
	struct buf block = BUF_INIT(0);
	struct stored stored;

	assert_int_equal(
	    0, unixfs_write_leaf(text, strlen(text) + 1, &(struct unixfs){ .mode = mode }, &block));
	peer_add_block(CODEC_DAG_PB, 1, &block, 0, &stored);
	buf_deinit(&block);
	return stored.cid;
}

static struct cid file(const char *text)
{
	return file_with_mode(text, 0);
}

/* Returns the entry of @folder with the first name of *@path, and skips that name. */
static struct cid enter(struct cid folder, const char **path)
{
	const struct entry_name name = { *path, strcspn(*path, "/") };
	struct stamped_entry entry = { .inherits = false };
	struct stamped_folder open;

	*path += name.n + (name.p[name.n] == '/');
	assert_int_equal(0, build_link(&build, &folder, 0, &entry.link));
	assert_int_equal(0, stamped_open(&build, &entry, &open));
	assert_int_equal(0, stamped_find(&open, name, &entry));
	stamped_close(&open);
	link_cid(&entry.link, &folder);
	return folder;
}

static struct cid at(const struct version_vector *version, const char *path)
{
	struct cid cid = version->cid;

	while (*path)
		cid = enter(cid, &path);
	return cid;
}

/* Returns @tree with @content at @path. */
static struct cid with(struct cid tree, const char *path, struct cid content)
{
	struct folder_edit change = { path, strcspn(path, "/") };
	struct cid child;
	struct link link;
	bool differs;

	if (!*path)
		return content;
	child = enter(tree, &path);
	child = with(child, path, content);
	assert_int_equal(0, build_link(&build, &child, 0, &change.link));
	assert_int_equal(0, build_folder(&build, &(struct base){ .cid = tree }, &change, 1, NULL,
					 &link, &differs));
	assert_int_equal(0, build_send(&build, &link));
	link_cid(&link, &tree);
	return tree;
}

static void lose(struct cid block)
{
	assert_true(cid_set_add(&missing, &block) >= 0);
}

/* Returns a shard below the first block of @folder. @ret_name gets one of its names. */
static struct cid first_shard(struct cid folder, char ret_name[16])
{
	struct unixfs_entry link;
	struct unixfs block;

	osim_decode(folder.bytes, folder.len, &block);
	do
		assert_int_equal(1, unixfs_next(&block.entries, &link));
	while (link.name_len > 2);
	assert_int_equal(0, cid_from_bytes(link.cid, link.cid_len, &folder, NULL));
	osim_decode(folder.bytes, folder.len, &block);
	assert_int_equal(1, unixfs_next(&block.entries, &link));
	snprintf(ret_name, 16, "%.*s", (int)link.name_len - 2, link.name + 2);
	return folder;
}

/* ---- versions ---- */

static const struct version_vector *edit(const struct version_vector *base, const char *path,
					 struct cid content)
{
	const struct stamping stamping = begin_version(ACTOR_EDIT);
	const struct cid tree = with(base->cid, path, content);
	struct edit change = { .base = base, .name = "site" };
	struct link root;

	assert_int_equal(0, build_link(&build, &tree, 0, &change.root));
	assert_int_equal(0, stamp_edit(&stamping, &change, &root, &versions[n_versions]));
	assert_int_equal(0, build_send(&build, &root));
	return &versions[n_versions++];
}

static const struct version_vector *make_large_folder(void)
{
	const struct version_vector *version = &none;
	char name[16];

	for (unsigned i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%u", i);
		version = edit(version, name, file(name));
	}
	return version;
}

/* Returns the first of the @results, which the others follow, or NULL. */
static const struct version_vector *keep_results(struct buf *results)
{
	const struct merged *merged = (const void *)results->data;
	const size_t n = results->len / sizeof(*merged);

	for (size_t i = 0; i < n; i++) {
		assert_int_equal(0, build_send(&build, &merged[i].root));
		versions[n_versions++] = merged[i].vector;
	}
	buf_deinit(results);
	return n > 0 ? &versions[n_versions - n] : NULL;
}

/* Returns NULL if the merge has to wait. */
static const struct version_vector *merge(const struct version_vector *a,
					  const struct version_vector *b)
{
	const struct stamping stamping = begin_version(ACTOR_MERGE);
	const struct own_actors own = osim_actors(&osim.here);
	const struct version_vector heads[] = { *a, *b };
	struct buf results = BUF_INIT(0);
	const int r = merge_versions(&stamping, heads, 2, &own, &results);

	if (r == verdict) {
		merged_free_all(&results);
		return NULL;
	}
	assert_int_equal(0, r);
	assert_null(merge_check_invariants(&stamping, heads, 2, &results));
	return keep_results(&results);
}

/* Salvages the lost @path, or with NULL the root. @older may be NULL. */
static const struct version_vector *salvage(const struct version_vector *head, const char *path,
					    const struct version_vector *kept,
					    const struct version_vector *older)
{
	const struct stamping stamping = begin_version(ACTOR_EDIT);
	const struct own_actors own = osim_actors(&osim.here);
	struct version_vector both[] = { *kept, older ? *older : none };
	struct salvage plan = { *head, both, older ? 2 : 1, !path };
	struct buf results = BUF_INIT(0);

	if (path)
		assert_int_equal(0, buf_append(&plan.paths, path, strlen(path) + 1));
	assert_int_equal(
	    0, salvage_version(&stamping, &plan, &(struct salvage_io){ &own, is_whole }, &results));
	buf_deinit(&plan.paths);
	return keep_results(&results);
}

static bool has(const struct version_vector *version, const char *path, struct cid content)
{
	const struct cid found = at(version, path);

	return cid_equal(&found, &content);
}

static const char *only_copy(const struct version_vector *version)
{
	const char *path = (const char *)version->conflicts.data;

	assert_non_null(path);
	assert_int_equal(strlen(path) + 1, version->conflicts.len);
	return path;
}

/* ---- merging ---- */

LOST_TEST(a_merge_waits_for_an_awaited_folder_and_makes_a_lost_one_a_conflict_copy)
{
	const struct version_vector *base = edit(&none, "d/old", file("old"));
	const struct version_vector *ours = edit(base, "d/a", file("a"));
	const struct version_vector *theirs = edit(edit(base, "d/b", file("b")), "c", file("c"));

	lose(at(theirs, "d"));
	verdict = -ETIMEDOUT;
	assert_null(merge(ours, theirs));
	verdict = BLOCK_IS_LOST;
	for (int i = 0; i < 2; i++) {
		const struct version_vector *both = i ? merge(ours, theirs) : merge(theirs, ours);

		assert_true(has(both, "d", at(ours, "d")));
		assert_true(has(both, "c", file("c")));
		assert_true(has(both, only_copy(both), at(theirs, "d")));
	}
}

LOST_TEST(the_readable_side_keeps_the_name_of_a_file_and_of_a_repository)
{
	const char *const paths[] = { "letter", ".git/refs/heads/main" };
	const struct version_vector *base = edit(&none, "old", file("old"));

	for (size_t i = 0; i < 2; i++) {
		const struct version_vector *ours = edit(base, paths[i], file("a"));
		const struct version_vector *theirs = edit(base, paths[i], file("b")), *both;

		lose(file("b"));
		both = merge(ours, theirs);
		assert_true(has(both, paths[i], file("a")));
		only_copy(both);
	}
}

LOST_TEST(files_whose_first_bytes_are_lost_are_merged_like_a_database)
{
	const struct version_vector *base = edit(&none, "old", file("old"));
	const struct version_vector *ours = edit(base, "db", file("ours"));
	const struct version_vector *theirs =
					edit(edit(base, "db", file(SQLITE)), "db-wal", file("w")),
				    *both;

	lose(file(SQLITE));
	both = merge(ours, theirs);
	assert_true(has(both, "db", file("ours")));
	assert_true(has(both, "db-wal", none.cid));
	assert_true(has(both, only_copy(both), file(SQLITE)));
}

LOST_TEST(a_lost_folder_stays_if_the_other_side_has_removed_it_unseen)
{
	const struct version_vector *base = edit(&none, "d/old", file("old"));
	const struct version_vector *theirs = edit(base, "d/b", file("b")), *both;

	lose(at(theirs, "d"));
	both = merge(edit(base, "d", none.cid), theirs);
	assert_true(has(both, "d", at(theirs, "d")));
}

LOST_TEST(a_lost_shard_of_one_side_makes_its_folder_a_conflict_copy)
{
	const struct version_vector *base = make_large_folder();
	const struct version_vector *ours = edit(base, "a", file("a")), *theirs, *both;
	char name[16];

	first_shard(base->cid, name);
	theirs = edit(edit(base, "b", file("b")), name, file("new"));
	lose(first_shard(theirs->cid, name));
	both = merge(ours, theirs);
	assert_true(has(&both[0], "a", file("a")));
	assert_true(has(&both[1], "b", file("b")));
}

LOST_TEST(a_lost_shard_that_both_sides_have_hinders_no_edit_and_no_merge)
{
	const struct version_vector *base = make_large_folder(), *both;
	unsigned slot, i = 0;
	char name[16];

	lose(first_shard(base->cid, name));
	slot = unixfs_shard_index(unixfs_hash(name, strlen(name)), 0);
	/* The name with "-wal" would be in the lost shard. */
	do
		snprintf(name, sizeof(name), "x%u-wal", i++);
	while (unixfs_shard_index(unixfs_hash(name, strlen(name)), 0) != slot);
	*strchr(name, '-') = '\0';
	both = merge(edit(base, name, file("a")), edit(base, "0", none.cid));
	assert_ptr_equal(&versions[n_versions - 1], both);
	assert_true(has(both, name, file("a")));
	assert_true(has(both, "0", none.cid));
}

/* ---- editing ---- */

LOST_TEST(a_hole_can_be_replaced_by_a_folder_and_moved_over_another_entry)
{
	const struct version_vector *base =
	    edit(edit(edit(&none, "d/a", file("a")), "e/b", file("b")), "d/c", file("c"));
	const struct cid hole = at(base, "d"), folder = at(base, "e");

	lose(hole);
	verdict = -ETIMEDOUT;
	assert_true(has(edit(base, "d", folder), "d/b", file("b")));
	assert_true(has(edit(base, "e", hole), "e", hole));
}

/* ---- salvaging ---- */

LOST_TEST(the_earlier_content_of_a_lost_path_is_added_once)
{
	const struct version_vector *first = edit(&none, "d/f", file("1"));
	const struct version_vector *kept = edit(first, "d/f", file("2"));
	const struct version_vector *head = edit(kept, "d/f", file("3"));
	const struct version_vector *next = salvage(head, "d/f", kept, first);

	assert_true(has(next, "d/f", file("3")));
	assert_true(has(next, only_copy(next), file("2")));
	next = edit(next, only_copy(next), none.cid);
	next = merge(edit(next, "d/f", file_with_mode("3", 0600)), edit(head, "d/g", file("g")));
	assert_null(salvage(next, "d/f", kept, first));
	assert_null(salvage(next, "d/f", first, NULL));
}

LOST_TEST(a_holder_with_later_content_adds_that_too)
{
	const struct version_vector *first = edit(&none, "f", file("1"));
	const struct version_vector *kept = edit(first, "f", file("2"));

	assert_non_null(
	    salvage(salvage(edit(kept, "f", file("3")), "f", first, NULL), "f", kept, NULL));
}

LOST_TEST(two_salvages_give_one_copy_and_a_later_write_replaces_the_hole)
{
	const struct version_vector *kept = edit(&none, "f", file("1"));
	const struct version_vector *head = edit(kept, "f", file("2")), *next;

	lose(file("2"));
	next = merge(salvage(head, "f", kept, NULL), salvage(head, "f", kept, NULL));
	next = merge(next, edit(head, "f", file("3")));
	assert_true(has(next, "f", file("3")));
	assert_true(has(next, only_copy(next), file("1")));
}

LOST_TEST(content_that_was_removed_or_is_lost_too_is_not_added)
{
	const struct version_vector *first = edit(&none, "f", file("1"));
	const struct version_vector *kept = edit(first, "f", none.cid);
	const struct version_vector *head = edit(kept, "f", file("2"));

	assert_null(salvage(head, "f", kept, first));
	lose(file("1"));
	assert_null(salvage(head, "f", first, NULL));
}

LOST_TEST(both_sides_of_a_lost_merge_come_back)
{
	const struct version_vector *base = edit(&none, "d/old", file("old"));
	const struct version_vector *a = edit(base, "d/a", file("a")),
				    *b = edit(base, "d/b", file("b"));
	const struct version_vector *head = merge(a, b), *next;
	const char *copy;

	lose(at(head, "d"));
	next = salvage(head, "d", b, a);
	copy = (const char *)next->conflicts.data;
	assert_true(has(next, copy, at(b, "d")));
	assert_true(has(next, copy + strlen(copy) + 1, at(a, "d")));
}

LOST_TEST(a_database_and_a_repository_come_back_whole)
{
	const struct version_vector *kept = edit(
	    edit(edit(&none, "db", file(SQLITE)), "db-wal", file("1")), ".git/HEAD", file("1"));
	const struct version_vector *next =
	    salvage(edit(kept, "db-wal", file("2")), "db-wal", kept, NULL);

	assert_true(has(next, only_copy(next), file(SQLITE)));
	next = salvage(edit(kept, ".git/objects/a", file("a")), ".git/objects/a", kept, NULL);
	assert_true(has(next, only_copy(next), at(kept, ".git")));
}

LOST_TEST(the_copy_of_a_top_level_file_is_a_pin_of_its_own)
{
	const struct version_vector *kept = edit(&none, "", file("1"));
	const struct version_vector *next = salvage(edit(kept, "", file("2")), "", kept, NULL);

	assert_non_null(strstr(next[1].name, "site.conflict-host-"));
	assert_null(salvage(next, "", kept, NULL));
}

LOST_TEST(a_head_whose_root_is_lost_stays_and_is_merged_when_it_returns)
{
	const struct version_vector *kept = edit(&none, "f", file("1"));
	const struct version_vector *head = edit(kept, "f", file("2")), *next;

	lose(head->cid);
	next = edit(salvage(head, NULL, kept, NULL), "g", file("g"));
	assert_false(version_vector_covers(next, head));
	assert_null(merge(next, head));
	cid_set_deinit(&missing);
	next = merge(next, head);
	assert_true(has(next, "f", file("2")) && has(next, "g", file("g")));
	assert_int_equal(0, next->conflicts.len);
}
