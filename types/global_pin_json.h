/*
 * Writes the status of a pin on all peers (GlobalPinInfo) as compact JSON. The bytes are those that
 * ipfs-cluster-service writes, except that times are in UTC, and that a peer's entry has the keys
 * "checked" and "transfer" if rpc_pin_info.copy has values for them.
 *
 * The caller writes one status object in three steps:
 * - First, call global_pin_json_begin.
 * - For each peer, call global_pin_json_peer and then global_pin_json_status. The caller itself
 *   must append a comma between two peers.
 * - Last, call global_pin_json_end.
 *
 * All functions return 0 or -errno, and any thread may call them.
 * Source: GlobalPinInfo and PinInfoShort of ipfs-cluster 1.1.6 (api/types.go).
 */
#pragma once

#include "types/peer_texts.h"
#include "types/rpc_types.h"
#include "util/buf.h"

/*
 * Appends the start of the status object: the fields of the pin, and the opening brace of the
 * member "peer_map". That member has one entry per peer. @texts caches the text of peer IDs.
 */
int global_pin_json_begin(const struct rpc_pin_info *info, struct peer_texts *texts,
			  struct buf *out);

/*
 * Appends the first half of a peer's entry in "peer_map": the ID and name of the peer, and the ID
 * and addresses of its Kubo node. This half does not depend on the pin. Writes no comma before the
 * entry.
 */
int global_pin_json_peer(const struct rpc_pin_info *info, struct peer_texts *texts,
			 struct buf *out);

/* Appends the second half of a peer's entry in "peer_map": the status of the pin on that peer. */
int global_pin_json_status(const struct rpc_pin_info *info, struct buf *out);

/* Appends the braces that close "peer_map" and the status object, and a newline. */
int global_pin_json_end(struct buf *out);

/* Appends the @n addresses at @addresses as a JSON array of strings. */
int global_pin_json_addresses(const struct multiaddr *addresses, size_t n, struct buf *out);

/* Appends the @n metadata entries at @metadata as a JSON object. */
int global_pin_json_metadata(const struct pin_meta *metadata, size_t n, struct buf *out);
