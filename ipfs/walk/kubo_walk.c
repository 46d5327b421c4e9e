#include "ipfs/walk/kubo_walk.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ipfs/kubo_damage.h"
#include "ipfs/walk/kubo_walk_internal.h"
#include "types/cid_block.h"
#include "util/clock.h"
#include "util/container.h"

#define STEPS_MAX 256                 /* The blocks that one walk has taken at a time. */
#define JOB_BYTES ((uint64_t)4 << 20) /* These are 16 usual leaves, which are hashed together. */
#define LOCAL_REQUESTS_MAX 8
/* All walks of a client together have this many requests for other nodes. But each can have one. */
#define REMOTE_REQUESTS_MAX 128
/* A fetch asks for so many small blocks with one request. If that fails, each gets a request of its
 * own.
 */
#define BATCH_MIN 4
#define BATCH_MAX 64
#define BATCHED_BYTES_MAX ((uint64_t)64 << 10) /* Larger blocks gain nothing. */
#define REPORT_MS 500                          /* pin/add reports its progress equally often. */

/* The first failure ends all requests. @e can be NULL. */
static void fail(struct walk_call *call, int status, const struct err *e)
{
	if (call->status < 0)
		return;
	call->status = status;
	if (e)
		call->group.call.error = *e;
	else
		err_sys(&call->group.call.error, status, "cannot read the blocks of a pin");
	list_each_entry (struct step, step, &call->requested, link)
		kubo_cancel(step->request);
}

/* ---- the ends of steps ---- */

static void free_step(struct step *step)
{
	step->owner->n_steps--;
	list_del(&step->link);
	free(step->data);
	free(step);
}

static void queue_step(struct step *step, enum source source)
{
	step->source = source;
	list_del(&step->link);
	/* A repeated request stays in front, so that it can be given up in time. */
	if (step->n_requests > 0)
		list_add(&step->owner->queued[source], &step->link);
	else
		list_add_tail(&step->owner->queued[source], &step->link);
}

/* Ends a step whose block has the links of the @n bytes at @data, read with @codec. */
static void end_with_links(struct step *step, uint64_t codec, const uint8_t *data, size_t n)
{
	struct walk_call *call = step->owner;
	const bool is_of_base = step->block->is_of_base;
	struct dag_links links;
	int r = dag_links_begin(&links, codec, data, n);

	if (r == 0 || is_of_base)
		r = walk_end_block(&call->walk, step->block, r == 0 ? &links : NULL, n);
	if (r < 0)
		fail(call, r, NULL);
	free_step(step);
}

static void end_without_links(struct step *step)
{
	end_with_links(step, CODEC_RAW, NULL, 0);
}

/* Ends a step whose block is damaged (-EIO), or could not be got. @e may be NULL in a check or a
 * copy. */
static void give_up(struct step *step, int status, const struct err *e)
{
	struct walk_call *call = step->owner;
	struct err *reason = &call->group.call.error;
	const bool is_expected = !is_check(call) && (call->opt.expects_holes || is_hole(step));
	const bool is_damage = is_check(call) || status == -EIO;
	struct cid cid;

	walk_block_cid(step->block, &cid);
	if (step->block->is_of_base) {
		struct err stale;

		if (status == -EIO || status == -ENOENT)
			fail(call,
			     err_set(&stale, -ESTALE,
				     "the block %.200s is wrong or lost on this peer",
				     cid_text(&cid).s),
			     &stale);
		end_without_links(step);
		return;
	}
	if (call->opt.sink) {
		if (e && status != -ENOENT && status != -ETIMEDOUT && status != -EIO)
			err_copy(&call->opt.sink->refusal, status, e);
		call->result.n_bad++;
		end_without_links(step);
		return;
	}
	if (is_damage)
		kubo_walk_doubt_entries(step);
	if ((is_damage || is_expected) && kubo_walk_note_bad(step, status) < 0)
		fail(call, -ENOMEM, NULL);
	if (call->opt.purpose != KUBO_WALK_CHECK && (!is_expected || is_root(step)))
		fail(call, is_check(call) ? -EIO : status, is_damage ? reason : e);
	end_without_links(step);
}

