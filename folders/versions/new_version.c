/* Each request computes its items in the transaction that applies them, so that no import or other
 * change can come between. */
#include "folders/versions/new_version.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/candidates.h"
#include "cluster/pins/change.h"
#include "cluster/pins/pinning.h"
#include "folders/copies/folder_copies.h"
#include "folders/copies/unshared.h"
#include "folders/internal.h"
#include "folders/versions/heads.h"
#include "folders/versions/supersede.h"
#include "folders/versions/sweep.h"
#include "folders/versions/versions.h"
#include "store/pinset.h"
#include "store/versions/history.h"
#include "util/container.h"
#include "util/rfc3339.h"

/* A version that is being added to a request. */
struct version_build {
	struct folders *folders;
	struct superseding superseding;
	const struct version_change *change;
	const struct version_vector *vector; /* empty: the version has no stamps */
	struct found base, source;
	struct found same; /* the pin that has the new CID already, as after mv */
	/* A related present pin with this name. It is read only if @base, @source and @same are all
	 * missing. */
	struct found relative;
	struct retention_edit edit;
};

static const struct version_vector no_vector;

static struct pin_text text_of(const char *name)
{
	return (struct pin_text){ name, strlen(name) };
}

/* ---- the pin of the new version ---- */

/* Chooses the timestamp of a new version. It is later than the timestamps of all other versions of
 * the name, even if clocks are wrong, so that all members agree on the order. */
static int next_timestamp(const struct version_build *build, int64_t *ret)
{
	const int64_t now = build->superseding.clock->now;
	int64_t last = found_exists(&build->base) ? build->base.pin.timestamp : 0;
	struct history history = { 0 };
	int r = history_read_name(build->superseding.txn, build->change->name,
				  strlen(build->change->name), &history);

	for (size_t i = 0; r == 0 && i < history.n; i++) {
		const struct history_entry *other = &history.entries[i];
		const int64_t time =
		    other->state == HISTORY_PRESENT ? other->timestamp : other->stored;

		last = time > last ? time : last;
	}
	history_deinit(&history);
	if (last < now)
		*ret = now;
	else
		*ret = last < RFC3339_MAX ? last + 1 : RFC3339_MAX;
	return r;
}

/* Returns the pin from which the version inherits its options. That pin may not exist. */
static const struct found *options_of(const struct version_build *build)
{
	if (found_exists(&build->same))
		return &build->same;
	if (found_exists(&build->base))
		return &build->base;
	return found_exists(&build->source) ? &build->source : &build->relative;
}

/* Gives @item the options of the pin @from, for the CID of the new version. */
static int take_options(const struct version_change *change, const struct found *from,
			struct cluster_item *item)
{
	struct pin *pin = &item->pin;
	int r = pin_copy(pin, &from->pin);

	/* An expiry that retention has set is not inherited. One that a user has set is. */
	if (from->info.dated > 0)
		pin->expire_at = PIN_TIME_UNSET;
	item->as_it_was = true;
	if (r < 0 || cid_equal(&pin->cid, &change->cid))
		return r;
	/* A new version is pinned recursively, even if @from is a direct or sharded pin. A sharded
	 * pin has no allocations, so the request has to choose them. */
	item->as_it_was = pin->type == PIN_TYPE_DATA;
	pin->max_depth = PIN_DEPTH_RECURSIVE;
	pin->reference.len = 0;
	/* pin_update names the last complete version. Kubo then fetches only the blocks that differ
	 * from that version. */
	if (change->base_is_safe || !cid_defined(&pin->pin_update))
		cid_copy(&pin->pin_update, &pin->cid);
	return 0;
}

/* Writes the version's metadata to @pin. If another program has already pinned the new CID, the pin
 * still does not count as made by files/. */
static int write_keys(const struct version_build *build, struct pin *pin)
{
	const struct found *same = &build->same;
	const struct cluster *cluster = build->superseding.rq->cluster;
	const int64_t copies_time = version_info_copies_time(pin);
	int r = 0;

	if (!found_is_present(same) || same->info.has_own_keys ||
	    !version_vector_is_empty(&same->vector))
		r = version_info_clear(pin);
	if (r == 0 && (!found_exists(same) || version_is_made(&same->info))) {
		r = retention_describe(pin, found_exists(&build->base) ? &build->base.info : NULL,
				       &build->edit, build->superseding.clock);
		if (r == 0)
			r = version_info_set_host(pin, cluster->opt.config->peername);
		if (r == 0)
			r = version_info_set_copies_time(pin, copies_time);
	}
	return r < 0 || version_vector_is_empty(build->vector)
		   ? r
		   : version_vector_write(pin, build->vector);
}

