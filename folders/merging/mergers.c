#include "folders/merging/mergers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/candidates.h"
#include "content/content.h"
#include "content/merger.h"
#include "content/overlay/stamping.h"
#include "folders/blocking.h"
#include "folders/internal.h"
#include "folders/merging/salvage_search.h"
#include "folders/merging/splits.h"
#include "folders/versions/new_version.h"
#include "store/holes.h"
#include "store/pinset.h"
#include "store/versions/history.h"
#include "tracker/scrub.h"
#include "types/name.h"
#include "util/clock.h"

#define LOG_AREA "files"
#include "util/log.h"

/* The limit of concurrent merges. There are several, so that a folder with missing content does not
 * delay the others. */
#define MERGERS_MAX 4
#define REPEAT_MS 5000 /* the pause before a commit with an unknown outcome is repeated */

/* A thread and its job. The loop's thread does not touch the job while the thread runs. */
struct merger {
	struct folders *folders;
	struct version_vector *heads; /* the versions to merge, with this peer's version first */
	size_t n_heads;
	uv_thread_t thread;
	bool has_thread;       /* @thread was started, and has not been joined. */
	atomic_bool has_ended; /* @thread has finished its job. */
};

struct mergers {
	struct merger v[MERGERS_MAX];
	bool is_without_holes; /* No version has a partial copy, so nothing is searched. */
	/* The thread that searches for losses. It has no heads, and owns the following members
	 * while it runs. */
	struct merger salvager;
	struct salvage_search salvage_search;
	struct candidates_view *members;
};

/* ---- what this peer has of the inputs ---- */

/* Adds the accepted holes of the version @cid to @input. The first version that @is_usable becomes
 * the base. Returns 0 or -errno. */
static int add_copy(const struct store_txn *txn, const struct cid *cid, bool is_usable,
		    struct merge_input *input)
{
	struct hole_list holes;
	struct cid block;
	int r = 0;

	holes_list(txn, cid, &holes);
	while (r == 0 && holes_next_block(&holes, &block)) {
		const struct block_key key = block_key_of(block.bytes, block.len);
		struct hole_facts facts;

		if (holes_find(txn, &block, &facts) == 0 && facts.is_accepted)
			r = block_marks_add(&input->holes, &key,
					    facts.is_lost ? MERGE_HOLE_LOST : MERGE_HOLE_ACCEPTED);
	}
	if (r < 0 || !is_usable || cid_defined(&input->base))
		return r;
	cid_copy(&input->base, cid);
	return holes_is_usable(txn, cid) ? tracker_read_marks(txn, cid, &input->base_marks, NULL)
					 : 0;
}

/* Sets the base and the holes of @input. A head that was not fetched yet has the holes of the
 * version before it. Returns 0 or -errno. */
