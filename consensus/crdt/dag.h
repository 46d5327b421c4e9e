/*
 * Fetches and merges the DAG of blocks that other peers have written. Each peer announces its
 * heads, the latest blocks of its history. This module fetches the heads, and then follows their
 * links to earlier blocks until no block is missing. To merge a block means to apply its pins and
 * unpins to the pinset.
 *
 * dag_receive_heads requests the unknown heads, and dag_receive_block queues each block that
 * arrives. Linked blocks come in runs if a pinfs peer is connected (dag_walk.c), and otherwise one
 * by one. dag_merge.c merges the queued blocks on the writer thread, in one or more transactions.
 *
 * Failures:
 * - A missing block to which a merged block links is recorded in the store, so that a restart
 *   resumes fetching it.
 * - A head whose request times out is forgotten, because a peer that stores the head will announce
 *   it again.
 * - A malformed block is skipped.
 * - A failed transaction is retried.
 *
 * The engine owns the struct dag. Only the loop thread calls the functions, except for dag_state.
 * See "Receiving" in docs/dev/crdt.md. ipfs-cluster-service uses go-ds-crdt 0.6.8 for this work.
 */
#pragma once

#include "consensus/crdt/crdt_net.h"

/* Maximum number of block requests in flight. */
#define DAG_FLIGHT_MAX 64

/* A block that was found through a link is requested only while fewer than this many requests are
 * in flight. The rest of DAG_FLIGHT_MAX is reserved for newly announced heads. */
#define DAG_FLIGHT_LINKED_MAX 48

/* Maximum number of requests in flight for the heads that one peer announced, so that no single
 * peer can starve the others. */
#define DAG_FLIGHT_OF_ONE_MAX 12

/* No further block is requested while this many received blocks wait to be merged. */
#define DAG_HERE_MAX 4096

/* Memory limit in bytes for received blocks. A block that arrives when the limit is reached is
 * dropped and requested again later. */
#define DAG_HELD_MAX (16u << 20)

/* Timeout of a block request, after which the block is considered unavailable. */
#define DAG_FETCH_MS (120 * 1000)

/* The limit in bytes of the first request for a run (run.h). Further requests ask for more, as long
 * as their runs are useful. */
#define DAG_RUN_BYTES_MIN (16u << 10)

/* A request asks for no more than is expected to arrive in this time. The blocks of a run are
 * merged only after its end, and a peer on a slow link must still make steady progress. */
#define DAG_RUN_MS 3000

/* After a failed request for a run, this many blocks are fetched one by one before the next
 * request. The number grows with each further failure, up to DAG_PAUSE_MAX. */
#define DAG_PAUSE_MIN 4
#define DAG_PAUSE_MAX 1024

/* After this many linked blocks in a row, consensus_sync.coming includes an estimate of the blocks
 * that are not known yet. A shorter series is usually a concurrent change, whose height says
 * nothing about its length. */
#define DAG_ESTIMATE_AFTER 16

/* Maximum number of blocks that one transaction merges. More than DAG_BLOCKS_SHARED blocks are
 * merged together only if they have at most DAG_PART entries in total, and if this peer has made no
 * change of its own for DAG_SHARE_MS. So local changes wait only for short transactions. */
#define DAG_BLOCKS_MAX 1024
#define DAG_BLOCKS_SHARED 64
#define DAG_SHARE_MS 500

/* Maximum number of changed pins that are reported to the cluster layer one by one after a
 * transaction. If more pins change, consensus_events.all_changed reports that any pin may have
 * changed. */
#define DAG_PART 2048

/* Approximate total size of the database pages that one merge transaction may modify. Each block
 * beyond DAG_BLOCKS_SHARED adds a few pages. */
#define DAG_PART_BYTES (8u << 20)

/* Memory limit for the decoded blocks that are merged together. A larger block is merged alone. */
#define DAG_SET_BYTES_MAX (24u << 20)

/* The threshold for mass changes. Unlike DAG_PART, it counts the entries of blocks before they are
 * merged. It is used in two places:
 * - If a block contains more than DAG_FLOOD pins and unpins, its changes are reported through
 *   consensus_events.all_changed, instead of pin by pin.
 * - If the blocks of one transaction together remove more than DAG_FLOOD living elements (pin
 *   entries), consensus_events.removing warns the cluster layer, which can postpone the merge. */
#define DAG_FLOOD 256

/* Delay before a failed merge is retried, for example on a full disk. */
#define DAG_AGAIN_MS 5000

/* Minimum interval between two calls of consensus_events.all_changed while more blocks wait to be
 * merged. */
#define DAG_QUIET_MS 3000

struct dag;

/* Creates the fetcher, which starts with the blocks that the store lists as missing. The arguments
 * must outlive it. Returns 0 or -ENOMEM. */
int dag_new(struct store *store, uv_loop_t *loop, const struct consensus_events *events,
	    const struct crdt_net *net, struct dag **ret);

/* Lets a running merge transaction finish, frees @dag asynchronously, and then calls @closed. */
void dag_close(struct dag *dag, void (*closed)(void *arg), void *arg);

/* Requests the unknown blocks among @heads, which the trusted peer @author has announced. @from is
 * the connected peer that forwarded the announcement. */
void dag_receive_heads(struct dag *dag, const struct cid *heads, size_t n,
		       const struct peerid *author, const struct peerid *from);

/* Copies a requested block and queues it to be merged. Ignores a block that is not awaited. The
 * caller has checked that the bytes match @cid. @from has sent the block, and is asked first for
 * the blocks that it links to. */
void dag_receive_block(struct dag *dag, const struct cid *cid, const struct peerid *from,
		       const uint8_t *bytes, size_t n);

/* Takes the memory of @run, the answer to crdt_net.ask_run, and queues its awaited blocks to be
 * merged. @is_complete is false if the transfer has failed. */
void dag_receive_run(struct dag *dag, struct buf *run, bool is_complete);

/* Records that this peer is making a change of its own, so that merges leave time for it. */
void dag_note_local_change(struct dag *dag);

/* Repeats the requests for the blocks that no peer has provided. The engine calls it when a peer
 * connects, and periodically according to the setting crdt.repair_interval. */
void dag_retry(struct dag *dag);

/* Resumes fetching after the pinset was imported or deleted. Both actions can replace this peer's
 * history of blocks, so call the function after each of them.
 * - If the history was replaced, the function cancels all requests, and fetches the most recently
 *   announced heads again. It returns true.
 * - Otherwise it just continues to fetch the missing blocks, and returns false. */
bool dag_restart(struct dag *dag);

/* Copies the progress of fetching and merging to *ret. Any thread may call it. */
void dag_state(struct dag *dag, struct consensus_sync *ret);
