/*
 * The threads that merge the heads (concurrent versions) of a folder.
 *
 * The local Kubo pins the whole result before it enters the pinset. So a merge that lacks content
 * never replaces the versions that it was made from.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/blocking_kubo.h"
#include "content/blocks.h"
#include "content/content.h"
#include "content/internal.h"
#include "content/overlay/stamping.h"
#include "content/publish.h"
#include "content/threads.h"
#include "content/writers.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "files"
#include "util/log.h"

/* The limit of concurrent merges. There are several, so that a folder with missing content does not
 * delay the others. */
#define MERGERS_MAX 4

/* A merge job, and the state of its thread. */
struct merger {
	struct mbox_msg start;
	struct publisher publisher;
	struct kubo_config config; /* a copy with a shorter timeout for missing content */
	struct lineage *heads;     /* the versions to merge, with this peer's version first */
	size_t n_heads;
};

/* One attempt to merge all or some of the heads of a job. */
struct merging {
	struct publisher *publisher;
	struct version_io io;
	struct build build;
	const struct lineage *heads;
	size_t n_heads;
	struct stamp stamp;
	/* struct merged: the new version, and conflict copies that are pins */
	struct buf results;
	bool is_in_kubo; /* Kubo has pinned all @results. */
};

static struct merged *result_at(const struct merging *merging, size_t i)
{
	return (struct merged *)(void *)merging->results.data + i;
}

static size_t count_results(const struct merging *merging)
{
	return merging->results.len / sizeof(struct merged);
}

/* Turns the errors that depend only on the heads into -E2BIG, which stands for a refusal: the same
 * heads are not tried again. Returns any other @result of a merge as it is. */
