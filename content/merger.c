#include "content/merger.h"

#include <errno.h>
#include <stdlib.h>

#include "content/actors.h"
#include "content/blocking_kubo.h"
#include "content/blocks.h"
#include "content/content.h"
#include "content/internal.h"
#include "content/names.h"
#include "content/overlay/stamping.h"
#include "content/publish.h"
#include "content/threads.h"
#include "util/clock.h"

struct content_merge {
	struct publisher publisher;
	struct version_io io;
	struct build build;
	const struct version_vector *heads;
	size_t n_heads;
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

/* Merges the heads, and uploads the new blocks to Kubo. Returns 1 with their hold in @ret, 0 if
 * there are no blocks, or -errno. */
static int send_blocks(struct content_merge *merge, struct hold *ret)
{
	const struct version_io *io = &merge->io;
	struct actors *actors = &merge->publisher.content->actors;
	struct stamping stamping = { &merge->build, .host = io->host };
	int r = actors_take(actors, merge->heads, merge->n_heads, clock_now_s(), &stamping.stamp);

	if (r == 0)
		r = merge_versions(&stamping, merge->heads, merge->n_heads, &actors->own,
				   &merge->results);
	r = refuse_at_limit(io->error, r);
	for (size_t i = 0; r == 0 && i < count_results(merge); i++)
		r = build_send(&merge->build, &result_at(merge, i)->root);
	if (r == 0)
		return io->end_upload(io->arg, ret);
	io->cancel_upload(io->arg);
	return r;
}

/* Makes Kubo fetch the blocks of @cid that @base lacks. Clears a @base that is not intact. */
static int fetch(struct blocking_kubo *kubo, const struct cid *cid, struct cid *base)
{
	const int r = blocking_kubo_walk(kubo, KUBO_WALK_FIND, cid, base, CONTENT_TIMEOUT_MS);

	if (r != -ESTALE)
		return r;
	base->len = 0;
	return blocking_kubo_walk(kubo, KUBO_WALK_FIND, cid, NULL, CONTENT_TIMEOUT_MS);
}

/* Has the local Kubo fetch and pin all content of the results, and syncs its repository. The
 * tracker checks them once they are in the pinset. */
static int pin_in_kubo(struct content_merge *merge)
{
	struct content *content = merge->publisher.content;
	struct blocking_kubo *kubo = &merge->publisher.kubo;
	bool has_base = false;
	struct cid base;
	int r = 0;

	for (size_t i = 0; !has_base && i < merge->n_heads; i++)
		has_base = name_find_base(content, &merge->heads[i].cid, &base);
	if (!has_base)
		base.len = 0;
	content->cluster.delay_gc(content->cluster.arg, true);
	for (size_t i = 0; r == 0 && i < count_results(merge); i++) {
		const struct cid *cid = &result_at(merge, i)->vector.cid;

		r = fetch(kubo, cid, &base);
		if (r == 0)
			r = blocking_kubo_pin(kubo, cid);
		/* A collection may have deleted blocks before the pin, and no log has the new ones.
		 */
		if (r == 0)
			r = fetch(kubo, cid, &base);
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
	 * for the disk. */
	for (size_t i = 0; i < merge->n_heads; i++) {
		r = cluster->check_room_of(cluster->arg, &merge->heads[i].cid, e);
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
	merge->build = (struct build){ .limits = &content->overlay.limits,
				       .io = &merge->io,
				       .stamps = true,
				       .memory.left = BUILD_MEMORY_MAX };
	return r < 0 ? err_sys(&publisher->error, r, "cannot ask Kubo") : 0;
}

int content_merge(struct content *content, const struct version_vector *heads, size_t n_heads,
		  struct content_merge **ret, struct err *e)
{
	struct content_merge *merge = calloc(1, sizeof(*merge));
	int r;

	if (!merge)
		return err_sys(e, -ENOMEM, "cannot merge");
	merge->heads = heads;
	merge->n_heads = n_heads;
	r = begin(merge, content);
	if (r == 0)
		r = prepare(merge);
	if (r == 0) {
		*ret = merge;
		return 0;
	}
	if (r == -ETIMEDOUT)
		err_set(e, r,
			"no reachable peer has all content of one of them, so the peer that "
			"wrote it has to come back");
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
