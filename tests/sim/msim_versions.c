/* How members store edits and merges. Each takes two steps, between which anything can happen. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/sim/msim.h"

/* ---- actors ---- */

static struct stamp *find_last(const struct msim_list *stamps, uint64_t actor)
{
	for (MSIM_EACH(struct stamp, last, *stamps))
		if (last->actor == actor)
			return last;
	return NULL;
}

static uint64_t last_number(void *arg, uint64_t actor)
{
	const struct stamp *last = find_last(&((struct msim_member *)arg)->begun, actor);

	return last ? last->number : 0;
}

static int recorded_number(void *arg, uint64_t actor, uint64_t *ret)
{
	const struct stamp *last = find_last(&((struct msim_member *)arg)->recorded, actor);

	*ret = last ? last->number : 0;
	return 0;
}

static uint64_t random_bits(void *arg)
{
	const uint64_t high = sim_roll(UINT32_MAX);

	return high << 32 | sim_roll(UINT32_MAX);
}

struct own_actors msim_actors(struct msim_member *member)
{
	return (struct own_actors){ last_number, random_bits, member, member->host };
}

static void set_last(struct msim_list *stamps, struct stamp stamp)
{
	struct stamp *last = find_last(stamps, stamp.actor);

	if (last)
		*last = stamp;
	else
		msim_push(stamps, msim_clone(&stamp, sizeof(stamp)));
}

void msim_record_stamp(struct msim_member *member, struct stamp stamp)
{
	set_last(&member->recorded, stamp);
	set_last(&member->begun, stamp);
}

void msim_end_session(struct msim_member *member)
{
	msim_say(member, "loses its connection");
	member->begun = (struct msim_list){ 0 };
}

/* Leaves in @vector what a reader finds after @member has encoded it. */
static const struct version_vector *as_written(const struct msim_member *member,
					       struct version_vector *vector)
{
	if (!member->drops_ages)
		return vector;
	vector->floor = version_vector_stamp(vector).number;
	for (size_t i = 0; i < vector->n_seen; i++)
		vector->seen[i].since = vector->floor;
	return vector;
}

/* ---- heads ---- */

struct table {
	struct msim_list pins; /* present and stamped */
	struct head *heads;    /* one for each pin */
};

static struct table table_of(const struct msim_list *pins, bool is_in_step)
{
	struct table table = { .heads = msim_alloc(pins->n * sizeof(struct head)) };

	for (MSIM_EACH(struct msim_pin, pin, *pins)) {
		if (pin->expires || !pin->version->is_stamped)
			continue;
		table.heads[table.pins.n].vector = &pin->version->vector;
		msim_push(&table.pins, pin);
	}
	assert_int_equal(0, heads_find(table.heads, table.pins.n, is_in_step));
	return table;
}

struct msim_list msim_heads(const struct msim_list *pins)
{
	const struct table table = table_of(pins, false);
	struct msim_list heads = { 0 };

	for (size_t i = 0; i < table.pins.n; i++)
		if (!heads_is_covered(table.heads, i))
			msim_push(&heads, table.pins.v[i]);
	for (MSIM_EACH(struct msim_pin, pin, *pins))
		if (!pin->expires && !pin->version->is_stamped)
			msim_push(&heads, pin);
	return heads;
}

struct msim_pin *msim_shown(struct msim_member *member, const char *name)
{
	const struct msim_list heads = msim_heads(&member->pins);
	struct msim_list named = { 0 };
	struct msim_pin *shown = NULL;
	uint64_t shown_edit = 0;

	for (MSIM_EACH(struct msim_pin, pin, heads)) {
		uint64_t own_edit;

		if (strcmp(pin->version->name, name) != 0)
			continue;
		msim_push(&named, pin);
		assert_int_equal(0, version_vector_last_own_edit(
					&pin->version->vector, recorded_number, member, &own_edit));
		if (!shown || own_edit > shown_edit ||
		    (own_edit == shown_edit && pin->time > shown->time)) {
			shown = pin;
			shown_edit = own_edit;
		}
	}
	/* Sometimes a user goes to NAME~abcd1234. */
	return sim_chance(10) ? msim_any(&named) : shown;
}

