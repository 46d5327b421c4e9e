/*
 * The folder status/ and its files <cid>.json: the status of each pin on all peers. When a file
 * is opened, the members that hold the pin are asked; size and time are those of this peer's own
 * status. Writing to a file, or touching it, retries what failed. Source: GlobalPinInfo of
 * ipfs-cluster 1.1.6 (api/types.go).
 */
#include <errno.h>

#include "cluster/context/request.h"
#include "cluster/rpc/query.h"
#include "cluster/shown.h"
#include "fs/ops/pins.h"
#include "fs/ops/views.h"
#include "util/json_write.h"

#define UNPIN_COOKIES (1ULL << 56) /* CIDs that are being unpinned are listed after the pins */

/* ---- the files ---- */

/* Renders the status of @cid, and takes ownership of @replies. If @replies is NULL, peer_map has
 * only this peer. */
static int write_status(struct fs *fs, const struct cid *cid, struct cluster_replies *replies,
			struct buf *out)
{
	struct buf line = BUF_INIT(0);
	int r = cluster_status_line(fs->cluster, cid, replies, &line, NULL);

	if (r == 0)
		r = json_write_indented(out, (const char *)line.data, line.len);
	buf_deinit(&line);
	return r;
}

static int render_pin_status(struct call *call, uint64_t ino, struct buf *out,
			     int64_t *ret_mtime_ns)
{
	struct view_row row;
	int r = view_row(call, node_serial(ino), &row);

	if (r < 0)
		return r;
	*ret_mtime_ns = row.since_ns;
	return write_status(call->fs, &row.cid, NULL, out);
}

/* Runs on the loop thread. If the query failed, the text has only this peer's status. */
static void peers_answered(struct handle *handle, struct cluster_request *rq, int status)
{
	write_status(handle->fs, &handle->cid, cluster_query_take(rq), &handle->text);
}

static struct cluster_request *ask_peers(struct call *call, struct handle *handle)
{
	return cluster_query_pin(&handle->cid, true);
}

static void path_pin_status(struct call *call, uint64_t ino)
{
	struct view_row row;
	char name[256];

	if (view_row(call, node_serial(ino), &row) < 0)
		return;
	pin_name_format(row.cid.bytes, row.cid.len, name);
	call_set_path(call, fixed_id(FIXED_STATUS), name);
}

static int open_pin_status(struct call *call, uint64_t ino, struct handle *handle)
{
	struct view_row row;
	int r = view_row(call, node_serial(ino), &row);

	if (r < 0)
		return r;
	cid_copy(&handle->cid, &row.cid);
	handle->mtime_ns = row.since_ns;
	return text_open(call, ino, handle);
}

static int touch_pin_status(struct call *call, uint64_t ino, struct handle *handle)
{
	struct call_after after = { .reply = REPLY_ATTR };
	struct view_row row;
	int r = view_row(call, node_serial(ino), &row);

	return r < 0 ? r : call_post(call, cluster_request_recover(&row.cid), &after);
}

static struct cluster_request *take_recovery(struct handle *handle, bool late, struct err *e)
{
	return handle_request(cluster_request_recover(&handle->cid), e);
}

const struct node_ops ops_pin_status = {
	.revised = true,
	.render = render_pin_status,
	.ask = ask_peers,
	.answered = peers_answered,
	.attr = text_attr,
	.path = path_pin_status,
	.open = open_pin_status,
	.read = text_read,
	.write = handle_start,
	.touch = touch_pin_status,
	.take = take_recovery,
};

/* ---- the folder ---- */

static int entry_of(struct call *call, const struct view_row *row, uint64_t cookies,
		    struct node_entry *ret)
{
	uint64_t ino = node_id(KIND_PIN_STATUS, row->serial);

	pin_name_format(row->cid.bytes, row->cid.len, ret->name);
	ret->cookie = cookies + row->serial;
	ret->timeout = 0;
	node_stat(call->fs, ino, CLASS_WRITABLE, 0, row->since_ns, &ret->st);
	return 0;
}

static int lookup_status(struct call *call, uint64_t dir, const char *name, struct node_entry *ret)
{
	struct view_row row;
	int r = fixed_lookup(call, dir, name, ret);

	if (r != -ENOENT)
		return r;
	r = view_find(call, name, &row);
	if (r < 0)
		return r;
	entry_of(call, &row, FIXED_COOKIES, ret);
	return text_attr(call, ret->st.st_ino, &ret->st);
}

static int next_pin(struct call *call, struct node_list *list, struct node_entry *ret)
{
	struct view_row row;
	struct pin_row pin;
	int r = 0;

	if (!list->iter_open) {
		r = call_view(call);
		if (r == 0)
			r = pinset_iter_serials(
			    call->txn,
			    list->cookie > FIXED_COOKIES ? list->cookie - FIXED_COOKIES : 0,
			    &list->iter);
		list->iter_open = r == 0;
	}
	if (r == 0)
		r = pinset_next(&list->iter, &pin);
	if (r == 0)
		r = view_of_pin(call, &pin, &row);
	return r < 0 ? r : entry_of(call, &row, FIXED_COOKIES, ret);
}

static int next_status(struct call *call, uint64_t dir, struct node_list *list,
		       struct node_entry *ret)
{
	struct view_row row;
	int r = -ENOENT;

	if (list->cookie < FIXED_NR)
		r = fixed_next(call, dir, list, ret);
	if (r == -ENOENT && list->cookie < UNPIN_COOKIES)
		r = next_pin(call, list, ret);
	if (r != -ENOENT)
		return r;
	r = view_next_unpin(call, list->cookie >= UNPIN_COOKIES ? list->cookie - UNPIN_COOKIES : 0,
			    &list->u[0], &row);
	return r < 0 ? r : entry_of(call, &row, UNPIN_COOKIES, ret);
}

static int create_status(struct call *call, uint64_t dir, const char *name, struct handle *handle,
			 struct node_entry *ret)
{
	struct cid cid;

	if (pin_name_parse(name, &cid, NULL) != PIN_NAME_CID)
		return fixed_refuse_new(call, dir, -ENOENT);
	return call_refuse(call, -ENOENT, "pin is not part of the pinset");
}

const struct node_ops ops_status = {
	.lists_pins = true,
	.attr = fixed_attr,
	.lookup = lookup_status,
	.next = next_status,
	.create = create_status,
	.kept = "the status of a pin cannot be deleted: to unpin, delete the file in pins/",
};
