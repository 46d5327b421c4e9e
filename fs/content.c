/*
 * files/: the table of all handlers of kernel requests. Those for nodes below files/ become tasks
 * of content/, and all others go to dispatch.c. FUSE thread, apart from what the tasks run.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/versions/versions.h"
#include "content/content.h"
#include "fs/caller.h"
#include "fs/content_rights.h"
#include "fs/dispatch.h"
#include "fs/requests.h"
#include "util/clock.h"

/* For a stop to store what is pending. The rest of it needs some of its ten seconds, too. */
#define FLUSH_MS 4000

/* ---- start and stop ---- */

static void expire_name(void *fs, uint64_t folder, const char *name)
{
	requests_expire_name(fs, node_id(KIND_CONTENT, folder), name);
}

int fs_start_files(struct fs *fs, struct content **ret, struct err *e)
{
	const struct cluster_options *opt = cluster_options(fs->cluster);
	struct content_options content = { .store = fs->store, .expire_name = expire_name };
	int r;

	if (opt->kubo)
		content.kubo = opt->kubo_config;
	if (opt->kubo && !fs->opt.read_only)
		content.data_folder = opt->data_folder;
	files_cluster(fs, &content.cluster);
	r = content_new(&content, &fs->content, e);
	if (r == 0)
		*ret = fs->content;
	return r;
}

/* The peer has the last answer, so that health/problems and the metrics never wait for content/. */
void files_tick(struct fs *fs)
{
	struct buf problems = BUF_INIT(0);
	int names = content_problems(fs->content, &problems);

	if (names >= 0)
		versions_set_unstored(fs->cluster, (uint64_t)names, &problems);
	buf_deinit(&problems);
	if (!atomic_load(&fs->frozen))
		content_start_merges(fs->content);
}

bool fs_flush(struct fs *fs)
{
	if (fs->running && !store_broken(fs->store) && clock_mono_ms() < fs->frozen_ms + FLUSH_MS &&
	    (!content_flush(fs->content, fs->frozen_ms) || versions_are_being_shared(fs->cluster)))
		return false;
	atomic_store(&fs->flushed, true);
	return true;
}

void files_note_pinset(struct fs *fs)
{
	content_note_pinset(fs->content);
}

void files_end_waits(struct fs *fs)
{
	content_stop(fs->content);
}

void files_stop(struct fs *fs)
{
	content_free(fs->content);
	fs->content = NULL;
}

/* ---- tasks ---- */

_Static_assert(CONTENT_ROOT == 1 && CONTENT_NODE_BITS == NODE_KIND_SHIFT,
	       "FILES_ROOT is the root of content/");

/* A request of the kernel. */
struct ask {
	struct content_task task;
	struct fs *fs;
	struct fuse_req *req;
	int (*work)(struct content_task *t); /* returns 0, CONTENT_WAIT or an error */
	void (*reply)(struct ask *a);
	bool plus; /* a listing with attributes */
	char name[];
};

static uint64_t content_number(fuse_ino_t ino)
{
	return ino & (((uint64_t)1 << CONTENT_NODE_BITS) - 1);
}

/* Errors that programs expect, and that say all. */
static bool needs_reason(int r)
{
	static const int all[] = { ENOENT, ESTALE, EINTR, ENOTDIR, EINVAL, EEXIST, ENOTEMPTY };

	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		if (r == -all[i])
			return false;
	return true;
}

static void explain(struct ask *a, int r)
{
	/* that of an earlier failure may have stayed */
	const char *reason = a->task.error.code == r ? a->task.error.msg : strerror(-r);
	struct buf path = BUF_INIT(0);
	struct cluster_who who;

	call_who(a->req, &who);
	if (buf_str(&path, "files") == 0 && content_path(&a->task, &path) == 0) {
		if (r == -EPERM) /* a refused change is in the audit, as for pins/ */
			fs_record(a->fs, &who, (const char *)path.data, r, reason);
		else
			why_add(a->fs->why, who.uid, who.program, (const char *)path.data, r,
				reason);
	}
	buf_deinit(&path);
}

