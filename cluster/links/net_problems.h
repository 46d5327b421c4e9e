/*
 * Reports what is wrong with the connections of this peer, and what the pings of the members show
 * about their clocks and their Kubos. The module has no state. Any thread may call it.
 */
#pragma once

#include "types/problem.h"

struct cluster;

/* Adds these problems. */
void net_problems(struct cluster *cluster, struct problems *problems);
