/*
 * Removes expired pins, and provides the cluster time by which they expire: the median clock of the
 * members (members/clocks.h).
 *
 * This peer is "cut off" while it knows other members but receives no pings from them. It then
 * cannot check its clock, and does not learn if another member extends a pin. So it delays the
 * removal of expired pins.
 *
 * The functions run on the loop's thread unless stated otherwise. The cluster owns the module's
 * state.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster/members/clocks.h"
#include "types/problem.h"

struct cluster;
struct pin;

/* The state of the module. It is private to expiry.c. */
struct expiry {
	/* The scan for expired pins proceeds in the order of expiry times. @second is the expiry
	 * time of the last pin that it has visited, and @serial is that pin's number in the
	 * store. */
	int64_t second;
	uint64_t serial;
	uint64_t again_ms; /* when to scan all expired pins again */
	bool removing;     /* a request that removes expired pins is running */
	bool awaits_tick;  /* the pins that this request leaves wait for the next tick */
	int failure;       /* error of the last removal, or 0 if it succeeded */
	struct clocks clocks;
	/* The change counter of the members' metrics (monitor_version) when @clocks was last
	 * updated. */
	uint64_t version;
	/* The monotonic time since which this peer has been cut off, or 0 if it is not. */
	int64_t unheard_ms;
	/* For how long this peer had been cut off in earlier runs of the process. The file
	 * `unheard` in the data folder keeps this duration across restarts. */
	int64_t unheard_before_ms;
	/* The duration that was last saved in the file `unheard`. It includes
	 * @unheard_before_ms. */
	int64_t unheard_saved_ms;
	/* A ping has arrived, so the file `unheard` has been deleted. */
	bool unheard_ended;
	/* The cluster time at which this peer last regained contact with the members. */
	int64_t heard_s;
	/* A random number that changes whenever this peer's wall clock jumps, for example because
	 * someone has set it. It is 0 until expiry_clock_run first chooses it. */
	uint64_t run;
	int64_t run_offset_ms; /* wall clock minus boot clock when @run was chosen */
	/* Decides whether an expired pin may be removed while this peer is cut off. NULL allows all
	 * such removals. Set by expiry_set_guard. */
	bool (*is_overdue)(const struct pin *pin, int64_t now);
	_Atomic int64_t now_s;   /* cluster time in Unix seconds */
	_Atomic int64_t ahead_s; /* how far our clock is ahead of cluster time */
};

/* Allocates cluster.expiry, the state of this module. Returns 0 or -ENOMEM. */
int expiry_new(struct cluster *cluster);

/* Frees cluster.expiry, which may be NULL. */
void expiry_free(struct cluster *cluster);

/* Updates the cluster time, and starts removing the expired pins for which this peer is
 * responsible. Normally the member whose ID is closest to a pin's CID is responsible
 * (responsible.h). Called each second. */
void expiry_tick(struct cluster *cluster);

/* Saves how long this peer has been cut off. Call it when the shutdown begins. */
void expiry_stop(struct cluster *cluster);

/* Installs a veto: while this peer is cut off, it removes an expired pin only if @is_overdue
 * returns true for that pin. The callback gets the time of expiry_now_s as @now. */
void expiry_set_guard(struct cluster *cluster,
		      bool (*is_overdue)(const struct pin *pin, int64_t now));

/* Returns whether this peer knows the cluster time well enough to compute a new expiry time for a
 * pin. The result is true if there are no other members, or if the members' pings roughly agree
 * with this peer's clock. With true, *ret_now_s is the cluster time. With false, *ret_now_s is the
 * time of this peer's clock. */
bool expiry_confirms_clock(struct cluster *cluster, int64_t *ret_now_s);

/* Returns whether this peer knows other members, but has no valid ping from any of them. */
bool expiry_is_cut_off(struct cluster *cluster);

/* Returns a random number from 1 to 2^32 that identifies a period in which this peer's wall clock
 * has run without a jump. The number changes when the peer starts, and when the clock jumps, for
 * example because someone has set it. So if two readings of the clock have the same number, their
 * difference is the time that has really passed. */
uint64_t expiry_clock_run(struct cluster *cluster);

/* Returns the cluster time in Unix seconds, as of the last tick. The expiry times of pins are
 * compared with it. While this peer delays the removal of expired pins because it is cut off, the
 * result is earlier than the real time. Any thread may call it. */
int64_t expiry_now_s(const struct cluster *cluster);

/* Returns how far this peer's clock is ahead of cluster time, or 0 if it is not. Any thread may
 * call it. */
int64_t cluster_clock_ahead_s(const struct cluster *cluster);

/* Reports that this peer's clock is ahead of the others. Any thread may call it. */
void expiry_problems(struct cluster *cluster, struct problems *problems);
