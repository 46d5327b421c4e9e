/* why: the last refusals of the reader's user, and the permissions that this user lacks. */
#include <errno.h>

#include "cluster/safety/rights.h"
#include "fs/caller.h"
#include "fs/text.h"

/* The kernel checks file modes itself, so that such a refusal never gets a line of its own. Adds a
 * missing permission in the format of a refusal at the start of the peer. */
static int add_missing(struct call *call, const char *path, enum right right, struct buf *out)
{
	const struct fuse_ctx *ctx = fuse_req_ctx(call->req);
	gid_t groups[CALLER_GROUPS_MAX] = { ctx->gid };
	const struct rights_user user = {
		ctx->uid, groups, 1 + caller_groups(ctx->pid, groups + 1, CALLER_GROUPS_MAX - 1)
	};
	struct buf reason = BUF_INIT(0);
	int r = rights_explain(call->fs->opt.rights, right, &user, &reason);

	if (r == 0 && reason.len > 0)
		r = buf_terminate(&reason);
	if (r == 0 && reason.len > 0)
		r = why_line(call->fs->started_ns, "pinfs", path, -EACCES,
			     (const char *)reason.data, 1, out);
	buf_deinit(&reason);
	return r;
}

static int render_why(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	int r = why_render(call->fs->why, fuse_req_ctx(call->req)->uid, out);

	if (r == 0)
		r = add_missing(call, "pins/", RIGHT_WRITE, out);
	return r < 0 ? r : add_missing(call, "state/", RIGHT_BACKUP, out);
}
TEXT_OPS(why);
