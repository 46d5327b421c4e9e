/*
 * The temporary pins in Kubo that protect an upload of POST /add from garbage collection:
 *  1. During the upload, Kubo pins guards (add_form.h). A guard is a folder around the content. It
 *     contains a random name, so its pin cannot replace an existing pin of a user.
 *  2. After the upload, Kubo also pins the roots: the top-level CIDs of the content.
 * If a root was already pinned, the existing pin belongs to a user or to another request, and this
 * upload does not remove that pin.
 *
 * Uploads of the same content share a temporary pin, so these pins are reference-counted. Temporary
 * pins are removed by the tracker (cluster/tracker/), which keeps Kubo's pins in line with the
 * pinset.
 *
 * The caller owns the struct, and uses it on the HTTP thread.
 */
#pragma once

#include "http/request.h"
#include "ipfs/kubo.h"
#include "util/buf.h"

struct add_root {
	struct cid cid;
	bool ours; /* Kubo's pin is a temporary one, to which this upload holds a reference */
};

struct add_pins {
	struct cluster *cluster;
	struct kubo *kubo;
	struct buf guards; /* array of struct cid */
	struct buf roots;  /* array of struct add_root */

	size_t next; /* index of the root being pinned, or of the guard being unpinned */
	/* @done is the callback of add_pins_secure, and @ended that of add_pins_end_guards. Each
	 * gets @arg. */
	kubo_done done;
	void *arg;
	struct http_front *front;
	void (*ended)(void *arg);
};

/* Registers a guard that Kubo has pinned or is about to pin, so that it is unpinned later. Returns
 * 0 or -errno. */
int add_pins_guard(struct add_pins *pins, const struct cid *guard);

/* Adds @root to the CIDs that add_pins_secure pins. Returns 0 or -errno. */
int add_pins_add_root(struct add_pins *pins, const struct cid *root);

/* Points *ret to the array of roots, and returns their number. */
size_t add_pins_roots(const struct add_pins *pins, const struct add_root **ret);

/* Pins all roots recursively in Kubo. Calls @done, possibly before it returns, with 0 or the first
 * error. */
void add_pins_secure(struct add_pins *pins, kubo_done done, void *arg);

/* Takes an extra reference to the roots' temporary pins, for the cluster request that is about to
 * add the roots to the pinset. That request drops the reference itself, so the content stays
 * protected if the client disconnects. */
void add_pins_lend(const struct add_pins *pins);

/* Drops the upload's references to the roots. The tracker then unpins from Kubo those that the
 * cluster does not need. */
void add_pins_end(struct add_pins *pins);

/*
 * Releases the guards at the end of the upload. Close @pins->kubo first.
 *  - Normally, asks the tracker to unpin the guards from Kubo.
 *  - If the setting unpin_disable forbids the tracker to unpin, asks Kubo directly. For that, it
 *    opens a new client in @pins->kubo, on the event loop of the HTTP front end @front.
 *  - During a shutdown, leaves the guards pinned.
 * In each case, calls @ended, possibly before this function returns.
 */
void add_pins_end_guards(struct add_pins *pins, struct http_front *front, void (*ended)(void *arg),
			 void *arg);

/* Frees the arrays of @pins. Does not unpin anything. */
void add_pins_deinit(struct add_pins *pins);
