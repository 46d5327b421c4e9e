/*
 * Adds the items to a request that make present pins earlier versions. These functions run in
 * change_plan.fill. Private to cluster/versions/.
 */
#pragma once

#include "cluster/context/request.h"
#include "cluster/versions/retention.h"
#include "types/lineage.h"

/* A request retires at most so many pins, and no further one once their lineages have so many
 * bytes. The covered pins that remain are retired by splits.c. */
#define RETIRE_PINS_MAX 64
#define RETIRE_BYTES_MAX (256 << 10)
/* Each retired pin can give a suffix to another pin. */
#define RETIRE_ITEMS_MAX (2 * RETIRE_PINS_MAX)

/* A pin of the pinset, if its CID is defined. */
struct found {
	struct pin pin;
	struct version_info info;
	struct lineage lineage; /* empty: the pin is not stamped */
};

void found_init(struct found *found);
void found_deinit(struct found *found);
/* Replaces @ret. It is no error if @cid is undefined, or is not pinned. */
int found_read(const struct store_txn *txn, const struct cid *cid, struct found *ret,
	       struct err *e);
/* Calls @each for the present pins with this name, until it does not return 0. */
int found_each_present(const struct store_txn *txn, const struct pin_text *name,
		       int (*each)(void *arg, const struct found *pin), void *arg, struct err *e);

static inline bool found_exists(const struct found *found)
{
	return cid_defined(&found->pin.cid);
}

static inline bool found_is_present(const struct found *found)
{
	return found_exists(found) && !version_is_earlier(&found->info);
}

static inline bool found_has_name(const struct found *found, const char *name)
{
	return pin_text_compare(&found->pin.name, &(struct pin_text){ name, strlen(name) }) == 0;
}

struct retiring {
	struct cluster_request *rq;
	const struct store_txn *txn;
	const struct retention_clock *clock;
	struct err *e;
	size_t pins, bytes; /* that were retired so far */
	bool has_left_out;  /* a pin stays because of the limits */
};

/* Does nothing if the request already has an item for the pin. @edit: as for retention_retire. */
int retire_pin(struct retiring *retiring, const struct found *pin, enum version_end end,
	       const struct retention_edit *edit);
/* The items take pins out of @name, and give it none. If its newest pin leaves, the next one would
 * take the name, which would seem to return with older content. So that pin keeps its suffix,
 * unless it is another head of the folder: one that is related to the newest pin, or to the
 * version @renamed, which may be empty. */
int retire_keep_suffix(struct retiring *retiring, const struct pin_text *name,
		       const struct lineage *renamed);

/* A pin, and the head that supersedes it. */
struct covered_pin {
	struct cid cid, successor;
};

/* A request of this peer that retires those of the @n pins that are still superseded. @n is at most
 * RETIRE_PINS_MAX. NULL: out of memory. Loop's thread. */
struct cluster_request *retire_covered_new(const struct covered_pin *pins, size_t n,
					   const struct retention_clock *clock);
