/*
 * The layer below the overlay. Through these callbacks, the overlay reads unchanged content from
 * the pinset and from Kubo, checks that a change is allowed, and reports each change, which wakes
 * the threads that store changes in the cluster (publish.h).
 *
 * Threads: the callbacks run with content.lock, on behalf of the task content.running.
 */
#pragma once

#include "content/overlay/overlay.h"

/* The callbacks for overlay_init. Their first argument is the struct content. */
extern const struct overlay_base base_ops;
