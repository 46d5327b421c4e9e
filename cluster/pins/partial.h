/*
 * A partial item names only some options of a pin, and keeps the others (cluster_item.partial).
 * This module combines such an item with the stored pin. Any thread may call it.
 * Source: "batch" in pinfs-tree(7); "Pin requests" in docs/dev/pinning.md.
 */
#pragma once

#include "types/pin.h"
#include "util/err.h"

struct cluster_item;

/* Gives @pin, a copy of the pin of @item, the options and the labels of @stored that @item does not
 * name. @pin then borrows memory from @stored, and has no label with PIN_REMOVED_VALUE. Returns 0,
 * -ENOMEM, or -EINVAL if an edit would take the name from a pin of files/. */
int partial_complete(const struct cluster_item *item, const struct pin *stored, struct pin *pin,
		     struct err *e);
