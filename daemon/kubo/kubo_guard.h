/*
 * Prevents requests to another person's Kubo that appears at the address of a running peer. The
 * check is made for each new connection, so that Kubo gets neither content nor the password.
 */
#pragma once

#include "daemon/kubo/kubo_local.h"

/* pinfs-kubo sets this variable if kubo_rules_wants_own applies, and if it has chosen the address
 * itself. Its own KUBO_ADDRESS_VARIABLE therefore never admits another person's Kubo. */
#define KUBO_GUARD_VARIABLE "PINFS_OWN_KUBO"

/* Guards @address for the peer in @folder, unless KUBO_GUARD_VARIABLE is empty. Call it before the
 * first request to Kubo. */
void kubo_guard_start(const char *folder, const struct multiaddr *address);

/* Returns whether the present listener is refused, and then sets its user. Any thread may call
 * it. */
bool kubo_guard_refuses(char ret_user[KUBO_USER_NAME_MAX]);
