#include "fs/archive_mount.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "fs/archive_nodes.h"
#include "fs/caller.h"
#include "fs/fs.h"
#include "fs/session.h"
#include "util/clock.h"

#define LOG_AREA "archive"
#include "util/log.h"

#define REST_S 1
/* How long the kernel keeps names and attributes. Only the snapshots come and go. */
#define SNAPSHOT_VALID_S 1.0
#define CONTENT_VALID_S 86400.0
#define DOTS 2 /* "." and ".." precede the entries of the view. */
#define BLOCK_BYTES (128 << 10)

_Static_assert(ARCHIVE_NODES_ROOT == FUSE_ROOT_ID, "the kernel chooses the ID of the root");

struct archive_mount {
	struct archive_view *view;
	struct fuse_session *session;
	struct archive_nodes nodes;
	const char *path; /* NULL until the mount is attached */
	dev_t device;
	uid_t uid;
	gid_t gid;
	sigset_t unblocked; /* the signal mask while no request is in progress */
	struct buf reply;
	struct err logged; /* the last failure in the log */
};

/* ---- requests ---- */

/* A program gets only the code, so the log has the reason. The kernel repeats a failed read. */
static void fail(fuse_req_t rq, int r, const struct err *e)
{
	struct archive_mount *mount = fuse_req_userdata(rq);

	if (r != -ENOENT && r != -ENAMETOOLONG && e && strcmp(e->msg, mount->logged.msg) != 0) {
		log_warn("%s", e->msg);
		mount->logged = *e;
	}
	fuse_reply_err(rq, -r);
}

static int stat_node(struct archive_mount *mount, const struct archive_view_node *node,
		     uint64_t inode, struct stat *ret, struct err *e)
{
	struct archive_view_stat shown;
	const int r = archive_view_stat(mount->view, node, &shown, e);

	if (r < 0)
		return r;
	/* For a folder, 2 links would say that it has no subfolders. */
	*ret = (struct stat){ .st_ino = inode,
			      .st_mode = shown.mode,
			      .st_nlink = 1,
			      .st_uid = mount->uid,
			      .st_gid = mount->gid,
			      .st_size = (off_t)shown.size,
			      .st_blksize = BLOCK_BYTES,
			      .st_blocks = (blkcnt_t)((shown.size + 511) / 512) };
	ret->st_atim = ret->st_mtim = ret->st_ctim = clock_timespec(shown.mtime_ns);
	return 0;
}

static void on_init(void *arg, struct fuse_conn_info *connection)
{
	connection->want |= connection->capable & FUSE_CAP_CACHE_SYMLINKS;
}

static void on_lookup(fuse_req_t rq, fuse_ino_t parent, const char *name)
{
	struct archive_mount *mount = fuse_req_userdata(rq);
	const uint64_t inode = archive_nodes_inode_in(parent, name);
	struct fuse_entry_param entry = {
		.attr_timeout = CONTENT_VALID_S,
		.entry_timeout = parent == FUSE_ROOT_ID ? SNAPSHOT_VALID_S : CONTENT_VALID_S,
	};
	struct archive_view_node node;
	struct err e = { 0 };
	int r;

	archive_nodes_get(parent, &node);
	r = archive_view_lookup(mount->view, &node, name, &node, &e);
	if (r == 0)
		r = stat_node(mount, &node, inode, &entry.attr, &e);
	if (r < 0) {
		fail(rq, r, &e);
		return;
	}
	entry.ino = archive_nodes_add(&mount->nodes, inode, &node);
	if (entry.ino == 0)
		fail(rq, -ENOMEM, NULL);
	else if (fuse_reply_entry(rq, &entry) < 0)
		archive_nodes_forget(&mount->nodes, entry.ino, 1);
}

static void on_forget(fuse_req_t rq, fuse_ino_t id, uint64_t n)
{
	struct archive_mount *mount = fuse_req_userdata(rq);

	archive_nodes_forget(&mount->nodes, id, n);
	fuse_reply_none(rq);
}

