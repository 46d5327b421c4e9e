/*
 * Checks the invariants that stamping.h states. Each text begins with the number that it has there.
 */
#include <errno.h>
#include <string.h>

#include "content/overlay/stamped.h"

/* The three versions of an entry in a merge of two heads. */
enum {
	LEFT,
	RIGHT,
	RESULT,
	VERSIONS,
};

/* ---- entries ---- */

/* Returns whether the result is the entry of a head that has seen the other head's entry. */
static bool is_from_dominant_head(const struct version_vector *heads,
				  const struct stamped_entry entries[VERSIONS])
{
	for (size_t side = LEFT; side <= RIGHT; side++)
		if (has_same_link(&entries[side], &entries[RESULT]) &&
		    version_vector_has_seen(&heads[side], &heads[1 - side],
					    entries[1 - side].stamps.changed))
			return true;
	return false;
}

/* Checks invariant 4 in and below a folder that the merge has written. Returns 1 if it is violated,
 * 0 if it holds, or -errno. The recursion is no deeper than that of the merge. */
static int find_stale_stamp(const struct stamping *stamping, const struct version_vector *heads,
			    const struct stamped_entry entries[VERSIONS], struct memo *checked)
{
	const struct entry_stamps *stamps = &entries[RESULT].stamps;
	struct stamped_folder folders[VERSIONS] = { 0 };
	struct buf names = BUF_INIT(0);
	void *unused;
	int r;

	if (!stamps->edited || !stamp_equal(stamps->changed, stamping->stamp))
		return 0;
	r = memo_find(checked, entries, VERSIONS, 0, &unused);
	if (r != 0)
		return r < 0 ? r : 0;
	for (size_t i = 0; i < VERSIONS; i++) {
		r = stamped_open(stamping->build, &entries[i], &folders[i]);
		if (r < 0 && r != -ENOTDIR) /* a file counts as an empty folder */
			goto out;
	}
	r = stamped_differences(&folders[LEFT], &folders[RIGHT], true, &names);
	for (size_t i = 0; r == 0 && i < names.len / sizeof(struct entry_name); i++) {
		const struct entry_name name = ((struct entry_name *)(void *)names.data)[i];
		struct stamped_entry children[VERSIONS];

		for (size_t k = 0; k < VERSIONS; k++) {
			r = stamped_find(&folders[k], name, &children[k]);
			if (r < 0)
				goto out;
		}
		if (stamp_equal(children[RESULT].stamps.changed, stamping->stamp))
			r = find_stale_stamp(stamping, heads, children, checked);
		else if (is_present(&children[RESULT]))
			r = !is_from_dominant_head(heads, children);
	}
out:
	for (size_t i = 0; i < VERSIONS; i++)
		stamped_close(&folders[i]);
	buf_deinit(&names);
	return r;
}

/* ---- versions ---- */

static struct stamped_entry root_of(const struct version_vector *version)
{
	return (struct stamped_entry){ { version->cid.bytes, version->cid.len }, version->root };
}

static bool has_stale_stamp(const struct stamping *stamping, const struct version_vector *heads,
			    const struct version_vector *result)
{
	const struct stamped_entry roots[VERSIONS] = { root_of(&heads[LEFT]),
						       root_of(&heads[RIGHT]), root_of(result) };
	struct memo checked = { 0 };
	int r;

	build_begin_pass(stamping->build);
	r = find_stale_stamp(stamping, heads, roots, &checked);
	memo_deinit(&checked);
	return r == 1;
}

static bool any_head_has(const struct version_vector *heads, size_t n, struct stamp stamp)
{
	for (size_t i = 0; i < n; i++)
		if (version_vector_has(&heads[i], stamp))
			return true;
	return false;
}

const char *merge_check_invariants(const struct stamping *stamping,
				   const struct version_vector *heads, size_t n,
				   const struct buf *results)
{
	const struct merged *versions = (const void *)results->data;
	const struct version_vector *result = &versions[0].vector;

	for (size_t i = 0; i < n; i++)
		if (!version_vector_covers(result, &heads[i]))
			return "1: the result lacks an edit of a head";
	for (size_t i = 0; i < result->n_seen; i++) {
		const struct stamp stamp = result->seen[i].last;

		if (actor_kind(stamp.actor) != ACTOR_MERGE && !any_head_has(heads, n, stamp))
			return "2: the result has an edit that no head has";
	}
	if (!stamp_equal(version_vector_stamp(result), stamping->stamp))
		return "3: the result does not have the stamp of the merge";
	for (size_t i = 0; i < n; i++)
		if (version_vector_stamp(&heads[i]).number >= stamping->stamp.number)
			return "3: the merge is not later than a head";
	if (n == 2 && has_stale_stamp(stamping, heads, result))
		return "4: an entry that the merge has decided on keeps its old stamp";
	for (size_t i = 1; i < results->len / sizeof(*versions); i++) {
		const struct version_vector *copy = &versions[i].vector;

		if (strcmp(copy->name, result->name) == 0 || version_vector_related(copy, result))
			return "5: a conflict copy of the root is not a folder of its own";
	}
	return NULL;
}
