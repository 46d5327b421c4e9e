/* Each operation has two functions. do_content_X copies the kernel's arguments into a request and
 * posts its task. serve_X is called for each run of that task, and sends the answer. */
#include "fs/dispatch_content.h"

#include <errno.h>
#include <limits.h>

#include "fs/content_request.h"
#include "fs/content_rights.h"
#include "fs/dispatch.h"
#include "fs/requests.h"

static struct content_open *open_of(const struct fuse_file_info *fi)
{
	return (struct content_open *)(uintptr_t)fi->fh;
}

/* ---- replies ---- */

/* Sends an answer without data if @result is 0. Returns @result. */
static int reply_if_done(struct content_request *request, int result)
{
	if (result == 0)
		fuse_reply_err(request->req, 0);
	return result;
}

static struct fuse_entry_param entry_param_of(const struct content_request *request,
					      const struct content_node *node)
{
	struct fuse_entry_param entry = {
		.ino = node_id(KIND_CONTENT, node->st.st_ino),
		.generation = 1,
		.attr = node->st,
		.attr_timeout = node->attr_timeout,
		.entry_timeout = node->name_timeout,
	};

	entry.attr.st_ino = node_id(KIND_CONTENT, node->shown_number);
	content_rights_show(request->fs, request->req, node, &entry);
	return entry;
}

static void reply_entry(struct content_request *request, const struct content_node *node)
{
	const struct fuse_entry_param entry = entry_param_of(request, node);

	if (fuse_reply_entry(request->req, &entry) < 0) /* the program was killed meanwhile */
		content_forget(request->task.content, node->st.st_ino, 1);
}

static void reply_attr(struct content_request *request, const struct content_node *node)
{
	const struct fuse_entry_param entry = entry_param_of(request, node);

	fuse_reply_attr(request->req, &entry.attr, entry.attr_timeout);
}

static struct fuse_file_info file_info_of(const struct content_opened *opened, int flags)
{
	/* A node is one version of a file, or a file that only this mount changes, so the kernel
	 * keeps its pages, unless a write has failed. */
	return (struct fuse_file_info){ .fh = (uint64_t)(uintptr_t)opened->open,
					.direct_io = opened->is_generated,
					.keep_cache = !opened->is_generated && !opened->drops_pages,
					.noflush = !open_writes(flags) };
}

static void reply_open(struct content_request *request, const struct content_opened *opened,
		       int flags)
{
	const struct fuse_file_info fi = file_info_of(opened, flags);
	struct fuse_bufvec bytes = FUSE_BUFVEC_INIT(opened->preload.len);

	bytes.buf[0].mem = opened->preload.data;
	if (opened->preload.len > 0) /* Filling the page cache saves a read request. */
		fuse_lowlevel_notify_store(request->fs->session,
					   node_id(KIND_CONTENT, request->task.node), 0, &bytes,
					   FUSE_BUF_NO_SPLICE);
	files_announce_size(request->fs, node_id(KIND_CONTENT, request->task.node),
			    opened->new_size);
	if (fuse_reply_open(request->req, &fi) < 0)
		content_close(&request->task, opened->open);
}

/* ---- nodes and attributes ---- */

static int serve_lookup(struct content_request *request)
{
	struct content_node node;
	const int r = content_lookup(&request->task, request->args.lookup.may_lease, &node);

	if (r == 0)
		reply_entry(request, &node);
	return r;
}

void do_content_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct content_request *request =
	    content_request_new(req, parent, name, ACCESS_READ, serve_lookup);

	if (!request)
		return;
	request->args.lookup.may_lease = requests_can_expire(request->fs);
	requests_post_task(request->fs, &request->task);
}

static int serve_forget(struct content_request *request)
{
	content_forget(request->task.content, request->task.node, request->args.forget.count);
	fuse_reply_none(request->req);
	return 0;
}

void do_content_forget(fuse_req_t req, fuse_ino_t ino, uint64_t nlookup)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_READ, serve_forget);

	if (!request)
		return;
	request->args.forget.count = nlookup;
	requests_post_task(request->fs, &request->task);
}

static int serve_getattr(struct content_request *request)
{
	struct content_node node;
	const int r = content_attr(&request->task, &node);

	if (r == 0)
		reply_attr(request, &node);
	return r;
}

