/* Finds out how much space the holders of a pin have. Any thread may call the function. */
#pragma once

#include <stdint.h>

struct cluster;
struct pin;

/* Returns how many bytes all pins together can have on the smallest holder of @pin, according to
 * the last pings of the members. Holders that report no size, such as Go peers, are left out.
 * Returns 0 if no size is known. */
uint64_t holder_space_least(struct cluster *cluster, const struct pin *pin);
