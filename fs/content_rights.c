#include "fs/content_rights.h"

#include <errno.h>

#include "cluster/safety/rights.h"
#include "content/operations.h"
#include "fs/caller.h"
#include "fs/internal.h"

bool content_rights_is_guest(const struct fs *fs, struct fuse_req *req)
{
	const uid_t uid = fuse_req_ctx(req)->uid;

	return uid != 0 && uid != fs->uid;
}

/* Returns the caller's user and groups. The result points into @groups. */
static struct rights_user user_of(struct fuse_req *req, gid_t groups[CALLER_GROUPS_MAX])
{
	const struct fuse_ctx *ctx = fuse_req_ctx(req);

	return (struct rights_user){ ctx->uid, groups,
				     caller_all_groups(ctx->pid, ctx->uid, ctx->gid, groups) };
}

int content_rights_check(struct call *call)
{
	gid_t groups[CALLER_GROUPS_MAX];
	struct buf reason = BUF_INIT(0);
	struct rights_user user;
	int r;

	if (!content_rights_is_guest(call->fs, call->req))
		return 0;
	user = user_of(call->req, groups);
	r = rights_explain(call->fs->opt.rights, RIGHT_WRITE, &user, &reason);
	if (r == 0 && reason.len > 0)
		r = call_refuse(call, -EACCES, "%.*s", (int)reason.len, (const char *)reason.data);
	buf_deinit(&reason);
	return r;
}

mode_t content_rights_mode(const struct fs *fs, struct fuse_req *req, mode_t mode)
{
	return content_rights_is_guest(fs, req) ? content_guest_mode(mode) : mode;
}

static bool may_write(const struct fs *fs, struct fuse_req *req)
{
	gid_t groups[CALLER_GROUPS_MAX];
	const struct rights_user user = user_of(req, groups);

	return rights_hold(fs->opt.rights, RIGHT_WRITE, &user);
}

void content_rights_show(const struct fs *fs, struct fuse_req *req, const struct content_node *node,
			 struct fuse_entry_param *entry)
{
	const struct rights *rights = fs->opt.rights;
	const uid_t caller = fuse_req_ctx(req)->uid;
	struct stat *st = &entry->attr;

	st->st_uid = fs->uid;
	st->st_gid = rights_content_group(rights);
	if (!rights->is_shared || rights->groups[RIGHT_WRITE] == RIGHTS_NO_GROUP)
		return;
	if (node->versions) { /* The group may remove earlier versions, as in pins/. */
		st->st_mode |= S_IWGRP;
		return;
	}
	if (!node->guest && !(st->st_mode & S_IWGRP))
		return;
	/* The owner depends on the caller, but the kernel caches one owner for all users, so
	 * caching is disabled. The kernel does not refresh the owner of an open file, so a file
	 * that is being written always shows its guest. */
	entry->entry_timeout = entry->attr_timeout = 0;
	if (node->guest && (node->written || caller == node->guest))
		st->st_uid = node->guest;
	else if (st->st_mode & S_IWGRP && content_rights_is_guest(fs, req) && may_write(fs, req))
		st->st_uid = caller;
}
