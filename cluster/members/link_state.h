/*
 * The rules for a missing connection to a member: when Kubo dials again, at which addresses, and
 * when a port counts as closed. Pure functions. Times are milliseconds of a monotonic clock.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "util/buf.h"

#define LINK_PAUSE_MIN_MS 1000
#define LINK_KUBO_PORT 4001 /* This is Kubo's default. */

/* A connection that should exist and does not. A member that has stopped looks the same until its
 * ping expires. So a port is blamed only after two signs of life that are some time apart. */
struct outage {
	bool is_open;    /* The connection is missing. The other fields are zero if it is not. */
	bool has_sign;   /* The member has shown that it runs since the outage began. */
	bool is_blamed;  /* Its port counts as closed. */
	int64_t from_ms; /* The outage began at this time. */
	int64_t sign_ms; /* The first sign of life arrived at this time. */
};

/* Begins or ends the outage, unless that has happened already. */
void outage_set(struct outage *o, bool is_missing, int64_t now_ms);
/* Notes that the program at the other end runs. @grace_ms is the time that it may need to connect
 * after its start. */
void outage_note_sign(struct outage *o, int64_t now_ms, int64_t grace_ms);

/* Returns the pause before the next dial, when dials have failed for @failing_ms. */
int64_t link_pause_ms(int64_t failing_ms, int64_t most_ms);
/* Returns the pause before a Kubo that has @connections is asked for them again. */
int64_t link_poll_ms(size_t connections);

/* Appends @a with the ID of @node to @list, an array of struct multiaddr. Nothing is appended if
 * the list has it already or is full, or if @a belongs to another node. */
void link_add_address(struct buf *list, const struct multiaddr *a, const struct peerid *node);
/* Computes where the Kubo with the addresses @v is if its port is forwarded, or if it does not
 * announce its address: at the IP address of @from, with its own TCP port. False: @from is empty.
 */
bool link_guess_address(const struct multiaddr *v, size_t n, const struct multiaddr *from,
			struct multiaddr *ret);

#define LINK_PLACE_MAX 80 /* A host and a port have at most so many bytes, with the final zero. */
/* Writes host and port of the TCP address in @v that other machines are most likely to reach, such
 * as "10.1.0.2:4001" or "[fd00::2]:4001". @own has the addresses of this machine. False: there is
 * no such address. */
bool link_place(const struct multiaddr *v, size_t n, const struct multiaddr *own, size_t n_own,
		char ret[LINK_PLACE_MAX]);
/* Returns whether @text has the form that link_place writes. */
bool link_is_place(const char *text);
