/*
 * The part of a running peer in the supervision of Kubo. It remembers the Kubo that answers, asks
 * pinfs-kubo for the cures of kubo_rules.h, and reports a Kubo that is down, damaged or unexpected.
 *
 * pinfs-kubo may run as another service, so the two use files in the configuration folder:
 * - The script writes KUBO_START_FILE (kubo_local.h) after each attempt to start Kubo.
 * - The peer writes "restart TOKEN" or "rebuild TOKEN" to KUBO_REQUEST_FILE. The script ignores any
 *   token but the last, so a request never affects a later start than the one that had the fault.
 *
 * Call the functions on the loop's thread, unless stated otherwise. @watch may be NULL.
 */
#pragma once

#include <stdbool.h>

#include "types/problem.h"

#define KUBO_REQUEST_FILE "kubo-request"

struct cluster;
struct kubo_watch;

/* Starts to watch the Kubo of @cluster, which has started and is not offline. A peer that
 * @is_read_only does not change its memory. Returns 0 or -ENOMEM. */
int kubo_watch_new(struct cluster *cluster, bool is_read_only, struct kubo_watch **ret);

/* Does the periodic work. Call it only until the cluster begins to close. */
void kubo_watch_tick(struct kubo_watch *watch);

/* Frees @watch, after the loop has ended. */
void kubo_watch_free(struct kubo_watch *watch);

/* Adds the problems. Any thread may call it. */
void kubo_watch_problems(struct kubo_watch *watch, struct problems *problems);