/* Adapts the allocations that @pin has inherited from @from to the choices of the members. This
 * never fails for lack of peers, so that the folder stays writable. */
static int follow_choices(const struct candidates_view *candidates, const struct pin *from,
			  struct pin *pin)
{
	struct pin inherited;
	int r = pinning_pass_on(candidates, NULL, pin);

	if (r < 0 || pin->replication_min == from->replication_min ||
	    candidates_is_stranded(candidates, pin))
		return r < 0 ? r : 0;
	/* @from is an earlier version whose minimum had fallen, so @pin needs more holders. */
	pin_init(&inherited);
	r = pin_copy(&inherited, pin);
	if (r == 0)
		r = pinning_place(candidates, NULL, &inherited, &inherited, pin, NULL);
	pin_deinit(&inherited);
	return r < 0 ? r : pinning_add_givers(candidates, pin);
}

static int add_present(const struct version_build *build)
{
	struct cluster_request *rq = build->superseding.rq;
	const struct found *options = options_of(build);
	struct cluster_item *item = &rq->items[rq->n_items++];
	struct pin *pin = &item->pin;
	int r = found_exists(options) ? take_options(build->change, options, item) : 0;

	item->keys.given = PIN_KEY_NAME | PIN_KEY_TIMESTAMP;
	cid_copy(&pin->cid, &build->change->cid);
	if (r == 0)
		r = pin_copy_text(pin, &pin->name, build->change->name,
				  strlen(build->change->name));
	if (r == 0)
		r = next_timestamp(build, &pin->timestamp);
	if (r == 0)
		r = write_keys(build, pin);
	if (r < 0)
		return r;
	if (found_exists(options))
		return follow_choices(cluster_change_of(rq)->candidates, &options->pin, pin);
	return folder_copies_apply(build->folders, rq, item, build->superseding.e);
}

/* Returns the mtime for files that store none: the time that files/ has shown for them in the pin
 * @from. */
static int64_t untimed_of(const struct found *from)
{
	if (from->info.untimed || !found_exists(from))
		return from->info.untimed;
	return version_is_earlier(&from->info) ? from->info.stored : from->pin.timestamp;
}

static bool has_other_name(const struct version_build *build, const struct found *pin)
{
	return found_exists(pin) && !found_has_name(pin, build->change->name);
}

static int take_relative(void *arg, const struct found *pin)
{
	struct version_build *build = arg;

	if (found_exists(&build->relative) || !version_vector_related(build->vector, &pin->vector))
		return 0;
	return found_read(build->superseding.txn, &pin->pin.cid, &build->relative,
			  build->superseding.e);
}

/* Reads the pins that @change refers to. The caller calls build_deinit, also after an error. */
static int build_init(struct version_build *build, struct folders *folders,
		      const struct superseding *superseding, const struct version_change *change)
{
	const struct pin_text name = text_of(change->name);
	const struct store_txn *txn = superseding->txn;
	int r;

	*build = (struct version_build){ .folders = folders,
					 .superseding = *superseding,
					 .change = change,
					 .vector = change->vector ? change->vector : &no_vector };
	found_init(&build->base);
	found_init(&build->source);
	found_init(&build->same);
	found_init(&build->relative);
	r = found_read(txn, &change->base, &build->base, superseding->e);
	if (r == 0)
		r = found_read(txn, &change->source, &build->source, superseding->e);
	if (r == 0)
		r = found_read(txn, &change->cid, &build->same, superseding->e);
	/* The base can expire while a member is offline, but the folder keeps its options. */
	if (r == 0 && change->vector && !found_exists(options_of(build)))
		r = found_each_present(txn, &name, take_relative, build, superseding->e);
	build->edit = (struct retention_edit){
		.size = change->size > 0 ? change->size : build->same.info.size,
		.age_s = change->age_s,
		.returns = found_exists(&build->same),
		.borrows = change->borrows || has_other_name(build, options_of(build)) ||
			   has_other_name(build, &build->source),
		.anew = change->anew,
		.untimed = untimed_of(options_of(build)),
	};
	return r;
}

