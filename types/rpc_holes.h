/*
 * The argument and the result of PinTracker.Holes, which only pinfs has. The call asks a member
 * which blocks it can supply, or which holes its copy has (store/holes.h).
 *
 * Any thread may call these functions. A decoded value points into the input.
 * Source: "RPC types" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>

#include "types/cid.h"
#include "types/damage_report.h"
#include "util/buf.h"

#define RPC_HOLES_BLOCKS_MAX 256        /* the most blocks in one request */
#define RPC_HOLES_PAGE_MAX (128u << 10) /* the most bytes of holes in one reply */

/* What a peer knows about a block. The numbers are sent to other peers. */
enum block_supply {
	SUPPLY_UNKNOWN, /* The peer has not found out in time, so its Kubo may send the block. */
	SUPPLY_PRESENT, /* Its Kubo has the block intact. */
	SUPPLY_MISSING,
	SUPPLY_ACCEPTED, /* The block is missing, and the peer has accepted that hole. */
	/* The peer cannot send the block now, but perhaps later: its Kubo is unavailable, or is
	 * about to get blocks from the log of files/ again. */
	SUPPLY_LATER,
};

/* Returns whether @supply, which can be any number, denies a block. */
static inline bool supply_denies(uint8_t supply)
{
	return supply == SUPPLY_MISSING || supply == SUPPLY_ACCEPTED;
}

/* Binary CIDs without separators. The struct borrows the bytes. */
struct cid_run {
	const uint8_t *data;
	size_t len;
};

/* Returns the CIDs that were appended to @buf. */
static inline struct cid_run cid_run_of(const struct buf *buf)
{
	return (struct cid_run){ buf->data, buf->len };
}

/* Moves the first CID of @run to @ret. Returns false at the end, or before an invalid CID. */
bool cid_run_next(struct cid_run *run, struct cid *ret);

/* Returns the number of CIDs in @run, or -EBADMSG if one is invalid. */
int cid_run_count(struct cid_run run);

struct rpc_holes_request {
	struct cid_run blocks; /* The callee is to look for these. */
	struct cid copy;       /* If it is defined, the callee is to list the holes of this copy. */
	uint64_t first;        /* the number of those holes that the caller has already */
	bool has_news; /* The caller would now give other answers about the callee's holes. */
	uint64_t
	    damage_report_digest; /* Unless it is 0, it announces the caller's damage report. */
	bool wants_damage_report;
};

struct rpc_holes_reply {
	const uint8_t *supplies; /* an enum block_supply for each of the blocks */
	size_t n_supplies;
	/* These answer wants_damage_report. The digest is 0 if the callee has written none yet. */
	struct damage_report damage_report;
	uint64_t damage_report_digest;
	bool is_on_demand;
	/* The copy is partial, usable and current. Otherwise the further fields are zero. */
	bool is_usable;
	uint64_t n_holes;
	uint64_t digest;      /* It is equal in all pages of one list. */
	struct cid_run holes; /* one page of the list */
};

/* Appends @request as msgpack. Returns 0 or -errno. */
int rpc_holes_request_encode(const struct rpc_holes_request *request, struct buf *out);

/* Decodes a request, and checks its CIDs and their number. Returns 0 or -EBADMSG. */
int rpc_holes_request_decode(const uint8_t *data, size_t n, struct rpc_holes_request *ret,
			     struct err *e);

/* Appends @reply as msgpack. Returns 0 or -errno. */
int rpc_holes_reply_encode(const struct rpc_holes_reply *reply, struct buf *out);

/* Decodes a reply, and checks its CIDs and their size. Returns 0 or -EBADMSG. */
int rpc_holes_reply_decode(const uint8_t *data, size_t n, struct rpc_holes_reply *ret);
