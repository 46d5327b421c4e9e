/*
 * The values that peers exchange in remote calls (IDs, pin statuses and so on), and their msgpack
 * encoding. Any thread may call these functions.
 *
 * Encoders append to @out. They omit a field that is an array or a string (struct pin_text) if its
 * pointer is NULL. If the pointer is set, they write the field even if its length is 0. They return
 * 0, or -ENOMEM or -EFBIG with @out unchanged.
 *
 * Decoders allocate strings and arrays from the arena @bump. If the input lacks such a field, they
 * leave its pointer NULL. They replace invalid UTF-8 by U+FFFD. They return 0, -ENOMEM, -EBADMSG
 * for malformed input or a field of the wrong type, or -EFBIG if a list exceeds RPC_LIST_MAX or the
 * arena is exhausted.
 * Source: "RPC types" in docs/dev/formats.md; tests/vectors/cluster-rpc-streams.json.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "types/cid.h"
#include "types/msgpack.h"
#include "types/multiaddr.h"
#include "types/peerid.h"
#include "types/pin.h"
#include "types/status.h"
#include "util/buf.h"
#include "util/bump.h"
#include "util/err.h"

/* Arena size, in bytes, for decoding a struct rpc_id with a full list of addresses. */
#define RPC_ID_MEMORY_MAX (4u << 20)

/* Returns a struct pin_text that borrows the C string @text. */
static inline struct pin_text rpc_text(const char *text)
{
	return (struct pin_text){ text, strlen(text) };
}

/* Converts a time that a peer has reported to Unix nanoseconds, clamped to the range of int64_t.
 * Returns 0 if the time is unset. */
int64_t rpc_time_ns(const struct rpc_time *time);

/* The identity of a peer's Kubo node. */
struct rpc_ipfs_id {
	struct peerid peer; /* the peer ID of Kubo; its length is 0 if it is unknown */
	const struct multiaddr *addresses;
	size_t n_addresses;
	struct pin_text error;
};

/* A cluster peer's description of itself, as `ipfs-cluster-ctl id` shows it. */
struct rpc_id {
	struct peerid peer;
	const struct multiaddr *addresses; /* the peer's addresses, each ending in /p2p/ID */
	size_t n_addresses;
	const struct peerid *cluster_peers;
	size_t n_cluster_peers;
	const struct multiaddr *cluster_peers_addresses;
	size_t n_cluster_peers_addresses;
	struct pin_text version, commit, rpc_protocol, error, peername;
	struct rpc_ipfs_id ipfs;
};

/* What a peer is doing to get its copy. The numbers are sent to other peers. */
enum copy_step {
	COPY_STEP_NONE,
	COPY_STEP_FETCHING,
	COPY_STEP_CHECKING,
	COPY_STEP_COLLECTING, /* The pin waits for a garbage collection. */
	COPY_STEP_NR
};

/* Whether a holder has the root of a pin, but holes below it (store/holes.h). The numbers are sent
 * to other peers. */
enum copy_partial {
	COPY_PARTIAL_NONE,
	COPY_PARTIAL_WAITING,
	COPY_PARTIAL_USABLE, /* The copy is also current, and the holder's Kubo works. */
};

/* What only pinfs reports about its copy of a pin. A value that is unknown is 0. */
struct rpc_copy {
	int64_t checked_s; /* Each block was hashed at this Unix time or later. */
	uint32_t step;     /* an enum copy_step, or a number that only a later release knows */
	uint32_t partial;  /* an enum copy_partial */
	/* The progress of @step: bytes done, at most how many follow, and bytes per second. */
	uint64_t bytes, bytes_left, rate;
};

/* The status of one pin on one peer. */
struct rpc_pin_info {
	struct cid cid;
	struct pin_text name, error, peername;
	struct peerid peer, ipfs_peer; /* the IDs of the cluster peer and of its Kubo node */
	const struct peerid *allocations;
	size_t n_allocations;
	const struct multiaddr *origins, *ipfs_addresses;
	size_t n_origins, n_ipfs_addresses;
	const struct pin_meta *metadata;
	size_t n_metadata;
	/* @created is the timestamp of the pin. @since is when the status changed to @status. */
	struct rpc_time created, since;
	/* STATUS_UNDEFINED if the peer sent a status that pinfs does not know. */
	enum status status;
	uint32_t attempts; /* number of attempts to pin or unpin the content */
	/*
	 * True if the pin is queued with priority, because it is recent and has had few attempts.
	 */
	bool priority;
	struct rpc_copy copy; /* It is set only in the answer about a single CID. */
};

