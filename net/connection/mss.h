/*
 * Implements multistream-select, by which the two ends of a connection or stream agree on a
 * protocol. The "opener" is the end that has opened the connection or stream, and the "acceptor" is
 * the other end. Both ends send a header. The opener then proposes protocols until the acceptor
 * confirms one. Each message is a token: a length prefix, a text and a newline.
 *
 * The module does no I/O: received bytes go into mss_feed, and bytes to send are appended to a
 * buffer. One thread at a time may use a struct mss, which owns no memory.
 *
 * Source: multistream-select 1.0; "Connections and streams" in docs/dev/network.md,
 * tests/vectors/multistream.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/err.h"

#define MSS_TOKEN_MAX 1024 /* Maximum bytes of a token's text, including the newline. */
/* Maximum number of protocols that an opener may propose. One more makes the negotiation fail. */
#define MSS_PROPOSALS_MAX 16

enum mss_state {
	MSS_RUNNING,
	MSS_AGREED,
	MSS_REFUSED /* The remote peer has rejected every proposed protocol. */
};

struct mss {
	bool opener; /* True on the side that proposes protocols. */
	enum mss_state state;
	/* The names of the supported protocols. An opener proposes them in this order. */
	const char *const *protocols;
	size_t n_protocols;
	const char *agreed; /* In MSS_AGREED, the element of @protocols that was chosen. */

	bool header_seen; /* True once the peer's multistream-select header has arrived. */

	/* ---- private to net/connection/ ---- */
	/* For an opener, the index of the current proposal in @protocols. For an acceptor, the
	 * number of proposals received. */
	size_t proposal;
	/* The token being received, with its length prefix. */
	uint8_t token[MSS_TOKEN_MAX + 2];
	size_t token_len;
};

/* Starts a negotiation as the opener, and appends the header and the first proposal to @out.
 * @protocols must outlive the negotiation. Returns 0 or -errno. */
int mss_init_opener(struct mss *mss, const char *const *protocols, size_t n, struct buf *out);

/* Starts a negotiation as the acceptor, and appends the header to @out. @protocols must outlive the
 * negotiation. Returns 0 or -errno. */
int mss_init_acceptor(struct mss *mss, const char *const *protocols, size_t n, struct buf *out);

/* Processes received bytes, and appends the replies to @out. Afterwards, mss->state tells whether
 * the negotiation has ended. Sets *ret_used to the number of bytes consumed. In MSS_AGREED, the
 * remaining bytes belong to the agreed protocol. Returns 0, -ENOMEM, or -EPROTO if the peer's
 * header or a token is invalid. After an error, close the connection or stream. */
int mss_feed(struct mss *mss, const uint8_t *data, size_t n, size_t *ret_used, struct buf *out,
	     struct err *e);

/* Appends @text to @out with a length prefix and a newline. Returns 0, -EINVAL if the text is too
 * long, or -errno if the buffer cannot grow. */
int mss_token(const char *text, struct buf *out);
