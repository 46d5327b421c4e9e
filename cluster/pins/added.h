/*
 * The rules for adding content that is pinned already. For example, a website is pinned without an
 * expiry. A user then uploads the same files as a preview that expires in a day. Both have the same
 * CID, and so share one pin. If that pin took over the expiry, the website would disappear.
 *
 * The user did not ask to change the existing pin, so the pin's options can only improve:
 * - A name, metadata or origins (addresses of nodes that have the content) can be added where the
 *   pin lacks them.
 * - The expiry can become later.
 * - The number of copies can grow.
 * - The mode can become recursive.
 *
 * All other options are left unchanged.
 *
 * The functions are pure, so any thread may call them.
 */
#pragma once

#include "cluster/context/request.h"

/* @item is the requested pin for the added content, and @stored is the existing pin of that CID.
 * Returns the options in which @item is better, as a mask of PIN_KEY_*. */
unsigned added_improves(const struct cluster_item *item, const struct pin *stored);

/* Returns the options that @item asks for but the resulting @pin does not have, as a mask of
 * PIN_KEY_*. */
unsigned added_refused(const struct cluster_item *item, const struct pin *pin);

/* Appends a sentence for the user that names the options which @pin has kept although @item asked
 * for different values. Appends nothing if there is no such option. The sentence may include the
 * name of @pin, without any escaping. Returns 0 or a negative errno. */
int added_explain(const struct cluster_item *item, const struct pin *pin, struct buf *out);