static int run(struct content_task *t)
{
	struct ask *a = container_of(t, struct ask, task);
	int r;

	t->interrupted =
	    fuse_req_interrupted(a->req) && caller_is_stopping(fuse_req_ctx(a->req)->pid);
	r = a->work(t);
	if (r == 0)
		a->reply(a);
	if (r < 0) {
		if (needs_reason(r))
			explain(a, r);
		fuse_reply_err(a->req, -r);
	}
	return r;
}

static void end(struct content_task *t)
{
	struct ask *a = container_of(t, struct ask, task);

	buf_deinit(&t->buf);
	free(a);
}

static void program_of(struct content_task *t, char *out, size_t cap)
{
	caller_program(t->thread, out, cap);
}

static bool is_rm(struct content_task *t)
{
	char program[32];

	program_of(t, program, sizeof(program));
	return strcmp(program, "rm") == 0;
}

static bool removes_trees(struct content_task *t)
{
	return is_rm(t) && caller_is_recursive(t->thread);
}

static int may_change(fuse_req_t req, uint64_t ino, const char *name)
{
	CALL(req, ino);
	int r;

	call_set_path(&c, fixed_id(FIXED_FILES_LINK), name);
	r = call_may_change(&c);
	if (r == 0)
		r = content_rights_check(&c);
	call_end(&c);
	return r;
}

enum access {
	READS,  /* can be answered at once, if the cache has what it needs */
	WRITES, /* through an open file */
	CHANGES
};

/* NULL: it was answered, because it may not change anything, or for lack of memory. */
static struct ask *ask_new(fuse_req_t req, uint64_t ino, const char *name, enum access access,
			   int (*work)(struct content_task *t), void (*reply)(struct ask *a))
{
	size_t n = strlen(name) + 1;
	struct ask *a = calloc(1, sizeof(*a) + n);
	int r = !a ? -ENOMEM : access == CHANGES ? may_change(req, ino, name) : 0;

	if (r < 0) {
		free(a);
		fuse_reply_err(req, -r);
		return NULL;
	}
	a->task.changes = access != READS;
	a->task.run = run;
	a->task.end = end;
	a->task.node = content_number(ino);
	a->task.thread = fuse_req_ctx(req)->pid;
	a->task.name = memcpy(a->name, name, n);
	a->fs = fuse_req_userdata(req);
	a->task.uid = fuse_req_ctx(req)->uid;
	a->task.is_guest = content_rights_is_guest(a->fs, req);
	a->task.caller_program = program_of;
	a->task.caller_is_rm = is_rm;
	a->task.caller_removes_trees = removes_trees;
	a->req = req;
	a->work = work;
	a->reply = reply;
	return a;
}

/* ---- replies ---- */

static void reply_ok(struct ask *a)
{
	fuse_reply_err(a->req, 0);
}

static struct fuse_entry_param entry_param_of(const struct ask *a)
{
	const struct content_node *n = &a->task.found;
	struct fuse_entry_param e = {
		.ino = node_id(KIND_CONTENT, n->st.st_ino),
		.generation = 1,
		.attr = n->st,
		.attr_timeout = n->attr_timeout,
		.entry_timeout = n->name_timeout,
	};

	e.attr.st_ino = node_id(KIND_CONTENT, n->shown_number);
	content_rights_show(a->fs, a->req, n, &e);
	return e;
}

static void reply_entry(struct ask *a)
{
	struct fuse_entry_param e = entry_param_of(a);

	if (fuse_reply_entry(a->req, &e) < 0) /* the program was killed meanwhile */
		content_forget(a->task.content, a->task.found.st.st_ino, 1);
}

static void reply_attr(struct ask *a)
{
	struct fuse_entry_param e = entry_param_of(a);

	fuse_reply_attr(a->req, &e.attr, e.attr_timeout);
}

static void reply_text(struct ask *a)
{
	fuse_reply_readlink(a->req, (const char *)a->task.buf.data);
}

static void reply_bytes(struct ask *a)
{
	fuse_reply_buf(a->req, (const char *)a->task.buf.data, a->task.buf.len);
}

static void reply_written(struct ask *a)
{
	fuse_reply_write(a->req, a->task.buf.len);
}

