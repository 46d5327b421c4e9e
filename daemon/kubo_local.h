/*
 * Finds out what this machine has of Kubo: who listens at a port, and what is in a repository.
 *
 * The functions block and change nothing, and any thread may call them.
 */
#pragma once

#include "daemon/kubo_memory.h"
#include "types/multiaddr.h"

/* An address of the form /ip4/IP/tcp/PORT or /ip6/IP/tcp/PORT. The port is 0 if there is none. */
struct kubo_port {
	char host[64]; /* The text before "/tcp/". */
	unsigned number;
};

struct kubo_repository {
	struct path path;
	bool exists;              /* Its file `config` is not known to be missing. */
	bool is_own;              /* pinfs-kubo has created it. */
	char id[PEERID_TEXT_MAX]; /* It is empty if it cannot be read. */
	unsigned version;         /* The version of its format, or 0 if that cannot be read. */
	bool runs;                /* A Kubo runs with it, and listens at @api. */
	struct kubo_port api;     /* Where its Kubo listens, or would listen. */
	bool is_dangling;         /* @path is a link whose target is missing. */
};

/* Returns the port of @address if that is plain TCP on the loopback interface. */
struct kubo_port kubo_local_port(const struct multiaddr *address);

/* Returns the account that listens at this TCP port, or KUBO_NO_OWNER. */
uid_t kubo_local_listener(unsigned port);

#define KUBO_USER_NAME_MAX 64

/* Writes the name of the account @user to @ret, or else its number. */
void kubo_local_user_name(uid_t user, char ret[KUBO_USER_NAME_MAX]);

/* Sets *@ret to the target of the link @repository, or to an empty path if that is no link. */
void kubo_local_link_target(const struct path *repository, struct path *ret);

/* Describes the repository at @path. With NULL, that is $IPFS_PATH or ~/.ipfs. */
void kubo_local_repository(const char *path, struct kubo_repository *ret);
