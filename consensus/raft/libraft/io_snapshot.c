/* Writes snapshots, and reads them for members that need one. */
#include <errno.h>
#include <stdlib.h>

#include "consensus/raft/libraft/io_internal.h"
#include "consensus/raft/libraft/message.h"
#include "util/container.h"

#define LOG_AREA "raft"
#include "util/log.h"

/* ---- writing a snapshot ---- */

/* Taking a snapshot: its data are written in parallel to the job queue, and adopting them as the
 * newest snapshot is a job. Installing one is a single job, because entries appended after it must
 * follow it in the log. */
struct put {
	struct job job;
	uv_work_t write;
	struct core_io *backend;
	struct raft_io_snapshot_put *req;
	raft_io_snapshot_put_cb cb;
	unsigned trailing; /* entries to keep in the log; 0: clear the log, and continue after the
			      snapshot */
	struct disk_snapshot stored;
	struct buf configuration;
	const void *data; /* from libraft */
	int status;
	struct err e;
};

static void finish_put(struct put *put, int status)
{
	raft_io_snapshot_put_cb cb = put->cb;
	struct raft_io_snapshot_put *req = put->req;

	put->backend->putting = false;
	buf_deinit(&put->configuration);
	free(put);
	cb(req, io_code(status));
}

static int adopt_run(struct disk *disk, struct job *job)
{
	const struct put *put = container_of(job, struct put, job);

	return disk_snapshot_adopt(
	    disk, put->stored.index > put->trailing ? put->stored.index - put->trailing + 1 : 1);
}

static int install_run(struct disk *disk, struct job *job)
{
	struct put *put = container_of(job, struct put, job);
	int r = disk_snapshot_write(disk, &put->stored, put->data, put->stored.len, NULL);

	return r < 0 ? r : disk_snapshot_adopt(disk, 0);
}

static void put_done(struct core_io *backend, struct job *job)
{
	struct put *put = container_of(job, struct put, job);

	if (job->status == 0)
		backend->snapshot_bytes = put->stored.len;
	finish_put(put, job->status);
}

static void write_run(uv_work_t *work)
{
	struct put *put = container_of(work, struct put, write);
	const struct core_io_options *opt = &put->backend->opt;
	struct spool image = { 0 };

	if (opt->image) {
		put->status = opt->image(opt->arg, &image);
		put->data = image.data;
		put->stored.len = image.len;
	}
	if (put->status < 0)
		err_sys(&put->e, put->status, "reading the pinset");
	else
		put->status = disk_snapshot_write(opt->disk, &put->stored, put->data,
						  put->stored.len, &put->e);
	spool_deinit(&image);
}

static void write_after(uv_work_t *work, int status)
{
	struct put *put = container_of(work, struct put, write);
	struct core_io *backend = put->backend;

	if (put->status == 0) {
		io_disk_add(backend, &put->job);
	} else {
		log_warn("could not take a snapshot, keeping the log: %s", put->e.msg);
		finish_put(put, put->status);
	}
	io_work_done(backend);
}

int io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
		    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
	struct core_io *backend = io->impl;
	struct put *put;

	if (io_refusal(backend) || backend->putting)
		return io_refusal(backend) ? io_refusal(backend) : RAFT_BUSY;
	put = calloc(1, sizeof(*put));
	if (!put)
		return RAFT_NOMEM;
	if (message_put_configuration(&snapshot->configuration, &put->configuration) < 0) {
		buf_deinit(&put->configuration);
		free(put);
		return RAFT_NOMEM;
	}
	backend->putting = true;
	put->backend = backend;
	put->req = req;
	put->cb = cb;
	put->trailing = trailing;
	put->stored = (struct disk_snapshot){ .index = snapshot->index,
					      .term = snapshot->term,
					      .configuration_index = snapshot->configuration_index,
					      .configuration = put->configuration.data,
					      .configuration_len = put->configuration.len };
	if (snapshot->n_bufs > 0) {
		put->data = snapshot->bufs[0].base;
		put->stored.len = snapshot->bufs[0].len;
	}
	put->job = (struct job){ .what = trailing ? "adopting a snapshot" : "writing a snapshot",
				 .run = trailing ? adopt_run : install_run,
				 .done = put_done };
	if (trailing == 0)
		io_disk_add(backend, &put->job);
	else
		io_queue_work(backend, &put->write, write_run, write_after);
	return 0;
}

/* ---- reading a snapshot ---- */

int io_snapshot_make(const struct disk_snapshot *stored, void *data, struct raft_snapshot **ret)
{
	struct raft_snapshot *made = raft_calloc(1, sizeof(*made));
	struct raft_buffer *bufs = raft_malloc(sizeof(*bufs));
	int r = -ENOMEM;

	if (made && bufs)
		r = message_configuration(stored->configuration, stored->configuration_len,
					  &made->configuration);
	if (r < 0) {
		raft_free(bufs);
		raft_free(made);
		raft_free(data);
		return r;
	}
	*bufs = (struct raft_buffer){ .base = data, .len = stored->len };
	made->index = stored->index;
	made->term = stored->term;
	made->configuration_index = stored->configuration_index;
	made->bufs = bufs;
	made->n_bufs = 1;
	*ret = made;
	return 0;
}

struct reading {
	uv_work_t work;
	struct core_io *backend;
	struct raft_io_snapshot_get *req;
	raft_io_snapshot_get_cb cb;
	struct disk_snapshot *stored;
	void *data;
	int status;
	struct err e;
};

static void get_run(uv_work_t *work)
{
	struct reading *reading = container_of(work, struct reading, work);

	reading->status = disk_snapshot_read(reading->backend->opt.disk, &reading->stored,
					     &reading->data, &reading->e);
}

static void get_after(uv_work_t *work, int status)
{
	struct reading *reading = container_of(work, struct reading, work);
	struct core_io *backend = reading->backend;
	struct raft_snapshot *snapshot = NULL;
	int r = reading->status;

	if (r == 0)
		r = io_snapshot_make(reading->stored, reading->data, &snapshot);
	else if (r != -ENOENT)
		log_warn("could not read the snapshot: %s", reading->e.msg);
	reading->cb(reading->req, snapshot, io_code(r));
	free(reading->stored);
	free(reading);
	io_work_done(backend);
}

int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
		    raft_io_snapshot_get_cb cb)
{
	struct core_io *backend = io->impl;
	struct reading *reading;

	if (io_refusal(backend))
		return io_refusal(backend);
	reading = calloc(1, sizeof(*reading));
	if (!reading)
		return RAFT_NOMEM;
	reading->backend = backend;
	reading->req = req;
	reading->cb = cb;
	io_queue_work(backend, &reading->work, get_run, get_after);
	return 0;
}
