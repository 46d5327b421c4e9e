/* Gives packages/pinfs-kubo the key of Kubo's private network before pinfs runs. Call it before any
 * thread exists. */
#pragma once

/* Writes the key that is derived from the secret to the configuration @folder, and prints the path
 * of that folder. Nothing is written while the secret is in doubt. */
void kubo_key_tell(const char *folder);
