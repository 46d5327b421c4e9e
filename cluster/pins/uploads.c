/*
 * The notes are entries in the list of unpins, which are not due before uploads_end. That deletes
 * the entry of a pin that is allocated here. The others become due: before an unpin the tracker
 * looks at the pinset, and keeps the copy of a pin that is allocated to other peers, until
 * handover.c releases it.
 */
#include "cluster/pins/uploads.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/members/no_copies.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/pinning.h"
#include "cluster/tracker/tracker.h"
#include "store/pinset.h"
#include "store/status.h"
#include "util/clock.h"
#include "util/container.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define BUCKETS 256

struct uploads {
	struct list buckets[BUCKETS]; /* struct uploading; an upload can have thousands of them */
};

struct upload_batch {
	struct cluster *c;
	struct mbox_msg msg;
	struct tracker_batch batch;
	bool ends;
	bool unpinned; /* Kubo no longer pins them */
	size_t n;
	struct cid cids[];
};

/* ---- writer's thread ---- */

static bool is_here(const struct cluster *c, const struct pin_row *row)
{
	struct pin pin;
	bool here;

	pin_init(&pin);
	here = pinset_decode(row, &pin, NULL) == 0 && pin.max_depth == PIN_DEPTH_RECURSIVE &&
	       cluster_is_holder(c, &pin, &c->opt.self);
	pin_deinit(&pin);
	return here;
}

/* Whether Kubo is to keep the pin: for this peer, or by now for other ones. */
static bool is_kept(const struct store_txn *t, const struct cluster *c, const struct cid *cid)
{
	struct status_row status;
	struct pin_row row;

	if (pinset_find(t, cid, &row) < 0)
		return false;
	return is_here(c, &row) || (status_get(t, row.serial, &status) == 0 &&
				    status.status == STATUS_REMOTE && status.held);
}

static int uploads_delete(struct store_txn *t, const struct cid *cid)
{
	struct unpin_row row;
	int r = unpin_find(t, cid, &row);

	if (r == 0)
		r = unpin_del(t, row.sequence);
	return r == -ENOENT ? 0 : r;
}

static int uploads_release(struct store_txn *t, const struct cluster *c, const struct cid *cid)
{
	struct pin_row pin;
	int r;

	if (is_kept(t, c, cid))
		return uploads_delete(t, cid);
	r = pinset_find(t, cid, &pin);
	if (r == 0)
		r = tracker_reclaim(t, pin.serial);
	else if (r == -ENOENT)
		r = 0;
	return r < 0 ? r : unpin_add(t, cid->bytes, cid->len, clock_now_ns());
}

static int uploads_write(struct store_txn *t, struct tracker_batch *b)
{
	const struct upload_batch *x = container_of(b, struct upload_batch, batch);
	int r = 0;

	for (size_t i = 0; r == 0 && i < x->n; i++) {
		const struct cid *cid = &x->cids[i];

		if (x->unpinned)
			r = uploads_delete(t, cid);
		else if (x->ends)
			r = uploads_release(t, x->c, cid);
		else
			r = unpin_add(t, cid->bytes, cid->len, UNPIN_UPLOAD_NS);
	}
	return r;
}

/* ---- loop's thread ---- */

/* A CID that Kubo is pinning for clients, the last of which hands the pin over. */
struct uploading {
	struct list link;
	struct cid cid;
	unsigned uses;
};

static struct list *uploading_bucket(const struct cluster *c, const struct cid *cid)
{
	const uint8_t last = cid->len > 0 ? cid->bytes[cid->len - 1] : 0;

	return &c->uploads->buckets[last % BUCKETS];
}

static struct uploading *uploading_find(const struct cluster *c, const struct cid *cid)
{
	struct list *bucket = uploading_bucket(c, cid);

	list_each_entry (struct uploading, k, bucket, link)
		if (cid_equal(&k->cid, cid))
			return k;
	return NULL;
}

static void uploading_add(struct cluster *c, const struct cid *cid)
{
	struct uploading *k = uploading_find(c, cid);

	if (!k) {
		k = calloc(1, sizeof(*k));
		if (!k)
			return; /* then the first one hands it over */
		cid_copy(&k->cid, cid);
		list_add_tail(uploading_bucket(c, cid), &k->link);
	}
	k->uses++;
}

/* Whether other clients still use it. */
static bool uploading_remove(struct cluster *c, const struct cid *cid)
{
	struct uploading *k = uploading_find(c, cid);

	if (k && --k->uses > 0)
		return true;
	if (k)
		list_del(&k->link);
	free(k);
	return false;
}

bool uploads_is_running(const struct cluster *c, const struct cid *cid)
{
	return uploading_find(c, cid) != NULL;
}

int uploads_new(struct cluster *c)
{
	c->uploads = calloc(1, sizeof(*c->uploads));
	for (size_t i = 0; c->uploads && i < BUCKETS; i++)
		list_init(&c->uploads->buckets[i]);
	return c->uploads ? 0 : -ENOMEM;
}

void uploads_free(struct cluster *c)
{
	for (size_t i = 0; c->uploads && i < BUCKETS; i++)
		list_each_entry_safe (struct uploading, u, &c->uploads->buckets[i], link)
			free(u);
	free(c->uploads);
}

/* Updates the number of uploads of each CID. uploads_end then processes only the CIDs that no
 * other upload contains. */
