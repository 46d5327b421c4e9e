/*
 * Peer IDs of libp2p. An ID is the multihash of a public key. The ID of an Ed25519 key has 38 bytes
 * and contains the key itself; an ID that contains only a key's hash has 34 bytes. The text form is
 * base58, but the parser also accepts an ID written as a CID. Pure functions.
 * Source: libp2p specs peer-ids; tests/vectors/identity.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/err.h"

#define PEERID_BYTES_MAX 64
#define PEERID_TEXT_MAX 96 /* buffer size for a peer ID in base58, with its terminating zero */
/* A struct peerid can temporarily hold a peer's name instead of its ID (see peerid_from_name). This
 * is the maximum length of that name in bytes. */
#define PEERID_NAME_MAX (PEERID_BYTES_MAX - 1)

struct peerid {
	uint8_t len; /* length of the ID in bytes; 0 means no peer */
	uint8_t bytes[PEERID_BYTES_MAX];
};

/* Returns whether two peer IDs have the same bytes. */
bool peerid_equal(const struct peerid *a, const struct peerid *b);

/* Returns whether @id is one of the @n IDs in @list. */
bool peerid_is_among(const struct peerid *list, size_t n, const struct peerid *id);

/* Compares two IDs by their bytes, with a result like that of memcmp. `ipfs-cluster-ctl peers ls`
 * lists peers in this order. */
int peerid_compare(const struct peerid *a, const struct peerid *b);

/* Parses a binary peer ID. The @n bytes must be exactly one multihash, of the type identity (the
 * key itself) or sha2-256 (its hash). Returns 0 or -EBADMSG. */
int peerid_from_bytes(const uint8_t *data, size_t n, struct peerid *ret, struct err *e);

/* Parses the text of a peer ID. The text is either base58, or a CID with the codec libp2p-key. The
 * CID may be written in any base. Returns 0 or -EINVAL. */
int peerid_parse(const char *text, size_t n, struct peerid *ret, struct err *e);

/* Stores a peer's name in @ret as a placeholder for its ID. Users may write a peer's name where an
 * ID is expected, as in the allocations of a pin; cluster/members/peer_names.h later replaces the
 * placeholder by the real ID. Returns 0, or -EINVAL if the name is empty or longer than
 * PEERID_NAME_MAX. */
int peerid_from_name(const char *name, size_t n, struct peerid *ret);

/* Returns the name that peerid_from_name has stored in @id, and its length in *@ret_n. Returns NULL
 * if @id is a real peer ID. */
const char *peerid_name(const struct peerid *id, size_t *ret_n);

/* Writes the ID in base58, with a terminating zero. Returns the length. */
size_t peerid_format(const struct peerid *id, char out[PEERID_TEXT_MAX]);

/* The text of a peer ID, in a struct so that it can be returned by value. */
struct peerid_text {
	char s[PEERID_TEXT_MAX];
};

/* Returns the base58 text of an ID by value, as in log_info("peer %s", peerid_text(id).s). */
struct peerid_text peerid_text(const struct peerid *id);

/* Derives the peer ID of an Ed25519 public key. */
void peerid_from_ed25519(const uint8_t pub[32], struct peerid *ret);
