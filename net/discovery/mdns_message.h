/*
 * Parses multicast DNS messages, and writes the queries and responses for the discovery service,
 * _ipfs-cluster-discovery._udp.local. Each peer announces itself under a name of the form
 * <label>._ipfs-cluster-discovery._udp.local, which DNS-SD calls an "instance" of the service.
 *
 * The functions keep no state, and any thread may call them. Parsed records point into the caller's
 * message.
 *
 * Source: RFC 1035 section 4, RFC 6762 section 18, RFC 6763; libp2p specs, mdns;
 * tests/vectors/mdns.json; "mDNS" in docs/dev/network.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "util/buf.h"

#define MDNS_MESSAGE_MAX 9000 /* Maximum bytes of a received message. */
#define MDNS_SENT_MAX 1440    /* Maximum bytes of a sent message, to fit one Ethernet packet. */
/* Maximum number of questions and records together in a received message. A message that exceeds it
 * is rejected. */
#define MDNS_ENTRIES_MAX 128
#define MDNS_NAME_MAX 255 /* Maximum bytes of a name, including length bytes and final zero. */
#define MDNS_LABEL_MAX 63
#define MDNS_JUMPS_MAX 16 /* Maximum number of compression pointers in one name. */

/* The lifetime (TTL) of the records that pinfs sends. It is short because of ipfs-cluster-service,
 * the Go implementation of IPFS Cluster. That program dials a discovered peer once, and does not
 * retry until the peer's records have expired. If pinfs used the same TTL as that program (3200 s),
 * a failed dial to pinfs would not be retried for almost an hour.
 *
 * Since the records expire so soon, pinfs need not withdraw them at shutdown. */
#define MDNS_TTL_S 20
/* The port in the SRV record. Peers ignore it; ipfs-cluster-service sends the same value. */
#define MDNS_SRV_PORT 4001

#define MDNS_TEXT "dnsaddr=" /* The prefix of a TXT string that contains a multiaddr. */

enum mdns_type {
	MDNS_A = 1,
	MDNS_PTR = 12,
	MDNS_TXT = 16,
	MDNS_AAAA = 28,
	MDNS_SRV = 33,
	MDNS_ANY = 255,
};

/* An uncompressed DNS name in lower case: each label follows its length byte, and a zero ends the
 * name. */
struct mdns_name {
	uint8_t len;
	uint8_t bytes[MDNS_NAME_MAX];
};

/* The sections of a DNS message, in their order. */
enum mdns_part {
	MDNS_QUESTIONS,
	MDNS_ANSWERS,
	MDNS_AUTHORITIES,
	MDNS_ADDITIONAL,
	MDNS_PARTS
};

/* A question or a resource record of a DNS message. */
struct mdns_entry {
	enum mdns_part part;
	struct mdns_name name;
	uint16_t type;
	uint32_t ttl; /* The record's lifetime in seconds, or 0 for a question. */
	/* The record's @n bytes within the message, or NULL for a question. */
	const uint8_t *data;
	size_t n;
};

struct mdns_reader {
	const uint8_t *p;          /* The message, which must outlive the reader. */
	size_t n, at;              /* The size of the message, and the offset of the next entry. */
	bool response;             /* True for a response, false for a query. */
	uint16_t left[MDNS_PARTS]; /* The number of unread entries in each section. */
};

/* Parses the header of a message, and prepares @ret for mdns_next. Returns 0, or -EBADMSG if the
 * message is too short, exceeds a limit, or has a nonzero opcode or response code. */
int mdns_read(const uint8_t *data, size_t n, struct mdns_reader *ret);

/* Reads the next question or record into @ret. Skips those that do not apply to the DNS class IN
 * (Internet). Returns 1 if it has filled @ret, 0 at the end of the message, or -EBADMSG if the
 * message is malformed. */
int mdns_next(struct mdns_reader *reader, struct mdns_entry *ret);

/* Reads the next string of the TXT record @entry. *at is the offset in the record: start with 0,
 * and each call advances it. *ret then points to the *ret_n bytes of the string, which has no
 * terminating zero. Returns false at the end of the record, or if the rest is malformed. */
bool mdns_text(const struct mdns_entry *entry, size_t *at, const char **ret, size_t *ret_n);

/* Returns true if @name is the name of the discovery service. */
bool mdns_is_service(const struct mdns_name *name);

/* Returns true if @name is any single label followed by the name of the discovery service. */
bool mdns_is_instance(const struct mdns_name *name);

/* Returns true if @name is @label followed by the name of the discovery service. */
bool mdns_is_instance_of(const struct mdns_name *name, const char *label);

/* Writes a query for peers to @out. @out must be empty, and able to grow to MDNS_SENT_MAX bytes.
 * Returns 0 or -ENOMEM. */
int mdns_write_question(struct buf *out);

/* Writes a response that announces as many of the @n @addresses as fit. Each address must end in
 * /p2p/<peer ID>. @label is the instance name: 1 to MDNS_LABEL_MAX lower-case letters and digits.
 * @out must be empty, and able to grow to MDNS_SENT_MAX bytes. Returns the number of addresses
 * written, or -ENOMEM. */
int mdns_write_answer(const char *label, const struct multiaddr *addresses, size_t n,
		      struct buf *out);
