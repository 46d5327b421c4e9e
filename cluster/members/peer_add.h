/*
 * Handles the requests with which a user adds a peer: dials the peer, stores its address, and keeps
 * the connection up. In raft mode, CLUSTER_PEER_ADD then makes this peer join the other peer's
 * cluster. CLUSTER_PEER_INVITE makes the other peer join this peer's cluster.
 *
 * Private to cluster/. All functions run on the loop's thread. The cluster owns the module's state.
 */
#pragma once

struct cluster;
struct cluster_request;

/* Starts a CLUSTER_PEER_ADD or CLUSTER_PEER_INVITE. Ends @rq when the peer has been added, or the
 * attempt has failed. */
void peer_add_start(struct cluster_request *rq);

/* Allocates cluster.peer_adds, the list of requests that wait for a connection. Returns 0 or
 * -ENOMEM. */
int peer_adds_new(struct cluster *cluster);

/* Frees cluster.peer_adds, which may be NULL. */
void peer_adds_free(struct cluster *cluster);

/* Retries failed dials, and fails the requests that have timed out. Called each second. */
void peer_adds_tick(struct cluster *cluster);

/* Called at shutdown. If requests are still waiting for a connection, fails them with -EROFS. */
void peer_adds_abort(struct cluster *cluster);