void do_content_getattr(fuse_req_t req, fuse_ino_t ino)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_READ, serve_getattr);

	if (!request)
		return;
	requests_post_task(request->fs, &request->task);
}

static int serve_setattr(struct content_request *request)
{
	struct content_node node;
	const int r = content_set_attr(&request->task, &request->args.setattr, &node);

	if (r == 0)
		reply_attr(request, &node);
	return r;
}

void do_content_setattr(fuse_req_t req, fuse_ino_t ino, const struct stat *attr, int to_set,
			struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_CHANGE, serve_setattr);

	if (!request)
		return;
	request->args.setattr = (struct content_new_attr){
		.has_size = to_set & FUSE_SET_ATTR_SIZE,
		.has_mode = to_set & FUSE_SET_ATTR_MODE,
		.has_mtime = to_set & (FUSE_SET_ATTR_MTIME | FUSE_SET_ATTR_MTIME_NOW),
		.size = (uint64_t)attr->st_size,
		.mode = content_rights_mode(request->fs, req, attr->st_mode),
		.mtime = attr->st_mtim,
		.open = fi && to_set & FUSE_SET_ATTR_SIZE ? open_of(fi) : NULL,
	};
	if (to_set & FUSE_SET_ATTR_MTIME_NOW)
		request->args.setattr.mtime.tv_nsec = UTIME_NOW;
	requests_post_task(request->fs, &request->task);
}

static int serve_readlink(struct content_request *request)
{
	const int r = content_readlink(&request->task, &request->reply);

	if (r == 0)
		fuse_reply_readlink(request->req, (const char *)request->reply.data);
	return r;
}

void do_content_readlink(fuse_req_t req, fuse_ino_t ino)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_READ, serve_readlink);

	if (!request)
		return;
	requests_post_task(request->fs, &request->task);
}

/* ---- open files ---- */

static int serve_open(struct content_request *request)
{
	struct content_opened opened;
	const int r = content_open_file(&request->task, request->args.open.flags, &opened);

	if (r != 0)
		return r;
	reply_open(request, &opened, request->args.open.flags);
	buf_deinit(&opened.preload);
	return 0;
}

void do_content_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	const enum content_access access =
	    open_writes(fi->flags) || fi->flags & O_TRUNC ? ACCESS_CHANGE : ACCESS_READ;
	struct content_request *request = content_request_new(req, ino, "", access, serve_open);

	if (!request)
		return;
	request->args.open.flags = fi->flags;
	requests_post_task(request->fs, &request->task);
}

static int serve_create(struct content_request *request)
{
	struct content_opened opened = { 0 };
	struct fuse_entry_param entry;
	struct fuse_file_info fi;
	struct content_node node;
	const int r = content_create(&request->task, request->args.create.mode,
				     request->args.create.flags, &node, &opened.open);

	if (r != 0)
		return r;
	fi = file_info_of(&opened, request->args.create.flags);
	entry = entry_param_of(request, &node);
	if (fuse_reply_create(request->req, &entry, &fi) < 0) {
		content_close(&request->task, opened.open);
		content_forget(request->task.content, node.st.st_ino, 1);
	}
	return 0;
}

void do_content_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		       struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, parent, name, ACCESS_CHANGE, serve_create);

	if (!request)
		return;
	request->args.create.mode = content_rights_mode(request->fs, req, S_IFREG | mode);
	request->args.create.flags = fi->flags;
	requests_post_task(request->fs, &request->task);
}

static int serve_read(struct content_request *request)
{
	const int r = content_read(&request->task, request->open, request->args.read.offset,
				   request->args.read.size, &request->reply);

	if (r == 0)
		fuse_reply_buf(request->req, (const char *)request->reply.data, request->reply.len);
	return r;
}

void do_content_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
		     struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_READ, serve_read);

	if (!request)
		return;
	request->open = open_of(fi);
	request->args.read.offset = (uint64_t)off;
	request->args.read.size = size;
	requests_post_task(request->fs, &request->task);
}

