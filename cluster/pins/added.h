/*
 * The rules for adding content that is pinned already, as when a user uploads a preview that has
 * the same CID as the live site. The user did not ask to change the existing pin, so its options
 * can only improve: the pin gets a name, metadata or origins if it has none, a later expiry, more
 * copies, or the mode recursive. Everything else stays.
 *
 * The functions are pure, so any thread may call them.
 */
#pragma once

#include "cluster/context/request.h"

/* Returns the options in which @item improves the pin @stored, as a mask of PIN_KEY_*. */
unsigned added_improves(const struct cluster_item *item, const struct pin *stored);

/* Returns the options that @item asks for but the resulting @pin does not have, as a mask of
 * PIN_KEY_*. */
unsigned added_refused(const struct cluster_item *item, const struct pin *pin);

/* Appends a sentence that tells the user which options @pin has kept although @item asked for
 * others, or nothing if there are none. The name of the pin is not escaped. Returns 0 or a negative
 * errno. */
int added_explain(const struct cluster_item *item, const struct pin *pin, struct buf *out);