static void on_getattr(fuse_req_t rq, fuse_ino_t id, struct fuse_file_info *file)
{
	struct archive_view_node node;
	struct err e = { 0 };
	struct stat st;
	int r;

	archive_nodes_get(id, &node);
	r = stat_node(fuse_req_userdata(rq), &node, archive_nodes_inode(id), &st, &e);
	if (r < 0)
		fail(rq, r, &e);
	else
		fuse_reply_attr(rq, &st, CONTENT_VALID_S);
}

static void on_readlink(fuse_req_t rq, fuse_ino_t id)
{
	const struct archive_mount *mount = fuse_req_userdata(rq);
	struct archive_view_node node;
	char target[PATH_MAX];
	struct err e = { 0 };
	int r;

	archive_nodes_get(id, &node);
	r = archive_view_readlink(mount->view, &node, target, &e);
	if (r < 0)
		fail(rq, r, &e);
	else
		fuse_reply_readlink(rq, target);
}

/* After this answer, the kernel opens and closes files by itself, and keeps their pages. */
static void on_open(fuse_req_t rq, fuse_ino_t id, struct fuse_file_info *file)
{
	fuse_reply_err(rq, ENOSYS);
}

static void on_read(fuse_req_t rq, fuse_ino_t id, size_t n, off_t offset,
		    struct fuse_file_info *file)
{
	struct archive_mount *mount = fuse_req_userdata(rq);
	struct archive_view_node node;
	struct err e = { 0 };
	int r;

	if (buf_reserve(&mount->reply, n) < 0) {
		fail(rq, -ENOMEM, NULL);
		return;
	}
	archive_nodes_get(id, &node);
	r = archive_view_read(mount->view, &node, (uint64_t)offset, mount->reply.data, n, &e);
	if (r < 0)
		fail(rq, r, &e);
	else
		fuse_reply_buf(rq, (const char *)mount->reply.data, (size_t)r);
}

/* The answer to one request for entries. */
struct page {
	fuse_req_t rq;
	fuse_ino_t folder;
	off_t offset; /* the offset of the next entry */
	char *bytes;
	size_t len, size;
};

/* Returns 1 if the page is full. */
static int add_entry(void *arg, const char *name, mode_t type)
{
	struct page *page = arg;
	const struct stat st = { .st_ino = page->offset == 0
					       ? archive_nodes_inode(page->folder)
					       : archive_nodes_inode_in(page->folder, name),
				 .st_mode = type };
	const size_t room = page->size - page->len;
	const size_t n =
	    fuse_add_direntry(page->rq, page->bytes + page->len, room, name, &st, page->offset + 1);

	if (n > room)
		return 1;
	page->len += n;
	page->offset++;
	return 0;
}

/* An error follows the readable entries, as the answer to the next request. */
static void on_readdir(fuse_req_t rq, fuse_ino_t id, size_t size, off_t offset,
		       struct fuse_file_info *file)
{
	struct archive_mount *mount = fuse_req_userdata(rq);
	struct page page = { .rq = rq, .folder = id, .offset = offset, .size = size };
	struct archive_view_node node;
	struct err e = { 0 };
	int r = 0;

	if (offset < 0 || buf_reserve(&mount->reply, size) < 0) {
		fail(rq, offset < 0 ? -EINVAL : -ENOMEM, NULL);
		return;
	}
	page.bytes = (char *)mount->reply.data;
	while (r == 0 && page.offset < DOTS)
		r = add_entry(&page, page.offset == 0 ? "." : "..", S_IFDIR);
	archive_nodes_get(id, &node);
	if (r == 0)
		r = archive_view_list(mount->view, &node, (uint64_t)page.offset - DOTS, add_entry,
				      &page, &e);
	if (r < 0 && page.len == 0)
		fail(rq, r, &e);
	else
		fuse_reply_buf(rq, page.bytes, page.len);
}

static const struct fuse_lowlevel_ops operations = {
	.init = on_init,
	.lookup = on_lookup,
	.forget = on_forget,
	.getattr = on_getattr,
	.readlink = on_readlink,
	.open = on_open,
	.read = on_read,
	.readdir = on_readdir,
};

