/* ipfs/scrub shows the progress of the scrub, and a write to it starts one. status/damaged lists
 * the bad blocks that could not be healed. */
#include <errno.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/damage/damaged.h"
#include "cluster/members/members_json.h"
#include "fs/ops/views.h"
#include "store/checks.h"
#include "tracker/kubo.h"
#include "tracker/scrub.h"

#define FAST "fast"

/* Describes the last scrub of a peer that runs offline, where none is running or planned. */
static void read_stored(const struct store_txn *txn, struct tracker_scrub *ret)
{
	struct scrub_record stored;

	checks_get_scrub(txn, &stored);
	*ret = (struct tracker_scrub){ .began_ns = stored.began_ns,
				       .ended_ns = stored.ended_ns,
				       .n_pins = stored.n_pins,
				       .bytes = stored.bytes,
				       .n_healed = stored.n_healed,
				       .n_damaged = stored.n_damaged,
				       .n_unhashed = stored.n_unhashed,
				       .n_unchecked = stored.n_unchecked };
}

static int render_scrub(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	const struct store_info *info = call_info(call);
	struct tracker_kubo kubo = { 0 };
	const char *error = "offline";
	struct tracker_scrub scrub;

	if (!info)
		return -EMFILE;
	if (view_kubo(call->fs, &kubo)) {
		tracker_scrub_state(cluster_tracker(call->fs->cluster), &scrub);
		error = scrub.is_running ? kubo.error : "";
		if (!error[0] && scrub.n_unchecked > 0)
			error = scrub.failure.msg;
	} else {
		read_stored(call->txn, &scrub);
	}
	return text_json_new(
	    out, json_pack("{s:b,s:b,s:s,s:s,s:s,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:o}", "running",
			   scrub.is_running, "fast", scrub.is_fast, "began",
			   view_time(scrub.began_ns).s, "ended", view_time(scrub.ended_ns).s,
			   "next", view_time(scrub.next_ns).s, "pins", (json_int_t)scrub.n_pins,
			   "pins_held", (json_int_t)info->by_status[STATUS_PINNED], "bytes",
			   (json_int_t)scrub.bytes, "healed", (json_int_t)scrub.n_healed, "damaged",
			   (json_int_t)scrub.n_damaged, "unhashed", (json_int_t)scrub.n_unhashed,
			   "unchecked", (json_int_t)scrub.n_unchecked, "error", shown_text(error)));
}

static int open_scrub(struct call *call, uint64_t ino, struct handle *handle)
{
	return open_writes(handle->flags) ? 0 : text_open(call, ino, handle);
}

/* Returns whether a program writes back what it has read from this file, as a copy of the mount
 * does.
 */
static bool is_copy(const void *data, size_t n)
{
	json_t *document = json_loadb(data, n, 0, NULL);
	const bool has_key = json_object_get(document, "pins_held") != NULL;

	json_decref(document);
	return has_key;
}

/* The first write starts the scrub, so that the shell reports an error. */
static int write_scrub(struct call *call, struct handle *handle, const void *data, size_t n,
		       uint64_t off)
{
	const char *text = data;
	size_t len = n;
	int r = 0;

	if (is_copy(data, n))
		return 0;
	while (len > 0 && strchr(" \t\r\n", text[len - 1]))
		len--;
	if (!handle->written && len == strlen(FAST) && memcmp(text, FAST, len) == 0)
		r = buf_str(&handle->text, FAST);
	return r < 0 ? r : handle_start(call, handle, data, n, off);
}

static struct cluster_request *take_scrub(struct handle *handle, bool late, struct err *e)
{
	struct cluster_request *rq = handle_request(cluster_request_new(CLUSTER_SCRUB), e);

	if (rq)
		rq->scrub.is_fast = handle->text.len > 0;
	handle->text.len = 0;
	return rq;
}

const struct node_ops ops_scrub = {
	.revised = true,
	.render = render_scrub,
	.attr = text_attr,
	.open = open_scrub,
	.read = text_read,
	.write = write_scrub,
	.take = take_scrub,
};

static int render_damaged(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	const int r = call_view(call);

	return r < 0 ? r : damaged_write_lines(call->txn, out);
}
TEXT_OPS(damaged);
