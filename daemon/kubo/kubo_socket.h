/*
 * Keeps other accounts out of Kubo. With fuse.owner_only, pinfs-kubo puts the API of the repository
 * that it has created at a Unix socket in that repository, which only the owner can enter.
 *
 * service.json keeps Kubo's default address, which then stands for that socket. So the file also
 * suits a repository that has moved. A peer resolves the address once, at its start. kubo_rules.h
 * has the decisions, and this module collects their facts and explains them.
 *
 * The functions block. Call them on the main thread, while the configuration may still change.
 */
#pragma once

#include "daemon/config/config.h"
#include "daemon/kubo/kubo_rules.h"

/* This empty file in the configuration folder says that the running peer uses the socket. */
#define KUBO_SOCKET_FILE "kubo-socket"

#define KUBO_SOCKET_TEXT_MAX (3 * QUOTE_WORD_MAX + 512)

struct kubo_socket {
	char path[ADDRESS_SOCKET_MAX]; /* It is empty if the peer uses the configured address. */
	struct kubo_port port;         /* Kubo's API would have this port without the socket. */
};

/* Replaces the addresses of Kubo in @config by the socket, if they stand for it. */
void kubo_socket_resolve(struct config *config, struct kubo_socket *ret);

/* Does the same for a peer that has locked its folder, and makes pinfs-kubo keep to the result.
 * It logs a warning if Kubo should have the socket, and has not. */
void kubo_socket_attach(struct config *config, struct kubo_socket *ret);

/* Undoes kubo_socket_attach, before the peer in @folder releases its lock. */
void kubo_socket_detach(const char *folder, const struct kubo_socket *socket);

/* Collects the facts about the repository at @path, or with NULL about the default one. @config
 * must not have been resolved. */
void kubo_socket_access(const struct config *config, const char *path, struct kubo_access *ret);

/* Does the same for the repository that the peer uses, or would use. */
void kubo_socket_find(const struct config *config, struct kubo_access *ret);

/* Tries whether the file system of the repository has sockets, and notes a failure in @access. */
void kubo_socket_probe(struct kubo_access *access);

/* Returns whether Kubo's API may be open to others now, or when Kubo starts as it is. */
bool kubo_socket_is_open(const struct config *config, const struct kubo_access *access);

/* Says why Kubo has no socket, and what to do. Returns @out. */
const char *kubo_socket_explain(const struct config *config, const struct kubo_access *access,
				char out[KUBO_SOCKET_TEXT_MAX]);

/* Returns the warning for --check in @out, or NULL if there is none. @config must not have been
 * resolved. */
const char *kubo_socket_warning(const struct config *config, char out[KUBO_SOCKET_TEXT_MAX]);
