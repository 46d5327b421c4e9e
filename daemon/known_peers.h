/*
 * Lists the other members that a stopped peer remembers, for --join and --new-secret. The functions
 * only read files, and keep no state. The caller owns the lists.
 */
#pragma once

#include <stdbool.h>
#include <stdio.h>

#include "cluster/members/peer_names.h"
#include "daemon/config/config.h"
#include "util/buf.h"

struct known_peer {
	struct peerid id;
	char name[PEER_NAME_MAX]; /* It is "" if it is unknown. */
	/* A user has written the peer to peers/remove. Raft clears this mark when the peer leaves.
	 */
	bool is_removed;
};

/* Appends a struct known_peer to the empty list @out for each present or former member. Returns 0
 * or -errno. */
int known_peers_read(const struct config *config, const char *data_folder, struct buf *out);

/* Returns the entry of @peer in @list, or NULL. */
const struct known_peer *known_peers_find(const struct buf *list, const struct peerid *peer);

/* Prints the line @heading, and then the ID and the name of each peer of @list that is not removed.
 * Prints nothing if there is no such peer. */
void known_peers_print(FILE *out, const char *heading, const struct buf *list);
