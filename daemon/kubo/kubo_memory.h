/*
 * What a peer remembers of its Kubo, in files of the configuration folder. A running peer
 * writes the memory (kubo_watch.h), and the start of Kubo depends on it (kubo_rules.h).
 *
 * The functions block and have no state, so any thread may call them.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "types/peerid.h"
#include "util/path.h"

/* This file has the struct kubo_memory. A user removes it to ask for another Kubo. */
#define KUBO_MEMORY_FILE "kubo-id"
/* This empty file says that service.json was created with KUBO_DEFAULT_ADDRESS, which nobody chose.
 * A folder of ipfs-cluster-service, or of pinfs before 0.3.0, lacks it. */
#define KUBO_DEFAULT_FILE "kubo-by-default"
/* This file has a port that pinfs-kubo has chosen in place of the default one, and that was stored
 * in service.json. Only owner_only.h writes it. */
#define KUBO_MOVED_FILE "kubo-moved-port"
#define KUBO_DEFAULT_ADDRESS "/ip4/127.0.0.1/tcp/5001"
#define KUBO_DEFAULT_HOST "/ip4/127.0.0.1"
#define KUBO_DEFAULT_PORT 5001
#define KUBO_ADDRESS_VARIABLE "CLUSTER_IPFSHTTP_NODEMULTIADDRESS"

#define KUBO_NO_OWNER ((uid_t)-1)

/* A Kubo that has answered the peer. */
struct kubo_known {
	char
	    id[PEERID_TEXT_MAX]; /* Its peer ID. If that is empty, the other fields mean nothing. */
	uid_t owner;             /* The account that listens at its port, or KUBO_NO_OWNER. */
	struct path repository;  /* It is empty if it is unknown. */
	bool is_managed;         /* pinfs-kubo has created that repository, or has run it. */
	bool has_socket;         /* Its API is the socket in that repository (kubo_socket.h). */
};

struct kubo_memory {
	struct kubo_known home;         /* This Kubo has the content of the peer. */
	struct kubo_known latest;       /* This Kubo has answered last. It is normally @home. */
	int64_t since_ms;               /* The Unix time at which @latest has first answered. */
	char replaced[PEERID_TEXT_MAX]; /* The ID of the Kubo that @latest has replaced, if any. */
};

/* Reads the memory in @folder. Returns 0, -EBADMSG or another -errno. *@ret is empty if the file is
 * missing, and after an error. */
int kubo_memory_load(const char *folder, struct kubo_memory *ret);

/* Replaces the memory in @folder durably. Returns 0 or -errno. */
int kubo_memory_save(const char *folder, const struct kubo_memory *memory, struct err *e);

/* Returns whether both have the same values. */
bool kubo_memory_equal(const struct kubo_memory *a, const struct kubo_memory *b);
