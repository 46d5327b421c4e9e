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

/* Without @replies, which it takes over, peer_map has this peer only. */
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

static int render_pin_status(struct call *c, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	struct view_row row;
	int r = view_row(c, node_serial(ino), &row);

	if (r < 0)
		return r;
	*ret_mtime_ns = row.since_ns;
	return write_status(c->fs, &row.cid, NULL, out);
}

/* Loop's thread. If the other peers could not be asked, the text has only this peer's status. */
static void peers_answered(struct handle *h, struct cluster_request *rq, int status)
{
	write_status(h->fs, &h->cid, cluster_query_take(rq), &h->text);
}

static struct cluster_request *ask_peers(struct call *c, struct handle *h)
{
	return cluster_query_pin(&h->cid, true);
}

static void path_pin_status(struct call *c, uint64_t ino)
{
	struct view_row row;
	char name[256];

	if (view_row(c, node_serial(ino), &row) < 0)
		return;
	pin_name_format(row.cid.bytes, row.cid.len, name);
	call_set_path(c, fixed_id(FIXED_STATUS), name);
}

static int open_pin_status(struct call *c, uint64_t ino, struct handle *h)
{
	struct view_row row;
	int r = view_row(c, node_serial(ino), &row);

	if (r < 0)
		return r;
	cid_copy(&h->cid, &row.cid);
	h->mtime_ns = row.since_ns;
	return text_open(c, ino, h);
}

static int touch_pin_status(struct call *c, uint64_t ino, struct handle *h)
{
	struct call_after after = { .reply = REPLY_ATTR };
	struct view_row row;
	int r = view_row(c, node_serial(ino), &row);

	return r < 0 ? r : call_post(c, cluster_request_recover(&row.cid), &after);
}

static struct cluster_request *take_recovery(struct handle *h, bool late, struct err *e)
{
	return handle_request(cluster_request_recover(&h->cid), e);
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

static int entry_of(struct call *c, const struct view_row *row, uint64_t cookies,
		    struct node_entry *ret)
{
	uint64_t ino = node_id(KIND_PIN_STATUS, row->serial);

	pin_name_format(row->cid.bytes, row->cid.len, ret->name);
	ret->cookie = cookies + row->serial;
	ret->timeout = 0;
	node_stat(c->fs, ino, CLASS_WRITABLE, 0, row->since_ns, &ret->st);
	return 0;
}

static int lookup_status(struct call *c, uint64_t dir, const char *name, struct node_entry *ret)
{
	struct view_row row;
	int r = fixed_lookup(c, dir, name, ret);

	if (r != -ENOENT)
		return r;
	r = view_find(c, name, &row);
	if (r < 0)
		return r;
	entry_of(c, &row, FIXED_COOKIES, ret);
	return text_attr(c, ret->st.st_ino, &ret->st);
}

static int next_pin(struct call *c, struct node_list *l, struct node_entry *ret)
{
	struct view_row row;
	struct pin_row pin;
	int r = 0;

	if (!l->iter_open) {
		r = call_view(c);
		if (r == 0)
			r = pinset_iter_serials(
			    c->txn, l->cookie > FIXED_COOKIES ? l->cookie - FIXED_COOKIES : 0,
			    &l->iter);
		l->iter_open = r == 0;
	}
	if (r == 0)
		r = pinset_next(&l->iter, &pin);
	if (r == 0)
		r = view_of_pin(c, &pin, &row);
	return r < 0 ? r : entry_of(c, &row, FIXED_COOKIES, ret);
}

static int next_status(struct call *c, uint64_t dir, struct node_list *l, struct node_entry *ret)
{
	struct view_row row;
	int r = -ENOENT;

	if (l->cookie < FIXED_NR)
		r = fixed_next(c, dir, l, ret);
	if (r == -ENOENT && l->cookie < UNPIN_COOKIES)
		r = next_pin(c, l, ret);
	if (r != -ENOENT)
		return r;
	r = view_next_unpin(c, l->cookie >= UNPIN_COOKIES ? l->cookie - UNPIN_COOKIES : 0, &l->u[0],
			    &row);
	return r < 0 ? r : entry_of(c, &row, UNPIN_COOKIES, ret);
}

static int create_status(struct call *c, uint64_t dir, const char *name, struct handle *h,
			 struct node_entry *ret)
{
	return call_refuse(c, -ENOENT, "pin is not part of the pinset");
}

const struct node_ops ops_status = {
	.lists_pins = true,
	.attr = fixed_attr,
	.lookup = lookup_status,
	.next = next_status,
	.create = create_status,
	.kept = "the status of a pin cannot be deleted: to unpin, delete the file in pins/",
};
