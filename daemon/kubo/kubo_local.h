/*
 * Finds out what this machine has of Kubo: who listens at a port, what is in a repository, and what
 * pinfs-kubo has started.
 *
 * The functions block and change nothing, and any thread may call them.
 */
#pragma once

#include "daemon/kubo/kubo_memory.h"
#include "ipfs/address.h"
#include "ipfs/kubo_fault.h"
#include "types/multiaddr.h"

/* Kubo's API can be a socket of this name in the repository. pinfs-kubo puts it there in a
 * repository that it has created, and the user in any other. */
#define KUBO_SOCKET_NAME "api.sock"
/* pinfs-kubo keeps the former address in this file of the repository. */
#define KUBO_FORMER_API_FILE "api-before-pinfs"

/* pinfs-kubo writes this file in the configuration folder after each attempt to start Kubo. Its
 * three lines are a random token, the repository, and Kubo's error, which is empty after a success.
 * The file counts only while the script locks it with flock, because a crash leaves it behind. */
#define KUBO_START_FILE "kubo-start"
#define KUBO_TOKEN_MAX 64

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
	bool runs;                /* A Kubo runs with it, and listens at @socket or else at @api. */
	struct kubo_port api;     /* The port that its Kubo has, or would have without @socket. */
	bool is_dangling;         /* @path is a link whose target is missing. */
	/* Its Kubo listens, or would listen, at this path of KUBO_SOCKET_NAME. It is empty if the
	 * API is anywhere else. */
	char socket[ADDRESS_SOCKET_MAX];
	bool has_left_socket; /* Its API was at the socket, and the user has set another address. */
	bool is_at_former_api; /* That address is the one of KUBO_FORMER_API_FILE. */
};

/* The content of KUBO_START_FILE. All fields are empty if pinfs-kubo does not run Kubo. */
struct kubo_start {
	char token[KUBO_TOKEN_MAX];
	struct path repository;
	struct kubo_fault_report failure;
};

/* Returns the port of @address if that is plain TCP on the loopback interface. */
struct kubo_port kubo_local_port(const struct multiaddr *address);

/* Returns the account that listens at this TCP port, or KUBO_NO_OWNER. */
uid_t kubo_local_listener(unsigned port);

/* Returns the first port from @port on at which no process listens. */
struct kubo_port kubo_local_next_free(struct kubo_port port);

#define KUBO_USER_NAME_MAX 64

/* Writes the name of the account @user to @ret, or else its number. */
void kubo_local_user_name(uid_t user, char ret[KUBO_USER_NAME_MAX]);

/* Sets *@ret to the target of the link @repository, or to an empty path if that is no link. */
void kubo_local_link_target(const struct path *repository, struct path *ret);

/* Describes the repository at @path. With NULL, that is $IPFS_PATH or ~/.ipfs. */
void kubo_local_repository(const char *path, struct kubo_repository *ret);

enum kubo_gateway {
	KUBO_NO_GATEWAY,            /* There is none, or only one at a Unix socket. */
	KUBO_GATEWAY_CONFIGURED,    /* Addresses.Gateway has a port. */
	KUBO_GATEWAY_UNTIL_RESTART, /* Only the Kubo that runs still has one. */
};

/* Finds out whether the Kubo of @repository has a gateway that all accounts can reach. */
enum kubo_gateway kubo_local_gateway(const struct kubo_repository *repository);

/* Writes the absolute path of KUBO_SOCKET_NAME in @repository to @ret. Returns 0, -ENAMETOOLONG if
 * that is too long for a socket, -EILSEQ if Kubo's configuration cannot contain it, or another
 * -errno. @ret is empty after an error. */
int kubo_local_socket_path(const struct path *repository, char ret[ADDRESS_SOCKET_MAX]);

/* Reads KUBO_START_FILE in the configuration folder @folder. */
void kubo_local_start(const char *folder, struct kubo_start *ret);
