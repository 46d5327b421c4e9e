/*
 * Knows the other members, including those that are down. A member is a trusted peer that was heard
 * within SEEN_DAYS, and has not been removed. In crdt mode, nothing else tells a laptop that is
 * offline from a peer that is alone. The file `seen` of the data folder lists them, and also
 * former members. Part of cluster/cluster.h. Any thread unless stated otherwise.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"

struct cluster;

#define SEEN_DAYS 30
#define SEEN_FILE "seen"

/* Appends all present and former members of a peer that does not run, each as a struct peerid.
 * Returns their number. */
size_t seen_read(const char *data_folder, struct buf *out);

/* Returns their number. Appends each as a struct peerid to @up or to @down; both may be NULL. */
size_t seen_members(struct cluster *c, struct buf *up, struct buf *down);
/* The same for the members that hold copies (no_copies.h). */
size_t seen_holders(struct cluster *c, struct buf *up, struct buf *down);
/* Whether this peer has ever had another member, even if it has not sent a ping yet. */
bool seen_had_member(const struct cluster *c);
/* Whether @peer is this one, or has a valid ping. */
bool seen_is_up(const struct cluster *c, const struct peerid *peer);
/* Returns whether @peer was written to peers/remove. */
bool seen_is_removed(const struct cluster *c, const struct peerid *peer);
/* Returns whether @peer is in the peerset or, in crdt mode, trusted. */
bool seen_takes_part(const struct cluster *c, const struct peerid *peer);
/* Returns the Unix time of the last ping of @peer, or 0. A time before the start of this peer can
 * be an hour too early. */
int64_t seen_last_s(struct cluster *c, const struct peerid *peer);

/* Loop's thread. */
int seen_new(struct cluster *c);
void seen_tick(struct cluster *c); /* each second */
void seen_free(struct cluster *c);
