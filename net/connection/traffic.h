/*
 * Counts the bytes on all streams of the process by protocol, in total and per second. A rate is an
 * exponential moving average with a time constant of one second.
 *
 * Any thread may call these functions. The counters are global, and readers get copies.
 *
 * Source: go-flow-metrics 0.3.0, which ipfs-cluster 1.1.6 shows as `health bandwidth`.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Maximum number of protocols. The traffic of further protocols is not counted. */
#define TRAFFIC_PROTOCOLS_MAX 32
#define TRAFFIC_NAME_MAX 64

struct traffic {
	/* The protocol ID, or "" for the bytes of protocol negotiations. */
	char protocol[TRAFFIC_NAME_MAX];
	uint64_t in, out;         /* Bytes received and sent since the process started. */
	double in_rate, out_rate; /* Bytes received and sent per second. */
};

/* Adds @in received bytes and @out sent bytes to the counters of @protocol. */
void traffic_count(const char *protocol, size_t in, size_t out);

/* Copies the counters of each protocol to @ret, and returns the number of protocols. */
size_t traffic_read(struct traffic ret[TRAFFIC_PROTOCOLS_MAX]);
