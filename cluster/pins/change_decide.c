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
#include "cluster/safety/removal_log.h"
#include "store/pinset.h"
#include "types/hash.h"
#include "types/pin_pb.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

#define NOT_PINNED "pin is not part of the pinset" /* the words of the reference */

static int note_removed_of_many(struct cluster_change *change, const struct pin *pin)
{
	struct buf line = BUF_INIT(0);
	int r = pin_json_line(pin, &line);

	if (r == 0)
		r = buf_byte(&line, '\n');
	if (r == 0)
		r = spool_append(&change->removed_many, line.data, line.len);
	buf_deinit(&line);
	return r;
}

static int note_change(struct cluster_change *change, const struct pin *before,
		       const struct pin *after)
{
	int r;

	/* In the audit, a large batch has one line in total, which names a dump. */
	if (change->source.next)
		return after ? 0 : note_removed_of_many(change, before);
	r = change->check ? 0 : pin_json_change(before, after, &change->audit);
	if (r == 0 && !after)
		r = pin_json_line(before, &change->removed);
	return r == 0 && !after ? buf_byte(&change->removed, '\n') : r;
}

/* Encodes @next as the value of @out, and adds its line for the audit. Returns 1, or an error. */
static int encode_change(struct cluster_change *change, const struct pin *stored,
			 const struct pin *next, struct consensus_change *out, struct err *e)
{
	int r = pin_json_check(next, e);

	if (r < 0)
		return r;
	r = pin_pb_encode(next, &out->value);
	if (r < 0)
		return r;
	r = note_change(change, cid_defined(&stored->cid) ? stored : NULL, next);
	return r < 0 ? r : 1;
}

/* Asks the hook retain_pin for a pin to store in place of the removal of @stored. Returns 1 if @out
 * now stores such a pin, 0 if @stored is to be removed, or an error. */
static int retain(struct cluster_change *change, const struct pin *stored,
		  struct consensus_change *out, struct err *e)
{
	struct pin next;
	int r;

	if (!change->retain_state)
		return 0;
	pin_init(&next);
	r = pin_copy(&next, stored);
	if (r == 0)
		r = change->rq.cluster->hooks.retain_pin(change->retain_state, &next);
	if (r == 1) {
		out->unpin = false;
		change->retained++;
		r = encode_change(change, stored, &next, out, e);
	}
	pin_deinit(&next);
	return r;
}

/* Refuses an unpin or an edit of a CID that is not pinned. A list of CIDs is often stale, so the
 * message for a batch says how to skip such lines. */
static int refuse_absent(const struct cluster_item *item, struct err *e)
{
	if (item->line == 0)
		return err_set_cause(e, -ENOENT, ERR_NOT_PINNED, NOT_PINNED);
	return err_set_cause(e, -ENOENT, ERR_NOT_PINNED,
			     NOT_PINNED
			     " (line %llu), so nothing was changed. To skip absent pins, write %s",
			     (unsigned long long)item->line,
			     item->unpin ? "-=CID: sed 's/^-=*/-=/' FILE > batch"
					 : "=CID {options}; to pin them, write +CID {options}");
}

static int decide_unpin(const struct store_txn *txn, struct cluster_change *change,
			const struct cluster_item *item, struct pin *stored,
			struct consensus_change *out, struct err *e)
{
	struct pin_row row;
	int r = pinset_find(txn, &item->pin.cid, &row);

	if (r == -ENOENT && item->if_pinned)
		return 0;
	if (r == -ENOENT)
		return refuse_absent(item, e);
	if (r < 0)
		return r;
	if (item->read_ns && item->read_ns != row.changed_ns)
		return err_set(e, -EBUSY, "the pin was changed meanwhile: repeat the command");
	r = pinset_decode(&row, stored, e);
	if (r < 0)
		return r;
	if (change->kind == CHANGE_EXPIRY && !item->is_part &&
	    (stored->expire_at == PIN_TIME_UNSET ||
	     stored->expire_at > expiry_now_s(change->rq.cluster)))
		return 0; /* the expiry was changed meanwhile */
	r = item->is_part ? 0 : retain(change, stored, out, e);
	if (r != 0)
		return r;
	r = item->is_part ? 1 : sharded_unpin(txn, &change->sharded, stored);
	if (r <= 0)
		return r;
	r = note_change(change, stored, NULL);
	return r < 0 ? r : 1;
}

/* Returns the pin as it was before this change or, for the second half of an edit, before the first
 * half. */
static const struct pin *pin_before(const struct cluster_item *item, const struct pin *stored)
{
	return item->removed && !cid_defined(&stored->cid) ? item->removed : stored;
}

static int decide_pin(const struct store_txn *txn, struct cluster_change *change,
		      const struct cluster_item *item, struct pin *stored,
		      struct consensus_change *out, struct err *e)
{
	const struct cluster_options *opt = &change->rq.cluster->opt;
	bool moves = change->kind == CHANGE_REPIN, is_given = moves && item->pin.n_allocations > 0;
	struct pin next;
	int r = cluster_find_named(change->rq.cluster, &item->pin, e);

