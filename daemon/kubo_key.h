/*
 * Provides the script packages/pinfs-kubo with the swarm key of Kubo's private network, before the
 * peer runs. Call kubo_key_tell before any thread exists.
 */
#pragma once

/*
 * Prints the path of the configuration @folder, derives the swarm key from the cluster secret, and
 * writes the key to a file in @folder. It writes no file if the configuration is invalid. An
 * existing key file is kept in two cases:
 * - A peer is running.
 * - This process finds no secret. The peer may read its secret from an environment variable that is
 *   not set for this process.
 */
void kubo_key_tell(const char *folder);
