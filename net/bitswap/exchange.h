/*
 * The exchange runs bitswap (bitswap.h) over the streams of the host, the local libp2p endpoint.
 * The exchange opens one stream to each peer, and sends all requests and answers for that peer on
 * this stream. It never writes to the streams that peers open. A peer takes part as soon as it has
 * announced bitswap among its protocols, or has opened a bitswap stream.
 *
 * Threads: only the event loop's thread.
 * Ownership: the exchange owns its streams and its bitswap instance. exchange_close frees the
 * exchange.
 *
 * Source: "Bitswap" in docs/dev/network.md.
 */
#pragma once

#include "net/bitswap/bitswap.h"
#include "net/host/host.h"

#define EXCHANGE_PROTOCOL "/ipfs/bitswap/1.2.0"
/* Maximum bytes for partly received messages, from all peers together. Above this limit, a stream
 * of the peer that uses the most memory is reset. */
#define EXCHANGE_PARTIAL_MAX (32u << 20)

struct exchange;

/* Creates an exchange and registers its protocol with @host, which must not have connections yet.
 * Only two fields of @cfg are used: `get` looks up a local block, and `block` receives a requested
 * one. Both callbacks get @arg, and must not close the exchange. Returns 0 or -errno. */
int exchange_new(struct host *host, uv_loop_t *loop, const struct bitswap_config *cfg, void *arg,
		 struct exchange **ret, struct err *e);

/* Resets all streams of the exchange. Later, the loop frees @exchange and calls @closed. Call this
 * function before host_close, and do not use @exchange afterwards. */
void exchange_close(struct exchange *exchange, void (*closed)(void *arg), void *arg);

/* Requests a block, which the `block` callback receives. @hint is the peer to ask first, or NULL.
 * Returns 0, -EAGAIN if too many requests are open, -EINVAL if the CID's hash is not sha2-256, or
 * -ENOMEM. */
int exchange_want(struct exchange *exchange, const struct cid *cid, const struct peerid *hint);

/* Cancels the request for a block, if there is one. */
void exchange_cancel(struct exchange *exchange, const struct cid *cid);

/* Reports a newly stored local block, so that peers that wait for it get an answer. */
void exchange_have(struct exchange *exchange, const struct cid *cid);

/* Returns the exchange's bitswap instance, for reading its statistics. */
struct bitswap *exchange_bitswap(struct exchange *exchange);