static void advance(struct walk_call *call);

/* Returns whether the sink lets the walk request more, after @bytes that are not counted yet. */
static bool sink_has_room(const struct walk_call *call, uint64_t bytes)
{
	const struct kubo_walk_sink *sink = call->opt.sink;

	return !sink || sink->requested_max == 0 || sink->requested + bytes < sink->requested_max;
}

/* Takes the step of a request that has ended. Returns false if the walk has failed. */
static bool end_request(struct step *step)
{
	struct walk_call *call = step->owner;

	list_del(&step->link);
	step->request = NULL;
	if (step->source == SOURCE_REMOTE) {
		call->n_remote--;
		call->group.call.kubo->n_remote_requests--;
		window_remove(&call->window, step->block->size);
		if (call->opt.sink)
			call->opt.sink->requested -= window_disk_bytes(step->block->size);
	} else {
		call->n_local--;
	}
	if (call->status < 0)
		free_step(step);
	return call->status == 0;
}

/* Moves a step among the running requests if @r, the result of starting its request, is 0. */
static void note_request(struct step *step, int r)
{
	struct walk_call *call = step->owner;

	if (r < 0) {
		free_step(step);
		fail(call, r, NULL);
		return;
	}
	list_del(&step->link);
	list_add_tail(&call->requested, &step->link);
	if (step->source == SOURCE_REMOTE) {
		call->n_remote++;
		call->group.call.kubo->n_remote_requests++;
		window_add(&call->window, step->block->size);
		if (call->opt.sink)
			call->opt.sink->requested += window_disk_bytes(step->block->size);
	} else {
		call->n_local++;
	}
}

/* Ends a step of a copy with the @n bytes of its block. Its links are those of @converted, which
 * is dag-cbor, unless that is NULL. */
static void pass_block(struct step *step, const uint8_t *data, size_t n,
		       const struct buf *converted)
{
	struct walk_call *call = step->owner;
	struct kubo_walk_sink *sink = call->opt.sink;
	struct dag_links links;
	struct err e = { 0 };
	struct cid cid;
	int r;

	walk_block_cid(step->block, &cid);
	r = converted ? dag_links_begin(&links, CODEC_DAG_CBOR, converted->data, converted->len)
		      : dag_links_begin(&links, cid_codec(&cid), data, n);
	if (r == 0)
		r = sink->receive(sink, &cid, data, n, &links, &e);
	sink->active_ms = clock_mono_ms();
	if (r == 0)
		r = walk_end_block(&call->walk, step->block, &links, n);
	if (r < 0)
		fail(call, r, e.code < 0 ? &e : NULL);
	free_step(step);
}

static void on_converted_for_copy(void *arg, int status, struct buf *data, const struct err *e)
{
	struct step *step = arg;
	struct walk_call *call = step->owner;

	if (end_request(step)) {
		if (status == 0 && dag_links_count(CODEC_DAG_CBOR, data->data, data->len) >= 0)
			pass_block(step, step->data, step->n, data);
		else if (status < 0)
			give_up(step, status, e);
		else
			give_up(step, -EILSEQ, NULL);
	}
	advance(call);
}

/* Saves the bytes of a block while Kubo lists the links that pinfs cannot read. */
static void convert_for_copy(struct step *step, const struct cid *cid, const uint8_t *data,
			     size_t n)
{
	if (step->owner->opt.reads_only_files) {
		give_up(step, -EILSEQ, NULL);
		return;
	}
	if (!step->data && (step->data = malloc(n + 1)) && n > 0)
		memcpy(step->data, data, n);
	step->n = n;
	step->source = SOURCE_LOCAL;
	note_request(step, step->data
			       ? kubo_block_get_as_cbor(step->owner->group.call.kubo, cid,
							on_converted_for_copy, step, &step->request)
			       : -ENOMEM);
}

