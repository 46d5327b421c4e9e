/*
 * The key of Kubo's private network, which is the file swarm.key of its repository. Any thread; the
 * functions for files wait for the disk. Source: "The key of Kubo's network" in docs/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/err.h"

#define SWARM_KEY_FILE "swarm.key"
#define SWARM_KEY_BYTES 32
#define SWARM_KEY_DIGITS 16 /* A fingerprint has this many hexadecimal digits. */

enum swarm_key_state {
	SWARM_KEY_UNKNOWN,
	SWARM_KEY_NONE, /* Kubo accepts connections of all nodes. */
	SWARM_KEY_SET,
};

/* This is what others may know about the key of a Kubo. */
struct swarm_key {
	enum swarm_key_state state;
	char fingerprint[SWARM_KEY_DIGITS + 1]; /* It is empty unless the key is set. */
};

/* Describes the key that is derived from the cluster secret. */
struct swarm_key swarm_key_of_secret(const uint8_t secret[SWARM_KEY_BYTES]);
/* Describes the key in the text of a file swarm.key. Only the encoding base16 is known. */
struct swarm_key swarm_key_parse(const char *text, size_t n);
/* Describes the key of the Kubo that has started with @repository at @started_ns. That key is
 * unknown if the file has changed since, because Kubo reads it only at its start. */
struct swarm_key swarm_key_read(const char *repository, int64_t started_ns);
/* Writes the key of @secret to SWARM_KEY_FILE in @folder, unless it is there. If @secret is NULL,
 * there is no key, and the file is empty. */
int swarm_key_write(const char *folder, const uint8_t *secret, struct err *e);
/* Whether a node that announces this multiaddress has no key. */
bool swarm_key_is_excluded_by(const char *address);