/* ---- the session ---- */

static int build_args(const struct archive_mount_options *opt, struct fuse_args *args)
{
	char *source, *list = NULL;
	int r = -ENOMEM;

	/* With the bare path as the source, findmnt and umount would take the view for the disk. */
	if (asprintf(&source, "fsname=pinfs:%s", opt->source) < 0)
		return r;
	/* The last option wins, so no user can make the mount writable. */
	if (fuse_opt_add_opt_escaped(&list, source) == 0 &&
	    fuse_opt_add_opt(&list, "subtype=pinfs-archive,default_permissions,nosuid,nodev") ==
		0 &&
	    (!opt->fuse_options[0] || fuse_opt_add_opt(&list, opt->fuse_options) == 0) &&
	    fuse_opt_add_opt(&list, opt->debug ? "debug,ro" : "ro") == 0 &&
	    fuse_opt_add_arg(args, "pinfs") == 0 && fuse_opt_add_arg(args, "-o") == 0 &&
	    fuse_opt_add_arg(args, list) == 0)
		r = 0;
	free(source);
	free(list);
	return r;
}

int archive_mount_new(const struct archive_mount_options *opt, struct archive_mount **ret,
		      struct err *e)
{
	struct archive_mount *mount = calloc(1, sizeof(*mount));
	struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
	sigset_t ending;
	int r;

	if (!mount || build_args(opt, &args) < 0)
		r = err_sys(e, -ENOMEM, "cannot mount the archive");
	else
		r = session_new(&args, &operations, mount, &mount->session, e);
	fuse_opt_free_args(&args);
	if (r < 0) {
		free(mount);
		return r;
	}
	mount->view = opt->view;
	mount->uid = getuid();
	mount->gid = getgid();
	/* The handlers only set a flag, which the loop must not miss before it waits. */
	sigemptyset(&ending);
	sigaddset(&ending, SIGINT);
	sigaddset(&ending, SIGTERM);
	sigaddset(&ending, SIGHUP);
	sigprocmask(SIG_BLOCK, &ending, &mount->unblocked);
	fuse_set_signal_handlers(mount->session);
	*ret = mount;
	return 0;
}

int archive_mount_attach(struct archive_mount *mount, const char *path, struct err *e)
{
	const int r = session_mount(mount->session, path, NULL, e);

	if (r < 0)
		return r;
	mount->path = path;
	mount->device = fs_connection(path) >= 0 ? 0 : caller_device(path);
	return 0;
}

int archive_mount_serve(struct archive_mount *mount, struct err *e)
{
	struct pollfd kernel = { .fd = fuse_session_fd(mount->session), .events = POLLIN };
	const struct timespec idle = { .tv_sec = REST_S };
	struct fuse_buf request = { 0 };
	bool rests = false;
	int r = 0;

	/* The kernel can withdraw an interrupted request between the poll and the read. */
	if (fcntl(kernel.fd, F_SETFL, O_NONBLOCK) < 0)
		r = -errno;
	while (r >= 0 && !fuse_session_exited(mount->session)) {
		const int n_ready = ppoll(&kernel, 1, rests ? NULL : &idle, &mount->unblocked);

		if (n_ready < 0) {
			r = errno == EINTR ? 0 : -errno;
			continue;
		}
		rests = n_ready == 0;
		if (rests) {
			archive_view_rest(mount->view);
			continue;
		}
		r = fuse_session_receive_buf(mount->session, &request);
		if (r > 0)
			fuse_session_process_buf(mount->session, &request);
		else if (r == -EAGAIN || r == -EINTR)
			r = 0;
	}
	free(request.mem);
	return r < 0 ? err_sys(e, r, "cannot read the requests of the mount") : 0;
}

void archive_mount_free(struct archive_mount *mount)
{
	if (!mount)
		return;
	if (mount->path)
		session_unmount(mount->session, mount->path, mount->device);
	fuse_remove_signal_handlers(mount->session);
	fuse_session_destroy(mount->session);
	archive_nodes_deinit(&mount->nodes);
	buf_deinit(&mount->reply);
	free(mount);
}
