/*
 * The protocols of multiaddrs, with functions to parse, check and format their values. Private to
 * types/multiaddr.c. Pure functions.
 * Source: multiformats/multiaddr, protocols.csv.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/multiaddr.h"
#include "util/buf.h"

/* The size given for a protocol whose values vary in length. Such values have a length prefix. */
#define MULTIADDR_VARIABLE (-1)

/* A protocol that can occur in a multiaddress. If it takes no value, its callbacks are NULL. */
struct multiaddr_proto {
	uint32_t code;
	int8_t size; /* bytes of the binary value, 0 if there is none, or MULTIADDR_VARIABLE */
	bool path;   /* true if the value is the whole rest of the address, including slashes */
	const char *name;
	/* Converts a value from text to binary. Returns the number of bytes, -EINVAL, or -EFBIG if
	 * they exceed @cap. */
	int (*parse)(const char *text, size_t n, uint8_t *out, size_t cap);
	/* Returns whether a binary value is valid for this protocol. */
	bool (*valid)(const uint8_t *data, size_t n);
	/* Appends a valid binary value as text. Returns 0 or -errno. */
	int (*format)(const uint8_t *data, size_t n, struct buf *out);
};

/* Returns the protocol with this multicodec @code, or NULL if it is unknown. */
const struct multiaddr_proto *multiaddr_proto_by_code(uint64_t code);

/* Returns the protocol whose name is the @n bytes at @name, or NULL if it is unknown. */
const struct multiaddr_proto *multiaddr_proto_by_name(const char *name, size_t n);