/* ---- edits ---- */

static void hold(struct msim_member *member, const struct msim_version *version,
		 struct msim_list blocks)
{
	const struct msim_hold hold = { version, blocks };

	msim_push(&member->holds, msim_clone(&hold, sizeof(hold)));
}

/* A later version of a folder has a later time, also if a clock is wrong. */
static int64_t time_after(int64_t time, const struct msim_pin *pin)
{
	return pin && pin->time >= time ? pin->time + 1 : time;
}

/* An old release copies the metadata of the base. The time of the root gives it a new CID. */
static struct msim_version *build_unstamped(struct msim_copy *copy, struct msim_build *build)
{
	struct msim_node *tree = msim_clone(copy->tree, sizeof(*tree));
	struct link root;

	tree->time = DAY + ++msim.count;
	tree->is_changed = true;
	copy->tree = tree;
	root = msim_build_tree(build, tree);
	msim_counts.edits_by_old_member++;
	return msim_version_new(msim_build_send(build, &root), copy->name, NULL,
				copy->base ? copy->base->version : NULL);
}

/* NULL: the copy does not differ from its base. */
static struct msim_version *build_stamped(struct msim_member *member, struct msim_copy *copy,
					  struct msim_build *build)
{
	static const struct version_vector empty;
	const struct msim_version *base = copy->base ? copy->base->version : NULL;
	const struct own_actors own = msim_actors(member);
	const bool is_from_scratch = sim_chance(10);
	struct stamping stamping = { .build = &build->build, .host = member->host };
	struct edit edit = { .base = base ? &base->vector : &empty,
			     .name = copy->name,
			     .is_anew = copy->is_anew,
			     .is_forced = copy->is_unpinned || copy->is_anew };
	struct msim_version *version = NULL;
	struct version_vector vector = { 0 };
	struct link root;
	int r;

	msim_counts.edits_from_scratch += is_from_scratch;
	msim_counts.edits_after_crash += copy->is_unpinned;
	msim_counts.edits_from_older_blocks +=
	    base && !copy->is_anew && !is_from_scratch && copy->tree->base != base->root;
	edit.root =
	    msim_build_tree(build, is_from_scratch ? msim_without_bases(copy->tree) : copy->tree);
	assert_int_equal(0, version_vector_next_stamp(edit.base, ACTOR_EDIT, msim_clock(member),
						      &own, &stamping.stamp));
	r = stamp_edit(&stamping, &edit, &root, &vector);
	assert_in_range(r, 0, 1);
	if (r == 0) {
		version = msim_version_new(msim_build_send(build, &root), copy->name,
					   as_written(member, &vector), NULL);
		msim_record_stamp(member, stamping.stamp);
	} else if (!base || copy->is_anew || copy->is_unpinned ||
		   strcmp(base->name, copy->name) != 0 ||
		   !msim_same_files(copy->tree, msim_read(base->root))) {
		fail_msg("LOST: a change of %s makes no version", copy->name);
	}
	version_vector_deinit(&vector);
	return version;
}

