/*
 * Answers the questions that packages/pinfs-kubo asks before it starts Kubo (first_start.h), by the
 * rules of kubo_rules.h. The functions block, and change no file. Call them on the main thread.
 */
#pragma once

#include <stdbool.h>

/*
 * Prints which Kubo the peer in @folder is to use. The lines of the answer are:
 * 1. "up" if Kubo answers, or "down"; "new" if a start would create the configuration (@is_new), or
 *    "kept"; the configured address; and @invitation_words, unless that is 0. The first two
 *    words keep the others at the places where the script of 0.5.0, which runs on during an
 *    upgrade, reads them.
 * 2. "use", "start" or "wait", the address at which the peer is to look for Kubo, and "own" if
 *    the script is to set KUBO_GUARD_VARIABLE (kubo_guard.h). "socket" in place of "own" also says
 *    that Kubo will get the socket (kubo_socket.h), and then needs no port.
 * 3. @folder.
 * Any further lines are for the user.
 */
void kubo_tell_choice(const char *folder, bool is_new, unsigned invitation_words);

/* Prints where the API of the script's own repository belongs: the path of the socket; "off" if the
 * peer in @folder does not want a socket; or "port" if it cannot have one now, with the reason on
 * standard error. It prints nothing if the configuration is damaged. */
void kubo_tell_api(const char *folder, bool is_new);

/* Returns whether an obstacle prevents the start of Kubo, and explains it on standard error. For a
 * missing repository, it also prints the line "missing". The script passes the facts in variables:
 * PINFS_IPFS is the program, PINFS_IPFS_VERSIONS the output of its `version --all`, and
 * PINFS_KUBO_FOLDER the folder of the script's own files. @folder is that of the peer, or NULL. */
bool kubo_tell_obstacle(const char *folder);
