/*
 * Asks peers whether they have pinned the content of some pins, so that copies elsewhere may end.
 * Loop's thread unless stated otherwise.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/peerid.h"

struct cluster;
struct pin;

/* A peer cannot pin what it has tried so many times, which takes an hour by default. */
#define CONFIRM_ATTEMPTS 10
#define CONFIRMS_MAX 32 /* a member refuses calls of a peer beyond GORPC_CALLS_MAX */

struct confirm {
	struct cid cid;
	struct peerid *holders; /* owned */
	size_t n_holders;
	int64_t needed;  /* so many of them have to pin the content */
	uint64_t serial; /* for the caller, as the next one */
	int64_t time;
	bool everywhere; /* the pin is for all peers */

	int64_t pinned; /* holders that have all of the content */
	size_t refused; /* holders that refuse to answer */
	size_t missing; /* holders that are up, have not pinned it, and may succeed */
	struct peerid refusing;
	bool shared; /* a holder uses the same Kubo node as this peer */
	struct confirms *all;
};

struct confirms {
	struct confirm v[CONFIRMS_MAX];
	size_t n;

	/* private */
	struct cluster *cluster;
	struct peerid kubo;
	size_t open;
	void (*done)(void *arg);
	void *arg;
};

/* Adds a question about @cid to the first CONFIRMS_MAX. NULL: out of memory. Any thread. */
struct confirm *confirms_add(struct confirms *all, const struct cid *cid,
			     const struct peerid *holders, size_t n, int64_t needed);
/* The same for the peers that are to hold @pin, of which replication_factor_min are needed. Of a
 * pin for all peers, these are the holders that are up, and one is needed. NULL: there is none, or
 * no memory. */
struct confirm *confirms_add_pin(struct confirms *all, struct cluster *c, const struct pin *pin);
/* Asks the holders, except this peer. @done is called later, when all have answered or failed.
 * False: no holder can be asked, and @done is not called. */
bool confirms_ask(struct confirms *all, struct cluster *c, void (*done)(void *arg), void *arg);
void confirms_clear(struct confirms *all); /* any thread */