static int refuse_at_limit(struct err *e, int result)
{
	if (result == -E2BIG && e->code != result)
		return err_set(e, result,
			       "together they have more than %d writers, which are runs "
			       "of pinfs that have changed the folder",
			       STAMP_WRITERS_MAX);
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
static int send_blocks(struct merging *merging, struct hold *ret)
{
	const struct version_io *io = &merging->io;
	struct stamping stamping = { &merging->build, .host = io->writers->host };
	int r = merge_next_stamp(merging->heads, merging->n_heads, clock_now_s(), io->writers,
				 &stamping.stamp);

	merging->stamp = stamping.stamp;
	if (r == 0)
		r = merge_versions(&stamping, merging->heads, merging->n_heads, io->writers,
				   &merging->results);
	r = refuse_at_limit(io->error, r);
	for (size_t i = 0; r == 0 && i < count_results(merging); i++)
		r = build_send(&merging->build, &result_at(merging, i)->root);
	if (r == 0)
		return io->end_upload(io->arg, ret);
	io->cancel_upload(io->arg);
	return r;
}

/* Has the local Kubo fetch and pin all content of the results, and syncs its repository. */
static int pin_in_kubo(struct merging *merging)
{
	struct blocking_kubo *kubo = &merging->publisher->kubo;
	int r = 0;

	for (size_t i = 0; r == 0 && i < count_results(merging); i++)
		r = blocking_kubo_pin(kubo, &merging->heads[0].cid,
				      &result_at(merging, i)->lineage.cid);
	if (r == 0)
		r = blocking_kubo_sync(kubo);
	if (r < 0)
		merging->publisher->error = kubo->error;
	return r;
}

/* Records the stamp of the merge, and commits the results to the pinset. If the merge is cancelled,
 * and so was certainly not published, the stamp is rolled back so that its writer can continue. */
static int publish(struct merging *merging)
{
	struct content *content = merging->publisher->content;
	struct stamp last = { .writer = merging->stamp.writer };
	struct err *e = merging->io.error;
	int r;

	for (size_t i = 0; i < merging->n_heads; i++) {
		const struct seen_writer *seen = lineage_find(&merging->heads[i], last.writer);

		if (seen)
			last = stamp_later(last, seen->last);
	}
	r = writers_record(&content->writers, merging->stamp, last.number, e);
	if (r < 0)
		return r;
	r = content->cluster.pin_merge(content->cluster.arg, result_at(merging, 0),
				       count_results(merging), merging->heads, merging->n_heads, e);
	if (r == -ECANCELED)
		writers_record(&content->writers, last, merging->stamp.number, NULL);
	return r;
}

/* Pins the results in the local Kubo and then in the cluster, and holds them meanwhile. */
static int pin_results(struct merging *merging)
{
	const struct content_cluster *cluster = &merging->publisher->content->cluster;
	int r;

	for (size_t i = 0; i < count_results(merging); i++)
		cluster->hold(cluster->arg, &result_at(merging, i)->lineage.cid);
	r = pin_in_kubo(merging);
	merging->is_in_kubo = r == 0;
	if (r == 0)
		r = publish(merging);
	for (size_t i = 0; i < count_results(merging); i++)
		cluster->release(cluster->arg, &result_at(merging, i)->lineage.cid);
	return r;
}

/* Makes one attempt to merge and publish @n heads. Returns 0, or -errno with the reason in
 * publisher->error. */
static int merge(struct publisher *publisher, const struct lineage *heads, size_t n)
{
	struct merging merging = { publisher, publisher_io(publisher), .heads = heads,
				   .n_heads = n };
	const struct content_cluster *cluster = &publisher->content->cluster;
	struct hold hold;
	int r = 0;

	publisher->error = (struct err){ 0 };
	merging.build = (struct build){ .limits = &publisher->content->overlay.limits,
					.io = &merging.io,
					.stamps = true,
					.memory.left = BUILD_MEMORY_MAX };
	publisher->sent = 0;
	/* The result has the content of all heads. Fetch nothing if one head is already too large
	 * for the disk. */
	for (size_t i = 0; r == 0 && i < n; i++)
		r = cluster->check_room_of(cluster->arg, &heads[i].cid, &publisher->error);
	if (r == 0)
		r = send_blocks(&merging, &hold);
	if (r == 1) {
		r = pin_results(&merging);
		merging.io.release_hold(merging.io.arg, &hold);
	}
	merged_free_all(&merging.results);
	build_deinit(&merging.build);
	if (r == -ETIMEDOUT && !merging.is_in_kubo)
		return err_set(&publisher->error, r,
			       "no reachable peer has all content of one of them, so the peer that "
			       "wrote it has to come back");
	if (r < 0 && publisher->error.code != r)
		err_sys(&publisher->error, r, "cannot merge");
	return r;
}

/* Merges all heads, and returns the result of that attempt. After a failure, tries this peer's head
 * with each other head until one merge succeeds, so that a head with missing content does not block
 * the rest. The result is a refusal only if no attempt is worth repeating. */
static int merge_heads(struct merger *merger)
{
	struct publisher *publisher = &merger->publisher;
	int r = merge(publisher, merger->heads, merger->n_heads);
	struct err reason = publisher->error;

	if (r == 0 || r == -ECANCELED || merger->n_heads == 2)
		return r;
	for (size_t i = 1; i < merger->n_heads && !publisher->content->stopping; i++) {
		const struct lineage pair[] = { merger->heads[0], merger->heads[i] };
		const int pair_result = merge(publisher, pair, 2);

		if (pair_result == 0)
			break;
		if (r == -E2BIG && pair_result != -E2BIG) {
			r = pair_result;
			reason = publisher->error;
		}
	}
	publisher->error = reason;
	return r;
}

/* ---- the threads ---- */

/* Reports the @result of the job to the cluster, and frees @merger. */
static void end_merger(struct merger *merger, int result)
{
	struct content *content = merger->publisher.content;
	const struct err *e = result < 0 ? &merger->publisher.error : NULL;

	if (e && result != -ECANCELED && !content->stopping)
		log_warn("the versions of files/%s are not merged%s: %s", merger->heads[0].name,
			 result == -E2BIG ? "" : " yet", e->msg);
	content->cluster.end_merge(content->cluster.arg, &merger->heads[0], e);
	for (size_t i = 0; i < merger->n_heads; i++)
		lineage_deinit(&merger->heads[i]);
	free(merger->heads);
	free(merger);
	atomic_fetch_sub(&content->mergers, 1);
}

static void merger_run(void *arg)
{
	struct merger *merger = arg;
	struct publisher *publisher = &merger->publisher;
	struct content *content = publisher->content;
	int r = publisher_begin(publisher, content, &merger->config);

	pthread_setname_np(pthread_self(), "merger");
	publisher->kubo.block_timeout_ms = CONTENT_TIMEOUT_MS;
	publisher->kubo.check_room = content->cluster.request_room;
	publisher->kubo.room_arg = content->cluster.arg;
	r = r < 0 ? err_sys(&publisher->error, r, "cannot ask Kubo") : merge_heads(merger);
	publisher_end(publisher);
	end_merger(merger, r);
	pthread_mutex_lock(&content->lock);
	if (!content->stopping)
		/* Start the timer that evicts the cached blocks. */
		content_wake(content);
	thread_end(content);
}

/* Starts the thread of a job. This runs on the content thread, because content_start_merges must
 * not wait for the lock. */
static void on_start(struct mbox_msg *message)
{
	struct merger *merger = container_of(message, struct merger, start);
	struct content *content = merger->publisher.content;
	int r;

	pthread_mutex_lock(&content->lock);
	r = content->stopping ? -ECANCELED : thread_start(content, merger_run, merger);
	pthread_mutex_unlock(&content->lock);
	if (r < 0)
		end_merger(merger, err_sys(&merger->publisher.error, r, "cannot start a thread"));
}

void content_start_merges(struct content *content)
{
	while (content->data_folder && content->config && !content->stopping &&
	       atomic_load(&content->mergers) < MERGERS_MAX) {
		struct merger *merger = calloc(1, sizeof(*merger));

		if (!merger || !content->cluster.take_merge(content->cluster.arg, &merger->heads,
							    &merger->n_heads)) {
			free(merger);
			return;
		}
		merger->start.fn = on_start;
		merger->publisher.content = content;
		merger->config = *content->config;
		merger->config.pin_timeout_ms = CONTENT_TIMEOUT_MS;
		atomic_fetch_add(&content->mergers, 1);
		mbox_post(&content->mbox, &merger->start);
	}
}