static struct fuse_file_info info_of(const struct ask *a)
{
	/* A node is one version of a file, or a file that only this mount changes, so the kernel
	 * keeps its pages. */
	return (struct fuse_file_info){ .fh = (uint64_t)(uintptr_t)a->task.open,
					.direct_io = a->task.uncached,
					.keep_cache = !a->task.uncached,
					.noflush = !open_writes(a->task.flags) };
}

static void reply_open(struct ask *a)
{
	struct fuse_file_info fi = info_of(a);
	struct fuse_bufvec bytes = FUSE_BUFVEC_INIT(a->task.buf.len);

	bytes.buf[0].mem = a->task.buf.data;
	if (a->task.buf.len > 0) /* This saves the request that would read them. */
		fuse_lowlevel_notify_store(a->fs->session, node_id(KIND_CONTENT, a->task.node), 0,
					   &bytes, FUSE_BUF_NO_SPLICE);
	if (fuse_reply_open(a->req, &fi) < 0)
		content_close(&a->task);
}

static void reply_create(struct ask *a)
{
	struct fuse_file_info fi = info_of(a);
	struct fuse_entry_param e = entry_param_of(a);

	if (fuse_reply_create(a->req, &e, &fi) < 0) {
		content_close(&a->task);
		content_forget(a->task.content, a->task.found.st.st_ino, 1);
	}
}

/* Without nodes: the kernel looks up the entries whose attributes a program needs. */
static int work_listing(struct content_task *t)
{
	const struct ask *a = container_of(t, struct ask, task);
	struct fuse_entry_param e = { .attr.st_ino = UINT32_MAX };
	int r = content_list(t);
	char name[NAME_MAX + 1], *to;
	size_t used = 0, left, n;

	if (r == 0 && a->plus)
		r = content_expect(t);
	if (r == 0)
		r = buf_reserve(&t->buf, t->size);
	for (uint64_t i = t->off; r == 0 && i < t->off + CONTENT_PAGE &&
				  content_entry(t->open, i, name, &e.attr.st_mode);
	     i++, used += n) {
		to = (char *)t->buf.data + used;
		left = t->size - used;
		n = a->plus ? fuse_add_direntry_plus(a->req, to, left, name, &e, (off_t)i + 1)
			    : fuse_add_direntry(a->req, to, left, name, &e.attr, (off_t)i + 1);
		if (n > left)
			break;
	}
	t->buf.len = used;
	return r;
}

/* ---- handlers ---- */

#define OTHERS(verb, args)                                                                         \
	if (node_kind(ino) != KIND_CONTENT) {                                                      \
		do_##verb args;                                                                    \
		return;                                                                            \
	}

/* The last arguments set what the task needs. */
#define TASK(name, access, work, reply, ...)                                                       \
	do {                                                                                       \
		struct ask *a = ask_new(req, ino, name, access, work, reply);                      \
		struct content_task *t = a ? &a->task : NULL;                                      \
                                                                                                   \
		if (!t)                                                                            \
			return;                                                                    \
		__VA_ARGS__;                                                                       \
		t->st.st_mode = content_rights_mode(a->fs, req, t->st.st_mode);                    \
		requests_post_task(a->fs, t);                                                      \
	} while (0)

#define ROUTE(verb, params, args, ...)                                                             \
	static void route_##verb params                                                            \
	{                                                                                          \
		OTHERS(verb, args)                                                                 \
		TASK(__VA_ARGS__);                                                                 \
	}

static struct content_open *open_of(const struct fuse_file_info *fi)
{
	return (struct content_open *)(uintptr_t)fi->fh;
}

static int work_forget(struct content_task *t)
{
	content_forget(t->content, t->node, t->off);
	return 0;
}

static void reply_none(struct ask *a)
{
	fuse_reply_none(a->req);
}
ROUTE(forget, (fuse_req_t req, fuse_ino_t ino, uint64_t n), (req, ino, n), "", READS, work_forget,
      reply_none, t->off = n)
ROUTE(lookup, (fuse_req_t req, fuse_ino_t ino, const char *name), (req, ino, name), name, READS,
      content_lookup, reply_entry, t->may_lease = requests_can_expire(a->fs))

static void route_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	if (ino == FILES_ROOT)
		ino = fixed_id(FIXED_FILES);
	OTHERS(getattr, (req, ino, fi))
	TASK("", READS, content_attr, reply_attr, );
}

