#include "content/merger.h"

#include <errno.h>
#include <stdlib.h>

#include "content/actors.h"
#include "content/blocking_kubo.h"
#include "content/blocks.h"
#include "content/content.h"
#include "content/internal.h"
#include "content/overlay/stamping.h"
#include "content/publish.h"
#include "content/threads.h"
#include "util/clock.h"
#include "util/container.h"

#define HOLE_TIMEOUT_MS 3000 /* the wait for a hole, whose machine may just have returned */

struct content_merge {
	struct publisher publisher;
	struct version_io io;
	struct build build;
	const struct merge_input *input;
	bool has_missed_hole; /* A hole has not arrived, so the merge waits for no further one. */
	/* struct merged: the new version, and conflict copies that are pins */
	struct buf results;
	/* If @is_held, Kubo has the new blocks. They are protected by @hold, and each result has a
	 * hold of its own. */
	bool is_held;
	struct hold hold;
};

static struct merged *result_at(const struct content_merge *merge, size_t i)
{
	return (struct merged *)(void *)merge->results.data + i;
}

static size_t count_results(const struct content_merge *merge)
{
	return merge->results.len / sizeof(struct merged);
}

/* Turns the errors that depend only on the heads into -E2BIG, which stands for a refusal: the same
 * heads are not tried again. Returns any other @result of a merge as it is. */
static int refuse_at_limit(struct err *e, int result)
{
	if (result == -E2BIG && e->code != result)
		return err_set(e, result,
			       "together they list more than %d writers. A change of one of them "
			       "shortens its list",
			       STAMP_ACTORS_MAX);
	if (result == -EFBIG && e->code != result)
		return err_set(e, -E2BIG, "their merge needs more than %zu GiB of memory",
			       BUILD_MEMORY_MAX >> 30);
	if (e->code != result || (result != -ELOOP && result != -EEXIST))
		return result;
	e->code = -E2BIG;
	return e->code;
}

static int fail_for_missing(struct err *e, int code)
{
	return err_set(e, code,
		       "no reachable peer has all content of one of them, so the peer that "
		       "wrote it has to come back, or its name be written to peers/remove");
}

/* Implements version_io.get_block. An awaited hole fails with -ENOENT. */
static int get_block(void *arg, const struct cid *cid, struct buf *ret)
{
	struct publisher *publisher = arg;
	struct content_merge *merge = container_of(publisher, struct content_merge, publisher);
	const struct block_key key = block_key_of(cid->bytes, cid->len);
	const uint8_t flags = block_marks_get(&merge->input->holes, &key);
	struct blocking_kubo *kubo = &publisher->kubo;
	int r;

	if (flags == 0)
		return publisher_io(publisher).get_block(publisher, cid, ret);
	kubo->block_timeout_ms = HOLE_TIMEOUT_MS;
	r = merge->has_missed_hole ? blocking_kubo_get_local(kubo, cid, ret)
				   : blocking_kubo_get_block(kubo, cid, ret);
	kubo->block_timeout_ms = CONTENT_TIMEOUT_MS;
	if (r < 0)
		publisher->error = kubo->error;
	if (!block_is_missing(r))
		return r;
	merge->has_missed_hole = true;
	return fail_for_missing(&publisher->error,
				flags & MERGE_HOLE_LOST ? BLOCK_IS_LOST : -ENOENT);
}

/* Implements salvage_io.is_whole. */
static int is_whole(void *arg, const struct cid *cid)
{
	struct publisher *publisher = arg;
	const int r = blocking_kubo_walk(&publisher->kubo, KUBO_WALK_CHECK_UNTIL_BAD, cid, NULL, 0);

	if (r == 0 || r == -EIO)
		return r == 0;
	publisher->error = publisher->kubo.error;
	return r;
}

static uint64_t no_number(void *arg, uint64_t actor)
{
	return 0;
}

/* A salvage has an actor of its own, since it is no edit that a user of this peer has saved. */
static int salvage_head(struct content_merge *merge, struct stamping *stamping)
{
	const struct salvage *salvage = merge->input->salvage;
	struct own_actors fresh = merge->publisher.content->actors.own;
	const struct salvage_io io = { &fresh, is_whole, &merge->publisher };
	int r;

	fresh.last = no_number;
	r = version_vector_next_stamp(salvage_base(salvage), ACTOR_EDIT, clock_now_s(), &fresh,
				      &stamping->stamp);
	return r < 0 ? r : salvage_version(stamping, salvage, &io, &merge->results);
}

static int merge_heads(struct content_merge *merge, struct stamping *stamping)
{
	const struct merge_input *input = merge->input;
	struct actors *actors = &merge->publisher.content->actors;
	const int r =
	    actors_take(actors, input->heads, input->n_heads, clock_now_s(), &stamping->stamp);

	return r < 0 ? r
		     : merge_versions(stamping, input->heads, input->n_heads, &actors->own,
				      &merge->results);
}

/* Makes the results, and uploads the new blocks to Kubo. Returns 1 with their hold in @ret, 0 if
 * there are no blocks, or -errno. */
static int send_blocks(struct content_merge *merge, struct hold *ret)
{
	const struct version_io *io = &merge->io;
	struct stamping stamping = { &merge->build, .host = io->host };
	int r =
	    merge->input->salvage ? salvage_head(merge, &stamping) : merge_heads(merge, &stamping);

	r = refuse_at_limit(io->error, r);
	for (size_t i = 0; r == 0 && i < count_results(merge); i++)
		r = build_send(&merge->build, &result_at(merge, i)->root);
	if (r == 0)
		return io->end_upload(io->arg, ret);
	io->cancel_upload(io->arg);
	return r;
}