static void build_deinit(struct version_build *build)
{
	found_deinit(&build->base);
	found_deinit(&build->source);
	found_deinit(&build->same);
	found_deinit(&build->relative);
}

/* ---- the pins that the new version supersedes ---- */

static bool is_superseded(const struct version_build *build, const struct found *pin)
{
	const struct version_change *change = build->change;
	enum heads_base base = HEADS_OTHER;

	if (cid_equal(&pin->pin.cid, &change->base)) {
		if (change->abandons)
			base = HEADS_ABANDONED;
		else if (change->replaces)
			base = HEADS_REPLACED;
	}
	if (cid_defined(&change->cid))
		return heads_version_supersedes(build->vector, &pin->vector, base);
	return base != HEADS_OTHER ||
	       (change->replaces && heads_removal_supersedes(&build->base.vector, &pin->vector));
}

static int supersede_if_due(void *arg, const struct found *pin)
{
	struct version_build *build = arg;
	const struct version_change *change = build->change;
	/* When a draft is finished, its temporary name ends without any loss of content, so that
	 * change must not count as shrinking. */
	const struct retention_edit draft_end = { .size = pin->info.size };

	if (!found_is_present(pin) || !is_superseded(build, pin))
		return 0;
	if (change->partial)
		return supersede_pin(&build->superseding, pin, VERSION_REPLACED, &draft_end);
	if (!cid_defined(&change->cid))
		return supersede_pin(&build->superseding, pin,
				     change->moved ? VERSION_MOVED : VERSION_REMOVED, &build->edit);
	if (change->vector && has_other_name(build, pin))
		return supersede_pin(&build->superseding, pin, VERSION_MOVED, NULL);
	return supersede_pin(&build->superseding, pin, VERSION_REPLACED, &build->edit);
}

static int supersede_in_name(struct version_build *build, const struct pin_text *name)
{
	return found_each_present(build->superseding.txn, name, supersede_if_due, build,
				  build->superseding.e);
}

/* The items from @first on are superseded pins. Calls supersede_keep_suffix for the names that they
 * leave. */
static int keep_suffixes(struct version_build *build, size_t first)
{
	const struct cluster_request *rq = build->superseding.rq;
	const struct pin_text own = text_of(build->change->name);
	const struct pin_text *done = NULL;
	const size_t end = rq->n_items;
	int r = 0;

	for (size_t i = first; r == 0 && i < end; i++) {
		const struct pin_text *name = &rq->items[i].pin.name;

		if ((cid_defined(&build->change->cid) && pin_text_compare(name, &own) == 0) ||
		    (done && pin_text_compare(name, done) == 0))
			continue;
		r = supersede_keep_suffix(&build->superseding, name, build->vector);
		done = name;
	}
	if (r == 0 && found_is_present(&build->same) && build->same.pin.name.n > 0 &&
	    has_other_name(build, &build->same))
		r = supersede_keep_suffix(&build->superseding, &build->same.pin.name,
					  build->vector);
	return r;
}

/* ---- an edit or a removal ---- */

/* A request frees its plan as one block. So the version vectors are encoded, and follow the
 * struct. */
struct new_version {
	struct change_plan plan;
	struct folders *folders;
	struct version_change change; /* without its version vector */
	struct retention_clock clock;
	size_t vector_len;
	uint8_t rest[]; /* the version vector, and then the name */
};

static int add_removal(struct version_build *build)
{
	int r = supersede_if_due(build, &build->base);

	if (r == 0 && !version_vector_is_empty(&build->base.vector))
		r = supersede_in_name(build, &build->base.pin.name);
	if (r == 0 && build->superseding.has_left_out)
		return err_set(build->superseding.e, -EBUSY,
			       "the name has too many outdated versions for one change; it is "
			       "removed when a holder has retired them");
	return r < 0 ? r : keep_suffixes(build, 0);
}

/* Supersedes the pins that a stamped version covers under its name, and under the names of its base
 * and its source. splits.c finds the covered pins with other names, because the store has no index
 * of actors. */
