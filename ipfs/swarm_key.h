/*
 * The key of Kubo's private network, which is the file swarm.key of its repository. Any thread may
 * call the functions; those that take a folder wait for the disk. Source: "The key of
 * Kubo's network" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/err.h"

#define SWARM_KEY_FILE "swarm.key"
/* This file of the configuration folder has a line with the fingerprint of each former key. */
#define SWARM_KEY_REVOKED_FILE "revoked-keys"
#define SWARM_KEY_BYTES 32
#define SWARM_KEY_DIGITS 16 /* A fingerprint has this many hexadecimal digits. */

/* Whether a Kubo uses a key, and thus a private network. */
enum swarm_key_state {
	SWARM_KEY_UNKNOWN,
	SWARM_KEY_NONE, /* Kubo accepts connections of all nodes. */
	SWARM_KEY_SET,
};

/* A description of a key that does not reveal it, and can be shown to other peers. */
struct swarm_key {
	enum swarm_key_state state;
	char fingerprint[SWARM_KEY_DIGITS + 1]; /* a hash of the key, or "" if none is set */
};

/* Returns the description of the key that pinfs derives from the cluster secret @secret. All peers
 * of a cluster have the same secret, so they derive the same key for Kubo's private network. */
struct swarm_key swarm_key_of_secret(const uint8_t secret[SWARM_KEY_BYTES]);

/* Returns the description of the key in the text of a swarm.key file. Its state is
 * SWARM_KEY_UNKNOWN unless the text is valid and uses base16. */
struct swarm_key swarm_key_parse(const char *text, size_t n);

/* Reads swarm.key in @repository, and describes the key that the running Kubo uses. @started_ns is
 * the Unix time at which that Kubo started. Kubo reads the file only at startup, so the state is
 * SWARM_KEY_UNKNOWN if the file has changed since. A missing file always gives SWARM_KEY_NONE. */
struct swarm_key swarm_key_read(const char *repository, int64_t started_ns);

/* Derives the key from the cluster secret @secret, and writes it to the file SWARM_KEY_FILE in
 * @folder. Does nothing if the file already contains that key. For a cluster without a secret, pass
 * NULL as @secret; the function then writes an empty file. A key that it replaces counts as revoked
 * from then on. Returns 0 or -errno. */
int swarm_key_write(const char *folder, const uint8_t *secret, struct err *e);

/* Returns whether swarm_key_write has ever replaced @key in @folder, because the secret changed. */
bool swarm_key_was_revoked(const char *folder, const struct swarm_key *key);

/* Returns true if @address, a multiaddress that a Kubo announces, proves that this Kubo has no
 * swarm key. That is the case for a QUIC address, because Kubo cannot use QUIC in a private
 * network. */
bool swarm_key_is_excluded_by(const char *address);
