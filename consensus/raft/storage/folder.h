/*
 * Manages the folder raft/, which holds the peer's raft identity and its log, and the backups of
 * that folder in raft.old.0, raft.old.1 and so on.
 *
 * To bootstrap means to create a cluster, or to recreate it from an imported pinset. Each bootstrap
 * begins a new history of the cluster. An epoch identifies one such history, and consists of:
 * - 12 random bytes that identify the cluster;
 * - 4 bytes (big-endian) with the raft term of the bootstrap, called the epoch's first term.
 *
 * When a cluster is recreated with the same members, the new epoch keeps the 12 random bytes. The
 * new epoch's first term is higher than any term that a member can have seen before.
 *
 * Functions that use files block, and one thread at a time may call them. The process must hold the
 * lock file cluster.lock (daemon/lockfile.h).
 *
 * Source: ipfs-cluster 1.1.6 consensus/raft/data_helper.go; "Raft's files" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/err.h"

#define FOLDER_PEER "peer.json" /* The file that stores struct folder_peer. */
#define FOLDER_DISK "engine"    /* The subfolder with log, vote and snapshot (disk.h). */

/* The file that lists the members while a cluster is being bootstrapped. */
#define FOLDER_MEMBERS "members"

/* The dump of the pinset that is written before the store is emptied, for example after the peer
 * was removed from its cluster. */
#define FOLDER_PINSET "pinset.json"

/* The dump of the pinset that this peer had before another member recreated the cluster from an
 * imported pinset. This peer writes the dump before it adopts the imported pinset. The %u is the
 * first term of this peer's old epoch. */
#define FOLDER_FORMER "pinset.%u.json"

/* The names under which ipfs-cluster-service stores its raft log and its snapshots. */
#define FOLDER_GO_LOG "raft.db"
#define FOLDER_GO_SNAPSHOTS "snapshots"

/* The raft identity of this peer, as stored in peer.json. */
struct folder_peer {
	/* The server ID for libraft. Each new folder gets a random ID, so that a peer that has lost
	 * its stored vote is treated as a different server. */
	uint64_t id;
	/* The epoch of the peer's cluster, or zeroes if it has no cluster. */
	uint8_t cluster[16];
	/* The peer has been a voting member of this cluster. If the list of members lacks the peer,
	 * this flag tells whether it was removed (true) or is still joining (false). */
	bool voted;
	/* The epoch of a cluster that this peer is bootstrapping, or zeroes. A bootstrap writes
	 * the epoch here first, and then to the database of the pinset. If the next start finds
	 * the same epoch in both places, the bootstrap was interrupted after both writes, and the
	 * peer completes the bootstrap. */
	uint8_t founding[16];
	/* The peer must bootstrap an empty cluster, because it has no cluster that it could rejoin.
	 * For example, the user has reset the only member with `rm -r state`, so no other peer
	 * could readmit it. */
	bool begins;
};

/* Reads the peer's identity from peer.json. Returns 0, -ENOENT if the file is missing, -EBADMSG if
 * it is damaged, or another -errno. */
int folder_read(const char *folder, struct folder_peer *ret, struct err *e);

/* Writes peer.json atomically and durably, and creates the folder if needed. Returns 0 or
 * -errno. */
int folder_write(const char *folder, const struct folder_peer *identity, struct err *e);

/* Fills *ret with a new identity, which has a random server ID and no cluster. The ID is a hash of
 * the peer ID @self and random bytes. */
void folder_peer_new(const struct peerid *self, struct folder_peer *ret);

/* Returns whether @identity belongs to no cluster. */
bool folder_is_blank(const struct folder_peer *identity);

/* Returns whether @epoch is all zeroes, which means "no cluster". */
bool folder_is_none(const uint8_t epoch[16]);

/* Returns whether two epochs have the same cluster and the same first term. */
bool folder_same_epoch(const uint8_t a[16], const uint8_t b[16]);

/* Returns whether two epochs belong to the same cluster, whatever their first terms are. */
bool folder_same_cluster(const uint8_t a[16], const uint8_t b[16]);

/* Returns the term in which @epoch started. An epoch stores only the low 32 bits of that
 * term. */
uint32_t folder_first_term(const uint8_t epoch[16]);

/* Returns whether the epochs @a and @b belong to the same cluster, and @a started later. */
bool folder_is_later(const uint8_t a[16], const uint8_t b[16]);

/* Makes an epoch that starts in @term. It belongs to the same cluster as the epoch @previous, or
 * to a new cluster if @previous is NULL. Returns 0, or -EIO if no random numbers are available. */
int folder_make_epoch(const uint8_t *previous, uint64_t term, uint8_t ret[16]);

/* Searches the backups of @folder for the newest identity with @epoch. Returns 0, or -ENOENT if
 * there is none. */
int folder_read_archived(const char *folder, const uint8_t epoch[16], struct folder_peer *ret);

/* Returns whether @folder has backups, which means that the peer had another identity before. */
bool folder_has_archives(const char *folder);

/* Moves @folder to a backup whose path is @folder plus ".old.0", and renumbers the older backups.
 * If @keep backups exist already, deletes the oldest. If @part is not NULL, moves only the file or
 * subfolder of that name. Returns 0 when the move is durable, or -errno. After an error, the move
 * may still have happened. */
int folder_archive(const char *folder, const char *part, unsigned keep, struct err *e);

/* Deletes @folder without a backup, but keeps any files of ipfs-cluster-service. Call it only for a
 * folder whose log was never used. Returns 0 or -errno. */
int folder_delete(const char *folder, struct err *e);
