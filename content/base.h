/*
 * The layer below the overlay. The overlay holds the local changes to the content of pins, and uses
 * the callbacks of this layer to:
 * - read unchanged content from the pinset and from Kubo;
 * - check that a change is allowed;
 * - report each change. The report wakes the threads that store changes in the cluster (publish.h).
 *
 * Threads: the callbacks run with content.lock held. They act for the task that is running. A task
 * is one operation on the content, such as a read (task.h).
 */
#pragma once

#include "content/overlay/overlay.h"

/* The callbacks for overlay_init. Their first argument is the struct content. */
extern const struct overlay_base base_ops;
