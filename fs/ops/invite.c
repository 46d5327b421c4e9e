/* peers/invite: the command that adds a machine. It contains the secret, so only the owner can read
 * the file, and no listing has it. */
#include "fs/text.h"

static int render_invite(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	const struct fs_source *from = &call->fs->opt.source;
	struct err e = { 0 };
	const int r = from->invitation(from->arg, out, &e);

	return r < 0 ? call_refuse(call, r, "%s", e.msg) : 0;
}
TEXT_OPS(invite);
