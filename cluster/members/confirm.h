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

/* A peer cannot pin what it has tried so many times, which takes an hour by default. */
#define CONFIRM_ATTEMPTS 10
#define CONFIRMS_MAX 32 /* a member refuses calls of a peer beyond GORPC_CALLS_MAX */

struct confirm {
	struct cid cid;
	struct peerid *holders; /* owned */
	size_t n_holders;
	int64_t needed;  /* so many of them have to pin the content */
	uint64_t serial; /* for the caller, as the next two */
	int64_t time;
	bool everywhere;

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
/* Asks the holders, except this peer. @done is called later, when all have answered or failed.
 * False: no holder can be asked, and @done is not called. */
bool confirms_ask(struct confirms *all, struct cluster *c, void (*done)(void *arg), void *arg);
void confirms_clear(struct confirms *all); /* any thread */