static int supersede_covered(struct version_build *build)
{
	const struct pin_text name = text_of(build->change->name);
	int r = supersede_if_due(build, &build->source);

	if (r < 0)
		return r;
	r = supersede_in_name(build, &name);
	if (r < 0)
		return r;
	if (has_other_name(build, &build->base) && build->base.pin.name.n > 0) {
		r = supersede_in_name(build, &build->base.pin.name);
		if (r < 0)
			return r;
	}
	if (has_other_name(build, &build->source) && build->source.pin.name.n > 0)
		return supersede_in_name(build, &build->source.pin.name);
	return 0;
}

static int add_edit(struct version_build *build)
{
	int r = add_present(build);

	if (r < 0)
		return r;
	r = supersede_if_due(build, &build->base);
	if (r < 0)
		return r;
	if (build->change->vector) {
		r = supersede_covered(build);
		if (r < 0)
			return r;
	}
	return keep_suffixes(build, 1);
}

static int version_fill(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *txn, struct err *e)
{
	const struct new_version *version = container_of(plan, struct new_version, plan);
	const struct superseding superseding = {
		.rq = rq, .txn = txn, .clock = &version->clock, .e = e
	};
	struct version_change change = version->change;
	struct version_vector vector = { 0 };
	struct version_build build;
	int r = 0;

	if (version->vector_len > 0) {
		r = version_vector_decode(version->rest, version->vector_len, &vector);
		change.vector = &vector;
	}
	if (r < 0)
		return r;
	r = build_init(&build, version->folders, &superseding, &change);
	if (r == 0)
		r = cid_defined(&change.cid) ? add_edit(&build) : add_removal(&build);
	build_deinit(&build);
	version_vector_deinit(&vector);
	return r;
}

static void version_start(struct change_plan *plan, struct cluster_request *rq)
{
	struct new_version *version = container_of(plan, struct new_version, plan);

	version->clock = versions_clock(version->folders);
}

static void note_stored(struct folders *folders, const struct cid *cid)
{
	sweep_note_new_version(folders);
	unshared_note(folders, cid);
}

static void version_committed(struct change_plan *plan, struct cluster_request *rq)
{
	const struct new_version *version = container_of(plan, struct new_version, plan);

	if (cid_defined(&version->change.cid))
		note_stored(version->folders, &version->change.cid);
}

struct cluster_request *new_version_of_change(struct folders *folders,
					      const struct version_change *change)
{
	struct buf rest = BUF_INIT(0);
	struct new_version *version = NULL;
	int r = 0;
	size_t vector_len;

	if (change->vector && cid_defined(&change->cid))
		r = version_vector_encode(change->vector, &rest);
	vector_len = rest.len;
	if (r == 0 && buf_append(&rest, change->name, strlen(change->name) + 1) == 0)
		version = calloc(1, sizeof(*version) + rest.len);
	if (version)
		memcpy(version->rest, rest.data, rest.len);
	buf_deinit(&rest);
	if (!version)
		return NULL;
	/* The version and the pin that had its CID can each add an item. */
	version->plan = (struct change_plan){ .items_max = 2 + SUPERSEDE_ITEMS_MAX,
					      .start = version_start,
					      .fill = version_fill,
					      .committed = version_committed };
	version->folders = folders;
	version->change = *change;
	version->change.name = (const char *)version->rest + vector_len;
	version->change.vector = NULL;
	version->vector_len = vector_len;
	return cluster_change_planned(&version->plan);
}

/* ---- a merge ---- */

/* A result or an input of a merge. */
struct merge_part {
	struct cid cid;
	char name[VERSION_VECTOR_NAME_MAX + 1];
	uint64_t size;                /* 0 for an input */
	size_t vector_at, vector_len; /* a range of the bytes that follow the parts */
};

struct new_merge {
	struct change_plan plan;
	struct folders *folders;
	struct retention_clock clock;
	size_t n_results, n_parts;
	bool is_salvage;
	bool replaces; /* The result is an edit of the only input, which has no stamps. */
	struct merge_part parts[]; /* the results, and then the inputs */
};

/* Calls @each for the inputs that are present, and for the present pins with their names or that of
 * the merge. @each can receive a pin twice. */
