/*
 * Decides which Kubo a peer uses, and when pinfs-kubo starts, restarts or repairs one. kubo_tell.h,
 * kubo_socket.h and kubo_watch.h collect the facts, and pinfs-kubo carries the decisions out.
 *
 * Invariants:
 * - While the peer remembers a Kubo, no repository that it has never used is started in its place.
 * - Only a repository that pinfs-kubo has created gets a socket, never in place of an address that
 *   the user has chosen, and never while a peer runs that uses the port. If the user has put the
 *   former address back, only --init --owner-only replaces it.
 * - Only a repository that pinfs-kubo has created loses its list of pins, only after Kubo has
 *   reported corruption, and only while the peer has its pinset.
 *
 * The functions are pure, so any thread may call them.
 */
#pragma once

#include "daemon/kubo/kubo_local.h"
#include "ipfs/kubo_fault.h"

/* Returns whether @owner is the account of another person than @self, and not that of a service. */
bool kubo_rules_is_other_person(uid_t owner, uid_t self);

/* ---- which Kubo has the content ---- */

struct kubo_sighting {
	struct kubo_known kubo; /* This Kubo answers. */
	int64_t since_ms;       /* The Unix time since which it answers. */
	bool is_borrowed;       /* It is another person's, and no variable has selected it. */
	bool has_pins;          /* The pinset is not empty. */
	bool is_filled;         /* It has all that is allocated to the peer. */
};

/* Updates @memory. Another Kubo becomes the home of the content only when it is filled, so that a
 * Kubo that has answered by accident does not lock the right one out. */
void kubo_rules_remember(struct kubo_memory *memory, const struct kubo_sighting *sighting);

/* Returns whether the peer waits for its remembered Kubo in place of starting @repository. */
bool kubo_rules_must_wait(const struct kubo_memory *memory,
			  const struct kubo_repository *repository);

/* Returns whether the disk of @repository seems to be missing. That is so if the peer's Kubo was
 * there and is not, and for a dangling link while the peer remembers no other Kubo. */
bool kubo_rules_lacks_disk(const struct kubo_memory *memory,
			   const struct kubo_repository *repository);

/* ---- which Kubo is used ---- */

struct kubo_situation {
	bool is_local;    /* The configured address is a TCP port of the loopback interface. */
	bool answers;     /* A Kubo answers there. */
	uid_t owner;      /* The account that listens there, or KUBO_NO_OWNER. */
	uid_t self;       /* The account of the peer. */
	bool is_named;    /* KUBO_ADDRESS_VARIABLE has set the address. */
	bool is_default;  /* The configuration is new, or KUBO_DEFAULT_FILE applies to it. */
	int memory_error; /* The result of kubo_memory_load. */
	struct kubo_memory memory;
	struct kubo_repository repository; /* pinfs-kubo would use or create this one. */
};

enum kubo_choice {
	KUBO_USE_CONFIGURED, /* The peer uses the Kubo at the configured address. */
	KUBO_USE_RUNNING,    /* The peer uses the Kubo that runs with the repository. */
	KUBO_START,          /* pinfs-kubo starts Kubo with the repository. */
	KUBO_WAIT,           /* The peer waits for its remembered Kubo. */
};

/* Returns whether @owner is another person than @self, and than the owner of @home. */
bool kubo_rules_is_stranger(const struct kubo_known *home, uid_t owner, uid_t self);

/* Returns whether the peer refuses the Kubo of a stranger, at its start and later. */
bool kubo_rules_wants_own(const struct kubo_situation *situation);

/* Returns whether the peer must not use the configured port, because another person has it. */
bool kubo_rules_avoids_port(const struct kubo_situation *situation);

/* Decides what a start by pinfs-kubo does. */
enum kubo_choice kubo_rules_choose(const struct kubo_situation *situation);

/* Returns whether that start brings a stopped Kubo up, without waiting for its disk. */
bool kubo_rules_starts_with_peer(const struct kubo_situation *situation);

/* Returns whether the repository is that of the Kubo which has answered with @id. If @id is empty,
 * returns whether the peer would use the repository. */
bool kubo_rules_is_of_peer(const struct kubo_situation *situation, const char *id);

/* ---- whether Kubo's API is a port, or a socket that only the owner can use ---- */

struct kubo_access {
	bool owner_only;        /* The setting fuse.owner_only. */
	bool is_requested;      /* The user is running --init --owner-only. */
	bool is_address_chosen; /* The user has set the peer's address of Kubo. */
	bool is_awaited;        /* A peer that runs has said that it uses the socket. */
	bool has_usual_port;    /* pinfs-kubo may have chosen the port of @repository. */
	int socket_error;       /* 0, or why the repository can have no socket, as -errno. */
	struct kubo_memory memory;
	struct kubo_repository repository;
};

/* Why the API does not get the socket. */
enum kubo_opening {
	KUBO_CLOSED, /* It has the socket, or gets it at the next start of Kubo and the peer. */
	KUBO_OPEN_BY_SETTING,
	KUBO_OPEN_BY_ADDRESS,
	KUBO_OPEN_OF_USER,      /* The peer's Kubo has no repository of pinfs-kubo. */
	KUBO_OPEN_WITHOUT_DISK, /* The repository is missing, and last had no socket. */
	KUBO_OPEN_BY_EDIT,      /* The user has set Addresses.API. */
	KUBO_OPEN_WITHOUT_SOCKETS,
};

/* Returns whether a peer that starts now uses the socket of the repository. */
bool kubo_rules_uses_socket(const struct kubo_access *access);

/* Decides where the API belongs. */
enum kubo_opening kubo_rules_opening(const struct kubo_access *access);

/* Returns whether pinfs-kubo starts Kubo with the socket. A peer that runs keeps its address. */
bool kubo_rules_places_socket(const struct kubo_access *access, bool peer_runs);

/* ---- what no further attempt to start Kubo can overcome ---- */

enum kubo_obstacle {
	KUBO_NO_OBSTACLE,
	KUBO_REPOSITORY_MISSING, /* Its disk may not be mounted. */
	KUBO_CANNOT_CREATE,      /* The program lacks the settings of a new repository. */
	KUBO_NEEDS_MIGRATION,    /* pinfs-kubo migrates only its own repositories. */
	KUBO_REPOSITORY_TOO_NEW,
};

/* The installed `ipfs`. */
struct kubo_program {
	const char *version;         /* The output of `ipfs version --number`. */
	unsigned repository_version; /* The output of `ipfs version --repo`, or 0. */
};

/* Finds the obstacle. @was_used says that content is expected at the path of @repository. */
enum kubo_obstacle kubo_rules_obstacle(const struct kubo_repository *repository, bool was_used,
				       const struct kubo_program *program);

/* ---- what helps a Kubo that pinfs-kubo runs ---- */

struct kubo_ailment {
	enum kubo_fault fault;
	bool is_up;
	bool is_own;     /* pinfs-kubo has created its repository, and the blocks are in files. */
	bool has_pinset; /* The pinset of the peer is complete. */
};

/* A later value includes the earlier ones. */
enum kubo_cure {
	KUBO_NO_CURE,
	KUBO_RESTART,
	KUBO_REBUILD, /* Kubo restarts without its list of pins, which is set aside. */
};

/* Chooses the cure. pinfs-kubo repeats a failed start without a request. */
enum kubo_cure kubo_rules_cure(const struct kubo_ailment *ailment);