/* Ends a step whose block is intact, but has unknown links. A check first reads all else. */
static void end_undecoded(struct step *step, int status, const char *reason)
{
	kubo_walk_note_unchecked(step, status, reason);
	if (!is_check(step->owner))
		fail(step->owner, status, &step->owner->unchecked);
	end_without_links(step);
}

static void on_converted(void *arg, int status, struct buf *data, const struct err *e)
{
	struct step *step = arg;
	struct walk_call *call = step->owner;

	if (status < 0 && status != -EREMOTEIO && status != -EFBIG)
		fail(call, status, e);
	if (end_request(step)) {
		if (status < 0)
			end_undecoded(step, status, e->msg);
		else if (dag_links_count(CODEC_DAG_CBOR, data->data, data->len) < 0)
			end_undecoded(step, -EILSEQ, "a link is not valid, or too long for pinfs");
		else
			end_with_links(step, CODEC_DAG_CBOR, data->data, data->len);
	}
	advance(call);
}

/* Continues a step whose block has @n bytes. They are at @data, unless the step needs none. */
static void take_block(struct step *step, bool has_bytes, const uint8_t *data, size_t n)
{
	struct walk_call *call = step->owner;
	struct kubo *kubo = call->group.call.kubo;
	struct cid cid;

	walk_block_cid(step->block, &cid);
	if (!step->block->is_of_base) {
		call->progress.blocks++;
		call->result.bytes += n;
		call->result.n_unhashed +=
		    is_check(call) && !(has_bytes && cid_block_can_check(&cid));
	}
	/* A block has to be synced and read back, whichever request has fetched it. */
	if (is_check(call) && step->was_lost && !step->block->is_of_base) {
		call->result.n_healed++;
		walk_mark(&call->walk, step->block, false);
		kubo_walk_doubt_entries(step);
	}
	if (is_check(call) && has_bytes && !step->block->is_of_base &&
	    (!call->opt.is_direct || dag_links_count(cid_codec(&cid), data, n) == 0))
		step->block->hashed_ns = call->began_ns;
	if (call->opt.sink && dag_links_count(cid_codec(&cid), data, n) >= 0) {
		pass_block(step, data, n, NULL);
	} else if (call->opt.sink) {
		convert_for_copy(step, &cid, data, n);
	} else if (!has_bytes || call->opt.is_direct) {
		end_without_links(step);
	} else if (step->block->is_of_base || dag_links_count(cid_codec(&cid), data, n) >= 0) {
		end_with_links(step, cid_codec(&cid), data, n);
	} else {
		step->source = SOURCE_LOCAL;
		note_request(
		    step, kubo_block_get_as_cbor(kubo, &cid, on_converted, step, &step->request));
	}
}

/* ---- requests ---- */

static void take_failure(struct step *step, int status, const struct err *e)
{
	struct walk_call *call = step->owner;
	const bool is_remote = step->source == SOURCE_REMOTE;
	const bool is_late = is_remote && status == -ETIMEDOUT;
	const bool is_absent = status == -ENOENT && !is_remote && !step->block->is_of_base;

	if (is_late)
		window_note_timeout(&call->window);
	if (is_remote && is_hole(step)) {
		give_up(step, -ENOENT, NULL);
	} else if ((is_late && kubo_walk_patience_left(step) > 0) ||
		   (is_absent && kubo_walk_may_fetch(step))) {
		queue_step(step, SOURCE_REMOTE);
	} else if (is_late || status == -ENOENT || status == -EIO || step->block->is_of_base ||
		   (call->opt.sink && (status == -EFBIG || status == -EREMOTEIO))) {
		call->opt.expects_holes |= is_late && call->opt.passes_late;
		call->n_failures += is_late;
		call->failed_ms = is_late ? clock_mono_ms() : call->failed_ms;
		give_up(step, status, e);
	} else if (status == -EFBIG && is_check(call)) {
		call->result.n_oversized += may_have_links(step);
		take_block(step, false, NULL, 0);
	} else if (status == -EREMOTEIO && is_check(call) && (is_remote || step->was_lost)) {
		/* The block is known to be missing, and only its repair has failed. */
		fail(call, status, e);
		give_up(step, -ENOENT, NULL);
	} else {
		free_step(step);
		fail(call, status, e);
	}
}

