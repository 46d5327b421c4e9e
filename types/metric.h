/*
 * Encodes and decodes metrics, which peers publish on the topic monitor.metrics. Pure functions.
 * Source: "Metrics" in docs/dev/formats.md; tests/vectors/cluster-metrics.json.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/peerid.h"
#include "util/buf.h"
#include "util/err.h"

#define METRIC_NAME_MAX 128   /* maximum bytes of a metric's name */
#define METRIC_VALUE_MAX 4096 /* maximum bytes of a metric's value */
#define METRIC_BYTES_MAX 8192 /* maximum bytes of an encoded metric */

/* A value that a peer reports about itself, such as its free space. @name and @value are borrowed
 * and not zero-terminated; after decoding, they point into the input. */
struct metric {
	const char *name;
	size_t name_len;
	const char *value;
	size_t value_len;
	struct peerid peer;
	int64_t expire_ns; /* when the metric expires, in Unix nanoseconds */
	/* When the cluster chooses the peers that are to store a pin, it prefers those whose metric
	 * has a higher weight. */
	int64_t weight;
	int64_t received_ns;      /* when the metric arrived; set by the receiver */
	int64_t received_boot_ms; /* the same moment by clock_boot_ms, which is never sent */
	/* @valid is false if the value must not be used. @partitionable is true if peers with the
	 * same value form a group, such as the peers with the same region tag. The copies of a pin
	 * are spread over the groups. */
	bool valid, partitionable;
	bool stranger; /* true if @peer is not a trusted peer; set by the receiver */
	/*
	 * If true, the local peer does not delete the metric when it expires. The local peer sets
	 * this field on metrics that it creates itself to record a lasting fact about @peer. For
	 * example, a user has taken @peer out of service through the file peers/remove.
	 * cluster/members/marks.h lists these facts.
	 */
	bool kept;
	/*
	 * True if this is a "ping" metric that the local peer has created on behalf of @peer.
	 * Normally @peer sends its own pings, to show that it is alive. A new connection with @peer
	 * shows that too, so the local peer then creates or renews the ping itself.
	 */
	bool noted;
};

/* Appends the metric as msgpack. Returns 0, -ENOMEM or -EFBIG. */
int metric_encode(const struct metric *metric, struct buf *out);

/* Decodes a metric. Before 0.13.3, ipfs-cluster began each message with the name of the codec; that
 * prefix is skipped. Returns 0, -EBADMSG, or -EFBIG if the message, name or value is too long. */
int metric_decode(const uint8_t *data, size_t n, struct metric *ret, struct err *e);
