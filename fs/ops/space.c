/* ipfs/space shows the last count of what fills Kubo's disk, and writing "count" to it makes a new
 * one. ipfs/space.all has all rows of that count. Reading never counts. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "cluster/usage/usage.h"
#include "fs/text.h"
#include "util/plain_text.h"
#include "util/quote.h"

#define COMMAND "count"
#define HOW_TO_COUNT "echo " COMMAND " > ipfs/space"
#define INPUT_MAX 64

/* ---- ipfs/space ---- */

static int write_progress(const struct usage_state *state, struct buf *out)
{
	int r;

	switch (state->stage) {
	case USAGE_STORING:
		return buf_str(out, "# Counting: the changes in files/ are stored first.\n");
	case USAGE_MARKING:
		return buf_printf(out,
				  "# Counting: %" PRIu64 " of %" PRIu64
				  " pins and versions are read, and %" PRIu64 " blocks marked.\n",
				  state->n_done, state->n_steps, state->n_blocks);
	case USAGE_MEASURING:
		return buf_printf(out,
				  "# Counting: %" PRIu64 " of %" PRIu64 " blocks are measured.\n",
				  state->n_done, state->n_steps);
	case USAGE_IDLE:
		break;
	}
	if (state->error.code == 0)
		return state->report ? 0 : buf_str(out, "# Not counted yet: " HOW_TO_COUNT "\n");
	r = buf_str(out, "# The last count has failed: ");
	if (r == 0)
		r = quote_append(out, state->error.msg);
	return r < 0 ? r : buf_byte(out, '\n');
}

static int render_space(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct usage_state state;
	int r;

	usage_state(call->fs->cluster, &state);
	r = write_progress(&state, out);
	if (r == 0 && state.report)
		r = usage_report_write(state.report, out);
	if (r == 0 && state.is_outdated)
		r = buf_str(out, "# These figures may be out of date. Again: " HOW_TO_COUNT "\n");
	usage_report_unref(state.report);
	return r;
}

static int open_space(struct call *call, uint64_t ino, struct handle *handle)
{
	return open_writes(handle->flags) ? 0 : text_open(call, ino, handle);
}

/* Returns 1 if @input is the command, 0 if it is blank, or -errno. */
static int find_command(const struct buf *input)
{
	struct buf text = BUF_INIT(0);
	char word[INPUT_MAX + 1], further;
	int r = plain_text_decode(input->data, input->len, &text, NULL);

	if (r == 0)
		r = buf_terminate(&text);
	if (r == 0) {
		const int n_words = sscanf((const char *)text.data, "%64s %c", word, &further);

		if (n_words > 0)
			r = n_words == 1 && strcasecmp(word, COMMAND) == 0 ? 1 : -EINVAL;
	}
	buf_deinit(&text);
	return r;
}

/* Any other text is refused, so that copying this file back starts nothing. The count does not wait
 * for a newline, since shells ignore the error of a close. */
static int write_space(struct call *call, struct handle *handle, const void *data, size_t n,
		       uint64_t off)
{
	int r = handle->aborted || n > INPUT_MAX - handle->text.len
		    ? -EINVAL
		    : buf_append(&handle->text, data, n);

	if (r == 0)
		r = find_command(&handle->text);
	if (r == -EINVAL)
		return call_refuse(
		    call, handle_abort(handle, r),
		    "invalid input: to count what fills the disk, run: " HOW_TO_COUNT);
	return r == 1 ? handle_start(call, handle, data, n, off) : r;
}

static struct cluster_request *take_space(struct handle *handle, bool late, struct err *e)
{
	return handle_request(usage_request(), e);
}

const struct node_ops ops_space = {
	.revised = true,
	.render = render_space,
	.attr = text_attr,
	.open = open_space,
	.read = text_read,
	.write = write_space,
	.take = take_space,
};

/* ---- ipfs/space.all: each report has its own revision, which lasts while it is open ---- */

static uint64_t node_of(const struct usage_report *report)
{
	return node_with_revision(fixed_id(FIXED_IPFS_SPACE_ALL),
				  1 + report->number % NODE_CONTENT_MASK);
}

/* Finds the report that the node @ino shows, and adds a reference to it. Returns 0, -ENOENT if
 * there is no table, or -ESTALE if the revision is gone. */
static int find_report(struct call *call, uint64_t ino, struct usage_report **ret)
{
	struct usage_state state;

	usage_state(call->fs->cluster, &state);
	*ret = state.report;
	if (!state.report)
		return call_refuse(call, -ENOENT, "this file exists after a count: " HOW_TO_COUNT);
	if (node_is_revision(ino) && ino != node_of(state.report)) {
		usage_report_unref(state.report);
		list_each_entry (struct handle, handle, &call->fs->handles, link) {
			if (handle->ino != ino || !handle->usage_report)
				continue;
			*ret = usage_report_ref(handle->usage_report);
			return 0;
		}
		return -ESTALE;
	}
	if (state.report->all_error.code == 0)
		return 0;
	call_refuse(call, -ENOENT, "%s; free space there, and count again",
		    state.report->all_error.msg);
	usage_report_unref(state.report);
	return -ENOENT;
}

static int attr_all(struct call *call, uint64_t ino, struct stat *st)
{
	struct usage_report *report;
	const int r = find_report(call, ino, &report);

	if (r != 0)
		return r;
	node_stat(call->fs, ino, CLASS_READ_ONLY, report->all.len, report->time_ns, st);
	call->node = node_of(report);
	usage_report_unref(report);
	return 0;
}

static int open_all(struct call *call, uint64_t ino, struct handle *handle)
{
	struct usage_report *report;
	const int r = find_report(call, ino, &report);

	if (r == 0)
		handle->usage_report = report;
	return r;
}

static ssize_t read_all(struct call *call, struct handle *handle, void *out, size_t n, uint64_t off)
{
	return (ssize_t)spool_read(&handle->usage_report->all, out, n, off);
}

static void release_all(struct handle *handle)
{
	usage_report_unref(handle->usage_report);
	handle->usage_report = NULL;
}

const struct node_ops ops_space_all = {
	.attr = attr_all,
	.open = open_all,
	.read = read_all,
	.release = release_all,
};
