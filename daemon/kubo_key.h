/*
 * Provides the script packages/pinfs-kubo with the swarm key of Kubo's private network, before the
 * peer runs. Call it before any thread exists.
 */
#pragma once

/* Prints the path of the configuration @folder, derives the swarm key from the cluster secret, and
 * writes the key to a file in @folder. It writes no file if the configuration is invalid. An
 * existing key file is not replaced while a peer is running, or if this process finds no secret:
 * the peer may get its secret from an environment variable that this process lacks. */
void kubo_key_tell(const char *folder);
