/*
 * Reads the stores that ipfs-cluster-service, the Go implementation of IPFS Cluster, leaves in its
 * folder: pebble/, leveldb/, badger/, badger3/ and raft/. This module never writes there.
 * docs/dev/go-stores.md has the details.
 *
 * A store can have many versions of a key, so it is read in two passes (scan.h). The first pass
 * finds the newest version of each key, and the second passes its value to the caller. No values
 * are kept in between, so memory use depends only on the number of entries.
 *
 * Any thread may call the functions, which wait for the disk. The caller must have locked the file
 * cluster.lock, so that ipfs-cluster-service does not change the store meanwhile.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/cid.h"
#include "types/peerid.h"
#include "util/err.h"

/* Returns 1 if the names of the files in @folder are those of a store in raft mode, 0 if they are
 * not, or -errno if that is unknown. */
int gostore_is_raft(const char *folder);

/* Works like gostore_is_raft, for a store in either mode. */
int gostore_is_store(const char *folder);

/* Which store to read, and how. The strings are borrowed. */
struct gostore {
	const char *folder; /* the store's folder, such as ~/.ipfs-cluster/pebble */
	/* The key prefix of a crdt store: the value of the setting datastore_namespace. If the
	 * store has no pins or CRDT blocks under this prefix, but has some under exactly one other
	 * prefix, the functions read that other prefix instead. */
	const char *prefix;
	/* True to read what is left of a damaged store. Otherwise damage fails with -EBADMSG and a
	 * message that names the file. Do not salvage an intact store: obsolete data would be read
	 * too. */
	bool salvage;
	/* Receives the progress in percent from time to time. May be NULL. */
	void (*progress)(void *arg, unsigned percent);
	void *arg; /* passed to @progress */
};

/* Counts the damage that a read has skipped because gostore.salvage is true. */
struct gostore_found {
	uint64_t damages; /* the number of unreadable places; the first ones are logged */
};

/* Receives a pin as protobuf, valid during the call. A negative result stops the reading. */
typedef int (*gostore_pin_fn)(void *arg, const struct cid *cid, const uint8_t *value, size_t n);

/* Receives a CRDT block: one node of the DAG in which crdt mode records the changes of the pinset.
 * @block is valid during the call. A negative result stops the reading. */
typedef int (*gostore_block_fn)(void *arg, const uint8_t *block, size_t n);

/* Calls @fn for every pin of the pinset, in no order. Returns 0 or -errno. */
int gostore_pins(const struct gostore *store, gostore_pin_fn fn, void *arg,
		 struct gostore_found *ret, struct err *e);

/* Calls @fn for every block of a crdt store, in no order. Returns 0 or -errno. */
int gostore_blocks(const struct gostore *store, gostore_block_fn fn, void *arg,
		   struct gostore_found *ret, struct err *e);

#define GOSTORE_MEMBERS_MAX 64

/* The term and index of the last log entry of a raft store, and the members of its cluster. */
struct gostore_raft {
	uint64_t term, index;
	struct peerid members[GOSTORE_MEMBERS_MAX];
	size_t n_members;
	/*
	 * The number of pins whose expiry time is probably wrong. A bug in ipfs-cluster-service
	 * copies options, such as the expiry time, from one pin to later pins. Many pins then
	 * expire at the same time.
	 *
	 * This reader repairs a pin if the pin's original request is still in the raft log; other
	 * pins cannot be repaired. After these repairs, the reader groups the pins by the second in
	 * which they expire, and counts the pins of each group that has more than 100.
	 */
	uint64_t suspicious;
};

/* Fills @ret from a raft store. Reads the whole store, so that any damage is found. Returns 0 or
 * -errno. */
int gostore_raft(const struct gostore *store, struct gostore_raft *ret, struct err *e);
