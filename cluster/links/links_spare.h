/*
 * Decides which tunnels are spare. If a relay carries a tunnel and fetches the same content itself,
 * Bitswap sends many blocks twice over the line of their source. So no such tunnel is needed while
 * the relay's Kubo supplies all that this peer wants. See "Tunnels" in docs/dev/pinning.md.
 *
 * Only the loop's thread uses this module. Its state is part of struct links, and only the files
 * links*.c may include this header. Times are values of clock_mono_ms.
 */
#pragma once

#include "cluster/context/context.h"

struct member_link;

/* Checks whether this peer may need content that a relay cannot supply. Call it each second. */
void links_spare_tick(struct cluster *cluster, int64_t now);

/* Returns whether this peer needs no tunnel to the member @link at @now. */
bool links_spare_applies(struct cluster *cluster, const struct member_link *link, int64_t now);