static void on_answer(void *arg, int status, struct buf *data, const struct err *e)
{
	struct step *step = arg;
	struct walk_call *call = step->owner;

	if (!end_request(step)) {
		advance(call);
		return;
	}
	if (status == 0 && step->source == SOURCE_REMOTE)
		kubo_walk_note_arrival(step);
	if (status < 0)
		take_failure(step, status, e);
	else if (needs_no_bytes(step))
		take_block(step, false, NULL, step->block->size);
	else
		take_block(step, true, data->data, data->len);
	advance(call);
}

static void on_supplied(void *arg, int status, const struct err *e)
{
	struct buf nothing = BUF_INIT(0);
	struct cid cid;

	walk_block_cid(((struct step *)arg)->block, &cid);
	if (status == 0)
		kubo_damage_check(&cid, "", 0, NULL);
	on_answer(arg, status, &nothing, e);
}

static void request_block(struct step *step, bool is_local, int64_t timeout_ms)
{
	struct kubo *kubo = step->owner->group.call.kubo;
	struct cid cid;
	size_t n;
	int r;

	walk_block_cid(step->block, &cid);
	/* Nodes do not send the empty block to each other. */
	if (!is_local && cid_block(&cid, &n) && n == 0)
		r = kubo_block_put(kubo, &cid, "", 0, on_supplied, step, &step->request);
	else if (needs_no_bytes(step))
		r = kubo_block_stat(kubo, &cid, is_local, timeout_ms, on_answer, step,
				    &step->request);
	else
		r = kubo_block_get(kubo, &cid, is_local, timeout_ms, on_answer, step,
				   &step->request);
	note_request(step, r);
}

static void request_remote(struct step *step)
{
	struct walk_call *call = step->owner;
	/* About half of the requests never end if one of two holders sends wrong bytes, since Kubo
	 * does not always turn to the other one. So a check repeats its requests often. */
	const int64_t timeout_ms = is_check(call) && step->n_requests > 0
				       ? window_retry_ms(&call->window)
				       : window_timeout_ms(&call->window, step->n_requests);
	int64_t left_ms;
	struct cid cid;

	if (!kubo_walk_may_fetch(step)) {
		give_up(step, -ENOENT, NULL);
		return;
	}
	step->last_ms = clock_mono_ms();
	if (step->n_requests++ == 0)
		step->first_ms = step->last_ms;
	walk_block_cid(step->block, &cid);
	if (is_check(call) && !call->opt.expects_holes)
		kubo_damage_add(&cid, KUBO_DAMAGE_MISSING, NULL);
	left_ms = kubo_walk_patience_left(step) > 0 ? kubo_walk_patience_left(step) : 1;
	request_block(step, false, timeout_ms < left_ms ? timeout_ms : left_ms);
}

static struct step *first_queued(const struct walk_call *call, enum source source)
{
	return list_empty(&call->queued[source]) || call->status < 0
		   ? NULL
		   : container_of(call->queued[source].next, struct step, link);
}

static void on_batch(void *arg, int status, const struct err *e)
{
	const struct kubo_call *request = ((struct step *)arg)->request;
	struct walk_call *call = ((struct step *)arg)->owner;

	if (status == -ETIMEDOUT)
		window_note_timeout(&call->window);
	list_each_entry_safe (struct step, step, &call->requested, link) {
		if (step->request != request || !end_request(step))
			continue;
		if (status == 0)
			kubo_walk_note_arrival(step);
		if (status < 0)
			queue_step(step, SOURCE_REMOTE);
		else if (needs_no_bytes(step))
			take_block(step, false, NULL, step->block->size);
		else
			queue_step(step, call->opt.repository ? SOURCE_FILE : SOURCE_LOCAL);
	}
	advance(call);
}

/* Asks for the first queued blocks with one request, and returns true, if there are enough of them.
 */