static void uploads_count(struct upload_batch *x)
{
	size_t n = 0;

	for (size_t i = 0; i < x->n; i++) {
		if (!x->ends)
			uploading_add(x->c, &x->cids[i]);
		else if (uploading_remove(x->c, &x->cids[i]))
			continue;
		x->cids[n++] = x->cids[i];
	}
	x->n = n;
}

static void uploads_done(struct tracker_batch *b, int status)
{
	struct upload_batch *x = container_of(b, struct upload_batch, batch);
	struct cluster *c = x->c;

	if (status < 0)
		log_warn("could not record %zu pins that Kubo made for a client, so they may "
			 "remain in Kubo: %s",
			 x->n, strerror(-status));
	free(x);
	work_end(c);
}

static void uploads_start(struct mbox_msg *m)
{
	struct upload_batch *x = container_of(m, struct upload_batch, msg);

	uploads_count(x);
	if (!x->c->tracker || x->c->closing || x->n == 0) {
		free(x);
		return;
	}
	work_begin(x->c);
	x->batch.fn = uploads_write;
	x->batch.done = uploads_done;
	tracker_submit(x->c->tracker, &x->batch);
}

/* ---- any thread ---- */

static int uploads_decide(const struct store_txn *t, const struct cluster *c,
			  const struct candidates_view *view, const struct cluster_item *item,
			  struct pin *ret, struct err *e)
{
	struct pin stored;
	int r = pinset_read(t, &item->pin.cid, ret, e);

	if (r != -ENOENT)
		return r;
	pin_init(&stored);
	r = pinning_decide(t, c->opt.config, view, item, &stored, ret, e);
	pin_deinit(&stored);
	return r < 0 ? r : pin_json_check(ret, e);
}

static int copy_peers(const struct cluster *c, const struct candidates_view *view,
		      const struct pin *p, struct peerid **ret, size_t *ret_n)
{
	const struct peerid *from = pinning_has_copies(p) ? p->allocations : view->members;
	size_t n = pinning_has_copies(p) ? p->n_allocations : view->n_members;
	struct peerid *v = calloc(n + 1, sizeof(*v));

	if (!v)
		return -ENOMEM;
	*ret = v;
	*ret_n = 0;
	for (size_t i = 0; i < n; i++)
		if (pinning_has_copies(p) || !cluster_holds_no_copies(c, &from[i]))
			v[(*ret_n)++] = from[i];
	return 0;
}

int uploads_peers(struct cluster *c, const struct cluster_item *item, struct peerid **ret,
		  size_t *ret_n, struct err *e)
{
	static const uint8_t nobodys[34] = { 0x12, 0x20 }; /* SHA2-256 of nothing known */
	struct cluster_item any = *item;
	struct candidates_view *view;
	struct store_txn *t;
	struct pin pin;
	int r = cluster_candidates(c, &view);

	if (r < 0)
		return r;
	pin_init(&pin);
	if (!cid_defined(&any.pin.cid)) {
		r = cid_from_bytes(nobodys, sizeof(nobodys), &any.pin.cid, e);
		if (r < 0)
			goto out;
	}
	r = store_read(c->opt.store, &t);
	if (r < 0)
		goto out;
	r = uploads_decide(t, c, view, &any, &pin, e);
	if (r == 0)
		r = copy_peers(c, view, &pin, ret, ret_n);
	store_read_end(t);
out:
	pin_deinit(&pin);
	candidates_view_free(view);
	return r;
}

static struct upload_batch *new_batch(struct cluster *c, size_t n, bool ends)
{
	struct upload_batch *x = calloc(1, sizeof(*x) + n * sizeof(x->cids[0]));

	if (!x) {
		log_warn("Kubo may keep %zu pins of added content: out of memory", n);
		return NULL;
	}
	x->c = c;
	x->ends = ends;
	x->n = n;
	x->msg.fn = uploads_start;
	return x;
}

static void uploads_post(struct cluster *c, const struct cid *cids, size_t n, bool ends,
			 bool unpinned)
{
	struct upload_batch *x = n > 0 ? new_batch(c, n, ends) : NULL;

	if (!x)
		return;
	x->unpinned = unpinned;
	memcpy(x->cids, cids, n * sizeof(*cids));
	mbox_post(c->opt.mbox, &x->msg);
}

void uploads_begin(struct cluster *c, const struct cid *cids, size_t n)
{
	uploads_post(c, cids, n, false, false);
}

void uploads_end(struct cluster *c, const struct cid *cids, size_t n)
{
	uploads_post(c, cids, n, true, false);
}

void uploads_forget(struct cluster *c, const struct cid *cids, size_t n)
{
	uploads_post(c, cids, n, true, true);
}

void uploads_end_request(struct cluster_request *rq, int status)
{
	struct upload_batch *x;
	size_t n = 0;

	for (size_t i = 0; i < rq->n_items; i++)
		n += rq->items[i].uploaded;
	x = n > 0 ? new_batch(rq->cluster, n, true) : NULL;
	if (!x)
		return;
	x->n = 0;
	for (size_t i = 0; i < rq->n_items; i++)
		if (rq->items[i].uploaded)
			cid_copy(&x->cids[x->n++], &rq->items[i].pin.cid);
	uploads_start(&x->msg);
}

bool uploads_owns(struct cluster *c, const struct cid *cid)
{
	struct unpin_row row;
	struct store_txn *t;
	bool owns;

	if (store_read(c->opt.store, &t) < 0)
		return false;
	owns = unpin_find(t, cid, &row) == 0;
	store_read_end(t);
	return owns;
}
