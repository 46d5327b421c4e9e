/* Writes votes, entries and truncations, as a queue of disk jobs. */
#include <errno.h>
#include <stdlib.h>

#include "consensus/raft/libraft/io_internal.h"
#include "util/container.h"

/* ---- the queue ---- */

static void disk_run(uv_work_t *work)
{
	struct core_io *backend = container_of(work, struct core_io, disk_work);
	struct job *job = backend->running;

	job->status = job->run(backend->opt.disk, job);
}

/* Starts the next job before reporting this one: requests that libraft makes in response are
 * batched. */
static void disk_after(uv_work_t *work, int status)
{
	struct core_io *backend = container_of(work, struct core_io, disk_work);
	struct job *job = backend->running;

	backend->running = NULL;
	if (job->status < 0) {
		list_add(&backend->jobs, &job->entry);
		io_fail(backend, job->status, job->what);
	} else {
		io_disk_next(backend);
		job->done(backend, job);
	}
	io_work_done(backend);
}

void io_disk_next(struct core_io *backend)
{
	struct job *job = container_of(backend->jobs.next, struct job, entry);

	if (backend->running || backend->failed || list_empty(&backend->jobs))
		return;
	list_del(&job->entry);
	backend->running = job;
	io_queue_work(backend, &backend->disk_work, disk_run, disk_after);
}

void io_disk_add(struct core_io *backend, struct job *job)
{
	list_add_tail(&backend->jobs, &job->entry);
	io_disk_next(backend);
}

/* Newest first: libraft truncates its log for each failed append, and does so incorrectly if the
 * log is shorter already. */
void io_disk_cancel(struct core_io *backend)
{
	while (!list_empty(&backend->jobs)) {
		struct job *job = container_of(backend->jobs.prev, struct job, entry);

		list_del(&job->entry);
		job->status = -ECANCELED;
		job->done(backend, job);
	}
}

/* ---- term and vote ---- */

struct vote_job {
	struct job job;
	uint64_t term, vote;
};

static int vote_run(struct disk *disk, struct job *job)
{
	struct vote_job *vote = container_of(job, struct vote_job, job);

	return disk_set_vote(disk, vote->term, vote->vote);
}

static void vote_done(struct core_io *backend, struct job *job)
{
	backend->votes_done++;
	io_defer(backend); /* messages may wait for the vote */
	free(container_of(job, struct vote_job, job));
}

static int queue_vote(struct core_io *backend, uint64_t term, uint64_t vote)
{
	struct vote_job *job;

	if (io_refusal(backend))
		return io_refusal(backend);
	job = calloc(1, sizeof(*job));
	if (!job)
		return RAFT_NOMEM;
	backend->term = job->term = term;
	job->vote = vote;
	job->job = (struct job){ .what = "writing the vote", .run = vote_run, .done = vote_done };
	backend->votes++;
	io_disk_add(backend, &job->job);
	return 0;
}

int io_set_term(struct raft_io *io, raft_term term)
{
	return queue_vote(io->impl, term, 0);
}

int io_set_vote(struct raft_io *io, raft_id server)
{
	struct core_io *backend = io->impl;

	return queue_vote(backend, backend->term, server);
}

/* ---- entries ---- */

struct request {
	struct raft_io_append *req;
	raft_io_append_cb cb;
};

struct append_job {
	struct job job;
	struct buf entries;  /* struct disk_entry */
	struct buf requests; /* struct request */
};

static int append_run(struct disk *disk, struct job *job)
{
	struct append_job *append = container_of(job, struct append_job, job);

	return disk_append(disk, (const void *)append->entries.data,
			   append->entries.len / sizeof(struct disk_entry));
}

static void append_free(struct append_job *append)
{
	buf_deinit(&append->entries);
	buf_deinit(&append->requests);
	free(append);
}

static void append_done(struct core_io *backend, struct job *job)
{
	struct append_job *append = container_of(job, struct append_job, job);
	const struct request *v = (const void *)append->requests.data;
	size_t n = append->requests.len / sizeof(*v);

	for (size_t i = 0; i < n; i++) {
		const struct request *r = &v[job->status < 0 ? n - 1 - i : i];

		r->cb(r->req, io_code(job->status));
	}
	append_free(append);
}

static int add_entries(struct append_job *append, const struct raft_entry *entries, unsigned n,
		       const struct request *request)
{
	if (buf_reserve(&append->entries, n * sizeof(struct disk_entry)) < 0 ||
	    buf_append(&append->requests, request, sizeof(*request)) < 0)
		return RAFT_NOMEM;
	for (unsigned i = 0; i < n; i++) {
		const struct disk_entry entry = { .term = entries[i].term,
						  .type = (uint8_t)entries[i].type,
						  .data = entries[i].buf.base,
						  .len = entries[i].buf.len };

		buf_append(&append->entries, &entry, sizeof(entry)); /* reserved above */
	}
	return 0;
}

int io_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
	      unsigned n, raft_io_append_cb cb)
{
	const struct request request = { .req = req, .cb = cb };
	struct core_io *backend = io->impl;
	struct job *last = container_of(backend->jobs.prev, struct job, entry);
	struct append_job *append;
	int r;

	if (io_refusal(backend))
		return io_refusal(backend);
	if (!list_empty(&backend->jobs) && last->run == append_run)
		return add_entries(container_of(last, struct append_job, job), entries, n,
				   &request);
	append = malloc(sizeof(*append));
	if (!append)
		return RAFT_NOMEM;
	*append = (struct append_job){
		.job = { .what = "writing the log", .run = append_run, .done = append_done }
	};
	r = add_entries(append, entries, n, &request);
	if (r != 0)
		append_free(append);
	else
		io_disk_add(backend, &append->job);
	return r;
}

struct truncate_job {
	struct job job;
	uint64_t index;
};

static int truncate_run(struct disk *disk, struct job *job)
{
	return disk_truncate(disk, container_of(job, struct truncate_job, job)->index);
}

static void truncate_done(struct core_io *backend, struct job *job)
{
	free(container_of(job, struct truncate_job, job));
}

int io_truncate(struct raft_io *io, raft_index index)
{
	struct core_io *backend = io->impl;
	struct truncate_job *truncation;

	if (io_refusal(backend))
		return io_refusal(backend);
	truncation = malloc(sizeof(*truncation));
	if (!truncation)
		return RAFT_NOMEM;
	*truncation = (struct truncate_job){
		.job = { .what = "truncating the log", .run = truncate_run, .done = truncate_done },
		.index = index
	};
	io_disk_add(backend, &truncation->job);
	return 0;
}
