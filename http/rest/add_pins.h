/*
 * The temporary pins in Kubo that protect an upload of POST /add from garbage collection:
 *  1. During the upload, Kubo pins guards (add_form.h). A guard is a folder around the content. It
 *     contains a random name, so its pin cannot replace an existing pin of a user.
 *  2. After the upload, Kubo also pins the roots: the top-level CIDs of the content. These pins
 *     protect the content once the guards are unpinned. The guard of a CAR file whose tree is
 *     incomplete can stay as a part (store/parts.h) instead.
 *
 * Temporary pins are reference-counted. When the last reference is dropped, the tracker removes the
 * pin from Kubo, unless the cluster needs the content there. The tracker (tracker/) is the
 * module that keeps Kubo's pins in line with the pinset.
 *
 * If a root was already pinned in Kubo before this upload, there are two cases:
 *  - If that pin is a temporary one, as from another upload of the same content, this upload takes
 *    a reference to it.
 *  - Any other pin may belong to a user of Kubo. This upload takes no reference to it, and never
 *    causes its removal.
 *
 * The caller owns the struct, and uses it on the HTTP thread.
 */
#pragma once

#include "http/request.h"
#include "ipfs/kubo.h"
#include "util/buf.h"

struct add_root {
	struct cid cid;
	bool ours;       /* Kubo's pin is a temporary one, to which this upload holds a reference */
	bool is_partial; /* add_pins_secure has found that Kubo lacks blocks of the tree. */
};

struct add_pins {
	struct cluster *cluster;
	struct kubo *kubo;
	struct buf guards;   /* array of struct cid */
	struct buf roots;    /* array of struct add_root */
	bool may_be_partial; /* The upload can lack blocks of its trees, as a CAR file can. */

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
 * error. It skips a root whose tree is incomplete, and leaves fetching the rest to the tracker. */
void add_pins_secure(struct add_pins *pins, kubo_done done, void *arg);

/* Takes an extra reference to the temporary pin of each root that has add_root.ours set. Call it
 * just before posting the cluster request (struct cluster_request) that adds the roots to the
 * pinset. That request drops the extra references when it ends. They are needed because the HTTP
 * client may disconnect while the request runs, and the upload then drops its own references. */
void add_pins_lend(const struct add_pins *pins);

/* Turns the CAR files whose trees are incomplete into parts, after the cluster has pinned the
 * roots. Returns whether there are any. The caller then posts CLUSTER_AWAIT_UPLOADS, and afterwards
 * calls add_pins_check_parts. */
bool add_pins_keep_parts(struct add_pins *pins);

/* Returns 0 if the store has got all these parts, and otherwise -EIO. */
int add_pins_check_parts(const struct add_pins *pins, struct err *e);

/* Drops the upload's references to the roots. The tracker then unpins from Kubo those that the
 * cluster does not need. */
void add_pins_end(struct add_pins *pins);

/*
 * Releases the guards at the end of the upload. The function does one of three things:
 *  - Normally, it asks the tracker to unpin the guards from Kubo.
 *  - If the setting unpin_disable forbids the tracker to unpin, the function unpins the guards
 *    itself. For that, it opens a new Kubo client on the event loop of the HTTP front end @front.
 *  - During a shutdown, it leaves the guards pinned.
 * In each case, it calls @ended, possibly before it returns.
 *
 * The new Kubo client overwrites @pins->kubo, so the caller must have closed the old one.
 */
void add_pins_end_guards(struct add_pins *pins, struct http_front *front, void (*ended)(void *arg),
			 void *arg);

/* Frees the arrays of @pins. Does not unpin anything. */
void add_pins_deinit(struct add_pins *pins);