/* The next version is on disk, and is the base of the copy from now on. */
static void store_edit(struct msim_member *member, struct msim_copy *copy)
{
	const struct msim_pin *base = copy->base;
	struct msim_pin *pin = msim_alloc(sizeof(*pin));
	struct msim_list bases = { 0 };
	struct msim_build build;

	/* A local copy keeps the blocks that it was made of. A removed folder is not among them. */
	msim_unmark(MSIM_READABLE);
	msim_unmark(MSIM_INPUT);
	for (MSIM_EACH(struct msim_block, root, copy->sources)) {
		msim_mark_tree(root, MSIM_READABLE);
		msim_mark_tree(root, MSIM_INPUT);
	}
	msim_build_init(&build, !member->is_old);
	build.build.is_one_file = copy->tree->data != 0;
	pin->version =
	    member->is_old ? build_unstamped(copy, &build) : build_stamped(member, copy, &build);
	build_deinit(&build.build);
	if (!pin->version) {
		msim_counts.edits_without_change++;
		msim_drop(&member->copies, copy);
		return;
	}
	msim_say(member, "stores %s on %s", msim_label(pin->version),
		 base ? msim_label(base->version) : "nothing");
	msim_print(pin->version);
	msim_counts.edits++;
	if (!msim_same_files(copy->tree, msim_read(pin->version->root)))
		fail_msg("ALTERED: %s lacks the files that its user left",
			 msim_label(pin->version));
	if (base) {
		msim_push(&bases, base->version);
		pin->update = base->update && !msim_is_safe(member, base) ? base->update
									  : base->version->root;
	}
	msim_judge_edit(pin->version, &bases, copy->is_anew, &copy->beside);
	pin->holders = base ? base->holders : msim_any_holders();
	pin->time = time_after(msim_clock(member), base);
	hold(member, pin->version, build.put);

	/* Otherwise the next version is built from the older blocks again. */
	if (sim_chance(70))
		copy->tree = msim_read(pin->version->root);
	msim_push(&copy->sources, pin->version->root);
	copy->base = pin;
	copy->is_anew = false;
	copy->is_unpinned = true;
	member->stored_copy = copy;
}

static void pin_edit(struct msim_member *member, struct msim_copy *copy)
{
	const struct msim_pin *origin = msim_pin_of(&member->pins, copy->origin);
	const struct msim_list present = msim_present(member);
	struct msim_pin *new = copy->base;
	struct msim_list adds = { 0 };

	if (origin)
		new->holders = origin->holders;
	msim_push(&adds, new);
	for (MSIM_EACH(struct msim_pin, pin, present)) {
		const enum heads_base base = pin == origin ? HEADS_REPLACED : HEADS_OTHER;

		if (member->is_old ? pin == origin
				   : heads_version_supersedes(&new->version->vector,
							      msim_stamps(pin->version), base))
			msim_push(&adds, msim_superseded(member, pin));
	}
	msim_write(member, adds, (struct msim_list){ 0 });
	copy->origin = new->version->root;
	copy->is_unpinned = false;
	copy->is_dirty = copy->is_anew || strcmp(copy->name, new->version->name) != 0 ||
			 !msim_same_files(copy->tree, msim_read(copy->origin));
	/* Otherwise a program goes on writing, and sees no merge. */
	if (!copy->is_dirty && (strcmp(copy->name, copy->key) != 0 || sim_chance(80)))
		msim_drop(&member->copies, copy);
}

/* ---- merges ---- */

static struct msim_pin *pin_of_merged(struct msim_member *member, const struct msim_list *inputs,
				      struct msim_build *build, struct merged *merged)
{
	struct msim_pin *pin = msim_clone(inputs->v[0], sizeof(*pin));

	pin->update = pin->version->root;
	pin->version = msim_version_new(msim_build_send(build, &merged->root), merged->vector.name,
					as_written(member, &merged->vector), NULL);
	pin->time = msim_clock(member);
	for (MSIM_EACH(struct msim_pin, input, *inputs))
		pin->time = time_after(pin->time, input);
	return pin;
}

/* The result is empty if a block that the merge reads is missing. */
static struct msim_list build_merge(struct msim_member *member, const struct msim_list *inputs,
				    struct msim_build *build)
{
	struct stamping stamping = { .build = &build->build, .host = member->host };
	struct version_vector *heads = msim_alloc(inputs->n * sizeof(*heads));
	const struct own_actors own = msim_actors(member);
	struct msim_list results = { 0 };
	struct buf merged = BUF_INIT(0);
	const char *violation;
	int r;

	for (size_t i = 0; i < inputs->n; i++)
		heads[i] = ((struct msim_pin *)inputs->v[i])->version->vector;
	assert_int_equal(
	    0, merge_next_stamp(heads, inputs->n, msim_clock(member), &own, &stamping.stamp));
	r = merge_versions(&stamping, heads, inputs->n, &own, &merged);
	if (r < 0 && !build->missed)
		fail_msg("a merge fails with error %d", r);
	violation = r == 0 ? merge_check_invariants(&stamping, heads, inputs->n, &merged) : NULL;
	if (violation)
		fail_msg("a merge violates invariant %s", violation);
	for (size_t i = 0; r == 0 && i < merged.len / sizeof(struct merged); i++) {
		struct merged *result = (struct merged *)(void *)merged.data + i;

		msim_push(&results, pin_of_merged(member, inputs, build, result));
		msim_record_stamp(member, version_vector_stamp(&result->vector));
	}
	merged_free_all(&merged);
	return results;
}

