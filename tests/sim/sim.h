/*
 * Simulates replicas of the crdt engine in one process, with a virtual network and clock. Each
 * replica has a real store, whose disk fails and crashes on request. All random choices follow from
 * one seed, so that failures can be repeated. Include after cmocka.h. One thread.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "consensus/crdt/crdt.h"
#include "consensus/crdt/crdt_net.h"
#include "store/store.h"
#include "tests/sim/sim_clock.h"
#include "util/list.h"

#define SIM_REPLICAS_MAX 8
#define SIM_CIDS 12  /* CIDs that operations compete for */
#define SIM_MANY 600 /* further CIDs, for large operations */
#define SIM_FOLDER 40

/* ---- sim_disk.c: the writers of all stores ---- */

struct sim_disk {
	struct store_batch *queue, **tail;
	struct store_batch *ran; /* finished, but not reported yet */
	bool turning;            /* a step is scheduled */
	unsigned fail_percent;   /* batches that will fail with a full disk */
	unsigned crash_after;    /* commits until the image is taken; 0: not requested */
	bool imaged;             /* the image of the folder exists */
	char folder[SIM_FOLDER], image[SIM_FOLDER];
	struct store *store;
	void (*crash)(void *arg); /* the image exists: use it */
	void *arg;
};

void sim_disk_init(struct sim_disk *d);
void sim_disk_open(struct sim_disk *d);
/* Runs all queued batches, then closes the store. */
void sim_disk_close(struct sim_disk *d);
/* One step: reports a finished batch, or runs one. False: nothing to do. */
bool sim_disk_step(struct sim_disk *d);
/* Makes an image of the present state on disk. */
void sim_disk_image(struct sim_disk *d);
/* After sim_disk_close: replaces the folder by the image. */
void sim_disk_use_image(struct sim_disk *d);
void sim_disk_remove(struct sim_disk *d);

/* ---- sim_replica.c ---- */

struct sim_replica {
	unsigned number, life;
	struct peerid id;
	struct sim_disk disk;
	struct consensus *engine; /* NULL: stopped */
	struct crdt_config cfg;
	struct crdt_net net;
	struct consensus_events events;
	unsigned group; /* replicas of the same group reach each other */
	struct list wants;
	bool has_runs;      /* false: like a Go peer, it neither serves nor requests runs */
	uint64_t run_asked; /* the number of its open request for a run, or 0 */
	bool closed;
	unsigned puts, dels, replaced; /* reported events */
};

struct sim {
	struct sim_replica replicas[SIM_REPLICAS_MAX];
	unsigned n;
	/* percent */
	unsigned lost, doubled, refused;
	unsigned spoiled;  /* runs that are cut off, or have a wrong byte */
	unsigned whole;    /* merges that are not split into parts */
	uint64_t delay_ms; /* maximum delay of a message */
};

extern struct sim sim;

void sim_replica_start(struct sim_replica *r);
/* A regular stop without delay; messages that it still sends are lost. */
void sim_replica_stop(struct sim_replica *r);
/* Crashes the replica: everything since the image of its disk is lost, or, without an image, since
 * now. */
void sim_replica_crash(struct sim_replica *r);
void sim_replica_remove(struct sim_replica *r);

/* ---- sim_ops.c: operations of users ---- */

void sim_ops_start(void);
void sim_ops_stop(void);
/* One random operation on the replica. */
void sim_op(struct sim_replica *r);
/* The same operation on two replicas. */
void sim_op_twice(struct sim_replica *a, struct sim_replica *b);
/* Empties its pinset, but keeps its blocks where others can fetch them. */
void sim_clean(struct sim_replica *r);
/* Many changes as one job. */
void sim_many(struct sim_replica *r);

/* An acknowledged change. */
struct sim_ack {
	unsigned replica;
	unsigned cid;
	uint64_t order;
	bool unpin, void_;  /* void: the replica was emptied since */
	uint8_t value[256]; /* set, or removed */
	size_t value_len;
};
extern struct sim_ack *sim_acks;
extern size_t sim_n_acks;
/* The change must be present in the end. */
bool sim_ack_counts(const struct sim_ack *a);
/* A removal of the pin was requested when it had this value. */
bool sim_was_seen(const struct sim_ack *a);

void sim_cid(unsigned i, struct cid *ret);
/* The protobuf of a pin. */
size_t sim_value(unsigned cid, unsigned name, uint64_t stamp, uint8_t out[256]);

/* ---- sim_stranger.c: a foreign program ---- */

void sim_stranger_start(void);
void sim_stranger_stop(void);
/* Makes and announces a block of a foreign program. */
void sim_stranger_act(void);
/* Its blocks, including those of archived replicas. NULL: none. */
const struct buf *sim_stranger_block(const struct cid *cid);
bool sim_stranger_made(const struct cid *cid);
void sim_stranger_keep(const struct cid *cid, const uint8_t *p, size_t n);

/* ---- sim_net.c ---- */

void sim_net_init(struct sim_replica *r);
void sim_net_forget(struct sim_replica *r); /* blocks that it wants */
/* Returns the number of runs with blocks that have arrived, in all seeds so far. */
uint64_t sim_net_runs(void);
bool sim_net_reaches(const struct sim_replica *a, const struct sim_replica *b);
/* Connects @r with all replicas that it reaches. */
void sim_net_joined(struct sim_replica *r);
/* Divides the replicas into at most @groups random groups. */
void sim_net_part(unsigned groups);
/* Sends to one replica, without a replica as the sender. */
void sim_net_tell(struct sim_replica *to, const void *p, size_t n);

/* ---- sim_oracle.c: the expected result ---- */

/* Fails the test unless all replicas have the same blocks, and the heads, pins and dump that follow
 * from these by the rules of the set, and every acknowledged change is present. */
void sim_oracle_check(void);
/* Whether all replicas have the same heads and no pending work. */
bool sim_oracle_quiet(void);
