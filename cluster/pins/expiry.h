/* Removal of expired pins. Loop's thread unless stated otherwise. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster/members/clocks.h"

struct cluster;
struct pin;

/* Private to expiry.c. */
struct expiry {
	int64_t second; /* position in the index of expiry times */
	uint64_t serial;
	uint64_t again_ms; /* when to scan all expired pins again */
	bool removing;
	int failure; /* status of the last removal that failed, 0 after a success */
	struct clocks clocks;
	uint64_t version;          /* of the monitor when clocks was updated */
	int64_t unheard_ms;        /* since when no known member was heard, monotonic; 0: one was */
	int64_t unheard_before_ms; /* how long it already was so before this start */
	int64_t unheard_saved_ms;  /* total that the data folder has */
	bool unheard_ended;        /* a member was heard, and the data folder has no total */
	int64_t heard_s;           /* when members were last heard again, in the cluster's time */
	uint64_t run;              /* see expiry_clock_run; 0: it was not asked for yet */
	int64_t run_offset_ms;     /* the wall clock minus the boot clock in that run */
	/* If a pin has expired by the clock of a peer that is cut off, at @now: whether it is
	 * removed. NULL: all are. */
	bool (*is_overdue)(const struct pin *pin, int64_t now);
	_Atomic int64_t now_s;   /* the cluster's time; Unix seconds */
	_Atomic int64_t ahead_s; /* how far this clock is ahead of those of the members */
};

int expiry_new(struct cluster *c);
void expiry_free(struct cluster *c);
void expiry_tick(struct cluster *c); /* each second */
/* Lets @is_overdue spare expired pins while this peer is cut off. */
void expiry_set_guard(struct cluster *c, bool (*is_overdue)(const struct pin *pin, int64_t now));

/* Whether this peer knows the cluster's time, from which to count how long a pin stays: it is
 * alone, or it hears members whose clocks agree with its own. *ret_now_s gets that time, or else
 * that of its own clock. */
bool expiry_confirms_clock(struct cluster *c, int64_t *ret_now_s);
/* Whether this peer knows other members, and has no valid ping of one. */
bool expiry_is_cut_off(struct cluster *c);
/* A random number from 1 to 2^32, which changes when the peer starts and when its clock is set. */
uint64_t expiry_clock_run(struct cluster *c);

/* The time by which pins expire, in Unix seconds. Any thread. */
int64_t expiry_now_s(const struct cluster *c);
/* How many seconds this peer's clock is ahead of the other members'; 0: it is not. Any thread. */
int64_t cluster_clock_ahead_s(const struct cluster *c);
