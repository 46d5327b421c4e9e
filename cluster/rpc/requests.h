/*
 * The handlers of the requests that make remote calls to other members. context/verbs.h describes
 * their arguments and results. Each handler runs on the loop thread, and finishes with request_end,
 * at once or later. Only cluster/ may include this header.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct cluster;
struct cluster_request;
struct peerid;

/* Starts CLUSTER_ERRORS, which lists the failed pins of the other members. */
void errors_ask_start(struct cluster_request *rq);

/* Appends a line to the answer of @rq for a status that @peer has listed as the @n bytes at @data.
 * A status that gets no line is counted in errors_result.n_unlisted. Returns false if that is so
 * because the answer has reached @bytes_max. */
bool errors_add_status(struct cluster_request *rq, const struct peerid *peer, const uint8_t *data,
		       size_t n, size_t bytes_max);

/* Returns whether @member need not answer: it is in maintenance, or wants no copies. */
bool errors_excuses_silence(const struct cluster *cluster, const struct peerid *member);

/* Starts CLUSTER_RECOVER, which retries one pin on all peers that should hold it. */
void recover_ask_start(struct cluster_request *rq);

/* Starts CLUSTER_STATUSES or CLUSTER_RECOVER_ALL, which collect pin statuses from the members. @rq
 * must come from a constructor in query.h. */
void replies_ask_start(struct cluster_request *rq);

/* Runs Kubo's garbage collection on one member after the other, for CLUSTER_GC_ALL. */
void gc_ask_start(struct cluster_request *rq);

/* Starts CLUSTER_REPO_STAT, which fetches the sizes of the other members' Kubo repositories. */
void repo_ask_start(struct cluster_request *rq);

/* Starts CLUSTER_GRAPH, which finds out how the members and their Kubos are connected. */
void graph_ask_start(struct cluster_request *rq);

/* Appends a struct peerid to @peers for each current member other than this peer. The handlers use
 * it to list the recipients of their remote calls. Returns 0 or -errno. */
int ask_add_members(const struct cluster *cluster, struct buf *peers);
