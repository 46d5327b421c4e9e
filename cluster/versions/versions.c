/* Requests that change the versions of a name. They are decided on in the transaction that applies
 * them, so that no import or other change can come between. */
#include "cluster/versions/versions.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "cluster/pins/change.h"
#include "cluster/pins/expiry.h"
#include "cluster/safety/removal_limit.h"
#include "cluster/versions/sweep.h"
#include "cluster/versions/unshared.h"
#include "store/history.h"
#include "store/pinset.h"
#include "util/container.h"
#include "util/rfc3339.h"

/* The new version, the old one, and for each of them a pin that keeps its suffix. */
#define ITEMS_MAX 4

struct retention_clock versions_clock(struct cluster *c)
{
	struct retention_clock clock = { .days = c->opt.versions_days, .self = c->opt.self };

	clock.confirmed = expiry_confirms_clock(c, &clock.now);
	clock.cut_off = !clock.confirmed && expiry_is_cut_off(c);
	clock.run = expiry_clock_run(c);
	return clock;
}

int versions_unstored_bases(const struct cluster *c, struct buf *ret)
{
	return c->opt.unstored_bases ? c->opt.unstored_bases(c->opt.data_folder, ret) : 0;
}

/* ---- a new version ---- */

struct new_version {
	struct change_plan plan;
	struct version_change change;
	struct retention_clock clock;
	char name[];
};

/* A pin of the pinset, if its CID is defined. */
struct found {
	struct pin pin;
	struct version_info info;
};

static int find(const struct store_txn *t, const struct cid *cid, struct found *ret, struct err *e)
{
	int r = cid_defined(cid) ? pinset_read(t, cid, &ret->pin, e) : -ENOENT;

	if (r == 0)
		version_info_read(&ret->pin, &ret->info);
	return r == -ENOENT ? 0 : r;
}

static bool is_found(const struct found *x)
{
	return cid_defined(&x->pin.cid);
}

static bool has_name(const struct pin *pin, const char *name)
{
	return pin_text_compare(&pin->name, &(struct pin_text){ name, strlen(name) }) == 0;
}

/* The timestamp of a new version. It is later than those of the other versions of its name,
 * whatever the clocks are, so that all members agree on their order. */
static int next_timestamp(const struct store_txn *t, const struct new_version *x,
			  const struct found *base, int64_t *ret)
{
	int64_t last = is_found(base) ? base->pin.timestamp : 0;
	struct history history = { 0 };
	int r = history_read_name(t, x->name, strlen(x->name), &history);

	for (size_t i = 0; r == 0 && i < history.n; i++) {
		const struct history_entry *other = &history.entries[i];
		const int64_t time =
		    other->state == HISTORY_PRESENT ? other->timestamp : other->stored;

		last = time > last ? time : last;
	}
	history_deinit(&history);
	if (last < x->clock.now)
		*ret = x->clock.now;
	else
		*ret = last < RFC3339_MAX ? last + 1 : RFC3339_MAX;
	return r;
}

/* Gives @item the options of the pin @from, for the CID of the new version. */
static int take_options(const struct new_version *x, const struct found *from,
			struct cluster_item *item)
{
	struct pin *pin = &item->pin;
	int r = pin_copy(pin, &from->pin);

	/* An earlier version without an end has the expiry that its user has set. */
	if (from->info.dated > 0)
		pin->expire_at = PIN_TIME_UNSET;
	item->as_it_was = true;
	if (r < 0 || cid_equal(&pin->cid, &x->change.cid))
		return r;
	/* Members store all of a new version, also after a direct or sharded pin. The latter has no
	 * allocations, so they are decided on now. */
	item->as_it_was = pin->type == PIN_TYPE_DATA;
	pin->max_depth = PIN_DEPTH_RECURSIVE;
	pin->reference.len = 0;
	/* Kubo fetches only what differs, and keeps the last complete version for that. */
	if (x->change.base_is_safe || !cid_defined(&pin->pin_update))
		cid_copy(&pin->pin_update, &pin->cid);
	return 0;
}

/* @same: the pin that has the new CID already, as after mv. It stays what it is: one of files/, or
 * of another program. */
