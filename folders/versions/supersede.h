/*
 * Supersedes versions of files/, and reads pins together with their version metadata. The functions
 * do not write to the store themselves. They add items to a request that changes the pinset, and
 * each item changes one pin.
 *
 * Private to folders/. Unless stated otherwise, call the functions from the callback that adds the
 * items to the request (change_plan.fill in cluster/pins/change.h). The request owns the added
 * items.
 */
#pragma once

#include "cluster/context/request.h"
#include "folders/versions/retention.h"
#include "types/versions/version_vector.h"

/* A request stops superseding pins when it has reached this number of pins, or this total size of
 * their version vectors in bytes. If a pin is left out although a newer version includes all of its
 * edits, splits.c supersedes it later. */
#define SUPERSEDE_PINS_MAX 64
#define SUPERSEDE_BYTES_MAX (256 << 10)
/* Maximum number of items that superseding adds to a request. Each superseded pin needs one item.
 * supersede_keep_suffix may add a second one, so that files/ does not show an older pin under the
 * name of the superseded pin. */
#define SUPERSEDE_ITEMS_MAX (2 * SUPERSEDE_PINS_MAX)

/* The result of looking up a CID: the pin and its decoded version metadata. The CID of @pin is
 * undefined if no pin was found. */
struct found {
	struct pin pin;
	struct version_info info;
	/* The version vector of the pin; empty if it has none. */
	struct version_vector vector;
};

/* Initialises @found as a result without a pin. */
void found_init(struct found *found);

/* Frees the memory of the pin and of its version vector. */
void found_deinit(struct found *found);

/* Looks up @cid, and replaces the content of the initialised @ret. Returns 0, even if @cid is
 * undefined or not pinned, or a negative errno. */
int found_read(const struct store_txn *txn, const struct cid *cid, struct found *ret,
	       struct err *e);

/* Calls @each for every pin called @name that is not an earlier version. Stops at the first result
 * that is not 0. Returns that result, 0, or an error of the store. */
int found_each_present(const struct store_txn *txn, const struct pin_text *name,
		       int (*each)(void *arg, const struct found *pin), void *arg, struct err *e);

/* Returns whether the lookup has found a pin. */
static inline bool found_exists(const struct found *found)
{
	return cid_defined(&found->pin.cid);
}

/* Returns whether the lookup has found a pin that is not an earlier version. */
static inline bool found_is_present(const struct found *found)
{
	return found_exists(found) && !version_is_earlier(&found->info);
}

/* Returns whether the found pin is called @name. */
static inline bool found_has_name(const struct found *found, const char *name)
{
	return pin_text_compare(&found->pin.name, &(struct pin_text){ name, strlen(name) }) == 0;
}

/* The context for superseding pins in one request. The caller sets the four pointers, and zeroes
 * the rest. */
struct superseding {
	struct cluster_request *rq;
	const struct store_txn *txn;
	const struct retention_clock *clock;
	struct err *e;
	/* The number of pins superseded so far, and the total size of their version vectors. */
	size_t pins, bytes;
	/* A pin was not superseded because of SUPERSEDE_PINS_MAX or SUPERSEDE_BYTES_MAX. */
	bool has_left_out;
};

/* Adds an item that makes @pin an earlier version, unless the request already has an item for the
 * pin or has reached its limits. @end is the reason for superseding the pin. For @edit, see
 * retention_supersede. Returns 0 or -ENOMEM. */
int supersede_pin(struct superseding *superseding, const struct found *pin, enum version_end end,
		  const struct retention_edit *edit);

/*
 * Keeps a removed or renamed @name from reappearing with older content. If several present pins are
 * called @name, files/ lists the newest as NAME and the others as NAME~CID. So if the request
 * removes or renames the newest pin, the second newest would appear as NAME. This function adds an
 * item that keeps the second newest pin listed as NAME~CID. Call it only for a user's rm or mv: a
 * merge that frees a name leaves it to the next pin, such as a new folder with the old name.
 *
 * For a rename, @renamed is the version vector of the version that has the new name, and is empty
 * if that version has none. For a removal, @renamed is empty.
 *
 * No item is added if the second newest pin is an unmerged version of the same folder. That is so
 * if its vector shares an actor with the vector of the newest pin, or with @renamed. Returns 0 or
 * a negative errno.
 */
int supersede_keep_suffix(struct superseding *superseding, const struct pin_text *name,
			  const struct version_vector *renamed);

/* A covered pin: the present version @successor includes all edits of the pin @cid. */
struct covered_pin {
	struct cid cid, successor;
};

/* Creates a request that supersedes the @n @pins. The request checks each pin again within its
 * transaction, and skips a pin that is no longer covered. @n is at most SUPERSEDE_PINS_MAX. Call it
 * on the loop's thread. Returns NULL if out of memory. */
struct cluster_request *supersede_covered_new(const struct covered_pin *pins, size_t n,
					      const struct retention_clock *clock);
