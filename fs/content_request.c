#include "fs/content_request.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/caller.h"
#include "fs/content_rights.h"
#include "fs/dispatch.h"
#include "util/container.h"

_Static_assert(CONTENT_ROOT == 1 && CONTENT_NODE_BITS == NODE_KIND_SHIFT,
	       "FILES_ROOT is the root of content/");

uint64_t content_request_node(fuse_ino_t ino)
{
	return ino & (((uint64_t)1 << CONTENT_NODE_BITS) - 1);
}

/* Returns false for the errors that programs expect, and that need no explanation in `why`. */
static bool needs_reason(int r)
{
	static const int all[] = { ENOENT, ESTALE, EINTR, ENOTDIR, EINVAL, EEXIST, ENOTEMPTY };

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		if (r == -all[i])
			return false;
	return true;
}

/* Records the reason for the error @r in the file `why`. */
static void explain(struct content_request *request, int r)
{
	/* task.error can be left over from an earlier run of the task. */
	const char *reason = request->task.error.code == r ? request->task.error.msg : strerror(-r);
	struct buf path = BUF_INIT(0);
	struct cluster_who who;

	call_who(request->req, &who);
	if (buf_str(&path, "files") == 0 && content_path(&request->task, &path) == 0) {
		if (r == -EPERM) /* A refused change also goes to the audit log, as in pins/. */
			fs_record(request->fs, &who, (const char *)path.data, r, reason);
		else
			why_add(request->fs->why, who.uid, who.program, (const char *)path.data, r,
				reason);
	}
	buf_deinit(&path);
}

/* Performs one run of the request's task, and answers the kernel if the operation fails. */
static int run(struct content_task *task)
{
	struct content_request *request = container_of(task, struct content_request, task);
	int r;

	task->interrupted = fuse_req_interrupted(request->req) &&
			    caller_is_stopping(fuse_req_ctx(request->req)->pid);
	/* serve() answers the kernel, and the program may then end. So this cannot come later. A
	 * close has no calling thread, and close(2) has already returned. */
	if (task->changes && !task->closes)
		call_forget_seen(request->fs, task->caller.thread);
	r = request->serve(request);
	if (r < 0) {
		if (needs_reason(r))
			explain(request, r);
		fuse_reply_err(request->req, -r);
	}
	return r;
}

static void end(struct content_task *task)
{
	struct content_request *request = container_of(task, struct content_request, task);

	buf_deinit(&request->reply);
	free(request);
}

static void program_of(struct content_task *task, char *out, size_t cap)
{
	caller_program(task->caller.thread, out, cap);
}

static pid_t process_of(struct content_task *task)
{
	return caller_thread_group(task->caller.thread);
}

static bool is_rm(struct content_task *task)
{
	char program[32];

	program_of(task, program, sizeof(program));
	return strcmp(program, "rm") == 0;
}

static bool removes_trees(struct content_task *task)
{
	return is_rm(task) && caller_is_recursive(task->caller.thread);
}

static enum caller_intent intent_of(struct content_task *task)
{
	const struct fs *fs = container_of(task, struct content_request, task)->fs;
	struct buf path = BUF_INIT(0);
	char program[32];
	enum copy_role role = COPY_MAYBE_SOURCE;

	program_of(task, program, sizeof(program));
	if (strcmp(program, "rm") == 0)
		return INTENT_REMOVE;
	if (strcmp(program, "cp") != 0 && strcmp(program, "mv") != 0 &&
	    strcmp(program, "install") != 0)
		return INTENT_UNKNOWN;
	if (content_path(task, &path) == 0)
		role = caller_copy_role(task->caller.thread, fs->opt.mountpoint,
					(const char *)path.data);
	buf_deinit(&path);
	if (role == COPY_MAYBE_FOLDER) /* A guessed file would let the command replace a folder. */
		return INTENT_UNKNOWN;
	return role == COPY_TARGET ? INTENT_REPLACE : INTENT_COPY;
}

static bool may_overwrite(struct content_task *task)
{
	const struct fs *fs = container_of(task, struct content_request, task)->fs;
	struct buf path = BUF_INIT(0);
	char program[32];
	bool may;

	program_of(task, program, sizeof(program));
	may = strcmp(program, "cp") == 0 &&
	      (content_path(task, &path) < 0 ||
	       caller_may_overwrite(task->caller.thread, fs->opt.mountpoint,
				    (const char *)path.data));
	buf_deinit(&path);
	return may;
}

/* Returns 0 if the mount accepts changes and the caller has the right to change pins. Otherwise
 * returns -errno. */
static int may_change(fuse_req_t req, uint64_t ino, const char *name)
{
	CALL(req, ino);
	int r;

	call_set_path(&call, fixed_id(FIXED_FILES_LINK), name);
	r = call_may_change(&call);
	if (r == 0)
		r = content_rights_check(&call);
	call_end(&call);
	return r;
}

struct content_request *content_request_new_with_string(fuse_req_t req, fuse_ino_t ino,
							const char *name, const char **string,
							enum content_access access,
							content_request_serve serve)
{
	const size_t name_bytes = strlen(name) + 1;
	const size_t string_bytes = string ? strlen(*string) + 1 : 0;
	struct content_request *request = calloc(1, sizeof(*request) + name_bytes + string_bytes);
	int r = request ? 0 : -ENOMEM;

	if (request && access == ACCESS_CHANGE)
		r = may_change(req, ino, name);
	if (r < 0) {
		free(request);
		fuse_reply_err(req, -r);
		return NULL;
	}
	request->fs = fuse_req_userdata(req);
	request->req = req;
	request->serve = serve;
	request->task.run = run;
	request->task.end = end;
	request->task.caller = (struct task_caller){
		.thread = fuse_req_ctx(req)->pid,
		.uid = fuse_req_ctx(req)->uid,
		.is_guest = content_rights_is_guest(request->fs, req),
		.get_program = program_of,
		.get_process = process_of,
		.is_rm = is_rm,
		.removes_trees = removes_trees,
		.get_intent = intent_of,
		.may_overwrite = may_overwrite,
	};
	request->task.changes = access != ACCESS_READ;
	request->task.node = content_request_node(ino);
	request->task.name = memcpy(request->strings, name, name_bytes);
	if (string)
		*string = memcpy(request->strings + name_bytes, *string, string_bytes);
	return request;
}

struct content_request *content_request_new(fuse_req_t req, fuse_ino_t ino, const char *name,
					    enum content_access access, content_request_serve serve)
{
	return content_request_new_with_string(req, ino, name, NULL, access, serve);
}