	if (r < 0)
		return r;
	pin_init(&next);
	if (is_given)
		r = pinning_leave(txn, item, stored, &next);
	else if (moves)
		r = pinning_repin(txn, change->candidates, change->copies, item->drained,
				  &item->pin.cid, stored, &next, e);
	else
		r = pinning_decide(txn, opt->config, change->candidates, item, stored, &next, e);
	change->kept += r >= 0 && item->adds && added_refused(item, r == 1 ? &next : stored) != 0;
	if (r == -ENOENT && item->keys.is_edit && !cid_defined(&stored->cid))
		r = refuse_absent(item, e);
	if (r == -ENOSPC && opt->config->follower_mode)
		r = err_set(e, -EROFS, CHANGE_FOLLOWER);
	if (r == 1 && !is_given) {
		r = go_peers_keep(change->rq.cluster, pin_before(item, stored), &next);
		/* A move that only adds the same Go peer again is not stored: with a later
		 * timestamp, that peer's allocation could end (candidates_leaves). */
		if (r == 0)
			r = !moves || item->drained || !pin_equal_but_time(stored, &next);
	}
	/* The mark lets the members repeat a concurrent change that this move overrides. */
	if (r == 1 && moves && !cluster_has_peerset(change->rq.cluster) &&
	    version_info_mark_passed(&next, &opt->self, clock_now_ns()) < 0)
		r = -ENOMEM;
	if (r == 1)
		r = encode_change(change, stored, &next, out, e);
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

/* Returns 1 if the pin to edit has been removed, or if the pin has changed since the change that is
 * to be undone. Otherwise returns 0 or -errno. */
static int changed_since(const struct store_txn *txn, const struct cluster_item *item)
{
	struct pin_row row;
	struct pin pin;
	int r = pinset_find(txn, &item->pin.cid, &row);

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

/* Returns whether a new pin from @item cancels removals in the mass-removal limit. The versions of
 * files/, which a plan makes, and the pins of an archive do not. They arrive in great numbers, and
 * have nothing to do with the pins that a user removes meanwhile. */
static bool cancels_removals(const struct cluster_change *change, const struct cluster_item *item)
{
	return !change->plan && (!item->as_it_was || item->returns);
}

int change_decide_item(const struct store_txn *txn, struct cluster_change *change,
		       const struct cluster_item *item, struct consensus_change *out, struct err *e)
{
	struct pin stored;
	bool is_new;
	int r = 0;

	if (item->as_it_was && item->serial != 0 &&
	    !latest_may_return(change->rq.cluster->latest, &item->pin.cid, item->serial))
		return 0;
	if ((item->reverts || (item->replaces && item->if_pinned)) && !item->is_part)
		r = changed_since(txn, item);
	change->skipped += r == 1;
	if (r == 1 && change->whole)
		return err_set(e, -ESTALE,
			       "these pins have been changed since then, so nothing was undone");
	if (r != 0)
		return r < 0 ? r : 0;
	pin_init(&stored);
	cid_copy(&out->cid, &item->pin.cid);
	out->unpin = item->unpin;
	if (item->unpin)
		r = decide_unpin(txn, change, item, &stored, out, e);
	else
		r = decide_pin(txn, change, item, &stored, out, e);
	is_new = !item->unpin && !cid_defined(&stored.cid);
	pin_deinit(&stored);
	if (!item->is_part) {
		change->added += r == 1 && is_new && cancels_removals(change, item);
		change->pinned += r == 1 && !item->unpin;
		change->unpinned += r == 1 && item->unpin;
		change->unlimited += r == 1 && item->unpin && item->unlimited;
		change->unchanged += r == 0;
	}
	return r;
}

int change_count_removals(struct cluster_change *change, const struct store_txn *txn,
			  uint64_t removals, struct err *e)
{
	/* If the limit gets a list of changes, it saves only the removed pins for its dump. Without
	 * a list, it saves the whole pinset, including the old values of retained pins. */
	const struct consensus_change *changes = change->retained > 0 ? NULL : change->op.changes;
	const struct removal_limit_removals request = { removals, changes, change->op.n_changes,
							change->allowed, change->added };
	int r = removal_limit_count(change->rq.cluster->removal_limit, txn, &request,
				    &change->spent, e);

	change->counted = r < 0 ? 0 : removals;
	return r;
}

void change_log_removals(struct cluster_change *change, const void *pins, size_t n)
{
	const struct cluster *cluster = change->rq.cluster;
	const struct cluster_who *who = &change->rq.who;

	if (n > 0 && change->kind == CHANGE_ASKED && !change->is_final &&
	    !peerid_equal(&who->peer, &cluster->opt.self))
		removal_log_add(cluster->removal_log, who, pins, n);
}

void change_uncount_removals(struct cluster_change *change)
{
	removal_limit_uncount(change->rq.cluster->removal_limit, change->counted, change->spent);
	change->counted = change->spent = 0;
}
