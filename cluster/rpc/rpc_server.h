/*
 * The server for the remote procedure calls (RPC) of other peers. rpc_server.c lists the methods
 * with their permissions, and the other files rpc_*.c implement them. All functions run on the loop
 * thread.
 *
 * Source: ipfs-cluster 1.1.6 rpc_api.go, rpc_policy.go; "Methods" in docs/dev/network.md.
 */
#pragma once

#include "net/host/host.h"
#include "net/rpc/gorpc.h"

struct cluster;
struct rpc_server;

/* Creates a server for the protocol /ipfscluster/1.0/rpc. Call it before @host connects to any
 * peer. @cluster and @host must outlive the server. Returns 0 or -errno. */
int rpc_server_new(struct cluster *cluster, struct host *host, struct rpc_server **ret,
		   struct err *e);

/* Returns the server's RPC endpoint, through which this peer also makes its own calls. */
struct gorpc *rpc_server_gorpc(struct rpc_server *server);

/* Cancels all calls, frees the server, and then calls @closed. Work that the calls have started in
 * Kubo or in the store may continue. */
void rpc_server_close(struct rpc_server *server, void (*closed)(void *arg), void *arg);
