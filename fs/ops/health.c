/* health/ready, health/problems and health/problems.json: whether the peer works, and if not, what
 * to do. */
#include "cluster/safety/complete.h"
#include "folders/folders.h"
#include "fs/ops/views.h"
#include "types/problem_text.h"
#include "util/json_write.h"

static bool is_ready(struct fs *fs)
{
	return !fs->opt.read_only && !atomic_load(&fs->frozen) && cluster_is_ready(fs->cluster);
}

static int render_ready(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	return buf_str(out, is_ready(call->fs) ? "1\n" : "0\n");
}
TEXT_OPS(ready);

int fs_health(struct fs *fs, bool *ret_ready, struct problems *problems)
{
	const struct fs_source *source = &fs->opt.source;

	if (ret_ready)
		*ret_ready = is_ready(fs);
	if (source->problems)
		source->problems(source->arg, problems);
	hidden_files_report(&fs->hidden, fs->mountpoint, problems);
	folders_report(fs->folders, problems);
	return problems->status;
}

static int write_indented(const struct problems *problems, struct buf *out)
{
	struct buf json = BUF_INIT(0);
	int r = problems_write_json(problems, &json);

	if (r == 0)
		r = json_write_indented(out, (const char *)json.data, json.len);
	buf_deinit(&json);
	return r < 0 ? r : buf_byte(out, '\n');
}

static int render_problems(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct problems problems = { .n = 0 };
	int r = fs_health(call->fs, NULL, &problems);

	if (r == 0)
		r = fixed_of(ino) == FIXED_PROBLEMS_JSON ? write_indented(&problems, out)
							 : problems_write_lines(&problems, out);
	problems_deinit(&problems);
	return r;
}
TEXT_OPS(problems);
