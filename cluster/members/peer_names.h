/*
 * The names of peers, which people can read and write in place of IDs. Each peer chooses its own
 * name and sends it in its pings, so a name stands only for this peer or a trusted one. The file
 * `peer_names` of the data folder has their last names, for members that are down. Part of
 * cluster/cluster.h. Any thread unless stated otherwise.
 */
#pragma once

#include "types/pin.h"
#include "util/buf.h"

struct cluster;

#define PEER_NAME_MAX 256

/* Writes the last known name of the peer, as quote_line does. The result is "" if the name is
 * unknown, or if an untrusted peer has chosen that of a trusted one. */
void cluster_peer_name(const struct cluster *c, const struct peerid *peer, char ret[PEER_NAME_MAX]);

/* This decides between members with one name, such as a host and its earlier installation. Members
 * always come before peers that were removed. */
enum peer_choice {
	PEER_PREFER_UP, /* A member that is up comes before those that are down. */
	PEER_UNIQUE,    /* A removal must not hit the host that is up by accident. */
};

/* Reads a peer ID or a name that a user has written. Any valid ID is accepted. -EINVAL: the name
 * is unknown or ambiguous, and @e lists the candidates. */
int cluster_resolve_peer(const struct cluster *c, const char *text, size_t n,
			 enum peer_choice choice, struct peerid *ret, struct err *e);
/* Replaces the names in the allocations and user_allocations of @p in the same way. */
int cluster_find_named(const struct cluster *c, const struct pin *p, struct err *e);
/* Appends @text with the known names behind the IDs in it: "12D3KooW... (alice)". IDs in addresses
 * and paths stay as they are, so that commands can be pasted. */
int cluster_add_peer_names(const struct cluster *c, const struct buf *text, struct buf *out);

/* Loop's thread. */
int peer_names_new(struct cluster *c);
void peer_names_tick(struct cluster *c); /* It is called each second. */
void peer_names_free(struct cluster *c);
