/*
 * The address book stores the known addresses of peers. Each address expires after a time that
 * depends on where it came from (enum addrbook_source). The book does no I/O. Times are in ms of
 * any monotonic clock.
 *
 * Threads: one thread at a time.
 * Ownership: the book stores copies of addresses, and returns copies.
 *
 * Source: go-libp2p 0.48 peerstore; "Dialling" in docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "types/peerid.h"

#define ADDRBOOK_PEERS_MAX 4096
#define ADDRBOOK_PER_PEER_MAX 32 /* Maximum number of addresses of one peer. */
/* The lifetime of an address from a file or from another peer (ADDRBOOK_REPORTED). */
#define ADDRBOOK_HOUR_MS (60 * 60 * 1000)
/* The lifetime of an unverified address, such as one from mDNS (ADDRBOOK_DISCOVERED). */
#define ADDRBOOK_DISCOVERED_MS (5 * 60 * 1000)
/* The addresses that a peer has announced stay valid for this time after it disconnects. */
#define ADDRBOOK_AFTERWARDS_MS (15 * 60 * 1000)

enum addrbook_source {
	/* The peer itself has announced the address. It expires 15 minutes after the peer
	 * disconnects. */
	ADDRBOOK_ANNOUNCED,
	/* The address comes from a file or from another peer. It expires after an hour. */
	ADDRBOOK_REPORTED,
	/* The address is unverified: it comes from mDNS, or a user has given it in a request to add
	 * a peer. It expires after 5 minutes. addrbook_get returns it for dialling, but
	 * addrbook_each leaves it out, so that it is not saved or shown to others. */
	ADDRBOOK_DISCOVERED,
	ADDRBOOK_CONFIGURED, /* The address comes from the configuration, and never expires. */
};

struct addrbook;

/* Creates an empty address book. Returns 0 or -ENOMEM. */
int addrbook_new(struct addrbook **ret);

/* Frees the book and its addresses. @book may be NULL. */
void addrbook_free(struct addrbook *book);

/* Appends @address to the addresses of @peer. A trailing /p2p/<peer ID> is removed first. If
 * several sources add the same address, each sets its own expiry time. The address is valid until
 * all of these times have passed.
 *
 * If @peer is new and the book is full, the result depends on @source:
 * - With ADDRBOOK_REPORTED, the call fails.
 * - With any other source, the book evicts a peer whose addresses are all ADDRBOOK_REPORTED or
 *   ADDRBOOK_DISCOVERED. The call fails if no peer can be evicted.
 *
 * Returns 0, -EINVAL if @address is empty or names another peer, -ENOSPC if a limit is reached, or
 * -ENOMEM. */
int addrbook_add(struct addrbook *book, const struct peerid *peer, const struct multiaddr *address,
		 enum addrbook_source source, uint64_t now_ms);

/* Shortens the lifetime of the addresses that @peer has announced so far (ADDRBOOK_ANNOUNCED): they
 * expire no later than the time @until.
 *
 * When @peer announces a new list of addresses, call this function first, and then addrbook_add for
 * each address in the list. That renews the addresses that are still listed, and the rest
 * expire. */
void addrbook_expire_announced(struct addrbook *book, const struct peerid *peer, uint64_t until);

/* Records that @peer has disconnected: its announced addresses expire within 15 minutes. */
void addrbook_disconnected(struct addrbook *book, const struct peerid *peer, uint64_t now_ms);

/* Sets whether the book keeps the expired addresses of @peer, so that @peer can still be dialled
 * after a long absence. While @kept is true, the book removes an expired address only when it needs
 * the room for a new address of @peer. Returns 0, -ENOSPC or -ENOMEM. */
int addrbook_keep(struct addrbook *book, const struct peerid *peer, bool kept, uint64_t now_ms);

/* Returns true if @address is a known address of @peer and has not expired. */
bool addrbook_has(const struct addrbook *book, const struct peerid *peer,
		  const struct multiaddr *address, uint64_t now_ms);

/* Copies at most @cap addresses of @peer to @ret, and returns their number. Expired addresses are
 * included only if addrbook_keep has told the book to keep them. They come last. */
size_t addrbook_get(struct addrbook *book, const struct peerid *peer, uint64_t now_ms,
		    struct multiaddr *ret, size_t cap);

/* Calls @fn with each peer and its addresses, until @fn returns false. Leaves out addresses whose
 * only source is ADDRBOOK_DISCOVERED. A peer for which no address remains is skipped. @fn must not
 * change the book. */
void addrbook_each(struct addrbook *book, uint64_t now_ms,
		   bool (*fn)(void *arg, const struct peerid *peer,
			      const struct multiaddr *addresses, size_t n),
		   void *arg);