static bool request_batch(struct walk_call *call)
{
	struct step *const first = first_queued(call, SOURCE_REMOTE);
	const int64_t timeout_ms = window_timeout_ms(&call->window, 0);
	struct unixfs_entry blocks[BATCH_MAX];
	uint64_t bytes = 0;
	struct kubo_call *request;
	size_t n = 0;

	if (is_check(call) || timeout_ms > call->opt.patience_ms)
		return false;
	list_each_entry (const struct step, step, &call->queued[SOURCE_REMOTE], link) {
		if (n == BATCH_MAX || step->n_requests > 0 || is_hole(step) ||
		    window_block_bytes(step->block->size) > BATCHED_BYTES_MAX ||
		    bytes >= window_room(&call->window) || !sink_has_room(call, bytes))
			break;
		bytes += window_block_bytes(step->block->size);
		blocks[n++] = (struct unixfs_entry){ .cid = step->block->bytes,
						     .cid_len = step->block->cid_len,
						     .name = "" };
	}
	if (n < BATCH_MIN || kubo_fetch_many(call->group.call.kubo, blocks, n, timeout_ms, on_batch,
					     first, &request) < 0)
		return false;
	list_each_entry_safe (struct step, step, &call->queued[SOURCE_REMOTE], link) {
		if (n-- == 0)
			break;
		step->request = request;
		step->n_requests = 1;
		step->first_ms = step->last_ms = clock_mono_ms();
		note_request(step, 0);
	}
	return true;
}

static void start_requests(struct walk_call *call)
{
	const struct kubo *kubo = call->group.call.kubo;
	struct step *step;

	while (call->n_local < LOCAL_REQUESTS_MAX && (step = first_queued(call, SOURCE_LOCAL)))
		request_block(step, true, kubo->cfg.ipfs_request_timeout_ms);
	while ((step = first_queued(call, SOURCE_REMOTE)) &&
	       (call->n_remote == 0 ||
		(kubo->n_remote_requests < REMOTE_REQUESTS_MAX && sink_has_room(call, 0) &&
		 (!window_is_full(&call->window) || kubo_walk_is_searching(call)))))
		if (!request_batch(call))
			request_remote(step);
}

/* Returns where a block is looked for if no file has it. Kubo looks at its own blocks before it
 * asks other nodes, so only a check has to tell the two apart. */
static enum source source_after_files(const struct step *step)
{
	const struct walk_call *call = step->owner;

	return step->block->is_of_base || is_check(call) || !kubo_walk_may_fetch(step)
		   ? SOURCE_LOCAL
		   : SOURCE_REMOTE;
}

/* Returns where a block is looked for next, unless the memory has it. */
static enum source first_source(const struct step *step)
{
	return step->owner->opt.repository || step->lookup == LOOKUP_DUE ? SOURCE_FILE
									 : source_after_files(step);
}

/* ---- entries of the memory ---- */

static void on_cover_listed(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct step *step = arg;
	struct walk_call *call = step->owner;

	if (end_request(step)) {
		kubo_walk_note_cover(step, status == 0 && kind == KUBO_RECURSIVE);
		queue_step(step, SOURCE_MEMORY);
	}
	call->asked_at = 0;
	advance(call);
}

/* Most entries share a cover, so the walk asks about one at a time. */
static void use_entries(struct walk_call *call)
{
	struct step *step;
	struct cid root;

	while (call->asked_at == 0 && (step = first_queued(call, SOURCE_MEMORY))) {
		const enum entry_use use = kubo_walk_judge_entry(step, &root);

		if (use == ENTRY_COUNTS) {
			kubo_walk_use_entry(step);
			end_without_links(step);
		} else if (use == ENTRY_IS_USELESS) {
			step->lookup = LOOKUP_REJECTED;
			queue_step(step, first_source(step));
		} else {
			call->asked_at = subtrees_moment(call->opt.memory.subtrees);
			note_request(step,
				     kubo_pin_ls_one(call->group.call.kubo, &root, KUBO_RECURSIVE,
						     on_cover_listed, step, &step->request));
		}
	}
}

/* ---- files ---- */

