/*
 * ipfs/free takes the name of a folder in files/, gives up its earlier versions, and frees their
 * space. The write waits for that as a task of content/, which has no deadline and can be
 * interrupted.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "content/operations.h"
#include "folders/folders.h"
#include "fs/caller.h"
#include "fs/text.h"
#include "fs/written_name.h"
#include "util/container.h"

#define INPUT_MAX 4096 /* enough for the longest name with escapes, in UTF-16 */

struct free_request {
	struct content_task task;
	struct free_order order;
	struct buf names;
	struct handle *handle;
	fuse_req_t req;
	size_t written; /* the size of the write to answer, or 0 for a close */
};

static int run(struct content_task *task)
{
	struct free_request *request = container_of(task, struct free_request, task);
	struct handle *handle = request->handle;
	int r;

	task->interrupted = fuse_req_interrupted(request->req) &&
			    caller_is_stopping(fuse_req_ctx(request->req)->pid);
	r = content_free_versions(task, &request->order);
	if (r == CONTENT_WAIT)
		return r;
	if (r < 0) {
		atomic_store(&handle->failed, r);
		fs_record(handle->fs, &handle->who, "ipfs/free", r,
			  task->error.code == r ? task->error.msg : strerror(-r));
	}
	call_forget_seen(handle->fs, fuse_req_ctx(request->req)->pid);
	if (r == 0 && request->written > 0)
		fuse_reply_write(request->req, request->written);
	else
		fuse_reply_err(request->req, -r);
	return r;
}

static void end(struct content_task *task)
{
	struct free_request *request = container_of(task, struct free_request, task);

	handle_unref(request->handle);
	buf_deinit(&request->names);
	free(request);
}

/* Takes the written line from @handle. Returns CALL_LATER, 0 if it is empty, or -errno. */
static int start(struct call *call, struct handle *handle, size_t written)
{
	struct free_request *request = NULL;
	struct buf names = BUF_INIT(0);
	struct err e = { 0 };
	int r = written_name_read(handle->text.data, handle->text.len, &names, &e);

	handle->text.len = 0;
	if (r == 0 && names.len > 0) {
		request = calloc(1, sizeof(*request));
		r = request ? 0 : err_set(&e, -ENOMEM, "out of memory");
	}
	if (!request) {
		buf_deinit(&names);
		return r < 0 ? call_refuse(call, handle_abort(handle, r), "%s", e.msg) : 0;
	}
	*request = (struct free_request){
		.task = { .run = run, .end = end, .name = "", .changes = true },
		.order = { .names = &request->names,
			   .caller = { .uid = handle->who.uid, .pid = handle->who.pid } },
		.names = names,
		.handle = handle_ref(handle),
		.req = call->req,
		.written = written,
	};
	strcpy(request->order.caller.program, handle->who.program);
	content_post(folders_content(call->fs->folders), &request->task);
	return CALL_LATER;
}

/* A complete line takes effect at once, so that the shell reports its error. */
static int write_name(struct call *call, struct handle *handle, const void *data, size_t n,
		      uint64_t off)
{
	int r = handle_failed(handle);

	if (r < 0)
		return r;
	if (n > INPUT_MAX - handle->text.len)
		return call_refuse(call, handle_abort(handle, -EINVAL),
				   "too much input: write one name directly in files/");
	r = buf_append(&handle->text, data, n);
	if (r < 0)
		return r;
	return memchr(data, '\n', n) ? start(call, handle, n) : 0;
}

static bool has_unfinished_line(const struct handle *handle)
{
	return handle->text.len > 0 && !handle_failed(handle);
}

static int flush_name(struct call *call, struct handle *handle)
{
	int r;

	if (call->closing == CLOSE_KILLED)
		handle->text.len = 0;
	if (call->closing == CLOSE_COPY || !has_unfinished_line(handle))
		return 0;
	r = call_may_change(call);
	return r < 0 ? r : start(call, handle, 0);
}

static void release_name(struct handle *handle)
{
	if (has_unfinished_line(handle))
		handle_record(
		    handle, -EINVAL,
		    "nothing was freed, because the name was not complete when its writer "
		    "ended: end it with a newline");
}

/* The text is empty, and so copies of the mount write nothing back. Having a text gives each writer
 * a private node (retry.h), so that a second one does not wait for the kernel's lock, where Ctrl-C
 * would not reach it. */
static int render_free(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	*ret_mtime_ns = call->fs->started_ns;
	return 0;
}
TEXT_OPS(free, .revised = true, .write = write_name, .flush = flush_name, .release = release_name);