/* A block that Kubo's garbage collection has removed, or an error that it has reported. */
struct rpc_gc_key {
	struct cid cid;
	struct pin_text error;
};

/* The result of a garbage collection on one peer. */
struct rpc_repo_gc {
	struct peerid peer;
	struct pin_text peername, error;
	/* The removed blocks. Unlike other lists, this one causes no -EFBIG if it is too long: the
	 * decoder drops the entries beyond RPC_LIST_MAX. */
	const struct rpc_gc_key *keys;
	size_t n_keys;
	/*
	 * An alternative to @keys, for encoding only. The caller may encode each of the @n_keys
	 * entries with rpc_gc_key_encode into one buffer, pass that buffer here, and leave @keys
	 * NULL.
	 */
	const struct buf *encoded;
};

/* The size of Kubo's repository and its configured limit, both in bytes. */
struct rpc_repo_stat {
	uint64_t repo_size, storage_max;
};

/* A block that is sent to another peer; NodeWithMeta in ipfs-cluster. */
struct rpc_node {
	const uint8_t *data;
	size_t len;
	struct cid cid;
	uint64_t cumulative_size; /* bytes of this block and all blocks below it */
};

/* The argument of PinTracker.Check, which only pinfs has. */
struct rpc_check {
	struct cid cid;
	/* The copy must have been hashed within this many milliseconds before the call. It is a
	 * duration, because the clocks of two peers can differ. */
	uint64_t age_ms;
};

/* Returns @id as the JSON object that `ipfs-cluster-ctl id` shows, or NULL if there is no memory.
 * The caller owns the reference. */
json_t *rpc_id_json(const struct rpc_id *id);

/* Decodes a struct rpc_id from msgpack, and returns it as JSON like rpc_id_json. Returns NULL if
 * decoding fails or there is no memory. */
json_t *rpc_id_json_of(const uint8_t *data, size_t n);

/* The layouts of the RPC types, for the generic decoder mp_read and encoder mp_write
 * (types/msgpack.h). */
extern const struct mp_field rpc_id_type, rpc_pin_info_type, rpc_pin_state_type, rpc_gc_key_type,
    rpc_repo_gc_type, rpc_repo_stat_type, rpc_node_type, rpc_cid_type, rpc_peerid_type,
    rpc_filter_type, rpc_nothing_type, rpc_check_type;

/* Appends a peer's description of itself as msgpack. Returns 0 or -errno. */
static inline int rpc_id_encode(const struct rpc_id *id, struct buf *out)
{
	return mp_write(&rpc_id_type, id, out);
}

/* Decodes a peer's description of itself, with memory from the arena @bump. Returns 0 or -errno. */
static inline int rpc_id_decode(const uint8_t *data, size_t n, struct bump *bump,
				struct rpc_id *ret, struct err *e)
{
	return mp_read(&rpc_id_type, data, n, bump, ret, e);
}

/* Appends the status of a pin as msgpack. Returns 0 or -errno. */
static inline int rpc_pin_info_encode(const struct rpc_pin_info *i, struct buf *out)
{
	return mp_write(&rpc_pin_info_type, i, out);
}

/* Decodes the status of a pin, with memory from the arena @bump. Returns 0 or -errno. */
static inline int rpc_pin_info_decode(const uint8_t *data, size_t n, struct bump *bump,
				      struct rpc_pin_info *ret, struct err *e)
{
	return mp_read(&rpc_pin_info_type, data, n, bump, ret, e);
}

/* Decodes only the fields cid, status, since, error, attempts, priority and copy of a pin's status,
 * and leaves the others empty. Returns 0 or -errno. */
static inline int rpc_pin_info_decode_state(const uint8_t *data, size_t n, struct bump *bump,
					    struct rpc_pin_info *ret, struct err *e)
{
	return mp_read(&rpc_pin_state_type, data, n, bump, ret, e);
}

/* Appends one entry of a garbage collection's result as msgpack. Returns 0 or -errno. */
static inline int rpc_gc_key_encode(const struct rpc_gc_key *k, struct buf *out)
{
	return mp_write(&rpc_gc_key_type, k, out);
}

/* Appends the result of a garbage collection as msgpack. Returns 0 or -errno. */
static inline int rpc_repo_gc_encode(const struct rpc_repo_gc *g, struct buf *out)
{
	return mp_write(&rpc_repo_gc_type, g, out);
}

/* Decodes the result of a garbage collection, with memory from the arena @bump. Returns 0 or
 * -errno. */
static inline int rpc_repo_gc_decode(const uint8_t *data, size_t n, struct bump *bump,
				     struct rpc_repo_gc *ret, struct err *e)
{
	return mp_read(&rpc_repo_gc_type, data, n, bump, ret, e);
}