static void on_job_done(uv_work_t *work, int cancelled)
{
	struct job *job = container_of(work, struct job, work);
	struct walk_call *call = job->owner;
	struct kubo *kubo = call->group.call.kubo;

	job->is_running = false;
	kubo->n_jobs--;
	kubo_walk_note_damage(job);
	list_each_entry_safe (struct step, step, &job->steps, link) {
		if (call->status < 0)
			free_step(step);
		else if (step->lookup == LOOKUP_FOUND)
			queue_step(step, SOURCE_MEMORY);
		else if (step->status == 0)
			take_block(step, step->data != NULL, step->data, step->n);
		else if (step->status == -EIO || call->opt.reads_only_files)
			give_up(step, step->status, NULL);
		else
			queue_step(step, source_after_files(step));
	}
	/* The walks that wait for a job go first, and this one moves to the end. */
	list_del(&call->group.link);
	list_add_tail(&kubo->walks, &call->group.link);
	list_each_entry_safe (struct walk_call, other, &kubo->walks, group.link)
		if (other != call && kubo->n_jobs < JOBS_MAX && !other->is_paused &&
		    first_queued(other, SOURCE_FILE))
			advance(other);
	advance(call);
}

/* Starts a job with the next queued steps, of which there may be none. */
static void start_job(struct walk_call *call, struct job *job)
{
	struct kubo *kubo = call->group.call.kubo;
	uint64_t bytes = 0;
	struct step *step;

	for (unsigned i = 0;
	     i < JOB_BLOCKS && bytes < JOB_BYTES && (step = first_queued(call, SOURCE_FILE)); i++) {
		bytes += window_block_bytes(step->block->size);
		list_del(&step->link);
		list_add_tail(&job->steps, &step->link);
	}
	job->entries = call->entries;
	buf_init(&call->entries, 0);
	job->is_running = true;
	kubo->n_jobs++;
	uv_queue_work(kubo->loop, &job->work, kubo_walk_run_job, on_job_done);
}

/* ---- the walk ---- */

/* Returns whether a copy has ended @block without Kubo, or has failed. */
static bool is_spared(struct walk_call *call, struct walk_block *block)
{
	struct dag_links links;
	struct err e = { 0 };
	struct cid cid;
	int r;

	walk_block_cid(block, &cid);
	r = call->opt.sink->has(call->opt.sink, &cid, &links, &e);
	if (r == 0)
		return false;
	if (r > 0)
		r = walk_end_block(&call->walk, block, &links, 0);
	if (r < 0)
		fail(call, r, e.code < 0 ? &e : NULL);
	return true;
}

static void take_steps(struct walk_call *call)
{
	struct walk_block *block;

	while (call->status == 0 && call->n_steps < STEPS_MAX && (block = walk_next(&call->walk))) {
		struct step *step;

		if (call->opt.sink && is_spared(call, block))
			continue;
		step = calloc(1, sizeof(*step));
		if (!step) {
			fail(call, -ENOMEM, NULL);
			return;
		}
		step->owner = call;
		step->block = block;
		list_init(&step->link);
		call->n_steps++;
		if (call->opt.memory.subtrees && !block->is_of_base)
			step->lookup = LOOKUP_DUE;
		queue_step(step, first_source(step));
	}
}

/* Starts all the work that the limits allow. */
static void start_work(struct walk_call *call)
{
	unsigned n_steps;

	/* A step that is given up at once makes room for another one. */
	do {
		take_steps(call);
		n_steps = call->n_steps;
		use_entries(call);
		start_requests(call);
	} while (call->n_steps < n_steps);
	for (struct job *job = call->jobs; job < call->jobs + JOBS_MAX; job++)
		if (!job->is_running && call->group.call.kubo->n_jobs < JOBS_MAX &&
		    first_queued(call, SOURCE_FILE))
			start_job(call, job);
}

static void free_call(struct walk_call *call)
{
	for (unsigned i = 0; i < SOURCE_NR; i++)
		list_each_entry_safe (struct step, step, &call->queued[i], link)
			free_step(step);
	assert(call->n_steps == 0);
	walk_deinit(&call->walk);
	buf_deinit(&call->entries);
	buf_deinit(&call->postponed);
	block_marks_deinit(&call->holes);
	kubo_walk_result_deinit(&call->result);
	kubo_group_end(&call->group);
	free(call);
}

