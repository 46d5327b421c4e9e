/* Tells the layers above which session (net/host/host.h) this peer is in. Only the loop's thread
 * may call this module. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct cluster;

/* Calls @done once with the number of the present session, as host_session does. The number is 0
 * during the shutdown. A peer without a network has one session, whose number no host gives out. */
void session_find(const struct cluster *cluster, bool proves,
		  void (*done)(void *arg, uint64_t session), void *arg);
