/*
 * Garbage collections on request. If the request comes from this machine, it first ends the records
 * (store/versions/records.h) of all versions that the pinset no longer allocates to this peer, and
 * waits until Kubo has unpinned them. No other collection ends a record.
 *
 * Private to cluster/. The functions run on the loop's thread. The cluster owns the module's state.
 */
#pragma once

struct cluster;
struct cluster_request;

/* Allocates cluster.gc_requests. Returns 0 or -ENOMEM. */
int gc_new(struct cluster *cluster);

/* Frees cluster.gc_requests, which may be NULL. */
void gc_free(struct cluster *cluster);

/* Starts the collections whose unpins have ended or stalled. Call it each second, and when the
 * shutdown begins. */
void gc_tick(struct cluster *cluster);

/* Starts CLUSTER_GC. */
void gc_start(struct cluster_request *rq);

/* Starts CLUSTER_COLLECT. The peer must have a tracker. */
void gc_collect_start(struct cluster_request *rq);

/* Ends the records as CLUSTER_GC does, and then continues @rq with @collect. */
void gc_end_records(struct cluster_request *rq, void (*collect)(struct cluster_request *rq));
