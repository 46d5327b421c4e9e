/*
 * The IPFS Pinning Service API. Its specification identifies each pin by a "requestid". pinfs uses
 * the CID as that ID, so a CID cannot have several pins. Private to http/pinsvc/.
 * Source: ipfs-cluster 1.1.6 api/pinsvcapi; ipfs-pinning-service.yaml 1.0.0.
 *
 * The functions run on the HTTP thread.
 */
#pragma once

#include "http/pinsvc/query.h"
#include "http/request.h"
#include "store/pinset.h"

#define PINSVC_DELEGATES_MAX 20 /* the specification's limit of delegate addresses per pin */

/* The delegates: the addresses of the members' Kubo nodes, to which a client connects so that its
 * content reaches the cluster. The addresses are read once per HTTP request. */
struct pinsvc_delegates {
	const struct cluster *cluster;
	struct pinsvc_delegate {
		struct peerid peer; /* the cluster peer */
		/* The addresses of the peer's Kubo. Those that the client is most likely to
		 * reach come first. */
		json_t *addresses;
	} * v;
	size_t n;
};

/* Collects the Kubo addresses of this peer and of all live members. Returns 0 or -ENOMEM. */
int pinsvc_delegates_read(const struct http_request *rq, struct pinsvc_delegates *ret);

/* Frees the addresses, and leaves @delegates empty. */
void pinsvc_delegates_clear(struct pinsvc_delegates *delegates);

/* Appends a comma and the JSON member "delegates", with the addresses of the peers to which @pin is
 * allocated. Returns 0 or -errno. */
int pinsvc_delegates_write(const struct pin *pin, const struct pinsvc_delegates *delegates,
			   struct buf *out);

/* Combines the statuses of a pin on the peers to which it is allocated. In @holders, the bit 1 << s
 * is set if one of these peers reports the enum status s. Tests for failed, queued, pinning and
 * pinned, in this order, and returns the first status that some peer reports. Returns PINSVC_QUEUED
 * if no peer reports any of the four. */
enum pinsvc_status pinsvc_status_of(uint32_t holders);

/* Appends the specification's PinStatus object for @pin, without a newline. @why explains why the
 * content is not pinned yet, or is "". Returns 0 or -errno. */
int pinsvc_write_status(const struct store_txn *txn, const struct pin_row *row,
			const struct pin *pin, enum pinsvc_status status, const char *why,
			const struct pinsvc_delegates *delegates, struct buf *out);

/* Handles GET /pins: replies with one page of the pins that match the query. */
void pinsvc_get_pins(struct http_request *rq);
