/*
 * An offline peer with a store in a scratch folder, for tests with injected faults. The test keeps
 * a model of the pinset, and compares everything in the store with it. Include after cmocka.h. A
 * failure fails the test.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "cluster/context/cluster_config.h"
#include "cluster/context/request.h"
#include "consensus/crdt_config.h"

/* The number of test CIDs, which are identified by the numbers from 0. */
#define PEER_CIDS 160

struct peer {
	char folder[32];
	struct crdt_config crdt;
	struct cluster_config config;
	int64_t max_unpins;
	/* The following fields are valid after peer_open. */
	uv_loop_t loop;
	struct mbox mbox;
	struct store *store;
	struct consensus *consensus;
	struct cluster *cluster;
	bool closed;
	struct mbox_msg broken;
	unsigned breaks;    /* how often the store was reported as broken */
	unsigned changes;   /* events reported since the last peer_begin */
	unsigned under_way; /* unanswered requests */
	char reason[512];   /* the error message of the last request */
	/* The model of the pinset: the name of the pin of each test CID, or NULL if it is not
	 * pinned. */
	const char *names[PEER_CIDS];
};

/* Initialises @p and creates its folder. With @batching, the crdt engine commits after four
 * operations. */
void peer_init(struct peer *p, bool batching);

/* Deletes the folder of the peer. */
void peer_remove(struct peer *p);
/* Starts a peer without a mount, with the @n-th call of @what failing (NULL: no fault). Returns
 * -errno with the reason in @e when the start fails; the state is unchanged then. */
int peer_try_open(struct peer *p, atomic_long *what, long n, struct err *e);

/* Starts the peer without faults. */
void peer_open(struct peer *p);

/* Stops the peer, and keeps its folder. */
void peer_close(struct peer *p);
/* LMDB refuses to use an environment after a failed write of its meta page. Reopens the peer in
 * that case, and returns true. */
bool peer_revive(struct peer *p);

/* One pin or unpin. */
struct peer_step {
	unsigned i;       /* number of the CID */
	const char *name; /* the name of the pin, or NULL to unpin */
	bool expires;
};

/* Returns a new request for @verb. @text is the name of a backup, or NULL. */
struct cluster_request *peer_request(enum cluster_verb verb, const char *text);

/* Returns a request that applies @n steps. */
struct cluster_request *peer_change(const struct peer_step *steps, size_t n);

/* Returns a request that applies @n steps as a large, streamed batch. @steps must outlive it. */
struct cluster_request *peer_change_many(const struct peer_step *steps, size_t n);

/* Executes the request and returns its status. */
int peer_run(struct peer *p, struct cluster_request *rq);

/* Executes the request, and fails the test if it fails. */
void peer_must(struct peer *p, struct cluster_request *rq);

/* Begins a group of concurrent requests. */
void peer_begin(struct peer *p);

/* Starts a request of the group. Its status is written to *@ret when it ends. */
void peer_post(struct peer *p, struct cluster_request *rq, int *ret);

/* Waits until all requests of the group have ended. */
void peer_await(struct peer *p);

/* Applies @n steps to the model only. */
void peer_model(struct peer *p, const struct peer_step *steps, size_t n);

/* Removes all pins from the model. */
void peer_model_none(struct peer *p);

/* Pins the CIDs @from to @to - 1, in the peer and in the model. */
void peer_pin(struct peer *p, unsigned from, unsigned to, const char *name);

/* Makes the pinset of the peer equal to the model again. */
void peer_restore(struct peer *p);

/* Returns false if LMDB refuses to use the store, as it does after a failed write of its meta
 * page. */
bool peer_works(struct peer *p);

/* Returns whether the peer has exactly the pins of the model. */
bool peer_is_model(struct peer *p);

/* Fails the test unless the counters and indexes of the store match its pins. */
void peer_recount(struct peer *p);

/* Reads the counters of the store. */
void peer_info(struct peer *p, struct store_info *ret);
