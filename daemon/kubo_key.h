/*
 * Provides the script packages/pinfs-kubo with the swarm key of Kubo's private network, before the
 * peer runs. Call kubo_key_tell before any thread exists.
 */
#pragma once

/*
 * Derives the swarm key from the cluster secret, and writes it to the file swarm.key in the
 * configuration folder @folder. Prints @folder to standard output, so that the script can find the
 * file. It writes no file if the configuration is invalid. An existing key file is kept in two
 * cases:
 * - A peer is running.
 * - This process finds no secret. The peer may read its secret from an environment variable that is
 *   not set for this process.
 */
void kubo_key_tell(const char *folder);
