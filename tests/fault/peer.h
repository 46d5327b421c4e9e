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

#define PEER_CIDS 160

struct peer {
	char folder[32];
	struct crdt_config crdt;
	struct cluster_config config;
	int64_t max_unpins;
	/* valid after peer_open */
	uv_loop_t loop;
	struct mbox mbox;
	struct store *store;
	struct consensus *consensus;
	struct cluster *cluster;
	bool closed;
	struct mbox_msg broken;
	unsigned breaks;    /* whether the store was reported as broken */
	unsigned changes;   /* events reported since the last peer_begin */
	unsigned under_way; /* unanswered requests */
	char reason[512];   /* result of the last request */
	/* The model: the name of each pin by the number of its CID; NULL: not pinned. */
	const char *names[PEER_CIDS];
};

/* Creates the folder. With @batching, crdt.batching commits after four operations. */
void peer_init(struct peer *p, bool batching);
void peer_remove(struct peer *p);
/* Starts a peer without a mount, with the @n-th call of @what failing (NULL: no fault). Returns
 * -errno with the reason in @e when the start fails; the state is unchanged then. */
int peer_try_open(struct peer *p, atomic_long *what, long n, struct err *e);
void peer_open(struct peer *p);
void peer_close(struct peer *p);
/* LMDB refuses to use an environment after a failed write of its meta page. Reopens the peer in
 * that case, and returns true. */
bool peer_revive(struct peer *p);

/* One pin or unpin. */
struct peer_step {
	unsigned i;       /* number of the CID */
	const char *name; /* NULL: unpin */
	bool expires;
};

struct cluster_request *peer_request(enum cluster_verb verb, const char *text); /* may be NULL */
struct cluster_request *peer_change(const struct peer_step *steps, size_t n);
/* The same steps as one large batch, read from a source. @steps must outlive the request. */
struct cluster_request *peer_change_many(const struct peer_step *steps, size_t n);
/* Executes the request and returns its status. */
int peer_run(struct peer *p, struct cluster_request *rq);
void peer_must(struct peer *p,
	       struct cluster_request *rq); /* The same; a failure fails the test. */
/* Executes several requests at once, and writes their results to @ret. */
void peer_begin(struct peer *p);
void peer_post(struct peer *p, struct cluster_request *rq, int *ret);
void peer_await(struct peer *p);
void peer_model(struct peer *p, const struct peer_step *steps, size_t n);
void peer_model_none(struct peer *p); /* Empties the pinset. */
/* Pins @from to @to - 1, in the peer and in the model. */
void peer_pin(struct peer *p, unsigned from, unsigned to, const char *name);
/* Restores the pinset of the model in the peer. */
void peer_restore(struct peer *p);

/* False: LMDB refuses the environment, as it does after a failed write of its meta page. */
bool peer_works(struct peer *p);
/* Fails the test unless the peer has exactly the pins of the model, with correct counters and
 * indexes. */
bool peer_is_model(struct peer *p);
void peer_recount(struct peer *p);
void peer_info(struct peer *p, struct store_info *ret);
