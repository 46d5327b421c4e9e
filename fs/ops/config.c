/* config/: the files of the configuration folder without secrets. */
#include "fs/text.h"

static int render_config(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	const struct fs_source *from = &call->fs->opt.source;

	return from->config(from->arg, fixed_files[fixed_of(ino)].name, out);
}
TEXT_OPS(config);
