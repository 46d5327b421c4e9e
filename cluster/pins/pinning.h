/*
 * Decides what is stored for a requested pin: its defaults, limits, allocations and timestamp,
 * given the pin that is stored already. The requested pin comes as an item (struct cluster_item),
 * which is one entry of a request to change the pinset.
 *
 * The functions only read the store, although they normally run on the thread that writes to
 * it. The caller initialises and frees the pins that a function fills. Those pins can borrow
 * memory from the transaction and from the item.
 * Source: "Pin documents" in pinfs-tree(7); "Pin requests" and "Allocation" in docs/dev/pinning.md.
 */
#pragma once

#include "cluster/context/cluster_config.h"
#include "store/store.h"
#include "types/pin.h"
#include "types/pin_json.h"
#include "util/err.h"

struct candidates_view;
struct copies;
struct cluster_item;

/* Computes the pin that @item asks for, and writes it to @ret. Chooses the pin's allocations among
 * @candidates, a snapshot of the members.
 *
 * Also reads the existing pin of that CID into @stored. If the CID is not pinned, cid_defined is
 * false for stored->cid.
 *
 * Returns 1 if the caller is to store @ret, 0 if nothing changes, or a negative errno with the
 * reason in @e. An edit of an absent pin returns -ENOENT without a reason. */
int pinning_decide(const struct store_txn *txn, const struct cluster_config *cfg,
		   const struct candidates_view *candidates, const struct cluster_item *item,
		   struct pin *stored, struct pin *ret, struct err *e);

/* Completes the minimum and maximum replication factors of @pin. @given is the mask of PIN_KEY_*
 * that the user has specified.
 *
 * The two factors are consistent if both are -1, or if 1 <= minimum <= maximum. The steps are:
 * 1. If the user gave only one factor and the two are not consistent, the function resets the
 *    factor that was not given to 0.
 * 2. The function replaces each factor of 0 by its configured default.
 * 3. If step 2 replaced only one factor and the two are not consistent, the function sets the
 *    replaced factor equal to the other one. For example, a minimum of 3 raises a default maximum
 *    of 2 to 3. */
void pinning_fill_factors(const struct cluster_config *cfg, unsigned given, struct pin *pin);

/*
 * Replaces each allocation of @pin whose peer has the choice `no`, or is @giver, by a taker
 * (candidates.h). @giver may be NULL. Offline holders stay. So do the timestamp and the expiry,
 * which order the versions of a folder and end them.
 *
 * If there are too few takers, the remaining live holders decide:
 * - If they reach the pin's minimum, the allocations are dropped.
 * - For an earlier version, one of them suffices, and the minimum falls.
 * - Otherwise the allocations stay, so that their peers pass them on when a taker appears.
 *
 * Returns 1 if @pin has changed, 0 if not, or -ENOMEM.
 */
int pinning_pass_on(const struct candidates_view *candidates, const struct peerid *giver,
		    struct pin *pin);

/* If @pin has some allocations, but fewer than its minimum, gives the others to live members with
 * `no`. These pass them on when a taker appears, or lower the minimum when @pin becomes an earlier
 * version. Returns 0 or -ENOMEM. */
int pinning_add_givers(const struct candidates_view *candidates, struct pin *pin);

/* Returns whether @peer gives its allocation of @pin away by pinning_pass_on. It does with the
 * choice `no`. Once this peer has made choices, it also does for the versions that it fetches only
 * on demand, since it may have had `yes`. A peer that is out of service does not, since its pins
 * must not wait for offline holders. */
bool pinning_is_passed_on(const struct candidates_view *candidates, const struct pin *pin,
			  const struct peerid *peer);

/* Reallocates the pin of @cid. The goal depends on @drained:
 * - If @drained is NULL, the function replaces offline holders as needed, and adds copies up to the
 *   pin's maximum.
 * - Otherwise it moves the pin away from the peer @drained, even if that peer is up. If the pin is
 *   not allocated to @drained, nothing changes.
 *
 * Peers that have the content according to @copies are preferred. Reads the existing pin into
 * @stored, and writes the reallocated pin to @ret. Returns 1 if @ret is to replace @stored, 0 if
 * nothing changes, -ENOSPC if there are too few candidates, or another negative errno. */
int pinning_repin(const struct store_txn *txn, const struct candidates_view *candidates,
		  const struct copies *copies, const struct peerid *drained, const struct cid *cid,
		  struct pin *stored, struct pin *ret, struct err *e);

/* Applies allocations that the caller has chosen earlier, for example to drop an old holder once
 * the new holders have the content. Reads the existing pin into @stored. Makes @ret a copy of
 * @stored with the allocations of @item and a new timestamp. Returns:
 * - 1 if @ret is to be stored.
 * - 0 if the pin has been removed or changed since the caller chose the allocations. The pin counts
 *   as changed if its timestamp differs from item->pin.timestamp.
 * - A negative errno. */
int pinning_leave(const struct store_txn *txn, const struct cluster_item *item, struct pin *stored,
		  struct pin *ret);

/* Fills in the item that pinning_leave will get. Pass &item->pin as @ret. The item then asks to
 * allocate the pin of @cid to the @n @peers, provided that the stored pin's timestamp is still
 * @timestamp. Returns 0 or -ENOMEM. */
int pinning_leave_to(struct pin *ret, const struct cid *cid, int64_t timestamp,
		     const struct peerid *peers, size_t n);

/* Copies @pin to @ret, and adds or drops allocations of @ret until their number matches the
 * replication factors. For example, an import does this for a pin that has too few or too many
 * allocations. If there are too few candidates, the function uses all of them, and does not
 * fail.
 *
 * @stored is the existing pin of the same CID. If @pin has no allocations, the function starts from
 * those of @stored. Returns 0 or -ENOMEM. */
int pinning_place(const struct candidates_view *candidates, const struct copies *copies,
		  const struct pin *stored, const struct pin *pin, struct pin *ret, struct err *e);

/* Reads the stored pin of @cid into @ret. Returns 0 or a negative errno. A missing or corrupt pin
 * is no error. If the pin is missing, cid_defined stays false for ret->cid. If the pin is corrupt,
 * @ret may be only partly filled. */
int pinning_stored(const struct store_txn *txn, const struct cid *cid, struct pin *ret);

/* Returns whether @pin needs a list of allocations: it is neither replicated on all peers nor a
 * meta-pin, which only describes sharded content. */
bool pinning_has_copies(const struct pin *pin);
