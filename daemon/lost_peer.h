/*
 * Tells the user how to get the pins of a lost peer back. If the configuration folder is lost, the
 * next start creates a peer without pins, while Kubo's repository still has the content and a dump
 * of the old pinset (repo_dump.h).
 *
 * Call the function on the main thread during startup. It keeps no state, and writes no file.
 */
#pragma once

struct cluster;

/*
 * Logs the path and the age of the newest dump in Kubo's repository, and the command that imports
 * it into the mount at @mountpoint, which is NULL without a mount.
 *
 * Logs nothing if the pinset has pins. Also logs nothing if the store has a dump of its own,
 * because the user has then emptied the pinset on purpose.
 */
void lost_peer_advise(const struct cluster *cluster, const char *mountpoint);
