/*
 * The statuses of a pin on one peer. A *filter* is a bit mask of statuses, with which a request
 * selects the pins to list. The names of the statuses and their bits in a filter are the same as in
 * ipfs-cluster-service. Pure functions.
 * Source: "Status values" in docs/dev/formats.md.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum status {
	STATUS_UNDEFINED,
	STATUS_CLUSTER_ERROR, /* the peer cannot be reached */
	STATUS_PIN_ERROR,
	STATUS_UNPIN_ERROR,
	STATUS_PINNED,
	STATUS_PINNING,
	STATUS_UNPINNING,
	STATUS_UNPINNED, /* the CID is not in the pinset */
	STATUS_REMOTE,   /* the pin is allocated only to other peers */
	STATUS_PIN_QUEUED,
	STATUS_UNPIN_QUEUED,
	/* The pin stands for content that is split into pieces (shards), each with its own pin. */
	STATUS_SHARDED,
	STATUS_UNEXPECTEDLY_UNPINNED, /* the CID should be pinned, but Kubo has no such pin */
	STATUS_NR
};

/* Returns the name of a status as users see it, such as "pin_queued". */
const char *status_name(enum status status);

/* Returns the bit that selects @status in a filter: 1 << @status, or 0 for STATUS_UNDEFINED. */
uint32_t status_bit(enum status status);

/* Returns the statuses that @name stands for, as a mask of bits 1 << status, or 0 for an unknown
 * name. The names "error" and "queued" each stand for several statuses. */
uint32_t status_set(const char *name, size_t n);