static int each_concerned(const struct new_merge *merge, const struct superseding *in,
			  int (*each)(void *arg, const struct found *pin), void *arg)
{
	struct found input;
	int r = 0;

	found_init(&input);
	for (size_t i = merge->n_results; r == 0 && i < merge->n_parts; i++) {
		r = found_read(in->txn, &merge->parts[i].cid, &input, in->e);
		if (r == 0 && found_is_present(&input))
			r = each(arg, &input);
	}
	found_deinit(&input);
	for (size_t i = 0; r == 0 && i < merge->n_parts; i++) {
		const struct pin_text name = text_of(merge->parts[i].name);
		size_t first = 0;

		while (strcmp(merge->parts[first].name, name.p) != 0)
			first++;
		if (first == i)
			r = found_each_present(in->txn, &name, each, arg, in->e);
	}
	return r;
}

struct checking {
	const struct version_vector *merge;
	struct merge_check check;
};

static int check_pin(void *arg, const struct found *pin)
{
	struct checking *checking = arg;

	heads_check_merge(&checking->check, checking->merge, &pin->vector);
	return 0;
}

static int read_vector(const struct new_merge *merge, size_t i, struct version_vector *ret)
{
	const uint8_t *vectors = (const uint8_t *)(merge->parts + merge->n_parts);
	const struct merge_part *part = &merge->parts[i];

	return version_vector_decode(vectors + part->vector_at, part->vector_len, ret);
}

/* Clears check->has_relative unless each input has a present relative. Heads that share only their
 * name are separate folders until the merge, which must not bring back one that has gone. */
static int check_inputs(const struct new_merge *merge, const struct superseding *in,
			struct merge_check *check)
{
	struct version_vector input = { 0 };
	int r = 0;

	for (size_t i = merge->n_results; r == 0 && i < merge->n_parts; i++) {
		struct checking checking = { .merge = &input };

		r = read_vector(merge, i, &input);
		if (r == 0)
			r = each_concerned(merge, in, check_pin, &checking);
		check->has_relative &= checking.check.has_relative;
	}
	version_vector_deinit(&input);
	return r;
}

static int64_t borrowed_of(const struct store_txn *txn, const struct merge_part *input)
{
	struct version_info info = { .borrowed = 0 };
	struct pin pin;

	pin_init(&pin);
	if (pinset_read(txn, &input->cid, &pin, NULL) == 0)
		version_info_read(&pin, &info);
	pin_deinit(&pin);
	return info.borrowed;
}

/* Describes the result @i as an edit of the first input. The caller frees @ret_vector. */
static int read_result(const struct new_merge *merge, size_t i, const struct store_txn *txn,
		       struct version_change *ret, struct version_vector *ret_vector)
{
	const struct merge_part *result = &merge->parts[i], *own = &merge->parts[merge->n_results];
	const int64_t borrowed = borrowed_of(txn, own);

	*ret = (struct version_change){ .name = result->name,
					.base_is_safe = history_is_usable(txn, &own->cid),
					.replaces = merge->replaces,
					.size = result->size,
					.vector = ret_vector };
	cid_copy(&ret->cid, &result->cid);
	cid_copy(i == 0 ? &ret->base : &ret->source, &own->cid);
	/* The result inherits the time of a move only if it has exactly the moves of each input.
	 * The substitute for a lost root may lack them. */
	ret->borrows = merge->is_salvage && !ret->base_is_safe && borrowed > 0;
	for (size_t k = merge->n_results; k < merge->n_parts; k++)
		ret->borrows |= strcmp(merge->parts[k].name, result->name) != 0 ||
				borrowed_of(txn, &merge->parts[k]) != borrowed;
	return read_vector(merge, i, ret_vector);
}

static int add_conflict_copy(const struct new_merge *merge, size_t i,
			     const struct superseding *superseding)
{
	struct version_vector vector = { 0 };
	struct version_change change;
	struct version_build build;
	int r = read_result(merge, i, superseding->txn, &change, &vector);

	if (r < 0)
		return r;
	r = build_init(&build, merge->folders, superseding, &change);
	if (r == 0)
		r = add_present(&build);
	build_deinit(&build);
	version_vector_deinit(&vector);
	return r;
}