/* Kubo has all of the result before the pinset hears of it. False: blocks are missing. */
static bool store_merge(struct msim_member *member, struct msim_list inputs)
{
	struct msim_list results, blocks = { 0 };
	struct msim_build build;
	bool is_complete;

	msim_mark_available(member);
	msim_unmark(MSIM_INPUT);
	for (MSIM_EACH(struct msim_pin, input, inputs))
		msim_mark_tree(input->version->root, MSIM_INPUT);
	msim_build_init(&build, true);
	results = build_merge(member, &inputs, &build);
	build_deinit(&build.build);
	for (MSIM_EACH(struct msim_block, block, build.put))
		msim_mark(block, MSIM_READABLE);
	is_complete = results.n > 0;
	for (MSIM_EACH(struct msim_pin, result, results))
		is_complete = is_complete && msim_is_complete(result->version->root);
	if (!is_complete) {
		msim_counts.merges_without_blocks++;
		return false;
	}
	for (MSIM_EACH(struct msim_pin, input, inputs))
		msim_say(member, "merges %s", msim_label(input->version));
	for (MSIM_EACH(struct msim_pin, result, results)) {
		msim_say(member, "stores the result %s", msim_label(result->version));
		msim_print(result->version);
		msim_collect(result->version->root, &blocks);
		hold(member, result->version, blocks);
		blocks = (struct msim_list){ 0 };
	}
	member->merge_inputs = inputs;
	member->merge_results = results;
	return true;
}

static void pin_merge(struct msim_member *member)
{
	const struct msim_version *merge = ((struct msim_pin *)member->merge_results.v[0])->version;
	const struct msim_list present = msim_present(member);
	struct msim_list adds = member->merge_results;
	struct merge_check check = { 0 };

	member->merge_results = (struct msim_list){ 0 };
	for (MSIM_EACH(struct msim_pin, pin, present))
		heads_check_merge(&check, &merge->vector, msim_stamps(pin->version));
	if (!heads_may_publish(&check)) {
		msim_counts.merges_cancelled++;
		return;
	}
	msim_judge_merge(&adds, &member->merge_inputs);
	for (MSIM_EACH(struct msim_pin, pin, present))
		if (heads_version_supersedes(&merge->vector, msim_stamps(pin->version),
					     HEADS_OTHER))
			msim_push(&adds, msim_superseded(member, pin));
	msim_write(member, adds, (struct msim_list){ 0 });
}

/* Merges the head @own with all others of its folder, or else with one: a head without content must
 * not block the rest. */
static bool merge_folder(struct msim_member *member, const struct table *table, size_t own)
{
	struct msim_list all = { 0 };

	msim_push(&all, table->pins.v[own]);
	for (size_t i = 0; i < table->pins.n; i++)
		if (i != own && !heads_is_covered(table->heads, i) &&
		    table->heads[i].folder == table->heads[own].folder)
			msim_push(&all, table->pins.v[i]);
	if (all.n > 1 && store_merge(member, all))
		return true;
	for (size_t i = 1; all.n > 2 && i < all.n; i++) {
		struct msim_list two = { 0 };

		msim_push(&two, all.v[0]);
		msim_push(&two, all.v[i]);
		if (store_merge(member, two))
			return true;
	}
	return false;
}