static int serve_write(struct content_request *request)
{
	struct buf *data = &request->args.write.data;
	const int r = content_write(&request->task, request->open, request->args.write.offset,
				    data->data, data->len);

	if (r == 0)
		fuse_reply_write(request->req, data->len);
	if (r != CONTENT_WAIT)
		buf_deinit(data);
	return r;
}

void do_content_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
		      struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_WRITE, serve_write);

	if (!request)
		return;
	request->open = open_of(fi);
	request->args.write.offset = (uint64_t)off;
	buf_append(&request->args.write.data, buf, size);
	requests_post_task(request->fs, &request->task);
}

static int serve_fallocate(struct content_request *request)
{
	const int r =
	    content_allocate(&request->task, request->open, request->args.fallocate.flags,
			     request->args.fallocate.offset, request->args.fallocate.size);

	return reply_if_done(request, r);
}

void do_content_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t size,
			  struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_WRITE, serve_fallocate);

	if (!request)
		return;
	request->open = open_of(fi);
	request->args.fallocate.flags = mode;
	request->args.fallocate.offset = (uint64_t)off;
	request->args.fallocate.size = (uint64_t)size;
	requests_post_task(request->fs, &request->task);
}

static int serve_release(struct content_request *request)
{
	const int r = content_close(&request->task, request->open);

	return reply_if_done(request, r);
}

void do_content_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	const enum content_access access = open_writes(fi->flags) ? ACCESS_WRITE : ACCESS_READ;
	struct content_request *request = content_request_new(req, ino, "", access, serve_release);

	if (!request)
		return;
	request->open = open_of(fi);
	request->task.closes = true;
	requests_post_task(request->fs, &request->task);
}

static int serve_fsync(struct content_request *request)
{
	const int r = content_fsync(&request->task, request->open);

	return reply_if_done(request, r);
}

void do_content_fsync(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_WRITE, serve_fsync);

	if (!request)
		return;
	request->open = open_of(fi);
	requests_post_task(request->fs, &request->task);
}

/* ---- open folders ---- */

static int serve_opendir(struct content_request *request)
{
	struct content_opened opened = { 0 };
	const int r = content_open_folder(&request->task, request->args.open.flags, &opened.open);

	if (r == 0)
		reply_open(request, &opened, O_RDONLY);
	return r;
}

void do_content_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	CALL(req, ino);
	struct content_request *request;
	int r;

	call_set_path(&call, fixed_id(FIXED_FILES_LINK), "");
	r = ino == FILES_ROOT ? call_may_list(&call) : 0;
	if (r < 0) {
		call_finish(&call, r);
		return;
	}
	call_end(&call);
	request = content_request_new(req, ino, "", ACCESS_READ, serve_opendir);
	if (!request)
		return;
	request->args.open.flags = fi->flags;
	requests_post_task(request->fs, &request->task);
}

/* Writes the folder entries that fit to @out, and returns the number of bytes. The entries carry no
 * nodes: the kernel looks up those whose attributes a program needs. */
static size_t format_entries(const struct content_request *request, char *out)
{
	const uint64_t first = request->args.readdir.first_entry;
	struct fuse_entry_param entry = { .attr.st_ino = UINT32_MAX };
	char name[NAME_MAX + 1];
	size_t used = 0;

	for (uint64_t i = first; i < first + CONTENT_PAGE; i++) {
		const size_t left = request->args.readdir.max_bytes - used;
		size_t n;

		if (!content_entry(request->open, i, name, &entry.attr.st_mode))
			break;
		if (request->args.readdir.with_attributes)
			n = fuse_add_direntry_plus(request->req, out + used, left, name, &entry,
						   (off_t)i + 1);
		else
			n = fuse_add_direntry(request->req, out + used, left, name, &entry.attr,
					      (off_t)i + 1);
		if (n > left)
			break;
		used += n;
	}
	return used;
}

static int serve_readdir(struct content_request *request)
{
	const uint64_t first = request->args.readdir.first_entry;
	struct buf *reply = &request->reply;
	int r = content_list_to_error(&request->task, request->open, first);

	if (r != 0)
		return r;
	if (request->args.readdir.with_attributes) { /* The program looks up the entries next. */
		r = content_prefetch_page(&request->task, request->open, first);
		if (r != 0)
			return r;
	}
	r = buf_reserve(reply, request->args.readdir.max_bytes);
	if (r < 0)
		return r;
	reply->len = format_entries(request, (char *)reply->data);
	fuse_reply_buf(request->req, (const char *)reply->data, reply->len);
	return 0;
}