/* Appends the size and the limit of Kubo's repository as msgpack. Returns 0 or -errno. */
static inline int rpc_repo_stat_encode(const struct rpc_repo_stat *s, struct buf *out)
{
	return mp_write(&rpc_repo_stat_type, s, out);
}

/* Decodes the size and the limit of Kubo's repository. Returns 0 or -EBADMSG. */
static inline int rpc_repo_stat_decode(const uint8_t *data, size_t n, struct rpc_repo_stat *ret,
				       struct err *e)
{
	return mp_read(&rpc_repo_stat_type, data, n, NULL, ret, e);
}

/* Appends a block and its CID as msgpack. Returns 0 or -errno. */
static inline int rpc_node_encode(const struct rpc_node *node, struct buf *out)
{
	return mp_write(&rpc_node_type, node, out);
}

/* Decodes a block without copying it: @ret->data points into @data. Returns 0 or -EBADMSG. */
static inline int rpc_node_decode(const uint8_t *data, size_t n, struct rpc_node *ret,
				  struct err *e)
{
	return mp_read(&rpc_node_type, data, n, NULL, ret, e);
}

/* Appends a request for a check as msgpack. Returns 0 or -errno. */
static inline int rpc_check_encode(const struct rpc_check *check, struct buf *out)
{
	return mp_write(&rpc_check_type, check, out);
}

/* Decodes a request for a check. Returns 0 or -EBADMSG. */
static inline int rpc_check_decode(const uint8_t *data, size_t n, struct rpc_check *ret,
				   struct err *e)
{
	return mp_read(&rpc_check_type, data, n, NULL, ret, e);
}

/* Appends a CID as msgpack. An undefined CID (length 0) is written as nil. Returns 0 or -errno. */
static inline int rpc_cid_encode(const struct cid *cid, struct buf *out)
{
	return mp_write(&rpc_cid_type, cid, out);
}

/* Decodes a CID; nil gives an undefined CID. Returns 0 or -EBADMSG. */
static inline int rpc_cid_decode(const uint8_t *data, size_t n, struct cid *ret, struct err *e)
{
	return mp_read(&rpc_cid_type, data, n, NULL, ret, e);
}

/* Decodes a peer ID; nil gives an ID of length 0. Returns 0 or -EBADMSG. */
static inline int rpc_peerid_decode(const uint8_t *data, size_t n, struct peerid *ret,
				    struct err *e)
{
	return mp_read(&rpc_peerid_type, data, n, NULL, ret, e);
}

/*
 * Appends a status filter as msgpack. A filter asks another peer to list only the pins that have
 * certain statuses. @bits is a bit mask, in which (1 << status) is set for each wanted enum status.
 * Returns 0 or -errno.
 */
static inline int rpc_filter_encode(uint32_t bits, struct buf *out)
{
	return mp_write(&rpc_filter_type, &bits, out);
}

/* Decodes a status filter. *@ret gets the bit 1 << status for each selected status. Returns 0 or
 * -EBADMSG. */
static inline int rpc_filter_decode(const uint8_t *data, size_t n, uint32_t *ret, struct err *e)
{
	return mp_read(&rpc_filter_type, data, n, NULL, ret, e);
}

/* Appends an empty map, for a call without an argument or without a result. Returns 0 or -errno. */
static inline int rpc_empty_encode(struct buf *out)
{
	return mp_write(&rpc_nothing_type, NULL, out);
}

/* Appends the reply that tells a peer's @version, as msgpack. Returns 0 or -errno. */
int rpc_version_encode(const char *version, struct buf *out);

/* Appends the @n_ids peer IDs at @peers as a msgpack array. Returns 0 or -errno. */
int rpc_peerids_encode(const struct peerid *peers, size_t n_ids, struct buf *out);

/* Decodes an array of peer IDs, with memory from the arena @bump. Returns 0 or -errno. */
int rpc_peerids_decode(const uint8_t *data, size_t n, struct bump *bump, const struct peerid **ret,
		       size_t *ret_n, struct err *e);

/*
 * Decodes a pin into @ret, which the caller must have initialised with pin_init. The function
 * discards the old content of @ret, and copies all strings and arrays into memory that @ret owns.
 * Returns 0 or -errno.
 *
 * This decoder is stricter than the others: it accepts only pins that can be stored in the pinset.
 * For example, it returns -EBADMSG if the name is not UTF-8, or if a list contains an invalid peer
 * ID.
 */
int rpc_pin_decode(const uint8_t *data, size_t n, struct pin *ret, struct err *e);