/* Any holder can do this at any time. The order of the holders in the product only saves work. */
void msim_merge(struct msim_member *member)
{
	struct msim_list superseded = { 0 };
	struct table table;

	if (member->is_old || member->stored_copy || member->merge_results.n > 0)
		return;
	table = table_of(&member->pins, msim_is_in_step(member));
	for (size_t i = 0; i < table.pins.n; i++)
		if (heads_is_covered(table.heads, i))
			msim_push(&superseded, msim_superseded(member, table.pins.v[i]));
	msim_counts.superseded += (unsigned)superseded.n;
	if (superseded.n > 0)
		msim_write(member, superseded, (struct msim_list){ 0 });
	for (size_t i = 0; i < table.pins.n; i++)
		if (!heads_is_covered(table.heads, i) && msim_holds(member, table.pins.v[i]) &&
		    merge_folder(member, &table, i))
			return;
}

/* ---- steps ---- */

static struct msim_list dirty_copies(const struct msim_member *member)
{
	struct msim_list dirty = { 0 };

	for (MSIM_EACH(struct msim_copy, copy, member->copies))
		if (copy->is_dirty)
			msim_push(&dirty, copy);
	return dirty;
}

bool msim_is_busy(const struct msim_member *member)
{
	return member->merge_results.n > 0 || dirty_copies(member).n > 0;
}

void msim_go_on(struct msim_member *member)
{
	const struct msim_list dirty = dirty_copies(member);
	struct msim_copy *stored = member->stored_copy;

	member->stored_copy = NULL;
	if (stored)
		pin_edit(member, stored);
	else if (member->merge_results.n > 0)
		pin_merge(member);
	else if (dirty.n > 0)
		store_edit(member, msim_any(&dirty));
}

void msim_crash(struct msim_member *member)
{
	msim_say(member, "crashes");
	member->stored_copy = NULL;
	member->merge_results = member->begun = (struct msim_list){ 0 };
}

/* ---- backups and clones ---- */

static void append_all(struct msim_list *to, const struct msim_list *from)
{
	for (MSIM_EACH(const void, item, *from))
		if (!msim_contains(to, item))
			msim_push(to, item);
}

/* Replaces the pinset, the local copies and the recorded stamps of @to by those of @from. The
 * blocks of @from are added. */
static void copy_disk(struct msim_member *to, const struct msim_member *from)
{
	to->deltas = from->deltas;
	to->pins = to->copies = to->recorded = (struct msim_list){ 0 };
	append_all(&to->pins, &from->pins);
	append_all(&to->pinned, &from->pinned);
	append_all(&to->holds, &from->holds);
	for (MSIM_EACH(const struct stamp, last, from->recorded))
		set_last(&to->recorded, *last);
	for (MSIM_EACH(const struct msim_copy, original, from->copies)) {
		struct msim_copy *copy = msim_clone(original, sizeof(*copy));

		copy->sources = (struct msim_list){ 0 };
		append_all(&copy->sources, &original->sources);
		msim_push(&to->copies, copy);
	}
}

static bool has_unpinned_version(const struct msim_member *member)
{
	for (MSIM_EACH(const struct msim_copy, copy, member->copies))
		if (copy->is_unpinned)
			return true;
	return false;
}

void msim_take_image(struct msim_member *member)
{
	struct msim_member *image = msim_alloc(sizeof(*image));

	if (member->is_old)
		return;
	msim_say(member, "takes an image of its disk");
	image->index = member->index;
	copy_disk(image, member);
	msim_push(&msim.images, image);
}

/* The judge counts a version as written once it is built. So a disk with the only copy of such a
 * version is not replaced. The member's changes of the pinset reach the others in the end. */
void msim_start_image(struct msim_member *member)
{
	const struct msim_member *image = msim_any(&msim.images);
	struct msim_member *replaced = msim_alloc(sizeof(*replaced));

	if (!image || member->is_old || has_unpinned_version(member))
		return;
	msim_crash(member);
	msim_say(member, "starts from an image of %s", msim.members[image->index].host);
	copy_disk(replaced, member);
	msim_push(&msim.replaced_disks, replaced);
	copy_disk(member, image);
	msim_counts.images_restored += image->index == member->index;
	msim_counts.images_cloned += image->index != member->index;
	msim_counts.images_with_changes += dirty_copies(member).n > 0;
	msim_counts.images_with_unpinned_versions += has_unpinned_version(member);
}
