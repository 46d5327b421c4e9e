/*
 * Identifies the local Unix user behind an incoming connection. For a Unix socket, the kernel
 * reports the client's credentials. For TCP, the kernel is asked who owns the client's socket. That
 * fails for other hosts, for containers with their own network, and for clients that have closed
 * their socket.
 *
 * The functions do not block, and any thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

/* Finds the user who opened the accepted connection @fd. Returns 0, -ENOENT if the user is unknown,
 * or another -errno if the kernel could not be queried. */
int socket_user(int fd, uid_t *ret);

/* Returns whether the kernel supports socket_user for connections to the socket @listener. It tests
 * this by looking up @listener itself. */
bool socket_users_are_known(int listener);
