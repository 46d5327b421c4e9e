/*
 * The logic of multicast DNS on one link. A link is a pair of a network interface and an IP
 * version, such as eth0 with IPv6. The module decides when to send queries and responses, extracts
 * peers from received messages, and limits how often a discovered peer is reported to the caller
 * (mdns_listener.found). Any machine on the network can send anything, so all state is bounded.
 *
 * A query asks for peers. A response lists the addresses of its sender, and is also called an
 * announcement.
 *
 * The module does no I/O. Times are in ms of any monotonic clock. The caller owns all structs, and
 * one thread at a time may use them.
 *
 * Source: RFC 6762 sections 5.2, 6, 8.3; zeroconf 2.2 as ipfs-cluster 1.1.6 uses it; "mDNS" in
 * docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "net/discovery/mdns_message.h"
#include "types/multiaddr.h"
#include "types/peerid.h"
#include "util/rate.h"

/* The length of the random DNS label under which the local peer announces itself (its "instance
 * name"). */
#define MDNS_LABEL_LEN 40
/* The interval between the first two queries. Each further interval is 1.5 to 2.5 times the
 * previous one, up to MDNS_ASK_MOST_MS. */
#define MDNS_ASK_FIRST_MS 4000
#define MDNS_ASK_MOST_MS 60000
/* Responses and the first query are delayed by a random time between these bounds, so that not all
 * peers send at once. */
#define MDNS_DELAY_LEAST_MS 20
#define MDNS_DELAY_MOST_MS 120
#define MDNS_ANSWER_MS 1000 /* The minimum interval between two responses on a link. */
/* The number of responses that are sent unsolicited (without a query) when the local addresses have
 * changed. */
#define MDNS_ANNOUNCEMENTS 2
/* The rate limit for received messages. A link accepts up to MDNS_HEARD_BURST messages in quick
 * succession. After that, it accepts one message every MDNS_HEARD_RATE_MS, and drops the rest. */
#define MDNS_HEARD_BURST 256
#define MDNS_HEARD_RATE_MS 16

/* ---- discovered peers. Source: go-libp2p 0.48 p2p/discovery/mdns ---- */

#define MDNS_ADDRESSES_MAX 16 /* Maximum number of addresses of a peer. The rest is ignored. */
/* Discovered peers are remembered, so that they are not reported too often. This is their maximum
 * number. Further peers are ignored until a remembered peer expires. */
#define MDNS_PEERS_MAX 256
/* The minimum interval before a discovered peer is reported to the caller again. The interval
 * doubles with each report, up to MDNS_AGAIN_MOST_MS. */
#define MDNS_AGAIN_FIRST_MS 60000
#define MDNS_AGAIN_MOST_MS (60 * 60 * 1000)
/* A remembered peer expires this long after its last announcement. */
#define MDNS_FORGET_MS (2 * 60 * 60 * 1000)

/* A discovered peer with at least one address. Each address includes /p2p/<peer ID>. */
struct mdns_found {
	struct peerid peer;
	struct multiaddr v[MDNS_ADDRESSES_MAX];
	size_t n;
};

/* Returns true if @address can be used with mDNS. Such a multiaddr consists of an IP address or a
 * DNS name that ends in .local, then a TCP port, and optionally a peer ID. */
bool mdns_is_suitable(const struct multiaddr *address);

/* Reads a peer and its usable addresses from the TXT record @txt into @ret. Pass true for @near if
 * the record was sent from this machine. An address is usable if all of these are true:
 * - It contains a peer ID, and passes mdns_is_suitable.
 * - It is not an unspecified address (such as 0.0.0.0), a multicast address or a reserved one.
 * - It is not a loopback address, or @near is true.
 * The first usable address determines the peer, and addresses of other peers are skipped. Returns
 * false if there is no usable address. */
bool mdns_found_read(const struct mdns_entry *txt, bool near, struct mdns_found *ret);

