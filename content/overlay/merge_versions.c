/* Merges the heads of a folder in pairs, and makes the resulting versions. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "content/overlay/merge.h"
#include "types/name.h"

/* Lists the new @copies, which it takes, and then those of the heads. The limit of the list applies
 * only later, so that copies which the merge has deleted take no place in it. */
static int list_all_copies(const struct version_vector *heads, size_t n, struct copies *copies,
			   struct version_vector *vector)
{
	int r = 0;

	buf_deinit(&vector->conflicts);
	vector->conflicts = copies->paths;
	copies->paths = (struct buf)BUF_INIT(0);
	vector->has_more_conflicts = copies->has_more;
	for (size_t i = 0; r == 0 && i < n; i++) {
		vector->has_more_conflicts |= heads[i].has_more_conflicts;
		r = buf_append(&vector->conflicts, heads[i].conflicts.data, heads[i].conflicts.len);
	}
	return r;
}

static int add_version(const struct stamping *stamping, const struct stamped_entry *root,
		       struct version_vector *vector, struct buf *ret)
{
	struct merged merged;
	int r = stamped_finish(stamping, root, vector, &merged.root);

	merged.vector = *vector;
	if (r == 0)
		r = buf_append(ret, &merged, sizeof(merged));
	if (r == 0)
		*vector = (struct version_vector){ .n_seen = 0 };
	return r;
}

static bool has_version_named(const struct buf *versions, struct entry_name name)
{
	for (size_t i = 0; i < versions->len / sizeof(struct merged); i++) {
		const char *other =
		    ((const struct merged *)(const void *)versions->data)[i].vector.name;

		if (strlen(other) == name.n && memcmp(other, name.p, name.n) == 0)
			return true;
	}
	return false;
}

/* The conflict copy of a root is a new folder. If another pin has its name, a further merge
 * decides. */
static int add_root_copy(const struct stamping *stamping, const struct own_actors *own,
			 const struct loser *loser, struct buf *ret)
{
	const struct version_vector *merged = &((struct merged *)(void *)ret->data)->vector;
	const struct seen_actor *actor = version_vector_find(merged, unit_born(&loser->unit).actor);
	struct stamping first = { .build = stamping->build, .host = actor ? actor->host : "" };
	struct stamped_entry root = { .link = loser->unit.files[0].link };
	const struct entry_name stem = { merged->name, strlen(merged->name) };
	struct version_vector vector = { .n_seen = 0 };
	struct entry_name name = stem;
	int r = version_vector_next_stamp(&vector, ACTOR_EDIT, (int64_t)stamping->stamp.number, own,
					  &first.stamp);

	root.stamps = entry_born_at(first.stamp);
	vector.named = first.stamp;
	for (unsigned attempt = 1; r == 0 && has_version_named(ret, name); attempt++)
		r = conflict_stem(first.build, merged, &loser->unit, stem, attempt, NAME_FOLDER_MAX,
				  &name);
	if (r == 0) {
		memcpy(vector.name, name.p, name.n);
		r = version_vector_add_conflict(&vector, "");
	}
	if (r == 0)
		r = add_version(&first, &root, &vector, ret);
	version_vector_deinit(&vector);
	return r;
}

static int compare_latest_first(const void *a, const void *b)
{
	const struct loser *x = a, *y = b;

	return stamp_compare(unit_born(&y->unit), unit_born(&x->unit));
}

/* Makes one copy for each content that differs from @root. Peers that merge the same heads, in
 * any order, give a content the same name. So their copies are merged without further copies. */
static int add_root_copies(const struct stamping *stamping, const struct own_actors *own,
			   const struct stamped_entry *root, struct buf *list, struct buf *ret)
{
	struct loser *losers = (struct loser *)(void *)list->data;
	const size_t n = list->len / sizeof(*losers);
	int r = 0;

	if (n > 1)
		qsort(losers, n, sizeof(*losers), compare_latest_first);
	for (size_t i = 0; r >= 0 && i < n; i++) {
		const char *text = ((struct merged *)(void *)ret->data)->vector.name;
		const struct entry_name name = { text, strlen(text) };
		const struct stamped_entry *file = &losers[i].unit.files[0];

		r = stamped_same_content(stamping->build, name, root, file);
		for (size_t k = 0; r == 0 && k < i; k++)
			r = stamped_same_content(stamping->build, name, &losers[k].unit.files[0],
						 file);
		if (r == 0 || r == BLOCK_IS_LOST)
			r = add_root_copy(stamping, own, &losers[i], ret);
	}
	return r < 0 ? r : 0;
}

int new_root_finish(const struct stamping *stamping, const struct own_actors *own,
		    struct new_root *root, struct buf *ret)
{
	int r = list_all_copies(root->heads, root->n_heads, &root->copies, &root->vector);

	if (r == 0)
		r = add_version(stamping, &root->entry, &root->vector, ret);
	return r < 0 ? r : add_root_copies(stamping, own, &root->entry, &root->losers, ret);
}

int new_root_init(struct new_root *root, struct build *build, const struct version_vector *heads,
		  size_t n)
{
	int r;

	*root = (struct new_root){ heads, n, .entry.stamps = heads[0].root };
	build_begin_pass(build);
	r = version_vector_copy(&root->vector, &heads[0]);
	return r < 0 ? r : build_link(build, &heads[0].cid, 0, &root->entry.link);
}

void new_root_deinit(struct new_root *root)
{
	buf_deinit(&root->losers);
	buf_deinit(&root->copies.paths);
	version_vector_deinit(&root->vector);
}

int merge_versions(const struct stamping *stamping, const struct version_vector *heads, size_t n,
		   const struct own_actors *own, struct buf *ret)
{
	struct new_root root;
	int r = new_root_init(&root, stamping->build, heads, n);

	assert(n >= 2 && ret->len == 0);
	for (size_t i = 1; r == 0 && i < n; i++)
		r = merge_roots(stamping, &root.vector, &root.entry, &heads[i], &root.losers,
				&root.copies);
	if (r == 0)
		r = new_root_finish(stamping, own, &root, ret);
	new_root_deinit(&root);
	return r;
}

int merge_next_stamp(const struct version_vector *heads, size_t n, int64_t now_s,
		     const struct own_actors *own, struct stamp *ret)
{
	struct version_vector all = { .n_seen = 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = version_vector_join(&all, &heads[i]);
	if (r == 0)
		r = version_vector_next_stamp(&all, ACTOR_MERGE, now_s, own, ret);
	version_vector_deinit(&all);
	return r;
}

void merged_free_all(struct buf *merged)
{
	for (size_t i = 0; i < merged->len / sizeof(struct merged); i++)
		version_vector_deinit(&((struct merged *)(void *)merged->data)[i].vector);
	buf_deinit(merged);
}
