/*
 * The pinfs of each machine: an unchanged daemon_run with --no-mount, on a folder that the real
 * --init has made. Only the director calls these functions, unless a comment says otherwise.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "cluster/context/request.h"
#include "tests/sim/world/system/machine.h"

struct daemon;

/* Makes the peers that are created from now on use raft in place of crdt. */
void peers_use_raft(void);
bool peers_have_raft(void);

/* Turns fuse.relay on for the peers that are created from now on. Without this call it is off, so
 * that a cut link separates two machines. */
void peers_use_relays(void);
bool peers_have_relays(void);

/* Merges @settings into the service.json of the peers that are created from now on. */
void peers_configure(json_t *settings);
bool peers_keep_records(void);

/* Creates the configuration of a new peer, or gives a copied folder an identity of its own. All
 * peers have the same secret. */
void peer_create(struct machine *machine, bool is_on_demand);

bool peer_is_on_demand(const struct machine *machine);

/* Returns the address in peers/self. */
const char *peer_address_of(const struct machine *machine);

/* Returns the peer ID as a text. */
const char *peer_id_of(const struct machine *machine);

/* Starts the peer, with the address of @bootstrap unless that is NULL. Returns when the peer is
 * ready, or with false if the start has failed because the disk is full. */
bool peer_start(struct machine *machine, const struct machine *bootstrap);

/* Sends SIGTERM, and waits for the end. */
void peer_stop(struct machine *machine);

/* Does what SIGKILL does. */
void peer_kill(struct machine *machine);

/* Returns the running peer, or NULL. Any fiber may call it. */
struct daemon *peer_of(const struct machine *machine);

/* Returns how often the peer has been started. */
unsigned peer_count_starts(const struct machine *machine);

/* Calls @work in a thread of the running peer, and returns its result. If the machine freezes
 * meanwhile, the result is -EINTR, and the caller must kill the peer before anything else. */
int peer_call(struct machine *machine, int (*work)(struct daemon *daemon, void *arg), void *arg);

/* In a thread of the peer: posts @rq, waits for its end, and returns its status. The caller frees
 * @rq. */
int peer_request(struct daemon *daemon, struct cluster_request *rq);

/* Makes edits forget beyond @limit actors, in place of VERSION_VECTOR_EDIT_ACTORS_MAX. */
void peers_limit_actors(size_t limit);

/* Creates the file `joining`, as `pinfs --join` does. It is removed when the peer has joined. */
void peer_create_joining_file(const struct machine *machine);

/* Returns whether any peer has taken this row of cluster/members/newcomer_transitions.c. */
bool peers_took_transition(int row);