static int add_merge(const struct new_merge *merge, struct version_build *build)
{
	struct checking checking = { .merge = build->vector };
	int r = each_concerned(merge, &build->superseding, check_pin, &checking);

	if (r == 0 && !merge->is_salvage)
		r = check_inputs(merge, &build->superseding, &checking.check);
	if (r < 0)
		return r;
	if (merge->is_salvage) /* Any other head may have the salvage of another peer. */
		checking.check.has_relative = found_is_present(&build->base) &&
					      found_has_name(&build->base, build->change->name);
	if (!heads_may_publish(&checking.check))
		return err_set(build->superseding.e, -ECANCELED,
			       "the merge is not needed any more: %s",
			       checking.check.is_covered ? "another version has all of its changes"
							 : "the folder was removed or renamed");
	r = add_present(build);
	if (r < 0)
		return r;
	for (size_t i = 1; i < merge->n_results; i++) {
		r = add_conflict_copy(merge, i, &build->superseding);
		if (r < 0)
			return r;
	}
	return each_concerned(merge, &build->superseding, supersede_if_due, build);
}

static int merge_fill(struct change_plan *plan, struct cluster_request *rq,
		      const struct store_txn *txn, struct err *e)
{
	const struct new_merge *merge = container_of(plan, struct new_merge, plan);
	const struct superseding superseding = {
		.rq = rq, .txn = txn, .clock = &merge->clock, .e = e
	};
	struct version_vector vector = { 0 };
	struct version_change change;
	struct version_build build;
	int r = read_result(merge, 0, txn, &change, &vector);

	if (r < 0)
		return r;
	r = build_init(&build, merge->folders, &superseding, &change);
	if (r == 0)
		r = add_merge(merge, &build);
	build_deinit(&build);
	version_vector_deinit(&vector);
	return r;
}

static void merge_start(struct change_plan *plan, struct cluster_request *rq)
{
	struct new_merge *merge = container_of(plan, struct new_merge, plan);

	merge->clock = versions_clock(merge->folders);
	rq->who = (struct cluster_who){ .peer = rq->cluster->opt.self };
}

static void merge_committed(struct change_plan *plan, struct cluster_request *rq)
{
	const struct new_merge *merge = container_of(plan, struct new_merge, plan);

	for (size_t i = 0; i < merge->n_results; i++)
		note_stored(merge->folders, &merge->parts[i].cid);
}

static int set_part(struct merge_part *part, const struct version_vector *vector,
		    struct buf *vectors)
{
	int r;

	cid_copy(&part->cid, &vector->cid);
	strcpy(part->name, vector->name);
	part->vector_at = vectors->len;
	r = version_vector_encode(vector, vectors);
	part->vector_len = vectors->len - part->vector_at;
	return r;
}

struct cluster_request *new_version_of_merge(struct folders *folders,
					     const struct merge_result *results, size_t n_results,
					     const struct version_vector *inputs, size_t n_inputs)
{
	const size_t n_parts = n_results + n_inputs;
	const size_t size = sizeof(struct new_merge) + n_parts * sizeof(struct merge_part);
	struct new_merge *parts_only = calloc(1, size), *merge = NULL;
	struct buf vectors = BUF_INIT(0);
	int r = parts_only ? 0 : -ENOMEM;

	assert(n_results > 0 && n_inputs > 0);
	for (size_t i = 0; r == 0 && i < n_results; i++) {
		struct merge_part *part = &parts_only->parts[i];

		part->size = results[i].size;
		r = set_part(part, results[i].vector, &vectors);
	}
	for (size_t i = 0; r == 0 && i < n_inputs; i++)
		r = set_part(&parts_only->parts[n_results + i], &inputs[i], &vectors);
	if (r == 0)
		merge = realloc(parts_only, size + vectors.len);
	if (merge)
		memcpy(merge->parts + n_parts, vectors.data, vectors.len);
	else
		free(parts_only);
	buf_deinit(&vectors);
	if (!merge)
		return NULL;
	merge->plan = (struct change_plan){ .items_max = n_results + 1 + SUPERSEDE_ITEMS_MAX,
					    .start = merge_start,
					    .fill = merge_fill,
					    .committed = merge_committed };
	merge->folders = folders;
	merge->n_results = n_results;
	merge->n_parts = n_parts;
	merge->is_salvage = n_inputs == 1;
	merge->replaces =
	    !version_vector_is_stamped(inputs) && version_vector_covers(results->vector, inputs);
	return cluster_change_planned(&merge->plan);
}
