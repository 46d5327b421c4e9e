/*
 * What Kubo pins for POST /add. First these are guards (add_form.h), which contain the content.
 * When the content is complete, each root is pinned in place of its guard, unless it is pinned
 * already: then the pin belongs to a user or another request, and always stays.
 */
#pragma once

#include "http/request.h"
#include "ipfs/kubo.h"
#include "util/buf.h"

struct add_root {
	struct cid cid;
	bool ours; /* Kubo pins it for this request */
};

struct add_pins {
	struct cluster *cluster;
	struct kubo *kubo;
	struct buf guards; /* array of struct cid */
	struct buf roots;  /* array of struct add_root */

	/* private */
	size_t next; /* the root that is being pinned */
	kubo_done done;
	void *arg;
	struct http_front *front;
	void (*ended)(void *arg);
};

/* Kubo pins the guard, now or soon. */
int add_pins_guard(struct add_pins *p, const struct cid *guard);
int add_pins_add_root(struct add_pins *p, const struct cid *root);
size_t add_pins_roots(const struct add_pins *p, const struct add_root **ret);
/* Pins the roots, and calls @done. */
void add_pins_secure(struct add_pins *p, kubo_done done, void *arg);
/* Before the cluster pins the roots: its request uses them as well, and ends its use by itself. */
void add_pins_lend(const struct add_pins *p);
/* Passes the roots to the tracker, which unpins those that the cluster does not need. */
void add_pins_end(struct add_pins *p);
/* Unpins the guards, then calls @ended, maybe at once. Call it last, after @kubo was closed. */
void add_pins_end_guards(struct add_pins *p, struct http_front *front, void (*ended)(void *arg),
			 void *arg);
void add_pins_deinit(struct add_pins *p);
