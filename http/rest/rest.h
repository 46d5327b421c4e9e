/*
 * The handlers of the REST API of ipfs-cluster-service. rest.c has the table of routes. Each
 * handler runs on the HTTP thread, and replies to its request at once or later (http/request.h).
 * Private to http/rest/.
 */
#pragma once

#include <stdbool.h>

#include "http/request.h"
#include "util/err.h"

#define REST_NOT_PINNED "pin is not part of the pinset"

/* Returns whether the parameter "local" is true, which asks only about this peer. */
bool rest_is_local(const struct http_request *rq);

/* ---- pins.c: the pinset ---- */

/* Appends the pin of @cid as JSON with a newline. Returns 0, -ENOENT if the CID is not pinned, or
 * another -errno. */
int rest_write_stored(struct cluster *cluster, const struct cid *cid, struct buf *out,
		      struct err *e);

/* Handles GET /allocations/{cid}: replies with the pin as the pinset stores it. */
void rest_get_allocation(struct http_request *rq);

/* Handles GET /allocations: streams the pins of the pinset. "filter" selects their types. */
void rest_get_allocations(struct http_request *rq);

/* ---- network.c ---- */

/*
 * Handles DELETE /peers/{peer}.
 *  - In raft mode, removes the member.
 *  - In crdt mode, there is no list of members to change, so the reply is the error 500, as with
 *    ipfs-cluster-service. Despite that error, the pins of {peer} are reallocated to other peers,
 *    unless the setting disable_repinning forbids that.
 */
void rest_delete_peer(struct http_request *rq);

/* Handles GET /health/alerts: lists the alerts about members whose metrics have expired. */
void rest_get_alerts(struct http_request *rq);

/* Handles POST /health/dismiss/KIND, which has the effect of a write to health/dismiss. */
void rest_post_dismissal(struct http_request *rq);

/* Handles GET /health/bandwidth: replies with this peer's traffic statistics. */
void rest_get_bandwidth(struct http_request *rq);

/* Handles GET /health/graph: replies with the connections between members and Kubo nodes. */
void rest_get_graph(struct http_request *rq);

/* Handles GET /id: describes this peer and its Kubo. */
void rest_get_id(struct http_request *rq);

/* Handles GET /monitor/metrics/{name}: lists each member's latest value of the metric, unless that
 * value is expired or invalid. */
void rest_get_metric(struct http_request *rq);

/* Handles GET /monitor/metrics: lists the names of the metrics. */
void rest_get_metric_names(struct http_request *rq);

/* Handles GET /peers: describes each member on one line, starting with this peer. In crdt mode,
 * members that are down are omitted. */
void rest_get_peers(struct http_request *rq);

/* Handles POST /ipfs/gc: collects garbage in the Kubo of every member or, with "local", only in
 * this peer's Kubo. */
void rest_post_gc(struct http_request *rq);

/*
 * Handles three routes:
 *  - POST /peers/maintenance/{text} announces that a peer may be down for a while. During that
 *    time, the cluster does not reallocate that peer's pins. {text} is "PEER DURATION", or just
 *    "DURATION" for this peer.
 *  - POST /peers/remove/{text} takes a member out of service: its pins are reallocated to other
 *    peers, and it gets no new ones. {text} is the member's name or ID.
 *  - POST /peers/balance/{text} starts ("1") or stops ("0") moving content to emptier disks.
 * Each acts like writing {text} to peers/maintenance, peers/remove or peers/balance in the mount.
 */
void rest_post_order(struct http_request *rq);

/* Handles POST /peers/repin: reallocates the pins that have too few copies on live peers. A write
 * to peers/repin in the mount does the same. */
void rest_post_repin(struct http_request *rq);

/* Handles GET /peers/balance: reports whether the members are balancing their disks, and how many
 * bytes they still have to move, or would move if balancing were started. */
void rest_get_balance(struct http_request *rq);

/* Handles POST /state/allow/{number}. To guard against accidents, the peer limits how many pins
 * users may remove in quick succession (the mass-removal limit). This route writes a backup of the
 * pinset, and then allows {number} removals beyond that limit. */
void rest_post_allowance(struct http_request *rq);

/*
 * Handles POST /peers. The parameter "peer_id" names a peer.
 *  - In raft mode, adds that peer to the cluster, and replies with its description.
 *  - In crdt mode, changes nothing. Replies with the description if that peer is a live member, and
 *    otherwise with an error.
 */
void rest_post_peer(struct http_request *rq);

/* Handles GET /version: replies with the version of pinfs. */
void rest_get_version(struct http_request *rq);

/* ---- pins.c: statuses ---- */

/* Handles GET /pins/{cid}: replies with the status of the pin on each member or, with "local", only
 * on this peer. */
void rest_get_pin(struct http_request *rq);

/* Handles GET /pins: streams the statuses of pins, as rest_get_pin reports them. Two parameters
 * select the pins: "filter" is a list of statuses, and "cids" is a list of CIDs. */
void rest_get_pins(struct http_request *rq);

/* Handles POST /pins/{cid}/recover: retries a failed pin on all peers to which it is allocated, and
 * replies as rest_get_pin does. "local" limits only the reply, not the retry. */
void rest_recover_pin(struct http_request *rq);

/* Handles POST /pins/recover: retries the failed pins of all members or, with "local", of this
 * peer. Streams the new statuses of those pins. */
void rest_recover_pins(struct http_request *rq);

/* ---- pins_change.c ---- */

/* Handles DELETE /pins/...: unpins a CID or IPFS path, and replies with the removed pin. */
void rest_delete_pin(struct http_request *rq);

/* Handles POST /pins/...: adds a CID or IPFS path to the pinset, and replies with the pin. It does
 * not wait until Kubo has the content. */
void rest_post_pin(struct http_request *rq);

/* ---- add.c: POST /add, which uploads content to Kubo and pins it in the cluster ---- */

/* Validates the parameters of POST /add, and starts the upload. The server calls it when the
 * request headers have arrived. */
void rest_begin_add(struct http_request *rq);

/* Passes a piece of the request body on to Kubo, and returns @n. If too many bytes are already
 * waiting for Kubo, pauses the connection and returns 0. The server then offers the piece again
 * later. */
size_t rest_take_add(struct http_request *rq, const void *data, size_t n);

/* Ends the upload to Kubo. The server calls it after the last piece of the request body. The
 * content is pinned in the cluster later, when Kubo has responded. */
void rest_post_add(struct http_request *rq);

/* ---- rest.c ---- */

/* Rewrites known error messages in @e to the wording of ipfs-cluster-service, on which scripts may
 * depend. */
void rest_set_reason(struct err *e);