/* Remembers discovered peers, to limit how often each is reported. A zeroed struct is empty. */
struct mdns_peers {
	size_t n;
	struct {
		struct peerid id;
		/* Three values in ms:
		 * - @heard_at: the time of the peer's last announcement;
		 * - @again_at: the earliest time at which the peer may be reported again;
		 * - @wait: the length of the pause that will follow the next report. */
		uint64_t heard_at, again_at, wait;
	} v[MDNS_PEERS_MAX];
};

/* Records that the peer @id has announced itself. Returns true if the peer should be reported,
 * because it is new or the interval since its last report has passed. This function does not start
 * the next interval: call mdns_peers_reported once the peer has been reported.
 *
 * If the peer is new and @peers is full, the function records nothing and returns false. */
bool mdns_peers_is_due(struct mdns_peers *peers, const struct peerid *id, uint64_t now_ms);

/* Records that the peer @id was reported, and starts the interval until its next report. */
void mdns_peers_reported(struct mdns_peers *peers, const struct peerid *id, uint64_t now_ms);

/* The local peer's messages, which are the same on every link. */
struct mdns_self {
	struct peerid id;
	/* The random name under which the local peer announces itself. */
	char label[MDNS_LABEL_LEN + 1];
	/* The encoded query and response. @answer is empty if there is no address to announce. */
	struct buf question, answer;
};

/* Chooses a random instance name and encodes the query. sodium_init must have run. Returns 0, or
 * -ENOMEM, after which mdns_self_deinit is not needed. */
int mdns_self_init(struct mdns_self *self, const struct peerid *id);

/* Frees the encoded messages. */
void mdns_self_deinit(struct mdns_self *self);

/* Rebuilds the response from the @n local @addresses, which must be given without /p2p/<peer ID>.
 * Returns 1 if the response has changed, 0 if it has not, or -ENOMEM, which keeps the old
 * response. */
int mdns_self_set(struct mdns_self *self, const struct multiaddr *addresses, size_t n);

/* The schedule of queries and responses on one link. */
struct mdns_link {
	/* @ask_at is the time of the next query. The query after that one follows @ask_wait ms
	 * later. */
	uint64_t ask_at, ask_wait;
	/* @answer_at is the time of the next response, or UINT64_MAX if none is scheduled.
	 * @answered_at is the time of the last response, or 0 if none was sent. */
	uint64_t answer_at, answered_at;
	unsigned announcements; /* The number of unsolicited responses still to send. */
	struct rate heard;      /* The rate limiter for received messages. */
};

/* Initialises a link, and schedules its first query and announcements. */
void mdns_link_init(struct mdns_link *link, uint64_t now_ms);

/* Schedules unsolicited responses. Call it when the local addresses have changed. */
void mdns_link_announce(struct mdns_link *link, uint64_t now_ms);

/* Returns the time at which the next query or response is due. */
uint64_t mdns_link_deadline(const struct mdns_link *link);

/* Returns true if the caller must send the query now, and then schedules the next query. */
bool mdns_link_query_due(struct mdns_link *link, uint64_t now_ms);

/* Returns true if the caller must send the response now, and then records the response as sent. */
bool mdns_link_response_due(struct mdns_link *link, uint64_t now_ms);

/* The arguments of mdns_link_receive that are the same for all links. */
struct mdns_listener {
	const struct mdns_self *self;
	struct mdns_peers *peers;
	/* Receives a discovered peer. It returns false if it cannot handle the peer now, and is
	 * then called again with the peer's next announcement, without the usual pause. */
	bool (*found)(void *arg, const struct mdns_found *peer);
	void *arg;
};

/* Processes a message from the mDNS port: schedules the response to a query, or reports the peers
 * in a response. @near means that this machine has sent the message. Returns 0, -EBADMSG if the
 * message is malformed, or -EBUSY if it was dropped by the rate limit. */
int mdns_link_receive(struct mdns_link *link, const struct mdns_listener *to, const uint8_t *data,
		      size_t n, bool near, uint64_t now_ms);