/* Makes Kubo fetch the blocks of @cid that the base of @tree lacks. Clears a base that is not
 * intact. */
static int fetch(struct content_merge *merge, const struct cid *cid, struct walk_options *tree)
{
	struct blocking_kubo *kubo = &merge->publisher.kubo;
	int r;

	tree->root = cid;
	r = blocking_kubo_fetch(kubo, tree, &merge->input->holes, CONTENT_TIMEOUT_MS);
	if (r != -ESTALE)
		return r;
	*tree = (struct walk_options){ .root = cid };
	return blocking_kubo_fetch(kubo, tree, &merge->input->holes, CONTENT_TIMEOUT_MS);
}

/* Has the local Kubo fetch and pin all content of the results, and syncs its repository. The
 * tracker checks them once they are in the pinset. */
static int pin_in_kubo(struct content_merge *merge)
{
	struct content *content = merge->publisher.content;
	struct blocking_kubo *kubo = &merge->publisher.kubo;
	struct walk_options tree = { .base = &merge->input->base,
				     .marks = &merge->input->base_marks };
	int r = 0;

	content->cluster.delay_gc(content->cluster.arg, true);
	for (size_t i = 0; r == 0 && i < count_results(merge); i++) {
		const struct cid *cid = &result_at(merge, i)->vector.cid;

		r = fetch(merge, cid, &tree);
		if (r == 0)
			r = blocking_kubo_pin(kubo, cid);
		/* A collection may have deleted blocks before the pin, and no log has the new ones.
		 */
		if (r == 0)
			r = fetch(merge, cid, &tree);
	}
	content->cluster.delay_gc(content->cluster.arg, false);
	if (r == 0)
		r = blocking_kubo_sync(kubo);
	if (r < 0)
		merge->publisher.error = kubo->error;
	return r;
}

/* Does the work of content_merge. Returns 0, or -errno with the reason in publisher.error. */
static int prepare(struct content_merge *merge)
{
	struct content *content = merge->publisher.content;
	const struct content_cluster *cluster = &content->cluster;
	struct err *e = &merge->publisher.error;
	int r;

	/* The result has the content of all heads. Fetch nothing if one head is already too large
	 * for the disk. A salvage adds only content that this peer has, and need not wait until the
	 * pin of its head is tried again. */
	for (size_t i = 0; !merge->input->salvage && i < merge->input->n_heads; i++) {
		r = cluster->check_room_of(cluster->arg, &merge->input->heads[i].cid, e);
		if (r < 0)
			return r;
	}
	r = send_blocks(merge, &merge->hold);
	if (r <= 0)
		return r;
	merge->is_held = true;
	for (size_t i = 0; i < count_results(merge); i++)
		cluster->hold(cluster->arg, &result_at(merge, i)->vector.cid);
	cluster->await_holds(cluster->arg);
	return pin_in_kubo(merge);
}

/* Creates the Kubo clients of @merge, and its empty build. Returns 0 or -errno. */
static int begin(struct content_merge *merge, struct content *content)
{
	struct publisher *publisher = &merge->publisher;
	int r;

	r = publisher_begin(publisher, content, content->config);
	publisher->kubo.block_timeout_ms = CONTENT_TIMEOUT_MS;
	publisher->kubo.check_room = content->cluster.request_room;
	publisher->kubo.room_arg = content->cluster.arg;
	merge->io = publisher_io(publisher);
	merge->io.get_block = get_block;
	merge->build = (struct build){ .limits = &content->overlay.limits,
				       .io = &merge->io,
				       .stamps = true,
				       .memory.left = BUILD_MEMORY_MAX };
	return r < 0 ? err_sys(&publisher->error, r, "cannot ask Kubo") : 0;
}

int content_merge(struct content *content, const struct merge_input *input,
		  struct content_merge **ret, struct err *e)
{
	struct content_merge *merge = calloc(1, sizeof(*merge));
	int r;

	if (!merge)
		return err_sys(e, -ENOMEM, "cannot merge");
	merge->input = input;
	r = begin(merge, content);
	if (r == 0)
		r = prepare(merge);
	if (r == 0) {
		*ret = merge;
		return 0;
	}
	if (r == -ETIMEDOUT)
		fail_for_missing(e, r);
	else if (merge->publisher.error.code == r)
		*e = merge->publisher.error;
	else
		err_sys(e, r, "cannot merge");
	content_merge_end(merge, false);
	return r;
}

const struct merged *content_merge_results(const struct content_merge *merge, size_t *ret_n)
{
	*ret_n = merge->is_held ? count_results(merge) : 0;
	return (const void *)merge->results.data;
}

void content_merge_end(struct content_merge *merge, bool is_undecided)
{
	struct content *content = merge->publisher.content;

	if (merge->is_held) {
		for (size_t i = 0; !is_undecided && i < count_results(merge); i++)
			content->cluster.release(content->cluster.arg,
						 &result_at(merge, i)->vector.cid);
		merge->io.release_hold(merge->io.arg, &merge->hold);
	}
	merged_free_all(&merge->results);
	build_deinit(&merge->build);
	publisher_end(&merge->publisher);
	free(merge);
	pthread_mutex_lock(&content->lock);
	if (!content->stopping)
		content_wake(content); /* Start the timer that evicts the cached blocks. */
	pthread_mutex_unlock(&content->lock);
}
