/*
 * Provides the script packages/pinfs-kubo with the swarm key of Kubo's private network, before the
 * peer runs. Call kubo_key_tell before any thread exists.
 */
#pragma once

/*
 * Derives the swarm key from the cluster secret, and writes the key to the file swarm.key in the
 * configuration folder @folder. If there is no secret, writes an empty file. Prints @folder to
 * standard output, so that the script can find the file.
 *
 * The function does not write the file in these cases:
 * - The configuration is invalid.
 * - swarm.key exists, and a peer is running in @folder.
 * - swarm.key exists, and this process finds no secret. The existing key may still be right,
 *   because the peer may read its secret from an environment variable that this process lacks.
 */
void kubo_key_tell(const char *folder);