static int read_copies(struct folders *folders, struct merge_input *input)
{
	struct store_txn *txn;
	struct pin pin;
	int r = store_read(folders->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	pin_init(&pin);
	for (size_t i = 0; r == 0 && i < input->n_heads; i++) {
		const struct cid *head = &input->heads[i].cid;

		pin_reset(&pin);
		r = add_copy(txn, head, history_is_usable(txn, head), input);
		if (r == 0 && pinset_read(txn, head, &pin, NULL) == 0 &&
		    cid_defined(&pin.pin_update))
			r = add_copy(txn, &pin.pin_update, history_is_usable(txn, &pin.pin_update),
				     input);
	}
	for (size_t i = 0; r == 0 && input->salvage && i < input->salvage->n_kept; i++)
		r = add_copy(txn, &input->salvage->kept[i].cid, true, input);
	pin_deinit(&pin);
	store_read_end(txn);
	return r;
}

/* ---- a merger's thread ---- */

/* Commits the results of @merge to the pinset. Returns 0, -ECANCELED if the merge is no longer
 * needed, or another -errno. */
static int pin_results(struct folders *folders, const struct content_merge *merge,
		       const struct version_vector *heads, size_t n_heads, struct err *e)
{
	size_t n;
	const struct merged *results = content_merge_results(merge, &n);
	struct merge_result *pins;
	struct cluster_request *rq;

	if (n == 0)
		return 0;
	pins = calloc(n, sizeof(*pins));
	for (size_t i = 0; pins && i < n; i++)
		pins[i] = (struct merge_result){ &results[i].vector, results[i].root.blocks };
	rq = pins ? new_version_of_merge(folders, pins, n, heads, n_heads) : NULL;
	free(pins);
	return blocking_request(folders, rq, e);
}

/* Does what pin_results does, until the outcome is known. A commit that has timed out can still
 * take effect at any later time. Only this peer has the new blocks, and no log can make them again,
 * so @merge has to protect them until then. */
static int commit(struct folders *folders, const struct content_merge *merge,
		  const struct version_vector *heads, size_t n_heads, struct err *e)
{
	int r = pin_results(folders, merge, heads, n_heads, e);

	if (r != -ETIMEDOUT)
		return r;
	log_warn("the versions of files/%s are not merged yet: %s", heads[0].name, e->msg);
	while (r < 0 && r != -ECANCELED && blocking_pause(folders, REPEAT_MS))
		r = pin_results(folders, merge, heads, n_heads, e);
	return r;
}

/* Makes one attempt to merge @n heads, or the @salvage of one, and to pin the result. Returns 0 or
 * -errno. */
static int attempt(struct folders *folders, const struct version_vector *heads, size_t n,
		   const struct salvage *salvage, struct err *e)
{
	struct merge_input input = { heads, n, salvage };
	struct content_merge *merge;
	int r = read_copies(folders, &input);

	if (r == 0)
		r = content_merge(folders->content, &input, &merge, e);
	if (r == 0) {
		r = commit(folders, merge, heads, n, e);
		content_merge_end(merge, r < 0 && atomic_load(&folders->is_drained));
	}
	block_marks_deinit(&input.base_marks);
	block_marks_deinit(&input.holes);
	return r < 0 && e->code != r ? err_sys(e, r, "cannot merge") : r;
}

/* Merges all heads, and returns the result of that attempt. After a failure, tries this peer's head
 * with each other head until one merge succeeds, so that a head with missing content does not block
 * the rest. The result is a refusal (-E2BIG) only if no attempt is worth repeating. */
static int merge_heads(const struct merger *merger, struct err *e)
{
	struct folders *folders = merger->folders;
	int r = attempt(folders, merger->heads, merger->n_heads, NULL, e);

	if (r == 0 || r == -ECANCELED || merger->n_heads == 2)
		return r;
	for (size_t i = 1; i < merger->n_heads && !atomic_load(&folders->is_drained); i++) {
		const struct version_vector pair[] = { merger->heads[0], merger->heads[i] };
		struct err reason = { 0 };
		const int pair_result = attempt(folders, pair, 2, NULL, &reason);

		if (pair_result == 0)
			break;
		if (r == -E2BIG && pair_result != -E2BIG) {
			r = pair_result;
			*e = reason;
		}
	}
	return r;
}

/* Reports the @result of the job to splits.c, and frees the heads. @e explains a failure. */
static void end_job(struct merger *merger, int result, const struct err *e)
{
	if (result < 0 && result != -ECANCELED && !atomic_load(&merger->folders->is_drained))
		log_warn("the versions of files/%s are not merged%s: %s", merger->heads[0].name,
			 result == -E2BIG ? "" : " yet", e->msg);
	splits_end_merge(merger->folders, &merger->heads[0], result < 0 ? e : NULL);
	for (size_t i = 0; i < merger->n_heads; i++)
		version_vector_deinit(&merger->heads[i]);
	free(merger->heads);
}

static void run(void *arg)
{
	struct merger *merger = arg;
	struct err e = { 0 };

	pthread_setname_np(pthread_self(), "merger");
	end_job(merger, merge_heads(merger, &e), &e);
	atomic_store(&merger->has_ended, true);
}

/* Implements losses_salvage_fn. */
static int salvage_head(struct folders *folders, const struct salvage *salvage)
{
	const char *name = salvage->head.name;
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1];
	struct err e = { 0 };
	int r;

	/* A concurrent edit without stamps could not be merged with the result. */
	name_shown(folder, name_folder(name, strlen(name), folder), shown);
	if (!salvage->lacks_root && !version_vector_is_stamped(&salvage->head) &&
	    content_has_unstored(folders->content, shown))
		return -ECANCELED;
	r = attempt(folders, &salvage->head, 1, salvage, &e);
	if (r < 0 && r != -ECANCELED && !atomic_load(&folders->is_drained))
		log_warn("could not bring back lost content of files/%s from its earlier versions: "
			 "%s; retrying",
			 name, e.msg);
	return r;
}

