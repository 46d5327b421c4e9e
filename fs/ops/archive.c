/*
 * archive/: the commands save, restore, check, heal, prune and daily, with their result and dump.
 *
 * The first write with text is the whole path, and returns the verdict. Unlike other commands,
 * these do not wait for a newline or for the close: shells ignore the error of a close, so a failed
 * `printf %s PATH > save` would look good.
 *
 * A reason can contain the path, so it goes only to the user's own `why`, and not to `audit`.
 */
#include "archive/archive.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "folders/folders.h"
#include "fs/caller.h"
#include "fs/text.h"
#include "util/clock.h"
#include "util/plain_text.h"

/* The longest path fits, also in UTF-16 with a byte-order mark and a line ending. */
#define INPUT_MAX (2 * PATH_MAX + 16)

/* ---- the commands ---- */

static const enum archive_command commands[FIXED_NR] = {
	[FIXED_ARCHIVE_SAVE] = ARCHIVE_SAVE,   [FIXED_ARCHIVE_RESTORE] = ARCHIVE_RESTORE,
	[FIXED_ARCHIVE_CHECK] = ARCHIVE_CHECK, [FIXED_ARCHIVE_HEAL] = ARCHIVE_HEAL,
	[FIXED_ARCHIVE_PRUNE] = ARCHIVE_PRUNE, [FIXED_ARCHIVE_DAILY] = ARCHIVE_DAILY,
};

/* A write that waits for its verdict. Once it is posted, only the loop uses it. */
struct command_write {
	struct archive_request rq;
	struct fuse_req *req;
	struct handle *handle;
	size_t written;
	int64_t began_ms;
	char file[CALL_PATH_MAX];
};

static int check_writer(struct archive_request *rq, struct err *e)
{
	const struct command_write *write = container_of(rq, struct command_write, rq);
	const pid_t thread = fuse_req_ctx(write->req)->pid;

	/* The kernel reports an interruption only when the program next runs, which can be after
	 * the next command has arrived. So the pending signals decide. Those of a program outside
	 * our PID namespace are unknown, and there each interruption counts. */
	if (thread == 0 ? fuse_req_interrupted(write->req) : caller_is_stopping(thread))
		return err_set(e, -EINTR,
			       "cancelled, because the calling program was interrupted; repeat the "
			       "command to complete it");
	if (clock_mono_ms() - write->began_ms >= write->handle->fs->request_limit_ms)
		return err_set(e, -ETIMEDOUT, FS_REQUEST_LIMIT_REASON);
	return 0;
}

static void answer_writer(struct archive_request *rq, int status, const struct err *e)
{
	struct command_write *write = container_of(rq, struct command_write, rq);
	struct fs *fs = write->handle->fs;

	atomic_store(&write->handle->failed, status);
	call_forget_seen(fs, fuse_req_ctx(write->req)->pid);
	if (status < 0) {
		why_add(fs->why, rq->who.uid, rq->who.program, write->file, status, e->msg);
		fuse_reply_err(write->req, -status);
	} else {
		fuse_reply_write(write->req, write->written);
	}
	handle_unref(write->handle);
	free(write);
}

/* Starts the command with the first @length bytes of @line. Returns CALL_LATER or -ENOMEM. */
static int post_command(struct call *call, struct handle *handle, const char *line, size_t length,
			size_t written)
{
	struct command_write *write = calloc(1, sizeof(*write));
	struct fs *fs = call->fs;

	if (!write)
		return -ENOMEM;
	write->rq.command = commands[fixed_of(handle->ino)];
	/* A path that is cut here is still too long, so the job refuses it. */
	snprintf(write->rq.line.s, sizeof(write->rq.line.s), "%.*s", (int)length, line);
	call_who(call->req, &write->rq.who);
	write->rq.mount_point = fs_connection(fs->mountpoint) < 0 ? fs->mountpoint : NULL;
	write->rq.content = folders_content(fs->folders);
	write->rq.check = check_writer;
	write->rq.done = answer_writer;
	write->req = call->req;
	write->handle = handle_ref(handle);
	write->written = written;
	write->began_ms = clock_mono_ms();
	snprintf(write->file, sizeof(write->file), "%s", call_path(call));
	handle->written = true;
	handle->base = length;
	archive_post(fs->opt.archive, &write->rq);
	return CALL_LATER;
}

static int refuse_input(struct call *call, const char *reason)
{
	return call_refuse(call, -EINVAL,
			   "%s: write one line with the absolute path of the archive, as in: echo "
			   "/mnt/usb/pinfs > %s",
			   reason, call_path(call));
}

/* Acts on @text, which is all that was written so far. Only line endings may follow the path. */
static int take_text(struct call *call, struct handle *handle, const char *text, size_t written)
{
	const size_t length = handle->written ? handle->base : strcspn(text, "\n");
	const char *rest = text + strnlen(text, length);

	if (rest[strspn(rest, "\n")] != '\0')
		return refuse_input(call, handle->written
					      ? "the command has run, and further text is ignored"
					      : "the input has several lines");
	if (handle->written || text[0] == '\0') /* A byte-order mark can arrive by itself. */
		return 0;
	return post_command(call, handle, text, length, written);
}

static int write_command(struct call *call, struct handle *handle, const void *data, size_t n,
			 uint64_t off)
{
	struct buf text = BUF_INIT(0);
	int r = handle_failed(handle);

	if (r < 0)
		return r;
	if (n > INPUT_MAX - handle->text.len)
		return handle_abort(handle, refuse_input(call, "the input is too long for a path"));
	if (buf_append(&handle->text, data, n) < 0)
		return handle_abort(handle, -ENOMEM);
	r = plain_text_decode(handle->text.data, handle->text.len, &text, NULL);
	if (r == -EINVAL)
		refuse_input(call, "the input is not text in UTF-8 or UTF-16");
	else if (r < 0 || buf_terminate(&text) < 0)
		r = -ENOMEM;
	else
		r = take_text(call, handle, (const char *)text.data, n);
	buf_deinit(&text);
	return r < 0 ? handle_abort(handle, r) : r;
}