static int add_present(struct cluster_request *rq, const struct store_txn *t,
		       const struct new_version *x, const struct found *base,
		       const struct found *same, const struct retention_edit *edit)
{
	const struct found *options = is_found(same) ? same : base;
	struct cluster_item *item = &rq->items[rq->n_items++];
	struct pin *pin = &item->pin;
	int r = is_found(options) ? take_options(x, options, item) : 0;

	item->keys.given = PIN_KEY_NAME | PIN_KEY_TIMESTAMP;
	cid_copy(&pin->cid, &x->change.cid);
	if (r == 0)
		r = pin_copy_text(pin, &pin->name, x->name, strlen(x->name));
	if (r == 0)
		r = next_timestamp(t, x, base, &pin->timestamp);
	if (r == 0 && (!is_found(same) || same->info.marked || version_is_earlier(&same->info)))
		r = version_info_clear(pin);
	if (r < 0 || (is_found(same) && !version_is_made(&same->info)))
		return r;
	return retention_mark(pin, is_found(base) ? &base->info : NULL, edit, &x->clock);
}

static int add_earlier(struct cluster_request *rq, const struct new_version *x,
		       const struct found *base, const struct retention_edit *edit)
{
	struct cluster_item *item = &rq->items[rq->n_items++];
	const bool is_edit = cid_defined(&x->change.cid) || x->change.partial;
	const enum version_end removal = x->change.moved ? VERSION_MOVED : VERSION_REMOVED;
	const enum version_end end = is_edit ? VERSION_REPLACED : removal;
	int r = pin_copy(&item->pin, &base->pin);

	item->as_it_was = true;
	return r < 0 ? r : retention_retire(&item->pin, end, is_edit ? edit : NULL, &x->clock);
}

static bool has_item(const struct cluster_request *rq, const struct cid *cid)
{
	for (size_t i = 0; i < rq->n_items; i++)
		if (cid_equal(&rq->items[i].pin.cid, cid))
			return true;
	return false;
}

/* The present pin @leaving loses its name. If it was the newest one with that name, the next one
 * would now take it, and the name would seem to return with older content. */
static int add_suffixed(struct cluster_request *rq, const struct store_txn *t,
			const struct pin *leaving, struct err *e)
{
	struct cluster_item *item = &rq->items[rq->n_items];
	const struct history_entry *newest, *next;
	struct history history = { 0 };
	struct found other = { 0 };
	struct cid cid = { .len = 0 };
	int r = history_read_name(t, leaving->name.p, leaving->name.n, &history);

	pin_init(&other.pin);
	newest = r == 0 ? history_newest(&history, NULL) : NULL;
	next = newest ? history_newest(&history, newest) : NULL;
	if (next)
		history_cid(&history, newest, &cid);
	if (next && cid_equal(&cid, &leaving->cid) && !next->suffixed) {
		history_cid(&history, next, &cid);
		r = has_item(rq, &cid) ? 0 : find(t, &cid, &other, e);
	}
	if (r == 0 && is_found(&other)) {
		rq->n_items++;
		item->as_it_was = other.info.suffixed = true;
		r = pin_copy(&item->pin, &other.pin);
		if (r == 0)
			r = version_info_write(&item->pin, &other.info);
	}
	pin_deinit(&other.pin);
	history_deinit(&history);
	return r;
}

/* Content without a time keeps the one that files/ has shown for it in the pin @from. */
static int64_t untimed_of(const struct found *from)
{
	if (from->info.untimed || !is_found(from))
		return from->info.untimed;
	return version_is_earlier(&from->info) ? from->info.stored : from->pin.timestamp;
}

static int add_items(struct cluster_request *rq, const struct store_txn *t,
		     const struct new_version *x, const struct found *base,
		     const struct found *same, struct err *e)
{
	const struct version_change *change = &x->change;
	const bool pins = cid_defined(&change->cid);
	const bool retires = change->replaces && is_found(base) &&
			     !version_is_earlier(&base->info) &&
			     !cid_equal(&change->base, &change->cid);
	const struct retention_edit edit = {
		.size = change->size > 0 ? change->size : same->info.size,
		.age_s = change->age_s,
		.returns = is_found(same),
		.borrows = change->borrows || (is_found(same) && !has_name(&same->pin, x->name)),
		.anew = change->anew,
		.untimed = untimed_of(is_found(same) ? same : base),
	};
	/* The end of a draft neither shrinks nor removes anything. */
	const struct retention_edit draft_end = { .size = base->info.size };
	int r = pins ? add_present(rq, t, x, base, same, &edit) : 0;

	if (r == 0 && retires)
		r = add_earlier(rq, x, base, change->partial ? &draft_end : &edit);
	if (r == 0 && retires && !(pins && has_name(&base->pin, x->name)))
		r = add_suffixed(rq, t, &base->pin, e);
	if (r == 0 && is_found(same) && !version_is_earlier(&same->info) && same->pin.name.n > 0 &&
	    !has_name(&same->pin, x->name))
		r = add_suffixed(rq, t, &same->pin, e);
	return r;
}

