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
#include <stdint.h>
#include <sys/types.h>

/* Finds the user who opened the accepted connection @fd. Returns 0, -ENOENT if the user is unknown,
 * or another -errno if the kernel could not be queried. */
int socket_user(int fd, uid_t *ret);

/* Returns whether the kernel supports socket_user for connections to the socket @listener. It tests
 * this by looking up @listener itself. */
bool socket_users_are_known(int listener);

/* Finds the user whose socket would accept a TCP connection to @port at the IP address @ip, which
 * has @n bytes, 4 or 16. Returns 0 or -errno. */
int socket_listener_user(const uint8_t *ip, size_t n, uint16_t port, uid_t *ret);
