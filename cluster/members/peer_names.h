/*
 * The names of peers, which people can read and write in place of IDs. Each peer chooses its own
 * name and sends it in its pings. A stranger could take any name, so a name resolves only to this
 * peer or to a trusted one. The file `peer_names` in the data folder stores the most recent name of
 * each member, so that the name is still known while the member is down.
 *
 * Any thread may call these functions, unless stated otherwise. The cluster owns the module's
 * state.
 */
#pragma once

#include "types/pin.h"
#include "types/problem.h"
#include "util/buf.h"

struct cluster;

/* Size of a buffer for a peer name, including the final zero. */
#define PEER_NAME_MAX 256

/* Writes the last known name of @peer to @ret, escaped by quote_line so that it prints as one line.
 * Writes "" in two cases:
 * - The name is unknown.
 * - @peer is not trusted, and uses the same name as a trusted peer. */
void cluster_peer_name(const struct cluster *cluster, const struct peerid *peer,
		       char ret[PEER_NAME_MAX]);

/* How to resolve a name that several peers have. This happens when a host is installed again, and
 * gets a new ID under its old name. With either choice, members are preferred to peers that were
 * removed. */
enum peer_choice {
	/* A member that is up is preferred to those that are down. */
	PEER_PREFER_UP,
	/* A name that several members share is ambiguous, even if only one of them is up. Use this
	 * choice when a user removes a peer. The user probably means the host's old ID, which is
	 * down, but PEER_PREFER_UP would select the new ID. */
	PEER_UNIQUE,
};

/* Resolves @text, a peer ID or name that a user has written. Any valid ID is accepted. Returns 0,
 * -ENOMEM, or -EINVAL if the name is unknown or ambiguous; @e then lists the candidates. */
int cluster_resolve_peer(const struct cluster *cluster, const char *text, size_t n,
			 enum peer_choice choice, struct peerid *ret, struct err *e);

/* Resolves the peer names in pin->allocations and pin->user_allocations. Where a user has written a
 * name in place of an ID, the struct peerid in the array holds that name (peerid_from_name). The
 * function overwrites each such entry with the peer's ID, although @pin is const. Returns 0, or an
 * error of cluster_resolve_peer. */
int cluster_find_named(const struct cluster *cluster, const struct pin *pin, struct err *e);

/* Gives the peers in the facts of @problems their names, as far as they are known. */
void cluster_name_peers(const struct cluster *cluster, struct problems *problems);

/* Calls @fn for each name that a stopped peer has saved in @data_folder. Returns 0, or an error of
 * state_file_load. */
int peer_names_read(const char *data_folder,
		    void (*fn)(void *arg, const struct peerid *peer,
			       const char name[PEER_NAME_MAX]),
		    void *arg);

/* Allocates cluster.peer_names, and loads the saved names. Returns 0 or -ENOMEM. Runs on the loop's
 * thread. */
int peer_names_new(struct cluster *cluster);

/* Learns names from new pings, and saves them. Called each second and at shutdown, on the loop's
 * thread. */
void peer_names_tick(struct cluster *cluster);

/* Frees cluster.peer_names, which may be NULL. Runs on the loop's thread. */
void peer_names_free(struct cluster *cluster);