static int flush_command(struct call *call, struct handle *handle)
{
	if (call->closing != CLOSE_LAST || handle->written || handle->aborted)
		return 0;
	return refuse_input(call, "the input is empty");
}

const struct node_ops ops_archive_command = {
	.attr = fixed_attr,
	.write = write_command,
	.flush = flush_command,
};

/* ---- daily: a command that can also be read ---- */

static int render_daily(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	return archive_daily_render(call->fs->opt.archive, out);
}

static int open_daily(struct call *call, uint64_t ino, struct handle *handle)
{
	return open_writes(handle->flags) ? 0 : text_open(call, ino, handle);
}

static int flush_daily(struct call *call, struct handle *handle)
{
	return open_writes(handle->flags) ? flush_command(call, handle) : 0;
}

const struct node_ops ops_archive_daily = {
	.revised = true,
	.render = render_daily,
	.attr = text_attr,
	.open = open_daily,
	.read = text_read,
	.write = write_command,
	.flush = flush_daily,
};

/* ---- result ---- */

static int render_archive_result(struct call *call, uint64_t ino, struct buf *out,
				 int64_t *ret_mtime_ns)
{
	struct archive_job *job = archive_latest(call->fs->opt.archive).job;
	const int r = archive_job_render(job, out);

	archive_job_unref(job);
	return r;
}
TEXT_OPS(archive_result);

/* ---- dump: each job has its own revision, which lasts while a program has it open ---- */

struct archive_reader {
	struct list link; /* entry in fs->archive_readers */
	struct archive_latest source;
};

static uint64_t dump_node(const struct archive_latest *source)
{
	return node_with_revision(fixed_id(FIXED_ARCHIVE_DUMP),
				  1 + source->number % NODE_CONTENT_MASK);
}

/* Finds the job whose dump the node @ino shows, and adds a reference to it. Returns 0, -ENOENT if
 * the last job has no dump, or -ESTALE if the revision is gone. */
static int find_dump(struct fs *fs, uint64_t ino, struct archive_latest *ret)
{
	struct archive_latest latest;

	list_each_entry (struct archive_reader, reader, &fs->archive_readers, link) {
		if (dump_node(&reader->source) != ino)
			continue;
		*ret = reader->source;
		archive_job_ref(ret->job);
		return 0;
	}
	latest = archive_latest(fs->opt.archive);
	if (latest.job && archive_job_dump(latest.job) &&
	    (!node_is_revision(ino) || ino == dump_node(&latest))) {
		*ret = latest;
		return 0;
	}
	archive_job_unref(latest.job);
	return node_is_revision(ino) ? -ESTALE : -ENOENT;
}

static int attr_dump(struct call *call, uint64_t ino, struct stat *st)
{
	struct archive_latest source;
	const int r = find_dump(call->fs, ino, &source);

	if (r < 0)
		return r;
	node_stat(call->fs, ino, CLASS_SECRET, archive_job_dump(source.job)->len, source.started_ns,
		  st);
	call->node = dump_node(&source);
	archive_job_unref(source.job);
	return 0;
}

static int open_dump(struct call *call, uint64_t ino, struct handle *handle)
{
	struct archive_reader *reader = calloc(1, sizeof(*reader));
	const int r = reader ? find_dump(call->fs, ino, &reader->source) : -ENOMEM;

	if (r < 0) {
		free(reader);
		return r;
	}
	list_add(&call->fs->archive_readers, &reader->link);
	handle->archive_reader = reader;
	return 0;
}

static ssize_t read_dump(struct call *call, struct handle *handle, void *out, size_t n,
			 uint64_t off)
{
	const struct spool *dump = archive_job_dump(handle->archive_reader->source.job);

	return (ssize_t)spool_read(dump, out, n, off);
}

static void release_dump(struct handle *handle)
{
	struct archive_reader *reader = handle->archive_reader;

	if (!reader)
		return;
	list_del(&reader->link);
	archive_job_unref(reader->source.job);
	free(reader);
}

const struct node_ops ops_archive_dump = {
	.attr = attr_dump,
	.open = open_dump,
	.read = read_dump,
	.release = release_dump,
};

/* ---- the folder ---- */

static int lookup_archive(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	const int r = fixed_lookup(call, dir, name, ret);

	/* The file is absent rather than empty, so that no copy of it passes for a backup. */
	if (r == -ENOENT && strcmp(name, fixed_files[FIXED_ARCHIVE_DUMP].name) == 0)
		return call_refuse(call, r,
				   "there is a dump only after a command has read or written a "
				   "snapshot, as in: echo FOLDER/TIME.car > archive/check");
	/* The kernel locks an inode during a write. With a shared one, a second command would wait
	 * there, and could be neither refused nor interrupted. */
	if (r == 0 && node_ops(ret->st.st_ino) == &ops_archive_command)
		ret->node = retry_private_node(&call->fs->retries, ret->st.st_ino);
	return r;
}

static int next_archive(struct call *call, uint64_t dir, struct node_list *list,
			struct node_entry *ret)
{
	const int r = fixed_next(call, dir, list, ret);

	/* The dump is the last entry, so the listing ends if there is none. */
	if (r == 0 && ret->cookie == FIXED_ARCHIVE_DUMP)
		return attr_dump(call, ret->st.st_ino, &ret->st);
	return r;
}

const struct node_ops ops_archive = {
	.attr = fixed_attr,
	.lookup = lookup_archive,
	.next = next_archive,
};
