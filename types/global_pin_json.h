/*
 * The status of a pin in the cluster, as compact JSON: byte for byte what the reference writes but
 * for the time zone, which is UTC. Pure functions.
 * Source: GlobalPinInfo and PinInfoShort of ipfs-cluster 1.1.6 (api/types.go).
 */
#pragma once

#include "types/peer_texts.h"
#include "types/rpc_types.h"
#include "util/buf.h"

/* {"cid":... up to the brace that opens peer_map. */
int global_pin_json_begin(const struct rpc_pin_info *info, struct peer_texts *texts,
			  struct buf *out);
/* The part of peer_map that one peer has, without a comma: first what describes the peer, which is
 * the same for all its pins, then the status of the pin. */
int global_pin_json_peer(const struct rpc_pin_info *info, struct peer_texts *texts,
			 struct buf *out);
int global_pin_json_status(const struct rpc_pin_info *info, struct buf *out);
/* The end, with a LF. */
int global_pin_json_end(struct buf *out);
/* A list of addresses as text, and an object of metadata. */
int global_pin_json_addresses(const struct multiaddr *v, size_t n, struct buf *out);
int global_pin_json_metadata(const struct pin_meta *v, size_t n, struct buf *out);
