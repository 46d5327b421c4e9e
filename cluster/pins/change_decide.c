/* Decides what one item of a request changes, given the stored pin. */
#include <errno.h>

#include "cluster/members/peer_names.h"
#include "cluster/pins/added.h"
#include "cluster/pins/change_internal.h"
#include "cluster/pins/expiry.h"
#include "cluster/pins/go_peers.h"
#include "cluster/pins/latest.h"
#include "cluster/pins/pinning.h"
#include "cluster/pins/sharded.h"
#include "cluster/safety/removal_limit.h"
#include "store/pinset.h"
#include "types/hash.h"
#include "types/pin_pb.h"

static int note_change(struct cluster_change *x, const struct pin *before, const struct pin *after)
{
	int r;

	if (x->source.next) /* large batches have one line in total, and a dump of the old pinset */
		return 0;
	r = pin_json_change(before, after, &x->audit);
	if (r == 0 && !after)
		r = pin_json_line(before, &x->removed);
	return r == 0 && !after ? buf_byte(&x->removed, '\n') : r;
}

static int decide_unpin(const struct store_txn *t, struct cluster_change *x,
			const struct cluster_item *item, struct pin *stored, struct err *e)
{
	struct pin_row row;
	int r = pinset_find(t, &item->pin.cid, &row);

	if (r == -ENOENT && item->if_pinned)
		return 0;
	if (r == -ENOENT)
		return err_set(e, -ENOENT, "pin is not part of the pinset");
	if (r < 0)
		return r;
	if (item->read_ns && item->read_ns != row.changed_ns)
		return err_set(e, -EBUSY, "the pin was changed meanwhile: repeat the command");
	r = pinset_decode(&row, stored, e);
	if (r < 0)
		return r;
	if (x->kind == CHANGE_EXPIRY && !item->is_part &&
	    (stored->expire_at == PIN_TIME_UNSET ||
	     stored->expire_at > expiry_now_s(x->rq.cluster)))
		return 0; /* the expiry was changed meanwhile */
	r = item->is_part ? 1 : sharded_unpin(t, &x->sharded, stored);
	if (r <= 0)
		return r;
	r = note_change(x, stored, NULL);
	return r < 0 ? r : 1;
}

/* What the pin was before this change or, for the second half of an edit, before its first half. */
static const struct pin *pin_before(const struct cluster_item *item, const struct pin *stored)
{
	return item->removed && !cid_defined(&stored->cid) ? item->removed : stored;
}

static int decide_pin(const struct store_txn *t, struct cluster_change *x,
		      const struct cluster_item *item, struct pin *stored,
		      struct consensus_change *ch, struct err *e)
{
	const struct cluster_options *opt = &x->rq.cluster->opt;
	bool moves = x->kind == CHANGE_REPIN, is_given = moves && item->pin.n_allocations > 0;
	struct pin next;
	int r = cluster_find_named(x->rq.cluster, &item->pin, e);

	if (r < 0)
		return r;
	pin_init(&next);
	if (is_given)
		r = pinning_leave(t, item, stored, &next);
	else if (moves)
		r = pinning_repin(t, x->candidates, x->copies, item->drained, &item->pin.cid,
				  stored, &next, e);
	else
		r = pinning_decide(t, opt->config, x->candidates, item, stored, &next, e);
	x->kept += r >= 0 && item->adds && added_refused(item, r == 1 ? &next : stored) != 0;
	if (r == -ENOSPC && opt->config->follower_mode)
		r = err_set(e, -EROFS, CHANGE_FOLLOWER);
	if (r == 1 && !is_given) {
		r = go_peers_keep(x->rq.cluster, pin_before(item, stored), &next);
		if (r == 0) /* only the Go peer again, which leaves pins that have a later time */
			r = !moves || item->drained || !pin_equal_but_time(stored, &next);
	}
	if (r == 1) {
		r = pin_json_check(&next, e);
		if (r == 0)
			r = pin_pb_encode(&next, &ch->value);
		if (r == 0)
			r = note_change(x, cid_defined(&stored->cid) ? stored : NULL, &next);
		r = r < 0 ? r : 1;
	}
	pin_deinit(&next);
	return r;
}

uint64_t change_state(const struct pin *pin)
{
	struct buf line = BUF_INIT(0);
	uint64_t ret = 0;

	if (pin && pin_json_line(pin, &line) == 0)
		ret = hash_short(line.data, line.len) | 1;
	buf_deinit(&line);
	return ret;
}

/* Whether somebody has removed the pin that is to be edited, or has changed it since the change
 * that is to be undone: -errno, 0 or 1. */
static int changed_since(const struct store_txn *t, const struct cluster_item *item)
{
	struct pin_row row;
	struct pin pin;
	int r = pinset_find(t, &item->pin.cid, &row);

	if (r == -ENOENT)
		return item->reverts ? item->left != 0 : item->replaces;
	if (r < 0 || !item->reverts)
		return r;
	pin_init(&pin);
	r = pinset_decode(&row, &pin, NULL);
	if (r == 0)
		r = change_state(&pin) != item->left;
	pin_deinit(&pin);
	return r;
}

int change_decide_item(const struct store_txn *t, struct cluster_change *x,
		       const struct cluster_item *item, struct consensus_change *ch, struct err *e)
{
	struct pin stored;
	int r = 0;

	if (item->as_it_was && item->serial != 0 &&
	    !latest_may_return(x->rq.cluster->latest, &item->pin.cid, item->serial))
		return 0;
	if ((item->reverts || (item->replaces && item->if_pinned)) && !item->is_part)
		r = changed_since(t, item);
	x->skipped += r == 1;
	if (r == 1 && x->whole)
		return err_set(e, -ESTALE,
			       "these pins have been changed since then, so nothing was undone");
	if (r != 0)
		return r < 0 ? r : 0;
	pin_init(&stored);
	cid_copy(&ch->cid, &item->pin.cid);
	ch->unpin = item->unpin;
	if (item->unpin)
		r = decide_unpin(t, x, item, &stored, e);
	else
		r = decide_pin(t, x, item, &stored, ch, e);
	pin_deinit(&stored);
	if (!item->is_part) {
		x->pinned += r == 1 && !item->unpin;
		x->unpinned += r == 1 && item->unpin;
		x->unlimited += r == 1 && item->unpin && item->unlimited;
		x->unchanged += r == 0;
	}
	return r;
}

int change_count_removals(struct cluster_change *x, const struct store_txn *t, uint64_t removals,
			  struct err *e)
{
	const struct removal_limit_removals rm = { removals, x->op.changes, x->op.n_changes,
						   x->allowed };
	int r = removal_limit_count(x->rq.cluster->removal_limit, t, &rm, &x->spent, e);

	x->counted = r < 0 ? 0 : removals;
	return r;
}

void change_uncount_removals(struct cluster_change *x)
{
	removal_limit_uncount(x->rq.cluster->removal_limit, x->counted, x->spent);
	x->counted = x->spent = 0;
}