static void finish(struct walk_call *call)
{
	struct kubo_walk_result *result = &call->result;

	result->lacks_paths = result->n_bad > 0 && call->walk.lacks_paths;
	if (call->status == 0 && result->n_bad + result->n_healed > 0 && call->unchecked.code == 0)
		result->has_marks = walk_export_marks(&call->walk, &result->marks) == 0;
	if (call->status == 0 && result->n_bad > 0 && !call->opt.sink)
		call->status = -EIO;
	if (call->unchecked.code < 0)
		fail(call, call->unchecked.code, &call->unchecked);
	call->has_ended = true;
	call->done(call->group.call.arg, call->status, result,
		   call->status < 0 ? &call->group.call.error : NULL);
	free_call(call);
}

static void report_progress(struct walk_call *call)
{
	if (!call->opt.progress || call->status < 0 || call->n_steps == 0 ||
	    call->active_ms < call->reported_ms + REPORT_MS ||
	    call->progress.blocks == call->reported_blocks)
		return;
	call->reported_ms = call->active_ms;
	call->reported_blocks = call->progress.blocks;
	call->progress.bytes = call->result.bytes;
	call->progress.bytes_left = call->walk.bytes_left;
	call->opt.progress(call->group.call.arg, &call->progress);
}

/* Continues the walk after a request or a job has ended. This can free @call. */
static void advance(struct walk_call *call)
{
	call->active_ms = clock_mono_ms();
	if (call->is_paused)
		take_steps(call);
	else
		start_work(call);
	report_progress(call);
	if (is_busy(call) || (call->status == 0 && call->n_steps > 0))
		return;
	if (kubo_walk_has_last_entries(call))
		start_job(call, &call->jobs[0]);
	else
		finish(call);
}

/* Makes sure that a callback ends a walk that has nothing left to do. */
static void end_later(struct walk_call *call)
{
	if (!call->has_ended && !is_busy(call) && (call->status < 0 || call->n_steps == 0))
		start_job(call, &call->jobs[0]);
}

static void cancel(struct kubo_call *any)
{
	struct walk_call *call = container_of(any, struct walk_call, group.call);

	fail(call, -ECANCELED, NULL);
	end_later(call);
}

int kubo_walk(struct kubo *kubo, const struct kubo_walk_options *opt, kubo_walk_done done,
	      void *arg, struct kubo_call **ret_call)
{
	static const struct kubo_call_ops ops = { .cancel = cancel };
	struct walk_call *call = calloc(1, sizeof(*call));

	assert((opt->purpose == KUBO_WALK_COPY) == (opt->sink != NULL));
	if (!call)
		return -ENOMEM;
	kubo_group_begin(kubo, &kubo->walks, &call->group, &ops, arg);
	call->done = done;
	call->opt = *opt;
	if (opt->repository) {
		call->repository = *opt->repository;
		call->opt.repository = &call->repository;
	}
	for (unsigned i = 0; i < SOURCE_NR; i++)
		list_init(&call->queued[i]);
	list_init(&call->requested);
	for (struct job *job = call->jobs; job < call->jobs + JOBS_MAX; job++) {
		job->owner = call;
		list_init(&job->steps);
	}
	window_init(&call->window);
	call->active_ms = call->reported_ms = clock_mono_ms();
	if (walk_init(&call->walk, &opt->tree) < 0 ||
	    (opt->holes && block_marks_copy(&call->holes, opt->holes) < 0)) {
		free_call(call);
		return -ENOMEM;
	}
	kubo_walk_begin_memory(call);
	start_work(call);
	end_later(call);
	if (ret_call)
		*ret_call = &call->group.call;
	return 0;
}

void kubo_walk_pause(struct kubo_call *any, bool pauses)
{
	struct walk_call *call = container_of(any, struct walk_call, group.call);

	call->is_paused = pauses;
	if (pauses)
		return;
	start_work(call);
	end_later(call);
}
