/*
 * The names of the parts of sharded content. Its cluster DAG is called "NAME-clusterDAG", and its
 * shards "NAME-shard" or "NAME-shard-7", where NAME is that of the upload. A pure function.
 * Source: ipfs-cluster 1.1.6, adder/sharding.
 */
#pragma once

#include "types/pin.h"

/* Finds the NAME within the name of a cluster DAG or a shard. Returns false if it has none. */
static inline bool shard_name_upload(const struct pin *pin, struct pin_text *ret)
{
	const char *suffix = pin->type == PIN_TYPE_CLUSTERDAG ? "-clusterDAG" : "-shard";
	size_t n = pin->name.n, len = strlen(suffix);

	while (pin->type == PIN_TYPE_SHARD && n > 0 && pin->name.p[n - 1] >= '0' &&
	       pin->name.p[n - 1] <= '9')
		n--;
	if (n > 0 && n < pin->name.n && pin->name.p[n - 1] == '-')
		n--;
	if (n < len || memcmp(pin->name.p + n - len, suffix, len) != 0)
		return false;
	*ret = (struct pin_text){ pin->name.p, n - len };
	return true;
}
