/* Reads and sets the attributes of nodes outside files/. FUSE thread. */
#include <errno.h>

#include "fs/dispatch.h"
#include "fs/fixed.h"
#include "util/clock.h"

static int attr_of(struct call *c, const struct node_ops *ops, uint64_t ino, struct stat *st)
{
	if (!ops->attr)
		return -ESTALE;
	return ops->attr(c, ino, st);
}

static void reply_attr(struct call *c, int r, const struct stat *st, double timeout)
{
	call_end(c);
	if (r < 0)
		fuse_reply_err(c->req, -r);
	else
		fuse_reply_attr(c->req, st, timeout);
}

/* Folders have one too, because the kernel reads their attributes before each change there. */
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
	int r = attr_of(&c, ops, ino, &st);

	/* The kernel also reads the attributes before it opens a file. If an import has recreated
	 * the pin, -ESTALE uses up the kernel's only retry: the next lookup by this thread must
	 * return a node that it can open for reading and for writing. */
	if (r == -ESTALE && !fi && node_kind(ino) == KIND_PIN)
		call_expect(&c, retry_private_node(&c.fs->retries, node_file(ino)));
	if (r == -ESTALE && node_kind(ino) == KIND_FIXED) {
		/* No program has this revision open: use the attributes of the present one. */
		r = attr_of(&c, ops, node_file(ino), &st);
		c.later = true;
	}
	if (r == 0 && S_ISDIR(st.st_mode))
		listing_keep_times(&c, ino, &st);
	reply_attr(&c, r, &st, r < 0 || c.later ? 0.0 : attr_timeout(c.fs, ino, &st));
}

/* Setting both times to now is `touch`. Other times are accepted, but only a dump keeps them. */
static int set_times(struct call *c, const struct node_ops *ops, uint64_t ino, struct handle *h,
		     const struct stat *attr, int to_set)
{
	bool now = to_set & FUSE_SET_ATTR_MTIME_NOW;
	int r;

	if (now ? !ops->touch : !(to_set & FUSE_SET_ATTR_MTIME) || !ops->set_time)
		return 0;
	r = call_may_change(c);
	if (r < 0)
		return r;
	return now ? ops->touch(c, ino, h)
		   : ops->set_time(c, ino, h,
				   clock_ns_of(attr->st_mtim.tv_sec, attr->st_mtim.tv_nsec));
}

static int set_size(struct call *c, const struct node_ops *ops, uint64_t ino, struct handle *h,
		    uint64_t size)
{
	const int r = call_may_change(c);

	if (r != 0)
		return r;
	if (ops->truncate)
		return ops->truncate(c, ino, h, size);
	return ops->write ? 0 : call_refuse(c, -EPERM, "this file cannot be truncated");
}

/* Leaves the attributes for the answer in call.attr. Changes of mode and owner are ignored, because
 * cp -a, tar and rsync would report errors. */
static int set_attr(struct call *c, const struct node_ops *ops, uint64_t ino, struct handle *h,
		    const struct stat *attr, int to_set)
{
	int r;

	if (to_set & FUSE_SET_ATTR_SIZE) {
		r = set_size(c, ops, ino, h, (uint64_t)attr->st_size);
		if (r != 0)
			return r;
	}
	/* If the loop answers later, it sends these attributes, which the kernel does not cache. */
	r = attr_of(c, ops, ino, &c->attr);
	if (r != 0)
		return r;
	r = set_times(c, ops, ino, h, attr, to_set);
	if (r != 0)
		return r;
	return attr_of(c, ops, ino, &c->attr);
}

void do_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
		struct fuse_file_info *fi)
{
	struct handle *h = fi ? (struct handle *)(uintptr_t)fi->fh : NULL;
	CALL(req, ino);
	const int r = set_attr(&c, ops, ino, h, attr, to_set);

	if (r == CALL_LATER)
		call_end(&c);
	else
		reply_attr(&c, r, &c.attr, 0);
}