static void set_attr(struct content_task *t, const struct stat *st, int set)
{
	t->st = *st;
	/* Changes of the owner and group are ignored, as in the other folders. */
	if (set & FUSE_SET_ATTR_SIZE)
		t->set |= CONTENT_SIZE;
	if (set & FUSE_SET_ATTR_MODE)
		t->set |= CONTENT_MODE;
	if (set & (FUSE_SET_ATTR_MTIME | FUSE_SET_ATTR_MTIME_NOW))
		t->set |= CONTENT_TIME;
	if (set & FUSE_SET_ATTR_MTIME_NOW)
		t->st.st_mtim.tv_nsec = UTIME_NOW;
}

static void route_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int set,
			  struct fuse_file_info *fi)
{
	if (ino == FILES_ROOT) { /* as for the other folders, changes are ignored */
		route_getattr(req, ino, fi);
		return;
	}
	OTHERS(setattr, (req, ino, st, set, fi))
	TASK("", CHANGES, content_set_attr, reply_attr, set_attr(t, st, set),
	     t->open = fi && set & FUSE_SET_ATTR_SIZE ? open_of(fi) : NULL);
}
ROUTE(readlink, (fuse_req_t req, fuse_ino_t ino), (req, ino), "", READS, content_readlink,
      reply_text, )

/* ---- files ---- */

ROUTE(open, (fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi), (req, ino, fi), "",
      open_writes(fi->flags) || fi->flags & O_TRUNC ? CHANGES : READS, content_open_file,
      reply_open, t->flags = fi->flags)
ROUTE(create,
      (fuse_req_t req, fuse_ino_t ino, const char *name, mode_t mode, struct fuse_file_info *fi),
      (req, ino, name, mode, fi), name, CHANGES, content_create, reply_create,
      t->st.st_mode = S_IFREG | mode, t->flags = fi->flags)
ROUTE(read, (fuse_req_t req, fuse_ino_t ino, size_t n, off_t off, struct fuse_file_info *fi),
      (req, ino, n, off, fi), "", READS, content_read, reply_bytes, t->open = open_of(fi),
      t->size = n, t->off = (uint64_t)off)
ROUTE(write,
      (fuse_req_t req, fuse_ino_t ino, const char *p, size_t n, off_t off,
       struct fuse_file_info *fi),
      (req, ino, p, n, off, fi), "", WRITES, content_write, reply_written, t->open = open_of(fi),
      t->off = (uint64_t)off, buf_append(&t->buf, p, n))
ROUTE(fallocate,
      (fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t n, struct fuse_file_info *fi),
      (req, ino, mode, off, n, fi), "", WRITES, content_allocate, reply_ok, t->open = open_of(fi),
      t->flags = mode, t->off = (uint64_t)off, t->size = (size_t)n)
ROUTE(flush, (fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi), (req, ino, fi), "",
      content_open_writes(open_of(fi)) ? WRITES : READS, content_flush_file, reply_ok,
      t->open = open_of(fi))
ROUTE(release, (fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi), (req, ino, fi), "",
      open_writes(fi->flags) ? WRITES : READS, content_close, reply_ok, t->open = open_of(fi),
      t->closes = true)
ROUTE(fsync, (fuse_req_t req, fuse_ino_t ino, int data, struct fuse_file_info *fi),
      (req, ino, data, fi), "", WRITES, content_fsync, reply_ok, t->open = open_of(fi))

/* ---- folders ---- */

static void route_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	CALL(req, ino);
	int r;

	OTHERS(opendir, (req, ino, fi))
	call_set_path(&c, fixed_id(FIXED_FILES_LINK), "");
	r = ino == FILES_ROOT ? call_may_list(&c) : 0;
	if (r < 0) {
		call_finish(&c, r);
		return;
	}
	call_end(&c);
	TASK("", READS, content_open_folder, reply_open, );
}

#define LISTING (fuse_req_t req, fuse_ino_t ino, size_t n, off_t off, struct fuse_file_info * fi)
ROUTE(readdir, LISTING, (req, ino, n, off, fi), "", READS, work_listing, reply_bytes,
      t->open = open_of(fi), t->size = n, t->off = (uint64_t)off)