static void run_salvager(void *arg)
{
	struct mergers *mergers = arg;

	pthread_setname_np(pthread_self(), "merger");
	salvage_search_run(&mergers->salvage_search, mergers->salvager.folders, mergers->members,
			   salvage_head);
	candidates_view_free(mergers->members);
	atomic_store(&mergers->salvager.has_ended, true);
}

/* ---- loop's thread ---- */

static void start(struct merger *merger)
{
	struct err e = { 0 };
	int r;

	atomic_store(&merger->has_ended, false);
	/* Use libuv, because the default stack of pthread_create is small in some C libraries. */
	r = uv_thread_create(&merger->thread, run, merger);
	merger->has_thread = r == 0;
	if (r < 0)
		end_job(merger, err_sys(&e, r, "cannot start a thread"), &e);
}

static void join(struct merger *merger)
{
	if (merger->has_thread)
		uv_thread_join(&merger->thread);
	merger->has_thread = false;
}

/* If the thread cannot be started, the next tick tries again. */
static void tick_salvager(struct folders *folders)
{
	struct mergers *mergers = folders->mergers;
	struct merger *salvager = &mergers->salvager;

	if (atomic_load(&salvager->has_ended))
		join(salvager);
	if (salvager->has_thread || mergers->is_without_holes ||
	    clock_mono_ms() < mergers->salvage_search.search_ms)
		return;
	mergers->is_without_holes = !salvage_search_is_needed(folders);
	if (mergers->is_without_holes || !splits_may_salvage(folders) ||
	    cluster_candidates(folders->cluster, &mergers->members) < 0)
		return;
	atomic_store(&salvager->has_ended, false);
	salvager->has_thread = uv_thread_create(&salvager->thread, run_salvager, mergers) == 0;
	if (!salvager->has_thread)
		candidates_view_free(mergers->members);
}

void mergers_tick(struct folders *folders)
{
	if (!folders->content || folders->mount.read_only || folders->is_frozen)
		return;
	for (size_t i = 0; i < MERGERS_MAX; i++) {
		struct merger *merger = &folders->mergers->v[i];

		if (atomic_load(&merger->has_ended))
			join(merger);
		if (!merger->has_thread &&
		    splits_take_merge(folders, &merger->heads, &merger->n_heads))
			start(merger);
	}
	tick_salvager(folders);
}

void mergers_note_holes(struct folders *folders)
{
	folders->mergers->is_without_holes = false;
}

void mergers_join(struct folders *folders)
{
	for (size_t i = 0; i < MERGERS_MAX; i++)
		join(&folders->mergers->v[i]);
	join(&folders->mergers->salvager);
}

int mergers_new(struct folders *folders)
{
	folders->mergers = calloc(1, sizeof(*folders->mergers));
	if (!folders->mergers)
		return -ENOMEM;
	for (size_t i = 0; i < MERGERS_MAX; i++)
		folders->mergers->v[i].folders = folders;
	folders->mergers->salvager.folders = folders;
	return 0;
}

void mergers_free(struct folders *folders)
{
	if (folders->mergers)
		salvage_search_deinit(&folders->mergers->salvage_search);
	free(folders->mergers);
}
