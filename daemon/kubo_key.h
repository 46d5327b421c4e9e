/*
 * Provides the script packages/pinfs-kubo with the swarm key of Kubo's private network, before the
 * peer runs. Call it before any thread exists.
 */
#pragma once

/* Prints the path of the configuration @folder, and writes the swarm key there, which is derived
 * from the cluster secret. It writes nothing if the configuration is invalid. An existing key also
 * stays if a peer is running or no secret is set, because the peer's environment may have another
 * secret. */
void kubo_key_tell(const char *folder);