/* A program that needs the attributes looks up the entries next. */
ROUTE(readdirplus, LISTING, (req, ino, n, off, fi), "", READS, work_listing, reply_bytes,
      t->open = open_of(fi), t->size = n, t->off = (uint64_t)off, a->plus = true)
ROUTE(releasedir, (fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi), (req, ino, fi), "",
      READS, content_close, reply_ok, t->open = open_of(fi), t->closes = true)
ROUTE(fsyncdir, (fuse_req_t req, fuse_ino_t ino, int data, struct fuse_file_info *fi),
      (req, ino, data, fi), "", WRITES, content_fsync, reply_ok, t->open = open_of(fi))

ROUTE(mkdir, (fuse_req_t req, fuse_ino_t ino, const char *name, mode_t mode),
      (req, ino, name, mode), name, CHANGES, content_make, reply_entry,
      t->st.st_mode = S_IFDIR | mode)

static int work_mknod(struct content_task *t)
{
	return S_ISREG(t->st.st_mode)
		   ? content_make(t)
		   : err_set(&t->error, -EPERM,
			     "files/ has files, folders and symbolic links, but no pipes, sockets "
			     "or devices");
}
ROUTE(mknod, (fuse_req_t req, fuse_ino_t ino, const char *name, mode_t mode, dev_t dev),
      (req, ino, name, mode, dev), name, CHANGES, work_mknod, reply_entry, t->st.st_mode = mode)
ROUTE(symlink, (fuse_req_t req, const char *to, fuse_ino_t ino, const char *name),
      (req, to, ino, name), name, CHANGES, content_make, reply_entry, t->st.st_mode = S_IFLNK,
      buf_str(&t->buf, to), buf_terminate(&t->buf))
ROUTE(unlink, (fuse_req_t req, fuse_ino_t ino, const char *name), (req, ino, name), name, CHANGES,
      content_remove, reply_ok, )
ROUTE(rmdir, (fuse_req_t req, fuse_ino_t ino, const char *name), (req, ino, name), name, CHANGES,
      content_remove, reply_ok, t->flags = AT_REMOVEDIR)

/* Between files/ and the other folders, programs copy. */
#define SAME_SIDE(other)                                                                           \
	if ((node_kind(ino) == KIND_CONTENT) != (node_kind(other) == KIND_CONTENT)) {              \
		fuse_reply_err(req, EXDEV);                                                        \
		return;                                                                            \
	}
static void route_link(fuse_req_t req, fuse_ino_t of, fuse_ino_t ino, const char *name)
{
	SAME_SIDE(of)
	OTHERS(link, (req, of, ino, name))
	TASK(name, CHANGES, content_link, reply_entry, t->other = content_number(of));
}

static void route_rename(fuse_req_t req, fuse_ino_t ino, const char *name, fuse_ino_t newparent,
			 const char *newname, unsigned flags)
{
	SAME_SIDE(newparent)
	OTHERS(rename, (req, ino, name, newparent, newname, flags))
	TASK(name, CHANGES, content_rename, reply_ok, t->other = content_number(newparent),
	     t->flags = (int)flags, buf_str(&t->buf, newname), buf_terminate(&t->buf));
}

const struct fuse_lowlevel_ops fs_lowlevel_ops = {
	.init = do_init,
	.lookup = route_lookup,
	.forget = route_forget,
	.getattr = route_getattr,
	.readlink = route_readlink,
	.open = route_open,
	.read = route_read,
	.flush = route_flush,
	.release = route_release,
	.fsync = route_fsync,
	.opendir = route_opendir,
	.readdir = route_readdir,
	.readdirplus = route_readdirplus,
	.releasedir = route_releasedir,
	.setattr = route_setattr,
	.mknod = route_mknod,
	.mkdir = route_mkdir,
	.unlink = route_unlink,
	.rmdir = route_rmdir,
	.symlink = route_symlink,
	.rename = route_rename,
	.link = route_link,
	.create = route_create,
	.write = route_write,
	.fallocate = route_fallocate,
	.fsyncdir = route_fsyncdir,
	.statfs = do_statfs,
};
