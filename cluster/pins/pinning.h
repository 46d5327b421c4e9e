/*
 * Decides what is stored for a requested pin: its defaults, limits, allocations and timestamp,
 * given the pin that is stored already.
 *
 * The functions write nothing to the store, and normally run on the writer's thread. The caller
 * initialises and frees the output pins, which can borrow memory from the transaction and from the
 * item.
 * Source: "Pin documents" in pinfs-tree(7); "Pin requests" and "Allocation" in docs/pinning.md.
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

/* Computes the pin that @item asks for, with allocations from @candidates. Writes the result to
 * @ret, and reads the existing pin into @stored. If the CID is not pinned, cid_defined is false for
 * stored->cid. Returns 1 if @ret is to be stored, 0 if nothing changes, or a negative errno with
 * the reason in @e. */
int pinning_decide(const struct store_txn *txn, const struct cluster_config *cfg,
		   const struct candidates_view *candidates, const struct cluster_item *item,
		   struct pin *stored, struct pin *ret, struct err *e);

/* Completes the minimum and maximum replication factors of @pin. @given is the mask of PIN_KEY_*
 * that the user has specified. Two factors contradict each other unless both are -1, or 1 <=
 * minimum <= maximum. The steps are:
 * 1. If the user gave only one factor and the two factors contradict each other, the factor that
 *    was not given is reset to 0.
 * 2. Each factor of 0 is replaced by its configured default.
 * 3. If only one factor was replaced and the two now contradict each other, the replaced factor is
 *    set equal to the other factor. For example, a minimum of 3 raises a default maximum of 2 to
 *    3. */
void pinning_fill_factors(const struct cluster_config *cfg, unsigned given, struct pin *pin);

/* Reallocates the pin of @cid: replaces offline holders as needed, and adds copies up to the
 * maximum. If @drained is not NULL, only replaces that peer, even if it is up. Peers that have the
 * content according to @copies are preferred. Reads the existing pin into @stored, and writes the
 * reallocated pin to @ret. Returns 1 if @ret is to replace @stored, 0 if nothing changes, -ENOSPC
 * if there are too few candidates, or another negative errno. */
int pinning_repin(const struct store_txn *txn, const struct candidates_view *candidates,
		  const struct copies *copies, const struct peerid *drained, const struct cid *cid,
		  struct pin *stored, struct pin *ret, struct err *e);

/* Applies allocations that the caller has chosen earlier, for example to drop a peer that has
 * handed its copy over. Makes @ret a copy of the stored pin with the allocations of @item and a new
 * timestamp. Returns 1 if @ret is to be stored, or a negative errno. Returns 0 if the stored pin is
 * gone, or if its timestamp differs from that of @item. */
int pinning_leave(const struct store_txn *txn, const struct cluster_item *item, struct pin *stored,
		  struct pin *ret);

/* Fills in the item that pinning_leave will get. Pass &item->pin as @ret. The item then asks to
 * allocate the pin of @cid to the @n @peers, provided that the stored pin's timestamp is still
 * @timestamp. Returns 0 or -ENOMEM. */
int pinning_leave_to(struct pin *ret, const struct cid *cid, int64_t timestamp,
		     const struct peerid *peers, size_t n);

/* Copies @pin to @ret, and adds or drops allocations to match its replication factors, as an import
 * needs. Too few candidates are no error. If @pin has no allocations, those of @stored are the
 * starting point. Returns 0 or -ENOMEM. */
int pinning_place(const struct candidates_view *candidates, const struct copies *copies,
		  const struct pin *stored, const struct pin *pin, struct pin *ret, struct err *e);

/* Reads the stored pin of @cid into @ret. Returns 0 or a negative errno. A missing or corrupt pin
 * is no error. If the pin is missing, cid_defined stays false for ret->cid. */
int pinning_stored(const struct store_txn *txn, const struct cid *cid, struct pin *ret);

/* Returns whether @pin needs a list of allocations: it is neither replicated on all peers nor a
 * meta-pin, which only describes sharded content. */
bool pinning_has_copies(const struct pin *pin);
