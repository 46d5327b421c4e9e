/* Reads and sets the attributes of nodes outside files/. FUSE thread. */
#include <errno.h>

#include "fs/dispatch.h"
#include "fs/fixed.h"
#include "util/clock.h"

static int attr_of(struct call *call, const struct node_ops *ops, uint64_t ino, struct stat *st)
{
	if (!ops->attr)
		return -ESTALE;
	return ops->attr(call, ino, st);
}

static void reply_attr(struct call *call, int r, const struct stat *st, double timeout)
{
	if (r < 0) {
		call_finish(call, r);
		return;
	}
	call_end(call);
	fuse_reply_attr(call->req, st, timeout);
}

/* Returns how many seconds the kernel may cache the attributes. Folders are cached too, because the
 * kernel reads a folder's attributes before each change in it. */
static double attr_timeout(struct fs *fs, uint64_t ino, const struct stat *st)
{
	if (node_is_revision(ino))
		return NODE_FOR_EVER;
	return S_ISDIR(st->st_mode) && listing_may_cache(fs, ino, st) ? 1.0 : 0.0;
}

void do_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	CALL(req, ino);
	struct stat st;
	int r = attr_of(&call, ops, ino, &st);

	/* The kernel also reads the attributes before it opens a file. If an import has recreated
	 * the pin, -ESTALE uses up the kernel's only retry: the next lookup by this thread must
	 * return a node that it can open for reading and for writing. */
	if (r == -ESTALE && !fi && node_kind(ino) == KIND_PIN)
		call_expect(&call, retry_private_node(&call.fs->retries, node_file(ino)));
	if (r == -ESTALE && node_kind(ino) == KIND_FIXED) {
		/* No program has this revision open: use the current revision's attributes. */
		r = attr_of(&call, ops, node_file(ino), &st);
		call.later = true;
	}
	if (r == 0 && S_ISDIR(st.st_mode))
		listing_keep_times(&call, ino, &st);
	reply_attr(&call, r, &st, r < 0 || call.later ? 0.0 : attr_timeout(call.fs, ino, &st));
}

/* Setting both times to now is `touch`. Other times are accepted, but only a dump stores them. */
static int set_times(struct call *call, const struct node_ops *ops, uint64_t ino,
		     struct handle *handle, const struct stat *attr, int to_set)
{
	bool now = to_set & FUSE_SET_ATTR_MTIME_NOW;
	int r;

	if (now ? !ops->touch : !(to_set & FUSE_SET_ATTR_MTIME) || !ops->set_time)
		return 0;
	r = call_may_change(call);
	if (r < 0)
		return r;
	return now ? ops->touch(call, ino, handle)
		   : ops->set_time(call, ino, handle,
				   clock_ns_of(attr->st_mtim.tv_sec, attr->st_mtim.tv_nsec));
}

static int set_size(struct call *call, const struct node_ops *ops, uint64_t ino,
		    struct handle *handle, uint64_t size)
{
	const int r = call_may_change(call);

	if (r != 0)
		return r;
	if (ops->truncate)
		return ops->truncate(call, ino, handle, size);
	return ops->write ? 0 : call_refuse(call, -EPERM, "this file cannot be truncated");
}

/* Leaves the attributes for the answer in call.attr. Changes of mode and owner are ignored, because
 * cp -a, tar and rsync would report errors. */
static int set_attr(struct call *call, const struct node_ops *ops, uint64_t ino,
		    struct handle *handle, const struct stat *attr, int to_set)
{
	int r;

	if (to_set & FUSE_SET_ATTR_SIZE) {
		r = set_size(call, ops, ino, handle, (uint64_t)attr->st_size);
		if (r != 0)
			return r;
	}
	/* If the loop answers later, it sends these attributes, which the kernel does not cache. */
	r = attr_of(call, ops, ino, &call->attr);
	if (r != 0)
		return r;
	r = set_times(call, ops, ino, handle, attr, to_set);
	if (r != 0)
		return r;
	return attr_of(call, ops, ino, &call->attr);
}

void do_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
		struct fuse_file_info *fi)
{
	struct handle *handle = fi ? (struct handle *)(uintptr_t)fi->fh : NULL;
	CALL(req, ino);
	const int r = set_attr(&call, ops, ino, handle, attr, to_set);

	if (r == CALL_LATER)
		call_end(&call);
	else
		reply_attr(&call, r, &call.attr, 0);
}
