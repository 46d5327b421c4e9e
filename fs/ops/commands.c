/*
 * Files that take one line, whose write returns the result: peers/add connects to a multiaddress,
 * peers/remove removes a member, ipfs/release unpins the kept copy of a CID, state/allow permits
 * removals, peers/maintenance announces that this peer will be down, peers/balance moves content to
 * emptier disks, health/dismiss ends the report of a problem. And ipfs/gc and peers/repin, where
 * writing anything starts an operation.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/members/others.h"
#include "cluster/replicas/balance.h"
#include "cluster/safety/dismissals.h"
#include "cluster/safety/dumps.h"
#include "fs/ops/views.h"
#include "fs/waiting.h"

#define LINE_MAX_BYTES 1024
#define ALLOW_DIGITS 18 /* fits an int64_t */

/* For each file, the function that creates a request from the written line. The peer parses the
 * line, and reports errors. */
static struct cluster_request *(*const constructors[FIXED_NR])(const char *line) = {
	[FIXED_PEER_ADD] = cluster_request_peer_add,
	[FIXED_PEER_REMOVE] = cluster_request_peer_remove,
	[FIXED_IPFS_RELEASE] = cluster_request_release,
	[FIXED_PEER_MAINTENANCE] = cluster_request_maintenance,
	[FIXED_PEER_BALANCE] = cluster_request_balance,
};

static struct cluster_request *allow_request(const char *text, size_t n, struct err *e)
{
	uint64_t removals = 0;
	size_t digits = 0;

	for (; digits < n && text[digits] >= '0' && text[digits] <= '9'; digits++)
		removals = removals * 10 + (uint64_t)(text[digits] - '0');
	if (digits == n && n > 0 && n <= ALLOW_DIGITS)
		return handle_request(cluster_request_allow(removals), e);
	err_set(e, -EINVAL, "invalid number: write how many pins may be removed, and nothing else");
	return NULL;
}

static struct cluster_request *dismiss_request(struct fs *fs, const char *kind, struct err *e)
{
	struct problems problems = { .n = 0 };
	struct cluster_request *rq;

	fs_health(fs, NULL, &problems);
	rq = dismissals_request(&problems, kind, e);
	problems_deinit(&problems);
	return rq;
}

static struct cluster_request *take_line(struct handle *handle, bool late, struct err *e)
{
	char line[LINE_MAX_BYTES + 1] = "";
	const char *text = (const char *)handle->text.data;
	size_t n = handle->text.len;

	while (n > 0 && strchr(" \t\r\n", text[n - 1]))
		n--;
	handle->text.len = 0;
	if (fixed_of(handle->ino) == FIXED_ALLOW)
		return allow_request(text, n, e);
	if (n > 0)
		snprintf(line, sizeof(line), "%.*s", (int)n, text);
	if (fixed_of(handle->ino) == FIXED_DISMISS)
		return dismiss_request(handle->fs, line, e);
	return handle_request(constructors[fixed_of(handle->ino)](line), e);
}

/* A complete line takes effect at once, so that the shell reports its error. */
static int write_command(struct call *call, struct handle *handle, const void *data, size_t n,
			 uint64_t off)
{
	int r;

	if (handle->aborted || n > LINE_MAX_BYTES - handle->text.len)
		return call_refuse(call, handle_abort(handle, -EINVAL),
				   "invalid input: write one line of at most %d bytes",
				   LINE_MAX_BYTES);
	r = buf_append(&handle->text, data, n);
	if (r < 0)
		return r;
	handle->dirty = true;
	return memchr(handle->text.data, '\n', handle->text.len)
		   ? handle_commit(call, handle, REPLY_WRITTEN, n)
		   : 0;
}

const struct node_ops ops_command = {
	.attr = fixed_attr,
	.write = write_command,
	.flush = handle_flush_line,
	.take = take_line,
};

/* ---- state/allow, peers/maintenance and peers/balance can also be read ---- */

static int render_setting(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct cluster *cluster = call->fs->cluster;
	struct cluster_balance balance;
	int64_t end_ns;

	if (fixed_of(ino) == FIXED_ALLOW)
		return buf_printf(out, "%llu\n", (unsigned long long)cluster_allowance(cluster));
	if (fixed_of(ino) == FIXED_PEER_BALANCE) {
		cluster_balance(cluster, &balance);
		return buf_printf(out, "{\"running\":%s,\"bytes\":%lld}\n",
				  balance.running ? "true" : "false", (long long)balance.bytes);
	}
	end_ns = cluster_away_until(cluster, &cluster_options(cluster)->self);
	return buf_printf(out, "%s\n", end_ns ? view_time(end_ns).s : "0");
}

static int open_setting(struct call *call, uint64_t ino, struct handle *handle)
{
	return open_writes(handle->flags) ? 0 : text_open(call, ino, handle);
}

const struct node_ops ops_setting = {
	.revised = true,
	.render = render_setting,
	.attr = text_attr,
	.open = open_setting,
	.read = text_read,
	.write = write_command,
	.flush = handle_flush_line,
	.take = take_line,
};

/* ---- ipfs/gc and peers/repin ---- */

static struct cluster_request *take_order(struct handle *handle, bool late, struct err *e)
{
	bool repins = fixed_of(handle->ino) == FIXED_PEER_REPIN;

	if (repins && cluster_options(handle->fs->cluster)->offline) {
		err_set(e, -EROFS,
			"pins cannot be reallocated offline: the live peers are unknown");
		return NULL;
	}
	return handle_request(cluster_request_new(repins ? CLUSTER_REPIN : CLUSTER_GC), e);
}

const struct node_ops ops_order = {
	.attr = fixed_attr,
	.write = handle_start,
	.take = take_order,
};