static void version_start(struct change_plan *plan, struct cluster_request *rq)
{
	container_of(plan, struct new_version, plan)->clock = versions_clock(rq->cluster);
}

static int version_fill(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *t, struct err *e)
{
	const struct new_version *x = container_of(plan, struct new_version, plan);
	struct found base = { 0 }, same = { 0 };
	int r;

	pin_init(&base.pin);
	pin_init(&same.pin);
	r = find(t, &x->change.base, &base, e);
	if (r == 0)
		r = find(t, &x->change.cid, &same, e);
	if (r == 0)
		r = add_items(rq, t, x, &base, &same, e);
	pin_deinit(&base.pin);
	pin_deinit(&same.pin);
	return r;
}

static void version_committed(struct change_plan *plan, struct cluster_request *rq)
{
	const struct new_version *x = container_of(plan, struct new_version, plan);

	if (!cid_defined(&x->change.cid))
		return;
	sweep_note_new_version(rq->cluster);
	unshared_note(rq->cluster, &x->change.cid);
}

struct cluster_request *versions_change_new(const struct version_change *change)
{
	struct new_version *x = calloc(1, sizeof(*x) + strlen(change->name) + 1);

	if (!x)
		return NULL;
	x->plan = (struct change_plan){ .items_max = ITEMS_MAX,
					.start = version_start,
					.fill = version_fill,
					.committed = version_committed };
	x->change = *change;
	x->change.name = strcpy(x->name, change->name);
	return cluster_change_planned(&x->plan);
}

/* ---- removing an earlier version ---- */

struct removal {
	struct change_plan plan;
	struct cid cid;
};

static int removal_fill(struct change_plan *plan, struct cluster_request *rq,
			const struct store_txn *t, struct err *e)
{
	const struct removal *x = container_of(plan, struct removal, plan);
	struct found version = { 0 };
	int r;

	pin_init(&version.pin);
	r = find(t, &x->cid, &version, e);
	if (r == 0 && is_found(&version) && !version_is_earlier(&version.info))
		r = err_set(e, -EBUSY, "this version has been brought back meanwhile");
	if (r == 0 && is_found(&version)) {
		rq->items[0].unpin = true;
		/* A folder has more than a hundred versions after a week. */
		rq->items[0].unlimited = version_is_made(&version.info) ||
					 (!version.info.marked && version.info.dated > 0);
		cid_copy(&rq->items[rq->n_items++].pin.cid, &x->cid);
	}
	pin_deinit(&version.pin);
	return r;
}

struct cluster_request *versions_removal_new(const struct cid *cid)
{
	struct removal *x = calloc(1, sizeof(*x));

	if (!x)
		return NULL;
	x->plan = (struct change_plan){ .items_max = 1, .fill = removal_fill };
	cid_copy(&x->cid, cid);
	return cluster_change_planned(&x->plan);
}

/* ---- the mass-removal limit ---- */

/* 1: @cid is a present pin that files/ did not make. */
static int is_limited(const struct store_txn *t, const struct cid *cid, struct err *e)
{
	struct found x = { 0 };
	int r;

	pin_init(&x.pin);
	r = find(t, cid, &x, e);
	if (r == 0)
		r = is_found(&x) && !version_is_made(&x.info) && !version_is_earlier(&x.info);
	pin_deinit(&x.pin);
	return r;
}

int versions_count_removal(struct cluster *c, const struct cid *cid, struct err *e)
{
	/* Without a list of changes, the limit retains the whole pinset for its dump. That has the
	 * pin as it is now, before it gets an expiry. */
	const struct removal_limit_removals one = { .n = 1 };
	struct store_txn *t;
	uint64_t spent;
	int limited, r = store_read(c->opt.store, &t);

	if (r < 0)
		return err_sys(e, r, "cannot read the pinset");
	limited = is_limited(t, cid, e);
	if (limited == 1)
		r = removal_limit_count(c->removal_limit, t, &one, &spent, e);
	store_read_end(t);
	return r < 0 ? r : limited;
}

void versions_uncount_removal(struct cluster *c)
{
	removal_limit_uncount(c->removal_limit, 1, 0);
}

int versions_check_removal(struct cluster *c, const struct cid *cid, struct err *e)
{
	int r = removal_limit_is_reached(c->removal_limit) ? versions_count_removal(c, cid, e) : 0;

	if (r == 1) /* the burst has just ended */
		versions_uncount_removal(c);
	return r < 0 ? r : 0;
}