void do_content_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
			struct fuse_file_info *fi, bool with_attributes)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_READ, serve_readdir);

	if (!request)
		return;
	request->open = open_of(fi);
	request->args.readdir.first_entry = (uint64_t)off;
	request->args.readdir.max_bytes = size;
	request->args.readdir.with_attributes = with_attributes;
	requests_post_task(request->fs, &request->task);
}

void do_content_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct content_request *request =
	    content_request_new(req, ino, "", ACCESS_READ, serve_release);

	if (!request)
		return;
	request->open = open_of(fi);
	request->task.closes = true;
	requests_post_task(request->fs, &request->task);
}

/* ---- changes of names ---- */

static int serve_make(struct content_request *request)
{
	struct content_node node;
	const int r = content_make(&request->task, request->args.make.mode,
				   request->args.make.link_target, &node);

	if (r == 0)
		reply_entry(request, &node);
	return r;
}

void do_content_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	struct content_request *request =
	    content_request_new(req, parent, name, ACCESS_CHANGE, serve_make);

	if (!request)
		return;
	request->args.make.mode = content_rights_mode(request->fs, req, S_IFDIR | mode);
	requests_post_task(request->fs, &request->task);
}

static int serve_mknod(struct content_request *request)
{
	if (S_ISREG(request->args.make.mode))
		return serve_make(request);
	return err_set(&request->task.error, -EPERM,
		       "files/ has files, folders and symbolic links, but no pipes, sockets "
		       "or devices");
}

void do_content_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	struct content_request *request =
	    content_request_new(req, parent, name, ACCESS_CHANGE, serve_mknod);

	if (!request)
		return;
	request->args.make.mode = content_rights_mode(request->fs, req, mode);
	requests_post_task(request->fs, &request->task);
}

void do_content_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name)
{
	struct content_request *request =
	    content_request_new_with_string(req, parent, name, &target, ACCESS_CHANGE, serve_make);

	if (!request)
		return;
	request->args.make.mode = S_IFLNK;
	request->args.make.link_target = target;
	requests_post_task(request->fs, &request->task);
}

static int serve_remove(struct content_request *request)
{
	const int r = content_remove(&request->task, request->args.remove.kind);

	return reply_if_done(request, r);
}

void do_content_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct content_request *request =
	    content_request_new(req, parent, name, ACCESS_CHANGE, serve_remove);

	if (!request)
		return;
	request->args.remove.kind = CONTENT_REMOVE_FILE;
	requests_post_task(request->fs, &request->task);
}

void do_content_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct content_request *request =
	    content_request_new(req, parent, name, ACCESS_CHANGE, serve_remove);

	if (!request)
		return;
	request->args.remove.kind = CONTENT_REMOVE_FOLDER;
	requests_post_task(request->fs, &request->task);
}

static int serve_link(struct content_request *request)
{
	struct content_node node;
	const int r = content_link(&request->task, request->args.link.source_node, &node);

	if (r == 0)
		reply_entry(request, &node);
	return r;
}

void do_content_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t newparent, const char *newname)
{
	struct content_request *request =
	    content_request_new(req, newparent, newname, ACCESS_CHANGE, serve_link);

	if (!request)
		return;
	request->args.link.source_node = content_request_node(ino);
	requests_post_task(request->fs, &request->task);
}

static int serve_rename(struct content_request *request)
{
	const int r = content_rename(&request->task, request->args.rename.to_folder,
				     request->args.rename.to_name, request->args.rename.flags);

	return reply_if_done(request, r);
}

void do_content_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t newparent,
		       const char *newname, unsigned flags)
{
	struct content_request *request = content_request_new_with_string(
	    req, parent, name, &newname, ACCESS_CHANGE, serve_rename);

	if (!request)
		return;
	request->args.rename.to_folder = content_request_node(newparent);
	request->args.rename.to_name = newname;
	request->args.rename.flags = flags;
	requests_post_task(request->fs, &request->task);
}
